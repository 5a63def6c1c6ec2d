//! Adapts a body of consecutive JSON values to a body of gRPC messages.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Bytes, BytesMut};
use futures_util::future::LocalBoxFuture;
use http_body::{Body, Frame};
use mainstay_net::grpc::{Code, Status};
use mainstay_net::{BoxError, RequestBody};

use super::scan::{Extent, Scanner};
use super::shape::Shape;
use super::{request_frame, too_large};
use crate::limits;
use crate::placement::by_cost;

/// Converts each value as soon as it is complete, and buffers at most one.
pub(super) struct Requests {
    body: RequestBody,
    shape: &'static Shape,
    received: BytesMut,
    scanner: Scanner,
    ended: bool,
    /// The conversion of a large value, on another thread.
    converting: Option<LocalBoxFuture<'static, Result<Bytes, Status>>>,
}

impl Requests {
    pub(super) fn new(body: RequestBody, shape: &'static Shape) -> Requests {
        let received = BytesMut::new();
        let scanner = Scanner::default();
        Requests { body, shape, received, scanner, ended: false, converting: None }
    }

    /// Begins to convert the next buffered message, if it is complete.
    fn take(&mut self) -> Result<(), Status> {
        let whole = match self.scanner.extent(&self.received) {
            Extent::Nothing => return Ok(()),
            Extent::Unfinished if !self.ended => {
                let too_much = self.received.len() > limits::GATEWAY_BYTES;
                return if too_much { Err(too_large(limits::GATEWAY_BYTES)) } else { Ok(()) };
            }
            // The decoder reports the truncation.
            Extent::Unfinished => 0..self.received.len(),
            Extent::Whole { start, end } => start..end,
        };
        self.scanner = Scanner::default();
        let text = self.received.split_to(whole.end);
        let shape = self.shape;
        let convert = move || request_frame(&text[whole.clone()], shape);
        self.converting = Some(Box::pin(async { by_cost(convert).await? }));
        Ok(())
    }
}

impl Body for Requests {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let this = self.get_mut();
        loop {
            if let Some(converting) = &mut this.converting {
                let message = ready!(converting.as_mut().poll(context));
                this.converting = None;
                return Poll::Ready(Some(message.map(Frame::data).map_err(Into::into)));
            }
            match this.take() {
                Ok(()) if this.converting.is_some() => continue,
                Ok(()) if this.ended => return Poll::Ready(None),
                Ok(()) => {}
                Err(status) => return Poll::Ready(Some(Err(status.into()))),
            }
            match ready!(Pin::new(&mut this.body).poll_frame(context)) {
                None => this.ended = true,
                Some(Ok(frame)) => {
                    if let Ok(data) = frame.into_data() {
                        this.received.extend_from_slice(&data);
                    }
                }
                Some(Err(error)) => {
                    let message = format!("the request was interrupted: {error}");
                    let status = Status::new(Code::Canceled, message);
                    return Poll::Ready(Some(Err(status.into())));
                }
            }
        }
    }
}
