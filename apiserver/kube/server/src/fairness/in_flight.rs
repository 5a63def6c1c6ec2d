//! The max-in-flight limits for reads and writes, used when priority and fairness is disabled.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use mainstay_access::authn::{MASTERS_GROUP, User};
use mainstay_machinery::request::path::RequestInfo;

use super::shared::Shared;

/// A request that is counted until it is dropped.
pub(crate) struct InFlight {
    shared: Arc<Shared>,
    reads: bool,
}

impl InFlight {
    /// Returns `None` if the limit is reached. `system:masters` is exempt.
    pub(crate) fn begin(shared: &Arc<Shared>, info: &RequestInfo, user: &User) -> Option<InFlight> {
        let reads = matches!(info.verb, "get" | "list" | "watch");
        let settings = &shared.settings;
        let limit = if reads { settings.reads } else { settings.writes };
        let in_flight = InFlight { shared: shared.clone(), reads };
        let before = in_flight.counter().fetch_add(1, Ordering::Relaxed);
        let has_room = limit == 0 || before < limit || user.is_in(MASTERS_GROUP);
        has_room.then_some(in_flight)
    }

    fn counter(&self) -> &AtomicU32 {
        if self.reads { &self.shared.reading } else { &self.shared.writing }
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.counter().fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::super::shared::Settings;
    use super::*;

    #[test]
    fn reads_and_writes_have_limits_of_their_own() {
        let shared = Shared::new(Settings { priorities: false, reads: 1, writes: 2 });
        let user = User::anonymous();
        let begin = |verb| {
            let info = RequestInfo { verb, ..RequestInfo::default() };
            InFlight::begin(&shared, &info, &user)
        };
        let read = begin("get");
        assert!(read.is_some() && begin("list").is_none());
        let writes = [begin("create"), begin("post")];
        assert!(writes.iter().all(Option::is_some) && begin("delete").is_none());
        let info = RequestInfo { verb: "get", ..RequestInfo::default() };
        assert!(InFlight::begin(&shared, &info, &User::server()).is_some());
        drop(read);
        assert!(begin("get").is_some());
    }
}
