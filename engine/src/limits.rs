//! The engine's limits, each with its reason. The API layers have their own.

pub use mainstay_runtime::limits::CORES;

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::log::frame::BLOCK_BYTES;

/// The largest request in bytes: the default of etcd's `--max-request-bytes`.
pub const REQUEST_BYTES: usize = 1_572_864;

/// Uncommitted revisions over all cores, above which requests fail with
/// [`TooManyRequests`](crate::StoreError::TooManyRequests). Far more than a healthy disk leaves
/// pending (a batch takes about 0.3 ms), and low enough to bound memory and latency.
pub(crate) const UNCOMMITTED_REVISIONS: i64 = 65_536;

/// The same limit in bytes of keys and values, with a large memory budget.
pub(crate) const UNCOMMITTED_BYTES: usize = 256 << 20;

/// Bytes of encoded effects per log entry. A larger effect (a transaction of 128 large puts) gets
/// an entry of its own.
pub(crate) const ENTRY_BYTES: usize = 1 << 20;

/// Entries whose changed keys and summaries the sequencer keeps for the WAL and the watchers. They are
/// taken when the entry is written or committed, so this is far more than a pipeline holds.
pub(crate) const DERIVED_ENTRIES: usize = 1024;

/// The largest capacity of a ring between two cores, which those to and from core 0 have; further
/// messages queue at the sender. Such a ring takes about 70 KB.
pub(crate) const RING_SLOTS: usize = 512;

/// The capacity of all of one core's other rings together. There is a ring for each ordered pair of
/// cores, and a core's requests spread evenly over its rings. At full size, those of 64 cores would
/// take 270 MiB.
pub(crate) const RING_SLOTS_PER_CORE: usize = 2048;

/// By how much a core overstates its live bytes for the quick check of the quotas. Only within twice
/// this per core of a quota does every write add up the exact sizes.
pub(crate) const RESERVED_BYTES: u64 = 256 << 10;

/// Commits after which a core is woken although it waits for none of them, so that they can be
/// freed.
pub(crate) const UNREAD_COMMITS: u64 = 256;

/// A member keeps as many bytes for a core that is blocked as may be uncommitted, and at least these:
/// what a leader sends at once, so that ordinary bursts pass. The limit applies to the commits that
/// the core has not read, and again to a follower's entries that wait to be applied.
pub(crate) const BACKLOG_BYTES_MIN: usize = PEER_WINDOW_BYTES;

/// While memory is short, a follower takes only this fraction of that backlog from its leader. The whole would
/// be most of what is left of the budget.
pub(crate) const SHORT_MEMORY_BACKLOG_SHARE: usize = 8;

/// What a commit or an entry in a backlog takes besides its records.
pub(crate) const BACKLOG_OVERHEAD_BYTES: usize = 512;

/// Commits that fit into the backlog whatever their size. The bulk of a huge one is the data that it
/// deletes, which was in memory before.
pub(crate) const BACKLOG_COMMITS_MIN: usize = 16;

/// Bytes of recent committed batches held in memory, so that watchers can catch up without reading
/// the log.
pub const WATCH_RING_BYTES: usize = 64 << 20;

/// Bytes of that ring whose memory is counted at one tick after a compaction: under a millisecond of work.
pub(crate) const RING_COUNTED_BYTES: usize = 2 << 20;

/// Milliseconds after which a batch that is larger than the ring leaves it although no write follows.
/// Watchers that keep up have read it by then.
pub(crate) const OVERSIZED_BATCH_MS: u64 = 3_000;

/// Changes that a watcher examines before it yields, about a millisecond of work. Only a watcher
/// that starts in the past examines changes that it does not match.
pub(crate) const WATCH_STEP_CHANGES: usize = 16_384;

/// Bytes of keys, plus [`DELETE_OVERHEAD_BYTES`] each, that one effect may delete, so that it fits
/// in a log frame with the rest of its entry. A larger `DeleteRange` is rejected; a lease
/// revocation is split.
pub(crate) const DELETE_KEY_BYTES: usize = LOG_PAYLOAD_BYTES - (256 << 20);

