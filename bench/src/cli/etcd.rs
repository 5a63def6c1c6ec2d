//! The options of `mainstay-bench etcd`.

use super::connection::{DEFAULT_ENDPOINT, EtcdConnection};
use super::loads::Ignored;
use super::run::RunArgs;
use super::{check_prefix, check_times, within};
use clap::{Args, ValueEnum};
use mainstay_generator::duration::parse_duration;
use mainstay_generator::limits;
use mainstay_generator::load::grpc::Endpoint;
use mainstay_generator::load::job::{Driver, Job, Variation};
use mainstay_generator::load::lease_object::lease_value;
use mainstay_generator::load::mixed::{EtcdMix, RequestKind};
use mainstay_generator::load::run::{End, Kind, Plan};
use mainstay_generator::load::worker::key_shape;
use mainstay_generator::load::workload::lease_shape;
use std::time::Duration;

/// The workloads by name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum WorkloadName {
    /// Puts of random keys.
    Put,
    /// Kubernetes' optimistic update of random keys: a put if the revision is unchanged, else a
    /// read.
    TxnPut,
    /// Node heartbeats: optimistic updates of Lease objects, partitioned among the clients.
    LeaseFlood,
    /// Reads of random keys, or lists with --list.
    Range,
    /// Lists of all keys.
    List,
    /// Lists of all keys through RangeStream, which needs etcd 3.7.
    RangeStream,
    /// Watchers on a prefix with writers beneath it.
    Watch,
}

/// Options of `mainstay-bench etcd`.
#[derive(Args, Clone, Debug)]
pub(crate) struct EtcdArgs {
    /// Client URLs of the servers, http:// or https://.
    #[arg(
        long,
        env = "ETCDCTL_ENDPOINTS",
        value_delimiter = ',',
        default_value = DEFAULT_ENDPOINT
    )]
    pub(crate) endpoints: Vec<String>,
    /// Send all requests to the member that is the leader when the run begins.
    #[arg(long)]
    target_leader: bool,
    /// The workload.
    #[arg(long, value_enum, default_value = "put")]
    pub(crate) workload: WorkloadName,
    /// Mix request kinds by weight instead of one workload, for example put=1,range=9. The kinds are
    /// put, txn-put, range, list, range-stream and keep-alive.
    #[arg(long, conflicts_with_all = ["workload", "list"], value_name = "KIND=WEIGHT,...")]
    mix: Option<String>,
    /// Compact at this interval during the load. This discards the history of ALL keys of the server.
    #[arg(long, value_parser = parse_duration)]
    compact_every: Option<Duration>,
    /// Let --compact-every discard the history of keys that the run does not own.
    #[arg(long, requires = "compact_every")]
    compact_all: bool,
    /// Clients, each with one request in flight.
    #[arg(long, default_value_t = 64)]
    pub(crate) clients: usize,
    /// HTTP/2 connections shared by the clients [default: as many as clients, at most 8].
    #[arg(long)]
    pub(crate) connections: Option<usize>,
    /// Load generator threads.
    #[arg(long, default_value_t = 1)]
    pub(crate) threads: usize,
    /// Length of the measuring window [default: 10s, unless --total is given].
    #[arg(long, value_parser = parse_duration, conflicts_with = "total")]
    pub(crate) duration: Option<Duration>,
    /// End after this many operations (puts, for the watch workload).
    #[arg(long)]
    pub(crate) total: Option<u64>,
    /// Load before the measuring window; it is not measured.
    #[arg(long, value_parser = parse_duration, default_value = "0s", conflicts_with = "total")]
    pub(crate) warmup: Duration,
    /// Open loop: offer this many requests per second, and measure latency from the time at
    /// which each should have been sent.
    #[arg(long)]
    pub(crate) rate: Option<f64>,
    /// Run once at each of these offered rates, to find where latency turns up.
    #[arg(long, value_delimiter = ',', conflicts_with_all = ["rate", "hdr_log", "percentiles", "start_at"])]
    pub(crate) rates: Vec<f64>,
    /// Length of values in bytes (lease-flood writes Lease objects of about 500 bytes).
    #[arg(long, default_value_t = 512)]
    pub(crate) value_size: usize,
    /// Length of keys in bytes, including --prefix [default: as short as possible].
    #[arg(long, value_name = "BYTES")]
    key_size: Option<usize>,
    /// txn-put: number of keys that each transaction writes.
    #[arg(long, default_value_t = 1, value_name = "COUNT")]
    txn_ops: usize,
    /// Number of keys (nodes, for lease-flood).
    #[arg(long, default_value_t = 10_000)]
    pub(crate) key_space: u64,
    /// The prefix of all keys. A load that writes refuses one that has other keys.
    #[arg(long, default_value = "/mainstay-bench/")]
    pub(crate) prefix: String,
    /// range: use serializable reads, which may be stale.
    #[arg(long)]
    pub(crate) serializable: bool,
    /// range: list the whole prefix instead of one key.
    #[arg(long)]
    pub(crate) list: bool,
    /// range --list: at most this many keys per list (0: all).
    #[arg(long, default_value_t = 500, requires = "list")]
    pub(crate) limit: u64,
    /// watch: number of watchers.
    #[arg(long, default_value_t = 100)]
    pub(crate) watchers: usize,
    /// watch: number of watchers per gRPC stream.
    #[arg(long, default_value_t = 1)]
    pub(crate) watchers_per_stream: usize,
    /// watch: give each watcher one key instead of the prefix. Watchers beyond --key-space share keys.
    #[arg(long)]
    distinct_keys: bool,
    /// watch: ask for the previous value with each event.
    #[arg(long)]
    prev_kv: bool,
    /// watch: make this many puts first, and let the watchers catch up on them during the run.
    #[arg(long, value_name = "COUNT", conflicts_with = "compact_every")]
    old_revisions: Option<u64>,
    /// Do not write the keys before the run, for workloads that expect them to exist.
    #[arg(long)]
    pub(crate) no_prepare: bool,
    /// Timeout of each request.
    #[arg(long, value_parser = parse_duration, default_value = "10s")]
    pub(crate) request_timeout: Duration,
    /// Seed for the choice of keys.
    #[arg(long, default_value_t = 1)]
    pub(crate) seed: u64,
    /// Length of an interval of the HDR log.
    #[arg(long, value_parser = parse_duration, default_value = "1s")]
    pub(crate) interval: Duration,
    #[command(flatten)]
    pub(crate) run: RunArgs,
    #[command(flatten, next_help_heading = "TLS and login")]
    pub(crate) connection: EtcdConnection,
}

