//! Uniqueness of the items of sets and map lists (`x-kubernetes-list-type`).

use std::collections::HashMap;
use std::hash::Hash;

use mainstay_json::{Map, Value};

use crate::crd::str_field;
use crate::crd::walk::{self, Path};
use mainstay_machinery::status::FieldError;

/// Finds duplicate items in sets and duplicate keys in map lists.
pub fn lists(value: &Value, schema: &Value) -> Vec<FieldError> {
    let mut errors = Vec::new();
    walk::visit(value, schema, &mut Path::default(), &mut |value, schema, path| {
        let Value::Array(items) = value else { return };
        let field = |index: usize| format!("{}[{index}]", path.as_str());
        match str_field(schema, "x-kubernetes-list-type") {
            "set" => {
                let duplicate = |index| FieldError::duplicate(field(index), items[index].clone());
                errors.extend(second_occurrences(items.iter()).map(duplicate));
            }
            "map" => errors.extend(map_list(items, schema, field)),
            _ => {}
        }
    });
    errors
}

fn map_list(items: &[Value], schema: &Value, field: impl Fn(usize) -> String) -> Vec<FieldError> {
    if let Some(index) = items.iter().position(|item| !item.is_object() && !item.is_null()) {
        let detail = "must be an object for an array of list-type map";
        return vec![FieldError::invalid(field(index), items[index].clone(), detail)];
    }
    let names =
        || walk::list(schema, "x-kubernetes-list-map-keys").iter().filter_map(Value::as_str);
    let keys = items.iter().map(|item| names().map(|name| item.get(name)).collect::<Vec<_>>());
    let duplicate = |index: usize| {
        let key =
            names().filter_map(|name| Some((name.to_owned(), items[index].get(name)?.clone())));
        FieldError::duplicate(field(index), key.collect::<Map>())
    };
    second_occurrences(keys).map(duplicate).collect()
}

/// The index at which each repeated key occurs for the second time.
fn second_occurrences<K: Eq + Hash>(keys: impl Iterator<Item = K>) -> impl Iterator<Item = usize> {
    let mut counts: HashMap<K, usize> = HashMap::with_capacity(keys.size_hint().0);
    keys.enumerate().filter_map(move |(index, key)| {
        let count = counts.entry(key).or_default();
        *count += 1;
        (*count == 2).then_some(index)
    })
}
