//! The limits of the network layer, each with its reason.

use std::time::Duration;

/// The default of `--max-connections`: connections per listener, across all cores. Further ones get
/// an error. At some tens of kilobytes each this is a few gigabytes, and far more than a large
/// cluster's clients.
pub const CONNECTIONS: usize = 100_000;

/// Connections per core that are being sent a refusal. Further ones are closed silently.
pub(crate) const REFUSALS_PER_CORE: usize = 64;

/// The time allowed for sending a refusal.
pub(crate) const REFUSAL_TIMEOUT: Duration = Duration::from_secs(1);

/// The minimum interval between log lines about refused connections.
pub(crate) const REFUSAL_LOG_MS: u64 = 10_000;

/// The default of `--max-concurrent-streams`: open HTTP/2 streams per connection. etcd has no
/// limit, and a client with a watch on every stream blocks forever when it reaches one, so this is
/// generous. It keeps a connection below about 100 MB.
pub const STREAMS_PER_CONNECTION: u32 = 10_000;

/// The approximate memory of an open stream: its state, handler and table entries.
pub(crate) const STREAM_BYTES: usize = 4 << 10;

/// Streams that a connection may open even when the memory budget is exhausted, so that light
/// clients are still served.
pub(crate) const STREAMS_ALWAYS: usize = 100;

/// What a request that waits for its scheduling class holds beyond [`STREAM_BYTES`].
pub(crate) const WAITING_REQUEST_BYTES: usize = 4 << 10;

/// The requests of a user that may wait in a class even when the memory budget is exhausted.
pub(crate) const WAITING_REQUESTS_ALWAYS: usize = 8;

/// The maximum decoded header size of an HTTP/2 request. grpc-go allows 16 MiB and kube-apiserver 1
/// MiB; impersonation and tokens need a few KiB.
pub(crate) const HEADER_LIST_BYTES: u32 = 256 << 10;

/// The maximum size of an HTTP/1.1 request line and headers; Go's default is 1 MiB. hyper buffers as
/// much of a response for each slow reader.
pub(crate) const HTTP1_HEADER_BYTES: usize = 256 << 10;

/// The header fields of an HTTP/1.1 message: about as many groups as fit into [`HEADER_LIST_BYTES`].
pub(crate) const HTTP1_HEADER_FIELDS: usize = 4096;

/// The longest path with its query that the `http` crate can represent.
pub(crate) const TARGET_BYTES: usize = u16::MAX as usize - 1;

/// How long an HTTP/1.1 connection may idle between requests, including the next request's head.
/// kube-apiserver also uses 90 s.
pub(crate) const IDLE_TIMEOUT: Duration = Duration::from_secs(90);

/// The longest wait of a request for a starting member. The states in which it waits usually last
/// milliseconds, and at most a few election timeouts.
pub(crate) const SERVING_WAIT: Duration = Duration::from_secs(10);

/// The input that is read from a held HTTP/2 connection: far more than a client's opening frames.
pub(crate) const HELD_INPUT_BYTES: usize = 4 << 10;

/// The time for a client's first bytes, because a silent connection occupies a slot.
pub(crate) const FIRST_BYTES_TIMEOUT: Duration = Duration::from_secs(30);

/// The time for the head of the first HTTP/1.1 request once it has begun (slowloris), as in
/// kube-apiserver.
pub(crate) const FIRST_HEAD_TIMEOUT: Duration = Duration::from_secs(32);

/// A request body that is read whole must deliver [`BODY_PACE_BYTES`] in each such interval
/// (R.U.D.Y.). kube-apiserver allows as long for a whole request. Message streams may pause
/// indefinitely.
pub(crate) const BODY_PACE: Duration = Duration::from_secs(60);

/// Far below the rate of the slowest usable network.
pub(crate) const BODY_PACE_BYTES: usize = 1 << 10;

/// The interval between progress checks of a busy HTTP/2 connection.
pub(crate) const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The initial and maximum delay before a write to a full socket is retried without a readiness
/// notification.
pub(crate) const WRITE_RETRY: Duration = Duration::from_millis(20);
pub(crate) const WRITE_RETRY_MAX: Duration = Duration::from_secs(1);

/// Checks allowed for a header block or the connection's first frames: 30 to 35 s.
pub(crate) const HEADER_CHECKS: u32 = 6;

/// Checks allowed for a single frame of at most 16 KiB: as long as [`BODY_PACE`].
pub(crate) const FRAME_CHECKS: u32 = 12;

