// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_kube as T_;
    const _: () = { use kube::{Kube, KubeOptions, admission, aggregation, allocator, audit, authn, authz, bootstrap, callout, chain, compaction, config_file, controllers, cors, crd, deadline, detached, discovery, dispatch, documents, encoding, external, fairness, health, informer, lists, metrics, options, proxy, random, registry, response, server, shape, slices, storage, watch}; };
};

const _: () = { use kube::Kube as T_;
    async fn finish(_0: &T_) { T_::finish(_0).await }
    async fn is_bootstrapped_within(_0: &T_, _1: Duration) -> bool { T_::is_bootstrapped_within(_0, _1).await }
    async fn wait_for_bootstrap(_0: &T_) -> bool { T_::wait_for_bootstrap(_0).await }
    fn custom_open_api(_0: &T_) -> Rc<kube::discovery::openapi::CustomOpenApi> { T_::custom_open_api(_0) }
    fn discovery(_0: &T_) -> Rc<kube::discovery::Discovery> { T_::discovery(_0) }
    fn handle<B>(_0: Rc<T_>, _1: http::request::Request<B>, _2: Rc<net::ConnectionInfo>) -> impl Future<Output = kube::response::HttpResponse> where B: http_body::Body<Data = Bytes> + 'static, B::Error: Into<net::BoxError> { T_::handle::<B>(_0, _1, _2) }
    fn is_bootstrapped(_0: &T_) -> bool { T_::is_bootstrapped(_0) }
    fn members_(value: &T_) { members!(value, [T_ { registry: Rc<kube::registry::Registry>, kubelets: kube::proxy::Kubelets, authentication: kube::authn::Authentication, options: kube::KubeOptions, store: Option<engine::Store>, shutdown: engine::runtime::signal::Shutdown, writes_in_flight: std::cell::Cell<usize>, fairness: Rc<kube::fairness::Fairness>; .. }]) }
    fn new(_0: engine::Store, _1: engine::runtime::signal::Shutdown, _2: kube::KubeOptions) -> Rc<T_> { T_::new(_0, _1, _2) }
    fn on(_0: Rc<dyn kube::storage::Storage>, _1: Option<engine::Store>, _2: engine::runtime::signal::Shutdown, _3: kube::KubeOptions) -> Rc<T_> { T_::on(_0, _1, _2, _3) }
    fn remote(_0: &T_, _1: &machinery::request::path::RequestInfo) -> Option<Arc<kube::aggregation::Remote>> { T_::remote(_0, _1) }
    fn remotes(_0: &T_) -> kube::aggregation::Remotes { T_::remotes(_0) }
    fn start_background(_0: &Rc<T_>) { T_::start_background(_0) }
    fn start_controllers(_0: &Rc<T_>) { T_::start_controllers(_0) }
    fn start_informers(_0: &Rc<T_>, _1: bool) { T_::start_informers(_0, _1) }
    fn start_system_tasks(_0: &Rc<T_>) { T_::start_system_tasks(_0) }
};

const _: () = { use kube::KubeOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { advertise_address: std::net::SocketAddr, service_addresses: resources::address_range::ServiceRanges, choices: kube::options::RegistryOptions, told_to_others: Vec<(&'static str, String)>, authentication: Arc<kube::authn::Settings>, controllers: kube::controllers::ControllerOptions, authorization: kube::authz::Settings, admission: Arc<kube::admission::Settings>, kubelets: kube::proxy::KubeletOptions, aggregation: kube::aggregation::AggregationOptions, aggregated: Arc<kube::aggregation::Table>, terms: Arc<kube::options::ServingOptions>, fairness: Arc<kube::fairness::shared::Shared>, audit: Option<Arc<kube::audit::Auditor>>, encryption: Option<kube::storage::encryption::reload::Configured>, bootstrapped: Arc<std::sync::atomic::AtomicBool> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::admission as T_;
    async fn admit_unstored(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &mut machinery::object::Object, _3: &kube::registry::context::WriteContext) -> Result<(), machinery::status::ApiError> { T_::admit_unstored(_0, _1, _2, _3).await }
    async fn bind(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &mut machinery::object::Object, _3: &kube::registry::context::WriteContext) -> Result<(), machinery::status::ApiError> { T_::bind(_0, _1, _2, _3).await }
    async fn check_create(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &machinery::object::Object, _3: &kube::registry::context::WriteContext) -> Result<Vec<kube::admission::quota::charges::Charge>, machinery::status::ApiError> { T_::check_create(_0, _1, _2, _3).await }
    async fn check_delete(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &machinery::object::Object, _3: &machinery::request::options::DeleteOptions, _4: kube::admission::Deletion<'_>) -> Result<(), machinery::status::ApiError> { T_::check_delete(_0, _1, _2, _3, _4).await }
    async fn check_update(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &machinery::object::Object, _3: &machinery::object::Object, _4: &kube::registry::context::WriteContext) -> Result<Vec<kube::admission::quota::charges::Charge>, machinery::status::ApiError> { T_::check_update(_0, _1, _2, _3, _4).await }
    async fn connect(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &gate::User, _3: &kube::chain::RequestContext, _4: &str) -> Result<(), machinery::status::ApiError> { T_::connect(_0, _1, _2, _3, _4).await }
    async fn create(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &mut machinery::object::Object, _3: &kube::registry::context::WriteContext) -> Result<(), machinery::status::ApiError> { T_::create(_0, _1, _2, _3).await }
    async fn delete(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &gate::User) -> Result<(), machinery::status::ApiError> { T_::delete(_0, _1, _2).await }
    async fn evict(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &gate::User) -> Result<(), machinery::status::ApiError> { T_::evict(_0, _1, _2).await }
    async fn update(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &mut machinery::object::Object, _3: &machinery::object::Object, _4: &kube::registry::context::WriteContext) -> Result<bool, machinery::status::ApiError> { T_::update(_0, _1, _2, _3, _4).await }
    const _: () = { use kube::admission::{Deletion, Settings, admit_unstored, bind, check_create, check_delete, check_update, connect, create, delete, evict, extension, flags, ignores_heartbeats, plugins, pod_groups, policy, quota, settings, update, webhook}; };
    fn ignores_heartbeats(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &kube::registry::context::WriteContext) -> bool { T_::ignores_heartbeats(_0, _1, _2) }
};

const _: () = { use kube::admission::Deletion as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { user: &'a gate::User, notes: &'a kube::registry::context::Warnings, of_collection: bool }]) }
};

const _: () = { use kube::admission::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { enabled: kube::admission::plugins::Enabled, not_ready_seconds: i64, unreachable_seconds: i64, pod_security: _, charges: kube::admission::quota::charges::Charges; .. }]) }
    fn read(_0: &kube::admission::flags::AdmissionFlags) -> Result<T_, String> { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::admission::extension as T_;
    const _: () = { use kube::admission::extension::{Extensions, GROUP, activation, attributes, conditions, matching, options, reinvocation, sync}; };
    fn GROUP() { let _: &str = T_::GROUP; }
};

const _: () = { use kube::admission::extension::Extensions as T_;
    async fn change(_0: &T_, _1: &kube::admission::extension::attributes::Attributes<'_>, _2: &mut Option<machinery::object::Object>, _3: Option<&machinery::object::Object>, _4: &mut kube::admission::extension::reinvocation::Rounds) -> Result<bool, machinery::status::ApiError> { T_::change(_0, _1, _2, _3, _4).await }
    async fn check(_0: &T_, _1: &kube::admission::extension::attributes::Attributes<'_>, _2: kube::admission::extension::attributes::Objects<'_>) -> Result<(), machinery::status::ApiError> { T_::check(_0, _1, _2).await }
    fn changes_nothing(_0: &T_) -> bool { T_::changes_nothing(_0) }
    fn expect(_0: &T_) { T_::expect(_0) }
    fn ignore(_0: &T_, _1: &kube::admission::extension::attributes::Attributes<'_>) -> bool { T_::ignore(_0, _1) }
    fn refuses_nothing(_0: &T_) -> bool { T_::refuses_nothing(_0) }
    fn traits_() where T_: Debug + Default {}
};

const _: () = { use kube::admission::extension::activation as T_;
    const _: () = { use kube::admission::extension::activation::{Activation, Inputs}; };
};

const _: () = { use kube::admission::extension::activation::Activation as T_;
    fn evaluate<'a>(_0: &T_<'a>, _1: &'a resources::expressions::Expression, _2: &mut cel::Budget) -> Result<cel::Value<'a>, resources::expressions::ExpressionError> { <T_<'a>>::evaluate(_0, _1, _2) }
    fn new<'a>(_0: &'a kube::admission::extension::activation::Inputs<'a>, _1: &'a [(String, resources::expressions::Expression)]) -> T_<'a> { <T_<'a>>::new(_0, _1) }
};

const _: () = { use kube::admission::extension::activation::Inputs as T_;
    async fn settle<'a, T>(_0: &T_<'a>, _1: impl Fn() -> T) -> T { <T_<'a>>::settle::<T>(_0, _1).await }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { object: Option<&'a machinery::object::Object>; .. }]) }
    fn new<'a>(_0: &'a kube::admission::extension::attributes::Attributes<'_>, _1: &'a kube::admission::extension::attributes::VersionedObjects, _2: Option<&machinery::object::Object>, _3: Option<&'a machinery::object::Object>) -> T_<'a> { <T_<'a>>::new(_0, _1, _2, _3) }
};

const _: () = { use kube::admission::extension::attributes as T_;
    const _: () = { use kube::admission::extension::attributes::{Attributes, NAMESPACES, Objects, Operation, VersionedObjects}; };
    fn NAMESPACES() { let _: machinery::status::Named<'static> = T_::NAMESPACES; }
};

const _: () = { use kube::admission::extension::attributes::Attributes as T_;
    async fn convert<'a>(_0: &T_<'a>, _1: &Rc<kube::registry::catalog::Entry>, _2: &Rc<kube::registry::catalog::Entry>, _3: machinery::object::Object) -> Result<machinery::object::Object, machinery::status::ApiError> { <T_<'a>>::convert(_0, _1, _2, _3).await }
    async fn namespace_labels<'a>(_0: &T_<'a>, _1: kube::admission::extension::attributes::Objects<'_>) -> Result<Option<machinery::object::Object>, machinery::status::ApiError> { <T_<'a>>::namespace_labels(_0, _1).await }
    async fn namespace_object<'a>(_0: &T_<'a>) -> Result<Option<Rc<machinery::object::Object>>, machinery::status::ApiError> { <T_<'a>>::namespace_object(_0).await }
    async fn to_version<'a>(_0: &T_<'a>, _1: &Rc<kube::registry::catalog::Entry>, _2: kube::admission::extension::attributes::Objects<'_>) -> Result<kube::admission::extension::attributes::VersionedObjects, machinery::status::ApiError> { <T_<'a>>::to_version(_0, _1, _2).await }
    fn display_name<'a>(_0: &T_<'a>, _1: Option<&machinery::object::Object>) -> String { <T_<'a>>::display_name(_0, _1) }
    fn equivalents<'this, 'a>(_0: &'this T_<'a>) -> &'this [Rc<kube::registry::catalog::Entry>] { <T_<'a>>::equivalents(_0) }
    fn is_of_namespace<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_of_namespace(_0) }
    fn kind_in<'a>(_0: &T_<'a>, _1: &kube::registry::catalog::Entry) -> machinery::schema::GroupVersionKind { <T_<'a>>::kind_in(_0, _1) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { registry: &'a kube::registry::Registry, operation: kube::admission::extension::attributes::Operation, target: &'a kube::registry::Target, name: String, user: &'a gate::User, notes: &'a kube::registry::context::Warnings, dry_run: bool, options: json::Value; .. }]) }
    fn namespace<'this, 'a>(_0: &'this T_<'a>) -> &'this str { <T_<'a>>::namespace(_0) }
    fn new<'a>(_0: &'a kube::registry::Registry, _1: kube::admission::extension::attributes::Operation, _2: &'a kube::registry::Target, _3: &'a gate::User, _4: &'a kube::registry::context::Warnings) -> T_<'a> { <T_<'a>>::new(_0, _1, _2, _3, _4) }
    fn read_changed<'own>(_0: &T_<'own>, _1: &kube::registry::catalog::Entry, _2: &machinery::object::Object, _3: json::Value) -> Result<machinery::object::Object, String> { <T_<'own>>::read_changed(_0, _1, _2, _3) }
    fn request<'a>(_0: &T_<'a>, _1: &kube::registry::catalog::Entry) -> machinery::object::Object { <T_<'a>>::request(_0, _1) }
};

const _: () = { use kube::admission::extension::attributes::Objects as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { new: Option<&'a machinery::object::Object>, old: Option<&'a machinery::object::Object> }]) }
};

