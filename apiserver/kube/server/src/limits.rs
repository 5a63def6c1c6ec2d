//! The limits of the Kubernetes API, each with its reason.

use std::time::Duration;

use mainstay_kube_base::limits::BODY_BYTES;

// Requests and responses

/// How often a list or watch holds its selectors: in the request, the reader, the subscription and the
/// index. Shorter queries than `UNRESERVED_QUERY_BYTES` are part of what any stream holds.
pub(crate) const SELECTOR_COPIES: usize = 4;
pub(crate) const UNRESERVED_QUERY_BYTES: usize = 512;

/// The head of a waiting request that the fixed charge for its stream covers, and a field's entry in it.
pub(crate) const UNRESERVED_HEAD_BYTES: usize = 2 << 10;
pub(crate) const HEADER_FIELD_BYTES: usize = 112;

/// Bytes of an oversized body that are drained so that the client can read the error.
pub(crate) const DRAINED_BYTES: usize = 4 * BODY_BYTES;

/// A response above this many bytes is compressed when the client accepts it: kube-apiserver's.
pub(crate) const GZIP_MIN_BYTES: usize = 128 * 1024;

/// Shorter batches of a streamed list only get gzip's framing: setting up a compressor for each event
/// would cost more than sending it.
pub(crate) const WATCH_DEFLATE_MIN_BYTES: usize = 16 * 1024;

/// Deflating a group's batch costs about what it saves in the encryption and the sends for this many members.
pub(crate) const GROUP_DEFLATE_WATCHES_MIN: usize = 32;

/// A longer batch would hold the executor for more than 5 ms. One with a full EndpointSlice is shorter.
pub(crate) const GROUP_DEFLATE_MAX_BYTES: usize = 256 * 1024;

/// How long a read waits for a revision that the store has not reached yet.
pub(crate) const FRESHNESS_WAIT: Duration = Duration::from_secs(3);

/// How long a health check waits for the bootstrap objects before it fails. They take about 20 ms,
/// a failed probe is repeated much later, and a kubelet's probe times out after a second.
pub(crate) const HEALTH_BOOTSTRAP_WAIT: Duration = Duration::from_millis(250);

/// If a response's warnings have more characters than the first limit, each is cut to the second, as
/// by kube-apiserver. They quote the request, and clients and proxies refuse long headers.
pub(crate) const WHOLE_WARNINGS_CHARS: usize = 4096;
pub(crate) const TRUNCATED_WARNING_CHARS: usize = 256;

/// How long the `etcd` health check waits for storage: kube-apiserver's `--etcd-healthcheck-timeout`.
pub(crate) const STORAGE_CHECK_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a request waits until a starting server knows its custom resources: as long as a write waits
/// for the admission configuration.
pub(crate) const STARTUP_WAIT: Duration = Duration::from_secs(10);

/// The polling interval of waits during startup, which takes about 50 ms.
pub(crate) const STARTUP_POLL: Duration = Duration::from_millis(1);

// Writes

/// Writes in flight per core. A write outlives its client, so reconnecting clients could otherwise
/// start any number. Far above what one core can process.
pub(crate) const WRITES_IN_FLIGHT: usize = 4096;

/// The largest body tried on the heartbeat fast path, which runs in the connection's task. A Lease
/// is about one kilobyte.
pub(crate) const HEARTBEAT_BYTES: usize = 4 << 10;

/// Objects per core whose latest revision is known to have passed validation and so qualifies for
/// the heartbeat fast path. 25 to 57 bytes each, 52 MB at most.
pub(crate) const VALIDATED_OBJECTS: usize = 1_800_000;

/// Tries to find a free name for `generateName`: kube-apiserver's number.
pub(crate) const GENERATE_NAME_TRIES: usize = 8;

/// Evictions of one disruption budget that nobody has confirmed yet: kube-apiserver's number.
pub(crate) const DISRUPTED_PODS: usize = 2000;

/// How long a write waits for newer rules: etcd's default request timeout.
pub(crate) const RULES_WAIT: Duration = Duration::from_secs(7);
pub(crate) const RULES_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// For how long a namespace is trusted to have no LimitRange or quota, once storage has confirmed that. With an
/// external etcd a confirmation costs a request, so the time is kube-apiserver's.
pub(crate) const ABSENCE_MS: u64 = 1000;
pub(crate) const ABSENCE_EXTERNAL_MS: u64 = 30_000;

/// The confirmations that a core remembers, about 100 bytes each.
pub(crate) const ABSENCES: usize = 10_000;

