//! Reads the JSON files of `etcd`, `kube`, `compare` and `cluster`, and merges concurrent runs.

use super::old_results::{
    connection_settings, correct_shape_name, infer_settings, mark_unrecorded,
};
use super::page::{distinct_labels, load_title};
use mainstay_generator::cluster::result::ClusterReport;
use mainstay_generator::conditions::Record;
use mainstay_generator::limits;
use mainstay_generator::result::cost::ServerCost;
use mainstay_generator::result::curve::curve;
use mainstay_generator::result::endpoints::ByEndpoint;
use mainstay_generator::result::identity::{self, Origin};
use mainstay_generator::result::saved::{SavedRun, TimePoint};
use mainstay_generator::result::warnings::failure_warning;
use serde::Deserialize;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// The contents of some files, which must all be of one kind.
pub(super) enum Saved {
    Runs(Vec<SavedRun>),
    Cluster(Box<ClusterReport>),
}

/// Files of one label are rounds of one server, unless `is_gate` and there is no other label.
pub(super) fn read(paths: &[PathBuf], is_gate: bool) -> Result<Saved, String> {
    let mut files = Vec::new();
    let mut clusters = Vec::new();
    for (number, path) in paths.iter().enumerate() {
        // Files with the same name in different directories are told apart by their paths.
        let is_unique =
            paths.iter().filter(|other| other.file_stem() == path.file_stem()).count() == 1;
        let name =
            path.file_stem().filter(|_| is_unique).unwrap_or(path.as_os_str()).to_string_lossy();
        let name = if paths[..number].contains(path) {
            format!("{name} ({})", number + 1)
        } else {
            name.into_owned()
        };
        let failed = |error: String| format!("{}: {error}", path.display());
        let document = load(path).map_err(failed)?;
        if document["servers"].is_array() {
            let mut report =
                ClusterReport::deserialize(&document).map_err(|error| failed(error.to_string()))?;
            correct_shape_name(&mut report.shape);
            if !report.settings.is_empty() {
                report.settings.extend(connection_settings(&report.machine.command));
            }
            if let Some(reason) = document["unfinished"].as_str() {
                for server in &mut report.servers {
                    server.unfinished = Some(reason.to_owned());
                    server.notes.push(format!("the command did not finish: {reason}"));
                }
            }
            clusters.push((name, report));
        } else {
            let runs = runs_of(&document, &name).map_err(failed)?;
            let names_servers = document["peers"].is_array() || distinct_labels(&runs).len() > 1;
            files.push(RunFile { name, names_servers, runs });
        }
    }
    let mut runs = with_origins(files, is_gate);
    infer_settings(&mut runs);
    match (runs.is_empty(), clusters.is_empty()) {
        (false, true) => Ok(Saved::Runs(runs)),
        (true, false) => combine(clusters).map(|report| Saved::Cluster(Box::new(report))),
        (true, true) => Err("the files hold no runs".to_owned()),
        (false, false) => Err("results of `cluster` cannot be compared with other runs".to_owned()),
    }
}

/// The runs of a file, labelled with their servers.
struct RunFile {
    name: String,
    names_servers: bool,
    runs: Vec<SavedRun>,
}

fn with_origins(files: Vec<RunFile>, is_gate: bool) -> Vec<SavedRun> {
    let mut labels = files.iter().flat_map(|file| distinct_labels(&file.runs));
    let first = labels.next();
    let compares_files = is_gate && labels.all(|label| Some(label) == first);
    let has_siblings = files.len() > 1;
    let mut all = Vec::new();
    for RunFile { name, names_servers, runs } in files {
        let is_source = names_servers || compares_files;
        for mut run in runs {
            let server = run.details.label.clone();
            if is_source && has_siblings {
                run.details.label = format!("{name}: {server}");
            }
            let source = if is_source { name.clone() } else { server.clone() };
            // A file of `report --json` is judged like the files that it combines.
            if has_siblings || run.details.origin.is_unset() {
                run.details.origin = Origin { source, server };
            }
            // A copy is no further round, and would narrow the intervals.
            let is_copy = |other: &SavedRun| {
                other.details.origin == run.details.origin && other.is_copy_of(&run)
            };
            if is_source || !is_gate || !all.iter().any(is_copy) {
                all.push(run);
            }
        }
    }
    all
}

