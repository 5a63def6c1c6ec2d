//! Which objects a list or a watch is about.

use std::rc::Rc;
use std::sync::Arc;

use crate::limits::INDEXED_TERMS;
use mainstay_json::parser::glance;
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::feature;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::field_selector::{FieldRequirement, FieldSelector};
use mainstay_machinery::request::label_selector::LabelSelector;
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::request::shard_selector::ShardSelector;
use mainstay_machinery::status::{ApiError, quoted};

use super::ObjectReader;
use super::index::{IndexKey, Term};
use super::selectable::SelectableFields;

/// The name, label, field and shard selectors of a request.
#[derive(Clone)]
pub struct Selection {
    pub(super) entry: Rc<Entry>,
    pub(crate) selector: Arc<Selector>,
}

/// The part of a [`Selection`] that any core can evaluate. Lists share results by its hash, and watches form
/// groups by its `Debug` text.
#[derive(Debug, Hash)]
pub(crate) struct Selector {
    labels: LabelSelector,
    fields: FieldSelector,
    /// Boxed, because very many watches have none.
    pub(super) shard: Option<Box<ShardSelector>>,
    /// Only this object, when not empty.
    pub(crate) name: String,
}

impl Selection {
    /// Refuses fields that the resource does not know, and a selector that omits the name in the path.
    pub fn new(target: &Target, options: &ListOptions) -> Result<Selection, ApiError> {
        let known = &target.entry.resource.field_selectors;
        for requirement in options.fields.requirements() {
            let field = &requirement.field;
            let row = &target.entry.resource;
            let is_custom = target.entry.custom.is_some();
            let everywhere = match field.as_str() {
                "metadata.name" => true,
                "metadata.namespace" => row.namespaced || !is_custom,
                _ => false,
            };
            if everywhere || known.contains(field) {
                continue;
            }
            let text = if known.is_empty() && !is_custom {
                format!(
                    "{} is not a known field selector: only \"metadata.name\", \"metadata.namespace\"",
                    quoted(field)
                )
            } else {
                (target.entry.kind.unknown_field)(field, &target.entry.api_version)
            };
            return Err(ApiError::bad_request(text));
        }
        let fields = options.fields.requirements();
        let name = &*target.name;
        // Of several names, kube-apiserver checks the first in sorted order.
        let names = fields.iter().filter(|it| it.equal && it.field == "metadata.name");
        let selected_name = names.map(|it| it.value.as_str()).min();
        if !(name.is_empty() || fields.is_empty() || selected_name == Some(name)) {
            let text = "fieldSelector metadata.name doesn't match requested name";
            return Err(ApiError::bad_request(text));
        }
        let is_sharded = !options.shard_selector.is_empty()
            && target.entry.resource.stored
            && target.entry.features.gates.has(feature!(ShardedListAndWatch));
        let shard = is_sharded.then(|| ShardSelector::parse(&options.shard_selector));
        let selector = Selector {
            labels: options.labels.clone(),
            fields: options.fields.clone(),
            shard: shard.transpose()?.map(Box::new),
            name: target.name.to_string(),
        };
        Ok(Selection { entry: target.entry.clone(), selector: Arc::new(selector) })
    }

    /// Like [`new`](Self::new), without a field selector that only repeats the name. A watch keeps its selection
    /// for long, and needs no index of a list.
    pub(crate) fn of_watch(target: &Target, options: &ListOptions) -> Result<Selection, ApiError> {
        let mut selection = Selection::new(target, options)?;
        let selector = Arc::get_mut(&mut selection.selector).expect("it is new");
        let repeats_name = |one: &FieldRequirement| {
            one.equal && one.field == "metadata.name" && one.value == selector.name
        };
        if !selector.name.is_empty() && selector.fields.requirements().iter().all(repeats_name) {
            selector.fields = FieldSelector::default();
        }
        Ok(selection)
    }

