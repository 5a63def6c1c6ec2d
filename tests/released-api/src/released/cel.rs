// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_cel as T_;
    const _: () = { use cel::{Authorizer, Budget, CompileErrors, Decision, Declared, Environment, EvaluationError, Issue, Program, Question, ResourceQuestion, Structure, Type, Value, Variables, compile, escape, is_reserved, limits, pattern, quantity, types, value}; };
    fn compile(_0: &str, _1: &cel::Environment) -> Result<cel::Program, cel::CompileErrors> { T_::compile(_0, _1) }
    fn escape(_0: &str) -> Option<String> { T_::escape(_0) }
    fn is_reserved(_0: &str) -> bool { T_::is_reserved(_0) }
};

const _: () = { use cel::Authorizer as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> where Self: Debug { fn authorize(self: &Self, _: Option<(&str, &str)>, _: &cel::Question<'_>) -> cel::Decision { panic!() } } };
};

const _: () = { use cel::Budget as T_;
    fn left(_0: T_) -> u64 { T_::left(_0) }
    fn new(_0: u64) -> T_ { T_::new(_0) }
    fn spend(_0: &mut T_, _1: u64) -> bool { T_::spend(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use cel::CompileErrors as T_;
    fn is_of_constant(_0: &T_) -> bool { T_::is_of_constant(_0) }
    fn issues<'this>(_0: &'this T_) -> &'this [cel::Issue] { T_::issues(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use cel::Decision as T_;
    fn members_(value: &T_) { members!(value, [T_ { is_allowed: bool, reason: String, error: Option<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use cel::Declared as T_;
    fn elements<'this>(_0: &'this T_) -> Option<&'this T_> { T_::elements(_0) }
    fn from_schema(_0: &json::Value, _1: &str, _2: bool) -> Option<T_> { T_::from_schema(_0, _1, _2) }
    fn max_count(_0: &T_) -> u64 { T_::max_count(_0) }
    fn of<'this>(_0: &'this T_) -> &'this cel::Type { T_::of(_0) }
    fn property<'this>(_0: &'this T_, _1: &str) -> Option<&'this T_> { T_::property(_0, _1) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use cel::Environment as T_;
    fn declared(_0: T_, _1: &str, _2: &Arc<cel::Declared>) -> T_ { T_::declared(_0, _1, _2) }
    fn declared_optional(_0: T_, _1: &str, _2: &Arc<cel::Declared>) -> T_ { T_::declared_optional(_0, _1, _2) }
    fn new() -> T_ { T_::new() }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
    fn variable(_0: T_, _1: &str, _2: cel::Type) -> T_ { T_::variable(_0, _1, _2) }
    fn with_bind(_0: T_) -> T_ { T_::with_bind(_0) }
    fn with_patches(_0: T_) -> T_ { T_::with_patches(_0) }
};

const _: () = { use cel::EvaluationError as T_;
    fn members_(value: &T_) { members!(value, [T_::Failed { 0: String }, T_::CostExceeded {}, T_::BudgetExceeded {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use cel::Issue as T_;
    fn members_(value: &T_) { members!(value, [T_ { position: Option<u32>, message: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use cel::Program as T_;
    fn evaluate<'a>(_0: &'a T_, _1: &cel::Variables<'a>, _2: &mut cel::Budget) -> cel::value::Outcome<'a> { T_::evaluate(_0, _1, _2) }
    fn max_cost(_0: &T_) -> u64 { T_::max_cost(_0) }
    fn of<'this>(_0: &'this T_) -> &'this cel::Type { T_::of(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn uses(_0: &T_, _1: &str) -> bool { T_::uses(_0, _1) }
};

const _: () = { use cel::Question as T_;
    fn members_<'q>(value: &T_<'q>) { members!(value, [T_::Path { path: &'q str, verb: &'q str }, T_::Resource { 0: cel::ResourceQuestion<'q> }]) }
};

const _: () = { use cel::ResourceQuestion as T_;
    fn members_<'q>(value: &T_<'q>) { members!(value, [T_ { verb: &'q str, group: &'q str, resource: &'q str, subresource: &'q str, namespace: &'q str, name: &'q str, field_selector: &'q str, label_selector: &'q str }]) }
};

const _: () = { use cel::Structure as T_;
    fn name<'this>(_0: &'this T_) -> &'this str { T_::name(_0) }
    fn new(_0: &str, _1: impl IntoIterator<Item = (String, cel::Type)>) -> T_ { T_::new(_0, _1) }
    fn traits_() where T_: Debug + PartialEq + Send + Sync {}
};

const _: () = { use cel::Type as T_;
    fn list(_0: T_) -> T_ { T_::list(_0) }
    fn map(_0: T_, _1: T_) -> T_ { T_::map(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_::Dyn {}, T_::Null {}, T_::Bool {}, T_::Int {}, T_::Uint {}, T_::Double {}, T_::String {}, T_::Bytes {}, T_::Timestamp {}, T_::Duration {}, T_::List { 0: Arc<T_> }, T_::Map { 0: Arc<(T_, T_)> }, T_::Optional { 0: Arc<T_> }, T_::Type { 0: Arc<T_> }, T_::Structure { 0: Arc<cel::Structure> }, T_::Named { 0: cel::types::Named }] _) }
    fn optional(_0: T_) -> T_ { T_::optional(_0) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use cel::Value as T_;
    fn as_bool<'a>(_0: &T_<'a>) -> Option<bool> { <T_<'a>>::as_bool(_0) }
    fn as_str<'this, 'a>(_0: &'this T_<'a>) -> Option<&'this str> { <T_<'a>>::as_str(_0) }
    fn authorizer<'a>(_0: Rc<dyn cel::Authorizer + 'a>) -> T_<'a> { <T_<'a>>::authorizer(_0) }
    fn json<'a>(_0: &'a json::Value) -> T_<'a> { <T_<'a>>::json(_0) }
    fn list<'a>(_0: Vec<T_<'a>>) -> T_<'a> { <T_<'a>>::list(_0) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Null {}, T_::Bool { 0: bool }, T_::Int { 0: i64 }, T_::Uint { 0: u64 }, T_::Double { 0: f64 }, T_::String { 0: cel::value::Text<'a> }, T_::Bytes { 0: Rc<[u8]> }, T_::Timestamp { 0: time::OffsetDateTime }, T_::Duration { 0: i64 }, T_::List { 0: cel::value::List<'a> }, T_::Map { 0: cel::value::Map<'a> }, T_::Optional { 0: Option<Rc<T_<'a>>> }, T_::Type { 0: Rc<cel::Type> }, T_::Structure { 0: Rc<cel::value::Made<'a>> }, T_::Unknown { 0: &'a json::Value }, T_::Ip { 0: std::net::IpAddr }, T_::Cidr { 0: _ }, T_::Url { 0: _ }, T_::Quantity { 0: Rc<cel::quantity::Quantity> }, T_::Semver { 0: _ }, T_::Format { 0: _ }, T_::Authorizer { 0: _ }, T_::PathCheck { 0: _ }, T_::GroupCheck { 0: _ }, T_::ResourceCheck { 0: _ }, T_::Decision { 0: Rc<cel::Decision> }] _) }
    fn request_resource<'a>(_0: Rc<dyn cel::Authorizer + 'a>, _1: &cel::ResourceQuestion<'_>) -> T_<'a> { <T_<'a>>::request_resource(_0, _1) }
    fn text<'a>(_0: impl Into<cel::value::Text<'a>>) -> T_<'a> { <T_<'a>>::text(_0) }
    fn to_json<'own>(_0: &T_<'own>) -> Result<json::Value, cel::EvaluationError> { <T_<'own>>::to_json(_0) }
};

const _: () = { use cel::Variables as T_;
    fn new<'a>() -> T_<'a> { <T_<'a>>::new() }
    fn set<'a>(_0: &mut T_<'a>, _1: &'a str, _2: cel::Value<'a>) { <T_<'a>>::set(_0, _1, _2) }
    fn with<'a>(_0: T_<'a>, _1: &'a str, _2: cel::Value<'a>) -> T_<'a> { <T_<'a>>::with(_0, _1, _2) }
};

const _: () = { use cel::limits as T_;
    const _: () = { use cel::limits::{COST_OF_MATCH_CONDITIONS, COST_PER_CALL, COST_PER_OBJECT, REQUEST_BYTES}; };
    fn COST_OF_MATCH_CONDITIONS() { let _: u64 = T_::COST_OF_MATCH_CONDITIONS; }
    fn COST_PER_CALL() { let _: u64 = T_::COST_PER_CALL; }
    fn COST_PER_OBJECT() { let _: u64 = T_::COST_PER_OBJECT; }
    fn REQUEST_BYTES() { let _: u64 = T_::REQUEST_BYTES; }
};

const _: () = { use cel::pattern as T_;
    const _: () = { use cel::pattern::{compile}; };
    fn compile(_0: &str) -> Result<regex::Regex, String> { T_::compile(_0) }
};

const _: () = { use cel::quantity as T_;
    const _: () = { use cel::quantity::{Quantity, QuantityError}; };
};

const _: () = { use cel::quantity::Quantity as T_;
    fn compare(_0: &T_, _1: &T_) -> std::cmp::Ordering { T_::compare(_0, _1) }
    fn in_thousandths(_0: T_) -> T_ { T_::in_thousandths(_0) }
    fn is_positive(_0: &T_) -> bool { T_::is_positive(_0) }
    fn is_whole(_0: &T_) -> bool { T_::is_whole(_0) }
    fn is_zero(_0: &T_) -> bool { T_::is_zero(_0) }
    fn kept(_0: &str) -> Result<String, cel::quantity::QuantityError> { T_::kept(_0) }
    fn minus(_0: &T_, _1: &T_) -> T_ { T_::minus(_0, _1) }
    fn parse(_0: &str) -> Result<T_, cel::quantity::QuantityError> { T_::parse(_0) }
    fn plus(_0: &T_, _1: &T_) -> T_ { T_::plus(_0, _1) }
    fn to_f64(_0: &T_) -> f64 { T_::to_f64(_0) }
    fn to_i64(_0: &T_) -> Option<i64> { T_::to_i64(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::fmt::Display {}
};

const _: () = { use cel::quantity::QuantityError as T_;
    fn members_(value: &T_) { members!(value, [T_::Format {}, T_::Suffix {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use cel::types as T_;
    const _: () = { use cel::types::{Named, Type}; };
};

const _: () = { use cel::types::Named as T_;
    fn members_(value: &T_) { members!(value, [T_::Ip {}, T_::Cidr {}, T_::Url {}, T_::Quantity {}, T_::Semver {}, T_::Format {}, T_::Authorizer {}, T_::PathCheck {}, T_::GroupCheck {}, T_::ResourceCheck {}, T_::Decision {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use cel::value as T_;
    const _: () = { use cel::value::{Fields, Key, List, Made, Map, Outcome, Text, Value, from_json, typed}; };
    fn Outcome<'a>(value: *mut T_::Outcome<'a>) -> *mut Result<cel::Value<'a>, cel::EvaluationError> { value }
    fn from_json(_0: &json::Value) -> cel::Value<'_> { T_::from_json(_0) }
    fn typed<'a>(_0: &'a json::Value, _1: &'a cel::Declared) -> cel::value::Outcome<'a> { T_::typed(_0, _1) }
};

const _: () = { use cel::value::Fields as T_;
    const _: () = { struct Own_<T>(T); impl<'a, Any_> T_<'a> for Own_<(Any_,)> where Self: Debug { fn field(self: &Self, _: &str) -> Option<cel::value::Outcome<'a>> { panic!() } } };
};

const _: () = { use cel::value::Key as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Bool { 0: bool }, T_::Int { 0: i64 }, T_::Uint { 0: u64 }, T_::String { 0: cel::value::Text<'a> }]) }
    fn traits_() where T_<'static>: Eq + Ord + PartialEq + PartialOrd {}
    fn value<'a>(_0: &T_<'a>) -> cel::Value<'a> { <T_<'a>>::value(_0) }
};

const _: () = { use cel::value::List as T_;
    fn get<'a>(_0: &T_<'a>, _1: usize) -> Option<cel::value::Outcome<'a>> { <T_<'a>>::get(_0, _1) }
    fn is_empty<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_empty(_0) }
    fn iter<'this, 'a>(_0: &'this T_<'a>) -> impl Iterator<Item = cel::value::Outcome<'a>> + 'this { <T_<'a>>::iter(_0) }
    fn len<'a>(_0: &T_<'a>) -> usize { <T_<'a>>::len(_0) }
    fn values<'a>(_0: &T_<'a>) -> Result<Vec<cel::Value<'a>>, cel::EvaluationError> { <T_<'a>>::values(_0) }
};

const _: () = { use cel::value::Made as T_;
    fn field<'this, 'a>(_0: &'this T_<'a>, _1: &str) -> Option<&'this cel::Value<'a>> { <T_<'a>>::field(_0, _1) }
    fn fields<'this, 'a>(_0: &'this T_<'a>) -> impl Iterator<Item = (&'this str, &'this cel::Value<'a>)> { <T_<'a>>::fields(_0) }
    fn name<'this, 'a>(_0: &'this T_<'a>) -> &'this str { <T_<'a>>::name(_0) }
};

const _: () = { use cel::value::Map as T_;
    fn field<'a>(_0: &T_<'a>, _1: &str) -> Result<Option<cel::Value<'a>>, cel::EvaluationError> { <T_<'a>>::field(_0, _1) }
    fn get<'a>(_0: &T_<'a>, _1: &cel::value::Key<'a>) -> Result<Option<cel::Value<'a>>, cel::EvaluationError> { <T_<'a>>::get(_0, _1) }
    fn is_empty<'a>(_0: &T_<'a>) -> bool { <T_<'a>>::is_empty(_0) }
    fn keys<'a>(_0: &T_<'a>) -> Vec<cel::value::Key<'a>> { <T_<'a>>::keys(_0) }
    fn len<'a>(_0: &T_<'a>) -> usize { <T_<'a>>::len(_0) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Json { 0: &'a json::Map }, T_::Typed { 0: &'a json::Map, 1: &'a cel::Declared }, T_::Made { 0: Rc<std::collections::BTreeMap<cel::value::Key<'a>, cel::Value<'a>>> }, T_::Fields { 0: Rc<dyn cel::value::Fields<'a> + 'a> }]) }
};

