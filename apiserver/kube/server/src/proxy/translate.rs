//! Serves WebSocket clients from a kubelet that speaks only SPDY, as kubelets before 1.36 do.
//!
//! For `exec` and `attach`, the channels of `v5.channel.k8s.io` become SPDY streams. For
//! `portforward`, the client itself speaks SPDY inside WebSocket messages, which are unwrapped.

use std::io;
use std::pin::pin;
use std::time::Duration;

use futures_channel::oneshot;
use futures_util::future::{Either, select};
use futures_util::io::{AsyncReadExt, AsyncWriteExt, BufReader, ReadHalf, WriteHalf};
use futures_util::lock::Mutex;
use http::{HeaderMap, Request, header};
use mainstay_json::json;
use mainstay_machinery::request::query::Query;
use mainstay_machinery::status::ApiError;
use mainstay_net::client::Upgrade;
use mainstay_net::raw::RawStream;
use mainstay_net::websocket::{self, MessageType, Reader, Writer};
use mainstay_net::{BoxedBody, limits};
use mainstay_runtime::timer;

use super::ProxyRequest;
use super::forward::{Upstream, dial_error, refused_upgrade};
use super::spdy::{self, Frame};
use crate::response::HttpResponse;

const CHANNEL_PROTOCOL: &str = "v5.channel.k8s.io";
const TUNNEL_PROTOCOL: &str = "SPDY/3.1+portforward.k8s.io";

/// The largest message from a client, as in kube-apiserver. The Python client sends a file as one.
const MESSAGE_BYTES: usize = 32 << 20;
/// The largest `Status` that is kept of a command.
const STATUS_BYTES: usize = 64 << 10;
/// Pings keep a quiet session from reaching the kubelet's idle timeout, as in kube-apiserver.
const PING_INTERVAL: Duration = Duration::from_secs(5);

/// The first byte of a message.
const STDIN: u8 = 0;
const STDOUT: u8 = 1;
const STDERR: u8 = 2;
const STATUS: u8 = 3;
const RESIZE: u8 = 4;
const CLOSE: u8 = 255;

/// The WebSocket subprotocol that a request offers and that can be translated.
pub(super) fn protocol(headers: &HeaderMap, is_port_forward: bool) -> Option<&'static str> {
    let protocol = if is_port_forward { TUNNEL_PROTOCOL } else { CHANNEL_PROTOCOL };
    let is_offered = || websocket::protocols(headers).any(|offered| offered == protocol);
    (websocket::is_requested(headers) && is_offered()).then_some(protocol)
}

/// Opens a SPDY connection to the kubelet, and accepts the client's WebSocket with `protocol`.
pub(super) async fn serve(
    request: &ProxyRequest<'_>,
    upstream: &Upstream,
    protocol: &'static str,
) -> Result<HttpResponse, ApiError> {
    let head = &request.call.head;
    let accepted = websocket::accept(&head.method, &head.headers, Some(protocol));
    let accepted = accepted.map_err(|error| ApiError::bad_request(error.to_string()))?;
    let is_tunnel = protocol == TUNNEL_PROTOCOL;
    let version = if is_tunnel { "portforward.k8s.io" } else { "v4.channel.k8s.io" };
    let upgrade = Request::post(upstream.url()?)
        .header(header::CONNECTION, "Upgrade")
        .header(header::UPGRADE, "SPDY/3.1")
        .header("x-stream-protocol-version", version)
        .body(BoxedBody::empty())
        .map_err(|error| ApiError::internal(error.to_string()))?;
    let client = &request.kube.reader.http.cluster;
    let upgraded = client.upgrade(upgrade, &upstream.route, upstream.patience).await;
    let kubelet = match upgraded.map_err(dial_error)? {
        Upgrade::Switched(_, kubelet) => kubelet,
        Upgrade::Answered(response) => return refused_upgrade(response),
    };
    let channels = channels(&request.call.query);
    request.connection.takeover.set(async move |client| {
        let (mut reader, writer) = websocket::split(client, MESSAGE_BYTES);
        if is_tunnel {
            tunnel(&mut reader, &writer, kubelet).await
        } else {
            run_command(&mut reader, &writer, kubelet, &channels).await
        }
        reader.finish().await;
    });
    Ok(accepted)
}

/// Copies in both directions until either side ends.
async fn tunnel(reader: &mut Reader, writer: &Writer, kubelet: RawStream) {
    let (mut input, mut output) = kubelet.split();
    let to_kubelet = async {
        while let Some(message) = reader.next().await {
            output.write_all(&message).await?;
            output.flush().await?;
        }
        io::Result::Ok(())
    };
    let to_client = async {
        let mut buffer = vec![0; limits::PASSED_BYTES];
        while let length @ 1.. = input.read(&mut buffer).await? {
            writer.send(MessageType::Binary, &buffer[..length]).await?;
        }
        io::Result::Ok(())
    };
    select(pin!(to_kubelet), pin!(to_client)).await;
}

/// The channels and `streamtype`s of a command. The entry at index `i` is SPDY stream `2 * i + 1`.
fn channels(query: &Query) -> Vec<(u8, &'static str)> {
    let wants = |name| query.boolean(name).unwrap_or(false);
    let all = [
        (STATUS, "error", true),
        (STDIN, "stdin", wants("stdin")),
        (STDOUT, "stdout", wants("stdout")),
        // A terminal merges it into standard output.
        (STDERR, "stderr", wants("stderr") && !wants("tty")),
        (RESIZE, "resize", wants("tty")),
    ];
    all.into_iter().filter(|one| one.2).map(|(channel, name, _)| (channel, name)).collect()
}

