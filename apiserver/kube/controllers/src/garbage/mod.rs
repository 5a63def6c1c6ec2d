//! The garbage collector deletes objects whose `ownerReferences` are all gone. An owner is deleted
//! before its dependents (background), after them (foreground) or without them (orphan).

pub(crate) mod graph;
mod place;
mod polled;

use std::collections::HashSet;

use futures_util::{StreamExt as _, stream};
use http::StatusCode;
use mainstay_json::{Value, json};
use mainstay_machinery::metadata::{FOREGROUND_FINALIZER, ORPHAN_FINALIZER};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::{DeleteOptions, Propagation};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::timer;

use self::graph::Check;
use self::place::Place;
pub(super) use self::polled::Polled;
use super::event::{Metadata, OwnerReference, WatchEvent, may_have};
use super::identity::Identified;
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::{aggregated, write};
use crate::limits::deletions_in_flight;
use mainstay_kube_base::catalog::{Catalog, Target};
use mainstay_kube_base::client::Client;
use mainstay_kube_base::derived::Share;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::storage::keys;
use mainstay_kube_base::{crd, remotes};

const OWNERS: &str = "ownerReferences";

/// The task that lists the aggregated servers.
const POLL: &str = "aggregated servers";
/// The shortest pause between such listings, and the pause as a multiple of the last one's duration.
const POLL_MS: u64 = 5000;
const POLL_FACTOR: u64 = 20;
/// The time for the catalog and the table of APIServices to follow a change, and for a burst of writes.
const SETTLE_MS: u64 = 1000;
/// The pause of a task that has read a newer object than the graph has.
const LAG_MS: u64 = 20;

/// Updates the graph and returns the resulting tasks.
pub(super) fn notice(manager: &Manager, event: &WatchEvent<'_>) -> Vec<Task> {
    if event.resource == remotes::GROUP {
        poll_soon(manager);
    }
    if event.resource == crd::GROUP && event.is_gone() {
        // What is left of its objects blocks nobody.
        recheck_waiting(manager, keys::ROOT, SETTLE_MS);
    }
    let mut graph = manager.graph.borrow_mut();
    let checks = match event.new {
        Some(bytes) => {
            let matters = graph.knows(event.key)
                || may_have(bytes, "ownerReferences")
                || event.may_be_terminating();
            let metadata = matters.then(|| Metadata::read(event.key, bytes)).flatten();
            metadata.map(|metadata| graph.put(event.key, event.namespace(), &metadata))
        }
        None if graph.is_empty() => None,
        None => {
            let metadata = event.old.and_then(|bytes| Metadata::read(event.key, bytes));
            Some(graph.remove(event.key, &metadata.and_then(|one| one.uid).unwrap_or_default()))
        }
    };
    checks.unwrap_or_default().into_iter().map(task).collect()
}

fn poll_soon(manager: &Manager) {
    manager.add_after([Task::new(Controller::GarbageCollector, POLL)], SETTLE_MS);
}

fn recheck_waiting(manager: &Manager, prefix: &str, after_ms: u64) {
    let graph = manager.graph.borrow();
    let keys = graph.waiting().filter(|key| key.starts_with(prefix));
    manager.add_after(keys.map(|key| task(Check::Leaving(key.to_owned()))), after_ms);
}

fn client(manager: &Manager) -> &Identified {
    manager.identified(Controller::GarbageCollector)
}

fn task(check: Check) -> Task {
    let about = match check {
        Check::Owner(uid) => format!("owner {uid}"),
        Check::Dependent(key) => format!("dependent {key}"),
        Check::Leaving(key) => format!("leaving {key}"),
    };
    Task::new(Controller::GarbageCollector, about)
}

/// The object that a task reads, as [`WatchEvent::about`] names it.
pub(super) fn object_of(about: &str) -> &str {
    let key = about.split_once(' ').and_then(|(_, key)| key.strip_prefix(keys::ROOT));
    key.and_then(|key| key.split_once('/')).map_or("", |(_, object)| object)
}

