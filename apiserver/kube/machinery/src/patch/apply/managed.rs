//! The entries of `metadata.managedFields`: who set which fields, how and when.

use std::collections::BTreeMap;

use mainstay_json::{Map, Text, Value};

use super::Request;
use super::compare::{fit_to_table, fits_table};
use super::field_set::FieldSet;
use super::owned::Owned;
use super::shape::Types;
use crate::patch::limits::MAX_UPDATE_MANAGERS;
use crate::schema::FieldKind;

/// The manager that the oldest Update entries are merged into when there are too many.
const ANCIENT_CHANGES: &str = "ancient-changes";

/// How fields were set. Variants are in the sort order of the encoded list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Operation {
    /// Server-side apply.
    Apply,
    /// Everything else.
    Update,
}

impl Operation {
    fn name(self) -> &'static str {
        match self {
            Operation::Apply => "Apply",
            Operation::Update => "Update",
        }
    }

    fn parse(name: &str) -> Option<Operation> {
        match name {
            "Apply" => Some(Operation::Apply),
            "Update" => Some(Operation::Update),
            _ => None,
        }
    }
}

/// The identity of an entry. Apply entries span API versions, so their `api_version` is empty.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ManagerKey {
    pub(super) manager: Text,
    pub(super) operation: Operation,
    pub(super) api_version: Text,
    pub(super) subresource: Text,
}

impl ManagerKey {
    pub(super) fn new(
        manager: &str,
        operation: Operation,
        api_version: &str,
        subresource: &str,
    ) -> ManagerKey {
        let manager = if manager.is_empty() { "unknown" } else { manager };
        let api_version = match operation {
            Operation::Apply => "",
            Operation::Update => api_version,
        };
        ManagerKey {
            manager: manager.into(),
            operation,
            api_version: api_version.into(),
            subresource: subresource.into(),
        }
    }
}

/// As conflicts name a manager: `"kubectl" with subresource "scale" using apps/v1`.
impl std::fmt::Display for ManagerKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?}", self.manager)?;
        if !self.subresource.is_empty() {
            write!(f, " with subresource {:?}", self.subresource)?;
        }
        if self.operation == Operation::Update {
            write!(f, " using {}", self.api_version)?;
        }
        Ok(())
    }
}

#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub(super) api_version: Text,
    /// RFC 3339. Absent for an applier that has never changed anything.
    pub(super) time: Option<Text>,
    pub(super) set: Owned,
}

/// All entries of one object.
#[derive(Debug, Clone, Default)]
pub(super) struct Managed {
    pub(super) entries: BTreeMap<ManagerKey, Entry>,
}

/// `metadata.managedFields` of an object.
pub(super) fn managed_fields_of(object: &Map) -> Option<&Value> {
    object.get("metadata")?.get("managedFields")
}

/// Validates `metadata.managedFields`.
pub fn check_managed_fields(object: &Map) -> Result<(), String> {
    Managed::decode(managed_fields_of(object)).map(drop)
}

/// Sets or, with `None`, removes `metadata.managedFields`.
pub(super) fn set_managed_fields(object: &mut Map, managed_fields: Option<Value>) {
    if managed_fields.is_some() {
        object.entry("metadata").or_insert_with(|| Value::Object(Map::new()));
    }
    let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) else {
        return;
    };
    match managed_fields {
        Some(list) => metadata.insert("managedFields", list),
        None => metadata.remove("managedFields"),
    };
}

impl Managed {
    /// Decodes and validates the list.
    pub(super) fn decode(list: Option<&Value>) -> Result<Managed, String> {
        let mut managed = Managed::default();
        let entries = match list {
            None | Some(Value::Null) => return Ok(managed),
            Some(Value::Array(entries)) => entries,
            Some(_) => return Err("managedFields must be a list".to_string()),
        };
        for (index, entry) in entries.iter().enumerate() {
            let text = |name: &str| entry.get(name).and_then(Value::as_str).unwrap_or_default();
            let operation = Operation::parse(text("operation"))
                .ok_or_else(|| "operation must be `Apply` or `Update`".to_string())?;
            let api_version = text("apiVersion");
            if api_version.is_empty() {
                return Err("apiVersion must not be empty".to_string());
            }
            match text("fieldsType") {
                "FieldsV1" => {}
                "" => {
                    return Err(format!("missing fieldsType in managed fields entry {index}"));
                }
                other => {
                    return Err(format!(
                        "invalid fieldsType {other:?} in managed fields entry {index}"
                    ));
                }
            }
            let set =
                Owned::decode(entry.get("fieldsV1").unwrap_or(&Value::Null)).ok_or_else(|| {
                    format!("fieldsV1 of managed fields entry {index} is not a field set")
                })?;
            let mut key =
                ManagerKey::new(text("manager"), operation, api_version, text("subresource"));
            // An empty manager name in a stored entry is not replaced by `unknown`.
            key.manager = text("manager").into();
            let time = entry.get("time").and_then(Value::as_str).map(Text::new);
            let entry = Entry { api_version: api_version.into(), time, set };
            managed.entries.insert(key, entry);
        }
        Ok(managed)
    }

