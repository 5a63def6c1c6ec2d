//! A member's disk: its log as bytes, and what is on its way there.
//!
//! What is believed of it, and so what a member among others has to live with, is what is believed of
//! any disk (`simulation::disk`): after a crash a write that was not reported may be there in whole, in part or
//! not at all, sector by sector, and a later one without an earlier one; what was reported is durable; a disk
//! may be slow, or have no room for the log to grow. And besides:
//!
//! * Term and vote, entries, and copies of damaged entries that are handed over together are reported together,
//!   when all of them are durable.
//! * A bit may flip, and a frame may be written where another one was. It happens to what a later frame proves
//!   to have been durable; the newest frames can't be told from ones that were never finished. A start
//!   notices: it has others mend the payload of an entry, and refuses everything else. Then, as when a disk
//!   is lost, its member comes back with an empty one.
//! * All that strikes fewer than half of the voters at a time, and only when the others have everything
//!   that was committed.

use std::collections::{BTreeSet, VecDeque};

use mainstay_engine::log::HardState;
use mainstay_engine::log::raw::RawBatch;
use mainstay_engine::log::replay::{Behind, Voter};
use mainstay_engine::sequencer::{LogEntry, LogWrite};
use mainstay_engine::snapshot::policy::Kept;
use mainstay_engine::snapshot::{Header, Owner};
use mainstay_raft::{self as raft, Damage, EntryKind, SnapshotPart};

use super::super::damage::strike;
use super::super::disk::Disk as Contents;
use super::super::random::Random;
use super::super::recovery::Snapshot;
use super::super::report;
use super::Bug;
use super::entries::Entries;
use super::log::{Log, Opened};
use super::report::Faults;
use super::stored::{membership_of, owner};

/// Handed over, and not reported.
struct InFlight {
    number: u64,
    /// Frames of the log that have to be durable for it.
    frames: u64,
    /// The first and the last entry in it.
    entries: Option<(u64, u64)>,
    repairs: Vec<LogEntry>,
    parts: Vec<SnapshotPart>,
}

/// How the oldest write got on.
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
    /// While its member runs.
    pub(super) log: Option<Log>,
    /// Durable, or on its way there: what the running member reads.
    pub(super) view: Entries,
    /// Of those the ones that it can't read.
    pub(super) damaged: BTreeSet<u64>,
    in_flight: VecDeque<InFlight>,
    /// Whose it is.
    pub(super) owner: Owner,
    pub(super) kept: Vec<Kept>,
    /// Of another member's snapshot, as far as it was received.
    pub(super) partial: Option<(raft::Snapshot, Vec<u8>)>,
    /// Everything up to here is durable, and reported.
    durable_index: u64,
    /// The log's when the newest snapshot began.
    pub(super) bytes_before: u64,
    /// There were other members.
    pub(super) has_company: bool,
    /// Something was damaged since the last start.
    pub(super) was_struck: bool,
}

impl Disk {
    /// A member starts with what is there.
    ///
    /// # Errors
    /// It refuses to.
    pub(super) fn open(
        &mut self,
        mut voter: Voter,
        segment_bytes: u64,
        bug: Option<Bug>,
        random: &mut Random,
    ) -> Result<Opened, String> {
        self.owner = owner(voter.id, voter.incarnation);
        if bug != Some(Bug::InstallationForgotten) {
            self.finish_installation(voter.clone(), segment_bytes, random)?;
        }
        let behind = self.inform(&mut voter);
        let snapshots: Vec<Snapshot> = self.snapshots().collect();
        let (company, end) = (self.has_company, voter.commit);
        let (log, mut opened) =
            Log::open(&mut self.contents, voter, company, behind, segment_bytes)?;
        opened.snapshot = snapshots.last().cloned();
        if opened.replayed.reached.index < end {
            return Err(format!("the log ends before a snapshot that was completed at {end}"));
        }
        let damaged = opened.replayed.damaged.first().filter(|damage| damage.index <= end);
        if let Some(damage) = damaged {
            return Err(format!("{damage:?}: a snapshot that ends with {end} needs it"));
        }
        // Between a snapshot from before the log's beginning and the log something is missing: nothing can be
        // looked up in it.
        let cut_off = snapshots.iter().map(|one| one.layout.header.index);
        let cut_off: Vec<u64> = cut_off.filter(|index| *index < log.begins_after()).collect();
        cut_off.into_iter().for_each(|index| self.contents.delete_snapshot(index));
        self.log = Some(log);
        self.view = std::mem::take(&mut opened.entries);
        self.damaged = opened.replayed.damaged.iter().map(|damage| damage.index).collect();
        self.durable_index = opened.replayed.reached.index;
        self.bytes_before = 0;
        self.was_struck = false;
        self.note_kept();
        Ok(opened)
    }

    /// Tells the log's owner what the snapshots know of it. Gives behind what the log is read.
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

