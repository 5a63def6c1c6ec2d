//! A core's handling of leadership changes. On the leader, cores evaluate requests before they are
//! committed. When leadership is lost, they all roll back before anything else is applied.

mod departure;
pub(super) mod disk_monitor;
mod disk_reports;
mod follower_commit;
pub(super) mod incarnation;
pub(super) mod installing;
pub(super) mod member_leadership;
mod progress;
pub(super) mod raft_driver;
pub(super) mod stopping;
mod transfer;

use super::{GlobalRequestId, Output, Replica};
use crate::error::StoreError;
use crate::message::{LeadershipEpoch, Message};
use crate::record::Record;
use crate::shard::RequestId;
use crate::shares::InstalledShare;
use crate::watch::ChangeSummary;

impl Replica {
    /// Whether requests are evaluated here.
    pub(super) fn leads(&self) -> bool {
        !self.epoch.is_multiple_of(2)
    }

    /// Requests are evaluated on this core from now on. Another core may have heard of it first.
    pub(super) fn take_lead(&mut self, epoch: LeadershipEpoch) {
        assert!(!epoch.is_multiple_of(2) && epoch >= self.epoch, "{epoch} after {}", self.epoch);
        assert!(self.stepping_down.is_none(), "the previous epoch has ended on all cores");
        self.epoch = epoch;
    }

    /// Rolls back uncommitted changes.
    pub(super) fn step_down(&mut self, epoch: LeadershipEpoch, out: &mut Output) {
        assert!(epoch.is_multiple_of(2) && epoch > self.epoch, "{epoch} after {}", self.epoch);
        self.epoch = epoch;
        self.revoke_admissions();
        self.fail_pending_responses(out);
        self.fail_unconfirmed(out);
        let committed = self.shared.committed_revision();
        let deferred: Vec<RequestId> = self.shard.rollback(committed);
        for request in deferred {
            self.refuse(GlobalRequestId::unpack(request), StoreError::LeaderChanged, out);
        }
        for (_, requester, _) in std::mem::take(&mut self.unknown_lease) {
            self.refuse(requester, StoreError::LeaderChanged, out);
        }
        self.ending_leases.clear();
        self.holds.clear();
        self.waiting_gathers.clear();
        self.collecting.clear();
        self.note_usage();
        self.stepping_down = Some(epoch);
        out.work = true;
        self.finish_stepping_down(out);
    }

    /// Reports the rollback once a committed bulk deletion is complete, since nothing is frozen any
    /// more.
    pub(super) fn finish_stepping_down(&mut self, out: &mut Output) {
        if !self.shard.is_ending()
            && let Some(epoch) = self.stepping_down.take()
        {
            self.send(0, Message::SteppedDown { epoch }, out);
        }
    }

    /// Handles [`Message::Replicate`].
    pub(super) fn replicate(&mut self, job: u64, records: Vec<Record>, out: &mut Output) {
        assert!(!self.leads() && self.stepping_down.is_none(), "nobody else changes anything");
        let mailbox = self.shared.mailbox(self.core);
        let share = mailbox.lock().to_install.pop_front();
        if let Some(share) = share {
            let mut installed = InstalledShare::default();
            let is_first = share.numbers.start == 0;
            let mut deleted_bytes =
                if is_first { crate::limits::DETACHED_DELETED_BYTES } else { 0 };
            for logged in share.changes(self.placement, self.core) {
                let change = self.shard.install_logged(&logged, &mut deleted_bytes);
                installed.summary.add(ChangeSummary::of(&change));
                installed.changes.push(change);
            }
            mailbox.lock().installed.push_back(installed);
        }
        let previous = records.into_iter().map(|record| self.shard.install(record)).collect();
        self.note_usage();
        self.send(0, Message::Replicated { job, previous }, out);
    }
}
