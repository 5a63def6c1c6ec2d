//! The programs' files, as a function of the configuration and the credentials. There is no I/O here.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::PathBuf;

use mainstay_json::json;
use mainstay_machinery::codec::yaml_text;
use mainstay_pki::bundle;
use mainstay_pki::kubeconfig::{self, Credential};
use xxhash_rust::xxh3::Xxh3;

use super::config::{NodeConfig, Taint};
use super::program::Program;
use super::state::Cluster;
use crate::credentials::Identity;

/// A member's kubelet serves with this certificate and key. A worker's requests its own.
pub(super) const KUBELET_SERVING: &str = "kubelet-serving.pem";

/// All files that a program may have besides its flags and its kubeconfig.
pub(super) const FILES: [&str; 7] = [
    "ca.crt",
    "kubelet.yaml",
    KUBELET_SERVING,
    "root-ca.crt",
    "sa.key",
    "signing.crt",
    "signing.key",
];

pub(super) const TOKEN_KEY_FLAG: &str = "--service-account-private-key-file=sa.key";

pub(super) struct Credentials {
    /// The client certificate of each program that runs.
    pub(super) clients: BTreeMap<Program, Identity>,
    /// `None` on a worker.
    pub(super) of_member: Option<MemberKeys>,
}

/// In PEM.
pub(super) struct MemberKeys {
    pub(super) authority_key: String,
    /// `None` if an external service signs.
    pub(super) token_key: Option<String>,
    /// The content of [`KUBELET_SERVING`], if a kubelet runs.
    pub(super) kubelet_serving: Option<String>,
    /// The server has yet to use these keys, so the CAs that verify it are those of the step before.
    pub(super) is_ahead_of_server: bool,
}

pub(super) struct Inputs<'a> {
    pub(super) config: &'a NodeConfig,
    pub(super) cluster: &'a Cluster,
    pub(super) credentials: &'a Credentials,
    pub(super) drop_ins: Vec<(PathBuf, Vec<u8>)>,
    /// The resolvers that pods can reach, if they are not those of `/etc/resolv.conf`.
    pub(super) resolv_conf: Option<&'static str>,
}

/// What one program starts with.
pub(super) struct Derived {
    pub(super) flags: Vec<String>,
    /// By name.
    pub(super) files: BTreeMap<String, String>,
    pub(super) digest: u64,
}

/// The flags that a program has under every configuration.
pub(super) fn fixed_flags(program: Program) -> Vec<String> {
    let kubeconfig = program.kubeconfig_file();
    let mut flags = vec![format!("--kubeconfig={kubeconfig}")];
    if program.is_of_control_plane() {
        flags.push(format!("--authentication-kubeconfig={kubeconfig}"));
        flags.push(format!("--authorization-kubeconfig={kubeconfig}"));
        flags.push("--bind-address=127.0.0.1".to_owned());
    }
    let own: &[&str] = match program {
        Program::KubeControllerManager => &[
            "--cluster-signing-cert-file=signing.crt",
            "--cluster-signing-key-file=signing.key",
            "--controllers=*,bootstrapsigner,tokencleaner",
            "--flex-volume-plugin-dir=volume-plugins",
            "--root-ca-file=root-ca.crt",
            "--use-service-account-credentials",
        ],
        Program::Kubelet => {
            &["--config=kubelet.yaml", "--config-dir=kubelet.conf.d", "--cert-dir=kubelet-pki"]
        }
        Program::KubeScheduler | Program::KubeProxy => &[],
    };
    flags.extend(own.iter().map(|flag| (*flag).to_owned()));
    flags
}

/// The node's addresses, or none if the kubelet chooses.
pub(super) fn node_addresses(config: &NodeConfig, cluster: &Cluster) -> Vec<IpAddr> {
    if config.addresses.is_empty() {
        Vec::from_iter(cluster.advertised)
    } else {
        config.addresses.clone()
    }
}

pub(super) fn kubeconfig(
    server: &str,
    cluster: &Cluster,
    user: &str,
    credential: Credential<'_>,
) -> String {
    kubeconfig::render("mainstay", server, cluster.server_authorities.as_bytes(), user, credential)
}

