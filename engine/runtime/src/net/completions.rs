//! Drives a core's sockets through its [`Ring`].
//!
//! A connection whose task waits for bytes has one multishot receive, which lasts until the
//! connection ends or its task falls behind. Staged sends never block, and have completed before any
//! task runs again, so none has to be cancelled.
//!
//! Resets and room in a full socket come from a multishot poll. A single poll would end at once, every
//! time, if the peer has closed its half of the connection.
//!
//! A listener has one accept at a time, while its task waits. A multishot accept would take a whole
//! burst of connections before the limit on them is checked, and could leave the WAL no descriptor.

#![allow(unsafe_code)] // io_uring takes addresses

use std::io;
use std::os::fd::{AsRawFd, FromRawFd};
use std::ptr::null_mut;
use std::task::Waker;
use std::time::Duration;

use io_uring::{opcode, squeue, types};
use socket2::Socket;

use super::readiness::{Direction, Route, Sockets, State};
use crate::limits::{SENDS_AT_ONCE, SENDS_WITH_WAIT, SOCKETS_AT_ONCE, UNREAD_BYTES};
use crate::local::AbortOnPanic;
use crate::ring::exit::ending_with_thread;
use crate::ring::{Completion, Operation, ProvidedBuffers, Ring, Source, Token};
use crate::timer::monotonic_us;

/// `IORING_RECVSEND_POLL_FIRST`. Without it, a receive that finds no buffer fails before bytes arrive.
const POLL_FIRST: u16 = 1;
/// `IORING_RECV_MULTISHOT`.
const MULTISHOT: u16 = 2;

/// How long a core spins for the ring's kernel thread to send, before it sleeps.
pub(super) const SEND_SPIN_US: u64 = 200;

/// How far an [`Operation`] of a socket is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Stage {
    #[default]
    Idle,
    Armed,
    Cancelled,
}

impl State {
    fn stage(&mut self, operation: Operation) -> &mut Stage {
        &mut self.stages[operation as usize]
    }

    /// Whether the ring has no operation of this socket.
    pub(super) fn is_idle(&self) -> bool {
        self.stages == [Stage::Idle; 2]
    }

    /// Starts an operation, unless it is under way.
    pub(super) fn arm(&mut self, ring: &Ring, operation: Operation, number: usize) {
        if *self.stage(operation) != Stage::Idle {
            return;
        }
        *self.stage(operation) = Stage::Armed;
        let socket = types::Fd(self.socket.as_raw_fd());
        let named = |entry: squeue::Entry| entry.user_data(Token::Socket(operation, number).into());
        let entries = match (operation, self.route) {
            (Operation::Poll, _) => {
                let events = if self.awaits_room { libc::POLLOUT as u32 } else { 0 };
                &[named(opcode::PollAdd::new(socket, events).multi(true).build())][..]
            }
            (Operation::Input, Route::RingListener) => {
                let accept = opcode::Accept::new(socket, null_mut(), null_mut());
                &ending_with_thread(named(accept.flags(libc::SOCK_CLOEXEC).build()))
            }
            (Operation::Input, _) => {
                // A multishot receive can miss the end of a Unix socket that comes with its last bytes.
                let flags = if self.is_unix { POLL_FIRST } else { POLL_FIRST | MULTISHOT };
                let receive = opcode::Recv::new(socket, null_mut(), 0);
                let receive = receive.buf_group(ProvidedBuffers::GROUP).ioprio(flags).build();
                &[named(receive.flags(squeue::Flags::BUFFER_SELECT))]
            }
        };
        // SAFETY: the only memory that they name is static or belongs to the ring, and this state
        // keeps the socket open until the last completion.
        unsafe { ring.push(entries) };
    }

    pub(super) fn cancel(&mut self, ring: &Ring, operation: Operation, number: usize) {
        if *self.stage(operation) == Stage::Armed {
            *self.stage(operation) = Stage::Cancelled;
            ring.cancel(Token::Socket(operation, number), Token::Cancel(operation, number));
        }
    }

