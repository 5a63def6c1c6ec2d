//! A per-core LIFO cache of freed memory in front of the allocator.
//!
//! A request frees nearly all that it allocates. The allocator hands out a page's free blocks in turn,
//! including long-cold ones, so most allocations miss the CPU cache. This reuses the most recently
//! freed block of each size class first. The stacks lie outside the blocks, so that neither taking a
//! block nor freeing it waits for its memory.

#![allow(unsafe_code)] // an allocator is made of nothing else

use std::alloc::{GlobalAlloc, Layout};
use std::cell::Cell;
use std::ptr;

use mainstay_request::allocation::{charge, credit};

use crate::memory::heap;

/// The largest cached block: request futures, most objects, TLS records and the chunks of a list.
const LARGEST_BYTES: usize = 64 << 10;
/// The alignment of cached blocks. Larger alignments bypass the cache.
const ALIGN: usize = 8;
/// Cached bytes per size class and core, and the fewest blocks. A core holds at most 5 MiB in total.
const CACHED_BYTES: usize = 64 << 10;
const CACHED_BLOCKS: usize = 8;
const CLASSES: usize = class_of(LARGEST_BYTES).0 + 1;

/// The index and size of the smallest class that fits `bytes`, which is not 0: steps of 16 up to
/// 128, then four per doubling. These are mimalloc's classes, so rounding up wastes nothing.
#[inline]
const fn class_of(bytes: usize) -> (usize, usize) {
    let last = bytes - 1;
    let shift = (last | 64).ilog2() as usize - 2;
    let steps = last >> shift;
    (4 * (shift - 4) + steps, (steps + 1) << shift)
}

/// [`class_of`] by `(bytes - 1) / 16`, with the size in the same units.
static CLASS_TABLE: [(u16, u16); LARGEST_BYTES / 16] = {
    let mut table = [(0, 0); _];
    let mut index = 0;
    while index < table.len() {
        let (class, bytes) = class_of(16 * index + 1);
        table[index] = (class as u16, (bytes / 16) as u16);
        index += 1;
    }
    table
};

/// The free blocks of one class.
struct Stack {
    slots: Cell<&'static [Cell<*mut u8>]>,
    length: Cell<usize>,
}

impl Stack {
    #[inline]
    fn pop(&self) -> Option<*mut u8> {
        let top = self.length.get().wrapping_sub(1);
        let block = self.slots.get().get(top)?.get();
        self.length.set(top);
        Some(block)
    }

    /// `None` if it is full.
    #[inline]
    fn push(&self, block: *mut u8) -> Option<()> {
        self.slots.get().get(self.length.get())?.set(block);
        self.length.set(self.length.get() + 1);
        Some(())
    }
}

thread_local! {
    // No destructor, because registering one would allocate.
    static STACKS: [Stack; CLASSES] = const {
        [const { Stack { slots: Cell::new(&[]), length: Cell::new(0) } }; CLASSES]
    };
}

/// Enables the cache on this thread. Call it once. The cache leaks when the thread exits, so a server
/// that ends before its process has none.
pub fn begin_on_this_thread() {
    if !crate::context::is_of_process() {
        return;
    }
    let mut bytes = 0;
    for class in 0..CLASSES {
        bytes = class_of(bytes + 1).1;
        let blocks = (CACHED_BYTES / bytes).max(CACHED_BLOCKS);
        let slots = vec![Cell::new(ptr::null_mut()); blocks].leak();
        STACKS.with(|stacks| stacks[class].slots.set(slots));
    }
}

/// The bytes of the free blocks in this thread's cache.
pub fn cached_bytes() -> usize {
    let mut block_bytes = 0;
    let of_class = |stack: &Stack| {
        block_bytes = class_of(block_bytes + 1).1;
        stack.length.get() * block_bytes
    };
    STACKS.with(|stacks| stacks.iter().map(of_class).sum())
}

/// An allocator wrapped with the per-core cache. It also counts the memory of each request.
pub struct Recycling<A>(A);

