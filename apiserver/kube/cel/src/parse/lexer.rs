//! The lexer. Invalid input is reported and skipped.

use crate::error::Issue;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Token {
    /// An operator, a bracket, or one of the words `in`, `true`, `false` and `null`.
    Sign(&'static str),
    Identifier,
    /// In backticks.
    Escaped,
    Int,
    Uint,
    Float,
    String,
    Bytes,
    End,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Lexeme<'a> {
    pub(super) token: Token,
    pub(super) text: &'a str,
    /// Characters from the start of the source.
    pub(super) position: u32,
}

/// Longer ones first.
const SIGNS: [&str; 24] = [
    "==", "!=", "<=", ">=", "&&", "||", "<", ">", "[", "]", "{", "}", "(", ")", ".", ",", "-", "!",
    "?", ":", "+", "*", "/", "%",
];
const WORDS: [&str; 4] = ["in", "true", "false", "null"];

/// All tokens, the last one being the end.
pub(super) fn tokens<'a>(source: &'a str, issues: &mut Vec<Issue>) -> Vec<Lexeme<'a>> {
    let mut lexer = Lexer { rest: source, position: 0 };
    let mut tokens = Vec::new();
    loop {
        lexer.skip_space();
        if lexer.rest.is_empty() {
            tokens.push(Lexeme { token: Token::End, text: "<EOF>", position: lexer.position });
            return tokens;
        }
        match lexer.next() {
            Ok((token, length)) => tokens.push(lexer.take(token, length)),
            Err(length) => {
                let bad = lexer.take(Token::End, length);
                let message = format!("Syntax error: token recognition error at: '{}'", bad.text);
                issues.push(Issue { position: Some(bad.position), message });
            }
        }
    }
}

struct Lexer<'a> {
    rest: &'a str,
    position: u32,
}

impl<'a> Lexer<'a> {
    fn take(&mut self, token: Token, length: usize) -> Lexeme<'a> {
        let (text, rest) = self.rest.split_at(length);
        let lexeme = Lexeme { token, text, position: self.position };
        self.position += text.chars().count() as u32;
        self.rest = rest;
        lexeme
    }

    fn skip_space(&mut self) {
        loop {
            let is_space = |c: char| matches!(c, '\t' | ' ' | '\r' | '\n' | '\u{c}');
            let after_space = self.rest.trim_start_matches(is_space);
            let mut length = self.rest.len() - after_space.len();
            if after_space.starts_with("//") {
                length += after_space.find('\n').unwrap_or(after_space.len());
            }
            if length == 0 {
                return;
            }
            self.take(Token::End, length);
        }
    }

    /// The next token and its length in bytes, or the length of the invalid input.
    fn next(&self) -> Result<(Token, usize), usize> {
        let rest = self.rest;
        if let Some(found) = literal_text(rest) {
            return found;
        }
        let bytes = rest.as_bytes();
        let first = bytes[0];
        if first.is_ascii_digit() || (first == b'.' && digits(&rest[1..]) > 0) {
            return Ok(number(rest));
        }
        if first.is_ascii_alphabetic() || first == b'_' {
            let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
            let length = bytes.iter().take_while(|byte| is_part(byte)).count();
            let word = WORDS.iter().find(|word| **word == &rest[..length]);
            return Ok((word.map_or(Token::Identifier, |word| Token::Sign(word)), length));
        }
        if first == b'`' {
            let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || b"_.-/ ".contains(byte);
            let length = bytes[1..].iter().take_while(|byte| is_part(byte)).count();
            return match bytes.get(length + 1) {
                Some(b'`') if length > 0 => Ok((Token::Escaped, length + 2)),
                _ => Err(with_next(rest, length + 1)),
            };
        }
        match SIGNS.iter().find(|sign| rest.starts_with(**sign)) {
            Some(sign) => Ok((Token::Sign(sign), sign.len())),
            // These start a two-character operator, so the error includes the next character.
            None if b"=&|".contains(&first) => Err(with_next(rest, 1)),
            None => Err(with_next(rest, 0)),
        }
    }
}

/// The length up to and with the character at an offset.
fn with_next(text: &str, offset: usize) -> usize {
    offset + text[offset..].chars().next().map_or(0, char::len_utf8)
}

fn digits(text: &str) -> usize {
    text.bytes().take_while(u8::is_ascii_digit).count()
}

