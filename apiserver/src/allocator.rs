//! mimalloc, made to return large blocks and free memory to the kernel.

#![allow(unsafe_code)] // an allocator is made of nothing else

use std::alloc::{GlobalAlloc, Layout};

use mainstay_runtime::timing::background::Kind;
use mimalloc::MiMalloc;

/// A block of this size returns its memory to the kernel when it is freed. mimalloc would keep it for a
/// second, so a request that copies a large buffer a few times would use several times what it holds.
const RETURNED_BYTES: usize = 32 << 20;
/// A multiple of every page size.
const PAGE_ALIGN: usize = 64 << 10;

/// Sets what the memory budget relies on: free memory returns to the kernel page by page, after a second.
/// By default mimalloc waits four seconds, and keeps each huge page that has one block in use.
pub(crate) fn configure() {
    const SPLIT_HUGE_PAGES: libc::c_long = 1;
    mimalloc::option_set(mimalloc::sys::mi_option_allow_thp, SPLIT_HUGE_PAGES);
    mimalloc::option_set(mimalloc::sys::mi_option_arena_purge_mult, 1);
}

/// Returns free memory to the kernel, with the calling thread's empty pages. mimalloc otherwise does so only
/// while it allocates, so an idle server would keep the buffers of its recovery, and the data that was deleted.
pub(crate) fn release_free_memory() {
    let _running = Kind::MemoryRelease.begin();
    // The call does nothing on a thread that has never allocated.
    drop(std::hint::black_box(Box::new(0_u8)));
    mimalloc::collect(true);
}

/// # Safety
/// The caller owns the `bytes` at `block`, which are at least [`RETURNED_BYTES`], and needs them no more.
#[cold]
// SAFETY: the whole pages lie within the block.
unsafe fn return_pages(block: *mut u8, bytes: usize) {
    let skipped = block.addr().next_multiple_of(PAGE_ALIGN) - block.addr();
    let length = (bytes - skipped) / PAGE_ALIGN * PAGE_ALIGN;
    // SAFETY: as above. If the call fails, mimalloc returns the pages later.
    unsafe { libc::madvise(block.add(skipped).cast(), length, libc::MADV_DONTNEED) };
}

/// The server's global allocator.
pub struct Mimalloc;

// SAFETY: each function returns null or an exclusively owned block of the requested size and
// alignment.
unsafe impl GlobalAlloc for Mimalloc {
    // SAFETY: the caller's guarantees are those that mimalloc asks for.
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: as above.
        unsafe { MiMalloc.alloc(layout) }
    }

    // SAFETY: as in `alloc`.
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: as above.
        unsafe { MiMalloc.alloc_zeroed(layout) }
    }

    // SAFETY: the caller guarantees that the block came from this allocator.
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if layout.size() >= RETURNED_BYTES {
            // SAFETY: the caller gives up the block.
            unsafe { return_pages(block, layout.size()) };
        }
        // SAFETY: mimalloc allocated the block with this layout.
        unsafe { MiMalloc.dealloc(block, layout) }
    }

    // SAFETY: as in `dealloc`.
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        if (RETURNED_BYTES..bytes).contains(&layout.size()) {
            // SAFETY: the caller guarantees that the new layout is valid. The blocks are distinct, and
            // both hold the old size.
            return unsafe {
                let moved = self.alloc(Layout::from_size_align_unchecked(bytes, layout.align()));
                if !moved.is_null() {
                    std::ptr::copy_nonoverlapping(block, moved, layout.size());
                    self.dealloc(block, layout);
                }
                moved
            };
        }
        // SAFETY: mimalloc allocated the block with this layout, and the new one is valid.
        unsafe { MiMalloc.realloc(block, layout, bytes) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_block_keeps_its_contents_as_it_grows_and_leaves_no_pages_behind() {
        let is_resident = |block: *mut u8| {
            let page = block.wrapping_add(RETURNED_BYTES / 2).map_addr(|at| at & !(PAGE_ALIGN - 1));
            let mut state = 0;
            // SAFETY: the call reads no memory, and writes one byte for the one page.
            unsafe { libc::mincore(page.cast(), 1, &raw mut state) == 0 && state & 1 == 1 }
        };
        let [small, large] =
            [1, 2].map(|factor| Layout::array::<u8>(factor * RETURNED_BYTES).unwrap());
        // SAFETY: each block is used within its size, and freed once with its layout.
        unsafe {
            let first = Mimalloc.alloc(small);
            first.write_bytes(7, small.size());
            assert!(is_resident(first));
            let second = Mimalloc.realloc(first, small, large.size());
            assert!(!is_resident(first) && is_resident(second));
            assert_eq!([second.read(), second.add(small.size() - 1).read()], [7, 7]);
            Mimalloc.dealloc(second, large);
            assert!(!is_resident(second));
        }
    }

    #[test]
    fn blocks_are_aligned_and_no_larger_than_their_size_class() {
        // mimalloc shifts large blocks against the cache's sets, so one that is aligned to a page costs a page more.
        let classes =
            [(48, 8, 48), (640, 8, 640), (2560, 1, 2560), (4096, 128, 4096), (4096, 4096, 8192)];
        for (bytes, align, class_bytes) in classes {
            let layout = Layout::from_size_align(bytes, align).unwrap();
            // SAFETY: the layout has a non-zero size.
            let mut blocks = [(); 64].map(|()| unsafe { Mimalloc.alloc(layout) });
            blocks.sort_unstable();
            let distances = blocks.windows(2).map(|two| two[1].addr() - two[0].addr());
            assert_eq!(distances.min(), Some(class_bytes));
            for block in blocks {
                assert!(block.addr().is_multiple_of(align));
                // SAFETY: the block came from this allocator with this layout.
                unsafe { Mimalloc.dealloc(block, layout) };
            }
        }
    }
}
