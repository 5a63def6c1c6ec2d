//! A core's sockets, and which of them are readable or writable.
//!
//! Without a ring, each socket is registered once with an edge-triggered epoll, in which the core
//! waits. With one, connections are served by [`completions`](super::completions).

use std::cell::{Cell, RefCell};
use std::io;
use std::mem::{MaybeUninit, take};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::BytesMut;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::event::{PollFd, PollFlags, Timespec};
use slab::Slab;
use socket2::Socket;

use super::completions::Receive;
use crate::limits::SOCKETS_AT_ONCE;
use crate::poller;
use crate::ring::{Ring, Source};

/// The epoll token of descriptors that only end the wait.
const WAKE_TOKEN: u64 = u64::MAX;

/// Longer waits are cut short, because epoll's timeout has 31 bits of milliseconds.
const WAIT_MAX: Duration = Duration::from_secs(3600);

/// All connections of a core.
pub(crate) struct Sockets {
    epoll: OwnedFd,
    pub(super) ring: Option<Rc<Ring>>,
    /// The ring has reported events of the epoll, and not all have been taken.
    pub(super) epoll_has_events: Cell<bool>,
    /// The events that were taken from the epoll so far.
    epoll_events: Cell<u64>,
    pub(super) all: RefCell<Slab<State>>,
    /// The sockets with bytes staged for the next batch.
    pub(super) staged: RefCell<Vec<usize>>,
    pub(super) is_staging: Cell<bool>,
    /// An empty vector, kept for its capacity.
    pub(super) woken: Cell<Vec<Waker>>,
    is_stopped: Cell<bool>,
}

/// The state of an open socket.
pub(super) struct State {
    pub(super) socket: Rc<Socket>,
    sides: [Side; 2],
    pub(super) is_unix: bool,
    /// Whether it is read through the ring. The epoll then reports only that it has broken, and that
    /// it has room once it has been full.
    is_on_ring: bool,
    awaits_room: bool,
    /// Whether it is in the list of sockets with staged bytes.
    pub(super) is_staged: bool,
    pub(super) receive: Receive,
    /// Its owner is gone. It is closed when its receive has ended.
    pub(super) is_dropped: bool,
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
    pub(super) waker: Option<Waker>,
    /// The waiter reads bytes, as opposed to accepting connections.
    pub(super) is_stream: bool,
    /// Bytes read ahead, or staged for sending.
    pub(super) bytes: BytesMut,
    /// What the ring has received since `bytes` was last empty.
    pub(super) charged_bytes: usize,
    /// The errno of a failed batched transfer. Sticky, because the kernel reports it once.
    pub(super) failure: Option<i32>,
}

impl Side {
    /// Returns the waker of the task that waits.
    fn became_ready(&mut self, has_ended: bool) -> Option<Waker> {
        self.is_exhausted = false;
        self.has_ended |= has_ended;
        self.waker.take()
    }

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
    pub(crate) fn new(ring: Option<Rc<Ring>>) -> io::Result<Sockets> {
        let epoll = epoll::create(CreateFlags::CLOEXEC)?;
        if let Some(ring) = &ring {
            ring.watch(Source::Epoll, epoll.as_fd())?;
        }
        Ok(Sockets {
            epoll,
            ring,
            epoll_has_events: Cell::new(false),
            epoll_events: Cell::new(0),
            all: RefCell::default(),
            staged: RefCell::default(),
            is_staging: Cell::new(false),
            woken: Cell::default(),
            is_stopped: Cell::new(false),
        })
    }

    /// Makes each new event on `descriptor` end a [`wait`](Sockets::wait).
    pub(crate) fn wake_on(&self, source: Source, descriptor: BorrowedFd<'_>) -> io::Result<()> {
        if let Some(ring) = &self.ring {
            return ring.watch(source, descriptor);
        }
        let interest = EventFlags::IN | EventFlags::ET;
        Ok(epoll::add(&self.epoll, descriptor, EventData::new_u64(WAKE_TOKEN), interest)?)
    }

    /// Sends the staged writes and wakes the tasks of ready sockets. Blocks until the first event,
    /// for at most `timeout`.
    pub(crate) fn wait(&self, timeout: Option<Duration>) {
        if let Some(ring) = &self.ring {
            return self.wait_in_ring(ring, timeout);
        }
        self.send_staged();
        self.wait_in_epoll(timeout);
    }

    /// Passes all that is staged or queued to the kernel, and looks for the end of a disk write.
    pub(crate) fn submit(&self) {
        match self.ring.as_ref().filter(|ring| ring.has_submissions() || ring.awaits_disk()) {
            Some(ring) if self.staged.borrow().is_empty() => {
                self.exchange(ring, Some(Duration::ZERO));
            }
            _ => self.send_staged(),
        }
    }

    /// A counter that changes whenever the kernel has reported an event.
    pub(crate) fn events(&self) -> u64 {
        self.epoll_events.get() + self.ring.as_ref().map_or(0, |ring| ring.events())
    }

    /// Ends the use of the sockets. What is dropped afterwards is closed with the ring.
    pub(crate) fn stop(&self) {
        self.end_staging();
        self.submit();
        self.is_stopped.set(true);
    }

