//! Turns a logged request into the request that is sent, or into the reason why none is.

use super::kinds::{Catalog, Change, Kind, Scope};
use super::names::{Names, is_node_lease};
use super::request::{Request, Target, hash};
use super::survey::Survey;
use crate::kube::client::{APPLY, JSON, MERGE, STRATEGIC_MERGE};
use crate::kube::objects::{self, query_value};
use http::{HeaderValue, Method};
use serde_json::{Value, json};
use std::time::Duration;
use time::OffsetDateTime;

/// Why a request is not replayed.
pub(super) type Skip = &'static str;

const MALFORMED: Skip = "a name, user or path in it is not valid";
const NOT_SERVED: Skip = "the server does not serve the resource";
const NOT_OURS: Skip = "it would write objects that the replay did not make";
const NOT_INERT: Skip = "a write of this resource could have effects outside the replay";
const SUBRESOURCE: Skip = "the subresource needs a kubelet, or has effects outside the replay";

pub(super) const NODES_GROUP: &str = "system:nodes";
/// The paths outside resources that are read, besides those of discovery.
const PATHS: [&str; 8] =
    ["healthz", "livez", "readyz", "version", "metrics", "openapi", "openid", ".well-known"];

#[derive(Debug)]
pub struct Translator {
    pub names: Names,
    pub catalog: Catalog,
    pub survey: Survey,
    pub impersonates: bool,
    pub speed: f64,
}

/// A request to send.
#[derive(Debug)]
pub(super) struct Call {
    /// With its query.
    pub(super) path: String,
    pub(super) action: Action,
    /// The impersonated user and its groups.
    pub(super) user: Option<(HeaderValue, Vec<HeaderValue>)>,
    /// The target is one of the replay's objects, which it can create if it is missing.
    pub(super) is_ours: bool,
}

#[derive(Debug)]
pub(super) enum Action {
    Read,
    /// With the collection whose current resource version it starts from, if it needs one.
    Watch(Option<String>),
    Write(Method, HeaderValue, String),
    /// Sends back the stored object with a change.
    Update(Change),
}

/// Where an object is on the server.
pub(super) struct Address {
    pub(super) namespace: String,
    pub(super) name: String,
    pub(super) collection: String,
}

impl Address {
    pub(super) fn path(&self) -> String {
        format!("{}/{}", self.collection, query_value(&self.name))
    }
}

/// Whether a text is a valid group, version, resource or subresource.
pub(super) fn is_word(text: &str) -> bool {
    let is_plain = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-');
    text.bytes().all(is_plain) && !text.starts_with('.') && text.len() <= 253
}

fn root(target: &Target) -> String {
    crate::kube::discovery::root(&target.api_version())
}

fn with_query(mut path: String, query: &[(&str, String)]) -> String {
    for (index, (name, value)) in query.iter().enumerate() {
        path.extend([if index == 0 { "?" } else { "&" }, name, "=", &query_value(value)]);
    }
    path
}

