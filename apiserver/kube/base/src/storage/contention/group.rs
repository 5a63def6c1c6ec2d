//! The transactions of several writers that are submitted together.
//!
//! They stay separate transactions, because each object needs a revision of its own: a watch that
//! resumed after one of two changes with the same revision would miss the other.

use std::collections::HashMap;
use std::future::poll_fn;
use std::mem::take;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use futures_channel::oneshot;
use futures_util::FutureExt as _;
use futures_util::future::Shared;
use mainstay_request::Lock;
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};

use super::queue::QueueEntry;
use crate::limits::{GROUP_COMMIT_BYTES, GROUP_COMMIT_TRANSACTIONS, WRITE_PERMIT_TIME};
use crate::storage::{Outcomes, PENDING, Storage, StorageError, Stored, Transaction, Written};

/// A group commit, from its first transaction to its outcomes.
#[derive(Debug)]
pub struct Group {
    /// No writer joins from then on.
    end_ms: u64,
    content: Lock<Content>,
    /// Ends when no writer can join any more.
    closed: Shared<oneshot::Receiver<()>>,
    outcomes: Shared<oneshot::Receiver<Arc<Outcomes>>>,
}

#[derive(Debug, Default)]
struct Content {
    transactions: Vec<Transaction>,
    bytes: usize,
    /// For each key, the position of the last transaction that writes it, and the resulting record.
    records: HashMap<Bytes, (usize, Option<Stored>)>,
    /// The permits in other queues that its transactions need.
    permits: Vec<QueueEntry>,
    senders: Option<(oneshot::Sender<()>, oneshot::Sender<Arc<Outcomes>>)>,
}

/// What a group is about to make of a key. No response may depend on it before it is committed.
pub struct PendingRecord {
    /// `None` after a deletion. The revision is [`PENDING`].
    pub record: Option<Stored>,
    group: Arc<Group>,
    position: usize,
}

impl Group {
    pub(super) fn new(end_ms: u64) -> Arc<Group> {
        let (open, closed) = oneshot::channel();
        let (sender, outcomes) = oneshot::channel();
        let content = Lock::new(Content { senders: Some((open, sender)), ..Content::default() });
        Arc::new(Group { end_ms, content, closed: closed.shared(), outcomes: outcomes.shared() })
    }

    pub(super) fn is_full(&self, now_ms: u64) -> bool {
        let content = self.content.lock();
        now_ms >= self.end_ms
            || content.transactions.len() >= GROUP_COMMIT_TRANSACTIONS
            || content.bytes >= GROUP_COMMIT_BYTES
    }

    pub(super) fn has_permit_of(&self, key: &str) -> bool {
        self.content.lock().permits.iter().any(|entry| entry.key == key)
    }

    /// `None` if the group does not write the key.
    pub fn pending(self: &Arc<Self>, key: &[u8]) -> Option<PendingRecord> {
        let (position, record) = self.content.lock().records.get(key)?.clone();
        Some(PendingRecord { record, group: self.clone(), position })
    }

    /// Returns the positions of the transactions.
    pub(super) fn add(
        &self,
        transactions: Vec<Transaction>,
        permits: Vec<QueueEntry>,
    ) -> Range<usize> {
        let mut content = self.content.lock();
        let first = content.transactions.len();
        for (position, transaction) in (first..).zip(&transactions) {
            for write in transaction.writes() {
                content.bytes += write.value.as_ref().map_or(0, Bytes::len);
                let record = write.value.map(|value| Stored {
                    key: write.key.clone(),
                    value,
                    revision: write.expected_revision | PENDING,
                    stale: false,
                    first: write.expected_revision == 0,
                });
                content.records.insert(write.key, (position, record));
            }
        }
        content.transactions.extend(transactions);
        content.permits.extend(permits);
        first..content.transactions.len()
    }

    /// Submits the group when it is complete. It needs a task of its own, so that no writer's
    /// cancellation affects the others.
    pub(super) fn commit(
        self: Arc<Self>,
        entry: QueueEntry,
        storage: Rc<dyn Storage>,
    ) -> impl Future<Output = ()> {
        let (open, sender) = self.content.lock().senders.take().expect("a group is committed once");
        async move {
            let close = |is_overdue| {
                let entry = &entry;
                poll_fn(move |context| entry.poll_close(context, is_overdue))
            };
            if timer::wait_timeout(WRITE_PERMIT_TIME, close(false)).await.is_none() {
                close(true).await;
            }
            drop(open);
            let transactions = take(&mut self.content.lock().transactions);
            let _permits = take(&mut self.content.lock().permits);
            let _unread = sender.send(Arc::new(storage.commit_in_order(transactions).await));
        }
    }

    /// Waits for the end of the commit.
    pub(super) async fn outcomes(&self, positions: Range<usize>) -> Outcomes {
        let _closed = timing::waiting(Stage::Contention, std::pin::pin!(self.closed.clone())).await;
        let _stage = timing::enter(Stage::Commit);
        match self.outcomes.clone().await {
            Ok(all) => all[positions].to_vec(),
            Err(oneshot::Canceled) => {
                let reason = "apiserver is shutting down, and may have made the change";
                vec![Err(StorageError::Unavailable(reason.to_owned())); positions.len()]
            }
        }
    }
}

impl PendingRecord {
    /// Waits for the group. Returns the record with its real revision, if it was committed.
    pub async fn committed(self) -> Option<Option<Stored>> {
        let outcomes = self.group.outcomes(self.position..self.position + 1).await;
        let [Ok(Written::Done(revision))] = outcomes[..] else { return None };
        Some(self.record.map(|record| Stored { revision, ..record }))
    }
}
