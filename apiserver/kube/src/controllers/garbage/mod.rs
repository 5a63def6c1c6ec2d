//! The garbage collector deletes objects whose `ownerReferences` are all gone. An owner is deleted
//! before its dependents (background), after them (foreground) or without them (orphan).

pub mod graph;

use std::collections::HashSet;

use futures_util::{StreamExt as _, stream};
use mainstay_engine::runtime::yield_now;
use mainstay_json::Value;
use mainstay_machinery::metadata::{FOREGROUND_FINALIZER, ORPHAN_FINALIZER};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::{DeleteOptions, Propagation};
use mainstay_machinery::status::ApiError;

use self::graph::Check;
use super::event::{Metadata, OwnerReference, WatchEvent, metadata_may_have};
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;
use crate::catalog::Target;
use crate::client::Client;
use crate::limits::deletions_in_flight;
use crate::lister::Read;

/// Updates the graph and returns the resulting tasks.
pub(super) fn notice(manager: &Manager, event: &WatchEvent<'_>) -> Vec<Task> {
    let mut graph = manager.graph.borrow_mut();
    let checks = match event.new {
        Some(bytes) => {
            let matters = graph.knows(event.key)
                || metadata_may_have(bytes, &["deletionTimestamp", "ownerReferences"]);
            let metadata = matters.then(|| Metadata::read(event.key, bytes)).flatten();
            metadata.map(|metadata| graph.put(event.key, namespace_of(event), &metadata))
        }
        None if graph.is_empty() => None,
        None => {
            let metadata = event.old.and_then(|bytes| Metadata::read(event.key, bytes));
            metadata.map(|one| graph.remove(event.key, one.uid.as_deref().unwrap_or("")))
        }
    };
    checks.unwrap_or_default().into_iter().map(task).collect()
}

/// The namespace in a key. Those of custom resources have the resource's name before it.
fn namespace_of<'a>(event: &WatchEvent<'a>) -> &'a str {
    let is_custom = event.resource.contains('.') || matches!(event.resource, "services");
    let about = if is_custom {
        event.about.split_once('/').map_or("", |(_, rest)| rest)
    } else {
        event.about
    };
    about.split_once('/').map_or("", |(namespace, _)| namespace)
}

fn task(check: Check) -> Task {
    let about = match check {
        Check::Owner(uid) => format!("owner {uid}"),
        Check::Dependent(key) => format!("dependent {key}"),
        Check::Leaving(key) => format!("leaving {key}"),
    };
    Task::new(Controller::GarbageCollector, about)
}

pub(super) async fn work(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    match about.split_once(' ') {
        Some(("owner", uid)) => check_owner(manager, uid).await,
        Some(("dependent", key)) => check_dependent(manager, key).await,
        Some(("leaving", key)) => check_terminating(manager, key).await,
        _ => Ok(Next::Done),
    }
}

/// The state of an owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Owner {
    There,
    /// It is being deleted, and waits for its dependents to go first.
    Waiting,
    Absent,
}

/// Looks up an owner in its dependents' namespace, or at cluster scope.
async fn find_owner(
    client: &dyn Client,
    reference: &OwnerReference,
    namespace: &str,
) -> Result<Owner, ApiError> {
    let all = client.catalog().all();
    let is_it = |entry: &&std::rc::Rc<crate::catalog::Entry>| {
        entry.resource.kind == reference.kind
            && entry.api_version == reference.api_version
            && entry.resource.stored
    };
    let Some(entry) = all.iter().find(is_it) else {
        // The kind may be defined later, so its dependents are not deleted.
        return Err(ApiError::internal(format!(
            "an owner reference names the unknown kind {} in {}",
            reference.kind, reference.api_version
        )));
    };
    if entry.resource.namespaced && namespace.is_empty() {
        // A cluster-scoped object cannot have a namespaced owner and is never collected.
        return Ok(Owner::There);
    }
    let target = Target {
        entry: entry.clone(),
        namespace: if entry.resource.namespaced { namespace.into() } else { "".into() },
        name: reference.name.as_str().into(),
        subresource: "".into(),
    };
    let Some((owner, _)) = client.find(&target).await? else { return Ok(Owner::Absent) };
    if object::uid(&owner) != reference.uid {
        return Ok(Owner::Absent);
    }
    let waits = object::is_being_deleted(&owner)
        && object::finalizers(&owner).iter().any(|one| one == FOREGROUND_FINALIZER);
    Ok(if waits { Owner::Waiting } else { Owner::There })
}

