//! Creates, finds and deletes objects outside the measurement. `claim` decides what may be deleted.

use super::client::{ApiRequest, Client, JSON, tolerate};
use super::discovery::{self, Resource};
use super::objects;
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::run::Plan;
use crate::load::runtime::block_on;
use crate::load::runtime::concurrently;
use http::{HeaderValue, Method};
use serde_json::{Value, json};
use std::rc::Rc;
use std::time::Duration;

/// The label of namespaces and cluster-scoped objects that the benchmark created.
pub(crate) const OWNER_LABEL: (&str, &str) = ("app.kubernetes.io/managed-by", "mainstay-bench");
/// The prefix of all object names in a load's namespace.
pub(crate) const NAME_PREFIX: &str = "bench-";

pub(crate) const NAMESPACES: &str = "/api/v1/namespaces";
const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const METADATA_LIST: &str =
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

/// Creates and deletes objects outside the measurement.
#[derive(Clone)]
pub struct SetupClient {
    pub(crate) client: Rc<Client>,
    pub(crate) timeout: Duration,
}

/// Whether the benchmark created this object.
fn is_ours(object: &Value) -> bool {
    object["metadata"]["labels"][OWNER_LABEL.0] == OWNER_LABEL.1
}

pub(crate) fn name_of(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

fn collection_of(path: &str) -> &str {
    path.rsplit_once('/').unwrap_or_default().0
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

impl SetupClient {
    pub(crate) fn of(plan: &Plan) -> Result<Self, CallError> {
        Self::at_member(plan, 0)
    }

    /// One that prefers the member with this index in the plan's endpoints.
    pub(crate) fn at_member(plan: &Plan, member: usize) -> Result<Self, CallError> {
        let target = plan.target.as_ref().ok_or(CallError::Protocol("no API server is named"))?;
        let client = Rc::new(Client::lazy(target, &plan.endpoints, member, JSON));
        Ok(Self { client, timeout: plan.request_timeout })
    }

    /// Reads an object; `None` if it does not exist or may not be read.
    pub(crate) async fn get(&self, path: &str) -> Result<Option<Value>, CallError> {
        tolerate(&[403, 404], self.client.fetch_json(ApiRequest::get(path), self.timeout).await)
    }

    /// Reads one object or list, on a connection and an event loop of its own.
    pub fn get_once(plan: &Plan, path: &str) -> Result<Option<Value>, String> {
        let reading = Box::pin(async { Self::of(plan)?.get(path).await });
        block_on(async { reading.await.map_err(|error| error.to_string()) })
    }

    /// Creates an object unless it exists. Returns the created object.
    pub(crate) async fn create(
        &self,
        collection: &str,
        object: &Value,
    ) -> Result<Option<Value>, CallError> {
        let request = ApiRequest::json(Method::POST, collection, object.to_string());
        tolerate(&[409], self.client.fetch_json(request, self.timeout).await)
    }

    /// Creates a namespace with the service account that a controller would add, and returns the
    /// namespace. A user who may not create namespaces can be given one in advance.
    pub(crate) async fn create_namespace(&self, name: &str) -> Result<Value, CallError> {
        let metadata = json!({"name": name, "labels": {OWNER_LABEL.0: OWNER_LABEL.1}});
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata});
        let path = format!("/api/v1/namespaces/{name}");
        let created = tolerate(&[403], self.create("/api/v1/namespaces", &namespace).await)?;
        let namespace = match created.flatten() {
            Some(created) => created,
            None => self.get(&path).await?.unwrap_or_default(),
        };
        let accounts = format!("{path}/serviceaccounts");
        let account = ApiRequest::json(Method::POST, &accounts, objects::service_account());
        tolerate(&[403, 409], self.client.fetch(account, self.timeout).await)?;
        Ok(namespace)
    }

    /// Creates the namespace of node Leases if it is missing. It is never removed.
    pub(crate) async fn create_lease_namespace(&self) -> Result<(), CallError> {
        let namespace = objects::namespace(objects::LEASE_NAMESPACE);
        let request = ApiRequest::json(Method::POST, "/api/v1/namespaces", namespace);
        tolerate(&[403, 409], self.client.fetch(request, self.timeout).await).map(drop)
    }

    /// Deletes objects without a grace period. Missing ones are not an error. Namespaces and
    /// definitions stay if they hold an object of someone else.
    pub(crate) async fn delete_all(
        &self,
        paths: impl Iterator<Item = String>,
    ) -> Result<(), CallError> {
        let (containers, plain): (Vec<_>, Vec<_>) =
            paths.partition(|path| [NAMESPACES, DEFINITIONS].contains(&collection_of(path)));
        let removals = containers.into_iter().map(|path| {
            let client = self.clone();
            async move { Box::pin(client.remove_if(&path, |_| true, |_| false)).await }
        });
        concurrently(limits::CLEANUP_NAMESPACES_IN_FLIGHT, removals).await?;
        self.delete_with_uids(plain.into_iter().map(|path| (path, Value::Null))).await
    }

    /// Deletes each object if it has the UID beside its path, or that is null.
    async fn delete_with_uids(
        &self,
        objects: impl Iterator<Item = (String, Value)>,
    ) -> Result<(), CallError> {
        let deletions = objects.map(|(path, uid)| {
            // Without a policy, Jobs and ReplicationControllers would wait for a garbage collector.
            let mut options = json!({"gracePeriodSeconds": 0, "propagationPolicy": "Background"});
            let gone: &[u16] = if uid.is_null() { &[404] } else { &[404, 409] };
            if !uid.is_null() {
                options["preconditions"] = json!({"uid": uid});
            }
            let Self { client, timeout } = self.clone();
            async move {
                let request = ApiRequest::json(Method::DELETE, &path, options.to_string());
                tolerate(gone, client.fetch(request, timeout).await).map(drop)
            }
        });
        concurrently(limits::CLEANUP_IN_FLIGHT, deletions).await.map(drop)
    }

    /// Deletes the objects of a collection whose names satisfy `selected`.
    pub(crate) async fn empty(
        &self,
        collection: &str,
        selected: impl Fn(&str) -> bool,
    ) -> Result<(), CallError> {
        let mut token = Some(String::new());
        while token.is_some() {
            let items = self.metadata_page(collection, "", &mut token).await?;
            let items = items.iter().filter(|item| selected(name_of(item)));
            self.delete_all(items.map(|item| format!("{collection}/{}", name_of(item)))).await?;
        }
        Ok(())
    }

    /// The path of the first object of a collection whose metadata satisfies `selected`.
    pub(crate) async fn find(
        &self,
        collection: &str,
        selected: impl Fn(&Value) -> bool,
    ) -> Result<Option<String>, CallError> {
        let mut token = Some(String::new());
        while token.is_some() {
            let items = self.metadata_page(collection, "", &mut token).await?;
            if let Some(item) = items.into_iter().find(&selected) {
                return Ok(Some(format!("{collection}/{}", name_of(&item))));
            }
        }
        Ok(None)
    }

    /// Like [`SetupClient::find`], in all collections of a namespace that can be listed.
    pub(crate) async fn find_in_namespace(
        &self,
        name: &str,
        selected: impl Fn(&Value) -> bool,
    ) -> Result<Option<String>, CallError> {
        for resource in self.namespaced_resources().await?.0 {
            let found = self.find(&resource.collection(name), &selected).await;
            if let Some(Some(path)) = tolerate(&[403, 404, 405, 503], found)? {
                return Ok(Some(path));
            }
        }
        Ok(None)
    }

    /// A page of the metadata of the objects that a field selector matches. `token` is empty for the
    /// first page, and becomes `None` after the last.
    pub(crate) async fn metadata_page(
        &self,
        collection: &str,
        selector: &str,
        token: &mut Option<String>,
    ) -> Result<Vec<Value>, CallError> {
        let [selector, from] =
            [selector, &token.take().unwrap_or_default()].map(objects::query_value);
        let path = format!(
            "{collection}?limit={}&fieldSelector={selector}&continue={from}",
            limits::CLEANUP_PAGE
        );
        let accept = Some(HeaderValue::from_static(METADATA_LIST));
        let request = ApiRequest { accept, ..ApiRequest::get(&path) };
        let mut page = self.client.fetch_json(request, self.timeout).await?;
        *token = page["metadata"]["continue"]
            .as_str()
            .filter(|next| !next.is_empty())
            .map(str::to_owned);
        Ok(page
            .get_mut("items")
            .and_then(Value::as_array_mut)
            .map(std::mem::take)
            .unwrap_or_default())
    }

    /// Deletes an object that the benchmark made, unless that could delete an object of someone else.
    /// `is_own` recognizes the run's objects that lack the label. Returns whether it deleted.
    pub(crate) async fn remove(
        &self,
        path: &str,
        is_own: impl Fn(&Value) -> bool,
    ) -> Result<bool, CallError> {
        self.remove_if(path, is_ours, is_own).await
    }

    /// Like [`SetupClient::remove`], for an object that satisfies `selected`.
    pub(crate) async fn remove_if(
        &self,
        path: &str,
        selected: impl Fn(&Value) -> bool,
        is_own: impl Fn(&Value) -> bool,
    ) -> Result<bool, CallError> {
        let Some(object) = self.get(path).await?.filter(selected) else { return Ok(false) };
        let collection = collection_of(path);
        let foreign = match collection {
            NAMESPACES => Box::pin(self.foreign_content(name_of(&object), is_own)).await,
            DEFINITIONS => Box::pin(self.instance(&object["spec"])).await,
            _ => Ok(None),
        };
        let reason = match tolerate(&[403, 404, 405, 503], foreign)? {
            Some(Some(foreign)) => format!("it holds {foreign:?}"),
            None => "not all that it holds can be listed".to_owned(),
            Some(None) if collection == NAMESPACES => {
                return Box::pin(self.delete_namespace(&object)).await.map(|()| true);
            }
            Some(None) => {
                let only = (path.to_owned(), object["metadata"]["uid"].clone());
                return self.delete_with_uids([only].into_iter()).await.map(|()| true);
            }
        };
        let kind = if collection == NAMESPACES { "namespace" } else { "definition" };
        eprintln!("mainstay-bench: the {kind} {} stays, because {reason}", name_of(&object));
        Ok(false)
    }

    /// Any object of a CustomResourceDefinition. A run has deleted its own before.
    async fn instance(&self, spec: &Value) -> Result<Option<String>, CallError> {
        let mut versions = spec["versions"].as_array().into_iter().flatten();
        let version = versions.find(|version| version["served"] == true).unwrap_or(&Value::Null);
        let path = [&spec["group"], &version["name"], &spec["names"]["plural"]].map(text).join("/");
        self.find(&format!("/apis/{path}"), |_| true).await
    }

    /// An object of a namespace that neither the run nor a controller on its behalf has made.
    async fn foreign_content(
        &self,
        namespace: &str,
        is_own: impl Fn(&Value) -> bool,
    ) -> Result<Option<String>, CallError> {
        let (resources, true) = self.namespaced_resources().await? else {
            return Err(CallError::Refused { status: 503, message: "discovery failed".to_owned() });
        };
        let is_automatic = |kind: &str, name: &str| {
            matches!(
                (kind, name),
                ("Event", _) | ("ServiceAccount", "default") | ("ConfigMap", "kube-root-ca.crt")
            )
        };
        // An owner in the namespace is either gone, or is itself examined here.
        let is_examined = |owner: &Value| {
            let kind = text(&owner["kind"]);
            let root = discovery::root(text(&owner["apiVersion"]));
            !is_automatic(kind, text(&owner["name"]))
                && resources
                    .iter()
                    .any(|one| one.kind == kind && one.everywhere().starts_with(&root))
        };
        for resource in &resources {
            let is_foreign = |object: &Value| {
                let owners = object["metadata"]["ownerReferences"].as_array();
                let is_dependent =
                    owners.is_some_and(|all| !all.is_empty() && all.iter().all(is_examined));
                !(is_automatic(&resource.kind, name_of(object))
                    || is_dependent
                    || is_ours(object)
                    || is_own(object))
            };
            let found = self.find(&resource.collection(namespace), is_foreign).await;
            if let Some(Some(path)) = tolerate(&[404], found)? {
                return Ok(Some(path));
            }
        }
        Ok(None)
    }

    /// Deletes a namespace. It does the namespace controller's work, because a bare kube-apiserver
    /// has none and because the next run must not find the namespace terminating.
    async fn delete_namespace(&self, ours: &Value) -> Result<(), CallError> {
        let path = format!("/api/v1/namespaces/{}", name_of(ours));
        // Once it is gone, another run may create a namespace of the same name.
        let uid = &ours["metadata"]["uid"];
        let delete = async || {
            let options = json!({"preconditions": {"uid": uid}}).to_string();
            let request = ApiRequest::json(Method::DELETE, &path, options);
            tolerate(&[404, 409], self.client.fetch(request, self.timeout).await)
        };
        delete().await?;
        let current = async || {
            let found = self.get(&path).await;
            found.map(|found| found.filter(|found| found["metadata"]["uid"] == *uid))
        };
        let empty = async |collection: String| {
            let mut token = Some(String::new());
            while token.is_some() {
                let items = self.metadata_page(&collection, "", &mut token).await?;
                if !items.is_empty() && current().await?.is_some() {
                    let with_uid = |item: &Value| {
                        (format!("{collection}/{}", name_of(item)), item["metadata"]["uid"].clone())
                    };
                    self.delete_with_uids(items.iter().map(with_uid)).await?;
                }
            }
            Ok(())
        };
        let (resources, mut complete) = self.namespaced_resources().await?;
        for resource in resources {
            let emptied = tolerate(&[404], empty(resource.collection(name_of(ours))).await);
            complete &= tolerate(&[403, 405, 503], emptied)?.is_some();
        }
        // Otherwise an API is unavailable, and the namespace controller has to finish the work.
        for _ in (0..limits::CONFLICT_RETRIES_MAX).filter(|_| complete) {
            let Some(mut namespace) = current().await? else { break };
            namespace["spec"]["finalizers"] = json!([]);
            let finalize = format!("{path}/finalize");
            let request = ApiRequest::json(Method::PUT, &finalize, namespace.to_string());
            if tolerate(&[404, 409], self.client.fetch(request, self.timeout).await)?.is_some() {
                delete().await?;
                break;
            }
        }
        Ok(())
    }

    /// Deletes the objects of a namespace whose names satisfy `selected`.
    pub(crate) async fn empty_namespace(
        &self,
        name: &str,
        selected: impl Fn(&str) -> bool,
    ) -> Result<(), CallError> {
        for resource in self.namespaced_resources().await?.0 {
            tolerate(
                &[403, 404, 405, 503],
                self.empty(&resource.collection(name), &selected).await,
            )?;
        }
        Ok(())
    }

    /// The resources that a namespace can hold, and whether every API could be reached.
    async fn namespaced_resources(&self) -> Result<(Vec<Resource>, bool), CallError> {
        let mut all = Vec::new();
        let mut complete = true;
        for version in discovery::api_versions(&self.client, self.timeout).await? {
            let found = discovery::resources(&self.client, &version, self.timeout).await;
            let found = tolerate(&[403, 404, 503], found)?;
            complete &= found.is_some();
            all.extend(found.into_iter().flatten().filter(|one| one.namespaced && one.deletable));
        }
        Ok((all, complete))
    }
}
