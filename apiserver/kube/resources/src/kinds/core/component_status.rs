//! ComponentStatuses, which are not stored.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::kind::Kind;
use crate::table::{Cell, Column, NAME, Table};

pub(crate) static KIND: Kind = Kind {
    deprecation: Some("v1 ComponentStatus is deprecated in v1.19+"),
    table: Table::of(COLUMNS),
    ..Kind::new("", "componentstatuses")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Status", Cell::Computed(|object| component(object, "status"))).about("Status of the component conditions"),
    Column::string("Message", Cell::Computed(|object| component(object, "message"))).about("Message of the component conditions"),
    Column::string("Error", Cell::Computed(|object| component(object, "error"))).about("Error of the component conditions"),
];

/// A field of a component's `Healthy` condition.
fn component(object: &Object, part: &str) -> Value {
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
