//! Where the leader admits a request, or makes it wait.
//!
//! A request is admitted on the core that received it, and is in progress until its response. If this member
//! does not lead or has paused, it waits on core 0 instead, where it has had no effect. From there it goes
//! to the leader, or back to its core.
//!
//! The leader pauses, and waits for the requests in progress, before it does one of two things:
//!
//! * It changes the [`AuthVersion`]. Every write that the old one allowed is then before the change in the log.
//! * It gives up the leadership. No request is then left with an unknown outcome.
//!
//! Renewals and other questions about leases never wait. They can be repeated, and leases expire meanwhile.

use bytes::Bytes;

use super::dispatch::is_about_leases;
use super::{Outbox, Output, Replica, StoreController, reply};
use crate::auth_version::{AUTH_DOCUMENT, AuthVersion};
use crate::error::StoreError;
use crate::leader_gate::{GateState, PauseKind};
use crate::message::{ByRequestId, Message, Request, RequestId};
use crate::shared::Shared;

/// No job has this number, so the message only makes core 0 look at the requests in progress again.
const WAKE_UP: Message = Message::Installed { job: 0 };

/// One core's requests that need the leader and have no response yet.
#[derive(Debug, Default)]
pub(super) struct OpenRequests {
    states: ByRequestId<GateState>,
    /// By kind.
    in_progress: [usize; 2],
}

impl OpenRequests {
    pub(super) fn insert(
        &mut self,
        request_id: RequestId,
        request: &Request,
        auth: Option<AuthVersion>,
    ) {
        if auth.is_some() && needs_leader(request) {
            self.states.insert(request_id, GateState { auth, admitted_in: None });
        }
    }

    /// Drops a request that was cancelled before its admission.
    pub(super) fn forget(&mut self, request_id: RequestId) {
        let state = self.states.remove(&request_id);
        assert!(state.is_none_or(|state| state.admitted_in.is_none()), "it is in progress");
    }
}

pub(super) enum Verdict {
    Admitted,
    /// It must be sent to core 0.
    Waits,
    /// It has its response.
    Refused,
}

fn needs_leader(request: &Request) -> bool {
    use Request::{ClusterStatus, Confirm, Document, HashKv, Members, Range, SnapshotSlice, Usage};
    !matches!(
        request,
        Range(_)
            | HashKv { .. }
            | Usage { .. }
            | Document { .. }
            | SnapshotSlice(_)
            | Confirm
            | Members { .. }
            | ClusterStatus
    )
}

/// The new content, if the request writes the document of users and roles.
fn auth_content(request: &Request) -> Option<&Bytes> {
    match request {
        Request::PutDocument { name, content, .. } if name == AUTH_DOCUMENT => Some(content),
        _ => None,
    }
}

/// Such a request would wait for itself if it counted as in progress, so core 0 admits it.
fn may_pause_others(request: &Request) -> bool {
    auth_content(request).is_some()
        || matches!(request, Request::MoveLeader { .. } | Request::ChangeMember(_))
}

impl Replica {
    pub(super) fn admit(&mut self, request_id: RequestId, out: &mut Output) -> Verdict {
        if !self.leads() {
            return Verdict::Waits;
        }
        let state = self.open.states.entry(request_id).or_default();
        let gate = self.shared.leader_gate();
        assert!(state.admitted_in.replace(self.epoch).is_none(), "it is admitted once in an epoch");
        let kind = state.kind();
        self.open.in_progress[kind as usize] += 1;
        if self.open.in_progress[kind as usize] == 1 {
            gate.set_in_progress(self.core, kind, true);
        }
        if gate.is_paused(kind) {
            state.admitted_in = None;
            self.count_end(kind, out);
            Verdict::Waits
        } else if gate.is_stale(state.auth) {
            self.respond(request_id, Err(StoreError::AuthChanged), out);
            Verdict::Refused
        } else {
            Verdict::Admitted
        }
    }

    /// Admits a request that core 0 serves if that is possible now, and sends it there.
    pub(super) fn admit_and_forward(
        &mut self,
        request_id: RequestId,
        request: Request,
        out: &mut Output,
    ) {
        let is_admitted_here =
            needs_leader(&request) && !may_pause_others(&request) && !is_about_leases(&request);
        if !(is_admitted_here && matches!(self.admit(request_id, out), Verdict::Refused)) {
            self.forward(request_id, request, out);
        }
    }

