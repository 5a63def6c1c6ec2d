//! Leader election between two candidates on one Lease, which relies only on optimistic
//! concurrency.

use std::time::Duration;

use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use k8s_openapi::jiff::Timestamp;
use kube::api::{ObjectMeta, PostParams};
use kube::{Api, Client, Error};

use crate::until;

const LEASE_SECONDS: i32 = 2;

pub async fn one_leads_at_a_time(client: Client) {
    let leases: Api<Lease> = Api::default_namespaced(client);
    // Both candidates read the same state and write concurrently.
    let (one, two) = tokio::join!(try_acquire(&leases, "one"), try_acquire(&leases, "two"));
    assert!(one != two, "both or neither lead: {one} {two}");
    let (leader, other) = if one { ("one", "two") } else { ("two", "one") };
    assert!(try_acquire(&leases, leader).await, "the leader goes on");
    assert!(!try_acquire(&leases, other).await, "the other waits");
    // The leader stops renewing.
    until("the other leads", async || try_acquire(&leases, other).await).await;
    assert!(!try_acquire(&leases, leader).await, "the first one has lost it");
    let spec = leases.get("leader").await.expect("the lease").spec.expect("a spec");
    assert_eq!(spec.holder_identity.as_deref(), Some(other));
    assert_eq!(spec.lease_transitions, Some(1));
}

/// Tries to acquire or renew the lease.
async fn try_acquire(leases: &Api<Lease>, name: &str) -> bool {
    let now = Timestamp::now();
    let found = leases.get_opt("leader").await.expect("a response");
    let is_new = found.is_none();
    let mut lease = found.unwrap_or_else(|| Lease {
        metadata: ObjectMeta { name: Some("leader".to_owned()), ..ObjectMeta::default() },
        ..Lease::default()
    });
    let spec = lease.spec.get_or_insert_with(LeaseSpec::default);
    if spec.holder_identity.as_deref() != Some(name) {
        let renewed = spec.renew_time.as_ref().map(|time| time.0);
        let is_held = renewed.is_some_and(|renewed| {
            now.duration_since(renewed).unsigned_abs() < Duration::from_secs(LEASE_SECONDS as u64)
        });
        if is_held {
            return false;
        }
        if !is_new {
            spec.lease_transitions = Some(spec.lease_transitions.unwrap_or(0) + 1);
        }
        spec.holder_identity = Some(name.to_owned());
        spec.acquire_time = Some(MicroTime(now));
    }
    spec.renew_time = Some(MicroTime(now));
    spec.lease_duration_seconds = Some(LEASE_SECONDS);
    let written = match is_new {
        true => leases.create(&PostParams::default(), &lease).await,
        false => leases.replace("leader", &PostParams::default(), &lease).await,
    };
    match written {
        Ok(_) => true,
        Err(Error::Api(status)) if status.is_conflict() || status.is_already_exists() => false,
        Err(error) => panic!("{error}"),
    }
}
