//! Turns the command line of `mainstay-bench etcd` or `kube` into jobs, and finds the flags that
//! the chosen workload ignores.

use super::connection::EtcdConnection;
use super::{EtcdOptions, Given, KubeOptions, OutputOptions, WorkloadName, parse_duration};
use crate::kube::config;
use crate::kube::resource_load::ResourceLoad;
use crate::load::job::{Driver, Job};
use crate::load::mixed::{EtcdMix, RequestKind};
use crate::load::run::Kind;
use clap::Args;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

// Further options of both `etcd` and `kube`.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct RunOptions {
    /// Run once at each of these offered rates, to find where latency turns up.
    #[arg(long, value_delimiter = ',', conflicts_with_all = ["rate", "hdr_log", "percentiles"])]
    rates: Vec<f64>,
    /// Write a page with tables and charts to this file.
    #[arg(long = "output", value_name = "FILE")]
    pub(crate) page: Option<PathBuf>,
    /// The run's name on pages and in `mainstay-bench report`.
    #[arg(long)]
    pub(crate) label: Option<String>,
    /// Leave the keys or objects on the server.
    #[arg(long)]
    pub(crate) keep_data: bool,
    /// Read CPU time and memory from these URLs instead of the server's own /metrics.
    #[arg(long, value_delimiter = ',', value_name = "URL", conflicts_with = "server_pids")]
    pub(crate) metrics_urls: Vec<String>,
}

// Further options of `etcd`.
#[derive(Args, Clone, Debug)]
pub(crate) struct MoreEtcdOptions {
    /// Mix request kinds by weight instead of one workload, for example put=1,range=9. The kinds are
    /// put, txn-put, range, list and keep-alive.
    #[arg(long, conflicts_with_all = ["workload", "list"], value_name = "KIND=WEIGHT,...")]
    mix: Option<String>,
    /// Compact at this interval during the load. This discards the history of ALL keys of the server.
    #[arg(long, value_parser = parse_duration)]
    compact_every: Option<Duration>,
    /// Process IDs of the server, to read its CPU time and memory from /proc instead of /metrics.
    #[arg(long, value_delimiter = ',', value_name = "PID")]
    server_pids: Vec<u32>,
    #[command(flatten)]
    run: RunOptions,
    #[command(flatten, next_help_heading = "TLS and login")]
    connection: EtcdConnection,
}

// Further options of `kube`.
#[derive(Args, Clone, Debug)]
pub(crate) struct MoreKubeOptions {
    /// The kubeconfig's context [default: the current one].
    #[arg(long)]
    context: Option<String>,
    #[command(flatten)]
    run: RunOptions,
}

/// The options of a load command.
pub(crate) enum LoadOptions {
    Etcd(Box<EtcdOptions>, Box<MoreEtcdOptions>),
    Kube(Box<KubeOptions>, MoreKubeOptions),
}

/// The runs of a load command, without their server.
pub(crate) struct Load {
    /// One per offered rate.
    pub(crate) jobs: Vec<Job>,
    /// The flags that have no effect on this workload.
    pub(crate) ignored: Vec<&'static str>,
}

impl LoadOptions {
    pub(crate) fn outputs(&self) -> (&OutputOptions, &RunOptions, &[u32]) {
        match self {
            Self::Etcd(options, more) => (&options.output, &more.run, &more.server_pids),
            Self::Kube(options, more) => (&options.output, &more.run, &options.server_pids),
        }
    }

    pub(crate) fn load(&self, given: &Given) -> Result<Load, String> {
        let (job, ignored) = match self {
            Self::Etcd(options, more) => etcd_job(options, more)?,
            Self::Kube(options, _) => kube_job(options, given)?,
        };
        let mut jobs = Vec::new();
        for rate in &self.outputs().1.rates {
            super::check_times(Some(*rate), job.plan.interval, job.plan.request_timeout)?;
            jobs.push(job.clone());
            jobs.iter_mut().last().into_iter().for_each(|job| job.plan.rate = Some(*rate));
        }
        let ignored = ignored.into_iter().filter(|(_, ignored)| *ignored).map(|(flag, _)| flag);
        Ok(Load {
            jobs: if jobs.is_empty() { vec![job] } else { jobs },
            ignored: ignored.collect(),
        })
    }

