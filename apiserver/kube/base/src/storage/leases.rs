//! Shares one lease among many expiring objects, as kube-apiserver's lease manager does. Otherwise
//! the store would hold one lease per Event.

use crate::limits::{LEASE_OBJECTS, LEASE_REUSE_SECONDS};

/// The lease that new objects are attached to.
#[derive(Debug, Default)]
pub(super) struct SharedLease(Option<Current>);

#[derive(Debug)]
struct Current {
    id: i64,
    /// The objects' TTL. The lease itself lives longer.
    ttl_seconds: i64,
    granted_ms: u64,
    objects: usize,
}

/// The lease TTL that gives the last attached object its full TTL.
pub(super) fn granted_seconds(ttl_seconds: i64) -> i64 {
    ttl_seconds.saturating_add(LEASE_REUSE_SECONDS)
}

impl SharedLease {
    /// Attaches one more object with this TTL. Returns `None` if a new lease is needed.
    pub(super) fn attach(&mut self, ttl_seconds: i64, now_ms: u64) -> Option<i64> {
        let current = self.0.as_mut()?;
        let age_ms = now_ms.saturating_sub(current.granted_ms);
        let usable = current.ttl_seconds == ttl_seconds
            && age_ms < LEASE_REUSE_SECONDS.unsigned_abs() * 1000
            && current.objects < LEASE_OBJECTS;
        if !usable {
            return None;
        }
        current.objects += 1;
        Some(current.id)
    }

    /// Starts sharing a lease that was granted for one object at `now_ms`.
    pub(super) fn granted(&mut self, id: i64, ttl_seconds: i64, now_ms: u64) {
        self.0 = Some(Current { id, ttl_seconds, granted_ms: now_ms, objects: 1 });
    }

    /// Stops sharing a revoked lease.
    pub(super) fn forget(&mut self, id: i64) {
        if self.0.as_ref().is_some_and(|current| current.id == id) {
            self.0 = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_is_shared_for_a_while_by_objects_that_live_as_long() {
        let reuse_ms = LEASE_REUSE_SECONDS as u64 * 1000;
        let mut shared = SharedLease::default();
        assert_eq!(shared.attach(3600, 0), None);
        shared.granted(7, 3600, 1000);
        for (ttl_seconds, now_ms, expected) in [
            (3600, 1000, Some(7)),
            (3600, 999 + reuse_ms, Some(7)),
            (3600, 1000 + reuse_ms, None),
            (60, 1000, None),
        ] {
            assert_eq!(shared.attach(ttl_seconds, now_ms), expected, "{ttl_seconds} {now_ms}");
        }
        shared.forget(8);
        assert_eq!(shared.attach(3600, 1000), Some(7));
        shared.forget(7);
        assert_eq!(shared.attach(3600, 1000), None);
    }

    #[test]
    fn a_lease_has_a_bounded_number_of_objects() {
        let mut shared = SharedLease::default();
        shared.granted(7, 3600, 0);
        let attached = (1..2 * LEASE_OBJECTS).filter(|_| shared.attach(3600, 0).is_some());
        assert_eq!(attached.count(), LEASE_OBJECTS - 1);
    }
}
