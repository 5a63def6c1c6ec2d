//! Computes the Available condition of `APIService` objects, with kube-apiserver's reasons and
//! messages.

use std::time::Duration;

use bytes::Bytes;
use http::Request;
use mainstay_kube_base::remotes::request::route;
use mainstay_kube_base::services::{self, port_name};
use mainstay_machinery::object;
use mainstay_net::client::{Bounds, Failure};
use mainstay_net::metrics::{Counter, REGISTRY};
use mainstay_resources::kinds::apiregistration::api_service::LOCAL_MESSAGE;

use super::Remote;
use super::objects::Condition;
use crate::server::Kube;

/// A healthy server responds quickly.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Attempts before a server counts as unavailable, because one of its endpoints may be restarting.
const TRIES: usize = 3;

/// The user and group that this server identifies as.
const IDENTITY: (&str, &str) = ("system:kube-aggregator", "system:masters");

static OUTAGES: Counter<2> = Counter::new(
    &REGISTRY,
    "aggregator_unavailable_apiservice_total",
    "Times that an aggregated API server became unavailable.",
    &["name", "reason"],
);

/// The condition of a locally served API.
pub(super) fn local() -> Condition {
    Condition { is_available: true, reason: "Local", message: LOCAL_MESSAGE.to_owned() }
}

fn unavailable(reason: &'static str, message: String) -> Condition {
    Condition { is_available: false, reason, message }
}

/// Checks the Service, its endpoints and the server's discovery document.
pub(super) async fn check(kube: &Kube, remote: &Remote) -> Condition {
    match find_problem(kube, remote).await {
        Some(problem) => {
            if remote.is_available {
                OUTAGES.add([&remote.name, problem.reason], 1);
            }
            problem
        }
        None => Condition {
            is_available: true,
            reason: "Passed",
            message: "all checks passed".to_owned(),
        },
    }
}

async fn find_problem(kube: &Kube, remote: &Remote) -> Option<Condition> {
    let namespace = &remote.namespace;
    let name = &remote.service;
    let service_text = format!("service/{name} in \"{namespace}\"");
    let service = match services::service(&*kube.reader, namespace, name).await {
        Ok(Some(service)) => service,
        Ok(None) => {
            return Some(unavailable("ServiceNotFound", format!("{service_text} is not present")));
        }
        Err(error) => {
            let message = format!("{service_text} cannot be checked due to: {error}");
            return Some(unavailable("ServiceAccessError", message));
        }
    };
    if object::text_at(&service, &["spec", "type"]) == "ClusterIP" {
        let Some(port_name) = port_name(&service, remote.port) else {
            let message = format!("{service_text} is not listening on port {}", remote.port);
            return Some(unavailable("ServicePortError", message));
        };
        let slices = match services::slices(&*kube.reader, namespace, name).await {
            Ok(slices) => slices,
            Err(error) => {
                let message = format!("{service_text} cannot be checked due to: {error}");
                return Some(unavailable("EndpointsAccessError", message));
            }
        };
        if slices.is_empty() {
            let message = format!("cannot find endpointslices for {service_text}");
            return Some(unavailable("EndpointsNotFound", message));
        }
        if services::endpoints(&slices, port_name).is_empty() {
            let message = format!(
                "endpointslices for {service_text} have no addresses with port name \"{port_name}\""
            );
            return Some(unavailable("MissingEndpoints", message));
        }
    }
    let mut problem = None;
    for _ in 0..TRIES {
        match probe(kube, remote).await {
            Ok(()) => return None,
            Err(reason) => problem = Some(unavailable("FailedDiscoveryCheck", reason)),
        }
    }
    problem
}

/// Requests the discovery document that every API server must serve.
async fn probe(kube: &Kube, remote: &Remote) -> Result<(), String> {
    let reader = &*kube.reader;
    let (address, route) = route(reader, remote).await?;
    let url = format!("https://{address}/apis/{}/{}", remote.group, remote.version);
    let request = request(&url)?;
    let bounds = Bounds { timeout: TIMEOUT, ..Bounds::default() };
    let response = reader.http.cluster.fetch(request, &route, bounds).await.map_err(|error| {
        let more = match error.failure {
            Failure::Deadline => " (Client.Timeout exceeded while awaiting headers)",
            _ => "",
        };
        format!("failing or missing response from {url}: {error}{more}")
    })?;
    match response.status().as_u16() {
        200..=299 => Ok(()),
        code => {
            Err(format!("failing or missing response from {url}: bad status from {url}: {code}"))
        }
    }
}

/// A request under this server's own identity.
pub(super) fn request(url: &str) -> Result<Request<Bytes>, String> {
    Request::get(url)
        .header("x-remote-user", IDENTITY.0)
        .header("x-remote-group", IDENTITY.1)
        .body(Bytes::new())
        .map_err(|error| format!("{url}: {error}"))
}
