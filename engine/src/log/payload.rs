//! Builds a batch's payload in the memory from which the WAL writes it.
//!
//! A writer that has registered an [`Arena`] with the kernel offers it to its thread. A [`Payload`]
//! that is built there lies in whole blocks, behind room for its frame's header, so the writer only
//! adds the header. A payload that finds no room is built on the heap, and the writer copies it.

#![allow(unsafe_code)] // disjoint parts of one allocation have different owners

use std::cell::{RefCell, UnsafeCell};
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use bytes::Bytes;

use super::encode::Sink;
use super::frame::{BLOCK_BYTES, HEADER_BYTES, frame_bytes};
use crate::limits::{LOG_ARENA_BYTES, LOG_ARENA_RESERVE_BYTES};

const BLOCKS: usize = LOG_ARENA_BYTES / BLOCK_BYTES;
const _: () = assert!(BLOCKS == u128::BITS as usize && size_of::<Block>() == BLOCK_BYTES);

thread_local! {
    static OFFERED: RefCell<Weak<Arena>> = const { RefCell::new(Weak::new()) };
}

#[repr(C, align(4096))]
struct Block(UnsafeCell<[u8; BLOCK_BYTES]>);

/// Aligned blocks that are leased in runs.
pub(crate) struct Arena {
    blocks: Box<[Block]>,
    state: Mutex<State>,
}

struct State {
    /// A bit for each block.
    leased: u128,
    /// By first block, the length of each finished payload that has no header yet.
    headless: [Option<u32>; BLOCKS],
}

// SAFETY: a block is written only through its one `Lease`, and a header only by the one caller that
// takes its entry in `headless`.
unsafe impl Sync for Arena {}

impl Arena {
    /// Creates an arena in which this thread builds its payloads for as long as it exists.
    pub(crate) fn offer() -> Arc<Arena> {
        let blocks = (0..BLOCKS).map(|_| Block(UnsafeCell::new([0; BLOCK_BYTES]))).collect();
        let state = Mutex::new(State { leased: 0, headless: [None; BLOCKS] });
        let arena = Arc::new(Arena { blocks, state });
        OFFERED.set(Arc::downgrade(&arena));
        arena
    }

    /// The address of the byte at `offset`.
    pub(crate) fn address(&self, offset: usize) -> *mut u8 {
        self.blocks.as_ptr().cast::<u8>().cast_mut().wrapping_add(offset)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Leases the first free run of at least `bytes`, if `spare_bytes` stay free beside it.
    pub(crate) fn lease(self: &Arc<Self>, bytes: usize, spare_bytes: usize) -> Option<Lease> {
        let count = bytes.div_ceil(BLOCK_BYTES).max(1);
        let mut state = self.lock();
        if count + spare_bytes / BLOCK_BYTES > state.leased.count_zeros() as usize {
            return None;
        }
        let mut runs = (0..=BLOCKS - count).map(|first| first..first + count);
        let blocks = runs.find(|run| state.leased & bits(run) == 0)?;
        state.leased |= bits(&blocks);
        Some(Lease { arena: Arc::clone(self), blocks })
    }

    /// Writes the headers in front of payloads that were built here one behind the other. Returns the
    /// offset of the frames, which stay unchanged while the payloads exist. A payload gets only one
    /// header, because the disk may still be reading it.
    pub(crate) fn add_headers<'a>(
        &self,
        frames: impl IntoIterator<Item = (&'a [u8; HEADER_BYTES], &'a Bytes)>,
    ) -> Option<usize> {
        let mut state = self.lock();
        let mut all = None;
        for (header, payload) in frames {
            let offset = payload.as_ptr().addr().checked_sub(self.address(HEADER_BYTES).addr())?;
            let Range { end, .. } = all.get_or_insert(offset..offset);
            if offset != *end || !offset.is_multiple_of(BLOCK_BYTES) {
                return None;
            }
            let headless = state.headless.get_mut(offset / BLOCK_BYTES)?;
            headless.take_if(|length| *length as usize == payload.len())?;
            // SAFETY: the entry that was just taken shows that these bytes are leased, and that
            // nothing else refers to them. The lock keeps the lease from ending.
            unsafe { self.address(offset).cast::<[u8; HEADER_BYTES]>().write(*header) };
            *end += frame_bytes(payload.len());
        }
        all.map(|all| all.start)
    }
}

fn bits(blocks: &Range<usize>) -> u128 {
    u128::MAX.unbounded_shr((BLOCKS - blocks.len()) as u32).unbounded_shl(blocks.start as u32)
}

/// A run of blocks, which is free again when this is dropped.
pub(crate) struct Lease {
    arena: Arc<Arena>,
    blocks: Range<usize>,
}

impl Lease {
    /// Where it starts in the arena.
    pub(crate) fn offset(&self) -> usize {
        self.blocks.start * BLOCK_BYTES
    }

    pub(crate) fn bytes_mut(&mut self) -> &mut [u8] {
        let start = self.arena.address(self.offset());
        let length = self.blocks.len() * BLOCK_BYTES;
        // SAFETY: the blocks are initialized, and belong to this lease alone.
        unsafe { std::slice::from_raw_parts_mut(start, length) }
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        let mut state = self.arena.lock();
        state.leased &= !bits(&self.blocks);
        state.headless[self.blocks.start] = None;
    }
}

/// The owner of a finished payload of this length.
struct Finished(Lease, usize);

