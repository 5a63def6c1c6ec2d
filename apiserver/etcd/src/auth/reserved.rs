//! What a client with a [`Restriction`] may not use: Kubernetes's keys, and the administrative calls
//! that would reveal or destroy them.

use mainstay_engine::{Store, StoreError};
use mainstay_net::grpc::{Code, Status};

use super::permission::{Access, Span};
use super::required::{RequiredPermissions, Who};
use crate::access::Restriction;
use crate::errors::from_store;

const KUBERNETES_PREFIX: &[u8] = b"/registry/";

/// API servers take turns at compaction by this key, so whoever keeps writing it stops them.
const COMPACTION_KEY: &[u8] = b"compact_rev_key";

/// Checks a request of a restricted client.
pub(super) async fn check(
    store: &Store,
    restriction: Restriction,
    required: &RequiredPermissions,
) -> Result<(), Status> {
    let (objects, compaction) = (Span::prefix(KUBERNETES_PREFIX), Span::key(COMPACTION_KEY));
    let is_reserved = |(access, span): &(Access, Span)| {
        span.overlaps(&objects) || (*access == Access::Write && span.overlaps(&compaction))
    };
    let is_administrative = !matches!(required.who, Who::Anyone | Who::User);
    if is_administrative || required.keys.iter().any(is_reserved) {
        return Err(denied(restriction));
    }
    for (_, lease) in &required.leases {
        let keys = match store.lease_time_to_live(*lease, true).await {
            Ok(status) => status.keys,
            Err(StoreError::LeaseNotFound(_)) => continue,
            Err(error) => return Err(from_store(error)),
        };
        if keys.iter().any(|key| key.starts_with(KUBERNETES_PREFIX) || key == COMPACTION_KEY) {
            return Err(denied(restriction));
        }
    }
    Ok(())
}

fn denied(restriction: Restriction) -> Status {
    let message = match restriction {
        Restriction::LocalUser => {
            "permission denied: on the default listener, /registry/, compact_rev_key and \
             administration are reserved for root and the server's user; set --listen-client-urls to \
             serve everyone"
        }
        Restriction::KubernetesUser => {
            "permission denied: a certificate of the Kubernetes CA needs the group system:masters for \
             /registry/, compact_rev_key and administration; set --trusted-ca-file to trust all \
             certificates of a CA"
        }
    };
    Status::new(Code::PermissionDenied, message)
}
