//! The limits of the Kubernetes API, each with its reason.

use std::time::Duration;

// Requests and responses

/// How often a list or watch holds its selectors: in the request, the reader, the subscription and the
/// index. Shorter queries than `UNRESERVED_QUERY_BYTES` are part of what any stream holds.
pub(crate) const SELECTOR_COPIES: usize = 4;
pub(crate) const UNRESERVED_QUERY_BYTES: usize = 512;

/// The head of a waiting request that the fixed charge for its stream covers, and a field's entry in it.
pub(crate) const UNRESERVED_HEAD_BYTES: usize = 2 << 10;
pub(crate) const HEADER_FIELD_BYTES: usize = 112;

/// The JSON that a schema's defaults may add to one object: as much as a client could send. A large
/// default for each element of a long list would add terabytes.
pub(crate) const DEFAULTS_BYTES: usize = BODY_BYTES;

/// The largest request body, bytes: kube-apiserver's limit.
pub(crate) const BODY_BYTES: usize = 3 * 1024 * 1024;

/// Bytes of an oversized body that are drained so that the client can read the error.
pub(crate) const DRAINED_BYTES: usize = 4 * BODY_BYTES;

/// A response above this many bytes is compressed when the client accepts it: kube-apiserver's.
pub(crate) const GZIP_MIN_BYTES: usize = 128 * 1024;

/// The failed validations in a request's audit annotation: kube-apiserver's.
pub(crate) const AUDITED_POLICY_FAILURES: usize = 50;

/// The files of one `staticManifestsDir` together, which are read every second.
pub(crate) const MANIFEST_BYTES: usize = 16 << 20;

/// How long changes are collected before a namespace's pods are read for the use of its claims.
pub(crate) const CLAIM_USE_DELAY_MS: u64 = 1000;

/// Shorter batches of a streamed list only get gzip's framing: setting up a compressor for each event
/// would cost more than sending it.
pub(crate) const WATCH_DEFLATE_MIN_BYTES: usize = 16 * 1024;

/// Deflating a group's batch costs about what it saves in the encryption and the sends for this many members.
pub(crate) const GROUP_DEFLATE_WATCHES_MIN: usize = 32;

/// A longer batch would hold the executor for more than 5 ms. One with a full EndpointSlice is shorter.
pub(crate) const GROUP_DEFLATE_MAX_BYTES: usize = 256 * 1024;

/// How long a read waits for a revision that the store has not reached yet.
pub(crate) const FRESHNESS_WAIT: Duration = Duration::from_secs(3);

/// Depth of nested JSON that is walked by recursion.
pub(crate) const JSON_DEPTH: usize = 256;

/// How long a health check waits for the bootstrap objects before it fails. They take about 20 ms,
/// a failed probe is repeated much later, and a kubelet's probe times out after a second.
pub(crate) const HEALTH_BOOTSTRAP_WAIT: Duration = Duration::from_millis(250);

/// The warnings kept for one request. It bounds the check for duplicates, and is more than fits in
/// the response headers.
pub(crate) const WARNINGS_PER_REQUEST: usize = 1000;
/// A CRD's versions times its short names and categories. Each version has all of them, on each core and in
/// discovery, so a small definition could otherwise take gigabytes.
pub(crate) const CRD_VERSION_NAMES: usize = 10_000;
/// The most bytes that an encoding makes of one byte of text, as in `\u003c`.
pub(crate) const ESCAPED_BYTES_FACTOR: usize = 6;
/// The messages about a custom object's unknown fields end after this many bytes. Each repeats its path,
/// which a key of a map can make as long as the object.
pub(crate) const UNKNOWN_FIELDS_BYTES: usize = 1 << 20;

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

/// How long a lease is reused for new objects, in seconds, and so how late they may expire. Matches
/// kube-apiserver's `--lease-reuse-duration-seconds`.
pub(crate) const LEASE_REUSE_SECONDS: i64 = 60;

/// Objects that share one lease: bounds the deletions when it ends. kube-apiserver's number.
pub(crate) const LEASE_OBJECTS: usize = 1000;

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

