//! Asks other members for the hash of their keys, and responds to them, on core 0.
//!
//! These requests go to one member and are served from its own state, so they bypass the
//! forwarding of requests to the leader.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use futures_channel::oneshot;
use mainstay_runtime::local::Flag;
use mainstay_runtime::timer::timeout;
use mainstay_runtime::{random, spawn_local};

use super::{CoreState, Envelope};
use crate::error::StoreError;
use crate::limits::{PEER_HASH_TIMEOUT, PEER_HASHES};
use crate::message::{Outcome, Request, Response};
use crate::peer::PeerMessage;
use crate::record::Revision;
use crate::request::HashKv;

/// Set in the numbers of these requests. Those of forwarded ones start below 2^63.
const NUMBER_TAG: u64 = 0b11 << 62;

#[derive(Default)]
pub(super) struct PeerHashes {
    /// This member's requests, by number.
    pending: RefCell<BTreeMap<u64, Rc<PendingHash>>>,
    /// The hashes that are being computed for other members.
    computing: Cell<usize>,
}

/// Another core's request to core 0 for the hash of member `id`.
pub(in crate::driver) struct HashRequest {
    id: u64,
    revision: Revision,
    reply: oneshot::Sender<Result<HashKv, StoreError>>,
}

#[derive(Default)]
struct PendingHash {
    outcome: RefCell<Option<Outcome>>,
    has_outcome: Flag,
}

impl CoreState {
    /// The hash of member `id` at `revision`. Any core may ask.
    pub(in crate::driver) async fn peer_hash(
        &self,
        id: u64,
        revision: Revision,
    ) -> Result<HashKv, StoreError> {
        if self.number == 0 {
            return self.request_hash(id, revision).await;
        }
        let (reply, hash) = oneshot::channel();
        self.mesh.send_quietly(0, Envelope::PeerHash(HashRequest { id, revision, reply }));
        self.mesh.wake(0);
        hash.await.unwrap_or(Err(StoreError::Stopped))
    }

    pub(super) async fn relay_hash_request(self: Rc<Self>, request: HashRequest) {
        let HashRequest { id, revision, reply } = request;
        let _nobody_waits = reply.send(self.request_hash(id, revision).await);
    }

    async fn request_hash(&self, id: u64, revision: Revision) -> Result<HashKv, StoreError> {
        // Random, so that a response to an earlier process cannot match.
        let number = NUMBER_TAG | random().map_err(|_| StoreError::TooManyRequests)?;
        let pending = Rc::new(PendingHash::default());
        self.peer_hashes.pending.borrow_mut().insert(number, Rc::clone(&pending));
        let request = PeerMessage::Request { number, request: Request::HashKv { revision } };
        self.send_to_peers(vec![(id, request)]);
        timeout(PEER_HASH_TIMEOUT, pending.has_outcome.wait()).await;
        self.peer_hashes.pending.borrow_mut().remove(&number);
        match pending.outcome.take() {
            Some(Ok(Response::HashKv(hash))) => Ok(hash),
            Some(Err(error)) => Err(error),
            Some(Ok(_)) | None => Err(StoreError::TimedOut),
        }
    }

    /// Handles a message of member `from` if it is about a hash. Returns whether it was.
    pub(in crate::driver) fn take_hash_message(
        self: &Rc<Self>,
        from: u64,
        message: &PeerMessage,
    ) -> bool {
        match *message {
            PeerMessage::Request { number, request: Request::HashKv { revision } } => {
                spawn_local(Rc::clone(self).respond_with_hash(from, number, revision));
            }
            PeerMessage::Answer { number, ref outcome, .. } if number >= NUMBER_TAG => {
                if let Some(pending) = self.peer_hashes.pending.borrow_mut().remove(&number) {
                    pending.outcome.replace(Some(outcome.clone()));
                    pending.has_outcome.raise();
                }
            }
            _ => return false,
        }
        true
    }

    async fn respond_with_hash(self: Rc<Self>, to: u64, number: u64, revision: Revision) {
        let computing = &self.peer_hashes.computing;
        let outcome = if computing.get() < PEER_HASHES {
            computing.set(computing.get() + 1);
            let outcome = self.submit(Request::HashKv { revision }).await;
            computing.set(computing.get() - 1);
            outcome
        } else {
            Err(StoreError::TooManyRequests)
        };
        self.send_to_peers(vec![(to, PeerMessage::Answer { number, outcome, index: 0 })]);
    }
}
