//! Flags of the Kubernetes API, and those accepted only so that a kube-apiserver command line works.

use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args};
use mainstay_admission::allocator::PortRange;
use mainstay_duration as duration;
use mainstay_resources::address_range::AddressRange;

use super::address_range::parse_range;
use super::emulated_version::EmulatedVersion;
use super::without_effect::Kind::{Count, Number, OneOf, Switch, Time, Value};
use super::without_effect::{Flag, Table};

/// What the Kubernetes API offers, and how it stores objects.
#[derive(Debug, Clone, Args)]
pub(crate) struct KubernetesApiFlags {
    /// The release of Kubernetes to behave as: one of 1.34 to 1.38, also written as kube=1.34.
    /// The cluster keeps it; see docs/how-to/upgrades.md [default: MAINSTAY_EMULATED_VERSION, or
    /// the cluster's release, or 1.37 for a new cluster]
    #[arg(long, value_name = "VERSION", default_value = "", hide_default_value = true,
          value_parser = EmulatedVersion::parse)]
    pub(crate) emulated_version: EmulatedVersion,
    /// Comma-separated API versions and resources to enable or disable: GROUP/VERSION=true,
    /// GROUP/VERSION/RESOURCE=false, api/beta=true
    #[arg(long, value_name = "KEY=BOOL", value_delimiter = ',')]
    pub(crate) runtime_config: Vec<String>,
    /// Directory of YAML and JSON manifests, which are applied at the start and whenever they change
    /// [default: DATA_DIR/manifests]
    #[arg(long, value_name = "DIR")]
    pub(crate) manifests_dir: Option<PathBuf>,
    /// Allow privileged containers. The default differs from kube-apiserver's false
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) allow_privileged: bool,
    /// CIDR for Service cluster IPs: one range, or an IPv4 and an IPv6 range with the primary first
    #[arg(long, value_name = "CIDR", default_value = "10.0.0.0/24", value_delimiter = ',',
          value_parser = parse_range)]
    pub(crate) service_cluster_ip_range: Vec<AddressRange>,
    /// Port range for NodePort Services: FIRST-LAST or FIRST+COUNT
    #[arg(long, value_name = "RANGE", default_value_t = PortRange::USUAL)]
    pub(crate) service_node_port_range: PortRange,
    /// Node port of the `kubernetes` Service; 0 for none
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub(crate) kubernetes_service_node_port: u16,
    /// How long to retain events
    #[arg(long, value_name = "DURATION", default_value = "1h0m0s", value_parser = duration::parse)]
    pub(crate) event_ttl: Duration,
    /// History to retain for reads at old resource versions and for resumed watches; 0 retains all
    #[arg(long, value_name = "DURATION", default_value = "5m0s", value_parser = duration::parse)]
    pub(crate) etcd_compaction_interval: Duration,
    /// At shutdown, spread the ending of watches over at most this time, so that their clients do not
    /// all reconnect at once
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration::parse)]
    pub(crate) shutdown_watch_termination_grace_period: Duration,
    /// Serve CPU profiles at /debug/pprof/profile to users who are authorized for that path
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true,
          value_parser = clap::builder::BoolishValueParser::new())]
    pub(crate) profiling: bool,
    /// Prefix of all keys in an external etcd
    #[arg(long, value_name = "PREFIX", default_value = "/registry")]
    pub(crate) etcd_prefix: String,
    /// How the endpoints of the `kubernetes` Service are maintained: `lease` lists the live servers,
    /// as does `master-count`, and `none` leaves them to others
    #[arg(long, value_name = "TYPE", default_value = "lease",
          value_parser = ["lease", "master-count", "none"], hide_possible_values = true)]
    pub(crate) endpoint_reconciler_type: String,
    /// With false, the built-in garbage collector does not run, and deletions ignore their
    /// propagation policy
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) enable_garbage_collector: bool,
    /// Unix socket of an external service that signs service account tokens and has their keys
    #[arg(long, value_name = "SOCKET",
          conflicts_with_all = ["service_account_signing_key_file", "service_account_key_file"])]
    pub(crate) service_account_signing_endpoint: Option<PathBuf>,
    /// TracingConfiguration file, for exporting OpenTelemetry spans of the Kubernetes API
    #[arg(long, value_name = "FILE")]
    pub(crate) tracing_config_file: Option<PathBuf>,
    /// Comma-separated metrics to leave out of the Kubernetes API's /metrics
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub(crate) disabled_metrics: Vec<String>,
}

