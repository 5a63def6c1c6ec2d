//! The command line: flags with etcd's and kube-apiserver's names.

mod aggregation;
mod audit;
mod authentication;
mod authorization;
mod backup;
mod bounds;
pub(crate) mod certificates;
mod client_access;
mod cluster;
mod etcd;
mod extensions;
mod help;
mod io;
mod kubelet;
mod kubernetes;
mod log;
mod providers;
mod remote;
mod requests;
mod sources;
mod tls;
mod without_effect;

use std::ffi::OsString;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;
use std::time::Duration;

pub use aggregation::AggregationFlags;
pub use audit::{AuditFlags, EncryptionFlags};
pub use authentication::{AuthenticationFlags, FrontProxyFlags};
pub use authorization::{AuthorizationFlags, Mode};
pub use backup::BackupFlags;
pub use bounds::BoundFlags;
pub use certificates::CertificateFlags;
use clap::{Args, CommandFactory, Parser, Subcommand};
pub use client_access::ClientAccessFlags;
pub use cluster::{ClusterFlags, ClusterState};
pub use etcd::EtcdFlags;
pub use extensions::{KubernetesExtensions, StoreExtensions};
pub use io::IoFlags;
pub use kubelet::KubeletFlags;
pub use kubernetes::{KubernetesFlags, NamedCertificate};
pub use log::LogFlags;
use mainstay_engine::durability::Classes;
pub use mainstay_kube::admission::flags::AdmissionFlags;
pub use mainstay_net::listen_url::{ListenAddress, ListenUrl};
use mainstay_net::listen_url::{parse_mode, parse_url};
pub use mainstay_net::log::LogLevel;
pub use mainstay_net::peers::flags::PeerTlsFlags;
pub use providers::ProviderFlags;
pub use remote::{ApiserverFlags, ServersOverride};
pub use requests::RequestFlags;
use sources::{Program, Role};
pub use tls::TlsFlags;

/// Printed by `--version` after the name. etcd's tools parse the second line.
const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "\netcd Version: 3.6.13");

const DEFAULT_DATA_DIR: &str = "./mainstay-data";

/// An etcd v3 store and a Kubernetes API server in one process.
#[derive(Debug, Parser)]
#[command(name = "mainstay", version = VERSION, args_conflicts_with_subcommands = true)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Option<Command>,
    #[command(flatten)]
    pub serve: ServeFlags,
}

impl Cli {
    /// Parses this process's command line, and exits if it is invalid.
    pub fn read() -> Command {
        let arguments: Vec<OsString> = std::env::args_os().collect();
        let environment: Vec<_> = std::env::vars_os().collect();
        sources::parse(&arguments, &environment).unwrap_or_else(|error| error.exit()).command
    }

    /// Parses `arguments`, the `ETCD_*` environment variables and the configuration file.
    pub fn try_read(
        arguments: impl IntoIterator<Item = impl Into<OsString> + Clone>,
    ) -> Result<Cli, clap::Error> {
        let arguments: Vec<OsString> = arguments.into_iter().map(Into::into).collect();
        let parsed = sources::parse(&arguments, &std::env::vars_os().collect::<Vec<_>>())?;
        Ok(match parsed.command {
            Command::Serve(serve) if !parsed.is_explicit => Cli { command: None, serve: *serve },
            command => Cli { command: Some(command), ..Cli::try_parse_from(["mainstay"])? },
        })
    }

    /// All commands and flags, grouped by topic, for help, manual pages and completions.
    pub fn full_command() -> clap::Command {
        let group = |command, role| help::long(command, Program::Mainstay, role);
        let command = etcd::with_environment(group(Cli::command(), Role::Serve));
        command.mut_subcommands(|command| match command.get_name() {
            "apiserver" => group(command, Role::Apiserver),
            "store" => etcd::with_environment(group(command, Role::Store)),
            _ => etcd::with_environment(group(command, Role::Serve)),
        })
    }
}

/// Parses a `mainstay serve` command line without reading the environment.
pub(crate) fn parse_serve(arguments: &[OsString]) -> Result<ServeFlags, clap::Error> {
    match sources::parse(arguments, &[])?.command {
        Command::Serve(flags) => Ok(*flags),
        _ => Err(clap::Error::new(clap::error::ErrorKind::InvalidSubcommand)),
    }
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Serve the etcd v3 and Kubernetes APIs (the default command)
    Serve(Box<ServeFlags>),
    /// Serve only the etcd v3 API
    Store(Box<StoreFlags>),
    /// Serve only the Kubernetes API, backed by an external etcd cluster
    Apiserver(Box<ApiserverFlags>),
}

