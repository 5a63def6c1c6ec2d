//! Estimates a request's seats from object counts and watchers.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use mainstay_engine::Store;
use mainstay_fairness::estimate::{self, Listing, Seats, Stored};
use mainstay_kube_base::catalog::Catalog;
use mainstay_kube_base::storage::Storage;
use mainstay_machinery::request::field_selector::FieldSelector;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use super::shared::{Shared, Watched};
use crate::reader::ObjectReader;
use crate::request_context::RequestContext;

/// How often what is stored is counted.
const COUNT_INTERVAL: Duration = Duration::from_secs(60);

/// Key depth that distinguishes resources, as in `/registry/pods/`. Custom resources of one group
/// are counted together and so overestimated.
const FOLDER_DEPTH: usize = 2;
const FOLDERS: usize = 4096;

/// The scope of a watch or write. Field selectors are ignored.
pub(crate) fn watched(info: &RequestInfo) -> Watched<'_> {
    Watched {
        group: &info.group,
        resource: &info.resource,
        namespace: &info.namespace,
        name: &info.name,
    }
}

/// Whether a watch selects the pods of one node. Such watches are indexed, so a write reaches one
/// node's, however many nodes there are. Like kube-apiserver, the estimate leaves them out.
pub(super) fn watches_one_node(resource: &str, field_selector: &str) -> bool {
    resource == "pods"
        && FieldSelector::parse(field_selector)
            .is_ok_and(|fields| fields.exact("spec.nodeName").is_some_and(|node| !node.is_empty()))
}

/// The seats of a request. Gives the number of a write's watchers to `observe`.
pub(super) fn seats(
    shared: &Shared,
    reader: &ObjectReader,
    call: &RequestContext,
    widest: u32,
    observe: impl FnOnce(f64),
) -> Seats {
    let info = &call.info;
    match info.verb {
        "list" => list(shared, reader, call, widest),
        "watch" if begins_with_state(call) => list(shared, reader, call, widest),
        // A token request causes no watch event.
        "create" if info.subresource == "token" => Seats::ONE,
        "create" | "update" | "patch" | "delete" if info.is_resource => {
            let watchers = shared.watchers.interested(&watched(info));
            observe(f64::from(watchers));
            estimate::write(watchers, widest)
        }
        _ => Seats::ONE,
    }
}

/// Whether a watch starts with initial events.
fn begins_with_state(call: &RequestContext) -> bool {
    matches!(call.query.text("resourceVersion"), "" | "0")
        || call.query.boolean("sendInitialEvents") == Some(true)
}

fn list(shared: &Shared, reader: &ObjectReader, call: &RequestContext, widest: u32) -> Seats {
    let info = &call.info;
    let entry = reader.catalog.find(&info.group, &info.version, &info.resource);
    let stored = entry.and_then(|entry| shared.size(folder(&entry.directory(""))));
    let accept = call.accept();
    let whole = accept.contains("protobuf") || accept.contains("as=");
    let limit = call.query.text("limit").parse().unwrap_or(0);
    let listing = Listing {
        single: !info.name.is_empty(),
        limit,
        streamed: info.verb == "watch" || !(whole || limit > 0),
    };
    estimate::list(stored, listing, widest)
}

/// The first levels of a folder.
fn folder(directory: &str) -> &str {
    let mut ends = directory.match_indices('/').map(|(offset, _)| offset + 1);
    // The first slash is in front.
    ends.nth(FOLDER_DEPTH).map_or(directory, |end| &directory[..end])
}

/// Periodically counts the stored objects until shutdown.
pub(crate) async fn keep_counting(store: &Store, shared: &Shared, shutdown: &Shutdown) {
    loop {
        if let Ok(usage) = store.usage_by_prefix(FOLDER_DEPTH, FOLDERS).await {
            let sizes: BTreeMap<String, Stored> = usage
                .into_iter()
                .filter_map(|one| {
                    let stored = Stored { objects: one.keys, bytes: one.bytes };
                    String::from_utf8(one.prefix).ok().map(|prefix| (prefix, stored))
                })
                .collect();
            shared.set_sizes(sizes);
        }
        if timer::wait_timeout(COUNT_INTERVAL, shutdown.requested()).await.is_some() {
            return;
        }
    }
}

/// Like [`keep_counting`], for a store that is asked resource by resource.
pub(super) async fn keep_measuring(
    storage: &dyn Storage,
    catalog: &Catalog,
    shared: &Shared,
    shutdown: &Shutdown,
) {
    loop {
        let stored = catalog.all().into_iter().filter(|entry| entry.resource.stored);
        let directories: BTreeSet<String> = stored.map(|entry| entry.directory("")).collect();
        let mut sizes = BTreeMap::<String, Stored>::new();
        for directory in directories.iter().take_while(|_| !shutdown.is_requested()) {
            let Ok(usage) = storage.usage(directory.as_bytes()).await else { continue };
            let size = sizes.entry(folder(directory).to_owned()).or_default();
            size.objects += usage.objects as u64;
            size.bytes += usage.bytes as u64;
        }
        shared.set_sizes(sizes);
        if timer::wait_timeout(COUNT_INTERVAL, shutdown.requested()).await.is_some() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_watches_of_one_nodes_pods_are_left_out() {
        for (resource, selector, expected) in [
            ("pods", "spec.nodeName=a", true),
            ("pods", "status.phase!=Failed,spec.nodeName==a", true),
            ("pods", "spec.nodeName=", false),
            ("pods", "spec.nodeName!=a", false),
            ("pods", "", false),
            ("resourceslices", "spec.nodeName=a", false),
        ] {
            assert_eq!(watches_one_node(resource, selector), expected, "{resource} {selector}");
        }
    }

    #[test]
    fn folders() {
        for (directory, expected) in [
            ("/registry/pods/", "/registry/pods/"),
            ("/registry/services/specs/", "/registry/services/"),
            ("/registry/example.com/things/", "/registry/example.com/"),
        ] {
            assert_eq!(folder(directory), expected);
        }
    }
}
