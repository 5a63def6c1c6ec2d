//! The requests of a simulated cluster, independent of the protocol that carries them.

use super::layout::{Deployment, Endpoint, Object, Pod};
use super::result::Class;
use serde::{Deserialize, Serialize};

/// The statuses that a kubelet reports during a pod's life.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Creating,
    /// The init container of this number runs.
    Initializing(usize),
    /// It has ended, and the next container has not started.
    Initialized(usize),
    Running,
    /// It still runs, and the kubelet has seen its deletion.
    Stopping,
    Stopped,
}

/// The periodic lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum List {
    /// The first 500 pods of a namespace, as kubectl and dashboards request them.
    PodPage,
    /// All pods, as a starting controller requests them.
    Pods,
    Nodes,
}

/// What makes an update differ from the stored object.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Change {
    /// No two updates have the same, because a server skips a write that changes nothing.
    pub(super) serial: u64,
    /// A pod that has been replaced and still exists.
    pub(super) leaving: Option<Endpoint>,
}

/// How the user changes a Deployment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Edit {
    Replicas(u64),
    /// Makes it replace all its pods.
    Template,
}

/// A request. Those about a node are sent with that node's session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Request {
    /// Creates the Node and its Lease.
    Register,
    RenewLease,
    /// A status heartbeat with this Unix time.
    NodeStatus(i64),
    CreatePod(Pod),
    /// Creates a pod that already names its node; used for setup.
    CreateBoundPod(Pod),
    Bind(Pod),
    GetPod(Pod),
    /// The garbage collector reads a pod's metadata before it deletes the pod.
    GetDependent(Pod),
    PodStatus(Pod, Phase),
    /// An Event with this reason.
    Event(Pod, &'static str),
    /// A controller starts a graceful deletion.
    EvictPod(Pod),
    /// The kubelet completes the deletion.
    RemovePod(Pod),
    /// The kubelet requests the pod's service account token.
    Token(Pod),
    /// The kubelet reads a ConfigMap or Secret that a pod mounts.
    Get(Pod, Object),
    /// The user creates a Deployment, or a controller its ReplicaSet or an EndpointSlice.
    Create(Object),
    /// The same deletes it.
    Delete(Object),
    Patch(Deployment, Edit, Change),
    /// The Deployment controller changes the spec of the ReplicaSet.
    ScaleSet(Deployment, Change),
    /// A controller writes an EndpointSlice, or the status of a ReplicaSet or Deployment.
    Update(Object, Change),
    /// The API server compacts the history before its previous compaction.
    Compact,
    List(List),
}

/// The resources whose watch events are checked.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Watched {
    Pods,
    Nodes,
    Leases,
    Slices,
    Deployments,
    ReplicaSets,
}

/// A row of the results: Kubernetes states its SLOs per verb and resource.
pub(super) type Row = (&'static str, Class);

/// From a pod's creation being due until its `Running` status is acknowledged. With real
/// controllers: from the user's first event of the pod until the one with that status.
pub(super) const POD_STARTUP: Row = ("pod startup", Class::Startup);

pub(super) const TOKEN: Row = ("create serviceaccounts/token", Class::Write);

impl Watched {
    pub(super) const ALL: [Self; 6] =
        [Self::Pods, Self::Nodes, Self::Leases, Self::Slices, Self::Deployments, Self::ReplicaSets];

    pub(super) fn row(self) -> Row {
        let names = [
            "watch pods",
            "watch nodes",
            "watch leases",
            "watch endpointslices",
            "watch deployments",
            "watch replicasets",
        ];
        (names[self as usize], Class::Watch)
    }
}

impl Request {
    pub(super) fn row(self) -> Row {
        let write = |name| (name, Class::Write);
        match self {
            Self::Register => write("create nodes"),
            Self::RenewLease => write("update leases"),
            Self::NodeStatus(_) => write("patch nodes/status"),
            Self::CreatePod(_) | Self::CreateBoundPod(_) => write("create pods"),
            Self::Bind(_) => write("create pods/binding"),
            Self::PodStatus(..) => write("patch pods/status"),
            Self::Event(..) => write("create events"),
            Self::EvictPod(_) | Self::RemovePod(_) => write("delete pods"),
            Self::Token(_) => TOKEN,
            Self::Create(Object::Deployment(_)) => write("create deployments"),
            Self::Create(Object::ReplicaSet(_)) => write("create replicasets"),
            Self::Create(_) => write("create endpointslices"),
            Self::Delete(Object::Deployment(_)) => write("delete deployments"),
            Self::Delete(Object::ReplicaSet(_)) => write("delete replicasets"),
            Self::Delete(_) => write("delete endpointslices"),
            Self::Patch(..) => write("patch deployments"),
            Self::ScaleSet(..) => write("update replicasets"),
            Self::Update(Object::Deployment(_), _) => write("update deployments/status"),
            Self::Update(Object::ReplicaSet(_), _) => write("update replicasets/status"),
            Self::Update(..) => write("update endpointslices"),
            Self::Get(_, Object::Secret(_)) => ("get secrets", Class::Read),
            Self::Get(..) => ("get configmaps", Class::Read),
            // Like a list, it may take long.
            Self::Compact => ("compact", Class::List),
            Self::GetPod(_) | Self::GetDependent(_) => ("get pods", Class::Read),
            Self::List(List::PodPage) => ("list pods, one page", Class::List),
            Self::List(List::Pods) => ("list pods", Class::List),
            Self::List(List::Nodes) => ("list nodes", Class::List),
        }
    }

    /// The pod that must exist for a kubelet to be allowed this request.
    pub(super) fn authorizing_pod(self) -> Option<Pod> {
        match self {
            Self::GetPod(pod)
            | Self::PodStatus(pod, _)
            | Self::RemovePod(pod)
            | Self::Token(pod)
            | Self::Get(pod, _) => Some(pod),
            _ => None,
        }
    }

    /// The status with which a server refuses it if an earlier attempt has succeeded.
    pub(super) fn status_if_done(self) -> Option<u16> {
        match self {
            Self::Bind(_) => Some(409),
            Self::EvictPod(_) | Self::RemovePod(_) | Self::Delete(_) => Some(404),
            _ => None,
        }
    }

    /// The watched resource that it writes, and whether its node's own watches get the event too.
    pub(super) fn writes(self) -> Option<(Watched, bool)> {
        match self {
            Self::RenewLease => Some((Watched::Leases, false)),
            Self::NodeStatus(_) => Some((Watched::Nodes, true)),
            Self::CreatePod(_) => Some((Watched::Pods, false)),
            Self::Bind(_) | Self::PodStatus(..) | Self::EvictPod(_) | Self::RemovePod(_) => {
                Some((Watched::Pods, true))
            }
            Self::Patch(..) => Some((Watched::Deployments, false)),
            Self::ScaleSet(..) => Some((Watched::ReplicaSets, false)),
            Self::Create(object) | Self::Update(object, _) | Self::Delete(object) => {
                let watched = match object {
                    Object::Deployment(_) => Watched::Deployments,
                    Object::ReplicaSet(_) => Watched::ReplicaSets,
                    _ => Watched::Slices,
                };
                Some((watched, false))
            }
            _ => None,
        }
    }
}
