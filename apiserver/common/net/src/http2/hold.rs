//! Holds a new HTTP/2 connection while the member does not serve.
//!
//! A gRPC client uses a connection only after the server's SETTINGS, and keeps to its other endpoints
//! until then. Probes and scrapers send their request without waiting. So the SETTINGS are withheld
//! until the member serves or a request arrives.

use std::io;
use std::pin::pin;

use futures_util::future::{Either, select};
use futures_util::io::{AsyncRead, AsyncReadExt};

use super::PREFACE;
use super::frame::{HEAD_BYTES, Head, kind};
use crate::limits::HELD_INPUT_BYTES;
use crate::serving::{Service, Serving};

/// Adds what the client sends meanwhile to `input`. Returns false if the connection is to be closed.
pub(crate) async fn hold(
    serving: &Serving,
    stream: &mut (impl AsyncRead + Unpin),
    input: &mut Vec<u8>,
) -> io::Result<bool> {
    let mut serves = pin!(serving.wait_for(Service::Clients));
    let mut buffer = [0; 512];
    while !has_request(input) && input.len() < HELD_INPUT_BYTES {
        match select(&mut serves, stream.read(&mut buffer)).await {
            Either::Left((serves, _)) => return Ok(serves),
            Either::Right((count, _)) => match count? {
                0 => return Ok(false),
                count => input.extend_from_slice(&buffer[..count]),
            },
        }
    }
    Ok(true)
}

fn has_request(input: &[u8]) -> bool {
    let mut rest = input.get(PREFACE.len()..).unwrap_or_default();
    while let Some((head, after)) = rest.split_first_chunk::<HEAD_BYTES>() {
        let head = Head::parse(*head);
        if head.kind == kind::HEADERS {
            return true;
        }
        rest = after.get(head.length..).unwrap_or_default();
    }
    false
}
