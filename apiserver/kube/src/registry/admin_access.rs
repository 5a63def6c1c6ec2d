//! Admin access to devices is allowed only in namespaces that are labelled for it (KEP-5018).

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{ApiError, FieldError};

use crate::reader::ObjectReader;

const LABEL: &str = "resource.kubernetes.io/admin-access";

/// Returns an error if a new ResourceClaim or ResourceClaimTemplate requests admin access that its
/// namespace does not allow.
pub async fn check(
    reader: &ObjectReader,
    plural: &str,
    object: &Object,
) -> Result<Option<FieldError>, ApiError> {
    let spec: &[&str] = match plural {
        "resourceclaims" => &["spec"],
        "resourceclaimtemplates" => &["spec", "spec"],
        _ => return Ok(None),
    };
    let requests = object::list_at(object, &[spec, &["devices", "requests"]].concat());
    let requests_admin_access =
        |request: &Value| request["exactly"]["adminAccess"] == Value::Bool(true);
    let Some(index) = requests.iter().position(requests_admin_access) else { return Ok(None) };
    check_label(reader, object, format!("spec.devices.requests[{index}].adminAccess")).await
}

/// Returns an error if a status write allocates admin access that the claim's namespace does not allow.
pub(super) async fn check_status(
    reader: &ObjectReader,
    new: &Object,
    old: &Object,
) -> Result<Option<FieldError>, ApiError> {
    let granted = |claim: &Object| {
        let results = object::list_at(claim, &["status", "allocation", "devices", "results"]);
        results.iter().position(|result| result["adminAccess"] == Value::Bool(true))
    };
    let (Some(index), None) = (granted(new), granted(old)) else { return Ok(None) };
    let field = format!("status.allocation.devices.results[{index}].adminAccess");
    check_label(reader, new, field).await
}

async fn check_label(
    reader: &ObjectReader,
    object: &Object,
    field: String,
) -> Result<Option<FieldError>, ApiError> {
    let is_labelled =
        |namespace: &Object| object::text_at(namespace, &["metadata", "labels", LABEL]) == "true";
    if let Some(entry) = reader.catalog.entry("", "v1", "namespaces") {
        let found =
            reader.lister().find_if(entry, "", object::namespace(object), is_labelled).await?;
        if found.as_deref().is_some_and(is_labelled) {
            return Ok(None);
        }
    }
    let detail = format!(
        "admin access to devices requires the `{LABEL}: true` label on the containing namespace"
    );
    Ok(Some(FieldError::forbidden(field, detail)))
}
