//! mimalloc, asked for an alignment only where its pieces don't have it anyway.
//!
//! The `mimalloc` crate always asks for one, and mimalloc 3 then adds it to the size. A piece that has just the
//! size of a class, as all that are recycled have, lands in the next one: up to a quarter more memory.

#![allow(unsafe_code)] // an allocator is made of nothing else

use std::alloc::{GlobalAlloc, Layout};

use libmimalloc_sys as mi;

/// The alignment of every piece.
const WORD: usize = align_of::<usize>();

/// The allocator of the server.
pub struct Mimalloc;

// SAFETY: each function gives null, or a piece that is nobody else's, of the size and alignment asked for.
unsafe impl GlobalAlloc for Mimalloc {
    // SAFETY: any size will do, and a layout's alignment is a power of two.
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

    // SAFETY: the caller promises that the piece came from here.
    unsafe fn dealloc(&self, piece: *mut u8, _layout: Layout) {
        // SAFETY: this takes pieces back whichever function gave them out.
        unsafe { mi::mi_free(piece.cast()) }
    }

    // SAFETY: as in `dealloc`.
    unsafe fn realloc(&self, piece: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        // SAFETY: the same. This one passes over the alignment of a word by itself.
        unsafe { mi::mi_realloc_aligned(piece.cast(), bytes, layout.align()).cast() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pieces_are_aligned_and_no_larger_than_their_class() {
        for (bytes, align) in [(48, 8), (640, 8), (2560, 1), (4096, 4096)] {
            let layout = Layout::from_size_align(bytes, align).unwrap();
            // SAFETY: it is not empty.
            let mut pieces = [(); 64].map(|()| unsafe { Mimalloc.alloc(layout) });
            pieces.sort_unstable();
            let distances = pieces.windows(2).map(|two| two[1].addr() - two[0].addr());
            assert_eq!(distances.min(), Some(bytes));
            for piece in pieces {
                assert!(piece.addr().is_multiple_of(align));
                // SAFETY: it came from there with this layout.
                unsafe { Mimalloc.dealloc(piece, layout) };
            }
        }
    }
}