/// Flags of the store and the etcd API.
#[derive(Debug, Clone, Args)]
pub struct StoreFlags {
    // First, because it looks at --listen-client-urls, which parsing that field consumes.
    #[command(flatten)]
    pub etcd: EtcdFlags,
    /// Data directory; created if missing
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DATA_DIR)]
    pub data_dir: PathBuf,
    /// Name of this member
    #[arg(long, default_value = "default")]
    pub name: String,
    /// Comma-separated URLs to listen on for etcd clients: http, https, unix or unixs. The default
    /// listener reserves /registry/ for root and this process's user
    #[arg(long, value_name = "URLS", value_delimiter = ',', value_parser = parse_url,
          default_value = "http://127.0.0.1:2379")]
    pub listen_client_urls: Vec<ListenUrl>,
    /// Comma-separated client URLs to advertise [default: --listen-client-urls]
    #[arg(long, value_name = "URLS", value_delimiter = ',')]
    pub advertise_client_urls: Vec<String>,
    /// Comma-separated URLs for HTTP traffic (JSON gateway, /health, /metrics, /version). If set,
    /// --listen-client-urls serves only gRPC
    #[arg(long, value_name = "URLS", value_delimiter = ',', value_parser = parse_url)]
    pub listen_client_http_urls: Vec<ListenUrl>,
    /// Octal file mode of unix:// and unixs:// sockets. Connecting requires write permission
    #[arg(long, value_name = "MODE", default_value = "0600", value_parser = parse_mode)]
    pub unix_socket_mode: u32,
    #[command(flatten)]
    pub tls: TlsFlags,
    #[command(flatten)]
    pub bounds: BoundFlags,
    /// Interval between progress notifications to idle watchers that request them
    #[arg(long, value_name = "DURATION", default_value = "10m", alias = etcd::PROGRESS_ALIAS,
          value_parser = etcd::parse_interval)]
    pub watch_progress_notify_interval: Duration,
    /// Type of etcd auth token: 'simple', or 'jwt,sign-method=RS256,priv-key=FILE' with optional
    /// pub-key=FILE and ttl=10m
    #[arg(long, value_name = "KIND", default_value = "simple")]
    pub auth_token: String,
    /// Lifetime of a simple token after its last use, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 300,
          value_parser = clap::value_parser!(u64).range(1..=31_536_000))]
    pub auth_token_ttl: u64,
    /// bcrypt cost for hashing etcd passwords, from 4 to 31
    #[arg(long, value_name = "COST", default_value_t = 10,
          value_parser = clap::value_parser!(u32).range(4..=31))]
    pub bcrypt_cost: u32,
    /// Number of cores (executor threads), at most 64; 0 for half of the CPUs that the affinity
    /// mask and the cgroup quota allow, between 1 and 8
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub cores: usize,
    /// Durability class by key prefix, such as
    /// '/registry/leases/=memory,/registry/events/=replicated'. Classes: fsync (the default),
    /// replicated (written to the OS, possibly not yet on disk) and memory. See docs/durability.md
    /// for what each can lose
    #[arg(long, value_name = "PREFIX=CLASS,...", default_value = "", hide_default_value = true,
          value_parser = Classes::parse)]
    pub durability: Classes,
    /// Minimum severity to log
    #[arg(long, value_name = "LEVEL", default_value = "info")]
    pub log_level: LogLevel,
    /// Comma-separated Kubernetes feature gates; see docs/features.md. etcd's feature gates have no
    /// effect
    #[arg(long, value_name = "NAME=BOOL", value_delimiter = ',')]
    pub feature_gates: Vec<String>,
    #[command(flatten)]
    pub cluster: ClusterFlags,
}

