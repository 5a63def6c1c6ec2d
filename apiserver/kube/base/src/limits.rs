//! The limits that the parts of the Kubernetes API share, and those of storage, each with its reason.

use std::time::Duration;

// Requests and responses

/// The JSON that a schema's defaults may add to one object: as much as a client could send. A large
/// default for each element of a long list would add terabytes.
pub const DEFAULTS_BYTES: usize = BODY_BYTES;

/// The largest request body, bytes: kube-apiserver's limit.
pub const BODY_BYTES: usize = 3 * 1024 * 1024;

/// Depth of nested JSON that is walked by recursion.
pub(crate) const JSON_DEPTH: usize = 256;

/// The warnings kept for one request. It bounds the check for duplicates, and is more than fits in
/// the response headers.
pub const WARNINGS_PER_REQUEST: usize = 1000;
/// A CRD's versions times its short names and categories. Each version has all of them, on each core and in
/// discovery, so a small definition could otherwise take gigabytes.
pub const CRD_VERSION_NAMES: usize = 10_000;
/// The most bytes that an encoding makes of one byte of text, as in `\u003c`.
pub const ESCAPED_BYTES_FACTOR: usize = 6;
/// The messages about a custom object's unknown fields end after this many bytes. Each repeats its path,
/// which a key of a map can make as long as the object.
pub const UNKNOWN_FIELDS_BYTES: usize = 1 << 20;

// Writes

/// How long a lease is reused for new objects, in seconds, and so how late they may expire. Matches
/// kube-apiserver's `--lease-reuse-duration-seconds`.
pub(crate) const LEASE_REUSE_SECONDS: i64 = 60;

/// Objects that share one lease: bounds the deletions when it ends. kube-apiserver's number.
pub(crate) const LEASE_OBJECTS: usize = 1000;

/// A watch feed is shared, so its work cannot be interrupted. It leaves an object to the watches if that
/// has more than these values, which take about two milliseconds, and more than these bytes.
pub const WIDE_VALUES: usize = 8192;
pub const WIDE_BYTES: usize = 32 * 1024;
/// A feed keeps no encoding of an event that is longer than this and twice its stored objects.
pub const EVENT_GROWTH_BYTES: usize = 16 * 1024;
/// A longer body is not tried on a core, since the YAML scanner may read all of it between two steps.
pub const INLINE_BODY_BYTES: usize = 128 * 1024;
/// How often work is repeated on a background executor while others have the memory that it needs.
pub const BACKGROUND_ATTEMPTS: usize = 4;
/// The webhook calls that a write remembers besides its last. On a core each has at most about 1 MiB.
pub const JOURNAL_BYTES: usize = 8 << 20;
/// What an update may add to an object that is above the size limit, or takes more memory than a creation
/// may: a deletion mark, a finalizer or a condition.
pub const SMALL_GROWTH_BYTES: usize = 4096;
/// The compressed size up to which a CRD schema is compiled on the executor.
pub const INLINE_SCHEMA_BYTES: usize = 2048;

/// How long a write retries after conflicts, unless its request ends earlier: kube-apiserver's upper
/// bound for one write.
pub const WRITE_RETRY_MS: u64 = 34_000;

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

/// Writes stop waiting for an informer that lists for so long. It may have met an object that it cannot
/// decrypt, which only a write can remove.
pub(crate) const RULES_RELIST_MS: u64 = 10_000;

/// A reader that is further behind, or that waits longer for a change, lists the objects instead.
pub(crate) const CATCH_UP_REVISIONS: i64 = 20_000;
pub(crate) const CATCH_UP_WAIT: Duration = Duration::from_millis(250);

/// The resources whose informers a write waits for: roles, admission and flow control configuration, volumes and CRDs.
pub(crate) const INFORMER_DIRECTORIES: usize = 16;

// Lists and indexes

/// Records read from the store at a time for a list: bounds the memory of a list to a chunk.
pub const LIST_CHUNK_RECORDS: usize = 500;

/// The decrypted or transcoded values at which such a chunk ends early. 500 typical pods fit.
pub const LIST_COPIED_BYTES: usize = 4 << 20;

/// List items decoded before the core runs other tasks: a few milliseconds.
pub const LIST_DECODED_AT_ONCE: usize = 100;

