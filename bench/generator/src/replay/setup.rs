//! What a replay does to the server outside the measurement: it reads discovery, gives the log's
//! users their rights, creates the objects that the log takes for granted, and removes everything.

use super::kinds::{Catalog, LINE, Scope};
use super::names::Names;
use super::player::Replay;
use super::request::{Request, Target};
use super::survey::Survey;
use super::timeline::Item;
use super::translate::is_word;
use crate::kube::cleanup::{NAMESPACES, OWNER_LABEL, SetupClient};
use crate::kube::client::{ApiRequest, tolerate};
use crate::kube::discovery;
use crate::kube::objects::{LEASES, NODES};
use crate::load::grpc::CallError;
use crate::load::runtime::concurrently;
use crate::{interrupt, limits};
use http::{HeaderValue, Method};
use serde_json::json;
use std::sync::Arc;

const RBAC: &str = "rbac.authorization.k8s.io";
const WRITE_VERBS: [&str; 5] = ["create", "update", "patch", "delete", "deletecollection"];

/// The server's resources in the API versions of the log.
pub(super) async fn catalog(
    setup_client: &SetupClient,
    survey: &Survey,
    allowed: &[String],
) -> Result<Catalog, String> {
    let is_valid =
        |version: &&str| version.splitn(2, '/').all(|word| !word.is_empty() && is_word(word));
    let logged = survey.api_versions.iter().map(String::as_str).filter(|version| *version != "v1");
    let mut served = Vec::new();
    for api_version in ["v1"].into_iter().chain(logged.filter(is_valid)) {
        let found =
            discovery::resources(&setup_client.client, api_version, setup_client.timeout).await;
        let found = tolerate(&[404, 503], found).map_err(|error| error.to_string())?;
        served
            .extend(found.into_iter().flatten().map(|resource| (api_version.to_owned(), resource)));
    }
    Catalog::new(&served, allowed)
}

/// Lets the run's group read the catalog's resources and write those that a replay writes. The
/// server lacks the bindings of the log's cluster, at least in the new namespaces.
pub(super) async fn grant_rights(
    setup_client: &SetupClient,
    names: &Names,
    catalog: &Catalog,
) -> Result<(), CallError> {
    let mut rules = vec![json!({"nonResourceURLs": ["*"], "verbs": ["get"]})];
    for ((api_version, resource), kind) in &catalog.0 {
        let group = api_version.split_once('/').map_or("", |(group, _)| group);
        let rule = |subresources: &[&str], verbs: &[&str]| {
            let resources: Vec<_> =
                subresources.iter().map(|name| [resource, *name].concat()).collect();
            json!({"apiGroups": [group], "resources": resources, "verbs": verbs})
        };
        rules.push(rule(&["", "/status", "/scale"], &["get", "list", "watch"]));
        rules.extend(kind.as_ref().map(|kind| match kind.scope {
            Scope::Review => rule(&[""], &["create"]),
            _ => rule(&["", "/status", "/scale", "/binding", "/eviction", "/token"], &WRITE_VERBS),
        }));
    }
    let name = names.role();
    let metadata = json!({"name": name, "labels": {OWNER_LABEL.0: OWNER_LABEL.1}});
    let role = json!({"metadata": metadata, "rules": rules});
    setup_client.create(&format!("/apis/{RBAC}/v1/clusterroles"), &role).await?;
    let binding = json!({
        "metadata": metadata,
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": name},
        "subjects": [{"apiGroup": RBAC, "kind": "Group", "name": name}],
    });
    setup_client.create(&format!("/apis/{RBAC}/v1/clusterrolebindings"), &binding).await?;
    // The authorizer learns of a binding a moment later.
    let header = HeaderValue::from_bytes(name.as_bytes()).expect("the name is ASCII");
    let member = setup_client.client.acting_as(header.clone(), vec![header]);
    let path = format!("{NODES}?limit=1");
    let probe = async || member.fetch(ApiRequest::get(&path), setup_client.timeout).await;
    let deadline = std::time::Instant::now() + limits::DISCOVERY_TIMEOUT;
    while std::time::Instant::now() < deadline && tolerate(&[403], probe().await)?.is_none() {
        tokio::time::sleep(limits::RECONNECT_PAUSE).await;
    }
    probe().await.map(drop)
}

