//! Extracts one value from a stored document without parsing the rest. Skipped parts are not
//! validated and the first of duplicate keys wins, so this is not for client input.

use memchr::memmem;

use super::{Parser, parse_value};
use crate::Value;

/// The value at a path of member names, `Null` if there is none. `None` when something on the way is no
/// object, or no JSON.
pub fn glance<'p>(bytes: &[u8], path: impl IntoIterator<Item = &'p str>) -> Option<Value> {
    parse_value(glance_at_text(bytes, path)?).ok()
}

/// Like [`glance`], but returns the value's JSON text.
pub fn glance_at_text<'p>(bytes: &[u8], path: impl IntoIterator<Item = &'p str>) -> Option<&[u8]> {
    let mut parser = Parser::of_bytes(bytes);
    for name in path {
        let mut more = parser.opens(b'{', b'}')?;
        while more && !parser.key_is(name)? {
            parser.skip()?;
            more = parser.goes_on(b'}')?;
        }
        if !more {
            return Some(b"null");
        }
    }
    Some(parser.skip()?.json)
}

/// Returns `false` only if no value in the document equals `word`. Several times faster than
/// [`glance`].
pub fn may_mention(bytes: &[u8], word: &str) -> bool {
    // Numbers and other characters have more than one JSON spelling.
    let is_plain = word.starts_with(|first: char| first.is_ascii_alphabetic())
        && word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
    !is_plain
        || memmem::find(bytes, word.as_bytes()).is_some()
        || memmem::find(bytes, b"\\u").is_some()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn documents() -> impl Strategy<Value = serde_json::Value> {
        let leaf = prop_oneof![
            "[ab\"\\\\{}\\],:é\u{1}]{0,4}".prop_map(serde_json::Value::from),
            any::<Option<bool>>().prop_map(Into::into),
            any::<i32>().prop_map(Into::into),
        ];
        leaf.prop_recursive(4, 40, 4, |inner| {
            prop_oneof![
                1 => prop::collection::vec(inner.clone(), 0..3).prop_map(Into::into),
                4 => prop::collection::vec(("[ab\"]", inner), 0..5).prop_map(FromIterator::from_iter),
            ]
        })
    }

    proptest! {
        #[test]
        fn a_glance_sees_what_the_tree_has(
            document in documents(),
            path in prop::collection::vec("[ab\"]", 1..4),
            cut in any::<prop::sample::Index>(),
        ) {
            for text in [format!("{document}"), format!("{document:#}")] {
                let bytes = text.as_bytes();
                let names = || path.iter().map(String::as_str);
                let tree = parse_value(bytes).unwrap();
                let found = names().try_fold(&tree, |value, name| {
                    value.as_object().ok_or(None)?.get(name).ok_or(Some(Value::Null))
                });
                prop_assert_eq!(glance(bytes, names()), found.map_or_else(|end| end, |value| Some(value.clone())));
                let _no_panic = glance(&bytes[..cut.index(bytes.len())], names());
            }
        }
    }

    #[test]
    fn no_spelling_hides_a_word() {
        for (text, word, expected) in [
            (r#"{"a":"node-1"}"#, "node-1", true),
            (r#"{"a":"node-1","k:{\"n\"}":{}}"#, "node-2", false),
            (r#"{"a":"\u006eode-1"}"#, "node-1", true),
            (r#"{"a":"x\/y"}"#, "x/y", true),
            (r#"{"a":1e2}"#, "100", true),
            ("{}", "", true),
        ] {
            assert_eq!(may_mention(text.as_bytes(), word), expected, "{text} {word}");
        }
    }
}
