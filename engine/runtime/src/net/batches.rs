//! Batches small reads and writes of many connections into one system call.
//!
//! Each node sends small requests on its own connection. Serving them one by one makes kernel and
//! user code evict each other from the CPU caches. So all ready sockets are read before their tasks
//! run, and writes are staged until all those tasks have run.

use std::io::{self, IoSlice, Read as _};
use std::mem::take;
use std::task::{Context, Poll, ready};

use bytes::{Buf, BytesMut};
use socket2::Socket;

use super::readiness::{Direction, Side, Sockets, Watched};
use super::ring::Transfer;
use crate::limits::{BATCHED_BYTES, SENDS_AT_ONCE};

impl Side {
    /// Takes back the buffer of a completed transfer.
    fn transferred(&mut self, Transfer { bytes, error, .. }: Transfer) {
        // An idle connection holds no buffer.
        self.bytes = if bytes.is_empty() { BytesMut::new() } else { bytes };
        match error {
            None | Some(libc::EINTR) => {}
            Some(libc::EAGAIN) => self.is_exhausted = true,
            Some(error) => (self.failure, self.bytes) = (Some(error), BytesMut::new()),
        }
    }

    fn check(&self) -> io::Result<()> {
        self.failure.map_or(Ok(()), |error| Err(io::Error::from_raw_os_error(error)))
    }

    fn consume(&mut self, bytes: usize) {
        self.bytes.advance(bytes);
        if self.bytes.is_empty() {
            self.bytes = BytesMut::new();
        }
    }
}

impl Sockets {
    /// Reads for the tasks that were just woken. A single task is faster reading by itself.
    pub(super) fn read_ahead(&self, numbers: &[usize]) {
        if numbers.len() < 2 {
            return;
        }
        let mut all = self.all.borrow_mut();
        let transfer = |&number: &usize| {
            let socket = all.get(number)?.socket;
            let bytes = BytesMut::with_capacity(BATCHED_BYTES);
            Some(Transfer { number, socket, bytes, error: None })
        };
        let mut transfers: Vec<Transfer> = numbers.iter().filter_map(transfer).collect();
        self.ring.borrow_mut().transfer(Direction::Read, &mut transfers);
        for transfer in transfers {
            let side = all[transfer.number].side(Direction::Read);
            side.has_read(transfer.bytes.len(), transfer.bytes.capacity());
            side.transferred(transfer);
        }
    }

    /// Enables staging. The caller must [send](Sockets::send_staged) the staged writes.
    pub(crate) fn begin_staging(&self) {
        self.is_staging.set(true);
    }

    /// Disables staging and sends what is staged.
    pub(crate) fn end_staging(&self) {
        self.is_staging.set(false);
        self.send_staged();
    }

    /// Sends the staged writes. What does not fit in a socket is sent when it becomes writable.
    pub(crate) fn send_staged(&self) {
        let (mut all, mut staged) = (self.all.borrow_mut(), self.staged.borrow_mut());
        while !staged.is_empty() {
            // A number may appear twice, or belong to another socket by now.
            let transfer = |number| {
                let state = all.get_mut(number)?;
                let bytes = take(&mut state.side(Direction::Write).bytes);
                let socket = state.socket;
                (!bytes.is_empty()).then_some(Transfer { number, socket, bytes, error: None })
            };
            let count = staged.len().min(SENDS_AT_ONCE);
            let mut transfers: Vec<Transfer> = staged.drain(..count).filter_map(transfer).collect();
            self.ring.borrow_mut().transfer(Direction::Write, &mut transfers);
            for transfer in transfers {
                let number = transfer.number;
                let side = all[number].side(Direction::Write);
                side.transferred(transfer);
                if !side.bytes.is_empty() && !side.is_exhausted {
                    staged.push(number);
                }
            }
        }
    }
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
            side.consume(bytes);
            side.check().map(|()| bytes)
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
        let count = self.with(Direction::Write, |side| {
            let is_open = !side.is_exhausted && !side.has_ended && side.failure.is_none();
            if !should_stage || !is_open || side.bytes.len() + bytes > BATCHED_BYTES {
                return None;
            }
            let mut staged = self.sockets.staged.borrow_mut();
            if side.bytes.is_empty() {
                staged.push(self.number);
            }
            side.bytes.reserve(bytes);
            buffers.iter().for_each(|buffer| side.bytes.extend_from_slice(buffer));
            Some(staged.len())
        })?;
        if count >= SENDS_AT_ONCE {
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
