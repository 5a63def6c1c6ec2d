//! The io_uring that carries the WAL's operations: that of the core, or one of its own.
//!
//! It has its own if it is polled differently from the core's, or if the core has none.
#![allow(unsafe_code)] // io_uring takes addresses

use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};

use io_uring::{IoUring, Submitter, squeue};
use mainstay_runtime::limits::SUBMISSION_THREAD_IDLE_MS;
use mainstay_runtime::local::AbortOnPanic;
use mainstay_runtime::ring::disk::CoreRing;

use super::RingOptions;

/// Consecutive attempts that may fail because of a signal or a shortage of memory or threads.
pub(super) const ATTEMPTS: u32 = 1000;

pub(super) enum Channel {
    Core,
    Own(Box<IoUring>),
}

fn core() -> CoreRing {
    CoreRing::current().expect("the WAL is written on the core that opened its ring")
}

impl Channel {
    pub(super) fn open(entries: u32, options: RingOptions) -> io::Result<Channel> {
        let core_has_thread = CoreRing::current().map(|ring| ring.has_thread());
        if !options.iopoll && core_has_thread.is_some_and(|has| has || !options.sqpoll) {
            return Ok(Channel::Core);
        }
        let mut builder = IoUring::builder();
        if options.sqpoll || core_has_thread == Some(true) {
            builder.setup_sqpoll(SUBMISSION_THREAD_IDLE_MS);
        }
        if options.iopoll {
            builder.setup_iopoll();
        }
        Ok(Channel::Own(Box::new(builder.build(entries.next_power_of_two())?)))
    }

    /// The descriptor of its own ring.
    pub(super) fn own_fd(&self) -> Option<BorrowedFd<'_>> {
        let Channel::Own(ring) = self else { return None };
        // SAFETY: the ring owns the descriptor and outlives the borrow.
        Some(unsafe { BorrowedFd::borrow_raw(ring.as_raw_fd()) })
    }

    pub(super) fn register(
        &self,
        call: impl FnOnce(Submitter<'_>) -> io::Result<()>,
    ) -> io::Result<()> {
        match self {
            Channel::Core => CoreRing::current().ok_or(io::ErrorKind::NotFound)?.register(call),
            Channel::Own(ring) => call(ring.submitter()),
        }
    }

    /// Whether completions arrive only during [`submit`](Channel::submit).
    fn must_poll(ring: &IoUring) -> bool {
        ring.params().is_setup_iopoll() && !ring.params().is_setup_sqpoll()
    }

    /// Whether there is a completion to take, or a device to poll for one.
    pub(super) fn needs_reaping(&mut self) -> bool {
        match self {
            Channel::Core => core().has_completions(),
            Channel::Own(ring) => Channel::must_poll(ring) || !ring.completion().is_empty(),
        }
    }

    /// Queues operations with 32 bits of `user_data` each.
    ///
    /// # Safety
    /// The memory and the files that they name must stay valid until they have completed.
    pub(super) unsafe fn push(&mut self, operations: &[squeue::Entry]) {
        match self {
            // SAFETY: see above.
            Channel::Core => unsafe { core().push(operations) },
            Channel::Own(ring) => {
                // SAFETY: see above.
                let pushed = unsafe { ring.submission().push_multiple(operations) };
                pushed.expect("the ring has room for all operations in flight");
            }
        }
    }

    /// Passes the queued operations to the kernel. On the core's ring, the poller does that.
    pub(super) fn submit(&mut self) {
        if let Channel::Own(ring) = self
            && (Channel::must_poll(ring) || !ring.submission().is_empty())
        {
            enter(ring, 0);
        }
    }

    /// Blocks until an operation has completed. One must be in flight.
    pub(super) fn wait(&mut self) {
        match self {
            Channel::Core => core().wait(),
            Channel::Own(ring) => enter(ring, 1),
        }
    }

    /// Takes the `user_data` and the result of a completed operation.
    pub(super) fn next_completion(&mut self) -> Option<(u32, i32)> {
        match self {
            Channel::Core => core().next_completion(),
            Channel::Own(ring) => {
                ring.completion().next().map(|done| (done.user_data() as u32, done.result()))
            }
        }
    }
}

fn enter(ring: &mut IoUring, completions: usize) {
    // Unwinding would free buffers that the kernel may still read.
    let _guard = AbortOnPanic::begin();
    let has_kernel_thread = ring.params().is_setup_sqpoll();
    for _ in 0..ATTEMPTS {
        let entered = ring.submit_and_wait(completions);
        if entered.is_ok() && (has_kernel_thread || ring.submission().is_empty()) {
            return;
        }
        std::thread::sleep(std::time::Duration::from_millis(1));
    }
    panic!("io_uring accepts no WAL writes: {:?}", ring.submit());
}
