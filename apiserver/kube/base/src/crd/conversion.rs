//! Conversion webhooks (`spec.conversion.strategy: Webhook`): builds the ConversionReview and
//! validates the response.

mod webhook;

use std::time::Duration;

use mainstay_json::{Value, json};
use mainstay_machinery::metadata;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, FieldError, quoted};
use mainstay_runtime::timing::{self, Stage};

use crate::webhook::Network;

pub use self::webhook::Conversion;

/// The timeout of a webhook call.
const TIMEOUT: Duration = Duration::from_secs(30);

impl Conversion {
    /// Converts objects to `api_version`. None of them may have that version already.
    pub async fn call(
        &self,
        network: &dyn Network,
        objects: Vec<Object>,
        api_version: &str,
    ) -> Result<Vec<Object>, ApiError> {
        let Some(first) = objects.first() else { return Ok(objects) };
        let failed = |detail: &str| {
            let kind = group_version_kind(first);
            ApiError::internal(format!("conversion webhook for {kind} {detail}"))
        };
        let Some(version) = self.review else {
            return Err(ApiError::internal("no supported conversion review versions"));
        };
        let mut uid = network.random().uuid();
        let mut review = json!({
            "kind": "ConversionReview", "apiVersion": version,
            "request": {"uid": uid, "desiredAPIVersion": api_version},
        });
        review["request"]["objects"] = objects.iter().cloned().map(Value::Object).collect();
        let stage = timing::enter(Stage::ConversionWebhook);
        let reply = self.client.post(network, (&review, &mut uid), TIMEOUT, false).await;
        drop(stage);
        let reply = reply.map_err(|detail| failed(&format!("failed: {detail}")))?;
        let converted = converted_objects(version, &uid, reply)
            .map_err(|detail| failed(&format!("failed: {detail}")))?;
        if converted.len() != objects.len() {
            let found = converted.len();
            let expected = objects.len();
            return Err(failed(&format!("returned {found} objects, expected {expected}")));
        }
        let pairs = objects.iter().zip(converted).enumerate();
        pairs
            .map(|(index, (original, converted))| {
                checked(original, converted, api_version)
                    .map_err(|wrong| failed(&wrong.text(index, objects.len())))
            })
            .collect()
    }
}

/// Why a converted object is rejected.
#[derive(Debug, PartialEq, Eq)]
enum InvalidConversion {
    Version(String),
    Identity(String),
    Metadata(String),
}

impl InvalidConversion {
    /// Upstream words the error differently for a single object and for a list.
    fn text(&self, index: usize, count: usize) -> String {
        match (self, count) {
            (InvalidConversion::Version(detail), 1) => {
                format!("returned invalid object at index 0: {detail}")
            }
            (InvalidConversion::Identity(detail), 1) => {
                format!("returned invalid object: {detail}")
            }
            (InvalidConversion::Metadata(detail), 1) => {
                format!("returned invalid metadata: {detail}")
            }
            (InvalidConversion::Metadata(detail), _) => {
                format!("returned invalid metadata in object at index {index}: {detail}")
            }
            (InvalidConversion::Version(detail) | InvalidConversion::Identity(detail), _) => {
                format!("returned invalid converted object at index {index}: {detail}")
            }
        }
    }
}

/// `example.com/v1, Kind=Thing`
fn group_version_kind(object: &Object) -> String {
    format!("{}, Kind={}", object::text(object, "apiVersion"), object::text(object, "kind"))
}

/// Extracts the converted objects from a response, or the reason for its failure.
fn converted_objects(version: &str, uid: &str, review: Value) -> Result<Vec<Value>, String> {
    let text = |field: &str| review.get(field).and_then(Value::as_str).unwrap_or("");
    let is_strict = version.ends_with("/v1");
    if is_strict && (text("apiVersion"), text("kind")) != (version, "ConversionReview") {
        let (group, found) =
            text("apiVersion").rsplit_once('/').unwrap_or(("", text("apiVersion")));
        return Err(format!(
            "expected webhook response of {version}, Kind=ConversionReview, got {group}/{found}, Kind={}",
            text("kind")
        ));
    }
    let Some(response) = review.get("response").and_then(Value::as_object) else {
        return Err("no response provided".to_owned());
    };
    let own = object::text(response, "uid");
    if is_strict && own != uid {
        return Err(format!("expected response.uid={}, got {}", quoted(uid), quoted(own)));
    }
    let status = object::text_at(response, &["result", "status"]);
    if status != "Success" {
        return Err(match object::text_at(response, &["result", "message"]) {
            "" => format!("response.result.status was '{status}', not 'Success'"),
            message => message.to_owned(),
        });
    }
    Ok(object::list(response, "convertedObjects").to_vec())
}

