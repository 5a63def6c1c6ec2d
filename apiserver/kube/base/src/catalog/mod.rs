//! The catalog of served resources, each with its schema row, kind and storage keys. Built-in
//! resources are fixed. Custom resources follow their definitions.

mod encodings;
pub mod fields;
mod heartbeat;
pub mod kinds;
pub mod mirror;
pub mod reset;
pub mod scale;
mod stored;
mod target;
mod upstream_form;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::rc::Rc;
use std::sync::Arc;

use hashbrown::HashTable;
use mainstay_json::Value;
use mainstay_machinery::codec::protobuf::EncodingTemplates;
use mainstay_machinery::codec::{self, Decoded, Format, ObjectError};
use mainstay_machinery::gates::Gates;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::{GroupVersionKind, Resource, Schema};
use mainstay_machinery::status::{ApiError, Named};
use mainstay_machinery::value::Splice;
use mainstay_resources::Features;
use mainstay_resources::kind::{Generation, Kind};
use mainstay_resources::kinds::CUSTOM;
use mainstay_runtime::cache::Holding;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;
use xxhash_rust::xxh3::xxh3_64;

use crate::crd::conversion::Conversion;
use crate::crd::{self, CustomType, Row};
use crate::options::ApiOptions;
use crate::storage::keys;

pub use self::heartbeat::HeartbeatFields;
pub use self::target::Target;

/// One served resource of one version.
pub struct Entry {
    pub resource: Arc<Resource>,
    pub kind: &'static Kind,
    /// `apps/v1`
    pub api_version: String,
    stored_api_version: String,
    /// The prefix of stored values that can be served in this version without decoding.
    pub splice: Option<Splice>,
    /// Where heartbeats carry their timestamp, if the resource has heartbeats.
    pub heartbeat_fields: Option<Box<HeartbeatFields>>,
    /// Protobuf encoding templates for a resource with heartbeats, whose objects are alike.
    pub templates: Option<Box<RefCell<EncodingTemplates>>>,
    /// The custom resource's definition. `None` for built-in resources.
    pub custom: Option<CustomType>,
    /// What the hooks of `kind` are called with.
    pub features: Features,
    /// `None` for a custom resource.
    pub filters: Option<Arc<fields::FieldFilters>>,
}

/// In the metric of memory by owner: what each executor keeps to find and describe custom resources.
pub const OWNER: &str = "catalogs";

/// The built-in types, or a custom resource's. A cache may drop those, so a request holds them while it needs them.
#[derive(Default)]
pub struct Types(Option<Arc<Schema>>);

impl Deref for Types {
    type Target = Schema;

    #[inline]
    fn deref(&self) -> &Schema {
        self.0.as_deref().unwrap_or_else(|| Schema::builtin())
    }
}

impl Entry {
    /// Where the state that is derived from its objects has its memory, if there is such state.
    pub fn share(&self) -> Option<crate::derived::Share> {
        crate::derived::Share::of(&self.resource).filter(|_| self.custom.is_none())
    }

    fn new(kind: &'static Kind, resource: Arc<Resource>) -> Entry {
        let api_version = group_version(&resource.group, &resource.version);
        let stored_api_version =
            group_version(&resource.stored_as.group, &resource.stored_as.version);
        let splice =
            (api_version == stored_api_version).then(|| Splice::new(&api_version, &resource.kind));
        Entry {
            resource,
            kind,
            api_version,
            stored_api_version,
            splice,
            heartbeat_fields: None,
            templates: None,
            custom: None,
            features: Features::default(),
            filters: None,
        }
    }

    fn of_builtin(schema: &Schema, resource: Arc<Resource>, features: Features) -> Entry {
        let mut entry = Entry { features, ..Entry::new(kinds::of(&resource), resource) };
        if entry.kind.storage.may_lack_defaults(&features) {
            entry.splice = None;
        }
        let heartbeat_fields =
            HeartbeatFields::of(schema, entry.resource.type_id, entry.kind.heartbeat.renewed);
        let templates = || Box::new(RefCell::new(EncodingTemplates::new(entry.resource.type_id)));
        Entry {
            templates: heartbeat_fields.is_some().then(templates),
            heartbeat_fields: heartbeat_fields.map(Box::new),
            ..entry
        }
    }

