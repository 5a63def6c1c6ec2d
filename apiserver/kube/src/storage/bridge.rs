//! The [`Storage`] of a background executor, which has its core make each call.

use std::rc::Rc;
use std::sync::Arc;

use super::{
    ChangeStream, LocalFuture, Outcomes, Page, SideWrite, Storage, StorageError, Stored,
    Transaction, Write, WriteQueues, Written,
};
use crate::executors::Executor;

type Pending<'a, T> = LocalFuture<'a, Result<T, StorageError>>;

/// A core's storage beneath the codec, so that values are decrypted in the background.
pub(crate) struct Undecoded(pub(crate) Rc<dyn Storage>);

pub(crate) struct Bridge {
    core: Executor,
    is_embedded: bool,
    write_queues: Arc<WriteQueues>,
}

impl Bridge {
    pub(crate) fn to(core: Executor, storage: &dyn Storage) -> Bridge {
        Bridge { core, is_embedded: storage.is_embedded(), write_queues: WriteQueues::of_server() }
    }

    fn call<T: Send + 'static>(
        &self,
        call: impl AsyncFnOnce(Rc<Undecoded>) -> Result<T, StorageError> + Send + 'static,
    ) -> Pending<'_, T> {
        Box::pin(async {
            self.core
                .run(call)
                .await
                .map_err(|error| StorageError::Unavailable(error.to_string()))?
        })
    }
}

impl Storage for Bridge {
    fn get<'a>(&'a self, key: &'a [u8]) -> Pending<'a, (Option<Stored>, i64)> {
        let key = key.to_vec();
        self.call(async move |own| own.0.get(&key).await)
    }

    fn get_recent<'a>(&'a self, key: &'a [u8]) -> Pending<'a, (Option<Stored>, i64)> {
        let key = key.to_vec();
        self.call(async move |own| own.0.get_recent(&key).await)
    }

    fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> Pending<'a, Page> {
        let (prefix, start) = (prefix.to_vec(), start.to_vec());
        self.call(async move |own| own.0.range(&prefix, &start, limit, revision).await)
    }

    fn range_recent<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> Pending<'a, Page> {
        let (prefix, start) = (prefix.to_vec(), start.to_vec());
        self.call(async move |own| own.0.range_recent(&prefix, &start, limit, revision).await)
    }

    fn write(&self, write: Write) -> Pending<'_, Written> {
        self.call(async move |own| own.0.write(write).await)
    }

    fn transact(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        self.call(async move |own| own.0.transact(write, side_writes).await)
    }

    fn transact_in_order(&self, transactions: Vec<Transaction>) -> LocalFuture<'_, Outcomes> {
        let count = transactions.len();
        let calling = self.call(async move |own| Ok(own.0.transact_in_order(transactions).await));
        Box::pin(async move { calling.await.unwrap_or_else(|error| vec![Err(error); count]) })
    }

    fn write_queues(&self) -> Option<&WriteQueues> {
        Some(&self.write_queues)
    }

    fn watch<'a>(&'a self, _: &'a [u8], _: bool, _: i64) -> Pending<'a, Box<dyn ChangeStream>> {
        Box::pin(async { Err(StorageError::Unavailable("only a core can watch".to_owned())) })
    }

    /// None is known without a call.
    fn revision(&self, _: &[u8]) -> i64 {
        0
    }

    fn newest_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64> {
        let key = key.to_vec();
        self.call(async move |own| own.0.newest_revision(&key).await)
    }

    fn compact(&self, revision: i64) -> Pending<'_, ()> {
        self.call(async move |own| own.0.compact(revision).await)
    }

    /// It may have become so since the bridge was made.
    fn is_replicated(&self) -> bool {
        self.is_embedded
    }

    fn is_embedded(&self) -> bool {
        self.is_embedded
    }
}
