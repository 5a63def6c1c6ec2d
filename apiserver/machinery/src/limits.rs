//! Every bound of the Kubernetes door, with its reason.

use std::time::Duration;

/// The largest request body, bytes: kube-apiserver's limit.
pub const BODY_BYTES: usize = 3 * 1024 * 1024;

/// Bytes of a body that is too large that are read for the sake of the answer.
pub const DRAINED_BYTES: usize = 4 * BODY_BYTES;

/// Writes under way on one core. Each goes on when its client hangs up, so clients that come and go
/// must not start ever more of them; far above what one core can keep busy.
pub const WRITES_IN_FLIGHT: usize = 4096;

/// The longest time that a watch is given, seconds: as good as for ever.
pub const WATCH_SECONDS_MAX: u64 = 10 * 365 * 24 * 3600;

/// How often a quiet watch with bookmarks is sent one.
pub const BOOKMARK_INTERVAL: Duration = Duration::from_secs(60);

/// Records read from the store at a time for a list: bounds the memory of a list to a chunk.
pub const LIST_CHUNK_RECORDS: usize = 500;

/// Objects of a list that are decoded before others on the core get their turn: some milliseconds.
pub const LIST_DECODED_AT_ONCE: usize = 100;

/// Bytes of a list that are gathered before they are handed to the socket: with the heads of frames and
/// records, what TLS and the kernel take in one piece.
pub const LIST_CHUNK_BYTES: usize = 63 * 1024;

/// Bytes of a list that are written before its answer begins, and an item more: a page of 500 usual pods is
/// complete by then.
pub const LIST_AHEAD_BYTES: usize = 2 * 1024 * 1024;
const _: () = assert!(GZIP_MIN_BYTES <= LIST_AHEAD_BYTES);

/// Lengths of items in protobuf that a core keeps: what a table of 9 MB has room for, and three times the pods
/// of the largest cluster that Kubernetes supports.
pub const KEPT_LENGTHS: usize = 450_000;

/// Bytes of objects in protobuf that are kept for the next reader, on each core: ten thousand pods and more. Of
/// larger lists a part is kept.
pub const KEPT_MESSAGE_BYTES: usize = 32 * 1024 * 1024;

/// Bytes, as they are stored, of the objects that admission looks at for each write (namespaces, accounts, quotas,
/// classes) and that are kept as trees, on each core: some thousand. A tree takes several times as much.
pub const KEPT_OBJECT_BYTES: usize = 4 * 1024 * 1024;

/// The same of the objects that were written last, which are kept for the next change: some thousand pods.
pub const WRITTEN_OBJECT_BYTES: usize = 2 * 1024 * 1024;

/// How long a core keeps an index by node that nobody asks. Kubelets list when they start and after a break,
/// so many at a time or none; meanwhile it would cost memory for each pod and a look at each change.
pub const BY_NODE_KEPT: Duration = Duration::from_secs(600);

/// Pods of a namespace that the Node authorizer reads rather than have such an index made.
pub const BY_NODE_FEW: usize = 100;

/// Lists that wait for such an index, and how long one waits for it to catch up. Beyond either they read all
/// objects instead.
pub const BY_NODE_QUESTIONS: usize = 10_000;
pub const BY_NODE_PATIENCE_MS: u64 = 1000;

/// Bytes of events taken from the store at once by a watch.
pub const WATCH_BATCH_BYTES: usize = 1024 * 1024;

/// Recent changes that the watches of a resource share on each core, and the bytes of their objects. Who is
/// slower reads the store's history by himself.
pub const FEED_CHANGES: usize = 1024;
pub const FEED_BYTES: usize = 1024 * 1024;

/// Changes that are handed to watches at once, before these have their turn.
pub const FEED_SLICE: usize = 128;

/// After such a time without a change, recent ones are forgotten, and watches learn how far the store is.
pub const FEED_REST: Duration = Duration::from_secs(5);

/// How long a lease is given to new objects, seconds, and so how much later than they asked they may
/// go: kube-apiserver's `--lease-reuse-duration-seconds`.
pub const LEASE_REUSE_SECONDS: i64 = 60;

