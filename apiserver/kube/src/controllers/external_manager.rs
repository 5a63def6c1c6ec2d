//! Pauses the built-in controllers while an external kube-controller-manager holds its lease. They
//! keep queueing tasks meanwhile.

use mainstay_engine::runtime::timer;
use mainstay_machinery::clock::parse_time;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_net::log;
use mainstay_net::log::LogLevel;

use super::event::WatchEvent;
use super::manager::ControllerManager;
use super::write;

const LEASE: &str = "kube-system/kube-controller-manager";

/// Reads the lease at startup.
pub(super) async fn check(manager: &ControllerManager) -> Result<(), ApiError> {
    let target = write::target(&manager.registry, "coordination.k8s.io", "leases", LEASE)?;
    if let Some((lease, _)) = manager.registry.find(&target).await? {
        observe(manager, &lease);
    }
    Ok(())
}

/// Observes a change of the lease.
pub(super) fn notice(manager: &ControllerManager, event: &WatchEvent<'_>) {
    if event.resource == "leases"
        && event.about == LEASE
        && let Some(lease) = event.new_object()
    {
        observe(manager, &lease);
    }
}

fn observe(manager: &ControllerManager, lease: &Object) {
    let now_ms = timer::monotonic_ms();
    let left_ms = held_for_seconds(lease, write::now().unix_seconds()) * 1000;
    if left_ms > 0 && manager.elsewhere_until_ms.get() <= now_ms {
        let holder = object::text_at(lease, &["spec", "holderIdentity"]);
        log::write(
            LogLevel::Info,
            format_args!(
                "built-in controllers paused: {holder} holds the kube-controller-manager lease"
            ),
        );
    }
    manager.elsewhere_until_ms.set(now_ms + left_ms);
}

/// The remaining seconds of a held lease.
fn held_for_seconds(lease: &Object, now: i64) -> u64 {
    let holder = object::text_at(lease, &["spec", "holderIdentity"]);
    let seconds = object::integer_at(lease, &["spec", "leaseDurationSeconds"]);
    let renewed = parse_time(object::text_at(lease, &["spec", "renewTime"]));
    match renewed {
        Some(renewed) if !holder.is_empty() => {
            u64::try_from(renewed.saturating_add(seconds) - now).unwrap_or(0).min(3600)
        }
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_lease_ends() {
        let lease = |holder: &str| {
            into_object(json!({"spec": {"holderIdentity": holder, "leaseDurationSeconds": 15,
                "renewTime": "1970-01-01T00:01:40.000000Z"}}))
        };
        assert_eq!(held_for_seconds(&lease("a"), 101), 14);
        assert_eq!(held_for_seconds(&lease("a"), 115), 0);
        assert_eq!(held_for_seconds(&lease(""), 101), 0);
    }
}
