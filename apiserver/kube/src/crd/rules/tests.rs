//! Updates of CRDs that were stored before a rule existed.

use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use super::{change, definition};

/// A CRD with the versions v1, v2, ..., whose schemas have these fields. `null` is no schema.
fn crd(fields: &[&Value]) -> Object {
    let version = |(index, fields): (usize, &&Value)| {
        let mut version = json!({"served": true, "storage": index == 0});
        version["name"] = format!("v{}", index + 1).into();
        if !fields.is_null() {
            version["schema"] =
                json!({"openAPIV3Schema": {"type": "object", "properties": (*fields).clone()}});
        }
        version
    };
    let versions: Vec<Value> = fields.iter().enumerate().map(version).collect();
    let crd = json!({
        "metadata": {"name": "boxes.example.com"},
        "spec": {"group": "example.com", "scope": "Cluster", "versions": versions,
            "conversion": {"strategy": "None"},
            "names": {"plural": "boxes", "singular": "box", "kind": "Box", "listKind": "BoxList"}},
        "status": {"storedVersions": ["v1"]},
    });
    crd.as_object().expect("an object").clone()
}

fn with(mut crd: Object, name: &str, value: Value) -> Object {
    mainstay_machinery::object::map_mut(&mut crd, "spec").insert(name, value);
    crd
}

fn preserving(crd: Object) -> Object {
    with(crd, "preserveUnknownFields", true.into())
}

fn assert_one(errors: &[FieldError], text: &str) {
    let is_it = |error: &FieldError| format!("{}: {}", error.field, error.message()).contains(text);
    assert!(matches!(errors, [error] if is_it(error)), "{text}: {errors:?}");
}

fn assert_none(errors: &[FieldError]) {
    assert!(errors.is_empty(), "{errors:?}");
}

/// Fields that each break another requirement, with a part of their error.
fn outdated_fields() -> [(Value, &'static str); 3] {
    let item = json!({"type": "object", "properties": {"id": {"type": "string"}}});
    let set = json!({"type": "array", "items": item.clone(), "x-kubernetes-list-type": "set"});
    let map = json!({"type": "array", "items": item, "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["id"]});
    [
        (set, "must be atomic"),
        (map, "must have a default"),
        (json!({"type": "text"}), "Unsupported"),
    ]
}

#[test]
fn an_update_is_exempt_from_the_requirements_that_the_stored_definition_breaks() {
    for (stored, _) in outdated_fields() {
        let old = json!({"a": stored.clone()});
        for (added, error) in outdated_fields() {
            let errors = change(&crd(&[&old, &json!({"b": added.clone()})]), &crd(&[&old]));
            match added == stored {
                true => assert_none(&errors),
                false => assert_one(&errors, error),
            }
        }
    }
    let webhook = |version: &str| {
        let webhook = json!({"clientConfig": {"url": "https://example.com"},
            "conversionReviewVersions": [version]});
        with(crd(&[&json!({})]), "conversion", json!({"strategy": "Webhook", "webhook": webhook}))
    };
    assert_none(&change(&webhook("v3"), &webhook("v2")));
    assert_one(&change(&webhook("v3"), &webhook("v1")), "at least one of v1");
}

#[test]
fn an_exemption_does_not_let_a_rule_pass_that_does_not_compile() {
    let rule = json!({"type": "string", "x-kubernetes-validations": [{"rule": "self > 1"}]});
    for (stored, _) in outdated_fields() {
        let new = crd(&[&json!({"a": stored.clone(), "b": rule.clone()})]);
        assert_one(&change(&new, &crd(&[&json!({"a": stored})])), "compilation failed");
    }
}

#[test]
fn pruning_and_extensions_need_a_structural_schema() {
    for (fields, error) in [(json!({"a": {}}), "[a].type"), (Value::Null, "Schema: Required")] {
        let old = preserving(crd(&[&fields]));
        assert_none(&change(&preserving(crd(&[&fields, &fields, &json!({})])), &old));
        assert_one(&change(&crd(&[&fields]), &old), error);
    }
    let extended = json!({"b": {}, "c": {"x-kubernetes-int-or-string": true}});
    let old = preserving(crd(&[&json!({"a": {}})]));
    assert_one(&change(&preserving(crd(&[&extended])), &old), "[b].type");
}

#[test]
fn only_a_stored_schema_may_have_a_rule_that_is_too_expensive() {
    let fields = json!({"a": {"type": "array", "items": {"type": "integer"}, "maxItems": 2000,
        "x-kubernetes-validations": [{"rule": "self.all(x, self.all(y, x == y))"}]}});
    let old = crd(&[&fields]);
    assert_one(&definition(&old), "exceeds budget");
    assert_none(&change(&crd(&[&fields, &json!({})]), &old));
    let three = crd(&[&fields, &json!({}), &fields]);
    assert_none(&change(&three, &old));
    assert_one(&change(&three, &crd(&[&fields, &json!({})])), "spec.versions[2]");
}

#[test]
fn a_selectable_field_must_be_in_the_schema_of_each_version_that_has_it() {
    let crd = crd(&[&json!({"a": {"type": "string"}}), &json!({"b": {"type": "string"}})]);
    let mut versions = mainstay_machinery::object::list_at(&crd, &["spec", "versions"]).to_vec();
    for version in &mut versions {
        version["selectableFields"] = json!([{"jsonPath": ".a"}]);
    }
    let errors = definition(&with(crd, "versions", versions.into()));
    assert_one(&errors, "spec.versions[1].selectableFields[0].jsonPath");
}
