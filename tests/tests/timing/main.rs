//! Limits on elapsed time, for delays that the server neither counts nor logs.
//!
//! Each test takes `one_at_a_time`, so that no other test runs beside it.

#![allow(clippy::unwrap_used)]

mod calibration;
mod responses;
mod stop;
