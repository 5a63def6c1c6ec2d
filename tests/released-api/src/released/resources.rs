// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_resources as T_;
    const _: () = { use resources::{Strategy, address_range, app_armor, autoscalers, certificates, convert, expressions, fields, flow_control_defaults, immutable, on_read, prerelease, quality_of_service, selector_matches, selector_text, stamp_phase, strategy, strategy_of, table, validation, warnings}; };
    fn quality_of_service(_0: &machinery::object::Object) -> &'static str { T_::quality_of_service(_0) }
    fn selector_matches(_0: &machinery::object::Object, _1: &machinery::object::Object) -> bool { T_::selector_matches(_0, _1) }
    fn selector_text(_0: &json::Value) -> String { T_::selector_text(_0) }
    fn stamp_phase(_0: &mut machinery::object::Object, _1: &machinery::object::Object, _2: &str) { T_::stamp_phase(_0, _1, _2) }
    fn strategy(_0: &str, _1: &str) -> resources::Strategy { T_::strategy(_0, _1) }
    fn strategy_of(_0: &machinery::schema::Resource) -> resources::Strategy { T_::strategy_of(_0) }
};

const _: () = { use resources::Strategy as T_;
    fn has_heartbeats(_0: &T_, _1: &str) -> bool { T_::has_heartbeats(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { defaults: fn(&mut machinery::object::Object), prepare_create: fn(&mut machinery::object::Object), prepare_update: fn(&mut machinery::object::Object, &machinery::object::Object), prepare_status_update: fn(&mut machinery::object::Object, &machinery::object::Object), prepare_subresource: fn(&str, &mut machinery::object::Object, &machinery::object::Object), validate: fn(&machinery::object::Object) -> Vec<machinery::status::FieldError>, validate_new: fn(&machinery::object::Object) -> Vec<machinery::status::FieldError>, validate_update: fn(&machinery::object::Object, &machinery::object::Object) -> Vec<machinery::status::FieldError>, validate_status_update: fn(&machinery::object::Object, &machinery::object::Object) -> Vec<machinery::status::FieldError>, validate_subresource: fn(&str, &machinery::object::Object, &machinery::object::Object) -> Vec<machinery::status::FieldError>, name_rule: machinery::names::NameRule, metadata_rules: machinery::metadata::MetadataRules, create_on_update: bool, unconditional_update: bool, generation: bool, generation_begins_unset: bool, generation_is_fixed: bool, generation_counts: &'static [&'static str], checks_change_last: bool, returns_deleted: bool, orphans_by_default: bool, first_update_writes: bool, keeps_status_on_create: bool, whole_updates: bool, grace_seconds: fn(&machinery::object::Object, Option<i64>) -> Option<i64>, renewed: &'static [[&'static str; 2]], renewed_conditions: &'static [&'static str], repeated: &'static [&'static str], expires: bool }]) }
    fn traits_() where T_: Clone + Default + Send + Sync {}
};

const _: () = { use resources::address_range as T_;
    const _: () = { use resources::address_range::{AddressRange, AddressRangeError, ServiceRanges, family_of}; };
    fn family_of(_0: std::net::IpAddr) -> &'static str { T_::family_of(_0) }
};

