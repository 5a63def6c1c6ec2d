//! `mainstayctl`: the operator's tool.

#![deny(clippy::print_stderr, reason = "see `report`")]

use std::process::ExitCode;

use clap::{Parser, Subcommand};
use report::Losses;
use rotation::{ServiceAccountKey, Subject};

mod api;
mod archive;
mod backup;
mod ca;
mod cluster;
mod config_file;
mod credentials;
mod decryption;
mod doctor;
mod export;
mod failure;
mod files;
mod history;
mod import;
mod keys;
mod kube_client;
mod link;
mod location;
mod log;
mod member_token;
mod new_history;
mod node;
mod owner;
mod preflight;
mod progress;
mod remote;
mod report;
mod restore;
mod rotation;
mod salvage;
mod secret;
mod setup;
mod snapshot;
mod staging;
mod state;
mod stopped;
mod top;
mod undelete;

#[derive(Parser)]
#[command(name = "mainstayctl", version = version(), about = "Inspect, verify and operate Mainstay")]
struct Arguments {
    #[command(subcommand)]
    command: Command,
    /// Succeed although something is lost, old or passed over, as the command's warnings say
    #[arg(long, global = true, display_order = 900)]
    accept_loss: bool,
}

#[derive(Subcommand)]
enum Command {
    /// Start a cluster on this machine, with the package's services.
    Init(setup::Init),
    /// Make this machine a member of a cluster, with the package's services.
    Join(setup::Join),
    /// Print a token with which members join. For worker nodes, see join-token.
    MemberToken(member_token::MemberToken),
    /// Show the members, the quorum, alarms, backups and certificates. Fails unless all is well.
    Status(cluster::Status),
    /// Remove, add or promote a member.
    #[command(subcommand)]
    Member(cluster::Member),
    /// Check whether this machine is fit to run a server.
    Doctor(doctor::Doctor),
    /// Show what each user, user agent and resource costs a running server.
    Top(top::Top),
    /// Create the links etcd and kube-apiserver, under which mainstay replaces those programs.
    Link(link::Link),
    /// Print a kubeconfig for a user, with a certificate from the server's CA.
    Kubeconfig(credentials::Kubeconfig),
    /// Configure, and optionally run, Kubernetes' own programs on the server's machine.
    Components(node::Components),
    /// Create a token, and optionally the configuration, with which a node joins.
    JoinToken(node::JoinToken),
    /// Keep a node's programs running, and their files and certificates up to date.
    Agent(node::Agent),
    /// Inspect, rotate or repair the CA in a data directory.
    #[command(subcommand)]
    Ca(ca::Ca),
    /// Rotate the key that signs service account tokens.
    #[command(subcommand)]
    ServiceAccountKey(ServiceAccountKey),
    /// Write the data of a running member or a stopped server to one file.
    Backup(backup::Backup),
    /// Make a data directory from a backup, for a single node or a member of a new cluster.
    Restore(restore::Restore),
    /// Verify the backups and the WAL archive of a --backup-dir, and show what they can restore.
    Archive(archive::Verify),
    /// List the versions of a key or Kubernetes object, deleted ones too, or print one of them.
    History(history::History),
    /// Bring a deleted namespace and its objects back into the running cluster.
    Undelete(undelete::Undelete),
    /// Copy what is readable of a damaged data directory into a new one, and list what is lost.
    Salvage(salvage::Salvage),
    /// List what would differ on a kubeadm machine with Mainstay, and write its configuration.
    Preflight(preflight::Preflight),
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
}

fn version() -> String {
    format!("{}\nGit SHA: {}", env!("CARGO_PKG_VERSION"), mainstay_net::build_info::commit())
}

/// All commands and flags, for manual pages and completions.
pub fn command() -> clap::Command {
    <Arguments as clap::CommandFactory>::command()
}

/// Runs the command on this process's command line.
pub fn run() -> ExitCode {
    let arguments: Arguments = remote::variables::parse_arguments();
    // A loss is the ordinary outcome of a salvage, and whoever chooses its revision allows for one.
    let expects_loss = matches!(&arguments.command, Command::Salvage(it) if it.allows_for_loss());
    let losses = Losses::new(arguments.accept_loss || expects_loss);
    let result = match arguments.command {
        Command::Init(command) => command.run(&losses),
        Command::Join(command) => command.run(&losses),
        Command::MemberToken(command) => command.run(),
        Command::Status(command) => command.run(),
        Command::Member(command) => command.run(),
        Command::Doctor(command) => command.run(),
        Command::Top(command) => command.run(),
        Command::Link(command) => command.run(),
        Command::Kubeconfig(command) => command.run(),
        Command::Components(command) => command.run(),
        Command::JoinToken(command) => command.run(),
        Command::Agent(command) => command.run(),
        Command::Ca(command) => command.run(),
        Command::ServiceAccountKey(ServiceAccountKey::Rotate(rotate)) => {
            rotate.run(Subject::TokenKey)
        }
        Command::Backup(backup) => backup.run(&losses),
        Command::Restore(restore) => restore.run(&losses),
        Command::Archive(command) => command.run(&losses),
        Command::History(command) => command.run(&losses),
        Command::Undelete(command) => command.run(&losses),
        Command::Salvage(salvage) => salvage.run(&losses),
        Command::Preflight(command) => command.run(),
        Command::Import(import) => import.run(&losses),
        Command::Export(export) => export.run(&losses),
        Command::Log(command) => log::run(command),
        Command::Snapshot(command) => snapshot::run(command),
    };
    match result.and_then(|()| losses.check()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            report::failure(&error);
            ExitCode::FAILURE
        }
    }
}
