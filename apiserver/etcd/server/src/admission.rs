//! Requests to a member that is not in its usual state: they wait, are refused, or get a warning.

use std::rc::Rc;

use http::header::HeaderName;
use http::{HeaderValue, Request, Response, StatusCode};
use mainstay_net::grpc::{self, Code, Status};
use mainstay_net::serving::{self, Service, State};
use mainstay_net::{BoxedBody, ConnectionInfo, RequestBody};

use super::{EtcdServer, endpoints, gateway};

/// The header of a response that may have old data.
const WARNING: HeaderName = HeaderName::from_static("mainstay-warning");

impl EtcdServer {
    pub(super) async fn admit(
        self: Rc<EtcdServer>,
        request: Box<Request<RequestBody>>,
        connection: Rc<ConnectionInfo>,
    ) -> Response<BoxedBody> {
        if is_probe(&request) {
            return self.dispatch(request, connection).await;
        }
        match self.serving.admit(Service::Clients).await {
            Ok(state) => {
                let mut response = self.dispatch(request, connection).await;
                if state == State::NoQuorum {
                    warn_of_old_data(&mut response);
                }
                response
            }
            Err(reason) => refusal(&request, unavailable(&reason)),
        }
    }
}

pub(super) fn unavailable(reason: &str) -> Status {
    Status::new(Code::Unavailable, format!("etcdserver: {reason}"))
}

pub(super) fn warn_of_old_data(response: &mut Response<BoxedBody>) {
    response.headers_mut().insert(WARNING, HeaderValue::from_static(State::NoQuorum.description()));
}

fn is_probe(request: &Request<RequestBody>) -> bool {
    let root = request.uri().path().split('/').nth(1).unwrap_or_default();
    if grpc::is_grpc(request.headers()) {
        root == "grpc.health.v1.Health"
    } else {
        matches!(root, "livez" | "readyz" | "health" | "version" | "metrics")
    }
}

fn refusal(request: &Request<RequestBody>, status: Status) -> Response<BoxedBody> {
    let mut response = if grpc::is_grpc(request.headers()) {
        grpc::refuse(&status)
    } else if gateway::is_path(request.uri().path()) {
        gateway::refuse(&status)
    } else {
        endpoints::plain_text(StatusCode::SERVICE_UNAVAILABLE, format!("{}\n", status.message))
    };
    serving::redirect(&mut response, request.version());
    response
}
