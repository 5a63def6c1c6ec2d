//! The output of `-h`, `--help` and `--version`.

use clap::{Arg, Command};
use mainstay_etcd::ETCD_VERSION;

use super::sources::{self, Program, Role};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The headings of `--help`, each with the beginnings of its flags' names. A flag belongs to the
/// heading with the longest match.
const TOPICS: [(&str, &[&str]); 14] = [
    ("General", &["config-file", "cores", "data-dir", "feature-gates", "io-", "name"]),
    ("Storage", &["auto-compaction", "backup", "durability", "quota-", "wal-dir"]),
    (
        "etcd API",
        &[
            "advertise-client",
            "allow-local",
            "auth-token",
            "bcrypt",
            "cors",
            "enable-grpc",
            "enable-pprof",
            "host-whitelist",
            "listen-",
            "unix-socket",
            "watch-progress",
        ],
    ),
    (
        "etcd API TLS",
        &["auto-tls", "cert-file", "client-c", "key-file", "require-etcd", "trusted-ca"],
    ),
    (
        "Clustering",
        &[
            "cluster-init",
            "compact-hash",
            "corrupt-",
            "election-",
            "force-new",
            "heartbeat-",
            "initial-",
            "join",
            "listen-peer",
            "max-learners",
            "peer-",
            "pre-vote",
            "strict-reconfig",
        ],
    ),
    ("External etcd", &["etcd-c", "etcd-key", "etcd-prefix", "etcd-servers"]),
    ("Kubernetes API", &["cors-allowed", "etcd-compaction"]),
    (
        "Certificates and TLS",
        &["cert-dir", "cipher-", "cluster-signing", "generate-ca", "root-ca", "tls-"],
    ),
    (
        "Kubernetes authentication",
        &[
            "anonymous",
            "api-audiences",
            "authentication",
            "client-ca-file",
            "enable-bootstrap",
            "oidc-",
            "requestheader",
            "service-account",
            "token-auth",
        ],
    ),
    (
        "Kubernetes authorization and admission",
        &["admission", "authorization", "default-", "disable-admission", "enable-admission"],
    ),
    (
        "Kubelets and aggregated API servers",
        &["aggregator", "egress", "enable-aggregator", "kubelet-", "proxy-client"],
    ),
    ("Audit and encryption", &["audit-", "encryption-"]),
    (
        "Limits and timeouts",
        &["enable-priority", "goaway", "grpc-", "max-", "min-request", "request-", "shutdown-"],
    ),
    (
        "Logging",
        &[
            "disabled-metrics",
            "distributed-",
            "enable-distributed",
            "log-",
            "warning-",
            "logging-",
            "tracing-",
            "v",
        ],
    ),
];

const STORE_SUMMARY: &str = "\
  --listen-client-urls URLS  Where to serve etcd [127.0.0.1:2379]
  --name NAME                Name of this member [default]
  --cluster-init             Start a cluster that others join with a token
  --join HOST                Join that member's cluster, with a token
  --initial-cluster MEMBERS  All members of a new cluster, as NAME=URL,...
";

const KUBERNETES_SUMMARY: &str = "\
  --advertise-address IP     Address by which nodes reach the Kubernetes API
  --secure-port PORT         Port of the Kubernetes API [6443]
  --tls-san NAMES            More names for the generated certificate
";

/// Sets the name and description that messages use.
pub(crate) fn named(command: Command, program: Program, role: Role) -> Command {
    let (name, about) = match role {
        Role::Serve => ("mainstay serve", "Serve the etcd v3 and Kubernetes APIs"),
        Role::Store => ("mainstay store", "Serve only the etcd v3 API"),
        Role::Apiserver => {
            ("mainstay apiserver", "Serve only the Kubernetes API, from an external etcd")
        }
    };
    let name = match program {
        Program::Mainstay => name,
        Program::Etcd => "etcd",
        Program::KubeApiserver => "kube-apiserver",
    };
    command.bin_name(name).about(about).long_about(None)
}