// Caches

/// The segments of lists take one byte in so many of the budget, within these bounds. The least holds the Services
/// and EndpointSlices of the largest clusters, and the most their deflated pods.
pub(crate) const SHARED_LIST_BUDGET_PARTS: u64 = 24;
pub(crate) const SHARED_LIST_BYTES: std::ops::RangeInclusive<usize> = 64 << 20..=1 << 30;

/// The unpacked schemas and compiled rules of CRDs take one byte in so many of the memory budget.
pub const SCHEMA_BUDGET_PARTS: u64 = 8;
/// The compiled expressions of policies and webhooks take one byte in so many of the memory budget.
pub const PROGRAM_BUDGET_PARTS: u64 = 16;
/// The same for compressed OpenAPI fragments. With 2,000 large CRDs, one format has about 15 MB.
pub const OPENAPI_BUDGET_PARTS: u64 = 16;

/// The different long lists that are remembered, to notice when one is requested again.
pub(crate) const REMEMBERED_LISTS: usize = 4096;

/// Bytes of derived encodings (protobuf messages, table rows) cached per process: those of recent writes
/// and short lists. Long lists are cached as segments.
pub(crate) const CACHED_MESSAGE_BYTES: usize = 48 * 1024 * 1024;

/// A cached encoding is freed when it was unused for between one and two of these intervals. Clients that list
/// again do so sooner, and others should not cost memory.
pub(crate) const ENCODING_SWEEP_INTERVAL: Duration = Duration::from_secs(60);

/// Bytes of decrypted, normalized and converted objects cached per process: 50,000 typical Secrets, or a
/// thousand Helm releases. Beyond them a version is made again when it is read.
pub(crate) const CACHED_VERSION_BYTES: usize = 256 << 20;

/// Like [`ENCODING_SWEEP_INTERVAL`], for those. A conversion costs far more than an encoding.
pub(crate) const VERSION_SWEEP_INTERVAL: Duration = Duration::from_secs(300);

/// How long a read waits for another one's conversion of the same object before it calls the webhook itself.
pub(crate) const CONVERSION_WAIT: Duration = Duration::from_secs(5);

/// The unreadable objects that readiness keeps track of, and how often their decryption is tried again.
pub(crate) const UNREADABLE_KEYS: usize = 1024;
pub(crate) const UNREADABLE_RETRY: Duration = Duration::from_secs(10);

// Watches

/// The longest watch timeout in seconds, which is effectively unlimited.
pub(crate) const WATCH_SECONDS_MAX: u64 = 10 * 365 * 24 * 3600;

/// Bytes of events taken from the store at once by a watch.
pub const WATCH_BATCH_BYTES: usize = 1024 * 1024;

/// After this long without a change, a feed drops its recent changes and reports the store's
/// progress to its watches.
pub const FEED_IDLE_INTERVAL: Duration = Duration::from_secs(5);

/// The first and the longest pause before an informer relists after an error. A longer one would delay
/// readiness after an outage.
pub(crate) const RELIST_BACKOFF: [Duration; 2] =
    [Duration::from_millis(500), Duration::from_secs(4)];

/// Calls at once to one KMS plugin or external signer. Each has a connection.
pub(crate) const PLUGIN_CALLS: usize = 8;

// Authentication, authorization, admission and audit

/// The largest webhook response: several times the largest object, for patches and converted
/// objects.
pub(crate) const WEBHOOK_RESPONSE_BYTES: usize = 8 * BODY_BYTES;

/// Redirects of a webhook that are followed, as by Go's client.
pub const WEBHOOK_REDIRECTS: usize = 10;

/// The objects of one resource, and the Secrets, that are searched for encrypted ones in an external etcd. It
/// sends whole values, so reading all would take as long as a backup.
pub(crate) const COVERAGE_OBJECTS: usize = 500;
pub(crate) const COVERAGE_SECRETS: usize = 20_000;

/// The records of the embedded store that this search holds at a time. Each page also counts the rest.
pub(crate) const COVERAGE_PAGE_RECORDS: usize = 8192;

/// The pause before that search is repeated, if the storage has failed.
pub(crate) const COVERAGE_RETRY: Duration = Duration::from_secs(1);

