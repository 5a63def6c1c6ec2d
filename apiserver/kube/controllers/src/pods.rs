//! Force-deletes terminating pods whose node does not exist, since no kubelet will.

use mainstay_machinery::clock::parse_time;
use mainstay_machinery::object;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::ApiError;

use super::event::WatchEvent;
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

/// The recheck interval while the node exists, as it may be deleted before the pod.
const RETRY_MS: u64 = 20_000;

pub(super) fn notice(event: &WatchEvent<'_>) -> Option<Task> {
    let is_leaving = event.resource == "pods" && event.may_be_terminating();
    is_leaving.then(|| Task::new(Controller::PodGarbage, event.about))
}

pub(super) async fn work(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::PodGarbage);
    let target = write::target(client, "", "pods", about)?;
    let Some((pod, _)) = client.find(&target).await? else { return Ok(Next::Done) };
    let Some(end) = parse_time(object::meta_text(&pod, "deletionTimestamp")) else {
        return Ok(Next::Done);
    };
    if object::integer_at(&pod, &["metadata", "deletionGracePeriodSeconds"]) == 0 {
        // Only finalizers remain, which are their owners' concern.
        return Ok(Next::Done);
    }
    let left = end - write::now().unix_seconds();
    if let left @ 1.. = left {
        return Ok(Next::Again { after_ms: left.unsigned_abs().saturating_mul(1000) });
    }
    let node = object::text_at(&pod, &["spec", "nodeName"]);
    let has_node = match node {
        "" => false,
        name => client.find(&write::target(client, "", "nodes", name)?).await?.is_some(),
    };
    if has_node {
        return Ok(Next::Again { after_ms: RETRY_MS });
    }
    let options = DeleteOptions {
        uid: Some(object::uid(&pod).to_owned()),
        grace_period_seconds: Some(0),
        ..DeleteOptions::default()
    };
    write::delete(client, &target, &options).await?;
    Ok(Next::Done)
}