/// Checks after which a socket that takes nothing is closed, however little waits for it, if the
/// connection has ended or the budget needs its memory: 30 to 35 s.
pub(crate) const STALLED_CHECKS: u32 = 6;

/// Reading less of a response than this between two checks counts as no progress.
pub(crate) const PROGRESS_BYTES: usize = 16 << 10;

/// So does reading less than this fraction of the largest backlog: while memory is short, a response
/// must drain within about 64 checks, or five minutes.
pub(crate) const PROGRESS_SHARE: usize = 64;

/// Checks between renewals of the [`CONTROL_FRAMES`] and [`RESETS`] allowances: 30 s.
pub(crate) const RENEWAL_CHECKS: u32 = 6;

/// How long a closing connection waits for the client to read the final error.
pub(crate) const LINGER: Duration = Duration::from_secs(1);

/// How long a server's task holds a core before liveness probes are served without it, and up to when.
/// No request may take longer, so the process is then due for a restart.
pub(crate) const PROBE_BLOCKED: Duration = Duration::from_millis(200);
pub(crate) const PROBE_BLOCKED_MAX: Duration = Duration::from_secs(60);

/// Different liveness probes that are remembered, and for how long: many of their periods.
pub(crate) const PROBES: usize = 64;
pub(crate) const PROBE_RETAINED: Duration = Duration::from_secs(300);

/// The longest head of a probe, which may have a token, and the longest response, which may be verbose.
pub(crate) const PROBE_REQUEST_BYTES: usize = 8 << 10;
pub(crate) const PROBE_RESPONSE_BYTES: u64 = 4 << 10;

/// How often the standby thread polls its sockets while a core is blocked.
pub(crate) const PROBE_POLL: Duration = Duration::from_millis(5);

/// Connections that the standby thread reads at once, and those that it leaves to one blocked core: as
/// many as the kernel's accept queue holds.
pub(crate) const STANDBY_CONNECTIONS: usize = 64;
pub(crate) const STANDBY_RETURNED: usize = 1024;

/// Input discarded during that time, so that the kernel does not reset the connection and destroy
/// the error.
pub(crate) const LINGER_BYTES: usize = 1 << 20;

/// The time for a TLS handshake, because a silent connection occupies a slot.
pub(crate) const TLS_HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum size of a sent gRPC message, as in etcd. Larger results must be paginated.
pub(crate) const SENT_MESSAGE_BYTES: usize = i32::MAX as usize;

/// How often handshakes check for changed certificate files. Each check is a system call per file.
pub const FILE_CHECK_INTERVAL_MS: u64 = 1000;

/// Files written this recently are reread, because some file systems have one-second timestamps
/// that would hide a second change.
pub(crate) const FILE_TIME_GRAIN: Duration = Duration::from_secs(2);

/// The default of `--grpc-keepalive-interval`: an idle HTTP/2 connection is pinged after this long,
/// as in etcd. A busy client acknowledges no ping, so dead ones are left to TCP keepalive.
pub(crate) const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(2 * 3600);

/// The connection is closed if the ping is unacknowledged for this long, as in grpc-go.
pub const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(20);

/// The receive window with which a stream begins, which is the protocol's default. It is all that a request
/// holds while it waits for room or for seats.
pub(crate) const FIRST_STREAM_WINDOW_BYTES: u32 = 65_535;

/// The receive window of a stream whose body is being read: one large request.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 2 << 20;

/// The receive window of a connection, beside the first window of each of its streams.
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 4 << 20;

/// The data buffered per stream for a slow reader. A watch is a cursor, so nothing more is encoded
/// until the client reads.
pub(crate) const STREAM_SEND_BUFFER_BYTES: usize = 128 << 10;

/// The queued output at which an HTTP/2 connection stops producing and reading: about sixteen full
/// frames. Large writes save system calls.
pub(crate) const CONNECTION_OUTPUT_BYTES: usize = 256 << 10;

/// The queued output at which streamed responses pause, so that they are encrypted and sent while
/// still in the CPU cache.
pub(crate) const PRODUCED_BYTES: usize = 48 << 10;

/// CONTINUATION frames per header block (CVE-2024-27316). The largest block needs 16 full ones.
pub(crate) const CONTINUATION_FRAMES: u32 = 64;

