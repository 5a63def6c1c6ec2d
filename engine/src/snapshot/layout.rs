//! Reads a snapshot's layout and verifies each block before use. Any input gives a result or an
//! error with an offset, never a panic.

use std::io;
use std::ops::ControlFlow;

use bytes::Bytes;
use mainstay_raft::Membership;
use rkyv::util::AlignedVec;

use super::error::SnapshotError;
use super::format::{
    ALIGNMENT, BLOCK_HEADER_BYTES, BlockHeader, BlockKind, Defect, FILE_ALIGNMENT, FOOTER_BYTES,
    FORMAT_VERSION, Footer, HEADER_BYTES, Header, Owner, block_bytes, payload_crc, seed,
};
use super::rows::{
    ArchivedDirectoryRow, ArchivedDirectoryRows, ArchivedDocumentRows, ArchivedLeaseRows,
    ArchivedRecordRows, Document, LeaseRow, access,
};
use crate::compression::expand;
use crate::limits::COMPRESSED_BYTES_MAX;
use crate::mvcc::Settled;
use crate::placement;
use crate::record::chunk::Chunk;

/// Read access to a snapshot.
pub trait SnapshotBytes {
    /// The file's path, for messages.
    fn name(&self) -> String;

    fn length(&self) -> u64;

    /// Fills `buffer` from `offset` on. The caller stays within `length`.
    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()>;
}

/// A block's position and expected header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Block {
    pub offset: u64,
    pub kind: BlockKind,
    pub run: u32,
    pub rows: u32,
    payload_length: u32,
    /// `None` unless the payload is compressed.
    expanded_length: Option<u32>,
    crc: u32,
    first_key: Box<[u8]>,
}

impl Block {
    /// Bytes that it takes in the file, header and padding included.
    pub fn bytes(&self) -> usize {
        block_bytes(self.payload_length as usize)
    }

    pub(crate) fn is_compressed(&self) -> bool {
        self.expanded_length.is_some()
    }

    /// The length of its payload as it is used.
    pub(crate) fn expanded_length(&self) -> usize {
        self.expanded_length.unwrap_or(self.payload_length) as usize
    }

    /// Bytes that it would take without compression.
    pub(crate) fn expanded_bytes(&self) -> usize {
        block_bytes(self.expanded_length())
    }
}

/// The verified header, footer and directory of a snapshot.
#[derive(Debug, Clone)]
pub struct Layout {
    pub header: Header,
    pub footer: Footer,
    /// All blocks except the directory's, in file order.
    blocks: Vec<Block>,
    header_crc: u32,
    /// The checksum of the whole footer.
    footer_crc: u32,
    /// Whether another member wrote it.
    is_foreign: bool,
    seed: u32,
    name: String,
}

impl Layout {
    /// Reads the header, footer and directory of snapshot `index`.
    pub(crate) fn read(
        bytes: &impl SnapshotBytes,
        owner: impl Into<Owner>,
        index: u64,
    ) -> Result<Layout, SnapshotError> {
        let owner = owner.into();
        let name = bytes.name();
        let length = bytes.length();
        let short = HEADER_BYTES + FOOTER_BYTES;
        if length < short as u64 || !length.is_multiple_of(FILE_ALIGNMENT as u64) {
            let reason = format!("the file is incomplete: it has {length} bytes");
            return Err(SnapshotError::Damaged { file: name, offset: length, reason });
        }
        let header = read(bytes, 0, HEADER_BYTES)?;
        let (header, salt) =
            Header::decode(&header, owner, index).map_err(|defect| refuse(&name, 0, defect))?;
        let seed = seed(salt, index);
        let footer_offset = length - FOOTER_BYTES as u64;
        let footer = read(bytes, footer_offset, FOOTER_BYTES)?;
        let footer_crc = crc32fast::hash(&footer);
        let footer =
            Footer::decode(&footer, seed).map_err(|defect| refuse(&name, footer_offset, defect))?;
        let sound = footer.file_bytes == length
            && (HEADER_BYTES as u64..=footer_offset).contains(&footer.directory_offset)
            && footer.directory_offset.is_multiple_of(ALIGNMENT as u64)
            && footer.end.index >= header.value.index
            && footer.end.revision >= header.value.revision;
        if !sound {
            let defect = Defect::Wrong("the footer does not match the file");
            return Err(refuse(&name, footer_offset, defect));
        }
        let mut layout = Layout {
            header: header.value,
            footer,
            blocks: Vec::new(),
            header_crc: header.crc,
            footer_crc,
            is_foreign: salt != owner.salt,
            seed,
            name,
        };
        layout.read_directory(bytes, footer_offset)?;
        Ok(layout)
    }

