//! The key index: a sorted file next to a segment that lists where each key was changed.
//!
//! It is a cache. Checksums detect damage and bind it to its segment, from which it can always be
//! rebuilt.
//!
//! Numbers are little endian. Blocks have 4096 bytes, and the first is the header:
//!
//! | Offset | Bytes | Field | Meaning |
//! |---|---|---|---|
//! | 0 | 4 | magic | `MSKI` |
//! | 4 | 4 | crc | CRC-32 of bytes 8 to 71, seeded as described below, with block number 0 |
//! | 8 | 4 | version | 1 |
//! | 12 | 4 | | zero |
//! | 16 | 8 | segment | its sequence number |
//! | 24 | 8 | base | the revision before the segment: `revision after` of its first frame |
//! | 32 | 8 | revision after | that of the next segment's first frame |
//! | 40 | 8 | log end | bytes of the segment that hold frames |
//! | 48 | 8 | entries | the number of entries |
//! | 56 | 16 | | zero |
//!
//! Each other block holds 255 entries, except that the last may have fewer. Entries are sorted by
//! hash, age and block:
//!
//! | Offset | Bytes | Field | Meaning |
//! |---|---|---|---|
//! | 0 | 8 | hash | XXH3 (64 bits, no seed) of the key |
//! | 8 | 4 | age | the change's revision minus `base` |
//! | 12 | 4 | block | where its frame begins in the segment, in units of 4 KiB |
//!
//! Bytes 4080 to 4083 of such a block are the CRC-32 of bytes 0 to 4079, and the rest is zero. Each
//! checksum is seeded with the segment's seed and the block's number (8 bytes; 0 for the header),
//! so no block can pass for another.

use super::frame::seed;
use crate::record::Revision;

/// A change in an entry: the key's hash and the revision.
pub(crate) type ChangedKey = (u64, Revision);

/// The only supported file version. Files of other versions are rebuilt.
pub(crate) const KEY_INDEX_VERSION: u32 = 1;

/// Bytes of the header and of each block.
pub(crate) const INDEX_BLOCK_BYTES: usize = 4096;

/// Items per block, leaving space for the checksum.
pub(crate) const BLOCK_ITEMS: usize = (INDEX_BLOCK_BYTES - ITEM_BYTES) / ITEM_BYTES;

const ITEM_BYTES: usize = 16;
const HEADER_BYTES: usize = 72;
const MAGIC: [u8; 4] = *b"MSKI";

/// One change of a key. Sorts in file order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct KeyPosition {
    /// [`placement::hash`](crate::placement::hash) of the key.
    pub hash: u64,
    /// Revisions since the segment's [`base`](Header::base).
    pub age: u32,
    /// The offset of the change's frame, in 4 KiB blocks.
    pub block: u32,
}

/// The header of a key index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Header {
    /// The segment's number.
    pub sequence: u64,
    /// The revision before the segment, which ages are relative to.
    pub base: Revision,
    /// The revision after the segment.
    pub revision_after: Revision,
    /// Bytes of the segment that are indexed: all of its frames.
    pub log_end: u64,
    /// How many changes there are.
    pub entries: u64,
}

/// Why a key index is unusable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum KeyIndexDefect {
    #[error("it is too short")]
    Short,
    #[error("it is not a key index, or has another version")]
    Magic,
    #[error("a checksum does not match")]
    Checksum,
    #[error("it is out of date")]
    Stale,
}

impl Header {
    /// The number of blocks after the header.
    pub(crate) fn blocks(&self) -> u64 {
        self.entries.div_ceil(BLOCK_ITEMS as u64)
    }

    /// Bytes of the whole file.
    pub(crate) fn file_bytes(&self) -> u64 {
        (1 + self.blocks()) * INDEX_BLOCK_BYTES as u64
    }

