//! Leaves a cluster that has a kube-controller-manager to it. The built-in controllers hold nothing
//! meanwhile, and list all objects again when they resume.
//!
//! They pause when its Lease is written, and a ConfigMap records that for later leaders and restarts. They
//! run again once the ConfigMap says so, which the operator or a long absence brings about. Revisions order
//! the two objects; the Lease's `renewTime` comes from another machine's clock and is not used.

use crate::limits::MANAGER_ABSENCE_MS;
use mainstay_json::json;
use mainstay_kube_base::client::Client;
use mainstay_machinery::object::{self, into_object};
use mainstay_machinery::status::ApiError;
use mainstay_net::metrics::{Gauge, REGISTRY};

use super::event::WatchEvent;
use super::write;

const LEASE: &str = "kube-system/kube-controller-manager";
const RECORD: &str = "kube-system/mainstay-controllers";
const PAUSED: &str = "paused";
const RUNNING: &str = "running";

static STATE: Gauge<1> = Gauge::new(
    &REGISTRY,
    "mainstay_controllers_state",
    "1 for the state of the built-in controllers, on the server that leads them.",
    &["state"],
);

/// What is known of a kube-controller-manager. A revision is 0 for an object that was not seen.
#[derive(Debug, Default)]
pub(super) struct Presence {
    lease_revision: i64,
    record_revision: i64,
    is_recorded_as_paused: bool,
    /// When this server last saw either object change, or first saw it.
    seen_ms: u64,
    /// What the log and the metric say.
    reported: Option<bool>,
}

impl Presence {
    pub(super) fn notice(&mut self, event: &WatchEvent<'_>, revision: i64, now_ms: u64) {
        match (event.resource, event.about) {
            // Deleting the Lease is a way to force a failover.
            ("leases", LEASE) if !event.is_gone() => self.lease_revision = revision,
            ("configmaps", RECORD) => {
                self.record_revision = if event.is_gone() { 0 } else { revision };
                self.is_recorded_as_paused = event
                    .new_object()
                    .is_some_and(|record| object::text_at(&record, &["data", "state"]) != RUNNING);
            }
            _ => return,
        }
        self.seen_ms = now_ms;
    }

    pub(super) fn is_paused(&self) -> bool {
        self.is_recorded_as_paused || self.lease_revision > self.record_revision
    }

    /// The state to record, and the revision that it replaces.
    pub(super) fn due(&self, now_ms: u64) -> Option<(&'static str, i64)> {
        let state = if self.is_recorded_as_paused {
            (now_ms >= self.seen_ms + MANAGER_ABSENCE_MS).then_some(RUNNING)
        } else {
            self.is_paused().then_some(PAUSED)
        };
        state.map(|state| (state, self.record_revision))
    }

    /// Logs and exports a change of the state.
    pub(super) fn report(&mut self) {
        let is_paused = self.is_paused();
        match self.reported.replace(is_paused) {
            Some(before) if before == is_paused => return,
            _ if is_paused => tracing::info!(
                "built-in controllers paused: this cluster has a kube-controller-manager. They resume after it has been absent for {} minutes, or when the ConfigMap {RECORD} says state: {RUNNING}",
                MANAGER_ABSENCE_MS / 60_000
            ),
            Some(_) => tracing::warn!(
                "built-in controllers resumed, in place of the kube-controller-manager"
            ),
            None => {}
        }
        STATE.set([PAUSED], is_paused.into());
        STATE.set([RUNNING], (!is_paused).into());
    }
}

impl Drop for Presence {
    fn drop(&mut self) {
        if let Some(is_paused) = self.reported {
            STATE.set([if is_paused { PAUSED } else { RUNNING }], 0);
        }
    }
}

/// Writes what is [due](Presence::due).
pub(super) async fn record(
    client: &dyn Client,
    (state, revision): (&str, i64),
) -> Result<(), ApiError> {
    let target = write::target(client, "", "configmaps", RECORD)?;
    let context = write::context("mainstay");
    let mut record = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": target.name, "namespace": target.namespace}, "data": {"state": state},
    });
    if revision == 0 {
        return client.create(&target, into_object(record), &context).await;
    }
    record["metadata"]["resourceVersion"] = revision.to_string().into();
    client.update(&target, into_object(record), &context).await
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    #[test]
    fn only_a_long_absence_or_the_operator_ends_the_pause() {
        let lease = format!("/registry/leases/{LEASE}");
        let record = format!("/registry/configmaps/{RECORD}");
        let mut presence = Presence::default();
        assert_eq!((presence.is_paused(), presence.due(u64::MAX)), (false, None));
        let steps = [
            (&lease, Some(""), true, [Some(PAUSED); 2]),
            (&record, Some(PAUSED), true, [None, Some(RUNNING)]),
            (&lease, Some(""), true, [None, Some(RUNNING)]),
            (&record, Some(RUNNING), false, [None; 2]),
            (&lease, None, false, [None; 2]),
            (&lease, Some(""), true, [Some(PAUSED); 2]),
            (&lease, None, true, [Some(PAUSED); 2]),
        ];
        for (revision, (key, state, is_paused, expected)) in (1..).zip(steps) {
            let value = state.map(|state| {
                Bytes::from(json!({"metadata": {}, "data": {"state": state}}).to_string())
            });
            let now_ms = 1000 * revision as u64;
            presence.notice(
                &WatchEvent::read(key.as_bytes(), value.as_ref(), None).unwrap(),
                revision,
                now_ms,
            );
            let due = [1, 0]
                .map(|early| presence.due(now_ms + MANAGER_ABSENCE_MS - early).map(|due| due.0));
            assert_eq!((presence.is_paused(), due), (is_paused, expected), "step {revision}");
        }
    }
}
