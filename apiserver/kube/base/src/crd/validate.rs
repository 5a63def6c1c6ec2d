//! OpenAPI schema validation of custom objects, with kube-apiserver's messages.

mod list_types;
mod numbers;

use std::collections::HashSet;

use mainstay_cel::{EvaluationError, pattern, string_format};
use mainstay_json::{Map, Number, Value};
use mainstay_resources::Features;
use mainstay_resources::changes::{MINIMUM_SIZE_CAUSES, NUMBER_RANGES};

pub use self::list_types::lists;
use super::cel::correlation::{OldElements, Pair};
use super::walk::{self, Path};
use super::{flag, formats, str_field};
use mainstay_machinery::status::{FieldError, quoted};

/// Validates a value. `prefix` is its field path, which appears in an error's field but not in its
/// message. Values unchanged from `old` are accepted (ratcheting, KEP-4008).
pub(super) fn check(
    value: &Value,
    old: Option<&Value>,
    schema: &Value,
    prefix: &str,
    features: &Features,
) -> Vec<FieldError> {
    let mut validator = Validator {
        stopped: None,
        features,
        prefix,
        path: Path::default(),
        errors: Vec::new(),
        checks: 0,
    };
    validator.ratcheted(value, schema, old.map(|old| Pair { new: value, old, schema }));
    if let Some(error) = validator.stopped {
        return vec![error];
    }
    // Several subschemas can find the same error.
    let mut seen = HashSet::new();
    validator.errors.retain(|error| seen.insert((error.field.clone(), error.message())));
    validator.errors
}

/// Whether a pattern matches a text. It fails if the search was stopped.
fn is_match(pattern: &str, text: &str) -> Result<bool, EvaluationError> {
    match pattern::is_match(pattern, text) {
        // A CRD that was created through `v1beta1` may have an invalid pattern.
        Err(_) if pattern::validate(pattern).is_err() => Ok(true),
        result => result,
    }
}

struct Validator<'a> {
    /// The error of a search that was stopped. Neither `not` nor ratcheting may discard it.
    stopped: Option<FieldError>,
    features: &'a Features,
    prefix: &'a str,
    /// The path of the current value, below `prefix`.
    path: Path,
    errors: Vec<FieldError>,
    /// The number of checks run so far, counted as upstream counts them. When all alternatives of
    /// `anyOf` or `oneOf` fail, the errors of the one with the most checks are reported.
    checks: usize,
}

/// The result of validating against one alternative.
struct Attempt {
    errors: Vec<FieldError>,
    checks: usize,
}