const _: () = { use resources::address_range::AddressRange as T_;
    fn address(_0: T_, _1: u64) -> std::net::IpAddr { T_::address(_0, _1) }
    fn contains(_0: T_, _1: std::net::IpAddr) -> bool { T_::contains(_0, _1) }
    fn covers(_0: T_, _1: T_) -> bool { T_::covers(_0, _1) }
    fn family(_0: T_) -> &'static str { T_::family(_0) }
    fn network(_0: T_) -> std::net::IpAddr { T_::network(_0) }
    fn parse(_0: &str) -> Result<T_, resources::address_range::AddressRangeError> { T_::parse(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
    fn usable(_0: T_) -> u64 { T_::usable(_0) }
};

const _: () = { use resources::address_range::AddressRangeError as T_;
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use resources::address_range::ServiceRanges as T_;
    fn families(_0: T_) -> Vec<&'static str> { T_::families(_0) }
    fn iter(_0: T_) -> impl Iterator<Item = resources::address_range::AddressRange> { T_::iter(_0) }
    fn members_(value: &T_) { members!(value, [T_ { first: resources::address_range::AddressRange, second: Option<resources::address_range::AddressRange> }]) }
    fn parse(_0: &str) -> Result<T_, resources::address_range::AddressRangeError> { T_::parse(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use resources::app_armor as T_;
    const _: () = { use resources::app_armor::{annotations_to_fields}; };
    fn annotations_to_fields(_0: &mut machinery::object::Object) -> Vec<String> { T_::annotations_to_fields(_0) }
};

const _: () = { use resources::autoscalers as T_;
    const _: () = { use resources::autoscalers::{CARRIED, to_v2}; };
    fn CARRIED() { let _: [&str; 4] = T_::CARRIED; }
    fn to_v2(_0: &mut machinery::object::Object) { T_::to_v2(_0) }
};

const _: () = { use resources::certificates as T_;
    const _: () = { use resources::certificates::{approve, are_of, check, check_approval, set_status}; };
    fn approve(_0: &mut machinery::object::Object, _1: &machinery::object::Object, _2: &str) { T_::approve(_0, _1, _2) }
    fn are_of(_0: &machinery::schema::Resource) -> bool { T_::are_of(_0) }
    fn check(_0: &machinery::object::Object) -> Vec<machinery::status::FieldError> { T_::check(_0) }
    fn check_approval(_0: &machinery::object::Object, _1: &machinery::object::Object) -> Vec<machinery::status::FieldError> { T_::check_approval(_0, _1) }
    fn set_status(_0: &mut machinery::object::Object, _1: &machinery::object::Object, _2: &str) { T_::set_status(_0, _1, _2) }
};

const _: () = { use resources::convert as T_;
    const _: () = { use resources::convert::{convert}; };
    fn convert(_0: &mut machinery::object::Object, _1: &str, _2: &str) { T_::convert(_0, _1, _2) }
};

const _: () = { use resources::expressions as T_;
    const _: () = { use resources::expressions::{CelEnvironment, Expression, ExpressionError, REQUEST_RESOURCE, ResultType}; };
    fn REQUEST_RESOURCE() { let _: &str = T_::REQUEST_RESOURCE; }
};

const _: () = { use resources::expressions::CelEnvironment as T_;
    fn add_variable(_0: &mut T_, _1: &str, _2: &resources::expressions::Expression) { T_::add_variable(_0, _1, _2) }
    fn compile(_0: &T_, _1: &str, _2: resources::expressions::ResultType) -> resources::expressions::Expression { T_::compile(_0, _1, _2) }
    fn of_policy(_0: bool) -> T_ { T_::of_policy(_0) }
    fn of_webhook() -> T_ { T_::of_webhook() }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn typed(_0: Arc<cel::Declared>, _1: Option<Option<Arc<cel::Declared>>>) -> T_ { T_::typed(_0, _1) }
    fn with_patches(_0: &T_) -> T_ { T_::with_patches(_0) }
    fn without_authorizer(_0: &T_) -> T_ { T_::without_authorizer(_0) }
    fn without_variables(_0: &T_) -> T_ { T_::without_variables(_0) }
};

const _: () = { use resources::expressions::Expression as T_;
    fn problem<'this>(_0: &'this T_) -> Option<&'this str> { T_::problem(_0) }
    fn program<'this>(_0: &'this T_) -> Result<&'this cel::Program, &'this str> { T_::program(_0) }
    fn text<'this>(_0: &'this T_) -> &'this str { T_::text(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use resources::expressions::ExpressionError as T_;
    fn members_(value: &T_) { members!(value, [T_::Failed { 0: String }, T_::OutOfBudget {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use resources::expressions::ResultType as T_;
    fn members_(value: &T_) { members!(value, [T_::Anything {}, T_::Bool {}, T_::Text {}, T_::TextOrNull {}, T_::Object {}, T_::Patches {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use resources::fields as T_;
    const _: () = { use resources::fields::{is_plain, text, value}; };
    fn is_plain(_0: &str, _1: &str, _2: &str) -> bool { T_::is_plain(_0, _1, _2) }
    fn text(_0: Option<&json::Value>) -> String { T_::text(_0) }
    fn value(_0: &str, _1: &str, _2: &machinery::object::Object, _3: &str) -> String { T_::value(_0, _1, _2, _3) }
};

const _: () = { use resources::flow_control_defaults as T_;
    const _: () = { use resources::flow_control_defaults::{Named, is_mandatory, levels, schemas}; };
    fn Named(value: *mut T_::Named) -> *mut (&'static str, json::Value) { value }
    fn is_mandatory(_0: &str) -> bool { T_::is_mandatory(_0) }
    fn levels() -> &'static [resources::flow_control_defaults::Named] { T_::levels() }
    fn schemas() -> &'static [resources::flow_control_defaults::Named] { T_::schemas() }
};

const _: () = { use resources::immutable as T_;
    const _: () = { use resources::immutable::{check}; };
    fn check(_0: &str, _1: &str, _2: &machinery::object::Object, _3: &machinery::object::Object) -> Vec<machinery::status::FieldError> { T_::check(_0, _1, _2, _3) }
};

const _: () = { use resources::on_read as T_;
    const _: () = { use resources::on_read::{complete}; };
    fn complete(_0: &machinery::schema::Resource, _1: &mut machinery::object::Object, _2: &'static str) { T_::complete(_0, _1, _2) }
};

const _: () = { use resources::prerelease as T_;
    const _: () = { use resources::prerelease::{older_devices, pod_request}; };
};

const _: () = { use resources::prerelease::older_devices as T_;
    const _: () = { use resources::prerelease::older_devices::{from_v1, strategy_of_version, to_v1}; };
    fn from_v1(_0: &mut machinery::object::Object) { T_::from_v1(_0) }
    fn strategy_of_version(_0: &str) -> resources::Strategy { T_::strategy_of_version(_0) }
    fn to_v1(_0: &mut machinery::object::Object) { T_::to_v1(_0) }
};

const _: () = { use resources::prerelease::pod_request as T_;
    const _: () = { use resources::prerelease::pod_request::{Leaf, NOT_PROVEN, check, issued, prove}; };
    fn NOT_PROVEN() { let _: &str = T_::NOT_PROVEN; }
    fn check(_0: &[u8]) -> Result<(), &'static str> { T_::check(_0) }
    fn issued(_0: &str, _1: &[u8], _2: &[u8]) -> Result<resources::prerelease::pod_request::Leaf, &'static str> { T_::issued(_0, _1, _2) }
    fn prove(_0: &[u8], _1: &[u8], _2: &[u8]) -> Result<(), &'static str> { T_::prove(_0, _1, _2) }
};

const _: () = { use resources::prerelease::pod_request::Leaf as T_;
    fn members_(value: &T_) { members!(value, [T_ { not_before: i64, not_after: i64 }]) }
    fn seconds(_0: T_) -> i64 { T_::seconds(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use resources::table as T_;
    const _: () = { use resources::table::{RowCell, age, age_of_time, cells, column_definitions, conditions, duration_text, has_own_order, row_cells, sort}; };
    fn age(_0: &machinery::object::Object, _1: i64) -> String { T_::age(_0, _1) }
    fn age_of_time(_0: &str, _1: i64) -> String { T_::age_of_time(_0, _1) }
    fn cells(_0: &str, _1: &str, _2: &machinery::object::Object, _3: i64) -> Vec<json::Value> { T_::cells(_0, _1, _2, _3) }
    fn column_definitions(_0: &str, _1: &str) -> json::Value { T_::column_definitions(_0, _1) }
    fn conditions(_0: &str, _1: &str, _2: &machinery::object::Object) -> Vec<json::Value> { T_::conditions(_0, _1, _2) }
    fn duration_text(_0: i64) -> String { T_::duration_text(_0) }
    fn has_own_order(_0: &str, _1: &str) -> bool { T_::has_own_order(_0, _1) }
    fn row_cells(_0: &str, _1: &str, _2: &machinery::object::Object) -> Vec<resources::table::RowCell> { T_::row_cells(_0, _1, _2) }
    fn sort(_0: &str, _1: &str, _2: &mut [machinery::object::Object]) { T_::sort(_0, _1, _2) }
};

const _: () = { use resources::table::RowCell as T_;
    fn age(_0: &str) -> T_ { T_::age(_0) }
    fn at(_0: T_, _1: i64) -> json::Value { T_::at(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_::Fixed { 0: json::Value }, T_::Age { before: String, since_unix_seconds: i64, after: &'static str }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use resources::validation as T_;
    const _: () = { use resources::validation::{addresses, admission, annotations, attach, autoscaling, batch, certificates, cluster, common, compute, containers, cron, devices, discovery, environment, events, field_ref, flowcontrol, job_status, networking, pod_update, pods, quotas, ratchet, rbac, scheduling, security, selectors, services, sources, stateful, statuses, storage, volumes, windows, workloads}; };
    fn attach(_0: &str, _1: &str, _2: &mut resources::Strategy) { T_::attach(_0, _1, _2) }
};

const _: () = { use resources::validation::addresses as T_;
    const _: () = { use resources::validation::addresses::{ADDRESS, lenient_address, lenient_range, lies_within, parse_leniently, range_warnings, reachable, strict_address, strict_range, warning}; };
    fn ADDRESS() { let _: &str = T_::ADDRESS; }
    fn lenient_address(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::lenient_address(_0, _1) }
    fn lenient_range(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::lenient_range(_0, _1) }
    fn lies_within(_0: &str, _1: &str) -> bool { T_::lies_within(_0, _1) }
    fn parse_leniently(_0: &str) -> Option<std::net::IpAddr> { T_::parse_leniently(_0) }
    fn range_warnings(_0: &resources::validation::field_ref::FieldRef<'_>) -> Vec<String> { T_::range_warnings(_0) }
    fn reachable(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::reachable(_0, _1) }
    fn strict_address(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::strict_address(_0, _1) }
    fn strict_range(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::strict_range(_0, _1) }
    fn warning(_0: &resources::validation::field_ref::FieldRef<'_>) -> Option<String> { T_::warning(_0) }
};

const _: () = { use resources::validation::admission as T_;
    const _: () = { use resources::validation::admission::{client_config, mutating_binding, mutating_policy, validating_binding, validating_policy, webhook_port, webhooks}; };
    fn client_config(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::client_config(_0, _1) }
    fn mutating_binding(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::mutating_binding(_0) }
    fn mutating_policy(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::mutating_policy(_0) }
    fn validating_binding(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::validating_binding(_0) }
    fn validating_policy(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::validating_policy(_0) }
    fn webhook_port(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::webhook_port(_0, _1) }
    fn webhooks(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::webhooks(_0) }
};

const _: () = { use resources::validation::annotations as T_;
    const _: () = { use resources::validation::annotations::{APP_ARMOR, MIRROR, SECCOMP_OF_CONTAINER, SECCOMP_OF_POD, agree_with_fields, change, pod}; };
    fn APP_ARMOR() { let _: &str = T_::APP_ARMOR; }
    fn MIRROR() { let _: &str = T_::MIRROR; }
    fn SECCOMP_OF_CONTAINER() { let _: &str = T_::SECCOMP_OF_CONTAINER; }
    fn SECCOMP_OF_POD() { let _: &str = T_::SECCOMP_OF_POD; }
    fn agree_with_fields(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::agree_with_fields(_0, _1, _2) }
    fn change(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::change(_0, _1, _2) }
    fn pod(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::pod(_0, _1, _2) }
};

const _: () = { use resources::validation::autoscaling as T_;
    const _: () = { use resources::validation::autoscaling::{change, new_autoscaler, status}; };
    fn change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::change(_0, _1) }
    fn new_autoscaler(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::new_autoscaler(_0) }
    fn status(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::status(_0) }
};

const _: () = { use resources::validation::batch as T_;
    const _: () = { use resources::validation::batch::{cron_job, job, job_change, new_cron_job}; };
    fn cron_job(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::cron_job(_0) }
    fn job(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::job(_0) }
    fn job_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::job_change(_0, _1) }
    fn new_cron_job(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::new_cron_job(_0) }
};

const _: () = { use resources::validation::certificates as T_;
    const _: () = { use resources::validation::certificates::{api_service, request, signer_name}; };
    fn api_service(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::api_service(_0) }
    fn request(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::request(_0) }
    fn signer_name(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::signer_name(_0, _1) }
};

const _: () = { use resources::validation::cluster as T_;
    const _: () = { use resources::validation::cluster::{disruption_budget, lease, namespace, new_node, node_change, priority_class, priority_class_change, runtime_class}; };
    fn disruption_budget(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::disruption_budget(_0) }
    fn lease(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::lease(_0) }
    fn namespace(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::namespace(_0) }
    fn new_node(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::new_node(_0) }
    fn node_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::node_change(_0, _1) }
    fn priority_class(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::priority_class(_0) }
    fn priority_class_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::priority_class_change(_0, _1) }
    fn runtime_class(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::runtime_class(_0) }
};

const _: () = { use resources::validation::common as T_;
    const _: () = { use resources::validation::common::{IMMUTABLE, NEGATIVE, NOT_POSITIVE, amount, amount_or_percentage, at_most_100_percent, descending_path, domain_prefixed_path, environment_name, file_mode, header_name, immutable, immutable_formatted, listed, named, named_if_set, no_backsteps, non_negative, non_negative_quantity, one_of, one_of_if_set, percentage, port_name, port_number, port_number_or_name, positive, qualified_domain, quantity, required, required_name, required_value, sign, unreserved_path, within}; };
    fn IMMUTABLE() { let _: &str = T_::IMMUTABLE; }
    fn NEGATIVE() { let _: &str = T_::NEGATIVE; }
    fn NOT_POSITIVE() { let _: &str = T_::NOT_POSITIVE; }
    fn amount(_0: &json::Value) -> i64 { T_::amount(_0) }
    fn amount_or_percentage(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::amount_or_percentage(_0, _1) }
    fn at_most_100_percent(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::at_most_100_percent(_0, _1) }
    fn descending_path(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::descending_path(_0, _1) }
    fn domain_prefixed_path(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::domain_prefixed_path(_0, _1) }
    fn environment_name(_0: &str) -> Vec<String> { T_::environment_name(_0) }
    fn file_mode(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::file_mode(_0, _1) }
    fn header_name(_0: &str) -> Vec<String> { T_::header_name(_0) }
    fn immutable(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::immutable(_0, _1, _2) }
    fn immutable_formatted(_0: &'static str, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &resources::validation::field_ref::FieldRef<'_>, _3: &mut resources::validation::field_ref::Errors) { T_::immutable_formatted(_0, _1, _2, _3) }
    fn listed(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &[&str], _2: &mut resources::validation::field_ref::Errors) { T_::listed(_0, _1, _2) }
    fn named(_0: &resources::validation::field_ref::FieldRef<'_>, _1: machinery::names::NameRule, _2: &mut resources::validation::field_ref::Errors) { T_::named(_0, _1, _2) }
    fn named_if_set(_0: &resources::validation::field_ref::FieldRef<'_>, _1: machinery::names::NameRule, _2: &mut resources::validation::field_ref::Errors) { T_::named_if_set(_0, _1, _2) }
    fn no_backsteps(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::no_backsteps(_0, _1) }
    fn non_negative(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::non_negative(_0, _1) }
    fn non_negative_quantity(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::non_negative_quantity(_0, _1) }
    fn one_of(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &[&str], _2: &mut resources::validation::field_ref::Errors) { T_::one_of(_0, _1, _2) }
    fn one_of_if_set(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &[&str], _2: &mut resources::validation::field_ref::Errors) { T_::one_of_if_set(_0, _1, _2) }
    fn percentage(_0: &json::Value) -> Option<i64> { T_::percentage(_0) }
    fn port_name(_0: &str) -> Vec<String> { T_::port_name(_0) }
    fn port_number(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::port_number(_0, _1) }
    fn port_number_or_name(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::port_number_or_name(_0, _1) }
    fn positive(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::positive(_0, _1) }
    fn qualified_domain(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::qualified_domain(_0, _1) }
    fn quantity(_0: &resources::validation::field_ref::FieldRef<'_>) -> Option<cel::quantity::Quantity> { T_::quantity(_0) }
    fn required(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::required(_0, _1) }
    fn required_name(_0: &resources::validation::field_ref::FieldRef<'_>, _1: machinery::names::NameRule, _2: &mut resources::validation::field_ref::Errors) { T_::required_name(_0, _1, _2) }
    fn required_value(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::required_value(_0, _1) }
    fn sign(_0: &resources::validation::field_ref::FieldRef<'_>) -> std::cmp::Ordering { T_::sign(_0) }
    fn unreserved_path(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::unreserved_path(_0, _1) }
    fn within(_0: &resources::validation::field_ref::FieldRef<'_>, _1: i64, _2: i64, _3: &mut resources::validation::field_ref::Errors) { T_::within(_0, _1, _2, _3) }
};

const _: () = { use resources::validation::compute as T_;
    const _: () = { use resources::validation::compute::{amount, container_requirements, container_resource, is_extended, is_whole, node_resources, overhead, pod_requirements, resource_name}; };
    fn amount(_0: &str, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::amount(_0, _1, _2) }
    fn container_requirements(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &[&str], _2: &mut resources::validation::field_ref::Errors) { T_::container_requirements(_0, _1, _2) }
    fn container_resource(_0: &str, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::container_resource(_0, _1, _2) }
    fn is_extended(_0: &str) -> bool { T_::is_extended(_0) }
    fn is_whole(_0: &cel::quantity::Quantity) -> bool { T_::is_whole(_0) }
    fn node_resources(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::node_resources(_0, _1) }
    fn overhead(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &str, _2: &mut resources::validation::field_ref::Errors) { T_::overhead(_0, _1, _2) }
    fn pod_requirements(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::pod_requirements(_0, _1) }
    fn resource_name(_0: &str, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) -> bool { T_::resource_name(_0, _1, _2) }
};

const _: () = { use resources::validation::containers as T_;
    const _: () = { use resources::validation::containers::{PROTOCOLS, Pod, all_containers, containers, ephemeral_containers, init_containers}; };
    fn PROTOCOLS() { let _: [&str; 3] = T_::PROTOCOLS; }
    fn all_containers<'a>(_0: &resources::validation::field_ref::FieldRef<'a>) -> Vec<resources::validation::field_ref::FieldRef<'a>> { T_::all_containers(_0) }
    fn containers(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &resources::validation::containers::Pod<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::containers(_0, _1, _2) }
    fn ephemeral_containers(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &resources::validation::containers::Pod<'_>, _3: &mut resources::validation::field_ref::Errors) { T_::ephemeral_containers(_0, _1, _2, _3) }
    fn init_containers(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &resources::validation::containers::Pod<'_>, _3: &mut resources::validation::field_ref::Errors) { T_::init_containers(_0, _1, _2, _3) }
};

const _: () = { use resources::validation::containers::Pod as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { volumes: resources::validation::volumes::Volumes, claims: Vec<&'a str>, grace_seconds: Option<i64>, restart_policy: &'a str, host_users: bool }]) }
};

const _: () = { use resources::validation::cron as T_;
    const _: () = { use resources::validation::cron::{check}; };
    fn check(_0: &str) -> Result<(), String> { T_::check(_0) }
};

const _: () = { use resources::validation::devices as T_;
    const _: () = { use resources::validation::devices::{claim, claim_change, claim_status, class, slice, slice_change, template, template_change}; };
    fn claim(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::claim(_0) }
    fn claim_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::claim_change(_0, _1) }
    fn claim_status(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::claim_status(_0, _1) }
    fn class(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::class(_0) }
    fn slice(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::slice(_0) }
    fn slice_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::slice_change(_0, _1) }
    fn template(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::template(_0) }
    fn template_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::template_change(_0, _1) }
};

const _: () = { use resources::validation::discovery as T_;
    const _: () = { use resources::validation::discovery::{endpoints, slice, slice_change, slice_endpoints}; };
    fn endpoints(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::endpoints(_0) }
    fn slice(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::slice(_0) }
    fn slice_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::slice_change(_0, _1) }
    fn slice_endpoints(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::slice_endpoints(_0) }
};

const _: () = { use resources::validation::environment as T_;
    const _: () = { use resources::validation::environment::{env_from, field_of_file, resource_field, variables}; };
    fn env_from(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::env_from(_0, _1) }
    fn field_of_file(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::field_of_file(_0, _1) }
    fn resource_field(_0: &resources::validation::field_ref::FieldRef<'_>, _1: bool, _2: &mut resources::validation::field_ref::Errors) { T_::resource_field(_0, _1, _2) }
    fn variables(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::variables(_0, _1) }
};

const _: () = { use resources::validation::events as T_;
    const _: () = { use resources::validation::events::{core_event, event, event_change, new_event}; };
    fn core_event(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::core_event(_0) }
    fn event(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::event(_0) }
    fn event_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::event_change(_0, _1) }
    fn new_event(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::new_event(_0) }
};

const _: () = { use resources::validation::field_ref as T_;
    const _: () = { use resources::validation::field_ref::{Errors, FieldRef}; };
    fn Errors(value: *mut T_::Errors) -> *mut Vec<machinery::status::FieldError> { value }
};

const _: () = { use resources::validation::field_ref::FieldRef as T_;
    fn at<'a>(_0: impl Into<String>, _1: &'a json::Value) -> T_<'a> { <T_<'a>>::at(_0, _1) }
    fn child<'a>(_0: &T_<'a>, _1: &str) -> T_<'a> { <T_<'a>>::child(_0, _1) }
    fn descend<'a>(_0: &T_<'a>, _1: &[&str]) -> T_<'a> { <T_<'a>>::descend(_0, _1) }
    fn duplicate<'a>(_0: &T_<'a>) -> machinery::status::FieldError { <T_<'a>>::duplicate(_0) }
    fn duplicate_of<'a>(_0: &T_<'a>, _1: impl Into<json::Value>) -> machinery::status::FieldError { <T_<'a>>::duplicate_of(_0, _1) }
    fn entries<'a>(_0: &T_<'a>) -> Vec<(&'a str, T_<'a>)> { <T_<'a>>::entries(_0) }
    fn forbidden<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> machinery::status::FieldError { <T_<'a>>::forbidden(_0, _1) }
    fn invalid<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> machinery::status::FieldError { <T_<'a>>::invalid(_0, _1) }
    fn invalid_as<'a>(_0: &T_<'a>, _1: impl Into<json::Value>, _2: impl std::fmt::Display) -> machinery::status::FieldError { <T_<'a>>::invalid_as(_0, _1, _2) }
    fn invalid_number<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> machinery::status::FieldError { <T_<'a>>::invalid_number(_0, _1) }
    fn invalid_struct<'a>(_0: &T_<'a>, _1: &'static str, _2: impl std::fmt::Display) -> machinery::status::FieldError { <T_<'a>>::invalid_struct(_0, _1, _2) }
    fn invalid_text<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> machinery::status::FieldError { <T_<'a>>::invalid_text(_0, _1) }
    fn invalid_without_value<'a>(_0: &T_<'a>, _1: impl std::fmt::Display) -> machinery::status::FieldError { <T_<'a>>::invalid_without_value(_0, _1) }
    fn is_empty<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_empty(_0) }
    fn is_false<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_false(_0) }
    fn is_set<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_set(_0) }
    fn is_true<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_true(_0) }
    fn items<'a>(_0: &T_<'a>) -> Vec<T_<'a>> { <T_<'a>>::items(_0) }
    fn len<'a>(_0: &T_<'a>) -> usize { <T_<'a>>::len(_0) }
    fn map<'a>(_0: &T_<'a>) -> Option<&'a machinery::object::Object> { <T_<'a>>::map(_0) }
    fn not_found<'a>(_0: &T_<'a>) -> machinery::status::FieldError { <T_<'a>>::not_found(_0) }
    fn number<'a>(_0: &T_<'a>) -> Option<i64> { <T_<'a>>::number(_0) }
    fn number_or_zero<'a>(_0: &T_<'a>) -> i64 { <T_<'a>>::number_or_zero(_0) }
    fn of<'a>(_0: &'a machinery::object::Object, _1: &str) -> T_<'a> { <T_<'a>>::of(_0, _1) }
    fn path<'this, 'a>(_0: &'this T_<'a>) -> &'this str { <T_<'a>>::path(_0) }
    fn required<'a>(_0: &T_<'a>, _1: &str) -> machinery::status::FieldError { <T_<'a>>::required(_0, _1) }
    fn text<'a>(_0: &T_<'a>) -> &'a str { <T_<'a>>::text(_0) }
    fn texts<'a>(_0: &T_<'a>) -> Vec<&'a str> { <T_<'a>>::texts(_0) }
    fn too_long<'a>(_0: &T_<'a>, _1: usize) -> machinery::status::FieldError { <T_<'a>>::too_long(_0, _1) }
    fn too_many<'a>(_0: &T_<'a>, _1: usize) -> machinery::status::FieldError { <T_<'a>>::too_many(_0, _1) }
    fn unsupported<'a>(_0: &T_<'a>, _1: &[&str]) -> machinery::status::FieldError { <T_<'a>>::unsupported(_0, _1) }
    fn value<'a>(_0: &T_<'a>) -> &'a json::Value { <T_<'a>>::value(_0) }
    fn with_path<'a>(_0: &T_<'a>, _1: impl Into<String>) -> T_<'a> { <T_<'a>>::with_path(_0, _1) }
};

