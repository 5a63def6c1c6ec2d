//! The options of `mainstay-bench cluster`.

use super::Given;
use super::connection::{DEFAULT_ENDPOINT, EtcdConnection};
use clap::Args;
use mainstay_generator::cluster::options::{Api, Identity, Scenario, Shard};
use mainstay_generator::cluster::phases::LoadPhase;
use mainstay_generator::cluster::shape::{Controllers, Shape, ShapeName, ShapeOptions};
use mainstay_generator::cluster::verdict::Objectives;
use mainstay_generator::conditions::ConditionOptions;
use mainstay_generator::duration::parse_duration;
use mainstay_generator::limits;
use std::path::PathBuf;
use std::time::Duration;

/// Options of `mainstay-bench cluster`.
#[derive(Args, Clone, Debug)]
pub(crate) struct ClusterOptions {
    /// Number of nodes; with --find-max, the first number to try.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=limits::NODES_MAX))]
    pub(crate) nodes: u64,
    /// The API that receives the load.
    #[arg(long, value_enum, default_value = "kubernetes")]
    pub(crate) api: Api,
    /// What happens a quarter into the measuring window.
    #[arg(long, value_enum, default_value = "steady")]
    pub(crate) scenario: Scenario,
    /// Length of each measuring window. Results mark one that is shorter than the SLOs' five
    /// minutes [default: 5m; with --shape light: 30s].
    #[arg(long, value_parser = parse_duration)]
    duration: Option<Duration>,
    /// Load before each measuring window; it is not measured.
    #[arg(long, value_parser = parse_duration, default_value = "2s")]
    pub(crate) warmup: Duration,
    /// Start no further setup or step for a server after this time. It also ends the phases of
    /// --controllers real.
    #[arg(long, value_parser = parse_duration, default_value = "1h")]
    pub(crate) time_limit: Duration,
    /// Seed for the contents of objects.
    #[arg(long, default_value_t = 1)]
    pub(crate) seed: u64,
    /// Write a page with tables and charts to this file.
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Write all figures to this file as JSON, for `mainstay-bench report`.
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
    /// Write the main figures to this file as JSON for Kubernetes' perfdash.
    #[arg(long, value_name = "FILE")]
    pub(crate) perfdash: Option<PathBuf>,

    #[command(flatten, next_help_heading = "The simulated cluster")]
    shape: ShapeOptions,
    /// Time between compactions (0s: none); needs --peer or --api etcd. Compaction discards the
    /// history of all keys [default with --peer: half the window, from 5s to 150s; light: as the
    /// server does].
    #[arg(long, value_parser = parse_duration, value_name = "DURATION")]
    compact_every: Option<Duration>,
    /// Let --compact-every discard the history of keys that the run does not own.
    #[arg(long, requires = "compact_every", conflicts_with = "peer")]
    pub(crate) compact_all: bool,
    /// How kubelets and controllers authenticate.
    #[arg(long, value_enum, default_value = "auto")]
    pub(crate) identity: Identity,

    /// Limit on the p99 of writes and of reads of one object.
    #[arg(long, value_parser = parse_duration, default_value = "1s", help_heading = "Verdict")]
    request_slo: Duration,
    /// Limit on the p99 of lists.
    #[arg(long, value_parser = parse_duration, default_value = "30s", help_heading = "Verdict")]
    list_slo: Duration,
    /// Limit on the p99 of watch delivery and of pod startup.
    #[arg(long, value_parser = parse_duration, default_value = "5s", help_heading = "Verdict")]
    watch_slo: Duration,
    /// Search for the largest number of nodes that holds the SLOs.
    #[arg(long, help_heading = "Verdict", conflicts_with_all = ["scenario", "shard", "start_at"])]
    pub(crate) find_max: bool,
    /// The largest number of nodes that --find-max tries.
    #[arg(long, default_value_t = 100_000, requires = "find_max", help_heading = "Verdict")]
    pub(crate) max_nodes: u64,
    /// End the search when a size that fails is within this many percent of one that holds.
    #[arg(long, default_value_t = 10, requires = "find_max", help_heading = "Verdict")]
    pub(crate) precision: u8,

