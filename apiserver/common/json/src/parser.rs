//! Parses JSON into a [`Node`] or a [`Value`], with the error texts of Go's decoder.

use std::borrow::Cow;
use std::ops::Range;

use super::DecodeError;
use super::node::Node;
use crate::Value;

mod brackets;
mod glance;
mod pull;
mod tree;
mod value;

pub use glance::{glance, glance_at_text, may_mention};
pub use pull::Skipped;
pub(crate) use tree::Tree;

/// The nesting depth of objects and lists. kube-apiserver allows 10,000. This is far above real use
/// and needs less than 2 MiB of stack even in an unoptimized build.
pub const DEPTH: usize = 256;

/// One whole document; only white space may follow it.
pub fn parse(bytes: &[u8]) -> Result<Node<'_>, DecodeError> {
    read(bytes)
}

/// Like [`parse`], but builds a value directly.
pub fn parse_value(bytes: &[u8]) -> Result<Value, DecodeError> {
    value::read(bytes, None, false).map_or_else(|| read(bytes), Ok)
}

/// Like [`parse_value`], and [interns](crate::intern) the objects that are the value of a member
/// `name` at nesting level `level`, where the members of the document are at level 1.
pub fn parse_value_interning(bytes: &[u8], level: usize, name: &str) -> Result<Value, DecodeError> {
    value::read(bytes, Some((level, name)), false).map_or_else(|| read(bytes), Ok)
}

/// The value of a document that loses nothing but the order of its members by being one: valid UTF-8,
/// without duplicate names, and with 64-bit integers as its only numbers. For any other, use [`parse`].
/// `interned` is the level and name of [`parse_value_interning`].
pub fn parse_exact(bytes: &[u8], interned: Option<(usize, &str)>) -> Option<Value> {
    value::read(bytes, interned, true)
}

/// Parses a document that encloses objects of the full [`DEPTH`]: a list, a table or a review.
pub fn parse_enclosing<'a, T: Tree<'a>>(bytes: &'a [u8]) -> Result<T, DecodeError> {
    const ENCLOSING_LEVELS: usize = 3;
    read_with(Parser { depth_max: DEPTH + ENCLOSING_LEVELS, ..Parser::new(bytes) })
}

fn read<'a, T: Tree<'a>>(bytes: &'a [u8]) -> Result<T, DecodeError> {
    read_with(Parser::new(bytes))
}

fn read_with<'a, T: Tree<'a>>(mut parser: Parser<'a, T>) -> Result<T, DecodeError> {
    let tree = parser.value()?;
    parser.skip_space();
    match parser.peek() {
        None => Ok(tree),
        Some(_) => Err(parser.invalid("after top-level value")),
    }
}

/// The state of parsing one document.
pub struct Parser<'a, T: Tree<'a> = Node<'a>> {
    bytes: &'a [u8],
    /// The input as a string, if it is valid UTF-8.
    text: Option<&'a str>,
    offset: usize,
    depth: usize,
    depth_max: usize,
    /// A stack of the members of all open objects. Each drains its own when it closes, so it is
    /// allocated once at its exact size.
    members: Vec<(T::Name, T)>,
    /// The same stack for the elements of open lists.
    elements: Vec<T>,
}

impl<'a> Parser<'a> {
    /// Like [`new`](Parser::new), without validating the whole input as UTF-8 first.
    pub(crate) fn of_bytes(bytes: &'a [u8]) -> Self {
        Parser { bytes, text: None, ..Parser::new(b"") }
    }
}

/// The length of the value that `bytes` begins with. It checks only that value's brackets and strings.
pub fn value_length(bytes: &[u8]) -> Option<usize> {
    let (members, elements) = Default::default();
    let mut parser: Parser<'_> =
        Parser { bytes, text: None, offset: 0, depth: 0, depth_max: DEPTH, members, elements };
    Some(parser.skip()?.json.len())
}

/// The length of the string that `text` begins with, or of all of it if the string does not end.
pub fn string_length(text: &[u8]) -> usize {
    let mut length = 1;
    while let Some(found) = text.get(length..).and_then(|rest| memchr::memchr2(b'"', b'\\', rest)) {
        length += found + 1;
        if text[length - 1] == b'"' {
            return length;
        }
        length += 1;
    }
    text.len()
}

