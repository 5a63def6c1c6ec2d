//! Membership changes, one at a time; member attributes.
//!
//! An added member's URLs are committed as a document before the membership entry, so that every
//! member that learns of it can reach it.

use std::collections::{BTreeSet, VecDeque};

use bytes::Bytes;
use mainstay_raft::{Change, ChangeError, ProposeError, Transition};

use super::leadership::raft_driver::Phase;
use super::write::committing::AfterCommit;
use super::write::forwarding::ForwardedRequest;
use super::{GlobalRequestId, Outbox, StoreController, reply};
use crate::cluster::{self, ClusterStatus, MemberChange, MemberInfo, MemberUpdate};
use crate::effect::Control;
use crate::error::StoreError;
use crate::limits;
use crate::log::EntryKind;
use crate::log::raw::RawBatch;
use crate::message::{Request, Response};
use crate::reconfiguration::{self, Reconfiguration, Situation};
use crate::shared::Shared;

/// The stage of the change in progress.
#[derive(Debug)]
enum Stage {
    /// The member's document is being committed.
    Documenting,
    /// Waiting for Raft to accept the proposal.
    Proposing,
    /// Its entry has this index.
    Committing(u64),
}

#[derive(Debug, Default)]
pub(super) struct MembershipChanges {
    waiting: VecDeque<(GlobalRequestId, MemberChange)>,
    current: Option<(GlobalRequestId, MemberChange, Stage)>,
}

impl MembershipChanges {
    pub(super) fn has_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    pub(super) fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.current.is_none()
    }

    /// Whether the change in progress removes this member.
    pub(super) fn removes(&self, member: u64) -> bool {
        matches!(self.current, Some((_, MemberChange::Remove { id }, _)) if id == member)
    }

    /// The document about the current change is committed.
    pub(super) fn documented(&mut self) {
        if let Some((_, _, stage @ Stage::Documenting)) = &mut self.current {
            *stage = Stage::Proposing;
        }
    }

    /// Drops all changes after a loss of leadership and returns their waiters.
    pub(super) fn abandon(&mut self) -> Vec<GlobalRequestId> {
        let current = self.current.take().map(|(requester, ..)| requester);
        self.waiting.drain(..).map(|(requester, _)| requester).chain(current).collect()
    }

    /// Takes the waiter of a change that is committed by this index. A leader that removes itself
    /// steps down at that point.
    fn take_committed(&mut self, committed: u64) -> Option<GlobalRequestId> {
        let done = |(_, _, stage): &mut (_, _, Stage)| matches!(stage, Stage::Committing(index) if *index <= committed);
        self.current.take_if(done).map(|(requester, ..)| requester)
    }
}

impl StoreController {
    /// The members, as far as this one knows.
    pub fn members(&self) -> Vec<MemberInfo> {
        let membership = self.sequencer.node().membership();
        let mut members = cluster::members(membership, |name| self.documents.get(name));
        cluster::add_initial_attributes(&mut members, &self.cluster.initial_members);
        // A vote counts once it is in the log, and so must the address, which was committed before it.
        for member in members.iter_mut().filter(|member| member.peer_urls.is_empty()) {
            member.peer_urls =
                self.unapplied_attributes(member.id).next().unwrap_or_default().peer_urls;
        }
        members
    }

    /// The attributes of a member in the entries that are not applied, oldest first.
    fn unapplied_attributes(&self, id: u64) -> impl Iterator<Item = MemberInfo> {
        let contents = self.unapplied_documents(MemberInfo::document_name(id));
        contents.filter_map(|content| MemberInfo::decode(&content))
    }

    /// The contents of a document in those entries.
    pub(crate) fn unapplied_documents(&self, wanted: Bytes) -> impl Iterator<Item = Bytes> {
        let tail = self.is_clustered().then(|| self.sequencer.tail().readable());
        let entries = tail.into_iter().flatten().filter(|entry| entry.kind == EntryKind::Normal);
        entries.filter_map(|entry| RawBatch::of(entry).ok()).filter_map(move |batch| {
            batch.controls().find_map(|control| match control {
                Control::Document { name, content } if *name == wanted => Some(content.clone()),
                _ => None,
            })
        })
    }

    /// The members, for one that starts without data at these URLs. A name tells it that it has run before
    /// and must not count as the same voter, so it gets one on any evidence of that.
    pub(crate) fn members_for_joiner(&self, peer_urls: &[String]) -> Vec<MemberInfo> {
        let mut members = self.members();
        let is_joiner =
            |member: &&mut MemberInfo| member.peer_urls.iter().any(|url| peer_urls.contains(url));
        if let Some(joiner) =
            members.iter_mut().find(is_joiner).filter(|joiner| joiner.name.is_empty())
            && (self.cluster.peer_activity.have_promised.contains(&joiner.id)
                || self.unapplied_attributes(joiner.id).any(|known| !known.name.is_empty()))
        {
            joiner.name = format!("{:x}", joiner.id);
        }
        members
    }

    /// Sets the URLs and names of the initial configuration, used for members that have not published
    /// theirs.
    pub(crate) fn set_initial_members(&mut self, members: Vec<MemberInfo>) {
        self.cluster.initial_members = members;
    }

