//! Builds HTTP responses: status code, headers, encoding and compression.

pub(crate) mod encodings;
pub(crate) mod large;
pub mod lists;
pub(crate) mod segments;
pub mod shape;
pub(crate) mod websocket;

use std::io::Write as _;

use bytes::Bytes;
use flate2::write::GzEncoder;
use http::header::{CACHE_CONTROL, CONTENT_TYPE, RETRY_AFTER, WARNING};
use http::{HeaderMap, HeaderName, HeaderValue, Response, StatusCode};
use mainstay_json::Value;
use mainstay_kube_base::encoding::{encode_value, has_protobuf};
use mainstay_kube_base::limits::ESCAPED_BYTES_FACTOR;
use mainstay_machinery::request::negotiation::{Encoding, Representation};
use mainstay_machinery::status::ApiError;
use mainstay_net::BoxedBody;

use crate::limits::{TRUNCATED_WARNING_CHARS, WHOLE_WARNINGS_CHARS};

/// The header that carries the request's audit ID in every response.
pub(crate) const AUDIT_ID: HeaderName = HeaderName::from_static("audit-id");

/// An HTTP response with a boxed body.
pub type HttpResponse = Response<BoxedBody>;

fn build(code: StatusCode, content_type: &'static str, body: BoxedBody) -> HttpResponse {
    let mut response = Response::new(body);
    *response.status_mut() = code;
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache, private"));
    response
}

/// A plain-text response.
pub fn text(code: StatusCode, text: impl Into<Bytes>) -> HttpResponse {
    let mut response = build(code, "text/plain; charset=utf-8", BoxedBody::full(text));
    let nosniff = HeaderValue::from_static("nosniff");
    response.headers_mut().insert(http::header::X_CONTENT_TYPE_OPTIONS, nosniff);
    response
}

