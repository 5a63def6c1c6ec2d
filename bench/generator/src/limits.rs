//! The limits of the benchmark, with their reasons.

use std::time::Duration;

/// Clients of one run. More than this on one machine measures the loader, not the server.
pub const CLIENTS_MAX: usize = 100_000;
/// Connections of one run: well under the usual limit of open files (1,048,576 hard).
pub const CONNECTIONS_MAX: usize = 20_000;
/// Loader threads. The loader shares the machine with the server: few are right.
pub const THREADS_MAX: usize = 64;
/// Keys of one run; revisions are tracked in 8 bytes each.
pub const KEY_SPACE_MAX: u64 = 10_000_000;
/// Value size in bytes: etcd refuses requests over 1.5 MiB by default.
pub const VALUE_SIZE_BYTES_MAX: usize = 1024 * 1024;
/// Watchers of one run.
pub const WATCHERS_MAX: usize = 100_000;
/// The largest response taken: a list of 500 objects of 1 MiB would be wrong usage.
pub(crate) const RESPONSE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Retries of one optimistic update before it counts as an error, as a client would give up.
pub(crate) const CONFLICT_RETRIES_MAX: u32 = 32;
/// Distinct kinds of errors counted; the rest falls under "other".
pub(crate) const ERROR_KINDS_MAX: usize = 32;
/// Characters kept of a server's error message within a kind.
pub(crate) const ERROR_MESSAGE_CHARS_MAX: usize = 120;
/// Writes in flight per thread while keys are prepared before a measurement.
pub(crate) const PREPARE_IN_FLIGHT: usize = 128;
/// Their bytes in all threads: enough to keep a disk busy, and little beside a quota.
pub(crate) const PREPARE_IN_FLIGHT_BYTES: usize = 4 << 20;
/// Pause after a broken connection before it is opened again, so that a dead server does not
/// turn into a busy loop.
pub(crate) const RECONNECT_PAUSE: Duration = Duration::from_millis(100);
/// Ready sockets that an event loop takes at once. tokio runs 61 tasks before it takes more, and a socket
/// wakes two or three. With more, a fan-out to thousands of connections would queue in front of every timer.
pub(crate) const SOCKETS_PER_TICK: usize = 16;
/// Connections of kube-proxy that are polled in that time. They are fewer, so that the others wait in their
/// own queue, and not among the ready sockets in front of a kubelet's.
pub(crate) const QUEUED_POLLS_PER_TICK: usize = 4;
/// Time to open one connection. The handshakes of HTTP/2 get as much again.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Time for all connections and prepared keys of a run.
pub(crate) const PREPARE_TIMEOUT: Duration = Duration::from_secs(300);
/// HTTP/2 receive window of a stream and of a connection: never the limit of a measurement.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 4 * 1024 * 1024;
/// See [`STREAM_WINDOW_BYTES`].
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 64 * 1024 * 1024;
/// The largest latency recorded; anything longer is recorded as this.
pub(crate) const LATENCY_NS_MAX: u64 = 3_600_000_000_000;
/// Significant decimal digits of a recorded latency (0.1 %).
pub(crate) const LATENCY_DIGITS: u8 = 3;
/// Open-loop rate per second: above it the schedule's period is under a microsecond.
pub const RATE_MAX: f64 = 1_000_000.0;

const _: () = assert!(STREAM_WINDOW_BYTES <= CONNECTION_WINDOW_BYTES);

