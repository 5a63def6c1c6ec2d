//! The released structs of the command line, and their conversion to and from the private ones.
//!
//! Programs can construct and destructure them, so they cannot gain fields. A new flag needs no
//! change here: it travels in the private part of the `without_effect` fields.

use std::ffi::OsString;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, ArgMatches, Args, FromArgMatches, Parser, Subcommand};
use http::Uri;
use mainstay_duration as duration;
use mainstay_engine::durability::Classes;
use mainstay_etcd::alarm::Quota;
use mainstay_etcd::auto_compaction::{Mode, Retention};
use mainstay_kube::allocator::PortRange;
use mainstay_net::listen_url::parse_url;

use crate::etcd::{OfEtcd, parse_operations};
use crate::kubernetes::OfKubernetes;
use crate::without_effect::WithoutEffect;
use crate::{
    AddressRange, AdmissionFlags, AggregationFlags, ApiserverConfig, AuditFlags,
    AuthenticationFlags, AuthorizationFlags, BackupFlags, BoundFlags, CertificateFlags,
    ClientAccessFlags, ClusterFlags, EncryptionFlags, Invocation, IoFlags, KubeletFlags, ListenUrl,
    LogFlags, LogLevel, NamedCertificate, RequestFlags, ServeConfig, ServersOverride, StoreConfig,
    TlsFlags, VERSION, sources,
};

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
        Command::of(crate::read())
    }

    /// Parses `arguments`, the `ETCD_*` environment variables and the configuration file.
    pub fn try_read(
        arguments: impl IntoIterator<Item = impl Into<OsString> + Clone>,
    ) -> Result<Cli, clap::Error> {
        let arguments: Vec<OsString> = arguments.into_iter().map(Into::into).collect();
        let parsed = sources::parse(&arguments, &std::env::vars_os().collect::<Vec<_>>())?;
        Ok(match Command::of(parsed.command) {
            Command::Serve(serve) if !parsed.is_explicit => Cli { command: None, serve: *serve },
            command => Cli { command: Some(command), ..Cli::try_parse_from(["mainstay"])? },
        })
    }

    /// All commands and flags, grouped by topic, for help, manual pages and completions.
    pub fn full_command() -> clap::Command {
        crate::full_command()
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

impl Command {
    fn of(invocation: Invocation) -> Command {
        match invocation {
            Invocation::Serve(config) => Command::Serve(Box::new(ServeFlags::of(*config))),
            Invocation::Store(config) => Command::Store(Box::new(StoreFlags::of(*config))),
            Invocation::Apiserver(config) => {
                Command::Apiserver(Box::new(ApiserverFlags::of(*config)))
            }
        }
    }
}

/// Flags of the store and the etcd API.
#[derive(Debug, Clone)]
pub struct StoreFlags {
    pub etcd: EtcdFlags,
    /// Data directory; created if missing
    pub data_dir: PathBuf,
    /// Name of this member
    pub name: String,
    /// Comma-separated URLs to listen on for etcd clients: http, https, unix or unixs. The default
    /// listener reserves /registry/ for root and this process's user
    pub listen_client_urls: Vec<ListenUrl>,
    /// Comma-separated client URLs to advertise [default: --listen-client-urls]
    pub advertise_client_urls: Vec<String>,
    /// Comma-separated URLs for HTTP traffic (JSON gateway, /health, /metrics, /version). If set,
    /// --listen-client-urls serves only gRPC
    pub listen_client_http_urls: Vec<ListenUrl>,
    /// Octal file mode of unix:// and unixs:// sockets. Connecting requires write permission
    pub unix_socket_mode: u32,
    pub tls: TlsFlags,
    pub bounds: BoundFlags,
    /// Interval between progress notifications to idle watchers that request them
    pub watch_progress_notify_interval: Duration,
    /// Type of etcd auth token: 'simple', or 'jwt,sign-method=RS256,priv-key=FILE' with optional
    /// pub-key=FILE and ttl=10m
    pub auth_token: String,
    /// Lifetime of a simple token after its last use, in seconds
    pub auth_token_ttl: u64,
    /// bcrypt cost for hashing etcd passwords, from 4 to 31
    pub bcrypt_cost: u32,
    /// Number of cores (executor threads), at most 64; 0 for seven eighths of the CPUs that the
    /// affinity mask and the cgroup quota allow, as far as the memory limits do
    pub cores: usize,
    /// Durability class by key prefix, such as
    /// '/registry/leases/=memory,/registry/events/=replicated'. Classes: fsync (the default),
    /// replicated (written to the OS, possibly not yet on disk) and memory. See
    /// docs/reference/durability.md for what each can lose
    pub durability: Classes,
    /// Minimum severity to log
    pub log_level: LogLevel,
    /// Comma-separated Kubernetes feature gates; see docs/reference/features.md. etcd's feature
    /// gates have no effect
    pub feature_gates: Vec<String>,
    pub cluster: ClusterFlags,
}

/// etcd flags that have the same meaning here.
#[derive(Debug, Clone, Args)]
pub struct EtcdFlags {
    /// Unit of --auto-compaction-retention: periodic (time) or revision
    #[arg(long, value_name = "MODE", default_value = "periodic")]
    pub auto_compaction_mode: Mode,
    /// History to retain: a duration such as 10m, a number of hours, or a number of revisions; 0
    /// retains all
    #[arg(long, value_name = "LENGTH", default_value = "0")]
    pub auto_compaction_retention: String,
    /// Size of live keys and values, in bytes, above which writes are refused until space is freed.
    /// 0 means no limit (in etcd, 2 GiB)
    #[arg(long, value_name = "BYTES", default_value_t = 0, allow_negative_numbers = true)]
    pub quota_backend_bytes: i64,
    /// Maximum number of operations in a transaction
    #[arg(long, value_name = "N", default_value_t = 128, value_parser = parse_operations)]
    pub max_txn_ops: usize,
    /// Comma-separated additional URLs that serve only /metrics and /health
    #[arg(long, value_name = "URLS", value_delimiter = ',', value_parser = parse_url)]
    pub listen_metrics_urls: Vec<ListenUrl>,
    #[command(flatten)]
    pub without_effect: StoreExtensions,
}

impl EtcdFlags {
    /// The history retention; `None` retains all.
    pub fn retention(&self) -> Result<Option<Retention>, String> {
        Retention::parse(self.auto_compaction_mode, &self.auto_compaction_retention)
    }

    pub fn quota(&self) -> Quota {
        Quota::of_flag(self.quota_backend_bytes)
    }
}

/// Further flags of the store and the etcd API.
#[derive(Debug, Clone, Args)]
pub struct StoreExtensions {
    #[command(flatten)]
    pub access: ClientAccessFlags,
    /// Directory for the write-ahead log, such as one on a faster disk [default: member/wal in the
    /// data directory]
    #[arg(long, value_name = "DIR")]
    pub wal_dir: Option<PathBuf>,
    /// YAML file in etcd's format, with flag names as keys. It takes precedence over flags and
    /// variables; see docs/reference/configuration.md
    #[arg(long, value_name = "FILE")]
    pub config_file: Option<PathBuf>,
    #[command(flatten)]
    pub io: IoFlags,
    #[command(flatten)]
    pub log: LogFlags,
    #[command(flatten)]
    pub backup: BackupFlags,
    #[command(flatten)]
    ignored: WithoutEffect<OfEtcd>,
    /// Warnings about the configuration, which are logged at startup.
    #[arg(skip)]
    pub notices: Vec<String>,
    /// Carries the flags that have no released field.
    #[arg(skip)]
    all: Option<Box<StoreConfig>>,
}

/// The store's flags plus those of the Kubernetes API.
#[derive(Debug, Clone)]
pub struct ServeFlags {
    pub store: StoreFlags,
    /// IP address to listen on for Kubernetes clients. The default is 0.0.0.0 if
    /// --advertise-address is an address of this machine
    pub bind_address: IpAddr,
    /// IP address advertised to clients and used as the endpoint of the `kubernetes` Service
    /// [default: --bind-address or, if that is a wildcard, the address of the default route]
    pub advertise_address: Option<IpAddr>,
    /// Port to listen on for Kubernetes clients
    pub secure_port: u16,
    /// PEM serving certificate for the Kubernetes API [default: a generated one]
    pub tls_cert_file: Option<PathBuf>,
    /// PEM private key for --tls-cert-file
    pub tls_private_key_file: Option<PathBuf>,
    /// PEM CA bundle for verifying Kubernetes client certificates, in addition to the generated CA
    pub client_ca_file: Option<PathBuf>,
    /// CIDR for Service cluster IPs: one range, or an IPv4 and an IPv6 range with the primary first
    pub service_cluster_ip_range: Vec<AddressRange>,
    /// Comma-separated API versions and resources to enable or disable: GROUP/VERSION=true,
    /// GROUP/VERSION/RESOURCE=false, api/beta=true
    pub runtime_config: Vec<String>,
    pub kubernetes: KubernetesFlags,
    pub admission: AdmissionFlags,
    pub kubelet: KubeletFlags,
    pub authentication: AuthenticationFlags,
    pub authorization: AuthorizationFlags,
    pub aggregation: AggregationFlags,
    pub requests: RequestFlags,
    pub audit: AuditFlags,
    pub encryption: EncryptionFlags,
    /// Comma-separated built-in controllers to run, by kube-controller-manager name: '*' for all,
    /// '-NAME' to disable one, '-*' for none. They pause while a kube-controller-manager is active.
    /// See docs/reference/controllers.md
    pub controllers: Vec<String>,
}

/// General settings of the Kubernetes API.
#[derive(Debug, Clone, Args)]
pub struct KubernetesFlags {
    /// Allow privileged containers. The default differs from kube-apiserver's false
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub allow_privileged: bool,
    /// Port range for NodePort Services: FIRST-LAST or FIRST+COUNT
    #[arg(long, value_name = "RANGE", default_value_t = PortRange::USUAL)]
    pub service_node_port_range: PortRange,
    /// How long to retain events
    #[arg(long, value_name = "DURATION", default_value = "1h0m0s", value_parser = duration::parse)]
    pub event_ttl: Duration,
    /// History to retain for reads at old resource versions and for resumed watches; 0 retains all
    #[arg(long, value_name = "DURATION", default_value = "5m0s", value_parser = duration::parse)]
    pub etcd_compaction_interval: Duration,
    /// Additional serving certificate, selected by SNI: CERTIFICATE,KEY or
    /// CERTIFICATE,KEY:NAME,*.DOMAIN. May be repeated
    #[arg(long, value_name = "FILES", value_parser = NamedCertificate::parse)]
    pub tls_sni_cert_key: Vec<NamedCertificate>,
    /// Node port of the `kubernetes` Service; 0 for none
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub kubernetes_service_node_port: u16,
    /// Host name used in external URLs, such as the issuer's JWKS URL [default:
    /// --advertise-address]
    #[arg(long, value_name = "NAME")]
    pub external_hostname: Option<String>,
    /// Serve the Kubernetes API over HTTP/1.1 only
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub disable_http2_serving: bool,
    /// Prefix of all keys in an external etcd
    #[arg(long, value_name = "PREFIX", default_value = "/registry")]
    pub etcd_prefix: String,
    #[command(flatten)]
    pub without_effect: KubernetesExtensions,
}

/// Further flags of the Kubernetes API.
#[derive(Debug, Clone, Args)]
pub struct KubernetesExtensions {
    #[command(flatten)]
    pub certificates: CertificateFlags,
    #[command(flatten)]
    ignored: WithoutEffect<OfKubernetes>,
    /// Carries the flags that have no released field.
    #[arg(skip)]
    all: Option<Box<ServeConfig>>,
}

/// The flags of `mainstay apiserver`.
#[derive(Debug, Clone)]
pub struct ApiserverFlags {
    /// Comma-separated URLs of the etcd members: http, https, unix or unixs
    pub etcd_servers: Vec<Uri>,
    /// Comma-separated per-resource etcd clusters: GROUP/RESOURCE#URL;URL, such as
    /// /events#https://10.0.0.9:2379. Overriding any resource but events requires --controllers=-*
    pub etcd_servers_overrides: Vec<ServersOverride>,
    /// PEM CA bundle for verifying etcd [default: the system's roots]
    pub etcd_cafile: Option<PathBuf>,
    /// PEM client certificate presented to etcd
    pub etcd_certfile: Option<PathBuf>,
    /// PEM private key for --etcd-certfile
    pub etcd_keyfile: Option<PathBuf>,
    pub serve: ServeFlags,
}

impl StoreExtensions {
    /// The flags without effect that were set, each with the reason.
    pub fn reasons(&self) -> impl Iterator<Item = (&'static str, &'static str)> + '_ {
        self.ignored.reasons()
    }
}