/// Queues all dependents of an absent or waiting owner.
async fn check_owner(manager: &Manager, uid: &str) -> Result<Next, ApiError> {
    let known = manager.graph.borrow().owner(uid);
    let Some((reference, namespace)) = known else { return Ok(Next::Done) };
    if find_owner(&*manager.client, &reference, &namespace).await? != Owner::There {
        let dependents = manager.graph.borrow().dependents_of(uid);
        manager.add(dependents.into_iter().map(|key| task(Check::Dependent(key))));
    }
    Ok(Next::Done)
}

/// Deletes an object whose owners are all gone, or else removes its dangling references.
async fn check_dependent(manager: &Manager, key: &str) -> Result<Next, ApiError> {
    let client = &*manager.client;
    let Some((target, object)) = load(client, key).await? else { return Ok(Next::Done) };
    let metadata = Metadata::of(&object).unwrap_or_default();
    if metadata.is_terminating() || metadata.owners().is_empty() {
        return Ok(Next::Done);
    }
    let (mut solid, mut gone, mut waiting) = (0, HashSet::new(), 0);
    for (number, reference) in metadata.owners().iter().enumerate() {
        if number > 0 {
            // There may be thousands, all looked up in memory.
            yield_now().await;
        }
        match find_owner(client, reference, &target.namespace).await? {
            Owner::There => solid += 1,
            Owner::Waiting => {
                waiting += 1;
                gone.insert(reference.uid.as_str());
            }
            Owner::Absent => {
                gone.insert(reference.uid.as_str());
            }
        }
    }
    if solid > 0 {
        return match gone.is_empty() {
            true => Ok(Next::Done),
            false => {
                save_owners(client, &target, object, |owner| !gone.contains(uid_of(owner))).await
            }
        };
    }
    let own = manager.graph.borrow().dependents_of(object::uid(&object));
    let has_waiting_dependents = waiting > 0 && !own.is_empty();
    if has_waiting_dependents && manager.graph.borrow().any_waits(&own) && blocks(&object) {
        // Break the cycle, or each would wait for the other forever.
        return release_owners(client, &target, object).await;
    }
    let propagation = match () {
        () if has_waiting_dependents => Propagation::Foreground,
        () if metadata.has_finalizer(ORPHAN_FINALIZER) => Propagation::Orphan,
        () if metadata.has_finalizer(FOREGROUND_FINALIZER) => Propagation::Foreground,
        () => Propagation::Background,
    };
    let options = DeleteOptions {
        uid: Some(object::uid(&object).to_owned()),
        resource_version: Some(object::meta_text(&object, "resourceVersion").to_owned()),
        propagation: Some(propagation),
        ..DeleteOptions::default()
    };
    write::delete(client, &target, &options).await?;
    Ok(Next::Done)
}