/// Those of the named parameters that the request has.
fn parameters(request: &Request, names: &[&'static str]) -> Vec<(&'static str, String)> {
    names.iter().filter_map(|name| Some((*name, request.parameter(name)?))).collect()
}

fn json_write(method: Method, body: &Value) -> Action {
    Action::Write(method, JSON, body.to_string())
}

impl Translator {
    pub(super) fn call(&self, request: &Request) -> Result<Call, Skip> {
        if request.is_internal() {
            return Err("the API server sent it to itself, as the server under load does");
        }
        if request.user.is_empty() || request.status == 401 {
            return Err("it was not authenticated");
        }
        let Some(target) = &request.target else {
            let path = other_path(request)?;
            let user = self.user(request, None)?;
            return Ok(Call { path, action: Action::Read, user, is_ours: false });
        };
        let words = [&target.group, &target.version, &target.resource, &target.subresource];
        let is_name = |name: &str| !["", ".", ".."].contains(&name) && !name.contains(['/', '%']);
        if !words.iter().all(|word| is_word(word))
            || !(request.is_about_collection() || is_name(&target.name))
        {
            return Err(MALFORMED);
        }
        let kind = self.catalog.0.get(&(target.api_version(), target.resource.clone()));
        let kind = kind.ok_or(NOT_SERVED)?.as_ref();
        let is_ours = self.stored_kind(target).is_some() && !request.is_about_collection();
        let (path, action) = match &*request.verb {
            "get" | "list" | "watch" => self.read(request, target)?,
            "create" | "update" | "patch" | "delete" | "deletecollection" => {
                self.write(request, target, kind.ok_or(NOT_INERT)?)?
            }
            _ => return Err("its verb is unknown"),
        };
        let is_write = matches!(action, Action::Write(..) | Action::Update(_));
        let user = self.user(request, is_write.then_some(target))?;
        Ok(Call { path, action, user, is_ours })
    }

    /// The kind of a target that the replay may create.
    pub(super) fn stored_kind(&self, target: &Target) -> Option<&Kind> {
        let kind =
            self.catalog.0.get(&(target.api_version(), target.resource.clone()))?.as_ref()?;
        let scope = if target.namespace.is_empty() { Scope::Cluster } else { Scope::Namespaced };
        (kind.scope == scope).then_some(kind)
    }

    pub(super) fn address(&self, target: &Target) -> Address {
        let namespace = self.names.namespace_of(target);
        let within = if namespace.is_empty() { "" } else { "/namespaces/" };
        let collection = format!("{}{within}{namespace}/{}", root(target), target.resource);
        Address { namespace, name: self.names.object(target, &target.name), collection }
    }

    /// The object of a request, as the replay creates it.
    pub(super) fn object(&self, request: &Request, target: &Target, kind: &Kind) -> Value {
        let Address { namespace, name, .. } = self.address(target);
        let is_whole =
            target.subresource.is_empty() && (request.creates() || request.verb == "update");
        let (mut logged, size) =
            if is_whole { (request.body(), request.body_bytes()) } else { (Value::Null, 0) };
        if let Some(labels) = request.labels.as_ref().filter(|_| logged.is_null()) {
            logged = json!({"metadata": {"labels": labels}});
        }
        let mut object = kind.object((&namespace, &name), &logged, size);
        let placement = self.survey.placement(target);
        if let Some(node) = placement.node.filter(|_| !placement.has_binding && target.is("pods")) {
            object["spec"]["nodeName"] = json!(self.names.node(node));
        }
        object
    }

    fn user(
        &self,
        request: &Request,
        written: Option<&Target>,
    ) -> Result<Option<(HeaderValue, Vec<HeaderValue>)>, Skip> {
        if !self.impersonates {
            return Ok(None);
        }
        let mut user = request.user.clone();
        let mut groups = request.groups.clone();
        if let Some(node) = request.node() {
            let pod = written.filter(|target| target.is("pods"));
            let placed = pod.and_then(|pod| self.survey.placement(pod).node);
            user = format!("system:node:{}", self.names.node(placed.unwrap_or(hash(node))));
            // NodeRestriction allows a kubelet only the tokens of real pods, and only mirror pods.
            if written.is_some_and(|target| target.subresource == "token")
                || (pod.is_some() && request.creates())
            {
                groups.retain(|group| group != NODES_GROUP);
            }
        }
        // What the log's server refused gets no further rights.
        groups.extend((request.status != 403).then(|| self.names.role()));
        let header =
            |text: &String| HeaderValue::from_bytes(text.as_bytes()).map_err(|_| MALFORMED);
        Ok(Some((header(&user)?, groups.iter().map(header).collect::<Result<_, _>>()?)))
    }

    fn selectors(&self, request: &Request, target: &Target) -> Vec<(&'static str, String)> {
        let by_name = (!target.name.is_empty()).then(|| format!("metadata.name={}", target.name));
        let fields = request.parameter("fieldSelector").or(by_name);
        let fields = fields.map(|text| ("fieldSelector", self.names.field_selector(target, &text)));
        parameters(request, &["labelSelector"]).into_iter().chain(fields).collect()
    }

    /// The log's resource versions and continue tokens mean nothing to another server. A read that
    /// a cache may serve stays one, and a later page is requested as a first one.
    fn read(&self, request: &Request, target: &Target) -> Result<(String, Action), Skip> {
        let address = self.address(target);
        let is_get = request.verb == "get";
        let mut query = parameters(request, &["timeout"]);
        let version = request.parameter("resourceVersion").filter(|version| !version.is_empty());
        let from_cache = version.as_ref().map(|_| ("resourceVersion", "0".to_owned()));
        let path = match &*target.subresource {
            "" if !is_get => address.collection,
            "" => address.path(),
            name @ ("status" | "scale") if is_get => format!("{}/{name}", address.path()),
            _ => return Err(SUBRESOURCE),
        };
        if !is_get {
            query.extend(self.selectors(request, target));
        }
        if request.verb != "watch" {
            query.extend(parameters(request, &["limit"]).into_iter().chain(from_cache));
            return Ok((with_query(path, &query), Action::Read));
        }
        query.push(("watch", "true".to_owned()));
        query.extend(parameters(request, &["allowWatchBookmarks"]));
        if let Some(seconds) =
            request.parameter("timeoutSeconds").and_then(|text| text.parse::<u32>().ok())
        {
            query.push(("timeoutSeconds", (f64::from(seconds) / self.speed).ceil().to_string()));
        }
        let initial_events = request.parameter("sendInitialEvents");
        let from_now = if initial_events.as_deref() == Some("true") {
            query.extend(parameters(request, &["sendInitialEvents", "resourceVersionMatch"]));
            query.extend(from_cache);
            false
        } else if initial_events.is_none() && version.as_ref().is_none_or(|version| version == "0")
        {
            query.extend(from_cache);
            false
        } else {
            true
        };
        let everywhere = from_now.then(|| format!("{}/{}", root(target), target.resource));
        Ok((with_query(path, &query), Action::Watch(everywhere)))
    }

    fn write(
        &self,
        request: &Request,
        target: &Target,
        kind: &Kind,
    ) -> Result<(String, Action), Skip> {
        let verb = &*request.verb;
        let address = self.address(target);
        if kind.scope == Scope::Review && verb == "create" && target.subresource.is_empty() {
            let path = format!("{}/{}", root(target), target.resource);
            return Ok((
                path,
                json_write(Method::POST, &kind.object(("", ""), &request.body(), 0)),
            ));
        }
        self.stored_kind(target).ok_or(NOT_OURS)?;
        // Any other could succeed here, and the objects would then differ from those of the log.
        let fails_again = match request.status {
            404 => !request.creates(),
            409 => request.creates() || verb == "update",
            _ => false,
        };
        if !request.succeeded() && !fails_again {
            return Err("it failed in the log, for a reason that cannot be repeated");
        }
        let mut query = parameters(request, &["timeout", "dryRun"]);
        let written = match (verb, &*target.subresource) {
            ("deletecollection", "") if kind.scope == Scope::Cluster || is_node_lease(target) => {
                return Err(NOT_OURS);
            }
            ("deletecollection", "") => {
                query.extend(self.selectors(request, target));
                address.collection.clone()
            }
            ("deletecollection", _) => return Err(SUBRESOURCE),
            (_, "") => address.path(),
            (_, subresource) => format!("{}/{subresource}", address.path()),
        };
        let action = self.write_action(request, target, kind, &mut query)?;
        assert!(self.names.owns(&written), "a replay writes only its own objects, not {written}");
        let path = if verb == "create" && request.creates() { address.collection } else { written };
        Ok((with_query(path, &query), action))
    }

    fn write_action(
        &self,
        request: &Request,
        target: &Target,
        kind: &Kind,
        query: &mut Vec<(&'static str, String)>,
    ) -> Result<Action, Skip> {
        let logged = request.body();
        let name = self.names.object(target, &target.name);
        let subresource = |api_version: &str, kind: &str| json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}});
        Ok(match (&*request.verb, &*target.subresource) {
            ("create", "") => json_write(Method::POST, &self.object(request, target, kind)),
            ("create", "binding") if target.is("pods") => {
                let node = self.names.node(self.survey.placement(target).node.unwrap_or(0));
                let mut binding = subresource("v1", "Binding");
                binding["target"] = json!({"kind": "Node", "name": node});
                json_write(Method::POST, &binding)
            }
            ("create", "eviction") if target.is("pods") => {
                let mut eviction = subresource("policy/v1", "Eviction");
                eviction["deleteOptions"] = delete_options(request, &logged["deleteOptions"]);
                json_write(Method::POST, &eviction)
            }
            ("create", "token") if target.is("serviceaccounts") => {
                let mut token = subresource("authentication.k8s.io/v1", "TokenRequest");
                token["spec"] = json!({"audiences": ["mainstay-bench"], "expirationSeconds": 600});
                json_write(Method::POST, &token)
            }
            ("update", "scale") => json_write(Method::PUT, &subresource("autoscaling/v1", "Scale")),
            ("patch", "scale") => {
                Action::Write(Method::PATCH, MERGE, json!({"spec": {"replicas": 0}}).to_string())
            }
            ("update", "" | "status") if request.status == 200 => {
                Action::Update(kind.change(&logged, &target.subresource, request.line))
            }
            ("update", "" | "status") => {
                let mut object = self.object(request, target, kind);
                if request.status == 409 {
                    object["metadata"]["resourceVersion"] = json!("1");
                }
                json_write(Method::PUT, &object)
            }
            ("patch", "" | "status") => self.patch(request, target, kind, query),
            ("delete" | "deletecollection", "") => {
                json_write(Method::DELETE, &delete_options(request, &logged))
            }
            _ => return Err(SUBRESOURCE),
        })
    }

    /// The log does not have a patch's media type. An apply has a kind, may be forced, and can create.
    fn patch(
        &self,
        request: &Request,
        target: &Target,
        kind: &Kind,
        query: &mut Vec<(&'static str, String)>,
    ) -> Action {
        let logged = request.body();
        let change = kind.change(&logged, &target.subresource, request.line);
        let looks_applied = logged["kind"].is_string() || request.parameter("force").is_some();
        let (content_type, mut body) = if request.creates() {
            // Its own manager, or later applies of single fields would remove the others.
            query.push(("fieldManager", "mainstay-bench-creator".to_owned()));
            (APPLY, self.object(request, target, kind))
        } else if looks_applied && request.succeeded() {
            query.extend([
                ("fieldManager", "mainstay-bench".to_owned()),
                ("force", "true".to_owned()),
            ]);
            (APPLY, kind.identity(&self.names.object(target, &target.name)))
        } else if target.is("nodes") && target.subresource == "status" {
            // A heartbeat with an unchanged time, in whole seconds, would not be written.
            let time = OffsetDateTime::now_utc() + Duration::from_secs(request.line % (1 << 30));
            return Action::Write(Method::PATCH, STRATEGIC_MERGE, objects::node_status_patch(time));
        } else {
            (if kind.is_custom { MERGE } else { STRATEGIC_MERGE }, json!({}))
        };
        change.apply(&mut body);
        Action::Write(Method::PATCH, content_type, body.to_string())
    }
}