impl<'a, T: Tree<'a>> Parser<'a, T> {
    /// At the beginning of a document.
    pub fn new(bytes: &'a [u8]) -> Self {
        let text = str::from_utf8(bytes).ok();
        Parser {
            bytes,
            text,
            offset: 0,
            depth: 0,
            depth_max: DEPTH,
            members: Vec::new(),
            elements: Vec::new(),
        }
    }

    fn value(&mut self) -> Result<T, DecodeError> {
        mainstay_request::step();
        self.skip_space();
        match self.peek() {
            Some(b'{') => self.nested(Parser::object),
            Some(b'[') => self.nested(Parser::list),
            Some(b'"') => Ok(T::string(self.string()?)),
            Some(b't') => self.literal("true", T::boolean(true)),
            Some(b'f') => self.literal("false", T::boolean(false)),
            Some(b'n') => self.literal("null", T::null()),
            Some(b'-' | b'0'..=b'9') => self.number(),
            _ => Err(self.invalid("looking for beginning of value")),
        }
    }

    fn nested(&mut self, read: fn(&mut Self) -> Result<T, DecodeError>) -> Result<T, DecodeError> {
        self.depth += 1;
        if self.depth > self.depth_max {
            return Err(DecodeError::new("exceeded max depth"));
        }
        self.offset += 1;
        let node = read(self)?;
        self.depth -= 1;
        Ok(node)
    }

    /// What follows `{`.
    fn object(&mut self) -> Result<T, DecodeError> {
        let first = self.members.len();
        self.skip_space();
        if self.accept(b'}') {
            return Ok(T::object(self.members.drain(first..)));
        }
        loop {
            self.skip_space();
            if self.peek() != Some(b'"') {
                return Err(self.invalid("looking for beginning of object key string"));
            }
            let key = self.string()?;
            self.skip_space();
            if !self.accept(b':') {
                return Err(self.invalid("after object key"));
            }
            let value = self.value()?;
            self.members.push((T::name(key), value));
            self.skip_space();
            if self.accept(b'}') {
                return Ok(T::object(self.members.drain(first..)));
            }
            if !self.accept(b',') {
                return Err(self.invalid("after object key:value pair"));
            }
        }
    }

    /// What follows `[`.
    fn list(&mut self) -> Result<T, DecodeError> {
        let first = self.elements.len();
        self.skip_space();
        if self.accept(b']') {
            return Ok(T::list(self.elements.drain(first..)));
        }
        loop {
            let value = self.value()?;
            self.elements.push(value);
            self.skip_space();
            if self.accept(b']') {
                return Ok(T::list(self.elements.drain(first..)));
            }
            if !self.accept(b',') {
                return Err(self.invalid("after array element"));
            }
        }
    }

    fn literal(&mut self, word: &str, node: T) -> Result<T, DecodeError> {
        for (index, expected) in word.bytes().enumerate() {
            if !self.accept(expected) {
                let expected = expected as char;
                debug_assert!(index > 0, "the caller looked at the first letter");
                return Err(self.invalid(&format!("in literal {word} (expecting '{expected}')")));
            }
        }
        Ok(node)
    }

    fn number(&mut self) -> Result<T, DecodeError> {
        let start = self.offset;
        if self.accept(b'-') && !matches!(self.peek(), Some(b'0'..=b'9')) {
            return Err(self.invalid("in numeric literal"));
        }
        if !self.accept(b'0') {
            self.digits();
        }
        if self.accept(b'.') && !self.digits() {
            return Err(self.invalid("after decimal point in numeric literal"));
        }
        if self.accept(b'e') || self.accept(b'E') {
            let _signed = self.accept(b'+') || self.accept(b'-');
            if !self.digits() {
                return Err(self.invalid("in exponent of numeric literal"));
            }
        }
        Ok(T::number(self.read(start..self.offset)))
    }

    /// A part of the document; bytes that are not UTF-8 become U+FFFD, as in Go.
    fn read(&self, offset: Range<usize>) -> Cow<'a, str> {
        match self.text {
            Some(text) => Cow::Borrowed(&text[offset]),
            None => String::from_utf8_lossy(&self.bytes[offset]),
        }
    }

    /// Passes over digits; false when there is none.
    #[inline]
    fn digits(&mut self) -> bool {
        let start = self.offset;
        while matches!(self.peek(), Some(b'0'..=b'9')) {
            self.offset += 1;
        }
        self.offset > start
    }

    #[inline]
    fn string(&mut self) -> Result<Cow<'a, str>, DecodeError> {
        self.offset += 1;
        let start = self.offset;
        self.offset += plain_length(&self.bytes[start..]);
        match self.peek() {
            Some(b'"') => {
                self.offset += 1;
                Ok(self.read(start..self.offset - 1))
            }
            Some(b'\\') => self.escaped_string(start),
            _ => Err(self.invalid("in string literal")),
        }
    }

    /// The rest of a string from its first backslash on.
    fn escaped_string(&mut self, start: usize) -> Result<Cow<'a, str>, DecodeError> {
        let mut text = self.bytes[start..self.offset].to_vec();
        loop {
            match self.peek() {
                Some(b'"') => {
                    self.offset += 1;
                    return Ok(Cow::Owned(String::from_utf8_lossy(&text).into_owned()));
                }
                Some(b'\\') => {
                    self.offset += 1;
                    let character = self.escape()?;
                    text.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
                }
                Some(byte @ 0x20..) => {
                    text.push(byte);
                    self.offset += 1;
                }
                _ => return Err(self.invalid("in string literal")),
            }
        }
    }

    /// What follows a backslash.
    fn escape(&mut self) -> Result<char, DecodeError> {
        let character = match self.peek() {
            Some(byte @ (b'"' | b'\\' | b'/')) => byte as char,
            Some(b'b') => '\u{8}',
            Some(b'f') => '\u{c}',
            Some(b'n') => '\n',
            Some(b'r') => '\r',
            Some(b't') => '\t',
            Some(b'u') => {
                self.offset += 1;
                return self.unicode_escape();
            }
            _ => return Err(self.invalid("in string escape code")),
        };
        self.offset += 1;
        Ok(character)
    }

    /// Four hexadecimal digits, or a surrogate pair; half a pair becomes U+FFFD.
    fn unicode_escape(&mut self) -> Result<char, DecodeError> {
        let first = self.four_digits()?;
        if !(0xd800..0xdc00).contains(&first) || !self.bytes[self.offset..].starts_with(b"\\u") {
            return Ok(char::from_u32(first).unwrap_or(char::REPLACEMENT_CHARACTER));
        }
        let before_second = self.offset;
        self.offset += 2;
        let second = self.four_digits()?;
        if (0xdc00..0xe000).contains(&second) {
            let code = 0x10000 + ((first - 0xd800) << 10) + (second - 0xdc00);
            return Ok(char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER));
        }
        self.offset = before_second;
        Ok(char::REPLACEMENT_CHARACTER)
    }

    fn four_digits(&mut self) -> Result<u32, DecodeError> {
        let mut code = 0;
        for _ in 0..4 {
            let digit = self.peek().and_then(|byte| (byte as char).to_digit(16));
            let Some(digit) = digit else {
                return Err(self.invalid("in \\u hexadecimal character escape"));
            };
            code = code * 16 + digit;
            self.offset += 1;
        }
        Ok(code)
    }

    #[inline]
    fn peek(&self) -> Option<u8> {
        self.bytes.get(self.offset).copied()
    }

    #[inline]
    fn accept(&mut self, byte: u8) -> bool {
        let found = self.peek() == Some(byte);
        self.offset += usize::from(found);
        found
    }

    #[inline]
    fn skip_space(&mut self) {
        while matches!(self.peek(), Some(b' ' | b'\t' | b'\n' | b'\r')) {
            self.offset += 1;
        }
    }

    fn invalid(&self, context: &str) -> DecodeError {
        match self.peek() {
            None => DecodeError::new("unexpected end of JSON input"),
            Some(byte) => DecodeError::new(format!("invalid character {} {context}", quoted(byte))),
        }
    }
}

