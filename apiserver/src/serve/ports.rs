//! Listener configuration for both APIs: addresses, certificates and the services offered.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use http::{Request, Response, StatusCode};
use mainstay_engine::runtime::net::{self, Listener, UnixSocket};
use mainstay_etcd::access::{AccessPolicy, Exposure, host_of};
use mainstay_kube::KubeOptions;
use mainstay_kube::options::ApiOptions;
use mainstay_kube::server::DeploymentOptions;
use mainstay_net::grpc::{Code, Status};
use mainstay_net::listen_url::{ListenAddress, ListenUrl};
use mainstay_net::listener::{ConnectionLimiter, PortError};
use mainstay_net::pki::Pki;
use mainstay_net::tls::{Acceptor, Files, NamedFiles, Reloading, Rules};
use mainstay_net::{BoxedBody, RequestBody, grpc};

use super::ServeError;
use crate::cli::{NamedCertificate, ServeConfig, StoreConfig};

/// The Kubernetes API listener.
#[derive(Clone)]
pub(super) struct KubePort {
    pub(super) address: SocketAddr,
    pub(super) limiter: Arc<ConnectionLimiter>,
    pub(super) tls: Acceptor,
    pub(super) options: KubeOptions,
    pub(super) api: ApiOptions,
    pub(super) deployment: DeploymentOptions,
    pub(super) stop: super::requests::GracefulStop,
}

/// One etcd API listener.
#[derive(Clone)]
pub(super) struct EtcdPort {
    pub(super) url: ListenUrl,
    pub(super) endpoint: Arc<Endpoint>,
    pub(super) limiter: Arc<ConnectionLimiter>,
    pub(super) tls: Option<Arc<Reloading>>,
    pub(super) serves: Serves,
    pub(super) access: Arc<AccessPolicy>,
}

/// An address that all cores listen on.
pub(super) struct Endpoint {
    address: ListenAddress,
    unix_mode: u32,
    /// The first core creates the Unix socket, and the last one removes it.
    unix: Mutex<Weak<UnixSocket>>,
}

/// The services that a listener offers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Serves {
    Everything,
    /// HTTP is served on separate listeners.
    Grpc,
    Http,
    /// Only metrics and health.
    Monitoring,
}

impl Endpoint {
    pub(super) fn new(address: ListenAddress, unix_mode: u32) -> Arc<Endpoint> {
        Arc::new(Endpoint { address, unix_mode, unix: Mutex::default() })
    }

    /// Starts listening on the current core.
    pub(super) fn listen(&self) -> Result<Listener, PortError> {
        let listener = match &self.address {
            ListenAddress::Tcp(address) => Listener::tcp(*address),
            ListenAddress::Unix(path) => {
                let mut unix = self.unix.lock().unwrap_or_else(PoisonError::into_inner);
                let made = match unix.upgrade() {
                    Some(socket) => Ok(socket),
                    None => UnixSocket::bind(path, self.unix_mode).map(Arc::new),
                };
                made.and_then(|socket| {
                    *unix = Arc::downgrade(&socket);
                    Listener::unix(&socket)
                })
            }
        };
        listener
            .map(Listener::balanced)
            .map_err(|error| PortError::new(self.address.clone(), error))
    }
}

impl Serves {
    /// The error response for a request that this listener does not serve.
    pub(super) fn refuse(self, request: &Request<RequestBody>) -> Option<Response<BoxedBody>> {
        match self {
            Serves::Everything | Serves::Monitoring => None,
            _ if grpc::is_grpc(request.headers()) == (self == Serves::Grpc) => None,
            Serves::Grpc => {
                let text = "only gRPC is served here; HTTP is on --listen-client-http-urls\n";
                let mut response = Response::new(BoxedBody::full(text));
                *response.status_mut() = StatusCode::NOT_FOUND;
                Some(response)
            }
            Serves::Http => {
                let text = "only HTTP is served here; gRPC is on --listen-client-urls";
                Some(grpc::refuse(&Status::new(Code::Unimplemented, text)))
            }
        }
    }
}

/// Fails if the address is in use. Resolves port 0 to a free port.
pub(super) fn check_free(
    address: &ListenAddress,
    reserved: &mut net::ReservedPorts,
) -> Result<ListenAddress, PortError> {
    match address {
        ListenAddress::Tcp(address) => reserved.check_free(*address).map(ListenAddress::Tcp),
        ListenAddress::Unix(path) => net::check_path_free(path).map(|_| address.clone()),
    }
    .map_err(|error| PortError::new(address.clone(), error))
}

/// Applies `check_free` to each URL.
pub(super) fn reserve(
    urls: &[ListenUrl],
    reserved: &mut net::ReservedPorts,
) -> Result<Vec<ListenUrl>, PortError> {
    urls.iter()
        .map(|url| Ok(ListenUrl { address: check_free(&url.address, reserved)?, ..*url }))
        .collect()
}

