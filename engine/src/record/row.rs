//! The storage of a record: one pointer, to a heap allocation or to a row of a loaded snapshot.
//!
//! Both have the layout of an archived snapshot row, so reading a record does not depend on where
//! it is. Only cloning and dropping do.
//!
//! A reference with the tag `DELETED` reads as the tombstone that ends the row's version. So a deletion
//! allocates nothing, however many keys it has.
//!
//! A [cold](crate::cold) row is on the heap, and has a [`Cold`] between itself and its data.
#![allow(unsafe_code)] // a tagged, reference-counted pointer

use std::alloc::{self, Layout};
use std::mem::{ManuallyDrop, forget, offset_of};
use std::ptr::NonNull;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering, fence};

use super::PLACEHOLDER_REVISION;
use super::chunk::{self, Chunk, ChunkMut};

/// The pointer tag of a row inside a [`Chunk`].
const IN_PLACE: usize = 1;
/// The pointer tag of a tombstone that shares the row of the version before it.
const DELETED: usize = 2;
/// With `DELETED`: the tombstone is of [`PLACEHOLDER_REVISION`].
const PLACEHOLDER: usize = 4;
const TAGS: usize = IN_PLACE | DELETED | PLACEHOLDER;

/// A tag that no row's pointer has. A pointer to something else can carry it in a record's place.
pub(crate) const FOREIGN_TAG: usize = PLACEHOLDER;

#[inline]
pub(crate) fn has_foreign_tag(address: usize) -> bool {
    address & TAGS == FOREIGN_TAG
}

/// The metadata of a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(C)]
pub(super) struct Metadata {
    pub(super) create_revision: i64,
    pub(super) mod_revision: i64,
    /// Changes since the key was created; 0 marks a tombstone, as in etcd.
    pub(super) version: i64,
    pub(super) lease: i64,
}

/// Every bit pattern is a valid value.
#[repr(C)]
struct Row {
    metadata: Metadata,
    /// The reference count of a heap row. A snapshot row has unrelated data here.
    references: AtomicU64,
    key_length: u32,
    /// The distance from this field to the key, which the value follows.
    data_offset: i32,
    data_length: u32,
    /// The revisions from this version to its deletion. It is 0 until it is set, and never changes after
    /// that. A snapshot row has its padding here.
    deleted_after: AtomicU32,
}

/// What a row needs to expand its value.
#[repr(C)]
pub(super) struct Cold {
    /// A live row that is not cold. Its value is the dictionary.
    pub(super) base: RowRef,
    pub(super) value_length: usize,
}

const _: () = assert!(size_of::<Row>() == 56 && align_of::<Row>() > TAGS);
const _: () = assert!(align_of::<Cold>() <= align_of::<Row>());

/// The `data_offset` of a heap row that is not cold.
const PLAIN_DATA_OFFSET: i32 = (size_of::<Row>() - offset_of!(Row, data_offset)) as i32;

/// A shared reference to an immutable row. `key_length <= data_length`, and the data lies in the
/// same allocation or chunk.
#[repr(transparent)]
pub(super) struct RowRef(NonNull<u8>);

// SAFETY: a row is immutable apart from its atomic fields, and so is a chunk.
unsafe impl Send for RowRef {}
// SAFETY: as for `Send`.
unsafe impl Sync for RowRef {}

fn heap_layout(data_length: u32, is_cold: bool) -> Layout {
    let size = size_of::<Row>() + usize::from(is_cold) * size_of::<Cold>() + data_length as usize;
    Layout::from_size_align(size, align_of::<Row>()).expect("4 GiB fit the address space")
}

/// The bytes that a row with `data_length` bytes of key and value takes in a chunk.
pub(super) fn packed_bytes(data_length: usize) -> usize {
    (size_of::<Row>() + data_length).next_multiple_of(align_of::<Row>())
}

/// Writes a row with one reference, followed by `cold` and its data.
///
/// # Safety
/// `start` must be aligned for a row, and be valid for writing it, `cold`, the key and the value, which
/// together must be below 4 GiB.
// SAFETY: guaranteed by the caller, as described above.
unsafe fn write(
    start: NonNull<u8>,
    metadata: Metadata,
    cold: Option<Cold>,
    key: &[u8],
    value: &[u8],
) {
    let cold_bytes = cold.as_ref().map_or(0, size_of_val);
    let row = Row {
        metadata,
        references: AtomicU64::new(1),
        key_length: key.len() as u32,
        data_offset: PLAIN_DATA_OFFSET + cold_bytes as i32,
        data_length: (key.len() + value.len()) as u32,
        deleted_after: AtomicU32::new(0),
    };
    // SAFETY: guaranteed by the caller.
    unsafe {
        start.cast().write(row);
        if let Some(cold) = cold {
            start.add(size_of::<Row>()).cast().write(cold);
        }
        let data = start.add(size_of::<Row>() + cold_bytes).as_ptr();
        data.copy_from_nonoverlapping(key.as_ptr(), key.len());
        data.add(key.len()).copy_from_nonoverlapping(value.as_ptr(), value.len());
    }
}

