//! Object storage: one contract (`backend`), the key layout and the value encoding.
//! It is implemented by the embedded store (`embedded`), an external etcd (`remote`) and a router
//! over several of those (`prefix_router`). Above them, `codec` turns stored values into served ones, and
//! `cache` holds what is not in this process's memory otherwise.

pub mod backend;
pub mod bridge;
pub mod cache;
mod catch_up;
mod codec;
pub mod contention;
pub mod continue_token;
#[cfg(test)]
mod contract_tests;
pub mod embedded;
pub mod encryption;
mod error;
pub mod informer;
pub mod informers;
pub mod keys;
mod leases;
pub mod memory;
mod page;
pub mod prefix_router;
pub mod prefixed;
mod properties;
pub mod remote;
mod request_scope;
mod transaction;
mod transform;

use std::future::Future;
use std::pin::Pin;

use bytes::Bytes;

use self::backend::Backend;
use crate::limits::{LIST_CHUNK_RECORDS, LIST_COPIED_BYTES};

pub use self::catch_up::catch_up;
pub use self::codec::{Codec, Normalize};
pub use self::contention::WriteQueues;
pub use self::contention::{Attempts, SharedKey};
pub use self::error::storage_error;
pub use self::error::{TOO_LARGE, Unreadable, corruption};
pub use self::page::{Page, PageItem};
pub use self::properties::Properties;
pub use self::request_scope::{forget_read_index, time_left};
pub use self::transaction::Transaction;
pub use self::transaction::{Outcomes, SideWrite};
pub use self::transaction::{PENDING, is_pending};

/// A boxed future that stays on one core.
pub type LocalFuture<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// One stored version of one key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stored {
    pub key: Bytes,
    pub value: Bytes,
    /// The resourceVersion.
    pub revision: i64,
    /// The value is compressed, or uses an outdated encryption key or provider, so the next update writes
    /// it even if unchanged.
    pub stale: bool,
    /// The key has not been updated since its creation.
    pub first: bool,
}

/// The size of a resource.
#[derive(Debug, Clone, Copy)]
pub struct Usage {
    pub objects: usize,
    pub bytes: usize,
}

/// A compare-and-swap on one key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Write {
    pub key: Bytes,
    /// 0: the key must not exist. Otherwise the revision that it must still have.
    pub expected_revision: i64,
    /// `None` deletes.
    pub value: Option<Bytes>,
    /// The TTL in seconds, or 0 for none. The key expires shortly after it.
    pub ttl_seconds: i64,
}

/// The result of a [`Write`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Written {
    /// The revision of the write.
    Done(i64),
    /// The comparison failed. Holds the current value.
    Lost(Option<Stored>),
}

/// One change, as a watcher sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    pub key: Bytes,
    pub revision: i64,
    /// `None` for a deletion.
    pub value: Option<Bytes>,
    /// The value before; `None` when the key was new.
    pub previous: Option<Bytes>,
}

/// Changes in order of their revisions.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Changes {
    /// All changes up to this revision have been delivered.
    pub revision: i64,
    pub changes: Vec<Change>,
}

/// A storage failure.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StorageError {
    /// The revision is older than the history that is kept.
    #[error("The resourceVersion for the provided list is too old.")]
    Compacted { oldest: i64 },
    #[error("Too large resource version: {requested}, current: {current}")]
    Future { requested: i64, current: i64 },
    #[error("too many requests, please try again later")]
    Busy,
    /// The store is at its quota.
    #[error("{}", error::NO_SPACE)]
    NoSpace,
    /// An external etcd takes no request of this size.
    #[error("{0}")]
    TooLarge(String),
    /// A stored value cannot be read, and may be deleted without that.
    #[error("Internal error occurred: {0}")]
    Corrupt(String),
    /// A value cannot be encrypted or decrypted.
    #[error("Internal error occurred: {0}")]
    Untransformable(String),
    #[error("{0}")]
    Unavailable(String),
}

/// A cursor over changes.
pub trait ChangeStream {
    /// Waits for the next changes. Safe to cancel.
    fn next(&mut self) -> LocalFuture<'_, Result<Changes, StorageError>>;

    /// The revision up to which everything was delivered, if nothing is pending.
    fn synced_revision(&self) -> Option<i64>;

