//! Recalculates quota usage after deletions, which admission does not subtract.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::desk::{Desk, Next};
use super::names::Controller;
use super::queue::Task;
use super::seen::Seen;
use super::write;
use crate::admission::quota;

/// The delay before recalculating, since deletions come in bursts.
pub(super) const DELAY_MS: u64 = 500;

pub(super) fn notice(desk: &Desk, seen: &Seen<'_>) -> Vec<Task> {
    let mut quotas = desk.quotas.borrow_mut();
    let task = |about: &str| Task::new(Controller::ResourceQuota, about);
    if seen.resource == "resourcequotas" {
        if seen.is_gone() {
            quotas.remove(seen.about);
            return Vec::new();
        }
        quotas.insert(seen.about.to_owned());
        let wanted = |quota: Option<Object>| quota.and_then(|quota| quota.get("spec").cloned());
        // A new status is the result of a count, or of a write that was counted.
        let is_new = seen.old.is_none() || wanted(seen.new_object()) != wanted(seen.old_object());
        return if is_new { vec![task(seen.about)] } else { Vec::new() };
    }
    if quotas.is_empty() || !(seen.is_gone() || has_ended(seen)) {
        return Vec::new();
    }
    let directory = format!("{}/", seen.namespace());
    let concerned = quotas.range(directory.clone()..).take_while(|one| one.starts_with(&directory));
    concerned.map(|about| task(about)).collect()
}

/// A pod that has ended uses nothing any more.
fn has_ended(seen: &Seen<'_>) -> bool {
    let phase = |pod: Option<Object>| {
        let phase = pod.map(|pod| object::text_at(&pod, &["status", "phase"]).to_owned());
        phase.is_some_and(|phase| matches!(phase.as_str(), "Succeeded" | "Failed"))
    };
    seen.resource == "pods"
        && seen.old.is_some()
        && phase(seen.new_object())
        && !phase(seen.old_object())
}

pub(super) async fn work(desk: &Desk, about: &str) -> Result<Next, ApiError> {
    let target = write::target(&desk.registry, "", "resourcequotas", about)?;
    match quota::recount(&desk.registry, &target).await? {
        true => Ok(Next::Done),
        false => Ok(Next::Again { after_ms: DELAY_MS }),
    }
}