/// A collection of up to this many objects is deleted one by one, in key order, as by kube-apiserver.
pub(crate) const ORDERED_DELETIONS: usize = 64;

/// How often an apply or PUT finds no object and then loses the race to create it. Each further time needs
/// a deletion in between, unless it is a webhook that keeps responding with AlreadyExists.
pub(crate) const CREATE_RACES: usize = 16;

/// A core hands more of its writes to others after each window in which it was busier than the first
/// percentage, and fewer below the second. A handover adds two wake-ups, so it is not worth it earlier.
pub(crate) const HANDOVER_WINDOW_US: u64 = 10_000;
pub(crate) const HANDOVER_BUSY_PERCENT: u64 = 80;
pub(crate) const HANDOVER_IDLE_PERCENT: u64 = 60;

/// After so long without such writes, a core that has calmed down hands over none.
pub(crate) const HANDOVER_PAUSE_US: u64 = 1_000_000;

/// With fewer writes in flight, their client would only wait longer.
pub(crate) const HANDOVER_WRITES_MIN: usize = 4;

/// The cores that help one. Its own part of a write saturates it before they are.
pub(crate) const HANDOVER_HELPERS: usize = 4;

/// Writes that wait for a helper to begin them. Further ones stay on their core.
pub(crate) const HANDOVER_QUEUE: usize = 32;

/// How long a write waits for the informers of its resource. An informer takes microseconds, unless its core
/// is blocked or a webhook delays the CRD controller.
pub(crate) const INFORMER_TIMEOUT: Duration = Duration::from_secs(10);

// Lists and indexes

/// List bytes (plus one item) encoded before the response starts. A page of 500 typical pods fits.
pub(crate) const LIST_AHEAD_BYTES: usize = 2 * 1024 * 1024;
const _: () = assert!(GZIP_MIN_BYTES <= LIST_AHEAD_BYTES);

/// Encoded bytes that a core copies at once. No stored object is longer, but printer columns can repeat one
/// many times in its row.
pub(crate) const COPIED_ON_CORE_BYTES_MAX: usize = 4 << 20;

/// How long an unused label or field index is kept. Kubelets list at startup and after an outage, so
/// lookups come in bursts. In between, the index would cost memory per pod and work per change.
pub(crate) const BY_NODE_IDLE_TIMEOUT: Duration = Duration::from_secs(600);

/// How long a starting server leaves connections waiting while it reads the roles and builds the index by
/// node: half of client-go's timeout for a TLS handshake.
pub(crate) const ACCEPT_WAIT: Duration = Duration::from_secs(5);

/// How many lists may wait for an index, and how long each waits for it to catch up. Beyond
/// either limit a list scans all objects.
pub(crate) const BY_NODE_WAITERS: usize = 10_000;
pub(crate) const BY_NODE_TIMEOUT_MS: u64 = 1000;

/// Bytes of cached messages that a protobuf list refers to while it is sent. They are shared with the cache,
/// and spare a list of this size its second read.
pub(crate) const LIST_SHARED_BYTES: usize = 16 << 20;

/// The most objects that a list takes from an index, at about 100 bytes each. A larger list scans the store.
pub(crate) const INDEXED_OBJECTS: usize = 10_000;

/// The requirements of one selector that are tried against indexes.
pub(crate) const INDEXED_TERMS: usize = 3;

/// How often one object's text is searched for the values of field selectors, before the field is read
/// instead. A search is faster, but a selector can have thousands of values.
pub(crate) const FIELD_VALUE_SEARCHES: usize = 3;

/// The number and total size of the indexes that clients choose: all but those by node. The size fits three
/// labels of 150,000 pods.
pub(crate) const INDEXES: usize = 64;
pub(crate) const INDEX_BYTES: usize = 128 << 20;

/// How long lists scan the store after an index outgrew its limit or met an undecodable object.
pub(crate) const INDEX_RETRY: Duration = Duration::from_secs(60);

/// The budget for each APIService that the server registers by itself. One CRD can have thousands of versions, whose
/// APIServices would fill their share, and take 2 KiB each while they are reconciled.
pub(crate) const BUDGET_BYTES_PER_API_SERVICE: u64 = 256 << 10;

// Caches

/// How long an idle background executor may keep a deleted definition, which holds a part of its share.
pub(crate) const BACKGROUND_CATALOG_INTERVAL: Duration = Duration::from_secs(1);

