//! Alarms, which block writes, and the quota that raises NOSPACE.
//!
//! `set` and `quota` are pure logic. This file holds the state shared by all cores, and
//! persists it in the store.

mod quota;
mod set;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use mainstay_engine::alarms::{AlarmDocument, Raised};
use mainstay_engine::{Store, StoreError};
use mainstay_proto::maintenance::{AlarmMember, AlarmType};
use mainstay_request::Lock;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;
use prost::Message;
pub use quota::Quota;
use quota::Verdict;
pub(super) use quota::{lease_cost, put_cost, transaction_cost};
use set::AlarmSet;

use super::errors::{self, EtcdError};
use crate::metrics;

/// The store document that holds the alarms.
const DOCUMENT: &[u8] = b"etcd/alarms";

/// How often the quota is rechecked.
const RECOVERY_INTERVAL: Duration = Duration::from_secs(1);

/// How often alarms raised by other members are loaded.
const SYNC_INTERVAL: Duration = Duration::from_millis(250);

/// Retries after a concurrent change, and the wait between them: 2 seconds in total.
const EDIT_ATTEMPTS: usize = 1_000;
const EDIT_WAIT: Duration = Duration::from_millis(2);

/// The cluster's alarms, shared by all cores of a member.
#[derive(Debug)]
pub struct Alarms {
    quota: Quota,
    /// What clients are told: `quota`, or else the memory quota that the store enforces.
    reported_quota_bytes: u64,
    state: Lock<State>,
    /// Copies of `state` that every request can read without the lock.
    no_space: AtomicBool,
    corrupt: AtomicBool,
}

#[derive(Debug, Default)]
struct State {
    set: AlarmSet,
    /// The store's documents version that `set` was read at.
    version: u64,
}

impl Alarms {
    pub fn new(quota: Quota) -> Alarms {
        metrics::of_server().quota_bytes.set(quota.bytes());
        Alarms {
            quota,
            reported_quota_bytes: quota.bytes(),
            state: Lock::default(),
            no_space: AtomicBool::new(false),
            corrupt: AtomicBool::new(false),
        }
    }

    /// Reports `bytes`, if any, as the quota.
    pub fn with_default_quota(self, bytes: Option<u64>) -> Alarms {
        let reported_quota_bytes = bytes.unwrap_or(self.reported_quota_bytes);
        metrics::of_server().quota_bytes.set(reported_quota_bytes);
        Alarms { reported_quota_bytes, ..self }
    }

    /// 0 for none.
    pub(super) fn reported_quota_bytes(&self) -> u64 {
        self.reported_quota_bytes
    }

    /// Loads the alarms persisted by an earlier run or by other members, and has the store enforce
    /// them.
    pub async fn load(&self, store: &Store) {
        store.enforce_alarms(AlarmDocument { name: DOCUMENT, decode: raised }).await;
        self.reload(store).await;
    }

    /// Makes this member's copy reflect every change that was acknowledged before the call.
    pub(super) async fn catch_up(&self, store: &Store) -> Result<(), StoreError> {
        store.read_barrier().await?;
        let known = self.state.lock().version;
        if known != store.documents_version() {
            self.reload(store).await;
        }
        Ok(())
    }

    async fn reload(&self, store: &Store) {
        // Read the version first: content newer than its version only causes one extra reload.
        let version = store.documents_version();
        let set = decode(store.document(DOCUMENT).await);
        self.change(|state| {
            if state.version <= version {
                state.set = set;
                state.version = version;
            }
        });
    }

    /// Reloads the alarms whenever other members change them. Runs on one core until shutdown.
    pub async fn sync(&self, store: &Store, shutdown: &Shutdown) {
        let mut known = None;
        while timer::wait_timeout(SYNC_INTERVAL, shutdown.requested()).await.is_none() {
            let version = store.documents_version();
            if known.replace(version) != Some(version) {
                self.reload(store).await;
            }
        }
    }

    /// The alarms of one type, or all for `None`. While this member's disk or memory is full they
    /// include its NOSPACE alarm, which is not persisted and so ends as soon as there is space.
    pub(super) fn list(&self, store: &Store, kind: AlarmType) -> Vec<AlarmMember> {
        let mut set = self.state.lock().set.clone();
        if store.disk_is_full() || store.memory_is_full() {
            let alarm = AlarmType::NoSpace.into();
            set.raise(AlarmMember { member_id: store.member_id(), alarm }, false);
        }
        set.list(kind)
    }

    /// With the full disks of other members, which do not make this one unhealthy.
    pub(super) fn list_of_cluster(&self, store: &Store, kind: AlarmType) -> Vec<AlarmMember> {
        let mut alarms = self.list(store, kind);
        for member_id in store.full_peers() {
            let alarm = AlarmMember { member_id, alarm: AlarmType::NoSpace.into() };
            if kind != AlarmType::Corrupt && !alarms.contains(&alarm) {
                alarms.push(alarm);
            }
        }
        alarms
    }

    pub(super) fn is_raised(&self, store: &Store, kind: AlarmType) -> bool {
        !self.list(store, kind).is_empty()
    }

    /// Raises an alarm for an operator. It stays until it is deactivated.
    pub(super) async fn activate(
        &self,
        store: &Store,
        alarm: AlarmMember,
    ) -> Result<(), StoreError> {
        self.catch_up(store).await?;
        if self.edit(store, |set| set.raise(alarm, false)).await? {
            Ok(())
        } else {
            Err(StoreError::TooManyRequests)
        }
    }

    /// Deactivates an alarm, and returns whether it was active.
    pub(super) async fn deactivate(
        &self,
        store: &Store,
        alarm: AlarmMember,
    ) -> Result<bool, StoreError> {
        self.catch_up(store).await?;
        self.edit(store, |set| set.lower(alarm)).await
    }

