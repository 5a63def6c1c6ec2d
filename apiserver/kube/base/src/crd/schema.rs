//! The schema of one custom resource version, and the data derived from it.
//!
//! A large cluster has a thousand CRDs, and most are never used. A schema therefore
//! stays compressed, in a few kilobytes, and its tree, types and rules are in a cache.

use std::io::Write;
use std::sync::Arc;

use flate2::Compression;
use flate2::write::{DeflateDecoder, DeflateEncoder};
use mainstay_json::Value;
use mainstay_machinery::schema::Schema;
use mainstay_resources::Features;
use mainstay_runtime::cache::{Size, Slot, SlotCache};
use mainstay_runtime::context::ServerLocal;

use super::{cel, embedded, flag, types, walk};
use crate::interruption::shared_value;
use crate::limits::{INLINE_SCHEMA_BYTES, SCHEMA_BUDGET_PARTS};

pub static CACHE: ServerLocal<SlotCache> =
    ServerLocal::new(|| SlotCache::new("schemas", Size::PartOfBudget(SCHEMA_BUDGET_PARTS)));

/// The owner of the memory that a CRD holds outside the caches.
pub const OWNER: &str = crate::derived::Share::Definitions.owner();

/// A schema's parts of the OpenAPI documents, by format and section.
pub type Fragments = [[Slot; 2]; 4];

/// An `openAPIV3Schema` as deflated JSON.
#[derive(Clone)]
pub struct Packed(Arc<[u8]>);

/// Prints a digest, from which the hash of an OpenAPI document is derived.
impl std::fmt::Debug for Packed {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Packed({:032x})", xxhash_rust::xxh3::xxh3_128(&self.0))
    }
}

impl Packed {
    pub fn new(schema: &Value) -> Packed {
        let mut packer = DeflateEncoder::new(Vec::new(), Compression::fast());
        serde_json::to_writer(&mut packer, schema).expect("memory takes all writes");
        Packed(packer.finish().expect("memory takes all writes").into())
    }

    /// Whether both share one allocation.
    pub fn is(&self, other: &Packed) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    pub fn unpack(&self) -> Value {
        let mut unpacker = DeflateDecoder::new(Vec::new());
        unpacker.write_all(&self.0).expect("the bytes are our own");
        let json = unpacker.finish().expect("the bytes are our own");
        mainstay_json::parser::parse_value(&json).expect("it was part of a decoded object")
    }
}

/// A schema that is unpacked and compiled on first use. Clones share the results.
#[derive(Debug, Clone)]
pub struct CustomSchema {
    own: Arc<Compiled>,
    definition: Arc<Shared>,
}

/// What all versions of one CRD have in common.
#[derive(Debug, Default)]
pub(super) struct Shared {
    /// The schemas of all versions, served or not, by `apiVersion`.
    pub(super) versions: Vec<(String, Arc<Compiled>)>,
    pub(super) list_kind: String,
    /// `spec.preserveUnknownFields`, which only a CRD created through `v1beta1` can have.
    pub(super) preserves_unknown_fields: bool,
    /// An earlier CRD of its name has left objects.
    pub(super) inherits_objects: bool,
    /// The CRD's UID and generation.
    pub(super) revision: (String, i64),
}

/// One schema and its derived forms.
#[derive(Debug)]
pub(super) struct Compiled {
    packed: Packed,
    /// The name of the root type, such as `example.com/v1.CronTab`.
    name: String,
    has_embedded: bool,
    /// It is large, or has patterns or CEL rules.
    is_slow_to_compile: bool,
    tree: Slot,
    rules: Slot,
    fragments: Arc<Fragments>,
    types: Slot,
}

/// Removes the descriptions, which are most of a schema's text and serve only OpenAPI.
fn remove_descriptions(schema: &mut Value) {
    let Value::Object(node) = schema else { return };
    node.remove("description");
    if let Some(Value::Object(properties)) = node.get_mut("properties") {
        properties.values_mut().for_each(remove_descriptions);
    }
    for keyword in ["items", "additionalProperties"] {
        node.get_mut(keyword).into_iter().for_each(remove_descriptions);
    }
}

impl Compiled {
    pub(super) fn new(schema: &Value, name: String) -> Arc<Compiled> {
        let has_embedded = walk::any_node(schema, &|node| flag(node, embedded::KEYWORD));
        let (tree, rules, fragments, types) = Default::default();
        let packed = Packed::new(schema);
        let has_program = |node: &Value| {
            ["pattern", "x-kubernetes-validations"].iter().any(|key| node.get(*key).is_some())
        };
        let is_slow_to_compile =
            packed.0.len() > INLINE_SCHEMA_BYTES || walk::any_node(schema, &has_program);
        Arc::new(Compiled {
            packed,
            name,
            has_embedded,
            is_slow_to_compile,
            tree,
            rules,
            fragments,
            types,
        })
    }

