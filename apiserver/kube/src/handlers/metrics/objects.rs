//! The number of stored objects of each resource.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use mainstay_engine::runtime::timer;
use mainstay_net::metrics::{Encoder, MetricType};

use crate::reader::ObjectReader;

/// Counting reads the index of every resource, so scrapes share a result for as long as
/// kube-apiserver's default interval.
const INTERVAL_MS: u64 = 60_000;

/// A scrape must succeed when the storage does not respond.
const TIMEOUT: Duration = Duration::from_secs(2);

/// When the last count began, and the counts by resource.
type Counts = (Option<u64>, BTreeMap<String, usize>);

fn counts() -> MutexGuard<'static, Counts> {
    static COUNTS: Mutex<Counts> = Mutex::new((None, BTreeMap::new()));
    COUNTS.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) async fn encode(reader: &ObjectReader, page: &mut Encoder) {
    let now_ms = timer::monotonic_ms();
    let is_due = counts().0.is_none_or(|at_ms| now_ms >= at_ms + INTERVAL_MS);
    if is_due {
        counts().0 = Some(now_ms);
        if let Some(counted) = timer::timeout(TIMEOUT, Box::pin(count(reader))).await {
            counts().1 = counted;
        }
    }
    page.family("apiserver_storage_objects", MetricType::Gauge, "Stored objects by resource.");
    for (resource, count) in &counts().1 {
        page.sample(&[("resource", resource)], count);
    }
}

async fn count(reader: &ObjectReader) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for entry in reader.catalog.all().iter().filter(|entry| entry.resource.stored) {
        let name = format!("{}.{}", entry.resource.plural, entry.resource.group);
        let name = name.trim_end_matches('.').to_owned();
        // Events are served in two groups, and some resources in several versions.
        if name == "events.events.k8s.io" || counts.contains_key(&name) {
            continue;
        }
        let directory = entry.directory("");
        let page = reader.storage.range(directory.as_bytes(), directory.as_bytes(), 1, 0).await;
        // A resource that cannot be read, for want of its encryption key perhaps, is left out.
        if let Ok(page) = page {
            counts.insert(name, page.items.len() + page.remaining);
        }
    }
    counts
}
