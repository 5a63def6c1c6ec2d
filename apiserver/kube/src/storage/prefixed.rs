//! `--etcd-prefix`: stores the keys below [`ROOT`] below another directory.

use std::rc::Rc;

use bytes::Bytes;

use super::keys::ROOT;
use super::{
    ChangeStream, Changes, LocalFuture, Page, Storage, StorageError, Stored, Write, Written,
};
use super::{SideWrite, WriteQueues};

/// The directory that an `--etcd-prefix` names, with a slash at both ends.
pub fn root(prefix: &str) -> String {
    let parts = prefix.split('/').filter(|part| !part.is_empty());
    parts.fold("/".to_owned(), |root, part| root + part + "/")
}

/// Replaces the directory `from` by `to`. Other keys, such as `compact_rev_key`, stay as they are.
pub(super) fn relocate(key: &[u8], from: &str, to: &str) -> Bytes {
    match key.strip_prefix(from.as_bytes()) {
        Some(rest) => [to.as_bytes(), rest].concat().into(),
        None => Bytes::copy_from_slice(key),
    }
}

/// A storage or a change stream whose keys are below another root.
pub struct Prefixed<T> {
    inner: T,
    root: Rc<str>,
}

impl Prefixed<Rc<dyn Storage>> {
    pub fn new(inner: Rc<dyn Storage>, root: &str) -> Self {
        Prefixed { inner, root: root.into() }
    }

    fn stored_key(&self, key: &[u8]) -> Bytes {
        relocate(key, ROOT, &self.root)
    }

    fn restore(&self, stored: Stored) -> Stored {
        Stored { key: relocate(&stored.key, &self.root, ROOT), ..stored }
    }

    fn restore_page(&self, page: Page) -> Page {
        Page { items: page.items.into_iter().map(|stored| self.restore(stored)).collect(), ..page }
    }

    fn restore_result(&self, written: Written) -> Written {
        match written {
            Written::Lost(stored) => Written::Lost(stored.map(|stored| self.restore(stored))),
            done => done,
        }
    }
}

impl Storage for Prefixed<Rc<dyn Storage>> {
    fn get<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        Box::pin(async move {
            let (stored, revision) = self.inner.get(&self.stored_key(key)).await?;
            Ok((stored.map(|stored| self.restore(stored)), revision))
        })
    }

    fn get_recent<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        Box::pin(async move {
            let (stored, revision) = self.inner.get_recent(&self.stored_key(key)).await?;
            Ok((stored.map(|stored| self.restore(stored)), revision))
        })
    }

    fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        Box::pin(async move {
            let start = self.stored_key(start.max(prefix));
            let page = self.inner.range(&self.stored_key(prefix), &start, limit, revision).await?;
            Ok(self.restore_page(page))
        })
    }

    fn range_recent<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        Box::pin(async move {
            let start = self.stored_key(start.max(prefix));
            let page =
                self.inner.range_recent(&self.stored_key(prefix), &start, limit, revision).await?;
            Ok(self.restore_page(page))
        })
    }

    fn write(&self, write: Write) -> LocalFuture<'_, Result<Written, StorageError>> {
        let write = Write { key: self.stored_key(&write.key), ..write };
        Box::pin(async move { Ok(self.restore_result(self.inner.write(write).await?)) })
    }

    fn transact(
        &self,
        write: Write,
        mut side_writes: Vec<SideWrite>,
    ) -> LocalFuture<'_, Result<Written, StorageError>> {
        let write = Write { key: self.stored_key(&write.key), ..write };
        side_writes.iter_mut().for_each(|side| side.key = self.stored_key(&side.key));
        Box::pin(
            async move { Ok(self.restore_result(self.inner.transact(write, side_writes).await?)) },
        )
    }

    fn write_queues(&self) -> Option<&WriteQueues> {
        self.inner.write_queues()
    }

    fn watch<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> LocalFuture<'a, Result<Box<dyn ChangeStream>, StorageError>> {
        Box::pin(async move {
            let inner = self.inner.watch(&self.stored_key(prefix), single, start_revision).await?;
            Ok(Box::new(Prefixed { inner, root: self.root.clone() }) as Box<dyn ChangeStream>)
        })
    }

    fn revision(&self, key: &[u8]) -> i64 {
        self.inner.revision(&self.stored_key(key))
    }

    fn newest_revision<'a>(&'a self, key: &'a [u8]) -> LocalFuture<'a, Result<i64, StorageError>> {
        Box::pin(async move { self.inner.newest_revision(&self.stored_key(key)).await })
    }

    fn compact(&self, revision: i64) -> LocalFuture<'_, Result<(), StorageError>> {
        self.inner.compact(revision)
    }

    fn disk_is_stalled(&self) -> bool {
        self.inner.disk_is_stalled()
    }
}

impl ChangeStream for Prefixed<Box<dyn ChangeStream>> {
    fn next(&mut self) -> LocalFuture<'_, Result<Changes, StorageError>> {
        Box::pin(async move {
            let mut batch = self.inner.next().await?;
            for change in &mut batch.changes {
                change.key = relocate(&change.key, &self.root, ROOT);
            }
            Ok(batch)
        })
    }

    fn synced_revision(&self) -> Option<i64> {
        self.inner.synced_revision()
    }
}