/// Control frames (PING, SETTINGS, PRIORITY, empty DATA, ...) allowed in [`RENEWAL_CHECKS`], beyond
/// those earned by requests and DATA frames (CVE-2019-9511 to 9518). Go's server allows 10,000
/// queued ones.
pub(crate) const CONTROL_FRAMES: u32 = 10_000;

/// Shorter DATA frames count as control frames, unless they end a body or a gRPC message: a client
/// may renew all its leases at once.
pub(crate) const TINY_DATA_BYTES: usize = 64;

/// Unread DATA frames shorter than this are concatenated, to avoid per-frame overhead.
pub(crate) const SMALL_DATA_BYTES: usize = 1 << 10;

/// Streams reset before their response in [`RENEWAL_CHECKS`] (CVE-2023-44487). A client may cancel
/// all its streams twice.
pub(crate) const RESETS: u32 = 2 * STREAMS_PER_CONNECTION;

/// The minimum interval between pings without an open stream, as in gRPC.
pub(crate) const IDLE_PING_MS: u64 = 2 * 3600 * 1000;

/// Early pings tolerated before the connection is closed, as in gRPC.
pub(crate) const PING_STRIKES: u32 = 2;

/// The size of a socket read, and of each core's read buffer.
pub(crate) const READ_BYTES: usize = 64 << 10;

/// How long in-flight requests may take to finish at shutdown.
pub(crate) const SHUTDOWN_GRACE: Duration = Duration::from_secs(3);

/// The delay after a failed `accept`, usually caused by running out of file descriptors.
pub(crate) const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// The granularity of connection timers, whose deadlines are seconds.
pub(crate) const TIMER_TICK: Duration = Duration::from_millis(100);

/// The default limit of a collected body. kube-apiserver accepts 3 MiB of JSON.
pub(crate) const BODY_BYTES: usize = 3 << 20;

/// Bytes of incomplete request bodies and messages per core: eighty of the largest requests.
/// Further ones get a retryable error.
pub(crate) const RECEIVED_BYTES_PER_CORE: usize = 256 << 20;

/// Response bytes buffered for a client that does not read. Above this its new streams and further
/// responses are refused, because a client that opens no window would make the server buffer them
/// all.
pub const PENDING_BYTES: usize = 8 << 20;

/// The same limit for a client that reads: several lists of a large store at once.
pub(crate) const PENDING_BYTES_MOVING: usize = 256 << 20;

/// Response bytes that a connection may still buffer when its user is being refused.
pub(crate) const PENDING_BYTES_FREE: usize = 1 << 20;

/// The request or response size that is allowed even when the budget is exhausted, so that
/// well-behaved clients are still served.
pub const CLIENT_MEMORY_BYTES_ALWAYS: usize = 16 << 10;

/// The response to an outbound call needs no reservation up to this size, so that a lack of memory
/// never costs a webhook its verdict.
pub(crate) const UNRESERVED_RESPONSE_BYTES: usize = 256 << 10;

/// The approximate fixed memory of a connection: protocol and TLS buffers, and tables.
pub(crate) const CONNECTION_BYTES: usize = 16 << 10;

/// The memory budget for all clients, if none is configured and the machine's memory is unknown.
pub(crate) const CLIENT_MEMORY_BYTES: usize = 1 << 30;

/// The smallest default budget, whose reserve still holds one of the largest requests.
pub(crate) const CLIENT_MEMORY_BYTES_LEAST: usize = 32 << 20;

/// The unit in which a connection's memory is added to its user's, which all cores share.
pub(crate) const ACCOUNT_PIECE_BYTES: usize = 16 << 10;

/// A user who holds this fraction of the budget has no claim to the reserve, and may be refused
/// before the others.
pub(crate) const HEAVY_USER_SHARE: usize = 16;

/// Milliseconds between searches for the user who holds most. One reads every user's total.
pub(crate) const LARGEST_USER_MS: u64 = 100;

/// How often a request looks for the memory that it waits for.
pub(crate) const ROOM_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// It gives up if no large request has released memory for this long, because then the memory is not held
/// by a queue that moves.
pub(crate) const ROOM_IDLE_MS: u64 = 1500;

/// It also gives up after this long, or after half of the time to its deadline. The client then gets a
/// refusal that it repeats, and not a timeout.
pub(crate) const ROOM_WAIT_MS: u64 = 30_000;

/// A request is read once there is room for this many times its body: for the body, its tree, what is stored
/// and the response.
pub(crate) const REQUEST_BODY_COPIES: usize = 4;

