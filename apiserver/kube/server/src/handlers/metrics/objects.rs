//! The number and size of stored objects of each resource.

use std::collections::BTreeMap;
use std::time::Duration;

use mainstay_net::metrics::{Encoder, MetricType};
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::timer;

use crate::reader::ObjectReader;

/// Counting reads the index of every resource, so scrapes share a result for as long as
/// kube-apiserver's default interval.
const INTERVAL_MS: u64 = 60_000;

/// A scrape must succeed when the storage does not respond.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The objects of a resource from which its mean size is estimated.
const SAMPLE: usize = 8;

/// By resource and group: the number of objects, and their mean size in bytes.
type Sizes = BTreeMap<(String, String), (usize, usize)>;

/// When the last count began, and its result.
type Counts = (Option<u64>, Sizes);

pub(super) async fn encode(reader: &ObjectReader, page: &mut Encoder) {
    static COUNTS: ServerLocal<Lock<Counts>> = ServerLocal::new(Lock::default);
    let counts = COUNTS.get();
    let counts = || counts.lock();
    let now_ms = timer::monotonic_ms();
    let is_due = counts().0.is_none_or(|at_ms| now_ms >= at_ms + INTERVAL_MS);
    if is_due {
        counts().0 = Some(now_ms);
        if let Some(counted) = timer::wait_timeout(TIMEOUT, Box::pin(count(reader))).await {
            counts().1 = counted;
        }
    }
    page.family("apiserver_storage_objects", MetricType::Gauge, "Stored objects by resource.");
    let catalog = &reader.catalog;
    let sizes = &mut counts().1;
    sizes.retain(|(resource, group), _| {
        catalog.custom_of(&format!("{resource}.{group}")).is_some()
            || catalog.preferred(group, resource).is_some()
    });
    let sizes = &*sizes;
    for ((resource, group), (count, _)) in sizes {
        page.sample(&[("resource", format!("{resource}.{group}").trim_end_matches('.'))], count);
    }
    page.family("apiserver_resource_objects", MetricType::Gauge, "Stored objects by resource.");
    for ((resource, group), (count, _)) in sizes {
        page.sample(&[("group", group), ("resource", resource)], count);
    }
    let help = "Estimated bytes of all stored objects of a resource.";
    page.family("apiserver_resource_size_estimate_bytes", MetricType::Gauge, help);
    for ((resource, group), (count, mean_bytes)) in sizes {
        page.sample(&[("group", group), ("resource", resource)], count * mean_bytes);
    }
}

async fn count(reader: &ObjectReader) -> Sizes {
    let mut sizes = Sizes::new();
    for entry in reader.catalog.all().iter().filter(|entry| entry.resource.stored) {
        let name = (entry.resource.plural.to_string(), entry.resource.group.to_string());
        // Events are served in two groups, and some resources in several versions.
        if entry.resource.stored_as.group != name.1 || sizes.contains_key(&name) {
            continue;
        }
        pace().await;
        let directory = entry.directory("");
        let directory = directory.as_bytes();
        // A resource that cannot be read, for want of its encryption key perhaps, is left out.
        if let Ok(page) = reader.storage.range(directory, directory, SAMPLE, 0).await {
            let bytes: usize = page.items.iter().map(|item| item.value_length()).sum();
            sizes
                .insert(name, (page.items.len() + page.remaining, bytes / page.items.len().max(1)));
        }
    }
    sizes
}
