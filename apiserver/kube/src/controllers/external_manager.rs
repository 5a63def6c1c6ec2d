//! Pauses the built-in controllers while an external kube-controller-manager holds its lease. They keep
//! queueing tasks meanwhile.
//!
//! The lease counts as held for its duration from the moment that this server sees it change, or first
//! sees it. Its `renewTime` comes from another machine's clock and is not compared with this one.

use mainstay_engine::runtime::timer;
use mainstay_machinery::object;

use super::event::WatchEvent;
use super::leader_election::held_for_ms;
use super::manager::Manager;

const LEASE: &str = "kube-system/kube-controller-manager";

/// Observes an event of any Lease.
pub(super) fn notice(manager: &Manager, event: &WatchEvent<'_>) {
    if event.about != LEASE {
        return;
    }
    let lease = event.new_object().unwrap_or_default();
    if event.old_object().is_some_and(|old| old.get("spec") == lease.get("spec")) {
        return;
    }
    let (now_ms, held_ms) = (timer::monotonic_ms(), held_for_ms(&lease));
    if held_ms > 0 && manager.elsewhere_until_ms.get() <= now_ms {
        let holder = object::text_at(&lease, &["spec", "holderIdentity"]);
        tracing::info!(
            "built-in controllers paused: {holder} holds the kube-controller-manager lease"
        );
    }
    manager.elsewhere_until_ms.set(now_ms + held_ms);
}