/// The most bytes that a deleted key takes in the log beyond the key itself.
pub(crate) const DELETE_OVERHEAD_BYTES: usize = 8;

/// Bytes of the log that are decoded as one page for watchers behind the ring: about a millisecond
/// of reading.
pub(crate) const WATCH_LOG_BYTES: usize = 1 << 20;

/// Revisions of the ring that are indexed as one page. A watcher that is less far behind scans.
pub(crate) const WATCH_RING_PAGE_REVISIONS: usize = 1024;

/// Bytes of decoded history that the process caches for lagging watchers and for reads at old
/// revisions: as much as the ring holds.
pub(crate) const HISTORY_CACHE_BYTES: usize = 64 << 20;

/// Milliseconds for which cached history stays without being used, and at most twice as long.
pub(crate) const HISTORY_CACHE_IDLE_MS: u64 = 30_000;

/// How long a request waits for a read from the disk: etcd's request timeout.
pub(crate) const DISK_READ_TIMEOUT: Duration = Duration::from_secs(7);

/// The same for a watcher. It is longer, because a client does not retry a cancelled watch.
pub(crate) const WATCH_DISK_READ_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a status request waits for the sizes of the files before it reports the last ones.
pub(crate) const DISK_SIZE_TIMEOUT: Duration = Duration::from_secs(2);

/// Reads that may have missed their deadline and still occupy a thread or its queue. While there
/// are this many, the disk is stalled and further reads fail at once.
pub(crate) const OVERDUE_READS: usize = 64;

/// etcd's maximum lease TTL in seconds.
pub const LEASE_TTL_MAX: i64 = 9_000_000_000;

/// The minimum lease TTL in seconds, as in etcd with its default election timeout. Shorter TTLs are
/// raised to it.
pub const LEASE_TTL_MIN: i64 = 2;

/// Replay measures the memory after so many bytes of the WAL. That takes a few microseconds.
pub(crate) const REPLAY_CHECK_BYTES: usize = 1 << 20;

/// While memory is short, replay frees it whenever the use has grown by this fraction of the budget. That may
/// visit every key.
pub(crate) const REPLAY_GROWTH_SHARE: u64 = 64;

/// Milliseconds between a core's ticks, at which leases expire: etcd's interval.
pub(crate) const TICK_MS: u64 = 500;

/// How long the installation of a snapshot waits for the cores to free the old state, which each does at its
/// next tick, and then for them to return its pages, which each does within a second.
pub(crate) const INSTALL_ROOM_WAIT_MS: u64 = 4 * TICK_MS;

/// A core whose tick is this many milliseconds late was blocked. Timers are far more exact.
pub(crate) const LATE_TICK_MS: u64 = TICK_MS / 2;

/// Milliseconds by which a blocked core may delay the expiry of leases: etcd's request timeout, after
/// which a client has given up its renewal.
pub(crate) const LEASE_DELAY_MS: u64 = 7_000;

/// Seconds between checkpoints of a lease's remaining time, as in etcd. Leases with no longer a TTL
/// get none.
pub(crate) const LEASE_CHECKPOINT_SECONDS: i64 = 300;

/// The maximum number of leases. Each takes about 150 bytes on core 0 and 20 on each other core.
pub(crate) const LEASES: usize = 8 << 20;

/// Controls (grants, revocations, compactions, documents) that wait for the disk, before more are
/// refused with [`TooManyRequests`](crate::StoreError::TooManyRequests).
pub(crate) const CONTROLS: usize = 16_384;

/// The same limit in bytes; only documents are large.
pub(crate) const CONTROL_BYTES: usize = 64 << 20;

/// The largest payload in which recovery looks for a flipped bit. The checksum of a torn one matches
/// some bit by chance, at this size once in 8,000 times, and the start is then refused needlessly.
pub const BIT_SEARCH_BYTES: usize = 64 << 10;

