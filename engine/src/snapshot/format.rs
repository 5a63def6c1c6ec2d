//! The fixed parts of a snapshot file: header, block headers and footer.
//!
//! A file consists of a header, blocks, a directory and a footer. Its length is a multiple of 4096,
//! and numbers are little endian.
//!
//! All checksums are seeded with the CRC-32 of the 8 bytes `snapshot`, the directory's salt (8
//! bytes) and the snapshot's index (8 bytes), so a file from another directory or under another
//! name is rejected. Each block header holds the checksums of its payload and of the previous
//! header, so the footer, which holds the last, covers every byte.
//!
//! The header has 128 bytes:
//!
//! | Offset | Bytes | Field | Meaning |
//! |---|---|---|---|
//! | 0 | 8 | magic | `MSTYSNAP` |
//! | 8 | 4 | version | 3 if blocks may be compressed; otherwise 1, or 2 for a cluster member's snapshot |
//! | 12 | 4 | crc | of bytes 0 to 11 and 16 to 127 |
//! | 16 | 8 | index | Raft's index that was committed when the snapshot started |
//! | 24 | 8 | term | its term |
//! | 32 | 8 | revision | the store's revision then |
//! | 40 | 8 | compacted | the compacted revision |
//! | 48 | 24 | hard state | Raft's term, vote and commit that were durable then |
//! | 72 | 4 | runs | how many sorted runs of records there are |
//! | 76 | 8 | salt | from version 2: the salt that this file's checksums are seeded with |
//! | 84 | 8 | cluster | from version 2: the cluster's id, or 0 for a standalone server |
//! | 92 | 36 | | zero (version 1: from byte 76 on) |
//!
//! Each block starts at a multiple of 16 bytes and has a 32-byte header, a payload and zero
//! padding:
//!
//! | Offset | Bytes | Field | Meaning |
//! |---|---|---|---|
//! | 0 | 4 | magic | `MSSB` |
//! | 4 | 4 | crc | of bytes 8 to 31 |
//! | 8 | 4 | payload crc | of the payload and its padding |
//! | 12 | 4 | previous crc | the previous block's crc; the file header's for the first block |
//! | 16 | 4 | number | counts all blocks from 0 |
//! | 20 | 4 | kind | 1 records, 2 leases, 3 documents, 5 membership, 4 directory, in this order |
//! | 24 | 4 | payload length | bytes, without the padding |
//! | 28 | 4 | run | of records; 0 for others |
//!
//! The module `rows` defines the payloads. A cluster member's file has one block of kind 5, with Raft's
//! membership at the header's index, encoded as in the WAL. The payload of records is one zstd frame if the
//! directory states its expanded length. Checksums cover the bytes as they are stored.
//!
//! The directory has one row per earlier block, and takes as many blocks as it needs. Zeros follow,
//! and the file ends with a 96-byte footer:
//!
//! | Offset | Bytes | Field | Meaning |
//! |---|---|---|---|
//! | 0 | 8 | magic | `MSTYDONE` |
//! | 8 | 4 | crc | of bytes 12 to 95 |
//! | 12 | 4 | last crc | the last block's crc, which through the chain covers all blocks |
//! | 16 | 16 | end index, end revision | the last entry whose changes the file may hold |
//! | 32 | 8 | directory offset | where the directory's first block begins |
//! | 40 | 24 | records, leases, documents | the number of each |
//! | 64 | 8 | live bytes | of the keys and values of records that are not tombstones |
//! | 72 | 8 | file bytes | the file's length |
//! | 80 | 4 | blocks | the number of blocks, including the directory's |
//! | 84 | 12 | | zero |

use crate::record::Revision;

/// The newest supported snapshot format.
pub(crate) const FORMAT_VERSION: u32 = VERSION_COMPRESSED;

/// The format of single-node snapshots.
const VERSION_SINGLE_NODE: u32 = 1;

/// The format of snapshots that other cluster members can use.
const VERSION_CLUSTER: u32 = 2;

/// The format of either kind in a data directory of format 5.
const VERSION_COMPRESSED: u32 = 3;

/// Block alignment, which rkyv needs for in-place access.
pub(crate) const ALIGNMENT: usize = 16;

/// The file length is a multiple of this, for direct I/O.
pub(crate) const FILE_ALIGNMENT: usize = 4096;

pub(crate) const HEADER_BYTES: usize = 128;

/// The header offset of the checksum salt, from format 2 on.
const SALT_OFFSET: usize = 76;

pub(crate) const BLOCK_HEADER_BYTES: usize = 32;
pub(crate) const FOOTER_BYTES: usize = 96;

/// The largest block payload: the largest record that the WAL can hold, with its key.
pub(crate) const PAYLOAD_BYTES_MAX: usize = crate::limits::LOG_PAYLOAD_BYTES + (64 << 10);

