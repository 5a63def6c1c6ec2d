//! Interprets frames: yields committed batches, Raft's hard state and the uncommitted tail.

use std::collections::VecDeque;

use bytes::Bytes;
use mainstay_raft::{Damage, EntryKind, Membership};
use mainstay_runtime::memory::spill::Buffer;

use super::decode::decode_hard_state;
use super::encode::HardState;
use super::error::LogError;
use super::frame::{FrameHeader, FrameKind, frame_bytes};
use super::raw::RawBatch;
use super::scan::{BufferedFrame, CutTail, LogEnd, Scanner};
use super::segment::{Restart, SegmentBytes};
use super::terms::Terms;
use crate::effect::Batch;
use crate::limits;
use crate::record::Revision;
use crate::sequencer::LogEntry;

/// Which entries of the log count as committed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Commitment {
    /// All durable entries: the member has always been single-node.
    EveryEntry,
    /// Entries up to the newest hard state's commit index, or all of them while the member is the
    /// sole voter and nothing can overwrite them.
    HardState(Voter),
}

impl Commitment {
    /// Whether any known membership includes another member.
    pub(crate) fn is_clustered(&self) -> bool {
        match self {
            Commitment::EveryEntry => false,
            Commitment::HardState(voter) => {
                let others =
                    |(_, membership): &(u64, Membership)| membership.members() != [voter.id];
                voter.memberships.iter().any(others)
            }
        }
    }
}

/// The member that owns the log.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Voter {
    pub id: u64,
    /// The member's incarnation.
    pub incarnation: u64,
    /// Memberships known from other sources, by index. The first applies at the start of the log.
    /// Never empty.
    pub memberships: Vec<(u64, Membership)>,
    /// Everything up to here is known to be committed, except entries that the log overwrites.
    pub commit: u64,
}

impl Voter {
    /// The sole member of its cluster.
    #[cfg(test)]
    pub(crate) fn alone(id: u64) -> Voter {
        let memberships = vec![(0, Membership::of_voters(&[id]))];
        Voter { id, memberships, ..Voter::default() }
    }
}

/// A log position: index, term and revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct LogPosition {
    /// The index of the last entry; 0 if there is none.
    pub index: u64,
    pub term: u64,
    /// The store's revision after it.
    pub revision: Revision,
}

impl LogPosition {
    fn by(header: &FrameHeader) -> LogPosition {
        LogPosition { index: header.index, term: header.term, revision: header.revision_after }
    }
}

/// The result of replay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Replayed {
    pub hard_state: HardState,
    /// The last entry, committed or not.
    pub reached: LogPosition,
    /// The last committed entry with no damage before it. All entries up to it were yielded.
    pub applied: LogPosition,
    /// The position before the oldest entry read.
    pub begins_after: LogPosition,
    /// The entries after `applied`. Those in `damaged`, which include all beyond
    /// [`PENDING_BYTES`](limits::PENDING_BYTES), have no payload.
    pub pending: Vec<LogEntry>,
    /// The terms of all entries that were read.
    pub terms: Terms,
    /// The known memberships, each with the index from which it applies.
    pub memberships: Vec<(u64, Membership)>,
    /// Entries without their payload.
    pub damaged: Vec<Damage>,
    pub end: LogEnd,
    pub cut: Option<CutTail>,
}

/// A frame's position, for the history index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FramePosition {
    pub kind: FrameKind,
    pub segment: u64,
    pub offset: u64,
    /// The frame's end offset, including padding.
    pub end: u64,
    pub index: u64,
    pub term: u64,
    pub revision_before: Revision,
    pub revision_after: Revision,
}

impl FramePosition {
    /// The position of the frame that has this header and starts at `offset`.
    pub(crate) fn of(header: &FrameHeader, offset: u64) -> FramePosition {
        FramePosition {
            kind: header.kind,
            segment: header.segment,
            offset,
            end: offset + frame_bytes(header.payload_length as usize) as u64,
            index: header.index,
            term: header.term,
            revision_before: header.revision_before,
            revision_after: header.revision_after,
        }
    }
}

