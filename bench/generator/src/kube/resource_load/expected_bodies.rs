//! The bodies that the built-in mixes send, spelled out. A test holds the load files to these bytes.

use crate::kube::objects::{
    CONDITIONS, LEASE_NAMESPACE, NAMESPACE, STAMP_DIGITS, micro_time, node_name, time,
};
use time::OffsetDateTime;

/// The node of pod `number`: 30 share one, as in Kubernetes' own tests of scale.
pub(super) fn node_of_pod(number: u64) -> String {
    node_name(number / 30)
}

/// A node as a kubelet registers it, but cordoned, so that a live cluster sends it no pods.
pub(super) fn node(number: u64) -> String {
    let name = node_name(number);
    let now = time(OffsetDateTime::now_utc());
    let resources = r#"{"cpu":"8","ephemeral-storage":"100Gi","memory":"32Gi","pods":"110"}"#;
    format!(
        r#"{{"apiVersion":"v1","kind":"Node","metadata":{{"name":"{name}","labels":{{"kubernetes.io/hostname":"{name}","kubernetes.io/os":"linux","kubernetes.io/arch":"amd64"}}}},"spec":{{"unschedulable":true}},"status":{{"capacity":{resources},"allocatable":{resources},"addresses":[{{"type":"InternalIP","address":"10.1.0.1"}},{{"type":"Hostname","address":"{name}"}}],"conditions":[{}]}}}}"#,
        conditions(&now)
    )
}

fn conditions(now: &str) -> String {
    let conditions = CONDITIONS.map(|(kind, status, reason)| {
        format!(
            r#"{{"type":"{kind}","status":"{status}","reason":"{reason}","message":"kubelet is fine","lastHeartbeatTime":"{now}","lastTransitionTime":"{now}"}}"#
        )
    });
    conditions.join(",")
}

/// A node's Lease. The holder's identity and the times are what a kubelet writes.
pub(super) fn lease(number: u64) -> String {
    let uid = "5b1c0f4e-8d0a-4a57-9f3e-2f6f0b7d9a11";
    owned_lease(number, LEASE_NAMESPACE, Some(["Node", &node_name(number), uid]))
}

/// A node's Lease in any namespace. `owner` is the kind, name and UID of a core object.
fn owned_lease(number: u64, namespace: &str, owner: Option<[&str; 3]>) -> String {
    let name = node_name(number);
    let now = micro_time(OffsetDateTime::now_utc());
    let owner = owner.map_or_else(String::new, |[kind, name, uid]| {
        format!(r#"{{"apiVersion":"v1","kind":"{kind}","name":"{name}","uid":"{uid}"}}"#)
    });
    format!(
        r#"{{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{{"name":"{name}","namespace":"{namespace}","ownerReferences":[{owner}]}},"spec":{{"holderIdentity":"{name}","leaseDurationSeconds":40,"renewTime":"{now}"}}}}"#
    )
}

/// A ConfigMap of 512 bytes of data with a stamp of nanoseconds.
pub(super) fn config_map(number: u64) -> String {
    let filling = "x".repeat(512);
    let stamp = stamp(0);
    format!(
        r#"{{"apiVersion":"v1","kind":"ConfigMap","metadata":{{"name":"bench-{number:07}","namespace":"{NAMESPACE}"}},"data":{{"filling":"{filling}","stamp":"{stamp}"}}}}"#
    )
}

/// A fixed-width timestamp.
fn stamp(nanoseconds: u64) -> String {
    format!("{nanoseconds:0STAMP_DIGITS$}")
}

/// A typical pod: two containers, requests and limits, a few labels. A bound pod also has its
/// node's name as the label `set`.
pub(super) fn pod(name: &str, node: Option<&str>) -> String {
    let member = |name| node.map(|node| format!(r#""{name}":"{node}","#)).unwrap_or_default();
    let label = member("set");
    let bound = member("nodeName");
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
pub(super) fn event(name: &str, pod: &str) -> String {
    let now = time(OffsetDateTime::now_utc());
    format!(
        r#"{{"apiVersion":"v1","kind":"Event","metadata":{{"name":"{name}","namespace":"{NAMESPACE}"}},"involvedObject":{{"apiVersion":"v1","kind":"Pod","name":"{pod}","namespace":"{NAMESPACE}","uid":"5b1c0f4e-8d0a-4a57-9f3e-2f6f0b7d9a11","resourceVersion":"4711","fieldPath":"spec.containers{{server}}"}},"reason":"Started","message":"Container started","source":{{"component":"kubelet","host":"bench-node-0000001"}},"firstTimestamp":"{now}","lastTimestamp":"{now}","count":1,"type":"Normal","reportingComponent":"kubelet","reportingInstance":"bench-node-0000001"}}"#
    )
}

/// What client-go's recorder sends when an [`event`] happens again.
pub(super) fn event_patch(count: u64) -> String {
    let now = time(OffsetDateTime::now_utc());
    format!(r#"{{"count":{count},"lastTimestamp":"{now}","message":"Container started"}}"#)
}

/// What a scheduler posts.
pub(super) fn binding(pod: &str, node: &str) -> String {
    format!(
        r#"{{"apiVersion":"v1","kind":"Binding","metadata":{{"name":"{pod}","namespace":"{NAMESPACE}"}},"target":{{"apiVersion":"v1","kind":"Node","name":"{node}"}}}}"#
    )
}

/// A kubelet's status patch for a running pod.
pub(super) fn pod_status_patch() -> String {
    let now = time(OffsetDateTime::now_utc());
    format!(
        r#"{{"status":{{"phase":"Running","podIP":"10.2.0.7","startTime":"{now}","conditions":[{{"type":"Ready","status":"True","lastTransitionTime":"{now}"}}]}}}}"#
    )
}
