//! The JSON gateway, which serves etcd's gRPC methods as `POST /v3/...`.
//!
//! The [`tables`] convert a request to protobuf, the method is called as for any gRPC client, and
//! each response message is converted back to JSON.

mod decode;
mod encode;
mod reader;
mod requests;
mod routes;
mod scan;
mod shape;
mod tables;
#[cfg(test)]
mod tests;
mod value;
mod websocket;

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream;
use http::header::{CONTENT_TYPE, WWW_AUTHENTICATE};
use http::{HeaderMap, HeaderValue, Request, Response, StatusCode};
use mainstay_json::json;
use mainstay_net::body::{CollectError, receive};
use mainstay_net::grpc::{self, Code, Replies, Status};
use mainstay_net::request::Room;
use mainstay_net::{BoxedBody, RequestBody, client_memory};
use mainstay_runtime::pacer;

use self::decode::DecodeError;
use self::encode::Encoder;
use self::requests::Requests;
use self::routes::Route;
use self::scan::{Extent, Scanner};
use self::shape::Shape;
pub(super) use self::websocket::adopt_token;
use super::{Caller, EtcdServer, Kind, limits};
use crate::placement::by_cost;

/// etcd's error for a client certificate with a common name, which the gateway does not
/// authenticate.
const COMMON_NAME: &str = "CommonName of client sending a request against gateway will be ignored and \
                           not used as expected\n";

/// Whether a path belongs to the gateway.
pub(super) fn is_path(path: &str) -> bool {
    path.starts_with("/v3/") || path.starts_with("/v3beta/")
}

/// Serves a gateway request.
pub(super) async fn handle(
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    request: Request<RequestBody>,
) -> Response<BoxedBody> {
    if server.auth.refuses_at_gateway(&caller).await {
        let mut response = Response::new(BoxedBody::full(COMMON_NAME.to_owned()));
        *response.status_mut() = StatusCode::BAD_REQUEST;
        return response;
    }
    let path = request.uri().path();
    let route = match path.strip_prefix("/v3beta/") {
        Some(rest) => routes::find(&format!("/v3/{rest}")),
        None => routes::find(path),
    };
    let Some(route) = route else { return refuse(&Status::new(Code::NotFound, "Not Found")) };
    if mainstay_net::websocket::is_requested(request.headers()) {
        return websocket::serve(server, caller, route, &request);
    }
    call(server, caller, route, request).await
}

async fn call(
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    route: Route,
    request: Request<RequestBody>,
) -> Response<BoxedBody> {
    if request.method() != http::Method::POST {
        return refuse(&Status::new(Code::Unimplemented, "Method Not Allowed"));
    }
    let timeout = match timeout(request.headers()) {
        Ok(timeout) => timeout,
        Err(status) => return refuse(&status),
    };
    let limit = limits::gateway_bytes(server.options.request_bytes);
    let body = request.into_body();
    let (body, _room) = match route.method.kind() {
        Kind::BidiStream => (BoxedBody::new(Requests::new(body, route.request)), None),
        Kind::Unary | Kind::ServerStream => match whole(body, limit, route.request).await {
            Ok((message, room)) => (BoxedBody::full(message), room),
            Err(status) => return refuse(&status),
        },
    };
    let response = server.call(route.method, caller, timeout, RequestBody::Made(body)).await;
    let replies = Replies::new(response);
    match route.method.kind() {
        Kind::Unary => unary(route, replies).await,
        Kind::BidiStream | Kind::ServerStream => streamed(route, replies).await,
    }
}

/// All paths of the gateway below `/v3`.
pub fn gateway_paths() -> &'static [&'static str] {
    routes::PATHS
}

/// Converts a JSON request for `path` to protobuf; `None` for an unknown path. A fuzzing entry
/// point.
pub fn request_of_json(path: &str, text: &[u8]) -> Option<Result<Vec<u8>, String>> {
    let route = routes::find(path)?;
    Some(decode::message(text, route.request).map_err(|error| error.to_string()))
}

