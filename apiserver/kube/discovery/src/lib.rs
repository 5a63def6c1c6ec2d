//! The discovery documents and `/version`.
//!
//! They are pure functions of the served resources; [`Discovery`] caches their bytes. The OpenAPI
//! documents are in `openapi`.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

mod aggregated;
mod document;
mod legacy;
pub mod limits;
pub mod openapi;
mod part;
mod remote;
/// Whether the schema table has this group. All others consist of custom resources.
fn is_builtin(group: &str) -> bool {
    Schema::builtin().resources().iter().any(|row| row.group == group)
}

#[cfg(test)]
mod tests;
mod version;

use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

pub use aggregated::protobuf as aggregated_protobuf;
pub use document::Document;
use mainstay_json::Value;
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::{Resource, Schema};

use self::part::Part;
use mainstay_kube_base::crd::definition::by_preference;

/// The media type of aggregated discovery, in requests and responses.
pub const AGGREGATED_CONTENT_TYPE: &str =
    "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";

/// The discovery documents of a set of resources, each built on first use.
///
/// When custom resources change, [`after`](Self::after) builds a new set that reuses the documents
/// of unchanged groups.
#[derive(Debug)]
pub struct Discovery {
    server_address: String,
    release: Release,
    /// In the order in which the table names their groups.
    parts: Vec<Rc<Part>>,
    /// `/version`, `/api` and `/apis`; with groups of other servers also theirs.
    whole: RefCell<HashMap<String, Rc<Document>>>,
    aggregated: RefCell<HashMap<&'static str, Rc<Document>>>,
}

impl Discovery {
    /// The documents of all served resources. `server_address` is advertised to clients, such as
    /// `192.0.2.10:6443`.
    pub fn new(release: Release, resources: &[Arc<Resource>], server_address: &str) -> Discovery {
        Discovery::of(release, Part::all(resources, &[]), server_address)
    }

    /// The documents of a new set of resources, reusing those of unchanged groups.
    pub fn after(&self, resources: &[Arc<Resource>]) -> Discovery {
        Discovery::of(self.release, Part::all(resources, &self.parts), &self.server_address)
    }

    fn of(release: Release, parts: Vec<Rc<Part>>, server_address: &str) -> Discovery {
        let server_address = server_address.to_owned();
        Discovery {
            server_address,
            release,
            parts,
            whole: RefCell::default(),
            aggregated: RefCell::default(),
        }
    }

    /// The document at this path; a slash at its end makes no difference.
    pub fn document(&self, path: &str) -> Option<Rc<Document>> {
        let path = path.trim_end_matches('/');
        if let Some(known) = self.whole.borrow().get(path) {
            return Some(known.clone());
        }
        let document = match path {
            "/version" => Document::json(&version::version(self.release)),
            "/api" => {
                let core = self.parts.iter().find(|part| part.name.is_empty());
                let core = core.map(|part| part.group());
                Document::json(&legacy::api_versions(core.as_ref(), &self.server_address))
            }
            "/apis" => {
                let named = self.parts.iter().filter(|part| !part.name.is_empty());
                listing(&legacy::api_group_list(), named.map(|part| part.listed()))
            }
            _ => {
                let group = match path.strip_prefix("/apis/") {
                    Some(rest) => rest.split('/').next().unwrap_or(""),
                    None => "",
                };
                return self.parts.iter().find(|part| part.name == group)?.document(path);
            }
        };
        let document = Rc::new(document);
        self.whole.borrow_mut().insert(path.to_owned(), document.clone());
        Some(document)
    }

    /// The aggregated document at `/api` or `/apis`, whose type is [`AGGREGATED_CONTENT_TYPE`].
    pub fn aggregated(&self, path: &str) -> Option<Rc<Document>> {
        let (path, is_core) = match path.trim_end_matches('/') {
            "/api" => ("/api", true),
            "/apis" => ("/apis", false),
            _ => return None,
        };
        let make = || {
            let parts = self.parts.iter().filter(|part| part.name.is_empty() == is_core);
            Rc::new(listing(&aggregated::group_list(), parts.map(|part| part.discovered())))
        };
        Some(self.aggregated.borrow_mut().entry(path).or_insert_with(make).clone())
    }
}

/// Fills the only (empty) list of a document with these serialized elements.
fn listing<'a>(empty: &Value, elements: impl Iterator<Item = &'a str>) -> Document {
    let text = empty.to_string();
    let (head, tail) = text.split_once("[]").expect("it has an empty list");
    let elements: Vec<&str> = elements.collect();
    // The callers keep the result while they hold a borrow, and so must not be interrupted.
    mainstay_request::charge(2 * elements.iter().map(|element| element.len()).sum::<usize>());
    Document::new(format!("{head}[{}]{tail}", elements.join(",")).into_bytes())
}

/// The served resources of one group.
struct Group<'a> {
    name: &'a str,
    /// The preferred one first.
    versions: Vec<Version<'a>>,
}

struct Version<'a> {
    name: &'a str,
    resources: Vec<&'a Resource>,
}

impl Version<'_> {
    /// `apps/v1`, or `v1`
    fn group_version(&self, group: &str) -> String {
        match group {
            "" => self.name.to_owned(),
            group => format!("{group}/{}", self.name),
        }
    }
}

/// Groups and versions in the order in which the table names them, resources by name.
fn groups<'a>(resources: &[&'a Resource]) -> Vec<Group<'a>> {
    let mut groups: Vec<Group<'a>> = Vec::new();
    for resource in resources {
        let group = match groups.iter_mut().position(|group| group.name == resource.group) {
            Some(position) => &mut groups[position],
            None => {
                groups.push(Group { name: &resource.group, versions: Vec::new() });
                groups.last_mut().expect("one was just added")
            }
        };
        match group.versions.iter_mut().find(|version| version.name == resource.version) {
            Some(version) => version.resources.push(resource),
            None => {
                group.versions.push(Version { name: &resource.version, resources: vec![resource] })
            }
        }
    }
    for group in groups.iter_mut().filter(|group| !is_builtin(group.name)) {
        group.versions.sort_by(|left, right| by_preference(left.name, right.name));
    }
    for version in groups.iter_mut().flat_map(|group| &mut group.versions) {
        version.resources.sort_by(|a, b| a.plural.cmp(&b.plural));
    }
    groups
}
