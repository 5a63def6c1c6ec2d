//! The authoritative lease table, on core 0.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::expiry::Expiry;
use crate::effect::Control;
use crate::error::StoreError;
use crate::limits::{LEASE_CHECKPOINT_SECONDS, LEASE_TTL_MAX, LEASE_TTL_MIN, LEASES};
use crate::record::LeaseId;

/// All leases. Times are milliseconds of a monotonic clock.
#[derive(Debug)]
pub struct LeaseTable {
    leases: BTreeMap<LeaseId, Lease>,
    expiry: Expiry,
    /// The last lease visited for checkpointing.
    checkpoint_cursor: LeaseId,
    /// Seconds between two checkpoints of a lease.
    checkpoint_seconds: i64,
    /// Grants and renewals so far.
    starts: u64,
}

impl Default for LeaseTable {
    fn default() -> LeaseTable {
        LeaseTable::with_checkpoints_every(LEASE_CHECKPOINT_SECONDS)
    }
}

#[derive(Debug)]
struct Lease {
    /// Seconds granted.
    ttl: i64,
    expires_ms: u64,
    /// The number of the last grant or renewal, which orders the deadlines of one millisecond.
    start: u64,
    /// The deadline of this lease's valid heap entry, if any.
    queued_ms: Option<u64>,
    /// Seconds remaining at the last committed checkpoint, or the full TTL. A restart continues with it.
    committed: i64,
    /// Checkpoints below the full TTL that are ordered and not committed yet.
    pending_checkpoints: u32,
    checkpoint_ms: u64,
    state: State,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// The grant is not committed yet.
    Granting,
    Granted,
    /// Expired or revoked, but the revocation is not committed yet.
    Revoking,
}

/// A lease's time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Time {
    /// Seconds granted.
    pub granted_ttl: i64,
    /// Whole seconds left.
    pub remaining_ttl: i64,
}

/// The result of a keep-alive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Renewal {
    /// The renewed TTL in seconds.
    pub ttl: i64,
    /// Must be logged before the response, so that an older checkpoint cannot shorten the lease
    /// after a restart.
    pub checkpoint: Option<Control>,
}

impl LeaseTable {
    fn with_checkpoints_every(checkpoint_seconds: i64) -> LeaseTable {
        LeaseTable {
            leases: BTreeMap::new(),
            expiry: Expiry::default(),
            checkpoint_cursor: LeaseId::MIN,
            checkpoint_seconds,
            starts: 0,
        }
    }

    /// Sets the checkpoint interval. Only leases with a longer TTL are checkpointed.
    pub(crate) fn set_checkpoint_seconds(&mut self, seconds: i64) {
        self.checkpoint_seconds = seconds.max(1);
    }

    /// Reserves a lease of `ttl` seconds and returns the control to log; the lease exists once that
    /// is applied. `id` 0 picks one with `random`.
    ///
    /// # Errors
    /// `LeaseTtlTooLarge`, `LeaseExists` and `TooManyLeases`.
    pub fn begin_grant(
        &mut self,
        id: LeaseId,
        ttl: i64,
        mut random: impl FnMut() -> u64,
    ) -> Result<Control, StoreError> {
        if ttl > LEASE_TTL_MAX {
            return Err(StoreError::LeaseTtlTooLarge(ttl));
        }
        let ttl = ttl.max(LEASE_TTL_MIN);
        let id = if id == 0 { self.unused_id(&mut random) } else { id };
        if self.leases.contains_key(&id) {
            return Err(StoreError::LeaseExists(id));
        }
        if self.leases.len() >= LEASES {
            return Err(StoreError::TooManyLeases);
        }
        self.leases.insert(id, Lease::new(ttl, u64::MAX, State::Granting));
        Ok(Control::LeaseGrant { id, ttl })
    }

    /// An unused positive id. With 2^63 ids a retry is rare.
    fn unused_id(&self, random: &mut impl FnMut() -> u64) -> LeaseId {
        loop {
            let id = (random() >> 1) as LeaseId;
            if id != 0 && !self.leases.contains_key(&id) {
                return id;
            }
        }
    }

