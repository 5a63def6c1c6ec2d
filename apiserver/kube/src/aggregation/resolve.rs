//! Finds the server of an `APIService`.

use mainstay_net::client::Route;

use super::Remote;
use crate::webhook::{Network, ServiceAddress};

/// The server's host and port, and how to connect to it.
///
/// # Errors
/// The Service's port cannot be resolved; the text is kube-apiserver's.
pub(super) async fn route(
    network: &dyn Network,
    remote: &Remote,
) -> Result<(String, Route), String> {
    let (authority, address) =
        match network.resolve(&remote.namespace, &remote.service, remote.port).await? {
            ServiceAddress::Address(address) => (address.to_string(), Some(address)),
            ServiceAddress::Host(authority) => (authority, None),
        };
    Ok((authority, Route { address, tls: remote.tls.clone() }))
}