    pub fn of_custom(row: Row) -> Entry {
        let mut entry = Entry::new(&CUSTOM, Arc::new(row.resource));
        if !row.custom.is_served_as_stored() {
            entry.splice = None;
        }
        entry.custom = Some(row.custom);
        entry
    }

    /// Whether the stored bytes are this version's JSON apart from the resourceVersion.
    pub fn serves_as_stored(&self, value: &[u8]) -> bool {
        self.splice.as_ref().is_some_and(|splice| splice.rest(value).is_some())
    }

    /// The conversion webhook, if there is one.
    pub fn conversion(&self) -> Option<&Conversion> {
        self.custom.as_ref()?.conversion.as_ref()
    }

    pub fn stored_api_version(&self) -> &str {
        &self.stored_api_version
    }

    /// Whether it is a custom resource in another version than the stored one, whose schema may prune
    /// and default other fields.
    pub fn is_converted_to_store(&self) -> bool {
        self.custom.is_some() && self.api_version != self.stored_api_version
    }

    /// The types of its objects.
    pub fn schema(&self) -> Types {
        Types(self.custom.as_ref().map(|custom| custom.schema.types()))
    }

    /// Decodes a request body as an object of this resource.
    pub fn decode_body(&self, format: Format, body: &[u8]) -> Result<Decoded, ApiError> {
        match &self.custom {
            Some(custom) => crd::decode(custom, &self.gvk(), format, body),
            None => {
                let schema = Schema::builtin();
                let type_id = self.resource.type_id;
                let decoded = codec::decode_object(schema, type_id, &self.gvk(), format, body);
                let mut decoded = decoded.map_err(|error| {
                    ApiError::bad_request(self.features.reword_decoding(error.to_string()))
                })?;
                // JSON that is embedded in protobuf adds its depth to that of the message.
                if let (Format::Protobuf, Value::Object(object)) = (format, &decoded.value) {
                    crate::depth::check(object)?;
                }
                reset::keep_from_body(format, body, &mut decoded.value);
                Ok(decoded)
            }
        }
    }

    /// Like [`decode_body`](Self::decode_body), for the result of a patch. The error is the bare
    /// reason.
    pub fn decode_tree(&self, tree: &Value) -> Result<Decoded, String> {
        self.decode_patched(tree, false)
    }

    /// Like [`decode_tree`](Self::decode_tree), for the result of a server-side apply.
    pub fn decode_applied(&self, tree: &Value) -> Result<Decoded, String> {
        self.decode_patched(tree, true)
    }

    fn decode_patched(&self, tree: &Value, keeps_nulls: bool) -> Result<Decoded, String> {
        if tree.extent(usize::MAX).is_none_or(|extent| extent.depth > codec::limits::DEPTH) {
            return Err(
                "couldn't get version/kind; json parse error: exceeded max depth".to_owned()
            );
        }
        match &self.custom {
            Some(custom) => crd::decode_tree(custom, &self.gvk(), tree, keeps_nulls)
                .map_err(|error| error.status().message.clone()),
            None => {
                let schema = Schema::builtin();
                let type_id = self.resource.type_id;
                codec::decode_tree(schema, type_id, &self.gvk(), tree).map_err(
                    |error| match error {
                        ObjectError::CannotBeHandled { problem, .. }
                        | ObjectError::Unrecognized { problem, .. } => {
                            self.features.reword_decoding(problem)
                        }
                    },
                )
            }
        }
    }

    /// Normalizes an object to the form in which it is stored and served.
    pub fn canonicalize(&self, object: &mut Object) {
        match &self.custom {
            Some(custom) => custom.complete(object),
            None => {
                codec::canonicalize(Schema::builtin(), self.resource.type_id, object);
                self.features.add_placeholder(self.kind, object);
            }
        }
    }

    pub fn key(&self, namespace: &str, name: &str) -> String {
        keys::object(&self.resource.storage_prefix, self.key_namespace(namespace), name)
    }