/// The etcd API listeners whose URLs are `wanted`.
pub(super) fn etcd(
    flags: &StoreConfig,
    pki: Option<&Pki>,
    wanted: impl Fn(&ListenUrl) -> bool,
) -> Result<Vec<EtcdPort>, ServeError> {
    let clients = &flags.etcd.listen_client_urls;
    let http = &flags.etcd.listen_client_http_urls;
    let monitoring = &flags.etcd.listen_metrics_urls;
    let mut urls = clients.iter().chain(http).chain(monitoring);
    let tls = urls.any(|url| url.tls && wanted(url)).then(|| etcd_tls(flags, pki)).transpose()?;
    let port = |url: &ListenUrl, serves| EtcdPort {
        url: url.clone(),
        endpoint: Endpoint::new(url.address.clone(), flags.etcd.unix_socket_mode),
        limiter: ConnectionLimiter::new(flags.bounds.max_connections),
        tls: tls.clone().filter(|_| url.tls),
        serves,
        access: Arc::new(access_policy(flags, url)),
    };
    let all = if http.is_empty() { Serves::Everything } else { Serves::Grpc };
    let clients = clients.iter().map(|url| port(url, all));
    let http = http.iter().map(|url| port(url, Serves::Http));
    let monitoring = monitoring.iter().map(|url| port(url, Serves::Monitoring));
    Ok(clients.chain(http).chain(monitoring).filter(|port| wanted(&port.url)).collect())
}

/// Whether this is the listener that a server has without `--listen-client-urls`.
pub(super) fn is_default(flags: &StoreConfig, url: &ListenUrl) -> bool {
    !flags.etcd.access.given.listen_client_urls && flags.etcd.listen_client_urls.contains(url)
}

fn access_policy(flags: &StoreConfig, url: &ListenUrl) -> AccessPolicy {
    let given = &flags.etcd.access;
    let advertised =
        flags.etcd.advertise_client_urls.iter().filter_map(|url| url.split('/').nth(2));
    let mut policy = AccessPolicy::default();
    policy.falls_back_to_kubernetes_ca =
        url.tls && flags.tls.asks_for_certificates() && flags.tls.trusted_ca_file.is_none();
    policy.serves_profiles = flags.etcd.enable_pprof;
    policy.exposure = match url.tcp() {
        Some(address) if is_default(flags, url) => Exposure::Default(address),
        Some(address) if address.ip().is_loopback() => Exposure::Loopback,
        _ => Exposure::Network,
    };
    policy.own_names = advertised.map(|authority| host_of(authority).to_owned()).collect();
    policy.own_names.extend(mainstay_net::host::name());
    // As in etcd, an empty list allows every host.
    policy.host_whitelist =
        given.host_whitelist.clone().map(|hosts| match hosts.concat().is_empty() {
            true => vec!["*".to_owned()],
            false => hosts,
        });
    policy.cors.clone_from(&given.cors);
    policy.without_gateway = !given.enable_grpc_gateway;
    policy
}

fn etcd_tls(flags: &StoreConfig, pki: Option<&Pki>) -> Result<Arc<Reloading>, ServeError> {
    let tls = &flags.tls;
    let required = tls.asks_for_certificates();
    let own = pki.map(|pki| &pki.files);
    let files = Files {
        certificate: or(&tls.cert_file, own.map(|own| &own.server_certificate)),
        key: or(&tls.key_file, own.map(|own| &own.server_key)),
        client_authorities: required
            .then(|| or(&tls.trusted_ca_file, own.map(|own| &own.authority)))
            .into_iter()
            .collect(),
        revoked: tls.client_crl_file.clone(),
        named: Vec::new(),
    };
    let rules = Rules {
        policy: tls.policy(),
        client_required: required,
        allowed: tls.allowed_names(),
        without_http2: false,
    };
    Ok(Reloading::new("etcd API", files, rules)?)
}

/// TLS for the Kubernetes API. Client certificates are optional.
pub(super) fn kubernetes_tls(
    flags: &ServeConfig,
    pki: Option<&Pki>,
) -> Result<Acceptor, ServeError> {
    let proxy = &flags.authentication.front_proxy.requestheader_client_ca_file;
    let authorities = client_authorities(flags, pki).into_iter().chain(proxy.clone()).collect();
    let files = Files {
        named: flags.serving.tls_sni_cert_key.iter().map(named_files).collect(),
        ..kubernetes_files(flags, pki, authorities)
    };
    let rules = Rules {
        policy: flags.store.tls.policy(),
        without_http2: flags.serving.disable_http2_serving,
        ..Rules::default()
    };
    let curves = flags.certificates.tls_curve_preferences.clone();
    Ok(Acceptor::deferring(Reloading::with_curves("Kubernetes API", files, rules, curves)?))
}

fn named_files(one: &NamedCertificate) -> NamedFiles {
    let NamedCertificate { certificate, key, names } = one.clone();
    NamedFiles { certificate, key, names }
}

/// The Kubernetes API's serving certificate, with the given client CAs.
pub(super) fn kubernetes_files(
    flags: &ServeConfig,
    pki: Option<&Pki>,
    client_authorities: Vec<PathBuf>,
) -> Files {
    let own = pki.map(|pki| &pki.files);
    Files {
        certificate: or(&flags.serving.tls_cert_file, own.map(|own| &own.server_certificate)),
        key: or(&flags.serving.tls_private_key_file, own.map(|own| &own.server_key)),
        client_authorities,
        named: Vec::new(),
        revoked: None,
    }
}

/// The CA files that authenticate Kubernetes users.
pub(super) fn client_authorities(flags: &ServeConfig, pki: Option<&Pki>) -> Vec<PathBuf> {
    let generated = pki.map(|pki| pki.files.authority.clone());
    generated.into_iter().chain(flags.serving.client_ca_file.clone()).collect()
}

/// `credentials` ensures that one of the two is present.
fn or(given: &Option<PathBuf>, generated: Option<&PathBuf>) -> PathBuf {
    given.as_ref().or(generated).cloned().unwrap_or_default()
}
