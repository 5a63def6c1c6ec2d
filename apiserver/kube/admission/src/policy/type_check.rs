//! Type-checks a validating policy's expressions against the kinds that it matches. The result goes
//! to the policy's status and has no other effect.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use mainstay_cel::Declared;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::{Catalog, Entry};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::{FieldKind, Schema, TypeId};
use mainstay_resources::Features;
use mainstay_resources::expressions::{CelEnvironment, ResultType};

/// The most kinds that one policy is checked against.
const MAX_KINDS: usize = 10;
const OBJECT_META: &str = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta";

/// Looks the kinds up. Any thread can run the result, which gives `status.typeChecking.expressionWarnings`.
pub fn prepare(catalog: &Catalog, policy: &Object) -> impl Fn() -> Vec<Value> + Send + use<> {
    let builtin = Schema::described(&catalog.gates);
    let spec = object::map(policy, "spec").cloned().unwrap_or_default();
    let params = object::map(&spec, "paramKind").map(|kind| {
        let text = |field: &str| object::text(kind, field);
        let is_it = |entry: &&Rc<Entry>| {
            entry.api_version == text("apiVersion") && entry.resource.kind == text("kind")
        };
        catalog.all().iter().find(is_it).map(|entry| entry.detached())
    });
    let kinds = Vec::from_iter(kinds(catalog, &spec).iter().map(|entry| entry.detached()));
    let features = catalog.features;
    move || {
        let params = params.as_ref().map(|entry| declared(&builtin, entry.as_ref()?));
        check(&builtin, &spec, &kinds, &params, &features)
    }
}

fn check(
    builtin: &Schema,
    spec: &Object,
    kinds: &[Entry],
    params: &Option<Option<Arc<Declared>>>,
    features: &Features,
) -> Vec<Value> {
    let kinds: Vec<(String, CelEnvironment)> = kinds
        .iter()
        .filter_map(|entry| {
            let row = &entry.resource;
            let group = if row.group.is_empty() { "" } else { row.group.as_str() };
            let name = format!("{group}/{}, Kind={}", row.version, row.kind);
            let language =
                CelEnvironment::typed(declared(builtin, entry)?, params.clone(), features);
            Some((name, with_variables(language, spec)))
        })
        .collect();
    let mut warnings = Vec::new();
    for (index, validation) in object::list(spec, "validations").iter().enumerate() {
        for field in ["expression", "messageExpression"] {
            let text = validation.get(field).and_then(Value::as_str).unwrap_or_default();
            let problems = problems(&kinds, text);
            if !text.is_empty() && !problems.is_empty() {
                let field_ref = format!("spec.validations[{index}].{field}");
                warnings.push(json!({"fieldRef": field_ref, "warning": problems.join("\n")}));
            }
        }
    }
    warnings
}

fn problems(kinds: &[(String, CelEnvironment)], text: &str) -> Vec<String> {
    let problem = |(name, language): &(String, CelEnvironment)| {
        let expression = language.compile(text, ResultType::Anything);
        let message = expression.problem()?;
        let message = message.strip_prefix("compilation failed: ").unwrap_or(message);
        // The core group has no name.
        Some(format!("{}: {message}\n", name.trim_start_matches('/')))
    };
    kinds.iter().filter_map(problem).collect()
}

fn with_variables(mut language: CelEnvironment, spec: &Object) -> CelEnvironment {
    for variable in object::list(spec, "variables").iter().filter_map(Value::as_object) {
        let text = object::text(variable, "expression");
        let expression = language.compile(text, ResultType::Anything);
        language.add_variable(object::text(variable, "name"), &expression);
    }
    language
}