/// A watch feed is shared, so its work cannot be interrupted. It leaves an object to the watches if that
/// has more than these values, which take about two milliseconds, and more than these bytes.
pub(crate) const WIDE_VALUES: usize = 8192;
pub(crate) const WIDE_BYTES: usize = 32 * 1024;
/// A feed keeps no encoding of an event that is longer than this and twice its stored objects.
pub(crate) const EVENT_GROWTH_BYTES: usize = 16 * 1024;
/// A longer body is not tried on a core, since the YAML scanner may read all of it between two steps.
pub(crate) const INLINE_BODY_BYTES: usize = 128 * 1024;
/// How often work is repeated on a background executor while others have the memory that it needs.
pub(crate) const BACKGROUND_ATTEMPTS: usize = 4;
/// The webhook calls that a write remembers besides its last. On a core each has at most about 1 MiB.
pub(crate) const JOURNAL_BYTES: usize = 8 << 20;
/// What an update may add to an object although it takes more memory than a creation may: a deletion
/// mark, a finalizer or a condition.
pub(crate) const COSTLY_UPDATE_GROWTH_BYTES: usize = 4096;
/// The compressed size up to which a CRD schema is compiled on the executor.
pub(crate) const INLINE_SCHEMA_BYTES: usize = 2048;

/// The comparisons that the check of a role or binding for escalation may take. Rules that are held take
/// about three for each entry of their lists.
pub(crate) const COVERAGE_STEPS: usize = 10_000_000;

/// Bytes of the missing permissions that its error lists: a few thousand, more than any built-in role has.
pub(crate) const MISSING_PERMISSION_BYTES: usize = 256 << 10;

/// How long a write retries after conflicts, unless its request ends earlier: kube-apiserver's upper
/// bound for one write.
pub(crate) const WRITE_RETRY_MS: u64 = 34_000;

/// How long one writer can hold up the others of a contended key. A longer attempt waits for a webhook,
/// which may itself be queued for the same key.
pub(crate) const WRITE_PERMIT_TIME: Duration = Duration::from_secs(1);

/// How long writers may go on joining a group commit while its first one waits. A group is submitted
/// earlier as soon as no writer is queued.
pub(crate) const GROUP_COMMIT_MS: u64 = 250;

/// The size of a group commit, which an executor submits without a pause, and which one conflict fails.
pub(crate) const GROUP_COMMIT_TRANSACTIONS: usize = 256;
pub(crate) const GROUP_COMMIT_BYTES: usize = 4 << 20;

/// After so many conflicts in its own turn, a write asks other servers to pause. A claim costs two
/// writes, which a single coincidence does not merit.
pub(crate) const CLAIM_AFTER_LOSSES: usize = 2;

/// A server ignores the claim of one whose round trip to the store is longer than this, and also so many times
/// as long as its own. The time spans continents, and among five voters a healthy follower needs twice as long as the leader.
pub(crate) const SLOW_ROUND_TRIP_MS: u64 = 250;
pub(crate) const SLOW_ROUND_TRIP_FACTOR: u64 = 3;

/// How long a claim holds up other servers at most, in round trips of its server and in time: enough for the
/// writes in flight and two attempts. The store deletes the claim of a server that has stopped after the TTL.
pub(crate) const CLAIM_ROUND_TRIPS: u64 = 5;
pub(crate) const CLAIM_MS: [u64; 2] = [250, 5000];
pub(crate) const CLAIM_TTL_SECONDS: i64 = 10;

/// A write that still loses claims again after so many of those times, which leaves most of the time to others.
pub(crate) const CLAIM_RENEWAL_LIFETIMES: u64 = 4;

/// A member accepts a write by rules that are at most this old. It checks several times as often, so that a
/// healthy member has no write wait, not even after an election.
pub(crate) const RULES_LAG_MS: u64 = 5000;
pub(crate) const RULES_CHECK_MS: u64 = 1000;

/// How long a write waits for newer rules: etcd's default request timeout.
pub(crate) const RULES_WAIT: Duration = Duration::from_secs(7);
pub(crate) const RULES_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Writes stop waiting for an informer that lists for so long. It may have met an object that it cannot
/// decrypt, which only a write can remove.
pub(crate) const RULES_RELIST_MS: u64 = 10_000;

