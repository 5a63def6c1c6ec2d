//! Runs the conversions of large messages on another thread, within the limits of their request.
//!
//! prost cannot be interrupted while it encodes. So a protobuf message is placed by its size, on which
//! alone its cost depends.

use std::pin::pin;

use bytes::{Buf, Bytes};
use mainstay_net::grpc::{Code, Status};
use mainstay_net::request;
use mainstay_request::{Section, Stop};
use mainstay_runtime::thread;

/// Runs `work` at once, unless its message `is_large`.
pub(crate) async fn by_size<T: Send + 'static>(
    is_large: bool,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Status> {
    // Boxed to keep the future of a small request small.
    if is_large { Box::pin(limited(thread::offload(work))).await } else { Ok(work()) }
}

/// Runs `work` at once, and again on another thread if it takes long. It has its own share of memory,
/// since a stream converts any number of messages.
pub(crate) async fn by_cost<T: Send + 'static>(
    work: impl Fn() -> T + Send + 'static,
) -> Result<T, Status> {
    request::RequestScope::current().part().run(pin!(limited(thread::compute(work)))).await
}

async fn limited<T>(work: impl Future<Output = T>) -> Result<T, Status> {
    Section::LIMITED.run(pin!(work)).await.map_err(stopped)
}

/// The error of a call that was stopped.
pub(crate) fn stopped(stop: Stop) -> Status {
    let code = match stop {
        Stop::Deadline => Code::DeadlineExceeded,
        Stop::Abandoned => Code::Canceled,
        _ => Code::ResourceExhausted,
    };
    Status::new(code, request::report(stop))
}

/// The error of a call that was stopped after it had succeeded. The client must not take it for a refusal.
pub(crate) fn after_success(status: Status) -> Status {
    Status::new(
        Code::Unknown,
        format!("the request succeeded, but has no response: {}", status.message),
    )
}

/// A message whose decoding takes steps. Two bytes of an operation become some hundred in memory.
pub(crate) struct Stepped(pub(crate) Bytes);

impl Buf for Stepped {
    #[inline]
    fn remaining(&self) -> usize {
        self.0.len()
    }

    #[inline]
    fn chunk(&self) -> &[u8] {
        &self.0
    }

    #[inline]
    fn advance(&mut self, count: usize) {
        mainstay_request::step();
        self.0.advance(count);
    }

    fn copy_to_bytes(&mut self, count: usize) -> Bytes {
        self.0.split_to(count)
    }
}