    pub fn directory(&self, namespace: &str) -> String {
        keys::directory(&self.resource.storage_prefix, self.key_namespace(namespace))
    }

    fn key_namespace<'a>(&self, namespace: &'a str) -> &'a str {
        if self.resource.namespaced { namespace } else { "" }
    }

    pub fn generation(&self) -> &'static Generation {
        self.kind.generation.with(&self.features.gates)
    }

    /// Whether a write to the main resource leaves the status alone.
    pub fn separates_status(&self) -> bool {
        self.has_subresource("status")
            && self.kind.status.separated_by.is_none_or(|feature| self.features.gates.has(feature))
    }

    /// The warnings for a create, or for an update that replaces `old`.
    pub fn warnings(&self, object: &Object, old: Option<&Object>) -> Vec<String> {
        let mut warnings = (self.kind.warnings)(object, old, &self.features);
        self.features.reword_warnings(&mut warnings);
        warnings
    }

    /// The warnings for an update of the status.
    pub fn status_warnings(&self, object: &Object) -> Vec<String> {
        let mut warnings = (self.kind.status.warnings)(object);
        self.features.reword_warnings(&mut warnings);
        warnings
    }

    pub fn set_defaults(&self, object: &mut Object) {
        (self.kind.defaults)(object, &self.features);
    }

    /// Applies defaults and normalizes the object.
    pub fn completed(&self, mut object: Object) -> Object {
        self.set_defaults(&mut object);
        self.canonicalize(&mut object);
        object
    }

    /// Like [`completed`](Self::completed), for a write to a subresource.
    pub fn completed_for(&self, subresource: &str, mut object: Object) -> Object {
        // A status write discards the spec, but some kinds derive labels or status from it.
        if subresource != "status" || !self.kind.status.skips_spec {
            return self.completed(object);
        }
        let spec = object.remove("spec");
        self.set_defaults(&mut object);
        object.extend(spec.map(|spec| ("spec".into(), spec)));
        self.canonicalize(&mut object);
        object
    }

    /// Like [`canonicalize`](Self::canonicalize), for an object that is about to be stored.
    pub fn canonicalize_to_store(&self, object: &mut Object) {
        match &self.custom {
            // The request's own fields have their defaults already. Those that the server restored or
            // dropped, such as the spec of a status write, must get none that a read would not add.
            Some(_) if self.is_converted_to_store() => {}
            Some(custom) => custom.complete(object),
            None => {
                let schema = Schema::builtin();
                let type_id = self.resource.type_id;
                mainstay_machinery::codec::canonicalize_to_store(schema, type_id, object);
                self.features.add_placeholder(self.kind, object);
            }
        }
    }

    /// The group and plural, as "not found" names them.
    pub fn named_resource(&self) -> Named<'_> {
        Named { group: &self.resource.group, kind: &self.resource.plural }
    }

    /// The group and kind, as "invalid" names them.
    pub fn named_kind(&self) -> Named<'_> {
        let group = self.kind.group_in_errors.unwrap_or(&self.resource.group);
        Named { group, kind: &self.resource.kind }
    }

    /// Like [`named_kind`](Self::named_kind), using a custom object's own `kind`.
    pub fn named_kind_of<'a>(&'a self, object: &'a Object) -> Named<'a> {
        let named = self.named_kind();
        match self.custom {
            Some(_) => Named { kind: object::text(object, "kind"), ..named },
            None => named,
        }
    }

    pub fn gvk(&self) -> GroupVersionKind {
        self.resource.gvk()
    }

    /// The kind of a list of its objects.
    pub fn list_kind(&self) -> String {
        match self.custom.as_ref().map_or("", |custom| custom.schema.list_kind()) {
            "" => format!("{}List", self.resource.kind),
            kind => kind.to_owned(),
        }
    }

    /// A copy that another thread can use for decoding and validation.
    pub fn detached(&self) -> Entry {
        Entry {
            splice: self.splice.clone(),
            custom: self.custom.clone(),
            features: self.features,
            filters: self.filters.clone(),
            ..Entry::new(self.kind, self.resource.clone())
        }
    }

    /// Whether the resource has this subresource.
    pub fn has_subresource(&self, name: &str) -> bool {
        self.resource.subresources.iter().any(|subresource| subresource.name == name)
    }

    /// Converts from the storage version to the served version.
    #[allow(clippy::wrong_self_convention, reason = "it converts the object, not the entry")]
    pub fn from_stored(&self, mut object: Object) -> Object {
        if let Some(custom) = &self.custom {
            let is_complete = custom.conversion.is_some() && self.is_converted_to_store();
            custom.read_stored(&mut object, &self.api_version, is_complete);
            return object;
        }
        let found = object::text(&object, "apiVersion");
        if let Some(upgrade) = self.kind.storage.upgrade {
            upgrade(&mut object);
        } else if !found.is_empty() && found != self.stored_api_version {
            // Another release of kube-apiserver had another storage version.
            let found = found.to_owned();
            self.kind.convert(&mut object, &found, &self.stored_api_version);
        }
        if self.api_version != self.stored_api_version {
            self.kind.convert(&mut object, &self.stored_api_version, &self.api_version);
        }
        object
    }

    /// Converts from the served version to the storage version.
    pub fn to_stored(&self, mut object: Object) -> Object {
        if let Some(custom) = &self.custom {
            custom.write_stored(&mut object, &self.stored_api_version);
            return object;
        }
        if self.api_version != self.stored_api_version && self.kind.storage.upgrade.is_none() {
            self.kind.convert(&mut object, &self.api_version, &self.stored_api_version);
        }
        object
    }

    #[inline]
    pub fn heartbeat_fields(&self) -> Option<&HeartbeatFields> {
        self.heartbeat_fields.as_deref()
    }
}

