//! Confirms that a namespace has no LimitRange, quota or default service account, where admission finds none.
//!
//! The client may have just created the first one through another server, and kube-apiserver asks storage in
//! that case. A creation on the embedded store makes the absence a condition of its transaction instead, which
//! takes no round trip.

use std::cell::RefCell;
use std::collections::HashMap;

use crate::limits::{ABSENCE_EXTERNAL_MS, ABSENCE_MS, ABSENCES};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::{Read, Records};
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::timer;

use super::Registry;
use super::update::Saved;

/// Keys, and directories that end in a slash, that storage did not have. The value says until when that is trusted.
pub(super) type Absences = RefCell<HashMap<String, u64>>;

impl Registry {
    /// What admission would miss for this write, and storage has not confirmed lately.
    pub(super) async fn unconfirmed_absences(
        &self,
        target: &Target,
        new: &Object,
        old: Option<&Object>,
    ) -> Result<Vec<String>, ApiError> {
        let mut unconfirmed = Vec::new();

        if self.has_other_servers() {
            for path in self.admission.optional_inputs(target, new, old) {
                let is_trusted = self
                    .absences
                    .borrow()
                    .get(&path)
                    .is_some_and(|until_ms| timer::monotonic_ms() < *until_ms);
                if !is_trusted && self.are_absent(std::slice::from_ref(&path), Read::Local).await? {
                    unconfirmed.push(path);
                }
            }
        }
        Ok(unconfirmed)
    }

    fn has_other_servers(&self) -> bool {
        self.storage.properties().has_other_servers
    }

    pub(super) async fn are_absent(&self, paths: &[String], read: Read) -> Result<bool, ApiError> {
        let mut are_absent = true;
        for path in paths {
            are_absent &= if path.ends_with('/') {
                Records::range(&*self.reader, path, b"", 1, read).await?.items.is_empty()
            } else {
                Records::get(&*self.reader, path.as_bytes(), read).await?.is_none()
            };
        }
        Ok(are_absent)
    }

    /// Asks storage. Afterwards, admission sees whatever that had.
    pub(super) async fn confirm_absences(&self, paths: Vec<String>) -> Result<bool, ApiError> {
        let begun_ms = timer::monotonic_ms();
        let are_absent = self.are_absent(&paths, Read::Quorum).await?;
        if are_absent {
            self.trust_absences(paths, begun_ms);
        }
        Ok(are_absent)
    }

    fn trust_absences(&self, paths: Vec<String>, since_ms: u64) {
        let until_ms = since_ms
            + if self.storage.properties().compares_directories {
                ABSENCE_MS
            } else {
                ABSENCE_EXTERNAL_MS
            };
        let mut absences = self.absences.borrow_mut();
        if absences.len() >= ABSENCES {
            absences.clear();
        }
        absences.extend(paths.into_iter().map(|path| (path, until_ms)));
    }

    /// Creates an object whose admission depends on the absence of `paths`.
    pub(super) async fn create_confirming(
        &self,
        target: &Target,
        object: Object,
        paths: Vec<String>,
        context: &WriteContext,
    ) -> Result<Saved, ApiError> {
        if context.options.dry_run || !self.storage.properties().compares_directories {
            self.confirm_absences(paths).await?;
            return self.admit_and_create(target, object, &[], context).await;
        }
        let begun_ms = timer::monotonic_ms();
        match self.admit_and_create(target, object.clone(), &paths, context).await {
            Ok(saved) => {
                self.trust_absences(paths, begun_ms);
                Ok(saved)
            }
            // The condition has failed, or the defaults of a LimitRange may avoid a refusal. Nothing was written.
            Err(error)
                if error.code().is_client_error() && error.status().reason != "AlreadyExists" =>
            {
                if self.confirm_absences(paths).await? {
                    Err(error)
                } else {
                    self.admit_and_create(target, object, &[], context).await
                }
            }
            Err(error) => Err(error),
        }
    }
}
