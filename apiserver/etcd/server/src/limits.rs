//! The limits of the etcd API, each with its reason.

use std::time::Duration;

use mainstay_net::client_memory::{self, Pressure};

/// The default of `--max-request-bytes`, as in etcd.
pub(crate) const REQUEST_BYTES: usize = mainstay_engine::limits::REQUEST_BYTES;

/// The maximum gRPC message size for methods that `--max-request-bytes` does not cover.
pub(crate) const MESSAGE_BYTES: usize = message_bytes(REQUEST_BYTES);

/// The maximum gRPC message size: a write request plus etcd's overhead.
pub(crate) const fn message_bytes(request_bytes: usize) -> usize {
    request_bytes + (512 << 10)
}

/// The maximum JSON size of one request in a gateway stream.
pub(crate) const GATEWAY_BYTES: usize = gateway_bytes(REQUEST_BYTES);

/// The maximum JSON size of a gateway request. Base64 adds a third, and the rest is for field names
/// and whitespace.
pub(crate) const fn gateway_bytes(request_bytes: usize) -> usize {
    2 * message_bytes(request_bytes)
}

/// What is converted on the executor, in a few milliseconds: the bytes of a transaction and of a
/// response, and the operations or keys in either.
pub(crate) const INLINE_REQUEST_BYTES: usize = 64 << 10;
pub(crate) const INLINE_RESPONSE_BYTES: usize = 4 << 20;
pub(crate) const INLINE_ITEMS: usize = 8192;

/// Copies of a response on a follower: the leader's message, its records, and their encoding.
pub(crate) const FORWARDED_RESPONSE_COPIES: usize = 3;
/// The gateway converts a longer response in pieces of this size, each in under a millisecond.
pub(crate) const GATEWAY_PIECE_BYTES: usize = 64 << 10;
/// A write may always return this many single keys. kube-apiserver's return one.
pub(crate) const UNCHECKED_RESPONSE_KEYS: usize = 4;
/// A write reserves no room for its response if so many would fit that each return the whole store.
pub(crate) const UNRESERVED_RESPONSES: usize = 32;

/// The maximum nesting of a response converted to JSON: prost's limit for requests.
pub(crate) const GATEWAY_DEPTH: usize = 100;

/// Bytes of an invalid value quoted in a gateway error; etcd quotes all of it.
pub(crate) const GATEWAY_EXCERPT_BYTES: usize = 256;

/// Keys in the first response of a range stream, few so that it arrives quickly, as in etcd.
pub(crate) const STREAM_FIRST_KEYS: usize = 10;

/// The most keys read for one response of a range stream. Large values may follow small ones, and
/// what does not fit must be read again.
pub(crate) const STREAM_KEYS_MAX: usize = 4096;

/// Watchers per stream. kube-apiserver uses one, and etcd's benchmarks a few hundred.
pub(crate) const WATCHERS_PER_STREAM: usize = 100_000;

/// Watchers per connection: about 600 MB, and more than all clients of a large cluster have.
pub(crate) const WATCHERS_PER_CONNECTION: usize = 2 * WATCHERS_PER_STREAM;

/// The approximate memory of a watcher without its range, in the server, the store and the
/// allocator.
pub(crate) const WATCHER_BYTES: usize = 3 << 10;

/// Watcher memory that a stream may use even when the budget is exhausted, so that light clients
/// are still served.
pub(crate) const WATCHER_BYTES_ALWAYS: usize = 16 << 10;

/// Bytes of events taken from a watcher at once, and so roughly the most buffered for a slow
/// client. The events of one revision stay together and may exceed it. It is below eight HTTP/2
/// frames, because the frames of a larger message are copied.
const WATCH_BATCH_BYTES: usize = 120 << 10;

/// The same under memory pressure.
const WATCH_BATCH_BYTES_TIGHT: usize = 16 << 10;

/// The number and maximum size of encoded event messages that a core caches for other watchers: 4
/// MiB plus their records. Watchers that share a connection are only a few commits apart.
pub(crate) const WATCH_RECENT_MESSAGES: usize = 16;
pub(crate) const WATCH_RECENT_BYTES: usize = 2 * WATCH_BATCH_BYTES;

/// The steps after which the dispatcher yields: about 0.1 ms. A watcher is one step, each KiB of its
/// messages is another, and a read that it does not share counts as 16. So about 1 MiB waits for the
/// connections, which then account for it.
pub(crate) const DISPATCH_STEPS: usize = 1024;
pub(crate) const DISPATCH_STEP_BYTES: usize = 1 << 10;
pub(crate) const DISPATCH_READ_STEPS: usize = 16;

/// A watch stream that has sent this much without a pause has a backlog, and goes on as bulk work.
pub(crate) const WATCH_UNPACED_BYTES: usize = WATCH_BATCH_BYTES / 2;

