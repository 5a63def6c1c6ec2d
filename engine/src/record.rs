//! One version of one key: immutable and shared.

pub(crate) mod chunk;
pub(crate) mod packer;
mod row;

use std::borrow::Cow;
use std::fmt;

use bytes::Bytes;
use chunk::Chunk;
use row::{Cold, Metadata, RowRef};
pub(crate) use row::{FOREIGN_TAG, has_foreign_tag};

/// The store's revision: a counter over all changes. A fresh store is at revision 1, as etcd's is.
pub type Revision = i64;

/// Stands for a revision that is taken after the evaluation.
pub(crate) const PLACEHOLDER_REVISION: Revision = Revision::MAX / 2;

/// A lease's identity; 0 means "no lease".
pub type LeaseId = i64;

/// One version of one key, or the tombstone that ended it.
///
/// A record is immutable and reference counted across cores. Metadata, key and value are a single
/// allocation, or stay in the snapshot data that they were loaded with. A cold record's value is
/// compressed, and is expanded each time that it is read.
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
        let value = self.value().escape_ascii().to_string();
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
        self.0 = RowRef::new(self.0.metadata(), self.key(), &self.value());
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
    pub(crate) fn key_and_value(&self) -> Cow<'_, [u8]> {
        self.expanded_after(self.key()).map_or(Cow::Borrowed(self.0.data()), Cow::Owned)
    }

    /// The same without a copy, for a record that is not cold.
    pub(crate) fn stored_key_and_value(&self) -> &[u8] {
        assert!(!self.is_cold());
        self.0.data()
    }

    /// The length of the key and the value.
    #[inline]
    pub fn length(&self) -> usize {
        self.0.cold().map_or(self.0.data().len(), |cold| self.0.key_length() + cold.value_length)
    }

    #[inline]
    pub fn value_length(&self) -> usize {
        self.length() - self.0.key_length()
    }

    /// The same version, with its value compressed against that of `base`, which must be live and not cold.
    pub(crate) fn compressed_against(&self, base: &Record) -> Record {
        assert!(!self.is_tombstone() && !base.is_tombstone() && !base.is_cold());
        let value = self.value();
        let compressed = lz4_flex::block::compress_with_dict(&value, &base.value());
        let cold = Cold { base: base.0.clone(), value_length: value.len() };
        Record(RowRef::on_heap(self.0.metadata(), Some(cold), self.key(), &compressed))
    }

    /// Whether each use of the value makes a copy.
    #[inline]
    pub fn is_cold(&self) -> bool {
        self.0.cold().is_some()
    }

    /// The record that a cold one is compressed against, and whether nothing else refers to that.
    pub(crate) fn base(&self) -> Option<(Record, bool)> {
        let base = &self.0.cold()?.base;
        let is_orphan = base.is_unique();
        Some((Record(base.clone()), is_orphan))
    }

    /// The length of the value as it is stored.
    pub(crate) fn stored_value_length(&self) -> usize {
        self.stored_value().len()
    }

    /// `prefix` followed by the value, if that is compressed.
    #[inline]
    fn expanded_after(&self, prefix: &[u8]) -> Option<Vec<u8>> {
        let Cold { base, value_length } = self.0.cold()?;
        let mut bytes = vec![0; prefix.len() + value_length];
        let (start, value) = bytes.split_at_mut(prefix.len());
        start.copy_from_slice(prefix);
        let [compressed, dictionary] = [&self.0, base].map(|row| &row.data()[row.key_length()..]);
        let length = lz4_flex::block::decompress_into_with_dict(compressed, value, dictionary);
        assert_eq!(length.ok(), Some(*value_length), "a value in memory is damaged");
        Some(bytes)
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
    pub fn value(&self) -> Cow<'_, [u8]> {
        self.expanded_after(&[]).map_or(Cow::Borrowed(self.stored_value()), Cow::Owned)
    }

    #[inline]
    fn stored_value(&self) -> &[u8] {
        &self.0.data()[self.0.key_length()..]
    }

    /// The value as shared bytes that keep this record alive. Only a cold one is copied.
    pub fn value_bytes(&self) -> Bytes {
        struct Value(Record);
        impl AsRef<[u8]> for Value {
            fn as_ref(&self) -> &[u8] {
                self.0.stored_value()
            }
        }
        self.expanded_after(&[]).map_or_else(|| Bytes::from_owner(Value(self.clone())), Bytes::from)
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
        assert_eq!(record.value()[..], *b"value");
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
            assert_eq!(tombstone.key_and_value()[..], *b"key");
            assert_eq!(tombstone.deleted_value_bytes(), if is_shared { 5 } else { 0 });
            tombstone.unshare();
            assert_eq!(tombstone, Record::tombstone(b"key", revision));
            assert_eq!(tombstone.deleted_value_bytes(), 0);
        }
    }

    #[test]
    fn a_cold_record_reads_as_before_and_keeps_its_base_while_anything_refers_to_it() {
        let value = |last: u8| Vec::from_iter((0..=255).chain([last]));
        let base = Record::new(b"a", &value(1), 2, 2, 1, 0);
        let plain = Record::new(b"b", &value(2), 3, 7, 2, 9);
        let cold = plain.compressed_against(&base);
        assert!(cold.is_cold() && cold.stored_value_length() < 40);
        assert_eq!(cold.base(), Some((base.clone(), false)));
        let tombstone = cold.deleted_at(8);
        assert_eq!((&cold, cold.length(), cold.value_bytes()), (&plain, 258, plain.value_bytes()));
        assert_eq!(cold.key_and_value(), plain.key_and_value());
        drop(cold);
        assert!(!tombstone.is_cold() && tombstone == Record::tombstone(b"b", 8));
        assert!(!base.0.is_unique());
        drop(tombstone);
        assert!(base.0.is_unique());
    }

    #[test]
    fn an_empty_value_is_not_a_tombstone() {
        assert!(!Record::new(b"k", b"", 1, 1, 1, 0).is_tombstone());
        let gone = Record::tombstone(b"k", 5);
        assert!(gone.is_tombstone());
        assert_eq!((gone.key(), &*gone.value(), gone.mod_revision()), (&b"k"[..], &b""[..], 5));
    }
}
