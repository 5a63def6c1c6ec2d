//! Which objects one shard of a cluster has, and which pod runs where.
//!
//! The proportions are those of Kubernetes' load test. Each 100 nodes have a namespace. A quarter
//! of its pods are in Deployments of 250, a quarter in Deployments of 30, and the rest in
//! Deployments of 5. Every other Deployment has a Service, and each has a ConfigMap and a Secret,
//! nine tenths of which are immutable. Shards share no object.
//!
//! A *position* numbers the pods in the order of their namespaces and Deployments. Consecutive
//! positions are on consecutive nodes, and a replacement takes the position of the old pod.
//!
//! In the load test's shape, those pods stay as they are. Further Deployments in the first namespace,
//! the *cycled* ones, go through the test's phases. Their pods have no position, and are *placed*
//! while they exist. So are all pods of real controllers.

use super::options::Shard;
use super::phases::LoadPhase;
use super::shape::Shape;
use crate::limits;
use crate::load::random::Random;
use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::time::Duration;

const NODES_PER_NAMESPACE: u64 = 100;
const DEPLOYMENT_SIZES: [u64; 3] = [250, 30, 5];
/// The default of the EndpointSlice controller.
pub(super) const ENDPOINTS_PER_SLICE: u64 = 100;
/// The pods of one namespace of the load test.
const NAMESPACE_PODS: u64 = 3000;
/// The number of the first cycled Deployment: above those of any namespace.
const FIRST_CYCLED: u32 = 100_000;
/// The slot of all placed pods: above those of any node.
const PLACED_SLOT: u64 = limits::PODS_PER_NODE_MAX;
/// The bits of a pod's serial below its slot.
const GENERATION_BITS: u32 = 40;

/// A pod. Its name and contents follow from these numbers.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub(super) struct Pod {
    pub(super) node: u64,
    /// Its slot on the node, and below that its generation.
    pub(super) serial: u64,
}

impl Pod {
    pub(super) fn new(node: u64, slot: u64, generation: u64) -> Self {
        Self { node, serial: slot << GENERATION_BITS | generation }
    }

    pub(super) fn slot(self) -> u64 {
        self.serial >> GENERATION_BITS
    }

    /// 0 for the pods of the setup; a replacement has a higher one.
    pub(super) fn generation(self) -> u64 {
        self.serial & ((1 << GENERATION_BITS) - 1)
    }
}

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Deployment {
    pub(super) namespace: u32,
    pub(super) number: u32,
}

impl Deployment {
    fn is_cycled(self) -> bool {
        self.number >= FIRST_CYCLED
    }
}

/// A pod in an EndpointSlice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Endpoint {
    pub(super) pod: Pod,
    pub(super) is_terminating: bool,
}

impl Endpoint {
    pub(super) fn ready(pod: Pod) -> Self {
        Self { pod, is_terminating: false }
    }
}

/// An object other than a node or a pod.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Object {
    /// The ConfigMap that says for which options the setup was completed.
    Marker,
    /// A namespace's `kube-root-ca.crt`, which every pod mounts with its token.
    RootCa(u32),
    /// One of the ConfigMaps and Secrets that all pods of a namespace use.
    Shared {
        namespace: u32,
        number: u32,
    },
    ConfigMap(Deployment),
    Secret(Deployment),
    Deployment(Deployment),
    ReplicaSet(Deployment),
    Service(Deployment),
    /// One of the EndpointSlices of a Deployment's Service.
    Slice(Deployment, u8),
    /// A Service of `--services`, which has no pods.
    FixedService(u32),
    FixedSlice(u32),
}

pub(super) struct Layout {
    pub(super) shape: Shape,
    pub(super) shard: Shard,
    /// The nodes of this shard.
    pub(super) nodes: u64,
    /// The generation of the pod at each position.
    generations: RefCell<Vec<u64>>,
    /// The pods that this shard starts, stops or replaces in a second.
    pub(super) pod_rate: f64,
    /// The pods with which the cycled Deployments are created.
    cycled_pods: u64,
    placed: RefCell<HashMap<Pod, Deployment>>,
    /// The contents of the cycled Deployments' EndpointSlices.
    listed: RefCell<HashMap<(Deployment, u8), Vec<Endpoint>>>,
}

/// The Deployments of one size in a namespace.
struct Class {
    size: u64,
    /// Those of all their pods.
    positions: Range<u64>,
}