    fn encode(&self, salt: u64) -> [u8; INDEX_BLOCK_BYTES] {
        let mut bytes = [0; INDEX_BLOCK_BYTES];
        bytes[0..4].copy_from_slice(&MAGIC);
        bytes[8..12].copy_from_slice(&KEY_INDEX_VERSION.to_le_bytes());
        bytes[16..24].copy_from_slice(&self.sequence.to_le_bytes());
        bytes[24..32].copy_from_slice(&self.base.to_le_bytes());
        bytes[32..40].copy_from_slice(&self.revision_after.to_le_bytes());
        bytes[40..48].copy_from_slice(&self.log_end.to_le_bytes());
        bytes[48..56].copy_from_slice(&self.entries.to_le_bytes());
        let crc = crc(salt, self.sequence, 0, &bytes[8..HEADER_BYTES]);
        bytes[4..8].copy_from_slice(&crc.to_le_bytes());
        bytes
    }

    /// Reads the first block of a file that should be of segment `sequence`.
    pub(crate) fn decode(bytes: &[u8], salt: u64, sequence: u64) -> Result<Header, KeyIndexDefect> {
        let bytes: &[u8; HEADER_BYTES] = bytes.first_chunk().ok_or(KeyIndexDefect::Short)?;
        let version = u32_at(bytes, 8);
        if bytes[0..4] != MAGIC || version != KEY_INDEX_VERSION {
            return Err(KeyIndexDefect::Magic);
        }
        if crc(salt, sequence, 0, &bytes[8..]) != u32_at(bytes, 4) {
            return Err(KeyIndexDefect::Checksum);
        }
        let header = Header {
            sequence: u64_at(bytes, 16),
            base: u64_at(bytes, 24) as i64,
            revision_after: u64_at(bytes, 32) as i64,
            log_end: u64_at(bytes, 40),
            entries: u64_at(bytes, 48),
        };
        if header.sequence != sequence {
            return Err(KeyIndexDefect::Stale);
        }
        Ok(header)
    }
}

/// Encodes a file from sorted entries.
#[cfg(test)]
pub(crate) fn encode(header: &Header, entries: &[KeyPosition], salt: u64) -> Vec<u8> {
    blocks(*header, entries.iter().copied(), salt).flatten().collect()
}

/// Like [`encode`], a block at a time.
pub(crate) fn blocks(
    header: Header,
    mut entries: impl Iterator<Item = KeyPosition>,
    salt: u64,
) -> impl Iterator<Item = [u8; INDEX_BLOCK_BYTES]> {
    let mut last = None;
    let block = move |number: u64| {
        let mut bytes = [0; INDEX_BLOCK_BYTES];
        let (items, trailer) = bytes.split_at_mut(INDEX_BLOCK_BYTES - ITEM_BYTES);
        let remaining = (header.entries - number * BLOCK_ITEMS as u64) as usize;
        for item in items.as_chunks_mut::<ITEM_BYTES>().0.iter_mut().take(remaining) {
            let entry = entries.next().expect("the header counts the entries");
            assert!(last.replace(entry) <= Some(entry), "the entries are sorted");
            item[..8].copy_from_slice(&entry.hash.to_le_bytes());
            item[8..12].copy_from_slice(&entry.age.to_le_bytes());
            item[12..].copy_from_slice(&entry.block.to_le_bytes());
        }
        assert!(
            remaining > BLOCK_ITEMS || entries.next().is_none(),
            "the header counts the entries"
        );
        trailer[..4].copy_from_slice(&crc(salt, header.sequence, 1 + number, items).to_le_bytes());
        bytes
    };
    std::iter::once(header.encode(salt)).chain((0..header.blocks()).map(block))
}

/// A block of entries that was read and checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Block(Vec<KeyPosition>);

impl Block {
    /// Decodes block `number`, counted from 0 after the header.
    pub(crate) fn decode(
        bytes: &[u8],
        header: &Header,
        number: u64,
        salt: u64,
    ) -> Result<Block, KeyIndexDefect> {
        let bytes: &[u8; INDEX_BLOCK_BYTES] = bytes.first_chunk().ok_or(KeyIndexDefect::Short)?;
        let (items, trailer) = bytes.split_at(INDEX_BLOCK_BYTES - ITEM_BYTES);
        if crc(salt, header.sequence, 1 + number, items) != u32_at(trailer, 0) {
            return Err(KeyIndexDefect::Checksum);
        }
        let before = number * BLOCK_ITEMS as u64;
        let count = header.entries.saturating_sub(before).min(BLOCK_ITEMS as u64) as usize;
        let items = items.as_chunks::<ITEM_BYTES>().0.iter().take(count).map(|item| KeyPosition {
            hash: u64_at(item, 0),
            age: u32_at(item, 8),
            block: u32_at(item, 12),
        });
        let block = Block(items.collect());
        // Searches rely on the order.
        if block.0.is_empty() || !block.0.is_sorted() {
            return Err(KeyIndexDefect::Stale);
        }
        Ok(block)
    }
}

