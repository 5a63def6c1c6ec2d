//! Feeds the member's [`Serving`] state with what its store shows, and logs the state.

use std::cell::Cell;
use std::future::pending;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join3;
use mainstay_engine::driver::disk::catching_up;
use mainstay_engine::{Store, StoreError};
use mainstay_net::serving::{Event, Leader, Service, Serving, State};
use mainstay_runtime::blocking;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer::{self, monotonic_ms};

use super::banner::Banner;
use super::empty_start::Expected;
use crate::limits::{
    STATE_LOG_INTERVAL_MS, STATE_MARKER_RETRY, STATE_SAMPLE_INTERVAL, STATE_STARTUP_POLL,
};

const UNREACHED: &str =
    "the other members have a leader, which does not reach this one. Check this member's peer URL";

const MARKER_FAILED: &str = "cannot update member/catching-up in the data directory";

/// The task on core 0.
pub(super) struct Monitor {
    pub(super) serving: Arc<Serving>,
    pub(super) store: Store,
    pub(super) data_dir: PathBuf,
    /// `None` for a standalone member, whose data is always current.
    pub(super) election: Option<Duration>,
    /// What the member had applied when it last became current.
    pub(super) confirmed_index: Cell<u64>,
    pub(super) expected: Option<Expected>,
    pub(super) banner: Arc<Banner>,
}

impl Monitor {
    pub(super) async fn run(self, shutdown: Shutdown) {
        let monitoring = async {
            match self.election {
                Some(election) => {
                    _ = join3(
                        self.sample(),
                        self.pass_barriers(election, &shutdown),
                        self.keep_marker(),
                    )
                    .await
                }
                None => self.serving.apply(Event::BarrierPassed { took_ms: 0 }),
            }
            pending::<()>().await
        };
        shutdown.unless_requested(monitoring).await;
        self.serving.apply(Event::Stop);
    }

    async fn sample(&self) {
        let mut log = Log { state: State::Serving, at_ms: 0 };
        loop {
            let catch_up = self.store.catch_up();
            let leader = match self.store.leader() {
                0 if catch_up.peer_has_leader => Leader::OfPeers,
                0 => Leader::Unknown,
                id if id == self.store.member_id() => Leader::ThisMember,
                _ => Leader::Other,
            };
            self.serving.set_progress(match (leader, self.store.obstacle()) {
                (Leader::OfPeers, _) => UNREACHED.to_owned(),
                (_, None) => catch_up.to_string(),
                (_, Some(obstacle)) => format!("{catch_up}; {obstacle}"),
            });
            self.serving.apply(Event::Sampled { leader, lacks_entries: catch_up.lacks_entries() });
            log.observe(&self.serving);
            timer::sleep(timer::until_tick(STATE_SAMPLE_INTERVAL)).await;
        }
    }

    /// One after the other until the member is current, and then one in each election timeout.
    async fn pass_barriers(&self, election: Duration, shutdown: &Shutdown) {
        loop {
            let begun_ms = monotonic_ms();
            let passed = match self.store.leader() {
                0 => Err(StoreError::NoLeader),
                _ => self.store.read_barrier().await,
            };
            match passed {
                Ok(())
                    if let Some(expected) = &self.expected
                        && self.store.revision() < expected.revision =>
                {
                    return self.banner.fail(shutdown, expected.refusal.clone());
                }
                Ok(()) => {
                    if !self.serving.is_current() {
                        self.confirmed_index.set(self.store.status().raft_applied_index);
                    }
                    self.serving.apply(Event::BarrierPassed { took_ms: monotonic_ms() - begun_ms })
                }
                Err(StoreError::TimedOut) => self.serving.apply(Event::BarrierTimedOut),
                Err(_) if self.serving.state() == State::CatchingUp => {
                    timer::sleep(STATE_STARTUP_POLL).await
                }
                Err(_) => timer::sleep(timer::until_tick(STATE_SAMPLE_INTERVAL)).await,
            }
            if passed.is_ok() && self.serving.is_current() {
                timer::sleep(timer::until_tick(election)).await;
            }
        }
    }

    /// Keeps `member/catching-up` while the data that a restart would find is known to be incomplete.
    async fn keep_marker(&self) {
        let mut is_marked = catching_up::is_pending(&self.data_dir);
        let mut has_failed = false;
        loop {
            let change: fn(&Path) -> io::Result<()> = if is_marked {
                self.wait_until_complete().await;
                catching_up::end
            } else {
                self.wait_until_behind().await;
                catching_up::begin
            };
            let data_dir = self.data_dir.clone();
            let changed;
            (changed, is_marked) =
                blocking(move || (change(&data_dir), catching_up::is_pending(&data_dir))).await;
            let had_failed = std::mem::replace(&mut has_failed, changed.is_err());
            match changed {
                Ok(()) => {}
                Err(_) if had_failed => timer::sleep(STATE_MARKER_RETRY).await,
                Err(error) => tracing::warn!(%error, "{MARKER_FAILED}"),
            }
        }
    }

    /// Until the member has caught up, and its WAL says so.
    async fn wait_until_complete(&self) {
        if !self.serving.wait_for(Service::Background).await {
            pending::<()>().await;
        }
        let index = self.confirmed_index.get();
        while self.store.is_clustered() && self.store.catch_up().recorded_commit_index < index {
            timer::sleep(STATE_STARTUP_POLL).await;
        }
    }

    async fn wait_until_behind(&self) {
        while !self.serving.is_known_to_be_behind() {
            self.serving.until(|state| state != State::Serving).await;
            timer::sleep(STATE_SAMPLE_INTERVAL).await;
        }
    }
}

/// Brings the marker up to date after the store has stopped, and so has recorded its commit index.
pub(super) fn update_marker_at_stop(serving: &Serving, data_dir: &Path) {
    let updated = match catching_up::is_pending(data_dir) {
        false if serving.is_known_to_be_behind() => catching_up::begin(data_dir),
        true if serving.state() == State::Draining => catching_up::end(data_dir),
        _ => Ok(()),
    };
    if let Err(error) = updated {
        tracing::warn!(%error, "{MARKER_FAILED}");
    }
}

/// The last state that was logged. The short states of an ordinary start are not.
struct Log {
    state: State,
    at_ms: u64,
}

impl Log {
    fn observe(&mut self, serving: &Serving) {
        let state = serving.state();
        let now_ms = monotonic_ms();
        let is_due = state == State::Behind && now_ms >= self.at_ms + STATE_LOG_INTERVAL_MS;
        if state == self.state && !is_due {
            return;
        }
        match state {
            State::Behind | State::WaitingForQuorum => {
                tracing::warn!("{}. It serves only probes and metrics", serving.describe())
            }
            State::NoQuorum => tracing::warn!(
                "{}. It serves serializable reads and backups, and other requests wait for a leader",
                serving.describe()
            ),
            State::Serving => tracing::info!("this member has caught up, and serves clients"),
            _ => return,
        }
        *self = Log { state, at_ms: now_ms };
    }
}
