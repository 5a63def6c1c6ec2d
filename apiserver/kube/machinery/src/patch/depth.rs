//! Bounds the nesting depth of a value.

use mainstay_json::Value;

/// Whether a value nests at most `levels` objects and lists. Adds the number of values visited to
/// `visited`.
pub(crate) fn nests_at_most(value: &Value, levels: usize, visited: &mut usize) -> bool {
    *visited += 1;
    let Some(below) = levels.checked_sub(1) else {
        return !value.is_object() && !value.is_array();
    };
    match value {
        Value::Object(fields) => fields.values().all(|field| nests_at_most(field, below, visited)),
        Value::Array(items) => items.iter().all(|item| nests_at_most(item, below, visited)),
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn counts_levels_and_values() {
        for (value, levels, values) in [
            (json!(1), 0, 1),
            (json!([]), 1, 1),
            (json!([1, 2]), 1, 3),
            (json!({"a": {"b": [null]}, "c": 1}), 3, 5),
        ] {
            let mut visited = 0;
            assert!(nests_at_most(&value, levels, &mut visited), "{value}");
            assert_eq!(visited, values, "{value}");
            assert!(levels == 0 || !nests_at_most(&value, levels - 1, &mut visited), "{value}");
        }
    }
}
