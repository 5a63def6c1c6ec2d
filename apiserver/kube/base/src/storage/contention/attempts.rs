//! The attempts of one read-modify-write: when each may begin, and how it reaches the store.

use std::future::poll_fn;
use std::mem::{replace, take};
use std::rc::Rc;
use std::sync::Arc;

use mainstay_machinery::status::ApiError;
use mainstay_net::request::RequestScope;
use mainstay_request::Section;
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};

use super::claims::Claim;
use super::group::Group;
use super::queue::{QueueEntry, WriteQueues};
use crate::limits::{CLAIM_AFTER_LOSSES, GROUP_COMMIT_MS, WRITE_PERMIT_TIME, WRITE_RETRY_MS};
use crate::storage::{Outcomes, Storage, Transaction, Written, request_scope};

/// The key of a record that other writes may change at the same time.
pub enum SharedKey {
    /// Conflicts are the rule, so its writers always take turns.
    Often(String),
    /// Its writers take turns after the first conflict.
    Seldom(String),
}

impl SharedKey {
    /// The quotas of a namespace have one queue, since a write may charge any of them.
    fn queue(&self) -> &str {
        let (SharedKey::Often(key) | SharedKey::Seldom(key)) = self;
        match key.rsplit_once('/') {
            Some((namespace, _)) if key.starts_with("/registry/resourcequotas/") => namespace,
            _ => key,
        }
    }
}

/// Paces the attempts of one write. Its methods fail with a 504 at the request's deadline, or after
/// [`WRITE_RETRY_MS`] if that is earlier.
pub struct Attempts<'a> {
    queues: Option<&'a WriteQueues>,
    deadline_ms: u64,
    has_begun: bool,
    is_retry: bool,
    /// Its rank in the queues.
    number: Option<u64>,
    /// The permits of this attempt. It joins a group in the queue of the first.
    permits: Vec<QueueEntry>,
    group: Option<Arc<Group>>,
    /// The queues in which this attempt or its group has the permit.
    entered: Vec<String>,
    /// The conflicts in spite of a permit, and the claims that they led to.
    losses: usize,
    claims: Vec<Claim>,
}

impl<'a> Attempts<'a> {
    pub fn new(storage: &'a dyn Storage) -> Attempts<'a> {
        Attempts { queues: storage.write_queues(), ..Attempts::unqueued() }
    }

    /// Attempts that never queue.
    pub fn unqueued() -> Attempts<'a> {
        Attempts {
            queues: None,
            deadline_ms: request_scope::deadline_ms().min(timer::monotonic_ms() + WRITE_RETRY_MS),
            has_begun: false,
            is_retry: false,
            number: None,
            permits: Vec::new(),
            group: None,
            entered: Vec::new(),
            losses: 0,
            claims: Vec::new(),
        }
    }

    /// Begins an attempt without waiting. Every one after the first follows a conflict.
    pub fn begin(&mut self) -> Result<(), ApiError> {
        if replace(&mut self.has_begun, true) { self.retry() } else { Ok(()) }
    }

    /// Reports a conflict.
    pub fn retry(&mut self) -> Result<(), ApiError> {
        self.is_retry = true;
        self.count_loss();
        self.check_deadline()
    }

    /// Begins an attempt when it may read the committed record of `key`. It keeps its permit after a conflict.
    pub async fn next(&mut self, key: impl FnOnce() -> String) -> Result<(), ApiError> {
        self.next_sharing(false, key).await
    }

    /// Like [`next`](Self::next). If it `shares`, the attempt must be planned on its [`group`](Self::group).
    pub async fn next_sharing(
        &mut self,
        shares: bool,
        key: impl FnOnce() -> String,
    ) -> Result<(), ApiError> {
        self.begin()?;
        if !self.is_retry && self.queues.is_none_or(WriteQueues::are_empty) {
            return Ok(());
        }
        // Boxed, to keep the future of an uncontended write small.
        Box::pin(self.take_permits(&[SharedKey::Seldom(key())], shares)).await
    }

    /// Waits until this attempt may also read `keys`, through its [`group`](Self::group). All writers
    /// must name them in the same order.
    pub async fn share(&mut self, keys: &[SharedKey]) -> Result<(), ApiError> {
        if keys.is_empty() { Ok(()) } else { Box::pin(self.take_permits(keys, true)).await }
    }

