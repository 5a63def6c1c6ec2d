//! In-memory crash tests. Every disk image that in-flight writes can leave must recover to a state
//! consistent with the acknowledgements, and damage to acknowledged frames must be reported.
//!
//! The model disk persists 512-byte sectors in any order. A completed write is whole; of an
//! in-flight write any subset of sectors may persist. Unwritten sectors keep their contents.

use std::assert_matches;
use std::collections::BTreeSet;
use std::io;

use mainstay_raft::Membership;

use super::append::{Appender, EntryMeta, FrameMeta};
use super::decode::decode_hard_state;
use super::encode::{HardState, encode};
use super::error::LogError;
use super::frame::{
    BLOCK_BYTES, FrameKind, HEADER_BYTES, SECTOR_BYTES, frame_bytes, payload_crc, read_header,
};
use super::replay::{Commitment, LogPosition, Replay, Voter};
use super::scan::{KnownEnd, LogEnd, Scanner};
use super::segment::{FORMAT_VERSION, Restart, SegmentBytes, SegmentStart, file_name};
use crate::effect::{Batch, Change, Effect, Item};
use crate::record::Record;

const SALT: u64 = 0x5a17;
const CAPACITY: usize = 12 * BLOCK_BYTES;
/// The number of segments, used or not.
const SEGMENTS: usize = 4;
/// Writes in flight at once.
const DEPTH: usize = 3;

struct Memory<'a> {
    sequence: u64,
    bytes: &'a [u8],
}

impl SegmentBytes for Memory<'_> {
    fn sequence(&self) -> u64 {
        self.sequence
    }

    fn name(&self) -> String {
        file_name(self.sequence)
    }

    fn length(&self) -> u64 {
        self.bytes.len() as u64
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        buffer.copy_from_slice(&self.bytes[offset as usize..][..buffer.len()]);
        Ok(())
    }
}

/// Segments 1, 2, ... as they are on the disk.
#[derive(Clone)]
struct Image(Vec<Vec<u8>>);

impl Image {
    /// Unused segments: zeros or, except for the first, recycled frames of older segments.
    fn unused(recycled: bool) -> Image {
        let mut segments = vec![vec![0; CAPACITY]; SEGMENTS];
        if recycled {
            for (number, segment) in segments.iter_mut().enumerate().skip(1) {
                let mut writer = Writer::new(true);
                writer.appender = Appender::new(
                    SALT,
                    &LogEnd { segment: number as u64 + 90, ..empty_end() },
                    CAPACITY as u64,
                    LogPosition::default(),
                );
                for size in [10, 5000, 100, 9000, 1] {
                    writer.append(size, 0);
                }
                for write in &writer.writes {
                    segment[write.offset..][..write.bytes.len()].copy_from_slice(&write.bytes);
                }
            }
        }
        Image(segments)
    }

    fn apply(&mut self, write: &Write, sectors: impl Fn(usize) -> bool) {
        let segment = &mut self.0[write.segment - 1];
        for (number, sector) in write.bytes.chunks(SECTOR_BYTES).enumerate() {
            if sectors(number) {
                let offset = write.offset + number * SECTOR_BYTES;
                segment[offset..offset + sector.len()].copy_from_slice(sector);
            }
        }
    }

    fn scanner(&self, known_end: Option<KnownEnd>) -> Scanner<Memory<'_>> {
        let numbered = (1..).zip(&self.0);
        let segments = numbered.map(|(sequence, bytes)| Memory { sequence, bytes });
        Scanner::new(SALT, segments.collect(), known_end).unwrap()
    }

    /// Scans the image, checks the frames against `writes` and returns the end of the log.
    fn recover(&self, writes: &[Write]) -> Result<LogEnd, LogError> {
        let mut scanner = self.scanner(None);
        let mut count = 0;
        while let Some(frame) = scanner.next_frame()? {
            let write = &writes[count];
            let frame_bytes = &write.bytes[HEADER_BYTES..][..frame.payload.len()];
            assert_eq!(frame.header.position, write.position, "not what was written");
            assert_eq!(frame.payload, frame_bytes, "not what was written");
            count += 1;
        }
        let end = scanner.end();
        assert_eq!(end.position as usize, count);
        Ok(end)
    }

    /// Zeroes the stale tail, as recovery does.
    fn tidy(&mut self, end: &LogEnd) {
        if end.segment > 0 {
            let current = &mut self.0[end.segment as usize - 1];
            current[end.offset as usize..][..end.stale_bytes as usize].fill(0);
        }
        if end.stale_segments {
            for segment in &mut self.0[end.segment as usize..] {
                segment.fill(0);
            }
        }
    }
}