/// For how long a namespace is trusted to have no LimitRange or quota, once storage has confirmed that. With an
/// external etcd a confirmation costs a request, so the time is kube-apiserver's.
pub(crate) const ABSENCE_MS: u64 = 1000;
pub(crate) const ABSENCE_EXTERNAL_MS: u64 = 30_000;

/// The confirmations that a core remembers, about 100 bytes each.
pub(crate) const ABSENCES: usize = 10_000;

/// A reader that is further behind, or that waits longer for a change, lists the objects instead.
pub(crate) const CATCH_UP_REVISIONS: i64 = 20_000;
pub(crate) const CATCH_UP_WAIT: Duration = Duration::from_millis(250);

/// An executor's counts of quota usage: those of about 200 full quotas.
pub(crate) const QUOTA_COUNT_BYTES: usize = 1 << 20;

/// How long such a count is updated from changes before the objects are listed again. An external etcd
/// that is restored from a backup reports no changes.
pub(crate) const QUOTA_COUNT_SECONDS: i64 = 300;

/// Deletions in flight for one deletecollection: enough to share commits.
const DELETIONS_IN_FLIGHT: usize = 128;

/// The stored bytes of their objects. Each deletion holds a decoded copy, and all begin in one poll.
const DELETION_BYTES_IN_FLIGHT: usize = 4 << 20;

/// The number of deletions, or updates of orphans, that stays within both limits.
pub(crate) fn deletions_in_flight(largest_bytes: usize) -> usize {
    (DELETION_BYTES_IN_FLIGHT / largest_bytes.max(1)).clamp(1, DELETIONS_IN_FLIGHT)
}

/// A collection of up to this many objects is deleted one by one, in key order, as by kube-apiserver.
pub(crate) const ORDERED_DELETIONS: usize = 64;

/// How often an apply or PUT finds no object and then loses the race to create it. Each further time needs
/// a deletion in between, unless it is a webhook that keeps responding with AlreadyExists.
pub(crate) const CREATE_RACES: usize = 16;

/// How long an executor may keep replaced policies and webhooks, which take room in the cache of programs.
pub(crate) const OUTDATED_ADMISSION_INTERVAL: Duration = Duration::from_secs(5);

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

/// The resources whose informers a write waits for: roles, admission configuration, volumes and CRDs.
pub(crate) const INFORMER_DIRECTORIES: usize = 16;

/// How long a write waits for the informers of its resource. An informer takes microseconds, unless its core
/// is blocked or a webhook delays the CRD controller.
pub(crate) const INFORMER_TIMEOUT: Duration = Duration::from_secs(10);

// Lists and indexes

/// Records read from the store at a time for a list: bounds the memory of a list to a chunk.
pub(crate) const LIST_CHUNK_RECORDS: usize = 500;

/// The decrypted or transcoded values at which such a chunk ends early. 500 typical pods fit.
pub(crate) const LIST_COPIED_BYTES: usize = 4 << 20;

/// List items decoded before the core runs other tasks: a few milliseconds.
pub(crate) const LIST_DECODED_AT_ONCE: usize = 100;

/// List bytes buffered per socket write. With frame and record headers, this is what TLS and the
/// kernel accept at once.
pub(crate) const LIST_CHUNK_BYTES: usize = 63 * 1024;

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

/// A list of up to this many objects scans them instead of building an index.
pub(crate) const SCAN_OBJECTS_MAX: usize = 100;

/// How many lists may wait for an index, and how long each waits for it to catch up. Beyond
/// either limit a list scans all objects.
pub(crate) const BY_NODE_WAITERS: usize = 10_000;
pub(crate) const BY_NODE_TIMEOUT_MS: u64 = 1000;

/// Bytes of cached messages that a protobuf list refers to while it is sent. They are shared with the cache,
/// and spare a list of this size its second read.
pub(crate) const LIST_SHARED_BYTES: usize = 16 << 20;