fn number(text: &str) -> (Token, usize) {
    let bytes = text.as_bytes();
    let is_unsigned = |end: usize| matches!(bytes.get(end), Some(b'u' | b'U'));
    if text.starts_with("0x") {
        let length = bytes[2..].iter().take_while(|byte| byte.is_ascii_hexdigit()).count();
        if length > 0 {
            let end = length + 2;
            return if is_unsigned(end) { (Token::Uint, end + 1) } else { (Token::Int, end) };
        }
    }
    let mut end = digits(text);
    let mut is_float = false;
    if bytes.get(end) == Some(&b'.') && digits(&text[end + 1..]) > 0 {
        end += 1 + digits(&text[end + 1..]);
        is_float = true;
    }
    if matches!(bytes.get(end), Some(b'e' | b'E')) {
        let sign = usize::from(matches!(bytes.get(end + 1), Some(b'+' | b'-')));
        let exponent = digits(&text[end + 1 + sign..]);
        if exponent > 0 {
            return (Token::Float, end + 1 + sign + exponent);
        }
    }
    match is_float {
        true => (Token::Float, end),
        false if is_unsigned(end) => (Token::Uint, end + 1),
        false => (Token::Int, end),
    }
}

/// A text or bytes in quotes. `None` when there is no quote here.
fn literal_text(text: &str) -> Option<Result<(Token, usize), usize>> {
    let bytes = text.as_bytes();
    let mut start = 0;
    let mut token = Token::String;
    if matches!(bytes[start], b'b' | b'B') {
        token = Token::Bytes;
        start += 1;
    }
    let is_raw = matches!(bytes.get(start), Some(b'r' | b'R'));
    start += usize::from(is_raw);
    let quote = *bytes.get(start).filter(|byte| matches!(byte, b'"' | b'\''))?;
    let triple = [quote; 3];
    let is_triple = bytes[start..].starts_with(&triple);
    let mut at = start + if is_triple { 3 } else { 1 };
    while let Some(byte) = bytes.get(at) {
        match byte {
            _ if is_triple && bytes[at..].starts_with(&triple) => return Some(Ok((token, at + 3))),
            _ if !is_triple && *byte == quote => return Some(Ok((token, at + 1))),
            b'\n' | b'\r' if !is_triple => return Some(Err(at + 1)),
            b'\\' if !is_raw => match escape(&text[at..]) {
                Ok(length) => at += length,
                Err(length) => return Some(Err(at + length)),
            },
            _ => at += 1,
        }
    }
    // Two quotes that open nothing are an empty text.
    if is_triple { Some(Ok((token, start + 2))) } else { Some(Err(text.len())) }
}

/// The length of an escape, or where it goes wrong.
fn escape(text: &str) -> Result<usize, usize> {
    let bytes = text.as_bytes();
    let all = |from: usize, count: usize, is_part: fn(&u8) -> bool| {
        let found = bytes[from..].iter().take(count).take_while(|byte| is_part(byte)).count();
        if found == count { Ok(from + count) } else { Err(with_next(text, from + found)) }
    };
    let is_octal = |byte: &u8| (b'0'..=b'7').contains(byte);
    match bytes.get(1) {
        Some(
            b'a' | b'b' | b'f' | b'n' | b'r' | b't' | b'v' | b'"' | b'\'' | b'\\' | b'?' | b'`',
        ) => Ok(2),
        Some(b'0'..=b'3') => all(2, 2, is_octal),
        Some(b'x' | b'X') => all(2, 2, u8::is_ascii_hexdigit),
        Some(b'u') => all(2, 4, u8::is_ascii_hexdigit),
        Some(b'U') => all(2, 8, u8::is_ascii_hexdigit),
        _ => Err(with_next(text, 1)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_become_tokens() {
        for (source, expected) in [
            ("a.b", "a . b"),
            ("1.5e3 .5 0x1Fu 7u 1.a", "1.5e3 .5 0x1Fu 7u 1 . a"),
            (r#"'a\'b' r'\' b"x" """a"b""" "" x"#, r#"'a\'b' r'\' b"x" """a"b""" "" x"#),
            ("in inside // all\n==!= !", "in inside == != !"),
            ("`a-b/c`", "`a-b/c`"),
        ] {
            let mut issues = Vec::new();
            let tokens = tokens(source, &mut issues);
            let texts: Vec<&str> = tokens.iter().map(|lexeme| lexeme.text).collect();
            assert_eq!(texts.join(" "), format!("{expected} <EOF>"));
            assert_eq!(issues, []);
        }
    }

    #[test]
    fn invalid_tokens_are_reported() {
        for (source, position, text) in [
            ("a = b", 2, "= "),
            ("$", 0, "$"),
            ("'a", 0, "'a"),
            (r"'\z'", 0, r"'\z"),
            ("\u{00e9}", 0, "\u{00e9}"),
            ("`a", 0, "`a"),
            ("a |", 2, "|"),
        ] {
            let mut issues = Vec::new();
            tokens(source, &mut issues);
            let message = format!("Syntax error: token recognition error at: '{text}'");
            assert_eq!(issues.first(), Some(&Issue { position: Some(position), message }));
        }
    }
}
