//! The gRPC status: a code and a message, sent in trailers.

use http::{HeaderMap, HeaderValue};
use mainstay_request::Lazy;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};

/// gRPC status codes, with their wire values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[repr(u8)]
pub enum Code {
    Ok = 0,
    Canceled = 1,
    Unknown = 2,
    InvalidArgument = 3,
    DeadlineExceeded = 4,
    NotFound = 5,
    AlreadyExists = 6,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    FailedPrecondition = 9,
    Aborted = 10,
    OutOfRange = 11,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    DataLoss = 15,
    Unauthenticated = 16,
}

impl Code {
    /// All codes, indexed by wire value.
    pub const ALL: [Code; 17] = [
        Code::Ok,
        Code::Canceled,
        Code::Unknown,
        Code::InvalidArgument,
        Code::DeadlineExceeded,
        Code::NotFound,
        Code::AlreadyExists,
        Code::PermissionDenied,
        Code::ResourceExhausted,
        Code::FailedPrecondition,
        Code::Aborted,
        Code::OutOfRange,
        Code::Unimplemented,
        Code::Internal,
        Code::Unavailable,
        Code::DataLoss,
        Code::Unauthenticated,
    ];

    fn digits(self) -> &'static str {
        const DIGITS: [&str; 17] = [
            "0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12", "13", "14", "15",
            "16",
        ];
        DIGITS[self as usize]
    }
}

/// The status of a failed call.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Status {
    pub code: Code,
    pub message: String,
}

impl Status {
    pub fn new(code: Code, message: impl Into<String>) -> Status {
        Status { code, message: message.into() }
    }

    /// The trailers of a successful call.
    pub(super) fn ok_trailers() -> &'static HeaderMap {
        static TRAILERS: Lazy<HeaderMap> = Lazy::new(|| {
            let mut headers = HeaderMap::with_capacity(1);
            headers.insert("grpc-status", HeaderValue::from_static("0"));
            headers
        });
        &TRAILERS
    }

    /// Writes `grpc-status` and `grpc-message`.
    pub(super) fn write_to(&self, headers: &mut HeaderMap) {
        headers.insert("grpc-status", HeaderValue::from_static(self.code.digits()));
        if let Ok(message) = HeaderValue::from_bytes(percent_encode(&self.message).as_bytes()) {
            headers.insert("grpc-message", message);
        }
    }

    /// Parses what [`write_to`](Status::write_to) writes.
    pub(crate) fn read_from(headers: &HeaderMap) -> Option<Status> {
        let number: usize = headers.get("grpc-status")?.to_str().ok()?.parse().ok()?;
        let message = headers.get("grpc-message").map_or(&[][..], |value| value.as_bytes());
        Some(Status::new(*Code::ALL.get(number)?, percent_decode(message)))
    }
}

/// Encodes a `grpc-message`: everything but printable ASCII is escaped, and so is `%`.
fn percent_encode(text: &str) -> String {
    const ESCAPED: &AsciiSet = &CONTROLS.add(b'%');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// The inverse of [`percent_encode`].
fn percent_decode(text: &[u8]) -> String {
    percent_encoding::percent_decode(text).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_are_percent_encoded() {
        for (text, expected) in [
            ("", ""),
            ("etcdserver: key is not provided", "etcdserver: key is not provided"),
            ("100%", "100%25"),
            ("a\nb\0~", "a%0Ab%00~"),
            ("naïve", "na%C3%AFve"),
            ("\u{7f}", "%7F"),
        ] {
            assert_eq!(percent_encode(text), expected);
            assert_eq!(percent_decode(expected.as_bytes()), text);
            assert!(HeaderValue::from_bytes(percent_encode(text).as_bytes()).is_ok());
        }
    }

    #[test]
    fn a_status_is_two_trailers() {
        for code in Code::ALL {
            let mut headers = HeaderMap::new();
            Status::new(code, "why%").write_to(&mut headers);
            assert_eq!(headers["grpc-status"], (code as u8).to_string().as_str());
            assert_eq!(headers["grpc-message"], "why%25");
        }
    }
}
