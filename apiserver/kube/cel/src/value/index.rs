//! Finds the items of a set or map list in constant time.

use std::collections::HashMap;
use std::hash::{BuildHasher, Hash, Hasher, RandomState};

use super::Value;
use crate::declared::ListKind;
use crate::error::EvaluationError;

/// Positions of items by a hash that equal items, and items with equal keys, share.
pub(crate) struct Index<'k> {
    kind: &'k ListKind,
    state: RandomState,
    positions: HashMap<u64, Vec<usize>>,
}

impl<'k> Index<'k> {
    pub(crate) fn new(
        kind: &'k ListKind,
        items: &[Value<'_>],
    ) -> Result<Index<'k>, EvaluationError> {
        let mut index = Index { kind, state: RandomState::new(), positions: HashMap::new() };
        for (position, item) in items.iter().enumerate() {
            index.insert(item, position)?;
        }
        Ok(index)
    }

    pub(crate) fn insert(
        &mut self,
        item: &Value<'_>,
        position: usize,
    ) -> Result<(), EvaluationError> {
        self.positions.entry(self.hash(item)?).or_default().push(position);
        Ok(())
    }

    /// The positions of the items that may match.
    pub(crate) fn candidates(&self, item: &Value<'_>) -> Result<&[usize], EvaluationError> {
        Ok(self.positions.get(&self.hash(item)?).map_or(&[], Vec::as_slice))
    }

    fn hash(&self, item: &Value<'_>) -> Result<u64, EvaluationError> {
        let mut hasher = self.state.build_hasher();
        hash_scalar(item, &mut hasher);
        match (self.kind, item) {
            (ListKind::Map(keys), Value::Map(map)) => {
                for key in keys {
                    hash_scalar(&map.field(key)?.unwrap_or(Value::Null), &mut hasher);
                }
            }
            (ListKind::Set, Value::Map(_) | Value::List(_)) => {
                let message = "listSet operations are only supported on lists of scalar values";
                return Err(EvaluationError::new(message));
            }
            _ => {}
        }
        Ok(hasher.finish())
    }
}

/// Numbers of different types can be equal, so all are hashed as doubles. Adding zero turns -0 into
/// 0. Composite values contribute nothing.
fn hash_scalar(value: &Value<'_>, hasher: &mut impl Hasher) {
    match value {
        Value::Bool(value) => value.hash(hasher),
        Value::Int(value) => (*value as f64).to_bits().hash(hasher),
        Value::Uint(value) => (*value as f64).to_bits().hash(hasher),
        Value::Double(value) => (value + 0.0).to_bits().hash(hasher),
        Value::String(text) => (**text).hash(hasher),
        Value::Bytes(bytes) => bytes.hash(hasher),
        Value::Timestamp(time) => time.hash(hasher),
        Value::Duration(length) => length.hash(hasher),
        _ => {}
    }
}
