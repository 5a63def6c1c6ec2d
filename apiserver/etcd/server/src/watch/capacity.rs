//! Limits the number and memory of a stream's watchers.

use std::rc::Rc;

use mainstay_net::client_memory;
use mainstay_net::client_memory::{Pressure, ReservedBytes};
use mainstay_proto::watch::WatchCreateRequest;

use crate::{Caller, limits};

/// The approximate memory of a watcher in bytes. Its range is held three times: here, in its permit
/// and in the store.
pub(super) fn cost(create: &WatchCreateRequest) -> usize {
    limits::WATCHER_BYTES + 3 * (create.key.len() + create.range_end.len())
}

/// The accounting of one stream's watchers.
pub(super) struct WatcherCapacity {
    /// Holds the watcher count of the whole connection.
    caller: Rc<Caller>,
    watchers: usize,
    reserved: ReservedBytes,
}

impl WatcherCapacity {
    pub(super) fn new(caller: Rc<Caller>) -> WatcherCapacity {
        WatcherCapacity { caller, watchers: 0, reserved: ReservedBytes::connection() }
    }

    /// Whether another watcher of this cost fits.
    pub(super) fn can_add(&self, cost: usize) -> bool {
        self.watchers < limits::WATCHERS_PER_STREAM
            && self.caller.watchers().get() < limits::WATCHERS_PER_CONNECTION
            && (client_memory::pressure() < Pressure::Over
                || self.reserved.bytes() + cost <= limits::WATCHER_BYTES_ALWAYS)
    }

    pub(super) fn add(&mut self, cost: usize) {
        self.count(self.watchers + 1);
        self.reserved.set(self.reserved.bytes() + cost);
    }

    pub(super) fn remove(&mut self, cost: usize) {
        self.count(self.watchers - 1);
        self.reserved.set(self.reserved.bytes() - cost);
    }

    fn count(&mut self, watchers: usize) {
        let all = self.caller.watchers();
        all.set(all.get() - self.watchers + watchers);
        self.watchers = watchers;
    }
}

impl Drop for WatcherCapacity {
    fn drop(&mut self) {
        self.count(0);
    }
}

#[cfg(test)]
mod tests {
    use mainstay_net::ConnectionInfo;

    use super::*;

    #[test]
    fn streams_of_a_connection_share_its_number_of_watchers() {
        let connection = Rc::new(ConnectionInfo::default());
        let caller = |connection: &Rc<ConnectionInfo>| {
            Rc::new(Caller::new(&http::HeaderMap::new(), connection.clone(), false))
        };
        let mut one = WatcherCapacity::new(caller(&connection));
        let other = WatcherCapacity::new(caller(&connection));
        let many = limits::WATCHERS_PER_CONNECTION;
        let few = 2;
        for _ in 0..few {
            one.add(10);
        }
        assert_eq!((connection.watchers.get(), one.reserved.bytes()), (few, 10 * few));
        connection.watchers.set(many - 1);
        assert!(one.can_add(10) && other.can_add(10));
        connection.watchers.set(many);
        assert!(!one.can_add(10) && !other.can_add(10));
        assert!(WatcherCapacity::new(caller(&Rc::default())).can_add(10), "another connection");
        one.remove(10);
        assert_eq!((connection.watchers.get(), one.reserved.bytes()), (many - 1, 10));
        assert!(other.can_add(10));
        drop(one);
        assert_eq!(connection.watchers.get(), many - few);
    }

    #[test]
    fn a_long_range_costs_more() {
        let create = |key: usize, end: usize| WatchCreateRequest {
            key: vec![b'k'; key].into(),
            range_end: vec![b'l'; end].into(),
            ..WatchCreateRequest::default()
        };
        assert_eq!(cost(&create(0, 0)), limits::WATCHER_BYTES);
        assert_eq!(cost(&create(1_000, 500)), limits::WATCHER_BYTES + 4_500);
    }
}