/// Reads and priority users may fill the process's budget except for one part in so many, which is for the
/// kernel and for what was allocated since the last check.
pub(crate) const PROCESS_MARGIN_SHARE: u64 = 20;

/// The memory that a request may always have, so that probes and Leases go on while memory is short.
pub(crate) const UNRESERVED_REQUEST_BYTES: usize = 256 << 10;

/// Work on a stored object may take this many times the memory of a creation, so that whatever was stored
/// can be read, converted and changed. An update holds the old object, the new one and their differences.
pub(crate) const STORED_OBJECT_SHARES: usize = 3;

/// The work, as `mainstay_request` counts it, that a request may do without a pause on a thread that serves
/// clients. It is meant to take a few milliseconds; a limit on CPU time ends a slower slice.
pub(crate) const INLINE_BUDGET: usize = 4 << 20;

/// How long a new connection of a user who is being refused stays open: enough for a probe or the
/// renewal of a Lease.
pub(crate) const DISMISSED_GRACE: Duration = Duration::from_secs(2);

/// The chunk size in which cores reserve from the budget, so that they rarely touch the shared
/// counter.
pub(crate) const CLIENT_MEMORY_PIECE_BYTES: usize = 1 << 20;

/// Large responses leave this fraction of the clients' memory to the buffers of their connections, which fill
/// after a response has been admitted.
pub(crate) const CONNECTION_BUFFERS_SHARE: usize = 16;

/// The connect timeout for each address of a peer.
pub(crate) const PEER_CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// How often a member looks whether a peer on loopback has accepted its connection, which tells its user.
pub(crate) const PEER_OWNER_POLL: Duration = Duration::from_millis(2);

/// The connect timeout of outbound requests, as in Go.
pub(crate) const DIAL_TIMEOUT: Duration = Duration::from_secs(30);

/// The ping interval and timeout of outbound HTTP/2 connections, as kube-apiserver uses for etcd.
pub(crate) const CLIENT_PING_INTERVAL: Duration = Duration::from_secs(30);
pub(crate) const CLIENT_PING_TIMEOUT: Duration = Duration::from_secs(10);

/// The stream and connection receive windows of outbound HTTP/2 connections.
pub(crate) const CLIENT_STREAM_BYTES: u32 = 1 << 20;
pub(crate) const CLIENT_CONNECTION_BYTES: u32 = 16 << 20;

/// The stream window towards an aggregated server or a webhook: what HTTP/1.1 buffers for a slow reader.
pub(crate) const PROXIED_STREAM_BYTES: u32 = HTTP1_HEADER_BYTES as u32;

/// Requests that share an outbound HTTP/2 connection: the least that RFC 9113 asks servers to allow.
pub(crate) const SHARED_REQUESTS: usize = 100;

/// How often a request is repeated because of `Retry-After`, as in client-go.
pub(crate) const DELAYED_RETRIES: usize = 10;

/// How often a request is repeated because a new HTTP/2 connection did not process it.
pub(crate) const UNPROCESSED_RETRIES: usize = 3;

/// The default timeout of an outbound request: kube-apiserver's maximum for webhooks.
pub(crate) const FETCH_TIMEOUT: Duration = Duration::from_secs(30);

/// The default size limit of a response to an outbound request: enough for the largest OpenAPI
/// documents.
pub(crate) const FETCHED_BYTES: usize = 32 << 20;

/// Idle connections per core and destination, as in kube-apiserver.
pub(crate) const POOLED_PER_SERVER: usize = 25;

/// Idle connections per core in total: enough for log requests to this many nodes.
pub(crate) const POOLED_CONNECTIONS: usize = 500;

/// An idle connection that is not ready at once is stuck.
pub(crate) const POOLED_READY_TIMEOUT: Duration = Duration::from_millis(100);

/// How often connections idle for longer than [`IDLE_TIMEOUT`] are closed.
pub(crate) const POOL_SWEEP_INTERVAL: Duration = Duration::from_secs(15);

/// Cached client TLS configurations per core, one for each CA bundle.
pub(crate) const CLIENT_CONFIGURATIONS: usize = 1000;

/// The buffer for each direction of a proxied connection.
pub const PASSED_BYTES: usize = 32 << 10;

const _: () = assert!(POOLED_PER_SERVER < POOLED_CONNECTIONS);
const _: () = assert!(STREAM_WINDOW_BYTES < CONNECTION_WINDOW_BYTES);