/// The least by which a new history's revision rises if the clock is of no use. It is more than the
/// writes of a day at 10,000 a second.
pub(crate) const REVISION_JUMP_MIN: i64 = 1_000_000_000;

/// The pause before a member asks again for that jump. It is short, since the member serves nothing until then.
pub(crate) const REVISION_JUMP_RETRY: Duration = Duration::from_millis(100);

/// Revisions by which the ceiling of relaxed writes is raised, and so the most that a crash may
/// skip.
pub(crate) const CEILING_RESERVE: i64 = 100_000;

/// Bytes of relaxed writes that may be committed before they are durable. They and the versions
/// that they replace must stay in the watch ring until the log can serve them.
pub(crate) const RELAXED_BYTES: usize = WATCH_RING_BYTES / 4;

/// Relaxed batches that may be in flight to the disk.
pub(crate) const RELAXED_IN_FLIGHT: usize = 64;

/// Responses per core that wait for a commit. Further transactions are rejected; nothing else
/// bounds read-only ones while the disk is stalled.
pub(crate) const PENDING_RESPONSES: usize = 65_536;

/// Transactions per shard that wait, for one log round trip, to learn whether their lease exists.
pub(crate) const UNKNOWN_LEASE_REQUESTS: usize = 1024;

/// Reads per core that wait for a read index: about as many as its connections can hold.
pub(crate) const CONFIRMATIONS: usize = 65_536;

/// Requests that a member holds for forwarding to the leader or, as leader, for other members. Each
/// may have the maximum request size.
pub const FORWARDED_REQUESTS: usize = 16_384;

/// Queued membership changes.
pub(crate) const MEMBER_CHANGES: usize = 64;

/// Multi-slice reads in progress per core.
pub(crate) const READS: usize = 16_384;

/// Counts that a core keeps from one page of a range for the next: one for each list in progress.
pub(crate) const REMEMBERED_COUNTS: usize = 256;

/// The most bytes of keys in one of them. Two Kubernetes keys are far shorter.
pub(crate) const REMEMBERED_COUNT_KEY_BYTES: usize = 2 << 10;

/// Bytes by which a write may grow existing values at the memory quota: enough to mark an object as
/// deleted, or to add the conditions of a terminating namespace.
pub(crate) const SMALL_GROWTH_BYTES: usize = 4 << 10;

/// Election timeouts for which a planned change of leader waits for the requests in progress. New ones wait
/// meanwhile, and for one more during the transfer, which is well within their own timeout.
pub(crate) const TRANSFER_DRAIN_ELECTIONS: u64 = 2;

/// Requests queued for the coordinator. Each may have the maximum request size.
pub(crate) const COORDINATED_REQUESTS: usize = 1024;

/// The pauses after which a transaction that found that queue full is submitted again. Together they are
/// shorter than etcd's request timeout.
pub(crate) const COORDINATED_PAUSES_MS: [u64; 11] =
    [5, 10, 20, 40, 80, 160, 320, 640, 1000, 1000, 1000];

/// Revoked or expired leases that end as one job, which counts as one queued request. Their keys
/// are frozen together until the job is committed.
pub(crate) const REVOKED_AT_ONCE: usize = 256;

/// Requests that a shard defers while keys are frozen for a cross-shard transaction. A freeze lasts
/// a few hops between cores, or the second that deleting a million keys takes.
pub(crate) const DEFERRED_REQUESTS: usize = 1024;

/// By default, one CPU of every so many gets no executor. It is for the kernel's network and disk
/// work and for snapshots, since an executor that waits for a CPU delays the others too.
pub(crate) const CPUS_PER_SPARE: usize = 8;

/// The memory budget for each executor that runs by default, so that their buffers, stacks and
/// allocator heaps stay a small part of it on a large machine with a small memory limit.
pub(crate) const BUDGET_BYTES_PER_CORE: u64 = 64 << 20;

