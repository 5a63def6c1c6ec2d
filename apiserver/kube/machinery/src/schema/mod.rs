//! The schema table: every served type and resource, as data.
//!
//! It drives decoding, defaulting, pruning, patches, OpenAPI, discovery and tables. Each custom
//! resource gets a table of its own at run time and uses the same code.

use mainstay_json::{Text, Value};
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use crate::gates::Gates;
use crate::release::Release;

mod filter;
#[cfg(test)]
pub(crate) mod golden;
mod lifetimes;
mod names;
mod runtime_config;
pub use mainstay_cel::quantity;
pub mod published;
mod resources;
pub mod spelling;
#[cfg(test)]
mod tests;
mod text;
pub mod timestamp;

pub use filter::RestrictedFields;
pub use names::Names;
pub use runtime_config::RuntimeConfig;
pub(crate) use text::TableError;

/// All types and resources of one source (the built-in ones, or one custom resource).
#[derive(Debug, Default)]
pub struct Schema {
    types: Vec<Arc<TypeDef>>,
    resources: Vec<Arc<Resource>>,
    by_name: HashMap<String, TypeId>,
    by_kind: HashMap<GroupVersionKind, TypeId>,
    /// The defaults of list keys in a CRD schema: the item type, the field and its default.
    key_defaults: Vec<(TypeId, String, Value)>,
    /// The resources that differ between releases: the index, the row as the table has it, and how it
    /// differs. `resources` has them as the default release does.
    lifetimes: Vec<(usize, Resource, lifetimes::ResourceLifetime)>,
    /// The release whose enums and defaults it states.
    release: Release,
}

/// The index of a [`TypeDef`] in its [`Schema`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct TypeId(pub u32);

/// A group, version and kind. The core group is "".
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct GroupVersionKind {
    pub group: String,
    pub version: String,
    pub kind: String,
}

/// A structure: fields by JSON name.
#[derive(Debug)]
pub struct TypeDef {
    /// The OpenAPI name, such as `io.k8s.api.core.v1.PodSpec`.
    pub name: String,
    /// Sorted by `json_name`.
    pub fields: Vec<Field>,
    /// Set for top-level kinds.
    pub gvk: Option<GroupVersionKind>,
    /// Server-side apply treats the structure as one value (`x-kubernetes-map-type: atomic`).
    pub atomic: bool,
    /// Unknown fields are preserved (`x-kubernetes-preserve-unknown-fields`).
    pub open: bool,
    pub names: Names,
}

impl TypeDef {
    /// The field with this JSON name.
    pub fn field(&self, json_name: &str) -> Option<&Field> {
        self.position(json_name).map(|position| &self.fields[position])
    }

    /// The index in `fields` of the field with this JSON name.
    pub fn position(&self, json_name: &str) -> Option<usize> {
        self.names.find(&self.fields, json_name)
    }

    /// The JSON names, by index in `fields`.
    pub(crate) fn keys(&self) -> &[Text] {
        self.names.keys(&self.fields)
    }

    /// The indexes of the fields for which [`Field::is_written_when_absent`] holds.
    pub(crate) fn written_when_absent(&self) -> &[usize] {
        self.names.written_when_absent(&self.fields)
    }
}

/// A field of a structure.
#[derive(Debug, Clone)]
pub struct Field {
    pub json_name: String,
    pub kind: FieldKind,
    /// `required` in OpenAPI: it is written even when it is zero.
    pub required: bool,
    /// The Go field is a value, not a pointer. A structure, time, quantity or int-or-string is then
    /// written even when unset (`status: {}`); a zero number, boolean or string is omitted unless
    /// `required`.
    pub by_value: bool,
    /// Optional, but written even when zero or absent.
    pub always_written: bool,
    /// Required, but omitted when zero or absent.
    pub omitted: bool,
    /// The number in the type's protobuf message; 0 when the field has none.
    pub protobuf: u32,
    /// The numbers of the enclosing protobuf messages, outermost first, for fields that JSON
    /// inlines (`volumes[].hostPath` is field 1 of message 2 of a volume).
    pub protobuf_outer: Vec<u32>,
    /// `x-kubernetes-patch-merge-key`: how strategic merge patch matches the elements of a list.
    pub patch_merge_key: Option<String>,
    /// `x-kubernetes-patch-strategy` contains `merge`.
    pub patch_merge: bool,
    /// `x-kubernetes-patch-strategy` contains `retainKeys`.
    pub patch_retain_keys: bool,
}

