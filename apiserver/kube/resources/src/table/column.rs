//! The columns of a kind's table, and how their cells are computed.

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::release::Release;

use super::age::RowCell;
use crate::{Features, selector_text};

const OBJECT_META: &str = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta";

pub(crate) const NAME: Column = Column::string("Name", Cell::Name).named().like_metadata("name");

pub(crate) const AGE: Column = Column::string("Age", Cell::Age).like_metadata("creationTimestamp");

pub(crate) const CREATED: Column =
    Column::date("Created At", Cell::Created).like_metadata("creationTimestamp");

type Sort = fn(&mut [Object]);
type Amend = fn(&[Object], &mut [Value], &Features);

type Path = &'static [&'static str];

/// How a kind's objects are shown as rows.
#[derive(Clone, Copy)]
pub struct Table {
    pub(crate) columns: &'static [Column],
    /// The conditions of an object's row.
    pub conditions: fn(&Object) -> Vec<Value>,
    /// Sorts the rows, if they are not in the order of their keys.
    pub sort: Option<Sort>,
    /// Corrects the rows of a list, if they depend on each other.
    pub amend: Option<Amend>,
}

pub(crate) struct Column {
    /// Empty for a cell without a heading.
    name: &'static str,
    kind: &'static str,
    format: &'static str,
    priority: u32,
    description: Description,
    /// A suffix to remove from the description of a field.
    omitted: &'static str,
    reworded: Option<(&'static str, &'static str)>,
    /// The first and the last release that have the column.
    first: Release,
    last: Release,
    cell: Cell,
}

