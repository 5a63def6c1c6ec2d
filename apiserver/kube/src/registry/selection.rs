//! Which objects a list or a watch is about.

use std::rc::Rc;

use mainstay_json::parser::glance;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::field_selector::{FieldRequirement, FieldSelector};
use mainstay_machinery::request::label_selector::LabelSelector;
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::{ApiError, quoted};
use mainstay_resources::fields;

use super::catalog::Entry;
use super::selectable::SelectableFields;
use super::{Registry, Target};
use crate::storage::Stored;

/// The name, label and field selectors of a request.
#[derive(Clone)]
pub struct Selection {
    pub(super) entry: Rc<Entry>,
    labels: LabelSelector,
    fields: FieldSelector,
    /// Only this object, when not empty.
    name: String,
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
        // Most objects of a list fail here, without any allocation.
        if let Some((key, expected)) = self.exact_label()
            && let Some(label) = glance(&stored.value, ["metadata", "labels", key])
            && label != expected
        {
            return Ok(false);
        }
        Ok(self.selects_all() || self.matches(registry, &SelectableFields::of(stored))?)
    }

    /// Whether a shared object is selected. Reads only as much of it as needed.
    pub fn matches(
        &self,
        registry: &Registry,
        selectable: &SelectableFields,
    ) -> Result<bool, ApiError> {
        let entry = &self.entry;
        if !self.labels.is_empty()
            && !self.labels.matches_value(selectable.labels(registry, entry)?)
        {
            return Ok(false);
        }
        for FieldRequirement { field, equal, value } in self.fields.requirements() {
            if selectable.has(registry, entry, field, value)? != *equal {
                return Ok(false);
            }
        }
        Ok(self.name.is_empty() || selectable.has(registry, entry, "metadata.name", &self.name)?)
    }

    /// A non-metadata field that must equal one value. Watches are indexed by it.
    pub fn exact_field(&self) -> Option<(&str, &str)> {
        let is_exact = |one: &&FieldRequirement| one.equal && !one.field.starts_with("metadata.");
        let exact = self.fields.requirements().iter().find(is_exact)?;
        Some((&exact.field, &exact.value))
    }

    /// A label that must equal one value.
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
