//! An in-memory disk with faults, on which tests run the production storage code.
//!
//! After a power loss, each 512-byte sector of an unsynced write is either there or not, and a
//! prefix of the unsynced directory operations has survived. Syncing a file does not sync its name.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::{Access, File, FileHandle, FileSystem, Metadata};
use crate::mvcc::tests::Random;

const SECTOR_BYTES: usize = 512;

static MOUNTS: Mutex<Vec<(PathBuf, Disk)>> = Mutex::new(Vec::new());

fn mounts() -> MutexGuard<'static, Vec<(PathBuf, Disk)>> {
    MOUNTS.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn mounted_at(path: &Path) -> Option<Disk> {
    mounts().iter().find(|(root, _)| path.starts_with(root)).map(|(_, disk)| disk.clone())
}

/// A simulated disk under a path of its own, until it is dropped.
pub(in crate::runtime::disk) struct Mount {
    root: PathBuf,
    disk: Disk,
}

/// A fault that affects the next write.
#[derive(Debug, Clone, Copy)]
pub(in crate::runtime::disk) enum WriteFault {
    /// It succeeds and stores nothing.
    Lost,
    /// It succeeds and is stored at this offset of its file instead.
    Misdirected(u64),
}

impl Mount {
    pub(in crate::runtime::disk) fn new(seed: u64) -> Mount {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let root = PathBuf::from(format!("/simulated-{}", NEXT.fetch_add(1, Ordering::Relaxed)));
        let names = Names::from([(root.clone(), Node::Directory)]);
        let disk = Disk(Arc::new(Mutex::new(State {
            random: Random(seed),
            files: Vec::new(),
            durable_names: names.clone(),
            names,
            unsynced_names: Vec::new(),
            operations_left: u64::MAX,
            is_full: false,
            write_fault: None,
            ignores_directory_syncs: false,
        })));
        mounts().push((root.clone(), disk.clone()));
        Mount { root, disk }
    }

    pub(in crate::runtime::disk) fn root(&self) -> &Path {
        &self.root
    }

    /// Cuts the power after this many more modifications. All later ones fail.
    pub(in crate::runtime::disk) fn lose_power_after(&self, operations: u64) {
        self.disk.lock().operations_left = operations;
    }

    pub(in crate::runtime::disk) fn has_power(&self) -> bool {
        self.disk.lock().operations_left > 0
    }

    /// While the disk is full, no file can grow.
    pub(in crate::runtime::disk) fn set_full(&self, is_full: bool) {
        self.disk.lock().is_full = is_full;
    }

    pub(in crate::runtime::disk) fn spoil_next_write(&self, fault: WriteFault) {
        self.disk.lock().write_fault = Some(fault);
    }

    /// Has the effect of a missing directory sync in the code under test.
    pub(in crate::runtime::disk) fn ignore_directory_syncs(&self) {
        self.disk.lock().ignores_directory_syncs = true;
    }

    /// Restores the power, with a random subset of what was not synced.
    pub(in crate::runtime::disk) fn reboot(&self) {
        let state = &mut *self.disk.lock();
        let surviving = state.random.below(state.unsynced_names.len() + 1);
        for change in std::mem::take(&mut state.unsynced_names).into_iter().take(surviving) {
            apply(&mut state.durable_names, &change);
        }
        // A lost directory takes its contents with it. Parents sort before their children.
        for (path, node) in std::mem::take(&mut state.durable_names) {
            let has_parent = path.parent().is_some_and(|up| state.durable_names.contains_key(up));
            if has_parent || path == self.root {
                state.durable_names.insert(path, node);
            }
        }
        state.names = state.durable_names.clone();
        for file in &mut state.files {
            file.lose_unsynced(&mut state.random);
        }
        state.operations_left = u64::MAX;
    }
}

