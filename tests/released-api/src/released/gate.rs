// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_gate as T_;
    const _: () = { use gate::{User, abac, account_of, bootstrap_token, configuration, discovery, distributed, expression, front_proxy, issuer, jwt, key, kubeconfig, names, node_named, oidc, signer, token_file}; };
    fn account_of(_0: &str) -> Option<(&str, &str)> { T_::account_of(_0) }
    fn node_named(_0: &str) -> Option<&str> { T_::node_named(_0) }
};

const _: () = { use gate::User as T_;
    fn account_groups(_0: &str) -> Vec<String> { T_::account_groups(_0) }
    fn anonymous() -> T_ { T_::anonymous() }
    fn is_in(_0: &T_, _1: &str) -> bool { T_::is_in(_0, _1) }
    fn known(_0: T_) -> T_ { T_::known(_0) }
    fn members_(value: &T_) { members!(value, [T_ { name: String, uid: String, groups: Vec<String>, extra: std::collections::BTreeMap<String, Vec<String>> }]) }
    fn server() -> T_ { T_::server() }
    fn traits_() where T_: Clone + Debug + Default + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use gate::abac as T_;
    const _: () = { use gate::abac::{Asked, Policies, Policy}; };
};

const _: () = { use gate::abac::Asked as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { verb: &'a str, api_group: &'a str, resource: &'a str, namespace: &'a str, path: &'a str }]) }
};

const _: () = { use gate::abac::Policies as T_;
    fn allow(_0: &T_, _1: &gate::User, _2: &gate::abac::Asked<'_>) -> bool { T_::allow(_0, _1, _2) }
    fn of<'a>(_0: &'a T_, _1: &'a gate::User, _2: &'a str) -> impl Iterator<Item = &'a gate::abac::Policy> { T_::of(_0, _1, _2) }
    fn read(_0: &str) -> Result<T_, String> { T_::read(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use gate::abac::Policy as T_;
    fn members_(value: &T_) { members!(value, [T_ { is_read_only: bool, api_group: String, resource: String, namespace: String, path: String; .. }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
    fn verbs(_0: &T_) -> &'static [&'static str] { T_::verbs(_0) }
};

const _: () = { use gate::bootstrap_token as T_;
    const _: () = { use gate::bootstrap_token::{SECRET_PREFIX, SECRET_TYPE, parse, user}; };
    fn SECRET_PREFIX() { let _: &str = T_::SECRET_PREFIX; }
    fn SECRET_TYPE() { let _: &str = T_::SECRET_TYPE; }
    fn parse(_0: &str) -> Option<(&str, &str)> { T_::parse(_0) }
    fn user(_0: (&str, &str), _1: impl Fn(&str) -> String, _2: i64) -> Option<gate::User> { T_::user(_0, _1, _2) }
};

const _: () = { use gate::configuration as T_;
    const _: () = { use gate::configuration::{authentication, authorization, problem}; };
};

const _: () = { use gate::configuration::authentication as T_;
    const _: () = { use gate::configuration::authentication::{Configuration, read}; };
    fn read(_0: &json::Value, _1: &[String]) -> Result<gate::configuration::authentication::Configuration, String> { T_::read(_0, _1) }
};

const _: () = { use gate::configuration::authentication::Configuration as T_;
    fn members_(value: &T_) { members!(value, [T_ { authenticators: Vec<gate::oidc::Authenticator>, anonymous: Option<(bool, Vec<String>)> }]) }
    fn traits_() where T_: Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use gate::configuration::authorization as T_;
    const _: () = { use gate::configuration::authorization::{Authorizer, Kind, ParseDuration, Webhook, read}; };
    fn ParseDuration(value: *mut T_::ParseDuration) -> *mut fn(&str) -> Result<Duration, String> { value }
    fn read(_0: &json::Value, _1: gate::configuration::authorization::ParseDuration) -> Result<Vec<gate::configuration::authorization::Authorizer>, String> { T_::read(_0, _1) }
};

const _: () = { use gate::configuration::authorization::Authorizer as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, kind: gate::configuration::authorization::Kind }]) }
    fn traits_() where T_: Debug + PartialEq + Send + Sync {}
};

const _: () = { use gate::configuration::authorization::Kind as T_;
    fn members_(value: &T_) { members!(value, [T_::Node {}, T_::Rbac {}, T_::Abac {}, T_::AlwaysAllow {}, T_::AlwaysDeny {}, T_::Webhook { 0: Box<gate::configuration::authorization::Webhook> }]) }
    fn traits_() where T_: Debug + PartialEq + Send + Sync {}
};

const _: () = { use gate::configuration::authorization::Webhook as T_;
    fn members_(value: &T_) { members!(value, [T_ { kubeconfig: PathBuf, version: String, timeout: Duration, allowed_for: Duration, refused_for: Duration, refuses_on_failure: bool, conditions: Vec<gate::expression::Condition> }]) }
    fn traits_() where T_: Debug + PartialEq + Send + Sync {}
};

const _: () = { use gate::configuration::problem as T_;
    const _: () = { use gate::configuration::problem::{Problems}; };
};

const _: () = { use gate::configuration::problem::Problems as T_;
    fn duplicate(_0: &mut T_, _1: &str, _2: &str) { T_::duplicate(_0, _1, _2) }
    fn into_result(_0: T_) -> Result<(), String> { T_::into_result(_0) }
    fn invalid(_0: &mut T_, _1: &str, _2: &str, _3: &str) { T_::invalid(_0, _1, _2, _3) }
    fn not_supported(_0: &mut T_, _1: &str, _2: &str, _3: &[&str]) { T_::not_supported(_0, _1, _2, _3) }
    fn other(_0: &mut T_, _1: String) { T_::other(_0, _1) }
    fn required(_0: &mut T_, _1: &str, _2: &str) { T_::required(_0, _1, _2) }
    fn too_many(_0: &mut T_, _1: &str, _2: usize, _3: usize) { T_::too_many(_0, _1, _2, _3) }
    fn traits_() where T_: Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use gate::discovery as T_;
    const _: () = { use gate::discovery::{CONFIGURATION_PATH, KEYS_PATH, configuration, key_set}; };
    fn CONFIGURATION_PATH() { let _: &str = T_::CONFIGURATION_PATH; }
    fn KEYS_PATH() { let _: &str = T_::KEYS_PATH; }
    fn configuration(_0: &str, _1: &str, _2: &[gate::key::PublicKey]) -> Option<json::Value> { T_::configuration(_0, _1, _2) }
    fn key_set(_0: &[gate::key::PublicKey]) -> json::Value { T_::key_set(_0) }
};

const _: () = { use gate::distributed as T_;
    const _: () = { use gate::distributed::{Place, place}; };
    fn place(_0: &json::Value, _1: &str) -> Result<Option<gate::distributed::Place>, String> { T_::place(_0, _1) }
};

const _: () = { use gate::distributed::Place as T_;
    fn members_(value: &T_) { members!(value, [T_ { url: String, access_token: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use gate::expression as T_;
    const _: () = { use gate::expression::{Condition, Expression, Subject, all_hold}; };
    fn all_hold(_0: &[gate::expression::Condition], _1: &json::Value) -> Result<bool, String> { T_::all_hold(_0, _1) }
};

const _: () = { use gate::expression::Condition as T_;
    fn demand(_0: &T_, _1: &json::Value) -> Result<(), String> { T_::demand(_0, _1) }
    fn expression<'this>(_0: &'this T_) -> &'this gate::expression::Expression { T_::expression(_0) }
    fn holds(_0: &T_, _1: &json::Value) -> Result<bool, String> { T_::holds(_0, _1) }
    fn new(_0: &str, _1: &str, _2: gate::expression::Subject) -> Result<T_, String> { T_::new(_0, _1, _2) }
    fn source<'this>(_0: &'this T_) -> &'this str { T_::source(_0) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use gate::expression::Expression as T_;
    fn evaluate(_0: &T_, _1: &json::Value) -> Result<json::Value, String> { T_::evaluate(_0, _1) }
    fn new(_0: &str, _1: gate::expression::Subject) -> Result<T_, String> { T_::new(_0, _1) }
    fn source<'this>(_0: &'this T_) -> &'this str { T_::source(_0) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
    fn uses_claim(_0: &T_, _1: &str) -> bool { T_::uses_claim(_0, _1) }
};

const _: () = { use gate::expression::Subject as T_;
    fn members_(value: &T_) { members!(value, [T_::Access {}, T_::Claims {}, T_::User {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use gate::front_proxy as T_;
    const _: () = { use gate::front_proxy::{Headers, Unreadable, unescape}; };
    fn unescape(_0: &str) -> String { T_::unescape(_0) }
};

const _: () = { use gate::front_proxy::Headers as T_;
    fn members_(value: &T_) { members!(value, [T_ { user: Vec<String>, uid: Vec<String>, group: Vec<String>, extra_prefix: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
    fn user(_0: &T_, _1: &http::header::HeaderMap) -> Result<Option<gate::User>, gate::front_proxy::Unreadable> { T_::user(_0, _1) }
};

const _: () = { use gate::front_proxy::Unreadable as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use gate::issuer as T_;
    const _: () = { use gate::issuer::{Claims, Issuer}; };
};

const _: () = { use gate::issuer::Claims as T_;
    fn members_(value: &T_) { members!(value, [T_ { content: json::Value, is_legacy: bool, audiences: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use gate::issuer::Issuer as T_;
    fn audiences<'this>(_0: &'this T_) -> &'this [String] { T_::audiences(_0) }
    fn keys<'this>(_0: &'this T_) -> &'this [gate::key::PublicKey] { T_::keys(_0) }
    fn name<'this>(_0: &'this T_) -> &'this str { T_::name(_0) }
    fn names<'this>(_0: &'this T_) -> &'this [String] { T_::names(_0) }
    fn new(_0: &[String], _1: &[String], _2: &[u8], _3: &[Vec<u8>]) -> Result<T_, String> { T_::new(_0, _1, _2, _3) }
    fn read(_0: &T_, _1: &str) -> Result<Option<gate::issuer::Claims>, &'static str> { T_::read(_0, _1) }
    fn sign(_0: &T_, _1: &json::Value) -> Option<String> { T_::sign(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use gate::jwt as T_;
    const _: () = { use gate::jwt::{LEEWAY_SECONDS, Untimely, Unverified, audiences, check_times, sign}; };
    fn LEEWAY_SECONDS() { let _: i64 = T_::LEEWAY_SECONDS; }
    fn audiences(_0: &json::Value) -> Vec<String> { T_::audiences(_0) }
    fn check_times(_0: &json::Value, _1: i64) -> Result<(), gate::jwt::Untimely> { T_::check_times(_0, _1) }
    fn sign(_0: &gate::signer::Signer, _1: &json::Value) -> Option<String> { T_::sign(_0, _1) }
};

const _: () = { use gate::jwt::Untimely as T_;
    fn members_(value: &T_) { members!(value, [T_::Expired {}, T_::NotYet {}, T_::FromTheFuture {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use gate::jwt::Unverified as T_;
    fn claimed_issuer<'this, 'a>(_0: &'this T_<'a>) -> &'this str { <T_<'a>>::claimed_issuer(_0) }
    fn key_id<'this, 'a>(_0: &'this T_<'a>) -> &'this str { <T_<'a>>::key_id(_0) }
    fn read<'a>(_0: &'a str) -> Option<T_<'a>> { <T_<'a>>::read(_0) }
    fn verify<'this, 'a>(_0: &'this T_<'a>, _1: &[gate::key::PublicKey], _2: &[&str]) -> Option<&'this json::Value> { <T_<'a>>::verify(_0, _1, _2) }
};

const _: () = { use gate::key as T_;
    const _: () = { use gate::key::{ALGORITHMS, PublicKey, from_jwks, from_pem}; };
    fn ALGORITHMS() { let _: [&str; 9] = T_::ALGORITHMS; }
    fn from_jwks(_0: &json::Value) -> Vec<gate::key::PublicKey> { T_::from_jwks(_0) }
    fn from_pem(_0: &[u8]) -> Result<Vec<gate::key::PublicKey>, String> { T_::from_pem(_0) }
};

const _: () = { use gate::key::PublicKey as T_;
    fn algorithm(_0: &T_) -> &'static str { T_::algorithm(_0) }
    fn from_der(_0: &[u8]) -> Result<T_, String> { T_::from_der(_0) }
    fn members_(value: &T_) { members!(value, [T_ { id: String; .. }]) }
    fn to_jwk(_0: &T_) -> json::Value { T_::to_jwk(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
    fn verifies(_0: &T_, _1: &str, _2: &[u8], _3: &[u8]) -> bool { T_::verifies(_0, _1, _2, _3) }
};

const _: () = { use gate::kubeconfig as T_;
    const _: () = { use gate::kubeconfig::{Endpoint, ReadFile, read}; };
    fn ReadFile<'a>(value: *mut T_::ReadFile<'a>) -> *mut &'a dyn Fn(&str) -> Result<Vec<u8>, String> { value }
    fn read(_0: &json::Value, _1: gate::kubeconfig::ReadFile<'_>) -> Result<gate::kubeconfig::Endpoint, String> { T_::read(_0, _1) }
};

const _: () = { use gate::kubeconfig::Endpoint as T_;
    fn members_(value: &T_) { members!(value, [T_ { url: String, authorities: Option<Vec<u8>>, server_name: Option<String>, unverified: bool, certificate: Vec<u8>, key: Vec<u8>, authorization: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use gate::names as T_;
    const _: () = { use gate::names::{ANONYMOUS, AUTHENTICATED_GROUP, CREDENTIAL_ID, MASTERS_GROUP, SERVICE_ACCOUNT_PREFIX, UNAUTHENTICATED_GROUP}; };
    fn ANONYMOUS() { let _: &str = T_::ANONYMOUS; }
    fn AUTHENTICATED_GROUP() { let _: &str = T_::AUTHENTICATED_GROUP; }
    fn CREDENTIAL_ID() { let _: &str = T_::CREDENTIAL_ID; }
    fn MASTERS_GROUP() { let _: &str = T_::MASTERS_GROUP; }
    fn SERVICE_ACCOUNT_PREFIX() { let _: &str = T_::SERVICE_ACCOUNT_PREFIX; }
    fn UNAUTHENTICATED_GROUP() { let _: &str = T_::UNAUTHENTICATED_GROUP; }
};

const _: () = { use gate::oidc as T_;
    const _: () = { use gate::oidc::{Authenticator, Claim, Extra, Source}; };
};

const _: () = { use gate::oidc::Authenticator as T_;
    fn configuration_url(_0: &T_) -> String { T_::configuration_url(_0) }
    fn groups_claim<'this>(_0: &'this T_) -> Option<&'this str> { T_::groups_claim(_0) }
    fn is_for(_0: &T_, _1: &gate::jwt::Unverified<'_>) -> bool { T_::is_for(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { issuer: String, discovery_url: Option<String>, authorities: Option<String>, audiences: Vec<String>, algorithms: Vec<String>, user_name: gate::oidc::Source, groups: Option<gate::oidc::Source>, uid: Option<gate::oidc::Source>, extra: Vec<gate::oidc::Extra>, required: Vec<gate::oidc::Claim>, claim_rules: Vec<gate::expression::Condition>, user_rules: Vec<gate::expression::Condition> }]) }
    fn of_issuer(_0: &T_, _1: &str) -> T_ { T_::of_issuer(_0, _1) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
    fn user(_0: &T_, _1: &json::Value) -> Result<gate::User, String> { T_::user(_0, _1) }
    fn verify<'a>(_0: &T_, _1: &'a gate::jwt::Unverified<'_>, _2: &[gate::key::PublicKey], _3: i64) -> Result<&'a json::Value, String> { T_::verify(_0, _1, _2, _3) }
};

const _: () = { use gate::oidc::Claim as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, value: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use gate::oidc::Extra as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: String, value: gate::expression::Expression }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use gate::oidc::Source as T_;
    fn claim(_0: &str, _1: &str) -> T_ { T_::claim(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_::Claim { name: String, prefix: String }, T_::Expression { 0: gate::expression::Expression }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use gate::signer as T_;
    const _: () = { use gate::signer::{Signer}; };
};

const _: () = { use gate::signer::Signer as T_;
    fn algorithm(_0: &T_) -> &'static str { T_::algorithm(_0) }
    fn from_pem(_0: &[u8]) -> Result<T_, String> { T_::from_pem(_0) }
    fn public_key<'this>(_0: &'this T_) -> &'this gate::key::PublicKey { T_::public_key(_0) }
    fn sign(_0: &T_, _1: &[u8]) -> Option<Vec<u8>> { T_::sign(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use gate::token_file as T_;
    const _: () = { use gate::token_file::{TokenFile}; };
};

const _: () = { use gate::token_file::TokenFile as T_;
    fn read(_0: &str) -> Result<T_, String> { T_::read(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
    fn user<'this>(_0: &'this T_, _1: &str) -> Option<&'this gate::User> { T_::user(_0, _1) }
};

const _: () = { use gate::abac as T_;
    const _: () = { use gate::abac::{Attributes, Policies, Policy}; };
};

const _: () = { use gate::abac::Attributes as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { verb: &'a str, api_group: &'a str, resource: &'a str, namespace: &'a str, path: &'a str }]) }
};

const _: () = { use gate::abac::Policies as T_;
    fn allow(_0: &T_, _1: &gate::User, _2: &gate::abac::Attributes<'_>) -> bool { T_::allow(_0, _1, _2) }
};

const _: () = { use gate::distributed as T_;
    const _: () = { use gate::distributed::{ClaimSource, claim_source}; };
    fn claim_source(_0: &json::Value, _1: &str) -> Result<Option<gate::distributed::ClaimSource>, String> { T_::claim_source(_0, _1) }
};

const _: () = { use gate::distributed::ClaimSource as T_;
    fn members_(value: &T_) { members!(value, [T_ { url: String, access_token: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use gate::kubeconfig as T_;
    const _: () = { use gate::kubeconfig::{Credentials, Endpoint, ReadFile, credentials, read}; };
    fn credentials(_0: &json::Value, _1: gate::kubeconfig::ReadFile<'_>) -> Result<gate::kubeconfig::Credentials, String> { T_::credentials(_0, _1) }
};

const _: () = { use gate::kubeconfig::Credentials as T_;
    fn members_(value: &T_) { members!(value, [T_ { certificate: Vec<u8>, key: Vec<u8>, authorization: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use gate::token_file::TokenFile as T_;
    fn warnings<'this>(_0: &'this T_) -> &'this [String] { T_::warnings(_0) }
};
