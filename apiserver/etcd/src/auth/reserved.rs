//! What a client with a [`Restriction`] may not use: the server's own keys, and the administrative calls
//! that would reveal or destroy them.

use mainstay_engine::Store;
use mainstay_net::grpc::{Code, Status};
use mainstay_net::own_keys::{COMPACTION, KUBERNETES, SERVER};

use super::permission::{Access, Span};
use super::required::{RequiredPermissions, Who};
use crate::access::Restriction;

/// Whether a restricted client is denied this access.
fn is_reserved(access: Access, span: &Span) -> bool {
    [KUBERNETES, SERVER].iter().any(|prefix| span.overlaps(&Span::prefix(prefix.as_bytes())))
        || (access == Access::Write && span.overlaps(&Span::key(COMPACTION.as_bytes())))
}

/// Checks a request of a restricted client.
pub(super) async fn check(
    store: &Store,
    restriction: Restriction,
    required: &RequiredPermissions,
) -> Result<(), Status> {
    let is_administrative = !matches!(required.who, Who::Anyone | Who::User);
    if is_administrative || required.keys.iter().any(|(access, span)| is_reserved(*access, span)) {
        return Err(denied(restriction));
    }
    super::leases::check_keys(store, required.leases.clone(), |_, key| {
        match is_reserved(Access::Write, &Span::key(key)) {
            true => Err(denied(restriction)),
            false => Ok(()),
        }
    })
    .await
}

fn denied(restriction: Restriction) -> Status {
    let message = match restriction {
        Restriction::LocalUser => {
            "permission denied: on the default listener, /registry/, /mainstay/, compact_rev_key and \
             administration are reserved for root and the server's user; set --listen-client-urls to \
             serve everyone"
        }
        Restriction::KubernetesUser => {
            "permission denied: a certificate of the Kubernetes CA needs the group system:masters for \
             /registry/, /mainstay/, compact_rev_key and administration; use one with that group, such as \
             pki/admin.crt"
        }
    };
    Status::new(Code::PermissionDenied, message)
}
