//! The server's settings: flags with etcd's and kube-apiserver's names, variables and the
//! configuration file.
//!
//! `sources` merges the three into the flags, and `check` turns those into a [`Config`] or into
//! errors. The flags are private, so the server sees only what has been checked.
//!
//! This crate is compiled without optimization in every profile, because clap generates a megabyte of
//! code that runs once. Nothing that a request runs belongs here.

mod address_range;
mod aggregation;
mod audit;
mod authentication;
mod authorization;
mod backup;
mod bounds;
mod certificates;
mod check;
mod client_access;
mod cluster;
pub mod config;
mod corruption;
mod emulated_version;
mod etcd;
mod help;
mod io;
mod join;
mod kubelet;
mod kubernetes;
mod limits;
mod log;
mod peer_tls;
pub mod preflight;
mod providers;
mod remote;
mod requests;
mod serving;
mod sources;
mod storage;
mod tls;
mod tracing;
mod without_effect;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;

use clap::{Args, CommandFactory, Parser, Subcommand};

use aggregation::AggregationFlags;
use audit::{AuditFlags, EncryptionFlags};
use authentication::AuthenticationFlags;
use authorization::AuthorizationFlags;
use backup::BackupFlags;
use bounds::BoundFlags;
use certificates::CertificateFlags;
use client_access::ClientAccessFlags;
use cluster::ClusterFlags;
pub use config::Config;
use corruption::CorruptionFlags;
use etcd::{EtcdApiFlags, OfEtcd};
use io::IoFlags;
use kubelet::KubeletFlags;
use kubernetes::{KubernetesApiFlags, OfKubernetes};
use log::LogFlags;
use mainstay_admission::flags::AdmissionFlags;
use mainstay_net::log::LogLevel;
use providers::ProviderFlags;
use remote::ApiserverFlags;
use requests::RequestFlags;
use serving::ServingFlags;
use sources::{Given, Program, Role};
use storage::StorageFlags;
use tls::TlsFlags;
use without_effect::WithoutEffect;

/// Printed by `--version` after the name. etcd's tools parse the second line.
pub(crate) const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "\netcd Version: 3.7.4");

const DEFAULT_DATA_DIR: &str = "./mainstay-data";

/// An etcd v3 store and a Kubernetes API server in one process.
#[derive(Debug, Parser)]
#[command(name = "mainstay", version = VERSION, args_conflicts_with_subcommands = true)]
struct CommandLine {
    #[command(subcommand)]
    command: Option<Invocation>,
    #[command(flatten)]
    serve: ServeFlags,
}

/// Why there is no [`Config`].
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A setting cannot be read, or the command line asks for the help or the version.
    #[error("{0}")]
    Usage(#[from] clap::Error),
    /// Settings that would not take effect, each with its cause and remedy.
    #[error("{}", .0.join("\n"))]
    Refused(Vec<String>),
}

/// Reads and checks a command line that begins with the program's name, its `environment` and the
/// files that they name. Nothing is written, and no port is opened.
pub fn read(arguments: &[OsString], environment: &[(OsString, OsString)]) -> Result<Config, Error> {
    check::all(&sources::parse(arguments, environment)?).map_err(Error::Refused)
}

/// All commands and flags, grouped by topic, for help, manual pages and completions.
pub fn full_command() -> clap::Command {
    let group = |command, role| help::long(command, Program::Mainstay, role);
    let command = etcd::with_environment(group(CommandLine::command(), Role::Serve));
    command.mut_subcommands(|command| match command.get_name() {
        "apiserver" => group(command, Role::Apiserver),
        "store" => etcd::with_environment(group(command, Role::Store)),
        _ => etcd::with_environment(group(command, Role::Serve)),
    })
}

/// Parses a command line without reading the environment.
#[cfg(test)]
fn parse(
    arguments: impl IntoIterator<Item = impl Into<OsString>>,
) -> Result<Invocation, clap::Error> {
    let arguments: Vec<OsString> = arguments.into_iter().map(Into::into).collect();
    sources::parse(&arguments, &[])
}

/// A command with its flags.
#[derive(Debug, Subcommand)]
pub(crate) enum Invocation {
    /// Serve the etcd v3 and Kubernetes APIs (the default command)
    Serve(Box<ServeFlags>),
    /// Serve only the etcd v3 API
    Store(Box<StoreFlags>),
    /// Serve only the Kubernetes API, backed by an external etcd cluster
    Apiserver(Box<ApiserverFlags>),
}

