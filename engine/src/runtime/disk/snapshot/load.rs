//! Loads a snapshot into memory on all CPUs.
//!
//! One thread per shard inserts keys in order. Reader threads, several per run if there are enough
//! CPUs, read, verify and decode extents round-robin, so the shard's thread receives them in order.
//! Each reader buffers at most two extents.
//!
//! Records are not copied: an extent is read into a [chunk](crate::record::chunk), verified, and
//! its rows are used where they are. Only the indexes are built.

use std::ops::{Range, RangeInclusive};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;

use super::file::{Extent, SnapshotFile};
use crate::mvcc::Settled;
use crate::placement;
use crate::record::chunk::{self, Chunk, ChunkMut};
use crate::runtime::disk::buffer::AlignedBuffer;
use crate::shard::Shard;
use crate::snapshot::SnapshotError;

/// Read size.
const EXTENT_BYTES: u64 = chunk::CAPACITY as u64;

/// The sizes of extents that are kept as chunks. A smaller one would waste too much of its chunk.
const IN_PLACE_BYTES: RangeInclusive<usize> = chunk::CAPACITY / 5 * 4..=chunk::CAPACITY;

/// Decoded extents that a reader thread may buffer.
const PIECES_READY: usize = 2;

/// Reader threads per CPU: one decodes while the other waits for the disk.
const READERS_PER_PROCESSOR: usize = 2;

/// Entries that are prefetched together.
const PREFETCH_BATCH: usize = 64;

/// An entry with its key's [`hash`](placement::hash).
pub(super) type Hashed = (u64, Settled);

type Piece = Result<Vec<Hashed>, SnapshotError>;

/// The keys of one shard.
#[derive(Clone, Copy)]
struct Share {
    number: usize,
    count: usize,
}

/// Loads a snapshot into empty shards, using about `processors` CPUs.
pub fn load(
    file: &SnapshotFile,
    shards: &mut [Shard],
    processors: usize,
) -> Result<(), SnapshotError> {
    let count = shards.len();
    let readers = (READERS_PER_PROCESSOR * processors).div_ceil(count).max(1);
    thread::scope(|scope| {
        let builders: Vec<_> = shards
            .iter_mut()
            .enumerate()
            .map(|(number, shard)| {
                let runs = file.layout().runs_of_shard(number, count);
                // A run may also contain the keys of other shards.
                let has_whole_runs = (file.layout().header.runs as usize).is_multiple_of(count);
                let mine = (!has_whole_runs).then_some(Share { number, count });
                shard.reserve(file.layout().footer.records as usize / count);
                scope.spawn(move || build(file, runs, mine, shard, readers))
            })
            .collect();
        builders.into_iter().try_for_each(|builder| match builder.join() {
            Ok(result) => result,
            Err(panic) => std::panic::resume_unwind(panic),
        })
    })
}

fn build(
    file: &SnapshotFile,
    runs: Range<u32>,
    mine: Option<Share>,
    shard: &mut Shard,
    readers: usize,
) -> Result<(), SnapshotError> {
    let readers = readers.div_ceil(runs.len().max(1));
    thread::scope(|scope| {
        let mut streams = Vec::new();
        for run in runs {
            let extents = file.extents(file.layout().blocks_of_runs(run..run + 1), EXTENT_BYTES);
            let pieces = (0..readers).map(|reader| {
                let (sender, receiver) = sync_channel(PIECES_READY);
                let mine_of_reader: Vec<Extent> =
                    extents.iter().skip(reader).step_by(readers).cloned().collect();
                scope.spawn(move || read(file, &mine_of_reader, mine, &sender));
                receiver
            });
            streams.push(Stream::new(pieces.collect()));
        }
        let mut batch = Vec::with_capacity(PREFETCH_BATCH);
        merge(streams, |entry| {
            batch.push(entry);
            if batch.len() == PREFETCH_BATCH {
                restore(shard, &mut batch);
            }
        })?;
        restore(shard, &mut batch);
        Ok(())
    })
}

