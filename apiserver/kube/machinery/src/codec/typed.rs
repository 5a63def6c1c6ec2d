//! Decodes a document against a type as Go's decoder does: unknown fields are reported and dropped,
//! type mismatches are errors, and quantities and timestamps are canonicalized.

use std::borrow::Cow;
use std::ops::RangeInclusive;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::node::{Node, number};
use mainstay_json::{DecodeError, Map, Number, Text, Value};

use super::canonical::is_canonical;
use super::go_names;
use super::limits::STRICT_ERRORS;
use super::location::Location;
use super::normal::{normalize, zero};
use crate::schema::quantity::Quantity;
use crate::schema::timestamp::{Precision, Timestamp};
use crate::schema::{Field, FieldKind, ListKind, Schema, SchemaOr, TypeDef, TypeId};

/// A decoded object.
#[derive(Debug, Clone, PartialEq)]
pub struct Decoded {
    /// What a kube-apiserver would hold: known fields only, in their normal form.
    pub value: Value,
    /// Unknown and duplicate fields, in the document's order, such as `unknown field "spec.foo"`.
    pub strict_errors: Vec<String>,
}

/// Decodes a document against a type. The result is normalized; see [`normalize`].
pub(crate) fn decode_node(
    schema: &Schema,
    type_id: TypeId,
    node: Node<'_>,
) -> Result<Decoded, DecodeError> {
    decode(schema, type_id, &node)
}

/// Like [`decode_node`], for a value. The result shares the parts that are already in their decoded form.
pub fn decode_value(
    schema: &Schema,
    type_id: TypeId,
    value: &Value,
) -> Result<Decoded, DecodeError> {
    decode(schema, type_id, value)
}

fn decode(schema: &Schema, type_id: TypeId, source: &impl Source) -> Result<Decoded, DecodeError> {
    let mut decoder =
        Decoder { schema, root: type_id, strict_errors: Vec::new(), quiet: 0, type_error: None };
    let mut value = source.decode(&mut decoder, &FieldKind::Struct(type_id), &Location::Root)?;
    if let Some(error) = decoder.type_error {
        return Err(error);
    }
    if value.is_null() {
        value = Value::Object(Map::new());
    }
    normalize(schema, type_id, &mut value);
    Ok(Decoded { value, strict_errors: decoder.strict_errors })
}

type Outcome = Result<Value, DecodeError>;

/// A part of a document.
trait Source {
    /// `Null` where Go would leave the field unchanged. Only the recursive cases are here, to keep
    /// the stack frame small.
    fn decode(&self, decoder: &mut Decoder<'_>, kind: &FieldKind, at: &Location<'_>) -> Outcome;
}

impl Source for Node<'_> {
    fn decode(&self, decoder: &mut Decoder<'_>, kind: &FieldKind, at: &Location<'_>) -> Outcome {
        match (kind, self) {
            (FieldKind::String, Node::String(text)) => Ok(Value::String(Text::new(text))),
            (FieldKind::SchemaOr(or, id), node) => decoder.schema_or(*or, *id, node, at),
            (FieldKind::Struct(id), Node::Object(members)) => {
                decoder.structure(*id, members.iter().map(|(key, node)| (&**key, node)), at)
            }
            (FieldKind::List(_, element), Node::List(list)) => decoder.list(element, list, at),
            (FieldKind::Map { value, .. }, Node::Object(members)) => {
                decoder.map(value, members.iter().map(|(key, node)| (&**key, node)), at)
            }
            (kind, node) => decoder.scalar(kind, node, at),
        }
    }
}

