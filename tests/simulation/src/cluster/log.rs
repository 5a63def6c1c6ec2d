//! A member's log as bytes on a disk. The engine's [`Appender`] lays out the frames, in the order
//! in which its runtime writes them, and the engine's [`Replay`] reads them at a start.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use mainstay_engine::log::HardState;
use mainstay_engine::log::append::{Appender, EntryMeta, FrameMeta};
use mainstay_engine::log::frame::{FrameKind, HEADER_BYTES, frame_bytes, payload_crc, read_header};
use mainstay_engine::log::outline::read_start;
use mainstay_engine::log::raw::RawBatch;
use mainstay_engine::log::replay::{
    Behind, Commitment, EMPTY_BATCH, FramePosition, Reached, Replay, Replayed, Voter, entry_of,
};
use mainstay_engine::log::scan::{ScannedFrame, Scanner};
use mainstay_engine::log::segment::{FORMAT_VERSION, Restart, SegmentStart};
use mainstay_engine::sequencer::{LogEntry, LogWrite};
use mainstay_raft::{EntryKind, Membership};

use super::super::disk::{Disk, SegmentImage};
use super::super::log::{SALT, make_ready};
use super::super::random::Random;
use super::super::recovery::{Snapshot, prepare};
use super::Bug;
use super::entries::Entries;

/// Frames in flight at once.
const DEPTH: usize = 6;

/// A frame that has no position yet.
struct Waiting {
    meta: FrameMeta,
    payload: Bytes,
    promised: Option<HardState>,
}

struct InFlight {
    /// The disk's write number.
    write: u64,
    position: u64,
    /// The frame's number since the start; 0 for a segment's first frame.
    number: u64,
    place: FramePosition,
    promised: Option<HardState>,
}

pub(super) struct Log {
    appender: Appender,
    segment_bytes: u64,
    waiting: VecDeque<Waiting>,
    in_flight: VecDeque<InFlight>,
    /// Counts of frames since the start: appended, submitted, durable.
    appended: u64,
    placed: u64,
    durable: u64,
    durable_position: u64,
    /// The position of each entry.
    positions: BTreeMap<u64, FramePosition>,
    /// The live segments, each with the first index that it may hold.
    segments: VecDeque<(u64, u64)>,
    /// The newest appended hard state, and the newest durable one.
    promised: HardState,
    durable_hard_state: HardState,
    /// Bytes of entries that became durable since the start.
    pub(super) bytes: u64,
    /// The first segment since the start that replaced earlier entries.
    replaced_from: Option<u64>,
}

/// The result of recovery.
pub(super) struct Opened {
    pub(super) replayed: Replayed,
    /// The committed batches, in order.
    pub(super) batches: Vec<RawBatch>,
    pub(super) entries: Entries,
    /// The snapshot that the state starts from.
    pub(super) snapshot: Option<Snapshot>,
}

impl Log {
    /// Recovers the log and prepares it for appends. With `clustered`, corrupt entries can be
    /// repaired from peers.
    pub(super) fn open(
        disk: &mut Disk,
        voter: Voter,
        clustered: bool,
        behind: Behind,
        segment_bytes: u64,
    ) -> Result<(Log, Opened), String> {
        let (batches, replayed, begins_after) = replay(disk, voter, clustered, behind)?;
        if begins_after > behind.index {
            return Err(format!("the log begins after {begins_after}, the snapshot at {behind:?}"));
        }
        Log::resume(disk, (batches, replayed), behind, segment_bytes)
    }

    /// Like `open`, for a log that will be restarted and so need not continue any snapshot.
    pub(super) fn open_allowing_gap(
        disk: &mut Disk,
        voter: Voter,
        clustered: bool,
        behind: Behind,
        segment_bytes: u64,
    ) -> Result<(Log, Opened), String> {
        let (batches, replayed, _) = replay(disk, voter, clustered, behind)?;
        Log::resume(disk, (batches, replayed), behind, segment_bytes)
    }

    fn resume(
        disk: &mut Disk,
        (batches, replayed): (Vec<RawBatch>, Replayed),
        behind: Behind,
        segment_bytes: u64,
    ) -> Result<(Log, Opened), String> {
        let Found { entries, positions, segments, void } = find_all(disk, behind)?;
        void.into_iter().for_each(|segment| disk.remove_segment(segment));
        let capacity = prepare(disk, &replayed.end, None);
        let appender = Appender::new(SALT, &replayed.end, capacity, replayed.reached);
        let log = Log {
            appender: appender.with_terms(replayed.terms.clone()),
            segment_bytes,
            waiting: VecDeque::new(),
            in_flight: VecDeque::new(),
            appended: 0,
            placed: 0,
            durable: 0,
            durable_position: replayed.end.position,
            positions,
            segments,
            promised: replayed.hard_state,
            durable_hard_state: replayed.hard_state,
            bytes: 0,
            replaced_from: None,
        };
        Ok((log, Opened { replayed, batches, entries, snapshot: None }))
    }

