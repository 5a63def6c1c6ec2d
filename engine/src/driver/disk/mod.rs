//! The data directory and the write-ahead log on disk: who may use it, what it held, and how
//! more is written to it.
//!
//! ```no_run
//! # use mainstay_engine::effect::Batch;
//! # use mainstay_engine::log::{encode::encode, replay::Commitment};
//! # use mainstay_engine::driver::disk::{DataDirectory, LogOptions};
//! # async fn example(batch: Batch) -> Result<(), Box<dyn std::error::Error>> {
//! let directory = DataDirectory::open("/var/lib/mainstay".as_ref())?;
//!
//! // Blocking, before the executors run (or on a thread): batches in order, bounded memory.
//! let mut recovery = directory.recover(Commitment::EveryEntry)?;
//! while let Some(_batch) = recovery.next_batch()? {
//!     let (_done_bytes, _total_bytes) = recovery.progress();
//! }
//! let log = recovery.start(LogOptions::default())?;
//! for warning in &log.warnings {
//!     eprintln!("{warning}");
//! }
//! if !log.preferred {
//!     eprintln!("no real-time priority for the log: slower when the machine is busy");
//! }
//!
//! // On the sequencer's core. `append` never waits; bound what is outstanding by `in_flight`.
//! let mut writer = log.writer;
//! let number = writer.append(encode(&batch))?;
//! let mut durable = 0;
//! while durable < number {
//!     durable = writer.durable(durable).await?; // resolves when it is larger than `durable`
//! }
//!
//! // On any core, in an executor: clone one for each.
//! let _batches = log.history.read_from(batch.revision_after, 1 << 20).await?;
//!
//! // Once a snapshot holds everything before this index:
//! writer.release_before(batch.index);
//! writer.close().await?;
//! # Ok(())
//! # }
//! ```
//!
//! After an error the writer is poisoned: every call repeats the error and nothing more is
//! reported durable. A failed sync can't be retried and believed (the kernel may have dropped the
//! pages), so the process must stop and recover from what is on the disk.

mod block_on;
mod buffer;
pub mod catching_up;
mod condition;
mod directory;
mod error;
mod file;
mod format;
pub(super) mod fs;
mod history;
mod kernel;
pub mod lineage;
pub mod offline;
mod recovery;
mod scheduler;
mod snapshot;
mod wal;

pub use directory::etcd::place_guards;
pub use directory::identity::Identity;
pub(super) use directory::identity::{IdentityFile, Marker};
pub(super) use directory::set_aside::SetAside;
pub use directory::{DataDirectory, wal_dir};
pub use error::DiskError;
pub(crate) use error::LogFailure;
pub(super) use format::{Density, DirectoryFormat};
pub use history::HistoryError;
pub(crate) use history::HistoryReader;
pub use history::entries::EntriesRead;
pub use history::lookup::Base;
pub(super) use history::sealed::SealedSegment;
pub use kernel::{check_io_uring, check_memlock};
pub(super) use recovery::durable::DurableFile;
pub(super) use recovery::reader::{ReadWal, WalFiles, WalReader};
pub(super) use recovery::remove_unused_log;
pub use recovery::{Log, Recovery};
pub use scheduler::{DiskJob, Urgency};
pub use snapshot::{Draft, Incoming, load};
pub(crate) use snapshot::{Outgoing, Partial, SnapshotFile, SnapshotFolder};
pub(super) use snapshot::{SnapshotThread, Verification};
pub use wal::ring::check_polled_writes;
pub(super) use wal::ring::{RingOptions, check_device_can_poll};
pub(crate) use wal::staged::Stager;
pub use wal::writer::{Durability, LogOptions, LogWriter};
