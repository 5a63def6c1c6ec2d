//! Has the kernel end an operation before the exit of its thread is complete.
//!
//! Most operations end only with their ring, some milliseconds after the process. An accept would
//! keep the port of a killed server open for that long. But an exiting thread does cancel its waits for
//! futexes, and whatever they are linked to. Older kernels do not, so this is tried once.

use std::io;
use std::os::fd::AsRawFd;
use std::sync::OnceLock;
use std::thread;

use io_uring::{IoUring, opcode, squeue, types};
use rustix::event::{EventfdFlags, eventfd};

use super::Token;

/// `FUTEX2_SIZE_U32 | FUTEX2_PRIVATE`.
const FUTEX_FLAGS: u32 = 2 | 128;

/// Links `operation` to a wait that returns at once, and names only static memory.
pub(crate) fn ending_with_thread(operation: squeue::Entry) -> [squeue::Entry; 2] {
    static ZERO: u32 = 0;
    let wait = opcode::FutexWait::new(&raw const ZERO, 1, u32::MAX.into(), FUTEX_FLAGS);
    [operation.flags(squeue::Flags::IO_LINK), wait.build().user_data(Token::Ignored.into())]
}

/// Whether [`ending_with_thread`] works on this kernel.
pub(crate) fn can_end_with_thread() -> bool {
    static CAN: OnceLock<bool> = OnceLock::new();
    *CAN.get_or_init(|| probe().unwrap_or(false))
}

fn probe() -> io::Result<bool> {
    let silent = eventfd(0, EventfdFlags::CLOEXEC)?;
    let poll = opcode::PollAdd::new(types::Fd(silent.as_raw_fd()), libc::POLLIN as u32);
    let entries = ending_with_thread(poll.build());
    let submit = move || {
        let mut uring: IoUring =
            IoUring::builder().setup_single_issuer().setup_defer_taskrun().build(2)?;
        // SAFETY: the entries name only static memory.
        unsafe { uring.submission().push_multiple(&entries) }.map_err(io::Error::other)?;
        uring.submit()?;
        // A kernel without futex operations fails both at once.
        let is_pending = uring.completion().is_empty();
        io::Result::Ok(is_pending.then_some(uring))
    };
    let ended = thread::Builder::new().spawn(submit)?.join().unwrap_or(Ok(None))?;
    Ok(ended.is_some_and(|mut uring| uring.completion().any(|entry| entry.user_data() == 0)))
}
