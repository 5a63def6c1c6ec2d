//! The resources that a replay may write, and the bodies that it sends for them.
//!
//! A body is made up, and takes only listed fields from the log. So no logged annotation, owner,
//! finalizer, address or volume reaches the server's controllers.

use crate::kube::discovery::Resource;
use crate::kube::objects;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use time::OffsetDateTime;

/// Annotations may total 256 KiB.
const PADDING_BYTES_MAX: usize = 200 * 1024;
/// The line of the log that last changed an object, or 0. It also marks the object as the replay's.
pub(super) const LINE: &str = "/metadata/annotations/mainstay-bench-line";
const CONTAINER_FIELDS: [&str; 10] = [
    "name",
    "image",
    "command",
    "args",
    "env",
    "envFrom",
    "ports",
    "livenessProbe",
    "readinessProbe",
    "restartPolicy",
];

/// How objects of one resource are written; see `kinds.yaml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Kind {
    pub(super) api_version: String,
    pub(super) resource: String,
    #[serde(default)]
    pub(super) scope: Scope,
    #[serde(default)]
    created: Vec<String>,
    #[serde(default)]
    changed: Vec<String>,
    pod_spec: Option<String>,
    object: Value,
    /// From discovery.
    #[serde(skip)]
    name: String,
    /// It was named by `--allow-writes`.
    #[serde(skip)]
    pub(super) is_custom: bool,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Scope {
    #[default]
    Namespaced,
    Cluster,
    Review,
}

/// The resources that the server serves, by API version and name, each with its [`Kind`] if it may
/// be written.
#[derive(Debug, Default)]
pub struct Catalog(pub(super) BTreeMap<(String, String), Option<Kind>>);

/// Values for JSON pointers.
#[derive(Clone, Debug, Default)]
pub(super) struct Change(Vec<(String, Value)>);

impl Catalog {
    /// `allowed` has further writable resources, as `RESOURCE.GROUP`.
    pub(super) fn new(served: &[(String, Resource)], allowed: &[String]) -> Result<Self, String> {
        let built_in: Vec<Kind> =
            crate::kube::yaml::from_str(include_str!("kinds.yaml")).expect("tested to be valid");
        let mut catalog = Self::default();
        let mut unused = allowed.to_vec();
        for (api_version, resource) in served {
            let key = (api_version.clone(), resource.plural.clone());
            let known =
                built_in.iter().find(|kind| kind.api_version == key.0 && kind.resource == key.1);
            let mut kind = known.cloned();
            if let Some((group, _)) = api_version.split_once('/') {
                let name = format!("{}.{group}", resource.plural);
                let is_safe = resource.namespaced && group != "rbac.authorization.k8s.io";
                if kind.is_none() && is_safe && allowed.contains(&name) {
                    kind = Some(Kind::custom(&key));
                    unused.retain(|other| *other != name);
                }
            }
            catalog.0.insert(key, kind.map(|kind| Kind { name: resource.kind.clone(), ..kind }));
        }
        match unused.first() {
            None => Ok(catalog),
            Some(name) => Err(format!(
                "--allow-writes {name}: expected RESOURCE.GROUP of a namespaced resource that is in \
                 the log and on the server, is not written already, and is not part of RBAC"
            )),
        }
    }
}

impl Kind {
    fn custom((api_version, resource): &(String, String)) -> Self {
        Self {
            api_version: api_version.clone(),
            resource: resource.clone(),
            scope: Scope::Namespaced,
            created: vec!["/spec".to_owned()],
            changed: vec!["/spec".to_owned(), "/status".to_owned()],
            pod_spec: None,
            object: json!({"spec": {}}),
            name: String::new(),
            is_custom: true,
        }
    }

    /// An object that has only its type and name.
    pub(super) fn identity(&self, name: &str) -> Value {
        json!({"apiVersion": self.api_version, "kind": self.name, "metadata": {"name": name}})
    }

