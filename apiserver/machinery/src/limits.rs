//! The limits of the Kubernetes API, each with its reason.

use std::time::Duration;

/// The largest request body, bytes: kube-apiserver's limit.
pub const BODY_BYTES: usize = 3 * 1024 * 1024;

/// Bytes of an oversized body that are drained so that the client can read the error.
pub const DRAINED_BYTES: usize = 4 * BODY_BYTES;

/// Writes in flight per core. A write outlives its client, so reconnecting clients could otherwise
/// start any number. Far above what one core can process.
pub const WRITES_IN_FLIGHT: usize = 4096;

/// The longest watch timeout in seconds, which is effectively unlimited.
pub const WATCH_SECONDS_MAX: u64 = 10 * 365 * 24 * 3600;

/// The bookmark interval of an idle watch.
pub const BOOKMARK_INTERVAL: Duration = Duration::from_secs(60);

/// Records read from the store at a time for a list: bounds the memory of a list to a chunk.
pub const LIST_CHUNK_RECORDS: usize = 500;

/// List items decoded before the core runs other tasks: a few milliseconds.
pub const LIST_DECODED_AT_ONCE: usize = 100;

/// List bytes buffered per socket write. With frame and record headers, this is what TLS and the
/// kernel accept at once.
pub const LIST_CHUNK_BYTES: usize = 63 * 1024;

/// List bytes (plus one item) encoded before the response starts. A page of 500 typical pods fits.
pub const LIST_AHEAD_BYTES: usize = 2 * 1024 * 1024;
const _: () = assert!(GZIP_MIN_BYTES <= LIST_AHEAD_BYTES);

/// Protobuf item lengths cached per core. They fit a 9 MB table and cover three times the pods of
/// the largest supported cluster.
pub const CACHED_LENGTHS: usize = 450_000;

/// Bytes of derived forms (protobuf messages, table rows) cached per process: those of over ten
/// thousand pods. Larger lists are cached in part.
pub const CACHED_MESSAGE_BYTES: usize = 48 * 1024 * 1024;

/// Stored bytes of the objects that admission reads on every write (namespaces, service accounts,
/// quotas, classes), cached in decoded form per core: a few thousand objects. Decoded objects are
/// several times larger.
pub const CACHED_OBJECT_BYTES: usize = 4 * 1024 * 1024;

/// Stored bytes of recently written objects, cached in decoded form for their next update: a
/// dozen pods. An object that has left the CPU's caches costs more to reuse or free than to parse.
pub const WRITTEN_OBJECT_BYTES: usize = 64 * 1024;

/// How long an unused label or field index is kept. Kubelets list at startup and after an outage, so
/// lookups come in bursts. In between, the index would cost memory per pod and work per change.
pub const BY_NODE_IDLE_TIMEOUT: Duration = Duration::from_secs(600);

/// A list of up to this many objects scans them instead of building an index.
pub const BY_NODE_FEW: usize = 100;

/// How many lists may wait for an index, and how long each waits for it to catch up. Beyond
/// either limit a list scans all objects.
pub const BY_NODE_WAITERS: usize = 10_000;
pub const BY_NODE_TIMEOUT_MS: u64 = 1000;

/// Bytes of events taken from the store at once by a watch.
pub const WATCH_BATCH_BYTES: usize = 1024 * 1024;

/// Recent changes, and their bytes, that a resource's watches share. A slower watch reads
/// the store's history on its own.
pub const FEED_CHANGES: usize = 1024;
pub const FEED_BYTES: usize = 4 * 1024 * 1024;

/// Changes delivered to watches before the feed yields to them.
pub const FEED_SLICE: usize = 128;

/// After this long without a change, a feed drops its recent changes and reports the store's
/// progress to its watches.
pub const FEED_IDLE_INTERVAL: Duration = Duration::from_secs(5);

/// How long a lease is reused for new objects, in seconds, and so how late they may expire. Matches
/// kube-apiserver's `--lease-reuse-duration-seconds`.
pub const LEASE_REUSE_SECONDS: i64 = 60;

/// Objects that share one lease: bounds the deletions when it ends. kube-apiserver's number.
pub const LEASE_OBJECTS: usize = 1000;

/// Attempts of a write that conflicts with other writers of the same object.
pub const UPDATE_TRIES: usize = 32;

/// The largest body tried on the heartbeat fast path, which runs in the connection's task. A Lease
/// is about one kilobyte.
pub const HEARTBEAT_BYTES: usize = 4 << 10;

/// Objects per core whose latest revision is known to have passed validation and so qualifies for
/// the heartbeat fast path. 25 to 57 bytes each, 52 MB at most.
pub const VALIDATED_OBJECTS: usize = 1_800_000;