    #[command(flatten, next_help_heading = "A running server")]
    pub(crate) running: RunningServer,

    /// Start this server on an empty directory, instead of using a running one. Repeat it to compare
    /// servers. KIND is mainstay, kube-apiserver or (with --api etcd) etcd.
    #[arg(long, value_name = "NAME=KIND:PATH [FLAGS]", help_heading = "Servers to start")]
    pub(crate) peer: Vec<String>,
    /// The etcd behind a kube-apiserver, a path or a name in PATH.
    #[arg(long, default_value = "etcd", requires = "peer", help_heading = "Servers to start")]
    pub(crate) etcd_bin: PathBuf,
    /// The controller manager for --controllers real, a path or a name in PATH.
    #[arg(
        long,
        default_value = "kube-controller-manager",
        requires = "peer",
        help_heading = "Servers to start"
    )]
    pub(crate) controller_manager_bin: PathBuf,
    /// The scheduler for --controllers real, a path or a name in PATH.
    #[arg(
        long,
        default_value = "kube-scheduler",
        requires = "peer",
        help_heading = "Servers to start"
    )]
    pub(crate) scheduler_bin: PathBuf,
    /// How often each server is measured, in alternating order. Results are medians with their ranges.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..), requires = "peer", conflicts_with = "find_max", help_heading = "Servers to start")]
    pub(crate) rounds: u8,
    /// Members of each control plane.
    #[arg(long, default_value_t = 1, requires = "peer", help_heading = "Servers to start")]
    pub(crate) members: usize,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".", requires = "peer", help_heading = "Servers to start")]
    pub(crate) dir: PathBuf,
    #[command(flatten)]
    pub(crate) conditions: ConditionOptions,
}

// How to reach a server that is already running.
#[derive(Args, Clone, Debug)]
pub(crate) struct RunningServer {
    /// The kubeconfig that names the server and the credentials.
    #[arg(long, env = "KUBECONFIG", default_value = "mainstay-data/admin.kubeconfig")]
    pub(crate) kubeconfig: PathBuf,
    /// The kubeconfig's context [default: the current one].
    #[arg(long)]
    pub(crate) context: Option<String>,
    /// Directory with ca.crt and ca.key, to sign node certificates [default: pki beside the kubeconfig].
    #[arg(long, value_name = "DIR")]
    pub(crate) cert_dir: Option<PathBuf>,
    /// The quota of the API server's etcd. The run stops before it is full [default: what Mainstay tells, or else 2 GiB].
    #[arg(long, value_name = "BYTES")]
    pub(crate) quota_backend_bytes: Option<u64>,
    /// With --api etcd: client URLs of the servers.
    #[arg(
        long,
        env = "ETCDCTL_ENDPOINTS",
        value_delimiter = ',',
        default_value = DEFAULT_ENDPOINT
    )]
    pub(crate) endpoints: Vec<String>,
    /// With --api etcd: the prefix of all keys.
    #[arg(long, default_value = "/mainstay-bench/")]
    pub(crate) prefix: String,
    #[command(flatten)]
    pub(crate) etcd: EtcdConnection,
    /// Process IDs of the server, to read its CPU time and memory from /proc instead of /metrics.
    #[arg(long, value_delimiter = ',', value_name = "PID")]
    pub(crate) server_pids: Vec<u32>,
    /// Read CPU time and memory from these URLs instead of the server's own /metrics.
    #[arg(long, value_delimiter = ',', value_name = "URL", conflicts_with = "server_pids")]
    pub(crate) metrics_urls: Vec<String>,
    /// Leave the nodes, pods and other objects on the server.
    #[arg(long)]
    pub(crate) keep_data: bool,
    /// Set the cluster up and leave it on the server, without measuring.
    #[arg(long, conflicts_with_all = ["find_max", "scenario", "duration", "warmup", "start_at", "json", "output", "perfdash"])]
    pub(crate) prepare_only: bool,
    /// Measure the cluster that --prepare-only or --keep-data has left, instead of setting one up.
    #[arg(long, conflicts_with_all = ["find_max", "prepare_only"])]
    pub(crate) no_prepare: bool,
    /// Simulate only this part of the nodes, for example 2/4. `mainstay-bench report` merges the
    /// parts' JSON files.
    #[arg(long, value_name = "I/N", value_parser = Shard::parse, default_value = "1/1")]
    pub(crate) shard: Shard,
    /// After the setup, wait until this Unix time, so that all shards measure together.
    #[arg(long, value_name = "SECONDS")]
    pub(crate) start_at: Option<u64>,
}