fn empty_end() -> LogEnd {
    LogEnd { segment: 0, offset: 0, position: 0, crc: 0, stale_bytes: 0, stale_segments: false }
}

#[derive(Clone)]
struct Write {
    segment: usize,
    offset: usize,
    position: u64,
    durable_position: u64,
    bytes: Vec<u8>,
}

impl Write {
    fn sectors(&self) -> usize {
        self.bytes.len() / SECTOR_BYTES
    }
}

/// Builds frames as the WAL writer does and records them.
struct Writer {
    appender: Appender,
    index: u64,
    writes: Vec<Write>,
    /// All segments but the first have old frames.
    recycles: bool,
}

impl Writer {
    fn new(recycles: bool) -> Writer {
        let appender = Appender::new(SALT, &empty_end(), CAPACITY as u64, LogPosition::default());
        Writer { appender, index: 0, writes: Vec::new(), recycles }
    }

    fn segment_start(&self) -> SegmentStart {
        let was_zeroed = !self.recycles || self.appender.segment() == 1;
        SegmentStart { format_version: FORMAT_VERSION, capacity: CAPACITY as u64, was_zeroed }
    }

    /// Appends an entry of `size` bytes, and a segment start if needed, with the given durable
    /// position.
    fn append(&mut self, size: usize, durable_position: u64) {
        if !self.appender.at_segment_start() && !self.appender.fits(frame_bytes(size) as u64) {
            self.appender.change_segment(CAPACITY as u64);
        }
        if self.appender.at_segment_start() {
            let start = self.segment_start();
            self.place(FrameKind::SegmentStart, &start.encode(), None, durable_position);
        }
        let revision_before = self.index as i64 + 1;
        self.index += 1;
        let reached = LogPosition { index: self.index, term: 1, revision: revision_before + 1 };
        let payload: Vec<u8> = (0..size).map(|byte| (byte as u64 ^ self.index) as u8).collect();
        let entry = Some(EntryMeta { revision_before, reached });
        self.place(FrameKind::Entry, &payload, entry, durable_position);
    }

    /// Appends the entry after `reached`, which may overwrite an existing one.
    fn append_entry(&mut self, reached: &mut LogPosition, term: u64, size: usize) {
        let before = *reached;
        let index = before.index + 1;
        let revision = before.revision + 1;
        *reached = LogPosition { index, term, revision };
        let record = Record::new(b"key", &vec![term as u8; size], revision, revision, 1, 0);
        let changes = vec![Change { record, previous: None }];
        let batch = Batch {
            index,
            term,
            revision_before: before.revision,
            revision_after: revision,
            items: vec![Item::Effect(Effect { revision, changes })],
        };
        let payload = encode(&batch).payload;
        let entry = EntryMeta { revision_before: before.revision, reached: *reached };
        if self.appender.replaces(&entry) || !self.appender.fits(frame_bytes(payload.len()) as u64)
        {
            self.appender.change_segment(CAPACITY as u64);
        }
        if self.appender.at_segment_start() {
            if self.appender.replaces(&entry) {
                self.appender.begin_replacing(&entry);
            }
            let start = self.segment_start();
            self.place(FrameKind::SegmentStart, &start.encode(), None, 0);
        }
        self.place(FrameKind::Entry, &payload, Some(entry), 0);
    }

    fn append_membership(&mut self, reached: &mut LogPosition, voters: &[u64]) {
        let before = *reached;
        reached.index += 1;
        let entry = EntryMeta { revision_before: before.revision, reached: *reached };
        let payload = Membership::of_voters(voters).encode();
        self.place(FrameKind::Membership, &payload, Some(entry), 0);
    }

    fn append_hard_state(&mut self, state: HardState) {
        self.place(FrameKind::HardState, &state.encode(), None, 0);
    }

