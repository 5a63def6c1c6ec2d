//! The `mainstay-bench etcd` and `kube` commands: run a load on a running server with a progress
//! bar, print the summary, write the output files, and remove what the load wrote.

use crate::cli::connection::cost_source;
use crate::cli::run::RunArgs;
use crate::report::{self, output};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use mainstay_generator::load::etcd_client::find_leader;
use mainstay_generator::load::grpc::Endpoint;
use mainstay_generator::load::job::{Held, Job};
use mainstay_generator::load::recorder::Metrics;
use mainstay_generator::load::run::{self, End, Observer, Plan};
use mainstay_generator::result::cost::CostSource;
use mainstay_generator::result::figures::Parameters;
use mainstay_generator::result::hdr_log::HdrLog;
use mainstay_generator::result::metrics::FirstMetrics;
use mainstay_generator::result::percentiles::distribution;
use mainstay_generator::result::perfdash;
use mainstay_generator::result::saved::{Collector, RunResult};
use mainstay_generator::result::summary::{grouped, summary};
use mainstay_generator::result::warnings::LEADER_CHANGED;
use mainstay_generator::servers::machine::MachineInfo;
use mainstay_generator::{claim, interrupt};
use std::fs::File;
use std::io::{BufWriter, IsTerminal};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

/// Runs jobs that differ only in their rate.
pub(crate) fn run_jobs(
    mut jobs: Vec<Job>,
    options: &RunArgs,
    has_fixed_prefix: bool,
) -> Result<ExitCode, String> {
    let costs = cost_source(&options.server_pids, &options.metrics_urls, &jobs[0].plan.endpoints)?;
    check_outputs(options)?;
    if jobs[0].variation.target_leader {
        let (leader, _) = find_leader(&jobs[0].plan.endpoints)?;
        jobs.iter_mut().for_each(|job| job.plan.endpoints = vec![leader.clone()]);
    }
    jobs[0].start_at = options.start_at;
    let (first, others) = jobs.split_first_mut().expect("there is a job");
    let held = first.claim(options.keep_data, has_fixed_prefix)?;
    for job in others {
        job.driver = first.driver.clone();
        job.plan.prefix = first.plan.prefix.clone();
    }
    let prefix = matches!(held, Held::Keys(_)).then_some(&*first.plan.prefix);
    let history = first.compact_every.map_or(Ok(()), |_| {
        claim::keys::claim_history(&first.plan.endpoints, prefix, first.compact_all)
    });
    let outcome = history.and_then(|()| run_all(&jobs, options, &costs));
    if let Err(note) = jobs[0].clean_up(held, options.keep_data) {
        eprintln!("mainstay-bench: {note}");
    }
    outcome
}

/// Runs the jobs in turn. The results of finished ones are written even if a later one fails.
fn run_all(jobs: &[Job], options: &RunArgs, costs: &CostSource) -> Result<ExitCode, String> {
    let mut results = Vec::new();
    let finished = jobs.iter().take_while(|_| !interrupt::requested()).try_for_each(|job| {
        results.push(run_job(job, options, costs.clone(), Vec::new())?);
        output::checkpoint(&options.json, &document(&results))
    });
    if !results.is_empty() {
        write_views(&results, options)?;
        output::conclude(&options.json, &document(&results), &finished)?;
    }
    finished.map(|()| exit_code(&results, options))
}

/// Fails before a run if an output file cannot be written.
pub(crate) fn check_outputs(options: &RunArgs) -> Result<(), String> {
    output::check_writable([
        &options.json,
        &options.hdr_log,
        &options.percentiles,
        &options.page,
        &options.perfdash,
    ])
}

