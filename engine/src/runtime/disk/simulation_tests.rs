//! Runs the production WAL, recovery, snapshot and history code on a simulated faulty disk.
//!
//! The test takes the place of the I/O back end: it decides when each WAL write starts and
//! completes. It waits for the preparer thread after every step, so a seed determines the run.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::fs::simulated::{Mount, WriteFault};
use super::fs::{self, Access};
use super::state::Write;
use super::*;
use crate::effect::{Batch, Change, Effect, Item};
use crate::log::encode::encode;
use crate::log::frame::BLOCK_BYTES;
use crate::log::replay::Commitment;
use crate::mvcc::tests::Random;
use crate::mvcc::{Lookup, Settled, SettledChunk};
use crate::record::{Record, Revision};
use crate::runtime::restore::Restored;
use crate::snapshot::{End, Header, Slice};

const KEYS: usize = 12;
const DEPTH: usize = 4;

struct World {
    random: Random,
    disk: Mount,
    /// Entry `n` is at `n - 1` and takes revision `n + 1`.
    records: Vec<Record>,
    /// The index up to which entries were reported durable, or were recovered.
    acknowledged: u64,
}

/// A running process.
struct Process {
    log: Log,
    snapshots: SnapshotFolder,
    recovered: u64,
    /// The last index of the snapshot that history lookups use.
    base_end: u64,
    in_flight: Vec<Write>,
}

impl World {
    fn new(seed: u64) -> World {
        World {
            random: Random(seed),
            disk: Mount::new(!seed),
            records: Vec::new(),
            acknowledged: 0,
        }
    }

    fn state_at(&self, index: u64) -> Vec<Record> {
        let records = self.records[..index as usize].iter();
        let by_key: BTreeMap<&[u8], &Record> =
            records.map(|record| (record.key(), record)).collect();
        by_key.into_values().cloned().collect()
    }

    fn batch(&self, index: u64) -> Batch {
        let record = self.records[index as usize - 1].clone();
        let revision = record.mod_revision();
        let changes = vec![Change { record, previous: None }];
        let items = vec![Item::Effect(Effect { revision, changes })];
        Batch { index, term: 1, revision_before: revision - 1, revision_after: revision, items }
    }

    /// Recovers, and checks that the state is that of a prefix with every acknowledged entry.
    fn start(&mut self) -> Result<Process, DiskError> {
        let directory = DataDirectory::open(&self.disk.root().join("data"))?;
        let snapshots = directory.snapshots()?;
        let mut restored = Restored::from(&snapshots, 1 + self.random.below(3))?;
        let options = LogOptions {
            durability: [Durability::DataSync, Durability::SyncedWrites][self.random.below(2)],
            depth: 1,
            prefer_threads: false,
            first_segment_bytes: 8 * BLOCK_BYTES as u64,
            segment_bytes: 12 * BLOCK_BYTES as u64,
            ..LogOptions::default()
        };
        let mut partial = Partial::open(&snapshots).expect("no snapshot is being received");
        let (mut log, _) =
            restored.open_log(directory, Commitment::EveryEntry, &mut partial, options)?;
        log.writer.stop_threads();
        let recovered = log.replayed.reached.index;
        assert!(recovered >= self.acknowledged, "acknowledged entries after {recovered} were lost");
        assert_eq!(restored.problems, []);
        let shards = restored.state.shards.iter();
        let entries = shards.flat_map(|shard| shard.settled_chunk(None, i64::MAX, KEYS).entries);
        let mut state: Vec<Record> = entries.map(|entry| entry.record).collect();
        state.sort_by(|left, right| left.key().cmp(right.key()));
        assert!(state == self.state_at(recovered), "wrong state at entry {recovered}");
        self.records.truncate(recovered as usize);
        self.acknowledged = recovered;
        let base = restored.retained.pop();
        let base_end = base.as_ref().map_or(0, |base| base.layout().footer.end.index);
        log.history.set_base(base.map(|base| base as _));
        Ok(Process { log, snapshots, recovered, base_end, in_flight: Vec::new() })
    }

    fn step(&mut self, process: &mut Process) {
        match self.random.below(100) {
            0..30 if process.log.writer.in_flight() < 2 * DEPTH as u64 => self.append(process),
            30..60 if process.in_flight.len() < DEPTH => self.start_write(process),
            60..90 => self.complete_write(process),
            90..93 => drop(self.snapshot(process)),
            93..97 => self.read_history(process),
            97.. => {
                self.disk.set_full(self.random.chance(30));
                process.log.writer.look_for_space();
            }
            _ => {}
        }
        process.log.writer.preparer.wait_until_idle();
    }

    fn append(&mut self, process: &mut Process) {
        let revision = self.records.len() as Revision + 2;
        let key = format!("key-{}", self.random.below(KEYS));
        let length = [10, 10, 3000, 9000, 60_000][self.random.below(5)];
        let value = vec![self.random.next() as u8; self.random.below(length)];
        self.records.push(Record::new(key.as_bytes(), &value, revision, revision, 1, 0));
        // This fails once the power is off.
        let _ = process.log.writer.append(encode(&self.batch(self.records.len() as u64)));
    }

    /// Starts the next write. Its data may reach the disk's cache long before it completes.
    fn start_write(&mut self, process: &mut Process) {
        let Some(write) = process.log.writer.shared.lock().next_write() else { return };
        process.log.writer.preparer.wait_until_idle();
        if self.random.chance(70) {
            let file = fs::open(&write.file.path, Access::WRITE).expect("the segment exists");
            let _ = file.write_all_at(write.buffer.bytes(), write.place.offset);
        }
        process.in_flight.push(write);
    }

