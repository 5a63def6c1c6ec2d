//! Whether an object is related to a node, which mostly means that a pod on the node uses it.
//!
//! A grant does not wait for the index of pods by node: it takes the pods that the index has, and checks the
//! revision of the one that grants access. Only a refusal waits for the index to catch up.

use std::rc::Rc;

use bytes::Bytes;
use mainstay_json::parser::may_mention;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::limits::LIST_CHUNK_RECORDS;
use mainstay_kube_base::lister::{Lister, Read};
use mainstay_kube_base::pod_references::{self, NODE_NAME, is_on};
use mainstay_kube_base::storage::{PageItem, Stored};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use memchr::memmem;

use super::super::Attributes;
use crate::authz::authorizers::Authorizers;
use crate::limits::SCAN_OBJECTS_MAX;

/// The pod through which a node may read an object. The grant holds while that pod is unchanged.
#[derive(Clone)]
pub struct Related {
    pod_key: Bytes,
    revision: i64,
}

impl Related {
    async fn holds(&self, lister: &dyn Lister) -> Result<bool, ApiError> {
        let Some(pods) = lister.catalog().entry("", "v1", "pods") else { return Ok(false) };
        let stored = lister.record(pods, &self.pod_key, Read::Local).await?;
        Ok(stored.is_some_and(|stored| stored.revision == self.revision))
    }
}

/// Builds the index of pods by node, if the cluster has many nodes.
pub async fn build_index(lister: &dyn Lister) -> Result<(), ApiError> {
    let entries = ["nodes", "pods"].map(|resource| lister.catalog().entry("", "v1", resource));
    if let [Some(nodes), Some(pods)] = entries
        && lister.page(nodes, "", b"", SCAN_OBJECTS_MAX).await?.remaining > 0
    {
        lister.on_node(pods, "", "", true).await?;
    }
    Ok(())
}

pub(super) async fn is_related(
    lister: &dyn Lister,
    authorizers: &Authorizers,
    node: &str,
    attributes: &Attributes<'_>,
) -> Result<bool, ApiError> {
    let Attributes { namespace, resource, name, .. } = *attributes;
    match resource {
        "pods" | "volumeattachments" | "resourceslices" | "podcertificaterequests" => {
            let Some((entry, stored)) = find(lister, attributes).await? else { return Ok(false) };
            match NODE_NAME.decode(&stored.value) {
                Some(object) => Ok(is_on(node, &object)),
                None => Ok(is_on(node, &*lister.any_object(entry, &stored).await?)),
            }
        }
        "persistentvolumes" => {
            let Some((entry, stored)) = find(lister, attributes).await? else { return Ok(false) };
            let volume = lister.any_object(entry, &stored).await?;
            match pod_references::claim_of_volume(&volume) {
                Some((namespace, claim)) => {
                    has_pod(lister, authorizers, node, &namespace, "persistentvolumeclaims", &claim)
                        .await
                }
                None => Ok(false),
            }
        }
        "secrets" => Ok(has_pod(lister, authorizers, node, namespace, resource, name).await?
            || has_volume(lister, authorizers, node, namespace, name).await?),
        _ => has_pod(lister, authorizers, node, namespace, resource, name).await,
    }
}

async fn find<'a>(
    lister: &'a dyn Lister,
    attributes: &Attributes<'_>,
) -> Result<Option<(&'a Entry, Stored)>, ApiError> {
    let Attributes { group, version, resource, namespace, name, .. } = *attributes;
    // An access review need not name a version.
    let entry =
        [version, "v1"].into_iter().find_map(|one| lister.catalog().entry(group, one, resource));
    let Some(entry) = entry else { return Ok(None) };
    let stored = lister.record(entry, entry.key(namespace, name).as_bytes(), Read::Local).await?;
    Ok(stored.map(|stored| (&**entry, stored)))
}

/// Whether a pod on the node mounts a persistent volume that needs the secret.
async fn has_volume(
    lister: &dyn Lister,
    authorizers: &Authorizers,
    node: &str,
    namespace: &str,
    name: &str,
) -> Result<bool, ApiError> {
    let index = &authorizers.volume_secrets;
    let secret = (namespace.into(), name.into());
    let namespace = match index.namespaces(&secret).as_slice() {
        [] => return Ok(false),
        [only] => only.clone(),
        _ => String::new(),
    };
    let needs_secret = |pod: &Object| {
        let mut claims = pod_references::volume_claims(pod);
        claims.any(|claim| index.is_needed_by(&secret, object::namespace(pod), &claim))
    };
    Ok(find_pod(lister, node, &namespace, None, needs_secret).await?.is_some())
}

