//! Deletes finished Jobs after `ttlSecondsAfterFinished`.

use mainstay_json::Value;
use mainstay_machinery::clock::parse_time;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::{DeleteOptions, Propagation};
use mainstay_machinery::status::ApiError;

use super::event::{WatchEvent, may_have};
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

pub(super) fn notice(event: &WatchEvent<'_>) -> Option<Task> {
    let matters = event.resource == "jobs"
        && event.new.is_some_and(|bytes| may_have(bytes, "ttlSecondsAfterFinished"));
    matters.then(|| Task::new(Controller::FinishedJob, event.about))
}

pub(super) async fn work(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::FinishedJob);
    let target = write::target(client, "batch", "jobs", about)?;
    let Some((job, _)) = client.find(&target).await? else { return Ok(Next::Done) };
    let Some(end) = end_of(&job).filter(|_| !object::is_being_deleted(&job)) else {
        return Ok(Next::Done);
    };
    let left = end - write::now().unix_seconds();
    if let left @ 1.. = left {
        return Ok(Next::Again { after_ms: left.unsigned_abs().saturating_mul(1000) });
    }
    let options = DeleteOptions {
        uid: Some(object::uid(&job).to_owned()),
        propagation: Some(Propagation::Foreground),
        ..DeleteOptions::default()
    };
    write::delete(client, &target, &options).await?;
    Ok(Next::Done)
}

/// When a finished Job with a TTL expires, in Unix seconds.
fn end_of(job: &Object) -> Option<i64> {
    let seconds = object::at(job, &["spec", "ttlSecondsAfterFinished"])?.as_i64()?;
    let is_end = |one: &&Value| {
        matches!(one["type"].as_str(), Some("Complete" | "Failed")) && one["status"] == "True"
    };
    let ended = object::list_at(job, &["status", "conditions"]).iter().find(is_end)?;
    Some(parse_time(ended["lastTransitionTime"].as_str()?)?.saturating_add(seconds))
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_job_stays_for_its_time() {
        let ended = json!([{"type": "Complete", "status": "True", "lastTransitionTime": "1970-01-01T00:01:00Z"}]);
        for (spec, conditions, expected) in [
            (json!({"ttlSecondsAfterFinished": 5}), ended.clone(), Some(65)),
            (json!({}), ended, None),
            (json!({"ttlSecondsAfterFinished": 5}), json!([]), None),
            (
                json!({"ttlSecondsAfterFinished": 5}),
                json!([{"type": "Complete", "status": "False"}]),
                None,
            ),
        ] {
            let job = into_object(json!({"spec": spec, "status": {"conditions": conditions}}));
            assert_eq!(end_of(&job), expected);
        }
    }
}