    /// Completes any write, so that the others stall.
    fn complete_write(&mut self, process: &mut Process) {
        if !process.in_flight.is_empty() {
            let write = process.in_flight.remove(self.random.below(process.in_flight.len()));
            self.complete(process, write);
        }
    }

    fn complete(&mut self, process: &Process, write: Write) {
        let result = write.file.write_durably(write.place.offset, write.buffer.bytes());
        process.log.writer.shared.complete(write, 0, result);
        self.acknowledged = process.recovered + process.log.writer.durable_now();
    }

    /// Takes a fuzzy snapshot, then releases the WAL and the snapshots before it.
    fn snapshot(&mut self, process: &mut Process) -> std::io::Result<()> {
        let end = self.acknowledged;
        let index = end.saturating_sub(self.random.below(4) as u64);
        if index <= process.base_end {
            return Ok(());
        }
        let revision = |index: u64| index as Revision + 1;
        let header =
            Header { index, term: 1, revision: revision(index), runs: 1, ..Header::default() };
        let mut draft = process.snapshots.draft(&header)?;
        let entries = self.state_at(end).into_iter().map(|record| Settled { record, previous: 0 });
        draft.add(
            0,
            Slice::Entries(SettledChunk { entries: entries.collect(), resume_after: None }),
        )?;
        let file = draft.complete(End { index: end, revision: revision(end) }, None)?;
        process.base_end = end;
        process.log.history.set_base(Some(std::sync::Arc::new(file)));
        process.log.writer.release_before(index + 1);
        process.log.writer.preparer.wait_until_idle();
        let older = process.snapshots.newest_first().map_err(std::io::Error::other)?;
        older.into_iter().skip(1).try_for_each(|index| process.snapshots.delete(index))
    }

    fn read_history(&mut self, process: &Process) {
        if self.acknowledged == process.base_end {
            return;
        }
        let readable = (self.acknowledged - process.base_end) as usize;
        let index = process.base_end + 1 + self.random.below(readable) as u64;
        let revision = index as Revision + 1;
        let batches = process.log.history.read_from_blocking(revision, usize::MAX).unwrap();
        let expected = (index..=self.acknowledged).map(|index| self.batch(index));
        assert!(batches.iter().map(|batch| (**batch).clone()).eq(expected), "from entry {index}");
        let state = self.state_at(index);
        let lookup =
            |record: &Record| Lookup { key: Bytes::copy_from_slice(record.key()), revision };
        let lookups: Vec<Lookup> = state.iter().map(lookup).collect();
        let found = process.log.history.look_up_blocking(&lookups).unwrap();
        assert!(found.into_iter().eq(state.into_iter().map(Some)), "lookups at entry {index}");
    }

    /// Runs a process until the power fails or it is killed, possibly during recovery.
    fn run_until_crash(&mut self) {
        self.disk.set_full(false);
        let operations = [20, 100, 400][self.random.below(3)];
        self.disk.lose_power_after(self.random.below(operations) as u64);
        match self.start() {
            Ok(mut process) => {
                while self.disk.has_power() {
                    self.step(&mut process);
                }
            }
            Err(error) => assert!(!self.disk.has_power(), "{error}"),
        }
        // A killed process leaves its unsynced changes in the page cache.
        match self.random.chance(30) {
            true => self.disk.lose_power_after(u64::MAX),
            false => self.disk.reboot(),
        }
    }

    /// Appends one entry and completes every write.
    fn commit_one(&mut self, process: &mut Process, mut before_write: impl FnMut(&Mount, &Write)) {
        self.append(process);
        while process.log.writer.in_flight() > 0 {
            let write = process.log.writer.shared.lock().next_write();
            process.log.writer.preparer.wait_until_idle();
            if let Some(write) = write {
                before_write(&self.disk, &write);
                self.complete(process, write);
                process.log.writer.preparer.wait_until_idle();
            }
        }
    }
}

/// Returns the number of entries that survived.
fn crash_repeatedly(seed: u64, prepare: impl Fn(&Mount)) -> usize {
    println!("seed {seed}");
    let mut world = World::new(seed);
    prepare(&world.disk);
    (0..8).for_each(|_| world.run_until_crash());
    world.disk.set_full(false);
    world.start().unwrap_or_else(|error| panic!("{error}"));
    world.records.len()
}

#[test]
fn acknowledged_entries_survive_crashes_stalls_and_a_full_disk() {
    let entries: usize = (0..150).map(|seed| crash_repeatedly(seed, |_| {})).sum();
    assert!(entries > 5000, "only {entries} entries were written");
}

#[test]
fn missing_directory_syncs_are_caught() {
    let is_caught = |seed| {
        std::panic::catch_unwind(|| crash_repeatedly(seed, Mount::ignore_directory_syncs)).is_err()
    };
    assert!((0..10).any(is_caught));
}

#[test]
fn lost_or_misdirected_write_is_reported_as_damage() {
    for seed in 0..60 {
        println!("seed {seed}");
        let mut world = World::new(seed);
        let mut process = world.start().unwrap();
        let spoiled = world.random.below(20);
        for entry in 0..spoiled + 2 + world.random.below(10) {
            world.commit_one(&mut process, |disk, write| {
                if entry == spoiled && write.place.kind.is_entry() {
                    let earlier = WriteFault::Misdirected(write.place.offset - BLOCK_BYTES as u64);
                    disk.spoil_next_write(if seed % 2 == 0 { WriteFault::Lost } else { earlier });
                }
            });
        }
        drop(process);
        world.disk.reboot();
        let error = world.start().err().expect("recovery notices the damage");
        assert!(error.to_string().contains("the log is damaged"), "{error}");
    }
}