    pub(super) fn status(&self, shared: &Shared) -> ClusterStatus {
        let node = self.sequencer.node();
        ClusterStatus {
            member_id: node.id(),
            leader: node.leader(),
            term: node.term(),
            last_index: node.last_index(),
            committed_index: node.commit(),
            applied_index: shared.committed_index(),
            is_learner: node.membership().is_learner(node.id()),
        }
    }

    /// The ids of members whose removal is committed.
    ///
    /// Others count as removed once the leader has marked them, which is after it has responded to
    /// the removal. A single node does not wait for the mark: after `--force-new-cluster` it must
    /// refuse its former peers from the start.
    pub(crate) fn removed_members(&self) -> Vec<u64> {
        let node = self.sequencer.node();
        let documents = self.documents.iter().filter(|(_, content)| content.is_empty());
        let marked = documents.filter_map(|(name, _)| MemberInfo::id_of_document(name));
        let mut former = node.former_members();
        if self.is_clustered() {
            let applied = node.membership_at(self.sequencer.tail().applied_index());
            let has_left = applied.is_some_and(|applied| !applied.contains(node.id()));
            former.retain(|id| *id == node.id() && has_left);
        }
        let removed: BTreeSet<u64> = marked.chain(former).collect();
        removed.into_iter().filter(|id| !node.membership().contains(*id)).collect()
    }

    /// Marks former members as removed by writing an empty document for each. Usually the leader
    /// that removed them has done so.
    pub(super) fn forget_former_members(&mut self) {
        let node = self.sequencer.node();
        let members = node.membership().members();
        let is_former = |name: &Bytes| {
            MemberInfo::id_of_document(name).is_some_and(|id| !members.contains(&id))
        };
        let written = self.documents.keys().filter(|name| is_former(name)).cloned();
        let logged = node.former_members().into_iter().map(MemberInfo::document_name);
        let is_marked_removed =
            |name: &Bytes| self.documents.get(name).is_some_and(Bytes::is_empty);
        let former: BTreeSet<Bytes> =
            written.chain(logged).filter(|name| !is_marked_removed(name)).collect();
        for name in former {
            self.order_document(name, Bytes::new(), AfterCommit::Nothing);
        }
    }

    /// Responds to the membership change that ended this member's leadership.
    pub(super) fn finish_change(&mut self, outbox: &mut Outbox<'_>) {
        let committed = self.sequencer.node().commit();
        if let Some(requester) = self.cluster.reconfiguring.take_committed(committed) {
            reply(requester, Ok(Response::Members(self.members())), outbox);
        }
    }

    /// Responds to the forwarded requests to remove this member, whose removal is committed. The
    /// leader disconnects it, so the leader's own response may never arrive.
    pub(super) fn confirm_own_removal(&mut self, outbox: &mut Outbox<'_>) {
        let own_id = self.sequencer.node().id();
        for requester in self.cluster.forwarding.take_removals(own_id) {
            let mut members = self.members();
            members.retain(|member| member.id != own_id);
            reply(requester, Ok(Response::Members(members)), outbox);
        }
    }

    /// Handles a request that waited for this member to lead. A retried removal of the previous
    /// leader may already have succeeded.
    pub(super) fn decide_waiting(
        &mut self,
        ForwardedRequest { requester, request, may_have_removed, .. }: ForwardedRequest,
        now_ms: u64,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        if may_have_removed
            && let Request::ChangeMember(MemberChange::Remove { id }) = &request
            && !self.sequencer.node().membership().contains(*id)
        {
            return reply(requester, Ok(Response::Members(self.members())), outbox);
        }
        self.decide(requester, request, now_ms, shared, outbox);
    }

    /// Queues a membership change.
    pub(super) fn change_member(
        &mut self,
        requester: GlobalRequestId,
        change: MemberChange,
        outbox: &mut Outbox<'_>,
    ) {
        if let Err(error) = self.check_change(&change) {
            return self.reply_confirmed(requester, Err(error), outbox);
        }
        if self.cluster.reconfiguring.waiting.len() >= limits::MEMBER_CHANGES {
            return reply(requester, Err(StoreError::TooManyRequests), outbox);
        }
        self.cluster.reconfiguring.waiting.push_back((requester, change));
        if self.cluster.phase == Phase::SingleNode {
            self.sequencer.hold();
            outbox.out.pump = true;
        }
        self.cluster.raft_pending = true;
    }

    fn check_change(&self, change: &MemberChange) -> Result<(), StoreError> {
        let members = self.members();
        reconfiguration::check_change(&self.situation(&members), change)
    }

    fn situation<'a>(&'a self, members: &'a [MemberInfo]) -> Situation<'a> {
        let rules = &self.cluster.rules;
        Situation {
            members,
            own_id: self.sequencer.node().id(),
            heard_lately: self.cluster.peer_activity.active_within(rules.election_ms),
            rules: Reconfiguration {
                strict: rules.strict_reconfig,
                learners_max: rules.max_learners,
            },
        }
    }