impl Field {
    /// An optional field held by pointer, without a protobuf number or patch rules.
    pub fn new(json_name: impl Into<String>, kind: FieldKind) -> Field {
        Field {
            json_name: json_name.into(),
            kind,
            required: false,
            by_value: false,
            always_written: false,
            omitted: false,
            protobuf: 0,
            protobuf_outer: Vec::new(),
            patch_merge_key: None,
            patch_merge: false,
            patch_retain_keys: false,
        }
    }

    /// Whether it is written even when it is zero or absent.
    pub(crate) fn is_always_written(&self) -> bool {
        self.always_written || (self.required && !self.omitted)
    }

    /// Whether Go writes something for it although nobody set it.
    pub(crate) fn is_written_when_absent(&self) -> bool {
        let is_never_empty = self.kind.is_struct_like() || matches!(self.kind, FieldKind::Any);
        (self.by_value && is_never_empty) || self.is_always_written()
    }
}

/// What a field holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FieldKind {
    Boolean,
    Int32,
    Int64,
    Double,
    String,
    /// Base64 in JSON.
    Bytes,
    /// RFC 3339, whole seconds.
    Time,
    /// RFC 3339, microseconds.
    MicroTime,
    /// A resource quantity such as `100m` or `1Gi`; a number is accepted.
    Quantity,
    IntOrString,
    /// Any object or value: RawExtension, JSON, FieldsV1.
    Any,
    /// In a CRD schema: a nested schema of this type, or the alternative.
    SchemaOr(SchemaOr, TypeId),
    /// A structure.
    Struct(TypeId),
    /// A list; how its elements merge, and what they are.
    List(ListKind, Box<FieldKind>),
    /// A map from string; `atomic` when server-side apply treats it as one value.
    Map {
        atomic: bool,
        value: Box<FieldKind>,
    },
}

impl FieldKind {
    /// Kinds that are structs in Go, on which `omitempty` has no effect.
    pub(crate) fn is_struct_like(&self) -> bool {
        matches!(
            self,
            FieldKind::Struct(_)
                | FieldKind::Time
                | FieldKind::MicroTime
                | FieldKind::Quantity
                | FieldKind::IntOrString
        )
    }
}

/// The alternative to a nested schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SchemaOr {
    /// `items`: a list of schemas.
    Array,
    /// `additionalProperties`, `additionalItems`: true or false.
    Boolean,
    /// `dependencies`: a list of property names.
    Strings,
}

/// `x-kubernetes-list-type`. A list without one is atomic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ListKind {
    Atomic,
    Set,
    /// Elements are structures identified by these keys.
    Map(Vec<String>),
}

/// One resource of one version.
#[derive(Debug, Clone)]
pub struct Resource {
    pub group: String,
    pub version: String,
    /// `pods`
    pub plural: String,
    /// `pod`
    pub singular: String,
    pub kind: String,
    pub namespaced: bool,
    pub short_names: Vec<String>,
    pub categories: Vec<String>,
    /// In discovery's order (alphabetical).
    pub verbs: Vec<String>,
    pub subresources: Vec<Subresource>,
    /// The key prefix of its objects below `/registry/`, such as `minions` for nodes.
    pub storage_prefix: String,
    /// The type of its objects.
    pub type_id: TypeId,
    /// The kind and version in storage, which may differ for a resource with several versions.
    pub stored_as: GroupVersionKind,
    /// False for reviews, bindings and component statuses, which are not stored.
    pub stored: bool,
    /// Whether it appears in discovery and its paths are served.
    pub served: bool,
    /// It is served only if `--runtime-config` enables it.
    pub on_request: bool,
    /// Field selectors beyond `metadata.name` and `metadata.namespace`.
    pub field_selectors: Vec<String>,
}

