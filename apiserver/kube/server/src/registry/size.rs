//! The size limit of a stored object, which is etcd's limit for a request.
//!
//! It applies to what kube-apiserver would send to etcd, whatever this server stores. So both accept the
//! same objects, and a cluster can always move back.

use bytes::Bytes;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::interruption::fail;
use mainstay_kube_base::limits::{ESCAPED_BYTES_FACTOR, SMALL_GROWTH_BYTES};
use mainstay_kube_base::storage::TOO_LARGE;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_machinery::value;
use mainstay_net::request::{self, Purpose, RequestState};
use mainstay_request::Stop;

use super::Registry;
use crate::limits::ETCD_REQUEST_OVERHEAD_BYTES;

impl Registry {
    /// The limit, unless an object that this server stores as `value` is within it in any encoding.
    pub(super) fn limit_in_reach(&self, value: &[u8]) -> Option<usize> {
        self.object_bytes.filter(|limit| value.len() > limit / ESCAPED_BYTES_FACTOR)
    }

    /// The bytes to store for `new`, or its refusal. An object that is stored above the limit can still be
    /// changed, and may grow a little: one that was imported, written under other flags, or marked for
    /// deletion at the limit.
    pub(super) async fn encode_within_limit(
        &self,
        entry: &Entry,
        key: &[u8],
        old: Option<&Object>,
        new: &Object,
    ) -> Result<Bytes, ApiError> {
        let value = self.reader.encode(entry, new).await?;
        let Some(limit) = self.limit_in_reach(&value) else { return Ok(value) };
        let request_bytes =
            |upstream: &Bytes| upstream.len() + 2 * key.len() + ETCD_REQUEST_OVERHEAD_BYTES;
        let upstream = entry.upstream_form(new, &value);
        let bytes = request_bytes(&upstream);
        if bytes <= limit {
            return Ok(value);
        }
        if let Some(old) = old {
            let stored = Box::pin(self.reader.encode(entry, old)).await?;
            if is_tolerated(request_bytes(&entry.upstream_form(old, &stored)), bytes, limit) {
                return Ok(value);
            }
        }
        // An external etcd may have a higher limit, so it decides.
        if self.storage.properties().limits_request_size {
            return Ok(upstream);
        }
        Err(ApiError::internal(format!(
            "{TOO_LARGE}: the object needs {bytes} bytes, and --max-request-bytes allows {limit}"
        ))
        .with_origin(Origin::ObjectSize))
    }
}

/// Whether an object may go from `old_bytes` to `new_bytes`, which is above `limit`. One that is barely
/// above it has a fixed ceiling, so that small steps cannot take an accepted object to any size.
fn is_tolerated(old_bytes: usize, new_bytes: usize, limit: usize) -> bool {
    let ceiling = limit + SMALL_GROWTH_BYTES;
    let ceiling = if old_bytes > ceiling { old_bytes + SMALL_GROWTH_BYTES } else { ceiling };
    old_bytes > limit && new_bytes <= ceiling
}

/// Refuses a write that makes an object larger, and has taken more memory than a creation may. The rest of
/// an update's share is there so that whatever is stored can be changed again.
pub(super) fn check_growth(old: Option<&Object>, new: &Object) -> Result<(), ApiError> {
    let peak_bytes = request::with_current(RequestState::peak_bytes).unwrap_or(0);
    if peak_bytes == 0 {
        return Ok(());
    }
    let limit_bytes = Purpose::Creation.limit_bytes();
    let bytes = |one| value::encode(one).len();
    if peak_bytes > limit_bytes && bytes(new) > old.map_or(0, bytes) + SMALL_GROWTH_BYTES {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_steps_do_not_take_an_accepted_object_far_above_the_limit() {
        let ceiling = 1000 + SMALL_GROWTH_BYTES;
        assert!(!is_tolerated(1000, 1001, 1000));
        assert!(is_tolerated(1001, ceiling, 1000));
        assert!(!is_tolerated(ceiling, ceiling + 1, 1000));
        assert!(is_tolerated(50_000, 50_000 + SMALL_GROWTH_BYTES, 1000));
    }
}
