//! The requirements that a stored CRD may predate.
//!
//! An update is exempt from each requirement that the stored CRD breaks, in all its versions and
//! fields, so that such a CRD can still gain a version.

use mainstay_json::Value;
use mainstay_resources::validation::field_ref::Errors;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Requirement {
    /// Every version has a schema.
    Schemas,
    Structural,
    KnownTypes,
    AtomicSetItems,
    /// Items of sets and map lists are not null, and neither are the keys, which are always present.
    ListItemsHaveKeys,
    /// A conversion webhook accepts a known version of ConversionReview.
    ReviewVersions,
}

/// What one validation of a spec may overlook. The default overlooks nothing.
#[derive(Default)]
pub(super) struct Waivers<'a> {
    waived: Vec<Requirement>,
    stored_versions: &'a [Value],
    broken: Vec<Requirement>,
}

impl<'a> Waivers<'a> {
    pub(super) fn new(waived: &[Requirement], stored_versions: &'a [Value]) -> Waivers<'a> {
        Waivers { waived: waived.to_vec(), stored_versions, broken: Vec::new() }
    }

    /// Runs the check of a requirement, and keeps its errors unless it is waived. Returns whether
    /// the requirement is met.
    pub(super) fn check(
        &mut self,
        requirement: Requirement,
        errors: &mut Errors,
        check: impl FnOnce(&mut Errors),
    ) -> bool {
        let before = errors.len();
        check(errors);
        let is_met = errors.len() == before;
        if !is_met && !self.broken.contains(&requirement) {
            self.broken.push(requirement);
        }
        if self.waived.contains(&requirement) {
            errors.truncate(before);
        }
        is_met
    }

    /// The requirements that were not met.
    pub(super) fn into_broken(self) -> Vec<Requirement> {
        self.broken
    }

    /// Whether the schema is the stored one of this version, or of all versions.
    pub(super) fn is_unchanged(&self, version: &Value) -> bool {
        let has_schema = |stored: &Value| stored["schema"] == version["schema"];
        let stored = self.stored_versions;
        match stored.iter().find(|stored| stored["name"] == version["name"]) {
            Some(stored) => has_schema(stored),
            None => !stored.is_empty() && stored.iter().all(has_schema),
        }
    }
}
