// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_simulation as T_;
    const _: () = { use simulation::{Bug, Failure, Report, bugs, catch, cluster, linearizability, random, report, run, watch_history}; };
    fn catch(_0: simulation::Bug, _1: u64, _2: u64, _3: usize) -> Option<(u64, simulation::Failure)> { T_::catch(_0, _1, _2, _3) }
    fn run(_0: u64, _1: usize, _2: Option<simulation::Bug>) -> Result<simulation::Report, simulation::Failure> { T_::run(_0, _1, _2) }
};

const _: () = { use simulation::Bug as T_;
    fn ALL() -> [T_; 18] { T_::ALL }
    fn from_name(_0: &str) -> Option<T_> { T_::from_name(_0) }
    fn members_(value: &T_) { members!(value, [T_::AckBeforeSync {}, T_::DropFrameAtRecovery {}, T_::ChecksumIgnored {}, T_::ReplaySkipsBatch {}, T_::SnapshotMissesKey {}, T_::SnapshotSliceOld {}, T_::ReleaseTooMuch {}, T_::TailNotWiped {}, T_::RevisionReused {}, T_::ProgressAhead {}, T_::EventLost {}, T_::EventTwice {}, T_::WakeLost {}, T_::WrongVersion {}, T_::StaleRead {}, T_::AnswerTooEarly {}, T_::ClockFast {}, T_::LeasesForgotten {}]) }
    fn name(_0: T_) -> String { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::Failure as T_;
    fn command(_0: &T_) -> String { T_::command(_0) }
    fn members_(value: &T_) { members!(value, [T_ { seed: u64, requests: usize, bug: Option<simulation::Bug>, reason: String }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use simulation::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { histories: usize, steps: usize, simulated_ms: u64, operations: usize, answers: usize, transactions: usize, old_reads: usize, looked_up: usize, events: usize, hashes: usize, leases_ended: usize, deletions: usize, compactions: usize, snapshots: usize, starts: usize, released: usize, faults: simulation::report::Faults }]) }
    fn rows(_0: &T_) -> Vec<(&'static str, usize)> { T_::rows(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::ops::AddAssign {}
};

const _: () = { use simulation::bugs as T_;
    const _: () = { use simulation::bugs::{Bug}; };
};

const _: () = { use simulation::cluster as T_;
    const _: () = { use simulation::cluster::{Bug, Drill, DrillBug, DrillCounts, Failure, Faults, Report, Scenario, catch, run, run_drills}; };
    fn catch(_0: simulation::cluster::Bug, _1: u64, _2: u64) -> Option<(u64, simulation::cluster::Failure)> { T_::catch(_0, _1, _2) }
    fn run(_0: simulation::cluster::Scenario) -> Result<(simulation::cluster::Report, simulation::cluster::Faults), simulation::cluster::Failure> { T_::run(_0) }
    fn run_drills(_0: simulation::cluster::Scenario, _1: &[simulation::cluster::Drill], _2: Option<simulation::cluster::DrillBug>) -> Result<(simulation::cluster::Report, simulation::cluster::Faults, simulation::cluster::DrillCounts), simulation::cluster::Failure> { T_::run_drills(_0, _1, _2) }
};

const _: () = { use simulation::cluster::Bug as T_;
    fn ALL() -> [T_; 21] { T_::ALL }
    fn from_name(_0: &str) -> Option<T_> { T_::from_name(_0) }
    fn members_(value: &T_) { members!(value, [T_::AckBeforeSync {}, T_::StaleRead {}, T_::ConfirmSkipped {}, T_::VoteTwice {}, T_::TruncationLost {}, T_::ChecksumIgnored {}, T_::ProgressAhead {}, T_::EventLost {}, T_::EventTwice {}, T_::RollbackSkipped {}, T_::AnswerTooEarly {}, T_::UncommittedApplied {}, T_::ChangeNotReplicated {}, T_::ForwardedTwice {}, T_::LeaseNotExtended {}, T_::LeasesForgotten {}, T_::ComesBackAsItself {}, T_::ReplaySkipsBatch {}, T_::SnapshotMissesKey {}, T_::SnapshotTooEarly {}, T_::InstallationForgotten {}]) }
    fn name(_0: T_) -> String { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::cluster::Drill as T_;
    fn members_(value: &T_) { members!(value, [T_::AddVoter {}, T_::AddLearnerAndPromote {}, T_::Remove {}, T_::Replace {}, T_::ForceNewCluster {}, T_::Restore {}, T_::OlderCopy {}, T_::StallLeaderDisk {}, T_::DamageEntries {}, T_::ReplaceEntries {}, T_::LoseDisk {}, T_::RestartAll {}, T_::SnapshotAfter { 0: u64 }, T_::RefusedChanges {}, T_::HandOver {}, T_::StopLastMember {}, T_::PowerCuts {}, T_::Traffic {}] _) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::cluster::DrillBug as T_;
    fn ALL() -> &'static [(T_, usize, simulation::cluster::Drill)] { T_::ALL }
    fn members_(value: &T_) { members!(value, [T_::RestoredAlone {}, T_::OldMembersAccepted {}, T_::RollbackUnnoticed {}, T_::JoinNeedsLeader {}, T_::TransferLost {}, T_::DirectorySyncSkipped {}] _) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::cluster::DrillCounts as T_;
    fn members_(value: &T_) { members!(value, [T_ { voters_added: usize, learners_promoted: usize, removed: usize, replaced: usize, forced: usize, restored: usize, older_copies: usize, stalled_disks: usize, entries_replaced: usize, handed_over: usize, reads_during_installations: usize }]) }
    fn rows(_0: &T_) -> Vec<(&'static str, usize)> { T_::rows(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::ops::AddAssign {}
};

const _: () = { use simulation::cluster::Failure as T_;
    fn command(_0: &T_) -> String { T_::command(_0) }
    fn members_(value: &T_) { members!(value, [T_ { scenario: simulation::cluster::Scenario, reason: String }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use simulation::cluster::Faults as T_;
    fn members_(value: &T_) { members!(value, [T_ { crashes: usize, crashes_sending: usize, crashes_receiving: usize, interrupted: usize, torn_snapshots: usize, resized: usize, pauses: usize, clock_jumps: usize, clocks_drift: usize, replaced: usize, partitions: usize, one_way: usize, clients_cut_off: usize, cut_off: usize, messages_lost: usize, messages_repeated: usize, messages_late: usize, connections_broken: usize, writes_lost: usize, writes_torn: usize, writes_late: usize, bits_flipped: usize, misdirected: usize, refused: usize, slow_disks: usize, full_disks: usize, impatient: usize }]) }
    fn rows(_0: &T_) -> Vec<(&'static str, usize)> { T_::rows(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::ops::AddAssign {}
};

const _: () = { use simulation::cluster::Report as T_;
    fn members_(value: &T_) { members!(value, [T_ { histories: usize, undecided: usize, events: usize, simulated_ms: usize, operations: usize, answered: usize, refused: usize, unknown: usize, read_at_followers: usize, watches: usize, watch_events: usize, resumed: usize, hashes: usize, entries: usize, leases_expired: usize, compactions: usize, elections: usize, transfers: usize, changes: usize, snapshots: usize, released: usize, installed: usize, repaired: usize, starts: usize }]) }
    fn rows(_0: &T_) -> Vec<(&'static str, usize)> { T_::rows(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::ops::AddAssign {}
};

const _: () = { use simulation::cluster::Scenario as T_;
    fn members_(value: &T_) { members!(value, [T_ { seed: u64, members: Option<usize>, bug: Option<simulation::cluster::Bug>, trace: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability as T_;
    const _: () = { use simulation::linearizability::{History, STEPS_MAX, Verdict, check, history}; };
    fn STEPS_MAX() { let _: usize = T_::STEPS_MAX; }
    fn check(_0: &simulation::linearizability::History, _1: usize) -> simulation::linearizability::Verdict { T_::check(_0, _1) }
};

const _: () = { use simulation::linearizability::History as T_;
    fn members_(value: &T_) { members!(value, [T_ { operations: Vec<simulation::linearizability::history::Operation>, start_revision: simulation::linearizability::history::Revision, start: Vec<simulation::linearizability::history::Version>, seen: Vec<(simulation::linearizability::history::Revision, simulation::linearizability::history::Seen)> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use simulation::linearizability::Verdict as T_;
    fn members_(value: &T_) { members!(value, [T_::Linearizable {}, T_::Violation { 0: String }, T_::Undecided { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history as T_;
    const _: () = { use simulation::linearizability::history::{Action, Compare, Done, Effect, Found, History, Keys, Lease, Operation, Order, Outcome, Read, Request, Response, Revision, Seen, Target, Transaction, Version}; };
    fn Lease(value: *mut T_::Lease) -> *mut i64 { value }
    fn Revision(value: *mut T_::Revision) -> *mut i64 { value }
};

const _: () = { use simulation::linearizability::history::Action as T_;
    fn members_(value: &T_) { members!(value, [T_::Get { 0: simulation::linearizability::history::Keys }, T_::Put { key: Bytes, value: Bytes, lease: simulation::linearizability::history::Lease }, T_::Delete { 0: simulation::linearizability::history::Keys }, T_::EndLease { 0: simulation::linearizability::history::Lease }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Compare as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, order: simulation::linearizability::history::Order, target: simulation::linearizability::history::Target }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Done as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: simulation::linearizability::history::Revision, succeeded: bool, results: Vec<simulation::linearizability::history::Effect> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Effect as T_;
    fn members_(value: &T_) { members!(value, [T_::Got { versions: Vec<simulation::linearizability::history::Version> }, T_::Put { previous: Option<Option<simulation::linearizability::history::Version>> }, T_::Deleted { count: usize, previous: Option<Vec<simulation::linearizability::history::Version>> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Found as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: simulation::linearizability::history::Revision, versions: Vec<simulation::linearizability::history::Version>, count: usize }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Keys as T_;
    fn all() -> T_ { T_::all() }
    fn contains(_0: &T_, _1: &[u8]) -> bool { T_::contains(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_::One { 0: Bytes }, T_::Range { start: Bytes, end: Option<Bytes> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Operation as T_;
    fn members_(value: &T_) { members!(value, [T_ { client: u64, invoked: u64, request: simulation::linearizability::history::Request, outcome: simulation::linearizability::history::Outcome }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Order as T_;
    fn members_(value: &T_) { members!(value, [T_::Equal {}, T_::NotEqual {}, T_::Less {}, T_::Greater {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_::Answered { returned: u64, response: simulation::linearizability::history::Response }, T_::Unknown {}, T_::Refused {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Read as T_;
    fn members_(value: &T_) { members!(value, [T_ { keys: simulation::linearizability::history::Keys, revision: simulation::linearizability::history::Revision, limit: usize, count_only: bool, serializable: bool }]) }
    fn of(_0: simulation::linearizability::history::Keys) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Request as T_;
    fn members_(value: &T_) { members!(value, [T_::Read { 0: simulation::linearizability::history::Read }, T_::Transact { 0: simulation::linearizability::history::Transaction }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Response as T_;
    fn members_(value: &T_) { members!(value, [T_::Read { 0: simulation::linearizability::history::Found }, T_::Transact { 0: simulation::linearizability::history::Done }]) }
    fn revision(_0: &T_) -> simulation::linearizability::history::Revision { T_::revision(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
    fn wrote(_0: &T_) -> bool { T_::wrote(_0) }
};

const _: () = { use simulation::linearizability::history::Seen as T_;
    fn members_(value: &T_) { members!(value, [T_::Put { 0: simulation::linearizability::history::Version }, T_::Deleted { 0: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Target as T_;
    fn members_(value: &T_) { members!(value, [T_::Value { 0: Bytes }, T_::Version { 0: i64 }, T_::Create { 0: simulation::linearizability::history::Revision }, T_::Mod { 0: simulation::linearizability::history::Revision }, T_::Lease { 0: simulation::linearizability::history::Lease }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Transaction as T_;
    fn members_(value: &T_) { members!(value, [T_ { compares: Vec<simulation::linearizability::history::Compare>, success: Vec<simulation::linearizability::history::Action>, failure: Vec<simulation::linearizability::history::Action> }]) }
    fn of(_0: simulation::linearizability::history::Action) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::linearizability::history::Version as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, value: Bytes, create_revision: simulation::linearizability::history::Revision, mod_revision: simulation::linearizability::history::Revision, version: i64, lease: simulation::linearizability::history::Lease }]) }
    fn traits_() where T_: Clone + Debug + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use simulation::random as T_;
    const _: () = { use simulation::random::{Random}; };
};

const _: () = { use simulation::random::Random as T_;
    fn below(_0: &mut T_, _1: usize) -> usize { T_::below(_0, _1) }
    fn between(_0: &mut T_, _1: usize, _2: usize) -> usize { T_::between(_0, _1, _2) }
    fn chance(_0: &mut T_, _1: usize) -> bool { T_::chance(_0, _1) }
    fn new(_0: u64) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn weighted(_0: &mut T_, _1: &[usize]) -> usize { T_::weighted(_0, _1) }
};

const _: () = { use simulation::report as T_;
    const _: () = { use simulation::report::{Faults, Report}; };
};

const _: () = { use simulation::report::Faults as T_;
    fn members_(value: &T_) { members!(value, [T_ { crashes: usize, resized: usize, lost: usize, torn: usize, late: usize, slow: usize, full: usize, clock_jumps: usize, abandoned: usize, log_bits: usize, snapshot_bits: usize, misdirected: usize }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::ops::AddAssign {}
};

const _: () = { use simulation::watch_history as T_;
    const _: () = { use simulation::watch_history::{Event, Truth, Watch, WatchMessage, check, check_all}; };
    fn check(_0: &simulation::watch_history::Watch, _1: &simulation::watch_history::Truth, _2: Option<simulation::linearizability::history::Revision>) -> Result<(), String> { T_::check(_0, _1, _2) }
    fn check_all(_0: &[simulation::watch_history::Watch], _1: &simulation::watch_history::Truth, _2: Option<simulation::linearizability::history::Revision>) -> Result<(), String> { T_::check_all(_0, _1, _2) }
};

const _: () = { use simulation::watch_history::Event as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: simulation::linearizability::history::Revision, seen: simulation::linearizability::history::Seen, previous: Option<simulation::linearizability::history::Version> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::watch_history::Truth as T_;
    fn members_(value: &T_) { members!(value, [T_ { changes: std::collections::BTreeMap<simulation::linearizability::history::Revision, Vec<simulation::linearizability::history::Seen>>, start: Vec<simulation::linearizability::history::Version>, compacted: simulation::linearizability::history::Revision }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use simulation::watch_history::Watch as T_;
    fn members_(value: &T_) { members!(value, [T_ { keys: simulation::linearizability::history::Keys, start_revision: simulation::linearizability::history::Revision, previous: bool, no_put: bool, no_delete: bool, told: Vec<simulation::watch_history::WatchMessage> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use simulation::watch_history::WatchMessage as T_;
    fn members_(value: &T_) { members!(value, [T_::Events { 0: Vec<simulation::watch_history::Event> }, T_::Progress { 0: simulation::linearizability::history::Revision }, T_::Again { from: simulation::linearizability::history::Revision }, T_::Compacted { 0: simulation::linearizability::history::Revision }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use simulation::cluster::Drill as T_;
    fn members_(value: &T_) { members!(value, [T_::AddVoter {}, T_::AddLearnerAndPromote {}, T_::Remove {}, T_::Replace {}, T_::ForceNewCluster {}, T_::Restore {}, T_::OlderCopy {}, T_::StallLeaderDisk {}, T_::DamageEntries {}, T_::ReplaceEntries {}, T_::LoseDisk {}, T_::RestartAll {}, T_::SnapshotAfter { 0: u64 }, T_::RefusedChanges {}, T_::HandOver {}, T_::StopLastMember {}, T_::PowerCuts {}, T_::Traffic {}, T_::LoseTail {}, T_::LateWrites {}, T_::FailedFlush {}, T_::SlowFollower {}] _) }
};

const _: () = { use simulation::cluster::DrillBug as T_;
    fn members_(value: &T_) { members!(value, [T_::RestoredAlone {}, T_::OldMembersAccepted {}, T_::RollbackUnnoticed {}, T_::JoinNeedsLeader {}, T_::TransferLost {}, T_::DirectorySyncSkipped {}, T_::DurablePositionUnrecorded {}, T_::LockEndsEarly {}, T_::FlushPerFrame {}] _) }
};

const _: () = { use simulation::cluster::Drill as T_;
    fn members_(value: &T_) { members!(value, [T_::AddVoter {}, T_::AddLearnerAndPromote {}, T_::Remove {}, T_::Replace {}, T_::ForceNewCluster {}, T_::Restore {}, T_::OlderCopy {}, T_::StallLeaderDisk {}, T_::DamageEntries {}, T_::ReplaceEntries {}, T_::LoseDisk {}, T_::RestartAll {}, T_::SnapshotAfter { 0: u64 }, T_::RefusedChanges {}, T_::HandOver {}, T_::StopLastMember {}, T_::PowerCuts {}, T_::Traffic {}, T_::LoseTail {}, T_::LateWrites {}, T_::FailedFlush {}, T_::SlowFollower {}, T_::FillDisks {}, T_::FillFollower {}, T_::DamageLeader {}, T_::AddVoterAndLosePower {}, T_::LaggingFollower {}, T_::CutLearnerOff {}, T_::LoseDiskEarly {}, T_::SlowLeader {}, T_::OvertakeLeader {}, T_::LoseRespondedEntry {}, T_::StallElectedLeader {}] _) }
};

const _: () = { use simulation::cluster::DrillBug as T_;
    fn members_(value: &T_) { members!(value, [T_::RestoredAlone {}, T_::OldMembersAccepted {}, T_::RollbackUnnoticed {}, T_::JoinNeedsLeader {}, T_::TransferLost {}, T_::DirectorySyncSkipped {}, T_::DurablePositionUnrecorded {}, T_::LockEndsEarly {}, T_::FlushPerFrame {}, T_::CompactionNotShared {}, T_::NoSnapshotForDamage {}, T_::AddressUnapplied {}, T_::UnappliedAcknowledged {}, T_::EarlyResponseOfAnyTerm {}] _) }
};