    /// Appends a write. Returns the frame count that must be durable to acknowledge it.
    pub(super) fn append(&mut self, write: &LogWrite, bug: Option<Bug>) -> u64 {
        if let Some(mut state) = write.promised() {
            if bug == Some(Bug::VoteTwice) {
                state.vote = 0;
            }
            self.promise(state);
        }
        write.entries.iter().for_each(|entry| self.append_entry(entry));
        self.appended
    }

    fn promise(&mut self, state: HardState) {
        self.promised = state;
        let payload = Bytes::copy_from_slice(&state.encode());
        self.wait(FrameKind::HardState, payload, None, Some(state));
    }

    fn append_entry(&mut self, entry: &LogEntry) {
        let reached =
            Reached { index: entry.index, term: entry.term, revision: entry.revision_after };
        let meta = EntryMeta { revision_before: entry.revision_before, reached };
        let (kind, payload) = match entry.kind {
            EntryKind::Membership => (FrameKind::Membership, entry.payload.clone()),
            EntryKind::Normal => (FrameKind::Entry, content(entry)),
        };
        self.wait(kind, payload, Some(meta), None);
    }

    fn wait(
        &mut self,
        kind: FrameKind,
        payload: Bytes,
        entry: Option<EntryMeta>,
        promised: Option<HardState>,
    ) {
        let payload_length = payload.len() as u32;
        let meta = FrameMeta { kind, payload_length, payload_crc: payload_crc(&payload), entry };
        self.waiting.push_back(Waiting { meta, payload, promised });
        self.appended += 1;
    }

    /// Submits waiting frames, as far as queue depth and space allow.
    pub(super) fn submit(&mut self, disk: &mut Disk, random: &mut Random) {
        while self.in_flight.len() < DEPTH
            && let Some(first) = self.waiting.front()
        {
            let length = frame_bytes(first.meta.payload_length as usize) as u64;
            let replaced = first.meta.entry.filter(|entry| self.appender.replaces(entry));
            if self.appender.at_segment_start() {
                self.start_segment(replaced, disk);
            } else if self.appender.fits(length) && replaced.is_none() {
                let waiting = self.waiting.pop_front().expect("just seen");
                self.placed += 1;
                self.place(waiting, self.placed, disk);
            } else {
                let (next, size) = (self.appender.segment() + 1, self.segment_bytes);
                let Some(room) = make_ready(disk, next, length, size, random) else { return };
                self.appender.change_segment(room);
            }
        }
    }

    /// Writes a segment's first frame. If the segment replaces entries, it names the entry that it
    /// follows.
    fn start_segment(&mut self, replaced: Option<EntryMeta>, disk: &mut Disk) {
        let segment = self.appender.segment();
        if let Some(entry) = replaced {
            self.appender.begin_replacing(&entry);
            self.positions.split_off(&entry.reached.index);
            self.replaced_from.get_or_insert(segment);
        }
        let capacity = disk.segment(segment).expect("it was made ready").len() as u64;
        let payload = SegmentStart { format_version: FORMAT_VERSION, capacity }.encode();
        self.begin_segment(FrameKind::SegmentStart, &payload, None, disk);
    }

    fn begin_segment(
        &mut self,
        kind: FrameKind,
        payload: &[u8],
        entry: Option<EntryMeta>,
        disk: &mut Disk,
    ) {
        let payload_length = payload.len() as u32;
        let meta = FrameMeta { kind, payload_length, payload_crc: payload_crc(payload), entry };
        let payload = Bytes::copy_from_slice(payload);
        self.place(Waiting { meta, payload, promised: None }, 0, disk);
    }

    fn place(&mut self, waiting: Waiting, number: u64, disk: &mut Disk) {
        let Waiting { meta, payload, promised } = waiting;
        let mut frame = vec![0; frame_bytes(payload.len())];
        frame[HEADER_BYTES..][..payload.len()].copy_from_slice(&payload);
        let place = self.appender.place(&meta, self.durable_position, &mut frame);
        if place.kind.is_entry() {
            self.positions.insert(place.index, place);
        }
        if place.kind.begins_segment() {
            self.segments.push_back((place.segment, place.index + 1));
        }
        let write = disk.submit(place.segment, place.offset, frame);
        let position = self.appender.position();
        self.in_flight.push_back(InFlight { write, position, number, place, promised });
    }