/// `v1`, or `apps/v1`.
pub fn group_version(group: &str, version: &str) -> String {
    if group.is_empty() { version.to_owned() } else { format!("{group}/{version}") }
}

/// All served resources.
pub struct Catalog {
    pub schema: &'static Schema,
    pub gates: Gates,
    pub features: Features,
    scale: Rc<Entry>,
    entries: ByPlural,
    /// In discovery's order.
    ordered: Rc<[Rc<Entry>]>,
    custom: RefCell<Custom>,
    generation: Cell<u64>,
}

/// The custom resources.
#[derive(Default)]
struct Custom {
    /// The informer has started and has not listed all definitions yet.
    is_syncing: bool,
    /// By the definition's name.
    definitions: BTreeMap<String, Definition>,
    entries: ByPlural,
    /// Requested, and replaced, when a definition changes.
    change: Shutdown,
}

/// Finds resources without allocating a key. Hashed by plural alone, which few resources share.
#[derive(Default)]
struct ByPlural(HashTable<Rc<Entry>>);

impl ByPlural {
    fn hash(entry: &Rc<Entry>) -> u64 {
        xxh3_64(entry.resource.plural.as_bytes())
    }

    fn add(&mut self, entry: &Rc<Entry>) {
        self.0.insert_unique(ByPlural::hash(entry), entry.clone(), ByPlural::hash);
    }

    fn remove(&mut self, entry: &Rc<Entry>) {
        if let Ok(found) = self.0.find_entry(ByPlural::hash(entry), |one| Rc::ptr_eq(one, entry)) {
            found.remove();
        }
    }

    fn find(&self, group: &str, version: &str, plural: &str) -> Option<&Rc<Entry>> {
        self.0.find(xxh3_64(plural.as_bytes()), |one| {
            let row = &one.resource;
            row.group == group && row.version == version && row.plural == plural
        })
    }
}

struct Definition {
    /// The resourceVersion of the definition that the entries were built from.
    version: String,
    entries: Vec<Rc<Entry>>,
    /// The monotonic time since which some version of it is served.
    served_since_ms: u64,
    /// Requested when the definition is changed or removed.
    replacement: Shutdown,
    _memory: Holding,
}

impl Definition {
    fn served_since_ms(&self) -> Option<u64> {
        self.entries.first().map(|_| self.served_since_ms)
    }
}