impl EtcdArgs {
    /// Validates the options and builds a plan.
    pub(crate) fn plan(&self) -> Result<Plan, String> {
        let endpoints = self
            .endpoints
            .iter()
            .map(|text| Endpoint::parse(text))
            .collect::<Result<Vec<_>, _>>()?;
        let connections = self.connections.unwrap_or(self.clients.min(8));
        within("clients", self.clients, limits::CLIENTS_MAX)?;
        within("connections", connections, limits::CONNECTIONS_MAX)?;
        within("threads", self.threads, limits::THREADS_MAX.min(connections))?;
        within("key-space", self.key_space as usize, limits::KEY_SPACE_MAX as usize)?;
        within("value-size", self.value_size, limits::VALUE_SIZE_BYTES_MAX)?;
        within("watchers", self.watchers, limits::WATCHERS_MAX)?;
        within("watchers-per-stream", self.watchers_per_stream, limits::WATCHERS_MAX)?;
        check_times(self.rate, self.interval, self.request_timeout)?;
        check_prefix(&self.prefix)?;
        let kind = self.kind()?;
        Ok(Plan {
            endpoints,
            target: None,
            kind,
            clients: self.clients,
            connections,
            threads: self.threads,
            end: match (self.total, self.duration) {
                (Some(total), _) => End::Total(total),
                (None, duration) => End::After(duration.unwrap_or(Duration::from_secs(10))),
            },
            warm_up: self.warmup,
            rate: self.rate,
            value_size_bytes: match kind {
                Kind::LeaseFlood => lease_value(&lease_shape(self.key_space)).len(),
                _ => self.value_size,
            },
            key_space: self.key_space,
            prefix: self.prefix.clone(),
            seed: self.seed,
            request_timeout: self.request_timeout,
            interval: self.interval,
            prepare: !self.no_prepare,
        })
    }

    /// The job, without its server.
    pub(super) fn job(&self) -> Result<(Job, Ignored), String> {
        let mix =
            self.mix.as_ref().map(|text| EtcdMix::parse(text, self.serializable)).transpose()?;
        // Every workload but put and watch prepares its keys, as a mix must.
        let workload = if mix.is_some() { WorkloadName::TxnPut } else { self.workload };
        let plan = Self { endpoints: Vec::new(), workload, ..self.clone() }.plan()?;
        let mut job = Job {
            compact_every: self.compact_every,
            compact_all: self.compact_all,
            ..Job::of(&plan)
        };
        if self.compact_every.is_some_and(|period| period < limits::INTERVAL_MIN) {
            return Err("--compact-every must be at least 100ms".to_owned());
        }
        let is_watch = workload == WorkloadName::Watch;
        if !is_watch && plan.connections > plan.clients {
            return Err(
                "--connections must not exceed --clients: the rest would stay idle".to_owned()
            );
        }
        let mut reads = matches!(plan.kind, Kind::Range { .. });
        let mut uses_keys = true;
        let has_txns =
            mix.as_ref().map_or(plan.kind == Kind::TxnPut, |mix| mix.has(&[RequestKind::TxnPut]));
        if let Some((mix, text)) = mix.zip(self.mix.clone()) {
            reads = mix.has(&[RequestKind::Range, RequestKind::List, RequestKind::RangeStream]);
            uses_keys = mix.uses_keys();
            job.plan.prepare &= uses_keys;
            job.inputs.insert("serializable".to_owned(), (reads && self.serializable).into());
            // Leaked once per workload on the command line.
            job.name = text.leak();
            job.driver = Driver::EtcdMix(mix);
        }
        let has_plain_keys = uses_keys && workload != WorkloadName::LeaseFlood;
        within("txn-ops", self.txn_ops, limits::TXN_OPERATIONS)?;
        job.variation = Variation {
            key_size: self.key_size.filter(|_| has_plain_keys),
            txn_ops: (has_txns && self.txn_ops > 1).then_some(self.txn_ops as u64),
            distinct_keys: is_watch && self.distinct_keys,
            prev_kv: is_watch && self.prev_kv,
            old_revisions: self.old_revisions.filter(|_| is_watch),
            target_leader: self.target_leader,
        };
        check_variation(&job)?;
        let ignored = vec![
            ("key_size", !has_plain_keys),
            ("txn_ops", !has_txns),
            ("distinct_keys", !is_watch),
            ("prev_kv", !is_watch),
            ("old_revisions", !is_watch),
            ("serializable", !reads),
            ("list", workload != WorkloadName::Range),
            ("limit", workload != WorkloadName::Range),
            ("watchers", !is_watch),
            ("watchers_per_stream", !is_watch),
            ("no_prepare", is_watch || workload == WorkloadName::Put || !uses_keys),
            ("value_size", !has_plain_keys),
            ("key_space", !uses_keys),
            ("prefix", !uses_keys),
        ];
        Ok((job, ignored))
    }

