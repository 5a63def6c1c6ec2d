//! Equal quantities with different texts, such as `1Ki` and `1024`. Each is stored as it was written, but
//! no rule may count one as a change of the other.

use mainstay_json::{Map, Value};

use crate::schema::quantity::Quantity;
use crate::schema::{FieldKind, Schema, TypeId};

/// Gives each quantity of `new` the text of an equal one at the same place in `old`. Both have a built-in
/// type. Returns whether anything has changed.
pub fn restore_notation(type_id: TypeId, new: &mut Map, old: &Map) -> bool {
    let type_def = Schema::builtin().type_def(type_id);
    let mut is_changed = false;
    for (name, value) in new.iter_mut() {
        if let (Some(field), Some(old)) = (type_def.field(name), old.get(name)) {
            is_changed |= restore(&field.kind, value, old);
        }
    }
    is_changed
}

fn restore(kind: &FieldKind, new: &mut Value, old: &Value) -> bool {
    if new == old {
        return false;
    }
    let mut is_changed = false;
    match (kind, new, old) {
        (FieldKind::Quantity, Value::String(new), Value::String(old)) => {
            if let (Ok(one), Ok(other)) = (Quantity::parse(new), Quantity::parse(old))
                && one.compare(&other).is_eq()
            {
                new.clone_from(old);
                is_changed = true;
            }
        }
        (FieldKind::Struct(id), Value::Object(new), Value::Object(old)) => {
            is_changed = restore_notation(*id, new, old);
        }
        (FieldKind::List(_, kind), Value::Array(new), Value::Array(old)) => {
            for (new, old) in new.iter_mut().zip(old.iter()) {
                is_changed |= restore(kind, new, old);
            }
        }
        (FieldKind::Map { value: kind, .. }, Value::Object(new), Value::Object(old)) => {
            for (name, new) in new.iter_mut() {
                is_changed |= old.get(name).is_some_and(|old| restore(kind, new, old));
            }
        }
        _ => {}
    }
    is_changed
}
