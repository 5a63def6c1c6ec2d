//! Warns of sets whose items are not scalars.

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};
use mainstay_resources::Features;
use mainstay_resources::changes::NON_SCALAR_SETS;

use super::walk;

/// One warning for each type of items that the old definition did not have in a set.
pub(super) fn warnings(
    definition: &Object,
    old: Option<&Object>,
    features: &Features,
) -> Vec<String> {
    let is_new = |kind: &&str| {
        features.includes(NON_SCALAR_SETS)
            && has_set_of(definition, kind)
            && !old.is_some_and(|old| has_set_of(old, kind))
    };
    let warning = |kind| {
        format!(
            "x-kubernetes-list-type: set for items of type {kind:?} is not supported by server-side \
             apply or CEL validation rules"
        )
    };
    ["array", "object"].into_iter().filter(is_new).map(warning).collect()
}

fn has_set_of(definition: &Object, kind: &str) -> bool {
    let is_it =
        |node: &Value| node["x-kubernetes-list-type"] == "set" && node["items"]["type"] == kind;
    let mut versions = object::list_at(definition, &["spec", "versions"]).iter();
    versions.any(|version| walk::any_node(&version["schema"]["openAPIV3Schema"], &is_it))
}
