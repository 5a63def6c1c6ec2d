//! Removes the protection finalizer from claims that no pod uses and from volumes that are not
//! bound.

use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;

use super::event::WatchEvent;
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

const CLAIM: &str = "kubernetes.io/pvc-protection";
const VOLUME: &str = "kubernetes.io/pv-protection";
/// The recheck interval of a claim in use, in case no event reports its release.
const RETRY_MS: u64 = 30_000;

/// Claims that are being deleted, and those of pods that are gone or may have shut down.
pub(super) fn notice_claims(event: &WatchEvent<'_>) -> Vec<Task> {
    let task = |about: String| Task::new(Controller::ClaimProtection, about);
    match event.resource {
        "persistentvolumeclaims" if event.may_be_terminating() => {
            vec![task(event.about.to_owned())]
        }
        "pods"
            if event.is_gone() && event.may_have_had(&["persistentVolumeClaim", "ephemeral"])
                || event.may_be_terminating() && event.may_have_had(&["volumeClaimTemplate"]) =>
        {
            let pod = event.old_object().unwrap_or_default();
            let claims = claims_of(&pod).into_iter();
            claims.map(|name| task(format!("{}/{name}", event.namespace()))).collect()
        }
        _ => Vec::new(),
    }
}

/// Volumes that are being deleted, or whose claim has gone.
pub(super) fn notice_volumes(event: &WatchEvent<'_>) -> Option<Task> {
    let is_leaving = event.resource == "persistentvolumes" && event.may_be_terminating();
    is_leaving.then(|| Task::new(Controller::VolumeProtection, event.about))
}

/// The names of the claims that a pod uses, those that were made for it included.
fn claims_of(pod: &Object) -> Vec<String> {
    let volumes = object::list_at(pod, &["spec", "volumes"]).iter();
    volumes.filter_map(|volume| claim_of(pod, volume)).collect()
}

pub(super) fn claim_of(pod: &Object, volume: &Value) -> Option<String> {
    let named = volume["persistentVolumeClaim"]["claimName"].as_str().map(str::to_owned);
    let made = volume.get("ephemeral").filter(|one| !one.is_null());
    named.or_else(|| {
        made.map(|_| format!("{}-{}", object::name(pod), volume["name"].as_str().unwrap_or("")))
    })
}

pub(super) async fn release_claim(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::ClaimProtection);
    let target = write::target(client, "", "persistentvolumeclaims", about)?;
    let Some(claim) = protected(client, &target, CLAIM).await? else { return Ok(Next::Done) };
    if is_used(client, &claim).await? {
        return Ok(Next::Again { after_ms: RETRY_MS });
    }
    release(client, &target, claim, CLAIM).await
}

pub(super) async fn release_volume(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::VolumeProtection);
    let target = write::target(client, "", "persistentvolumes", about)?;
    let Some(volume) = protected(client, &target, VOLUME).await? else {
        return Ok(Next::Done);
    };
    if object::text_at(&volume, &["status", "phase"]) == "Bound" {
        // A phase change will queue it again.
        return Ok(Next::Done);
    }
    release(client, &target, volume, VOLUME).await
}

/// The object, if it is being deleted and this finalizer holds it.
async fn protected(
    client: &dyn Client,
    target: &Target,
    finalizer: &str,
) -> Result<Option<Object>, ApiError> {
    let found = client.find(target).await?.map(|(object, _)| object);
    Ok(found.filter(|object| {
        object::is_being_deleted(object)
            && object::finalizers(object).iter().any(|one| one == finalizer)
    }))
}

async fn release(
    client: &dyn Client,
    target: &Target,
    mut object: Object,
    finalizer: &str,
) -> Result<Next, ApiError> {
    let mut finalizers = object::finalizers(&object);
    finalizers.retain(|one| one != finalizer);
    object::metadata_mut(&mut object).insert("finalizers", finalizers.into());
    write::update(client, target, object).await?;
    Ok(Next::Done)
}

/// The UID of a claim's controller, which for an ephemeral volume is its pod.
pub(super) fn controller_of(claim: &Object) -> Option<&str> {
    let mut owners = object::list_at(claim, &["metadata", "ownerReferences"]).iter();
    owners.find(|one| one["controller"] == true)?["uid"].as_str()
}

/// Whether a pod holds a terminating claim. An unscheduled pod can no longer start with it. An
/// ephemeral volume is released once its pod has shut down, because that pod may wait for the claim.
fn uses(pod: &Object, claim: &Object) -> bool {
    let grace =
        object::at(pod, &["metadata", "deletionGracePeriodSeconds"]).and_then(Value::as_i64);
    let has_shut_down = object::is_being_deleted(pod) && grace == Some(0);
    let holds_ephemeral = !has_shut_down && controller_of(claim) == Some(object::uid(pod));
    let holds = |volume: &Value| {
        claim_of(pod, volume).is_some_and(|name| name == object::name(claim))
            && (holds_ephemeral || volume["ephemeral"].is_null())
    };
    !object::text_at(pod, &["spec", "nodeName"]).is_empty()
        && object::list_at(pod, &["spec", "volumes"]).iter().any(holds)
}

async fn is_used(client: &dyn Client, claim: &Object) -> Result<bool, ApiError> {
    let pods = write::target(client, "", "pods", &format!("{}/", object::namespace(claim)))?;
    let lister = client.lister();
    let mut is_used = false;
    let mut check = |stored: Stored| {
        if !is_used {
            is_used = uses(&lister.decode(&pods.entry, &stored)?, claim);
        }
        Ok(())
    };
    lister.scan(&pods.entry.directory(&pods.namespace), &mut check).await?;
    Ok(is_used)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn claims_have_names() {
        let pod = into_object(json!({"metadata": {"name": "p"}, "spec": {"volumes": [
            {"name": "a", "persistentVolumeClaim": {"claimName": "c"}},
            {"name": "b", "ephemeral": {}}, {"name": "d", "emptyDir": {}}]}}));
        assert_eq!(claims_of(&pod), ["c", "p-b"]);
    }

    #[test]
    fn an_ephemeral_claim_is_held_by_its_own_pod_until_that_has_shut_down() {
        for (name, owner, grace, expected) in [
            ("p-b", "own", 30, true),
            ("p-b", "own", 0, false),
            ("p-b", "other", 30, false),
            ("c", "other", 0, true),
        ] {
            let pod = into_object(json!({
                "metadata": {"name": "p", "uid": "own",
                    "deletionTimestamp": "2020-01-01T00:00:00Z", "deletionGracePeriodSeconds": grace},
                "spec": {"nodeName": "n", "volumes": [
                    {"name": "a", "persistentVolumeClaim": {"claimName": "c"}}, {"name": "b", "ephemeral": {}}]},
            }));
            let owners = json!([{"uid": owner, "controller": true}]);
            let claim = into_object(json!({"metadata": {"name": name, "ownerReferences": owners}}));
            assert_eq!(uses(&pod, &claim), expected, "{name} {owner} {grace}");
        }
    }
}