/// One longer list at a time keeps its messages too, so that none is transcoded twice: up to this size,
/// which holds 150,000 pods, and up to this part of the memory budget.
pub(crate) const WHOLE_LIST_BYTES: usize = 512 << 20;
pub(crate) const WHOLE_LIST_BUDGET_DIVISOR: u64 = 16;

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

// Caches

/// Protobuf item lengths cached per core. They cover the 300,000 pods of 10,000 nodes.
pub(crate) const CACHED_LENGTH_BYTES: usize = 32 << 20;

/// Bytes of the segments that equal lists share: the Services and EndpointSlices of the largest clusters.
pub(crate) const SHARED_LIST_BYTES: usize = 64 << 20;

/// The unpacked schemas and compiled rules of CRDs take one byte in so many of the memory budget.
pub(crate) const SCHEMA_BUDGET_PARTS: u64 = 8;
/// The compiled expressions of policies and webhooks take one byte in so many of the memory budget.
pub(crate) const PROGRAM_BUDGET_PARTS: u64 = 16;
/// The same for compressed OpenAPI fragments. With 2,000 large CRDs, one format has about 15 MB.
pub(crate) const OPENAPI_BUDGET_PARTS: u64 = 16;

/// The stored bytes of an average segment. A change costs one, and shorter ones compress less.
pub(crate) const LIST_SEGMENT_BYTES: usize = 128 << 10;

/// The different long lists that are remembered, to notice when one is requested again.
pub(crate) const REMEMBERED_LISTS: usize = 4096;

/// The average number of objects for which a selector's results are cached together.
pub(crate) const SELECTED_AT_ONCE: usize = 64;

/// Bytes of derived encodings (protobuf messages, table rows) cached per process: those of over ten
/// thousand pods. Larger lists are cached in part.
pub(crate) const CACHED_MESSAGE_BYTES: usize = 48 * 1024 * 1024;

/// A large memory budget raises that to one byte in so many, up to what holds 150,000 pods. Transcoding
/// them for each list would take a quarter of the CPU time of such a cluster.
pub(crate) const BUDGET_PER_CACHED_MESSAGE_BYTE: u64 = 24;
pub(crate) const CACHED_MESSAGE_BYTES_MAX: usize = 1 << 30;

/// The OpenAPI documents of aggregated servers may take the budget divided by this, as the schemas of CRDs may.
pub(crate) const AGGREGATED_OPENAPI_SHARE: u64 = 8;

/// The memory of the objects that admission reads on every write (namespaces, service accounts,
/// quotas, classes), cached in decoded form per core: a few thousand objects.
pub(crate) const CACHED_OBJECT_BYTES: usize = 16 * 1024 * 1024;

/// Stored bytes of recently written objects, cached in decoded form for their next update: a
/// dozen pods in the quarter for new entries. An object that has left the CPU's caches costs more to reuse or free than to parse.
pub(crate) const WRITTEN_OBJECT_BYTES: usize = 4 * 64 * 1024;

/// A cached encoding is freed when it was unused for between one and two of these intervals. Clients that list
/// again do so sooner, and others should not cost memory.
pub(crate) const ENCODING_SWEEP_INTERVAL: Duration = Duration::from_secs(60);

/// Bytes of decrypted, normalized and converted objects cached per process: 50,000 typical Secrets, or a
/// thousand Helm releases. Beyond them a version is made again when it is read.
pub(crate) const CACHED_VERSION_BYTES: usize = 256 << 20;

/// Like [`ENCODING_SWEEP_INTERVAL`], for those. A conversion costs far more than an encoding.
pub(crate) const VERSION_SWEEP_INTERVAL: Duration = Duration::from_secs(300);

/// Imported objects that nobody has read take at most one in so many bytes of that cache, which leaves room
/// for the versions that are in use.
pub(crate) const EARLY_CONVERSION_SHARE: usize = 2;

/// The pause between searches for imported objects. It is shorter than that of the sweeps, so they stay cached.
pub(crate) const EARLY_CONVERSION_INTERVAL: Duration = Duration::from_secs(240);

/// How long a read waits for another one's conversion of the same object before it calls the webhook itself.
pub(crate) const CONVERSION_WAIT: Duration = Duration::from_secs(5);