const _: () = { use resources::validation::flowcontrol as T_;
    const _: () = { use resources::validation::flowcontrol::{level, schema}; };
    fn level(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::level(_0) }
    fn schema(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::schema(_0) }
};

const _: () = { use resources::validation::job_status as T_;
    const _: () = { use resources::validation::job_status::{change, count_indexes, is_true}; };
    fn change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::change(_0, _1) }
    fn count_indexes(_0: &str, _1: i64) -> Result<i64, String> { T_::count_indexes(_0, _1) }
    fn is_true(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &str) -> bool { T_::is_true(_0, _1) }
};

const _: () = { use resources::validation::networking as T_;
    const _: () = { use resources::validation::networking::{address, address_name, family, ingress, ingress_class, ingress_status, new_ingress, policy, service_ranges, service_ranges_change}; };
    fn address(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::address(_0) }
    fn address_name(_0: &str) -> Vec<String> { T_::address_name(_0) }
    fn family(_0: &str) -> Option<bool> { T_::family(_0) }
    fn ingress(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::ingress(_0) }
    fn ingress_class(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::ingress_class(_0) }
    fn ingress_status(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::ingress_status(_0) }
    fn new_ingress(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::new_ingress(_0) }
    fn policy(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::policy(_0) }
    fn service_ranges(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::service_ranges(_0) }
    fn service_ranges_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::service_ranges_change(_0, _1) }
};