/// The batch size for the current memory pressure.
pub(crate) fn watch_batch_bytes() -> usize {
    match client_memory::pressure() {
        Pressure::Low => WATCH_BATCH_BYTES,
        Pressure::High | Pressure::Over => WATCH_BATCH_BYTES_TIGHT,
    }
}

/// The default of `--election-timeout`, as in etcd.
pub(crate) const ELECTION_TIMEOUT: Duration = Duration::from_secs(1);

/// The minimum lease TTL in seconds: one and a half election timeouts, as in etcd, so that a lease
/// outlasts an election. The store has a minimum of its own.
pub(crate) fn lease_ttl_min(election_timeout: Duration) -> i64 {
    (election_timeout.as_secs_f64() * 1.5).ceil() as i64
}

/// The TTL in seconds of the lease created for a lock or candidate without one, as in etcd's client
/// library.
pub(crate) const CANDIDATE_TTL: i64 = 60;

/// The maximum depth and number of prefixes on `/usage`, to keep the page readable.
pub(crate) const USAGE_DEPTH: usize = 8;
pub(crate) const USAGE_PREFIXES: usize = 1_000;

/// How long a health check waits for the store.
pub(crate) const HEALTH_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a stream's headers wait for its first message. A client may wait for them before it sends.
pub(crate) const STREAM_HEADERS_DELAY: Duration = Duration::from_secs(5);

/// Concurrent snapshot streams across all cores. Each pins the versions overwritten since it began.
pub(crate) const SNAPSHOTS: usize = 4;

/// A snapshot whose client reads nothing for this long is aborted if all slots are taken.
pub(crate) const SNAPSHOT_STALL: Duration = Duration::from_secs(30);

/// How often snapshots are checked for stalls.
pub(crate) const SNAPSHOT_STALL_CHECK: Duration = Duration::from_millis(50);

/// The part of a full memory budget by which the use may grow during a snapshot's download: half of
/// what is left when writes are refused.
pub(crate) const SNAPSHOT_MEMORY_SHARE: u64 = 16;

/// Bytes of a snapshot built at once on a blocking thread: a millisecond's work.
pub(crate) const SNAPSHOT_PIECE_BYTES: usize = 1 << 20;

/// Bytes of a snapshot per message. etcd sends 32 KiB, and clients accept 4 MiB by default.
pub(crate) const SNAPSHOT_MESSAGE_BYTES: usize = 64 << 10;

/// Concurrent lease lookups for a snapshot.
pub(crate) const SNAPSHOT_LEASE_LOOKUPS: usize = 64;

/// The pause before another attempt to record the history of the backups.
pub(crate) const HISTORY_RETRY: Duration = Duration::from_millis(100);

/// The wait after a backup's first failure, which outlasts an election. It doubles with each further one.
pub(crate) const BACKUP_FIRST_RETRY: Duration = Duration::from_secs(4);

/// The longest wait before a failed scheduled backup is tried again.
pub(crate) const BACKUP_RETRY: Duration = Duration::from_secs(60);

/// How often the WAL archive samples the commit index: the resolution of its times.
pub(crate) const ARCHIVE_SAMPLE: Duration = Duration::from_millis(100);

/// How long a sample waits for a quorum: a default election timeout.
pub(crate) const ARCHIVE_QUORUM_WAIT: Duration = Duration::from_secs(1);

/// Samples kept while the archive is behind: an hour's, in 2 MiB. Later ones are merged.
pub(crate) const ARCHIVE_MARKS: usize = 36_000;

/// The pause between writes to the archive, each with one flush. A lost machine loses this much.
pub(crate) const ARCHIVE_FLUSH: Duration = Duration::from_millis(500);

/// How often an archive records that nothing has changed: 1 MiB a day.
pub(crate) const ARCHIVE_IDLE_MS: u64 = 5_000;

/// WAL bytes that are copied at once, unless one entry is larger.
pub(crate) const ARCHIVE_READ_BYTES: usize = 4 << 20;

/// The polling interval and number of polls until a committed entry is durable here: 10 s in total.
pub(crate) const ARCHIVE_DURABLE_WAIT: Duration = Duration::from_millis(20);
pub(crate) const ARCHIVE_DURABLE_WAITS: usize = 500;

/// How long a shutdown waits for the archive.
pub(crate) const ARCHIVE_FINISH: Duration = Duration::from_secs(3);

/// How long the first backup waits for the archive to start, which takes an election.
pub(crate) const ARCHIVE_START: Duration = Duration::from_secs(10);

/// The least time between backups that new archives ask for, and its growth with each of them.
/// Repeated gaps would otherwise push all older backups out of the retention.
pub(crate) const ARCHIVE_BACKUP_SPACING: Duration = Duration::from_secs(1);
pub(crate) const ARCHIVE_BACKUP_SPACING_FACTOR: u32 = 4;

