//! What the default listener reserves for root and the server's own user while authentication is
//! disabled: Kubernetes's keys, and the administrative calls that would reveal or destroy them.

use mainstay_engine::{Store, StoreError};
use mainstay_net::grpc::{Code, Status};

use super::need::{Need, Who};
use super::permission::Span;
use crate::errors::from_store;

const KUBERNETES_PREFIX: &[u8] = b"/registry/";

/// Checks a request of another local user.
pub(super) async fn check(store: &Store, need: &Need) -> Result<(), Status> {
    let reserved = Span::prefix(KUBERNETES_PREFIX);
    let is_administrative = !matches!(need.who, Who::Anyone | Who::User);
    if is_administrative || need.keys.iter().any(|(_, span)| span.overlaps(&reserved)) {
        return Err(denied());
    }
    for (_, lease) in &need.leases {
        let keys = match store.lease_time_to_live(*lease, true).await {
            Ok(status) => status.keys,
            Err(StoreError::LeaseNotFound(_)) => continue,
            Err(error) => return Err(from_store(error)),
        };
        if keys.iter().any(|key| key.starts_with(KUBERNETES_PREFIX)) {
            return Err(denied());
        }
    }
    Ok(())
}

fn denied() -> Status {
    Status::new(
        Code::PermissionDenied,
        "permission denied: on the default listener, /registry/ and administration are reserved \
         for root and the server's user; set --listen-client-urls to serve everyone",
    )
}
