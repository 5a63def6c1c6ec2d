//! Authentication and authorization configuration files, with kube-apiserver's fields, validation
//! and error texts.

pub mod authentication;
pub mod authorization;
pub(crate) mod problem;

use mainstay_json::Value;
use serde::de::DeserializeOwned;

/// The versions in which both configurations exist.
const VERSIONS: [&str; 3] = [
    "apiserver.config.k8s.io/v1",
    "apiserver.config.k8s.io/v1beta1",
    "apiserver.config.k8s.io/v1alpha1",
];

/// Decodes a document of the given kind. Unknown fields are errors, so that a misspelled rule is
/// not silently dropped.
fn decode<T: DeserializeOwned>(document: &Value, kind: &str) -> Result<T, String> {
    let text = |name: &str| document[name].as_str().unwrap_or("");
    let version = text("apiVersion");
    let own_kind = text("kind");
    if !VERSIONS.contains(&version) || own_kind != kind {
        return Err(format!(
            "no kind {own_kind:?} is registered for version {version:?}; it should be {kind} in {}",
            VERSIONS[0]
        ));
    }
    let mut fields = document.clone();
    if let Some(fields) = fields.as_object_mut() {
        fields.remove("apiVersion");
        fields.remove("kind");
    }
    mainstay_json::from_value(fields).map_err(|error| format!("strict decoding error: {error}"))
}
