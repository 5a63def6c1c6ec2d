//! The objects of the load as JSON, and where they live.

use std::ops::Range;

use time::OffsetDateTime;
use time::macros::format_description;

/// Where pods and ConfigMaps of the load live.
pub const NAMESPACE: &str = "mainstay-bench";
/// Where the Leases of nodes live.
pub const LEASE_NAMESPACE: &str = "kube-node-lease";

/// Path of the ConfigMaps.
pub const CONFIG_MAPS: &str = "/api/v1/namespaces/mainstay-bench/configmaps";
/// Path of the pods.
pub const PODS: &str = "/api/v1/namespaces/mainstay-bench/pods";
/// Path of the events.
pub const EVENTS: &str = "/api/v1/namespaces/mainstay-bench/events";
/// Path of the nodes.
pub const NODES: &str = "/api/v1/nodes";
/// Path of the Leases.
pub const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";

/// Path of the Leases in the load's own namespace.
pub(crate) const OWN_LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/mainstay-bench/leases";
/// `DeleteOptions` without a grace period.
pub(crate) const DELETE_NOW: &str = r#"{"gracePeriodSeconds":0}"#;
/// The width of a [`stamp`].
pub(crate) const STAMP_DIGITS: usize = 20;

/// Path of the service accounts.
pub const SERVICE_ACCOUNTS: &str = "/api/v1/namespaces/mainstay-bench/serviceaccounts";

/// The name of node `number`.
#[must_use]
pub fn node_name(number: u64) -> String {
    format!("bench-node-{number:07}")
}

/// The node of pod `number`: 30 share one, as in Kubernetes' own tests of scale.
#[must_use]
pub fn node_of_pod(number: u64) -> String {
    node_name(number / 30)
}

