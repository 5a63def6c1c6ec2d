//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod by_name;
pub(crate) mod paths;
pub(crate) mod strategy;

use std::sync::atomic::{AtomicBool, Ordering};

use crate::Features;

static PRIVILEGED_IS_REFUSED: AtomicBool = AtomicBool::new(false);

/// Forbids privileged containers in every server that this process starts.
pub fn refuse_privileged() {
    PRIVILEGED_IS_REFUSED.store(true, Ordering::Relaxed);
}

impl Features {
    /// These features, but for what the released setters chose for the whole process.
    pub fn unless_chosen(self) -> Features {
        let is_refused = PRIVILEGED_IS_REFUSED.load(Ordering::Relaxed);
        Features {
            gates: self.gates.unless_chosen(),
            allow_privileged: self.allow_privileged && !is_refused,
        }
    }
}

impl crate::Strategy {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `has_heartbeats`")]
    pub fn has_renewals(&self, subresource: &str) -> bool {
        self.has_heartbeats(subresource)
    }
}

impl<'a> crate::validation::field_ref::FieldRef<'a> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `descend`")]
    pub fn below(&self, names: &[&str]) -> crate::validation::field_ref::FieldRef<'a> {
        self.descend(names)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_path`")]
    pub fn called(&self, path: impl Into<String>) -> crate::validation::field_ref::FieldRef<'a> {
        self.with_path(path)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `invalid_struct`")]
    pub fn invalid_shown(
        &self,
        kind: &'static str,
        detail: impl std::fmt::Display,
    ) -> mainstay_machinery::status::FieldError {
        self.invalid_struct(kind, detail)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `invalid_without_value`")]
    pub fn invalid_unshown(
        &self,
        detail: impl std::fmt::Display,
    ) -> mainstay_machinery::status::FieldError {
        self.invalid_without_value(detail)
    }
}
