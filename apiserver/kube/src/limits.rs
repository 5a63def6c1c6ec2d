//! Limits of writes, lists, watches, informers, allocators and the external etcd client, each with its reason.

use std::time::Duration;

/// How long a write retries after conflicts, unless its request ends earlier: kube-apiserver's upper
/// bound for one write.
pub(crate) const WRITE_RETRY_MS: u64 = 34_000;

/// How long one writer can hold up the others of a contended key. A longer attempt waits for a webhook,
/// which may itself be queued for the same key.
pub(crate) const WRITE_TURN: Duration = Duration::from_secs(1);

/// Deletions in flight for one deletecollection: enough to share commits.
pub(crate) const DELETIONS_IN_FLIGHT: usize = 128;

/// A collection of up to this many objects is deleted one by one, in key order, as by kube-apiserver.
pub(crate) const ORDERED_DELETIONS: usize = 64;

/// Concurrent controller workers: enough to share commits when an owner has many dependents.
pub(crate) const CONTROLLER_WORKERS: usize = 64;

/// The pause before an informer relists after an error.
pub(crate) const RELIST_BACKOFF: Duration = Duration::from_millis(500);

/// How long the check of a service account token waits for a quorum before it trusts one member. A
/// healthy cluster responds in milliseconds, and during an outage every request waits this long.
pub(crate) const TOKEN_QUORUM_WAIT: Duration = Duration::from_millis(500);

/// The interval of the allocation repair: kube-apiserver's.
pub(crate) const REPAIR_INTERVAL: Duration = Duration::from_secs(180);

/// How long an allocation must have had no Service before it is freed. A kube-apiserver on the same store
/// allocates first and can take [`WRITE_RETRY_MS`] to store the Service.
pub(crate) const REPAIR_GRACE: Duration = Duration::from_millis(WRITE_RETRY_MS + 1000);

/// The pause after a failed repair.
pub(crate) const REPAIR_BACKOFF: Duration = Duration::from_secs(3);

/// How long the `etcd` health check waits for storage: kube-apiserver's `--etcd-healthcheck-timeout`.
pub(crate) const STORAGE_CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// How often each member of an external etcd is probed, and how long a probe may take.
pub(crate) const REMOTE_PROBE_INTERVAL: Duration = Duration::from_secs(1);
pub(crate) const REMOTE_PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Bytes of changes that are held per watched resource of an external etcd, plus one etcd message.
pub(crate) const REMOTE_HISTORY_BYTES: usize = 2 << 20;

/// Additional etcd watches for watchers behind those changes, each with a history of that size.
/// Further watchers get 410 Gone and relist.
pub(crate) const REMOTE_CATCH_UP_HISTORIES: usize = 64;

/// Bytes of cached messages that a protobuf list refers to while it is sent. They are shared with the cache,
/// and spare a list of this size its second read.
pub(crate) const LIST_SHARED_BYTES: usize = 16 << 20;

/// A cached form is freed when it was unused for between one and two of these intervals. Clients that list
/// again do so sooner, and others should not cost memory.
pub(crate) const FORM_SWEEP_INTERVAL: Duration = Duration::from_secs(60);

/// The most objects that a list takes from an index, at about 100 bytes each. A larger list scans the store.
pub(crate) const INDEXED_OBJECTS: usize = 10_000;

/// The requirements of one selector that are tried against indexes.
pub(crate) const INDEXED_TERMS: usize = 3;

/// The number and total size of the indexes that clients choose: all but those by node. The size fits three
/// labels of 150,000 pods.
pub(crate) const INDEXES: usize = 64;
pub(crate) const INDEX_BYTES: usize = 128 << 20;

/// How long lists scan the store after an index outgrew its limit or met an undecodable object.
pub(crate) const INDEX_RETRY: Duration = Duration::from_secs(60);

/// How long a new feed reads older changes for watches that resume, and how many it holds meanwhile. After a
/// restart all clients reconnect within their backoff of 30 seconds.
pub(crate) const FEED_BACKFILL_WINDOW_MS: u64 = 60_000;
pub(crate) const FEED_BACKFILL_CHANGES: usize = 64 << 10;
pub(crate) const FEED_BACKFILL_BYTES: usize = 32 << 20;

/// After this long a backfill is abandoned, and its watches read the store themselves.
pub(crate) const FEED_BACKFILL_TIMEOUT: Duration = Duration::from_secs(10);

/// Watches that a feed wakes before it yields, so that requests run between those of a large fan-out.
pub(crate) const FEED_WAKE_UPS: usize = 128;

/// How often an apply or PUT finds no object and then loses the race to create it. Each further time needs
/// a deletion in between, unless it is a webhook that keeps responding with AlreadyExists.
pub(crate) const CREATE_RACES: usize = 16;

/// How long a request waits until a starting server knows its custom resources: as long as a write waits
/// for the admission configuration.
pub(crate) const STARTUP_WAIT: Duration = Duration::from_secs(10);

/// The polling interval of waits during startup, which takes about 50 ms.
pub(crate) const STARTUP_POLL: Duration = Duration::from_millis(1);

/// Bytes of CEL in the admission policies or webhooks of one kind that an executor compiles itself,
/// in a few milliseconds. More is compiled on another thread.
pub(crate) const INLINE_EXPRESSION_BYTES: usize = 8 << 10;
