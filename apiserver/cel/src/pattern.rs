//! Regular expressions in the dialect of Go's `regexp` package, for schemas and for CEL.
//!
//! The `regex` crate also matches in linear time, but its syntax differs: its `\w`, `\d`, `\s` and
//! `\b` are Unicode-aware, its classes nest, and it has no octal escapes or literal braces.
//! `translate` therefore parses Go's syntax and writes an equivalent pattern for that crate.

mod translate;

use regex::{Regex, RegexBuilder};

use crate::limits;

/// Compiles a pattern that is stored in a schema or an expression.
///
/// # Errors
/// The pattern is invalid or too large. The text is that of Go's `regexp.Compile`.
pub fn compile(text: &str) -> Result<Regex, String> {
    compile_within(text, limits::STORED_PATTERN_BYTES)
}

/// Compiles a pattern into at most `bytes` of memory.
pub(crate) fn compile_within(text: &str, bytes: usize) -> Result<Regex, String> {
    let describe = |problem: &str, part: &str| format!("error parsing regexp: {problem}: `{part}`");
    let translated =
        translate::translate(text).map_err(|(problem, part)| describe(problem, part))?;
    RegexBuilder::new(&translated).size_limit(bytes).build().map_err(|error| match error {
        regex::Error::CompiledTooBig(_) => describe("expression too large", text),
        // The translation is always well-formed, so only the nesting limit remains.
        _ => describe("expression nests too deeply", text),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_in_go() {
        for (pattern, matching, other) in [
            (r"^\w+$", "cafe_1", "caf\u{e9}"),
            (r"^\d$", "7", "\u{663}"),
            (r"^\s$", "\t", "\u{b}"),
            (r"^[\W]$", "\u{e9}", "e"),
            (r"^a\b", "a\u{e9}", "ab"),
            (r"^a\B", "ab", "a\u{e9}"),
            (r"^[^[\]]+$", "ab", "a["),
            (r"^[\w-.]+$", "a-b.c", "a/b"),
            (r"^[a-c-e]$", "-", "d"),
            (r"^[]a]+$", "]a", "b"),
            (r"^[a&&b~~]+$", "a&b~", "c"),
            (r"^[+--]$", ",", "."),
            (r"^\${[a-z]+}$", "${a}", "$a"),
            (r"^a{,2}$", "a{,2}", "aa"),
            (r"^a{01}$", "a{01}", "a"),
            (r"^[^\0]+$", "a", "a\0"),
            (r"^\101\x42\x{43}$", "ABC", "abc"),
            (r"^\<\_\>$", "<_>", "_"),
            (r"^\Qa.b\E+$", "a.bb", "axb"),
            (r"^(?P<a>x)(?<a>y)$", "xy", "x"),
            (r"^(a(?i)b)c$", "aBc", "aBC"),
            (r"^a(?i)*$", "aa", "A"),
            (r"^(?i:[^k])$", "a", "K"),
            (r"^.$", "\r", "\n"),
            (r"(?s)^.\z", "\n", ""),
            (r"(?m)^b$", "a\nb\nc", "ab"),
            (r"^a$", "a", "a\n"),
            (r"^[[:alpha:][:^ascii:]]+$", "a\u{e9}", "1"),
            (r"^\pL\p{^Greek}\P{Lu}$", "\u{3b1}ab", "\u{3b1}\u{3b1}b"),
            (r"^[\p{L}\p{N}]{1,253}$", "\u{e9}1", "-"),
            (r"^[\x{D7FF}-\x{D800}]|\x{DFFF}", "\u{d7ff}", "a"),
            (r"^(|a)()$", "", "b"),
        ] {
            let compiled = compile(pattern).unwrap_or_else(|error| panic!("{pattern}: {error}"));
            assert!(compiled.is_match(matching), "{pattern} must match {matching:?}");
            assert!(!compiled.is_match(other), "{pattern} must not match {other:?}");
        }
        let first = |pattern| compile(pattern).unwrap().find("aaa").unwrap().len();
        assert_eq!(["a+", "a+?", "(?U)a+", "(?U)a+?"].map(first), [3, 1, 1, 3]);
    }

    #[test]
    fn errors_are_those_of_go() {
        for (pattern, expected) in [
            ("a(b", "missing closing ): `a(b`"),
            ("a)b", "unexpected ): `a)b`"),
            ("a[b", "missing closing ]: `[b`"),
            ("[]", "missing closing ]: `[]`"),
            ("*a", "missing argument to repetition operator: `*`"),
            ("(|+?)", "missing argument to repetition operator: `+?`"),
            ("a**", "invalid nested repetition operator: `**`"),
            ("a{2}{3}", "invalid nested repetition operator: `{2}{3}`"),
            ("a{1001}", "invalid repeat count: `{1001}`"),
            ("a{2,1}", "invalid repeat count: `{2,1}`"),
            ("(a{100}){11}", "invalid repeat count: `{11}`"),
            ("[z-a]", "invalid character class range: `z-a`"),
            ("[[:nope:]]", "invalid character class range: `[:nope:]`"),
            (r"\p{Emoji}", r"invalid character class range: `\p{Emoji}`"),
            (r"[a-\d]", r"invalid escape sequence: `\d`"),
            (r"(a)\1", r"invalid escape sequence: `\1`"),
            (r"\u0041", r"invalid escape sequence: `\u`"),
            (r"\xg1", r"invalid escape sequence: `\xg1`"),
            (r"a\Z", r"invalid escape sequence: `\Z`"),
            ("a\\", "trailing backslash at end of expression: ``"),
            ("(?=a)", "invalid or unsupported Perl syntax: `(?=`"),
            ("(?x)a", "invalid or unsupported Perl syntax: `(?x`"),
            ("(?i-)a", "invalid or unsupported Perl syntax: `(?i-)`"),
            ("(?<=a)b", "invalid named capture: `(?<=a)b`"),
        ] {
            let error = compile(pattern).expect_err(pattern);
            assert_eq!(error, format!("error parsing regexp: {expected}"));
        }
    }

    proptest::proptest! {
        #[test]
        fn every_translation_is_well_formed(text in r"([\[\]()|*+?{}^$.,:a1-]|\\[wbQEpx0\]]|\(\?i|é){0,12}") {
            if let Ok(translated) = translate::translate(&text) {
                proptest::prop_assert!(Regex::new(&translated).is_ok(), "{text} became {translated}");
            }
        }
    }
}