/// Checks that a converted object keeps its identity, and restores all metadata except labels and
/// annotations.
fn checked(
    original: &Object,
    converted: Value,
    api_version: &str,
) -> Result<Object, InvalidConversion> {
    let Value::Object(mut converted) = converted else {
        return Err(InvalidConversion::Identity("it is not an object".to_owned()));
    };
    let expected_text = object::text(original, "kind");
    let found = object::text(&converted, "kind");
    let version = object::text(&converted, "apiVersion");
    if version != api_version {
        let detail = format!("invalid groupVersion (expected {api_version}, received {version})");
        return Err(InvalidConversion::Version(detail));
    }
    if expected_text != found {
        return Err(InvalidConversion::Version(format!(
            "invalid kind (expected {expected_text}, received {found})"
        )));
    }
    let empty = Object::new();
    let metadata = object::metadata(&converted).unwrap_or(&empty);
    for (label, field) in [("name", "name"), ("namespace", "namespace"), ("UID", "uid")] {
        let expected_text = object::meta_text(original, field);
        let found = object::text(metadata, field);
        if expected_text != found {
            let detail = format!("must have the same {label}: {expected_text} != {found}");
            return Err(InvalidConversion::Identity(detail));
        }
    }
    let mut restored = object::metadata(original).cloned().unwrap_or_default();
    for field in ["labels", "annotations"] {
        let given = texts(metadata, field).map_err(InvalidConversion::Metadata)?;
        match given {
            None => drop(restored.remove(field)),
            Some(given) => {
                if restored.get(field).and_then(Value::as_object) != Some(given) {
                    check_texts(field, given).map_err(InvalidConversion::Metadata)?;
                }
                restored.insert(field, Value::Object(given.clone()));
            }
        }
    }
    converted.insert("metadata", Value::Object(restored));
    Ok(converted)
}

/// The labels or annotations, checked to be a map of strings.
fn texts<'a>(metadata: &'a Object, field: &str) -> Result<Option<&'a Object>, String> {
    let given = match metadata.get(field) {
        None | Some(Value::Null) => return Ok(None),
        Some(Value::Object(given)) => given,
        Some(_) => {
            return Err(format!("invalid metadata.{field} in converted object: it must be a map"));
        }
    };
    match given.iter().find(|(_, value)| !value.is_string()) {
        None => Ok(Some(given)),
        Some((key, _)) => {
            Err(format!("metadata.{field}[{key}] must be a string in converted object"))
        }
    }
}

fn check_texts(field: &str, given: &Object) -> Result<(), String> {
    let errors: Vec<FieldError> = match field {
        "labels" => metadata::labels(Some(given), "metadata.labels"),
        _ => metadata::annotations(Some(given)),
    };
    let texts: Vec<String> =
        errors.iter().map(|error| format!("{}: {}", error.field, error.message())).collect();
    match texts.as_slice() {
        [] => Ok(()),
        [one] => Err(one.clone()),
        many => Err(format!("[{}]", many.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn identity_is_kept_and_labels_may_change() {
        let original = into_object(json!({
            "kind": "Thing", "apiVersion": "a/v1",
            "metadata": {"name": "n", "uid": "u", "generation": 2, "labels": {"a": "1"}},
        }));
        let converted = |more: Value| {
            let mut metadata = into_object(json!({"name": "n", "uid": "u"}));
            metadata.extend(into_object(more));
            json!({"kind": "Thing", "apiVersion": "a/v2", "metadata": metadata, "new": 1})
        };
        let kept =
            checked(&original, converted(json!({"labels": {"b": "2"}, "generation": 9})), "a/v2");
        let expected = json!({"name": "n", "uid": "u", "generation": 2, "labels": {"b": "2"}});
        assert_eq!(kept.unwrap()["metadata"], expected);
        for (more, detail) in [
            (
                json!({"name": "x"}),
                InvalidConversion::Identity("must have the same name: n != x".to_owned()),
            ),
            (
                json!({"uid": "x"}),
                InvalidConversion::Identity("must have the same UID: u != x".to_owned()),
            ),
            (
                json!({"labels": {"a": 1}}),
                InvalidConversion::Metadata(
                    "metadata.labels[a] must be a string in converted object".to_owned(),
                ),
            ),
        ] {
            assert_eq!(checked(&original, converted(more), "a/v2").unwrap_err(), detail);
        }
        let wrong = checked(&original, converted(json!({})), "a/v3").unwrap_err();
        let detail = "invalid groupVersion (expected a/v3, received a/v2)";
        assert_eq!(wrong, InvalidConversion::Version(detail.to_owned()));
        assert_eq!(wrong.text(0, 1), format!("returned invalid object at index 0: {detail}"));
    }

    #[test]
    fn response_must_report_success() {
        let review = |response: Value| {
            json!({
                "kind": "ConversionReview", "apiVersion": "apiextensions.k8s.io/v1",
                "response": response,
            })
        };
        let read = |response| converted_objects("apiextensions.k8s.io/v1", "u", review(response));
        for (response, detail) in [
            (json!(null), "no response provided"),
            (json!({"uid": "x"}), "expected response.uid=\"u\", got \"x\""),
            (json!({"uid": "u"}), "response.result.status was '', not 'Success'"),
            (json!({"uid": "u", "result": {"status": "Failure", "message": "no"}}), "no"),
        ] {
            assert_eq!(read(response).unwrap_err(), detail);
        }
        let good = json!({"uid": "u", "result": {"status": "Success"}, "convertedObjects": [1]});
        assert_eq!(read(good).unwrap(), [json!(1)]);
    }
}
