//! Feeds the member's [`Serving`] state with what its store shows, and logs the state.

use std::future::pending;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;
use mainstay_engine::runtime::disk::catching_up;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer::{self, monotonic_ms};
use mainstay_engine::{Store, StoreError};
use mainstay_net::serving::{Event, Leader, Serving, State};

use crate::limits::{STATE_LOG_INTERVAL_MS, STATE_SAMPLE_INTERVAL, STATE_STARTUP_POLL};

/// The task on core 0.
pub(super) struct Monitor {
    pub(super) serving: Arc<Serving>,
    pub(super) store: Store,
    pub(super) data_dir: PathBuf,
    /// `None` for a standalone member, whose data is always current.
    pub(super) election: Option<Duration>,
}

impl Monitor {
    pub(super) async fn run(self, shutdown: Shutdown) {
        let monitoring = async {
            match self.election {
                Some(election) => _ = join(self.sample(), self.pass_barriers(election)).await,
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
            let leader = match self.store.leader() {
                0 => Leader::Unknown,
                id if id == self.store.member_id() => Leader::ThisMember,
                _ => Leader::Other,
            };
            let catch_up = self.store.catch_up();
            if self.serving.state() != State::Serving {
                self.serving.set_progress(catch_up.to_string());
            }
            self.serving.apply(Event::Sampled { leader, lacks_entries: catch_up.lacks_entries() });
            log.observe(&self.serving);
            timer::sleep(timer::until_tick(STATE_SAMPLE_INTERVAL)).await;
        }
    }

    /// One after the other until the member is current, and then one in each election timeout.
    async fn pass_barriers(&self, election: Duration) {
        let mut is_marked = catching_up::is_pending(&self.data_dir);
        loop {
            let begun_ms = monotonic_ms();
            let passed = match self.store.leader() {
                0 => Err(StoreError::NoLeader),
                _ => self.store.read_barrier().await,
            };
            match passed {
                Ok(()) => {
                    self.serving.apply(Event::BarrierPassed { took_ms: monotonic_ms() - begun_ms })
                }
                Err(StoreError::TimedOut) => self.serving.apply(Event::BarrierTimedOut),
                Err(_) if self.serving.state() == State::CatchingUp => {
                    timer::sleep(STATE_STARTUP_POLL).await
                }
                Err(_) => timer::sleep(timer::until_tick(STATE_SAMPLE_INTERVAL)).await,
            }
            if passed.is_ok() && self.serving.is_current() {
                if std::mem::take(&mut is_marked)
                    && let Err(error) = catching_up::end(&self.data_dir)
                {
                    tracing::warn!(%error, "cannot remove member/catching-up from the data directory");
                }
                timer::sleep(timer::until_tick(election)).await;
            }
        }
    }
}

/// The last state that was logged. The short states of an ordinary start are not.
struct Log {
    state: State,
    at_ms: u64,
}

impl Log {
    fn observe(&mut self, serving: &Serving) {
        let (state, now_ms) = (serving.state(), monotonic_ms());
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
