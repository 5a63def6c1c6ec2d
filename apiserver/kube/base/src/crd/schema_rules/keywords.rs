//! The rules for single schema nodes: unsupported keywords, and list and map types.

use std::collections::HashSet;

use mainstay_json::Value;

use super::{alternatives, property, require, subschema};
use crate::crd::waivers::{Requirement, Waivers};
use crate::crd::{cel, embedded, flag};
use mainstay_resources::validation::field_ref::{Errors, FieldRef};

const UNSUPPORTED: [&str; 6] =
    ["id", "additionalItems", "patternProperties", "definitions", "dependencies", "$ref"];
const TYPES: [&str; 6] = ["array", "boolean", "integer", "number", "object", "string"];

/// Checks all nodes of a root schema. Returns a keyword that keeps the schema from having a
/// structure at all, if there is one.
pub(super) fn check(
    root: &FieldRef<'_>,
    waivers: &mut Waivers<'_>,
    errors: &mut Errors,
) -> Option<&'static str> {
    let mut checker = Checker { waivers, errors, unsupported: None };
    checker.node(root, Scope { is_root: true, ..Scope::default() });
    checker.unsupported
}

/// What a node inherits from its ancestors.
#[derive(Clone, Copy, Default)]
struct Scope<'a> {
    is_root: bool,
    /// The node is or is inside `apiVersion`, `kind` or `metadata` of a resource.
    is_in_metadata: bool,
    /// Where the node is, in the words of the error, if it must not have a default.
    forbids_defaults: Option<&'a str>,
}

struct Checker<'a, 'stored> {
    waivers: &'a mut Waivers<'stored>,
    errors: &'a mut Errors,
    unsupported: Option<&'static str>,
}

impl Checker<'_, '_> {
    fn node(&mut self, schema: &FieldRef<'_>, scope: Scope<'_>) {
        self.supported(schema);
        position(schema, scope, self.errors);
        self.children(schema, scope);
        map_type(schema, self.errors);
        list_type(schema, self.waivers, self.errors);
        cel::checks::texts(schema, self.errors);
    }

    fn supported(&mut self, schema: &FieldRef<'_>) {
        let value = schema.value();
        if value["type"].as_str().is_some_and(|kind| !TYPES.contains(&kind)) {
            self.waivers.check(Requirement::KnownTypes, self.errors, |errors| {
                errors.push(schema.child("type").unsupported(&TYPES))
            });
        }
        for keyword in UNSUPPORTED.into_iter().filter(|keyword| value.get(*keyword).is_some()) {
            self.errors
                .push(schema.child(keyword).forbidden(format!("{keyword} is not supported")));
            self.unsupported = Some(keyword);
        }
        if value.get("$schema").is_some() {
            self.unsupported = Some("schema");
        }
        if value["type"] == "null" {
            let detail = "type cannot be set to null, use nullable as an alternative";
            self.errors.push(schema.child("type").forbidden(detail));
        }
        if value["items"].as_array().is_some_and(|items| !items.is_empty()) {
            let detail = "items must be a schema object and not an array";
            self.errors.push(schema.child("items").forbidden(detail));
            self.unsupported = Some("items");
        }
        if flag(value, "uniqueItems") {
            let detail =
                "uniqueItems cannot be set to true since the runtime complexity becomes quadratic";
            self.errors.push(schema.child("uniqueItems").forbidden(detail));
        }
        let preserve = "x-kubernetes-preserve-unknown-fields";
        if value[preserve] == false {
            self.errors.push(schema.child(preserve).invalid("must be true or undefined"));
            self.unsupported = Some(preserve);
        }
    }

    fn children(&mut self, schema: &FieldRef<'_>, scope: Scope<'_>) {
        let inner = Scope { is_root: false, ..scope };
        let additional = schema.child("additionalProperties");
        let properties = schema.child("properties");
        if additional.is_set() && !additional.is_true() && !properties.is_empty() {
            let detail = "additionalProperties and properties are mutual exclusive";
            self.errors.push(additional.forbidden(detail));
        }
        if additional.map().is_some() {
            let in_metadata = "inside additionalProperties applying to object metadata";
            let forbids_defaults = scope.is_in_metadata.then_some(in_metadata);
            self.node(&additional, Scope { forbids_defaults, ..inner });
        }
        let is_resource = scope.is_root || flag(schema.value(), embedded::KEYWORD);
        for (name, property) in properties.entries() {
            if is_resource && embedded::IMPLICIT_FIELDS.contains(&name) {
                let top_level = format!("in top-level {name}");
                let forbids_defaults =
                    scope.is_root.then_some(&*top_level).or(scope.forbids_defaults);
                self.node(&property, Scope { is_in_metadata: true, forbids_defaults, ..inner });
            } else {
                self.node(&property, inner);
            }
        }
        for nested in alternatives(schema).into_iter().chain(subschema(schema, "items")) {
            self.node(&nested, inner);
        }
    }
}

