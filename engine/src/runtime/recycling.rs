//! Memory that a core has just given back is what it gets next.
//!
//! A request takes some fifty pieces of memory and gives nearly all of them back. An allocator hands out
//! the free pieces of one page after the other; among them lie the versions of keys that were dropped a
//! second after anybody looked at them, so that most of what a request gets is in no cache of the
//! processor. Here the last pieces of each size lie on a stack in front of the allocator.

#![allow(unsafe_code)] // an allocator is made of nothing else

use std::alloc::{GlobalAlloc, Layout};
use std::cell::Cell;
use std::ptr;

/// The largest piece that is kept: futures of requests, and most objects, are smaller.
const LARGEST_BYTES: usize = 8 << 10;
/// The alignment of all of them. What wants more is left to the allocator.
const ALIGN: usize = 8;
/// What a core keeps of each size: 2 MiB of all together at most.
const KEPT_BYTES: usize = 64 << 10;
const CLASSES: usize = class_of(LARGEST_BYTES).0 + 1;

const _: () = assert!(align_of::<*mut u8>() <= ALIGN && size_of::<*mut u8>() <= class_of(1).1);

/// The number and the bytes of the smallest class with room for `bytes`, which is not 0: steps of 16 up to
/// 128, then four to each doubling. They are mimalloc's, so that rounding up costs no memory as long as
/// it is not asked for an alignment.
#[inline]
const fn class_of(bytes: usize) -> (usize, usize) {
    let last = bytes - 1;
    let shift = (last | 64).ilog2() as usize - 2;
    let steps = last >> shift;
    (4 * (shift - 4) + steps, (steps + 1) << shift)
}

/// Free pieces of one class, each of which begins with the address of the next one.
struct Stack {
    top: Cell<*mut u8>,
    /// Bytes that it takes yet.
    room: Cell<usize>,
}

thread_local! {
    // Without a destructor: to register one would take memory.
    static STACKS: [Stack; CLASSES] = const {
        [const { Stack { top: Cell::new(ptr::null_mut()), room: Cell::new(0) } }; CLASSES]
    };
}

/// Lets this thread keep what it gives back. Once, and for a thread that ends with the process: what it
/// has kept by then is lost.
pub(super) fn begin_on_this_thread() {
    STACKS.with(|stacks| stacks.iter().for_each(|stack| stack.room.set(KEPT_BYTES)));
}

/// An allocator with these stacks in front of it.
pub struct Recycling<A>(A);

impl<A> Recycling<A> {
    /// Puts the stacks in front of `allocator`.
    ///
    /// # Safety
    /// There is one in a process: all would share the same stacks.
    // SAFETY: nothing is done here; `alloc` and `dealloc` rely on the promise above.
    pub const unsafe fn new(allocator: A) -> Recycling<A> {
        Recycling(allocator)
    }
}

/// The class of a layout, if it has one, and what the allocator is asked for in its place.
#[inline]
fn classed(layout: Layout) -> (Option<usize>, Layout) {
    if !(1..=LARGEST_BYTES).contains(&layout.size()) || layout.align() > ALIGN {
        return (None, layout);
    }
    let (class, bytes) = class_of(layout.size());
    // SAFETY: the alignment is a power of two, and the size is at most LARGEST_BYTES.
    (Some(class), unsafe { Layout::from_size_align_unchecked(bytes, ALIGN) })
}

