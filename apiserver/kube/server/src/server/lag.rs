//! Bounds the age of the roles, accounts and admission rules by which a cluster member accepts a write
//! or answers a review.
//!
//! Each core regularly obtains a read index, and waits until the informers have applied it. A write needs
//! no round trip of its own while the last such check is recent.

use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::select;
use mainstay_access::limits::{RULES_CHECK_MS, RULES_LAG_MS};
use mainstay_engine::Store;
use mainstay_kube_base::storage::{StorageError, storage_error};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::timing::{self, Stage};
use mainstay_runtime::{spawn_local, timer};

use super::Kube;
use crate::limits::{RULES_POLL_INTERVAL, RULES_WAIT};

impl Kube {
    /// Starts this core's checks.
    pub(super) fn bound_lag(self: &Rc<Self>) {
        let (kube, Some(store)) = (self.clone(), self.store.clone()) else { return };
        kube.rules_valid_until_ms.set(0);
        spawn_local(async move {
            select(pin!(kube.check_lag(&store)), pin!(kube.shutdown.requested())).await;
        });
    }

    async fn check_lag(&self, store: &Store) {
        loop {
            let begun_ms = timer::monotonic_ms();
            if store.read_barrier().await.is_ok() {
                let revision = store.revision();
                while store.is_clustered()
                    && !self.shared.informers.have_reached(revision, timer::monotonic_ms())
                {
                    timer::sleep(RULES_POLL_INTERVAL).await;
                }
                self.rules_valid_until_ms.set(begun_ms + RULES_LAG_MS);
            }
            let pause_ms = (begun_ms + RULES_CHECK_MS).saturating_sub(timer::monotonic_ms());
            timer::sleep(Duration::from_millis(pause_ms)).await;
        }
    }

    /// Whether the rules are recent enough for a write that arrived at this time.
    pub(crate) fn has_recent_rules(&self, arrival_ms: u64) -> bool {
        arrival_ms < self.rules_valid_until_ms.get()
    }

    pub(crate) async fn wait_for_recent_rules(&self, arrival_ms: u64) -> Result<(), ApiError> {
        let _stage = timing::enter(Stage::ReadIndex);
        let waiting = async {
            while !self.has_recent_rules(arrival_ms) {
                timer::sleep(RULES_POLL_INTERVAL).await;
            }
        };
        let reason = "request timed out: this member has no leader or is too far behind it, and has written nothing";
        timer::wait_timeout(RULES_WAIT, waiting)
            .await
            .ok_or_else(|| storage_error(StorageError::Unavailable(reason.to_owned())))
    }
}
