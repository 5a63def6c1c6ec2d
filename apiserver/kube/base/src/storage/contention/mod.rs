//! Group commit for the writes that share a record.
//!
//! The writers of a contended record take turns (`queue`). Each plans its transaction on the values
//! that those before it are about to write, and all are submitted together (`group`). A server that
//! keeps losing to others asks them to pause (`claims`). A write uses all three through [`Attempts`].
//!
//! Every transaction compares what it was planned on, so correctness depends on none of this.

mod attempts;
pub mod claims;
mod group;
mod queue;

pub use self::attempts::{Attempts, SharedKey};
pub use self::group::{Group, PendingRecord};
pub use self::queue::WriteQueues;
