//! The fields that one manager owns. A stored set is parsed once for all objects that share it, and is
//! copied and encoded only by a write that changes it.

use std::ops::Deref;
use std::sync::Arc;

use mainstay_json::{Map, Value};

use super::field_set::FieldSet;
use super::fields_v1;

/// A shared field set.
#[derive(Debug, Clone, Default)]
pub(super) struct Owned {
    set: Arc<FieldSet>,
    /// Its `fieldsV1`, if known.
    encoded: Option<Map>,
}

impl Owned {
    /// See [`fields_v1::decode`].
    pub(super) fn decode(fields: &Value) -> Option<Owned> {
        let Value::Object(object) = fields else {
            return fields_v1::decode(fields).map(Owned::from);
        };
        let (set, is_normal) = object.derived(|| {
            let set = fields_v1::decode(fields)?;
            // Clients can write a set in other ways, and with elements of unknown kinds.
            let is_normal = fields_v1::build(&set) == *object;
            Some((Arc::new(set), is_normal))
        })?;
        Some(Owned { set, encoded: is_normal.then(|| object.clone()) })
    }

    pub(super) fn encode(&self) -> Value {
        self.encoded.clone().map_or_else(|| fields_v1::encode(&self.set), Value::Object)
    }

    pub(super) fn edit(&mut self) -> &mut FieldSet {
        self.encoded = None;
        Arc::make_mut(&mut self.set)
    }

    pub(super) fn subtract(&mut self, other: &FieldSet) {
        if self.set.intersects(other) {
            self.edit().subtract(other);
        }
    }

    pub(super) fn merge(&mut self, other: FieldSet) {
        if !other.is_subset(&self.set) {
            self.edit().merge(other);
        }
    }
}

impl From<FieldSet> for Owned {
    fn from(set: FieldSet) -> Owned {
        Owned { set: Arc::new(set), encoded: None }
    }
}

impl Deref for Owned {
    type Target = FieldSet;

    fn deref(&self) -> &FieldSet {
        &self.set
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn a_set_is_encoded_again_only_if_it_changed_or_was_not_normal() {
        let fields = json!({"f:a": {".": {}, "f:b": {}}, "f:c": {}});
        let mut owned = Owned::decode(&fields).unwrap();
        assert!(Arc::ptr_eq(&owned.set, &Owned::decode(&fields.clone()).unwrap().set));
        owned.subtract(&FieldSet::of_fields(&[&["a", "x"]]));
        owned.merge(FieldSet::of_fields(&[&["a", "b"]]));
        assert!(owned.encode().is_identical(&fields));
        owned.subtract(&FieldSet::of_fields(&[&["a"]]));
        assert_eq!(owned.encode(), json!({"f:a": {"f:b": {}}, "f:c": {}}));
        assert_eq!(Owned::decode(&fields).unwrap().paths(), [".a", ".c", ".a.b"]);

        let unusual = json!({"f:a": null, "f:b": {".": {}}, "z:1": {}});
        assert_eq!(Owned::decode(&unusual).unwrap().encode(), json!({"f:a": {}, "f:b": {}}));
    }
}