    /// Completes writes until `frames` frames are durable. Returns false if the disk is full.
    pub(super) fn finish(&mut self, frames: u64, disk: &mut Disk, random: &mut Random) -> bool {
        while self.durable < frames {
            self.submit(disk, random);
            let Some(first) = self.in_flight.pop_front() else { return false };
            self.finish_one(&first, disk);
        }
        self.submit(disk, random);
        true
    }

    fn finish_one(&mut self, write: &InFlight, disk: &mut Disk) {
        disk.finish(write.write);
        self.durable_position = write.position;
        self.durable = self.durable.max(write.number);
        self.durable_hard_state = write.promised.unwrap_or(self.durable_hard_state);
        if write.place.kind.is_entry() {
            self.bytes += write.place.end - write.place.offset;
        }
    }

    /// Makes all appended frames durable. Returns false if the disk is full.
    pub(super) fn settle(&mut self, disk: &mut Disk, random: &mut Random) -> bool {
        self.finish(self.appended, disk, random)
    }

    /// The durable hard state.
    pub(super) fn hard_state(&self) -> HardState {
        self.durable_hard_state
    }

    /// The index before the first entry in the log.
    pub(super) fn begins_after(&self) -> u64 {
        self.segments.front().map_or(0, |(_, first)| first - 1)
    }

    /// Releases the segments that hold only entries up to `index`, after rewriting the hard state,
    /// which may be in one of them. Returns their number.
    pub(super) fn release(&mut self, index: u64, disk: &mut Disk, random: &mut Random) -> usize {
        let may_go = |second: &&(u64, u64)| second.1 <= index + 1;
        if self.segments.get(1).filter(may_go).is_none() {
            return 0;
        }
        self.promise(self.promised);
        if !self.settle(disk, random) {
            return 0;
        }
        let mut released = 0;
        while self.segments.get(1).filter(may_go).is_some() {
            let (segment, _) = self.segments.pop_front().expect("just seen");
            disk.remove_segment(segment);
            released += 1;
        }
        let begins_after = self.begins_after();
        self.positions.retain(|index, _| *index > begins_after);
        released
    }

    /// Restarts the log after a peer's snapshot and submits the entries that came with it.
    pub(super) fn restart(
        &mut self,
        reached: Reached,
        membership: Membership,
        entries: &[LogEntry],
        disk: &mut Disk,
        random: &mut Random,
    ) {
        assert!(self.waiting.is_empty() && self.in_flight.is_empty());
        if !self.appender.at_segment_start() {
            let next = self.appender.segment() + 1;
            let room =
                make_ready(disk, next, 0, self.segment_bytes, random).expect("there is room");
            self.appender.change_segment(room);
        }
        let segment = self.appender.segment();
        let capacity = disk.segment(segment).expect("it was made ready").len() as u64;
        let start = SegmentStart { format_version: FORMAT_VERSION, capacity };
        let payload = Restart { start, hard_state: self.promised, membership }.encode();
        let entry = EntryMeta { revision_before: reached.revision, reached };
        self.positions.clear();
        self.begin_segment(FrameKind::Restart, &payload, Some(entry), disk);
        entries.iter().for_each(|entry| self.append_entry(entry));
        let commit = entries.last().map_or(reached.index, |last| last.index);
        self.promise(HardState { commit, ..self.promised });
        self.submit(disk, random);
    }

    /// Overwrites a corrupt entry with a copy, wholly or only its first `sectors` sectors. Does
    /// nothing if the entry has been replaced.
    pub(super) fn repair(&self, copy: &LogEntry, disk: &mut Disk, sectors: Option<usize>) {
        let position =
            self.positions.get(&copy.index).filter(|position| position.term == copy.term);
        let Some(position) = position else { return };
        let segment = disk.segment(position.segment).expect("it holds entries");
        let mut frame = segment[position.offset as usize..position.end as usize].to_vec();
        let header =
            read_header(&frame, SALT, position.segment).expect("only its payload is damaged");
        let payload = match copy.kind {
            EntryKind::Membership => copy.payload.clone(),
            EntryKind::Normal => content(copy),
        };
        header.check_payload(&payload).expect("a copy of what was there");
        frame[HEADER_BYTES..][..payload.len()].copy_from_slice(&payload);
        let length = sectors.map_or(frame.len(), |sectors| (sectors * 512).min(frame.len()));
        disk.put(position.segment, position.offset as usize, &frame[..length]);
    }