    /// Identifies the contents: the footer's checksums cover every byte.
    pub(crate) fn fingerprint(&self) -> u64 {
        u64::from(self.header_crc) << 32 | u64::from(self.footer_crc)
    }

    /// The size that its blocks would have without compression.
    pub(crate) fn expanded_bytes(&self) -> u64 {
        self.blocks.iter().map(|block| block.expanded_bytes() as u64).sum()
    }

    /// Whether another member has written it.
    pub(crate) fn is_foreign(&self) -> bool {
        self.is_foreign
    }

    /// The membership at the snapshot's first index; `None` for a single-node snapshot.
    pub fn membership(
        &self,
        bytes: &impl SnapshotBytes,
    ) -> Result<Option<Membership>, SnapshotError> {
        let numbers = self.of_kind(BlockKind::Membership);
        let footer_offset = self.footer.file_bytes - FOOTER_BYTES as u64;
        if numbers.len() != usize::from(self.header.cluster_id != 0) {
            return Err(self.damaged(footer_offset, "the membership is missing"));
        }
        let Some(number) = numbers.into_iter().next() else { return Ok(None) };
        let block = &self.blocks[number];
        let read = read(bytes, block.offset, block.bytes())?;
        let membership = Membership::decode(self.payload(number, &read)?);
        membership.map(Some).ok_or_else(|| self.damaged(block.offset, "no members"))
    }

    /// The blocks, in the order of the file: records by run and key, then leases, then documents.
    pub fn blocks(&self) -> &[Block] {
        &self.blocks
    }

    /// Which of the [`blocks`](Layout::blocks) hold the records of these runs.
    pub fn blocks_of_runs(&self, runs: std::ops::Range<u32>) -> std::ops::Range<usize> {
        let records = self.records();
        let first = records.partition_point(|block| block.run < runs.start);
        let end = records.partition_point(|block| block.run < runs.end);
        first..end.max(first)
    }

    /// The runs that may hold keys of shard `shard` of `shards`.
    pub(crate) fn runs_of_shard(&self, shard: usize, shards: usize) -> std::ops::Range<u32> {
        // Runs and shards both divide the hash space into equal ranges.
        let runs = u128::from(self.header.runs);
        let shard = shard as u128;
        let shards = shards as u128;
        let first = shard * runs / shards;
        let end = ((shard + 1) * runs).div_ceil(shards);
        first as u32..end as u32
    }

    fn records(&self) -> &[Block] {
        let end = self.blocks.partition_point(|block| block.kind == BlockKind::Records);
        &self.blocks[..end]
    }

    /// A damage error at `offset`.
    fn damaged(&self, offset: u64, reason: &str) -> SnapshotError {
        refuse_text(&self.name, offset, reason.to_owned())
    }

