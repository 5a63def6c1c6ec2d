//! One version of one key: immutable and shared.

pub(crate) mod chunk;
pub(crate) mod packer;
mod row;

use std::fmt;

use bytes::Bytes;
use chunk::Chunk;
pub(crate) use row::{FOREIGN_TAG, has_foreign_tag};
use row::{Metadata, RowRef};

/// The store's revision: a counter over all changes. A fresh store is at revision 1, as etcd's is.
pub type Revision = i64;

/// Stands for a revision that is taken after the evaluation.
pub(crate) const PLACEHOLDER_REVISION: Revision = Revision::MAX / 2;

/// A lease's identity; 0 means "no lease".
pub type LeaseId = i64;

/// One version of one key, or the tombstone that ended it.
///
/// A record is immutable and reference counted across cores. Metadata, key and value are a single
/// allocation, or stay in the snapshot data that they were loaded with.
#[derive(Clone)]
#[repr(transparent)]
pub struct Record(RowRef);

impl PartialEq for Record {
    fn eq(&self, other: &Record) -> bool {
        (self.0.metadata(), self.key(), self.value())
            == (other.0.metadata(), other.key(), other.value())
    }
}

impl Eq for Record {}

impl fmt::Debug for Record {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = self.key().escape_ascii();
        let value = self.value().escape_ascii();
        write!(formatter, "Record(\"{key}\" = \"{value}\", {:?})", self.0.metadata())
    }
}

impl Record {
    /// What a record takes beside its key and value.
    pub(crate) fn header_bytes() -> usize {
        row::packed_bytes(0)
    }

    /// A live version. `version` counts from 1.
    pub fn new(
        key: &[u8],
        value: &[u8],
        create_revision: Revision,
        mod_revision: Revision,
        version: i64,
        lease: LeaseId,
    ) -> Record {
        assert!(version > 0, "a live version counts from 1");
        assert!(create_revision <= mod_revision);
        Record(RowRef::new(Metadata { create_revision, mod_revision, version, lease }, key, value))
    }

    /// A tombstone: `key` was deleted at `mod_revision`.
    pub fn tombstone(key: &[u8], mod_revision: Revision) -> Record {
        let metadata = Metadata { create_revision: 0, mod_revision, version: 0, lease: 0 };
        Record(RowRef::new(metadata, key, &[]))
    }

    /// The tombstone that ends this version. It shares this record's memory where that is possible, and
    /// then keeps the value allocated until it is [unshared](Record::unshare).
    pub(crate) fn deleted_at(&self, revision: Revision) -> Record {
        self.0.deleted_at(revision).map_or_else(|| Record::tombstone(self.key(), revision), Record)
    }

    /// Whether this is a tombstone that shares the memory of the version before it.
    #[inline]
    pub(crate) fn is_shared_tombstone(&self) -> bool {
        self.0.is_deleted()
    }

    /// The bytes of the deleted value that this record keeps allocated.
    pub(crate) fn deleted_value_bytes(&self) -> usize {
        self.0.stored().len() - self.0.data().len()
    }

    /// Copies this record to an allocation of its own.
    pub(crate) fn unshare(&mut self) {
        self.0 = RowRef::new(self.0.metadata(), self.key(), self.value());
    }

    /// Like [`new`](Record::new), from key and value already concatenated.
    pub(crate) fn from_joined(
        joined: &[u8],
        key_length: usize,
        create_revision: Revision,
        mod_revision: Revision,
        version: i64,
        lease: LeaseId,
    ) -> Record {
        let (key, value) = joined.split_at(key_length);
        Record::new(key, value, create_revision, mod_revision, version, lease)
    }

    /// Uses an archived snapshot row inside `chunk` without copying it. `None` unless the row lies
    /// in the chunk and, read as a record, has the data `key_and_value`.
    pub(crate) fn in_place<R>(chunk: &Chunk, row: &R, key_and_value: &[u8]) -> Option<Record> {
        let offset = std::ptr::from_ref(row).addr().checked_sub(chunk.bytes().as_ptr().addr())?;
        // Archives are little endian.
        let row = RowRef::in_place(chunk, offset).filter(|_| cfg!(target_endian = "little"))?;
        std::ptr::eq(row.data(), key_and_value).then_some(Record(row))
    }

    /// Whether this record keeps a snapshot chunk in memory.
    pub(crate) fn is_in_place(&self) -> bool {
        self.0.is_in_place()
    }

    /// Whether this record keeps a chunk in memory that has lost a fifth of its records.
    pub(crate) fn is_in_sparse_chunk(&self) -> bool {
        self.0.is_in_sparse_chunk()
    }

