//! `mainstayctl log`: what is in the log of a data directory, and whether it is intact.
//!
//! Both commands read the log front to back, a frame at a time, and write nothing. They need a
//! directory that no server uses, and keep servers away while they read.

mod dump;
mod line;
mod verify;

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};

use crate::failure::Failure;

#[derive(Subcommand)]
pub(crate) enum Command {
    /// List the log's frames and the changes in them.
    Dump(dump::Dump),
    /// Check the log's checksums, frame chain, indexes and revisions.
    Verify(verify::Verify),
}

#[derive(Args)]
pub(crate) struct Common {
    /// Data directory of a stopped server
    #[arg(long, value_name = "DIR")]
    data_dir: PathBuf,
    /// Output format
    #[arg(long, short = 'o', value_name = "FORMAT", default_value = "text")]
    output: Output,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Output {
    /// Human-readable text
    Text,
    /// JSON, one object per line
    Json,
}

/// Runs a subcommand of `mainstayctl log`.
pub(crate) fn run(command: Command) -> Result<(), Failure> {
    match command {
        Command::Dump(dump) => dump.run(),
        Command::Verify(verify) => verify.run(),
    }
}
