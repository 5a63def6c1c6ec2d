//! Builds an `AdmissionReview` request and validates its response.

use std::collections::BTreeMap;

use base64::engine::general_purpose::STANDARD;
use base64::{DecodeError, Engine as _};
use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, quoted};

use super::hook::{Kind, ReviewVersion};
use crate::extension::attributes::{AdmissionRequest, VersionedObjects};

const KIND: &str = "AdmissionReview";
/// The name of the scheme in kube-apiserver's decoding errors.
const SCHEME: &str = r#""k8s.io/apiserver/pkg/util/webhook/client.go:71""#;

/// A webhook's response.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Verdict {
    pub allowed: bool,
    /// The `Status` of a denial.
    pub result: Option<Object>,
    /// The JSON patch, not yet parsed.
    pub patch: Option<Patch>,
    pub warnings: Vec<String>,
    pub annotations: BTreeMap<String, String>,
}

/// A patch and its declared type.
#[derive(Debug, PartialEq)]
pub(super) struct Patch {
    pub kind: String,
    pub bytes: Vec<u8>,
}

impl ReviewVersion {
    fn text(self) -> &'static str {
        match self {
            ReviewVersion::V1 => "admission.k8s.io/v1",
            ReviewVersion::V1Beta1 => "admission.k8s.io/v1beta1",
        }
    }
}

/// The review to send. The response must repeat `uid`.
pub fn review_request(
    version: ReviewVersion,
    uid: &str,
    request: &AdmissionRequest<'_>,
    versioned: &VersionedObjects,
) -> Value {
    let mut sent = request.request(&versioned.entry);
    sent.insert("uid", uid.into());
    for (field, object) in [("object", &versioned.new), ("oldObject", &versioned.old)] {
        let value = object.as_ref().map_or(Value::Null, |object| Value::Object(object.clone()));
        sent.insert(field, value);
    }
    Object::from([
        ("apiVersion", version.text().into()),
        ("kind", KIND.into()),
        ("request", sent.into()),
    ])
    .into()
}

/// The error that Go's client would report when decoding this response, if any.
pub(super) fn unreadable(version: ReviewVersion, review: &Value) -> Option<String> {
    let text = |value: &Value, field: &str| value[field].as_str().unwrap_or_default().to_owned();
    let own = text(review, "apiVersion");
    let kind = text(review, "kind");
    if !own.is_empty()
        && !kind.is_empty()
        && (own.as_str(), kind.as_str()) != (version.text(), KIND)
    {
        let short = |text: &str| text.rsplit('/').next().unwrap_or_default().to_owned();
        let is_review = kind == KIND && own.starts_with("admission.k8s.io/v1");
        return Some(if is_review {
            let own = short(&own);
            let sent = short(version.text());
            format!("converting ({own}.{KIND}) to ({sent}.{KIND}): unknown conversion")
        } else {
            format!(
                "no kind {} is registered for version {} in scheme {SCHEME}",
                quoted(&kind),
                quoted(&own)
            )
        });
    }
    let patch = text(&review["response"], "patch");
    let position = match STANDARD.decode(&patch).err()? {
        DecodeError::InvalidByte(position, _) => position,
        DecodeError::InvalidLastSymbol { offset, .. } => offset,
        DecodeError::InvalidLength(_) | DecodeError::InvalidPadding => patch.len() / 4 * 4,
    };
    Some(format!("illegal base64 data at input byte {position}"))
}

/// Validates and reads a response.
pub(super) fn verdict(
    kind: Kind,
    version: ReviewVersion,
    uid: &str,
    review: &Value,
) -> Result<Verdict, String> {
    let Some(response) = review.get("response").and_then(Value::as_object) else {
        return Err("webhook response was absent".to_owned());
    };
    if version == ReviewVersion::V1 {
        check_identity(uid, review, response)?;
    }
    let patch = match version {
        ReviewVersion::V1 => patch_of(kind, response)?,
        // v1beta1 does not require `patchType`.
        ReviewVersion::V1Beta1 if kind == Kind::Mutating => {
            let bytes = patch_bytes(response)?;
            (!bytes.is_empty()).then(|| Patch { kind: "JSONPatch".to_owned(), bytes })
        }
        ReviewVersion::V1Beta1 => None,
    };
    let texts = object::list(response, "warnings").iter().filter_map(Value::as_str);
    let annotations = object::map(response, "auditAnnotations").into_iter().flatten();
    Ok(Verdict {
        allowed: response.get("allowed") == Some(&Value::Bool(true)),
        result: object::map(response, "status").cloned(),
        patch,
        warnings: texts.map(str::to_owned).collect(),
        annotations: annotations
            .filter_map(|(key, value)| Some((key.to_string(), value.as_str()?.to_owned())))
            .collect(),
    })
}

