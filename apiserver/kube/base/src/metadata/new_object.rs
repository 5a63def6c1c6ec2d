//! The metadata of a new object: what the server sets, and which rules apply.

use mainstay_machinery::clock::Now;
use mainstay_machinery::metadata::{MetadataRules, known_finalizers, validate};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::status::FieldError;

use crate::catalog::{Entry, Target};
use crate::random::Random;

/// Names that are generated end in five random characters, within this many bytes.
const GENERATED_NAME_BASE_BYTES: usize = 58;

/// Removes the server-set fields from a new object.
pub fn wipe_new(object: &mut Object) {
    let metadata = object::metadata_mut(object);
    for name in SET_BY_SERVER {
        metadata.remove(name);
    }
}

/// Sets a new object's UID and creation time.
pub fn fill_new(object: &mut Object, now: Now, random: &Random) {
    wipe_new(object);
    let metadata = object::metadata_mut(object);
    metadata.insert("uid", random.object_uid().into());
    metadata.insert("creationTimestamp", now.seconds().into());
}

/// A name for an object that has only `generateName`; `None` when it has neither or has a name.
pub fn generated_name(object: &Object, random: &Random) -> Option<String> {
    let prefix = object::meta_text(object, "generateName");
    if prefix.is_empty() || !object::name(object).is_empty() {
        return None;
    }
    let mut end = prefix.len().min(GENERATED_NAME_BASE_BYTES);
    while !prefix.is_char_boundary(end) {
        end -= 1;
    }
    Some(format!("{}{}", &prefix[..end], random.name_suffix()))
}

/// Validates a new object's metadata by its kind's rules.
pub fn validate_new(object: &Object, entry: &Entry) -> Vec<FieldError> {
    let kind = entry.kind;
    if kind.metadata_rules == MetadataRules::None {
        return Vec::new();
    }
    let name_rule = kind.name_rule_with(&entry.features);
    let mut errors =
        validate(object, entry.resource.namespaced, name_rule, entry.features.gates.release());
    if kind.metadata_rules == MetadataRules::Strict {
        errors.extend(known_finalizers(object));
    }
    errors
}

/// What a client can't set in a new object.
const SET_BY_SERVER: [&str; 5] =
    ["uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds", "selfLink"];

/// Defaults the object's namespace to the path's and rejects a mismatch.
pub fn check_namespace(target: &Target, object: &mut Object) -> Result<(), ApiError> {
    let metadata = object::metadata_mut(object);
    let namespaced = target.entry.resource.namespaced;
    match object::text(metadata, "namespace") {
        "" if namespaced => {
            metadata.insert("namespace", target.namespace.as_str().into());
        }
        _ if !namespaced => {
            metadata.remove("namespace");
        }
        own if own != target.namespace => {
            return Err(ApiError::bad_request(
                "the namespace of the provided object does not match the namespace sent on the request",
            ));
        }
        _ => {}
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn generated_names_are_short_enough() {
        let random = Random::default();
        let object = into_object(json!({"metadata": {"generateName": "a".repeat(250)}}));
        assert_eq!(generated_name(&object, &random).unwrap().len(), 63);
        let named = into_object(json!({"metadata": {"generateName": "a-", "name": "b"}}));
        assert_eq!(generated_name(&named, &random), None);
    }
}
