//! The requests of a watch stream. Those that have arrived together share one read index.

use std::collections::VecDeque;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures_util::FutureExt as _;
use mainstay_net::RequestBody;
use mainstay_net::grpc::{Messages, Status};

use crate::limits;

type Received = Result<Option<Bytes>, Status>;

pub(super) struct Requests {
    messages: Messages<RequestBody>,
    /// What had arrived before the last read index.
    ahead: VecDeque<Received>,
    /// The last request was among those.
    has_read_index: bool,
}

impl Requests {
    pub(super) fn new(body: RequestBody) -> Requests {
        Requests {
            messages: Messages::new(body, limits::MESSAGE_BYTES),
            ahead: VecDeque::new(),
            has_read_index: false,
        }
    }

    pub(super) fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Received> {
        self.has_read_index = !self.ahead.is_empty();
        self.ahead.pop_front().map_or_else(|| self.messages.poll_next(context), Poll::Ready)
    }

    /// Whether the last request arrived after the last read index. If so, the caller must obtain one.
    pub(super) fn needs_read_index(&mut self) -> bool {
        let mut bytes = 0;
        while !self.has_read_index
            && bytes < limits::WATCH_READ_AHEAD_BYTES
            && let Some(next) = self.messages.next().now_or_never()
        {
            self.ahead.push_back(next);
            let Some(Ok(Some(request))) = self.ahead.back() else { break };
            bytes += size_of::<Received>() + request.len();
        }
        !self.has_read_index
    }
}