impl Class {
    fn count(&self) -> u64 {
        (self.positions.end - self.positions.start).div_ceil(self.size)
    }
}

/// Where a Deployment stands in its namespace.
struct Extent {
    /// The size of its class. The last Deployment may have fewer pods.
    size: u64,
    /// Its number within that class.
    rank: u64,
    positions: Range<u64>,
}

/// Divides the positions of a namespace.
fn classes(all: Range<u64>) -> [Class; 3] {
    let [big, medium, small] = DEPLOYMENT_SIZES;
    let quarter = (all.end - all.start) / 4;
    let first_medium = all.start + quarter / big * big;
    let first_small = first_medium + quarter / medium * medium;
    [
        Class { size: big, positions: all.start..first_medium },
        Class { size: medium, positions: first_medium..first_small },
        Class { size: small, positions: first_small..all.end },
    ]
}

fn deployment_count(positions: Range<u64>) -> u32 {
    classes(positions).iter().map(Class::count).sum::<u64>() as u32
}

impl Layout {
    /// This shard's part of a cluster of `all_nodes`, which is measured for `window`.
    pub(super) fn new(shape: Shape, shard: Shard, all_nodes: u64, window: Duration) -> Self {
        let nodes = shard.share(all_nodes);
        let pods = nodes * shape.pods_per_node;
        // A cluster that is smaller than a namespace would otherwise be replaced every few seconds.
        let share = pods as f64 / (all_nodes * shape.pods_per_node).max(NAMESPACE_PODS) as f64;
        let churn = if pods == 0 { 0.0 } else { shape.pod_churn * nodes as f64 / 1000.0 };
        let pod_rate = shape.pods_per_second * share + churn;
        let is_cycling = shape.is_load_test() && !shape.has_real_controllers();
        Self {
            cycled_pods: if is_cycling { cycled_pods(pods, pod_rate, window) } else { 0 },
            generations: RefCell::new(vec![0; pods as usize]),
            placed: RefCell::default(),
            listed: RefCell::default(),
            shape,
            shard,
            nodes,
            pod_rate,
        }
    }

    /// The pods that the setup starts on each node.
    pub(super) fn slots(&self) -> u64 {
        if self.shape.has_real_controllers() { 0 } else { self.shape.pods_per_node }
    }

    pub(super) fn pods(&self) -> u64 {
        self.nodes * self.shape.pods_per_node
    }

    pub(super) fn namespaces(&self) -> u32 {
        if self.shape.has_deployments() {
            (self.nodes / NODES_PER_NAMESPACE).max(1) as u32
        } else {
            1
        }
    }

    fn namespace_positions(&self, namespace: u32) -> Range<u64> {
        let start = |namespace| u64::from(namespace) * self.pods() / u64::from(self.namespaces());
        start(namespace)..start(namespace + 1)
    }

    pub(super) fn deployments(&self) -> impl Iterator<Item = Deployment> {
        (0..self.namespaces()).filter(|_| self.shape.has_deployments()).flat_map(|namespace| {
            let count = deployment_count(self.namespace_positions(namespace));
            (0..count).map(move |number| Deployment { namespace, number })
        })
    }

    pub(super) fn cycled_deployments(&self) -> impl Iterator<Item = Deployment> + use<> {
        let numbers = FIRST_CYCLED..FIRST_CYCLED + deployment_count(0..self.cycled_pods);
        numbers.map(|number| Deployment { namespace: 0, number })
    }

    fn extent(&self, deployment: Deployment) -> Extent {
        let (number, all) = if deployment.is_cycled() {
            (deployment.number - FIRST_CYCLED, 0..self.cycled_pods)
        } else {
            (deployment.number, self.namespace_positions(deployment.namespace))
        };
        let mut rank = u64::from(number);
        for class in classes(all) {
            if rank < class.count() {
                let start = class.positions.start + rank * class.size;
                let positions = start..class.positions.end.min(start + class.size);
                return Extent { size: class.size, rank, positions };
            }
            rank -= class.count();
        }
        unreachable!("{deployment:?} is not in the layout")
    }

    /// The pods with which a Deployment is created.
    pub(super) fn replicas(&self, deployment: Deployment) -> u64 {
        let positions = self.extent(deployment).positions;
        positions.end - positions.start
    }

    pub(super) fn has_service(&self, deployment: Deployment) -> bool {
        let Extent { size, rank, .. } = self.extent(deployment);
        // In the load test, the first large group of a namespace is a Job.
        let is_shifted = self.shape.is_load_test() && size == DEPLOYMENT_SIZES[0];
        self.shape.deployment_services && rank % 2 == u64::from(is_shifted)
    }

