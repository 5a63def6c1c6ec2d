//! Claims a scope for a load, and creates and removes what it needs besides its own objects.

use super::file::type_of;
use super::load::{Naming, ObjectSet, ResourceLoad};
use super::template::Values;
use crate::claim::objects::{ObjectScope, claim_uid, setup_users};
use crate::claim::{Area, Claim, Intent};
use crate::kube::cleanup::SetupClient;
use crate::kube::client::{ApiRequest, MERGE, tolerate};
use crate::kube::discovery::{self, Resource};
use crate::kube::objects::{self, LEASE_NAMESPACE, LEASES};
use crate::kube::scope::Scope;
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::random::Random;
use crate::load::run::Plan;
use crate::load::runtime::within;
use serde_json::{Value, json};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The pause before discovery is read again, while a new resource is not yet served.
const DISCOVERY_PAUSE: Duration = Duration::from_millis(100);

/// The annotation of a setup object with the UID of the only claim whose run may delete it.
const HELD_BY: &str = "mainstay-bench/held-by";

/// Where the objects of a load are on the server.
pub(super) struct Locations {
    pub(super) scope: Scope,
    /// An owner reference to the load's namespace, as JSON; empty if that may not be read.
    pub(super) owner: String,
    /// One for each set of objects.
    pub(super) sets: Vec<Location>,
}

pub(super) struct Location {
    pub(super) namespace: String,
    pub(super) collection: String,
    /// The collection of all namespaces.
    pub(super) everywhere: String,
}

impl ObjectSet {
    fn template(&self) -> Area {
        let text = format!("{:?}", (&self.object, &self.status));
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(text);
        Area::Template { kind: self.kind.clone(), hash }
    }
}

impl ResourceLoad {
    /// Creates the namespaces and the setup objects, unless they exist.
    pub(super) async fn set_up(&self, plan: &Plan, scope: &Scope) -> Result<Locations, CallError> {
        let setup_client = SetupClient::of(plan)?;
        if self.mix.as_nodes {
            setup_client.create_lease_namespace().await?;
        }
        let namespace = setup_client.create_namespace(&scope.namespace).await?;
        let owner = namespace["metadata"]["uid"].as_str();
        let owner = owner.map(|uid| objects::owner_reference("Namespace", &scope.namespace, uid));
        for object in &self.setup {
            let (api_version, kind) = type_of(object).expect("setup objects were validated");
            let resource = await_resource(&setup_client, &api_version, &kind).await?;
            let mut object = object.clone();
            if let uid @ Value::String(_) = claim_uid(&setup_client, &scope.namespace).await? {
                object["metadata"]["annotations"][HELD_BY] = uid;
            }
            setup_client.create(&resource.collection(&scope.namespace), &object).await?;
        }
        let mut sets = Vec::new();
        for set in &self.sets {
            let resource = await_resource(&setup_client, &set.api_version, &set.kind).await?;
            // Each server learns of a new definition by itself.
            for member in (1..plan.endpoints.len()).filter(|_| !self.setup.is_empty()) {
                let other = SetupClient::at_member(plan, member)?;
                await_resource(&other, &set.api_version, &set.kind).await?;
            }
            let namespace =
                if self.are_node_leases(set) { LEASE_NAMESPACE } else { &scope.namespace };
            sets.push(Location {
                namespace: namespace.to_owned(),
                collection: resource.collection(namespace),
                everywhere: resource.everywhere(),
            });
        }
        Ok(Locations { scope: scope.clone(), owner: owner.unwrap_or_default(), sets })
    }

    /// NodeRestriction lets a node write only its own Lease, and in one namespace only.
    pub(super) fn are_node_leases(&self, set: &ObjectSet) -> bool {
        self.mix.as_nodes && set.naming == Naming::Node && set.kind == "Lease"
    }

    /// Each write stores a whole object. Every client may write twice before a new size has been read, also while it
    /// prepares its objects for a mix that only reads.
    fn in_flight_bytes(&self, plan: &Plan) -> u64 {
        let scope = Scope::numbered(1);
        let bytes =
            |set: &ObjectSet| set.object.render(&Values::of(&scope, 0), &mut Random::new(0)).len();
        (2 * plan.clients * self.sets.iter().map(bytes).max().unwrap_or(0)) as u64
    }

    /// Claims the first scope that is free.
    pub(crate) async fn claim(
        &self,
        plan: &Plan,
        mut intent: Intent,
    ) -> Result<(Scope, Claim<ObjectScope>), String> {
        let target = plan.target.as_ref().ok_or("no API server is named")?;
        let setup_client = SetupClient::of(plan).map_err(|error| error.to_string())?;
        intent.areas.insert(Area::Namespaces(1));
        for set in &self.sets {
            let shared = self.shared_collection(&setup_client, set).await;
            intent.areas.extend(shared.map_err(|error| error.to_string())?.map(Area::Collection));
            intent.areas.insert(set.template());
        }
        intent.in_flight_bytes = self.in_flight_bytes(plan);
        let numbered = |number| {
            let scope = Scope::numbered(number);
            let namespace = scope.namespace.clone();
            let names = Arc::new(move |name: &str| {
                let namings = [Naming::Numbered, Naming::Node, Naming::Serial];
                namings.iter().any(|naming| scope.number_of(naming.infix(), name).is_some())
            });
            ObjectScope {
                target: target.clone(),
                members: plan.endpoints.clone(),
                timeout: plan.request_timeout,
                namespace,
                names: names.clone(),
                shared_names: names,
                setup: self.setup.iter().map(setup_name).collect(),
                marker: None,
            }
        };
        let (number, claim) = Claim::first_free(limits::GENERATORS_MAX, &intent, numbered).await?;
        let mut scope = Scope::numbered(number);
        let earlier = claim.areas().difference(&intent.areas);
        scope.outdated_kinds.extend(earlier.filter_map(|area| match area {
            Area::Template { kind, .. } => Some(kind.clone()),
            _ => None,
        }));
        Ok((scope, claim))
    }