impl Drop for Mount {
    fn drop(&mut self) {
        mounts().retain(|(root, _)| *root != self.root);
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Node {
    Directory,
    /// The index in `files`.
    File(usize),
}

type Names = BTreeMap<PathBuf, Node>;

/// An atomic change to names of one directory: each is set or removed.
type NameChange = Vec<(PathBuf, Option<Node>)>;

fn apply(names: &mut Names, change: &NameChange) {
    for (path, node) in change {
        match node {
            Some(node) => names.insert(path.clone(), *node),
            None => names.remove(path),
        };
    }
}

#[derive(Default)]
struct Contents {
    current: Vec<u8>,
    durable_length: usize,
    /// The durable contents of the sectors that were written since the last sync.
    overwritten: BTreeMap<usize, Vec<u8>>,
}

impl Contents {
    fn write(&mut self, bytes: &[u8], offset: usize) {
        let end = offset + bytes.len();
        self.current.resize(self.current.len().max(end), 0);
        for sector in offset / SECTOR_BYTES..end.div_ceil(SECTOR_BYTES) {
            let old = self.current.chunks(SECTOR_BYTES).nth(sector).unwrap_or_default();
            self.overwritten.entry(sector).or_insert_with(|| old.to_vec());
        }
        self.current[offset..end].copy_from_slice(bytes);
    }

    fn sync(&mut self) {
        self.durable_length = self.current.len();
        self.overwritten.clear();
    }

    fn lose_unsynced(&mut self, random: &mut Random) {
        let lost_percent = [0, 10, 50, 100][random.below(4)];
        for (sector, old) in std::mem::take(&mut self.overwritten) {
            let bytes = self.current.chunks_mut(SECTOR_BYTES).nth(sector).unwrap_or_default();
            if random.chance(lost_percent) {
                bytes.fill(0);
                bytes.iter_mut().zip(old).for_each(|(byte, old)| *byte = old);
            }
        }
        if random.chance(50) {
            self.current.truncate(self.durable_length);
        }
        self.sync();
    }
}

struct State {
    random: Random,
    files: Vec<Contents>,
    names: Names,
    durable_names: Names,
    unsynced_names: Vec<NameChange>,
    operations_left: u64,
    is_full: bool,
    write_fault: Option<WriteFault>,
    ignores_directory_syncs: bool,
}

impl State {
    fn node(&self, path: &Path) -> io::Result<Node> {
        self.names.get(path).copied().ok_or(ErrorKind::NotFound.into())
    }

    fn change_names(&mut self, change: NameChange) {
        apply(&mut self.names, &change);
        self.unsynced_names.push(change);
    }

    fn add(&mut self, path: &Path, node: Node) -> io::Result<()> {
        self.node(path.parent().ok_or(ErrorKind::NotFound)?)?;
        self.change_names(vec![(path.to_owned(), Some(node))]);
        Ok(())
    }
}

#[derive(Clone)]
pub(super) struct Disk(Arc<Mutex<State>>);

impl Disk {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The state, for a modification that needs power.
    fn modify(&self) -> io::Result<MutexGuard<'_, State>> {
        let mut state = self.lock();
        let left = state.operations_left.checked_sub(1);
        state.operations_left = left.ok_or_else(|| io::Error::other("the power is off"))?;
        Ok(state)
    }
}

impl FileSystem for Disk {
    fn open(&self, path: &Path, access: Access) -> io::Result<File> {
        let mut state = if access.create { self.modify()? } else { self.lock() };
        let index = match state.node(path) {
            Ok(Node::File(index)) => index,
            Ok(Node::Directory) => return Err(ErrorKind::IsADirectory.into()),
            Err(error) if !access.create => return Err(error),
            Err(_) => {
                let index = state.files.len();
                state.files.push(Contents::default());
                state.add(path, Node::File(index)).map(|()| index)?
            }
        };
        if access.truncate {
            state.files[index] = Contents::default();
        }
        Ok(Box::new(SimulatedFile { disk: self.clone(), index, access }))
    }

    fn metadata(&self, path: &Path) -> io::Result<Metadata> {
        let state = self.lock();
        Ok(match state.node(path)? {
            Node::Directory => Metadata { length: 0, is_directory: true, inode: u64::MAX },
            Node::File(index) => {
                let length = state.files[index].current.len() as u64;
                Metadata { length, is_directory: false, inode: index as u64 }
            }
        })
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<PathBuf>> {
        let state = self.lock();
        state.node(directory)?;
        Ok(state.names.keys().filter(|path| path.parent() == Some(directory)).cloned().collect())
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut state = self.modify()?;
        let node = state.node(from)?;
        state.change_names(vec![(from.to_owned(), None), (to.to_owned(), Some(node))]);
        Ok(())
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        let mut state = self.modify()?;
        state.node(path)?;
        state.change_names(vec![(path.to_owned(), None)]);
        Ok(())
    }

    fn create_directory(&self, path: &Path) -> io::Result<()> {
        let mut state = self.modify()?;
        match state.node(path) {
            Ok(_) => Err(ErrorKind::AlreadyExists.into()),
            Err(_) => state.add(path, Node::Directory),
        }
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        let state = &mut *self.modify()?;
        if !state.ignores_directory_syncs {
            let is_inside = |change: &mut NameChange| change[0].0.parent() == Some(path);
            for change in state.unsynced_names.extract_if(.., is_inside) {
                apply(&mut state.durable_names, &change);
            }
        }
        Ok(())
    }

    fn free_bytes(&self, _directory: &Path) -> io::Result<u64> {
        Ok(if self.lock().is_full { 0 } else { u64::MAX })
    }
}

struct SimulatedFile {
    disk: Disk,
    index: usize,
    access: Access,
}

impl std::fmt::Debug for SimulatedFile {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "simulated file {}", self.index)
    }
}

impl FileHandle for SimulatedFile {
    fn length(&self) -> io::Result<u64> {
        Ok(self.disk.lock().files[self.index].current.len() as u64)
    }

    fn set_length(&self, length: u64) -> io::Result<()> {
        self.disk.modify()?.files[self.index].current.resize(length as usize, 0);
        Ok(())
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let state = self.disk.lock();
        let range = offset as usize..offset as usize + buffer.len();
        let bytes = state.files[self.index].current.get(range).ok_or(ErrorKind::UnexpectedEof)?;
        buffer.copy_from_slice(bytes);
        Ok(())
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let state = &mut *self.disk.modify()?;
        let file = &mut state.files[self.index];
        assert!(self.access.write, "the file is open for writing");
        if state.is_full && offset as usize + bytes.len() > file.current.len() {
            return Err(ErrorKind::StorageFull.into());
        }
        match state.write_fault.take() {
            None => file.write(bytes, offset as usize),
            Some(WriteFault::Lost) => {}
            Some(WriteFault::Misdirected(other)) => file.write(bytes, other as usize),
        }
        // The power can fail between the two halves of a synced write.
        if self.access.synced {
            state.operations_left = state.operations_left.checked_sub(1).ok_or(ErrorKind::Other)?;
            file.sync();
        }
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        self.sync_all()
    }

    fn sync_all(&self) -> io::Result<()> {
        self.disk.modify()?.files[self.index].sync();
        Ok(())
    }

    /// A test is the only user of its disk.
    fn try_lock(&self, _shared: bool) -> io::Result<bool> {
        Ok(true)
    }
}
