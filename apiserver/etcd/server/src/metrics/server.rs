//! Process-wide metrics.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use mainstay_engine::StoreError;
use mainstay_engine::driver::peers::{PeerCounts, PeerMetrics};
use mainstay_proto::maintenance::{AlarmMember, AlarmType};
use mainstay_runtime::context::ServerLocal;

use super::Counter;

/// A gauge that holds the last value set.
#[derive(Debug, Default)]
pub struct Value(AtomicU64);

impl Value {
    pub(super) const fn new() -> Value {
        Value(AtomicU64::new(0))
    }

    pub fn set(&self, value: u64) {
        self.0.store(value, Ordering::Relaxed);
    }

    pub(crate) fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// The checks of `/livez` and `/readyz`, as etcd's metrics label them.
pub(super) const CHECKS: [(&str, &str); 5] = [
    ("livez", "serializable_read"),
    ("readyz", "data_corruption"),
    ("readyz", "serializable_read"),
    ("readyz", "linearizable_read"),
    ("readyz", "non_learner"),
];

/// The results of one check.
#[derive(Debug)]
pub(super) struct CheckMetrics {
    pub(super) last_succeeded: Value,
    pub(super) successes: Counter,
    pub(super) failures: Counter,
}

impl CheckMetrics {
    /// Whether the check has ever run.
    pub(super) fn has_result(&self) -> bool {
        self.successes.get() + self.failures.get() > 0
    }

    const fn new() -> CheckMetrics {
        CheckMetrics {
            last_succeeded: Value(AtomicU64::new(0)),
            successes: Counter::new(),
            failures: Counter::new(),
        }
    }
}

/// Rarely written metrics, updated by any core.
#[derive(Debug)]
pub struct ServerMetrics {
    /// 0 means no quota.
    pub quota_bytes: Value,
    pub auto_compactions: Counter,
    /// Compactions requested by clients.
    pub compactions: Counter,
    /// Calls to Defragment.
    pub defragments: Counter,
    /// Writes that the store refused because of a WAL backlog or a full disk.
    pub failed_writes: Counter,
    /// Writes refused because of an alarm or the quota.
    pub refused_writes: Counter,
    /// Linearizable reads that no leader confirmed in time.
    pub failed_read_indexes: Counter,
    pub(super) promotions: Counter,
    pub(super) failed_promotions: Counter,
    pub(super) checks: [CheckMetrics; CHECKS.len()],
    /// The auth revision, once it has been loaded.
    pub auth_revision: Value,
    pub(super) no_space_alarms: Value,
    pub(super) corrupt_alarms: Value,
    /// 0 without scheduled backups.
    pub(crate) backup_interval_seconds: Value,
    /// The Unix time of the newest scheduled backup; 0 if there is none.
    pub(crate) backup_seconds: Value,
    pub(crate) backup_failures: Counter,
    pub(crate) backups_of_other_history: Value,
    /// The ID of the store's history; 0 if none has begun.
    pub(crate) history: Value,
    peers: OnceLock<Arc<PeerMetrics>>,
    data_dir: OnceLock<PathBuf>,
}

pub(super) static SERVER: ServerLocal<ServerMetrics> = ServerLocal::new(|| ServerMetrics {
    quota_bytes: Value(AtomicU64::new(0)),
    auto_compactions: Counter::new(),
    compactions: Counter::new(),
    defragments: Counter::new(),
    failed_writes: Counter::new(),
    refused_writes: Counter::new(),
    failed_read_indexes: Counter::new(),
    promotions: Counter::new(),
    failed_promotions: Counter::new(),
    checks: [const { CheckMetrics::new() }; CHECKS.len()],
    auth_revision: Value(AtomicU64::new(0)),
    no_space_alarms: Value(AtomicU64::new(0)),
    corrupt_alarms: Value(AtomicU64::new(0)),
    backup_interval_seconds: Value(AtomicU64::new(0)),
    backup_seconds: Value(AtomicU64::new(0)),
    backup_failures: Counter::new(),
    backups_of_other_history: Value::new(),
    history: Value::new(),
    peers: OnceLock::new(),
    data_dir: OnceLock::new(),
});

/// The metrics of the calling thread's server.
pub fn of_server() -> Arc<ServerMetrics> {
    SERVER.get()
}

impl ServerMetrics {
    /// The process's peer traffic counters, created on first use.
    pub fn peers(&self) -> Arc<PeerMetrics> {
        Arc::clone(self.peers.get_or_init(Arc::default))
    }

    /// Names the directory whose free space is reported. Only the first call has an effect.
    pub fn set_data_dir(&self, path: &Path) {
        self.data_dir.get_or_init(|| path.to_owned());
    }

    pub(super) fn available_bytes(&self) -> Option<u64> {
        mainstay_net::metrics::process::available_bytes(self.data_dir.get()?)
    }

    /// The counts by peer; empty for a standalone member.
    pub(super) fn peer_counts(&self) -> Vec<PeerCounts> {
        self.peers.get().map(|peers| peers.counts()).unwrap_or_default()
    }

    /// Counts a check of `/readyz` if `ready`, otherwise of `/livez`.
    pub(crate) fn count_check(&self, ready: bool, name: &str, succeeded: bool) {
        let page = if ready { "readyz" } else { "livez" };
        let Some(position) = CHECKS.iter().position(|check| *check == (page, name)) else { return };
        let check = &self.checks[position];
        check.last_succeeded.set(u64::from(succeeded));
        (if succeeded { &check.successes } else { &check.failures }).add(1);
    }

    /// Counts an attempt to promote a learner.
    pub(crate) fn count_promotion<T>(&self, promoted: &Result<T, StoreError>) {
        (if promoted.is_ok() { &self.promotions } else { &self.failed_promotions }).add(1);
    }

    /// Sets the alarm gauges.
    pub(crate) fn set_alarms(&self, alarms: &[AlarmMember]) {
        let count = |kind: AlarmType| {
            let of_kind = |alarm: &&AlarmMember| alarm.alarm == i32::from(kind);
            alarms.iter().filter(of_kind).count() as u64
        };
        self.no_space_alarms.set(count(AlarmType::NoSpace));
        self.corrupt_alarms.set(count(AlarmType::Corrupt));
    }
}
