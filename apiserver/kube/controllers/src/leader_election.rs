//! Elects the API server that runs the controllers among those that share an external etcd, through
//! a Lease as kube-controller-manager does. A Mainstay cluster uses its Raft leader instead.
//!
//! A candidate takes the lease over when it has seen it unchanged for the lease duration, by its own
//! monotonic clock. Clocks of different machines are never compared.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use mainstay_json::{Value, json};
use mainstay_kube_base::client::Client;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{spawn_local, timer};

use super::write;

const LEASE: &str = "kube-system/mainstay-controllers";

/// The lease duration, renew deadline and retry period, as in kube-controller-manager.
const LEASE_DURATION_SECONDS: i64 = 15;
const RENEW_DEADLINE: Duration = Duration::from_secs(10);
const RETRY_PERIOD: Duration = Duration::from_secs(2);

/// The pause after the first attempt, which fails in a new cluster: the Lease's namespace is still missing.
const FIRST_RETRY: Duration = Duration::from_millis(50);

/// Whether this server leads.
#[derive(Clone, Default)]
pub struct Lead(Rc<Cell<u64>>);

impl Lead {
    /// Whether the lease is held, by the monotonic clock.
    pub fn is_held(&self) -> bool {
        timer::monotonic_ms() < self.0.get()
    }

    /// Tries to hold the lease, from now until shutdown.
    pub fn campaign(&self, client: Rc<dyn Client>, identity: String, shutdown: &Shutdown) {
        let shutdown = shutdown.clone();
        let until_ms = self.0.clone();

        spawn_local(async move {
            let mut observed = Observed::default();
            let mut pause = Duration::ZERO;
            while !shutdown.is_requested() {
                let started_ms = timer::monotonic_ms();
                // After an error the lease is simply not extended.
                let outcome = renew(&*client, &identity, &mut observed).await;
                if let Ok(true) = outcome {
                    until_ms.set(started_ms + RENEW_DEADLINE.as_millis() as u64);
                }
                pause = next_pause(pause, outcome.is_err());
                let _stops = timer::wait_timeout(pause, shutdown.requested()).await;
            }
        });
    }
}

/// Until an attempt has worked, the pauses double up to the retry period.
fn next_pause(last: Duration, has_failed: bool) -> Duration {
    if has_failed { (2 * last).clamp(FIRST_RETRY, RETRY_PERIOD) } else { RETRY_PERIOD }
}

/// Acquires or renews the lease. Returns false if another server holds it.
async fn renew(
    client: &dyn Client,
    identity: &str,
    observed: &mut Observed,
) -> Result<bool, ApiError> {
    let target = write::target(client, "coordination.k8s.io", "leases", LEASE)?;
    let now = write::now();
    let spec = json!({
        "holderIdentity": identity,
        "leaseDurationSeconds": LEASE_DURATION_SECONDS,
        "renewTime": now.seconds().replace('Z', ".000000Z"),
    });
    let context = write::context("mainstay");
    let Some((mut lease, _)) = client.find(&target).await? else {
        let lease = json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": target.name, "namespace": target.namespace},
            "spec": spec,
        });
        return client.create(&target, into_object(lease), &context).await.map(|()| true);
    };
    if !observed.may_take(&lease, identity, timer::monotonic_ms()) {
        return Ok(false);
    }
    lease.insert("spec", spec);
    // The update is conditional on the resourceVersion, so only one candidate wins.
    Ok(client.update(&target, lease, &context).await.is_ok())
}

/// The lease's last known spec, and when this server first saw it.
#[derive(Default)]
struct Observed {
    spec: Option<Value>,
    since_ms: u64,
}

impl Observed {
    fn may_take(&mut self, lease: &Object, identity: &str, now_ms: u64) -> bool {
        if self.spec.as_ref() != lease.get("spec") {
            *self = Observed { spec: lease.get("spec").cloned(), since_ms: now_ms };
        }
        object::text_at(lease, &["spec", "holderIdentity"]) == identity
            || now_ms >= self.since_ms + held_for_ms(lease)
    }
}

/// How long a lease is held after a renewal: 0 without a holder, and an hour at most.
fn held_for_ms(lease: &Object) -> u64 {
    match object::text_at(lease, &["spec", "holderIdentity"]) {
        "" => 0,
        _ => {
            object::integer_at(lease, &["spec", "leaseDurationSeconds"])
                .clamp(0, 3600)
                .unsigned_abs()
                * 1000
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_failures_are_retried_soon() {
        let mut pause = Duration::ZERO;
        let pauses = [true, true, true, false, true].map(|has_failed| {
            pause = next_pause(pause, has_failed);
            pause.as_millis()
        });
        assert_eq!(pauses, [50, 100, 200, 2000, 2000]);
    }

    #[test]
    fn lease_is_taken_after_it_was_seen_unchanged_for_its_duration() {
        let mut observed = Observed::default();
        for (holder, year, now_ms, expected) in [
            ("other", 1970, 50_000, false),
            ("other", 1970, 64_999, false),
            ("other", 2999, 65_000, false),
            ("other", 2999, 79_999, false),
            ("other", 2999, 80_000, true),
            ("me", 2999, 80_001, true),
            ("", 2999, 80_002, true),
        ] {
            let lease = into_object(json!({"spec": {
                "holderIdentity": holder, "leaseDurationSeconds": 15,
                "renewTime": format!("{year}-01-01T00:00:00.000000Z"),
            }}));
            assert_eq!(observed.may_take(&lease, "me", now_ms), expected, "{holder} at {now_ms}");
        }
    }
}
