//! An API server under test: Mainstay, or a kube-apiserver with its own etcd.

use super::fleet::Fleet;
use crate::load::grpc::Endpoint;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer,
};

use super::peer::{Peer, PeerKind};
use super::server::{Logs, ScratchDirectory, Server, free_ports, probe_pause};
use super::testbed::Testbed;
use crate::conditions::production;
use crate::kube::client::{ApiRequest, Client, JSON};
use crate::kube::config::{self, Target};
use crate::{interrupt, limits, proc};

/// The servers behind one API endpoint.
pub struct ApiServer {
    peer: Peer,
    /// The kube-apiservers, each with its flags and port; empty for Mainstay. They are declared
    /// first, so that they end before their store.
    fronts: Vec<(Server, Vec<String>, u16)>,
    /// The members of Mainstay, or of etcd.
    store: Fleet,
    /// The directories of killed kube-apiservers; the first holds the certificates of all.
    retained: Vec<ScratchDirectory>,
    kubeconfig: PathBuf,
    target: Target,
    endpoints: Vec<Endpoint>,
    ready_after: Duration,
}

impl ApiServer {
    /// Starts `peer` on fresh directories beneath `parent` and waits for `/readyz`.
    ///
    /// # Errors
    /// A process cannot be started or is not ready in time; includes the end of its log.
    pub fn start(peer: &Peer, parent: &Path, label: &str) -> Result<Self, String> {
        Self::start_on(&Testbed::plain(parent, 1), peer, label)
    }

    /// Starts a Mainstay for each member, or as many kube-apiservers on as many members of etcd, and
    /// imposes the conditions once all are ready.
    pub(crate) fn start_on(testbed: &Testbed, peer: &Peer, label: &str) -> Result<Self, String> {
        let started = Instant::now();
        let members = testbed.members;
        let (mut store, fronts, kubeconfig, ports) = match (peer.kind, &peer.store) {
            (PeerKind::Mainstay, _) => {
                let store = Fleet::launch(testbed, peer, label, members, true)?;
                let data = store.first_data().ok_or("no member runs")?;
                let ports = store.secure_ports().to_vec();
                (store, Vec::new(), data.join("admin.kubeconfig"), ports)
            }
            (PeerKind::KubeApiserver, Some(etcd)) => {
                let store = Fleet::start(testbed, etcd, &format!("{label}-etcd"), members)?;
                let (fronts, kubeconfig) = start_kube_apiservers(testbed, peer, label, &store)?;
                let ports = fronts.iter().map(|(.., port)| *port).collect();
                (store, fronts, kubeconfig, ports)
            }
            _ => return Err(format!("{} serves no Kubernetes API", peer.name)),
        };
        let endpoint = |port| Endpoint::parse(&format!("127.0.0.1:{port}"));
        let endpoints: Vec<_> = ports.into_iter().map(endpoint).collect::<Result<_, _>>()?;
        let processes = processes(&store, &fronts);
        let target = wait_ready(&kubeconfig, &endpoints, &processes, started).map_err(|error| {
            let log = fronts.first().map_or_else(|| store.log_end(), |(front, ..)| front.log_end());
            format!("{}: {error}; the end of its log:\n{log}", peer.name)
        })?;
        let peer = peer.clone();
        let ready_after = started.elapsed();
        if let Some(webhook) = &testbed.webhook {
            let installed = production::install(webhook, &target, &endpoints);
            installed.map_err(|error| format!("{}: --production: {error}", peer.name))?;
        }
        store.impose_conditions(&peer.name)?;
        fronts.iter().for_each(|(front, ..)| testbed.observe(&peer.name, &[front.process()]));
        let retained = Vec::new();
        Ok(Self { peer, fronts, store, retained, kubeconfig, target, endpoints, ready_after })
    }

