//! Validation of CRDs.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};
use mainstay_resources::Features;
use mainstay_resources::kinds::admissionregistration::webhooks;
use mainstay_resources::validation::common;
use mainstay_resources::validation::field_ref::{Errors, FieldRef};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use std::collections::{BTreeSet, HashSet};

use super::v1beta1::SHARED_FIELDS;
use super::waivers::{Requirement, Waivers};
use super::{
    approval, defaults, embedded, flag, is_same_everywhere, schema_rules, str_field, walk,
};
use crate::limits::CRD_VERSION_NAMES;

const SCOPES: [&str; 2] = ["Cluster", "Namespaced"];
const SELECTABLE_FIELDS: usize = 8;

/// Validates a new CRD.
pub fn definition(definition: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(definition, "spec");
    let name = object::name(definition);
    let expected =
        format!("{}.{}", spec.descend(&["names", "plural"]).text(), spec.child("group").text());
    if !name.is_empty() && name != expected {
        let detail = "must be spec.names.plural+\".\"+spec.group";
        errors.push(FieldError::invalid("metadata.name", name, detail));
    }
    errors.extend(spec_errors(&spec, &mut Waivers::default(), features));
    errors.extend(outside_spec(definition, None));
    errors
}

/// Validates an update.
pub fn change(new: &Object, old: &Object, features: &Features) -> Errors {
    let spec = FieldRef::of(new, "spec");
    let old_spec = FieldRef::of(old, "spec");
    let mut errors = changed_spec_errors(&spec, &old_spec, features);
    let fixed = [&["scope"][..], &["names", "kind"], &["group"], &["names", "plural"]];
    let is_established = super::definition::is_true(old, "Established");
    for path in &fixed[if is_established { 0 } else { 2 }..] {
        common::immutable(&spec.descend(path), &old_spec.descend(path), &mut errors);
    }
    // Before that, an injector may still be about to fill in the bundle.
    if is_established && bad_ca_bundle(&old_spec).is_none() {
        errors.extend(bad_ca_bundle(&spec));
    }
    errors.extend(outside_spec(new, Some(old)));
    errors
}

/// A stored CRD may predate a rule. So an update is exempt from the requirements that it breaks,
/// and may keep its other errors.
fn changed_spec_errors(
    spec: &FieldRef<'_>,
    old_spec: &FieldRef<'_>,
    features: &Features,
) -> Errors {
    if spec.value() == old_spec.value()
        || spec_errors(spec, &mut Waivers::default(), features).is_empty()
    {
        return Errors::new();
    }
    let mut strict = Waivers::default();
    spec_errors(old_spec, &mut strict, features);
    let mut waived = strict.into_broken();
    let preserves = |spec: &FieldRef<'_>| spec.child("preserveUnknownFields").is_true();
    waived.retain(|requirement| match requirement {
        Requirement::Schemas => preserves(spec),
        Requirement::Structural => preserves(spec) && !schemas(spec).any(needs_structure),
        _ => true,
    });
    let stored_versions = walk::list(old_spec.value(), "versions");
    let mut errors = spec_errors(spec, &mut Waivers::new(&waived, stored_versions), features);
    // Pruning by a schema that is missing or not structural would remove data.
    let starts_pruning = preserves(old_spec) && !preserves(spec);
    if !errors.is_empty() && !starts_pruning && !adds_unchecked_rules(spec, old_spec) {
        let existing = spec_errors(old_spec, &mut Waivers::new(&waived, &[]), features);
        let existing: HashSet<_> = existing.iter().map(FieldError::identity).collect();
        errors.retain(|error| !existing.contains(&error.identity()));
    }
    errors
}

fn schemas<'a>(spec: &FieldRef<'a>) -> impl Iterator<Item = &'a Value> + use<'a> {
    let versions = walk::list(spec.value(), "versions").iter();
    versions.map(|version| &version["schema"]["openAPIV3Schema"])
}

/// Whether a schema has defaults or extensions, which are defined for structural schemas only.
fn needs_structure(schema: &Value) -> bool {
    let is_extended = |node: &Value| {
        let mut keywords = node.as_object().into_iter().flatten();
        keywords.any(|(keyword, _)| keyword.starts_with("x-kubernetes-"))
    };
    defaults::has_any(schema) || walk::any_node(schema, &is_extended)
}

