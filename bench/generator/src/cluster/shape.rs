//! The shape of a simulated cluster: what each node has, and how often things change.

use super::options::Api;
use super::phases::LoadPhase;
use super::pod_template::{PodTemplate, SMALLEST_BYTES};
use crate::duration::parse_duration;
use crate::limits;
use clap::{Args, ValueEnum};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A set of defaults. Results of versions that had only the light shape name none.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum ShapeName {
    /// Kubernetes' load test (clusterloader2) for 5,000 nodes: 30 pods of 30 KB a node, and
    /// Deployments that are created, scaled and deleted at 50 pods a second.
    LoadTest,
    /// A storm of rollouts: 30 pods of 6 KB a node, which are replaced one by one. Each replacement
    /// behind a Service changes an EndpointSlice three times.
    Rollouts,
    /// Mostly heartbeats and watches: 2 pods a node, one namespace and 5 Services.
    #[default]
    Light,
}

/// Who schedules the pods and manages the Deployments.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Controllers {
    /// The benchmark sends their requests, in a window of fixed length.
    #[default]
    Simulated,
    /// kube-scheduler and kube-controller-manager, which --peer starts. The benchmark plays only the
    /// nodes and the user, and times each of --phases.
    Real,
}

/// The pods that the 5,000-node job starts or stops in a second.
const LOAD_TEST_PODS_PER_SECOND: f64 = 50.0;
/// The size of that job's pods.
const LOAD_TEST_POD_KILOBYTES: u64 = 30;
/// That job's `--endpointslice-updates-batch-period`.
pub(super) const SLICE_BATCH: Duration = Duration::from_millis(500);

// An interval of 0s turns its activity off.
#[derive(Args, Clone, Debug)]
pub struct ShapeOptions {
    /// The kind of cluster. It sets the defaults of the following flags and of --duration.
    #[arg(long = "shape", id = "shape", value_enum, default_value = "load-test")]
    pub name: ShapeName,
    /// Who schedules the pods and manages the Deployments.
    #[arg(long, value_enum, default_value = "simulated")]
    pub controllers: Controllers,
    /// With --controllers real: what the user does to all Deployments, in this order.
    #[arg(long, value_enum, value_delimiter = ',', default_value = "create,scale,roll,delete")]
    phases: Vec<LoadPhase>,
    /// Running pods on each node [default: 30; light: 2].
    #[arg(long, value_parser = clap::value_parser!(u64).range(..=limits::PODS_PER_NODE_MAX))]
    pods_per_node: Option<u64>,
    /// With --shape load-test: the size of a running pod in protobuf, in kilobytes [default: 30].
    #[arg(long, value_name = "KB", value_parser = clap::value_parser!(u64).range(limits::POD_KILOBYTES))]
    pod_size: Option<u64>,
    /// With --shape load-test: a file with a Pod, whose labels, annotations and spec all pods get.
    #[arg(long, value_name = "FILE", value_parser = PodTemplate::read, conflicts_with = "pod_size")]
    pod_template: Option<PodTemplate>,
    /// Watches of each node's kubelet and kube-proxy. Those beyond 9 are of the ConfigMaps and
    /// Secrets that its pods use [default: as many as its pods need; light: 18].
    #[arg(long, value_parser = clap::value_parser!(u64).range(..=limits::WATCHES_PER_NODE_MAX))]
    pub watches_per_node: Option<u64>,
    /// Pods per second for every 1,000 nodes: started or stopped in the load test, and replaced in
    /// the other shapes [default: 50 a second in all, or fewer below 3,000 pods; with --controllers
    /// real: no limit; rollouts and light: 2].
    #[arg(long)]
    pod_churn: Option<f64>,
    /// Services, each with an EndpointSlice of 20 endpoints [default: one for every other
    /// Deployment instead; light: 5].
    #[arg(long, value_parser = clap::value_parser!(u64).range(..=limits::SERVICES_MAX))]
    services: Option<u64>,
    /// Time between a node's Lease renewals.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    lease_interval: Duration,
    /// Time between a node's status updates (0s: none).
    #[arg(long, value_parser = parse_duration, default_value = "5m")]
    status_interval: Duration,
    /// Time between EndpointSlice updates, each of which goes to every node (0s: none) [default:
    /// when the pods behind a Service change; light, or with --services: 10s].
    #[arg(long, value_parser = parse_duration)]
    endpoint_interval: Option<Duration>,
    /// Time between lists of all pods and of all nodes; a page of pods is listed ten times as often
    /// (0s: none) [default: 30s; with --controllers real: 0s].
    #[arg(long, value_parser = parse_duration)]
    list_interval: Option<Duration>,
    /// Time between renewals of a pod's service account token (0s: kubelets request no tokens)
    /// [default: 48m; light: 0s].
    #[arg(long, value_parser = parse_duration)]
    token_interval: Option<Duration>,
    /// Informers list and then watch, as up to Kubernetes 1.34, even if the server can stream lists.
    #[arg(long)]
    plain_lists: bool,
}

