//! A hash index of a type's fields by name. Decoding does one lookup per member of every object.

use std::sync::OnceLock;

use mainstay_json::Text;
use mainstay_json::map::is_same_name;

use super::Field;

/// An empty slot.
const EMPTY: u16 = u16::MAX;

/// An open-addressing table of field indices with linear probing, built on first use.
#[derive(Debug, Default)]
pub struct Names(OnceLock<Index>);

#[derive(Debug)]
struct Index {
    slots: Box<[u16]>,
    /// The names by field index, ready to be keys of an object.
    keys: Box<[Text]>,
    /// The indexes of the fields that are written when they are absent.
    written: Box<[usize]>,
}

impl Names {
    #[inline]
    fn index(&self, fields: &[Field]) -> &Index {
        self.0.get_or_init(|| Index {
            slots: slots(fields),
            keys: fields.iter().map(|field| Text::new(&field.json_name)).collect(),
            written: (0..fields.len())
                .filter(|index| fields[*index].is_written_when_absent())
                .collect(),
        })
    }

    pub(super) fn keys(&self, fields: &[Field]) -> &[Text] {
        &self.index(fields).keys
    }

    pub(super) fn written_when_absent(&self, fields: &[Field]) -> &[usize] {
        &self.index(fields).written
    }

    /// The index of the field with this name. `fields` must be the same on every call.
    #[inline]
    pub(super) fn find(&self, fields: &[Field], name: &str) -> Option<usize> {
        let Index { slots, keys, .. } = self.index(fields);
        let mut position = hash(name) & (slots.len() - 1);
        // At most a quarter of the slots is used, so the probe ends.
        loop {
            let index = usize::from(slots[position]);
            if is_same_name(keys.get(index)?, name) {
                return Some(index);
            }
            position = (position + 1) & (slots.len() - 1);
        }
    }
}

fn slots(fields: &[Field]) -> Box<[u16]> {
    assert!(fields.len() < usize::from(EMPTY), "a type has some dozens of fields");
    let mut slots = vec![EMPTY; (4 * fields.len() + 1).next_power_of_two()];
    for (index, field) in fields.iter().enumerate() {
        let mut position = hash(&field.json_name) & (slots.len() - 1);
        while slots[position] != EMPTY {
            position = (position + 1) & (slots.len() - 1);
        }
        slots[position] = index as u16;
    }
    slots.into()
}

/// A hash that favours speed over quality.
#[inline]
fn hash(name: &str) -> usize {
    let bytes = name.as_bytes();
    let byte = |position: usize| bytes.get(position).copied().map_or(0, usize::from);
    bytes.len() + 5 * byte(0) + 11 * byte(bytes.len() / 2) + 23 * byte(bytes.len().wrapping_sub(1))
}

#[cfg(test)]
mod tests {
    use crate::schema::Schema;

    #[test]
    fn every_field_is_found_and_nothing_else() {
        for type_def in Schema::builtin().types() {
            for (position, field) in type_def.fields.iter().enumerate() {
                assert_eq!(
                    type_def.position(&field.json_name),
                    Some(position),
                    "{}",
                    type_def.name
                );
            }
            for name in ["", "x", "nameless", "metadata_"] {
                assert_eq!(type_def.position(name), None, "{}", type_def.name);
            }
        }
    }
}
