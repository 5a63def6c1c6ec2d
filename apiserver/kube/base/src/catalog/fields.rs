//! Holds written objects to the fields that the server's release and feature gates allow.
//!
//! The codecs know the fields of all releases, so that stored objects stay whole. A field of another
//! release is therefore found after decoding, and is unknown only if the stored object does not use it.

use mainstay_machinery::codec::ObjectError;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::FieldValidation;
use mainstay_machinery::schema::RestrictedFields;
use mainstay_machinery::status::{ApiError, FieldError, Origin};
use mainstay_resources::declared;

use super::Entry;
use crate::limits::WARNINGS_PER_REQUEST;

/// The filters that all built-in resources of a server share.
#[derive(Debug)]
pub struct FieldFilters {
    pub unknown: RestrictedFields,
    disabled: RestrictedFields,
}

impl FieldFilters {
    pub(super) fn new(gates: &Gates) -> FieldFilters {
        FieldFilters {
            unknown: RestrictedFields::unknown(gates),
            disabled: RestrictedFields::disabled(gates),
        }
    }
}

/// The messages of strict decoding for unknown fields at these paths.
pub fn strict_errors(paths: Vec<String>) -> Vec<String> {
    paths.iter().take(WARNINGS_PER_REQUEST).map(|path| format!("unknown field {path:?}")).collect()
}

impl Entry {
    /// Adds the errors of the rules that Kubernetes declares for a built-in type.
    pub fn validate_declared(
        &self,
        new: &Object,
        old: Option<&Object>,
        errors: &mut Vec<FieldError>,
    ) {
        if self.filters.is_some() {
            declared::validate(self.resource.type_id, new, old, &self.features, errors);
        }
    }

    /// Drops the fields that the release does not have. Returns the messages of strict decoding.
    pub fn drop_unknown(&self, new: &mut Object, old: Option<&Object>) -> Vec<String> {
        let Some(filters) = &self.filters else { return Vec::new() };
        strict_errors(filters.unknown.apply(self.resource.type_id, new, old))
    }

    /// Like [`drop_unknown`](Self::drop_unknown), for the body of a POST or PUT. Returns the warnings.
    pub fn check_body(
        &self,
        new: &mut Object,
        old: Option<&Object>,
        validation: FieldValidation,
    ) -> Result<Vec<String>, ApiError> {
        let problems = self.drop_unknown(new, old);
        match validation {
            FieldValidation::Strict if !problems.is_empty() => {
                let problem = format!("strict decoding error: {}", problems.join(", "));
                let error =
                    ObjectError::cannot_be_handled(&self.gvk(), &self.resource.kind, problem);
                Err(ApiError::bad_request(error.to_string()))
            }
            FieldValidation::Warn => Ok(problems),
            _ => Ok(Vec::new()),
        }
    }

    /// Refuses an applied configuration with a field that the release does not have.
    pub fn check_applied(&self, applied: &Object, live: Option<&Object>) -> Result<(), ApiError> {
        let Some(path) = self.unknown_only_in(applied, live).into_iter().next() else {
            return Ok(());
        };
        let row = &self.resource;
        let namespace = object::namespace(applied);
        let name = object::name(applied);
        Err(ApiError::internal(format!(
            "failed to create typed patch object ({namespace}/{name}; {}/{}, Kind={}): .{path}: \
             field not declared in schema",
            row.group, row.version, row.kind
        ))
        .with_origin(Origin::AppliedConfiguration))
    }

    /// Drops the fields whose gate is off, and any unknown ones that admission has added.
    pub fn drop_disabled(&self, new: &mut Object, old: Option<&Object>) {
        if let Some(filters) = &self.filters {
            filters.disabled.apply(self.resource.type_id, new, old);
        }
    }

    /// A warning if an update removes fields of another release, which its client may not know.
    pub fn removal_warning(&self, new: &Object, old: &Object) -> Option<String> {
        let paths = self.unknown_only_in(old, Some(new));
        let others = match paths.len().checked_sub(1)? {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        Some(format!(
            "this write removes {}{others}, which Kubernetes {} does not have and which cannot be \
             set again at this version",
            paths[0],
            self.features.gates.release()
        ))
    }

    fn unknown_only_in(&self, object: &Object, other: Option<&Object>) -> Vec<String> {
        let Some(filters) = &self.filters else { return Vec::new() };
        filters.unknown.find(self.resource.type_id, object, other)
    }
}