    /// Applies a committed control. A lease's TTL starts when its grant is applied.
    pub fn apply(&mut self, control: &Control, now_ms: u64) {
        match control {
            Control::LeaseGrant { id, ttl } => {
                let lease = Lease::new(*ttl, after(now_ms, *ttl), State::Granted);
                self.starts += 1;
                let lease = Lease { checkpoint_ms: now_ms, start: self.starts, ..lease };
                self.leases.insert(*id, lease);
                self.enqueue(*id);
            }
            Control::LeaseRevoke { id } => {
                self.leases.remove(id);
            }
            Control::LeaseCheckpoint { remaining } => {
                for (id, seconds) in remaining {
                    if let Some(lease) = self.leases.get_mut(id) {
                        lease.committed = (*seconds).clamp(0, lease.ttl);
                        // A follower has ordered none.
                        let pending = u32::from(lease.committed < lease.ttl);
                        lease.pending_checkpoints =
                            lease.pending_checkpoints.saturating_sub(pending);
                    }
                }
            }
            Control::Compact { .. } | Control::Document { .. } => {}
        }
    }

    /// Queues the lease at its deadline, unless it has an earlier heap entry.
    fn enqueue(&mut self, id: LeaseId) {
        let Some(lease) = self.leases.get_mut(&id) else { return };
        if lease.queued_ms.is_none_or(|queued_ms| queued_ms > lease.expires_ms) {
            lease.queued_ms = Some(lease.expires_ms);
            self.expiry.push(lease.expires_ms, id);
        }
    }

    /// Restarts all TTLs from their checkpoints plus `extra_ms`, after a restart or election during
    /// which clients could not renew. Uncommitted grants and revocations are dropped.
    pub fn restart(&mut self, now_ms: u64, extra_ms: u64) {
        self.expiry = Expiry::default();
        self.leases.retain(|_, lease| lease.state != State::Granting);
        for (&id, lease) in &mut self.leases {
            lease.state = State::Granted;
            lease.pending_checkpoints = 0;
            lease.expires_ms = after(now_ms, lease.committed).saturating_add(extra_ms);
            lease.checkpoint_ms = now_ms;
            lease.queued_ms = Some(lease.expires_ms);
            self.expiry.push(lease.expires_ms, id);
        }
    }

    /// Whether the lease is in force.
    pub(crate) fn exists(&self, id: LeaseId) -> bool {
        self.leases.get(&id).is_some_and(|lease| lease.state == State::Granted)
    }

    /// Renews a lease to its full TTL.
    ///
    /// # Errors
    /// `LeaseNotFound`, also if it has expired and awaits revocation.
    pub fn keep_alive(&mut self, id: LeaseId, now_ms: u64) -> Result<Renewal, StoreError> {
        self.renew(id, now_ms, now_ms)
    }

    /// Like [`keep_alive`](Self::keep_alive), for a request that may have waited since `sent_ms`.
    pub(crate) fn renew(
        &mut self,
        id: LeaseId,
        sent_ms: u64,
        now_ms: u64,
    ) -> Result<Renewal, StoreError> {
        let lease = self
            .leases
            .get_mut(&id)
            .filter(|lease| lease.state == State::Granted && lease.expires_ms > sent_ms)
            .ok_or(StoreError::LeaseNotFound(id))?;
        self.starts += 1;
        lease.start = self.starts;
        lease.expires_ms = after(now_ms, lease.ttl);
        lease.checkpoint_ms = now_ms;
        // An earlier keep-alive's reset counts only once it is committed.
        let shortened = lease.committed < lease.ttl || lease.pending_checkpoints > 0;
        let checkpoint =
            shortened.then(|| Control::LeaseCheckpoint { remaining: vec![(id, lease.ttl)] });
        Ok(Renewal { ttl: lease.ttl, checkpoint })
    }

    /// Starts a revocation. The lease can no longer be attached to, renewed or revoked.
    ///
    /// # Errors
    /// `LeaseNotFound`, also if another revocation is in progress.
    pub(crate) fn begin_revoke(&mut self, id: LeaseId) -> Result<Control, StoreError> {
        let lease = self
            .leases
            .get_mut(&id)
            .filter(|lease| lease.state == State::Granted)
            .ok_or(StoreError::LeaseNotFound(id))?;
        lease.state = State::Revoking;
        Ok(Control::LeaseRevoke { id })
    }

    /// Cancels a revocation that was not logged. [`expired`](Self::expired) returns an expired
    /// lease again.
    pub(crate) fn abandon_revoke(&mut self, id: LeaseId) {
        if let Some(lease) = self.leases.get_mut(&id).filter(|lease| lease.state == State::Revoking)
        {
            lease.state = State::Granted;
            self.enqueue(id);
        }
    }

