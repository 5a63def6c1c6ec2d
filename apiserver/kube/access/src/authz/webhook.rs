//! The webhook authorizer, which sends a `SubjectAccessReview`.

use std::time::Duration;

use mainstay_credentials::User;
use mainstay_credentials::expression::{Condition, all_hold};
use mainstay_json::{Value, json};
use mainstay_kube_base::webhook::Reviewer;
use mainstay_machinery::request::field_selector::FieldSelector;
use mainstay_machinery::request::label_selector::LabelSelector;
use mainstay_net::metrics::{Counter, Histogram, REGISTRY};
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};

use super::authorizers::{Decision, Verdict};
use super::{Attributes, Authorization, metrics, user_info};

/// Larger reviews are not cached, so that clients cannot fill memory with them.
const MAX_CACHE_KEY_BYTES: usize = 10_000;

static EVALUATIONS: Counter<2> = Counter::new(
    &REGISTRY,
    "apiserver_authorization_webhook_evaluations_total",
    "Calls of authorization webhooks.",
    &["name", "result"],
);
static FAILED_OPEN: Counter<2> = Counter::new(
    &REGISTRY,
    "apiserver_authorization_webhook_evaluations_fail_open_total",
    "Failed calls after which the next authorizer decided.",
    &["name", "result"],
);
static DURATION: Histogram<2> = Histogram::new(
    &REGISTRY,
    "apiserver_authorization_webhook_duration_seconds",
    "Seconds that calls of authorization webhooks took, with their retries.",
    &["name", "result"],
    &[0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0],
);

/// An authorization webhook.
#[derive(Debug)]
pub struct Webhook {
    pub name: String,
    pub reviewer: Reviewer,
    /// The review's version: `v1` or `v1beta1`.
    pub version: String,
    /// How long allowed and denied decisions are cached; zero disables the cache.
    pub allowed_for: Duration,
    pub refused_for: Duration,
    /// The verdict when the call fails.
    pub on_failure: Verdict,
    /// The webhook is called only if all conditions are true.
    pub conditions: Vec<Condition>,
}

/// A decision and its expiry.
#[derive(Debug, Clone)]
pub(super) struct CachedDecision {
    decision: Decision,
    until_ms: u64,
}

impl Webhook {
    pub(super) async fn decide(
        &self,
        authorization: &Authorization,
        user: &User,
        request: &Attributes<'_>,
    ) -> Decision {
        let _stage = timing::enter(Stage::Authorization);
        let failed =
            |error: String| Decision { verdict: self.on_failure, reason: String::new(), error };
        let spec = spec(user, request);
        match all_hold(&self.conditions, &spec) {
            Ok(true) => {}
            Ok(false) => {
                metrics::EXCLUSIONS.add([&self.name, "Webhook"], 1);
                return Decision::no_opinion("");
            }
            Err(error) => {
                metrics::CONDITION_ERRORS.add([&self.name, "Webhook"], 1);
                return failed(error);
            }
        }
        let key = format!("{} {spec}", self.name);
        let cache = &authorization.authorizers.webhook_cache;
        let known = cache.borrow_mut().get(&key);
        if let Some(cached) = known.filter(|cached| timer::monotonic_ms() < cached.until_ms) {
            return cached.decision;
        }
        let review = json!({
            "apiVersion": format!("authorization.k8s.io/{}", self.version),
            "kind": "SubjectAccessReview", "metadata": {}, "spec": in_version(spec, &self.version),
        });
        let begun_us = timer::monotonic_us();
        let result = self.reviewer.call(&authorization.http, &review).await;
        let outcome = match &result {
            Ok(_) => "success",
            Err(error) if error.is_timeout => "timeout",
            Err(_) => "error",
        };
        let labels = [self.name.as_str(), outcome];
        EVALUATIONS.add(labels, 1);
        DURATION.observe(labels, timer::monotonic_us().saturating_sub(begun_us) as f64 / 1e6);
        let response = match result {
            Ok(response) => response,
            Err(error) => {
                if self.on_failure == Verdict::NoOpinion {
                    FAILED_OPEN.add(labels, 1);
                }
                return failed(error.reason);
            }
        };
        let decision = read(&response["status"]);
        let ttl = if decision.is_allowed() { self.allowed_for } else { self.refused_for };
        if !ttl.is_zero() && key.len() < MAX_CACHE_KEY_BYTES {
            let milliseconds = u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX);
            let until_ms = timer::monotonic_ms().saturating_add(milliseconds);
            cache.borrow_mut().put(&key, CachedDecision { decision: decision.clone(), until_ms });
        }
        decision
    }
}