    /// The Services of `--services`, which the first shard has.
    pub(super) fn fixed_services(&self) -> u32 {
        if self.shard.is_first() { self.shape.services as u32 } else { 0 }
    }

    pub(super) fn services(&self) -> u64 {
        let of_deployments = self.deployments().filter(|one| self.has_service(*one)).count();
        of_deployments as u64 + u64::from(self.fixed_services())
    }

    /// Whether kubelets watch this ConfigMap or Secret. They stop watching immutable ones.
    pub(super) fn is_mutable(&self, object: Object) -> bool {
        let (deployment, remainders) = match object {
            Object::ConfigMap(deployment) => (deployment, [0, 19]),
            Object::Secret(deployment) => (deployment, [10, 19]),
            _ => return true,
        };
        self.shape.watches_follow_pods && remainders.contains(&(self.extent(deployment).rank % 20))
    }

    /// Shifts each slot by another number of nodes, so that a node has pods of all kinds.
    fn rotation(&self, slot: u64) -> u64 {
        Random::new(slot).below(self.nodes)
    }

    fn position(&self, node: u64, slot: u64) -> u64 {
        let index = node / self.shard.count;
        slot * self.nodes + (index + self.nodes - self.rotation(slot)) % self.nodes
    }

    fn pod_at(&self, position: u64) -> Pod {
        let slot = position / self.nodes;
        let node = self.shard.node((position + self.rotation(slot)) % self.nodes);
        Pod::new(node, slot, self.generations.borrow()[position as usize])
    }

    /// Whether the pod's node and slot are in this layout.
    pub(super) fn contains(&self, pod: Pod) -> bool {
        self.shard.has(pod.node)
            && pod.node / self.shard.count < self.nodes
            && (pod.slot() < self.shape.pods_per_node || pod.slot() == PLACED_SLOT)
    }

    /// Adds a pod that has no position. No two may have the same `serial`.
    pub(super) fn place(&self, node: u64, serial: u64, deployment: Deployment) -> Pod {
        let pod = Pod::new(node, PLACED_SLOT, serial);
        self.placed.borrow_mut().insert(pod, deployment);
        pod
    }

    pub(super) fn forget(&self, pod: Pod) {
        self.placed.borrow_mut().remove(&pod);
    }

    /// Whether the pod has a position, and has not been replaced there.
    pub(super) fn is_running(&self, pod: Pod) -> bool {
        pod.slot() != PLACED_SLOT && self.running(pod.node, pod.slot()) == pod
    }

    /// The pod that runs in a node's slot.
    pub(super) fn running(&self, node: u64, slot: u64) -> Pod {
        Pod::new(node, slot, self.generations.borrow()[self.position(node, slot) as usize])
    }

    pub(super) fn set_running(&self, pod: Pod) {
        let position = self.position(pod.node, pod.slot());
        self.generations.borrow_mut()[position as usize] = pod.generation();
    }

    pub(super) fn namespace_of(&self, pod: Pod) -> u32 {
        if pod.slot() == PLACED_SLOT {
            // One that an earlier run has left is unknown, and was of a cycled Deployment.
            return self.deployment_of(pod).map_or(0, |deployment| deployment.namespace);
        }
        let position = self.position(pod.node, pod.slot());
        (((position + 1) * u64::from(self.namespaces()) - 1) / self.pods()) as u32
    }

    pub(super) fn deployment_of(&self, pod: Pod) -> Option<Deployment> {
        if pod.slot() == PLACED_SLOT {
            return self.placed.borrow().get(&pod).copied();
        }
        self.shape.has_deployments().then_some(())?;
        let position = self.position(pod.node, pod.slot());
        let namespace = self.namespace_of(pod);
        let before = |class: &Class| match position.checked_sub(class.positions.start) {
            Some(offset) if position < class.positions.end => offset / class.size,
            Some(_) => class.count(),
            None => 0,
        };
        let number: u64 = classes(self.namespace_positions(namespace)).iter().map(before).sum();
        Some(Deployment { namespace, number: number as u32 })
    }

    /// The number of a pod among those of its Deployment, unless it is placed.
    pub(super) fn replica_number(&self, pod: Pod) -> Option<u64> {
        let deployment = self.deployment_of(pod).filter(|_| pod.slot() != PLACED_SLOT)?;
        Some(self.position(pod.node, pod.slot()) - self.extent(deployment).positions.start)
    }