/// Maximum number of runs; far above any core count.
pub(crate) const RUNS_MAX: u32 = 1 << 16;

const MAGIC: [u8; 8] = *b"MSTYSNAP";
const BLOCK_MAGIC: [u8; 4] = *b"MSSB";
const FOOTER_MAGIC: [u8; 8] = *b"MSTYDONE";

/// The state at the start of a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Header {
    /// The committed index at the start; `term` and `revision` belong to it. Replay continues with
    /// the next entry.
    pub index: u64,
    pub term: u64,
    pub revision: Revision,
    /// The compaction revision.
    pub compacted: Revision,
    /// The durable hard state at the start.
    pub raft_term: u64,
    pub raft_vote: u64,
    pub raft_commit: u64,
    /// The number of sorted record runs, one per shard.
    pub runs: u32,
    /// The cluster id; 0 for a single-node snapshot, which has no membership.
    pub cluster_id: u64,
    /// Whether blocks of records may be compressed.
    pub is_compressed: bool,
}

/// The data directory in which a snapshot is opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Owner {
    pub salt: u64,
    /// Snapshots from other members of this cluster are accepted too; 0 if single-node.
    pub cluster_id: u64,
}

/// A single-node owner with this salt.
impl From<u64> for Owner {
    fn from(salt: u64) -> Owner {
        Owner { salt, cluster_id: 0 }
    }
}

/// The state at the end of a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct End {
    /// The committed index when the last slice was taken. The WAL must reach it.
    pub index: u64,
    pub revision: Revision,
}

/// The last bytes of the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Footer {
    pub end: End,
    /// The offset of the directory blocks, which extend to the footer.
    pub directory_offset: u64,
    /// All blocks, those of the directory included.
    pub blocks: u32,
    /// The last block's header checksum.
    pub last_crc: u32,
    pub records: u64,
    pub leases: u64,
    pub documents: u64,
    /// Bytes of the keys and values of live records.
    pub live_bytes: u64,
    pub file_bytes: u64,
}

/// What a block holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BlockKind {
    Records,
    Leases,
    Documents,
    /// The encoded [`mainstay_raft::Membership`] at the snapshot's first index.
    Membership,
    Directory,
}

impl BlockKind {
    pub fn number(self) -> u32 {
        match self {
            BlockKind::Records => 1,
            BlockKind::Leases => 2,
            BlockKind::Documents => 3,
            BlockKind::Directory => 4,
            BlockKind::Membership => 5,
        }
    }

    pub(crate) fn from_number(number: u32) -> Option<BlockKind> {
        let all = [
            BlockKind::Records,
            BlockKind::Leases,
            BlockKind::Documents,
            BlockKind::Directory,
            BlockKind::Membership,
        ];
        all.into_iter().find(|kind| kind.number() == number)
    }
}

/// A block header, without its own checksum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BlockHeader {
    /// The checksum of the payload and its padding.
    pub payload_crc: u32,
    /// The header checksum of the block before, the file header's for the first.
    pub previous_crc: u32,
    /// Counts the blocks from 0.
    pub number: u32,
    pub kind: BlockKind,
    /// Bytes, without the padding.
    pub payload_length: u32,
    /// The run of a record block; 0 for other kinds.
    pub run: u32,
}

/// The checksum seed of a snapshot.
pub fn seed(salt: u64, index: u64) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(b"snapshot");
    hasher.update(&salt.to_le_bytes());
    hasher.update(&index.to_le_bytes());
    hasher.finalize()
}

fn checksum(seed: u32, bytes: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new_with_initial(seed);
    hasher.update(bytes);
    hasher.finalize()
}

/// The checksum of a block's payload with its padding.
pub(crate) fn payload_crc(seed: u32, padded: &[u8]) -> u32 {
    checksum(seed, padded)
}

/// Bytes that a block with this payload takes, header and padding included.
pub(crate) fn block_bytes(payload_length: usize) -> usize {
    BLOCK_HEADER_BYTES + payload_length.next_multiple_of(ALIGNMENT)
}

/// A cursor over little-endian fields.
struct Fields<'a> {
    bytes: &'a [u8],
    offset: usize,
}

impl Fields<'_> {
    fn array<const N: usize>(&mut self) -> [u8; N] {
        let field = self.bytes[self.offset..].first_chunk::<N>().expect("the length was checked");
        self.offset += N;
        *field
    }

    fn u32(&mut self) -> u32 {
        u32::from_le_bytes(self.array())
    }

    fn u64(&mut self) -> u64 {
        u64::from_le_bytes(self.array())
    }

    fn revision(&mut self) -> Revision {
        Revision::from_le_bytes(self.array())
    }

    /// Whether all that is left is zero.
    fn rest_is_zero(&self) -> bool {
        self.bytes[self.offset..].iter().all(|&byte| byte == 0)
    }
}

