//! The options of `mainstay-bench kube`, and what all loads have in common.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use super::parse_duration;
use crate::kube::mix::Mix;
use crate::limits;
use crate::load::run::{End, Kind, Plan};

/// Output options of a run.
#[derive(Args, Clone, Debug)]
pub struct OutputOptions {
    /// Write the figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Write an HdrHistogram interval log (V2) to this file.
    #[arg(long, value_name = "FILE")]
    pub hdr_log: Option<PathBuf>,
    /// Write the percentile distribution to this file as text (.hgrm, milliseconds).
    #[arg(long, value_name = "FILE")]
    pub percentiles: Option<PathBuf>,
    /// No progress bar.
    #[arg(long)]
    pub quiet: bool,
    /// Exit with 0 even when requests failed.
    #[arg(long)]
    pub allow_errors: bool,
}

/// Options of `mainstay-bench kube`.
#[derive(Args, Clone, Debug)]
pub struct KubeOptions {
    /// The kubeconfig whose current context names the server and the credentials.
    #[arg(long, env = "KUBECONFIG", default_value = "mainstay-data/admin.kubeconfig")]
    pub kubeconfig: PathBuf,
    /// Directory with ca.crt and ca.key, for mixes that sign node certificates [default: pki beside
    /// the kubeconfig].
    #[arg(long, value_name = "DIR")]
    pub cert_dir: Option<PathBuf>,
    /// What to send: a built-in mix, a JSON file that weights their actions, or a YAML file with a
    /// load on any resource.
    ///
    /// Writes: lease, lease-watched, kubelets, nodes, node-status, configmap, events, event-repeats,
    /// pods, watch. Reads: get, list, list-gzip, list-node, list-label, list-metadata, list-stream,
    /// page, table. lease, lease-watched, get and list also exist with the suffix -protobuf.
    /// Everyday requests: pod-create, pod-status, apply-deployment, apply-custom, pods-by-label,
    /// pods-table, pods-metadata, pods-protobuf, pods-json, pod-watch, pod-events, lease-rebuilt.
    #[arg(long, default_value = "lease")]
    pub mix: String,
    /// Clients, each with one request in flight.
    #[arg(long, default_value_t = 64)]
    pub clients: usize,
    /// HTTP/2 connections shared by the clients [default: as many as clients, at most 16].
    #[arg(long)]
    pub connections: Option<usize>,
    /// Load generator threads.
    #[arg(long, default_value_t = 1)]
    pub threads: usize,
    /// Length of the measuring window.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    pub duration: Duration,
    /// Load before the measuring window; it is not measured.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub warmup: Duration,
    /// Open loop: offer this many requests per second, and measure latency from the time at
    /// which each should have been sent.
    #[arg(long)]
    pub rate: Option<f64>,
    /// Number of objects of each kind (nodes, Leases, pods, ConfigMaps).
    #[arg(long, default_value_t = 1_000)]
    pub objects: u64,
    /// Timeout of each request.
    #[arg(long, value_parser = parse_duration, default_value = "30s")]
    pub request_timeout: Duration,
    /// Seed for the choice of objects.
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Length of an interval of the HDR log.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub interval: Duration,
    /// Process IDs of the server, to read its CPU time and memory from /proc instead of /metrics.
    #[arg(long, value_delimiter = ',', value_name = "PID")]
    pub server_pids: Vec<u32>,
    /// Output options.
    #[command(flatten)]
    pub output: OutputOptions,
}

impl KubeOptions {
    /// Validates the options and builds a plan, without a target.
    ///
    /// # Errors
    /// Names the option that is out of range, and the range.
    pub fn plan(&self) -> Result<Plan, String> {
        self.plan_of(Mix::find(&self.mix)?)
    }

    pub(crate) fn plan_of(&self, mix: Mix) -> Result<Plan, String> {
        // Leaked once per workload on the command line.
        let mix: &'static Mix = Box::leak(Box::new(mix));
        let shared = self.connections.unwrap_or(self.clients.min(16));
        let connections = if mix.as_nodes { self.clients } else { shared };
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
