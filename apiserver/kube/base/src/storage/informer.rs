//! The informer: lists a key prefix, watches it from the list's revision, and relists after an error.

use std::fmt::Display;
use std::rc::Rc;

use mainstay_runtime::pacer::pace;
use mainstay_runtime::timer;

use super::{Change, ChangeStream, LocalFuture, Page, PageItem, Storage, StorageError};
use crate::backoff::Backoff;
use crate::limits::{LIST_CHUNK_RECORDS, RELIST_BACKOFF, REMOTE_PAGE_BYTES, REMOTE_PAGE_RECORDS};

/// What an [`Informer`] delivers: `Listing`, any number of `Listed`, `Synced`, and then `Changed` until
/// an error starts the sequence again.
#[derive(Debug, PartialEq, Eq)]
pub enum Event {
    /// A list starts. An object that it does not contain no longer exists.
    Listing,
    Listed(Vec<PageItem>),
    /// The list is complete.
    Synced,
    Changed(Vec<Change>),
}

/// Delivers the objects below a key prefix and their changes.
pub struct Informer {
    storage: Rc<dyn Storage>,
    prefix: Rc<str>,
    skipped: &'static [&'static str],
    reports_progress: bool,
    yields: bool,
    /// Everything up to this revision was delivered. 0 until the first page is read.
    revision: i64,
    state: State,
    backoff: Backoff,
}

