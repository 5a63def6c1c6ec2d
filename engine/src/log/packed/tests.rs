//! Packed files read as the segments that they were made from, and damage to them is noticed.

use super::*;
use crate::log::append::{Appender, EntryMeta, FrameMeta};
use crate::log::frame::{FrameKind, frame_bytes, payload_crc};
use crate::log::replay::LogPosition;
use crate::log::scan::{LogEnd, Scanner};
use crate::log::segment::SegmentStart;
use crate::mvcc::tests::Random;

const SALT: u64 = 7;
const CAPACITY: u64 = 8 << 20;

struct Memory(Vec<u8>);

impl SegmentBytes for Memory {
    fn sequence(&self) -> u64 {
        1
    }

    fn name(&self) -> String {
        "memory".to_owned()
    }

    fn length(&self) -> u64 {
        self.0.len() as u64
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        buffer.copy_from_slice(&self.0[offset as usize..][..buffer.len()]);
        Ok(())
    }
}

/// A segment with entries of these payload lengths, and its packed form. Those of odd length are random.
fn segment(
    lengths: &[usize],
    history_end: Option<(u64, Revision)>,
    compresses: bool,
) -> (Vec<u8>, Vec<u8>) {
    let stale_bytes = 0;
    let stale_segments = false;
    let end = LogEnd { segment: 1, offset: 0, position: 0, crc: 0, stale_bytes, stale_segments };
    let mut appender = Appender::new(SALT, &end, CAPACITY, LogPosition::default());
    let mut plain = vec![0; CAPACITY as usize];
    let mut packed = Vec::new();
    let mut packer = Packer::new(&mut packed, compresses).unwrap();
    let start =
        SegmentStart { format_version: 1, capacity: CAPACITY, was_zeroed: false }.encode().to_vec();
    let mut random = Random(1);
    let mut byte =
        |length: usize, at| if length % 2 == 1 { random.below(256) } else { at } as u8 | 1;
    let entries = lengths.iter().map(|&length| (0..length).map(|at| byte(length, at)).collect());
    for (index, payload) in std::iter::once(start).chain(entries).enumerate() {
        let reached = LogPosition { index: index as u64, term: 1, revision: 0 };
        let meta = FrameMeta {
            kind: if index == 0 { FrameKind::SegmentStart } else { FrameKind::Entry },
            payload_length: payload.len() as u32,
            payload_crc: payload_crc(&payload),
            entry: (index > 0).then_some(EntryMeta { revision_before: 0, reached }),
        };
        let offset = appender.offset();
        let frame = &mut plain[offset as usize..][..frame_bytes(payload.len())];
        frame[HEADER_BYTES..][..payload.len()].copy_from_slice(&payload);
        appender.place(&meta, 0, frame);
        packer.add(offset, &frame[..HEADER_BYTES + payload.len()]).unwrap();
    }
    let end = appender.offset();
    let footer = Footer { sequence: 1, capacity: CAPACITY, end, history_end, ..Footer::default() };
    packer.finish(&footer).unwrap();
    (plain, packed)
}

#[test]
fn any_range_reads_as_it_did_before_packing() {
    for seed in 0..20 {
        let mut random = Random(seed);
        let length =
            |_| [0, 10, 4016, 4017, 16_300, 16_301, 70_000, 70_001, 300_000][random.below(9)];
        let lengths: Vec<usize> = (0..40).map(length).collect();
        let (plain, packed) = segment(&lengths, None, seed % 4 > 0);
        let unpacked = Unpacked::open(Memory(packed.clone())).unwrap();
        assert_eq!(unpacked.length(), CAPACITY);
        let used = unpacked.footer().unwrap().end as usize + BLOCK_BYTES;
        for _ in 0..50 {
            let offset = random.below(used);
            let mut read = vec![9; random.below(100_000)];
            unpacked.read(offset as u64, &mut read).unwrap();
            assert!(read == plain[offset..][..read.len()], "seed {seed}, offset {offset}");
        }
        let mut offset = BLOCK_BYTES;
        for length in lengths {
            let Location { header, compressed } = unpacked.locate(offset as u64).unwrap();
            let stored = header as usize;
            let bytes = HEADER_BYTES + if compressed.is_some() { 0 } else { length };
            assert!(packed[stored..][..bytes] == plain[offset..][..bytes], "seed {seed}");
            offset += frame_bytes(length);
        }
    }
}

