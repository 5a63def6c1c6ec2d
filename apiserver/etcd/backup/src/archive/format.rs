//! The bytes of an archive's files, without I/O. `docs/internals/storage-format.md` describes their
//! use.
//!
//! Numbers are little endian, and times are milliseconds since 1970 (i64). Each header ends with a
//! CRC-32 of its other bytes. A *point* is the position after an entry: index u64, term u64,
//! revision i64, the CRC-32 of the entry's payload in the WAL, and a time before which no later
//! entry was committed.
//!
//! * **Segment header:** `MSTYARCH`, format u32, cluster id u64, and the point before its first
//!   entry. Blocks follow it.
//! * **Block header:** the previous header's CRC, the length u32 and CRC-32 of its entries, the
//!   point after them, and the earliest and the latest time of their commits. A block without
//!   entries only advances the time.
//! * **Entry:** the revision after it i64, length u32, and its items as in the WAL, without
//!   documents other than users and roles.
//! * **Base file:** `MSTYBASE`, format u32, index and revision when the backup began, the revision
//!   of its keys, and index, revision and time when it had read everything.

use bytes::{Buf, BufMut, Bytes};
use mainstay_bbolt::etcd::document;
use mainstay_engine::Revision;
use mainstay_engine::effect::{Batch, Control, Item};
use mainstay_engine::log::EntryKind;
use mainstay_engine::log::decode::DecodeError;
use mainstay_engine::log::encode::encode;
use mainstay_engine::log::frame::payload_crc as crc;
use mainstay_engine::log::raw::RawBatch;
use mainstay_engine::sequencer::LogEntry;
use mainstay_runtime::memory::spill::Buffer;

/// The format number, which follows the magic in every file.
pub(crate) const NUMBER: u32 = 1;

const SEGMENT_MAGIC: &[u8; 8] = b"MSTYARCH";
const BASE_MAGIC: &[u8; 8] = b"MSTYBASE";

const PREFIX_BYTES: usize = 12;
const CRC_BYTES: usize = 4;
const POINT_BYTES: usize = 36;
const ENTRY_HEADER_BYTES: usize = 12;
const BASE_BYTES: usize = PREFIX_BYTES + 48 + CRC_BYTES;
pub const SEGMENT_HEADER_BYTES: usize = PREFIX_BYTES + 8 + POINT_BYTES + CRC_BYTES;
pub const BLOCK_HEADER_BYTES: usize = 12 + POINT_BYTES + 16 + CRC_BYTES;

/// Why bytes are rejected.
#[derive(Debug, PartialEq, Eq)]
pub enum Defect {
    Format(u32),
    Damaged(String),
}

pub fn damaged(reason: &str) -> Defect {
    Defect::Damaged(reason.to_owned())
}

/// The position after a WAL entry. Times are milliseconds since the Unix epoch.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Point {
    pub index: u64,
    pub term: u64,
    pub revision: Revision,
    /// Of the entry's payload in the WAL; it tells two histories of one cluster id apart.
    pub entry_crc: u32,
    /// No later entry was committed before this time.
    pub complete_ms: i64,
}

impl Point {
    pub fn after(entry: &LogEntry, complete_ms: i64) -> Point {
        let index = entry.index;
        let term = entry.term;
        let revision = entry.revision_after;
        Point { index, term, revision, entry_crc: crc(&entry.payload), complete_ms }
    }

    pub(crate) fn is_same_entry(self, other: Point) -> bool {
        Point { complete_ms: other.complete_ms, ..self } == other
    }

    /// Whether the two have different entries at one index, and so cannot be of one log.
    pub fn contradicts(self, other: Point) -> bool {
        // The checksum is 0 for an entry that came with a snapshot.
        let has_sums = self.entry_crc != 0 && other.entry_crc != 0;
        self.index == other.index
            && ((self.term, self.revision) != (other.term, other.revision)
                || (has_sums && self.entry_crc != other.entry_crc))
    }

    fn put(&self, out: &mut Vec<u8>) {
        out.put_u64_le(self.index);
        out.put_u64_le(self.term);
        out.put_i64_le(self.revision);
        out.put_u32_le(self.entry_crc);
        out.put_i64_le(self.complete_ms);
    }

    fn get(fields: &mut &[u8]) -> Point {
        Point {
            index: fields.get_u64_le(),
            term: fields.get_u64_le(),
            revision: fields.get_i64_le(),
            entry_crc: fields.get_u32_le(),
            complete_ms: fields.get_i64_le(),
        }
    }
}

