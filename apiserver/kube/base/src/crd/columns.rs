//! The table columns of custom resources.

use std::sync::{Arc, OnceLock};

use mainstay_cel::string_format::is_date_time;
use mainstay_json::{Map, Value, json};
use mainstay_machinery::codec::json_text;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::patch::go_value;
use mainstay_resources::table::RowCell;
use mainstay_runtime::cache::Holding;

use super::json_path::JsonPath;
use super::str_field;
use crate::derived::{Share, copy_of};
use crate::limits::JSON_PATH_BYTES_FACTOR;

/// One of `additionalPrinterColumns`. Every executor has a clone.
#[derive(Debug, Clone)]
pub struct Column(Arc<Source>);

#[derive(Debug)]
struct Source {
    /// As the definition has it.
    fields: Value,
    /// The first table parses it, within the limits of its request.
    path: OnceLock<Option<JsonPath>>,
    /// The room for that.
    _memory: Holding,
}

impl Column {
    pub(super) fn read(column: &Value) -> Column {
        let fields = column.as_object().map(copy_of).unwrap_or_default().into();
        let path_bytes = JSON_PATH_BYTES_FACTOR * str_field(column, "jsonPath").len();
        let _memory = Holding::new(Share::Definitions.owner(), path_bytes);
        Column(Arc::new(Source { fields, path: OnceLock::new(), _memory }))
    }

    /// The default column of a version without `additionalPrinterColumns`.
    pub(super) fn age() -> Column {
        Column::read(&json!({
            "name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp",
            "description": description_of("creationTimestamp"),
        }))
    }

    fn text(&self, name: &str) -> &str {
        str_field(&self.0.fields, name)
    }

    fn path(&self) -> Option<&JsonPath> {
        // No core waits while a background thread parses.
        if self.0.path.get().is_none() {
            let _first = self.0.path.set(JsonPath::parse(self.text("jsonPath")));
        }
        self.0.path.get()?.as_ref()
    }

    fn definition(&self) -> Value {
        let description = match self.text("description") {
            "" => format!(
                "Custom resource definition column (in JSONPath format): {}",
                self.text("jsonPath")
            )
            .into(),
            _ => self.0.fields["description"].clone(),
        };
        let [name, kind, format] =
            ["name", "type", "format"].map(|name| (name, self.text(name).into()));
        let priority = self.0.fields["priority"].as_i64().unwrap_or(0).into();
        Map::from([("description", description), format, name, ("priority", priority), kind]).into()
    }

    fn cell(&self, object: &Value) -> RowCell {
        let Some(first) = self.path().and_then(|path| path.find(object)) else {
            return RowCell::Fixed(Value::Null);
        };
        RowCell::Fixed(match (self.text("type"), first) {
            ("integer", Value::Number(number)) => number
                .as_i64()
                .or(number.as_f64().map(|n| n as i64))
                .map_or(Value::Null, Value::from),
            ("number", Value::Number(number)) => Value::Number(number.clone()),
            ("boolean", Value::Bool(value)) => Value::Bool(*value),
            ("date", Value::String(time)) if time.is_empty() || is_date_time(time) => {
                return RowCell::age(time);
            }
            ("date", Value::String(_)) => "<invalid>".into(),
            ("string", value) => text(value).into(),
            _ => Value::Null,
        })
    }
}

fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone().into(),
        Value::Null => "<no value>".to_owned(),
        Value::Array(_) | Value::Object(_) => {
            let mut text = String::new();
            json_text::write_any(value, &mut text);
            text
        }
        scalar => go_value(scalar),
    }
}

fn description_of(field: &str) -> String {
    const META: &str = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta";
    mainstay_descriptions::field_description(META, field).unwrap_or("").to_owned()
}

/// `columnDefinitions` of a table.
pub fn definitions(columns: &[Column]) -> Value {
    let mut list = vec![json!({
        "name": "Name", "type": "string", "format": "name", "description": description_of("name"),
        "priority": 0,
    })];
    list.extend(columns.iter().map(Column::definition));
    list.into()
}

/// The cells of one object, in a form that holds at any time.
pub fn row_cells(columns: &[Column], object: &Object) -> Vec<RowCell> {
    let value = Value::Object(object.clone());
    let mut cells = vec![RowCell::Fixed(object::name(object).into())];
    cells.extend(columns.iter().map(|column| column.cell(&value)));
    cells
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn cells_follow_their_types() {
        let object = into_object(json!({"metadata": {"name": "x"},
            "spec": {"color": "red", "size": 3, "tags": ["a", "b"], "on": true}}));
        for (kind, path, expected) in [
            ("string", ".spec.color", json!("red")),
            ("integer", ".spec.size", json!(3)),
            ("string", ".spec.tags", json!("[\"a\",\"b\"]")),
            ("string", ".spec.tags[*]", json!("a")),
            ("boolean", ".spec.on", json!(true)),
            ("boolean", ".spec.nope", json!(null)),
            ("integer", ".spec.color", json!(null)),
        ] {
            let column = Column::read(&json!({"name": "C", "type": kind, "jsonPath": path}));
            let row: Vec<_> =
                row_cells(&[column], &object).into_iter().map(|cell| cell.at(0)).collect();
            assert_eq!(row, [json!("x"), expected], "{kind} {path}");
        }
    }
}
