//! The keys that are attached to the leases of a request, which only the leader knows.

use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use mainstay_engine::{LeaseId, Store, StoreError};
use mainstay_net::grpc::Status;

use super::permission::Access;
use crate::errors::from_store;
use crate::limits::LEASE_LOOKUPS;

/// Passes each key to `check`. A missing lease is not a permission error; the request itself reports it.
pub(super) async fn check_keys(
    store: &Store,
    mut leases: Vec<(Access, LeaseId)>,
    check: impl Fn(Access, &Bytes) -> Result<(), Status>,
) -> Result<(), Status> {
    leases.sort_unstable_by_key(|(_, lease)| *lease);
    leases.dedup();
    let look_up =
        |(access, lease)| async move { (access, store.lease_time_to_live(lease, true).await) };
    let mut found = stream::iter(leases).map(look_up).buffer_unordered(LEASE_LOOKUPS);
    while let Some((access, outcome)) = found.next().await {
        match outcome {
            Ok(status) => status.keys.iter().try_for_each(|key| check(access, key))?,
            Err(StoreError::LeaseNotFound(_)) => {}
            Err(error) => return Err(from_store(error)),
        }
    }
    Ok(())
}
