//! Namespaces and names of an API server as a scope. Its record is a Lease in the first namespace.

use super::quota::Gauge;
use super::record::{Record, Stored};
use super::{Area, Scope};
use crate::kube::cleanup::{NAMESPACES, OWNER_LABEL, SetupClient, name_of};
use crate::kube::client::{ApiRequest, Client, JSON, tolerate};
use crate::kube::config::Target;
use crate::kube::objects::{leases_in, micro_time};
use crate::limits;
use crate::load::grpc::{CallError, Endpoint};
use http::Method;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// The Lease's name. It is not among a scope's names, so it outlasts their removal.
pub(crate) const NAME: &str = "mainstay-bench-generator";
/// The annotation that holds the record.
const RECORD: &str = "mainstay-bench/claim";
/// The annotation that lists the setup objects which the generator uses.
const SETUP: &str = "mainstay-bench/setup";

/// Whether a run generates this name.
type Names = Arc<dyn Fn(&str) -> bool + Send + Sync>;

#[derive(Clone)]
pub struct ObjectScope {
    pub(crate) target: Target,
    pub(crate) members: Vec<Endpoint>,
    pub(crate) timeout: Duration,
    /// The first namespace. Further ones append `-1`, `-2` and so on.
    pub(crate) namespace: String,
    /// The names in [`Area::Namespaces`].
    pub(crate) names: Names,
    /// The names in an [`Area::Collection`].
    pub(crate) shared_names: Names,
    /// The setup objects that the run shares with others.
    pub(crate) setup: Vec<String>,
    /// The path of the object that declares the data complete. It is removed first.
    pub(crate) marker: Option<String>,
}

impl fmt::Display for ObjectScope {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "the namespace {} at {}", self.namespace, Endpoint::urls(&self.members))
    }
}

fn record_of(lease: &Value) -> Record {
    let text = lease["metadata"]["annotations"][RECORD].as_str().unwrap_or_default();
    // A generator of release 0.2.0 only renews its Lease.
    serde_json::from_str(text).unwrap_or_else(|_| {
        let renewed = lease["spec"]["renewTime"].as_str().unwrap_or_default();
        let renewed = OffsetDateTime::parse(renewed, &Rfc3339);
        Record {
            renewed_unix_seconds: renewed.map_or(0, OffsetDateTime::unix_timestamp),
            ..Record::default()
        }
    })
}

/// The Leases of all scopes; `None` if they may not be listed.
async fn all_leases(client: &SetupClient) -> Result<Option<Vec<Value>>, CallError> {
    let path = format!("/apis/coordination.k8s.io/v1/leases?fieldSelector=metadata.name%3D{NAME}");
    Ok(client.get(&path).await?.map(|list| list["items"].as_array().cloned().unwrap_or_default()))
}

/// The UID of a scope's Lease, which lasts as long as the scope's data; null if it has none.
pub(crate) async fn claim_uid(client: &SetupClient, namespace: &str) -> Result<Value, CallError> {
    let lease = client.get(&format!("{}/{NAME}", leases_in(namespace))).await?;
    Ok(lease.unwrap_or_default()["metadata"]["uid"].clone())
}

/// The UIDs of the active or kept claims that need a setup object; `None` if they may not be read.
pub(crate) async fn setup_users(
    client: &SetupClient,
    name: &str,
) -> Result<Option<Vec<Value>>, CallError> {
    let Some(mut leases) = all_leases(client).await? else { return Ok(None) };
    leases.retain(|lease| {
        let record = record_of(lease);
        let setup = lease["metadata"]["annotations"][SETUP].as_str().unwrap_or_default();
        (record.is_kept || record.is_active()) && setup.split(',').any(|used| used == name)
    });
    Ok(Some(leases.iter().map(|lease| lease["metadata"]["uid"].clone()).collect()))
}

fn namespace_count(areas: &BTreeSet<Area>) -> u32 {
    let count = |area: &Area| if let Area::Namespaces(count) = area { *count } else { 0 };
    areas.iter().map(count).max().unwrap_or(0).min(limits::NODES_MAX as u32)
}

/// The path of a collection. A record is input, so a path with a query is not followed.
fn collection(area: &Area) -> Option<&str> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"./-".contains(&byte);
    match area {
        Area::Collection(path) if path.bytes().all(is_plain) => Some(path),
        _ => None,
    }
}

impl ObjectScope {
    fn lease_path(&self) -> String {
        format!("{}/{NAME}", leases_in(&self.namespace))
    }

    fn namespace(&self, number: u32) -> String {
        match number {
            0 => self.namespace.clone(),
            _ => format!("{}-{number}", self.namespace),
        }
    }

    /// Deletes a namespace that the benchmark made, unless someone else has put an object into it.
    /// Returns whether it did.
    async fn delete_namespace(&self, client: &SetupClient, name: &str) -> Result<bool, CallError> {
        let is_own = |object: &Value| (self.names)(name_of(object));
        client.remove(&format!("{NAMESPACES}/{name}"), is_own).await
    }
}

impl Scope for ObjectScope {
    type Client = SetupClient;

    fn gauges(&self) -> Vec<Gauge> {
        vec![Gauge::ApiServer(self.target.at(&self.target.endpoint), self.target.store_quota_bytes)]
    }

    async fn connect(&self) -> Result<SetupClient, CallError> {
        let client = Rc::new(Client::lazy(&self.target, &self.members, 0, JSON));
        Ok(SetupClient { client, timeout: self.timeout })
    }

