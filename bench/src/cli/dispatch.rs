//! The complete command line. The commands of [`Command`] get further options here, because its
//! types are public and their fields are fixed.

use super::loads::{LoadOptions, MoreEtcdOptions, MoreKubeOptions};
use super::simulation::ClusterOptions;
use super::{Cli, Command};
use crate::compare::command::MoreCompareOptions;
use crate::report::command::ReportOptions;
use crate::scaling::command::ScalingOptions;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, CommandFactory, FromArgMatches, Subcommand};
use std::collections::BTreeSet;
use std::process::ExitCode;

#[derive(Subcommand)]
enum MoreCommands {
    /// Simulate the nodes and controllers of a Kubernetes cluster, and judge the control plane by
    /// Kubernetes' scalability SLOs.
    #[command(display_order = 0)]
    Cluster(Box<ClusterOptions>),
    /// Compare or merge saved runs, draw them, and check thresholds.
    Report(Box<ReportOptions>),
    /// Run Mainstay with 1 to N executors: throughput, CPU per operation and the busiest thread.
    Scaling(Box<ScalingOptions>),
}

/// The flags that the user typed, by field name, as opposed to defaults and environment variables.
#[derive(Clone, Debug, Default)]
pub(crate) struct Given(BTreeSet<String>);

impl Given {
    fn of(matches: &ArgMatches) -> Self {
        let ids = matches.ids().map(clap::Id::as_str);
        let typed = ids.filter(|id| matches.value_source(id) == Some(ValueSource::CommandLine));
        Self(typed.map(str::to_owned).collect())
    }

    pub(crate) fn has(&self, flag: &str) -> bool {
        self.0.contains(flag)
    }

    /// If `applies`, fails when one of `flags` was typed.
    pub(crate) fn refuse(&self, applies: bool, flags: &[&str], when: &str) -> Result<(), String> {
        match flags.iter().find(|flag| applies && self.has(flag)) {
            Some(&"page") => Err(format!("--output has no effect {when}")),
            Some(flag) => Err(format!("--{} has no effect {when}", flag.replace('_', "-"))),
            None => Ok(()),
        }
    }
}

fn definition() -> clap::Command {
    let command = Cli::command()
        .mut_subcommand("etcd", MoreEtcdOptions::augment_args)
        .mut_subcommand("kube", MoreKubeOptions::augment_args)
        .mut_subcommand("compare", MoreCompareOptions::augment_args);
    MoreCommands::augment_subcommands(command)
}

fn parsed<T: FromArgMatches>(matches: &ArgMatches) -> Result<T, String> {
    T::from_arg_matches(matches).map_err(|error| error.to_string())
}

fn load_options(matches: &ArgMatches) -> Result<Option<(LoadOptions, Given)>, String> {
    let options = match matches.subcommand() {
        Some(("etcd", own)) => (LoadOptions::Etcd(parsed(own)?, parsed(own)?), Given::of(own)),
        Some(("kube", own)) => (LoadOptions::Kube(parsed(own)?, parsed(own)?), Given::of(own)),
        _ => return Ok(None),
    };
    Ok(Some(options))
}

/// Parses the words of an `etcd` or `kube` command, without the program's name.
pub(crate) fn parse_load(words: &[String]) -> Result<(LoadOptions, Given), String> {
    let matches = definition().no_binary_name(true).try_get_matches_from(words);
    let matches = matches.map_err(|error| format!("load options: {error}"))?;
    load_options(&matches)?.ok_or_else(|| "load options: expected those of one load".to_owned())
}

/// Parses the process's arguments and runs the command. Usage errors end the process.
///
/// # Errors
/// The command could not be carried out.
pub fn run() -> Result<ExitCode, String> {
    let matches = definition().get_matches();
    crate::interrupt::watch();
    crate::sys::raise_open_file_limit();
    if let Some((options, given)) = load_options(&matches)? {
        let (output, run, pids) = options.outputs();
        return crate::load::command::run_jobs(&options.connected(&given)?, output, run, pids);
    }
    let (name, own) = matches.subcommand().ok_or("a command is required")?;
    let given = Given::of(own);
    if MoreCommands::has_subcommand(name) {
        return match parsed(&matches)? {
            MoreCommands::Cluster(options) => crate::cluster::command::run(&options, &given),
            MoreCommands::Report(options) => crate::report::command::run(&options),
            MoreCommands::Scaling(options) => crate::scaling::command::run(&options, &given),
        };
    }
    if let Ok(Some(peers)) = own.try_get_many::<String>("peer") {
        check_peer_flags(&peers.cloned().collect::<Vec<_>>(), &given)?;
    }
    match parsed::<Cli>(&matches)?.command {
        Command::Etcd(_) | Command::Kube(_) => unreachable!("loads were run above"),
        Command::Compare(options) => crate::compare::command::run_with(&options, &parsed(own)?),
        Command::Data(options) => {
            given.refuse(options.rewrite.is_zero(), &["rewrite_keys"], "with --rewrite 0s")?;
            crate::data::command::run(&options)
        }
        Command::Failover(options) => crate::failover::command::run(&options),
        Command::Catchup(options) => crate::catchup::command::run(&options),
        Command::Floor(options) => crate::floor::run(&options),
        Command::Start(options) => crate::start::run(&options),
    }
}

/// Refuses the flags that `--peer` overrides.
pub(crate) fn check_peer_flags(peers: &[String], given: &Given) -> Result<(), String> {
    given.refuse(!peers.is_empty(), &["mainstay_bin"], "with --peer")?;
    let needs_etcd = peers.iter().any(|peer| peer.contains("=kube-apiserver:"));
    given.refuse(
        !peers.is_empty() && !needs_etcd,
        &["etcd_bin"],
        "unless a --peer is a kube-apiserver",
    )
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
            ("--scenario leader-kill --peer a=mainstay:m", "--members 3"),
            ("--pods-per-node 0 --pod-churn 1", "--pod-churn"),
            ("--pods-per-node 0 --watches-per-node 9", "--watches-per-node"),
            ("--pod-churn NaN", "--pod-churn"),
            ("--lease-interval 0s", "--lease-interval"),
            ("--find-max --max-nodes 5", "--max-nodes"),
        ] {
            let matches = definition().get_matches_from(format!("bench cluster {line}").split(' '));
            let own = matches.subcommand().unwrap().1;
            let error =
                parsed::<ClusterOptions>(own).unwrap().check(&Given::of(own)).expect_err(line);
            assert!(error.contains(expected), "{line}: {error}");
        }
    }
}
