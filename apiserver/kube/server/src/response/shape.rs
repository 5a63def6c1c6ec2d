//! Converts objects to `Table` and `PartialObjectMetadata` responses.

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::{Entry, kinds};
use mainstay_kube_base::crd;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::negotiation::{MetaVersion, Shape};
use mainstay_machinery::request::query::Query;
use mainstay_resources::table::{RowCell, Table};

/// What shaping needs to know besides the object.
pub struct ShapeContext<'a> {
    pub entry: &'a Entry,
    /// The resource itself, or the kind that one of its subresources returns.
    pub subject: Subject<'a>,
    /// The current time, for age columns.
    pub now_unix_seconds: i64,
    /// Whether a table includes its column definitions.
    pub with_columns: bool,
    pub include: IncludeObject,
}

/// Group and plural, by which a table finds its columns.
#[derive(Clone, Copy)]
pub struct Subject<'a> {
    pub group: &'a str,
    pub plural: &'a str,
}

impl<'a> Subject<'a> {
    /// The `scale` subresource of any resource.
    pub(crate) const SCALE: Subject<'static> = Subject { group: "autoscaling", plural: "scale" };

    pub(crate) fn of(entry: &'a Entry) -> Subject<'a> {
        Subject { group: &entry.resource.group, plural: &entry.resource.plural }
    }
}

/// What a row of a table carries of its object (`includeObject`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum IncludeObject {
    Nothing,
    #[default]
    Metadata,
    Whole,
}

impl IncludeObject {
    /// Reads the query's parameter.
    pub(crate) fn read(query: &Query) -> IncludeObject {
        match query.text("includeObject") {
            "None" => IncludeObject::Nothing,
            "Object" => IncludeObject::Whole,
            _ => IncludeObject::Metadata,
        }
    }
}

impl ShapeContext<'_> {
    /// The table of the subject.
    pub(crate) fn table(&self) -> &'static Table {
        let Subject { group, plural } = self.subject;
        let row = &self.entry.resource;
        if plural == row.plural && group == row.group {
            &self.entry.kind.table
        } else {
            &kinds::find(group, "", plural).table
        }
    }

    /// Whether the object is a `Scale`.
    fn is_scale(&self) -> bool {
        self.subject.plural == Subject::SCALE.plural && self.subject.group == Subject::SCALE.group
    }
}

/// Converts one object to the requested shape.
pub(crate) fn shape_object(context: &ShapeContext<'_>, object: Object, shape: Shape) -> Object {
    match shape {
        Shape::Object => object,
        Shape::PartialMetadata(version) => partial_of(context.entry, object, version),
        Shape::Table(version) => {
            let metadata = match object.get("metadata").and_then(|m| m.get("resourceVersion")) {
                Some(revision) => json!({"resourceVersion": revision}),
                None => json!({}),
            };
            table(context, version, metadata, vec![row(context, version, object)])
        }
    }
}

/// Converts an object to a list item or table row.
pub(crate) fn shape_item(context: &ShapeContext<'_>, mut object: Object, shape: Shape) -> Value {
    match shape {
        Shape::Table(version) => row(context, version, object),
        Shape::PartialMetadata(version) => {
            Value::Object(partial_of(context.entry, object, version))
        }
        Shape::Object => {
            // Custom objects keep `kind` and `apiVersion` in lists.
            if context.entry.custom.is_none() {
                object.remove("kind");
                object.remove("apiVersion");
            }
            Value::Object(object)
        }
    }
}

