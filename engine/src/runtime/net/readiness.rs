//! Which connections of this core can be read or written.
//!
//! glommio asks io_uring anew after each read of each socket, and each answer interrupts the core, however
//! busy it is. Here a socket is registered once, with an edge-triggered epoll, and io_uring watches only
//! that: a busy core is told of all that came meanwhile at once.

use std::cell::RefCell;
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::rc::{Rc, Weak};
use std::task::{Context, Poll, Waker};

use glommio::io::PollableFd;
use rustix::event::Timespec;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use slab::Slab;
use socket2::Socket;

use crate::limits::SOCKETS_AT_ONCE;
use crate::runtime::spawn_local;

thread_local! {
    /// With the number of its executor: a thread may have several, one after the other.
    static CURRENT: RefCell<(usize, Weak<Sockets>)> = const { RefCell::new((0, Weak::new())) };
}

/// All connections of a core.
struct Sockets {
    epoll: PollableFd<OwnedFd>,
    sides: RefCell<Slab<[Side; 2]>>,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Direction {
    Read,
    Write,
}

/// One direction of a connection.
#[derive(Default)]
struct Side {
    /// To try is of no use until the kernel says otherwise.
    is_exhausted: bool,
    /// The kernel has told of an end or an error, and does not do so again.
    has_ended: bool,
    waker: Option<Waker>,
}

impl Sockets {
    fn current() -> Option<Rc<Sockets>> {
        let executor = glommio::executor().id();
        CURRENT.with_borrow(|(own, known)| known.upgrade().filter(|_| *own == executor))
    }

    fn of_this_core() -> io::Result<Rc<Sockets>> {
        if let Some(known) = Sockets::current() {
            return Ok(known);
        }
        let epoll = PollableFd::new(epoll::create(CreateFlags::CLOEXEC)?)?;
        let sockets = Rc::new(Sockets { epoll, sides: RefCell::default() });
        CURRENT.set((glommio::executor().id(), Rc::downgrade(&sockets)));
        spawn_local(sockets.clone().follow());
        Ok(sockets)
    }

    /// For as long as the executor runs. A core that hears of no socket any more can't go on.
    async fn follow(self: Rc<Self>) {
        loop {
            let ready = self.epoll.readable().await.map_err(io::Error::from);
            if let Err(error) = ready.and_then(|()| self.look()) {
                assert!(error.kind() == io::ErrorKind::Interrupted, "waiting for sockets: {error}");
            }
        }
    }

    /// Wakes those whose sockets are ready; whether any is.
    fn look(&self) -> io::Result<bool> {
        let mut room = [MaybeUninit::uninit(); SOCKETS_AT_ONCE];
        let (events, _) = epoll::wait(self.epoll.get_ref(), &mut room, Some(&Timespec::default()))?;
        for &epoll::Event { flags, data, .. } in &*events {
            let is_broken = flags.intersects(EventFlags::HUP | EventFlags::ERR);
            let is_silent = is_broken || flags.contains(EventFlags::RDHUP);
            if is_silent || flags.contains(EventFlags::IN) {
                self.wake(data.u64() as usize, Direction::Read, is_silent);
            }
            if is_broken || flags.contains(EventFlags::OUT) {
                self.wake(data.u64() as usize, Direction::Write, is_broken);
            }
        }
        Ok(!events.is_empty())
    }

    fn wake(&self, number: usize, direction: Direction, has_ended: bool) {
        let waker = self.sides.borrow_mut().get_mut(number).and_then(|sides| {
            let side = &mut sides[direction as usize];
            side.is_exhausted = false;
            side.has_ended |= has_ended;
            side.waker.take()
        });
        waker.into_iter().for_each(Waker::wake);
    }
}

/// Wakes those whose sockets have become ready, without waiting for the executor to look; whether any has.
pub(in crate::runtime) fn look_now() -> bool {
    Sockets::current().is_some_and(|sockets| sockets.look().unwrap_or(false))
}

/// A socket that never blocks, and that this core is told about until it is dropped.
pub(super) struct Watched {
    socket: Socket,
    sockets: Rc<Sockets>,
    number: usize,
}

impl Watched {
    pub(super) fn new(socket: Socket) -> io::Result<Watched> {
        socket.set_nonblocking(true)?;
        let sockets = Sockets::of_this_core()?;
        let number = sockets.sides.borrow_mut().insert(Default::default());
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

    /// A read got less than it had room for, so there is no more (epoll(7)): that spares the call which
    /// would say so. But an end that came along with the last bytes is still to be read.
    pub(super) fn was_read_empty(&self) {
        self.with(Direction::Read, |side| side.is_exhausted = !side.has_ended);
    }

    fn with<T>(&self, direction: Direction, look: impl FnOnce(&mut Side) -> T) -> T {
        look(&mut self.sockets.sides.borrow_mut()[self.number][direction as usize])
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        // To close it would not do while a child process has a copy.
        let _never_added = epoll::delete(self.sockets.epoll.get_ref(), &self.socket);
        let _wakers = self.sockets.sides.borrow_mut().remove(self.number);
    }
}