/// Converts a protobuf response for `path` to JSON.
pub fn json_of_response(path: &str, message: &[u8]) -> Option<Result<String, String>> {
    let route = routes::find(path)?;
    let mut text = String::new();
    let made = encode::message(message, route.response, &mut text);
    Some(made.map(|()| text).map_err(|error| error.to_string()))
}

/// The client's `grpc-timeout`, if any.
fn timeout(headers: &HeaderMap) -> Result<Option<Duration>, Status> {
    let Some(value) = headers.get("grpc-timeout") else { return Ok(None) };
    let timeout = grpc::parse_timeout(value.as_bytes()).ok_or_else(|| {
        let value = String::from_utf8_lossy(value.as_bytes());
        Status::new(Code::InvalidArgument, format!("invalid grpc-timeout: {value}"))
    })?;
    Ok(Some(timeout))
}

/// Reads a single request message. Only the body's first value counts, and an empty body is an
/// empty message.
async fn whole(
    body: RequestBody,
    limit: usize,
    shape: &'static Shape,
) -> Result<(Bytes, Option<Room>), Status> {
    let (text, room) = receive(body, limit).await.map_err(|error| match error {
        CollectError::TooLarge { limit } => too_large(limit),
        CollectError::Busy => grpc::too_busy(),
        slow @ CollectError::Slow => Status::new(Code::DeadlineExceeded, slow.to_string()),
        broken @ CollectError::Broken(_) => Status::new(Code::Canceled, broken.to_string()),
    })?;
    Ok((by_cost(move || first_value(&text, shape)).await??, room))
}

fn first_value(text: &[u8], shape: &Shape) -> Result<Bytes, Status> {
    let value = match Scanner::default().extent(text) {
        Extent::Nothing => return Ok(grpc::frame(&[])),
        Extent::Unfinished => text.trim_ascii_start(),
        Extent::Whole { start, end } => &text[start..end],
    };
    request_frame(value, shape)
}

/// Converts one JSON value to a gRPC frame.
fn request_frame(value: &[u8], shape: &Shape) -> Result<Bytes, Status> {
    let message = decode::message(value, shape).map_err(decode_error)?;
    mainstay_request::reserve(message.len());
    Ok(grpc::frame(&message))
}

async fn unary(route: Route, mut replies: Replies) -> Response<BoxedBody> {
    match replies.next().await {
        Ok(Some(message)) if message.len() > limits::GATEWAY_PIECE_BYTES => {
            match client_memory::charged_response(message, route.method == crate::Method::Range) {
                Some(message) => respond(StatusCode::OK, in_pieces(message, route.response)),
                None => refuse(&grpc::too_busy()),
            }
        }
        Ok(Some(message)) => {
            let mut text = String::new();
            match encode::message(&message, route.response, &mut text) {
                Ok(()) => respond(StatusCode::OK, BoxedBody::full(text)),
                Err(error) => refuse(&Status::new(Code::Internal, error.to_string())),
            }
        }
        Ok(None) => refuse(&Status::new(Code::Internal, "the method returned no response")),
        Err(status) => refuse(&status),
    }
}

/// Converts a large message as fast as the client reads it. So it takes the memory that it would in gRPC,
/// for which its method has found room.
fn in_pieces(message: Bytes, shape: &'static Shape) -> BoxedBody {
    let encoder = Encoder::new(message.len(), shape);
    BoxedBody::stream(stream::try_unfold((encoder, message), async |(mut encoder, message)| {
        if encoder.is_done() {
            return Ok(None);
        }
        pacer::pace().await;
        let mut piece = String::new();
        encoder.write(&message, &mut piece, limits::GATEWAY_PIECE_BYTES)?;
        Ok(Some((Bytes::from(piece), (encoder, message))))
    }))
}

