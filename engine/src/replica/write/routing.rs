//! Which core evaluates a transaction: the owner of its keys, also if it [compares](crate::compare_cache)
//! those of others, or else the coordinator.

use crate::error::StoreError;
use crate::message::{LeadershipEpoch, Message, Request, RequestId};
use crate::replica::owner::{self, Owner, has_intervals};
use crate::replica::{GlobalRequestId, Output, Replica};
use crate::request::{Compare, KeyRange, Transaction};

/// Set in the ID of a [`Message::Evaluate`] that goes back to the requester's core.
const RETURNED: RequestId = 1 << 63;

impl Replica {
    pub(in crate::replica) fn evaluator_of(&self, transaction: &Transaction) -> Owner {
        if owner::kept_values(transaction) > crate::limits::KEPT_VALUES_ON_A_CORE {
            return Owner::Many;
        }
        match owner::of_transaction(transaction, self.placement) {
            Owner::One(core)
                if core == self.core
                    && has_intervals(transaction)
                    && self.is_large(transaction) =>
            {
                Owner::Many
            }
            Owner::One(core) => Owner::One(core),
            Owner::Many => match owner::of_operations(transaction, self.placement) {
                Owner::One(core) if self.has_copies_for(core, transaction) => Owner::One(core),
                _ => Owner::Many,
            },
        }
    }

    fn has_copies_for(&self, core: usize, transaction: &Transaction) -> bool {
        let copies = self.shared.compare_cache().read();
        let is_known =
            |one: &Compare| owner::is_on(core, &one.range, self.placement) || copies.confirm(one);
        transaction.compares.iter().all(is_known)
    }

    /// Handles [`Message::Evaluate`].
    pub(in crate::replica) fn receive_transaction(
        &mut self,
        requester: GlobalRequestId,
        transaction: Transaction,
        epoch: LeadershipEpoch,
        out: &mut Output,
    ) {
        if epoch > self.epoch {
            self.take_lead(epoch);
        }
        let returned = (requester.local_id() & RETURNED != 0).then(|| GlobalRequestId {
            core: self.core,
            local_id: requester.local_id() & !RETURNED,
        });
        match returned {
            _ if epoch != self.epoch => {
                self.refuse(returned.unwrap_or(requester), StoreError::LeaderChanged, out);
            }
            Some(requester) => self.leave_to_coordinator(requester, transaction, out),
            None => self.evaluate(requester, transaction, out),
        }
    }

    pub(super) fn compares_other_shards(&self, transaction: &Transaction) -> bool {
        let is_own = |one: &Compare| owner::is_on(self.core, &one.range, self.placement);
        self.placement.cores() > 1 && !transaction.compares.iter().all(is_own)
    }

    pub(super) fn evaluate_with_copies(
        &mut self,
        requester: GlobalRequestId,
        transaction: Transaction,
        out: &mut Output,
    ) {
        let shared = &self.shared;
        // The check of the memory quota needs all keys.
        if shared.may_lack_space() {
            return self.leave_to_coordinator(requester, transaction, out);
        }
        let is_own = |range: &KeyRange| owner::is_on(self.core, range, self.placement);
        let visible = || shared.visible_revision();
        let take = &mut || shared.take_revision();
        match self.shard.evaluate_with_copies(transaction, is_own, visible, take) {
            Ok(outcome) => self.finish(requester, outcome, out),
            Err(transaction) => self.leave_to_coordinator(requester, transaction, out),
        }
    }

    /// Only the core that has admitted a request can forward it.
    fn leave_to_coordinator(
        &mut self,
        requester: GlobalRequestId,
        transaction: Transaction,
        out: &mut Output,
    ) {
        if requester.core == self.core {
            return self.forward(requester.local_id(), Request::Transact(transaction), out);
        }
        let request_id = requester.local_id() | RETURNED;
        let message = Message::Evaluate { request_id, transaction, epoch: self.epoch };
        self.send(requester.core, message, out);
    }
}