impl ClusterOptions {
    pub(crate) fn shape(&self) -> Shape {
        self.shape.resolve(self.api)
    }

    pub(crate) fn duration(&self) -> Duration {
        self.duration.unwrap_or(match self.shape.name {
            ShapeName::LoadTest | ShapeName::Rollouts => limits::SLO_WINDOW,
            ShapeName::Light => Duration::from_secs(30),
        })
    }

    /// The time between compactions, unless that is left to the server. An API server first
    /// compacts two intervals after its start, so half the window puts a compaction into it.
    pub(crate) fn compaction(&self) -> Option<Duration> {
        let half =
            (self.duration() / 2).clamp(limits::COMPACTION_INTERVAL_MIN, limits::SLO_WINDOW / 2);
        let is_ours = self.shape.name != ShapeName::Light && !self.peer.is_empty();
        self.compact_every.or(is_ours.then_some(half))
    }

    pub(crate) fn objectives(&self) -> Objectives {
        Objectives {
            request_seconds: self.request_slo.as_secs_f64(),
            list_seconds: self.list_slo.as_secs_f64(),
            watch_seconds: self.watch_slo.as_secs_f64(),
        }
    }

    /// Refuses values that are out of range, and flags that would have no effect.
    pub(crate) fn check(&self, given: &Given) -> Result<(), String> {
        const KUBERNETES: [&str; 4] = ["kubeconfig", "context", "cert_dir", "quota_backend_bytes"];
        const ETCD: [&str; 2] = ["endpoints", "prefix"];
        const RUNNING: [&str; 7] = [
            "server_pids",
            "metrics_urls",
            "keep_data",
            "prepare_only",
            "no_prepare",
            "shard",
            "start_at",
        ];
        let shape = self.shape();
        let is_etcd = self.api == Api::Etcd;
        let starts = !self.peer.is_empty();
        let connection = EtcdConnection::FLAGS;
        let of_running = [&KUBERNETES[..], &["endpoints"], &connection, &RUNNING].concat();
        given.refuse(starts, &of_running, "with --peer, which starts its own server")?;
        given.refuse(!starts, &ConditionOptions::FLAGS, "without --peer")?;
        let of_kubernetes =
            [&KUBERNETES[..], &["identity", "watches_per_node", "token_interval", "plain_lists"]]
                .concat();
        given.refuse(is_etcd, &of_kubernetes, "with --api etcd")?;
        given.refuse(!is_etcd, &[&ETCD[..], &connection].concat(), "without --api etcd")?;
        let signs = matches!(self.identity, Identity::Auto | Identity::Certificates);
        given.refuse(!signs, &["cert_dir"], "with this --identity")?;
        given.refuse(
            shape.pods_per_node == 0,
            &["pod_churn", "token_interval"],
            "with --pods-per-node 0",
        )?;
        given.refuse(!shape.is_load_test(), &["pod_size", "pod_template"], "with this --shape")?;
        given.refuse(shape.services == 0, &["endpoint_interval"], "with --services 0")?;
        given.refuse(
            !starts && !is_etcd,
            &["compact_every"],
            "on a running API server, which compacts by itself",
        )?;
        self.check_controllers(given)?;
        super::check_members(self.members, 1)?;
        super::check_prefix(&self.running.prefix)?;
        let times =
            [self.duration(), self.warmup, self.time_limit, self.request_slo, self.list_slo];
        let intervals = [
            shape.status_interval,
            shape.endpoint_interval,
            shape.list_interval,
            shape.token_interval,
            self.compact_every.unwrap_or_default(),
        ];
        let too_often = |period: &Duration| !period.is_zero() && *period < limits::INTERVAL_MIN;
        let problem = if self.duration() < Duration::from_secs(1) {
            "--duration must be at least 1s"
        } else if [self.request_slo, self.list_slo, self.watch_slo].contains(&Duration::ZERO) {
            "--request-slo, --list-slo and --watch-slo must be over 0"
        } else if times.iter().chain(&intervals).any(|time| *time > limits::DURATION_MAX)
            || self.watch_slo.max(shape.lease_interval) > limits::DURATION_MAX
        {
            "no duration may exceed 30 days"
        } else if shape.lease_interval < limits::INTERVAL_MIN || intervals.iter().any(too_often) {
            "--lease-interval and the other intervals must be at least 100ms"
        } else if shape.pod_churn != 0.0 && !(0.001..=10_000.0).contains(&shape.pod_churn) {
            "--pod-churn must be 0, or from 0.001 to 10000"
        } else if self.find_max && !(self.nodes..=limits::NODES_MAX).contains(&self.max_nodes) {
            "--max-nodes must be from --nodes to 1000000"
        } else if self.running.shard.count > self.nodes {
            "--shard has more parts than --nodes"
        } else if matches!(self.scenario, Scenario::Restart | Scenario::LeaderKill) && !starts {
            "this --scenario kills a server, so it needs one that --peer starts"
        } else if self.scenario == Scenario::LeaderKill && self.members < 3 {
            "--scenario leader-kill needs --members 3 or more"
        } else if shape.pods_per_node == 0
            && self.shape.watches_per_node > Some(limits::FIXED_WATCHES)
        {
            "--watches-per-node over 9 needs pods: a node may watch only what its pods use"
        } else {
            return Ok(());
        };
        Err(problem.to_owned())
    }

