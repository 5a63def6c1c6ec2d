//! gRPC message framing: a flag byte, a four-byte length, then the message.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf, BufMut, Bytes, BytesMut};
use http::HeaderMap;
use http_body::Body;
use prost::Message;

use super::gzip::gunzip;
use super::status::{Code, Status};
use crate::body::CollectError;
use crate::client_memory::{Pressure, ReservedBytes};
use crate::limits::{CLIENT_MEMORY_BYTES_ALWAYS, RECEIVED_BYTES_PER_CORE};
use crate::pace::MinimumRate;
use crate::request::Room;
use crate::{BoxError, client_memory};

/// The length of the prefix before each message.
pub const PREFIX_BYTES: usize = 5;

/// Encodes a message with its prefix.
pub fn encode(message: &impl Message) -> Bytes {
    encode_with(message, &[])
}

/// Like [`encode`], and appends already encoded fields.
pub fn encode_with(message: &impl Message, fields: &[u8]) -> Bytes {
    encode_sized(message, message.encoded_len(), fields)
}

/// Like [`encode_with`], for a message whose encoded length is known to be `bytes`.
pub(super) fn encode_sized(message: &impl Message, bytes: usize, fields: &[u8]) -> Bytes {
    let length = bytes + fields.len();
    let mut buffer = Vec::with_capacity(PREFIX_BYTES + length);
    buffer.put_u8(0);
    // Unary responses are size-checked earlier, and streamed messages are built to a bounded size.
    buffer.put_u32(u32::try_from(length).expect("a message is smaller than 4 GiB"));
    message.encode_raw(&mut buffer);
    buffer.put_slice(fields);
    buffer.into()
}

/// Adds the prefix to an already encoded message.
pub fn frame(message: &[u8]) -> Bytes {
    encode_with(&(), message)
}

/// Reads the messages of a body in order.
///
/// Buffers at most one message of up to the limit, plus the rest of the frame that it arrived in.
pub struct Messages<B> {
    body: B,
    /// Received but not yet returned. A message within one frame is not copied.
    chunk: Bytes,
    /// The start of a message that spans several frames.
    partial: BytesMut,
    limit: usize,
    /// Messages may be compressed with gzip.
    is_gzipped: bool,
    /// Accounts for an incomplete message.
    reserved: ReservedBytes,
    /// The minimum transfer rate, if any.
    pace: Option<MinimumRate>,
    admission: Admission,
    ended: bool,
    /// The trailers that followed the last message.
    trailers: Option<HeaderMap>,
}

/// How the memory of an incomplete message is accounted for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Admission {
    /// Its bytes are charged as they arrive, and refused if the client holds too much.
    Charged,
    /// The same, but reading stops at the prefix of a large message.
    Asked,
    /// Its request has room for it.
    Granted,
}

