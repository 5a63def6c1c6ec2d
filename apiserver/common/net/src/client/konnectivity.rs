//! The client's side of Konnectivity: one gRPC stream of packets carries one TCP connection.

use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, Bytes};
use futures_channel::{mpsc, oneshot};
use futures_util::future::{poll_fn, select};
use futures_util::io::{AsyncRead, AsyncWrite};
use futures_util::stream::{self, StreamExt as _};
use http_body_util::BodyExt as _;
use hyper::client::conn::http2::SendRequest;
use mainstay_runtime::{spawn_local, timer};
use prost::Message;

use super::calls;
use crate::grpc::{self, Replies};
use crate::limits::{LINGER, PASSED_BYTES, TUNNEL_PACKET_BYTES};
use crate::raw::RawStream;
use crate::{BoxedBody, trace};

const URL: &str = "http://localhost/ProxyService/Proxy";

const DIAL_REQUEST: i32 = 0;
const DIAL_RESPONSE: i32 = 1;
const CLOSE_REQUEST: i32 = 2;
const CLOSE_RESPONSE: i32 = 3;
const DATA: i32 = 4;
const DIAL_CLOSED: i32 = 5;

/// Has the payload that its kind names. Those that a client need not read are left out.
#[derive(Clone, PartialEq, Message)]
struct Packet {
    #[prost(int32, tag = "1")]
    kind: i32,
    #[prost(message, optional, tag = "2")]
    dial_request: Option<DialRequest>,
    #[prost(message, optional, tag = "3")]
    dial_response: Option<DialResponse>,
    #[prost(message, optional, tag = "4")]
    data: Option<Data>,
    #[prost(message, optional, tag = "5")]
    close_request: Option<CloseRequest>,
}

#[derive(Clone, PartialEq, Message)]
struct DialRequest {
    #[prost(string, tag = "1")]
    protocol: String,
    #[prost(string, tag = "2")]
    address: String,
    /// Tells this dial from those of all other clients of the proxy.
    #[prost(int64, tag = "3")]
    random: i64,
}

#[derive(Clone, PartialEq, Message)]
struct DialResponse {
    #[prost(string, tag = "1")]
    error: String,
    #[prost(int64, tag = "2")]
    connection: i64,
    #[prost(int64, tag = "3")]
    random: i64,
}

#[derive(Clone, PartialEq, Message)]
struct Data {
    #[prost(int64, tag = "1")]
    connection: i64,
    #[prost(bytes = "bytes", tag = "3")]
    data: Bytes,
}

#[derive(Clone, PartialEq, Message)]
struct CloseRequest {
    #[prost(int64, tag = "1")]
    connection: i64,
}

/// Has the proxy behind `sender`, an unused HTTP/2 connection, connect to `authority`.
pub(super) async fn dial(
    mut sender: SendRequest<BoxedBody>,
    authority: &str,
) -> Result<RawStream, String> {
    let random = i64::from_le_bytes(trace::random()) & i64::MAX;
    let request = DialRequest { protocol: "tcp".to_owned(), address: authority.to_owned(), random };
    let first = Packet { kind: DIAL_REQUEST, dial_request: Some(request), ..Packet::default() };
    let (outgoing, rest) = mpsc::channel(1);
    let body = stream::iter([grpc::encode(&first)]).chain(rest).map(Ok);
    let request =
        calls::request(URL, BoxedBody::stream(body)).map_err(|error| error.to_string())?;
    let response = sender.send_request(request).await.map_err(|error| error.to_string())?;
    let response = response.map(|body| BoxedBody::new(body.map_err(Into::into)));
    let mut replies = Replies::with_limit(response, TUNNEL_PACKET_BYTES);
    let id = loop {
        let packet = next(&mut replies).await?.ok_or("tunnel closed")?;
        match (packet.kind, packet.dial_response) {
            (DIAL_RESPONSE, Some(response)) if !response.error.is_empty() => {
                return Err(response.error);
            }
            (DIAL_RESPONSE, Some(response)) if response.random == random => {
                break response.connection;
            }
            (DIAL_RESPONSE, _) => return Err("the response is for another dial".to_owned()),
            (DIAL_CLOSED, _) => return Err("dial closed".to_owned()),
            _ => {}
        }
    };
    let (received, incoming) = mpsc::channel(1);
    let (_alive, dropped) = oneshot::channel();
    spawn_local(async move {
        let _connection = sender;
        // Ending the call at once could discard what was written last.
        let lingering = async {
            let _cancelled = dropped.await;
            timer::sleep(LINGER).await;
        };
        select(pin!(receive(replies, id, received)), pin!(lingering)).await;
    });
    Ok(Box::new(Connection { id, outgoing, incoming, unread: Bytes::new(), _alive }))
}

async fn next(replies: &mut Replies) -> Result<Option<Packet>, String> {
    let message = replies.next().await.map_err(|status| status.message)?;
    message.map(Packet::decode).transpose().map_err(|error| error.to_string())
}

/// Passes on the data of connection `id` until the proxy closes it.
async fn receive(mut replies: Replies, id: i64, mut received: mpsc::Sender<io::Result<Bytes>>) {
    loop {
        let item = match next(&mut replies).await {
            Ok(None | Some(Packet { kind: CLOSE_RESPONSE, .. })) => return,
            Ok(Some(Packet { kind: DATA, data: Some(data), .. })) if data.connection == id => {
                Ok(data.data)
            }
            Ok(Some(_)) => continue,
            Err(reason) => Err(io::Error::other(format!("the tunnel broke: {reason}"))),
        };
        let has_failed = item.is_err();
        if poll_fn(|context| received.poll_ready(context)).await.is_ok() {
            let _reader_is_gone = received.start_send(item);
        }
        if has_failed {
            return;
        }
    }
}

/// A connection through the proxy.
struct Connection {
    id: i64,
    /// Encoded packets: the body of the call.
    outgoing: mpsc::Sender<Bytes>,
    incoming: mpsc::Receiver<io::Result<Bytes>>,
    unread: Bytes,
    _alive: oneshot::Sender<()>,
}

impl Connection {
    /// Closes both directions, since the protocol cannot close one alone.
    fn close(&mut self) {
        let close_request = Some(CloseRequest { connection: self.id });
        let packet = Packet { kind: CLOSE_REQUEST, close_request, ..Packet::default() };
        // A new sender always has room for one message.
        let _already_closed = self.outgoing.clone().try_send(grpc::encode(&packet));
        self.outgoing.close_channel();
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.close();
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        while self.unread.is_empty() {
            match ready!(self.incoming.poll_next_unpin(context)) {
                Some(data) => self.unread = data?,
                None => return Poll::Ready(Ok(0)),
            }
        }
        let length = buffer.len().min(self.unread.len());
        self.unread.copy_to_slice(&mut buffer[..length]);
        Poll::Ready(Ok(length))
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        let closed = |_| io::Error::from(io::ErrorKind::BrokenPipe);
        ready!(self.outgoing.poll_ready(context)).map_err(closed)?;
        let part = &buffer[..buffer.len().min(PASSED_BYTES)];
        let data = Some(Data { connection: self.id, data: Bytes::copy_from_slice(part) });
        let packet = Packet { kind: DATA, data, ..Packet::default() };
        self.outgoing.start_send(grpc::encode(&packet)).map_err(closed)?;
        Poll::Ready(Ok(part.len()))
    }

    /// The HTTP/2 connection's own task sends what was written.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_close(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.close();
        Poll::Ready(Ok(()))
    }
}
