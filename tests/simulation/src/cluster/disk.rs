//! A member's disk: its log as bytes, and the writes in flight.
//!
//! The fault model is that of `simulation::disk`: after a crash, an unacknowledged write may be
//! complete, partial (by sectors) or absent, in any order; an acknowledged write is durable; the
//! disk may be slow or full. In addition:
//!
//! * Hard state, entries and repairs that are submitted together are acknowledged together, once
//!   all are durable.
//! * A bit may flip, and a frame may be misdirected. This happens only to frames that a later frame
//!   proves durable, because corruption of the newest frames looks like a torn write. Recovery
//!   detects it: it has peers repair an entry's payload, and refuses to start otherwise. The member
//!   then rejoins with an empty disk, as after a disk loss.
//! * These faults affect fewer than half of the voters at a time, and only when the others have all
//!   committed entries.

use std::collections::{BTreeSet, VecDeque};

use mainstay_engine::log::HardState;
use mainstay_engine::log::raw::RawBatch;
use mainstay_engine::log::replay::{Behind, Voter};
use mainstay_engine::sequencer::{LogEntry, LogWrite};
use mainstay_engine::snapshot::policy::RetainedSnapshot;
use mainstay_engine::snapshot::{Header, Owner};
use mainstay_raft::{self as raft, Damage, EntryKind, SnapshotPart};

use super::super::damage::corrupt;
use super::super::disk::Disk as Contents;
use super::super::random::Random;
use super::super::recovery::Snapshot;
use super::super::report;
use super::Bug;
use super::entries::Entries;
use super::log::{Log, Opened};
use super::report::Faults;
use super::stored::{membership_of, owner};

/// A submitted write that is not yet acknowledged.
struct InFlight {
    number: u64,
    /// Frames of the log that have to be durable for it.
    frames: u64,
    /// The first and the last entry in it.
    entries: Option<(u64, u64)>,
    repairs: Vec<LogEntry>,
    parts: Vec<SnapshotPart>,
}

/// The state of the oldest write.
pub(super) enum Progress {
    /// It is durable: its number.
    Done(u64),
    /// The log can't grow.
    NoRoom,
    Idle,
}

#[derive(Default)]
pub(super) struct Disk {
    pub(super) contents: Contents,
    /// Present while its member runs.
    pub(super) log: Option<Log>,
    /// The durable and in-flight entries, as the running member reads them.
    pub(super) view: Entries,
    /// The indexes of corrupt entries in `view`.
    pub(super) damaged: BTreeSet<u64>,
    in_flight: VecDeque<InFlight>,
    /// The owner of its snapshots.
    pub(super) owner: Owner,
    pub(super) kept: Vec<RetainedSnapshot>,
    /// The part of a peer's snapshot received so far.
    pub(super) partial: Option<(raft::Snapshot, Vec<u8>)>,
    /// All entries up to here are durable and acknowledged.
    durable_index: u64,
    /// The log's byte count when the newest snapshot began.
    pub(super) bytes_before: u64,
    /// The member has had peers.
    pub(super) is_clustered: bool,
    /// Something was corrupted since the last start.
    pub(super) was_corrupted: bool,
}