/// Whether `report` reads this document.
pub(super) fn is_result(document: &Value) -> bool {
    document.is_object() && (document["servers"].is_array() || runs_of(document, "").is_ok())
}

pub(super) fn load(path: &Path) -> Result<Value, String> {
    let text = mainstay_text::read_at_most(path, limits::RESULT_FILE_BYTES_MAX);
    let text = text.map_err(|error| error.to_string())?;
    serde_json::from_str(&text).map_err(|error| format!("not a JSON result file: {error}"))
}

fn runs_of(document: &Value, name: &str) -> Result<Vec<SavedRun>, String> {
    let entries = document["runs"].as_array().map_or(std::slice::from_ref(document), Vec::as_slice);
    if entries.is_empty() {
        return Err("the file holds no runs".to_owned());
    }
    let run = |entry: &Value| {
        let mut run =
            SavedRun::deserialize(entry.get("figures").unwrap_or(entry)).map_err(|error| {
                format!("not a result of mainstay-bench etcd, kube, compare or cluster: {error}")
            })?;
        if let Some(reason) = document["unfinished"].as_str() {
            run.details.unfinished = Some(reason.to_owned());
        }
        if let Some(peer) = entry["peer"].as_str() {
            run.details.label = peer.to_owned();
            run.details.machine = Deserialize::deserialize(&document["facts"]).ok();
            run.details.conditions = Deserialize::deserialize(&document["conditions"]).ok();
            let number = |key: &str| entry[key].as_f64().unwrap_or_default();
            run.details.costs.server.get_or_insert(ServerCost {
                source: "/proc".to_owned(),
                cpu_cores: number("cpu_cores"),
                cpu_us_per_operation: number("cpu_us_per_operation"),
                resident_bytes: number("resident_bytes"),
            });
        }
        if entry.get("figures").unwrap_or(entry).get("settings").is_none() {
            mark_unrecorded(&mut run);
        } else if let Some(machine) = &run.details.machine {
            run.details.settings.extend(connection_settings(&machine.command));
        }
        // Older versions did not count unsent requests as errors.
        if run.unsent > run.failed() {
            run.errors.insert(mainstay_generator::load::recorder::UNSENT.to_owned(), run.unsent);
        }
        Ok(run.or_labelled(name))
    };
    entries.iter().map(run).collect()
}

/// Merges the shards of one run, or puts the servers of separate runs side by side.
fn combine(named: Vec<(impl std::fmt::Display, ClusterReport)>) -> Result<ClusterReport, String> {
    if named.iter().any(|(_, report)| report.shards.len() as u64 != report.shard_count) {
        return ClusterReport::merge(named.into_iter().map(|(_, report)| report).collect());
    }
    let has_siblings = named.len() > 1;
    let mut reports = named.into_iter().map(|(name, mut report)| {
        for server in report.servers.iter_mut().filter(|_| has_siblings) {
            server.origin = Origin { source: name.to_string(), server: server.peer.name.clone() };
            server.peer.name = format!("{name}: {}", server.peer.name);
        }
        if let Some(Record { privileges, .. }) = report.conditions.as_mut().filter(|_| has_siblings)
        {
            let servers = std::mem::take(privileges).into_iter();
            privileges.extend(servers.map(|(server, own)| (format!("{name}: {server}"), own)));
        }
        report
    });
    let mut all = reports.next().expect("there is a file");
    for report in reports {
        if !report.is_comparable(&all) {
            let [one, other] = [&all, &report].map(|report| identity::fields(&report.shape));
            let detail = match identity::differing(&one, &other).join(", ") {
                names if names.is_empty() => names,
                names => format!(": their shapes differ in {names}"),
            };
            return Err(format!(
                "the files simulate different clusters, scenarios or SLOs{detail}"
            ));
        }
        let are_known = !report.settings.is_empty() && !all.settings.is_empty();
        let [one, other] = [&all, &report].map(|report| {
            let mut settings = report.conditions.as_ref().map(Record::settings).unwrap_or_default();
            settings.extend(report.settings.clone().into_iter().filter(|_| are_known));
            settings
        });
        if one != other {
            return Err(format!(
                "the files differ in {}",
                identity::differing(&one, &other).join(", ")
            ));
        }
        if let Some((all, own)) = all.conditions.as_mut().zip(report.conditions) {
            all.privileges.extend(own.privileges);
            all.peer_warnings.extend(own.peer_warnings);
        }
        all.servers.extend(report.servers);
    }
    Ok(all)
}

