//! Server-side apply and field ownership (`metadata.managedFields`).
//!
//! `path`, `field_set`, `fields_v1` and `owned` implement sets of paths; `shape`, `compare`, `merge` and
//! `validate` walk values by the schema table; `managed`, `update`, `prune` and `conflict` maintain the
//! entries, across API `versions`. The caller handles defaulting, admission and the kind's resets: call [`apply`]
//! before defaulting, and [`update_managed_fields`] after defaulting and before admission.

mod compare;
mod configuration;
mod conflict;
mod field_set;
mod fields_v1;
mod last_applied;
mod managed;
mod merge;
mod owned;
mod path;
mod prune;
mod shape;
mod update;
mod validate;
mod value;
mod versions;

use std::sync::OnceLock;

use mainstay_json::{Map, Value};
use thiserror::Error;

use self::compare::{compare, field_set_of};
pub use self::configuration::merge_unowned;
pub use self::conflict::{Conflict, Conflicts};
pub use self::field_set::FieldFilter;
pub(crate) use self::field_set::FieldSet;
use self::managed::{Entry, Managed, ManagerKey};
pub use self::managed::{Operation, check_managed_fields};
use self::shape::Types;
pub use self::update::update_across_versions;
pub use self::update::{same_but_for_times, update_managed_fields};
use self::versions::Changes;
pub use self::versions::{Conversion, Version, Versions};
use crate::codec::normalize;
use crate::schema::{FieldKind, Schema, TypeId};

/// The manager that receives all existing fields when an untracked object is first applied to.
const BEFORE_FIRST_APPLY: &str = "before-first-apply";

/// The parameters of a write that field management needs.
#[derive(Debug, Clone, Copy)]
pub struct Request<'a> {
    pub schema: &'a Schema,
    pub type_id: TypeId,
    /// Group and version as entries have them, such as `apps/v1`.
    pub api_version: &'a str,
    /// The field manager.
    pub manager: &'a str,
    /// `status`, `scale`, …; empty for the resource itself.
    pub subresource: &'a str,
    /// The time for entries that change: RFC 3339, UTC, whole seconds.
    pub now: &'a str,
    /// Which fields the request may own.
    pub filter: &'a FieldFilter,
}

impl<'a> Request<'a> {
    fn version(&self) -> Version<'a> {
        Version { api_version: self.api_version, schema: self.schema, type_id: self.type_id }
    }

    /// Entries for the `scale` subresource have no time: upstream derives them from the entries of
    /// a `Scale`, which have none.
    fn has_time(&self) -> bool {
        self.subresource != "scale"
    }
}

/// Why an apply was refused.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum ApplyError {
    /// Other managers own fields that would change. Maps to 409 with one cause per field.
    #[error("{0}")]
    Conflicts(Conflicts),
    /// Maps to 400.
    #[error("{0}")]
    BadRequest(String),
    /// Maps to 500 with this text and no reason, as in kube-apiserver.
    #[error("{0}")]
    Internal(String),
    /// The applied configuration does not fit the schema. Maps to 500 too.
    #[error("failed to create typed patch object {0}")]
    SchemaMismatch(String),
}