fn restore(shard: &mut Shard, batch: &mut Vec<Hashed>) {
    batch.iter().for_each(|(_, entry)| entry.record.prefetch());
    shard.mvcc().expect(batch.iter().map(|(hash, _)| *hash));
    for (hash, entry) in batch.drain(..) {
        shard.restore_hashed(hash, entry.record, entry.previous);
    }
}

/// Reads extents and sends their entries until the receiver is dropped.
fn read(file: &SnapshotFile, extents: &[Extent], mine: Option<Share>, sender: &SyncSender<Piece>) {
    let mut buffer = AlignedBuffer::default();
    for extent in extents {
        let piece = read_extent(file, extent, mine, &mut buffer);
        let failed = piece.is_err();
        if sender.send(piece).is_err() || failed {
            return;
        }
    }
}

fn read_extent(
    file: &SnapshotFile,
    extent: &Extent,
    mine: Option<Share>,
    buffer: &mut AlignedBuffer,
) -> Piece {
    let is_in_place = mine.is_none() && IN_PLACE_BYTES.contains(&extent.bytes());
    let Some(mut chunk) = is_in_place.then(ChunkMut::new).flatten() else {
        file.read_extent(extent, buffer)?;
        return decode_extent(file, extent, mine, buffer.bytes(), None);
    };
    file.read_extent_into(extent, &mut chunk.bytes_mut()[..extent.bytes()])?;
    let chunk = chunk.freeze();
    let entries = decode_extent(file, extent, mine, chunk.bytes(), Some(&chunk));
    chunk.finish();
    entries
}

/// Verifies the blocks in `bytes` and returns their entries, or only those of `mine`.
fn decode_extent(
    file: &SnapshotFile,
    extent: &Extent,
    mine: Option<Share>,
    bytes: &[u8],
    chunk: Option<&Chunk>,
) -> Piece {
    let layout = file.layout();
    let rows = extent.blocks.clone().map(|number| layout.blocks()[number].rows as usize).sum();
    let mut entries = Vec::with_capacity(rows);
    for number in extent.blocks.clone() {
        let block = &layout.blocks()[number];
        let start = (block.offset - extent.start) as usize;
        layout.entries_in(chunk, number, &bytes[start..start + block.bytes()], |entry| {
            let hash = placement::hash(entry.record.key());
            if mine.is_none_or(|mine| placement::shard_of(hash, mine.count) == mine.number) {
                entries.push((hash, entry));
            }
        })?;
    }
    Ok(entries)
}

/// The entries of one run, in order.
struct Stream {
    readers: Vec<Receiver<Piece>>,
    turn: usize,
    piece: std::vec::IntoIter<Hashed>,
}

impl Stream {
    fn new(readers: Vec<Receiver<Piece>>) -> Stream {
        Stream { readers, turn: 0, piece: Vec::new().into_iter() }
    }

    fn next(&mut self) -> Result<Option<Hashed>, SnapshotError> {
        loop {
            if let Some(entry) = self.piece.next() {
                return Ok(Some(entry));
            }
            // Readers take turns, so the first exhausted reader marks the end.
            let Ok(piece) = self.readers[self.turn].recv() else { return Ok(None) };
            self.piece = piece?.into_iter();
            self.turn = (self.turn + 1) % self.readers.len();
        }
    }
}

/// Merges the streams by key and passes each entry to `take`.
fn merge(mut streams: Vec<Stream>, mut take: impl FnMut(Hashed)) -> Result<(), SnapshotError> {
    if let [only] = &mut streams[..] {
        while let Some(entry) = only.next()? {
            take(entry);
        }
        return Ok(());
    }
    let mut heads = Vec::with_capacity(streams.len());
    for stream in &mut streams {
        heads.push(stream.next()?);
    }
    loop {
        let key = |number: &usize| heads[*number].as_ref().map(|(_, entry)| entry.record.key());
        let with_more = (0..heads.len()).filter(|&number| heads[number].is_some());
        let first = with_more.min_by(|left, right| key(left).cmp(&key(right)));
        let Some(first) = first else { return Ok(()) };
        let next = streams[first].next()?;
        if let Some(entry) = std::mem::replace(&mut heads[first], next) {
            take(entry);
        }
    }
}