/// Reasons why a flag has no effect.
const NO_GO: &str = "there is no Go runtime to profile";
const UNBUFFERED: &str = "every line is written at once to --log-outputs";
const ALL_METRICS: &str = "metrics are served whole, except those of --disabled-metrics";
const ONE_VERSION: &str = "the API is that of --emulated-version alone";
const STORE_IS_CACHE: &str = "watches and lists are served directly from the store";
const NO_ELECTIONS: &str = "coordinated leader election is not supported";
const AUDIT_AT_ONCE: &str = "audit events are written as they come, one by one";
const ALWAYS_SHARED: &str = "every core listens on the same port already";

const MEDIA_TYPES: &[&str] =
    &["application/json", "application/yaml", "application/vnd.kubernetes.protobuf"];

/// kube-apiserver flags that are accepted without effect, each with the reason.
const WITHOUT_EFFECT: &[Flag] = &[
    ("allow-metric-labels", Value, ALL_METRICS),
    ("allow-metric-labels-manifest", Value, ALL_METRICS),
    ("apiserver-count", Count, "each server keeps itself in the list of endpoints"),
    ("audit-log-batch-max-size", Number, AUDIT_AT_ONCE),
    ("audit-log-batch-max-wait", Time, AUDIT_AT_ONCE),
    ("audit-log-batch-throttle-burst", Number, AUDIT_AT_ONCE),
    ("audit-log-batch-throttle-enable", Switch, AUDIT_AT_ONCE),
    ("audit-log-batch-throttle-qps", Value, AUDIT_AT_ONCE),
    ("audit-log-truncate-max-batch-size", Number, AUDIT_AT_ONCE),
    ("audit-log-version", OneOf(&["audit.k8s.io/v1"]), "only audit.k8s.io/v1 is supported"),
    ("contention-profiling", Switch, NO_GO),
    ("coordinated-leadership-lease-duration", Time, NO_ELECTIONS),
    ("coordinated-leadership-renew-deadline", Time, NO_ELECTIONS),
    ("coordinated-leadership-retry-period", Time, NO_ELECTIONS),
    ("debug-socket-path", Value, NO_GO),
    ("default-watch-cache-size", Value, STORE_IS_CACHE),
    ("delete-collection-workers", Number, "objects are deleted as fast as the store takes it"),
    ("emulation-forward-compatible", Switch, ONE_VERSION),
    ("enable-endpoint-load-metrics", Switch, "responses do not report the server's load"),
    ("enable-logs-handler", Switch, "there is no directory of logs"),
    ("etcd-count-metric-poll-period", Time, "objects are counted when metrics are requested"),
    ("etcd-db-metric-poll-interval", Time, "sizes are taken when metrics are requested"),
    ("etcd-healthcheck-timeout", Time, "health checks use the ordinary request timeout"),
    ("etcd-readycheck-timeout", Time, "health checks use the ordinary request timeout"),
    ("kubelet-read-only-port", Value, "only the kubelet's secure port is used"),
    ("kubelet-timeout", Time, "kube-apiserver does not use it either"),
    ("lease-reuse-duration-seconds", Number, "it is always 60"),
    ("livez-grace-period", Time, "a server that listens is alive"),
    ("log-json-info-buffer-size", Value, "log lines are not buffered"),
    ("log-json-split-stream", Switch, "all log lines go to the same output"),
    ("log-flush-frequency", Time, UNBUFFERED),
    ("log-text-info-buffer-size", Value, UNBUFFERED),
    ("log-text-split-stream", Switch, UNBUFFERED),
    ("max-connection-bytes-per-sec", Number, "connections are not slowed down"),
    ("min-compatibility-version", Value, ONE_VERSION),
    ("peer-advertise-ip", Value, "requests are not passed on to servers of other versions"),
    ("peer-advertise-port", Value, "requests are not passed on to servers of other versions"),
    ("peer-ca-file", Value, "requests are not passed on to servers of other versions"),
    ("permit-address-sharing", Switch, ALWAYS_SHARED),
    ("permit-port-sharing", Switch, ALWAYS_SHARED),
    ("runtime-config-emulation-forward-compatible", Switch, ONE_VERSION),
    ("send-retry-after-while-not-ready-once", Switch, "it listens once it is ready"),
    ("service-account-lookup", Switch, "whether the account of a token exists is always looked up"),
    ("show-hidden-metrics-for-version", Value, ALL_METRICS),
    ("storage-backend", OneOf(&["etcd3"]), "there is only one storage backend"),
    (
        "storage-compression-config",
        Value,
        "objects are written uncompressed, and read in either form",
    ),
    ("storage-initialization-timeout", Time, "it listens once the store is available"),
    (
        "storage-media-type",
        OneOf(MEDIA_TYPES),
        "objects are written as JSON, and read in either form",
    ),
    ("vmodule", Value, "one level applies to all modules; see --log-level"),
    ("watch-cache", Switch, STORE_IS_CACHE),
    ("watch-cache-max-events", Number, STORE_IS_CACHE),
    ("watch-cache-sizes", Value, STORE_IS_CACHE),
];

