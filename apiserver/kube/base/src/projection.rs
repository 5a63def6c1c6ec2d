//! Decodes chosen members of a stored JSON object in one pass, and skips the others. Most of a pod
//! is its `managedFields` and status, which few readers need.

use mainstay_json::Value;
use mainstay_json::parser::{Parser, parse_value};
use mainstay_machinery::object::Object;

/// The names of the wanted members, each with what is wanted of its value, or of each element of a list.
pub struct Projection(pub &'static [(&'static str, Projection)]);

/// A value with all that it contains.
pub const WHOLE: Projection = Projection(&[]);

impl Projection {
    /// `None` if the bytes are not JSON of the expected shape, which a full decoder may still read.
    /// Skipped members are not validated, so this is not for client input.
    pub fn decode(&self, stored: &[u8]) -> Option<Object> {
        self.members(&mut Parser::new(stored), true)
    }

    fn members(&self, parser: &mut Parser<'_>, is_root: bool) -> Option<Object> {
        let mut object = Object::new();
        let mut has_more = parser.opens(b'{', b'}')?;
        while has_more && !(is_root && object.len() == self.0.len()) {
            let key = parser.key()?;
            match self.0.iter().find(|(name, _)| *name == key) {
                Some((name, wanted)) => _ = object.insert(*name, wanted.value(parser)?),
                None => _ = parser.skip()?,
            }
            has_more = parser.goes_on(b'}')?;
        }
        Some(object)
    }

    fn value(&self, parser: &mut Parser<'_>) -> Option<Value> {
        if self.0.is_empty() {
            return parse_value(parser.skip()?.json).ok();
        }
        let Some(mut has_more) = parser.opens(b'[', b']') else {
            return self.members(parser, false).map(Value::Object);
        };
        let mut list = Vec::new();
        while has_more {
            list.push(Value::Object(self.members(parser, false)?));
            has_more = parser.goes_on(b']')?;
        }
        Some(list.into())
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    const WANTED: Projection = Projection(&[("a", Projection(&[("b", WHOLE)])), ("c", WHOLE)]);

    fn decode(stored: &str) -> Option<Value> {
        WANTED.decode(stored.as_bytes()).map(Value::Object)
    }

    #[test]
    fn only_the_wanted_members_are_decoded() {
        let stored = r#"{"x":{"c":0},"a":{"b":[1],"c":"\"c\":0}"}, "\u0063": {"d": null}, "e":1}"#;
        assert_eq!(decode(stored), Some(json!({"a": {"b": [1]}, "c": {"d": null}})));
        assert_eq!(decode(r#"{"a":[{"b":1,"x":2},{}]}"#), Some(json!({"a": [{"b": 1}, {}]})));
        assert_eq!(decode(r#"{"a":{},"b":1}"#), Some(json!({"a": {}})));
    }

    #[test]
    fn other_shapes_are_left_to_a_full_decoder() {
        for stored in ["k8s\0", "[]", r#"{"a":null}"#, r#"{"a":{"b":1"#, r#"{"c":tru}"#] {
            assert_eq!(decode(stored), None, "{stored}");
        }
    }
}