/// Sets the high bit of the first quote, backslash or control character among eight bytes, and of
/// no byte before it.
#[inline(always)]
pub(crate) fn special_bytes(word: u64) -> u64 {
    const ONES: u64 = u64::MAX / 255;
    // The subtraction borrows in each byte that is below the bound. Flipping one bit puts the quote
    // next to the control characters.
    let below = |word: u64, bound: u8| word.wrapping_sub(ONES * u64::from(bound));
    let quote_or_control = below(word ^ (ONES * 2), 0x21);
    (quote_or_control | below(word ^ (ONES * u64::from(b'\\')), 1)) & !word & (ONES << 7)
}

/// The number of bytes before the first quote, backslash or control character.
#[inline]
fn plain_length(bytes: &[u8]) -> usize {
    let is_special = |byte: &u8| matches!(byte, b'"' | b'\\' | 0..0x20);
    let mut rest = bytes;
    while let Some((word, following)) = rest.split_first_chunk() {
        let special = special_bytes(u64::from_le_bytes(*word));
        if special != 0 {
            return bytes.len() - rest.len() + special.trailing_zeros() as usize / 8;
        }
        rest = following;
    }
    bytes.len() - rest.len() + rest.iter().position(is_special).unwrap_or(rest.len())
}

/// A byte quoted as in Go's error messages.
fn quoted(byte: u8) -> String {
    match byte {
        b'\'' => r"'\''".to_owned(),
        b'"' => r#"'"'"#.to_owned(),
        b'\\' => r"'\\'".to_owned(),
        b'\n' => r"'\n'".to_owned(),
        b'\r' => r"'\r'".to_owned(),
        b'\t' => r"'\t'".to_owned(),
        0x20..=0x7e => format!("'{}'", byte as char),
        0x07 => r"'\a'".to_owned(),
        0x08 => r"'\b'".to_owned(),
        0x0b => r"'\v'".to_owned(),
        0x0c => r"'\f'".to_owned(),
        0xa1..=0xac | 0xae.. => format!("'{}'", byte as char),
        0x80.. => format!(r"'\u{byte:04x}'"),
        _ => format!(r"'\x{byte:02x}'"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_those_of_go() {
        for (text, message) in [
            ("", "unexpected end of JSON input"),
            ("  ", "unexpected end of JSON input"),
            ("{", "unexpected end of JSON input"),
            ("x", "invalid character 'x' looking for beginning of value"),
            ("{a", "invalid character 'a' looking for beginning of object key string"),
            ("{\"a\"}", "invalid character '}' after object key"),
            ("{\"a\":1 \"b\"", "invalid character '\"' after object key:value pair"),
            ("[1 2]", "invalid character '2' after array element"),
            ("[1,]", "invalid character ']' looking for beginning of value"),
            ("tru ", "invalid character ' ' in literal true (expecting 'e')"),
            ("nxll", "invalid character 'x' in literal null (expecting 'u')"),
            ("-x", "invalid character 'x' in numeric literal"),
            ("1.x", "invalid character 'x' after decimal point in numeric literal"),
            ("1e-", "unexpected end of JSON input"),
            ("1ex", "invalid character 'x' in exponent of numeric literal"),
            ("01", "invalid character '1' after top-level value"),
            ("{} x", "invalid character 'x' after top-level value"),
            ("\"a\nb\"", "invalid character '\\n' in string literal"),
            ("\"\\q\"", "invalid character 'q' in string escape code"),
            ("\"\\u00zz\"", "invalid character 'z' in \\u hexadecimal character escape"),
            ("\u{1}", "invalid character '\\x01' looking for beginning of value"),
        ] {
            assert_eq!(parse(text.as_bytes()).unwrap_err().to_string(), message, "{text:?}");
        }
    }

    #[test]
    fn strings_are_unescaped() {
        for (text, expected) in [
            (r#""plain""#, "plain"),
            (r#""a\"b\\c\/d\b\f\n\r\t""#, "a\"b\\c/d\u{8}\u{c}\n\r\t"),
            (r#""\u00e9\ud83d\ude00""#, "é😀"),
            (r#""\ud83dx""#, "\u{fffd}x"),
            (r#""\ud83d\u0041""#, "\u{fffd}A"),
            (r#""\ude00""#, "\u{fffd}"),
        ] {
            assert_eq!(parse(text.as_bytes()).unwrap(), Node::String(expected.into()), "{text}");
        }
        assert_eq!(parse(b"\"\xff\"").unwrap(), Node::String("\u{fffd}".into()));
    }

    #[test]
    fn depth_is_bounded() {
        let deep = "[".repeat(DEPTH) + &"]".repeat(DEPTH);
        assert!(parse(deep.as_bytes()).is_ok());
        assert!(parse_enclosing::<Value>(format!("[[[{deep}]]]").as_bytes()).is_ok());
        assert!(parse_enclosing::<Value>(format!("[[[[{deep}]]]]").as_bytes()).is_err());
        let deeper = format!("[{deep}]");
        assert_eq!(parse(deeper.as_bytes()).unwrap_err().to_string(), "exceeded max depth");
    }

    proptest::proptest! {
        #[test]
        fn plain_text_is_measured_right(
            bytes in proptest::collection::vec(
                proptest::sample::select(b"a \x1f\x20\x21\"#\\[]\x7f\x80\x9f\xa2\xdc\xff".to_vec()), 0..30)
        ) {
            let is_special = |byte: &u8| matches!(byte, b'"' | b'\\' | 0..0x20);
            let expected = bytes.iter().position(is_special).unwrap_or(bytes.len());
            assert_eq!(plain_length(&bytes), expected);
        }

        #[test]
        fn never_panics(bytes in proptest::collection::vec(proptest::prelude::any::<u8>(), 0..40)) {
            let _ = parse(&bytes);
        }

        #[test]
        fn reads_what_serde_json_writes(value in json_value()) {
            let text = serde_json::to_vec(&value).unwrap();
            assert_eq!(parse(&text).unwrap().into_value(), value);
            assert_eq!(parse_value(&text).unwrap(), value);
        }
    }

    fn json_value() -> impl proptest::strategy::Strategy<Value = crate::Value> {
        use proptest::prelude::*;

        use crate::Value;
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::Bool),
            any::<i64>().prop_map(Value::from),
            any::<String>().prop_map(Value::from),
        ];
        leaf.prop_recursive(4, 32, 6, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..6).prop_map(Value::Array),
                prop::collection::btree_map(any::<String>(), inner, 0..6)
                    .prop_map(|map| Value::Object(map.into_iter().collect())),
            ]
        })
    }
}
