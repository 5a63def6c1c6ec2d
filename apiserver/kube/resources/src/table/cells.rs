//! Cells and parts of cells that several kinds share.

use std::collections::BTreeSet;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

/// The most addresses, ports or hosts listed. The rest are counted.
pub(crate) const LISTED: usize = 3;

/// The entry of `status.conditions` of this type.
pub(crate) fn condition<'a>(object: &'a Object, kind: &str) -> Option<&'a Object> {
    let conditions = object::list_at(object, &["status", "conditions"]).iter();
    conditions.filter_map(Value::as_object).find(|one| object::text(one, "type") == kind)
}

pub(crate) fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value.get(name).and_then(Value::as_str).unwrap_or("")
}

/// Joins strings with commas; `<none>` for an empty list.
pub(crate) fn joined(list: &[Value]) -> String {
    let texts: Vec<&str> = list.iter().filter_map(Value::as_str).collect();
    if texts.is_empty() { "<none>".to_owned() } else { texts.join(",") }
}

/// The sorted addresses or host names in `status.loadBalancer`.
pub(crate) fn load_balancer_addresses(object: &Object) -> String {
    let ingress = object::list_at(object, &["status", "loadBalancer", "ingress"]);
    let address = |one: &Value| match (text(one, "ip"), text(one, "hostname")) {
        ("", hostname) => hostname.to_owned(),
        (address, _) => address.to_owned(),
    };
    let all: BTreeSet<String> = ingress.iter().map(address).filter(|one| !one.is_empty()).collect();
    all.into_iter().collect::<Vec<_>>().join(",")
}

/// Joins the first `limit` items and counts the rest.
pub(crate) fn truncated_list(
    mut all: Vec<String>,
    limit: usize,
    separator: &str,
    count: usize,
) -> String {
    if count <= limit {
        return all.join(separator);
    }
    all.truncate(limit);
    format!("{} + {} more...", all.join(separator), count - limit)
}

/// The condition of this type, if it is true.
pub(crate) fn holds<'a>(object: &'a Object, kind: &str) -> Option<&'a Object> {
    condition(object, kind).filter(|condition| object::text(condition, "status") == "True")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lists_are_truncated() {
        let all = || vec!["a".to_owned(), "b".to_owned(), "c".to_owned()];
        assert_eq!(truncated_list(all(), 3, ",", 3), "a,b,c");
        assert_eq!(truncated_list(all(), 2, ", ", 3), "a, b + 1 more...");
    }
}
