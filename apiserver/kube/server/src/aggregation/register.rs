//! Auto-registers `APIService` objects for local APIs. A missing one is created. Its spec is corrected
//! once at start for a built-in group version, and continuously for custom resources.

use std::collections::{BTreeMap, BTreeSet};

use mainstay_json::json;
use mainstay_kube_base::catalog::Catalog;
use mainstay_kube_base::remotes::priorities;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_runtime::memory;

use crate::limits::BUDGET_BYTES_PER_API_SERVICE;

const LABEL: &str = "kube-aggregator.kubernetes.io/automanaged";
/// The label's values: reconciled only at start, or always.
const AT_START: &str = "onstart";
const ALWAYS: &str = "true";

/// A change to make to an object.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Step {
    Create(Object),
    Update(Object),
    Delete(Object),
}

/// The controller's state since this member became the leader.
#[derive(Debug, Default)]
pub(super) struct Registered {
    /// The objects that existed at the start.
    at_start: Option<BTreeSet<String>>,
    /// The objects that were reconciled at least once.
    settled: BTreeSet<String>,
}

/// The desired objects, by name. Versions of custom resources that are too many for the budget get none, and are
/// served all the same.
pub(super) fn desired(catalog: &Catalog) -> BTreeMap<String, Object> {
    let most = memory::budget_bytes().unwrap_or(u64::MAX) / BUDGET_BYTES_PER_API_SERVICE;
    let mut desired = BTreeMap::new();
    for entry in catalog.all() {
        let row = &entry.resource;
        let is_custom = entry.custom.is_some();
        if is_custom && desired.len() as u64 >= most {
            continue;
        }
        let priorities = if is_custom {
            Some(priorities::custom())
        } else {
            priorities::builtin(&row.group, &row.version)
        };
        let Some((group, version)) = priorities else { continue };
        let name = format!("{}.{}", row.version, row.group);
        desired.entry(name.clone()).or_insert_with(|| {
            let managed = if is_custom { ALWAYS } else { AT_START };
            let mut spec = json!({
                "version": row.version, "groupPriorityMinimum": group, "versionPriority": version,
            });
            if !row.group.is_empty() {
                spec["group"] = row.group.as_str().into();
            }
            into_object(json!({
                "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService",
                "metadata": {"name": name, "labels": {LABEL: managed}},
                "spec": spec,
            }))
        });
    }
    desired
}

fn managed(service: &Object) -> &str {
    object::labels(service).and_then(|labels| labels.get(LABEL)?.as_str()).unwrap_or("")
}

impl Registered {
    /// The changes that bring `found` to the desired state.
    pub(super) fn steps(
        &mut self,
        desired: &BTreeMap<String, Object>,
        found: &[Object],
    ) -> Vec<Step> {
        let names = || found.iter().map(|one| object::name(one).to_owned()).collect();
        let at_start = self.at_start.get_or_insert_with(names);
        let by_name: BTreeMap<&str, &Object> =
            found.iter().map(|one| (object::name(one), one)).collect();
        let mut steps = Vec::new();
        for (name, object) in desired {
            let is_done = managed(object) == AT_START && self.settled.contains(name);
            self.settled.insert(name.clone());
            match by_name.get(name.as_str()) {
                None => steps.push(Step::Create(object.clone())),
                Some(_) if is_done => {}
                // A user has replaced it with an aggregated server.
                Some(found) if managed(found).is_empty() => {}
                Some(found) if managed(found) == AT_START && !at_start.contains(name) => {}
                Some(found) if found.get("spec") == object.get("spec") => {}
                Some(found) => {
                    let mut changed = (*found).clone();
                    changed.insert("spec", object["spec"].clone());
                    steps.push(Step::Update(changed));
                }
            }
        }
        for object in found {
            let name = object::name(object);
            let is_old = match managed(object) {
                ALWAYS => true,
                AT_START => at_start.contains(name) && !self.settled.contains(name),
                _ => false,
            };
            if is_old && !desired.contains_key(name) {
                steps.push(Step::Delete(object.clone()));
            }
        }
        steps
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn service(name: &str, managed: &str, priority: i64) -> Object {
        let mut object = into_object(json!({
            "metadata": {"name": name}, "spec": {"groupPriorityMinimum": priority},
        }));
        if !managed.is_empty() {
            object["metadata"]["labels"] = json!({ LABEL: managed });
        }
        object
    }

    fn names(steps: &[Step]) -> Vec<String> {
        let name = |step: &Step| match step {
            Step::Create(one) => format!("+{}", object::name(one)),
            Step::Update(one) => format!("={}", object::name(one)),
            Step::Delete(one) => format!("-{}", object::name(one)),
        };
        steps.iter().map(name).collect()
    }

    #[test]
    fn missing_objects_are_created_and_replaced_ones_left_alone() {
        let all = [("v1.apps", AT_START), ("v1.a", ALWAYS), ("v2.apps", AT_START)];
        let desired: BTreeMap<String, Object> =
            all.map(|(name, managed)| (name.to_owned(), service(name, managed, 1))).into();
        let mut registered = Registered::default();
        let found = [
            service("v1.apps", AT_START, 2),
            service("v1.old", AT_START, 1),
            service("v1.gone", ALWAYS, 1),
            service("v1.other", "", 1),
        ];
        let steps = registered.steps(&desired, &found);
        assert_eq!(names(&steps), ["+v1.a", "=v1.apps", "+v2.apps", "-v1.old", "-v1.gone"]);
        assert_eq!(names(&registered.steps(&desired, &[])), ["+v1.a", "+v1.apps", "+v2.apps"]);
        let replaced =
            [service("v1.a", "", 7), service("v1.apps", "", 7), service("v2.apps", AT_START, 7)];
        assert!(registered.steps(&desired, &replaced).is_empty(), "another server has its place");
    }

    #[test]
    fn there_is_one_for_each_group_and_version() {
        let catalog = Catalog::new(mainstay_machinery::schema::Schema::builtin());
        let desired = desired(&catalog);
        let core = &desired["v1."];
        assert_eq!(
            core["spec"],
            json!({
                "version": "v1", "groupPriorityMinimum": 18000, "versionPriority": 1,
            })
        );
        assert!(desired.contains_key("v1.apps") && desired.contains_key("v2.autoscaling"));
        assert!(!desired.contains_key("v1.apiregistration.k8s.io"), "nobody may take its place");
    }
}
