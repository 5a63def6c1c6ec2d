//! The ImagePolicyWebhook plugin: a backend decides on a pod's images through an `ImageReview`.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use mainstay_access::authz::configuration;
use mainstay_json::{Value, json};
use mainstay_kube_base::webhook::{DecisionCache, Reviewer};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_request::Lock;
use mainstay_runtime::timer;

use super::super::attempt::WriteRequest;

/// The request timeout, as in kube-apiserver.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Only annotations that contain this are sent to the backend.
const ANNOTATIONS: &str = ".image-policy.k8s.io/";
const AUDITED: &str = "imagepolicywebhook.image-policy.k8s.io";

/// A review's status and its expiry.
#[derive(Clone)]
struct CachedReview {
    status: Value,
    until_ms: u64,
}

/// The backend, and a cache of its responses that all cores share.
#[derive(Clone)]
pub(crate) struct ImagePolicy {
    server: Reviewer,
    allowed_for: Duration,
    refused_for: Duration,
    /// `defaultAllow`: admit the pod when the backend fails.
    fails_open: bool,
    cache: Arc<Lock<DecisionCache<CachedReview>>>,
}

impl std::fmt::Debug for ImagePolicy {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("ImagePolicy").field("server", &self.server).finish_non_exhaustive()
    }
}

/// Reads a duration from the configuration: 0 selects the default, -1 means zero.
fn duration(
    config: &Value,
    name: &str,
    unit: Duration,
    default: Duration,
    longest: Duration,
) -> Result<Duration, String> {
    let given = config[name].as_i64().unwrap_or(0);
    let time = match given {
        0 => return Ok(default),
        -1 => return Ok(Duration::ZERO),
        _ => u32::try_from(given).ok().and_then(|given| unit.checked_mul(given)),
    };
    time.filter(|time| *time <= longest)
        .ok_or_else(|| format!("imagePolicy.{name}: must be -1, 0, or at most {longest:?}"))
}

impl ImagePolicy {
    pub(in super::super) fn read(document: &Object) -> Result<Option<ImagePolicy>, String> {
        const MILLISECOND: Duration = Duration::from_millis(1);
        const SECOND: Duration = Duration::from_secs(1);
        const MINUTE: Duration = Duration::from_secs(60);
        let config = &document.get("imagePolicy").cloned().unwrap_or_default();
        let kubeconfig = config["kubeConfigFile"].as_str().unwrap_or("");
        if kubeconfig.is_empty() {
            return Err("imagePolicy.kubeConfigFile: must name a kubeconfig".to_owned());
        }
        let pause = duration(config, "retryBackoff", MILLISECOND, MILLISECOND * 500, MINUTE * 5)?;
        let server = configuration::reviewer(Path::new(kubeconfig), TIMEOUT)
            .map_err(|reason| format!("imagePolicy.kubeConfigFile: {reason}"))?;
        Ok(Some(ImagePolicy {
            server: server.with_first_delay(pause),
            allowed_for: duration(config, "allowTTL", SECOND, MINUTE * 5, MINUTE * 30)?,
            refused_for: duration(config, "denyTTL", SECOND, SECOND * 30, MINUTE * 30)?,
            fails_open: config["defaultAllow"] == true,
            cache: Arc::new(Lock::new(DecisionCache::new(
                "image_reviews",
                mainstay_access::limits::WEBHOOK_DECISION_BYTES,
            ))),
        }))
    }

    fn cached(&self, key: &str) -> Option<Value> {
        let mut cache = self.cache.lock();
        let review = cache.get(key)?;
        (timer::monotonic_ms() < review.until_ms).then_some(review.status)
    }

    fn remember(&self, key: &str, status: &Value) {
        let counts_for =
            if status["allowed"] == true { self.allowed_for } else { self.refused_for };
        let until_ms = timer::monotonic_ms() + counts_for.as_millis() as u64;
        let review = CachedReview { status: status.clone(), until_ms };
        self.cache.lock().put(key, review);
    }
}

