//! Starts and drives a member within an entered [`Host`](super::Host).

use std::path::Path;

use mainstay_runtime::signal::Shutdown;

use crate::auth_version::AuthVersion;
use crate::driver::start::{self, CoreSetup};
use crate::driver::store::{Store, Watcher};
use crate::driver::{ClusterConfig, Settings, StartError, Tuning, stop};
use crate::error::StoreError;
use crate::message::{Outcome, Request, Response};
use crate::record::{Record, Revision};
use crate::replica::{Output, Replica, StateHash};
use crate::request::{RangeResponse, WatchRequest};
use crate::shared::Shared;

/// Runs the start-up checks and recovers a data directory, as a server does before its cores start.
///
/// # Errors
/// The member refuses to start.
pub fn recover(
    data_dir: &Path,
    cores: usize,
    (settings, tuning): (&Settings, &Tuning),
    cluster: Option<ClusterConfig>,
) -> Result<Vec<CoreStart>, StartError> {
    let mut setups = start::replay(start::open(data_dir)?, cores, tuning, cluster, 0)?;
    setups.iter_mut().for_each(|setup| setup.configure(settings));
    Ok(setups.into_iter().map(CoreStart).collect())
}

/// A recovered core that has not started.
pub struct CoreStart(CoreSetup);

impl CoreStart {
    /// Starts the core's tasks.
    ///
    /// # Errors
    /// The store's ids cannot be written.
    pub async fn start(self, shutdown: &Shutdown) -> Result<Core, StartError> {
        start::start_core(self.0, shutdown).await.map(Core)
    }
}

/// A running core.
#[derive(Clone)]
pub struct Core(Store);

impl Core {
    pub fn shared(&self) -> &Shared {
        self.0.core().shared()
    }

    /// The same core, for requests that carry this version.
    pub fn authorized_by(&self, auth: AuthVersion) -> Core {
        Core(self.0.authorized_by(auth))
    }

    pub fn auth_version(&self) -> AuthVersion {
        self.0.auth_version()
    }

    /// Reads the replica.
    pub fn inspect<T>(&self, read: impl FnOnce(&Replica) -> T) -> T {
        self.0.core().with_replica(read)
    }

    /// Runs one step of the replica and carries out its output.
    pub fn drive<T>(&self, step: impl FnOnce(&mut Replica, &mut Output) -> T) -> T {
        self.0.core().drive(step)
    }

    /// Sends a request, by the path that a server takes for it.
    pub async fn request(&self, request: Request) -> Outcome {
        match request {
            Request::Range(range) => self.0.range(range).await.map(Response::Range),
            request => self.0.submit(request).await,
        }
    }

    /// Reads one key, by the path of [`Store::get`].
    pub async fn get(&self, key: &[u8], serializable: bool) -> Outcome {
        let (record, revision): (Option<Record>, Revision) = self.0.get(key, serializable).await?;
        let records = Vec::from_iter(record);
        Ok(Response::Range(RangeResponse { revision, count: records.len(), more: false, records }))
    }

    /// Starts a watch.
    ///
    /// # Errors
    /// Its start revision is compacted.
    pub fn watch(&self, request: WatchRequest) -> Result<Watcher, StoreError> {
        Watcher::start(self.0.core().clone(), request)
    }

    /// For a planted bug on core 0: releases the WAL before `index`, whoever needs it.
    pub fn release_log_before(&self, index: u64) {
        self.0.core().wal().expect("core 0 has the WAL").release_before(index);
    }

    /// For a planted bug on core 0: snapshots take the WAL to be durable up to `index`.
    pub fn assume_durable(&self, index: u64) {
        self.0.core().wal().expect("core 0 has the WAL").assume_durable(index);
    }

    /// Shuts the core down gracefully.
    ///
    /// # Errors
    /// As for a server.
    pub async fn stop(self) -> Result<(), StartError> {
        stop::stop_core(self.0).await
    }
}

/// For a planted bug: the last record of the shares that `core` has yet to install.
pub fn last_record_to_install(shared: &Shared, core: usize) -> Option<Record> {
    let share = shared.mailbox(core).lock().to_install.back()?.clone();
    share.changes(shared.placement(), core).map(|change| change.to_record()).last()
}

/// The hash that a store reports for these live records, which are in key order.
pub fn state_hash(records: &[Record]) -> u64 {
    let mut hash = StateHash::default();
    records.iter().for_each(|record| hash.add(record));
    hash.value()
}
