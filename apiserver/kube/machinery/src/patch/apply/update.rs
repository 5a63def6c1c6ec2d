//! managedFields of ordinary writes: create, update, patch.

use mainstay_json::{Map, Value};

use super::compare::{Comparison, compare};
use super::managed::{
    Entry, Managed, ManagerKey, Operation, managed_fields_of, set_managed_fields,
};
use super::owned::Owned;
use super::versions::{Changes, Versions};
use super::{Request, empty_object, fields_v1};
use crate::patch::limits::MAX_UPDATE_MANAGERS;

/// Sets `metadata.managedFields` of an object that is about to be written.
///
/// `live` is the stored object, or `None` on create; `new` is the defaulted object to store.
/// Changed fields move to the request's manager. The list in `new` is the starting point, so that
/// clients can edit it; that of `live` is used if it is missing or invalid, or for a subresource. A
/// list of `[]` or `[{}]` stops tracking an existing object.
///
/// Never fails: if the objects cannot be compared (a list item lacks its key), the list of `live`
/// is kept.
pub fn update_managed_fields(request: &Request<'_>, live: Option<&Map>, new: &mut Map) {
    update_across_versions(request, &Versions::default(), live, new);
}

/// Like [`update_managed_fields`], for an object with managers in other versions.
pub fn update_across_versions(
    request: &Request<'_>,
    versions: &Versions<'_>,
    live: Option<&Map>,
    new: &mut Map,
) {
    let empty;
    let before = match live {
        Some(live) => live,
        None => {
            empty = empty_object(request.schema, request.type_id);
            &empty
        }
    };
    let list = updated_list(request, versions, live.is_none(), before, new)
        .unwrap_or_else(|_| live.and_then(managed_fields_of).cloned());
    set_managed_fields(new, list);
}

fn updated_list(
    request: &Request<'_>,
    versions: &Versions<'_>,
    creating: bool,
    live: &Map,
    new: &Map,
) -> Result<Option<Value>, String> {
    let of_live = managed_fields_of(live);
    let start = match managed_fields_of(new) {
        _ if !request.subresource.is_empty() => of_live,
        Some(list) if is_reset(list) => None,
        // The live list has its sets parsed and encoded already.
        list if list == of_live => of_live,
        Some(list) if Managed::decode_is_useful(list) => Some(list),
        _ => of_live,
    };
    let nothing_tracked = match start {
        None | Some(Value::Null) => true,
        Some(list) => list.as_array().is_none_or(Vec::is_empty),
    };
    if nothing_tracked && !creating {
        return Ok(None);
    }
    let mut changes = compare(request.schema, request.type_id, live, new)?;
    changes.filter(request.filter);
    if start == of_live
        && versions.others().is_empty()
        && let Some(list) = start
        && let Some(quick) = quick_update(request, list, &changes)
    {
        return Ok(Some(quick));
    }
    let mut managed = Managed::decode(start).unwrap_or_default();
    managed.fit_to_table(request);
    if managed.entries.is_empty() && !creating {
        return Ok(None);
    }
    let key = ManagerKey::new(
        request.manager,
        Operation::Update,
        request.api_version,
        request.subresource,
    );
    let changes = versions.changes(request, &managed, [live, new], changes)?;
    record_update(&mut managed, key, request, changes);
    managed.cap_updaters();
    Ok(managed.encode())
}

impl Managed {
    /// Whether a list is valid and not empty.
    fn decode_is_useful(list: &Value) -> bool {
        let has_entries = list.as_array().is_some_and(|entries| !entries.is_empty());
        has_entries && Managed::decode(Some(list)).is_ok()
    }
}

/// Whether the client requests that the list be cleared.
fn is_reset(list: &Value) -> bool {
    match list.as_array().map(Vec::as_slice) {
        Some([]) => true,
        Some([entry]) => entry.as_object().is_some_and(Map::is_empty),
        _ => false,
    }
}

