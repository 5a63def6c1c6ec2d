//! Buffers for log entries that may be larger than the room in the memory budget.
//!
//! The entry of a deletion holds every deleted key, and it cannot be refused: it is how a full store
//! recovers, and followers and recovery must read whatever was logged. So a large [`Buffer`] without room
//! is *spilled*: it maps a file that has no name, whose pages the kernel writes out when memory is short.
//!
//! * Using a spilled buffer may wait for the disk, for longer than an election timeout. So Raft's standby thread
//!   stands in for the store while one [is in use](is_in_use).
//! * A buffer must hold only what is stored on that disk anyway, and so never a decrypted value.
#![allow(unsafe_code)] // a file mapping

use std::io;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::ptr::{self, NonNull};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use rustix::fs::{FallocateFlags, Mode, OFlags};
use rustix::mm::{MapFlags, ProtFlags};

use crate::context::ServerLocal;
use crate::free_space;
use crate::limits::{SPILLED_BYTES_MIN, SPILLED_ROOM_SHARE};

struct Disk {
    directory: PathBuf,
    reserve_bytes: u64,
    /// Each mapping holds a reference.
    users: Arc<()>,
}

static DISK: ServerLocal<OnceLock<Disk>> = ServerLocal::new(OnceLock::new);

/// Lets this server's buffers spill to `directory`, as long as `reserve_bytes` stay free there.
pub fn set_directory(directory: &Path, reserve_bytes: u64) {
    DISK.get().get_or_init(|| Disk {
        directory: directory.to_owned(),
        reserve_bytes,
        users: Arc::default(),
    });
}

/// Whether this server has a spilled buffer, for which any of its threads may be waiting.
pub fn is_in_use() -> bool {
    DISK.with(|disk| disk.get().is_some_and(|disk| Arc::strong_count(&disk.users) > 1))
}

/// A file's first `capacity` bytes, of which `length` are in use. The others are zeros.
struct Mapping {
    start: NonNull<u8>,
    capacity: usize,
    length: usize,
    _user: Arc<()>,
}

// SAFETY: it owns its bytes, as a `Vec` does.
unsafe impl Send for Mapping {}
// SAFETY: as for `Send`.
unsafe impl Sync for Mapping {}

impl Mapping {
    fn new(disk: &Disk, capacity: usize) -> io::Result<Mapping> {
        let available = free_space::available_bytes(&disk.directory)?;
        if available.is_some_and(|bytes| bytes < capacity as u64 + disk.reserve_bytes) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let flags = OFlags::TMPFILE | OFlags::EXCL | OFlags::RDWR | OFlags::CLOEXEC;
        let file = rustix::fs::open(&disk.directory, flags, Mode::RUSR | Mode::WUSR)?;
        // A store into a page for which the disk has no block would end the process.
        rustix::fs::fallocate(&file, FallocateFlags::empty(), 0, capacity as u64)?;
        let access = ProtFlags::READ | ProtFlags::WRITE;
        // SAFETY: a new mapping affects no existing memory, and nobody else can open the file.
        let start = unsafe {
            rustix::mm::mmap(ptr::null_mut(), capacity, access, MapFlags::SHARED, file, 0)
        }?;
        let start = NonNull::new(start.cast()).expect("the kernel maps nothing at address 0");
        Ok(Mapping { start, capacity, length: 0, _user: Arc::clone(&disk.users) })
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        // SAFETY: `new` has mapped this range, and no reference into it is left.
        let _leaked = unsafe { rustix::mm::munmap(self.start.as_ptr().cast(), self.capacity) };
    }
}

enum Place {
    Heap(Vec<u8>),
    File(Mapping),
}

/// Bytes on the heap, or in a file if they are many and memory is short.
pub struct Buffer(Place);

impl Buffer {
    /// An empty buffer in a file, aligned to a page. `None` if `capacity` bytes should be on the heap.
    #[inline]
    pub fn spilled(capacity: usize) -> Option<Buffer> {
        if capacity < SPILLED_BYTES_MIN { None } else { Buffer::spilled_if_short(capacity) }
    }

    #[cold]
    fn spilled_if_short(capacity: usize) -> Option<Buffer> {
        let disk = DISK.get();
        let disk = disk.get()?;
        if capacity <= super::measure_room_bytes() / SPILLED_ROOM_SHARE && super::claim(capacity, 0)
        {
            return None;
        }
        match Mapping::new(disk, capacity) {
            Ok(mapping) => Some(Buffer(Place::File(mapping))),
            Err(error) => {
                tracing::warn!(
                    bytes = capacity,
                    directory = %disk.directory.display(),
                    %error,
                    "a large log entry stays in memory, which is short, because no temporary file can hold it"
                );
                None
            }
        }
    }

    pub fn with_capacity(capacity: usize) -> Buffer {
        Buffer::spilled(capacity).unwrap_or_else(|| Vec::with_capacity(capacity).into())
    }