/// Bytes of log lines queued for one output: minutes of ordinary logging. Further lines are
/// dropped and counted.
pub(crate) const LOG_QUEUE_BYTES: usize = 1 << 20;

/// The longest message or field of a log line: enough for a backtrace, while a client's text cannot
/// fill the queue with a few lines.
pub(crate) const LOG_VALUE_BYTES: usize = 8 << 10;

/// Lines that one log statement may write at once: more than the warnings about every ignored flag.
pub(crate) const LOG_BURST: u64 = 100;

/// After its burst, a log statement may write one line in this interval.
pub(crate) const LOG_REFILL_MS: u64 = 1000;

/// How long an error waits for its line to be written. A blocked output costs this once.
pub(crate) const LOG_ERROR_FLUSH: Duration = Duration::from_millis(50);

/// How long the exit of the process waits for a log output.
pub(crate) const LOG_EXIT_FLUSH: Duration = Duration::from_millis(500);

/// Intermediate certificates considered, and signatures checked, for one chain. Real chains have
/// one or two of each, and a client must not choose how much CPU its handshake takes.
pub(crate) const CHAIN_INTERMEDIATES: usize = 8;
pub(crate) const CHAIN_SIGNATURES: usize = 32;

/// The head of a proxy's response to CONNECT: a few headers.
pub(crate) const PROXY_HEAD_BYTES: usize = 16 << 10;

/// A packet from a Konnectivity proxy: gRPC's default limit, far above what its agents send.
pub(crate) const TUNNEL_PACKET_BYTES: usize = 4 << 20;

/// Finished spans that wait for the collector. Further ones are dropped.
pub(crate) const SPAN_QUEUE: usize = 4096;

/// Spans in one export. With their limited texts, they stay below a collector's 4 MiB.
pub(crate) const SPAN_BATCH: usize = 512;

/// A name or attribute of a span. Longer ones are cut.
pub(crate) const SPAN_TEXT_BYTES: usize = 1024;

/// A `tracestate` header that is passed on: what the W3C asks every system to allow.
pub(crate) const TRACE_STATE_BYTES: usize = 512;

/// How often the queue of spans is emptied, which allows 16,000 spans a second.
pub(crate) const SPAN_EXPORT_INTERVAL: Duration = Duration::from_millis(250);

/// The timeout of one export, as in OpenTelemetry's SDKs.
pub(crate) const SPAN_EXPORT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long the last spans may delay a shutdown.
pub(crate) const SPAN_FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// The unread body of an HTTP/1.1 request that is discarded to keep the connection, as in Go.
pub(crate) const DISCARDED_BODY_BYTES: u64 = 256 << 10;

/// How long a response waits for that body.
pub(crate) const DISCARD_TIMEOUT: Duration = Duration::from_secs(1);

/// Sent bytes that allow the client one WINDOW_UPDATE. Go returns credit to the stream and to the
/// connection for every 4 KiB that the application reads; this is four times as generous.
pub(crate) const BYTES_PER_WINDOW_UPDATE: usize = 512;

/// The series of one counter or histogram that a thread collects before it adds them to the server's
/// totals. So many are also kept when the memory for series is used up.
pub(crate) const METRIC_BUFFERED_SERIES: usize = 256;
/// All series take at most one byte in so many of the memory budget.
pub(crate) const METRIC_BUDGET_PARTS: u64 = 16;
/// The bytes of a metrics page that are written at a time.
pub(crate) const METRIC_CHUNK_BYTES: usize = 32 << 10;

/// Label combinations of one metric: sixteen for each of 4,000 resources. Further ones are not counted.
pub(crate) const METRIC_SERIES: usize = 65_536;

/// Buckets of one series of a native histogram, as in kube-apiserver. One more halves its
/// resolution. At the lowest resolution that Prometheus accepts, all numbers fit into 144.
pub(crate) const NATIVE_BUCKETS: usize = 160;

/// Rows of the usage report that a core keeps, its users, and the rows of one user. A controller may
/// watch hundreds of resources, and a core may serve thousands of nodes. A row takes 300 to 800 bytes.
pub(crate) const USAGE_ROWS: usize = 16_384;
pub(crate) const USAGE_USERS: usize = 8192;
pub(crate) const USAGE_ROWS_PER_USER: usize = 1024;

/// The bytes that a row keeps of a user's name, or of a resource with its group.
pub(crate) const USAGE_NAME_BYTES: usize = 192;

