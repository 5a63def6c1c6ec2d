//! The list of commands, and the call of each.

use super::catchup::CatchUpArgs;
use super::compare::CompareArgs;
use super::data::DataArgs;
use super::failover::FailoverArgs;
use super::floor::FloorArgs;
use super::loads::LoadArgs;
use super::replay::ReplayArgs;
use super::simulation::ClusterOptions;
use super::start::StartArgs;
use super::{Given, check_peer_flags};
use crate::report::command::ReportOptions;
use crate::report::output;
use crate::scaling::command::ScalingOptions;
use clap::{ArgMatches, FromArgMatches, Subcommand};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// Load and side-by-side measurement of etcd v3 servers and Kubernetes API servers, over public
/// protocols.
#[derive(Subcommand)]
enum Command {
    /// Simulate the nodes and controllers of a Kubernetes cluster, and judge the control plane by
    /// Kubernetes' scalability SLOs; or simulate only the nodes, and time the real controllers.
    Cluster(Box<ClusterOptions>),
    #[command(flatten)]
    Load(LoadArgs),
    /// Send the requests of a Kubernetes audit log to an API server, and measure it.
    Replay(Box<ReplayArgs>),
    /// Start each server in turn, put the same load on it, and write a comparison report.
    Compare(Box<CompareArgs>),
    /// Measure memory, disk use and restart time of filled servers, and memory under constant
    /// rewrites.
    Data(Box<DataArgs>),
    /// Kill a member of a cluster repeatedly and measure how long writes are unavailable.
    Failover(Box<FailoverArgs>),
    /// Add a member to a filled cluster under load; measure the catch-up time and client latency.
    Catchup(Box<CatchUpArgs>),
    /// Measure the least latency of a cluster on this machine, and the least CPU cost of a durable
    /// write, a TLS response and a watch event.
    Floor(FloorArgs),
    /// Measure start time and memory of `mainstay serve`, empty and with many Leases.
    Start(StartArgs),
    /// Compare or merge saved runs, draw them, and check thresholds.
    Report(Box<ReportOptions>),
    /// Run Mainstay with 1 to N executors: throughput, CPU per operation and the busiest thread.
    Scaling(Box<ScalingOptions>),
}

impl Command {
    /// Where a command that starts its own servers puts their data. Others name their target when
    /// they claim it.
    fn scratch_parent(&self) -> Option<&Path> {
        match self {
            Self::Cluster(args) if !args.peer.is_empty() => Some(&args.dir),
            Self::Compare(args) => Some(&args.dir),
            Self::Data(args) => Some(&args.dir),
            Self::Failover(args) => Some(&args.dir),
            Self::Catchup(args) => Some(&args.dir),
            Self::Scaling(args) => Some(&args.dir),
            Self::Floor(args) => Some(&args.directory),
            Self::Start(args) => Some(&args.directory),
            Self::Cluster(_) | Self::Load(_) | Self::Replay(_) | Self::Report(_) => None,
        }
    }
}

/// The complete command line, for manual pages and shell completions.
#[must_use]
pub fn definition() -> clap::Command {
    let program = clap::Command::new("mainstay-bench").version(env!("CARGO_PKG_VERSION"));
    Command::augment_subcommands(program).subcommand_required(true).arg_required_else_help(true)
}

fn command_of(matches: &ArgMatches) -> Result<(Command, Given), String> {
    let (_, own) = matches.subcommand().ok_or("a command is required")?;
    let command = Command::from_arg_matches(matches).map_err(|error| error.to_string())?;
    Ok((command, Given::of(own)))
}

/// Parses the words of an `etcd` or `kube` command, without the program's name.
pub(crate) fn parse_load(words: &[String]) -> Result<(LoadArgs, Given), String> {
    let matches = definition().no_binary_name(true).try_get_matches_from(words);
    match command_of(&matches.map_err(|error| format!("load options: {error}"))?)? {
        (Command::Load(args), given) => Ok((args, given)),
        _ => Err("load options: expected those of one load".to_owned()),
    }
}

/// Parses the process's arguments and runs the command. Usage errors end the process.
///
/// # Errors
/// The command could not be carried out.
pub fn run() -> Result<ExitCode, String> {
    let matches = definition().get_matches();
    let (command, given) = command_of(&matches)?;
    let json = matches.subcommand().and_then(|(_, own)| own.try_get_one::<PathBuf>("json").ok()?);
    let json = json.filter(|_| !matches!(command, Command::Report(_)));
    json.iter().for_each(|path| output::mark_unfinished(path));
    execute(command, &given)
        .inspect_err(|error| json.iter().for_each(|path| output::add_error(path, error)))
}