pub(super) async fn work(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let (check, key) = match about.split_once(' ') {
        Some(("owner", uid)) => return check_owner(manager, uid).await,
        Some(parts) if about != POLL => parts,
        _ => return poll(manager).await,
    };
    let Some((place, object)) = load(manager, key).await? else { return Ok(Next::Done) };
    let result = match check {
        "dependent" => check_dependent(manager, &place, &object).await,
        _ => check_terminating(manager, &place, &object).await,
    };
    if let Err(error) = &result
        && error.code() != StatusCode::CONFLICT
    {
        let reference = json!({
            "apiVersion": object::text(&object, "apiVersion"), "kind": object::text(&object, "kind"),
            "namespace": object::namespace(&object), "name": object::name(&object), "uid": object::uid(&object),
        });
        let client: &dyn Client = client(manager);
        client
            .warn(
                "garbage-collector-controller",
                &reference,
                "GarbageCollectionFailed",
                &error.to_string(),
            )
            .await;
    }
    result
}

async fn poll(manager: &Manager) -> Result<Next, ApiError> {
    let begun_ms = timer::monotonic_ms();
    let result = sync(manager).await;
    // A listing does not show that a finalizer was removed and added again.
    recheck_waiting(manager, "/apis/", 0);
    Ok(match result {
        Ok(()) if manager.remotes.remotes().is_empty() => Next::Done,
        Ok(()) => {
            Next::Again { after_ms: POLL_MS.max(POLL_FACTOR * (timer::monotonic_ms() - begun_ms)) }
        }
        // The owners that wait for it report the failure.
        Err(_) => Next::Again { after_ms: 2 * POLL_MS },
    })
}

/// Adds the current objects of aggregated servers to the graph. Fails unless the graph is then complete.
async fn sync(manager: &Manager) -> Result<(), ApiError> {
    // Each listing finds the owners that are still to orphan their dependents, which cause a listing.
    let queue = |checks: Vec<Check>| {
        for check in checks {
            let after_ms = if matches!(check, Check::Leaving(_)) { SETTLE_MS } else { 0 };
            manager.add_after([task(check)], after_ms);
        }
    };
    let remotes = manager.remotes.remotes();
    let synced = manager.polled.sync(client(manager), &remotes, &manager.graph, &queue).await;
    let lacks_room = manager.graph.borrow().is_full() || Share::ApiServices.is_short();
    let synced =
        if lacks_room { Err("there is no room for them in memory".to_owned()) } else { synced };
    synced.map_err(|reason| ApiError::internal(format!("cannot list all dependents: {reason}")))
}

/// The state of an owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Owner {
    There,
    /// It is being deleted, and waits for its dependents to go first.
    Waiting,
    Absent,
    /// A namespaced owner of a cluster-scoped object, which is never collected.
    Invalid,
}

/// Where an owner would be, and whether it is namespaced. `None` if its kind is not served.
fn place_of_owner(
    manager: &Manager,
    reference: &OwnerReference,
    namespace: &str,
) -> Option<(Place, bool)> {
    let is_it = |api_version: &str, kind: &str| {
        kind == reference.kind && api_version == reference.api_version
    };
    let remotes = manager.remotes.remotes();
    let mut remotes = remotes.iter();
    if let Some(remote) = remotes
        .find(|one| reference.api_version.split_once('/') == Some((&one.group, &one.version)))
    {
        let resource = aggregated::resources_of(remote).find(|one| one.kind == reference.kind)?;
        // The name is its writer's choice, and must not lead to another path.
        let is_segment =
            !reference.name.contains('/') && !["", ".", ".."].contains(&reference.name.as_str());
        let path = resource.path(namespace, &reference.name);
        let is_namespaced = resource.is_namespaced;
        return is_segment.then_some((Place::Aggregated(resource, path), is_namespaced));
    }
    let mut all = client(manager).inner.catalog().all().into_iter();
    let entry =
        all.find(|entry| entry.resource.stored && is_it(&entry.api_version, &entry.resource.kind))?;
    let is_namespaced = entry.resource.namespaced;
    let namespace = if is_namespaced { namespace } else { "" }.into();
    let target =
        Target { entry, namespace, name: reference.name.as_str().into(), subresource: "".into() };
    Some((Place::Stored(target), is_namespaced))
}

