//! The other API versions in which managers own fields.
//!
//! A manager's paths have a meaning only in the version that it wrote through, so objects are converted
//! to that version before they are compared with its paths. A conversion may need a webhook, and this
//! module does no I/O: a computation stops at the first conversion that it lacks, and the caller runs it
//! again with the result.

use std::cell::RefCell;

use mainstay_json::{Map, Text};

use super::Request;
use super::compare::{Comparison, compare};
use super::field_set::FieldSet;
use super::managed::{Managed, set_managed_fields};
use crate::schema::{Schema, TypeId};

/// The type of a resource's objects in one API version.
#[derive(Debug, Clone, Copy)]
pub struct Version<'a> {
    pub api_version: &'a str,
    pub schema: &'a Schema,
    pub type_id: TypeId,
}

/// An object and the version that it is needed in.
#[derive(Debug, Clone, PartialEq)]
pub struct Conversion {
    pub object: Map,
    pub api_version: Text,
}

/// The versions that differ from the request's, and the conversions made so far. The paths of any other
/// version are taken to be those of the request.
#[derive(Debug, Default)]
pub struct Versions<'a> {
    others: &'a [Version<'a>],
    converted: &'a [(Conversion, Map)],
    missing: RefCell<Option<Conversion>>,
}

/// What a write changes, as the paths of each version.
#[derive(Debug, Default)]
pub(super) struct Changes<'a> {
    /// In the request's version.
    pub(super) own: ChangedPaths,
    others: Vec<(&'a str, ChangedPaths)>,
}

#[derive(Debug, Default)]
pub(super) struct ChangedPaths {
    /// Added or modified.
    pub(super) written: FieldSet,
    pub(super) removed: FieldSet,
}

impl From<Comparison> for ChangedPaths {
    fn from(Comparison { mut added, modified, removed }: Comparison) -> ChangedPaths {
        added.merge(modified);
        ChangedPaths { written: added, removed }
    }
}

impl From<Comparison> for Changes<'_> {
    fn from(comparison: Comparison) -> Self {
        Changes { own: comparison.into(), others: Vec::new() }
    }
}

impl Changes<'_> {
    /// The changes as a manager of `api_version` sees them.
    pub(super) fn seen_in(&self, api_version: &str) -> &ChangedPaths {
        let other = self.others.iter().find(|(other, _)| *other == api_version);
        other.map_or(&self.own, |(_, paths)| paths)
    }
}

impl<'a> Versions<'a> {
    /// Runs `work`, or returns the conversion to add to `converted` before it is run again.
    pub fn run<T>(
        others: &'a [Version<'a>],
        converted: &'a [(Conversion, Map)],
        work: impl FnOnce(&Versions<'a>) -> T,
    ) -> Result<T, Conversion> {
        let versions = Versions { others, converted, missing: RefCell::default() };
        let result = work(&versions);
        versions.missing.take().map_or(Ok(result), Err)
    }

    pub(super) fn others(&self) -> &'a [Version<'a>] {
        self.others
    }

    /// The version whose paths an entry of `api_version` has.
    pub(super) fn resolve<'r>(&self, request: &Request<'r>, api_version: &str) -> Version<'r>
    where
        'a: 'r,
    {
        let other = self.others.iter().find(|other| other.api_version == api_version);
        other.copied().unwrap_or(request.version())
    }

    pub(super) fn convert(
        &self,
        object: &Map,
        from: Version<'_>,
        to: Version<'_>,
    ) -> Result<Map, String> {
        let mut object = object.clone();
        if from.api_version == to.api_version {
            return Ok(object);
        }
        set_managed_fields(&mut object, None);
        object.insert("apiVersion", from.api_version.into());
        let needed = Conversion { object, api_version: to.api_version.into() };
        match self.converted.iter().find(|(known, _)| *known == needed) {
            Some((_, result)) => Ok(result.clone()),
            None => {
                self.missing.borrow_mut().get_or_insert(needed);
                Err(format!("the object is not converted to {}", to.api_version))
            }
        }
    }

    /// Extends `own`, the comparison of two objects of the request's version, to each other version that
    /// has a manager.
    pub(super) fn changes(
        &self,
        request: &Request<'_>,
        managed: &Managed,
        [old, new]: [&Map; 2],
        own: Comparison,
    ) -> Result<Changes<'a>, String> {
        let mut all = Changes::from(own);
        if all.own.written.is_empty() && all.own.removed.is_empty() {
            return Ok(all);
        }
        for version in self.others.iter().filter(|version| managed.has_version(version.api_version))
        {
            let old = self.convert(old, request.version(), *version)?;
            let new = self.convert(new, request.version(), *version)?;
            let mut changes = compare(version.schema, version.type_id, &old, &new)?;
            changes.filter(request.filter);
            all.others.push((version.api_version, changes.into()));
        }
        Ok(all)
    }
}
