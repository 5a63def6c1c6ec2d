//! Routes some resources to stores of their own, as large clusters do with Events.
//!
//! Each store has its own revisions. Clients are unaffected, since they compare versions only
//! within a resource. A read across all resources sees only the default store.

use std::rc::Rc;

use super::{ChangeStream, LocalFuture, Page, Storage, StorageError, Stored, Write, Written};
use super::{SideWrite, Usage, transaction};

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

impl Storage for PrefixRouter {
    fn inner(&self) -> Option<&dyn Storage> {
        Some(&*self.rest)
    }

    fn get<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        self.of(key).get(key)
    }

    fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        self.of(prefix).range(prefix, start, limit, revision)
    }

    fn get_recent<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        self.of(key).get_recent(key)
    }

    fn range_recent<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        self.of(prefix).range_recent(prefix, start, limit, revision)
    }

    fn range_part<'a>(
        &'a self,
        keys @ [prefix, _]: [&'a [u8]; 2],
        limit: usize,
        revision: i64,
        is_recent: bool,
    ) -> LocalFuture<'a, Result<(Page, usize), StorageError>> {
        self.of(prefix).range_part(keys, limit, revision, is_recent)
    }

    fn write(&self, write: Write) -> LocalFuture<'_, Result<Written, StorageError>> {
        self.of(&write.key).write(write)
    }

    fn transact(
        &self,
        write: Write,
        side_writes: Vec<SideWrite>,
    ) -> LocalFuture<'_, Result<Written, StorageError>> {
        let store = self.of(&write.key);
        match side_writes.iter().all(|side| std::ptr::addr_eq(self.of(&side.key), store)) {
            true => store.transact(write, side_writes),
            false => Box::pin(transaction::one_by_one(self, write, side_writes)),
        }
    }

    fn watch<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> LocalFuture<'a, Result<Box<dyn ChangeStream>, StorageError>> {
        self.of(prefix).watch(prefix, single, start_revision)
    }

    fn revision(&self, key: &[u8]) -> i64 {
        self.of(key).revision(key)
    }

    fn newest_revision<'a>(&'a self, key: &'a [u8]) -> LocalFuture<'a, Result<i64, StorageError>> {
        self.of(key).newest_revision(key)
    }

    fn request_progress(&self, key: &[u8], revision: i64) -> bool {
        self.of(key).request_progress(key, revision)
    }

    fn check_history<'a>(
        &'a self,
        key: &'a [u8],
        revision: i64,
    ) -> LocalFuture<'a, Result<(), StorageError>> {
        self.of(key).check_history(key, revision)
    }

    fn usage<'a>(&'a self, directory: &'a [u8]) -> LocalFuture<'a, Result<Usage, StorageError>> {
        self.of(directory).usage(directory)
    }

    fn compact(&self, revision: i64) -> LocalFuture<'_, Result<(), StorageError>> {
        self.rest.compact(revision)
    }

    fn separate_prefixes(&self) -> Vec<&str> {
        self.parts.iter().map(|(directory, _)| directory.as_str()).collect()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use futures_util::FutureExt as _;

    use super::*;
    use crate::storage::memory::Memory;

    fn done<T>(future: LocalFuture<'_, T>) -> T {
        future.now_or_never().expect("in-memory storage never waits")
    }

    #[test]
    fn each_key_has_its_store() {
        let (rest, events) = (Rc::new(Memory::default()), Rc::new(Memory::default()));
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
            assert!(matches!(done(all.write(write)), Ok(Written::Done(_))));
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
