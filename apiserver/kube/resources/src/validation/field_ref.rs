//! A reference to a field of an object: its value, and its path for error messages.

use mainstay_json::Value;
use mainstay_machinery::go_format;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use super::field_path::FieldPath;

/// Validation errors, in the order in which they are reported.
pub type Errors = Vec<FieldError>;

static NULL: Value = Value::Null;

/// A value and its field path. An absent field is null.
#[derive(Debug, Clone)]
pub struct FieldRef<'a> {
    path: FieldPath,
    value: &'a Value,
}

impl<'a> FieldRef<'a> {
    /// A top-level field of an object.
    pub fn of(object: &'a Object, name: &str) -> FieldRef<'a> {
        FieldRef { path: FieldPath::new(name), value: object.get(name).unwrap_or(&NULL) }
    }

    /// A value with an explicit path.
    pub fn at(path: impl Into<String>, value: &'a Value) -> FieldRef<'a> {
        FieldRef { path: FieldPath::new(&path.into()), value }
    }

    pub fn path(&self) -> &str {
        self.path.as_str()
    }

    pub fn value(&self) -> &'a Value {
        self.value
    }

    /// A field of this structure. Inlined, so that the path is built where the caller keeps it:
    /// moving it right after a write of single bytes stalls the CPU.
    #[inline]
    pub fn child(&self, name: &str) -> FieldRef<'a> {
        let mut field = self.copy();
        field.enter(name);
        field
    }

