//! The finished runs of a comparison, and its outputs.

use super::comparison::{Comparison, Run};
use super::page;
use crate::cli::compare::CompareArgs;
use crate::report::{differences, output, rates};
use crate::tail;
use mainstay_generator::conditions::Record;
use mainstay_generator::result::perfdash;
use mainstay_generator::result::saved::{RunResult, SavedRun};
use mainstay_generator::result::summary::printable;
use serde_json::{Value, json};

pub(super) struct Results {
    /// Has no runs for a scenario, whose phases have no start and no idle time.
    comparison: Comparison,
    pub(super) saved: Vec<SavedRun>,
    document: Value,
}

impl Results {
    pub(super) fn new(comparison: Comparison) -> Self {
        Self { document: json!(comparison), comparison, saved: Vec::new() }
    }

    pub(super) fn add_run(&mut self, peer: usize, run: Run, result: RunResult) {
        self.add(peer, json!(run), result);
        self.comparison.runs.push(run);
    }

    pub(super) fn add_phase(&mut self, peer: usize, round: usize, result: RunResult) {
        let asked = result.figures.parameters();
        let entry = json!({
            "peer": result.details.label, "workload": asked.workload, "clients": asked.clients,
            "round": round,
        });
        self.add(peer, entry, result);
    }

    fn add(&mut self, peer: usize, mut entry: Value, mut result: RunResult) {
        let peer = &self.comparison.peers[peer];
        result.details.origin.server.clone_from(&peer.name);
        result.details.server_version = Some(peer.version.clone());
        entry["figures"] = json!(result);
        self.document["runs"].as_array_mut().expect("a comparison has runs").push(entry);
        self.saved.push(result.saved());
    }

    /// Saves the JSON so far.
    pub(super) fn checkpoint(
        &mut self,
        options: &CompareArgs,
        record: &Record,
    ) -> Result<(), String> {
        self.document["conditions"] = json!(record);
        output::checkpoint(&options.json, &self.document)
    }

    /// Prints the conclusions, and writes all files.
    pub(super) fn write(
        &self,
        options: &CompareArgs,
        record: &Record,
        outcome: &Result<(), String>,
    ) -> Result<(), String> {
        let Self { comparison, saved, document } = self;
        eprint!("{}", rates::text(saved));
        for line in [tail::page::lines(saved), differences::lines(saved), record.lines()].concat() {
            eprintln!("{}", printable(&line));
        }
        output::write_page(&Some(options.output.clone()), outcome, || match options.scenario {
            None => page::page(comparison, saved, Some(record)),
            Some(_) => tail::page::page(comparison, saved, record),
        })?;
        println!("{}", options.output.display());
        output::conclude(&options.json, document, outcome)?;
        output::write_json(&options.perfdash, &perfdash::of_runs(saved))
    }
}
