//! The [`Storage`] of a background executor, which has its core make each call.

use std::cell::Cell;
use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

use futures_channel::{mpsc, oneshot};
use futures_util::StreamExt as _;
use futures_util::future::select;
use mainstay_runtime::spawn_local;

use super::backend::{Backend, Health, Pending, Range};
use super::{
    ChangeStream, Changes, LocalFuture, Outcomes, Page, Properties, SideWrite, Storage,
    StorageError, Stored, Transaction, Usage, Write, WriteQueues, Written,
};
use crate::executors::{Executor, Stopped};

/// A core's storage beneath the codec, so that values are decrypted in the background.
pub struct Undecoded(pub Rc<dyn Storage>);

pub struct Bridge {
    core: Executor,
    properties: Properties,
    /// The latest revision that a call has returned, for each separate prefix and then for the empty one.
    revisions: Vec<(String, Cell<i64>)>,
    write_queues: Arc<WriteQueues>,
}

impl Bridge {
    pub fn to(core: Executor, storage: &dyn Storage) -> Bridge {
        // A single member may become a cluster later.
        let properties = Properties { has_other_servers: true, ..storage.properties() };
        let prefixes = storage.separate_prefixes().into_iter().chain([""]);
        let revisions = prefixes
            .map(|prefix| (prefix.to_owned(), storage.revision(prefix.as_bytes()).into()))
            .collect();
        Bridge { core, properties, revisions, write_queues: WriteQueues::of_server() }
    }

    fn revision_of(&self, key: &[u8]) -> &Cell<i64> {
        let found = self.revisions.iter().find(|(prefix, _)| key.starts_with(prefix.as_bytes()));
        &found.expect("the last prefix is empty").1
    }

    /// Runs `call` on the core, with a copy of `key`.
    fn call<T: Send + 'static>(
        &self,
        key: &[u8],
        call: impl AsyncFnOnce(&dyn Storage, &[u8]) -> Result<T, StorageError> + Send + 'static,
    ) -> Pending<'_, T> {
        let known = self.revision_of(key);
        let key = key.to_vec();
        let calling = self
            .core
            .run(async move |own: Rc<Undecoded>| (call(&*own.0, &key).await, own.0.revision(&key)));
        Box::pin(async move {
            let (result, revision) = calling.await.map_err(unavailable)?;
            known.set(known.get().max(revision));
            result
        })
    }
}

fn unavailable(error: Stopped) -> StorageError {
    StorageError::Unavailable(error.to_string())
}

impl Backend for Bridge {
    fn properties(&self) -> Properties {
        self.properties
    }

    fn health(&self) -> Health<'_> {
        // Only a core serves health checks.
        Health::default()
    }

    fn queues(&self) -> Option<&WriteQueues> {
        Some(&self.write_queues)
    }

    fn read<'a>(&'a self, key: &'a [u8], is_recent: bool) -> Pending<'a, (Option<Stored>, i64)> {
        self.call(key, async move |own, key| own.read(key, is_recent).await)
    }

    fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)> {
        let start = range.start.to_vec();
        let Range { limit, revision, is_recent, may_end_early, is_single, .. } = range;
        self.call(range.prefix, async move |own, prefix| {
            let start = &start;
            own.read_range(Range {
                prefix,
                start,
                limit,
                revision,
                is_recent,
                may_end_early,
                is_single,
            })
            .await
        })
    }

    fn check_history<'a>(&'a self, key: &'a [u8], revision: i64) -> Pending<'a, ()> {
        self.call(key, async move |own, key| own.check_history(key, revision).await)
    }

    fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage> {
        self.call(directory, async |own, directory| own.usage(directory).await)
    }

    fn commit(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        self.call(&write.key.clone(), async move |own, _| own.transact(write, side_writes).await)
    }

    fn commit_in_order(&self, transactions: Vec<Transaction>) -> LocalFuture<'_, Outcomes> {
        let count = transactions.len();
        let key = transactions.first().map(|first| first.write.key.clone()).unwrap_or_default();
        let calling =
            self.call(&key, async move |own, _| Ok(own.commit_in_order(transactions).await));
        Box::pin(async move { calling.await.unwrap_or_else(|error| vec![Err(error); count]) })
    }

    fn changes<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>> {
        let starting = self.call(prefix, async move |own, prefix| {
            own.watch(prefix, single, start_revision).await.map(Forwarded::start)
        });
        Box::pin(async { Ok(Box::new(starting.await?) as Box<dyn ChangeStream>) })
    }

    fn request_progress(&self, _key: &[u8], _revision: i64) -> bool {
        false
    }

    fn known_revision(&self, key: &[u8]) -> i64 {
        self.revision_of(key).get()
    }

    fn fetch_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64> {
        self.call(key, async |own, key| own.newest_revision(key).await)
    }

    fn compact_to(&self, revision: i64) -> Pending<'_, ()> {
        self.call(b"", async move |own, _| own.compact(revision).await)
    }
}

/// The changes that a task of the core reads, one batch ahead.
struct Forwarded {
    batches: mpsc::Receiver<Result<Changes, StorageError>>,
    /// Ends the task when it is dropped.
    _reader: oneshot::Sender<()>,
}

impl Forwarded {
    fn start(mut stream: Box<dyn ChangeStream>) -> Forwarded {
        let (mut sender, batches) = mpsc::channel(0);
        let (_reader, is_dropped) = oneshot::channel();
        spawn_local(async move {
            let forwarding = pin!(async {
                while poll_fn(|context| sender.poll_ready(context)).await.is_ok() {
                    let _unread = sender.start_send(stream.next().await);
                }
            });
            select(forwarding, is_dropped).await;
        });
        Forwarded { batches, _reader }
    }
}

impl ChangeStream for Forwarded {
    fn next(&mut self) -> Pending<'_, Changes> {
        Box::pin(async { self.batches.next().await.ok_or(Stopped).map_err(unavailable)? })
    }

    fn synced_revision(&self) -> Option<i64> {
        None
    }
}