    /// The pod with this [number](Self::replica_number), if there is one.
    pub(super) fn replica(&self, of: Deployment, number: u64) -> Option<Pod> {
        let is_known = of.namespace < self.namespaces()
            && of.number < deployment_count(self.namespace_positions(of.namespace));
        let position = is_known.then(|| self.extent(of).positions)?.nth(number as usize)?;
        Some(self.pod_at(position))
    }

    /// The EndpointSlice that lists a pod, if it is behind a Service.
    pub(super) fn slice_of(&self, pod: Pod) -> Option<Object> {
        let deployment = self.deployment_of(pod).filter(|one| self.has_service(*one))?;
        Some(Object::Slice(deployment, (self.replica_number(pod)? / ENDPOINTS_PER_SLICE) as u8))
    }

    /// The contents of an EndpointSlice.
    pub(super) fn endpoints(&self, deployment: Deployment, part: u8) -> Vec<Endpoint> {
        if deployment.is_cycled() {
            return self.listed.borrow().get(&(deployment, part)).cloned().unwrap_or_default();
        }
        let positions = self.extent(deployment).positions;
        let start = positions.start + u64::from(part) * ENDPOINTS_PER_SLICE;
        let own = start..positions.end.min(start + ENDPOINTS_PER_SLICE);
        own.map(|at| Endpoint::ready(self.pod_at(at))).collect()
    }

    /// Sets them for a cycled Deployment.
    pub(super) fn set_endpoints(&self, deployment: Deployment, part: u8, endpoints: &[Endpoint]) {
        self.listed.borrow_mut().insert((deployment, part), endpoints.to_vec());
    }

    pub(super) fn shared(&self, namespace: u32) -> impl Iterator<Item = Object> + use<> {
        (0..self.shape.shared_references as u32)
            .map(move |number| Object::Shared { namespace, number })
    }

    /// The ConfigMaps and Secrets that a node's kubelet watches.
    pub(super) fn watched_by(&self, node: u64) -> BTreeSet<Object> {
        let mut pods = (0..self.slots()).map(|slot| Pod::new(node, slot, 0));
        if !self.shape.watches_follow_pods {
            let first = pods.next().into_iter();
            return first.flat_map(|pod| self.shared(self.namespace_of(pod))).collect();
        }
        let used = pods.filter_map(|pod| self.deployment_of(pod)).flat_map(|deployment| {
            let root_ca = Object::RootCa(deployment.namespace);
            [root_ca, Object::ConfigMap(deployment), Object::Secret(deployment)]
        });
        used.filter(|object| self.is_mutable(*object)).collect()
    }

    /// Everything that must exist before the pods. Each group is created in order.
    pub(super) fn objects(&self) -> impl Iterator<Item = Vec<Object>> {
        let is_real = self.shape.has_real_controllers();
        let has_root_ca = self.shape.has_deployments() && !is_real;
        let of_namespaces = (0..self.namespaces()).map(move |namespace| {
            let root_ca = has_root_ca.then_some(Object::RootCa(namespace));
            self.shared(namespace).chain(root_ca).collect()
        });
        let fixed = (0..self.fixed_services())
            .map(|number| vec![Object::FixedService(number), Object::FixedSlice(number)]);
        let of_deployments = self.deployments().map(move |one| {
            let mut group = self.prerequisites(one);
            if !is_real {
                group.extend([Object::Deployment(one), Object::ReplicaSet(one)]);
                let parts = self.replicas(one).div_ceil(ENDPOINTS_PER_SLICE) as u8;
                let slices = (0..parts).map(|part| Object::Slice(one, part));
                group.extend(slices.filter(|_| self.has_service(one)));
            }
            group
        });
        of_namespaces.chain(fixed).chain(of_deployments)
    }

    /// The same for the cycled Deployments. A Service without pods has one empty EndpointSlice.
    pub(super) fn cycled_objects(&self) -> impl Iterator<Item = Vec<Object>> {
        self.cycled_deployments().map(|one| {
            let slice = self.has_service(one).then_some(Object::Slice(one, 0));
            self.prerequisites(one).into_iter().chain(slice).collect()
        })
    }

    /// What the user creates before a Deployment.
    fn prerequisites(&self, of: Deployment) -> Vec<Object> {
        let service = self.has_service(of).then_some(Object::Service(of));
        [Object::ConfigMap(of), Object::Secret(of)].into_iter().chain(service).collect()
    }
}

