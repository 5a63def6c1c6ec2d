//! A member's log as bytes on a disk. Frames have the places and headers that the engine's own [`Appender`]
//! gives them, in the order in which its runtime writes them; a start reads them with the engine's own
//! [`Replay`], and goes on where that says.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use mainstay_engine::log::HardState;
use mainstay_engine::log::append::{Appender, EntryMeta, FrameMeta};
use mainstay_engine::log::frame::{FrameKind, HEADER_BYTES, frame_bytes, payload_crc, read_header};
use mainstay_engine::log::outline::read_start;
use mainstay_engine::log::raw::RawBatch;
use mainstay_engine::log::replay::{
    Behind, Commitment, EMPTY_BATCH, Place, Reached, Replay, Replayed, Voter, entry_of,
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

/// A frame that has no place yet.
struct Waiting {
    meta: FrameMeta,
    payload: Bytes,
    promised: Option<HardState>,
}

struct InFlight {
    /// The disk's number.
    write: u64,
    position: u64,
    /// Counted from the start; 0 for the beginning of a segment.
    number: u64,
    place: Place,
    promised: Option<HardState>,
}

pub(super) struct Log {
    appender: Appender,
    segment_bytes: u64,
    waiting: VecDeque<Waiting>,
    in_flight: VecDeque<InFlight>,
    /// Frames since the start: appended, handed to the disk, durable.
    appended: u64,
    placed: u64,
    durable: u64,
    durable_position: u64,
    /// Of each entry.
    places: BTreeMap<u64, Place>,
    /// The segments that count, each with the first entry that may be in it.
    segments: VecDeque<(u64, u64)>,
    /// The newest that was appended, and that is durable.
    promised: HardState,
    durable_promise: HardState,
    /// Of entries that became durable since the start.
    pub(super) bytes: u64,
    /// The first segment since the start that took the place of what was before it.
    replaced_from: Option<u64>,
}

/// What a start finds.
pub(super) struct Opened {
    pub(super) replayed: Replayed,
    /// What is committed, in order.
    pub(super) batches: Vec<RawBatch>,
    pub(super) entries: Entries,
    /// What the state begins with.
    pub(super) snapshot: Option<Snapshot>,
}

impl Log {
    /// Reads what the disk holds and makes it ready for more. `company`: there are other members, or
    /// were, and they have what is damaged here.
    pub(super) fn open(
        disk: &mut Disk,
        voter: Voter,
        company: bool,
        behind: Behind,
        segment_bytes: u64,
    ) -> Result<(Log, Opened), String> {
        let (batches, replayed, begins_after) = replay(disk, voter, company, behind)?;
        if begins_after > behind.index {
            return Err(format!("the log begins after {begins_after}, the snapshot at {behind:?}"));
        }
        Log::go_on(disk, (batches, replayed), behind, segment_bytes)
    }

    /// Likewise, for a log that is to begin anew: it need not go on behind any snapshot.
    pub(super) fn open_whatever_is_missing(
        disk: &mut Disk,
        voter: Voter,
        company: bool,
        behind: Behind,
        segment_bytes: u64,
    ) -> Result<(Log, Opened), String> {
        let (batches, replayed, _) = replay(disk, voter, company, behind)?;
        Log::go_on(disk, (batches, replayed), behind, segment_bytes)
    }

    fn go_on(
        disk: &mut Disk,
        (batches, replayed): (Vec<RawBatch>, Replayed),
        behind: Behind,
        segment_bytes: u64,
    ) -> Result<(Log, Opened), String> {
        let Found { entries, places, segments, void } = find_all(disk, behind)?;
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
            places,
            segments,
            promised: replayed.hard_state,
            durable_promise: replayed.hard_state,
            bytes: 0,
            replaced_from: None,
        };
        Ok((log, Opened { replayed, batches, entries, snapshot: None }))
    }

    /// Appends what a write says. Gives how many frames have to be durable for it.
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

    /// Hands what waits to the disk, as far as it takes more and there is room.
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

    /// The first frame of a segment. One that replaces entries says behind which it goes on.
    fn start_segment(&mut self, replaced: Option<EntryMeta>, disk: &mut Disk) {
        let segment = self.appender.segment();
        if let Some(entry) = replaced {
            self.appender.begin_replacing(&entry);
            self.places.split_off(&entry.reached.index);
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
            self.places.insert(place.index, place);
        }
        if place.kind.begins_segment() {
            self.segments.push_back((place.segment, place.index + 1));
        }
        let write = disk.submit(place.segment, place.offset, frame);
        let position = self.appender.position();
        self.in_flight.push_back(InFlight { write, position, number, place, promised });
    }

    /// Lets writes end until so many frames are durable. Gives whether there was room for them.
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
        self.durable_promise = write.promised.unwrap_or(self.durable_promise);
        if write.place.kind.is_entry() {
            self.bytes += write.place.end - write.place.offset;
        }
    }

    /// Lets everything that was appended become durable. Gives whether there was room for it.
    pub(super) fn settle(&mut self, disk: &mut Disk, random: &mut Random) -> bool {
        self.finish(self.appended, disk, random)
    }

    /// What was promised durably.
    pub(super) fn hard_state(&self) -> HardState {
        self.durable_promise
    }

    /// The entry before the first one that is there.
    pub(super) fn begins_after(&self) -> u64 {
        self.segments.front().map_or(0, |(_, first)| first - 1)
    }

    /// Gives up the segments that hold nothing but entries up to `index`. What was promised is
    /// written again before: it may be in one of them. Gives how many there were.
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
        self.places.retain(|index, _| *index > begins_after);
        released
    }

    /// Begins anew behind a snapshot of another member, with entries that came with it. All of that is on its way then.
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
        self.places.clear();
        self.begin_segment(FrameKind::Restart, &payload, Some(entry), disk);
        entries.iter().for_each(|entry| self.append_entry(entry));
        let commit = entries.last().map_or(reached.index, |last| last.index);
        self.promise(HardState { commit, ..self.promised });
        self.submit(disk, random);
    }

    /// Puts a copy in the place of an entry that can't be read: all of it, or so many blocks of 512
    /// bytes. No effect when the entry is another one by now.
    pub(super) fn mend(&self, copy: &LogEntry, disk: &mut Disk, sectors: Option<usize>) {
        let place = self.places.get(&copy.index).filter(|place| place.term == copy.term);
        let Some(place) = place else { return };
        let segment = disk.segment(place.segment).expect("it holds entries");
        let mut frame = segment[place.offset as usize..place.end as usize].to_vec();
        let header = read_header(&frame, SALT, place.segment).expect("only its payload is damaged");
        let payload = match copy.kind {
            EntryKind::Membership => copy.payload.clone(),
            EntryKind::Normal => content(copy),
        };
        header.check_payload(&payload).expect("a copy of what was there");
        frame[HEADER_BYTES..][..payload.len()].copy_from_slice(&payload);
        let length = sectors.map_or(frame.len(), |sectors| (sectors * 512).min(frame.len()));
        disk.put(place.segment, place.offset as usize, &frame[..length]);
    }

    /// A planted mistake: what took the place of other entries is gone, and these are back.
    pub(super) fn forget_replacements(&self, disk: &mut Disk) {
        let Some(first) = self.replaced_from else { return };
        let gone: Vec<u64> = disk.segments().filter(|segment| *segment >= first).collect();
        gone.into_iter().for_each(|segment| disk.remove_segment(segment));
    }
}

