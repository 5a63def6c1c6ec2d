//! The fuzz targets for log frames and packed segments.

use mainstay_engine::log::decode::{decode, decode_hard_state, visit_changes};
use mainstay_engine::log::encode::encode;
use mainstay_engine::log::frame::{
    BLOCK_BYTES, FrameHeader, FrameKind, HEADER_BYTES, payload_crc, read_header, seal,
};
use mainstay_engine::log::packed::Unpacked;
use mainstay_engine::log::segment::SegmentBytes;

const SALT: u64 = 7;
const SEGMENT: u64 = 1;

/// Decodes a frame, and an entry payload whose first two bytes give its revision range. All
/// decoders must agree on the changes, and the batch must round-trip.
pub fn log_frame(data: &[u8]) {
    if let Ok(found) = read_header(data, SALT, SEGMENT) {
        let _defect = found.check_payload(data.get(HEADER_BYTES..).unwrap_or_default());
    }
    let _defect = decode_hard_state(data);
    let Some((&[before, revisions], payload)) = data.split_first_chunk::<2>() else { return };
    let header = FrameHeader {
        kind: FrameKind::Entry,
        payload_length: payload.len() as u32,
        previous_crc: 0,
        segment: SEGMENT,
        position: 1,
        durable_position: 0,
        term: 1,
        index: 1,
        revision_before: i64::from(before),
        revision_after: i64::from(before) + i64::from(revisions),
    };
    // A sealed header is read as it was written.
    let mut frame = vec![0; HEADER_BYTES];
    let crc = seal(&header, payload_crc(payload), SALT, &mut frame);
    let read = read_header(&frame, SALT, SEGMENT).expect("it was sealed");
    assert_eq!((read.header, read.crc), (header, crc));
    read.check_payload(payload).expect("its own payload");

    let mut visited = Vec::new();
    let visit = visit_changes(header.revision_before, header.revision_after, payload, |change| {
        visited.push((change.key.to_vec(), change.revision));
    });
    let Ok(batch) = decode(&header, payload) else { return };
    visit.expect("it can be decoded");
    let changes = batch.effects().flat_map(|effect| &effect.changes);
    let changes: Vec<_> = changes
        .map(|change| (change.record.key().to_vec(), change.record.mod_revision()))
        .collect();
    assert!(changes.iter().all(|change| visited.contains(change)), "{changes:?} of {visited:?}");
    let encoded = encode(&batch).payload;
    let again = FrameHeader { payload_length: encoded.len() as u32, ..header };
    assert_eq!(decode(&again, &encoded).as_ref(), Ok(&batch));
}

struct Memory(Vec<u8>);

impl SegmentBytes for Memory {
    fn sequence(&self) -> u64 {
        SEGMENT
    }

    fn name(&self) -> String {
        "memory".to_owned()
    }

    fn length(&self) -> u64 {
        self.0.len() as u64
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> std::io::Result<()> {
        buffer.copy_from_slice(&self.0[offset as usize..][..buffer.len()]);
        Ok(())
    }
}

/// Reads a packed segment whose only piece is `data`, under a valid directory. Reading it in parts must give
/// the same as reading it at once.
pub fn packed_piece(data: &[u8]) {
    const CAPACITY: usize = 8 * BLOCK_BYTES;
    let pieces = [b"MSTYPACK", data].concat();
    // A row and the footer, as pairs of 32-bit numbers where the fields have that size.
    let words = [0, 8, pieces.len() as u64, SEGMENT, CAPACITY as u64, CAPACITY as u64, 0, 0, 0];
    let mut end = [words.map(u64::to_le_bytes).as_flattened(), &1_u32.to_le_bytes()].concat();
    let mut checksum = flate2::Crc::new();
    checksum.update(&end);
    end.extend(checksum.sum().to_le_bytes());
    let segment = Unpacked::open(Memory([pieces, end].concat())).expect("memory is readable");
    assert_eq!(segment.length(), CAPACITY as u64, "the directory is valid");
    let mut whole = vec![0; CAPACITY];
    segment.read(0, &mut whole).expect("memory is readable");
    for (number, expected) in whole.chunks(5000).enumerate() {
        let mut part = vec![1; expected.len()];
        segment.read(5000 * number as u64, &mut part).expect("memory is readable");
        assert!(part == expected, "part {number}");
        let _location = segment.locate((number * BLOCK_BYTES) as u64);
    }
}
