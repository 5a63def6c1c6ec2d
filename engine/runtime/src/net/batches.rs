//! Batches the small reads and writes of many connections.
//!
//! Each node sends small requests on its own connection. Serving them one by one makes kernel and
//! user code evict each other from the CPU caches. So all ready sockets are read before their tasks
//! run, and writes are staged until all those tasks have run.

use std::io::{self, IoSlice, Read as _};
use std::mem::{replace, take};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, BytesMut};
use socket2::Socket;

use super::readiness::{Direction, Side, Sockets, State, Watched};
use crate::limits::{BATCHED_BYTES, SENDS_AT_ONCE};

impl Side {
    fn failed(&mut self, errno: i32) {
        match errno {
            libc::EINTR => {}
            libc::EAGAIN => self.is_exhausted = true,
            _ => (self.failure, self.bytes) = (Some(errno), BytesMut::new()),
        }
    }

    fn check(&self) -> io::Result<()> {
        self.failure.map_or(Ok(()), |error| Err(io::Error::from_raw_os_error(error)))
    }

    /// Returns the charge that has ended.
    pub(super) fn consume(&mut self, bytes: usize) -> usize {
        self.bytes.advance(bytes);
        if !self.bytes.is_empty() {
            return 0;
        }
        // An idle connection holds no buffer.
        self.bytes = BytesMut::new();
        take(&mut self.charged_bytes)
    }
}

impl State {
    /// Reads for a task that is being woken.
    pub(super) fn read_ahead(&mut self) {
        let mut room = [std::mem::MaybeUninit::uninit(); BATCHED_BYTES];
        let read = rustix::io::read(&*self.socket, &mut room);
        let side = self.side(Direction::Read);
        match read {
            Ok((bytes, _)) => {
                side.has_read(bytes.len(), BATCHED_BYTES);
                side.bytes.extend_from_slice(bytes);
            }
            Err(error) => side.failed(error.raw_os_error()),
        }
    }

    /// The bytes to send, for a number from the list of staged sockets. The number may be there
    /// twice, or belong to another socket by now.
    pub(super) fn unstage(&mut self) -> Option<&[u8]> {
        let was_staged = take(&mut self.is_staged);
        Some(&self.side(Direction::Write).bytes[..]).filter(|bytes| was_staged && !bytes.is_empty())
    }
}

impl Sockets {
    /// Adds a socket to the next batch if it has bytes to send.
    pub(super) fn restage(&self, state: &mut State, number: usize) {
        if !state.side(Direction::Write).bytes.is_empty() && !replace(&mut state.is_staged, true) {
            self.staged.borrow_mut().push(number);
        }
    }

    /// Takes the length or the errno of a staged send.
    pub(super) fn sent(&self, state: &mut State, number: usize, result: Result<usize, i32>) {
        let side = state.side(Direction::Write);
        match result {
            Ok(bytes) => _ = side.consume(bytes),
            Err(errno) => side.failed(errno),
        }
        if side.is_exhausted {
            self.await_ready(state, number, Direction::Write)
        } else {
            self.restage(state, number)
        }
    }

    /// Enables staging. The caller must [send](Sockets::send_staged) the staged writes.
    pub(crate) fn begin_staging(&self) {
        self.is_staging.set(true);
    }

    /// Disables staging and sends what is staged.
    pub(super) fn end_staging(&self) {
        self.is_staging.set(false);
        self.send_staged();
    }

    /// Sends the staged writes. What does not fit in a socket is sent when it becomes writable.
    pub(super) fn send_staged(&self) {
        while !self.staged.borrow().is_empty() {
            match &self.ring {
                Some(ring) => self.exchange(ring, Some(Duration::ZERO)),
                None => self.send_each(),
            }
        }
    }

    fn send_each(&self) {
        let mut all = self.all.borrow_mut();
        for number in self.staged.take() {
            let Some(state) = all.get_mut(number) else { continue };
            let socket = state.socket.clone();
            let Some(bytes) = state.unstage() else { continue };
            let result = send(&socket, &[IoSlice::new(bytes)]).map_err(|error| errno_of(&error));
            self.sent(state, number, result);
        }
    }
}

fn errno_of(error: &io::Error) -> i32 {
    error.raw_os_error().unwrap_or(libc::EIO)
}

impl Watched {
    /// Returns bytes that were read ahead, or reads from the socket.
    pub(super) fn receive(
        &self,
        context: &Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let ahead = self.with(Direction::Read, |side| {
            side.is_stream = true;
            let bytes = side.bytes.len().min(buffer.len());
            buffer[..bytes].copy_from_slice(&side.bytes[..bytes]);
            let released = side.consume(bytes);
            self.sockets.ring.iter().for_each(|ring| ring.buffers.release(released));
            // What arrived before a failure is still read.
            if bytes > 0 { Ok(bytes) } else { side.check().map(|()| 0) }
        })?;
        if ahead > 0 || buffer.is_empty() {
            return Poll::Ready(Ok(ahead));
        }
        let read = self.attempt(Direction::Read, context, |mut socket| socket.read(buffer));
        let bytes = ready!(read)?;
        self.with(Direction::Read, |side| side.has_read(bytes, buffer.len()));
        Poll::Ready(Ok(bytes))
    }

    /// Stages all of `buffers` and returns their length; `None` if they must be sent directly.
    pub(super) fn stage(&self, buffers: &[IoSlice<'_>]) -> Option<usize> {
        let bytes: usize = buffers.iter().map(|buffer| buffer.len()).sum();
        let should_stage = self.sockets.is_staging.get() && bytes > 0;
        self.with_state(|state| {
            let side = state.side(Direction::Write);
            let is_open = !side.is_exhausted && !side.has_ended && side.failure.is_none();
            if !should_stage || !is_open || side.bytes.len() + bytes > BATCHED_BYTES {
                return None;
            }
            side.bytes.reserve(bytes);
            buffers.iter().for_each(|buffer| side.bytes.extend_from_slice(buffer));
            self.sockets.restage(state, self.number);
            Some(())
        })?;
        if self.sockets.staged.borrow().len() >= SENDS_AT_ONCE {
            self.sockets.send_staged();
        }
        Some(bytes)
    }

    /// Sends directly, after any staged bytes.
    pub(super) fn send(
        &self,
        context: &Context<'_>,
        buffers: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        ready!(self.catch_up(context))?;
        self.attempt(Direction::Write, context, |socket| send(socket, buffers))
    }

    /// Resolves once the kernel has accepted all of this socket's staged bytes.
    pub(super) fn catch_up(&self, context: &Context<'_>) -> Poll<io::Result<()>> {
        while self.with(Direction::Write, |side| side.check().map(|()| !side.bytes.is_empty()))? {
            ready!(self.attempt(Direction::Write, context, |_| self.send_own()))?;
        }
        Poll::Ready(Ok(()))
    }

    /// Makes one attempt to send this socket's staged bytes.
    pub(super) fn send_own(&self) -> io::Result<()> {
        self.with(Direction::Write, |side| {
            if !side.bytes.is_empty() {
                let sent = send(self.socket(), &[IoSlice::new(&side.bytes)])?;
                side.consume(sent);
            }
            Ok(())
        })
    }
}

fn send(socket: &Socket, buffers: &[IoSlice<'_>]) -> io::Result<usize> {
    match buffers {
        [only] => socket.send_with_flags(only, libc::MSG_NOSIGNAL),
        several => socket.send_vectored_with_flags(several, libc::MSG_NOSIGNAL),
    }
}
