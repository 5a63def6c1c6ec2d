//! Startup. `mainstay_flags` checks the settings into a [`Config`] before anything is written.
//! [`member`] or [`remote`] then opens the data directory, recovers and serves.

mod admin_env;
mod authority;
mod background;
mod banner;
mod cluster;
mod cluster_state;
mod core_config;
mod corruption;
mod credentials;
mod early_probes;
mod empty_start;
mod etcd_certificates;
mod hold;
mod join;
mod kubernetes;
mod member;
mod memory;
mod notify;
mod per_core;
mod plan;
mod ports;
mod release;
mod remote;
mod state;
mod telemetry;

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::mpsc::Sender;

use mainstay_engine::driver::{StartError, io_backend};
use mainstay_flags::config::{JoinToken, Server};
use mainstay_flags::{Config, preflight};
use mainstay_net::listener::PortError;
use mainstay_net::peers::PeerNetworkError;
use mainstay_net::request::latency;
use mainstay_net::tls::TlsError;
use mainstay_net::{log, open_files};
use mainstay_pki::PkiError;
use mainstay_runtime::shell;
use mainstay_runtime::signal::Shutdown;

/// Why the server could not start.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    #[error("{0}")]
    Port(#[from] PortError),
    #[error("{0}")]
    Pki(#[from] PkiError),
    #[error("{0}")]
    Tls(#[from] TlsError),
    #[error("data directory {data_dir}: {error}", data_dir = data_dir.display())]
    Store { data_dir: PathBuf, error: StartError },
    #[error("{0}")]
    Cluster(String),
    #[error("{0}")]
    PeerNetwork(PeerNetworkError),
    #[error("{0}")]
    Flag(String),
    #[error("{0}")]
    Startup(String),
}

/// A server that is ready.
pub(crate) struct Started {
    pub(crate) kubeconfig: PathBuf,
    pub(crate) etcd_url: String,
    pub(crate) kubernetes_url: String,
    pub(crate) shutdown: Shutdown,
}

/// Runs the command that this process's command line names. Exits if the command line is invalid.
pub fn run_command_line() -> Result<(), ServeError> {
    let arguments = Vec::from_iter(std::env::args_os());
    let mut environment = Vec::from_iter(std::env::vars_os());
    match arguments.get(1).and_then(|word| word.to_str()) {
        Some(preflight::COMMAND) => translate_flags(),
        Some(join::CHECK_COMMAND) => {
            // The server will not have the other variables of `mainstayctl`.
            environment.retain(|(name, _)| name == "ETCD_JOIN_TOKEN");
            join::check(&read(&arguments[1..], &environment)?)
        }
        _ => run(read(&arguments, &environment)?, None),
    }
}

/// Checks this process's settings, and takes the join token out of the list of processes.
fn read(
    arguments: &[OsString],
    environment: &[(OsString, OsString)],
) -> Result<Config, ServeError> {
    let config = mainstay_flags::read(arguments, environment).map_err(|error| match error {
        mainstay_flags::Error::Usage(error) => error.exit(),
        refused => ServeError::Flag(refused.to_string()),
    })?;
    if let Server::Member(member) = &config.server
        && let Some(JoinToken::Text(token)) = member.join.as_ref().map(|join| &join.token)
    {
        shell::hide_argument(token).map_err(|error| {
            ServeError::Flag(format!(
                "--join-token cannot be hidden from other users ({error}); use --join-token-file"
            ))
        })?;
    }
    Ok(config)
}

fn translate_flags() -> Result<(), ServeError> {
    let input = serde_json::from_reader(std::io::stdin().lock()).map_err(|error| {
        ServeError::Flag(format!("{} is for `mainstayctl preflight`: {error}", preflight::COMMAND))
    })?;
    println!("{}", preflight::translate(&input));
    Ok(())
}

/// Serves until shutdown. `on_ready` is told of readiness instead of standard output and systemd.
pub(crate) fn run(config: Config, on_ready: Option<Sender<Started>>) -> Result<(), ServeError> {
    let process = &config.process;
    log::set_level(process.log.level);
    // A program that embeds the server chooses its own subscriber.
    if on_ready.is_none() {
        log::init(process.log.format, &process.log.outputs)
            .map_err(|error| ServeError::Flag(format!("--log-outputs: {error}")))?;
    }
    latency::set_thresholds(process.log.slow_request, process.log.slow_apply);
    for warning in &config.warnings {
        tracing::warn!("{warning}");
    }
    mainstay_runtime::test_switches::report();
    open_files::raise_limit();
    memory::set_budget(process);
    io_backend::select(process.io).map_err(|error| ServeError::Flag(error.to_string()))?;
    match config.server {
        Server::Member(member) => member::run(*member, on_ready),
        Server::Apiserver(apiserver) => remote::run(*apiserver),
    }
}
