//! A pull parser for callers that know the structure and need no
//! tree. `None` means that the input did not match, and leaves
//! the parser unusable.

use std::borrow::Cow;

use super::{Parser, brackets, plain_length};

/// A skipped value.
#[derive(Debug, PartialEq, Eq)]
pub struct Skipped<'a> {
    /// Its JSON text.
    pub json: &'a [u8],
    /// It has no white space and no `\u` escapes.
    pub is_compact: bool,
}

impl<'a> Parser<'a> {
    /// The input consumed so far.
    pub fn consumed(&self) -> &'a [u8] {
        &self.bytes[..self.offset]
    }

    pub fn is_at_end(&mut self) -> bool {
        self.skip_space();
        self.peek().is_none()
    }

    /// Enters an object or list. Returns whether it is non-empty.
    pub fn opens(&mut self, open: u8, close: u8) -> Option<bool> {
        if !self.accept(open) {
            return None;
        }
        self.skip_space();
        Some(!self.accept(close))
    }

    /// After a member or an element: whether there is another one.
    pub fn goes_on(&mut self, close: u8) -> Option<bool> {
        self.skip_space();
        if self.accept(b',') {
            self.skip_space();
            return Some(true);
        }
        self.accept(close).then_some(false)
    }

    /// Reads a member's name and advances to its value.
    pub fn key(&mut self) -> Option<Cow<'a, str>> {
        let key = self.text()?;
        self.skip_space();
        if !self.accept(b':') {
            return None;
        }
        self.skip_space();
        Some(key)
    }

    /// Like [`key`](Parser::key), but only compares the name with `name`.
    pub(crate) fn key_is(&mut self, name: &str) -> Option<bool> {
        let rest = self.bytes[self.offset..].strip_prefix(b"\"")?;
        let (plain, following) = rest.split_at(plain_length(rest));
        if !following.starts_with(b"\":") {
            return Some(self.key()? == name);
        }
        self.offset += plain.len() + 3;
        self.skip_space();
        Some(plain == name.as_bytes())
    }

    pub fn is_text(&self) -> bool {
        self.peek() == Some(b'"')
    }

    pub fn text(&mut self) -> Option<Cow<'a, str>> {
        if self.is_text() { self.string().ok() } else { None }
    }

    pub fn accepts_null(&mut self) -> bool {
        self.accepts_word(b"null")
    }

    pub fn boolean(&mut self) -> Option<bool> {
        if self.accepts_word(b"true") {
            return Some(true);
        }
        self.accepts_word(b"false").then_some(false)
    }

    /// A number that is written without a point or an exponent.
    pub fn whole_number(&mut self) -> Option<i64> {
        let start = self.offset;
        let _negative = self.accept(b'-');
        self.digits();
        if matches!(self.peek(), Some(b'.' | b'e' | b'E')) {
            return None;
        }
        str::from_utf8(&self.bytes[start..self.offset]).ok()?.parse().ok()
    }

    /// Skips a value, checking only its brackets and strings.
    pub fn skip(&mut self) -> Option<Skipped<'a>> {
        let start = self.offset;
        let mut is_compact = true;
        loop {
            match self.peek()? {
                b'"' => is_compact &= self.skip_string()?,
                b'{' | b'[' => {
                    let (length, is_plain) = brackets::measure(&self.bytes[self.offset..])?;
                    self.offset += length;
                    is_compact &= is_plain;
                }
                b'}' | b']' => return None,
                // Numbers and literals.
                byte => {
                    is_compact &= byte > b' ';
                    self.offset += 1;
                }
            }
            if matches!(self.peek(), None | Some(b',' | b'}' | b']' | b' ' | b'\n')) {
                return Some(Skipped { json: &self.bytes[start..self.offset], is_compact });
            }
        }
    }

    /// Skips a string. Returns whether it has no `\u` escapes.
    fn skip_string(&mut self) -> Option<bool> {
        let mut is_compact = true;
        self.offset += 1;
        loop {
            self.offset += plain_length(&self.bytes[self.offset..]);
            match self.peek()? {
                b'"' => {
                    self.offset += 1;
                    return Some(is_compact);
                }
                b'\\' => {
                    is_compact &= self.bytes.get(self.offset + 1) != Some(&b'u');
                    self.offset = (self.offset + 2).min(self.bytes.len());
                }
                _ => return None,
            }
        }
    }

    fn accepts_word(&mut self, word: &[u8]) -> bool {
        let found = self.bytes[self.offset..].starts_with(word);
        self.offset += if found { word.len() } else { 0 };
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parser(text: &[u8]) -> Parser<'_> {
        Parser::new(text)
    }

    #[test]
    fn values_are_passed_over() {
        for text in [
            r#"{"a":[1,{"b":"}\"]"}],"c":null}"#,
            r#""te\\xt""#,
            "-1.5e3",
            "true",
            "[]",
            "{}",
            r#"["a",2,{"b":[]}]"#,
        ] {
            for following in ["", ",1", "}", "]", " ", "\n"] {
                let document = format!("{text}{following}");
                let mut parser = parser(document.as_bytes());
                let skipped = Skipped { json: text.as_bytes(), is_compact: true };
                assert_eq!(parser.skip(), Some(skipped), "{document}");
                assert_eq!(parser.offset, text.len());
            }
        }
        for text in [r#"{"a": 1}"#, "[1,\n2]", r#"["a b","\u0041"]"#] {
            assert!(!parser(text.as_bytes()).skip().unwrap().is_compact, "{text}");
        }
        assert!(parser(br#"["a b"]"#).skip().unwrap().is_compact);
        for broken in ["", "]", "\"a", "{\"a\"", "[1", "\"\\"] {
            assert_eq!(parser(broken.as_bytes()).skip(), None, "{broken}");
        }
    }

    #[test]
    fn whole_numbers() {
        for (text, expected) in [
            ("0", Some(0)),
            ("-12", Some(-12)),
            ("1.0", None),
            ("1e3", None),
            ("", None),
            ("-", None),
            ("9223372036854775808", None),
        ] {
            assert_eq!(parser(text.as_bytes()).whole_number(), expected, "{text}");
        }
    }
}