impl RowRef {
    /// Copies a key and a value to the heap.
    pub(super) fn new(metadata: Metadata, key: &[u8], value: &[u8]) -> RowRef {
        RowRef::on_heap(metadata, None, key, value)
    }

    /// With `cold`, the value is compressed.
    #[inline]
    pub(super) fn on_heap(
        metadata: Metadata,
        cold: Option<Cold>,
        key: &[u8],
        value: &[u8],
    ) -> RowRef {
        let data_length = u32::try_from(key.len() + value.len()).expect("a record is below 4 GiB");
        let layout = heap_layout(data_length, cold.is_some());
        // SAFETY: the layout is not empty.
        let start = NonNull::new(unsafe { alloc::alloc(layout) });
        let start = start.unwrap_or_else(|| alloc::handle_alloc_error(layout));
        // SAFETY: the new allocation is aligned for the row and holds it, `cold`, the key and the value.
        unsafe { write(start, metadata, cold, key, value) };
        RowRef(start)
    }

    /// Copies a key and a value to `offset` of a chunk's data.
    ///
    /// # Safety
    /// Nothing may refer to the [`packed_bytes`] at `offset`, or write them later.
    // SAFETY: guaranteed by the caller, as described above.
    pub(super) unsafe fn packed(
        chunk: &ChunkMut,
        offset: usize,
        metadata: Metadata,
        key: &[u8],
        value: &[u8],
    ) -> RowRef {
        let fits = offset + packed_bytes(key.len() + value.len()) <= chunk::CAPACITY;
        assert!(fits && offset.is_multiple_of(align_of::<Row>()));
        let chunk = ManuallyDrop::new(chunk.reference());
        // SAFETY: the row is aligned and within the chunk, and the caller owns its bytes.
        let start = unsafe {
            let start = chunk.data().add(offset);
            write(start, metadata, None, key, value);
            start
        };
        RowRef(start.map_addr(|address| address | IN_PLACE))
    }

    /// Refers to the row at `offset` of a chunk's data. `None` unless it and its data lie within.
    pub(super) fn in_place(chunk: &Chunk, offset: usize) -> Option<RowRef> {
        if !offset.is_multiple_of(align_of::<Row>()) || offset > chunk::CAPACITY - size_of::<Row>()
        {
            return None;
        }
        // SAFETY: the row is aligned and within the chunk's initialized, immutable data.
        let (start, row) = unsafe {
            let start = chunk.data().add(offset);
            (start, start.cast::<Row>().as_ref())
        };
        let field = offset + offset_of!(Row, data_offset);
        let data_end =
            field.checked_add_signed(row.data_offset as isize)? + row.data_length as usize;
        let is_padded = row.deleted_after.load(Ordering::Relaxed) == 0;
        if data_end > chunk::CAPACITY || row.key_length > row.data_length || !is_padded {
            return None;
        }
        forget(chunk.clone());
        Some(RowRef(start.map_addr(|address| address | IN_PLACE)))
    }

    #[inline]
    pub(super) fn is_in_place(&self) -> bool {
        self.0.addr().get() & IN_PLACE != 0
    }

    /// The address of the row.
    #[inline]
    pub(super) fn start(&self) -> *mut u8 {
        self.0.as_ptr().map_addr(|address| address & !TAGS)
    }

    #[inline]
    fn row(&self) -> &Row {
        // SAFETY: this reference keeps the row alive, and every constructor aligns it.
        unsafe { &*self.start().cast() }
    }

    /// Where the row has its [`Cold`], also if this is a tombstone.
    #[inline]
    fn cold_pointer(&self) -> Option<*mut Cold> {
        let is_cold = !self.is_in_place() && self.row().data_offset != PLAIN_DATA_OFFSET;
        is_cold.then(|| self.start().wrapping_add(size_of::<Row>()).cast())
    }

    /// `None` unless this is a live version whose value is compressed.
    #[inline]
    pub(super) fn cold(&self) -> Option<&Cold> {
        // SAFETY: `write` has put it there, and it is immutable while the row has a reference.
        self.cold_pointer().filter(|_| !self.is_deleted()).map(|cold| unsafe { &*cold })
    }

    /// Whether this is the only reference to a heap row.
    pub(super) fn is_unique(&self) -> bool {
        !self.is_in_place() && self.row().references.load(Ordering::Relaxed) == 1
    }

    /// This reference's chunk, which must only be dropped together with the reference.
    #[inline]
    fn chunk(&self) -> Option<ManuallyDrop<Chunk>> {
        // SAFETY: a tagged pointer is from `in_place`, `packed` or `clone`, which leaked a chunk reference.
        self.is_in_place().then(|| ManuallyDrop::new(unsafe { Chunk::containing(self.0) }))
    }

    pub(super) fn is_in_sparse_chunk(&self) -> bool {
        self.chunk().is_some_and(|chunk| chunk.is_sparse())
    }

