//! Limits of startup and of the memory budget.

use std::time::Duration;

/// The pause before a starting API server asks its external etcd again.
pub(crate) const ETCD_STARTUP_RETRY: Duration = Duration::from_millis(500);

/// How often a cluster member's state is updated from its store: the default heartbeat interval.
pub(crate) const STATE_SAMPLE_INTERVAL: Duration = Duration::from_millis(100);

/// How often a starting member looks for a leader, to ask for its first read barrier. That sends nothing.
pub(crate) const STATE_STARTUP_POLL: Duration = Duration::from_millis(5);

/// How often a member that is behind logs its progress.
pub(crate) const STATE_LOG_INTERVAL_MS: u64 = 10_000;

/// The pause between attempts to update `member/catching-up`, as on a full disk.
pub(crate) const STATE_MARKER_RETRY: Duration = Duration::from_secs(1);

/// How long a start waits to record the Kubernetes release: one election by default.
pub(crate) const RELEASE_RECORD_WAIT: Duration = Duration::from_secs(2);

/// The pause after a failed attempt to read or record the Kubernetes release.
pub(crate) const RELEASE_RETRY: Duration = Duration::from_millis(250);

/// How long `--initial-cluster-detect` waits: twice the kubelet's longest pause before a restart, so
/// that the attempts of all members overlap. And the pause between its queries.
pub(crate) const DETECTION_TIMEOUT: Duration = Duration::from_secs(600);
pub(crate) const DETECTION_RETRY: Duration = Duration::from_millis(250);

/// How long a server that replaces a member tries to connect to it, to see whether it still runs.
pub(crate) const PEER_PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// The part of the memory budget that is never data: the program's own, and the buffers and caches
/// of a small server under load. With 160 MiB, one tenant brought a member of 512 MiB to 489.
pub(crate) const MEMORY_BASE_BYTES: u64 = 224 << 20;

/// What a server that has just started takes beside its keys and values, and what each key adds to that.
pub(crate) const MEMORY_IDLE_BYTES: u64 = 24 << 20;
pub(crate) const MEMORY_BYTES_PER_KEY: u64 = 100;

/// The shortest and the longest interval between measurements of the memory use. It is the time in
/// which the budget would fill at the following rate, which is more than clients can send.
pub(crate) const MEMORY_CHECK_INTERVAL: [Duration; 2] =
    [Duration::from_millis(50), Duration::from_secs(1)];
pub(crate) const MEMORY_GROWTH_BYTES_PER_MS: u64 = 2 << 20;

/// How often free memory may be returned to the kernel, and the use below which that is not worth a
/// thread's wake-up.
pub(crate) const MEMORY_RELEASE_INTERVAL: Duration = Duration::from_secs(2);
pub(crate) const MEMORY_RELEASE_BYTES: u64 = 48 << 20;

/// The executors release their own pages when the allocator's free memory has grown by this much. It takes
/// each of them up to a millisecond.
pub(crate) const MEMORY_RELEASE_GROWTH_BYTES: u64 = 4 << 20;

/// The first and the longest pause between attempts to read or propose the cluster's keys. The first
/// is short because a proposal commits quickly.
pub(crate) const AUTHORITY_RETRY_INITIAL: Duration = Duration::from_millis(5);
pub(crate) const AUTHORITY_RETRY_MAX: Duration = Duration::from_millis(200);

/// How long an empty server waits for the list of its backups. A bucket that is up responds sooner.
pub(crate) const BACKUP_LISTING_WAIT: Duration = Duration::from_secs(10);

/// How often a member compares its key files with the cluster's keys.
pub(crate) const AUTHORITY_SYNC_INTERVAL: Duration = Duration::from_secs(1);