impl KubernetesExtensions {
    /// The flags without effect that were set, each with the reason.
    pub fn reasons(&self) -> impl Iterator<Item = (&'static str, &'static str)> + '_ {
        self.ignored.reasons()
    }
}

impl StoreFlags {
    pub fn extensions(&self) -> &StoreExtensions {
        &self.etcd.without_effect
    }

    pub fn extensions_mut(&mut self) -> &mut StoreExtensions {
        &mut self.etcd.without_effect
    }
}

impl ServeFlags {
    pub fn certificates(&self) -> &CertificateFlags {
        &self.kubernetes.without_effect.certificates
    }
}

impl StoreFlags {
    fn of(config: StoreConfig) -> StoreFlags {
        let all = Some(Box::new(config.clone()));
        let without_effect = StoreExtensions {
            access: config.etcd.access,
            wal_dir: config.storage.wal_dir,
            config_file: config.config_file,
            io: config.io,
            log: config.log,
            backup: config.backup,
            ignored: config.ignored,
            notices: config.notices,
            all,
        };
        let etcd = EtcdFlags {
            auto_compaction_mode: config.storage.auto_compaction_mode,
            auto_compaction_retention: config.storage.auto_compaction_retention,
            quota_backend_bytes: config.storage.quota_backend_bytes,
            max_txn_ops: config.etcd.max_txn_ops,
            listen_metrics_urls: config.etcd.listen_metrics_urls,
            without_effect,
        };
        StoreFlags {
            etcd,
            data_dir: config.data_dir,
            name: config.name,
            listen_client_urls: config.etcd.listen_client_urls,
            advertise_client_urls: config.etcd.advertise_client_urls,
            listen_client_http_urls: config.etcd.listen_client_http_urls,
            unix_socket_mode: config.etcd.unix_socket_mode,
            tls: config.tls,
            bounds: config.bounds,
            watch_progress_notify_interval: config.etcd.watch_progress_notify_interval,
            auth_token: config.etcd.auth_token,
            auth_token_ttl: config.etcd.auth_token_ttl,
            bcrypt_cost: config.etcd.bcrypt_cost,
            cores: config.cores,
            durability: config.storage.durability,
            log_level: config.log_level,
            feature_gates: config.feature_gates,
            cluster: config.cluster,
        }
    }