/// Timeout for a started server's first read.
pub(crate) const SERVER_READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Timeout of one readiness probe.
pub(crate) const SERVER_PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// The shortest pause between probes: the resolution of a short start time.
pub(crate) const SERVER_PROBE_PAUSE: Duration = Duration::from_millis(2);
/// Later pauses are the time so far divided by this. Each probe costs the starting server a
/// connection, so a slow start would otherwise be prolonged by its measurement.
pub(crate) const SERVER_PROBE_PAUSE_DIVISOR: u32 = 100;
/// Time for a server to end on SIGTERM before it is killed.
pub(crate) const SERVER_STOP_TIMEOUT: Duration = Duration::from_secs(20);
/// The wait between a server's first response and the load of `scaling`. The first executor can
/// respond before the others listen, and would then get all connections.
pub const LISTENERS_WAIT: Duration = Duration::from_millis(500);
/// The same under callgrind, which runs one thread at a time.
pub const LISTENERS_WAIT_UNDER_CALLGRIND: Duration = Duration::from_secs(3);
/// Servers have settled once they use less than this share of a core per process, for one
/// [`SETTLE_PERIOD`]. An idle kube-apiserver uses about 0.03.
pub(crate) const SETTLED_CORES: f64 = 0.05;
/// See [`SETTLED_CORES`].
pub(crate) const SETTLE_PERIOD: Duration = Duration::from_secs(1);
/// Periods after which servers that are still busy are measured anyway, with a warning.
pub(crate) const SETTLE_PERIODS_MAX: u32 = 30;
/// Pause between checks that the started servers still run.
pub(crate) const EXIT_CHECK_PAUSE: Duration = Duration::from_millis(100);
/// Connections to the webhook of `--production`: above the writes that API servers have in flight.
pub(crate) const WEBHOOK_CONNECTIONS_MAX: usize = 4096;
/// Pause between a start with data and the next stop.
pub const SERVER_RESTART_PAUSE: Duration = Duration::from_secs(2);
/// Lines of a server's log that go with an error.
pub(crate) const SERVER_LOG_LINES: usize = 20;
/// Peers of a comparison: as many as the charts have colours for.
pub const PEERS_MAX: usize = 4;
/// Runs of a comparison: peers x workloads x client counts x rounds.
pub const RUNS_MAX: usize = 2_000;
/// Members of a cluster under measurement: more than anybody runs.
pub const MEMBERS_MAX: usize = 7;
/// Ports for servers. They lie below the ephemeral range, so that a restarted member finds its port
/// free and no connection attempt connects to itself.
pub(crate) const SERVER_PORTS: std::ops::Range<u16> = 20_000..32_000;
/// Time for the members of a cluster to agree on a leader.
pub(crate) const LEADER_TIMEOUT: Duration = Duration::from_secs(60);
/// Pause between status requests to a member.
pub const STATUS_PAUSE: Duration = Duration::from_millis(20);
/// Pause before a rejected MemberAdd is retried.
pub(crate) const MEMBER_ADD_PAUSE: Duration = Duration::from_millis(500);
/// Kills of a fail-over measurement.
pub const KILLS_MAX: usize = 1_000;
/// Probe writes in flight during a failover measurement.
pub(crate) const PROBES_MAX: usize = 4_096;
/// The longest accepted write outage after a leader is killed.
pub const GAP_MAX: Duration = Duration::from_secs(60);
/// How long writes are observed after the first acknowledgement that follows a kill.
pub const GAP_TAIL: Duration = Duration::from_secs(1);

/// The longest imposed delay: with more, members at their default timeouts elect no leader.
pub(crate) const DELAY_MAX: Duration = Duration::from_secs(1);
/// Connections to one member's proxy, each with two threads. etcd opens about ten per peer.
pub(crate) const PROXY_CONNECTIONS_MAX: usize = 512;
/// Bytes in flight in one direction of a proxied connection: 800 MB/s at a round trip of 40 ms.
pub(crate) const PROXY_WINDOW_BYTES: usize = 16 * 1024 * 1024;
/// The proxy's largest read: four packets on loopback.
pub(crate) const PROXY_READ_BYTES: usize = 256 * 1024;
/// The size of a delayed disk, if that much is free. A larger one takes longer to format.
pub(crate) const DELAYED_DISK_BYTES_MAX: u64 = 256 << 30;
/// Attempts to get a free loop device before another process does.
pub(crate) const LOOP_DEVICE_ATTEMPTS: usize = 16;
/// The limit on locked memory of servers under `--run-as`: that of the packaged unit.
pub(crate) const MEMLOCK_BYTES: u64 = 64 * 1024 * 1024;
/// Samples of each part of the latency floor; beyond the fewest, only for [`FLOOR_TIME`].
pub(crate) const FLOOR_SAMPLES: std::ops::RangeInclusive<usize> = 5..=301;
/// See [`FLOOR_SAMPLES`].
pub(crate) const FLOOR_TIME: Duration = Duration::from_millis(400);

