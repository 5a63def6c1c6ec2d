//! The runtime's bounds, with their reasons.

use std::ops::RangeInclusive;
use std::time::Duration;

/// Cores that one store may use. The mesh between them is quadratic.
pub const CORES: usize = 64;

/// File descriptors that clients cannot keep, and at most a quarter of all. Half are for files: enough
/// for the WAL to grow by tens of GiB while clients hold the rest.
pub(crate) const RESERVED_DESCRIPTORS: u64 = 2048;

/// Threads per core for blocking work: log lookups and reads, and that of the API layers.
pub(crate) const BLOCKING_THREADS: usize = 4;

/// Threads for DNS lookups, started on demand. This many different names can hang before a lookup
/// of another name has to wait.
pub(crate) const DNS_THREADS: usize = 64;

/// Different names whose lookups may be running or queued. More than a server has webhooks, peers
/// and nodes that it connects to at once.
pub(crate) const DNS_NAMES: usize = 4096;

/// Ready sockets that a core takes at once. Serving them takes a few milliseconds before it checks
/// the log and its timers again, and their requests are still in the CPU cache by then.
pub(crate) const SOCKETS_AT_ONCE: usize = 128;

/// Connections whose staged writes are sent in one system call. The first waits for the work of all
/// others, and 128 were no cheaper.
pub(crate) const SENDS_AT_ONCE: usize = 32;

/// Staged writes that share the system call of a core's wait. Each then needs a second entry, so more
/// are cheaper in a call of their own.
pub(crate) const SENDS_WITH_WAIT: usize = 4;

/// Entries that a core's ring queues before it needs a system call: the sends and receives of a round.
pub(crate) const RING_SUBMISSIONS: u32 = 128;

/// Completions that a core's ring holds; the kernel keeps more elsewhere. It also sizes the table in
/// which a cancellation looks for an operation, at one list for every 32.
pub(crate) const RING_COMPLETIONS: u32 = 4096;

/// The size of a buffer that the kernel receives into. Most requests fit into one.
pub(crate) const RECEIVE_BUFFER_BYTES: usize = 4 << 10;

/// The receive buffers of all cores together, with a full memory budget.
pub(crate) const RECEIVE_POOLS_BYTES: usize = 4 << 20;

/// Receive buffers per core. They are free again after each wait. A socket that finds none is read
/// with a system call.
pub(crate) const RECEIVE_BUFFERS: RangeInclusive<usize> = 16..=SOCKETS_AT_ONCE;

/// Received bytes that a core's tasks may leave unread, per receive buffer: 2 MiB with all of them.
pub(crate) const UNREAD_BYTES_PER_BUFFER: usize = 4 * RECEIVE_BUFFER_BYTES;

/// Received bytes that one task may leave unread. Later ones stay in its socket, so that TCP slows the
/// sender.
pub(crate) const UNREAD_BYTES: usize = 64 << 10;

/// How long a core spins after an event in the polling mode: a flush of a fast disk, or a local
/// client's time between two requests, several times over.
pub(crate) const SPIN_US: u64 = 500;

/// How long the kernel thread of a polled ring spins without work. The kernel rounds it up to a tick.
pub const SUBMISSION_THREAD_IDLE_MS: u32 = 2;

/// How long the kernel polls the network devices before a core sleeps in the polling mode.
pub(crate) const BUSY_POLL_NETWORK_US: u32 = 50;

/// Bytes read ahead for a connection, or staged by it. Copying more costs as much as a separate
/// system call.
pub(crate) const BATCHED_BYTES: usize = 8 << 10;

/// Accepted connections that may wait for another core. A core that is this far behind is stalled,
/// and gets no more until it has caught up.
pub(crate) const HANDED_OVER_CONNECTIONS: usize = 64;

/// Timeout for connecting to a peer, including TLS.
pub const DIAL_TIMEOUT: Duration = Duration::from_secs(5);

/// The memory budget at which caches and buffers have their full size. Together they then take about
/// a quarter of it. A smaller budget scales them down.
pub(crate) const FULL_CACHES_BUDGET_BYTES: u64 = 2 << 30;

/// What a small process under load may have mapped and not resident, with a margin: 170 MiB were seen with
/// one executor. mimalloc, for one, maps 4 MiB at a time for each thread and class of large blocks.
pub(crate) const MAPPED_UNUSED_BYTES: u64 = 256 << 20;