const _: () = { use resources::validation::pod_update as T_;
    const _: () = { use resources::validation::pod_update::{change, ephemeral_change, resize, status}; };
    fn change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::change(_0, _1) }
    fn ephemeral_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::ephemeral_change(_0, _1) }
    fn resize(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::resize(_0, _1) }
    fn status(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::status(_0, _1) }
};

const _: () = { use resources::validation::pods as T_;
    const _: () = { use resources::validation::pods::{Owner, labels_of_template, new_pod, pod, restarted, shown_labels, template}; };
    fn labels_of_template(_0: &resources::validation::field_ref::FieldRef<'_>) -> machinery::object::Object { T_::labels_of_template(_0) }
    fn new_pod(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::new_pod(_0) }
    fn pod(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::pod(_0) }
    fn restarted(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &str, _2: &mut resources::validation::field_ref::Errors) { T_::restarted(_0, _1, _2) }
    fn shown_labels(_0: &resources::validation::field_ref::FieldRef<'_>) -> json::Value { T_::shown_labels(_0) }
    fn template(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::template(_0, _1) }
};

const _: () = { use resources::validation::pods::Owner as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Pod { 0: &'a str }, T_::Template {}]) }
};

const _: () = { use resources::validation::quotas as T_;
    const _: () = { use resources::validation::quotas::{amounts, limit_range, quota, quota_change}; };
    fn amounts(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::amounts(_0, _1) }
    fn limit_range(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::limit_range(_0) }
    fn quota(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::quota(_0) }
    fn quota_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::quota_change(_0, _1) }
};

const _: () = { use resources::validation::ratchet as T_;
    const _: () = { use resources::validation::ratchet::{ratchet}; };
    fn ratchet(_0: &mut resources::validation::field_ref::Errors, _1: impl FnOnce() -> resources::validation::field_ref::Errors) { T_::ratchet(_0, _1) }
};

const _: () = { use resources::validation::rbac as T_;
    const _: () = { use resources::validation::rbac::{binding_change, cluster_role, cluster_role_binding, role, role_binding}; };
    fn binding_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::binding_change(_0, _1) }
    fn cluster_role(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::cluster_role(_0) }
    fn cluster_role_binding(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::cluster_role_binding(_0) }
    fn role(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::role(_0) }
    fn role_binding(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::role_binding(_0) }
};

const _: () = { use resources::validation::scheduling as T_;
    const _: () = { use resources::validation::scheduling::{TAINT_EFFECTS, affinity, spread, taints, tolerations}; };
    fn TAINT_EFFECTS() { let _: [&str; 3] = T_::TAINT_EFFECTS; }
    fn affinity(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::affinity(_0, _1) }
    fn spread(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::spread(_0, _1) }
    fn taints(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::taints(_0, _1) }
    fn tolerations(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::tolerations(_0, _1) }
};

const _: () = { use resources::validation::security as T_;
    const _: () = { use resources::validation::security::{container, pod, refuse_privileged}; };
    fn container(_0: &resources::validation::field_ref::FieldRef<'_>, _1: bool, _2: &mut resources::validation::field_ref::Errors) { T_::container(_0, _1, _2) }
    fn pod(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::pod(_0, _1) }
    fn refuse_privileged() { T_::refuse_privileged() }
};

const _: () = { use resources::validation::selectors as T_;
    const _: () = { use resources::validation::selectors::{annotations, is_invalid, label_selector, labels, matches, node_selector, node_term, requirement_of_any_operator, selects_everything, template_metadata}; };
    fn annotations(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::annotations(_0, _1) }
    fn is_invalid(_0: &resources::validation::field_ref::FieldRef<'_>) -> bool { T_::is_invalid(_0) }
    fn label_selector(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::label_selector(_0, _1) }
    fn labels(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::labels(_0, _1) }
    fn matches(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &machinery::object::Object) -> bool { T_::matches(_0, _1) }
    fn node_selector(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::node_selector(_0, _1) }
    fn node_term(_0: &resources::validation::field_ref::FieldRef<'_>, _1: bool, _2: &mut resources::validation::field_ref::Errors) { T_::node_term(_0, _1, _2) }
    fn requirement_of_any_operator(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::requirement_of_any_operator(_0, _1) }
    fn selects_everything(_0: &resources::validation::field_ref::FieldRef<'_>) -> bool { T_::selects_everything(_0) }
    fn template_metadata(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::template_metadata(_0, _1) }
};

const _: () = { use resources::validation::services as T_;
    const _: () = { use resources::validation::services::{cluster_addresses, host_name, service, service_change, status}; };
    fn cluster_addresses(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::cluster_addresses(_0, _1) }
    fn host_name(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::host_name(_0, _1) }
    fn service(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::service(_0) }
    fn service_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::service_change(_0, _1) }
    fn status(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::status(_0) }
};

const _: () = { use resources::validation::sources as T_;
    const _: () = { use resources::validation::sources::{LONG_PORTAL, Owner, is_long_portal, source}; };
    fn LONG_PORTAL() { let _: &str = T_::LONG_PORTAL; }
    fn is_long_portal(_0: &str, _1: &str) -> bool { T_::is_long_portal(_0, _1) }
    fn source(_0: &str, _1: &resources::validation::field_ref::FieldRef<'_>, _2: resources::validation::sources::Owner<'_>, _3: &mut resources::validation::field_ref::Errors) { T_::source(_0, _1, _2, _3) }
};

const _: () = { use resources::validation::sources::Owner as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Pod {}, T_::Volume { 0: &'a str }]) }
};

const _: () = { use resources::validation::stateful as T_;
    const _: () = { use resources::validation::stateful::{change, new_stateful_set}; };
    fn change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::change(_0, _1) }
    fn new_stateful_set(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::new_stateful_set(_0) }
};

const _: () = { use resources::validation::statuses as T_;
    const _: () = { use resources::validation::statuses::{certificate_request, conditions, rule}; };
    fn certificate_request(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::certificate_request(_0, _1) }
    fn conditions(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::conditions(_0, _1) }
    fn rule(_0: &str) -> Option<fn(&machinery::object::Object, &machinery::object::Object) -> Vec<machinery::status::FieldError>> { T_::rule(_0) }
};

const _: () = { use resources::validation::storage as T_;
    const _: () = { use resources::validation::storage::{attachment, attachment_change, attributes_class, capacity, capacity_change, claim, claim_change, claim_spec, class, csi_driver, csi_driver_change, csi_node, csi_node_change, driver_name, volume, volume_change}; };
    fn attachment(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::attachment(_0) }
    fn attachment_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::attachment_change(_0, _1) }
    fn attributes_class(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::attributes_class(_0) }
    fn capacity(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::capacity(_0) }
    fn capacity_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::capacity_change(_0, _1) }
    fn claim(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::claim(_0) }
    fn claim_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::claim_change(_0, _1) }
    fn claim_spec(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::claim_spec(_0, _1) }
    fn class(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::class(_0) }
    fn csi_driver(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::csi_driver(_0) }
    fn csi_driver_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::csi_driver_change(_0, _1) }
    fn csi_node(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::csi_node(_0) }
    fn csi_node_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::csi_node_change(_0, _1) }
    fn driver_name(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::driver_name(_0, _1) }
    fn volume(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::volume(_0) }
    fn volume_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::volume_change(_0, _1) }
};