impl Catalog {
    pub fn new(schema: &'static Schema) -> Catalog {
        Catalog::with_options(schema, &ApiOptions::default())
    }

    pub fn with_options(schema: &'static Schema, api: &ApiOptions) -> Catalog {
        let rows = api.runtime_config.resources_with(schema, &api.features.gates);
        let served = rows.into_iter().filter(|resource| resource.served);
        let is_builtin = std::ptr::eq(schema, Schema::builtin());
        let filters = is_builtin.then(|| Arc::new(fields::FieldFilters::new(&api.features.gates)));
        let ordered: Rc<[Rc<Entry>]> = served
            .map(|resource| Entry::of_builtin(schema, resource, api.features))
            .map(|entry| Rc::new(Entry { filters: filters.clone(), ..entry }))
            .collect();
        let mut entries = ByPlural::default();
        ordered.iter().for_each(|entry| entries.add(entry));
        Catalog {
            schema,
            gates: api.features.gates,
            features: api.features,
            scale: Rc::new(scale::entry(schema)),
            entries,
            ordered,
            custom: RefCell::default(),
            generation: Cell::new(0),
        }
    }

    /// The kind of the `scale` subresource.
    pub fn scale(&self) -> &Rc<Entry> {
        &self.scale
    }

    /// A built-in resource.
    pub fn entry(&self, group: &str, version: &str, plural: &str) -> Option<&Rc<Entry>> {
        self.entries.find(group, version, plural)
    }

    /// A built-in resource in the first of its served versions.
    pub fn preferred(&self, group: &str, plural: &str) -> Option<&Rc<Entry>> {
        let is_it = |row: &Resource| row.group == group && row.plural == plural;
        self.ordered.iter().find(|entry| is_it(&entry.resource))
    }

    /// Any resource, built-in or custom.
    pub fn find(&self, group: &str, version: &str, plural: &str) -> Option<Rc<Entry>> {
        let builtin = self.entries.find(group, version, plural).cloned();
        builtin.or_else(|| self.custom.borrow().entries.find(group, version, plural).cloned())
    }

    /// The other versions and groups that serve the same stored objects.
    pub fn equivalents(&self, entry: &Entry) -> Vec<Rc<Entry>> {
        let row = &entry.resource;
        let is_other = |other: &&Rc<Entry>| {
            let own = &other.resource;
            own.stored
                && own.storage_prefix == row.storage_prefix
                && (own.version != row.version || own.group != row.group)
        };
        if !row.stored {
            return Vec::new();
        }
        if entry.custom.is_none() {
            return self.ordered.iter().filter(is_other).cloned().collect();
        }
        let custom = self.custom.borrow();
        let all = custom.definitions.values().flat_map(|definition| &definition.entries);
        all.filter(is_other).cloned().collect()
    }

    /// The built-in resources.
    pub fn entries(&self) -> &[Rc<Entry>] {
        &self.ordered
    }

    /// All resources, built-in ones first, custom ones by the names of their definitions.
    pub fn all(&self) -> Vec<Rc<Entry>> {
        let custom = self.custom.borrow();
        let custom = custom.definitions.values().flat_map(|definition| &definition.entries);
        self.ordered.iter().chain(custom).cloned().collect()
    }

    /// Like [`all`](Self::all), without the custom resources in a built-in group version, whose discovery
    /// and OpenAPI documents no definition can change.
    pub fn discoverable(&self) -> Vec<Rc<Entry>> {
        let builtin: BTreeSet<&str> =
            self.ordered.iter().map(|entry| entry.api_version.as_str()).collect();
        let mut all = self.all();
        all.retain(|entry| entry.custom.is_none() || !builtin.contains(entry.api_version.as_str()));
        all
    }

    /// The name of each stored resource by its key prefix. Of several groups, the first names it.
    pub fn names_by_directory(&self) -> std::collections::HashMap<String, String> {
        let named = |entry: &Rc<Entry>| {
            let name = format!("{}.{}", entry.resource.plural, entry.resource.group);
            (entry.directory(""), name.trim_end_matches('.').to_owned())
        };
        self.all().iter().rev().filter(|entry| entry.resource.stored).map(named).collect()
    }

