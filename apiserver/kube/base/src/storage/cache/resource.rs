//! The cache of one resource, and the task that fills it.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use bytes::Bytes;
use futures_channel::oneshot;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};

use super::objects::Objects;
use crate::limits::{
    CACHE_FILL_WAIT, CACHE_IDLE_MS, CACHE_RESOURCE_BYTES, CACHE_RETRY, CACHE_WRITE_WAIT,
    FEED_IDLE_INTERVAL,
};
use crate::storage::informer::{Event, Informer};
use crate::storage::{Change, Storage, StorageError, Usage};

#[derive(Default)]
pub(super) struct Resource {
    state: Lock<State>,
    /// Its part of the total of all resources.
    pub(super) bytes: AtomicUsize,
}

#[derive(Default)]
struct State {
    /// `None` until the list is complete, and after the task has given up.
    objects: Option<Objects>,
    /// This process's writes whose changes have not arrived, with their revisions.
    unseen: BTreeMap<Bytes, i64>,
    /// Reads that wait for a revision.
    waiting: Vec<(i64, oneshot::Sender<()>)>,
    is_used: bool,
    has_ended: bool,
}

/// Why a resource is no longer cached.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error("its objects exceed {CACHE_RESOURCE_BYTES} bytes")]
    TooLarge,
    #[error("the cache exceeds its part of --max-memory-bytes, and this is its largest resource")]
    OverBudget,
}

impl Resource {
    fn lock(&self) -> LockGuard<'_, State> {
        self.state.lock()
    }

    /// Records an acknowledged write, which reads must show from now on.
    pub(super) fn wrote(&self, key: Bytes, revision: i64) {
        let mut state = self.lock();
        if !state.has_ended
            && state.objects.as_ref().is_none_or(|objects| objects.revision() < revision)
        {
            let unseen = state.unseen.entry(key).or_default();
            *unseen = revision.max(*unseen);
        }
    }

    /// Reads the objects once they have this process's writes below `prefix`. `None` if they are not
    /// there or take too long.
    pub(super) async fn read<T>(
        &self,
        prefix: &[u8],
        read: impl FnOnce(&mut Objects) -> T,
    ) -> Option<T> {
        let revision = {
            let state = &mut *self.lock();
            state.is_used = true;
            let objects = state.objects.as_mut()?;
            let unseen = state.unseen.iter().filter(|(key, _)| key.starts_with(prefix));
            let Some(revision) = unseen.map(|(_, revision)| *revision).max() else {
                return Some(read(objects));
            };
            revision
        };
        self.reach(revision, CACHE_WRITE_WAIT).await?;
        self.read_now(read)
    }

    /// Waits until the first list is complete or has failed.
    pub(super) async fn wait_for_list(&self) {
        self.reach(0, CACHE_FILL_WAIT).await;
    }

    /// Waits until the objects are there and have reached a revision. `None` if they do not.
    pub(super) async fn reach(&self, revision: i64, timeout: Duration) -> Option<()> {
        let arrival = {
            let state = &mut *self.lock();
            if state.objects.as_ref().is_some_and(|objects| objects.revision() >= revision) {
                return Some(());
            }
            if state.has_ended {
                return None;
            }
            let (sender, arrival) = oneshot::channel();
            state.waiting.retain(|(_, other)| !other.is_canceled());
            state.waiting.push((revision, sender));
            arrival
        };
        let _stage = timing::enter(Stage::ReadIndex);
        timer::wait_timeout(timeout, arrival).await?.ok()
    }

    pub(super) fn read_now<T>(&self, read: impl FnOnce(&mut Objects) -> T) -> Option<T> {
        let mut state = self.lock();
        state.is_used = true;
        state.objects.as_mut().map(read)
    }

    /// Unlike a read, this does not keep the resource cached.
    pub(super) fn usage(&self) -> Option<Usage> {
        self.lock().objects.as_ref().map(Objects::usage)
    }

    /// Sends all further reads to the store, and ends the task.
    pub(super) fn end(&self) {
        let ended =
            std::mem::replace(&mut *self.lock(), State { has_ended: true, ..State::default() });
        // Freed after the lock is released.
        drop(ended);
    }

    /// Follows the store until nobody reads the resource. Returns when a read may start it again.
    /// `resize` is told each new size, and returns whether the resource may stay.
    pub(super) async fn fill(
        &self,
        storage: &Rc<dyn Storage>,
        directory: &str,
        resize: impl Fn(usize) -> bool,
    ) {
        let result =
            self.follow(Informer::new(storage, directory).reporting_progress(), &resize).await;
        self.end();
        resize(0);
        if let Err(failure) = result {
            tracing::warn!("reading {directory} from etcd instead of memory: {failure}");
            timer::sleep(CACHE_RETRY).await;
        }
    }

    async fn follow(
        &self,
        mut informer: Informer,
        resize: &impl Fn(usize) -> bool,
    ) -> Result<(), Failure> {
        let mut listed = Objects::default();
        let mut used_ms = timer::monotonic_ms();
        loop {
            let event =
                timer::wait_timeout(FEED_IDLE_INTERVAL, informer.try_next()).await.transpose()?;
            let mut changes = Vec::new();
            let is_complete = matches!(event, Some(Event::Synced));
            match event {
                Some(Event::Listed(items)) => {
                    items.iter().for_each(|one| listed.insert_listed(&one.load()))
                }
                Some(Event::Changed(batch)) => changes = batch,
                Some(Event::Listing | Event::Synced) | None => {}
            }
            let mut state = self.lock();
            let now_ms = timer::monotonic_ms();
            if std::mem::take(&mut state.is_used) {
                used_ms = now_ms;
            }
            if state.has_ended || now_ms >= used_ms + CACHE_IDLE_MS {
                return Ok(());
            }
            if let Some(revision) = informer.synced_revision() {
                if is_complete {
                    listed.set_complete(revision);
                    state.objects = Some(std::mem::take(&mut listed));
                }
                state.apply(changes, revision);
            }
            let bytes = state.objects.as_ref().unwrap_or(&listed).bytes();
            drop(state);
            if !resize(bytes) {
                return Err(Failure::OverBudget);
            }
            if bytes > CACHE_RESOURCE_BYTES {
                return Err(Failure::TooLarge);
            }
        }
    }
}

impl State {
    fn apply(&mut self, changes: Vec<Change>, revision: i64) {
        let Some(objects) = &mut self.objects else { return };
        objects.apply(changes, revision);
        self.unseen.retain(|_, written| *written > revision);
        for (_, reader) in self.waiting.extract_if(.., |(awaited, _)| *awaited <= revision) {
            let _timed_out = reader.send(());
        }
    }
}
