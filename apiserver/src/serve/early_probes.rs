//! Responds to probes on the Kubernetes port while a starting member has to wait long for its cluster.
//!
//! The Kubernetes API is built from the cluster's data, so it does not exist yet. During an ordinary start
//! the port stays closed, which sends clients and load balancers elsewhere soonest.

use std::rc::Rc;
use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::{join, ready};
use http::header::CONTENT_TYPE;
use http::{HeaderValue, Request, Response, StatusCode};
use mainstay_net::listen_url::ListenAddress;
use mainstay_net::serving::{self, Service, Serving, State};
use mainstay_net::{BoxedBody, RequestBody, Server, listener};
use mainstay_runtime::signal::Shutdown;

use super::kubernetes::KubePort;
use super::ports::Endpoint;

/// Returns when the member serves clients or stops, and the port is closed again.
pub(super) async fn serve(port: &KubePort, serving: &Arc<Serving>) {
    let is_waiting = |state| matches!(state, State::Behind | State::WaitingForQuorum);
    if !is_waiting(serving.until(|state| is_waiting(state) || state.serves(Service::Clients)).await)
    {
        return;
    }
    // The API reports a port that cannot be opened.
    let Ok(listener) = Endpoint::new(ListenAddress::Tcp(port.address), 0).listen() else { return };
    let closing = Shutdown::default();
    let member = serving.clone();
    let responding = listener::serve_boxed(
        Server::new(closing.clone(), port.http.bounds),
        listener,
        port.limiter.clone(),
        Some(port.tls.clone()),
        Rc::new(move |request, _| ready(respond(&request, &member)).boxed_local()),
    );
    join(responding, serving.wait_for(Service::Clients).map(|_| closing.request())).await;
}

/// Nobody is authenticated here, so the text has only the state.
fn respond(request: &Request<RequestBody>, serving: &Serving) -> Response<BoxedBody> {
    let (status, text) = match request.uri().path().split('/').nth(1) {
        Some("livez") => (StatusCode::OK, "ok".to_owned()),
        _ => (StatusCode::SERVICE_UNAVAILABLE, format!("{}\n", serving.state().description())),
    };
    let mut response = Response::new(BoxedBody::full(text));
    *response.status_mut() = status;
    let plain = HeaderValue::from_static("text/plain; charset=utf-8");
    response.headers_mut().insert(CONTENT_TYPE, plain);
    serving::redirect(&mut response, request.version());
    response
}