impl Replay {
    /// Creates the namespaces and objects that existed before the log began. Returns the number of
    /// requests that will be sent.
    pub(super) async fn prepare(
        self: &Arc<Self>,
        setup_client: &SetupClient,
    ) -> Result<u64, String> {
        let failed = |error: CallError| format!("cannot prepare: {error}");
        setup_client.create_lease_namespace().await.map_err(failed)?;
        let mut origins = self.origins()?;
        let mut batch = Vec::new();
        let mut count = 0;
        loop {
            if interrupt::requested() {
                return Err("stopped while preparing".to_owned());
            }
            let item = origins.next()?;
            let has_ended = item.is_none();
            if let Some((_, Item::Request(request))) = &item {
                count += u64::from(self.translator.call(request).is_ok());
            }
            if let Some((_, Item::Request(request))) = item
                && let Some(target) = &request.target
            {
                if request.reveals_namespace {
                    self.create_namespace_of(setup_client, target).await.map_err(failed)?;
                }
                // Later objects need their namespace at once.
                if request.reveals_object && target.is("namespaces") {
                    self.create_object(setup_client, &request).await.map_err(failed)?;
                } else if request.reveals_object {
                    batch.push(request);
                }
            }
            if has_ended || batch.len() == limits::REPLAY_IN_FLIGHT_MAX {
                let creations = batch.drain(..).map(|request| {
                    let replay = self.clone();
                    let setup_client = setup_client.clone();
                    // Its first request tries again: its namespace may come later. If the server
                    // still refuses the object, that request fails and names the cause.
                    async move {
                        let created = replay.create_object(&setup_client, &request).await;
                        tolerate(&[400, 403, 404, 422], created)
                    }
                });
                let created =
                    concurrently(limits::SETUP_IN_FLIGHT, creations).await.map_err(failed)?;
                self.tally().created_before +=
                    created.iter().filter(|one| **one == Some(true)).count() as u64;
            }
            if has_ended {
                return Ok(count);
            }
        }
    }

    pub(super) async fn create_namespace_of(
        &self,
        setup_client: &SetupClient,
        target: &Target,
    ) -> Result<(), CallError> {
        let names = &self.translator.names;
        if !target.namespace.is_empty() {
            // Also for a node's Lease, because the log's namespace counts as seen.
            setup_client.create_namespace(&names.namespace(&target.namespace)).await?;
        }
        Ok(())
    }

    /// Creates the object of a request if the replay may. Returns whether it did.
    pub(super) async fn create_object(
        &self,
        setup_client: &SetupClient,
        request: &Request,
    ) -> Result<bool, CallError> {
        let translator = &self.translator;
        let Some(target) = &request.target else { return Ok(false) };
        let Some(kind) = translator.stored_kind(target) else { return Ok(false) };
        let address = translator.address(target);
        if !translator.names.owns(&address.path()) {
            return Ok(false);
        }
        if target.is("namespaces") {
            return setup_client.create_namespace(&address.name).await.map(|_| true);
        }
        let object = translator.object(request, target, kind).to_string();
        let create = ApiRequest::json(Method::POST, &address.collection, object);
        let created =
            tolerate(&[409], setup_client.client.fetch(create, setup_client.timeout).await)?;
        Ok(created.map(|object| self.retain(target, &object)).is_some())
    }
}

pub(super) async fn revoke_rights(
    setup_client: &SetupClient,
    names: &Names,
) -> Result<(), CallError> {
    let paths = ["clusterrolebindings", "clusterroles"]
        .map(|resource| format!("/apis/{RBAC}/v1/{resource}/{}", names.role()));
    tolerate(&[403], setup_client.delete_all(paths.into_iter()).await).map(drop)
}

/// Removes the nodes, Leases and namespaces that have the run's prefix.
pub(super) async fn remove_objects(
    setup_client: &SetupClient,
    names: &Names,
) -> Result<(), CallError> {
    let is_ours = |name: &str| name.starts_with(&names.prefix);
    for collection in [LEASES, NODES] {
        setup_client.empty(collection, is_ours).await?;
    }
    let mut token = Some(String::new());
    while token.is_some() {
        let page = setup_client.metadata_page(NAMESPACES, "", &mut token).await?;
        let names = page.iter().filter_map(|namespace| namespace["metadata"]["name"].as_str());
        let removals = names.filter(|name| is_ours(name)).map(|name| {
            let setup_client = setup_client.clone();
            let name = name.to_owned();
            async move { Box::pin(remove_namespace(&setup_client, &name)).await }
        });
        concurrently(limits::CLEANUP_NAMESPACES_IN_FLIGHT, removals).await?;
    }
    Ok(())
}

pub(super) async fn remove_namespace(client: &SetupClient, name: &str) -> Result<bool, CallError> {
    // An apply that finds no Lease creates one without the annotation.
    let is_own = |object: &serde_json::Value| {
        let mut entries = object["metadata"]["managedFields"].as_array().into_iter().flatten();
        object.pointer(LINE).is_some() || entries.any(|entry| entry["manager"] == "mainstay-bench")
    };
    client.remove(&format!("{NAMESPACES}/{name}"), is_own).await
}
