//! kube-apiserver's flags about objects, and those that are taken without effect so that a command line
//! written for kube-apiserver starts a Mainstay.

use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args};
use mainstay_duration as duration;
use mainstay_kube::allocator::PortRange;

use super::without_effect::Kind::{Switch, Value};
use super::without_effect::{Flag, Table, WithoutEffect};

/// What operators choose about objects and about the Kubernetes door.
#[derive(Debug, Clone, Args)]
pub struct KubernetesFlags {
    /// Whether containers may be privileged (kube-apiserver's default is false)
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub allow_privileged: bool,
    /// Ports of nodes for services, FIRST-LAST or FIRST+COUNT
    #[arg(long, value_name = "RANGE", default_value_t = PortRange::USUAL)]
    pub service_node_port_range: PortRange,
    /// How long events are kept
    #[arg(long, value_name = "DURATION", default_value = "1h0m0s", value_parser = duration::parse)]
    pub event_ttl: Duration,
    /// How much history is kept for reads at old revisions and for watches that resume; 0 for all
    #[arg(long, value_name = "DURATION", default_value = "5m0s", value_parser = duration::parse)]
    pub etcd_compaction_interval: Duration,
    /// Further certificates, by the name that clients ask for: CERTIFICATE,KEY or
    /// CERTIFICATE,KEY:NAME,*.DOMAIN (may be repeated)
    #[arg(long, value_name = "FILES", value_parser = NamedCertificate::parse)]
    pub tls_sni_cert_key: Vec<NamedCertificate>,
    /// Port of nodes that leads to the service `kubernetes`, which has none with 0
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub kubernetes_service_node_port: u16,
    /// Name by which others find this server, for URLs such as that of the issuer's keys; the
    /// advertised address unless given
    #[arg(long, value_name = "NAME")]
    pub external_hostname: Option<String>,
    /// Serve Kubernetes clients by HTTP/1.1 alone
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub disable_http2_serving: bool,
    /// The beginning of all keys; there is /registry
    #[arg(long, value_name = "PREFIX", default_value = "/registry", hide = true,
          value_parser = ["/registry", "registry"])]
    pub etcd_prefix: String,
    #[command(flatten)]
    pub without_effect: WithoutEffect<OfKubernetes>,
}

/// A certificate for some names: those given, or those that stand in it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamedCertificate {
    pub certificate: PathBuf,
    pub key: PathBuf,
    pub names: Vec<String>,
}

impl NamedCertificate {
    fn parse(text: &str) -> Result<NamedCertificate, String> {
        let (files, names) = text.split_once(':').unwrap_or((text, ""));
        let (certificate, key) = files
            .split_once(',')
            .filter(|(certificate, key)| !certificate.is_empty() && !key.is_empty())
            .ok_or("must be CERTIFICATE,KEY or CERTIFICATE,KEY:NAME,*.DOMAIN")?;
        let names = names.split(',').map(str::trim).filter(|name| !name.is_empty());
        Ok(NamedCertificate {
            certificate: certificate.into(),
            key: key.into(),
            names: names.map(str::to_ascii_lowercase).collect(),
        })
    }
}

/// Why a flag has no effect.
const NO_GO: &str = "there is no Go runtime to profile";
const STDERR: &str = "the log is lines of text on standard error; --log-level tells how much";
const ALL_METRICS: &str = "all metrics are always served";
const ONE_VERSION: &str = "this server has the API of one version";
const STORE_IS_CACHE: &str = "the store itself is what watches and lists are served from";
const NO_ELECTIONS: &str = "leaders are not chosen by this server";
const AUDIT_AT_ONCE: &str = "audit events are written as they come, one by one";
const ALWAYS_SHARED: &str = "every core listens on the same port already";

