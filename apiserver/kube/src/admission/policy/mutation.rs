//! Applies one mutation of a policy: an apply configuration or a JSON patch.

use mainstay_cel::{Budget, Value as CelValue, limits};
use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::apply::merge_unowned;
use mainstay_machinery::patch::json as json_patch;
use mainstay_machinery::schema::Schema;
use mainstay_machinery::status::{ApiError, quoted};

use super::definition::{Mutation, Policy};
use crate::admission::extension::activation::{Activation, Inputs};
use crate::admission::extension::attributes::Attributes;
use crate::registry::catalog::Entry;

/// Why a mutation was not applied.
#[derive(Debug)]
pub(super) enum MutationError {
    /// The failure policy decides the outcome.
    Failed(String),
    Rejected(ApiError),
}

/// The mutated object; `None` if it is unchanged.
pub(super) fn change(
    policy: &Policy,
    mutation: &Mutation,
    facts: &Inputs<'_>,
    request: &Attributes<'_>,
    entry: &Entry,
) -> Result<Option<Object>, MutationError> {
    let Some(object) = facts.object else { return Ok(None) };
    let scene = Activation::new(facts, &policy.variables);
    let mut budget = Budget::new(limits::COST_PER_OBJECT);
    let (Mutation::Apply(expression) | Mutation::JsonPatch(expression)) = mutation;
    if let Some(problem) = expression.problem() {
        return Err(MutationError::Failed(problem.to_owned()));
    }
    let result = scene.evaluate(expression, &mut budget);
    let result = result.map_err(|problem| MutationError::Failed(problem.to_string()))?;
    let changed = match mutation {
        Mutation::Apply(_) => apply(request, entry, object, &result)?,
        Mutation::JsonPatch(_) => match patch(object, &result)? {
            Some(changed) => changed,
            None => return Ok(None),
        },
    };
    let changed = request
        .read_changed(entry, object, changed)
        .map_err(|reason| MutationError::Rejected(ApiError::internal_error(&reason)))?;
    Ok((changed != *object).then_some(changed))
}

/// A type's name must be the path of its field: `Object.spec{}` in `spec`.
fn check_names(value: &CelValue<'_>, path: &str) -> Result<(), String> {
    match value {
        CelValue::Structure(result) if result.name() != path => Err(format!(
            "type mismatch: unexpected type name {}, expected {}, which matches field name path from root Object type",
            quoted(result.name()),
            quoted(path)
        )),
        CelValue::Structure(result) => result
            .fields()
            .try_for_each(|(name, field)| check_names(field, &format!("{path}.{name}"))),
        CelValue::List(list) => {
            list.iter().flatten().try_for_each(|element| check_names(&element, path))
        }
        CelValue::Map(map) => map.keys().iter().try_for_each(|key| match map.get(key) {
            Ok(Some(value)) => check_names(&value, path),
            _ => Ok(()),
        }),
        _ => Ok(()),
    }
}

fn apply(
    request: &Attributes<'_>,
    entry: &Entry,
    object: &Object,
    result: &CelValue<'_>,
) -> Result<Value, MutationError> {
    let failed = |reason: String| MutationError::Failed(reason);
    check_names(result, "Object").map_err(failed)?;
    let mut configuration = result.to_json().map_err(|error| failed(error.to_string()))?;
    for field in ["kind", "apiVersion"] {
        configuration[field] = object.get(field).cloned().unwrap_or_default();
    }
    let kind = request.kind_in(entry);
    let (schema, type_id) = match kind == entry.gvk() {
        true => (entry.schema(), Some(entry.resource.type_id)),
        false => (Schema::builtin(), Schema::builtin().type_of_kind(&kind)),
    };
    let Some(type_id) = type_id else {
        return Err(failed(format!("Resource kind {} not found", kind.kind)));
    };
    merge_unowned(schema, type_id, object, &configuration)
        .map_err(|reason| failed(format!("error applying patch: {reason}")))
}

/// The patched object; `None` if a `test` operation failed.
fn patch(object: &Object, result: &CelValue<'_>) -> Result<Option<Value>, MutationError> {
    let failed = |reason: String| MutationError::Failed(reason);
    let CelValue::List(list) = result else {
        let reason = "type mismatch: JSONPatchType.expression should evaluate to array";
        return Err(failed(reason.to_owned()));
    };
    let mut operations = Vec::new();
    for element in list.iter() {
        let element = element.map_err(|error| failed(error.to_string()))?;
        operations.push(operation(&element).map_err(failed)?);
    }
    let document = Value::Object(object.clone());
    match json_patch::apply(&document, &Value::Array(operations)) {
        Ok(changed) => Ok(Some(changed)),
        Err(error) if error.is_failed_test() => Ok(None),
        Err(error) => Err(failed(format!("JSON Patch: {error}"))),
    }
}

fn operation(result: &CelValue<'_>) -> Result<Value, String> {
    let CelValue::Structure(result) = result else {
        let reason =
            "type mismatch: JSONPatchType.expression should evaluate to array of JSONPatch";
        return Err(reason.to_owned());
    };
    let text = |name: &str| result.field(name).and_then(|value| value.as_str()).unwrap_or_default();
    let mut operation = json!({"op": text("op"), "path": text("path")});
    if !text("from").is_empty() {
        operation["from"] = text("from").into();
    }
    if let Some(value) = result.field("value") {
        if let CelValue::Structure(own) = value {
            check_names(value, own.name())?;
        }
        operation["value"] = value.to_json().map_err(|error| error.to_string())?;
    }
    Ok(operation)
}