/// While memory is short, a cache has this fraction of its size.
pub(crate) const SHRUNK_CACHE_DIVISOR: usize = 4;

/// Freeing a tree of this size takes a few milliseconds.
pub(crate) const FREED_IN_PLACE_BYTES: usize = 2 << 20;

/// How often the owner of a cache looks whether it has to shrink.
pub(crate) const LEVEL_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Milliseconds for which a task or a wait may hold an executor before it is reported: half of Raft's
/// default heartbeat interval.
pub(crate) const STALL_MS: u64 = 50;

/// How often a busy executor reads its CPU time. A stall is underestimated by at most this much.
pub(crate) const STALL_BASELINE_MS: u64 = 10;

/// Processor ticks after which a core that charges a meter reads its CPU time: about a millisecond. A
/// shorter time without a CPU may be charged.
pub(crate) const METER_READING_TICKS: u64 = 1 << 21;

/// The `ServerLocal`s that this project's crates may declare. They have about sixty.
pub(crate) const CONTEXT_PARTS: usize = 96;

/// What a cached entry takes beside its value: its key and links, its slots in the table and among the
/// evicted keys, and an allocation header.
pub(crate) const CACHE_ENTRY_BYTES: usize = 96;

/// The part of a cache that a scan cannot displace. New entries wait for their first hit in the rest.
pub(crate) const CACHE_PROTECTED_PART: f64 = 0.75;

/// What the urgent, ordinary and bulk classes get of each period. A write waits for about three periods, and
/// shorter ones would cost throughput, because fewer requests share a flush and a send.
pub(crate) const CLASS_SHARES_US: [u64; 3] = [2000, 1500, 1500];

/// The periods that are half as long after an urgent request has begun, unless it goes on sooner.
pub(crate) const SHORT_PERIODS: u8 = 6;

/// What the bulk class gets while no other class waits. It then has all periods, and short ones delay a
/// request less.
pub(crate) const LONE_BULK_US: u64 = 500;

/// What the work outside slices gets: enough to pass a write from its socket to the log.
pub(crate) const UNCLASSIFIED_SHARE_US: u64 = 1000;

/// The most by which a period grows where that work takes longer.
pub(crate) const PERIOD_SCALE_MAX: u64 = 10;

/// The most that a class owes for slices that ran over. A longer one has probably waited for a CPU.
pub(crate) const CLASS_DEBT_US: u64 = 10_000;

/// Fan-outs get this many times the time of lists. They serve many clients, and are late after seconds, where a
/// list has half a minute.
pub(crate) const FAN_OUT_WEIGHT: i64 = 2;

/// The starts of watches get this many times the time of lists. After an outage, all nodes wait for theirs.
pub(crate) const WATCH_START_WEIGHT: i64 = 4;

/// The debt up to which requests go on at once after a wait: about the responses of a large commit.
pub(crate) const RESUME_DEBT_US: u64 = 2000;

/// What a waiting slice counts for at least: a get, or the start of a watch.
pub(crate) const QUEUED_SLICE_US: u64 = 50;

/// How long a loop works in one slice, and the bytes of objects after which it looks at the clock. An object
/// counts as at least an eighth of them, for the sake of long selectors.
pub(crate) const SLICE_US: u64 = 400;
pub(crate) const PACE_BYTES: usize = 64 << 10;

/// A silent TCP connection is probed after this long, and then at this interval, as in etcd. The
/// kernel closes it after nine probes without a response.
pub(crate) const TCP_KEEPALIVE_IDLE: Duration = Duration::from_secs(30);
pub(crate) const TCP_KEEPALIVE_INTERVAL: Duration = Duration::from_secs(15);

/// How long an attempt to connect runs before the host's next address is tried beside it, as in Go.
pub(crate) const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(300);

/// The users whose long work one core runs at the same time, each on a thread of its own.
pub const OFFLOADING_USERS: usize = 8;

/// The smallest buffer that may be [spilled](crate::memory::spill). Ordinary log entries are smaller.
pub const SPILLED_BYTES_MIN: usize = 4 << 20;

/// A buffer is spilled if it would take more than one in so many of the free bytes of the memory budget. An
/// entry is in several buffers at once, and the work that it causes needs memory too.
pub(crate) const SPILLED_ROOM_SHARE: usize = 8;

/// How often an executor looks for a request to release its pages, and how long a pool's thread is idle before
/// it releases its own.
pub(crate) const RELEASE_POLL_INTERVAL: Duration = Duration::from_secs(1);