/// kube-apiserver's flags that are taken without effect, and why there is none.
const WITHOUT_EFFECT: &[Flag] = &[
    ("allow-metric-labels", Value, ALL_METRICS),
    ("allow-metric-labels-manifest", Value, ALL_METRICS),
    ("audit-log-batch-max-size", Value, AUDIT_AT_ONCE),
    ("audit-log-batch-max-wait", Value, AUDIT_AT_ONCE),
    ("audit-log-batch-throttle-burst", Value, AUDIT_AT_ONCE),
    ("audit-log-batch-throttle-enable", Switch, AUDIT_AT_ONCE),
    ("audit-log-batch-throttle-qps", Value, AUDIT_AT_ONCE),
    ("audit-log-truncate-max-batch-size", Value, AUDIT_AT_ONCE),
    ("audit-log-version", Value, "there is audit.k8s.io/v1"),
    ("cert-dir", Value, "certificates of its own are in the data directory"),
    ("contention-profiling", Switch, NO_GO),
    ("coordinated-leadership-lease-duration", Value, NO_ELECTIONS),
    ("coordinated-leadership-renew-deadline", Value, NO_ELECTIONS),
    ("coordinated-leadership-retry-period", Value, NO_ELECTIONS),
    ("debug-socket-path", Value, NO_GO),
    ("delete-collection-workers", Value, "objects are deleted as fast as the store takes it"),
    ("disabled-metrics", Value, ALL_METRICS),
    ("emulated-version", Value, ONE_VERSION),
    ("emulation-forward-compatible", Switch, ONE_VERSION),
    ("enable-garbage-collector", Switch, "--controllers tells what runs"),
    ("enable-logs-handler", Switch, "there is no directory of logs"),
    ("endpoint-reconciler-type", Value, "each server keeps itself in the list, as with `lease`"),
    ("etcd-count-metric-poll-period", Value, "objects are counted when metrics are asked for"),
    ("etcd-db-metric-poll-interval", Value, "sizes are taken when metrics are asked for"),
    ("etcd-healthcheck-timeout", Value, "the store is asked as by any request"),
    ("etcd-readycheck-timeout", Value, "the store is asked as by any request"),
    ("lease-reuse-duration-seconds", Value, "it is always 60"),
    ("livez-grace-period", Value, "a server that listens is alive"),
    ("log-flush-frequency", Value, STDERR),
    ("log-text-info-buffer-size", Value, STDERR),
    ("log-text-split-stream", Switch, STDERR),
    ("logging-format", Value, STDERR),
    ("max-connection-bytes-per-sec", Value, "connections are not slowed down"),
    ("min-compatibility-version", Value, ONE_VERSION),
    ("peer-advertise-ip", Value, "requests are not passed on to servers of other versions"),
    ("peer-advertise-port", Value, "requests are not passed on to servers of other versions"),
    ("peer-ca-file", Value, "requests are not passed on to servers of other versions"),
    ("permit-address-sharing", Switch, ALWAYS_SHARED),
    ("permit-port-sharing", Switch, ALWAYS_SHARED),
    ("profiling", Switch, NO_GO),
    ("runtime-config-emulation-forward-compatible", Switch, ONE_VERSION),
    ("send-retry-after-while-not-ready-once", Switch, "it listens once it is ready"),
    ("service-account-lookup", Switch, "whether the account of a token exists is always looked up"),
    ("show-hidden-metrics-for-version", Value, ALL_METRICS),
    ("shutdown-watch-termination-grace-period", Value, "watches end at once, and resume elsewhere"),
    ("storage-backend", Value, "there is one"),
    ("storage-initialization-timeout", Value, "it listens once the store is there"),
    ("storage-media-type", Value, "objects are written as JSON, and read in either form"),
    ("tls-curve-preferences", Value, "all good ones are offered, the best first"),
    ("tracing-config-file", Value, "there is no tracing"),
    ("v", Value, STDERR),
    ("vmodule", Value, STDERR),
    ("watch-cache", Switch, STORE_IS_CACHE),
    ("watch-cache-sizes", Value, STORE_IS_CACHE),
];

/// The flags of kube-apiserver that are taken without effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OfKubernetes;

impl Table for OfKubernetes {
    const PEER: &'static str = "kube-apiserver";
    const FLAGS: &'static [Flag] = WITHOUT_EFFECT;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::{Cli, Command};

    #[test]
    fn a_command_line_for_kube_apiserver_is_taken() {
        // As kubeadm writes it, and some of what people add.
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
        let Some(Command::Apiserver(flags)) = Cli::try_read(arguments).expect("good flags").command
        else {
            panic!("another command")
        };
        let flags = flags.serve.kubernetes;
        assert_eq!(flags.service_node_port_range, "20000-22767".parse().expect("a range"));
        assert_eq!(flags.event_ttl, Duration::from_secs(1800));
        assert_eq!(flags.tls_sni_cert_key[0].names, ["a.example", "*.b.example"]);
        let names: Vec<_> = flags.without_effect.reasons().map(|(name, _)| name).collect();
        assert_eq!(names, ["profiling", "v", "watch-cache-sizes"]);
    }
}
