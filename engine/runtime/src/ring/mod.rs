//! A core's io_uring. Accepts, receives, sends, WAL writes, wake-ups and the next timer end one wait
//! in it.
//!
//! Entries are queued without a system call, and the poller submits them with its wait. The kernel
//! completes them only while the core asks for completions (`DEFER_TASKRUN`), unless a kernel thread
//! serves the ring (`SQPOLL`).

#![allow(unsafe_code)] // io_uring takes addresses

mod buffers;
pub mod disk;
pub(crate) mod exit;
mod token;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};
use std::rc::Rc;
use std::time::Duration;

use io_uring::{EnterFlags, IoUring, cqueue, opcode, squeue, types};

use crate::limits::{
    BUSY_POLL_NETWORK_US, RING_COMPLETIONS, RING_SUBMISSIONS, SUBMISSION_THREAD_IDLE_MS,
};
use crate::local::AbortOnPanic;
use crate::polling::Polling;
pub(crate) use buffers::ProvidedBuffers;
pub(crate) use token::{Operation, Source, Token};

/// Consecutive system calls that may fail because memory is short.
const ATTEMPTS: u32 = 1000;

/// `IORING_ENTER_NO_IOWAIT`. Without it, the kernel reports the CPU of an idle core as waiting for
/// I/O.
const NO_IOWAIT: u32 = 1 << 7;

thread_local! {
    /// It outlives the poller, because a WAL that is dropped waits for its writes.
    static CURRENT: RefCell<Option<Rc<Ring>>> = const { RefCell::new(None) };
}

/// The result of an operation, or one of the results of a multishot operation.
pub(crate) struct Completion {
    pub(crate) token: Token,
    /// A length, a descriptor, poll events or a negated errno.
    pub(crate) result: i32,
    /// The provided buffer that holds the received bytes.
    pub(crate) buffer: Option<u16>,
    /// The operation has ended.
    pub(crate) is_last: bool,
    /// The socket has more bytes or connections.
    pub(crate) has_more_input: bool,
}

pub(crate) struct Ring {
    uring: RefCell<IoUring>,
    pub(crate) buffers: ProvidedBuffers,
    /// Whether a kernel thread submits and completes the entries.
    pub(crate) has_thread: bool,
    /// The watched descriptors, by [`Source`].
    watched: RefCell<[Option<OwnedFd>; 3]>,
    /// Completions that the sockets have not taken yet.
    for_sockets: RefCell<VecDeque<Completion>>,
    for_disk: RefCell<VecDeque<(u32, i32)>>,
    disk_operations: Cell<usize>,
    /// Completions so far, except those of sends.
    events: Cell<u64>,
    /// The system calls that have entered the ring, or have passed it by for a socket.
    #[cfg(test)]
    pub(crate) system_calls: Cell<u64>,
}

impl Ring {
    /// Needs Linux 6.1. Only the calling thread may use the ring.
    pub(crate) fn new(polling: Polling) -> io::Result<Ring> {
        let has_thread = polling == Polling::WithThread;
        let mut builder = IoUring::builder();
        builder.setup_cqsize(RING_COMPLETIONS).setup_submit_all().setup_single_issuer();
        let deferring = builder.clone().setup_defer_taskrun().setup_taskrun_flag().clone();
        let uring = if has_thread {
            // The other flags would let Linux 6.0 pass, which can lose the length of a short send.
            drop(deferring.build(1)?);
            builder.setup_sqpoll(SUBMISSION_THREAD_IDLE_MS).build(RING_SUBMISSIONS)?
        } else {
            deferring.build(RING_SUBMISSIONS)?
        };
        let buffers = ProvidedBuffers::register(&uring)?;
        let ring = Ring {
            uring: RefCell::new(uring),
            buffers,
            has_thread,
            watched: RefCell::default(),
            for_sockets: RefCell::default(),
            for_disk: RefCell::default(),
            disk_operations: Cell::new(0),
            events: Cell::new(0),
            #[cfg(test)]
            system_calls: Cell::new(0),
        };
        if polling != Polling::Off {
            let _older_kernel = ring.busy_poll_network();
        }
        Ok(ring)
    }

    /// Has the kernel poll the network devices of this ring's sockets. Needs Linux 6.9.
    pub(crate) fn busy_poll_network(&self) -> io::Result<()> {
        let mut napi = types::Napi::new().set_busy_poll_timeout(BUSY_POLL_NETWORK_US);
        self.uring.borrow().submitter().register_napi(&mut napi)
    }

    /// Makes this the ring of the calling core.
    pub(crate) fn install(self) -> Rc<Ring> {
        let ring = Rc::new(self);
        CURRENT.set(Some(ring.clone()));
        ring
    }

    fn current() -> Option<Rc<Ring>> {
        CURRENT.try_with(|ring| ring.borrow().clone()).ok()?
    }

    /// Makes each new event on `descriptor` end a wait. It replaces an earlier one of this source.
    pub(crate) fn watch(&self, source: Source, descriptor: BorrowedFd<'_>) -> io::Result<()> {
        let copy = descriptor.try_clone_to_owned()?;
        let replaced = self.watched.borrow_mut()[source as usize].replace(copy);
        match replaced {
            // The poll is armed again when it ends.
            Some(_) => self.cancel(Token::Watch(source), Token::Ignored),
            None => self.arm(source),
        }
        Ok(())
    }

    fn arm(&self, source: Source) {
        let watched = self.watched.borrow();
        let descriptor = watched[source as usize].as_ref().expect("the source is watched");
        let poll = opcode::PollAdd::new(types::Fd(descriptor.as_raw_fd()), libc::POLLIN as u32);
        // SAFETY: a poll refers to no memory.
        unsafe { self.push(&[poll.multi(true).build().user_data(Token::Watch(source).into())]) };
    }

