//! Holds up the deletions that a controller manager would finish without knowing all resources.
//!
//! It finds the resources by discovery. Without some of them it takes a namespace for empty, or an owner for one without
//! dependents, and later deletes the objects that were to be orphaned.

use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::derived::lacks_resources;
use mainstay_kube_base::lister::{Read, Records};
use mainstay_kube_base::remotes::Table;
use mainstay_kube_base::webhook::Network;
use mainstay_machinery::metadata::{FOREGROUND_FINALIZER, ORPHAN_FINALIZER};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use memchr::memmem::Finder;

use crate::aggregated::{self, COLLECTED_VERBS, Caller};
use crate::identity;
use crate::limits::{DEPENDENT_PAGE_RECORDS, UNDISCOVERED_MS};
use crate::names::{ACCOUNTS, Controller};

/// Where dependents are looked for.
#[derive(Clone, Copy)]
pub struct Sources<'a> {
    pub records: &'a dyn Records,
    pub remotes: &'a Table,
    pub network: &'a dyn Network,
}

/// Refuses to replace the terminating object `old`, or to delete it without a `new`, if that ends its wait for other
/// objects too early.
pub async fn check(
    Sources { records, remotes, network }: Sources<'_>,
    entry: &Entry,
    old: &Object,
    new: Option<&Object>,
) -> Result<(), ApiError> {
    let ends = |waits: &dyn Fn(&Object) -> bool| waits(old) && !new.is_some_and(waits);
    let drops =
        |name: &str| ends(&|object| object::finalizers(object).iter().any(|own| own == name));
    let is_namespace = entry.resource.group.is_empty() && entry.resource.plural == "namespaces";
    let ends_namespace = is_namespace
        && ends(&|object| !object::list_at(object, &["spec", "finalizers"]).is_empty());
    let ends_orphaning = drops(ORPHAN_FINALIZER);
    if !(ends_namespace || ends_orphaning || drops(FOREGROUND_FINALIZER)) {
        return Ok(());
    }
    if !(records.catalog().is_synced() && remotes.is_synced()) {
        let reason = "the deletion cannot finish until the server has read its CustomResourceDefinitions and APIServices";
        return Err(ApiError::too_many_requests(reason, 1));
    }
    if lacks_resources() {
        return Err(ApiError::internal(
            "the deletion cannot finish while CustomResourceDefinitions or APIServices have no room in memory, \
             because their objects may depend on it. Delete some, or raise --max-memory-bytes",
        ));
    }
    if !ends_orphaning {
        return Ok(());
    }
    // Each start counts as a beginning, so a shortage before it needs no record.
    for resource in records.catalog().served_lately(UNDISCOVERED_MS) {
        if let Some(dependent) = first_dependent(records, &resource, old).await? {
            let row = &resource.resource;
            return Err(not_orphaned(&row.plural, &row.group, &dependent));
        }
    }
    check_aggregated(remotes, network, old).await
}

/// Looks for dependents of `owner` in the aggregated servers that have only just become available.
async fn check_aggregated(
    remotes: &Table,
    network: &dyn Network,
    owner: &Object,
) -> Result<(), ApiError> {
    let remotes = remotes.served_lately(UNDISCOVERED_MS);
    if let Some(remote) = remotes.iter().find(|remote| remote.described.is_none()) {
        let reason = format!(
            "the deletion cannot finish until the resources of the APIService {} are known",
            remote.name
        );
        return Err(ApiError::too_many_requests(reason, 1));
    }
    let user = identity::user(ACCOUNTS[Controller::GarbageCollector as usize]);
    let namespace = object::namespace(owner);
    for resource in aggregated::resources_with(&remotes, &COLLECTED_VERBS) {
        if !namespace.is_empty() && !resource.is_namespaced {
            continue;
        }
        let mut dependent = None;
        let mut note = |found: &Object| {
            if depends_on(found, owner) {
                dependent = Some(object::name(found).to_owned());
            }
        };
        resource.list(Caller { network, user: &user }, namespace, &mut note).await?;
        if let Some(dependent) = dependent {
            return Err(not_orphaned(&resource.plural, &resource.remote.group, &dependent));
        }
    }
    Ok(())
}

fn not_orphaned(plural: &str, group: &str, dependent: &str) -> ApiError {
    ApiError::internal(format!(
        "the deletion cannot finish yet, because {plural}.{group} {dependent:?} is not orphaned. That resource has \
         only just come to be served, and the garbage collector may not know it"
    ))
}

fn depends_on(found: &Object, owner: &Object) -> bool {
    let uid = object::uid(owner);
    let owners = object::list_at(found, &["metadata", "ownerReferences"]);
    object::uid(found) != uid && owners.iter().any(|one| one["uid"] == uid)
}

/// The name of another object of `resource` that refers to `owner`.
async fn first_dependent(
    records: &dyn Records,
    resource: &Entry,
    owner: &Object,
) -> Result<Option<String>, ApiError> {
    let namespace = object::namespace(owner);
    if !namespace.is_empty() && !resource.resource.namespaced {
        return Ok(None);
    }
    let finder = Finder::new(object::uid(owner));
    let directory = resource.directory(namespace);
    let mut start = Vec::new();
    loop {
        let page = records.range(&directory, &start, DEPENDENT_PAGE_RECORDS, Read::Local).await?;
        for item in &page.items {
            let stored = &item.load();
            mainstay_request::steps(stored.value.len() / 1024);
            if finder.find(&stored.value).is_none() {
                continue;
            }
            let found = records.decode_stored(stored)?;
            if depends_on(&found, owner) {
                return Ok(Some(object::name(&found).to_owned()));
            }
        }
        match page.next_key() {
            Some(next) => start = next,
            None => return Ok(None),
        }
    }
}
