//! `mainstayctl components` and `mainstayctl join-token`: credentials and flags for the kubelet,
//! kube-proxy, kube-controller-manager and kube-scheduler.

mod api;
mod directory;
mod renewal;
mod token_key;

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};

use clap::Args;
use mainstay_pki::kubeconfig::{self, Credential};
use mainstay_pki::{Shared, bundle};
use mainstay_runtime::shell::quoted;
use serde_json::json;
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use crate::credentials::{DataDir, Server, parse_server};
use crate::failure::Failure;
pub(crate) use api::Api;
use directory::Directory;
use token_key::TokenKey;

/// The validity of the components' certificates, as with kubeadm.
const DAYS: u16 = 365;

/// The group of the join tokens.
const JOINING: &str = "system:bootstrappers:mainstay";

const CSR_ROLES: &str = "system:certificates.k8s.io:certificatesigningrequests";

#[derive(Args)]
pub(crate) struct Components {
    /// Directory to write; existing files of the same names are replaced
    directory: PathBuf,
    #[command(flatten)]
    data_dir: DataDir,
    /// Start the programs, restart each one that ends, and renew their credentials
    #[arg(long)]
    run: bool,
    /// Only renew the credentials that expire within 120 days, and take over a new service account key
    #[arg(long, conflicts_with_all = ["run", "pod_cidr"])]
    renew: bool,
    /// Name of this node [default: the host name]
    #[arg(long, value_name = "NAME", value_parser = parse_node_name)]
    node_name: Option<String>,
    /// Address range of all pods, of which each node is assigned a part
    #[arg(long, value_name = "CIDR", value_parser = parse_ranges)]
    pod_cidr: Option<String>,
}

#[derive(Args)]
pub(crate) struct JoinToken {
    /// Directory to write for the new node. Without it, only the token is printed
    directory: Option<PathBuf>,
    #[command(flatten)]
    data_dir: DataDir,
    /// URL by which the node reaches the Kubernetes API [default: the advertised address]
    #[arg(long, value_name = "URL", value_parser = parse_server)]
    server: Option<String>,
    /// Validity of the token
    #[arg(long, value_name = "HOURS", default_value_t = 24, value_parser = clap::value_parser!(u16).range(1..))]
    hours: u16,
}

pub(crate) fn parse_node_name(text: &str) -> Result<String, String> {
    let is_valid =
        |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-.".contains(&byte);
    if (1..=253).contains(&text.len()) && text.bytes().all(is_valid) {
        Ok(text.to_owned())
    } else {
        Err("must be a lower-case DNS name".to_owned())
    }
}

pub(crate) fn parse_ranges(text: &str) -> Result<String, String> {
    if text.split(',').all(|range| parse_range(range).is_some()) {
        Ok(text.to_owned())
    } else {
        Err("must be a range such as 10.244.0.0/16".to_owned())
    }
}

/// The address and the length of one range.
pub(crate) fn parse_range(text: &str) -> Option<(std::net::IpAddr, u32)> {
    let (address, length) = text.split_once('/').filter(|(_, length)| !length.starts_with('+'))?;
    let address: std::net::IpAddr = address.parse().ok()?;
    let length: u32 = length.parse().ok()?;
    (length <= if address.is_ipv4() { 32 } else { 128 }).then_some((address, length))
}

fn strings<const N: usize>(texts: [&str; N]) -> Vec<String> {
    texts.map(str::to_owned).into()
}

/// Lets nodes get a certificate with a join token, and renew their own.
fn bind_node_roles(api: &Api) -> Result<(), Failure> {
    for (name, role, group) in [
        ("request", "system:node-bootstrapper".to_owned(), JOINING),
        ("approve", format!("{CSR_ROLES}:nodeclient"), JOINING),
        ("renew", format!("{CSR_ROLES}:selfnodeclient"), "system:nodes"),
    ] {
        bind(api, &format!("mainstay:node-certificates:{name}"), &role, group)?;
    }
    Ok(())
}