    /// The written list, sorted; `None` when there is nothing to write.
    pub(super) fn encode(&self) -> Option<Value> {
        if self.entries.is_empty() {
            return None;
        }
        let mut entries: Vec<(&ManagerKey, &Entry)> = self.entries.iter().collect();
        entries.sort_by(|(left_key, left), (right_key, right)| {
            let sort_key = |key: &'_ ManagerKey| key.operation;
            sort_key(left_key)
                .cmp(&sort_key(right_key))
                .then_with(|| left.time.cmp(&right.time))
                .then_with(|| left_key.manager.cmp(&right_key.manager))
                .then_with(|| left.api_version.cmp(&right.api_version))
                .then_with(|| left_key.subresource.cmp(&right_key.subresource))
        });
        let list = entries.into_iter().map(|(key, entry)| encode_entry(key, entry));
        Some(Value::Array(list.collect()))
    }

    /// See [`fit_to_table`]. Entries of other API versions are skipped, because their paths may
    /// differ.
    pub(super) fn fit_to_table(&mut self, request: &Request<'_>) {
        let kind = FieldKind::Struct(request.type_id);
        let of_version = |entry: &&mut Entry| entry.api_version == request.api_version;
        for entry in self.entries.values_mut().filter(of_version) {
            let types = Types::new(request.schema);
            if !fits_table(types, &kind, &entry.set) {
                fit_to_table(types, &kind, entry.set.edit());
            }
        }
    }

    pub(super) fn has_version(&self, api_version: &str) -> bool {
        self.entries.values().any(|entry| entry.api_version == api_version)
    }

    pub(super) fn drop_empty(&mut self) {
        self.entries.retain(|_, entry| !entry.set.is_empty());
    }

    /// Merges the oldest updaters of each version into one until few enough are left.
    pub(super) fn cap_updaters(&mut self) {
        if self.entries.len() <= MAX_UPDATE_MANAGERS {
            return;
        }
        let mut updaters: Vec<(Option<Text>, ManagerKey)> = self
            .entries
            .iter()
            .filter(|(key, _)| key.operation == Operation::Update)
            .map(|(key, entry)| (entry.time.clone(), key.clone()))
            .collect();
        let mut count = updaters.len();
        if count <= MAX_UPDATE_MANAGERS {
            return;
        }
        updaters.sort();
        let mut first_of_version: BTreeMap<Text, ManagerKey> = BTreeMap::new();
        for (time, key) in updaters {
            if count <= MAX_UPDATE_MANAGERS {
                break;
            }
            let Some(first) = first_of_version.get(&key.api_version) else {
                first_of_version.insert(key.api_version.clone(), key);
                continue;
            };
            let bucket = ManagerKey::new(ANCIENT_CHANGES, Operation::Update, &key.api_version, "");
            if !self.entries.contains_key(&bucket)
                && let Some(oldest) = self.entries.remove(first)
            {
                self.entries.insert(bucket.clone(), oldest);
            }
            if bucket != key
                && let Some(merged) = self.entries.remove(&key)
                && let Some(entry) = self.entries.get_mut(&bucket)
            {
                entry.set.merge(FieldSet::clone(&merged.set));
                entry.time = time;
                count -= 1;
            }
        }
    }
}

fn encode_entry(key: &ManagerKey, entry: &Entry) -> Value {
    let mut fields = Vec::with_capacity(7);
    let mut put = |name: &'static str, value: Value| fields.push((Text::new_static(name), value));
    put("apiVersion", entry.api_version.clone().into());
    put("fieldsType", Text::new_static("FieldsV1").into());
    put("fieldsV1", entry.set.encode());
    put("manager", key.manager.clone().into());
    put("operation", Text::new_static(key.operation.name()).into());
    if !key.subresource.is_empty() {
        put("subresource", key.subresource.clone().into());
    }
    if let Some(time) = &entry.time {
        put("time", time.clone().into());
    }
    Value::Object(fields.into_iter().collect())
}
