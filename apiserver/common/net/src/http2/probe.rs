//! Reads the first request of a connection and responds to it, without a [`Connection`].
//!
//! [`Connection`]: super::Connection

use bytes::{BufMut, BytesMut};
use http::{Method, header};

use super::frame::{self, HEAD_BYTES, Head, flag, kind};
use super::hpack::{Decoder, Field};
use super::{ErrorCode, PREFACE, settings};
use crate::probes::First;

/// `:status: 200`, and the name of a `content-type`, from HPACK's static table.
const OK_WITH_CONTENT_TYPE: [u8; 3] = [0x88, 0x0f, 0x10];

/// What a client's input holds so far. It starts with the preface.
pub(crate) fn first_request(input: &[u8]) -> First {
    let mut rest = &input[PREFACE.len()..];
    while let Some((head, after)) = rest.split_first_chunk::<HEAD_BYTES>() {
        let head = Head::parse(*head);
        let Some((payload, after)) = after.split_at_checked(head.length) else { break };
        match head.kind {
            kind::SETTINGS | kind::WINDOW_UPDATE | kind::PRIORITY => rest = after,
            kind::HEADERS => return get(head, payload).unwrap_or(First::Other),
            _ => return First::Other,
        }
    }
    First::Incomplete
}

fn get(head: Head, payload: &[u8]) -> Option<First> {
    const PRIORITY_BYTES: usize = 5;
    let block = frame::unpad(&head, payload).ok()?;
    let block = block.get(if head.has(flag::PRIORITY) { PRIORITY_BYTES } else { 0 }..)?;
    let mut is_get = false;
    let mut target = None;
    let mut authorization = Vec::new();
    let take = |field, _| match field {
        Field::Method(method) => is_get = method == Method::GET,
        Field::Path(path) => target = Some(path.as_str().to_owned()),
        Field::Header(name, value) if name == header::AUTHORIZATION => {
            authorization = value.as_bytes().to_vec();
        }
        _ => {}
    };
    Decoder::default().decode(block, take).ok()?;
    let is_whole = head.has(flag::END_HEADERS) && head.has(flag::END_STREAM);
    let target = target.filter(|_| is_get && is_whole)?;
    Some(First::Get { target, authorization, stream: Some(head.stream) })
}

/// All that the server sends on a connection that ends after one short response. The client repeats
/// its later requests on another.
pub(crate) fn only_response(stream: u32, content_type: &str, body: &[u8]) -> Vec<u8> {
    let mut output = BytesMut::new();
    settings::write_own(&mut output, 1);
    Head { length: 0, kind: kind::SETTINGS, flags: flag::ACK, stream: 0 }.write(&mut output);
    let length = [content_type.len() as u8];
    let block = [&OK_WITH_CONTENT_TYPE[..], &length, content_type.as_bytes()].concat();
    frame::write_headers(&mut output, stream, &block, false, frame::FRAME_BYTES);
    Head { length: body.len(), kind: kind::DATA, flags: flag::END_STREAM, stream }
        .write(&mut output);
    output.put_slice(body);
    frame::write_goaway(&mut output, stream, ErrorCode::NO_ERROR, "");
    output.into()
}
