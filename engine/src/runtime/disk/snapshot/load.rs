//! Loads a snapshot into memory on all CPUs.
//!
//! One thread per shard inserts keys in order. Reader threads, several per run if there are enough
//! CPUs, read, verify and decode extents round-robin, so the shard's thread receives them in order.
//! Each reader buffers at most two extents.

use std::ops::Range;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;

use super::file::{Extent, SnapshotFile};
use crate::mvcc::Settled;
use crate::placement;
use crate::runtime::disk::buffer::AlignedBuffer;
use crate::shard::Shard;
use crate::snapshot::SnapshotError;

/// Read size.
const EXTENT_BYTES: u64 = 1 << 20;

/// Decoded extents that a reader thread may buffer.
const PIECES_READY: usize = 2;

/// Reader threads per CPU: one decodes while the other waits for the disk.
const READERS_PER_PROCESSOR: usize = 2;

/// Entries that are prefetched together.
const PREFETCH_BATCH: usize = 64;

/// An entry with its key's [`hash`](placement::hash).
pub(super) type Hashed = (u64, Settled);

type Piece = Result<Vec<Hashed>, SnapshotError>;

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
                // With a different shard count, runs also contain keys of other shards.
                let all = file.layout().header.runs as usize == count;
                let mine = move |hash| all || placement::shard_of(hash, count) == number;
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
    mine: impl Fn(u64) -> bool + Copy + Send,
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
fn read(
    file: &SnapshotFile,
    extents: &[Extent],
    mine: impl Fn(u64) -> bool,
    sender: &SyncSender<Piece>,
) {
    let mut buffer = AlignedBuffer::default();
    for extent in extents {
        let piece = read_extent(file, extent, &mine, &mut buffer);
        let failed = piece.is_err();
        if sender.send(piece).is_err() || failed {
            return;
        }
    }
}

fn read_extent(
    file: &SnapshotFile,
    extent: &Extent,
    mine: &impl Fn(u64) -> bool,
    buffer: &mut AlignedBuffer,
) -> Piece {
    file.read_extent(extent, buffer)?;
    let layout = file.layout();
    let rows = extent.blocks.clone().map(|number| layout.blocks()[number].rows as usize).sum();
    let mut entries = Vec::with_capacity(rows);
    for number in extent.blocks.clone() {
        let block = &layout.blocks()[number];
        let start = (block.offset - extent.start) as usize;
        let bytes = &buffer.bytes()[start..start + block.bytes()];
        layout.entries(number, bytes, |entry| {
            let hash = placement::hash(entry.record.key());
            if mine(hash) {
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
