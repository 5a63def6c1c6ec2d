//! Applies one mutation of a policy: an apply configuration or a JSON patch.

use mainstay_cel::{Budget, Value as CelValue, limits};
use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::apply::merge_unowned;
use mainstay_machinery::patch::json as json_patch;
use mainstay_machinery::schema::Schema;
use mainstay_machinery::status::{ApiError, quoted};

use super::definition::{Mutation, Policy};
use crate::admission::extension::attributes::Attributes;
use crate::admission::extension::scene::{Facts, Scene};
use crate::registry::catalog::Entry;

/// Why a mutation was not applied.
#[derive(Debug)]
pub(super) enum Refusal {
    /// The failure policy decides the outcome.
    Failed(String),
    Rejected(ApiError),
}

/// The mutated object; `None` if it is unchanged.
pub(super) fn change(
    policy: &Policy,
    mutation: &Mutation,
    facts: &Facts<'_>,
    request: &Attributes<'_>,
    entry: &Entry,
) -> Result<Option<Object>, Refusal> {
    let Some(object) = facts.object else { return Ok(None) };
    let scene = Scene::new(facts, &policy.variables);
    let mut budget = Budget::new(limits::COST_PER_OBJECT);
    let (Mutation::Apply(expression) | Mutation::JsonPatch(expression)) = mutation;
    if let Some(problem) = expression.problem() {
        return Err(Refusal::Failed(problem.to_owned()));
    }
    let made = scene.evaluate(expression, &mut budget);
    let made = made.map_err(|problem| Refusal::Failed(problem.to_string()))?;
    let changed = match mutation {
        Mutation::Apply(_) => apply(request, entry, object, &made)?,
        Mutation::JsonPatch(_) => match patch(object, &made)? {
            Some(changed) => changed,
            None => return Ok(None),
        },
    };
    let changed = request
        .read_changed(entry, object, changed)
        .map_err(|why| Refusal::Rejected(ApiError::internal_error(&why)))?;
    Ok((changed != *object).then_some(changed))
}

/// A type's name must be the path of its field: `Object.spec{}` in `spec`.
fn check_names(value: &CelValue<'_>, path: &str) -> Result<(), String> {
    match value {
        CelValue::Structure(made) if made.name() != path => Err(format!(
            "type mismatch: unexpected type name {}, expected {}, which matches field name path from root Object type",
            quoted(made.name()),
            quoted(path)
        )),
        CelValue::Structure(made) => made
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
    made: &CelValue<'_>,
) -> Result<Value, Refusal> {
    let failed = |why: String| Refusal::Failed(why);
    check_names(made, "Object").map_err(failed)?;
    let mut configuration = made.to_json().map_err(|error| failed(error.to_string()))?;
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
        .map_err(|why| failed(format!("error applying patch: {why}")))
}

/// The patched object; `None` if a `test` operation failed.
fn patch(object: &Object, made: &CelValue<'_>) -> Result<Option<Value>, Refusal> {
    let failed = |why: String| Refusal::Failed(why);
    let CelValue::List(list) = made else {
        let why = "type mismatch: JSONPatchType.expression should evaluate to array";
        return Err(failed(why.to_owned()));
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

fn operation(made: &CelValue<'_>) -> Result<Value, String> {
    let CelValue::Structure(made) = made else {
        let why = "type mismatch: JSONPatchType.expression should evaluate to array of JSONPatch";
        return Err(why.to_owned());
    };
    let text = |name: &str| made.field(name).and_then(|value| value.as_str()).unwrap_or_default();
    let mut operation = json!({"op": text("op"), "path": text("path")});
    if !text("from").is_empty() {
        operation["from"] = text("from").into();
    }
    if let Some(value) = made.field("value") {
        if let CelValue::Structure(own) = value {
            check_names(value, own.name())?;
        }
        operation["value"] = value.to_json().map_err(|error| error.to_string())?;
    }
    Ok(operation)
}
