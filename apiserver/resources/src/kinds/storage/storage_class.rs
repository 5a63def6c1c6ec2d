//! StorageClasses.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use super::{parameters, provisioner};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    provisioner(&FieldRef::of(object, "provisioner"), &mut errors);
    parameters(&FieldRef::of(object, "parameters"), &mut errors);
    let policy = FieldRef::of(object, "reclaimPolicy");
    if !policy.is_empty() {
        common::listed(&policy, &["Delete", "Retain"], &mut errors);
    }
    let mode = FieldRef::of(object, "volumeBindingMode");
    common::required_value(&mode, &mut errors);
    common::one_of_if_set(&mode, &["Immediate", "WaitForFirstConsumer"], &mut errors);
    topologies(&FieldRef::of(object, "allowedTopologies"), &mut errors);
    errors
}

fn topologies(list: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen = BTreeSet::from([BTreeMap::new()]);
    for term in list.items() {
        topology(&term, errors);
        let requirements = term.child("matchLabelExpressions");
        let own: BTreeMap<&str, BTreeSet<&str>> = requirements
            .items()
            .iter()
            .map(|one| (one.child("key").text(), one.child("values").texts().into_iter().collect()))
            .collect();
        // kube-apiserver reports an empty term as a duplicate, too.
        if !seen.insert(own) {
            errors.push(requirements.duplicate_of(""));
        }
    }
}

fn topology(term: &FieldRef<'_>, errors: &mut Errors) {
    let mut keys: HashSet<&str> = HashSet::new();
    for requirement in term.child("matchLabelExpressions").items() {
        let (values, key) = (requirement.child("values"), requirement.child("key"));
        common::required(&values, errors);
        common::distinct(&values, errors);
        common::named(&key, names::qualified_name, errors);
        if !keys.insert(key.text()) {
            errors.push(key.duplicate());
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;
    use crate::validation::testing::fields;

    #[test]
    fn classes_are_checked() {
        let empty_key =
            json!({"provisioner": "p", "volumeBindingMode": "Immediate", "parameters": {"": "x"}});
        assert_eq!(fields(validate, empty_key), ["parameters"]);
        assert_eq!(
            fields(validate, json!({"volumeBindingMode": "X"})),
            ["provisioner", "volumeBindingMode"]
        );
    }
}
