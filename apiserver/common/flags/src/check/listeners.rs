//! Who gets in at the listeners for etcd clients and for peers, which bypass Kubernetes'
//! authentication and authorization.
//!
//! * The listener that `serve` opens by itself requires a certificate. Its CA is the server's own,
//!   since the cluster's would admit every kubelet.
//! * A loopback listener that requires none admits only the [`LocalUsers`].
//! * The exception is a client URL that is given to a server without Kubernetes. It is as open as etcd's,
//!   unless a flag asks for client certificates.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use mainstay_etcd::access::{AccessPolicy, Admits, host_of};
use mainstay_net::listen_url::ListenUrl;
use mainstay_net::local_user::{LocalUsers, is_loopback};
use mainstay_net::tls::{Files, Reloading, Rules};
use mainstay_net::{host, peers};
use mainstay_pki::{self as pki, members};

use super::{Checked, Findings, certificates};
use crate::certificates::parse_name;
use crate::client_access::RequireCertificate;
use crate::config::{ClientFiles, Cluster, EtcdApi, EtcdAuth, EtcdListener, EtcdTls, Serves};
use crate::{ServeFlags, StoreFlags};

/// The flags that choose the serving certificate, and those that ask for the clients'.
const SERVING: [&str; 2] = ["cert-file", "auto-tls"];
const VERIFYING: [&str; 5] = [
    "client-cert-auth",
    "trusted-ca-file",
    "client-crl-file",
    "client-cert-allowed-cn",
    "client-cert-allowed-hostname",
];

/// The same for peers.
const PEER_SERVING: [&str; 4] = [
    "peer-cert-file",
    "peer-auto-tls",
    "peer-client-cert-file",
    "peer-skip-client-san-verification",
];
const PEER_VERIFYING: [&str; 5] = [
    "peer-client-cert-auth",
    "peer-trusted-ca-file",
    "peer-crl-file",
    "peer-cert-allowed-cn",
    "peer-cert-allowed-hostname",
];

/// Who signs the certificates that the TLS listeners for clients require.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ClientAuthority<'a> {
    None,
    File(&'a Path),
    /// The one in `DATA_DIR/etcd-pki`.
    Own,
    Kubernetes,
}

pub(super) fn etcd_api(
    flags: &StoreFlags,
    serve: Option<&ServeFlags>,
    findings: &mut Findings,
) -> Checked<EtcdApi> {
    let own = &flags.etcd;
    let default =
        if serve.is_some() { RequireCertificate::Auto } else { RequireCertificate::Never };
    let requirement = own.access.require_etcd_certificate.unwrap_or(default);
    // With a token, the members have their URLs and certificates already.
    let closes_default = requirement != RequireCertificate::Never
        && !flags.given.has("listen-client-urls")
        && !flags.join.is_enabled();
    let authority = client_authority(flags, requirement, closes_default);
    let listeners = listeners(flags, serve.is_some(), closes_default, authority);
    check_clients(flags, &listeners, authority, findings);
    if !flags.given.has("listen-client-urls")
        && of_clients(&listeners).all(|listener| listener.url.tls)
        && let Some(url) = own.advertise_client_urls.iter().find(|url| url.starts_with("http://"))
    {
        findings.refuse(format!(
            "--advertise-client-urls has {url}, but the default listener is https://. Correct the \
             URL, or give --listen-client-urls"
        ));
    }
    if serve.is_some() || authority != ClientAuthority::None {
        warn_of_open_urls(&listeners, authority, findings);
    }
    if let Some(serve) = serve {
        warn_of_kubernetes_authorities(serve, findings);
    }
    let has_tls = listeners.iter().any(|listener| listener.url.tls);
    let auth = EtcdAuth {
        token: own.auth_token.clone(),
        token_ttl: Duration::from_secs(own.auth_token_ttl),
        bcrypt_cost: own.bcrypt_cost,
        has_certificates: authority != ClientAuthority::None,
    };
    findings.take(auth.options(false));
    Some(EtcdApi {
        listeners,
        advertised_urls: own.advertise_client_urls.clone(),
        tls: has_tls.then(|| tls(flags, authority, findings)),
        access: access_policy(flags),
        unix_socket_mode: own.unix_socket_mode,
        max_connections: flags.bounds.max_connections,
        progress_interval: own.watch_progress_notify_interval,
        transaction_operations: own.max_txn_ops,
        request_bytes: flags.bounds.max_request_bytes,
        auth,
        tracer: findings.take(flags.tracing.tracer())?,
    })
}

