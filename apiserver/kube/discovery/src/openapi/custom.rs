//! The OpenAPI documents of custom resources.
//!
//! Each core has its own list of the sources. Their fragments belong to the schemas, which all cores
//! share.

use std::collections::BTreeMap;
use std::iter::once_with;
use std::sync::{Arc, OnceLock};

use mainstay_json::{Map, Value};
use mainstay_kube_base::catalog;
use mainstay_kube_base::crd::schema::{CustomSchema, Fragments, Packed};
use mainstay_kube_base::remotes::Remote;
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::{GroupVersionKind, Resource, Schema};
use mainstay_runtime::cache::Holding;

use super::fragments::{Format, Fragment, Section, Source, assemble};
use super::{
    Document, OpenApi, Streamed, SwaggerFormat, custom_schema, hash_of_text, paths, schemas,
};

/// The documents of the custom resources of one generation. Each is made at its first use.
#[derive(Debug, Default)]
pub struct CustomOpenApi {
    /// By path, such as `apis/example.com/v1`.
    entries: BTreeMap<String, Arc<Entry>>,
    /// The last generation's entries of aggregated servers, until `with_remotes` has seen them.
    previous_remotes: BTreeMap<String, Arc<Entry>>,
}

#[derive(Debug)]
struct Entry {
    content: Content,
    hash: String,
    /// A remote document is counted with its server's.
    _memory: Option<Holding>,
}

impl Entry {
    fn streamed(&self, encoding: SwaggerFormat) -> Streamed {
        let format = Format::V3(encoding);
        match &self.content {
            Content::Remote(remote) => {
                let own = remote.clone();
                let whole =
                    move || Fragment::whole(&own.fragments, encoding, || own.document.clone());
                Streamed::new(self.version(), format, once_with(whole))
            }
            content => Streamed::new(
                self.version(),
                format,
                assemble(content.sources(), format, Release::DEFAULT),
            ),
        }
    }

    /// A text that changes with the content.
    fn version(&self) -> &str {
        match &self.content {
            Content::Remote(remote) if self.hash.is_empty() => {
                remote.hash.get_or_init(|| Document::json(&remote.document).etag)
            }
            _ => &self.hash,
        }
    }
}

#[derive(Debug)]
enum Content {
    Version(Vec<Arc<CustomRow>>),
    Remote(Arc<RemoteDocument>),
}

impl Content {
    fn rows(&self) -> &[Arc<CustomRow>] {
        match self {
            Content::Version(rows) => rows,
            Content::Remote(..) => &[],
        }
    }

    fn sources(&self) -> Vec<Arc<dyn Source>> {
        match self {
            Content::Version(rows) => rows.iter().map(|row| row.clone() as _).collect(),
            Content::Remote(remote) => vec![remote.clone()],
        }
    }
}

/// An aggregated server's document.
#[derive(Debug)]
struct RemoteDocument {
    document: Value,
    /// Takes the place of the hash of a server that states none.
    hash: OnceLock<String>,
    fragments: Fragments,
}

impl Source for RemoteDocument {
    fn fragments(&self) -> &Fragments {
        &self.fragments
    }

    fn members(&self, section: Section, _: Format) -> Map {
        let members = match section {
            Section::Schemas => &self.document["components"]["schemas"],
            Section::Paths => &self.document["paths"],
        };
        members.as_object().cloned().unwrap_or_default()
    }
}

#[derive(Clone)]
struct CustomRow {
    resource: Arc<Resource>,
    schema: Packed,
    list_kind: String,
    preserves_unknown_fields: bool,
    fragments: Arc<Fragments>,
}

/// Omits the fragments, because a document's hash is derived from this text.
impl std::fmt::Debug for CustomRow {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        (&self.resource, &self.schema, &self.list_kind, self.preserves_unknown_fields)
            .fmt(formatter)
    }
}

impl CustomRow {
    /// Whether both are built from the same allocations.
    fn is(&self, other: &CustomRow) -> bool {
        Arc::ptr_eq(&self.resource, &other.resource) && self.schema.is(&other.schema)
    }
}