    /// Advances the current change, or begins the next.
    pub(super) fn reconfigure(&mut self, shared: &Shared, outbox: &mut Outbox<'_>) {
        if !matches!(self.cluster.phase, Phase::Leading { .. }) {
            return;
        }
        if self.cluster.reconfiguring.current.is_none()
            && let Some((requester, change)) = self.cluster.reconfiguring.waiting.pop_front()
        {
            self.begin_change(requester, change, outbox);
        }
        let removes_leader = self.cluster.reconfiguring.removes(self.sequencer.node().id());
        let Some((requester, change, stage)) = self.cluster.reconfiguring.current.take() else {
            return;
        };
        let stage = match stage {
            Stage::Documenting => Stage::Documenting,
            Stage::Proposing if removes_leader && !self.drain(shared) => Stage::Proposing,
            Stage::Proposing => match self.propose_change(&change) {
                Ok(stage) => stage,
                Err(error) => return reply(requester, Err(error), outbox),
            },
            Stage::Committing(index) if index <= shared.committed_index() => {
                if let MemberChange::Remove { id } = change {
                    let name = MemberInfo::document_name(id);
                    let content = Bytes::new();
                    self.order_document(name, content, AfterCommit::Nothing);
                    outbox.out.pump = true;
                }
                return reply(requester, Ok(Response::Members(self.members())), outbox);
            }
            committing @ Stage::Committing(_) => committing,
        };
        self.cluster.reconfiguring.current = Some((requester, change, stage));
    }

    fn begin_change(
        &mut self,
        requester: GlobalRequestId,
        change: MemberChange,
        outbox: &mut Outbox<'_>,
    ) {
        // Earlier changes may have invalidated it.
        if let Err(error) = self.check_change(&change) {
            return reply(requester, Err(error), outbox);
        }
        let stage = match &change {
            MemberChange::Add { id, peer_urls, .. } => {
                let peer_urls = peer_urls.clone();
                let info = MemberInfo { peer_urls, ..MemberInfo::default() };
                let name = MemberInfo::document_name(*id);
                let content = info.encode();
                self.order_document(name, content, AfterCommit::ContinueChange);
                outbox.out.pump = true;
                Stage::Documenting
            }
            MemberChange::Remove { .. } | MemberChange::Promote { .. } => Stage::Proposing,
        };
        self.cluster.reconfiguring.current = Some((requester, change, stage));
    }

    fn propose_change(&mut self, change: &MemberChange) -> Result<Stage, StoreError> {
        let change = match *change {
            MemberChange::Add { id, is_learner: true, .. } => Change::AddLearner(id),
            MemberChange::Add { id, .. } => Change::AddVoter(id),
            MemberChange::Remove { id } => Change::Remove(id),
            MemberChange::Promote { id } => Change::Promote(id),
        };
        match self.sequencer.node_mut().propose_change(&[change], Transition::Auto) {
            Ok(index) => {
                self.cluster.raft_pending = true;
                Ok(Stage::Committing(index))
            }
            Err(error) => match refusal(error) {
                Some(error) => Err(error),
                // Retried at the next tick.
                None => Ok(Stage::Proposing),
            },
        }
    }

    /// Updates a member's attributes.
    pub(super) fn update_member(
        &mut self,
        requester: GlobalRequestId,
        update: MemberUpdate,
        outbox: &mut Outbox<'_>,
    ) {
        let members = self.members();
        let name = MemberInfo::document_name(update.id);
        let ordered = self.ordered_document(&name).and_then(|content| MemberInfo::decode(content));
        let known = members.iter().find(|member| member.id == update.id);
        let Some(known) = known.map(|known| ordered.unwrap_or_else(|| known.clone())) else {
            return self.reply_confirmed(
                requester,
                Err(StoreError::MemberNotFound(update.id)),
                outbox,
            );
        };
        if let Err(error) = reconfiguration::check_update(&self.situation(&members), &update) {
            return self.reply_confirmed(requester, Err(error), outbox);
        }
        let info = MemberInfo {
            name: update.name.unwrap_or(known.name),
            peer_urls: update.peer_urls.unwrap_or(known.peer_urls),
            client_urls: update.client_urls.unwrap_or(known.client_urls),
            ..known
        };
        self.order_document(name, info.encode(), AfterCommit::RespondWithMembers(requester));
    }
}

/// Translates Raft's rejection of a change; `None` if it is transient.
fn refusal(error: ChangeError) -> Option<StoreError> {
    Some(match error {
        ChangeError::Propose(ProposeError::NotLeader) => StoreError::NotLeader,
        ChangeError::Propose(_)
        | ChangeError::Pending { .. }
        | ChangeError::TermNotStarted
        | ChangeError::Joint
        | ChangeError::NotJoint => return None,
        ChangeError::Exists { id } => StoreError::MemberExists(id),
        ChangeError::Unknown { id } => StoreError::MemberNotFound(id),
        ChangeError::NotLearner { id } => StoreError::MemberNotLearner(id),
        ChangeError::NotCaughtUp { id, .. } => StoreError::LearnerNotReady(id),
        ChangeError::NoVoter => StoreError::NotEnoughStartedMembers,
        ChangeError::TooMany => StoreError::TooManyRequests,
    })
}
