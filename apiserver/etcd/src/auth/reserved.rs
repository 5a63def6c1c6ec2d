//! What a client with a [`Restriction`] may not use: Kubernetes's keys, and the administrative calls
//! that would reveal or destroy them.

use mainstay_engine::Store;
use mainstay_net::grpc::{Code, Status};

use super::permission::{Access, Span};
use super::required::{RequiredPermissions, Who};
use crate::access::Restriction;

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
    super::leases::check_keys(store, required.leases.clone(), |_, key| {
        match key.starts_with(KUBERNETES_PREFIX) || key == COMPACTION_KEY {
            true => Err(denied(restriction)),
            false => Ok(()),
        }
    })
    .await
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
             /registry/, compact_rev_key and administration; use one with that group, such as \
             pki/admin.crt"
        }
    };
    Status::new(Code::PermissionDenied, message)
}