/// Bytes that one system call reads from a TLS connection: four records, or the longest handshake
/// message.
pub(crate) const TLS_READ_BYTES: usize = 64 * 1024;
/// Encrypted bytes that wait for a flush before a write waits for the socket.
pub(crate) const TLS_WRITE_BYTES: usize = 64 * 1024;
/// Streams assumed per connection until the server's SETTINGS arrive, as in Go.
pub(crate) const STREAMS_ASSUMED: usize = 100;
/// How long after the window overdue requests are still sent. The rest count as failed.
pub const LATE_SEND_GRACE: Duration = Duration::from_secs(1);
/// A thread or machine above this share of its CPU time has none to spare.
pub(crate) const SATURATED: f64 = 0.9;
/// Other processes may use this many cores before a warning.
pub const OTHER_CORES_MAX: f64 = 0.25;
/// The open files of a server in which its disks are looked for. Its data comes before its connections.
pub(crate) const DESCRIPTORS_EXAMINED: usize = 256;
/// The servers' major faults before a warning. A program has a few when it first runs rare code.
pub(crate) const MAJOR_FAULTS_MAX: u64 = 100;
/// The sleep of the timer probe, which can miss this much of a pause. A shorter one would add load.
pub(crate) const TIMER_PERIOD: Duration = Duration::from_millis(5);
/// Its lateness before a warning: well above the few time slices that it waits on a busy machine.
pub(crate) const TIMER_LATENESS_MAX: Duration = Duration::from_millis(50);
/// Series of one server's `/metrics` that a result keeps. A short run changes a few thousand of
/// kube-apiserver's.
pub(crate) const SAVED_SERIES_MAX: usize = 20_000;
/// Logins for one request. A token can be replaced between its sending and its refusal.
pub(crate) const LOGINS_MAX: usize = 2;
/// Retries after `Retry-After`, as in client-go.
pub(crate) const RETRIES_MAX: u32 = 10;
/// Objects per page of a list, as kubectl and informers request them.
pub(crate) const LIST_PAGE: u64 = 500;
/// What is kept of a list: enough for its metadata. The rest is only counted.
pub(crate) const LIST_BEGINNING_BYTES: usize = 4096;
/// The longest watch event: one with an object of the largest size.
pub(crate) const EVENT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Watches being opened at once by the built-in mixes.
pub(crate) const WATCHES_OPENING_MAX: usize = 64;
/// The TTL of the leases of keep-alive loads. In a mix with few keep-alives, a client may send none for
/// many minutes. The leases have no keys, so those that a killed run leaves do no harm.
pub(crate) const KEEP_ALIVE_TTL_SECONDS: u64 = 3600;
/// The assumed lifetime of a token that states none: well below etcd's default of five minutes.
pub(crate) const TOKEN_LIFETIME: Duration = Duration::from_secs(60);
/// The shortest time between refreshes of a credential.
pub(crate) const CREDENTIAL_REFRESH_MIN: Duration = Duration::from_secs(1);
/// Timeout of connecting to and reading `/metrics`.
pub(crate) const SCRAPE_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a new custom resource may take to appear in discovery.
pub(crate) const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(10);
/// The largest load file: an object and its definition.
pub(crate) const LOAD_FILE_BYTES_MAX: u64 = 4 * 1024 * 1024;
/// The largest result file that `report` reads.
pub const RESULT_FILE_BYTES_MAX: u64 = 1024 * 1024 * 1024;
/// `etcd` or `kube` generators on one server at a time.
pub(crate) const GENERATORS_MAX: u32 = 256;
/// How long a claim waits for one of several endpoints before it tries the next.
pub(crate) const CLAIM_PROBE_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a run looks at the size of a database that is not its own: as often as etcd commits to it.
pub(crate) const QUOTA_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The first and the longest pause between two readings of an API server's /metrics, which cost it far more.
pub(crate) const QUOTA_SCRAPE_PAUSES: std::ops::RangeInclusive<Duration> =
    Duration::from_millis(500)..=Duration::from_secs(8);
