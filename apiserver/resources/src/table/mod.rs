//! `Table` responses: the columns of each resource and the cells of each object. `columns.txt`
//! defines both, `layout.rs` parses it, and the other modules hold the cells that need code.

mod age;
pub(crate) mod cells;
mod layout;
mod prerelease;

use mainstay_json::Value;
use mainstay_machinery::object::Object;

use self::layout::layouts;
use crate::kinds::core::pod;
use crate::kinds::flowcontrol::flow_schema;

pub use age::{RowCell, age, age_of_time, duration_text};

/// The cells of a row: strings, numbers or booleans.
type Cells = Vec<Value>;

/// `columnDefinitions` of a resource's tables.
pub fn column_definitions(group: &str, plural: &str) -> Value {
    layouts().of(group, plural).column_definitions()
}

/// The cells of an object's row.
pub fn cells(group: &str, plural: &str, object: &Object, now_unix_seconds: i64) -> Cells {
    row_cells(group, plural, object).into_iter().map(|cell| cell.at(now_unix_seconds)).collect()
}

/// Like [`cells`], in a form that holds at any time.
pub fn row_cells(group: &str, plural: &str, object: &Object) -> Vec<RowCell> {
    layouts().of(group, plural).cells(object)
}

/// The conditions of a row. Only terminated pods have one.
pub fn conditions(group: &str, plural: &str, object: &Object) -> Vec<Value> {
    if (group, plural) == ("", "pods") { pod::table::conditions(object) } else { Vec::new() }
}

/// Sorts the rows of a resource that has its own order.
pub fn sort(group: &str, plural: &str, objects: &mut [Object]) {
    if has_own_order(group, plural) {
        flow_schema::sort_flow_schemas(objects);
    }
}

/// Whether [`sort`] does anything.
pub fn has_own_order(group: &str, plural: &str) -> bool {
    (group, plural) == ("flowcontrol.apiserver.k8s.io", "flowschemas")
}

/// The column definitions of a resource.
#[cfg(test)]
fn columns_of(group: &str, plural: &str) -> Vec<Value> {
    column_definitions(group, plural).as_array().cloned().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;
    use mainstay_machinery::schema::Schema;

    use super::*;

    #[test]
    fn every_row_has_a_cell_for_each_column() {
        let object = into_object(json!({"metadata": {"name": "x"}}));
        for row in Schema::builtin().resources() {
            let columns = columns_of(&row.group, &row.plural);
            let cells = cells(&row.group, &row.plural, &object, 0);
            // An IPAddress has one more cell than columns.
            let surplus = usize::from(row.plural == "ipaddresses");
            assert_eq!(columns.len() + surplus, cells.len(), "{}", row.plural);
        }
    }

    #[cfg(feature = "explain-docs")]
    #[test]
    fn every_column_is_described() {
        // Versions that are off by default have no field descriptions.
        for row in Schema::builtin().resources().iter().filter(|row| row.served) {
            for column in columns_of(&row.group, &row.plural) {
                // kube-apiserver has no description for these either.
                let bare = ["Handler", "BinaryVersion", "EmulationVersion"];
                let described =
                    column["description"] != "" || bare.iter().any(|name| column["name"] == *name);
                assert!(described, "{} {}", row.plural, column["name"]);
            }
        }
    }
}