/// Whether a changed schema has rules and is not structural, so that they cannot be compiled.
fn adds_unchecked_rules(spec: &FieldRef<'_>, old_spec: &FieldRef<'_>) -> bool {
    schemas(spec).any(|schema| {
        super::cel::has_rules(schema)
            && !schemas(old_spec).any(|stored| stored == schema)
            && !schema_rules::is_structural(schema)
    })
}

pub(super) fn bad_ca_bundle(spec: &FieldRef<'_>) -> Option<FieldError> {
    let bundle = spec.descend(&["conversion", "webhook", "clientConfig", "caBundle"]);
    let pem = STANDARD.decode(bundle.text()).ok().filter(|pem| !pem.is_empty())?;
    let has_certificate = CertificateDer::pem_slice_iter(&pem)
        .flatten()
        .any(|der| x509_parser::parse_x509_certificate(&der).is_ok());
    let bundle = bundle.with_path("spec.conversion.webhookClientConfig.caBundle");
    (!has_certificate).then(|| {
        bundle.invalid_text("unable to load root certificates: unable to parse bytes as PEM block")
    })
}

/// Validates an update of the status.
pub(super) fn status(definition: &Object) -> Errors {
    let mut errors = Errors::new();
    name_syntax(&FieldRef::of(definition, "status").child("acceptedNames"), &mut errors);
    errors
}

fn outside_spec(definition: &Object, old: Option<&Object>) -> Errors {
    let mut errors = status(definition);
    stored_versions(definition, &mut errors);
    errors.extend(approval::validate(definition, old));
    let preserves = |definition| FieldRef::of(definition, "spec").child("preserveUnknownFields");
    if preserves(definition).is_true() && !old.is_some_and(|old| preserves(old).is_true()) {
        let detail = "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead";
        errors.push(preserves(definition).invalid(detail));
    }
    errors
}

