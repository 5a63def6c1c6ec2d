//! FlowSchemas.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{FieldError, quoted};
use mainstay_machinery::{names, object};

use super::{mandatory, validate_status};
use crate::kind::{Generation, Kind, Protected, Status};
use crate::table::cells::condition;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults: |schema, _| {
        let spec = object::map_mut(schema, "spec");
        if object::integer_at(spec, &["matchingPrecedence"]) == 0 {
            spec.insert("matchingPrecedence", 1000.into());
        }
    },
    validate: |object, _| validate(object),
    status: Status {
        validate: |new, _, _| validate_status(new),
        protected: Protected::Everything,
        ..Status::DEFAULT
    },
    table: Table { sort: Some(sort_flow_schemas), ..Table::of(COLUMNS) },
    ..Kind::new("flowcontrol.apiserver.k8s.io", "flowschemas")
};

const VERBS: [&str; 9] =
    ["create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update", "watch"];
const MAX_PRECEDENCE: i64 = 10_000;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("PriorityLevel", Cell::Text(&["spec", "priorityLevelConfiguration", "name"], "")).like("io.k8s.api.flowcontrol.v1.PriorityLevelConfigurationReference", "name"),
    Column::string("MatchingPrecedence", Cell::Number(&["spec", "matchingPrecedence"])).like("io.k8s.api.flowcontrol.v1.FlowSchemaSpec", "matchingPrecedence"),
    Column::string("DistinguisherMethod", Cell::Text(&["spec", "distinguisherMethod", "type"], "<none>")).like("io.k8s.api.flowcontrol.v1.FlowSchemaSpec", "distinguisherMethod"),
    AGE,
    Column::string("MissingPL", Cell::Computed(flow_schema_dangling)).about("references a broken or non-existent PriorityLevelConfiguration"),
];

pub(crate) fn validate(schema: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(schema, "spec");
    let precedence = spec.child("matchingPrecedence");
    let number = precedence.number_or_zero();
    if number <= 0 {
        errors.push(precedence.invalid_number("must be a positive value"));
    }
    if number > MAX_PRECEDENCE {
        errors.push(precedence.invalid(format!("must not be greater than {MAX_PRECEDENCE}")));
    }
    if number == 1 && object::name(schema) != "exempt" {
        let detail = "only the schema named 'exempt' may have matchingPrecedence 1";
        errors.push(precedence.invalid(detail));
    }
    let method = spec.descend(&["distinguisherMethod", "type"]);
    let methods = ["ByNamespace", "ByUser"];
    if spec.child("distinguisherMethod").is_set() && !methods.contains(&method.text()) {
        let formatted = format!("{{\"Type\":{}}}", quoted(method.text()));
        errors.push(FieldError::not_supported_raw(method.path(), &formatted, &methods));
    }
    let level = spec.descend(&["priorityLevelConfiguration", "name"]);
    if level.is_empty() {
        errors.push(level.required("must reference a priority level"))
    } else {
        common::named(&level, names::dns_subdomain, &mut errors)
    }
    for rule in spec.child("rules").items() {
        schema_rule(&rule, &mut errors);
    }
    mandatory::schema(schema, &mut errors);
    errors
}

fn schema_rule(rule: &FieldRef<'_>, errors: &mut Errors) {
    let subjects = rule.child("subjects");
    if subjects.is_empty() {
        errors.push(subjects.required("subjects must contain at least one value"));
    }
    for subject in subjects.items() {
        one_subject(&subject, errors);
    }
    let resources = rule.child("resourceRules");
    let paths = rule.child("nonResourceRules");
    if resources.is_empty() && paths.is_empty() {
        let detail = "at least one of resourceRules and nonResourceRules has to be non-empty";
        errors.push(rule.required(detail));
    }
    for rule in resources.items() {
        resource_rule(&rule, errors);
    }
    for rule in paths.items() {
        path_rule(&rule, errors);
    }
}

