//! Reads of committed history on behalf of clients: through the cache, once for all who wait, and
//! with a deadline.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_channel::oneshot;
use futures_util::future::{FutureExt as _, Shared};
use mainstay_runtime::blocking;
use mainstay_runtime::cache::{Allowance, Size};
use mainstay_runtime::timer::{monotonic_ms, sleep, timeout};

use super::cache::{Generation, HistoryCache};
use super::lookup::Versions;
use super::pages::{Coverage, read_page};
use super::{HistoryError, HistoryReader};
use crate::driver::simulated;
use crate::limits;
use crate::mvcc::Lookup;
use crate::record::{Record, Revision};
use crate::request::KeyRange;
use crate::watch::Page;

/// How often a reader checks whether a lagging WAL has caught up.
const LOG_POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Where a page starts: the segment and the offset.
type PageName = (u64, u64);

/// The state that the readers of all cores share.
#[derive(Debug)]
pub(super) struct SharedReads {
    cache: Mutex<HistoryCache>,
    allowance: Arc<Allowance>,
    /// The pages that are being read. Each future resolves when its read has ended.
    loading: Mutex<BTreeMap<PageName, Shared<oneshot::Receiver<()>>>>,
    /// Jobs that have missed their deadline and have not ended.
    overdue: AtomicUsize,
    /// The last measured size of the data directory.
    disk_bytes: AtomicU64,
}

impl SharedReads {
    pub(super) fn new() -> SharedReads {
        let allowance = Allowance::new("history", Size::Bytes(limits::HISTORY_CACHE_BYTES));
        SharedReads {
            cache: Mutex::new(HistoryCache::new(simulated::at_most(allowance.limit_bytes()))),
            allowance,
            loading: Mutex::default(),
            overdue: AtomicUsize::new(0),
            disk_bytes: AtomicU64::new(0),
        }
    }

