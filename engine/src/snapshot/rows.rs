//! Block contents as rkyv archives, validated and then read in place.
//!
//! A payload is an rkyv 0.8 archive (little endian, aligned, 32-bit pointers) of a vector of rows.
//! Its last 8 bytes are a relative pointer to the rows (i32) and their count (u32). A row has the
//! fields of its struct below, in order and at their natural alignment. A byte string is a relative
//! pointer (i32) and a length (u32). A block of records holds about 128 KiB.
//!
//! A run holds the records of one shard in key order. A key's run is its 64-bit XXH3 hash, times
//! the number of runs, divided by 2^64. With a different number of shards, each shard merges the
//! runs that overlap its range of hashes.

use bytes::Bytes;
use rkyv::rancor::Error;
use rkyv::util::AlignedVec;
use rkyv::with::InlineAsBox;
use rkyv::{Archive, Serialize};

use crate::mvcc::Settled;
use crate::record::chunk::Chunk;
use crate::record::{LeaseId, Record};

/// A named document of server state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Document {
    pub name: Bytes,
    pub content: Bytes,
}

/// A lease in a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Archive, Serialize)]
pub struct LeaseRow {
    pub id: LeaseId,
    /// Seconds granted.
    pub ttl: i64,
    /// Seconds that were left at the last checkpoint.
    pub remaining: i64,
}

/// The archived form is also the memory layout of a [`Record`].
#[derive(Archive, Serialize)]
pub(super) struct RecordRow<'a> {
    pub(super) create_revision: i64,
    pub(super) mod_revision: i64,
    /// 0 for a tombstone.
    pub(super) version: i64,
    pub(super) lease: i64,
    /// The revision of the previous version; 0 if there is none.
    pub(super) previous: i64,
    pub(super) key_length: u32,
    /// The key followed by the value.
    #[rkyv(with = InlineAsBox)]
    pub(super) joined: &'a [u8],
}

#[derive(Archive, Serialize)]
pub(super) struct DocumentRow<'a> {
    #[rkyv(with = InlineAsBox)]
    pub(super) name: &'a [u8],
    #[rkyv(with = InlineAsBox)]
    pub(super) content: &'a [u8],
}

/// A block's entry in the directory.
#[derive(Archive, Serialize)]
pub(super) struct DirectoryRow<'a> {
    pub(super) offset: u64,
    pub(super) payload_length: u32,
    /// The block header's checksum.
    pub(super) crc: u32,
    pub(super) kind: u32,
    pub(super) run: u32,
    /// Rows in the block.
    pub(super) rows: u32,
    /// The first key of a record block; empty for other kinds.
    #[rkyv(with = InlineAsBox)]
    pub(super) first_key: &'a [u8],
    /// The length of a compressed payload once it is expanded, or else 0. Padding before version 3.
    pub(super) expanded_length: u32,
}

#[derive(Archive, Serialize)]
pub(super) struct RecordRows<'a> {
    pub(super) rows: Vec<RecordRow<'a>>,
}

#[derive(Archive, Serialize)]
pub(super) struct LeaseRows {
    pub(super) rows: Vec<LeaseRow>,
}

#[derive(Archive, Serialize)]
pub(super) struct DocumentRows<'a> {
    pub(super) rows: Vec<DocumentRow<'a>>,
}

#[derive(Archive, Serialize)]
pub(super) struct DirectoryRows<'a> {
    pub(super) rows: Vec<DirectoryRow<'a>>,
}

impl<'a> RecordRow<'a> {
    pub(super) fn of(entry: &Settled, joined: &'a [u8]) -> RecordRow<'a> {
        let record = &entry.record;
        RecordRow {
            create_revision: record.create_revision(),
            mod_revision: record.mod_revision(),
            version: record.version(),
            lease: record.lease(),
            previous: entry.previous,
            key_length: record.key().len() as u32,
            joined,
        }
    }
}

impl ArchivedRecordRow<'_> {
    /// The key, if the row's lengths are consistent.
    pub(super) fn key(&self) -> Option<&[u8]> {
        self.joined.get().get(..self.key_length.to_native() as usize)
    }

    /// The entry, if the row is valid. A live record stays in `chunk` if the row is there.
    pub(super) fn entry(&self, chunk: Option<&Chunk>) -> Option<Settled> {
        let key_length = self.key_length.to_native() as usize;
        let create = self.create_revision.to_native();
        let modified = self.mod_revision.to_native();
        let version = self.version.to_native();
        let lease = self.lease.to_native();
        let previous = self.previous.to_native();
        let sound = modified > 0 && (0..modified).contains(&previous);
        if !sound || key_length > self.joined.len() {
            return None;
        }
        let record = match version {
            0 if create == 0 && lease == 0 && key_length == self.joined.len() => {
                Record::tombstone(&self.joined, modified)
            }
            1.. if (1..=modified).contains(&create) => {
                let in_place = chunk.and_then(|chunk| Record::in_place(chunk, self, &self.joined));
                in_place.unwrap_or_else(|| {
                    Record::from_joined(&self.joined, key_length, create, modified, version, lease)
                })
            }
            _ => return None,
        };
        Some(Settled { record, previous })
    }
}

/// Writes rows in the layout that [`access`] reads.
pub(super) fn archive<T>(rows: &T) -> AlignedVec
where
    T: for<'a> Serialize<
        rkyv::api::high::HighSerializer<AlignedVec, rkyv::ser::allocator::ArenaHandle<'a>, Error>,
    >,
{
    rkyv::to_bytes::<Error>(rows).expect("memory is all that writing rows needs")
}

/// Validates and accesses rows in place; `None` if they are invalid. `payload` must be aligned to
/// [`ALIGNMENT`](super::format::ALIGNMENT).
pub(super) fn access<T>(payload: &[u8]) -> Option<&T>
where
    T: rkyv::Portable
        + for<'a> rkyv::bytecheck::CheckBytes<rkyv::api::high::HighValidator<'a, Error>>,
{
    rkyv::access::<T, Error>(payload).ok()
}