/// The unreadable objects that readiness keeps track of, and how often their decryption is tried again.
pub(crate) const UNREADABLE_KEYS: usize = 1024;
pub(crate) const UNREADABLE_RETRY: Duration = Duration::from_secs(10);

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

/// The longest watch timeout in seconds, which is effectively unlimited.
pub(crate) const WATCH_SECONDS_MAX: u64 = 10 * 365 * 24 * 3600;

/// The bookmark interval of an idle watch.
pub(crate) const BOOKMARK_INTERVAL: Duration = Duration::from_secs(60);

/// Bytes of events taken from the store at once by a watch.
pub(crate) const WATCH_BATCH_BYTES: usize = 1024 * 1024;

/// Recent changes, and their bytes, that a resource's watches share. A slower watch reads
/// the store's history on its own.
pub(crate) const FEED_CHANGES: usize = 1024;
pub(crate) const FEED_BYTES: usize = 4 * 1024 * 1024;

/// Changes delivered to watches before the feed yields to them.
pub(crate) const FEED_SLICE: usize = 128;

/// After this long without a change, a feed drops its recent changes and reports the store's
/// progress to its watches.
pub(crate) const FEED_IDLE_INTERVAL: Duration = Duration::from_secs(5);

const _: () = assert!(FEED_SLICE < FEED_CHANGES, "watches have their turn before changes are gone");

/// The first and the longest pause before an informer relists after an error. A longer one would delay
/// readiness after an outage.
pub(crate) const RELIST_BACKOFF: [Duration; 2] =
    [Duration::from_millis(500), Duration::from_secs(4)];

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

/// Calls at once to one KMS plugin or external signer. Each has a connection.
pub(crate) const PLUGIN_CALLS: usize = 8;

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

/// The longest that a group gathers. kube-proxy applies changes once a second.
pub(crate) const GATHER_MAX: Duration = Duration::from_millis(500);

/// How often a gathering group checks whether its feed waits for it.
pub(crate) const GATHER_STEP: Duration = Duration::from_millis(5);

/// The longest that a feed waits for its groups once it is a quarter of its capacity ahead of them. A
/// group that fell out of the feed would send all its watches to the store.
pub(crate) const FEED_GROUP_WAIT_MS: u64 = 250;

/// Events that are transcoded before the core yields, and that justify waking another core: a few
/// hundred microseconds.
pub(crate) const PREPARED_AT_ONCE: usize = 16;

// Authentication, authorization, admission and audit

/// How many pods are checked, and for how long, when a namespace's Pod Security level is tightened.
/// Matches kube-apiserver.
pub(crate) const CHECKED_PODS: usize = 3000;
pub(crate) const CHECKED_PODS_MS: u64 = 1000;

/// The largest webhook response: several times the largest object, for patches and converted
/// objects.
pub(crate) const WEBHOOK_RESPONSE_BYTES: usize = 8 * BODY_BYTES;

/// Redirects of a webhook that are followed, as by Go's client.
pub(crate) const WEBHOOK_REDIRECTS: usize = 10;

/// Stored bytes sent to a conversion webhook per request. A single object may exceed it. A batch that needs
/// too much memory is halved.
pub(crate) const CONVERSION_BYTES: usize = 1 << 20;
/// Stored bytes of a list that are converted before any is sent.
pub(crate) const CONVERTED_CHUNK_BYTES: usize = 8 << 20;

/// Verified service account tokens per core, and the same for the results of other authenticators:
/// about 8,000, which is more than are active at once.
pub(crate) const TOKEN_CACHE_BYTES: usize = 8 << 20;

/// The decisions of a webhook: about 8,000.
pub(crate) const WEBHOOK_DECISION_BYTES: usize = 4 << 20;

/// Cached links from an object to the pod that lets a node read it, per core:
/// a few hundred pods on each of a few hundred nodes.
pub(crate) const NODE_RELATION_BYTES: usize = 12 << 20;

/// The largest response that the audit log records.
pub(crate) const AUDITED_RESPONSE_BYTES: usize = 32 << 20;

/// How long shutdown waits for the audit webhook to accept the buffered events.
pub(crate) const AUDIT_FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