impl Validator<'_> {
    fn field(&self, path: &str) -> String {
        match (self.prefix, path) {
            ("", "") => "<nil>".to_owned(),
            ("", path) => path.to_owned(),
            (prefix, "") => prefix.to_owned(),
            (prefix, path) => format!("{prefix}.{path}"),
        }
    }

    fn current_field(&self) -> String {
        self.field(self.path.as_str())
    }

    fn invalid(&mut self, value: impl Into<Value>, detail: &str) {
        let detail = format!("{} in body {detail}", self.path.as_str());
        self.errors.push(FieldError::invalid(self.current_field(), value, detail));
    }

    /// Records an error that upstream attaches to the root and not to the current field.
    fn invalid_root(&mut self, detail: String) {
        self.errors.push(FieldError::invalid(self.field(""), "", detail));
    }

    fn wrong_type(&mut self, expected: &str, found: &str) {
        let path = self.path.as_str();
        let detail = format!("{path} in body must be of type {expected}: {}", quoted(found));
        self.errors.push(FieldError::type_invalid(self.current_field(), found, detail));
    }

    fn ratcheted(&mut self, value: &Value, schema: &Value, change: Option<Pair<'_>>) {
        let before = self.errors.len();
        self.value(value, schema, change);
        if self.errors.len() > before && change.is_some_and(Pair::is_unchanged) {
            self.errors.truncate(before);
        }
    }

    fn value(&mut self, value: &Value, schema: &Value, change: Option<Pair<'_>>) {
        mainstay_request::step();
        self.json_type(value, schema);
        if value.is_null() {
            return self.enumeration(value, schema);
        }
        self.checks += 5;
        self.combinations(value, schema, change);
        match value {
            Value::String(text) => self.string(text, schema),
            Value::Number(number) => self.number(number, schema),
            Value::Array(items) => self.items(items, schema, change),
            _ => {}
        }
        self.enumeration(value, schema);
        if let Value::Object(members) = value {
            self.members(members, schema, change);
        }
    }

    fn json_type(&mut self, value: &Value, schema: &Value) {
        let expected = if flag(schema, "x-kubernetes-int-or-string") {
            "integer,string"
        } else {
            str_field(schema, "type")
        };
        if expected.is_empty() {
            return;
        }
        // The JSON type of the value, and the format that upstream infers for it.
        let (found, found_format) = match value {
            Value::Null => ("null", ""),
            Value::Bool(_) => ("boolean", ""),
            Value::Number(number) if number.is_i64() => ("integer", "int64"),
            Value::Number(_) => ("number", "float64"),
            Value::String(_) => ("string", ""),
            Value::Array(_) => ("array", ""),
            Value::Object(_) => ("object", ""),
        };
        let fits = |one: &str| match (one, value) {
            ("number", Value::Number(_)) => true,
            ("integer", Value::Number(number)) => numbers::is_integer(number),
            (_, Value::Null) => flag(schema, "nullable"),
            _ => one == found,
        };
        let format = str_field(schema, "format");
        let has_format = || formats::is_known(str_field(schema, "type"), format);
        match value {
            _ if fits(expected) || expected.split(',').any(fits) => self.checks += 2,
            Value::Bool(_) | Value::Number(_) | Value::Object(_) if has_format() => {
                self.wrong_type(format, found_format);
            }
            _ => self.wrong_type(expected, found),
        }
    }

    fn attempt(&mut self, value: &Value, schema: &Value, change: Option<Pair<'_>>) -> Attempt {
        let before = self.errors.len();
        let outer_checks = std::mem::take(&mut self.checks);
        self.value(value, schema, change);
        let checks = std::mem::replace(&mut self.checks, outer_checks);
        Attempt { errors: self.errors.split_off(before), checks }
    }

    fn adopt(&mut self, attempt: Attempt) {
        self.errors.extend(attempt.errors);
        self.checks += attempt.checks;
    }

    /// `anyOf`, `oneOf`, `allOf` and `not`.
    fn combinations(&mut self, value: &Value, schema: &Value, change: Option<Pair<'_>>) {
        for keyword in ["anyOf", "oneOf", "allOf"] {
            let alternatives = walk::list(schema, keyword);
            if !alternatives.is_empty() {
                let attempts =
                    alternatives.iter().map(|one| self.attempt(value, one, change)).collect();
                self.combine(keyword, attempts);
            }
        }
        if let Some(not) = schema.get("not")
            && self.attempt(value, not, change).errors.is_empty()
        {
            self.invalid_root(format!(
                "{} must not validate the schema (not)",
                quoted(self.path.as_str())
            ));
        }
    }

    fn combine(&mut self, keyword: &str, attempts: Vec<Attempt>) {
        let valid = attempts.iter().filter(|attempt| attempt.errors.is_empty()).count();
        let one_of = "one and only one schema (oneOf). Found";
        let problem = match (keyword, valid) {
            ("anyOf", 0) => Some("at least one schema (anyOf)".to_owned()),
            ("oneOf", 0) => Some(format!("{one_of} none valid")),
            ("oneOf", 2..) => Some(format!("{one_of} {valid} valid alternatives")),
            ("allOf", 0) => Some("all the schemas (allOf). None validated".to_owned()),
            ("allOf", _) if valid < attempts.len() => Some("all the schemas (allOf)".to_owned()),
            _ => None,
        };
        let mut problem =
            problem.map(|text| format!("{} must validate {text}", quoted(self.path.as_str())));
        if keyword == "allOf" {
            attempts.into_iter().for_each(|attempt| self.adopt(attempt));
        } else {
            problem.take().into_iter().for_each(|detail| self.invalid_root(detail));
            // The first valid alternative, or else the first of those that got furthest.
            let rank = |one: &Attempt| if one.errors.is_empty() { usize::MAX } else { one.checks };
            attempts
                .into_iter()
                .rev()
                .max_by_key(rank)
                .into_iter()
                .for_each(|best| self.adopt(best));
        }
        problem.into_iter().for_each(|detail| self.invalid_root(detail));
    }

    /// Reports at most one of the length and pattern errors, and the format error.
    fn string(&mut self, text: &str, schema: &Value) {
        let length = || text.chars().count();
        let pattern = str_field(schema, "pattern");
        if let Some(max) = bound(schema, "maxLength").filter(|max| length() > *max) {
            self.errors.push(FieldError::too_long(self.current_field(), max));
        } else if let Some(min) = bound(schema, "minLength").filter(|min| length() < *min) {
            if self.features.includes(MINIMUM_SIZE_CAUSES) {
                self.errors.push(FieldError::too_short(self.current_field(), min));
            } else {
                self.invalid(text, &format!("should be at least {min} chars long"));
            }
        } else if !pattern.is_empty() && self.stopped.is_none() {
            match is_match(pattern, text) {
                Ok(true) => {}
                Ok(false) => self.invalid(text, &format!("should match '{pattern}'")),
                Err(error) => {
                    let detail = format!("the pattern was not checked: {error}");
                    self.stopped = Some(FieldError::invalid(self.current_field(), "", detail));
                }
            }
        }
        let format = str_field(schema, "format");
        let is_string = matches!(str_field(schema, "type"), "" | "string");
        if let Some(is_valid) = string_format::checker(format).filter(|_| is_string) {
            self.checks += 1;
            if !is_valid(text) {
                self.wrong_type(format, text);
            }
        }
    }

    fn number(&mut self, number: &Number, schema: &Value) {
        if self.features.includes(NUMBER_RANGES) {
            for (what, range) in numbers::out_of_range(number, schema) {
                let path = self.path.as_str();
                self.invalid_root(format!("{what} value must be of type {range} in {path}"));
            }
        }
        for detail in numbers::violations(number, schema) {
            self.invalid(Value::Number(number.clone()), &detail);
        }
    }

    fn items(&mut self, items: &[Value], schema: &Value, change: Option<Pair<'_>>) {
        if let Some(item_schema) = schema.get("items") {
            let old = change
                .and_then(|pair| Some((pair, OldElements::new(pair.old.as_array()?, pair.schema))));
            for (index, item) in items.iter().enumerate() {
                let change = old.as_ref().and_then(|(pair, old)| pair.element(index, old));
                let mark = self.path.enter_key(index);
                self.ratcheted(item, item_schema, change);
                self.path.leave(mark);
            }
        }
        self.size(items.len(), schema, ["minItems", "maxItems"], "items");
    }

    fn size(&mut self, size: usize, schema: &Value, [min, max]: [&str; 2], unit: &str) {
        if let Some(min) = bound(schema, min).filter(|min| size < *min) {
            if self.features.includes(MINIMUM_SIZE_CAUSES) {
                self.errors.push(FieldError::too_few(self.current_field(), size, min));
            } else {
                self.invalid(size as u64, &format!("should have at least {min} {unit}"));
            }
        }
        if let Some(max) = bound(schema, max).filter(|max| size > *max) {
            self.errors.push(FieldError::too_many(self.current_field(), size, max));
        }
    }

    /// Null is never a member of an enumeration, even of a nullable one that lists it.
    fn enumeration(&mut self, value: &Value, schema: &Value) {
        let allowed = walk::list(schema, "enum");
        mainstay_request::steps(allowed.len());
        if allowed.is_empty() || (!value.is_null() && allowed.contains(value)) {
            return;
        }
        let text = |one: &Value| one.as_str().map_or_else(|| one.to_string(), str::to_owned);
        let texts: Vec<String> = allowed.iter().map(text).collect();
        let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
        self.errors.push(FieldError::not_supported(self.current_field(), value.clone(), &texts));
    }

    fn members(&mut self, members: &Map, schema: &Value, change: Option<Pair<'_>>) {
        self.size(members.len(), schema, ["minProperties", "maxProperties"], "properties");
        let is_closed = schema["additionalProperties"] == false;
        let is_root = self.path.as_str().is_empty();
        for (key, value) in members {
            if let Some(schema) = walk::field_schema(schema, key) {
                // Errors in `kind` and `apiVersion` are never ratcheted.
                let is_type_meta = is_root && (key == "kind" || key == "apiVersion");
                let change = change.filter(|_| !is_type_meta).and_then(|pair| pair.field(key));
                let mark = self.path.enter_field(key);
                self.ratcheted(value, schema, change);
                self.path.leave(mark);
            } else if is_closed {
                let detail =
                    format!("{}.{key} in body is a forbidden property", self.path.as_str());
                self.errors.push(FieldError::invalid(self.current_field(), key.as_str(), detail));
            }
        }
        for name in walk::list(schema, "required").iter().filter_map(Value::as_str) {
            if !members.contains_key(name) {
                self.errors.push(FieldError::required(self.field(&self.path.with_field(name)), ""));
            }
        }
    }
}

