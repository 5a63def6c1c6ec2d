//! ComponentStatuses, which are not stored.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

/// A field of a component's `Healthy` condition.
pub(crate) fn component(object: &Object, part: &str) -> Value {
    let conditions = object::list(object, "conditions").iter();
    let mut conditions = conditions.filter_map(Value::as_object);
    let healthy = conditions.find(|one| object::text(one, "type") == "Healthy");
    match (healthy, part) {
        (None, "status") => "Unknown".into(),
        (None, _) => "".into(),
        (Some(condition), "status") => match object::text(condition, "status") {
            "True" => "Healthy".into(),
            _ => "Unhealthy".into(),
        },
        (Some(condition), part) => object::text(condition, part).into(),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn components() {
        let object = into_object(json!({
            "conditions": [{"type": "Healthy", "status": "False", "message": "m", "error": "e"}],
        }));
        let cells = ["status", "message", "error"].map(|part| component(&object, part));
        assert_eq!(cells, ["Unhealthy", "m", "e"]);
        assert_eq!(component(&Object::new(), "status"), "Unknown");
    }
}
