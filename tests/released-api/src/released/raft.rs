// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_raft as T_;
    const _: () = { use raft::{Body, Change, ChangeError, Config, Damage, EntriesWanted, Entry, EntryKind, HardState, Install, MEMBERS, Membership, Message, Node, Options, Peer, PeerState, ProposeError, ReadError, ReadState, Ready, RepairAnswer, Role, Snapshot, SnapshotPart, SnapshotWanted, StepError, TransferError, Transition, read_index, repair}; };
    fn MEMBERS() { let _: usize = T_::MEMBERS; }
};

const _: () = { use raft::Body as T_;
    fn members_(value: &T_) { members!(value, [T_::VoteRequest { pre: bool, last_index: u64, last_term: u64, transfer: bool }, T_::VoteResponse { pre: bool, granted: bool }, T_::Append { prev_index: u64, prev_term: u64, entries: Vec<raft::Entry>, commit: u64 }, T_::AppendResponse { verified: u64, durable: u64 }, T_::AppendRejected { prev_index: u64, hint_index: u64, hint_term: u64 }, T_::Heartbeat { round: u64, tick: u64, commit: u64 }, T_::HeartbeatResponse { round: u64, tick: u64, verified: u64 }, T_::TimeoutNow {}, T_::StaleTerm {}, T_::ReadRequest { context: u64 }, T_::ReadResponse { context: u64, index: u64 }, T_::SnapshotPart { 0: raft::SnapshotPart }, T_::SnapshotResponse { snapshot: raft::Snapshot, received: u64 }, T_::RepairRequest { index: u64, entry_term: u64 }, T_::RepairResponse { index: u64, entry_term: u64, answer: raft::RepairAnswer }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Change as T_;
    fn members_(value: &T_) { members!(value, [T_::AddVoter { 0: u64 }, T_::AddLearner { 0: u64 }, T_::Promote { 0: u64 }, T_::Demote { 0: u64 }, T_::Remove { 0: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::ChangeError as T_;
    fn members_(value: &T_) { members!(value, [T_::Propose { 0: raft::ProposeError }, T_::Pending { index: u64 }, T_::TermNotStarted {}, T_::Joint {}, T_::NotJoint {}, T_::Exists { id: u64 }, T_::Unknown { id: u64 }, T_::NotLearner { id: u64 }, T_::NotCaughtUp { id: u64, behind: u64 }, T_::NoVoter {}, T_::TooMany {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + From<raft::ProposeError> + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use raft::Config as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: u64, voters: Vec<u64>, hard_state: raft::HardState, last_index: u64, last_term: u64, incarnation: u64, memberships: Vec<(u64, raft::Membership)>, base_index: u64, base_term: u64, terms: Vec<(u64, u64)>, applied: u64, damaged: Vec<raft::Damage>, partial_snapshot: Option<(raft::Snapshot, u64)>, seed: u64, options: raft::Options }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use raft::Damage as T_;
    fn members_(value: &T_) { members!(value, [T_ { index: u64, term: u64, kind: raft::EntryKind }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::EntriesWanted as T_;
    fn members_(value: &T_) { members!(value, [T_ { from: u64, to: u64, max_bytes: usize }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Entry as T_;
    fn members_(value: &T_) { members!(value, [T_ { index: u64, term: u64, kind: raft::EntryKind, data: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::EntryKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Normal {}, T_::Membership {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::HardState as T_;
    fn members_(value: &T_) { members!(value, [T_ { term: u64, vote: u64, commit: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Install as T_;
    fn members_(value: &T_) { members!(value, [T_ { snapshot: raft::Snapshot, keeps_tail: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Membership as T_;
    fn changed(_0: &T_, _1: &[raft::Change], _2: raft::Transition) -> Result<T_, raft::ChangeError> { T_::changed(_0, _1, _2) }
    fn contains(_0: &T_, _1: u64) -> bool { T_::contains(_0, _1) }
    fn decode(_0: &[u8]) -> Option<T_> { T_::decode(_0) }
    fn encode(_0: &T_) -> Bytes { T_::encode(_0) }
    fn incarnation(_0: &T_, _1: u64) -> u64 { T_::incarnation(_0, _1) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn is_joint(_0: &T_) -> bool { T_::is_joint(_0) }
    fn is_learner(_0: &T_, _1: u64) -> bool { T_::is_learner(_0, _1) }
    fn is_voter(_0: &T_, _1: u64) -> bool { T_::is_voter(_0, _1) }
    fn left(_0: &T_) -> Result<T_, raft::ChangeError> { T_::left(_0) }
    fn members(_0: &T_) -> Vec<u64> { T_::members(_0) }
    fn members_(value: &T_) { members!(value, [T_ { voters: Vec<u64>, outgoing: Vec<u64>, learners: Vec<u64>, learners_next: Vec<u64>, returning: Vec<u64>, incarnations: Vec<(u64, u64)>, auto_leave: bool }]) }
    fn of_voters(_0: &[u64]) -> T_ { T_::of_voters(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Message as T_;
    fn members_(value: &T_) { members!(value, [T_ { from: u64, to: u64, term: u64, incarnation: u64, body: raft::Body }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Node as T_;
    fn applied(_0: &mut T_, _1: u64) { T_::applied(_0, _1) }
    fn campaign(_0: &mut T_) { T_::campaign(_0) }
    fn commit(_0: &T_) -> u64 { T_::commit(_0) }
    fn compact(_0: &mut T_, _1: u64) -> bool { T_::compact(_0, _1) }
    fn damaged(_0: &mut T_, _1: raft::Damage) { T_::damaged(_0, _1) }
    fn damages<'this>(_0: &'this T_) -> impl Iterator<Item = &'this raft::Damage> { T_::damages(_0) }
    fn entries_compacted(_0: &mut T_, _1: u64) { T_::entries_compacted(_0, _1) }
    fn entries_read(_0: &mut T_, _1: Vec<raft::Entry>) { T_::entries_read(_0, _1) }
    fn former_members(_0: &T_) -> Vec<u64> { T_::former_members(_0) }
    fn give_up_leading(_0: &mut T_) { T_::give_up_leading(_0) }
    fn hard_state(_0: &T_) -> raft::HardState { T_::hard_state(_0) }
    fn id(_0: &T_) -> u64 { T_::id(_0) }
    fn is_alone(_0: &T_) -> bool { T_::is_alone(_0) }
    fn is_quorum(_0: &T_, _1: impl Fn(u64) -> bool) -> bool { T_::is_quorum(_0, _1) }
    fn last_index(_0: &T_) -> u64 { T_::last_index(_0) }
    fn leader(_0: &T_) -> u64 { T_::leader(_0) }
    fn may_propose(_0: &T_) -> Result<(), raft::ProposeError> { T_::may_propose(_0) }
    fn membership<'this>(_0: &'this T_) -> &'this raft::Membership { T_::membership(_0) }
    fn membership_at<'this>(_0: &'this T_, _1: u64) -> Option<&'this raft::Membership> { T_::membership_at(_0, _1) }
    fn new(_0: raft::Config) -> T_ { T_::new(_0) }
    fn peers(_0: &T_) -> std::collections::BTreeMap<u64, raft::Peer> { T_::peers(_0) }
    fn persisted(_0: &mut T_, _1: u64) -> u64 { T_::persisted(_0, _1) }
    fn propose(_0: &mut T_, _1: Bytes) -> Result<u64, raft::ProposeError> { T_::propose(_0, _1) }
    fn propose_change(_0: &mut T_, _1: &[raft::Change], _2: raft::Transition) -> Result<u64, raft::ChangeError> { T_::propose_change(_0, _1, _2) }
    fn propose_leave(_0: &mut T_) -> Result<u64, raft::ChangeError> { T_::propose_leave(_0) }
    fn read_index(_0: &mut T_, _1: u64) -> Result<(), raft::ReadError> { T_::read_index(_0, _1) }
    fn ready(_0: &mut T_) -> raft::Ready { T_::ready(_0) }
    fn role(_0: &T_) -> raft::Role { T_::role(_0) }
    fn snapshot_installed(_0: &mut T_) { T_::snapshot_installed(_0) }
    fn snapshot_part(_0: &mut T_, _1: u64, _2: (u64, u64), _3: u64, _4: Bytes, _5: bool) { T_::snapshot_part(_0, _1, _2, _3, _4, _5) }
    fn snapshot_unavailable(_0: &mut T_, _1: u64) { T_::snapshot_unavailable(_0, _1) }
    fn step(_0: &mut T_, _1: u64, _2: raft::Message) -> Result<(), raft::StepError> { T_::step(_0, _1, _2) }
    fn suspect_leader(_0: &mut T_) { T_::suspect_leader(_0) }
    fn term(_0: &T_) -> u64 { T_::term(_0) }
    fn term_at(_0: &T_, _1: u64) -> Option<u64> { T_::term_at(_0, _1) }
    fn tick(_0: &mut T_) { T_::tick(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn transfer_leader(_0: &mut T_, _1: u64) -> Result<(), raft::TransferError> { T_::transfer_leader(_0, _1) }
    fn written(_0: &mut T_, _1: u64) -> u64 { T_::written(_0, _1) }
};

const _: () = { use raft::Options as T_;
    fn members_(value: &T_) { members!(value, [T_ { election_ticks: u32, heartbeat_ticks: u32, pre_vote: bool, check_quorum: bool, lease_reads: bool, lease_drift_ticks: u32, message_bytes: usize, entry_bytes: usize, inflight_messages: usize, inflight_bytes: usize, cache_bytes: usize, uncommitted_entries: u64, uncommitted_bytes: u64, pending_reads: usize, snapshot_part_bytes: usize, repairs_at_once: usize }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Peer as T_;
    fn members_(value: &T_) { members!(value, [T_ { state: raft::PeerState, matched: u64, next: u64, in_flight: usize, caught_up: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::PeerState as T_;
    fn members_(value: &T_) { members!(value, [T_::Probe {}, T_::Replicate {}, T_::Snapshot {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::ProposeError as T_;
    fn members_(value: &T_) { members!(value, [T_::NotLeader {}, T_::Transferring { to: u64 }, T_::TooManyUncommitted { entries: u64, bytes: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, raft::ChangeError: From<T_> {}
};

const _: () = { use raft::ReadError as T_;
    fn members_(value: &T_) { members!(value, [T_::NoLeader {}, T_::TooMany { pending: usize }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use raft::ReadState as T_;
    fn members_(value: &T_) { members!(value, [T_ { context: u64, index: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Ready as T_;
    fn members_(value: &T_) { members!(value, [T_ { write: u64, hard_state: Option<raft::HardState>, entries: Vec<raft::Entry>, repairs: Vec<raft::Entry>, snapshot_parts: Vec<raft::SnapshotPart>, commit: u64, messages: Vec<raft::Message>, entries_wanted: Vec<raft::EntriesWanted>, snapshots_wanted: Vec<raft::SnapshotWanted>, install: Option<Box<raft::Install>>, reads: Vec<raft::ReadState>, failed_reads: Vec<u64>, membership: Option<Box<raft::Membership>> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::RepairAnswer as T_;
    fn members_(value: &T_) { members!(value, [T_::Intact { 0: raft::Entry }, T_::Absent {}, T_::Unknown {}, T_::Compacted {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Role as T_;
    fn members_(value: &T_) { members!(value, [T_::Follower {}, T_::PreCandidate {}, T_::Candidate {}, T_::Leader {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Snapshot as T_;
    fn members_(value: &T_) { members!(value, [T_ { index: u64, term: u64, fingerprint: u64, membership: raft::Membership }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::SnapshotPart as T_;
    fn members_(value: &T_) { members!(value, [T_ { snapshot: raft::Snapshot, offset: u64, data: Bytes, done: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::SnapshotWanted as T_;
    fn members_(value: &T_) { members!(value, [T_ { to: u64, snapshot: Option<raft::Snapshot>, offset: u64, max_bytes: usize }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::StepError as T_;
    fn members_(value: &T_) { members!(value, [T_::WrongRecipient { to: u64 }, T_::WrongSender { from: u64, claimed: u64 }, T_::Malformed { from: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use raft::TransferError as T_;
    fn members_(value: &T_) { members!(value, [T_::NotLeader {}, T_::NotVoter { to: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use raft::Transition as T_;
    fn members_(value: &T_) { members!(value, [T_::Auto {}, T_::Joint {}, T_::JointUntilLeft {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::read_index as T_;
    const _: () = { use raft::read_index::{}; };
};

const _: () = { use raft::repair as T_;
    const _: () = { use raft::repair::{}; };
};

const _: () = { use mainstay_raft as T_;
    const _: () = { use raft::{Body, Change, ChangeError, Config, Damage, EntriesWanted, Entry, EntryKind, HardState, Install, MEMBERS, Membership, Message, Node, Options, Peer, PeerState, ProposeError, ReadError, ReadState, Ready, RepairResult, Role, Snapshot, SnapshotPart, SnapshotWanted, StepError, TransferError, Transition, read_index, repair}; };
};

const _: () = { use raft::Body as T_;
    fn members_(value: &T_) { members!(value, [T_::VoteRequest { pre: bool, last_index: u64, last_term: u64, transfer: bool }, T_::VoteResponse { pre: bool, granted: bool }, T_::Append { prev_index: u64, prev_term: u64, entries: Vec<raft::Entry>, commit: u64 }, T_::AppendResponse { verified: u64, durable: u64 }, T_::AppendRejected { prev_index: u64, hint_index: u64, hint_term: u64 }, T_::Heartbeat { round: u64, tick: u64, commit: u64 }, T_::HeartbeatResponse { round: u64, tick: u64, verified: u64 }, T_::TimeoutNow {}, T_::StaleTerm {}, T_::ReadRequest { context: u64 }, T_::ReadResponse { context: u64, index: u64 }, T_::SnapshotPart { 0: raft::SnapshotPart }, T_::SnapshotResponse { snapshot: raft::Snapshot, received: u64 }, T_::RepairRequest { index: u64, entry_term: u64 }, T_::RepairResponse { index: u64, entry_term: u64, answer: raft::RepairResult }]) }
};

const _: () = { use raft::Node as T_;
    fn has_lost_entries(_0: &T_) -> bool { T_::has_lost_entries(_0) }
    fn incarnation(_0: &T_) -> u64 { T_::incarnation(_0) }
    fn is_single_node(_0: &T_) -> bool { T_::is_single_node(_0) }
    fn reincarnate(_0: &mut T_, _1: u64) { T_::reincarnate(_0, _1) }
};

const _: () = { use raft::RepairResult as T_;
    fn members_(value: &T_) { members!(value, [T_::Intact { 0: raft::Entry }, T_::Absent {}, T_::Unknown {}, T_::Compacted {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use raft::Node as T_;
    fn ready_before_proposal(_0: &mut T_) -> raft::Ready { T_::ready_before_proposal(_0) }
};