/// A list is long from this part of the cache of encodings on, where its messages would evict each other.
pub(crate) const LONG_LIST_CACHE_DIVISOR: usize = 4;

/// Below this part of their cache, the segments for clients without gzip are plain. Inflating costs as much as sending.
pub(crate) const PLAIN_LIST_CACHE_DIVISOR: usize = 8;

/// The stored bytes of an average segment. A change costs one, and shorter ones compress less.
pub(crate) const LIST_SEGMENT_BYTES: usize = 128 << 10;

/// The average number of objects for which a selector's results are cached together.
pub(crate) const SELECTED_AT_ONCE: usize = 64;

/// The OpenAPI documents of aggregated servers may take the budget divided by this, as the schemas of CRDs may.
pub(crate) const AGGREGATED_OPENAPI_SHARE: u64 = 8;

/// The memory of the objects that admission reads on every write (namespaces, service accounts,
/// quotas, classes), cached in decoded form per core: a few thousand objects.
pub(crate) const CACHED_OBJECT_BYTES: usize = 16 * 1024 * 1024;

/// Stored bytes of recently written objects, cached in decoded form for their next update: a
/// dozen pods in the quarter for new entries. An object that has left the CPU's caches costs more to reuse or free than to parse.
pub(crate) const WRITTEN_OBJECT_BYTES: usize = 4 * 64 * 1024;

/// Imported objects that nobody has read take at most one in so many bytes of that cache, which leaves room
/// for the versions that are in use.
pub(crate) const EARLY_CONVERSION_SHARE: usize = 2;

/// The pause between searches for imported objects. It is shorter than that of the sweeps, so they stay cached.
pub(crate) const EARLY_CONVERSION_INTERVAL: Duration = Duration::from_secs(240);

/// The corrupt objects that the error of a list names, as in kube-apiserver.
pub(crate) const LISTED_CORRUPT_OBJECTS: usize = 100;

// Watches

/// Election timeouts without a leader after which a member ends its watches: etcd's number.
pub(crate) const LEADERLESS_ELECTIONS: u64 = 3;

/// How long before its timeout a watch gets a last bookmark: as from kube-apiserver.
pub(crate) const LAST_BOOKMARK_MS: u64 = 2000;

/// How long the feed of a resource that does not change outlives its last watch. Clients reconnect within
/// their backoff of 30 seconds, and resume from it even if the store was compacted.
pub(crate) const FEED_LINGER_MS: u64 = 60_000;

/// How long the watches of a deleted CRD stay open for the deletions of its objects: as with kube-apiserver.
pub(crate) const REMOVED_DEFINITION_GRACE: Duration = Duration::from_secs(1);

/// The bookmark interval of an idle watch.
pub(crate) const BOOKMARK_INTERVAL: Duration = Duration::from_secs(60);

/// Recent changes, and their bytes, that a resource's watches share. A slower watch reads
/// the store's history on its own.
pub(crate) const FEED_CHANGES: usize = 1024;
pub(crate) const FEED_BYTES: usize = 4 * 1024 * 1024;

/// Changes delivered to watches before the feed yields to them.
pub(crate) const FEED_SLICE: usize = 128;

const _: () = assert!(FEED_SLICE < FEED_CHANGES, "watches have their turn before changes are gone");

/// How long a feed reads older changes for watches that resume. After an outage all clients reconnect
/// within their backoff of 30 seconds.
pub(crate) const FEED_BACKFILL_WINDOW_MS: u64 = 60_000;

/// So many watches that resume from before a running feed, within this time, start a backfill. Fewer are
/// slow clients, whose own reads of the store cost less than keeping a minute of changes.
pub(crate) const FEED_BACKFILL_MISSES: usize = 32;
pub(crate) const FEED_BACKFILL_MISSES_MS: u64 = 5000;

/// What one feed holds meanwhile, or for a group that is behind, and the part of the memory budget for all
/// feeds. A watch resumes from a bookmark that is up to a minute old, and the pods of 5,000 nodes change by
/// about 1 MiB a second.
pub(crate) const FEED_BACKFILL_CHANGES: usize = 64 << 10;
pub(crate) const FEED_BACKFILL_BYTES: usize = 256 << 20;
pub(crate) const FEED_BACKFILL_BUDGET_PARTS: u64 = 16;

/// After this long a backfill is abandoned, and its watches read the store themselves.
pub(crate) const FEED_BACKFILL_TIMEOUT: Duration = Duration::from_secs(30);