/// A 204 No Content response.
pub(crate) fn nothing() -> HttpResponse {
    let mut response = Response::new(BoxedBody::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    add_no_cache(&mut response);
    response
}

/// Appends `Cache-Control: no-cache, private` to the response's own directives.
pub(crate) fn add_no_cache(response: &mut HttpResponse) {
    response.headers_mut().append(CACHE_CONTROL, HeaderValue::from_static("no-cache, private"));
}

/// The plain-text 404 for an unknown path.
pub(crate) fn page_not_found() -> HttpResponse {
    text(StatusCode::NOT_FOUND, "404 page not found\n")
}

/// Encodes a document in the negotiated representation.
pub fn document(
    code: StatusCode,
    document: &Value,
    representation: Representation,
) -> HttpResponse {
    let encoding = match representation.encoding {
        Encoding::Protobuf if !has_protobuf(document) => Encoding::Json,
        encoding => encoding,
    };
    encoded(code, encode_value(document, encoding, representation.pretty), encoding)
}

/// A response whose body is already encoded.
pub fn encoded(code: StatusCode, bytes: Bytes, encoding: Encoding) -> HttpResponse {
    build(code, encoding.content_type(), BoxedBody::full(bytes))
}

/// A response whose body is produced while it is sent.
pub fn streamed(content_type: &'static str, body: BoxedBody) -> HttpResponse {
    build(StatusCode::OK, content_type, body)
}

/// An error as a `Status` response.
pub fn error(error: &ApiError, representation: Representation) -> HttpResponse {
    // Nothing stops the encoding of an error, which may quote its request with every byte escaped.
    mainstay_request::reserve(ESCAPED_BYTES_FACTOR * error.status().message.len());
    let mut response = document(error.code(), &error.to_value(), representation);
    if let Some(seconds) = error.status().retry_after_seconds {
        response.headers_mut().insert(RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}

/// Adds one `Warning` header per message.
pub(crate) fn add_warnings(headers: &mut HeaderMap, warnings: &[String]) {
    let are_long =
        warnings.iter().flat_map(|text| text.chars()).nth(WHOLE_WARNINGS_CHARS).is_some();
    for text in warnings {
        let text = match text.char_indices().nth(TRUNCATED_WARNING_CHARS) {
            Some((end, _)) if are_long => &text[..end],
            _ => text,
        };
        let escaped = text.replace('\\', "\\\\").replace('"', "\\\"");
        if let Ok(value) = HeaderValue::from_bytes(format!("299 - \"{escaped}\"").as_bytes()) {
            headers.append(WARNING, value);
        }
    }
}

/// Whether the client accepts gzip.
pub(crate) fn accepts_gzip(headers: &HeaderMap) -> bool {
    let accepted = headers.get_all(http::header::ACCEPT_ENCODING).iter();
    accepted
        .filter_map(|value| str::from_utf8(value.as_bytes()).ok())
        .flat_map(|value| value.split(','))
        .any(|one| {
            let (coding, weight) = one.split_once(';').unwrap_or((one, ""));
            let weight =
                weight.trim().strip_prefix(['q', 'Q']).and_then(|rest| rest.strip_prefix('='));
            let weight = weight.and_then(|number| number.parse::<f32>().ok());
            coding.trim() == "gzip" && weight.is_none_or(|weight| weight > 0.0)
        })
}

/// A gzip stream that is fed chunk by chunk.
pub struct GzipStream(Option<GzEncoder<Vec<u8>>>);

impl GzipStream {
    pub(crate) fn new() -> GzipStream {
        GzipStream(Some(GzEncoder::new(Vec::new(), mainstay_kube_base::gzip_parts::LIST_LEVEL)))
    }

    /// Compresses a chunk and returns the output that is ready.
    pub fn push(&mut self, chunk: &[u8]) -> Bytes {
        let Some(encoder) = &mut self.0 else { return Bytes::new() };
        encoder.write_all(chunk).expect("writing to memory works");
        Bytes::from(std::mem::take(encoder.get_mut()))
    }

    /// Ends the stream and returns the remaining output.
    pub fn finish(&mut self) -> Bytes {
        let rest = self.0.take().map(|encoder| encoder.finish().expect("writing to memory works"));
        Bytes::from(rest.unwrap_or_default())
    }
}

impl Default for GzipStream {
    fn default() -> GzipStream {
        GzipStream::new()
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use super::*;

    #[test]
    fn warnings_are_quoted() {
        let mut headers = HeaderMap::new();
        add_warnings(&mut headers, &["unknown field \"a\"".to_owned()]);
        assert_eq!(headers[WARNING], "299 - \"unknown field \\\"a\\\"\"");
    }

    /// The lengths are those that kube-apiserver 1.34 sends.
    #[test]
    fn long_warnings_are_truncated() {
        for (chars, expected) in [(3780, [316, 3780]), (3781, [256, 256])] {
            let mut headers = HeaderMap::new();
            add_warnings(&mut headers, &["b".repeat(316), "é".repeat(chars)]);
            let length = |value: &HeaderValue| {
                str::from_utf8(value.as_bytes()).unwrap().chars().count() - "299 - \"\"".len()
            };
            assert_eq!(Vec::from_iter(headers.get_all(WARNING).iter().map(length)), expected);
        }
    }

    #[test]
    fn gzip_stream_round_trips() {
        let mut stream = GzipStream::new();
        let mut sent = Vec::new();
        for chunk in [&b"hello "[..], b"", b"world"] {
            sent.extend_from_slice(&stream.push(chunk));
        }
        sent.extend_from_slice(&stream.finish());
        let mut text = String::new();
        flate2::read::GzDecoder::new(&sent[..]).read_to_string(&mut text).unwrap();
        assert_eq!(text, "hello world");
    }

    #[test]
    fn parses_accept_encoding() {
        let cases = [
            ("gzip", true),
            ("deflate, gzip;q=1.0", true),
            ("br", false),
            ("gzip;q=0", false),
            ("gzip;Q=0", false),
            ("br, gzip; q=0.000", false),
        ];
        for (value, expected) in cases {
            let mut headers = HeaderMap::new();
            headers.insert("accept-encoding", value.parse().unwrap());
            assert_eq!(accepts_gzip(&headers), expected);
        }
    }
}
