//! The sizes at which a replica cuts work into slices or moves it to another thread. Unit tests and
//! simulations use small ones, so that a few keys reach those paths.

use std::cell::Cell;

thread_local! {
    static ARE_SMALL: Cell<bool> = const { Cell::new(cfg!(test)) };
}

/// Makes the thresholds small for the rest of the calling thread's life.
pub fn use_small_thresholds() {
    ARE_SMALL.set(true);
}

/// One threshold.
#[derive(Debug, Clone, Copy)]
pub(super) struct Threshold {
    pub(super) normal: usize,
    pub(super) small: usize,
}

impl Threshold {
    pub(super) fn get(self) -> usize {
        if ARE_SMALL.get() { self.small } else { self.normal }
    }
}
