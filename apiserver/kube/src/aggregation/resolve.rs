//! Resolves an `APIService`'s Service to a socket address.

use std::net::SocketAddr;

use mainstay_engine::runtime::net::look_up;

use crate::webhook::{Network, ServiceAddress};

/// The address to connect to for a Service port.
///
/// # Errors
/// The port cannot be resolved; the text is kube-apiserver's.
pub(super) async fn address(
    network: &dyn Network,
    namespace: &str,
    name: &str,
    port: u16,
) -> Result<SocketAddr, String> {
    match network.resolve(namespace, name, port).await? {
        ServiceAddress::Address(address) => Ok(address),
        ServiceAddress::Host(authority) => {
            let host = authority.rsplit_once(':').map_or("", |(host, _)| host);
            let found = look_up(host, port).await.ok().and_then(|found| found.first().copied());
            found.ok_or_else(|| format!("lookup {host}: no such host"))
        }
    }
}
