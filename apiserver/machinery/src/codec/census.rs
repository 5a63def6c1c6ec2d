//! Counts what a document would decode to, without allocating, so that its memory can be reserved first.

use mainstay_json::parser::string_length;
use memchr::memmem;
use minicbor::data::Token;

use super::Format;
use super::limits::DEPTH;
use super::protobuf::wire::{Wire, fields};
use crate::value::PROTOBUF_PREFIX;

/// About how many values a document has. What YAML aliases add has limits of its own.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Census {
    /// Members and elements.
    pub values: usize,
    /// Objects and lists.
    pub containers: usize,
}

impl Census {
    /// A malformed document counts at least as far as a decoder would read it.
    pub fn of(format: Format, document: &[u8]) -> Census {
        let mut census = Census::default();
        match format {
            Format::Json | Format::Yaml => census.text(document),
            Format::Protobuf => {
                census.message(document.strip_prefix(PROTOBUF_PREFIX).unwrap_or(document), 0)
            }
            Format::Cbor => census.cbor(document),
        }
        census
    }

    /// Skips strings for as long as the text is JSON. In YAML a quote need not begin one.
    fn text(&mut self, mut rest: &[u8]) {
        let mut previous = b',';
        while let Some(&byte) = rest.first() {
            let mut length = 1;
            match byte {
                b'"' if b"{[,:".contains(&previous) => length = string_length(rest),
                b'{' | b'[' => {
                    (self.values, self.containers) = (self.values + 1, self.containers + 1)
                }
                b',' => self.values += 1,
                b':' if previous == b'"' && self.containers > 0 => {}
                _ if byte.is_ascii_whitespace() => {}
                _ if self.containers > 0
                    && (byte.is_ascii_alphanumeric() || b"]}+-.".contains(&byte)) => {}
                _ => break,
            }
            if !byte.is_ascii_whitespace() {
                previous = byte;
            }
            rest = &rest[length..];
        }
        if !rest.is_empty() {
            let count = |mark: &&str| memmem::find_iter(rest, mark).count();
            self.values += [",", "\n"].iter().map(count).sum::<usize>();
            self.containers += ["{", "[", ":\n", "- "].iter().map(count).sum::<usize>();
        }
    }

    /// Without the schema, any field that is not plain text may be a message.
    fn message(&mut self, message: &[u8], depth: usize) {
        for (number, value) in fields("", message).map_while(Result::ok) {
            self.values += 1;
            let Wire::Bytes(bytes) = value else { continue };
            // Embedded JSON is field 1 of its message, and the value of a map is field 2.
            if number == 1 && matches!(bytes.trim_ascii_start(), [b'{' | b'[', ..]) {
                self.text(bytes);
            } else if depth <= DEPTH
                && (bytes.is_empty() || !bytes.iter().all(u8::is_ascii_graphic))
            {
                self.containers += 1;
                self.message(bytes, depth + 1);
            }
        }
    }

    fn cbor(&mut self, document: &[u8]) {
        for token in minicbor::Decoder::new(document).tokens().map_while(Result::ok) {
            self.values += 1;
            self.containers += usize::from(matches!(
                token,
                Token::Map(_) | Token::BeginMap | Token::Array(_) | Token::BeginArray
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn containers_are_counted_in_every_format_and_not_in_strings() {
        for (format, document, containers) in [
            (Format::Json, &br#"{"a": [{}, {}], "b": "\"{{{", "c": -1e3}"#[..], 4),
            (Format::Json, br#"[{}, {}, "\"#, 3),
            (Format::Yaml, br#"{a: b", c: [{}, {}], d: e"}"#, 4),
            (Format::Yaml, b"a:\n- b: 1\n- b: 2\n", 3),
            (Format::Protobuf, b"k8s\0\x12\x04\x12\0\x12\0\x12\x02{}\xff", 3),
            (Format::Protobuf, b"k8s\0\x0a\x04[{}]", 2),
            (Format::Cbor, b"\x83\xa0\xa0\x41\xa0", 3),
        ] {
            assert_eq!(
                Census::of(format, document).containers,
                containers,
                "{}",
                document.escape_ascii()
            );
        }
    }
}
