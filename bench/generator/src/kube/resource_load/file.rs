//! Reads and validates a load file.

use super::built_in::named_loads;
use super::load::{
    Accept, Naming, ObjectSet, Operation, Pick, Request, ResourceLoad, Retained, Verb, Watched,
};
use super::template::{DUE_MARKER, Part, Template, Values};
use crate::kube::cleanup::OWNER_LABEL;
use crate::kube::mix::Mix;
use crate::kube::scope::Scope;
use crate::limits;
use crate::load::random::Random;
use http::HeaderValue;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct LoadFile {
    name: Option<String>,
    #[serde(default)]
    setup: Vec<Value>,
    #[serde(default)]
    naming: Naming,
    object: Value,
    status: Option<Value>,
    requests: Vec<RequestEntry>,
    #[serde(default)]
    watchers: usize,
    group_watch: Option<String>,
    watch_accept: Option<Accept>,
}

#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct RequestEntry {
    verb: Verb,
    name: Option<String>,
    weight: Option<u32>,
    pick: Option<Pick>,
    #[serde(default)]
    then: Vec<RequestEntry>,
    accept: Option<Accept>,
    #[serde(default)]
    gzip: bool,
    subresource: Option<String>,
    body: Option<Value>,
    set: Option<BTreeMap<String, String>>,
    patch: Option<Value>,
    patch_type: Option<PatchType>,
    #[serde(default)]
    all_namespaces: bool,
    label_selector: Option<String>,
    field_selector: Option<String>,
    limit: Option<u64>,
    resource_version: Option<String>,
    expect: Option<String>,
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
enum PatchType {
    #[default]
    Merge,
    Strategic,
    Json,
}

impl ResourceLoad {
    /// The built-in load of this name, or the one in this `.yaml` or `.yml` file. `None` if `name`
    /// is neither.
    pub fn find(name: &str) -> Result<Option<Self>, String> {
        if let Some((_, parts)) = named_loads().find(|(known, _)| *known == name) {
            return Self::parse(&format!("kube-{name}"), &parts.concat()).map(Some);
        }
        let is_yaml = |end: &str| ["yaml", "yml"].iter().any(|yaml| end.eq_ignore_ascii_case(yaml));
        let Some((stem, _)) = name.rsplit_once('.').filter(|(_, end)| is_yaml(end)) else {
            return Ok(None);
        };
        let text = mainstay_text::read_at_most(name.as_ref(), limits::LOAD_FILE_BYTES_MAX)
            .map_err(|error| format!("cannot read {name}: {error}"))?;
        let stem = stem.rsplit('/').next().unwrap_or(stem);
        Self::parse(stem, &text).map(Some).map_err(|error| format!("{name}: {error}"))
    }

    pub(super) fn parse(default_name: &str, text: &str) -> Result<Self, String> {
        let mut file: LoadFile = crate::kube::yaml::from_str(text)?;
        let (object, (api_version, kind)) =
            object_template(file.object).map_err(|error| format!("object: {error}"))?;
        for prerequisite in &mut file.setup {
            type_of(prerequisite).map_err(|error| format!("setup: {error}"))?;
            if !prerequisite["metadata"]["name"].is_string() {
                return Err("setup: metadata.name is missing".to_owned());
            }
            for key in ["labels", "annotations"] {
                if !matches!(prerequisite["metadata"][key], Value::Null | Value::Object(_)) {
                    return Err(format!("setup: metadata.{key} is not a map"));
                }
            }
            prerequisite["metadata"]["labels"][OWNER_LABEL.0] = json!(OWNER_LABEL.1);
        }
        let operations = file.requests.into_iter().map(|entry| {
            let verb = entry.verb.name();
            entry.operation(&object).map_err(|error| format!("{verb}: {error}"))
        });
        let operations: Vec<_> = operations.collect::<Result<_, _>>()?;
        let requests = || operations.iter().flat_map(|operation| &operation.requests);
        let retained = if requests().any(|request| request.member.is_some()) {
            Retained::Object
        } else if requests().any(|request| request.body.has(&Part::ResourceVersion)) {
            Retained::Version
        } else {
            Retained::Nothing
        };
        let set = ObjectSet {
            status: file.status.map(|status| template(&json!({"status": status}))).transpose()?,
            is_applied: requests().any(|request| request.verb == Verb::Apply),
            naming: file.naming,
            api_version,
            kind,
            object,
            retained,
        };
        if file.watchers == 0 && file.watch_accept.is_some() {
            return Err("watchAccept has no effect without watchers".to_owned());
        }
        let watched = Watched {
            set: 0,
            accept: file.watch_accept.unwrap_or_default(),
            group_selector: file.group_watch.as_deref().map(Template::parse).transpose()?,
            stamp_marker: DUE_MARKER,
        };
        let name = file.name.as_deref().unwrap_or(default_name);
        let mix = Mix { watchers: file.watchers, ..Mix::of(name, &[]) };
        let load =
            Self { mix, setup: file.setup, sets: vec![set], operations, watched, http1: false };
        load.validate().map(|()| load)
    }