fn client_authority(
    flags: &StoreFlags,
    requirement: RequireCertificate,
    closes_default: bool,
) -> ClientAuthority<'_> {
    let mut clients =
        flags.etcd.listen_client_urls.iter().chain(&flags.etcd.listen_client_http_urls);
    let closes_given = match requirement {
        RequireCertificate::Never => false,
        RequireCertificate::Auto => flags.given.any_of(&SERVING).is_none(),
        RequireCertificate::Always => true,
    };
    match &flags.tls.trusted_ca_file {
        Some(file) => ClientAuthority::File(file),
        None if closes_default => ClientAuthority::Own,
        None if flags.tls.asks_for_certificates() => ClientAuthority::Kubernetes,
        None if closes_given && clients.any(|url| url.tls) => ClientAuthority::Own,
        None => ClientAuthority::None,
    }
}

fn listeners(
    flags: &StoreFlags,
    serves_kubernetes: bool,
    closes_default: bool,
    authority: ClientAuthority<'_>,
) -> Vec<EtcdListener> {
    let own = &flags.etcd;
    let may_be_open = !serves_kubernetes && flags.given.any_of(&VERIFYING).is_none();
    let listener = |url: ListenUrl, serves, flag| {
        let is_as_open_as_etcd = may_be_open && flags.given.has(flag);
        let admits = match authority {
            _ if serves == Serves::Monitoring => Admits::Everyone,
            ClientAuthority::Kubernetes if url.tls => Admits::KubernetesAdministrators,
            ClientAuthority::File(_) | ClientAuthority::Own if url.tls => Admits::Everyone,
            _ if url.tcp().is_some_and(is_loopback) && !is_as_open_as_etcd => {
                Admits::LocalUsers(local_users(flags))
            }
            _ => Admits::Everyone,
        };
        let bounds = if url.tls && serves != Serves::Grpc {
            flags.bounds.of_shared_etcd(&flags.given)
        } else {
            flags.bounds.of_etcd()
        };
        EtcdListener { url, serves, admits, bounds }
    };
    let all =
        if own.listen_client_http_urls.is_empty() { Serves::Everything } else { Serves::Grpc };
    let clients = own.listen_client_urls.iter().cloned().map(|url| {
        listener(ListenUrl { tls: url.tls || closes_default, ..url }, all, "listen-client-urls")
    });
    let http = own.listen_client_http_urls.iter().cloned();
    let http = http.map(|url| listener(url, Serves::Http, "listen-client-http-urls"));
    let monitoring = own.listen_metrics_urls.iter().cloned();
    let monitoring = monitoring.map(|url| listener(url, Serves::Monitoring, "listen-metrics-urls"));
    clients.chain(http).chain(monitoring).collect()
}

fn of_clients(listeners: &[EtcdListener]) -> impl Iterator<Item = &EtcdListener> {
    listeners.iter().filter(|listener| listener.serves != Serves::Monitoring)
}

/// Refuses the protections that some listener would lack.
fn check_clients(
    flags: &StoreFlags,
    listeners: &[EtcdListener],
    authority: ClientAuthority<'_>,
    findings: &mut Findings,
) {
    let urls = || of_clients(listeners).map(|listener| &listener.url);
    let has_tls = urls().any(|url| url.tls);
    let plain = || urls().filter(|url| !url.tls && url.tcp().is_some());
    if let Some(flag) = flags.given.any_of(&VERIFYING) {
        if !has_tls {
            findings.refuse(format!(
                "--{flag} needs an https:// or unixs:// URL in --listen-client-urls. Give one, or \
                 remove --{flag}"
            ));
        } else if let Some(url) = plain().find(|url| is_on_network(url)) {
            findings.refuse(format!(
                "--{flag} does not protect {url}, where anyone could read and write everything. Make \
                 it https://, or move it to loopback"
            ));
        }
    } else if let Some(flag) = flags.given.any_of(&SERVING)
        && !listeners.iter().any(|listener| listener.url.tls)
    {
        findings.refuse(format!(
            "--{flag} needs an https:// or unixs:// URL in --listen-client-urls. Give one, or remove \
             --{flag}"
        ));
    }
    match (flags.etcd.access.require_etcd_certificate, plain().next()) {
        (Some(RequireCertificate::Always), Some(url)) => findings.refuse(format!(
            "--require-etcd-certificate=always cannot apply to {url}. Make it https://, or remove the flag"
        )),
        (Some(RequireCertificate::Never), _) if has_tls && authority != ClientAuthority::None => {
            findings.refuse("--require-etcd-certificate=never contradicts the other flags, which ask for client certificates; remove it");
        }
        _ => {}
    }
    // The kernel would share the connections out between the two.
    for [one, other] in listeners.iter().flat_map(|one| listeners.iter().map(move |it| [one, it])) {
        let differ = (one.url.tls, one.serves) != (other.url.tls, other.serves);
        let shared = one.url.tcp().filter(|it| it.port() != 0 && Some(*it) == other.url.tcp());
        if let Some(address) = shared.filter(|_| differ) {
            findings.refuse(format!(
                "two kinds of listener have {address}. Give each a port of its own"
            ));
        }
    }
    if flags.given.has("unix-socket-mode") && listeners.iter().all(|it| it.url.tcp().is_some()) {
        findings.refuse(
            "--unix-socket-mode needs a unix:// or unixs:// URL. Give one, or remove the flag",
        );
    }
}

