//! The addresses of all listeners, and the listeners of the etcd API.

use std::sync::{Arc, Mutex, PoisonError, Weak};

use http::{Request, Response, StatusCode};
use mainstay_etcd::access::AccessPolicy;
use mainstay_flags::config::{Certificates, EtcdApi, EtcdListener, Kubernetes, Serves};
use mainstay_net::grpc::{self, Code, Status};
use mainstay_net::listen_url::{ListenAddress, ListenUrl};
use mainstay_net::listener::{ConnectionLimiter, PortError};
use mainstay_net::tls::Reloading;
use mainstay_net::{Bounds, BoxedBody, RequestBody};
use mainstay_runtime::net::{self, Listener, UnixSocket};

use super::ServeError;

/// One etcd API listener.
#[derive(Clone)]
pub(super) struct EtcdPort {
    pub(super) url: ListenUrl,
    pub(super) endpoint: Arc<Endpoint>,
    pub(super) limiter: Arc<ConnectionLimiter>,
    pub(super) tls: Option<Arc<Reloading>>,
    pub(super) serves: Serves,
    pub(super) access: Arc<AccessPolicy>,
    pub(super) bounds: Bounds,
}

/// An address that all cores listen on.
pub(super) struct Endpoint {
    address: ListenAddress,
    unix_mode: u32,
    /// The first core creates the Unix socket, and the last one removes it.
    unix: Mutex<Weak<UnixSocket>>,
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

/// The error response for a request that a listener does not serve.
pub(super) fn refuse(
    serves: Serves,
    request: &Request<RequestBody>,
) -> Option<Response<BoxedBody>> {
    match serves {
        Serves::Everything | Serves::Monitoring => None,
        _ if grpc::is_grpc(request.headers()) == (serves == Serves::Grpc) => None,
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

/// Applies [`check_free`] to the Kubernetes API, whose port the kubeconfig names.
pub(super) fn reserve_kubernetes(
    config: &mut Kubernetes,
    certificates: &mut Certificates,
    reserved: &mut net::ReservedPorts,
) -> Result<(), PortError> {
    let listener = &mut config.listener;
    let free = reserved.check_free(listener.address);
    listener.address =
        free.map_err(|error| PortError::new(ListenAddress::Tcp(listener.address), error))?;
    if let Some(request) = certificates.generated.as_mut().filter(|_| config.trust.generates_ca) {
        request.server_url = Some(listener.local_url());
    }
    Ok(())
}

/// The etcd API listeners whose URLs are `wanted`.
pub(super) fn etcd(
    config: &EtcdApi,
    wanted: impl Fn(&ListenUrl) -> bool,
) -> Result<Vec<EtcdPort>, ServeError> {
    let listeners =
        Vec::from_iter(config.listeners.iter().filter(|listener| wanted(&listener.url)));
    let tls = config.tls.as_ref().filter(|_| listeners.iter().any(|listener| listener.url.tls));
    let tls = tls
        .map(|tls| Reloading::new("etcd API", tls.files.clone(), tls.rules.clone()))
        .transpose()?;
    let port = |EtcdListener { url, serves, admits, bounds }| EtcdPort {
        endpoint: Endpoint::new(url.address.clone(), config.unix_socket_mode),
        limiter: ConnectionLimiter::new(config.max_connections),
        tls: tls.clone().filter(|_| url.tls),
        serves,
        access: Arc::new(AccessPolicy { admits, address: url.tcp(), ..config.access.clone() }),
        bounds,
        url,
    };
    Ok(listeners.into_iter().cloned().map(port).collect())
}
