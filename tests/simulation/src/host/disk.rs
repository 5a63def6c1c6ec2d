//! A member's file system, in memory. The fault model:
//!
//! * The power may fail before any operation. Each 512-byte sector of an unsynced write is then
//!   there or not, and a prefix of the unsynced changes to names has survived. Syncing a file does
//!   not sync its name.
//! * A process that is killed leaves its unsynced changes in the page cache.
//!   Its WAL writes in flight may land at any later time: see `in_flight`.
//! * The flush of a WAL write may fail, and so may the opening of any file.
//! * The disk may be small, nearly or completely full, and any operation may take any time.
//! * Durable data may be corrupted: see `checks::damage`.
//!
//! No operation may come from an executor, which a stalled disk would block.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use mainstay_engine::driver::simulated::{Access, FileHandle, FileSystem, Metadata};

use super::file::{Contents, Fates};
use super::in_flight::InFlight;
use crate::planted::Plant;
use crate::random::Random;

/// Where every member has its data, on its own disk.
pub(crate) const DATA_DIRECTORY: &str = "/simulated";

/// The free space that the engine is told to reserve.
pub(crate) const RESERVE_BYTES: u64 = 1 << 20;

pub(crate) const OPEN_FAILURE: &str = "the file cannot be opened";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Space {
    Free,
    /// Below the reserve that the WAL leaves. Files can still grow.
    Low,
    /// No file can grow.
    Exhausted,
}

/// What happened on a disk.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Counts {
    pub(crate) snapshots: usize,
    pub(crate) released_segments: usize,
    pub(crate) packed_segments: usize,
    pub(crate) history_files: usize,
    pub(crate) writes: Fates,
}

#[derive(Clone)]
enum Node {
    Directory,
    File(Arc<Mutex<Contents>>),
}

type Names = BTreeMap<String, Node>;
/// An atomic change to names of one directory: each is set or removed.
type NameChange = Vec<(String, Option<Node>)>;

struct State {
    random: Random,
    plant: Option<Plant>,
    names: Names,
    durable_names: Names,
    unsynced_names: Vec<NameChange>,
    next_inode: u64,
    has_power: bool,
    /// Modifications until the power fails.
    operations_left: u64,
    space: Space,
    /// The size of a small disk, which only the member itself fills.
    capacity: Option<u64>,
    failing_opens: usize,
    has_refused_space: bool,
    in_flight: InFlight,
    next_flush_fails: bool,
    has_failed_flush: bool,
    is_on_executor: bool,
    counts: Counts,
}

#[derive(Clone)]
pub(crate) struct Disk(Arc<Mutex<State>>);

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn name(path: &Path) -> &str {
    path.to_str().expect("the engine's names are text")
}

fn parent(name: &str) -> &str {
    name.rsplit_once('/').map(|(up, _)| up).filter(|up| !up.is_empty()).unwrap_or("/")
}

fn apply(names: &mut Names, change: &NameChange) {
    for (name, node) in change {
        match node {
            Some(node) => names.insert(name.clone(), node.clone()),
            None => names.remove(name),
        };
    }
}

impl State {
    fn node(&self, name: &str) -> io::Result<Node> {
        self.names.get(name).cloned().ok_or(ErrorKind::NotFound.into())
    }

    fn files(&self) -> impl Iterator<Item = (&String, u64)> {
        self.names.iter().filter_map(|(name, node)| match node {
            Node::File(file) => Some((name, lock(file).bytes.len() as u64)),
            Node::Directory => None,
        })
    }

    fn free_bytes(&self) -> u64 {
        self.capacity
            .map_or(u64::MAX, |bytes| bytes.saturating_sub(self.files().map(|file| file.1).sum()))
    }

    fn change_names(&mut self, change: NameChange) {
        apply(&mut self.names, &change);
        self.unsynced_names.push(change);
    }

    fn add(&mut self, name: &str, node: Node) -> io::Result<()> {
        self.node(parent(name))?;
        self.change_names(vec![(name.to_owned(), Some(node))]);
        Ok(())
    }

    fn use_power(&mut self) -> io::Result<()> {
        self.has_power &= self.operations_left > 0;
        if !self.has_power {
            return Err(io::Error::other("the power is off"));
        }
        self.assert_may_block();
        self.operations_left -= 1;
        Ok(())
    }

    #[track_caller]
    fn assert_may_block(&self) {
        assert!(!self.is_on_executor, "an executor waits for the disk");
    }
}