    async fn take_permits(&mut self, keys: &[SharedKey], shares: bool) -> Result<(), ApiError> {
        let _stage = timing::enter(Stage::Contention);
        let Some(queues) = self.queues else { return Ok(()) };
        let number = *self.number.get_or_insert_with(|| queues.next_number());
        let names: Vec<&str> = keys.iter().map(SharedKey::queue).collect();
        // No writer waits for a claim while it has a permit, so servers cannot block each other.
        while !self.has_permit()
            && let Some((deleted, longest)) = queues.claims.ahead(&names, timer::monotonic_ms())
        {
            timer::wait_timeout(longest, deleted).await;
            self.retry()?;
        }
        for (key, name) in keys.iter().zip(names) {
            if self.entered.iter().any(|entered| entered == name) {
                continue;
            }
            if !self.group.as_ref().is_some_and(|group| group.has_permit_of(name)) {
                let creates = self.is_retry || matches!(key, SharedKey::Often(_));
                let Some(entry) = queues.join(name, number, creates) else { continue };
                let group = self.wait(&entry, shares && !self.has_permit()).await?;
                self.group = self.group.take().or(group);
                self.permits.push(entry);
            }
            self.entered.push(name.to_owned());
        }
        Ok(())
    }

    async fn wait(&self, entry: &QueueEntry, shares: bool) -> Result<Option<Arc<Group>>, ApiError> {
        loop {
            let permit =
                poll_fn(|context| entry.poll_permit(context, shares, timer::monotonic_ms()));
            let permit = timer::wait_timeout(WRITE_PERMIT_TIME, permit).await;
            self.check_deadline()?;
            if let Some(group) = permit {
                return Ok(group);
            }
        }
    }

    pub fn has_permit(&self) -> bool {
        !self.permits.is_empty()
    }

    /// The transactions that will be submitted just before those of this attempt.
    pub fn group(&self) -> Option<&Arc<Group>> {
        self.group.as_ref()
    }

    /// Lets the next writer begin.
    pub fn release_permit(&mut self) {
        self.permits.clear();
        self.entered.clear();
        self.group = None;
    }

    /// Releases the permit, and waits until what this attempt was planned on is committed or has failed.
    pub async fn leave_group(&mut self) {
        let group = self.group.take();
        self.release_permit();
        if let Some(group) = group {
            group.outcomes(0..0).await;
        }
    }

    /// Makes the transactions of this attempt in order, and releases its permit. A conflict may lack the
    /// current record if the attempt had a group.
    pub async fn submit(
        &mut self,
        storage: &Rc<dyn Storage>,
        mut transactions: Vec<Transaction>,
    ) -> Outcomes {
        let before = Section::commit();
        let outcomes = if self.has_permit() {
            let outcomes = Box::pin(self.submit_in_group(storage, transactions)).await;
            if matches!(outcomes.last(), Some(Ok(Written::Lost(_)))) {
                self.count_loss();
            }
            self.release_permit();
            outcomes
        } else if transactions.len() == 1 {
            let Transaction { write, side_writes } = transactions.remove(0);
            vec![storage.transact(write, side_writes).await]
        } else {
            storage.commit_in_order(transactions).await
        };
        if outcomes.iter().all(|outcome| matches!(outcome, Ok(Written::Lost(_)))) {
            before.replace_current();
        }
        outcomes
    }

    async fn submit_in_group(
        &mut self,
        storage: &Rc<dyn Storage>,
        mut transactions: Vec<Transaction>,
    ) -> Outcomes {
        // An external etcd takes one transaction at a time, so a group would gain nothing.
        if !storage.properties().pipelines_transactions {
            return storage.commit_in_order(transactions).await;
        }
        let new = || Group::new(timer::monotonic_ms() + GROUP_COMMIT_MS);
        let permit = self.permits.remove(0);
        let group = self.group.clone().unwrap_or_else(new);
        let added =
            permit.add_to(&group, || group.add(take(&mut transactions), take(&mut self.permits)));
        drop(permit);
        let Some((positions, opened)) = added else {
            // It took so long that the others went on.
            return match self.group {
                Some(_) => vec![Ok(Written::Lost(None)); transactions.len()],
                None => storage.commit_in_order(transactions).await,
            };
        };
        if let Some(entry) = opened {
            RequestScope::current()
                .part()
                .spawn(Box::pin(group.clone().commit(entry, storage.clone())));
        }
        group.outcomes(positions).await
    }

    fn count_loss(&mut self) {
        let Some(queues) = self.queues.filter(|_| !self.entered.is_empty()) else { return };
        self.losses += 1;
        if self.losses >= CLAIM_AFTER_LOSSES {
            self.claims = self.entered.iter().map(|queue| queues.claims.claim(queue)).collect();
        }
    }

    fn check_deadline(&self) -> Result<(), ApiError> {
        if timer::monotonic_ms() < self.deadline_ms {
            return Ok(());
        }
        let message = "request did not complete within the allotted timeout: \
                       the object is being changed by too many other writers";
        Err(ApiError::timeout(message, 1))
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn retries_end_at_the_deadline_of_their_request() {
        let retry = || async {
            let mut attempts = Attempts::unqueued();
            attempts.next(String::new).await.unwrap();
            attempts.next(String::new).await
        };
        let request = RequestScope::begin();
        request.set_deadline_ms(0);
        let late = request.enter(|| retry().now_or_never().unwrap());
        assert_eq!(late.unwrap_err().code(), 504);
        retry().now_or_never().unwrap().expect("other work has no such deadline");
    }
}