impl<B> Messages<B>
where
    B: Body<Data = Bytes> + Unpin,
    B::Error: Into<BoxError>,
{
    /// Reads messages of at most `limit` bytes.
    pub fn new(body: B, limit: usize) -> Messages<B> {
        let chunk = Bytes::new();
        let partial = BytesMut::new();
        Messages {
            body,
            chunk,
            partial,
            limit,
            is_gzipped: false,
            reserved: ReservedBytes::received(),
            pace: None,
            admission: Admission::Charged,
            ended: false,
            trailers: None,
        }
    }

    /// Like [`new`](Messages::new), and enforces a minimum transfer rate. For callers that read all
    /// messages before they act.
    pub(crate) fn paced(body: B, limit: usize) -> Messages<B> {
        Messages { pace: Some(MinimumRate::default()), ..Messages::new(body, limit) }
    }

    /// Like [`new`](Messages::new), and decompresses the messages that are marked as compressed.
    pub(super) fn gzipped(body: B, limit: usize) -> Messages<B> {
        Messages { is_gzipped: true, ..Messages::new(body, limit) }
    }

    /// The next message; `None` at the end of the body.
    ///
    /// Cancel safe.
    pub async fn next(&mut self) -> Result<Option<Bytes>, Status> {
        poll_fn(|context| self.poll_next(context)).await
    }

    /// The polling form of [`next`](Messages::next).
    pub fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Result<Option<Bytes>, Status>> {
        loop {
            if let Some(message) = self.take()? {
                self.reserved.set(0);
                return Poll::Ready(Ok(Some(message)));
            }
            if self.ended {
                let whole = self.partial.is_empty() && self.chunk.is_empty();
                return Poll::Ready(if whole { Ok(None) } else { Err(broken_off()) });
            }
            if self.admission == Admission::Asked && self.large_length().is_some() {
                return Poll::Ready(Ok(None));
            }
            if self.admission != Admission::Granted {
                self.reserved.set(self.partial.len() + self.chunk.len());
                let is_over_budget = self.reserved.bytes() > CLIENT_MEMORY_BYTES_ALWAYS
                    && client_memory::pressure() == Pressure::Over;
                if is_over_budget || self.reserved.total() > RECEIVED_BYTES_PER_CORE {
                    return Poll::Ready(Err(too_busy()));
                }
            }
            let next = Pin::new(&mut self.body).poll_frame(context);
            if next.is_pending()
                && let Some(pace) = &mut self.pace
                && pace.is_too_slow(context)
            {
                return Poll::Ready(Err(too_slow()));
            }
            match ready!(next) {
                None => self.ended = true,
                Some(Ok(frame)) => match frame.into_data() {
                    Ok(data) => {
                        if let Some(pace) = &mut self.pace {
                            pace.record(data.len());
                        }
                        self.push(data);
                    }
                    Err(other) => self.trailers = other.into_trailers().ok(),
                },
                Some(Err(error)) => return Poll::Ready(Err(broken_by(error.into()))),
            }
        }
    }

    /// The first message of a call. A large one is read only when there is room for the whole request.
    pub(super) async fn first(&mut self) -> Result<Option<(Bytes, Option<Room>)>, Status> {
        self.admission = Admission::Asked;
        let mut message = self.next().await?;
        let mut room = None;
        if let Some(length) = message.is_none().then(|| self.large_length()).flatten() {
            room = Box::pin(Room::for_body(length)).await.map_err(|_| too_busy())?;
            self.admission = if room.is_some() { Admission::Granted } else { Admission::Charged };
            // The wait was not the client's.
            self.pace = self.pace.take().map(|_| MinimumRate::default());
            message = self.next().await?;
        }
        self.admission = Admission::Charged;
        Ok(message.map(|message| (message, room)))
    }

    /// The length of the incomplete message, if that exceeds the first window of a stream.
    fn large_length(&self) -> Option<usize> {
        let here: &[u8] = if self.partial.is_empty() { &self.chunk } else { &self.partial };
        let length = message_length(here, self.limit, self.is_gzipped).ok()??;
        (length > crate::limits::FIRST_STREAM_WINDOW_BYTES as usize).then_some(length)
    }

    /// The trailers, once received.
    pub(super) fn trailers(&self) -> Option<&HeaderMap> {
        self.trailers.as_ref()
    }

    /// Whether the body has ended and nothing is buffered.
    pub(crate) fn is_done(&self) -> bool {
        self.partial.is_empty()
            && self.chunk.is_empty()
            && (self.ended || self.body.is_end_stream())
    }

    fn push(&mut self, data: Bytes) {
        if self.partial.is_empty() && self.chunk.is_empty() {
            self.chunk = data;
            return;
        }
        let rest = std::mem::take(&mut self.chunk);
        self.partial.extend_from_slice(&rest);
        self.partial.extend_from_slice(&data);
    }

    /// Takes the next message if it is complete.
    fn take(&mut self) -> Result<Option<Bytes>, Status> {
        let here: &[u8] = if self.partial.is_empty() { &self.chunk } else { &self.partial };
        let Some(length) = message_length(here, self.limit, self.is_gzipped)? else {
            return Ok(None);
        };
        if here.len() < PREFIX_BYTES + length {
            return Ok(None);
        }
        let is_compressed = here[0] == 1;
        if !self.partial.is_empty() {
            self.chunk = std::mem::take(&mut self.partial).freeze();
        }
        self.chunk.advance(PREFIX_BYTES);
        let message = self.chunk.split_to(length);
        Ok(Some(if is_compressed { gunzip(&message, self.limit)? } else { message }))
    }
}

/// Converts a body error. A body built in this process may carry a [`Status`] itself.
fn broken_by(error: BoxError) -> Status {
    match error.downcast::<Status>() {
        Ok(status) => *status,
        Err(reason) if matches!(reason.downcast_ref(), Some(CollectError::Busy)) => too_busy(),
        Err(reason) => {
            Status::new(Code::Canceled, format!("the request was interrupted: {reason}"))
        }
    }
}

/// The memory budget does not allow this request or its response. Uses etcd's text, which clients
/// recognize.
pub fn too_busy() -> Status {
    Status::new(Code::ResourceExhausted, "etcdserver: too many requests")
}

fn too_slow() -> Status {
    Status::new(Code::DeadlineExceeded, "grpc: the request is arriving too slowly")
}

