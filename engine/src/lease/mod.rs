//! Leases. The table on core 0 tracks deadlines, and every shard tracks which leases exist and
//! which of its keys are attached. Expiry is processed in slices.

mod attachments;
mod clock;
mod expiry;
mod table;
#[cfg(test)]
mod tests;

pub(crate) use attachments::Attachments;
pub(crate) use clock::LeaseClock;
pub use table::{LeaseTable, Renewal, Time};