/// How often a member looks whether its keys or the members have changed, which leads to a backup.
pub(crate) const BACKUP_IDENTITY_CHECK: Duration = Duration::from_secs(1);

/// How often a member lists the location for the backups of others: this many times in an interval, and
/// at least once in `BACKUP_RETRY`.
pub(crate) const BACKUP_LOOKS: u32 = 4;

/// How often a member reads the ID of its history, which another member may have changed.
pub(crate) const HISTORY_CHECK: Duration = Duration::from_secs(1);

const _: () = assert!(SNAPSHOT_MESSAGE_BYTES < 4 << 20);

/// The size of all users, roles and permissions: about ten thousand entries. Each change rewrites
/// them as one log entry.
pub(crate) const AUTH_DOCUMENT_BYTES: usize = 1 << 20;

/// The maximum length of a user or role name: bbolt's key limit. A longer one could not be put in a
/// snapshot.
pub(crate) const AUTH_NAME_BYTES: usize = mainstay_bbolt::writer::KEY_BYTES_MAX;

/// Retries of an auth change after a concurrent one, and the wait between them: about 2 seconds in
/// total.
pub(crate) const AUTH_CHANGE_ATTEMPTS: usize = 1_000;
pub(crate) const AUTH_CHANGE_WAIT: Duration = Duration::from_millis(2);

/// How long a change of users or roles waits for the others on its core: time for hundreds, or for one to time out.
pub(crate) const AUTH_CHANGE_QUEUE_WAIT: Duration = Duration::from_secs(10);

/// How often a request is authorized again because users or roles have changed under it. After that, it gets
/// the error on which etcd's clients retry.
pub(crate) const AUTHORIZATION_ATTEMPTS: usize = 32;

/// Leases whose keys one request's authorization asks the leader for at a time.
pub(crate) const LEASE_LOOKUPS: usize = 256;

/// The renewals in progress on one connection, beside one for each stream. They share their round trips, and
/// take about 2 KiB each.
pub(crate) const RENEWALS_PER_CONNECTION: usize = 1024;

/// The same for a member, so that the queue to the leader has room for writes.
pub(crate) const RENEWALS_PER_MEMBER: usize = mainstay_engine::limits::FORWARDED_REQUESTS / 2;

/// A stream's limit while the member has half of those, so that a few streams do not take them all.
pub(crate) const RENEWALS_PER_BUSY_STREAM: usize = 16;

/// The size of the requests that a watch stream reads ahead, so that their refusals share one read index.
pub(crate) const WATCH_READ_AHEAD_BYTES: usize = 64 << 10;

/// For so long, a member's logins share one entry in the log. The document lists so many, because members look
/// at it only every [`AUTH_CHANGE_INTERVAL`].
pub(crate) const LOGIN_BATCH_MS: u64 = 1_000;
pub(crate) const LOGIN_BATCHES_LISTED: usize = 64;

/// How soon an idle stream notices a permission change. An active one checks before each event.
pub(crate) const AUTH_CHANGE_INTERVAL: Duration = Duration::from_millis(250);

/// The longest valid token: a JWT with the longest key and a long user name. A token is held for as
/// long as its streams.
pub(crate) const AUTH_TOKEN_BYTES: usize = 4 << 10;

/// Stored simple tokens, about 150 bytes each; beyond this the least recently used are evicted. A
/// client has one per connection.
pub(crate) const AUTH_TOKENS: usize = 65_536;

/// Concurrent password checks, each about 50 ms on its own thread, so that a login flood leaves CPU
/// for other work.
pub(crate) const LOGINS_AT_ONCE: usize = 3;

/// Logins that may wait in FIFO order: few enough that the last is served before it times out.
pub(crate) const LOGINS_WAITING: usize = 256;

/// The same limits for new passwords, separate from logins so that an administrator can lock out an
/// attacker.
pub(crate) const NEW_PASSWORDS_AT_ONCE: usize = 1;
pub(crate) const NEW_PASSWORDS_WAITING: usize = 64;

/// The polling interval and number of polls while waiting for a turn: 10 s in total.
pub(crate) const PASSWORD_WAIT: Duration = Duration::from_millis(10);
pub(crate) const PASSWORD_WAITS: usize = 1_000;

/// How often a sealed segment is written. That much is lost with the machine, and each is a request to pay
/// for and to read again.
pub(crate) const ARCHIVE_SEAL: Duration = Duration::from_secs(4);

/// How often and how long a member tries to record its next backup, while other members do the same.
pub(crate) const HISTORY_ATTEMPTS: usize = 50;
pub(crate) const HISTORY_WAIT: Duration = Duration::from_secs(15);

/// A longer `User-Agent` counts as none, because a call keeps it while it waits.
pub(crate) const USER_AGENT_BYTES: usize = 2 << 10;