impl AsRef<[u8]> for Finished {
    fn as_ref(&self) -> &[u8] {
        let start = self.0.arena.address(self.0.offset() + HEADER_BYTES);
        // SAFETY: the bytes lie in the lease, and only the header before them is written any more.
        unsafe { std::slice::from_raw_parts(start, self.1) }
    }
}

/// A payload that is being built.
pub(crate) struct Payload(Place);

enum Place {
    /// With the offset of the next byte.
    Arena(Lease, usize),
    Heap(Vec<u8>),
}

impl Payload {
    /// A payload that grows beyond `bytes` may move to the heap.
    pub(crate) fn with_capacity(bytes: usize) -> Payload {
        let arena = OFFERED.with_borrow(Weak::upgrade);
        let lease = |arena: Arc<Arena>| arena.lease(HEADER_BYTES + bytes, LOG_ARENA_RESERVE_BYTES);
        Payload(match arena.and_then(lease) {
            Some(lease) => Place::Arena(lease, HEADER_BYTES),
            None => Place::Heap(Vec::with_capacity(bytes)),
        })
    }
}

#[cold]
fn on_heap(written: &[u8], more: &[u8]) -> Place {
    Place::Heap([written, more].concat())
}

impl Sink for Payload {
    // Most callers write a few bytes of a known length, which then take no call.
    #[inline(always)]
    fn extend_from_slice(&mut self, bytes: &[u8]) {
        match &mut self.0 {
            Place::Heap(heap) => heap.extend_from_slice(bytes),
            Place::Arena(lease, end) => match lease.bytes_mut().get_mut(*end..*end + bytes.len()) {
                Some(room) => {
                    room.copy_from_slice(bytes);
                    *end += bytes.len();
                }
                None => self.0 = on_heap(&lease.bytes_mut()[HEADER_BYTES..*end], bytes),
            },
        }
    }
}

impl From<Payload> for Bytes {
    fn from(payload: Payload) -> Bytes {
        let (mut lease, end) = match payload.0 {
            Place::Heap(heap) => return heap.into(),
            Place::Arena(lease, end) => (lease, end),
        };
        let length = end - HEADER_BYTES;
        let count = end.div_ceil(BLOCK_BYTES);
        lease.bytes_mut()[end..count * BLOCK_BYTES].fill(0);
        let mut state = lease.arena.lock();
        state.leased &= !bits(&(lease.blocks.start + count..lease.blocks.end));
        state.headless[lease.blocks.start] = Some(length as u32);
        drop(state);
        lease.blocks.end = lease.blocks.start + count;
        Bytes::from_owner(Finished(lease, length))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADER: [u8; HEADER_BYTES] = [0xee; HEADER_BYTES];

    fn build(capacity: usize, length: usize, byte: u8) -> Bytes {
        let mut payload = Payload::with_capacity(capacity);
        payload.push(byte);
        payload.extend_from_slice(&vec![byte; length - 1]);
        let payload = Bytes::from(payload);
        assert!(payload == vec![byte; length]);
        payload
    }

    fn place(arena: &Arena, payloads: &[&Bytes]) -> Option<usize> {
        arena.add_headers(payloads.iter().map(|payload| (&HEADER, *payload)))
    }

    #[test]
    fn neighbours_become_padded_frames_without_a_copy() {
        let arena = Arena::offer();
        drop(build(20_000, 20_000, 9));
        let first = build(20_000, 5000, 1);
        let second = build(10, 10, 2);
        assert_eq!(place(&arena, &[&first, &second]), Some(0));
        let mut expected = Vec::new();
        for payload in [&first, &second] {
            expected.extend(HEADER.iter().chain(payload));
            expected.resize(expected.len().next_multiple_of(BLOCK_BYTES), 0);
        }
        // SAFETY: the payloads keep these blocks, and nothing writes them.
        assert!(unsafe { std::slice::from_raw_parts(arena.address(0), 12_288) } == expected);
        assert_eq!(place(&arena, &[&first]), None, "its first write may be in flight");
    }

    #[test]
    fn other_payloads_have_to_be_copied() {
        let arena = Arena::offer();
        let [first, second, third] = [1, 2, 3].map(|byte| build(10, 10, byte));
        assert_eq!(place(&arena, &[&first, &third]), None);
        assert_eq!(place(&arena, &[&second.slice(..5)]), None);
        assert_eq!(place(&arena, &[&second.slice(5..)]), None);
        assert_eq!(place(&arena, &[&build(10, 5000, 4)]), None);
        assert_eq!(place(&arena, &[&build(LOG_ARENA_BYTES, 10, 5)]), None);
        assert_eq!(place(&arena, &[&second]), Some(BLOCK_BYTES));
    }

    #[test]
    fn payloads_that_are_kept_leave_the_reserve_and_outlive_the_writer() {
        let arena = Arena::offer();
        let kept: Vec<Bytes> = (0..=255).map(|byte| build(10, 10, byte)).collect();
        assert!(arena.lease(LOG_ARENA_RESERVE_BYTES, 0).is_some());
        assert!(arena.lease(LOG_ARENA_RESERVE_BYTES + 1, 0).is_none());
        let weak = Arc::downgrade(&arena);
        drop(arena);
        assert!(kept.iter().zip(0..=255).all(|(payload, byte)| *payload == [byte; 10][..]));
        let arena = weak.upgrade().unwrap();
        drop(kept);
        assert!(arena.lease(LOG_ARENA_BYTES, 0).is_some());
    }
}