/// Finds the last entry of `hash` with an age of at most `age`, and its ordinal. Hashes are
/// uniform, so interpolation usually calls `read` for only one or two blocks.
pub(crate) fn find_last<E>(
    header: &Header,
    hash: u64,
    age: u32,
    mut read: impl FnMut(u64) -> Result<Block, E>,
) -> Result<Option<(u64, KeyPosition)>, E> {
    let target = KeyPosition { hash, age, block: u32::MAX };
    // The entry, if any, is in blocks `low..high` or is the last one before `low`.
    let mut low = 0;
    let mut high = header.blocks();
    let mut step = 1;
    let mut guess = ((u128::from(hash) * u128::from(high)) >> 64) as u64;
    let mut lower_seen = false;
    let mut upper_seen = false;
    let mut best = None;
    while low < high {
        let Block(items) = read(guess)?;
        let upto = items.partition_point(|item| *item <= target);
        if let Some(last) = upto.checked_sub(1) {
            best = Some((guess * BLOCK_ITEMS as u64 + last as u64, items[last]));
            low = guess + 1;
            lower_seen = true;
        }
        if upto < items.len() {
            high = guess;
            upper_seen = true;
            if upto > 0 {
                break;
            }
        }
        // Gallop outwards from the guess, then bisect once both bounds are known.
        guess = match (lower_seen, upper_seen) {
            (true, true) => low.midpoint(high),
            (true, false) => (guess + step).min(high.saturating_sub(1)),
            _ => guess.saturating_sub(step).max(low),
        };
        step *= 2;
    }
    Ok(best.filter(|(_, found)| found.hash == hash))
}

/// Returns the entry before ordinal `number` if it has the same hash. Used after a hash collision.
pub(crate) fn find_before<E>(
    number: u64,
    hash: u64,
    read: impl FnOnce(u64) -> Result<Block, E>,
) -> Result<Option<(u64, KeyPosition)>, E> {
    let Some(number) = number.checked_sub(1) else { return Ok(None) };
    let Block(items) = read(number / BLOCK_ITEMS as u64)?;
    let item = items.get((number % BLOCK_ITEMS as u64) as usize).copied();
    Ok(item.filter(|item| item.hash == hash).map(|item| (number, item)))
}

/// Seeded with the segment and the block number, so that a misplaced block is detected.
fn crc(salt: u64, sequence: u64, block: u64, bytes: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new_with_initial(seed(salt, sequence));
    hasher.update(&block.to_le_bytes());
    hasher.update(bytes);
    hasher.finalize()
}

fn u32_at(bytes: &[u8], offset: usize) -> u32 {
    let mut field = [0; 4];
    field.copy_from_slice(&bytes[offset..offset + 4]);
    u32::from_le_bytes(field)
}

