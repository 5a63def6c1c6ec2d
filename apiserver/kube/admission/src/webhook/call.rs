//! Calls one webhook.

use mainstay_machinery::status::{ApiError, quoted};
use mainstay_net::request::latency;
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};

use super::hook::{Hook, Kind};
use super::metrics::{self, Outcome};
use super::review::{self, Verdict};
use crate::extension::activation::Inputs;
use crate::extension::attributes::{AdmissionRequest, Objects, VersionedObjects};

/// Why a webhook did not admit a request.
#[derive(Debug)]
pub(super) enum CallError {
    /// The call failed or its response was invalid. The failure policy decides the outcome.
    Failed(String),
    /// The webhook denied the request, or does not support dry runs.
    Rejected(ApiError),
}

impl CallError {
    pub(super) fn failed(hook: &Hook, reason: impl std::fmt::Display) -> CallError {
        CallError::Failed(format!("failed calling webhook {}: {reason}", quoted(&hook.name)))
    }
}

/// The objects in the version that the webhook matches; `None` if it does not match.
pub(super) async fn match_hook(
    hook: &Hook,
    request: &AdmissionRequest<'_>,
    objects: Objects<'_>,
) -> Result<Option<VersionedObjects>, ApiError> {
    let Some(entry) = hook.matching.entry(request) else { return Ok(None) };
    if !hook.matching.selects(request, objects).await? {
        return Ok(None);
    }
    let versioned = request.to_version(&entry, objects).await?;
    if hook.conditions.is_empty() {
        return Ok(Some(versioned));
    }
    // A webhook's conditions have no parameters, variables or namespace object.
    let inputs = Inputs::new(request, &versioned, None, None);
    match inputs
        .compute(request, &hook.conditions, |conditions, inputs| conditions.hold(inputs, &[]))
        .await
    {
        Ok(true) => Ok(Some(versioned)),
        Ok(false) => Ok(None),
        Err(reason) => {
            let resource = request.target.resource();
            Err(ApiError::forbidden(resource, &request.name, &reason))
        }
    }
}

/// Calls a webhook. `Ok` means that it allowed the request.
pub(super) async fn call(
    hook: &Hook,
    kind: Kind,
    request: &AdmissionRequest<'_>,
    versioned: &VersionedObjects,
) -> Result<Verdict, CallError> {
    let begun_us = timer::monotonic_us();
    let new_uid = request.admission().network.random().uuid();
    let mut uid = new_uid.clone();
    // Validating webhooks run together, in one stage.
    let _stage = matches!(kind, Kind::Mutating).then(|| timing::enter(Stage::MutatingWebhook));
    let end_call = latency::begin_webhook(&hook.name);
    let verdict = send_review(hook, kind, request, versioned, &mut uid).await;
    end_call();
    if uid != new_uid {
        // The first attempt of this write has made the call.
        return verdict;
    }
    let end = match &verdict {
        Ok(_) => Outcome::Allowed,
        Err(CallError::Rejected(error)) => Outcome::Rejected(error.status().code),
        Err(CallError::Failed(_)) => Outcome::Failed,
    };
    let took_us = timer::monotonic_us().saturating_sub(begun_us);
    metrics::record(hook, kind, request.operation.name(), end, took_us);
    verdict
}

async fn send_review(
    hook: &Hook,
    kind: Kind,
    request: &AdmissionRequest<'_>,
    versioned: &VersionedObjects,
    uid: &mut String,
) -> Result<Verdict, CallError> {
    if request.dry_run && !hook.takes_dry_runs {
        let reason = format!("admission webhook {} does not support dry run", quoted(&hook.name));
        return Err(CallError::Rejected(ApiError::bad_request(reason)));
    }
    let Some(version) = hook.version else {
        let reason = "could not create admission objects: webhook does not accept known AdmissionReview versions (v1, v1beta1)";
        return Err(CallError::failed(hook, reason));
    };
    let body = review::review_request(version, uid, request, versioned);
    let credentials = match kind {
        Kind::Mutating => &request.admission().settings.mutating_credentials,
        Kind::Validating => &request.admission().settings.validating_credentials,
    };
    let identified =
        credentials.of(&hook.client().authority()).map(|user| hook.client().with(user));
    let client = identified.as_ref().unwrap_or(hook.client());
    let response =
        client.post(&*request.admission().network, (&body, uid), hook.timeout, true).await;
    let response = response.and_then(|response| match review::unreadable(version, &response) {
        Some(reason) => Err(reason),
        None => Ok(response),
    });
    let response = response
        .map_err(|reason| CallError::failed(hook, format!("failed to call webhook: {reason}")))?;
    let verdict = review::verdict(kind, version, uid, &response).map_err(|reason| {
        CallError::failed(hook, format!("received invalid webhook response: {reason}"))
    })?;
    for (key, value) in &verdict.annotations {
        request.notes.annotate(format!("{}/{key}", hook.name), value.as_str());
    }
    verdict.warnings.iter().for_each(|warning| request.notes.add(warning.as_str()));
    if verdict.allowed {
        Ok(verdict)
    } else {
        Err(CallError::Rejected(review::denial(&hook.name, verdict.result.as_ref())))
    }
}