    /// Hands a write over.
    pub(super) fn submit(&mut self, write: LogWrite, random: &mut Random, bug: Option<Bug>) {
        let log = self.log.as_mut().expect("only a running member writes");
        let frames = log.append(&write, bug);
        log.submit(&mut self.contents, random);
        let LogWrite { number, entries, repairs, snapshot_parts: parts, .. } = write;
        let range = entries.first().zip(entries.last());
        let range = range.map(|(first, last)| (first.index, last.index));
        for entry in entries {
            self.has_company |= entry.kind == EntryKind::Membership;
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

    /// Whether nothing at all is on its way.
    pub(super) fn settle(&mut self, random: &mut Random) -> bool {
        let Some(log) = &mut self.log else { return true };
        self.in_flight.is_empty() && !self.contents.full && log.settle(&mut self.contents, random)
    }

    pub(super) fn numbers_in_flight(&self) -> Vec<u64> {
        self.in_flight.iter().map(|write| write.number).collect()
    }

    /// The oldest write ends, if there is room for it.
    pub(super) fn complete(&mut self, random: &mut Random) -> Progress {
        let (Some(log), Some(first)) = (&mut self.log, self.in_flight.front()) else {
            return Progress::Idle;
        };
        if !log.finish(first.frames, &mut self.contents, random) {
            return Progress::NoRoom;
        }
        let first = self.in_flight.pop_front().expect("just seen");
        for copy in first.repairs {
            log.mend(&copy, &mut self.contents, None);
            if self.damaged.remove(&copy.index) {
                self.view.mend(copy);
            }
        }
        first.parts.into_iter().for_each(|part| self.receive(part));
        if let Some((_, last)) = first.entries {
            self.durable_index = self.durable_up_to(last);
        }
        Progress::Done(first.number)
    }

    /// The power goes.
    pub(super) fn crash(&mut self, random: &mut Random, faults: &mut Faults, bug: Option<Bug>) {
        let Some(log) = self.log.take() else { return };
        let mut parts_done = true;
        for write in std::mem::take(&mut self.in_flight) {
            for copy in write.repairs {
                log.mend(&copy, &mut self.contents, Some(random.below(9)));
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

    /// Something that was durable is another thing now. Gives whether there was anything.
    pub(super) fn strike(&mut self, random: &mut Random, faults: &mut Faults) -> bool {
        let mut kinds = report::Faults::default();
        // What a snapshot holds, too, is not looked at by a start.
        let after = self.kept.last().map_or(0, |newest| newest.index) + 1;
        strike(&mut self.contents, after, random, &mut kinds);
        faults.bits_flipped += kinds.log_bits;
        faults.misdirected += kinds.misdirected;
        self.was_struck |= kinds.log_bits + kinds.misdirected > 0;
        self.was_struck
    }

    /// A planted mistake: a changed byte passes for what was written.
    pub(super) fn change_newest(&mut self, batches: &mut [RawBatch]) {
        let changes = |batch: &&mut RawBatch| batch.revision_after() > batch.revision_before();
        let Some(batch) = batches.iter_mut().rev().find(changes) else { return };
        let Some(entry) = self.view.get(batch.index()) else { return };
        let mut payload = entry.payload.to_vec();
        *payload.last_mut().expect("it holds a change") ^= 1;
        let changed = LogEntry { payload: payload.into(), ..entry.clone() };
        if let Ok(read) = RawBatch::of(&changed) {
            *batch = read;
            self.view.mend(changed);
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

    /// What is durable of a log with entries up to `index`, some of which are to be replaced.
    fn durable_up_to(&self, index: u64) -> u64 {
        let replaced = self.in_flight.iter().filter_map(|write| write.entries);
        replaced.map(|(first, _)| first - 1).min().map_or(index, |before| before.min(index))
    }

    /// The log begins anew, and ends with this entry.
    pub(super) fn note_installed(&mut self, index: u64) {
        self.durable_index = self.durable_index.max(index);
        self.note_kept();
    }

    pub(super) fn begins_after(&self) -> u64 {
        self.running().begins_after()
    }

    /// Gives up the log up to an entry, as far as whole segments go. Gives how many did.
    pub(super) fn release(&mut self, index: u64, random: &mut Random) -> usize {
        let log = self.log.as_mut().expect("its member runs");
        let released = log.release(index, &mut self.contents, random);
        self.view.forget_before(log.begins_after() + 1);
        released
    }

    /// Whether the log finds no room to grow.
    pub(super) fn is_full(&self) -> bool {
        self.contents.full
    }

    pub(super) fn set_full(&mut self, full: bool) {
        self.contents.full = full;
    }

    /// Everything is gone.
    pub(super) fn lose(&mut self) {
        *self = Disk::default();
    }

    pub(super) fn damage(&self, index: u64) -> Option<Damage> {
        let entry = self.view.get(index).filter(|_| self.damaged.contains(&index))?;
        Some(Damage { index, term: entry.term, kind: entry.kind })
    }
}
