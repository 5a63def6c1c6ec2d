//! Merges the labels named by `matchLabelKeys` and `mismatchLabelKeys` into the selectors of a new
//! pod.

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

/// Adds the values of the pod's labels to its affinities and spread constraints.
pub(super) fn merge_into_selectors(pod: &mut Object) {
    let Some(labels) = object::labels(pod).cloned() else { return };
    let spec = object::map_mut(pod, "spec");
    if let Some(Value::Object(affinity)) = spec.get_mut("affinity") {
        for kind in ["podAffinity", "podAntiAffinity"] {
            let Some(Value::Object(terms)) = affinity.get_mut(kind) else { continue };
            each(terms, REQUIRED, |term| add(term, &labels));
            each(terms, PREFERRED, |weighted| {
                if let Some(Value::Object(term)) = weighted.get_mut("podAffinityTerm") {
                    add(term, &labels);
                }
            });
        }
    }
    each(spec, "topologySpreadConstraints", |constraint| add(constraint, &labels));
}

fn each(object: &mut Object, field: &str, mut change: impl FnMut(&mut Object)) {
    if let Some(Value::Array(elements)) = object.get_mut(field) {
        elements.iter_mut().filter_map(Value::as_object_mut).for_each(&mut change);
    }
}

fn add(term: &mut Object, labels: &Object) {
    let mut added = Vec::new();
    for (field, operator) in [("matchLabelKeys", "In"), ("mismatchLabelKeys", "NotIn")] {
        for key in object::list(term, field).iter().filter_map(Value::as_str) {
            if let Some(value) = labels.get(key) {
                added.push(json!({"key": key, "operator": operator, "values": [value]}));
            }
        }
    }
    if let Some(Value::Object(selector)) = term.get_mut("labelSelector")
        && !added.is_empty()
    {
        let mut all = object::list(selector, "matchExpressions").to_vec();
        all.append(&mut added);
        selector.insert("matchExpressions", all.into());
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn own_labels_join_the_selectors() {
        let term = json!({"matchLabelKeys": ["a", "z"], "labelSelector": {}});
        let mut pod = into_object(json!({
            "metadata": {"labels": {"a": "1"}},
            "spec": {
                "affinity": {"podAffinity": {REQUIRED: [term]}},
                "topologySpreadConstraints": [{"matchLabelKeys": ["a"]}],
            },
        }));
        merge_into_selectors(&mut pod);
        let selector = &pod["spec"]["affinity"]["podAffinity"][REQUIRED][0]["labelSelector"];
        let expected = json!([{"key": "a", "operator": "In", "values": ["1"]}]);
        assert_eq!(selector["matchExpressions"], expected);
        let constraint = &pod["spec"]["topologySpreadConstraints"][0];
        assert!(constraint.get("labelSelector").is_none(), "without a selector, nothing is added");
    }
}