/// Looks up an owner in its dependents' namespace, or at cluster scope.
async fn find_owner(
    manager: &Manager,
    reference: &OwnerReference,
    namespace: &str,
) -> Result<Owner, ApiError> {
    let place = match place_of_owner(manager, reference, namespace) {
        Some((_, true)) if namespace.is_empty() => return Ok(Owner::Invalid),
        Some((place, _)) => place,
        None if manager.graph.borrow().is_deleted(reference, namespace) => {
            return Ok(Owner::Absent);
        }
        // The kind may be defined later, so its dependents are not deleted.
        None => {
            let OwnerReference { kind, api_version, .. } = reference;
            return Err(ApiError::internal(format!(
                "an owner reference names the unknown kind {kind} in {api_version}"
            )));
        }
    };
    let found =
        place.get(client(manager)).await?.filter(|owner| object::uid(owner) == reference.uid);
    let Some(owner) = found else { return Ok(Owner::Absent) };
    if let Place::Aggregated(resource, path) = &place {
        manager.polled.expect(resource, path, &reference.uid);
    }
    let waits = object::is_being_deleted(&owner)
        && object::finalizers(&owner).iter().any(|one| one == FOREGROUND_FINALIZER);
    Ok(if waits { Owner::Waiting } else { Owner::There })
}

/// Queues all dependents of an absent or waiting owner.
async fn check_owner(manager: &Manager, uid: &str) -> Result<Next, ApiError> {
    let known = manager.graph.borrow().owner(uid);
    let Some((reference, namespace)) = known else { return Ok(Next::Done) };
    if find_owner(manager, &reference, &namespace).await? != Owner::There {
        let dependents = manager.graph.borrow().dependents_of(uid);
        manager.add(dependents.into_iter().map(|key| task(Check::Dependent(key))));
    }
    Ok(Next::Done)
}

/// Deletes an object whose owners are all gone, or else removes its dangling references.
async fn check_dependent(
    manager: &Manager,
    place: &Place,
    object: &Object,
) -> Result<Next, ApiError> {
    let client = client(manager);
    let metadata = Metadata::of(object).unwrap_or_default();
    if metadata.is_terminating() || metadata.owners().is_empty() {
        return Ok(Next::Done);
    }
    let mut is_owned = false;
    let mut is_awaited = false;
    let mut gone = HashSet::new();
    for (number, reference) in metadata.owners().iter().enumerate() {
        if number > 0 {
            // There may be thousands, all looked up in memory.
            pace().await;
        }
        match find_owner(manager, reference, object::namespace(object)).await? {
            Owner::Invalid => return Ok(Next::Done),
            Owner::There => is_owned = true,
            state @ (Owner::Waiting | Owner::Absent) => {
                is_awaited |= state == Owner::Waiting;
                gone.insert(reference.uid.as_str());
            }
        }
    }
    if is_awaited && matches!(place, Place::Aggregated(..)) {
        poll_soon(manager);
    }
    if is_owned {
        place
            .edit(client, object, OWNERS, &|all| all.retain(|one| !gone.contains(uid_of(one))))
            .await?;
        return Ok(Next::Done);
    }
    if is_awaited {
        // Its own dependents decide how it is deleted. If some cannot be listed, its owner stays anyway.
        let _reported_by_the_owner = sync(manager).await;
    }
    let own = manager.graph.borrow().dependents_of(object::uid(object));
    let has_waiting_dependents = is_awaited && !own.is_empty();
    let blocks = metadata.owners().iter().any(|owner| owner.block_owner_deletion == Some(true));
    if has_waiting_dependents && manager.graph.borrow().any_waits(&own) && blocks {
        // Break the cycle, or each would wait for the other forever.
        let release = |all: &mut Vec<Value>| {
            all.iter_mut().for_each(|one| one["blockOwnerDeletion"] = false.into())
        };
        place.edit(client, object, OWNERS, &release).await?;
        return Ok(Next::Again { after_ms: 0 });
    }
    let propagation = match () {
        () if has_waiting_dependents => Propagation::Foreground,
        () if metadata.has_finalizer(ORPHAN_FINALIZER) => Propagation::Orphan,
        () if metadata.has_finalizer(FOREGROUND_FINALIZER) => Propagation::Foreground,
        () => Propagation::Background,
    };
    let options = DeleteOptions {
        uid: Some(object::uid(object).to_owned()),
        resource_version: Some(object::meta_text(object, "resourceVersion").to_owned()),
        propagation: Some(propagation),
        ..DeleteOptions::default()
    };
    place.delete(client, &options).await?;
    Ok(Next::Done)
}

