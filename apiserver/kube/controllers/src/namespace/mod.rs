//! Empties terminating namespaces and then removes their finalizer.

pub mod conditions;

use std::rc::Rc;
use std::sync::Arc;

use http::Method;
use mainstay_access::authn::User;
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::client::Client;
use mainstay_kube_base::derived;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::remotes::Remote;
use mainstay_kube_base::write_context::{Deletion, Warnings};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::{DeleteOptions, Propagation};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::timer;

use self::conditions::Remaining;
use super::event::{Metadata, WatchEvent};
use super::identity::{Identified, delete_body};
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::{aggregated, write};

const FINALIZER: &str = "kubernetes";
/// The recheck interval of a namespace that is not yet empty.
const RETRY_MS: u64 = 1000;
/// How long a namespace must stay empty, for creations that other servers admitted just before the
/// deletion.
const EMPTY_FOR_MS: u64 = 2000;
/// Remaining objects of one kind whose finalizers are counted.
const SAMPLED_OBJECTS: usize = 500;

pub(super) fn notice(event: &WatchEvent<'_>) -> Option<Task> {
    let is_leaving = event.resource == "namespaces" && event.may_be_terminating();
    is_leaving.then(|| Task::new(Controller::Namespace, event.about))
}

/// Deletes a namespace's contents, then, when there were none for a while, its finalizer.
pub(super) async fn work(manager: &Manager, name: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::Namespace);
    let target = write::target(client, "", "namespaces", name)?;
    let Some((namespace, _)) = client.find(&target).await? else { return Ok(Next::Done) };
    let finalizers = object::list_at(&namespace, &["spec", "finalizers"]);
    if !object::is_being_deleted(&namespace) || !finalizers.iter().any(|one| one == FINALIZER) {
        return Ok(Next::Done);
    }
    let remotes = manager.remotes.remotes();
    let remaining = empty(manager.identified(Controller::Namespace), &remotes, name).await;
    let undiscovered =
        remotes.iter().filter(|remote| !remote.is_available || remote.described.is_none());
    let undiscovered: Vec<_> =
        undiscovered.map(|remote| format!("{}/{}", remote.group, remote.version)).collect();
    let mut new = namespace.clone();
    if remaining.set_conditions(&undiscovered, &mut new, &write::now().seconds()) {
        object::metadata_mut(&mut new).remove("resourceVersion");
        write::update(client, &Target { subresource: "status".into(), ..target.clone() }, new)
            .await?;
    }
    if derived::lacks_resources() {
        return Err(ApiError::internal(
            "it may have objects of resources that have no room in memory",
        ));
    }
    let uid = object::uid(&namespace);
    let now_ms = timer::monotonic_ms();
    if !remaining.is_nothing() || !undiscovered.is_empty() {
        manager.empty_since_ms.borrow_mut().remove(uid);
        return Ok(Next::Again { after_ms: RETRY_MS });
    }
    let since_ms = *manager.empty_since_ms.borrow_mut().entry(uid.to_owned()).or_insert(now_ms);
    if let left_ms @ 1.. = (since_ms + EMPTY_FOR_MS).saturating_sub(now_ms) {
        return Ok(Next::Again { after_ms: left_ms.min(RETRY_MS) });
    }
    finalize(client, &target, uid).await?;
    manager.empty_since_ms.borrow_mut().remove(uid);
    Ok(Next::Done)
}