/// Applies a configuration to the live object (`None` on create) and returns the new object with
/// its managedFields, which may have managers in other `versions`.
///
/// The manager owns exactly the fields of the configuration. Fields that it no longer applies are
/// removed unless another manager owns them. Changing another manager's field is a conflict unless
/// `force` is set, which transfers ownership. A no-op apply returns an identical object.
pub fn apply(
    request: &Request<'_>,
    versions: &Versions<'_>,
    live: Option<&Map>,
    applied: &Value,
    force: bool,
) -> Result<Map, ApplyError> {
    let mut managed =
        Managed::decode(live.and_then(managed::managed_fields_of)).map_err(|error| {
            ApplyError::Internal(format!("failed to decode managed fields: {error}"))
        })?;
    managed.fit_to_table(request);
    check_configuration(request, applied)?;
    let empty = || empty_object(request.schema, request.type_id);
    let mut before = live.cloned().unwrap_or_else(empty);
    managed::set_managed_fields(&mut before, None);
    if managed.entries.is_empty() && live.is_some() {
        assign_existing_fields(request, &mut managed, &empty(), &before)?;
    }

    let mut outcome = attempt(request, versions, &before, applied, managed.clone(), force);
    if let Err(Refusal::Conflicts(conflicts)) = &outcome
        && request.manager == last_applied::MANAGER
        && let Some(allowed) = last_applied::allowed_changes(request, &before)
    {
        let left = conflicts.without(&allowed);
        outcome = if left.is_empty() {
            attempt(request, versions, &before, applied, managed, true)
        } else {
            Err(Refusal::Conflicts(left))
        };
    }
    let (changed, managed) = outcome?;
    let mut object = changed.unwrap_or(before);
    if request.manager == last_applied::MANAGER {
        last_applied::refresh(&mut object, applied);
    }
    managed::set_managed_fields(&mut object, managed.encode());
    Ok(object)
}

/// The zero value of a type as Go serializes it, such as `spec: {}`. Nobody owns these fields, so
/// new objects are compared with it.
pub(crate) fn empty_object(schema: &Schema, type_id: TypeId) -> Map {
    let mut object = Value::Object(Map::new());
    normalize(schema, type_id, &mut object);
    into_map(object)
}

fn into_map(object: Value) -> Map {
    match object {
        Value::Object(fields) => fields,
        _ => Map::new(), // all fields were removed
    }
}

/// Refuses another kind, managedFields, and what does not fit the schema.
fn check_configuration(request: &Request<'_>, applied: &Value) -> Result<(), ApplyError> {
    let text = |name: &str| applied.get(name).and_then(Value::as_str).unwrap_or_default();
    let api_version = text("apiVersion");
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let described = || format!("{group}/{version}, Kind={}", text("kind"));
    let gvk = &request.schema.type_def(request.type_id).gvk;
    let expected_kind = gvk.as_ref().is_none_or(|gvk| gvk.kind == text("kind"));
    if api_version != request.api_version || !expected_kind {
        return Err(ApplyError::BadRequest(format!("invalid object type: {}", described())));
    }
    let metadata = |name: &str| applied.get("metadata").and_then(|metadata| metadata.get(name));
    if metadata("managedFields").is_some_and(|list| !list.is_null()) {
        return Err(ApplyError::BadRequest("metadata.managedFields must be nil".to_string()));
    }
    let kind = FieldKind::Struct(request.type_id);
    validate::validate(Types::new(request.schema), &kind, applied).map_err(|error| {
        let meta = |name: &str| metadata(name).and_then(Value::as_str).unwrap_or_default();
        ApplyError::SchemaMismatch(format!(
            "({}/{}; {}): {error}",
            meta("namespace"),
            meta("name"),
            described(),
        ))
    })
}

/// Assigns all fields of an untracked object to `before-first-apply`.
fn assign_existing_fields(
    request: &Request<'_>,
    managed: &mut Managed,
    empty: &Map,
    live: &Map,
) -> Result<(), ApplyError> {
    let mut changes = compare(request.schema, request.type_id, empty, live).map_err(|error| {
        ApplyError::Internal(format!("failed to create manager for existing fields: {error}"))
    })?;
    changes.filter(request.filter);
    let key = ManagerKey::new(
        BEFORE_FIRST_APPLY,
        Operation::Update,
        request.api_version,
        request.subresource,
    );
    update::record_update(managed, key, request, changes.into());
    Ok(())
}

enum Refusal {
    Conflicts(Conflicts),
    Internal(String),
}

impl From<Refusal> for ApplyError {
    fn from(refusal: Refusal) -> ApplyError {
        match refusal {
            Refusal::Conflicts(conflicts) => ApplyError::Conflicts(conflicts),
            Refusal::Internal(error) => ApplyError::Internal(error),
        }
    }
}

