//! Copies and decodes a response for the audit log, with memory from its user's account.
//!
//! That reservation covers the copies of the text and the audit line, so those are allocated
//! `without_request`. Only the parsed tree counts against the request's own limit.

use std::io::Read as _;

use crate::limits::AUDITED_RESPONSE_BYTES;
use bytes::Bytes;
use http::header::{CONTENT_ENCODING, CONTENT_TYPE};
use http::{HeaderMap, HeaderValue};
use mainstay_json::Value;
use mainstay_json::parser::glance_at_text;
use mainstay_kube_base::encoding;
use mainstay_machinery::codec::{protobuf, yaml};
use mainstay_machinery::schema::Schema;
use mainstay_machinery::value::PROTOBUF_PREFIX;
use mainstay_net::client_memory::{Requester, Reservation};
use mainstay_net::limits::CLIENT_MEMORY_BYTES_ALWAYS;
use mainstay_request::without_request;

/// The body of a response.
pub(super) struct Capture {
    content_type: Option<HeaderValue>,
    is_compressed: bool,
    /// The tree from which the body was encoded. It replaces the parts.
    tree: Option<Value>,
    /// `None` if it does not fit.
    parts: Option<Vec<Bytes>>,
    bytes: usize,
    requester: Requester,
    reservations: Vec<Reservation>,
    /// How many of them are for the parts. The others are for their decoding.
    part_reservations: usize,
}

/// There is no memory for a response.
pub(super) struct TooLarge;

impl Capture {
    pub(super) fn new(headers: &HeaderMap) -> Capture {
        Capture {
            content_type: headers.get(CONTENT_TYPE).cloned(),
            is_compressed: headers.contains_key(CONTENT_ENCODING),
            tree: None,
            parts: Some(Vec::new()),
            bytes: 0,
            requester: Requester::current(),
            reservations: Vec::new(),
            part_reservations: 0,
        }
    }

    /// For a body of so many `bytes` that was encoded from `tree`.
    pub(super) fn of_tree(tree: Value, bytes: usize) -> Capture {
        Capture { tree: Some(tree), bytes, ..Capture::new(&HeaderMap::new()) }
    }

    pub(super) fn add(&mut self, part: Bytes) {
        self.bytes += part.len();
        if self.parts.is_none() || self.reserve(part.len()).is_err() {
            (self.parts, self.reservations) = Default::default();
        }
        self.part_reservations = self.reservations.len();
        self.parts.iter_mut().for_each(|parts| parts.push(part.clone()));
    }

    /// The request has had its effect, so it can be neither delayed nor refused.
    fn reserve(&mut self, bytes: usize) -> Result<(), TooLarge> {
        if self.bytes > AUDITED_RESPONSE_BYTES {
            return Err(TooLarge);
        }
        if self.bytes > CLIENT_MEMORY_BYTES_ALWAYS {
            self.reservations.push(self.requester.try_reserve(bytes).ok_or(TooLarge)?);
        }
        Ok(())
    }

    /// The response, if it is a document. The memory for its line stays reserved until this is dropped.
    pub(super) fn decode(&mut self) -> Result<Option<Value>, TooLarge> {
        // An earlier call may have been interrupted.
        self.reservations.truncate(self.part_reservations);
        mainstay_request::steps(self.bytes / 2);
        if let Some(tree) = self.tree.clone() {
            self.reserve(3 * self.bytes)?;
            return Ok(Some(tree));
        }
        let parts = self.parts.as_ref().ok_or(TooLarge)?;
        let mut body = without_request(|| parts.concat());
        if self.is_compressed {
            // gzip ends with the length of its content.
            self.bytes = body.last_chunk().map_or(0, |length| u32::from_le_bytes(*length) as usize);
            mainstay_request::steps(self.bytes / 2);
            self.reserve(self.bytes)?;
            let buffer = without_request(|| Vec::with_capacity(self.bytes));
            let compressed = std::mem::replace(&mut body, buffer);
            let mut content = flate2::read::GzDecoder::new(&compressed[..]).take(self.bytes as u64);
            if content.read_to_end(&mut body).is_err() {
                return Ok(None);
            }
        }
        // The event is a copy of the text, and so is its line.
        self.reserve(3 * body.len())?;
        let content_type =
            self.content_type.as_ref().and_then(|one| str::from_utf8(one.as_bytes()).ok());
        Ok(match content_type.unwrap_or("") {
            _ if body.starts_with(PROTOBUF_PREFIX) => {
                encoding::decode_stored_protobuf(Schema::builtin(), b"", &body)
                    .ok()
                    .map(Value::Object)
            }
            name if name.contains("yaml") => yaml::parse_untyped(&body).ok(),
            name if name.contains("json") => mainstay_json::parser::parse_enclosing(&body).ok(),
            _ => None,
        })
    }
}

/// False if a body names another kind than `Status`, which shows without decoding it.
pub(super) fn may_be_status(body: &[u8]) -> bool {
    if body.starts_with(PROTOBUF_PREFIX) {
        return protobuf::open(body).is_ok_and(|envelope| envelope.meta.kind == "Status");
    }
    let in_yaml =
        || body.split(|byte| *byte == b'\n').find_map(|line| line.strip_prefix(b"kind: "));
    let kind = glance_at_text(body, ["kind"]).or_else(in_yaml);
    kind.is_none_or(|kind| kind.windows(6).any(|word| word == b"Status"))
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::request::negotiation::Encoding;

    use super::*;

    #[test]
    fn a_status_is_told_from_an_object_in_every_encoding() {
        for encoding in [Encoding::Json, Encoding::Yaml, Encoding::Protobuf] {
            for (kind, pretty) in
                [("Status", false), ("Status", true), ("ConfigMap", false), ("ConfigMap", true)]
            {
                let document =
                    json!({"kind": kind, "apiVersion": "v1", "data": {"kind": "Status"}});
                let body = encoding::encode_value(&document, encoding, pretty);
                assert_eq!(may_be_status(&body), kind == "Status", "{body:?}");
            }
        }
    }
}