impl Disk {
    /// Recovers the disk's contents for a start.
    ///
    /// # Errors
    /// Recovery refuses the contents.
    pub(super) fn open(
        &mut self,
        mut voter: Voter,
        segment_bytes: u64,
        bug: Option<Bug>,
        random: &mut Random,
    ) -> Result<Opened, String> {
        if self.owner == Owner::default() {
            self.owner = owner(voter.id, voter.incarnation);
        }
        if bug != Some(Bug::InstallationForgotten) {
            self.finish_installation(voter.clone(), segment_bytes, random)?;
        }
        let behind = self.inform(&mut voter);
        let snapshots: Vec<Snapshot> = self.snapshots().collect();
        let (clustered, end) = (self.is_clustered, voter.commit);
        let (log, mut opened) =
            Log::open(&mut self.contents, voter, clustered, behind, segment_bytes)?;
        opened.snapshot = snapshots.last().cloned();
        if opened.replayed.reached.index < end {
            return Err(format!("the log ends before a snapshot that was completed at {end}"));
        }
        let damaged = opened.replayed.damaged.first().filter(|damage| damage.index <= end);
        if let Some(damage) = damaged {
            return Err(format!("{damage:?}: a snapshot that ends with {end} needs it"));
        }
        // A snapshot older than the start of the log is separated from it by a gap, so it cannot
        // serve history lookups.
        let cut_off = snapshots.iter().map(|one| one.layout.header.index);
        let cut_off: Vec<u64> = cut_off.filter(|index| *index < log.begins_after()).collect();
        cut_off.into_iter().for_each(|index| self.contents.delete_snapshot(index));
        self.log = Some(log);
        self.view = std::mem::take(&mut opened.entries);
        self.damaged = opened.replayed.damaged.iter().map(|damage| damage.index).collect();
        self.durable_index = opened.replayed.reached.index;
        self.bytes_before = 0;
        self.was_corrupted = false;
        self.note_kept();
        Ok(opened)
    }

    /// Adds the snapshots' memberships and commit index to `voter`. Returns the position after
    /// which the log is read.
    pub(super) fn inform(&self, voter: &mut Voter) -> Behind {
        let mut behind = Behind::default();
        for snapshot in self.snapshots() {
            let Header { index, term, revision, .. } = snapshot.layout.header;
            voter.memberships.push((index, membership_of(&snapshot)));
            voter.commit = snapshot.layout.footer.end.index;
            behind = Behind { index, term, revision };
        }
        behind
    }

    /// Submits a write.
    pub(super) fn submit(&mut self, write: LogWrite, random: &mut Random, bug: Option<Bug>) {
        let log = self.log.as_mut().expect("only a running member writes");
        let frames = log.append(&write, bug);
        log.submit(&mut self.contents, random);
        let LogWrite { number, entries, repairs, snapshot_parts: parts, .. } = write;
        let range = entries.first().zip(entries.last());
        let range = range.map(|(first, last)| (first.index, last.index));
        for entry in entries {
            self.is_clustered |= entry.kind == EntryKind::Membership;
            self.damaged.split_off(&entry.index);
            self.view.put(entry);
        }
        let write = InFlight { number, frames, entries: range, repairs, parts };
        self.in_flight.push_back(write);
        self.durable_index = self.durable_up_to(self.durable_index);
    }

    pub(super) fn is_idle(&self) -> bool {
        self.in_flight.is_empty()
    }

    /// Flushes the log if no write is in flight. Returns whether everything is durable.
    pub(super) fn settle(&mut self, random: &mut Random) -> bool {
        let Some(log) = &mut self.log else { return true };
        self.in_flight.is_empty() && !self.contents.full && log.settle(&mut self.contents, random)
    }

    pub(super) fn numbers_in_flight(&self) -> Vec<u64> {
        self.in_flight.iter().map(|write| write.number).collect()
    }

    /// Completes the oldest write, if there is space for it.
    pub(super) fn complete(&mut self, random: &mut Random) -> Progress {
        let (Some(log), Some(first)) = (&mut self.log, self.in_flight.front()) else {
            return Progress::Idle;
        };
        if !log.finish(first.frames, &mut self.contents, random) {
            return Progress::NoRoom;
        }
        let first = self.in_flight.pop_front().expect("just seen");
        for copy in first.repairs {
            log.repair(&copy, &mut self.contents, None);
            if self.damaged.remove(&copy.index) {
                self.view.repair(copy);
            }
        }
        first.parts.into_iter().for_each(|part| self.receive(part));
        if let Some((_, last)) = first.entries {
            self.durable_index = self.durable_up_to(last);
        }
        Progress::Done(first.number)
    }

