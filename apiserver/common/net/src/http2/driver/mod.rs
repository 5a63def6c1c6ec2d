//! Drives a [`Connection`] with a socket, timers and request handlers.
//!
//! A connection and its handlers share one task, so responses that are ready together go out in one
//! write. `streams` handles requests and responses; this file handles the connection.

mod streams;

use std::future::Future;
use std::io::{self, IoSlice};
use std::mem;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, SystemTime};

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use futures_util::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use http::{Request, Response};
use streams::Slot;

use super::body::{BodyError, Consumed};
use super::connection::Connection;
use super::date::DateCache;
use super::error::Fault;
use super::output;
use super::stream::StreamKey;
use crate::body::{BoxedBody, RequestBody};
use crate::outlet::Handed;
use crate::ready::Ready;
use crate::rt::ReadBuffer;
use crate::{Bounds, client_memory, limits, ready};

/// The driver's dependencies other than the socket.
pub struct World {
    /// Returns a future that completes after the duration.
    pub sleep: fn(Duration) -> LocalBoxFuture<'static, ()>,
    pub wall_clock: fn() -> SystemTime,
    /// Milliseconds of a monotonic clock.
    pub monotonic_ms: fn() -> u64,
    /// Completes when connections should drain.
    pub shutdown: LocalBoxFuture<'static, ()>,
    /// The read buffer shared by this core's connections.
    pub buffer: ReadBuffer,
}

/// Why a connection ended abnormally.
#[derive(Debug, thiserror::Error)]
pub enum DriveError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("protocol error: {0}")]
    Fault(#[from] Fault),
    #[error("the client did not acknowledge a ping in time")]
    Silent,
    #[error("the client stopped reading")]
    Stalled,
}

/// Serves a connection until it closes, fails or is shut down.
///
/// `prefix` holds bytes already read from `stream`. `handler` is called for each request, and its
/// future is dropped if the client resets the stream.
pub fn serve<S, H, F>(
    stream: S,
    prefix: &[u8],
    world: World,
    bounds: Bounds,
    handler: H,
) -> impl Future<Output = Result<(), DriveError>> + use<S, H, F>
where
    S: AsyncRead + AsyncWrite + Unpin,
    H: Fn(Request<RequestBody>) -> F,
    F: Future<Output = Response<BoxedBody>>,
{
    let mut driver = Box::new(Driver::new(stream, world, bounds, handler));
    driver.feed(prefix);
    async move {
        let result = std::future::poll_fn(|context| driver.poll(context)).await;
        // Send TLS close_notify if the socket accepts it, without waiting.
        let _closed_or_not = driver.stream.close().now_or_never();
        if matches!(result, Err(DriveError::Fault(_))) {
            let sleep = (driver.sleep)(limits::LINGER);
            let buffer = driver.buffer.clone();
            linger(&mut driver.stream, sleep, &buffer).await;
        }
        result
    }
}

/// Discards input for a short time before closing. Closing with unread input makes the kernel send
/// a reset, which can destroy the final error message.
pub(crate) async fn linger<S: AsyncRead + Unpin>(
    stream: &mut S,
    mut sleep: LocalBoxFuture<'static, ()>,
    buffer: &ReadBuffer,
) {
    let mut left = limits::LINGER_BYTES;
    std::future::poll_fn(|context| {
        let mut buffer = buffer.borrow_mut();
        loop {
            match Pin::new(&mut *stream).poll_read(context, &mut buffer) {
                Poll::Ready(Ok(length @ 1..)) if left > 0 => left = left.saturating_sub(length),
                Poll::Ready(_) => return Poll::Ready(()),
                Poll::Pending => return sleep.poll_unpin(context),
            }
        }
    })
    .await;
}

/// Waker numbers.
const READ: u32 = 0;
const WRITE: u32 = 1;
const TIMER: u32 = 2;
const SHUTDOWN: u32 = 3;
const CHECK: u32 = 4;
const RETRY: u32 = 5;
const HANDED: u32 = 6;
/// The waker number of the first stream slot.
const STREAMS: u32 = 7;

/// Rounds of reading, handling and writing before yielding to other tasks.
const ROUNDS: usize = 8;

/// What the timer's expiry means.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TimerPurpose {
    /// Ping the client if it has been idle.
    Interval,
    /// Close the connection if the ping is unacknowledged.
    Ping,
    /// The shutdown grace period is over.
    Grace,
}