fn bind(api: &Api, name: &str, role: &str, group: &str) -> Result<(), Failure> {
    let rbac = "rbac.authorization.k8s.io";
    let binding = json!({
        "metadata": {"name": name},
        "roleRef": {"apiGroup": rbac, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": rbac, "kind": "Group", "name": group}],
    });
    api.request(&format!("/apis/{rbac}/v1/clusterrolebindings"), Some(&binding)).map(drop)
}

/// Writes a program's kubeconfig, for the user that the default roles know it as, and its flags.
fn configure(
    (directory, server, secrets): (&Directory, &Server, &Shared),
    program: &str,
    flags: &[String],
) -> Result<(), Failure> {
    let kubeconfig = server.kubeconfig(secrets, &format!("system:{program}"), &[], DAYS)?;
    directory.write(&format!("{program}.kubeconfig"), &kubeconfig)?;
    directory.flags(program, flags)
}

fn kubelet_flags() -> Vec<String> {
    strings(["--config=kubelet.yaml", "--config-dir=kubelet.conf.d", "--cert-dir=kubelet-pki"])
}

/// The given name, or else the host name. `flag` is the one that gives a name.
pub(crate) fn node_name(given: Option<String>, flag: &str) -> Result<String, Failure> {
    let host = || {
        std::fs::read_to_string("/proc/sys/kernel/hostname")
            .unwrap_or_default()
            .trim()
            .to_lowercase()
    };
    let name = given.unwrap_or_else(host);
    parse_node_name(&name)
        .map_err(|reason| Failure::other(format!("the node's name {name:?} {reason}; use {flag}")))
}

/// Writes the directory for the server's machine, and returns the script that runs its programs.
pub(crate) fn write(
    path: &Path,
    data_dir: &DataDir,
    api: &Api,
    node: &str,
    pod_cidr: Option<String>,
) -> Result<PathBuf, Failure> {
    bind_node_roles(api)?;
    let secrets = data_dir.secrets()?;
    let token_key = TokenKey::of(&data_dir.data_dir)?;
    let renew = renewal::script(&data_dir.data_dir, node)?;
    let directory = Directory::create(path, secrets.authority(), &renew)?;
    let context = (&directory, &api.server, &secrets);
    let pods = pod_cidr.map(|range| format!("--cluster-cidr={range}"));

    let serving = |program: &str| {
        vec![
            format!("--authentication-kubeconfig={program}.kubeconfig"),
            format!("--authorization-kubeconfig={program}.kubeconfig"),
            "--bind-address=127.0.0.1".to_owned(),
        ]
    };
    configure(context, "kube-scheduler", &serving("kube-scheduler"))?;

    // kube-controller-manager accepts only a single certificate to sign with.
    let signing = bundle::first(secrets.authority().as_bytes()).unwrap_or_default();
    directory.write("signing.crt", &signing)?;
    directory.write("signing.key", secrets.authority_key())?;
    directory.write("root-ca.crt", &String::from_utf8_lossy(&api.server.authority))?;
    let mut flags = serving("kube-controller-manager");
    flags.extend(strings([
        "--cluster-signing-cert-file=signing.crt",
        "--cluster-signing-key-file=signing.key",
        "--controllers=*,bootstrapsigner,tokencleaner",
        "--flex-volume-plugin-dir=volume-plugins",
        "--root-ca-file=root-ca.crt",
        "--use-service-account-credentials",
    ]));
    if let Some(key) = token_key {
        key.write(&directory)?;
        flags.push(format!("--service-account-private-key-file={}", token_key::FILE));
    }
    flags.extend(pods.iter().flat_map(|range| strings([range, "--allocate-node-cidrs"])));
    configure(context, "kube-controller-manager", &flags)?;

    let name = format!("--hostname-override={node}");
    let flags: Vec<String> = pods.into_iter().chain([name.clone()]).collect();
    configure(context, "kube-proxy", &flags)?;

    let user = format!("system:node:{node}");
    let kubeconfig = api.server.kubeconfig(&secrets, &user, &["system:nodes"], DAYS)?;
    directory.write("kubelet.kubeconfig", &kubeconfig)?;
    // The kubelet prefers the certificate that it renewed itself, which may be of an older CA.
    let _absent = std::fs::remove_file(path.join("kubelet-pki/kubelet-client-current.pem"));
    directory.flags("kubelet", &[kubelet_flags(), vec![name]].concat())?;
    Ok(directory.script())
}

impl Components {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let node = node_name(self.node_name, "--node-name")?;
        if self.renew {
            return renewal::renew(&self.directory, &self.data_dir, &node);
        }
        let api = Api::connect(&self.data_dir)?;
        let script = write(&self.directory, &self.data_dir, &api, &node, self.pod_cidr)?;
        if self.run {
            return Err(Failure::file("running", &script)(
                std::process::Command::new(&script).exec(),
            ));
        }
        println!("Start the components with: {}", quoted(&script));
        Ok(())
    }
}

