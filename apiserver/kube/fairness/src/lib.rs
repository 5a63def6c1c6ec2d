//! API Priority and Fairness (KEP-1040), without clocks, I/O or threads.
//!
//! A request is [classified](classify) into a flow of a priority level. The level's
//! [queues] decide whether it runs, waits or is refused, and levels [lend](levels) each
//! other idle capacity.
//!
//! Work is measured in **seats**: most requests take one, and a large list takes several.

pub mod classify;
pub mod config;
mod dealer;
pub mod demand;
pub mod division;
pub mod estimate;
pub mod fingerprint;
pub mod levels;
pub mod limits;
pub mod queues;
pub mod retry;
