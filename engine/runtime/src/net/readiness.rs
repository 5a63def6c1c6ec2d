//! A core's sockets, and which of them are readable or writable.
//!
//! Without a ring, each socket is registered once with an edge-triggered epoll, in which the core
//! waits. With one, sockets are served by [`completions`](super::completions). The ring watches the
//! epoll, which keeps the signals and the listeners that cannot accept on a ring.

use std::cell::{Cell, RefCell};
use std::io;
use std::mem::{MaybeUninit, replace, take};
use std::net::Shutdown;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::BytesMut;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::event::{PollFd, PollFlags, Timespec};
use slab::Slab;
use socket2::Socket;

use super::completions::Stage;
use crate::limits::SOCKETS_AT_ONCE;
use crate::poller;
use crate::ring::exit::can_end_with_thread;
use crate::ring::{Operation, Ring, Source};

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
    pub(super) epoll_events: Cell<u64>,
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
    pub(super) route: Route,
    /// It has been full, so its poll on the ring reports room.
    pub(super) awaits_room: bool,
    /// Whether it is in the list of sockets with staged bytes.
    pub(super) is_staged: bool,
    /// By [`Operation`].
    pub(super) stages: [Stage; 2],
    /// The result of an accept on the ring, until the task takes it.
    pub(super) accepted: Option<io::Result<Socket>>,
    /// Its owner is gone. It is closed when its operations have ended.
    pub(super) is_dropped: bool,
}

/// Where a socket's events come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Route {
    Epoll,
    RingConnection,
    RingListener,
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
    pub(super) fn became_ready(&mut self, has_ended: bool) -> Option<Waker> {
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

    /// Has the kernel report when a socket that would block is ready.
    pub(super) fn await_ready(&self, state: &mut State, number: usize, direction: Direction) {
        let Some(ring) = self.ring.as_ref().filter(|_| state.route != Route::Epoll) else { return };
        match direction {
            Direction::Read => state.arm(ring, Operation::Input, number),
            // The poll is armed again when it has ended.
            Direction::Write if !replace(&mut state.awaits_room, true) => {
                state.cancel(ring, Operation::Poll, number);
            }
            Direction::Write => {}
        }
        if state.route == Route::RingConnection {
            state.arm(ring, Operation::Poll, number);
        }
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
        let mut readers = Vec::new();
        let mut woken = self.woken.take();
        let mut all = self.all.borrow_mut();
        for &epoll::Event { flags, data, .. } in &*events {
            let number = data.u64() as usize;
            let Some(state) = all.get_mut(number) else { continue };
            let is_broken = flags.intersects(EventFlags::HUP | EventFlags::ERR);
            let is_closed = is_broken || flags.contains(EventFlags::RDHUP);
            if is_closed || flags.contains(EventFlags::IN) {
                let side = state.side(Direction::Read);
                if side.is_stream && side.waker.is_some() && side.bytes.is_empty() {
                    readers.push(number);
                }
                woken.extend(side.became_ready(is_closed));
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
    pub(super) fn listener(socket: Socket, is_unix: bool) -> io::Result<Watched> {
        // Others must get the connections of a core that is blocked. A ring's kernel thread would take
        // them, and all cores share a Unix socket, which wakes only one accept.
        let accepts = |ring: &Ring| !is_unix && !ring.has_thread && can_end_with_thread();
        let is_on_ring = poller::sockets().ring.as_deref().is_some_and(accepts);
        Watched::new(socket, if is_on_ring { Route::RingListener } else { Route::Epoll }, is_unix)
    }

    pub(super) fn connection(socket: Socket, is_unix: bool) -> io::Result<Watched> {
        let is_on_ring = poller::sockets().ring.is_some();
        Watched::new(socket, if is_on_ring { Route::RingConnection } else { Route::Epoll }, is_unix)
    }

    fn new(socket: Socket, route: Route, is_unix: bool) -> io::Result<Watched> {
        socket.set_nonblocking(true)?;
        let socket = Rc::new(socket);
        let sockets = poller::sockets();
        let number = sockets.all.borrow_mut().insert(State {
            socket: socket.clone(),
            sides: Default::default(),
            is_unix,
            route,
            awaits_room: false,
            is_staged: false,
            stages: Default::default(),
            accepted: None,
            is_dropped: false,
        });
        let watched = Watched { socket, sockets, number };
        if route == Route::Epoll {
            let interest = EventFlags::ET | EventFlags::IN | EventFlags::RDHUP | EventFlags::OUT;
            let token = EventData::new_u64(number as u64);
            epoll::add(&watched.sockets.epoll, &*watched.socket, token, interest)?;
        }
        Ok(watched)
    }

    /// Takes the connection that the ring has accepted, or one that has queued up behind it.
    pub(super) fn accept(&self, context: &Context<'_>) -> Poll<io::Result<Socket>> {
        match self.with_state(|state| state.accepted.take()) {
            Some(accepted) => Poll::Ready(accepted),
            None => self.attempt(Direction::Read, context, |socket| Ok(socket.accept()?.0)),
        }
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
            #[cfg(test)]
            self.sockets.ring.iter().for_each(|ring| ring.system_calls.update(|calls| calls + 1));
            match call(&self.socket) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                result => return Poll::Ready(result),
            }
        }
        // Drop the old waker outside the borrow: it may own the last reference to a task with other
        // sockets.
        let _replaced = self.with_state(|state| {
            self.sockets.await_ready(state, self.number, direction);
            let side = state.side(direction);
            side.is_exhausted = true;
            side.waker.replace(context.waker().clone())
        });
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
        match state.route {
            // Closing does not deregister the socket while a child process has a copy.
            Route::Epoll => _ = epoll::delete(&self.sockets.epoll, &*self.socket),
            // The port closes now, not when the accept has ended.
            Route::RingListener => _ = self.socket.shutdown(Shutdown::Read),
            Route::RingConnection => {}
        }
        let sides = take(&mut state.sides);
        if let Some(ring) = &self.sockets.ring {
            ring.buffers.release(sides[Direction::Read as usize].charged_bytes);
            state.cancel(ring, Operation::Input, self.number);
            state.cancel(ring, Operation::Poll, self.number);
        }
        state.is_dropped = true;
        if state.is_idle() || self.sockets.is_stopped.get() {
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
        Watched::new(descriptor.into(), Route::Epoll, false).map(Readable)
    }

    pub(crate) async fn read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        std::future::poll_fn(|context| {
            self.0.attempt(Direction::Read, context, |own| Ok(rustix::io::read(own, &mut *buffer)?))
        })
        .await
    }
}