/// `-h`: the most common flags, on one screen.
pub(crate) fn short(command: Command, role: Role) -> Command {
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    let name = command.get_bin_name().unwrap_or_default();
    let mut text = format!("{about}\n\nUsage: {name} [FLAGS]\n");
    if role == Role::Serve {
        text += "       mainstay store [FLAGS]      only the etcd API\n";
        text += "       mainstay apiserver [FLAGS]  only the Kubernetes API\n";
    }
    text += "\nCommon flags:\n  --data-dir DIR             Where data and certificates are kept\n";
    text += "  --config-file FILE         YAML file with flag names as keys\n  ";
    text += match role {
        Role::Apiserver => "--etcd-servers URLS        Members of the etcd cluster (required)\n",
        _ => STORE_SUMMARY,
    };
    if role != Role::Store {
        text = text + "  " + KUBERNETES_SUMMARY;
    }
    text += "  --log-level LEVEL          debug, info, warn or error [info]\n";
    text += "\nAll flags, by topic: --help\n";
    command.override_help(text)
}

/// `--help`: all flags, by topic.
pub(crate) fn long(command: Command, program: Program, role: Role) -> Command {
    let defaults = match program {
        Program::Mainstay => None,
        Program::Etcd => Some(
            "This is Mainstay under the name etcd. These defaults replace the ones below: \
             --data-dir=NAME.etcd --listen-peer-urls=http://localhost:2380",
        ),
        Program::KubeApiserver => Some(
            "This is Mainstay under the name kube-apiserver. These defaults replace the ones below: \
             --allow-privileged=false --bind-address=0.0.0.0 \
             --cert-dir=/var/run/kubernetes --controllers=-* --generate-ca=false \
             --disable-admission-plugins=NodeRestriction",
        ),
    };
    let command = match defaults {
        Some(text) => command.long_about(text),
        None => command,
    };
    // Headings appear in the order of their first flags, so the flags are added by topic.
    let mut flags: Vec<Arg> = command.get_arguments().cloned().collect();
    flags.sort_by_key(|flag| topic(flag.get_long().unwrap_or_default()));
    let mut sorted = flags.into_iter().map(|flag| {
        let name = flag.get_long().unwrap_or_default();
        let is_hidden =
            flag.is_hide_set() || (role == Role::Apiserver && sources::is_store_only(name));
        let heading = TOPICS[topic(name)].0;
        flag.help_heading(heading).hide(is_hidden)
    });
    command.mut_args(|flag| sorted.next().unwrap_or(flag))
}

/// The index of a flag's heading in [`TOPICS`].
fn topic(name: &str) -> usize {
    let matches = TOPICS.iter().enumerate().flat_map(|(index, (_, starts))| {
        starts
            .iter()
            .filter(|start| name.starts_with(**start))
            .map(move |start| (start.len(), index))
    });
    let fallback = || {
        let heading = if sources::is_store_flag(name) { "General" } else { "Kubernetes API" };
        TOPICS.iter().position(|(own, _)| *own == heading).unwrap_or_default()
    };
    matches.max().map_or_else(fallback, |(_, index)| index)
}

/// `--version`. Under an upstream name the API's version comes first, since tools select flags by it.
pub(crate) fn version(command: Command, program: Program, raw: bool, kubernetes: &str) -> Command {
    let arch = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    let commit = mainstay_net::build_info::commit();
    let (name, text) = match program {
        Program::Mainstay => ("mainstay", format!("{}\nGit SHA: {commit}", super::VERSION)),
        Program::Etcd => (
            "etcd",
            format!(
                "Version: {ETCD_VERSION}\nGit SHA: mainstay-{VERSION}+{commit}\n\
                 Go Version: none\nGo OS/Arch: linux/{arch}"
            ),
        ),
        Program::KubeApiserver if raw => {
            let mut numbers = kubernetes.trim_start_matches('v').split('.');
            let major = numbers.next().unwrap_or("");
            let minor = numbers.next().unwrap_or("");
            let name = format!("version.Info{{Major:{major:?},");
            let text = format!(
                "Minor:{minor:?}, GitVersion:{kubernetes:?}, Compiler:\"rustc\", \
                 Platform:\"linux/{arch}\"}}"
            );
            return command.display_name(name).version(text);
        }
        Program::KubeApiserver => ("Kubernetes", kubernetes.to_owned()),
    };
    command.display_name(name).version(text)
}
