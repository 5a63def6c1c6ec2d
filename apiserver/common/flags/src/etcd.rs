//! Flags of the etcd API, and those accepted only so that an etcd command line works.

use std::time::Duration;

use clap::{ArgAction, Args, Command};
use mainstay_net::listen_url::{ListenUrl, parse_mode, parse_url};

use super::ClientAccessFlags;
use super::without_effect::Kind::{Number, OneOf, Switch, Time, Value};
use super::without_effect::{Flag, Table};
use crate::limits::TRANSACTION_OPERATIONS;

/// The listeners, limits and tokens of the etcd API.
#[derive(Debug, Clone, Args)]
pub(crate) struct EtcdApiFlags {
    #[command(flatten)]
    pub(crate) access: ClientAccessFlags,
    /// Comma-separated URLs to listen on for etcd clients: http, https, unix or unixs; see
    /// docs/reference/etcd.md for whom each admits [default: https://127.0.0.1:2379 with `serve`,
    /// otherwise http://127.0.0.1:2379]
    #[arg(long, value_name = "URLS", value_delimiter = ',', value_parser = parse_url,
          default_value = "http://127.0.0.1:2379", hide_default_value = true)]
    pub(crate) listen_client_urls: Vec<ListenUrl>,
    /// Comma-separated client URLs to advertise [default: --listen-client-urls]
    #[arg(long, value_name = "URLS", value_delimiter = ',', value_parser = parse_advertised)]
    pub(crate) advertise_client_urls: Vec<String>,
    /// Comma-separated URLs for HTTP traffic (JSON gateway, /health, /metrics, /version). If set,
    /// --listen-client-urls serves only gRPC
    #[arg(long, value_name = "URLS", value_delimiter = ',', value_parser = parse_url)]
    pub(crate) listen_client_http_urls: Vec<ListenUrl>,
    /// Comma-separated additional URLs that serve only /metrics and /health
    #[arg(long, value_name = "URLS", value_delimiter = ',', value_parser = parse_url)]
    pub(crate) listen_metrics_urls: Vec<ListenUrl>,
    /// Octal file mode of unix:// and unixs:// sockets. Connecting requires write permission
    #[arg(long, value_name = "MODE", default_value = "0600", value_parser = parse_mode)]
    pub(crate) unix_socket_mode: u32,
    /// Interval between progress notifications to idle watchers that request them
    #[arg(long, value_name = "DURATION", default_value = "10m", alias = PROGRESS_ALIAS,
          value_parser = parse_interval)]
    pub(crate) watch_progress_notify_interval: Duration,
    /// Maximum number of operations in a transaction
    #[arg(long, value_name = "N", default_value_t = 128, value_parser = parse_operations)]
    pub(crate) max_txn_ops: usize,
    /// Type of etcd auth token: 'simple', or 'jwt,sign-method=RS256,priv-key=FILE' with optional
    /// pub-key=FILE and ttl=10m
    #[arg(long, value_name = "KIND", default_value = "simple")]
    pub(crate) auth_token: String,
    /// Lifetime of a simple token after its last use, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 300,
          value_parser = clap::value_parser!(u64).range(1..=31_536_000))]
    pub(crate) auth_token_ttl: u64,
    /// bcrypt cost for hashing etcd passwords, from 4 to 31
    #[arg(long, value_name = "COST", default_value_t = 10,
          value_parser = clap::value_parser!(u32).range(4..=31))]
    pub(crate) bcrypt_cost: u32,
    /// Serve CPU profiles at /debug/pprof/profile on the client URLs, to etcd's root user
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true,
          value_parser = clap::builder::BoolishValueParser::new())]
    pub(crate) enable_pprof: bool,
}

pub(crate) fn parse_operations(text: &str) -> Result<usize, String> {
    let number = text.parse().ok().filter(|number| (1..=TRANSACTION_OPERATIONS).contains(number));
    number.ok_or_else(|| format!("must be a number from 1 to {TRANSACTION_OPERATIONS}"))
}

fn parse_advertised(text: &str) -> Result<String, String> {
    let is_socket = text.starts_with("unix:") || text.starts_with("unixs:");
    let is_tcp = text.parse::<http::Uri>().is_ok_and(|url| {
        matches!(url.scheme_str(), Some("http" | "https"))
            && url.host().is_some_and(|host| !host.is_empty())
            && url.port().is_some()
            && url.path() == "/"
    });
    let form = "must be a URL with a host and a port, as in https://10.0.0.1:2379, or unix://PATH";
    (is_socket || is_tcp).then(|| text.to_owned()).ok_or_else(|| form.to_owned())
}

/// The older name of `--watch-progress-notify-interval`.
const PROGRESS_ALIAS: &str = "experimental-watch-progress-notify-interval";

