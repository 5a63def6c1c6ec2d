//! Tells the [timings](mainstay_runtime::timing) of requests what they wait for in the store.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;

use mainstay_runtime::poller::events_waited_since_us;
use mainstay_runtime::timer::monotonic_us;
use mainstay_runtime::timing::commit::Clock;
use mainstay_runtime::timing::{self, Stage, StageGuard};

use super::CoreState;

pub(super) struct Stages {
    clock: Clock,
    /// The committed index, and what the next entry waits for.
    commit_wait: Cell<Option<(u64, Stage)>>,
    /// The requests at the read barrier, each with its round, in order.
    reads: RefCell<VecDeque<(u64, StageGuard)>>,
}

impl Stages {
    pub(super) fn new() -> Stages {
        Stages {
            clock: Clock::of_server(),
            commit_wait: Cell::default(),
            reads: RefCell::default(),
        }
    }
}

impl CoreState {
    /// Keeps the current request in [`Stage::ReadIndex`] until this round of the read barrier ends.
    pub(super) fn time_read_round(&self, round: u64) {
        self.stages
            .reads
            .borrow_mut()
            .extend(timing::enter(Stage::ReadIndex).map(|guard| (round, guard)));
    }

    /// Follows each step of the replica.
    pub(super) fn update_stages(&self) {
        let has_ended = |read: &mut (u64, _)| self.replica.borrow().has_ended_read_round(read.0);
        while self.stages.reads.borrow_mut().pop_front_if(has_ended).is_some() {}
        let Some(wal) = &self.wal else { return };
        let committed = self.shared.committed_index();
        let is_clustered = self.shared.is_clustered();
        let cause = if is_clustered && self.shared.leader() == 0 {
            Stage::Leader
        } else if is_clustered && wal.durable_index() > committed {
            Stage::Quorum
        } else if wal.is_writing() {
            Stage::Disk
        } else if is_clustered && !self.shared.is_leader() {
            Stage::Leader
        } else {
            Stage::Store
        };
        if self.stages.commit_wait.replace(Some((committed, cause))) != Some((committed, cause)) {
            self.stages.clock.switch(cause, events_waited_since_us(), monotonic_us());
        }
    }
}