    /// The collection of a set whose objects lie outside the load's namespace.
    async fn shared_collection(
        &self,
        setup_client: &SetupClient,
        set: &ObjectSet,
    ) -> Result<Option<String>, CallError> {
        if self.are_node_leases(set) {
            return Ok(Some(LEASES.to_owned()));
        }
        if let Some(resource) = find_resource(setup_client, &set.api_version, &set.kind).await? {
            return Ok((!resource.namespaced).then(|| resource.everywhere()));
        }
        // The setup has yet to define the resource.
        let mut specs = self.setup.iter().map(|object| &object["spec"]);
        let spec =
            specs.find(|spec| spec["names"]["kind"] == set.kind && spec["scope"] == "Cluster");
        let plural = spec.and_then(|spec| spec["names"]["plural"].as_str());
        Ok(plural.map(|plural| format!("{}/{plural}", discovery::root(&set.api_version))))
    }

    /// Removes the setup objects that an ended claim held, or passes them to one that uses them.
    pub(crate) async fn remove_setup(
        &self,
        plan: &Plan,
        scope: &Scope,
        claim: &Value,
    ) -> Result<(), CallError> {
        if self.setup.is_empty() || claim.is_null() {
            return Ok(());
        }
        let setup_client = SetupClient::of(plan)?;
        for object in self.setup.iter().rev() {
            let (api_version, kind) = type_of(object).expect("setup objects were validated");
            let resource = find_resource(&setup_client, &api_version, &kind).await?;
            let Some(resource) = resource else { continue };
            let name = object["metadata"]["name"].as_str().unwrap_or_default();
            let path = format!("{}/{name}", resource.collection(&scope.namespace));
            if release(&setup_client, &path, resource.namespaced, claim.clone()).await? {
                // A definition that is still terminating would fail the next run.
                within(setup_client.timeout, async {
                    while setup_client.get(&path).await?.is_some() {
                        tokio::time::sleep(DISCOVERY_PAUSE).await;
                    }
                    Ok(())
                })
                .await?;
            }
        }
        Ok(())
    }
}

/// Deletes or passes on a setup object if `holder` holds it. Returns whether it deleted.
async fn release(
    client: &SetupClient,
    path: &str,
    is_namespaced: bool,
    mut holder: Value,
) -> Result<bool, CallError> {
    // A new holder may have ended before it could see the annotation, so the users are read again.
    for _ in 0..limits::GENERATORS_MAX {
        let is_held = |object: &Value| object["metadata"]["annotations"][HELD_BY] == holder;
        let Some(object) = client.get(path).await?.filter(is_held) else { break };
        let users = if is_namespaced {
            Some(Vec::new())
        } else {
            setup_users(client, &setup_name(&object)).await?
        };
        let Some(mut users) = users.filter(|users| !users.contains(&holder)) else { break };
        let Some(next) = users.pop() else {
            return client.remove_if(path, is_held, |_| false).await;
        };
        let patch =
            json!({"metadata": {"uid": object["metadata"]["uid"], "annotations": {HELD_BY: next}}});
        let request =
            ApiRequest { content_type: MERGE, ..ApiRequest::patch(path, patch.to_string()) };
        tolerate(&[404], client.client.fetch(request, client.timeout).await)?;
        holder = next;
    }
    Ok(false)
}

fn setup_name(object: &Value) -> String {
    [&object["kind"], &object["metadata"]["name"]].map(|text| text.as_str().unwrap_or("")).join("/")
}

async fn find_resource(
    setup_client: &SetupClient,
    api_version: &str,
    kind: &str,
) -> Result<Option<Resource>, CallError> {
    let found = discovery::resources(&setup_client.client, api_version, setup_client.timeout).await;
    Ok(tolerate(&[404], found)?.into_iter().flatten().find(|resource| resource.kind == kind))
}

/// A custom resource is served a moment after its definition was created.
async fn await_resource(
    setup_client: &SetupClient,
    api_version: &str,
    kind: &str,
) -> Result<Resource, CallError> {
    let deadline = Instant::now() + setup_client.timeout.min(limits::DISCOVERY_TIMEOUT);
    while Instant::now() < deadline {
        if let Some(resource) = find_resource(setup_client, api_version, kind).await? {
            return Ok(resource);
        }
        tokio::time::sleep(DISCOVERY_PAUSE).await;
    }
    let message = format!("the server has no kind {kind} in {api_version}");
    Err(CallError::Refused { status: 404, message })
}