/// Appends the checksum of the bytes from `start` on, and returns it.
fn seal(out: &mut Vec<u8>, start: usize) -> u32 {
    let sum = crc(&out[start..]);
    out.put_u32_le(sum);
    sum
}

/// The fields and the checksum of a header of `length` bytes.
fn unseal(bytes: &[u8], length: usize) -> Result<(&[u8], u32), Defect> {
    match bytes.split_last_chunk().filter(|_| bytes.len() == length) {
        Some((fields, sum)) if crc(fields) == u32::from_le_bytes(*sum) => Ok((fields, crc(fields))),
        Some(_) => Err(damaged("a header's checksum does not match")),
        None => Err(damaged("the header has the wrong length")),
    }
}

fn begin_file(magic: &[u8; 8]) -> Vec<u8> {
    [&magic[..], &NUMBER.to_le_bytes()].concat()
}

/// Like [`unseal`], for the header of a file. Another format may have another length.
fn open_file<'a>(
    bytes: &'a [u8],
    magic: &[u8; 8],
    length: usize,
) -> Result<(&'a [u8], u32), Defect> {
    match bytes.strip_prefix(magic).and_then(<[u8]>::first_chunk).copied().map(u32::from_le_bytes) {
        None => Err(damaged("it does not start as a file of an archive")),
        Some(NUMBER) => unseal(bytes, length).map(|(fields, sum)| (&fields[PREFIX_BYTES..], sum)),
        Some(number) => Err(Defect::Format(number)),
    }
}

/// What a segment begins with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SegmentHeader {
    pub cluster_id: u64,
    pub start: Point,
}

impl SegmentHeader {
    /// The bytes and their checksum.
    pub fn encode(&self) -> (Vec<u8>, u32) {
        let mut out = begin_file(SEGMENT_MAGIC);
        out.put_u64_le(self.cluster_id);
        self.start.put(&mut out);
        let sum = seal(&mut out, 0);
        (out, sum)
    }

    pub fn decode(bytes: &[u8]) -> Result<(SegmentHeader, u32), Defect> {
        let (mut fields, sum) = open_file(bytes, SEGMENT_MAGIC, SEGMENT_HEADER_BYTES)?;
        Ok((SegmentHeader { cluster_id: fields.get_u64_le(), start: Point::get(&mut fields) }, sum))
    }
}

/// The interval in which entries were committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Window {
    pub earliest_ms: i64,
    pub latest_ms: i64,
}

/// What precedes the entries of one [`Window`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct BlockHeader {
    /// The checksum of the previous header.
    pub(crate) previous_crc: u32,
    pub(crate) payload_length: u32,
    payload_crc: u32,
    pub end: Point,
    pub window: Window,
}

impl BlockHeader {
    pub(crate) fn decode(bytes: &[u8]) -> Result<(BlockHeader, u32), Defect> {
        let (mut fields, sum) = unseal(bytes, BLOCK_HEADER_BYTES)?;
        let header = BlockHeader {
            previous_crc: fields.get_u32_le(),
            payload_length: fields.get_u32_le(),
            payload_crc: fields.get_u32_le(),
            end: Point::get(&mut fields),
            window: Window { earliest_ms: fields.get_i64_le(), latest_ms: fields.get_i64_le() },
        };
        Ok((header, sum))
    }

    /// Decodes the payload of this block, which follows `start`.
    pub(crate) fn batches(&self, start: Point, mut payload: Bytes) -> Result<Vec<Batch>, Defect> {
        if crc(&payload) != self.payload_crc {
            return Err(damaged("the checksum of a block's entries does not match"));
        }
        let mut index = start.index;
        let mut revision = start.revision;
        let mut batches = Vec::new();
        while payload.len() >= ENTRY_HEADER_BYTES {
            let revision_after = payload.get_i64_le();
            let length = payload.get_u32_le() as usize;
            if length > payload.len() {
                return Err(damaged("an entry extends past its block"));
            }
            let entry = LogEntry {
                index: index.wrapping_add(1),
                term: self.end.term,
                kind: EntryKind::Normal,
                revision_before: revision,
                revision_after,
                payload: payload.split_to(length),
                staged: None,
            };
            batches.push(entry.batch().map_err(|error| Defect::Damaged(error.to_string()))?);
            index = entry.index;
            revision = revision_after;
        }
        if payload.is_empty() && (index, revision) == (self.end.index, self.end.revision) {
            Ok(batches)
        } else {
            Err(damaged("a block's entries do not end where its header says"))
        }
    }
}