    fn restart(&mut self, reached: LogPosition, hard_state: HardState) {
        self.appender.change_segment(CAPACITY as u64);
        let start = self.segment_start();
        let membership = Membership::of_voters(&[1, 2, 3]);
        let payload = Restart { start, hard_state, membership }.encode();
        let entry = EntryMeta { revision_before: reached.revision, reached };
        // A restart is written with nothing in flight.
        let durable = self.appender.position();
        self.place(FrameKind::Restart, &payload, Some(entry), durable);
    }

    fn place(
        &mut self,
        kind: FrameKind,
        payload: &[u8],
        entry: Option<EntryMeta>,
        durable_position: u64,
    ) {
        // A segment start counts towards the depth too.
        let durable_position =
            durable_position.max((self.appender.position() + 1).saturating_sub(DEPTH as u64));
        let mut bytes = vec![0; frame_bytes(payload.len())];
        bytes[HEADER_BYTES..][..payload.len()].copy_from_slice(payload);
        let meta = FrameMeta {
            kind,
            payload_length: payload.len() as u32,
            payload_crc: payload_crc(payload),
            entry,
        };
        let location = self.appender.place(&meta, durable_position, &mut bytes);
        self.writes.push(Write {
            segment: location.segment as usize,
            offset: location.offset as usize,
            position: self.appender.position(),
            durable_position,
            bytes,
        });
    }
}

/// A log over two segments, with frames of one and of several blocks.
fn sample(recycles: bool) -> Vec<Write> {
    let mut writer = Writer::new(recycles);
    for size in [100, 9000, 700, 5000, 12_000, 30, 4016, 4017] {
        writer.append(size, 0);
    }
    assert_eq!(writer.writes.last().unwrap().segment, 2);
    writer.writes
}

/// The writes that may be in flight when those before `acknowledged` have been acknowledged.
fn in_flight(writes: &[Write], acknowledged: usize) -> &[Write] {
    let rest = &writes[acknowledged..];
    let count =
        rest.iter().take_while(|write| write.durable_position <= acknowledged as u64).count();
    &rest[..count]
}

/// A cluster member's writes: entries, overwrites, a membership change and a restart after a
/// snapshot.
fn sample_of_a_cluster(recycles: bool) -> Vec<Write> {
    let mut writer = Writer::new(recycles);
    let mut reached = LogPosition { index: 0, term: 0, revision: 0 };
    for size in [100, 5000, 300] {
        writer.append_entry(&mut reached, 1, size);
    }
    let common = reached;
    writer.append_hard_state(HardState { term: 1, vote: 2, commit: 2 });
    for size in [10, 4100] {
        writer.append_entry(&mut reached, 1, size);
    }
    writer.append_hard_state(HardState { term: 2, vote: 3, commit: 2 });
    reached = common;
    writer.append_entry(&mut reached, 2, 200);
    writer.append_membership(&mut reached, &[1, 2, 3, 4]);
    writer.append_entry(&mut reached, 2, 6000);
    let hard_state = HardState { term: 2, vote: 3, commit: 5 };
    writer.append_hard_state(hard_state);
    reached = LogPosition { index: 70, term: 5, revision: 900 };
    writer.restart(reached, hard_state);
    writer.append_entry(&mut reached, 5, 100);
    writer.append_entry(&mut reached, 5, 5000);
    writer.writes
}

/// Visits every possible crash image, with the writes, and the number of acknowledged and in-flight ones.
fn for_every_crash(
    sample: fn(bool) -> Vec<Write>,
    mut inspect: impl FnMut(&Image, &[Write], usize, usize),
) -> usize {
    let mut images = 0;
    for recycled in [false, true] {
        let writes = &sample(recycled);
        let mut acknowledged_image = Image::unused(recycled);
        for acknowledged in 0..=writes.len() {
            let unacknowledged = in_flight(writes, acknowledged);
            // Tear each in-flight write at each sector, keeping either part, with every subset of
            // the other writes.
            for torn in 0..unacknowledged.len() {
                for others in 0..1 << unacknowledged.len() {
                    for cut in 0..=unacknowledged[torn].sectors() {
                        for tail in [false, true] {
                            let mut image = acknowledged_image.clone();
                            for (number, write) in unacknowledged.iter().enumerate() {
                                image.apply(write, |sector| {
                                    if number == torn {
                                        (sector < cut) != tail
                                    } else {
                                        others & (1 << number) != 0
                                    }
                                });
                            }
                            inspect(&image, writes, acknowledged, unacknowledged.len());
                            images += 1;
                        }
                    }
                }
            }
            if let Some(write) = writes.get(acknowledged) {
                acknowledged_image.apply(write, |_| true);
            }
        }
    }
    images
}