/// Checks that the response belongs to the request.
fn check_identity(uid: &str, review: &Value, response: &Object) -> Result<(), String> {
    let own = object::text(response, "uid");
    if own != uid {
        return Err(format!("expected response.uid={}, got {}", quoted(uid), quoted(own)));
    }
    let text = |field: &str| review.get(field).and_then(Value::as_str).unwrap_or("");
    if (text("apiVersion"), text("kind")) != (ReviewVersion::V1.text(), KIND) {
        let (group, version) =
            text("apiVersion").rsplit_once('/').unwrap_or(("", text("apiVersion")));
        return Err(format!(
            "expected webhook response of {}, Kind=AdmissionReview, got {group}/{version}, Kind={}",
            ReviewVersion::V1.text(),
            text("kind")
        ));
    }
    Ok(())
}

fn patch_bytes(response: &Object) -> Result<Vec<u8>, String> {
    let text = object::text(response, "patch");
    STANDARD.decode(text).map_err(|error| format!("response.patch is not base64: {error}"))
}

fn patch_of(kind: Kind, response: &Object) -> Result<Option<Patch>, String> {
    let bytes = patch_bytes(response)?;
    let named = response.get("patchType").and_then(Value::as_str);
    let problem = match (kind, bytes.is_empty(), named) {
        (Kind::Validating, false, _) => "validating webhook may not return response.patch",
        (Kind::Validating, true, Some(_)) => "validating webhook may not return response.patchType",
        (_, true, None) => return Ok(None),
        (_, false, None) => "webhook returned response.patch but not response.patchType",
        (_, true, Some(_)) => "webhook returned response.patchType but not response.patch",
        (_, false, Some("")) => "webhook returned invalid response.patchType of \"\"",
        (_, false, Some(named)) => return Ok(Some(Patch { kind: named.to_owned(), bytes })),
    };
    Err(problem.to_owned())
}

/// The error for a denied request. The webhook chooses the reason and the code, which is at least
/// 400.
pub(super) fn denial(hook: &str, result: Option<&Object>) -> ApiError {
    let denied = format!("admission webhook {} denied the request", quoted(hook));
    let empty = Object::new();
    let result = result.unwrap_or(&empty);
    let message = match (object::text(result, "message"), object::text(result, "reason")) {
        ("", "") => format!("{denied} without explanation"),
        ("", reason) => format!("{denied}: {reason}"),
        (message, _) => format!("{denied}: {message}"),
    };
    let code = result.get("code").and_then(Value::as_u64).unwrap_or(0).max(400);
    let reason = object::text(result, "reason").to_owned();
    let mut error = ApiError::with_reason(u16::try_from(code).unwrap_or(500), reason, message);
    if let Some(details) = object::map(result, "details") {
        error = error.with_details(details.clone());
    }
    error
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn problem(kind: Kind, more: Value) -> String {
        let mut response = into_object(json!({"uid": "u", "allowed": true}));
        response.extend(into_object(more));
        let review = json!({
            "kind": "AdmissionReview", "apiVersion": "admission.k8s.io/v1", "response": response,
        });
        verdict(kind, ReviewVersion::V1, "u", &review).err().unwrap_or_default()
    }

    #[test]
    fn responses_are_validated() {
        for (kind, more, expected) in [
            (Kind::Mutating, json!({}), ""),
            (Kind::Mutating, json!({"uid": "x"}), "expected response.uid=\"u\", got \"x\""),
            (
                Kind::Mutating,
                json!({"patch": "W10="}),
                "webhook returned response.patch but not response.patchType",
            ),
            (
                Kind::Mutating,
                json!({"patchType": "JSONPatch"}),
                "webhook returned response.patchType but not response.patch",
            ),
            (Kind::Mutating, json!({"patch": "W10=", "patchType": "JSONPatch"}), ""),
            (
                Kind::Validating,
                json!({"patch": "W10="}),
                "validating webhook may not return response.patch",
            ),
        ] {
            assert_eq!(problem(kind, more.clone()), expected, "{more}");
        }
    }

    #[test]
    fn v1_response_must_identify_itself() {
        let review = json!({"response": {"uid": "u", "allowed": true}});
        let v1 = verdict(Kind::Mutating, ReviewVersion::V1, "u", &review);
        assert_eq!(
            v1.unwrap_err(),
            "expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got /, Kind="
        );
        let old = verdict(Kind::Mutating, ReviewVersion::V1Beta1, "other", &review);
        assert!(old.unwrap().allowed);
    }

    #[test]
    fn a_denial_is_never_a_success() {
        for (result, code, message) in [
            (json!(null), 400, "admission webhook \"h\" denied the request without explanation"),
            (
                json!({"code": 200}),
                400,
                "admission webhook \"h\" denied the request without explanation",
            ),
            (
                json!({"message": "no", "code": 403}),
                403,
                "admission webhook \"h\" denied the request: no",
            ),
            (json!({"reason": "Why"}), 400, "admission webhook \"h\" denied the request: Why"),
        ] {
            let error = denial("h", result.as_object());
            assert_eq!((error.status().code, error.to_string().as_str()), (code, message));
        }
    }
}
