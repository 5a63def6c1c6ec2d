//! Routes some resources to stores of their own, as large clusters do with Events.
//!
//! Each store has its own revisions. Clients are unaffected, since they compare versions only
//! within a resource. A read across all resources sees only the default store.

use std::rc::Rc;

use super::backend::{Backend, Health, Pending, Range};
use super::transaction::{in_sequence, one_by_one};
use super::{
    ChangeStream, LocalFuture, Outcomes, Page, Properties, SideWrite, Storage, Stored, Transaction,
    Usage, Write, WriteQueues, Written,
};

/// A default store, and other stores by key prefix.
pub struct PrefixRouter {
    rest: Rc<dyn Storage>,
    parts: Vec<(String, Rc<dyn Storage>)>,
}

impl PrefixRouter {
    /// `parts` are directories such as `/registry/events/` with their stores.
    pub fn new(rest: Rc<dyn Storage>, parts: Vec<(String, Rc<dyn Storage>)>) -> PrefixRouter {
        PrefixRouter { rest, parts }
    }

    fn of(&self, key: &[u8]) -> &dyn Storage {
        let part = self.parts.iter().find(|(directory, _)| key.starts_with(directory.as_bytes()));
        part.map_or(&*self.rest, |(_, store)| &**store)
    }
}

impl Backend for PrefixRouter {
    fn properties(&self) -> Properties {
        // Transactions that span stores are made key by key.
        Properties {
            pipelines_transactions: false,
            compares_directories: false,
            ..self.rest.properties()
        }
    }

    fn health(&self) -> Health<'_> {
        let separate_prefixes =
            self.parts.iter().map(|(directory, _)| directory.as_str()).collect();
        Health { separate_prefixes, ..Health::of(&*self.rest) }
    }

    fn queues(&self) -> Option<&WriteQueues> {
        self.rest.write_queues()
    }

    fn read<'a>(&'a self, key: &'a [u8], is_recent: bool) -> Pending<'a, (Option<Stored>, i64)> {
        self.of(key).read(key, is_recent)
    }

    fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)> {
        self.of(range.prefix).read_range(range)
    }

    fn check_history<'a>(&'a self, key: &'a [u8], revision: i64) -> Pending<'a, ()> {
        self.of(key).check_history(key, revision)
    }

    fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage> {
        self.of(directory).usage(directory)
    }

    fn commit(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        let store = self.of(&write.key);
        if side_writes.iter().all(|side| std::ptr::addr_eq(self.of(&side.key), store)) {
            store.transact(write, side_writes)
        } else {
            Box::pin(one_by_one(self, write, side_writes))
        }
    }

    fn commit_in_order(&self, transactions: Vec<Transaction>) -> LocalFuture<'_, Outcomes> {
        Box::pin(in_sequence(self, transactions))
    }

    fn changes<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>> {
        self.of(prefix).watch(prefix, single, start_revision)
    }

    fn request_progress(&self, key: &[u8], revision: i64) -> bool {
        self.of(key).request_progress(key, revision)
    }

    fn known_revision(&self, key: &[u8]) -> i64 {
        self.of(key).revision(key)
    }

    fn fetch_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64> {
        self.of(key).newest_revision(key)
    }

    fn compact_to(&self, revision: i64) -> Pending<'_, ()> {
        self.rest.compact(revision)
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use bytes::Bytes;
    use futures_util::FutureExt as _;

    use super::*;
    use crate::storage::memory::Memory;

    fn done<T>(future: LocalFuture<'_, T>) -> T {
        future.now_or_never().expect("in-memory storage never waits")
    }

    #[test]
    fn each_key_has_its_store() {
        let rest = Rc::new(Memory::default());
        let events = Rc::new(Memory::default());
        let parts = vec![("/registry/events/".to_owned(), events.clone() as Rc<dyn Storage>)];
        let all = PrefixRouter::new(rest.clone(), parts);
        for key in ["/registry/events/a/one", "/registry/events/a/two", "/registry/eventsources/a"]
        {
            let write = Write {
                key: Bytes::from_static(key.as_bytes()),
                expected_revision: 0,
                value: Some(Bytes::from_static(b"{}")),
                ttl_seconds: 0,
            };
            assert_matches!(done(all.write(write)), Ok(Written::Done(_)));
        }
        assert_eq!(all.revision(b"/registry/events/"), events.revision(b""));
        assert_eq!(all.revision(b"/registry/pods/"), rest.revision(b""));
        let found = |store: &dyn Storage, prefix: &[u8]| {
            done(store.range(prefix, prefix, 0, 0)).expect("a page").items.len()
        };
        assert_eq!(found(&all, b"/registry/events/"), 2);
        assert_eq!((found(&*events, b"/registry/"), found(&*rest, b"/registry/")), (2, 1));
    }
}
