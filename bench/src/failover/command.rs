//! The `mainstay-bench failover` command.

use crate::report::members;
use crate::report::output;
use std::process::ExitCode;

use super::measure;
use super::report::{self, Report};
use crate::cli::{self, failover::FailoverArgs};
use crate::compare::command::{check_peers, locate_peers, peer_info};
use mainstay_generator::limits;
use mainstay_generator::servers::machine::MachineInfo;
use mainstay_generator::servers::testbed::Testbed;

/// Runs the command.
///
/// # Errors
/// When a binary is missing, a cluster does not work, or the report cannot be written.
pub(crate) fn execute(options: &FailoverArgs) -> Result<ExitCode, String> {
    let peers = locate_peers(&options.peers)?;
    check_peers(&peers, false)?;
    output::check_writable([&options.json, &options.output])?;
    // Two members cannot lose one.
    cli::check_members(options.members, 3)?;
    if options.kills == 0 || options.kills > limits::KILLS_MAX {
        return Err(format!("--kills {}, expected 1 to {}", options.kills, limits::KILLS_MAX));
    }
    if options.every.is_zero() || options.request_timeout.is_zero() {
        return Err("--every and --request-timeout must be over 0".to_owned());
    }
    let testbed = Testbed::new(&options.conditions, &options.dir, options.members)?;
    let peers = testbed.tune(peers, false)?;
    let mut report = Report {
        facts: MachineInfo::collect(&options.dir),
        peers: peers.iter().map(|peer| peer_info(peer, options.members)).collect(),
        members: options.members,
        every_ms: options.every.as_secs_f64() * 1e3,
        outcomes: Vec::new(),
    };
    let mut clusters = Vec::new();
    let mut json = serde_json::Value::Null;
    for peer in &peers {
        let (outcome, cluster) = measure::measure_cluster(&testbed, peer, options)?;
        report.outcomes.push(outcome);
        clusters.push(cluster);
        json = serde_json::json!(report);
        json["victim"] = serde_json::json!(options.victim);
        json["conditions"] = serde_json::json!(testbed.record());
        members::add_to(&mut json, &clusters);
        output::checkpoint(&options.json, &json)?;
    }
    let victim = options.victim;
    let record = testbed.record();
    print!("{}", report::text(&report, &clusters, victim, Some(&record)));
    output::write(&options.output, || report::page(&report, &clusters, victim, Some(&record)))?;

    output::write_json(&options.json, &json)?;
    Ok(ExitCode::SUCCESS)
}
