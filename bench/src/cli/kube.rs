//! The options of `mainstay-bench kube`.

use super::Given;
use super::loads::Ignored;
use super::run::RunArgs;
use clap::Args;
use mainstay_generator::duration::parse_duration;
use mainstay_generator::kube::mix::Mix;
use mainstay_generator::kube::resource_load::{ResourceLoad, WRITE_THROUGHPUT};
use mainstay_generator::kube::scope::Scope;
use mainstay_generator::limits;
use mainstay_generator::load::job::{Driver, Job};
use mainstay_generator::load::run::{End, Kind, Plan};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// Options of `mainstay-bench kube`.
#[derive(Args, Clone, Debug)]
pub(crate) struct KubeArgs {
    /// The kubeconfig whose current context names the server and the credentials.
    #[arg(long, env = "KUBECONFIG", default_value = "mainstay-data/admin.kubeconfig")]
    pub(crate) kubeconfig: PathBuf,
    /// The kubeconfig's context [default: the current one].
    #[arg(long)]
    pub(crate) context: Option<String>,
    /// Directory with ca.crt and ca.key, for mixes that sign node certificates [default: pki beside
    /// the kubeconfig].
    #[arg(long, value_name = "DIR")]
    pub(crate) cert_dir: Option<PathBuf>,
    /// The quota of the API server's etcd. The run stops before it is full [default: what Mainstay tells, or else 2 GiB].
    #[arg(long, value_name = "BYTES")]
    pub(crate) quota_backend_bytes: Option<u64>,
    /// What to send: a built-in mix, a JSON file that weights their actions, or a YAML file with a
    /// load on any resource.
    ///
    /// Writes: lease, lease-watched, kubelets, nodes, node-status, configmap, events, event-repeats,
    /// pods, pod-delete, watch, write-throughput. Reads: get, list, list-gzip, list-node, list-label, list-metadata, list-stream,
    /// page, table. lease, lease-watched, get and list also exist with the suffix -protobuf.
    /// Everyday requests: pod-create, pod-status, apply-deployment, apply-custom, pods-by-label,
    /// pods-table, pods-metadata, pods-protobuf, pods-json, pod-watch, pod-events, lease-rebuilt.
    #[arg(long, default_value = "lease")]
    pub(crate) mix: String,
    /// Clients, each with one request in flight.
    #[arg(long, default_value_t = 64)]
    pub(crate) clients: usize,
    /// HTTP/2 connections shared by the clients [default: as many as clients, at most 16].
    #[arg(long)]
    pub(crate) connections: Option<usize>,
    /// Speak HTTP/1.1, on one connection for each client and each watch.
    #[arg(long, conflicts_with = "connections")]
    pub(crate) http1: bool,
    /// Load generator threads.
    #[arg(long, default_value_t = 1)]
    pub(crate) threads: usize,
    /// Length of the measuring window.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    pub(crate) duration: Duration,
    /// Load before the measuring window; it is not measured.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub(crate) warmup: Duration,
    /// Open loop: offer this many requests per second, and measure latency from the time at
    /// which each should have been sent.
    #[arg(long)]
    pub(crate) rate: Option<f64>,
    /// Run once at each of these offered rates, to find where latency turns up.
    #[arg(long, value_delimiter = ',', conflicts_with_all = ["rate", "hdr_log", "percentiles", "start_at"])]
    pub(crate) rates: Vec<f64>,
    /// Number of objects of each kind (nodes, Leases, pods, ConfigMaps). write-throughput has 10,000
    /// unless this is given.
    #[arg(long, default_value_t = 1_000)]
    pub(crate) objects: u64,
    /// Timeout of each request.
    #[arg(long, value_parser = parse_duration, default_value = "30s")]
    pub(crate) request_timeout: Duration,
    /// Seed for the choice of objects.
    #[arg(long, default_value_t = 1)]
    pub(crate) seed: u64,
    /// Length of an interval of the HDR log.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub(crate) interval: Duration,
    #[command(flatten)]
    pub(crate) run: RunArgs,
}

impl KubeArgs {
    /// Validates the options and builds a plan, without a target.
    pub(crate) fn plan(&self) -> Result<Plan, String> {
        self.plan_of(Mix::find(&self.mix)?)
    }

    /// The job, without its server.
    pub(super) fn job(&self, given: &Given) -> Result<(Job, Ignored), String> {
        let mut load = match ResourceLoad::find(&self.mix)? {
            None => ResourceLoad::of_mix(&Mix::find(&self.mix)?),
            Some(load) => load,
        };
        if self.http1 {
            load.http1 = true;
            load.mix.name += "-http1";
        }
        let has_own_count = self.mix == WRITE_THROUGHPUT.0 && !given.has("objects");
        let objects = if has_own_count { WRITE_THROUGHPUT.1 } else { self.objects };
        let plan = Self { objects, ..self.clone() }.plan_of(load.mix.clone())?;
        let mut job =
            Job { driver: Driver::Kube(Arc::new(load), Scope::default()), ..Job::of(&plan) };
        let file = std::path::Path::new(&self.mix);
        if file.extension().is_some() && file.is_file() {
            let mut checksum = flate2::Crc::new();
            checksum
                .update(&std::fs::read(file).map_err(|error| format!("{}: {error}", self.mix))?);
            job.inputs.insert("file_checksum".to_owned(), checksum.sum().into());
        }
        let as_nodes = matches!(job.plan.kind, Kind::Kube(mix) if mix.as_nodes);
        if as_nodes && given.has("objects") {
            // Each client is one node; the other nodes are silent.
            job.plan.key_space = job.plan.key_space.max(self.objects);
        }
        let too_few = as_nodes && self.objects < self.clients as u64;
        Ok((job, vec![("cert_dir", !as_nodes), ("connections", as_nodes), ("objects", too_few)]))
    }

    fn plan_of(&self, mix: Mix) -> Result<Plan, String> {
        // Leaked once per workload on the command line.
        let mix: &'static Mix = Box::leak(Box::new(mix));
        let shared = self.connections.unwrap_or(self.clients.min(16));
        let connections = if mix.as_nodes || self.http1 { self.clients } else { shared };
        super::within("clients", self.clients, limits::CLIENTS_MAX)?;
        super::within("connections", connections, limits::CONNECTIONS_MAX.min(self.clients))?;
        super::within("threads", self.threads, limits::THREADS_MAX.min(connections))?;
        super::within("objects", self.objects as usize, limits::KEY_SPACE_MAX as usize)?;
        super::check_times(self.rate, self.interval, self.request_timeout)?;
        if !mix.as_nodes && self.clients as u64 > self.objects {
            return Err(format!(
                "each client writes objects of its own: --objects {} is less than --clients {}",
                self.objects, self.clients
            ));
        }
        Ok(Plan {
            endpoints: Vec::new(),
            target: None,
            kind: Kind::Kube(mix),
            clients: self.clients,
            connections,
            threads: self.threads,
            end: End::After(self.duration),
            warm_up: self.warmup,
            rate: self.rate,
            value_size_bytes: 0,
            key_space: if mix.as_nodes { self.clients as u64 } else { self.objects },
            prefix: String::new(),
            seed: self.seed,
            request_timeout: self.request_timeout,
            interval: self.interval,
            prepare: true,
        })
    }
}