/// From this many cores up, core 0 owns no keys and serves no clients. With fewer, it would be idle
/// most of the time while the others lack a third or half of the CPUs.
pub(crate) const SERIAL_CORE_FROM: usize = 4;

/// Bytes of a log segment. A few seconds of a busy store: small enough to free space soon after a
/// snapshot, large enough that changing segments costs nothing.
pub(crate) const LOG_SEGMENT_BYTES: u64 = 64 << 20;

/// The most revisions from the start of a segment to the start of an entry in it, and within one
/// entry: half of the 32-bit range. Only imported data that was compacted elsewhere can have such
/// gaps.
pub(crate) const LOG_SEGMENT_REVISIONS: i64 = 1 << 31;

/// Bytes of a new log's first segment, which is zero-filled during start-up. Later ones grow to
/// [`LOG_SEGMENT_BYTES`] and are prepared in the background.
pub(crate) const LOG_FIRST_SEGMENT_BYTES: u64 = 1 << 20;

/// The factor between two sizes of segments, and how many segments have each size at most. Two or three files
/// serve them all, so under a fifth of the WAL's bytes are zeros.
pub(crate) const LOG_SEGMENT_GROWTH: u64 = 4;
pub(crate) const LOG_SEGMENTS_PER_SIZE: usize = 16;

/// A segment holds at least this many writes of the current size. Preparing the next one takes a few flushes,
/// which must be rare among them, and be done in time.
pub(crate) const LOG_SEGMENT_WRITES: usize = 200;

/// Free bytes that ordinary writes leave on the file system, besides the room for a snapshot. Below
/// that, requests that add data fail with [`NoSpace`](crate::StoreError::NoSpace). The reserve is for
/// writes in flight, deletions and compactions.
pub(crate) const DISK_RESERVE_BYTES: u64 = 64 << 20;

/// What a snapshot needs for each key and lease besides the live bytes.
pub(crate) const SNAPSHOT_ROW_BYTES: u64 = 80;

/// How often a member reports its full or stalled disk, and how long the others believe a report.
pub(crate) const DISK_REPORT_MS: u64 = 1_000;
pub(crate) const DISK_REPORT_LIFETIME_MS: u64 = 3_500;

/// How long the WAL is kept for a peer that has been told of a compaction and still has no room: the
/// time of a snapshot of a few GiB.
pub(crate) const FULL_PEER_WAIT_MS: u64 = 30_000;

/// How often suspect files are looked for, and the pause after entries for a peer were unreadable.
pub(crate) const SUSPECT_INTERVAL: Duration = Duration::from_secs(1);

/// How long an applied entry waits for a copy from a peer before a snapshot covers it instead.
pub(crate) const REPAIR_WAIT_MS: u64 = 5_000;

/// How often the WAL's durable position is recorded beside it. After a crash, damage to the writes
/// of the last interval cannot be told from a torn write.
pub(crate) const DURABLE_RECORD_INTERVAL: Duration = Duration::from_millis(100);

/// How often that record is synced, which takes its place after a power failure. Each sync competes
/// with the WAL's for the disk.
pub(crate) const DURABLE_RECORD_SYNC_MS: u64 = 1_000;

/// How long a member with a damaged WAL waits for a quorum of its peers before it refuses to start.
/// After a power failure they start at about the same time.
pub(crate) const REJOIN_WAIT_MS: u64 = 10_000;

/// The rate of all routine background disk work while the WAL is in use. The most is half of a baseline
/// cloud disk. The least is also the step by which the rate recovers.
pub(crate) const BACKGROUND_BYTES_PER_SECOND: RangeInclusive<u64> = 8 << 20..=64 << 20;

/// Work that a peer, a repair or a backup needs is this much faster.
pub(crate) const BACKGROUND_AWAITED_FACTOR: u64 = 6;

/// What background work reads or writes at once. It delays a WAL write by 2 ms on such a disk.
pub(crate) const BACKGROUND_STEP_BYTES: usize = 256 << 10;

/// The same for urgent work: as much as a full WAL entry.
pub(crate) const BACKGROUND_URGENT_STEP_BYTES: usize = ENTRY_BYTES;