    #[doc(hidden)]
    pub fn into_config(self) -> StoreConfig {
        let extensions = self.etcd.without_effect;
        let mut config = extensions.all.map_or_else(defaults, |all| *all);
        config.etcd.access = extensions.access;
        config.storage.wal_dir = extensions.wal_dir;
        config.config_file = extensions.config_file;
        config.io = extensions.io;
        config.log = extensions.log;
        config.backup = extensions.backup;
        config.ignored = extensions.ignored;
        config.notices = extensions.notices;
        config.storage.auto_compaction_mode = self.etcd.auto_compaction_mode;
        config.storage.auto_compaction_retention = self.etcd.auto_compaction_retention;
        config.storage.quota_backend_bytes = self.etcd.quota_backend_bytes;
        config.etcd.max_txn_ops = self.etcd.max_txn_ops;
        config.etcd.listen_metrics_urls = self.etcd.listen_metrics_urls;
        config.data_dir = self.data_dir;
        config.name = self.name;
        config.etcd.listen_client_urls = self.listen_client_urls;
        config.etcd.advertise_client_urls = self.advertise_client_urls;
        config.etcd.listen_client_http_urls = self.listen_client_http_urls;
        config.etcd.unix_socket_mode = self.unix_socket_mode;
        config.tls = self.tls;
        config.bounds = self.bounds;
        config.etcd.watch_progress_notify_interval = self.watch_progress_notify_interval;
        config.etcd.auth_token = self.auth_token;
        config.etcd.auth_token_ttl = self.auth_token_ttl;
        config.etcd.bcrypt_cost = self.bcrypt_cost;
        config.cores = self.cores;
        config.storage.durability = self.durability;
        config.log_level = self.log_level;
        config.feature_gates = self.feature_gates;
        config.cluster = self.cluster;
        config
    }
}

