//! Regular expressions in the dialect of Go's `regexp` package, for schemas and for CEL.
//!
//! The `regex` crate does not suit patterns from users. Its automata work on bytes, so `\pL{1000}`
//! takes tens of megabytes, and its searches cannot be stopped. Here a class is one instruction, as in
//! Go, and all work is reported to a meter. The Unicode tables are those of `regex-syntax`.

mod automaton;
mod parse;
#[cfg(test)]
mod reference;
mod search;

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;

use mainstay_request::{Lazy, Lock};
use mainstay_runtime::cache::Cache;
use mainstay_runtime::context::ServerLocal;

use self::automaton::Automaton;
pub(crate) use self::search::Search;
use crate::error::EvaluationError;
use crate::evaluate::Meter;
use crate::limits::PATTERN_CACHE_BYTES;

/// An automaton with its pattern.
type Compiled = (Box<str>, Arc<Automaton>);

/// The only owner of automata. Expressions and schemas keep the text.
static CACHE: ServerLocal<Lock<Cache<Compiled>>> =
    ServerLocal::new(|| Cache::new("patterns", PATTERN_CACHE_BYTES).into());

/// Checks a pattern without compiling it. The error is that of Go's `regexp.Compile`.
pub fn validate(pattern: &str) -> Result<(), String> {
    parse::parse(pattern, &mut |_| mainstay_request::step()).map_err(describe)
}

/// Whether a text contains a match. Fails if the pattern is invalid or the work was stopped.
pub fn is_match(pattern: &str, text: &str) -> Result<bool, EvaluationError> {
    let meter = &mut Meter::new(0);
    Search::new(&*cached(pattern, meter)?, text).is_match(meter)
}

pub(crate) fn cached(pattern: &str, meter: &mut Meter) -> Result<Arc<Automaton>, EvaluationError> {
    static HASHER: Lazy<RandomState> = Lazy::new(RandomState::new);
    let key = HASHER.hash_one(pattern).into();
    let if_same = |(text, known): &Compiled| (**text == *pattern).then(|| known.clone());
    if let Some(known) = CACHE.locked(|cache| cache.get(key, if_same)) {
        return Ok(known);
    }
    let new = Arc::new(Automaton::new(pattern, meter)?);
    let bytes = pattern.len() + size_of::<Automaton>() + new.heap_bytes();
    mainstay_request::allocation::credit(new.heap_bytes());
    let _unmetered = mainstay_request::Unmetered::begin();
    CACHE.locked(|cache| cache.insert(key, (pattern.into(), new.clone()), bytes));
    Ok(new)
}

fn describe((problem, part): parse::SyntaxError<'_>) -> String {
    format!("error parsing regexp: {problem}: `{part}`")
}

#[cfg(test)]
mod tests {
    use super::reference::compile;
    use super::*;
    use crate::{Budget, attempt};

    fn find_all(pattern: &str, text: &str) -> Vec<String> {
        let meter = &mut Meter::new(0);
        let automaton = cached(pattern, meter).unwrap();
        let mut search = Search::new(&automaton, text);
        std::iter::from_fn(|| search.next(meter).unwrap().map(str::to_owned)).collect()
    }

    #[test]
    fn a_repeated_class_is_small_and_shared() {
        let [one, two] = [(); 2].map(|()| cached(r"^\pL{1000}$", &mut Meter::new(0)).unwrap());
        assert!(Arc::ptr_eq(&one, &two) && one.heap_bytes() < 20_000);
        let matches = |count| is_match(r"^\pL{1000}$", &"é".repeat(count)).unwrap();
        assert_eq!([999, 1000, 1001].map(matches), [false, true, false]);
    }

    #[test]
    fn size_and_nesting_are_bounded() {
        let nested = |depth| format!("{}a{}", "(".repeat(depth), ")".repeat(depth));
        assert_eq!(is_match(&nested(999), "a"), Ok(true));
        assert!(validate(&nested(1001)).unwrap_err().contains("nests too deeply"));
        assert_eq!(validate(&r"\pL{1000}".repeat(3000)), Ok(()));
        assert!(validate(&"a{1000}".repeat(4000)).unwrap_err().contains("too large"));
    }

    #[test]
    fn a_long_compilation_or_search_can_be_stopped() {
        for (pattern, length) in [("a{1000}".repeat(3000), 0), ("a{1000}b".to_owned(), 1 << 20)] {
            let search = || assert!(is_match(&pattern, &"a".repeat(length)).is_err());
            assert_eq!(attempt(&mut Budget::new(10_000), search), None);
        }
    }

    #[test]
    fn a_class_is_read_one_member_at_a_time() {
        let started = std::time::Instant::now();
        let spelling = |number: usize| format!("{number:b}").replace('0', "_").replace('1', "-");
        let spellings: String =
            (0..3000).map(|number| format!(r"\p{{{}Any}}", spelling(number))).collect();
        assert_eq!(is_match(&format!("(?i)[{spellings}]"), "a"), Ok(true));
        let wide: String =
            (0..3000).map(|start| format!(r"\x{{{start:X}}}-\x{{10FFFF}}")).collect();
        let compile = || assert!(is_match(&format!("(?i)[{wide}]"), "a").is_err());
        assert_eq!(attempt(&mut Budget::new(1_000_000), compile), None);
        assert!(started.elapsed().as_secs() < 5, "each member alone takes milliseconds");
    }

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
            let found = [matching, other].map(|text| is_match(pattern, text).unwrap());
            assert_eq!(found, [true, false], "{pattern}");
        }
        let first = |pattern| find_all(pattern, "aaa")[0].len();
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
            let error = validate(pattern).expect_err(pattern);
            assert_eq!(error, format!("error parsing regexp: {expected}"));
        }
    }

    proptest::proptest! {
        #[test]
        fn every_translation_is_well_formed(text in r"([\[\]()|*+?{}^$.,:a1-]|\\[wbQEpx0\]]|\(\?i|é){0,12}") {
            let expected = compile(&text).map(|regex| regex.is_match("a1é"));
            proptest::prop_assert_eq!(is_match(&text, "a1é"), expected.map_err(EvaluationError::new));
        }

        #[test]
        fn matches_are_those_of_the_regex_crate(
            pattern in r"(\(\?[imsU]\))?(([abé.^$]|\\[bwW]|\[\^a\]|\((a|ab|b[*+]|é\?)?(\|(\[ab\]|\(A\|bb\)\+)?)?\))(([*+?]|\{[0-2](,[23]?)?\})\??)?){0,4}(\|B)?",
            texts in proptest::collection::vec("[abAé \n]{0,8}", 20),
        ) {
            let regex = compile(&pattern).unwrap();
            for text in texts {
                let expected = Vec::from_iter(regex.find_iter(&text).map(|one| one.as_str()));
                proptest::prop_assert_eq!(is_match(&pattern, &text), Ok(!expected.is_empty()));
                proptest::prop_assert_eq!(find_all(&pattern, &text), expected, "in {:?}", text);
            }
        }
    }
}