impl Disk {
    pub(crate) fn new(random: &mut Random, plant: Option<Plant>) -> Disk {
        let names = Names::from([("/".to_owned(), Node::Directory)]);
        Disk(Arc::new(Mutex::new(State {
            random: random.fork(),
            plant,
            durable_names: names.clone(),
            names,
            unsynced_names: Vec::new(),
            next_inode: 1,
            has_power: true,
            operations_left: u64::MAX,
            space: Space::Free,
            capacity: None,
            failing_opens: 0,
            has_refused_space: false,
            in_flight: InFlight::default(),
            next_flush_fails: false,
            has_failed_flush: false,
            is_on_executor: false,
            counts: Counts::default(),
        })))
    }

    /// Another disk with durable copies of the files.
    pub(crate) fn copy(&self, random: &mut Random) -> Disk {
        let state = lock(&self.0);
        let copy = Disk::new(random, state.plant);
        let mut names = state.names.clone();
        for node in names.values_mut() {
            if let Node::File(file) = node {
                let original = lock(file);
                let contents = Contents::durable(original.inode, original.bytes.clone());
                drop(original);
                *file = Arc::new(Mutex::new(contents));
            }
        }
        let mut new = lock(&copy.0);
        new.durable_names = names.clone();
        new.names = names;
        new.next_inode = state.next_inode;
        drop(new);
        copy
    }

    fn modify(&self) -> io::Result<MutexGuard<'_, State>> {
        let mut state = lock(&self.0);
        state.use_power()?;
        let State { in_flight, random, .. } = &mut *state;
        in_flight.land_late_writes(random, 10);
        Ok(state)
    }

    #[track_caller]
    fn read(&self) -> MutexGuard<'_, State> {
        let state = lock(&self.0);
        state.assert_may_block();
        state
    }

    /// Whether the flush of the next WAL write fails.
    pub(crate) fn set_next_flush_fails(&self, fails: bool) {
        lock(&self.0).next_flush_fails = fails;
    }

    /// Whether a flush of this process has failed.
    pub(crate) fn has_failed_flush(&self) -> bool {
        lock(&self.0).has_failed_flush
    }

    /// Whether writes of a killed process have yet to land.
    pub(crate) fn has_late_writes(&self) -> bool {
        lock(&self.0).in_flight.has_late_writes()
    }

    /// Lets the power fail after this many more modifications.
    pub(crate) fn lose_power_after(&self, operations: u64) {
        lock(&self.0).operations_left = operations;
    }

    pub(crate) fn has_power(&self) -> bool {
        lock(&self.0).has_power
    }

    /// Fails every modification until the next [`reset`](Disk::reset).
    pub(super) fn disconnect(&self) {
        lock(&self.0).has_power = false;
    }

    /// Readies the disk for the next process. A power loss leaves a part of what was not synced.
    pub(crate) fn reset(&self, is_power_loss: bool) {
        let state = &mut *lock(&self.0);
        state.has_power = true;
        state.operations_left = u64::MAX;
        state.has_refused_space = false;
        state.is_on_executor = false;
        state.next_flush_fails = false;
        state.has_failed_flush = false;
        state.failing_opens = 0;
        for node in state.names.values() {
            if let Node::File(file) = node {
                lock(file).is_locked = false;
            }
        }
        state.in_flight.end_process(&mut state.random, is_power_loss);
        if !is_power_loss {
            return;
        }
        let surviving = state.random.below(state.unsynced_names.len() + 1);
        for change in std::mem::take(&mut state.unsynced_names).into_iter().take(surviving) {
            apply(&mut state.durable_names, &change);
        }
        // A lost directory takes its contents with it. Parents sort before their children.
        for (name, node) in std::mem::take(&mut state.durable_names) {
            if name == "/" || state.durable_names.contains_key(parent(&name)) {
                state.durable_names.insert(name, node);
            }
        }
        state.names = state.durable_names.clone();
        for (name, node) in &state.names {
            let Node::File(file) = node else { continue };
            let mut others = Fates::default();
            let fates = if name.ends_with(".log") { &mut state.counts.writes } else { &mut others };
            lock(file).lose_unsynced(&mut state.random, fates);
        }
    }

    /// Fails so many of the running process's next attempts to open a file.
    pub(crate) fn fail_opens(&self, count: usize) {
        lock(&self.0).failing_opens = count;
    }

    pub(crate) fn set_capacity(&self, bytes: Option<u64>) {
        lock(&self.0).capacity = bytes;
    }

    pub(crate) fn is_small(&self) -> bool {
        lock(&self.0).capacity.is_some()
    }

    /// The names and lengths of all files.
    pub(crate) fn files(&self) -> Vec<(String, u64)> {
        lock(&self.0).files().map(|(name, length)| (name.clone(), length)).collect()
    }

    pub(crate) fn used_bytes(&self) -> u64 {
        lock(&self.0).files().map(|file| file.1).sum()
    }

    pub(crate) fn describe(&self) -> String {
        let state = lock(&self.0);
        format!(
            "{:?}, {} bytes free, {:?}",
            state.space,
            state.free_bytes(),
            Vec::from_iter(state.files())
        )
    }

    pub(crate) fn space(&self) -> Space {
        lock(&self.0).space
    }

    pub(crate) fn set_space(&self, space: Space) {
        lock(&self.0).space = space;
    }

    /// Whether this process has been short of space.
    pub(crate) fn has_refused_space(&self) -> bool {
        lock(&self.0).has_refused_space
    }

    pub(super) fn set_on_executor(&self, is_on_executor: bool) {
        lock(&self.0).is_on_executor = is_on_executor;
    }

    pub(crate) fn take_counts(&self) -> Counts {
        std::mem::take(&mut lock(&self.0).counts)
    }

    /// Usually lets a write in flight reach the disk's cache before it completes.
    pub(super) fn begin_write(&self, path: &Path, offset: u64, bytes: &[u8]) {
        let mut state = lock(&self.0);
        if let Ok(Node::File(file)) = state.node(name(path))
            && state.has_power
        {
            state.in_flight.begin(&file, offset as usize, bytes);
            if state.random.chance(70) {
                lock(&file).write(bytes, offset as usize);
            }
        }
    }

    /// The names in the data directory that end with `suffix`, in order.
    pub(crate) fn names(&self, suffix: &str) -> Vec<String> {
        lock(&self.0).names.keys().filter(|name| name.ends_with(suffix)).cloned().collect()
    }

    /// Reads or alters a file behind the back of the fault model.
    pub(crate) fn with_bytes<T>(&self, name: &str, access: impl FnOnce(&mut [u8]) -> T) -> T {
        let Ok(Node::File(file)) = lock(&self.0).node(name) else { panic!("no file {name}") };
        access(&mut lock(&file).bytes)
    }

    /// Removes a file behind the back of the fault model.
    pub(crate) fn lose_file(&self, name: &str) {
        let mut state = lock(&self.0);
        state.names.remove(name);
        state.durable_names.remove(name);
        state.unsynced_names.retain(|change| change.iter().all(|(other, _)| other != name));
    }
}