struct Driver<S, H, F> {
    stream: S,
    handler: H,
    connection: Connection,
    slots: Vec<Slot<F>>,
    ready: Arc<Ready>,
    read_waker: Waker,
    write_waker: Waker,
    timer_waker: Waker,
    shutdown_waker: Waker,
    check_waker: Waker,
    retry_waker: Waker,
    /// Scratch space for the woken numbers.
    woken: Vec<u32>,
    /// Slots whose handlers have not been polled yet.
    fresh: Vec<u32>,
    /// What other tasks have sent through outlets, once a response has one.
    handed: Option<Rc<Handed>>,
    consumed: Rc<Consumed>,
    consumed_list: Vec<(StreamKey, u32)>,
    buffer: ReadBuffer,
    may_read: bool,
    may_write: bool,
    must_flush: bool,
    fault: Option<Fault>,
    sleep: fn(Duration) -> LocalBoxFuture<'static, ()>,
    timer: LocalBoxFuture<'static, ()>,
    timer_purpose: TimerPurpose,
    /// The client has sent data since the timer was set.
    has_received: bool,
    bounds: Bounds,
    /// The timer of the next progress check, while one is needed.
    check: Option<LocalBoxFuture<'static, ()>>,
    /// A fallback timer while the socket is not writable, in case its readiness notification is
    /// lost (as observed with glommio's sockets).
    retry: Option<LocalBoxFuture<'static, ()>>,
    /// The next retry delay; doubles until a write succeeds.
    retry_after: Duration,
    /// A write succeeded since the last check.
    has_written: bool,
    /// Checks since the last successful write.
    stalled: u32,
    monotonic_ms: fn() -> u64,
    /// The time of the last read.
    read_ms: u64,
    shutdown: LocalBoxFuture<'static, ()>,
    wall_clock: fn() -> SystemTime,
    date: DateCache,
}

