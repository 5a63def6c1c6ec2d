//! What the cores share so that the leader can pause new requests, and wait for those in progress.
//! `replica/leader_gate.rs` uses it.
//!
//! A core first publishes that it has a request, and then looks for a pause. Core 0 first publishes the
//! pause, and then looks for requests. Both are sequentially consistent, so one of them sees the other.

use std::collections::VecDeque;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Mutex, PoisonError};

use crate::auth_version::AuthVersion;
use crate::message::{LeadershipEpoch, RequestId};

/// Requests that are paused together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PauseKind {
    /// They carry an [`AuthVersion`].
    Versioned,
    Other,
}

impl PauseKind {
    pub(crate) const ALL: [PauseKind; 2] = [PauseKind::Versioned, PauseKind::Other];
}

/// What a request's core knows of it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct GateState {
    pub(crate) auth: Option<AuthVersion>,
    /// The leadership epoch in which it was admitted.
    pub(crate) admitted_in: Option<LeadershipEpoch>,
}

impl GateState {
    pub(crate) fn kind(self) -> PauseKind {
        if self.auth.is_some() { PauseKind::Versioned } else { PauseKind::Other }
    }
}

#[derive(Debug)]
pub(crate) struct LeaderGate {
    /// By kind.
    is_paused: [AtomicBool; 2],
    auth: AtomicU64,
    cores: Vec<CoreRequests>,
}

/// Aligned so that cores do not share cache lines.
#[derive(Debug, Default)]
#[repr(align(128))]
struct CoreRequests {
    /// By kind: whether an admitted request has no response yet.
    in_progress: [AtomicBool; 2],
    /// The states of the requests in this core's `Forward` messages, in their order. That message is
    /// public, and cannot gain a field.
    forwarded: Mutex<VecDeque<(RequestId, GateState)>>,
}

impl LeaderGate {
    pub(crate) fn new(cores: usize) -> LeaderGate {
        let cores = (0..cores).map(|_| CoreRequests::default()).collect();
        LeaderGate { is_paused: Default::default(), auth: AtomicU64::new(0), cores }
    }

    pub(crate) fn auth_version(&self) -> AuthVersion {
        AuthVersion(self.auth.load(SeqCst))
    }

    pub(crate) fn set_auth_version(&self, version: AuthVersion) {
        self.auth.store(version.0, SeqCst);
    }

    /// Whether a request was authorized by other users and roles than the committed ones.
    pub(crate) fn is_stale(&self, auth: Option<AuthVersion>) -> bool {
        auth.is_some_and(|auth| auth.forwarded() != self.auth_version().forwarded())
    }

    pub(crate) fn is_paused(&self, kind: PauseKind) -> bool {
        self.is_paused[kind as usize].load(SeqCst)
    }

    /// Pauses these classes, and resumes the others.
    pub(crate) fn pause(&self, classes: &[PauseKind]) {
        for kind in PauseKind::ALL {
            // An unchanged flag stays in the readers' caches.
            if self.is_paused(kind) != classes.contains(&kind) {
                self.is_paused[kind as usize].store(classes.contains(&kind), SeqCst);
            }
        }
    }

    pub(crate) fn set_in_progress(&self, core: usize, kind: PauseKind, has_requests: bool) {
        self.cores[core].in_progress[kind as usize].store(has_requests, SeqCst);
    }

    /// Whether the kind is paused, and all its admitted requests have their responses.
    pub(crate) fn is_drained(&self, kind: PauseKind) -> bool {
        self.is_paused(kind)
            && !self.cores.iter().any(|core| core.in_progress[kind as usize].load(SeqCst))
    }

    /// Must precede the request's `Forward` message.
    pub(crate) fn send_state(&self, core: usize, request_id: RequestId, state: GateState) {
        let mut forwarded =
            self.cores[core].forwarded.lock().unwrap_or_else(PoisonError::into_inner);
        forwarded.push_back((request_id, state));
    }

    pub(crate) fn receive_state(&self, core: usize, request_id: RequestId) -> GateState {
        let mut forwarded =
            self.cores[core].forwarded.lock().unwrap_or_else(PoisonError::into_inner);
        forwarded.pop_front_if(|(id, _)| *id == request_id).unwrap_or_default().1
    }
}