    /// Simulates a power failure.
    pub(super) fn crash(&mut self, random: &mut Random, faults: &mut Faults, bug: Option<Bug>) {
        let Some(log) = self.log.take() else { return };
        let mut parts_done = true;
        for write in std::mem::take(&mut self.in_flight) {
            for copy in write.repairs {
                log.repair(&copy, &mut self.contents, Some(random.below(9)));
            }
            for part in write.parts {
                if parts_done {
                    let length = random.below(part.data.len() + 1);
                    parts_done = self.receive_torn(part, length);
                }
            }
        }
        let mut fates = report::Faults::default();
        self.contents.crash(random, &mut fates);
        faults.writes_lost += fates.lost;
        faults.writes_torn += fates.torn;
        faults.writes_late += fates.late;
        if bug == Some(Bug::TruncationLost) {
            log.forget_replacements(&mut self.contents);
        }
    }

    /// Corrupts durable data. Returns whether anything was corrupted.
    pub(super) fn strike(&mut self, random: &mut Random, faults: &mut Faults) -> bool {
        let mut kinds = report::Faults::default();
        // Recovery does not read entries that a snapshot covers.
        let after = self.kept.last().map_or(0, |newest| newest.index) + 1;
        corrupt(&mut self.contents, after, random, &mut kinds);
        faults.bits_flipped += kinds.log_bits;
        faults.misdirected += kinds.misdirected;
        self.was_corrupted |= kinds.log_bits + kinds.misdirected > 0;
        self.was_corrupted
    }

    /// A planted bug: a corrupt byte is accepted.
    pub(super) fn change_newest(&mut self, batches: &mut [RawBatch]) {
        let changes = |batch: &&mut RawBatch| batch.revision_after() > batch.revision_before();
        let Some(batch) = batches.iter_mut().rev().find(changes) else { return };
        let Some(entry) = self.view.get(batch.index()) else { return };
        let mut payload = entry.payload.to_vec();
        *payload.last_mut().expect("it holds a change") ^= 1;
        let changed = LogEntry { payload: payload.into(), ..entry.clone() };
        if let Ok(read) = RawBatch::of(&changed) {
            *batch = read;
            self.view.repair(changed);
        }
    }

    fn running(&self) -> &Log {
        self.log.as_ref().expect("its member runs")
    }

    pub(super) fn bytes_behind_snapshot(&self) -> u64 {
        self.running().bytes - self.bytes_before
    }

    pub(super) fn hard_state(&self) -> HardState {
        self.running().hard_state()
    }

    pub(super) fn durable_index(&self) -> u64 {
        self.durable_index
    }

    /// The durable index of a log that ends at `index`, given that in-flight writes may replace
    /// entries.
    fn durable_up_to(&self, index: u64) -> u64 {
        let replaced = self.in_flight.iter().filter_map(|write| write.entries);
        replaced.map(|(first, _)| first - 1).min().map_or(index, |before| before.min(index))
    }

    /// The log was restarted and ends with this entry.
    pub(super) fn note_installed(&mut self, index: u64) {
        self.durable_index = self.durable_index.max(index);
        self.note_kept();
    }

    pub(super) fn begins_after(&self) -> u64 {
        self.running().begins_after()
    }

    /// Releases whole segments up to an entry. Returns their number.
    pub(super) fn release(&mut self, index: u64, random: &mut Random) -> usize {
        let log = self.log.as_mut().expect("its member runs");
        let released = log.release(index, &mut self.contents, random);
        self.view.forget_before(log.begins_after() + 1);
        released
    }

    /// Whether the disk is full.
    pub(super) fn is_full(&self) -> bool {
        self.contents.full
    }

    pub(super) fn set_full(&mut self, full: bool) {
        self.contents.full = full;
    }

    /// Loses all contents.
    pub(super) fn lose(&mut self) {
        *self = Disk::default();
    }

    /// A copy of the disk of a stopped member.
    pub(super) fn copy(&self) -> Disk {
        assert!(self.log.is_none(), "its member is stopped");
        Disk {
            contents: self.contents.clone(),
            owner: self.owner,
            partial: self.partial.clone(),
            is_clustered: self.is_clustered,
            ..Disk::default()
        }
    }

    pub(super) fn damage(&self, index: u64) -> Option<Damage> {
        let entry = self.view.get(index).filter(|_| self.damaged.contains(&index))?;
        Some(Damage { index, term: entry.term, kind: entry.kind })
    }
}
