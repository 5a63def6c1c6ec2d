//! Applies a patch and decodes the result, with kube-apiserver's errors.

use http::StatusCode;
use mainstay_json::Value;
use mainstay_json::node::Node;
use mainstay_kube_base::catalog::{Target, reset};
use mainstay_kube_base::limits::WARNINGS_PER_REQUEST;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::codec::json_text;
use mainstay_machinery::object::{Object, copy_field, into_object};
use mainstay_machinery::patch::json::{self, JsonPatchError, UNPROCESSABLE_MESSAGE};
use mainstay_machinery::patch::strategic::{self, StrategicError};
use mainstay_machinery::patch::{go_value, merge, repeated_keys};
use mainstay_machinery::request::options::FieldValidation;
use mainstay_machinery::schema::{FieldKind, Schema, TypeId};
use mainstay_machinery::status::{ApiError, FieldError, Named, quoted};

use super::Registry;
use super::patch::PatchKind;

/// A parsed patch.
pub(super) struct Patch {
    kind: PatchKind,
    pub(super) value: Value,
    /// Messages about duplicate and unknown fields.
    problems: Vec<String>,
}

impl Patch {
    /// Whether it takes values from the object, which could be its resourceVersion.
    pub(super) fn copies_values(&self) -> bool {
        self.value.as_array().is_some_and(|all| all.iter().any(|one| one.get("from").is_some()))
    }

    pub(super) fn read(kind: PatchKind, body: &[u8]) -> Result<Patch, ApiError> {
        let is_plain = |value: &Value| kind != PatchKind::Json || has_only_known_fields(value);
        if let Some(value) = mainstay_json::parser::parse_exact(body, None).filter(is_plain) {
            return Ok(Patch { kind, value, problems: Vec::new() });
        }
        let node = mainstay_json::parser::parse(body).map_err(|error| {
            let error = ApiError::bad_request(error.to_string());
            if kind == PatchKind::Merge { error.prefixed("error decoding patch") } else { error }
        })?;
        let mut problems = Vec::new();
        match &node {
            Node::List(operations) if kind == PatchKind::Json => {
                for (index, operation) in operations.iter().enumerate() {
                    check_operation(operation, &format!("[{index}]"), &mut problems);
                }
                problems.iter_mut().for_each(|problem| problem.insert_str(0, "json patch "));
            }
            _ => repeated_keys(&node, "", &mut problems),
        }
        Ok(Patch { kind, value: node.into_value(), problems })
    }
}

/// The fields of an operation of a JSON patch.
const OPERATION_FIELDS: [&str; 4] = ["op", "path", "from", "value"];

fn has_only_known_fields(patch: &Value) -> bool {
    let operations = patch.as_array().into_iter().flatten().filter_map(Value::as_object);
    operations.flat_map(Object::keys).all(|name| OPERATION_FIELDS.contains(&name.as_str()))
}

/// Lists the unknown and duplicate fields of an operation.
fn check_operation(operation: &Node<'_>, path: &str, problems: &mut Vec<String>) {
    if let Node::Object(members) = operation {
        let unknown = members.iter().filter(|(name, _)| !OPERATION_FIELDS.contains(&&**name));
        let room = WARNINGS_PER_REQUEST.saturating_sub(problems.len());
        let text = |name| format!("unknown field {}", quoted(&format!("{path}.{name}")));
        problems.extend(unknown.take(room).map(|(name, _)| text(name)));
    }
    repeated_keys(operation, path, problems);
}

impl Registry {
    /// Patches the old object and checks the result as if it were a request body.
    pub(super) fn patched(
        &self,
        target: &Target,
        patch: &Patch,
        old: &Object,
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        let schema = &target.entry.schema();
        let type_id = target.entry.resource.type_id;
        let mut tree = apply_patch(schema, type_id, patch.kind, &patch.value, old)?;
        if let (PatchKind::Strategic, Value::Object(tree)) = (patch.kind, &mut tree) {
            // The result has the type of the URL, whatever the patch names.
            for name in ["apiVersion", "kind"] {
                if patch.value[name].is_string() {
                    copy_field(old, tree, name);
                }
            }
        }
        let formatted = || match patch.kind {
            PatchKind::Strategic => go_value(&patch.value),
            _ => touched_text(schema, type_id, &tree, old),
        };
        if patch.kind == PatchKind::Strategic
            && let Some(problem) = strategic::conversion_problem(schema, type_id, &tree)
        {
            return Err(no_object(&formatted(), &problem));
        }
        let decoded = target.entry.decode_tree(&tree);
        let mut decoded = decoded.map_err(|problem| no_object(&formatted(), &problem))?;
        if target.entry.custom.is_none() {
            reset::keep_from_tree(&tree, &mut decoded.value);
        }
        let mut new = into_object(decoded.value);
        let unknown = target.entry.drop_unknown(&mut new, Some(old));
        let problems: Vec<&String> =
            patch.problems.iter().chain(&decoded.strict_errors).chain(&unknown).collect();
        match context.options.field_validation {
            FieldValidation::Strict if !problems.is_empty() => {
                let list: Vec<&str> = problems.iter().map(|text| text.as_str()).collect();
                let problem = format!("strict decoding error: {}", list.join(", "));
                return Err(no_object(&formatted(), &problem));
            }
            FieldValidation::Warn => {
                problems.iter().for_each(|problem| context.warnings.add(problem.as_str()));
            }
            _ => {}
        }
        Ok(target.entry.completed_for(&target.subresource, new))
    }
}

