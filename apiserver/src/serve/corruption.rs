//! Runs the corruption checks that the flags ask for.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::{Either, select};
use mainstay_engine::runtime::{self, Core, timer};
use mainstay_etcd::alarm::Alarms;
use mainstay_etcd::corruption::{check_at_start, check_periodically};

use super::banner::Banner;
use crate::cli::corruption::CorruptionChecks;

/// How often the other cores look whether core 0 has finished the initial check.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The checks, shared by all cores.
#[derive(Clone)]
pub(super) struct Checks {
    enabled: CorruptionChecks,
    may_serve: Arc<AtomicBool>,
}

impl Checks {
    pub(super) fn new(enabled: CorruptionChecks) -> Checks {
        Checks { may_serve: Arc::new(AtomicBool::new(!enabled.at_start)), enabled }
    }

    /// Waits for the initial check, and starts the periodic ones on core 0. Returns false if the
    /// server is to stop instead of serving.
    pub(super) async fn start(&self, core: &Core, alarms: &Arc<Alarms>, banner: &Banner) -> bool {
        if core.number == 0 {
            if self.enabled.at_start {
                self.check_initially(core, banner).await;
            }
            for &schedule in &self.enabled.schedules {
                let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
                let alarms = Arc::clone(alarms);
                runtime::spawn_local(async move {
                    check_periodically(schedule, &store, &alarms, &shutdown).await;
                });
            }
        }
        while !self.may_serve.load(Ordering::Relaxed) {
            if timer::timeout(POLL_INTERVAL, core.shutdown.requested()).await.is_some() {
                return false;
            }
        }
        true
    }

    async fn check_initially(&self, core: &Core, banner: &Banner) {
        match select(pin!(check_at_start(&core.store)), pin!(core.shutdown.requested())).await {
            Either::Left((Ok(()), _)) => self.may_serve.store(true, Ordering::Relaxed),
            Either::Left((Err(failure), _)) => {
                let _first = banner.failure.set(failure);
                core.shutdown.request();
            }
            Either::Right(_) => {}
        }
    }
}
