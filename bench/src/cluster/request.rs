//! The requests of a simulated cluster, independent of the protocol that carries them.

use super::result::Class;

/// A pod. Its name and contents follow from these numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Pod {
    pub(super) node: u64,
    pub(super) serial: u64,
}

/// The statuses that a kubelet reports during a pod's life.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Creating,
    Running,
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

/// A request. Those about a node are sent with that node's session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Request {
    /// Creates the Node and its Lease.
    Register,
    /// Deletes the Node and its Lease.
    Deregister,
    RenewLease,
    /// A status heartbeat with this Unix time.
    NodeStatus(i64),
    CreatePod(Pod),
    /// Creates a pod that already names its node; used for setup.
    CreateBoundPod(Pod),
    Bind(Pod),
    GetPod(Pod),
    PodStatus(Pod, Phase),
    /// An Event with this reason.
    Event(Pod, &'static str),
    /// A controller starts a graceful deletion.
    EvictPod(Pod),
    /// The kubelet completes the deletion.
    RemovePod(Pod),
    /// Replaces an endpoint in this service's EndpointSlice.
    UpdateSlice {
        service: u64,
        generation: u64,
    },
    List(List),
}

/// The resources whose watch events are checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Watched {
    Pods,
    Nodes,
    Leases,
    Slices,
}

/// A row of the results: Kubernetes states its SLOs per verb and resource.
pub(super) type Row = (&'static str, Class);

/// From a pod's creation being due until its `Running` status is acknowledged.
pub(super) const POD_STARTUP: Row = ("pod startup", Class::Startup);

impl Watched {
    pub(super) const ALL: [Self; 4] = [Self::Pods, Self::Nodes, Self::Leases, Self::Slices];

    pub(super) fn row(self) -> Row {
        let names = ["watch pods", "watch nodes", "watch leases", "watch endpointslices"];
        (names[self as usize], Class::Watch)
    }
}

impl Request {
    pub(super) fn row(self) -> Row {
        let write = |name| (name, Class::Write);
        match self {
            Self::Register => write("create nodes"),
            Self::Deregister => write("delete nodes"),
            Self::RenewLease => write("update leases"),
            Self::NodeStatus(_) => write("patch nodes/status"),
            Self::CreatePod(_) | Self::CreateBoundPod(_) => write("create pods"),
            Self::Bind(_) => write("create pods/binding"),
            Self::PodStatus(..) => write("patch pods/status"),
            Self::Event(..) => write("create events"),
            Self::EvictPod(_) | Self::RemovePod(_) => write("delete pods"),
            Self::UpdateSlice { .. } => write("update endpointslices"),
            Self::GetPod(_) => ("get pods", Class::Read),
            Self::List(List::PodPage) => ("list pods, one page", Class::List),
            Self::List(List::Pods) => ("list pods", Class::List),
            Self::List(List::Nodes) => ("list nodes", Class::List),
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
            Self::UpdateSlice { .. } => Some((Watched::Slices, false)),
            _ => None,
        }
    }
}