/// The same of a user agent. kube-controller-manager's name the controller at about byte 100.
pub(crate) const USAGE_AGENT_BYTES: usize = 160;

/// After this time work counts half in the choice of the rows to keep.
pub(crate) const USAGE_HALF_LIFE_MS: u64 = 600_000;

/// In that choice an open watch counts as this many nanoseconds of work: several requests.
pub(crate) const USAGE_WATCH_WEIGHT: u64 = 1_000_000;

/// The rows of one table of a report.
pub(crate) const USAGE_REPORT_ROWS: usize = 1000;

/// The longest period of a report: half of the usual request timeout.
pub(crate) const USAGE_REPORT_SECONDS: usize = 30;

/// The largest prefixes, such as the Pods of one namespace, that count towards stored sizes.
pub(crate) const USAGE_SCANNED_PREFIXES: usize = 50_000;

/// Stored sizes are reused for this many times as long as their scan took, up to this time.
pub(crate) const USAGE_SCAN_PAUSE_FACTOR: u64 = 100;
pub(crate) const USAGE_SCAN_PAUSE_MS: u64 = 60_000;

/// The CPU time between two samples of a thread, as in Go.
pub(crate) const PROFILE_PERIOD: Duration = Duration::from_millis(10);

/// The longest profile.
pub(crate) const PROFILE_SECONDS: u64 = 300;

/// Samples that may wait to be unwound: one period's, on 32 busy CPUs. Each needs two descriptors.
pub(crate) const PROFILE_SLOTS: usize = 32;

/// The part of a stack that a sample copies, which takes some 30 µs.
pub(crate) const PROFILE_STACK_BYTES: usize = 128 << 10;

/// How often a profile looks for new threads.
pub(crate) const PROFILE_THREAD_SCAN: Duration = Duration::from_millis(50);

/// The distinct stacks of a profile, and the frames of one: 16 MiB together.
pub(crate) const PROFILE_STACKS: usize = 16_384;
pub(crate) const PROFILE_FRAMES: usize = 128;

/// Instructions whose unwinding rule is remembered.
pub(crate) const PROFILE_RULES: usize = 50_000;

/// The largest DNS message, whose length has 16 bits.
pub(crate) const DNS_MESSAGE_BYTES: u16 = u16::MAX;

/// The labels and pointers of one DNS name, which has at most 127 labels. It ends loops of pointers.
pub(crate) const DNS_NAME_PARTS: usize = 256;

/// Threads that look up the names of peers' addresses: one for each other member of a large cluster.
pub(crate) const PEER_LOOKUP_THREADS: usize = 6;

/// The longest function name.
pub(crate) const PROFILE_NAME_BYTES: usize = 2048;

/// Connections that a listener accepts before other tasks run. Each may bring a TLS handshake's first step.
/// With fewer, a busy executor would not empty a full backlog within client-go's 10 s for a handshake.
pub(crate) const ACCEPTS_AT_ONCE: usize = 32;

/// A request is logged if it takes this long in all, or in the store: the defaults of etcd's two warning flags.
pub(crate) const SLOW_REQUEST: Duration = Duration::from_millis(300);
pub(crate) const SLOW_STORAGE: Duration = Duration::from_millis(100);

/// What a request keeps for that line of its key, and of its calls of webhooks.
pub(crate) const LOGGED_KEY_BYTES: usize = 256;
pub(crate) const LOGGED_WEBHOOKS: usize = 32;

/// A larger buffered response is timed until it is sent. A smaller one fits HTTP/2's initial window.
pub(crate) const UNTIMED_SEND_BYTES: usize = 64 << 10;

/// What backups leave free on the store's disk besides the size of its files: half of the disk, within
/// these bounds. The audit log leaves half as much, which still exceeds the store's own reserve.
pub(crate) const DISK_ROOM_BYTES: std::ops::RangeInclusive<u64> = 192 << 20..=512 << 20;

/// The part of the WAL's files that does not count towards that size: four segments, which even an empty
/// store prepares.
pub(crate) const DISK_ROOM_SPARE_WAL_BYTES: u64 = 256 << 20;

/// What is written to the store's disk between two checks for that room.
pub(crate) const DISK_ROOM_CHECK_BYTES: u64 = 1 << 20;

/// The routes whose missing checks are logged. Clients choose the names of some.
pub(crate) const UNCHECKED_ROUTES: usize = 256;
