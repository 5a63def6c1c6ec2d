//! Applies one mutation of a policy: an apply configuration or a JSON patch.

use mainstay_cel::{Budget, Value as CelValue, limits};
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::catalog::Types;
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::apply::merge_unowned;
use mainstay_machinery::patch::json as json_patch;
use mainstay_machinery::schema::{GroupVersionKind, Schema};
use mainstay_machinery::status::{ApiError, quoted};

use super::definition::{Mutation, Policy};
use crate::extension::activation::{Activation, Inputs};
use crate::extension::attributes::AdmissionRequest;
use crate::extension::changes::ChangeError;

/// Why a mutation was not applied.
#[derive(Debug)]
pub(super) enum MutationError {
    /// The failure policy decides the outcome.
    Failed(String),
    Rejected(ApiError),
}

/// The object after the policy's mutation at `index`; `None` if it is unchanged.
pub(super) async fn change(
    policy: &Policy,
    index: usize,
    inputs: &Inputs<'_>,
    request: &AdmissionRequest<'_>,
    entry: &Entry,
) -> Result<Option<Object>, MutationError> {
    let Some(object) = inputs.object else { return Ok(None) };
    let patch =
        inputs.compute(request, policy, move |policy, inputs| evaluate(policy, index, inputs));
    let patch = patch.await.map_err(MutationError::Failed)?;
    let is_apply = matches!(policy.mutations[index], Mutation::Apply(_));
    let kind = request.kind_in(entry);
    let patched = request.patched(entry, object, &patch, move |entry, object, patch| {
        if is_apply {
            apply(entry, &kind, object, patch).map(Some)
        } else {
            apply_json_patch(object, patch)
        }
    });
    patched.map_err(|error| match error {
        ChangeError::Patch(reason) => MutationError::Failed(reason),
        ChangeError::Decode(reason) => MutationError::Rejected(ApiError::internal_error(&reason)),
    })
}

/// The apply configuration or the JSON patch that a mutation evaluates to.
fn evaluate(policy: &Policy, index: usize, inputs: &Inputs<'_>) -> Result<Value, String> {
    let mutation = &policy.mutations[index];
    let (Mutation::Apply(expression) | Mutation::JsonPatch(expression)) = mutation;
    if let Some(problem) = expression.problem() {
        return Err(problem.to_owned());
    }
    let activation = Activation::new(inputs, &policy.variables);
    let result = activation.evaluate(expression, &mut Budget::new(limits::COST_PER_OBJECT));
    match (mutation, result.map_err(|problem| problem.to_string())?) {
        (Mutation::Apply(_), result) => {
            check_names(&result, "Object")?;
            result.to_json().map_err(|error| error.to_string())
        }
        (Mutation::JsonPatch(_), CelValue::List(list)) => list
            .iter()
            .map(|element| operation(&element.map_err(|error| error.to_string())?))
            .collect(),
        _ => Err("type mismatch: JSONPatchType.expression should evaluate to array".to_owned()),
    }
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
    entry: &Entry,
    kind: &GroupVersionKind,
    object: &Object,
    configuration: &Value,
) -> Result<Value, String> {
    let mut configuration = configuration.clone();
    for field in ["kind", "apiVersion"] {
        configuration[field] = object.get(field).cloned().unwrap_or_default();
    }
    let (schema, type_id) = if *kind == entry.gvk() {
        (entry.schema(), Some(entry.resource.type_id))
    } else {
        (Types::default(), Schema::builtin().type_of_kind(kind))
    };
    let type_id = type_id.ok_or_else(|| format!("Resource kind {} not found", kind.kind))?;
    merge_unowned(&schema, type_id, object, &configuration)
        .map_err(|reason| format!("error applying patch: {reason}"))
}

/// The patched object; `None` if a `test` operation failed.
fn apply_json_patch(object: &Object, operations: &Value) -> Result<Option<Value>, String> {
    match json_patch::apply(&Value::Object(object.clone()), operations) {
        Ok(changed) => Ok(Some(changed)),
        Err(error) if error.is_failed_test() => Ok(None),
        Err(error) => Err(format!("JSON Patch: {error}")),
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
