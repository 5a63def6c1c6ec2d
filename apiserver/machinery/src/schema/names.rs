//! Fields by name, for reading: a name is looked up for every member of every object.

use std::sync::OnceLock;

use super::Field;

/// Nobody's place.
const NOWHERE: u16 = u16::MAX;

/// Where the fields of a type are, by [`spread`] of their names; one whose place is taken stands behind it.
/// Made when somebody looks for the first time.
#[derive(Debug, Default)]
pub struct Names(OnceLock<Box<[u16]>>);

impl Names {
    /// The place of the field of this name among `fields`, which are always the same.
    pub(super) fn find(&self, fields: &[Field], name: &str) -> Option<usize> {
        let places = self.0.get_or_init(|| places(fields));
        let mut place = spread(name) & (places.len() - 1);
        // At most a quarter is taken, so this ends.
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

/// A number that differs for most names of a structure. It need not be good, only quick.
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