fn execute(command: Command, given: &Given) -> Result<ExitCode, String> {
    mainstay_generator::interrupt::watch();
    mainstay_generator::sys::raise_open_file_limit();
    if let Some(parent) = command.scratch_parent() {
        let parent = std::path::absolute(parent).unwrap_or_else(|_| parent.to_owned());
        mainstay_generator::claim::announce(format_args!(
            "new directories in {}, and no running server",
            parent.display()
        ));
    }
    match command {
        Command::Cluster(args) => crate::cluster::command::run(&args, given),
        Command::Load(args) => crate::load::command::run_jobs(
            args.connected(given)?,
            args.run_args(),
            given.has("prefix"),
        ),
        Command::Replay(args) => crate::replay::execute(&args),
        Command::Compare(args) => {
            check_peer_flags(&args.peers.peer, given)?;
            given.refuse(args.scenario.is_some(), &["idle"], "with --scenario")?;
            crate::compare::command::execute(&args)
        }
        Command::Data(args) => {
            check_peer_flags(&args.peers.peer, given)?;
            given.refuse(args.rewrite.is_zero(), &["rewrite_keys"], "with --rewrite 0s")?;
            crate::data::command::execute(&args)
        }
        Command::Failover(args) => {
            check_peer_flags(&args.peers.peer, given)?;
            crate::failover::command::execute(&args)
        }
        Command::Catchup(args) => {
            check_peer_flags(&args.peers.peer, given)?;
            crate::catchup::command::execute(&args)
        }
        Command::Floor(args) => crate::floor::execute(&args),
        Command::Start(args) => crate::start::execute(&args),
        Command::Report(args) => crate::report::command::run(&args),
        Command::Scaling(args) => crate::scaling::command::run(&args, given),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_definition_is_consistent() {
        definition().debug_assert();
    }

    #[test]
    fn flags_without_effect_are_refused_by_name() {
        for (line, expected) in [
            ("etcd --watchers 5", "--watchers has no effect on the workload put"),
            ("etcd --txn-ops 2", "--txn-ops has no effect"),
            ("etcd --prev-kv", "--prev-kv has no effect"),
            ("etcd --key-size 8", "take 20 bytes"),
            ("etcd --workload txn-put --txn-ops 129", "limit of 128"),
            ("etcd --workload txn-put --txn-ops 9 --key-space 8", "--key-space"),
            ("etcd --workload watch --old-revisions 0", "at least 1"),
            ("etcd --serializable", "--serializable"),
            ("etcd --no-prepare", "--no-prepare"),
            ("etcd --workload list --list", "--list"),
            ("etcd --workload lease-flood --value-size 9", "--value-size"),
            ("etcd --mix keep-alive --key-space 9", "--key-space"),
            ("etcd --mix put --workload put", "--workload"),
            ("etcd --clients 2 --connections 3", "--connections"),
            ("etcd --clients 1 --endpoints 127.0.0.1:1,127.0.0.1:2", "--endpoints"),
            ("etcd --cacert ca.crt", "--cacert has no effect with http:// endpoints"),
            ("etcd --rates 5,0", "--rate"),
            ("etcd --user bob", "--password"),
            ("kube --cert-dir pki", "--cert-dir"),
            ("kube --mix kubelets --connections 2", "--connections"),
        ] {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            let jobs = parse_load(&words).and_then(|(options, given)| options.connected(&given));
            let error = jobs.expect_err(line);
            assert!(error.contains(expected), "{line}: {error}");
        }
    }

    #[test]
    fn cluster_flags_without_effect_are_refused_by_name() {
        for (line, expected) in [
            ("--endpoints 127.0.0.1:1", "--endpoints has no effect without --api etcd"),
            ("--api etcd --identity shared", "--identity"),
            ("--peer a=mainstay:m --keep-data", "--keep-data"),
            ("--scenario restart", "--peer"),
            ("--profile three-zones", "--profile has no effect without --peer"),
            ("--scenario leader-kill --peer a=mainstay:m", "--members 3"),
            ("--pods-per-node 0 --pod-churn 1", "--pod-churn"),
            ("--pods-per-node 0 --watches-per-node 10", "--watches-per-node"),
            ("--phases create", "without --controllers real"),
            ("--controllers real --duration 1m", "--duration has no effect"),
            ("--controllers real --shape rollouts", "only the shape load-test"),
            ("--controllers real --api etcd", "needs the Kubernetes API"),
            ("--controllers real --phases create,delete,roll", "keep the order"),
            ("--controllers real --phases delete", "begin with create"),
            ("--controllers real --pods-per-node 71", "from 1 to 70"),
            ("--pod-churn NaN", "--pod-churn"),
            ("--lease-interval 0s", "--lease-interval"),
            ("--find-max --max-nodes 5", "--max-nodes"),
        ] {
            let matches = definition().get_matches_from(format!("bench cluster {line}").split(' '));
            let own = matches.subcommand().unwrap().1;
            let error = ClusterOptions::from_arg_matches(own)
                .unwrap()
                .check(&Given::of(own))
                .expect_err(line);
            assert!(error.contains(expected), "{line}: {error}");
        }
    }
}