fn one_subject(subject: &FieldRef<'_>, errors: &mut Errors) {
    const FIELDS: [(&str, &str); 3] =
        [("ServiceAccount", "serviceAccount"), ("User", "user"), ("Group", "group")];
    let kind = subject.child("kind");
    let Some((_, own)) = FIELDS.iter().find(|(name, _)| *name == kind.text()) else {
        errors.push(kind.unsupported(&["Group", "ServiceAccount", "User"]));
        return;
    };
    let field_ref = subject.child(own);
    if !field_ref.is_set() {
        let detail = format!("{own} is required when subject kind is '{}'", kind.text());
        errors.push(field_ref.required(&detail));
    } else {
        let name = field_ref.child("name");
        common::required(&name, errors);
        if *own == "serviceAccount" {
            if !name.is_empty() && name.text() != "*" {
                common::named(&name, names::dns_subdomain, errors);
            }
            let namespace = field_ref.child("namespace");
            if namespace.is_empty() {
                errors.push(namespace.required("must specify namespace for service account"));
            } else {
                common::named(&namespace, names::dns_label, errors)
            }
        }
    }
    for (name, field) in FIELDS.iter().filter(|(_, field)| field != own) {
        if subject.child(field).is_set() {
            let detail = format!("{field} is forbidden when subject kind is not '{name}'");
            errors.push(subject.child(field).forbidden(detail));
        }
    }
}

/// Requires a non-empty list in which `*` is the only item if present. Returns whether there is no
/// `*`.
fn some_or_all(field: &FieldRef<'_>, missing: &str, what: &str, errors: &mut Errors) -> bool {
    let texts = field.texts();
    if texts.is_empty() {
        errors.push(field.required(missing));
    } else if texts.contains(&"*") && texts.len() > 1 {
        errors.push(field.invalid(format!("if '*' is present, must not specify other {what}")));
    }
    !texts.contains(&"*")
}

fn verbs(rule: &FieldRef<'_>, errors: &mut Errors) {
    let field = rule.child("verbs");
    let missing = "verbs must contain at least one value";
    let named = some_or_all(&field, missing, "verbs", errors);
    if named && field.texts().iter().any(|verb| !VERBS.contains(verb)) {
        errors.push(FieldError::not_supported(field.path(), field.value().clone(), &VERBS));
    }
}

fn resource_rule(rule: &FieldRef<'_>, errors: &mut Errors) {
    verbs(rule, errors);
    let detail = "resource rules must supply at least one api group";
    some_or_all(&rule.child("apiGroups"), detail, "api groups", errors);
    let detail = "resource rules must supply at least one resource";
    some_or_all(&rule.child("resources"), detail, "resources", errors);
    let namespaces = rule.child("namespaces");
    if namespaces.is_empty() && rule.child("clusterScope").is_true() {
        return;
    }
    let detail = "resource rules that are not cluster scoped must supply at least one namespace";
    if some_or_all(&namespaces, detail, "namespaces", errors) {
        for namespace in namespaces.items() {
            let detail = names::dns_label(namespace.text());
            let intro = "each member of this list must be '*' or a DNS-1123 label; ";
            errors
                .extend(detail.iter().map(|detail| namespace.invalid(format!("{intro}{detail}"))));
        }
    }
}

fn path_rule(rule: &FieldRef<'_>, errors: &mut Errors) {
    verbs(rule, errors);
    let paths = rule.child("nonResourceURLs");
    let detail = "nonResourceURLs must contain at least one value";
    if !some_or_all(&paths, detail, "non-resource URLs", errors) {
        return;
    }
    for path in paths.items() {
        let text = path.text();
        let stars = text.matches('*').count();
        let detail = match text {
            "/" => continue,
            "" => "must not be empty",
            _ if !text.starts_with('/') => "must start with slash",
            _ if text.contains(' ') => "must not contain white-space",
            _ if text.contains("//") => "must not contain double slash",
            _ if stars > 1 || (stars == 1 && !text.ends_with("/*")) => {
                "wildcard can only do suffix matching"
            }
            _ => continue,
        };
        errors.push(path.invalid(detail));
    }
}

fn flow_schema_dangling(object: &Object) -> Value {
    condition(object, "Dangling").map_or("?", |dangling| object::text(dangling, "status")).into()
}

/// Sorts FlowSchemas in matching order.
fn sort_flow_schemas(objects: &mut [Object]) {
    objects.sort_by_cached_key(|object| {
        let precedence = object::integer_at(object, &["spec", "matchingPrecedence"]);
        (precedence, object::name(object).to_owned())
    });
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn flow_schemas_by_precedence() {
        let schema = |name: &str, precedence: i64| {
            into_object(
                json!({"metadata": {"name": name}, "spec": {"matchingPrecedence": precedence}}),
            )
        };
        let mut objects = [schema("c", 2), schema("b", 1), schema("a", 2)];
        sort_flow_schemas(&mut objects);
        assert_eq!(
            objects.each_ref().map(|object| object::name(object).to_owned()),
            ["b", "a", "c"]
        );
    }
}
