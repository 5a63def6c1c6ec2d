//! Formats a log record as one line of text or JSON.

use std::fmt::Write as _;

use time::OffsetDateTime;
use time::format_description::BorrowedFormatItem;
use time::macros::format_description;

use super::{LogFormat, LogLevel};
use crate::limits::LOG_VALUE_BYTES;

const TIME: &[BorrowedFormatItem<'_>] =
    format_description!("[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:6]Z");

/// One log event.
#[derive(Debug)]
pub(super) struct Record {
    pub(super) time: OffsetDateTime,
    pub(super) level: LogLevel,
    /// The module that logged it.
    pub(super) caller: &'static str,
    pub(super) message: String,
    pub(super) fields: Vec<(&'static str, FieldValue)>,
}

#[derive(Debug)]
pub(super) enum FieldValue {
    /// A number or a boolean, which JSON writes without quotes.
    Literal(String),
    Text(String),
}

impl Record {
    /// The line, with its newline. Control characters are escaped, so that a client's text cannot
    /// forge a line or drive a terminal.
    pub(super) fn line(&self, format: LogFormat) -> String {
        let time = self.time.format(TIME).unwrap_or_default();
        let mut line = match format {
            LogFormat::Text => self.text(&time),
            LogFormat::Json => self.json(&time),
        };
        line.push('\n');
        line
    }

    fn text(&self, time: &str) -> String {
        let level = if self.level == LogLevel::Warn { "warning" } else { self.level.name() };
        let mut line = format!("{time} {level}: ");
        escape(&self.message, &[], &mut line);
        for (name, FieldValue::Literal(value) | FieldValue::Text(value)) in &self.fields {
            let is_plain = |byte: u8| byte.is_ascii_graphic() && !matches!(byte, b'"' | b'\\');
            let _infallible = write!(line, " {name}=");
            if !value.is_empty() && value.bytes().all(is_plain) {
                escape(value, &[], &mut line);
            } else {
                quote(value, &mut line);
            }
        }
        line
    }

    /// Uses the keys of etcd's JSON log.
    fn json(&self, time: &str) -> String {
        let level = self.level.name();
        let caller = self.caller;
        let mut line = format!(r#"{{"level":"{level}","ts":"{time}","caller":"{caller}","msg":"#);
        quote(&self.message, &mut line);
        for (name, value) in &self.fields {
            line.push(',');
            quote(name, &mut line);
            line.push(':');
            match value {
                FieldValue::Literal(value) => line.push_str(value),
                FieldValue::Text(value) => quote(value, &mut line),
            }
        }
        line.push('}');
        line
    }
}

/// Appends `text` as a JSON string.
fn quote(text: &str, line: &mut String) {
    line.push('"');
    escape(text, &['"', '\\'], line);
    line.push('"');
}

/// Appends at most [`LOG_VALUE_BYTES`] of `text`, escaping control characters and `special`.
fn escape(text: &str, special: &[char], line: &mut String) {
    for (offset, character) in text.char_indices() {
        match character {
            _ if offset >= LOG_VALUE_BYTES => return line.push_str("..."),
            '\n' => line.push_str("\\n"),
            _ if special.contains(&character) => line.extend(['\\', character]),
            _ if character.is_control() => {
                let _infallible = write!(line, "\\u{:04x}", u32::from(character));
            }
            _ => line.push(character),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(message: &str) -> Record {
        Record {
            time: OffsetDateTime::from_unix_timestamp_nanos(86_400_000_123_456).unwrap(),
            level: LogLevel::Warn,
            caller: "mainstay_net::tls",
            message: message.to_owned(),
            fields: vec![
                ("term", FieldValue::Literal("7".to_owned())),
                ("peer", FieldValue::Text("10.0.0.1:2380".to_owned())),
                ("subject", FieldValue::Text("CN=\"a\" b\\".to_owned())),
            ],
        }
    }

    #[test]
    fn client_text_stays_on_one_line() {
        let record = record("a\nb\u{1b}[2J \"c\"");
        assert_eq!(
            record.line(LogFormat::Text),
            "1970-01-02T00:00:00.000123Z warning: a\\nb\\u001b[2J \"c\" term=7 peer=10.0.0.1:2380 \
             subject=\"CN=\\\"a\\\" b\\\\\"\n"
        );
        assert_eq!(
            record.line(LogFormat::Json),
            concat!(
                r#"{"level":"warn","ts":"1970-01-02T00:00:00.000123Z","caller":"mainstay_net::tls","#,
                r#""msg":"a\nb\u001b[2J \"c\"","term":7,"peer":"10.0.0.1:2380","#,
                r#""subject":"CN=\"a\" b\\"}"#,
                "\n"
            )
        );
    }

    #[test]
    fn long_values_are_truncated() {
        let line = record(&"é".repeat(LOG_VALUE_BYTES)).line(LogFormat::Text);
        assert!(line.len() < LOG_VALUE_BYTES + 200 && line.contains("é... term=7"), "{line}");
    }
}