/// Flags of the store and the etcd API.
#[derive(Debug, Clone, Args)]
pub(crate) struct StoreFlags {
    /// Data directory; created if missing
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DATA_DIR)]
    pub(crate) data_dir: PathBuf,
    /// Name of this member
    #[arg(long, default_value = "default")]
    pub(crate) name: String,
    /// YAML file in etcd's format, with flag names as keys. A flag or variable must not
    /// contradict it; see docs/reference/configuration.md
    #[arg(long, value_name = "FILE")]
    pub(crate) config_file: Option<PathBuf>,
    /// Number of cores (executor threads), at most 64; 0 for seven eighths of the CPUs that the
    /// affinity mask and the cgroup quota allow, as far as the memory limits do. From 4 up, one of
    /// them only orders and logs the writes of the store
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) cores: usize,
    /// Memory that the process may use, in bytes; 0 for the least that its cgroup, its resource
    /// limits and the machine allow. See docs/reference/memory.md
    #[arg(long, value_name = "BYTES", default_value_t = 0, value_parser = bounds::parse_memory_bytes)]
    pub(crate) max_memory_bytes: u64,
    /// Comma-separated Kubernetes feature gates; see docs/reference/features.md. Also etcd's
    /// InitialCorruptCheck and CompactHashCheck
    #[arg(long, value_name = "NAME=BOOL", value_delimiter = ',')]
    pub(crate) feature_gates: Vec<String>,
    /// Minimum severity to log
    #[arg(long, value_name = "LEVEL", default_value = "info")]
    pub(crate) log_level: LogLevel,
    #[command(flatten)]
    pub(crate) log: LogFlags,
    #[command(flatten)]
    pub(crate) io: IoFlags,
    #[command(flatten)]
    pub(crate) storage: StorageFlags,
    #[command(flatten)]
    pub(crate) backup: BackupFlags,
    #[command(flatten)]
    pub(crate) etcd: EtcdApiFlags,
    #[command(flatten)]
    pub(crate) tls: TlsFlags,
    #[command(flatten)]
    pub(crate) bounds: BoundFlags,
    #[command(flatten)]
    pub(crate) cluster: ClusterFlags,
    /// Without data, learn --initial-cluster-state from the other members: join their cluster if it
    /// exists, and form it once all of them report that it does not
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) initial_cluster_detect: bool,
    #[command(flatten)]
    pub(crate) join: join::JoinFlags,
    #[command(flatten)]
    pub(crate) corruption: CorruptionFlags,
    #[command(flatten)]
    pub(crate) tracing: self::tracing::TracingFlags,
    #[command(flatten)]
    pub(crate) ignored: WithoutEffect<OfEtcd>,
    #[arg(skip)]
    pub(crate) given: Given,
}

/// The store's flags plus those of the Kubernetes API.
#[derive(Debug, Clone, Args)]
pub(crate) struct ServeFlags {
    #[command(flatten)]
    pub(crate) store: StoreFlags,
    #[command(flatten)]
    pub(crate) serving: ServingFlags,
    #[command(flatten)]
    pub(crate) certificates: CertificateFlags,
    #[command(flatten)]
    pub(crate) api: KubernetesApiFlags,
    #[command(flatten)]
    pub(crate) admission: AdmissionFlags,
    #[command(flatten)]
    pub(crate) kubelet: KubeletFlags,
    #[command(flatten)]
    pub(crate) authentication: AuthenticationFlags,
    #[command(flatten)]
    pub(crate) authorization: AuthorizationFlags,
    #[command(flatten)]
    pub(crate) aggregation: AggregationFlags,
    #[command(flatten)]
    pub(crate) requests: RequestFlags,
    #[command(flatten)]
    pub(crate) audit: AuditFlags,
    #[command(flatten)]
    pub(crate) encryption: EncryptionFlags,
    /// Comma-separated built-in controllers to run, by kube-controller-manager name: '*' for all,
    /// '-NAME' to disable one, '-*' for none. They pause while a kube-controller-manager is active.
    /// See docs/reference/controllers.md
    #[arg(
        long,
        value_name = "LIST",
        value_delimiter = ',',
        default_value = "*",
        allow_hyphen_values = true
    )]
    pub(crate) controllers: Vec<String>,
    #[command(flatten)]
    pub(crate) ignored: WithoutEffect<OfKubernetes>,
    /// The values of all flags, without secrets, for `/flagz`.
    #[arg(skip)]
    pub(crate) values: Arc<BTreeMap<String, String>>,
}

#[cfg(test)]
mod tests {
    use super::*;

    use mainstay_etcd::ETCD_VERSION;

    #[test]
    fn the_command_line_is_consistent() {
        CommandLine::command().debug_assert();
        assert!(VERSION.ends_with(&format!("\netcd Version: {ETCD_VERSION}")));
    }

    #[test]
    fn the_audit_log_rotates_by_default() {
        let Ok(Invocation::Serve(flags)) = parse(["mainstay"]) else { panic!("no flags") };
        let audit = flags.audit;
        let limits = (audit.audit_log_maxsize, audit.audit_log_maxbackup, audit.audit_log_maxage);
        assert_eq!(limits, (100, 100, 366));
    }

    #[test]
    fn bad_flags_are_refused_with_a_hint() {
        for (flags, expected) in [
            (&["--data-dri", "x"][..], "--data-dir"),
            (&["--listen-client-urls", "127.0.0.1:1"], "http://"),
            (&["--listen-client-urls", "http://example:1"], "IP address"),
            (&["--service-cluster-ip-range", "10.0.0.0"], "10.0.0.0/24"),
            (&["--tls-cert-file", "x"], "--tls-private-key-file"),
            (&["--log-level", "loud"], "debug"),
            (&["--cipher-suites", "TLS_RSA_WITH_RC4_128_SHA"], "there are TLS_ECDHE"),
            (&["--tls-min-version", "TLS1.1"], "TLS1.2"),
            (
                &["--client-cert-allowed-cn", "a", "--client-cert-allowed-hostname", "b"],
                "cannot be used with",
            ),
            (&["--unix-socket-mode", "9"], "0660"),
            (&["--max-concurrent-streams", "-1"], "-1"),
            (&["--max-request-bytes", "99999999999"], "67108864"),
            (&["stoer"], "store"),
        ] {
            let arguments = ["mainstay"].iter().chain(flags);
            let error = parse(arguments).expect_err("bad flags").to_string();
            assert!(error.contains(expected), "{error}, not {expected}");
        }
    }
}
