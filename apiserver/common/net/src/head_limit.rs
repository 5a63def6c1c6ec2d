//! The limits on a request's head. hyper refuses an HTTP/1.1 head without saying why, so it is measured
//! here first.

use http::StatusCode;

use crate::limits::{HEADER_LIST_BYTES, HTTP1_HEADER_BYTES, HTTP1_HEADER_FIELDS, TARGET_BYTES};

const _: () = assert!(HEADER_LIST_BYTES as usize == HTTP1_HEADER_BYTES, "one message names both");

/// The limit that a head exceeds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum HeadLimit {
    #[error("the request's path and query are longer than {TARGET_BYTES} bytes")]
    Target,
    #[error("the request's headers are larger than {HTTP1_HEADER_BYTES} bytes")]
    Bytes,
    #[error("the request has more than {HTTP1_HEADER_FIELDS} header fields")]
    Fields,
}

impl HeadLimit {
    pub(crate) fn status(self) -> StatusCode {
        match self {
            HeadLimit::Target => StatusCode::URI_TOO_LONG,
            HeadLimit::Bytes | HeadLimit::Fields => StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE,
        }
    }

    /// The last response of an HTTP/1.1 connection.
    pub(crate) fn http1_response(self) -> String {
        let status = self.status();
        let text = format!("{self}\n");
        let headers = "content-type: text/plain; charset=utf-8\r\nconnection: close";
        format!("HTTP/1.1 {status}\r\n{headers}\r\ncontent-length: {}\r\n\r\n{text}", text.len())
    }
}

/// What has arrived of an HTTP/1.1 head.
#[derive(Debug, Default)]
pub(crate) struct HeadSize {
    pub(crate) bytes: usize,
    lines: usize,
    line_bytes: usize,
    method_bytes: usize,
}

impl HeadSize {
    /// Adds the next input, and returns whether the head ends in it.
    pub(crate) fn add(&mut self, mut input: &[u8]) -> Result<bool, HeadLimit> {
        if self.bytes == 0 {
            self.method_bytes = input.iter().take_while(|byte| **byte != b' ').count();
        }
        while !input.is_empty() {
            let end = memchr::memchr(b'\n', input);
            let length = end.map_or(input.len(), |end| end + 1);
            input = &input[length..];
            self.bytes += length;
            self.line_bytes += length;
            if self.lines == 0
                && self.line_bytes > self.method_bytes + TARGET_BYTES + "  HTTP/1.1\r\n".len()
            {
                return Err(HeadLimit::Target);
            }
            if self.bytes >= HTTP1_HEADER_BYTES {
                return Err(HeadLimit::Bytes);
            }
            if end.is_none() {
                break;
            }
            if std::mem::take(&mut self.line_bytes) <= "\r\n".len() {
                return Ok(true);
            }
            if self.lines > HTTP1_HEADER_FIELDS {
                return Err(HeadLimit::Fields);
            }
            self.lines += 1;
        }
        Ok(false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_do_not_depend_on_how_the_head_arrives() {
        for (target_bytes, fields, value_bytes, expected) in [
            (TARGET_BYTES, HTTP1_HEADER_FIELDS, 0, Ok(true)),
            (TARGET_BYTES + 1, 0, 0, Err(HeadLimit::Target)),
            (1, HTTP1_HEADER_FIELDS + 1, 0, Err(HeadLimit::Fields)),
            (1, 2, HTTP1_HEADER_BYTES / 2, Err(HeadLimit::Bytes)),
        ] {
            let headers = format!("a:{}\r\n", "b".repeat(value_bytes)).repeat(fields);
            let body = "c\r\n".repeat(100_000);
            let request =
                format!("PATCH {} HTTP/1.1\r\n{headers}\r\n{body}", "/".repeat(target_bytes));
            for step in [7, 1000, request.len()] {
                let mut size = HeadSize::default();
                let mut results = request.as_bytes().chunks(step).map(|chunk| size.add(chunk));
                assert_eq!(results.find(|result| *result != Ok(false)), Some(expected), "{step}");
            }
        }
    }
}
