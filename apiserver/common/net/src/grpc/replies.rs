//! Reads a gRPC response.

use http::{HeaderMap, Response};

use super::frame::Messages;
use super::status::{Code, Status};
use crate::BoxedBody;

/// The messages and final status of a response.
pub struct Replies {
    head: HeaderMap,
    messages: Messages<BoxedBody>,
}

impl Replies {
    /// Reads `response`. Its messages are limited only by the four-byte length field.
    pub fn new(response: Response<BoxedBody>) -> Replies {
        Replies::with_limit(response, u32::MAX as usize)
    }

    pub(crate) fn with_limit(response: Response<BoxedBody>, message_bytes: usize) -> Replies {
        let (head, body) = response.into_parts();
        Replies { head: head.headers, messages: Messages::new(body, message_bytes) }
    }

    /// The next message. At the end, returns `None` if the call succeeded and its status if it
    /// failed.
    pub async fn next(&mut self) -> Result<Option<bytes::Bytes>, Status> {
        if let Some(message) = self.messages.next().await? {
            return Ok(Some(message));
        }
        let headers = self.messages.trailers().unwrap_or(&self.head);
        match Status::read_from(headers) {
            None => Err(Status::new(Code::Internal, "the call ended without a status")),
            Some(Status { code: Code::Ok, .. }) => Ok(None),
            Some(status) => Err(status),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use bytes::Bytes;
    use futures_util::{FutureExt, stream as streams};

    use super::*;
    use crate::grpc::{frame, refuse, stream};

    #[test]
    fn responses_are_read_back() {
        let denied = || Status::new(Code::PermissionDenied, "100% n\u{e9}");
        let whole = |text: &'static str| frame(text.as_bytes());
        for (response, messages, end) in [
            (stream(streams::iter([Ok(whole("a")), Ok(whole(""))])), 2, Ok(None)),
            (stream(streams::iter([Ok(whole("a")), Err(denied())])), 1, Err(denied())),
            (refuse(&denied()), 0, Err(denied())),
            (
                Response::new(BoxedBody::empty()),
                0,
                Err(Status::new(Code::Internal, "the call ended without a status")),
            ),
        ] {
            let mut replies = Replies::new(response);
            let mut next = || replies.next().now_or_never().expect("nothing to wait for");
            for _ in 0..messages {
                assert_matches!(next(), Ok(Some(_)));
            }
            assert_eq!(next(), end as Result<Option<Bytes>, Status>);
        }
    }
}