fn broken_off() -> Status {
    Status::new(Code::Internal, "unexpected EOF: the last message is incomplete")
}

/// The length in a message prefix; `None` while the prefix is incomplete.
fn message_length(bytes: &[u8], limit: usize, is_gzipped: bool) -> Result<Option<usize>, Status> {
    let Some((prefix, _)) = bytes.split_first_chunk::<PREFIX_BYTES>() else { return Ok(None) };
    let [flag, length @ ..] = *prefix;
    match flag {
        0 => {}
        1 if is_gzipped => {}
        1 => {
            return Err(Status::new(
                Code::Internal,
                "grpc: compressed flag set with identity or empty encoding",
            ));
        }
        other => {
            return Err(Status::new(
                Code::Internal,
                format!("grpc: received unexpected payload format {other}"),
            ));
        }
    }
    let length = u32::from_be_bytes(length) as usize;
    if length > limit {
        return Err(Status::new(
            Code::ResourceExhausted,
            format!("grpc: received message larger than max ({length} vs. {limit})"),
        ));
    }
    Ok(Some(length))
}

#[cfg(test)]
mod tests {
    use futures_util::{FutureExt, stream};
    use proptest::prelude::*;

    use super::*;
    use crate::BoxedBody;

    fn messages(chunks: Vec<Bytes>, limit: usize) -> Result<Vec<Bytes>, Status> {
        let body = BoxedBody::stream(stream::iter(chunks.into_iter().map(Ok)));
        let mut reader = Messages::new(body, limit);
        let mut found = Vec::new();
        while let Some(message) = reader.next().now_or_never().expect("nothing to wait for")? {
            found.push(message);
        }
        assert!(reader.is_done());
        Ok(found)
    }

    fn framed(message: &[u8]) -> Vec<u8> {
        let mut bytes = vec![0];
        bytes.extend_from_slice(&(message.len() as u32).to_be_bytes());
        bytes.extend_from_slice(message);
        bytes
    }

    #[test]
    fn malformed_frames_get_descriptive_errors() {
        for (sent, expected) in [
            (&[1, 0, 0, 0, 0][..], "compressed flag set"),
            (&[7, 0, 0, 0, 0], "payload format 7"),
            (&[0, 0, 0, 0, 9], "unexpected EOF"),
            (&[0, 0, 0], "unexpected EOF"),
            (&[0, 0, 0, 0, 11], "grpc: received message larger than max (11 vs. 10)"),
            (&[0, 255, 255, 255, 255], "(4294967295 vs. 10)"),
        ] {
            let error = messages(vec![Bytes::copy_from_slice(sent)], 10).expect_err("malformed");
            assert!(error.message.contains(expected), "{error}, not {expected}");
        }
    }

    #[test]
    fn received_bytes_are_bounded_per_core() {
        let whole = Bytes::from(framed(b"abc"));
        let mut others = ReservedBytes::received();
        others.set(RECEIVED_BYTES_PER_CORE - 1);
        // A complete message does not count against the budget.
        assert_eq!(messages(vec![whole.clone()], 10).expect("it is complete"), ["abc"]);
        let parts = || vec![whole.slice(..6), whole.slice(6..)];
        let error = messages(parts(), 10).expect_err("too much");
        assert_eq!(error.code, Code::ResourceExhausted);
        others.set(0);
        assert_eq!(messages(parts(), 10).expect("there is room"), ["abc"]);
        assert_eq!(others.total(), 0);
    }

    proptest! {
        #[test]
        fn messages_survive_any_split(
            sent in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..40), 0..6),
            cuts in prop::collection::vec(0usize..200, 0..12),
        ) {
            let bytes: Vec<u8> = sent.iter().flat_map(|message| framed(message)).collect();
            let mut cuts: Vec<usize> = cuts.into_iter().map(|cut| cut.min(bytes.len())).collect();
            cuts.extend([0, bytes.len()]);
            cuts.sort_unstable();
            let chunks = cuts.windows(2).map(|pair| Bytes::copy_from_slice(&bytes[pair[0]..pair[1]]));
            let found = messages(chunks.collect(), 100).expect("well formed");
            prop_assert_eq!(found, sent);
        }
    }

    #[test]
    fn an_encoded_message_carries_its_length() {
        #[derive(Clone, PartialEq, Message)]
        struct Number {
            #[prost(uint32, tag = "1")]
            value: u32,
        }
        assert_eq!(encode(&Number { value: 300 })[..], [0, 0, 0, 0, 3, 8, 0xac, 2]);
        assert_eq!(encode(&Number { value: 0 })[..], [0, 0, 0, 0, 0]);
    }
}