/// Warns of what the operator has opened by name, since it gives more than they may expect.
fn warn_of_open_urls(
    listeners: &[EtcdListener],
    authority: ClientAuthority<'_>,
    findings: &mut Findings,
) {
    let is_open = |url: &&ListenUrl| !url.tls || authority == ClientAuthority::None;
    let urls = of_clients(listeners).map(|listener| &listener.url);
    for url in urls.filter(is_open).filter(|url| is_on_network(url)) {
        findings.warn(format!(
            "{url}: unless etcd authentication is enabled, anyone who reaches this URL can read and \
             write all data; use https:// with --client-cert-auth, or unix://"
        ));
    }
}

fn warn_of_kubernetes_authorities(flags: &ServeFlags, findings: &mut Findings) {
    let admits_users = |file: &&Path| certificates::is_trusted_for_users(file, flags);
    let store = &flags.store;
    if store.tls.trusted_ca_file.as_deref().filter(admits_users).is_some() {
        findings.warn(
            "--trusted-ca-file has a CA of Kubernetes' users: unless etcd authentication is enabled, \
             every user and kubelet with its certificate can read and write all Kubernetes objects \
             through the etcd API; give etcd a CA of its own",
        );
    }
    if store.cluster.peer_tls.peer_trusted_ca_file.as_deref().filter(admits_users).is_some() {
        findings.warn(
            "--peer-trusted-ca-file has a CA of Kubernetes' users: their certificates can give \
             access to all data through the peer URLs; give the members a CA of their own",
        );
    }
}

fn tls(flags: &StoreFlags, authority: ClientAuthority<'_>, findings: &mut Findings) -> EtcdTls {
    let own = members::directory(&flags.data_dir);
    let generated = pki::Files::of(&flags.data_dir);
    let given = flags.tls.cert_file.clone().zip(flags.tls.key_file.clone());
    let needs_cluster_keys = authority == ClientAuthority::Kubernetes
        || (given.is_none() && authority != ClientAuthority::Own);
    let (certificate, key) = given.unwrap_or_else(|| match authority {
        ClientAuthority::Own => (own.join("server.crt"), own.join("server.key")),
        _ => (generated.server_certificate, generated.server_key),
    });
    let client_authority = match authority {
        ClientAuthority::None => None,
        ClientAuthority::File(file) => Some(file.to_owned()),
        ClientAuthority::Own => Some(own.join("ca.crt")),
        ClientAuthority::Kubernetes => Some(generated.authority.clone()),
    };
    // Each generated directory has a CA, and an administrator's certificate of it.
    let beside = |file: &Path, in_own: &str, in_pki: &str| -> Option<PathBuf> {
        let directory = file.parent()?;
        let name = if directory == own { in_own } else { in_pki };
        (directory == own || Some(directory) == generated.authority.parent())
            .then(|| directory.join(name))
    };
    let client_files = ClientFiles {
        authority: beside(&certificate, "ca.crt", "ca.crt"),
        certificate: client_authority
            .as_deref()
            .and_then(|it| beside(it, "client.crt", "admin.crt")),
    };
    let rules = Rules {
        policy: flags.tls.policy(),
        client_required: client_authority.is_some(),
        allowed: flags.tls.allowed_names(),
        without_http2: false,
    };
    let files = Files {
        certificate,
        key,
        client_authorities: client_authority.into_iter().collect(),
        revoked: flags.tls.client_crl_file.clone(),
        named: Vec::new(),
    };
    if flags.given.has("cert-file") {
        let has_all = authority == ClientAuthority::None || flags.given.has("trusted-ca-file");
        let pair = Files {
            certificate: files.certificate.clone(),
            key: files.key.clone(),
            ..Files::default()
        };
        let (files, rules) =
            if has_all { (files.clone(), rules.clone()) } else { (pair, Rules::default()) };
        findings.rehearse(|| Reloading::new("etcd API", files, rules));
    }
    let own_names = (authority == ClientAuthority::Own).then(|| names(flags));
    EtcdTls { files, rules, needs_cluster_keys, own_names, client_files }
}