/// The period over which flushes are averaged, and the delay that never makes them count as slow.
pub(crate) const BACKGROUND_MEASURING_US: u64 = 100_000;
pub(crate) const BACKGROUND_TOLERATED_US: u64 = 250;

/// The time without a WAL write after which background work has the disk to itself.
pub(crate) const BACKGROUND_IDLE_US: u64 = 500_000;

/// Members do routine work in alternating slots. With three, a quorum of any odd cluster is free. A slot is
/// far longer than synchronized clocks differ.
pub(crate) const BACKGROUND_SLOTS: u64 = 3;
pub(crate) const BACKGROUND_SLOT_US: u64 = 500_000;

/// How far a job may fall behind the WAL's growth before it stops waiting: half a segment.
pub(crate) const BACKGROUND_LAG_BYTES: u64 = LOG_SEGMENT_BYTES / 2;

/// How often a waiting job checks whether it has become urgent.
pub(crate) const BACKGROUND_RECHECK_US: u64 = 50_000;

/// Freeing this much of a file takes a disk about as long as writing [`BACKGROUND_STEP_BYTES`].
pub(crate) const DELETION_STEP_BYTES: u64 = 1 << 20;

/// Deleted files that may wait to be freed, each with a descriptor: 16 GiB of segments.
pub(crate) const DELETED_FILES: usize = 256;

/// How long a deleted file waits for its readers. After that, the last of them frees it at once.
pub(crate) const DELETION_WAIT_MS: u64 = 2 * SNAPSHOT_SENDING_MS;

/// How long a stop waits for deletions: enough for about a GiB.
pub(crate) const DELETION_STOP_MS: u64 = 1_000;

/// The time without a read for a peer after which it counts as having caught up.
pub(crate) const CATCH_UP_IDLE: Duration = Duration::from_secs(1);

/// The highest rate at which segments and snapshots are reread for damage: a few percent of a slow disk.
pub(crate) const SCRUB_BYTES_PER_SECOND: u64 = 8 << 20;

/// The wait before the first pass, which leaves the disk to the clients that reconnect.
pub(crate) const SCRUB_FIRST_PAUSE: Duration = Duration::from_secs(5);

/// The pause after a pass is this many times its duration, within these bounds, so that scrubbing
/// takes a fiftieth of its rate on average.
pub(crate) const SCRUB_PAUSE_FACTOR: u32 = 50;
pub(crate) const SCRUB_PAUSE_MIN: Duration = Duration::from_secs(60);
pub(crate) const SCRUB_PAUSE_MAX: Duration = Duration::from_secs(24 * 3_600);

/// Hashes of all keys that a member computes for its peers at once: one for each check of the
/// leader, and some for members that start. Each reads every key.
pub(crate) const PEER_HASHES: usize = 4;

/// How long a member waits for a peer's hash: enough for millions of keys on a busy member.
pub(crate) const PEER_HASH_TIMEOUT: Duration = Duration::from_secs(30);

/// The values that may become cold. A smaller one would save little, and LZ4 reaches back no further into its base.
pub(crate) const COLD_VALUE_BYTES: RangeInclusive<usize> = 1 << 10..=u16::MAX as usize;

/// Values become cold only in a store with this many live bytes, or with this part of its budget if that is less.
/// Reading one takes a microsecond for each 5 KB, which the memory of a smaller store is not worth.
pub(crate) const COLD_LIVE_BYTES: u64 = 64 << 20;
pub(crate) const COLD_BUDGET_PARTS: u64 = 32;

/// How long a value stays plain at least, and so the shortest pause between two sweeps. A pod starts within it.
pub(crate) const COLD_AFTER: Duration = Duration::from_secs(5);

/// The pause is also this many times what the last sweep has computed.
pub(crate) const COLD_PAUSE_FACTOR: u32 = 30;

/// The keys that a sweep takes from a shard at once: some tens of microseconds under its lock.
pub(crate) const COLD_SLICE_KEYS: usize = 512;

