//! Elects the API server that runs the controllers among those that share an external etcd, through
//! a Lease as kube-controller-manager does. A Mainstay cluster uses its Raft leader instead.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{spawn_local, timer};
use mainstay_json::json;
use mainstay_machinery::clock::parse_time;
use mainstay_machinery::object;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::status::ApiError;

use super::write;
use crate::registry::Registry;

const LEASE: &str = "kube-system/mainstay-controllers";

/// The lease duration, renew deadline and retry period, as in kube-controller-manager.
const LEASE_DURATION_SECONDS: i64 = 15;
const RENEW_DEADLINE: Duration = Duration::from_secs(10);
const RETRY_PERIOD: Duration = Duration::from_secs(2);

/// Whether this server leads.
#[derive(Clone, Default)]
pub struct Lead(Rc<Cell<u64>>);

impl Lead {
    /// Whether the lease is held, by the monotonic clock.
    pub fn is_held(&self) -> bool {
        timer::monotonic_ms() < self.0.get()
    }

    /// Tries to hold the lease, from now until shutdown.
    pub fn hold(&self, registry: &Rc<Registry>, shutdown: &Shutdown) {
        let (registry, shutdown, until_ms) = (registry.clone(), shutdown.clone(), self.0.clone());
        let identity = registry.random.uuid();
        spawn_local(async move {
            while !shutdown.is_requested() {
                let started_ms = timer::monotonic_ms();
                // After an error the lease is simply not extended.
                if let Ok(true) = renew(&registry, &identity).await {
                    until_ms.set(started_ms + RENEW_DEADLINE.as_millis() as u64);
                }
                let _stops = timer::timeout(RETRY_PERIOD, shutdown.requested()).await;
            }
        });
    }
}

/// Acquires or renews the lease. Returns false if another server holds it.
async fn renew(registry: &Registry, identity: &str) -> Result<bool, ApiError> {
    let target = write::target(registry, "coordination.k8s.io", "leases", LEASE)?;
    let now = write::now();
    let spec = json!({
        "holderIdentity": identity,
        "leaseDurationSeconds": LEASE_DURATION_SECONDS,
        "renewTime": now.seconds().replace('Z', ".000000Z"),
    });
    let context = write::context("mainstay");
    let Some((mut lease, _)) = registry.find(&target).await? else {
        let lease = json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": target.name, "namespace": target.namespace},
            "spec": spec,
        });
        return Ok(registry.create(&target, into_object(lease), &context).await.is_ok());
    };
    if !may_take(&lease, identity, now.unix_seconds()) {
        return Ok(false);
    }
    lease.insert("spec", spec);
    // The update is conditional on the resourceVersion, so only one candidate wins.
    Ok(registry.update(&target, lease, &context).await.is_ok())
}

fn may_take(lease: &Object, identity: &str, now: i64) -> bool {
    let holder = object::text_at(lease, &["spec", "holderIdentity"]);
    let seconds = object::integer_at(lease, &["spec", "leaseDurationSeconds"]);
    let renewed = parse_time(object::text_at(lease, &["spec", "renewTime"])).unwrap_or(0);
    holder.is_empty() || holder == identity || renewed.saturating_add(seconds) < now
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_is_taken_when_nobody_else_holds_it() {
        let lease = |holder: &str| {
            into_object(json!({"spec": {"holderIdentity": holder, "leaseDurationSeconds": 15,
                "renewTime": "1970-01-01T00:01:40.000000Z"}}))
        };
        for (holder, now, expected) in
            [("me", 101, true), ("", 101, true), ("other", 115, false), ("other", 116, true)]
        {
            assert_eq!(may_take(&lease(holder), "me", now), expected, "{holder} at {now}");
        }
        assert!(may_take(&into_object(json!({})), "me", 0));
    }
}
