//! The v3electionpb.Election service: the oldest key under an election's name is the leader.

use std::pin::pin;
use std::rc::Rc;

use bytes::Bytes;
use futures_util::future::{Either, select};
use futures_util::stream;
use http::Response;
use mainstay_engine::request::{KeyRange, WatchRequest};
use mainstay_engine::{Revision, StoreError};
use mainstay_net::grpc::Status;
use mainstay_net::{BoxedBody, RequestBody, grpc};
use mainstay_proto::election::{
    CampaignRequest, CampaignResponse, LeaderKey, LeaderRequest, LeaderResponse, ProclaimRequest,
    ProclaimResponse, ResignRequest, ResignResponse,
};

use super::auth::{Guarded, Permit};
use super::candidates::{self, Candidate, prefix_of};
use super::{Authorized, Caller, EtcdServer, convert, errors, limits};
use crate::metrics::CallGuard;

/// Responds when the caller is elected. A caller that disconnects while waiting withdraws.
pub(super) async fn campaign(
    server: Authorized,
    request: CampaignRequest,
) -> Result<CampaignResponse, Status> {
    let prefix = prefix_of(&request.name);
    let value = request.value.clone();
    let candidate = Candidate::join(&server, &prefix, request.lease, value).await?;
    if candidate.before.as_ref().is_some_and(|before| *before != request.value) {
        let key = &candidate.key;
        let lease = candidate.lease;
        let server = Authorized::unconditionally(&server.server);
        let created = candidate.created;
        let written = candidates::rewrite(&server, key, created, request.value, lease).await?;
        if !written.succeeded {
            return Err(errors::ELECTION_NOT_LEADER.into());
        }
    }
    candidate.wait(&prefix).await?;
    let header = Some(server.header(candidate.revision));
    let lease = candidate.lease;
    let (key, rev) = candidate.keep();
    let leader = Some(LeaderKey { name: request.name, key, rev, lease });
    Ok(CampaignResponse { header, leader })
}

pub(super) async fn proclaim(
    server: Authorized,
    request: ProclaimRequest,
) -> Result<ProclaimResponse, Status> {
    let LeaderKey { key, rev, lease, .. } = checked(request.leader)?;
    let written = candidates::rewrite(&server, &key, rev, request.value, lease).await?;
    if !written.succeeded {
        return Err(errors::ELECTION_NOT_LEADER.into());
    }
    Ok(ProclaimResponse { header: Some(server.header(written.revision)) })
}

/// Resigning is not an error for a caller that no longer leads.
pub(super) async fn resign(
    server: Authorized,
    request: ResignRequest,
) -> Result<ResignResponse, Status> {
    let leader = checked(request.leader)?;
    let revision = candidates::remove(&server, &leader.key, leader.rev).await?;
    Ok(ResignResponse { header: Some(server.header(revision)) })
}

/// Requires a leader with a key.
fn checked(leader: Option<LeaderKey>) -> Result<LeaderKey, Status> {
    let leader = leader.ok_or(errors::LEADER_MISSING)?;
    if leader.key.is_empty() {
        Err(candidates::unknown(errors::EMPTY_KEY.into()))
    } else {
        Ok(leader)
    }
}

pub(super) async fn leader(
    server: Authorized,
    request: LeaderRequest,
) -> Result<LeaderResponse, Status> {
    match current(&server, &prefix_of(&request.name)).await? {
        (_, Some(leader)) => Ok(leader),
        (_, None) => Err(errors::ELECTION_NO_LEADER.into()),
    }
}

/// The current revision and the leader, if any.
async fn current(
    server: &EtcdServer,
    prefix: &[u8],
) -> Result<(Revision, Option<LeaderResponse>), Status> {
    let response = candidates::oldest(server, prefix).await?;
    let leader = response.records.first().map(|record| LeaderResponse {
        header: Some(server.header(response.revision)),
        kv: Some(convert::key_value(record, false)),
    });
    Ok((response.revision, leader))
}

/// Streams the current leader and every change. Proclamations are skipped if the client reads too
/// slowly, but the latest is always sent.
pub(super) async fn observe(
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    body: RequestBody,
    call: CallGuard,
) -> Response<BoxedBody> {
    let (prefix, permit) = match may_observe(&server, &caller, body).await {
        Ok(may) => may,
        Err(status) => {
            call.end(status.code);
            return grpc::refuse(&status);
        }
    };
    let observer = Observer { server: server.clone(), permit, prefix, sent_revision: 0, call };
    let messages = stream::unfold(Some(observer), |observer| async {
        let mut observer = observer?;
        match observer.next().await {
            Ok(response) => {
                observer.call.sent(response.len());
                Some((Ok(response), Some(observer)))
            }
            Err(status) => {
                observer.call.end(status.code);
                Some((Err(status), None))
            }
        }
    });
    server.stream(&caller, messages).await
}

async fn may_observe(
    server: &EtcdServer,
    caller: &Rc<Caller>,
    body: RequestBody,
) -> Result<(Vec<u8>, Permit), Status> {
    let request: LeaderRequest = grpc::request(body, limits::MESSAGE_BYTES).await?;
    let permit = server.auth.permit(caller, request.required()?).await?;
    Ok((prefix_of(&request.name), permit))
}

struct Observer {
    server: Rc<EtcdServer>,
    permit: Permit,
    prefix: Vec<u8>,
    /// The revision of the last proclamation sent; 0 for none.
    sent_revision: Revision,
    call: CallGuard,
}

impl Observer {
    async fn next(&mut self) -> Result<Bytes, Status> {
        loop {
            let (revision, leader) = current(&self.server, &self.prefix).await?;
            self.server.auth.renew(&self.permit).await?;
            let written = leader.as_ref().and_then(|leader| leader.kv.as_ref());
            let written = written.map_or(0, |kv| kv.mod_revision);
            if let Some(leader) = leader
                && written != self.sent_revision
            {
                self.sent_revision = written;
                return Ok(grpc::encode(&leader));
            }
            let changed = pin!(changed(&self.server, &self.prefix, revision + 1));
            match select(changed, pin!(self.server.shutdown.requested())).await {
                // Read the current state again.
                Either::Left((Ok(()) | Err(StoreError::Compacted { .. }), _)) => {}
                Either::Left((Err(error), _)) => return Err(errors::from_store(error)),
                Either::Right(_) => return Err(errors::STOPPED.into()),
            }
        }
    }
}

/// Waits for a change below `prefix`, at `from` or later.
async fn changed(server: &EtcdServer, prefix: &[u8], from: Revision) -> Result<(), StoreError> {
    let request = WatchRequest {
        range: KeyRange::prefix(prefix),
        start_revision: from,
        previous: false,
        no_put: false,
        no_delete: false,
    };
    let mut watcher = server.store.watch(request).await?;
    while watcher.next(limits::watch_batch_bytes()).await?.events.is_empty() {}
    Ok(())
}