#[test]
fn damage_to_any_byte_is_noticed() {
    let (plain, packed) = segment(&[3, 20], None, false);
    let (_, history) = segment(&[3, 20], Some((2, 0)), false);
    let used = 3 * BLOCK_BYTES;
    for (file, is_history) in [(packed, false), (history, true)] {
        for at in 0..file.len() {
            let mut damaged = file.clone();
            damaged[at] ^= 1 << (at % 8);
            let unpacked = Unpacked::open(Memory(damaged)).unwrap();
            let mut read = vec![0; used.min(unpacked.length() as usize)];
            let result = unpacked.read(0, &mut read);
            assert!(result.is_err() || read != plain[..used], "byte {at}");
            // A history file has no chain that would show a missing frame.
            let has_layout = unpacked.footer().is_some_and(|footer| footer.end > 0);
            assert_eq!(result.is_err(), is_history && has_layout, "byte {at}");
        }
    }
}

#[test]
fn damage_to_compressed_bytes_spares_all_headers_and_the_first_frame() {
    let (plain, packed) = segment(&[2000; 3], None, true);
    let used = 4 * BLOCK_BYTES;
    assert!(packed.len() < 1500);
    let location = Unpacked::open(Memory(packed.clone())).unwrap().locate(BLOCK_BYTES as u64);
    let compressed = location.unwrap().compressed.unwrap();
    for at in 0..packed.len() {
        let mut damaged = packed.clone();
        damaged[at] ^= 1 << (at % 8);
        let unpacked = Unpacked::open(Memory(damaged)).unwrap();
        let mut read = vec![0; used.min(unpacked.length() as usize)];
        unpacked.read(0, &mut read).unwrap();
        if compressed.contains(&(at as u64)) {
            assert!(read[..BLOCK_BYTES] == plain[..BLOCK_BYTES], "byte {at}");
            let mut frames = read.chunks(BLOCK_BYTES).zip(plain.chunks(BLOCK_BYTES));
            assert!(frames.all(|(one, other)| one[..HEADER_BYTES] == other[..HEADER_BYTES]));
        }
    }
}

#[test]
fn a_piece_cannot_expand_past_its_stated_size_or_the_limit() {
    let (_, packed) = segment(&[100_000], None, true);
    let with_size = |bytes: usize| {
        let mut piece = packed[MAGIC.len()..].to_vec();
        piece[8..12].copy_from_slice(&(bytes as u32).to_le_bytes());
        CompressedPiece::decode(&piece).map(|parts| parts.expand(&piece).len())
    };
    assert_eq!([1000, COMPRESSED_BYTES_MAX + 1].map(with_size), [Some(1000), None]);
}

#[test]
fn reads_that_end_with_their_pieces_expand_each_once() {
    let (_, packed) = segment(&[20_000; 100], None, true);
    let unpacked = Unpacked::open(Memory(packed)).unwrap();
    let mut ends = vec![0];
    while let Some(end) = ends.last().filter(|end| **end < unpacked.footer().unwrap().end) {
        ends.push(unpacked.piece_end(end + BLOCK_BYTES as u64));
    }
    assert_eq!(ends.len() - 1, 100_usize.div_ceil(13));
}

#[test]
fn log_cannot_end_in_a_packed_segment() {
    let unpacked = Unpacked::open(Memory(segment(&[3], None, false).1)).unwrap();
    let mut scanner = Scanner::new(SALT, vec![unpacked], None).unwrap();
    assert!(scanner.next_frame().unwrap().is_some());
    assert!(scanner.next_frame().unwrap().is_some());
    let error = scanner.next_frame().unwrap_err().to_string();
    assert!(error.contains("damaged") && error.contains("packed"), "{error}");
}
