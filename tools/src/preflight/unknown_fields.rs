//! Finds the fields of a protobuf object that the schema lacks, which decoding drops in silence.

use std::collections::BTreeSet;

use mainstay_machinery::codec::protobuf::wire::{self, Wire};
use mainstay_machinery::schema::{FieldKind, Schema, TypeId};

/// The number of a map entry's value.
const MAP_VALUE: u32 = 2;

/// Names the unknown fields that have a value. The message must be decodable, which bounds its depth.
pub(super) fn find(schema: &Schema, type_id: TypeId, message: &[u8]) -> BTreeSet<String> {
    let mut search = Search { schema, found: BTreeSet::new() };
    search.message(type_id, &[], message);
    search.found
}

struct Search<'a> {
    schema: &'a Schema,
    found: BTreeSet<String>,
}

impl Search<'_> {
    /// `outer` are the numbers of the inline messages around this one.
    fn message(&mut self, type_id: TypeId, outer: &[u32], message: &[u8]) {
        let owner = self.schema.type_def(type_id);
        for (number, value) in wire::fields("", message).map_while(Result::ok) {
            let mut fields = owner.fields.iter();
            if let Some(field) =
                fields.find(|one| one.protobuf == number && one.protobuf_outer == outer)
            {
                self.value(&field.kind, value);
                continue;
            }
            let inner = [outer, &[number]].concat();
            let is_inline = owner.fields.iter().any(|one| one.protobuf_outer.starts_with(&inner));
            match value {
                Wire::Bytes(message) if is_inline => self.message(type_id, &inner, message),
                // Go writes the zero values of fields that have since been removed.
                Wire::Bytes([]) | Wire::Varint(0) => {}
                _ => {
                    let name = owner.name.rsplit('.').next().unwrap_or_default();
                    self.found.insert(format!("field {number} of {name}"));
                }
            }
        }
    }

    fn value(&mut self, kind: &FieldKind, value: Wire<'_>) {
        match (kind, value) {
            (FieldKind::Struct(type_id), Wire::Bytes(message)) => {
                self.message(*type_id, &[], message)
            }
            (FieldKind::List(_, element), _) => self.value(element, value),
            (FieldKind::Map { value: kind, .. }, Wire::Bytes(entry))
                if matches!(**kind, FieldKind::Struct(_)) =>
            {
                let fields = wire::fields("", entry).map_while(Result::ok);
                for (_, value) in fields.filter(|(number, _)| *number == MAP_VALUE) {
                    self.value(kind, value);
                }
            }
            _ => {}
        }
    }
}