/// Tries to find a free name for `generateName`: kube-apiserver's number.
pub const GENERATE_NAME_TRIES: usize = 8;

/// A response above this many bytes is compressed when the client accepts it: kube-apiserver's.
pub const GZIP_MIN_BYTES: usize = 128 * 1024;

/// How long a read waits for a revision that the store has not reached yet.
pub const FRESHNESS_WAIT: Duration = Duration::from_secs(3);

/// The bytes of all annotations of an object, keys and values.
pub const ANNOTATION_BYTES: usize = 256 * 1024;

/// The bytes of data of a ConfigMap or a Secret.
pub const DATA_BYTES: usize = 1024 * 1024;

/// The longest label or field selector, in bytes.
pub const SELECTOR_BYTES: usize = 64 * 1024;

/// Depth of nested JSON that is walked by recursion.
pub const JSON_DEPTH: usize = 256;

/// Evictions of one disruption budget that nobody has confirmed yet: kube-apiserver's number.
pub const DISRUPTED_PODS: usize = 2000;

/// Request metric series per core: all built-in resources and verbs several times over. Further
/// series are not counted.
pub const MEASURED_SERIES: usize = 8192;

/// How many pods are checked, and for how long, when a namespace's Pod Security level is tightened.
/// Matches kube-apiserver.
pub const CHECKED_PODS: usize = 3000;
pub const CHECKED_PODS_MS: u64 = 1000;

/// The largest webhook response: several times the largest object, for patches and converted
/// objects.
pub const WEBHOOK_RESPONSE_BYTES: usize = 8 * BODY_BYTES;

/// Redirects of a webhook that are followed, as by Go's client.
pub const WEBHOOK_REDIRECTS: usize = 10;

/// Stored bytes sent to a conversion webhook per request. A single object may exceed it.
pub const CONVERSION_BYTES: usize = WEBHOOK_RESPONSE_BYTES / 4;

/// Verified tokens cached per core, in each of two generations: more than the service accounts that
/// are active at once, and a few megabytes.
pub const VERIFIED_TOKENS: usize = 2048;

/// The capacity of the controllers' work queue. An overflow triggers a full resync, so no item is
/// lost.
pub const CONTROLLER_TASKS: usize = 1_000_000;

/// Concurrent controller workers: enough to share commits.
pub const CONTROLLER_WORKERS: usize = 16;

/// Authorization webhook decisions cached per core, in each of two generations.
pub const WEBHOOK_DECISIONS: usize = 4096;

/// Token webhook results cached per core, in each of two generations.
pub const REVIEWED_TOKENS: usize = 2048;

/// Cached links from an object to the pod that lets a node read it, per core and in each of two
/// generations: a few hundred pods on each of a few hundred nodes.
pub const RELATED_OBJECTS: usize = 32 * 1024;

/// The timeout of one request to an external etcd: longer than an election.
pub const REMOTE_TIMEOUT: Duration = Duration::from_secs(10);

/// Attempts, and the pause between them, when no external etcd endpoint responds: enough to outlast
/// an election.
pub const REMOTE_READ_TRIES: usize = 25;
pub const REMOTE_RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Attempts for a watch, whose client would otherwise have to relist.
pub const REMOTE_WATCH_TRIES: usize = 150;

/// The interval of progress requests for an idle watch on an external etcd. Bookmarks are due every
/// minute.
pub const REMOTE_PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// Audit events buffered for the webhook: a few minutes of a busy cluster.
pub const AUDIT_WAITING_BYTES: usize = 128 << 20;

/// How long shutdown waits for the audit webhook to accept the buffered events.
pub const AUDIT_FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

const _: () = assert!(FEED_SLICE < FEED_CHANGES, "watches have their turn before changes are gone");

/// How long a health check waits for the bootstrap objects before it fails. They take about 20 ms,
/// a failed probe is repeated much later, and a kubelet's probe times out after a second.
pub const HEALTH_BOOTSTRAP_WAIT: Duration = Duration::from_millis(250);

/// The warnings kept for one request. It bounds the check for duplicates, and is more than fits in
/// the response headers.
pub const WARNINGS_PER_REQUEST: usize = 1000;

/// The size up to which a write is processed on the executor, in JSON values, with 256 bytes of
/// text counting as one. It takes about two milliseconds; a Node has about a thousand values.
pub const INLINE_VALUES: usize = 8192;
/// The same for a body that is not yet parsed. A value takes at least two bytes, and usually 20.
pub const INLINE_BODY_BYTES: usize = 128 * 1024;
/// The compressed size up to which a CRD schema is compiled on the executor.
pub const INLINE_SCHEMA_BYTES: usize = 2048;
/// The CEL cost that the rules of one object may use on the executor: about two milliseconds.
pub const INLINE_CEL_COST: u64 = 20_000;