/// Moves the changed fields to the manager.
pub(super) fn record_update(
    managed: &mut Managed,
    key: ManagerKey,
    request: &Request<'_>,
    changes: Changes<'_>,
) {
    for (other, entry) in &mut managed.entries {
        let paths = changes.seen_in(&entry.api_version);
        // The manager gets its changed fields back below, except for those that nobody owns.
        if *other == key && request.has_time() {
            entry.set.subtract(&paths.written.intersection(super::never_owned()))
        } else {
            entry.set.subtract(&paths.written)
        }
        entry.set.subtract(&paths.removed);
    }
    managed.drop_empty();
    let mut own = changes.own.written;
    own.subtract(super::never_owned());
    if own.is_empty() {
        return;
    }
    let entry = managed.entries.entry(key).or_insert_with(|| Entry {
        api_version: request.api_version.into(),
        time: None,
        set: Owned::default(),
    });
    entry.set.merge(own);
    if request.has_time() {
        entry.time = Some(request.now.into());
    }
}

/// Fast path for the common write in which a manager changes only fields that it alone owns:
/// updates the time without decoding the sets. `None` if it does not apply.
fn quick_update(request: &Request<'_>, list: &Value, changes: &Comparison) -> Option<Value> {
    if !changes.removed.is_empty() || !changes.added.is_empty() {
        return None;
    }
    let mut changed = changes.modified.clone();
    changed.subtract(super::never_owned());
    if changed.is_empty() {
        return Some(list.clone());
    }
    let entries = list.as_array()?;
    let updaters = entries.iter().filter(|entry| text(entry, "operation") == "Update");
    if updaters.count() > MAX_UPDATE_MANAGERS {
        return None;
    }
    let own = entries.iter().position(|entry| is_own(request, entry))?;
    let is_sole_owner = entries
        .iter()
        .enumerate()
        .all(|(index, entry)| fields_v1::agrees(&changed, entry.get("fieldsV1"), index == own));
    if !is_sole_owner {
        return None;
    }
    if !request.has_time() {
        return Some(list.clone());
    }
    let mut entries = entries.clone();
    let mut entry = entries.remove(own);
    entry.as_object_mut()?.insert("time", Value::from(request.now));
    // The new time is usually the latest, so search for the position from the end.
    let position = entries
        .iter()
        .rposition(|other| sort_key(other) < sort_key(&entry))
        .map_or(0, |before| before + 1);
    entries.insert(position, entry);
    Some(Value::Array(entries))
}

fn text<'a>(entry: &'a Value, name: &str) -> &'a str {
    entry.get(name).and_then(Value::as_str).unwrap_or_default()
}

fn is_own(request: &Request<'_>, entry: &Value) -> bool {
    !request.manager.is_empty()
        && text(entry, "operation") == "Update"
        && text(entry, "manager") == request.manager
        && text(entry, "apiVersion") == request.api_version
        && text(entry, "subresource") == request.subresource
}

fn sort_key(entry: &Value) -> [&str; 5] {
    ["operation", "time", "manager", "apiVersion", "subresource"].map(|name| text(entry, name))
}

/// Whether two objects differ only in managedFields times and resourceVersion, in which case
/// nothing is written.
pub fn same_but_for_times(old: &Map, new: &Map) -> bool {
    same_fields(old, new, &["metadata"])
        && match (old.get("metadata"), new.get("metadata")) {
            (Some(Value::Object(old)), Some(Value::Object(new))) => {
                same_fields(old, new, &["managedFields", "resourceVersion"])
                    && same_entries(old.get("managedFields"), new.get("managedFields"))
            }
            (old, new) => old == new,
        }
}

fn same_entries(old: Option<&Value>, new: Option<&Value>) -> bool {
    let (Some(Value::Array(old)), Some(Value::Array(new))) = (old, new) else {
        return old == new;
    };
    old.len() == new.len()
        && old.iter().zip(new).all(|pair| match pair {
            (Value::Object(old), Value::Object(new)) => same_fields(old, new, &["time"]),
            (old, new) => old == new,
        })
}

/// True when the objects agree, some fields aside.
fn same_fields(old: &Map, new: &Map, except: &[&str]) -> bool {
    let counted = |fields: &Map| {
        fields.len() - except.iter().filter(|name| fields.contains_key(name)).count()
    };
    counted(old) == counted(new)
        && old
            .iter()
            .filter(|(name, _)| !except.contains(&name.as_str()))
            .all(|(name, value)| new.get(name) == Some(value))
}