impl ServeFlags {
    fn of(config: ServeConfig) -> ServeFlags {
        let all = Some(Box::new(config.clone()));
        let without_effect = KubernetesExtensions {
            certificates: config.certificates,
            ignored: config.ignored,
            all,
        };
        let kubernetes = KubernetesFlags {
            allow_privileged: config.api.allow_privileged,
            service_node_port_range: config.api.service_node_port_range,
            event_ttl: config.api.event_ttl,
            etcd_compaction_interval: config.api.etcd_compaction_interval,
            tls_sni_cert_key: config.serving.tls_sni_cert_key,
            kubernetes_service_node_port: config.api.kubernetes_service_node_port,
            external_hostname: config.serving.external_hostname,
            disable_http2_serving: config.serving.disable_http2_serving,
            etcd_prefix: config.api.etcd_prefix,
            without_effect,
        };
        ServeFlags {
            store: StoreFlags::of(config.store),
            bind_address: config.serving.bind_address,
            advertise_address: config.serving.advertise_address,
            secure_port: config.serving.secure_port,
            tls_cert_file: config.serving.tls_cert_file,
            tls_private_key_file: config.serving.tls_private_key_file,
            client_ca_file: config.serving.client_ca_file,
            service_cluster_ip_range: config.api.service_cluster_ip_range,
            runtime_config: config.api.runtime_config,
            kubernetes,
            admission: config.admission,
            kubelet: config.kubelet,
            authentication: config.authentication,
            authorization: config.authorization,
            aggregation: config.aggregation,
            requests: config.requests,
            audit: config.audit,
            encryption: config.encryption,
            controllers: config.controllers,
        }
    }

