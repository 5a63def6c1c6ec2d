//! Checks the embedded table for consistency and against Kubernetes' discovery documents.

use std::collections::BTreeSet;

use mainstay_json::Value;

use super::*;

#[test]
fn the_embedded_table_is_readable() {
    let schema = Schema::parse(TYPES, RESOURCES).unwrap();
    for (index, row) in schema.types().iter().enumerate() {
        assert_eq!(schema.type_named(&row.name), Some(TypeId(index as u32)));
        assert!(row.fields.is_sorted_by(|a, b| a.json_name < b.json_name), "{}", row.name);
    }
}

#[test]
fn list_keys_and_merge_keys_name_scalar_fields() {
    let schema = Schema::builtin();
    for row in schema.types() {
        for field in &row.fields {
            let location = format!("{}.{}", row.name, field.json_name);
            let mut keys: Vec<&String> = field.patch_merge_key.iter().collect();
            if let FieldKind::List(ListKind::Map(list_keys), _) = &field.kind {
                keys.extend(list_keys);
            }
            for key in keys {
                let FieldKind::List(_, element) = &field.kind else {
                    panic!("{location} is no list")
                };
                let FieldKind::Struct(id) = **element else {
                    panic!("{location} has no structures")
                };
                let key =
                    schema.type_def(id).field(key).unwrap_or_else(|| panic!("{location}: {key}"));
                assert!(
                    !matches!(key.kind, FieldKind::Struct(_) | FieldKind::Map { .. }),
                    "{location}"
                );
            }
        }
    }
}

#[test]
fn protobuf_numbers_are_unique_in_a_message() {
    for row in Schema::builtin().types() {
        let mut seen = BTreeSet::new();
        for field in row.fields.iter().filter(|field| field.protobuf != 0) {
            let path = (&field.protobuf_outer, field.protobuf);
            assert!(seen.insert(path), "{}.{}: {path:?}", row.name, field.json_name);
        }
    }
}

#[test]
fn fields_of_common_types() {
    let schema = Schema::builtin();
    for (type_name, field, number, outer, merge_key) in [
        ("io.k8s.api.core.v1.PodSpec", "containers", 2, &[][..], Some("name")),
        ("io.k8s.api.core.v1.Volume", "hostPath", 1, &[2][..], None),
        ("io.k8s.api.core.v1.Probe", "httpGet", 2, &[1][..], None),
        ("io.k8s.api.core.v1.SecretKeySelector", "name", 1, &[1][..], None),
        (
            "io.k8s.api.admissionregistration.v1.NamedRuleWithOperations",
            "scope",
            4,
            &[2, 2][..],
            None,
        ),
        ("io.k8s.api.core.v1.ServiceSpec", "ports", 1, &[][..], Some("port")),
    ] {
        let row = schema.type_def(schema.type_named(type_name).unwrap());
        let field = row.field(field).unwrap();
        assert_eq!(field.protobuf, number, "{type_name}.{}", field.json_name);
        assert_eq!(field.protobuf_outer, outer, "{type_name}.{}", field.json_name);
        assert_eq!(field.patch_merge_key.as_deref(), merge_key, "{type_name}.{}", field.json_name);
    }
}

/// One line for each resource of a discovery document.
fn lines_of_discovery(group: &str, version: &str, document: &Value) -> BTreeSet<String> {
    let words = |value: &Value| {
        value
            .as_array()
            .map(|list| list.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(","))
    };
    let mut lines = BTreeSet::new();
    for row in document["resources"].as_array().unwrap() {
        let text = |name: &str, absent: &str| row[name].as_str().unwrap_or(absent).to_owned();
        lines.insert(format!(
            "{group}/{version} {} {}/{}/{} namespaced={} verbs={} short={} categories={} singular={}",
            text("name", ""),
            text("group", group),
            text("version", version),
            text("kind", ""),
            row["namespaced"],
            words(&row["verbs"]).unwrap_or_default(),
            words(&row["shortNames"]).unwrap_or_default(),
            words(&row["categories"]).unwrap_or_default(),
            text("singularName", ""),
        ));
    }
    lines
}

fn lines_of_table(schema: &Schema, group: &str, version: &str) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    let rows = schema.resources().iter().filter(|row| row.served || row.on_request);
    for row in rows.filter(|row| row.group == group && row.version == version) {
        let line = |name: &str, kind: &GroupVersionKind, verbs: &[String], rest: [&str; 3]| {
            format!(
                "{group}/{version} {name} {}/{}/{} namespaced={} verbs={} short={} categories={} \
                 singular={}",
                kind.group,
                kind.version,
                kind.kind,
                row.namespaced,
                verbs.join(","),
                rest[0],
                rest[1],
                rest[2],
            )
        };
        let rest = [&row.short_names.join(",")[..], &row.categories.join(","), &row.singular];
        lines.insert(line(&row.plural, &row.gvk(), &row.verbs, rest));
        for sub in &row.subresources {
            let name = format!("{}/{}", row.plural, sub.name);
            lines.insert(line(&name, &sub.kind, &sub.verbs, ["", "", ""]));
        }
    }
    lines
}

#[test]
fn resources_are_those_of_kubernetes_discovery() {
    // The recordings are of 1.36.
    let schema = &Schema::described(&Gates::of(Release::new(36)));
    let rows = schema.resources().iter().filter(|row| row.served || row.on_request);
    let versions: BTreeSet<_> = rows.map(|row| (row.group.clone(), row.version.clone())).collect();
    assert_eq!(versions.len(), 36);
    for (group, version) in versions {
        let file = match group.as_str() {
            "" => format!("discovery/api__{version}.json"),
            _ => format!("discovery/apis__{group}__{version}.json"),
        };
        let Some(text) = mainstay_test_support::recordings::shared(&format!("kubernetes/{file}"))
        else {
            return;
        };
        let document: Value = serde_json::from_str(&text).unwrap();
        let expected = lines_of_discovery(&group, &version, &document);
        assert_eq!(lines_of_table(schema, &group, &version), expected, "{group}/{version}");
    }
}