impl Inputs<'_> {
    pub(super) fn derive(&self, program: Program) -> Derived {
        let flags =
            [fixed_flags(program), self.flags(program), self.config.programs[&program].clone()]
                .concat();
        let files = self.files(program);
        let mut hash = Xxh3::new();
        flags.iter().chain(files.values()).for_each(|text| hash.update(text.as_bytes()));
        if program == Program::Kubelet {
            self.drop_ins.iter().for_each(|(_, content)| hash.update(content));
            // Only a kubelet that starts asks for new tokens for all its pods, and forgets those that it has accepted.
            let trust = &self.cluster.trust;
            hash.update(trust.token_key.as_bytes());
            hash.update(trust.retiring_token_key().map_or("", String::as_str).as_bytes());
        }
        Derived { flags, files, digest: hash.digest() }
    }

    fn flags(&self, program: Program) -> Vec<String> {
        let config = self.config;
        let name = format!("--hostname-override={}", config.name);
        let pods = config.pod_cidr.as_ref().map(|range| format!("--cluster-cidr={range}"));
        let mut flags = Vec::new();
        // Without a kubelet, the machine may have many control planes.
        if program.is_of_control_plane() && !config.runs(Program::Kubelet) {
            flags.push("--secure-port=0".to_owned());
        }
        match program {
            Program::KubeControllerManager => {
                let has_key = self
                    .credentials
                    .of_member
                    .as_ref()
                    .is_some_and(|keys| keys.token_key.is_some());
                flags.extend(has_key.then(|| TOKEN_KEY_FLAG.to_owned()));
                flags.extend(
                    pods.into_iter().flat_map(|range| [range, "--allocate-node-cidrs".to_owned()]),
                );
            }
            Program::KubeScheduler => {}
            Program::KubeProxy => flags.extend(pods.into_iter().chain([name])),
            Program::Kubelet => {
                let addresses =
                    node_addresses(config, self.cluster).into_iter().map(|ip| ip.to_string());
                // A kubelet refuses most labels of Kubernetes' own domains. The agent sets those afterwards.
                let labels = config
                    .labels
                    .iter()
                    .filter(|(key, _)| !key.contains("kubernetes.io/") && !key.contains("k8s.io/"));
                let taints = config
                    .taints
                    .iter()
                    .map(|Taint { key, value, effect }| format!("{key}={value}:{effect}"));
                flags.push(name);
                flags.extend(list_flag("--node-ip", addresses));
                flags.extend(list_flag(
                    "--node-labels",
                    labels.map(|(key, value)| format!("{key}={value}")),
                ));
                flags.extend(list_flag("--register-with-taints", taints));
            }
        }
        flags
    }

    fn files(&self, program: Program) -> BTreeMap<String, String> {
        let cluster = self.cluster;
        let server = self.config.server.as_ref().unwrap_or(&cluster.server);
        let client = self.credentials.clients[&program].credential();
        let mut files = BTreeMap::from([(
            program.kubeconfig_file(),
            kubeconfig(server, cluster, program.name(), client),
        )]);
        let member = self.credentials.of_member.as_ref();
        let own = match program {
            Program::KubeControllerManager => vec![
                // It accepts only a single certificate to sign with.
                ("signing.crt", bundle::first(cluster.trust.authorities.as_bytes())),
                ("signing.key", member.map(|keys| keys.authority_key.clone())),
                ("root-ca.crt", Some(cluster.server_authorities.clone())),
                ("sa.key", member.and_then(|keys| keys.token_key.clone())),
            ],
            Program::Kubelet => vec![
                ("ca.crt", Some(cluster.trust.authorities.clone())),
                ("kubelet.yaml", Some(self.kubelet_settings())),
                (KUBELET_SERVING, member.and_then(|keys| keys.kubelet_serving.clone())),
            ],
            Program::KubeScheduler | Program::KubeProxy => Vec::new(),
        };
        files.extend(
            own.into_iter().filter_map(|(name, content)| Some((name.to_owned(), content?))),
        );
        files
    }

    fn kubelet_settings(&self) -> String {
        let mut settings = json!({
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "authentication": {"x509": {"clientCAFile": "ca.crt"}},
            "clusterDomain": "cluster.local", "failSwapOn": false,
        });
        // The server approves no request for a member's addresses, which are its own.
        if self.credentials.of_member.is_some() {
            settings["tlsCertFile"] = KUBELET_SERVING.into();
            settings["tlsPrivateKeyFile"] = KUBELET_SERVING.into();
        } else {
            settings["serverTLSBootstrap"] = true.into();
        }
        let dns = self.config.cluster_dns.as_ref().unwrap_or(&self.cluster.dns);
        if !dns.is_empty() {
            settings["clusterDNS"] = json!(Vec::from_iter(dns.iter().map(IpAddr::to_string)));
            if let Some(path) = self.resolv_conf {
                settings["resolvConf"] = path.into();
            }
        }
        format!(
            "# Rewritten by the agent. Put changes into kubelet.conf.d/NAME.conf.\n{}",
            yaml_text::write(&settings)
        )
    }
}

fn list_flag(name: &str, values: impl Iterator<Item = String>) -> Option<String> {
    let values = Vec::from_iter(values);
    (!values.is_empty()).then(|| format!("{name}={}", values.join(",")))
}
