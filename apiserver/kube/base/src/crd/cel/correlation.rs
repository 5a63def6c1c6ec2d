//! Correlates new values with old ones, for `oldSelf` and for validation ratcheting (KEP-4008),
//! which does not reject unchanged values.

use std::collections::HashMap;

use mainstay_json::{Text, Value};

use crate::crd::str_field;

/// A new value and the old value it corresponds to.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Pair<'a> {
    pub new: &'a Value,
    pub old: &'a Value,
    pub schema: &'a Value,
}

impl<'a> Pair<'a> {
    /// The pair for a field that is in both values and in the schema.
    pub(crate) fn field(self, name: &str) -> Option<Pair<'a>> {
        let new = self.new.get(name)?;
        let old = self.old.get(name)?;
        let property = self.schema.get("properties").and_then(|own| own.get(name));
        let values = || self.schema.get("additionalProperties").filter(|one| one.is_object());
        Some(Pair { new, old, schema: property.or_else(values)? })
    }

    /// The pair for an item of a map list.
    pub(crate) fn element(self, index: usize, old: &OldElements<'a>) -> Option<Pair<'a>> {
        let new = self.new.as_array()?.get(index)?;
        Some(Pair { new, old: old.of(new)?, schema: self.schema.get("items")? })
    }

    /// Whether both values are equal, matching the items of map lists by key.
    pub(crate) fn is_unchanged(self) -> bool {
        match (self.new, self.old) {
            (Value::Array(new), Value::Array(old)) => {
                let elements = OldElements::new(old, self.schema);
                if !elements.has_keys() {
                    return new == old;
                }
                let is_same =
                    |index| self.element(index, &elements).is_some_and(Pair::is_unchanged);
                new.len() == old.len() && (0..new.len()).all(is_same)
            }
            (Value::Object(new), Value::Object(old)) => {
                let is_same = |name: &Text| self.field(name).is_some_and(Pair::is_unchanged);
                new.len() == old.len() && new.keys().all(is_same)
            }
            (new, old) => new == old,
        }
    }
}

/// The items of an old map list, indexed by key. Empty for other list types.
pub(crate) struct OldElements<'a> {
    keys: Vec<&'a str>,
    elements: HashMap<Vec<u8>, &'a Value>,
}

impl<'a> OldElements<'a> {
    pub(crate) fn new(old: &'a [Value], schema: &'a Value) -> OldElements<'a> {
        let is_map = str_field(schema, "x-kubernetes-list-type") == "map";
        let keys = schema["x-kubernetes-list-map-keys"].as_array().filter(|_| is_map);
        let keys: Vec<&str> = keys.into_iter().flatten().filter_map(Value::as_str).collect();
        let mut elements = HashMap::new();
        if !keys.is_empty() {
            for element in old {
                if let Some(key) = key(element, &keys) {
                    elements.entry(key).or_insert(element);
                }
            }
        }
        OldElements { keys, elements }
    }

    fn has_keys(&self) -> bool {
        !self.keys.is_empty()
    }

    /// The old item with the same keys as `new`.
    pub(crate) fn of(&self, new: &Value) -> Option<&'a Value> {
        self.elements.get(&key(new, &self.keys)?).copied()
    }
}

/// Joins the key values of an item; `None` if one is missing or not a scalar.
fn key(element: &Value, keys: &[&str]) -> Option<Vec<u8>> {
    let mut text = Vec::with_capacity(64);
    for key in keys {
        let value = element.get(*key)?;
        if value.is_array() || value.is_object() || value.is_null() {
            return None;
        }
        value.write(&mut text);
        text.push(0);
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn correlates_by_field_name_and_list_key() {
        let schema = json!({"properties": {
            "list": {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["n"],
                "items": {"properties": {"n": {}, "v": {}}}},
            "plain": {"items": {}},
        }});
        let one = json!({"n": "a", "v": 1});
        let two = json!({"n": "b", "v": 2});
        let old = json!({"list": [one, two], "plain": [1, 2]});
        let is_unchanged = |new: Value, field: &str| {
            let pair = Pair { new: &new, old: &old, schema: &schema };
            pair.field(field).map(Pair::is_unchanged)
        };
        // Reordering changes a plain list but not a map list.
        assert_eq!(is_unchanged(json!({"list": [two, one]}), "list"), Some(true));
        assert_eq!(is_unchanged(json!({"list": [one]}), "list"), Some(false));
        assert_eq!(is_unchanged(json!({"plain": [1, 2]}), "plain"), Some(true));
        assert_eq!(is_unchanged(json!({"plain": [2, 1]}), "plain"), Some(false));
        assert_eq!(is_unchanged(json!({"other": 1}), "other"), None);
    }
}