    /// Checks whether a write that adds `cost` bytes may proceed. A write with no cost is blocked
    /// only by CORRUPT. The leader's store has the last word, since this member's copy of the alarms
    /// may lag.
    pub(super) async fn check(&self, store: &Store, cost: u64) -> Result<(), EtcdError> {
        let blocks = |alarm: &AtomicBool| alarm.load(Ordering::Relaxed);
        // Another member may have disarmed it. Without a quorum the write could not succeed anyway.
        if (blocks(&self.corrupt) || (cost > 0 && blocks(&self.no_space))) && !store.lacks_leader()
        {
            let _unconfirmed = self.catch_up(store).await;
        }
        if self.corrupt.load(Ordering::Relaxed) {
            return Err(errors::CORRUPT);
        }
        let raised = self.no_space.load(Ordering::Relaxed);
        if cost == 0 || (!raised && !self.quota.is_set()) {
            return Ok(());
        }
        if raised {
            self.recover(store).await;
            if self.no_space.load(Ordering::Relaxed) {
                return Err(errors::NO_SPACE);
            }
        }
        if self.quota.allows(store.live_bytes(), cost) {
            return Ok(());
        }
        self.exceeded(store).await;
        Err(errors::NO_SPACE)
    }

    /// Raises NOSPACE because the quota is exceeded.
    async fn exceeded(&self, store: &Store) {
        let status = store.status();
        let alarm = AlarmMember { member_id: status.member_id, alarm: AlarmType::NoSpace.into() };
        let new = self.change(|state| {
            state.set.list(AlarmType::NoSpace).is_empty() && state.set.raise(alarm, true)
        });
        if !new {
            return;
        }
        tracing::error!(
            "--quota-backend-bytes: {} bytes are in use, and the limit is {}. Writes \
                 are refused until keys are deleted; deletions and compactions go on",
            status.live_bytes,
            self.quota.bytes()
        );
        self.edit_or_log(store, |set| set.raise(alarm, true)).await;
    }

    /// Clears the quota's own alarm if there is space again.
    async fn recover(&self, store: &Store) {
        let used = store.live_bytes();
        let raised = |state: &State| state.set.is_automatic();
        if !raised(&self.state.lock()) {
            return;
        }
        if self.quota.verdict(used) != Verdict::Recovered {
            return;
        }
        // The store refuses writes until the change is committed.
        match self.edit(store, AlarmSet::lower_automatic).await {
            Ok(true) => tracing::warn!("{used} bytes are in use: writes are accepted again"),
            Ok(false) => {}
            Err(error) => tracing::warn!(%error, "failed to clear the NOSPACE alarm"),
        }
    }

    /// Periodically raises or clears NOSPACE. The store refuses Kubernetes API writes over the
    /// quota without raising an alarm. Runs on one core until shutdown, and acts only on the
    /// leader.
    pub async fn watch_quota(&self, store: &Store, shutdown: &Shutdown) {
        while timer::wait_timeout(RECOVERY_INTERVAL, shutdown.requested()).await.is_none() {
            if !store.is_leader() {
                continue;
            }
            self.recover(store).await;
            if !self.quota.allows(store.live_bytes(), 0) {
                self.exceeded(store).await;
            }
        }
    }

    fn change<R>(&self, change: impl FnOnce(&mut State) -> R) -> R {
        let mut state = self.state.lock();
        let result = change(&mut state);
        let is_raised = |kind| !state.set.list(kind).is_empty();
        self.no_space.store(is_raised(AlarmType::NoSpace), Ordering::Relaxed);
        self.corrupt.store(is_raised(AlarmType::Corrupt), Ordering::Relaxed);
        metrics::of_server().set_alarms(&state.set.list(AlarmType::None));
        result
    }

    /// Updates the persisted alarms with compare-and-swap, retrying after concurrent changes, then
    /// reloads them.
    async fn edit<R>(
        &self,
        store: &Store,
        edit: impl Fn(&mut AlarmSet) -> R,
    ) -> Result<R, StoreError> {
        for _ in 0..EDIT_ATTEMPTS {
            let before = store.document(DOCUMENT).await;
            let old = decode(before.clone());
            let mut new = old.clone();
            let result = edit(&mut new);
            let written = if new == old {
                Ok(())
            } else {
                store.swap_document(DOCUMENT, before, new.encode_to_vec().into()).await
            };
            match written {
                Ok(()) => {
                    self.reload(store).await;
                    return Ok(result);
                }
                Err(StoreError::DocumentChanged) => timer::sleep(EDIT_WAIT).await,
                Err(error) => return Err(error),
            }
        }
        Err(StoreError::TooManyRequests)
    }

    /// An alarm that cannot be persisted still applies until the member stops.
    async fn edit_or_log<R>(&self, store: &Store, edit: impl Fn(&mut AlarmSet) -> R) {
        if let Err(error) = self.edit(store, edit).await {
            tracing::warn!(%error, "failed to persist an alarm");
        }
    }
}

fn raised(content: &[u8]) -> Raised {
    let set = decode(Some(Bytes::copy_from_slice(content)));
    let is_raised = |kind| !set.list(kind).is_empty();
    Raised { no_space: is_raised(AlarmType::NoSpace), corrupt: is_raised(AlarmType::Corrupt) }
}

fn decode(content: Option<Bytes>) -> AlarmSet {
    AlarmSet::decode(content.unwrap_or_default()).unwrap_or_else(|error| {
        tracing::error!(%error, "the alarms can't be read");
        AlarmSet::default()
    })
}
