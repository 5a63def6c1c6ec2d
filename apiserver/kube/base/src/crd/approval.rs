//! The `api-approved.kubernetes.io` annotation, which CRDs in Kubernetes' own groups must have.

use mainstay_cel::string_format;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{FieldError, quoted};

const ANNOTATION: &str = "api-approved.kubernetes.io";
const POLICY: &str = "see https://github.com/kubernetes/enhancements/pull/1111";
pub const CONDITION: &str = "KubernetesAPIApprovalPolicyConformant";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    Missing,
    Invalid,
    Unapproved,
    Approved,
}

impl State {
    /// The reason of the CRD's condition.
    pub fn reason(self) -> &'static str {
        match self {
            State::Missing => "MissingAnnotation",
            State::Invalid => "InvalidAnnotation",
            State::Unapproved => "UnapprovedAnnotation",
            State::Approved => "ApprovedAnnotation",
        }
    }
}

/// Whether an annotation is the approval, which the controller needs to see.
pub fn is_annotation(key: &str) -> bool {
    key == ANNOTATION
}

fn annotation(definition: &Object) -> &str {
    object::text_at(definition, &["metadata", "annotations", ANNOTATION])
}

/// The state of a CRD's approval and its description; `None` if the group is not protected.
pub fn state(definition: &Object) -> Option<(State, String)> {
    let group = format!(".{}", object::text_at(definition, &["spec", "group"]));
    if !group.ends_with(".k8s.io") && !group.ends_with(".kubernetes.io") {
        return None;
    }
    let required = format!("protected groups must have approval annotation \"{ANNOTATION}\"");
    Some(match annotation(definition) {
        "" => (State::Missing, format!("{required}, {POLICY}")),
        text if text.starts_with("unapproved") => {
            (State::Unapproved, format!("not approved: {}", quoted(text)))
        }
        text if is_url_with_host(text) => (State::Approved, format!("approved in {text}")),
        _ => (
            State::Invalid,
            format!(
                "{required} with either a URL or a reason starting with \"unapproved\", {POLICY}"
            ),
        ),
    })
}

fn is_url_with_host(text: &str) -> bool {
    let has_host = text.split_once("://").is_some_and(|(scheme, rest)| {
        !scheme.contains(['/', ':']) && !rest.is_empty() && !rest.starts_with(['/', '?'])
    });
    has_host && string_format::checker("uri").is_some_and(|is_uri| is_uri(text))
}

/// Validates the approval. An update may leave it in the state that it had.
pub fn validate(definition: &Object, old: Option<&Object>) -> Option<FieldError> {
    let (new, detail) = state(definition)?;
    let field = format!("metadata.annotations[{ANNOTATION}]");
    match new {
        _ if old.and_then(state).is_some_and(|(old, _)| old == new) => None,
        State::Missing => Some(FieldError::required(field, &detail)),
        State::Invalid => Some(FieldError::invalid(field, annotation(definition), detail)),
        State::Unapproved | State::Approved => None,
    }
}