impl FileSystem for Disk {
    fn open(&self, path: &Path, access: Access) -> io::Result<Box<dyn FileHandle>> {
        let mut state = if access.create { self.modify()? } else { self.read() };
        if state.failing_opens > 0 {
            state.failing_opens -= 1;
            return Err(io::Error::other(OPEN_FAILURE));
        }
        let inode = state.next_inode;
        let contents = match state.node(name(path)) {
            Ok(Node::File(contents)) => contents,
            Ok(Node::Directory) => return Err(ErrorKind::IsADirectory.into()),
            Err(error) if !access.create => return Err(error),
            Err(_) => {
                let contents = Arc::new(Mutex::new(Contents::durable(inode, Vec::new())));
                state.add(name(path), Node::File(Arc::clone(&contents)))?;
                contents
            }
        };
        state.next_inode += 1;
        if access.truncate {
            lock(&contents).replace(inode);
        }
        lock(&contents).open_handles += 1;
        let suffix = |plant| if plant == Plant::PackedNotSynced { ".packed.tmp" } else { ".log" };
        let plant = state.plant.filter(|&plant| name(path).ends_with(suffix(plant)));
        Ok(Box::new(File { disk: self.clone(), contents, access, plant }))
    }

    fn metadata(&self, path: &Path) -> io::Result<Metadata> {
        Ok(match self.read().node(name(path))? {
            Node::Directory => Metadata { length: 0, is_directory: true, inode: 0 },
            Node::File(file) => {
                let file = lock(&file);
                Metadata { length: file.bytes.len() as u64, is_directory: false, inode: file.inode }
            }
        })
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<PathBuf>> {
        let state = self.read();
        let directory = name(directory);
        state.node(directory)?;
        Ok(state.names.keys().filter(|name| parent(name) == directory).map(PathBuf::from).collect())
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut state = self.modify()?;
        let from = name(from);
        let to = name(to);
        let node = state.node(from)?;
        state.counts.snapshots += usize::from(to.ends_with(".snap") && !from.contains("received"));
        state.counts.released_segments += usize::from(to.ends_with(".spare"));
        state.counts.history_files += usize::from(to.ends_with(".history"));
        state.change_names(vec![(from.to_owned(), None), (to.to_owned(), Some(node))]);
        Ok(())
    }

    fn exchange(&self, first: &Path, second: &Path) -> io::Result<()> {
        let mut state = self.modify()?;
        let first = name(first);
        let second = name(second);
        state.counts.packed_segments += 1;
        // Some file systems cannot.
        if state.random.chance(20) {
            return Err(ErrorKind::Unsupported.into());
        }
        let nodes = (Some(state.node(second)?), Some(state.node(first)?));
        state.change_names(vec![(first.to_owned(), nodes.0), (second.to_owned(), nodes.1)]);
        Ok(())
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        // Removing what is not there touches no disk.
        lock(&self.0).node(name(path))?;
        self.modify()?.change_names(vec![(name(path).to_owned(), None)]);
        Ok(())
    }

    fn create_directory(&self, path: &Path) -> io::Result<()> {
        let mut state = self.modify()?;
        match state.node(name(path)) {
            Ok(_) => Err(ErrorKind::AlreadyExists.into()),
            Err(_) => state.add(name(path), Node::Directory),
        }
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        let state = &mut *self.modify()?;
        if state.plant != Some(Plant::DirectorySyncSkipped) {
            let is_inside = |change: &mut NameChange| parent(&change[0].0) == name(path);
            for change in state.unsynced_names.extract_if(.., is_inside) {
                apply(&mut state.durable_names, &change);
            }
        }
        Ok(())
    }

    fn free_bytes(&self, _directory: &Path) -> io::Result<u64> {
        let mut state = self.read();
        state.has_refused_space |= state.space != Space::Free;
        Ok(if state.space == Space::Free { state.free_bytes() } else { 0 })
    }
}

struct File {
    disk: Disk,
    contents: Arc<Mutex<Contents>>,
    access: Access,
    /// Set only for WAL segments.
    plant: Option<Plant>,
}

impl std::fmt::Debug for File {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("a simulated file")
    }
}