    fn check_controllers(&self, given: &Given) -> Result<(), String> {
        const OF_REAL: [&str; 3] = ["phases", "controller_manager_bin", "scheduler_bin"];
        const OF_SIMULATED: [&str; 15] = [
            "scenario",
            "duration",
            "warmup",
            "find_max",
            "request_slo",
            "list_slo",
            "watch_slo",
            "services",
            "endpoint_interval",
            "watches_per_node",
            "keep_data",
            "prepare_only",
            "no_prepare",
            "shard",
            "start_at",
        ];
        if self.shape.controllers == Controllers::Simulated {
            return given.refuse(true, &OF_REAL, "without --controllers real");
        }
        given.refuse(true, &OF_SIMULATED, "with --controllers real")?;
        let shape = self.shape();
        let is_ordered = shape.phases.windows(2).all(|pair| pair[0] < pair[1]);
        let problem = if self.api == Api::Etcd {
            "--controllers real needs the Kubernetes API"
        } else if !shape.is_load_test() {
            "--controllers real has only the shape load-test"
        } else if shape.phases.first() != Some(&LoadPhase::Create) || !is_ordered {
            "--phases must begin with create, and keep the order create,scale,roll,delete"
        } else if !(1..=limits::SCHEDULED_PODS_PER_NODE_MAX).contains(&shape.pods_per_node) {
            "--controllers real needs --pods-per-node from 1 to 70, so that a rollout fits the nodes"
        } else if given.has("pod_churn") && shape.pod_churn == 0.0 {
            "--controllers real needs a --pod-churn over 0; without the flag there is no limit"
        } else {
            return Ok(());
        };
        Err(problem.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_partition_the_nodes() {
        let shards = (1..=3).map(|number| Shard { number, count: 3 });
        let mut nodes: Vec<u64> = shards
            .flat_map(|shard| (0..shard.share(10)).map(move |index| shard.node(index)))
            .collect();
        nodes.sort_unstable();
        assert_eq!(nodes, (0..10).collect::<Vec<_>>());
        assert!(Shard::parse("0/2").is_err() && Shard::parse("3/2").is_err());
    }
}
