//! Per-segment key index: where each key was changed. It is in memory while the segment is written
//! and in a file next to it afterwards. A missing or damaged file is rebuilt from the segment.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::HistoryError;
use super::frames::visit_frames;
use super::index::Extent;
use crate::driver::disk::file::SegmentFile;
use crate::driver::disk::fs::{self, Access, File};
use crate::limits::{BACKGROUND_STEP_BYTES, LOG_KEYS_AT_ONCE};
use crate::log::decode::visit_changes;
use crate::log::frame::{BLOCK_BYTES, FrameHeader, FrameKind};
use crate::log::key_index::{
    Block, ChangedKey, Header, INDEX_BLOCK_BYTES, KeyIndexDefect, KeyPosition, blocks, find_before,
    find_last,
};
use crate::placement;
use crate::record::Revision;

/// The changes in an entry's payload.
pub(crate) fn changed_keys(before: Revision, after: Revision, payload: &[u8]) -> Vec<ChangedKey> {
    let mut keys = Vec::new();
    let visited = visit_changes(before, after, payload, |change| {
        keys.push((placement::hash(change.key), change.revision));
    });
    visited.expect("this is what the store has encoded");
    keys
}

/// The changes of a segment, or of its tail, in write order.
#[derive(Debug, Default)]
pub(crate) struct OpenKeys {
    /// The revision that ages are relative to.
    base: Revision,
    /// Frames before this offset were written before the process started.
    pub(crate) from: u64,
    /// The changes of those frames, sorted. Loaded on demand.
    pub(crate) early: Option<Arc<Vec<KeyPosition>>>,
    /// Immutable chunks of [`LOG_KEYS_AT_ONCE`] changes.
    full: Vec<Arc<Vec<KeyPosition>>>,
    tail: Vec<KeyPosition>,
}

impl OpenKeys {
    pub(crate) fn new(base: Revision, from: u64) -> OpenKeys {
        OpenKeys { base, from, ..OpenKeys::default() }
    }

    pub(crate) fn add(&mut self, offset: u64, keys: &[ChangedKey]) {
        for &(hash, revision) in keys {
            self.push(KeyPosition { hash, age: age(self.base, revision), block: block(offset) });
        }
    }

    fn push(&mut self, position: KeyPosition) {
        self.tail.push(position);
        if self.tail.len() >= LOG_KEYS_AT_ONCE {
            self.full.push(Arc::new(std::mem::take(&mut self.tail)));
        }
    }

    /// All changes from `from` on.
    pub(crate) fn later(&self) -> Vec<Arc<Vec<KeyPosition>>> {
        let mut keys = self.full.clone();
        keys.push(Arc::new(self.tail.clone()));
        keys
    }
}

fn age(base: Revision, revision: Revision) -> u32 {
    u32::try_from(revision - base).expect("a segment holds less than 2^32 revisions")
}

fn block(offset: u64) -> u32 {
    u32::try_from(offset / BLOCK_BYTES as u64).expect("a segment has less than 2^32 blocks")
}

/// Reads the changes in an extent from disk and sorts them.
pub(crate) fn scan(
    extent: &Extent,
    base: Revision,
    salt: u64,
) -> Result<Vec<KeyPosition>, HistoryError> {
    let mut positions: Vec<KeyPosition> = Vec::new();
    visit_frames(extent, salt, |offset, header: &FrameHeader, payload| {
        if header.kind != FrameKind::Entry {
            return Ok(());
        }
        let block = block(offset);
        visit_changes(header.revision_before, header.revision_after, payload, |change| {
            let hash = placement::hash(change.key);
            positions.push(KeyPosition { hash, age: age(base, change.revision), block });
        })
        .map_err(|error| error.to_string())
    })?;
    positions.sort_unstable();
    Ok(positions)
}

/// The path of a segment's key index file.
pub(crate) fn key_file(segment: &Path) -> PathBuf {
    segment.with_extension("keys")
}

/// Writes a segment's key index to a temporary file and renames it. It is not synced, because a
/// file damaged by a crash is rebuilt.
pub(crate) fn write(
    segment: &Path,
    header: &Header,
    sorted: impl Iterator<Item = KeyPosition>,
    salt: u64,
) -> io::Result<()> {
    let path = key_file(segment);
    let draft = path.with_extension("keys.tmp");
    let written = fs::open(&draft, Access::CREATE)
        .and_then(|file| write_blocks(&file, blocks(*header, sorted, salt)))
        .and_then(|()| fs::rename(&draft, &path));
    if written.is_err() {
        let _ = fs::remove_file(&draft);
    }
    written
}

fn write_blocks(
    file: &File,
    mut blocks: impl Iterator<Item = [u8; INDEX_BLOCK_BYTES]>,
) -> io::Result<()> {
    let mut offset = 0;
    loop {
        let step = Vec::from_iter(blocks.by_ref().take(BACKGROUND_STEP_BYTES / INDEX_BLOCK_BYTES));
        if step.is_empty() {
            return Ok(());
        }
        file.write_all_at(step.as_flattened(), offset)?;
        offset += step.as_flattened().len() as u64;
    }
}