    /// A planted bug: replacements are lost, and the replaced entries reappear.
    pub(super) fn forget_replacements(&self, disk: &mut Disk) {
        let Some(first) = self.replaced_from else { return };
        let gone: Vec<u64> = disk.segments().filter(|segment| *segment >= first).collect();
        gone.into_iter().for_each(|segment| disk.remove_segment(segment));
    }
}

/// The segments that recovery reads, starting with the one that holds the snapshot's last entry.
fn segments_to_read(disk: &Disk, behind: Behind) -> Result<Vec<SegmentImage<'_>>, String> {
    let mut images = disk.images();
    let mut first = images.len();
    while behind.index > 0 && first > 0 {
        first -= 1;
        let start = read_start(&images[first], SALT).map_err(|error| error.to_string())?;
        if start.is_some_and(|start| {
            let header = start.header;
            let restarts = header.kind == FrameKind::Restart && header.index == behind.index;
            header.index < behind.index || restarts
        }) {
            return Ok(images.split_off(first));
        }
    }
    Ok(images)
}

/// Returns the committed batches, the rest of the replay's result, and the index before the first
/// entry.
fn replay(
    disk: &Disk,
    voter: Voter,
    clustered: bool,
    behind: Behind,
) -> Result<(Vec<RawBatch>, Replayed, u64), String> {
    let commitment = Commitment::HardState(voter);
    let clustered = clustered || commitment.is_clustered();
    let images = segments_to_read(disk, behind)?;
    let scanner = Scanner::new(SALT, images, None).map_err(|error| error.to_string())?;
    let scanner = if clustered { scanner.tolerate_damage() } else { scanner };
    let mut replay = Replay::new(scanner, commitment).behind(behind);
    let mut batches = Vec::new();
    while let Some(batch) = replay.next_raw().map_err(|error| error.to_string())? {
        batches.push(batch);
    }
    let begins_after = replay.begins_after().map_or(0, |reached| reached.index);
    let mut replayed = replay.finish();
    if replayed.end.position == 0 {
        (replayed.reached.revision, replayed.applied.revision) = (1, 1);
    }
    Ok((batches, replayed, begins_after))
}

/// Everything found in the log.
#[derive(Default)]
struct Found {
    entries: Entries,
    positions: BTreeMap<u64, FramePosition>,
    segments: VecDeque<(u64, u64)>,
    /// Segments from before the log's restart.
    void: Vec<u64>,
}

fn find_all(disk: &Disk, behind: Behind) -> Result<Found, String> {
    let scanner = Scanner::new(SALT, disk.images(), None).map_err(|error| error.to_string())?;
    let mut scanner = scanner.tolerate_damage();
    let mut found = Found::default();
    while let Some(frame) = scanner.next_frame().map_err(|error| error.to_string())? {
        let (position, index) = (position_of(&frame), frame.header.index);
        if position.kind == FrameKind::Restart {
            (found.entries, found.positions) = (Entries::default(), BTreeMap::new());
            found.void.extend(found.segments.drain(..).map(|(segment, _)| segment));
        }
        if position.kind.begins_segment() {
            found.segments.push_back((position.segment, index + 1));
        }
        if position.kind.is_entry() {
            found.entries.put(entry_of(&frame.header, frame.payload.into()));
            found.positions.split_off(&index);
            found.positions.insert(index, position);
        }
        if frame.is_damaged && index <= behind.index {
            // The snapshot covers it; earlier history is lost.
            found.entries.forget_before(index + 1);
        }
    }
    Ok(found)
}

fn position_of(frame: &ScannedFrame) -> FramePosition {
    let header = &frame.header;
    FramePosition {
        kind: header.kind,
        segment: header.segment,
        offset: frame.offset,
        end: frame.offset + frame_bytes(header.payload_length as usize) as u64,
        index: header.index,
        term: header.term,
        revision_before: header.revision_before,
        revision_after: header.revision_after,
    }
}

/// An empty entry is logged as an empty batch.
fn content(entry: &LogEntry) -> Bytes {
    match entry.payload.is_empty() {
        true => Bytes::from_static(&EMPTY_BATCH),
        false => entry.payload.clone(),
    }
}
