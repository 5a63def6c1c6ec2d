//! mimalloc, using the aligned entry points only for alignments above one word.
//!
//! The `mimalloc` crate always passes an alignment, and mimalloc 3 then adds it to the size. A
//! block of exactly a class size, as all recycled blocks are, then falls into the next class and
//! uses up to 25% more memory.

#![allow(unsafe_code)] // an allocator is made of nothing else

use std::alloc::{GlobalAlloc, Layout};

use libmimalloc_sys as mi;

/// The alignment that every mimalloc block has.
const WORD: usize = align_of::<usize>();

// SAFETY: mimalloc defines this function, which has no preconditions.
unsafe extern "C" {
    safe fn mi_collect(force: bool);
}

/// Returns free memory to the kernel. mimalloc otherwise does so only while it allocates, so an
/// idle server would keep the buffers of its recovery, and the data that was deleted.
pub(crate) fn release_free_memory() {
    // The call does nothing on a thread that has never allocated.
    drop(std::hint::black_box(Box::new(0_u8)));
    mi_collect(true);
}

/// The server's global allocator.
pub struct Mimalloc;

// SAFETY: each function returns null or an exclusively owned block of the requested size and
// alignment.
unsafe impl GlobalAlloc for Mimalloc {
    // SAFETY: mimalloc accepts any size, and a layout's alignment is a power of two.
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: as above.
        unsafe {
            match layout.align() {
                ..=WORD => mi::mi_malloc(layout.size()).cast(),
                align => mi::mi_malloc_aligned(layout.size(), align).cast(),
            }
        }
    }

    // SAFETY: as in `alloc`.
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: as above.
        unsafe {
            match layout.align() {
                ..=WORD => mi::mi_zalloc(layout.size()).cast(),
                align => mi::mi_zalloc_aligned(layout.size(), align).cast(),
            }
        }
    }

    // SAFETY: the caller guarantees that the block came from this allocator.
    unsafe fn dealloc(&self, block: *mut u8, _layout: Layout) {
        // SAFETY: `mi_free` accepts blocks from any mimalloc allocation function.
        unsafe { mi::mi_free(block.cast()) }
    }

    // SAFETY: as in `dealloc`.
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        // SAFETY: as above. This function skips the alignment handling for word alignment by
        // itself.
        unsafe { mi::mi_realloc_aligned(block.cast(), bytes, layout.align()).cast() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_are_aligned_and_no_larger_than_their_size_class() {
        for (bytes, align) in [(48, 8), (640, 8), (2560, 1), (4096, 4096)] {
            let layout = Layout::from_size_align(bytes, align).unwrap();
            // SAFETY: the layout has a non-zero size.
            let mut blocks = [(); 64].map(|()| unsafe { Mimalloc.alloc(layout) });
            blocks.sort_unstable();
            let distances = blocks.windows(2).map(|two| two[1].addr() - two[0].addr());
            assert_eq!(distances.min(), Some(bytes));
            for block in blocks {
                assert!(block.addr().is_multiple_of(align));
                // SAFETY: the block came from this allocator with this layout.
                unsafe { Mimalloc.dealloc(block, layout) };
            }
        }
    }
}
