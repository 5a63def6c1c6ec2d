//! Keeps the condition `Unused` of claims, as a part of their protection controller. A task is a
//! whole namespace, so that its pods are read once for all its claims.

use std::collections::HashSet;

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_resources::Features;
use mainstay_resources::changes::UNUSED_ONLY_IF_BOUND;

use super::event::{WatchEvent, may_have};
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

const CLAIMS: &str = "persistentvolumeclaims";

/// The task `NAMESPACE/`, for a claim, and for a pod that may begin or cease to use one.
pub(super) fn notice(event: &WatchEvent<'_>) -> Option<Task> {
    let matters = match (event.resource, event.new, event.old) {
        (CLAIMS, Some(_), _) => true,
        ("pods", Some(pod), Some(_)) => {
            let endings = ["\"Succeeded\"", "\"Failed\"", "deletionTimestamp"];
            may_have_claims(pod) && endings.iter().any(|text| may_have(pod, text))
        }
        ("pods", Some(pod), None) | ("pods", None, Some(pod)) => may_have_claims(pod),
        _ => false,
    };
    matters.then(|| Task::new(Controller::ClaimProtection, format!("{}/", event.namespace())))
}

fn may_have_claims(pod: &[u8]) -> bool {
    may_have(pod, "claimName") || may_have(pod, "volumeClaimTemplate")
}

pub(super) async fn work(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::ClaimProtection);
    let pods = write::target(client, "", "pods", about)?;
    let claims = write::target(client, "", CLAIMS, about)?;
    let lister = client.lister();
    let mut uses = Uses::default();
    let mut outdated = Vec::new();
    let mut note_pod = |stored: Stored| {
        if may_have_claims(&stored.value) {
            uses.add(&lister.decode(&pods.entry, &stored)?);
        }
        Ok(())
    };
    lister.scan(&pods.entry.directory(&pods.namespace), &mut note_pod).await?;
    let mut note_claim = |stored: Stored| {
        let claim = lister.decode(&claims.entry, &stored)?;
        outdated.extend(
            uses.new_condition(&claim, &claims.entry.features)
                .map(|_| object::name(&claim).to_owned()),
        );
        Ok(())
    };
    lister.scan(&claims.entry.directory(&claims.namespace), &mut note_claim).await?;
    // One claim that cannot be written must not hold up the others.
    let mut result = Ok(());
    for name in outdated {
        let target = Target { name: name.into(), subresource: "status".into(), ..claims.clone() };
        result = result.and(update(client, &target, &uses).await);
    }
    result.map(|()| Next::Done)
}

async fn update(client: &dyn Client, target: &Target, uses: &Uses) -> Result<(), ApiError> {
    let Some((mut claim, _)) = client.find(target).await? else { return Ok(()) };
    let Some(mut condition) = uses.new_condition(&claim, &target.entry.features) else {
        return Ok(());
    };
    condition["lastTransitionTime"] = write::now().seconds().into();
    let mut conditions = object::list_at(&claim, &["status", "conditions"]).to_vec();
    conditions.retain(|one| one["type"] != "Unused");
    conditions.push(condition);
    object::map_mut(&mut claim, "status").insert("conditions", conditions.into());
    write::update(client, target, claim).await
}

/// The names of the claims in use. That of an ephemeral volume comes with the UID of its pod.
#[derive(Default)]
struct Uses(HashSet<(String, Option<String>)>);

impl Uses {
    fn add(&mut self, pod: &Object) {
        if has_ended(pod) {
            return;
        }
        for volume in object::list_at(pod, &["spec", "volumes"]) {
            let owner = volume["ephemeral"].is_object().then(|| object::uid(pod).to_owned());
            self.0.extend(super::protection::claim_of(pod, volume).map(|name| (name, owner)));
        }
    }

    /// The condition that a claim should have, unless it has it.
    fn new_condition(&self, claim: &Object, features: &Features) -> Option<Value> {
        let is_bound = object::text_at(claim, &["status", "phase"]) == "Bound";
        if object::is_being_deleted(claim) || (!is_bound && features.includes(UNUSED_ONLY_IF_BOUND))
        {
            return None;
        }
        let owner = super::protection::controller_of(claim);
        let is_used_by = |pod: Option<&str>| {
            self.0.contains(&(object::name(claim).to_owned(), pod.map(str::to_owned)))
        };
        let (status, reason, message) = if is_used_by(None) || is_used_by(owner) {
            ("False", "PodUsingPVC", "A pod is currently referencing this PVC")
        } else {
            ("True", "NoPodsUsingPVC", "No pods are currently referencing this PVC")
        };
        let mut conditions = object::list_at(claim, &["status", "conditions"]).iter();
        let has_it = conditions.any(|one| one["type"] == "Unused" && one["status"] == status);
        (!has_it).then(
            || json!({"type": "Unused", "status": status, "reason": reason, "message": message}),
        )
    }
}

fn has_ended(pod: &Object) -> bool {
    let lists = ["initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses"];
    let mut statuses = lists.iter().flat_map(|list| object::list_at(pod, &["status", list]));
    let is_stopped = |one: &Value| {
        ["terminated", "waiting"].iter().any(|state| one["state"][*state].is_object())
    };
    matches!(object::text_at(pod, &["status", "phase"]), "Succeeded" | "Failed")
        || (object::is_being_deleted(pod) && statuses.all(is_stopped))
}
