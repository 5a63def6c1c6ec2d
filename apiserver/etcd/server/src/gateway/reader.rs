//! A tokenizer for validated JSON that tracks positions for error messages.

use std::borrow::Cow;

use mainstay_json::node::Node;
use mainstay_json::parser;

use super::decode::DecodeError;
use super::scan;
use crate::limits;

/// A cursor in the text. On invalid JSON it ends early and never panics.
#[derive(Debug)]
pub(super) struct Reader<'a> {
    text: &'a [u8],
    offset: usize,
}

/// The source text of a string, number, literal or opening bracket.
#[derive(Debug, Clone, Copy)]
pub(super) struct Token<'a> {
    pub(super) offset: usize,
    pub(super) raw: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(super) fn new(text: &'a [u8]) -> Reader<'a> {
        Reader { text, offset: 0 }
    }

    /// The next token, without consuming it.
    pub(super) fn peek(&mut self) -> Token<'a> {
        self.skip_punctuation();
        let rest = &self.text[self.offset..];
        let length = match rest.first() {
            Some(b'{' | b'}' | b'[' | b']') => 1,
            _ => scan::value_length(rest),
        };
        Token { offset: self.offset, raw: &rest[..length] }
    }

    /// Consumes the next token.
    pub(super) fn next(&mut self) -> Token<'a> {
        let token = self.peek();
        self.offset += token.raw.len();
        token
    }

    /// Skips a whole value, including nested ones.
    pub(super) fn skip_value(&mut self) {
        self.skip_punctuation();
        self.offset += scan::value_length(&self.text[self.offset..]);
    }

    /// Consumes the end of an object or array; returns `false` if more elements follow.
    pub(super) fn at_end(&mut self) -> bool {
        self.skip_punctuation();
        match self.text.get(self.offset) {
            Some(b'}' | b']') => {
                self.offset += 1;
                true
            }
            Some(_) => false,
            None => true,
        }
    }

    /// The text is valid JSON, so commas and colons need no checking.
    fn skip_punctuation(&mut self) {
        while let Some(b' ' | b'\t' | b'\n' | b'\r' | b',' | b':') = self.text.get(self.offset) {
            self.offset += 1;
        }
    }

    /// An error about a value, in protojson's format.
    pub(super) fn invalid(&self, token: Token<'_>, what: &str) -> DecodeError {
        let (line, column) = self.position(token.offset);
        DecodeError::proto(format!("(line {line}:{column}): {what}{}", excerpt(token.raw)))
    }

    /// An error for a value where an object or array is required.
    pub(super) fn unexpected(&self, token: Token<'_>) -> DecodeError {
        let (line, column) = self.position(token.offset);
        let excerpt = excerpt(token.raw);
        DecodeError::proto(format!(
            "syntax error (line {line}:{column}): unexpected token {excerpt}"
        ))
    }

    /// The 1-based line and character column of an offset.
    fn position(&self, offset: usize) -> (usize, usize) {
        let before = &self.text[..offset];
        let line_start = before.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        let line = before.iter().filter(|byte| **byte == b'\n').count() + 1;
        (line, String::from_utf8_lossy(&before[line_start..]).chars().count() + 1)
    }
}

impl<'a> Token<'a> {
    /// The decoded string; `None` for other tokens.
    pub(super) fn string(self) -> Option<Cow<'a, str>> {
        match parser::parse(self.raw) {
            Ok(Node::String(text)) => Some(text),
            _ => None,
        }
    }
}

/// A token, truncated for an error message.
fn excerpt(raw: &[u8]) -> Cow<'_, str> {
    match raw.get(..limits::GATEWAY_EXCERPT_BYTES) {
        Some(beginning) if raw.len() > limits::GATEWAY_EXCERPT_BYTES => {
            Cow::Owned(format!("{}...", String::from_utf8_lossy(beginning)))
        }
        _ => String::from_utf8_lossy(raw),
    }
}
