//! Balances requests over the members of an external etcd and avoids the unhealthy ones.
//!
//! A member is unhealthy from a failed request or probe until a probe succeeds. The probe is a
//! linearizable read, so it also fails on a member that is reachable but cut off from the quorum.

use std::cell::Cell;
use std::pin::pin;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use bytes::Bytes;
use http::{HeaderName, HeaderValue};
use mainstay_net::client::Calls;
use mainstay_net::grpc::{Code, Status};
use mainstay_proto::ResponseHeader;
use mainstay_proto::kv::{RangeRequest, RangeResponse};
use mainstay_runtime::timing::{self, Stage};
use mainstay_runtime::{spawn_local, timer};
use prost::Message;

use crate::limits::{REMOTE_PROBE_INTERVAL, REMOTE_PROBE_TIMEOUT, REMOTE_TIMEOUT};

pub(super) const RANGE: &str = "/etcdserverpb.KV/Range";
const NO_LEADER: &str = "etcdserver: no leader";
const LEARNER: &str = "etcdserver: rpc not supported for learner";

/// One core's connections to the members of a cluster.
pub(super) struct Endpoints {
    members: Vec<Member>,
    /// The member that the round robin tries next.
    next: Cell<usize>,
    is_probing: Cell<bool>,
    /// The key that probes read. etcd may permit no key outside the server's prefix.
    pub(super) health_key: Bytes,
    /// The latest revision that any response has reported, on any core.
    latest_revision: Arc<AtomicI64>,
}

pub(super) struct Member {
    /// Calls that fail at once, and streams that end, when the member has no leader.
    pub(super) with_leader: Calls,
    /// Calls on the same connection that need no quorum.
    pub(super) local: Calls,
    is_healthy: Cell<bool>,
}

impl Endpoints {
    pub(super) fn new(calls: &Calls, root: &str, latest_revision: Arc<AtomicI64>) -> Rc<Endpoints> {
        let member = |local: Calls| Member {
            with_leader: local.with_metadata(
                HeaderName::from_static("hasleader"),
                HeaderValue::from_static("true"),
            ),
            local,
            is_healthy: Cell::new(true),
        };
        Rc::new(Endpoints {
            members: calls.per_server().into_iter().map(member).collect(),
            next: Cell::new(0),
            is_probing: Cell::new(false),
            health_key: format!("{root}health").into(),
            latest_revision,
        })
    }

    pub(super) fn latest_revision(&self) -> i64 {
        self.latest_revision.load(Ordering::Relaxed)
    }

    /// Records a revision that is lower than the latest one.
    pub(super) fn go_back_to(&self, revision: i64) {
        self.latest_revision.store(revision, Ordering::Relaxed);
    }

    /// Records a response header's revision and returns it.
    pub(super) fn observe(&self, header: Option<&ResponseHeader>) -> i64 {
        let revision = header.map_or(0, |header| header.revision);
        self.latest_revision.fetch_max(revision, Ordering::Relaxed);
        revision
    }

    /// The next healthy member in round-robin order, or the next of all if none is healthy.
    pub(super) fn pick(self: &Rc<Self>) -> (usize, &Member) {
        let count = self.members.len();
        let next = self.next.get();
        if count > 1 && !self.is_probing.replace(true) {
            for index in 0..count {
                spawn_local(probe(Rc::downgrade(self), index));
            }
        }
        let mut order = (0..count).map(|step| (next + step) % count);
        let index = order.find(|index| self.members[*index].is_healthy.get()).unwrap_or(next);
        self.next.set((index + 1) % count);
        (index, &self.members[index])
    }

    /// Records a request's failure against its member.
    fn report(&self, member: &Member, status: &Status) {
        if is_transient(status) && self.members.len() > 1 && member.is_healthy.replace(false) {
            let url = member.local.url();
            let reason = &status.message;
            tracing::warn!("avoiding the etcd member {url}: {reason}");
        }
    }

    /// Runs `work` on a member, and abandons it once that member is unhealthy and another one is healthy.
    pub(super) async fn while_healthy<T>(
        &self,
        index: usize,
        work: impl Future<Output = Result<T, Status>>,
    ) -> Result<T, Status> {
        let member = &self.members[index];
        let mut work = pin!(work);
        if self.members.len() == 1 {
            return work.await;
        }
        loop {
            if let Some(result) = timer::wait_timeout(REMOTE_PROBE_INTERVAL, &mut work).await {
                return result.inspect_err(|status| self.report(member, status));
            }
            if !member.is_healthy.get() && self.members.iter().any(|other| other.is_healthy.get()) {
                let message = format!("the etcd member {} is unhealthy", member.local.url());
                return Err(Status::new(Code::Unavailable, message));
            }
        }
    }

    /// Sends one request to one member.
    pub(super) async fn call<R: Message + Default>(
        self: &Rc<Self>,
        path: &'static str,
        request: &impl Message,
        needs_leader: bool,
        response_bytes: usize,
    ) -> Result<R, Status> {
        let _stage = timing::enter(Stage::Store);
        let (index, member) = self.pick();
        let calls = if needs_leader { &member.with_leader } else { &member.local };
        self.while_healthy(index, calls.unary_up_to(path, request, REMOTE_TIMEOUT, response_bytes))
            .await
    }
}

/// Probes one member for as long as the endpoints exist.
async fn probe(endpoints: Weak<Endpoints>, index: usize) {
    loop {
        timer::sleep(REMOTE_PROBE_INTERVAL).await;
        let Some(endpoints) = endpoints.upgrade() else { return };
        let member = &endpoints.members[index];
        let key = endpoints.health_key.clone();
        let request = RangeRequest { key, count_only: true, ..Default::default() };
        match member.with_leader.unary::<RangeResponse>(RANGE, &request, REMOTE_PROBE_TIMEOUT).await
        {
            Err(status) if is_transient(&status) => endpoints.report(member, &status),
            _ if member.is_healthy.replace(true) => {}
            _ => {
                let url = member.local.url();
                tracing::info!("the etcd member {url} is healthy again");
            }
        }
    }
}

/// Whether a retry may succeed: a member failed or is a learner, or the cluster has no leader.
pub(super) fn is_transient(status: &Status) -> bool {
    use Code::{Canceled, DeadlineExceeded, Unavailable, Unknown};
    matches!(status.code, Canceled | DeadlineExceeded | Unavailable | Unknown)
        || status.message == LEARNER
}

/// Whether a request certainly had no effect: no member was reached, or the member refused it for
/// want of a leader or a vote.
pub(super) fn had_no_effect(status: &Status) -> bool {
    let is_unreached =
        status.code == Code::Unavailable && status.message.starts_with("connection error: ");
    is_unreached || [NO_LEADER, LEARNER].contains(&status.message.as_str())
}