#[test]
fn every_crash_recovers_to_what_the_acknowledgements_allow() {
    let images = for_every_crash(sample, check);
    assert!(images > 2000, "{images}");
}

/// The logical contents of a log.
#[derive(Debug, Default, PartialEq)]
struct Meaning {
    begins_after: u64,
    /// Index and term.
    entries: Vec<(u64, u64)>,
    hard_state: HardState,
    memberships: Vec<(u64, Membership)>,
}

fn meaning(writes: &[Write]) -> Meaning {
    let mut meaning =
        Meaning { memberships: vec![(0, Membership::of_voters(&[1, 2, 3]))], ..Meaning::default() };
    for write in writes {
        let header = read_header(&write.bytes, SALT, write.segment as u64).unwrap().header;
        let payload = &write.bytes[HEADER_BYTES..][..header.payload_length as usize];
        match header.kind {
            FrameKind::SegmentStart => {
                meaning.entries.retain(|&(index, _)| index <= header.index);
                meaning.memberships.retain(|&(index, _)| index <= header.index);
            }
            FrameKind::Entry => meaning.entries.push((header.index, header.term)),
            FrameKind::Membership => {
                meaning.entries.push((header.index, header.term));
                let membership = Membership::decode(payload).unwrap();
                meaning.memberships.push((header.index, membership));
            }
            FrameKind::HardState => meaning.hard_state = decode_hard_state(payload).unwrap(),
            FrameKind::Restart => {
                let restart = Restart::decode(payload).unwrap();
                meaning.begins_after = header.index;
                meaning.entries.clear();
                meaning.hard_state = restart.hard_state;
                meaning.memberships = vec![(header.index, restart.membership)];
            }
        }
    }
    meaning
}

#[test]
fn the_log_of_a_member_means_after_every_crash_what_was_written() {
    let writes = sample_of_a_cluster(true);
    let mut kinds: Vec<u8> = writes.iter().map(|write| write.bytes[16]).collect();
    kinds.sort_unstable();
    kinds.dedup();
    assert_eq!(kinds, [1, 2, 3, 4, 5], "every kind of frame");
    let voter = Voter { id: 1, memberships: meaning(&[]).memberships, ..Voter::default() };
    let mut prefixes = BTreeSet::new();
    let images =
        for_every_crash(sample_of_a_cluster, |image, writes, acknowledged, unacknowledged| {
            check(image, writes, acknowledged, unacknowledged);
            let commitment = Commitment::HardState(voter.clone());
            let mut replay = Replay::new(image.scanner(None), commitment);
            let mut applied = 0;
            while let Some(batch) = replay.next_raw().unwrap() {
                assert!(batch.index() > applied);
                applied = batch.index();
            }
            let replayed = replay.finish();
            let count = replayed.end.position as usize;
            let expected = meaning(&writes[..count]);
            prefixes.insert(count);
            let base = expected.begins_after;
            let terms = |upto: u64| -> Vec<(u64, u64)> {
                let known = (base + 1..=upto).map(|index| (index, replayed.terms.at(index)));
                known.map(|(index, term)| (index, term.expect("a term"))).collect()
            };
            let last = expected.entries.last().map_or(base, |last| last.0);
            assert_eq!(replayed.reached.index, last);
            assert_eq!(terms(last), expected.entries);
            assert_eq!(replayed.memberships, expected.memberships);
            let commit = expected.hard_state.commit.max(base).min(last);
            assert_eq!(replayed.hard_state, HardState { commit, ..expected.hard_state });
            assert_eq!(replayed.applied.index, commit);
            let pending: Vec<(u64, u64)> =
                replayed.pending.iter().map(|entry| (entry.index, entry.term)).collect();
            assert_eq!(pending[..], expected.entries[(commit - base) as usize..]);
        });
    assert_eq!(prefixes.len(), writes.len() + 1, "every prefix: {images} images");
}

