//! The PodGroupProtection and PodGroupWorkloadExists plugins: a PodGroup is kept while it has pods,
//! and must refer to an existing Workload.

use mainstay_json::json;
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;

use super::attempt::WriteRequest;

const GROUP: &str = "scheduling.k8s.io";
/// kube-controller-manager removes this when the group has no pods.
const FINALIZER: &str = "scheduling.k8s.io/podgroup-protection";

pub(super) fn protect(attempt: WriteRequest<'_>, group: &mut Object) {
    let mut finalizers = object::finalizers(group);
    if attempt.is_resource(GROUP, "podgroups") && !finalizers.iter().any(|one| one == FINALIZER) {
        finalizers.push(FINALIZER.to_owned());
        object::metadata_mut(group).insert("finalizers", json!(finalizers));
    }
}

pub(super) async fn check_workload(
    attempt: WriteRequest<'_>,
    group: &Object,
) -> Result<(), ApiError> {
    let path = ["spec", "podGroupTemplateRef", "workload", "workloadName"];
    let name = object::text_at(group, &path);
    if name.is_empty() || !attempt.is_resource(GROUP, "podgroups") {
        return Ok(());
    }
    let Target { entry, namespace, .. } = attempt.target;
    let workloads = attempt.lister.catalog().entry(GROUP, &entry.resource.version, "workloads");
    let found = match workloads {
        Some(workloads) => attempt.lister.find_if(workloads, namespace, name, |_| true).await?,
        None => None,
    };
    match found {
        Some(_) => Ok(()),
        None => {
            let reason = format!("PodGroup rejected: Workload \"{name}\" not found");
            Err(attempt.forbidden(group, &reason))
        }
    }
}
