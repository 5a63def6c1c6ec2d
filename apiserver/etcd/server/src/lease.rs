//! The Lease service.

use mainstay_engine::StoreError;
use mainstay_engine::limits::LEASE_TTL_MAX;
use mainstay_net::grpc::Status;
use mainstay_proto::lease::{
    LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse,
    LeaseLeasesRequest, LeaseLeasesResponse, LeaseRevokeRequest, LeaseRevokeResponse, LeaseStatus,
    LeaseTimeToLiveRequest, LeaseTimeToLiveResponse,
};

use super::errors::{self, from_store};
use super::{Authorized, alarm};

pub(super) async fn grant(
    server: Authorized,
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
    server: Authorized,
    request: LeaseRevokeRequest,
) -> Result<LeaseRevokeResponse, Status> {
    server.check_write(0).await?;
    let revision = server.store.lease_revoke(request.id).await.map_err(from_store)?;
    server.metrics.lease_revoked_total.add(1);
    Ok(LeaseRevokeResponse { header: Some(server.header(revision)) })
}

/// As in etcd, a missing lease has a TTL of 0.
pub(super) async fn renew(
    server: Authorized,
    request: LeaseKeepAliveRequest,
) -> Result<LeaseKeepAliveResponse, Status> {
    let ttl = match server.store.lease_keep_alive(request.id).await {
        Ok(ttl) => {
            server.metrics.lease_renewed_total.add(1);
            ttl
        }
        Err(StoreError::LeaseNotFound(_)) => 0,
        Err(error) => return Err(from_store(error)),
    };
    Ok(LeaseKeepAliveResponse {
        header: Some(server.header(server.store.revision())),
        id: request.id,
        ttl,
    })
}

/// A missing lease is not an error: its TTL is -1.
pub(super) async fn time_to_live(
    server: Authorized,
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
    server: Authorized,
    _request: LeaseLeasesRequest,
) -> Result<LeaseLeasesResponse, Status> {
    let ids = server.store.leases_by_expiry().await.map_err(from_store)?;
    Ok(LeaseLeasesResponse {
        header: Some(server.header(server.store.revision())),
        leases: ids.into_iter().map(|id| LeaseStatus { id }).collect(),
    })
}