    /// Starts revoking expired leases and returns them. Examines at most `max`; more remain while
    /// [`next_expiry_ms`](Self::next_expiry_ms) is in the past.
    pub fn expired(&mut self, now_ms: u64, max: usize) -> Vec<LeaseId> {
        let mut ended = Vec::new();
        for _ in 0..max {
            let Some((at_ms, id)) = self.expiry.pop_due(now_ms) else { break };
            let Some(lease) = self.leases.get_mut(&id) else { continue };
            if lease.queued_ms != Some(at_ms) {
                continue;
            }
            lease.queued_ms = None;
            if lease.state != State::Granted {
                continue;
            }
            if lease.expires_ms <= now_ms {
                lease.state = State::Revoking;
                ended.push(id);
            } else {
                self.enqueue(id);
            }
        }
        ended
    }

    /// When to call [`expired`](Self::expired) next. No lease expires earlier.
    pub(crate) fn next_expiry_ms(&self) -> Option<u64> {
        self.expiry.next_ms()
    }

    /// A lease's time.
    ///
    /// # Errors
    /// `LeaseNotFound`.
    pub fn time(&self, id: LeaseId, now_ms: u64) -> Result<Time, StoreError> {
        let lease = self
            .leases
            .get(&id)
            .filter(|lease| lease.state != State::Granting)
            .ok_or(StoreError::LeaseNotFound(id))?;
        Ok(Time {
            granted_ttl: lease.ttl,
            remaining_ttl: (lease.remaining_ms(now_ms) / 1000) as i64,
        })
    }

    /// The ids of all leases, in order.
    #[cfg(test)]
    pub(crate) fn ids(&self) -> impl Iterator<Item = LeaseId> {
        self.entries().map(|(id, ..)| id)
    }

    /// The ids of all leases, from the first to expire to the last.
    pub(crate) fn ids_by_expiry(&self) -> Vec<LeaseId> {
        let granted = self.leases.iter().filter(|(_, lease)| lease.state != State::Granting);
        let mut order: Vec<_> =
            granted.map(|(&id, lease)| (lease.expires_ms, lease.start, id)).collect();
        order.sort_unstable();
        order.into_iter().map(|(.., id)| id).collect()
    }

    /// Each lease's id, TTL and committed remaining seconds, in id order, for snapshots. Applying a
    /// grant and a checkpoint restores one.
    pub fn entries(&self) -> impl Iterator<Item = (LeaseId, i64, i64)> {
        self.entries_after(None)
    }

    /// The [`entries`](Self::entries) with larger ids.
    pub(crate) fn entries_after(
        &self,
        after: Option<LeaseId>,
    ) -> impl Iterator<Item = (LeaseId, i64, i64)> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        self.leases
            .range((from, Bound::Unbounded))
            .filter(|(_, lease)| lease.state != State::Granting)
            .map(|(&id, lease)| (id, lease.ttl, lease.committed))
    }

    /// How many leases there are.
    pub fn len(&self) -> usize {
        self.leases.len()
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.leases.is_empty()
    }

    /// Visits the next `max` leases round-robin and returns a checkpoint for those that are due.
    pub(crate) fn checkpoint_slice(&mut self, now_ms: u64, max: usize) -> Option<Control> {
        let interval_ms = self.checkpoint_seconds as u64 * 1000;
        let mut remaining = Vec::new();
        let from = (Bound::Excluded(self.checkpoint_cursor), Bound::Unbounded);
        let mut looked_at = 0;
        for (&id, lease) in self.leases.range_mut(from).take(max) {
            self.checkpoint_cursor = id;
            looked_at += 1;
            let long = lease.ttl > self.checkpoint_seconds && lease.state == State::Granted;
            if long && now_ms.saturating_sub(lease.checkpoint_ms) >= interval_ms {
                lease.checkpoint_ms = now_ms;
                // A later keep-alive must reset this checkpoint. Round up, as etcd does, so that
                // the lease never expires early after a restart.
                let seconds = lease.remaining_ms(now_ms).div_ceil(1000) as i64;
                lease.pending_checkpoints += u32::from(seconds < lease.ttl);
                remaining.push((id, seconds));
            }
        }
        if looked_at < max {
            self.checkpoint_cursor = LeaseId::MIN;
        }
        (!remaining.is_empty()).then_some(Control::LeaseCheckpoint { remaining })
    }
}

impl Lease {
    fn new(ttl: i64, expires_ms: u64, state: State) -> Lease {
        Lease {
            ttl,
            expires_ms,
            start: 0,
            queued_ms: None,
            committed: ttl,
            pending_checkpoints: 0,
            checkpoint_ms: 0,
            state,
        }
    }

    fn remaining_ms(&self, now_ms: u64) -> u64 {
        self.expires_ms.saturating_sub(now_ms)
    }
}

fn after(now_ms: u64, seconds: i64) -> u64 {
    now_ms.saturating_add((seconds.max(0) as u64).saturating_mul(1000))
}