/// A time as Kubernetes' MicroTime.
#[must_use]
pub fn micro_time(at: OffsetDateTime) -> String {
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
pub fn namespace(name: &str) -> String {
    format!(r#"{{"apiVersion":"v1","kind":"Namespace","metadata":{{"name":"{name}"}}}}"#)
}

/// The service account that pods need where no controller makes it.
#[must_use]
pub fn service_account() -> String {
    r#"{"apiVersion":"v1","kind":"ServiceAccount","metadata":{"name":"default"}}"#.to_owned()
}

/// A node as a kubelet registers it, but cordoned, so that a live cluster sends it no pods.
#[must_use]
pub fn node(number: u64) -> String {
    let (name, now) = (node_name(number), time(OffsetDateTime::now_utc()));
    let resources = r#"{"cpu":"8","ephemeral-storage":"100Gi","memory":"32Gi","pods":"110"}"#;
    format!(
        r#"{{"apiVersion":"v1","kind":"Node","metadata":{{"name":"{name}","labels":{{"kubernetes.io/hostname":"{name}","kubernetes.io/os":"linux","kubernetes.io/arch":"amd64"}}}},"spec":{{"unschedulable":true}},"status":{{"capacity":{resources},"allocatable":{resources},"addresses":[{{"type":"InternalIP","address":"10.1.0.1"}},{{"type":"Hostname","address":"{name}"}}],"conditions":[{}]}}}}"#,
        conditions(&now)
    )
}

/// Type, status and reason of a healthy node's conditions.
pub(crate) const CONDITIONS: [(&str, &str, &str); 4] = [
    ("MemoryPressure", "False", "KubeletHasSufficientMemory"),
    ("DiskPressure", "False", "KubeletHasNoDiskPressure"),
    ("PIDPressure", "False", "KubeletHasSufficientPID"),
    ("Ready", "True", "KubeletReady"),
];

fn conditions(now: &str) -> String {
    let conditions = CONDITIONS.map(|(kind, status, reason)| {
        format!(
            r#"{{"type":"{kind}","status":"{status}","reason":"{reason}","message":"kubelet is fine","lastHeartbeatTime":"{now}","lastTransitionTime":"{now}"}}"#
        )
    });
    conditions.join(",")
}

/// A kubelet's status heartbeat: a strategic merge patch with only the changed times and the order
/// of the conditions.
#[must_use]
pub fn node_status_patch(at: OffsetDateTime) -> String {
    let now = time(at);
    let order = CONDITIONS.map(|(kind, ..)| format!(r#"{{"type":"{kind}"}}"#)).join(",");
    let conditions =
        CONDITIONS.map(|(kind, ..)| format!(r#"{{"lastHeartbeatTime":"{now}","type":"{kind}"}}"#));
    format!(
        r#"{{"status":{{"$setElementOrder/conditions":[{order}],"conditions":[{}]}}}}"#,
        conditions.join(",")
    )
}

/// A node's Lease. The holder's identity and the times are what a kubelet writes.
#[must_use]
pub fn lease(number: u64) -> String {
    let uid = "5b1c0f4e-8d0a-4a57-9f3e-2f6f0b7d9a11";
    owned_lease(number, LEASE_NAMESPACE, Some(["Node", &node_name(number), uid]))
}

/// A node's Lease in any namespace. `owner` is the kind, name and UID of a core object.
pub(crate) fn owned_lease(number: u64, namespace: &str, owner: Option<[&str; 3]>) -> String {
    let (name, now) = (node_name(number), micro_time(OffsetDateTime::now_utc()));
    let owner = owner.map_or_else(String::new, |[kind, name, uid]| {
        format!(r#"{{"apiVersion":"v1","kind":"{kind}","name":"{name}","uid":"{uid}"}}"#)
    });
    format!(
        r#"{{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{{"name":"{name}","namespace":"{namespace}","ownerReferences":[{owner}]}},"spec":{{"holderIdentity":"{name}","leaseDurationSeconds":40,"renewTime":"{now}"}}}}"#
    )
}

/// Percent-encodes the value of a query parameter.
pub(crate) fn query_value(text: &str) -> String {
    let encode = |byte: u8| match byte.is_ascii_alphanumeric() || b"-_.".contains(&byte) {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    text.bytes().map(encode).collect()
}

/// A ConfigMap of 512 bytes of data with a stamp of nanoseconds.
#[must_use]
pub fn config_map(number: u64) -> String {
    let filling = "x".repeat(512);
    let stamp = stamp(0);
    format!(
        r#"{{"apiVersion":"v1","kind":"ConfigMap","metadata":{{"name":"bench-{number:07}","namespace":"{NAMESPACE}"}},"data":{{"filling":"{filling}","stamp":"{stamp}"}}}}"#
    )
}

/// A fixed-width timestamp.
#[must_use]
pub fn stamp(nanoseconds: u64) -> String {
    format!("{nanoseconds:0STAMP_DIGITS$}")
}

/// A typical pod: two containers, requests and limits, a few labels. A bound pod also has its
/// node's name as the label `set`.
#[must_use]
pub fn pod(name: &str, node: Option<&str>) -> String {
    let member = |name| node.map(|node| format!(r#""{name}":"{node}","#)).unwrap_or_default();
    let (label, bound) = (member("set"), member("nodeName"));
    let container = |name: &str| {
        format!(
            r#"{{"name":"{name}","image":"registry.example/app/{name}:1.2.3","env":[{{"name":"MODE","value":"production"}}],"ports":[{{"containerPort":8080}}],"resources":{{"requests":{{"cpu":"100m","memory":"128Mi"}},"limits":{{"cpu":"500m","memory":"256Mi"}}}}}}"#
        )
    };
    format!(
        r#"{{"apiVersion":"v1","kind":"Pod","metadata":{{"name":"{name}","namespace":"{NAMESPACE}","labels":{{{label}"app":"bench","tier":"web"}}}},"spec":{{{bound}"schedulerName":"mainstay-bench","automountServiceAccountToken":false,"containers":[{},{}]}}}}"#,
        container("server"),
        container("sidecar")
    )
}

/// The Event that a kubelet posts when it has started a container.
#[must_use]
pub fn event(name: &str, pod: &str) -> String {
    let now = time(OffsetDateTime::now_utc());
    format!(
        r#"{{"apiVersion":"v1","kind":"Event","metadata":{{"name":"{name}","namespace":"{NAMESPACE}"}},"involvedObject":{{"apiVersion":"v1","kind":"Pod","name":"{pod}","namespace":"{NAMESPACE}","uid":"5b1c0f4e-8d0a-4a57-9f3e-2f6f0b7d9a11","resourceVersion":"4711","fieldPath":"spec.containers{{server}}"}},"reason":"Started","message":"Container started","source":{{"component":"kubelet","host":"bench-node-0000001"}},"firstTimestamp":"{now}","lastTimestamp":"{now}","count":1,"type":"Normal","reportingComponent":"kubelet","reportingInstance":"bench-node-0000001"}}"#
    )
}

/// What client-go's recorder sends when an [`event`] happens again.
#[must_use]
pub fn event_patch(count: u64) -> String {
    let now = time(OffsetDateTime::now_utc());
    format!(r#"{{"count":{count},"lastTimestamp":"{now}","message":"Container started"}}"#)
}

/// What a scheduler posts.
#[must_use]
pub fn binding(pod: &str, node: &str) -> String {
    format!(
        r#"{{"apiVersion":"v1","kind":"Binding","metadata":{{"name":"{pod}","namespace":"{NAMESPACE}"}},"target":{{"apiVersion":"v1","kind":"Node","name":"{node}"}}}}"#
    )
}

/// A kubelet's status patch for a running pod.
#[must_use]
pub fn pod_status_patch() -> String {
    let now = time(OffsetDateTime::now_utc());
    format!(
        r#"{{"status":{{"phase":"Running","podIP":"10.2.0.7","startTime":"{now}","conditions":[{{"type":"Ready","status":"True","lastTransitionTime":"{now}"}}]}}}}"#
    )
}

/// Where the text of the JSON string member `name` lies in a compact document: the first member of
/// that name.
#[must_use]
pub fn string_member(document: &[u8], name: &str) -> Option<Range<usize>> {
    let needle = format!("\"{name}\":\"");
    let found = memchr::memmem::find(document, needle.as_bytes())?;
    let start = found + needle.len();
    let length = document[start..].iter().position(|byte| *byte == b'"')?;
    Some(start..start + length)
}

/// The document with other text in its string member `name`, as a client sends an object back that
/// it has received.
#[must_use]
pub fn with_member(document: &[u8], name: &str, text: &str) -> Option<Vec<u8>> {
    let range = string_member(document, name)?;
    Some([&document[..range.start], text.as_bytes(), &document[range.end..]].concat())
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn objects_are_json() {
        for text in [
            namespace("a"),
            service_account(),
            node(1),
            node_status_patch(OffsetDateTime::UNIX_EPOCH),
            lease(2),
            config_map(3),
            pod("p", None),
            pod("p", Some("node")),
            event("e", "p"),
            binding("p", "n"),
            pod_status_patch(),
        ] {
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
