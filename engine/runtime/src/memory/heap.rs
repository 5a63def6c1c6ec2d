//! Counts the bytes that the process has taken from its allocator and not given back.

use std::cell::Cell;
use std::sync::atomic::AtomicIsize;
use std::sync::atomic::Ordering::Relaxed;

/// The balance that a thread may keep to itself, so that threads rarely write the shared counter.
const BATCH_BYTES: usize = 64 << 10;

/// The allocator belongs to the process, and so does this count.
static ALLOCATED_BYTES: AtomicIsize = AtomicIsize::new(0);
static MAPPED_BYTES: AtomicIsize = AtomicIsize::new(0);

struct Unreported {
    bytes: Cell<isize>,
    limit_bytes: Cell<usize>,
}

thread_local! {
    // It has no destructor, because registering one would allocate.
    static UNREPORTED: Unreported = const { Unreported { bytes: Cell::new(0), limit_bytes: Cell::new(0) } };
}

#[inline]
pub(crate) fn add(bytes: isize) {
    UNREPORTED.with(|own| {
        own.bytes.set(own.bytes.get().wrapping_add(bytes));
        if own.bytes.get().unsigned_abs() > own.limit_bytes.get() {
            ALLOCATED_BYTES.fetch_add(own.bytes.take(), Relaxed);
        }
    });
}

/// Runs the `work` of a thread, which reports in batches until that ends.
pub(crate) fn in_batches<T>(work: impl FnOnce() -> T) -> T {
    UNREPORTED.with(|own| own.limit_bytes.set(BATCH_BYTES));
    let result = work();
    UNREPORTED.with(|own| own.limit_bytes.set(0));
    add(0);
    result
}

/// Counts memory that was mapped, or with a negative number unmapped, without the allocator.
pub fn count_mapped(bytes: isize) {
    MAPPED_BYTES.fetch_add(bytes, Relaxed);
}

/// The allocated bytes. `None` under an allocator that does not count them.
pub fn allocated_bytes() -> Option<usize> {
    let bytes = usize::try_from(ALLOCATED_BYTES.load(Relaxed)).ok().filter(|bytes| *bytes > 0)?;
    Some(bytes.saturating_add_signed(MAPPED_BYTES.load(Relaxed)))
}
