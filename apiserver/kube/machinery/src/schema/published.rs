//! The enums and defaults that the OpenAPI documents state for fields of built-in types.
//!
//! `published.txt` has one line per fact: `TYPE FIELD enum|default RELEASES JSON`.

use std::collections::HashMap;

use mainstay_json::{Value, parser};
use mainstay_request::Lazy;

use super::text::numbered_lines;
use super::{Field, FieldKind, Schema, TypeDef};
use crate::release::Releases;

/// By type, field and keyword.
type Facts<'a> = HashMap<[&'a str; 3], Vec<(Releases, Value)>>;

fn lookup(schema: &Schema, owner: &TypeDef, field: &Field, keyword: &str) -> Option<Value> {
    static FACTS: Lazy<Facts<'_>> = Lazy::new(|| {
        let mut facts = Facts::new();
        for (_, line) in numbered_lines(include_str!("published.txt")) {
            let mut words = line.splitn(5, ' ');
            let mut next = || words.next().expect("a line has five words");
            let key = [next(), next(), next()];
            let releases = next().parse().expect("a line has a range");
            let value = parser::parse_value(next().as_bytes()).expect("a line ends with JSON");
            facts.entry(key).or_default().push((releases, value));
        }
        facts
    });
    let facts: &Facts<'_> = &FACTS;
    let values = facts.get(&[owner.name.as_str(), field.json_name.as_str(), keyword])?;
    let stated = values.iter().find(|(releases, _)| releases.contains(schema.release));
    stated.map(|(_, value)| value.clone())
}

/// The allowed values of a string field, or of the items of a list or map of strings.
pub fn enum_of(schema: &Schema, owner: &TypeDef, field: &Field) -> Option<Value> {
    lookup(schema, owner, field, "enum")
}

/// The default of a scalar field: a stated one, or the zero value if that is always written.
pub fn default_of(schema: &Schema, owner: &TypeDef, field: &Field) -> Option<Value> {
    let zero = || match field.kind {
        _ if !field.by_value || !field.is_always_written() => None,
        FieldKind::String => Some("".into()),
        FieldKind::Int32 | FieldKind::Int64 => Some(0.into()),
        FieldKind::Boolean => Some(false.into()),
        _ => None,
    };
    lookup(schema, owner, field, "default").or_else(zero)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;
    use crate::gates::Gates;
    use crate::release::Release;

    #[test]
    fn an_enum_has_the_values_of_its_release() {
        let strategies = |minor| {
            let schema = Schema::described(&Gates::of(Release::new(minor)));
            let owner = schema.type_named("io.k8s.api.apps.v1.StatefulSetUpdateStrategy");
            let owner = schema.type_def(owner.unwrap());
            enum_of(&schema, owner, owner.field("type").unwrap())
        };
        assert_eq!(strategies(36), Some(json!(["OnDelete", "RollingUpdate"])));
        assert_eq!(strategies(37), Some(json!(["OnDelete", "Recreate", "RollingUpdate"])));
    }
}
