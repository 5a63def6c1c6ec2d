//! A storage or a change stream whose keys or values differ from those of the one beneath it.

use std::borrow::Cow;
use std::rc::Rc;

use bytes::Bytes;
use mainstay_request::Section;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::yield_now;

use super::backend::{Backend, Health, Pending, Range};
use super::{
    Change, ChangeStream, Changes, LocalFuture, Outcomes, Page, Properties, SideWrite, Storage,
    StorageError, Stored, Transaction, Usage, Write, WriteQueues, Written,
};
use crate::limits::{INLINE_BODY_BYTES, LIST_COPIED_BYTES, LIST_DECODED_AT_ONCE};

/// How keys and values change on their way to the inner storage and back. By default they do not.
pub trait Transform: Clone + 'static {
    fn inner_key<'a>(&self, key: &'a [u8]) -> Cow<'a, [u8]> {
        key.into()
    }

    fn outer_key(&self, key: Bytes) -> Bytes {
        key
    }

    /// If not, a write passes as it is, and so does the record that a conflict returns.
    fn changes_writes(&self) -> bool {
        true
    }

    fn seal(&self, _key: &[u8], value: Bytes) -> Result<Bytes, StorageError> {
        Ok(value)
    }

    /// The work that yields the outer value and whether it is [stale](Stored::stale). `None` if the
    /// value stays as it is.
    fn open<'a>(&'a self, _key: &'a [u8], _value: &'a Bytes) -> Option<Pending<'a, (Bytes, bool)>> {
        None
    }

    /// The transform for a range or a watch of this prefix.
    fn within(&self, _prefix: &[u8]) -> Self {
        self.clone()
    }

    /// Fails if the reader of a watch has to list again.
    fn check_watch(&self) -> Result<(), StorageError> {
        Ok(())
    }
}

/// A storage or a change stream behind a transform of its keys or values.
pub struct Transformed<S, T> {
    pub(super) inner: S,
    pub(super) transform: T,
    /// The batch that a stream is working on, so that a cancelled call loses nothing.
    opening: Option<Pending<'static, Changes>>,
}

impl<S, T> Transformed<S, T> {
    pub(super) fn around(inner: S, transform: T) -> Self {
        Transformed { inner, transform, opening: None }
    }
}

pub(super) async fn open_record(
    transform: &impl Transform,
    stored: Stored,
) -> Result<Stored, StorageError> {
    let stored = Stored { key: transform.outer_key(stored.key), ..stored };
    let opened = match transform.open(&stored.key, &stored.value) {
        Some(opening) => Some(opening.await?),
        None => None,
    };
    Ok(match opened {
        Some((value, stale)) => Stored { value, stale, ..stored },
        None => stored,
    })
}

/// Ends the page when `most_bytes` were copied. Returns it with the bytes that were.
async fn open_page(
    transform: impl Transform,
    mut page: Page,
    most_bytes: usize,
) -> Result<(Page, usize), StorageError> {
    let mut count = 0;
    let mut copied_bytes = 0;
    let mut length = 0;
    for item in &mut page.items {
        if copied_bytes >= most_bytes {
            break;
        }
        length += 1;
        item.map_key(|key| transform.outer_key(key));
        let stored = item.load();
        let opened = match transform.open(&stored.key, &stored.value) {
            Some(opening) => Some(opening.await?),
            None => None,
        };
        if let Some((value, stale)) = opened {
            copied_bytes += value.len();
            *item = Stored { value, stale, ..stored.into_owned() }.into();
        } else if item.is_cold() {
            drop(stored);
        } else {
            continue;
        }
        count += 1;
        if count % LIST_DECODED_AT_ONCE == 0 || item.value_length() > INLINE_BODY_BYTES {
            pace().await;
        }
    }
    page.remaining += page.items.drain(length..).len();
    Ok((page, copied_bytes))
}

async fn open_changes(
    transform: impl Transform,
    mut batch: Changes,
) -> Result<Changes, StorageError> {
    for Change { key, value, previous, .. } in &mut batch.changes {
        // In the order of their revisions, by which the cache tells the newest version.
        for value in [previous, value].into_iter().flatten() {
            let (opened, _) = match transform.open(key, value) {
                Some(opening) => opening.await?,
                None => continue,
            };
            // A batch is bounded by its stored bytes, which decompression multiplies.
            let has_grown = opened.len() > value.len() + INLINE_BODY_BYTES;
            *value = opened;
            if has_grown {
                yield_now().await;
            }
        }
    }
    Ok(batch)
}

impl<T: Transform> Transformed<Rc<dyn Storage>, T> {
    async fn seal_and_commit(&self, mut transaction: Transaction) -> Result<Written, StorageError> {
        self.seal_all(&mut transaction)?;
        self.opened(self.inner.transact(transaction.write, transaction.side_writes).await).await
    }

    fn seal_all(
        &self,
        Transaction { write, side_writes }: &mut Transaction,
    ) -> Result<(), StorageError> {
        self.seal(&mut write.key, [&mut write.value])?;
        for SideWrite { key, value, previous, .. } in side_writes {
            self.seal(key, [value, previous])?;
        }
        Ok(())
    }

    async fn opened(
        &self,
        outcome: Result<Written, StorageError>,
    ) -> Result<Written, StorageError> {
        match outcome? {
            Written::Lost(Some(stored)) => {
                Ok(Written::Lost(Some(open_record(&self.transform, stored).await?)))
            }
            written => Ok(written),
        }
    }

