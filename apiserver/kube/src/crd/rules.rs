//! Validation of CRDs.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};
use mainstay_resources::validation::common;
use mainstay_resources::validation::field_ref::{Errors, FieldRef};

use super::{flag, is_same_everywhere, schema_rules, str_field};

const SCOPES: [&str; 2] = ["Cluster", "Namespaced"];
const SELECTABLE_FIELDS: usize = 8;

/// Validates a CRD on create and update.
pub fn definition(definition: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(definition, "spec");
    let name = object::name(definition);
    let expected =
        format!("{}.{}", spec.descend(&["names", "plural"]).text(), spec.child("group").text());
    if !name.is_empty() && name != expected {
        let detail = "must be spec.names.plural+\".\"+spec.group";
        errors.push(FieldError::invalid("metadata.name", name, detail));
    }
    group(&spec.child("group"), &mut errors);
    common::one_of(&spec.child("scope"), &SCOPES, &mut errors);
    versions(&spec, &mut errors);
    kind_names(&spec.child("names"), &mut errors);
    common_parts(&spec, &mut errors);
    conversion(&spec.child("conversion"), &mut errors);
    stored_versions(definition, &mut errors);
    if spec.child("preserveUnknownFields").is_true() {
        let detail = "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead";
        errors.push(spec.child("preserveUnknownFields").invalid(detail));
    }
    errors
}

/// Checks the immutable fields of a CRD.
pub fn change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let (now, before) = (FieldRef::of(new, "spec"), FieldRef::of(old, "spec"));
    for path in [&["group"][..], &["names", "plural"]] {
        common::immutable(&now.descend(path), &before.descend(path), &mut errors);
    }
    if super::definition::is_true(old, "Established") {
        for path in [&["scope"][..], &["names", "kind"]] {
            common::immutable(&now.descend(path), &before.descend(path), &mut errors);
        }
    }
    errors
}

fn group(group: &FieldRef<'_>, errors: &mut Errors) {
    if group.is_empty() {
        errors.push(group.required(""));
        return;
    }
    let detail = names::dns_subdomain(group.text());
    if !detail.is_empty() {
        errors.push(group.invalid_text(detail.join(",")));
    } else if !group.text().contains('.') {
        errors.push(group.invalid_text("should be a domain with at least one dot"));
    }
}

/// Per-version fields, and the top-level names under which their errors are reported when all
/// versions agree.
const PARTS: [(&str, &str); 4] = [
    ("schema", "validation"),
    ("subresources", "subresources"),
    ("additionalPrinterColumns", "additionalPrinterColumns"),
    ("selectableFields", "selectableFields"),
];

fn versions(spec: &FieldRef<'_>, errors: &mut Errors) {
    let list = spec.child("versions");
    let versions = list.items();
    for version in &versions {
        let schema = version.descend(&["schema", "openAPIV3Schema"]);
        if !schema.is_set() {
            errors.push(schema.required(""));
        }
    }
    for version in &versions {
        version_name(&version.child("name"), errors);
        deprecation(version, errors);
        for (field, _) in PARTS.iter().filter(|(field, _)| !is_same_everywhere(list.value(), field))
        {
            part(version, field, &format!("{}.{field}", version.path()), errors);
        }
    }
    let stored = versions.iter().filter(|version| flag(version.value(), "storage")).count();
    let count = versions.iter().map(|version| version.child("name").text());
    let unique: std::collections::BTreeSet<&str> = count.collect();
    if unique.len() < versions.len() {
        errors.push(invalid_versions(&list, "must contain unique version names"));
    }
    if stored != 1 {
        errors.push(invalid_versions(
            &list,
            "must have exactly one version marked as storage version",
        ));
    }
    let first = versions.first().map(|first| first.child("name").with_path("spec.version"));
    if let Some(name) = first.filter(|name| !name.is_empty()) {
        version_name(&name, errors);
    }
}

fn version_name(name: &FieldRef<'_>, errors: &mut Errors) {
    errors
        .extend(names::dns_1035_label(name.text()).iter().map(|detail| name.invalid_text(detail)));
}

/// Validates the fields that all versions share.
fn common_parts(spec: &FieldRef<'_>, errors: &mut Errors) {
    let list = spec.child("versions");
    let Some(first) = list.items().into_iter().next() else { return };
    for (field, common) in PARTS.iter().filter(|(field, _)| is_same_everywhere(list.value(), field))
    {
        part(&first, field, &format!("spec.{common}"), errors);
    }
}

