//! The `mainstay-bench data` command.

use crate::report::{html, output};
use serde_json::{Value, json};
use std::process::ExitCode;
use std::time::Duration;

use super::measure::{self, Observations};
use super::report::{self, Report};
use crate::cli::{self, data::DataArgs, etcd::EtcdArgs};
use crate::compare::command::{check_peers, locate_peers, peer_info};
use mainstay_generator::interrupt;
use mainstay_generator::load::run::{End, Plan};
use mainstay_generator::servers::machine::MachineInfo;

/// Runs the command.
///
/// # Errors
/// When a binary is missing, a server does not work, or the report cannot be written.
pub(crate) fn execute(options: &DataArgs) -> Result<ExitCode, String> {
    let peers = locate_peers(&options.peers)?;
    check_peers(&peers, false)?;
    output::check_writable([&options.json, &options.output])?;
    let fill = fill_plan(options)?;
    let rewrite = rewrite_plan(options)?;
    let mut report = Report {
        facts: MachineInfo::collect(&options.dir),
        peers: peers.iter().map(|peer| peer_info(peer, 1)).collect(),
        keys: fill.key_space,
        value_size_bytes: fill.value_size_bytes,
        rewrite_keys: options.rewrite_keys,
        rewrite_clients: options.clients,
        filled: Vec::new(),
        rewritten: Vec::new(),
    };
    let mut document = json!(report);
    let mut warnings = Vec::new();
    let mut save =
        |list: &str, name: &str, mut entry: Value, Observations { log, host, metrics }| {
            warnings.extend(host.warnings_of(&format!("{name}, {list}")));
            entry["logs"] = json!({"m0": log});
            entry["host"] = json!(host);
            entry["metrics"] = json!(metrics);
            document[list].as_array_mut().expect("the report has this list").push(entry);
            output::checkpoint(&options.json, &document)
        };
    for peer in &peers {
        eprintln!("{}: writing {} keys, restarting twice", peer.name, fill.key_space);
        let (filled, seen) = measure::fill(peer, &fill, options.settle, &options.dir)?;
        interrupt::check()?;
        save("filled", &peer.name, json!(filled), seen)?;
        report.filled.push(filled);
    }
    for peer in peers.iter().filter(|_| rewrite.is_some()) {
        let Some(plan) = &rewrite else { break };
        eprintln!(
            "{}: rewriting {} keys for {} s",
            peer.name,
            plan.key_space,
            options.rewrite.as_secs()
        );
        let (rewritten, seen) = measure::rewrite(peer, plan, &options.dir)?;
        interrupt::check()?;
        save("rewritten", &peer.name, json!(rewritten), seen)?;
        report.rewritten.push(rewritten);
    }
    print!("{}", report::text(&report));
    html::text_alarms(&warnings).for_each(|line| println!("{line}"));
    output::write(&options.output, || report::page(&report, &warnings))?;
    output::write_json(&options.json, &document)?;
    Ok(ExitCode::SUCCESS)
}

/// Writes every key once, then reads one.
fn fill_plan(options: &DataArgs) -> Result<Plan, String> {
    let mut plan = plan(options, "range", options.keys)?;
    plan.end = End::Total(1);
    Ok(plan)
}

fn rewrite_plan(options: &DataArgs) -> Result<Option<Plan>, String> {
    if options.rewrite.is_zero() {
        return Ok(None);
    }
    let mut plan = plan(options, "put", options.rewrite_keys)?;
    plan.end = End::After(options.rewrite);
    plan.interval = (options.rewrite / 300).max(Duration::from_secs(1));
    Ok(Some(plan))
}

/// A plan, validated like the options of `mainstay-bench etcd`.
fn plan(options: &DataArgs, workload: &str, keys: u64) -> Result<Plan, String> {
    let clients = options.clients.to_string();
    let keys = keys.to_string();
    let value_size = options.value_size.to_string();
    let words = [
        ["--workload", workload],
        ["--clients", &clients],
        ["--key-space", &keys],
        ["--value-size", &value_size],
    ];
    cli::parse::<EtcdArgs>(words.concat())?.plan()
}

#[cfg(test)]
mod tests {
    use super::*;
    use mainstay_generator::load::run::Kind;

    fn options(arguments: &str) -> DataArgs {
        crate::cli::parse(arguments.split_whitespace()).unwrap()
    }

    #[test]
    fn options_become_plans() {
        let options = options("--keys 5000 --rewrite-keys 70 --rewrite 10m --value-size 99");
        let fill = fill_plan(&options).unwrap();
        assert_eq!((fill.key_space, fill.value_size_bytes, fill.end), (5000, 99, End::Total(1)));
        assert!(matches!(fill.kind, Kind::Range { .. }) && fill.prepare);
        let rewrite = rewrite_plan(&options).unwrap().unwrap();
        assert_eq!((rewrite.kind, rewrite.key_space), (Kind::Put, 70));
        assert_eq!(rewrite.interval, Duration::from_secs(2));
    }

    #[test]
    fn zero_duration_skips_the_rewrite() {
        assert!(rewrite_plan(&options("--rewrite 0s")).unwrap().is_none());
    }

    #[test]
    fn bounds_are_those_of_the_load() {
        assert!(fill_plan(&options("--keys 0")).unwrap_err().contains("--key-space"));
        assert!(fill_plan(&options("--value-size 9999999")).unwrap_err().contains("--value-size"));
    }
}