/// Reasons why a flag has no effect.
const NO_BBOLT: &str = "there is no bbolt file";
const NO_DISCOVERY: &str = "discovery is not supported";
const NO_SELF: &str = "the gateway does not connect to this server as a client";
const NO_V2: &str = "there is no v2 API";
const OWN_PACE: &str = "the store tunes this automatically";
const SAFE: &str = "writes are always synced; see --durability";
const NO_ROTATION: &str = "log files are not rotated; use logrotate with copytruncate";

/// etcd flags that are accepted without effect, each with the reason.
const WITHOUT_EFFECT: &[Flag] = &[
    ("self-signed-cert-validity", Number, "generated certificates are renewed automatically"),
    ("client-cert-file", Value, NO_SELF),
    ("client-key-file", Value, NO_SELF),
    ("discovery-cacert", Value, NO_DISCOVERY),
    ("discovery-cert", Value, NO_DISCOVERY),
    ("discovery-dial-timeout", Time, NO_DISCOVERY),
    ("discovery-fallback", Value, NO_DISCOVERY),
    ("discovery-keepalive-time", Time, NO_DISCOVERY),
    ("discovery-keepalive-timeout", Time, NO_DISCOVERY),
    ("discovery-key", Value, NO_DISCOVERY),
    ("discovery-password", Value, NO_DISCOVERY),
    ("discovery-proxy", Value, NO_DISCOVERY),
    ("discovery-request-timeout", Time, NO_DISCOVERY),
    ("discovery-srv-name", Value, NO_DISCOVERY),
    ("discovery-user", Value, NO_DISCOVERY),
    ("discovery-insecure-skip-tls-verify", Switch, NO_DISCOVERY),
    ("discovery-insecure-transport", Switch, NO_DISCOVERY),
    ("proxy-dial-timeout", Value, NO_V2),
    ("proxy-failure-wait", Value, NO_V2),
    ("proxy-read-timeout", Value, NO_V2),
    ("proxy-refresh-interval", Value, NO_V2),
    ("proxy-write-timeout", Value, NO_V2),
    ("enable-v2v3", Value, NO_V2),
    ("debug", Switch, "use --log-level"),
    ("log-package-levels", Value, "use --log-level"),
    ("initial-election-tick-advance", Switch, "a member that starts campaigns as soon as it may"),
    ("raft-read-timeout", Time, OWN_PACE),
    ("raft-write-timeout", Time, OWN_PACE),
    ("snapshot-catchup-entries", Number, OWN_PACE),
    ("downgrade-check-time", Time, "downgrades are not supported"),
    ("snapshot-count", Number, OWN_PACE),
    ("max-snapshots", Number, OWN_PACE),
    ("max-wals", Number, OWN_PACE),
    ("compaction-batch-limit", Number, OWN_PACE),
    ("compaction-sleep-interval", Time, OWN_PACE),
    ("backend-batch-interval", Time, NO_BBOLT),
    ("backend-batch-limit", Number, NO_BBOLT),
    ("backend-bbolt-freelist-type", Value, NO_BBOLT),
    ("bootstrap-defrag-threshold-megabytes", Number, NO_BBOLT),
    ("memory-mlock", Switch, "pages of the log are not mapped"),
    ("txn-mode-write-with-shared-buffer", Switch, NO_BBOLT),
    ("stop-grpc-service-on-defrag", Switch, NO_BBOLT),
    ("enable-lease-checkpoint", Switch, "leases are always checkpointed"),
    ("enable-lease-checkpoint-persist", Switch, "leases are always checkpointed"),
    ("unsafe-no-fsync", Switch, SAFE),
    ("socket-reuse-port", Switch, "every core listens on the same port already"),
    ("socket-reuse-address", Switch, "it is always set"),
    ("enable-v2", Switch, NO_V2),
    (
        "v2-deprecation",
        OneOf(&["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"]),
        NO_V2,
    ),
    ("metrics", OneOf(&["basic", "extensive"]), "all metrics are always served"),
    ("logger", Value, "there is one logger; see --log-format"),
    ("enable-log-rotation", Switch, NO_ROTATION),
    ("log-rotation-config-json", Value, NO_ROTATION),
];

/// Flags that older etcd versions prefix with `--experimental-`.
const WAS_EXPERIMENTAL: &[&str] = &[
    "backend-bbolt-freelist-type",
    "enable-v2v3",
    "compaction-batch-limit",
    "compaction-sleep-interval",
    "peer-skip-client-san-verification",
    "bootstrap-defrag-threshold-megabytes",
    "snapshot-catchup-entries",
    "memory-mlock",
    "txn-mode-write-with-shared-buffer",
    "stop-grpc-service-on-defrag",
    "enable-lease-checkpoint",
    "enable-lease-checkpoint-persist",
    "downgrade-check-time",
];

