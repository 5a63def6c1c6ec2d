//! Authenticates and authorizes every request to the etcd API.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::{Future, poll_fn};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Poll, Waker};

use bytes::Bytes;
use futures_util::future::{Either, LocalBoxFuture, select};
use http::{HeaderMap, HeaderValue};
use mainstay_engine::Store;
use mainstay_engine::auth_version::AuthVersion;
use mainstay_net::ConnectionInfo;
use mainstay_net::grpc::{Code, Status, fields};
use mainstay_net::tls::common_name;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use super::permission::{Access, Span};
use super::required::{Guarded, Identity, RequiredPermissions, View, Who};
use super::{AuthOptions, document, leases};
use crate::errors::{self, EtcdError, from_store};
use crate::{limits, metrics};

/// The credentials and metadata of a request.
#[derive(Debug, Clone)]
pub(crate) struct Caller {
    token: Option<Box<str>>,
    agent: Option<HeaderValue>,
    connection: Rc<ConnectionInfo>,
    /// The client prefers an error to waiting when there is no leader.
    requires_leader: bool,
    /// The request came through the JSON gateway, where a client certificate identifies no user: a
    /// browser would attach it to cross-site requests.
    pub(super) gateway: bool,
}

impl Caller {
    pub(crate) fn new(
        headers: &HeaderMap,
        connection: Rc<ConnectionInfo>,
        gateway: bool,
    ) -> Caller {
        let (first, leader) = if gateway {
            ("grpc-metadata-token", "grpc-metadata-hasleader")
        } else {
            ("token", "hasleader")
        };
        let [leader, token, authorization] = fields(headers, [leader, first, "authorization"]);
        let requires_leader = leader.is_some_and(|value| value == "true");
        let token = token.or(authorization);
        // A non-text or oversized token is invalid, and must not count as absent.
        let token = token.map(|value| {
            let text = value.to_str().unwrap_or_default();
            let text = text.strip_prefix("Bearer ").unwrap_or(text);
            Box::from(if text.len() <= limits::AUTH_TOKEN_BYTES { text } else { "" })
        });
        let agent = headers
            .get(http::header::USER_AGENT)
            .filter(|agent| agent.len() <= limits::USER_AGENT_BYTES)
            .cloned();
        Caller { token, agent, connection, requires_leader, gateway }
    }

    /// Whether the call or stream must fail when there is no leader.
    pub(crate) fn requires_leader(&self) -> bool {
        self.requires_leader
    }

    /// The token, valid or not, if one was sent. Empty if it is malformed.
    pub(super) fn presented_token(&self) -> Option<&str> {
        self.token.as_deref()
    }

    pub(super) fn agent(&self) -> &[u8] {
        self.agent.as_ref().map_or(&[], HeaderValue::as_bytes)
    }

    pub(crate) fn connection(&self) -> &ConnectionInfo {
        &self.connection
    }

    /// The number of watchers on the caller's connection.
    pub(crate) fn watchers(&self) -> &Cell<usize> {
        &self.connection.watchers
    }

    /// The common name of the client certificate.
    pub(super) fn common_name(&self) -> Option<Arc<str>> {
        let leaf = self.connection.peer_certificates.first()?;
        common_name(leaf).map(Arc::from)
    }
}

/// The authorization of a request, which can be rechecked while it runs.
#[derive(Debug)]
pub(crate) struct Permit {
    caller: Rc<Caller>,
    required: RequiredPermissions,
    /// The authenticated identity. A token that expires later does not affect it.
    identity: RefCell<Option<Identity>>,
    /// The version at the last check.
    version: Cell<AuthVersion>,
}

impl Permit {
    fn new(caller: &Rc<Caller>, required: RequiredPermissions, version: AuthVersion) -> Permit {
        let identity = RefCell::new(None);
        let version = Cell::new(version);
        Permit { caller: caller.clone(), required, identity, version }
    }
}

/// One core's view of users, roles and tokens.
pub(crate) struct Auth {
    store: Store,
    pub(super) options: Arc<AuthOptions>,
    /// The cached auth document and the version that it was read at.
    known: RefCell<Option<(u64, Known)>>,
    waiting: RefCell<Waiting>,
    /// Held during a change. Concurrent ones would each encode the whole document, and all but one would be repeated.
    pub(super) changing: futures_util::lock::Mutex<()>,
}

/// The auth document, raw and decoded.
#[derive(Clone)]
pub(super) struct Known {
    pub(super) content: Option<Bytes>,
    pub(super) view: Rc<View>,
    pub(super) version: AuthVersion,
}

/// The tasks that wait for a change.
#[derive(Default)]
struct Waiting {
    next_id: u64,
    wakers: BTreeMap<u64, (AuthVersion, Waker)>,
}

impl Auth {
    pub(crate) fn new(store: Store, options: Arc<AuthOptions>) -> Rc<Auth> {
        let (known, waiting, changing) = Default::default();
        Rc::new(Auth { store, options, known, waiting, changing })
    }

