//! hyper's runtime traits, I/O and timers, implemented on this core's executor.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use bytes::{Buf, Bytes};
use futures_util::io::{AsyncRead, AsyncWrite};
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::{spawn_local, timer};

use super::client_memory::{self, Charge, Pressure, ReservedBytes};
use super::head_limit::HeadLimit;
use super::limits;
use super::raw::{Duplex, Prefixed, RawStream};
use super::request_line::RequestLines;

/// The read buffer shared by a core's connections.
pub(super) type ReadBuffer = Rc<RefCell<Box<[u8]>>>;

pub(super) fn read_buffer() -> ReadBuffer {
    Rc::new(RefCell::new(vec![0; limits::READ_BYTES].into_boxed_slice()))
}

/// Adapts a stream to hyper, replaying the bytes read for protocol detection first.
pub(super) struct HyperStream<S> {
    stream: S,
    prefix: Bytes,
    buffer: ReadBuffer,
    timer: CoreTimer,
    /// While writes are blocked: the timer of the next check, and the number of checks so far.
    stalled: Option<(Pin<Box<dyn hyper::rt::Sleep>>, u32)>,
    /// The connection itself, and the small buffers of a blocked write.
    reserved: ReservedBytes,
    /// The large ones.
    charges: Vec<Charge>,
    /// The incomplete head of a request.
    head: ReservedBytes,
    lines: RequestLines,
    /// The current request may have changed something, so its response must reach a client that reads.
    is_response_owed: Rc<Cell<bool>>,
}

impl<S> HyperStream<S> {
    pub(super) fn new(
        stream: S,
        prefix: Bytes,
        buffer: ReadBuffer,
        timer: CoreTimer,
        mut lines: RequestLines,
    ) -> HyperStream<S> {
        let prefix = lines.rewrite(&prefix).unwrap_or(prefix);
        lines.measure(&prefix);
        let mut reserved = ReservedBytes::connection();
        reserved.set(limits::CONNECTION_BYTES);
        HyperStream {
            stream,
            prefix,
            buffer,
            timer,
            stalled: None,
            reserved,
            charges: Vec::new(),
            head: ReservedBytes::received(),
            lines,
            is_response_owed: Rc::default(),
        }
    }

    pub(super) fn is_response_owed(&self) -> Rc<Cell<bool>> {
        self.is_response_owed.clone()
    }

    /// Accounts for the buffers that wait for the socket. Returns the bytes of the large ones that
    /// nobody held before.
    fn hold(&mut self, buffers: &[io::IoSlice<'_>]) -> usize {
        let mut charges = Vec::new();
        let mut small_bytes = 0;
        let mut new_bytes = 0;
        for buffer in buffers {
            if buffer.len() <= limits::CLIENT_MEMORY_BYTES_ALWAYS {
                small_bytes += buffer.len();
                continue;
            }
            let charge = Charge::of(buffer, buffer.len());
            new_bytes += if charge.is_first() { buffer.len() } else { 0 };
            charges.push(charge);
        }
        self.charges = charges;
        self.reserved.set(limits::CONNECTION_BYTES + small_bytes);
        new_bytes
    }

    /// Waits while a write of `buffers` is blocked. Resolves when the budget needs their memory.
    fn poll_blocked(
        &mut self,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Error> {
        let stopped = || io::Error::new(io::ErrorKind::TimedOut, "the peer stopped reading");
        let new_bytes = self.hold(buffers);
        let mut is_wasteful =
            new_bytes > limits::STREAM_SEND_BUFFER_BYTES && !self.is_response_owed.get();
        loop {
            if is_wasteful && client_memory::pressure() == Pressure::Over {
                client_memory::note_shed();
                return Poll::Ready(stopped());
            }
            let sleep = || hyper::rt::Timer::sleep(&self.timer, limits::CHECK_INTERVAL);
            let (check, checks) = self.stalled.get_or_insert_with(|| (sleep(), 0));
            std::task::ready!(check.as_mut().poll(context));
            *check = sleep();
            *checks += 1;
            let bytes: usize = buffers.iter().map(|buffer| buffer.len()).sum();
            is_wasteful =
                bytes > limits::CLIENT_MEMORY_BYTES_ALWAYS || *checks >= limits::STALLED_CHECKS;
        }
    }

    /// The limit for which reading failed, if any.
    pub(super) fn exceeded(&self) -> Option<HeadLimit> {
        self.lines.exceeded
    }

    /// Returns the stream after an upgrade; `read` is input that hyper buffered but did not
    /// consume.
    pub(super) fn into_raw(self, read: Bytes) -> RawStream
    where
        S: Duplex + 'static,
    {
        let unread =
            if self.prefix.is_empty() { read } else { [read, self.prefix].concat().into() };
        if unread.is_empty() {
            Box::new(self.stream)
        } else {
            Box::new(Prefixed::new(unread, self.stream))
        }
    }
}

impl<S: AsyncRead + Unpin> hyper::rt::Read for HyperStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        mut into: hyper::rt::ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        let this = &mut *self;
        if !this.prefix.is_empty() {
            let length = this.prefix.len().min(into.remaining());
            into.put_slice(&this.prefix[..length]);
            this.prefix.advance(length);
            return Poll::Ready(Ok(()));
        }
        // The cursor's memory is uninitialized. Reading through the core's buffer costs one
        // in-cache copy and avoids unsafe code.
        let mut buffer = this.buffer.borrow_mut();
        let length = buffer.len().min(into.remaining());
        match Pin::new(&mut this.stream).poll_read(context, &mut buffer[..length]) {
            Poll::Ready(Ok(read)) => {
                let rewritten = this.lines.rewrite(&buffer[..read]);
                this.head.set(this.lines.measure(rewritten.as_deref().unwrap_or(&buffer[..read])));
                if let Some(limit) = this.lines.exceeded {
                    return Poll::Ready(Err(io::Error::other(limit)));
                }
                if let Some(mut rewritten) = rewritten {
                    let first = rewritten.split_to(rewritten.len().min(into.remaining()));
                    into.put_slice(&first);
                    this.prefix = rewritten;
                } else {
                    into.put_slice(&buffer[..read]);
                }
                Poll::Ready(Ok(()))
            }
            // Many peers close without TLS's close_notify, which Go accepts. hyper notices if a message
            // of a known length is cut short.
            Poll::Ready(Err(error)) if error.kind() == io::ErrorKind::UnexpectedEof => {
                Poll::Ready(Ok(()))
            }
            Poll::Ready(Err(error)) => Poll::Ready(Err(error)),
            Poll::Pending => Poll::Pending,
        }
    }
}