/// A header that was read, with its checksum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Read<T> {
    pub value: T,
    pub crc: u32,
}

/// Why bytes fail to decode.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Defect {
    #[error("the file is too short")]
    Short,
    #[error("{0} does not begin here")]
    Magic(&'static str),
    #[error("format {0}")]
    Newer(u32),
    #[error("the checksum of {0} does not match")]
    Checksum(&'static str),
    #[error("{0}")]
    Wrong(&'static str),
}

impl Header {
    pub fn encode(&self, salt: u64) -> Read<[u8; HEADER_BYTES]> {
        let mut bytes = [0; HEADER_BYTES];
        bytes[0..8].copy_from_slice(&MAGIC);
        bytes[8..12].copy_from_slice(&self.version().to_le_bytes());
        put(
            &mut bytes[16..],
            &[
                &self.index.to_le_bytes(),
                &self.term.to_le_bytes(),
                &self.revision.to_le_bytes(),
                &self.compacted.to_le_bytes(),
                &self.raft_term.to_le_bytes(),
                &self.raft_vote.to_le_bytes(),
                &self.raft_commit.to_le_bytes(),
                &self.runs.to_le_bytes(),
            ],
        );
        if self.version() >= VERSION_CLUSTER {
            put(&mut bytes[SALT_OFFSET..], &[&salt.to_le_bytes(), &self.cluster_id.to_le_bytes()]);
        }
        let crc = header_crc(seed(salt, self.index), &bytes);
        bytes[12..16].copy_from_slice(&crc.to_le_bytes());
        Read { value: bytes, crc }
    }

    /// The index in a header, unverified until the header is decoded with it.
    pub(crate) fn claimed_index(bytes: &[u8]) -> Option<u64> {
        let bytes: &[u8; HEADER_BYTES] = bytes.first_chunk()?;
        (bytes[0..8] == MAGIC).then(|| Fields { bytes, offset: 16 }.u64())
    }

    fn version(&self) -> u32 {
        match (self.is_compressed, self.cluster_id) {
            (true, _) => VERSION_COMPRESSED,
            (false, 0) => VERSION_SINGLE_NODE,
            (false, _) => VERSION_CLUSTER,
        }
    }

    /// Decodes the header and returns it with the checksum salt. Never panics.
    pub(crate) fn decode(
        bytes: &[u8],
        owner: Owner,
        index: u64,
    ) -> Result<(Read<Header>, u64), Defect> {
        let bytes: &[u8; HEADER_BYTES] = bytes.first_chunk().ok_or(Defect::Short)?;
        if bytes[0..8] != MAGIC {
            return Err(Defect::Magic("a snapshot"));
        }
        let mut fields = Fields { bytes, offset: 8 };
        let version = fields.u32();
        let crc = fields.u32();
        let own = Fields { bytes, offset: SALT_OFFSET }.u64();
        let salt = if version >= VERSION_CLUSTER { own } else { owner.salt };
        if crc != header_crc(seed(salt, index), bytes) {
            return Err(Defect::Checksum("the header (it may be from another directory)"));
        }
        if version > FORMAT_VERSION {
            return Err(Defect::Newer(version));
        }
        let mut header = Header {
            index: fields.u64(),
            term: fields.u64(),
            revision: fields.revision(),
            compacted: fields.revision(),
            raft_term: fields.u64(),
            raft_vote: fields.u64(),
            raft_commit: fields.u64(),
            runs: fields.u32(),
            cluster_id: 0,
            is_compressed: version == VERSION_COMPRESSED,
        };
        if version >= VERSION_CLUSTER {
            fields.u64();
            header.cluster_id = fields.u64();
        }
        let sound = fields.rest_is_zero()
            && header.index == index
            && (1..=RUNS_MAX).contains(&header.runs)
            && header.revision > 0
            && (0..=header.revision).contains(&header.compacted)
            && version == header.version();
        if !sound {
            return Err(Defect::Wrong("the header is inconsistent"));
        }
        if salt != owner.salt && header.cluster_id == 0 {
            return Err(Defect::Wrong("the snapshot is from another directory"));
        }
        if salt != owner.salt && header.cluster_id != owner.cluster_id {
            return Err(Defect::Wrong("the snapshot belongs to another cluster"));
        }
        Ok((Read { value: header, crc }, salt))
    }
}

/// Covers the header except the checksum field.
fn header_crc(seed: u32, bytes: &[u8; HEADER_BYTES]) -> u32 {
    checksum(checksum(seed, &bytes[..12]), &bytes[16..])
}

fn put(target: &mut [u8], fields: &[&[u8]]) {
    let mut offset = 0;
    for field in fields {
        target[offset..offset + field.len()].copy_from_slice(field);
        offset += field.len();
    }
}

impl BlockHeader {
    pub fn encode(&self, seed: u32) -> Read<[u8; BLOCK_HEADER_BYTES]> {
        let mut bytes = [0; BLOCK_HEADER_BYTES];
        bytes[0..4].copy_from_slice(&BLOCK_MAGIC);
        put(
            &mut bytes[8..],
            &[
                &self.payload_crc.to_le_bytes(),
                &self.previous_crc.to_le_bytes(),
                &self.number.to_le_bytes(),
                &self.kind.number().to_le_bytes(),
                &self.payload_length.to_le_bytes(),
                &self.run.to_le_bytes(),
            ],
        );
        let crc = checksum(seed, &bytes[8..]);
        bytes[4..8].copy_from_slice(&crc.to_le_bytes());
        Read { value: bytes, crc }
    }

    /// Never panics.
    pub fn decode(bytes: &[u8], seed: u32) -> Result<Read<BlockHeader>, Defect> {
        let bytes: &[u8; BLOCK_HEADER_BYTES] = bytes.first_chunk().ok_or(Defect::Short)?;
        if bytes[0..4] != BLOCK_MAGIC {
            return Err(Defect::Magic("a block"));
        }
        let mut fields = Fields { bytes, offset: 4 };
        let crc = fields.u32();
        if crc != checksum(seed, &bytes[8..]) {
            return Err(Defect::Checksum("a block's header"));
        }
        let payload_crc = fields.u32();
        let previous_crc = fields.u32();
        let number = fields.u32();
        let kind = BlockKind::from_number(fields.u32());
        let kind = kind.ok_or(Defect::Wrong("a block of unknown kind"))?;
        let payload_length = fields.u32();
        let run = fields.u32();
        if payload_length as usize > PAYLOAD_BYTES_MAX {
            return Err(Defect::Wrong("a block that is too large"));
        }
        let value = BlockHeader { payload_crc, previous_crc, number, kind, payload_length, run };
        Ok(Read { value, crc })
    }
}

impl Footer {
    pub fn encode(&self, seed: u32) -> [u8; FOOTER_BYTES] {
        let mut bytes = [0; FOOTER_BYTES];
        bytes[0..8].copy_from_slice(&FOOTER_MAGIC);
        put(
            &mut bytes[12..],
            &[
                &self.last_crc.to_le_bytes(),
                &self.end.index.to_le_bytes(),
                &self.end.revision.to_le_bytes(),
                &self.directory_offset.to_le_bytes(),
                &self.records.to_le_bytes(),
                &self.leases.to_le_bytes(),
                &self.documents.to_le_bytes(),
                &self.live_bytes.to_le_bytes(),
                &self.file_bytes.to_le_bytes(),
                &self.blocks.to_le_bytes(),
            ],
        );
        let crc = checksum(seed, &bytes[12..]);
        bytes[8..12].copy_from_slice(&crc.to_le_bytes());
        bytes
    }

    /// Never panics.
    pub(crate) fn decode(bytes: &[u8], seed: u32) -> Result<Footer, Defect> {
        let bytes: &[u8; FOOTER_BYTES] = bytes.first_chunk().ok_or(Defect::Short)?;
        if bytes[0..8] != FOOTER_MAGIC {
            return Err(Defect::Magic("the footer of a complete snapshot"));
        }
        let mut fields = Fields { bytes, offset: 8 };
        let crc = fields.u32();
        if crc != checksum(seed, &bytes[12..]) {
            return Err(Defect::Checksum("the footer"));
        }
        let last_crc = fields.u32();
        let end = End { index: fields.u64(), revision: fields.revision() };
        let footer = Footer {
            end,
            last_crc,
            directory_offset: fields.u64(),
            records: fields.u64(),
            leases: fields.u64(),
            documents: fields.u64(),
            live_bytes: fields.u64(),
            file_bytes: fields.u64(),
            blocks: fields.u32(),
        };
        if !fields.rest_is_zero() {
            return Err(Defect::Wrong("the footer has unexpected trailing bytes"));
        }
        Ok(footer)
    }
}

/// `000000000000001a.snap`: named by the index after which replay starts.
pub(crate) fn file_name(index: u64) -> String {
    format!("{index:016x}.snap")
}

/// The index in a snapshot's file name; `None` for other files.
pub fn parse_file_name(name: &str) -> Option<u64> {
    let digits = name.strip_suffix(".snap")?;
    let lower = |byte: u8| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte);
    if digits.len() != 16 || !digits.bytes().all(lower) {
        return None;
    }
    u64::from_str_radix(digits, 16).ok()
}