    fn read_directory(
        &mut self,
        bytes: &impl SnapshotBytes,
        footer_offset: u64,
    ) -> Result<(), SnapshotError> {
        let mut offset = self.footer.directory_offset;
        let mut number = None;
        let mut previous_crc = 0;
        let mut expected_offset = HEADER_BYTES as u64;
        // Anything shorter than a block header is padding.
        while offset + BLOCK_HEADER_BYTES as u64 <= footer_offset {
            let header = read(bytes, offset, BLOCK_HEADER_BYTES)?;
            if header.iter().all(|&byte| byte == 0) {
                break;
            }
            let header = BlockHeader::decode(&header, self.seed)
                .map_err(|defect| refuse(&self.name, offset, defect))?;
            let length = block_bytes(header.value.payload_length as usize);
            if header.value.kind != BlockKind::Directory || offset + length as u64 > footer_offset {
                return Err(self.damaged(offset, "expected a directory block"));
            }
            let follows = number.is_none_or(|number: u32| {
                header.value.number == number + 1 && header.value.previous_crc == previous_crc
            });
            if !follows {
                return Err(self.damaged(offset, "the directory's blocks are not in order"));
            }
            let block = read(bytes, offset, length)?;
            let payload = self.check_payload(offset, &header.value, &block)?;
            let rows = access::<ArchivedDirectoryRows<'_>>(payload)
                .ok_or_else(|| self.damaged(offset, "no directory"))?;
            let mut blocks = Vec::with_capacity(rows.rows.len());
            for row in rows.rows.iter() {
                let block = directory_block(row, self.header.is_compressed)
                    .filter(|block| block.offset == expected_offset)
                    .ok_or_else(|| self.damaged(offset, "a directory that skips bytes"))?;
                expected_offset += block.bytes() as u64;
                blocks.push(block);
            }
            self.blocks.extend(blocks);
            number = Some(header.value.number);
            previous_crc = header.crc;
            offset += length as u64;
            if number == Some(self.footer.blocks.wrapping_sub(1)) {
                break;
            }
        }
        self.check_padding(bytes, offset, footer_offset)?;
        let directory_blocks = number.map_or(0, |last| u64::from(last) + 1);
        let complete = expected_offset == self.footer.directory_offset
            && directory_blocks == u64::from(self.footer.blocks)
            && (number.is_none() || previous_crc == self.footer.last_crc)
            && (number.is_some() || self.footer.last_crc == self.header_crc);
        let counted = |kind| -> u64 {
            let of_kind = self.blocks.iter().filter(|block| block.kind == kind);
            of_kind.map(|block| u64::from(block.rows)).sum()
        };
        let ordered = self.blocks.windows(2).all(|pair| {
            let slot = |block: &Block| (block.kind.number(), block.run);
            let same_run = slot(&pair[0]) == slot(&pair[1]);
            let ascends =
                pair[0].kind != BlockKind::Records || pair[0].first_key < pair[1].first_key;
            if same_run { ascends } else { slot(&pair[0]) < slot(&pair[1]) }
        });
        let sound = complete
            && ordered
            && self.blocks.iter().all(|block| block.run < self.header.runs)
            && counted(BlockKind::Records) == self.footer.records
            && counted(BlockKind::Leases) == self.footer.leases
            && counted(BlockKind::Documents) == self.footer.documents;
        if !sound {
            return Err(self.damaged(footer_offset, "the directory does not match the footer"));
        }
        Ok(())
    }

    fn check_padding(
        &self,
        bytes: &impl SnapshotBytes,
        from: u64,
        to: u64,
    ) -> Result<(), SnapshotError> {
        let length = usize::try_from(to - from).ok().filter(|&length| length < FILE_ALIGNMENT);
        let length = length.ok_or_else(|| self.damaged(from, "the directory ends too early"))?;
        match read(bytes, from, length)?.iter().position(|&byte| byte != 0) {
            Some(slot) => {
                Err(self.damaged(from + slot as u64, "unexpected bytes after the directory"))
            }
            None => Ok(()),
        }
    }

