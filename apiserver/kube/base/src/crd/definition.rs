//! The kind of CRDs, and the resources that an established CRD adds to the catalog.

use mainstay_json::{Value, json};
use mainstay_machinery::clock::Now;
use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::{GroupVersionKind, Resource, Subresource};
use mainstay_resources::Features;
use mainstay_resources::kind::{Create, Delete, Generation, Kind, Status, Storage, Update};
use std::sync::Arc;

use super::columns::Column;
use super::conversion::Conversion;
use super::json_path::JsonPath;
use super::schema::{Compiled, CustomSchema, Shared};
use super::{CLEANUP_FINALIZER, CustomType, Row, ScalePaths, defaults, flag, str_field, types};

/// In the order of upstream's discovery documents.
const VERBS: [&str; 8] =
    ["delete", "deletecollection", "get", "list", "patch", "create", "update", "watch"];

pub static KIND: Kind = Kind {
    // The cleanup finalizer has no slash.
    metadata_rules: MetadataRules::Plain,
    generation: Generation::OF_SPEC,
    defaults: complete,
    warnings: |new, old, features| {
        [super::formats::warnings(new, old), super::sets::warnings(new, old, features)].concat()
    },
    create: Create {
        prepare: prepare_create,
        validate: |object, features| super::rules::definition(object, features),
        ..Create::DEFAULT
    },
    update: Update {
        prepare: prepare_update,
        validate: |new, old, features| super::rules::change(new, old, features),
        needs_version: true,
        ..Update::DEFAULT
    },
    status: Status { validate: |new, _, _| super::rules::status(new), ..Status::DEFAULT },
    delete: Delete { mark: Some(|old, _, now| marked_for_deletion(old, now)), ..Delete::DEFAULT },
    storage: Storage {
        upgrade: Some(super::v1beta1::upgrade),
        upstream_json: Some(super::v1beta1::downgrade),
        ..Storage::DEFAULT
    },
    table: mainstay_resources::kinds::apiextensions::TABLE,
    compiles: true,
    ..Kind::new(super::GROUP, "customresourcedefinitions")
};

fn prepare_create(definition: &mut Object, _: &Features) {
    let stored: Vec<&str> = storage_version(definition).into_iter().collect();
    let status = json!({"storedVersions": stored});
    definition.insert("status", status);
}

fn prepare_update(definition: &mut Object, _: &Object, _: &Features) {
    let Some(version) = storage_version(definition).map(str::to_owned) else { return };
    let status = object::map_mut(definition, "status");
    let mut stored = object::list(status, "storedVersions").to_vec();
    if !stored.iter().any(|own| own == version.as_str()) {
        stored.push(version.into());
        status.insert("storedVersions", stored.into());
    }
}

/// Sets the defaults of a CRD.
fn complete(definition: &mut Object, _: &Features) {
    let spec = object::map_mut(definition, "spec");
    let names = object::map_mut(spec, "names");
    let kind = object::text(names, "kind").to_owned();
    if !kind.is_empty() {
        object::default_text(names, "singular", &kind.to_lowercase());
        object::default_text(names, "listKind", &format!("{kind}List"));
    }
    object::default(spec, "conversion", json!({"strategy": "None"}));
    let conversion = object::map_mut(spec, "conversion");
    if let Some(Value::Object(webhook)) = conversion.get_mut("webhook")
        && let Some(Value::Object(client)) = webhook.get_mut("clientConfig")
        && let Some(Value::Object(service)) = client.get_mut("service")
    {
        object::default(service, "port", 443);
    }
}

fn storage_version(definition: &Object) -> Option<&str> {
    let versions = object::list_at(definition, &["spec", "versions"]);
    versions
        .iter()
        .find(|version| flag(version, "storage"))
        .map(|version| str_field(version, "name"))
}

/// Whether a condition of a definition is true.
pub fn is_true(definition: &Object, condition: &str) -> bool {
    let conditions = object::list_at(definition, &["status", "conditions"]);
    conditions.iter().any(|one| one["type"] == condition && one["status"] == "True")
}

/// Marks a CRD as terminating. A finalizer holds it until its objects are deleted.
pub(crate) fn marked_for_deletion(definition: &Object, now: Now) -> Object {
    let mut marked = definition.clone();
    let mut finalizers = object::finalizers(definition);
    if !finalizers.iter().any(|own| own == CLEANUP_FINALIZER) {
        finalizers.push(CLEANUP_FINALIZER.to_owned());
    }
    let metadata = object::metadata_mut(&mut marked);
    metadata.insert("deletionTimestamp", now.seconds().into());
    metadata.insert("finalizers", json!(finalizers));
    let status = object::map_mut(&mut marked, "status");
    let mut conditions = object::list(status, "conditions").to_vec();
    conditions.retain(|condition| condition["type"] != "Terminating");
    conditions.push(json!({
        "type": "Terminating", "status": "True", "lastTransitionTime": now.seconds(),
        "reason": "InstanceDeletionPending",
        "message": "CustomResourceDefinition marked for deletion; CustomResource deletion will occur as soon as possible",
    }));
    status.insert("conditions", conditions.into());
    marked
}

