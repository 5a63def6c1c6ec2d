//! Encodes a snapshot file sequentially.

use mainstay_raft::Membership;

use super::format::{
    ALIGNMENT, BlockHeader, BlockKind, End, FILE_ALIGNMENT, FOOTER_BYTES, Footer, HEADER_BYTES,
    Header, PAYLOAD_BYTES_MAX, payload_crc, seed,
};
use super::rows::{
    DirectoryRow, DirectoryRows, Document, DocumentRow, DocumentRows, LeaseRow, LeaseRows,
    RecordRow, RecordRows, archive,
};
use crate::compression::Compressor;
use crate::limits::indexed_block_bytes;
use crate::mvcc::Settled;
use crate::record::Record;

/// Target size of a record block. A lookup reads one block, so small is good, but it must hold several
/// large pods to compress them. Tests use less so that a few keys span several blocks.
const BLOCK_BYTES: usize = if cfg!(test) { 1 << 10 } else { 128 << 10 };

/// The size of a row without key and value.
const ROW_BYTES: usize = size_of::<super::rows::ArchivedRecordRow<'static>>();

/// Leases, or directory entries, in one block.
const ROWS_PER_BLOCK: usize = if cfg!(test) { 8 } else { 2048 };

/// A block's directory entry.
struct Written {
    offset: u64,
    payload_length: u32,
    expanded_length: u32,
    crc: u32,
    kind: BlockKind,
    run: u32,
    rows: u32,
    first_key: Box<[u8]>,
}

/// Encodes a snapshot. Output accumulates in [`pending`](Encoder::pending) until it is taken.
pub struct Encoder {
    seed: u32,
    runs: u32,
    pending: Vec<u8>,
    /// Bytes of output already taken.
    taken: u64,
    previous_crc: u32,
    blocks: Vec<Written>,
    run: u32,
    entries: Vec<Settled>,
    entries_bytes: usize,
    /// The last record of the current run.
    last: Option<Record>,
    leases: Vec<LeaseRow>,
    footer: Footer,
    compressor: Option<Compressor>,
    /// What compression has saved so far.
    saved_bytes: u64,
}

impl Encoder {
    /// Starts a file for the data directory with this salt.
    pub fn new(salt: u64, header: &Header) -> Encoder {
        let encoded = header.encode(salt);
        Encoder {
            seed: seed(salt, header.index),
            runs: header.runs,
            pending: encoded.value.to_vec(),
            taken: 0,
            previous_crc: encoded.crc,
            blocks: Vec::new(),
            run: 0,
            entries: Vec::new(),
            entries_bytes: 0,
            last: None,
            leases: Vec::new(),
            footer: Footer::default(),
            compressor: header.is_compressed.then(Compressor::default),
            saved_bytes: 0,
        }
    }

    /// The output that has not been taken.
    pub fn pending(&self) -> &[u8] {
        &self.pending
    }

    /// The size that the output so far would have without compression.
    pub(crate) fn expanded_bytes(&self) -> u64 {
        self.offset() + self.saved_bytes
    }

    /// Discards the first `length` pending bytes, once they are written.
    pub fn take(&mut self, length: usize) {
        self.pending.drain(..length);
        self.taken += length as u64;
    }

    /// Adds an entry. Runs must ascend, and so must the keys within each.
    pub(crate) fn add_entry(&mut self, run: u32, entry: Settled) {
        assert!(run >= self.run && run < self.runs, "runs come in order");
        if run > self.run {
            self.end_records();
            self.run = run;
            self.last = None;
        }
        let record = &entry.record;
        let ascends = self.last.as_ref().is_none_or(|last| last.key() < record.key());
        assert!(ascends, "the keys of a run ascend");
        let length = record.length();
        self.footer.records += 1;
        if !record.is_tombstone() {
            self.footer.live_bytes += length as u64;
        }
        self.last = Some(record.clone());
        self.entries.push(entry);
        self.entries_bytes += length + ROW_BYTES;
        if self.entries_bytes >= indexed_block_bytes(BLOCK_BYTES, self.entries[0].record.key()) {
            self.end_records();
        }
    }

    /// Adds leases, after all entries and in id order.
    pub(crate) fn add_leases(&mut self, leases: &[LeaseRow]) {
        self.end_records();
        self.footer.leases += leases.len() as u64;
        self.leases.extend_from_slice(leases);
        while self.leases.len() >= ROWS_PER_BLOCK {
            let rest = self.leases.split_off(ROWS_PER_BLOCK);
            self.end_leases();
            self.leases = rest;
        }
    }

    /// Adds documents, after all leases and in name order. Each call makes one block.
    pub(crate) fn add_documents(&mut self, documents: &[Document]) {
        self.end_records();
        self.end_leases();
        let rows: Vec<DocumentRow<'_>> = documents
            .iter()
            .map(|document| DocumentRow { name: &document.name, content: &document.content })
            .collect();
        if rows.is_empty() {
            return;
        }
        let count = rows.len();
        self.footer.documents += count as u64;
        self.block(BlockKind::Documents, 0, count, &[], &archive(&DocumentRows { rows }));
    }

    /// Adds the membership at the snapshot's first index, after everything else. Cluster snapshots
    /// only.
    pub(crate) fn add_membership(&mut self, membership: &Membership) {
        self.end_records();
        self.end_leases();
        self.block(BlockKind::Membership, 0, 1, &[], &membership.encode());
    }