// SAFETY: every piece comes from the allocator behind, and goes back to it, with the layout that `classed`
// gives, which is as large and as aligned as the one asked for. A piece on a stack is nobody else's.
unsafe impl<A: GlobalAlloc> GlobalAlloc for Recycling<A> {
    // Or there would be a copy wherever anything is made or dropped: megabytes of them.
    #[inline(never)]
    // SAFETY: a kept piece has the size of its class, and leaves the stack as it is given out.
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let (class, layout) = classed(layout);
        let kept = STACKS.with(|stacks| {
            let stack = stacks.get(class?).filter(|stack| !stack.top.get().is_null())?;
            stack.room.set(stack.room.get() + layout.size());
            // SAFETY: `dealloc` has written an address there, and nobody had the piece since.
            Some(stack.top.replace(unsafe { stack.top.get().cast::<*mut u8>().read() }))
        });
        // SAFETY: it is no smaller than the caller's, which is not empty.
        kept.unwrap_or_else(|| unsafe { self.0.alloc(layout) })
    }

    #[inline(never)]
    // SAFETY: the caller gives the layout that it asked with, so the class is the same as then.
    unsafe fn dealloc(&self, piece: *mut u8, layout: Layout) {
        let (class, layout) = classed(layout);
        let kept = STACKS.with(|stacks| {
            let stack = stacks.get(class?)?;
            stack.room.set(stack.room.get().checked_sub(layout.size())?);
            // SAFETY: the piece is ours now, and has the size and the alignment for an address.
            unsafe { piece.cast::<*mut u8>().write(stack.top.replace(piece)) };
            Some(())
        });
        if kept.is_none() {
            // SAFETY: it came from there with this layout.
            unsafe { self.0.dealloc(piece, layout) };
        }
    }

    // SAFETY: never a kept piece, which is not zero; of the size of its class, since it may be kept later.
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: as in `alloc`. The allocator knows which of its pages are zero already.
        unsafe { self.0.alloc_zeroed(classed(layout).1) }
    }

    // SAFETY: a piece with a class stays in place only within it, so `dealloc` finds the right stack.
    unsafe fn realloc(&self, piece: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        // SAFETY: the caller promises that this is a layout.
        let wanted = unsafe { Layout::from_size_align_unchecked(bytes, layout.align()) };
        match (classed(layout).0, classed(wanted).0) {
            // SAFETY: both layouts are the allocator's as they are.
            (None, None) => unsafe { self.0.realloc(piece, layout, bytes) },
            (before, now) if before == now => piece,
            // SAFETY: two different pieces, each with room for the smaller size.
            _ => unsafe {
                let moved = self.alloc(wanted);
                if !moved.is_null() {
                    ptr::copy_nonoverlapping(piece, moved, layout.size().min(bytes));
                    self.dealloc(piece, layout);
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

    /// Knows what it has given out, and how.
    #[derive(Default)]
    struct Strict(RefCell<BTreeMap<*mut u8, Layout>>);

    // SAFETY: all is left to the system's allocator.
    unsafe impl GlobalAlloc for Strict {
        unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
            // SAFETY: the caller's promise.
            let piece = unsafe { System.alloc(layout) };
            self.0.borrow_mut().insert(piece, layout);
            piece
        }

        // SAFETY: only what was given out is given back.
        unsafe fn dealloc(&self, piece: *mut u8, layout: Layout) {
            assert_eq!(self.0.borrow_mut().remove(&piece), Some(layout));
            // SAFETY: just checked.
            unsafe { System.dealloc(piece, layout) };
        }
    }

    /// On a thread of its own, whose stacks are empty.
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
            let (layout, kept) = (Layout::new::<[u8; 1024]>(), KEPT_BYTES / 1024);
            // SAFETY: each is given back once, as it was asked for.
            unsafe {
                let pieces: Vec<_> = (0..2 * kept).map(|_| memory.alloc(layout)).collect();
                pieces.iter().for_each(|piece| memory.dealloc(*piece, layout));
                assert_eq!(memory.0.0.borrow().len(), kept);
                assert_eq!(memory.alloc(layout), pieces[kept - 1]);
            }
        });
    }

    proptest! {
        #[test]
        fn pieces_keep_what_they_hold(steps in prop::collection::vec(
            (0..16_u8, prop_oneof![1..200_usize, 1..10_000_usize], 0..6_u32, any::<bool>()), 0..300,
        )) {
            with_stacks(|memory| {
                let mut held: BTreeMap<u8, (*mut u8, Layout)> = BTreeMap::new();
                for (name, bytes, power, other_way) in steps {
                    let before = held.remove(&name);
                    let align = before.map_or(1 << power, |(_, layout)| layout.align());
                    let layout = Layout::from_size_align(bytes, align).unwrap();
                    // SAFETY: pieces are used within their layouts, and while they are held.
                    unsafe {
                        let (piece, expected) = match before {
                            None if other_way => (memory.alloc_zeroed(layout), vec![0; bytes]),
                            None => (memory.alloc(layout), Vec::new()),
                            Some((piece, old)) if other_way => {
                                memory.dealloc(piece, old);
                                continue;
                            }
                            Some((piece, old)) => {
                                (memory.realloc(piece, old, bytes), vec![name; bytes.min(old.size())])
                            }
                        };
                        assert!(memory.0.0.borrow()[&piece].size() >= bytes);
                        assert!(piece.addr().is_multiple_of(align));
                        assert_eq!(std::slice::from_raw_parts(piece, expected.len()), expected);
                        piece.write_bytes(name, bytes);
                        held.insert(name, (piece, layout));
                    }
                }
            });
        }
    }
}