impl<A> Recycling<A> {
    /// Wraps `allocator`.
    ///
    /// # Safety
    /// There must be only one instance per process, because all would share the same stacks.
    // SAFETY: `alloc` and `dealloc` rely on the caller's guarantee above.
    pub const unsafe fn new(allocator: A) -> Recycling<A> {
        Recycling(allocator)
    }
}

/// The class of a layout, or [`CLASSES`] if it has none, and the layout to request from the inner allocator.
#[inline]
fn classed(layout: Layout) -> (usize, Layout) {
    match CLASS_TABLE.get(layout.size().wrapping_sub(1) / 16) {
        Some(&(class, units)) if layout.align() <= ALIGN => {
            // SAFETY: the alignment is a power of two, and the size is at most LARGEST_BYTES.
            (class.into(), unsafe {
                Layout::from_size_align_unchecked(16 * usize::from(units), ALIGN)
            })
        }
        _ => (CLASSES, layout),
    }
}

// SAFETY: every block is allocated from and returned to the inner allocator with the layout that
// `classed` gives, which is at least as large and aligned as requested. A stack owns its blocks
// exclusively.
unsafe impl<A: GlobalAlloc> GlobalAlloc for Recycling<A> {
    // Inlining this at every allocation site would add megabytes of code.
    #[inline(never)]
    // SAFETY: a cached block has the size of its class and leaves the stack when it is returned.
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let (class, layout) = classed(layout);
        charge(layout.size());
        let cached = STACKS.with(|stacks| stacks.get(class)?.pop());
        cached.unwrap_or_else(|| {
            heap::add(layout.size().cast_signed());
            // SAFETY: the layout is at least as large as the caller's, which is not empty.
            unsafe { self.0.alloc(layout) }
        })
    }

    #[inline(never)]
    // SAFETY: the caller passes the layout that it allocated with, so the class is the same.
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        let (class, layout) = classed(layout);
        credit(layout.size());
        if STACKS.with(|stacks| stacks.get(class)?.push(block)).is_none() {
            heap::add(-layout.size().cast_signed());
            // SAFETY: the inner allocator returned it for this layout.
            unsafe { self.0.dealloc(block, layout) };
        }
    }

    // SAFETY: bypasses the cache, whose blocks are not zeroed, but uses the class size because the
    // block may be cached later.
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        let (_, layout) = classed(layout);
        charge(layout.size());
        heap::add(layout.size().cast_signed());
        // SAFETY: as in `alloc`. The inner allocator knows which pages are already zero.
        unsafe { self.0.alloc_zeroed(layout) }
    }

    // SAFETY: a block is resized in place only within its class, so `dealloc` finds the right
    // stack.
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        // SAFETY: the caller guarantees that this is a valid layout.
        let requested = unsafe { Layout::from_size_align_unchecked(bytes, layout.align()) };
        match (classed(layout).0, classed(requested).0) {
            (CLASSES, CLASSES) => {
                credit(layout.size());
                charge(bytes);
                heap::add(bytes.cast_signed() - layout.size().cast_signed());
                // SAFETY: both layouts go to the inner allocator unchanged.
                unsafe { self.0.realloc(block, layout, bytes) }
            }
            (before, now) if before == now => block,
            // SAFETY: the blocks are distinct and both hold the smaller size.
            _ => unsafe {
                let moved = self.alloc(requested);
                if !moved.is_null() {
                    ptr::copy_nonoverlapping(block, moved, layout.size().min(bytes));
                    self.dealloc(block, layout);
                }
                moved
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::alloc::System;
    use std::cell::RefCell;
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    /// An allocator that tracks its allocations and their layouts.
    #[derive(Default)]
    struct Strict(RefCell<BTreeMap<*mut u8, Layout>>);

    // SAFETY: delegates to the system allocator.
    unsafe impl GlobalAlloc for Strict {
        unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
            // SAFETY: guaranteed by the caller.
            let block = unsafe { System.alloc(layout) };
            self.0.borrow_mut().insert(block, layout);
            block
        }

        // SAFETY: only tracked allocations are freed.
        unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
            assert_eq!(self.0.borrow_mut().remove(&block), Some(layout));
            // SAFETY: checked by the assertion above.
            unsafe { System.dealloc(block, layout) };
        }
    }

    /// Runs a test on a new thread, whose stacks are empty.
    fn with_stacks(test: impl FnOnce(Recycling<Strict>) + Send + 'static) {
        let thread = std::thread::spawn(|| {
            begin_on_this_thread();
            test(Recycling(Strict::default()));
        });
        thread.join().unwrap();
    }

    #[test]
    fn each_class_has_one_size_with_little_to_spare() {
        let mut sizes = BTreeMap::new();
        for bytes in 1..=LARGEST_BYTES {
            let (class, size) = class_of(bytes);
            assert!(bytes <= size && size - bytes < 16.max(bytes / 4 + 1), "{bytes}");
            assert_eq!(*sizes.entry(class).or_insert(size), size);
        }
        assert!(sizes.into_keys().eq(0..CLASSES));
    }

    #[test]
    fn the_last_piece_comes_first_and_few_are_kept() {
        with_stacks(|memory| {
            let layout = Layout::new::<[u8; 1024]>();
            let cached = CACHED_BYTES / 1024;
            // SAFETY: each block is freed once, with its layout.
            unsafe {
                let blocks: Vec<_> = (0..2 * cached).map(|_| memory.alloc(layout)).collect();
                blocks.iter().for_each(|block| memory.dealloc(*block, layout));
                assert_eq!(memory.0.0.borrow().len(), cached);
                assert_eq!(memory.alloc(layout), blocks[cached - 1]);
            }
        });
    }

    #[test]
    fn every_kind_of_call_is_counted() {
        with_stacks(|memory| {
            let layout = |bytes| Layout::from_size_align(bytes, 1).unwrap();
            // SAFETY: each call has the block's current layout.
            let (block, bytes) = crate::allocation::measure(|| unsafe {
                memory.dealloc(memory.alloc_zeroed(layout(30)), layout(30));
                let block = memory.realloc(memory.alloc(layout(100)), layout(100), 1 << 20);
                memory.realloc(block, layout(1 << 20), 3 << 20)
            });
            assert_eq!(bytes, 3 << 20);
            // SAFETY: as above.
            unsafe { memory.dealloc(block, layout(3 << 20)) };
        });
    }

    proptest! {
        #[test]
        fn pieces_keep_what_they_hold(steps in prop::collection::vec(
            (0..16_u8, prop_oneof![1..200_usize, 1..10_000_usize, 1..80_000_usize], 0..6_u32, any::<bool>()), 0..300,
        )) {
            with_stacks(|memory| {
                let mut held: BTreeMap<u8, (*mut u8, Layout)> = BTreeMap::new();
                for (name, bytes, power, other_way) in steps {
                    let before = held.remove(&name);
                    let align = before.map_or(1 << power, |(_, layout)| layout.align());
                    let layout = Layout::from_size_align(bytes, align).unwrap();
                    // SAFETY: blocks are used within their layouts while allocated.
                    unsafe {
                        let (block, expected) = match before {
                            None if other_way => (memory.alloc_zeroed(layout), vec![0; bytes]),
                            None => (memory.alloc(layout), Vec::new()),
                            Some((block, old)) if other_way => {
                                memory.dealloc(block, old);
                                continue;
                            }
                            Some((block, old)) => {
                                (memory.realloc(block, old, bytes), vec![name; bytes.min(old.size())])
                            }
                        };
                        assert!(memory.0.0.borrow()[&block].size() >= bytes);
                        assert!(block.addr().is_multiple_of(align));
                        assert_eq!(std::slice::from_raw_parts(block, expected.len()), expected);
                        block.write_bytes(name, bytes);
                        held.insert(name, (block, layout));
                    }
                }
            });
        }
    }
}