const _: () = { use resources::validation::volumes as T_;
    const _: () = { use resources::validation::volumes::{Volumes}; };
};

const _: () = { use resources::validation::volumes::Volumes as T_;
    fn check(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &str, _2: &mut resources::validation::field_ref::Errors) -> T_ { T_::check(_0, _1, _2) }
    fn devices(_0: &T_, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::devices(_0, _1, _2) }
    fn mounts(_0: &T_, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::mounts(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use resources::validation::windows as T_;
    const _: () = { use resources::validation::windows::{host_processes, options, system}; };
    fn host_processes(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::host_processes(_0, _1) }
    fn options(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::options(_0, _1) }
    fn system(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &str, _2: &mut resources::validation::field_ref::Errors) { T_::system(_0, _1, _2) }
};

const _: () = { use resources::validation::workloads as T_;
    const _: () = { use resources::validation::workloads::{controller_revision, daemon_set, deployment, matching_labels, new_controller_revision, replica_set, replication_controller, selector, selector_change}; };
    fn controller_revision(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::controller_revision(_0) }
    fn daemon_set(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::daemon_set(_0) }
    fn deployment(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::deployment(_0) }
    fn matching_labels(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &resources::validation::field_ref::FieldRef<'_>, _2: &mut resources::validation::field_ref::Errors) { T_::matching_labels(_0, _1, _2) }
    fn new_controller_revision(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::new_controller_revision(_0) }
    fn replica_set(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::replica_set(_0) }
    fn replication_controller(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::replication_controller(_0) }
    fn selector(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &str, _2: &mut resources::validation::field_ref::Errors) { T_::selector(_0, _1, _2) }
    fn selector_change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::selector_change(_0, _1) }
};

const _: () = { use resources::warnings as T_;
    const _: () = { use resources::warnings::{of, of_status}; };
    fn of(_0: &machinery::schema::Resource, _1: &machinery::object::Object, _2: Option<&machinery::object::Object>) -> Vec<String> { T_::of(_0, _1, _2) }
    fn of_status(_0: &machinery::schema::Resource, _1: &machinery::object::Object) -> Vec<String> { T_::of_status(_0, _1) }
};

const _: () = { use mainstay_resources as T_;
    const _: () = { use resources::{address_range, convert, expressions, fields, flow_control_defaults, immutable, quality_of_service, selector_matches, selector_text, table, validation, warnings}; };
};

const _: () = { use resources::convert as T_;
    const _: () = { use resources::convert::{}; };
};

const _: () = { use resources::fields as T_;
    const _: () = { use resources::fields::{text}; };
};

const _: () = { use resources::immutable as T_;
    const _: () = { use resources::immutable::{}; };
};

const _: () = { use resources::table as T_;
    const _: () = { use resources::table::{RowCell, age, age_of_time, duration_text}; };
};

const _: () = { use resources::validation as T_;
    const _: () = { use resources::validation::{addresses, annotations, common, compute, containers, environment, field_ref, ratchet, scheduling, security, selectors, sources, volumes, windows}; };
};

const _: () = { use resources::validation::security as T_;
    const _: () = { use resources::validation::security::{container, pod}; };
};

const _: () = { use resources::warnings as T_;
    const _: () = { use resources::warnings::{}; };
};
