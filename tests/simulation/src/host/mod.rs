//! What the engine's runtime runs on: a process with its tasks, a clock, a disk and a peer
//! transport. They know nothing of the world, which reads their [`Notice`]s.

mod clock;
mod disk;
mod endpoint;
mod file;
mod in_flight;
mod process;

pub(crate) use clock::Clock;
pub(crate) use disk::{DATA_DIRECTORY, Disk, OPEN_FAILURE, RESERVE_BYTES, Space};
pub(crate) use endpoint::Endpoint;
pub(crate) use process::{Notice, Process, Recovery};
