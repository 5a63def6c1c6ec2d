//! The process's log. Code logs with the `tracing` macros, and [`init`] installs the subscriber.
//!
//! `subscriber` turns an event into a record, `rate_limit` may suppress it, `format` makes a line
//! of it, and `output` writes the line on another thread.

mod format;
mod output;
mod rate_limit;
mod subscriber;

use std::fmt::Arguments;
use std::io::{self, Write as _};
use std::panic::Location;
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, OnceLock};

use clap::ValueEnum;
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;

use self::format::{FieldValue, Record};
use self::output::Output;
use self::rate_limit::{CallSite, RateLimiter};
use crate::limits::{LOG_ERROR_FLUSH, LOG_EXIT_FLUSH};

/// The severity of a log line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum LogLevel {
    #[value(aliases = ["dpanic", "panic", "fatal"])]
    Error,
    Warn,
    Info,
    Debug,
}

impl LogLevel {
    fn name(self) -> &'static str {
        match self {
            LogLevel::Error => "error",
            LogLevel::Warn => "warn",
            LogLevel::Info => "info",
            LogLevel::Debug => "debug",
        }
    }
}

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum LogFormat {
    #[default]
    #[value(alias = "console")]
    Text,
    Json,
}

struct Logger {
    format: LogFormat,
    outputs: Vec<Arc<Output>>,
}

static LEVEL: ServerLocal<AtomicU8> = ServerLocal::new(|| AtomicU8::new(LogLevel::Info as u8));
static LOGGER: OnceLock<Logger> = OnceLock::new();
static RATE_LIMITER: Lock<RateLimiter> = Lock::new(RateLimiter::new());

/// Starts logging to `outputs`, the entries of `--log-outputs`; to standard error if there are
/// none. Only the first call in a process has an effect.
///
/// # Errors
/// An output cannot be opened.
pub fn init(format: LogFormat, outputs: &[String]) -> io::Result<()> {
    if LOGGER.get().is_some() {
        return Ok(());
    }
    let mut names: Vec<&str> = outputs.iter().map(String::as_str).collect();
    names.retain(|name| !name.is_empty());
    if names.is_empty() {
        names.push("stderr");
    }
    let start = |name: &str| {
        let output = output::open(name).and_then(Output::start);
        output.map_err(|error| io::Error::new(error.kind(), format!("{name}: {error}")))
    };
    let outputs = names.into_iter().map(start).collect::<io::Result<_>>()?;
    if LOGGER.set(Logger { format, outputs }).is_ok() {
        // A program that embeds the server may have a subscriber of its own, which then gets the events.
        let _installed = tracing::subscriber::set_global_default(subscriber::Subscriber);
        flush_at_exit();
    }
    Ok(())
}

/// The engine ends the process with `exit` after a fatal error, whose line must not be lost.
#[allow(unsafe_code)]
fn flush_at_exit() {
    extern "C" fn at_exit() {
        flush();
    }
    // SAFETY: `at_exit` takes no arguments, cannot unwind, and uses only statics, which are never dropped.
    let _registered = unsafe { libc::atexit(at_exit) };
}

/// Reports panics in the log, instead of writing to a standard error that may be blocked.
pub fn capture_panics() {
    let default = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        if LOGGER.get().is_none() {
            return default(panic);
        }
        let backtrace = std::backtrace::Backtrace::capture();
        let thread = std::thread::current();
        let thread = thread.name().unwrap_or_default();
        match backtrace.status() {
            std::backtrace::BacktraceStatus::Captured => {
                tracing::error!(thread, %backtrace, "{panic}");
            }
            _ => tracing::error!(thread, "{panic}"),
        }
    }));
}

/// Waits, for a bounded time, until all queued lines are written.
pub fn flush() {
    for output in LOGGER.get().iter().flat_map(|logger| &logger.outputs) {
        output.final_flush(LOG_EXIT_FLUSH);
    }
}

/// Suppresses events less severe than `level`.
pub fn set_level(level: LogLevel) {
    LEVEL.get().store(level as u8, Ordering::Relaxed);
}

fn is_enabled(level: LogLevel) -> bool {
    level as u8 <= LEVEL.with(|level| level.load(Ordering::Relaxed))
}

/// Logs a message without fields, at a level chosen at run time.
#[track_caller]
pub fn write(level: LogLevel, text: Arguments<'_>) {
    if is_enabled(level) {
        let caller = Location::caller();
        let site = (caller.file(), caller.line());
        emit(level, caller.file(), site, |record| record.message = text.to_string());
    }
}

fn record(level: LogLevel, caller: &'static str) -> Record {
    let time = timer::wall_clock().into();
    Record { time, level, caller, message: String::new(), fields: Vec::new() }
}

fn emit(level: LogLevel, caller: &'static str, site: CallSite, fill: impl FnOnce(&mut Record)) {
    // An operator who asks for debug lines wants all of them.
    let admitted = match level {
        LogLevel::Debug => Some(0),
        _ => {
            let mut limiter = RATE_LIMITER.lock();
            limiter.admit(site, timer::monotonic_ms())
        }
    };
    let Some(suppressed) = admitted else { return };
    let mut event = record(level, caller);
    fill(&mut event);
    if suppressed > 0 {
        event.fields.push(("suppressed", FieldValue::Literal(suppressed.to_string())));
    }
    let Some(Logger { format, outputs }) = LOGGER.get() else {
        let _lost = io::stderr().write_all(event.line(LogFormat::Text).as_bytes());
        return;
    };
    let line = Arc::from(event.line(*format));
    let report_gap = |count| {
        let message = format!("{count} log lines were lost: the output was blocked or failed");
        Record { message, ..record(LogLevel::Warn, module_path!()) }.line(*format)
    };
    for output in outputs {
        output.push(level, &line, report_gap);
        // An abort may follow an error, and would discard the queue.
        if level == LogLevel::Error {
            output.flush(LOG_ERROR_FLUSH);
        }
    }
}
