//! The enums and defaults that the OpenAPI documents state for fields of built-in types.
//!
//! `published.txt` has one line per fact: `TYPE FIELD enum|default JSON`.

use std::collections::HashMap;

use mainstay_json::{Value, parser};
use mainstay_request::Lazy;

use super::{Field, FieldKind, TypeDef};

fn lookup(owner: &TypeDef, field: &Field, keyword: &str) -> Option<Value> {
    static KEYWORDS: Lazy<HashMap<[&str; 3], Value>> = Lazy::new(|| {
        let fact = |line: &'static str| {
            let mut words = line.splitn(4, ' ');
            let mut next = || words.next().expect("a line has four words");
            let key = [next(), next(), next()];
            (key, parser::parse_value(next().as_bytes()).expect("a line ends with JSON"))
        };
        include_str!("published.txt").lines().map(fact).collect()
    });
    let keywords: &HashMap<[&str; 3], Value> = &KEYWORDS;
    keywords.get(&[owner.name.as_str(), field.json_name.as_str(), keyword]).cloned()
}

/// The allowed values of a string field, or of the items of a list or map of strings.
pub fn enum_of(owner: &TypeDef, field: &Field) -> Option<Value> {
    lookup(owner, field, "enum")
}

/// The default of a scalar field: a stated one, or the zero value if that is always written.
pub fn default_of(owner: &TypeDef, field: &Field) -> Option<Value> {
    let zero = || match field.kind {
        _ if !field.by_value || !field.is_always_written() => None,
        FieldKind::String => Some("".into()),
        FieldKind::Int32 | FieldKind::Int64 => Some(0.into()),
        FieldKind::Boolean => Some(false.into()),
        _ => None,
    };
    lookup(owner, field, "default").or_else(zero)
}

#[cfg(test)]
mod tests {
    use crate::schema::Schema;

    #[test]
    fn every_line_names_a_field_of_the_table() {
        let schema = Schema::builtin();
        for line in include_str!("published.txt").lines() {
            let words: Vec<&str> = line.split(' ').collect();
            let owner = schema.type_def(schema.type_named(words[0]).expect(line));
            let field = owner.field(words[1]).expect(line);
            assert!(super::lookup(owner, field, words[2]).is_some(), "{line}");
        }
    }
}
