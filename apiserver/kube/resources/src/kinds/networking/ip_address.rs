//! IPAddresses.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::kind::{Kind, Update};
use crate::table::{Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, common};

pub(crate) static KIND: Kind = Kind {
    name_rule: address_name,
    validate: |object, _| validate(object),
    update: Update { validate: |new, old, _| validate_update(new, old), ..Update::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("networking.k8s.io", "ipaddresses")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("ParentRef", Cell::Computed(address_parent)).like("io.k8s.api.networking.v1.IPAddressSpec", "parentRef"),
    Column::string("", Cell::Age),
];

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let parent = FieldRef::of(object, "spec").child("parentRef");
    if !parent.is_set() {
        errors.push(parent.required(""));
        return errors;
    }
    common::named_if_set(&parent.child("group"), names::dns_subdomain, &mut errors);
    common::required_name(&parent.child("resource"), names::path_segment, &mut errors);
    common::required_name(&parent.child("name"), names::path_segment, &mut errors);
    common::named_if_set(&parent.child("namespace"), names::path_segment, &mut errors);
    errors
}

/// The name of an IPAddress is the address in canonical form.
pub(crate) fn address_name(name: &str) -> Vec<String> {
    let value = name.into();
    let mut errors = Errors::new();
    addresses::strict_address(&FieldRef::at("", &value), &mut errors);
    let formatted = format!("Invalid value: {}: ", mainstay_machinery::status::quoted(name));
    errors.iter().map(|error| error.message().replacen(&formatted, "", 1)).collect()
}

/// The parent of an IPAddress is immutable.
fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec").child("parentRef"));
    common::immutable_formatted("?networking.ParentReference", &now, &before, &mut errors);
    errors
}

/// The `resource.group/namespace/name` of an IPAddress's parent.
pub(super) fn address_parent(object: &Object) -> Value {
    let parent = object::at(object, &["spec", "parentRef"]).and_then(Value::as_object);
    let Some(parent) = parent else { return "<none>".into() };
    let part = |name: &str| object::text(parent, name);
    let mut texts = part("resource").to_lowercase();
    for (separator, name) in [('.', "group"), ('/', "namespace")] {
        if !part(name).is_empty() {
            texts.push(separator);
            texts.push_str(&part(name).to_lowercase());
        }
    }
    format!("{texts}/{}", part("name")).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_parent_is_quoted_with_its_internal_names() {
        let address = |name: &str| {
            mainstay_machinery::object::into_object(
                mainstay_json::json!({"spec": {"parentRef": {"resource": "pods", "name": name}}}),
            )
        };
        assert_eq!(
            validate_update(&address("a"), &address("b"))[0].message(),
            r#"Invalid value: {"Group":"","Resource":"pods","Namespace":"","Name":"a"}: field is immutable"#
        );
    }
}