    /// Ends the operation `target`. If the kernel does not find it, `on_failure` completes.
    pub(crate) fn cancel(&self, target: Token, on_failure: Token) {
        let cancel = opcode::AsyncCancel::new(target.into()).build();
        let cancel = cancel.flags(squeue::Flags::SKIP_SUCCESS).user_data(on_failure.into());
        // SAFETY: a cancellation refers to no memory.
        unsafe { self.push(&[cancel]) };
    }

    /// Queues entries, which are submitted together.
    ///
    /// # Safety
    /// The memory and the descriptors that they name must stay valid until they have completed.
    pub(crate) unsafe fn push(&self, entries: &[squeue::Entry]) {
        // SAFETY: see above.
        while unsafe { self.uring.borrow_mut().submission().push_multiple(entries) }.is_err() {
            let flags = if self.has_thread { EnterFlags::SQ_WAIT } else { EnterFlags::empty() };
            self.enter_with(flags, 0, None);
        }
    }

    /// Whether entries wait for a system call.
    pub(crate) fn has_submissions(&self) -> bool {
        let mut uring = self.uring.borrow_mut();
        let queue = uring.submission();
        !queue.is_empty() && (!self.has_thread || queue.need_wakeup())
    }

    /// Whether the kernel has completions that it posts only in a system call.
    pub(crate) fn has_deferred_work(&self) -> bool {
        let mut uring = self.uring.borrow_mut();
        let queue = uring.submission();
        queue.taskrun() || queue.cq_overflow()
    }

    /// Submits and collects completions. Makes a system call only if there is something to do.
    pub(crate) fn poll(&self) {
        if self.has_submissions() || self.has_deferred_work() {
            self.enter_with(EnterFlags::GETEVENTS, 0, None);
        }
        self.collect();
    }

    /// Submits, and waits for `completions` or the timeout. May return early.
    pub(crate) fn wait(&self, completions: usize, timeout: Option<Duration>) {
        self.enter_with(EnterFlags::GETEVENTS, completions as u32, timeout);
        self.collect();
    }

    fn enter_with(&self, mut flags: EnterFlags, completions: u32, timeout: Option<Duration>) {
        // Unwinding would free memory that the kernel may still read.
        let _guard = AbortOnPanic::begin();
        #[cfg(test)]
        self.system_calls.update(|calls| calls + 1);
        let mut uring = self.uring.borrow_mut();
        let timeout = timeout.map(types::Timespec::from);
        let arguments = types::SubmitArgs::new();
        let arguments = timeout.as_ref().map_or(arguments, |timeout| arguments.timespec(timeout));
        let entries = uring.submission().len() as u32;
        if self.has_thread && entries > 0 {
            flags |= EnterFlags::SQ_WAKEUP;
        }
        let no_iowait = if uring.params().is_feature_no_iowait() { NO_IOWAIT } else { 0 };
        let flags = (flags | EnterFlags::EXT_ARG).bits() | no_iowait;
        for attempt in 1.. {
            // SAFETY: the arguments are what `EXT_ARG` asks for, and outlive the call.
            let entered =
                unsafe { uring.submitter().enter(entries, completions, flags, Some(&arguments)) };
            let Err(error) = entered else { return };
            if matches!(error.raw_os_error(), Some(libc::ETIME | libc::EINTR)) {
                return;
            }
            assert!(attempt < ATTEMPTS, "io_uring_enter fails: {error}");
            std::thread::sleep(Duration::from_millis(1));
        }
    }

    /// Sorts the posted completions by their owner.
    fn collect(&self) {
        let mut ended = [None; 3];
        for entry in self.uring.borrow_mut().completion() {
            let token = Token::from(entry.user_data());
            let result = entry.result();
            let is_last = !cqueue::more(entry.flags());
            self.events.set(self.events.get() + u64::from(!matches!(token, Token::Send(_))));
            if let (Token::Watch(source), true) = (token, is_last) {
                ended[source as usize] = Some(source);
            }
            match token {
                Token::Ignored | Token::Watch(Source::Inbox | Source::Log) => {}
                Token::Disk(number) => {
                    self.disk_operations.set(self.disk_operations.get() - 1);
                    self.for_disk.borrow_mut().push_back((number, result));
                }
                _ => {
                    let buffer = cqueue::buffer_select(entry.flags());
                    let has_more_input = cqueue::sock_nonempty(entry.flags());
                    let completion = Completion { token, result, buffer, is_last, has_more_input };
                    self.for_sockets.borrow_mut().push_back(completion);
                }
            }
        }
        ended.into_iter().flatten().for_each(|source| self.arm(source));
    }

    /// Takes the oldest collected completion of a socket or of the epoll.
    pub(crate) fn next_for_sockets(&self) -> Option<Completion> {
        self.for_sockets.borrow_mut().pop_front()
    }

    pub(crate) fn has_some_for_sockets(&self) -> bool {
        !self.for_sockets.borrow().is_empty()
    }

    pub(crate) fn awaits_disk(&self) -> bool {
        self.disk_operations.get() > 0
    }

    /// A counter that changes whenever something other than a send has completed.
    pub(crate) fn events(&self) -> u64 {
        self.events.get()
    }
}

impl Drop for Ring {
    fn drop(&mut self) {
        // The kernel ends the operations of a closed ring only later.
        self.buffers.unregister(self.uring.get_mut());
    }
}