impl Drop for File {
    /// Closing a deleted file frees its blocks.
    fn drop(&mut self) {
        let state = lock(&self.disk.0);
        let mut contents = lock(&self.contents);
        contents.open_handles -= 1;
        if contents.open_handles == 0 && state.is_on_executor && !std::thread::panicking() {
            let is_own =
                |node: &Node| matches!(node, Node::File(file) if Arc::ptr_eq(file, &self.contents));
            assert!(state.names.values().any(is_own), "an executor closes a deleted file");
        }
    }
}

impl FileHandle for File {
    fn length(&self) -> io::Result<u64> {
        Ok(lock(&self.contents).bytes.len() as u64)
    }

    fn set_length(&self, length: u64) -> io::Result<()> {
        let _state = self.disk.modify()?;
        lock(&self.contents).bytes.resize(length as usize, 0);
        Ok(())
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let range = offset as usize..offset as usize + buffer.len();
        let _state = self.disk.read();
        let contents = lock(&self.contents);
        buffer.copy_from_slice(contents.bytes.get(range).ok_or(ErrorKind::UnexpectedEof)?);
        Ok(())
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        assert!(self.access.write, "the file is not open for writing");
        let mut state = self.disk.modify()?;
        let growth = (offset + bytes.len() as u64).saturating_sub(self.length()?);
        let is_refused =
            growth > 0 && (state.space == Space::Exhausted || growth > state.free_bytes());
        let mut contents = lock(&self.contents);
        if is_refused {
            state.has_refused_space = true;
            return Err(ErrorKind::StorageFull.into());
        }
        if state.in_flight.complete(&self.contents, offset as usize) && state.next_flush_fails {
            state.next_flush_fails = false;
            state.has_failed_flush = true;
            return Err(io::Error::other("the flush has failed"));
        }
        if self.plant == Some(Plant::TailNotWiped) && bytes.iter().all(|byte| *byte == 0) {
            return Ok(());
        }
        contents.write(bytes, offset as usize);
        if self.access.synced && self.plant != Some(Plant::AckBeforeSync) {
            // The power can fail between the two halves of a synced write.
            state.use_power()?;
            contents.sync_range(offset as usize, bytes.len());
        }
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        let _state = self.disk.modify()?;
        if self.plant == Some(Plant::PackedNotSynced) {
            return Ok(());
        }
        lock(&self.contents).sync(if self.plant == Some(Plant::AckBeforeSync) { 2 } else { 0 });
        Ok(())
    }

    fn sync_all(&self) -> io::Result<()> {
        let _state = self.disk.modify()?;
        lock(&self.contents).sync(0);
        Ok(())
    }

    /// One process at a time uses a disk, so only a late write can hold a lock against it.
    fn try_lock(&self, _shared: bool) -> io::Result<bool> {
        let state = &mut *self.disk.read();
        if state.in_flight.holds_lock(&self.contents) && self.plant != Some(Plant::LockEndsEarly) {
            // The caller waits.
            state.in_flight.land_late_writes(&mut state.random, 30);
            return Ok(false);
        }
        lock(&self.contents).is_locked = true;
        Ok(true)
    }

    fn unlock(&self) {
        lock(&self.contents).is_locked = false;
    }
}
