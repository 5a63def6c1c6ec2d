//! Sends a streamed response, such as a pod's log, over WebSocket.

use std::pin::pin;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::select;
use http::request::Parts;
use http_body_util::BodyExt as _;
use mainstay_machinery::status::ApiError;
use mainstay_net::websocket::{self, MessageType};
use mainstay_net::{BoxedBody, ConnectionInfo};

use crate::response::HttpResponse;

const BINARY: &str = "binary.k8s.io";
const BASE64: &str = "base64.binary.k8s.io";

/// The client has nothing to say, so its messages are small or a mistake.
const CLIENT_MESSAGE_BYTES: usize = 64 << 10;

/// Accepts the request's WebSocket, and sends each chunk of `body` as one message.
pub(crate) fn stream_bytes(
    head: &Parts,
    connection: &ConnectionInfo,
    mut body: BoxedBody,
) -> Result<HttpResponse, ApiError> {
    // The subprotocol that carries a bearer token is no choice of encoding.
    let offered =
        || websocket::protocols(&head.headers).filter(|one| !one.starts_with("base64url."));
    let protocol = offered().find(|one| [BINARY, BASE64].contains(one));
    if protocol.is_none() && offered().next().is_some() {
        let text = format!("none of the requested subprotocols is {BINARY} or {BASE64}");
        return Err(ApiError::bad_request(text));
    }
    let accepted = websocket::accept(&head.method, &head.headers, protocol);
    let accepted = accepted.map_err(|error| ApiError::bad_request(error.to_string()))?;
    let is_base64 = protocol == Some(BASE64);
    connection.takeover.set(async move |client| {
        let (mut reader, writer) = websocket::split(client, CLIENT_MESSAGE_BYTES);
        let send = async |data: &[u8]| match is_base64 {
            true => writer.send(MessageType::Text, STANDARD.encode(data).as_bytes()).await,
            false => writer.send(MessageType::Binary, data).await,
        };
        let sending = async {
            // An empty first message tells the client that the stream has begun.
            send(&[]).await?;
            while let Some(Ok(frame)) = body.frame().await {
                if let Some(data) = frame.data_ref().filter(|data| !data.is_empty()) {
                    send(data).await?;
                }
            }
            std::io::Result::Ok(())
        };
        select(pin!(sending), pin!(reader.until_closed())).await;
        reader.finish().await;
    });
    Ok(accepted)
}