    fn kind(&self) -> Result<Kind, String> {
        Ok(match self.workload {
            WorkloadName::Put => Kind::Put,
            WorkloadName::TxnPut => Kind::TxnPut,
            WorkloadName::LeaseFlood if self.clients as u64 > self.key_space => {
                return Err(format!(
                    "lease-flood gives each client its own nodes: --key-space {} is less than \
                     --clients {}",
                    self.key_space, self.clients
                ));
            }
            WorkloadName::LeaseFlood => Kind::LeaseFlood,
            WorkloadName::List | WorkloadName::RangeStream => Kind::Range {
                list_limit: Some(0),
                serializable: self.serializable,
                is_streamed: self.workload == WorkloadName::RangeStream,
            },
            WorkloadName::Range => Kind::Range {
                list_limit: self.list.then_some(self.limit),
                serializable: self.serializable,
                is_streamed: false,
            },
            WorkloadName::Watch if self.value_size < 16 => {
                return Err(
                    "watch carries a time in the value: --value-size must be at least 16".into()
                );
            }
            WorkloadName::Watch => {
                Kind::Watch { watchers: self.watchers, per_stream: self.watchers_per_stream }
            }
        })
    }
}

fn check_variation(Job { plan, variation, .. }: &Job) -> Result<(), String> {
    if let Some(size) = variation.key_size {
        within("key-size", size, limits::KEY_BYTES_MAX)?;
        let least = key_shape(plan).length();
        if size < least {
            return Err(format!(
                "--key-size {size}: the prefix and the number take {least} bytes; shorten --prefix"
            ));
        }
    }
    if variation.txn_ops.is_some_and(|puts| puts > plan.key_space) {
        return Err("--txn-ops must not exceed --key-space: each put needs its own key".to_owned());
    }
    within(
        "old-revisions",
        variation.old_revisions.unwrap_or(1) as usize,
        limits::KEY_SPACE_MAX as usize,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(arguments: &str) -> Result<Plan, String> {
        crate::cli::parse::<EtcdArgs>(arguments.split_whitespace())?.plan()
    }

    #[test]
    fn options_become_a_plan() {
        let simple = plan("").unwrap();
        assert_eq!((simple.clients, simple.connections, simple.threads), (64, 8, 1));
        assert_eq!(simple.end, End::After(Duration::from_secs(10)));
        assert_eq!(plan("--clients 3").unwrap().connections, 3);
        assert_eq!(plan("--total 500").unwrap().end, End::Total(500));
        let range = plan("--workload range --list --limit 20 --serializable").unwrap();
        assert_eq!(
            range.kind,
            Kind::Range { list_limit: Some(20), serializable: true, is_streamed: false }
        );
        let endpoints = plan("--endpoints http://a:1,http://b:2").unwrap().endpoints;
        assert_eq!(endpoints.iter().map(Endpoint::authority).collect::<Vec<_>>(), ["a:1", "b:2"]);
    }

    #[test]
    fn options_out_of_bounds_are_refused_by_name() {
        for (arguments, expected) in [
            ("--clients 0", "--clients"),
            ("--clients 1000000", "--clients"),
            ("--threads 4 --connections 2", "--threads"),
            ("--value-size 9999999", "--value-size"),
            ("--rate 0", "--rate"),
            ("--rate NaN", "--rate"),
            ("--total 5 --duration 5s", "--total"),
            ("--prefix=", "--prefix"),
            ("--workload lease-flood --clients 20 --key-space 10", "--key-space"),
            ("--workload watch --value-size 8", "--value-size"),
            ("--endpoints https://a:1", "TLS"),
            ("--workload dance", "dance"),
        ] {
            let error = plan(arguments).expect_err(arguments);
            assert!(error.contains(expected), "{arguments}: {error}");
        }
    }
}
