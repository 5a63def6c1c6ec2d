//! The translation into a `Regex`, with which the tests compare our own search.

use regex::{Regex, RegexBuilder};

use super::describe;
use super::parse::{Token, parse};

/// `^\p{L}{1,1000}$` needs tens of megabytes.
const REGEX_BYTES: usize = 64 << 20;

/// Compiles a pattern for the `regex` crate.
///
/// # Errors
/// The pattern is invalid or too large. The text is that of Go's `regexp.Compile`.
pub(super) fn compile(text: &str) -> Result<Regex, String> {
    let mut out = String::new();
    let mut write = |token: Token<'_>| match token {
        Token::Literal(literal) => out += &format!(r"\x{{{:X}}}", u32::from(literal)),
        Token::Atom(atom) => out += atom,
        Token::Class(class) => {
            let flags = if class.ignores_case { "i" } else { "" };
            let negation = if class.is_negated { "^" } else { "" };
            let members: String = class.members.iter().map(String::as_str).collect();
            out += &format!("(?{flags}:[{negation}{members}])");
        }
        Token::Open => out += "(?:",
        Token::Or => out += "|",
        Token::Close => out += ")",
        Token::Repeat { min, max, is_lazy } => {
            let max = max.map(|max| max.to_string()).unwrap_or_default();
            out += &format!("{{{min},{max}}}{}", if is_lazy { "?" } else { "" });
        }
    };
    parse(text, &mut write).map_err(describe)?;
    RegexBuilder::new(&out).size_limit(REGEX_BYTES).build().map_err(|error| match error {
        regex::Error::CompiledTooBig(_) => describe(("expression too large", text)),
        // The translation is always well-formed, so only the nesting limit remains.
        _ => describe(("expression nests too deeply", text)),
    })
}