/// An entry that is durable and not known to be committed.
struct Pending {
    header: FrameHeader,
    content: Content,
}

enum Content {
    Batch(RawBatch),
    Membership(Vec<u8>),
    /// Damaged, or over the memory limit: it will be fetched from a peer.
    Absent,
}

/// Replays a log batch by batch, holding one frame and the uncommitted entries in memory.
pub struct Replay<S> {
    scanner: Scanner<S>,
    commitment: Commitment,
    hard_state: HardState,
    pending: VecDeque<Pending>,
    pending_bytes: usize,
    begins_after: Option<LogPosition>,
    snapshot_position: LogPosition,
    /// The first headers of the segments that are still to be read, if [`Voter::commit`] needs them.
    later_starts: Vec<FrameHeader>,
    /// A later segment overwrites the entries after this index that have been read so far.
    overwritten_after: u64,
    /// The snapshot does not match the log. Cleared if the mismatching entry is overwritten.
    snapshot_mismatch: Option<LogError>,
    /// The position of the newest entry.
    reached: LogPosition,
    applied: LogPosition,
    terms: Terms,
    /// The memberships from the log and those known beforehand.
    memberships: Vec<(u64, Membership)>,
    damaged: Vec<Damage>,
    positions: Vec<FramePosition>,
}

impl<S: SegmentBytes> Replay<S> {
    pub fn new(scanner: Scanner<S>, commitment: Commitment) -> Replay<S> {
        let memberships = match &commitment {
            Commitment::EveryEntry => Vec::new(),
            Commitment::HardState(voter) => voter.memberships.clone(),
        };
        assert!(memberships.is_sorted_by(|left, right| left.0 < right.0));
        Replay {
            scanner,
            commitment,
            hard_state: HardState::default(),
            pending: VecDeque::new(),
            pending_bytes: 0,
            begins_after: None,
            snapshot_position: LogPosition::default(),
            later_starts: Vec::new(),
            overwritten_after: u64::MAX,
            snapshot_mismatch: None,
            reached: LogPosition::default(),
            applied: LogPosition::default(),
            terms: Terms::default(),
            memberships,
            damaged: Vec::new(),
            positions: Vec::new(),
        }
    }

    /// Skips the entries that a snapshot covers.
    pub(crate) fn after_snapshot(self, snapshot_position: LogPosition) -> Replay<S> {
        Replay { snapshot_position, applied: snapshot_position, ..self }
    }

    /// The next committed batch, in order; `None` at the end.
    pub fn next_batch(&mut self) -> Result<Option<Batch>, LogError> {
        Ok(self.next_raw()?.map(|raw| raw.to_batch()))
    }

    /// Like [`next_batch`](Replay::next_batch), without copying out of the payload.
    pub(crate) fn next_raw(&mut self) -> Result<Option<RawBatch>, LogError> {
        loop {
            while let Some(first) = self.next_committed() {
                self.applied = LogPosition::by(&first.header);
                if let Content::Batch(batch) = first.content {
                    self.pending_bytes -= batch.bytes();
                    return Ok(Some(batch));
                }
            }
            match self.scanner.next_buffered()? {
                Some(frame) => self.take(frame)?,
                // The remaining segments were never part of the log.
                None if self.overwritten_after < u64::MAX => self.overwritten_after = u64::MAX,
                None => return self.snapshot_mismatch.take().map_or(Ok(None), Err),
            }
        }
    }

    fn next_committed(&mut self) -> Option<Pending> {
        let committed = match &self.commitment {
            Commitment::EveryEntry => u64::MAX,
            Commitment::HardState(voter) if self.is_sole_voter(voter) => u64::MAX,
            Commitment::HardState(voter) => {
                self.hard_state.commit.max(voter.commit.min(self.overwritten_after))
            }
        };
        self.pending.pop_front_if(|first| {
            first.header.index <= committed && !matches!(first.content, Content::Absent)
        })
    }