    /// Changes the cache, and reports its size. Returns what `change` has evicted.
    fn change(
        &self,
        change: impl FnOnce(&mut HistoryCache) -> Option<Generation>,
    ) -> Option<Generation> {
        let mut cache = lock(&self.cache);
        let evicted = change(&mut cache);
        self.allowance.set_bytes(cache.bytes());
        self.allowance.count_evictions(evicted.as_ref().map_or(0, Generation::entries));
        evicted
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The right to read a page. Dropping it wakes the other readers that want the page.
struct Load {
    reads: Arc<SharedReads>,
    name: PageName,
    _ended: oneshot::Sender<()>,
}

impl Drop for Load {
    fn drop(&mut self) {
        lock(&self.reads.loading).remove(&self.name);
    }
}

/// A job on the blocking pool. It counts as overdue from its deadline until it ends.
struct Job {
    reads: Arc<SharedReads>,
    is_overdue: AtomicBool,
}

impl Drop for Job {
    fn drop(&mut self) {
        if *self.is_overdue.get_mut() {
            self.reads.overdue.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

impl HistoryReader {
    /// The page that contains `revision`, which must be at most `committed`. Waits for the WAL to
    /// hold it, and for each read, for at most `max_wait`. If the page has no room in memory, it
    /// holds only the changes in `range`.
    pub(in crate::driver) async fn page(
        &self,
        range: &KeyRange,
        revision: Revision,
        committed: Revision,
        max_wait: Duration,
    ) -> Result<Arc<Page>, HistoryError> {
        let begun_ms = monotonic_ms();
        loop {
            if let Some(page) = self.reads.allowance.count(lock(&self.reads.cache).page(revision)) {
                return Ok(page);
            }
            let extent = self.lock_index().find_page(revision)?;
            match extent.map(|extent| self.begin_load((extent.file.sequence, extent.offset))) {
                Some(Ok(load)) => {
                    let range = range.clone();
                    let read = move |history: &HistoryReader| {
                        let _load = load;
                        history.load_page(&range, revision, committed)
                    };
                    if let Some(page) = self.run_within(max_wait, read).await?? {
                        return Ok(page);
                    }
                }
                Some(Err(other_load)) => {
                    let _ended =
                        timeout(max_wait, other_load).await.ok_or(HistoryError::TimedOut)?;
                    continue;
                }
                None => {}
            }
            // The revision is not durable yet, or its segment was just released.
            pause(begun_ms, max_wait).await?;
        }
    }

    /// Returns the end of the load that is in progress, if there is one.
    fn begin_load(&self, name: PageName) -> Result<Load, Shared<oneshot::Receiver<()>>> {
        let mut loading = lock(&self.reads.loading);
        if let Some(other) = loading.get(&name) {
            return Err(other.clone());
        }
        let (sender, receiver) = oneshot::channel();
        loading.insert(name, receiver.shared());
        Ok(Load { reads: Arc::clone(&self.reads), name, _ended: sender })
    }

    fn load_page(
        &self,
        range: &KeyRange,
        revision: Revision,
        committed: Revision,
    ) -> Result<Option<Arc<Page>>, HistoryError> {
        // Another load may have ended since the caller looked.
        if let Some(page) = lock(&self.reads.cache).page(revision) {
            return Ok(Some(page));
        }
        let page = self.retry_after_release(|| {
            let extent = self.outlined(|index| index.find_page(revision))?;
            extent.map_or(Ok(None), |extent| {
                read_page(&extent, self.salt, range, revision, committed)
            })
        })?;
        let Some((page, coverage)) = page else { return Ok(None) };
        let page = Arc::new(page);
        if coverage == Coverage::AllKeys {
            let _evicted = self.reads.change(|cache| cache.add_page(Arc::clone(&page)));
        }
        Ok(Some(page))
    }

    /// Waits until the WAL holds the committed entries up to `index`, or all changes up to
    /// `revision`.
    pub(in crate::driver) async fn logged(
        &self,
        index: u64,
        revision: Revision,
        max_wait: Duration,
    ) -> Result<(), HistoryError> {
        let begun_ms = monotonic_ms();
        loop {
            let end = self.lock_index().end();
            if end.index >= index || end.revision >= revision {
                return Ok(());
            }
            pause(begun_ms, max_wait).await?;
        }
    }

    /// The newest revision that the WAL holds.
    pub(in crate::driver) fn logged_revision(&self) -> Revision {
        self.lock_index().end().revision
    }

    /// Like [`look_up`](Self::look_up), through the cache and within `max_wait` for each
    /// [`LOOKUPS_AT_ONCE`](limits::LOOKUPS_AT_ONCE). The WAL must hold
    /// the requested revisions. Results up to `committed` are cached. `None` if more than `max_bytes`
    /// would have to be read.
    pub(in crate::driver) async fn versions(
        &self,
        lookups: Vec<Lookup>,
        committed: Revision,
        max_wait: Duration,
        max_bytes: usize,
    ) -> Result<Option<Versions>, HistoryError> {
        if lookups.len() <= limits::LOOKUPS_AT_ONCE
            && let Some(found) = lookups.iter().map(|lookup| self.cached_version(lookup)).collect()
        {
            return Ok(Some(found));
        }
        let found = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&found);
        let load =
            move |history: &Self| history.load_versions(&lookups, committed, max_bytes, &counted);
        let goes_on = || found.swap(0, Ordering::Relaxed) >= limits::LOOKUPS_AT_ONCE;
        self.run_while(max_wait, goes_on, load).await?
    }

    fn cached_version(&self, lookup: &Lookup) -> Option<Option<Record>> {
        self.reads.allowance.count(lock(&self.reads.cache).version(lookup))
    }

    fn load_versions(
        &self,
        lookups: &[Lookup],
        committed: Revision,
        max_bytes: usize,
        progress: &AtomicUsize,
    ) -> Result<Option<Versions>, HistoryError> {
        let cached: Vec<_> = lookups.iter().map(|lookup| self.cached_version(lookup)).collect();
        let missing = lookups.iter().zip(&cached).filter(|(_, cached)| cached.is_none());
        let missing: Vec<Lookup> = missing.map(|(lookup, _)| lookup.clone()).collect();
        let Some(found) = self.look_up_within(&missing, max_bytes, progress)? else {
            return Ok(None);
        };
        for (lookup, found) in missing.iter().zip(&found) {
            if lookup.revision <= committed {
                let _evicted = self.reads.change(|cache| cache.add_version(lookup, found.clone()));
            }
        }
        let mut found = found.into_iter();
        Ok(Some(cached.into_iter().filter_map(|cached| cached.or_else(|| found.next())).collect()))
    }

    /// Frees what the cache holds unused, periodically and when memory gets short. Never returns.
    pub(in crate::driver) async fn free_unused_cache(self) {
        let idle = Duration::from_millis(limits::HISTORY_CACHE_IDLE_MS);
        let mut limit_bytes = self.reads.allowance.limit_bytes();
        loop {
            if let Some(bytes) = timeout(idle, self.reads.allowance.changed(limit_bytes)).await {
                limit_bytes = bytes;
                lock(&self.reads.cache).resize(bytes);
            }
            if lock(&self.reads.cache).bytes() > 0 {
                let unused = self.reads.change(|cache| Some(cache.age()));
                blocking(move || drop(unused)).await;
            }
        }
    }

    /// Like [`disk_bytes_blocking`](Self::disk_bytes_blocking). If the disk does not respond
    /// promptly, returns the last known size, so that status requests and metrics do not wait.
    pub(in crate::driver) async fn disk_bytes(&self) -> u64 {
        let measure = |history: &HistoryReader| {
            history.reads.disk_bytes.store(history.disk_bytes_blocking(), Ordering::Relaxed);
        };
        let _late = self.run_within(limits::DISK_SIZE_TIMEOUT, measure).await;
        self.reads.disk_bytes.load(Ordering::Relaxed)
    }

    /// Runs `read` on the blocking pool, and waits for at most `max_wait`. A job that has not
    /// started by then is skipped. While the disk holds up many, no more are queued.
    pub(in crate::driver) async fn run_within<T: Send + 'static>(
        &self,
        max_wait: Duration,
        read: impl FnOnce(&HistoryReader) -> T + Send + 'static,
    ) -> Result<T, HistoryError> {
        self.run_while(max_wait, || false, read).await
    }

    /// Like [`run_within`](Self::run_within), and waits again each time that the job `goes_on`.
    async fn run_while<T: Send + 'static>(
        &self,
        max_wait: Duration,
        goes_on: impl Fn() -> bool,
        read: impl FnOnce(&HistoryReader) -> T + Send + 'static,
    ) -> Result<T, HistoryError> {
        if self.reads.overdue.load(Ordering::Relaxed) >= limits::OVERDUE_READS {
            return Err(HistoryError::TimedOut);
        }
        let job = Arc::new(Job { reads: Arc::clone(&self.reads), is_overdue: false.into() });
        let history = self.clone();
        let queued = Arc::clone(&job);
        // Reads serve all clients, and find their own room in the budget.
        let read = move || mainstay_request::without_request(|| read(&history));
        let run = move || (!queued.is_overdue.load(Ordering::Relaxed)).then(read);
        let mut running = pin!(blocking(run));
        let mut result = timeout(max_wait, &mut running).await;
        while result.is_none() && goes_on() {
            result = timeout(max_wait, &mut running).await;
        }
        result.flatten().ok_or_else(|| {
            self.reads.overdue.fetch_add(1, Ordering::Relaxed);
            job.is_overdue.store(true, Ordering::Relaxed);
            HistoryError::TimedOut
        })
    }
}

/// Waits before another attempt, unless `max_wait` has passed since `begun_ms`.
async fn pause(begun_ms: u64, max_wait: Duration) -> Result<(), HistoryError> {
    if Duration::from_millis(monotonic_ms() - begun_ms) >= max_wait {
        return Err(HistoryError::TimedOut);
    }
    sleep(LOG_POLL_INTERVAL).await;
    Ok(())
}
