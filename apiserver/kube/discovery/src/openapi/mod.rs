//! OpenAPI v3: the index at `/openapi/v3` and one document per group version, built from the schema
//! table on first request. The v2 document is derived from them.

mod connect;
mod custom;
mod custom_schema;
mod fragments;
mod gnostic;
mod paths;

mod schemas;
mod streamed;
#[cfg(test)]
mod tests;
mod v2;

use std::collections::BTreeMap;
use std::sync::Arc;

use mainstay_json::{Map, Value, json};
use mainstay_kube_base::crd::schema::Fragments;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::object::into_object;
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::{Resource, RuntimeConfig, Schema};
use mainstay_request::Lock;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use self::fragments::{Format, Fragment, Section, Source};
use super::version::KUBERNETES_VERSION;
use super::{Document, Group, Version, groups};

pub use custom::CustomOpenApi;
pub use fragments::CACHE;
pub use gnostic::CONTENT_TYPES as SWAGGER_PROTOBUF_TYPES;
pub use gnostic::v3 as protobuf;
pub use streamed::Streamed;
pub use v2::SwaggerFormat;

/// The documents of the built-in types. Each is made at its first use.
#[derive(Debug)]
pub struct OpenApi {
    release: Release,
    entries: BTreeMap<String, Arc<Entry>>,
}

#[derive(Debug)]
struct Entry {
    schema: &'static Schema,
    release: Release,
    fragments: Fragments,
    content: Content,
    hash: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Content {
    GroupVersion {
        group: String,
        version: String,
    },
    /// A path that only serves GET, with a response of this type.
    Single {
        path: String,
        operation: String,
        tag: String,
        type_name: &'static str,
    },
}

/// Non-resource GET endpoints: path, operation ID, tag and response type.
const SINGLE_DOCUMENTS: [(&str, &str, &str, &str); 5] = [
    (
        ".well-known/openid-configuration",
        "getServiceAccountIssuerOpenIDConfiguration",
        "WellKnown",
        "",
    ),
    ("api", "getCoreAPIVersions", "core", "APIVersions"),
    ("apis", "getAPIVersions", "apis", "APIGroupList"),
    ("openid/v1/jwks", "getServiceAccountIssuerOpenIDKeyset", "openid", ""),
    ("version", "getCodeVersion", "version", "Info"),
];

const META: &str = "io.k8s.apimachinery.pkg.apis.meta.v1";

impl OpenApi {
    /// The documents of the built-in resources that `config` and `gates` choose. They depend on nothing else,
    /// so all servers with that configuration share them until the process ends.
    pub fn of(config: &RuntimeConfig, gates: &Gates) -> &'static OpenApi {
        static ALL: Lock<Vec<(RuntimeConfig, Gates, &'static OpenApi)>> = Lock::new(Vec::new());
        let mut all = ALL.lock();
        if let Some((.., known)) = all.iter().find(|one| one.0 == *config && one.1 == *gates) {
            return known;
        }
        let schema = Box::leak(Box::new(config.apply(&Schema::described(gates))));
        let documents = Box::leak(Box::new(OpenApi::new(gates.release(), schema)));
        all.push((config.clone(), *gates, documents));
        documents
    }

    fn new(release: Release, schema: &'static Schema) -> OpenApi {
        let served = served(schema);
        // Feature gates change the fields.
        let fields = schema.types().iter().flat_map(|one| one.fields.iter());
        let fields =
            fields.fold(0, |seed, field| xxh3_64_with_seed(field.json_name.as_bytes(), seed));
        let served_text = format!("{release} {fields} {served:?}");
        let mut entries = BTreeMap::new();
        let mut add = |name: String, content: Content| {
            let hash = hash_of(&content, &served_text);
            let fragments = Default::default();
            entries.insert(name, Arc::new(Entry { schema, release, fragments, content, hash }));
        };
        for (name, operation, tag, type_name) in SINGLE_DOCUMENTS {
            let path = format!("/{name}/");
            let operation = operation.into();
            let tag = tag.into();
            add(name.to_owned(), Content::Single { path, operation, tag, type_name });
        }
        for group in groups(&served) {
            if !group.name.is_empty() {
                let path = format!("/apis/{}/", group.name);
                let name = paths::group_name(group.name);
                let operation = format!("get{name}APIGroup");
                let tag = paths::group_tag(&name);
                let content = Content::Single { path, operation, tag, type_name: "APIGroup" };
                add(format!("apis/{}", group.name), content);
            }
            for version in &group.versions {
                let name = path_of(&group, version);
                let group = group.name.to_owned();
                let version = version.name.to_owned();
                add(name, Content::GroupVersion { group, version });
            }
        }
        OpenApi { release, entries }
    }