    /// Stops a Mainstay with `signal` and restarts it on its directory.
    ///
    /// # Errors
    /// As [`ApiServer::start`].
    pub fn restart(mut self, peer: &Peer, signal: i32) -> Result<Self, String> {
        assert_eq!(peer.kind, PeerKind::Mainstay);
        self.respawn(signal)?;
        let started = Instant::now();
        self.target = wait_ready(&self.kubeconfig, &self.endpoints, &self.processes(), started)
            .map_err(|error| {
                format!("{}: {error}; the end of its log:\n{}", peer.name, self.log_end())
            })?;
        self.ready_after = self.store.first_age();
        Ok(self)
    }

    /// Stops the first API server with `signal` and starts it again, without waiting for it.
    pub(crate) fn respawn(&mut self, signal: i32) -> Result<(), String> {
        if self.fronts.is_empty() {
            return self.store.respawn(0, signal);
        }
        let (front, flags, port) = self.fronts.remove(0);
        let directory = front.end(signal).ok_or("its directory is gone")?;
        self.fronts.insert(0, (Server::spawn(&self.peer, &flags, port, directory)?, flags, port));
        Ok(())
    }

    /// Kills the Raft leader, with its kube-apiserver.
    pub(crate) fn kill_leader(&mut self) -> Result<(), String> {
        let leader = self.store.leader()?;
        self.store.kill(leader);
        if leader < self.fronts.len() {
            self.retained.extend(self.fronts.remove(leader).0.end(libc::SIGKILL));
        }
        Ok(())
    }

    /// The members of Mainstay or etcd, in the order of [`ApiServer::endpoints`].
    pub(crate) fn store(&self) -> &Fleet {
        &self.store
    }

    /// The address of each API server.
    pub(crate) fn endpoints(&self) -> &[Endpoint] {
        &self.endpoints
    }

    /// Checks that a GET of `path` succeeds.
    ///
    /// # Errors
    /// The request's error.
    pub fn check(&self, path: &str) -> Result<(), String> {
        probe(&event_loop()?, &self.target, path)
    }

    /// Its address and the administrator's credentials.
    #[must_use]
    pub fn target(&self) -> &Target {
        &self.target
    }

    /// All its processes.
    #[must_use]
    pub fn processes(&self) -> Vec<u32> {
        processes(&self.store, &self.fronts)
    }

    /// From the first start to being ready.
    #[must_use]
    pub fn ready_after(&self) -> Duration {
        self.ready_after
    }

    /// The last lines that its processes logged.
    #[must_use]
    pub(crate) fn log_end(&self) -> String {
        let fronts = self.fronts.iter().map(|(front, ..)| front.log_end());
        [self.store.log_end()].into_iter().chain(fronts).collect::<Vec<_>>().join("\n")
    }

    pub fn logs(&self) -> Logs {
        let fronts = self.fronts.iter().enumerate();
        let fronts = fronts.map(|(number, (front, ..))| (format!("api{number}"), front.log()));
        fronts.chain(self.store.logs()).collect()
    }

    /// Stops all processes, the API server first.
    pub(crate) fn stop(self) {
        self.fronts.into_iter().for_each(|(front, ..)| front.stop());
        self.store.stop();
    }
}

type Fronts = Vec<(Server, Vec<String>, u16)>;

fn processes(store: &Fleet, fronts: &Fronts) -> Vec<u32> {
    store.processes().into_iter().chain(fronts.iter().map(|(front, ..)| front.process())).collect()
}

