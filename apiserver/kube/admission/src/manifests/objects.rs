//! Decodes and validates manifests as the API would, and checks that they need nothing from it.

use std::collections::BTreeMap;
use std::rc::Rc;

use mainstay_json::Value;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::config_file::manifests;
use mainstay_kube_base::metadata::new_object::validate_new;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::schema::spelling;
use mainstay_resources::kinds::admissionregistration::STATIC_SUFFIX;

use super::files::Files;
use crate::extension::GROUP;

/// By name.
pub(super) type Objects = BTreeMap<String, Object>;

/// The objects of each of the kinds. Any other kind is an error.
pub(super) fn read<const N: usize>(
    files: &Files,
    kinds: [&Rc<Entry>; N],
) -> Result<[Objects; N], String> {
    let mut found = kinds.map(|_| Objects::new());
    files.each_document(|text| {
        for document in manifests::objects(text)? {
            let kind = document["kind"].as_str().unwrap_or("");
            let index = kinds.iter().position(|entry| entry.resource.kind == kind);
            let index = index.filter(|_| document["apiVersion"] == *format!("{GROUP}/v1"));
            let index = index.ok_or_else(|| {
                let expected = kinds.map(|entry| &*entry.resource.kind).join(" or ");
                format!(
                    "this directory takes only the kind {expected}, with the apiVersion {GROUP}/v1"
                )
            })?;
            let object = validated(kinds[index], &document)?;
            if let Some(other) = found[index].insert(object::name(&object).to_owned(), object) {
                return Err(format!("there is another {kind} named {:?}", object::name(&other)));
            }
        }
        Ok(())
    })?;
    Ok(found)
}

fn validated(entry: &Entry, document: &Value) -> Result<Object, String> {
    let decoded = entry.decode_tree(document)?;
    let object = entry.completed(into_object(decoded.value));
    let mut problems = decoded.strict_errors;
    let errors = validate_new(&object, entry)
        .into_iter()
        .chain((entry.kind.validate)(&object, &entry.features));
    problems.extend(errors.map(|error| format!("{}: {}", error.field, error.message())));
    if !object::name(&object).ends_with(STATIC_SUFFIX) {
        problems.push(format!("metadata.name must end with {STATIC_SUFFIX}"));
    }
    problems.extend(misspelt_resources(document));
    for field in ["paramKind", "paramRef"] {
        if document["spec"][field].is_object() {
            problems.push(format!("spec.{field} cannot be used in a file"));
        }
    }
    if object::list(&object, "webhooks")
        .iter()
        .any(|one| one["clientConfig"]["service"].is_object())
    {
        problems.push("clientConfig.service cannot be used in a file: give a url".to_owned());
    }
    if problems.is_empty() {
        Ok(object)
    } else {
        Err(format!("{} {:?}: {}", entry.resource.kind, object::name(&object), problems.join("; ")))
    }
}

/// What is misspelt in the rules of a webhook configuration, a policy or a binding.
fn misspelt_resources(document: &Value) -> Vec<String> {
    fn list(value: &Value) -> impl Iterator<Item = &Value> {
        value.as_array().into_iter().flatten()
    }
    let matchers = ["matchConstraints", "matchResources"].map(|field| &document["spec"][field]);
    let lists =
        matchers.into_iter().flat_map(|it| [&it["resourceRules"], &it["excludeResourceRules"]]);
    let lists = lists.chain(list(&document["webhooks"]).map(|webhook| &webhook["rules"]));
    let mut problems = Vec::new();
    for rule in lists.flat_map(list) {
        let groups: Vec<&str> = list(&rule["apiGroups"]).filter_map(Value::as_str).collect();
        let mut names = list(&rule["resources"]).filter_map(Value::as_str);
        problems
            .extend(names.find_map(|name| spelling::check_with_subresource(&groups, name).err()));
    }
    problems
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn the_rules_of_each_kind_are_checked() {
        for (name, problems) in [("deployments/scale", 0), ("deployment", 1)] {
            let rules = json!([{"apiGroups": ["", "apps"], "resources": ["pods", name]}]);
            for document in [
                json!({"webhooks": [{"rules": rules.clone()}]}),
                json!({"spec": {"matchConstraints": {"resourceRules": rules.clone()}}}),
                json!({"spec": {"matchResources": {"excludeResourceRules": rules}}}),
            ] {
                assert_eq!(misspelt_resources(&document).len(), problems, "{document}");
            }
        }
    }
}