/// The segments that a start reads: the last entry of its snapshot is in the first one, if it is there.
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

/// What is committed, in order, everything else that the log tells, and the entry before the first one in it.
fn replay(
    disk: &Disk,
    voter: Voter,
    company: bool,
    behind: Behind,
) -> Result<(Vec<RawBatch>, Replayed, u64), String> {
    let commitment = Commitment::HardState(voter);
    let company = company || commitment.has_company();
    let images = segments_to_read(disk, behind)?;
    let scanner = Scanner::new(SALT, images, None).map_err(|error| error.to_string())?;
    let scanner = if company { scanner.put_up_with_damage() } else { scanner };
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

/// All that is there.
#[derive(Default)]
struct Found {
    entries: Entries,
    places: BTreeMap<u64, Place>,
    segments: VecDeque<(u64, u64)>,
    /// Segments from before the log began anew.
    void: Vec<u64>,
}

fn find_all(disk: &Disk, behind: Behind) -> Result<Found, String> {
    let scanner = Scanner::new(SALT, disk.images(), None).map_err(|error| error.to_string())?;
    let mut scanner = scanner.put_up_with_damage();
    let mut found = Found::default();
    while let Some(frame) = scanner.next_frame().map_err(|error| error.to_string())? {
        let (place, index) = (place_of(&frame), frame.header.index);
        if place.kind == FrameKind::Restart {
            (found.entries, found.places) = (Entries::default(), BTreeMap::new());
            found.void.extend(found.segments.drain(..).map(|(segment, _)| segment));
        }
        if place.kind.begins_segment() {
            found.segments.push_back((place.segment, index + 1));
        }
        if place.kind.is_entry() {
            found.entries.put(entry_of(&frame.header, frame.payload.into()));
            found.places.split_off(&index);
            found.places.insert(index, place);
        }
        if frame.is_damaged && index <= behind.index {
            // The snapshot has it; of the history before nothing is known any more.
            found.entries.forget_before(index + 1);
        }
    }
    Ok(found)
}

fn place_of(frame: &ScannedFrame) -> Place {
    let header = &frame.header;
    Place {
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

/// What the log has of an entry without anything in it is a batch without anything in it.
fn content(entry: &LogEntry) -> Bytes {
    match entry.payload.is_empty() {
        true => Bytes::from_static(&EMPTY_BATCH),
        false => entry.payload.clone(),
    }
}
