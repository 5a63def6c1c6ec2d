//! The loop of a write that also changes records that other objects' writes share: quotas, allocations
//! and disruption budgets.
//!
//! A write is planned in its turn, from local memory and from what its group is about to write. Its
//! transaction notices if that was wrong. A refusal has no transaction, so it is checked again on
//! committed records, outside the turn.

use mainstay_kube_base::lister::{Read, View};
use mainstay_kube_base::storage::{
    Attempts, SharedKey, Transaction, Write, Written, storage_error,
};
use mainstay_machinery::status::ApiError;

use super::Registry;
use super::current::revision_of;

impl Registry {
    /// Makes the transactions that `plan` returns, again while only the side writes of the first one
    /// conflict. Returns an outcome for each, and the rest of the plan.
    pub(super) async fn transact_shared<T>(
        &self,
        attempts: &mut Attempts<'_>,
        shared: &[SharedKey],
        plan: impl AsyncFn(View<'_>) -> Result<(Vec<Transaction>, T), ApiError>,
    ) -> Result<(Vec<Written>, T), ApiError> {
        let mut read = Read::Local;
        let mut reads_records = !shared.is_empty();
        loop {
            attempts.share(shared).await?;
            let view = View { read, group: attempts.group() };
            let planned = match plan(view).await {
                Err(error) if view.is_current() || !reads_records => return Err(error),
                Ok((all, _))
                    if attempts.has_permit() && self.would_fail(&all[0].write, view).await? =>
                {
                    None
                }
                planned => planned.ok(),
            };
            if let Some((transactions, rest)) = planned {
                let expected = transactions[0].write.expected_revision;
                let outcomes = attempts.submit(&self.storage, transactions).await;
                let outcomes: Vec<Written> =
                    outcomes.into_iter().collect::<Result<_, _>>().map_err(storage_error)?;
                if !matches!(&outcomes[0], Written::Lost(found) if revision_of(found.as_ref()) == expected)
                {
                    return Ok((outcomes, rest));
                }
                read = self.read_after_conflict();
            } else {
                attempts.leave_group().await;
                let (transactions, rest) = Box::pin(plan(View::QUORUM)).await?;
                let Write { key, expected_revision, .. } = &transactions[0].write;
                let (found, _) = self.storage.get(key).await.map_err(storage_error)?;
                if revision_of(found.as_ref()) != *expected_revision {
                    return Ok((vec![Written::Lost(found); transactions.len()], rest));
                }
                read = Read::Quorum;
            }
            reads_records = true;
            attempts.retry()?;
        }
    }

    /// Whether the write is known to conflict, which would also fail the rest of its group.
    async fn would_fail(&self, write: &Write, view: View<'_>) -> Result<bool, ApiError> {
        Ok(self.storage.properties().has_local_reads
            && revision_of(view.get(&*self.reader, &write.key).await?.as_ref())
                != write.expected_revision)
    }

    /// A member reports a conflict only when it has applied the write that caused it. The cache of an
    /// external etcd may still lack that.
    pub(super) fn read_after_conflict(&self) -> Read {
        if self.storage.properties().has_local_reads { Read::Local } else { Read::Quorum }
    }
}
