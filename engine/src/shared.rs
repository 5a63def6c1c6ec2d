//! The atomic counters that all cores of one store share.

mod commits;
mod leadership;
mod room;
mod statistics;
mod wake_ups;

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, AtomicUsize, Ordering};

use mainstay_runtime::counters::Counter;

use crate::alarms::Alarms;
use crate::catch_up::CatchUp;
use crate::compare_cache::CompareCache;
use crate::directories::DirectoryOwners;
use crate::durations::Durations;
use crate::leader_gate::LeaderGate;
use crate::lease::LeaseClock;
use crate::limits;
use crate::memory_quota::SharedQuota;
use crate::mvcc::Usage;
use crate::obstacle::Obstacle;
use crate::placement::Placement;
use crate::record::Revision;
use crate::shares::Mailbox;
use crate::space::SharedSpace;
use crate::watch::SharedFilter;

/// Counters of one store. Everything else travels in messages.
///
/// Those that change with each write or batch are grouped by their writers, on cache lines of their
/// own. The rest stays in every core's cache.
#[derive(Debug)]
pub struct Shared {
    placement: Placement,
    directories: Arc<DirectoryOwners>,
    compare_cache: Arc<CompareCache>,
    coordinated_transactions: CacheLine<Counter>,
    /// By their sender.
    core_messages: Box<[CacheLine<Counter>]>,
    uncommitted: CacheLine<Uncommitted>,
    committed: CacheLine<Committed>,
    /// The index of the newest snapshot installed from another member.
    installed_index: AtomicU64,
    compacted: AtomicI64,
    /// The oldest entry that the WAL archive needs; `u64::MAX` without one.
    archive_needs_from: AtomicU64,
    /// Counts document changes, so that an API layer can cache a decoded document.
    documents_version: AtomicU64,
    space: SharedSpace,
    obstacle: std::sync::Mutex<Option<Obstacle>>,
    catch_up: std::sync::Mutex<CatchUp>,
    /// Only the reserve is left.
    disk_is_full: AtomicBool,
    memory_room_bytes: AtomicUsize,
    memory_is_short: AtomicBool,
    /// The cores that have yet to free what was deleted, evicted or compacted.
    cores_with_garbage: AtomicUsize,
    gathered_bytes: Arc<AtomicUsize>,
    /// A WAL write has been pending for two election timeouts.
    disk_is_stalled: AtomicBool,
    /// The quota on bytes of live keys and values; 0 for none.
    quota_bytes: AtomicU64,
    memory_quota: SharedQuota,
    /// The sum of all `reserved_bytes`, and so at least the live bytes.
    live_bytes_max: AtomicU64,
    /// By core: a little more than its live bytes, so that it seldom changes.
    reserved_bytes: Vec<AtomicU64>,
    /// The limit on [`Uncommitted::bytes`].
    uncommitted_bytes_max: AtomicUsize,
    alarms: Alarms,
    leader_gate: LeaderGate,
    lease_clock: LeaseClock,
    /// The member that leads, as far as this one knows; 0 for none.
    leader: AtomicU64,
    leader_changes: AtomicU64,
    /// A leadership transfer began less than an election timeout ago.
    expects_leader: AtomicBool,
    /// This member's id.
    member: AtomicU64,
    is_learner: AtomicBool,
    /// There are other members, or were since the start.
    is_clustered: AtomicBool,
    /// How long batches take from being handed to the log until they are durable.
    log_times: CacheLine<Durations>,
    /// Bytes of batches handed to the log.
    logged_bytes: CacheLine<AtomicU64>,
    /// By core: the committed batches that it must be woken for.
    interests: Vec<Interest>,
    /// Core 0 can take no further batch before a write of the log completes.
    log_is_full: CacheLine<AtomicBool>,
    /// By core: statistics for status pages, refreshed lazily.
    core_statuses: Vec<CoreStatus>,
    /// By core.
    mailboxes: Vec<Mailbox>,
}

/// Keeps a value's cache line, and the adjacent one that processors fetch with it, to itself.
#[derive(Debug, Default)]
#[repr(align(128))]
struct CacheLine<T>(T);

impl<T> Deref for CacheLine<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

