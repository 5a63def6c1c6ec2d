//! The join port, on which a member admits others. It is apart from the APIs, so that a token is of no
//! use to those who reach only these.

use std::fmt::Display;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use http::{Request, Response, StatusCode};
use mainstay_engine::Store;
use mainstay_engine::cluster::{MemberChange, MemberInfo};
use mainstay_engine::driver::Core;
use mainstay_etcd::membership;
use mainstay_flags::config::{Join, Member, SharedSettings};
use mainstay_join::protocol::{self, Admission, Candidate};
use mainstay_join::restored::Restored;
use mainstay_join::token::Token;
use mainstay_join::{admission, limits};
use mainstay_machinery::release::Release;
use mainstay_net::listener::{self, ConnectionLimiter};
use mainstay_net::serving::{Service, Serving};
use mainstay_net::tls::{Acceptor, Files, Reloading, Rules};
use mainstay_net::{Bounds, BoxedBody, RequestBody, Server, body};
use mainstay_pki::members::{self, MemberAuthority};
use mainstay_runtime::net::Listener;
use mainstay_runtime::{blocking, run_blocking, timer};
use serde_json::{Value, json};
use time::OffsetDateTime;

use super::{check_reachable, names};
use crate::serve::ServeError;
use crate::serve::ports::Endpoint;

#[derive(Clone)]
pub(in crate::serve) struct JoinPort {
    pub(in crate::serve) endpoint: Arc<Endpoint>,
    tls: Acceptor,
    authority: MemberAuthority,
    settings: SharedSettings,
    data_dir: PathBuf,
    peer_urls: Vec<String>,
    serving: Arc<Serving>,
}

type Refusal = (StatusCode, String);

impl JoinPort {
    pub(super) fn new(
        config: &Member,
        join: &Join,
        authority: MemberAuthority,
    ) -> Result<Option<JoinPort>, ServeError> {
        let Some(address) = join.port.clone() else { return Ok(None) };
        let directory = members::directory(config.data_dir());
        let files = Files {
            certificate: directory.join("peer.crt"),
            key: directory.join("peer.key"),
            client_authorities: Vec::new(),
            revoked: None,
            named: Vec::new(),
        };
        let rules = Rules { policy: config.cluster.tls.policy.clone(), ..Rules::default() };
        let tls = Acceptor::new(Reloading::new("join port", files, rules)?);
        Ok(Some(JoinPort {
            endpoint: Endpoint::new(address, 0),
            tls,
            authority,
            settings: join.settings.clone(),
            data_dir: config.data_dir().to_owned(),
            peer_urls: config.cluster.options.peer_urls.clone(),
            serving: Arc::default(),
        }))
    }

