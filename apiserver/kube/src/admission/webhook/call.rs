//! Calls one webhook.

use mainstay_engine::runtime::timer;
use mainstay_machinery::status::{ApiError, quoted};

use super::hook::{Hook, Kind};
use super::measures::{self, End};
use super::review::{self, Verdict};
use crate::admission::extension::attributes::{Attributes, Objects, Shown};
use crate::admission::extension::scene::Facts;

/// Why a webhook did not admit a request.
#[derive(Debug)]
pub(super) enum Refusal {
    /// The call failed or its response was invalid. The failure policy decides the outcome.
    Failed(String),
    /// The webhook denied the request, or does not support dry runs.
    Rejected(ApiError),
}

impl Refusal {
    pub(super) fn failed(hook: &Hook, why: impl std::fmt::Display) -> Refusal {
        Refusal::Failed(format!("failed calling webhook {}: {why}", quoted(&hook.name)))
    }
}

/// The objects in the version that the webhook matches; `None` if it does not match.
pub(super) async fn shown_to(
    hook: &Hook,
    request: &Attributes<'_>,
    objects: Objects<'_>,
) -> Result<Option<Shown>, ApiError> {
    let Some(entry) = hook.matching.entry(request) else { return Ok(None) };
    if !hook.matching.selects(request, objects).await? {
        return Ok(None);
    }
    let shown = request.show(&entry, objects).await?;
    if hook.conditions.is_empty() {
        return Ok(Some(shown));
    }
    // A webhook's conditions have no parameters, variables or namespace object.
    let facts = Facts::new(request, &shown, None, None);
    match facts.settle(|| hook.conditions.hold(&facts, &[])).await {
        Ok(true) => Ok(Some(shown)),
        Ok(false) => Ok(None),
        Err(why) => {
            let resource = request.target.resource();
            Err(ApiError::forbidden(resource, &request.name, &why))
        }
    }
}

/// Calls a webhook. `Ok` means that it allowed the request.
pub(super) async fn ask(
    hook: &Hook,
    kind: Kind,
    request: &Attributes<'_>,
    shown: &Shown,
) -> Result<Verdict, Refusal> {
    let begun_us = timer::monotonic_us();
    let verdict = question(hook, kind, request, shown).await;
    let end = match &verdict {
        Ok(_) => End::Allowed,
        Err(Refusal::Rejected(error)) => End::Rejected(error.status().code),
        Err(Refusal::Failed(_)) => End::Failed,
    };
    let took_us = timer::monotonic_us().saturating_sub(begun_us);
    measures::asked(hook, kind, request.operation.name(), end, took_us);
    verdict
}

async fn question(
    hook: &Hook,
    kind: Kind,
    request: &Attributes<'_>,
    shown: &Shown,
) -> Result<Verdict, Refusal> {
    if request.dry_run && !hook.takes_dry_runs {
        let why = format!("admission webhook {} does not support dry run", quoted(&hook.name));
        return Err(Refusal::Rejected(ApiError::bad_request(why)));
    }
    let Some(version) = hook.version else {
        let why = "could not create admission objects: webhook does not accept known AdmissionReview versions (v1, v1beta1)";
        return Err(Refusal::failed(hook, why));
    };
    let uid = request.registry.random.uuid();
    let question = review::question(version, &uid, request, shown);
    let answer = hook.callee.ask(request.registry, &question, hook.timeout, true).await;
    let answer = answer.and_then(|answer| match review::unreadable(version, &answer) {
        Some(why) => Err(why),
        None => Ok(answer),
    });
    let answer =
        answer.map_err(|why| Refusal::failed(hook, format!("failed to call webhook: {why}")))?;
    let verdict = review::verdict(kind, version, &uid, &answer).map_err(|why| {
        Refusal::failed(hook, format!("received invalid webhook response: {why}"))
    })?;
    for (key, value) in &verdict.annotations {
        request.notes.annotate(format!("{}/{key}", hook.name), value.as_str());
    }
    verdict.warnings.iter().for_each(|warning| request.notes.add(warning.as_str()));
    match verdict.allowed {
        true => Ok(verdict),
        false => Err(Refusal::Rejected(review::denial(&hook.name, verdict.result.as_ref()))),
    }
}
