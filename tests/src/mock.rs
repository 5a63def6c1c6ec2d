//! What the mock gRPC services have in common.

use std::thread::JoinHandle;

use bytes::{Buf as _, Bytes, BytesMut};
use h2::server::SendResponse;
use h2::{RecvStream, SendStream};
use http::{HeaderMap, HeaderValue, Request, Response};
use prost::Message;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::oneshot;

use crate::grpc::{block_on, frame};

/// Any failure ends only the connection that it happens on.
pub(crate) type Outcome<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// A thread that runs a service until it is dropped.
pub(crate) struct Background(Option<(oneshot::Sender<()>, JoinHandle<()>)>);

impl Background {
    pub(crate) fn run(service: impl Future<Output = Outcome> + Send + 'static) -> Background {
        let (stop, stopped) = oneshot::channel();
        let thread = std::thread::spawn(move || {
            block_on(async {
                tokio::select! {
                    result = service => result.expect("the mock accepts connections"),
                    _ = stopped => {}
                }
            });
        });
        Background(Some((stop, thread)))
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.0.take() {
            drop(stop);
            let _ended = thread.join();
        }
    }
}

/// Serves the calls whose paths begin with `prefix`, on one connection.
pub(crate) async fn serve_grpc<F: Future<Output = Outcome> + Send + 'static>(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    prefix: &str,
    handle: impl Fn(Requests, Responses) -> F,
) -> Outcome {
    let mut connection = h2::server::handshake(stream).await?;
    while let Some(call) = connection.accept().await {
        let (request, respond): (Request<_>, _) = call?;
        if let Some(method) = request.uri().path().strip_prefix(prefix).map(str::to_owned) {
            let (head, body) = request.into_parts();
            let requests =
                Requests { method, headers: head.headers, body, buffer: BytesMut::new() };
            tokio::spawn(handle(requests, Responses { respond, body: None }));
        }
    }
    Ok(())
}

pub(crate) struct Requests {
    /// The rest of the path.
    pub(crate) method: String,
    pub(crate) headers: HeaderMap,
    body: RecvStream,
    buffer: BytesMut,
}

impl Requests {
    pub(crate) async fn next<M: Message + Default>(&mut self) -> Outcome<Option<M>> {
        loop {
            let length = self.buffer.get(1..5).map(|mut length| length.get_u32() as usize);
            if let Some(length) = length.filter(|length| self.buffer.len() >= 5 + length) {
                return Ok(Some(M::decode(&self.buffer.split_to(5 + length)[5..])?));
            }
            let Some(part) = self.body.data().await.transpose()? else { return Ok(None) };
            self.body.flow_control().release_capacity(part.len())?;
            self.buffer.extend_from_slice(&part);
        }
    }
}

/// As in Go's gRPC, the response's head is sent with its first message.
pub(crate) struct Responses {
    respond: SendResponse<Bytes>,
    body: Option<SendStream<Bytes>>,
}

impl Responses {
    pub(crate) fn send(&mut self, message: &impl Message) -> Outcome {
        let body = match &mut self.body {
            Some(body) => body,
            None => {
                let head =
                    Response::builder().header("content-type", "application/grpc").body(())?;
                self.body.insert(self.respond.send_response(head, false)?)
            }
        };
        Ok(body.send_data(frame(message), false)?)
    }

    pub(crate) fn finish(self) -> Outcome {
        let mut trailers = HeaderMap::new();
        trailers.insert("grpc-status", HeaderValue::from_static("0"));
        Ok(self.body.ok_or("there was no message")?.send_trailers(trailers)?)
    }
}
