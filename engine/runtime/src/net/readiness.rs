//! Tracks which of this core's sockets are readable or writable.
//!
//! Each socket is registered once with an edge-triggered epoll, so a busy core collects all events
//! in one call instead of rearming an io_uring poll after every read.

use std::cell::{Cell, RefCell};
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd, RawFd};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::BytesMut;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::event::{PollFd, PollFlags, Timespec};
use slab::Slab;
use socket2::Socket;

use super::ring::Ring;
use crate::limits::SOCKETS_AT_ONCE;
use crate::poller;

/// The epoll token of descriptors that only end the wait.
const WAKE_TOKEN: u64 = u64::MAX;

/// Longer waits are cut short, because epoll's timeout has 31 bits of milliseconds.
const WAIT_MAX: Duration = Duration::from_secs(3600);

/// All connections of a core.
pub(crate) struct Sockets {
    epoll: OwnedFd,
    pub(super) all: RefCell<Slab<State>>,
    pub(super) ring: RefCell<Ring>,
    /// The sockets with bytes staged for the next batch.
    pub(super) staged: RefCell<Vec<usize>>,
    pub(super) is_staging: Cell<bool>,
}

/// The state of an open socket.
pub(super) struct State {
    pub(super) socket: RawFd,
    sides: [Side; 2],
}

