//! etcd's corruption checks: members compare the hashes of their keys at one revision.
//!
//! Checksums find damage on a disk. These checks also find a member whose state differs for any
//! other reason, such as faulty memory or a bug.

use std::time::Duration;

use futures_util::future::{join, join_all};
use mainstay_engine::{Revision, Store, StoreError};
use mainstay_proto::maintenance::{AlarmMember, AlarmType};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer::{self, monotonic_ms};

use crate::alarm::Alarms;

/// How long a member that is behind, or not connected yet, is asked again, and the pause between.
const RETRY_MS: u64 = 1_000;
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// A member's hash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Reported {
    id: u64,
    is_voter: bool,
    hash: u64,
}

/// The hashes of the members that responded, this one's first.
struct Comparison {
    revision: Revision,
    voters: usize,
    hashes: Vec<Reported>,
}

/// Compares this member with its peers before it serves. A peer that cannot be reached, or does
/// not have the revision, does not count. Runs on core 0.
///
/// # Errors
/// A peer has another hash, and none has this member's.
pub async fn check_at_start(store: &Store) -> Result<(), String> {
    // A store without writes has nothing to compare.
    let comparison = if store.revision() > 1 { Comparison::of(store).await } else { None };
    match comparison {
        Some(comparison) if comparison.stands_alone() => Err(format!(
            "the initial corruption check failed: this member's keys differ from its peers' \
             ({comparison}). Replace the member whose data is wrong, as docs/how-to/backup.md \
             describes"
        )),
        _ => Ok(()),
    }
}

/// When the leader compares the members.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Schedule {
    /// At this interval.
    Every(Duration),
    /// At this interval, if the store was compacted since the last comparison.
    AfterCompaction(Duration),
}

/// Compares the members while this one leads, and raises CORRUPT for those that differ. Runs on
/// core 0 until shutdown.
pub async fn check_periodically(
    schedule: Schedule,
    store: &Store,
    alarms: &Alarms,
    shutdown: &Shutdown,
) {
    let (Schedule::Every(interval) | Schedule::AfterCompaction(interval)) = schedule;
    let mut checked_compaction = 0;
    while timer::wait_timeout(interval, shutdown.requested()).await.is_none() {
        let compacted = store.status().compacted_revision;
        let is_due = matches!(schedule, Schedule::Every(_)) || compacted > checked_compaction;
        if !is_due || !store.is_leader() {
            continue;
        }
        let Some(comparison) = Comparison::of(store).await else { continue };
        checked_compaction = compacted;
        for member_id in comparison.corrupt_members() {
            let alarm = AlarmMember { member_id, alarm: AlarmType::Corrupt.into() };
            if alarms.list(store, AlarmType::Corrupt).contains(&alarm) {
                continue;
            }
            tracing::error!(
                "the members' keys differ ({comparison}): raising the CORRUPT alarm for member \
                 {member_id:x} (0 if no quorum agrees). Writes are refused: replace the member \
                 whose data is wrong, then run etcdctl alarm disarm"
            );
            if let Err(error) = alarms.activate(store, alarm).await {
                tracing::warn!(%error, "failed to raise the CORRUPT alarm");
            }
        }
    }
}

impl Comparison {
    /// Collects the hashes at this member's revision; `None` if there are no two to compare.
    async fn of(store: &Store) -> Option<Comparison> {
        let members = store.members(false).await.ok().filter(|members| members.len() > 1)?;
        let own_id = store.member_id();
        let revision = store.revision();
        let peers = members.iter().filter(|member| member.id != own_id).map(async |member| {
            let hash = peer_hash(store, member.id, revision).await?;
            Some(Reported { id: member.id, is_voter: !member.is_learner, hash })
        });
        let (own, peers) = join(store.hash_kv(revision), join_all(peers)).await;
        let own = Reported { id: own_id, is_voter: !store.is_learner(), hash: own.ok()?.hash };
        let hashes: Vec<Reported> = [own].into_iter().chain(peers.into_iter().flatten()).collect();
        let voters = members.iter().filter(|member| !member.is_learner).count();
        (hashes.len() > 1).then_some(Comparison { revision, voters, hashes })
    }

    /// Whether no peer has this member's hash.
    fn stands_alone(&self) -> bool {
        self.hashes[1..].iter().all(|peer| peer.hash != self.hashes[0].hash)
    }

    /// The members that differ from a quorum. If members differ and no quorum agrees, it is member
    /// 0, as in etcd.
    fn corrupt_members(&self) -> Vec<u64> {
        let votes =
            |hash| self.hashes.iter().filter(|one| one.is_voter && one.hash == hash).count();
        let differing = |hash| self.hashes.iter().filter(move |one| one.hash != hash);
        match self.hashes.iter().find(|one| votes(one.hash) > self.voters / 2) {
            Some(right) => differing(right.hash).map(|one| one.id).collect(),
            None => differing(self.hashes[0].hash).take(1).map(|_| 0).collect(),
        }
    }
}

impl std::fmt::Display for Comparison {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "at revision {}", self.revision)?;
        let mut hashes = self.hashes.iter();
        hashes.try_for_each(|one| write!(out, ", member {:x} has hash {:016x}", one.id, one.hash))
    }
}

async fn peer_hash(store: &Store, id: u64, revision: Revision) -> Option<u64> {
    let deadline_ms = monotonic_ms() + RETRY_MS;
    loop {
        match store.peer_hash_kv(id, revision).await {
            Ok(hashed) => return Some(hashed.hash),
            Err(StoreError::FutureRevision { .. } | StoreError::NoLeader)
                if monotonic_ms() < deadline_ms =>
            {
                timer::sleep(RETRY_PAUSE).await;
            }
            Err(error) => {
                tracing::info!("the corruption check leaves out member {id:x}: {error}");
                return None;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One letter for each member that responded, from id 1: its hash, in lower case for a learner.
    fn comparison(voters: usize, letters: &str) -> Comparison {
        let reported = |(id, letter): (u64, char)| Reported {
            id,
            is_voter: letter.is_uppercase(),
            hash: letter.to_ascii_uppercase().into(),
        };
        Comparison {
            revision: 5,
            voters,
            hashes: (1..).zip(letters.chars()).map(reported).collect(),
        }
    }

    #[test]
    fn those_that_differ_from_a_quorum_are_corrupt() {
        for (voters, letters, corrupt, stands_alone) in [
            (3, "AAA", &[][..], false),
            (5, "AA", &[], false),
            (3, "AAB", &[3], false),
            (3, "BAA", &[1], true),
            (3, "AB", &[0], true),
            (3, "ABC", &[0], true),
            (3, "ABb", &[0], true),
            (1, "Ab", &[2], true),
            (5, "ABACA", &[2, 4], false),
        ] {
            let comparison = comparison(voters, letters);
            assert_eq!(comparison.corrupt_members(), corrupt, "{letters} of {voters}");
            assert_eq!(comparison.stands_alone(), stands_alone, "{letters}");
        }
    }
}
