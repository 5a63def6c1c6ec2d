//! The LeaseKeepAlive stream. A client renews all its leases on one, so the renewals that have arrived run
//! together and share their round trips. The responses keep their order.

use std::cell::Cell;
use std::future::{poll_fn, ready};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll};

use bytes::Bytes;
use futures_util::future::{Either, LocalBoxFuture, select};
use futures_util::stream::{self, FuturesOrdered, StreamExt as _};
use http::Response;
use mainstay_net::grpc::{self, Code, Messages, Status};
use mainstay_net::{BoxedBody, RequestBody};
use mainstay_proto::lease::LeaseKeepAliveRequest;
use mainstay_runtime::context::ServerLocal;

use super::{Caller, EtcdServer, errors, lease, limits};
use crate::metrics::CallGuard;

const RESPONSES_PER_FRAME: usize = 64;

/// Each renewal is authorized, and as in etcd a refusal ends the stream.
pub(super) async fn serve(
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    body: RequestBody,
    call: CallGuard,
) -> Response<BoxedBody> {
    let renewals = Renewals {
        server: server.clone(),
        caller: caller.clone(),
        requests: Some(Messages::new(body, limits::MESSAGE_BYTES)),
        running: FuturesOrdered::new(),
        of_connection: caller.connection().remembered(RenewalCount::default),
        of_member: OF_MEMBER.get(),
    };
    let messages = stream::unfold(Some((renewals, call)), |state| async {
        let (mut renewals, call) = state?;
        match renewals.next(&call).await {
            Some(Ok(response)) => {
                call.sent(response.len());
                Some((Ok(response), Some((renewals, call))))
            }
            Some(Err(status)) => {
                call.end(status.code);
                Some((Err(status), None))
            }
            None => {
                call.end(Code::Ok);
                None
            }
        }
    });
    server
        .forwarded_stream(
            &caller,
            messages.ready_chunks(RESPONSES_PER_FRAME).map(joined).flat_map(stream::iter),
        )
        .await
}

/// Puts responses into one frame, because some clients take many small ones for a flood. An error is the last.
fn joined(
    mut responses: Vec<Result<Bytes, Status>>,
) -> impl Iterator<Item = Result<Bytes, Status>> {
    let error = responses.pop_if(|last| last.is_err());
    let frame = Vec::from_iter(responses.into_iter().flatten()).concat();
    (!frame.is_empty()).then(|| Ok(frame.into())).into_iter().chain(error)
}

/// The renewals of a connection whose responses have not been sent.
#[derive(Default)]
struct RenewalCount(Cell<usize>);

/// The same for all connections.
static OF_MEMBER: ServerLocal<AtomicUsize> = ServerLocal::new(AtomicUsize::default);

type Renewal = LocalBoxFuture<'static, Result<Bytes, Status>>;

struct Renewals {
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    /// `None` after their end or an error.
    requests: Option<Messages<RequestBody>>,
    running: FuturesOrdered<Renewal>,
    of_connection: Rc<RenewalCount>,
    of_member: Arc<AtomicUsize>,
}

impl Renewals {
    async fn next(&mut self, call: &CallGuard) -> Option<Result<Bytes, Status>> {
        let server = self.server.clone();
        match select(
            poll_fn(|context| self.poll_next(context, call)),
            pin!(server.shutdown.requested()),
        )
        .await
        {
            Either::Left((response, _)) => response,
            Either::Right(_) => Some(Err(errors::STOPPED.into())),
        }
    }

    fn poll_next(
        &mut self,
        context: &mut Context<'_>,
        call: &CallGuard,
    ) -> Poll<Option<Result<Bytes, Status>>> {
        while self.has_room()
            && let Some(requests) = &mut self.requests
            && let Poll::Ready(received) = requests.poll_next(context)
        {
            let decode = |bytes: Bytes| {
                call.received(bytes.len());
                grpc::decode(bytes)
            };
            match received.and_then(|bytes| bytes.map(decode).transpose()) {
                Ok(Some(LeaseKeepAliveRequest { id })) => self.push(self.renew(id)),
                Ok(None) => self.requests = None,
                Err(status) => {
                    self.requests = None;
                    self.push(Box::pin(ready(Err(status))));
                }
            }
        }
        if self.running.is_empty() && self.requests.is_some() {
            return Poll::Pending;
        }
        let response = std::task::ready!(self.running.poll_next_unpin(context));
        Poll::Ready(response.inspect(|_| self.count_ended(1)))
    }

    fn has_room(&self) -> bool {
        let of_member = self.of_member.load(Ordering::Relaxed);
        has_room(self.running.len(), self.of_connection.0.get(), of_member)
    }

    fn count_ended(&self, renewals: usize) {
        self.of_connection.0.update(|count| count - renewals);
        self.of_member.fetch_sub(renewals, Ordering::Relaxed);
    }

    fn push(&mut self, renewal: Renewal) {
        self.of_connection.0.update(|count| count + 1);
        self.of_member.fetch_add(1, Ordering::Relaxed);
        self.running.push_back(renewal);
    }

    fn renew(&self, id: i64) -> Renewal {
        let server = self.server.clone();
        let caller = self.caller.clone();
        Box::pin(async move {
            let request = || LeaseKeepAliveRequest { id };
            let renewing =
                server.serve_authorized(&caller, request(), async || Ok(request()), lease::renew);
            Ok(grpc::encode(&renewing.await?))
        })
    }
}

impl Drop for Renewals {
    fn drop(&mut self) {
        self.count_ended(self.running.len());
    }
}

/// Whether a stream may start a renewal while so many are in progress.
fn has_room(of_stream: usize, of_connection: usize, of_member: usize) -> bool {
    let is_busy = of_member >= limits::RENEWALS_PER_MEMBER / 2;
    let is_full = of_member >= limits::RENEWALS_PER_MEMBER
        || of_connection >= limits::RENEWALS_PER_CONNECTION
        || (is_busy && of_stream >= limits::RENEWALS_PER_BUSY_STREAM);
    of_stream == 0 || !is_full
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_streams_all_advance_and_leave_room_for_writes() {
        let mut of_member = 0;
        for _ in 0..5000 {
            let started = (0..2000).take_while(|own| has_room(*own, *own, of_member + own)).count();
            assert!(started > 0);
            of_member += started;
        }
        assert!(of_member < mainstay_engine::limits::FORWARDED_REQUESTS, "{of_member}");
    }
}
