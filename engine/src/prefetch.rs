//! Asks for memory that is going to be read soon. Records lie all over it, so whoever goes through many of
//! them waits for each in turn, unless the next ones are on their way meanwhile.

#![allow(unsafe_code)] // one instruction, which has no safe name yet

/// Bytes that a processor fetches at once.
const LINE_BYTES: usize = 64;

/// Begins to fetch so many bytes into the cache. Changes nothing but time, and that only on x86-64.
#[cfg_attr(not(target_arch = "x86_64"), expect(unused_variables))]
pub(crate) fn from(start: *const u8, bytes: usize) {
    for offset in (0..bytes).step_by(LINE_BYTES) {
        #[cfg(target_arch = "x86_64")]
        // SAFETY: every x86-64 has SSE, and a prefetch of any address neither faults nor gives a value.
        unsafe {
            use std::arch::x86_64::{_MM_HINT_T0, _mm_prefetch};
            _mm_prefetch::<_MM_HINT_T0>(start.wrapping_add(offset).cast());
        }
    }
}
