//! Flags that select the I/O back end.

use clap::Args;
use mainstay_engine::driver::io_backend::{IoOptions, IoRequest};

/// How the server performs disk and socket I/O.
#[derive(Debug, Clone, Args)]
pub(crate) struct IoFlags {
    /// I/O back end: io_uring, threads (which needs no io_uring at all), or auto, which uses
    /// io_uring if the kernel allows it and threads otherwise
    #[arg(long, value_name = "BACKEND", default_value = "auto")]
    pub(crate) io_backend: IoRequest,
    /// Let a kernel thread poll for WAL writes (SQPOLL). Saves a system call per write and keeps a
    /// CPU busy while there are writes
    #[arg(long)]
    pub(crate) io_uring_sqpoll: bool,
    /// Poll the device for completed WAL writes (IOPOLL). Needs a device with poll queues, and
    /// keeps core 0 busy while a write is in flight
    #[arg(long)]
    pub(crate) io_uring_iopoll: bool,
    /// Trade CPU time for latency: executors spin for half a millisecond before they sleep, and the
    /// kernel polls the network and the disk where it can. See docs/reference/durability.md
    #[arg(long)]
    io_polling: bool,
}

impl IoFlags {
    pub(crate) fn options(&self) -> IoOptions {
        IoOptions {
            backend: self.io_backend,
            sqpoll: self.io_uring_sqpoll,
            iopoll: self.io_uring_iopoll,
            polling: self.io_polling,
        }
    }
}