impl Source for Value {
    fn decode(&self, decoder: &mut Decoder<'_>, kind: &FieldKind, at: &Location<'_>) -> Outcome {
        match (kind, self) {
            _ if is_canonical(decoder.schema, kind, self) => Ok(self.clone()),
            (FieldKind::Struct(id), Value::Object(members)) => {
                decoder.structure(*id, members.iter().map(|(key, value)| (key.as_str(), value)), at)
            }
            (FieldKind::List(_, element), Value::Array(list)) => decoder.list(element, list, at),
            (FieldKind::Map { value, .. }, Value::Object(members)) => {
                decoder.map(value, members.iter().map(|(key, value)| (key.as_str(), value)), at)
            }
            _ => Node::from_value(self).decode(decoder, kind, at),
        }
    }
}

struct Decoder<'s> {
    schema: &'s Schema,
    /// The type of the document.
    root: TypeId,
    strict_errors: Vec<String>,
    /// Above zero inside values that Go decodes without strictness.
    quiet: u32,
    /// The first value of a wrong type: Go goes on and reports it at the end.
    type_error: Option<DecodeError>,
}

impl Decoder<'_> {
    fn scalar(&mut self, kind: &FieldKind, node: &Node<'_>, at: &Location<'_>) -> Outcome {
        mainstay_request::step();
        match (kind, node) {
            (FieldKind::Any, node) => Ok(node.to_value()),
            (FieldKind::Quantity, node) => quantity(node),
            (_, Node::Null) => Ok(Value::Null),
            (FieldKind::Boolean, Node::Boolean(value)) => Ok(Value::Bool(*value)),
            (FieldKind::Int32 | FieldKind::IntOrString, Node::Number(digits)) => {
                Ok(self.integer(digits, i64::from(i32::MIN)..=i64::from(i32::MAX), "int32", at))
            }
            (FieldKind::Int64, Node::Number(digits)) => {
                Ok(self.integer(digits, i64::MIN..=i64::MAX, "int64", at))
            }
            (FieldKind::Double, Node::Number(digits)) => Ok(match number(digits) {
                Some(number) => Value::Number(number),
                None => self.wrong_type(&format!("number {digits}"), "float64", at),
            }),
            (FieldKind::Bytes, Node::String(text)) => bytes(text),
            (FieldKind::Time, Node::String(text)) => timestamp(text, Precision::Seconds),
            (FieldKind::MicroTime, Node::String(text)) => timestamp(text, Precision::Micros),
            (FieldKind::IntOrString, Node::String(text)) => Ok(Value::String(Text::new(text))),
            (kind, node) => Ok(self.wrong_type(node.word(), &go_type(self.schema, kind), at)),
        }
    }

    fn structure<'d, S: Source + 'd>(
        &mut self,
        id: TypeId,
        members: impl ExactSizeIterator<Item = (&'d str, &'d S)>,
        parent: &Location<'_>,
    ) -> Outcome {
        mainstay_request::step();
        let schema = self.schema;
        let type_def = schema.type_def(id);
        // By field index, which is the order of the names. Nulls stay until the end, to find duplicates.
        let mut fields: Vec<(usize, Value)> =
            Vec::with_capacity(members.len().min(type_def.fields.len()));
        for (name, source) in members {
            let at = Location::Field { parent, owner: &type_def.name, name };
            let Some(index) = type_def.position(name) else {
                self.strict("unknown", &at);
                continue;
            };
            let slot = fields.binary_search_by_key(&index, |(index, _)| *index);
            if slot.is_ok() {
                self.strict("duplicate", &at);
            }
            let field = &type_def.fields[index];
            let value = source.decode(self, &field.kind, &at)?;
            match slot {
                Ok(slot) => repeat(field, &mut fields[slot].1, value),
                Err(slot) => fields.insert(slot, (index, value)),
            }
        }
        Ok(object_of(type_def, fields))
    }

    fn list(&mut self, element: &FieldKind, list: &[impl Source], at: &Location<'_>) -> Outcome {
        let mut values = Vec::with_capacity(list.len());
        for (index, source) in list.iter().enumerate() {
            let value = source.decode(self, element, &Location::Index(at, index))?;
            values.push(self.or_zero(element, value));
        }
        Ok(Value::Array(values))
    }

    fn map<'d, S: Source + 'd>(
        &mut self,
        kind: &FieldKind,
        members: impl ExactSizeIterator<Item = (&'d str, &'d S)>,
        parent: &Location<'_>,
    ) -> Outcome {
        let mut object = Map::with_capacity(members.len());
        for (key, source) in members {
            let at = Location::Key(parent, key);
            if object.contains_key(key) {
                self.strict("duplicate", &at);
            }
            let value = source.decode(self, kind, &at)?;
            object.insert(key, self.or_zero(kind, value));
        }
        Ok(Value::Object(object))
    }

    /// A null element or map value is the zero value of its type.
    fn or_zero(&self, kind: &FieldKind, value: Value) -> Value {
        match value {
            Value::Null if *kind != FieldKind::Any => zero(self.schema, kind),
            value => value,
        }
    }

    /// Decodes a JSONSchemaPropsOr* union. Go decodes these separately and not strictly.
    fn schema_or(
        &mut self,
        or: SchemaOr,
        id: TypeId,
        node: &Node<'_>,
        at: &Location<'_>,
    ) -> Outcome {
        self.quiet += 1;
        let value = match (or, node) {
            (_, Node::Null) => Ok(Value::Null),
            (_, Node::Object(_)) => node.decode(self, &FieldKind::Struct(id), at),
            (SchemaOr::Array, Node::List(list)) => self.list(&FieldKind::Struct(id), list, at),
            (SchemaOr::Strings, Node::List(list)) => self.list(&FieldKind::String, list, at),
            (SchemaOr::Boolean, Node::Boolean(value)) => Ok(Value::Bool(*value)),
            (SchemaOr::Boolean, _) => Err(DecodeError::new("boolean or JSON schema expected")),
            (_, _) => Ok(Value::Null),
        };
        self.quiet -= 1;
        value
    }

    fn integer(
        &mut self,
        digits: &str,
        range: RangeInclusive<i64>,
        go_type: &str,
        at: &Location<'_>,
    ) -> Value {
        match digits.parse::<i64>() {
            Ok(value) if range.contains(&value) => Value::Number(Number::from(value)),
            _ => self.wrong_type(&format!("number {digits}"), go_type, at),
        }
    }

    fn wrong_type(&mut self, found: &str, usual: &str, at: &Location<'_>) -> Value {
        if self.type_error.is_some() {
            return Value::Null;
        }
        let mut position = "Go value".to_owned();
        let mut go_type = usual.to_owned();
        if let Some(owner) = at.owner() {
            let go_field = go_names::resolve(self.schema, self.root, &at.fields());
            position = format!("Go struct field {owner}.{}", go_field.path);
            if let Some(own) = self.own_name(&go_field, usual) {
                go_type = own.to_owned();
            }
        }
        let text = format!("json: cannot unmarshal {found} into {position} of type {go_type}");
        self.type_error = Some(DecodeError::new(text));
        Value::Null
    }

    /// The name that the type `usual` has at this field, or in the lists and maps that it holds.
    fn own_name(&self, go_field: &go_names::GoField, usual: &str) -> Option<&'static str> {
        let mut name = go_field.go_type;
        let mut kind = go_field.kind.as_ref()?;
        while go_type(self.schema, kind) != usual {
            kind = match kind {
                FieldKind::List(_, element) | FieldKind::Map { value: element, .. } => element,
                _ => return None,
            };
            name = go_names::element(name);
        }
        Some(name).filter(|name| !name.is_empty())
    }

    fn strict(&mut self, what: &str, at: &Location<'_>) {
        mainstay_request::step();
        if self.quiet > 0 || self.strict_errors.len() >= STRICT_ERRORS {
            return;
        }
        let message = format!("{what} field \"{}\"", at.full());
        if !self.strict_errors.contains(&message) {
            self.strict_errors.push(message);
        }
    }
}

