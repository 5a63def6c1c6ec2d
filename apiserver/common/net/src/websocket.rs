//! The server side of WebSocket (RFC 6455), without extensions.
//!
//! A handler returns the response of [`accept`], takes over the connection
//! ([`Takeover`](crate::raw::Takeover)), and passes it to [`split`].

use std::io;
use std::rc::Rc;

use aws_lc_rs::digest;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures_util::io::{AsyncReadExt, AsyncWriteExt, BufReader, ReadHalf, WriteHalf};
use futures_util::lock::Mutex;
use http::header::{self, HeaderName};
use http::{HeaderMap, HeaderValue, Method, Response, StatusCode};
use mainstay_runtime::timer;

use crate::client_memory::{ReservedBytes, charged, refuses_input};
use crate::raw::RawStream;
use crate::{BoxedBody, limits};

const KEY_SUFFIX: &[u8] = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

const FINAL: u8 = 0x80;
const MASKED: u8 = 0x80;
const CONTINUATION: u8 = 0;
const CLOSE: u8 = 8;
const PING: u8 = 9;
const PONG: u8 = 10;
const CONTROL_BYTES: usize = 125;

const NORMAL_CLOSURE: u16 = 1000;
const PROTOCOL_ERROR: u16 = 1002;
const TOO_LARGE: u16 = 1009;
const TRY_AGAIN_LATER: u16 = 1013;

/// The type of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageType {
    Text = 1,
    Binary = 2,
}

/// An upgrade request that is not a valid WebSocket handshake.
#[derive(Debug, thiserror::Error)]
#[error("invalid WebSocket handshake: {0}")]
pub struct HandshakeError(&'static str);

fn tokens(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let values =
        headers.get_all(name).into_iter().filter_map(|value| str::from_utf8(value.as_bytes()).ok());
    values.flat_map(|value| value.split(',')).map(str::trim).filter(|token| !token.is_empty())
}

/// Whether a request asks for an upgrade to WebSocket.
pub fn is_requested(headers: &HeaderMap) -> bool {
    let has = |name, token| tokens(headers, name).any(|one| one.eq_ignore_ascii_case(token));
    has(header::UPGRADE, "websocket") && has(header::CONNECTION, "upgrade")
}

/// The subprotocols that the client offers, in its order of preference.
pub fn protocols(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    tokens(headers, header::SEC_WEBSOCKET_PROTOCOL)
}

/// The 101 response that selects `protocol`, one of the offered ones.
///
/// # Errors
/// The request is not a valid handshake.
pub fn accept(
    method: &Method,
    headers: &HeaderMap,
    protocol: Option<&str>,
) -> Result<Response<BoxedBody>, HandshakeError> {
    if method != Method::GET {
        return Err(HandshakeError("the method must be GET"));
    }
    if !tokens(headers, header::SEC_WEBSOCKET_VERSION).any(|version| version == "13") {
        return Err(HandshakeError("Sec-WebSocket-Version must be 13"));
    }
    let key = headers.get(header::SEC_WEBSOCKET_KEY).filter(|key| !key.is_empty());
    let key = key.ok_or(HandshakeError("Sec-WebSocket-Key is missing"))?;
    let input = [key.as_bytes(), KEY_SUFFIX].concat();
    let proof = STANDARD.encode(digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, &input));
    let mut response = Response::new(BoxedBody::empty());
    *response.status_mut() = StatusCode::SWITCHING_PROTOCOLS;
    for (name, value) in [
        (header::CONNECTION, Some("Upgrade")),
        (header::UPGRADE, Some("websocket")),
        (header::SEC_WEBSOCKET_ACCEPT, Some(proof.as_str())),
        (header::SEC_WEBSOCKET_PROTOCOL, protocol),
    ] {
        if let Some(value) = value.and_then(|value| HeaderValue::from_bytes(value.as_bytes()).ok())
        {
            response.headers_mut().insert(name, value);
        }
    }
    Ok(response)
}