    #[doc(hidden)]
    pub fn into_config(self) -> ServeConfig {
        let extensions = self.kubernetes.without_effect;
        let mut config = extensions.all.map_or_else(defaults, |all| *all);
        config.store = self.store.into_config();
        config.certificates = extensions.certificates;
        config.ignored = extensions.ignored;
        config.api.allow_privileged = self.kubernetes.allow_privileged;
        config.api.service_node_port_range = self.kubernetes.service_node_port_range;
        config.api.event_ttl = self.kubernetes.event_ttl;
        config.api.etcd_compaction_interval = self.kubernetes.etcd_compaction_interval;
        config.serving.tls_sni_cert_key = self.kubernetes.tls_sni_cert_key;
        config.api.kubernetes_service_node_port = self.kubernetes.kubernetes_service_node_port;
        config.serving.external_hostname = self.kubernetes.external_hostname;
        config.serving.disable_http2_serving = self.kubernetes.disable_http2_serving;
        config.api.etcd_prefix = self.kubernetes.etcd_prefix;
        config.serving.bind_address = self.bind_address;
        config.serving.advertise_address = self.advertise_address;
        config.serving.secure_port = self.secure_port;
        config.serving.tls_cert_file = self.tls_cert_file;
        config.serving.tls_private_key_file = self.tls_private_key_file;
        config.serving.client_ca_file = self.client_ca_file;
        config.api.service_cluster_ip_range = self.service_cluster_ip_range;
        config.api.runtime_config = self.runtime_config;
        config.admission = self.admission;
        config.kubelet = self.kubelet;
        config.authentication = self.authentication;
        config.authorization = self.authorization;
        config.aggregation = self.aggregation;
        config.requests = self.requests;
        config.audit = self.audit;
        config.encryption = self.encryption;
        config.controllers = self.controllers;
        config
    }
}

