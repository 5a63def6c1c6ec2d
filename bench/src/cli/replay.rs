//! The options of `mainstay-bench replay`.

use super::run::RunArgs;
use clap::{Args, ValueEnum};
use mainstay_generator::duration::parse_duration;
use mainstay_generator::limits;
use std::path::PathBuf;
use std::time::Duration;

/// Options of `mainstay-bench replay`.
#[derive(Args, Clone, Debug)]
pub(crate) struct ReplayArgs {
    /// A Kubernetes audit log with one JSON event per line, plain or gzip; - for standard input.
    #[arg(value_name = "AUDIT.log")]
    pub(crate) log: PathBuf,
    /// The kubeconfig that names the server and the credentials.
    #[arg(long, env = "KUBECONFIG", default_value = "mainstay-data/admin.kubeconfig")]
    pub(crate) kubeconfig: PathBuf,
    /// The kubeconfig's context [default: the current one].
    #[arg(long)]
    pub(crate) context: Option<String>,
    /// How many times as fast as in the log the requests are sent.
    #[arg(long, default_value_t = 1.0, value_parser = parse_speed)]
    pub(crate) speed: f64,
    /// End after this time [default: at the end of the log].
    #[arg(long, value_parser = parse_duration)]
    pub(crate) duration: Option<Duration>,
    /// Who sends the requests.
    #[arg(long, value_enum, default_value = "impersonation")]
    pub(crate) identity: Identity,
    /// Also replay writes of these namespaced resources, with the spec that the log has. Their
    /// controllers on the server will act on the objects.
    #[arg(long, value_delimiter = ',', value_name = "RESOURCE.GROUP")]
    pub(crate) allow_writes: Vec<String>,
    /// Timeout of each request.
    #[arg(long, value_parser = parse_duration, default_value = "60s")]
    pub(crate) request_timeout: Duration,
    #[command(flatten)]
    pub(crate) run: RunArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Identity {
    /// The users of the log. A temporary ClusterRole gives their requests the rights they need.
    Impersonation,
    /// The kubeconfig's user.
    Shared,
}

fn parse_speed(text: &str) -> Result<f64, String> {
    let (slowest, fastest) = limits::REPLAY_SPEEDS.into_inner();
    let speed = text.parse().ok().filter(|speed| limits::REPLAY_SPEEDS.contains(speed));
    speed.ok_or_else(|| format!("expected a number from {slowest} to {fastest}"))
}