    /// Whether this member is the only one in the newest membership.
    fn is_sole_voter(&self, voter: &Voter) -> bool {
        self.memberships.last().is_some_and(|(_, membership)| {
            membership.members() == [voter.id]
                && !membership.is_joint()
                && membership.incarnation(voter.id) == voter.incarnation
        })
    }

    /// The position before the oldest entry; `None` until a frame has been read.
    pub(crate) fn begins_after(&self) -> Option<LogPosition> {
        self.begins_after
    }

    /// The position of the newest entry read, or the one before the oldest.
    pub(crate) fn reached(&self) -> LogPosition {
        self.reached
    }

    /// The index of the newest committed entry read.
    pub(crate) fn applied_index(&self) -> u64 {
        self.applied.index
    }

    /// Bytes read and total bytes.
    pub fn progress(&self) -> (u64, u64) {
        self.scanner.progress()
    }

    /// Takes the positions of the frames read since the last call, in log order.
    pub(crate) fn take_positions(&mut self) -> Vec<FramePosition> {
        std::mem::take(&mut self.positions)
    }

    /// The result, after [`next_batch`](Replay::next_batch) returned `None`.
    pub fn finish(self) -> Replayed {
        let pending = self.pending.into_iter().map(Pending::into_entry).collect();
        let HardState { term, vote, commit } = self.hard_state;
        let known = match &self.commitment {
            Commitment::EveryEntry => 0,
            Commitment::HardState(voter) => voter.commit,
        };
        let commit = commit.max(known).max(self.applied.index).min(self.reached.index);
        Replayed {
            hard_state: HardState { term, vote, commit },
            reached: self.reached,
            applied: self.applied,
            begins_after: self.begins_after.unwrap_or_default(),
            pending,
            terms: self.terms,
            memberships: self.memberships,
            damaged: self.damaged,
            end: self.scanner.end(),
            cut: self.scanner.cut().cloned(),
        }
    }

    fn take(&mut self, frame: BufferedFrame) -> Result<(), LogError> {
        let segment = frame.header.segment;
        let offset = frame.offset;
        self.positions.push(FramePosition::of(&frame.header, offset));
        if frame.header.kind.begins_segment() {
            self.find_overwritten(segment)?;
        }
        self.apply_frame(frame).map_err(|reason| inconsistent(segment, offset, reason))
    }

    /// Finds which entries up to the end of `segment` a later segment overwrites. A snapshot's end
    /// does not commit those: a new leader may have replaced them while the snapshot was taken.
    fn find_overwritten(&mut self, segment: u64) -> Result<(), LogError> {
        let Commitment::HardState(voter) = &self.commitment else { return Ok(()) };
        if self.begins_after.is_none() && voter.commit > self.snapshot_position.index {
            self.later_starts = self.scanner.later_starts()?;
        }
        self.later_starts.retain(|start| start.segment > segment);
        let indexes = self.later_starts.iter().map(|start| start.index);
        self.overwritten_after = indexes.min().unwrap_or(u64::MAX);
        Ok(())
    }