/// Starts one per member of `store`, all with the certificates in the first one's directory.
/// Returns them and the administrator's kubeconfig.
fn start_kube_apiservers(
    testbed: &Testbed,
    peer: &Peer,
    label: &str,
    store: &Fleet,
) -> Result<(Fronts, PathBuf), String> {
    let members = (0..store.size()).filter_map(|member| store.server(member));
    let mut fronts = Vec::new();
    let mut identities = PathBuf::new();
    for (member, etcd) in members.enumerate() {
        let directory = testbed.directory(&format!("{label}-api{member}"))?;
        let [port, _] = free_ports()?;
        if member == 0 {
            directory.path().clone_into(&mut identities);
            write_identities(&identities, port)?;
        }
        // Only its own member, as with kubeadm: it would reach the others without their delay.
        let etcd = format!("http://{}", etcd.endpoint().authority());
        let mut flags = kube_apiserver_flags(peer, &identities, &etcd, port);
        testbed.configure_api_server(directory.path(), &mut flags)?;
        fronts.push((Server::spawn(peer, &flags, port, directory)?, flags, port));
    }
    Ok((fronts, identities.join("kubeconfig")))
}

fn kube_apiserver_flags(peer: &Peer, identities: &Path, etcd: &str, port: u16) -> Vec<String> {
    let file = |flag: &str, name: &str| format!("--{flag}={}", identities.join(name).display());
    let mut flags = vec![
        format!("--etcd-servers={etcd}"),
        format!("--secure-port={port}"),
        "--bind-address=127.0.0.1".to_owned(),
        // Without an address it needs a default route, and Endpoints may not name a loopback address.
        "--advertise-address=127.0.0.1".to_owned(),
        "--endpoint-reconciler-type=none".to_owned(),
        "--authorization-mode=Node,RBAC".to_owned(),
        // The default of kubeadm and of Mainstay.
        "--enable-admission-plugins=NodeRestriction".to_owned(),
        "--service-cluster-ip-range=10.0.0.0/16".to_owned(),
        "--service-account-issuer=https://kubernetes.default.svc.cluster.local".to_owned(),
        file("tls-cert-file", "server.crt"),
        file("tls-private-key-file", "server.key"),
        file("client-ca-file", "pki/ca.crt"),
        file("service-account-key-file", "server.crt"),
        file("service-account-signing-key-file", "server.key"),
    ];
    flags.extend(peer.arguments.iter().cloned());
    flags
}

/// Writes a CA, a server certificate, and an administrator's certificate with a kubeconfig.
fn write_identities(directory: &Path, port: u16) -> Result<(), String> {
    let failed = |error: rcgen::Error| format!("cannot make certificates: {error}");
    let write = |name: &str, text: &str| {
        std::fs::write(directory.join(name), text)
            .map_err(|error| format!("cannot write {name}: {error}"))
    };
    let mut parameters = CertificateParams::new(Vec::new()).map_err(failed)?;
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority_key = crate::load::tls::new_key().map_err(failed)?;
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
        let key = crate::load::tls::new_key().map_err(failed)?;
        let certificate = request.signed_by(&key, &issuer).map_err(failed)?;
        write(&format!("{name}.crt"), &certificate.pem())?;
        write(&format!("{name}.key"), &key.serialize_pem())?;
    }
    write("kubeconfig", &config::kubeconfig(&format!("127.0.0.1:{port}"), "pki/ca.crt", "admin"))
}

/// Waits for `/readyz` of all members.
fn wait_ready(
    kubeconfig: &Path,
    members: &[Endpoint],
    processes: &[u32],
    started: Instant,
) -> Result<Target, String> {
    let runtime = event_loop()?;
    let mut last_error = String::from("no response yet");
    let mut known = None;
    while started.elapsed() < limits::SERVER_READY_TIMEOUT {
        if interrupt::requested() {
            return Err("stopped while waiting for it".to_owned());
        }
        proc::check_running(processes)?;
        let target = read_if_changed(kubeconfig, &mut known);
        let all_ready = |target: &Target| {
            (0..members.len())
                .try_for_each(|member| probe(&runtime, &target.member(members, member), "/readyz"))
        };
        match target.and_then(|target| all_ready(target).map(|()| target)) {
            Ok(target) => return Ok(target.clone()),
            Err(error) => last_error = error,
        }
        std::thread::sleep(probe_pause(started.elapsed()));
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
        _ => config::read(kubeconfig, None)?,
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