/// A size limit. A negative one counts as zero.
fn bound(schema: &Value, keyword: &str) -> Option<usize> {
    schema.get(keyword)?.as_i64().map(|limit| usize::try_from(limit).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::gates::Gates;
    use mainstay_machinery::release::Release;

    use super::*;

    fn messages(value: Value, schema: Value) -> Vec<String> {
        messages_at(36, value, schema)
    }

    fn messages_at(minor: u8, value: Value, schema: Value) -> Vec<String> {
        let features = Features { gates: Gates::of(Release::new(minor)), ..Features::default() };
        let mut errors = check(&value, None, &schema, "", &features);
        errors.extend(lists(&value, &schema));
        errors.iter().map(|error| format!("{}: {}", error.field, error.message())).collect()
    }

    #[test]
    fn messages_are_those_of_the_recorded_server() {
        for (value, field, expected) in [
            (
                json!({"a": 11}),
                json!({"type": "integer", "maximum": 10}),
                "a: Invalid value: 11: a in body should be less than or equal to 10",
            ),
            (
                json!({"a": "x"}),
                json!({"type": "integer"}),
                "a: Invalid value: \"string\": a in body must be of type integer: \"string\"",
            ),
            (
                json!({"a": "x"}),
                json!({"type": "string", "enum": ["r", "b"]}),
                "a: Unsupported value: \"x\": supported values: \"r\", \"b\"",
            ),
            (
                json!({"a": "X"}),
                json!({"type": "string", "pattern": "^[a-z]+$"}),
                "a: Invalid value: \"X\": a in body should match '^[a-z]+$'",
            ),
            (
                json!({"a": [1, 1]}),
                json!({"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "integer"}}),
                "a[1]: Duplicate value: 1",
            ),
            (
                json!({"a": 1.2}),
                json!({"type": "number", "multipleOf": 0.5}),
                "a: Invalid value: 1.2: a in body should be a multiple of 0.5",
            ),
        ] {
            let schema = json!({"type": "object", "properties": {"a": field}});
            assert_eq!(messages(value, schema), [expected]);
        }
        let schema = json!({"type": "object", "required": ["a"], "properties": {"a": {}}});
        assert_eq!(messages(json!({}), schema), ["a: Required value"]);
    }

    #[test]
    fn numbers_and_their_bounds_are_judged_as_by_the_release() {
        let small = json!({"type": "integer", "format": "int32", "maximum": 4_294_967_295_i64});
        let long = json!({"type": "integer", "maximum": i64::MAX});
        let fractional = json!({"type": "number", "minimum": 1.5});
        for (minor, field, number, expected) in [
            (35, &small, 3_000_000_000_i64, ""),
            (
                36,
                &small,
                1,
                "Maximum boundary value must be of type integer with format int32 in a",
            ),
            (37, &long, 1, "Maximum boundary value must be of type integer (default format) in a"),
            (37, &fractional, 1, ""),
            (37, &fractional, 0, "a in body should be greater than or equal to 1"),
        ] {
            let schema = json!({"type": "object", "properties": {"a": field.clone()}});
            let found = messages_at(minor, json!({"a": number}), schema).concat();
            assert_eq!(found.rsplit(": ").next(), Some(expected), "{minor} {field} {number}");
        }
    }

    #[test]
    fn a_value_below_its_minimum_size_has_the_cause_of_the_release() {
        let field = json!({"minItems": 2, "minProperties": 1, "minLength": 2});
        let schema = json!({"type": "object", "properties": {"a": field}});
        for (minor, value, expected) in [
            (37, json!([1]), "a: Invalid value: 1: a in body should have at least 2 items"),
            (38, json!([1]), "a: Too few: 1: must have at least 2 items"),
            (38, json!({}), "a: Too few: 0: must have at least 1 item"),
            (37, json!("x"), "a: Invalid value: \"x\": a in body should be at least 2 chars long"),
            (38, json!("x"), "a: Too short: must be at least 2 characters"),
        ] {
            assert_eq!(messages_at(minor, json!({"a": value}), schema.clone()), [expected]);
        }
    }

    #[test]
    fn what_is_allowed_passes() {
        for (value, field) in [
            (json!({"a": null}), json!({"type": "string", "nullable": true})),
            (json!({"a": 5}), json!({"x-kubernetes-int-or-string": true})),
            (json!({"a": 5}), json!({"type": "number"})),
            (
                json!({"a": "2024-01-01T00:00:00Z"}),
                json!({"type": "string", "format": "date-time"}),
            ),
            (json!({"a": 1}), json!({"anyOf": [{"type": "string"}, {"type": "integer"}]})),
        ] {
            let schema = json!({"type": "object", "properties": {"a": field}});
            assert_eq!(messages(value.clone(), schema), Vec::<String>::new(), "{value}");
        }
    }
}