/// The condition of a CRD whose objects include some of an earlier CRD of its name.
pub const INHERITED: &str = "InheritedObjects";

/// The served versions of an established CRD, the preferred one first.
pub fn rows(definition: &Object) -> Vec<Row> {
    rows_where(definition, "served")
}

/// The storage version of an established CRD, even if it is not served.
pub fn storage_row(definition: &Object) -> Option<Row> {
    rows_where(definition, "storage").pop()
}

fn rows_where(definition: &Object, version_flag: &str) -> Vec<Row> {
    if !is_true(definition, "Established") {
        return Vec::new();
    }
    let shared = Arc::new(shared(definition));
    let conversion = Conversion::read(definition);
    let versions = object::list_at(definition, &["spec", "versions"]).iter().enumerate();
    let mut rows: Vec<Row> = versions
        .filter(|(_, version)| flag(version, version_flag))
        .map(|(index, version)| {
            row(definition, version, CustomSchema::of_version(&shared, index), conversion.clone())
        })
        .collect();
    rows.sort_by(|left, right| by_preference(&left.resource.version, &right.resource.version));
    rows
}

fn shared(definition: &Object) -> Shared {
    let group = object::text_at(definition, &["spec", "group"]);
    let accepted = |name| object::text_at(definition, &["status", "acceptedNames", name]);
    let compiled = |version: &Value| {
        let api_version = format!("{group}/{}", str_field(version, "name"));
        let name = format!("{api_version}.{}", accepted("kind"));
        (api_version, Compiled::new(&version["schema"]["openAPIV3Schema"], name))
    };
    let preserves = object::at(definition, &["spec", "preserveUnknownFields"]);
    let generation = object::integer_at(definition, &["metadata", "generation"]);
    Shared {
        versions: object::list_at(definition, &["spec", "versions"]).iter().map(compiled).collect(),
        list_kind: accepted("listKind").to_owned(),
        preserves_unknown_fields: preserves == Some(&Value::Bool(true)),
        inherits_objects: is_true(definition, INHERITED),
        revision: (object::uid(definition).to_owned(), generation),
    }
}

fn row(
    definition: &Object,
    version: &Value,
    schema: CustomSchema,
    conversion: Option<Conversion>,
) -> Row {
    let group = object::text_at(definition, &["spec", "group"]).to_owned();
    let names = object::at(definition, &["status", "acceptedNames"]).unwrap_or(&Value::Null);
    let name = str_field(version, "name").to_owned();
    let kind = str_field(names, "kind").to_owned();
    let plural = str_field(names, "plural").to_owned();

    // Validation allows no more, but another server may have stored the definition.
    let most_names = crate::limits::CRD_VERSION_NAMES
        / object::list_at(definition, &["spec", "versions"]).len().max(1);
    let texts = |field: &str| -> Vec<String> {
        let list = names.get(field).and_then(Value::as_array).into_iter().flatten();
        list.filter_map(Value::as_str).take(most_names).map(str::to_owned).collect()
    };
    let kind_of = |version: &str| GroupVersionKind {
        group: group.clone(),
        version: version.to_owned(),
        kind: kind.clone(),
    };
    let resource = Resource {
        singular: str_field(names, "singular").to_owned(),
        namespaced: object::text_at(definition, &["spec", "scope"]) == "Namespaced",
        short_names: texts("shortNames"),
        categories: texts("categories"),
        verbs: VERBS.map(str::to_owned).to_vec(),
        subresources: subresources(version, &kind_of(&name)),
        storage_prefix: format!("{group}/{plural}"),
        type_id: types::ROOT,
        stored_as: kind_of(storage_version(definition).unwrap_or(&name)),
        stored: true,
        served: true,
        on_request: false,
        field_selectors: selectable(version),
        group,
        version: name,
        plural,
        kind,
    };
    let custom = custom_type(definition, version, &resource, schema, conversion);
    Row { resource, custom }
}

fn custom_type(
    definition: &Object,
    version: &Value,
    resource: &Resource,
    schema: CustomSchema,
    conversion: Option<Conversion>,
) -> CustomType {
    let columns = version.get("additionalPrinterColumns").and_then(Value::as_array);
    let columns = match columns.map(Vec::as_slice) {
        None | Some([]) => vec![Column::age()],
        Some(columns) => columns.iter().map(Column::read).collect(),
    };
    CustomType {
        kind: resource.kind.clone(),
        columns,
        deprecation: deprecation(definition, version, resource),
        scale: scale_paths(version).map(Arc::new),
        has_status: version["subresources"].get("status").is_some(),
        is_terminating: object::is_being_deleted(definition),
        has_defaults: defaults::has_any(&version["schema"]["openAPIV3Schema"]),
        conversion,
        schema,
    }
}

