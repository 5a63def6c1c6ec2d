//! The limits of the controllers, each with its reason.

use std::time::Duration;

// Requests and responses

/// How long changes are collected before a namespace's pods are read for the use of its claims.
pub(crate) const CLAIM_USE_DELAY_MS: u64 = 1000;

// Writes

/// Deletions in flight for one deletecollection: enough to share commits.
const DELETIONS_IN_FLIGHT: usize = 128;

/// The stored bytes of their objects. Each deletion holds a decoded copy, and all begin in one poll.
const DELETION_BYTES_IN_FLIGHT: usize = 4 << 20;

/// The number of deletions, or updates of orphans, that stays within both limits.
pub fn deletions_in_flight(largest_bytes: usize) -> usize {
    (DELETION_BYTES_IN_FLIGHT / largest_bytes.max(1)).clamp(1, DELETIONS_IN_FLIGHT)
}

// Controllers

/// The part of the memory budget for the controllers' work queue. An overflow triggers a full resync, so no item
/// is lost. A check of each owner in a full graph takes about half of it.
pub(crate) const CONTROLLER_TASK_BUDGET_PARTS: u64 = 16;

/// The part for the garbage collector's graph: at 512 MiB, about 50,000 objects with an owner each, or 200,000
/// that share their owners.
pub(crate) const OWNER_GRAPH_BUDGET_PARTS: u64 = 8;

/// A collector without room lists again after the first time once owner references were removed, and otherwise
/// after the second. Either is at least so many times as long as the last listing took.
pub(crate) const COLLECTOR_RETRY_MS: [u64; 2] = [5000, 300_000];
pub(crate) const COLLECTOR_RETRY_FACTOR: u64 = 20;

/// Controllers work on one object at a time of those above this size. A decoded one can take twenty times as much.
pub(crate) const CONTROLLER_LARGE_BYTES: usize = 32 << 10;

/// The finalizers that a terminating namespace's condition names. Each object may have tens of thousands of its own.
pub(crate) const NAMED_FINALIZERS: usize = 200;

/// Concurrent controller workers: enough to share commits when an owner has many dependents.
pub(crate) const CONTROLLER_WORKERS: usize = 64;

/// How long after a kubelet's request its Node may still lack the addresses, and how often that is checked.
pub(crate) const KUBELET_ADDRESS_WAIT_SECONDS: i64 = 20;
pub(crate) const KUBELET_ADDRESS_RETRY_MS: u64 = 1000;

/// The pauses before a refused request is checked again. Each check reads all Nodes, and writes an Event.
pub(crate) const KUBELET_REFUSAL_RETRY_MS: std::ops::RangeInclusive<u64> = 5000..=300_000;

/// The names and addresses in a kubelet's request. A machine has a few, and each is looked for in all Nodes.
pub(crate) const KUBELET_NAMES: usize = 64;

// Manifests

/// How often the directory is listed.
pub(crate) const MANIFEST_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// One file, whose objects are in memory together. The largest bundles of CRDs have about half of it.
pub(crate) const MANIFEST_FILE_BYTES: u64 = 32 << 20;

/// The first and the longest pause before a file that has failed is read again.
pub(crate) const MANIFEST_RETRY_MIN_MS: u64 = 20;
pub(crate) const MANIFEST_RETRY_MAX_MS: u64 = 30_000;

/// How long a start waits for what an object needs, such as its CRD or its namespace's service account.
pub(crate) const MANIFEST_SETTLE_MS: u64 = 1500;

// An external etcd

/// The pages in which controllers list a resource of an aggregated server: half a million objects. A server
/// that ignores the limit or sends whole objects still fits a large page.
pub(crate) const AGGREGATED_PAGE_OBJECTS: usize = 500;
pub(crate) const AGGREGATED_PAGES: usize = 1000;
pub(crate) const AGGREGATED_PAGE_BYTES: usize = 32 << 20;

/// How long a controller's worker waits for an aggregated server.
pub(crate) const AGGREGATED_TIMEOUT: Duration = Duration::from_secs(10);

/// How long after a resource is first served a controller manager may not know it. It repeats discovery every 30 s,
/// and must then list the objects.
pub(crate) const UNDISCOVERED_MS: u64 = 90_000;

/// The records that a search for dependents reads at once.
pub(crate) const DEPENDENT_PAGE_RECORDS: usize = 64;

/// How long a kube-controller-manager may be absent: longer than its failover, upgrade or machine's restart.
pub(crate) const MANAGER_ABSENCE_MS: u64 = 15 * 60_000;
