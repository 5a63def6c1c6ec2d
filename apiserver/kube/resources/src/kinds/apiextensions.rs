//! The table of CustomResourceDefinitions. The rest of their kind is in the API server, with their schemas.

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};

use crate::table::{CREATED, Cell, Column, NAME, Table};

#[rustfmt::skip]
pub const TABLE: Table = Table::of(&[
    NAME,
    Column::string("Scope", Cell::Text(&["spec", "scope"], "")).about("Cluster/Namespaced").since(37),
    Column::string("Versions", Cell::Computed(versions)).about("Served versions").since(37),
    CREATED,
    Column::string("Group", Cell::Text(&["spec", "group"], "")).about("API group").wide().since(37),
    Column::string("Kind", Cell::Text(&["spec", "names", "kind"], "")).about("CustomResource kind").wide().since(37),
    Column::string("ShortNames", Cell::List(&["spec", "names", "shortNames"], "")).about("Short names").wide().since(37),
    Column::boolean("Established", Cell::Computed(is_established)).about("Established status").wide().since(37),
]);

fn versions(definition: &Object) -> Value {
    let all = object::list_at(definition, &["spec", "versions"]).iter();
    let label = |version: &Value| {
        let suffix = if version["storage"] == true { "(storage)" } else { "" };
        format!("{}{suffix}", version["name"].as_str().unwrap_or_default())
    };
    let mut labels: Vec<String> = all.filter(|one| one["served"] == true).map(label).collect();
    labels.sort();
    labels.join(",").into()
}

fn is_established(definition: &Object) -> Value {
    let mut conditions = object::list_at(definition, &["status", "conditions"]).iter();
    conditions.any(|one| one["type"] == "Established" && one["status"] == "True").into()
}