/// Splits an upgraded connection. The reader refuses messages of more than `limit` bytes.
pub fn split(stream: RawStream, limit: usize) -> (Reader, Writer) {
    let (input, output) = stream.split();
    let writer = Writer(Rc::new(Mutex::new(Some(output))));
    (Reader { input: BufReader::new(input), writer: writer.clone(), limit }, writer)
}

/// Sends messages. Clones share the connection.
#[derive(Clone)]
pub struct Writer(Rc<Mutex<Option<WriteHalf<RawStream>>>>);

impl Writer {
    /// Sends one message, and waits until the connection has taken it.
    ///
    /// # Errors
    /// The connection is closed or broken.
    pub async fn send(&self, kind: MessageType, payload: &[u8]) -> io::Result<()> {
        self.send_frame(kind as u8, payload).await
    }

    /// Sends a close frame and closes the connection for writing.
    pub async fn close(&self) {
        self.close_with(NORMAL_CLOSURE).await;
    }

    async fn close_with(&self, code: u16) {
        let closing = async {
            self.send_frame(CLOSE, &code.to_be_bytes()).await?;
            let output = self.0.lock().await.take();
            output.ok_or(io::ErrorKind::BrokenPipe)?.close().await
        };
        let _closed_or_gone = timer::wait_timeout(limits::LINGER, closing).await;
    }

    async fn send_frame(&self, opcode: u8, payload: &[u8]) -> io::Result<()> {
        let mut frame = Vec::with_capacity(payload.len() + 10);
        frame.push(FINAL | opcode);
        match u16::try_from(payload.len()) {
            Ok(length @ ..=125) => frame.push(length as u8),
            Ok(length) => frame.extend([126].into_iter().chain(length.to_be_bytes())),
            Err(_) => frame.extend([127].into_iter().chain((payload.len() as u64).to_be_bytes())),
        }
        frame.extend_from_slice(payload);
        let mut slot = self.0.lock().await;
        // Taken out, so that nothing follows a frame whose write failed or was cancelled midway.
        let mut output = slot.take().ok_or(io::ErrorKind::BrokenPipe)?;
        output.write_all(&frame).await?;
        output.flush().await?;
        *slot = Some(output);
        Ok(())
    }
}

/// Receives messages, and responds to pings and to the client's close frame.
pub struct Reader {
    input: BufReader<ReadHalf<RawStream>>,
    writer: Writer,
    limit: usize,
}

impl Reader {
    /// The next text or binary message; `None` once the connection has ended, for any reason.
    ///
    /// Not cancel safe.
    pub async fn next(&mut self) -> Option<Bytes> {
        match self.read_message().await {
            Ok(Ok(message)) => return Some(message),
            Ok(Err(code)) => self.writer.close_with(code).await,
            Err(_) => {}
        }
        None
    }

    /// Discards messages until the connection ends.
    pub async fn until_closed(&mut self) {
        while self.next().await.is_some() {}
    }

    /// Closes the connection, and gives the client time to read what was sent: closing a socket
    /// with unread input would reset it.
    pub async fn finish(mut self) {
        self.writer.close().await;
        let mut discarded = futures_util::io::sink();
        let rest = (&mut self.input).take(limits::LINGER_BYTES as u64);
        let _ended =
            timer::wait_timeout(limits::LINGER, futures_util::io::copy(rest, &mut discarded)).await;
    }

