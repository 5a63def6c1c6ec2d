//! Field management for an object whose managers wrote through other API versions: supplies the
//! conversions that it asks for.

use std::rc::Rc;

use crate::limits::CONVERSIONS_PER_VERSION;
use mainstay_kube_base::catalog::{Entry, Target, Types};
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::patch::apply::{Conversion, Version, Versions};
use mainstay_machinery::status::ApiError;

use super::Registry;
use super::edit::Edit;
use super::update::{Change, tracked};

impl Registry {
    /// The served versions, other than that of `entry`, in which `old` has a manager whose paths may
    /// differ. Without a webhook, all versions of a custom resource have the same paths.
    pub(super) fn versions_of_managers(&self, entry: &Entry, old: &Object) -> Vec<Rc<Entry>> {
        let managers = object::list_at(old, &["metadata", "managedFields"]);
        let has_one_shape = entry.custom.is_some() && entry.conversion().is_none();
        if has_one_shape
            || managers.iter().all(|one| one["apiVersion"] == entry.api_version.as_str())
        {
            return Vec::new();
        }
        let mut others = self.reader.catalog.equivalents(entry);
        others.retain(|other| {
            managers.iter().any(|one| one["apiVersion"] == other.api_version.as_str())
        });
        others
    }

    /// Like [`changed`](Self::changed), with the managed fields updated in the `others` versions too.
    pub(super) async fn changed_across(
        &self,
        target: &Target,
        others: &[Rc<Entry>],
        edit: &Edit,
        old: &Object,
        context: &WriteContext,
    ) -> Result<Change, ApiError> {
        let mut converted: Vec<(Conversion, Object)> = Vec::new();
        let types = Vec::from_iter(others.iter().map(|other| other.schema()));
        for _ in 0..CONVERSIONS_PER_VERSION * (others.len() + 1) {
            let versions: Vec<Version<'_>> = others.iter().zip(&types).map(version_of).collect();
            let round = Versions::run(&versions, &converted, |versions| {
                changed_and_tracked(self, target, versions, edit, old, context)
            });
            let needed = match round {
                Ok(change) => return change,
                Err(needed) => needed,
            };
            let entry = |api_version: &str| {
                let found = others.iter().find(|other| other.api_version == api_version);
                found.unwrap_or(&target.entry)
            };
            let from = entry(object::text(&needed.object, "apiVersion"));
            match self.reader.convert(from, entry(&needed.api_version), needed.object.clone()).await
            {
                Ok(result) => converted.push((needed, result)),
                Err(error) if edit.is_apply() => return Err(error),
                // As in kube-apiserver, an update does not fail for the sake of its managed fields.
                Err(_) => return self.changed(target, &Versions::default(), edit, old, context),
            }
        }
        Err(ApiError::internal("the managed fields need too many conversions"))
    }
}

fn version_of<'a>((entry, schema): (&'a Rc<Entry>, &'a Types)) -> Version<'a> {
    Version { api_version: &entry.api_version, schema, type_id: entry.resource.type_id }
}

fn changed_and_tracked(
    registry: &Registry,
    target: &Target,
    versions: &Versions<'_>,
    edit: &Edit,
    old: &Object,
    context: &WriteContext,
) -> Result<Change, ApiError> {
    match registry.changed(target, versions, edit, old, context)? {
        Change::Untracked(new) => Ok(Change::Tracked(tracked(target, versions, new, old, context))),
        applied => Ok(applied),
    }
}