    /// Whether this is a tombstone that keeps the row of the version before it.
    #[inline]
    pub(super) fn is_deleted(&self) -> bool {
        self.0.addr().get() & DELETED != 0
    }

    /// The row's version as deleted at `revision`. `None` if the row cannot record that: the revision is
    /// not a little later, or a deletion that was rolled back had another.
    pub(super) fn deleted_at(&self, revision: i64) -> Option<RowRef> {
        let tags = if revision == PLACEHOLDER_REVISION {
            DELETED | PLACEHOLDER
        } else {
            let row = self.row();
            let after = u32::try_from(revision - row.metadata.mod_revision).ok()?;
            let set =
                row.deleted_after.compare_exchange(0, after, Ordering::Relaxed, Ordering::Relaxed);
            if after == 0 || set.is_err_and(|known| known != after) {
                return None;
            }
            DELETED
        };
        let mut tombstone = self.clone();
        let tagged = tombstone.0.as_ptr().map_addr(|address| address & !PLACEHOLDER | tags);
        tombstone.0 = NonNull::new(tagged).expect("it has a tag");
        Some(tombstone)
    }

    /// Whether both are the same version or tombstone of one row.
    pub(super) fn is(&self, other: &RowRef) -> bool {
        self.0 == other.0
    }

    #[inline]
    pub(super) fn metadata(&self) -> Metadata {
        if self.is_deleted() {
            Metadata { create_revision: 0, mod_revision: self.deletion(), version: 0, lease: 0 }
        } else {
            self.row().metadata
        }
    }

    #[inline]
    fn deletion(&self) -> i64 {
        if self.0.addr().get() & PLACEHOLDER != 0 {
            return PLACEHOLDER_REVISION;
        }
        let row = self.row();
        row.metadata.mod_revision + i64::from(row.deleted_after.load(Ordering::Relaxed))
    }

    /// The row's key followed by its value, also if this is a tombstone.
    #[inline]
    pub(super) fn stored(&self) -> &[u8] {
        let row = self.row();
        let offset = offset_of!(Row, data_offset) as isize + row.data_offset as isize;
        // SAFETY: the data is immutable and lies in the memory that this reference keeps alive.
        unsafe { std::slice::from_raw_parts(self.start().offset(offset), row.data_length as usize) }
    }

    /// The key followed by the value, as that is stored.
    #[inline]
    pub(super) fn data(&self) -> &[u8] {
        if self.is_deleted() { &self.stored()[..self.key_length()] } else { self.stored() }
    }

    #[inline]
    pub(super) fn key_length(&self) -> usize {
        self.row().key_length as usize
    }
}

impl Clone for RowRef {
    #[inline]
    fn clone(&self) -> RowRef {
        match self.chunk() {
            Some(chunk) => forget(Chunk::clone(&chunk)),
            // A 64-bit count cannot overflow within the life of a process.
            None => drop(self.row().references.fetch_add(1, Ordering::Relaxed)),
        }
        RowRef(self.0)
    }
}

impl Drop for RowRef {
    fn drop(&mut self) {
        if let Some(chunk) = self.chunk() {
            drop(ManuallyDrop::into_inner(chunk));
        } else if self.row().references.fetch_sub(1, Ordering::Release) == 1 {
            fence(Ordering::Acquire);
            let cold = self.cold_pointer();
            let layout = heap_layout(self.row().data_length, cold.is_some());
            // SAFETY: this was the last reference, and `on_heap` allocated the row with this layout.
            unsafe {
                if let Some(cold) = cold {
                    cold.drop_in_place();
                }
                alloc::dealloc(self.start(), layout);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_that_reach_outside_their_chunk_are_rejected() {
        let end = chunk::CAPACITY as i32;
        let field = offset_of!(Row, data_offset) as i32;
        for (offset, key_length, data_start, data_length, is_valid) in [
            (64, 2, 0, 8, true),
            (64, 8, end - 8, 8, true),
            (64, 0, end, 0, true),
            (64, 9, 0, 8, false),
            (64, 2, -1, 8, false),
            (64, 2, end - 7, 8, false),
            (64, 2, 0, -1, false),
            (68, 2, 0, 8, false),
        ] {
            let mut chunk = ChunkMut::new(0).unwrap();
            let fields =
                [key_length, data_start - offset - field, data_length].map(i32::to_ne_bytes);
            let at = offset as usize + offset_of!(Row, key_length);
            chunk.bytes_mut()[at..][..12].copy_from_slice(fields.as_flattened());
            let chunk = chunk.freeze();
            assert!(RowRef::in_place(&chunk, chunk::CAPACITY - 8).is_none());
            let row = RowRef::in_place(&chunk, offset as usize);
            drop(chunk);
            let data = row.as_ref().map(|row| row.clone().data().to_vec());
            assert_eq!(data, is_valid.then(|| vec![0; data_length as usize]), "{data_start}");
        }
    }
}