    fn tree(&self) -> Arc<Value> {
        shared_value(&self.tree, &CACHE, || {
            let mut tree = self.packed.unpack();
            remove_descriptions(&mut tree);
            tree
        })
    }
}

impl CustomSchema {
    #[cfg(test)]
    pub fn new(schema: &Value, name: String) -> CustomSchema {
        CustomSchema { own: Compiled::new(schema, name), definition: Arc::default() }
    }

    /// The schema at `index` in the versions of a CRD.
    pub(super) fn of_version(definition: &Arc<Shared>, index: usize) -> CustomSchema {
        CustomSchema { own: definition.versions[index].1.clone(), definition: definition.clone() }
    }

    pub fn packed(&self) -> &Packed {
        &self.own.packed
    }

    /// `openAPIV3Schema` without descriptions, from the cache.
    pub fn tree(&self) -> Arc<Value> {
        self.own.tree()
    }

    /// The [`tree`](Self::tree) of any version of the same CRD.
    pub(super) fn tree_of(&self, api_version: &str) -> Option<Arc<Value>> {
        let found = self.definition.versions.iter().find(|(name, _)| name == api_version);
        found.map(|(_, schema)| schema.tree())
    }

    /// The types of the objects, for server-side apply.
    pub fn types(&self) -> Arc<Schema> {
        shared_value(&self.own.types, &CACHE, || {
            types::types_of(&self.tree(), &self.own.name, self.preserves_unknown_fields())
        })
    }

    pub fn rules(&self, features: &Features) -> Arc<Option<cel::Rules>> {
        shared_value(&self.own.rules, &CACHE, || cel::rules(&self.tree(), features))
    }

    pub fn fragments(&self) -> &Arc<Fragments> {
        &self.own.fragments
    }

    /// Frees what is cached for all versions of the CRD, whoever still refers to them.
    pub fn evict(&self) {
        for (_, own) in &self.definition.versions {
            own.fragments
                .iter()
                .flatten()
                .chain([&own.tree, &own.types, &own.rules])
                .for_each(Slot::clear);
        }
    }

    /// Whether the next use may spend more time on compilation than an executor can spare.
    pub(crate) fn is_slow_to_compile(&self) -> bool {
        let own = &self.own;
        own.is_slow_to_compile
            && ![&own.tree, &own.types, &own.rules].into_iter().all(Slot::is_filled)
    }

    /// Builds all derived forms.
    pub fn compile(&self, features: &Features) {
        let _forms = (self.tree(), self.types(), self.rules(features));
    }

    pub(super) fn has_embedded(&self) -> bool {
        self.own.has_embedded
    }

    pub fn preserves_unknown_fields(&self) -> bool {
        self.definition.preserves_unknown_fields
    }

    /// The CRD's `listKind`. Empty for a schema without a CRD.
    pub fn list_kind(&self) -> &str {
        &self.definition.list_kind
    }

    /// Whether both come from the same `spec` of the same CRD.
    pub fn is_of_same_spec(&self, other: &CustomSchema) -> bool {
        self.definition.revision == other.definition.revision
    }

    /// The CRD's UID and generation.
    pub fn spec_revision(&self) -> &(String, i64) {
        &self.definition.revision
    }

    /// Whether objects may have been stored under an earlier schema.
    pub(super) fn has_changed(&self) -> bool {
        self.definition.revision.1 > 1 || self.definition.inherits_objects
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn schema_survives_compression() {
        let fields = (0..200).map(|number| {
            let field = json!({"type": "string", "pattern": "^[a-z]+$", "description": "A name."});
            (format!("field{number}"), field)
        });
        let schema = json!({"type": "object", "properties": Value::Object(fields.collect())});
        let custom = CustomSchema::new(&schema, "example.com/v1.Thing".to_owned());
        assert!(custom.packed().0.len() < 2048, "{} bytes", custom.packed().0.len());
        assert_eq!(custom.packed().unpack(), schema);
        assert_eq!(
            custom.tree()["properties"]["field0"],
            json!({"type": "string", "pattern": "^[a-z]+$"})
        );
        assert!(custom.rules(&Features::default()).is_none());
    }
}