/// The table of etcd flags that are accepted without effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct OfEtcd;

impl Table for OfEtcd {
    const PEER: &'static str = "etcd";
    const FLAGS: &'static [Flag] = WITHOUT_EFFECT;
    const WERE_EXPERIMENTAL: &'static [&'static str] = WAS_EXPERIMENTAL;
}

/// Declares etcd's environment variable for each of the store's flags, such as `ETCD_DATA_DIR` for
/// `--data-dir`.
pub(crate) fn with_environment(command: Command) -> Command {
    command.mut_args(|argument| {
        let name = argument.get_long().filter(|name| super::sources::is_store_flag(name));
        let Some(name) = name else { return argument };
        let variable = format!("ETCD_{}", name.to_ascii_uppercase().replace('-', "_"));
        argument.env(variable).hide_env(true)
    })
}

/// Raises the interval to at least 100 ms, as etcd does. Shorter intervals would overload a server
/// with many watchers.
pub(crate) fn parse_interval(text: &str) -> Result<Duration, String> {
    Ok(mainstay_duration::parse(text)?.max(Duration::from_millis(100)))
}

#[cfg(test)]
mod tests {
    use clap::Arg;
    use mainstay_etcd::alarm::Quota;
    use mainstay_etcd::auto_compaction::Retention;

    use super::*;
    use crate::{Invocation, StoreFlags};

    fn store(flags: &[&str]) -> Result<StoreFlags, clap::Error> {
        let arguments = ["mainstay", "store"].iter().chain(flags);
        match crate::parse(arguments)? {
            Invocation::Store(flags) => Ok(*flags),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn etcd_command_line_is_accepted() {
        // kubeadm's command line.
        let flags = store(&[
            "--advertise-client-urls=https://192.0.2.10:2379",
            "--client-cert-auth=true",
            "--data-dir=/var/lib/etcd",
            "--experimental-initial-corrupt-check=true",
            "--experimental-watch-progress-notify-interval=5s",
            "--feature-gates=InitialCorruptCheck=true",
            "--initial-advertise-peer-urls=https://192.0.2.10:2380",
            "--initial-cluster=one=https://192.0.2.10:2380",
            "--listen-metrics-urls=http://127.0.0.1:2381",
            "--name=one",
            "--peer-client-cert-auth=true",
            "--snapshot-count=10000",
            "--pre-vote=false",
            "--unsafe-no-fsync",
            "--auto-compaction-retention=1",
            "--quota-backend-bytes=-1",
            "--log-level=fatal",
        ])
        .expect("good flags");
        assert!(flags.tls.client_cert_auth);
        assert_eq!(flags.etcd.watch_progress_notify_interval, Duration::from_secs(5));
        assert_eq!(flags.cluster.initial_advertise_peer_urls, ["https://192.0.2.10:2380"]);
        assert!(flags.cluster.peer_tls.peer_client_cert_auth && !flags.cluster.pre_vote);
        assert_eq!(flags.storage.retention(), Ok(Some(Retention::Time(Duration::from_secs(3600)))));
        assert_eq!(flags.storage.quota(), Quota::default());
        let names: Vec<_> = flags.ignored.reasons().map(|(name, _)| name).collect();
        assert_eq!(names, ["snapshot-count", "unsafe-no-fsync"]);
    }

    #[test]
    fn unsupported_flags_and_values_are_refused() {
        for (flags, expected) in [
            (&["--auto-compaction-mode=hourly"][..], "periodic"),
            (&["--max-txn-ops=0"], "from 1 to"),
            (&["--discovery=http://x"], "--discovery"),
            (&["--heartbeat-intervall=5"], "--heartbeat-interval"),
        ] {
            let error = store(flags).expect_err("bad flags").to_string();
            assert!(error.contains(expected), "{flags:?}: {error}");
        }
    }

    #[test]
    fn every_flag_has_etcds_variable() {
        let command = crate::full_command();
        let store = command.find_subcommand("store").expect("a command");
        for (flag, variable) in
            [("data-dir", "ETCD_DATA_DIR"), ("heartbeat-interval", "ETCD_HEARTBEAT_INTERVAL")]
        {
            let found = store.get_arguments().find(|argument| argument.get_long() == Some(flag));
            let found = found.and_then(Arg::get_env).and_then(|name| name.to_str());
            assert_eq!(found, Some(variable));
        }
        let serve = command.find_subcommand("serve").expect("a command");
        let port = serve.get_arguments().find(|one| one.get_long() == Some("secure-port"));
        assert_eq!(port.expect("a flag").get_env(), None, "it is not etcd's");
    }
}
