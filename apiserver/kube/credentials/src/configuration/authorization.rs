//! `AuthorizationConfiguration`: the authorizer chain.

use std::path::PathBuf;
use std::time::Duration;

use mainstay_json::Value;
use serde::Deserialize;

use super::problem::Problems;
use crate::expression::{Condition, Subject};
use crate::user::is_subdomain;

const TYPES: [&str; 6] = ["ABAC", "AlwaysAllow", "AlwaysDeny", "Node", "RBAC", "Webhook"];
const VERSIONS: [&str; 2] = ["v1", "v1beta1"];
const CONDITIONS_MAX: usize = 64;
/// The maximum webhook timeout.
const TIMEOUT_MAX: Duration = Duration::from_secs(30);

/// One authorizer in the chain.
#[derive(Debug, PartialEq)]
pub struct Authorizer {
    pub name: String,
    pub kind: Kind,
}

#[derive(Debug, PartialEq)]
pub enum Kind {
    Node,
    Rbac,
    Abac,
    AlwaysAllow,
    AlwaysDeny,
    Webhook(Box<Webhook>),
}

/// An authorization webhook.
#[derive(Debug, PartialEq)]
pub struct Webhook {
    pub kubeconfig: PathBuf,
    /// The SubjectAccessReview version: `v1` or `v1beta1`.
    pub version: String,
    pub timeout: Duration,
    /// How long approvals and denials are cached. Zero disables caching.
    pub allowed_for: Duration,
    pub refused_for: Duration,
    /// Whether a failed call denies the request instead of passing it to the next authorizer.
    pub refuses_on_failure: bool,
    /// The webhook is called only if all conditions hold.
    pub conditions: Vec<Condition>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Document {
    #[serde(default)]
    authorizers: Vec<Entry>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Entry {
    #[serde(rename = "type", default)]
    kind: String,
    #[serde(default)]
    name: String,
    webhook: Option<WebhookFields>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct WebhookFields {
    #[serde(rename = "authorizedTTL")]
    authorized_ttl: Option<String>,
    cache_authorized_requests: Option<bool>,
    #[serde(rename = "unauthorizedTTL")]
    unauthorized_ttl: Option<String>,
    cache_unauthorized_requests: Option<bool>,
    timeout: Option<String>,
    subject_access_review_version: String,
    match_condition_subject_access_review_version: String,
    failure_policy: String,
    connection_info: Connection,
    match_conditions: Vec<MatchCondition>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct Connection {
    #[serde(rename = "type")]
    kind: String,
    kube_config_file: Option<String>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct MatchCondition {
    expression: String,
}

/// Parses a duration in Go's syntax.
pub type ParseDuration = fn(&str) -> Result<Duration, String>;

/// Parses and validates a document, and returns its authorizers in order.
pub fn read(document: &Value, parse: ParseDuration) -> Result<Vec<Authorizer>, String> {
    let document: Document = super::decode(document, "AuthorizationConfiguration")?;
    let mut problems = Problems::default();
    if document.authorizers.is_empty() {
        problems.required("authorizers", "at least one authorization mode must be defined");
    }
    let mut known: Vec<Authorizer> = Vec::new();
    let mut types: Vec<String> = Vec::new();
    for (at, entry) in document.authorizers.into_iter().enumerate() {
        let field = |name: &str| format!("authorizers[{at}].{name}");
        if entry.kind.is_empty() {
            problems.required(&field("type"), "");
            continue;
        }
        if !TYPES.contains(&entry.kind.as_str()) {
            problems.not_supported(&field("type"), &entry.kind, &TYPES);
            continue;
        }
        if types.contains(&entry.kind) && entry.kind != "Webhook" {
            problems.duplicate(&field("type"), &entry.kind);
            continue;
        }
        types.push(entry.kind.clone());
        check_name(&mut problems, &field("name"), &entry, &known);
        let kind = match entry.kind.as_str() {
            "Webhook" => match entry.webhook {
                Some(webhook) => read_webhook(&mut problems, at, webhook, parse),
                None => {
                    problems.required(&field("webhook"), "required when type=Webhook");
                    continue;
                }
            },
            _ if entry.webhook.is_some() => {
                let reason = "may only be specified when type=Webhook";
                problems.invalid(&field("webhook"), "non-null", reason);
                continue;
            }
            "Node" => Kind::Node,
            "RBAC" => Kind::Rbac,
            "ABAC" => Kind::Abac,
            "AlwaysAllow" => Kind::AlwaysAllow,
            _ => Kind::AlwaysDeny,
        };
        known.push(Authorizer { name: entry.name, kind });
    }
    problems.into_result()?;
    Ok(known)
}

fn check_name(problems: &mut Problems, field: &str, entry: &Entry, known: &[Authorizer]) {
    let name = &entry.name;
    let own = entry.kind.to_lowercase();
    if name.is_empty() {
        problems.required(field, "");
    } else if known.iter().any(|known| known.name == *name) {
        problems.duplicate(field, name);
    } else if !is_subdomain(name) {
        problems.invalid(field, name, "authorizer name is invalid");
    } else if entry.kind != "Webhook" && *name != own {
        problems
            .other(format!("expected name {own} for authorizer {} instead of {name}", entry.kind));
    }
}

fn read_webhook(
    problems: &mut Problems,
    at: usize,
    fields: WebhookFields,
    parse: ParseDuration,
) -> Kind {
    let field = |name: &str| format!("authorizers[{at}].{name}");
    let mut time = |name: &str, text: &Option<String>, default: Option<Duration>| {
        let given = match text {
            None => default,
            Some(text) => match parse(text) {
                Ok(duration) => Some(duration).filter(|given| !given.is_zero()).or(default),
                Err(reason) => {
                    problems.invalid(&field(name), text, &reason);
                    return Duration::ZERO;
                }
            },
        };
        if given.is_none() {
            problems.required(&field(name), "");
        }
        given.unwrap_or_default()
    };
    let allowed_for = time("authorizedTTL", &fields.authorized_ttl, Some(Duration::from_secs(300)));
    let refused_for =
        time("unauthorizedTTL", &fields.unauthorized_ttl, Some(Duration::from_secs(30)));
    let timeout = time("timeout", &fields.timeout, None);
    if timeout > TIMEOUT_MAX {
        let given = fields.timeout.as_deref().unwrap_or("");
        problems.invalid(&field("timeout"), given, "must be > 0s and <= 30s");
    }
    let mut choice = |name: &str, value: &str, known: &[&str]| {
        if value.is_empty() {
            problems.required(&field(name), "");
        } else if !known.contains(&value) {
            problems.not_supported(&field(name), value, known);
        }
    };
    choice("subjectAccessReviewVersion", &fields.subject_access_review_version, &VERSIONS);
    choice("failurePolicy", &fields.failure_policy, &["NoOpinion", "Deny"]);
    let of_conditions = fields.match_condition_subject_access_review_version.as_str();
    if of_conditions.is_empty() && !fields.match_conditions.is_empty() {
        let reason = "required if match conditions are specified";
        problems.required(&field("matchConditionSubjectAccessReviewVersion"), reason);
    } else if !["", "v1"].contains(&of_conditions) {
        let name = field("matchConditionSubjectAccessReviewVersion");
        problems.not_supported(&name, of_conditions, &["v1"]);
    }
    let kubeconfig = read_connection(problems, &field("connectionInfo"), fields.connection_info);
    let conditions = read_conditions(problems, &field("matchConditions"), &fields.match_conditions);
    let cache_ttl =
        |enabled: Option<bool>, time| if enabled == Some(false) { Duration::ZERO } else { time };
    Kind::Webhook(Box::new(Webhook {
        kubeconfig,
        version: fields.subject_access_review_version,
        timeout,
        allowed_for: cache_ttl(fields.cache_authorized_requests, allowed_for),
        refused_for: cache_ttl(fields.cache_unauthorized_requests, refused_for),
        refuses_on_failure: fields.failure_policy == "Deny",
        conditions,
    }))
}

fn read_connection(problems: &mut Problems, field: &str, connection: Connection) -> PathBuf {
    let kind = format!("{field}.type");
    let file = format!("{field}.kubeConfigFile");
    let path = PathBuf::from(connection.kube_config_file.unwrap_or_default());
    match connection.kind.as_str() {
        "" => problems.required(&kind, ""),
        "KubeConfigFile" if path.as_os_str().is_empty() => problems.required(&file, ""),
        "KubeConfigFile" if !path.is_absolute() => {
            problems.invalid(&file, &path.to_string_lossy(), "must be an absolute path");
        }
        "KubeConfigFile" => {}
        "InClusterConfig" => {
            problems.invalid(&kind, "InClusterConfig", "this server does not run in a cluster");
        }
        other => problems.not_supported(&kind, other, &["InClusterConfig", "KubeConfigFile"]),
    }
    path
}

fn read_conditions(
    problems: &mut Problems,
    field: &str,
    conditions: &[MatchCondition],
) -> Vec<Condition> {
    if conditions.len() > CONDITIONS_MAX {
        problems.too_many(field, conditions.len(), CONDITIONS_MAX);
        return Vec::new();
    }
    let mut known: Vec<Condition> = Vec::new();
    for (at, MatchCondition { expression }) in conditions.iter().enumerate() {
        let field = format!("{field}[{at}].expression");
        if expression.trim().is_empty() {
            problems.required(&field, "");
        } else if known.iter().any(|known| known.source() == expression) {
            problems.duplicate(&field, expression);
        } else {
            match Condition::new(expression, "", Subject::Access) {
                Ok(condition) => known.push(condition),
                Err(reason) => problems.invalid(&field, expression, &reason),
            }
        }
    }
    known
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn seconds(text: &str) -> Result<Duration, String> {
        let number = text.strip_suffix('s').and_then(|number| number.parse().ok());
        number.map(Duration::from_secs).ok_or_else(|| "no duration".to_owned())
    }

    fn webhook() -> Value {
        json!({
            "type": "Webhook", "name": "w", "webhook": {
                "timeout": "3s", "subjectAccessReviewVersion": "v1", "failurePolicy": "Deny",
                "matchConditionSubjectAccessReviewVersion": "v1",
                "connectionInfo": {"type": "KubeConfigFile", "kubeConfigFile": "/w"},
                "matchConditions": [{"expression": "request.user != 'system:admin'"}],
            },
        })
    }

    fn read_all(authorizers: Value) -> Result<Vec<Authorizer>, String> {
        let document = json!({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthorizationConfiguration",
            "authorizers": authorizers,
        });
        read(&document, seconds)
    }

    #[test]
    fn authorizers_keep_their_order() {
        let read = read_all(json!([webhook(), {"type": "RBAC", "name": "rbac"}])).expect("good");
        assert_eq!(read[1].kind, Kind::Rbac);
        let Kind::Webhook(webhook) = &read[0].kind else { panic!("a webhook") };
        assert_eq!(webhook.timeout, Duration::from_secs(3));
        assert_eq!(webhook.allowed_for, Duration::from_secs(300));
        assert_eq!(webhook.refused_for, Duration::from_secs(30));
        assert!(webhook.refuses_on_failure);
        assert_eq!(webhook.conditions.len(), 1);
    }

    #[test]
    fn errors_name_the_field() {
        let changed = |path: &str, value: Value| {
            let mut webhook = webhook();
            *webhook.pointer_mut(path).expect(path) = value;
            json!([webhook])
        };
        for (authorizers, expected) in [
            (json!([]), "authorizers: Required value: at least one authorization mode"),
            (json!([{"name": "x"}]), "authorizers[0].type: Required value"),
            (json!([{"type": "X"}]), "authorizers[0].type: Unsupported value: \"X\""),
            (json!([{"type": "RBAC", "name": "x"}]), "expected name rbac for authorizer RBAC"),
            (
                json!([{"type": "Node", "name": "node"}, {"type": "Node", "name": "node"}]),
                "authorizers[1].type: Duplicate value: \"Node\"",
            ),
            (json!([webhook(), webhook()]), "authorizers[1].name: Duplicate value: \"w\""),
            (json!([{"type": "Webhook", "name": "w"}]), "required when type=Webhook"),
            (json!([{"type": "RBAC", "name": "rbac", "x": 1}]), "strict decoding error"),
            (changed("/webhook/timeout", json!("31s")), "must be > 0s and <= 30s"),
            (changed("/webhook/failurePolicy", json!("Fail")), "\"NoOpinion\", \"Deny\""),
            (
                changed("/webhook/connectionInfo/kubeConfigFile", json!("w")),
                "must be an absolute path",
            ),
            (
                changed("/webhook/matchConditions/0/expression", json!("request.")),
                "authorizers[0].matchConditions[0].expression: Invalid value",
            ),
            (
                changed("/webhook/matchConditions/0/expression", json!("request.user")),
                "must evaluate to bool",
            ),
        ] {
            let error = read_all(authorizers.clone()).expect_err("a mistake");
            assert!(error.contains(expected), "{authorizers}: {error}, not {expected}");
        }
    }
}
