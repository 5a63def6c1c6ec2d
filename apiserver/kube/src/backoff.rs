//! Pauses between retries.

pub(crate) use mainstay_engine::runtime::backoff::{Backoff, step};
