//! The conditions in a CRD's status.

use mainstay_json::{Value, json};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::FieldError;
use mainstay_resources::validation::field_ref::FieldRef;

use super::schema_rules::structural_violations;

const NON_STRUCTURAL: &str = "NonStructuralSchema";

pub fn condition(kind: &str, holds: bool, reason: &str, message: &str) -> Value {
    let status = if holds { "True" } else { "False" };
    json!({"type": kind, "status": status, "reason": reason, "message": message})
}

/// Sets a condition, keeping its transition time if its status is unchanged.
pub fn set_condition(conditions: &mut Vec<Value>, mut new: Value, now: &str) {
    let position = conditions.iter().position(|old| old["type"] == new["type"]);
    let old = position.map(|position| &conditions[position]);
    let unchanged = old.is_some_and(|old| old["status"] == new["status"]);
    new["lastTransitionTime"] = match old {
        Some(old) if unchanged => old["lastTransitionTime"].clone(),
        _ => now.into(),
    };
    match position {
        Some(position) => conditions[position] = new,
        None => conditions.push(new),
    }
}

/// Sets a condition in a status.
pub fn set(status: &mut Object, new: Value, now: &str) {
    let mut conditions = object::list(status, "conditions").to_vec();
    set_condition(&mut conditions, new, now);
    status.insert("conditions", conditions.into());
}

/// The change that a CRD's `NonStructuralSchema` condition needs.
#[derive(Debug, PartialEq)]
pub enum NonStructural {
    Set(Value),
    Remove,
}

impl NonStructural {
    /// `None` if the condition is up to date.
    pub fn of(definition: &Object) -> Option<NonStructural> {
        let conditions = object::list_at(definition, &["status", "conditions"]);
        let old = conditions.iter().find(|one| one["type"] == NON_STRUCTURAL);
        let preserves =
            object::at(definition, &["spec", "preserveUnknownFields"]) == Some(&Value::Bool(true));
        // Validation admits no new violation, so other CRDs need not be checked.
        if old.is_none() && !preserves {
            return None;
        }
        match non_structural(definition, preserves) {
            None => Some(NonStructural::Remove),
            Some(new) if old.is_some_and(|old| old["message"] == new["message"]) => None,
            Some(new) => Some(NonStructural::Set(new)),
        }
    }

    pub fn apply(&self, status: &mut Object, now: &str) {
        match self {
            NonStructural::Set(new) => set(status, new.clone(), now),
            NonStructural::Remove => {
                if let Some(Value::Array(conditions)) = status.get_mut("conditions") {
                    conditions.retain(|one| one["type"] != NON_STRUCTURAL);
                }
            }
        }
    }
}

fn non_structural(definition: &Object, preserves_unknown_fields: bool) -> Option<Value> {
    let mut errors = Vec::new();
    if preserves_unknown_fields {
        errors.push(FieldError::invalid("spec.preserveUnknownFields", true, "must be false"));
    }
    for (index, version) in object::list_at(definition, &["spec", "versions"]).iter().enumerate() {
        let path = format!("spec.versions[{index}].schema.openAPIV3Schema");
        let schema = FieldRef::at(path, &version["schema"]["openAPIV3Schema"]);
        if !schema.is_set() {
            continue;
        }
        match structural_violations(&schema) {
            Ok(violations) => errors.extend(violations),
            Err(keyword) => {
                let message = format!(
                    "failed to check validation schema for version {}: OpenAPIV3Schema '{keyword}' is not supported",
                    super::str_field(version, "name")
                );
                let mut unknown = condition(NON_STRUCTURAL, false, "StructuralError", &message);
                unknown["status"] = "Unknown".into();
                return Some(unknown);
            }
        }
    }
    let texts: Vec<_> =
        errors.iter().map(|error| format!("{}: {}", error.field, error.message())).collect();
    let message = match texts.as_slice() {
        [] => return None,
        [one] => one.clone(),
        many => format!("[{}]", many.join(", ")),
    };
    Some(condition(NON_STRUCTURAL, true, "Violations", &message))
}