/// etcd's default quota. kube-apiserver does not tell that of its etcd.
pub(crate) const ETCD_QUOTA_BYTES: u64 = 2 << 30;
/// The share of the quota at which a run stops. The rest is for the deletion of its keys, and for other clients.
pub(crate) const QUOTA_SHARE_MAX: f64 = 0.8;
/// For how many checks a database may go on growing before the load has stopped.
pub(crate) const QUOTA_CHECKS_AHEAD: u64 = 3;
/// The sizes of the load test's pods, in kilobytes. Its template is no smaller, and etcd takes little more.
pub(crate) const POD_KILOBYTES: std::ops::RangeInclusive<u64> = 8..=1000;
/// The file of `--pod-template`: the largest request that an API server takes.
pub(crate) const POD_TEMPLATE_BYTES_MAX: u64 = 3 << 20;
/// The period at which a run renews its claim.
pub(crate) const CLAIM_RENEWAL: Duration = Duration::from_secs(15);
/// When the claim of a killed generator expires: late enough to outlast an overloaded server.
pub(crate) const CLAIM_LIFETIME: Duration = Duration::from_secs(180);
/// The factors of `replay --speed`.
pub const REPLAY_SPEEDS: std::ops::RangeInclusive<f64> = 0.001..=1_000_000.0;
/// The longest line of an audit log. One with the response to a large list can be this long.
pub(crate) const AUDIT_LINE_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// How far an audit log's time may go back before the rest counts as another log. Concurrent
/// requests differ by milliseconds.
pub(crate) const AUDIT_DISORDER_MAX: Duration = Duration::from_secs(5);
/// Requests that a replay sorts by their arrival: a second or more of a large cluster.
pub(crate) const REPLAY_SORTED_MAX: usize = 4096;
/// Requests that it then reads ahead, to learn the names that the server generated.
pub(crate) const REPLAY_AHEAD_MAX: usize = 4096;
/// The bodies and paths in each of these two windows.
pub(crate) const REPLAY_WINDOW_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Creates whose `generateName` is compared with one new name.
pub(crate) const REPLAY_NAME_CANDIDATES_MAX: usize = 64;
/// The filter of objects that a log has named. It mistakes one in a hundred at three million.
pub(crate) const REPLAY_FILTER_BYTES: usize = 4 * 1024 * 1024;
/// Pods whose node a replay knows, and objects that it knows to be updated: the 150,000 pods of
/// Kubernetes' largest cluster, and some more.
pub(crate) const REPLAY_TRACKED_MAX: usize = 200_000;
/// Objects that a replay holds for updates: the Leases of 20,000 nodes.
pub(crate) const REPLAY_STORED_BYTES_MAX: usize = 16 * 1024 * 1024;
/// API versions of one log; each costs a discovery request.
pub(crate) const REPLAY_API_VERSIONS_MAX: usize = 1000;
/// Pairs of verb and resource with figures of their own; each has a histogram.
pub(crate) const REPLAY_ROWS_MAX: usize = 300;
/// Requests of a replay in flight, without open watches: below kube-apiserver's default of 600.
pub const REPLAY_IN_FLIGHT_MAX: usize = 512;
/// Connections that the users of a replay share, until the server's stream limit needs more.
pub const REPLAY_CONNECTIONS: usize = 16;
/// Further attempts of one request: one for a missing object, and one for a node's rights.
pub(crate) const REPLAY_REPAIRS_MAX: usize = 2;
/// The age of the resource version from which a replayed watch starts.
pub(crate) const REPLAY_VERSION_AGE_MAX: Duration = Duration::from_secs(1);
/// Namespaces being removed at once. Each has deletions in flight.
pub(crate) const CLEANUP_NAMESPACES_IN_FLIGHT: usize = 4;
/// Keys or names listed at once for deletion.
pub(crate) const CLEANUP_PAGE: u64 = 2_000;
/// Deletions in flight: enough to share syncs, and below one connection's stream limit.
pub(crate) const CLEANUP_IN_FLIGHT: usize = 64;
/// Deleting transactions in flight.
pub(crate) const CLEANUP_TXNS_IN_FLIGHT: usize = 4;
/// Operations per transaction: etcd's default limit.
pub const TXN_OPERATIONS: usize = 128;

