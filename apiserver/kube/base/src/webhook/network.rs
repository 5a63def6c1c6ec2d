//! What a webhook's client needs from the server.

use std::net::SocketAddr;

use bytes::Bytes;
use http::{Request, Response};
use mainstay_net::client::{Bounds, Client, Route};

use crate::egress::Clients;
use crate::random::Random;
use crate::storage::LocalFuture;

/// Where a Service is reached.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServiceAddress {
    /// Its cluster IP, or one of its endpoints.
    Address(SocketAddr),
    /// An external name and port, to be resolved.
    Host(String),
}

/// Reaches the Services of the cluster.
pub trait Network {
    fn http(&self) -> &Clients;

    /// Sends a request with the client that `choose` returns.
    fn fetch(
        &self,
        choose: fn(&Clients) -> &Client,
        request: Request<Bytes>,
        route: Route,
        bounds: Bounds,
    ) -> LocalFuture<'_, Result<Response<Bytes>, String>>;

    /// For the UIDs of reviews.
    fn random(&self) -> &Random;

    /// The address of a Service port. The error is worded as by kube-apiserver.
    fn resolve<'a>(
        &'a self,
        namespace: &'a str,
        name: &'a str,
        port: u16,
    ) -> LocalFuture<'a, Result<ServiceAddress, String>>;
}