/// How long the check of a service account token waits for a quorum before it trusts one member. A
/// healthy cluster responds in milliseconds, and only a token that would otherwise fail waits at all.
pub(crate) const TOKEN_QUORUM_WAIT: Duration = Duration::from_millis(RULES_LAG_MS);

/// The objects of one resource, and the Secrets, that are searched for encrypted ones in an external etcd. It
/// sends whole values, so reading all would take as long as a backup.
pub(crate) const COVERAGE_OBJECTS: usize = 500;
pub(crate) const COVERAGE_SECRETS: usize = 20_000;

/// The records of the embedded store that this search holds at a time. Each page also counts the rest.
pub(crate) const COVERAGE_PAGE_RECORDS: usize = 8192;

/// The pause before that search is repeated, if the storage has failed.
pub(crate) const COVERAGE_RETRY: Duration = Duration::from_secs(1);

// Controllers

/// The capacity of the controllers' work queue. An overflow triggers a full resync, so no item is
/// lost.
pub(crate) const CONTROLLER_TASKS: usize = 1_000_000;

/// Concurrent controller workers: enough to share commits when an owner has many dependents.
pub(crate) const CONTROLLER_WORKERS: usize = 64;

/// The interval of the allocation repair: kube-apiserver's.
pub(crate) const REPAIR_INTERVAL: Duration = Duration::from_secs(180);

/// How long an allocation must have had no Service before it is freed. A kube-apiserver on the same store
/// allocates first and can take [`WRITE_RETRY_MS`] to store the Service.
pub(crate) const REPAIR_GRACE: Duration = Duration::from_millis(WRITE_RETRY_MS + 1000);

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

/// How often a stopping core looks whether its requests have finished.
pub(crate) const DRAIN_POLL: Duration = Duration::from_millis(10);

/// The lowest rate at which a stopping server ends watches, as in kube-apiserver, so that a few do
/// not take the whole grace period.
pub(crate) const WATCH_ENDS_PER_SECOND: u32 = 200;

/// The pause after a failed repair.
pub(crate) const REPAIR_BACKOFF: Duration = Duration::from_secs(3);

// An external etcd

/// The timeout of one request to an external etcd: longer than an election.
pub(crate) const REMOTE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a request is retried when no member of an external etcd responds: longer than an election.
pub(crate) const REMOTE_RETRY_MS: u64 = 5000;

/// The same for a watch, whose client would otherwise have to relist.
pub(crate) const REMOTE_WATCH_RETRY_MS: u64 = 30_000;

/// The first and the longest pause between those attempts. The first retry goes to another member.
pub(crate) const REMOTE_BACKOFF: [Duration; 2] =
    [Duration::from_millis(10), Duration::from_secs(1)];

/// The size from which an object's JSON may exceed etcd's default request limit of 1.5 MiB, with room for
/// its key, encryption and side writes.
pub(crate) const REMOTE_JSON_BYTES: usize = 1408 << 10;

/// The interval of progress requests for an idle watch on an external etcd. Bookmarks are due every
/// minute.
pub(crate) const REMOTE_PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// The first pause before a progress request that a list waits for is repeated. It doubles.
pub(crate) const REMOTE_PROGRESS_RETRY: Duration = Duration::from_millis(5);

/// The largest page of an informer's list of an external etcd, which is kube-apiserver's number, and the most
/// bytes of any list's page.
pub(crate) const REMOTE_PAGE_RECORDS: usize = 10_000;
pub(crate) const REMOTE_PAGE_BYTES: usize = 16 << 20;

/// By how much the keys of a page are reduced when etcd announces more bytes than that. Two steps lead from a
/// list's chunk to a page of the largest objects.
pub(crate) const REMOTE_PAGE_DIVISOR: i64 = 8;

/// How often each member of an external etcd is probed, and how long a probe may take.
pub(crate) const REMOTE_PROBE_INTERVAL: Duration = Duration::from_secs(1);
pub(crate) const REMOTE_PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Bytes of an external etcd's latest changes that are held, plus one etcd message: 800 changes of pods.
pub(crate) const REMOTE_HISTORY_BYTES: usize = 8 << 20;

