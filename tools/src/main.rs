//! `mainstayctl`: the operator's tool.

use std::process::ExitCode;

use clap::{Parser, Subcommand};
use failure::Failure;

mod export;
mod failure;
mod files;
mod import;
mod log;
mod progress;
mod remote;
mod schema;
mod snapshot;
mod state;

#[derive(Parser)]
#[command(name = "mainstayctl", version, about = "Inspect, verify and operate Mainstay")]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Import an etcd's data into a new data directory.
    Import(import::Import),
    /// Export a data directory or a running server's data as an etcd snapshot file.
    Export(export::Export),
    /// Inspect the write-ahead log of a data directory.
    #[command(subcommand)]
    Log(log::Command),
    /// Inspect the snapshots of a data directory.
    #[command(subcommand)]
    Snapshot(snapshot::Command),
    /// Generate the schema table of the built-in Kubernetes types.
    #[command(subcommand)]
    Schema(schema::Command),
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let result = match arguments.command {
        Command::Import(import) => import.run(),
        Command::Export(export) => export.run(),
        Command::Log(command) => log::run(command),
        Command::Snapshot(command) => snapshot::run(command),
        Command::Schema(command) => schema::run(command).map_err(Failure::from),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("mainstayctl: {error}");
            ExitCode::FAILURE
        }
    }
}
