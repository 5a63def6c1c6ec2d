//! Makes the [`Template`] of an object's item in a JSON list.

use std::ops::Range;

use mainstay_json::parser::glance_at_text;
use mainstay_json::{Value, write_text};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::encoding::stored_metadata;
use mainstay_kube_base::storage::cache::encodings::Version;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::negotiation::{MetaVersion, Shape};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::value::write_json;
use mainstay_resources::table::RowCell;

use super::template::Template;
use crate::reader::ObjectReader;
use crate::reader::selectable::SelectableFields;
use crate::response::shape::{
    IncludeObject, ShapeContext, Subject, partial_of, row_cells, shape_item,
};

pub(super) fn item(
    reader: &ObjectReader,
    entry: &Entry,
    object: &SelectableFields,
    shape: Shape,
    include: IncludeObject,
) -> Result<Vec<u8>, ApiError> {
    let subject = Subject::of(entry);
    // Ages are filled in later.
    let context =
        ShapeContext { entry, subject, now_unix_seconds: 0, with_columns: false, include };
    let version = object.version();
    let mut template = Template::default();
    let metadata = stored_metadata(entry, version.value).map(|text| range_in(version.value, text));
    match (shape, metadata) {
        (Shape::PartialMetadata(meta_version), Some(metadata)) => {
            put_partial(meta_version, version.revision, metadata, &mut template);
        }
        (Shape::Table(meta_version), Some(metadata)) if include == IncludeObject::Metadata => {
            put_cells(&context, &decode_for_cells(reader, entry, version)?, &mut template);
            put_partial(meta_version, version.revision, metadata, &mut template);
            template.text.push(b'}');
        }
        (Shape::Table(meta_version), _) => {
            let tree = object.for_shape(reader, entry, shape)?;
            put_cells(&context, &tree, &mut template);
            match include {
                IncludeObject::Nothing => Value::Null.write(&mut template.text),
                IncludeObject::Metadata => {
                    partial_of(entry, tree, meta_version).write(&mut template.text)
                }
                IncludeObject::Whole => tree.write(&mut template.text),
            }
            template.text.push(b'}');
        }
        _ => match shape_item(&context, object.for_shape(reader, entry, shape)?, shape) {
            Value::Object(item) => write_json(&item, &mut template.text),
            item => item.write(&mut template.text),
        },
    }
    Ok(template.finish())
}

/// The position of `part`, which is a slice of `whole`.
fn range_in(whole: &[u8], part: &[u8]) -> Range<usize> {
    let start = part.as_ptr().addr() - whole.as_ptr().addr();
    start..start + part.len()
}

/// Decodes an object without its `managedFields`, which are expensive and which only custom columns
/// can show.
fn decode_for_cells(
    reader: &ObjectReader,
    entry: &Entry,
    Version { key, value, revision }: Version<'_>,
) -> Result<Object, ApiError> {
    let managed = glance_at_text(value, ["metadata", "managedFields"]);
    match managed.filter(|text| entry.custom.is_none() && text.starts_with(b"[")) {
        Some(managed) => {
            let Range { start, end } = range_in(value, managed);
            let lighter = [&value[..start], b"null", &value[end..]].concat();
            reader.decode_value(entry, key, &lighter, revision)
        }
        None => reader.decode_value(entry, key, value, revision),
    }
}

/// A `PartialObjectMetadata` around the stored metadata.
fn put_partial(version: MetaVersion, revision: i64, metadata: Range<usize>, out: &mut Template) {
    let api_version = version.group_version();
    let head = format!(
        r#"{{"kind":"PartialObjectMetadata","apiVersion":"{api_version}","metadata":{{"resourceVersion":"{revision}","#
    );
    out.text.extend_from_slice(head.as_bytes());
    out.put_stored(metadata.start + 1..metadata.end);
    out.text.push(b'}');
}

/// A row up to the value of its `object`.
fn put_cells(context: &ShapeContext<'_>, object: &Object, out: &mut Template) {
    out.text.extend_from_slice(br#"{"cells":["#);
    for (number, cell) in row_cells(context, object).into_iter().enumerate() {
        out.text.extend((number > 0).then_some(b','));
        match cell {
            RowCell::Fixed(value) => value.write(&mut out.text),
            // One string: an age needs no escapes, and replaces the quotes between its neighbours.
            RowCell::Age { before, since_unix_seconds, after } => {
                write_text(&before, &mut out.text);
                out.text.pop();
                out.put_age(since_unix_seconds);
                write_text(after, &mut out.text);
                out.text.remove(0);
            }
        }
    }
    out.text.push(b']');
    let conditions = (context.table().conditions)(object);
    if !conditions.is_empty() {
        out.text.extend_from_slice(br#","conditions":"#);
        Value::from(conditions).write(&mut out.text);
    }
    out.text.extend_from_slice(br#","object":"#);
}