/// Whether a pod on the node uses an object of its namespace.
async fn has_pod(
    lister: &dyn Lister,
    authorizers: &Authorizers,
    node: &str,
    namespace: &str,
    resource: &str,
    name: &str,
) -> Result<bool, ApiError> {
    if namespace.is_empty() || name.is_empty() {
        return Ok(false);
    }
    let key = format!("{node} {namespace} {resource} {name}");
    let cached = authorizers.related.borrow_mut().get(&key);
    if let Some(related) = cached
        && related.holds(lister).await?
    {
        return Ok(true);
    }
    // The name of an ephemeral volume's claim is derived, and not in the pod.
    let mentioned = (resource != "persistentvolumeclaims").then_some(name);
    let related =
        find_pod(lister, node, namespace, mentioned, |pod| uses(pod, resource, name)).await?;
    let Some(related) = related else { return Ok(false) };
    authorizers.related.borrow_mut().put(&key, related);
    Ok(true)
}

fn uses(pod: &Object, resource: &str, name: &str) -> bool {
    match resource {
        "serviceaccounts" => object::text_at(pod, &["spec", "serviceAccountName"]) == name,
        "secrets" => pod_references::secrets(pod).any(|one| one == name),
        "configmaps" => pod_references::config_maps(pod).any(|one| one == name),
        "persistentvolumeclaims" => pod_references::volume_claims(pod).any(|one| one == name),
        "resourceclaims" => pod_references::resource_claims(pod).any(|one| one == name),
        _ => false,
    }
}

/// The first pod on the node that satisfies `predicate`, in one namespace or, if that is empty, in
/// any. Mirror pods grant nothing, because the kubelet creates them itself. Pods whose bytes lack
/// the name that must be `mentioned` are not decoded, and others only as far as they have references.
async fn find_pod(
    lister: &dyn Lister,
    node: &str,
    namespace: &str,
    mentioned: Option<&str>,
    predicate: impl Fn(&Object) -> bool,
) -> Result<Option<Related>, ApiError> {
    let Some(pods) = lister.catalog().entry("", "v1", "pods") else { return Ok(None) };
    let directory = pods.directory(namespace);
    let prefix = directory.as_bytes();
    let search = |items: &[PageItem]| -> Result<Option<Related>, ApiError> {
        // Most pods are on other nodes, which their bytes show without decoding.
        let candidates = items.iter().filter(|item| item.key().starts_with(prefix));
        let candidates = candidates.map(PageItem::load).filter(|stored| {
            mentioned.is_none_or(|name| may_mention(&stored.value, name))
                && memmem::find(&stored.value, node.as_bytes()).is_some()
        });
        for stored in candidates {
            let pod = match pod_references::POD_MEMBERS.decode(&stored.value) {
                Some(pod) => Rc::new(pod),
                None => lister.object(pods, &stored)?,
            };
            if is_on(node, &pod) && !pod_references::is_mirror(&pod) && predicate(&pod) {
                return Ok(Some(Related {
                    pod_key: stored.key.clone(),
                    revision: stored.revision,
                }));
            }
        }
        Ok(None)
    };
    // A request that waits for the index's task holds its flow control seat for several rounds of the
    // scheduler. When all nodes resume their watches at once, that would fill the queues.
    let seen = lister.last_seen_on_node(pods, namespace, node).unwrap_or_default();
    for key in seen.iter().filter(|key| key.starts_with(prefix)) {
        let pod = lister.record(pods, key, Read::Local).await?.map(PageItem::from);
        if let Ok(Some(related)) = search(pod.as_slice())
            && related.holds(lister).await?
        {
            return Ok(Some(related));
        }
    }
    if let Some(page) = lister.on_node(pods, namespace, node, false).await? {
        return search(&page.items);
    }
    let read = async |start: &[u8], limit: usize| lister.page(pods, namespace, start, limit).await;
    let mut page = read(prefix, SCAN_OBJECTS_MAX).await?;
    if page.remaining > 0
        && let Some(page) = lister.on_node(pods, namespace, node, true).await?
    {
        return search(&page.items);
    }
    loop {
        let found = search(&page.items)?;
        let Some(next) = page.next_key().filter(|_| found.is_none()) else { return Ok(found) };
        page = read(&next, LIST_CHUNK_RECORDS).await?;
    }
}
