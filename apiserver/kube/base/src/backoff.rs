//! Pauses between retries.

pub use mainstay_runtime::backoff::{Backoff, step};