impl<S: AsyncWrite + Unpin> hyper::rt::Write for HyperStream<S> {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[io::IoSlice::new(bytes)])
    }

    /// Otherwise hyper copies every body into a buffer of its own.
    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let this = &mut *self;
        let written = Pin::new(&mut this.stream).poll_write_vectored(context, buffers);
        let Poll::Ready(written) = written else {
            return this.poll_blocked(context, buffers).map(Err);
        };
        this.stalled = None;
        let offered: usize = buffers.iter().map(|buffer| buffer.len()).sum();
        if written.as_ref().is_ok_and(|written| *written == offered) {
            this.hold(&[]);
        }
        Poll::Ready(written)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_close(context)
    }
}

/// Coarse timers for hyper, which requires `Send` sleep futures that glommio does not provide.
/// Deadlines wait in a map, and one task wakes the expired ones.
#[derive(Clone, Default)]
pub(super) struct CoreTimer(Arc<Lock<Deadlines>>);

#[derive(Default)]
struct Deadlines {
    next_id: u64,
    waiting: BTreeMap<(Instant, u64), Waker>,
    ticking: bool,
}

impl CoreTimer {
    fn lock(&self) -> LockGuard<'_, Deadlines> {
        self.0.lock()
    }

    /// Wakes expired deadlines until none is left.
    async fn tick(self) {
        loop {
            timer::sleep(limits::TIMER_TICK).await;
            for waker in self.due(Instant::now()) {
                waker.wake();
            }
            let mut deadlines = self.lock();
            if deadlines.waiting.is_empty() {
                deadlines.ticking = false;
                return;
            }
        }
    }

    fn due(&self, now: Instant) -> Vec<Waker> {
        let mut deadlines = self.lock();
        let later = deadlines.waiting.split_off(&(now, u64::MAX));
        std::mem::replace(&mut deadlines.waiting, later).into_values().collect()
    }
}

impl hyper::rt::Timer for CoreTimer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn hyper::rt::Sleep>> {
        self.sleep_until(Instant::now() + duration)
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn hyper::rt::Sleep>> {
        Box::pin(CoreSleep { timer: self.clone(), deadline, id: None })
    }
}

struct CoreSleep {
    timer: CoreTimer,
    deadline: Instant,
    /// Set while a waker is in the map.
    id: Option<u64>,
}

impl hyper::rt::Sleep for CoreSleep {}

impl Future for CoreSleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if Instant::now() >= self.deadline {
            return Poll::Ready(());
        }
        let mut deadlines = self.timer.lock();
        let id = self.id.unwrap_or(deadlines.next_id);
        deadlines.next_id = deadlines.next_id.max(id + 1);
        deadlines.waiting.insert((self.deadline, id), context.waker().clone());
        let start = !std::mem::replace(&mut deadlines.ticking, true);
        drop(deadlines);
        self.id = Some(id);
        if start {
            spawn_local(self.timer.clone().tick());
        }
        Poll::Pending
    }
}

impl Drop for CoreSleep {
    fn drop(&mut self) {
        if let Some(id) = self.id {
            self.timer.lock().waiting.remove(&(self.deadline, id));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::task::Wake;

    use hyper::rt::Timer;

    use super::*;

    #[derive(Default)]
    struct Count(AtomicUsize);
    impl Wake for Count {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[test]
    fn a_timer_wakes_what_is_due_and_forgets_what_was_dropped() {
        let timer = CoreTimer::default();
        timer.lock().ticking = true; // There is no executor, so the test advances the clock.
        let count = Arc::new(Count::default());
        let waker = Waker::from(count.clone());
        let mut context = Context::from_waker(&waker);
        let start = Instant::now();
        let mut sleeps: Vec<_> = [10, 20, 30]
            .map(|seconds| timer.sleep_until(start + Duration::from_secs(seconds)))
            .into_iter()
            .collect();
        for sleep in &mut sleeps {
            assert!(sleep.as_mut().poll(&mut context).is_pending());
            assert!(sleep.as_mut().poll(&mut context).is_pending(), "polled twice, waits once");
        }
        assert_eq!(timer.lock().waiting.len(), 3);
        sleeps.remove(1);
        assert_eq!(timer.lock().waiting.len(), 2);
        for waker in timer.due(start + Duration::from_secs(25)) {
            waker.wake();
        }
        assert_eq!((count.0.load(Ordering::Relaxed), timer.lock().waiting.len()), (1, 1));
        assert!(timer.sleep_until(start).as_mut().poll(&mut context).is_ready());
    }
}
