//! A hash index of a type's fields by name. Decoding does one lookup per member of every object.

use std::sync::OnceLock;

use super::Field;

/// An empty slot.
const NOWHERE: u16 = u16::MAX;

/// An open-addressing table of field indices with linear probing, built on first use.
#[derive(Debug, Default)]
pub struct Names(OnceLock<Box<[u16]>>);

impl Names {
    /// The index of the field with this name. `fields` must be the same on every call.
    pub(super) fn find(&self, fields: &[Field], name: &str) -> Option<usize> {
        let places = self.0.get_or_init(|| places(fields));
        let mut place = spread(name) & (places.len() - 1);
        // At most a quarter of the slots is used, so the probe ends.
        loop {
            let index = usize::from(places[place]);
            if fields.get(index)?.json_name == name {
                return Some(index);
            }
            place = (place + 1) & (places.len() - 1);
        }
    }
}

fn places(fields: &[Field]) -> Box<[u16]> {
    assert!(fields.len() < usize::from(NOWHERE), "a type has some dozens of fields");
    let mut places = vec![NOWHERE; (4 * fields.len() + 1).next_power_of_two()];
    for (index, field) in fields.iter().enumerate() {
        let mut place = spread(&field.json_name) & (places.len() - 1);
        while places[place] != NOWHERE {
            place = (place + 1) & (places.len() - 1);
        }
        places[place] = index as u16;
    }
    places.into()
}

/// A hash that favours speed over quality.
fn spread(name: &str) -> usize {
    let bytes = name.as_bytes();
    let byte = |place: usize| bytes.get(place).copied().map_or(0, usize::from);
    bytes.len() + 5 * byte(0) + 11 * byte(bytes.len() / 2) + 23 * byte(bytes.len().wrapping_sub(1))
}

#[cfg(test)]
mod tests {
    use crate::schema::Schema;

    #[test]
    fn every_field_is_found_and_nothing_else() {
        for type_def in Schema::builtin().types() {
            for (place, field) in type_def.fields.iter().enumerate() {
                assert_eq!(type_def.place(&field.json_name), Some(place), "{}", type_def.name);
            }
            for name in ["", "x", "nameless", "metadata_"] {
                assert_eq!(type_def.place(name), None, "{}", type_def.name);
            }
        }
    }
}
