//! Whether an object is related to a node, which mostly means that a pod on the node uses it.

use bytes::Bytes;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use memchr::memmem;

use super::super::Attributes;
use crate::limits::{BY_NODE_FEW, LIST_CHUNK_RECORDS};
use crate::pod_references;
use crate::registry::{Registry, Target, storage_error};
use crate::storage::Stored;

/// The pod through which a node may read an object. The grant holds while that pod is unchanged.
#[derive(Clone)]
pub(crate) struct Related {
    pod_key: Bytes,
    revision: i64,
}

pub(super) async fn is_related(
    registry: &Registry,
    node: &str,
    attributes: &Attributes<'_>,
) -> Result<bool, ApiError> {
    let Attributes { namespace, resource, name, .. } = *attributes;
    match resource {
        "pods" | "volumeattachments" | "resourceslices" | "podcertificaterequests" => {
            let object = find(registry, attributes).await?;
            Ok(object.is_some_and(|object| is_on(node, &object)))
        }
        "persistentvolumes" => {
            let volume = find(registry, attributes).await?;
            match volume.as_ref().and_then(pod_references::claim_of_volume) {
                Some((namespace, claim)) => {
                    has_pod(registry, node, &namespace, "persistentvolumeclaims", &claim).await
                }
                None => Ok(false),
            }
        }
        "secrets" => Ok(has_pod(registry, node, namespace, resource, name).await?
            || has_volume(registry, node, namespace, name).await?),
        _ => has_pod(registry, node, namespace, resource, name).await,
    }
}

fn is_on(node: &str, object: &Object) -> bool {
    object::text_at(object, &["spec", "nodeName"]) == node
}

async fn find(
    registry: &Registry,
    attributes: &Attributes<'_>,
) -> Result<Option<Object>, ApiError> {
    let Attributes { group, version, resource, namespace, name, .. } = *attributes;
    // An access review need not name a version.
    let entry =
        [version, "v1"].into_iter().find_map(|one| registry.catalog.entry(group, one, resource));
    let Some(entry) = entry else { return Ok(None) };
    let namespace = if entry.resource.namespaced { namespace } else { "" };
    let target = Target {
        entry: entry.clone(),
        namespace: namespace.into(),
        name: name.into(),
        subresource: "".into(),
    };
    Ok(registry.find(&target).await?.map(|(object, _)| object))
}

/// Whether a pod on the node mounts a persistent volume that needs the secret.
async fn has_volume(
    registry: &Registry,
    node: &str,
    namespace: &str,
    name: &str,
) -> Result<bool, ApiError> {
    let (index, secret) = (&registry.authorizers.volume_secrets, (namespace.into(), name.into()));
    let namespace = match index.namespaces(&secret).as_slice() {
        [] => return Ok(false),
        [only] => only.clone(),
        _ => String::new(),
    };
    let needs_secret = |pod: &Object| {
        let mut claims = pod_references::volume_claims(pod);
        claims.any(|claim| index.is_needed_by(&secret, object::namespace(pod), &claim))
    };
    Ok(find_pod(registry, node, &namespace, needs_secret).await?.is_some())
}

/// Whether a pod on the node uses an object of its namespace.
async fn has_pod(
    registry: &Registry,
    node: &str,
    namespace: &str,
    resource: &str,
    name: &str,
) -> Result<bool, ApiError> {
    if namespace.is_empty() || name.is_empty() {
        return Ok(false);
    }
    let key = format!("{node} {namespace} {resource} {name}");
    let cached = registry.authorizers.related.borrow_mut().get(&key);
    if let Some(Related { pod_key, revision }) = cached {
        let (stored, _) = registry.storage.get(&pod_key).await.map_err(storage_error)?;
        if stored.is_some_and(|stored| stored.revision == revision) {
            return Ok(true);
        }
    }
    let related = find_pod(registry, node, namespace, |pod| uses(pod, resource, name)).await?;
    let Some(related) = related else { return Ok(false) };
    registry.authorizers.related.borrow_mut().put(&key, related);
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
/// any. Mirror pods grant nothing, because the kubelet creates them itself.
async fn find_pod(
    registry: &Registry,
    node: &str,
    namespace: &str,
    predicate: impl Fn(&Object) -> bool,
) -> Result<Option<Related>, ApiError> {
    let Some(pods) = registry.catalog.entry("", "v1", "pods") else { return Ok(None) };
    let directory = pods.directory(namespace);
    let prefix = directory.as_bytes();
    let search = |items: &[Stored]| -> Result<Option<Related>, ApiError> {
        // Most pods are on other nodes, which their bytes show without decoding.
        let candidates = items.iter().filter(|stored| {
            stored.key.starts_with(prefix) && memmem::find(&stored.value, node.as_bytes()).is_some()
        });
        for stored in candidates {
            let pod = registry.decode_cached(pods, stored)?;
            if is_on(node, &pod) && !pod_references::is_mirror(&pod) && predicate(&pod) {
                return Ok(Some(Related {
                    pod_key: stored.key.clone(),
                    revision: stored.revision,
                }));
            }
        }
        Ok(None)
    };
    let read = async |start: &[u8], limit: usize| {
        registry.storage.range(prefix, start, limit, 0).await.map_err(storage_error)
    };
    let indexed = async || match &registry.by_node {
        Some(indexes) => indexes.on_node(pods, namespace, node).await.map_err(storage_error),
        None => Ok(None),
    };
    let has_index = registry.by_node.as_ref().is_some_and(|indexes| indexes.has_nodes(pods));
    if has_index && let Some(page) = indexed().await? {
        return search(&page.items);
    }
    let mut page = read(prefix, BY_NODE_FEW).await?;
    if !has_index
        && page.remaining > 0
        && let Some(page) = indexed().await?
    {
        return search(&page.items);
    }
    loop {
        let found = search(&page.items)?;
        let last = page.items.last().filter(|_| found.is_none() && page.remaining > 0);
        let Some(last) = last else { return Ok(found) };
        page = read(&[&last.key[..], &[0]].concat(), LIST_CHUNK_RECORDS).await?;
    }
}
