//! Recalculates quota usage after deletions, which admission does not subtract.

use bytes::Bytes;
use mainstay_admission::quota;
use mainstay_kube_base::projection::{Projection, WHOLE};
use mainstay_machinery::object;
use mainstay_machinery::status::ApiError;

use super::event::{WatchEvent, decode_part};
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

/// The delay before recalculating, since deletions come in bursts.
pub(super) const DELAY_MS: u64 = 500;

pub(super) fn notice(manager: &Manager, event: &WatchEvent<'_>) -> Vec<Task> {
    let mut quotas = manager.quotas.borrow_mut();
    let task = |about: &str| Task::new(Controller::ResourceQuota, about);
    if event.resource == "resourcequotas" && event.is_gone() {
        quotas.remove(event.about);
    } else if event.resource == "resourcequotas" {
        quotas.insert(event.about.to_owned());
        let spec_of = |quota: Option<&Bytes>| {
            decode_part(&Projection(&[("spec", WHOLE)]), event.key, quota?)?.remove("spec")
        };
        // A new status is the result of a count, or of a write that was counted.
        let is_new = event.old.is_none() || spec_of(event.new) != spec_of(event.old);
        return if is_new { vec![task(event.about)] } else { Vec::new() };
    }
    // A change of its type or ports frees node ports and load balancers.
    let changes_service =
        || event.old.is_some() && event.key.starts_with("/registry/services/specs/");
    if quotas.is_empty() || !(event.is_gone() || changes_service() || has_ended(event)) {
        return Vec::new();
    }
    let directory = format!("{}/", event.namespace());
    let concerned = quotas.range(directory.clone()..).take_while(|one| one.starts_with(&directory));
    concerned.map(|about| task(about)).collect()
}

/// A pod that has ended uses nothing any more.
fn has_ended(event: &WatchEvent<'_>) -> bool {
    const PHASE: Projection = Projection(&[("status", Projection(&[("phase", WHOLE)]))]);
    let is_over = |pod: &[u8]| {
        decode_part(&PHASE, event.key, pod).is_some_and(|pod| {
            matches!(object::text_at(&pod, &["status", "phase"]), "Succeeded" | "Failed")
        })
    };
    event.resource == "pods"
        && event.new.zip(event.old).is_some_and(|(new, old)| is_over(new) && !is_over(old))
}

pub(super) async fn work(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::ResourceQuota);
    let target = write::target(client, "", "resourcequotas", about)?;
    quota::recount(client, &target).await.map(|_| Next::Done)
}
