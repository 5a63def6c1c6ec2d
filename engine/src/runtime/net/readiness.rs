//! Which connections of this core can be read or written.
//!
//! glommio asks io_uring anew after each read of each socket, and each answer interrupts the core, however
//! busy it is. Here a socket is registered once, with an edge-triggered epoll, and io_uring watches only
//! that: a busy core is told of all that came meanwhile at once.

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
use crate::runtime::lookout;

/// The name of what is no socket.
const BELL: u64 = u64::MAX;

/// All connections of a core.
pub(in crate::runtime) struct Sockets {
    epoll: PollableFd<OwnedFd>,
    pub(super) all: RefCell<Slab<State>>,
    pub(super) ring: RefCell<Ring>,
    /// The numbers of those that have something for the next batch.
    pub(super) staged: RefCell<Vec<usize>>,
    pub(super) is_staging: Cell<bool>,
}

/// What is known of a socket, for as long as it is open.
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
    /// To try is of no use until the kernel says otherwise.
    pub(super) is_exhausted: bool,
    /// The kernel has told of an end or an error, and does not do so again.
    pub(super) has_ended: bool,
    waker: Option<Waker>,
    /// Who waits does so for bytes, not for connections.
    pub(super) is_stream: bool,
    /// Read ahead, or staged.
    pub(super) bytes: BytesMut,
    /// The system's number of an error that a batch met. For good: the kernel tells it once.
    pub(super) failure: Option<i32>,
}

impl Side {
    /// When a read gets less than it has room for there is no more (epoll(7)): that spares the call which
    /// would say so. But an end that came along with the last bytes is still to be read.
    pub(super) fn has_read(&mut self, bytes: usize, room: usize) {
        self.is_exhausted = (1..room).contains(&bytes) && !self.has_ended;
    }
}

/// An epoll for [`Sockets`], which an eventfd makes ready, too, each time that it is written to.
pub(in crate::runtime) fn epoll_with(bell: &OwnedFd) -> io::Result<OwnedFd> {
    let epoll = epoll::create(CreateFlags::CLOEXEC)?;
    epoll::add(&epoll, bell, EventData::new_u64(BELL), EventFlags::IN | EventFlags::ET)?;
    Ok(epoll)
}

/// A core that hears of no socket any more can't go on.
fn pass_over_interruption(error: &io::Error) {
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

    /// Lets the executor's io_uring wait until there is something for [`wait`](Sockets::wait).
    pub(in crate::runtime) async fn any_ready(&self) {
        if let Err(error) = self.epoll.readable().await {
            pass_over_interruption(&error.into());
        }
    }

    /// Wakes those whose sockets are ready; whether any is, or the bell rang. Holds the whole core until
    /// then, for `patience_ms` at most, which is less than a second.
    pub(in crate::runtime) fn wait(&self, patience_ms: u64) -> bool {
        let mut room = [MaybeUninit::uninit(); SOCKETS_AT_ONCE];
        let patience = Timespec { tv_sec: 0, tv_nsec: patience_ms as i64 * 1_000_000 };
        let waited = epoll::wait(self.epoll.get_ref(), &mut room, Some(&patience));
        let Ok((events, _)) = waited.inspect_err(|&error| pass_over_interruption(&error.into()))
        else {
            return false;
        };
        let (mut readers, mut resumes) = (Vec::with_capacity(events.len()), false);
        for &epoll::Event { flags, data, .. } in &*events {
            let number = data.u64() as usize;
            let is_broken = flags.intersects(EventFlags::HUP | EventFlags::ERR);
            let is_silent = is_broken || flags.contains(EventFlags::RDHUP);
            if is_silent || flags.contains(EventFlags::IN) {
                self.wake(number, Direction::Read, is_silent, |side| {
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

    /// `look` sees the side as it was before.
    fn wake(&self, number: usize, direction: Direction, has_ended: bool, look: impl FnOnce(&Side)) {
        let waker = self.all.borrow_mut().get_mut(number).and_then(|state| {
            let side = state.side(direction);
            look(side);
            side.is_exhausted = false;
            side.has_ended |= has_ended;
            side.waker.take()
        });
        waker.into_iter().for_each(Waker::wake);
    }
}

/// A socket that never blocks, and that this core is told about until it is dropped.
pub(super) struct Watched {
    socket: Socket,
    pub(super) sockets: Rc<Sockets>,
    pub(super) number: usize,
}

impl Watched {
    pub(super) fn new(socket: Socket) -> io::Result<Watched> {
        socket.set_nonblocking(true)?;
        let sockets = lookout::sockets();
        let state = State { socket: socket.as_raw_fd(), sides: Default::default() };
        let number = sockets.all.borrow_mut().insert(state);
        let watched = Watched { socket, sockets, number };
        let wanted = EventFlags::IN | EventFlags::OUT | EventFlags::RDHUP | EventFlags::ET;
        let name = EventData::new_u64(number as u64);
        epoll::add(watched.sockets.epoll.get_ref(), &watched.socket, name, wanted)?;
        Ok(watched)
    }

    pub(super) fn socket(&self) -> &Socket {
        &self.socket
    }

    /// Makes a call of the system if that may be of use, and waits otherwise.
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
        // Dropped outside: a waker may be the last that holds a task, and so other sockets.
        let _replaced = self.with(direction, |side| {
            side.is_exhausted = true;
            side.waker.replace(context.waker().clone())
        });
        Poll::Pending
    }

    pub(super) fn with<T>(&self, direction: Direction, look: impl FnOnce(&mut Side) -> T) -> T {
        look(self.sockets.all.borrow_mut()[self.number].side(direction))
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        let _no_room_or_nobody = self.send_own();
        // To close it would not do while a child process has a copy.
        let _never_added = epoll::delete(self.sockets.epoll.get_ref(), &self.socket);
        let _wakers = self.sockets.all.borrow_mut().remove(self.number);
    }
}