    /// The version of the users and roles that this member has applied.
    pub(crate) fn version(&self) -> AuthVersion {
        self.store.auth_version()
    }

    /// Waits until this member has every change that was acknowledged before the call.
    pub(crate) fn catch_up(&self) -> LocalBoxFuture<'_, Result<(), Status>> {
        Box::pin(async { self.store.read_barrier().await.map_err(from_store) })
    }

    /// The users and roles that this member has applied. Costs one atomic load if nothing changed.
    pub(super) async fn view(&self) -> Result<Rc<View>, Status> {
        Ok(self.versioned_view().await?.1)
    }

    async fn versioned_view(&self) -> Result<(AuthVersion, Rc<View>), Status> {
        if let Some((at, known)) = &*self.known.borrow()
            && *at == self.store.documents_version()
        {
            return Ok((known.version, known.view.clone()));
        }
        let newest = Box::pin(self.newest()).await?;
        Ok((newest.version, newest.view))
    }

    /// Reads the document from the store.
    pub(super) async fn newest(&self) -> Result<Known, Status> {
        // Read the version first: content newer than its version only causes one extra reload.
        let version = self.store.documents_version();
        if self.options.is_clustered {
            self.options.tokens.load_shared(&self.store).await;
        }
        let content = self.store.document(document::NAME).await;
        let before = self.known.borrow().clone();
        let known = match before {
            Some((_, known)) if known.content == content => known,
            _ => {
                let state = document::decode(content.as_ref())
                    .map_err(|reason| Status::new(Code::Internal, reason))?;
                Known {
                    view: Rc::new(View::new(state)),
                    version: AuthVersion::of(content.as_ref()),
                    content,
                }
            }
        };
        metrics::of_server().auth_revision.set(known.view.state.revision);
        let mut cached = self.known.borrow_mut();
        if cached.as_ref().is_none_or(|(at, _)| *at <= version) {
            *cached = Some((version, known.clone()));
        }
        Ok(known)
    }

    /// Authenticates the caller.
    pub(super) fn identify(
        &self,
        caller: &Caller,
        view: &View,
    ) -> Result<Option<Identity>, EtcdError> {
        let state = &view.state;
        let Some(token) = caller.presented_token() else {
            if !self.options.client_cert_auth || caller.gateway {
                return Ok(None);
            }
            let identity = |user| Identity { user, revision: state.revision };
            return Ok(caller.common_name().map(identity));
        };
        let claims = self.options.tokens.find(token).ok_or(errors::INVALID_AUTH_TOKEN)?;
        if !state.is_token_good(&claims.user, claims.made_at) {
            return Err(errors::INVALID_AUTH_TOKEN);
        }
        let revision = if claims.tracks_permissions { state.revision } else { claims.made_at };
        Ok(Some(Identity { user: claims.user, revision }))
    }

    /// Authorizes a unary request. Returns the version that allows it, and no permit if it needs none.
    pub(super) async fn admit<Q: Guarded>(
        &self,
        caller: &Rc<Caller>,
        request: &Q,
    ) -> Result<(AuthVersion, Option<Permit>), Status> {
        let (version, view) = self.versioned_view().await?;
        if !view.state.enabled && !Q::WAITS {
            return Ok((version, None));
        }
        let permit = Box::pin(self.permit(caller, request.required()?)).await?;
        Ok((permit.version.get(), Some(permit)))
    }

    /// Authorizes a request. A long-running one must then call [`renew`](Auth::renew). A refusal rests on a read
    /// index, since the caller may have got its token or permission through another member.
    pub(crate) async fn permit(
        &self,
        caller: &Rc<Caller>,
        required: RequiredPermissions,
    ) -> Result<Permit, Status> {
        let permit = Permit::new(caller, required, self.version());
        match self.check(&permit).await {
            Ok(()) => Ok(permit),
            Err(status) if status.code == Code::Unavailable => Err(status),
            Err(_) => {
                self.catch_up().await?;
                Box::pin(self.permit_locally(caller, permit.required)).await
            }
        }
    }

    /// Like [`permit`](Auth::permit), by what this member has applied.
    pub(crate) async fn permit_locally(
        &self,
        caller: &Rc<Caller>,
        required: RequiredPermissions,
    ) -> Result<Permit, Status> {
        let permit = Permit::new(caller, required, self.version());
        self.check(&permit).await.map(|()| permit)
    }

    /// Rechecks a permit. Costs one atomic load if nothing changed.
    pub(crate) async fn renew(&self, permit: &Permit) -> Result<(), Status> {
        if permit.version.get() == self.version() { Ok(()) } else { self.check(permit).await }
    }

    async fn check(&self, permit: &Permit) -> Result<(), Status> {
        let (version, view) = self.versioned_view().await?;
        self.authorize(permit, &view).await?;
        permit.version.set(version);
        Ok(())
    }

    /// Runs `work` and cancels it if the permit is lost.
    pub(crate) async fn while_permitted<A>(
        &self,
        permit: &Permit,
        work: impl Future<Output = Result<A, Status>>,
    ) -> Result<A, Status> {
        let lost = async {
            loop {
                self.changed(permit.version.get()).await;
                if let Err(status) = self.renew(permit).await {
                    return status;
                }
            }
        };
        match select(pin!(work), pin!(lost)).await {
            Either::Left((result, _)) => result,
            Either::Right((status, _)) => Err(status),
        }
    }

    async fn authorize(&self, permit: &Permit, view: &View) -> Result<(), Status> {
        let required = &permit.required;
        if !view.state.enabled || required.who == Who::Anyone {
            return Ok(());
        }
        let before = permit.identity.borrow().clone();
        let identity = match before {
            Some(known) if permit.caller.token.is_some() => Some(revalidate(known, view)?),
            _ => self.identify(&permit.caller, view)?,
        };
        permit.identity.replace(identity.clone());
        if view.check(identity.as_ref(), required)? {
            Box::pin(self.authorize_leases(identity.as_ref(), required, view)).await?;
        }
        Ok(())
    }

    async fn authorize_leases(
        &self,
        who: Option<&Identity>,
        required: &RequiredPermissions,
        view: &View,
    ) -> Result<(), Status> {
        let mut all = required.leases.clone();
        if required.all_leases {
            let ids = self.store.leases().await.map_err(from_store)?;
            all.extend(ids.into_iter().map(|lease| (Access::Read, lease)));
        }
        leases::check_keys(&self.store, all, |access, key| {
            Ok(view.keys(who, access, &Span::key(key))?)
        })
        .await
    }

    /// Whether a gateway request must be refused because of its client certificate.
    pub(crate) async fn refuses_at_gateway(&self, caller: &Caller) -> bool {
        if !self.options.client_cert_auth || caller.common_name().is_none_or(|name| name.is_empty())
        {
            return false;
        }
        let is_enabled = async || self.view().await.is_ok_and(|view| view.state.enabled);
        is_enabled().await && (self.catch_up().await.is_err() || is_enabled().await)
    }

    /// Completes shortly after the version differs from `since`.
    pub(crate) async fn changed(&self, since: AuthVersion) {
        let id = {
            let mut waiting = self.waiting.borrow_mut();
            waiting.next_id += 1;
            waiting.next_id
        };
        let _guard = WakerGuard { auth: self, id };
        let mut known = Waker::noop().clone();
        poll_fn(|context| {
            if self.version() != since {
                return Poll::Ready(());
            }
            if !known.will_wake(context.waker()) {
                known.clone_from(context.waker());
                self.waiting.borrow_mut().wakers.insert(id, (since, known.clone()));
            }
            Poll::Pending
        })
        .await;
    }

    /// Keeps the age of other members' tokens known. Runs until shutdown.
    pub(crate) async fn follow_logins(self: Rc<Self>, shutdown: Shutdown) {
        if self.options.is_clustered {
            select(
                pin!(self.options.tokens.follow_logins(&self.store)),
                pin!(shutdown.requested()),
            )
            .await;
        }
    }

    /// Wakes the tasks that wait for changes. Runs until shutdown.
    pub(crate) async fn notify_changes(self: Rc<Self>, shutdown: Shutdown) {
        let mut notified = (self.store.documents_version(), self.version());
        loop {
            // Preload for the first request after a change, which also reports any error.
            let _unreadable = self.view().await;
            let pause = pin!(timer::sleep(timer::until_tick(limits::AUTH_CHANGE_INTERVAL)));
            if let Either::Right(_) = select(pause, pin!(shutdown.requested())).await {
                return;
            }
            let version = self.version();
            // Keep the wakers: their tasks remove them.
            let waiting = self.waiting.borrow();
            if std::mem::replace(&mut notified, (self.store.documents_version(), version))
                != notified
            {
                let outdated = waiting.wakers.values().filter(|(since, _)| *since != version);
                outdated.for_each(|(_, waker)| waker.wake_by_ref());
            }
        }
    }
}

/// A token's identity stays valid unless the user was deleted or the password changed.
fn revalidate(known: Identity, view: &View) -> Result<Identity, EtcdError> {
    if !view.state.is_token_good(&known.user, known.revision) {
        return Err(errors::INVALID_AUTH_TOKEN);
    }
    Ok(Identity { revision: view.state.revision, ..known })
}

/// Removes a waker when its task stops waiting.
struct WakerGuard<'a> {
    auth: &'a Auth,
    id: u64,
}

impl Drop for WakerGuard<'_> {
    fn drop(&mut self) {
        self.auth.waiting.borrow_mut().wakers.remove(&self.id);
    }
}