    fn apply_frame(&mut self, frame: BufferedFrame) -> Result<(), String> {
        let BufferedFrame { header, payload, offset, is_damaged } = frame;
        match header.kind {
            FrameKind::SegmentStart => self.begin_segment(&header, offset),
            FrameKind::Restart => {
                let restart = Restart::decode(&payload).ok_or("a restart frame without members")?;
                self.hard_state = restart.hard_state;
                self.restart(&header, restart.membership);
                self.check_snapshot_position(&header, offset);
                Ok(())
            }
            FrameKind::HardState => {
                let state = decode_hard_state(&payload).map_err(|error| error.to_string())?;
                self.hard_state = state;
                Ok(())
            }
            FrameKind::Entry | FrameKind::Membership => {
                if let Some(reason) = self.mismatch(&header) {
                    return Err(reason);
                }
                self.reached = LogPosition::by(&header);
                self.terms.push(header.term);
                if header.index <= self.snapshot_position.index {
                    self.note_membership(&header, &payload, is_damaged)?;
                    self.check_snapshot_position(&header, offset);
                    return Ok(());
                }
                self.note_damage(&header, is_damaged);
                self.note_membership(&header, &payload, is_damaged)?;
                self.queue_pending(header, payload, is_damaged)
            }
        }
    }

    /// Handles a segment start. It may rewind the log if a new leader overwrote the tail.
    fn begin_segment(&mut self, header: &FrameHeader, offset: u64) -> Result<(), String> {
        let begins_with = LogPosition::by(header);
        if self.begins_after.is_none() {
            self.begins_after = Some(begins_with);
            self.reached = begins_with;
            self.terms = Terms::new(header.index, header.term);
            if self.snapshot_position.index <= header.index {
                self.applied = begins_with;
            }
            self.check_snapshot_position(header, offset);
            return Ok(());
        }
        if begins_with.index < self.reached.index {
            self.truncate_to(begins_with)?;
        }
        let fits = begins_with.index == self.reached.index
            && begins_with.revision == self.reached.revision;
        if !fits {
            return Err(format!(
                "the segment starts after {begins_with:?}, but the log ends at {:?}",
                self.reached
            ));
        }
        Ok(())
    }

    /// Discards the entries after `to`.
    fn truncate_to(&mut self, to: LogPosition) -> Result<(), String> {
        let known = self.terms.at(to.index).filter(|&term| term == to.term);
        if self.commitment == Commitment::EveryEntry
            || to.index < self.applied.index
            || known.is_none()
        {
            return Err(format!(
                "entries after {to:?} are overwritten, although {:?} is committed",
                self.applied
            ));
        }
        while let Some(last) = self.pending.pop_back_if(|last| last.header.index > to.index) {
            self.pending_bytes -= last.bytes();
        }
        self.damaged.retain(|damage| damage.index <= to.index);
        self.memberships.retain(|(index, _)| *index <= to.index);
        if let Commitment::HardState(voter) = &self.commitment {
            let known = voter.memberships.iter().filter(|(index, _)| *index > to.index);
            self.memberships.extend(known.cloned());
        }
        self.terms.truncate(to.index);
        self.reached = to;
        if to.index < self.snapshot_position.index {
            self.snapshot_mismatch = None;
        }
        Ok(())
    }

    /// Handles a restart: a received snapshot replaced everything before it.
    fn restart(&mut self, header: &FrameHeader, membership: Membership) {
        let reached = LogPosition::by(header);
        self.pending.clear();
        self.pending_bytes = 0;
        self.damaged.clear();
        self.snapshot_mismatch = None;
        self.memberships.retain(|(index, _)| *index > header.index);
        self.memberships.insert(0, (header.index, membership));
        self.terms = Terms::new(reached.index, reached.term);
        self.begins_after = Some(reached);
        self.reached = reached;
        if self.snapshot_position.index < reached.index {
            self.applied = reached;
        }
    }

    fn note_damage(&mut self, header: &FrameHeader, is_damaged: bool) {
        if is_damaged {
            let kind = match header.kind {
                FrameKind::Membership => EntryKind::Membership,
                _ => EntryKind::Normal,
            };
            self.damaged.push(Damage { index: header.index, term: header.term, kind });
        }
    }

