//! Calls mutating webhooks one at a time, ordered by configuration name. Each sees the result of
//! the previous one.

use std::pin::pin;

use mainstay_json::Value;
use mainstay_json::node::Node;
use mainstay_kube_base::interruption::limited;
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::json as json_patch;
use mainstay_machinery::status::{ApiError, quoted};
use mainstay_runtime::thread;

use super::call::{CallError, call, match_hook};
use super::hook::{Hook, Kind};
use super::review::Patch;
use crate::extension::attributes::{AdmissionRequest, Objects, VersionedObjects};
use crate::extension::changes::ChangeError;
use crate::extension::json_in_order;
use crate::extension::reinvocation::Rounds;

/// Calls every matching webhook. Returns whether the object changed. `object` is `None` for a
/// delete.
pub async fn run(
    hooks: &[Hook],
    request: &AdmissionRequest<'_>,
    object: &mut Option<Object>,
    old: Option<&Object>,
    rounds: &mut Rounds,
) -> Result<bool, ApiError> {
    if rounds.is_second {
        rounds.webhooks.begin_second(object.as_ref());
    }
    let mut has_changed = false;
    for (index, hook) in hooks.iter().enumerate() {
        let objects = Objects { new: object.as_ref(), old };
        let Some(versioned) = match_hook(hook, request, objects).await? else { continue };
        if rounds.is_second && !rounds.webhooks.is_due(&hook.id) {
            continue;
        }
        let position = format!("round_{}_index_{index}", u8::from(rounds.is_second));
        let changed = invoke(hook, request, &versioned, &position).await;
        let note = note(hook, &[("mutated", matches!(changed, Ok(Some(_))).into())]);
        request.notes.annotate(format!("mutation.webhook.admission.k8s.io/{position}"), note);
        if let Some(changed) = changed? {
            let own = &request.target.entry;
            *object = Some(request.convert(&versioned.entry, own, changed).await?);
            rounds.webhooks.changed();
            rounds.wants_second = true;
            has_changed = true;
        }
        if hook.is_reinvoked {
            rounds.webhooks.called(hook.id.clone());
        }
    }
    rounds.webhooks.end(object.as_ref());
    Ok(has_changed)
}

/// Calls one webhook. Returns the patched object if it differs.
async fn invoke(
    hook: &Hook,
    request: &AdmissionRequest<'_>,
    versioned: &VersionedObjects,
    position: &str,
) -> Result<Option<Object>, ApiError> {
    // Boxed because the call's future is large.
    let result = Box::pin(call(hook, Kind::Mutating, request, versioned)).await;
    let patched = match result.map(|verdict| verdict.patch) {
        Ok(Some(patch)) => patched(hook, request, versioned, &patch, position).await,
        other => other.map(|_| None),
    };
    match patched {
        Ok(changed) => Ok(changed),
        Err(CallError::Rejected(error)) => Err(error),
        Err(CallError::Failed(reason)) if hook.fails_open => {
            tracing::warn!("{reason}; failing open");
            let key = format!("failed-open.mutation.webhook.admission.k8s.io/{position}");
            request.notes.annotate(key, hook.name.as_str());
            Ok(None)
        }
        Err(CallError::Failed(reason)) => Err(ApiError::internal_error(&reason)),
    }
}

async fn patched(
    hook: &Hook,
    request: &AdmissionRequest<'_>,
    versioned: &VersionedObjects,
    patch: &Patch,
    position: &str,
) -> Result<Option<Object>, CallError> {
    let undecodable = |reason: String| {
        CallError::failed(hook, format!("received undecodable patch in webhook response: {reason}"))
    };
    let bytes = patch.bytes.clone();
    let parse = move || mainstay_json::parser::parse(&bytes).map(Node::into_value);
    let operations = limited(pin!(thread::compute(parse)))
        .await
        .map_err(CallError::Rejected)?
        .map_err(|error| undecodable(error.to_string()))?;
    if operations.as_array().is_some_and(Vec::is_empty) || operations.is_null() {
        return Ok(None);
    }
    if !operations.is_array() {
        let word = Node::from_value(&operations).word();
        let reason = format!("json: cannot unmarshal {word} into Go value of type jsonpatch.Patch");
        return Err(undecodable(reason));
    }
    let internal = |reason: &str| CallError::Rejected(ApiError::internal_error(reason));
    let Some(object) = &versioned.new else {
        let reason = format!(
            "admission webhook {} attempted to modify the object, which is not supported for this operation",
            quoted(&hook.name)
        );
        return Err(internal(&reason));
    };
    if patch.kind != "JSONPatch" {
        return Err(CallError::failed(
            hook,
            format!("unsupported patch type {}", quoted(&patch.kind)),
        ));
    }
    let patched =
        request.patched(&versioned.entry, object, &operations, |_, object, operations| {
            json_patch::apply(&Value::Object(object.clone()), operations).map(Some)
        });
    let changed = patched.map_err(|error| match error {
        ChangeError::Patch(json_patch::JsonPatchError::Decode(reason)) => undecodable(reason),
        ChangeError::Patch(other) => internal(&other.to_string()),
        ChangeError::Decode(reason) => internal(&reason),
    })?;
    let note = note(hook, &[("patch", operations), ("patchType", patch.kind.as_str().into())]);
    // Logged only at the Request audit level and above, because a patch may contain secrets.
    request.notes.annotate_request(format!("patch.webhook.admission.k8s.io/{position}"), note);
    Ok(changed)
}

/// An audit annotation about a call.
fn note(hook: &Hook, more: &[(&str, Value)]) -> String {
    let names = [
        ("configuration", hook.configuration.as_str().into()),
        ("webhook", hook.name.as_str().into()),
    ];
    json_in_order(names.iter().chain(more))
}
