//! Leveled logging to standard error.

use std::fmt::Arguments;
use std::sync::atomic::{AtomicU8, Ordering};

use clap::ValueEnum;

/// Log severity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum LogLevel {
    #[value(aliases = ["dpanic", "panic", "fatal"])]
    Error,
    Warn,
    Info,
    Debug,
}

static MINIMUM_LEVEL: AtomicU8 = AtomicU8::new(LogLevel::Info as u8);

/// Sets the minimum severity that is logged.
pub fn set_level(level: LogLevel) {
    MINIMUM_LEVEL.store(level as u8, Ordering::Relaxed);
}

/// Writes one line.
pub fn write(level: LogLevel, text: Arguments<'_>) {
    if level as u8 <= MINIMUM_LEVEL.load(Ordering::Relaxed) {
        // A closed standard error loses the line but must not end the process.
        let _lost = std::io::Write::write_fmt(
            &mut std::io::stderr(),
            format_args!("mainstay: {}: {text}\n", level_name(level)),
        );
    }
}

fn level_name(level: LogLevel) -> &'static str {
    match level {
        LogLevel::Error => "error",
        LogLevel::Warn => "warning",
        LogLevel::Info => "info",
        LogLevel::Debug => "debug",
    }
}