    /// Allows the stream to omit keys with these prefixes.
    fn pass_over(&mut self, _prefixes: &'static [&'static str]) {}

    /// Asks for an empty batch when the stream has advanced without a change and a reader
    /// waits for that.
    fn report_progress(&mut self) {}
}

/// A versioned key-value store for objects.
pub trait Storage {
    /// The whole contract, for a storage of this crate.
    fn backend(&self) -> Option<&dyn Backend> {
        None
    }

    fn get<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>>;

    /// Like [`get`](Storage::get), but needs no quorum. It shows this process's own writes, and may
    /// lack the latest ones of others.
    fn get_recent<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        self.get(key)
    }

    /// At most `limit` (0 for all) objects with keys from `start` on that begin with `prefix`, at
    /// `revision` (0 for the newest).
    fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>>;

    /// Like [`range`](Storage::range), and as recent as [`get_recent`](Storage::get_recent).
    fn range_recent<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        self.range(prefix, start, limit, revision)
    }

    fn write(&self, write: Write) -> LocalFuture<'_, Result<Written, StorageError>>;

    /// Makes a write and its side writes, all or none. [`Written::Lost`] holds the current
    /// value of the main key, whichever comparison failed. The default implementation is not atomic.
    fn transact(
        &self,
        write: Write,
        side_writes: Vec<SideWrite>,
    ) -> LocalFuture<'_, Result<Written, StorageError>> {
        Box::pin(transaction::one_by_one(self, write, side_writes))
    }

    /// Where the writers of a contended key queue. Without queues they retry at once.
    fn write_queues(&self) -> Option<&WriteQueues> {
        None
    }

    /// Changes of keys that begin with `prefix` (or of that one key, when `single`), from
    /// `start_revision` on.
    fn watch<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> LocalFuture<'a, Result<Box<dyn ChangeStream>, StorageError>>;

    /// The latest locally known revision of the store that holds `key`.
    fn revision(&self, key: &[u8]) -> i64;

    /// Like [`revision`](Storage::revision), after asking an external store.
    fn newest_revision<'a>(&'a self, key: &'a [u8]) -> LocalFuture<'a, Result<i64, StorageError>> {
        Box::pin(std::future::ready(Ok(self.revision(key))))
    }

    /// Compacts history up to `revision`. A router compacts only its default store.
    fn compact(&self, revision: i64) -> LocalFuture<'_, Result<(), StorageError>>;

    /// The key prefixes that are in other stores than the default one.
    fn separate_prefixes(&self) -> Vec<&str> {
        Vec::new()
    }

    /// Whether the store is in this process, with all current objects in its memory.
    fn is_embedded(&self) -> bool {
        false
    }

    /// Whether the store is in this process and its disk does not complete writes.
    fn disk_is_stalled(&self) -> bool {
        false
    }
}

/// How many records to ask for after a part of `records` with `copied_bytes`, so
/// that few are read and dropped.
pub fn records_after(records: usize, copied_bytes: usize) -> usize {
    (LIST_COPIED_BYTES * records)
        .checked_div(copied_bytes)
        .map_or(usize::MAX, |fitting| fitting + 1)
}

/// Passes every record below a prefix to `each`, reading them page by page at one revision, which it returns.
pub async fn list_each<E>(
    storage: &dyn Storage,
    prefix: &str,
    to_error: impl Fn(StorageError) -> E,
    mut each: impl FnMut(Stored) -> Result<(), E>,
) -> Result<i64, E> {
    let mut start = prefix.as_bytes().to_vec();
    let mut revision = 0;
    let mut limit = LIST_CHUNK_RECORDS;
    loop {
        let reading = storage.range_part([prefix.as_bytes(), &start], limit, revision, false);
        let (page, copied_bytes) = reading.await.map_err(&to_error)?;
        limit = records_after(page.items.len(), copied_bytes).min(LIST_CHUNK_RECORDS);
        if revision == 0 {
            revision = page.revision;
        }
        let next = page.next_key();
        page.items.into_iter().map(PageItem::into_stored).try_for_each(&mut each)?;
        let Some(next) = next else { return Ok(revision) };
        start = next;
    }
}
