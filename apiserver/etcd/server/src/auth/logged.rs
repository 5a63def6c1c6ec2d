//! Judges the requests in an etcd's log. etcd logs a request first, and refuses it when it is applied.

use bytes::Bytes;
use mainstay_engine::LeaseId;

use super::document;
use super::permission::Span;
use super::required::{Guarded, Identity, View};

/// Users and roles that do not change.
pub(crate) struct Rules(View);

impl Rules {
    /// From the store's document of users and roles.
    pub(crate) fn decode(content: &Bytes) -> Result<Rules, String> {
        Ok(Rules(View::new(document::decode(Some(content))?)))
    }

    /// Whether `user`, who signed in at this revision of the rules, may make the request.
    pub(crate) fn allow(
        &self,
        (user, revision): (&str, u64),
        request: &impl Guarded,
        keys_of: impl Fn(LeaseId) -> Vec<Bytes>,
    ) -> bool {
        let Rules(view) = self;
        if !view.state.enabled {
            return true;
        }
        let Ok(required) = request.required() else { return false };
        let who = Identity { user: user.into(), revision };
        view.check(Some(&who), &required).is_ok_and(|checks_leases| {
            !checks_leases
                || required.leases.iter().all(|(access, lease)| {
                    let may = |key: &Bytes| view.keys(Some(&who), *access, &Span::key(key)).is_ok();
                    keys_of(*lease).iter().all(may)
                })
        })
    }
}