/// zstd's level for packed segments and snapshots. Higher ones gain nothing on Kubernetes objects.
pub(crate) const COMPRESSION_LEVEL: i32 = 1;

/// The most that a compressed piece or block may expand to: a full entry with the largest usual request. A
/// larger one is stored as it is, so that it can be read in parts.
pub(crate) const COMPRESSED_BYTES_MAX: usize = 4 << 20;

/// The frames that are compressed together. Expanding them for one version takes about 150 microseconds, and
/// fewer would have too few versions of each object.
pub(crate) const COMPRESSED_PIECE_BYTES: usize = 256 << 10;

/// The most of a segment that these frames span. Damage to the piece takes the payloads of all of them, so a
/// start tolerates at least four damaged pieces.
pub(crate) const COMPRESSED_PIECE_SPAN_BYTES: u64 = (DAMAGED_ENTRIES / 4 * BLOCK_BYTES) as u64;

/// Milliseconds until a segment that could not be packed is tried again.
pub(crate) const PACK_RETRY_MS: u64 = 30_000;

/// Frames in flight to the disk, above which no further write starts. Before format 4 it also ends a
/// write, because the recovery of older versions takes more frames in flight for damage.
pub(crate) const LOG_FRAMES_IN_FLIGHT: usize = 64;

/// After a write that took this many microseconds, only one is in flight. Such a disk flushes one
/// thing at a time, so each further write would add a flush to the wait of those behind it.
pub(crate) const LOG_SLOW_WRITE_US: u64 = 5000;

/// Bytes of frames that share one write and one flush: 2,048 small entries. Core 0 takes a few
/// milliseconds to copy them. A larger frame is written alone.
pub(crate) const LOG_WRITE_BYTES: usize = 8 << 20;

/// The memory in which batches are encoded, and from which io_uring writes them. It counts against the
/// locked memory limit, so larger writes use ordinary memory.
pub(crate) const LOG_ARENA_BYTES: usize = 512 << 10;

/// The part of it that encoding leaves for frames that are copied.
pub(crate) const LOG_ARENA_RESERVE_BYTES: usize = 128 << 10;

/// The largest write buffer that is kept for the next write: one full entry, and some small ones.
pub(crate) const LOG_RETAINED_BUFFER_BYTES: usize = 2 * ENTRY_BYTES;

/// Milliseconds that a start waits for the writes of a killed process. The kernel gives a disk 30
/// seconds before it resets the device.
pub(crate) const EARLIER_WRITES_MS: u64 = 60_000;

/// Changes per chunk of the newest segment's key index: small enough to copy for each reader, large
/// enough that chunks are few.
pub(crate) const LOG_KEYS_AT_ONCE: usize = 4096;

/// Older versions that a reader looks up in the log before it yields: some tens of milliseconds on
/// a blocking thread.
pub(crate) const LOOKUPS_AT_ONCE: usize = 1024;

/// The records that a range collects for one lookup, which reads each frame once. Its core takes a few
/// milliseconds to ask for them, and again to merge them.
pub(crate) const HELD_RECORDS: usize = 64 << 10;

/// What a missing version takes until it is found, besides two copies of its key.
pub(crate) const HELD_LOOKUP_BYTES: usize = 128;

/// Unwanted bytes between two frames that a lookup reads along, because a second read would take longer.
pub(crate) const LOOKUP_GAP_BYTES: u64 = 32 << 10;

/// Bytes of previous values that are read from the log for one batch of a watcher, unless a single
/// revision has more. Such a batch, and a read at an old revision, may take as much when memory is
/// short.
pub(crate) const LOOKUP_BYTES: usize = 8 << 20;

/// Lookups of older versions that may be running or queued per core; a read that needs more is
/// rejected. About a hundred reads, and some tens of megabytes of keys.
pub(crate) const LOOKUPS_WAITING: usize = 256 * 1024;

