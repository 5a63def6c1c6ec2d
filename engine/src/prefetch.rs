//! Memory prefetching. Records are scattered over the heap, so a scan stalls on each unless the
//! next ones are prefetched.

#![allow(unsafe_code)] // one instruction, which has no safe name yet

/// The size of a cache line.
const LINE_BYTES: usize = 64;

/// Prefetches `bytes` bytes into the cache. Affects only timing, and only on x86-64.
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
