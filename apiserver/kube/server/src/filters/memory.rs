//! Charges a connection's memory to its user, and reserves what long selectors hold.

use crate::limits::{
    HEADER_FIELD_BYTES, SELECTOR_COPIES, UNRESERVED_HEAD_BYTES, UNRESERVED_QUERY_BYTES,
};
use http::request::Parts;
use mainstay_credentials::names::MASTERS_GROUP;
use mainstay_credentials::{User, account_of, node_named};
use mainstay_kube_base::interruption::fail;
use mainstay_machinery::request::field_selector::FieldSelector;
use mainstay_machinery::request::label_selector::LabelSelector;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::status::ApiError;
use mainstay_net::client_memory::{self, Pressure, Reservation};
use mainstay_net::request::{self, Held};
use mainstay_request::allocation::measure;
use mainstay_runtime::classes::{Class, Group};
use mainstay_runtime::timer::monotonic_us;

use crate::request_context::RequestContext;

/// Other requests go on. They hold little, or the network layer refuses them by their size.
pub(super) fn admit(info: &RequestInfo, user: &User) -> Result<(), ApiError> {
    let (name, has_reserve) = account(user);
    if client_memory::identify(name, has_reserve) == Pressure::Over
        && matches!(info.verb, "list" | "watch")
    {
        let text = "the memory for clients' connections and unread responses is used up \
                    (--max-held-bytes), please try again later";
        return Err(ApiError::too_many_requests(text, 1));
    }
    Ok(())
}

/// Waits for a request's scheduling class, and charges its head to the user meanwhile. `parsed_bytes` is what
/// the parsed path and query take.
pub(super) async fn wait_to_begin(
    class: Class,
    group: Group,
    held: Held,
    head: &Parts,
    parsed_bytes: usize,
) -> Result<(), ApiError> {
    let bytes = || (head_bytes(head) + parsed_bytes).saturating_sub(UNRESERVED_HEAD_BYTES);
    let text = "this user's waiting requests have used up its memory (--max-held-bytes), please try again later";
    let waited = request::wait_to_begin(class, group, monotonic_us(), held, bytes).await;
    waited.map(drop).ok_or_else(|| ApiError::too_many_requests(text, 1))
}

pub(super) fn url_bytes(head: &Parts) -> usize {
    head.uri.path_and_query().map_or(0, |target| target.as_str().len())
}

fn head_bytes(head: &Parts) -> usize {
    let fields = head.headers.iter();
    let fields = fields.map(|(name, value)| HEADER_FIELD_BYTES + name.as_str().len() + value.len());
    fields.sum::<usize>() + url_bytes(head)
}

/// Reserves the memory of long selectors, which shared indexes and the response hold for a long time.
pub(super) async fn reserve(call: &RequestContext) -> Result<Option<Reservation>, ApiError> {
    let query_bytes = call.head.uri.query().map_or(0, str::len);
    if query_bytes < UNRESERVED_QUERY_BYTES {
        return Ok(None);
    }
    let [labels, fields] = ["labelSelector", "fieldSelector"].map(|name| call.query.text(name));
    let parsed_bytes =
        measure(|| (LabelSelector::parse(labels), FieldSelector::parse_sorted(fields))).1;
    let requester = client_memory::Requester::current();
    let bytes = SELECTOR_COPIES * (query_bytes + parsed_bytes);
    Box::pin(requester.reserve(bytes)).await.map(Some).map_err(fail)
}

/// The name that a user's memory is charged to, and whether the user may use the reserve. A tenant can
/// create any number of service accounts, so those of a namespace count as one user.
fn account(user: &User) -> (&str, bool) {
    let name = user.name.as_str();
    match account_of(name) {
        Some(("kube-system", _)) => (name, true),
        Some((_, account)) => (&name[..name.len() - account.len() - 1], user.is_in(MASTERS_GROUP)),
        None => {
            let is_component =
                matches!(name, "system:kube-controller-manager" | "system:kube-scheduler");
            (name, is_component || node_named(name).is_some() || user.is_in(MASTERS_GROUP))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_control_plane_has_the_reserve_and_a_namespace_is_one_user() {
        for (name, group, charged, has_reserve) in [
            ("alice", "dev", "alice", false),
            ("alice", MASTERS_GROUP, "alice", true),
            ("system:node:a", "system:nodes", "system:node:a", true),
            ("system:kube-scheduler", "", "system:kube-scheduler", true),
            ("system:serviceaccount:shop:web", "", "system:serviceaccount:shop", false),
            (
                "system:serviceaccount:kube-system:a",
                "",
                "system:serviceaccount:kube-system:a",
                true,
            ),
        ] {
            let user =
                User { name: name.to_owned(), groups: vec![group.to_owned()], ..User::default() };
            assert_eq!(account(&user), (charged, has_reserve));
        }
    }
}
