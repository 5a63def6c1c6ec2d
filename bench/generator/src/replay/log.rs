//! Reads the events of an audit log, one line at a time.

use crate::limits;
use crate::result::summary::printable;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};
use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Seek};
use std::path::Path;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// The fields of an `audit.k8s.io/v1` Event that a replay uses.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", expecting = "an audit event")]
pub(super) struct AuditEvent {
    pub(super) stage: Stage,
    #[serde(rename = "auditID")]
    pub(super) id: Option<String>,
    pub(super) verb: String,
    #[serde(rename = "requestURI")]
    pub(super) uri: String,
    pub(super) user: Option<User>,
    pub(super) impersonated_user: Option<User>,
    pub(super) user_agent: Option<String>,
    pub(super) object_ref: Option<ObjectRef>,
    pub(super) response_status: Option<Status>,
    pub(super) request_object: Option<Value>,
    pub(super) response_object: Option<ResponseObject>,
    pub(super) request_received_timestamp: Timestamp,
    pub(super) stage_timestamp: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
pub(super) enum Stage {
    RequestReceived,
    ResponseStarted,
    ResponseComplete,
    Panic,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct User {
    pub(super) username: Option<String>,
    pub(super) groups: Option<Vec<String>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ObjectRef {
    pub(super) api_group: Option<String>,
    pub(super) api_version: Option<String>,
    pub(super) resource: Option<String>,
    pub(super) subresource: Option<String>,
    pub(super) namespace: Option<String>,
    pub(super) name: Option<String>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Status {
    pub(super) code: Option<u16>,
}

/// The rest of a response is passed over, because a list can be very large.
#[derive(Debug, Deserialize)]
pub(super) struct ResponseObject {
    pub(super) metadata: Option<ResponseMetadata>,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct ResponseMetadata {
    pub(super) name: Option<String>,
    pub(super) labels: Option<Map<String, Value>>,
}

/// Microseconds since 1970.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timestamp(pub(super) i64);

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let text = String::deserialize(from)?;
        match OffsetDateTime::parse(&text, &Rfc3339) {
            Ok(time) => Ok(Self((time.unix_timestamp_nanos() / 1000) as i64)),
            Err(_) => Err(serde::de::Error::custom(format!("{text:?} is not an RFC 3339 time"))),
        }
    }
}

/// An audit log that can be read several times.
#[derive(Debug)]
pub struct LogFile {
    pub name: String,
    file: File,
    /// Later lines are ignored: the server under load may be the one that writes them.
    pub length: u64,
}

impl LogFile {
    /// A pipe, or standard input for `-`, is first copied to a temporary file without a name.
    pub fn open(path: &Path) -> Result<Self, String> {
        let is_stdin = path == Path::new("-");
        let name = if is_stdin { "standard input".to_owned() } else { path.display().to_string() };
        let spool = |source: &mut dyn Read| {
            let mut file = tempfile::tempfile()?;
            io::copy(source, &mut file).map(|_| file)
        };
        let open = || -> io::Result<_> {
            let mut file = if is_stdin { spool(&mut io::stdin())? } else { File::open(path)? };
            if !file.metadata()?.is_file() {
                file = spool(&mut file)?;
            }
            Ok((file.metadata()?.len(), file))
        };
        let (length, file) = open().map_err(|error| format!("cannot read {name}: {error}"))?;
        Ok(Self { name, file, length })
    }

    /// Reads from the beginning. Only one reader may be in use at a time.
    pub(super) fn events(&self) -> Result<Events, String> {
        let open = || {
            let mut file = self.file.try_clone()?;
            file.rewind()?;
            Events::new(&self.name, file.take(self.length))
        };
        open().map_err(|error| format!("cannot read {}: {error}", self.name))
    }
}

pub(super) struct Events {
    name: String,
    reader: Box<dyn BufRead>,
    buffer: Vec<u8>,
    /// The number of the last line that was read, from 1.
    pub(super) line: u64,
    has_event: bool,
    /// The incomplete line at the end of the log.
    pub(super) torn_line: Option<u64>,
}

impl Events {
    pub(super) fn new(name: &str, source: impl Read + 'static) -> io::Result<Self> {
        let mut reader: Box<dyn BufRead> = Box::new(BufReader::new(source));
        if reader.fill_buf()?.starts_with(&[0x1f, 0x8b]) {
            reader = Box::new(BufReader::new(flate2::bufread::MultiGzDecoder::new(reader)));
        }
        let name = name.to_owned();
        Ok(Self { name, reader, buffer: Vec::new(), line: 0, has_event: false, torn_line: None })
    }

    /// The next event, or `None` at the end. An error names the line.
    pub(super) fn next(&mut self) -> Result<Option<AuditEvent>, String> {
        if !self.read_line()? {
            return Ok(None);
        }
        let line = self.line;
        let is_terminated = self.buffer.ends_with(b"\n");
        if self.buffer.starts_with(&[0xff, 0xfe]) || self.buffer.starts_with(&[0xfe, 0xff]) {
            return Err(self.failure(line, "the file is UTF-16; convert it to UTF-8"));
        }
        let error = match serde_json::from_slice(trimmed(&self.buffer)) {
            Ok(event) => {
                self.has_event = true;
                return Ok(Some(event));
            }
            Err(error) => error,
        };
        let is_cut = error.is_eof() || (error.is_syntax() && !is_terminated);
        let is_event = trimmed(&self.buffer).starts_with(b"{");
        if is_cut && is_event && self.has_event && !self.read_line()? {
            self.torn_line = Some(line);
            return Ok(None);
        }
        let text = printable(&error.to_string());
        let cause = text.rsplit_once(" at line ").map_or(&*text, |(cause, _)| cause);
        let cause: String = cause.chars().take(limits::ERROR_MESSAGE_CHARS_MAX).collect();
        let column = error.column();
        let expected = "expected one audit event (audit.k8s.io/v1) as JSON on each line";
        Err(self.failure(line, &format!("{cause} at column {column}; {expected}")))
    }

    /// Reads the next line that is not blank. Returns `false` at the end.
    fn read_line(&mut self) -> Result<bool, String> {
        loop {
            self.buffer.clear();
            self.line += 1;
            let limit = limits::AUDIT_LINE_BYTES_MAX;
            let is_last = match (&mut self.reader).take(limit).read_until(b'\n', &mut self.buffer) {
                Ok(length) if length as u64 == limit => {
                    let advice = "remove its responseObject, which a replay does not need";
                    return Err(self.failure(self.line, &format!("over {limit} bytes; {advice}")));
                }
                Ok(length) => length == 0,
                // The compressed stream was cut.
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => {
                    self.reader = Box::new(io::empty());
                    self.torn_line = Some(self.line);
                    true
                }
                Err(error) => return Err(self.failure(self.line, &error.to_string())),
            };
            if !trimmed(&self.buffer).is_empty() {
                return Ok(true);
            } else if is_last {
                return Ok(false);
            }
        }
    }

    fn failure(&self, line: u64, cause: &str) -> String {
        format!("{}, line {line}: {cause}", self.name)
    }
}

/// A line without a byte order mark, white space, and the zeros that a crash or a rotation leaves.
fn trimmed(line: &[u8]) -> &[u8] {
    let line = line.strip_prefix(b"\xef\xbb\xbf").unwrap_or(line);
    let is_text = |byte: &u8| *byte != 0 && !byte.is_ascii_whitespace();
    let start = line.iter().position(is_text).unwrap_or(0);
    &line[start..line.iter().rposition(is_text).map_or(0, |last| last + 1)]
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    const LINE: &str = r#"{"stage":"ResponseComplete","verb":"get","requestURI":"/version","requestReceivedTimestamp":"2026-01-01T00:00:00.000001Z"}"#;

    /// The number of events, and the torn line.
    fn read(bytes: impl Into<Vec<u8>>) -> Result<(usize, Option<u64>), String> {
        let mut events = Events::new("a", io::Cursor::new(bytes.into())).unwrap();
        let mut count = 0;
        while events.next()?.is_some() {
            count += 1;
        }
        Ok((count, events.torn_line))
    }

    fn gzip(text: &str) -> Vec<u8> {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::none());
        encoder.write_all(text.as_bytes()).unwrap();
        encoder.finish().unwrap()
    }

    #[test]
    fn line_ends_marks_and_compression_change_nothing() {
        let line = format!("{LINE}\n");
        for bytes in [
            format!("{LINE}\n{LINE}").into_bytes(),
            format!("\u{feff}{LINE}\r\n\r\n{LINE}\r\n").into_bytes(),
            format!("\0\0{LINE}\n {LINE}\n\0\0").into_bytes(),
            [gzip(&line), gzip(&line)].concat(),
        ] {
            assert_eq!(read(bytes), Ok((2, None)));
        }
    }

    #[test]
    fn the_last_line_may_be_torn_anywhere() {
        let compressed = gzip(&format!("{LINE}\n{LINE}\n"));
        for length in 1..LINE.len() {
            for end in ["", "\r\n"] {
                let text = format!("{LINE}\n{}{end}", &LINE[..length]);
                assert_eq!(read(text.clone()), Ok((1, Some(2))), "{text}");
            }
            assert_eq!(
                read(&compressed[..compressed.len() - 15 - length.min(100)]),
                Ok((1, Some(2)))
            );
        }
    }

    #[test]
    fn other_bad_input_names_its_line() {
        for (text, expected) in [
            (format!("{LINE}\n{}\n{LINE}\n", &LINE[..30]), "line 2: EOF"),
            (format!("{LINE}\n\nhello"), "line 3: expected value"),
            (format!("{LINE}\n{{}}\n"), "line 2: missing field `stage`"),
            (LINE.replace("01T", "41T"), "line 1: \"2026-01-41"),
            (LINE[..30].to_owned(), "line 1: EOF"),
        ] {
            let error = read(text).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
        assert!(read(&b"\xff\xfe{\0"[..]).unwrap_err().contains("UTF-16"));
    }
}