fn read(status: &Value) -> Decision {
    let reason = status["reason"].as_str().unwrap_or("").to_owned();
    let (verdict, error) = match (status["allowed"] == true, status["denied"] == true) {
        (true, true) => {
            (Verdict::Deny, "webhook subject access review returned both allow and deny response")
        }
        (_, true) => (Verdict::Deny, ""),
        (true, _) => (Verdict::Allow, ""),
        _ => (Verdict::NoOpinion, ""),
    };
    Decision { verdict, reason, error: error.to_owned() }
}

/// The review's spec in version `v1`.
fn spec(user: &User, request: &Attributes<'_>) -> Value {
    let mut spec = user_info::user_info(user);
    let name = spec["username"].take();
    if let Some(fields) = spec.as_object_mut() {
        fields.remove("username");
    }
    spec["user"] = name;
    if !request.path.is_empty() {
        spec["nonResourceAttributes"] = json!({"path": request.path, "verb": request.verb});
        return spec;
    }
    let labels = LabelSelector::parse(request.labels).unwrap_or_default().to_requirements();
    let mut attributes = json!({});
    for (name, value) in [
        ("namespace", request.namespace),
        ("verb", request.verb),
        ("group", request.group),
        ("version", request.version),
        ("resource", request.resource),
        ("subresource", request.subresource),
        ("name", request.name),
    ] {
        if !value.is_empty() {
            attributes[name] = value.into();
        }
    }
    for (name, requirements) in
        [("fieldSelector", fields(request.fields)), ("labelSelector", labels)]
    {
        if !requirements.is_empty() {
            attributes[name] = json!({"requirements": requirements});
        }
    }
    spec["resourceAttributes"] = attributes;
    spec
}

fn fields(selector: &str) -> Vec<Value> {
    let selector = FieldSelector::parse(selector).unwrap_or_default();
    let requirements = selector.requirements().iter();
    requirements
        .map(|one| {
            let operator = if one.equal { "In" } else { "NotIn" };
            json!({"key": one.field, "operator": operator, "values": [one.value]})
        })
        .collect()
}

/// v1beta1 names the groups field `group`.
fn in_version(mut spec: Value, version: &str) -> Value {
    if version == "v1beta1"
        && let Some(fields) = spec.as_object_mut()
        && let Some(groups) = fields.remove("groups")
    {
        fields.insert("group", groups);
    }
    spec
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn review_spec_has_the_attributes() {
        let user =
            User { name: "alice".to_owned(), groups: vec!["dev".to_owned()], ..User::default() };
        let request = Attributes {
            verb: "list",
            version: "v1",
            resource: "pods",
            namespace: "n",
            fields: "spec.nodeName=a",
            ..Attributes::default()
        };
        let expected = json!({
            "user": "alice", "groups": ["dev"], "resourceAttributes": {
                "namespace": "n", "verb": "list", "version": "v1", "resource": "pods",
                "fieldSelector": {"requirements": [
                    {"key": "spec.nodeName", "operator": "In", "values": ["a"]}]},
            },
        });
        let made = spec(&user, &request);
        assert_eq!(made, expected);
        assert_eq!(in_version(made, "v1beta1")["group"], json!(["dev"]));
        let path = Attributes { verb: "get", path: "/logs", ..Attributes::default() };
        assert_eq!(spec(&user, &path)["nonResourceAttributes"]["path"], "/logs");
    }

    #[test]
    fn responses_are_interpreted() {
        for (status, expected) in [
            (json!({"allowed": true}), Verdict::Allow),
            (json!({"allowed": false}), Verdict::NoOpinion),
            (json!({"allowed": false, "denied": true}), Verdict::Deny),
            (json!({"allowed": true, "denied": true}), Verdict::Deny),
            (Value::Null, Verdict::NoOpinion),
        ] {
            assert_eq!(read(&status).verdict, expected, "{status}");
        }
    }
}