    /// Adds the directory and footer and returns the remaining output.
    pub fn finish(mut self, end: End) -> Vec<u8> {
        self.end_records();
        self.end_leases();
        self.footer.directory_offset = self.offset();
        let blocks = std::mem::take(&mut self.blocks);
        for part in blocks.chunks(ROWS_PER_BLOCK) {
            let rows = part.iter().map(directory_row).collect();
            let payload = archive(&DirectoryRows { rows });
            self.block(BlockKind::Directory, 0, part.len(), &[], &payload);
        }
        let length = self.offset() as usize + FOOTER_BYTES;
        let padding = length.next_multiple_of(FILE_ALIGNMENT) - length;
        self.pending.resize(self.pending.len() + padding, 0);
        self.footer.end = end;
        self.footer.last_crc = self.previous_crc;
        self.footer.file_bytes = (length + padding) as u64;
        self.pending.extend_from_slice(&self.footer.encode(self.seed));
        self.pending
    }

    fn offset(&self) -> u64 {
        self.taken + self.pending.len() as u64
    }

    fn end_records(&mut self) {
        if self.entries.is_empty() {
            return;
        }
        let entries = std::mem::take(&mut self.entries);
        self.entries_bytes = 0;
        let joined = Vec::from_iter(entries.iter().map(|entry| entry.record.key_and_value()));
        let rows = entries
            .iter()
            .zip(&joined)
            .map(|(entry, joined)| RecordRow::of(entry, joined))
            .collect();
        let payload = archive(&RecordRows { rows });
        let first_key = entries[0].record.key();
        let mut compressor = self.compressor.take();
        let compressed = compressor.as_mut().and_then(|compressor| compressor.compress(&payload));
        let stored = compressed.unwrap_or(&payload);
        self.block(BlockKind::Records, self.run, entries.len(), first_key, stored);
        if let (Some(_), Some(written)) = (compressed, self.blocks.last_mut()) {
            written.expanded_length = payload.len() as u32;
            self.saved_bytes += (payload.len() - stored.len()) as u64;
        }
        self.compressor = compressor;
    }

    fn end_leases(&mut self) {
        let rows = std::mem::take(&mut self.leases);
        if !rows.is_empty() {
            let count = rows.len();
            self.block(BlockKind::Leases, 0, count, &[], &archive(&LeaseRows { rows }));
        }
    }

    fn block(&mut self, kind: BlockKind, run: u32, rows: usize, first_key: &[u8], payload: &[u8]) {
        assert!(payload.len() <= PAYLOAD_BYTES_MAX, "the log holds no larger record");
        let offset = self.offset();
        assert!(offset.is_multiple_of(ALIGNMENT as u64));
        let header_offset = self.pending.len();
        let payload_offset = header_offset + super::format::BLOCK_HEADER_BYTES;
        self.pending.resize(payload_offset, 0);
        self.pending.extend_from_slice(payload);
        self.pending.resize(payload_offset + payload.len().next_multiple_of(ALIGNMENT), 0);
        let header = BlockHeader {
            payload_crc: payload_crc(self.seed, &self.pending[payload_offset..]),
            previous_crc: self.previous_crc,
            number: self.footer.blocks,
            kind,
            payload_length: payload.len() as u32,
            run,
        };
        let encoded = header.encode(self.seed);
        self.pending[header_offset..payload_offset].copy_from_slice(&encoded.value);
        self.previous_crc = encoded.crc;
        self.footer.blocks += 1;
        self.blocks.push(Written {
            offset,
            payload_length: header.payload_length,
            expanded_length: 0,
            crc: encoded.crc,
            kind,
            run,
            rows: rows as u32,
            first_key: first_key.into(),
        });
    }
}

fn directory_row(written: &Written) -> DirectoryRow<'_> {
    DirectoryRow {
        offset: written.offset,
        payload_length: written.payload_length,
        crc: written.crc,
        kind: written.kind.number(),
        run: written.run,
        rows: written.rows,
        first_key: &written.first_key,
        expanded_length: written.expanded_length,
    }
}

const _: () = assert!(HEADER_BYTES.is_multiple_of(ALIGNMENT));

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::snapshot::Layout;
    use crate::snapshot::tests::Memory;

    proptest! {
        /// Only a forged file has valid checksums over such a block.
        #[test]
        fn a_block_is_refused_unless_it_expands_to_its_stated_size(
            change in prop::option::of((any::<usize>(), 1..=255_u8)),
            stated in prop::option::of(prop_oneof![1..3000_u32, any::<u32>()]),
        ) {
            let entry = Settled { record: Record::new(b"k", &[7; 2000], 2, 2, 1, 0), previous: 0 };
            let payload = archive(&RecordRows { rows: vec![RecordRow::of(&entry, &entry.record.key_and_value())] });
            let mut stored = Compressor::default().compress(&payload).unwrap().to_vec();
            if let Some((at, bits)) = change {
                let at = at % stored.len();
                stored[at] ^= bits;
            }
            let header = Header { revision: 2, runs: 1, is_compressed: true, ..Header::default() };
            let mut encoder = Encoder::new(1, &header);
            encoder.block(BlockKind::Records, 0, 1, b"k", &stored);
            encoder.footer.records = 1;
            encoder.blocks[0].expanded_length = stated.unwrap_or(payload.len() as u32);
            let file = Memory(encoder.finish(End { index: 0, revision: 2 }));
            let mut found = Vec::new();
            let read = Layout::read(&file, 1, 0)
                .and_then(|layout| layout.read_entries(&file, 0, |entry| found.push(entry)));
            if change.is_none() {
                let is_true = stated.is_none_or(|length| length as usize == payload.len());
                prop_assert_eq!(read.is_ok() && found == [entry], is_true);
            }
        }
    }
}