fn part(version: &FieldRef<'_>, field: &str, path: &str, errors: &mut Errors) {
    match field {
        "schema" => {
            let schema = version.descend(&["schema", "openAPIV3Schema"]);
            if schema.is_set() {
                schema_rules::schema(&schema.with_path(format!("{path}.openAPIV3Schema")), errors);
            }
        }
        "subresources" => subresources(version, path, errors),
        "additionalPrinterColumns" => columns(version, path, errors),
        _ => selectable_fields(version, path, errors),
    }
}

/// An error that shows the versions with Go's field names, as upstream does.
fn invalid_versions(list: &FieldRef<'_>, detail: &str) -> FieldError {
    let versions: Vec<String> = list
        .items()
        .iter()
        .map(|version| {
            let value = version.value();
            let field_json = |name: &str| {
                let is_lifted = is_same_everywhere(list.value(), name);
                value.get(name).filter(|_| !is_lifted).map_or("null".to_owned(), Value::to_string)
            };
            format!(
                "{{\"Name\":{},\"Served\":{},\"Storage\":{},\"Deprecated\":{},\"DeprecationWarning\":{},\"Schema\":{},\"Subresources\":{},\"AdditionalPrinterColumns\":{},\"SelectableFields\":{}}}",
                Value::from(str_field(value, "name")),
                flag(value, "served"),
                flag(value, "storage"),
                flag(value, "deprecated"),
                field_json("deprecationWarning"),
                field_json("schema"),
                field_json("subresources"),
                field_json("additionalPrinterColumns"),
                field_json("selectableFields"),
            )
        })
        .collect();
    FieldError::invalid_raw(list.path(), &format!("[{}]", versions.join(",")), detail)
}

fn columns(version: &FieldRef<'_>, path: &str, errors: &mut Errors) {
    const TYPES: [&str; 5] = ["boolean", "date", "integer", "number", "string"];
    const FORMATS: [&str; 9] =
        ["binary", "byte", "date", "date-time", "double", "float", "int32", "int64", "password"];
    for column in version.child("additionalPrinterColumns").with_path(path).items() {
        common::required(&column.child("name"), errors);
        match column.child("type") {
            kind if kind.is_empty() => {
                let supported = TYPES.join(",");
                errors.push(kind.required(&format!("must be one of {supported}")));
            }
            kind if !TYPES.contains(&kind.text()) => {
                errors.push(kind.invalid_text(format!("must be one of {}", TYPES.join(","))));
            }
            _ => {}
        }
        let format = column.child("format");
        if !format.is_empty() && !FORMATS.contains(&format.text()) {
            errors.push(format.invalid_text(format!("must be one of {}", FORMATS.join(","))));
        }
        let json_path = column.child("jsonPath").with_path(format!("{}.JSONPath", column.path()));
        if json_path.is_empty() {
            errors.push(json_path.required(""));
        } else {
            starts_with_dot(&json_path, errors);
        }
    }
}

/// Validates `deprecationWarning`.
fn deprecation(version: &FieldRef<'_>, errors: &mut Errors) {
    let warning = version.child("deprecationWarning");
    if !warning.is_set() {
        return;
    }
    if !version.child("deprecated").is_true() {
        errors.push(warning.invalid_text("can only be set for deprecated versions"));
        return;
    }
    if warning.text().len() > 256 {
        errors.push(warning.invalid_text("must be <= 256 characters long"));
    }
    if warning.text().is_empty() {
        errors.push(warning.invalid_text("must not be an empty string"));
    }
    if let Some((index, _)) = warning.text().char_indices().find(|(_, one)| one.is_control()) {
        errors.push(warning.invalid_text(format!(
            "must only contain printable UTF-8 characters; non-printable character found at index {index}"
        )));
    }
}

fn selectable_fields(version: &FieldRef<'_>, path: &str, errors: &mut Errors) {
    let fields = version.child("selectableFields").with_path(path);
    if fields.len() > SELECTABLE_FIELDS {
        errors.push(FieldError::too_many(path, fields.len(), SELECTABLE_FIELDS));
    }
    let schema = version.descend(&["schema", "openAPIV3Schema"]);
    let mut seen = Vec::new();
    for field in fields.items() {
        let json_path = field.child("jsonPath");
        let text = json_path.text();
        if text.is_empty() {
            errors.push(json_path.required(""));
            continue;
        }
        if seen.contains(&text) {
            errors.push(FieldError::duplicate(json_path.path(), text));
        }
        seen.push(text);
        match schema_rules::selected(schema.value(), text) {
            Ok(()) => {}
            Err(detail) => errors.push(json_path.invalid_text(detail)),
        }
    }
}

