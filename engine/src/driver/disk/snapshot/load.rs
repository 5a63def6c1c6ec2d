//! Loads a snapshot into memory on all CPUs.
//!
//! Reader threads, several per run if there are enough CPUs, take a run's extents in turn. Each
//! extent is read and verified once, and its entries are sent to the shards that own them. One
//! thread per shard merges its runs by key and builds the indexes.
//!
//! Runs and shards both divide the hash space into intervals, so the threads that wait for each
//! other's bounded queues never form a cycle.
//!
//! Records are not copied: an extent is read or expanded into a [chunk](crate::record::chunk) and its rows are
//! used where they are. If a run spans several shards, they share its chunks.

use std::ops::{Range, RangeInclusive};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;

use mainstay_runtime::thread::in_this_context;

use super::file::{Extent, SnapshotFile};
use crate::driver::disk::buffer::AlignedBuffer;
use crate::mvcc::Settled;
use crate::placement;
use crate::record::chunk::{self, Chunk, ChunkMut};
use crate::shard::Shard;
use crate::snapshot::format::{ALIGNMENT, BLOCK_HEADER_BYTES};
use crate::snapshot::{SnapshotBytes, SnapshotError};

/// Read size.
const EXTENT_BYTES: u64 = chunk::CAPACITY as u64;

/// The sizes of extents that are kept as chunks. A smaller one is not worth a mapping.
const IN_PLACE_BYTES: RangeInclusive<usize> = 256 << 10..=chunk::CAPACITY;

/// Decoded extents that a reader thread may buffer for a shard.
const PIECES_READY: usize = 2;

/// Reader threads per CPU: one decodes while the other waits for the disk.
const READERS_PER_PROCESSOR: usize = 2;

/// Prefetch distance in entries, of a key and again of the row that locates it. Another thread has
/// read them, so they are not cached.
const AHEAD: usize = 8;

/// An entry with its key's [`hash`](placement::hash).
type Hashed = (u64, Settled);

/// One shard's entries of one extent.
type Piece = Vec<Hashed>;

/// Loads a snapshot into empty shards, using about `processors` CPUs. After an error the shards
/// hold a part of it.
pub fn load(
    file: &SnapshotFile,
    shards: &mut [Shard],
    processors: usize,
) -> Result<(), SnapshotError> {
    let layout = file.layout();
    let count = shards.len();
    let runs = layout.header.runs;
    let readers_per_run = (READERS_PER_PROCESSOR * processors).div_ceil(runs.max(1) as usize);
    let mut streams: Vec<Vec<Stream>> = (0..count).map(|_| Vec::new()).collect();
    let mut readers = Vec::new();
    for run in 0..runs {
        let extents = file.extents(layout.blocks_of_runs(run..run + 1), EXTENT_BYTES);
        let owns = |&shard: &usize| layout.runs_of_shard(shard, count).contains(&run);
        let owners: Vec<usize> = (0..count).filter(owns).collect();
        let step = readers_per_run.max(1).min(extents.len());
        let first = readers.len();
        readers.extend((0..step).map(|reader| Reader {
            file,
            extents: extents.iter().skip(reader).step_by(step).cloned().collect(),
            shards: count,
            first_shard: owners[0],
            senders: Vec::new(),
        }));
        for &owner in owners.iter().filter(|_| step > 0) {
            streams[owner].push(Stream::new(readers[first..].iter_mut().map(Reader::connect)));
        }
    }
    let keys = layout.footer.records as usize / count;
    thread::scope(|scope| {
        for (shard, streams) in shards.iter_mut().zip(streams) {
            scope.spawn(in_this_context(move || shard.load(merge(streams), keys)));
        }
        let readers: Vec<_> = readers
            .into_iter()
            .map(|reader| scope.spawn(in_this_context(move || reader.run())))
            .collect();
        readers.into_iter().try_for_each(|reader| match reader.join() {
            Ok(result) => result,
            Err(panic) => std::panic::resume_unwind(panic),
        })
    })
}

/// Reads some extents of one run.
struct Reader<'a> {
    file: &'a SnapshotFile,
    extents: Vec<Extent>,
    /// The number of all shards.
    shards: usize,
    /// `senders` lead to this shard and the following ones.
    first_shard: usize,
    senders: Vec<SyncSender<Piece>>,
}