/// Converts a list to the requested shape. `metadata` is the list's.
pub(crate) fn shape_list(
    context: &ShapeContext<'_>,
    metadata: Value,
    mut objects: Vec<Object>,
    shape: Shape,
) -> Object {
    match shape {
        Shape::Table(version) => {
            if let Some(sort) = context.table().sort {
                sort(&mut objects);
            }
            let mut rows: Vec<_> =
                objects.iter().map(|object| row(context, version, object.clone())).collect();
            if let Some(amend) = context.table().amend {
                amend(&objects, &mut rows, &context.entry.features);
            }
            table(context, version, metadata, rows)
        }
        Shape::PartialMetadata(version) => {
            let items: Vec<Value> = objects
                .into_iter()
                .map(|o| Value::Object(partial_of(context.entry, o, version)))
                .collect();
            // kube-apiserver sends null for an empty list here.
            let items = if items.is_empty() { Value::Null } else { items.into() };
            with(
                head("PartialObjectMetadataList", version.group_version(), metadata),
                "items",
                items,
            )
        }
        Shape::Object => {
            // Lists of custom objects always have a `continue` field, even an empty one.
            let is_custom = context.entry.custom.is_some();
            let mut metadata = metadata;
            if is_custom && metadata.get("continue").is_none() {
                metadata["continue"] = "".into();
            }
            let items: Vec<Value> =
                objects.into_iter().map(|object| shape_item(context, object, shape)).collect();
            let kind = context.entry.list_kind();
            with(head(&kind, &context.entry.api_version, metadata), "items", items.into())
        }
    }
}

/// The `PartialObjectMetadata` of an object of `entry`.
pub(crate) fn partial_of(entry: &Entry, object: Object, version: MetaVersion) -> Object {
    partial(entry.kind.internal_annotations, object, version)
}

/// An object's `PartialObjectMetadata`, without the `inner` annotations.
fn partial(inner: &[&str], mut object: Object, version: MetaVersion) -> Object {
    let mut metadata = object.remove("metadata").unwrap_or_else(|| json!({}));
    if let Some(Value::Object(annotations)) = metadata.get_mut("annotations")
        && inner.iter().filter(|name| annotations.remove(name).is_some()).count() > 0
        && annotations.is_empty()
        && let Some(metadata) = metadata.as_object_mut()
    {
        metadata.remove("annotations");
    }
    head("PartialObjectMetadata", version.group_version(), metadata)
}

fn head(kind: &str, api_version: &str, metadata: Value) -> Object {
    with(into_object(json!({"kind": kind, "apiVersion": api_version})), "metadata", metadata)
}

/// `json!` would copy the value.
fn with(mut object: Object, name: &str, value: Value) -> Object {
    object.insert(name, value);
    object
}

fn table(
    context: &ShapeContext<'_>,
    version: MetaVersion,
    metadata: Value,
    rows: Vec<Value>,
) -> Object {
    let columns = match (context.with_columns, &context.entry.custom) {
        (false, _) => Value::Null,
        (true, Some(custom)) if !context.is_scale() => crd::columns::definitions(&custom.columns),
        (true, _) => context.table().column_definitions(&context.entry.features),
    };
    let table = head("Table", version.group_version(), metadata);
    with(with(table, "columnDefinitions", columns), "rows", rows.into())
}

/// The cells of an object's row.
pub(crate) fn row_cells(context: &ShapeContext<'_>, object: &Object) -> Vec<RowCell> {
    match &context.entry.custom {
        Some(custom) if !context.is_scale() => crd::columns::row_cells(&custom.columns, object),
        _ => context.table().cells(object, &context.entry.features),
    }
}

/// An object's row in a table.
fn row(context: &ShapeContext<'_>, version: MetaVersion, object: Object) -> Value {
    let cells = row_cells(context, &object).into_iter();
    let cells: Vec<Value> = cells.map(|cell| cell.at(context.now_unix_seconds)).collect();
    let conditions = (context.table().conditions)(&object);
    let included = match context.include {
        IncludeObject::Nothing => Value::Null,
        IncludeObject::Metadata => Value::Object(partial_of(context.entry, object, version)),
        IncludeObject::Whole => Value::Object(object),
    };
    let mut row = with(with(Object::new(), "cells", cells.into()), "object", included);
    if !conditions.is_empty() {
        row.insert("conditions", conditions.into());
    }
    Value::Object(row)
}
