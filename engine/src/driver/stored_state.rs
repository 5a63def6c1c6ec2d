//! The state that a server would recover from a data directory, read without changing it.

use std::io;
use std::path::Path;

use super::disk::{DiskError, Partial, WalFiles};
use super::restore::{Plan, Restored, received, replay_incoming};
use crate::cluster::{self, MemberInfo};
use crate::log::replay::{Commitment, LogPosition};
use crate::record::Record;
use crate::restored::{Rest, State};
use crate::sequencer::LogEntry;
use crate::snapshot::SnapshotError;
use crate::snapshot::taking::SLICE_KEYS;

/// The outcome of the server's recovery plan.
pub struct StoredState {
    state: State,
    /// The position of the state: the last entry that is known to be committed.
    pub applied: LogPosition,
    /// The last entry. Of a majority of members, that with the highest term, and then index, has every
    /// acknowledged write.
    pub reached: LogPosition,
    /// The entries between the two.
    pub unconfirmed: Vec<LogEntry>,
    /// The first of them that only another member can supply.
    pub damaged: Option<u64>,
    /// The WAL is about to be replaced by a snapshot from another member.
    pub ignores_wal: bool,
    /// 0 and empty for a store that never had peer flags.
    pub member_id: u64,
    pub members: Vec<MemberInfo>,
    /// Why snapshots were passed over.
    pub problems: Vec<SnapshotError>,
}

impl StoredState {
    /// The caller holds the directory's lock.
    pub(super) fn read(root: &Path) -> Result<StoredState, DiskError> {
        let (wal, identity, folder) = WalFiles::of_directory(root)?;
        let mut restored = Restored::from(&folder, 1)?;
        let commitment = match &identity {
            Some(identity) => restored.commitment(identity)?,
            None if wal.has_members() => {
                return Err(DiskError::directory(root, "reading member/identity")(
                    io::ErrorKind::NotFound.into(),
                ));
            }
            None => Commitment::EveryEntry,
        };
        let partial = Partial::open(&folder).map_err(received(root))?;
        let begin = restored.snapshot_position();
        let mut ignores_wal = false;
        // A server writes a received snapshot's entries to its WAL, where this only applies them.
        let mut replayed = match restored.plan(&wal, &commitment, &partial)? {
            Plan::Continue(read) => read.replayed,
            Plan::Repair(_, incoming) => {
                let end = replay_incoming(&mut restored.state, &incoming, begin)
                    .map_err(received(root))?;
                restored.replay(&wal, commitment, end)?.replayed
            }
            Plan::Restart(mut read, incoming) => {
                restored.restart_with(&mut read.replayed, &incoming).map_err(received(root))?;
                ignores_wal = true;
                read.replayed
            }
        };
        let Restored { state, problems, .. } = restored;
        let identity = identity.unwrap_or_default();
        let members_of =
            |(_, membership)| cluster::members(&membership, |name| state.rest.document(name));
        let mut members = replayed.memberships.pop().map(members_of).unwrap_or_default();
        cluster::add_initial_attributes(&mut members, &identity.members);
        let applied = replayed.applied;
        let reached = replayed.reached;
        let member_id = identity.member_id;
        let damaged =
            replayed.damaged.iter().map(|damage| damage.index).find(|index| *index > applied.index);
        Ok(StoredState {
            state,
            applied,
            reached,
            unconfirmed: replayed.pending,
            damaged,
            ignores_wal,
            member_id,
            members,
            problems,
        })
    }

    /// The live records in the order of their keys, and the leases and documents.
    pub fn take_contents(&mut self) -> (Vec<Record>, Rest) {
        let state = std::mem::replace(&mut self.state, State::new(1));
        (live_records(&state, self.applied), state.rest)
    }

    /// For the simulator: panics unless the server has recovered the same.
    pub(super) fn assert_recovered(&self, state: &State, replayed: &crate::log::replay::Replayed) {
        let contents = |state: &State| {
            let leases: Vec<_> = state.rest.leases.entries().collect();
            (live_records(state, self.applied), leases, state.rest.documents.clone())
        };
        assert_eq!(
            (self.applied, self.reached),
            (replayed.applied, replayed.reached),
            "the offline position differs"
        );
        assert!(
            contents(&self.state) == contents(state),
            "the offline state differs from the recovered one"
        );
    }
}

fn live_records(state: &State, at: LogPosition) -> Vec<Record> {
    let mut records = Vec::new();
    for shard in &state.shards {
        let chunk = |after: Option<&[u8]>| shard.settled_chunk(after, at.revision, SLICE_KEYS);
        let chunks = std::iter::successors(Some(chunk(None)), |last| {
            Some(chunk(Some(last.resume_after.as_deref()?)))
        });
        records.extend(
            chunks
                .flat_map(|chunk| chunk.entries)
                .map(|entry| entry.record)
                .filter(|record| !record.is_tombstone()),
        );
    }
    records.sort_unstable_by(|left, right| left.key().cmp(right.key()));
    records
}