fn subresources(version: &Value, kind: &GroupVersionKind) -> Vec<Subresource> {
    let verbs = ["get", "patch", "update"].map(str::to_owned).to_vec();
    let scale = GroupVersionKind {
        group: "autoscaling".to_owned(),
        version: "v1".to_owned(),
        kind: "Scale".to_owned(),
    };
    [("status", kind.clone()), ("scale", scale)]
        .into_iter()
        .filter(|(name, _)| version["subresources"].get(*name).is_some_and(|one| !one.is_null()))
        .map(|(name, kind)| Subresource { name: name.to_owned(), kind, verbs: verbs.clone() })
        .collect()
}

fn selectable(version: &Value) -> Vec<String> {
    let fields = version.get("selectableFields").and_then(Value::as_array);
    let paths = fields.into_iter().flatten().map(|field| str_field(field, "jsonPath"));
    paths.map(|path| path.trim_start_matches('.').to_owned()).collect()
}

fn scale_paths(version: &Value) -> Option<ScalePaths> {
    let scale = version["subresources"].get("scale")?;
    Some(ScalePaths {
        replicas: JsonPath::parse(str_field(scale, "specReplicasPath"))?,
        status_replicas: JsonPath::parse(str_field(scale, "statusReplicasPath"))?,
        selector: JsonPath::parse(str_field(scale, "labelSelectorPath")),
    })
}

/// The warning for a deprecated version: the CRD's own text, or one that names a newer version that
/// is not deprecated.
fn deprecation(definition: &Object, version: &Value, resource: &Resource) -> Option<String> {
    if !flag(version, "deprecated") {
        return None;
    }
    if let Some(text) = version.get("deprecationWarning").and_then(Value::as_str) {
        return Some(text.to_owned());
    }
    let Resource { group, kind, version: own, .. } = resource;
    let versions = object::list_at(definition, &["spec", "versions"]);
    let mut better: Vec<&str> = versions
        .iter()
        .filter(|version| flag(version, "served") && !flag(version, "deprecated"))
        .map(|version| str_field(version, "name"))
        .filter(|name| by_preference(name, own).is_lt())
        .collect();
    better.sort_by(|left, right| by_preference(left, right));
    let text = format!("{group}/{own} {kind} is deprecated");
    Some(match better.first() {
        Some(name) => format!("{text}; use {group}/{name} {kind}"),
        None => text,
    })
}

/// Orders versions by Kubernetes priority: `v2`, `v1`, `v1beta2`, `v1alpha1`, then other names
/// alphabetically.
pub fn by_preference(left: &str, right: &str) -> std::cmp::Ordering {
    match (rank(left), rank(right)) {
        (Some(left), Some(right)) => right.cmp(&left),
        (Some(_), None) => std::cmp::Ordering::Less,
        (None, Some(_)) => std::cmp::Ordering::Greater,
        (None, None) => left.cmp(right),
    }
}

/// Stability, major and minor number of a version.
fn rank(version: &str) -> Option<(u8, u64, u64)> {
    let digits = version.strip_prefix('v')?;
    let end = digits.find(|c: char| !c.is_ascii_digit()).unwrap_or(digits.len());
    let major = digits[..end].parse().ok()?;
    match &digits[end..] {
        "" => Some((2, major, 0)),
        rest => {
            let (stability, minor) = match rest.strip_prefix("beta") {
                Some(minor) => (1, minor),
                None => (0, rest.strip_prefix("alpha")?),
            };
            Some((stability, major, minor.parse().ok()?))
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn versions_are_ordered_by_stability() {
        let mut versions = ["foo", "v1alpha1", "v1", "v10beta3", "v2", "v1beta2", "v11alpha2"];
        versions.sort_by(|left, right| by_preference(left, right));
        assert_eq!(versions, ["v2", "v1", "v10beta3", "v1beta2", "v11alpha2", "v1alpha1", "foo"]);
    }

    #[test]
    fn an_established_definition_has_rows() {
        let mut definition = into_object(json!({
            "spec": {"group": "example.com", "scope": "Namespaced", "versions": [
                {"name": "v1beta1", "served": true, "storage": false, "deprecated": true},
                {"name": "v1", "served": true, "storage": true, "subresources": {"status": {}},
                    "selectableFields": [{"jsonPath": ".spec.color"}]},
                {"name": "v2", "served": false, "storage": false},
            ]},
            "status": {"acceptedNames": {"plural": "things", "kind": "Thing"}},
        }));
        assert!(rows(&definition).is_empty());
        let condition = json!([{"type": "Established", "status": "True"}]);
        object::map_mut(&mut definition, "status").insert("conditions", condition);
        let rows = rows(&definition);
        let versions: Vec<&str> = rows.iter().map(|row| row.resource.version.as_str()).collect();
        assert_eq!(versions, ["v1", "v1beta1"]);
        assert!(rows[0].custom.has_status);
        assert_eq!(rows[0].resource.field_selectors, ["spec.color"]);
        assert_eq!(rows[1].resource.stored_as.version, "v1");
        let warning = "example.com/v1beta1 Thing is deprecated; use example.com/v1 Thing";
        assert_eq!(rows[1].custom.deprecation.as_deref(), Some(warning));
    }
}
