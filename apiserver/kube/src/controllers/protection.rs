//! Removes the protection finalizer from claims that no pod uses and from volumes that are not
//! bound.

use std::rc::Rc;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::ApiError;

use super::event::WatchEvent;
use super::manager::{ControllerManager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;
use crate::reader::list::ListReader;
use crate::registry::{Registry, Target};

const CLAIM: &str = "kubernetes.io/pvc-protection";
const VOLUME: &str = "kubernetes.io/pv-protection";
/// The recheck interval of a claim in use, in case no event reports its release.
const RETRY_MS: u64 = 30_000;

/// Claims that are being deleted, and those of pods that are gone.
pub(super) fn notice_claims(event: &WatchEvent<'_>) -> Vec<Task> {
    let task = |about: String| Task::new(Controller::ClaimProtection, about);
    match event.resource {
        "persistentvolumeclaims" if event.may_be_terminating() => {
            vec![task(event.about.to_owned())]
        }
        "pods"
            if event.is_gone() && event.may_have_had(&["persistentVolumeClaim", "ephemeral"]) =>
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
    let claim = |volume: &Value| {
        let named = volume["persistentVolumeClaim"]["claimName"].as_str().map(str::to_owned);
        let made = volume.get("ephemeral").filter(|one| !one.is_null());
        named.or_else(|| {
            made.map(|_| format!("{}-{}", object::name(pod), volume["name"].as_str().unwrap_or("")))
        })
    };
    object::list_at(pod, &["spec", "volumes"]).iter().filter_map(claim).collect()
}

pub(super) async fn release_claim(
    manager: &ControllerManager,
    about: &str,
) -> Result<Next, ApiError> {
    let target = write::target(&manager.registry, "", "persistentvolumeclaims", about)?;
    let Some(claim) = held(&manager.registry, &target, CLAIM).await? else { return Ok(Next::Done) };
    if is_used(&manager.registry, &target).await? {
        return Ok(Next::Again { after_ms: RETRY_MS });
    }
    release(&manager.registry, &target, claim, CLAIM).await
}

pub(super) async fn release_volume(
    manager: &ControllerManager,
    about: &str,
) -> Result<Next, ApiError> {
    let target = write::target(&manager.registry, "", "persistentvolumes", about)?;
    let Some(volume) = held(&manager.registry, &target, VOLUME).await? else {
        return Ok(Next::Done);
    };
    if object::text_at(&volume, &["status", "phase"]) == "Bound" {
        // A phase change will queue it again.
        return Ok(Next::Done);
    }
    release(&manager.registry, &target, volume, VOLUME).await
}

/// The object, if it is being deleted and this finalizer holds it.
async fn held(
    registry: &Registry,
    target: &Target,
    finalizer: &str,
) -> Result<Option<Object>, ApiError> {
    let found = registry.find(target).await?.map(|(object, _)| object);
    Ok(found.filter(|object| {
        object::is_being_deleted(object)
            && object::finalizers(object).iter().any(|one| one == finalizer)
    }))
}

async fn release(
    registry: &Registry,
    target: &Target,
    mut object: Object,
    finalizer: &str,
) -> Result<Next, ApiError> {
    let mut finalizers = object::finalizers(&object);
    finalizers.retain(|one| one != finalizer);
    object::metadata_mut(&mut object).insert("finalizers", finalizers.into());
    write::update(registry, target, object).await?;
    Ok(Next::Done)
}

/// Whether a scheduled pod uses the claim. Unscheduled pods can no longer start with it.
async fn is_used(registry: &Rc<Registry>, claim: &Target) -> Result<bool, ApiError> {
    let pods = write::target(registry, "", "pods", &format!("{}/", claim.namespace))?;
    let mut reader =
        ListReader::open(registry.clone(), pods.clone(), ListOptions::default()).await?;
    while let Some(chunk) = reader.next_chunk().await? {
        for stored in chunk {
            let pod = registry.decode(&pods.entry, &stored)?;
            let has_node = !object::text_at(&pod, &["spec", "nodeName"]).is_empty();
            if has_node && claims_of(&pod).iter().any(|name| *name == claim.name) {
                return Ok(true);
            }
        }
    }
    Ok(false)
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
}