    pub(super) fn forward(&mut self, request_id: RequestId, request: Request, out: &mut Output) {
        if let Some(state) = self.open.states.get(&request_id) {
            self.shared.leader_gate().send_state(self.core, request_id, *state);
        }
        self.send(0, Message::Forward { request_id, request }, out);
    }

    /// Stops counting the request as in progress.
    pub(super) fn close_request(&mut self, request_id: RequestId, out: &mut Output) {
        if let Some(state) = self.open.states.remove(&request_id)
            && state.admitted_in.is_some()
        {
            self.count_end(state.kind(), out);
        }
    }

    fn count_end(&mut self, kind: PauseKind, out: &mut Output) {
        self.open.in_progress[kind as usize] -= 1;
        if self.open.in_progress[kind as usize] == 0 {
            self.shared.leader_gate().set_in_progress(self.core, kind, false);
            if self.shared.leader_gate().is_paused(kind) {
                self.send(0, WAKE_UP, out);
                out.resume |= self.core == 0;
            }
        }
    }

    /// Nothing is in progress after a loss of leadership: each request fails, or is admitted again.
    pub(super) fn revoke_admissions(&mut self) {
        self.open.states.values_mut().for_each(|state| state.admitted_in = None);
        self.open.in_progress = [0; 2];
        for kind in PauseKind::ALL {
            self.shared.leader_gate().set_in_progress(self.core, kind, false);
        }
    }

    /// On core 0: pauses or resumes, and lets the waiting requests go on. Returns whether any did.
    pub(super) fn release_waiting(&mut self, now_ms: u64, out: &mut Output) -> bool {
        let leads = self.leads();
        let mut has_released = false;
        loop {
            let controller = self.controller.as_mut().expect("only core 0 has the queue");
            if !controller.update_pause(&self.shared) || !leads {
                return has_released;
            }
            let Some(waiting) = controller.cluster.forwarding.take_waiting() else {
                return has_released;
            };
            has_released = true;
            let requester = waiting.requester;
            let outbox = &mut Outbox { own: &mut self.own, out };
            if self.shared.leader_gate().is_stale(waiting.auth) {
                reply(requester, Err(StoreError::AuthChanged), outbox);
            } else if may_pause_others(&waiting.request) {
                controller.decide_waiting(waiting, now_ms, &self.shared, outbox);
            } else if requester.core == 0 {
                self.begin_request(requester.local_id(), waiting.request, out);
            } else {
                outbox.send(
                    requester.core,
                    Message::Forward { request_id: requester.local_id(), request: waiting.request },
                );
            }
        }
    }
}

impl StoreController {
    /// Publishes which requests must wait. Returns whether the first waiting one may go on.
    fn update_pause(&self, shared: &Shared) -> bool {
        let gate = shared.leader_gate();
        let is_new = |content| AuthVersion::of(Some(content)) != gate.auth_version();
        if self.is_clustered() && (self.leading_term().is_none() || self.is_giving_up_leadership())
        {
            gate.pause(&PauseKind::ALL);
            false
        } else if self
            .ordered_documents
            .get(AUTH_DOCUMENT)
            .is_some_and(|(content, _)| is_new(content))
        {
            gate.pause(&[PauseKind::Versioned]);
            false
        } else if self.cluster.forwarding.first_waiting().and_then(auth_content).is_some_and(is_new)
        {
            gate.pause(&[PauseKind::Versioned]);
            gate.is_drained(PauseKind::Versioned)
        } else {
            gate.pause(&[]);
            true
        }
    }

    /// Pauses all requests. Returns whether a loss of leadership would fail none, also none whose response
    /// a follower holds until its commit.
    pub(super) fn drain(&self, shared: &Shared) -> bool {
        shared.leader_gate().pause(&PauseKind::ALL);
        PauseKind::ALL.into_iter().all(|kind| shared.leader_gate().is_drained(kind))
            && shared.committed_revision() >= shared.taken_revision()
            && self.pending.is_empty()
    }
}