    /// Serves until shutdown. `release` is the one that this member has turned out to serve.
    pub(in crate::serve) fn serve(
        mut self,
        core: &Core,
        listener: Listener,
        release: Option<Release>,
        serving: Arc<Serving>,
    ) -> LocalBoxFuture<'static, ()> {
        self.settings.compared.extend(release.map(SharedSettings::of_release));
        self.serving = serving;
        let port = Rc::new(self);
        let server = Server::new(core.shutdown.clone(), Bounds::default());
        let store = core.store.clone();
        let limiter = ConnectionLimiter::new(limits::CONNECTIONS);
        listener::serve_boxed(
            server,
            listener,
            limiter,
            Some(port.tls.clone()),
            Rc::new(move |request, connection| {
                port.clone().handle(store.clone(), request, connection.peer_address).boxed_local()
            }),
        )
    }

    async fn handle(
        self: Rc<Self>,
        store: Store,
        request: Request<RequestBody>,
        peer: Option<SocketAddr>,
    ) -> Response<BoxedBody> {
        let (status, text) = match self.respond(&store, request).await {
            Ok(message) => (StatusCode::OK, message.to_string()),
            Err((status, reason)) => {
                tracing::warn!(
                    peer = peer.map(tracing::field::display),
                    reason,
                    "refused a request to join"
                );
                (status, reason)
            }
        };
        let kind =
            if status.is_success() { "application/json" } else { "text/plain; charset=utf-8" };
        let response = Response::builder().status(status).header("content-type", kind);
        response.body(BoxedBody::full(text)).expect("the header is valid")
    }

    async fn respond(
        &self,
        store: &Store,
        request: Request<RequestBody>,
    ) -> Result<Value, Refusal> {
        let (head, body) = request.into_parts();
        let path = head.uri.path();
        if path == protocol::AUTHORITY {
            return Ok(json!(self.authority.certificate));
        }
        let token = head
            .headers
            .get("authorization")
            .and_then(|value| str::from_utf8(value.as_bytes()).ok()?.strip_prefix("Bearer "));
        let token = token.unwrap_or_default().parse::<Token>();
        token
            .and_then(|token| token.verify(&self.authority, OffsetDateTime::now_utc()))
            .map_err(|reason| (StatusCode::UNAUTHORIZED, reason))?;
        let body = body::collect(body, limits::MESSAGE_BYTES).await.map_err(invalid)?;
        let candidate = || serde_json::from_slice::<Candidate>(&body).map_err(invalid);
        match path {
            protocol::DEFAULTS => Ok(json!(self.settings.defaults)),
            protocol::ACCESS => Ok(json!(self.settings.access)),
            protocol::FLAG_NAMES => {
                let own = self.settings.chosen.as_ref().unwrap_or(&self.settings.given);
                let names = super::settings::names_in_use(store, own).await;
                Ok(json!(names.map_err(unavailable)?))
            }
            protocol::CLUSTER_ID => Ok(json!(store.cluster_id())),
            protocol::CHECK => self.check(store, &candidate()?).await.map(|_| Value::Null),
            protocol::REACH => Ok(json!(self.reach(store, &candidate()?).await?)),
            protocol::MEMBERS => Ok(json!(self.admit(store, &candidate()?).await?)),
            _ => Err((StatusCode::NOT_FOUND, protocol::UNKNOWN_REQUEST.to_owned())),
        }
    }

    /// Returns the member that the candidate already is, if any, and the others.
    async fn check(
        &self,
        store: &Store,
        candidate: &Candidate,
    ) -> Result<(Option<MemberInfo>, Vec<MemberInfo>), Refusal> {
        if candidate.name.is_empty() {
            return Err(invalid("a member needs a --name"));
        }
        admission::compare(&self.settings.compared, &candidate.settings).map_err(invalid)?;
        self.serving.admit(Service::Joins).await.map_err(unavailable)?;
        let (mut members, _) = names::members(store, candidate).await.map_err(unavailable)?;
        let known = admission::find(&members, candidate).map_err(invalid)?.cloned();
        members.retain(|member| Some(member) != known.as_ref());
        Ok((known, members))
    }

    /// Connects to the candidate. Returns the peer URLs of this member and of the voters that it reaches.
    async fn reach(
        &self,
        store: &Store,
        candidate: &Candidate,
    ) -> Result<Vec<Vec<String>>, Refusal> {
        let urls = membership::peer_urls(&candidate.peer_urls).map_err(invalid)?;
        let own = self.peer_urls.clone();
        let (_, mut others) = self.check(store, candidate).await?;
        others.retain(|member| !member.is_learner && member.id != store.member_id());
        let probe = move || {
            check_reachable("the cluster", &urls).map_err(invalid)?;
            let others = others.into_iter().map(|member| member.peer_urls);
            let running = others.filter(|urls| check_reachable("the cluster", urls).is_ok());
            Ok([own].into_iter().chain(running).collect())
        };
        run_blocking(probe).await.map_err(invalid)?
    }

    async fn admit(&self, store: &Store, candidate: &Candidate) -> Result<Admission, Refusal> {
        let peer_urls = membership::peer_urls(&candidate.peer_urls).map_err(invalid)?;
        let (known, others) = self.check(store, candidate).await?;
        let now = OffsetDateTime::now_utc().unix_timestamp().unsigned_abs();
        let id = known
            .as_ref()
            .map_or_else(|| membership::member_id(&peer_urls, "", Some(now)), |it| it.id);
        let has_run = known.as_ref().is_some_and(|member| !member.name.is_empty());
        if known.is_none() {
            store
                .change_members(MemberChange::Add { id, peer_urls, is_learner: true })
                .await
                .map_err(unavailable)?;
        }
        if !has_run
            && let Err(conflict) = names::claim(store, id, candidate).await.map_err(unavailable)?
        {
            // The leader makes one change at a time, and the other candidates have theirs.
            for _ in 0..limits::NAME_ATTEMPTS {
                if store.change_members(MemberChange::Remove { id }).await.is_ok() {
                    break;
                }
                timer::sleep(limits::RETRY_INTERVAL).await;
            }
            return Err(invalid(conflict));
        }
        let data_dir = self.data_dir.clone();
        blocking(move || Restored::remove(&data_dir)).await;
        tracing::info!(
            name = candidate.name,
            peer_urls = candidate.peer_urls.join(","),
            "admitted a member"
        );
        Ok(Admission {
            authority: self.authority.clone(),
            peer_urls: others.into_iter().flat_map(|member| member.peer_urls).collect(),
            has_run,
        })
    }
}

fn invalid(reason: impl ToString) -> Refusal {
    (StatusCode::BAD_REQUEST, reason.to_string())
}

fn unavailable(error: impl Display) -> Refusal {
    let advice = "Check `etcdctl member list`: start the members that are down, and remove those that are gone";
    (
        StatusCode::SERVICE_UNAVAILABLE,
        format!("the cluster cannot add a member now ({error}). {advice}"),
    )
}