/// Objects that share one lease: bounds the deletions when it ends. kube-apiserver's number.
pub const LEASE_OBJECTS: usize = 1000;

/// Tries of a write that loses against other writers of the same object.
pub const UPDATE_TRIES: usize = 32;

/// The largest body that may be a heartbeat, which is done in the task of its connection. A Lease has one
/// kilobyte.
pub const HEARTBEAT_BYTES: usize = 4 << 10;

/// Objects whose last version is known to have passed an ordinary update, on each core: so many are renewed
/// without one. 25 to 57 bytes each, 52 MB at most.
pub const VOUCHED_OBJECTS: usize = 1_800_000;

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

/// Requests that the paths of one label or field selector may be long, bytes.
pub const SELECTOR_BYTES: usize = 64 * 1024;

/// Depth of nested JSON that is walked by recursion.
pub const JSON_DEPTH: usize = 256;

/// Evictions of one disruption budget that nobody has confirmed yet: kube-apiserver's number.
pub const DISRUPTED_PODS: usize = 2000;

/// Kinds of requests that are measured apart, on each core: all built-in resources with all their
/// verbs several times over. What comes when so many are known is not counted.
pub const MEASURED_SERIES: usize = 8192;

/// Pods that are looked at, and for how long, when a namespace's policy of security becomes stricter:
/// kube-apiserver's numbers.
pub const CHECKED_PODS: usize = 3000;
pub const CHECKED_PODS_MS: u64 = 1000;

/// The bytes of a webhook's answer: a patch, or converted objects, as large as the objects that may be
/// written and several times over.
pub const WEBHOOK_ANSWER_BYTES: usize = 8 * BODY_BYTES;

/// Redirects of a webhook that are followed, as by Go's client.
pub const WEBHOOK_REDIRECTS: usize = 10;

/// Stored bytes that a webhook is asked to convert at a time; one object alone may be larger.
pub const CONVERSION_BYTES: usize = WEBHOOK_ANSWER_BYTES / 4;

/// Tokens whose signatures need not be checked again, on each core, twice over: more than the service
/// accounts that are busy at once, and some megabytes.
pub const VERIFIED_TOKENS: usize = 2048;

/// Things that controllers have to look at and have not got to. When there are more, everything is looked at
/// again afterwards, so that none is forgotten.
pub const CONTROLLER_TASKS: usize = 1_000_000;

/// Things that controllers look at at the same time: enough to share the waits for the disk.
pub const CONTROLLER_HANDS: usize = 16;

/// Answers of authorization webhooks that are believed for a while, on each core, twice over.
pub const WEBHOOK_ANSWERS: usize = 4096;

/// Tokens of which other servers have said whose they are, on each core, twice over.
pub const REVIEWED_TOKENS: usize = 2048;

/// Objects of which it is known for which pod's sake a node may see them, on each core, twice over:
/// some hundred pods on each of some hundred nodes.
pub const RELATED_OBJECTS: usize = 32 * 1024;

/// One question to a remote store and its answer: more than an election takes.
pub const REMOTE_PATIENCE: Duration = Duration::from_secs(10);

/// How often a remote store is asked again, and how long after, when nobody could answer: through the
/// election of a new leader.
pub const REMOTE_READ_TRIES: usize = 25;
pub const REMOTE_RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// The same for a watch, whose client would otherwise have to list everything again.
pub const REMOTE_WATCH_TRIES: usize = 150;

/// How often a remote store is asked how far a silent watch has come: bookmarks are due each minute.
pub const REMOTE_PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// Audit events that wait for a server elsewhere: some minutes of a busy cluster while it does not answer.
pub const AUDIT_WAITING_BYTES: usize = 128 << 20;

/// How long a stop waits for that server to take what is left.
pub const AUDIT_FAREWELL: Duration = Duration::from_secs(3);

const _: () = assert!(FEED_SLICE < FEED_CHANGES, "watches have their turn before changes are gone");

/// How long a health check waits for the system's own objects before it says that they are missing. They
/// take some 20 ms, and who hears no asks again much later; a kubelet waits a second for its probe.
pub const HEALTH_PATIENCE: Duration = Duration::from_millis(250);
