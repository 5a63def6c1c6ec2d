//! Label selectors as they are stored in objects.

use mainstay_json::Value;
use mainstay_machinery::object::Object;

/// Formats a label selector: a plain map, or `matchLabels` and `matchExpressions`.
pub fn selector_text(selector: &Value) -> String {
    let Some(selector) = selector.as_object() else { return String::new() };
    let empty = Object::new();
    let is_plain =
        !selector.contains_key("matchLabels") && !selector.contains_key("matchExpressions");
    let labels = if is_plain {
        selector
    } else {
        mainstay_machinery::object::map(selector, "matchLabels").unwrap_or(&empty)
    };
    let mut terms: Vec<(String, String)> = labels
        .iter()
        .map(|(key, value)| (key.to_string(), format!("{key}={}", value.as_str().unwrap_or(""))))
        .collect();
    for expression in mainstay_machinery::object::list(selector, "matchExpressions") {
        let Some(expression) = expression.as_object() else { continue };
        let key = mainstay_machinery::object::text(expression, "key");
        let mut values: Vec<&str> = mainstay_machinery::object::list(expression, "values")
            .iter()
            .filter_map(Value::as_str)
            .collect();
        values.sort_unstable();
        let values = values.join(",");
        let term = match mainstay_machinery::object::text(expression, "operator") {
            "In" => format!("{key} in ({values})"),
            "NotIn" => format!("{key} notin ({values})"),
            "Exists" => key.to_owned(),
            _ => format!("!{key}"),
        };
        terms.push((key.to_owned(), term));
    }
    terms.sort();
    terms.into_iter().map(|(_, term)| term).collect::<Vec<_>>().join(",")
}

/// Whether labels match a selector with `matchLabels` and `matchExpressions`.
pub fn selector_matches(selector: &Object, labels: &Object) -> bool {
    let wanted = mainstay_machinery::object::map(selector, "matchLabels");
    let fulfilled = wanted.into_iter().flatten().all(|(key, value)| labels.get(key) == Some(value));
    let expressions = mainstay_machinery::object::list(selector, "matchExpressions");
    fulfilled
        && expressions.iter().filter_map(Value::as_object).all(|expression| {
            let value = labels.get(mainstay_machinery::object::text(expression, "key"));
            let listed = value.is_some_and(|v| {
                mainstay_machinery::object::list(expression, "values").contains(v)
            });
            match mainstay_machinery::object::text(expression, "operator") {
                "In" => listed,
                "NotIn" => !listed,
                "Exists" => value.is_some(),
                "DoesNotExist" => value.is_none(),
                _ => false,
            }
        })
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn selectors_as_text() {
        for (selector, expected) in [
            (json!({"b": "2", "a": "1"}), "a=1,b=2"),
            (json!({"matchLabels": {"app": "x"}}), "app=x"),
            (
                json!({"matchLabels": {"z": "x"}, "matchExpressions": [
                    {"key": "k", "operator": "In", "values": ["b", "a"]},
                    {"key": "n", "operator": "DoesNotExist"},
                ]}),
                "k in (a,b),!n,z=x",
            ),
            (json!({}), ""),
            (json!(null), ""),
        ] {
            assert_eq!(selector_text(&selector), expected);
        }
    }

    #[test]
    fn selectors_match_labels() {
        let labels = into_object(json!({"app": "x"}));
        for (selector, expected) in [
            (json!({"matchLabels": {"app": "x"}}), true),
            (json!({"matchLabels": {"app": "y"}}), false),
            (
                json!({"matchExpressions": [{"key": "app", "operator": "In", "values": ["x"]}]}),
                true,
            ),
            (json!({"matchExpressions": [{"key": "app", "operator": "DoesNotExist"}]}), false),
        ] {
            assert_eq!(selector_matches(&into_object(selector), &labels), expected);
        }
    }
}