fn access_policy(flags: &StoreFlags) -> AccessPolicy {
    let own = &flags.etcd.access;
    // As in etcd, an empty list allows every host.
    let all_if_empty =
        |hosts: Vec<String>| if hosts.concat().is_empty() { vec!["*".to_owned()] } else { hosts };
    AccessPolicy {
        host_whitelist: own.host_whitelist.clone().map(all_if_empty),
        cors: own.cors.clone(),
        own_names: advertised_hosts(flags).chain(host::name()).collect(),
        without_gateway: !own.enable_grpc_gateway,
        serves_profiles: flags.etcd.enable_pprof,
        ..AccessPolicy::default()
    }
}

fn advertised_hosts(flags: &StoreFlags) -> impl Iterator<Item = String> {
    let authorities =
        flags.etcd.advertise_client_urls.iter().filter_map(|url| url.split('/').nth(2));
    authorities.map(|authority| host_of(authority).to_owned())
}

/// The names by which etcd clients may reach this server, for a generated certificate.
pub(super) fn names(flags: &StoreFlags) -> Vec<String> {
    let own = &flags.etcd;
    let urls = own
        .listen_client_urls
        .iter()
        .chain(&own.listen_client_http_urls)
        .chain(&own.listen_metrics_urls);
    let mut addresses: Vec<IpAddr> = urls.filter_map(|url| Some(url.tcp()?.ip())).collect();
    if addresses.iter().any(IpAddr::is_unspecified) {
        addresses.extend(host::default_address(false));
    }
    let addresses = addresses.iter().filter(|ip| !ip.is_unspecified()).map(IpAddr::to_string);
    let names = host::name().into_iter().chain(advertised_hosts(flags)).chain(addresses);
    names.filter_map(|name| parse_name(&name).ok()).collect()
}

fn is_on_network(url: &ListenUrl) -> bool {
    url.tcp().is_some_and(|address| !is_loopback(address))
}

pub(super) fn local_users(flags: &StoreFlags) -> LocalUsers {
    LocalUsers::new(&flags.etcd.access.allow_local_users)
}

/// Refuses `--allow-local-users` if no listener would ask for it.
pub(super) fn check_local_users(
    flags: &StoreFlags,
    etcd: Option<&EtcdApi>,
    cluster: &Cluster,
    findings: &mut Findings,
) {
    let mut listeners = etcd.iter().flat_map(|etcd| &etcd.listeners);
    let is_for_clients = listeners.any(|it| matches!(it.admits, Admits::LocalUsers(_)));
    let is_verified = |url: &ListenUrl| url.tls && cluster.tls.requires_certificate();
    let is_for_peers = cluster.is_enabled && !cluster.listeners.iter().all(is_verified);
    if flags.given.has("allow-local-users") && !is_for_clients && !is_for_peers {
        findings.refuse(
            "--allow-local-users applies only to loopback listeners without certificates, and not to \
             the URLs that are given to a store. Remove it; or, for `serve`, give an http:// URL on \
             loopback in --listen-client-urls",
        );
    }
}

/// Refuses the protections that some peer listener would lack.
pub(super) fn check_peers(flags: &StoreFlags, cluster: &Cluster, findings: &mut Findings) {
    let verifying = flags.given.any_of(&PEER_VERIFYING);
    let any = verifying.or(flags.given.any_of(&PEER_SERVING));
    if let Some(flag) = any.filter(|_| !cluster.listeners.iter().any(|url| url.tls)) {
        return findings.refuse(format!(
            "--{flag} needs an https:// URL in --listen-peer-urls. Give one, or remove --{flag}"
        ));
    }
    // With a token, the start issues the certificates.
    if !flags.join.is_enabled() {
        findings
            .rehearse(|| peers::network(&cluster.listeners, &cluster.tls, &cluster.local_users));
    }
    let is_open = |url: &&ListenUrl| !url.tls || !cluster.tls.requires_certificate();
    for url in cluster.listeners.iter().filter(is_open).filter(|url| is_on_network(url)) {
        match verifying {
            Some(flag) => findings.refuse(format!(
                "--{flag} does not protect {url}, where anyone could act as a member. Make it https://"
            )),
            None if url.tls && !cluster.tls.auto_tls => findings.refuse(format!(
                "--peer-cert-file needs --peer-trusted-ca-file, or anyone who reaches {url} could act \
                 as a member. Name the CA of the members' certificates"
            )),
            None => findings.warn(format!(
                "the peer URL {url} verifies no member: anyone who reaches it can read and change all \
                 data, including Secrets and the CA's key. Use https:// with --peer-cert-file, \
                 --peer-key-file and --peer-trusted-ca-file"
            )),
        }
    }
}