/// The shape as it takes effect.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct Shape {
    #[serde(default)]
    pub name: ShapeName,
    #[serde(default)]
    pub(crate) controllers: Controllers,
    /// Empty unless the controllers are real.
    #[serde(default)]
    pub phases: Vec<LoadPhase>,
    pub pods_per_node: u64,
    /// The size of the load test's pods, or else the checksum of the user's template. Results with the padded
    /// pods of 0.4.0 have neither.
    #[serde(default)]
    pod_kilobytes: Option<u64>,
    #[serde(default)]
    pod_template_checksum: Option<String>,
    /// `None` in the other shapes.
    #[serde(skip)]
    pub(super) template: Option<PodTemplate>,
    /// The watches that all nodes have alike.
    pub watches_per_node: u64,
    /// Each kubelet also watches the mutable ConfigMaps and Secrets of its pods' Deployments.
    #[serde(default)]
    pub watches_follow_pods: bool,
    /// The ConfigMaps and Secrets that all pods of a namespace use.
    #[serde(skip)]
    pub(crate) shared_references: u64,
    /// Per second for every 1,000 nodes.
    pub pod_churn: f64,
    /// In the whole cluster, if the rate does not grow with the nodes.
    #[serde(default)]
    pub pods_per_second: f64,
    /// The Services of 20 endpoints, which belong to no Deployment.
    pub services: u64,
    /// Every other Deployment has a Service.
    #[serde(default)]
    pub deployment_services: bool,
    /// The EndpointSlices of those Services change with their pods.
    #[serde(default)]
    pub slices_follow_pods: bool,
    /// How long their changes are collected before an update.
    #[serde(default, with = "seconds", rename = "slice_batch_seconds")]
    pub slice_batch: Duration,
    #[serde(with = "seconds", rename = "lease_interval_seconds")]
    pub lease_interval: Duration,
    #[serde(with = "seconds", rename = "status_interval_seconds")]
    pub status_interval: Duration,
    #[serde(with = "seconds", rename = "endpoint_interval_seconds")]
    pub endpoint_interval: Duration,
    #[serde(with = "seconds", rename = "list_interval_seconds")]
    pub list_interval: Duration,
    #[serde(default, with = "seconds", rename = "token_interval_seconds")]
    pub token_interval: Duration,
    #[serde(default)]
    pub plain_lists: bool,
}

