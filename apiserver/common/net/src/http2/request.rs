//! Builds a request from decoded fields, by the rules of RFC 9113, section 8.

use http::header::{self, HeaderMap, HeaderValue};
use http::uri::PathAndQuery;
use http::{Method, Request, StatusCode, Uri, Version};

use super::hpack::{Field, Name};
use crate::head_limit::HeadLimit;
use crate::limits;

/// The result of validating a header block.
pub(super) enum Outcome {
    /// A request and its content-length, if declared.
    Request(Request<()>, Option<u64>),
    /// Respond with this status only.
    Refuse(StatusCode),
    /// Respond with the name of this limit.
    TooLarge(HeadLimit),
    /// A malformed request, which is a stream error.
    Malformed,
}

/// A field or the field list violates a rule.
pub(super) struct Malformed;

/// Collects the fields of one block.
#[derive(Default)]
pub(super) struct Collector {
    method: Option<Method>,
    path: Option<PathAndQuery>,
    authority: Option<HeaderValue>,
    scheme: bool,
    protocol: bool,
    headers: HeaderMap,
    list_bytes: usize,
    malformed: bool,
    has_long_target: bool,
    /// Saves the lookup in a gRPC call or a GET, which have none.
    has_content_length: bool,
}

impl Collector {
    pub(super) fn new() -> Collector {
        Collector { headers: HeaderMap::with_capacity(8), ..Collector::default() }
    }

    pub(super) fn take(&mut self, field: Field, bytes: usize) {
        self.list_bytes += bytes;
        if bytes > limits::TARGET_BYTES && matches!(field, Field::Malformed(Name::Path)) {
            self.has_long_target = true;
        }
        if !self.malformed && !self.is_too_large() {
            self.malformed = self.add(field).is_err();
        }
    }

    fn is_too_large(&self) -> bool {
        self.list_bytes > limits::HEADER_LIST_BYTES as usize
    }

    fn add(&mut self, field: Field) -> Result<(), Malformed> {
        match field {
            Field::Malformed(_) => Err(Malformed),
            Field::Header(name, value) => {
                let of_http1 = super::hpack::is_of_connection(&name)
                    || name == header::TE && value != "trailers";
                if of_http1 {
                    return Err(Malformed);
                }
                self.has_content_length |= name == header::CONTENT_LENGTH;
                // A `HeaderMap` holds 32768 fields; the header list limit is reached long before.
                self.headers.append(name, value);
                Ok(())
            }
            // Pseudo-header fields must precede all others.
            _ if !self.headers.is_empty() => Err(Malformed),
            // Each pseudo-header field may occur once.
            Field::Method(method) => once(self.method.replace(method).is_none()),
            Field::Path(path) => once(self.path.replace(path).is_none()),
            Field::Authority(value) => once(self.authority.replace(value).is_none()),
            Field::Scheme => once(!std::mem::replace(&mut self.scheme, true)),
            Field::Protocol => once(!std::mem::replace(&mut self.protocol, true)),
        }
    }

    /// Builds the request.
    pub(super) fn request(mut self) -> Outcome {
        if self.has_long_target || self.is_too_large() {
            let limit = if self.has_long_target { HeadLimit::Target } else { HeadLimit::Bytes };
            return if self.method == Some(Method::HEAD) {
                Outcome::Refuse(limit.status())
            } else {
                Outcome::TooLarge(limit)
            };
        }
        // `:protocol` is allowed only if the server enables extended CONNECT.
        let (Some(method), false, false) = (self.method, self.malformed, self.protocol) else {
            return Outcome::Malformed;
        };
        if method == Method::CONNECT {
            let good = !self.scheme && self.path.is_none() && self.authority.is_some();
            return if good {
                Outcome::Refuse(StatusCode::NOT_IMPLEMENTED)
            } else {
                Outcome::Malformed
            };
        }
        let (Some(path), true) = (self.path, self.scheme) else {
            return Outcome::Malformed;
        };
        if path.as_str() == "*" && method != Method::OPTIONS {
            return Outcome::Malformed;
        }
        let length = if self.has_content_length { content_length(&self.headers) } else { Ok(None) };
        let Ok(content_length) = length else {
            return Outcome::Malformed;
        };
        if let Some(authority) = self.authority.filter(|authority| !authority.is_empty()) {
            self.headers.insert(header::HOST, authority);
        }
        let mut request = Request::new(());
        *request.method_mut() = method;
        *request.uri_mut() = Uri::from(path);
        *request.version_mut() = Version::HTTP_2;
        *request.headers_mut() = self.headers;
        Outcome::Request(request, content_length)
    }

    /// Builds the trailers.
    pub(super) fn trailers(self) -> Result<HeaderMap, Malformed> {
        let pseudo = self.method.is_some()
            || self.path.is_some()
            || self.authority.is_some()
            || self.scheme
            || self.protocol;
        if self.malformed || pseudo || self.is_too_large() {
            return Err(Malformed);
        }
        Ok(self.headers)
    }
}

fn once(first: bool) -> Result<(), Malformed> {
    if first { Ok(()) } else { Err(Malformed) }
}

/// The content-length, if any. Repeated values must be equal.
fn content_length(headers: &HeaderMap) -> Result<Option<u64>, ()> {
    let mut length = None;
    for value in headers.get_all(header::CONTENT_LENGTH) {
        let text = value.as_bytes();
        if text.is_empty() || text.len() > 18 || !text.iter().all(u8::is_ascii_digit) {
            return Err(());
        }
        let value = text.iter().fold(0, |sum, digit| sum * 10 + u64::from(digit - b'0'));
        if length.is_some_and(|length| length != value) {
            return Err(());
        }
        length = Some(value);
    }
    Ok(length)
}