/// Fields that are null leave no trace in the object.
fn object_of(type_def: &TypeDef, fields: Vec<(usize, Value)>) -> Value {
    let keys = type_def.keys();
    let mut members = Vec::with_capacity(fields.len());
    for (index, value) in fields {
        if !value.is_null() {
            members.push((keys[index].clone(), value));
        }
    }
    Value::Object(members.into_iter().collect())
}

/// As in Go, a repeated object adds to the first one, and null resets only pointers, lists and maps.
fn repeat(field: &Field, old: &mut Value, new: Value) {
    match (old, new) {
        (_, Value::Null) if field.by_value => {}
        (Value::Object(old), Value::Object(new)) => old.extend(new),
        (old, new) => *old = new,
    }
}

fn quantity(node: &Node<'_>) -> Result<Value, DecodeError> {
    let text = match node {
        Node::Null => return Ok(Value::Null),
        Node::String(text) | Node::Number(text) => text.trim(),
        // Go reads the JSON text itself, which is never a quantity.
        _ => "{}",
    };
    if Quantity::is_stored_text(text) {
        return Ok(text.into());
    }
    match Quantity::stored_text(text) {
        Ok(quantity) => Ok(Value::String(quantity.into())),
        Err(error) => Err(DecodeError::new(error.to_string())),
    }
}