/// A namespace's worth of pods, or as many as go through all phases within the `window`.
fn cycled_pods(cluster_pods: u64, pod_rate: f64, window: Duration) -> u64 {
    let changes_per_pod: f64 = LoadPhase::CYCLE.map(LoadPhase::changes_per_pod).iter().sum();
    let within = |time: Duration| (pod_rate * time.as_secs_f64() / changes_per_pod).ceil() as u64;
    let wanted = cluster_pods.min(NAMESPACE_PODS).max(within(limits::CYCLE_MIN));
    wanted.min(within(window)).min(limits::CYCLED_PODS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    const WHOLE: Shard = Shard { number: 1, count: 1 };

    #[test]
    fn a_thousand_nodes_have_the_proportions_of_the_load_test() {
        let layout = Layout::new(Shape::of(""), WHOLE, 1000, limits::SLO_WINDOW);
        let mut sizes = BTreeMap::new();
        layout.deployments().for_each(|one| *sizes.entry(layout.replicas(one)).or_insert(0) += 1);
        assert_eq!(sizes, [(5, 3000), (30, 250), (250, 30)].into());
        assert_eq!((layout.pods(), layout.namespaces(), layout.services()), (30_000, 10, 1640));
        let mutable = layout.deployments().filter(|one| layout.is_mutable(Object::Secret(*one)));
        assert_eq!(mutable.count(), 320);
        let watches = (0..1000).map(|node| layout.watched_by(node).len());
        assert!(watches.clone().all(|count| (10..=35).contains(&count)));
    }

    #[test]
    fn every_pod_is_in_one_deployment_and_in_the_slice_that_names_it() {
        let second = Shard { number: 2, count: 3 };
        for (flags, shard, nodes) in
            [("", WHOLE, 1), ("", WHOLE, 257), ("", second, 700), ("--pods-per-node 7", WHOLE, 333)]
        {
            let layout = Layout::new(Shape::of(flags), shard, nodes, limits::SLO_WINDOW);
            let mut replicas = BTreeMap::new();
            for position in 0..layout.pods() {
                let old = layout.pod_at(position);
                let pod = Pod::new(old.node, old.slot(), position + 1);
                layout.set_running(pod);
                assert!(layout.contains(pod) && layout.pod_at(position) == pod);
                *replicas.entry(layout.deployment_of(pod).unwrap()).or_insert(0) += 1;
                if let Some(Object::Slice(deployment, part)) = layout.slice_of(pod) {
                    assert!(layout.endpoints(deployment, part).contains(&Endpoint::ready(pod)));
                }
            }
            let expected = layout.deployments().map(|one| (one, layout.replicas(one)));
            assert_eq!(replicas, expected.collect(), "{nodes} nodes");
        }
    }

    #[test]
    fn the_load_test_has_one_rate_at_any_size_and_all_phases_in_any_window() {
        let half = Shard { number: 2, count: 2 };
        for (flags, shard, nodes, seconds, expected) in [
            ("", WHOLE, 5000, 300, (50.0, 3000)),
            ("", WHOLE, 100, 45, (50.0, 1000)),
            ("", half, 10_000, 300, (25.0, 3000)),
            ("", WHOLE, 10, 300, (5.0, 300)),
            ("--pod-churn 20", WHOLE, 5000, 300, (100.0, 3000)),
            ("--pod-churn 0", WHOLE, 100, 300, (0.0, 0)),
            ("--pods-per-node 0", WHOLE, 100, 300, (0.0, 0)),
            ("--shape rollouts", WHOLE, 5000, 300, (10.0, 0)),
        ] {
            let layout = Layout::new(Shape::of(flags), shard, nodes, Duration::from_secs(seconds));
            let pods: u64 = layout.cycled_deployments().map(|one| layout.replicas(one)).sum();
            assert_eq!((layout.pod_rate, pods), expected, "{flags} with {nodes} nodes");
        }
    }

    #[test]
    fn a_given_number_of_watches_holds_on_every_node() {
        for (flags, expected) in [("--shape light", 9), ("--watches-per-node 11", 2)] {
            let layout = Layout::new(Shape::of(flags), WHOLE, 300, limits::SLO_WINDOW);
            assert!((0..300).all(|node| layout.watched_by(node).len() == expected), "{flags}");
        }
    }
}
