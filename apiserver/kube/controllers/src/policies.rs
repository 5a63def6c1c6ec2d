//! Reports a `ValidatingAdmissionPolicy`'s type-checking warnings in its status.

use std::pin::pin;

use mainstay_admission::extension::GROUP;
use mainstay_admission::policy::type_check;
use mainstay_json::{Value, json};
use mainstay_kube_base::interruption::limited;
use mainstay_machinery::object;
use mainstay_machinery::status::ApiError;
use mainstay_request::Section;
use mainstay_runtime::blocking;

use super::event::WatchEvent;
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

const PLURAL: &str = "validatingadmissionpolicies";

pub(super) fn notice(event: &WatchEvent<'_>) -> Option<Task> {
    let matters = event.resource == PLURAL && !event.is_gone();
    matters.then(|| Task::new(Controller::PolicyStatus, event.about))
}

pub(super) async fn work(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::PolicyStatus);
    let mut target = write::target(client, GROUP, PLURAL, about)?;
    let Some((mut policy, _)) = client.find(&target).await? else { return Ok(Next::Done) };
    let generation = object::integer_at(&policy, &["metadata", "generation"]);
    if generation <= object::integer_at(&policy, &["status", "observedGeneration"]) {
        return Ok(Next::Done);
    }
    let check = type_check::prepare(client.catalog(), &policy);
    let warnings = match Section::attempt(&check) {
        Some(warnings) => warnings,
        // An offloaded check would delay the server's other long work.
        None => limited(pin!(blocking(check))).await?,
    };
    let mut checked = json!({});
    if !warnings.is_empty() {
        checked["expressionWarnings"] = Value::Array(warnings);
    }
    let status = object::map_mut(&mut policy, "status");
    status.insert("observedGeneration", generation.into());
    status.insert("typeChecking", checked);
    target.subresource = "status".into();
    write::update(client, &target, policy).await?;
    Ok(Next::Done)
}
