//! Submits requests to the replica and hands their responses to the tasks that wait.

use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Poll, Waker};

use bytes::Bytes;
use mainstay_runtime::timer::monotonic_us;
use mainstay_runtime::timing::{self, Stage};

use super::CoreState;
use crate::auth_version::AuthVersion;
use crate::error::StoreError;
use crate::message::{Outcome, Request, RequestId, Response};
use crate::replica::{is_repeatable, may_write};

/// A pending request, or one whose response has not been collected.
#[derive(Default)]
pub(super) struct Slot {
    outcome: Option<Outcome>,
    waker: Option<Waker>,
}

impl CoreState {
    /// Submits a request to the replica and waits for the response.
    pub(in crate::driver) fn submit(
        self: &Rc<Self>,
        request: Request,
    ) -> impl Future<Output = Outcome> {
        self.submit_authorized(request, None)
    }

    /// Like [`submit`](Self::submit), with the version of the users and roles that have allowed the request.
    pub(in crate::driver) async fn submit_authorized(
        self: &Rc<Self>,
        request: Request,
        auth: Option<AuthVersion>,
    ) -> Outcome {
        let may_write = may_write(&request);
        let is_range = matches!(request, Request::Range(_));
        // If this member loses the leadership, the copy goes to the next leader. A range needs no leader of its own.
        let is_repeated = self.shared.is_clustered() && !is_range && is_repeatable(&request);
        let copy = is_repeated.then(|| Box::new(request.clone()));
        let request_id = self.next_request_id.get();
        self.next_request_id.set(request_id + 1);
        self.slots.borrow_mut().insert(request_id, Slot::default());
        let _forget = ForgetSlot { core: self, request_id };
        let now_us = monotonic_us();
        let _stage =
            timing::enter_at(if may_write { Stage::Commit } else { Stage::Store }, || now_us);
        let read_round = self.drive(|replica, out| {
            replica.authorized_request(request_id, request, auth, now_us / 1000, out);
            replica.read_round_of(request_id)
        });
        read_round.into_iter().for_each(|round| self.time_read_round(round));
        if is_range {
            self.run_read_of(request_id);
        }
        let outcome = poll_fn(|context| {
            let mut slots = self.slots.borrow_mut();
            let slot = slots.get_mut(&request_id).expect("forgotten only when this is done");
            if slot.outcome.is_none() {
                slot.waker = Some(context.waker().clone());
            }
            slot.outcome.take().map_or(Poll::Pending, Poll::Ready)
        });
        match (outcome.await, copy) {
            // Each repetition follows another change of leader.
            (Err(StoreError::LeaderChanged), Some(copy)) => {
                Box::pin(self.submit_authorized(*copy, auth)).await
            }
            // etcd's clients take "leader changed" as proof that nothing was written.
            (Err(StoreError::LeaderChanged), None) if may_write => Err(StoreError::TimedOut),
            (outcome, _) => outcome,
        }
    }

    /// Reads the document that an API server stored under `name`.
    pub(in crate::driver) async fn document(self: &Rc<Self>, name: Bytes) -> Option<Bytes> {
        match self.submit(Request::Document { name }).await {
            Ok(Response::Document(content)) => content,
            other => unreachable!("not a document: {other:?}"),
        }
    }

    pub(super) fn complete(&self, request_id: RequestId, outcome: Outcome) {
        // A cancelled request has no slot.
        if let Some(slot) = self.slots.borrow_mut().get_mut(&request_id) {
            slot.outcome = Some(outcome);
            if let Some(waker) = slot.waker.take() {
                waker.wake();
            }
        }
    }
}

struct ForgetSlot<'a> {
    core: &'a CoreState,
    request_id: RequestId,
}

impl Drop for ForgetSlot<'_> {
    fn drop(&mut self) {
        let slot = self.core.slots.borrow_mut().remove(&self.request_id);
        if slot.is_some_and(|slot| slot.waker.is_some()) {
            self.core.replica.borrow_mut().forget(self.request_id);
        }
    }
}