/// Orphans or deletes a terminating object's dependents, then removes its finalizer.
async fn check_terminating(manager: &Manager, key: &str) -> Result<Next, ApiError> {
    let client = &*manager.client;
    let Some((target, object)) = load(client, key).await? else { return Ok(Next::Done) };
    let metadata = Metadata::of(&object).unwrap_or_default();
    if !metadata.is_terminating() {
        return Ok(Next::Done);
    }
    let uid = object::uid(&object).to_owned();
    if metadata.has_finalizer(ORPHAN_FINALIZER) {
        let dependents = manager.graph.borrow().dependents_of(&uid);
        let in_flight = deletions_in_flight(largest_bytes(client, &dependents).await?);
        let (uid, dependents) = (uid.as_str(), stream::iter(dependents));
        let orphan = async |key: String| {
            if let Some((target, dependent)) = load(client, &key).await? {
                save_owners(client, &target, dependent, |owner| uid_of(owner) != uid).await?;
            }
            Ok::<(), ApiError>(())
        };
        // One conflict does not stop the others, or a retry could make little progress.
        let results = dependents.map(orphan).buffer_unordered(in_flight);
        results.fold(Ok(()), async |all, one| all.and(one)).await?;
        return remove_finalizer(client, &target, object, ORPHAN_FINALIZER).await;
    }
    if !metadata.has_finalizer(FOREGROUND_FINALIZER) {
        return Ok(Next::Done);
    }
    // The graph has queued the dependents, and queues this owner again after the last one that blocks it.
    if manager.graph.borrow().is_blocked(&uid) {
        return Ok(Next::Done);
    }
    remove_finalizer(client, &target, object, FOREGROUND_FINALIZER).await
}

async fn largest_bytes(client: &dyn Client, keys: &[String]) -> Result<usize, ApiError> {
    let mut largest = 0;
    for key in keys {
        let stored = client.records().get(key.as_bytes(), Read::Local).await?;
        largest = stored.map_or(0, |stored| stored.value.len()).max(largest);
        yield_now().await;
    }
    Ok(largest)
}

async fn load(client: &dyn Client, key: &str) -> Result<Option<(Target, Object)>, ApiError> {
    let Some(target) = write::target_of_key(client, key) else { return Ok(None) };
    let found = client.find(&target).await?;
    Ok(found.map(|(object, _)| (target, object)))
}

fn uid_of(owner: &Value) -> &str {
    owner["uid"].as_str().unwrap_or("")
}

fn blocks(object: &Object) -> bool {
    let owners = object::list_at(object, &["metadata", "ownerReferences"]);
    owners.iter().any(|owner| owner["blockOwnerDeletion"] == true)
}

/// Keeps only the owner references for which `stays` is true.
async fn save_owners(
    client: &dyn Client,
    target: &Target,
    mut object: Object,
    stays: impl Fn(&Value) -> bool,
) -> Result<Next, ApiError> {
    let mut owners = object::list_at(&object, &["metadata", "ownerReferences"]).to_vec();
    let count = owners.len();
    owners.retain(stays);
    if owners.len() == count {
        return Ok(Next::Done);
    }
    let metadata = object::metadata_mut(&mut object);
    match owners.is_empty() {
        true => drop(metadata.remove("ownerReferences")),
        false => drop(metadata.insert("ownerReferences", owners.into())),
    }
    write::update(client, target, object).await?;
    Ok(Next::Done)
}

/// Clears `blockOwnerDeletion` on all owner references.
async fn release_owners(
    client: &dyn Client,
    target: &Target,
    mut object: Object,
) -> Result<Next, ApiError> {
    let metadata = object::metadata_mut(&mut object);
    if let Some(Value::Array(owners)) = metadata.get_mut("ownerReferences") {
        for owner in owners {
            owner["blockOwnerDeletion"] = false.into();
        }
    }
    write::update(client, target, object).await?;
    Ok(Next::Again { after_ms: 0 })
}

async fn remove_finalizer(
    client: &dyn Client,
    target: &Target,
    mut object: Object,
    name: &str,
) -> Result<Next, ApiError> {
    let mut finalizers = object::finalizers(&object);
    finalizers.retain(|one| one != name);
    let metadata = object::metadata_mut(&mut object);
    metadata.insert("finalizers", finalizers.into());
    write::update(client, target, object).await?;
    Ok(Next::Done)
}
