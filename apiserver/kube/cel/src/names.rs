//! Escaping of field names that are not CEL identifiers: `a-b` is `a__dash__b`, and `namespace` can
//! be written `__namespace__`.

/// Keywords.
const MEANING: [&str; 4] = ["true", "false", "null", "in"];

/// Reserved words, which cannot name variables or functions.
pub(crate) const RESERVED: [&str; 17] = [
    "as",
    "break",
    "const",
    "continue",
    "else",
    "for",
    "function",
    "if",
    "import",
    "let",
    "loop",
    "package",
    "namespace",
    "return",
    "var",
    "void",
    "while",
];

const SIGNS: [(&str, &str); 4] =
    [("__", "__underscores__"), (".", "__dot__"), ("-", "__dash__"), ("/", "__slash__")];

/// Whether a word can't be written as a name.
pub fn is_reserved(name: &str) -> bool {
    RESERVED.contains(&name) || MEANING.contains(&name)
}

/// The name of a field in expressions. `None` when it can have none.
pub fn escape(field: &str) -> Option<String> {
    if field.is_empty() || field.starts_with(|first: char| first.is_ascii_digit()) {
        return None;
    }
    if is_reserved(field) {
        return Some(format!("__{field}__"));
    }
    let mut escaped = String::with_capacity(field.len());
    let mut rest = field;
    while let Some(first) = rest.chars().next() {
        if let Some((sign, name)) = SIGNS.iter().find(|(sign, _)| rest.starts_with(sign)) {
            escaped.push_str(name);
            rest = &rest[sign.len()..];
        } else if first.is_ascii_alphanumeric() || first == '_' {
            escaped.push(first);
            rest = &rest[1..];
        } else {
            return None;
        }
    }
    Some(escaped)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_get_names() {
        for (field, expected) in [
            ("replicas", Some("replicas")),
            ("a-b", Some("a__dash__b")),
            ("a__b", Some("a__underscores__b")),
            ("a.b/c", Some("a__dot__b__slash__c")),
            ("namespace", Some("__namespace__")),
            ("namespaces", Some("namespaces")),
            ("$ref", None),
            ("1a", None),
            ("", None),
        ] {
            assert_eq!(escape(field).as_deref(), expected, "{field}");
        }
    }
}