fn check(image: &Image, writes: &[Write], acknowledged: usize, unacknowledged: usize) {
    let end = image.recover(writes).unwrap_or_else(|error| panic!("{acknowledged}: {error}"));
    let count = end.position as usize;
    assert!(count >= acknowledged, "lost an acknowledged write: {count} of {acknowledged}");
    assert!(count <= acknowledged + unacknowledged);
}

#[test]
fn a_flipped_bit_is_reported_at_its_place_also_in_the_last_frames() {
    let writes = sample(true);
    let mut whole = Image::unused(true);
    for write in &writes {
        whole.apply(write, |_| true);
    }
    let mut index = 0;
    for write in &writes {
        let payload = write.bytes[20..24].try_into().map(u32::from_le_bytes).unwrap() as usize;
        let step = if payload > 1000 { 61 } else { 1 };
        for byte in (0..HEADER_BYTES + payload).step_by(step) {
            let mut image = whole.clone();
            image.0[write.segment - 1][write.offset + byte] ^= 0x10;
            match image.recover(&writes) {
                Err(LogError::Corrupt { file, offset, expected_index, revision, .. }) => {
                    // A damaged first block is reported at the end of the previous segment.
                    let (expected_file, expected_offset) = match (write.segment, write.offset) {
                        (2, 0) => (1, end_of_segment(&writes, 1)),
                        position => position,
                    };
                    assert_eq!(file, file_name(expected_file as u64), "byte {byte}");
                    assert_eq!(offset as usize, expected_offset, "byte {byte}");
                    assert_eq!(expected_index, index + 1);
                    assert_eq!(revision, index as i64 + i64::from(index > 0));
                }
                other => panic!("position {}, byte {byte}: {other:?}", write.position),
            }
        }
        index += u64::from(write.bytes[16] == 2);
    }
}

#[test]
fn a_last_frame_with_any_changed_bytes_is_damage_where_its_old_contents_are_known() {
    for (size, recycles, is_noticed) in
        [(400, true, true), (9000, false, true), (9000, true, false)]
    {
        let mut writer = Writer::new(recycles);
        [40_000, 8000, size].into_iter().for_each(|size| writer.append(size, 0));
        let mut image = Image::unused(recycles);
        writer.writes.iter().for_each(|write| image.apply(write, |_| true));
        let last = writer.writes.last().unwrap();
        assert_eq!(last.segment, 2);
        image.0[1][last.offset + size..][..5].copy_from_slice(b"wrong");
        assert_eq!(image.recover(&writer.writes).is_err(), is_noticed, "{size} {recycles}");
    }
}

fn end_of_segment(writes: &[Write], segment: usize) -> usize {
    let last = writes.iter().rfind(|write| write.segment == segment).unwrap();
    last.offset + last.bytes.len()
}

#[test]
fn a_lost_or_misplaced_acknowledged_write_is_reported() {
    let writes = sample(true);
    let known_durable = writes.iter().map(|write| write.durable_position).max().unwrap() as usize;
    for recycled in [false, true] {
        for lost in 0..known_durable {
            let mut image = Image::unused(recycled);
            for (number, write) in writes.iter().enumerate() {
                image.apply(write, |_| number != lost);
            }
            let found = image.recover(&writes);
            assert!(matches!(found, Err(LogError::Corrupt { .. })), "{lost} {found:?}");
            // An intact frame from another position is detected too.
            let mut misplaced = writes[(lost + 1) % known_durable].clone();
            misplaced.segment = writes[lost].segment;
            misplaced.offset = writes[lost].offset;
            misplaced.bytes.truncate(writes[lost].bytes.len());
            image.apply(&misplaced, |_| true);
            let found = image.recover(&writes);
            assert!(matches!(found, Err(LogError::Corrupt { .. })), "{lost} {found:?}");
        }
    }
}