/// Removes a terminating object's finalizer once its dependents are orphaned, or none blocks it.
async fn check_terminating(
    manager: &Manager,
    place: &Place,
    object: &Object,
) -> Result<Next, ApiError> {
    let uid = object::uid(object);
    let metadata = Metadata::of(object).unwrap_or_default();
    let finalizer = [ORPHAN_FINALIZER, FOREGROUND_FINALIZER]
        .into_iter()
        .find(|name| metadata.has_finalizer(name));
    let Some(finalizer) = finalizer.filter(|_| metadata.is_terminating()) else {
        return Ok(Next::Done);
    };
    let revision = object::meta_text(object, "resourceVersion").parse().unwrap_or(0);
    if matches!(place, Place::Stored(_)) && manager.revision.get() < revision {
        return Ok(Next::Again { after_ms: LAG_MS });
    }
    sync(manager).await?;
    if finalizer == ORPHAN_FINALIZER {
        orphan_dependents(manager, uid).await?;
    } else {
        // The graph has queued the dependents, and queues this owner again after the last one that blocks it.
        let blocking = manager.graph.borrow().blocking(uid);
        for key in blocking {
            if locate(manager, &key).await?.is_some() {
                return Ok(Next::Done);
            }
        }
    }
    place
        .edit(client(manager), object, "finalizers", &|all| all.retain(|one| one != finalizer))
        .await?;
    Ok(Next::Done)
}

async fn orphan_dependents(manager: &Manager, uid: &str) -> Result<(), ApiError> {
    let dependents = manager.graph.borrow().dependents_of(uid);
    let largest_bytes = largest_bytes(client(manager), &dependents).await?;
    let in_flight = deletions_in_flight(largest_bytes);
    let _turn = manager.large.turn_of_dependents(largest_bytes).await;
    let orphan = async |key: String| {
        let Some((place, dependent)) = load(manager, &key).await? else { return Ok(()) };
        place
            .edit(client(manager), &dependent, OWNERS, &|all| all.retain(|one| uid_of(one) != uid))
            .await
    };
    // One conflict does not stop the others, or a retry could make little progress.
    let results = stream::iter(dependents).map(orphan).buffer_unordered(in_flight);
    results.fold(Ok(()), async |all, one| all.and(one)).await
}

async fn largest_bytes(client: &dyn Client, keys: &[String]) -> Result<usize, ApiError> {
    let mut largest = 0;
    for key in keys.iter().filter(|key| key.starts_with(keys::ROOT)) {
        let stored = client.records().get(key.as_bytes(), Read::Local).await?;
        largest = stored.map_or(0, |stored| stored.value.len()).max(largest);
        pace().await;
    }
    Ok(largest)
}

/// The place of a key of the graph. `None` if its CRD or APIService is gone, so that it is not an object any more.
async fn locate(manager: &Manager, key: &str) -> Result<Option<Place>, ApiError> {
    let client: &dyn Client = client(manager);
    let Some(parts) = keys::parse(key) else {
        return Ok(manager
            .polled
            .resource_of(key)
            .map(|resource| Place::Aggregated(resource, key.to_owned())));
    };
    if let Some(target) = client.catalog().target_of_key(key) {
        return Ok(Some(Place::Stored(target)));
    }
    let needed = match Catalog::definition_name(parts.storage_prefix) {
        Some(name) => write::target(client, crd::GROUP, crd::PLURAL, &name)?.key(),
        None => key.to_owned(),
    };
    match client.records().get(needed.as_bytes(), Read::Quorum).await? {
        Some(_) => Err(ApiError::internal(format!("{key} is not served in any version"))),
        None => Ok(None),
    }
}

async fn load(manager: &Manager, key: &str) -> Result<Option<(Place, Object)>, ApiError> {
    let Some(place) = locate(manager, key).await? else { return Ok(None) };
    Ok(place.get(client(manager)).await?.map(|object| (place, object)))
}

fn uid_of(owner: &Value) -> &str {
    owner["uid"].as_str().unwrap_or("")
}