/// Streams one message per line. An error before the first message sets the HTTP status.
async fn streamed(route: Route, mut replies: Replies) -> Response<BoxedBody> {
    let first = match next_line(&mut replies, route.response).await {
        Ok(Some(line)) => line,
        Ok(None) => return respond(StatusCode::OK, BoxedBody::empty()),
        Err(status) => {
            return respond(http_status(status.code), BoxedBody::full(error_line(&status)));
        }
    };
    let lines = stream::unfold(Some((Some(first), replies)), move |state| async move {
        let (first, mut replies) = state?;
        if let Some(line) = first {
            return Some((Ok(line), Some((None, replies))));
        }
        match next_line(&mut replies, route.response).await {
            Ok(Some(line)) => Some((Ok(line), Some((None, replies)))),
            Ok(None) => None,
            Err(status) => Some((Ok(error_line(&status).into()), None)),
        }
    });
    respond(StatusCode::OK, BoxedBody::stream(lines))
}

/// The line of the next message. A message that cannot be converted ends the stream.
async fn next_line(replies: &mut Replies, shape: &'static Shape) -> Result<Option<Bytes>, Status> {
    let Some(message) = replies.next().await? else { return Ok(None) };
    by_cost(move || line_of(&message, shape)).await.map(Some)
}

fn line_of(message: &[u8], shape: &Shape) -> Bytes {
    let mut text = String::from("{\"result\":");
    match encode::message(message, shape, &mut text) {
        Ok(()) => text.push_str("}\n"),
        Err(error) => {
            let status = Status::new(Code::Internal, error.to_string());
            text = error_line(&status);
        }
    }
    text.into()
}

fn decode_error(error: DecodeError) -> Status {
    Status::new(Code::InvalidArgument, error.to_string())
}

fn too_large(limit: usize) -> Status {
    let message = format!("the request is larger than {limit} bytes of JSON");
    Status::new(Code::ResourceExhausted, message)
}

fn error_json(status: &Status) -> mainstay_json::Value {
    json!({ "code": status.code as u8, "message": status.message })
}

/// An error in a stream.
fn error_line(status: &Status) -> String {
    format!("{}\n", json!({ "error": error_json(status) }))
}

/// An error response.
pub(super) fn refuse(status: &Status) -> Response<BoxedBody> {
    let body = BoxedBody::full(error_json(status).to_string());
    let mut response = respond(http_status(status.code), body);
    // grpc-gateway also puts the text in this header.
    if status.code == Code::Unauthenticated
        && let Ok(text) = HeaderValue::from_bytes(status.message.as_bytes())
    {
        response.headers_mut().insert(WWW_AUTHENTICATE, text);
    }
    response
}

fn respond(status: StatusCode, body: BoxedBody) -> Response<BoxedBody> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    let json = HeaderValue::from_static("application/json");
    response.headers_mut().insert(CONTENT_TYPE, json);
    response
}

/// The HTTP status of a gRPC code, as grpc-gateway maps it.
fn http_status(code: Code) -> StatusCode {
    match code {
        Code::Ok => StatusCode::OK,
        Code::Canceled => StatusCode::from_u16(499).unwrap_or(StatusCode::BAD_REQUEST),
        Code::InvalidArgument | Code::FailedPrecondition | Code::OutOfRange => {
            StatusCode::BAD_REQUEST
        }
        Code::Unauthenticated => StatusCode::UNAUTHORIZED,
        Code::PermissionDenied => StatusCode::FORBIDDEN,
        Code::NotFound => StatusCode::NOT_FOUND,
        Code::AlreadyExists | Code::Aborted => StatusCode::CONFLICT,
        Code::ResourceExhausted => StatusCode::TOO_MANY_REQUESTS,
        Code::Unknown | Code::Internal | Code::DataLoss => StatusCode::INTERNAL_SERVER_ERROR,
        Code::Unimplemented => StatusCode::NOT_IMPLEMENTED,
        Code::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        Code::DeadlineExceeded => StatusCode::GATEWAY_TIMEOUT,
    }
}