/// Checks the keywords that are not allowed inside metadata.
fn position(schema: &FieldRef<'_>, scope: Scope<'_>, errors: &mut Errors) {
    if let Some(location) = scope.forbids_defaults.filter(|_| !schema.value()["default"].is_null())
    {
        errors.push(schema.child("default").forbidden(format!("must not be set {location}")));
    }
    if scope.is_in_metadata && flag(schema.value(), embedded::KEYWORD) {
        errors.push(
            schema.child(embedded::KEYWORD).forbidden("must not be used inside of resource meta"),
        );
    }
}

fn map_type(schema: &FieldRef<'_>, errors: &mut Errors) {
    let Some(kind) = schema.value()["x-kubernetes-map-type"].as_str() else { return };
    require(
        &schema.child("type"),
        "object",
        "must be object if x-kubernetes-map-type is specified",
        errors,
    );
    if !["atomic", "granular"].contains(&kind) {
        errors.push(schema.child("x-kubernetes-map-type").unsupported(&["atomic", "granular"]));
    }
}

fn list_type(schema: &FieldRef<'_>, waivers: &mut Waivers<'_>, errors: &mut Errors) {
    let kind = schema.child("x-kubernetes-list-type");
    let keys = schema.child("x-kubernetes-list-map-keys");
    if kind.is_set() {
        require(
            &schema.child("type"),
            "array",
            "must be array if x-kubernetes-list-type is specified",
            errors,
        );
        if !["atomic", "set", "map"].contains(&kind.text()) {
            errors.push(kind.unsupported(&["atomic", "set", "map"]));
        }
    }
    if kind.text() == "set" && schema.value()["type"] == "array" {
        waivers.check(Requirement::AtomicSetItems, errors, |errors| {
            set_items(&schema.child("items"), errors)
        });
    }
    if !keys.is_empty() {
        require(&kind, "map", "must be map if x-kubernetes-list-map-keys is non-empty", errors);
    }
    if kind.text() == "map" {
        map_list_items(&schema.child("items"), &keys, errors);
    }
    waivers.check(Requirement::ListItemsHaveKeys, errors, |errors| {
        if matches!(kind.text(), "set" | "map") && flag(&schema.value()["items"], "nullable") {
            let detail =
                format!("cannot be nullable when x-kubernetes-list-type is {}", kind.text());
            errors.push(schema.descend(&["items", "nullable"]).forbidden(detail));
        }
        if kind.text() == "map" {
            key_presence(&schema.child("items"), &keys, errors);
        }
    });
}

/// The items of a set must be atomic. Lists are so by default, objects are not.
fn set_items(items: &FieldRef<'_>, errors: &mut Errors) {
    let detail = "must be atomic as item of a list with x-kubernetes-list-type=set";
    let list_type = items.child("x-kubernetes-list-type");
    let map_type = items.child("x-kubernetes-map-type");
    match items.child("type").text() {
        "array" if list_type.is_set() && list_type.text() != "atomic" => {
            errors.push(list_type.invalid(detail))
        }
        "object" if map_type.text() != "atomic" => {
            errors.push(map_type.invalid_as(Value::Null, detail))
        }
        _ => {}
    }
}

fn map_list_items(items: &FieldRef<'_>, keys: &FieldRef<'_>, errors: &mut Errors) {
    if keys.is_empty() {
        errors.push(keys.required("must not be empty if x-kubernetes-list-type is map"));
    }
    if !items.is_set() {
        return errors.push(items.required("must have a schema if x-kubernetes-list-type is map"));
    }
    if items.map().is_none() {
        return errors.push(
            items.invalid("must only have a single schema if x-kubernetes-list-type is map"),
        );
    }
    if items.value()["type"] != "object" {
        let detail = "must be object if parent array's x-kubernetes-list-type is map";
        return errors.push(items.child("type").invalid_text(detail));
    }
    // Each of these errors quotes all keys, so each is reported once.
    let mut seen = HashSet::new();
    let mut has_unknown = false;
    let mut has_duplicate = false;
    for name in keys.texts() {
        let key = property(items, name);
        if !key.is_set() && !std::mem::replace(&mut has_unknown, true) {
            errors.push(keys.invalid("entries must all be names of item properties"));
        } else if matches!(key.child("type").text(), "array" | "object") {
            let detail = "must be a scalar type if parent array's x-kubernetes-list-type is map";
            errors.push(key.child("type").invalid_as("object", detail));
        }
        if !seen.insert(name) && !std::mem::replace(&mut has_duplicate, true) {
            errors.push(keys.invalid("must not contain duplicate entries"));
        }
    }
}

/// Every item of a map list must have a value for each key.
fn key_presence(items: &FieldRef<'_>, keys: &FieldRef<'_>, errors: &mut Errors) {
    let required: HashSet<&str> = items.child("required").texts().into_iter().collect();
    for name in keys.texts() {
        let key = property(items, name);
        let because = "this property is in x-kubernetes-list-map-keys, so it";
        if key.is_set() && !required.contains(name) && !key.child("default").is_set() {
            let detail = format!("{because} must have a default or be a required property");
            errors.push(key.child("default").required(&detail));
        }
        if key.child("nullable").is_true() {
            errors.push(key.child("nullable").forbidden(format!("{because} cannot be nullable")));
        }
    }
}