fn timestamp(text: &str, precision: Precision) -> Result<Value, DecodeError> {
    if Timestamp::parse_written(text, precision).is_some() {
        return Ok(text.into());
    }
    let time = Timestamp::parse(text, precision).map_err(DecodeError::new)?;
    Ok(Value::String(time.format(precision).into()))
}

/// Canonicalizes base64. Line breaks are allowed, as in Go.
fn bytes(text: &str) -> Result<Value, DecodeError> {
    let joined: Cow<'_, str> = if text.contains(['\r', '\n']) {
        Cow::Owned(text.replace(['\r', '\n'], ""))
    } else {
        Cow::Borrowed(text)
    };
    match STANDARD.decode(joined.as_bytes()) {
        Ok(bytes) => Ok(Value::String(STANDARD.encode(bytes).into())),
        Err(error) => {
            let position = base64_error_offset(text, &error);
            Err(DecodeError::new(format!("illegal base64 data at input byte {position}")))
        }
    }
}

/// Go counts line breaks and, for a wrong length, names the end of the last whole group.
fn base64_error_offset(text: &str, error: &base64::DecodeError) -> usize {
    match error {
        base64::DecodeError::InvalidByte(position, _) => *position,
        base64::DecodeError::InvalidLastSymbol { offset, .. } => *offset,
        _ => text.len() / 4 * 4,
    }
}

/// What Go calls the type of a field that has no name of its own.
fn go_type(schema: &Schema, kind: &FieldKind) -> String {
    match kind {
        FieldKind::Boolean => "bool".to_owned(),
        FieldKind::Int32 | FieldKind::IntOrString => "int32".to_owned(),
        FieldKind::Int64 => "int64".to_owned(),
        FieldKind::Double => "float64".to_owned(),
        FieldKind::Bytes => "[]uint8".to_owned(),
        FieldKind::String | FieldKind::Time | FieldKind::MicroTime | FieldKind::Quantity => {
            "string".to_owned()
        }
        FieldKind::Any | FieldKind::SchemaOr(..) => "interface {}".to_owned(),
        FieldKind::Struct(id) => {
            let mut parts = schema.type_def(*id).name.rsplit('.');
            let name = parts.next().unwrap_or("");
            format!("{}.{name}", parts.next().unwrap_or(""))
        }
        FieldKind::List(ListKind::Atomic | ListKind::Set | ListKind::Map(_), element) => {
            format!("[]{}", go_type(schema, element))
        }
        FieldKind::Map { value, .. } if **value == FieldKind::Quantity => {
            "v1.ResourceList".to_owned()
        }
        FieldKind::Map { value, .. } => format!("map[string]{}", go_type(schema, value)),
    }
}

#[cfg(test)]
mod tests;
