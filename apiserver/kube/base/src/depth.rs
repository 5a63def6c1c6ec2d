//! What is stored can be read: the limit on an object's depth, and objects that were stored beyond it.
//!
//! Every object passes [`check`] before it is stored, whichever decoder, patch, default, webhook or policy
//! made it. kube-apiserver and earlier releases stored deeper ones. Those are decoded with a placeholder
//! for each part that is too deep, so that they can be listed, repaired and deleted.

use mainstay_json::Value;
use mainstay_json::parser::{DEPTH, string_length, value_length};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::value::{self, ValueError};

const PLACEHOLDER: &str = "(omitted: nested too deeply)";

/// Refuses an object that could not be read back, or that would overwrite data with a placeholder.
pub fn check(object: &Object) -> Result<(), ApiError> {
    let fits = match object.extent(usize::MAX).map(|extent| extent.depth) {
        Some(..DEPTH) => true,
        Some(DEPTH) => object::is_being_deleted(object) || !object.values().any(has_placeholder),
        _ => false,
    };
    fits.then_some(()).ok_or_else(|| {
        ApiError::bad_request(format!(
            "exceeded max depth: an object may be nested {DEPTH} levels deep"
        ))
    })
}

fn has_placeholder(value: &Value) -> bool {
    match value {
        Value::Object(members) => members.values().any(has_placeholder),
        Value::Array(list) => list.iter().any(has_placeholder),
        other => other.as_str() == Some(PLACEHOLDER),
    }
}

/// Like [`value::decode`], also for JSON that is too deep.
pub fn decode(key: &[u8], stored: &[u8], revision: i64) -> Result<Object, ValueError> {
    value::decode(key, stored, revision)
        .or_else(|error| value::decode(key, &with_placeholders(stored).ok_or(error)?, revision))
}

/// `None` if it is not a JSON object.
fn with_placeholders(json: &[u8]) -> Option<Vec<u8>> {
    let mut rest = json.strip_prefix(b"{")?;
    let mut out = vec![b'{'];
    let mut depth = 1_usize;
    while let Some(first) = rest.first() {
        let mut length = 1;
        match first {
            b'{' | b'[' if depth == DEPTH => {
                mainstay_json::write_text(PLACEHOLDER, &mut out);
                rest = &rest[value_length(rest)?..];
                continue;
            }
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth = depth.checked_sub(1)?,
            b'"' => length = string_length(rest),
            _ => {}
        }
        out.extend_from_slice(rest.split_off(..length)?);
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decoded(depth: usize) -> Object {
        let open = "[".repeat(depth - 1);
        let close = "]".repeat(depth - 1);
        let json = format!(r#"{{"a":"[\"{{","deep":{open}"]"{close},"z":{{"b":1}}}}"#);
        decode(b"", json.as_bytes(), 1).unwrap()
    }

    #[test]
    fn an_object_that_is_too_deep_is_read_and_stored_only_to_be_deleted() {
        assert!(check(&decoded(DEPTH)).is_ok());
        assert!(
            check(&Object::from_iter([("around".to_owned(), Value::Object(decoded(DEPTH)))]))
                .is_err()
        );
        for depth in [DEPTH + 1, 100_000] {
            let mut object = decoded(depth);
            assert_eq!(object::text(&object, "a"), "[\"{");
            assert!(object.contains_key("z") && check(&object).is_err());
            object::metadata_mut(&mut object)
                .insert("deletionTimestamp", "2030-01-01T00:00:00Z".into());
            assert!(check(&object).is_ok());
        }
        assert!(decode(b"", b"{]]", 1).is_err());
    }
}