    fn seal<const N: usize>(
        &self,
        key: &mut Bytes,
        values: [&mut Option<Bytes>; N],
    ) -> Result<(), StorageError> {
        for value in values.into_iter().flatten() {
            *value = self.transform.seal(key, std::mem::take(value))?;
        }
        if let Cow::Owned(inner) = self.transform.inner_key(key) {
            *key = inner.into();
        }
        Ok(())
    }
}

impl<T: Transform> Backend for Transformed<Rc<dyn Storage>, T> {
    fn properties(&self) -> Properties {
        self.inner.properties()
    }

    fn health(&self) -> Health<'_> {
        Health::of(&*self.inner)
    }

    fn queues(&self) -> Option<&WriteQueues> {
        self.inner.write_queues()
    }

    fn read<'a>(&'a self, key: &'a [u8], is_recent: bool) -> Pending<'a, (Option<Stored>, i64)> {
        Box::pin(async move {
            let key = self.transform.inner_key(key);
            match self.inner.read(&key, is_recent).await? {
                (Some(stored), revision) => {
                    Ok((Some(open_record(&self.transform, stored).await?), revision))
                }
                missing => Ok(missing),
            }
        })
    }

    fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)> {
        Box::pin(async move {
            let transform = self.transform.within(range.prefix);
            let [prefix, start] =
                [range.prefix, range.start.max(range.prefix)].map(|key| transform.inner_key(key));
            let (page, received_bytes) =
                self.inner.read_range(Range { prefix: &prefix, start: &start, ..range }).await?;
            let most_bytes = if range.may_end_early { LIST_COPIED_BYTES } else { usize::MAX };
            let (page, copied_bytes) = open_page(transform, page, most_bytes).await?;
            Ok((page, copied_bytes.max(received_bytes)))
        })
    }

    fn check_history<'a>(&'a self, key: &'a [u8], revision: i64) -> Pending<'a, ()> {
        Box::pin(
            async move { self.inner.check_history(&self.transform.inner_key(key), revision).await },
        )
    }

    fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage> {
        Box::pin(async move { self.inner.usage(&self.transform.inner_key(directory)).await })
    }

    fn commit(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        Section::commit();
        if self.transform.changes_writes() {
            Box::pin(self.seal_and_commit(Transaction { write, side_writes }))
        } else {
            self.inner.transact(write, side_writes)
        }
    }

    fn commit_in_order(&self, mut transactions: Vec<Transaction>) -> LocalFuture<'_, Outcomes> {
        Section::commit();
        if !self.transform.changes_writes() {
            return self.inner.commit_in_order(transactions);
        }
        Box::pin(async move {
            let count = transactions.len();
            let mut outcomes = Vec::new();
            let failure = (transactions.iter_mut().enumerate())
                .find_map(|(position, one)| Some((position, self.seal_all(one).err()?)));
            transactions.truncate(failure.as_ref().map_or(count, |(position, _)| *position));
            for outcome in self.inner.commit_in_order(transactions).await {
                outcomes.push(self.opened(outcome).await);
            }
            // Those after one that cannot be encrypted may depend on it, so their writers try again.
            outcomes.extend(failure.map(|(_, error)| Err(error)));
            outcomes.resize(count, Ok(Written::Lost(None)));
            outcomes
        })
    }

    fn changes<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>> {
        Box::pin(async move {
            let transform = self.transform.within(prefix);
            let inner =
                self.inner.watch(&transform.inner_key(prefix), single, start_revision).await?;
            Ok(Box::new(Transformed::around(inner, transform)) as Box<dyn ChangeStream>)
        })
    }

    fn request_progress(&self, key: &[u8], revision: i64) -> bool {
        self.inner.request_progress(&self.transform.inner_key(key), revision)
    }

    fn known_revision(&self, key: &[u8]) -> i64 {
        self.inner.revision(&self.transform.inner_key(key))
    }

    fn fetch_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64> {
        Box::pin(async move { self.inner.newest_revision(&self.transform.inner_key(key)).await })
    }

    fn compact_to(&self, revision: i64) -> Pending<'_, ()> {
        self.inner.compact(revision)
    }
}

impl<T: Transform> ChangeStream for Transformed<Box<dyn ChangeStream>, T> {
    fn next(&mut self) -> Pending<'_, Changes> {
        Box::pin(async move {
            let opening = match &mut self.opening {
                Some(opening) => opening,
                none => {
                    self.transform.check_watch()?;
                    let mut batch = self.inner.next().await?;
                    let mut is_plain = true;
                    for Change { key, value, previous, .. } in &mut batch.changes {
                        *key = self.transform.outer_key(std::mem::take(key));
                        let mut values = value.iter().chain(&*previous);
                        is_plain = is_plain
                            && values.all(|value| self.transform.open(key, value).is_none());
                    }
                    if is_plain {
                        return Ok(batch);
                    }
                    none.insert(Box::pin(open_changes(self.transform.clone(), batch)))
                }
            };
            let opened = opening.await;
            // A failed stream stays failed, since it has lost the batch.
            self.opening =
                opened.as_ref().err().cloned().map(|error| {
                    Box::pin(std::future::ready(Err(error))) as Pending<'static, Changes>
                });
            opened
        })
    }

    fn synced_revision(&self) -> Option<i64> {
        self.inner.synced_revision().filter(|_| self.opening.is_none())
    }

    fn pass_over(&mut self, prefixes: &'static [&'static str]) {
        if prefixes
            .iter()
            .all(|one| matches!(self.transform.inner_key(one.as_bytes()), Cow::Borrowed(_)))
        {
            self.inner.pass_over(prefixes);
        }
    }

    fn report_progress(&mut self) {
        self.inner.report_progress();
    }
}
