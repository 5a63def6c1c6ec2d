//! Runs a request under the users and roles that hold at its place in the log.
//!
//! A member authorizes by what it has applied, which may be old. So a write carries that version to the
//! leader, and a read is checked again when its read index has been applied.

use std::ops::Deref;
use std::rc::Rc;

use mainstay_engine::Store;
use mainstay_net::grpc::Status;

use super::{Caller, Guarded};
use crate::{EtcdServer, errors, limits};

/// The server, as an authorized request uses it.
pub(crate) struct Authorized {
    pub(crate) server: Rc<EtcdServer>,
    /// Hides the server's own. Its requests fail if the users and roles have changed.
    pub(crate) store: Store,
}

impl Authorized {
    /// For the steps that complete or undo a request's first write, and for a renewal after a read index.
    pub(crate) fn unconditionally(server: &Rc<EtcdServer>) -> Authorized {
        Authorized { server: server.clone(), store: server.store.clone() }
    }
}

impl Deref for Authorized {
    type Target = EtcdServer;

    fn deref(&self) -> &EtcdServer {
        &self.server
    }
}

impl EtcdServer {
    /// Authorizes and handles a request. If the users and roles were not current, it starts over with a
    /// copy from `again`.
    pub(crate) async fn serve_authorized<Q: Guarded, A, F: Future<Output = Result<A, Status>>>(
        self: &Rc<Self>,
        caller: &Rc<Caller>,
        mut request: Q,
        again: impl AsyncFn() -> Result<Q, Status>,
        handle: impl Fn(Authorized, Q) -> F,
    ) -> Result<A, Status> {
        if request.needs_read_index() {
            self.auth.catch_up().await?;
        }
        for attempt in 0..limits::AUTHORIZATION_ATTEMPTS {
            let (version, permit) = self.auth.admit(caller, &request).await?;
            let authorized = if Q::IS_RENEWAL && attempt > 0 {
                Authorized::unconditionally(self)
            } else {
                Authorized { server: self.clone(), store: self.store.authorized_by(version) }
            };
            let is_read = request.is_read();
            let outcome = match &permit {
                Some(permit) if Q::WAITS => {
                    Box::pin(self.auth.while_permitted(permit, handle(authorized, request))).await
                }
                _ => handle(authorized, request).await,
            };
            // Locks and elections change the code of an error.
            if outcome.as_ref().is_err_and(|status| status.message == errors::OLD_AUTH_REVISION.1) {
                self.auth.catch_up().await?;
            } else if !is_read || version == self.auth.version() {
                return outcome;
            } else if let Some(permit) = permit {
                return Box::pin(self.auth.renew(&permit)).await.and(outcome);
            } else if !Box::pin(self.auth.view()).await?.state.enabled {
                return outcome;
            }
            request = Box::pin(again()).await?;
        }
        Err(errors::OLD_AUTH_REVISION.into())
    }
}