    fn validate(&self) -> Result<(), String> {
        let set = &self.sets[0];
        let watchers = self.mix.watchers;
        let watched = &self.watched;
        let requests = || self.operations.iter().flat_map(|operation| &operation.requests);
        let writes = || requests().filter(|request| request.verb.writes());
        let is_timed =
            |request: &Request| request.verb != Verb::Delete && request.body.has(&Part::Due);
        let needs_json = |request: &Request| {
            !request.verb.reads_collection()
                && (request.gzip || request.accept.is_some_and(|accept| accept != Accept::Json))
        };
        let writes_any = |operation: &Operation| {
            operation.pick == Pick::Any
                && !operation.creates()
                && operation.requests[0].verb.writes()
        };
        let retains = set.retained != Retained::Nothing;
        let creates = self.operations.iter().any(Operation::creates);
        let needs_objects = |operation: &Operation| {
            !operation.creates() && !operation.requests[0].verb.reads_collection()
        };
        let problem = if self.operations.is_empty() {
            "requests is empty"
        } else if watchers > limits::WATCHERS_MAX {
            "watchers is over the limit"
        } else if watchers > 0 && !(writes().all(is_timed) && writes().next().is_some()) {
            "with watchers, there must be writes, each with {{due}} in its body, and no delete"
        } else if watched.group_selector.is_some() && (watchers == 0 || creates) {
            "groupWatch needs watchers, and no create"
        } else if watched.group_selector.as_ref().is_some_and(|text| !text.has(&Part::Group)) {
            "groupWatch must contain {{group}}"
        } else if !matches!(watched.accept, Accept::Json | Accept::Protobuf) {
            "watchAccept must be json or protobuf"
        } else if retains && requests().any(needs_json) {
            "with {{resourceVersion}} or set, requests for one object must accept json"
        } else if retains && self.operations.iter().any(writes_any) {
            "with {{resourceVersion}} or set, a write cannot have pick: any"
        } else if set.naming == Naming::Serial
            && (set.status.is_some() || self.operations.iter().any(needs_objects))
        {
            "with naming: serial no objects exist beforehand, so create them, and leave out status"
        } else {
            return Ok(());
        };
        Err(problem.to_owned())
    }
}

/// A string is JSON text, which keeps its order of keys and may have placeholders outside strings.
fn template(value: &Value) -> Result<Template, String> {
    let Value::String(text) = value else { return Template::parse(&value.to_string()) };
    let mut in_string = false;
    let mut escaped = false;
    let mut compact = text.clone();
    compact.retain(|letter| {
        in_string ^= letter == '"' && !escaped;
        escaped = in_string && letter == '\\' && !escaped;
        in_string || !letter.is_ascii_whitespace()
    });
    let template = Template::parse(&compact)?;
    sample(&template).map(|_| template)
}

/// The rendered template, with `{{name}}` and `{{namespace}}` left as they are.
fn sample(template: &Template) -> Result<Value, String> {
    let scope = Scope::default();
    let values = Values { name: "{{name}}", namespace: "{{namespace}}", ..Values::of(&scope, 0) };
    serde_json::from_str(&template.render(&values, &mut Random::new(0)))
        .map_err(|error| format!("the text is not JSON: {error}"))
}