/// Pending operations are held here, so that a cancelled [`Informer::next`] loses no progress.
enum State {
    Starting(LocalFuture<'static, ()>),
    Listing(LocalFuture<'static, Result<(Page, usize), StorageError>>),
    Connecting(LocalFuture<'static, Result<Box<dyn ChangeStream>, StorageError>>),
    Watching(Box<dyn ChangeStream>),
}

impl Informer {
    pub fn new(storage: &Rc<dyn Storage>, prefix: &str) -> Informer {
        let state = State::Starting(Box::pin(async {}));
        Informer {
            storage: storage.clone(),
            prefix: prefix.into(),
            skipped: &[],
            reports_progress: false,
            yields: false,
            revision: 0,
            state,
            backoff: Backoff::new(RELIST_BACKOFF),
        }
    }

    /// Leaves out the keys with these prefixes, which must end in a slash.
    pub fn skipping(self, skipped: &'static [&'static str]) -> Informer {
        Informer { skipped, ..self }
    }

    /// Gives other tasks priority over the pages of a list, which the embedded store reads without waiting.
    pub fn yielding(self) -> Informer {
        Informer { yields: true, ..self }
    }

    /// Also delivers an empty `Changed` when an external etcd reports progress.
    pub(super) fn reporting_progress(self) -> Informer {
        Informer { reports_progress: true, ..self }
    }

    /// The revision up to which everything was delivered, or `None` while listing.
    pub fn synced_revision(&self) -> Option<i64> {
        let State::Watching(changes) = &self.state else { return None };
        Some(self.revision.max(changes.synced_revision().unwrap_or(0)))
    }

    /// The revision of the last list or change that was delivered, or `None` while listing.
    pub fn delivered_revision(&self) -> Option<i64> {
        matches!(self.state, State::Watching(_)).then_some(self.revision)
    }

    /// Logs an error and relists after a pause. Callers use it when they cannot process an event.
    pub(crate) fn relist(&mut self, error: &dyn Display) {
        tracing::warn!("relisting {} after an error: {error}", self.prefix);
        self.state = State::Starting(Box::pin(timer::sleep(self.backoff.next_pause())));
    }

    /// Waits for the next event. Safe to cancel.
    pub async fn next(&mut self) -> Event {
        loop {
            match self.try_next().await {
                Ok(event) => return event,
                Err(error) => self.relist(&error),
            }
        }
    }

    /// Waits until the list is complete or an object changes, for callers that read the objects themselves.
    pub async fn changed(&mut self) {
        while !matches!(self.next().await, Event::Synced | Event::Changed(_)) {}
    }

    /// Like [`next`](Self::next), for callers that give up at the first error.
    pub async fn try_next(&mut self) -> Result<Event, StorageError> {
        match &mut self.state {
            State::Starting(pause) => {
                pause.await;
                self.revision = 0;
                self.state = self.list_from(self.prefix.as_bytes().to_vec(), LIST_CHUNK_RECORDS);
                Ok(Event::Listing)
            }
            State::Listing(page) => {
                let (Page { revision, mut items, remaining }, copied_bytes) = page.await?;
                if self.revision == 0 {
                    self.revision = revision;
                }
                self.state = match items.last().filter(|_| remaining > 0) {
                    Some(last) => {
                        let fitting = super::records_after(items.len(), copied_bytes);
                        self.list_from(
                            self.key_after(last.key()),
                            self.limit_after(&items).min(fitting),
                        )
                    }
                    None => self.connect(),
                };
                items.retain(|item| self.skipped_prefix(item.key()).is_none());
                Ok(Event::Listed(items))
            }
            State::Connecting(changes) => {
                let mut changes = changes.await?;
                changes.pass_over(self.skipped);
                if self.reports_progress {
                    changes.report_progress();
                }
                self.state = State::Watching(changes);
                self.backoff.reset();
                Ok(Event::Synced)
            }
            State::Watching(changes) => {
                let mut batch = changes.next().await?;
                self.revision = self.revision.max(batch.revision);
                batch.changes.retain(|change| self.skipped_prefix(&change.key).is_none());
                Ok(Event::Changed(batch.changes))
            }
        }
    }

    fn skipped_prefix(&self, key: &[u8]) -> Option<&'static str> {
        self.skipped.iter().copied().find(|prefix| key.starts_with(prefix.as_bytes()))
    }

    /// Where the list continues after `key`. It jumps over the rest of a skipped prefix.
    fn key_after(&self, key: &[u8]) -> Vec<u8> {
        match self.skipped_prefix(key) {
            // `0` follows `/` in ASCII.
            Some(prefix) => [prefix.trim_end_matches('/').as_bytes(), b"0"].concat(),
            None => [key, b"\0"].concat(),
        }
    }

    /// The size of the next page. etcd counts all remaining keys for each one, so its pages grow.
    fn limit_after(&self, page: &[PageItem]) -> usize {
        if self.storage.properties().has_local_reads {
            return LIST_CHUNK_RECORDS;
        }
        let bytes: usize = page.iter().map(PageItem::value_length).sum();
        let fitting = REMOTE_PAGE_BYTES.saturating_mul(page.len()) / bytes.max(1);
        fitting.min(4 * page.len()).clamp(1, REMOTE_PAGE_RECORDS)
    }

    fn list_from(&self, start: Vec<u8>, limit: usize) -> State {
        let storage = self.storage.clone();
        let prefix = self.prefix.clone();
        let revision = self.revision;
        let yields = self.yields && revision > 0;
        State::Listing(Box::pin(async move {
            let page =
                storage.range_part([prefix.as_bytes(), &start], limit, revision, false).await;
            if yields {
                pace().await;
            }
            page
        }))
    }

    fn connect(&self) -> State {
        let storage = self.storage.clone();
        let prefix = self.prefix.clone();
        let revision = self.revision;
        State::Connecting(Box::pin(async move {
            storage.watch(prefix.as_bytes(), false, revision + 1).await
        }))
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use futures_util::FutureExt as _;

    use super::*;
    use crate::storage::memory::Memory;
    use crate::storage::{Stored, Write};
    use mainstay_test_support::wait::done;

    #[test]
    fn list_is_paged_at_one_revision_and_jumps_over_skipped_prefixes() {
        mainstay_runtime::run_standalone(check_pages).unwrap();
    }

    async fn check_pages() {
        let storage: Rc<dyn Storage> = Rc::new(Memory::default());
        let create = |key: String| {
            let value = Some("v".into());
            done(storage.write(Write {
                key: key.into(),
                expected_revision: 0,
                value,
                ttl_seconds: 0,
            }))
            .unwrap();
        };
        (0..3 * LIST_CHUNK_RECORDS).for_each(|number| create(format!("/r/events/{number}")));
        ["/r/a", "/r/events0", "/r/z"].into_iter().for_each(|key| create(key.to_owned()));
        let mut informer = Informer::new(&storage, "/r/").skipping(&["/r/events/"]);
        assert_eq!(done(informer.next()), Event::Listing);
        let mut page = || match done(informer.next()) {
            Event::Listed(items) => items.iter().map(|item| item.key().clone()).collect::<Vec<_>>(),
            other => panic!("{other:?}"),
        };
        assert_eq!(page(), ["/r/a"]);
        create("/r/later".to_owned());
        assert_eq!(page(), ["/r/events0", "/r/z"]);
        assert_eq!(informer.synced_revision(), None);

        pace().await;
        // The bulk class has used up its credit.
        std::thread::sleep(std::time::Duration::from_millis(20));
        let mut informer = Informer::new(&storage, "/r/").yielding();
        let is_ready = [(); 3].map(|()| informer.next().now_or_never().is_some());
        assert_eq!(is_ready, [true, true, false], "it yields before the second page");
        assert_matches!(informer.next().await, Event::Listed(_));
    }

    #[test]
    fn pages_of_an_external_store_grow_up_to_a_size() {
        let informer = Informer::new(&(Rc::new(Memory::default()) as Rc<dyn Storage>), "/r/");
        for (count, bytes, expected) in
            [(500, 100, 2000), (8000, 100, 10_000), (2000, 4096, 4096), (500, 1 << 20, 16)]
        {
            let value = vec![0; bytes].into();
            let stored = Stored { key: "k".into(), value, revision: 1, stale: false, first: false };
            assert_eq!(informer.limit_after(&vec![stored.into(); count]), expected);
        }
    }
}
