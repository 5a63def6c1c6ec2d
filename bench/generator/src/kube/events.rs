//! Splits the body of a watch into events.

use super::client::Response;
use super::protobuf;
use crate::limits;
use crate::load::grpc::{CallError, error_text};
use bytes::{Buf, Bytes};

/// How the events of a watch are delimited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Framing {
    /// JSON: one event per line.
    Lines,
    /// Protobuf: a big-endian length of four bytes before each event.
    LengthPrefixed,
}

/// An open watch. It holds no buffer between events, because a simulation has millions of them.
pub(crate) struct EventStream {
    response: Response,
    splitter: Splitter,
}

impl EventStream {
    pub(crate) fn new(response: Response) -> Self {
        let framing = if response.is_protobuf { Framing::LengthPrefixed } else { Framing::Lines };
        Self { response, splitter: Splitter { framing, chunk: Bytes::new(), partial: Vec::new() } }
    }

    /// The type of one of its events. An `ERROR` event is an error with the server's message.
    pub(crate) fn checked_type<'a>(&self, event: &'a [u8]) -> Result<&'a [u8], CallError> {
        const MALFORMED: CallError = CallError::Protocol("a watch event is malformed");
        let refused = |status, message| CallError::Refused { status, message: error_text(message) };
        if self.response.is_protobuf {
            let (kind, object) = protobuf::watch_event(event).ok_or(MALFORMED)?;
            if kind != b"ERROR" {
                return Ok(kind);
            }
            let (status, message) = protobuf::status(object).ok_or(MALFORMED)?;
            return Err(refused(status, message));
        }
        let rest = event.strip_prefix(br#"{"type":""#).ok_or(MALFORMED)?;
        let kind = &rest[..memchr::memchr(b'"', rest).ok_or(MALFORMED)?];
        if kind != b"ERROR" {
            return Ok(kind);
        }
        let event: serde_json::Value = serde_json::from_slice(event).map_err(|_| MALFORMED)?;
        let status = event["object"]["code"].as_u64().and_then(|code| code.try_into().ok());
        let message = event["object"]["message"].as_str().unwrap_or_default();
        Err(refused(status.unwrap_or(500), message.as_bytes()))
    }

    /// The resource version of the object in one of its events.
    pub(crate) fn revision(&self, event: &[u8]) -> Option<u64> {
        if self.response.is_protobuf {
            return protobuf::resource_version(protobuf::watch_event(event)?.1);
        }
        let metadata = &event[memchr::memmem::find(event, br#""metadata":"#)?..];
        let version = super::objects::string_member(metadata, "resourceVersion")?;
        std::str::from_utf8(&metadata[version]).ok()?.parse().ok()
    }

    /// The next event without its delimiter, or `None` when the server ended the watch.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, CallError> {
        loop {
            if let Some(event) = self.splitter.next()? {
                return Ok(Some(event));
            }
            match self.response.chunk().await? {
                Some(chunk) => self.splitter.chunk = chunk,
                None => return Ok(None),
            }
        }
    }
}

struct Splitter {
    framing: Framing,
    /// The unread rest of the last chunk.
    chunk: Bytes,
    /// The beginning of an event that spans chunks.
    partial: Vec<u8>,
}

impl Splitter {
    fn next(&mut self) -> Result<Option<Bytes>, CallError> {
        let end = self.bytes_to_event_end();
        let Some(needed) = end.filter(|end| *end <= self.chunk.len()) else {
            self.partial.reserve(end.unwrap_or(0).min(limits::EVENT_BYTES_MAX));
            // Taking the chunk releases the connection's read buffer, which it points into.
            self.partial.extend_from_slice(&std::mem::take(&mut self.chunk));
            return if self.partial.len() > limits::EVENT_BYTES_MAX {
                Err(CallError::Protocol("a watch event is larger than the limit"))
            } else {
                Ok(None)
            };
        };
        let mut event = self.chunk.split_to(needed);
        if !self.partial.is_empty() {
            self.partial.extend_from_slice(&event);
            event = std::mem::take(&mut self.partial).into();
        }
        match self.framing {
            Framing::Lines => event.truncate(event.len() - 1),
            Framing::LengthPrefixed => event.advance(4),
        }
        Ok(Some(event))
    }

    /// How many bytes the current event has from the start of `chunk`, if that is known.
    fn bytes_to_event_end(&self) -> Option<usize> {
        match self.framing {
            Framing::Lines => Some(memchr::memchr(b'\n', &self.chunk)? + 1),
            Framing::LengthPrefixed => {
                let mut bytes = self.partial.iter().chain(&self.chunk).copied();
                let prefix = [bytes.next()?, bytes.next()?, bytes.next()?, bytes.next()?];
                (4 + u32::from_be_bytes(prefix) as usize).checked_sub(self.partial.len())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_are_split_wherever_the_chunks_end() {
        for (framing, stream) in [
            (Framing::Lines, &b"abc\n\nz\n"[..]),
            (Framing::LengthPrefixed, b"\0\0\0\x03abc\0\0\0\0\0\0\0\x01z"),
        ] {
            for step in 1..=stream.len() {
                let mut splitter = Splitter { framing, chunk: Bytes::new(), partial: Vec::new() };
                let mut events = Vec::new();
                for chunk in stream.chunks(step) {
                    splitter.chunk = Bytes::copy_from_slice(chunk);
                    events.extend(std::iter::from_fn(|| splitter.next().unwrap()));
                }
                assert_eq!(events, [&b"abc"[..], b"", b"z"], "{framing:?}, chunks of {step}");
                assert_eq!(splitter.partial.capacity(), 0);
            }
        }
    }
}