/// Preconditions name the log's objects, and other policies add finalizers. With a body, the server
/// ignores the options in the query.
fn delete_options(request: &Request, logged: &Value) -> Value {
    let mut options = json!({"propagationPolicy": "Background"});
    let grace = request.parameter("gracePeriodSeconds").and_then(|text| text.parse().ok());
    if let Some(seconds) =
        logged["gracePeriodSeconds"].as_u64().or(grace).or(request.node().map(|_| 0))
    {
        options["gracePeriodSeconds"] = json!(seconds);
    }
    if request.parameter("dryRun").is_some() || logged["dryRun"][0].is_string() {
        options["dryRun"] = json!(["All"]);
    }
    options
}

/// The path of a request that names no resource, if it only reads.
fn other_path(request: &Request) -> Result<String, Skip> {
    let path = request.uri.split('?').next().unwrap_or_default().trim_end_matches('/');
    let segments: Vec<&str> = path.split('/').collect();
    let is_known = match segments[..] {
        ["", "api"] | ["", "api", _] => true,
        ["", "apis", ..] => segments.len() <= 4,
        ["", first, ..] => PATHS.contains(&first),
        _ => false,
    };
    let is_plain = |segment: &&str| !segment.is_empty() && is_word(segment);
    if request.verb == "get" && is_known && segments[2..].iter().all(is_plain) {
        Ok(path.to_owned())
    } else {
        Err("it is not a read of discovery, health, version, metrics or OpenAPI")
    }
}

#[cfg(test)]
#[path = "translate_tests.rs"]
mod tests;
