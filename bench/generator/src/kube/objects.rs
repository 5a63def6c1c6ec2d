//! Names, times and pieces of JSON that the loads share.

use std::ops::Range;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use time::OffsetDateTime;
use time::macros::format_description;

/// Where pods and ConfigMaps of the load live.
pub const NAMESPACE: &str = "mainstay-bench";
/// Where the Leases of nodes live.
pub(crate) const LEASE_NAMESPACE: &str = "kube-node-lease";

/// Path of the nodes.
pub(crate) const NODES: &str = "/api/v1/nodes";
/// Path of the Leases.
pub(crate) const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";

/// `DeleteOptions` without a grace period.
pub(crate) const DELETE_NOW: &str = r#"{"gracePeriodSeconds":0}"#;
/// The width of the timestamp that watchers read.
pub(crate) const STAMP_DIGITS: usize = 20;

/// The name of node `number`.
#[must_use]
#[cfg(test)]
pub(crate) fn node_name(number: u64) -> String {
    format!("bench-node-{number:07}")
}

/// A time as Kubernetes' MicroTime.
#[must_use]
pub(crate) fn micro_time(at: OffsetDateTime) -> String {
    let format =
        format_description!("[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:6]Z");
    at.format(&format).unwrap_or_default()
}

/// A time as Kubernetes' Time.
#[must_use]
pub fn time(at: OffsetDateTime) -> String {
    let format = format_description!("[year]-[month]-[day]T[hour]:[minute]:[second]Z");
    at.format(&format).unwrap_or_default()
}

/// A namespace.
#[must_use]
pub(crate) fn namespace(name: &str) -> String {
    format!(r#"{{"apiVersion":"v1","kind":"Namespace","metadata":{{"name":"{name}"}}}}"#)
}

/// The service account that pods need where no controller makes it.
#[must_use]
pub(crate) fn service_account() -> String {
    r#"{"apiVersion":"v1","kind":"ServiceAccount","metadata":{"name":"default"}}"#.to_owned()
}

/// Type, status and reason of a healthy node's conditions.
pub(crate) const CONDITIONS: [(&str, &str, &str); 4] = [
    ("MemoryPressure", "False", "KubeletHasSufficientMemory"),
    ("DiskPressure", "False", "KubeletHasNoDiskPressure"),
    ("PIDPressure", "False", "KubeletHasSufficientPID"),
    ("Ready", "True", "KubeletReady"),
];

/// A kubelet's status heartbeat: a strategic merge patch with only the changed times and the order
/// of the conditions.
#[must_use]
pub(crate) fn node_status_patch(at: OffsetDateTime) -> String {
    let now = time(at);
    let order = CONDITIONS.map(|(kind, ..)| format!(r#"{{"type":"{kind}"}}"#)).join(",");
    let conditions =
        CONDITIONS.map(|(kind, ..)| format!(r#"{{"lastHeartbeatTime":"{now}","type":"{kind}"}}"#));
    format!(
        r#"{{"status":{{"$setElementOrder/conditions":[{order}],"conditions":[{}]}}}}"#,
        conditions.join(",")
    )
}

/// The path of the Leases in a namespace.
pub fn leases_in(namespace: &str) -> String {
    format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases")
}

/// A reference to an owner in the core group.
pub(crate) fn owner_reference(kind: &str, name: &str, uid: &str) -> String {
    format!(r#"{{"apiVersion":"v1","kind":"{kind}","name":"{name}","uid":"{uid}"}}"#)
}

/// Percent-encodes the value of a query parameter.
pub(crate) fn query_value(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// Where the text of the JSON string member `name` lies in a compact document: the first member of
/// that name.
#[must_use]
pub(crate) fn string_member(document: &[u8], name: &str) -> Option<Range<usize>> {
    let needle = format!("\"{name}\":\"");
    let found = memchr::memmem::find(document, needle.as_bytes())?;
    let start = found + needle.len();
    let length = document[start..].iter().position(|byte| *byte == b'"')?;
    Some(start..start + length)
}

/// The document with other text in its string member `name`, as a client sends an object back that
/// it has received.
#[must_use]
pub(crate) fn with_member(document: &[u8], name: &str, text: &str) -> Option<Vec<u8>> {
    let range = string_member(document, name)?;
    Some([&document[..range.start], text.as_bytes(), &document[range.end..]].concat())
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn objects_are_json() {
        for text in
            [namespace("a"), service_account(), node_status_patch(OffsetDateTime::UNIX_EPOCH)]
        {
            let parsed: Result<Value, _> = serde_json::from_str(&text);
            assert!(parsed.is_ok(), "{text}");
        }
    }

    #[test]
    fn an_object_goes_back_with_a_new_member() {
        let document = br#"{"metadata":{"name":"a"},"data":{"stamp":"1","other":"2"}}"#;
        let changed = with_member(document, "stamp", "33").unwrap();
        let expected = br#"{"metadata":{"name":"a"},"data":{"stamp":"33","other":"2"}}"#;
        assert_eq!(changed, expected);
        assert_eq!(with_member(document, "absent", "1"), None);
    }
}