/// What every write changes, on whichever core.
#[derive(Debug)]
struct Uncommitted {
    /// The newest revision that an evaluation has taken.
    revision: AtomicI64,
    /// Bytes of effects taken and not yet committed.
    bytes: AtomicUsize,
    /// Bytes of the commits that some core has not read.
    unread_bytes: AtomicUsize,
    /// A bit for each other core that has writes to evaluate or to send in its present round, and
    /// [`GATHERS`]. It only decides when a batch is packed, so it need not be exact.
    busy_cores: AtomicU64,
}

/// Core 0's bit in [`Uncommitted::busy_cores`]: it holds a batch back for the other bits.
const GATHERS: u64 = 1;

/// The newest committed batch. Only core 0 writes it.
#[derive(Debug, Default)]
struct Committed {
    /// Everything up to here is committed, and visible to reads.
    revision: AtomicI64,
    index: AtomicU64,
    term: AtomicU64,
    /// Odd while the other fields change.
    version: AtomicU64,
    /// On a leader, the newest revision that followers may commit for themselves.
    announced: AtomicI64,
}

/// What one core waits for. Aligned so that cores do not share cache lines.
#[derive(Debug, Default)]
#[repr(align(128))]
struct Interest {
    /// It holds requests that wait for a commit.
    has_requests: AtomicBool,
    /// A response that waits for a commit was sent to it without a wake-up.
    has_unread_response: AtomicBool,
    watched: SharedFilter,
}

/// What one core contributes to the store's status.
#[derive(Debug, Default)]
#[repr(align(128))]
pub struct CoreStatus {
    pub keys: AtomicU64,
    pub live_bytes: AtomicU64,
    pub watchers: AtomicU64,
    pub leases: AtomicU64,
}

impl CoreStatus {
    /// Records the core's key count and size.
    pub(crate) fn note(&self, usage: Usage) {
        self.keys.store(usage.live_keys as u64, Ordering::Relaxed);
        self.live_bytes.store(usage.live_bytes as u64, Ordering::Relaxed);
    }
}

impl Shared {
    /// Counters for `cores` cores, continuing from the recovered state.
    pub fn new(cores: usize, revision: Revision, compacted: Revision, index: u64) -> Shared {
        Shared {
            placement: Placement::on_all(cores),
            directories: DirectoryOwners::new(),
            compare_cache: Arc::default(),
            coordinated_transactions: CacheLine(Counter::new()),
            core_messages: (0..cores).map(|_| CacheLine(Counter::new())).collect(),
            uncommitted: CacheLine(Uncommitted {
                revision: revision.into(),
                bytes: 0.into(),
                unread_bytes: 0.into(),
                busy_cores: 0.into(),
            }),
            committed: CacheLine(Committed {
                revision: revision.into(),
                index: index.into(),
                ..Committed::default()
            }),
            installed_index: AtomicU64::new(0),
            compacted: AtomicI64::new(compacted),
            archive_needs_from: AtomicU64::new(u64::MAX),
            documents_version: AtomicU64::new(0),
            space: SharedSpace::new(),
            obstacle: None.into(),
            catch_up: CatchUp::default().into(),
            disk_is_full: AtomicBool::new(false),
            memory_room_bytes: AtomicUsize::new(usize::MAX),
            memory_is_short: AtomicBool::new(false),
            cores_with_garbage: AtomicUsize::new(0),
            gathered_bytes: Arc::default(),
            disk_is_stalled: AtomicBool::new(false),
            quota_bytes: AtomicU64::new(0),
            memory_quota: SharedQuota::none(),
            live_bytes_max: AtomicU64::new(0),
            reserved_bytes: (0..cores).map(|_| AtomicU64::new(0)).collect(),
            uncommitted_bytes_max: AtomicUsize::new(limits::UNCOMMITTED_BYTES),
            alarms: Alarms::default(),
            leader_gate: LeaderGate::new(cores),
            lease_clock: LeaseClock::new(cores),
            leader: AtomicU64::new(0),
            leader_changes: AtomicU64::new(0),
            expects_leader: AtomicBool::new(false),
            member: AtomicU64::new(0),
            is_learner: AtomicBool::new(false),
            is_clustered: AtomicBool::new(false),
            log_times: CacheLine(Durations::new()),
            logged_bytes: CacheLine::default(),
            interests: (0..cores).map(|_| Interest::default()).collect(),
            log_is_full: CacheLine::default(),
            core_statuses: (0..cores).map(|_| CoreStatus::default()).collect(),
            mailboxes: (0..cores).map(|_| Mailbox::default()).collect(),
        }
    }