pub(crate) fn exit_code(results: &[RunResult], options: &RunArgs) -> ExitCode {
    let is_sound = |result: &RunResult| result.saved().is_sound(options.allow_errors);
    if results.iter().all(is_sound) && !interrupt::requested() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

/// Runs one job and prints its summary, with `warnings` besides its own.
pub(crate) fn run_job(
    job: &Job,
    options: &RunArgs,
    costs: CostSource,
    warnings: Vec<String>,
) -> Result<RunResult, String> {
    let create = |path: &Path| match File::create(path) {
        Ok(file) => Ok(HdrLog::new(BufWriter::new(file))),
        Err(error) => Err(format!("cannot write {}: {error}", path.display())),
    };
    let log = options.hdr_log.as_deref().map(create).transpose()?;
    let first_metrics = FirstMetrics::of(&costs, &job.plan.endpoints);
    let plan = &job.plan;
    let collector = Collector::new(costs);
    let leader = || job.variation.target_leader.then(|| find_leader(&plan.endpoints));
    let first_leader = leader();
    let mut observer = RunObserver { job, bar: bar(plan, options.quiet), log, collector };
    let finished = run::run(job, &mut observer).map_err(|error| error.to_string())?;
    observer.bar.finish_and_clear();
    let label = options.label.as_deref().unwrap_or_default();
    let mut result = observer.collector.finish(job, &finished, label);
    result.details.machine = Some(MachineInfo::collect(Path::new(".")));
    result.details.warnings.extend(warnings);
    if first_leader.is_some_and(|first| first.is_err() || leader() != Some(first)) {
        result.details.warnings.push(LEADER_CHANGED.to_owned());
    }
    result.details.metrics = first_metrics.changes();
    print!("{}", summary(&result.figures, &result.details));
    result.details.server_version = mainstay_generator::load::scrape::version(&plan.endpoints);
    let comments: String =
        result.details.by_endpoint.lines().map(|line| format!("#[Endpoint {line}]\n")).collect();
    if let Some((mut log, path)) = observer.log.zip(options.hdr_log.as_ref()) {
        log.comments(&comments);
        log.finish().map_err(|error| format!("{}: {error}", path.display()))?;
    }
    output::write(&options.percentiles, || distribution(&finished.measures.latencies) + &comments)?;
    Ok(result)
}

/// Writes the outputs other than the JSON.
pub(crate) fn write_views(results: &[RunResult], options: &RunArgs) -> Result<(), String> {
    let name = |result: &RunResult| result.figures.parameters().endpoints.join(", ");
    let runs: Vec<_> =
        results.iter().map(|result| result.saved().or_labelled(&name(result))).collect();
    print!("{}", report::rates::text(&runs));
    output::write(&options.page, || report::page::page(&runs, &[]))?;
    output::write_json(&options.perfdash, &perfdash::of_runs(&runs))
}

fn document(results: &[RunResult]) -> impl serde::Serialize {
    #[derive(serde::Serialize)]
    #[serde(untagged)]
    enum Document<'a> {
        One(&'a RunResult),
        Several { runs: &'a [RunResult] },
    }
    match results {
        [only] => Document::One(only),
        runs => Document::Several { runs },
    }
}

struct RunObserver<'a> {
    job: &'a Job,
    bar: ProgressBar,
    log: Option<HdrLog<BufWriter<File>>>,
    collector: Collector,
}

impl Observer for RunObserver<'_> {
    fn begin(&mut self) {
        self.collector.begin();
        if let Some(log) = &mut self.log {
            let parameters =
                Parameters { workload: self.job.name, ..Parameters::of(&self.job.plan) };
            let parameters = serde_json::to_string(&parameters).unwrap_or_default();
            log.begin(&format!("mainstay-bench, nanoseconds, {parameters}"), SystemTime::now());
        }
    }

    fn interval(&mut self, start: Duration, length: Duration, metrics: &Metrics) {
        self.collector.interval(start, length, metrics);
        let rate = metrics.operations() as f64 / length.as_secs_f64().max(1e-9);
        let errors = match metrics.error_count() {
            0 => String::new(),
            count => format!(", {count} errors"),
        };
        self.bar.set_message(format!("{} a second{errors}", grouped(rate, 0)));
        if let Some(log) = &mut self.log {
            log.interval(start, length, metrics);
        }
    }

    fn endpoint(&mut self, endpoint: &Endpoint, metrics: &Metrics) {
        self.collector.endpoint(endpoint, metrics);
    }

    fn progress(&mut self, elapsed: Duration, operations: u64) {
        self.bar.set_position(match self.job.plan.end {
            End::After(_) => elapsed.as_millis() as u64,
            End::Total(_) => operations,
        });
    }

    fn end(&mut self) {
        self.collector.end();
    }
}

/// The progress bar, shown only on a terminal and for runs longer than two seconds.
fn bar(plan: &Plan, quiet: bool) -> ProgressBar {
    let (length, long) = match plan.end {
        End::After(duration) => (duration.as_millis() as u64, duration > Duration::from_secs(2)),
        End::Total(total) => (total, true),
    };
    if quiet || !long || !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let bar = ProgressBar::with_draw_target(Some(length), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template("{elapsed:>4} [{bar:40}] {percent:>3}% {msg}");
    bar.set_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));
    bar
}