impl State {
    pub(super) fn side(&mut self, direction: Direction) -> &mut Side {
        &mut self.sides[direction as usize]
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Direction {
    Read,
    Write,
}

/// One direction of a connection.
#[derive(Default)]
pub(super) struct Side {
    /// The last attempt would have blocked; wait for the next event.
    pub(super) is_exhausted: bool,
    /// The kernel reported a hang-up or error, which it does only once.
    pub(super) has_ended: bool,
    waker: Option<Waker>,
    /// The waiter reads bytes, as opposed to accepting connections.
    pub(super) is_stream: bool,
    /// Bytes read ahead, or staged for sending.
    pub(super) bytes: BytesMut,
    /// The errno of a failed batched transfer. Sticky, because the kernel reports it once.
    pub(super) failure: Option<i32>,
}

impl Side {
    /// A short read means that the socket is drained (epoll(7)), which saves a system call. An end
    /// of stream that arrived with the last bytes must still be read.
    pub(super) fn has_read(&mut self, bytes: usize, room: usize) {
        self.is_exhausted = (1..room).contains(&bytes) && !self.has_ended;
    }
}

/// Any error but EINTR is fatal: the core could no longer serve sockets.
fn ignore_interruption(error: &io::Error) {
    assert!(error.kind() == io::ErrorKind::Interrupted, "waiting for sockets: {error}");
}

impl Sockets {
    pub(crate) fn new(ring: Ring) -> io::Result<Sockets> {
        Ok(Sockets {
            epoll: epoll::create(CreateFlags::CLOEXEC)?,
            all: RefCell::default(),
            ring: RefCell::new(ring),
            staged: RefCell::default(),
            is_staging: Cell::new(false),
        })
    }

    /// Makes each new event on `descriptor` end a [`wait`](Sockets::wait).
    pub(crate) fn wake_on(&self, descriptor: BorrowedFd<'_>) -> io::Result<()> {
        let interest = EventFlags::IN | EventFlags::ET;
        Ok(epoll::add(&self.epoll, descriptor, EventData::new_u64(WAKE_TOKEN), interest)?)
    }

    /// Returns the timeout for epoll, which counts whole milliseconds. A longer one is rounded down,
    /// and a shorter one is waited for here.
    fn epoll_timeout(&self, timeout: Duration) -> Timespec {
        let timespec = |duration: Duration| Timespec {
            tv_sec: duration.as_secs() as i64,
            tv_nsec: duration.subsec_nanos().into(),
        };
        let whole = Duration::from_millis(timeout.min(WAIT_MAX).as_millis() as u64);
        if whole.is_zero() && !timeout.is_zero() {
            let mut epoll = [PollFd::new(&self.epoll, PollFlags::IN)];
            if let Err(error) = rustix::event::poll(&mut epoll, Some(&timespec(timeout))) {
                ignore_interruption(&error.into());
            }
        }
        timespec(whole)
    }

    /// Wakes the tasks of ready sockets. Blocks until the first event, for at most `timeout`.
    pub(crate) fn wait(&self, timeout: Option<Duration>) {
        let mut room = [MaybeUninit::uninit(); SOCKETS_AT_ONCE];
        let timeout = timeout.map(|timeout| self.epoll_timeout(timeout));
        let events = match epoll::wait(&self.epoll, &mut room, timeout.as_ref()) {
            Ok((events, _)) => events,
            Err(error) => return ignore_interruption(&error.into()),
        };
        let (mut readers, mut resumes) = (Vec::with_capacity(events.len()), false);
        for &epoll::Event { flags, data, .. } in &*events {
            let number = data.u64() as usize;
            let is_broken = flags.intersects(EventFlags::HUP | EventFlags::ERR);
            let is_closed = is_broken || flags.contains(EventFlags::RDHUP);
            if is_closed || flags.contains(EventFlags::IN) {
                self.wake(number, Direction::Read, is_closed, |side| {
                    if side.is_stream && side.waker.is_some() && side.bytes.is_empty() {
                        readers.push(number);
                    }
                });
            }
            if is_broken || flags.contains(EventFlags::OUT) {
                self.wake(number, Direction::Write, is_broken, |side| {
                    if side.is_exhausted && !side.bytes.is_empty() {
                        self.staged.borrow_mut().push(number);
                        resumes = true;
                    }
                });
            }
        }
        self.read_ahead(&readers);
        if resumes {
            self.send_staged();
        }
    }

    /// `inspect` sees the side before the update.
    fn wake(
        &self,
        number: usize,
        direction: Direction,
        has_ended: bool,
        inspect: impl FnOnce(&Side),
    ) {
        let waker = self.all.borrow_mut().get_mut(number).and_then(|state| {
            let side = state.side(direction);
            inspect(side);
            side.is_exhausted = false;
            side.has_ended |= has_ended;
            side.waker.take()
        });
        waker.into_iter().for_each(Waker::wake);
    }
}

/// A non-blocking socket, registered with this core until it is dropped.
pub(super) struct Watched {
    socket: Socket,
    pub(super) sockets: Rc<Sockets>,
    pub(super) number: usize,
}

impl Watched {
    pub(super) fn new(socket: Socket) -> io::Result<Watched> {
        socket.set_nonblocking(true)?;
        let sockets = poller::sockets();
        let state = State { socket: socket.as_raw_fd(), sides: Default::default() };
        let number = sockets.all.borrow_mut().insert(state);
        let watched = Watched { socket, sockets, number };
        let interest = EventFlags::IN | EventFlags::OUT | EventFlags::RDHUP | EventFlags::ET;
        let name = EventData::new_u64(number as u64);
        epoll::add(&watched.sockets.epoll, &watched.socket, name, interest)?;
        Ok(watched)
    }

    pub(super) fn socket(&self) -> &Socket {
        &self.socket
    }

    /// Makes the system call unless it is known to block, in which case the task waits.
    pub(super) fn attempt<T>(
        &self,
        direction: Direction,
        context: &Context<'_>,
        call: impl FnOnce(&Socket) -> io::Result<T>,
    ) -> Poll<io::Result<T>> {
        if !self.with(direction, |side| side.is_exhausted) {
            match call(&self.socket) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                result => return Poll::Ready(result),
            }
        }
        // Drop the old waker outside the borrow: it may own the last reference to a task with other
        // sockets.
        let _replaced = self.with(direction, |side| {
            side.is_exhausted = true;
            side.waker.replace(context.waker().clone())
        });
        Poll::Pending
    }

    pub(super) fn with<T>(&self, direction: Direction, inspect: impl FnOnce(&mut Side) -> T) -> T {
        inspect(self.sockets.all.borrow_mut()[self.number].side(direction))
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        let _no_room_or_nobody = self.send_own();
        // Closing does not deregister the socket while a child process has a copy.
        let _never_added = epoll::delete(&self.sockets.epoll, &self.socket);
        let _wakers = self.sockets.all.borrow_mut().remove(self.number);
    }
}

/// A descriptor other than a socket that this core reads from.
pub(crate) struct Readable(Watched);

impl Readable {
    pub(crate) fn new(descriptor: OwnedFd) -> io::Result<Readable> {
        Watched::new(descriptor.into()).map(Readable)
    }

    pub(crate) async fn read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        std::future::poll_fn(|context| {
            self.0.attempt(Direction::Read, context, |own| Ok(rustix::io::read(own, &mut *buffer)?))
        })
        .await
    }
}