impl<S, H, F> Driver<S, H, F>
where
    S: AsyncRead + AsyncWrite + Unpin,
    H: Fn(Request<RequestBody>) -> F,
    F: Future<Output = Response<BoxedBody>>,
{
    fn new(stream: S, world: World, bounds: Bounds, handler: H) -> Driver<S, H, F> {
        let ready = Arc::new(Ready::default());
        let [read_waker, write_waker, timer_waker, shutdown_waker, check_waker, retry_waker] =
            [READ, WRITE, TIMER, SHUTDOWN, CHECK, RETRY].map(|number| ready::waker(&ready, number));
        // The first poll registers their wakers.
        timer_waker.wake_by_ref();
        shutdown_waker.wake_by_ref();
        Driver {
            stream,
            handler,
            connection: Connection::new(bounds),
            slots: Vec::new(),
            handed: None,
            consumed: Consumed::new(ready.clone()),
            consumed_list: Vec::new(),
            ready,
            read_waker,
            write_waker,
            timer_waker,
            shutdown_waker,
            check_waker,
            retry_waker,
            woken: Vec::new(),
            fresh: Vec::new(),
            buffer: world.buffer,
            may_read: true,
            may_write: true,
            must_flush: false,
            fault: None,
            timer: interval(world.sleep, bounds.keep_alive_interval),
            sleep: world.sleep,
            timer_purpose: TimerPurpose::Interval,
            has_received: false,
            bounds,
            check: None,
            retry: None,
            retry_after: limits::WRITE_RETRY,
            has_written: false,
            stalled: 0,
            monotonic_ms: world.monotonic_ms,
            read_ms: 0,
            shutdown: world.shutdown,
            wall_clock: world.wall_clock,
            date: DateCache::default(),
        }
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<Result<(), DriveError>> {
        self.ready.start(context.waker());
        let mut begun_ms = None;
        for _ in 0..ROUNDS {
            match self.round() {
                Ok(true) => {
                    return Poll::Ready(self.fault.map_or(Ok(()), |fault| Err(fault.into())));
                }
                Ok(false) => {}
                Err(error) => return Poll::Ready(Err(error)),
            }
            let may_read = self.may_read && !self.connection.is_output_full();
            let may_write = self.may_write && !self.connection.output().is_empty();
            let may_go_on = may_read || may_write || self.connection.can_go_on();
            if !may_go_on && self.ready.stop() {
                return Poll::Pending;
            }
            // Many small frames take long to process: yield to other tasks.
            if *begun_ms.get_or_insert(self.read_ms) < self.read_ms {
                break;
            }
        }
        context.waker().wake_by_ref();
        Poll::Pending
    }

    /// Does all pending work once. Returns whether the connection is finished.
    fn round(&mut self) -> Result<bool, DriveError> {
        if self.poll_woken()? || self.read()? {
            return Ok(true);
        }
        let mut fresh = mem::take(&mut self.fresh);
        for slot in fresh.drain(..) {
            self.work(slot);
        }
        self.fresh = fresh;
        self.return_window_credit();
        if self.connection.has_too_much_unread() {
            self.refuse_unread_bodies();
        }
        self.connection.send_pending();
        while let Some(key) = self.connection.next_with_room() {
            self.work(key.slot);
        }
        self.write()?;
        self.connection.account();
        let is_finished = self.connection.is_finished();
        if self.check.is_none() && (is_finished || self.connection.needs_checks()) {
            self.check = Some((self.sleep)(limits::CHECK_INTERVAL));
            self.check_waker.wake_by_ref();
        }
        let is_sent = self.connection.output().is_empty() && !self.must_flush;
        Ok(is_sent && is_finished && self.close())
    }

    /// Closes the stream, and returns whether that has completed or failed. The socket may still
    /// hold the end of a response.
    fn close(&mut self) -> bool {
        let mut context = Context::from_waker(&self.write_waker);
        Pin::new(&mut self.stream).poll_close(&mut context).is_ready()
    }

    /// Reads once. Returns `true` at EOF.
    fn read(&mut self) -> Result<bool, DriveError> {
        if !self.may_read || self.connection.is_output_full() || self.fault.is_some() {
            return Ok(false);
        }
        let buffer = self.buffer.clone();
        let mut buffer = buffer.borrow_mut();
        let mut context = Context::from_waker(&self.read_waker);
        match Pin::new(&mut self.stream).poll_read(&mut context, &mut buffer) {
            Poll::Pending => self.may_read = false,
            Poll::Ready(read) => match read? {
                0 => return Ok(true),
                length => {
                    self.has_received = true;
                    self.read_ms = (self.monotonic_ms)();
                    self.connection.set_time(self.read_ms);
                    self.feed(&buffer[..length]);
                }
            },
        }
        Ok(false)
    }

    fn feed(&mut self, mut input: &[u8]) {
        while !input.is_empty() {
            match self.connection.receive_frame(&mut input) {
                Ok(Some(event)) => self.event(event),
                Ok(None) => {}
                Err(fault) => {
                    self.connection.fail(fault);
                    return self.fail(fault);
                }
            }
        }
    }

    fn fail(&mut self, fault: Fault) {
        self.fault = Some(fault);
        self.drop_all(BodyError::Closed);
    }

    fn poll_woken(&mut self) -> Result<bool, DriveError> {
        let mut woken = mem::take(&mut self.woken);
        self.ready.take(&mut woken);
        // These bytes precede whatever a body yields next.
        if woken.contains(&HANDED) {
            self.send_handed()?;
        }
        let mut over = false;
        for &number in &woken {
            match number {
                READ => self.may_read = true,
                WRITE => self.may_write = true,
                TIMER => over |= self.poll_timer()?,
                SHUTDOWN => self.poll_shutdown(),
                CHECK => self.poll_check()?,
                RETRY => self.poll_retry(),
                HANDED => {}
                slot => self.work(slot - STREAMS),
            }
        }
        woken.clear();
        self.woken = woken;
        Ok(over)
    }

    fn poll_timer(&mut self) -> Result<bool, DriveError> {
        let mut context = Context::from_waker(&self.timer_waker);
        while self.timer.as_mut().poll(&mut context).is_ready() {
            let has_received = mem::take(&mut self.has_received);
            let pause = match self.timer_purpose {
                TimerPurpose::Grace => return Ok(true),
                TimerPurpose::Ping if !has_received => return Err(DriveError::Silent),
                TimerPurpose::Interval if !has_received => {
                    self.connection.ping();
                    self.timer_purpose = TimerPurpose::Ping;
                    self.bounds.keep_alive_timeout
                }
                TimerPurpose::Interval | TimerPurpose::Ping => {
                    self.timer_purpose = TimerPurpose::Interval;
                    self.bounds.keep_alive_interval
                }
            };
            self.timer = interval(self.sleep, pause);
        }
        Ok(false)
    }

    /// Runs the periodic progress check if it is due.
    fn poll_check(&mut self) -> Result<(), DriveError> {
        let mut context = Context::from_waker(&self.check_waker);
        let Some(check) = &mut self.check else { return Ok(()) };
        if check.as_mut().poll(&mut context).is_pending() {
            return Ok(());
        }
        self.check = None;
        // A finished connection that is still open is waiting for TLS or the socket to flush.
        let blocked = self.connection.is_finished()
            || !self.may_write && !self.connection.output().is_empty();
        self.stalled =
            if mem::take(&mut self.has_written) || !blocked { 0 } else { self.stalled + 1 };
        if self.stalled > limits::STALLED_CHECKS {
            let is_sent = self.connection.is_finished() && self.connection.output().is_empty();
            if is_sent || self.fault.is_some() {
                return Err(DriveError::Stalled);
            }
            if client_memory::pressure() == client_memory::Pressure::Over {
                client_memory::note_shed();
                return Err(DriveError::Stalled);
            }
        }
        if self.fault.is_some() {
            return Ok(());
        }
        match self.connection.check() {
            Ok(dropped) => {
                for key in dropped {
                    self.forget(key, BodyError::Closed);
                }
            }
            Err(fault) => self.fail(fault),
        }
        Ok(())
    }

    /// Waits for the socket to become writable.
    fn wait_to_write(&mut self) {
        self.may_write = false;
        self.retry = Some((self.sleep)(self.retry_after));
        self.retry_after = (2 * self.retry_after).min(limits::WRITE_RETRY_MAX);
        self.retry_waker.wake_by_ref();
    }

    fn poll_retry(&mut self) {
        let mut context = Context::from_waker(&self.retry_waker);
        if self.retry.as_mut().is_some_and(|retry| retry.as_mut().poll(&mut context).is_ready()) {
            self.retry = None;
            self.may_write = true;
        }
    }

    fn poll_shutdown(&mut self) {
        let mut context = Context::from_waker(&self.shutdown_waker);
        if self.timer_purpose != TimerPurpose::Grace
            && self.shutdown.as_mut().poll(&mut context).is_ready()
        {
            self.connection.leave();
            self.timer_purpose = TimerPurpose::Grace;
            self.timer = (self.sleep)(limits::SHUTDOWN_GRACE);
            self.timer_waker.wake_by_ref();
        }
    }

    fn return_window_credit(&mut self) {
        let mut list = mem::take(&mut self.consumed_list);
        self.consumed.take(&mut list);
        for (stream, bytes) in list.drain(..) {
            self.connection.consume(stream, bytes);
        }
        self.consumed_list = list;
    }

    fn write(&mut self) -> Result<(), DriveError> {
        if self.connection.output().is_empty() && !self.must_flush {
            return Ok(());
        }
        let waker = self.write_waker.clone();
        let mut context = Context::from_waker(&waker);
        while self.may_write && !self.connection.output().is_empty() {
            let output = self.connection.output();
            let mut slices = [IoSlice::new(&[]); output::PIECES];
            let count = output.fill(&mut slices);
            let stream = Pin::new(&mut self.stream);
            let written = match &slices[..count] {
                [only] => stream.poll_write(&mut context, only),
                several => stream.poll_write_vectored(&mut context, several),
            };
            match written {
                Poll::Pending => self.wait_to_write(),
                Poll::Ready(written) => match written? {
                    0 => return Err(io::Error::from(io::ErrorKind::WriteZero).into()),
                    length => {
                        output.advance(length);
                        self.must_flush = true;
                        self.has_written = true;
                        self.retry_after = limits::WRITE_RETRY;
                    }
                },
            }
        }
        if self.must_flush && self.connection.output().is_empty() {
            match Pin::new(&mut self.stream).poll_flush(&mut context) {
                Poll::Pending => self.wait_to_write(),
                Poll::Ready(flushed) => {
                    flushed?;
                    self.must_flush = false;
                }
            }
        }
        Ok(())
    }
}

/// Sleeps for `duration`, or forever if it is zero.
fn interval(
    sleep: fn(Duration) -> LocalBoxFuture<'static, ()>,
    duration: Duration,
) -> LocalBoxFuture<'static, ()> {
    if duration.is_zero() { Box::pin(std::future::pending()) } else { sleep(duration) }
}
