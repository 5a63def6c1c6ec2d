//! Parses Go's regular expression syntax into tokens, which have no captures and no flags.

use std::collections::{BTreeSet, HashMap};

use crate::limits::{PATTERN_INSTRUCTIONS, PATTERN_NESTING};

#[derive(Clone, Copy)]
pub(super) enum Token<'a> {
    Literal(char),
    /// A short class or an assertion, in the syntax of the `regex` crate.
    Atom(&'a str),
    /// A class in brackets, which may have any number of members.
    Class(&'a Class),
    Open,
    Or,
    Close,
    Repeat {
        min: u32,
        max: Option<u32>,
        is_lazy: bool,
    },
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Class {
    /// Each can stand between the brackets of a class of the `regex` crate.
    pub(super) members: BTreeSet<String>,
    pub(super) is_negated: bool,
    pub(super) ignores_case: bool,
}

/// Go's description of a syntax error, and the part of the pattern that it quotes.
pub(super) type SyntaxError<'a> = (&'static str, &'a str);
type Parsed<'a, T> = Result<T, SyntaxError<'a>>;

const BAD_ESCAPE: &str = "invalid escape sequence";
const BAD_RANGE: &str = "invalid character class range";
const BAD_COUNT: &str = "invalid repeat count";

/// Go's limit on a repeat count, and on the product of nested ones.
const MAX_REPEAT: u32 = 1000;
/// A class that matches nothing.
const NOTHING: &str = r"[^\x00-\x{10FFFF}]";
const POSIX_CLASSES: [&str; 14] = [
    "alnum", "alpha", "ascii", "blank", "cntrl", "digit", "graph", "lower", "print", "punct",
    "space", "upper", "word", "xdigit",
];

/// Passes each token to `emit`. A repetition always has an operand, and a `Close` an `Open`.
pub(super) fn parse<'a>(pattern: &'a str, emit: &mut dyn FnMut(Token<'_>)) -> Parsed<'a, ()> {
    let mut parser = Parser {
        rest: pattern,
        emit,
        group: Group::default(),
        outer: Vec::new(),
        operand: None,
        size: 0,
        operand_start: 0,
        last_repetition: None,
        posix_tail: pattern.len() - pattern.rfind(":]").unwrap_or(0),
        properties: HashMap::new(),
    };
    while !parser.rest.is_empty() {
        parser.token(pattern)?;
        if parser.size > PATTERN_INSTRUCTIONS {
            return Err(("expression too large", pattern));
        }
        if parser.outer.len() > PATTERN_NESTING {
            return Err(("expression nests too deeply", pattern));
        }
    }
    if parser.outer.is_empty() { Ok(()) } else { Err(("missing closing )", pattern)) }
}

/// The state of one group, or of the pattern outside all groups.
#[derive(Debug, Clone, Copy, Default)]
struct Group {
    ignores_case: bool,
    is_multiline: bool,
    dot_matches_newline: bool,
    is_ungreedy: bool,
    /// The largest product of nested repeat counts in the group.
    repeats: u32,
    /// The size of the pattern before the group.
    start: u64,
}

struct Parser<'a, 'e> {
    rest: &'a str,
    emit: &'e mut dyn FnMut(Token<'_>),
    group: Group,
    outer: Vec<Group>,
    /// The product of the repeat counts in the last atom; `None` if there is nothing to repeat.
    operand: Option<u32>,
    /// The instructions that the tokens so far compile to, and those before the last atom or group.
    size: u64,
    operand_start: u64,
    /// The length of the input from its last `:]` on, where no search for another is needed.
    posix_tail: usize,
    /// The input from the previous token on, if that token was a repetition operator.
    last_repetition: Option<&'a str>,
    /// The `regex` crate's property for each Unicode class name that was looked up.
    properties: HashMap<&'a str, String>,
}

impl<'a> Parser<'a, '_> {
    fn next(&mut self) -> Option<char> {
        let next = self.rest.chars().next()?;
        self.rest = &self.rest[next.len_utf8()..];
        Some(next)
    }

    fn accept(&mut self, prefix: &str) -> bool {
        self.rest.strip_prefix(prefix).map(|rest| self.rest = rest).is_some()
    }

    /// The input consumed since `self.rest` was `start`.
    fn since(&self, start: &'a str) -> &'a str {
        &start[..start.len() - self.rest.len()]
    }

    fn token(&mut self, pattern: &'a str) -> Parsed<'a, ()> {
        let start = self.rest;
        let previous = self.last_repetition.take();
        if let Some(counts) = self.repetition() {
            return self.repeat(counts, start, previous);
        }
        match self.next() {
            Some('(') => self.open(start)?,
            Some(')') => {
                let outer = self.outer.pop().ok_or(("unexpected )", pattern))?;
                let Group { repeats, start, .. } = std::mem::replace(&mut self.group, outer);
                (self.emit)(Token::Close);
                self.operand_start = start;
                self.set_operand(repeats.max(1));
            }
            Some('|') => {
                (self.emit)(Token::Or);
                self.size += 2;
                self.operand = None;
            }
            Some('^') => self.atom(if self.group.is_multiline { "(?m:^)" } else { r"\A" }),
            Some('$') => self.atom(if self.group.is_multiline { "(?m:$)" } else { r"\z" }),
            Some('.') => self.atom(if self.group.dot_matches_newline { "(?s:.)" } else { "." }),
            Some('[') => {
                let class = self.class(start)?;
                self.single(Token::Class(&class));
            }
            Some('\\') => {
                self.rest = start;
                self.escaped_atom()?;
            }
            Some(literal) => self.literal(literal.into()),
            None => {}
        }
        Ok(())
    }

    fn set_operand(&mut self, repeats: u32) {
        self.operand = Some(repeats);
        self.group.repeats = self.group.repeats.max(repeats);
    }

    fn atom(&mut self, text: &str) {
        self.single(Token::Atom(text));
    }

    fn single(&mut self, token: Token<'_>) {
        (self.emit)(token);
        self.operand_start = self.size;
        self.size += 1;
        self.set_operand(1);
    }

    /// Writes an atom that the `i` flag applies to.
    fn characters(&mut self, text: &str) {
        if self.group.ignores_case { self.atom(&format!("(?i:{text})")) } else { self.atom(text) }
    }

    fn literal(&mut self, code: u32) {
        match char::from_u32(code) {
            Some(literal) if !self.group.ignores_case => self.single(Token::Literal(literal)),
            Some(_) => self.characters(&format!(r"\x{{{code:X}}}")),
            None => self.atom(NOTHING),
        }
    }

    /// Consumes a repetition operator and returns its bounds. A brace that starts none is a literal.
    fn repetition(&mut self) -> Option<(u32, Option<u32>)> {
        for (operator, counts) in [("*", (0, None)), ("+", (1, None)), ("?", (0, Some(1)))] {
            if self.accept(operator) {
                return Some(counts);
            }
        }
        let (min, rest) = count(self.rest.strip_prefix('{')?)?;
        let (max, rest) = match rest.strip_prefix(',') {
            None => (Some(min), rest),
            Some(rest) if rest.starts_with('}') => (None, rest),
            Some(rest) => count(rest).map(|(max, rest)| (Some(max), rest))?,
        };
        self.rest = rest.strip_prefix('}')?;
        Some((min, max))
    }

    fn repeat(
        &mut self,
        (min, max): (u32, Option<u32>),
        start: &'a str,
        previous: Option<&'a str>,
    ) -> Parsed<'a, ()> {
        let count = max.unwrap_or(min);
        if count > MAX_REPEAT || min > count {
            return Err((BAD_COUNT, self.since(start)));
        }
        let is_lazy = self.accept("?") != self.group.is_ungreedy;
        if let Some(previous) = previous {
            return Err(("invalid nested repetition operator", self.since(previous)));
        }
        let missing = ("missing argument to repetition operator", self.since(start));
        let repeats = self.operand.ok_or(missing)? * count.max(1);
        if repeats > MAX_REPEAT {
            return Err((BAD_COUNT, self.since(start)));
        }
        (self.emit)(Token::Repeat { min, max, is_lazy });
        let operand = self.size - self.operand_start;
        let branches = max.map_or(2, |max| max - min);
        self.size = self.operand_start + operand * u64::from(count.max(1)) + u64::from(branches);
        self.set_operand(repeats);
        self.last_repetition = Some(start);
        Ok(())
    }

    /// Parses what follows `(`: a group, or flags for the rest of the current group.
    fn open(&mut self, start: &'a str) -> Parsed<'a, ()> {
        let mut inner = self.group;
        if self.accept("?P<") || self.accept("?<") {
            let (name, rest) = self.rest.split_once('>').ok_or(("invalid named capture", start))?;
            self.rest = rest;
            if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_') {
                return Err(("invalid named capture", self.since(start)));
            }
        } else if self.accept("?") && !self.flags(&mut inner, start)? {
            self.group = inner;
            return Ok(());
        }
        self.outer.push(std::mem::replace(
            &mut self.group,
            Group { repeats: 0, start: self.size, ..inner },
        ));
        (self.emit)(Token::Open);
        self.size += 1;
        self.operand = None;
        Ok(())
    }

    /// Parses flags up to `:` or `)`. Returns whether they open a group.
    fn flags(&mut self, group: &mut Group, start: &'a str) -> Parsed<'a, bool> {
        let mut value = true;
        let mut needs_flag = false;
        loop {
            match self.next() {
                Some('i') => group.ignores_case = value,
                Some('m') => group.is_multiline = value,
                Some('s') => group.dot_matches_newline = value,
                Some('U') => group.is_ungreedy = value,
                Some('-') if value => {
                    value = false;
                    needs_flag = true;
                    continue;
                }
                Some(end @ (':' | ')')) if !needs_flag => return Ok(end == ':'),
                _ => return Err(("invalid or unsupported Perl syntax", self.since(start))),
            }
            needs_flag = false;
        }
    }

    /// Parses an escape outside a class.
    fn escaped_atom(&mut self) -> Parsed<'a, ()> {
        let assertions =
            [(r"\A", r"\A"), (r"\z", r"\z"), (r"\b", r"(?-u:\b)"), (r"\B", r"(?-u:\B)")];
        if let Some((_, assertion)) = assertions.iter().find(|(escape, _)| self.accept(escape)) {
            self.atom(assertion);
        } else if self.accept(r"\Q") {
            let (quoted, rest) = self.rest.split_once(r"\E").unwrap_or((self.rest, ""));
            self.rest = rest;
            quoted.chars().for_each(|literal| self.literal(literal.into()));
        } else if let Some(class) = self.escaped_class()? {
            self.characters(&class);
        } else {
            let code = self.escaped_character()?;
            self.literal(code);
        }
        Ok(())
    }

    /// Parses a Perl class such as `\d`, which is ASCII in Go, or a Unicode class such as `\pL`.
    fn escaped_class(&mut self) -> Parsed<'a, Option<String>> {
        let start = self.rest;
        let [b'\\', letter, ..] = *start.as_bytes() else { return Ok(None) };
        let members = match letter.to_ascii_lowercase() {
            b'd' => Some("0-9"),
            b's' => Some(r"\t\n\f\r\x20"),
            b'w' => Some("0-9A-Za-z_"),
            b'p' => None,
            _ => return Ok(None),
        };
        self.rest = &start[2..];
        let (members, is_negated) = match members {
            Some(members) => (members.to_owned(), false),
            None => self.unicode_class(start)?,
        };
        let negation = if is_negated != letter.is_ascii_uppercase() { "^" } else { "" };
        Ok(Some(format!("[{negation}{members}]")))
    }

    /// Parses the name after `\p`: a general category or a script. The flag is set for `{^name}`.
    fn unicode_class(&mut self, start: &'a str) -> Parsed<'a, (String, bool)> {
        let name = if self.accept("{") {
            let (name, rest) = self.rest.split_once('}').ok_or((BAD_RANGE, start))?;
            self.rest = rest;
            name
        } else {
            let letter = self.rest;
            self.next();
            self.since(letter)
        };
        let (name, is_negated) = name.strip_prefix('^').map_or((name, false), |name| (name, true));
        if !self.properties.contains_key(name) {
            let is_plain = name.chars().all(|c| c.is_ascii_alphabetic() || " _-".contains(c));
            // All spellings of a name give one member of a class.
            let letters = name.replace([' ', '_', '-'], "").to_ascii_lowercase();
            let candidates = ["gc", "sc"].map(|property| format!(r"\p{{{property}={letters}}}"));
            let known =
                candidates.into_iter().find(|class| is_plain && regex_syntax::parse(class).is_ok());
            // Strings hold no surrogates, and the `regex` crate has no class for them.
            let known = known.or_else(|| (name == "Cs").then(|| NOTHING.to_owned()));
            let known = known.ok_or((BAD_RANGE, self.since(start)))?;
            self.properties.insert(name, known);
        }
        Ok((self.properties[name].clone(), is_negated))
    }

    /// Parses an escape that stands for one code point.
    fn escaped_character(&mut self) -> Parsed<'a, u32> {
        let start = self.rest;
        self.next();
        let first = self.next().ok_or(("trailing backslash at end of expression", ""))?;
        let is_octal = |text: &str| text.starts_with(|c: char| c.is_digit(8));
        let code = match first {
            // A single digit other than 0 would be a backreference.
            '0'..='7' if first == '0' || is_octal(self.rest) => {
                for _ in 0..2 {
                    if is_octal(self.rest) {
                        self.next();
                    }
                }
                u32::from_str_radix(&self.since(start)[1..], 8).ok()
            }
            'x' => self.hexadecimal(),
            'a' => Some(7),
            't' => Some(9),
            'n' => Some(10),
            'v' => Some(11),
            'f' => Some(12),
            'r' => Some(13),
            sign => (sign.is_ascii() && !sign.is_ascii_alphanumeric()).then_some(sign.into()),
        };
        code.ok_or((BAD_ESCAPE, self.since(start)))
    }

    /// Parses two hexadecimal digits, or any number of them in braces.
    fn hexadecimal(&mut self) -> Option<u32> {
        if !self.accept("{") {
            let high = self.next()?;
            let low = self.next()?;
            return Some(high.to_digit(16)? * 16 + low.to_digit(16)?);
        }
        let mut code = self.next()?.to_digit(16)?;
        while !self.accept("}") {
            code = code * 16 + self.next()?.to_digit(16)?;
            if code > u32::from(char::MAX) {
                return None;
            }
        }
        Some(code)
    }

    /// Parses what follows `[`. A `]` in first position is a literal, and so is every `[`.
    fn class(&mut self, start: &'a str) -> Parsed<'a, Class> {
        let is_negated = self.accept("^");
        let mut members = BTreeSet::new();
        loop {
            mainstay_request::step();
            if let Some(name) = self.posix_class()? {
                members.insert(name.to_owned());
            } else if let Some(class) = self.escaped_class()? {
                members.insert(class);
            } else {
                members.insert(self.range(start)?);
            }
            if self.accept("]") {
                return Ok(Class { members, is_negated, ignores_case: self.group.ignores_case });
            }
        }
    }

    /// Parses a class such as `[:alpha:]`, which both dialects write alike.
    fn posix_class(&mut self) -> Parsed<'a, Option<&'a str>> {
        let start = self.rest;
        let inner = start.strip_prefix("[:").filter(|inner| inner.len() >= self.posix_tail);
        let parts = inner.and_then(|inner| inner.split_once(":]"));
        let Some((name, rest)) = parts else { return Ok(None) };
        self.rest = rest;
        if POSIX_CLASSES.contains(&name.strip_prefix('^').unwrap_or(name)) {
            Ok(Some(self.since(start)))
        } else {
            Err((BAD_RANGE, self.since(start)))
        }
    }

    /// Parses one character or a range of characters in a class.
    fn range(&mut self, class: &'a str) -> Parsed<'a, String> {
        let start = self.rest;
        let low = self.class_character(class)?;
        let is_range = self.rest.len() > 1 && !self.rest.starts_with("-]") && self.accept("-");
        let high = if is_range { self.class_character(class)? } else { low };
        if high < low {
            return Err((BAD_RANGE, self.since(start)));
        }
        // The ends of a range must not be surrogates.
        let low = if char::from_u32(low).is_some() { low } else { 0xE000 };
        let high = if char::from_u32(high).is_some() { high } else { 0xD7FF };
        Ok(if low <= high {
            format!(r"\x{{{low:06X}}}-\x{{{high:X}}}")
        } else {
            NOTHING.to_owned()
        })
    }

    fn class_character(&mut self, class: &'a str) -> Parsed<'a, u32> {
        if self.rest.starts_with('\\') {
            return self.escaped_character();
        }
        self.next().map(u32::from).ok_or(("missing closing ]", class))
    }
}

/// Splits off a decimal number without leading zeros. One that overflows saturates.
fn count(text: &str) -> Option<(u32, &str)> {
    let (digits, rest) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    let is_valid = !digits.is_empty() && (digits == "0" || !digits.starts_with('0'));
    is_valid.then(|| (digits.parse().unwrap_or(u32::MAX), rest))
}
