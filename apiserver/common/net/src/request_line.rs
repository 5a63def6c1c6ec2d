//! Percent-encodes characters that Go's servers accept raw in a request target, as in
//! `?labelSelector=a>1`, before the stricter parsers here see them.

use std::cell::Cell;
use std::rc::Rc;

use bytes::Bytes;

use crate::head_limit::{HeadLimit, HeadSize};

/// Whether the byte needs encoding.
fn is_raw(byte: u8) -> bool {
    matches!(byte, b'"' | b'<' | b'>' | b'^' | b'`')
}

/// The target with those characters encoded; `None` if it has none.
pub(super) fn encode_raw(target: &[u8]) -> Option<Vec<u8>> {
    let found = memchr::memchr3(b'"', b'<', b'>', target);
    if found.is_none() && memchr::memchr2(b'^', b'`', target).is_none() {
        return None;
    }
    let mut encoded = Vec::with_capacity(target.len() + 8);
    for byte in target {
        if is_raw(*byte) {
            encoded.extend_from_slice(percent_encoding::percent_encode_byte(*byte).as_bytes());
        } else {
            encoded.push(*byte);
        }
    }
    Some(encoded)
}

/// Finds the request lines in an HTTP/1.1 client's input, chunk by chunk. The default value finds
/// none and is for outbound connections.
#[derive(Default)]
pub(super) struct RequestLines {
    /// No body is being received, so the next chunk may start a request.
    between_bodies: Rc<Cell<bool>>,
    /// The last chunk ended within a request line.
    inside: bool,
    /// The head that is being received.
    head: Option<HeadSize>,
    /// The limit that it exceeds.
    pub(super) exceeded: Option<HeadLimit>,
}

impl RequestLines {
    pub(super) fn new(between_bodies: Rc<Cell<bool>>) -> RequestLines {
        RequestLines { between_bodies, ..RequestLines::default() }
    }

    /// Measures a rewritten chunk. Returns the bytes of a head that is still incomplete.
    pub(super) fn measure(&mut self, chunk: &[u8]) -> usize {
        if self.head.is_none() && self.between_bodies.get() && begins_request(chunk) {
            self.head = Some(HeadSize::default());
        }
        let Some(head) = &mut self.head else { return 0 };
        match head.add(chunk) {
            Ok(false) => return head.bytes,
            Ok(true) => self.head = None,
            Err(limit) => self.exceeded = Some(limit),
        }
        0
    }

    /// The chunk with its request line encoded; `None` if it needs no change.
    pub(super) fn rewrite(&mut self, chunk: &[u8]) -> Option<Bytes> {
        if !(self.inside || self.between_bodies.get() && begins_request(chunk)) {
            return None;
        }
        let end = memchr::memchr(b'\n', chunk);
        self.inside = end.is_none();
        let (line, rest) = chunk.split_at(end.unwrap_or(chunk.len()));
        let mut rewritten = encode_raw(line)?;
        rewritten.extend_from_slice(rest);
        Some(rewritten.into())
    }
}

/// Whether the chunk starts like `GET /`.
fn begins_request(chunk: &[u8]) -> bool {
    let method = chunk.iter().take_while(|byte| byte.is_ascii_uppercase()).count();
    method > 0 && chunk[method..].starts_with(b" /")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_request_lines_are_rewritten() {
        for (chunks, is_between, expected) in [
            (
                &["GET /a?b>1 HTTP/1.1\r\nX: >\r\n\r\n"][..],
                true,
                "GET /a?b%3E1 HTTP/1.1\r\nX: >\r\n\r\n",
            ),
            (
                &["GET /a?", "b>1 HTTP/1.1\r\nX: >", "<\r\n\r\n"],
                true,
                "GET /a?b%3E1 HTTP/1.1\r\nX: ><\r\n\r\n",
            ),
            (&["GET /a?b>1 HTTP/1.1\r\n"], false, "GET /a?b>1 HTTP/1.1\r\n"),
            (&["X: >\r\n"], true, "X: >\r\n"),
            (&["", "GET /\r\n"], true, "GET /\r\n"),
        ] {
            let mut lines = RequestLines::new(Rc::new(Cell::new(is_between)));
            let rewritten: Vec<u8> = chunks
                .iter()
                .flat_map(|chunk| {
                    lines.rewrite(chunk.as_bytes()).unwrap_or_else(|| (*chunk).into())
                })
                .collect();
            assert_eq!(String::from_utf8(rewritten).unwrap(), expected);
        }
    }
}
