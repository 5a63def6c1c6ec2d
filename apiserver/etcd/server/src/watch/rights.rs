//! Authorizes a stream's watchers and detects permission changes.

use std::rc::Rc;
use std::task::{Context, Poll};

use futures_util::future::{FutureExt, LocalBoxFuture};
use mainstay_engine::auth_version::AuthVersion;
use mainstay_net::grpc::{Code, Status};
use mainstay_net::usage::{Payer, key_prefix};
use mainstay_proto::watch::WatchCreateRequest;

use crate::auth::{Auth, Guarded, Permit};
use crate::{Caller, EtcdServer, errors};

pub(super) struct Rights {
    auth: Rc<Auth>,
    caller: Rc<Caller>,
    /// The auth version that the stream's watchers were last checked against.
    version: AuthVersion,
    changed: LocalBoxFuture<'static, ()>,
}

impl Rights {
    pub(super) fn new(server: &EtcdServer, caller: Rc<Caller>) -> Rights {
        let auth = server.auth.clone();
        let version = server.auth.version();
        let changed = changed(&auth, version);
        Rights { auth, caller, version, changed }
    }

    /// Counts the creation of a watcher, and returns who pays for it.
    pub(super) fn charge(&self, create: &WatchCreateRequest) -> Payer {
        self.auth.charge(&self.caller, key_prefix(&create.key));
        Payer::current()
    }

    /// A permit for the watcher, or etcd's cancel reason. A refusal is checked again after a read index if
    /// `needs_read_index` says so.
    pub(super) async fn permit(
        &self,
        create: &WatchCreateRequest,
        needs_read_index: impl FnOnce() -> bool,
    ) -> Result<Result<Permit, String>, Status> {
        let mut permit = self.auth.permit_locally(&self.caller, create.required()?).await;
        if permit.is_err() && needs_read_index() {
            // Without a quorum the refusal stands, because an error would end the other watchers too.
            let _unconfirmed = self.auth.catch_up().await;
            permit = self.auth.permit_locally(&self.caller, create.required()?).await;
        }
        match permit {
            Ok(permit) => Ok(Ok(permit)),
            // etcd checks this before permissions.
            Err(_) if create.start_revision < 0 => Ok(Err(errors::WATCH_COMPACTED.to_owned())),
            Err(status) => Ok(Err(reason(status)?)),
        }
    }

    /// The cancel reason if the permit is no longer valid.
    pub(super) async fn lost(&self, permit: &Permit) -> Result<Option<String>, Status> {
        match self.auth.renew(permit).await {
            Ok(()) => Ok(None),
            Err(status) => Ok(Some(reason(status)?)),
        }
    }

    /// The auth version that the stream's watchers were last checked against.
    pub(super) fn version(&self) -> AuthVersion {
        self.version
    }

    pub(super) fn have_changed(&self) -> bool {
        self.auth.version() != self.version
    }

    /// Records the current auth version before all watchers are rechecked.
    pub(super) fn note_change(&mut self) {
        self.version = self.auth.version();
        self.changed = changed(&self.auth, self.version);
    }

    /// Ready once, shortly after a change.
    pub(super) fn poll_changed(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let poll = self.changed.poll_unpin(context);
        if poll.is_ready() {
            self.changed = Box::pin(std::future::pending());
        }
        poll
    }
}

fn changed(auth: &Rc<Auth>, since: AuthVersion) -> LocalBoxFuture<'static, ()> {
    let auth = auth.clone();
    Box::pin(async move { auth.changed(since).await })
}

/// etcd's cancel reason for an auth error: the text of grpc-go's error, which clients compare to decide
/// whether to log in again. Any other error ends the stream.
fn reason(status: Status) -> Result<String, Status> {
    match status.code {
        Code::PermissionDenied | Code::Unauthenticated | Code::InvalidArgument => {
            Ok(format!("rpc error: code = {:?} desc = {}", status.code, status.message))
        }
        _ => Err(status),
    }
}