impl JoinToken {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let api = Api::connect(&self.data_dir)?;
        bind_node_roles(&api)?;
        let token = create_token(&api, self.hours)?;
        let Some(path) = self.directory else {
            println!("{token}");
            return Ok(());
        };
        let url = match self.server {
            Some(url) => url,
            None => format!("https://{}", api.advertised_address()?),
        };
        // For kube-proxy with the kubelet's certificate. The worker has these rights in any case,
        // through the first kubeconfig of its kube-proxy.
        bind(&api, "mainstay:node-proxier", "system:node-proxier", "system:nodes")?;
        let server = Server { url, ..api.server };
        let secrets = self.data_dir.secrets()?;
        let directory = Directory::create(&path, secrets.authority(), renewal::WORKER_SCRIPT)?;
        configure((&directory, &server, &secrets), "kube-proxy", &[])?;
        let credential = Credential::Token(&token);
        let bootstrap =
            kubeconfig::render_for(&server.url, &server.authority, "joining", credential);
        directory.write("bootstrap.kubeconfig", &bootstrap)?;
        let flags = [kubelet_flags(), strings(["--bootstrap-kubeconfig=bootstrap.kubeconfig"])];
        directory.flags("kubelet", &flags.concat())?;
        println!(
            "Copy {} to the new node and start its `run` there within {} hours. It connects to {}.",
            path.display(),
            self.hours,
            server.url
        );
        Ok(())
    }
}

fn create_token(api: &Api, hours: u16) -> Result<String, Failure> {
    let mut random = [0; 22];
    aws_lc_rs::rand::fill(&mut random).map_err(Failure::other)?;
    let letters =
        random.map(|byte| char::from(b"abcdefghijklmnopqrstuvwxyz234567"[usize::from(byte % 32)]));
    let id: String = letters[..6].iter().collect();
    let secret: String = letters[6..].iter().collect();
    let expiration =
        (OffsetDateTime::now_utc() + Duration::hours(hours.into())).truncate_to_second();
    let object = json!({
        "metadata": {"name": format!("bootstrap-token-{id}")},
        "type": "bootstrap.kubernetes.io/token",
        "stringData": {
            "token-id": id, "token-secret": secret, "auth-extra-groups": JOINING,
            "expiration": expiration.format(&Rfc3339).map_err(Failure::other)?,
            "usage-bootstrap-authentication": "true",
        },
    });
    api.request("/api/v1/namespaces/kube-system/secrets", Some(&object))?;
    let token = format!("{id}.{secret}");
    let review = json!({"spec": {"token": token}});
    let review = api.request("/apis/authentication.k8s.io/v1/tokenreviews", Some(&review))?;
    if review["status"]["authenticated"] == true {
        Ok(token)
    } else {
        Err(Failure::other(
            "the server does not accept join tokens; start it with --enable-bootstrap-token-auth",
        ))
    }
}
