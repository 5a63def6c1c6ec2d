//! Navigation of a value together with its schema.

use std::fmt::Write as _;

use mainstay_json::Value;

/// The schema of an object's field: its entry in `properties`, or else `additionalProperties`.
pub(super) fn field_schema<'a>(schema: &'a Value, name: &str) -> Option<&'a Value> {
    property(schema, name).or_else(|| map_values(schema))
}

pub(super) fn property<'a>(schema: &'a Value, name: &str) -> Option<&'a Value> {
    schema.get("properties")?.get(name)
}

/// `additionalProperties`, if it is a schema and not a boolean.
pub(super) fn map_values(schema: &Value) -> Option<&Value> {
    schema.get("additionalProperties").filter(|values| values.is_object())
}

/// The items of a list keyword such as `enum`; none if it is absent.
pub(super) fn list<'a>(schema: &'a Value, keyword: &str) -> &'a [Value] {
    schema.get(keyword).and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

/// Whether a schema or any schema of its fields and items satisfies a predicate.
pub(super) fn any_node(schema: &Value, predicate: &impl Fn(&Value) -> bool) -> bool {
    let properties = schema.get("properties").and_then(Value::as_object);
    let others = [schema.get("items"), map_values(schema)].into_iter().flatten();
    let mut children = properties.into_iter().flat_map(|all| all.values()).chain(others);
    predicate(schema) || children.any(|child| any_node(child, predicate))
}

/// A field path that grows and shrinks with a traversal, so that visiting a value allocates nothing.
#[derive(Debug, Default)]
pub(super) struct Path(String);

/// A length to return to with [`Path::leave`].
#[must_use]
pub(super) struct Mark(usize);

impl Path {
    pub(super) fn new(start: &str) -> Path {
        Path(start.to_owned())
    }

    pub(super) fn as_str(&self) -> &str {
        &self.0
    }

    /// The path of a field of the current value.
    pub(super) fn with_field(&self, name: &str) -> String {
        if self.0.is_empty() { name.to_owned() } else { format!("{}.{name}", self.0) }
    }

    /// Appends `.name`.
    pub(super) fn enter_field(&mut self, name: &str) -> Mark {
        let mark = Mark(self.0.len());
        if !self.0.is_empty() {
            self.0.push('.');
        }
        self.0.push_str(name);
        mark
    }

    /// Appends `[key]`.
    pub(super) fn enter_key(&mut self, key: impl std::fmt::Display) -> Mark {
        let mark = Mark(self.0.len());
        let _ = write!(self.0, "[{key}]");
        mark
    }

    pub(super) fn leave(&mut self, mark: Mark) {
        self.0.truncate(mark.0);
    }
}

/// Calls `visitor` for every value that has a schema, parents first. Map keys appear as `[key]`.
pub(super) fn visit(
    value: &Value,
    schema: &Value,
    path: &mut Path,
    visitor: &mut impl FnMut(&Value, &Value, &Path),
) {
    visitor(value, schema, path);
    match value {
        Value::Object(members) => {
            for (key, member) in members {
                let (mark, schema) = match (property(schema, key), map_values(schema)) {
                    (Some(schema), _) => (path.enter_field(key), schema),
                    (None, Some(schema)) => (path.enter_key(key), schema),
                    (None, None) => continue,
                };
                visit(member, schema, path, visitor);
                path.leave(mark);
            }
        }
        Value::Array(items) => {
            let Some(schema) = schema.get("items") else { return };
            for (index, item) in items.iter().enumerate() {
                let mark = path.enter_key(index);
                visit(item, schema, path, visitor);
                path.leave(mark);
            }
        }
        _ => {}
    }
}