    /// The index: where the document of each path is. `others` are documents that are not of the
    /// built-in types (custom resources), as path (`apis/example.com/v1`) and hash.
    pub fn index(&self, others: &[(String, String)]) -> Value {
        let own = self.entries.iter().map(|(path, entry)| (path, &entry.hash));
        let all = own.chain(others.iter().map(|(path, hash)| (path, hash)));
        let paths: Map = all
            .map(|(path, hash)| {
                let url = format!("/openapi/v3/{path}?hash={hash}");
                (path.clone(), json!({"serverRelativeURL": url}))
            })
            .collect();
        json!({"paths": paths})
    }

    /// The document of a path such as `api/v1` or `apis/apps/v1`.
    pub fn streamed(&self, path: &str, encoding: SwaggerFormat) -> Option<Streamed> {
        let entry = self.entries.get(path.trim_matches('/'))?;
        let own = entry.clone();
        let whole = move || Fragment::whole(&own.fragments, encoding, || own.make());
        Some(Streamed::new(&entry.hash, Format::V3(encoding), std::iter::once_with(whole)))
    }

    /// The hash of the document at this path.
    pub fn hash(&self, path: &str) -> Option<&str> {
        self.entries.get(path.trim_matches('/')).map(|entry| entry.hash.as_str())
    }
}

impl Source for Entry {
    fn fragments(&self) -> &Fragments {
        &self.fragments
    }

    fn members(&self, section: Section, _: Format) -> Map {
        match section {
            Section::Schemas => self.schemas(&self.paths()),
            Section::Paths => into_object(self.paths()),
        }
    }
}

impl Entry {
    fn make(&self) -> Value {
        let paths = self.paths();
        let schemas = self.schemas(&paths);
        document(self.release, paths, schemas)
    }

    fn paths(&self) -> Value {
        match &self.content {
            Content::Single { path, operation, tag, type_name } => {
                self.single(path, operation, tag, type_name)
            }
            Content::GroupVersion { group, version } => self.group_version(group, version),
        }
    }

    fn single(&self, path: &str, operation: &str, tag: &str, type_name: &str) -> Value {
        let full_name = match type_name {
            "Info" => "io.k8s.apimachinery.pkg.version.Info".to_owned(),
            name => format!("{META}.{name}"),
        };
        let response_type = self.schema.type_named(&full_name).map(|_| full_name);
        json!({path: {"get": paths::plain_get(operation, tag, response_type.as_deref())}})
    }

    fn group_version(&self, group: &str, version: &str) -> Value {
        let served = served(self.schema);
        let rows: Vec<&Resource> =
            served.into_iter().filter(|row| row.group == group && row.version == version).collect();
        let type_name = |kind: &_| paths::builtin_type_name(self.schema, kind);
        let paths = paths::of_group_version(&type_name, group, version, &rows);
        Value::Object(paths)
    }

    fn schemas(&self, paths: &Value) -> Map {
        schemas::components(self.schema, paths::referenced_types(paths))
    }
}

fn served(schema: &Schema) -> Vec<&Resource> {
    schema.resources().iter().map(AsRef::as_ref).filter(|row| row.served).collect()
}

fn path_of(group: &Group<'_>, version: &Version<'_>) -> String {
    match group.name {
        "" => format!("api/{}", version.name),
        name => format!("apis/{name}/{}", version.name),
    }
}

/// Changes whenever the document may: with the program, the Kubernetes version and what is served.
fn hash_of(content: &Content, served: &str) -> String {
    hash_of_text(&format!("{content:?} {served}"))
}

fn hash_of_text(text: &str) -> String {
    let commit = mainstay_net::build_info::commit();
    let text = format!("{} {commit} {KUBERNETES_VERSION} {text}", env!("CARGO_PKG_VERSION"));
    Document::json(&Value::String(text.into())).hash().to_owned()
}

fn document(release: Release, paths: Value, schemas: Map) -> Value {
    let mut document = json!({
        "openapi": "3.0.0",
        "info": {"title": "Kubernetes", "version": release.git_version()},
        "components": {
            "securitySchemes": {
                "BearerToken": {"type": "apiKey", "name": "authorization", "in": "header"}
            },
        },
    });
    // The macro would copy them.
    document["paths"] = paths;
    document["components"]["schemas"] = schemas.into();
    document
}
