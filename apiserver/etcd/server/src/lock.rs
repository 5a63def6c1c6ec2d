//! The v3lockpb.Lock service: the oldest key under a lock's name holds it.

use mainstay_engine::request::{KeyRange, RangeRequest};
use mainstay_net::grpc::Status;
use mainstay_proto::kv::DeleteRangeRequest;
use mainstay_proto::lock::{LockRequest, LockResponse, UnlockRequest, UnlockResponse};

use super::candidates::{Candidate, prefix_of, unknown};
use super::{Authorized, errors, kv};

/// Responds when the caller holds the lock. A caller that disconnects while waiting leaves the
/// queue.
pub(super) async fn lock(server: Authorized, request: LockRequest) -> Result<LockResponse, Status> {
    let prefix = prefix_of(&request.name);
    let candidate = Candidate::join(&server, &prefix, request.lease, Default::default()).await?;
    candidate.wait(&prefix).await?;
    // The lease may have expired meanwhile, deleting the key.
    let range = RangeRequest::new(KeyRange::Single(candidate.key.clone()));
    let response = server.store.range(range).await.map_err(errors::from_store).map_err(unknown)?;
    if response.records.is_empty() {
        return Err(errors::SESSION_EXPIRED.into());
    }
    let (key, _) = candidate.keep();
    Ok(LockResponse { header: Some(server.header(response.revision)), key })
}

pub(super) async fn unlock(
    server: Authorized,
    request: UnlockRequest,
) -> Result<UnlockResponse, Status> {
    let deletion = DeleteRangeRequest { key: request.key, ..DeleteRangeRequest::default() };
    let response = kv::delete_range(server, deletion).await.map_err(unknown)?;
    Ok(UnlockResponse { header: response.header })
}
