//! The Lease service.

use std::pin::pin;
use std::rc::Rc;

use bytes::Bytes;
use futures_util::future::{Either, select};
use futures_util::stream;
use http::Response;
use mainstay_engine::StoreError;
use mainstay_engine::limits::LEASE_TTL_MAX;
use mainstay_net::grpc::{Code, Messages, Status};
use mainstay_net::{BoxedBody, RequestBody, grpc};
use mainstay_proto::lease::{
    LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse,
    LeaseLeasesRequest, LeaseLeasesResponse, LeaseRevokeRequest, LeaseRevokeResponse, LeaseStatus,
    LeaseTimeToLiveRequest, LeaseTimeToLiveResponse,
};

use super::errors::{self, from_store};
use super::{Caller, EtcdServer, alarm, limits};
use crate::metrics::CallGuard;

pub(super) async fn grant(
    server: Rc<EtcdServer>,
    request: LeaseGrantRequest,
) -> Result<LeaseGrantResponse, Status> {
    if request.ttl > LEASE_TTL_MAX {
        return Err(errors::LEASE_TTL_TOO_LARGE.into());
    }
    server.check_write(alarm::lease_cost()).await?;
    let ttl = request.ttl.max(server.lease_ttl_min.get());
    let (id, ttl) = server.store.lease_grant(ttl, request.id).await.map_err(from_store)?;
    server.metrics.lease_granted_total.add(1);
    let header = Some(server.header(server.store.revision()));
    Ok(LeaseGrantResponse { header, id, ttl, error: String::new() })
}

pub(super) async fn revoke(
    server: Rc<EtcdServer>,
    request: LeaseRevokeRequest,
) -> Result<LeaseRevokeResponse, Status> {
    server.check_write(0).await?;
    let revision = server.store.lease_revoke(request.id).await.map_err(from_store)?;
    server.metrics.lease_revoked_total.add(1);
    Ok(LeaseRevokeResponse { header: Some(server.header(revision)) })
}

/// A missing lease is not an error: its TTL is -1.
pub(super) async fn time_to_live(
    server: Rc<EtcdServer>,
    request: LeaseTimeToLiveRequest,
) -> Result<LeaseTimeToLiveResponse, Status> {
    let response = server.store.lease_time_to_live(request.id, request.keys).await;
    let header = Some(server.header(server.store.revision()));
    match response {
        Ok(status) => Ok(LeaseTimeToLiveResponse {
            header,
            id: status.id,
            ttl: status.remaining_ttl,
            granted_ttl: status.granted_ttl,
            keys: status.keys,
        }),
        Err(StoreError::LeaseNotFound(id)) => Ok(LeaseTimeToLiveResponse {
            header,
            id,
            ttl: -1,
            ..LeaseTimeToLiveResponse::default()
        }),
        Err(error) => Err(from_store(error)),
    }
}

pub(super) async fn leases(
    server: Rc<EtcdServer>,
    _request: LeaseLeasesRequest,
) -> Result<LeaseLeasesResponse, Status> {
    let ids = server.store.leases_by_expiry().await.map_err(from_store)?;
    Ok(LeaseLeasesResponse {
        header: Some(server.header(server.store.revision())),
        leases: ids.into_iter().map(|id| LeaseStatus { id }).collect(),
    })
}

/// Serves a stream of keep-alives in order. Each is authorized, and as in etcd a refusal ends the
/// stream.
pub(super) async fn keep_alive(
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    body: RequestBody,
    call: CallGuard,
) -> Response<BoxedBody> {
    let requests = Messages::new(body, limits::MESSAGE_BYTES);
    let stream = KeepAlive { server: server.clone(), caller: caller.clone(), requests, call };
    let messages = stream::unfold(Some(stream), |stream| async {
        let mut stream = stream?;
        match stream.next().await {
            Ok(Some(response)) => {
                stream.call.sent(response.len());
                Some((Ok(response), Some(stream)))
            }
            Ok(None) => {
                stream.call.end(Code::Ok);
                None
            }
            Err(status) => {
                stream.call.end(status.code);
                Some((Err(status), None))
            }
        }
    });
    server.stream(&caller, messages).await
}

struct KeepAlive {
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    requests: Messages<RequestBody>,
    call: CallGuard,
}

impl KeepAlive {
    async fn next(&mut self) -> Result<Option<Bytes>, Status> {
        let received = {
            let next = pin!(self.requests.next());
            match select(next, pin!(self.server.shutdown.requested())).await {
                Either::Left((received, _)) => received?,
                Either::Right(_) => return Err(errors::STOPPED.into()),
            }
        };
        let Some(bytes) = received else { return Ok(None) };
        self.call.received(bytes.len());
        let request: LeaseKeepAliveRequest = grpc::decode(bytes)?;
        self.server.auth.admit(&self.caller, &request).await?;
        let id = request.id;
        // etcd reports a missing lease with a TTL of 0.
        let ttl = match self.server.store.lease_keep_alive(id).await {
            Ok(ttl) => {
                self.server.metrics.lease_renewed_total.add(1);
                ttl
            }
            Err(StoreError::LeaseNotFound(_)) => 0,
            Err(error) => return Err(from_store(error)),
        };
        let header = Some(self.server.header(self.server.store.revision()));
        Ok(Some(grpc::encode(&LeaseKeepAliveResponse { header, id, ttl })))
    }
}