/// Lookup batches that run concurrently per core: fewer than its blocking threads, so that watchers
/// that read the log also get one.
pub(crate) const LOOKUP_BATCHES: usize = 2;

/// Bytes of entries sent to a member and not yet acknowledged as durable. A small entry counts as
/// one log block.
pub(crate) const PEER_WINDOW_BYTES: usize = 32 << 20;

/// Bytes of entries in one message to a member, counted likewise. A member that catches up needs at
/// most one flush per message.
pub(crate) const PEER_MESSAGE_BYTES: usize = 4 << 20;

/// Appends that may be outstanding, in flight or queued: what several successive leaders send to a
/// member whose disk is stalled.
pub(crate) const LOG_APPENDS: usize = 64 << 10;

/// Entries that a bulk writer appends before it waits for them.
pub(crate) const LOG_BATCH: usize = 1024;

/// Acknowledged entries with an unreadable payload that a starting cluster member repairs from its
/// peers. With more, the disk counts as lost.
pub(crate) const DAMAGED_ENTRIES: usize = 1024;

/// Bytes of durable entries not known to be committed that start-up holds in memory. Further ones,
/// which exist if the recorded commit index is old, are read again when needed.
pub(crate) const PENDING_BYTES: usize = 256 << 20;

/// The largest payload of one frame, bytes: one effect that deletes some fifty million keys. Its
/// length takes 32 bits.
pub const LOG_PAYLOAD_BYTES: usize = 3 << 30;

/// Payloads of at least this many bytes are written before their frame has a position in the log,
/// because other writes should not wait the milliseconds that they take.
pub(crate) const LOG_STAGED_BYTES: usize = 2 << 20;

/// The least bytes of log after the last snapshot that make another one due. Replaying less takes
/// no noticeable time.
pub(crate) const SNAPSHOT_LOG_BYTES: u64 = 64 << 20;

/// The same threshold after a compaction, and when the store is idle.
pub(crate) const SNAPSHOT_QUIET_LOG_BYTES: u64 = 16 << 20;

/// A busy store logs this many times its live data between two snapshots, which so add a quarter to what
/// it writes.
pub(crate) const SNAPSHOT_PAYLOAD_FACTOR: u64 = 4;

/// But at most this many times [`SNAPSHOT_LOG_BYTES`], or half of the live data if that is more, because
/// a restart replays it.
pub(crate) const SNAPSHOT_REPLAY_FACTOR: u64 = 16;

/// Milliseconds without a write after which a store counts as idle.
pub(crate) const SNAPSHOT_IDLE_MS: u64 = 10_000;

/// Bytes of a snapshot written in a second, at most: a tenth of what an ordinary NVMe disk takes,
/// so that the log hardly notices.
pub(crate) const SNAPSHOT_BYTES_PER_SECOND: u64 = 128 << 20;

/// Milliseconds for which a snapshot that is being sent, and the log after it, are retained after
/// the last request for a part.
pub(crate) const SNAPSHOT_SENDING_MS: u64 = 60_000;

/// Bytes of log retained for lagging members; those further behind get a snapshot. etcd retains
/// 5000 entries.
pub(crate) const LOG_BYTES_FOR_PEERS: u64 = 1 << 30;

/// Stored bytes of log retained for an archive that is behind: hours of a large cluster's writes.
/// Beyond it the archive gets a gap, so that it cannot fill the disk.
pub(crate) const LOG_BYTES_FOR_ARCHIVE: u64 = 1 << 30;

/// How long a leader fails to give a peer a snapshot before it transfers the leadership.
pub(crate) const SNAPSHOT_FAILING_MS: u64 = 15_000;

/// Milliseconds until a snapshot that failed is tried again.
pub(crate) const SNAPSHOT_RETRY_MS: u64 = 60_000;

const _: () = assert!(ENTRY_BYTES < LOG_SEGMENT_BYTES as usize);
const _: () = assert!(ENTRY_BYTES < UNCOMMITTED_BYTES);
const _: () = assert!(RING_SLOTS.is_power_of_two());
const _: () =
    assert!(LOG_APPENDS * BLOCK_BYTES >= 4 * PEER_WINDOW_BYTES && LOG_BATCH < LOG_APPENDS);