fn spec_errors(spec: &FieldRef<'_>, waivers: &mut Waivers<'_>, features: &Features) -> Errors {
    let mut errors = Errors::new();
    group(&spec.child("group"), &mut errors);
    common::one_of(&spec.child("scope"), &SCOPES, &mut errors);
    versions(spec, waivers, &mut errors, features);
    for name in ["plural", "singular", "kind", "listKind"] {
        common::required(&spec.descend(&["names", name]), &mut errors);
    }
    name_syntax(&spec.child("names"), &mut errors);
    common_parts(spec, waivers, &mut errors, features);
    let strategy = spec.descend(&["conversion", "strategy"]);
    if spec.child("preserveUnknownFields").is_true() && strategy.text() != "None" {
        errors.push(strategy.invalid_text("must be None if spec.preserveUnknownFields is true"));
    }
    conversion(&spec.child("conversion"), waivers, &mut errors);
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

fn versions(
    spec: &FieldRef<'_>,
    waivers: &mut Waivers<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let list = spec.child("versions");
    let versions = list.items();
    for version in &versions {
        let schema = version.descend(&["schema", "openAPIV3Schema"]);
        if !schema.is_set() {
            waivers.check(Requirement::Schemas, errors, |errors| errors.push(schema.required("")));
        }
    }
    let preserves = spec.child("preserveUnknownFields");
    let has_defaults =
        |one: &FieldRef<'_>| defaults::has_any(&one.value()["schema"]["openAPIV3Schema"]);
    if preserves.is_true() && versions.iter().any(has_defaults) {
        errors.push(preserves.invalid("must be false in order to use defaults in the schema"));
    }
    let differing: Vec<&str> = SHARED_FIELDS
        .iter()
        .map(|(field, _)| *field)
        .filter(|field| !is_same_everywhere(list.value(), field))
        .collect();
    for version in &versions {
        dns_label(&version.child("name"), errors);
        deprecation(version, errors);
        for field in &differing {
            part(
                version,
                field,
                &format!("{}.{field}", version.path()),
                has_status(version),
                waivers,
                errors,
                features,
            );
        }
    }
    selectable_beside_schema(&list, errors);
    let stored = versions.iter().filter(|version| flag(version.value(), "storage")).count();
    let count = versions.iter().map(|version| version.child("name").text());
    let unique: BTreeSet<&str> = count.collect();
    if unique.len() < versions.len() {
        errors.push(invalid_versions(&list, "must contain unique version names"));
    }
    if stored != 1 {
        errors.push(invalid_versions(
            &list,
            "must have exactly one version marked as storage version",
        ));
    }
    let names = spec.child("names");
    let count =
        |field: &str| names.value().get(field).and_then(Value::as_array).map_or(0, Vec::len);
    if versions.len() * (count("shortNames") + count("categories")) > CRD_VERSION_NAMES {
        errors.push(FieldError::forbidden(
            "spec.names",
            format!("the versions times the short names and categories must not exceed {CRD_VERSION_NAMES}"),
        ));
    }
    let first = versions.first().map(|first| first.child("name").with_path("spec.version"));
    if let Some(name) = first.filter(|name| !name.is_empty()) {
        dns_label(&name, errors);
    }
}

fn dns_label(name: &FieldRef<'_>, errors: &mut Errors) {
    let problems = names::dns_1035_label(name.text());
    if !problems.is_empty() {
        errors.push(name.invalid_text(problems.join(",")));
    }
}

/// Upstream moves a field that all versions share out of them, and accepts selectable fields only beside their
/// schema. So either both are shared, or neither.
fn selectable_beside_schema(list: &FieldRef<'_>, errors: &mut Errors) {
    let shares_schema = is_same_everywhere(list.value(), "schema");
    if shares_schema == is_same_everywhere(list.value(), "selectableFields") {
        return;
    }
    for version in list.items() {
        let fields = version.child("selectableFields");
        if fields.is_empty() {
            continue;
        }
        if !shares_schema {
            let detail = "may only be set when validations.schema is included";
            errors.push(FieldError::invalid("spec.selectableFields", "", detail));
            return;
        }
        let detail = "may only be set when `version.schema.openAPIV3Schema` is not included";
        errors.push(FieldError::invalid(fields.path(), "", detail));
    }
}

/// Validates the fields that all versions share.
fn common_parts(
    spec: &FieldRef<'_>,
    waivers: &mut Waivers<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let list = spec.child("versions");
    let Some(first) = list.items().into_iter().next() else { return };
    for (field, common) in
        SHARED_FIELDS.iter().filter(|(field, _)| is_same_everywhere(list.value(), field))
    {
        part(
            &first,
            field,
            &format!("spec.{common}"),
            list.items().iter().any(has_status),
            waivers,
            errors,
            features,
        );
    }
}

fn has_status(version: &FieldRef<'_>) -> bool {
    version.descend(&["subresources", "status"]).is_set()
}

fn part(
    version: &FieldRef<'_>,
    field: &str,
    path: &str,
    has_status: bool,
    waivers: &mut Waivers<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    match field {
        "schema" => {
            let schema = version.descend(&["schema", "openAPIV3Schema"]);
            if schema.is_set() {
                let is_unchanged = waivers.is_unchanged(version.value());
                schema_rules::schema(
                    &schema.with_path(format!("{path}.openAPIV3Schema")),
                    schema_rules::Version { has_status, is_unchanged },
                    waivers,
                    errors,
                    features,
                );
            }
        }
        "subresources" => subresources(version, path, errors),
        "additionalPrinterColumns" => columns(version, path, errors),
        _ => selectable_fields(version, path, errors),
    }
}

/// An error that shows the versions with Go's field names, as upstream does.
fn invalid_versions(list: &FieldRef<'_>, detail: &str) -> FieldError {
    let fields = SHARED_FIELDS.iter().map(|(name, _)| *name).chain(["deprecationWarning"]);
    let lifted = Vec::from_iter(fields.filter(|name| is_same_everywhere(list.value(), name)));
    let versions: Vec<String> = list
        .items()
        .iter()
        .map(|version| {
            let value = version.value();
            let field_json = |name: &str| {
                let is_lifted = lifted.contains(&name);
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
    const FORMATS: [&str; 8] =
        ["byte", "date", "date-time", "double", "float", "int32", "int64", "password"];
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
    let schema = version.descend(&["schema", "openAPIV3Schema"]);
    let fields = version.child("selectableFields").with_path(path);
    if !fields.is_empty() && !schema.is_set() {
        let detail = match path {
            "spec.selectableFields" => "may only be set when validations.schema is included",
            _ => "may only be set when `version.schema.openAPIV3Schema` is not included",
        };
        return errors.push(fields.invalid_as("", detail));
    }
    let mut unique = HashSet::new();
    for field in fields.items() {
        let json_path = field.child("jsonPath");
        let text = json_path.text();
        if text.is_empty() {
            errors.push(json_path.required(""));
            continue;
        }
        let selected = match selected_schema(schema.value(), text) {
            Ok(selected) => selected,
            Err(problem) => {
                errors.push(json_path.invalid_text(format!("is an invalid path: {problem}")));
                continue;
            }
        };
        if text.split('.').nth(1) == Some("metadata") {
            errors.push(json_path.invalid_text("must not point to fields in metadata"));
        }
        if !matches!(str_field(selected, "type"), "string" | "boolean" | "integer") {
            errors.push(json_path.invalid_text("must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed."));
        }
        if !unique.insert(text) {
            errors.push(json_path.duplicate());
        }
    }
    if unique.len() > SELECTABLE_FIELDS {
        errors.push(FieldError::too_many(path, unique.len(), SELECTABLE_FIELDS));
    }
}

/// The schema of the field at a path such as `.spec.color`.
fn selected_schema<'a>(mut schema: &'a Value, mut path: &str) -> Result<&'a Value, String> {
    let token_end = |text: &str| text.find(['.', '[', ']']).unwrap_or(text.len()).max(1);
    while !path.is_empty() {
        let rest = match path.split_at(token_end(path)) {
            (".", "") => return Err("unexpected end of JSON path".to_owned()),
            (".", rest) => rest,
            ("[", _) => return Err("array notation is not allowed".to_owned()),
            (other, _) => return Err(format!("expected [ or . but got: {other}")),
        };
        let (name, rest) = rest.split_at(token_end(rest));
        schema = walk::field_schema(schema, name).ok_or("does not refer to a valid field")?;
        path = rest;
    }
    Ok(schema)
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

/// Validates those of a CRD's names that are set.
fn name_syntax(all: &FieldRef<'_>, errors: &mut Errors) {
    let set = |names: [&str; 2]| {
        names.map(|name| all.child(name)).into_iter().filter(|one| !one.is_empty())
    };
    set(["plural", "singular"]).for_each(|name| dns_label(&name, errors));
    for kind in set(["kind", "listKind"]) {
        errors
            .extend(embedded::kind_problem(kind.text()).map(|problem| kind.invalid_text(problem)));
    }
    all.child("shortNames").items().iter().for_each(|name| dns_label(name, errors));
    let kind = all.child("kind");
    let list = all.child("listKind");
    if !kind.is_empty() && kind.text() == list.text() {
        errors.push(list.invalid_text("kind and listKind may not be the same"));
    }
    all.child("categories").items().iter().for_each(|name| dns_label(name, errors));
}

fn conversion(conversion: &FieldRef<'_>, waivers: &mut Waivers<'_>, errors: &mut Errors) {
    common::one_of(&conversion.child("strategy"), &["None", "Webhook"], errors);
    let webhook = conversion.child("webhook");
    let client = webhook.child("clientConfig").with_path("spec.conversion.webhookClientConfig");
    let versions = webhook
        .child("conversionReviewVersions")
        .with_path("spec.conversion.conversionReviewVersions");
    if conversion.child("strategy").text() != "Webhook" {
        const DETAIL: &str = "should not be set when strategy is not set to Webhook";
        errors.extend(client.is_set().then(|| client.forbidden(DETAIL)));
        errors.extend((!versions.is_empty()).then(|| versions.forbidden(DETAIL)));
        return;
    }
    if client.is_set() {
        webhooks::client_config(&client, errors)
    } else {
        errors.push(client.required("required when strategy is set to Webhook"))
    }
    let mut unique = HashSet::new();
    for version in versions.items() {
        let problems = if unique.insert(version.text()) {
            names::dns_1035_label(version.text())
        } else {
            vec!["duplicate version".to_owned()]
        };
        errors.extend(problems.iter().map(|problem| version.invalid_text(problem)));
    }
    if unique.is_empty() {
        errors.push(versions.required(""));
    } else if !unique.contains("v1") && !unique.contains("v1beta1") {
        let error = versions.invalid("must include at least one of v1, v1beta1");
        waivers.check(Requirement::ReviewVersions, errors, |errors| errors.push(error));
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
    let mut unclaimed: HashSet<&str> = stored.texts().into_iter().collect();
    for version in versions {
        let name = str_field(version, "name");
        if !unclaimed.remove(name) && flag(version, "storage") {
            errors.push(stored.invalid(format!("must have the storage version {name}")));
        }
    }
    for version in stored.items().iter().filter(|version| unclaimed.contains(version.text())) {
        let name = version.text();
        errors.push(version.invalid_text(format!(
            "missing from spec.versions; {name} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in {name} and removes {name} from status.storedVersions"
        )));
    }
}

#[cfg(test)]
mod tests;