/// Merges, prunes and updates ownership. The object is `None` if it is unchanged.
fn attempt(
    request: &Request<'_>,
    versions: &Versions<'_>,
    live: &Map,
    applied: &Value,
    mut managed: Managed,
    force: bool,
) -> Result<(Option<Map>, Managed), Refusal> {
    let internal = |what: &str, error: String| Refusal::Internal(format!("{what}: {error}"));
    let types = Types::new(request.schema);
    let kind = &FieldKind::Struct(request.type_id);
    let live_value = Value::Object(live.clone());
    let merged = merge::merge(types, kind, &live_value, applied)
        .map_err(|error| internal("failed to merge config", error))?;
    let mut set = field_set_of(types, kind, applied);
    request.filter.apply(&mut set);

    let key = ManagerKey::new(
        request.manager,
        Operation::Apply,
        request.api_version,
        request.subresource,
    );
    let previous = managed.entries.remove(&key);
    let time = previous.as_ref().and_then(|entry| entry.time.clone());
    let to_prune = previous.filter(|last| {
        versions.resolve(request, &last.api_version).api_version != request.api_version
            || !last.set.is_subset(&set)
    });
    let entry = Entry { api_version: request.api_version.into(), time, set: set.into() };
    managed.entries.insert(key.clone(), entry);
    let new = match to_prune {
        None => merged,
        Some(last) => prune::prune(request, versions, &into_map(merged), &managed, &last)
            .map(Value::Object)
            .map_err(|error| internal("failed to prune fields", error))?,
    };

    let changed = !value::equal(&live_value, &new);
    let new = into_map(new);
    let mut changes = compare(request.schema, request.type_id, live, &new)
        .map_err(|error| internal("failed to compare objects", error))?;
    changes.filter(request.filter);
    let changes = versions
        .changes(request, &managed, [live, &new], changes)
        .map_err(|error| internal("failed to compare objects", error))?;
    transfer_ownership(&mut managed, &key, &changes, force)?;
    if let Some(entry) = managed.entries.get_mut(&key) {
        entry.set.subtract(never_owned());
        if changed {
            entry.time = Some(request.now.into());
        }
    }
    managed.drop_empty();
    Ok((changed.then_some(new), managed))
}

/// Removes the changed fields from other managers, or reports conflicts unless `force` is set.
fn transfer_ownership(
    managed: &mut Managed,
    key: &ManagerKey,
    changes: &Changes<'_>,
    force: bool,
) -> Result<(), Refusal> {
    let others = || managed.entries.iter().filter(|(other, _)| *other != key);
    if !force {
        let conflicts = Conflicts::between(others(), changes);
        if !conflicts.is_empty() {
            return Err(Refusal::Conflicts(conflicts));
        }
    }
    for (other, entry) in &mut managed.entries {
        if other != key {
            let paths = changes.seen_in(&entry.api_version);
            entry.set.subtract(&paths.written);
            entry.set.subtract(&paths.removed);
        }
    }
    managed.drop_empty();
    Ok(())
}

/// Fields that are never in managedFields: the server sets them, or they name the object.
fn never_owned() -> &'static FieldSet {
    static NEVER_OWNED: OnceLock<FieldSet> = OnceLock::new();
    NEVER_OWNED.get_or_init(|| {
        FieldSet::of_fields(&[
            &["apiVersion"],
            &["kind"],
            &["metadata"],
            &["metadata", "name"],
            &["metadata", "namespace"],
            &["metadata", "creationTimestamp"],
            &["metadata", "selfLink"],
            &["metadata", "uid"],
            &["metadata", "clusterName"],
            &["metadata", "generation"],
            &["metadata", "managedFields"],
            &["metadata", "resourceVersion"],
        ])
    })
}

#[cfg(test)]
mod tests;