enum Description {
    Text(&'static str),
    /// The OpenAPI description of a type's field.
    Field(&'static str, &'static str),
}

/// How a cell is computed. A last string or boolean is the fallback for an absent field.
pub(crate) enum Cell {
    Name,
    Age,
    Created,
    Text(Path, &'static str),
    Number(Path),
    Flag(Path, bool),
    Value(Path, &'static str),
    /// The length of a list or map.
    Count(Path),
    /// A list of strings, joined.
    List(Path, &'static str),
    /// One field of each element of a list, joined.
    Each(Path, &'static str, &'static str),
    Selector(Path, &'static str),
    Computed(fn(&Object) -> Value),
    /// A cell that differs between releases.
    OfRelease(fn(&Object, &Features) -> Value),
    /// A cell that may show an age.
    Timed(fn(&Object) -> RowCell),
}

impl Table {
    pub(crate) const DEFAULT: Table = Table::of(&[NAME, CREATED]);

    pub(crate) const fn of(columns: &'static [Column]) -> Table {
        Table { columns, conditions: |_| Vec::new(), sort: None, amend: None }
    }

    /// The columns of the release.
    fn columns(&self, features: &Features) -> impl Iterator<Item = &Column> {
        let release = features.gates.release();
        self.columns.iter().filter(move |column| (column.first..=column.last).contains(&release))
    }

    /// The table's `columnDefinitions`.
    pub fn column_definitions(&self, features: &Features) -> Value {
        let visible = self.columns(features).filter(|column| !column.name.is_empty());
        visible.map(|column| column.definition(features)).collect()
    }

    /// The cells of an object's row, in a form that holds at any time.
    pub fn cells(&self, object: &Object, features: &Features) -> Vec<RowCell> {
        let mut cells = Vec::with_capacity(self.columns.len());
        cells.extend(self.columns(features).map(|column| column.cell.of(object, features)));
        cells
    }
}

impl Column {
    const fn new(name: &'static str, kind: &'static str, cell: Cell) -> Column {
        let description = Description::Text("");
        let first = Release::OLDEST;
        let last = Release::NEWEST;
        Column {
            name,
            kind,
            format: "",
            priority: 0,
            description,
            omitted: "",
            reworded: None,
            first,
            last,
            cell,
        }
    }

    pub(crate) const fn string(name: &'static str, cell: Cell) -> Column {
        Column::new(name, "string", cell)
    }

    pub(crate) const fn integer(name: &'static str, cell: Cell) -> Column {
        Column::new(name, "integer", cell)
    }

    pub(crate) const fn boolean(name: &'static str, cell: Cell) -> Column {
        Column::new(name, "boolean", cell)
    }

    const fn date(name: &'static str, cell: Cell) -> Column {
        Column::new(name, "date", cell)
    }

    /// Shown with `-o wide` only.
    pub(crate) const fn wide(self) -> Column {
        Column { priority: 1, ..self }
    }

    /// Removed after this minor release.
    pub(crate) const fn until(self, minor: u8) -> Column {
        Column { last: Release::new(minor), ..self }
    }

    /// Added in this minor release.
    pub(crate) const fn since(self, minor: u8) -> Column {
        Column { first: Release::new(minor), ..self }
    }

    /// Holds the object's name.
    pub(crate) const fn named(self) -> Column {
        Column { format: "name", ..self }
    }

    pub(crate) const fn about(self, description: &'static str) -> Column {
        Column { description: Description::Text(description), ..self }
    }

    /// Described like a field of an OpenAPI type.
    pub(crate) const fn like(self, type_name: &'static str, field: &'static str) -> Column {
        Column { description: Description::Field(type_name, field), ..self }
    }

    pub(crate) const fn like_metadata(self, field: &'static str) -> Column {
        self.like(OBJECT_META, field)
    }

    /// Omits the last sentence of the field's description.
    pub(crate) const fn without(self, sentence: &'static str) -> Column {
        Column { omitted: sentence, ..self }
    }

    /// Before 1.37, the field's description had `before` in the place of `now`.
    pub(crate) const fn reworded(self, now: &'static str, before: &'static str) -> Column {
        Column { reworded: Some((now, before)), ..self }
    }

    fn definition(&self, features: &Features) -> Value {
        let description = match self.description {
            Description::Text(text) => text.to_owned(),
            Description::Field(type_name, field) => {
                let text = mainstay_descriptions::field_description(type_name, field).unwrap_or("");
                let text = text.strip_suffix(self.omitted).unwrap_or(text).trim_end();
                match self.reworded.filter(|_| features.gates.release() < Release::new(37)) {
                    Some((now, before)) => text.replacen(now, before, 1),
                    None => text.to_owned(),
                }
            }
        };
        json!({
            "name": self.name, "type": self.kind, "format": self.format,
            "description": description, "priority": self.priority,
        })
    }
}

impl Cell {
    fn of(&self, object: &Object, features: &Features) -> RowCell {
        let at = |path: Path| object::at(object, path).filter(|value| !value.is_null());
        RowCell::Fixed(match *self {
            Cell::Name => object::name(object).into(),
            Cell::Age => return RowCell::age(object::meta_text(object, "creationTimestamp")),
            Cell::Created => at(&["metadata", "creationTimestamp"]).cloned().unwrap_or(Value::Null),
            Cell::Text(path, otherwise) => match at(path) {
                Some(Value::String(text)) if !text.is_empty() => text.as_str().into(),
                Some(Value::Number(number)) => number.to_string().into(),
                _ => otherwise.into(),
            },
            Cell::Number(path) => object::integer_at(object, path).into(),
            Cell::Flag(path, otherwise) => {
                at(path).and_then(Value::as_bool).unwrap_or(otherwise).into()
            }
            Cell::Value(path, otherwise) => at(path).cloned().unwrap_or_else(|| otherwise.into()),
            Cell::Count(path) => match at(path) {
                Some(Value::Array(list)) => list.len().into(),
                Some(Value::Object(map)) => map.len().into(),
                _ => 0.into(),
            },
            Cell::List(path, otherwise) => {
                let texts = object::list_at(object, path).iter().filter_map(Value::as_str);
                or(texts.collect::<Vec<_>>().join(","), otherwise)
            }
            Cell::Each(path, field, otherwise) => {
                let parts = object::list_at(object, path);
                let texts = parts.iter().map(|part| part[field].as_str().unwrap_or(""));
                or(
                    texts.collect::<Vec<_>>().join(","),
                    if parts.is_empty() { otherwise } else { "" },
                )
            }
            Cell::Selector(path, otherwise) => {
                or(selector_text(at(path).unwrap_or(&Value::Null)), otherwise)
            }
            Cell::Computed(function) => function(object),
            Cell::OfRelease(function) => function(object, features),
            Cell::Timed(function) => return function(object),
        })
    }
}

fn or(text: String, otherwise: &'static str) -> Value {
    if text.is_empty() { otherwise.into() } else { text.into() }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn cells_of_paths() {
        let object = into_object(json!({
            "a": {"text": "x", "number": 3, "flag": true, "list": ["p", "q"], "empty": ""},
            "parts": [{"name": "c"}, {"name": "d"}], "labels": {"k": "v"},
        }));
        for (cell, expected) in [
            (Cell::Text(&["a", "text"], ""), json!("x")),
            (Cell::Text(&["a", "number"], ""), json!("3")),
            (Cell::Text(&["a", "empty"], "<none>"), json!("<none>")),
            (Cell::Text(&["a", "b", "c"], ""), json!("")),
            (Cell::Number(&["a", "number"]), json!(3)),
            (Cell::Number(&["a", "other"]), json!(0)),
            (Cell::Flag(&["a", "flag"], false), json!(true)),
            (Cell::Flag(&["a", "other"], false), json!(false)),
            (Cell::Flag(&["a", "other"], true), json!(true)),
            (Cell::Value(&["a", "number"], "<none>"), json!(3)),
            (Cell::Value(&["a", "other"], "<none>"), json!("<none>")),
            (Cell::Count(&["a", "list"]), json!(2)),
            (Cell::Count(&["labels"]), json!(1)),
            (Cell::List(&["a", "list"], ""), json!("p,q")),
            (Cell::List(&["a", "other"], "<none>"), json!("<none>")),
            (Cell::Each(&["parts"], "name", ""), json!("c,d")),
            (Cell::Each(&["other"], "name", "<unset>"), json!("<unset>")),
            (Cell::Selector(&["labels"], ""), json!("k=v")),
            (Cell::Selector(&["other"], "<none>"), json!("<none>")),
        ] {
            assert_eq!(cell.of(&object, &Features::default()).at(0), expected);
        }
    }
}