/// The review's spec. For the `ephemeralcontainers` subresource it lists only those containers.
fn spec(pod: &Object, namespace: &str, of_ephemeral: bool) -> Value {
    let lists: &[&str] =
        if of_ephemeral { &["ephemeralContainers"] } else { &["containers", "initContainers"] };
    let images = lists.iter().flat_map(|list| object::list_at(pod, &["spec", list]));
    let images: Vec<Value> = images.map(|one| json!({"image": one["image"]})).collect();
    let mut spec = json!({"containers": images, "namespace": namespace});
    let annotations = object::at(pod, &["metadata", "annotations"]).and_then(Value::as_object);
    let annotations =
        annotations.into_iter().flatten().filter(|(key, _)| key.contains(ANNOTATIONS));
    for (key, value) in annotations {
        spec["annotations"][key] = value.clone();
    }
    spec
}

pub(in super::super) async fn check(
    attempt: WriteRequest<'_>,
    pod: &Object,
) -> Result<(), ApiError> {
    let of_ephemeral = attempt.is_subresource("", "pods", "ephemeralcontainers");
    let Some(policy) = attempt.settings.image_policy.as_ref() else { return Ok(()) };
    if !of_ephemeral && !attempt.is_resource("", "pods") {
        return Ok(());
    }
    let spec = spec(pod, &attempt.target.namespace, of_ephemeral);
    let key = spec.to_string();
    let notes = &attempt.context.warnings;
    let status = match policy.cached(&key) {
        Some(status) => status,
        None => {
            let review = json!({
                "apiVersion": "imagepolicy.k8s.io/v1alpha1", "kind": "ImageReview",
                "metadata": {}, "spec": spec, "status": {"allowed": false},
            });
            match policy.server.review(&attempt.admission.network.http().direct, &review).await {
                Ok(response) => {
                    policy.remember(&key, &response["status"]);
                    response["status"].clone()
                }
                Err(_) if policy.fails_open => {
                    notes.annotate(format!("{AUDITED}/failed-open"), "true");
                    return Ok(());
                }
                Err(cause) => return Err(attempt.forbidden(pod, &cause)),
            }
        }
    };
    for (key, value) in status["auditAnnotations"].as_object().into_iter().flatten() {
        notes.annotate(format!("{AUDITED}/{key}"), value.as_str().unwrap_or(""));
    }
    match (status["allowed"] == true, status["reason"].as_str().unwrap_or("")) {
        (true, _) => Ok(()),
        (false, "") => {
            Err(attempt.forbidden(pod, "one or more images rejected by webhook backend"))
        }
        (false, reason) => {
            let cause = format!("image policy webhook backend denied one or more images: {reason}");
            Err(attempt.forbidden(pod, &cause))
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn review_has_images_and_policy_annotations() {
        let pod = into_object(json!({
            "metadata": {"annotations": {"a": "b", "my.image-policy.k8s.io/ticket": "1"}},
            "spec": {
                "containers": [{"name": "a", "image": "one"}],
                "initContainers": [{"name": "b", "image": "two"}],
                "ephemeralContainers": [{"name": "c", "image": "three"}],
            },
        }));
        let annotations = json!({"my.image-policy.k8s.io/ticket": "1"});
        let expected = json!({
            "containers": [{"image": "one"}, {"image": "two"}],
            "namespace": "n", "annotations": annotations,
        });
        assert_eq!(spec(&pod, "n", false), expected);
        assert_eq!(spec(&pod, "n", true)["containers"], json!([{"image": "three"}]));
    }

    #[test]
    fn times_are_bounded() {
        let second = Duration::from_secs(1);
        for (given, expected) in
            [(0, Ok(30)), (-1, Ok(0)), (5, Ok(5)), (60, Ok(60)), (61, Err(())), (-2, Err(()))]
        {
            let config = json!({"denyTTL": given});
            let found = duration(&config, "denyTTL", second, 30 * second, 60 * second);
            assert_eq!(found.map(|time| time.as_secs()).map_err(drop), expected, "{given}");
        }
    }
}