/// Deletes a namespace's contents and returns what remains. A failure of one kind does not stop the
/// others, but the pods must be gone first, so that none outlives its network policies (CVE-2024-7598).
async fn empty(client: &Identified, remotes: &[Arc<Remote>], name: &str) -> Remaining {
    let mut remaining = Remaining::default();
    let is_pods =
        |entry: &Entry| entry.resource.group.is_empty() && entry.resource.plural == "pods";
    let mut entries = client.inner.catalog().stored();
    entries.sort_by_key(|entry| !is_pods(entry));
    for entry in entries.iter().filter(|entry| entry.resource.namespaced) {
        if let Err(error) = empty_of(client, entry, name, &mut remaining).await {
            remaining.errors.push(error.to_string());
        }
        if is_pods(entry) && !remaining.is_nothing() {
            return remaining;
        }
    }
    for resource in aggregated::resources_with(remotes, &["delete"]) {
        if resource.is_namespaced
            && resource.remote.is_available
            && let Err(error) = empty_of_aggregated(client, &resource, name, &mut remaining).await
        {
            remaining.errors.push(error.to_string());
        }
    }
    remaining
}

fn in_background() -> DeleteOptions {
    DeleteOptions { propagation: Some(Propagation::Background), ..DeleteOptions::default() }
}

async fn empty_of_aggregated(
    client: &Identified,
    resource: &aggregated::Resource,
    namespace: &str,
    remaining: &mut Remaining,
) -> Result<(), ApiError> {
    let delete = async |name: &str| {
        resource
            .write(
                client,
                Method::DELETE,
                &resource.path(namespace, name),
                delete_body(&in_background()),
            )
            .await
    };
    if resource.has("deletecollection") {
        delete("").await?;
    }
    let mut names = Vec::new();
    let mut count = |object: &Object| {
        *remaining
            .objects
            .entry(format!("{}.{}", resource.plural, resource.remote.group))
            .or_default() += 1;
        for finalizer in object::finalizers(object) {
            remaining.count_finalizer(finalizer);
        }
        names.push(object::name(object).to_owned());
    };
    if resource.has("list") {
        resource.list(client.into(), namespace, &mut count).await?;
    }
    for name in names.iter().filter(|_| !resource.has("deletecollection")) {
        delete(name).await?;
    }
    Ok(())
}

async fn empty_of(
    client: &dyn Client,
    entry: &Rc<Entry>,
    namespace: &str,
    remaining: &mut Remaining,
) -> Result<(), ApiError> {
    let directory = entry.directory(namespace);
    let range = |limit| client.records().range(&directory, b"", limit, Read::Quorum);
    if range(1).await?.items.is_empty() {
        return Ok(());
    }
    let target = Target {
        entry: entry.clone(),
        namespace: namespace.into(),
        name: "".into(),
        subresource: "".into(),
    };
    let user = User::server();
    let notes = Warnings::default();
    let deletion = Deletion { user: &user, notes: &notes, of_collection: true };
    client.delete_as(&target, &in_background(), write::now(), Some(deletion)).await?;
    let page = range(SAMPLED_OBJECTS).await?;
    let count = page.items.len() + page.remaining;
    if count == 0 {
        return Ok(());
    }
    let what = format!("{}.{}", entry.resource.plural, entry.resource.group);
    *remaining.objects.entry(what).or_default() += count;
    for item in &page.items {
        let stored = item.load();
        let key = String::from_utf8_lossy(&stored.key);
        let metadata = Metadata::read(&key, &stored.value).unwrap_or_default();
        for finalizer in metadata.finalizers.unwrap_or_default() {
            remaining.count_finalizer(finalizer);
        }
    }
    Ok(())
}

/// Removes the finalizer `kubernetes`, as any client can by way of `finalize`.
async fn finalize(client: &dyn Client, target: &Target, uid: &str) -> Result<(), ApiError> {
    let found = client.find(target).await?.filter(|(found, _)| object::uid(found) == uid);
    let Some((mut namespace, _)) = found else { return Ok(()) };
    let spec = object::map_mut(&mut namespace, "spec");
    let mut finalizers = object::list(spec, "finalizers").to_vec();
    finalizers.retain(|finalizer| finalizer != FINALIZER);
    spec.insert("finalizers".to_owned(), finalizers.into());
    let target = Target { subresource: "finalize".into(), ..target.clone() };
    write::update(client, &target, namespace).await
}