/// The table of kube-apiserver flags that are accepted without effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct OfKubernetes;

impl Table for OfKubernetes {
    const PEER: &'static str = "kube-apiserver";
    const FLAGS: &'static [Flag] = WITHOUT_EFFECT;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Invocation;

    #[test]
    fn kube_apiserver_command_line_is_accepted() {
        // kubeadm's command line, plus some common additions.
        let arguments = [
            "mainstay",
            "apiserver",
            "--advertise-address=192.0.2.10",
            "--allow-privileged=true",
            "--authorization-mode=Node,RBAC",
            "--client-ca-file=/etc/kubernetes/pki/ca.crt",
            "--enable-admission-plugins=NodeRestriction",
            "--enable-bootstrap-token-auth=true",
            "--etcd-cafile=/etc/kubernetes/pki/etcd/ca.crt",
            "--etcd-certfile=/etc/kubernetes/pki/apiserver-etcd-client.crt",
            "--etcd-keyfile=/etc/kubernetes/pki/apiserver-etcd-client.key",
            "--etcd-servers=https://127.0.0.1:2379",
            "--kubelet-client-certificate=/etc/kubernetes/pki/apiserver-kubelet-client.crt",
            "--kubelet-client-key=/etc/kubernetes/pki/apiserver-kubelet-client.key",
            "--kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname",
            "--proxy-client-cert-file=/etc/kubernetes/pki/front-proxy-client.crt",
            "--proxy-client-key-file=/etc/kubernetes/pki/front-proxy-client.key",
            "--requestheader-allowed-names=front-proxy-client",
            "--requestheader-client-ca-file=/etc/kubernetes/pki/front-proxy-ca.crt",
            "--requestheader-extra-headers-prefix=X-Remote-Extra-",
            "--requestheader-group-headers=X-Remote-Group",
            "--requestheader-username-headers=X-Remote-User",
            "--secure-port=6443",
            "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
            "--service-account-key-file=/etc/kubernetes/pki/sa.pub",
            "--service-account-signing-key-file=/etc/kubernetes/pki/sa.key",
            "--service-cluster-ip-range=10.96.0.0/12",
            "--tls-cert-file=/etc/kubernetes/pki/apiserver.crt",
            "--tls-private-key-file=/etc/kubernetes/pki/apiserver.key",
            "--tls-cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "--tls-sni-cert-key=a.crt,a.key:a.example,*.b.example",
            "--service-node-port-range=20000-22767",
            "--http2-max-streams-per-connection=1000",
            "--event-ttl=30m",
            "--profiling=false",
            "--watch-cache-sizes=pods#1000",
            "--v=2",
        ];
        let Invocation::Apiserver(flags) = crate::parse(arguments).expect("good flags") else {
            panic!("another command")
        };
        let flags = flags.serve;
        assert_eq!(flags.api.service_node_port_range, "20000-22767".parse().expect("a range"));
        assert_eq!(flags.api.event_ttl, Duration::from_secs(1800));
        assert_eq!(flags.serving.tls_sni_cert_key[0].names, ["a.example", "*.b.example"]);
        let names: Vec<_> = flags.ignored.reasons().map(|(name, _)| name).collect();
        assert_eq!(names, ["watch-cache-sizes"]);
        assert!(!flags.api.profiling);
    }
}
