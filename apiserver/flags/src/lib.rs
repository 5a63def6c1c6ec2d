//! The command line: flags with etcd's and kube-apiserver's names.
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
#[doc(hidden)]
pub mod certificates;
mod client_access;
mod cluster;
#[doc(hidden)]
pub mod corruption;
#[doc(hidden)]
pub mod emulated_version;
pub(crate) mod etcd;
mod help;
mod io;
mod join;
mod kubelet;
pub(crate) mod kubernetes;
mod limits;
mod log;
mod providers;
mod remote;
mod requests;
mod serving;
#[doc(hidden)]
pub mod sources;
mod storage;
mod tls;
#[doc(hidden)]
pub mod tracing;
pub(crate) mod without_effect;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;

pub use address_range::AddressRange;
pub use aggregation::AggregationFlags;
pub use audit::{AuditFlags, EncryptionFlags};
pub use authentication::{AuthenticationFlags, FrontProxyFlags};
pub use authorization::{AuthorizationFlags, Mode};
use backup::ArchiveFlags;
pub use backup::BackupFlags;
pub use bounds::BoundFlags;
pub use certificates::CertificateFlags;
use clap::{Args, CommandFactory, Parser, Subcommand};
pub use client_access::ClientAccessFlags;
pub use client_access::RequireCertificate;
pub use cluster::{ClusterFlags, ClusterState};
use corruption::CorruptionFlags;
use etcd::{EtcdApiFlags, OfEtcd};
pub use io::IoFlags;
pub use kubelet::KubeletFlags;
use kubernetes::{KubernetesApiFlags, OfKubernetes};
pub use log::LogFlags;
pub use mainstay_kube::admission::flags::AdmissionFlags;
pub use mainstay_net::listen_url::{ListenAddress, ListenUrl};
pub use mainstay_net::log::LogLevel;
pub use mainstay_net::peers::flags::PeerTlsFlags;
pub use providers::ProviderFlags;
pub use remote::ApiserverConfig;
pub use remote::ServersOverride;
pub use requests::RequestFlags;
pub use serving::NamedCertificate;
use serving::ServingFlags;
use sources::{Program, Role};
use storage::StorageFlags;
pub use tls::TlsFlags;
use without_effect::WithoutEffect;

/// Printed by `--version` after the name. etcd's tools parse the second line.
pub(crate) const VERSION: &str = concat!(mainstay_version::version!(), "\netcd Version: 3.6.13");

const DEFAULT_DATA_DIR: &str = "./mainstay-data";

/// An etcd v3 store and a Kubernetes API server in one process.
#[derive(Debug, Parser)]
#[command(name = "mainstay", version = VERSION, args_conflicts_with_subcommands = true)]
struct CommandLine {
    #[command(subcommand)]
    command: Option<Invocation>,
    #[command(flatten)]
    serve: ServeConfig,
}

