//! A request as the log has it.

use super::log::AuditEvent;
use serde_json::{Map, Value};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) line: u64,
    /// A hash of the audit ID.
    pub(super) id: u64,
    pub(super) verb: String,
    pub(super) uri: String,
    pub(super) user: String,
    pub(super) groups: Vec<String>,
    /// It came from a Kubernetes component. These ask for protobuf.
    pub(super) is_from_component: bool,
    /// `None` for a path such as `/healthz`.
    pub(super) target: Option<Target>,
    pub(super) status: u16,
    /// As JSON text, which is smaller than a tree.
    body: Option<String>,
    /// The labels of the response's object.
    pub(super) labels: Option<Map<String, Value>>,
    /// The length of a watch whose end is not a separate item.
    pub(super) lasts: Option<Duration>,
    pub(super) began_before_log: bool,
    /// It is the first to show that its object existed before the log began.
    pub(super) reveals_object: bool,
    /// The same for its namespace.
    pub(super) reveals_namespace: bool,
}

/// A resource, or one object of it. Absent parts are empty.
#[derive(Clone, Debug, Default)]
pub(super) struct Target {
    pub(super) group: String,
    pub(super) version: String,
    pub(super) resource: String,
    pub(super) subresource: String,
    pub(super) namespace: String,
    pub(super) name: String,
}

pub(super) fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

impl Target {
    pub(super) fn of_namespace(name: &str) -> Self {
        let version = "v1".to_owned();
        let resource = "namespaces".to_owned();
        Self { version, resource, name: name.to_owned(), ..Self::default() }
    }

    /// Whether it is this resource of the core group.
    pub(super) fn is(&self, resource: &str) -> bool {
        self.group.is_empty() && self.resource == resource
    }

    pub(super) fn api_version(&self) -> String {
        if self.group.is_empty() {
            self.version.clone()
        } else {
            format!("{}/{}", self.group, self.version)
        }
    }

    pub(super) fn collection_key(&self) -> u64 {
        // Two groups serve the same Events.
        let group = if self.group == "events.k8s.io" { "" } else { &self.group };
        hash((group, &self.resource, &self.namespace))
    }

    pub(super) fn key(&self) -> u64 {
        hash((self.collection_key(), &self.name))
    }

    pub(super) fn namespace_key(&self) -> Option<u64> {
        (!self.namespace.is_empty()).then(|| Self::of_namespace(&self.namespace).key())
    }
}

impl Request {
    pub(super) fn of(event: AuditEvent, line: u64) -> Self {
        let user = event.impersonated_user.or(event.user).unwrap_or_default();
        let response = event.response_object.and_then(|object| object.metadata).unwrap_or_default();
        let body = event.request_object.as_ref();
        let body_name = body.and_then(|body| body["metadata"]["name"].as_str()).map(str::to_owned);
        let target = event.object_ref.map(|object| {
            // The reference lacks a name that the server generated.
            let created = response.name.or(body_name).filter(|_| event.verb == "create");
            let mut target = Target {
                group: object.api_group.unwrap_or_default(),
                version: object.api_version.unwrap_or_default(),
                resource: object.resource.unwrap_or_default(),
                subresource: object.subresource.unwrap_or_default(),
                namespace: object.namespace.unwrap_or_default(),
                name: object.name.filter(|name| !name.is_empty()).or(created).unwrap_or_default(),
            };
            if target.is("namespaces") {
                target.namespace.clear();
            }
            target
        });
        let agent = event.user_agent.unwrap_or_default();
        Self {
            line,
            id: event.id.map_or(line, hash),
            verb: event.verb,
            uri: event.uri,
            user: user.username.unwrap_or_default(),
            groups: user.groups.unwrap_or_default(),
            is_from_component: agent.starts_with("kube-") || agent.starts_with("kubelet"),
            target,
            status: event.response_status.and_then(|status| status.code).unwrap_or(200),
            body: body.map(Value::to_string),
            labels: response.labels,
            lasts: None,
            began_before_log: false,
            reveals_object: false,
            reveals_namespace: false,
        }
    }

    /// The logged body, or null.
    pub(super) fn body(&self) -> Value {
        self.body.as_ref().and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    }

    pub(super) fn body_bytes(&self) -> usize {
        self.body.as_ref().map_or(0, String::len)
    }

    /// Roughly the memory that it takes beyond a fixed amount.
    pub(super) fn size(&self) -> usize {
        self.body_bytes() + self.uri.len() + self.groups.iter().map(String::len).sum::<usize>()
    }

    /// Whether the API server sent it to itself.
    pub(super) fn is_internal(&self) -> bool {
        self.user == "system:apiserver"
    }

    pub(super) fn succeeded(&self) -> bool {
        self.status < 300
    }

    pub(super) fn is_about_collection(&self) -> bool {
        matches!(&*self.verb, "list" | "watch" | "deletecollection")
    }

    /// Whether it creates its object. An update or an apply can do so too.
    pub(super) fn creates(&self) -> bool {
        self.target.as_ref().is_some_and(|target| target.subresource.is_empty())
            && (self.verb == "create" || self.status == 201)
    }

    /// The name of the node whose kubelet sent it.
    pub(super) fn node(&self) -> Option<&str> {
        self.user.strip_prefix("system:node:")
    }

    /// The decoded value of a query parameter.
    pub(super) fn parameter(&self, name: &str) -> Option<String> {
        let mut pairs = self.uri.split_once('?')?.1.split('&');
        pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('=')).map(percent_decoded)
    }
}

fn percent_decoded(text: &str) -> String {
    percent_encoding::percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned()
}
