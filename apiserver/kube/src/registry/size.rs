//! The size limit of a stored object, which is etcd's limit for a request.
//!
//! An external etcd applies its own. For the embedded store it is applied here, so that a cluster
//! can always move back to etcd.

use bytes::Bytes;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_machinery::value;
use mainstay_net::request::{self, Purpose, RequestState};
use mainstay_request::Stop;

use super::GenericRegistry;
use crate::catalog::Entry;
use crate::encoding::smaller_as_protobuf;
use crate::interruption::fail;
use crate::limits::COSTLY_UPDATE_GROWTH_BYTES;
use crate::storage::TOO_LARGE;

impl GenericRegistry {
    /// Refuses `new`, encoded as `value`, if it is above the limit. The limit does not apply to an
    /// object that was stored above it, under other flags or by another release, nor to a deletion mark.
    pub(super) async fn check_size(
        &self,
        entry: &Entry,
        old: Option<&Object>,
        new: &Object,
        value: &Bytes,
    ) -> Result<(), ApiError> {
        let Some(limit) = self.object_bytes.filter(|limit| value.len() > *limit) else {
            return Ok(());
        };
        // kube-apiserver stores built-in kinds as protobuf.
        let bytes = smaller_as_protobuf(entry, new, value.clone()).len();
        if bytes <= limit {
            return Ok(());
        }
        if let Some(old) = old {
            let is_marked = object::is_being_deleted(new) && !object::is_being_deleted(old);
            let stored = Box::pin(self.reader.encode(entry, old)).await?;
            if is_marked || smaller_as_protobuf(entry, old, stored).len() > limit {
                return Ok(());
            }
        }
        Err(ApiError::internal(format!(
            "{TOO_LARGE}: the object has {bytes} bytes, and --max-request-bytes allows {limit}"
        ))
        .with_origin(Origin::ObjectSize))
    }
}

/// Refuses a write that makes an object larger, and has taken more memory than a creation may. The rest of
/// an update's share is there so that whatever is stored can be changed again.
pub(super) fn check_growth(old: Option<&Object>, new: &Object) -> Result<(), ApiError> {
    let peak_bytes = request::with_current(RequestState::peak_bytes).unwrap_or(0);
    if peak_bytes == 0 {
        return Ok(());
    }
    let (limit_bytes, bytes) = (Purpose::Creation.limit_bytes(), |one| value::encode(one).len());
    if peak_bytes > limit_bytes && bytes(new) > old.map_or(0, bytes) + COSTLY_UPDATE_GROWTH_BYTES {
        return Err(fail(Stop::TooLarge { limit_bytes }));
    }
    Ok(())
}

pub(super) fn is_too_large(error: &ApiError) -> bool {
    error.is_from(Origin::ObjectSize)
}

/// Whether an apply is creating the object.
pub(super) fn is_applied(new: &Object) -> bool {
    let mut entries = object::list_at(new, &["metadata", "managedFields"]).iter();
    entries.len() == 1 && entries.all(|entry| entry["operation"] == "Apply")
}
