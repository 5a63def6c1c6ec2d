//! Ends the watches of a member that has no leader or is behind, so that their clients connect to another member
//! instead of believing that nothing changes.

use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::limits::LEADERLESS_ELECTIONS;
use mainstay_machinery::status::ApiError;
use mainstay_net::serving::Service;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{spawn_local, timer};

use super::Kube;

impl Kube {
    /// Makes this core's watches and writes depend on a leader. Call it on every core of a cluster member, before
    /// it serves.
    pub fn require_leader(self: &Rc<Self>, election_timeout: Duration) {
        self.bound_lag();
        self.end_of_watches.replace(Shutdown::default());
        let kube = self.clone();
        spawn_local(async move {
            let mut missed = 0;
            while timer::wait_timeout(election_timeout, kube.shutdown.requested()).await.is_none() {
                missed = if kube.has_leader() { 0 } else { missed + 1 };
                if missed == 0 {
                    kube.shared.is_leaderless.store(false, Ordering::Relaxed);
                } else if missed >= LEADERLESS_ELECTIONS {
                    kube.shared.is_leaderless.store(true, Ordering::Relaxed);
                    kube.end_of_watches.borrow().request();
                }
            }
            kube.end_of_watches.replace(kube.shutdown.clone()).request();
        });
    }

    fn has_leader(&self) -> bool {
        self.store.as_ref().is_none_or(|store| !store.lacks_leader())
            && self.shared.member.serves(Service::Clients)
    }

    /// The signal at which a new watch ends, or its rejection.
    pub(crate) fn admit_watch(&self) -> Result<Shutdown, ApiError> {
        let mut end = self.end_of_watches.borrow_mut();
        // The client of a watch that one core has ended may come back to another.
        let was_leaderless =
            end.is_requested() || self.shared.is_leaderless.load(Ordering::Relaxed);
        if was_leaderless && !self.shutdown.is_requested() {
            if !self.has_leader() {
                let message = "this member has no leader and cannot see changes; connect to another member or try again later";
                return Err(ApiError::too_many_requests(message, 1));
            }
            if end.is_requested() {
                *end = Shutdown::default();
            }
        }
        Ok(end.clone())
    }
}