    async fn read<const N: usize>(&mut self) -> io::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.input.read_exact(&mut bytes).await?;
        Ok(bytes)
    }

    /// A message, or the code to close the connection with.
    async fn read_message(&mut self) -> io::Result<Result<Bytes, u16>> {
        let mut message = Vec::new();
        let mut has_begun = false;
        let mut reserved = ReservedBytes::received();
        loop {
            let [first, second] = self.read().await?;
            let is_final = first & FINAL != 0;
            let opcode = first & !FINAL;
            let length = match second & !MASKED {
                126 => u16::from_be_bytes(self.read().await?).into(),
                127 => u64::from_be_bytes(self.read().await?),
                short => short.into(),
            };
            let is_valid = match opcode {
                CONTINUATION => has_begun,
                1 | 2 => !has_begun,
                CLOSE | PING | PONG => is_final && length <= CONTROL_BYTES as u64,
                _ => false,
            };
            if !is_valid || second & MASKED == 0 {
                return Ok(Err(PROTOCOL_ERROR));
            }
            let start = message.len();
            if opcode < CLOSE && length > (self.limit - start) as u64 {
                return Ok(Err(TOO_LARGE));
            }
            let mask: [u8; 4] = self.read().await?;
            // The buffer grows with what arrives, not with what the client announces.
            let end = start + length as usize;
            while message.len() < end {
                let filled = message.len();
                // It counts as `reserved`, and not as the memory of a request.
                mainstay_request::without_request(|| {
                    message.resize(end.min(filled + limits::READ_BYTES), 0);
                });
                reserved.set(message.len());
                if reserved.total() > limits::RECEIVED_BYTES_PER_CORE
                    || message.len() > limits::READ_BYTES && refuses_input()
                {
                    return Ok(Err(TRY_AGAIN_LATER));
                }
                self.input.read_exact(&mut message[filled..]).await?;
            }
            message[start..]
                .iter_mut()
                .zip(mask.iter().cycle())
                .for_each(|(byte, key)| *byte ^= key);
            match opcode {
                CLOSE => return Ok(Err(NORMAL_CLOSURE)),
                PING => self.writer.send_frame(PONG, &message.split_off(start)).await?,
                PONG => message.truncate(start),
                _ if is_final => return Ok(Ok(charged(message.into()))),
                _ => has_begun = true,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use futures_util::io::Cursor;

    use super::*;

    #[test]
    fn the_handshake_of_the_rfc() {
        let request = http::Request::get("/")
            .header("connection", "keep-alive, Upgrade")
            .header("upgrade", "WebSocket")
            .header("sec-websocket-version", "13")
            .header("sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ==")
            .header("sec-websocket-protocol", "chat, superchat");
        let mut headers = request.body(()).unwrap().into_parts().0.headers;
        assert!(is_requested(&headers));
        assert_eq!(protocols(&headers).collect::<Vec<_>>(), ["chat", "superchat"]);
        let response = accept(&Method::GET, &headers, Some("chat")).unwrap();
        assert_eq!(response.headers()["sec-websocket-accept"], "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
        assert!(accept(&Method::POST, &headers, None).is_err());
        headers.remove("sec-websocket-key");
        assert!(accept(&Method::GET, &headers, None).is_err());
    }

    #[test]
    fn frames_are_joined_and_checked() {
        let frame = |first: u8, payload: &[u8]| {
            let masked = payload.iter().map(|byte| byte ^ 7);
            [first, MASKED | payload.len() as u8, 7, 7, 7, 7].into_iter().chain(masked).collect()
        };
        let cases: [(_, Result<&str, u16>); 10] = [
            (vec![frame(0x81, b"hello")], Ok("hello")),
            (vec![frame(0x02, b"he"), frame(0x8a, b"pong"), frame(0x80, b"llo")], Ok("hello")),
            (vec![frame(0x88, &[3, 232])], Err(NORMAL_CLOSURE)),
            (vec![frame(0x02, b"hell"), frame(0x80, b"o!")], Err(TOO_LARGE)),
            (vec![[&[0x82, 0xff][..], &[0xff; 8]].concat()], Err(TOO_LARGE)),
            (vec![vec![0x81, 1, b'x']], Err(PROTOCOL_ERROR)),
            (vec![frame(0x80, b"x")], Err(PROTOCOL_ERROR)),
            (vec![frame(0x01, b"x"), frame(0x81, b"y")], Err(PROTOCOL_ERROR)),
            (vec![frame(0xc1, b"x")], Err(PROTOCOL_ERROR)),
            (vec![frame(0x09, b"x")], Err(PROTOCOL_ERROR)),
        ];
        for (frames, expected) in cases {
            let (mut reader, _) = split(Box::new(Cursor::new(frames.concat())), 5);
            let read = reader.read_message().now_or_never().unwrap().unwrap();
            assert_eq!(read, expected.map(Bytes::from), "{frames:?}");
        }
    }
}