impl ApiserverFlags {
    fn of(config: ApiserverConfig) -> ApiserverFlags {
        ApiserverFlags {
            etcd_servers: config.etcd_servers,
            etcd_servers_overrides: config.etcd_servers_overrides,
            etcd_cafile: config.etcd_cafile,
            etcd_certfile: config.etcd_certfile,
            etcd_keyfile: config.etcd_keyfile,
            serve: ServeFlags::of(config.serve),
        }
    }

    #[doc(hidden)]
    pub fn into_config(self) -> ApiserverConfig {
        ApiserverConfig {
            etcd_servers: self.etcd_servers,
            etcd_servers_overrides: self.etcd_servers_overrides,
            etcd_cafile: self.etcd_cafile,
            etcd_certfile: self.etcd_certfile,
            etcd_keyfile: self.etcd_keyfile,
            serve: self.serve.into_config(),
        }
    }
}

/// What an empty command line gives.
fn defaults<T: Args>() -> T {
    let matches =
        T::augment_args(clap::Command::new("mainstay")).try_get_matches_from(["mainstay"]);
    matches.and_then(|matches| T::from_arg_matches(&matches)).expect("no flag is required")
}

/// Gives a released struct the flags of the private one.
macro_rules! parse_as {
    ($($released:ty => $config:ty),*) => {$(
        impl Args for $released {
            fn group_id() -> Option<clap::Id> {
                <$config>::group_id()
            }

            fn augment_args(command: clap::Command) -> clap::Command {
                <$config>::augment_args(command)
            }

            fn augment_args_for_update(command: clap::Command) -> clap::Command {
                <$config>::augment_args_for_update(command)
            }
        }

        impl FromArgMatches for $released {
            fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
                <$config>::from_arg_matches(matches).map(Self::of)
            }

            fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
                let mut config = self.clone().into_config();
                config.update_from_arg_matches(matches)?;
                *self = Self::of(config);
                Ok(())
            }
        }
    )*};
}

parse_as!(StoreFlags => StoreConfig, ServeFlags => ServeConfig, ApiserverFlags => ApiserverConfig);

impl ClusterFlags {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_clustered`")]
    pub fn ask_for_company(&self) -> bool {
        self.is_clustered()
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn no_command_is_serve() {
        let cli = Cli::try_read(["mainstay", "--data-dir", "/d", "--secure-port", "1"])
            .expect("good flags");
        assert!(cli.command.is_none());
        assert_eq!(cli.serve.secure_port, 1);
        assert_eq!(cli.serve.store.listen_client_urls[0].to_string(), "http://127.0.0.1:2379");
        let cli = Cli::try_read(["mainstay", "store", "--name=a"]).expect("good flags");
        assert_matches!(cli.command, Some(Command::Store(flags)) if flags.name == "a");
    }

    #[test]
    fn conversion_keeps_every_flag_and_the_programs_changes() {
        Cli::command().debug_assert();
        let line = "mainstay apiserver --etcd-servers=http://a:1 --event-ttl=1m --tls-san=a --v=4 \
                    --profiling=false --secure-port=1 --cores=3";
        let Ok(Invocation::Apiserver(mut config)) = crate::parse(line.split_whitespace()) else {
            panic!("good flags")
        };
        let mut released = ApiserverFlags::of((*config).clone());
        released.serve.secure_port = 2;
        config.serve.serving.secure_port = 2;
        released.serve.store.extensions_mut().wal_dir = Some("wal".into());
        config.serve.store.storage.wal_dir = Some("wal".into());
        assert_eq!(format!("{:?}", released.into_config()), format!("{config:?}"));
    }

    #[test]
    fn a_group_that_was_parsed_alone_converts() {
        let command = KubernetesFlags::augment_args(clap::Command::new("own"));
        let matches = command.get_matches_from(["own", "--event-ttl=1m"]);
        let kubernetes = KubernetesFlags::from_arg_matches(&matches).expect("good flags");
        let flags = ServeFlags { kubernetes, ..Cli::parse_from(["mainstay", "--name=a"]).serve };
        let config = flags.into_config();
        assert_eq!((config.api.event_ttl.as_secs(), config.store.name.as_str()), (60, "a"));
    }
}
