//! Connections after a protocol upgrade, and proxying between them.

use std::cell::RefCell;
use std::future::Future;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll};
use std::{fmt, io};

use bytes::{Buf, Bytes};
use futures_util::future::{join, select};
use futures_util::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use mainstay_runtime::timer;

use super::limits;

/// A bidirectional byte stream.
pub trait Duplex: AsyncRead + AsyncWrite + Unpin {}

impl<S: AsyncRead + AsyncWrite + Unpin> Duplex for S {}

/// A connection over any transport.
pub type RawStream = Box<dyn Duplex>;

/// The handler of an upgraded connection.
type Next = Box<dyn FnOnce(RawStream) -> Pin<Box<dyn Future<Output = ()>>>>;

/// Lets a request handler take over the connection after its 101 response is sent. HTTP/1.1 only,
/// because HTTP/2 has no upgrades.
#[derive(Clone, Default)]
pub struct Takeover(Rc<RefCell<Option<Next>>>);

impl fmt::Debug for Takeover {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Takeover").finish_non_exhaustive()
    }
}

impl Takeover {
    /// Passes the connection to `next` if the response is 101.
    pub fn set<F>(&self, next: impl FnOnce(RawStream) -> F + 'static)
    where
        F: Future<Output = ()> + 'static,
    {
        *self.0.borrow_mut() = Some(Box::new(move |stream| Box::pin(next(stream))));
    }

    pub(super) fn take(&self) -> Option<Next> {
        self.0.borrow_mut().take()
    }
}

/// Copies bytes in both directions until either connection ends, then closes both.
pub async fn pass_on(one: RawStream, other: RawStream) {
    let (mut from_one, mut to_one) = one.split();
    let (mut from_other, mut to_other) = other.split();
    {
        let there = pin!(copy(&mut from_one, &mut to_other));
        let back = pin!(copy(&mut from_other, &mut to_one));
        // As in kube-apiserver, the end of one direction ends both.
        select(there, back).await;
    }
    let closing = join(to_one.close(), to_other.close());
    let _closed = timer::wait_timeout(limits::LINGER, closing).await;
}

async fn copy(
    from: &mut (impl AsyncRead + Unpin),
    to: &mut (impl AsyncWrite + Unpin),
) -> io::Result<()> {
    let mut buffer = vec![0; limits::PASSED_BYTES];
    loop {
        let length = from.read(&mut buffer).await?;
        if length == 0 {
            return Ok(());
        }
        to.write_all(&buffer[..length]).await?;
        to.flush().await?;
    }
}

/// A stream preceded by bytes that were already read from it.
pub(super) struct Prefixed<S> {
    first: Bytes,
    stream: S,
}

impl<S> Prefixed<S> {
    pub(super) fn new(first: Bytes, stream: S) -> Prefixed<S> {
        Prefixed { first, stream }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Prefixed<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        if self.first.is_empty() {
            return Pin::new(&mut self.stream).poll_read(context, buffer);
        }
        let length = self.first.len().min(buffer.len());
        self.first.copy_to_slice(&mut buffer[..length]);
        Poll::Ready(Ok(length))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Prefixed<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, buffer)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_close(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_close(context)
    }
}