    /// Has the epoll report from now on that a socket has room.
    pub(super) fn await_room(&self, state: &mut State, number: usize) -> io::Result<()> {
        if !state.awaits_room {
            let (token, interest) =
                (EventData::new_u64(number as u64), EventFlags::OUT | EventFlags::ET);
            epoll::modify(&self.epoll, &*state.socket, token, interest)?;
            state.awaits_room = true;
        }
        Ok(())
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

    /// Wakes the tasks of ready sockets. Returns the number of events, or `None` after a signal.
    pub(super) fn wait_in_epoll(&self, timeout: Option<Duration>) -> Option<usize> {
        let mut room = [MaybeUninit::uninit(); SOCKETS_AT_ONCE];
        let timeout = timeout.map(|timeout| self.epoll_timeout(timeout));
        let waited = epoll::wait(&self.epoll, &mut room, timeout.as_ref());
        let (events, _) = waited.map_err(|error| ignore_interruption(&error.into())).ok()?;
        self.epoll_events.set(self.epoll_events.get() + events.len() as u64);
        let (mut readers, mut woken) = (Vec::new(), self.woken.take());
        let mut all = self.all.borrow_mut();
        for &epoll::Event { flags, data, .. } in &*events {
            let number = data.u64() as usize;
            let Some(state) = all.get_mut(number) else { continue };
            let is_broken = flags.intersects(EventFlags::HUP | EventFlags::ERR);
            let is_closed = is_broken || flags.contains(EventFlags::RDHUP);
            if (is_closed || flags.contains(EventFlags::IN)) && !state.is_on_ring {
                let side = state.side(Direction::Read);
                if side.is_stream && side.waker.is_some() && side.bytes.is_empty() {
                    readers.push(number);
                }
                woken.extend(side.became_ready(is_closed));
            }
            if let Some(ring) = self.ring.as_ref().filter(|_| is_broken && state.is_on_ring) {
                // A multishot receive misses a reset that comes with the last bytes. Once the receive
                // has ended, the task reads from the socket.
                state.side(Direction::Read).has_ended = true;
                match state.receive {
                    Receive::Idle => woken.extend(state.side(Direction::Read).became_ready(true)),
                    Receive::Armed | Receive::Cancelled => state.cancel_receive(ring, number),
                }
            }
            if is_broken || flags.contains(EventFlags::OUT) {
                woken.extend(state.side(Direction::Write).became_ready(is_broken));
                self.restage(state, number);
            }
        }
        // A single task is faster reading by itself.
        if readers.len() > 1 {
            readers.into_iter().for_each(|number| all[number].read_ahead());
        }
        drop(all);
        woken.drain(..).for_each(Waker::wake);
        self.woken.set(woken);
        Some(events.len())
    }
}

/// A non-blocking socket, registered with this core until it is dropped.
pub(super) struct Watched {
    socket: Rc<Socket>,
    pub(super) sockets: Rc<Sockets>,
    pub(super) number: usize,
}

impl Watched {
    /// A listener, or another descriptor that is no connection.
    pub(super) fn new(socket: Socket) -> io::Result<Watched> {
        Watched::register(socket, false, false)
    }

    pub(super) fn connection(socket: Socket, is_unix: bool) -> io::Result<Watched> {
        Watched::register(socket, true, is_unix)
    }

    fn register(socket: Socket, is_connection: bool, is_unix: bool) -> io::Result<Watched> {
        socket.set_nonblocking(true)?;
        let (socket, sockets) = (Rc::new(socket), poller::sockets());
        let is_on_ring = is_connection && sockets.ring.is_some();
        let number = sockets.all.borrow_mut().insert(State {
            socket: socket.clone(),
            sides: Default::default(),
            is_unix,
            is_on_ring,
            awaits_room: !is_on_ring,
            is_staged: false,
            receive: Receive::Idle,
            is_dropped: false,
        });
        let watched = Watched { socket, sockets, number };
        let interest = match is_on_ring {
            true => EventFlags::ET,
            false => EventFlags::ET | EventFlags::IN | EventFlags::RDHUP | EventFlags::OUT,
        };
        let token = EventData::new_u64(number as u64);
        epoll::add(&watched.sockets.epoll, &*watched.socket, token, interest)?;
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
        let _replaced = self.with_state(|state| {
            match (&self.sockets.ring, direction) {
                (Some(ring), Direction::Read) if state.is_on_ring => {
                    state.arm_receive(ring, self.number);
                }
                _ => self.sockets.await_room(state, self.number)?,
            }
            let side = state.side(direction);
            side.is_exhausted = true;
            io::Result::Ok(side.waker.replace(context.waker().clone()))
        })?;
        Poll::Pending
    }

    pub(super) fn with_state<T>(&self, inspect: impl FnOnce(&mut State) -> T) -> T {
        inspect(&mut self.sockets.all.borrow_mut()[self.number])
    }

    pub(super) fn with<T>(&self, direction: Direction, inspect: impl FnOnce(&mut Side) -> T) -> T {
        self.with_state(|state| inspect(state.side(direction)))
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        let _no_room_or_nobody = self.send_own();
        let mut all = self.sockets.all.borrow_mut();
        let state = &mut all[self.number];
        // Closing does not deregister the socket while a child process has a copy.
        let _never_added = epoll::delete(&self.sockets.epoll, &*self.socket);
        let sides = take(&mut state.sides);
        if let Some(ring) = &self.sockets.ring {
            ring.buffers.release(sides[Direction::Read as usize].charged_bytes);
            state.cancel_receive(ring, self.number);
        }
        state.is_dropped = true;
        if state.receive == Receive::Idle || self.sockets.is_stopped.get() {
            all.remove(self.number);
        }
        // The wakers are dropped outside the borrow.
        drop(all);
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
