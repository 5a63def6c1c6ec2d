//! Reference-counted memory for records that recovery has loaded: a part of a snapshot, whose rows
//! are used in place, or rows [packed](super::packer) from the log.
//!
//! A chunk is anonymous memory and not a file mapping, so using a record never waits for the disk.
//! It is aligned to its size, which lets a record find its chunk without storing a pointer to it.
#![allow(unsafe_code)] // manual reference counting of aligned mappings

use std::ptr::{self, NonNull};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering, fence};

use mainstay_runtime::memory::count_mapped;

/// The size and alignment of a chunk. Half a snapshot block stays unused at its end on average,
/// which is 0.8% of this.
const CHUNK_BYTES: usize = 8 << 20;

const HUGE_PAGE_BYTES: usize = 2 << 20;

/// The most that may stay unused of a huge page.
const HUGE_PAGE_SLACK_BYTES: usize = 128 << 10;

/// The header takes a whole page, so that the data is aligned for direct I/O.
const HEADER_BYTES: usize = 4096;

/// The data capacity of a chunk.
pub(crate) const CAPACITY: usize = CHUNK_BYTES - HEADER_BYTES;

static SPARSE_CHUNKS: AtomicU64 = AtomicU64::new(0);

/// A counter that changes whenever a chunk becomes sparse.
pub(crate) fn sparse_events() -> u64 {
    SPARSE_CHUNKS.load(Ordering::Relaxed)
}

/// The start of a chunk. All zeros is a valid value.
struct Header {
    references: AtomicUsize,
    /// With fewer references than this, the chunk is sparse.
    dense_references: AtomicUsize,
    /// What it counts for in the process's allocated memory.
    counted_bytes: AtomicUsize,
}

/// A chunk that is being filled.
pub(crate) struct ChunkMut(Chunk);

/// One reference to a chunk, which is immutable apart from the atomic fields of its rows.
pub(crate) struct Chunk(NonNull<Header>);

// SAFETY: like an `Arc` of bytes: the counts are atomic, and only the one `ChunkMut` writes data.
unsafe impl Send for Chunk {}
// SAFETY: as for `Send`.
unsafe impl Sync for Chunk {}

impl ChunkMut {
    /// Maps a zeroed chunk, of which about `bytes` will be used; `None` if the kernel refuses.
    pub(crate) fn new(bytes: usize) -> Option<ChunkMut> {
        let access = libc::PROT_READ | libc::PROT_WRITE;
        let kind = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
        // SAFETY: a new anonymous mapping affects no existing memory.
        let mapping = unsafe { libc::mmap(ptr::null_mut(), 2 * CHUNK_BYTES, access, kind, -1, 0) };
        if mapping == libc::MAP_FAILED {
            return None;
        }
        let before = mapping.addr().next_multiple_of(CHUNK_BYTES) - mapping.addr();
        let start = mapping.wrapping_byte_add(before);
        let huge_pages =
            (HEADER_BYTES + bytes.min(CAPACITY) + HUGE_PAGE_SLACK_BYTES) / HUGE_PAGE_BYTES;
        // SAFETY: the calls cover parts of the new mapping and leave `CHUNK_BYTES` at `start`
        // mapped. If one fails, it costs only address space or speed.
        unsafe {
            if before > 0 {
                libc::munmap(mapping, before);
            }
            libc::munmap(start.byte_add(CHUNK_BYTES), CHUNK_BYTES - before);
            libc::madvise(start, huge_pages * HUGE_PAGE_BYTES, libc::MADV_HUGEPAGE);
        }
        let chunk = Chunk(NonNull::new(start.cast())?);
        chunk.header().references.store(1, Ordering::Relaxed);
        let chunk = ChunkMut(chunk);
        chunk.count(bytes.min(CAPACITY));
        Some(chunk)
    }

    /// Sets how much of it is used. Pages that were never written take no memory.
    pub(super) fn count(&self, bytes: usize) {
        let before = self.0.header().counted_bytes.swap(bytes, Ordering::Relaxed);
        count_mapped(bytes.cast_signed() - before.cast_signed());
    }

    pub(crate) fn bytes_mut(&mut self) -> &mut [u8] {
        // SAFETY: the data is mapped and initialized, and this is the only reference.
        unsafe { std::slice::from_raw_parts_mut(self.0.data().as_ptr(), CAPACITY) }
    }

    /// A new reference, for a row that is [packed](super::packer) into the chunk.
    pub(super) fn reference(&self) -> Chunk {
        self.0.clone()
    }

    pub(crate) fn freeze(self) -> Chunk {
        self.0
    }
}

impl Chunk {
    fn header(&self) -> &Header {
        // SAFETY: this reference keeps the chunk mapped, and the header has only atomics.
        unsafe { self.0.as_ref() }
    }

    /// The start of the data, with permission to access the whole chunk.
    pub(super) fn data(&self) -> NonNull<u8> {
        // SAFETY: the offset is within the mapping.
        unsafe { self.0.cast().add(HEADER_BYTES) }
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        // SAFETY: the data is mapped and initialized. Only loading reads it this way, and no row
        // is deleted before that has ended.
        unsafe { std::slice::from_raw_parts(self.data().as_ptr(), CAPACITY) }
    }

    /// Ends loading: the chunk is sparse once a fifth of its present records are gone. Its memory
    /// is then more than 1.25 times their size.
    pub(crate) fn finish(self) {
        let records = self.header().references.load(Ordering::Relaxed) - 1;
        self.finish_with(records);
    }

    /// Like [`finish`](Chunk::finish), for a chunk that was filled with `records` records.
    pub(super) fn finish_with(self, records: usize) {
        let dense_references = records - records / 5;
        self.header().dense_references.store(dense_references, Ordering::Relaxed);
        if self.is_sparse() {
            SPARSE_CHUNKS.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Whether the chunk's remaining records should be copied out, so that it can be freed.
    pub(super) fn is_sparse(&self) -> bool {
        let Header { references, dense_references, .. } = self.header();
        references.load(Ordering::Relaxed) < dense_references.load(Ordering::Relaxed)
    }

    /// Takes over a reference that was leaked with [`std::mem::forget`].
    ///
    /// # Safety
    /// `inside` must be derived from [`data`](Chunk::data) of a chunk with such a reference, and
    /// point into that chunk. Dropping the result releases the reference.
    // SAFETY: guaranteed by the caller, as described above.
    pub(super) unsafe fn containing(inside: NonNull<u8>) -> Chunk {
        // SAFETY: a chunk is aligned to its size, so this is the start of the same mapping.
        Chunk(unsafe { inside.sub(inside.addr().get() % CHUNK_BYTES) }.cast())
    }
}

impl Clone for Chunk {
    fn clone(&self) -> Chunk {
        self.header().references.fetch_add(1, Ordering::Relaxed);
        Chunk(self.0)
    }
}

impl Drop for Chunk {
    fn drop(&mut self) {
        // Read this first: after the decrement another thread may unmap the chunk.
        let dense_references = self.header().dense_references.load(Ordering::Relaxed);
        let before = self.header().references.fetch_sub(1, Ordering::Release);
        if before == dense_references {
            SPARSE_CHUNKS.fetch_add(1, Ordering::Relaxed);
        }
        if before == 1 {
            fence(Ordering::Acquire);
            count_mapped(-self.header().counted_bytes.load(Ordering::Relaxed).cast_signed());
            // SAFETY: this was the last reference to the mapping.
            unsafe { libc::munmap(self.0.as_ptr().cast(), CHUNK_BYTES) };
        }
    }
}