    async fn read(&self, client: &SetupClient) -> Result<Option<Stored>, CallError> {
        let lease =
            client.client.fetch_json(ApiRequest::get(&self.lease_path()), self.timeout).await;
        let Some(lease) = tolerate(&[404], lease)? else { return Ok(None) };
        let version =
            lease["metadata"]["resourceVersion"].as_str().and_then(|text| text.parse().ok());
        let version = version.ok_or(CallError::Protocol("a Lease has no resource version"))?;
        Ok(Some(Stored { record: record_of(&lease), version }))
    }

    async fn write(
        &self,
        client: &SetupClient,
        record: &Record,
        version: u64,
    ) -> Result<bool, CallError> {
        let renewed = OffsetDateTime::from_unix_timestamp(record.renewed_unix_seconds);
        let mut lease = json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {
                "name": NAME,
                "labels": {OWNER_LABEL.0: OWNER_LABEL.1},
                "annotations": {SETUP: self.setup.join(","), RECORD: record.json()},
            },
            "spec": {
                "leaseDurationSeconds": limits::CLAIM_LIFETIME.as_secs(),
                "renewTime": renewed.ok().map(micro_time),
            },
        });
        if version != 0 {
            let path = self.lease_path();
            let Some(old) = client.get(&path).await? else { return Ok(false) };
            // Data that is taken over still needs its setup objects.
            let earlier = old["metadata"]["annotations"][SETUP].as_str().unwrap_or_default();
            let setup = earlier.split_terminator(',').chain(self.setup.iter().map(String::as_str));
            lease["metadata"]["annotations"][SETUP] =
                json!(Vec::from_iter(BTreeSet::from_iter(setup)).join(","));
            // Without the UID, an update would create a Lease that has been deleted.
            lease["metadata"]["uid"] = old["metadata"]["uid"].clone();
            lease["metadata"]["resourceVersion"] = json!(version.to_string());
            let update = ApiRequest::json(Method::PUT, &path, lease.to_string());
            return Ok(
                tolerate(&[404, 409], client.client.fetch(update, self.timeout).await)?.is_some()
            );
        }
        let create = async || {
            client.create_namespace(&self.namespace).await?;
            match client.create(&leases_in(&self.namespace), &lease).await {
                Err(CallError::Refused { status: 403, message })
                    if message.contains("being terminated") =>
                {
                    Ok(false)
                }
                created => created.map(|created| created.is_some()),
            }
        };
        // The run that held the scope may have removed its namespace in between.
        match tolerate(&[404], create().await)? {
            Some(is_created) => Ok(is_created),
            None => create().await,
        }
    }

    async fn erase(&self, client: &SetupClient, version: u64) -> Result<(), CallError> {
        if self.delete_namespace(client, &self.namespace).await? {
            return Ok(());
        }
        let options = json!({"preconditions": {"resourceVersion": version.to_string()}});
        let path = self.lease_path();
        let delete = ApiRequest::json(Method::DELETE, &path, options.to_string());
        tolerate(&[403, 404, 409], client.client.fetch(delete, self.timeout).await).map(drop)
    }

    async fn foreign(
        &self,
        client: &SetupClient,
        areas: &BTreeSet<Area>,
        earlier: Option<&Stored>,
    ) -> Result<Option<String>, CallError> {
        let recorded = earlier.map(|earlier| earlier.record.areas.clone()).unwrap_or_default();
        for path in areas.difference(&recorded).filter_map(collection) {
            let found = client.find(path, |object| (self.shared_names)(name_of(object))).await;
            if let Some(Some(path)) = tolerate(&[404], found)? {
                return Ok(Some(path));
            }
        }
        for number in namespace_count(&recorded)..namespace_count(areas) {
            let name = self.namespace(number);
            let path = format!("/api/v1/namespaces/{name}");
            let read = client.client.fetch(ApiRequest::get(&path), self.timeout).await;
            let has_our_name = |object: &Value| (self.names)(name_of(object));
            if !matches!(read, Err(CallError::Refused { status: 404, .. }))
                && let Some(path) = client.find_in_namespace(&name, has_our_name).await?
            {
                return Ok(Some(path));
            }
        }
        Ok(None)
    }

    /// Simulated clusters share the names of their nodes, and divide them by the number of shards.
    async fn overlap(
        &self,
        client: &SetupClient,
        shards: u64,
    ) -> Result<Option<String>, CallError> {
        if shards == 0 {
            return Ok(None);
        }
        let message = "this user may not list the Leases of all namespaces".to_owned();
        let leases =
            all_leases(client).await?.ok_or(CallError::Refused { status: 403, message })?;
        let other = leases.iter().find(|lease| ![0, shards].contains(&record_of(lease).shards));
        Ok(other.and_then(|lease| lease["metadata"]["namespace"].as_str()).map(str::to_owned))
    }

    async fn remove(&self, client: &SetupClient, areas: &BTreeSet<Area>) -> Result<(), CallError> {
        tolerate(&[403], client.delete_all(self.marker.iter().cloned()).await)?;
        // In reverse, Leases go before the Nodes that own them.
        for path in areas.iter().rev().filter_map(collection) {
            tolerate(&[404], client.empty(path, &*self.shared_names).await)?;
        }
        for number in (0..namespace_count(areas)).rev() {
            let name = self.namespace(number);
            client.empty_namespace(&name, &*self.names).await?;
            if number > 0 {
                self.delete_namespace(client, &name).await?;
            }
        }
        Ok(())
    }
}