    fn note_membership(
        &mut self,
        header: &FrameHeader,
        payload: &[u8],
        is_damaged: bool,
    ) -> Result<(), String> {
        if header.kind != FrameKind::Membership || is_damaged {
            return Ok(());
        }
        let membership = Membership::decode(payload).ok_or("an invalid membership entry")?;
        // A membership known from a snapshot applied at that index but may originate earlier.
        let slot = self.memberships.partition_point(|(index, _)| *index < header.index);
        match self.memberships.get_mut(slot) {
            Some(known) if known.0 == header.index => known.1 = membership,
            _ => self.memberships.insert(slot, (header.index, membership)),
        }
        Ok(())
    }

    /// Queues an entry until it is committed.
    fn queue_pending(
        &mut self,
        header: FrameHeader,
        payload: Buffer,
        damaged: bool,
    ) -> Result<(), String> {
        let too_many = self.pending_bytes > limits::PENDING_BYTES;
        if too_many && !damaged {
            // Peers have it, so it need not stay in memory until it commits.
            self.note_damage(&header, true);
        }
        let content = if damaged || too_many {
            Content::Absent
        } else if header.kind == FrameKind::Membership {
            Content::Membership(payload.into())
        } else {
            let batch =
                RawBatch::read(header, payload.into()).map_err(|error| error.to_string())?;
            Content::Batch(batch)
        };
        let pending = Pending { header, content };
        self.pending_bytes += pending.bytes();
        self.pending.push_back(pending);
        Ok(())
    }

    /// Checks that the snapshot matches the log. The error is deferred, because the entry may be
    /// overwritten.
    fn check_snapshot_position(&mut self, header: &FrameHeader, offset: u64) {
        let found = LogPosition::by(header);
        if found.index == self.snapshot_position.index
            && found.index > 0
            && found != self.snapshot_position
        {
            let reason = format!(
                "the log has {found:?} where the snapshot starts at {:?}",
                self.snapshot_position
            );
            self.snapshot_mismatch = Some(inconsistent(header.segment, offset, reason));
        }
    }

    fn mismatch(&self, header: &FrameHeader) -> Option<String> {
        let index = header.index;
        let revision_before = header.revision_before;
        let expected = self.reached.index + 1;
        if index != expected {
            return Some(format!("found entry {index}, expected {expected}"));
        }
        if revision_before != self.reached.revision {
            return Some(format!(
                "entry {expected} follows revision {revision_before} and the log is at {}",
                self.reached.revision
            ));
        }
        if header.term < self.terms.last().1 {
            return Some(format!(
                "entry {expected} has term {} after term {}",
                header.term,
                self.terms.last().1
            ));
        }
        None
    }
}

impl Pending {
    fn bytes(&self) -> usize {
        match &self.content {
            Content::Batch(batch) => batch.bytes(),
            Content::Membership(_) | Content::Absent => 0,
        }
    }

    fn into_entry(self) -> LogEntry {
        let payload = match self.content {
            Content::Batch(batch) => batch.into_shared_payload(),
            Content::Membership(payload) => payload.into(),
            Content::Absent => Bytes::new(),
        };
        entry_of(&self.header, payload)
    }
}

/// Builds the entry of a frame.
pub(crate) fn entry_of(header: &FrameHeader, payload: Bytes) -> LogEntry {
    let is_membership = header.kind == FrameKind::Membership;
    let changes_nothing = header.revision_before == header.revision_after;
    // An empty batch encodes the no-op entry that starts a term.
    let is_empty = !is_membership && changes_nothing && payload[..] == EMPTY_BATCH;
    LogEntry {
        index: header.index,
        term: header.term,
        kind: if is_membership { EntryKind::Membership } else { EntryKind::Normal },
        revision_before: header.revision_before,
        revision_after: header.revision_after,
        payload: if is_empty { Bytes::new() } else { payload },
        staged: None,
    }
}

/// The payload of a frame without items.
pub(crate) const EMPTY_BATCH: [u8; 1] = [0];

fn inconsistent(segment: u64, offset: u64, reason: String) -> LogError {
    LogError::Inconsistent { file: super::segment::file_name(segment), offset, reason }
}
