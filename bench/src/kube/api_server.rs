//! An API server under test: Mainstay, or a kube-apiserver with its own etcd.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair,
};

use super::client::{ApiRequest, Client, JSON};
use super::config::{self, Target};
use crate::compare::peer::{Peer, PeerKind};
use crate::compare::server::{DATA, ScratchDirectory, Server, free_ports};
use crate::{interrupt, limits};

/// The servers behind one API endpoint.
pub struct ApiServer {
    servers: Vec<Server>,
    target: Target,
    ready_after: Duration,
}

impl ApiServer {
    /// Starts `peer` on fresh directories beneath `parent` and waits for `/readyz`.
    ///
    /// # Errors
    /// A process cannot be started or is not ready in time; includes the end of its log.
    pub fn start(peer: &Peer, parent: &Path, label: &str) -> Result<Self, String> {
        let started = Instant::now();
        let mut servers = Vec::new();
        let kubeconfig = match (peer.kind, &peer.store) {
            (PeerKind::Mainstay, _) => {
                start_mainstay(peer, ScratchDirectory::create(parent, label)?, &mut servers)?
            }
            (PeerKind::KubeApiserver, Some(store)) => {
                let directory = ScratchDirectory::create(parent, &format!("{label}-etcd"))?;
                servers.push(Server::start(store, directory)?);
                start_kube_apiserver(peer, parent, label, &mut servers)?
            }
            _ => return Err(format!("{} serves no Kubernetes API", peer.name)),
        };
        Self::when_ready(peer, servers, &kubeconfig, started)
    }

    /// Stops a Mainstay with `signal` and restarts it on its directory.
    ///
    /// # Errors
    /// As [`ApiServer::start`].
    pub fn restart(mut self, peer: &Peer, signal: i32) -> Result<Self, String> {
        assert_eq!(peer.kind, PeerKind::Mainstay);
        let directory = self.servers.pop().and_then(|server| server.end(signal));
        let started = Instant::now();
        let kubeconfig =
            start_mainstay(peer, directory.ok_or("its directory is gone")?, &mut self.servers)?;
        Self::when_ready(peer, self.servers, &kubeconfig, started)
    }

    /// Checks that a GET of `path` succeeds.
    ///
    /// # Errors
    /// The request's error.
    pub fn check(&self, path: &str) -> Result<(), String> {
        probe(&event_loop()?, &self.target, path)
    }

    fn when_ready(
        peer: &Peer,
        servers: Vec<Server>,
        kubeconfig: &Path,
        started: Instant,
    ) -> Result<Self, String> {
        let target = wait_ready(kubeconfig, started).map_err(|error| {
            let log = servers.last().map(Server::log_end).unwrap_or_default();
            format!("{}: {error}; the end of its log:\n{log}", peer.name)
        })?;
        Ok(Self { servers, target, ready_after: started.elapsed() })
    }

    /// Its address and the administrator's credentials.
    #[must_use]
    pub fn target(&self) -> &Target {
        &self.target
    }

    /// All its processes.
    #[must_use]
    pub fn processes(&self) -> Vec<u32> {
        self.servers.iter().map(Server::process).collect()
    }

    /// From the first start to being ready.
    #[must_use]
    pub fn ready_after(&self) -> Duration {
        self.ready_after
    }

    /// The last lines that its processes logged.
    #[must_use]
    pub fn log_end(&self) -> String {
        self.servers.iter().map(Server::log_end).collect::<Vec<_>>().join("\n")
    }

    /// Stops all processes, the API server first.
    pub fn stop(self) {
        self.servers.into_iter().rev().for_each(Server::stop);
    }
}

fn start_mainstay(
    peer: &Peer,
    directory: ScratchDirectory,
    servers: &mut Vec<Server>,
) -> Result<PathBuf, String> {
    let data = directory.path().join(DATA);
    let [secure, client] = free_ports()?;
    let mut flags: Vec<String> = vec!["serve".to_owned(), "--bind-address=127.0.0.1".to_owned()];
    flags.push(format!("--data-dir={}", data.display()));
    flags.push(format!("--secure-port={secure}"));
    flags.push(format!("--listen-client-urls=http://127.0.0.1:{client}"));
    flags.extend(peer.arguments.iter().cloned());
    servers.push(Server::spawn(peer, &flags, client, directory)?);
    Ok(data.join("admin.kubeconfig"))
}

fn start_kube_apiserver(
    peer: &Peer,
    parent: &Path,
    label: &str,
    servers: &mut Vec<Server>,
) -> Result<PathBuf, String> {
    let directory = ScratchDirectory::create(parent, label)?;
    let at = directory.path().to_owned();
    let [secure, _] = free_ports()?;
    let store = servers.first().ok_or("a kube-apiserver needs an etcd")?;
    let kubeconfig = write_identities(&at, secure)?;
    let file = |flag: &str, name: &str| format!("--{flag}={}", at.join(name).display());
    let mut flags = vec![
        format!("--etcd-servers=http://{}", store.endpoint().authority()),
        format!("--secure-port={secure}"),
        "--bind-address=127.0.0.1".to_owned(),
        "--authorization-mode=Node,RBAC".to_owned(),
        // The default of kubeadm and of Mainstay.
        "--enable-admission-plugins=NodeRestriction".to_owned(),
        "--service-cluster-ip-range=10.0.0.0/24".to_owned(),
        "--service-account-issuer=https://kubernetes.default.svc.cluster.local".to_owned(),
        file("tls-cert-file", "server.crt"),
        file("tls-private-key-file", "server.key"),
        file("client-ca-file", "pki/ca.crt"),
        file("service-account-key-file", "server.crt"),
        file("service-account-signing-key-file", "server.key"),
    ];
    flags.extend(peer.arguments.iter().cloned());
    servers.push(Server::spawn(peer, &flags, secure, directory)?);
    Ok(kubeconfig)
}