impl CustomOpenApi {
    /// The documents of these resources and schemas, reusing unchanged ones.
    pub fn updated<'a>(
        &self,
        rows: impl Iterator<Item = (&'a Arc<Resource>, &'a CustomSchema)>,
    ) -> CustomOpenApi {
        self.with_rows(rows.map(|(resource, schema)| CustomRow {
            resource: resource.clone(),
            schema: schema.packed().clone(),
            list_kind: schema.list_kind().to_owned(),
            preserves_unknown_fields: schema.preserves_unknown_fields(),
            fragments: schema.fragments().clone(),
        }))
    }

    fn with_rows(&self, rows: impl Iterator<Item = CustomRow>) -> CustomOpenApi {
        let mut versions: BTreeMap<String, Vec<CustomRow>> = BTreeMap::new();
        for row in rows {
            let path = format!("apis/{}/{}", row.resource.group, row.resource.version);
            versions.entry(path).or_default().push(row);
        }
        let entry = |(path, rows): (String, Vec<CustomRow>)| {
            let known = self.entries.get(&path).filter(|known| {
                let known = known.content.rows();
                known.len() == rows.len()
                    && known.iter().zip(&rows).all(|(known, row)| known.is(row))
            });
            let entry = known.cloned().unwrap_or_else(|| {
                let before = self.entries.get(&path).map_or(&[][..], |entry| entry.content.rows());
                let copy = |row: &CustomRow| {
                    let known = before.iter().find(|known| known.is(row));
                    Arc::new(known.map_or(row, |known| known).clone())
                };
                let ((content, hash), memory) = Holding::measure(catalog::OWNER, || {
                    let content = Content::Version(rows.iter().map(copy).collect());
                    let hash = hash_of_text(&format!("{content:?}"));
                    (content, hash)
                });
                let slot_bytes = size_of::<(String, Arc<Entry>, Entry)>() + path.capacity();
                Arc::new(Entry { content, hash, _memory: Some(memory.and(slot_bytes)) })
            });
            (path, entry)
        };
        let remotes =
            self.entries.iter().filter(|(_, one)| matches!(one.content, Content::Remote(..)));
        CustomOpenApi {
            previous_remotes: remotes.map(|(path, one)| (path.clone(), one.clone())).collect(),
            entries: versions.into_iter().map(entry).collect(),
        }
    }

    /// Adds the documents of aggregated API servers.
    pub fn with_remotes(mut self, remotes: &[Arc<Remote>]) -> CustomOpenApi {
        let mut previous = std::mem::take(&mut self.previous_remotes);
        for remote in remotes {
            let described = remote.described.as_ref();
            let Some((hash, document)) = described.and_then(|one| one.open_api.clone()) else {
                continue;
            };
            let path = format!("apis/{}/{}", remote.group, remote.version);
            let known = previous.remove(&path).filter(|known| {
                known.hash == hash
                    && matches!(&known.content, Content::Remote(old) if old.document == document)
            });
            let remote =
                RemoteDocument { document, hash: OnceLock::new(), fragments: Default::default() };
            let content = Content::Remote(remote.into());
            let new = || Arc::new(Entry { content, hash, _memory: None });
            self.entries.insert(path, known.unwrap_or_else(new));
        }
        self
    }

    /// Paths and hashes, for the index.
    pub fn hashes(&self) -> Vec<(String, String)> {
        self.entries.iter().map(|(path, entry)| (path.clone(), entry.hash.clone())).collect()
    }

    /// The hash of the document at this path.
    pub fn hash(&self, path: &str) -> Option<&str> {
        self.entries.get(path.trim_matches('/')).map(|entry| entry.hash.as_str())
    }

    /// The document of a path such as `apis/example.com/v1`.
    pub fn streamed(&self, path: &str, encoding: SwaggerFormat) -> Option<Streamed> {
        Some(self.entries.get(path.trim_matches('/'))?.streamed(encoding))
    }

    pub fn streamed_swagger(&self, builtin: &OpenApi, encoding: SwaggerFormat) -> Streamed {
        let first = builtin.entries.values();
        let own = self.entries.values();
        let hashes = first.clone().map(|entry| &*entry.hash);
        let hashes: String = hashes.chain(own.clone().map(|entry| entry.version())).collect();
        let sources = first.map(|entry| entry.clone() as _);
        let sources = sources.chain(own.flat_map(|entry| entry.content.sources())).collect();
        let format = Format::V2(encoding);
        Streamed::new(&hashes, format, assemble(sources, format, builtin.release))
    }
}

impl Source for CustomRow {
    fn fragments(&self) -> &Fragments {
        &self.fragments
    }

    fn members(&self, section: Section, format: Format) -> Map {
        let CustomRow { resource, schema, list_kind, preserves_unknown_fields, .. } = self;
        let name = |kind: &str| type_name(&resource.group, &resource.version, kind);
        let name_of = |kind: &GroupVersionKind| match kind {
            kind if kind.group != resource.group => {
                paths::builtin_type_name(Schema::builtin(), kind)
            }
            kind if kind.kind == resource.kind => Some(name(&kind.kind)),
            _ => Some(name(list_kind)),
        };
        let paths = paths::of_custom(&name_of, resource);
        if let Section::Paths = section {
            return paths;
        }
        let mut own = Map::new();
        let for_v2 = matches!(format, Format::V2(_));
        let schema =
            if for_v2 && *preserves_unknown_fields { Value::Null } else { schema.unpack() };
        own.insert(name(&resource.kind), custom_schema::object(resource, schema, for_v2));
        own.insert(
            name(list_kind),
            custom_schema::list(resource, list_kind, &name(&resource.kind)),
        );
        with_referenced(&paths.into(), own)
    }
}

/// `com.example.stable.v1.CronTab`
fn type_name(group: &str, version: &str, kind: &str) -> String {
    let reversed: Vec<&str> = group.rsplit('.').collect();
    format!("{}.{version}.{kind}", reversed.join("."))
}