/// The template of a load's objects, and their API version and kind.
fn object_template(mut object: Value) -> Result<(Template, (String, String)), String> {
    if !object.is_string() {
        type_of(&object)?;
        if !object["metadata"]["name"].is_null() || !object["metadata"]["namespace"].is_null() {
            return Err("leave out metadata.name and metadata.namespace".to_owned());
        }
        object["metadata"]["name"] = json!("{{name}}");
    }
    let template = template(&object)?;
    let sample = sample(&template)?;
    let name = &sample["metadata"]["name"];
    let namespace = &sample["metadata"]["namespace"];
    if name != "{{name}}" || !(namespace.is_null() || namespace == "{{namespace}}") {
        return Err("metadata.name must be {{name}}, and metadata.namespace {{namespace}}".into());
    }
    Ok((template, type_of(&sample)?))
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
    fn operation(mut self, object: &Template) -> Result<Operation, String> {
        let weight = self.weight.take().unwrap_or(1);
        let pick = self.pick.take().unwrap_or_default();
        let mut entries = std::mem::take(&mut self.then);
        if weight == 0 {
            return Err("weight must be at least 1".to_owned());
        }
        if self.verb != Verb::Create && !entries.is_empty() {
            return Err("then applies only to create".to_owned());
        }
        if self.verb == Verb::Create && self.subresource.is_some() {
            return Err("a create with a subresource belongs under then".to_owned());
        }
        // Prepared objects must stay, so a delete first creates an object.
        let create = (self.verb == Verb::Delete).then(|| Self {
            verb: Verb::Create,
            name: None,
            accept: None,
            ..self.clone()
        });
        entries.splice(0..0, create.into_iter().chain([self]));
        let requests = entries.into_iter().map(|entry| entry.request(object));
        Ok(Operation { set: 0, weight, pick, requests: requests.collect::<Result<_, _>>()? })
    }

    /// Refuses the keys that have no effect on the verb.
    fn check_keys(&self) -> Result<(), &'static str> {
        let verb = self.verb;
        let is_subresource_create = verb == Verb::Create && self.subresource.is_some();
        let sets_one = |set: &BTreeMap<_, _>| verb == Verb::Update && set.len() == 1;
        Err(if self.weight.is_some() || self.pick.is_some() || !self.then.is_empty() {
            "a request under then takes no weight, pick or then"
        } else if (verb == Verb::Patch) != self.patch.is_some()
            || (verb != Verb::Patch && self.patch_type.is_some())
        {
            "the verb patch, and no other, takes patch and patchType"
        } else if self.subresource.is_some() && (verb.reads_collection() || verb == Verb::Delete) {
            "subresource applies only to get, update, patch, apply and create"
        } else if is_subresource_create != self.body.is_some() {
            "a create with a subresource, and no other request, takes body"
        } else if self.set.as_ref().is_some_and(|set| !sets_one(set)) {
            "set applies only to update, and takes one member"
        } else if verb != Verb::List && (self.accept == Some(Accept::Metadata) || self.gzip) {
            "accept: metadata and gzip apply only to list"
        } else if self.expect.is_some() && !verb.reads_collection() {
            "expect applies only to list and stream"
        } else if self.all_namespaces && !verb.reads_collection() {
            "allNamespaces applies only to list and stream"
        } else {
            return Ok(());
        })
    }

    fn request(self, object: &Template) -> Result<Request, String> {
        self.check_keys()?;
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
        let applies =
            |name: &str| verb == Verb::List || (verb == Verb::Stream && name.ends_with("Selector"));
        if let Some((name, _)) = query.iter().find(|(name, _)| !applies(name)) {
            return Err(format!("{name} applies only to list"));
        }
        let (member, text) = self.set.and_then(|mut set| set.pop_first()).unzip();
        Ok(Request {
            // Leaked once per load on the command line.
            name: self.name.map_or(verb.name(), |name| name.leak()),
            verb,
            accept: self.accept,
            gzip: self.gzip,
            subresource: self.subresource.map(|name| format!("/{name}")).unwrap_or_default(),
            body: match (text, self.patch.or(self.body)) {
                (Some(text), _) => Template::parse(&text)?,
                (None, Some(body)) => template(&body)?,
                (None, None) => object.clone(),
            },
            member,
            content_type: HeaderValue::from_static(
                match (verb, self.patch_type.unwrap_or_default()) {
                    (Verb::Apply, _) => "application/apply-patch+yaml",
                    (Verb::Patch, PatchType::Merge) => "application/merge-patch+json",
                    (Verb::Patch, PatchType::Strategic) => "application/strategic-merge-patch+json",
                    (Verb::Patch, PatchType::Json) => "application/json-patch+json",
                    _ => "application/json",
                },
            ),
            query,
            all_namespaces: self.all_namespaces,
            expected: self.expect.as_deref().map(Template::parse).transpose()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
            ("requests: [{verb: patch, patch: '{\"a\":'}]", "not JSON"),
            ("requests: [{verb: get, weight: 0}]", "at least 1"),
            ("requests: [{verb: get, then: [{verb: delete}]}]", "then applies only to create"),
            ("requests: [{verb: create, then: [{verb: get, weight: 2}]}]", "takes no weight"),
            ("requests: [{verb: create, then: [{verb: create, subresource: a}]}]", "takes body"),
            ("requests: [{verb: get, set: {a: b}}]", "set applies only to update"),
            ("requests: [{verb: update, set: {a: b}, pick: any}]", "pick: any"),
            ("requests: [{verb: get, gzip: true}]", "only to list"),
            ("requests: [{verb: get}]\nnaming: serial", "no objects exist"),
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

    #[test]
    fn json_text_keeps_its_strings_and_cannot_name_other_objects() {
        let text = template(&json!(r#"{"b": "x \" \\", "a": {{number}} }"#)).unwrap();
        let scope = Scope::default();
        let rendered = text.render(&Values::of(&scope, 7), &mut Random::new(0));
        assert_eq!(rendered, r#"{"b":"x \" \\","a":7}"#);
        let other = json!(r#"{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "real"}}"#);
        assert!(object_template(other).unwrap_err().contains("must be {{name}}"));
    }
}