const _: () = { use cel::value::Text as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Borrowed { 0: &'a str }, T_::Shared { 0: Rc<str> }]) }
    fn traits_() where T_<'static>: Debug + From<String> + std::ops::Deref {}
};

const _: () = { use mainstay_cel as T_;
    const _: () = { use cel::{Attributes, Authorizer, Budget, CompileErrors, Decision, Declared, Environment, EvaluationError, Issue, Program, ResourceAttributes, Structure, Type, Value, Variables, attempt, compile, escape, is_reserved, limits, pattern, quantity, string_format, types, value}; };
    fn attempt<T>(_0: &mut cel::Budget, _1: impl FnOnce() -> T) -> Option<T> { T_::attempt::<T>(_0, _1) }
};

const _: () = { use cel::Attributes as T_;
    fn members_<'q>(value: &T_<'q>) { members!(value, [T_::Path { path: &'q str, verb: &'q str }, T_::Resource { 0: cel::ResourceAttributes<'q> }]) }
};

const _: () = { use cel::Authorizer as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> where Self: Debug { fn authorize(self: &Self, _: Option<(&str, &str)>, _: &cel::Attributes<'_>) -> cel::Decision { panic!() } } };
};

const _: () = { use cel::ResourceAttributes as T_;
    fn members_<'q>(value: &T_<'q>) { members!(value, [T_ { verb: &'q str, group: &'q str, resource: &'q str, subresource: &'q str, namespace: &'q str, name: &'q str, field_selector: &'q str, label_selector: &'q str }]) }
};

const _: () = { use cel::Value as T_;
    fn request_resource<'a>(_0: Rc<dyn cel::Authorizer + 'a>, _1: &cel::ResourceAttributes<'_>) -> T_<'a> { <T_<'a>>::request_resource(_0, _1) }
};

const _: () = { use cel::quantity::Quantity as T_;
    fn is_kept(_0: &str) -> bool { T_::is_kept(_0) }
};

const _: () = { use cel::string_format as T_;
    const _: () = { use cel::string_format::{checker, is_date_time}; };
    fn checker(_0: &str) -> Option<fn(&str) -> bool> { T_::checker(_0) }
    fn is_date_time(_0: &str) -> bool { T_::is_date_time(_0) }
};

const _: () = { use cel::quantity::Quantity as T_;
    fn is_stored_text(_0: &str) -> bool { T_::is_stored_text(_0) }
    fn stored_text(_0: &str) -> Result<String, cel::quantity::QuantityError> { T_::stored_text(_0) }
};