    /// A new object, padded to `logged_bytes`.
    pub(super) fn object(
        &self,
        (namespace, name): (&str, &str),
        logged: &Value,
        logged_bytes: usize,
    ) -> Value {
        let mut object = self.object.clone();
        let now = objects::micro_time(OffsetDateTime::now_utc());
        substitute(
            &mut object,
            &[("{{name}}", name), ("{{namespace}}", namespace), ("{{now}}", &now)],
        );
        object["apiVersion"] = json!(self.api_version);
        object["kind"] = json!(self.name);
        self.taken_from(logged, &self.created).apply(&mut object);
        if self.scope == Scope::Review {
            return object;
        }
        object["metadata"]["name"] = json!(name);
        *entry(&mut object, LINE) = json!("0");
        if let Some(pointer) = &self.pod_spec {
            make_pod_spec(
                entry(&mut object, pointer),
                logged.pointer(pointer).unwrap_or(&Value::Null),
            );
        }
        if let Some(missing @ 1..) = logged_bytes.checked_sub(object.to_string().len()) {
            let padding = "x".repeat(missing.min(PADDING_BYTES_MAX));
            object["metadata"]["annotations"]["mainstay-bench/padding"] = json!(padding);
        }
        object
    }

    /// What an update or a patch changes. It always changes something, so that it is written.
    pub(super) fn change(&self, logged: &Value, subresource: &str, line: u64) -> Change {
        let mut change = self.taken_from(logged, &self.changed);
        change.0.retain(|(pointer, _)| pointer.starts_with("/status") == (subresource == "status"));
        change.0.push(if self.is_lease() {
            ("/spec/renewTime".into(), json!(objects::micro_time(OffsetDateTime::now_utc())))
        } else {
            (LINE.into(), json!(line.to_string()))
        });
        change
    }

    pub(super) fn is_lease(&self) -> bool {
        self.resource == "leases" && !self.is_custom
    }

    /// The logged values at `pointers`, and the labels. Those of namespaces and nodes are left out,
    /// because webhooks and DaemonSets select by them.
    fn taken_from(&self, logged: &Value, pointers: &[String]) -> Change {
        let value = |pointer: &String| Some((pointer.clone(), logged.pointer(pointer)?.clone()));
        let mut change = Change(pointers.iter().filter_map(value).collect());
        if let Some(labels) = logged["metadata"]["labels"].as_object()
            && self.scope == Scope::Namespaced
        {
            let mut labels = labels.clone();
            labels.retain(|key, _| !key.starts_with('$'));
            labels
                .extend(self.object["metadata"]["labels"].as_object().cloned().unwrap_or_default());
            change.0.push(("/metadata/labels".to_owned(), labels.into()));
        }
        change
    }
}

impl Change {
    pub(super) fn apply(&self, object: &mut Value) {
        for (pointer, value) in &self.0 {
            entry(object, pointer).clone_from(value);
        }
    }
}

/// The value at `pointer`. Missing objects on the way are added.
fn entry<'a>(object: &'a mut Value, pointer: &str) -> &'a mut Value {
    pointer.split('/').skip(1).fold(object, |value, key| {
        if !value.is_object() {
            *value = json!({});
        }
        &mut value[key]
    })
}

fn substitute(value: &mut Value, texts: &[(&str, &str)]) {
    match value {
        Value::Object(map) => map.values_mut().for_each(|value| substitute(value, texts)),
        Value::String(text) => {
            if let Some((_, new)) = texts.iter().find(|(placeholder, _)| placeholder == text) {
                (*new).clone_into(text);
            }
        }
        _ => {}
    }
}

/// Fills in a spec that no scheduler takes and that fits no node.
fn make_pod_spec(spec: &mut Value, logged: &Value) {
    let container = |logged: &Value| {
        let fields = logged.as_object().into_iter().flatten();
        let fields = fields.filter(|(key, _)| CONTAINER_FIELDS.contains(&key.as_str()));
        let mut container: Map<_, _> =
            fields.map(|(key, value)| (key.clone(), value.clone())).collect();
        let [requests, limits] = ["requests", "limits"].map(|key| &logged["resources"][key]);
        container.insert("resources".to_owned(), json!({"requests": requests, "limits": limits}));
        Value::from(container)
    };
    spec["containers"] = json!([{"name": "server", "image": "registry.example/server:1"}]);
    for list in ["containers", "initContainers"] {
        if let Some(containers) = logged[list].as_array().filter(|list| !list.is_empty()) {
            spec[list] = containers.iter().map(container).collect();
        }
    }
    spec["schedulerName"] = json!("mainstay-bench");
    spec["nodeSelector"] = json!({"mainstay-bench": "none"});
    spec["automountServiceAccountToken"] = json!(false);
}
