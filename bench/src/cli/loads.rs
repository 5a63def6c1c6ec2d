//! Turns the command line of `mainstay-bench etcd` or `kube` into jobs, and finds the flags that
//! the chosen workload ignores.

use super::Given;
use super::etcd::EtcdArgs;
use super::kube::KubeArgs;
use super::run::RunArgs;
use clap::Subcommand;
use mainstay_generator::kube::config;
use mainstay_generator::load::job::Job;

// The commands that put load on a running server.
#[derive(Subcommand)]
pub(crate) enum LoadArgs {
    /// Put load on one etcd v3 server (or cluster) and measure it.
    Etcd(Box<EtcdArgs>),
    /// Put load on a Kubernetes API server and measure it: heartbeats, pods, lists, watches.
    Kube(Box<KubeArgs>),
}

/// The runs of a load command, without their server.
pub(crate) struct Load {
    /// One per offered rate.
    pub(crate) jobs: Vec<Job>,
    /// The flags that have no effect on this workload.
    pub(crate) ignored: Vec<&'static str>,
}

impl LoadArgs {
    pub(crate) fn run_args(&self) -> &RunArgs {
        match self {
            Self::Etcd(args) => &args.run,
            Self::Kube(args) => &args.run,
        }
    }

    pub(crate) fn load(&self, given: &Given) -> Result<Load, String> {
        let (job, ignored) = match self {
            Self::Etcd(args) => args.job()?,
            Self::Kube(args) => args.job(given)?,
        };
        let mut jobs = Vec::new();
        let rates = match self {
            Self::Etcd(args) => &args.rates,
            Self::Kube(args) => &args.rates,
        };
        for rate in rates {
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
            Self::Etcd(args) => {
                for job in &mut jobs {
                    job.inputs.extend(args.connection.settings(&args.endpoints));
                }
                (args.connection.endpoints(&args.endpoints, given)?, None)
            }
            Self::Kube(args) => {
                let mut target = config::read(&args.kubeconfig, args.context.as_deref())?;
                target.store_quota_bytes = args.quota_backend_bytes;
                target.certificates = args.cert_dir.clone().unwrap_or(target.certificates);
                (vec![target.at(&target.endpoint)], Some(target))
            }
        };
        if endpoints.len() > jobs[0].plan.connections && !jobs[0].variation.target_leader {
            return Err("--endpoints has more servers than there are --connections".to_owned());
        }
        for job in &mut jobs {
            job.plan.endpoints = endpoints.clone();
            job.plan.target = target.clone();
        }
        Ok(jobs)
    }
}

/// Flags, each with whether the workload ignores it.
pub(super) type Ignored = Vec<(&'static str, bool)>;