/// The error for a patch whose result does not decode.
fn no_object(formatted: &str, problem: &str) -> ApiError {
    let nothing = Named { group: "", kind: "" };
    ApiError::invalid(nothing, "", &[FieldError::invalid("patch", formatted, problem)])
}

/// Formats the patched document as kube-apiserver does: objects that the patch touched have sorted
/// keys, and the others keep their order.
fn touched_text(schema: &Schema, type_id: TypeId, patched: &Value, old: &Object) -> String {
    let mut text = String::new();
    let old = Value::Object(old.clone());
    write_touched(schema, &FieldKind::Struct(type_id), patched, Some(&old), &mut text);
    text
}

fn write_touched(
    schema: &Schema,
    kind: &FieldKind,
    new: &Value,
    old: Option<&Value>,
    out: &mut String,
) {
    const ANY: &FieldKind = &FieldKind::Any;
    match (new, old) {
        (new, Some(old)) if new == old => json_text::write(schema, kind, new, out),
        (Value::Object(new), Some(Value::Object(old))) => {
            out.push('{');
            for (index, (key, value)) in new.iter().enumerate() {
                if index > 0 {
                    out.push(',');
                }
                json_text::write_any(&Value::from(key.as_str()), out);
                out.push(':');
                let kind = match kind {
                    FieldKind::Struct(id) => {
                        schema.type_def(*id).field(key).map_or(ANY, |field| &field.kind)
                    }
                    FieldKind::Map { value, .. } => value,
                    _ => ANY,
                };
                write_touched(schema, kind, value, old.get(key), out);
            }
            out.push('}');
        }
        (Value::Array(new), Some(Value::Array(old))) => {
            let kind = if let FieldKind::List(_, element) = kind { element } else { ANY };
            out.push('[');
            for (index, value) in new.iter().enumerate() {
                if index > 0 {
                    out.push(',');
                }
                write_touched(schema, kind, value, old.get(index), out);
            }
            out.push(']');
        }
        (new, _) => json_text::write_any(new, out),
    }
}

/// Applies a JSON, merge or strategic merge patch to an object of a type.
pub(super) fn apply_patch(
    schema: &Schema,
    type_id: TypeId,
    kind: PatchKind,
    patch: &Value,
    old: &Object,
) -> Result<Value, ApiError> {
    let mut document = Value::Object(old.clone());
    match kind {
        PatchKind::Json => json::apply(&document, patch).map_err(|error| match error {
            JsonPatchError::Decode(text) => ApiError::bad_request(text),
            JsonPatchError::TooManyOperations(_) => ApiError::new(
                StatusCode::PAYLOAD_TOO_LARGE,
                "RequestEntityTooLarge",
                error.to_string(),
            ),
            JsonPatchError::DoesNotApply(_) => unprocessable(),
        }),
        PatchKind::Merge => {
            merge::apply(&mut document, patch.clone())
                .map_err(|error| ApiError::bad_request(error.to_string()))?;
            Ok(document)
        }
        PatchKind::Strategic => strategic::apply(schema, type_id, document, patch.clone()).map_err(
            |error| match error {
                StrategicError::BadRequest(text) => ApiError::bad_request(text),
                StrategicError::Unprocessable(_) => unprocessable(),
                StrategicError::Internal(text) => ApiError::internal(text),
            },
        ),
        PatchKind::Apply => unreachable!("server-side apply is handled separately"),
    }
}

fn unprocessable() -> ApiError {
    ApiError::new(StatusCode::UNPROCESSABLE_ENTITY, "Invalid", UNPROCESSABLE_MESSAGE)
        .with_details(Object::new())
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn untouched_objects_keep_their_key_order() {
        let schema = Schema::builtin();
        let type_id = schema.type_named("io.k8s.api.core.v1.Secret").expect("a type");
        let old = into_object(json!({
            "kind": "Secret", "apiVersion": "v1", "type": "Opaque",
            "metadata": {"uid": "u", "name": "x", "labels": {"b": "<", "a": "2"}},
        }));
        let patch = json!({"bogus": 1});
        let patched =
            apply_patch(schema, type_id, PatchKind::Merge, &patch, &old).expect("applies");
        let expected = r#"{"apiVersion":"v1","bogus":1,"kind":"Secret","metadata":{"name":"x","uid":"u","labels":{"a":"2","b":"\u003c"}},"type":"Opaque"}"#;
        assert_eq!(touched_text(schema, type_id, &patched, &old), expected);
        let patch = json!({"metadata": {"labels": {"c": "3"}}});
        let patched =
            apply_patch(schema, type_id, PatchKind::Merge, &patch, &old).expect("applies");
        let expected = r#"{"apiVersion":"v1","kind":"Secret","metadata":{"labels":{"a":"2","b":"\u003c","c":"3"},"name":"x","uid":"u"},"type":"Opaque"}"#;
        assert_eq!(touched_text(schema, type_id, &patched, &old), expected);
    }

    #[test]
    fn duplicate_patch_fields_are_reported() {
        for (kind, body, expected) in [
            (
                PatchKind::Merge,
                r#"{"a":{"b":1,"b":2},"a":3}"#,
                &["duplicate field \"a.b\"", "duplicate field \"a\""][..],
            ),
            (
                PatchKind::Json,
                r#"[{"op":"add","op":"test"}]"#,
                &["json patch duplicate field \"[0].op\""],
            ),
            (PatchKind::Merge, r#"{"a":[{"b":1},{"b":1}]}"#, &[]),
        ] {
            assert_eq!(Patch::read(kind, body.as_bytes()).expect("JSON").problems, expected);
        }
    }
}