fn subresources(version: &FieldRef<'_>, path: &str, errors: &mut Errors) {
    let scale = version.descend(&["subresources", "scale"]).with_path(format!("{path}.scale"));
    if !scale.is_set() {
        return;
    }
    for (name, root) in [("specReplicasPath", ".spec"), ("statusReplicasPath", ".status")] {
        let field = scale.child(name);
        let is_below = field.text().strip_prefix(root).is_some_and(|rest| rest.starts_with('.'));
        if field.is_empty() {
            errors.push(field.required(""));
        } else if starts_with_dot(&field, errors) && !is_below {
            errors.push(field.invalid_text(format!("should be a json path under {root}")));
        }
    }
    let selector = scale.child("labelSelectorPath");
    let text = selector.text();
    if !text.is_empty()
        && starts_with_dot(&selector, errors)
        && !text.starts_with(".spec.")
        && !text.starts_with(".status.")
    {
        errors.push(selector.invalid_text("should be a json path under either .spec or .status"));
    }
}

fn starts_with_dot(path: &FieldRef<'_>, errors: &mut Errors) -> bool {
    let does = path.text().starts_with('.');
    if !does {
        errors.push(path.invalid_text("must be a simple json path starting with ."));
    }
    does
}

fn kind_names(kinds: &FieldRef<'_>, errors: &mut Errors) {
    let required = |name: &str, errors: &mut Errors| common::required(&kinds.child(name), errors);
    required("plural", errors);
    required("singular", errors);
    required("kind", errors);
    required("listKind", errors);
    for name in ["plural", "singular"] {
        let field = kinds.child(name);
        if !field.is_empty() {
            let detail = names::dns_1035_label(field.text());
            if !detail.is_empty() {
                errors.push(field.invalid_text(detail.join(",")));
            }
        }
    }
    for name in ["kind", "listKind"] {
        let field = kinds.child(name);
        if !field.is_empty() {
            let detail = names::dns_1035_label(&field.text().to_lowercase());
            if !detail.is_empty() {
                let detail = format!(
                    "may have mixed case, but should otherwise match: {}",
                    detail.join(",")
                );
                errors.push(field.invalid_text(detail));
            }
        }
    }
    for short in kinds.child("shortNames").items() {
        let detail = names::dns_1035_label(short.text());
        if !detail.is_empty() {
            errors.push(short.invalid_text(detail.join(",")));
        }
    }
    let (kind, list) = (kinds.child("kind"), kinds.child("listKind"));
    if !kind.is_empty() && kind.text() == list.text() {
        errors.push(list.invalid_text("kind and listKind may not be the same"));
    }
    for category in kinds.child("categories").items() {
        let detail = names::dns_1035_label(category.text());
        if !detail.is_empty() {
            errors.push(category.invalid_text(detail.join(",")));
        }
    }
}

fn conversion(conversion: &FieldRef<'_>, errors: &mut Errors) {
    common::one_of(&conversion.child("strategy"), &["None", "Webhook"], errors);
    let webhook = conversion.child("webhook");
    if conversion.child("strategy").text() == "Webhook" {
        let client = webhook.child("clientConfig").with_path("spec.conversion.webhookClientConfig");
        if !client.is_set() {
            errors.push(client.required("required when strategy is set to Webhook"));
        }
        let versions = webhook.child("conversionReviewVersions");
        if versions.is_empty() {
            errors
                .push(versions.with_path("spec.conversion.conversionReviewVersions").required(""));
        }
    } else if webhook.is_set() {
        let client = webhook.with_path("spec.conversion.webhookClientConfig");
        errors.push(client.forbidden("should not be set when strategy is not set to Webhook"));
    }
}

fn stored_versions(definition: &Object, errors: &mut Errors) {
    let stored = FieldRef::of(definition, "status").child("storedVersions");
    let versions = object::list_at(definition, &["spec", "versions"]);
    if stored.is_empty() {
        errors.push(FieldError::invalid_raw(
            "status.storedVersions",
            "null",
            "must have at least one stored version",
        ));
        return;
    }
    let storage = versions.iter().find(|version| flag(version, "storage"));
    let storage = storage.map_or("", |version| str_field(version, "name"));
    let known = |name: &str| versions.iter().any(|version| str_field(version, "name") == name);
    for version in stored.items() {
        if !known(version.text()) {
            errors.push(version.invalid_text("must appear in spec.versions"));
        }
    }
    if !storage.is_empty() && !stored.texts().contains(&storage) {
        let detail = format!("must have the storage version {storage}");
        errors.push(stored.invalid(detail));
    }
}