impl ShapeOptions {
    /// Fills in the defaults. A flag that is given means the same in every shape.
    pub fn resolve(&self, api: Api) -> Shape {
        let is_full = self.name != ShapeName::Light;
        let is_etcd = api == Api::Etcd;
        let is_load_test = self.name == ShapeName::LoadTest;
        let is_real = self.controllers == Controllers::Real;
        let has_fixed_rate = is_load_test && !is_real && self.pod_churn.is_none();
        let pods_per_node = self.pods_per_node.unwrap_or(if is_full { 30 } else { 2 });
        let watches =
            self.watches_per_node.unwrap_or(if is_full { limits::FIXED_WATCHES } else { 18 });
        // A node may watch only what its pods use.
        let watches = if pods_per_node == 0 { watches.min(limits::FIXED_WATCHES) } else { watches };
        let deployment_services = is_full && self.services.is_none();
        let slices_follow_pods = deployment_services && self.endpoint_interval.is_none();
        let (services, endpoint_seconds) = if slices_follow_pods { (0, 0) } else { (5, 10) };
        let token_minutes = if is_full && !is_etcd { 48 } else { 0 };
        let given = self.pod_template.as_ref().filter(|_| is_load_test);
        let pod_kilobytes = (is_load_test && given.is_none())
            .then(|| self.pod_size.unwrap_or(LOAD_TEST_POD_KILOBYTES));
        Shape {
            pod_kilobytes,
            pod_template_checksum: given.map(PodTemplate::checksum),
            template: given.cloned().or(pod_kilobytes.map(PodTemplate::of_size)),
            name: self.name,
            controllers: self.controllers,
            phases: if is_real { self.phases.clone() } else { Vec::new() },
            pods_per_node,
            watches_per_node: if is_etcd { 0 } else { watches },
            watches_follow_pods: is_full && !is_etcd && self.watches_per_node.is_none(),
            shared_references: watches.saturating_sub(limits::FIXED_WATCHES),
            pod_churn: self.pod_churn.unwrap_or(if is_load_test { 0.0 } else { 2.0 }),
            pods_per_second: if has_fixed_rate { LOAD_TEST_PODS_PER_SECOND } else { 0.0 },
            services: self.services.unwrap_or(services),
            deployment_services,
            slices_follow_pods,
            slice_batch: if is_load_test { SLICE_BATCH } else { Duration::ZERO },
            lease_interval: self.lease_interval,
            status_interval: self.status_interval,
            endpoint_interval: self
                .endpoint_interval
                .unwrap_or(Duration::from_secs(endpoint_seconds)),
            list_interval: self.list_interval.unwrap_or(Duration::from_secs(if is_real {
                0
            } else {
                30
            })),
            token_interval: self.token_interval.unwrap_or(Duration::from_secs(token_minutes * 60)),
            plain_lists: self.plain_lists,
        }
    }
}

impl Shape {
    pub fn is_load_test(&self) -> bool {
        self.name == ShapeName::LoadTest
    }

    /// What the load test's pods are, in words.
    pub fn pods(&self) -> Option<String> {
        let given =
            self.pod_template_checksum.as_ref().map(|checksum| format!("template {checksum}"));
        given.or(self.pod_kilobytes.map(|kilobytes| format!("{kilobytes} KB each")))
    }

    /// About the most that one pod takes in a store. Its status and managed fields double a template.
    pub(super) fn pod_bytes(&self) -> u64 {
        let template = self.template.as_ref().map_or(0, |template| template.0.to_string().len());
        SMALLEST_BYTES + 2 * template as u64
    }

    pub(crate) fn has_deployments(&self) -> bool {
        self.name != ShapeName::Light
    }

    pub fn has_real_controllers(&self) -> bool {
        self.controllers == Controllers::Real
    }

    /// The shape of these flags.
    #[cfg(test)]
    pub(super) fn of(flags: &str) -> Self {
        use clap::FromArgMatches;
        let command = ShapeOptions::augment_args(clap::Command::new("shape").no_binary_name(true));
        let matches = command.try_get_matches_from(flags.split_whitespace()).unwrap();
        ShapeOptions::from_arg_matches(&matches).unwrap().resolve(Api::Kubernetes)
    }
}

mod seconds {
    use serde::{Deserialize, Deserializer, Serializer, de};
    use std::time::Duration;

    pub(super) fn serialize<S: Serializer>(time: &Duration, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_f64(time.as_secs_f64())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Duration, D::Error> {
        Duration::try_from_secs_f64(f64::deserialize(from)?).map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_light_shape_is_that_of_results_without_a_name() {
        let released = r#"{"pods_per_node": 2, "watches_per_node": 18, "pod_churn": 2.0,
            "services": 5, "lease_interval_seconds": 10.0, "status_interval_seconds": 300.0,
            "endpoint_interval_seconds": 10.0, "list_interval_seconds": 30.0}"#;
        let light = Shape { shared_references: 0, ..Shape::of("--shape light") };
        assert_eq!(serde_json::from_str::<Shape>(released).unwrap(), light);
    }

    #[test]
    fn a_flag_replaces_what_would_follow_from_the_pods() {
        let slices = |flags| {
            let shape = Shape::of(flags);
            let seconds = shape.endpoint_interval.as_secs();
            (shape.deployment_services, shape.slices_follow_pods, shape.services, seconds)
        };
        assert_eq!(slices(""), (true, true, 0, 0));
        assert_eq!(slices("--endpoint-interval 1s"), (true, false, 5, 1));
        assert_eq!(slices("--services 7"), (false, false, 7, 10));
        let shape = Shape::of("--watches-per-node 11");
        assert_eq!((shape.watches_follow_pods, shape.shared_references), (false, 2));
    }
}
