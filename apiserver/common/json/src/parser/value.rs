//! Builds a [`Value`] from valid UTF-8. It only detects errors; the general parser then describes them.

use super::{DEPTH, Parser, plain_length};
use crate::intern::intern_first;
use crate::{Map, Text, Value};

/// `interned` is the level and the name of the members whose objects are interned. `is_exact` refuses
/// what a value cannot represent as it was written.
pub(super) fn read(bytes: &[u8], interned: Option<(usize, &str)>, is_exact: bool) -> Option<Value> {
    let mut parser = Parser::new(bytes);
    let text = parser.text?;
    parser.members.reserve(bytes.len().min(1024) / 16);
    let mut reader = Reader { parser, text, interned, is_exact };
    let value = reader.value()?;
    reader.parser.skip_space();
    reader.parser.peek().is_none().then_some(value)
}

struct Reader<'a> {
    parser: Parser<'a, Value>,
    text: &'a str,
    interned: Option<(usize, &'a str)>,
    is_exact: bool,
}

impl Reader<'_> {
    #[inline(always)]
    fn value(&mut self) -> Option<Value> {
        match self.next()? {
            b'"' => self.string().map(Value::String),
            b'{' => self.object().map(Value::Object),
            b'[' => self.list().map(Value::Array),
            _ => self.scalar(),
        }
    }

    fn scalar(&mut self) -> Option<Value> {
        let start = self.parser.offset;
        let value = self.parser.value().ok()?;
        let text = self.text.get(start..self.parser.offset)?;
        (!self.is_exact || text.starts_with(['t', 'f', 'n']) || text.parse::<i64>().is_ok())
            .then_some(value)
    }

    /// The next byte that is not white space.
    #[inline(always)]
    fn next(&mut self) -> Option<u8> {
        match self.parser.peek()? {
            byte @ b'!'.. => Some(byte),
            _ => {
                self.parser.skip_space();
                self.parser.peek()
            }
        }
    }

    #[inline(always)]
    fn take(&mut self) -> Option<u8> {
        let byte = self.next()?;
        self.parser.offset += 1;
        Some(byte)
    }

    #[inline(always)]
    fn string(&mut self) -> Option<Text> {
        let start = self.parser.offset + 1;
        let end = start + plain_length(self.parser.bytes.get(start..)?);
        if self.parser.bytes.get(end) != Some(&b'"') {
            return self.escaped_string();
        }
        self.parser.offset = end + 1;
        self.text.get(start..end).map(Text::new)
    }

    #[cold]
    fn escaped_string(&mut self) -> Option<Text> {
        self.parser.string().ok().map(Text::from)
    }

    /// Passes an opening bracket. Returns whether anything follows before `close`.
    #[inline(always)]
    fn open(&mut self, close: u8) -> Option<bool> {
        if self.parser.depth >= DEPTH {
            return None;
        }
        self.parser.offset += 1;
        let is_empty = self.next()? == close;
        self.parser.offset += usize::from(is_empty);
        self.parser.depth += usize::from(!is_empty);
        Some(!is_empty)
    }

    /// After a member or an element: whether there is another one.
    #[inline(always)]
    fn goes_on(&mut self, close: u8) -> Option<bool> {
        match self.take()? {
            b',' => Some(true),
            byte if byte == close => {
                self.parser.depth -= 1;
                Some(false)
            }
            _ => None,
        }
    }

    fn object(&mut self) -> Option<Map> {
        if !self.open(b'}')? {
            return Some(Map::new());
        }
        let first = self.parser.members.len();
        let interned = self.interned.filter(|(level, _)| *level == self.parser.depth);
        loop {
            let name = if self.next()? == b'"' { self.string()? } else { return None };
            if self.take()? != b':' {
                return None;
            }
            let shared = interned.filter(|(_, own)| name == *own).and_then(|_| self.interned());
            let value = match shared {
                Some(object) => Value::Object(object),
                None => self.value()?,
            };
            self.parser.members.push((name, value));
            mainstay_request::step();
            if !self.goes_on(b'}')? {
                let members = take_from(&mut self.parser.members, first);
                let count = members.len();
                return Some(Map::of_list(members))
                    .filter(|map| !self.is_exact || map.len() == count);
            }
        }
    }

    fn interned(&mut self) -> Option<Map> {
        let input = &self.parser.bytes[self.parser.offset..];
        let (object, length, is_exact) = input.starts_with(b"{").then(|| intern_first(input))??;
        if self.parser.depth + object.extent(usize::MAX)?.depth > DEPTH {
            return None;
        }
        if self.is_exact && !is_exact {
            return None;
        }
        self.parser.offset += length;
        Some(object)
    }

    fn list(&mut self) -> Option<Vec<Value>> {
        if !self.open(b']')? {
            return Some(Vec::new());
        }
        let first = self.parser.elements.len();
        loop {
            let value = self.value()?;
            self.parser.elements.push(value);
            mainstay_request::step();
            if !self.goes_on(b']')? {
                return Some(take_from(&mut self.parser.elements, first));
            }
        }
    }
}

/// Moves the top of a stack into a vector of its exact size.
fn take_from<T>(stack: &mut Vec<T>, first: usize) -> Vec<T> {
    match first {
        // `split_off` may hand over the stack's own, larger buffer.
        0 => {
            let mut taken = Vec::with_capacity(stack.len());
            taken.append(stack);
            taken
        }
        _ => stack.split_off(first),
    }
}
