//! Conversion webhooks (`spec.conversion.strategy: Webhook`): builds the ConversionReview and
//! validates the response.

use std::time::Duration;

use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{ApiError, FieldError, quoted};
use mainstay_machinery::{metadata, object};

use crate::callout::Callee;
use crate::registry::Registry;

/// The timeout of a webhook call.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The conversion webhook of one CRD.
#[derive(Debug, Clone)]
pub struct Conversion {
    callee: Callee,
    /// The first `ConversionReview` version that both the webhook and this server support.
    review: Option<&'static str>,
}

impl Conversion {
    /// Reads the webhook of a CRD; `None` if its conversion strategy is not `Webhook`.
    pub fn read(definition: &Object) -> Option<Conversion> {
        let conversion = object::at(definition, &["spec", "conversion"])?.as_object()?;
        if object::text(conversion, "strategy") != "Webhook" {
            return None;
        }
        let webhook = object::map(conversion, "webhook")?;
        let versions = object::list(webhook, "conversionReviewVersions").iter();
        let review = versions.filter_map(Value::as_str).find_map(|version| match version {
            "v1" => Some("apiextensions.k8s.io/v1"),
            "v1beta1" => Some("apiextensions.k8s.io/v1beta1"),
            _ => None,
        });
        let config = object::map(webhook, "clientConfig").cloned().unwrap_or_default();
        Some(Conversion { callee: Callee::read(&config), review })
    }

    /// Converts objects to `api_version`. None of them may have that version already.
    pub async fn convert(
        &self,
        registry: &Registry,
        objects: Vec<Object>,
        api_version: &str,
    ) -> Result<Vec<Object>, ApiError> {
        let Some(first) = objects.first() else { return Ok(objects) };
        let failed = |why: &str| {
            let kind = shown_kind(first);
            ApiError::internal(format!("conversion webhook for {kind} {why}"))
        };
        let Some(version) = self.review else {
            return Err(ApiError::internal("no supported conversion review versions"));
        };
        let uid = registry.random.uuid();
        let review = json!({
            "kind": "ConversionReview", "apiVersion": version,
            "request": {"uid": uid, "desiredAPIVersion": api_version, "objects": objects},
        });
        let answer = self.callee.ask(registry, &review, TIMEOUT, false).await;
        let answer = answer.map_err(|why| failed(&format!("failed: {why}")))?;
        let converted = converted_objects(version, &uid, answer)
            .map_err(|why| failed(&format!("failed: {why}")))?;
        if converted.len() != objects.len() {
            let (found, expected) = (converted.len(), objects.len());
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
enum Wrong {
    Version(String),
    Identity(String),
    Metadata(String),
}

impl Wrong {
    /// Upstream words the error differently for a single object and for a list.
    fn text(&self, index: usize, count: usize) -> String {
        match (self, count) {
            (Wrong::Version(why), 1) => format!("returned invalid object at index 0: {why}"),
            (Wrong::Identity(why), 1) => format!("returned invalid object: {why}"),
            (Wrong::Metadata(why), 1) => format!("returned invalid metadata: {why}"),
            (Wrong::Metadata(why), _) => {
                format!("returned invalid metadata in object at index {index}: {why}")
            }
            (Wrong::Version(why) | Wrong::Identity(why), _) => {
                format!("returned invalid converted object at index {index}: {why}")
            }
        }
    }
}

/// `example.com/v1, Kind=Thing`
fn shown_kind(object: &Object) -> String {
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
fn checked(original: &Object, converted: Value, api_version: &str) -> Result<Object, Wrong> {
    let Value::Object(mut converted) = converted else {
        return Err(Wrong::Identity("it is no object".to_owned()));
    };
    let (wanted, found) = (object::text(original, "kind"), object::text(&converted, "kind"));
    let version = object::text(&converted, "apiVersion");
    if version != api_version {
        let why = format!("invalid groupVersion (expected {api_version}, received {version})");
        return Err(Wrong::Version(why));
    }
    if wanted != found {
        return Err(Wrong::Version(format!("invalid kind (expected {wanted}, received {found})")));
    }
    let empty = Object::new();
    let metadata = object::metadata(&converted).unwrap_or(&empty);
    for (shown, field) in [("name", "name"), ("namespace", "namespace"), ("UID", "uid")] {
        let (wanted, found) = (object::meta_text(original, field), object::text(metadata, field));
        if wanted != found {
            let why = format!("must have the same {shown}: {wanted} != {found}");
            return Err(Wrong::Identity(why));
        }
    }
    let mut restored = object::metadata(original).cloned().unwrap_or_default();
    for field in ["labels", "annotations"] {
        let given = texts(metadata, field).map_err(Wrong::Metadata)?;
        match given {
            None => drop(restored.remove(field)),
            Some(given) => {
                if restored.get(field).and_then(Value::as_object) != Some(given) {
                    check_texts(field, given).map_err(Wrong::Metadata)?;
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
            return Err(format!("invalid metadata.{field} in converted object: it is no map"));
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
        for (more, why) in [
            (json!({"name": "x"}), Wrong::Identity("must have the same name: n != x".to_owned())),
            (json!({"uid": "x"}), Wrong::Identity("must have the same UID: u != x".to_owned())),
            (
                json!({"labels": {"a": 1}}),
                Wrong::Metadata(
                    "metadata.labels[a] must be a string in converted object".to_owned(),
                ),
            ),
        ] {
            assert_eq!(checked(&original, converted(more), "a/v2").unwrap_err(), why);
        }
        let wrong = checked(&original, converted(json!({})), "a/v3").unwrap_err();
        let why = "invalid groupVersion (expected a/v3, received a/v2)";
        assert_eq!(wrong, Wrong::Version(why.to_owned()));
        assert_eq!(wrong.text(0, 1), format!("returned invalid object at index 0: {why}"));
    }

    #[test]
    fn an_answer_says_that_all_went_well() {
        let review = |response: Value| {
            json!({
                "kind": "ConversionReview", "apiVersion": "apiextensions.k8s.io/v1",
                "response": response,
            })
        };
        let read = |response| converted_objects("apiextensions.k8s.io/v1", "u", review(response));
        for (response, why) in [
            (json!(null), "no response provided"),
            (json!({"uid": "x"}), "expected response.uid=\"u\", got \"x\""),
            (json!({"uid": "u"}), "response.result.status was '', not 'Success'"),
            (json!({"uid": "u", "result": {"status": "Failure", "message": "no"}}), "no"),
        ] {
            assert_eq!(read(response).unwrap_err(), why);
        }
        let good = json!({"uid": "u", "result": {"status": "Success"}, "convertedObjects": [1]});
        assert_eq!(read(good).unwrap(), [json!(1)]);
    }
}
