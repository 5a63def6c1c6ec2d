//! Calls validating webhooks concurrently.

use std::pin::pin;

use futures_util::future::join_all;
use mainstay_kube_base::interruption;
use mainstay_machinery::status::ApiError;
use mainstay_request::Section;
use mainstay_runtime::timing::{self, Stage};

use super::call::{CallError, call, match_hook};
use super::hook::{Hook, Kind};
use crate::extension::attributes::{AdmissionRequest, Objects, VersionedObjects};

/// Calls every matching webhook.
pub async fn run(
    hooks: &[Hook],
    request: &AdmissionRequest<'_>,
    objects: Objects<'_>,
) -> Result<(), ApiError> {
    let mut matched = Vec::new();
    for hook in hooks {
        if let Some(versioned) = match_hook(hook, request, objects).await? {
            matched.push((hook, versioned));
        }
    }
    // A call that is in flight could only be made again. So the write stays on this executor, and a
    // call that is stopped lets the others finish.
    let section = Section::current().without_inline_budget();
    let calls = matched.iter().enumerate().map(|(index, (hook, versioned))| async move {
        // Boxed because the call's future is large.
        section.run(Box::pin(invoke(index, hook, request, versioned)).as_mut()).await
    });
    let results = timing::waiting(Stage::ValidatingWebhook, pin!(join_all(calls))).await;
    results.into_iter().try_for_each(|result| result.map_err(interruption::fail)?)
}

async fn invoke(
    index: usize,
    hook: &Hook,
    request: &AdmissionRequest<'_>,
    versioned: &VersionedObjects,
) -> Result<(), ApiError> {
    match call(hook, Kind::Validating, request, versioned).await {
        Ok(_) => Ok(()),
        Err(CallError::Rejected(error)) => Err(error),
        Err(CallError::Failed(reason)) if hook.fails_open => {
            tracing::warn!("{reason}; failing open");
            let key =
                format!("failed-open.validating.webhook.admission.k8s.io/round_0_index_{index}");
            request.notes.annotate(key, hook.name.as_str());
            Ok(())
        }
        Err(CallError::Failed(reason)) => Err(ApiError::internal_error(&reason)),
    }
}
