//! The `mainstay-bench catchup` command.

use crate::report::members;
use crate::report::output;
use std::process::ExitCode;
use std::time::Duration;

use super::measure;
use super::report::{self, Report};
use crate::cli::{self, catchup::CatchUpArgs, etcd::EtcdArgs};
use crate::compare::command::{check_peers, locate_peers, peer_info};
use mainstay_generator::limits;
use mainstay_generator::load::run::{End, Plan};
use mainstay_generator::servers::machine::MachineInfo;
use mainstay_generator::servers::peer::Peer;
use mainstay_generator::servers::testbed::Testbed;

/// Runs the command.
///
/// # Errors
/// When a binary is missing, a cluster does not work, or the report cannot be written.
pub(crate) fn execute(options: &CatchUpArgs) -> Result<ExitCode, String> {
    cli::check_members(options.members, 2)?;
    if options.members == limits::MEMBERS_MAX {
        return Err(format!(
            "--members {}: the cluster is at the member limit, so none can be added",
            options.members
        ));
    }
    output::check_writable([&options.json, &options.output])?;
    let peers = locate_peers(&options.peers)?;
    check_peers(&peers, false)?;
    let fill = fill_plan(options)?;
    let load = load_plan(options)?;
    let testbed = Testbed::new(&options.conditions, &options.dir, options.members + 1)?;
    let peers: Vec<_> =
        testbed.tune(peers, false)?.into_iter().map(Peer::with_large_quota).collect();
    let mut report = Report {
        facts: MachineInfo::collect(&options.dir),
        peers: peers.iter().map(|peer| peer_info(peer, options.members)).collect(),
        members: options.members,
        keys: options.keys,
        value_size_bytes: options.value_size,
        rate: options.rate,
        outcomes: Vec::new(),
    };
    let mut flushes = Vec::new();
    let mut clusters = Vec::new();
    let mut json = serde_json::Value::Null;
    for peer in &peers {
        let (outcome, counted, cluster) =
            measure::measure_cluster(&testbed, peer, options, &fill, &load)?;
        report.outcomes.push(outcome);
        flushes.push(counted);
        clusters.push(cluster);
        json = serde_json::json!(report);
        json["conditions"] = serde_json::json!(testbed.record());
        for (number, flushes) in flushes.iter().enumerate() {
            json["outcomes"][number]["flushes"] = serde_json::json!(flushes);
        }
        members::add_to(&mut json, &clusters);
        output::checkpoint(&options.json, &json)?;
    }
    let record = testbed.record();
    print!("{}", report::text(&report, &clusters, &flushes, Some(&record)));
    output::write(&options.output, || report::page(&report, &clusters, &flushes, Some(&record)))?;

    output::write_json(&options.json, &json)?;
    Ok(ExitCode::SUCCESS)
}

/// Writes every key once, then reads one.
fn fill_plan(options: &CatchUpArgs) -> Result<Plan, String> {
    let mut plan = plan(options, &["--workload", "range"])?;
    plan.end = End::Total(1);
    Ok(plan)
}

/// Puts at a constant rate until the observer ends the run.
fn load_plan(options: &CatchUpArgs) -> Result<Plan, String> {
    let rate = options.rate.to_string();
    let mut plan = plan(options, &["--workload", "put", "--rate", &rate])?;
    plan.end = End::After(options.beside * 2 + options.patience + Duration::from_secs(60));
    plan.interval = Duration::from_secs(1);
    Ok(plan)
}

/// A plan, validated like the options of `mainstay-bench etcd`.
fn plan(options: &CatchUpArgs, workload: &[&str]) -> Result<Plan, String> {
    let clients = options.clients.to_string();
    let keys = options.keys.to_string();
    let value_size = options.value_size.to_string();
    let words = workload.iter().copied().chain([
        "--clients",
        &clients,
        "--key-space",
        &keys,
        "--value-size",
        &value_size,
    ]);
    cli::parse::<EtcdArgs>(words)?.plan()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(arguments: &str) -> CatchUpArgs {
        crate::cli::parse(arguments.split_whitespace()).unwrap()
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