const _: () = { use kube::admission::extension::attributes::Operation as T_;
    fn members_(value: &T_) { members!(value, [T_::Create {}, T_::Update {}, T_::Delete {}, T_::Connect {}]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::admission::extension::attributes::VersionedObjects as T_;
    fn members_(value: &T_) { members!(value, [T_ { entry: Rc<kube::registry::catalog::Entry>, new: Option<machinery::object::Object>, old: Option<machinery::object::Object> }]) }
    fn traits_() where T_: Clone {}
};

const _: () = { use kube::admission::extension::conditions as T_;
    const _: () = { use kube::admission::extension::conditions::{Conditions}; };
};

const _: () = { use kube::admission::extension::conditions::Conditions as T_;
    fn hold(_0: &T_, _1: &kube::admission::extension::activation::Inputs<'_>, _2: &[(String, resources::expressions::Expression)]) -> Result<bool, String> { T_::hold(_0, _1, _2) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn read(_0: &resources::expressions::CelEnvironment, _1: &[json::Value], _2: bool) -> T_ { T_::read(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::admission::extension::matching as T_;
    const _: () = { use kube::admission::extension::matching::{Matching}; };
};

const _: () = { use kube::admission::extension::matching::Matching as T_;
    async fn selects(_0: &T_, _1: &kube::admission::extension::attributes::Attributes<'_>, _2: kube::admission::extension::attributes::Objects<'_>) -> Result<bool, machinery::status::ApiError> { T_::selects(_0, _1, _2).await }
    fn entry(_0: &T_, _1: &kube::admission::extension::attributes::Attributes<'_>) -> Option<Rc<kube::registry::catalog::Entry>> { T_::entry(_0, _1) }
    fn of_policy(_0: Option<&json::Value>) -> T_ { T_::of_policy(_0) }
    fn of_webhook(_0: &machinery::object::Object) -> T_ { T_::of_webhook(_0) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::admission::extension::options as T_;
    const _: () = { use kube::admission::extension::options::{of_connection, of_deletion, of_write}; };
    fn of_connection(_0: &str, _1: &str, _2: &machinery::request::query::Query, _3: &str) -> machinery::object::Object { T_::of_connection(_0, _1, _2, _3) }
    fn of_deletion(_0: &machinery::request::options::DeleteOptions) -> json::Value { T_::of_deletion(_0) }
    fn of_write(_0: kube::admission::extension::attributes::Operation, _1: &machinery::request::options::WriteOptions) -> json::Value { T_::of_write(_0, _1) }
};

const _: () = { use kube::admission::extension::reinvocation as T_;
    const _: () = { use kube::admission::extension::reinvocation::{Reinvocation, Rounds}; };
};

const _: () = { use kube::admission::extension::reinvocation::Reinvocation as T_;
    fn begin_second(_0: &mut T_, _1: Option<&machinery::object::Object>) { T_::begin_second(_0, _1) }
    fn called(_0: &mut T_, _1: String) { T_::called(_0, _1) }
    fn changed(_0: &mut T_) { T_::changed(_0) }
    fn end(_0: &mut T_, _1: Option<&machinery::object::Object>) { T_::end(_0, _1) }
    fn is_due(_0: &T_, _1: &str) -> bool { T_::is_due(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::admission::extension::reinvocation::Rounds as T_;
    fn members_(value: &T_) { members!(value, [T_ { is_second: bool, wants_second: bool, webhooks: kube::admission::extension::reinvocation::Reinvocation, policies: kube::admission::extension::reinvocation::Reinvocation }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::admission::extension::sync as T_;
    async fn run(_0: &kube::registry::Registry, _1: &engine::runtime::signal::Shutdown) { T_::run(_0, _1).await }
    const _: () = { use kube::admission::extension::sync::{run}; };
};

const _: () = { use kube::admission::flags as T_;
    const _: () = { use kube::admission::flags::{AdmissionFlags}; };
};

const _: () = { use kube::admission::flags::AdmissionFlags as T_;
    fn members_(value: &T_) { members!(value, [T_ { enable_admission_plugins: Vec<String>, disable_admission_plugins: Vec<String>, admission_control_config_file: Option<PathBuf>, default_not_ready_toleration_seconds: i64, default_unreachable_toleration_seconds: i64 }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync + clap::Args + clap::FromArgMatches {}
};

const _: () = { use kube::admission::plugins as T_;
    const _: () = { use kube::admission::plugins::{Enabled, Plugin}; };
};

const _: () = { use kube::admission::plugins::Enabled as T_;
    fn has(_0: T_, _1: kube::admission::plugins::Plugin) -> bool { T_::has(_0, _1) }
    fn has_no_more_than_default(_0: T_) -> bool { T_::has_no_more_than_default(_0) }
    fn in_order(_0: T_) -> impl Iterator<Item = kube::admission::plugins::Plugin> { T_::in_order(_0) }
    fn select(_0: &[String], _1: &[String]) -> Result<T_, String> { T_::select(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::admission::plugins::Plugin as T_;
    fn members_(value: &T_) { members!(value, [T_::AlwaysAdmit {}, T_::NamespaceAutoProvision {}, T_::NamespaceLifecycle {}, T_::NamespaceExists {}, T_::LimitPodHardAntiAffinityTopology {}, T_::LimitRanger {}, T_::ServiceAccount {}, T_::NodeRestriction {}, T_::TaintNodesByCondition {}, T_::AlwaysPullImages {}, T_::ImagePolicyWebhook {}, T_::PodSecurity {}, T_::PodNodeSelector {}, T_::Priority {}, T_::DefaultTolerationSeconds {}, T_::PodTolerationRestriction {}, T_::EventRateLimit {}, T_::ExtendedResourceToleration {}, T_::DefaultStorageClass {}, T_::StorageObjectInUseProtection {}, T_::PodGroupProtection {}, T_::OwnerReferencesPermissionEnforcement {}, T_::PersistentVolumeClaimResize {}, T_::RuntimeClass {}, T_::CertificateApproval {}, T_::CertificateSigning {}, T_::ClusterTrustBundleAttest {}, T_::CertificateSubjectRestriction {}, T_::DefaultIngressClass {}, T_::DenyServiceExternalIPs {}, T_::PodTopologyLabels {}, T_::PodGroupWorkloadExists {}, T_::NodeDeclaredFeatureValidator {}, T_::JobValidation {}, T_::PodResizeValidator {}, T_::MutatingAdmissionPolicy {}, T_::MutatingAdmissionWebhook {}, T_::ValidatingAdmissionPolicy {}, T_::ValidatingAdmissionWebhook {}, T_::ResourceQuota {}, T_::AlwaysDeny {}]) }
    fn named(_0: &str) -> Option<T_> { T_::named(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::admission::pod_groups as T_;
    const _: () = { use kube::admission::pod_groups::{}; };
};

const _: () = { use kube::admission::policy as T_;
    const _: () = { use kube::admission::policy::{definition, mutating, type_check, validating}; };
};

const _: () = { use kube::admission::policy::definition as T_;
    const _: () = { use kube::admission::policy::definition::{Action, Binding, Bound, Mutation, ParamKind, ParamRef, Policy, Validation, bind}; };
    fn bind(_0: &[Rc<kube::admission::policy::definition::Policy>], _1: &[machinery::object::Object]) -> Vec<kube::admission::policy::definition::Bound> { T_::bind(_0, _1) }
};

const _: () = { use kube::admission::policy::definition::Action as T_;
    fn members_(value: &T_) { members!(value, [T_::Deny {}, T_::Warn {}, T_::Audit {}]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::admission::policy::definition::Binding as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, matching: Option<kube::admission::extension::matching::Matching>, params: Option<kube::admission::policy::definition::ParamRef>, actions: Vec<kube::admission::policy::definition::Action> }]) }
    fn read(_0: &machinery::object::Object) -> T_ { T_::read(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::admission::policy::definition::Bound as T_;
    fn members_(value: &T_) { members!(value, [T_ { policy: Rc<kube::admission::policy::definition::Policy>, bindings: Rc<[kube::admission::policy::definition::Binding]> }]) }
    fn traits_() where T_: Clone + Debug {}
};

const _: () = { use kube::admission::policy::definition::Mutation as T_;
    fn members_(value: &T_) { members!(value, [T_::Apply { 0: resources::expressions::Expression }, T_::JsonPatch { 0: resources::expressions::Expression }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::admission::policy::definition::ParamKind as T_;
    fn members_(value: &T_) { members!(value, [T_ { api_version: String, kind: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::admission::policy::definition::ParamRef as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, namespace: String, selector: Option<machinery::object::Object>, denies_without: bool }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::admission::policy::definition::Policy as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, matching: kube::admission::extension::matching::Matching, params: Option<kube::admission::policy::definition::ParamKind>, fails_open: bool, conditions: kube::admission::extension::conditions::Conditions, variables: Vec<(String, resources::expressions::Expression)>, validations: Vec<kube::admission::policy::definition::Validation>, annotations: Vec<(String, resources::expressions::Expression)>, mutations: Vec<kube::admission::policy::definition::Mutation>, is_reinvoked: bool }]) }
    fn read(_0: &machinery::object::Object) -> T_ { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::admission::policy::definition::Validation as T_;
    fn members_(value: &T_) { members!(value, [T_ { rule: resources::expressions::Expression, message: String, message_expression: Option<resources::expressions::Expression>, reason: String }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::admission::policy::mutating as T_;
    async fn run(_0: &[kube::admission::policy::definition::Bound], _1: &kube::admission::extension::attributes::Attributes<'_>, _2: &mut Option<machinery::object::Object>, _3: Option<&machinery::object::Object>, _4: &mut kube::admission::extension::reinvocation::Rounds) -> Result<bool, machinery::status::ApiError> { T_::run(_0, _1, _2, _3, _4).await }
    const _: () = { use kube::admission::policy::mutating::{run}; };
};

const _: () = { use kube::admission::policy::type_check as T_;
    const _: () = { use kube::admission::policy::type_check::{warnings}; };
    fn warnings(_0: &kube::registry::catalog::Catalog, _1: &machinery::object::Object) -> Vec<json::Value> { T_::warnings(_0, _1) }
};

const _: () = { use kube::admission::policy::validating as T_;
    async fn run(_0: &[kube::admission::policy::definition::Bound], _1: &kube::admission::extension::attributes::Attributes<'_>, _2: kube::admission::extension::attributes::Objects<'_>) -> Result<(), machinery::status::ApiError> { T_::run(_0, _1, _2).await }
    const _: () = { use kube::admission::policy::validating::{run}; };
};

const _: () = { use kube::admission::quota as T_;
    async fn recount(_0: &kube::registry::Registry, _1: &kube::registry::Target) -> Result<bool, machinery::status::ApiError> { T_::recount(_0, _1).await }
    const _: () = { use kube::admission::quota::{charges, recount}; };
};

const _: () = { use kube::admission::quota::charges as T_;
    const _: () = { use kube::admission::quota::charges::{Charge, Charges}; };
};

const _: () = { use kube::admission::quota::charges::Charge as T_;
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::admission::quota::charges::Charges as T_;
    async fn settled(_0: &T_, _1: &str) -> Result<(), machinery::status::ApiError> { T_::settled(_0, _1).await }
    fn begin(_0: &T_, _1: &str) -> kube::admission::quota::charges::Charge { T_::begin(_0, _1) }
    fn expect_others(_0: &T_) { T_::expect_others(_0) }
    fn is_quiet(_0: &T_, _1: &str, _2: i64, _3: u64) -> bool { T_::is_quiet(_0, _1, _2, _3) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
    fn wrote(_0: &T_, _1: &str, _2: i64) { T_::wrote(_0, _1, _2) }
};

const _: () = { use kube::admission::settings as T_;
    const _: () = { use kube::admission::settings::{Settings}; };
};

const _: () = { use kube::admission::webhook as T_;
    const _: () = { use kube::admission::webhook::{hook, metrics, mutating, validating}; };
};

const _: () = { use kube::admission::webhook::hook as T_;
    const _: () = { use kube::admission::webhook::hook::{Hook, Kind, ReviewVersion}; };
};

const _: () = { use kube::admission::webhook::hook::Hook as T_;
    fn members_(value: &T_) { members!(value, [T_ { configuration: String, name: String, id: String, callee: kube::callout::Callee, matching: kube::admission::extension::matching::Matching, conditions: kube::admission::extension::conditions::Conditions, fails_open: bool, takes_dry_runs: bool, timeout: Duration, version: Option<kube::admission::webhook::hook::ReviewVersion>, is_reinvoked: bool }]) }
    fn read_all(_0: &machinery::object::Object) -> Vec<T_> { T_::read_all(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::admission::webhook::hook::Kind as T_;
    fn members_(value: &T_) { members!(value, [T_::Mutating {}, T_::Validating {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::admission::webhook::hook::ReviewVersion as T_;
    fn members_(value: &T_) { members!(value, [T_::V1 {}, T_::V1Beta1 {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::admission::webhook::metrics as T_;
    const _: () = { use kube::admission::webhook::metrics::{render}; };
    fn render(_0: &mut String) { T_::render(_0) }
};

const _: () = { use kube::admission::webhook::mutating as T_;
    async fn run(_0: &[kube::admission::webhook::hook::Hook], _1: &kube::admission::extension::attributes::Attributes<'_>, _2: &mut Option<machinery::object::Object>, _3: Option<&machinery::object::Object>, _4: &mut kube::admission::extension::reinvocation::Rounds) -> Result<bool, machinery::status::ApiError> { T_::run(_0, _1, _2, _3, _4).await }
    const _: () = { use kube::admission::webhook::mutating::{run}; };
};

const _: () = { use kube::admission::webhook::validating as T_;
    async fn run(_0: &[kube::admission::webhook::hook::Hook], _1: &kube::admission::extension::attributes::Attributes<'_>, _2: kube::admission::extension::attributes::Objects<'_>) -> Result<(), machinery::status::ApiError> { T_::run(_0, _1, _2).await }
    const _: () = { use kube::admission::webhook::validating::{run}; };
};

const _: () = { use kube::aggregation as T_;
    async fn follow(_0: &Rc<kube::Kube>) { T_::follow(_0).await }
    async fn run_controller(_0: &Rc<kube::Kube>) { T_::run_controller(_0).await }
    async fn serve(_0: &kube::Kube, _1: &kube::chain::RequestContext, _2: &net::ConnectionInfo, _3: &gate::User, _4: &kube::aggregation::Remote, _5: net::BoxedBody) -> kube::response::HttpResponse { T_::serve(_0, _1, _2, _3, _4, _5).await }
    const _: () = { use kube::aggregation::{AggregationOptions, Described, GROUP, PLURAL, Remote, Remotes, Table, find, follow, group_priority, metrics, run_controller, serve}; };
    fn GROUP() { let _: &str = T_::GROUP; }
    fn PLURAL() { let _: &str = T_::PLURAL; }
    fn Remotes(value: *mut T_::Remotes) -> *mut Arc<Vec<Arc<kube::aggregation::Remote>>> { value }
    fn find<'a>(_0: &'a [Arc<kube::aggregation::Remote>], _1: &machinery::request::path::RequestInfo) -> Option<&'a Arc<kube::aggregation::Remote>> { T_::find(_0, _1) }
    fn group_priority(_0: &str) -> i64 { T_::group_priority(_0) }
    fn metrics(_0: &[Arc<kube::aggregation::Remote>]) -> String { T_::metrics(_0) }
};

const _: () = { use kube::aggregation::AggregationOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { tls: net::client::TlsPaths, to_endpoints: bool, tells_redirects: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::aggregation::Described as T_;
    fn members_(value: &T_) { members!(value, [T_ { resources: Vec<json::Value>, open_api: Option<(String, json::Value)> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use kube::aggregation::Remote as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, group: String, version: String, group_priority: i64, version_priority: i64, namespace: String, service: String, port: u16, tls: Arc<net::client::TlsOptions>, is_available: bool, described: Option<Arc<kube::aggregation::Described>> }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use kube::aggregation::Table as T_;
    fn generation(_0: &T_) -> u64 { T_::generation(_0) }
    fn remotes(_0: &T_) -> kube::aggregation::Remotes { T_::remotes(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::allocator as T_;
    async fn other_ranges(_0: &kube::registry::Registry, _1: &str) -> Result<Vec<resources::address_range::AddressRange>, machinery::status::ApiError> { T_::other_ranges(_0, _1).await }
    async fn prepare(_0: &kube::registry::Registry, _1: &kube::registry::catalog::Entry, _2: &mut machinery::object::Object, _3: Option<&machinery::object::Object>) -> Result<(), machinery::status::ApiError> { T_::prepare(_0, _1, _2, _3).await }
    async fn taken_addresses(_0: &kube::registry::Registry) -> Result<Vec<std::net::IpAddr>, machinery::status::ApiError> { T_::taken_addresses(_0).await }
    const _: () = { use kube::allocator::{PortRange, other_ranges, prepare, ranges_of, taken_addresses}; };
    fn ranges_of(_0: &machinery::object::Object) -> Vec<resources::address_range::AddressRange> { T_::ranges_of(_0) }
};

const _: () = { use kube::allocator::PortRange as T_;
    fn USUAL() -> T_ { T_::USUAL }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display + std::str::FromStr {}
};

const _: () = { use kube::audit as T_;
    const _: () = { use kube::audit::{AuditContext, Auditor, context, event, log, policy, waiting, webhook, written}; };
};

const _: () = { use kube::audit::AuditContext as T_;
    async fn begin(_0: &T_, _1: Option<&Arc<kube::audit::Auditor>>, _2: &kube::chain::RequestContext, _3: &http::header::HeaderValue, _4: &gate::User, _5: &net::ConnectionInfo) -> Result<(), kube::response::HttpResponse> { T_::begin(_0, _1, _2, _3, _4, _5).await }
    async fn finish(_0: &T_, _1: Option<&Arc<kube::audit::Auditor>>, _2: &kube::chain::RequestContext, _3: &http::header::HeaderValue, _4: &net::ConnectionInfo, _5: kube::response::HttpResponse) -> kube::response::HttpResponse { T_::finish(_0, _1, _2, _3, _4, _5).await }
    fn decided(_0: &T_, _1: &kube::authz::Decision) { T_::decided(_0, _1) }
    fn impersonated(_0: &T_, _1: &gate::User, _2: &str) { T_::impersonated(_0, _1, _2) }
    fn is_enabled(_0: &T_) -> bool { T_::is_enabled(_0) }
    fn requested(_0: &T_, _1: &machinery::object::Object, _2: impl FnOnce(machinery::object::Object) -> machinery::object::Object) { T_::requested(_0, _1, _2) }
    fn sent(_0: &T_, _1: &[u8]) { T_::sent(_0, _1) }
    fn traits_() where T_: Default + Send {}
};

const _: () = { use kube::audit::Auditor as T_;
    fn members_(value: &T_) { members!(value, [T_ { policy: kube::audit::policy::Policy, log: Option<kube::audit::log::Log>, webhook: Option<Arc<kube::audit::webhook::Webhook>>, logged_bytes: usize, sent_bytes: usize }]) }
    fn render(_0: &T_) -> String { T_::render(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::audit::context as T_;
    const _: () = { use kube::audit::context::{AuditContext}; };
};

const _: () = { use kube::audit::event as T_;
    const _: () = { use kube::audit::event::{Constraint, Event, Person, Reference, Status, timestamp}; };
    fn timestamp(_0: std::time::SystemTime) -> String { T_::timestamp(_0) }
};

const _: () = { use kube::audit::event::Constraint as T_;
    fn members_(value: &T_) { members!(value, [T_ { impersonation_constraint: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use kube::audit::event::Event as T_;
    fn line(_0: &mut T_, _1: kube::audit::policy::Stage, _2: std::time::SystemTime) -> String { T_::line(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { kind: &'static str, api_version: &'static str, level: &'static str, audit_id: String, stage: &'static str, request_uri: String, verb: String, user: kube::audit::event::Person, impersonated_user: Option<kube::audit::event::Person>, authentication_metadata: Option<kube::audit::event::Constraint>, source_addresses: Vec<String>, user_agent: String, object_ref: Option<kube::audit::event::Reference>, response_status: Option<kube::audit::event::Status>, request_object: Option<json::Value>, response_object: Option<json::Value>, request_received_timestamp: String, stage_timestamp: String, annotations: std::collections::BTreeMap<&'static str, String> }]) }
    fn short_line(_0: &mut T_, _1: kube::audit::policy::Stage, _2: std::time::SystemTime, _3: usize) -> Option<String> { T_::short_line(_0, _1, _2, _3) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync + serde::Serialize {}
};

const _: () = { use kube::audit::event::Person as T_;
    fn of(_0: &gate::User) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use kube::audit::event::Reference as T_;
    fn members_(value: &T_) { members!(value, [T_ { resource: String, namespace: String, name: String, uid: String, api_group: String, api_version: String, resource_version: String, subresource: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use kube::audit::event::Status as T_;
    fn code(_0: u16) -> T_ { T_::code(_0) }
    fn of(_0: u16, _1: &json::Value) -> T_ { T_::of(_0, _1) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + serde::Serialize {}
};

const _: () = { use kube::audit::log as T_;
    const _: () = { use kube::audit::log::{Log, Settings}; };
};

const _: () = { use kube::audit::log::Log as T_;
    async fn write(_0: &T_, _1: String) -> bool { T_::write(_0, _1).await }
    fn members_(value: &T_) { members!(value, [T_ { mode: kube::audit::written::Mode, lost: Arc<std::sync::atomic::AtomicU64>; .. }]) }
    fn open(_0: kube::audit::log::Settings) -> std::io::Result<T_> { T_::open(_0) }
    fn send(_0: &T_, _1: String) { T_::send(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::audit::log::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { path: PathBuf, mode: kube::audit::written::Mode, most_bytes: u64, backups: usize, days: u64, compress: bool, waiting: usize }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::audit::policy as T_;
    const _: () = { use kube::audit::policy::{Level, Policy, Ruling, Stage}; };
};

const _: () = { use kube::audit::policy::Level as T_;
    fn members_(value: &T_) { members!(value, [T_::None {}, T_::Metadata {}, T_::Request {}, T_::RequestResponse {}]) }
    fn text(_0: T_) -> &'static str { T_::text(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use kube::audit::policy::Policy as T_;
    fn read(_0: &Path) -> Result<T_, String> { T_::read(_0) }
    fn ruling(_0: &T_, _1: &gate::User, _2: &machinery::request::path::RequestInfo) -> kube::audit::policy::Ruling { T_::ruling(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::audit::policy::Ruling as T_;
    fn members_(value: &T_) { members!(value, [T_ { level: kube::audit::policy::Level, omitted: Vec<kube::audit::policy::Stage>, omit_managed_fields: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::audit::policy::Stage as T_;
    fn members_(value: &T_) { members!(value, [T_::RequestReceived {}, T_::ResponseStarted {}, T_::ResponseComplete {}, T_::Panic {}]) }
    fn text(_0: T_) -> &'static str { T_::text(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::audit::waiting as T_;
    const _: () = { use kube::audit::waiting::{Settings, Waiter, Waiting}; };
};

const _: () = { use kube::audit::waiting::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { mode: kube::audit::written::Mode, events: usize, bytes: usize, batch_events: usize, batch_bytes: usize, longest_wait: Duration, rate: Option<(f64, f64)> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::audit::waiting::Waiter as T_;
    fn members_(value: &T_) { members!(value, [T_ { line: String, written: Option<Arc<kube::audit::written::Written>> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::audit::waiting::Waiting as T_;
    fn is_due(_0: &T_, _1: u64) -> bool { T_::is_due(_0, _1) }
    fn new(_0: kube::audit::waiting::Settings) -> T_ { T_::new(_0) }
    fn push(_0: &mut T_, _1: kube::audit::waiting::Waiter, _2: u64) -> bool { T_::push(_0, _1, _2) }
    fn take(_0: &mut T_, _1: u64, _2: bool) -> Vec<kube::audit::waiting::Waiter> { T_::take(_0, _1, _2) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::audit::webhook as T_;
    const _: () = { use kube::audit::webhook::{Webhook}; };
};

const _: () = { use kube::audit::webhook::Webhook as T_;
    async fn finish(_0: &T_, _1: &net::client::Client) { T_::finish(_0, _1).await }
    async fn run(_0: &T_, _1: &net::client::Client) { T_::run(_0, _1).await }
    async fn write(_0: &T_, _1: String) -> bool { T_::write(_0, _1).await }
    fn members_(value: &T_) { members!(value, [T_ { mode: kube::audit::written::Mode, lost: std::sync::atomic::AtomicU64; .. }]) }
    fn read(_0: &Path, _1: Duration, _2: kube::audit::waiting::Settings) -> Result<T_, String> { T_::read(_0, _1, _2) }
    fn send(_0: &T_, _1: String) { T_::send(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::audit::written as T_;
    const _: () = { use kube::audit::written::{Mode, Written}; };
};

const _: () = { use kube::audit::written::Mode as T_;
    fn members_(value: &T_) { members!(value, [T_::Batch {}, T_::Blocking {}, T_::BlockingStrict {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + clap::ValueEnum {}
};

const _: () = { use kube::audit::written::Written as T_;
    async fn wait(_0: &T_) -> bool { T_::wait(_0).await }
    fn complete(_0: &T_, _1: bool) { T_::complete(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::authn as T_;
    const _: () = { use kube::authn::{Authentication, Authorities, MASTERS_GROUP, SERVICE_ACCOUNT_PREFIX, Settings, User, accounts, bearer, configuration, impersonated, settings, token_request, token_review, webhook}; };
    fn impersonated(_0: &http::header::HeaderMap) -> Result<Option<gate::User>, machinery::status::ApiError> { T_::impersonated(_0) }
};

const _: () = { use kube::authn::Authentication as T_;
    async fn user(_0: &T_, _1: &kube::registry::Registry, _2: &net::ConnectionInfo, _3: &http::header::HeaderMap, _4: &str) -> Result<Rc<gate::User>, machinery::status::ApiError> { T_::user(_0, _1, _2, _3, _4).await }
    async fn user_of_token(_0: &T_, _1: &kube::registry::Registry, _2: &str, _3: &[String], _4: machinery::clock::Now) -> Result<kube::authn::bearer::Authenticated, Vec<String>> { T_::user_of_token(_0, _1, _2, _3, _4).await }
    fn members_(value: &T_) { members!(value, [T_ { settings: Arc<kube::authn::Settings>; .. }]) }
    fn new(_0: Arc<kube::authn::Settings>) -> T_ { T_::new(_0) }
    fn set_providers(_0: &T_, _1: &[Arc<gate::oidc::Authenticator>]) { T_::set_providers(_0, _1) }
};

const _: () = { use kube::authn::Authorities as T_;
    fn make(_0: &net::tls::Material, _1: &net::tls::Rules) -> Result<Arc<T_>, net::tls::TlsError> { T_::make(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::authn::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { issuer: gate::issuer::Issuer, token_seconds_max: i64, extends_tokens: bool, keys_url: String, token_file: gate::token_file::TokenFile, bootstrap_tokens: bool, front_proxy: Option<kube::authn::settings::FrontProxy>, providers: Vec<Arc<gate::oidc::Authenticator>>, configuration: Option<PathBuf>, webhook: Option<kube::authn::webhook::TokenWebhook>, anonymous: kube::authn::settings::Anonymous }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::authn::accounts as T_;
    const _: () = { use kube::authn::accounts::{}; };
};

const _: () = { use kube::authn::bearer as T_;
    const _: () = { use kube::authn::bearer::{Authenticated, refusal}; };
    fn refusal(_0: &[String]) -> String { T_::refusal(_0) }
};

const _: () = { use kube::authn::bearer::Authenticated as T_;
    fn members_(value: &T_) { members!(value, [T_ { user: gate::User, audiences: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::authn::configuration as T_;
    async fn reload(_0: &kube::authn::Authentication, _1: &engine::runtime::signal::Shutdown, _2: bool) { T_::reload(_0, _1, _2).await }
    const _: () = { use kube::authn::configuration::{read, reload}; };
    fn read(_0: &[u8], _1: &[String]) -> Result<gate::configuration::authentication::Configuration, String> { T_::read(_0, _1) }
};

const _: () = { use kube::authn::settings as T_;
    const _: () = { use kube::authn::settings::{Anonymous, FrontProxy, Settings}; };
};

const _: () = { use kube::authn::settings::Anonymous as T_;
    fn allows(_0: &T_, _1: &str) -> bool { T_::allows(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { enabled: bool, paths: std::collections::BTreeSet<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::authn::settings::FrontProxy as T_;
    fn members_(value: &T_) { members!(value, [T_ { headers: gate::front_proxy::Headers, allowed_names: Vec<String>, authorities: Arc<net::tls::Reloading<kube::authn::Authorities>>, client_authorities: Arc<net::tls::Reloading<kube::authn::Authorities>> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::authn::token_request as T_;
    async fn request_token(_0: &kube::registry::Registry, _1: &kube::authn::Settings, _2: &kube::registry::Target, _3: machinery::object::Object, _4: &kube::registry::context::WriteContext) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::request_token(_0, _1, _2, _3, _4).await }
    const _: () = { use kube::authn::token_request::{request_token}; };
};

const _: () = { use kube::authn::token_review as T_;
    async fn review_token(_0: &kube::registry::Registry, _1: &kube::authn::Authentication, _2: &kube::registry::Target, _3: machinery::object::Object, _4: &kube::registry::context::WriteContext) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::review_token(_0, _1, _2, _3, _4).await }
    const _: () = { use kube::authn::token_review::{review_token}; };
};

const _: () = { use kube::authn::webhook as T_;
    const _: () = { use kube::authn::webhook::{TokenWebhook}; };
};

const _: () = { use kube::authn::webhook::TokenWebhook as T_;
    fn members_(value: &T_) { members!(value, [T_ { reviewer: kube::external::Reviewer, version: String, kept_for: Duration }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::authz as T_;
    async fn authorize(_0: &kube::registry::Registry, _1: &gate::User, _2: &kube::authz::Attributes<'_>) -> Result<(), machinery::status::ApiError> { T_::authorize(_0, _1, _2).await }
    async fn decide(_0: &kube::registry::Registry, _1: &gate::User, _2: &kube::authz::Attributes<'_>) -> kube::authz::Decision { T_::decide(_0, _1, _2).await }
    async fn decide_on(_0: Option<&net::ConnectionInfo>, _1: &kube::registry::Registry, _2: &gate::User, _3: &kube::authz::Attributes<'_>) -> kube::authz::Decision { T_::decide_on(_0, _1, _2, _3).await }
    const _: () = { use kube::authz::{Attributes, Decision, Settings, authorize, authorizers, bootstrap_objects, configuration, decide, decide_on, escalation, impersonation, judge, node, rbac, reconcile, reviews, sync, webhook}; };
    fn bootstrap_objects() -> Vec<json::Value> { T_::bootstrap_objects() }
    fn judge(_0: &gate::User, _1: &kube::authz::Attributes<'_>, _2: &kube::authz::Decision) -> Result<(), machinery::status::ApiError> { T_::judge(_0, _1, _2) }
};

const _: () = { use kube::authz::Attributes as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { verb: &'a str, group: &'a str, version: &'a str, resource: &'a str, subresource: &'a str, name: &'a str, namespace: &'a str, path: &'a str, fields: &'a str, labels: &'a str }]) }
    fn of<'a>(_0: &'a machinery::request::path::RequestInfo, _1: &'a machinery::request::query::Query) -> T_<'a> { <T_<'a>>::of(_0, _1) }
};

const _: () = { use kube::authz::Decision as T_;
    fn allow(_0: impl Into<String>) -> T_ { T_::allow(_0) }
    fn is_allowed(_0: &T_) -> bool { T_::is_allowed(_0) }
    fn members_(value: &T_) { members!(value, [T_ { verdict: kube::authz::authorizers::Verdict, reason: String, error: String }]) }
    fn reason(_0: &T_) -> String { T_::reason(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::authz::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { authorizers: Vec<kube::authz::authorizers::Authorizer>, file: Option<PathBuf>, policies: Option<Arc<gate::abac::Policies>> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::authz::authorizers as T_;
    const _: () = { use kube::authz::authorizers::{Authorizer, Authorizers, Decision, Listing, Verdict, all_of, decide, decide_at_once, decide_on, list}; };
    fn all_of(_0: &[String]) -> String { T_::all_of(_0) }
    fn decide_at_once(_0: &kube::registry::Registry, _1: &gate::User, _2: &kube::authz::Attributes<'_>) -> Option<kube::authz::Decision> { T_::decide_at_once(_0, _1, _2) }
    fn list(_0: &kube::registry::Registry, _1: &gate::User, _2: &str) -> kube::authz::authorizers::Listing { T_::list(_0, _1, _2) }
};

const _: () = { use kube::authz::authorizers::Authorizer as T_;
    fn members_(value: &T_) { members!(value, [T_::Node {}, T_::Rbac {}, T_::Abac { 0: Arc<gate::abac::Policies> }, T_::AlwaysAllow {}, T_::AlwaysDeny {}, T_::Webhook { 0: Arc<kube::authz::webhook::Webhook> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::authz::authorizers::Authorizers as T_;
    fn new(_0: Vec<kube::authz::authorizers::Authorizer>) -> T_ { T_::new(_0) }
    fn replace(_0: &T_, _1: Vec<kube::authz::authorizers::Authorizer>) { T_::replace(_0, _1) }
    fn traits_() where T_: Default {}
};

const _: () = { use kube::authz::authorizers::Listing as T_;
    fn members_(value: &T_) { members!(value, [T_ { rules: _, incomplete: bool, errors: Vec<String> }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::authz::authorizers::Verdict as T_;
    fn members_(value: &T_) { members!(value, [T_::Allow {}, T_::Deny {}, T_::NoOpinion {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::authz::configuration as T_;
    async fn reload(_0: &kube::authz::Settings, _1: &kube::registry::Registry, _2: &engine::runtime::signal::Shutdown, _3: bool) { T_::reload(_0, _1, _2, _3).await }
    const _: () = { use kube::authz::configuration::{read, reload, reviewer}; };
    fn read(_0: &[u8], _1: Option<&Arc<gate::abac::Policies>>) -> Result<Vec<kube::authz::authorizers::Authorizer>, String> { T_::read(_0, _1) }
    fn reviewer(_0: &Path, _1: Duration) -> Result<kube::external::Reviewer, String> { T_::reviewer(_0, _1) }
};

const _: () = { use kube::authz::escalation as T_;
    async fn check(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &gate::User, _3: &machinery::object::Object, _4: Option<&machinery::object::Object>) -> Result<(), machinery::status::ApiError> { T_::check(_0, _1, _2, _3, _4).await }
    const _: () = { use kube::authz::escalation::{check}; };
};

const _: () = { use kube::authz::impersonation as T_;
    async fn become_user(_0: &kube::registry::Registry, _1: &gate::User, _2: &gate::User, _3: &kube::authz::Attributes<'_>) -> Result<(gate::User, &'static str), machinery::status::ApiError> { T_::become_user(_0, _1, _2, _3).await }
    const _: () = { use kube::authz::impersonation::{become_user}; };
};

const _: () = { use kube::authz::node as T_;
    async fn authorize(_0: &kube::registry::Registry, _1: &str, _2: &kube::authz::Attributes<'_>) -> Result<(), String> { T_::authorize(_0, _1, _2).await }
    const _: () = { use kube::authz::node::{authorize, node_of}; };
    fn node_of(_0: &gate::User) -> Option<&str> { T_::node_of(_0) }
};

const _: () = { use kube::authz::rbac as T_;
    const _: () = { use kube::authz::rbac::{Grant, Policy}; };
};

const _: () = { use kube::authz::rbac::Grant as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { rule: _; .. }]) }
    fn reason<'own>(_0: &T_<'own>) -> String { <T_<'own>>::reason(_0) }
};

const _: () = { use kube::authz::rbac::Policy as T_;
    fn allows(_0: &T_, _1: &gate::User, _2: &kube::authz::Attributes<'_>) -> Result<String, Vec<String>> { T_::allows(_0, _1, _2) }
    fn put(_0: &T_, _1: &machinery::object::Object) { T_::put(_0, _1) }
    fn remove(_0: &T_, _1: &str, _2: &str, _3: &str) { T_::remove(_0, _1, _2, _3) }
    fn retain(_0: &T_, _1: &str, _2: &std::collections::BTreeSet<(String, String)>) { T_::retain(_0, _1, _2) }
    fn rules_of() { let _ = T_::rules_of; }
    fn rules_of_role() { let _ = T_::rules_of_role; }
    fn rules_selected() { let _ = T_::rules_selected; }
    fn traits_() where T_: Debug + Default {}
    fn visit(_0: &T_, _1: &gate::User, _2: &str, _3: &mut dyn FnMut(kube::authz::rbac::Grant<'_>) -> bool) -> Vec<String> { T_::visit(_0, _1, _2, _3) }
};

const _: () = { use kube::authz::reconcile as T_;
    const _: () = { use kube::authz::reconcile::{Step, step}; };
    fn step(_0: &machinery::object::Object, _1: &machinery::object::Object) -> kube::authz::reconcile::Step { T_::step(_0, _1) }
};

const _: () = { use kube::authz::reconcile::Step as T_;
    fn members_(value: &T_) { members!(value, [T_::Nothing {}, T_::Update { 0: machinery::object::Object }, T_::Replace {}]) }
    fn traits_() where T_: Debug + PartialEq + Send + Sync {}
};

const _: () = { use kube::authz::reviews as T_;
    async fn review(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &gate::User, _3: machinery::object::Object, _4: &kube::registry::context::WriteContext) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::review(_0, _1, _2, _3, _4).await }
    const _: () = { use kube::authz::reviews::{review, user_info}; };
    fn user_info(_0: &gate::User) -> json::Value { T_::user_info(_0) }
};

const _: () = { use kube::authz::sync as T_;
    async fn run(_0: &kube::registry::Registry, _1: &engine::runtime::signal::Shutdown) { T_::run(_0, _1).await }
    const _: () = { use kube::authz::sync::{GROUP, run}; };
    fn GROUP() { let _: &str = T_::GROUP; }
};

const _: () = { use kube::authz::webhook as T_;
    const _: () = { use kube::authz::webhook::{Webhook}; };
};

const _: () = { use kube::authz::webhook::Webhook as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, reviewer: kube::external::Reviewer, version: String, allowed_for: Duration, refused_for: Duration, on_failure: kube::authz::authorizers::Verdict, conditions: Vec<gate::expression::Condition> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::bootstrap as T_;
    async fn run(_0: &kube::registry::Registry, _1: &kube::KubeOptions, _2: &engine::runtime::signal::Shutdown) { T_::run(_0, _1, _2).await }
    const _: () = { use kube::bootstrap::{run}; };
};

const _: () = { use kube::callout as T_;
    async fn resolve(_0: &kube::registry::Registry, _1: &str, _2: &str, _3: u16) -> Result<kube::callout::ServiceAddress, String> { T_::resolve(_0, _1, _2, _3).await }
    const _: () = { use kube::callout::{Callee, ServiceAddress, resolve}; };
};

const _: () = { use kube::callout::Callee as T_;
    async fn call(_0: &T_, _1: &kube::registry::Registry, _2: &json::Value, _3: Duration, _4: bool) -> Result<json::Value, String> { T_::call(_0, _1, _2, _3, _4).await }
    fn read(_0: &machinery::object::Object) -> T_ { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::callout::ServiceAddress as T_;
    fn members_(value: &T_) { members!(value, [T_::Address { 0: std::net::SocketAddr }, T_::Host { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::chain as T_;
    async fn serve<B>(_0: Rc<kube::Kube>, _1: http::request::Request<B>, _2: Rc<net::ConnectionInfo>) -> kube::response::HttpResponse where B: http_body::Body<Data = Bytes> + 'static, B::Error: Into<net::BoxError> { T_::serve::<B>(_0, _1, _2).await }
    const _: () = { use kube::chain::{RequestContext, serve}; };
};

const _: () = { use kube::chain::RequestContext as T_;
    fn accept<'this>(_0: &'this T_) -> &'this str { T_::accept(_0) }
    fn header<'this>(_0: &'this T_, _1: http::header::HeaderName) -> &'this str { T_::header(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { head: http::request::Parts, info: machinery::request::path::RequestInfo, query: machinery::request::query::Query, warnings: kube::registry::context::Warnings, turn: kube::fairness::Turn, trail: kube::audit::AuditContext, phase: u64 }]) }
    fn representation(_0: &T_, _1: machinery::request::negotiation::Offer) -> Result<machinery::request::negotiation::Representation, machinery::status::ApiError> { T_::representation(_0, _1) }
};

const _: () = { use kube::compaction as T_;
    async fn run(_0: &dyn kube::storage::Storage, _1: &engine::runtime::signal::Shutdown, _2: Duration) { T_::run(_0, _1, _2).await }
    const _: () = { use kube::compaction::{run}; };
};

const _: () = { use kube::config_file as T_;
    const _: () = { use kube::config_file::{Shape, parse, read}; };
    fn parse(_0: &[u8], _1: kube::config_file::Shape) -> Result<json::Value, String> { T_::parse(_0, _1) }
    fn read(_0: &Path, _1: kube::config_file::Shape) -> Result<json::Value, String> { T_::read(_0, _1) }
};

const _: () = { use kube::config_file::Shape as T_;
    fn STRINGS() -> T_ { T_::STRINGS }
    fn check(_0: T_, _1: &json::Value) -> Result<(), String> { T_::check(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_::Any {}, T_::Bool {}, T_::Number {}, T_::String {}, T_::List { 0: &'static T_ }, T_::Map { 0: &'static T_ }, T_::Struct { 0: &'static [(&'static str, T_)] }]) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
};

const _: () = { use kube::controllers as T_;
    async fn while_leading<F: Future<Output = ()>>(_0: impl Fn() -> bool, _1: &engine::runtime::signal::Shutdown, _2: impl Fn() -> F) { T_::while_leading::<F>(_0, _1, _2).await }
    const _: () = { use kube::controllers::{ControllerOptions, accounts, aggregation, certificates, event, external_manager, finished, garbage, leader_election, manager, names, namespace, pods, policies, protection, queue, quotas, tokens, while_leading, write}; };
};

const _: () = { use kube::controllers::ControllerOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { selected: kube::controllers::names::Selected, root_certificate: Arc<str>, signer: Option<Arc<net::pki::signing::Signer>>, authentication: Option<Arc<kube::authn::Settings>> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::controllers::accounts as T_;
    const _: () = { use kube::controllers::accounts::{}; };
};

const _: () = { use kube::controllers::aggregation as T_;
    const _: () = { use kube::controllers::aggregation::{}; };
};

const _: () = { use kube::controllers::certificates as T_;
    const _: () = { use kube::controllers::certificates::{}; };
};

const _: () = { use kube::controllers::event as T_;
    const _: () = { use kube::controllers::event::{Metadata, OwnerReference, WatchEvent, may_have}; };
    fn may_have(_0: &[u8], _1: &str) -> bool { T_::may_have(_0, _1) }
};

const _: () = { use kube::controllers::event::Metadata as T_;
    fn has_finalizer(_0: &T_, _1: &str) -> bool { T_::has_finalizer(_0, _1) }
    fn is_terminating(_0: &T_) -> bool { T_::is_terminating(_0) }
    fn members_(value: &T_) { members!(value, [T_ { uid: Option<String>, owner_references: Option<Vec<kube::controllers::event::OwnerReference>>, finalizers: Option<Vec<String>>, deletion_timestamp: Option<String> }]) }
    fn of(_0: &machinery::object::Object) -> Option<T_> { T_::of(_0) }
    fn owners<'this>(_0: &'this T_) -> &'this [kube::controllers::event::OwnerReference] { T_::owners(_0) }
    fn read(_0: &str, _1: &[u8]) -> Option<T_> { T_::read(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::controllers::event::OwnerReference as T_;
    fn members_(value: &T_) { members!(value, [T_ { api_version: String, kind: String, name: String, uid: String, block_owner_deletion: Option<bool> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::controllers::event::WatchEvent as T_;
    fn is_gone<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_gone(_0) }
    fn may_be_terminating<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::may_be_terminating(_0) }
    fn may_have_had<'a>(_0: &T_<'a>, _1: &[&str]) -> bool { <T_<'a>>::may_have_had(_0, _1) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { key: &'a str, resource: &'a str, about: &'a str, new: Option<&'a Bytes>, old: Option<&'a Bytes> }]) }
    fn namespace<'a>(_0: &T_<'a>) -> &'a str { <T_<'a>>::namespace(_0) }
    fn new_object<'a>(_0: &T_<'a>) -> Option<machinery::object::Object> { <T_<'a>>::new_object(_0) }
    fn old_object<'a>(_0: &T_<'a>) -> Option<machinery::object::Object> { <T_<'a>>::old_object(_0) }
    fn read<'a>(_0: &'a [u8], _1: Option<&'a Bytes>, _2: Option<&'a Bytes>) -> Option<T_<'a>> { <T_<'a>>::read(_0, _1, _2) }
};

const _: () = { use kube::controllers::external_manager as T_;
    const _: () = { use kube::controllers::external_manager::{}; };
};

const _: () = { use kube::controllers::finished as T_;
    const _: () = { use kube::controllers::finished::{}; };
};

const _: () = { use kube::controllers::garbage as T_;
    const _: () = { use kube::controllers::garbage::{graph}; };
};

const _: () = { use kube::controllers::garbage::graph as T_;
    const _: () = { use kube::controllers::garbage::graph::{Check, Graph}; };
};

const _: () = { use kube::controllers::garbage::graph::Check as T_;
    fn members_(value: &T_) { members!(value, [T_::Owner { 0: String }, T_::Dependent { 0: String }, T_::Leaving { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use kube::controllers::garbage::graph::Graph as T_;
    fn any_waits(_0: &T_, _1: &[String]) -> bool { T_::any_waits(_0, _1) }
    fn blocking(_0: &T_, _1: &str) -> Vec<String> { T_::blocking(_0, _1) }
    fn dependents_of(_0: &T_, _1: &str) -> Vec<String> { T_::dependents_of(_0, _1) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn knows(_0: &T_, _1: &str) -> bool { T_::knows(_0, _1) }
    fn owner(_0: &T_, _1: &str) -> Option<(kube::controllers::event::OwnerReference, String)> { T_::owner(_0, _1) }
    fn put(_0: &mut T_, _1: &str, _2: &str, _3: &kube::controllers::event::Metadata) -> Vec<kube::controllers::garbage::graph::Check> { T_::put(_0, _1, _2, _3) }
    fn remove(_0: &mut T_, _1: &str, _2: &str) -> Vec<kube::controllers::garbage::graph::Check> { T_::remove(_0, _1, _2) }
    fn traits_() where T_: Debug + Default {}
};

const _: () = { use kube::controllers::leader_election as T_;
    const _: () = { use kube::controllers::leader_election::{Lead}; };
};

const _: () = { use kube::controllers::leader_election::Lead as T_;
    fn hold(_0: &T_, _1: &Rc<kube::registry::Registry>, _2: &engine::runtime::signal::Shutdown) { T_::hold(_0, _1, _2) }
    fn is_held(_0: &T_) -> bool { T_::is_held(_0) }
    fn traits_() where T_: Clone + Default {}
};

const _: () = { use kube::controllers::manager as T_;
    async fn run(_0: &Rc<kube::registry::Registry>, _1: &kube::controllers::ControllerOptions, _2: &engine::runtime::signal::Shutdown) { T_::run(_0, _1, _2).await }
    const _: () = { use kube::controllers::manager::{ControllerManager, Next, run}; };
};

const _: () = { use kube::controllers::manager::ControllerManager as T_;
    fn add(_0: &T_, _1: impl IntoIterator<Item = kube::controllers::queue::Task>) { T_::add(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { registry: Rc<kube::registry::Registry>, options: kube::controllers::ControllerOptions, queue: std::cell::RefCell<kube::controllers::queue::Queue>, graph: std::cell::RefCell<kube::controllers::garbage::graph::Graph>, empty_since_ms: std::cell::RefCell<std::collections::BTreeMap<String, u64>>, quotas: std::cell::RefCell<std::collections::BTreeSet<String>>, elsewhere_until_ms: std::cell::Cell<u64> }]) }
};

const _: () = { use kube::controllers::manager::Next as T_;
    fn members_(value: &T_) { members!(value, [T_::Done {}, T_::Again { after_ms: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::controllers::names as T_;
    const _: () = { use kube::controllers::names::{Controller, Selected, unavailable}; };
    fn unavailable(_0: &[String]) -> Vec<&str> { T_::unavailable(_0) }
};

const _: () = { use kube::controllers::names::Controller as T_;
    fn members_(value: &T_) { members!(value, [T_::Namespace {}, T_::GarbageCollector {}, T_::ServiceAccount {}, T_::RootCertificate {}, T_::AccountToken {}, T_::RoleAggregation {}, T_::ResourceQuota {}, T_::CertificateApproval {}, T_::CertificateSigning {}, T_::CertificateCleaning {}, T_::FinishedJob {}, T_::ClaimProtection {}, T_::VolumeProtection {}, T_::BootstrapToken {}, T_::PolicyStatus {}, T_::PodGarbage {}, T_::ServiceRange {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use kube::controllers::names::Selected as T_;
    fn has(_0: T_, _1: kube::controllers::names::Controller) -> bool { T_::has(_0, _1) }
    fn is_empty(_0: T_) -> bool { T_::is_empty(_0) }
    fn read(_0: &[String]) -> Result<T_, String> { T_::read(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::controllers::namespace as T_;
    const _: () = { use kube::controllers::namespace::{conditions}; };
};

const _: () = { use kube::controllers::namespace::conditions as T_;
    const _: () = { use kube::controllers::namespace::conditions::{Remaining}; };
};

const _: () = { use kube::controllers::namespace::conditions::Remaining as T_;
    fn is_nothing(_0: &T_) -> bool { T_::is_nothing(_0) }
    fn members_(value: &T_) { members!(value, [T_ { objects: std::collections::BTreeMap<String, usize>, finalizers: std::collections::BTreeMap<String, usize>, errors: Vec<String> }]) }
    fn traits_() where T_: Debug + Default + Eq + PartialEq + Send + Sync {}
    fn update_conditions(_0: &T_, _1: &mut machinery::object::Object, _2: &str) -> bool { T_::update_conditions(_0, _1, _2) }
};

const _: () = { use kube::controllers::pods as T_;
    const _: () = { use kube::controllers::pods::{}; };
};

const _: () = { use kube::controllers::policies as T_;
    const _: () = { use kube::controllers::policies::{}; };
};

const _: () = { use kube::controllers::protection as T_;
    const _: () = { use kube::controllers::protection::{}; };
};

const _: () = { use kube::controllers::queue as T_;
    const _: () = { use kube::controllers::queue::{Queue, Task}; };
};

const _: () = { use kube::controllers::queue::Queue as T_;
    fn add(_0: &mut T_, _1: kube::controllers::queue::Task, _2: u64) { T_::add(_0, _1, _2) }
    fn failed(_0: &mut T_, _1: kube::controllers::queue::Task, _2: u64) -> bool { T_::failed(_0, _1, _2) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn new(_0: usize) -> T_ { T_::new(_0) }
    fn next_due_ms(_0: &T_) -> Option<u64> { T_::next_due_ms(_0) }
    fn succeeded(_0: &mut T_, _1: &kube::controllers::queue::Task) { T_::succeeded(_0, _1) }
    fn take(_0: &mut T_, _1: u64) -> Option<kube::controllers::queue::Task> { T_::take(_0, _1) }
    fn take_overflow(_0: &mut T_) -> bool { T_::take_overflow(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::controllers::queue::Task as T_;
    fn members_(value: &T_) { members!(value, [T_ { controller: kube::controllers::names::Controller, about: String }]) }
    fn new(_0: kube::controllers::names::Controller, _1: impl Into<String>) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Clone + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use kube::controllers::quotas as T_;
    const _: () = { use kube::controllers::quotas::{}; };
};

const _: () = { use kube::controllers::tokens as T_;
    const _: () = { use kube::controllers::tokens::{}; };
};

const _: () = { use kube::controllers::write as T_;
    async fn create(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: json::Value) -> Result<(), machinery::status::ApiError> { T_::create(_0, _1, _2).await }
    async fn delete(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: &machinery::request::options::DeleteOptions) -> Result<(), machinery::status::ApiError> { T_::delete(_0, _1, _2).await }
    async fn update(_0: &kube::registry::Registry, _1: &kube::registry::Target, _2: machinery::object::Object) -> Result<(), machinery::status::ApiError> { T_::update(_0, _1, _2).await }
    const _: () = { use kube::controllers::write::{MANAGER, context, create, delete, now, target, target_of_key, update}; };
    fn MANAGER() { let _: &str = T_::MANAGER; }
    fn context(_0: &str) -> kube::registry::context::WriteContext { T_::context(_0) }
    fn now() -> machinery::clock::Now { T_::now() }
    fn target(_0: &kube::registry::Registry, _1: &str, _2: &str, _3: &str) -> Result<kube::registry::Target, machinery::status::ApiError> { T_::target(_0, _1, _2, _3) }
    fn target_of_key(_0: &kube::registry::Registry, _1: &str) -> Option<kube::registry::Target> { T_::target_of_key(_0, _1) }
};

const _: () = { use kube::cors as T_;
    const _: () = { use kube::cors::{CorsPolicy, CorsRequest}; };
};

const _: () = { use kube::cors::CorsPolicy as T_;
    fn new(_0: &[String], _1: &[String]) -> Result<T_, String> { T_::new(_0, _1) }
    fn response_headers(_0: &T_, _1: &http::Method, _2: &http::header::HeaderMap) -> (kube::cors::CorsRequest, http::header::HeaderMap) { T_::response_headers(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::cors::CorsRequest as T_;
    fn members_(value: &T_) { members!(value, [T_::Beforehand {}, T_::Really {}]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::crd as T_;
    const _: () = { use kube::crd::{CLEANUP_FINALIZER, CustomType, GROUP, PLURAL, Row, ScalePaths, cel, columns, conversion, decode, defaults, definition, formats, informer, json_path, names, prune, rules, schema, validate}; };
    fn CLEANUP_FINALIZER() { let _: &str = T_::CLEANUP_FINALIZER; }
    fn GROUP() { let _: &str = T_::GROUP; }
    fn PLURAL() { let _: &str = T_::PLURAL; }
    fn decode(_0: &kube::crd::CustomType, _1: &machinery::schema::GroupVersionKind, _2: machinery::codec::Format, _3: &[u8]) -> Result<machinery::codec::Decoded, machinery::status::ApiError> { T_::decode(_0, _1, _2, _3) }
};

const _: () = { use kube::crd::CustomType as T_;
    fn check_rules(_0: &T_, _1: &machinery::object::Object, _2: Option<&machinery::object::Object>, _3: &mut Vec<machinery::status::FieldError>, _4: &kube::registry::context::Warnings) { T_::check_rules(_0, _1, _2, _3, _4) }
    fn complete(_0: &T_, _1: &mut machinery::object::Object) { T_::complete(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { kind: String, schema: kube::crd::schema::CustomSchema, columns: Vec<kube::crd::columns::Column>, deprecation: Option<String>, scale: Option<kube::crd::ScalePaths>, has_status: bool, is_terminating: bool, has_defaults: bool, conversion: Option<kube::crd::conversion::Conversion> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn validate(_0: &T_, _1: &machinery::object::Object, _2: Option<&machinery::object::Object>) -> Vec<machinery::status::FieldError> { T_::validate(_0, _1, _2) }
    fn validate_status(_0: &T_, _1: &machinery::object::Object, _2: &machinery::object::Object) -> Vec<machinery::status::FieldError> { T_::validate_status(_0, _1, _2) }
};

const _: () = { use kube::crd::Row as T_;
    fn members_(value: &T_) { members!(value, [T_ { resource: machinery::schema::Resource, custom: kube::crd::CustomType }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::crd::ScalePaths as T_;
    fn members_(value: &T_) { members!(value, [T_ { replicas: kube::crd::json_path::JsonPath, status_replicas: kube::crd::json_path::JsonPath, selector: Option<kube::crd::json_path::JsonPath> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::crd::cel as T_;
    const _: () = { use kube::crd::cel::{Rules, checks, correlation, evaluate}; };
};

const _: () = { use kube::crd::cel::Rules as T_;
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::crd::cel::checks as T_;
    const _: () = { use kube::crd::cel::checks::{expressions, texts}; };
    fn expressions(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::expressions(_0, _1) }
    fn texts(_0: &resources::validation::field_ref::FieldRef<'_>, _1: &mut resources::validation::field_ref::Errors) { T_::texts(_0, _1) }
};

const _: () = { use kube::crd::cel::correlation as T_;
    const _: () = { use kube::crd::cel::correlation::{OldElements, Pair}; };
};

const _: () = { use kube::crd::cel::correlation::OldElements as T_;
    fn new<'a>(_0: &'a [json::Value], _1: &'a json::Value) -> T_<'a> { <T_<'a>>::new(_0, _1) }
    fn of<'a>(_0: &T_<'a>, _1: &json::Value) -> Option<&'a json::Value> { <T_<'a>>::of(_0, _1) }
};

const _: () = { use kube::crd::cel::correlation::Pair as T_;
    fn element<'a>(_0: T_<'a>, _1: usize, _2: &kube::crd::cel::correlation::OldElements<'a>) -> Option<T_<'a>> { <T_<'a>>::element(_0, _1, _2) }
    fn field<'a>(_0: T_<'a>, _1: &str) -> Option<T_<'a>> { <T_<'a>>::field(_0, _1) }
    fn is_unchanged<'a>(_0: T_<'a>) -> bool { <T_<'a>>::is_unchanged(_0) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { new: &'a json::Value, old: &'a json::Value, schema: &'a json::Value }]) }
};

const _: () = { use kube::crd::cel::evaluate as T_;
    const _: () = { use kube::crd::cel::evaluate::{Outcome, evaluate}; };
    fn evaluate(_0: &kube::crd::cel::Rules, _1: &json::Value, _2: &json::Value, _3: Option<&json::Value>) -> kube::crd::cel::evaluate::Outcome { T_::evaluate(_0, _1, _2, _3) }
};

const _: () = { use kube::crd::cel::evaluate::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_ { errors: Vec<machinery::status::FieldError>, warnings: Vec<String> }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::crd::columns as T_;
    const _: () = { use kube::crd::columns::{Column, cells, definitions}; };
    fn cells(_0: &[kube::crd::columns::Column], _1: &machinery::object::Object, _2: i64) -> Vec<json::Value> { T_::cells(_0, _1, _2) }
    fn definitions(_0: &[kube::crd::columns::Column]) -> json::Value { T_::definitions(_0) }
};

const _: () = { use kube::crd::columns::Column as T_;
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::crd::conversion as T_;
    const _: () = { use kube::crd::conversion::{Conversion}; };
};

const _: () = { use kube::crd::conversion::Conversion as T_;
    async fn convert(_0: &T_, _1: &kube::registry::Registry, _2: Vec<machinery::object::Object>, _3: &str) -> Result<Vec<machinery::object::Object>, machinery::status::ApiError> { T_::convert(_0, _1, _2, _3).await }
    fn read(_0: &machinery::object::Object) -> Option<T_> { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::crd::defaults as T_;
    const _: () = { use kube::crd::defaults::{apply, drop_nulls, has_any}; };
    fn apply(_0: &mut json::Value, _1: &json::Value) { T_::apply(_0, _1) }
    fn drop_nulls(_0: &mut json::Value, _1: &json::Value) { T_::drop_nulls(_0, _1) }
    fn has_any(_0: &json::Value) -> bool { T_::has_any(_0) }
};

const _: () = { use kube::crd::definition as T_;
    const _: () = { use kube::crd::definition::{by_preference, is_true, marked_for_deletion, rows, strategy}; };
    fn by_preference(_0: &str, _1: &str) -> std::cmp::Ordering { T_::by_preference(_0, _1) }
    fn is_true(_0: &machinery::object::Object, _1: &str) -> bool { T_::is_true(_0, _1) }
    fn marked_for_deletion(_0: &machinery::object::Object, _1: machinery::clock::Now) -> machinery::object::Object { T_::marked_for_deletion(_0, _1) }
    fn rows(_0: &machinery::object::Object) -> Vec<kube::crd::Row> { T_::rows(_0) }
    fn strategy() -> resources::Strategy { T_::strategy() }
};

const _: () = { use kube::crd::formats as T_;
    const _: () = { use kube::crd::formats::{warnings}; };
    fn warnings(_0: &machinery::object::Object, _1: Option<&machinery::object::Object>) -> Vec<String> { T_::warnings(_0, _1) }
};

const _: () = { use kube::crd::informer as T_;
    async fn run(_0: &Rc<kube::registry::Registry>, _1: &engine::runtime::signal::Shutdown, _2: bool) { T_::run(_0, _1, _2).await }
    const _: () = { use kube::crd::informer::{run}; };
};

const _: () = { use kube::crd::json_path as T_;
    const _: () = { use kube::crd::json_path::{JsonPath}; };
};

const _: () = { use kube::crd::json_path::JsonPath as T_;
    fn fields<'this>(_0: &'this T_) -> Option<Vec<&'this str>> { T_::fields(_0) }
    fn find<'a>(_0: &T_, _1: &'a json::Value) -> Option<&'a json::Value> { T_::find(_0, _1) }
    fn find_all<'a>(_0: &T_, _1: &'a json::Value) -> Vec<&'a json::Value> { T_::find_all(_0, _1) }
    fn parse(_0: &str) -> Option<T_> { T_::parse(_0) }
    fn text<'this>(_0: &'this T_) -> &'this str { T_::text(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::crd::names as T_;
    const _: () = { use kube::crd::names::{status}; };
    fn status(_0: &machinery::object::Object, _1: &[&machinery::object::Object], _2: &str) -> machinery::object::Object { T_::status(_0, _1, _2) }
};

const _: () = { use kube::crd::prune as T_;
    const _: () = { use kube::crd::prune::{prune}; };
    fn prune(_0: &mut json::Value, _1: &json::Value, _2: &str, _3: bool, _4: &mut Vec<String>) { T_::prune(_0, _1, _2, _3, _4) }
};

const _: () = { use kube::crd::rules as T_;
    const _: () = { use kube::crd::rules::{change, definition}; };
    fn change(_0: &machinery::object::Object, _1: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::change(_0, _1) }
    fn definition(_0: &machinery::object::Object) -> resources::validation::field_ref::Errors { T_::definition(_0) }
};

const _: () = { use kube::crd::schema as T_;
    const _: () = { use kube::crd::schema::{CustomSchema, Packed}; };
};

const _: () = { use kube::crd::schema::CustomSchema as T_;
    fn new(_0: &json::Value, _1: String) -> T_ { T_::new(_0, _1) }
    fn packed<'this>(_0: &'this T_) -> &'this kube::crd::schema::Packed { T_::packed(_0) }
    fn patterns<'this>(_0: &'this T_) -> &'this kube::crd::validate::Patterns { T_::patterns(_0) }
    fn rules<'this>(_0: &'this T_) -> Option<&'this kube::crd::cel::Rules> { T_::rules(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn types<'this>(_0: &'this T_) -> &'this machinery::schema::Schema { T_::types(_0) }
    fn value<'this>(_0: &'this T_) -> &'this json::Value { T_::value(_0) }
};

const _: () = { use kube::crd::schema::Packed as T_;
    fn is(_0: &T_, _1: &T_) -> bool { T_::is(_0, _1) }
    fn new(_0: &json::Value) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn unpack(_0: &T_) -> json::Value { T_::unpack(_0) }
};

const _: () = { use kube::crd::validate as T_;
    const _: () = { use kube::crd::validate::{Patterns, lists, validate}; };
    fn Patterns(value: *mut T_::Patterns) -> *mut std::collections::HashMap<String, regex::Regex> { value }
    fn lists(_0: &json::Value, _1: &json::Value) -> Vec<machinery::status::FieldError> { T_::lists(_0, _1) }
    fn validate(_0: &json::Value, _1: Option<&json::Value>, _2: &json::Value, _3: &kube::crd::validate::Patterns, _4: &str) -> Vec<machinery::status::FieldError> { T_::validate(_0, _1, _2, _3, _4) }
};

const _: () = { use kube::deadline as T_;
    const _: () = { use kube::deadline::{of}; };
    fn of(_0: &kube::chain::RequestContext, _1: Duration) -> Result<Option<Duration>, machinery::status::ApiError> { T_::of(_0, _1) }
};

const _: () = { use kube::detached as T_;
    const _: () = { use kube::detached::{detach}; };
    fn detach<F>(_0: F) -> (impl Future<Output = ()>, impl Future<Output = F::Output>) where F: Future { T_::detach::<F>(_0) }
};

const _: () = { use kube::discovery as T_;
    const _: () = { use kube::discovery::{AGGREGATED_CONTENT_TYPE, Discovery, Document, KUBERNETES_VERSION, openapi}; };
    fn AGGREGATED_CONTENT_TYPE() { let _: &str = T_::AGGREGATED_CONTENT_TYPE; }
    fn KUBERNETES_VERSION() { let _: &str = T_::KUBERNETES_VERSION; }
};

const _: () = { use kube::discovery::Discovery as T_;
    fn after(_0: &T_, _1: &[Arc<machinery::schema::Resource>]) -> T_ { T_::after(_0, _1) }
    fn aggregated(_0: &T_, _1: &str) -> Option<Rc<kube::discovery::Document>> { T_::aggregated(_0, _1) }
    fn document(_0: &T_, _1: &str) -> Option<Rc<kube::discovery::Document>> { T_::document(_0, _1) }
    fn new(_0: &[Arc<machinery::schema::Resource>], _1: &str) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Debug {}
    fn with_remotes(_0: T_, _1: &[Arc<kube::aggregation::Remote>]) -> T_ { T_::with_remotes(_0, _1) }
};

const _: () = { use kube::discovery::Document as T_;
    fn compressed<'this>(_0: &'this T_) -> &'this Bytes { T_::compressed(_0) }
    fn hash<'this>(_0: &'this T_) -> &'this str { T_::hash(_0) }
    fn json(_0: &json::Value) -> T_ { T_::json(_0) }
    fn members_(value: &T_) { members!(value, [T_ { bytes: Bytes, etag: String; .. }]) }
    fn new(_0: Bytes) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::discovery::openapi as T_;
    const _: () = { use kube::discovery::openapi::{CustomOpenApi, Form, OpenApi, SWAGGER_PROTOBUF_TYPES}; };
    fn SWAGGER_PROTOBUF_TYPES() { let _: [&str; 2] = T_::SWAGGER_PROTOBUF_TYPES; }
};

const _: () = { use kube::discovery::openapi::CustomOpenApi as T_;
    async fn swagger(_0: &T_, _1: &'static kube::discovery::openapi::OpenApi, _2: kube::discovery::openapi::Form) -> Arc<kube::discovery::Document> { T_::swagger(_0, _1, _2).await }
    fn after<'a>(_0: &T_, _1: impl Iterator<Item = (&'a Arc<machinery::schema::Resource>, &'a kube::crd::schema::Packed)>) -> T_ { T_::after(_0, _1) }
    fn document<'this>(_0: &'this T_, _1: &str) -> Option<&'this kube::discovery::Document> { T_::document(_0, _1) }
    fn hash<'this>(_0: &'this T_, _1: &str) -> Option<&'this str> { T_::hash(_0, _1) }
    fn hashes(_0: &T_) -> Vec<(String, String)> { T_::hashes(_0) }
    fn traits_() where T_: Debug + Default {}
    fn updated<'a>(_0: &T_, _1: impl Iterator<Item = (&'a Arc<machinery::schema::Resource>, &'a kube::crd::schema::CustomSchema)>) -> T_ { T_::updated(_0, _1) }
    fn with_remotes(_0: T_, _1: &[Arc<kube::aggregation::Remote>]) -> T_ { T_::with_remotes(_0, _1) }
};

const _: () = { use kube::discovery::openapi::Form as T_;
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Protobuf {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::discovery::openapi::OpenApi as T_;
    fn builtin() -> &'static T_ { T_::builtin() }
    fn document<'this>(_0: &'this T_, _1: &str) -> Option<&'this kube::discovery::Document> { T_::document(_0, _1) }
    fn hash<'this>(_0: &'this T_, _1: &str) -> Option<&'this str> { T_::hash(_0, _1) }
    fn index(_0: &T_, _1: &[(String, String)]) -> json::Value { T_::index(_0, _1) }
    fn new(_0: &'static machinery::schema::Schema) -> T_ { T_::new(_0) }
    fn swagger<'this>(_0: &'this T_, _1: kube::discovery::openapi::Form) -> &'this kube::discovery::Document { T_::swagger(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::dispatch as T_;
    async fn dispatch(_0: &Rc<kube::Kube>, _1: &Rc<kube::chain::RequestContext>, _2: Rc<gate::User>, _3: Bytes) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::dispatch(_0, _1, _2, _3).await }
    const _: () = { use kube::dispatch::{dispatch}; };
};

const _: () = { use kube::documents as T_;
    async fn serve(_0: &Rc<kube::Kube>, _1: &kube::chain::RequestContext) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::serve(_0, _1).await }
    const _: () = { use kube::documents::{serve}; };
};

const _: () = { use kube::encoding as T_;
    const _: () = { use kube::encoding::{BodyFormat, cbor_patch_as_json, decode_delete_options, decode_stored_protobuf, decode_value, enclose, enclose_metadata, encode_value, has_protobuf, list_encoder, metadata_list_encoder, stored_as_protobuf, stored_message, stored_metadata_message}; };
    fn cbor_patch_as_json(_0: &str, _1: &[u8]) -> Result<Option<Bytes>, machinery::status::ApiError> { T_::cbor_patch_as_json(_0, _1) }
    fn decode_delete_options(_0: &[u8], _1: kube::encoding::BodyFormat) -> Result<json::Value, machinery::status::ApiError> { T_::decode_delete_options(_0, _1) }
    fn decode_stored_protobuf(_0: &machinery::schema::Schema, _1: &[u8], _2: &[u8]) -> Result<machinery::object::Object, String> { T_::decode_stored_protobuf(_0, _1, _2) }
    fn decode_value(_0: &[u8], _1: kube::encoding::BodyFormat) -> Result<json::Value, machinery::status::ApiError> { T_::decode_value(_0, _1) }
    fn enclose(_0: &kube::registry::catalog::Entry, _1: &[u8]) -> Vec<u8> { T_::enclose(_0, _1) }
    fn enclose_metadata(_0: &str, _1: &[u8]) -> Vec<u8> { T_::enclose_metadata(_0, _1) }
    fn encode_value(_0: &json::Value, _1: machinery::request::negotiation::Encoding, _2: bool) -> Bytes { T_::encode_value(_0, _1, _2) }
    fn has_protobuf(_0: &json::Value) -> bool { T_::has_protobuf(_0) }
    fn list_encoder(_0: &kube::registry::catalog::Entry) -> machinery::codec::protobuf::ListEncoder<'static> { T_::list_encoder(_0) }
    fn metadata_list_encoder(_0: &str) -> machinery::codec::protobuf::ListEncoder<'static> { T_::metadata_list_encoder(_0) }
    fn stored_as_protobuf(_0: &kube::registry::catalog::Entry, _1: &[u8], _2: i64) -> Option<Vec<u8>> { T_::stored_as_protobuf(_0, _1, _2) }
    fn stored_message(_0: &kube::registry::catalog::Entry, _1: &[u8], _2: i64) -> Option<Vec<u8>> { T_::stored_message(_0, _1, _2) }
    fn stored_metadata_message(_0: &kube::registry::catalog::Entry, _1: &[u8], _2: i64) -> Option<Vec<u8>> { T_::stored_metadata_message(_0, _1, _2) }
};

const _: () = { use kube::encoding::BodyFormat as T_;
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Yaml {}, T_::Protobuf {}, T_::Cbor {}]) }
    fn of_content_type(_0: &str) -> Result<T_, machinery::status::ApiError> { T_::of_content_type(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync, machinery::codec::Format: From<T_> {}
};

const _: () = { use kube::external as T_;
    const _: () = { use kube::external::{ReviewCache, Reviewer, file_reload}; };
};

const _: () = { use kube::external::ReviewCache as T_;
    fn get<V: Clone>(_0: &mut T_<V>, _1: &str) -> Option<V> { <T_<V>>::get(_0, _1) }
    fn new<V: Clone>(_0: usize) -> T_<V> { <T_<V>>::new(_0) }
    fn put<V: Clone>(_0: &mut T_<V>, _1: &str, _2: V) { <T_<V>>::put(_0, _1, _2) }
};

const _: () = { use kube::external::Reviewer as T_;
    async fn review(_0: &T_, _1: &net::client::Client, _2: &json::Value) -> Result<json::Value, String> { T_::review(_0, _1, _2).await }
    async fn send(_0: &T_, _1: &net::client::Client, _2: &Bytes) -> Result<(), String> { T_::send(_0, _1, _2).await }
    fn new(_0: gate::kubeconfig::Endpoint, _1: Duration) -> Result<T_, String> { T_::new(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn with_first_delay(_0: T_, _1: Duration) -> T_ { T_::with_first_delay(_0, _1) }
};

const _: () = { use kube::external::file_reload as T_;
    async fn run(_0: &Path, _1: &engine::runtime::signal::Shutdown, _2: bool, _3: impl FnMut(&[u8]) -> Result<(), String>) { T_::run(_0, _1, _2, _3).await }
    const _: () = { use kube::external::file_reload::{run}; };
};

const _: () = { use kube::fairness as T_;
    const _: () = { use kube::fairness::{Configured, Fairness, Held, Turn, bootstrap, controller, counts, dump, estimate, in_flight, is_long_running, level, metrics, report, shared}; };
    fn is_long_running(_0: &machinery::request::path::RequestInfo) -> bool { T_::is_long_running(_0) }
};

const _: () = { use kube::fairness::Configured as T_;
    fn members_<T>(value: &T_<T>) { members!(value, [T_ { name: String, uid: String, spec: T }]) }
};

const _: () = { use kube::fairness::Fairness as T_;
    async fn admit(_0: &Rc<T_>, _1: &kube::registry::Registry, _2: &Rc<kube::chain::RequestContext>, _3: &gate::User, _4: Duration) -> Result<(), kube::response::HttpResponse> { T_::admit(_0, _1, _2, _3, _4).await }
    async fn keep_counting(_0: &T_, _1: &engine::Store, _2: &engine::runtime::signal::Shutdown) { T_::keep_counting(_0, _1, _2).await }
    async fn reports(_0: &T_) -> Vec<kube::fairness::report::Report> { T_::reports(_0).await }
    async fn run_borrowing(_0: &T_, _1: &engine::runtime::signal::Shutdown) { T_::run_borrowing(_0, _1).await }
    async fn serve_reports(_0: &T_) { T_::serve_reports(_0).await }
    fn configure(_0: &T_, _1: Vec<kube::fairness::Configured<fairness::config::LevelSpec>>, _2: Vec<kube::fairness::Configured<fairness::config::FlowSchemaSpec>>) { T_::configure(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { shared: Arc<kube::fairness::shared::Shared>; .. }]) }
    fn new(_0: Arc<kube::fairness::shared::Shared>) -> Rc<T_> { T_::new(_0) }
};

const _: () = { use kube::fairness::Held as T_;
    fn begun(_0: T_) -> Option<kube::fairness::shared::Counted> { T_::begun(_0) }
};

const _: () = { use kube::fairness::Turn as T_;
    fn add_headers(_0: &T_, _1: &mut http::header::HeaderMap) { T_::add_headers(_0, _1) }
    fn take(_0: &T_) -> Option<kube::fairness::Held> { T_::take(_0) }
    fn traits_() where T_: Default {}
};

const _: () = { use kube::fairness::bootstrap as T_;
    async fn ensure(_0: &kube::registry::Registry) -> Result<(), machinery::status::ApiError> { T_::ensure(_0).await }
    async fn keep(_0: &kube::registry::Registry, _1: &engine::runtime::signal::Shutdown) { T_::keep(_0, _1).await }
    const _: () = { use kube::fairness::bootstrap::{ensure, keep}; };
};

const _: () = { use kube::fairness::controller as T_;
    async fn run(_0: &Rc<kube::registry::Registry>, _1: &kube::fairness::Fairness, _2: &engine::runtime::signal::Shutdown, _3: bool) { T_::run(_0, _1, _2, _3).await }
    const _: () = { use kube::fairness::controller::{GROUP, LEVELS, SCHEMAS, run}; };
    fn GROUP() { let _: &str = T_::GROUP; }
    fn LEVELS() { let _: &str = T_::LEVELS; }
    fn SCHEMAS() { let _: &str = T_::SCHEMAS; }
};

const _: () = { use kube::fairness::counts as T_;
    const _: () = { use kube::fairness::counts::{FlowCounts, Histogram, LENGTHS, SEATS, SECONDS, WATCHERS}; };
    fn LENGTHS() { let _: [f64; 8] = T_::LENGTHS; }
    fn SEATS() { let _: [f64; 8] = T_::SEATS; }
    fn SECONDS() { let _: [f64; 13] = T_::SECONDS; }
    fn WATCHERS() { let _: [f64; 6] = T_::WATCHERS; }
};

const _: () = { use kube::fairness::counts::FlowCounts as T_;
    fn all_refused(_0: &T_) -> u64 { T_::all_refused(_0) }
    fn members_(value: &T_) { members!(value, [T_ { dispatched: u64, refused: [u64; 3], seats: kube::fairness::counts::Histogram<8>, queue_length: kube::fairness::counts::Histogram<8>, watchers: kube::fairness::counts::Histogram<6>, waited: [kube::fairness::counts::Histogram<13>; 2], executed: [kube::fairness::counts::Histogram<13>; 2], waiting: u64, waiting_seats: u64, executing: u64, executing_seats: u64 }]) }
    fn merge(_0: &mut T_, _1: &T_) { T_::merge(_0, _1) }
    fn refuse(_0: &mut T_, _1: fairness::queues::Refusal) { T_::refuse(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::counts::Histogram as T_;
    fn add<const N: usize>(_0: &mut T_<N>, _1: &[f64; N], _2: f64) { <T_<N>>::add(_0, _1, _2) }
    fn members_<const N: usize>(value: &T_<N>) { members!(value, [T_ { buckets: [u64; N], count: u64, sum: f64 }]) }
};

const _: () = { use kube::fairness::dump as T_;
    const _: () = { use kube::fairness::dump::{page}; };
    fn page(_0: &str, _1: &[kube::fairness::report::Report], _2: bool) -> Option<String> { T_::page(_0, _1, _2) }
};

const _: () = { use kube::fairness::estimate as T_;
    async fn keep_counting(_0: &engine::Store, _1: &kube::fairness::shared::Shared, _2: &engine::runtime::signal::Shutdown) { T_::keep_counting(_0, _1, _2).await }
    const _: () = { use kube::fairness::estimate::{keep_counting, seats, watched}; };
    fn seats(_0: &kube::fairness::shared::Shared, _1: &kube::registry::Registry, _2: &kube::chain::RequestContext, _3: u32, _4: &std::cell::RefCell<kube::fairness::counts::FlowCounts>) -> fairness::estimate::Seats { T_::seats(_0, _1, _2, _3, _4) }
    fn watched(_0: &machinery::request::path::RequestInfo) -> kube::fairness::shared::Watched<'_> { T_::watched(_0) }
};

const _: () = { use kube::fairness::in_flight as T_;
    const _: () = { use kube::fairness::in_flight::{InFlight}; };
};

const _: () = { use kube::fairness::in_flight::InFlight as T_;
    fn begin(_0: &Arc<kube::fairness::shared::Shared>, _1: &machinery::request::path::RequestInfo, _2: &gate::User) -> Option<T_> { T_::begin(_0, _1, _2) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use kube::fairness::level as T_;
    const _: () = { use kube::fairness::level::{Detail, Level, Pass, Schema}; };
};

const _: () = { use kube::fairness::level::Detail as T_;
    fn members_(value: &T_) { members!(value, [T_ { schema: Rc<kube::fairness::level::Schema>, user: String, call: std::rc::Weak<kube::chain::RequestContext>; .. }]) }
};

const _: () = { use kube::fairness::level::Level as T_;
    fn configure(_0: &T_, _1: fairness::config::LevelSpec, _2: http::header::HeaderValue) { T_::configure(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { name: String, uid: std::cell::RefCell<http::header::HeaderValue>, spec: std::cell::RefCell<fairness::config::LevelSpec>, bounds: std::cell::Cell<fairness::levels::Bounds>, quiescing: std::cell::Cell<bool>, queues: std::cell::RefCell<fairness::queues::Queues<kube::fairness::level::Detail>>, retry: std::cell::RefCell<fairness::retry::RetryAfter>, shared: Arc<kube::fairness::shared::SharedLevel>; .. }]) }
    fn new(_0: &str, _1: fairness::config::LevelSpec, _2: &kube::fairness::shared::Shared, _3: u64) -> Rc<T_> { T_::new(_0, _1, _2, _3) }
    fn publish_demand(_0: &T_, _1: u64) { T_::publish_demand(_0, _1) }
    fn refresh_limit(_0: &T_, _1: usize, _2: u64) { T_::refresh_limit(_0, _1, _2) }
};

const _: () = { use kube::fairness::level::Pass as T_;
    async fn wait(_0: &T_, _1: Duration) -> Result<(), fairness::queues::Refusal> { T_::wait(_0, _1).await }
    fn acquire(_0: &Rc<kube::fairness::level::Schema>, _1: &str, _2: &Rc<kube::chain::RequestContext>, _3: fairness::estimate::Seats, _4: u64) -> Result<T_, fairness::queues::Refusal> { T_::acquire(_0, _1, _2, _3, _4) }
    fn waits(_0: &T_) -> bool { T_::waits(_0) }
};

const _: () = { use kube::fairness::level::Schema as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, uid: http::header::HeaderValue, spec: fairness::config::FlowSchemaSpec, level: Rc<kube::fairness::level::Level>, counts: Rc<std::cell::RefCell<kube::fairness::counts::FlowCounts>> }]) }
};

const _: () = { use kube::fairness::metrics as T_;
    const _: () = { use kube::fairness::metrics::{render}; };
    fn render(_0: &[kube::fairness::report::Report]) -> String { T_::render(_0) }
};

const _: () = { use kube::fairness::report as T_;
    const _: () = { use kube::fairness::report::{LevelReport, QueueReport, Report, Reports, RequestReport}; };
};

const _: () = { use kube::fairness::report::LevelReport as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, quiescing: bool, idle: bool, waiting: u64, executing: u64, seats_in_use: u64, bounds: fairness::levels::Bounds, limit: u32, loan: kube::fairness::shared::Loan, queues: Vec<kube::fairness::report::QueueReport>, requests: Vec<kube::fairness::report::RequestReport>, flows: std::collections::BTreeMap<String, kube::fairness::counts::FlowCounts> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::report::QueueReport as T_;
    fn members_(value: &T_) { members!(value, [T_ { waiting: usize, executing: u32, seats_in_use: u32, next_start: i128, waiting_seats: u32, waiting_work: i128 }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::report::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { 0: Vec<kube::fairness::report::LevelReport> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::report::Reports as T_;
    async fn gather(_0: &T_, _1: usize) -> Vec<kube::fairness::report::Report> { T_::gather(_0, _1).await }
    async fn requested(_0: &T_, _1: usize) -> u64 { T_::requested(_0, _1).await }
    fn publish(_0: &T_, _1: usize, _2: u64, _3: kube::fairness::report::Report) { T_::publish(_0, _1, _2, _3) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::report::RequestReport as T_;
    fn members_(value: &T_) { members!(value, [T_ { schema: String, queue: Option<u32>, place: Option<usize>, distinguisher: String, arrived: String, begun: Option<String>, first_seats: u32, last_seats: u32, lingers_us: u64, details: [String; 8] }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::shared as T_;
    const _: () = { use kube::fairness::shared::{CorePart, Counted, Loan, Settings, Shared, SharedLevel, Watched, Watchers}; };
};

const _: () = { use kube::fairness::shared::CorePart as T_;
    fn observe(_0: &T_, _1: fairness::demand::Observed) { T_::observe(_0, _1) }
    fn publish(_0: &T_, _1: fairness::division::Part) { T_::publish(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::shared::Counted as T_;
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::fairness::shared::Loan as T_;
    fn members_(value: &T_) { members!(value, [T_ { demand: fairness::demand::Demand, target: f64, fair_part: f64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::shared::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { priorities: bool, reads: u32, writes: u32 }]) }
    fn seats(_0: &T_) -> u32 { T_::seats(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::shared::Shared as T_;
    fn cores(_0: &T_) -> usize { T_::cores(_0) }
    fn join(_0: &T_) -> usize { T_::join(_0) }
    fn lend(_0: &T_, _1: &[(&str, bool, fairness::levels::Bounds)]) { T_::lend(_0, _1) }
    fn level(_0: &T_, _1: &str) -> Arc<kube::fairness::shared::SharedLevel> { T_::level(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { settings: kube::fairness::shared::Settings, watchers: kube::fairness::shared::Watchers, reports: kube::fairness::report::Reports, reading: std::sync::atomic::AtomicU32, writing: std::sync::atomic::AtomicU32; .. }]) }
    fn new(_0: kube::fairness::shared::Settings) -> Arc<T_> { T_::new(_0) }
    fn set_sizes(_0: &T_, _1: std::collections::BTreeMap<String, fairness::estimate::Stored>) { T_::set_sizes(_0, _1) }
    fn size(_0: &T_, _1: &str) -> Option<fairness::estimate::Stored> { T_::size(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::shared::SharedLevel as T_;
    fn begin_with(_0: &T_, _1: u32) { T_::begin_with(_0, _1) }
    fn join(_0: &T_) -> Arc<kube::fairness::shared::CorePart> { T_::join(_0) }
    fn limit(_0: &T_) -> u32 { T_::limit(_0) }
    fn loan(_0: &T_) -> kube::fairness::shared::Loan { T_::loan(_0) }
    fn part_of(_0: &T_, _1: &Arc<kube::fairness::shared::CorePart>, _2: fairness::division::Part) -> u32 { T_::part_of(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::fairness::shared::Watched as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { group: &'a str, resource: &'a str, namespace: &'a str, name: &'a str }]) }
};

const _: () = { use kube::fairness::shared::Watchers as T_;
    fn count(_0: &Arc<kube::fairness::shared::Shared>, _1: &kube::fairness::shared::Watched<'_>) -> kube::fairness::shared::Counted { T_::count(_0, _1) }
    fn interested(_0: &T_, _1: &kube::fairness::shared::Watched<'_>) -> u32 { T_::interested(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::health as T_;
    async fn storage_works(_0: &kube::registry::Registry) -> bool { T_::storage_works(_0).await }
    const _: () = { use kube::health::{Check, Facts, Report, report, storage_works}; };
    fn report(_0: &str, _1: &machinery::request::query::Query, _2: &[kube::health::Check]) -> Option<kube::health::Report> { T_::report(_0, _1, _2) }
};

const _: () = { use kube::health::Check as T_;
    fn elsewhere(_0: String, _1: Result<(), String>) -> T_ { T_::elsewhere(_0, _1) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::health::Facts as T_;
    fn checks(_0: T_) -> Vec<kube::health::Check> { T_::checks(_0) }
    fn members_(value: &T_) { members!(value, [T_ { stopping: bool, bootstrapped: bool, storage_works: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::health::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: u16, text: String }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::informer as T_;
    async fn read_all(_0: &kube::registry::Registry, _1: &kube::registry::catalog::Entry) -> Result<Vec<machinery::object::Object>, machinery::status::ApiError> { T_::read_all(_0, _1).await }
    async fn run(_0: &kube::registry::Registry, _1: &engine::runtime::signal::Shutdown, _2: &str, _3: &[&str], _4: impl Fn(&kube::registry::catalog::Entry, kube::informer::Event<'_>)) { T_::run(_0, _1, _2, _3, _4).await }
    const _: () = { use kube::informer::{Event, Names, read_all, run}; };
    fn Names(value: *mut T_::Names) -> *mut std::collections::BTreeSet<(String, String)> { value }
};

const _: () = { use kube::informer::Event as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Found { 0: &'a machinery::object::Object }, T_::Only { 0: &'a kube::informer::Names }, T_::Set { 0: &'a machinery::object::Object }, T_::Removed { 0: &'a machinery::object::Object }]) }
};

const _: () = { use kube::lists as T_;
    async fn list(_0: Rc<kube::registry::Registry>, _1: kube::registry::Target, _2: machinery::request::options::ListOptions, _3: kube::lists::Style) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::list(_0, _1, _2, _3).await }
    const _: () = { use kube::lists::{Style, deleted, list, one, saved, scale, stored, unstored}; };
    fn deleted(_0: &kube::registry::catalog::Entry, _1: Vec<machinery::object::Object>, _2: i64, _3: machinery::request::negotiation::Representation, _4: machinery::clock::Now) -> kube::response::HttpResponse { T_::deleted(_0, _1, _2, _3, _4) }
    fn one(_0: &kube::registry::catalog::Entry, _1: http::StatusCode, _2: machinery::object::Object, _3: machinery::request::negotiation::Representation, _4: kube::shape::IncludeObject, _5: machinery::clock::Now) -> kube::response::HttpResponse { T_::one(_0, _1, _2, _3, _4, _5) }
    fn saved(_0: &kube::registry::Registry, _1: &kube::registry::catalog::Entry, _2: kube::registry::update::Saved, _3: machinery::request::negotiation::Representation, _4: kube::shape::IncludeObject, _5: machinery::clock::Now) -> kube::response::HttpResponse { T_::saved(_0, _1, _2, _3, _4, _5) }
    fn scale(_0: &kube::registry::catalog::Entry, _1: machinery::object::Object, _2: machinery::request::negotiation::Representation, _3: kube::shape::IncludeObject, _4: machinery::clock::Now) -> kube::response::HttpResponse { T_::scale(_0, _1, _2, _3, _4) }
    fn stored(_0: &kube::registry::Registry, _1: &kube::registry::catalog::Entry, _2: &kube::storage::Stored, _3: machinery::request::negotiation::Representation, _4: kube::shape::IncludeObject, _5: machinery::clock::Now) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::stored(_0, _1, _2, _3, _4, _5) }
    fn unstored(_0: &kube::registry::catalog::Entry, _1: Vec<machinery::object::Object>, _2: machinery::request::negotiation::Representation, _3: kube::shape::IncludeObject, _4: machinery::clock::Now) -> kube::response::HttpResponse { T_::unstored(_0, _1, _2, _3, _4) }
};

const _: () = { use kube::lists::Style as T_;
    fn members_(value: &T_) { members!(value, [T_ { representation: machinery::request::negotiation::Representation, include: kube::shape::IncludeObject, gzip: bool, now: machinery::clock::Now }]) }
    fn traits_() where T_: Clone + Copy + Send + Sync {}
};

const _: () = { use kube::metrics as T_;
    const _: () = { use kube::metrics::{Labels, Running, heartbeat, indexed_list, record_response, render, set_store_page}; };
    fn heartbeat() { T_::heartbeat() }
    fn indexed_list() { T_::indexed_list() }
    fn record_response(_0: &kube::metrics::Labels<'_>, _1: u16, _2: u64) { T_::record_response(_0, _1, _2) }
    fn render(_0: &str) -> String { T_::render(_0) }
    fn set_store_page(_0: fn(&engine::runtime::store::StoreStatus, u64) -> String) { T_::set_store_page(_0) }
};

const _: () = { use kube::metrics::Labels as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { verb: &'static str, group: &'a str, version: &'a str, resource: &'a str, subresource: &'a str, scope: &'static str, dry_run: bool }]) }
    fn of<'a>(_0: &'a kube::chain::RequestContext, _1: &kube::registry::catalog::Catalog) -> T_<'a> { <T_<'a>>::of(_0, _1) }
};

const _: () = { use kube::metrics::Running as T_;
    fn short(_0: bool) -> T_ { T_::short(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn watch(_0: &kube::metrics::Labels<'_>) -> T_ { T_::watch(_0) }
};

const _: () = { use kube::options as T_;
    const _: () = { use kube::options::{RegistryOptions, ServingOptions}; };
};

const _: () = { use kube::options::RegistryOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { node_ports: kube::allocator::PortRange, event_seconds: i64, own_node_port: Option<u16> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Send + Sync {}
};

const _: () = { use kube::options::ServingOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { longest_request: Duration, shortest_watch_seconds: u64, browsers: kube::cors::CorsPolicy, connect_anew: f64, history: Option<Duration> }]) }
    fn should_send_goaway(_0: &T_, _1: &kube::random::Random) -> bool { T_::should_send_goaway(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn watch_seconds(_0: &T_, _1: &kube::random::Random) -> u64 { T_::watch_seconds(_0, _1) }
};

const _: () = { use kube::proxy as T_;
    async fn forward(_0: &kube::Kube, _1: &kube::chain::RequestContext, _2: &net::ConnectionInfo, _3: kube::proxy::Upstream, _4: net::BoxedBody) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::forward(_0, _1, _2, _3, _4).await }
    async fn serve(_0: &Rc<kube::Kube>, _1: &kube::chain::RequestContext, _2: &net::ConnectionInfo, _3: &gate::User, _4: net::BoxedBody) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::serve(_0, _1, _2, _3, _4).await }
    const _: () = { use kube::proxy::{KubeletOptions, Kubelets, ProxyRequest, RESPONSE_TIMEOUT, Upstream, forward, html, is_connection, needs_create, serve}; };
    fn RESPONSE_TIMEOUT() { let _: Duration = T_::RESPONSE_TIMEOUT; }
    fn is_connection(_0: &machinery::request::path::RequestInfo) -> bool { T_::is_connection(_0) }
    fn needs_create(_0: &machinery::request::path::RequestInfo) -> bool { T_::needs_create(_0) }
};

const _: () = { use kube::proxy::KubeletOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { tls: net::client::TlsPaths, address_types: Vec<String>, port: u16 }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::proxy::Kubelets as T_;
    fn new(_0: kube::proxy::KubeletOptions) -> T_ { T_::new(_0) }
    fn traits_() where T_: Debug + Send {}
};

const _: () = { use kube::proxy::ProxyRequest as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { kube: &'a Rc<kube::Kube>, call: &'a kube::chain::RequestContext, connection: &'a net::ConnectionInfo, target: kube::registry::Target }]) }
};

const _: () = { use kube::proxy::Upstream as T_;
    fn members_(value: &T_) { members!(value, [T_ { scheme: &'static str, authority: String, route: net::client::Route, path: String, query: Option<String>, prefix: Option<String>, must_upgrade: bool, identity: Option<http::header::HeaderMap>, patience: Duration }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use kube::proxy::html as T_;
    const _: () = { use kube::proxy::html::{HtmlLinks, TAG_BYTES}; };
    fn TAG_BYTES() { let _: usize = T_::TAG_BYTES; }
};

const _: () = { use kube::proxy::html::HtmlLinks as T_;
    fn finish<F: Fn(&str) -> String>(_0: T_<F>) -> Bytes { <T_<F>>::finish(_0) }
    fn new<F: Fn(&str) -> String>(_0: F) -> T_<F> { <T_<F>>::new(_0) }
    fn push<F: Fn(&str) -> String>(_0: &mut T_<F>, _1: &[u8]) -> Bytes { <T_<F>>::push(_0, _1) }
};

const _: () = { use kube::random as T_;
    const _: () = { use kube::random::{Random}; };
};

const _: () = { use kube::random::Random as T_;
    fn below(_0: &T_, _1: u64) -> u64 { T_::below(_0, _1) }
    fn fill(_0: &T_, _1: &mut [u8]) { T_::fill(_0, _1) }
    fn name_suffix(_0: &T_) -> String { T_::name_suffix(_0) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
    fn uuid(_0: &T_) -> String { T_::uuid(_0) }
    fn uuid_letters(_0: &T_) -> [u8; 36] { T_::uuid_letters(_0) }
};

const _: () = { use kube::registry as T_;
    const _: () = { use kube::registry::{FastUpdate, ObjectCache, Registry, Target, ValidatedRevisions, admin_access, catalog, context, create, delete, index, list, managed, new_object, patch, scale, selectable, selection, storage_error, strategy, update}; };
    fn storage_error(_0: kube::storage::StorageError) -> machinery::status::ApiError { T_::storage_error(_0) }
};

const _: () = { use kube::registry::FastUpdate as T_;
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use kube::registry::ObjectCache as T_;
    fn members_(value: &T_) { members!(value, [T_ { lengths: _; .. }]) }
    fn traits_() where T_: Default {}
};

const _: () = { use kube::registry::Registry as T_;
    async fn apply(_0: &T_, _1: &kube::registry::Target, _2: &[u8], _3: &kube::registry::context::WriteContext) -> Result<kube::registry::update::Saved, machinery::status::ApiError> { T_::apply(_0, _1, _2, _3).await }
    async fn bind(_0: &T_, _1: &kube::registry::Target, _2: &machinery::object::Object, _3: &kube::registry::context::WriteContext) -> Result<(), machinery::status::ApiError> { T_::bind(_0, _1, _2, _3).await }
    async fn bring_to_version(_0: &T_, _1: &kube::registry::catalog::Entry, _2: Vec<&mut Bytes>) -> Result<(), machinery::status::ApiError> { T_::bring_to_version(_0, _1, _2).await }
    async fn convert(_0: &T_, _1: &kube::registry::catalog::Entry, _2: &kube::registry::catalog::Entry, _3: machinery::object::Object) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::convert(_0, _1, _2, _3).await }
    async fn create(_0: &T_, _1: &kube::registry::Target, _2: machinery::object::Object, _3: &kube::registry::context::WriteContext) -> Result<kube::registry::update::Saved, machinery::status::ApiError> { T_::create(_0, _1, _2, _3).await }
    async fn create_tracked(_0: &T_, _1: &kube::registry::Target, _2: machinery::object::Object, _3: &kube::registry::context::WriteContext) -> Result<kube::registry::update::Saved, machinery::status::ApiError> { T_::create_tracked(_0, _1, _2, _3).await }
    async fn delete(_0: &T_, _1: &kube::registry::Target, _2: &machinery::request::options::DeleteOptions, _3: machinery::clock::Now) -> Result<kube::registry::delete::Deleted, machinery::status::ApiError> { T_::delete(_0, _1, _2, _3).await }
    async fn delete_collection(_0: &Rc<T_>, _1: &kube::registry::Target, _2: machinery::request::options::ListOptions, _3: &machinery::request::options::DeleteOptions, _4: kube::admission::Deletion<'_>, _5: machinery::clock::Now, _6: &mut dyn FnMut(machinery::object::Object)) -> Result<i64, machinery::status::ApiError> { T_::delete_collection(_0, _1, _2, _3, _4, _5, _6).await }
    async fn delete_with_admission(_0: &T_, _1: &kube::registry::Target, _2: &machinery::request::options::DeleteOptions, _3: machinery::clock::Now, _4: Option<kube::admission::Deletion<'_>>) -> Result<kube::registry::delete::Deleted, machinery::status::ApiError> { T_::delete_with_admission(_0, _1, _2, _3, _4).await }
    async fn encode(_0: &T_, _1: &kube::registry::catalog::Entry, _2: &machinery::object::Object) -> Result<Bytes, machinery::status::ApiError> { T_::encode(_0, _1, _2).await }
    async fn evict(_0: &T_, _1: &kube::registry::Target, _2: &machinery::object::Object, _3: machinery::request::options::DeleteOptions, _4: &kube::registry::context::WriteContext) -> Result<kube::registry::delete::Deleted, machinery::status::ApiError> { T_::evict(_0, _1, _2, _3, _4).await }
    async fn find(_0: &T_, _1: &kube::registry::Target) -> Result<Option<(machinery::object::Object, kube::storage::Stored)>, machinery::status::ApiError> { T_::find(_0, _1).await }
    async fn get_scale(_0: &T_, _1: &kube::registry::Target) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::get_scale(_0, _1).await }
    async fn get_stored(_0: &T_, _1: &kube::registry::Target, _2: Option<i64>) -> Result<kube::storage::Stored, machinery::status::ApiError> { T_::get_stored(_0, _1, _2).await }
    async fn load(_0: &T_, _1: &kube::registry::Target) -> Result<(machinery::object::Object, kube::storage::Stored), machinery::status::ApiError> { T_::load(_0, _1).await }
    async fn patch(_0: &T_, _1: &kube::registry::Target, _2: kube::registry::patch::PatchKind, _3: &[u8], _4: &kube::registry::context::WriteContext) -> Result<kube::registry::update::Saved, machinery::status::ApiError> { T_::patch(_0, _1, _2, _3, _4).await }
    async fn patch_scale(_0: &T_, _1: &kube::registry::Target, _2: kube::registry::patch::PatchKind, _3: &[u8], _4: &kube::registry::context::WriteContext) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::patch_scale(_0, _1, _2, _3, _4).await }
    async fn recognize(_0: &T_, _1: &kube::registry::Target, _2: machinery::codec::Format, _3: &[u8], _4: &kube::registry::context::WriteContext) -> Result<Option<(kube::registry::FastUpdate, Option<machinery::codec::protobuf::heartbeat::Echo>)>, machinery::status::ApiError> { T_::recognize(_0, _1, _2, _3, _4).await }
    async fn renew(_0: &T_, _1: &kube::registry::Target, _2: machinery::codec::Format, _3: &[u8], _4: &kube::registry::context::WriteContext) -> Result<Option<kube::storage::Stored>, machinery::status::ApiError> { T_::renew(_0, _1, _2, _3, _4).await }
    async fn renew_by_patch(_0: &T_, _1: &kube::registry::Target, _2: kube::registry::patch::PatchKind, _3: &[u8], _4: &kube::registry::context::WriteContext) -> Result<Option<kube::storage::Stored>, machinery::status::ApiError> { T_::renew_by_patch(_0, _1, _2, _3, _4).await }
    async fn store_fast_update(_0: &T_, _1: &kube::registry::catalog::Entry, _2: &kube::registry::FastUpdate) -> Result<Option<kube::storage::Stored>, machinery::status::ApiError> { T_::store_fast_update(_0, _1, _2).await }
    async fn update(_0: &T_, _1: &kube::registry::Target, _2: machinery::object::Object, _3: &kube::registry::context::WriteContext) -> Result<kube::registry::update::Saved, machinery::status::ApiError> { T_::update(_0, _1, _2, _3).await }
    async fn update_scale(_0: &T_, _1: &kube::registry::Target, _2: machinery::object::Object, _3: &kube::registry::context::WriteContext) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::update_scale(_0, _1, _2, _3).await }
    async fn wait_for(_0: &T_, _1: &str, _2: i64) -> Result<(), machinery::status::ApiError> { T_::wait_for(_0, _1, _2).await }
    async fn write_over(_0: &T_, _1: &kube::registry::Target, _2: &kube::storage::Stored, _3: Option<Bytes>) -> Result<Option<i64>, machinery::status::ApiError> { T_::write_over(_0, _1, _2, _3).await }
    fn decode(_0: &T_, _1: &kube::registry::catalog::Entry, _2: &kube::storage::Stored) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::decode(_0, _1, _2) }
    fn decode_cached(_0: &T_, _1: &kube::registry::catalog::Entry, _2: &kube::storage::Stored) -> Result<Rc<machinery::object::Object>, machinery::status::ApiError> { T_::decode_cached(_0, _1, _2) }
    fn decode_value(_0: &T_, _1: &kube::registry::catalog::Entry, _2: &[u8], _3: &[u8], _4: i64) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::decode_value(_0, _1, _2, _3, _4) }
    fn members_(value: &T_) { members!(value, [T_ { storage: Rc<dyn kube::storage::Storage>, catalog: kube::registry::catalog::Catalog, random: kube::random::Random, service_addresses: resources::address_range::ServiceRanges, choices: kube::options::RegistryOptions, policy: kube::authz::rbac::Policy, admission: Arc<kube::admission::Settings>, extensions: kube::admission::extension::Extensions, client: net::client::Client, authorizers: kube::authz::authorizers::Authorizers, vouched: kube::registry::ValidatedRevisions, kept: kube::registry::ObjectCache, feeds: kube::watch::Feeds, by_node: Option<kube::registry::index::Indexes>, slices: kube::slices::Slices }]) }
    fn message(_0: &T_, _1: &kube::registry::catalog::Entry, _2: &kube::storage::Stored) -> Option<Bytes> { T_::message(_0, _1, _2) }
    fn recall(_0: &T_, _1: &kube::registry::catalog::Entry, _2: &kube::storage::Stored) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::recall(_0, _1, _2) }
    fn remember(_0: &T_, _1: &kube::registry::catalog::Entry, _2: &kube::storage::Stored, _3: machinery::object::Object) { T_::remember(_0, _1, _2, _3) }
};

const _: () = { use kube::registry::Target as T_;
    fn key(_0: &T_) -> String { T_::key(_0) }
    fn members_(value: &T_) { members!(value, [T_ { entry: Rc<kube::registry::catalog::Entry>, namespace: smol_str::SmolStr, name: smol_str::SmolStr, subresource: smol_str::SmolStr }]) }
    fn not_found(_0: &T_) -> machinery::status::ApiError { T_::not_found(_0) }
    fn resource<'this>(_0: &'this T_) -> machinery::status::Named<'this> { T_::resource(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use kube::registry::ValidatedRevisions as T_;
    fn has(_0: &T_, _1: &[u8], _2: i64) -> bool { T_::has(_0, _1, _2) }
    fn mark_validated(_0: &T_, _1: &[u8], _2: i64) { T_::mark_validated(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send {}
};

const _: () = { use kube::registry::admin_access as T_;
    async fn check(_0: &kube::registry::Registry, _1: &str, _2: &machinery::object::Object) -> Result<Option<machinery::status::FieldError>, machinery::status::ApiError> { T_::check(_0, _1, _2).await }
    const _: () = { use kube::registry::admin_access::{check}; };
};

const _: () = { use kube::registry::catalog as T_;
    const _: () = { use kube::registry::catalog::{Catalog, Entry, group_version}; };
    fn group_version(_0: &str, _1: &str) -> String { T_::group_version(_0, _1) }
};

const _: () = { use kube::registry::catalog::Catalog as T_;
    fn all(_0: &T_) -> Vec<Rc<kube::registry::catalog::Entry>> { T_::all(_0) }
    fn custom_of(_0: &T_, _1: &str) -> Option<Rc<kube::registry::catalog::Entry>> { T_::custom_of(_0, _1) }
    fn definitions(_0: &T_) -> Vec<String> { T_::definitions(_0) }
    fn entries<'this>(_0: &'this T_) -> &'this [Rc<kube::registry::catalog::Entry>] { T_::entries(_0) }
    fn entry<'this>(_0: &'this T_, _1: &str, _2: &str, _3: &str) -> Option<&'this Rc<kube::registry::catalog::Entry>> { T_::entry(_0, _1, _2, _3) }
    fn equivalents(_0: &T_, _1: &kube::registry::catalog::Entry) -> Vec<Rc<kube::registry::catalog::Entry>> { T_::equivalents(_0, _1) }
    fn find(_0: &T_, _1: &str, _2: &str, _3: &str) -> Option<Rc<kube::registry::catalog::Entry>> { T_::find(_0, _1, _2, _3) }
    fn generation(_0: &T_) -> u64 { T_::generation(_0) }
    fn has_builtin_group(_0: &T_, _1: &str) -> bool { T_::has_builtin_group(_0, _1) }
    fn has_group(_0: &T_, _1: &str) -> bool { T_::has_group(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { schema: &'static machinery::schema::Schema; .. }]) }
    fn new(_0: &'static machinery::schema::Schema) -> T_ { T_::new(_0) }
    fn remove_definition(_0: &T_, _1: &str) { T_::remove_definition(_0, _1) }
    fn set_definition(_0: &T_, _1: &machinery::object::Object) { T_::set_definition(_0, _1) }
};

const _: () = { use kube::registry::catalog::Entry as T_;
    fn canonicalize(_0: &T_, _1: &mut machinery::object::Object) { T_::canonicalize(_0, _1) }
    fn canonicalize_to_store(_0: &T_, _1: &mut machinery::object::Object) { T_::canonicalize_to_store(_0, _1) }
    fn completed(_0: &T_, _1: machinery::object::Object) -> machinery::object::Object { T_::completed(_0, _1) }
    fn conversion<'this>(_0: &'this T_) -> Option<&'this kube::crd::conversion::Conversion> { T_::conversion(_0) }
    fn decode_body(_0: &T_, _1: machinery::codec::Format, _2: &[u8]) -> Result<machinery::codec::Decoded, machinery::status::ApiError> { T_::decode_body(_0, _1, _2) }
    fn decode_tree(_0: &T_, _1: &json::Value) -> Result<machinery::codec::Decoded, String> { T_::decode_tree(_0, _1) }
    fn directory(_0: &T_, _1: &str) -> String { T_::directory(_0, _1) }
    fn from_stored(_0: &T_, _1: machinery::object::Object) -> machinery::object::Object { T_::from_stored(_0, _1) }
    fn gvk(_0: &T_) -> machinery::schema::GroupVersionKind { T_::gvk(_0) }
    fn has_subresource(_0: &T_, _1: &str) -> bool { T_::has_subresource(_0, _1) }
    fn key(_0: &T_, _1: &str, _2: &str) -> String { T_::key(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { resource: Arc<machinery::schema::Resource>, strategy: resources::Strategy, api_version: String, splice: Option<machinery::value::Splice>, pulse: _, stencils: Option<Box<std::cell::RefCell<machinery::codec::protobuf::EncodingTemplates>>>, custom: Option<kube::crd::CustomType>; .. }]) }
    fn named_kind<'this>(_0: &'this T_) -> machinery::status::Named<'this> { T_::named_kind(_0) }
    fn named_kind_of<'a>(_0: &'a T_, _1: &'a machinery::object::Object) -> machinery::status::Named<'a> { T_::named_kind_of(_0, _1) }
    fn named_resource<'this>(_0: &'this T_) -> machinery::status::Named<'this> { T_::named_resource(_0) }
    fn schema<'this>(_0: &'this T_) -> &'this machinery::schema::Schema { T_::schema(_0) }
    fn serves_as_stored(_0: &T_, _1: &[u8]) -> bool { T_::serves_as_stored(_0, _1) }
    fn stored_api_version<'this>(_0: &'this T_) -> &'this str { T_::stored_api_version(_0) }
    fn to_stored(_0: &T_, _1: machinery::object::Object) -> machinery::object::Object { T_::to_stored(_0, _1) }
    fn traits_() where T_: Send {}
};

const _: () = { use kube::registry::context as T_;
    const _: () = { use kube::registry::context::{Annotation, Warnings, WriteContext}; };
};

const _: () = { use kube::registry::context::Annotation as T_;
    fn members_(value: &T_) { members!(value, [T_ { value: String, of_request: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::registry::context::Warnings as T_;
    fn absorb(_0: &T_, _1: &T_) { T_::absorb(_0, _1) }
    fn add(_0: &T_, _1: impl Into<String>) { T_::add(_0, _1) }
    fn annotate(_0: &T_, _1: impl Into<String>, _2: impl Into<String>) { T_::annotate(_0, _1, _2) }
    fn annotate_request(_0: &T_, _1: impl Into<String>, _2: impl Into<String>) { T_::annotate_request(_0, _1, _2) }
    fn take(_0: &T_) -> Vec<String> { T_::take(_0) }
    fn take_annotations(_0: &T_) -> std::collections::BTreeMap<String, kube::registry::context::Annotation> { T_::take_annotations(_0) }
    fn traits_() where T_: Debug + Default + Send {}
};

const _: () = { use kube::registry::context::WriteContext as T_;
    fn members_(value: &T_) { members!(value, [T_ { options: machinery::request::options::WriteOptions, field_manager: String, now: machinery::clock::Now, warnings: kube::registry::context::Warnings, user: Rc<gate::User> }]) }
    fn traits_() where T_: Debug {}
};

const _: () = { use kube::registry::create as T_;
    const _: () = { use kube::registry::create::{check_namespace}; };
    fn check_namespace(_0: &kube::registry::Target, _1: &mut machinery::object::Object) -> Result<(), machinery::status::ApiError> { T_::check_namespace(_0, _1) }
};

const _: () = { use kube::registry::delete as T_;
    const _: () = { use kube::registry::delete::{Deleted, success_status}; };
    fn success_status(_0: &kube::registry::Target, _1: &machinery::object::Object) -> machinery::object::Object { T_::success_status(_0, _1) }
};

const _: () = { use kube::registry::delete::Deleted as T_;
    fn members_(value: &T_) { members!(value, [T_::Gone { 0: machinery::object::Object }, T_::Marked { 0: machinery::object::Object }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::registry::index as T_;
    const _: () = { use kube::registry::index::{Indexes}; };
};

const _: () = { use kube::registry::index::Indexes as T_;
    fn new(_0: std::rc::Weak<kube::registry::Registry>, _1: engine::runtime::signal::Shutdown) -> T_ { T_::new(_0, _1) }
};

const _: () = { use kube::registry::list as T_;
    const _: () = { use kube::registry::list::{ListHead, ListReader}; };
};

const _: () = { use kube::registry::list::ListHead as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, continue_token: Option<String>, remaining: Option<usize> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::registry::list::ListReader as T_;
    async fn head(_0: &mut T_) -> Result<kube::registry::list::ListHead, machinery::status::ApiError> { T_::head(_0).await }
    async fn next_chunk(_0: &mut T_) -> Result<Option<Vec<kube::storage::Stored>>, machinery::status::ApiError> { T_::next_chunk(_0).await }
    async fn open(_0: Rc<kube::registry::Registry>, _1: kube::registry::Target, _2: machinery::request::options::ListOptions) -> Result<T_, machinery::status::ApiError> { T_::open(_0, _1, _2).await }
    fn revision(_0: &T_) -> i64 { T_::revision(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use kube::registry::managed as T_;
    const _: () = { use kube::registry::managed::{apply, track_request, track_update}; };
    fn apply(_0: &machinery::schema::Schema, _1: &kube::registry::Target, _2: Option<&machinery::object::Object>, _3: &json::Value, _4: &kube::registry::context::WriteContext) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::apply(_0, _1, _2, _3, _4) }
    fn track_request(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &str, _3: &mut machinery::object::Object, _4: &kube::registry::context::WriteContext) { T_::track_request(_0, _1, _2, _3, _4) }
    fn track_update(_0: &machinery::schema::Schema, _1: &kube::registry::Target, _2: Option<&machinery::object::Object>, _3: &mut machinery::object::Object, _4: &kube::registry::context::WriteContext) { T_::track_update(_0, _1, _2, _3, _4) }
};

const _: () = { use kube::registry::new_object as T_;
    const _: () = { use kube::registry::new_object::{fill_new, generated_name, validate_new, wipe_new}; };
    fn fill_new(_0: &mut machinery::object::Object, _1: machinery::clock::Now, _2: &kube::random::Random) { T_::fill_new(_0, _1, _2) }
    fn generated_name(_0: &machinery::object::Object, _1: &kube::random::Random) -> Option<String> { T_::generated_name(_0, _1) }
    fn validate_new(_0: &machinery::object::Object, _1: &kube::registry::catalog::Entry) -> Vec<machinery::status::FieldError> { T_::validate_new(_0, _1) }
    fn wipe_new(_0: &mut machinery::object::Object) { T_::wipe_new(_0) }
};

const _: () = { use kube::registry::patch as T_;
    const _: () = { use kube::registry::patch::{PatchKind}; };
};

const _: () = { use kube::registry::patch::PatchKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Merge {}, T_::Strategic {}, T_::Apply {}]) }
    fn of_content_type(_0: &str) -> Option<T_> { T_::of_content_type(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::registry::scale as T_;
    const _: () = { use kube::registry::scale::{scale_of, set_replicas}; };
    fn scale_of(_0: &kube::registry::catalog::Entry, _1: &machinery::object::Object) -> machinery::object::Object { T_::scale_of(_0, _1) }
    fn set_replicas(_0: &kube::registry::catalog::Entry, _1: &mut machinery::object::Object, _2: i64) { T_::set_replicas(_0, _1, _2) }
};

const _: () = { use kube::registry::selectable as T_;
    const _: () = { use kube::registry::selectable::{SelectableFields}; };
};

const _: () = { use kube::registry::selectable::SelectableFields as T_;
    fn field(_0: &T_, _1: &kube::registry::Registry, _2: &kube::registry::catalog::Entry, _3: &str) -> Result<String, machinery::status::ApiError> { T_::field(_0, _1, _2, _3) }
    fn for_shape(_0: &T_, _1: &kube::registry::Registry, _2: &kube::registry::catalog::Entry, _3: machinery::request::negotiation::Shape) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::for_shape(_0, _1, _2, _3) }
    fn has(_0: &T_, _1: &kube::registry::Registry, _2: &kube::registry::catalog::Entry, _3: &str, _4: &str) -> Result<bool, machinery::status::ApiError> { T_::has(_0, _1, _2, _3, _4) }
    fn labels<'this>(_0: &'this T_, _1: &kube::registry::Registry, _2: &kube::registry::catalog::Entry) -> Result<Option<&'this machinery::object::Object>, machinery::status::ApiError> { T_::labels(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { value: Bytes; .. }]) }
    fn new(_0: Bytes, _1: Bytes, _2: i64) -> T_ { T_::new(_0, _1, _2) }
    fn object<'this>(_0: &'this T_, _1: &kube::registry::Registry, _2: &kube::registry::catalog::Entry) -> Result<&'this machinery::object::Object, machinery::status::ApiError> { T_::object(_0, _1, _2) }
    fn of(_0: &kube::storage::Stored) -> T_ { T_::of(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::registry::selection as T_;
    const _: () = { use kube::registry::selection::{Selection}; };
};

const _: () = { use kube::registry::selection::Selection as T_;
    fn exact_field<'this>(_0: &'this T_) -> Option<(&'this str, &'this str)> { T_::exact_field(_0) }
    fn exact_label<'this>(_0: &'this T_) -> Option<(&'this str, &'this str)> { T_::exact_label(_0) }
    fn matches(_0: &T_, _1: &kube::registry::Registry, _2: &kube::registry::selectable::SelectableFields) -> Result<bool, machinery::status::ApiError> { T_::matches(_0, _1, _2) }
    fn matches_object(_0: &T_, _1: &machinery::object::Object) -> bool { T_::matches_object(_0, _1) }
    fn matches_stored(_0: &T_, _1: &kube::registry::Registry, _2: &kube::storage::Stored) -> Result<bool, machinery::status::ApiError> { T_::matches_stored(_0, _1, _2) }
    fn new(_0: &kube::registry::Target, _1: &machinery::request::options::ListOptions) -> Result<T_, machinery::status::ApiError> { T_::new(_0, _1) }
    fn selects_all(_0: &T_) -> bool { T_::selects_all(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use kube::registry::strategy as T_;
    const _: () = { use kube::registry::strategy::{status_warnings, strategy, strategy_of, warnings}; };
    fn status_warnings(_0: &kube::registry::catalog::Entry, _1: &machinery::object::Object) -> Vec<String> { T_::status_warnings(_0, _1) }
    fn strategy(_0: &str, _1: &str) -> resources::Strategy { T_::strategy(_0, _1) }
    fn strategy_of(_0: &machinery::schema::Resource) -> resources::Strategy { T_::strategy_of(_0) }
    fn warnings(_0: &kube::registry::catalog::Entry, _1: &machinery::object::Object, _2: Option<&machinery::object::Object>) -> Vec<String> { T_::warnings(_0, _1, _2) }
};

const _: () = { use kube::registry::update as T_;
    const _: () = { use kube::registry::update::{Saved}; };
};

const _: () = { use kube::registry::update::Saved as T_;
    fn members_(value: &T_) { members!(value, [T_ { object: machinery::object::Object, created: bool, stored: Option<kube::storage::Stored> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::response as T_;
    const _: () = { use kube::response::{AUDIT_ID, GzipStream, HttpResponse, accepts_gzip, add_no_cache, add_warnings, document, encoded, error, nothing, page_not_found, streamed, text}; };
    fn AUDIT_ID() { let _: http::header::HeaderName = T_::AUDIT_ID; }
    fn HttpResponse(value: *mut T_::HttpResponse) -> *mut http::response::Response<net::BoxedBody> { value }
    fn accepts_gzip(_0: &http::header::HeaderMap) -> bool { T_::accepts_gzip(_0) }
    fn add_no_cache(_0: &mut kube::response::HttpResponse) { T_::add_no_cache(_0) }
    fn add_warnings(_0: &mut http::header::HeaderMap, _1: &[String]) { T_::add_warnings(_0, _1) }
    fn document(_0: http::StatusCode, _1: &json::Value, _2: machinery::request::negotiation::Representation) -> kube::response::HttpResponse { T_::document(_0, _1, _2) }
    fn encoded(_0: http::StatusCode, _1: Bytes, _2: machinery::request::negotiation::Encoding) -> kube::response::HttpResponse { T_::encoded(_0, _1, _2) }
    fn error(_0: &machinery::status::ApiError, _1: machinery::request::negotiation::Representation) -> kube::response::HttpResponse { T_::error(_0, _1) }
    fn nothing() -> kube::response::HttpResponse { T_::nothing() }
    fn page_not_found() -> kube::response::HttpResponse { T_::page_not_found() }
    fn streamed(_0: &'static str, _1: net::BoxedBody) -> kube::response::HttpResponse { T_::streamed(_0, _1) }
    fn text(_0: http::StatusCode, _1: impl Into<Bytes>) -> kube::response::HttpResponse { T_::text(_0, _1) }
};

const _: () = { use kube::response::GzipStream as T_;
    fn finish(_0: &mut T_) -> Bytes { T_::finish(_0) }
    fn new() -> T_ { T_::new() }
    fn push(_0: &mut T_, _1: &[u8]) -> Bytes { T_::push(_0, _1) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use kube::server as T_;
    const _: () = { use kube::server::{Kube, KubeOptions}; };
};

const _: () = { use kube::shape as T_;
    const _: () = { use kube::shape::{IncludeObject, ShapeContext, Subject, inner_annotations, partial, shape_item, shape_list, shape_object}; };
    fn inner_annotations() -> impl Iterator<Item = &'static &'static str> { T_::inner_annotations() }
    fn partial(_0: machinery::object::Object, _1: machinery::request::negotiation::MetaVersion) -> machinery::object::Object { T_::partial(_0, _1) }
    fn shape_item(_0: &kube::shape::ShapeContext<'_>, _1: machinery::object::Object, _2: machinery::request::negotiation::Shape) -> json::Value { T_::shape_item(_0, _1, _2) }
    fn shape_list(_0: &kube::shape::ShapeContext<'_>, _1: json::Value, _2: Vec<machinery::object::Object>, _3: machinery::request::negotiation::Shape) -> machinery::object::Object { T_::shape_list(_0, _1, _2, _3) }
    fn shape_object(_0: &kube::shape::ShapeContext<'_>, _1: machinery::object::Object, _2: machinery::request::negotiation::Shape) -> machinery::object::Object { T_::shape_object(_0, _1, _2) }
};

const _: () = { use kube::shape::IncludeObject as T_;
    fn members_(value: &T_) { members!(value, [T_::Nothing {}, T_::Metadata {}, T_::Whole {}]) }
    fn read(_0: &machinery::request::query::Query) -> T_ { T_::read(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::shape::ShapeContext as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { entry: &'a kube::registry::catalog::Entry, subject: kube::shape::Subject<'a>, now_unix_seconds: i64, with_columns: bool, include: kube::shape::IncludeObject }]) }
};

const _: () = { use kube::shape::Subject as T_;
    fn SCALE<'a>() -> T_<'static> { <T_<'a>>::SCALE }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { group: &'a str, plural: &'a str }]) }
    fn of<'a>(_0: &'a kube::registry::catalog::Entry) -> T_<'a> { <T_<'a>>::of(_0) }
};

const _: () = { use kube::slices as T_;
    const _: () = { use kube::slices::{Slice, Slices}; };
};

const _: () = { use kube::slices::Slices as T_;
    async fn turn<'this>(_0: &'this T_) -> kube::slices::Slice<'this> { T_::turn(_0).await }
    fn of_a_core() -> T_ { T_::of_a_core() }
    fn traits_() where T_: Debug + Default + Send {}
};

const _: () = { use kube::storage as T_;
    const _: () = { use kube::storage::{Change, ChangeStream, Changes, LocalFuture, Page, SideWrite, Storage, StorageError, Stored, Write, WriteQueues, Written, continue_token, embedded, encryption, keys, memory, prefix_router, prefixed, remote}; };
    fn LocalFuture<'a, T>(value: *mut T_::LocalFuture<'a, T>) -> *mut std::pin::Pin<Box<dyn Future<Output = T> + 'a>> { value }
};

const _: () = { use kube::storage::Change as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, revision: i64, value: Option<Bytes>, previous: Option<Bytes> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::storage::ChangeStream as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn next(self: &mut Self) -> kube::storage::LocalFuture<'_, Result<kube::storage::Changes, kube::storage::StorageError>> { panic!() } fn synced_revision(self: &Self) -> Option<i64> { panic!() } fn pass_over(self: &mut Self, _: &'static [&'static str]) { panic!() } } };
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn next(self: &mut Self) -> kube::storage::LocalFuture<'_, Result<kube::storage::Changes, kube::storage::StorageError>> { panic!() } fn synced_revision(self: &Self) -> Option<i64> { panic!() } } };
};

const _: () = { use kube::storage::Changes as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, changes: Vec<kube::storage::Change> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::storage::Page as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, items: Vec<kube::storage::Stored>, remaining: usize }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::storage::SideWrite as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, expected_revision: i64, value: Option<Bytes>, previous: Option<Bytes> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::storage::Storage as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn get<'a>(self: &'a Self, _: &'a [u8]) -> kube::storage::LocalFuture<'a, Result<(Option<kube::storage::Stored>, i64), kube::storage::StorageError>> { panic!() } fn get_recent<'a>(self: &'a Self, _: &'a [u8]) -> kube::storage::LocalFuture<'a, Result<(Option<kube::storage::Stored>, i64), kube::storage::StorageError>> { panic!() } fn range<'a>(self: &'a Self, _: &'a [u8], _: &'a [u8], _: usize, _: i64) -> kube::storage::LocalFuture<'a, Result<kube::storage::Page, kube::storage::StorageError>> { panic!() } fn range_recent<'a>(self: &'a Self, _: &'a [u8], _: &'a [u8], _: usize, _: i64) -> kube::storage::LocalFuture<'a, Result<kube::storage::Page, kube::storage::StorageError>> { panic!() } fn write(self: &Self, _: kube::storage::Write) -> kube::storage::LocalFuture<'_, Result<kube::storage::Written, kube::storage::StorageError>> { panic!() } fn transact(self: &Self, _: kube::storage::Write, _: Vec<kube::storage::SideWrite>) -> kube::storage::LocalFuture<'_, Result<kube::storage::Written, kube::storage::StorageError>> { panic!() } fn write_queues(self: &Self) -> Option<&kube::storage::WriteQueues> { panic!() } fn watch<'a>(self: &'a Self, _: &'a [u8], _: bool, _: i64) -> kube::storage::LocalFuture<'a, Result<Box<dyn kube::storage::ChangeStream>, kube::storage::StorageError>> { panic!() } fn revision(self: &Self, _: &[u8]) -> i64 { panic!() } fn newest_revision<'a>(self: &'a Self, _: &'a [u8]) -> kube::storage::LocalFuture<'a, Result<i64, kube::storage::StorageError>> { panic!() } fn compact(self: &Self, _: i64) -> kube::storage::LocalFuture<'_, Result<(), kube::storage::StorageError>> { panic!() } fn is_embedded(self: &Self) -> bool { panic!() } fn disk_is_stalled(self: &Self) -> bool { panic!() } } };
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn get<'a>(self: &'a Self, _: &'a [u8]) -> kube::storage::LocalFuture<'a, Result<(Option<kube::storage::Stored>, i64), kube::storage::StorageError>> { panic!() } fn range<'a>(self: &'a Self, _: &'a [u8], _: &'a [u8], _: usize, _: i64) -> kube::storage::LocalFuture<'a, Result<kube::storage::Page, kube::storage::StorageError>> { panic!() } fn write(self: &Self, _: kube::storage::Write) -> kube::storage::LocalFuture<'_, Result<kube::storage::Written, kube::storage::StorageError>> { panic!() } fn watch<'a>(self: &'a Self, _: &'a [u8], _: bool, _: i64) -> kube::storage::LocalFuture<'a, Result<Box<dyn kube::storage::ChangeStream>, kube::storage::StorageError>> { panic!() } fn revision(self: &Self, _: &[u8]) -> i64 { panic!() } fn compact(self: &Self, _: i64) -> kube::storage::LocalFuture<'_, Result<(), kube::storage::StorageError>> { panic!() } } };
};

const _: () = { use kube::storage::StorageError as T_;
    fn members_(value: &T_) { members!(value, [T_::Compacted { oldest: i64 }, T_::Future { requested: i64, current: i64 }, T_::Busy {}, T_::Unavailable { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use kube::storage::Stored as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, value: Bytes, revision: i64, stale: bool, first: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::storage::Write as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, expected_revision: i64, value: Option<Bytes>, ttl_seconds: i64 }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::storage::WriteQueues as T_;
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::storage::Written as T_;
    fn members_(value: &T_) { members!(value, [T_::Done { 0: i64 }, T_::Lost { 0: Option<kube::storage::Stored> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::storage::continue_token as T_;
    const _: () = { use kube::storage::continue_token::{ContinueToken}; };
};

const _: () = { use kube::storage::continue_token::ContinueToken as T_;
    fn decode(_0: &str, _1: &str) -> Result<T_, machinery::status::ApiError> { T_::decode(_0, _1) }
    fn encode(_0: &T_, _1: &str) -> String { T_::encode(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, start_key: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::storage::embedded as T_;
    const _: () = { use kube::storage::embedded::{Embedded}; };
};

const _: () = { use kube::storage::embedded::Embedded as T_;
    fn new(_0: engine::Store) -> T_ { T_::new(_0) }
    fn traits_() where T_: kube::storage::Storage {}
};

const _: () = { use kube::storage::encryption as T_;
    const _: () = { use kube::storage::encryption::{Encrypted, Encryption, reload}; };
};

const _: () = { use kube::storage::encryption::Encrypted as T_;
    fn new(_0: Rc<dyn kube::storage::Storage>, _1: Arc<kube::storage::encryption::Encryption>, _2: &machinery::schema::Schema) -> T_ { T_::new(_0, _1, _2) }
    fn traits_() where T_: kube::storage::Storage {}
};

const _: () = { use kube::storage::encryption::Encryption as T_;
    fn new(_0: encryption::config::Plan) -> T_ { T_::new(_0) }
    fn set_root(_0: &T_, _1: &str) { T_::set_root(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::storage::encryption::reload as T_;
    async fn run(_0: &kube::storage::encryption::reload::Configured, _1: &engine::runtime::signal::Shutdown) { T_::run(_0, _1).await }
    const _: () = { use kube::storage::encryption::reload::{Configured, run}; };
};

const _: () = { use kube::storage::encryption::reload::Configured as T_;
    async fn health(_0: &T_, _1: &kube::random::Random) -> Vec<(String, Result<(), String>)> { T_::health(_0, _1).await }
    fn members_(value: &T_) { members!(value, [T_ { encryption: Arc<kube::storage::encryption::Encryption>; .. }]) }
    fn read(_0: &Path, _1: bool) -> Result<T_, String> { T_::read(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::storage::keys as T_;
    const _: () = { use kube::storage::keys::{COMPACT_REVISION_KEY, ROOT, directory, namespace_of, object}; };
    fn COMPACT_REVISION_KEY() { let _: &str = T_::COMPACT_REVISION_KEY; }
    fn ROOT() { let _: &str = T_::ROOT; }
    fn directory(_0: &str, _1: &str) -> String { T_::directory(_0, _1) }
    fn namespace_of<'a>(_0: &str, _1: &'a str) -> Option<&'a str> { T_::namespace_of(_0, _1) }
    fn object(_0: &str, _1: &str, _2: &str) -> String { T_::object(_0, _1, _2) }
};

const _: () = { use kube::storage::memory as T_;
    const _: () = { use kube::storage::memory::{Memory}; };
};

const _: () = { use kube::storage::memory::Memory as T_;
    fn traits_() where T_: Default + Send + kube::storage::Storage {}
};

const _: () = { use kube::storage::prefix_router as T_;
    const _: () = { use kube::storage::prefix_router::{PrefixRouter}; };
};

const _: () = { use kube::storage::prefix_router::PrefixRouter as T_;
    fn new(_0: Rc<dyn kube::storage::Storage>, _1: Vec<(String, Rc<dyn kube::storage::Storage>)>) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: kube::storage::Storage {}
};

const _: () = { use kube::storage::prefixed as T_;
    const _: () = { use kube::storage::prefixed::{Prefixed, root}; };
    fn root(_0: &str) -> String { T_::root(_0) }
};

const _: () = { use kube::storage::prefixed::Prefixed as T_;
    fn new(_0: Rc<dyn kube::storage::Storage>, _1: &str) -> T_<Rc<dyn kube::storage::Storage>> { <T_<Rc<dyn kube::storage::Storage>>>::new(_0, _1) }
    fn traits_() where T_<Rc<dyn kube::storage::Storage>>: kube::storage::Storage, T_<Box<dyn kube::storage::ChangeStream>>: kube::storage::ChangeStream {}
};

const _: () = { use kube::storage::remote as T_;
    const _: () = { use kube::storage::remote::{Remote, SharedWatches}; };
};

const _: () = { use kube::storage::remote::Remote as T_;
    fn new(_0: net::client::Calls) -> T_ { T_::new(_0) }
    fn traits_() where T_: kube::storage::Storage {}
    fn with_root(_0: net::client::Calls, _1: &str, _2: Arc<kube::storage::remote::SharedWatches>) -> T_ { T_::with_root(_0, _1, _2) }
};

const _: () = { use kube::storage::remote::SharedWatches as T_;
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use kube::watch as T_;
    async fn open(_0: Rc<kube::registry::Registry>, _1: kube::watch::WatchRequest, _2: engine::runtime::signal::Shutdown) -> Result<impl futures_util::Stream<Item = Result<Bytes, net::BoxError>> + use<>, machinery::status::ApiError> { T_::open(_0, _1, _2).await }
    const _: () = { use kube::watch::{Feed, Feeds, Interest, WatchRequest, open}; };
};

const _: () = { use kube::watch::Feed as T_;
    fn add(_0: &T_, _1: impl Iterator<Item = kube::storage::Change>, _2: &kube::registry::Registry) { T_::add(_0, _1, _2) }
    fn join() { let _ = T_::join; }
    fn members_(value: &T_) { members!(value, [T_ { entry: Rc<kube::registry::catalog::Entry>; .. }]) }
    fn new(_0: Rc<kube::registry::catalog::Entry>, _1: i64) -> T_ { T_::new(_0, _1) }
};

const _: () = { use kube::watch::Feeds as T_;
    fn traits_() where T_: Default + Send {}
};

const _: () = { use kube::watch::Interest as T_;
    fn members_(value: &T_) { members!(value, [T_ { selection: Rc<kube::registry::selection::Selection>, directory: String, everywhere: bool }]) }
    fn traits_() where T_: Clone {}
};

const _: () = { use kube::watch::WatchRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { target: kube::registry::Target, options: machinery::request::options::ListOptions, representation: machinery::request::negotiation::Representation, include: kube::shape::IncludeObject, seconds: u64, phase: u64, held: Option<kube::fairness::Held> }]) }
};

const _: () = { use mainstay_kube as T_;
    const _: () = { use kube::{Kube, KubeOptions, admission, aggregation, allocator, audit, authn, authz, bootstrap, catalog, compaction, config_file, controllers, crd, detached, discovery, encoding, fairness, filters, handlers, informer, metadata, metrics, options, proxy, random, reader, registry, response, server, slices, storage, watch, webhook, write_context}; };
};

const _: () = { use kube::Kube as T_;
    fn members_(value: &T_) { members!(value, [T_ { registry: _, kubelets: kube::proxy::Kubelets, authentication: kube::authn::Authentication, options: kube::KubeOptions, store: Option<engine::Store>, shutdown: runtime::signal::Shutdown, writes_in_flight: std::cell::Cell<usize>, fairness: Rc<kube::fairness::Fairness>; .. }]) }
    fn new(_0: engine::Store, _1: runtime::signal::Shutdown, _2: kube::KubeOptions) -> Rc<T_> { T_::new(_0, _1, _2) }
    fn on(_0: Rc<dyn kube::storage::Storage>, _1: Option<engine::Store>, _2: runtime::signal::Shutdown, _3: kube::KubeOptions) -> Rc<T_> { T_::on(_0, _1, _2, _3) }
};

const _: () = { use kube::admission as T_;
    const _: () = { use kube::admission::{Deletion, Settings, extension, flags, plugins, pod_groups, policy, quota, settings, webhook}; };
};

const _: () = { use kube::admission::Deletion as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { user: &'a gate::User, notes: &'a kube::write_context::Warnings, of_collection: bool }]) }
};

const _: () = { use kube::admission::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { enabled: kube::admission::plugins::Enabled, not_ready_seconds: i64, unreachable_seconds: i64, pod_security: _; .. }]) }
};

const _: () = { use kube::admission::extension::Extensions as T_;
    async fn change(_0: &T_, _1: &kube::admission::extension::attributes::AdmissionRequest<'_>, _2: &mut Option<machinery::object::Object>, _3: Option<&machinery::object::Object>, _4: &mut kube::admission::extension::reinvocation::Rounds) -> Result<bool, machinery::status::ApiError> { T_::change(_0, _1, _2, _3, _4).await }
    async fn check(_0: &T_, _1: &kube::admission::extension::attributes::AdmissionRequest<'_>, _2: kube::admission::extension::attributes::Objects<'_>) -> Result<(), machinery::status::ApiError> { T_::check(_0, _1, _2).await }
    fn ignore(_0: &T_, _1: &kube::admission::extension::attributes::AdmissionRequest<'_>) -> bool { T_::ignore(_0, _1) }
};

const _: () = { use kube::admission::extension::activation::Inputs as T_;
    fn new<'a>(_0: &'a kube::admission::extension::attributes::AdmissionRequest<'_>, _1: &'a kube::admission::extension::attributes::VersionedObjects, _2: Option<&machinery::object::Object>, _3: Option<&'a machinery::object::Object>) -> T_<'a> { <T_<'a>>::new(_0, _1, _2, _3) }
};

const _: () = { use kube::admission::extension::attributes as T_;
    const _: () = { use kube::admission::extension::attributes::{AdmissionRequest, NAMESPACES, Objects, Operation, VersionedObjects}; };
};

const _: () = { use kube::admission::extension::attributes::AdmissionRequest as T_;
    fn convert() { let _ = <T_>::convert; }
    fn display_name() { let _ = <T_>::display_name; }
    fn equivalents() { let _ = <T_>::equivalents; }
    fn is_of_namespace() { let _ = <T_>::is_of_namespace; }
    fn kind_in() { let _ = <T_>::kind_in; }
    fn members_<'a, S: ?Sized>(value: &T_<'a, S>) { members!(value, [T_ { operation: kube::admission::extension::attributes::Operation, target: &'a kube::catalog::Target, name: String, user: &'a gate::User, notes: &'a kube::write_context::Warnings, dry_run: bool, options: json::Value, registry: S; .. }]) }
    fn namespace() { let _ = <T_>::namespace; }
    fn namespace_labels() { let _ = <T_>::namespace_labels; }
    fn namespace_object() { let _ = <T_>::namespace_object; }
    fn new<'a, S>(_0: S, _1: kube::admission::extension::attributes::Operation, _2: &'a kube::catalog::Target, _3: &'a gate::User, _4: &'a kube::write_context::Warnings) -> T_<'a, S> { <T_<'a, S>>::new(_0, _1, _2, _3, _4) }
    fn read_changed() { let _ = <T_>::read_changed; }
    fn request() { let _ = <T_>::request; }
    fn to_version() { let _ = <T_>::to_version; }
};

const _: () = { use kube::admission::extension::attributes::VersionedObjects as T_;
    fn members_(value: &T_) { members!(value, [T_ { entry: Rc<kube::catalog::Entry>, new: Option<machinery::object::Object>, old: Option<machinery::object::Object> }]) }
};

const _: () = { use kube::admission::extension::matching::Matching as T_;
    async fn selects(_0: &T_, _1: &kube::admission::extension::attributes::AdmissionRequest<'_>, _2: kube::admission::extension::attributes::Objects<'_>) -> Result<bool, machinery::status::ApiError> { T_::selects(_0, _1, _2).await }
    fn entry(_0: &T_, _1: &kube::admission::extension::attributes::AdmissionRequest<'_>) -> Option<Rc<kube::catalog::Entry>> { T_::entry(_0, _1) }
};

const _: () = { use kube::admission::extension::sync as T_;
    const _: () = { use kube::admission::extension::sync::{}; };
};

const _: () = { use kube::admission::policy::mutating as T_;
    async fn run(_0: &[kube::admission::policy::definition::Bound], _1: &kube::admission::extension::attributes::AdmissionRequest<'_>, _2: &mut Option<machinery::object::Object>, _3: Option<&machinery::object::Object>, _4: &mut kube::admission::extension::reinvocation::Rounds) -> Result<bool, machinery::status::ApiError> { T_::run(_0, _1, _2, _3, _4).await }
};

const _: () = { use kube::admission::policy::type_check as T_;
    fn warnings(_0: &kube::catalog::Catalog, _1: &machinery::object::Object) -> Vec<json::Value> { T_::warnings(_0, _1) }
};

const _: () = { use kube::admission::policy::validating as T_;
    async fn run(_0: &[kube::admission::policy::definition::Bound], _1: &kube::admission::extension::attributes::AdmissionRequest<'_>, _2: kube::admission::extension::attributes::Objects<'_>) -> Result<(), machinery::status::ApiError> { T_::run(_0, _1, _2).await }
};

const _: () = { use kube::admission::quota as T_;
    const _: () = { use kube::admission::quota::{recount}; };
};

const _: () = { use kube::admission::webhook::hook::Hook as T_;
    fn members_(value: &T_) { members!(value, [T_ { configuration: String, name: String, id: String, callee: kube::webhook::Callee, matching: kube::admission::extension::matching::Matching, conditions: kube::admission::extension::conditions::Conditions, fails_open: bool, takes_dry_runs: bool, timeout: Duration, version: Option<kube::admission::webhook::hook::ReviewVersion>, is_reinvoked: bool }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::admission::webhook::mutating as T_;
    async fn run(_0: &[kube::admission::webhook::hook::Hook], _1: &kube::admission::extension::attributes::AdmissionRequest<'_>, _2: &mut Option<machinery::object::Object>, _3: Option<&machinery::object::Object>, _4: &mut kube::admission::extension::reinvocation::Rounds) -> Result<bool, machinery::status::ApiError> { T_::run(_0, _1, _2, _3, _4).await }
};

const _: () = { use kube::admission::webhook::validating as T_;
    async fn run(_0: &[kube::admission::webhook::hook::Hook], _1: &kube::admission::extension::attributes::AdmissionRequest<'_>, _2: kube::admission::extension::attributes::Objects<'_>) -> Result<(), machinery::status::ApiError> { T_::run(_0, _1, _2).await }
};

const _: () = { use kube::aggregation as T_;
    async fn serve(_0: &kube::Kube, _1: &kube::filters::chain::RequestContext, _2: &net::ConnectionInfo, _3: &gate::User, _4: &kube::aggregation::Remote, _5: net::BoxedBody) -> kube::response::HttpResponse { T_::serve(_0, _1, _2, _3, _4, _5).await }
};

const _: () = { use kube::allocator as T_;
    const _: () = { use kube::allocator::{PortRange, ranges_of}; };
};

const _: () = { use kube::audit::AuditContext as T_;
    async fn begin(_0: &T_, _1: Option<&Arc<kube::audit::Auditor>>, _2: &kube::filters::chain::RequestContext, _3: &http::header::HeaderValue, _4: &gate::User, _5: &net::ConnectionInfo) -> Result<(), kube::response::HttpResponse> { T_::begin(_0, _1, _2, _3, _4, _5).await }
    async fn finish(_0: &T_, _1: Option<&Arc<kube::audit::Auditor>>, _2: &kube::filters::chain::RequestContext, _3: &http::header::HeaderValue, _4: &net::ConnectionInfo, _5: kube::response::HttpResponse) -> kube::response::HttpResponse { T_::finish(_0, _1, _2, _3, _4, _5).await }
};

const _: () = { use kube::authn::Authentication as T_;
    fn user() { let _ = T_::user; }
    fn user_of_token() { let _ = T_::user_of_token; }
};

const _: () = { use kube::authn::configuration as T_;
    async fn reload(_0: &kube::authn::Authentication, _1: &runtime::signal::Shutdown, _2: bool) { T_::reload(_0, _1, _2).await }
};

const _: () = { use kube::authn::token_request as T_;
    const _: () = { use kube::authn::token_request::{}; };
};

const _: () = { use kube::authn::webhook::TokenWebhook as T_;
    fn members_(value: &T_) { members!(value, [T_ { reviewer: kube::webhook::Reviewer, version: String, kept_for: Duration }]) }
};

const _: () = { use kube::authz as T_;
    const _: () = { use kube::authz::{Attributes, Decision, Settings, authorizers, bootstrap_objects, configuration, escalation, impersonation, judge, node, rbac, reconcile, reviews, sync, webhook}; };
};

const _: () = { use kube::authz::authorizers as T_;
    const _: () = { use kube::authz::authorizers::{Authorizer, Authorizers, Decision, Listing, Verdict, all_of}; };
};

const _: () = { use kube::authz::configuration as T_;
    const _: () = { use kube::authz::configuration::{read, reviewer}; };
    fn reviewer(_0: &Path, _1: Duration) -> Result<kube::webhook::Reviewer, String> { T_::reviewer(_0, _1) }
};

const _: () = { use kube::authz::escalation as T_;
    const _: () = { use kube::authz::escalation::{}; };
};

const _: () = { use kube::authz::impersonation as T_;
    const _: () = { use kube::authz::impersonation::{}; };
};

const _: () = { use kube::authz::node as T_;
    const _: () = { use kube::authz::node::{node_of}; };
};

const _: () = { use kube::authz::rbac::Policy as T_;
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::authz::reviews as T_;
    const _: () = { use kube::authz::reviews::{user_info}; };
};

const _: () = { use kube::authz::sync as T_;
    const _: () = { use kube::authz::sync::{GROUP}; };
};

const _: () = { use kube::authz::webhook::Webhook as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, reviewer: kube::webhook::Reviewer, version: String, allowed_for: Duration, refused_for: Duration, on_failure: kube::authz::authorizers::Verdict, conditions: Vec<gate::expression::Condition> }]) }
};

const _: () = { use kube::catalog as T_;
    const _: () = { use kube::catalog::{Catalog, Entry, Target, group_version}; };
    fn group_version(_0: &str, _1: &str) -> String { T_::group_version(_0, _1) }
};

const _: () = { use kube::catalog::Catalog as T_;
    fn all(_0: &T_) -> Vec<Rc<kube::catalog::Entry>> { T_::all(_0) }
    fn custom_of(_0: &T_, _1: &str) -> Option<Rc<kube::catalog::Entry>> { T_::custom_of(_0, _1) }
    fn definitions(_0: &T_) -> Vec<String> { T_::definitions(_0) }
    fn entries<'this>(_0: &'this T_) -> &'this [Rc<kube::catalog::Entry>] { T_::entries(_0) }
    fn entry<'this>(_0: &'this T_, _1: &str, _2: &str, _3: &str) -> Option<&'this Rc<kube::catalog::Entry>> { T_::entry(_0, _1, _2, _3) }
    fn equivalents(_0: &T_, _1: &kube::catalog::Entry) -> Vec<Rc<kube::catalog::Entry>> { T_::equivalents(_0, _1) }
    fn find(_0: &T_, _1: &str, _2: &str, _3: &str) -> Option<Rc<kube::catalog::Entry>> { T_::find(_0, _1, _2, _3) }
    fn generation(_0: &T_) -> u64 { T_::generation(_0) }
    fn has_builtin_group(_0: &T_, _1: &str) -> bool { T_::has_builtin_group(_0, _1) }
    fn has_group(_0: &T_, _1: &str) -> bool { T_::has_group(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { schema: &'static machinery::schema::Schema; .. }]) }
    fn new(_0: &'static machinery::schema::Schema) -> T_ { T_::new(_0) }
    fn remove_definition(_0: &T_, _1: &str) { T_::remove_definition(_0, _1) }
    fn set_definition(_0: &T_, _1: &machinery::object::Object) { T_::set_definition(_0, _1) }
};

const _: () = { use kube::catalog::Entry as T_;
    fn canonicalize(_0: &T_, _1: &mut machinery::object::Object) { T_::canonicalize(_0, _1) }
    fn canonicalize_to_store(_0: &T_, _1: &mut machinery::object::Object) { T_::canonicalize_to_store(_0, _1) }
    fn completed(_0: &T_, _1: machinery::object::Object) -> machinery::object::Object { T_::completed(_0, _1) }
    fn conversion<'this>(_0: &'this T_) -> Option<&'this kube::crd::conversion::Conversion> { T_::conversion(_0) }
    fn decode_body(_0: &T_, _1: machinery::codec::Format, _2: &[u8]) -> Result<machinery::codec::Decoded, machinery::status::ApiError> { T_::decode_body(_0, _1, _2) }
    fn decode_tree(_0: &T_, _1: &json::Value) -> Result<machinery::codec::Decoded, String> { T_::decode_tree(_0, _1) }
    fn directory(_0: &T_, _1: &str) -> String { T_::directory(_0, _1) }
    fn from_stored(_0: &T_, _1: machinery::object::Object) -> machinery::object::Object { T_::from_stored(_0, _1) }
    fn gvk(_0: &T_) -> machinery::schema::GroupVersionKind { T_::gvk(_0) }
    fn has_subresource(_0: &T_, _1: &str) -> bool { T_::has_subresource(_0, _1) }
    fn key(_0: &T_, _1: &str, _2: &str) -> String { T_::key(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { resource: Arc<machinery::schema::Resource>, strategy: _, api_version: String, splice: Option<machinery::value::Splice>, pulse: _, stencils: Option<Box<std::cell::RefCell<machinery::codec::protobuf::EncodingTemplates>>>, custom: Option<kube::crd::CustomType>; .. }]) }
    fn named_kind<'this>(_0: &'this T_) -> machinery::status::Named<'this> { T_::named_kind(_0) }
    fn named_kind_of<'a>(_0: &'a T_, _1: &'a machinery::object::Object) -> machinery::status::Named<'a> { T_::named_kind_of(_0, _1) }
    fn named_resource<'this>(_0: &'this T_) -> machinery::status::Named<'this> { T_::named_resource(_0) }
    fn schema<'this>(_0: &'this T_) -> &'this machinery::schema::Schema { T_::schema(_0) }
    fn serves_as_stored(_0: &T_, _1: &[u8]) -> bool { T_::serves_as_stored(_0, _1) }
    fn stored_api_version<'this>(_0: &'this T_) -> &'this str { T_::stored_api_version(_0) }
    fn to_stored(_0: &T_, _1: machinery::object::Object) -> machinery::object::Object { T_::to_stored(_0, _1) }
    fn traits_() where T_: Send {}
};

const _: () = { use kube::catalog::Target as T_;
    fn key(_0: &T_) -> String { T_::key(_0) }
    fn members_(value: &T_) { members!(value, [T_ { entry: Rc<kube::catalog::Entry>, namespace: smol_str::SmolStr, name: smol_str::SmolStr, subresource: smol_str::SmolStr }]) }
    fn not_found(_0: &T_) -> machinery::status::ApiError { T_::not_found(_0) }
    fn resource<'this>(_0: &'this T_) -> machinery::status::Named<'this> { T_::resource(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use kube::compaction as T_;
    async fn run(_0: &dyn kube::storage::Storage, _1: &runtime::signal::Shutdown, _2: Duration) { T_::run(_0, _1, _2).await }
};

const _: () = { use kube::config_file as T_;
    const _: () = { use kube::config_file::{Shape, file_reload, parse, read}; };
};

const _: () = { use kube::config_file::file_reload as T_;
    async fn run(_0: &Path, _1: &runtime::signal::Shutdown, _2: bool, _3: impl FnMut(&[u8]) -> Result<(), String>) { T_::run(_0, _1, _2, _3).await }
    const _: () = { use kube::config_file::file_reload::{run}; };
};

const _: () = { use kube::controllers as T_;
    async fn while_leading<F: Future<Output = ()>>(_0: impl Fn() -> bool, _1: &runtime::signal::Shutdown, _2: impl Fn() -> F) { T_::while_leading::<F>(_0, _1, _2).await }
};

const _: () = { use kube::controllers::manager as T_;
    const _: () = { use kube::controllers::manager::{Next}; };
};

const _: () = { use kube::controllers::write as T_;
    fn context(_0: &str) -> kube::write_context::WriteContext { T_::context(_0) }
};

const _: () = { use kube::crd as T_;
    const _: () = { use kube::crd::{CLEANUP_FINALIZER, CustomType, GROUP, PLURAL, Row, ScalePaths, cel, columns, conversion, decode, defaults, definition, formats, json_path, names, prune, rules, schema, validate}; };
};

const _: () = { use kube::crd::CustomType as T_;
    fn check_rules(_0: &T_, _1: &machinery::object::Object, _2: Option<&machinery::object::Object>, _3: &mut Vec<machinery::status::FieldError>, _4: &kube::write_context::Warnings) { T_::check_rules(_0, _1, _2, _3, _4) }
};

const _: () = { use kube::crd::Row as T_;
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::crd::definition as T_;
    const _: () = { use kube::crd::definition::{by_preference, is_true, marked_for_deletion, rows}; };
};

const _: () = { use kube::encoding as T_;
    const _: () = { use kube::encoding::{BodyFormat, decode_delete_options, decode_stored_protobuf, decode_value, enclose, enclose_metadata, encode_value, has_protobuf, inner_annotations, list_encoder, metadata_list_encoder, stored_as_protobuf, stored_message, stored_metadata_message}; };
    fn enclose(_0: &kube::catalog::Entry, _1: &[u8]) -> Vec<u8> { T_::enclose(_0, _1) }
    fn inner_annotations() -> impl Iterator<Item = &'static &'static str> { T_::inner_annotations() }
    fn list_encoder(_0: &kube::catalog::Entry) -> machinery::codec::protobuf::ListEncoder<'static> { T_::list_encoder(_0) }
    fn stored_as_protobuf(_0: &kube::catalog::Entry, _1: &[u8], _2: i64) -> Option<Vec<u8>> { T_::stored_as_protobuf(_0, _1, _2) }
    fn stored_message(_0: &kube::catalog::Entry, _1: &[u8], _2: i64) -> Option<Vec<u8>> { T_::stored_message(_0, _1, _2) }
    fn stored_metadata_message(_0: &kube::catalog::Entry, _1: &[u8], _2: i64) -> Option<Vec<u8>> { T_::stored_metadata_message(_0, _1, _2) }
};

const _: () = { use kube::fairness::Fairness as T_;
    async fn keep_counting(_0: &T_, _1: &engine::Store, _2: &runtime::signal::Shutdown) { T_::keep_counting(_0, _1, _2).await }
    async fn run_borrowing(_0: &T_, _1: &runtime::signal::Shutdown) { T_::run_borrowing(_0, _1).await }
    fn admit() { let _ = T_::admit; }
};

const _: () = { use kube::fairness::estimate as T_;
    async fn keep_counting(_0: &engine::Store, _1: &kube::fairness::shared::Shared, _2: &runtime::signal::Shutdown) { T_::keep_counting(_0, _1, _2).await }
};

const _: () = { use kube::fairness::level::Detail as T_;
    fn members_(value: &T_) { members!(value, [T_ { schema: Rc<kube::fairness::level::Schema>, user: String, call: std::rc::Weak<kube::filters::chain::RequestContext>; .. }]) }
};

const _: () = { use kube::fairness::level::Pass as T_;
    fn acquire(_0: &Rc<kube::fairness::level::Schema>, _1: &str, _2: &Rc<kube::filters::chain::RequestContext>, _3: fairness::estimate::Seats, _4: u64) -> Result<T_, fairness::queues::Refusal> { T_::acquire(_0, _1, _2, _3, _4) }
};

const _: () = { use kube::filters as T_;
    const _: () = { use kube::filters::{chain, cors, deadline}; };
};

const _: () = { use kube::filters::chain as T_;
    async fn serve<B>(_0: Rc<kube::Kube>, _1: http::request::Request<B>, _2: Rc<net::ConnectionInfo>) -> kube::response::HttpResponse where B: http_body::Body<Data = Bytes> + 'static, B::Error: Into<net::BoxError> { T_::serve::<B>(_0, _1, _2).await }
    const _: () = { use kube::filters::chain::{RequestContext, serve}; };
};

const _: () = { use kube::filters::chain::RequestContext as T_;
    fn accept<'this>(_0: &'this T_) -> &'this str { T_::accept(_0) }
    fn header<'this>(_0: &'this T_, _1: http::header::HeaderName) -> &'this str { T_::header(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { head: http::request::Parts, info: machinery::request::path::RequestInfo, query: machinery::request::query::Query, warnings: kube::write_context::Warnings, turn: kube::fairness::Turn, trail: kube::audit::AuditContext, phase: u64 }]) }
    fn representation(_0: &T_, _1: machinery::request::negotiation::Offer) -> Result<machinery::request::negotiation::Representation, machinery::status::ApiError> { T_::representation(_0, _1) }
};

const _: () = { use kube::filters::cors as T_;
    const _: () = { use kube::filters::cors::{CorsPolicy, CorsRequest}; };
};

const _: () = { use kube::filters::cors::CorsPolicy as T_;
    fn new(_0: &[String], _1: &[String]) -> Result<T_, String> { T_::new(_0, _1) }
    fn response_headers(_0: &T_, _1: &http::Method, _2: &http::header::HeaderMap) -> (kube::filters::cors::CorsRequest, http::header::HeaderMap) { T_::response_headers(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::filters::cors::CorsRequest as T_;
    fn members_(value: &T_) { members!(value, [T_::Beforehand {}, T_::Really {}]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::filters::deadline as T_;
    const _: () = { use kube::filters::deadline::{of}; };
    fn of(_0: &kube::filters::chain::RequestContext, _1: Duration) -> Result<Option<Duration>, machinery::status::ApiError> { T_::of(_0, _1) }
};

const _: () = { use kube::handlers as T_;
    async fn dispatch(_0: &Rc<kube::Kube>, _1: &Rc<kube::filters::chain::RequestContext>, _2: Rc<gate::User>, _3: Bytes) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::dispatch(_0, _1, _2, _3).await }
    const _: () = { use kube::handlers::{dispatch, health, non_resource}; };
};

const _: () = { use kube::handlers::health as T_;
    const _: () = { use kube::handlers::health::{Check, Facts, Report, report, storage_works}; };
    fn report(_0: &str, _1: &machinery::request::query::Query, _2: &[kube::handlers::health::Check]) -> Option<kube::handlers::health::Report> { T_::report(_0, _1, _2) }
};

const _: () = { use kube::handlers::health::Check as T_;
    fn elsewhere(_0: String, _1: Result<(), String>) -> T_ { T_::elsewhere(_0, _1) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::handlers::health::Facts as T_;
    fn checks(_0: T_) -> Vec<kube::handlers::health::Check> { T_::checks(_0) }
    fn members_(value: &T_) { members!(value, [T_ { stopping: bool, bootstrapped: bool, storage_works: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::handlers::health::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { code: u16, text: String }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::handlers::non_resource as T_;
    async fn serve(_0: &Rc<kube::Kube>, _1: &kube::filters::chain::RequestContext) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::serve(_0, _1).await }
    const _: () = { use kube::handlers::non_resource::{serve}; };
};

const _: () = { use kube::informer as T_;
    const _: () = { use kube::informer::{Event, Names}; };
};

const _: () = { use kube::metadata as T_;
    const _: () = { use kube::metadata::{managed, new_object}; };
};

const _: () = { use kube::metadata::managed as T_;
    const _: () = { use kube::metadata::managed::{apply, track_request, track_update}; };
    fn apply(_0: &machinery::schema::Schema, _1: &kube::catalog::Target, _2: Option<&machinery::object::Object>, _3: &json::Value, _4: &kube::write_context::WriteContext) -> Result<machinery::object::Object, machinery::status::ApiError> { T_::apply(_0, _1, _2, _3, _4) }
    fn track_request(_0: &machinery::schema::Schema, _1: machinery::schema::TypeId, _2: &str, _3: &mut machinery::object::Object, _4: &kube::write_context::WriteContext) { T_::track_request(_0, _1, _2, _3, _4) }
    fn track_update(_0: &machinery::schema::Schema, _1: &kube::catalog::Target, _2: Option<&machinery::object::Object>, _3: &mut machinery::object::Object, _4: &kube::write_context::WriteContext) { T_::track_update(_0, _1, _2, _3, _4) }
};

const _: () = { use kube::metadata::new_object as T_;
    const _: () = { use kube::metadata::new_object::{check_namespace, fill_new, generated_name, validate_new, wipe_new}; };
    fn check_namespace(_0: &kube::catalog::Target, _1: &mut machinery::object::Object) -> Result<(), machinery::status::ApiError> { T_::check_namespace(_0, _1) }
    fn fill_new(_0: &mut machinery::object::Object, _1: machinery::clock::Now, _2: &kube::random::Random) { T_::fill_new(_0, _1, _2) }
    fn generated_name(_0: &machinery::object::Object, _1: &kube::random::Random) -> Option<String> { T_::generated_name(_0, _1) }
    fn validate_new(_0: &machinery::object::Object, _1: &kube::catalog::Entry) -> Vec<machinery::status::FieldError> { T_::validate_new(_0, _1) }
    fn wipe_new(_0: &mut machinery::object::Object) { T_::wipe_new(_0) }
};

const _: () = { use kube::metrics::Labels as T_;
    fn of<'a>(_0: &'a kube::filters::chain::RequestContext, _1: &kube::catalog::Catalog) -> T_<'a> { <T_<'a>>::of(_0, _1) }
};

const _: () = { use kube::options as T_;
    const _: () = { use kube::options::{RegistryOptions, ServingOptions, cors}; };
};

const _: () = { use kube::options::ServingOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { longest_request: Duration, shortest_watch_seconds: u64, browsers: kube::filters::cors::CorsPolicy, connect_anew: f64, history: Option<Duration> }]) }
};

const _: () = { use kube::options::cors as T_;
    const _: () = { use kube::options::cors::{CorsPolicy, CorsRequest}; };
};

const _: () = { use kube::proxy as T_;
    async fn forward(_0: &kube::Kube, _1: &kube::filters::chain::RequestContext, _2: &net::ConnectionInfo, _3: kube::proxy::Upstream, _4: net::BoxedBody) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::forward(_0, _1, _2, _3, _4).await }
    async fn serve(_0: &Rc<kube::Kube>, _1: &kube::filters::chain::RequestContext, _2: &net::ConnectionInfo, _3: &gate::User, _4: net::BoxedBody) -> Result<kube::response::HttpResponse, machinery::status::ApiError> { T_::serve(_0, _1, _2, _3, _4).await }
};

const _: () = { use kube::proxy::ProxyRequest as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { kube: &'a Rc<kube::Kube>, call: &'a kube::filters::chain::RequestContext, connection: &'a net::ConnectionInfo, target: kube::catalog::Target }]) }
};

const _: () = { use kube::reader as T_;
    const _: () = { use kube::reader::{index, list, selectable, selection}; };
};

const _: () = { use kube::reader::index as T_;
    const _: () = { use kube::reader::index::{Indexes, indexed_list}; };
};

const _: () = { use kube::reader::list as T_;
    const _: () = { use kube::reader::list::{ListHead, ListReader}; };
};

const _: () = { use kube::reader::list::ListHead as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, continue_token: Option<String>, remaining: Option<usize> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::reader::list::ListReader as T_;
    async fn head(_0: &mut T_) -> Result<kube::reader::list::ListHead, machinery::status::ApiError> { T_::head(_0).await }
    async fn next_chunk(_0: &mut T_) -> Result<Option<Vec<kube::storage::Stored>>, machinery::status::ApiError> { T_::next_chunk(_0).await }
    fn revision(_0: &T_) -> i64 { T_::revision(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use kube::reader::selectable as T_;
    const _: () = { use kube::reader::selectable::{SelectableFields}; };
};

const _: () = { use kube::reader::selectable::SelectableFields as T_;
    fn field() { let _ = T_::field; }
    fn for_shape() { let _ = T_::for_shape; }
    fn has() { let _ = T_::has; }
    fn labels() { let _ = T_::labels; }
    fn members_(value: &T_) { members!(value, [T_ { value: Bytes; .. }]) }
    fn new(_0: Bytes, _1: Bytes, _2: i64) -> T_ { T_::new(_0, _1, _2) }
    fn object() { let _ = T_::object; }
    fn of(_0: &kube::storage::Stored) -> T_ { T_::of(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use kube::reader::selection as T_;
    const _: () = { use kube::reader::selection::{Selection}; };
};

const _: () = { use kube::reader::selection::Selection as T_;
    fn exact_field<'this>(_0: &'this T_) -> Option<(&'this str, &'this str)> { T_::exact_field(_0) }
    fn exact_label<'this>(_0: &'this T_) -> Option<(&'this str, &'this str)> { T_::exact_label(_0) }
    fn matches() { let _ = T_::matches; }
    fn matches_object(_0: &T_, _1: &machinery::object::Object) -> bool { T_::matches_object(_0, _1) }
    fn matches_stored() { let _ = T_::matches_stored; }
    fn new(_0: &kube::catalog::Target, _1: &machinery::request::options::ListOptions) -> Result<T_, machinery::status::ApiError> { T_::new(_0, _1) }
    fn selects_all(_0: &T_) -> bool { T_::selects_all(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use kube::registry as T_;
    const _: () = { use kube::registry::{FastUpdate, ValidatedRevisions, create, delete, patch, subresources, update}; };
};

const _: () = { use kube::registry::ValidatedRevisions as T_;
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::registry::create as T_;
    const _: () = { use kube::registry::create::{}; };
};

const _: () = { use kube::registry::delete as T_;
    fn success_status(_0: &kube::catalog::Target, _1: &machinery::object::Object) -> machinery::object::Object { T_::success_status(_0, _1) }
};

const _: () = { use kube::registry::subresources as T_;
    const _: () = { use kube::registry::subresources::{scale}; };
};

const _: () = { use kube::registry::subresources::scale as T_;
    const _: () = { use kube::registry::subresources::scale::{}; };
};

const _: () = { use kube::response as T_;
    const _: () = { use kube::response::{AUDIT_ID, GzipStream, HttpResponse, accepts_gzip, add_no_cache, add_warnings, document, encoded, error, lists, nothing, page_not_found, shape, streamed, text}; };
};

const _: () = { use kube::response::lists as T_;
    const _: () = { use kube::response::lists::{Style, deleted, one, saved, scale, stored, unstored}; };
    fn deleted(_0: &kube::catalog::Entry, _1: Vec<machinery::object::Object>, _2: i64, _3: machinery::request::negotiation::Representation, _4: machinery::clock::Now) -> kube::response::HttpResponse { T_::deleted(_0, _1, _2, _3, _4) }
    fn one(_0: &kube::catalog::Entry, _1: http::StatusCode, _2: machinery::object::Object, _3: machinery::request::negotiation::Representation, _4: kube::response::shape::IncludeObject, _5: machinery::clock::Now) -> kube::response::HttpResponse { T_::one(_0, _1, _2, _3, _4, _5) }
    fn scale(_0: &kube::catalog::Entry, _1: machinery::object::Object, _2: machinery::request::negotiation::Representation, _3: kube::response::shape::IncludeObject, _4: machinery::clock::Now) -> kube::response::HttpResponse { T_::scale(_0, _1, _2, _3, _4) }
    fn unstored(_0: &kube::catalog::Entry, _1: Vec<machinery::object::Object>, _2: machinery::request::negotiation::Representation, _3: kube::response::shape::IncludeObject, _4: machinery::clock::Now) -> kube::response::HttpResponse { T_::unstored(_0, _1, _2, _3, _4) }
};

const _: () = { use kube::response::lists::Style as T_;
    fn members_(value: &T_) { members!(value, [T_ { representation: machinery::request::negotiation::Representation, include: kube::response::shape::IncludeObject, gzip: bool, now: machinery::clock::Now }]) }
    fn traits_() where T_: Clone + Copy + Send + Sync {}
};

const _: () = { use kube::response::shape as T_;
    const _: () = { use kube::response::shape::{IncludeObject, ShapeContext, Subject, partial, shape_item, shape_list, shape_object}; };
    fn partial(_0: machinery::object::Object, _1: machinery::request::negotiation::MetaVersion) -> machinery::object::Object { T_::partial(_0, _1) }
    fn shape_item(_0: &kube::response::shape::ShapeContext<'_>, _1: machinery::object::Object, _2: machinery::request::negotiation::Shape) -> json::Value { T_::shape_item(_0, _1, _2) }
    fn shape_list(_0: &kube::response::shape::ShapeContext<'_>, _1: json::Value, _2: Vec<machinery::object::Object>, _3: machinery::request::negotiation::Shape) -> machinery::object::Object { T_::shape_list(_0, _1, _2, _3) }
    fn shape_object(_0: &kube::response::shape::ShapeContext<'_>, _1: machinery::object::Object, _2: machinery::request::negotiation::Shape) -> machinery::object::Object { T_::shape_object(_0, _1, _2) }
};

const _: () = { use kube::response::shape::IncludeObject as T_;
    fn members_(value: &T_) { members!(value, [T_::Nothing {}, T_::Metadata {}, T_::Whole {}]) }
    fn read(_0: &machinery::request::query::Query) -> T_ { T_::read(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::response::shape::ShapeContext as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { entry: &'a kube::catalog::Entry, subject: kube::response::shape::Subject<'a>, now_unix_seconds: i64, with_columns: bool, include: kube::response::shape::IncludeObject }]) }
};

const _: () = { use kube::response::shape::Subject as T_;
    fn SCALE<'a>() -> T_<'static> { <T_<'a>>::SCALE }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { group: &'a str, plural: &'a str }]) }
    fn of<'a>(_0: &'a kube::catalog::Entry) -> T_<'a> { <T_<'a>>::of(_0) }
};

const _: () = { use kube::storage as T_;
    const _: () = { use kube::storage::{Change, ChangeStream, Changes, LocalFuture, Page, SideWrite, Storage, StorageError, Stored, Write, WriteQueues, Written, continue_token, embedded, encryption, keys, memory, prefix_router, prefixed, remote, storage_error}; };
    fn storage_error(_0: kube::storage::StorageError) -> machinery::status::ApiError { T_::storage_error(_0) }
};

const _: () = { use kube::storage::Storage as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn get<'a>(self: &'a Self, _: &'a [u8]) -> kube::storage::LocalFuture<'a, Result<(Option<kube::storage::Stored>, i64), kube::storage::StorageError>> { panic!() } fn get_recent<'a>(self: &'a Self, _: &'a [u8]) -> kube::storage::LocalFuture<'a, Result<(Option<kube::storage::Stored>, i64), kube::storage::StorageError>> { panic!() } fn range<'a>(self: &'a Self, _: &'a [u8], _: &'a [u8], _: usize, _: i64) -> kube::storage::LocalFuture<'a, Result<kube::storage::Page, kube::storage::StorageError>> { panic!() } fn range_recent<'a>(self: &'a Self, _: &'a [u8], _: &'a [u8], _: usize, _: i64) -> kube::storage::LocalFuture<'a, Result<kube::storage::Page, kube::storage::StorageError>> { panic!() } fn write(self: &Self, _: kube::storage::Write) -> kube::storage::LocalFuture<'_, Result<kube::storage::Written, kube::storage::StorageError>> { panic!() } fn transact(self: &Self, _: kube::storage::Write, _: Vec<kube::storage::SideWrite>) -> kube::storage::LocalFuture<'_, Result<kube::storage::Written, kube::storage::StorageError>> { panic!() } fn write_queues(self: &Self) -> Option<&kube::storage::WriteQueues> { panic!() } fn watch<'a>(self: &'a Self, _: &'a [u8], _: bool, _: i64) -> kube::storage::LocalFuture<'a, Result<Box<dyn kube::storage::ChangeStream>, kube::storage::StorageError>> { panic!() } fn revision(self: &Self, _: &[u8]) -> i64 { panic!() } fn newest_revision<'a>(self: &'a Self, _: &'a [u8]) -> kube::storage::LocalFuture<'a, Result<i64, kube::storage::StorageError>> { panic!() } fn compact(self: &Self, _: i64) -> kube::storage::LocalFuture<'_, Result<(), kube::storage::StorageError>> { panic!() } fn separate_prefixes(self: &Self) -> Vec<&str> { panic!() } fn is_embedded(self: &Self) -> bool { panic!() } fn disk_is_stalled(self: &Self) -> bool { panic!() } } };
};

const _: () = { use kube::storage::encryption::reload as T_;
    async fn run(_0: &kube::storage::encryption::reload::Configured, _1: &runtime::signal::Shutdown) { T_::run(_0, _1).await }
};

const _: () = { use kube::watch as T_;
    const _: () = { use kube::watch::{Feed, Feeds, Interest, WatchRequest}; };
};

const _: () = { use kube::watch::Feed as T_;
    fn members_(value: &T_) { members!(value, [T_ { entry: Rc<kube::catalog::Entry>; .. }]) }
    fn new(_0: Rc<kube::catalog::Entry>, _1: i64) -> T_ { T_::new(_0, _1) }
};

const _: () = { use kube::watch::Interest as T_;
    fn members_(value: &T_) { members!(value, [T_ { selection: Rc<kube::reader::selection::Selection>, directory: String, everywhere: bool }]) }
};

const _: () = { use kube::watch::WatchRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { target: kube::catalog::Target, options: machinery::request::options::ListOptions, representation: machinery::request::negotiation::Representation, include: kube::response::shape::IncludeObject, seconds: u64, phase: u64, held: Option<kube::fairness::Held> }]) }
};

const _: () = { use kube::webhook as T_;
    const _: () = { use kube::webhook::{Callee, ReviewCache, Reviewer, ServiceAddress}; };
};

const _: () = { use kube::webhook::Callee as T_;
    fn read(_0: &machinery::object::Object) -> T_ { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use kube::webhook::ReviewCache as T_;
    fn get<V: Clone>(_0: &mut T_<V>, _1: &str) -> Option<V> { <T_<V>>::get(_0, _1) }
    fn new<V: Clone>(_0: usize) -> T_<V> { <T_<V>>::new(_0) }
    fn put<V: Clone>(_0: &mut T_<V>, _1: &str, _2: V) { <T_<V>>::put(_0, _1, _2) }
};

const _: () = { use kube::webhook::Reviewer as T_;
    async fn review(_0: &T_, _1: &net::client::Client, _2: &json::Value) -> Result<json::Value, String> { T_::review(_0, _1, _2).await }
    async fn send(_0: &T_, _1: &net::client::Client, _2: &Bytes) -> Result<(), String> { T_::send(_0, _1, _2).await }
    fn new(_0: gate::kubeconfig::Endpoint, _1: Duration) -> Result<T_, String> { T_::new(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn with_first_delay(_0: T_, _1: Duration) -> T_ { T_::with_first_delay(_0, _1) }
};

const _: () = { use kube::webhook::ServiceAddress as T_;
    fn members_(value: &T_) { members!(value, [T_::Address { 0: std::net::SocketAddr }, T_::Host { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::write_context as T_;
    const _: () = { use kube::write_context::{Annotation, Deletion, Warnings, WriteContext}; };
};

const _: () = { use kube::write_context::Annotation as T_;
    fn members_(value: &T_) { members!(value, [T_ { value: String, of_request: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::write_context::Warnings as T_;
    fn absorb(_0: &T_, _1: &T_) { T_::absorb(_0, _1) }
    fn add(_0: &T_, _1: impl Into<String>) { T_::add(_0, _1) }
    fn annotate(_0: &T_, _1: impl Into<String>, _2: impl Into<String>) { T_::annotate(_0, _1, _2) }
    fn annotate_request(_0: &T_, _1: impl Into<String>, _2: impl Into<String>) { T_::annotate_request(_0, _1, _2) }
    fn take(_0: &T_) -> Vec<String> { T_::take(_0) }
    fn take_annotations(_0: &T_) -> std::collections::BTreeMap<String, kube::write_context::Annotation> { T_::take_annotations(_0) }
    fn traits_() where T_: Debug + Default + Send {}
};

const _: () = { use kube::write_context::WriteContext as T_;
    fn members_(value: &T_) { members!(value, [T_ { options: machinery::request::options::WriteOptions, field_manager: String, now: machinery::clock::Now, warnings: kube::write_context::Warnings, user: Rc<gate::User> }]) }
    fn traits_() where T_: Debug {}
};

const _: () = { use mainstay_kube as T_;
    const _: () = { use kube::{Kube, KubeOptions, admission, aggregation, allocator, audit, authn, authz, bootstrap, catalog, compaction, config_file, controllers, crd, detached, discovery, encoding, fairness, filters, handlers, informer, metadata, metrics, options, proxy, random, reader, registry, response, server, storage, time_slicer, watch, webhook, write_context}; };
};

const _: () = { use kube::KubeOptions as T_;
    fn authentication_config_map<'this>(_0: &'this T_) -> &'this [(&'static str, String)] { T_::authentication_config_map(_0) }
    fn registry_options(_0: &T_) -> kube::options::RegistryOptions { T_::registry_options(_0) }
    fn serving<'this>(_0: &'this T_) -> &'this Arc<kube::options::ServingOptions> { T_::serving(_0) }
};

const _: () = { use kube::admission::webhook::hook::Hook as T_;
    fn client<'this>(_0: &'this T_) -> &'this kube::webhook::WebhookClient { T_::client(_0) }
    fn members_(value: &T_) { members!(value, [T_ { configuration: String, name: String, id: String, callee: kube::webhook::WebhookClient, matching: kube::admission::extension::matching::Matching, conditions: kube::admission::extension::conditions::Conditions, fails_open: bool, takes_dry_runs: bool, timeout: Duration, version: Option<kube::admission::webhook::hook::ReviewVersion>, is_reinvoked: bool }]) }
};

const _: () = { use kube::audit::policy as T_;
    const _: () = { use kube::audit::policy::{AuditConfig, Level, Policy, Stage}; };
};

const _: () = { use kube::audit::policy::AuditConfig as T_;
    fn members_(value: &T_) { members!(value, [T_ { level: kube::audit::policy::Level, omitted: Vec<kube::audit::policy::Stage>, omit_managed_fields: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::audit::policy::Policy as T_;
    fn config_for(_0: &T_, _1: &gate::User, _2: &machinery::request::path::RequestInfo) -> kube::audit::policy::AuditConfig { T_::config_for(_0, _1, _2) }
};

const _: () = { use kube::catalog::Entry as T_;
    fn heartbeat_fields() { let _ = T_::heartbeat_fields; }
};

const _: () = { use kube::discovery::openapi as T_;
    const _: () = { use kube::discovery::openapi::{CustomOpenApi, OpenApi, SWAGGER_PROTOBUF_TYPES, SwaggerFormat}; };
};

const _: () = { use kube::discovery::openapi::CustomOpenApi as T_;
    async fn swagger(_0: &T_, _1: &'static kube::discovery::openapi::OpenApi, _2: kube::discovery::openapi::SwaggerFormat) -> Arc<kube::discovery::Document> { T_::swagger(_0, _1, _2).await }
};

const _: () = { use kube::discovery::openapi::OpenApi as T_;
    fn swagger<'this>(_0: &'this T_, _1: kube::discovery::openapi::SwaggerFormat) -> &'this kube::discovery::Document { T_::swagger(_0, _1) }
};

const _: () = { use kube::discovery::openapi::SwaggerFormat as T_;
    fn members_(value: &T_) { members!(value, [T_::Json {}, T_::Protobuf {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::fairness as T_;
    const _: () = { use kube::fairness::{Configured, Fairness, FlowControlState, Seats, bootstrap, controller, counts, dump, estimate, in_flight, is_long_running, level, metrics, report, shared}; };
};

const _: () = { use kube::fairness::FlowControlState as T_;
    fn add_headers(_0: &T_, _1: &mut http::header::HeaderMap) { T_::add_headers(_0, _1) }
    fn take(_0: &T_) -> Option<kube::fairness::Seats> { T_::take(_0) }
    fn traits_() where T_: Default {}
};

const _: () = { use kube::fairness::Seats as T_;
    fn begun(_0: T_) -> Option<kube::fairness::shared::Counted> { T_::begun(_0) }
};

const _: () = { use kube::fairness::counts as T_;
    fn Histogram<const N: usize>(value: *mut T_::Histogram<N>) -> *mut runtime::counters::Distribution<[u64; N]> { value }
};

const _: () = { use kube::filters::chain::RequestContext as T_;
    fn audit<'this>(_0: &'this T_) -> &'this kube::audit::AuditContext { T_::audit(_0) }
    fn flow_control<'this>(_0: &'this T_) -> &'this kube::fairness::FlowControlState { T_::flow_control(_0) }
    fn members_(value: &T_) { members!(value, [T_ { head: http::request::Parts, info: machinery::request::path::RequestInfo, query: machinery::request::query::Query, warnings: kube::write_context::Warnings, turn: kube::fairness::FlowControlState, trail: kube::audit::AuditContext, phase: u64 }]) }
};

const _: () = { use kube::filters::cors::CorsRequest as T_;
    fn ACTUAL() -> T_ { T_::ACTUAL }
    fn PREFLIGHT() -> T_ { T_::PREFLIGHT }
};

const _: () = { use kube::handlers::health as T_;
    const _: () = { use kube::handlers::health::{Check, HealthState, Report, report, storage_works}; };
};

const _: () = { use kube::handlers::health::HealthState as T_;
    fn checks(_0: T_) -> Vec<kube::handlers::health::Check> { T_::checks(_0) }
    fn members_(value: &T_) { members!(value, [T_ { stopping: bool, bootstrapped: bool, storage_works: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use kube::options::ServingOptions as T_;
    fn cors<'this>(_0: &'this T_) -> &'this kube::filters::cors::CorsPolicy { T_::cors(_0) }
    fn goaway_chance(_0: &T_) -> f64 { T_::goaway_chance(_0) }
};

const _: () = { use kube::time_slicer as T_;
    const _: () = { use kube::time_slicer::{Slice, TimeSlicer}; };
};

const _: () = { use kube::time_slicer::TimeSlicer as T_;
    async fn acquire<'this>(_0: &'this T_) -> kube::time_slicer::Slice<'this> { T_::acquire(_0).await }
    fn of_a_core() -> T_ { T_::of_a_core() }
    fn traits_() where T_: Debug + Default + Send {}
};

const _: () = { use kube::watch::WatchRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { target: kube::catalog::Target, options: machinery::request::options::ListOptions, representation: machinery::request::negotiation::Representation, include: kube::response::shape::IncludeObject, seconds: u64, phase: u64, held: Option<kube::fairness::Seats> }]) }
};

const _: () = { use kube::webhook as T_;
    const _: () = { use kube::webhook::{ReviewCache, Reviewer, ServiceAddress, WebhookClient}; };
};

const _: () = { use kube::webhook::WebhookClient as T_;
    fn read(_0: &machinery::object::Object) -> T_ { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use mainstay_kube as T_;
    const _: () = { use kube::{Kube, KubeOptions, admission, aggregation, allocator, audit, authn, authz, bootstrap, catalog, compaction, config_file, controllers, crd, detached, discovery, encoding, fairness, filters, handlers, informer, metadata, metrics, options, proxy, random, reader, registry, response, server, storage, watch, webhook, write_context}; };
};

const _: () = { use kube::discovery::openapi::CustomOpenApi as T_;
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use kube::storage::memory::Memory as T_;
    fn traits_() where T_: Default + Send + Sync {}
};