/// The sending side of a SPDY connection with the streams of one command.
struct Session<'a> {
    output: Mutex<WriteHalf<RawStream>>,
    channels: &'a [(u8, &'static str)],
}

async fn run_command(
    reader: &mut Reader,
    writer: &Writer,
    kubelet: RawStream,
    channels: &[(u8, &'static str)],
) {
    let (input, output) = kubelet.split();
    let session = Session { output: Mutex::new(output), channels };
    let (opened, when_opened) = oneshot::channel();
    let to_client = pin!(session.forward_output(BufReader::new(input), writer, opened));
    let to_kubelet = pin!(async {
        // The kubelet drops data for a stream that it has not accepted yet.
        let _opened_or_failed = when_opened.await;
        session.forward_input(reader).await;
    });
    let keep_alive = pin!(session.keep_alive());
    let Either::Left((ended, _)) = select(to_client, select(to_kubelet, keep_alive)).await else {
        return;
    };
    let status = ended.unwrap_or_else(|error| {
        let message =
            format!("Internal error occurred: the connection to the kubelet ended: {error}");
        let status = json!({
            "metadata": {}, "status": "Failure", "message": message, "reason": "InternalError",
            "code": 500,
        });
        status.to_string().into_bytes()
    });
    let _client_gone = writer.send(MessageType::Binary, &[&[STATUS], &status[..]].concat()).await;
}

impl Session<'_> {
    fn streams(&self) -> impl Iterator<Item = (u32, u8, &'static str)> {
        (1..).step_by(2).zip(self.channels).map(|(id, (channel, name))| (id, *channel, *name))
    }

    async fn send(&self, frame: &[u8]) -> io::Result<()> {
        let mut output = self.output.lock().await;
        output.write_all(frame).await?;
        output.flush().await
    }

    /// Never returns.
    async fn keep_alive(&self) {
        let mut id = 1u32;
        loop {
            timer::sleep(PING_INTERVAL).await;
            let _reported_by_the_reader = self.send(&spdy::ping(id)).await;
            id = id.wrapping_add(2);
        }
    }

    /// Returns when the client has gone.
    async fn forward_input(&self, reader: &mut Reader) {
        while let Some(message) = reader.next().await {
            let (channel, data, is_last) = match message[..] {
                [CLOSE, channel] => (channel, &[][..], true),
                [channel, ref data @ ..] if !data.is_empty() => (channel, data, false),
                _ => continue,
            };
            let mut inputs = self.streams().filter(|stream| matches!(stream.1, STDIN | RESIZE));
            if let Some((stream, ..)) = inputs.find(|stream| stream.1 == channel) {
                // A command may exit without reading its input, and its output must still arrive.
                for piece in data.chunks(limits::PASSED_BYTES).chain(is_last.then_some(data)) {
                    let _reported_by_the_reader =
                        self.send(&spdy::data(stream, piece, is_last)).await;
                }
            }
        }
    }

    /// Opens the streams, and forwards output until it ends. Returns the command's `Status`, which
    /// the client must get last.
    async fn forward_output(
        &self,
        mut input: BufReader<ReadHalf<RawStream>>,
        writer: &Writer,
        opened: oneshot::Sender<()>,
    ) -> io::Result<Vec<u8>> {
        let mut outputs: Vec<_> = self.streams().map(|(id, channel, _)| (id, channel)).collect();
        outputs.retain(|(_, channel)| !matches!(*channel, STDIN | RESIZE));
        // An empty message on the lowest channel tells the client that it is connected.
        let lowest = outputs.iter().map(|(_, channel)| *channel).min().unwrap_or(STATUS);
        writer.send(MessageType::Binary, &[lowest]).await?;
        for (id, _, name) in self.streams() {
            self.send(&spdy::open(id, name)).await?;
        }
        let mut opened = Some(opened);
        let mut replies = 0;
        let mut status = Vec::new();
        while !outputs.is_empty() {
            match spdy::read(&mut input).await {
                Ok(Frame::Reply) => {
                    replies += 1;
                    if let Some(opened) = opened.take_if(|_| replies == self.channels.len()) {
                        let _client_gone = opened.send(());
                    }
                }
                Ok(Frame::Data { stream, data, is_last }) => {
                    match outputs.iter().find(|(id, _)| *id == stream) {
                        Some((_, STATUS)) if status.len() < STATUS_BYTES => status.extend(data),
                        Some(&(_, channel @ (STDOUT | STDERR))) if !data.is_empty() => {
                            let message = [&[channel], &data[..]].concat();
                            writer.send(MessageType::Binary, &message).await?;
                        }
                        _ => {}
                    }
                    outputs.retain(|(id, _)| !is_last || *id != stream);
                }
                // Waiting for a writer that is blocked on input would stop the output that unblocks it.
                Ok(Frame::Ping(id)) if id.is_multiple_of(2) && self.output.try_lock().is_some() => {
                    self.send(&spdy::ping(id)).await?;
                }
                Ok(Frame::Ping(_) | Frame::Other) => {}
                Err(_) if !status.is_empty() => break,
                Err(error) => return Err(error),
            }
        }
        if status.is_empty() {
            return Ok(br#"{"metadata":{},"status":"Success"}"#.to_vec());
        }
        Ok(status)
    }
}