#[test]
fn a_missing_segment_is_reported() {
    let image = Image::unused(false);
    let memory = |sequence| Memory { sequence, bytes: &image.0[0] };
    let Err(error) = Scanner::new(SALT, vec![memory(4), memory(6)], None) else {
        panic!("accepted")
    };
    assert!(error.to_string().contains("lacks 0000000000000005.log"), "{error}");
    // An oldest segment without a first frame is damaged, unless it is segment 1.
    let mut scanner = Scanner::new(SALT, vec![memory(4)], None).unwrap();
    assert_matches!(scanner.next_frame(), Err(LogError::Corrupt { offset: 0, .. }));
}

#[test]
fn a_frame_that_followed_another_one_does_not_connect() {
    // Two continuations of one log, as a crash and a lost wipe would leave them: the third frame of
    // one and the fourth of the other, both intact and at the right offsets.
    let mut first = Writer::new(true);
    let mut second = Writer::new(true);
    for (size, other) in [(10, 10), (20, 21), (30, 30)] {
        first.append(size, 0);
        second.append(other, 0);
    }
    let mut image = Image::unused(false);
    for write in [&second.writes[0], &second.writes[1], &second.writes[2], &first.writes[3]] {
        image.apply(write, |_| true);
    }
    assert_eq!(first.writes[3].offset, second.writes[3].offset);
    assert_eq!(image.recover(&second.writes).unwrap().position, 3);
}

#[test]
fn a_noted_end_shows_damage_to_the_last_frame() {
    let writes = sample(true);
    let mut image = Image::unused(true);
    for write in &writes {
        image.apply(write, |_| true);
    }
    let whole = image.recover(&writes).unwrap();
    let known_end = Some(KnownEnd { position: whole.position, crc: whole.crc });
    let last = writes.last().unwrap();
    for (byte, damaged) in [(0, true), (100, true), (last.bytes.len() - 1, false)] {
        let mut image = image.clone();
        image.0[last.segment - 1][last.offset + byte] ^= 1;
        let mut scanner = image.scanner(known_end);
        let end = loop {
            match scanner.next_frame() {
                Ok(Some(_)) => {}
                other => break other,
            }
        };
        match end {
            Err(LogError::Corrupt { offset, .. }) => {
                assert!(damaged && offset as usize == last.offset)
            }
            other => assert!(!damaged && other == Ok(None), "{other:?}"),
        }
    }
}

/// A seeded xorshift generator.
struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 33) as usize % bound
    }
}

#[test]
fn crashes_one_after_another_never_lose_or_invent_anything() {
    for seed in 1..=200 {
        crash_repeatedly(seed);
    }
}

/// Runs a log through several crashes in which random sectors of in-flight writes persist.
fn crash_repeatedly(seed: u64) {
    let mut random = Random(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let recycles = random.below(2) == 0;
    let mut image = Image::unused(recycles);
    let mut writer = Writer::new(recycles);
    for _ in 0..4 {
        // Everything recovered counts as durable from here on.
        let recovered = writer.writes.len();
        let mut durable = recovered;
        for _ in 0..random.below(6) {
            let size = [20, 3000, 5000, 9000][random.below(4)];
            writer.append(size, durable as u64);
            let newest = writer.writes.last().unwrap().durable_position as usize;
            durable = durable.max(newest) + random.below(2);
            durable = durable.min(writer.writes.len());
        }
        let newest = writer.writes.iter().map(|write| write.durable_position).max().unwrap_or(0);
        let acknowledged = durable.max(newest as usize);
        for (number, write) in writer.writes.iter().enumerate().skip(recovered) {
            let kind = random.below(3);
            let mask = random.below(usize::MAX >> 33);
            image.apply(write, |sector| {
                number < acknowledged || kind == 1 || (kind == 2 && mask >> (sector % 31) & 1 == 1)
            });
        }
        let end =
            image.recover(&writer.writes).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        let count = end.position as usize;
        assert!(count >= acknowledged, "seed {seed}: lost an acknowledged write");
        image.tidy(&end);
        assert_eq!(image.recover(&writer.writes).unwrap().position, end.position, "seed {seed}");
        writer.writes.truncate(count);
        writer.index = writer.writes.iter().filter(|write| write.bytes[16] == 2).count() as u64;
        let reached =
            LogPosition { index: writer.index, term: 1, revision: writer.index as i64 + 1 };
        writer.appender = Appender::new(SALT, &end, CAPACITY as u64, reached);
        if writer.appender.segment() == 3 {
            return;
        }
    }
}