    /// Returns the waker of the task that accepts.
    fn has_accepted(&mut self, completion: &Completion) -> Option<Waker> {
        self.accepted = match -completion.result {
            // SAFETY: the kernel has opened this descriptor for the completion, which is taken once.
            ..=0 => Some(Ok(unsafe { Socket::from_raw_fd(completion.result) })),
            libc::ECANCELED | libc::EINTR | libc::EAGAIN => None,
            error => Some(Err(io::Error::from_raw_os_error(error))),
        };
        let side = self.side(Direction::Read);
        side.is_exhausted = completion.result >= 0 && !completion.has_more_input;
        side.waker.take()
    }

    /// Returns the waker of the reader.
    fn received(&mut self, ring: &Ring, number: usize, completion: &Completion) -> Option<Waker> {
        let is_dropped = self.is_dropped;
        let side = self.side(Direction::Read);
        if let Some(buffer) = completion.buffer {
            let length = usize::try_from(completion.result).unwrap_or(0);
            ring.buffers.take(buffer, length, |bytes| side.bytes.extend_from_slice(bytes));
            side.charged_bytes += length;
        }
        match -completion.result {
            ..0 => {}
            0 => (side.has_ended, side.is_exhausted) = (true, false),
            // The task reads from the socket until that is empty.
            libc::ENOBUFS | libc::ECANCELED | libc::EINTR | libc::EAGAIN | libc::ENOMEM => {
                side.is_exhausted = false;
            }
            error => side.failure = Some(error),
        }
        if is_dropped {
            ring.buffers.release(side.consume(side.bytes.len()));
        }
        let waker = side.waker.take();
        let is_behind = side.charged_bytes > UNREAD_BYTES;
        if is_behind {
            self.cancel(ring, Operation::Input, number);
        }
        waker
    }
}

impl Sockets {
    /// See [`wait`](Sockets::wait).
    pub(super) fn wait_in_ring(&self, ring: &Ring, timeout: Option<Duration>) {
        // Sending handles these too, and the tasks that it wakes must run before the core sleeps.
        let had_events = ring.has_some_for_sockets() || self.epoll_has_events.get();
        let events = ring.events();
        if ring.has_thread || self.staged.borrow().len() > SENDS_WITH_WAIT {
            self.send_staged();
        }
        let has_events = had_events || ring.events() != events;
        self.exchange(ring, if has_events { Some(Duration::ZERO) } else { timeout });
    }

    /// Submits a batch of staged sends and all else that is queued, waits for at most `timeout`, and
    /// handles the completions.
    pub(super) fn exchange(&self, ring: &Ring, timeout: Option<Duration>) {
        // Unwinding would free bytes that are being sent.
        let _guard = AbortOnPanic::begin();
        let waits = timeout != Some(Duration::ZERO);
        let events = ring.events();
        let mut sends = self.push_sends(ring, waits);
        if waits {
            ring.wait(sends + 1, timeout)
        } else {
            ring.poll()
        }
        // No waker runs while the kernel reads a socket's bytes.
        let mut woken = self.woken.take();
        let mut spins_until_us = None;
        loop {
            while let Some(completion) = ring.next_for_sockets() {
                sends -= usize::from(matches!(completion.token, Token::Send(_)));
                self.complete(ring, &completion, &mut woken);
            }
            if sends > 0 {
                let now_us = monotonic_us();
                if now_us < *spins_until_us.get_or_insert(now_us + SEND_SPIN_US) {
                    ring.poll()
                } else {
                    ring.wait(1, None)
                }
            } else if ring.has_deferred_work() && ring.events() - events < SOCKETS_AT_ONCE as u64 {
                // The kernel completes only about 20 operations per call.
                let before = ring.events();
                ring.poll();
                if ring.events() == before {
                    break;
                }
            } else {
                break;
            }
        }
        woken.drain(..).for_each(Waker::wake);
        self.woken.set(woken);
        if self.epoll_has_events.take() {
            let count = self.wait_in_epoll(Some(Duration::ZERO));
            self.epoll_has_events.set(count.is_none_or(|count| count == SOCKETS_AT_ONCE));
        }
    }

