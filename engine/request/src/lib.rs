//! Measures what a request costs while it runs, and interrupts one that passes a limit. It serves only
//! this project's crates.
//!
//! * The allocator reports every block to `allocation`, which charges it to the thread's current `Owner`.
//! * The primitives through which growth and long work pass call `step`. After each 64 KiB of *work*,
//!   which is the allocated bytes plus 32 for each step, a step checks the limits.
//! * A failed check unwinds to the enclosing `Section`, which frees the memory and releases the locks on
//!   the way. Outside a section nothing is interrupted, and the allocator itself never is.
//!
//! * Shared state is changed under a `Lock`, whose guard suspends interruption.
//! * The allocator notices work that lacks a check, and reports it to the `Owner` as `Unchecked`.

pub mod allocation;
mod check;
mod lazy;
mod lock;
mod owner;
mod section;
mod state;
#[cfg(test)]
mod tests;
mod unchecked;

pub use self::{
    check::{Interval, Stop, charge, check_now, count_error_bytes, raise, reserve, step, steps},
    lazy::Lazy,
    lock::{Guard, Lock, LockGuard, ReadGuard, SharedLock, WriteGuard},
    owner::{Owner, carry, enter, with_owner, without_request},
    section::{Section, Unmetered, check_every_step, set_inline_budget_of_thread},
    unchecked::{UNCHECKED_BYTES, Unchecked},
};