/// An index that a damaged segment had reached, by its last intact block header and the entries behind
/// the next one. The segment begins after `start`.
pub fn last_index_in(segment: &[u8], start: u64) -> u64 {
    let mut headers = segment.windows(BLOCK_HEADER_BYTES).enumerate().rev();
    let intact = headers.find_map(|(offset, bytes)| {
        let (header, _) = BlockHeader::decode(bytes).ok()?;
        Some((header.end.index, offset + BLOCK_HEADER_BYTES + header.payload_length as usize))
    });
    let (index, end) = intact.unwrap_or((start, SEGMENT_HEADER_BYTES));
    let mut rest = segment.get(end + BLOCK_HEADER_BYTES..).unwrap_or_default();
    let has_more = intact.is_none() || !rest.is_empty();
    let mut entries = 0_u64;
    while let (Ok(1..), Ok(length)) = (rest.try_get_i64_le(), rest.try_get_u32_le()) {
        rest = rest.get(length as usize..).unwrap_or_default();
        entries += 1;
    }
    index.saturating_add(entries.max(has_more.into()))
}

/// Appends a block of `entries`, which end at `end`. Returns the checksum of its header.
pub fn put_block(
    out: &mut Buffer,
    previous_crc: u32,
    entries: &[LogEntry],
    end: Point,
    window: Window,
) -> Result<u32, DecodeError> {
    let mut pieces = Vec::new();
    for entry in entries {
        let items = archived_items(entry)?;
        let mut prefix = Vec::new();
        prefix.put_i64_le(entry.revision_after);
        prefix.put_u32_le(length(items.len()));
        pieces.extend([prefix.into(), items]);
    }
    let payload_bytes = pieces.iter().map(Bytes::len).sum();
    let mut payload_crc = crc32fast::Hasher::new();
    pieces.iter().for_each(|piece| payload_crc.update(piece));
    let mut header = Vec::new();
    header.put_u32_le(previous_crc);
    header.put_u32_le(length(payload_bytes));
    header.put_u32_le(payload_crc.finalize());
    end.put(&mut header);
    header.put_i64_le(window.earliest_ms);
    header.put_i64_le(window.latest_ms);
    let sum = seal(&mut header, 0);
    out.reserve(header.len() + payload_bytes);
    out.extend_from_slice(&header);
    pieces.iter().for_each(|piece| out.extend_from_slice(piece));
    Ok(sum)
}

fn length(bytes: usize) -> u32 {
    bytes.try_into().expect("one read of the WAL returns at most 3 GiB")
}

/// An entry's items without the documents that a backup lacks. Those describe the members, and hold
/// the certificate authority's key and the secret of tokens.
fn archived_items(entry: &LogEntry) -> Result<Bytes, DecodeError> {
    let is_left_out = |control: &Control| matches!(control, Control::Document { name, .. } if name != document::NAME);
    // Decoding a large deletion would copy all its keys.
    let raw = RawBatch::of(entry)?;
    if raw.hashes().next().is_none() && raw.controls().all(is_left_out) {
        return Ok(Bytes::new());
    }
    if !raw.controls().any(is_left_out) {
        return Ok(entry.payload.clone());
    }
    let mut batch = raw.to_batch();
    batch.items.retain(|item| !matches!(item, Item::Control(control) if is_left_out(control)));
    Ok(encode(&batch).payload.into())
}

/// Where a backup lies in an archive. A backup reads its keys at one revision, and its leases and
/// users at some point between `start_index` and `end_index`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Base {
    pub start_index: u64,
    pub start_revision: Revision,
    /// That of the backup's keys.
    pub revision: Revision,
    pub end_index: u64,
    pub end_revision: Revision,
    /// When the backup had read everything.
    pub time_ms: i64,
}

impl Base {
    pub fn encode(&self) -> Vec<u8> {
        let mut out = begin_file(BASE_MAGIC);
        out.put_u64_le(self.start_index);
        out.put_i64_le(self.start_revision);
        out.put_i64_le(self.revision);
        out.put_u64_le(self.end_index);
        out.put_i64_le(self.end_revision);
        out.put_i64_le(self.time_ms);
        seal(&mut out, 0);
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Base, Defect> {
        let (mut fields, _) = open_file(bytes, BASE_MAGIC, BASE_BYTES)?;
        Ok(Base {
            start_index: fields.get_u64_le(),
            start_revision: fields.get_i64_le(),
            revision: fields.get_i64_le(),
            end_index: fields.get_u64_le(),
            end_revision: fields.get_i64_le(),
            time_ms: fields.get_i64_le(),
        })
    }
}
