//! Decompresses the messages of a call with `grpc-encoding: gzip`. Responses are never compressed.

use std::io::Read as _;
use std::task::{Poll, ready};

use bytes::Bytes;
use flate2::read::MultiGzDecoder;
use futures_util::stream;
use http::HeaderMap;

use super::call::field;
use super::frame::{Messages, frame};
use super::status::{Code, Status};
use crate::{BoxError, BoxedBody, RequestBody};

/// The body of a call with uncompressed messages. `limit` applies to each before and after
/// decompression.
pub fn decompressed(headers: &HeaderMap, body: RequestBody, limit: usize) -> RequestBody {
    if field(headers, "grpc-encoding").is_none_or(|encoding| encoding != "gzip") {
        return body;
    }
    let mut messages = Messages::gzipped(body, limit);
    RequestBody::Made(BoxedBody::stream(stream::poll_fn(move |context| {
        let message = ready!(messages.poll_next(context)).transpose();
        Poll::Ready(
            message.map(|message| message.map(|bytes| frame(&bytes)).map_err(BoxError::from)),
        )
    })))
}

/// Decompresses one message, with grpc-go's error texts.
pub(super) fn gunzip(message: &[u8], limit: usize) -> Result<Bytes, Status> {
    let mut plain = Vec::new();
    MultiGzDecoder::new(message).take(limit as u64 + 1).read_to_end(&mut plain).map_err(
        |error| {
            let text = format!("grpc: failed to decompress the received message: {error}");
            Status::new(Code::Internal, text)
        },
    )?;
    if plain.len() > limit {
        let text = format!("grpc: received message after decompression larger than max {limit}");
        return Err(Status::new(Code::ResourceExhausted, text));
    }
    Ok(plain.into())
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use futures_util::FutureExt as _;

    use super::*;

    fn packed(plain: &[u8]) -> Vec<u8> {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
        encoder.write_all(plain).unwrap();
        let mut message = frame(&encoder.finish().unwrap()).to_vec();
        message[0] = 1;
        message
    }

    #[test]
    fn messages_are_decompressed_within_the_limit() {
        let mut headers = HeaderMap::new();
        headers.insert("grpc-encoding", "gzip".parse().unwrap());
        for (last, code) in [
            (packed(&[0; 1001]), Code::ResourceExhausted),
            (vec![1, 0, 0, 0, 2, b'n', b'o'], Code::Internal),
        ] {
            let sent = [packed(&[7; 1000]), frame(b"plain").to_vec(), last].concat();
            let body = decompressed(&headers, RequestBody::Made(BoxedBody::full(sent)), 1000);
            let mut messages = Messages::new(body, 1000);
            let mut next = || messages.next().now_or_never().unwrap();
            assert_eq!(next().unwrap().unwrap(), [7; 1000][..]);
            assert_eq!(next().unwrap().unwrap(), "plain");
            assert_eq!(next().unwrap_err().code, code);
        }
    }
}
