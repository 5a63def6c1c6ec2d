//! Maintains `metadata.managedFields` through the patch module.

use http::StatusCode;
use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::patch::apply;
use mainstay_machinery::patch::apply::{
    ApplyError, Conflict, FieldFilter, Request, Versions, update_managed_fields,
};
use mainstay_machinery::schema::{Schema, TypeId};
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_request::Lazy;

use crate::catalog::Target;
use crate::write_context::WriteContext;

// Built once, since every write needs one.
static EVERYTHING: FieldFilter = FieldFilter::All;
static NO_STATUS: Lazy<FieldFilter> = Lazy::new(|| FieldFilter::except_fields(&[&["status"]]));

fn filter_of_kind(target: &Target) -> Option<&'static FieldFilter> {
    (target.entry.kind.field_filter)(&target.subresource, &target.entry.features)
}

/// Whether a write also takes over the fields that it tries to change and cannot.
pub fn tracks_all_fields(target: &Target) -> bool {
    matches!(filter_of_kind(target), Some(FieldFilter::All))
}

/// Calls `work` with the field manager's view of the request.
fn with_request<T>(
    schema: &Schema,
    target: &Target,
    context: &WriteContext,
    work: impl FnOnce(&Request<'_>) -> T,
) -> T {
    let entry = &target.entry;
    let filter = filter_of_kind(target).unwrap_or_else(|| match target.subresource.as_str() {
        "status" => crate::metadata::status::field_filter(entry),
        "" if entry.separates_status() => &NO_STATUS,
        _ => &EVERYTHING,
    });
    let now = context.now.seconds();
    work(&Request {
        schema,
        type_id: entry.resource.type_id,
        api_version: &entry.api_version,
        manager: &context.field_manager,
        subresource: &target.subresource,
        now: &now,
        filter,
    })
}

/// Records the fields that a create, update or patch changed from `old` to `new`.
pub fn track_update(
    schema: &Schema,
    target: &Target,
    old: Option<&Object>,
    new: &mut Object,
    context: &WriteContext,
) {
    let features = &target.entry.features;
    let kind = target.entry.kind;
    // The empty object that a create starts from has the placeholder, too.
    if old.is_none() {
        features.remove_placeholder(kind, new);
    }
    with_request(schema, target, context, |request| update_managed_fields(request, old, new));
    if old.is_none() {
        features.add_placeholder(kind, new);
    }
}

/// Like [`track_update`], for an object with managers in other versions.
pub fn track_across(
    target: &Target,
    versions: &Versions<'_>,
    old: &Object,
    new: &mut Object,
    context: &WriteContext,
) {
    with_request(&target.entry.schema(), target, context, |request| {
        apply::update_across_versions(request, versions, Some(old), new);
    });
}

/// Records the manager of a subresource's request object, which is not stored.
pub fn track_request(
    schema: &Schema,
    type_id: TypeId,
    subresource: &str,
    object: &mut Object,
    context: &WriteContext,
) {
    let api_version = object::text(object, "apiVersion").to_owned();
    let now = context.now.seconds();
    let request = Request {
        schema,
        type_id,
        api_version: &api_version,
        manager: &context.field_manager,
        subresource,
        now: &now,
        filter: &FieldFilter::All,
    };
    update_managed_fields(&request, None, object);
}

/// Applies a configuration to the live object and updates its managed fields, which may have managers
/// in other versions.
pub fn apply(
    schema: &Schema,
    target: &Target,
    versions: &Versions<'_>,
    live: Option<&Object>,
    applied: &Value,
    context: &WriteContext,
) -> Result<Object, ApiError> {
    let force = context.options.force;
    let result = with_request(schema, target, context, |request| {
        apply::apply(request, versions, live, applied, force)
    });
    result.map_err(apply_error)
}

fn apply_error(error: ApplyError) -> ApiError {
    match error {
        ApplyError::BadRequest(text) => ApiError::bad_request(text),
        ApplyError::SchemaMismatch(_) => {
            ApiError::internal(error.to_string()).with_origin(Origin::AppliedConfiguration)
        }
        ApplyError::Internal(text) => ApiError::internal(text),
        ApplyError::Conflicts(conflicts) => {
            let causes: Vec<Value> = conflicts
                .list()
                .iter()
                .map(|conflict| {
                    json!({
                        "reason": Conflict::CAUSE,
                        "message": conflict.cause_message(),
                        "field": conflict.path,
                    })
                })
                .collect();
            let details = into_object(json!({"causes": causes}));
            ApiError::new(StatusCode::CONFLICT, "Conflict", conflicts.to_string())
                .with_details(details)
        }
    }
}
