//! The grpc.health.v1.Health service, which reports on the server as a whole.

use std::rc::Rc;

use bytes::Bytes;
use futures_util::stream;
use http::Response;
use mainstay_net::grpc::{Code, Status};
use mainstay_net::serving::{Service, State};
use mainstay_net::{BoxedBody, RequestBody, grpc};
use mainstay_proto::health::{HealthCheckRequest, HealthCheckResponse, ServingStatus};

use super::{Authorized, Caller, EtcdServer, limits};
use crate::metrics::CallGuard;

impl EtcdServer {
    /// `None` for an unknown service.
    fn serving_status(&self, service: &str) -> Option<ServingStatus> {
        if !service.is_empty() && !super::methods::is_service(service) {
            return None;
        }
        Some(if self.shutdown.is_requested() || !self.serving.serves(Service::Clients) {
            ServingStatus::NotServing
        } else {
            ServingStatus::Serving
        })
    }
}

pub(super) async fn check(
    server: Authorized,
    request: HealthCheckRequest,
) -> Result<HealthCheckResponse, Status> {
    match server.serving_status(&request.service) {
        Some(status) => Ok(HealthCheckResponse { status: status.into() }),
        None => Err(Status::new(Code::NotFound, "unknown service")),
    }
}

/// Streams the current status, and its changes until shutdown.
pub(super) async fn watch(
    server: Rc<EtcdServer>,
    caller: &Caller,
    body: RequestBody,
    call: CallGuard,
) -> Response<BoxedBody> {
    let service = match grpc::request::<_, HealthCheckRequest>(body, limits::MESSAGE_BYTES).await {
        Ok(request) => request.service,
        Err(status) => {
            call.end(status.code);
            return grpc::refuse(&status);
        }
    };
    let watch_state =
        HealthWatch { server: server.clone(), service, call, sent: None, is_over: false };
    let messages = stream::unfold(watch_state, async |mut watch_state| {
        let response = watch_state.next().await?;
        Some((Ok(response), watch_state))
    });
    server.stream(caller, messages).await
}

/// The state of a Watch call.
struct HealthWatch {
    server: Rc<EtcdServer>,
    service: String,
    call: CallGuard,
    sent: Option<ServingStatus>,
    is_over: bool,
}

impl HealthWatch {
    async fn next(&mut self) -> Option<Bytes> {
        if self.is_over {
            self.call.end(Code::Ok);
            return None;
        }
        let server = &self.server;
        let status =
            || server.serving_status(&self.service).unwrap_or(ServingStatus::ServiceUnknown);
        if let Some(sent) = self.sent {
            let changed = server.serving.until(|_| status() != sent);
            let state = server.shutdown.unless_requested(changed).await;
            self.is_over = state.is_none_or(State::is_final) || server.shutdown.is_requested();
        }
        let status = *self.sent.insert(status());
        Some(grpc::encode(&HealthCheckResponse { status: status.into() }))
    }
}