    /// Replaces the default, in which every core owns keys.
    pub(crate) fn with_placement(self, placement: Placement) -> Shared {
        assert_eq!(placement.cores(), self.cores());
        Shared { placement, ..self }
    }

    pub fn cores(&self) -> usize {
        self.placement.cores()
    }

    pub(crate) fn placement(&self) -> Placement {
        self.placement
    }

    pub(crate) fn directories(&self) -> &Arc<DirectoryOwners> {
        &self.directories
    }

    pub(crate) fn compare_cache(&self) -> &Arc<CompareCache> {
        &self.compare_cache
    }

    pub(crate) fn mailbox(&self, core: usize) -> &Mailbox {
        &self.mailboxes[core]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effect::{Batch, Change, Effect, Item};
    use crate::log::replay::LogPosition;
    use crate::record::Record;
    use crate::request::{KeyRange, WatchRequest};
    use crate::watch::{Summary, WatchHub};

    fn put(key: &str) -> Summary {
        let record = Record::new(key.as_bytes(), b"", 2, 2, 1, 0);
        let effect = Effect { revision: 2, changes: vec![Change { record, previous: None }] };
        let items = vec![Item::Effect(effect)];
        Summary::of(&Batch { index: 1, term: 1, revision_before: 1, revision_after: 2, items })
    }

    #[test]
    fn only_cores_with_a_matching_watcher_are_woken() {
        let shared = Shared::new(3, 1, 0, 0);
        let mut hub = WatchHub::new(1, 0);
        let range = KeyRange::prefix(b"/registry/pods/");
        let request = WatchRequest {
            range,
            start_revision: 0,
            previous: false,
            no_put: false,
            no_delete: false,
        };
        hub.subscribe(&request, 1).unwrap();
        shared.set_watched(1, hub.prefixes());
        let woken = |key| [1, 2].map(|core| shared.take_wake_up(core, &put(key)));
        assert_eq!(woken("/registry/pods/default/web"), [true, false]);
        assert_eq!(woken("/registry/leases/default/node"), [false, false]);
        assert!(shared.is_interested(1) && !shared.is_interested(2));
    }

    #[test]
    fn the_quick_check_of_space_never_misses_the_quota() {
        const STEP: u64 = limits::RESERVED_BYTES / 3;
        let shared = Shared::new(2, 1, 0, 0);
        shared.set_quota_bytes(100 * STEP);
        for steps in (0..80).chain((0..80).rev()) {
            (0..2).for_each(|core| shared.set_live_bytes(core, steps * STEP));
            assert_eq!(shared.no_space(), steps >= 50);
            assert!(shared.may_lack_space() || steps < 50, "{steps}");
            assert!(!shared.may_lack_space() || steps > 40, "{steps}");
        }
    }

    #[test]
    fn another_core_reads_whole_commits() {
        const COMMITS: u64 = 100_000;
        let shared = Shared::new(2, 0, 0, 0);
        shared.skip_to(COMMITS as Revision);
        std::thread::scope(|scope| {
            scope.spawn(|| (1..=COMMITS).for_each(|n| shared.set_committed(n as Revision, n, n)));
            for _ in 0..COMMITS {
                let LogPosition { index, term, revision } = shared.newest_commit();
                assert_eq!((term, revision), (index, index as Revision));
            }
        });
    }

    #[test]
    fn the_last_busy_core_ends_the_gathering() {
        let shared = Shared::new(4, 1, 0, 0);
        (0..4).for_each(|core| shared.set_busy(core));
        assert!(!shared.clear_busy(1) && !shared.is_gathering());
        shared.begin_gathering();
        assert_eq!(
            [0, 1, 2, 3, 3].map(|core| shared.clear_busy(core)),
            [false, false, false, true, false]
        );
        assert!(shared.is_gathering() && !shared.has_busy_cores());
        shared.set_busy(2);
        shared.end_gathering();
        assert!(!shared.is_gathering() && !shared.has_busy_cores());
    }

    #[test]
    fn a_deferred_wake_up_happens_once_at_the_next_commit() {
        let shared = Shared::new(2, 1, 0, 0);
        assert!(shared.defer_wake_up(1, 2));
        assert!(shared.take_wake_up(1, &put("key")) && !shared.take_wake_up(1, &put("key")));
        assert!(!shared.defer_wake_up(1, 1), "revision 1 is committed");
    }
}