/// The changes of all `lists` in file order. A segment can have millions, so they are copied and sorted for one
/// range of hashes at a time, with `at_once` of them on average.
pub(crate) fn sorted<'a>(
    lists: &'a [Arc<Vec<KeyPosition>>],
    at_once: usize,
) -> impl Iterator<Item = KeyPosition> + 'a {
    let ranges = lists.iter().map(|list| list.len()).sum::<usize>().div_ceil(at_once);
    (0..ranges).flat_map(move |range| {
        let all = lists.iter().flat_map(|list| list.iter().copied());
        let mut part =
            Vec::from_iter(all.filter(|one| placement::shard_of(one.hash, ranges) == range));
        part.sort_unstable();
        part
    })
}

/// A searchable key index, on disk or in memory.
pub(crate) enum KeySource {
    Sorted(Arc<Vec<KeyPosition>>),
    File(KeyFile),
}

impl KeySource {
    /// Finds the last change with this key hash at or before `age`, and its ordinal.
    pub(crate) fn last(
        &mut self,
        hash: u64,
        age: u32,
    ) -> Result<Option<(u64, KeyPosition)>, Unusable> {
        match self {
            KeySource::File(file) => {
                let header = file.header;
                find_last(&header, hash, age, |number| file.block(number))
            }
            KeySource::Sorted(positions) => {
                let upto = positions
                    .partition_point(|position| (position.hash, position.age) <= (hash, age));
                Ok(before(positions, upto as u64, hash))
            }
        }
    }

    /// Returns the change before ordinal `number`, if it has the same key hash.
    pub(crate) fn before(
        &mut self,
        number: u64,
        hash: u64,
    ) -> Result<Option<(u64, KeyPosition)>, Unusable> {
        match self {
            KeySource::File(file) => find_before(number, hash, |number| file.block(number)),
            KeySource::Sorted(positions) => Ok(before(positions, number, hash)),
        }
    }
}

fn before(positions: &[KeyPosition], number: u64, hash: u64) -> Option<(u64, KeyPosition)> {
    let number = number.checked_sub(1)?;
    let position = positions.get(number as usize).filter(|position| position.hash == hash)?;
    Some((number, *position))
}

/// The key index file is unusable and should be rebuilt.
#[derive(Debug)]
pub(crate) struct Unusable;

impl From<io::Error> for Unusable {
    fn from(_: io::Error) -> Unusable {
        Unusable
    }
}

impl From<KeyIndexDefect> for Unusable {
    fn from(_: KeyIndexDefect) -> Unusable {
        Unusable
    }
}

/// An open key index file.
pub(crate) struct KeyFile {
    file: File,
    header: Header,
    salt: u64,
    /// The most recently read block. Lookups arrive in hash order.
    last: Option<(u64, Block)>,
}

impl KeyFile {
    /// Opens the key index of a segment that spans the revisions `base..=after`.
    pub(crate) fn open(
        segment: &SegmentFile,
        base: Revision,
        after: Revision,
        salt: u64,
    ) -> Result<KeyFile, Unusable> {
        let file = fs::open(&key_file(&segment.path), Access::READ)?;
        let mut block = [0; INDEX_BLOCK_BYTES];
        file.read_exact_at(&mut block, 0)?;
        let header = Header::decode(&block, salt, segment.sequence)?;
        if header.base != base
            || header.revision_after != after
            || header.file_bytes() != file.length()?
        {
            return Err(Unusable);
        }
        Ok(KeyFile { file, header, salt, last: None })
    }

    /// The used length of the segment, in bytes.
    pub(crate) fn log_end(&self) -> u64 {
        self.header.log_end
    }

    fn block(&mut self, number: u64) -> Result<Block, Unusable> {
        if let Some((_, block)) = self.last.as_ref().filter(|(last, _)| *last == number) {
            return Ok(block.clone());
        }
        let mut bytes = [0; INDEX_BLOCK_BYTES];
        self.file.read_exact_at(&mut bytes, (1 + number) * INDEX_BLOCK_BYTES as u64)?;
        let block = Block::decode(&bytes, &self.header, number, self.salt)?;
        self.last = Some((number, block.clone()));
        Ok(block)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sorting_by_ranges_of_hashes_gives_the_order_of_the_file() {
        let change = |age: u32| KeyPosition {
            hash: placement::hash(&(age % 300).to_le_bytes()),
            age,
            block: 1,
        };
        let lists =
            [500..1000, 0..0, 0..500].map(|ages| Arc::new(Vec::from_iter(ages.map(change))));
        let mut expected = Vec::from_iter((0..1000).map(change));
        expected.sort_unstable();
        for at_once in [1, 7, 1000, 5000] {
            assert_eq!(Vec::from_iter(sorted(&lists, at_once)), expected, "{at_once}");
        }
    }
}