/// The resources that the rules name. A rule with a wildcard names none.
fn kinds(catalog: &Catalog, spec: &Object) -> Vec<Rc<Entry>> {
    let rules = object::at(spec, &["matchConstraints", "resourceRules"]);
    let mut found: BTreeMap<(String, String, String), Rc<Entry>> = BTreeMap::new();
    for rule in rules.and_then(Value::as_array).into_iter().flatten() {
        let texts = |field: &str| -> BTreeSet<&str> {
            rule[field].as_array().into_iter().flatten().filter_map(Value::as_str).collect()
        };
        let groups = texts("apiGroups");
        let versions = texts("apiVersions");
        if groups.iter().chain(&versions).any(|text| text.contains('*')) {
            continue;
        }
        let resources = texts("resources");
        let plain = resources.iter().filter(|resource| !resource.contains(['*', '/']));
        for resource in plain {
            for (group, version) in
                groups.iter().flat_map(|group| versions.iter().map(move |version| (group, version)))
            {
                if let Some(entry) = catalog.find(group, version, resource) {
                    let row = &entry.resource;
                    let key = (row.group.clone(), row.version.clone(), row.kind.clone());
                    found.insert(key, entry.clone());
                }
            }
        }
    }
    found.into_values().take(MAX_KINDS).collect()
}

/// The CEL type of a resource's objects. `builtin` has the fields of the server's release.
fn declared(builtin: &Schema, entry: &Entry) -> Option<Arc<Declared>> {
    let schema = match &entry.custom {
        None => of_type(builtin, entry.resource.type_id, &mut Vec::new()),
        Some(custom) => {
            let mut schema = mainstay_json::Value::clone(&custom.schema.tree());
            let metadata = builtin.type_named(OBJECT_META)?;
            schema["properties"]["metadata"] = of_type(builtin, metadata, &mut Vec::new());
            schema["properties"]["apiVersion"] = json!({"type": "string"});
            schema["properties"]["kind"] = json!({"type": "string"});
            schema
        }
    };
    Declared::from_schema(&schema, &entry.resource.kind, false).map(Arc::new)
}

/// A schema for a value of any type.
fn anything() -> Value {
    json!({"x-kubernetes-int-or-string": true})
}

/// Converts a type of the schema table to an OpenAPI schema. A type that recurs in `ancestors`
/// becomes dynamic.
fn of_type(schema: &Schema, id: TypeId, ancestors: &mut Vec<TypeId>) -> Value {
    if ancestors.contains(&id) {
        return anything();
    }
    ancestors.push(id);
    let fields = schema.type_def(id).fields.iter();
    let properties: Object = fields
        .map(|field| (field.json_name.clone(), of_kind(schema, &field.kind, ancestors)))
        .collect();
    ancestors.pop();
    json!({"type": "object", "properties": properties})
}

fn of_kind(schema: &Schema, kind: &FieldKind, ancestors: &mut Vec<TypeId>) -> Value {
    match kind {
        FieldKind::Boolean => json!({"type": "boolean"}),
        FieldKind::Int32 | FieldKind::Int64 => json!({"type": "integer"}),
        FieldKind::Double => json!({"type": "number"}),
        FieldKind::String | FieldKind::Quantity => json!({"type": "string"}),
        FieldKind::Bytes => json!({"type": "string", "format": "byte"}),
        FieldKind::Time | FieldKind::MicroTime => json!({"type": "string", "format": "date-time"}),
        FieldKind::IntOrString | FieldKind::Any | FieldKind::SchemaOr(..) => anything(),
        FieldKind::Struct(id) => of_type(schema, *id, ancestors),
        FieldKind::List(_, element) => {
            json!({"type": "array", "items": of_kind(schema, element, ancestors)})
        }
        FieldKind::Map { value, .. } => {
            json!({"type": "object", "additionalProperties": of_kind(schema, value, ancestors)})
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn undefined_fields_are_reported() {
        let catalog = Catalog::new(Schema::builtin());
        let rule = json!({
            "apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["*"],
            "resources": ["deployments", "deployments/scale"],
        });
        let policy = into_object(json!({"spec": {
            "matchConstraints": {"resourceRules": [rule]},
            "variables": [{"name": "n", "expression": "object.spec.replicas"}],
            "validations": [
                {"expression": "object.metadata.labels['a'] == 'b' && variables.n > 1"},
                {"expression": "object.spec.replica > 1", "messageExpression": "object.kind"},
            ],
        }}));
        let warnings = prepare(&catalog, &policy)();
        assert_eq!(warnings.len(), 1, "{warnings:?}");
        assert_eq!(warnings[0]["fieldRef"], "spec.validations[1].expression");
        let text = warnings[0]["warning"].as_str().unwrap();
        let expected = "apps/v1, Kind=Deployment: ERROR: <input>:1:12: undefined field 'replica'";
        assert!(text.starts_with(expected), "{text}");
    }
}
