//! The `mainstay-bench etcd` command: runs a plan with a progress bar, prints the summary and
//! writes the output files.

use std::fs::File;
use std::io::{BufWriter, IsTerminal};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use super::recorder::Metrics;
use super::run::{self, End, Observer, Plan};
use crate::cli::{EtcdOptions, OutputOptions};
use crate::proc::{self, Sample};
use crate::result::figures::{Figures, Parameters};
use crate::result::hdr_log::HdrLog;
use crate::result::percentiles::distribution;
use crate::result::summary::{grouped, summary};

/// Runs the command.
///
/// # Errors
/// When options are wrong, the server cannot be reached, or a file cannot be written.
pub fn run(options: &EtcdOptions) -> Result<ExitCode, String> {
    run_plan(&options.plan()?, &options.output, &[])
}

/// Runs any plan; with the server's processes it also says what the load costs them.
///
/// # Errors
/// When the server cannot be reached, a process is not there, or a file cannot be written.
pub fn run_plan(plan: &Plan, options: &OutputOptions, server: &[u32]) -> Result<ExitCode, String> {
    let log = match &options.hdr_log {
        Some(path) => Some(HdrLog::new(BufWriter::new(create(path)?))),
        None => None,
    };
    proc::sample_all(server).map_err(|error| format!("--server-pids: {error}"))?;
    let bar = bar(plan, options.quiet);
    let server = Server { processes: server.to_vec(), samples: [Sample::default(); 2] };
    let mut observer = RunObserver { plan, bar, log, cpu: Cpu::default(), server };
    let finished = run::run(plan, &mut observer).map_err(|error| error.to_string())?;
    observer.bar.finish_and_clear();
    let figures = Figures::of(plan, &finished, observer.cpu.spent());
    print!("{}", summary(&figures));
    print!("{}", observer.server.summary(finished.window_operations));
    if let (Some(mut log), Some(path)) = (observer.log.take(), &options.hdr_log) {
        log.finish().map_err(|error| format!("{}: {error}", path.display()))?;
    }
    if let Some(path) = &options.percentiles {
        std::fs::write(path, distribution(&finished.measures.latencies))
            .map_err(|error| format!("cannot write {}: {error}", path.display()))?;
    }
    if let Some(path) = &options.json {
        serde_json::to_writer_pretty(BufWriter::new(create(path)?), &figures)
            .map_err(|error| format!("{}: {error}", path.display()))?;
    }
    let failed = figures.error_count() > 0 && !options.allow_errors;
    let empty = figures.operations == 0;
    Ok(if failed || empty || figures.interrupted { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

fn create(path: &Path) -> Result<File, String> {
    File::create(path).map_err(|error| format!("cannot write {}: {error}", path.display()))
}

/// The loader's own processor time within the measuring window.
#[derive(Default)]
pub struct Cpu {
    begin: Duration,
    end: Duration,
}

impl Cpu {
    /// The window begins.
    pub fn begin(&mut self) {
        self.begin = proc::own_cpu_time();
    }

    /// The window ends.
    pub fn end(&mut self) {
        self.end = proc::own_cpu_time();
    }

    /// Time spent between both.
    #[must_use]
    pub fn spent(&self) -> Duration {
        self.end.saturating_sub(self.begin)
    }
}

/// Samples of the server's processes, if known, at both ends of the window.
struct Server {
    processes: Vec<u32>,
    samples: [Sample; 2],
}

impl Server {
    fn sample(&mut self, moment: usize) {
        self.samples[moment] = proc::sample_all(&self.processes).unwrap_or_default();
    }

    fn summary(&self, operations: u64) -> String {
        let [begin, end] = self.samples;
        if self.processes.is_empty() || operations == 0 {
            return String::new();
        }
        let cpu_us = end.cpu.saturating_sub(begin.cpu).as_secs_f64() * 1e6 / operations as f64;
        let resident = end.resident_bytes as f64 / f64::from(1 << 20);
        format!(
            "  server   {} us of processor time per operation, {} MiB resident\n",
            grouped(cpu_us, 1),
            grouped(resident, 0)
        )
    }
}

struct RunObserver<'a> {
    plan: &'a Plan,
    bar: ProgressBar,
    log: Option<HdrLog<BufWriter<File>>>,
    cpu: Cpu,
    server: Server,
}

impl Observer for RunObserver<'_> {
    fn begin(&mut self) {
        self.cpu.begin();
        self.server.sample(0);
        if let Some(log) = &mut self.log {
            let parameters = serde_json::to_string(&Parameters::of(self.plan)).unwrap_or_default();
            log.begin(&format!("mainstay-bench, nanoseconds, {parameters}"), SystemTime::now());
        }
    }

    fn interval(&mut self, start: Duration, length: Duration, measures: &Metrics) {
        let rate = measures.operations() as f64 / length.as_secs_f64().max(1e-9);
        let errors = match measures.error_count() {
            0 => String::new(),
            count => format!(", {count} errors"),
        };
        self.bar.set_message(format!("{} a second{errors}", grouped(rate, 0)));
        if let Some(log) = &mut self.log {
            log.interval(start, length, measures);
        }
    }

    fn progress(&mut self, elapsed: Duration, operations: u64) {
        self.bar.set_position(match self.plan.end {
            End::After(_) => elapsed.as_millis() as u64,
            End::Total(_) => operations,
        });
    }

    fn end(&mut self) {
        self.server.sample(1);
        self.cpu.end();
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
