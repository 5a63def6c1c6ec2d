//! Sends a streamed response over WebSocket: a pod's log or a watch.

use std::io;
use std::pin::pin;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::select;
use http::request::Parts;
use http_body_util::BodyExt as _;
use mainstay_machinery::codec::cbor;
use mainstay_machinery::request::negotiation::Encoding;
use mainstay_machinery::status::ApiError;
use mainstay_net::websocket::{self, MessageType, Writer};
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
    let protocol = offered(head).find(|one| [BINARY, BASE64].contains(one));
    if protocol.is_none() && offered(head).next().is_some() {
        let text = format!("none of the requested subprotocols is {BINARY} or {BASE64}");
        return Err(ApiError::bad_request(text));
    }
    let is_base64 = protocol == Some(BASE64);
    accept(head, connection, protocol, async move |writer: Writer| {
        let send = async |data: &[u8]| {
            if is_base64 {
                writer.send(MessageType::Text, STANDARD.encode(data).as_bytes()).await
            } else {
                writer.send(MessageType::Binary, data).await
            }
        };
        // An empty first message tells the client that the stream has begun.
        send(&[]).await?;
        while let Some(Ok(frame)) = body.frame().await {
            if let Some(data) = frame.data_ref().filter(|data| !data.is_empty()) {
                send(data).await?;
            }
        }
        Ok(())
    })
}

/// Accepts the request's WebSocket, and sends each event of a watch as one message. Every chunk of
/// `body` holds whole events.
pub(crate) fn stream_events(
    head: &Parts,
    connection: &ConnectionInfo,
    encoding: Encoding,
    mut body: BoxedBody,
) -> Result<HttpResponse, ApiError> {
    let kind = if encoding == Encoding::Json { MessageType::Text } else { MessageType::Binary };
    // The subprotocol has no effect, but a browser that sends a token must offer one and get it.
    accept(head, connection, offered(head).next(), async move |writer: Writer| {
        while let Some(Ok(frame)) = body.frame().await {
            let mut events = frame.data_ref().map_or(&[][..], |data| &data[..]);
            while !events.is_empty() {
                let (event, rest) =
                    first_event(events, encoding).ok_or(io::ErrorKind::InvalidData)?;
                writer.send(kind, event).await?;
                events = rest;
            }
        }
        Ok(())
    })
}

/// The first event, without a length prefix, and those after it.
fn first_event(events: &[u8], encoding: Encoding) -> Option<(&[u8], &[u8])> {
    match encoding {
        Encoding::Protobuf => {
            let (length, rest) = events.split_first_chunk()?;
            rest.split_at_checked(u32::from_be_bytes(*length) as usize)
        }
        Encoding::Cbor => events.split_at_checked(cbor::first_length(events)?),
        _ => events.split_at_checked(events.iter().position(|byte| *byte == b'\n')? + 1),
    }
}

/// The client's subprotocols, except the one that carries a bearer token.
fn offered(head: &Parts) -> impl Iterator<Item = &str> {
    websocket::protocols(&head.headers).filter(|one| !one.starts_with("base64url."))
}

/// The response to the handshake. After it, `send` runs until it ends or the client closes.
fn accept(
    head: &Parts,
    connection: &ConnectionInfo,
    protocol: Option<&str>,
    send: impl AsyncFnOnce(Writer) -> io::Result<()> + 'static,
) -> Result<HttpResponse, ApiError> {
    let accepted = websocket::accept(&head.method, &head.headers, protocol);
    let accepted = accepted.map_err(|error| ApiError::bad_request(error.to_string()))?;
    connection.takeover.set(async move |client| {
        let (mut reader, writer) = websocket::split(client, CLIENT_MESSAGE_BYTES);
        select(pin!(send(writer)), pin!(reader.until_closed())).await;
        reader.finish().await;
    });
    Ok(accepted)
}