/// Writes, and their bytes, that a leader may have queued for its own lagging disk while followers
/// commit. Enough for the election timeout after which it transfers leadership.
pub(crate) const LAGGING_DISK_WRITES: usize = 4_096;
pub(crate) const LAGGING_DISK_BYTES: usize = 16 << 20;

/// Milliseconds that a WAL write may take before it is logged as slow, as in etcd.
pub(crate) const SLOW_DISK_MS: u64 = 1_000;

/// Milliseconds between leadership transfers because of a full disk. If all disks are full,
/// leadership must not circulate.
pub(crate) const FULL_DISK_TRANSFER_MS: u64 = 30_000;

/// How long the store waits for a file descriptor. Clients that are served from the reserve, and the
/// server's own calls, end within this time.
pub(crate) const DESCRIPTOR_WAIT_MS: u64 = 30_000;

/// The most that one system call reads or writes. Direct I/O pins its pages until it is complete, also those of
/// a spilled buffer, which the kernel must be able to reclaim. An ordinary write to the WAL is never longer.
pub(crate) const TRANSFER_BYTES: usize = LOG_WRITE_BYTES;

/// The changes that are copied at once to write the key index of a segment: 4 MiB.
pub(crate) const SORTED_KEYS_AT_ONCE: usize = 256 << 10;

/// What a read takes for each record that it has gathered: a pointer, and a copy of that while the list grows
/// or is sorted.
pub(crate) const GATHERED_RECORD_BYTES: usize = 16;

/// A read may gather this many records without counting them, which is enough for a page of a list.
pub(crate) const UNCOUNTED_RECORDS: usize = 2048;

/// The size of a block whose first key stays in memory, in an index of all blocks. Long keys get larger blocks
/// than `least_bytes`, so that the index takes a small part of their size.
pub(crate) fn indexed_block_bytes(least_bytes: usize, first_key: &[u8]) -> usize {
    const KEYS: usize = 64;
    // A block is read and written as a whole.
    const MOST_BYTES: usize = 4 << 20;
    (KEYS * first_key.len()).clamp(least_bytes, MOST_BYTES)
}

/// What a record takes in a response besides its key and value, until that is encoded.
pub const RESPONSE_RECORD_BYTES: usize = 128;

/// The intervals of keys in a transaction that a core evaluates itself. Only nesting allows more, unless
/// `--max-txn-ops` is raised.
pub(crate) const INTERVALS_ON_A_CORE: usize = 3 * 128;

/// The copies of keys that writes on other shards compare: those of about 6,000 namespaces. Beyond it, some
/// of those writes go through the coordinator.
pub(crate) const COMPARE_CACHE_BYTES: usize = 8 << 20;

/// What such a copy takes beside its key and record.
pub(crate) const COMPARE_CACHE_ENTRY_BYTES: usize = 192;

/// The memory that the deletion of many keys takes for each, in lists of records and of changes. It is the
/// most at a follower. The data stops growing early enough to leave this room.
pub const DELETION_BYTES_PER_KEY: u64 = 128;

/// When memory is short, a deleted value is freed before the compaction only if it is this many times as
/// large as its tombstone. The copies of the tombstones then add at most a sixteenth to the data.
pub(crate) const DELETED_VALUE_FACTOR: usize = 16;

/// The bytes of deleted versions that one transaction or entry copies out of snapshot chunks: the largest
/// usual value.
pub(crate) const DETACHED_DELETED_BYTES: usize = 2 << 20;

/// The copies of a written value until it is committed: its record, its entry and the WAL's buffer.
pub(crate) const EFFECT_COPIES: usize = 3;

/// A transaction with more puts that keep their values goes to the coordinator, which reserves their memory.
/// Two allow for one in each branch.
pub(crate) const KEPT_VALUES_ON_A_CORE: usize = 2;