    /// Whether every object is selected.
    pub(crate) fn selects_all(&self) -> bool {
        self.selector.selects_all()
    }

    /// Whether a stored object is selected.
    pub(crate) fn matches_stored(
        &self,
        reader: &ObjectReader,
        stored: &Stored,
    ) -> Result<bool, ApiError> {
        if self.selects_all() {
            return Ok(true);
        }
        // Most objects of a list fail here, without any allocation.
        if let Some((key, expected)) = self.exact_label()
            && let Some(label) = glance(&stored.value, ["metadata", "labels", key])
            && label != expected
        {
            return Ok(false);
        }
        let object = SelectableFields::of(stored);
        // A selector may repeat a field any number of times.
        for requirement in self.selector.fields.requirements().iter().take(INDEXED_TERMS) {
            object.load_kept(reader, &self.entry, &requirement.field);
        }
        self.matches(reader, &object)
    }

    /// Whether a shared object is selected. Reads only as much of it as needed.
    pub fn matches(
        &self,
        reader: &ObjectReader,
        selectable: &SelectableFields,
    ) -> Result<bool, ApiError> {
        self.selector.matches(reader, &self.entry, selectable)
    }

    /// A non-metadata field that must equal one value. Watches are indexed by it.
    pub(crate) fn exact_field(&self) -> Option<(&str, &str)> {
        self.selector.exact_field()
    }

    /// A label that must equal one value.
    pub(crate) fn exact_label(&self) -> Option<(&str, &str)> {
        self.selector.exact_label()
    }

    /// For a resource that is not stored, and so has no shards.
    pub(crate) fn matches_object(&self, object: &Object) -> bool {
        let Selector { labels, fields, name, .. } = &*self.selector;
        (name.is_empty() || name == object::name(object))
            && labels.matches_value(object::labels(object))
            && fields.matches(|field| self.entry.kind.field_value(object, field))
    }

    /// The requirements that an index can serve. Every selected object meets each of them.
    pub(super) fn index_terms(&self) -> Vec<Term> {
        let fields = self.selector.fields.requirements().iter();
        let fields = fields.filter(|one| one.equal && one.field != "metadata.namespace");
        let fields = fields.map(|one| Term::field(&one.field, &one.value));
        let labels = self.selector.labels.required().map(|(key, values)| Term {
            key: IndexKey::Label(key.to_owned()),
            values: values.map(<[String]>::to_vec),
        });
        fields.chain(labels).take(INDEXED_TERMS).collect()
    }
}

impl Selector {
    pub(crate) fn selects_all(&self) -> bool {
        self.labels.is_empty()
            && self.fields.is_empty()
            && self.shard.is_none()
            && self.name.is_empty()
    }

    pub(crate) fn matches(
        &self,
        reader: &ObjectReader,
        entry: &Entry,
        selectable: &SelectableFields,
    ) -> Result<bool, ApiError> {
        if !self.labels.is_empty() && !self.labels.matches_value(selectable.labels(reader, entry)?)
        {
            return Ok(false);
        }
        for FieldRequirement { field, equal, value } in self.fields.requirements() {
            if selectable.has(reader, entry, field, value)? != *equal {
                return Ok(false);
            }
        }
        if let Some(shard) = &self.shard
            && !shard.matches(selectable.field_text(reader, entry, shard.field)?.as_str())
        {
            return Ok(false);
        }
        Ok(self.name.is_empty() || selectable.has(reader, entry, "metadata.name", &self.name)?)
    }

    pub(crate) fn exact_field(&self) -> Option<(&str, &str)> {
        let is_exact = |one: &&FieldRequirement| one.equal && !one.field.starts_with("metadata.");
        let exact = self.fields.requirements().iter().find(is_exact)?;
        Some((&exact.field, &exact.value))
    }

    pub(crate) fn exact_label(&self) -> Option<(&str, &str)> {
        self.labels.exact()
    }
}
