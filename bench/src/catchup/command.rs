//! The `mainstay-bench catchup` command.

use crate::report::output;
use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;

use super::measure;
use super::report::{self, Report};
use crate::cli::{self, CatchUpOptions, Cli, Command};
use crate::compare::command::{check_peers, peer_facts, peers_of};
use crate::compare::facts::Facts;
use crate::compare::peer::Peer;
use crate::limits;
use crate::load::run::{End, Plan};

/// Runs the command.
///
/// # Errors
/// When a binary is missing, a cluster does not work, or the report cannot be written.
pub fn run(options: &CatchUpOptions) -> Result<ExitCode, String> {
    cli::check_members(options.members, 2)?;
    if options.members == limits::MEMBERS_MAX {
        return Err(format!(
            "--members {}: the cluster is at the member limit, so none can be added",
            options.members
        ));
    }
    output::check_writable([&options.json, &options.output])?;
    let peers: Vec<Peer> =
        peers_of(&options.peers)?.into_iter().map(Peer::with_large_quota).collect();
    check_peers(&peers, false)?;
    let (fill, load) = (fill_plan(options)?, load_plan(options)?);
    let mut report = Report {
        facts: Facts::collect(&options.dir),
        peers: peers.iter().map(|peer| peer_facts(peer, options.members)).collect(),
        members: options.members,
        keys: options.keys,
        value_size_bytes: options.value_size,
        rate: options.rate,
        outcomes: Vec::new(),
    };
    for peer in &peers {
        report.outcomes.push(measure::measure(peer, options, &fill, &load)?);
    }
    print!("{}", report::text(&report));
    output::write(&options.output, || report::page(&report))?;
    output::write_json(&options.json, &report)?;
    Ok(ExitCode::SUCCESS)
}

/// Writes every key once, then reads one.
fn fill_plan(options: &CatchUpOptions) -> Result<Plan, String> {
    let mut plan = plan(options, &["--workload", "range"])?;
    plan.end = End::Total(1);
    Ok(plan)
}

/// Puts at a constant rate until the observer ends the run.
fn load_plan(options: &CatchUpOptions) -> Result<Plan, String> {
    let rate = options.rate.to_string();
    let mut plan = plan(options, &["--workload", "put", "--rate", &rate])?;
    plan.end = End::After(options.beside * 2 + options.patience + Duration::from_secs(60));
    plan.interval = Duration::from_secs(1);
    Ok(plan)
}

/// A plan, validated like the options of `mainstay-bench etcd`.
fn plan(options: &CatchUpOptions, workload: &[&str]) -> Result<Plan, String> {
    let (clients, keys) = (options.clients.to_string(), options.keys.to_string());
    let value_size = options.value_size.to_string();
    let words = ["mainstay-bench", "etcd"].into_iter().chain(workload.iter().copied()).chain([
        "--clients",
        &clients,
        "--key-space",
        &keys,
        "--value-size",
        &value_size,
    ]);
    let cli = Cli::try_parse_from(words).map_err(|error| error.to_string())?;
    match cli.command {
        Command::Etcd(load) => load.plan(),
        _ => unreachable!("these words name the etcd command"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(arguments: &str) -> CatchUpOptions {
        let words = ["bench", "catchup"].into_iter().chain(arguments.split_whitespace());
        match Cli::try_parse_from(words).unwrap().command {
            Command::Catchup(options) => *options,
            _ => panic!("the catchup command"),
        }
    }

    #[test]
    fn options_become_plans() {
        let options = options("--keys 5000 --value-size 99 --rate 250 --beside 5s --patience 30s");
        let fill = fill_plan(&options).unwrap();
        assert_eq!((fill.key_space, fill.value_size_bytes, fill.end), (5000, 99, End::Total(1)));
        let load = load_plan(&options).unwrap();
        assert_eq!((load.rate, load.key_space), (Some(250.0), 5000));
        assert_eq!(load.end, End::After(Duration::from_secs(100)));
    }

    #[test]
    fn etcd_gets_a_larger_quota() {
        for (peer, expected) in [
            ("e=etcd:/e", vec!["--quota-backend-bytes=17179869184"]),
            ("e=etcd:/e --quota-backend-bytes=1", vec!["--quota-backend-bytes=1"]),
            ("m=mainstay:/m", vec![]),
        ] {
            assert_eq!(Peer::parse(peer).unwrap().with_large_quota().arguments, expected);
        }
    }
}