    /// Copies this record to the heap if it is in a snapshot chunk.
    pub(crate) fn detach(&mut self) {
        if self.is_in_place() {
            self.unshare();
        }
    }

    /// The key followed by the value.
    pub(crate) fn key_and_value(&self) -> &[u8] {
        self.0.data()
    }

    /// Prefetches the metadata and, on the heap, a key of typical length.
    pub(crate) fn prefetch(&self) {
        crate::prefetch::from(self.0.start().cast_const().cast(), 192);
    }

    /// Prefetches the metadata alone.
    pub(crate) fn prefetch_metadata(&self) {
        crate::prefetch::from(self.0.start().cast_const().cast(), 128);
    }

    /// Prefetches a key of typical length, which in a snapshot is far from the metadata. It reads
    /// the metadata.
    pub(crate) fn prefetch_key(&self) {
        crate::prefetch::from(self.0.stored().as_ptr(), 128);
    }

    /// Whether both share one allocation. Separately created records do not, even if they are
    /// equal.
    pub fn is(&self, other: &Record) -> bool {
        self.0.is(&other.0)
    }

    /// The key.
    #[inline]
    pub fn key(&self) -> &[u8] {
        &self.0.stored()[..self.0.key_length()]
    }

    /// The value; empty for a tombstone.
    #[inline]
    pub fn value(&self) -> &[u8] {
        &self.0.data()[self.0.key_length()..]
    }

    /// The value as shared bytes that keep this record alive: nothing is copied.
    pub fn value_bytes(&self) -> Bytes {
        struct Value(Record);
        impl AsRef<[u8]> for Value {
            fn as_ref(&self) -> &[u8] {
                self.0.value()
            }
        }
        Bytes::from_owner(Value(self.clone()))
    }

    /// The revision at which the key was last created; 0 for a tombstone.
    pub fn create_revision(&self) -> Revision {
        self.0.metadata().create_revision
    }

    /// The revision of this version.
    pub fn mod_revision(&self) -> Revision {
        self.0.metadata().mod_revision
    }

    /// How often the key was written since it was created; 0 for a tombstone.
    pub fn version(&self) -> i64 {
        self.0.metadata().version
    }

    /// The lease that this version is attached to; 0 for none.
    pub fn lease(&self) -> LeaseId {
        self.0.metadata().lease
    }

    /// Whether this record marks a deletion.
    pub fn is_tombstone(&self) -> bool {
        self.0.metadata().version == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_returns_its_fields() {
        let record = Record::new(b"key", b"value", 3, 7, 2, 9);
        assert_eq!(record.key(), b"key");
        assert_eq!(record.value(), b"value");
        assert_eq!(record.value_bytes(), Bytes::from_static(b"value"));
        assert_eq!(
            (record.create_revision(), record.mod_revision(), record.version(), record.lease()),
            (3, 7, 2, 9)
        );
        assert!(!record.is_tombstone());
    }

    #[test]
    fn a_tombstone_shares_its_version_and_never_changes() {
        let live = Record::new(b"key", b"value", 3, 7, 2, 9);
        let placeholder = live.deleted_at(PLACEHOLDER_REVISION);
        // The row can record only the first revision that is later and near enough.
        let revisions = [(7, false), (7 + (1 << 32), false), (9, true), (10, false), (9, true)];
        let tombstones = revisions.map(|(revision, _)| placeholder.deleted_at(revision));
        assert_eq!(live, Record::new(b"key", b"value", 3, 7, 2, 9));
        assert!(!live.is(&placeholder));
        drop(live);
        assert_eq!(placeholder, Record::tombstone(b"key", PLACEHOLDER_REVISION));
        for (mut tombstone, (revision, is_shared)) in tombstones.into_iter().zip(revisions) {
            assert_eq!(tombstone, Record::tombstone(b"key", revision));
            assert_eq!(tombstone.key_and_value(), b"key");
            assert_eq!(tombstone.deleted_value_bytes(), if is_shared { 5 } else { 0 });
            tombstone.unshare();
            assert_eq!(tombstone, Record::tombstone(b"key", revision));
            assert_eq!(tombstone.deleted_value_bytes(), 0);
        }
    }

    #[test]
    fn an_empty_value_is_not_a_tombstone() {
        assert!(!Record::new(b"k", b"", 1, 1, 1, 0).is_tombstone());
        let gone = Record::tombstone(b"k", 5);
        assert!(gone.is_tombstone());
        assert_eq!((gone.key(), gone.value(), gone.mod_revision()), (&b"k"[..], &b""[..], 5));
    }
}