// State that is derived from stored objects

/// The parts of the memory budget up to which writes may fill each share. At 512 MiB they hold about 40,000
/// ordinary bindings, 2,000 policies, 2,000 CRDs and 20,000 volumes with secrets. Their use counts against the
/// store's quota, so the sum may exceed what the budget has to spare.
pub(crate) const ROLE_BUDGET_PARTS: u64 = 6;
pub(crate) const ADMISSION_BUDGET_PARTS: u64 = 12;
pub(crate) const DEFINITION_BUDGET_PARTS: u64 = 8;
pub(crate) const FLOW_CONTROL_BUDGET_PARTS: u64 = 32;
pub(crate) const VOLUME_BUDGET_PARTS: u64 = 16;
pub(crate) const API_SERVICE_BUDGET_PARTS: u64 = 32;

/// The least size of a share, and that for each core with a copy of its own: several times the server's own objects.
pub(crate) const SHARE_BYTES_MIN: usize = 8 << 20;
pub(crate) const SHARE_CORE_BYTES_MIN: usize = 512 << 10;

/// Stored objects are loaded up to this multiple of a share. Each is judged by its estimate, which may be a whole
/// share, beside all others that were accepted.
pub(crate) const SHARE_LOADED_FACTOR: usize = 2;

/// The part of a share that objects in namespaces cannot fill, so that no tenant keeps an administrator from granting a role.
pub(crate) const SHARE_CLUSTER_PARTS: usize = 8;

/// The part of a share that one server's concurrent writes may reserve. No member sees the reservations of another,
/// so each can overfill the share by this much, and seven stay within [`SHARE_LOADED_FACTOR`].
pub(crate) const SHARE_RESERVED_PARTS: usize = 6;

/// The estimate of a CRD's version, which is a resource in the catalog of each executor.
pub(crate) const WEIGHT_VERSION_BYTES: usize = 12 << 10;

/// The estimate of an ordinary role or webhook, and what a change of a status may add without a reservation.
pub(crate) const SMALL_WEIGHT_BYTES: usize = 64 << 10;

/// The estimate for an object's entries in tables, for a map in it, and for any other value. The dearest map is
/// the subject of a binding, which gets a node of a tree, and the dearest value a string in a growing vector.
pub const WEIGHT_OBJECT_BYTES: usize = 2048;
pub const WEIGHT_BRANCH_BYTES: usize = 400;
pub const WEIGHT_LEAF_BYTES: usize = 96;
/// A subject's name is also a key and a part of a message.
pub const WEIGHT_TEXT_COPIES: usize = 3;
/// A parsed JSONPath has a step for as few as two bytes of its text.
pub const JSON_PATH_BYTES_FACTOR: usize = 40;
/// A CRD's schema is kept compressed. Its tree is in a cache.
pub const SCHEMA_WEIGHT_DIVISOR: usize = 3;

/// How often an informer that has left out objects looks for room, which other informers may have freed.
pub(crate) const LEFT_OUT_RETRY: Duration = Duration::from_secs(1);

// An external etcd

/// The size from which an object's JSON may exceed etcd's default request limit of 1.5 MiB, with room for
/// its key, encryption and side writes.
pub(crate) const REMOTE_JSON_BYTES: usize = 1408 << 10;

/// The timeout of one request to an external etcd: longer than an election.
pub(crate) const REMOTE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a request is retried when no member of an external etcd responds: longer than an election.
pub(crate) const REMOTE_RETRY_MS: u64 = 5000;

/// The same for a watch, whose client would otherwise have to relist.
pub(crate) const REMOTE_WATCH_RETRY_MS: u64 = 30_000;

/// The first and the longest pause between those attempts. The first retry goes to another member.
pub(crate) const REMOTE_BACKOFF: [Duration; 2] =
    [Duration::from_millis(10), Duration::from_secs(1)];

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

/// The latest pages of a cached resource that remember how many objects follow them.
pub(crate) const CACHE_OPEN_LISTS: usize = 256;

/// The buffer in which a webhook's review is written. It holds a typical new pod without growing.
pub(crate) const REVIEW_BUFFER_BYTES: usize = 8 << 10;
