//! The contract of a storage. Every store and wrapper implements [`Backend`], which has no defaults, and so
//! becomes a [`Storage`]. `contract_tests` runs one table of tests against all of them.

use std::any::Any;
use std::future::ready;

use futures_util::TryFutureExt as _;

use super::{
    ChangeStream, LocalFuture, Outcomes, Page, PageItem, Properties, SideWrite, Storage,
    StorageError, Stored, Transaction, Usage, Write, WriteQueues, Written, transaction,
};

pub type Pending<'a, T> = LocalFuture<'a, Result<T, StorageError>>;

/// The arguments of [`Storage::range`], and how to read.
#[derive(Debug, Clone, Copy)]
pub struct Range<'a> {
    pub prefix: &'a [u8],
    pub start: &'a [u8],
    pub limit: usize,
    pub revision: i64,
    /// The read needs no quorum, like [`Storage::get_recent`].
    pub is_recent: bool,
    /// The reader goes on while records remain. So the page may end after any record, to bound the values that
    /// are copied to receive or decrypt them.
    pub may_end_early: bool,
    /// Only the key that equals `prefix` is wanted, so the others may be left out.
    pub is_single: bool,
}

impl<'a> Range<'a> {
    fn whole([prefix, start]: [&'a [u8]; 2], limit: usize, revision: i64, is_recent: bool) -> Self {
        Range { prefix, start, limit, revision, is_recent, may_end_early: false, is_single: false }
    }
}

/// What the health checks need to know.
#[derive(Debug, Default)]
pub struct Health<'a> {
    pub(super) disk_is_stalled: bool,
    pub(super) separate_prefixes: Vec<&'a str>,
}

impl Health<'_> {
    pub(super) fn of(storage: &dyn Storage) -> Health<'_> {
        Health {
            disk_is_stalled: storage.disk_is_stalled(),
            separate_prefixes: storage.separate_prefixes(),
        }
    }
}

/// A versioned key-value store, or a wrapper of one. No other crate can name this trait.
pub trait Backend: Any {
    fn properties(&self) -> Properties;

    fn health(&self) -> Health<'_>;

    /// See [`Storage::write_queues`].
    fn queues(&self) -> Option<&WriteQueues>;

    /// A key's record, and the revision of the read. Even a recent read shows this process's own writes.
    fn read<'a>(&'a self, key: &'a [u8], is_recent: bool) -> Pending<'a, (Option<Stored>, i64)>;

    /// A page, and the bytes of values that were copied for it. A cache may serve a compacted revision.
    fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)>;

    /// Fails if `revision` is compacted, unless a range would report that itself.
    fn check_history<'a>(&'a self, key: &'a [u8], revision: i64) -> Pending<'a, ()>;

    /// The recent number of a resource's objects, and their estimated size.
    fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage>;

    /// See [`Storage::transact`]. The keys of one store change at one revision.
    fn commit(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written>;

    /// Commits transactions in order, each with its own revision and outcome. One may
    /// [expect](super::PENDING) what an earlier one writes.
    fn commit_in_order(&self, transactions: Vec<Transaction>) -> LocalFuture<'_, Outcomes>;

    /// See [`Storage::watch`]. A compacted revision fails this call or the stream.
    fn changes<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>>;

    /// Makes the watches of a key's resource reach a committed revision soon, even if the resource does not
    /// change. Returns false if it cannot.
    fn request_progress(&self, key: &[u8], revision: i64) -> bool;

    /// At least every revision that a read or a write of this storage has returned for the store of `key`.
    fn known_revision(&self, key: &[u8]) -> i64;

    /// The known revision, after asking a store that does not report its changes by itself.
    fn fetch_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64>;

    /// See [`Storage::compact`].
    fn compact_to(&self, revision: i64) -> Pending<'_, ()>;
}

impl<T: Backend> Storage for T {
    fn backend(&self) -> Option<&dyn Backend> {
        Some(self)
    }

    fn get<'a>(&'a self, key: &'a [u8]) -> Pending<'a, (Option<Stored>, i64)> {
        self.read(key, false)
    }

    fn get_recent<'a>(&'a self, key: &'a [u8]) -> Pending<'a, (Option<Stored>, i64)> {
        self.read(key, true)
    }

    fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> Pending<'a, Page> {
        let range = Range::whole([prefix, start], limit, revision, false);
        Box::pin(self.read_range(range).map_ok(|(page, _)| page))
    }

    fn range_recent<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> Pending<'a, Page> {
        let range = Range::whole([prefix, start], limit, revision, true);
        Box::pin(self.read_range(range).map_ok(|(page, _)| page))
    }

    fn write(&self, write: Write) -> Pending<'_, Written> {
        self.commit(write, Vec::new())
    }

    fn transact(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        self.commit(write, side_writes)
    }

    fn write_queues(&self) -> Option<&WriteQueues> {
        self.queues()
    }

    fn watch<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>> {
        self.changes(prefix, single, start_revision)
    }

    fn revision(&self, key: &[u8]) -> i64 {
        self.known_revision(key)
    }

    fn newest_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64> {
        self.fetch_revision(key)
    }

    fn compact(&self, revision: i64) -> Pending<'_, ()> {
        self.compact_to(revision)
    }

    fn separate_prefixes(&self) -> Vec<&str> {
        self.health().separate_prefixes
    }

    fn is_embedded(&self) -> bool {
        self.properties().has_local_reads
    }

    fn disk_is_stalled(&self) -> bool {
        self.health().disk_is_stalled
    }
}

/// The rest of [`Backend`]. For another crate's storage, it is derived from the public methods.
impl dyn Storage + '_ {
    pub fn properties(&self) -> Properties {
        match self.backend() {
            Some(backend) => backend.properties(),
            None if self.is_embedded() => Properties::EMBEDDED,
            None => Properties::EXTERNAL,
        }
    }

    pub(super) fn read<'a>(
        &'a self,
        key: &'a [u8],
        is_recent: bool,
    ) -> Pending<'a, (Option<Stored>, i64)> {
        if is_recent { self.get_recent(key) } else { self.get(key) }
    }

    pub(super) fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)> {
        let Range { prefix, start, limit, revision, .. } = range;
        let reading = match self.backend() {
            Some(backend) => return backend.read_range(range),
            None if range.is_recent => self.range_recent(prefix, start, limit, revision),
            None => self.range(prefix, start, limit, revision),
        };
        Box::pin(reading.map_ok(|page| (page, 0)))
    }

    /// Reads a range that [may end early](Range::may_end_early).
    pub fn range_part<'a>(
        &'a self,
        keys: [&'a [u8]; 2],
        limit: usize,
        revision: i64,
        is_recent: bool,
    ) -> Pending<'a, (Page, usize)> {
        self.read_range(Range {
            may_end_early: true,
            ..Range::whole(keys, limit, revision, is_recent)
        })
    }

    /// The record that a key had at a revision which this member has reached, and the bytes that were copied for it.
    pub async fn item_at(
        &self,
        key: &[u8],
        revision: i64,
    ) -> Result<Option<(PageItem, usize)>, StorageError> {
        let range = Range { is_single: true, ..Range::whole([key, key], 1, revision, true) };
        let (mut page, copied_bytes) = self.read_range(range).await?;
        Ok(page.items.pop().filter(|item| item.key() == key).map(|item| (item, copied_bytes)))
    }

    pub fn check_history<'a>(&'a self, key: &'a [u8], revision: i64) -> Pending<'a, ()> {
        self.backend().map_or_else(|| at_once(()), |backend| backend.check_history(key, revision))
    }

    pub fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage> {
        self.backend()
            .map_or_else(|| sample_usage(self, directory), |backend| backend.usage(directory))
    }

    pub fn commit_in_order(&self, transactions: Vec<Transaction>) -> LocalFuture<'_, Outcomes> {
        match self.backend() {
            Some(backend) => backend.commit_in_order(transactions),
            None => Box::pin(transaction::in_sequence(self, transactions)),
        }
    }

    pub fn request_progress(&self, key: &[u8], revision: i64) -> bool {
        self.backend()
            .map_or_else(|| self.is_embedded(), |backend| backend.request_progress(key, revision))
    }
}

pub fn at_once<'a, T: 'a>(value: T) -> Pending<'a, T> {
    Box::pin(ready(Ok(value)))
}

/// [`Backend::usage`] by the size of the first object.
pub(super) fn sample_usage<'a>(
    storage: &'a dyn Storage,
    directory: &'a [u8],
) -> Pending<'a, Usage> {
    Box::pin(storage.range_recent(directory, directory, 1, 0).map_ok(|page| {
        let objects = page.items.len() + page.remaining;
        let each = page.items.first().map_or(0, PageItem::value_length);
        Usage { objects, bytes: objects * each }
    }))
}
