//! The YAML description of a load, and the built-in ones.

use super::template::Template;
use crate::kube::cleanup::OWNER_LABEL;
use crate::kube::mix::Mix;
use crate::limits;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const POD: &str = include_str!("built_in/pod.yaml");

/// The everyday requests of controllers, GitOps tools and people. Each load is the concatenation
/// of its parts.
pub(crate) const EVERYDAY: [(&str, [&str; 2]); 12] = [
    ("pod-create", [POD, "requests: [{verb: create}]"]),
    ("pod-status", [POD, include_str!("built_in/pod-status.yaml")]),
    ("apply-deployment", [include_str!("built_in/apply-deployment.yaml"), ""]),
    ("apply-custom", [include_str!("built_in/apply-custom.yaml"), ""]),
    ("pods-by-label", [POD, "requests: [{verb: list, labelSelector: 'app=app-{{group}}'}]"]),
    ("pods-table", [POD, "requests: [{verb: list, accept: table}]"]),
    ("pods-metadata", [POD, "requests: [{verb: list, accept: metadata}]"]),
    ("pods-protobuf", [POD, "requests: [{verb: list, accept: protobuf}]"]),
    ("pods-json", [POD, "requests: [{verb: list}]"]),
    ("pod-watch", [POD, include_str!("built_in/pod-watch.yaml")]),
    ("pod-events", [POD, include_str!("built_in/pod-events.yaml")]),
    ("lease-rebuilt", [include_str!("built_in/lease-rebuilt.yaml"), ""]),
];

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct LoadFile {
    name: Option<String>,
    #[serde(default)]
    setup: Vec<Value>,
    object: Value,
    status: Option<Value>,
    requests: Vec<RequestEntry>,
    #[serde(default)]
    watchers: usize,
    group_watch: Option<String>,
    watch_accept: Option<Accept>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct RequestEntry {
    verb: Verb,
    weight: Option<u32>,
    accept: Option<Accept>,
    subresource: Option<String>,
    patch: Option<Value>,
    patch_type: Option<PatchType>,
    label_selector: Option<String>,
    field_selector: Option<String>,
    limit: Option<u64>,
    resource_version: Option<String>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Verb {
    Create,
    Get,
    List,
    Update,
    Patch,
    Apply,
    Delete,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Accept {
    #[default]
    Json,
    Protobuf,
    Table,
    Metadata,
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
enum PatchType {
    #[default]
    Merge,
    Strategic,
    Json,
}

/// One kind of request of a load.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) verb: Verb,
    pub(super) weight: u32,
    pub(super) accept: Accept,
    /// `/status`, for example, or empty.
    pub(super) subresource: String,
    /// The patch, or the object.
    pub(super) body: Template,
    pub(super) content_type: &'static str,
    /// The query parameters of a list.
    pub(super) query: Vec<(&'static str, Template)>,
}

/// A validated load.
#[derive(Debug)]
pub(crate) struct ResourceLoad {
    name: String,
    /// Objects that the load depends on, such as a CustomResourceDefinition.
    pub(super) setup: Vec<Value>,
    pub(super) api_version: String,
    pub(super) kind: String,
    pub(super) object: Template,
    /// A merge patch of each object's status, applied once after its creation.
    pub(super) status: Option<Template>,
    pub(super) requests: Vec<Request>,
    pub(super) watchers: usize,
    /// The field selector of one more watch for each group of objects.
    pub(super) group_watch: Option<Template>,
    pub(super) watch_accept: Accept,
}

impl Verb {
    pub(super) fn name(self) -> &'static str {
        ["create", "get", "list", "update", "patch", "apply", "delete"][self as usize]
    }
}

impl Accept {
    pub(super) fn media_type(self) -> &'static str {
        match self {
            Self::Json => "application/json",
            Self::Protobuf => "application/vnd.kubernetes.protobuf",
            Self::Table => "application/json;as=Table;g=meta.k8s.io;v=v1",
            Self::Metadata => {
                "application/vnd.kubernetes.protobuf;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
            }
        }
    }
}

impl ResourceLoad {
    /// The built-in load of this name, or the one in this `.yaml` or `.yml` file. `None` if `name`
    /// is neither.
    pub(crate) fn find(name: &str) -> Result<Option<Self>, String> {
        if let Some((_, parts)) = EVERYDAY.iter().find(|(known, _)| *known == name) {
            return Self::parse(&format!("kube-{name}"), &parts.concat()).map(Some);
        }
        let Some(stem) = name.strip_suffix(".yaml").or(name.strip_suffix(".yml")) else {
            return Ok(None);
        };
        let read = || {
            if std::fs::metadata(name)?.len() > limits::LOAD_FILE_BYTES_MAX {
                let limit = limits::LOAD_FILE_BYTES_MAX;
                return Err(std::io::Error::other(format!("it has more than {limit} bytes")));
            }
            std::fs::read_to_string(name)
        };
        let text = read().map_err(|error| format!("cannot read {name}: {error}"))?;
        let stem = stem.rsplit('/').next().unwrap_or(stem);
        Self::parse(stem, &text).map(Some).map_err(|error| format!("{name}: {error}"))
    }

    fn parse(default_name: &str, text: &str) -> Result<Self, String> {
        let file: LoadFile = crate::kube::yaml::from_str(text)?;
        let (mut object, mut setup) = (file.object, file.setup);
        let (api_version, kind) = type_of(&object).map_err(|error| format!("object: {error}"))?;
        if !object["metadata"]["name"].is_null() || !object["metadata"]["namespace"].is_null() {
            return Err("object: leave out metadata.name and metadata.namespace".to_owned());
        }
        object["metadata"]["name"] = json!("{{name}}");
        for prerequisite in &mut setup {
            type_of(prerequisite).map_err(|error| format!("setup: {error}"))?;
            if !prerequisite["metadata"]["name"].is_string() {
                return Err("setup: metadata.name is missing".to_owned());
            }
            prerequisite["metadata"]["labels"][OWNER_LABEL.0] = json!(OWNER_LABEL.1);
        }
        let object = Template::parse(&object.to_string())?;
        let requests = file.requests.into_iter().map(|entry| {
            let verb = entry.verb.name();
            entry.validate(&object).map_err(|error| format!("{verb}: {error}"))
        });
        let load = Self {
            name: file.name.unwrap_or_else(|| default_name.to_owned()),
            requests: requests.collect::<Result<_, _>>()?,
            status: file.status.map(|status| json!({"status": status})).map(parse).transpose()?,
            watchers: file.watchers,
            group_watch: file.group_watch.as_deref().map(Template::parse).transpose()?,
            watch_accept: file.watch_accept.unwrap_or_default(),
            setup,
            api_version,
            kind,
            object,
        };
        if load.watchers == 0 && file.watch_accept.is_some() {
            return Err("watchAccept has no effect without watchers".to_owned());
        }
        load.validate().map(|()| load)
    }

    fn validate(&self) -> Result<(), String> {
        let is_timed = |request: &Request| match request.verb {
            Verb::Get | Verb::List => true,
            Verb::Delete => false,
            _ => request.body.has_due(),
        };
        let watchers_can_time = self.requests.iter().all(is_timed)
            && self.requests.iter().any(|request| !matches!(request.verb, Verb::Get | Verb::List));
        let needs_json = |request: &Request| {
            self.tracks_versions() && request.verb != Verb::List && request.accept != Accept::Json
        };
        let creates = self.requests.iter().any(|request| request.verb == Verb::Create);
        let problem = if self.requests.is_empty() {
            "requests is empty"
        } else if self.watchers > limits::WATCHERS_MAX {
            "watchers is over the limit"
        } else if self.watchers > 0 && !watchers_can_time {
            "with watchers, there must be writes, each with {{due}} in its body, and no delete"
        } else if self.group_watch.is_some() && (self.watchers == 0 || creates) {
            "groupWatch needs watchers, and no create"
        } else if self.group_watch.as_ref().is_some_and(|selector| !selector.has_group()) {
            "groupWatch must contain {{group}}"
        } else if !matches!(self.watch_accept, Accept::Json | Accept::Protobuf) {
            "watchAccept must be json or protobuf"
        } else if self.requests.iter().any(needs_json) {
            "with {{resourceVersion}}, requests for one object must accept json"
        } else {
            return Ok(());
        };
        Err(problem.to_owned())
    }

    /// Whether clients need the resource version of each of their objects.
    pub(super) fn tracks_versions(&self) -> bool {
        self.requests.iter().any(|request| request.body.has_resource_version())
    }

    /// A mix that stands for this load in a plan.
    pub(crate) fn as_mix(&self) -> Mix {
        Mix {
            name: self.name.clone(),
            actions: BTreeMap::new(),
            watches_per_node: 0,
            watchers: self.watchers,
            lease_watchers: 0,
            protobuf: false,
            as_nodes: false,
        }
    }
}

fn parse(value: Value) -> Result<Template, String> {
    Template::parse(&value.to_string())
}

/// The API version and kind of an object whose metadata and labels, if present, are maps.
pub(super) fn type_of(object: &Value) -> Result<(String, String), String> {
    let maps = [&object["metadata"], &object["metadata"]["labels"]];
    if !maps.iter().all(|map| map.is_null() || map.is_object()) {
        return Err("metadata and metadata.labels must be maps".to_owned());
    }
    let text = |name| object[name].as_str().map(str::to_owned).ok_or(format!("{name} is missing"));
    Ok((text("apiVersion")?, text("kind")?))
}

impl RequestEntry {
    fn validate(self, object: &Template) -> Result<Request, String> {
        let verb = self.verb;
        let query = [
            ("labelSelector", self.label_selector),
            ("fieldSelector", self.field_selector),
            ("limit", self.limit.map(|limit| limit.to_string())),
            ("resourceVersion", self.resource_version),
        ];
        let query = query.into_iter().filter_map(|(name, value)| Some((name, value?)));
        let query = query.map(|(name, value)| Ok((name, Template::parse(&value)?)));
        let query: Vec<_> = query.collect::<Result<_, String>>()?;
        if let Some((name, _)) = query.first().filter(|_| verb != Verb::List) {
            return Err(format!("{name} applies only to list"));
        }
        if (verb == Verb::Patch) != self.patch.is_some()
            || (verb != Verb::Patch && self.patch_type.is_some())
        {
            return Err("the verb patch, and no other, takes patch and patchType".to_owned());
        }
        if self.subresource.is_some() && matches!(verb, Verb::Create | Verb::List | Verb::Delete) {
            return Err("subresource applies only to get, update, patch and apply".to_owned());
        }
        if self.accept == Some(Accept::Metadata) && verb != Verb::List {
            return Err("accept: metadata applies only to list".to_owned());
        }
        if self.weight == Some(0) {
            return Err("weight must be at least 1".to_owned());
        }
        Ok(Request {
            verb,
            weight: self.weight.unwrap_or(1),
            accept: self.accept.unwrap_or_default(),
            subresource: self.subresource.map(|name| format!("/{name}")).unwrap_or_default(),
            body: self.patch.map_or_else(|| Ok(object.clone()), parse)?,
            content_type: match (verb, self.patch_type.unwrap_or_default()) {
                (Verb::Apply, _) => "application/apply-patch+yaml",
                (Verb::Patch, PatchType::Merge) => "application/merge-patch+json",
                (Verb::Patch, PatchType::Strategic) => "application/strategic-merge-patch+json",
                (Verb::Patch, PatchType::Json) => "application/json-patch+json",
                _ => "application/json",
            },
            query,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn built_in_loads_are_valid() {
        for (name, _) in EVERYDAY {
            assert_eq!(ResourceLoad::find(name).unwrap().unwrap().name, format!("kube-{name}"));
        }
        assert!(ResourceLoad::find("lease").unwrap().is_none());
    }

    #[test]
    fn every_key_takes_effect_or_is_refused() {
        let object = "object: {apiVersion: v1, kind: ConfigMap}\n";
        for (text, expected) in [
            ("requests: []", "requests is empty"),
            ("requests: [{verb: dance}]", "dance"),
            ("requests: [{verb: get, wieght: 2}]", "wieght"),
            ("requests: [{verb: get, limit: 2}]", "limit applies only to list"),
            ("requests: [{verb: get, weight: many}]", "requests[0].weight: invalid type"),
            ("requests: []\nrequests: []", "already set"),
            ("requests: [{verb: patch}]", "takes patch"),
            ("requests: [{verb: get, weight: 0}]", "at least 1"),
            ("requests: [{verb: update}]\nwatchers: 2", "{{due}}"),
            ("requests: [{verb: get}]\ngroupWatch: a=b", "groupWatch needs watchers"),
            ("requests: [{verb: get}]\nwatchAccept: json", "no effect"),
            ("requests: [{verb: get}]\nsetup: [{kind: A}]", "setup: apiVersion is missing"),
            ("requests: [{verb: get}]\nsetup: [{metadata: 3}]", "must be maps"),
        ] {
            let error = ResourceLoad::parse("x", &[object, text].concat()).unwrap_err();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }
}