    fn check_payload<'a>(
        &self,
        offset: u64,
        header: &BlockHeader,
        block: &'a [u8],
    ) -> Result<&'a [u8], SnapshotError> {
        let length = header.payload_length as usize;
        let padded = &block[BLOCK_HEADER_BYTES..];
        let sound = padded.len() == length.next_multiple_of(ALIGNMENT)
            && payload_crc(self.seed, padded) == header.payload_crc
            && padded[length..].iter().all(|&byte| byte == 0);
        if !sound {
            return Err(self.damaged(offset, "the checksum of a block does not match"));
        }
        Ok(&padded[..length])
    }

    /// Verifies a block, including header and padding, and returns its payload as it is stored. `bytes` must be
    /// aligned to [`ALIGNMENT`].
    pub(crate) fn payload<'a>(
        &self,
        number: usize,
        bytes: &'a [u8],
    ) -> Result<&'a [u8], SnapshotError> {
        let block = &self.blocks[number];
        assert!(bytes.as_ptr().addr().is_multiple_of(ALIGNMENT) && bytes.len() == block.bytes());
        let header = BlockHeader::decode(bytes, self.seed)
            .map_err(|defect| refuse(&self.name, block.offset, defect))?;
        let previous =
            number.checked_sub(1).map_or(self.header_crc, |before| self.blocks[before].crc);
        let expected = BlockHeader {
            payload_crc: header.value.payload_crc,
            previous_crc: previous,
            number: number as u32,
            kind: block.kind,
            payload_length: block.payload_length,
            run: block.run,
        };
        if header.value != expected || header.crc != block.crc {
            return Err(self.damaged(block.offset, "a block does not match the directory"));
        }
        self.check_payload(block.offset, &header.value, bytes)
    }

    /// Verifies a block, and fills `target` with its payload, which has the block's expanded length. `bytes` must
    /// be aligned to [`ALIGNMENT`].
    pub(crate) fn expand_into(
        &self,
        number: usize,
        bytes: &[u8],
        target: &mut [u8],
    ) -> Result<(), SnapshotError> {
        let block = &self.blocks[number];
        let stored = self.payload(number, bytes)?;
        if !block.is_compressed() {
            target.copy_from_slice(stored);
        } else if !expand(stored, target) {
            return Err(self.damaged(block.offset, "a block does not expand to its stated size"));
        }
        Ok(())
    }

    /// Verifies a block and returns its payload, which is expanded into `buffer` if it is compressed.
    pub(crate) fn expanded<'a>(
        &self,
        number: usize,
        bytes: &'a [u8],
        buffer: &'a mut AlignedVec,
    ) -> Result<&'a [u8], SnapshotError> {
        let Some(length) = self.blocks[number].expanded_length else {
            return self.payload(number, bytes);
        };
        buffer.resize(length as usize, 0);
        self.expand_into(number, bytes, buffer).map(|()| &buffer[..])
    }

    /// Verifies a record block and visits its entries in key order. `bytes` must be aligned to
    /// [`ALIGNMENT`].
    pub fn entries(
        &self,
        number: usize,
        bytes: &[u8],
        visit: impl FnMut(Settled),
    ) -> Result<(), SnapshotError> {
        self.entries_in(None, number, self.expanded(number, bytes, &mut AlignedVec::new())?, visit)
    }

    /// Like [`entries`](Layout::entries), given the block's expanded payload. Records are not copied if that lies
    /// in `chunk`.
    pub(crate) fn entries_in(
        &self,
        chunk: Option<&Chunk>,
        number: usize,
        payload: &[u8],
        mut visit: impl FnMut(Settled),
    ) -> Result<(), SnapshotError> {
        let block = &self.blocks[number];
        let wrong = |reason: &str| self.damaged(block.offset, reason);
        let rows = self.record_rows(number, payload)?;
        let mut last: Option<&[u8]> = None;
        for row in rows.rows.iter() {
            let key = row.key().ok_or_else(|| wrong("a key is longer than its record"))?;
            let follows = match last {
                None => key == &block.first_key[..],
                Some(last) => last < key,
            };
            if !follows {
                return Err(wrong("the keys of a block do not ascend"));
            }
            last = Some(key);
            let entry = row.entry(chunk).ok_or_else(|| wrong("a record has invalid revisions"))?;
            if entry.record.mod_revision() > self.footer.end.revision {
                return Err(wrong("a record is newer than the snapshot"));
            }
            visit(entry);
        }
        let next = self.records().get(number + 1).filter(|next| next.run == block.run);
        if let (Some(last), Some(next)) = (last, next)
            && last >= &next.first_key[..]
        {
            return Err(wrong("the keys of a run do not ascend"));
        }
        Ok(())
    }

    /// Reads a block and calls [`entries`](Self::entries).
    pub fn read_entries(
        &self,
        bytes: &impl SnapshotBytes,
        number: usize,
        visit: impl FnMut(Settled),
    ) -> Result<(), SnapshotError> {
        let block = &self.blocks[number];
        let read = read(bytes, block.offset, block.bytes())?;
        self.entries(number, &read, visit)
    }

    fn record_rows<'a>(
        &self,
        number: usize,
        payload: &'a [u8],
    ) -> Result<&'a ArchivedRecordRows<'a>, SnapshotError> {
        let block = &self.blocks[number];
        access::<ArchivedRecordRows<'_>>(payload)
            .filter(|rows| rows.rows.len() == block.rows as usize)
            .ok_or_else(|| self.damaged(block.offset, "no records"))
    }

    /// Passes the newest version or tombstone of each of `keys` that the snapshot holds to `found`, with the
    /// key's index, until that breaks. Each block is read once.
    pub fn find(
        &self,
        bytes: &impl SnapshotBytes,
        keys: &[&[u8]],
        mut found: impl FnMut(usize, Settled) -> ControlFlow<()>,
    ) -> Result<(), SnapshotError> {
        let located =
            keys.iter().enumerate().filter_map(|(at, key)| Some((self.block_of(key)?, at)));
        let mut located = Vec::from_iter(located);
        located.sort_unstable();
        let mut buffer = AlignedVec::new();
        for same in located.chunk_by(|one, next| one.0 == next.0) {
            let number = same[0].0;
            let block = &self.blocks[number];
            let read = read(bytes, block.offset, block.bytes())?;
            let rows = &self.record_rows(number, self.expanded(number, &read, &mut buffer)?)?.rows;
            for &(_, at) in same {
                let key = keys[at];
                let slot = rows.partition_point(|row| row.key().is_some_and(|other| other < key));
                let Some(row) = rows.get(slot).filter(|row| row.key() == Some(key)) else {
                    continue;
                };
                let invalid = || self.damaged(block.offset, "a record has invalid revisions");
                if found(at, row.entry(None).ok_or_else(invalid)?).is_break() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// The only block that may hold a key.
    fn block_of(&self, key: &[u8]) -> Option<usize> {
        let run = placement::shard_of(placement::hash(key), self.header.runs as usize) as u32;
        let blocks = self.blocks_of_runs(run..run + 1);
        let after =
            self.blocks[blocks.clone()].partition_point(|block| &block.first_key[..] <= key);
        Some(blocks.start + after.checked_sub(1)?)
    }

    /// The leases, in order.
    pub fn leases(&self, bytes: &impl SnapshotBytes) -> Result<Vec<LeaseRow>, SnapshotError> {
        let mut leases = Vec::new();
        for number in self.of_kind(BlockKind::Leases) {
            let block = &self.blocks[number];
            let read = read(bytes, block.offset, block.bytes())?;
            let rows = access::<ArchivedLeaseRows>(self.payload(number, &read)?)
                .filter(|rows| rows.rows.len() == block.rows as usize)
                .ok_or_else(|| self.damaged(block.offset, "no leases"))?;
            leases.extend(rows.rows.iter().map(|row| LeaseRow {
                id: row.id.to_native(),
                ttl: row.ttl.to_native(),
                remaining: row.remaining.to_native(),
            }));
        }
        Ok(leases)
    }

    /// The documents, in order of their names.
    pub fn documents(&self, bytes: &impl SnapshotBytes) -> Result<Vec<Document>, SnapshotError> {
        let mut documents = Vec::new();
        for number in self.of_kind(BlockKind::Documents) {
            let block = &self.blocks[number];
            let read = read(bytes, block.offset, block.bytes())?;
            let rows = access::<ArchivedDocumentRows<'_>>(self.payload(number, &read)?)
                .filter(|rows| rows.rows.len() == block.rows as usize)
                .ok_or_else(|| self.damaged(block.offset, "no documents"))?;
            documents.extend(rows.rows.iter().map(|row| Document {
                name: Bytes::copy_from_slice(&row.name),
                content: Bytes::copy_from_slice(&row.content),
            }));
        }
        Ok(documents)
    }

    /// Blocks are sorted by kind number.
    fn of_kind(&self, kind: BlockKind) -> std::ops::Range<usize> {
        let first = self.blocks.partition_point(|block| block.kind.number() < kind.number());
        let end = self.blocks.partition_point(|block| block.kind.number() <= kind.number());
        first..end
    }
}

/// Converts a directory row; `None` if it is invalid.
fn directory_block(row: &ArchivedDirectoryRow<'_>, is_compressed: bool) -> Option<Block> {
    let kind = BlockKind::from_number(row.kind.to_native())?;
    let payload_length = row.payload_length.to_native();
    let expanded_length =
        Some(row.expanded_length.to_native()).filter(|length| is_compressed && *length > 0);
    let may_expand = |length: u32| {
        kind == BlockKind::Records
            && (payload_length..=COMPRESSED_BYTES_MAX as u32).contains(&length)
    };
    let fits = payload_length as usize <= super::format::PAYLOAD_BYTES_MAX
        && expanded_length.is_none_or(may_expand);
    (fits && kind != BlockKind::Directory).then(|| Block {
        offset: row.offset.to_native(),
        kind,
        run: row.run.to_native(),
        rows: row.rows.to_native(),
        payload_length,
        expanded_length,
        crc: row.crc.to_native(),
        first_key: row.first_key.to_vec().into(),
    })
}

fn read(
    bytes: &impl SnapshotBytes,
    offset: u64,
    length: usize,
) -> Result<AlignedVec, SnapshotError> {
    if offset + length as u64 > bytes.length() {
        return Err(refuse(&bytes.name(), offset, Defect::Short));
    }
    let mut buffer = AlignedVec::with_capacity(length);
    buffer.resize(length, 0);
    bytes.read(offset, &mut buffer).map_err(|error| SnapshotError::Unreadable {
        file: bytes.name(),
        offset,
        reason: error.to_string(),
    })?;
    Ok(buffer)
}

fn refuse(file: &str, offset: u64, defect: Defect) -> SnapshotError {
    match defect {
        Defect::Newer(found) => {
            SnapshotError::NewerFormat { file: file.to_owned(), found, supported: FORMAT_VERSION }
        }
        defect => refuse_text(file, offset, defect.to_string()),
    }
}

fn refuse_text(file: &str, offset: u64, reason: String) -> SnapshotError {
    SnapshotError::Damaged { file: file.to_owned(), offset, reason }
}