#[derive(Debug, Clone)]
pub struct Subresource {
    /// `status`
    pub name: String,
    pub kind: GroupVersionKind,
    pub verbs: Vec<String>,
}

impl Resource {
    pub fn gvk(&self) -> GroupVersionKind {
        GroupVersionKind {
            group: self.group.clone(),
            version: self.version.clone(),
            kind: self.kind.clone(),
        }
    }

    /// The subresource of this name.
    pub fn subresource(&self, name: &str) -> Option<&Subresource> {
        self.subresources.iter().find(|row| row.name == name)
    }
}

const TYPES: &str = include_str!("table.txt");
const RESOURCES: &str = include_str!("resources.txt");

impl Schema {
    /// Sets the defaults that server-side apply assumes for omitted keys of list items.
    pub fn with_key_defaults(self, key_defaults: Vec<(TypeId, String, Value)>) -> Schema {
        Schema { key_defaults, ..self }
    }

    pub(crate) fn key_default(&self, item: TypeId, key: &str) -> Option<&Value> {
        let found = self.key_defaults.iter().find(|(id, name, _)| *id == item && name == key);
        found.map(|(.., value)| value)
    }

    /// The built-in types of all releases, parsed on first use (a few milliseconds). Its resources are
    /// served as in the default release.
    pub fn builtin() -> &'static Schema {
        static BUILTIN: OnceLock<Schema> = OnceLock::new();
        BUILTIN.get_or_init(|| {
            Schema::parse(TYPES, RESOURCES).expect("the embedded table is tested to be readable")
        })
    }

    /// Whether this is the table of the built-in types.
    pub(crate) fn is_builtin(&self) -> bool {
        std::ptr::eq(self, Schema::builtin())
    }

    /// Parses a table. `text.rs` and `resources.rs` describe the syntax.
    pub(crate) fn parse(types: &str, resources: &str) -> Result<Schema, TableError> {
        let types = text::parse_types(types)?;
        let mut schema = Schema::new(types, Vec::new());
        for (row, lifetime) in resources::parse_resources(resources, &schema.types)? {
            schema.resources.push(Arc::new(lifetime.apply(&row, &Gates::default())));
            if lifetime != lifetimes::ResourceLifetime::UNCHANGING {
                schema.lifetimes.push((schema.resources.len() - 1, row, lifetime));
            }
        }
        Ok(schema)
    }

    /// Builds a table. A type's id is its index.
    pub fn new(types: Vec<Arc<TypeDef>>, resources: Vec<Arc<Resource>>) -> Schema {
        let ids = || types.iter().enumerate().map(|(index, row)| (row, TypeId(index as u32)));
        let by_name = ids().map(|(row, id)| (row.name.clone(), id)).collect();
        let by_kind = ids().filter_map(|(row, id)| Some((row.gvk.clone()?, id))).collect();
        Schema {
            types,
            resources,
            by_name,
            by_kind,
            key_defaults: Vec::new(),
            lifetimes: Vec::new(),
            release: Release::DEFAULT,
        }
    }

    /// The type with this OpenAPI name.
    pub fn type_named(&self, name: &str) -> Option<TypeId> {
        self.by_name.get(name).copied()
    }

    /// The type of this kind, served or not.
    pub fn type_of_kind(&self, kind: &GroupVersionKind) -> Option<TypeId> {
        self.by_kind.get(kind).copied()
    }

    /// The type with this id. Panics on an id from another table.
    pub fn type_def(&self, id: TypeId) -> &Arc<TypeDef> {
        &self.types[id.0 as usize]
    }

    /// All types, by their ids.
    pub fn types(&self) -> &[Arc<TypeDef>] {
        &self.types
    }

    /// All resources in discovery order, including those that are not served.
    pub fn resources(&self) -> &[Arc<Resource>] {
        &self.resources
    }

    /// The resource served at this path.
    pub fn resource(&self, group: &str, version: &str, plural: &str) -> Option<&Arc<Resource>> {
        self.resources
            .iter()
            .find(|r| r.served && r.group == group && r.version == version && r.plural == plural)
    }
}
