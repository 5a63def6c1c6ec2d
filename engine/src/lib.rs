//! Mainstay's storage engine: write-ahead log, MVCC, leases, watch, sharding and replication.
//!
//! Everything outside [`driver`] is a pure state machine, without clock, I/O or threads. Only
//! `driver` uses io_uring, files, sockets and the clock. [`Store`] is the handle through
//! which the API layers send requests.

pub mod alarms;
pub mod auth_version;
pub mod catch_up;
pub mod cluster;
mod cold;
mod compare_cache;
mod compression;
mod directories;
pub mod driver;
pub mod durability;
pub mod effect;
pub mod error;
mod hash_index;
mod leader_gate;
pub mod lease;
pub mod limits;
pub mod log;
pub mod memory_quota;
pub mod message;
pub mod mvcc;
pub mod obstacle;
pub mod peer;
pub mod placement;
mod prefetch;
pub(crate) mod reconfiguration;
pub mod record;
pub mod replica;
pub mod request;
pub mod restored;
mod revision_jump;
pub mod sequencer;
pub mod shard;
pub mod shared;
mod shares;
mod slab;
pub mod snapshot;
mod space;
pub mod watch;

pub use driver::store::{Store, Watcher};
pub use error::StoreError;
pub use mainstay_runtime::counters::durations;
pub use record::{LeaseId, Record, Revision};
