//! Merges and compares tolerations.

use mainstay_json::Value;

/// Concatenates two lists, dropping tolerations that others cover.
pub(super) fn merge(first: &[Value], second: &[Value]) -> Vec<Value> {
    let all: Vec<&Value> = first.iter().chain(second).collect();
    let mut merged: Vec<Value> = Vec::new();
    for (index, one) in all.iter().enumerate() {
        let later = all[index + 1..].iter().any(|other| other != one && covers(other, one));
        if !later && !merged.iter().any(|other| covers(other, one)) {
            merged.push((*one).clone());
        }
    }
    merged
}

/// Whether a toleration tolerates everything that another one does.
pub(super) fn covers(wide: &Value, narrow: &Value) -> bool {
    let text = |one: &Value, name: &str| one[name].as_str().unwrap_or("").to_owned();
    let differs = |name: &str| text(wide, name) != text(narrow, name);
    if wide == narrow {
        return true;
    }
    let is_for_all = text(wide, "key").is_empty() && wide["operator"] == "Exists";
    if (differs("key") && !is_for_all) || (differs("effect") && !text(wide, "effect").is_empty()) {
        return false;
    }
    if wide["effect"] == "NoExecute"
        && let Some(seconds) = wide["tolerationSeconds"].as_i64()
        && narrow["tolerationSeconds"].as_i64().is_none_or(|own| own > seconds)
    {
        return false;
    }
    match text(wide, "operator").as_str() {
        "Exists" => true,
        "" | "Equal" => narrow["operator"] == "Equal" && !differs("value"),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn what_is_covered_is_left_out() {
        let exists = json!({"key": "a", "operator": "Exists"});
        let equal = json!({"key": "a", "operator": "Equal", "value": "x", "effect": "NoSchedule"});
        let other = json!({"key": "b", "operator": "Exists"});
        let short = json!({"key": "a", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 1});
        let everything = json!({"operator": "Exists"});
        let merged = |first: &[&Value], second: &[&Value]| {
            let own = |list: &[&Value]| list.iter().map(|one| (*one).clone()).collect::<Vec<_>>();
            merge(&own(first), &own(second))
        };
        assert_eq!(merged(&[&equal], &[&exists, &other]), [exists.clone(), other.clone()]);
        assert_eq!(merged(&[&exists], &[&exists]).len(), 1);
        assert_eq!(merged(&[&exists, &short], &[&everything]), [everything]);
        assert!(!covers(&short, &json!({"key": "a", "operator": "Exists", "effect": "NoExecute"})));
    }
}