/// The custom types, and the built-in ones that they or the paths refer to.
fn with_referenced(paths: &Value, own: Map) -> Map {
    let mut names = paths::referenced_types(paths);
    names.extend(own.values().flat_map(paths::referenced_types));
    names.retain(|name| !own.contains_key(name));
    let mut all = schemas::components(Schema::builtin(), names);
    all.extend(own);
    all
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    /// The documents of these resources, with the default list kind.
    fn updated<'a>(
        before: &CustomOpenApi,
        rows: impl Iterator<Item = (&'a Arc<Resource>, &'a Packed)>,
    ) -> CustomOpenApi {
        before.with_rows(rows.map(|(resource, schema)| CustomRow {
            resource: resource.clone(),
            schema: schema.clone(),
            list_kind: format!("{}List", resource.kind),
            preserves_unknown_fields: false,
            fragments: Arc::default(),
        }))
    }

    fn document_of(all: &CustomOpenApi, path: &str) -> Option<Document> {
        all.streamed(path, SwaggerFormat::Json).map(Streamed::into_document)
    }

    fn custom() -> CustomOpenApi {
        let mut row = Resource::clone(&Schema::builtin().resources()[2]);
        row.group = "stable.example.com".to_owned();
        row.version = "v1".to_owned();
        row.kind = "CronTab".to_owned();
        row.plural = "crontabs".to_owned();
        let schema = json!({"type": "object", "properties": {"spec": {
            "type": "object", "properties": {"port": {"type": "integer", "nullable": true, "default": 1}},
        }}});
        updated(&CustomOpenApi::default(), [(&Arc::new(row), &Packed::new(&schema))].into_iter())
    }

    #[test]
    fn a_definition_becomes_a_document() {
        let custom = custom();
        let paths: Vec<String> = custom.hashes().into_iter().map(|(path, _)| path).collect();
        assert_eq!(paths, ["apis/stable.example.com/v1"]);
        let document = document_of(&custom, "apis/stable.example.com/v1").unwrap();
        let document: Value = serde_json::from_slice(&document.bytes).unwrap();
        let schemas = &document["components"]["schemas"];
        let crontab = &schemas["com.example.stable.v1.CronTab"];
        assert_eq!(crontab["properties"]["spec"]["properties"]["port"]["default"], 1);
        assert_eq!(crontab["x-kubernetes-group-version-kind"][0]["kind"], "CronTab");
        assert!(schemas["io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"].is_object());
        let path = "/apis/stable.example.com/v1/namespaces/{namespace}/crontabs/{name}";
        let patch = &document["paths"][path]["patch"];
        assert_eq!(patch["operationId"], "patchStableExampleComV1NamespacedCronTab");
        for name in paths::referenced_types(&document) {
            assert!(schemas[&name].is_object(), "{name}");
        }
        assert!(document_of(&custom, "apis/other.example.com/v1").is_none());
    }

    #[test]
    fn swagger_has_both_kinds_of_types() {
        let custom = custom();
        let builtin = OpenApi::of(&Default::default(), &Default::default());
        let swagger = |format| custom.streamed_swagger(builtin, format).into_document();
        let plain =
            |format| CustomOpenApi::default().streamed_swagger(builtin, format).into_document();
        let made = swagger(SwaggerFormat::Json);
        let document: Value = serde_json::from_slice(&made.bytes).unwrap();
        let definitions = &document["definitions"];
        assert!(definitions["io.k8s.api.core.v1.Pod"].is_object());
        let crontab = &definitions["com.example.stable.v1.CronTab"];
        assert_eq!(crontab["properties"]["spec"]["properties"]["port"], json!({}));
        assert_eq!(
            crontab["properties"]["metadata"]["$ref"],
            "#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"
        );
        assert_ne!(made.etag, plain(SwaggerFormat::Json).etag);
        let protobuf = swagger(SwaggerFormat::Protobuf);
        assert!(protobuf.bytes.len() > plain(SwaggerFormat::Protobuf).bytes.len());
    }

    #[test]
    fn a_further_definition_of_a_group_keeps_the_fragments_of_the_others() {
        let before = custom();
        let path = "apis/stable.example.com/v1";
        let first = &before.entries[path].content.rows()[0];
        let tree = |all: &CustomOpenApi| {
            serde_json::from_slice::<Value>(&document_of(all, path).unwrap().bytes).unwrap()
        };
        let [paths, schemas] = [Section::Paths, Section::Schemas]
            .map(|section| first.members(section, Format::V3(SwaggerFormat::Json)));
        assert_eq!(tree(&before), super::super::document(Release::DEFAULT, paths.into(), schemas));

        let mut second = Resource::clone(&first.resource);
        second.kind = "Other".to_owned();
        second.plural = "others".to_owned();
        let second = Arc::new(second);
        let rows = [(&second, &first.schema), (&first.resource, &first.schema)];
        let after = updated(&before, rows.into_iter());
        let fresh = updated(&CustomOpenApi::default(), rows.into_iter());
        assert!(Arc::ptr_eq(&after.entries[path].content.rows()[1].fragments, &first.fragments));
        assert_eq!((after.hashes(), tree(&after)), (fresh.hashes(), tree(&fresh)));
    }
}
