//! Counts the bytes that a thread allocates and frees. Under an allocator that does not report here, all
//! counts are 0.

use crate::state::STATE;
use crate::unchecked::{NOTICE_WORK, notice};

/// Charges `bytes` to the current owner. It never fails.
#[inline]
pub fn charge(bytes: usize) {
    let work_left = STATE.with(|state| {
        state.bytes.set(state.bytes.get().wrapping_add_unsigned(bytes));
        let work_left = state.work_left.get().wrapping_sub_unsigned(bytes);
        state.work_left.set(work_left);
        work_left
    });
    if work_left < -NOTICE_WORK {
        notice();
    }
}

/// Takes `bytes` off the current owner, because they are freed or have passed to a cache.
#[inline]
pub fn credit(bytes: usize) {
    STATE.with(|state| state.bytes.set(state.bytes.get().wrapping_sub_unsigned(bytes)));
}

/// Returns the result of `make`, and the bytes that it has allocated and not freed.
#[inline]
pub fn measure<T>(make: impl FnOnce() -> T) -> (T, usize) {
    let read = || STATE.with(|state| state.bytes.get());
    let before = read();
    // The compiler takes allocations to have no effects, and could move them past the reading.
    let value = std::hint::black_box(std::hint::black_box(make)());
    (value, read().wrapping_sub(before).max(0).cast_unsigned())
}