    /// One version of each custom resource that has been served for less than `age_ms`.
    pub fn served_lately(&self, age_ms: u64) -> Vec<Rc<Entry>> {
        let now_ms = timer::monotonic_ms();
        let custom = self.custom.borrow();
        let late = custom.definitions.values().filter(|one| now_ms < one.served_since_ms + age_ms);
        late.filter_map(|one| one.entries.first().cloned()).collect()
    }

    /// Whether built-in resources are in this group.
    pub fn has_builtin_group(&self, group: &str) -> bool {
        self.ordered.iter().any(|entry| entry.resource.group == group)
    }

    /// Serves a definition's resources. An unchanged definition keeps its entries.
    pub fn set_definition(&self, definition: &Object) {
        let name = object::name(definition);
        let version = object::meta_text(definition, "resourceVersion");
        self.set_rows(name, version, || crd::definition::rows(definition));
    }

    /// Like [`set_definition`](Self::set_definition), given the resources of that resourceVersion.
    pub fn set_rows(&self, name: &str, version: &str, rows: impl FnOnce() -> Vec<Row>) {
        let is_known = |known: &Definition| known.version == version;
        if self.custom.borrow().definitions.get(name).is_some_and(is_known) {
            return;
        }
        let entry = |row| Entry { features: self.features, ..Entry::of_custom(row) };
        self.set_entries(name, version, rows().into_iter().map(entry).collect());
    }

    fn set_entries(&self, name: &str, version: &str, values: Vec<Entry>) {
        // `collect` would keep the allocation of `values`, which is far larger.
        let mut entries = Vec::with_capacity(values.len());
        entries.extend(values.into_iter().map(Rc::new));
        let known =
            self.custom.borrow().definitions.get(name).and_then(Definition::served_since_ms);
        let served_since_ms = known.unwrap_or_else(timer::monotonic_ms);
        self.remove_definition(name);
        let mut custom = self.custom.borrow_mut();
        let index = || entries.iter().for_each(|entry| custom.entries.add(entry));
        let ((), _memory) = Holding::measure(OWNER, index);
        let known = Definition {
            version: version.to_owned(),
            entries,
            served_since_ms,
            replacement: Shutdown::default(),
            _memory,
        };
        custom.definitions.insert(name.to_owned(), known);
        self.generation.set(self.generation.get() + 1);
        std::mem::take(&mut custom.change).request();
    }

    /// Stops serving the named definition.
    pub fn remove_definition(&self, name: &str) {
        let mut custom = self.custom.borrow_mut();
        let Some(known) = custom.definitions.remove(name) else { return };
        known.entries.iter().for_each(|entry| custom.entries.remove(entry));
        self.generation.set(self.generation.get() + 1);
        std::mem::take(&mut custom.change).request();
        known.replacement.request();
    }

    /// The signal that the named definition has been changed or removed.
    pub fn replacement_of(&self, name: &str) -> Option<Shutdown> {
        Some(self.custom.borrow().definitions.get(name)?.replacement.clone())
    }

    /// The signal that [`generation`](Self::generation) has increased since this call.
    pub fn next_change(&self) -> Shutdown {
        self.custom.borrow().change.clone()
    }

    pub fn set_syncing(&self, is_syncing: bool) {
        self.custom.borrow_mut().is_syncing = is_syncing;
    }

    /// Whether a custom resource that is not found does not exist.
    pub fn is_synced(&self) -> bool {
        !self.custom.borrow().is_syncing
    }

    /// The names of all definitions.
    pub fn definitions(&self) -> Vec<String> {
        self.custom.borrow().definitions.keys().cloned().collect()
    }

    /// A resource of this definition, if it is served.
    pub fn custom_of(&self, definition: &str) -> Option<Rc<Entry>> {
        self.custom.borrow().definitions.get(definition)?.entries.first().cloned()
    }

    /// Increases whenever the custom resources change.
    pub fn generation(&self) -> u64 {
        self.generation.get()
    }
}
