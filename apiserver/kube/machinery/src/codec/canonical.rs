//! Recognizes values that decoding, normalization and storage all leave as they are, so that those
//! passes skip them. The result stays with each object until it changes, and a write therefore
//! examines an untouched part at most once.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::{Map, Number, Value};

use super::normal::{is_left_out, written_when_absent};
use crate::schema::quantity::Quantity;
use crate::schema::timestamp::{Precision, Timestamp};
use crate::schema::{Field, FieldKind, Schema, SchemaOr, TypeId};

/// Whether decoding the value reports nothing and returns it unchanged, in its stored form. `false`
/// is always safe. Only built-in types are recognized, because a mark does not name its table.
pub(crate) fn is_canonical(schema: &Schema, kind: &FieldKind, value: &Value) -> bool {
    schema.is_builtin() && fits(schema, kind, value)
}

/// Like [`is_canonical`], for a structure.
pub(crate) fn is_canonical_struct(schema: &Schema, type_id: TypeId, members: &Map) -> bool {
    schema.is_builtin() && struct_fits(schema, type_id, members)
}

/// What an object was checked as.
#[derive(Clone, Copy)]
enum CheckedAs {
    Untyped,
    Strings,
    Bytes,
    Quantities,
    Struct(TypeId),
}

/// Runs `check` unless the object's mark has its result.
#[inline]
fn marked(object: &Map, checked_as: CheckedAs, check: impl FnOnce() -> bool) -> bool {
    let number = match checked_as {
        CheckedAs::Untyped => 1,
        CheckedAs::Strings => 2,
        CheckedAs::Bytes => 3,
        CheckedAs::Quantities => 4,
        CheckedAs::Struct(TypeId(id)) => 5 + id,
    };
    let mark = object.mark();
    if mark >> 1 == number {
        return mark & 1 == 1;
    }
    let result = check();
    object.set_mark(number << 1 | u32::from(result));
    result
}

fn fits(schema: &Schema, kind: &FieldKind, value: &Value) -> bool {
    match (kind, value) {
        (FieldKind::String | FieldKind::IntOrString, Value::String(_)) => true,
        (FieldKind::Boolean | FieldKind::SchemaOr(SchemaOr::Boolean, _), Value::Bool(_)) => true,
        (FieldKind::Int32 | FieldKind::IntOrString, Value::Number(number)) => {
            number.as_i64().is_some_and(|number| i32::try_from(number).is_ok())
        }
        (FieldKind::Int64, Value::Number(number)) => number.is_i64(),
        (FieldKind::Double, Value::Number(number)) => is_read_as_written(number),
        (FieldKind::Bytes, Value::String(text)) => STANDARD.decode(text.as_bytes()).is_ok(),
        (FieldKind::Time, Value::String(text)) => is_time(text, Precision::Seconds),
        (FieldKind::MicroTime, Value::String(text)) => is_time(text, Precision::Micros),
        (FieldKind::Quantity, Value::String(text)) => Quantity::is_stored_text(text),
        (FieldKind::Any, value) => untyped_fits(value),
        (FieldKind::Struct(id) | FieldKind::SchemaOr(_, id), Value::Object(members)) => {
            struct_fits(schema, *id, members)
        }
        (FieldKind::List(_, kind), Value::Array(elements)) => {
            elements.iter().all(|element| fits(schema, kind, element))
        }
        (FieldKind::Map { value: kind, .. }, Value::Object(members)) => {
            let check = || members.values().all(|member| fits(schema, kind, member));
            match **kind {
                FieldKind::String => marked(members, CheckedAs::Strings, check),
                FieldKind::Bytes => marked(members, CheckedAs::Bytes, check),
                FieldKind::Quantity => marked(members, CheckedAs::Quantities, check),
                _ => check(),
            }
        }
        _ => false,
    }
}

fn struct_fits(schema: &Schema, type_id: TypeId, members: &Map) -> bool {
    marked(members, CheckedAs::Struct(type_id), || {
        let type_def = schema.type_def(type_id);
        let mut missing = type_def.written_when_absent().len();
        let all_fit = members.iter().all(|(name, value)| {
            let Some(field) = type_def.field(name) else { return false };
            missing -= usize::from(field.is_written_when_absent());
            member_fits(schema, field, value)
        });
        all_fit && missing == 0
    })
}

fn member_fits(schema: &Schema, field: &Field, value: &Value) -> bool {
    match (&field.kind, value) {
        // Decoding drops a null, and normalization may put it back.
        (_, Value::Null) => {
            field.is_written_when_absent() && written_when_absent(schema, field).is_null()
        }
        (FieldKind::String, Value::String(text)) if !text.is_empty() => true,
        // These are left out, or stored as null.
        (FieldKind::List(..), Value::Array(list)) if list.is_empty() => false,
        (FieldKind::Map { .. }, Value::Object(map)) if map.is_empty() => false,
        (kind, value) => fits(schema, kind, value) && !is_left_out(field, value),
    }
}

fn untyped_fits(value: &Value) -> bool {
    match value {
        Value::Number(number) => is_read_as_written(number),
        Value::Array(elements) => elements.iter().all(untyped_fits),
        Value::Object(members) => {
            marked(members, CheckedAs::Untyped, || members.values().all(untyped_fits))
        }
        Value::Null | Value::Bool(_) | Value::String(_) => true,
    }
}

/// The decoder reads `1.0` as an integer, and integers beyond 63 bits as floating point.
fn is_read_as_written(number: &Number) -> bool {
    number.is_i64() || number.as_f64().is_some_and(|number| number.fract() != 0.0)
}

fn is_time(text: &str, precision: Precision) -> bool {
    Timestamp::parse_written(text, precision).is_some()
}

#[cfg(test)]
mod tests;