/// Nodes of a simulated cluster; their names have seven digits.
pub const NODES_MAX: u64 = 1_000_000;
/// The largest `maxPods` in common use.
pub(crate) const PODS_PER_NODE_MAX: u64 = 250;
/// The watches of a kubelet and a kube-proxy before those of ConfigMaps and Secrets.
pub const FIXED_WATCHES: u64 = 9;
/// Watches per node; every pod names each watched ConfigMap and Secret.
pub(crate) const WATCHES_PER_NODE_MAX: u64 = 250;
/// With real controllers: after scaling, and during a rollout, all must fit a node's 110.
pub const SCHEDULED_PODS_PER_NODE_MAX: u64 = 70;
/// The shortest round of the load test's phases, so that a Deployment's pods have stopped before it
/// is created again.
pub(crate) const CYCLE_MIN: Duration = Duration::from_secs(20);
/// The pods of that round: ten namespaces of the load test, whose objects the setup adds.
pub(crate) const CYCLED_PODS_MAX: u64 = 30_000;
/// How long real controllers may make no progress: twice their longest wait for a leader's Lease.
pub(crate) const PROGRESS_TIMEOUT: Duration = Duration::from_secs(120);
/// Services, as in Kubernetes' scalability thresholds.
pub(crate) const SERVICES_MAX: u64 = 10_000;
/// Nodes with two connections of their own. A connection takes about 100 KB and one of 28,000 local ports.
pub(crate) const NODE_CONNECTIONS_MAX: u64 = 10_000;
/// Nodes that share connections: few enough to spread the load over a server's cores.
pub(crate) const NODES_PER_SHARED_CONNECTION: u64 = 50;
/// Nodes being set up at once: enough to fill the server's batches, few enough for its queues.
pub(crate) const SETUP_IN_FLIGHT: usize = 96;
/// How long the setup's watches start from one revision: less than any server keeps its history.
pub(crate) const JOIN_REVISION_AGE_MAX: Duration = Duration::from_secs(2);
/// The shortest default time between compactions, within which a paged list must end.
pub const COMPACTION_INTERVAL_MIN: Duration = Duration::from_secs(5);
/// The window over which Kubernetes defines its SLOs.
pub const SLO_WINDOW: Duration = Duration::from_secs(300);
/// An event's arrival may be recorded this fraction of its latency late: a 32nd.
pub(crate) const ARRIVAL_RESOLUTION: u32 = 32;
/// Rows of each table of a shard's journal: five minutes of the Leases of 600,000 nodes, in 480 MB.
pub(crate) const JOURNAL_ROWS_MAX: usize = 20_000_000;
/// Timeout of an unmeasured request: an API server's own.
pub const SETUP_REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// Timeout of an informer's list, and of opening its watch.
pub(crate) const RELIST_TIMEOUT: Duration = Duration::from_secs(120);
/// Setup ends when the machine has less memory available, before the kernel kills a process.
pub(crate) const MEMORY_RESERVE_BYTES: u64 = 512 * 1024 * 1024;
/// Waiting operations of one activity: the Leases of ten seconds of the largest single process.
pub(crate) const OPERATIONS_IN_FLIGHT_MAX: usize = 200_000;
/// How long an event waits for the response to its write. A later response leaves it unchecked.
pub(crate) const UNCLAIMED_EVENT_AGE_MAX: Duration = Duration::from_secs(90);
/// The first and the longest backoff of client-go's reflector, and when it forgets failures.
pub(crate) const BACKOFF_FIRST: Duration = Duration::from_millis(800);
/// See [`BACKOFF_FIRST`].
pub(crate) const BACKOFF_MAX: Duration = Duration::from_secs(30);
/// See [`BACKOFF_FIRST`].
pub(crate) const BACKOFF_RESET: Duration = Duration::from_secs(120);
/// The first backoff after a failed request, as a kubelet's for its Lease. It doubles with each failure.
pub(crate) const RETRY_BACKOFF_FIRST: Duration = Duration::from_millis(200);
/// The longest backoff of a request for a pod or a Deployment: a kubelet's period of status updates.
pub(crate) const RETRY_BACKOFF_MAX: Duration = Duration::from_secs(10);
/// Points of a simulation's timeline: about one per pixel.
pub const TIMELINE_POINTS_MAX: u32 = 300;
/// The shortest period of a periodic activity.
pub const INTERVAL_MIN: Duration = Duration::from_millis(100);
/// The longest duration in a simulation, which keeps all time arithmetic in range.
pub const DURATION_MAX: Duration = Duration::from_secs(30 * 24 * 3600);

/// The longest key of a load. Kubernetes' keys have a few hundred bytes at most.
pub const KEY_BYTES_MAX: usize = 64 * 1024;
/// The end of each server's log that a result keeps. A comparison holds that of every run.
pub(crate) const SAVED_LOG_BYTES: u64 = 64 * 1024;
/// A delayed disk counts a longer transfer as several operations, as cloud volumes do.
pub(crate) const DISK_OPERATION_BYTES: u32 = 256 * 1024;
/// The unused time that a delayed disk may make up for, so that a light load meets no limit.
pub(crate) const DISK_BURST: Duration = Duration::from_millis(20);
/// How long one backup, compaction or other request beside a scenario's load may take.
pub const PHASE_REQUEST_TIMEOUT: Duration = Duration::from_secs(120);

/// The longest phase of a scenario, so that all phases fit into [`DURATION_MAX`].
pub const PHASE_MAX: Duration = Duration::from_secs(24 * 3600);

/// The compressed parts of watches that a thread keeps inflated: the latest batches of a few groups.
pub(crate) const INFLATED_PARTS: usize = 16;

/// A part that is longer than this when inflated is not shared.
pub(crate) const INFLATED_PART_BYTES: usize = 512 << 10;
