//! The gateway over WebSocket: each message is one JSON request, or one line of the response.

use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;

use bytes::Bytes;
use futures_channel::mpsc;
use futures_util::StreamExt as _;
use futures_util::future::select;
use http::header::{AUTHORIZATION, SEC_WEBSOCKET_PROTOCOL};
use http::{HeaderMap, HeaderValue, Method, Request, Response};
use http_body_util::BodyExt as _;
use mainstay_net::grpc::{Code, Status};
use mainstay_net::websocket::{self, MessageType};
use mainstay_net::{BoxedBody, RequestBody};

use super::routes::Route;
use crate::{Caller, EtcdServer, Kind, limits};

/// Browsers cannot set headers on a WebSocket, so they send `Bearer, TOKEN` as its subprotocols.
const BEARER: &str = "Bearer";

/// Copies a token from the subprotocols to the `Authorization` header.
pub(crate) fn adopt_token(headers: &mut HeaderMap) {
    let protocols =
        headers.get(SEC_WEBSOCKET_PROTOCOL).and_then(|value| str::from_utf8(value.as_bytes()).ok());
    let token = protocols.and_then(|all| all.strip_prefix(BEARER)?.strip_prefix(','));
    if let Some(token) =
        token.and_then(|token| HeaderValue::from_bytes(token.trim().as_bytes()).ok())
    {
        headers.insert(AUTHORIZATION, token);
    }
}

pub(super) fn serve(
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    route: Route,
    request: &Request<RequestBody>,
) -> Response<BoxedBody> {
    let protocol = websocket::protocols(request.headers()).next().filter(|one| *one == BEARER);
    let accepted = match websocket::accept(request.method(), request.headers(), protocol) {
        Ok(accepted) => accepted,
        Err(error) => return super::refuse(&Status::new(Code::InvalidArgument, error.to_string())),
    };
    let limit = limits::gateway_bytes(server.options.request_bytes);
    let takeover = caller.connection().takeover.clone();
    takeover.set(async move |client| {
        let (mut reader, writer) = websocket::split(client, limit);
        let (mut sender, messages) = mpsc::channel::<Bytes>(0);
        let receiving = async {
            while let Some(message) = reader.next().await {
                // A method that takes one request ignores further ones.
                let _closed = poll_fn(|context| sender.poll_ready(context)).await;
                let _ignored = sender.try_send(message);
            }
        };
        let count = if route.method.kind() == Kind::BidiStream { usize::MAX } else { 1 };
        let mut call =
            Request::new(RequestBody::Made(BoxedBody::stream(messages.take(count).map(Ok))));
        *call.method_mut() = Method::POST;
        let responding = async {
            let mut body = super::call(server, caller, route, call).await.into_body();
            // Each chunk is one line.
            while let Some(Ok(frame)) = body.frame().await {
                if let Some(line) = frame.data_ref() {
                    writer.send(MessageType::Text, line.trim_ascii_end()).await?;
                }
            }
            std::io::Result::Ok(())
        };
        select(Box::pin(responding), pin!(receiving)).await;
        reader.finish().await;
    });
    accepted
}