/// The parameters in which the generators of one load may differ.
const OF_A_GENERATOR: [&str; 13] = [
    super::old_results::UNRECORDED,
    "clients",
    "connections",
    "threads",
    "endpoints",
    "rate",
    "total",
    "duration_seconds",
    "warm_up_seconds",
    "key_space",
    "seed",
    "no_prepare",
    "compact_every_seconds",
];

/// A run's results by endpoint, also if it had only one.
fn endpoints_of(run: &SavedRun) -> ByEndpoint {
    let mut all = run.details.by_endpoint.clone();
    let addresses = run.parameters.others.get("endpoints").and_then(Value::as_array);
    if let (Some([Value::String(only)]), Some(histogram), []) =
        (addresses.map(Vec::as_slice), &run.details.histogram, &all.0[..])
    {
        all.add(only, histogram, run.failed());
    }
    all
}

/// Adds up runs that several load generators made at the same time against one server.
pub(super) fn merge(runs: Vec<SavedRun>) -> Result<SavedRun, String> {
    if let Some(twice) =
        (1..runs.len()).find(|at| runs[..*at].iter().any(|run| run.is_copy_of(&runs[*at])))
    {
        return Err(format!("--merge: the run of {} occurs twice", runs[twice].name()));
    }
    let mut runs = runs.into_iter();
    let mut all = runs.next().expect("there is a run");
    let first = all.clone();
    let mut by_endpoint = endpoints_of(&first);
    // Request kinds are saved without histograms, so they cannot be added up.
    all.parts.clear();
    let no_histogram = || "--merge needs histograms, which files of older versions lack".to_owned();
    let mut histogram = all.details.histogram.take().ok_or_else(no_histogram)?;
    for run in runs {
        if run.parameters.workload != first.parameters.workload
            || run.parameters.rate.is_some() != first.parameters.rate.is_some()
        {
            return Err(format!(
                "--merge: {:?} and {:?} differ",
                load_title(&first),
                load_title(&run)
            ));
        }
        let [one, other] = [&first, &run].map(identity::of_run);
        if let Some(name) =
            identity::differing(&one, &other).iter().find(|name| !OF_A_GENERATOR.contains(name))
        {
            return Err(format!("--merge: the runs differ in {name}"));
        }
        let apart = (run.began_unix_seconds - first.began_unix_seconds).abs();
        let unequal = (run.window_seconds - first.window_seconds).abs();
        if apart.max(unequal) > (first.window_seconds / 10.0).max(1.0) {
            return Err("--merge: the runs did not measure at the same time".to_owned());
        }
        by_endpoint.merge(&endpoints_of(&run));
        histogram.add(&run.details.histogram.ok_or_else(no_histogram)?);
        all.parameters.clients += run.parameters.clients;
        all.parameters.rate =
            all.parameters.rate.zip(run.parameters.rate).map(|(one, other)| one + other);
        all.operations += run.operations;
        all.operations_per_second += run.operations_per_second;
        all.unsent += run.unsent;
        all.interrupted |= run.interrupted;
        all.details.unfinished = all.details.unfinished.or(run.details.unfinished);
        for (kind, count) in run.errors {
            *all.errors.entry(kind).or_default() += count;
        }
        all.details.costs.merge(&run.details.costs, all.operations_per_second);
        all.details.warnings.extend(
            run.details.warnings.iter().map(|text| format!("in {}, {text}", run.details.label)),
        );
        TimePoint::merge_all(&mut all.details.timeline, &run.details.timeline);
    }
    for warning in all.details.warnings.iter_mut().take(first.details.warnings.len()) {
        *warning = format!("in {}, {warning}", first.details.label);
    }
    if all.failed() > 0 {
        all.details.warnings.insert(0, failure_warning(all.operations, all.failed(), all.unsent));
    }
    if by_endpoint.0.len() > 1 {
        all.details.warnings.extend(by_endpoint.warnings());
        all.details.by_endpoint = by_endpoint;
    }
    all.latency = histogram.latencies();
    all.curve = curve(&histogram.0);
    all.details.histogram = Some(histogram);
    all.details.label = "merged".to_owned();
    Ok(all)
}
