//! OpenTelemetry tracing of the etcd API.

use std::rc::Rc;
use std::sync::Arc;

use http::{Request, Response};
use mainstay_etcd::EtcdServer;
use mainstay_net::trace::{Span, Tracer};
use mainstay_net::{BoxedBody, ConnectionInfo, RequestBody};

/// Serves a gRPC call of the etcd API in a span, which ends with the response's body.
pub(super) async fn etcd_call(
    tracer: Arc<Tracer>,
    etcd: Rc<EtcdServer>,
    request: Request<RequestBody>,
    connection: Rc<ConnectionInfo>,
) -> Response<BoxedBody> {
    let span = Span::grpc_server(&tracer, request.uri().path(), request.headers());
    span.clone().enter();
    let response = etcd.handle(Box::new(request), connection).await;
    if !span.is_sampled() {
        return response;
    }
    span.set_grpc_response(response.headers());
    response.map(|body| body.with_guard(span))
}