    pub fn zeroed(length: usize) -> Buffer {
        let Some(Buffer(Place::File(mut mapping))) = Buffer::spilled(length) else {
            return vec![0; length].into();
        };
        mapping.length = length;
        Buffer(Place::File(mapping))
    }

    pub fn copy_of(bytes: &[u8]) -> Buffer {
        let mut copy = Buffer::with_capacity(bytes.len());
        copy.extend_from_slice(bytes);
        copy
    }

    #[cfg(test)]
    pub(crate) fn is_spilled(&self) -> bool {
        matches!(self.0, Place::File(_))
    }

    fn capacity(&self) -> usize {
        match &self.0 {
            Place::Heap(heap) => heap.capacity(),
            Place::File(mapping) => mapping.capacity,
        }
    }

    /// Makes room for `more` bytes, which may move the buffer to a file or back.
    pub fn reserve(&mut self, more: usize) {
        if self.capacity() - self.len() < more {
            let mut larger = Buffer::with_capacity(self.len() + more.max(self.len() / 2));
            larger.extend_from_slice(self);
            *self = larger;
        }
    }

    pub fn extend_from_slice(&mut self, bytes: &[u8]) {
        self.reserve(bytes.len());
        let start = self.len();
        match &mut self.0 {
            Place::Heap(heap) => heap.extend_from_slice(bytes),
            Place::File(mapping) => {
                mapping.length += bytes.len();
                self[start..].copy_from_slice(bytes);
            }
        }
    }
}

impl Deref for Buffer {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match &self.0 {
            Place::Heap(heap) => heap,
            // SAFETY: `length` is at most the mapped capacity, and the buffer owns those bytes.
            Place::File(mapping) => unsafe {
                std::slice::from_raw_parts(mapping.start.as_ptr(), mapping.length)
            },
        }
    }
}

impl DerefMut for Buffer {
    #[inline]
    fn deref_mut(&mut self) -> &mut [u8] {
        match &mut self.0 {
            Place::Heap(heap) => heap,
            // SAFETY: as in `deref`, and the buffer is borrowed exclusively.
            Place::File(mapping) => unsafe {
                std::slice::from_raw_parts_mut(mapping.start.as_ptr(), mapping.length)
            },
        }
    }
}

impl AsRef<[u8]> for Buffer {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl Default for Buffer {
    fn default() -> Buffer {
        Vec::new().into()
    }
}

impl std::fmt::Debug for Buffer {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "Buffer({} bytes)", self.len())
    }
}

impl From<Vec<u8>> for Buffer {
    fn from(heap: Vec<u8>) -> Buffer {
        Buffer(Place::Heap(heap))
    }
}

impl From<Buffer> for Bytes {
    fn from(buffer: Buffer) -> Bytes {
        match buffer.0 {
            Place::Heap(heap) => heap.into(),
            Place::File(_) => Bytes::from_owner(buffer),
        }
    }
}

/// Copies a spilled buffer to the heap.
impl From<Buffer> for Vec<u8> {
    fn from(buffer: Buffer) -> Vec<u8> {
        match buffer.0 {
            Place::Heap(heap) => heap,
            Place::File(_) => buffer.to_vec(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::Context;
    use crate::memory;

    fn on_server(budget_bytes: u64, reserve_bytes: u64, test: fn(&Path)) {
        let run = move || {
            Context::default().enter();
            let directory = tempfile::tempdir().unwrap();
            memory::set_budget_bytes(budget_bytes);
            set_directory(directory.path(), reserve_bytes);
            test(directory.path());
        };
        std::thread::spawn(run).join().unwrap();
    }

    #[test]
    fn a_buffer_without_room_moves_to_a_file_as_it_grows_and_keeps_its_bytes() {
        on_server(1, 0, |directory| {
            let piece: Vec<u8> = (0..=250).collect();
            let mut buffer = Buffer::copy_of(&piece);
            assert!(!buffer.is_spilled());
            while buffer.len() < 3 * SPILLED_BYTES_MIN {
                buffer.extend_from_slice(&piece);
            }
            assert!(buffer.is_spilled());
            assert!(Bytes::from(buffer).chunks(piece.len()).all(|chunk| chunk == piece));
            let zeros = Buffer::zeroed(SPILLED_BYTES_MIN);
            assert!(zeros.is_spilled() && zeros[..] == vec![0; SPILLED_BYTES_MIN]);
            assert_eq!(std::fs::read_dir(directory).unwrap().count(), 0);
            assert!(is_in_use());
            drop(zeros);
            assert!(!is_in_use());
        });
    }

    #[test]
    fn a_buffer_stays_on_the_heap_if_memory_has_room_or_the_disk_has_none() {
        let test = |_: &Path| assert!(!Buffer::zeroed(SPILLED_BYTES_MIN).is_spilled());
        on_server(1 << 50, 0, test);
        on_server(1, 1 << 60, test);
    }
}