/// Watches that are woken at once in a large fan-out: about 0.3 ms of work, and one system call to send.
pub(crate) const FAN_OUT_SLICE: usize = 32;

/// Equal watches on one core that form a group. For fewer, its task would cost more than it saves.
pub(crate) const GROUP_WATCHES_MIN: usize = 8;

/// A group's batch ends with the event that reaches this size. Even with a full EndpointSlice as that event,
/// it is then within [`LIST_CHUNK_BYTES`], and takes one send.
pub(crate) const GROUP_BATCH_BYTES: usize = 48 * 1024;

/// From this size on, a busy group gathers changes between its passes. Most of an event's cost is its
/// send, which several events can share. A smaller group's pass takes about a millisecond.
pub(crate) const GATHERING_WATCHES_MIN: usize = 64;

/// A group gathers for so many times as long as its last pass took, which leaves its core three quarters.
pub(crate) const GATHER_PER_PASS: u32 = 3;

/// The longest that a group gathers. A pass over 10,000 watches then takes a quarter of a core at most, and
/// events still arrive well within Kubernetes' objective of five seconds.
pub(crate) const GATHER_MAX: Duration = Duration::from_millis(1500);

/// How often a gathering group checks whether its feed waits for it.
pub(crate) const GATHER_STEP: Duration = Duration::from_millis(5);

/// The longest that a feed waits for its groups once it is a quarter of its capacity ahead of them. A
/// group that fell out of the feed would send all its watches to the store.
pub(crate) const FEED_GROUP_WAIT_MS: u64 = 250;

/// Events that are transcoded before the core yields, and that justify waking another core: a few
/// hundred microseconds.
pub(crate) const PREPARED_AT_ONCE: usize = 16;

// Authentication, authorization, admission and audit

/// Stored bytes sent to a conversion webhook per request. A single object may exceed it. A batch that needs
/// too much memory is halved.
pub(crate) const CONVERSION_BYTES: usize = 1 << 20;
/// Stored bytes of a list that are converted before any is sent.
pub(crate) const CONVERTED_CHUNK_BYTES: usize = 8 << 20;

/// The largest response that the audit log records.
pub(crate) const AUDITED_RESPONSE_BYTES: usize = 32 << 20;

/// How long shutdown waits for the audit webhook to accept the buffered events.
pub(crate) const AUDIT_FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

// Controllers

/// How long the manifests may delay readiness. One may wait for a webhook that needs this server.
pub(crate) const MANIFESTS_WAIT: Duration = Duration::from_secs(20);

/// How often the server's own objects are checked, as kube-apiserver does for its Service.
pub(crate) const SYSTEM_OBJECTS_INTERVAL: Duration = Duration::from_secs(10);

/// How long startup waits for the objects that nothing in the server depends on. A webhook may hold them up.
pub(crate) const OPTIONAL_OBJECTS_WAIT: Duration = Duration::from_secs(2);

/// The duration of an API server's Lease, as in kube-apiserver.
pub(crate) const IDENTITY_LEASE_SECONDS: i64 = 3600;
/// How often it is renewed: several times per duration, and seldom enough for an idle disk.
pub(crate) const IDENTITY_RENEWAL_SECONDS: i64 = 600;

/// Conversions that one write may need for each version that has a field manager: two to compare and up
/// to four to prune, and those twice for a kubectl that takes over from a client-side apply.
pub(crate) const CONVERSIONS_PER_VERSION: usize = 12;

/// How many releases a program can be ahead of the server, which is four years' worth. A `User-Agent` that
/// claims more is ignored, so that clients cannot fill the log or the status page.
pub(crate) const PROGRAM_RELEASES_AHEAD: u8 = 12;

/// How often a stopping core looks whether its requests have finished.
pub(crate) const DRAIN_POLL: Duration = Duration::from_millis(10);

/// The lowest rate at which a stopping server ends watches, as in kube-apiserver, so that a few do
/// not take the whole grace period.
pub(crate) const WATCH_ENDS_PER_SECOND: u32 = 200;

// Stored objects and audit events

/// What kube-apiserver's request to create an object has in etcd's log, besides the value and twice the key.
pub(crate) const ETCD_REQUEST_OVERHEAD_BYTES: usize = 39;

/// The buffer in which an audit event is written. It holds a typical pod twice without growing.
pub(crate) const AUDIT_LINE_BYTES: usize = 16 << 10;

/// As in kube-apiserver, the audit event of a slower request says where its time went.
pub(crate) const ANNOTATED_LATENCY_US: u64 = 500_000;