    /// The jobs, aimed at the running server that the options name.
    pub(crate) fn connected(&self, given: &Given) -> Result<Vec<Job>, String> {
        let Load { mut jobs, ignored } = self.load(given)?;
        given.refuse(true, &ignored, &format!("on the workload {}", jobs[0].name))?;
        let (endpoints, target) = match self {
            Self::Etcd(options, more) => {
                (more.connection.endpoints(&options.endpoints, given)?, None)
            }
            Self::Kube(options, more) => {
                let mut target =
                    config::read_context(&options.kubeconfig, more.context.as_deref())?;
                target.certificates = options.cert_dir.clone().unwrap_or(target.certificates);
                (vec![target.at(&target.endpoint)], Some(target))
            }
        };
        if endpoints.len() > jobs[0].plan.connections {
            return Err("--endpoints has more servers than there are --connections".to_owned());
        }
        for job in &mut jobs {
            (job.plan.endpoints, job.plan.target) = (endpoints.clone(), target.clone());
        }
        Ok(jobs)
    }
}

/// Flags, each with whether the workload ignores it.
type Ignored = Vec<(&'static str, bool)>;

fn etcd_job(options: &EtcdOptions, more: &MoreEtcdOptions) -> Result<(Job, Ignored), String> {
    let mix =
        more.mix.as_ref().map(|text| EtcdMix::parse(text, options.serializable)).transpose()?;
    // Every workload but put and watch prepares its keys, as a mix must.
    let workload = if mix.is_some() { WorkloadName::TxnPut } else { options.workload };
    let plan = EtcdOptions { endpoints: Vec::new(), workload, ..options.clone() }.plan()?;
    let mut job = Job { compact_every: more.compact_every, ..Job::of(&plan) };
    if more.compact_every.is_some_and(|period| period < crate::limits::INTERVAL_MIN) {
        return Err("--compact-every must be at least 100ms".to_owned());
    }
    let is_watch = workload == WorkloadName::Watch;
    if !is_watch && plan.connections > plan.clients {
        return Err("--connections must not exceed --clients: the rest would stay idle".to_owned());
    }
    let (mut reads, mut uses_keys) = (matches!(plan.kind, Kind::Range { .. }), true);
    if let Some((mix, text)) = mix.zip(more.mix.clone()) {
        (reads, uses_keys) = (mix.has(&[RequestKind::Range, RequestKind::List]), mix.uses_keys());
        job.plan.prepare &= uses_keys;
        // Leaked once per workload on the command line.
        (job.name, job.driver) = (text.leak(), Driver::EtcdMix(mix));
    }
    let ignored = vec![
        ("serializable", !reads),
        ("list", workload != WorkloadName::Range),
        ("limit", workload != WorkloadName::Range),
        ("watchers", !is_watch),
        ("watchers_per_stream", !is_watch),
        ("no_prepare", is_watch || workload == WorkloadName::Put || !uses_keys),
        ("value_size", workload == WorkloadName::LeaseFlood || !uses_keys),
        ("key_space", !uses_keys),
        ("prefix", !uses_keys),
    ];
    Ok((job, ignored))
}

fn kube_job(options: &KubeOptions, given: &Given) -> Result<(Job, Ignored), String> {
    let mut job = match ResourceLoad::find(&options.mix)? {
        None => Job::of(&options.plan()?),
        Some(load) => {
            let plan = options.plan_of(load.as_mix())?;
            Job { driver: Driver::Resources(Arc::new(load)), ..Job::of(&plan) }
        }
    };
    let as_nodes = matches!(job.plan.kind, Kind::Kube(mix) if mix.as_nodes);
    if as_nodes && given.has("objects") {
        // Each client is one node; the other nodes are silent.
        job.plan.key_space = job.plan.key_space.max(options.objects);
    }
    let too_few = as_nodes && options.objects < options.clients as u64;
    Ok((job, vec![("cert_dir", !as_nodes), ("connections", as_nodes), ("objects", too_few)]))
}