/// The resources for which that history knows the last change that it has dropped. With more, a watcher
/// of a quiet resource may have to catch up.
pub(crate) const REMOTE_EVICTED_RESOURCES: usize = 4096;

/// The same bytes for watchers that catch up, and the least for the latest changes when memory is short.
pub(crate) const REMOTE_CATCH_UP_BYTES: usize = 2 << 20;

/// Additional etcd watches for watchers that catch up, each with a history of that size.
/// Further watchers get 410 Gone and relist.
pub(crate) const REMOTE_CATCH_UP_HISTORIES: usize = 64;

/// The bytes of one resource in the object cache: twice those of 150,000 typical pods. A larger resource is
/// read from etcd.
pub(crate) const CACHE_RESOURCE_BYTES: usize = 2 << 30;

/// The part of the memory budget for all resources in the object cache. A quarter is for clients, and the
/// rest for history, indexes, other caches and the pages of a list that is being read.
pub(crate) const CACHE_BUDGET_SHARE: u64 = 3;

/// How long a resource stays cached without a read.
pub(crate) const CACHE_IDLE_MS: u64 = 600_000;

/// How long a resource is read from etcd after its cache has failed.
pub(crate) const CACHE_RETRY: Duration = Duration::from_secs(30);

/// How long a read waits for this process's own write to arrive in the cache before it asks etcd.
pub(crate) const CACHE_WRITE_WAIT: Duration = Duration::from_millis(100);

/// How long a consistent list waits for the cache to reach etcd's revision before it reads etcd.
pub(crate) const CACHE_PROGRESS_WAIT: Duration = Duration::from_secs(1);

/// How long a list of a whole resource waits for the cache to be filled before it reads etcd. The largest
/// resource takes about as long.
pub(crate) const CACHE_FILL_WAIT: Duration = Duration::from_secs(20);

/// The bytes of replaced objects that a cached resource keeps for the later pages of lists: about a second of
/// a busy cluster's pods, or this fraction of its own bytes. Beyond them a list continues in etcd.
pub(crate) const CACHE_UNDO_BYTES: usize = 4 << 20;
pub(crate) const CACHE_UNDO_SHARE: usize = 16;

/// The timeout of a call to the external token signer, and the pause after a failed refresh of its keys.
pub(crate) const SIGNER_TIMEOUT: Duration = Duration::from_secs(10);
pub(crate) const SIGNER_RETRY: Duration = Duration::from_secs(2);

/// How long a starting server waits for that signer, as kube-apiserver does.
pub(crate) const SIGNER_STARTUP_WAIT: Duration = Duration::from_secs(60);

/// The least time between two fetches of its keys, which a token with an unknown key ID causes.
pub(crate) const SIGNER_FETCH_INTERVAL_MS: u64 = 100;

/// The latest pages of a cached resource that remember how many objects follow them.
pub(crate) const CACHE_OPEN_LISTS: usize = 256;

/// The pages in which controllers list a resource of an aggregated server: half a million objects. A server
/// that ignores the limit or sends whole objects still fits a large page.
pub(crate) const AGGREGATED_PAGE_OBJECTS: usize = 500;
pub(crate) const AGGREGATED_PAGES: usize = 1000;
pub(crate) const AGGREGATED_PAGE_BYTES: usize = 32 << 20;

/// How long a controller's worker waits for an aggregated server.
pub(crate) const AGGREGATED_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a kube-controller-manager may be absent: longer than its failover, upgrade or machine's restart.
pub(crate) const MANAGER_ABSENCE_MS: u64 = 15 * 60_000;

/// The buffer in which an audit event is written. It holds a typical pod twice without growing.
pub(crate) const AUDIT_LINE_BYTES: usize = 16 << 10;

/// The buffer in which a webhook's review is written. It holds a typical new pod without growing.
pub(crate) const REVIEW_BUFFER_BYTES: usize = 8 << 10;

/// As in kube-apiserver, the audit event of a slower request says where its time went.
pub(crate) const ANNOTATED_LATENCY_US: u64 = 500_000;