/// Parses this process's command line, the `ETCD_*` environment variables and the configuration
/// file, and exits if they are invalid.
#[doc(hidden)]
pub fn read() -> Invocation {
    let arguments: Vec<OsString> = std::env::args_os().collect();
    let environment: Vec<_> = std::env::vars_os().collect();
    sources::parse(&arguments, &environment).unwrap_or_else(|error| error.exit())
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
pub(crate) fn parse(
    arguments: impl IntoIterator<Item = impl Into<OsString>>,
) -> Result<Invocation, clap::Error> {
    let arguments: Vec<OsString> = arguments.into_iter().map(Into::into).collect();
    sources::parse(&arguments, &[])
}

/// Parses a `mainstay serve` command line without reading the environment.
#[doc(hidden)]
pub fn parse_serve(arguments: &[OsString]) -> Result<ServeConfig, clap::Error> {
    match parse(arguments)? {
        Invocation::Serve(flags) => Ok(*flags),
        _ => Err(clap::Error::new(clap::error::ErrorKind::InvalidSubcommand)),
    }
}

/// A command with its flags.
#[derive(Debug, Subcommand)]
#[doc(hidden)]
pub enum Invocation {
    /// Serve the etcd v3 and Kubernetes APIs (the default command)
    Serve(Box<ServeConfig>),
    /// Serve only the etcd v3 API
    Store(Box<StoreConfig>),
    /// Serve only the Kubernetes API, backed by an external etcd cluster
    Apiserver(Box<ApiserverConfig>),
}

/// Flags of the store and the etcd API.
#[derive(Debug, Clone, Args)]
#[doc(hidden)]
pub struct StoreConfig {
    /// Data directory; created if missing
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DATA_DIR)]
    pub data_dir: PathBuf,
    /// Name of this member
    #[arg(long, default_value = "default")]
    pub name: String,
    /// YAML file in etcd's format, with flag names as keys. It takes precedence over flags and
    /// variables; see docs/reference/configuration.md
    #[arg(long, value_name = "FILE")]
    pub(crate) config_file: Option<PathBuf>,
    /// Number of cores (executor threads), at most 64; 0 for seven eighths of the CPUs that the
    /// affinity mask and the cgroup quota allow, as far as the memory limits do. From 4 up, one of
    /// them only orders and logs the writes of the store
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub cores: usize,
    /// Memory that the process may use, in bytes; 0 for the least that its cgroup, its resource
    /// limits and the machine allow. See docs/reference/memory.md
    #[arg(long, value_name = "BYTES", default_value_t = 0, value_parser = bounds::parse_memory_bytes)]
    pub max_memory_bytes: u64,
    /// Comma-separated Kubernetes feature gates; see docs/reference/features.md. Of etcd's, only
    /// InitialCorruptCheck and CompactHashCheck have an effect
    #[arg(long, value_name = "NAME=BOOL", value_delimiter = ',')]
    pub feature_gates: Vec<String>,
    /// Minimum severity to log
    #[arg(long, value_name = "LEVEL", default_value = "info")]
    pub log_level: LogLevel,
    #[command(flatten)]
    pub log: LogFlags,
    #[command(flatten)]
    pub io: IoFlags,
    #[command(flatten)]
    pub polling: io::PollingFlags,
    #[command(flatten)]
    pub storage: StorageFlags,
    #[command(flatten)]
    pub backup: BackupFlags,
    #[command(flatten)]
    pub archive: ArchiveFlags,
    #[command(flatten)]
    pub etcd: EtcdApiFlags,
    #[command(flatten)]
    pub tls: TlsFlags,
    #[command(flatten)]
    pub bounds: BoundFlags,
    #[command(flatten)]
    pub cluster: ClusterFlags,
    /// Without data, learn --initial-cluster-state from the other members: join their cluster if it
    /// exists, and form it once all of them report that it does not
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub initial_cluster_detect: bool,
    #[command(flatten)]
    pub join: join::JoinFlags,
    #[command(flatten)]
    pub corruption: CorruptionFlags,
    #[command(flatten)]
    pub tracing: self::tracing::TracingFlags,
    #[command(flatten)]
    pub ignored: WithoutEffect<OfEtcd>,
    /// Warnings about the configuration, which are logged at startup.
    #[arg(skip)]
    pub notices: Vec<String>,
    /// The flags that the user has set, for a rebuild from a backup and for members that join.
    #[arg(skip)]
    pub given: mainstay_join::recorded::Record,
}

/// The store's flags plus those of the Kubernetes API.
#[derive(Debug, Clone, Args)]
#[doc(hidden)]
pub struct ServeConfig {
    #[command(flatten)]
    pub store: StoreConfig,
    #[command(flatten)]
    pub serving: ServingFlags,
    #[command(flatten)]
    pub certificates: CertificateFlags,
    #[command(flatten)]
    pub api: KubernetesApiFlags,
    #[command(flatten)]
    pub admission: AdmissionFlags,
    #[command(flatten)]
    pub kubelet: KubeletFlags,
    #[command(flatten)]
    pub authentication: AuthenticationFlags,
    #[command(flatten)]
    pub authorization: AuthorizationFlags,
    #[command(flatten)]
    pub aggregation: AggregationFlags,
    #[command(flatten)]
    pub requests: RequestFlags,
    #[command(flatten)]
    pub audit: AuditFlags,
    #[command(flatten)]
    pub encryption: EncryptionFlags,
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
    pub controllers: Vec<String>,
    #[command(flatten)]
    pub ignored: WithoutEffect<OfKubernetes>,
    /// The values of all flags, without secrets, for `/flagz`.
    #[arg(skip)]
    pub values: Arc<BTreeMap<String, String>>,
}

impl ServeConfig {
    /// Whether no flag names what signs service account tokens.
    pub fn signs_with_generated_key(&self) -> bool {
        self.authentication.service_account_signing_key_file.is_none()
            && self.api.service_account_signing_endpoint.is_none()
    }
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
        let audit = parse_serve(&["mainstay".into()]).unwrap().audit;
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
