//! Which objects a list or a watch is about, and what has to be read of an object to know.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use serde::Deserialize;

use super::catalog::Entry;
use super::{Registry, Target};
use crate::kube::object::{self, Object};
use crate::kube::request::field_selector::{FieldRequirement, FieldSelector};
use crate::kube::request::label_selector::LabelSelector;
use crate::kube::request::options::ListOptions;
use crate::kube::resources::fields;
use crate::kube::status::{ApiError, quoted};
use crate::kube::storage::{Stored, value};

/// Which objects of a resource a client wants to see.
#[derive(Clone)]
pub struct Selection {
    pub(super) entry: Rc<Entry>,
    labels: LabelSelector,
    fields: FieldSelector,
    /// Only this object, when not empty.
    name: String,
}

/// The part of an object that selectors look at most often.
#[derive(Deserialize)]
struct Selected {
    #[serde(default)]
    metadata: SelectedMetadata,
}

#[derive(Debug, Deserialize, Default)]
struct SelectedMetadata {
    #[serde(default)]
    name: String,
    #[serde(default)]
    namespace: String,
    #[serde(default)]
    labels: Option<BTreeMap<String, String>>,
}

impl Selection {
    /// Refuses fields that the resource does not know.
    pub fn new(target: &Target, options: &ListOptions) -> Result<Selection, ApiError> {
        let known = &target.entry.resource.field_selectors;
        for requirement in options.fields.requirements() {
            let field = &requirement.field;
            let (row, is_custom) = (&target.entry.resource, target.entry.custom.is_some());
            let everywhere = match field.as_str() {
                "metadata.name" => true,
                "metadata.namespace" => row.namespaced || !is_custom,
                _ => false,
            };
            if everywhere || known.contains(field) {
                continue;
            }
            let text = match (row.group.as_str(), known.is_empty()) {
                (_, true) if !is_custom => format!(
                    "{} is not a known field selector: only \"metadata.name\", \"metadata.namespace\"",
                    quoted(field)
                ),
                ("batch", _) => {
                    format!("field label {} not supported for {}", quoted(field), row.kind)
                }
                ("resource.k8s.io", _) => format!(
                    "field label not supported for {}, Kind={}: {field}",
                    target.entry.api_version, row.kind
                ),
                _ => format!("field label not supported: {field}"),
            };
            return Err(ApiError::bad_request(text));
        }
        Ok(Selection {
            entry: target.entry.clone(),
            labels: options.labels.clone(),
            fields: options.fields.clone(),
            name: target.name.to_string(),
        })
    }

    /// Whether every object is selected.
    pub fn selects_all(&self) -> bool {
        self.labels.is_empty() && self.fields.is_empty() && self.name.is_empty()
    }

    /// Whether a stored object is selected.
    pub fn matches_stored(&self, registry: &Registry, stored: &Stored) -> Result<bool, ApiError> {
        Ok(self.selects_all() || self.matches(registry, &Seen::of(stored))?)
    }

    /// The same for one that others look at, too. Only as much of it is read as is needed.
    pub fn matches(&self, registry: &Registry, seen: &Seen) -> Result<bool, ApiError> {
        if self.selects_all() {
            return Ok(true);
        }
        if self.fields.only_names() && !seen.value.starts_with(value::PROTOBUF_PREFIX) {
            let metadata = seen.metadata()?;
            let value_of = |field: &str| match field {
                "metadata.name" => metadata.name.clone(),
                _ => metadata.namespace.clone(),
            };
            return Ok((self.name.is_empty() || self.name == metadata.name)
                && self.fields.matches(value_of)
                && metadata.labels.as_ref().map_or_else(
                    || self.labels.matches(&BTreeMap::new()),
                    |labels| self.labels.matches(labels),
                ));
        }
        Ok(self.matches_object(&*seen.object(registry, &self.entry)?))
    }

    /// A field beside the name that must have one value, if there is one: by it watches are found.
    pub fn exact_field(&self) -> Option<(&str, &str)> {
        let is_exact = |one: &&FieldRequirement| one.equal && !one.field.starts_with("metadata.");
        let exact = self.fields.requirements().iter().find(is_exact)?;
        Some((&exact.field, &exact.value))
    }

    /// The same for labels.
    pub fn exact_label(&self) -> Option<(&str, &str)> {
        self.labels.exact()
    }

    pub fn matches_object(&self, object: &Object) -> bool {
        let group = &self.entry.resource.group;
        let plural = &self.entry.resource.plural;
        (self.name.is_empty() || self.name == object::name(object))
            && self.labels.matches_value(object::labels(object))
            && self.fields.matches(|field| fields::value(group, plural, object, field))
    }
}

/// A stored object that many look at. What is read of it is read once.
#[derive(Debug)]
pub struct Seen {
    key: Bytes,
    pub value: Bytes,
    revision: i64,
    metadata: OnceCell<SelectedMetadata>,
    /// As the first who asked wanted it: in which version, and the object.
    object: OnceCell<(String, Rc<Object>)>,
}

impl Seen {
    /// `revision` is the one that the object is shown with.
    pub fn new(key: Bytes, value: Bytes, revision: i64) -> Seen {
        Seen { key, value, revision, metadata: OnceCell::new(), object: OnceCell::new() }
    }

    fn of(stored: &Stored) -> Seen {
        Seen::new(stored.key.clone(), stored.value.clone(), stored.revision)
    }

    fn metadata(&self) -> Result<&SelectedMetadata, ApiError> {
        if let Some(known) = self.metadata.get() {
            return Ok(known);
        }
        let selected: Selected = serde_json::from_slice(&self.value)
            .map_err(|error| ApiError::internal(format!("unable to decode an object: {error}")))?;
        Ok(self.metadata.get_or_init(|| selected.metadata))
    }

    /// Its labels, if it has any. An error for what is not stored as JSON.
    pub fn labels(&self) -> Result<Option<&BTreeMap<String, String>>, ApiError> {
        Ok(self.metadata()?.labels.as_ref())
    }

    /// The whole object in the version of `entry`.
    pub fn object(&self, registry: &Registry, entry: &Entry) -> Result<Rc<Object>, ApiError> {
        if let Some((version, object)) = self.object.get()
            && *version == entry.api_version
        {
            return Ok(object.clone());
        }
        let object = registry.decode_value(entry, &self.key, &self.value, self.revision)?;
        let object = Rc::new(object);
        let _another_version_was_first =
            self.object.set((entry.api_version.clone(), object.clone()));
        Ok(object)
    }
}
