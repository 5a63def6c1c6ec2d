//! Updates of CRDs that were stored before a rule existed.

use mainstay_json::{Value, json};
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_resources::Features;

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
            let errors = change(
                &crd(&[&old, &json!({"b": added.clone()})]),
                &crd(&[&old]),
                &Features::default(),
            );
            if added == stored { assert_none(&errors) } else { assert_one(&errors, error) }
        }
    }
    let webhook = |version: &str| {
        let webhook = json!({"clientConfig": {"url": "https://example.com"},
            "conversionReviewVersions": [version]});
        with(crd(&[&json!({})]), "conversion", json!({"strategy": "Webhook", "webhook": webhook}))
    };
    assert_none(&change(&webhook("v3"), &webhook("v2"), &Features::default()));
    assert_one(&change(&webhook("v3"), &webhook("v1"), &Features::default()), "at least one of v1");
}

#[test]
fn an_exemption_does_not_let_a_rule_pass_that_does_not_compile() {
    let rule = json!({"type": "string", "x-kubernetes-validations": [{"rule": "self > 1"}]});
    for (stored, _) in outdated_fields() {
        let new = crd(&[&json!({"a": stored.clone(), "b": rule.clone()})]);
        assert_one(
            &change(&new, &crd(&[&json!({"a": stored})]), &Features::default()),
            "compilation failed",
        );
    }
}

#[test]
fn pruning_and_extensions_need_a_structural_schema() {
    for (fields, error) in [(json!({"a": {}}), "[a].type"), (Value::Null, "Schema: Required")] {
        let old = preserving(crd(&[&fields]));
        assert_none(&change(
            &preserving(crd(&[&fields, &fields, &json!({})])),
            &old,
            &Features::default(),
        ));
        assert_one(&change(&crd(&[&fields]), &old, &Features::default()), error);
    }
    let extended = json!({"b": {}, "c": {"x-kubernetes-int-or-string": true}});
    let old = preserving(crd(&[&json!({"a": {}})]));
    assert_one(&change(&preserving(crd(&[&extended])), &old, &Features::default()), "[b].type");
}

#[test]
fn only_a_stored_schema_may_have_a_rule_that_is_too_expensive() {
    let fields = json!({"a": {"type": "array", "items": {"type": "integer"}, "maxItems": 2000,
        "x-kubernetes-validations": [{"rule": "self.all(x, self.all(y, x == y))"}]}});
    let old = crd(&[&fields]);
    assert_one(&definition(&old, &Features::default()), "exceeds budget");
    assert_none(&change(&crd(&[&fields, &json!({})]), &old, &Features::default()));
    let three = crd(&[&fields, &json!({}), &fields]);
    assert_none(&change(&three, &old, &Features::default()));
    assert_one(
        &change(&three, &crd(&[&fields, &json!({})]), &Features::default()),
        "spec.versions[2]",
    );
}

#[test]
fn versions_share_their_selectable_fields_only_together_with_their_schema() {
    let a = json!({"a": {"type": "string"}});
    let b = json!({"b": {"type": "string"}});
    let errors = |schemas: [&Value; 2], paths: [&str; 2]| {
        let crd = crd(&schemas);
        let mut versions =
            mainstay_machinery::object::list_at(&crd, &["spec", "versions"]).to_vec();
        for (version, path) in versions.iter_mut().zip(paths).filter(|(_, path)| !path.is_empty()) {
            version["selectableFields"] = json!([{"jsonPath": path}]);
        }
        definition(&with(crd, "versions", versions.into()), &Features::default())
    };
    assert_none(&errors([&a, &a], [".a", ".a"]));
    assert_none(&errors([&a, &b], [".a", ".b"]));
    assert_one(&errors([&a, &b], ["", ".a"]), "spec.versions[1].selectableFields[0].jsonPath");
    assert_one(
        &errors([&a, &b], [".a", ".a"]),
        "spec.selectableFields: Invalid value: \"\": may only be set",
    );
    assert_one(
        &errors([&a, &a], ["", ".a"]),
        "spec.versions[1].selectableFields: Invalid value: \"\": may only be set",
    );
}