/// Writes a CA, a server certificate, and an administrator's certificate with a kubeconfig.
fn write_identities(directory: &Path, port: u16) -> Result<PathBuf, String> {
    let failed = |error: rcgen::Error| format!("cannot make certificates: {error}");
    let write = |name: &str, text: &str| {
        std::fs::write(directory.join(name), text)
            .map_err(|error| format!("cannot write {name}: {error}"))
    };
    let mut parameters = CertificateParams::new(Vec::new()).map_err(failed)?;
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority_key = KeyPair::generate().map_err(failed)?;
    let authority = parameters.self_signed(&authority_key).map_err(failed)?;
    std::fs::create_dir(directory.join("pki"))
        .map_err(|error| format!("cannot make pki: {error}"))?;
    write("pki/ca.crt", &authority.pem())?;
    write("pki/ca.key", &authority_key.serialize_pem())?;
    let issuer = Issuer::new(parameters, authority_key);
    for (name, common_name, organization, purpose) in [
        ("server", "kube-apiserver", None, ExtendedKeyUsagePurpose::ServerAuth),
        ("admin", "admin", Some("system:masters"), ExtendedKeyUsagePurpose::ClientAuth),
    ] {
        let names = vec!["127.0.0.1".to_owned(), "localhost".to_owned()];
        let mut request = CertificateParams::new(names).map_err(failed)?;
        request.distinguished_name = DistinguishedName::new();
        request.distinguished_name.push(DnType::CommonName, common_name);
        if let Some(organization) = organization {
            request.distinguished_name.push(DnType::OrganizationName, organization);
        }
        request.extended_key_usages = vec![purpose];
        let key = KeyPair::generate().map_err(failed)?;
        let certificate = request.signed_by(&key, &issuer).map_err(failed)?;
        write(&format!("{name}.crt"), &certificate.pem())?;
        write(&format!("{name}.key"), &key.serialize_pem())?;
    }
    write(
        "kubeconfig",
        &format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: c\n\
             contexts: [{{name: c, context: {{cluster: c, user: c}}}}]\n\
             clusters: [{{name: c, cluster: {{server: 'https://127.0.0.1:{port}', \
             certificate-authority: pki/ca.crt}}}}]\n\
             users: [{{name: c, user: {{client-certificate: admin.crt, client-key: admin.key}}}}]\n"
        ),
    )?;
    Ok(directory.join("kubeconfig"))
}

/// Waits for `/readyz`.
fn wait_ready(kubeconfig: &Path, started: Instant) -> Result<Target, String> {
    let runtime = event_loop()?;
    let mut last_error = String::from("no response yet");
    let mut known = None;
    while started.elapsed() < limits::SERVER_READY_TIMEOUT {
        if interrupt::requested() {
            return Err("stopped while waiting for it".to_owned());
        }
        let target = read_if_changed(kubeconfig, &mut known);
        match target.and_then(|target| probe(&runtime, target, "/readyz").map(|()| target)) {
            Ok(target) => return Ok(target.clone()),
            Err(error) => last_error = error,
        }
        std::thread::sleep(limits::SERVER_PROBE_PAUSE);
    }
    Err(format!("not ready after {:?}: {last_error}", limits::SERVER_READY_TIMEOUT))
}

/// Parses the kubeconfig, which Mainstay writes at start, only when it has changed. Building TLS
/// settings for each probe would take a fifth of a core from the start being timed.
fn read_if_changed<'a>(
    kubeconfig: &Path,
    known: &'a mut Option<(Vec<u8>, Target)>,
) -> Result<&'a Target, String> {
    let text =
        std::fs::read(kubeconfig).map_err(|error| format!("{}: {error}", kubeconfig.display()))?;
    let target = match known.take() {
        Some((before, target)) if before == text => target,
        _ => config::read(kubeconfig)?,
    };
    Ok(&known.insert((text, target)).1)
}

fn event_loop() -> Result<tokio::runtime::Runtime, String> {
    let built = tokio::runtime::Builder::new_current_thread().enable_all().build();
    built.map_err(|error| format!("cannot start an event loop: {error}"))
}

fn probe(runtime: &tokio::runtime::Runtime, target: &Target, path: &str) -> Result<(), String> {
    let work = async {
        let client = Client::open(target, JSON).await?;
        client.call(ApiRequest::get(path), limits::SERVER_PROBE_TIMEOUT).await
    };
    let local = tokio::task::LocalSet::new();
    local.block_on(runtime, work).map(drop).map_err(|error| error.to_string())
}
