//! Tracks which of this core's sockets are readable or writable.
//!
//! Each socket is registered once with an edge-triggered epoll, so a busy core collects all events
//! in one call instead of rearming an io_uring poll after every read.

use std::cell::{Cell, RefCell};
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use bytes::BytesMut;
use glommio::io::PollableFd;
use rustix::event::Timespec;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use slab::Slab;
use socket2::Socket;

use super::ring::Ring;
use crate::limits::SOCKETS_AT_ONCE;
use crate::runtime::poller;

/// The epoll token of the wake-up eventfd.
const WAKE_TOKEN: u64 = u64::MAX;

/// All connections of a core.
pub(in crate::runtime) struct Sockets {
    epoll: PollableFd<OwnedFd>,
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

/// Creates the epoll for [`Sockets`], with an eventfd that signals on every write.
pub(in crate::runtime) fn epoll_with(wake_fd: &OwnedFd) -> io::Result<OwnedFd> {
    let epoll = epoll::create(CreateFlags::CLOEXEC)?;
    epoll::add(&epoll, wake_fd, EventData::new_u64(WAKE_TOKEN), EventFlags::IN | EventFlags::ET)?;
    Ok(epoll)
}

/// Any error but EINTR is fatal: the core could no longer serve sockets.
fn ignore_interruption(error: &io::Error) {
    assert!(error.kind() == io::ErrorKind::Interrupted, "waiting for sockets: {error}");
}

impl Sockets {
    pub(in crate::runtime) fn new(epoll: OwnedFd, ring: Ring) -> io::Result<Sockets> {
        Ok(Sockets {
            epoll: PollableFd::new(epoll)?,
            all: RefCell::default(),
            ring: RefCell::new(ring),
            staged: RefCell::default(),
            is_staging: Cell::new(false),
        })
    }

    /// Waits in the executor's io_uring until [`wait`](Sockets::wait) has events.
    pub(in crate::runtime) async fn any_ready(&self) {
        if let Err(error) = self.epoll.readable().await {
            ignore_interruption(&error.into());
        }
    }

    /// Wakes the tasks of ready sockets and returns whether there was any event. Blocks the core
    /// for up to `timeout_ms`, which must be below one second.
    pub(in crate::runtime) fn wait(&self, timeout_ms: u64) -> bool {
        let mut room = [MaybeUninit::uninit(); SOCKETS_AT_ONCE];
        let timeout = Timespec { tv_sec: 0, tv_nsec: timeout_ms as i64 * 1_000_000 };
        let waited = epoll::wait(self.epoll.get_ref(), &mut room, Some(&timeout));
        let Ok((events, _)) = waited.inspect_err(|&error| ignore_interruption(&error.into()))
        else {
            return false;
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
        !events.is_empty()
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
        epoll::add(watched.sockets.epoll.get_ref(), &watched.socket, name, interest)?;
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
        let _never_added = epoll::delete(self.sockets.epoll.get_ref(), &self.socket);
        let _wakers = self.sockets.all.borrow_mut().remove(self.number);
    }
}