fn u64_at(bytes: &[u8], offset: usize) -> u64 {
    let mut field = [0; 8];
    field.copy_from_slice(&bytes[offset..offset + 8]);
    u64::from_le_bytes(field)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::tests::Random;

    const SALT: u64 = 0x0123_4567_89ab_cdef;

    fn header(entries: usize) -> Header {
        let entries = entries as u64;
        Header { sequence: 26, base: 1000, revision_after: 3005, log_end: 40_960, entries }
    }

    /// Changes of some keys, sorted.
    fn positions(random: &mut Random, keys: usize, changes: usize) -> Vec<KeyPosition> {
        let hashes: Vec<u64> = (0..keys.max(1)).map(|_| random.next()).collect();
        let mut positions: Vec<KeyPosition> = (0..changes)
            .map(|change| KeyPosition {
                hash: hashes[random.below(hashes.len())],
                age: 1 + change as u32 / 3,
                block: 1 + change as u32 / 5,
            })
            .collect();
        positions.sort_unstable();
        positions
    }

    fn read_back(bytes: &[u8], number: u64) -> Result<Block, KeyIndexDefect> {
        let header = Header::decode(bytes, SALT, 26)?;
        let start = (1 + number) as usize * INDEX_BLOCK_BYTES;
        Block::decode(bytes.get(start..).unwrap_or_default(), &header, number, SALT)
    }

    #[test]
    fn searches_equal_a_scan() {
        for seed in 0..60 {
            let mut random = Random(seed);
            let keys = [1, 7, 3000][seed as usize % 3];
            let changes = random.below(6000);
            let positions = positions(&mut random, keys, changes);
            let header = header(positions.len());
            let bytes = encode(&header, &positions, SALT);
            assert_eq!(bytes.len() as u64, header.file_bytes());
            assert_eq!(Header::decode(&bytes, SALT, 26), Ok(header));
            let mut reads = 0;
            for _ in 0..50 {
                let hash = match positions.get(random.below(positions.len() + 1)) {
                    Some(position) => position.hash,
                    None => random.next(),
                };
                let age = random.below(2100) as u32;
                let read = |number| {
                    reads += 1;
                    read_back(&bytes, number)
                };
                let found = find_last(&header, hash, age, read).unwrap();
                let upto = positions.partition_point(|p| (p.hash, p.age) <= (hash, age));
                let last = upto.checked_sub(1).filter(|&last| positions[last].hash == hash);
                let expected = last.map(|last| (last as u64, positions[last]));
                assert_eq!(found, expected, "seed {seed}");
                if let Some((number, _)) = found {
                    let before = find_before(number, hash, |block| read_back(&bytes, block));
                    let before_last = last.and_then(|last| last.checked_sub(1));
                    let expected = before_last.filter(|&last| positions[last].hash == hash);
                    let expected = expected.map(|last| (last as u64, positions[last]));
                    assert_eq!(before, Ok(expected), "seed {seed}");
                }
            }
            assert!(reads < 50 * 8, "seed {seed}: {reads} blocks read");
        }
    }

    #[test]
    fn no_flipped_bit_goes_unnoticed() {
        let positions = positions(&mut Random(1), 40, 300);
        let bytes = encode(&header(positions.len()), &positions, SALT);
        let intact = |bytes: &[u8]| (0..2).all(|number| read_back(bytes, number).is_ok());
        assert!(intact(&bytes));
        let last_item = 2 * INDEX_BLOCK_BYTES + 45 * ITEM_BYTES;
        let header = 0..HEADER_BYTES;
        for byte in header.chain(INDEX_BLOCK_BYTES..INDEX_BLOCK_BYTES + 40).chain([last_item - 1]) {
            for bit in 0..8 {
                let mut damaged = bytes.clone();
                damaged[byte] ^= 1 << bit;
                assert!(!intact(&damaged), "byte {byte} bit {bit}");
            }
        }
        for length in [0, HEADER_BYTES - 1, 2 * INDEX_BLOCK_BYTES, bytes.len() - 1] {
            assert!(!intact(&bytes[..length]), "{length} bytes");
        }
        // Swapped blocks.
        let mut swapped = bytes[..INDEX_BLOCK_BYTES].to_vec();
        swapped.extend_from_slice(&bytes[2 * INDEX_BLOCK_BYTES..]);
        swapped.extend_from_slice(&bytes[INDEX_BLOCK_BYTES..2 * INDEX_BLOCK_BYTES]);
        assert!(!intact(&swapped));
        assert_eq!(Header::decode(&bytes, SALT, 27), Err(KeyIndexDefect::Checksum));
        assert_eq!(Header::decode(&bytes, SALT + 1, 26), Err(KeyIndexDefect::Checksum));
    }

    /// The encoding must match the golden file; any change needs a new version.
    #[test]
    fn version_1_matches_the_golden_file() {
        let golden = include_bytes!("key_index_v1.bin");
        let position = |hash, age, block| KeyPosition { hash, age, block };
        let positions = [
            position(1, 1, 1),
            position(1, 3, 2),
            position(0x8000_0000_0000_0000, 2, 1),
            position(u64::MAX, 4, 9),
        ];
        assert_eq!(encode(&header(4), &positions, SALT), golden);
        let found = find_last(&header(4), 1, 2, |number| read_back(golden, number));
        assert_eq!(found, Ok(Some((0, positions[0]))));
    }
}