    /// A nested field.
    #[inline]
    pub fn descend(&self, names: &[&str]) -> FieldRef<'a> {
        let mut field = self.copy();
        names.iter().for_each(|name| field.enter(name));
        field
    }

    #[inline(never)]
    fn copy(&self) -> FieldRef<'a> {
        self.clone()
    }

    #[inline(never)]
    fn enter(&mut self, name: &str) {
        self.value = self.value.get(name).unwrap_or(&NULL);
        self.path.push_field(name);
    }

    /// The same value under another path.
    pub fn with_path(&self, path: impl Into<String>) -> FieldRef<'a> {
        FieldRef { path: FieldPath::new(&path.into()), value: self.value }
    }

    /// The elements of this list.
    pub fn items(&self) -> Vec<FieldRef<'a>> {
        let elements = self.value.as_array().map_or(&[][..], Vec::as_slice);
        let field = |(index, value)| FieldRef { path: self.path.index(index), value };
        elements.iter().enumerate().map(field).collect()
    }

    /// The entries of this map, by key.
    pub fn entries(&self) -> Vec<(&'a str, FieldRef<'a>)> {
        let Some(map) = self.value.as_object() else { return Vec::new() };
        map.iter()
            .map(|(key, value)| (key.as_str(), FieldRef { path: self.path.key(key), value }))
            .collect()
    }

    /// The strings of this list.
    pub fn texts(&self) -> Vec<&'a str> {
        let elements = self.value.as_array().map_or(&[][..], Vec::as_slice);
        elements.iter().map(|value| value.as_str().unwrap_or("")).collect()
    }

    pub fn map(&self) -> Option<&'a Object> {
        self.value.as_object()
    }

    /// Whether the value is not null.
    pub fn is_set(&self) -> bool {
        !self.value.is_null()
    }

    /// Whether the value is null or an empty string, list or map.
    pub fn is_empty(&self) -> bool {
        match self.value {
            Value::Null => true,
            Value::String(text) => text.is_empty(),
            Value::Array(list) => list.is_empty(),
            Value::Object(map) => map.is_empty(),
            _ => false,
        }
    }

    /// The length of a list or map.
    pub fn len(&self) -> usize {
        match self.value {
            Value::Array(list) => list.len(),
            Value::Object(map) => map.len(),
            _ => 0,
        }
    }

    /// The string value, or `""`.
    pub fn text(&self) -> &'a str {
        self.value.as_str().unwrap_or("")
    }

    pub fn number(&self) -> Option<i64> {
        self.value.as_i64()
    }

    /// The integer value, or 0.
    pub(crate) fn number_or_zero(&self) -> i64 {
        self.value.as_i64().unwrap_or(0)
    }

    /// Whether the value is `true`.
    pub fn is_true(&self) -> bool {
        self.value == &Value::Bool(true)
    }

    /// Whether the value is `false`, as opposed to absent.
    pub(crate) fn is_false(&self) -> bool {
        self.value == &Value::Bool(false)
    }

    pub fn required(&self, detail: &str) -> FieldError {
        FieldError::required(self.path(), detail)
    }

    /// An `Invalid` error that quotes the value.
    pub fn invalid(&self, detail: impl std::fmt::Display) -> FieldError {
        FieldError::invalid(self.path(), self.value.clone(), detail)
    }

    /// An `Invalid` error that quotes the value as a string, empty if absent.
    pub fn invalid_text(&self, detail: impl std::fmt::Display) -> FieldError {
        FieldError::invalid(self.path(), self.text(), detail)
    }

    /// An `Invalid` error that quotes the value as a number, 0 if absent.
    pub(crate) fn invalid_number(&self, detail: impl std::fmt::Display) -> FieldError {
        FieldError::invalid(self.path(), self.number_or_zero(), detail)
    }

    /// An `Invalid` error that quotes another value.
    pub fn invalid_as(
        &self,
        formatted: impl Into<Value>,
        detail: impl std::fmt::Display,
    ) -> FieldError {
        FieldError::invalid(self.path(), formatted, detail)
    }

    /// An `Invalid` error that formats the value as the Go type `kind`.
    pub(crate) fn invalid_struct(
        &self,
        kind: &'static str,
        detail: impl std::fmt::Display,
    ) -> FieldError {
        FieldError::invalid_raw(self.path(), &go_format::text(kind, self.value), detail)
    }

    /// An `Invalid` error without a value.
    pub(crate) fn invalid_without_value(&self, detail: impl std::fmt::Display) -> FieldError {
        FieldError::invalid_without_value(self.path(), detail)
    }

    pub fn forbidden(&self, detail: impl std::fmt::Display) -> FieldError {
        FieldError::forbidden(self.path(), detail)
    }

    /// A `NotSupported` error that lists the supported values.
    pub fn unsupported(&self, supported: &[&str]) -> FieldError {
        FieldError::not_supported(self.path(), self.text(), supported)
    }

    pub fn duplicate(&self) -> FieldError {
        FieldError::duplicate(self.path(), self.value.clone())
    }

    /// A `Duplicate` error that quotes another value.
    pub(crate) fn duplicate_of(&self, formatted: impl Into<Value>) -> FieldError {
        FieldError::duplicate(self.path(), formatted)
    }

    pub(crate) fn not_found(&self) -> FieldError {
        FieldError::not_found(self.path(), self.text())
    }

    pub(crate) fn too_long(&self, limit_bytes: usize) -> FieldError {
        FieldError::too_long(self.path(), limit_bytes)
    }

    pub(crate) fn too_many(&self, limit: usize) -> FieldError {
        FieldError::too_many(self.path(), self.len(), limit)
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn paths_follow_navigation() {
        let object = into_object(json!({"spec": {"a": [{"b": 1}, {"b": null}], "m": {"k": "v"}}}));
        let spec = FieldRef::of(&object, "spec");
        let items = spec.child("a").items();
        assert_eq!(items[1].child("b").path(), "spec.a[1].b");
        assert_eq!(items[0].child("b").number(), Some(1));
        assert!(!items[1].child("b").is_set());
        assert_eq!(spec.child("m").entries()[0].1.path(), "spec.m[k]");
        assert!(spec.descend(&["x", "y"]).is_empty());
        assert_eq!(
            spec.descend(&["m", "k"]).unsupported(&["a"]).message(),
            "Unsupported value: \"v\": supported values: \"a\""
        );
    }
}