impl Reader<'_> {
    /// Adds the queue to the next shard.
    fn connect(&mut self) -> Receiver<Piece> {
        let (sender, receiver) = sync_channel(PIECES_READY);
        self.senders.push(sender);
        receiver
    }

    fn run(self) -> Result<(), SnapshotError> {
        for extent in &self.extents {
            for (sender, piece) in self.senders.iter().zip(self.read(extent)?) {
                // A shard ends a run early only if another reader has failed.
                if sender.send(piece).is_err() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    fn read(&self, extent: &Extent) -> Result<Vec<Piece>, SnapshotError> {
        let bytes = extent.expanded_bytes();
        let Some(mut chunk) =
            IN_PLACE_BYTES.contains(&bytes).then(|| ChunkMut::new(bytes)).flatten()
        else {
            let mut buffer = AlignedBuffer::zeroed(bytes);
            let payloads = self.fill(extent, buffer.bytes_mut())?;
            return self.decode(extent, (buffer.bytes(), payloads), None);
        };
        let payloads = self.fill(extent, chunk.bytes_mut())?;
        let chunk = chunk.freeze();
        let pieces = self.decode(extent, (chunk.bytes(), payloads), Some(&chunk));
        chunk.finish();
        pieces
    }

    /// Reads and verifies the blocks of an extent, and returns where their expanded payloads are in `target`.
    fn fill(&self, extent: &Extent, target: &mut [u8]) -> Result<Vec<Range<usize>>, SnapshotError> {
        let layout = self.file.layout();
        let mut blocks = extent.blocks.clone().map(|number| (number, &layout.blocks()[number]));
        if !blocks.clone().any(|(_, block)| block.is_compressed()) {
            self.file.read_extent_into(extent, &mut target[..extent.bytes()])?;
            let verified = blocks.map(|(number, block)| {
                let start = (block.offset - extent.start) as usize + BLOCK_HEADER_BYTES;
                Ok(start..start + layout.payload(number, extent.block_in(target, block))?.len())
            });
            return verified.collect();
        }
        let mut stored = AlignedBuffer::default();
        self.file.read_extent(extent, &mut stored)?;
        blocks.try_fold(Vec::<Range<usize>>::new(), |mut payloads, (number, block)| {
            let start = payloads.last().map_or(0, |last| last.end.next_multiple_of(ALIGNMENT));
            let payload = start..start + block.expanded_length();
            let bytes = extent.block_in(stored.bytes(), block);
            layout.expand_into(number, bytes, &mut target[payload.clone()])?;
            payloads.push(payload);
            Ok(payloads)
        })
    }

    /// Returns the entries of the `payloads` in `bytes` by shard.
    fn decode(
        &self,
        extent: &Extent,
        (bytes, payloads): (&[u8], Vec<Range<usize>>),
        chunk: Option<&Chunk>,
    ) -> Result<Vec<Piece>, SnapshotError> {
        let layout = self.file.layout();
        let blocks = &layout.blocks()[extent.blocks.clone()];
        let rows: usize = blocks.iter().map(|block| block.rows as usize).sum();
        let piece = |_| Vec::with_capacity(rows / self.senders.len());
        let mut pieces: Vec<Piece> = self.senders.iter().map(piece).collect();
        for ((number, block), payload) in extent.blocks.clone().zip(blocks).zip(payloads) {
            let mut is_misplaced = false;
            layout.entries_in(chunk, number, &bytes[payload], |entry| {
                let hash = placement::hash(entry.record.key());
                let shard = placement::shard_of(hash, self.shards);
                match shard.checked_sub(self.first_shard).and_then(|own| pieces.get_mut(own)) {
                    Some(piece) => piece.push((hash, entry)),
                    None => is_misplaced = true,
                }
            })?;
            if is_misplaced {
                let file = self.file.name();
                let reason = "a key is in the wrong run".to_owned();
                return Err(SnapshotError::Damaged { file, offset: block.offset, reason });
            }
        }
        Ok(pieces)
    }
}

/// One shard's entries of one run, in order.
struct Stream {
    readers: Vec<Receiver<Piece>>,
    turn: usize,
    piece: std::vec::IntoIter<Hashed>,
}

impl Stream {
    fn new(readers: impl Iterator<Item = Receiver<Piece>>) -> Stream {
        Stream { readers: readers.collect(), turn: 0, piece: Vec::new().into_iter() }
    }

    /// Waits for the next entry. Returns false at the end.
    fn fill(&mut self) -> bool {
        while self.piece.as_slice().is_empty() {
            // Readers take turns, so the first exhausted reader marks the end.
            let Ok(piece) = self.readers[self.turn].recv() else { return false };
            self.piece = piece.into_iter();
            self.turn = (self.turn + 1) % self.readers.len();
        }
        true
    }

    /// The next key of a stream that is [filled](Stream::fill).
    fn key(&self) -> &[u8] {
        self.piece.as_slice()[0].1.record.key()
    }

    fn take(&mut self) -> Option<Hashed> {
        let record =
            |ahead: usize| self.piece.as_slice().get(ahead).map(|(_, entry)| &entry.record);
        record(2 * AHEAD).into_iter().for_each(|record| record.prefetch_metadata());
        record(AHEAD).into_iter().for_each(|record| record.prefetch_key());
        self.piece.next()
    }
}

/// Merges the streams by key.
fn merge(mut streams: Vec<Stream>) -> impl Iterator<Item = Hashed> {
    std::iter::from_fn(move || {
        streams.retain_mut(Stream::fill);
        streams.iter_mut().min_by(|left, right| left.key().cmp(right.key()))?.take()
    })
}