/// The store's flags plus those of the Kubernetes API.
#[derive(Debug, Clone, Args)]
pub struct ServeFlags {
    #[command(flatten)]
    pub store: StoreFlags,
    /// IP address to listen on for Kubernetes clients. The default is 0.0.0.0 if
    /// --advertise-address is an address of this machine
    #[arg(long, value_name = "IP", default_value_t = IpAddr::V4(Ipv4Addr::LOCALHOST))]
    pub bind_address: IpAddr,
    /// IP address advertised to clients and used as the endpoint of the `kubernetes` Service
    /// [default: --bind-address or, if that is a wildcard, the address of the default route]
    #[arg(long, value_name = "IP")]
    pub advertise_address: Option<IpAddr>,
    /// Port to listen on for Kubernetes clients
    #[arg(long, value_name = "PORT", default_value_t = 6443)]
    pub secure_port: u16,
    /// PEM serving certificate for the Kubernetes API [default: a generated one]
    #[arg(long, value_name = "FILE", requires = "tls_private_key_file")]
    pub tls_cert_file: Option<PathBuf>,
    /// PEM private key for --tls-cert-file
    #[arg(long, value_name = "FILE", requires = "tls_cert_file")]
    pub tls_private_key_file: Option<PathBuf>,
    /// PEM CA bundle for verifying Kubernetes client certificates, in addition to the generated CA
    #[arg(long, value_name = "FILE")]
    pub client_ca_file: Option<PathBuf>,
    /// CIDR for Service cluster IPs: one range, or an IPv4 and an IPv6 range with the primary first
    #[arg(long, value_name = "CIDR", default_value = "10.0.0.0/24", value_delimiter = ',',
          value_parser = parse_range)]
    pub service_cluster_ip_range: Vec<AddressRange>,
    /// Comma-separated API versions and resources to enable or disable: GROUP/VERSION=true,
    /// GROUP/VERSION/RESOURCE=false, api/beta=true
    #[arg(long, value_name = "KEY=BOOL", value_delimiter = ',')]
    pub runtime_config: Vec<String>,
    #[command(flatten)]
    pub kubernetes: KubernetesFlags,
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
    /// See docs/controllers.md
    #[arg(
        long,
        value_name = "LIST",
        value_delimiter = ',',
        default_value = "*",
        allow_hyphen_values = true
    )]
    pub controllers: Vec<String>,
}

/// A CIDR range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AddressRange {
    /// The network address, with host bits cleared.
    pub network: IpAddr,
    pub prefix: u8,
}

impl AddressRange {
    /// The first usable address, which belongs to the `kubernetes` Service.
    pub fn first(&self) -> IpAddr {
        match self.network {
            IpAddr::V4(network) => IpAddr::V4((u32::from(network) + 1).into()),
            IpAddr::V6(network) => IpAddr::V6((u128::from(network) + 1).into()),
        }
    }
}

impl std::fmt::Display for AddressRange {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{}/{}", self.network, self.prefix)
    }
}

fn parse_range(text: &str) -> Result<AddressRange, String> {
    let refuse = || "must be an address and a prefix length, as in 10.0.0.0/24".to_owned();
    let (network, prefix) = text.split_once('/').ok_or_else(refuse)?;
    let (network, prefix): (IpAddr, u8) =
        (network.parse().map_err(|_| refuse())?, prefix.parse().map_err(|_| refuse())?);
    // As in kube-apiserver: large enough for a few Services, and for IPv6 small enough to track.
    let (least, most) = if network.is_ipv4() { (8, 30) } else { (64, 126) };
    if !(least..=most).contains(&prefix) {
        return Err(format!("the prefix length must be from {least} to {most}"));
    }
    let network = match network {
        IpAddr::V4(address) => {
            IpAddr::V4((u32::from(address) & (u32::MAX << (32 - prefix))).into())
        }
        IpAddr::V6(address) => {
            IpAddr::V6((u128::from(address) & (u128::MAX << (128 - prefix))).into())
        }
    };
    Ok(AddressRange { network, prefix })
}

#[cfg(test)]
mod tests {
    use super::*;

    use mainstay_etcd::ETCD_VERSION;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
        assert!(VERSION.ends_with(&format!("\netcd Version: {ETCD_VERSION}")));
    }

    #[test]
    fn no_command_is_serve() {
        let cli = Cli::try_read(["mainstay", "--data-dir", "/d", "--secure-port", "1"])
            .expect("good flags");
        assert!(cli.command.is_none());
        assert_eq!(cli.serve.secure_port, 1);
        assert_eq!(cli.serve.store.listen_client_urls[0].to_string(), "http://127.0.0.1:2379");
        let cli = Cli::try_read(["mainstay", "store", "--name=a"]).expect("good flags");
        assert!(matches!(cli.command, Some(Command::Store(flags)) if flags.name == "a"));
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
            let error = Cli::try_read(arguments).expect_err("bad flags").to_string();
            assert!(error.contains(expected), "{error}, not {expected}");
        }
    }

    #[test]
    fn service_ranges() {
        for (text, expected) in [
            ("10.0.0.0/24", Some(("10.0.0.0/24", "10.0.0.1"))),
            ("10.96.7.3/12", Some(("10.96.0.0/12", "10.96.0.1"))),
            ("fd00::/108", Some(("fd00::/108", "fd00::1"))),
            ("10.0.0.0/31", None),
            ("10.0.0.0/0", None),
            ("10.0.0/24", None),
        ] {
            let parsed = parse_range(text).ok();
            let parsed = parsed.map(|range| (range.to_string(), range.first().to_string()));
            let expected = expected.map(|(range, first)| (range.to_owned(), first.to_owned()));
            assert_eq!(parsed, expected, "{text}");
        }
    }
}