    /// Returns the number of sends. If the core `waits` for one completion more than that, a send
    /// that falls short must end the wait: it fails a linked no-op, which only then completes.
    fn push_sends(&self, ring: &Ring, waits: bool) -> usize {
        let mut all = self.all.borrow_mut();
        let mut staged = self.staged.borrow_mut();
        let count = staged.len().min(SENDS_AT_ONCE);
        let mut sends = 0;
        for number in staged.drain(..count) {
            let Some(state) = all.get_mut(number) else { continue };
            let socket = types::Fd(state.socket.as_raw_fd());
            let Some(bytes) = state.unstage() else { continue };
            let flags = libc::MSG_DONTWAIT | libc::MSG_WAITALL | libc::MSG_NOSIGNAL;
            let send = opcode::Send::new(socket, bytes.as_ptr(), bytes.len() as u32).flags(flags);
            let send = send.build().user_data(Token::Send(number).into());
            let alarm = opcode::Nop::new().build().flags(squeue::Flags::SKIP_SUCCESS);
            let alarm = alarm.user_data(Token::Ignored.into());
            let entries =
                if waits { &[send.flags(squeue::Flags::IO_LINK), alarm][..] } else { &[send] };
            // SAFETY: `exchange` runs no task and no waker until the send has completed, and nothing
            // else changes a socket's staged bytes or closes it.
            unsafe { ring.push(entries) };
            sends += 1;
        }
        sends
    }

    /// Adds the wakers of the tasks that can go on to `woken`.
    fn complete(&self, ring: &Ring, completion: &Completion, woken: &mut Vec<Waker>) {
        let mut all = self.all.borrow_mut();
        match completion.token {
            Token::Socket(operation, number) => {
                let state = &mut all[number];
                if completion.is_last {
                    *state.stage(operation) = Stage::Idle;
                }
                match (operation, state.route) {
                    (Operation::Poll, _) => self.polled(ring, state, number, completion, woken),
                    (_, Route::RingListener) => woken.extend(state.has_accepted(completion)),
                    _ => woken.extend(state.received(ring, number, completion)),
                }
                if state.is_dropped && state.is_idle() {
                    all.remove(number);
                }
            }
            // The operation has ended, or the kernel was running it.
            Token::Cancel(operation, number) => {
                let stage = all.get_mut(number).map(|state| *state.stage(operation));
                if stage == Some(Stage::Cancelled) {
                    ring.cancel(Token::Socket(operation, number), completion.token);
                }
            }
            Token::Send(number) => {
                let sent = usize::try_from(completion.result).map_err(|_| -completion.result);
                self.sent(&mut all[number], number, sent);
            }
            Token::Watch(Source::Epoll) => self.epoll_has_events.set(true),
            Token::Watch(_) | Token::Disk(_) | Token::Ignored => {}
        }
    }

    fn polled(
        &self,
        ring: &Ring,
        state: &mut State,
        number: usize,
        completion: &Completion,
        woken: &mut Vec<Waker>,
    ) {
        if state.is_dropped {
            return;
        }
        // A new poll reports what is ready already, so nothing is missed between two.
        state.arm(ring, Operation::Poll, number);
        let has = |events: i16| completion.result.max(0) & i32::from(events) != 0;
        let is_broken = has(libc::POLLHUP | libc::POLLERR);
        if is_broken {
            // A multishot receive misses a reset that comes with the last bytes. Once the receive
            // has ended, the task reads from the socket.
            state.side(Direction::Read).has_ended = true;
            match state.stage(Operation::Input) {
                Stage::Idle => woken.extend(state.side(Direction::Read).became_ready(true)),
                Stage::Armed | Stage::Cancelled => state.cancel(ring, Operation::Input, number),
            }
        }
        if is_broken || has(libc::POLLOUT) {
            woken.extend(state.side(Direction::Write).became_ready(is_broken));
            self.restage(state, number);
        }
    }
}
