//! The `mainstay-bench report` command.

use super::files::{self, Saved};
use super::thresholds::Thresholds;
use super::{output, page};
use crate::cluster;
use clap::Args;
use mainstay_generator::result::perfdash;
use mainstay_generator::result::summary::printable;
use std::path::PathBuf;
use std::process::ExitCode;

/// The exit code for a missed threshold; 1 is an error and 2 a wrong command line.
const THRESHOLD_MISSED: u8 = 3;

/// Options of `mainstay-bench report`.
#[derive(Args, Clone, Debug)]
pub(crate) struct ReportOptions {
    /// JSON files of `etcd`, `kube`, `compare` or `cluster`. The shards of a cluster are merged.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Add up runs that several load generators made at the same time, instead of comparing them.
    #[arg(long)]
    merge: bool,
    /// Write a page with tables and charts to this file.
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Write the combined results to this file as JSON.
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Write the main figures to this file as JSON for Kubernetes' perfdash.
    #[arg(long, value_name = "FILE")]
    perfdash: Option<PathBuf>,
    #[command(flatten, next_help_heading = "Thresholds (exit code 3 if one is missed)")]
    thresholds: Thresholds,
}

pub(crate) fn run(options: &ReportOptions) -> Result<ExitCode, String> {
    let is_gate = options.thresholds.max_regression.is_some();
    let findings = match files::read(&options.files, is_gate)? {
        Saved::Cluster(report) => {
            if options.merge && report.shard_count == 1 {
                return Err(
                    "--merge: these results of `cluster` are not shards of one run".to_owned()
                );
            }
            let findings = options.thresholds.check_cluster(&report)?;
            print!("{}", cluster::text::report(&report));
            output::write(&options.output, || cluster::page::page(&report, &findings.lines()))?;
            output::write_json(&options.json, &report)?;
            output::write_json(&options.perfdash, &cluster::perfdash::perfdash(&report))?;
            findings
        }
        Saved::Runs(runs) => {
            let runs = if options.merge { vec![files::merge(runs)?] } else { runs };
            let findings = options.thresholds.check_runs(&runs)?;
            print!("{}", page::text(&runs));
            output::write(&options.output, || page::page(&runs, &findings.lines()))?;
            output::write_json(&options.json, &serde_json::json!({"runs": runs}))?;
            output::write_json(&options.perfdash, &perfdash::of_runs(&runs))?;
            findings
        }
    };
    findings.lines().iter().for_each(|line| println!("{}", printable(line)));
    match (findings.violations.is_empty(), findings.unchecked.is_empty()) {
        (false, _) => Ok(THRESHOLD_MISSED.into()),
        (true, false) => Err("the thresholds could not be checked in full".to_owned()),
        (true, true) => Ok(ExitCode::SUCCESS),
    }
}
