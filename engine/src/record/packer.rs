//! Packs new records into chunks without gaps. The allocator's size classes would add an eighth on
//! average to the records that recovery reads from the log.

use super::chunk::{self, ChunkMut};
use super::row::{self, Metadata, RowRef};
use super::{LeaseId, Record, Revision};

/// Bytes that go to the heap first, so that a small store maps no chunk.
const HEAP_BYTES: usize = if cfg!(test) { 1 << 10 } else { 4 << 20 };

/// Larger records go to the heap: they could leave much of a chunk unused.
const RECORD_BYTES_MAX: usize = 64 << 10;

#[derive(Default)]
pub(crate) struct Packer {
    heap_bytes: usize,
    /// Records refer to its first `used_bytes`, which must not be accessed through it.
    chunk: Option<ChunkMut>,
    used_bytes: usize,
    records: usize,
}

impl std::fmt::Debug for Packer {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Packer").finish_non_exhaustive()
    }
}

impl Packer {
    /// Like [`Record::new`].
    pub(crate) fn record(
        &mut self,
        (key, value): (&[u8], &[u8]),
        create_revision: Revision,
        mod_revision: Revision,
        version: i64,
        lease: LeaseId,
    ) -> Record {
        assert!(version > 0 && create_revision <= mod_revision);
        let metadata = Metadata { create_revision, mod_revision, version, lease };
        let bytes = row::packed_bytes(key.len() + value.len());
        if self.heap_bytes < HEAP_BYTES || bytes > RECORD_BYTES_MAX {
            self.heap_bytes += bytes;
            return Record(RowRef::new(metadata, key, value));
        }
        if self.chunk.is_none() || self.used_bytes + bytes > chunk::CAPACITY {
            self.finish_chunk();
            self.chunk = ChunkMut::new(chunk::CAPACITY);
        }
        let Some(chunk) = &self.chunk else { return Record(RowRef::new(metadata, key, value)) };
        let offset = self.used_bytes;
        self.used_bytes = offset + bytes;
        self.records += 1;
        #[allow(unsafe_code)] // the chunk is filled while its earlier rows are in use
        // SAFETY: the offset is a sum of `packed_bytes`, the row fits, and `used_bytes` has just
        // advanced past it, so nothing else refers to these bytes or will write them.
        Record(unsafe { RowRef::packed(chunk, offset, metadata, key, value) })
    }

    fn finish_chunk(&mut self) {
        if let Some(chunk) = self.chunk.take() {
            chunk.count(self.used_bytes);
            chunk.freeze().finish_with(self.records);
        }
        self.used_bytes = 0;
        self.records = 0;
    }
}

impl Drop for Packer {
    fn drop(&mut self) {
        self.finish_chunk();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packed_records_equal_plain_ones_and_outlive_the_packer() {
        let contents = |number: usize| {
            (number.to_string().into_bytes(), vec![number as u8; number * 97 % 70_000])
        };
        let mut packer = Packer::default();
        let mut records = Vec::new();
        for number in 0..800 {
            let (key, value) = contents(number);
            records.push(packer.record((&key, &value), 2, 5, 3, number as i64));
        }
        drop(packer);
        for (number, record) in records.iter().enumerate() {
            let (key, value) = contents(number);
            assert!(*record == Record::new(&key, &value, 2, 5, 3, number as i64), "{number}");
        }
        let packed = records.iter().filter(|record| record.is_in_place());
        assert!(packed.map(|record| record.value_length()).sum::<usize>() > 2 * chunk::CAPACITY);
        assert!(!records.iter().any(Record::is_in_sparse_chunk));
    }

    #[test]
    fn records_that_were_dropped_meanwhile_make_the_chunk_sparse() {
        let mut packer = Packer::default();
        let last = (0..100).fold(None, |_, _| Some(packer.record((b"key", &[0; 100]), 2, 2, 1, 0)));
        let events = chunk::sparse_events();
        drop(packer);
        assert!(last.unwrap().is_in_sparse_chunk() && chunk::sparse_events() > events);
    }
}
