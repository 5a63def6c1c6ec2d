// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_engine as T_;
    const _: () = { use engine::{LeaseId, Record, Revision, Store, StoreError, Watcher, cluster, durability, durations, effect, error, lease, limits, log, message, mvcc, peer, placement, reconfiguration, record, replica, request, restored, runtime, sequencer, shard, shared, snapshot, watch}; };
    fn LeaseId(value: *mut T_::LeaseId) -> *mut i64 { value }
    fn Revision(value: *mut T_::Revision) -> *mut i64 { value }
};

const _: () = { use engine::Record as T_;
    fn create_revision(_0: &T_) -> engine::Revision { T_::create_revision(_0) }
    fn is(_0: &T_, _1: &T_) -> bool { T_::is(_0, _1) }
    fn is_tombstone(_0: &T_) -> bool { T_::is_tombstone(_0) }
    fn key<'this>(_0: &'this T_) -> &'this [u8] { T_::key(_0) }
    fn lease(_0: &T_) -> engine::LeaseId { T_::lease(_0) }
    fn mod_revision(_0: &T_) -> engine::Revision { T_::mod_revision(_0) }
    fn new(_0: &[u8], _1: &[u8], _2: engine::Revision, _3: engine::Revision, _4: i64, _5: engine::LeaseId) -> T_ { T_::new(_0, _1, _2, _3, _4, _5) }
    fn tombstone(_0: &[u8], _1: engine::Revision) -> T_ { T_::tombstone(_0, _1) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
    fn value<'this>(_0: &'this T_) -> &'this [u8] { T_::value(_0) }
    fn value_bytes(_0: &T_) -> Bytes { T_::value_bytes(_0) }
    fn version(_0: &T_) -> i64 { T_::version(_0) }
};

const _: () = { use engine::Store as T_;
    async fn change_members(_0: &T_, _1: engine::cluster::MemberChange) -> Result<Vec<engine::cluster::MemberInfo>, engine::StoreError> { T_::change_members(_0, _1).await }
    async fn compact(_0: &T_, _1: engine::Revision, _2: bool) -> Result<engine::Revision, engine::StoreError> { T_::compact(_0, _1, _2).await }
    async fn disk_bytes(_0: &T_) -> u64 { T_::disk_bytes(_0).await }
    async fn document(_0: &T_, _1: &[u8]) -> Option<Bytes> { T_::document(_0, _1).await }
    async fn get(_0: &T_, _1: &[u8], _2: bool) -> Result<(Option<engine::Record>, engine::Revision), engine::StoreError> { T_::get(_0, _1, _2).await }
    async fn hash_kv(_0: &T_, _1: engine::Revision) -> Result<engine::request::HashKv, engine::StoreError> { T_::hash_kv(_0, _1).await }
    async fn lease_grant(_0: &T_, _1: i64, _2: engine::LeaseId) -> Result<(engine::LeaseId, i64), engine::StoreError> { T_::lease_grant(_0, _1, _2).await }
    async fn lease_keep_alive(_0: &T_, _1: engine::LeaseId) -> Result<i64, engine::StoreError> { T_::lease_keep_alive(_0, _1).await }
    async fn lease_revoke(_0: &T_, _1: engine::LeaseId) -> Result<engine::Revision, engine::StoreError> { T_::lease_revoke(_0, _1).await }
    async fn lease_time_to_live(_0: &T_, _1: engine::LeaseId, _2: bool) -> Result<engine::request::LeaseStatus, engine::StoreError> { T_::lease_time_to_live(_0, _1, _2).await }
    async fn leases(_0: &T_) -> Result<Vec<engine::LeaseId>, engine::StoreError> { T_::leases(_0).await }
    async fn members(_0: &T_, _1: bool) -> Result<Vec<engine::cluster::MemberInfo>, engine::StoreError> { T_::members(_0, _1).await }
    async fn move_leader(_0: &T_, _1: u64) -> Result<(), engine::StoreError> { T_::move_leader(_0, _1).await }
    async fn put_document(_0: &T_, _1: &[u8], _2: Bytes) -> Result<(), engine::StoreError> { T_::put_document(_0, _1, _2).await }
    async fn range(_0: &T_, _1: engine::request::RangeRequest) -> Result<engine::request::RangeResponse, engine::StoreError> { T_::range(_0, _1).await }
    async fn swap_document(_0: &T_, _1: &[u8], _2: Option<Bytes>, _3: Bytes) -> Result<(), engine::StoreError> { T_::swap_document(_0, _1, _2, _3).await }
    async fn update_member(_0: &T_, _1: engine::cluster::MemberUpdate) -> Result<Vec<engine::cluster::MemberInfo>, engine::StoreError> { T_::update_member(_0, _1).await }
    async fn usage_by_prefix(_0: &T_, _1: usize, _2: usize) -> Result<Vec<engine::request::PrefixUsage>, engine::StoreError> { T_::usage_by_prefix(_0, _1, _2).await }
    async fn watch(_0: &T_, _1: engine::request::WatchRequest) -> Result<engine::Watcher, engine::StoreError> { T_::watch(_0, _1).await }
    fn cluster_id(_0: &T_) -> u64 { T_::cluster_id(_0) }
    fn documents_version(_0: &T_) -> u64 { T_::documents_version(_0) }
    fn is_leader(_0: &T_) -> bool { T_::is_leader(_0) }
    fn is_learner(_0: &T_) -> bool { T_::is_learner(_0) }
    fn leader(_0: &T_) -> u64 { T_::leader(_0) }
    fn leader_changes(_0: &T_) -> u64 { T_::leader_changes(_0) }
    fn live_bytes(_0: &T_) -> u64 { T_::live_bytes(_0) }
    fn member_id(_0: &T_) -> u64 { T_::member_id(_0) }
    fn published_revision(_0: &T_) -> engine::Revision { T_::published_revision(_0) }
    fn revision(_0: &T_) -> engine::Revision { T_::revision(_0) }
    fn set_corrupt(_0: &T_, _1: bool) { T_::set_corrupt(_0, _1) }
    fn set_quota_bytes(_0: &T_, _1: u64) { T_::set_quota_bytes(_0, _1) }
    fn status(_0: &T_) -> engine::runtime::store::StoreStatus { T_::status(_0) }
    fn term(_0: &T_) -> u64 { T_::term(_0) }
    fn traits_() where T_: Clone {}
    fn transact(_0: &T_, _1: engine::request::Transaction) -> impl Future<Output = Result<engine::request::TransactionResponse, engine::StoreError>> { T_::transact(_0, _1) }
};

const _: () = { use engine::StoreError as T_;
    fn members_(value: &T_) { members!(value, [T_::Compacted { requested: engine::Revision, compacted: engine::Revision }, T_::FutureRevision { requested: engine::Revision, current: engine::Revision }, T_::LeaseNotFound { 0: engine::LeaseId }, T_::LeaseExists { 0: engine::LeaseId }, T_::TooManyLeases {}, T_::LeaseTtlTooLarge { 0: i64 }, T_::KeyNotFound {}, T_::TooLarge {}, T_::NoSpace {}, T_::Corrupt {}, T_::DocumentChanged {}, T_::TooManyRequests {}, T_::HistoryUnreadable { 0: String }, T_::Stopped {}, T_::NoLeader {}, T_::NotLeader {}, T_::LeaderChanged {}, T_::TimedOut {}, T_::TransferTimedOut {}, T_::MemberNotFound { 0: u64 }, T_::MemberExists { 0: u64 }, T_::PeerUrlExists {}, T_::MemberNotLearner { 0: u64 }, T_::LearnerNotReady { 0: u64 }, T_::TooManyLearners {}, T_::NotEnoughStartedMembers {}, T_::UnhealthyCluster {}, T_::BadTransferee { 0: u64 }, T_::RefusedByLearner {}, T_::MemberRemoved {}] _) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::Watcher as T_;
    async fn next(_0: &mut T_, _1: usize) -> Result<engine::request::WatchBatch, engine::StoreError> { T_::next(_0, _1).await }
    fn created_revision(_0: &T_) -> engine::Revision { T_::created_revision(_0) }
    fn poll_next(_0: &mut T_, _1: &mut std::task::Context<'_>, _2: usize) -> std::task::Poll<Result<engine::request::WatchBatch, engine::StoreError>> { T_::poll_next(_0, _1, _2) }
    fn synced_revision(_0: &T_) -> Option<engine::Revision> { T_::synced_revision(_0) }
};

const _: () = { use engine::cluster as T_;
    const _: () = { use engine::cluster::{ClusterOptions, ClusterStatus, Initial, MEMBER_PREFIX, MemberChange, MemberInfo, MemberUpdate, members}; };
    fn MEMBER_PREFIX() { let _: &[u8] = T_::MEMBER_PREFIX; }
    fn members<'a>(_0: &raft::Membership, _1: impl Fn(&[u8]) -> Option<&'a Bytes>) -> Vec<engine::cluster::MemberInfo> { T_::members(_0, _1) }
};

const _: () = { use engine::cluster::ClusterOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, peer_urls: Vec<String>, client_urls: Vec<String>, heartbeat_ms: u64, election_ms: u64, pre_vote: bool, strict_reconfig: bool, max_learners: usize, force_new_cluster: bool, initial: engine::cluster::Initial }]) }
    fn raft_options(_0: &T_) -> raft::Options { T_::raft_options(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::cluster::ClusterStatus as T_;
    fn members_(value: &T_) { members!(value, [T_ { member_id: u64, leader: u64, term: u64, last_index: u64, committed_index: u64, applied_index: u64, is_learner: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::cluster::Initial as T_;
    fn members_(value: &T_) { members!(value, [T_::Alone {}, T_::New { cluster_id: u64, member_id: u64, members: Vec<engine::cluster::MemberInfo> }, T_::Join { peer_urls: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::cluster::MemberChange as T_;
    fn members_(value: &T_) { members!(value, [T_::Add { id: u64, peer_urls: Vec<String>, is_learner: bool }, T_::Remove { id: u64 }, T_::Promote { id: u64 }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::cluster::MemberInfo as T_;
    fn decode(_0: &[u8]) -> Option<T_> { T_::decode(_0) }
    fn document_name(_0: u64) -> Bytes { T_::document_name(_0) }
    fn encode(_0: &T_) -> Bytes { T_::encode(_0) }
    fn id_of_document(_0: &[u8]) -> Option<u64> { T_::id_of_document(_0) }
    fn members_(value: &T_) { members!(value, [T_ { id: u64, name: String, peer_urls: Vec<String>, client_urls: Vec<String>, is_learner: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::cluster::MemberUpdate as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: u64, name: Option<String>, peer_urls: Option<Vec<String>>, client_urls: Option<Vec<String>> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::durability as T_;
    const _: () = { use engine::durability::{CEILING, Class, Classes}; };
    fn CEILING() { let _: &[u8] = T_::CEILING; }
};

const _: () = { use engine::durability::Class as T_;
    fn members_(value: &T_) { members!(value, [T_::Memory {}, T_::Replicated {}, T_::Fsync {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use engine::durability::Classes as T_;
    fn has_replicated(_0: &T_) -> bool { T_::has_replicated(_0) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn of_key(_0: &T_, _1: &[u8]) -> engine::durability::Class { T_::of_key(_0, _1) }
    fn parse(_0: &str) -> Result<T_, String> { T_::parse(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::durations as T_;
    const _: () = { use engine::durations::{BUCKETS_US, DurationCounts, Durations}; };
    fn BUCKETS_US() { let _: [u64; 17] = T_::BUCKETS_US; }
};

const _: () = { use engine::durations::DurationCounts as T_;
    fn and(_0: T_, _1: T_) -> T_ { T_::and(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { buckets: [u64; 17], count: u64, sum_us: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::durations::Durations as T_;
    const fn new() -> T_ { T_::new() }
    fn counts(_0: &T_) -> engine::durations::DurationCounts { T_::counts(_0) }
    fn record(_0: &T_, _1: u64) { T_::record(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::effect as T_;
    const _: () = { use engine::effect::{Batch, Change, Control, Deleted, Deletion, Effect, Item, Revised, SharedBatch}; };
    fn SharedBatch(value: *mut T_::SharedBatch) -> *mut Arc<engine::effect::Batch> { value }
};

const _: () = { use engine::effect::Batch as T_;
    fn compacts(_0: &T_) -> bool { T_::compacts(_0) }
    fn effects<'this>(_0: &'this T_) -> impl Iterator<Item = &'this engine::effect::Effect> { T_::effects(_0) }
    fn members_(value: &T_) { members!(value, [T_ { index: u64, term: u64, revision_before: engine::Revision, revision_after: engine::Revision, items: Vec<engine::effect::Item> }]) }
    fn revised<'this>(_0: &'this T_) -> impl Iterator<Item = engine::effect::Revised<'this>> { T_::revised(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::effect::Change as T_;
    fn members_(value: &T_) { members!(value, [T_ { record: engine::Record, previous: Option<engine::Record> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::effect::Control as T_;
    fn bytes(_0: &T_) -> usize { T_::bytes(_0) }
    fn members_(value: &T_) { members!(value, [T_::LeaseGrant { id: engine::LeaseId, ttl: i64 }, T_::LeaseRevoke { id: engine::LeaseId }, T_::LeaseCheckpoint { remaining: Vec<(engine::LeaseId, i64)> }, T_::Compact { revision: engine::Revision }, T_::Document { name: Bytes, content: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::effect::Deleted as T_;
    fn bytes(_0: &T_) -> usize { T_::bytes(_0) }
    fn into_records(_0: T_) -> Vec<engine::Record> { T_::into_records(_0) }
    fn new(_0: Vec<engine::Record>) -> T_ { T_::new(_0) }
    fn records<'this>(_0: &'this T_) -> &'this [engine::Record] { T_::records(_0) }
    fn records_in<'this>(_0: &'this T_, _1: &engine::request::KeyRange) -> &'this [engine::Record] { T_::records_in(_0, _1) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::effect::Deletion as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, deleted: Arc<engine::effect::Deleted> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::effect::Effect as T_;
    fn bytes(_0: &T_) -> usize { T_::bytes(_0) }
    fn bytes_with_previous(_0: &T_) -> usize { T_::bytes_with_previous(_0) }
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, changes: Vec<engine::effect::Change> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::effect::Item as T_;
    fn members_(value: &T_) { members!(value, [T_::Effect { 0: engine::effect::Effect }, T_::Deletion { 0: engine::effect::Deletion }, T_::Control { 0: engine::effect::Control }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::effect::Revised as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Effect { 0: &'a engine::effect::Effect }, T_::Deletion { 0: &'a engine::effect::Deletion }]) }
    fn revision<'own>(_0: &T_<'own>) -> engine::Revision { <T_<'own>>::revision(_0) }
};

const _: () = { use engine::error as T_;
    const _: () = { use engine::error::{StoreError}; };
};

const _: () = { use engine::lease as T_;
    const _: () = { use engine::lease::{Attachments, LeaseTable, Renewal, Time}; };
};

const _: () = { use engine::lease::Attachments as T_;
    fn any_in(_0: &T_, _1: engine::LeaseId, _2: &engine::request::KeyRange) -> bool { T_::any_in(_0, _1, _2) }
    fn apply_control(_0: &mut T_, _1: &engine::effect::Control) { T_::apply_control(_0, _1) }
    fn follow(_0: &mut T_, _1: &[u8], _2: Option<&engine::Record>, _3: Option<&engine::Record>) { T_::follow(_0, _1, _2, _3) }
    fn is_known(_0: &T_, _1: engine::LeaseId) -> bool { T_::is_known(_0, _1) }
    fn keys_after<'a>(_0: &'a T_, _1: engine::LeaseId, _2: Option<&[u8]>, _3: usize) -> impl Iterator<Item = &'a [u8]> + 'a { T_::keys_after(_0, _1, _2, _3) }
    fn set_known(_0: &mut T_, _1: engine::LeaseId, _2: bool) { T_::set_known(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::lease::LeaseTable as T_;
    fn abandon_grant(_0: &mut T_, _1: engine::LeaseId) { T_::abandon_grant(_0, _1) }
    fn abandon_revoke(_0: &mut T_, _1: engine::LeaseId) { T_::abandon_revoke(_0, _1) }
    fn apply(_0: &mut T_, _1: &engine::effect::Control, _2: u64) { T_::apply(_0, _1, _2) }
    fn begin_grant(_0: &mut T_, _1: engine::LeaseId, _2: i64, _3: impl FnMut() -> u64) -> Result<engine::effect::Control, engine::StoreError> { T_::begin_grant(_0, _1, _2, _3) }
    fn begin_revoke(_0: &mut T_, _1: engine::LeaseId) -> Result<engine::effect::Control, engine::StoreError> { T_::begin_revoke(_0, _1) }
    fn checkpoint_slice(_0: &mut T_, _1: u64, _2: usize) -> Option<engine::effect::Control> { T_::checkpoint_slice(_0, _1, _2) }
    fn entries(_0: &T_) -> impl Iterator<Item = (engine::LeaseId, i64, i64)> { T_::entries(_0) }
    fn entries_behind(_0: &T_, _1: Option<engine::LeaseId>) -> impl Iterator<Item = (engine::LeaseId, i64, i64)> { T_::entries_behind(_0, _1) }
    fn exists(_0: &T_, _1: engine::LeaseId) -> bool { T_::exists(_0, _1) }
    fn expired(_0: &mut T_, _1: u64, _2: usize) -> Vec<engine::LeaseId> { T_::expired(_0, _1, _2) }
    fn ids(_0: &T_) -> impl Iterator<Item = engine::LeaseId> { T_::ids(_0) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn keep_alive(_0: &mut T_, _1: engine::LeaseId, _2: u64) -> Result<engine::lease::Renewal, engine::StoreError> { T_::keep_alive(_0, _1, _2) }
    fn len(_0: &T_) -> usize { T_::len(_0) }
    fn next_expiry_ms(_0: &T_) -> Option<u64> { T_::next_expiry_ms(_0) }
    fn restart(_0: &mut T_, _1: u64, _2: u64) { T_::restart(_0, _1, _2) }
    fn set_checkpoint_seconds(_0: &mut T_, _1: i64) { T_::set_checkpoint_seconds(_0, _1) }
    fn time(_0: &T_, _1: engine::LeaseId, _2: u64) -> Result<engine::lease::Time, engine::StoreError> { T_::time(_0, _1, _2) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::lease::Renewal as T_;
    fn members_(value: &T_) { members!(value, [T_ { ttl: i64, checkpoint: Option<engine::effect::Control> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::lease::Time as T_;
    fn members_(value: &T_) { members!(value, [T_ { granted_ttl: i64, remaining_ttl: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::limits as T_;
    const _: () = { use engine::limits::{BATCHED_BYTES, BLOCKING_THREADS, CEILING_RESERVE, CONFIRMATIONS, CONTROLS, CONTROL_BYTES, COORDINATED_REQUESTS, CORES, DAMAGED_ENTRIES, DEFERRED_REQUESTS, DELETE_KEY_BYTES, DELETE_OVERHEAD_BYTES, DISK_RESERVE_BYTES, ENTRY_BYTES, FORWARDED_REQUESTS, HIDDEN_ANSWERS, LEASES, LEASE_CHECKPOINT_SECONDS, LEASE_TTL_MAX, LEASE_TTL_MIN, LOG_APPENDS, LOG_BUNCH, LOG_BYTES_FOR_PEERS, LOG_FIRST_SEGMENT_BYTES, LOG_FRAMES_IN_FLIGHT, LOG_KEYS_AT_ONCE, LOG_PAYLOAD_BYTES, LOG_SEGMENT_BYTES, LOG_SEGMENT_REVISIONS, LOG_STAGED_BYTES, LOOKUPS_AT_ONCE, LOOKUPS_WAITING, LOOKUP_BUNCHES, MEMBER_CHANGES, PEER_WINDOW_BYTES, PENDING_BYTES, READS, RELAXED_BYTES, RELAXED_IN_FLIGHT, REQUEST_BYTES, RING_SLOTS, SENDS_AT_ONCE, SNAPSHOT_BYTES_PER_SECOND, SNAPSHOT_IDLE_MS, SNAPSHOT_LOG_BYTES, SNAPSHOT_PART_RETRY, SNAPSHOT_QUIET_LOG_BYTES, SNAPSHOT_RETRY_MS, SNAPSHOT_SENDING_MS, SOCKETS_AT_ONCE, UNCOMMITTED_BYTES, UNCOMMITTED_REVISIONS, UNKNOWN_LEASE_REQUESTS, WATCH_LOG_BYTES, WATCH_RING_BYTES, WATCH_STEP_CHANGES}; };
    fn BATCHED_BYTES() { let _: usize = T_::BATCHED_BYTES; }
    fn BLOCKING_THREADS() { let _: usize = T_::BLOCKING_THREADS; }
    fn CEILING_RESERVE() { let _: i64 = T_::CEILING_RESERVE; }
    fn CONFIRMATIONS() { let _: usize = T_::CONFIRMATIONS; }
    fn CONTROLS() { let _: usize = T_::CONTROLS; }
    fn CONTROL_BYTES() { let _: usize = T_::CONTROL_BYTES; }
    fn COORDINATED_REQUESTS() { let _: usize = T_::COORDINATED_REQUESTS; }
    fn CORES() { let _: usize = T_::CORES; }
    fn DAMAGED_ENTRIES() { let _: usize = T_::DAMAGED_ENTRIES; }
    fn DEFERRED_REQUESTS() { let _: usize = T_::DEFERRED_REQUESTS; }
    fn DELETE_KEY_BYTES() { let _: usize = T_::DELETE_KEY_BYTES; }
    fn DELETE_OVERHEAD_BYTES() { let _: usize = T_::DELETE_OVERHEAD_BYTES; }
    fn DISK_RESERVE_BYTES() { let _: u64 = T_::DISK_RESERVE_BYTES; }
    fn ENTRY_BYTES() { let _: usize = T_::ENTRY_BYTES; }
    fn FORWARDED_REQUESTS() { let _: usize = T_::FORWARDED_REQUESTS; }
    fn HIDDEN_ANSWERS() { let _: usize = T_::HIDDEN_ANSWERS; }
    fn LEASES() { let _: usize = T_::LEASES; }
    fn LEASE_CHECKPOINT_SECONDS() { let _: i64 = T_::LEASE_CHECKPOINT_SECONDS; }
    fn LEASE_TTL_MAX() { let _: i64 = T_::LEASE_TTL_MAX; }
    fn LEASE_TTL_MIN() { let _: i64 = T_::LEASE_TTL_MIN; }
    fn LOG_APPENDS() { let _: usize = T_::LOG_APPENDS; }
    fn LOG_BUNCH() { let _: usize = T_::LOG_BUNCH; }
    fn LOG_BYTES_FOR_PEERS() { let _: u64 = T_::LOG_BYTES_FOR_PEERS; }
    fn LOG_FIRST_SEGMENT_BYTES() { let _: u64 = T_::LOG_FIRST_SEGMENT_BYTES; }
    fn LOG_FRAMES_IN_FLIGHT() { let _: usize = T_::LOG_FRAMES_IN_FLIGHT; }
    fn LOG_KEYS_AT_ONCE() { let _: usize = T_::LOG_KEYS_AT_ONCE; }
    fn LOG_PAYLOAD_BYTES() { let _: usize = T_::LOG_PAYLOAD_BYTES; }
    fn LOG_SEGMENT_BYTES() { let _: u64 = T_::LOG_SEGMENT_BYTES; }
    fn LOG_SEGMENT_REVISIONS() { let _: i64 = T_::LOG_SEGMENT_REVISIONS; }
    fn LOG_STAGED_BYTES() { let _: usize = T_::LOG_STAGED_BYTES; }
    fn LOOKUPS_AT_ONCE() { let _: usize = T_::LOOKUPS_AT_ONCE; }
    fn LOOKUPS_WAITING() { let _: usize = T_::LOOKUPS_WAITING; }
    fn LOOKUP_BUNCHES() { let _: usize = T_::LOOKUP_BUNCHES; }
    fn MEMBER_CHANGES() { let _: usize = T_::MEMBER_CHANGES; }
    fn PEER_WINDOW_BYTES() { let _: usize = T_::PEER_WINDOW_BYTES; }
    fn PENDING_BYTES() { let _: usize = T_::PENDING_BYTES; }
    fn READS() { let _: usize = T_::READS; }
    fn RELAXED_BYTES() { let _: usize = T_::RELAXED_BYTES; }
    fn RELAXED_IN_FLIGHT() { let _: usize = T_::RELAXED_IN_FLIGHT; }
    fn REQUEST_BYTES() { let _: usize = T_::REQUEST_BYTES; }
    fn RING_SLOTS() { let _: usize = T_::RING_SLOTS; }
    fn SENDS_AT_ONCE() { let _: usize = T_::SENDS_AT_ONCE; }
    fn SNAPSHOT_BYTES_PER_SECOND() { let _: u64 = T_::SNAPSHOT_BYTES_PER_SECOND; }
    fn SNAPSHOT_IDLE_MS() { let _: u64 = T_::SNAPSHOT_IDLE_MS; }
    fn SNAPSHOT_LOG_BYTES() { let _: u64 = T_::SNAPSHOT_LOG_BYTES; }
    fn SNAPSHOT_PART_RETRY() { let _: Duration = T_::SNAPSHOT_PART_RETRY; }
    fn SNAPSHOT_QUIET_LOG_BYTES() { let _: u64 = T_::SNAPSHOT_QUIET_LOG_BYTES; }
    fn SNAPSHOT_RETRY_MS() { let _: u64 = T_::SNAPSHOT_RETRY_MS; }
    fn SNAPSHOT_SENDING_MS() { let _: u64 = T_::SNAPSHOT_SENDING_MS; }
    fn SOCKETS_AT_ONCE() { let _: usize = T_::SOCKETS_AT_ONCE; }
    fn UNCOMMITTED_BYTES() { let _: usize = T_::UNCOMMITTED_BYTES; }
    fn UNCOMMITTED_REVISIONS() { let _: i64 = T_::UNCOMMITTED_REVISIONS; }
    fn UNKNOWN_LEASE_REQUESTS() { let _: usize = T_::UNKNOWN_LEASE_REQUESTS; }
    fn WATCH_LOG_BYTES() { let _: usize = T_::WATCH_LOG_BYTES; }
    fn WATCH_RING_BYTES() { let _: usize = T_::WATCH_RING_BYTES; }
    fn WATCH_STEP_CHANGES() { let _: usize = T_::WATCH_STEP_CHANGES; }
};

const _: () = { use engine::log as T_;
    const _: () = { use engine::log::{EncodedEntry, EntryKind, HardState, LogError, Membership, append, decode, encode, error, frame, key_index, outline, raw, replay, scan, segment, terms}; };
};

const _: () = { use engine::log::EncodedEntry as T_;
    fn members_(value: &T_) { members!(value, [T_ { term: u64, index: u64, revision_before: engine::Revision, revision_after: engine::Revision, payload: Vec<u8> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::HardState as T_;
    fn encode(_0: &T_) -> [u8; 24] { T_::encode(_0) }
    fn members_(value: &T_) { members!(value, [T_ { term: u64, vote: u64, commit: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::LogError as T_;
    fn members_(value: &T_) { members!(value, [T_::Corrupt { file: String, offset: u64, reason: String, expected_index: u64, revision: i64, evidence: String }, T_::Inconsistent { file: String, offset: u64, reason: String }, T_::MissingSegment { missing: String, found: String }, T_::NewerFormat { file: String, found: u32, supported: u32 }, T_::Read { file: String, offset: u64, reason: String }] _) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, engine::runtime::disk::DiskError: From<T_> {}
};

const _: () = { use engine::log::append as T_;
    const _: () = { use engine::log::append::{Appender, EntryMeta, FrameMeta}; };
};

const _: () = { use engine::log::append::Appender as T_;
    fn at_segment_start(_0: &T_) -> bool { T_::at_segment_start(_0) }
    fn begin_replacing(_0: &mut T_, _1: &engine::log::append::EntryMeta) { T_::begin_replacing(_0, _1) }
    fn change_segment(_0: &mut T_, _1: u64) { T_::change_segment(_0, _1) }
    fn fits(_0: &T_, _1: u64) -> bool { T_::fits(_0, _1) }
    fn forget_terms_before(_0: &mut T_, _1: u64) { T_::forget_terms_before(_0, _1) }
    fn known_end(_0: &T_) -> engine::log::scan::KnownEnd { T_::known_end(_0) }
    fn new(_0: u64, _1: &engine::log::scan::LogEnd, _2: u64, _3: engine::log::replay::Reached) -> T_ { T_::new(_0, _1, _2, _3) }
    fn offset(_0: &T_) -> u64 { T_::offset(_0) }
    fn place(_0: &mut T_, _1: &engine::log::append::FrameMeta, _2: u64, _3: &mut [u8]) -> engine::log::replay::Place { T_::place(_0, _1, _2, _3) }
    fn place_beginning(_0: &mut T_, _1: &engine::log::append::FrameMeta, _2: u64, _3: &mut [u8]) -> engine::log::replay::Place { T_::place_beginning(_0, _1, _2, _3) }
    fn position(_0: &T_) -> u64 { T_::position(_0) }
    fn replaces(_0: &T_, _1: &engine::log::append::EntryMeta) -> bool { T_::replaces(_0, _1) }
    fn segment(_0: &T_) -> u64 { T_::segment(_0) }
    fn spans(_0: &T_, _1: engine::Revision) -> bool { T_::spans(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
    fn with_terms(_0: T_, _1: engine::log::terms::Terms) -> T_ { T_::with_terms(_0, _1) }
};

const _: () = { use engine::log::append::EntryMeta as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision_before: engine::Revision, reached: engine::log::replay::Reached }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::append::FrameMeta as T_;
    fn members_(value: &T_) { members!(value, [T_ { kind: engine::log::frame::FrameKind, payload_length: u32, payload_crc: u32, entry: Option<engine::log::append::EntryMeta> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::decode as T_;
    const _: () = { use engine::log::decode::{DecodeError, RawChange, decode, decode_hard_state, visit_changes, visit_deletions}; };
    fn decode(_0: &engine::log::frame::FrameHeader, _1: &[u8]) -> Result<engine::effect::Batch, engine::log::decode::DecodeError> { T_::decode(_0, _1) }
    fn decode_hard_state(_0: &[u8]) -> Result<engine::log::HardState, engine::log::decode::DecodeError> { T_::decode_hard_state(_0) }
    fn visit_changes<'a>(_0: engine::Revision, _1: engine::Revision, _2: &'a [u8], _3: impl FnMut(engine::log::decode::RawChange<'a>)) -> Result<(), engine::log::decode::DecodeError> { T_::visit_changes(_0, _1, _2, _3) }
    fn visit_deletions<'a>(_0: &'a [u8], _1: impl FnMut(&'a [u8])) -> Result<(), engine::log::decode::DecodeError> { T_::visit_deletions(_0, _1) }
};

const _: () = { use engine::log::decode::DecodeError as T_;
    fn members_(value: &T_) { members!(value, [T_ { offset: usize, expected: &'static str }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::log::decode::RawChange as T_;
    fn is_deletion<'own>(_0: &T_<'own>) -> bool { <T_<'own>>::is_deletion(_0) }
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { key: &'a [u8], revision: engine::Revision, start: usize, end: usize; .. }]) }
    fn to_record<'own>(_0: &T_<'own>) -> engine::Record { <T_<'own>>::to_record(_0) }
    fn version<'own>(_0: &T_<'own>) -> i64 { <T_<'own>>::version(_0) }
};

const _: () = { use engine::log::encode as T_;
    const _: () = { use engine::log::encode::{EncodedEntry, HardState, encode, encode_deletion}; };
    fn encode(_0: &engine::effect::Batch) -> engine::log::EncodedEntry { T_::encode(_0) }
    fn encode_deletion(_0: &[engine::Record]) -> Vec<u8> { T_::encode_deletion(_0) }
};

const _: () = { use engine::log::error as T_;
    const _: () = { use engine::log::error::{LogError}; };
};

const _: () = { use engine::log::frame as T_;
    const _: () = { use engine::log::frame::{BLOCK_BYTES, FrameDefect, FrameHeader, FrameKind, HEADER_BYTES, ReadHeader, frame_bytes, payload_crc, read_header, seal, seed}; };
    fn BLOCK_BYTES() { let _: usize = T_::BLOCK_BYTES; }
    fn HEADER_BYTES() { let _: usize = T_::HEADER_BYTES; }
    fn frame_bytes(_0: usize) -> usize { T_::frame_bytes(_0) }
    fn payload_crc(_0: &[u8]) -> u32 { T_::payload_crc(_0) }
    fn read_header(_0: &[u8], _1: u64, _2: u64) -> Result<engine::log::frame::ReadHeader, engine::log::frame::FrameDefect> { T_::read_header(_0, _1, _2) }
    fn seal(_0: &engine::log::frame::FrameHeader, _1: u32, _2: u64, _3: &mut [u8]) -> u32 { T_::seal(_0, _1, _2, _3) }
    fn seed(_0: u64, _1: u64) -> u32 { T_::seed(_0, _1) }
};

const _: () = { use engine::log::frame::FrameDefect as T_;
    fn members_(value: &T_) { members!(value, [T_::Short {}, T_::Magic {}, T_::HeaderChecksum {}, T_::Kind {}, T_::PayloadChecksum {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::log::frame::FrameHeader as T_;
    fn members_(value: &T_) { members!(value, [T_ { kind: engine::log::frame::FrameKind, payload_length: u32, previous_crc: u32, segment: u64, position: u64, durable_position: u64, term: u64, index: u64, revision_before: engine::Revision, revision_after: engine::Revision }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::frame::FrameKind as T_;
    fn begins_segment(_0: T_) -> bool { T_::begins_segment(_0) }
    fn is_entry(_0: T_) -> bool { T_::is_entry(_0) }
    fn members_(value: &T_) { members!(value, [T_::SegmentStart {}, T_::Entry {}, T_::HardState {}, T_::Membership {}, T_::Restart {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::frame::ReadHeader as T_;
    fn check_payload(_0: &T_, _1: &[u8]) -> Result<(), engine::log::frame::FrameDefect> { T_::check_payload(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { header: engine::log::frame::FrameHeader, crc: u32; .. }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::key_index as T_;
    const _: () = { use engine::log::key_index::{BLOCK_ITEMS, Block, Header, INDEX_BLOCK_BYTES, KEY_INDEX_VERSION, KeyIndexDefect, KeyPlace, encode, find_before, find_last}; };
    fn BLOCK_ITEMS() { let _: usize = T_::BLOCK_ITEMS; }
    fn INDEX_BLOCK_BYTES() { let _: usize = T_::INDEX_BLOCK_BYTES; }
    fn KEY_INDEX_VERSION() { let _: u32 = T_::KEY_INDEX_VERSION; }
    fn encode(_0: &engine::log::key_index::Header, _1: &[engine::log::key_index::KeyPlace], _2: u64) -> Vec<u8> { T_::encode(_0, _1, _2) }
    fn find_before<E>(_0: u64, _1: u64, _2: impl FnOnce(u64) -> Result<engine::log::key_index::Block, E>) -> Result<Option<(u64, engine::log::key_index::KeyPlace)>, E> { T_::find_before::<E>(_0, _1, _2) }
    fn find_last<E>(_0: &engine::log::key_index::Header, _1: u64, _2: u32, _3: impl FnMut(u64) -> Result<engine::log::key_index::Block, E>) -> Result<Option<(u64, engine::log::key_index::KeyPlace)>, E> { T_::find_last::<E>(_0, _1, _2, _3) }
};

const _: () = { use engine::log::key_index::Block as T_;
    fn decode(_0: &[u8], _1: &engine::log::key_index::Header, _2: u64, _3: u64) -> Result<T_, engine::log::key_index::KeyIndexDefect> { T_::decode(_0, _1, _2, _3) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::key_index::Header as T_;
    fn blocks(_0: &T_) -> u64 { T_::blocks(_0) }
    fn decode(_0: &[u8], _1: u64, _2: u64) -> Result<T_, engine::log::key_index::KeyIndexDefect> { T_::decode(_0, _1, _2) }
    fn file_bytes(_0: &T_) -> u64 { T_::file_bytes(_0) }
    fn members_(value: &T_) { members!(value, [T_ { sequence: u64, base: engine::Revision, revision_after: engine::Revision, log_end: u64, entries: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::key_index::KeyIndexDefect as T_;
    fn members_(value: &T_) { members!(value, [T_::Short {}, T_::Magic {}, T_::Checksum {}, T_::Stale {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::log::key_index::KeyPlace as T_;
    fn members_(value: &T_) { members!(value, [T_ { hash: u64, age: u32, block: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use engine::log::outline as T_;
    const _: () = { use engine::log::outline::{outline, read_start}; };
    fn outline(_0: &impl engine::log::segment::SegmentBytes, _1: u64, _2: &engine::log::frame::FrameHeader) -> Result<Vec<engine::log::replay::Place>, engine::log::LogError> { T_::outline(_0, _1, _2) }
    fn read_start(_0: &impl engine::log::segment::SegmentBytes, _1: u64) -> Result<Option<engine::log::frame::ReadHeader>, engine::log::LogError> { T_::read_start(_0, _1) }
};

const _: () = { use engine::log::raw as T_;
    const _: () = { use engine::log::raw::{RawBatch, Step}; };
};

const _: () = { use engine::log::raw::RawBatch as T_;
    fn bytes(_0: &T_) -> usize { T_::bytes(_0) }
    fn controls<'this>(_0: &'this T_) -> impl Iterator<Item = &'this engine::effect::Control> { T_::controls(_0) }
    fn hashes(_0: &T_) -> impl Iterator<Item = u64> { T_::hashes(_0) }
    fn index(_0: &T_) -> u64 { T_::index(_0) }
    fn into_payload(_0: T_) -> Vec<u8> { T_::into_payload(_0) }
    fn of(_0: &engine::sequencer::LogEntry) -> Result<T_, engine::log::decode::DecodeError> { T_::of(_0) }
    fn read(_0: engine::log::frame::FrameHeader, _1: Vec<u8>) -> Result<T_, engine::log::decode::DecodeError> { T_::read(_0, _1) }
    fn revision_after(_0: &T_) -> engine::Revision { T_::revision_after(_0) }
    fn revision_before(_0: &T_) -> engine::Revision { T_::revision_before(_0) }
    fn steps<'a>(_0: &'a T_, _1: impl Fn(u64) -> bool, _2: impl FnMut(engine::log::raw::Step<'a>)) { T_::steps(_0, _1, _2) }
    fn term(_0: &T_) -> u64 { T_::term(_0) }
    fn to_batch(_0: &T_) -> engine::effect::Batch { T_::to_batch(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::raw::Step as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Change { 0: u64, 1: engine::log::decode::RawChange<'a> }, T_::Control { 0: &'a engine::effect::Control }]) }
};

const _: () = { use engine::log::replay as T_;
    const _: () = { use engine::log::replay::{Behind, Commitment, EMPTY_BATCH, Place, Reached, Replay, Replayed, Voter, entry_of}; };
    fn Behind(value: *mut T_::Behind) -> *mut engine::log::replay::Reached { value }
    fn EMPTY_BATCH() { let _: [u8; 1] = T_::EMPTY_BATCH; }
    fn entry_of(_0: &engine::log::frame::FrameHeader, _1: Bytes) -> engine::sequencer::LogEntry { T_::entry_of(_0, _1) }
};

const _: () = { use engine::log::replay::Commitment as T_;
    fn has_company(_0: &T_) -> bool { T_::has_company(_0) }
    fn members_(value: &T_) { members!(value, [T_::EveryEntry {}, T_::HardState { 0: engine::log::replay::Voter }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::replay::Place as T_;
    fn members_(value: &T_) { members!(value, [T_ { kind: engine::log::frame::FrameKind, segment: u64, offset: u64, end: u64, index: u64, term: u64, revision_before: engine::Revision, revision_after: engine::Revision }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::replay::Reached as T_;
    fn members_(value: &T_) { members!(value, [T_ { index: u64, term: u64, revision: engine::Revision }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::replay::Replay as T_;
    fn begins_after<S: engine::log::segment::SegmentBytes>(_0: &T_<S>) -> Option<engine::log::replay::Reached> { <T_<S>>::begins_after(_0) }
    fn behind<S: engine::log::segment::SegmentBytes>(_0: T_<S>, _1: engine::log::replay::Behind) -> T_<S> { <T_<S>>::behind(_0, _1) }
    fn finish<S: engine::log::segment::SegmentBytes>(_0: T_<S>) -> engine::log::replay::Replayed { <T_<S>>::finish(_0) }
    fn new<S: engine::log::segment::SegmentBytes>(_0: engine::log::scan::Scanner<S>, _1: engine::log::replay::Commitment) -> T_<S> { <T_<S>>::new(_0, _1) }
    fn next_batch<S: engine::log::segment::SegmentBytes>(_0: &mut T_<S>) -> Result<Option<engine::effect::Batch>, engine::log::LogError> { <T_<S>>::next_batch(_0) }
    fn next_raw<S: engine::log::segment::SegmentBytes>(_0: &mut T_<S>) -> Result<Option<engine::log::raw::RawBatch>, engine::log::LogError> { <T_<S>>::next_raw(_0) }
    fn progress<S: engine::log::segment::SegmentBytes>(_0: &T_<S>) -> (u64, u64) { <T_<S>>::progress(_0) }
    fn reached<S: engine::log::segment::SegmentBytes>(_0: &T_<S>) -> engine::log::replay::Reached { <T_<S>>::reached(_0) }
    fn take_places<S: engine::log::segment::SegmentBytes>(_0: &mut T_<S>) -> Vec<engine::log::replay::Place> { <T_<S>>::take_places(_0) }
};

const _: () = { use engine::log::replay::Replayed as T_;
    fn members_(value: &T_) { members!(value, [T_ { hard_state: engine::log::HardState, reached: engine::log::replay::Reached, applied: engine::log::replay::Reached, begins_after: engine::log::replay::Reached, pending: Vec<engine::sequencer::LogEntry>, terms: engine::log::terms::Terms, memberships: Vec<(u64, raft::Membership)>, damaged: Vec<raft::Damage>, end: engine::log::scan::LogEnd, cut: Option<engine::log::scan::CutTail> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::replay::Voter as T_;
    fn alone(_0: u64) -> T_ { T_::alone(_0) }
    fn members_(value: &T_) { members!(value, [T_ { id: u64, incarnation: u64, memberships: Vec<(u64, raft::Membership)>, commit: u64 }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::scan as T_;
    const _: () = { use engine::log::scan::{CutTail, KnownEnd, LogEnd, ScannedFrame, Scanner}; };
};

const _: () = { use engine::log::scan::CutTail as T_;
    fn members_(value: &T_) { members!(value, [T_ { file: String, offset: u64, reason: String, frames: u64 }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::scan::KnownEnd as T_;
    fn members_(value: &T_) { members!(value, [T_ { position: u64, crc: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::scan::LogEnd as T_;
    fn members_(value: &T_) { members!(value, [T_ { segment: u64, offset: u64, position: u64, crc: u32, stale_bytes: u64, stale_segments: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::scan::ScannedFrame as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: engine::log::frame::FrameHeader, payload: Vec<u8>, offset: u64, is_damaged: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::scan::Scanner as T_;
    fn cut<'this, S: engine::log::segment::SegmentBytes>(_0: &'this T_<S>) -> Option<&'this engine::log::scan::CutTail> { <T_<S>>::cut(_0) }
    fn end<S: engine::log::segment::SegmentBytes>(_0: &T_<S>) -> engine::log::scan::LogEnd { <T_<S>>::end(_0) }
    fn into_segments<S: engine::log::segment::SegmentBytes>(_0: T_<S>) -> Vec<S> { <T_<S>>::into_segments(_0) }
    fn new<S: engine::log::segment::SegmentBytes>(_0: u64, _1: Vec<S>, _2: Option<engine::log::scan::KnownEnd>) -> Result<T_<S>, engine::log::LogError> { <T_<S>>::new(_0, _1, _2) }
    fn next_frame<S: engine::log::segment::SegmentBytes>(_0: &mut T_<S>) -> Result<Option<engine::log::scan::ScannedFrame>, engine::log::LogError> { <T_<S>>::next_frame(_0) }
    fn progress<S: engine::log::segment::SegmentBytes>(_0: &T_<S>) -> (u64, u64) { <T_<S>>::progress(_0) }
    fn put_up_with_damage<S: engine::log::segment::SegmentBytes>(_0: T_<S>) -> T_<S> { <T_<S>>::put_up_with_damage(_0) }
};

const _: () = { use engine::log::segment as T_;
    const _: () = { use engine::log::segment::{FORMAT_VERSION, Restart, SegmentBytes, SegmentStart, file_name, parse_file_name}; };
    fn FORMAT_VERSION() { let _: u32 = T_::FORMAT_VERSION; }
    fn file_name(_0: u64) -> String { T_::file_name(_0) }
    fn parse_file_name(_0: &str) -> Option<u64> { T_::parse_file_name(_0) }
};

const _: () = { use engine::log::segment::Restart as T_;
    fn decode(_0: &[u8]) -> Option<T_> { T_::decode(_0) }
    fn encode(_0: &T_) -> Vec<u8> { T_::encode(_0) }
    fn members_(value: &T_) { members!(value, [T_ { start: engine::log::segment::SegmentStart, hard_state: engine::log::HardState, membership: raft::Membership }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::segment::SegmentBytes as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn sequence(self: &Self) -> u64 { panic!() } fn name(self: &Self) -> String { panic!() } fn length(self: &Self) -> u64 { panic!() } fn read(self: &Self, _: u64, _: &mut [u8]) -> std::io::Result<()> { panic!() } } };
};

const _: () = { use engine::log::segment::SegmentStart as T_;
    fn decode(_0: &[u8]) -> Option<T_> { T_::decode(_0) }
    fn encode(_0: &T_) -> [u8; 16] { T_::encode(_0) }
    fn members_(value: &T_) { members!(value, [T_ { format_version: u32, capacity: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::terms as T_;
    const _: () = { use engine::log::terms::{Terms}; };
};

const _: () = { use engine::log::terms::Terms as T_;
    fn at(_0: &T_, _1: u64) -> Option<u64> { T_::at(_0, _1) }
    fn base(_0: &T_) -> (u64, u64) { T_::base(_0) }
    fn compact(_0: &mut T_, _1: u64) { T_::compact(_0, _1) }
    fn extend(_0: &mut T_, _1: u64, _2: u64) { T_::extend(_0, _1, _2) }
    fn last(_0: &T_) -> (u64, u64) { T_::last(_0) }
    fn new(_0: u64, _1: u64) -> T_ { T_::new(_0, _1) }
    fn push(_0: &mut T_, _1: u64) { T_::push(_0, _1) }
    fn runs<'this>(_0: &'this T_) -> &'this [(u64, u64)] { T_::runs(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
    fn truncate(_0: &mut T_, _1: u64) { T_::truncate(_0, _1) }
};

const _: () = { use engine::message as T_;
    const _: () = { use engine::message::{Answer, Due, Ended, Gather, Gathered, Message, Outcome, Reign, Replacement, Request, Slice, Token}; };
    fn Outcome(value: *mut T_::Outcome) -> *mut Result<engine::message::Answer, engine::StoreError> { value }
    fn Reign(value: *mut T_::Reign) -> *mut u32 { value }
    fn Token(value: *mut T_::Token) -> *mut u64 { value }
};

const _: () = { use engine::message::Answer as T_;
    fn members_(value: &T_) { members!(value, [T_::Range { 0: engine::request::RangeResponse }, T_::Transact { 0: engine::request::TransactionResponse }, T_::HashKv { 0: engine::request::HashKv }, T_::Usage { 0: Vec<engine::request::PrefixUsage> }, T_::Revision { 0: engine::Revision }, T_::LeaseGranted { id: engine::LeaseId, ttl: i64 }, T_::TimeToLive { 0: i64 }, T_::LeaseStatus { 0: engine::request::LeaseStatus }, T_::Leases { 0: Vec<engine::LeaseId> }, T_::Document { 0: Option<Bytes> }, T_::SnapshotSlice { 0: engine::snapshot::Slice }, T_::Done {}, T_::Members { 0: Vec<engine::cluster::MemberInfo> }, T_::ClusterStatus { 0: Box<engine::cluster::ClusterStatus> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::message::Due as T_;
    fn members_(value: &T_) { members!(value, [T_ { visible_at: engine::Revision, reign: engine::message::Reign, confirm: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::message::Ended as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, ranges: Vec<engine::request::KeyRange> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::message::Gather as T_;
    fn members_(value: &T_) { members!(value, [T_ { job: u64, hold: bool, attaching: Vec<engine::LeaseId>, ranges: Vec<engine::request::KeyRange>, leases: Vec<engine::LeaseId> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use engine::message::Gathered as T_;
    fn members_(value: &T_) { members!(value, [T_ { newest: Vec<engine::Record>, attached: Vec<Vec<engine::Record>> }]) }
    fn records(_0: &T_) -> usize { T_::records(_0) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use engine::message::Message as T_;
    fn members_(value: &T_) { members!(value, [T_::Evaluate { token: engine::message::Token, transaction: engine::request::Transaction, reign: engine::message::Reign }, T_::Evaluated { token: engine::message::Token, outcome: engine::message::Outcome, due: engine::message::Due }, T_::Forward { token: engine::message::Token, request: engine::message::Request }, T_::Forwarded { token: engine::message::Token, outcome: engine::message::Outcome, due: engine::message::Due }, T_::Effect { effect: engine::effect::Effect, reign: engine::message::Reign }, T_::Committed { 0: engine::effect::SharedBatch }, T_::ReadSlice { token: engine::message::Token, slice: engine::message::Slice }, T_::SliceRead { token: engine::message::Token, result: Result<engine::mvcc::Chunk, engine::StoreError> }, T_::Count { token: engine::message::Token, range: engine::request::KeyRange, revision: engine::Revision, resume_from: Option<Bytes> }, T_::Counted { token: engine::message::Token, result: Result<engine::mvcc::CountChunk, engine::StoreError> }, T_::TakeSlice { token: engine::message::Token, part: engine::snapshot::Part }, T_::SliceTaken { token: engine::message::Token, slice: engine::snapshot::Slice }, T_::Gather { 0: engine::message::Gather }, T_::Gathered { job: u64, gathered: engine::message::Gathered }, T_::Install { job: u64, changes: Vec<engine::effect::Change> }, T_::End { job: u64, ended: Box<engine::message::Ended> }, T_::Installed { job: u64 }, T_::CompactionDone { revision: engine::Revision }, T_::Replicate { job: u64, records: Vec<engine::Record> }, T_::Replicated { job: u64, previous: Vec<Option<engine::Record>> }, T_::TakeLead { reign: engine::message::Reign }, T_::StepDown { reign: engine::message::Reign }, T_::SteppedDown { reign: engine::message::Reign }, T_::Confirm { number: u64 }, T_::Confirmed { number: u64, result: Result<(), engine::StoreError> }, T_::Replace { 0: Box<engine::message::Replacement> }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::message::Replacement as T_;
    fn members_(value: &T_) { members!(value, [T_ { shard: engine::shard::Shard, reached: engine::log::replay::Reached }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::message::Request as T_;
    fn members_(value: &T_) { members!(value, [T_::Range { 0: engine::request::RangeRequest }, T_::Transact { 0: engine::request::Transaction }, T_::HashKv { revision: engine::Revision }, T_::Usage { depth: usize, top: usize }, T_::Compact { revision: engine::Revision, physical: bool }, T_::LeaseGrant { id: engine::LeaseId, ttl: i64, random: engine::LeaseId }, T_::LeaseRevoke { id: engine::LeaseId }, T_::LeaseKeepAlive { id: engine::LeaseId }, T_::LeaseTimeToLive { id: engine::LeaseId, keys: bool }, T_::Leases {}, T_::Document { name: Bytes }, T_::PutDocument { name: Bytes, content: Bytes, expected: Option<Option<Bytes>> }, T_::SnapshotSlice { 0: engine::snapshot::Part }, T_::Confirm {}, T_::Members { linearizable: bool }, T_::ChangeMember { 0: engine::cluster::MemberChange }, T_::UpdateMember { 0: engine::cluster::MemberUpdate }, T_::MoveLeader { to: u64 }, T_::ClusterStatus {}]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::message::Slice as T_;
    fn members_(value: &T_) { members!(value, [T_ { range: engine::request::KeyRange, revision: engine::Revision, after: Option<Bytes>, max_keys: usize }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::mvcc as T_;
    const _: () = { use engine::mvcc::{Chunk, CountChunk, Evaluation, Gathered, Lookup, Mvcc, Restoring, Seen, Settled, SettledChunk, Usage, View, check_revision, evaluate, fill_in_past, past_ranges, range, transaction}; };
    fn check_revision(_0: engine::Revision, _1: engine::Revision, _2: engine::Revision) -> Result<(), engine::StoreError> { T_::check_revision(_0, _1, _2) }
    fn evaluate(_0: &impl engine::mvcc::View, _1: engine::Revision, _2: impl FnOnce() -> engine::Revision, _3: &engine::request::Transaction) -> engine::mvcc::Evaluation { T_::evaluate(_0, _1, _2, _3) }
    fn fill_in_past(_0: &mut engine::request::Transaction, _1: &mut dyn Iterator<Item = Result<engine::request::RangeResponse, engine::StoreError>>) { T_::fill_in_past(_0, _1) }
    fn past_ranges(_0: &engine::request::Transaction) -> Vec<&engine::request::RangeRequest> { T_::past_ranges(_0) }
};

const _: () = { use engine::mvcc::Chunk as T_;
    fn members_(value: &T_) { members!(value, [T_ { records: Vec<engine::Record>, unresolved: Vec<(usize, engine::mvcc::Lookup)>, resume_after: Option<Bytes> }]) }
    fn resolve(_0: &mut T_, _1: Vec<Option<engine::Record>>) { T_::resolve(_0, _1) }
    fn retain(_0: &mut T_, _1: impl Fn(&engine::Record) -> bool) { T_::retain(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::mvcc::CountChunk as T_;
    fn members_(value: &T_) { members!(value, [T_ { count: usize, unresolved: Vec<engine::mvcc::Lookup>, resume_from: Option<Bytes> }]) }
    fn resolve(_0: &mut T_, _1: &[Option<engine::Record>]) { T_::resolve(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::mvcc::Evaluation as T_;
    fn members_(value: &T_) { members!(value, [T_ { result: Result<engine::request::TransactionResponse, engine::StoreError>, changes: Vec<engine::effect::Change>, visible_at: engine::Revision }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::mvcc::Gathered as T_;
    fn add_newest(_0: &mut T_, _1: Vec<engine::Record>) { T_::add_newest(_0, _1) }
    fn new(_0: Vec<engine::request::KeyRange>, _1: impl IntoIterator<Item = engine::LeaseId>, _2: engine::Revision) -> T_ { T_::new(_0, _1, _2) }
    fn ready(_0: T_) -> T_ { T_::ready(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync + engine::mvcc::View {}
};

const _: () = { use engine::mvcc::Lookup as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, revision: engine::Revision }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::mvcc::Mvcc as T_;
    fn check_compaction(_0: &T_, _1: engine::Revision, _2: engine::Revision) -> Result<(), engine::StoreError> { T_::check_compaction(_0, _1, _2) }
    fn check_revision(_0: &T_, _1: engine::Revision, _2: engine::Revision) -> Result<(), engine::StoreError> { T_::check_revision(_0, _1, _2) }
    fn compact(_0: &mut T_, _1: engine::Revision) { T_::compact(_0, _1) }
    fn compact_slice(_0: &mut T_, _1: usize) -> bool { T_::compact_slice(_0, _1) }
    fn compacted_revision(_0: &T_) -> engine::Revision { T_::compacted_revision(_0) }
    fn count_chunk(_0: &T_, _1: &engine::request::KeyRange, _2: engine::Revision, _3: Option<&[u8]>, _4: usize) -> engine::mvcc::CountChunk { T_::count_chunk(_0, _1, _2, _3, _4) }
    fn evict(_0: &mut T_, _1: engine::Revision) { T_::evict(_0, _1) }
    fn evict_slice(_0: &mut T_, _1: usize) -> bool { T_::evict_slice(_0, _1) }
    fn floor(_0: &T_) -> engine::Revision { T_::floor(_0) }
    fn get_at<'this>(_0: &'this T_, _1: &[u8], _2: engine::Revision) -> engine::mvcc::Seen<'this> { T_::get_at(_0, _1, _2) }
    fn install(_0: &mut T_, _1: engine::Record) -> Option<engine::Record> { T_::install(_0, _1) }
    fn is_larger_than(_0: &T_, _1: &engine::request::KeyRange, _2: usize) -> bool { T_::is_larger_than(_0, _1, _2) }
    fn newest<'this>(_0: &'this T_, _1: &[u8]) -> Option<&'this engine::Record> { T_::newest(_0, _1) }
    fn newest_chunk(_0: &T_, _1: &engine::request::KeyRange, _2: Option<&[u8]>, _3: usize) -> engine::mvcc::Chunk { T_::newest_chunk(_0, _1, _2, _3) }
    fn newest_in<'a>(_0: &'a T_, _1: &'a engine::request::KeyRange) -> impl Iterator<Item = &'a engine::Record> + 'a { T_::newest_in(_0, _1) }
    fn newest_or_tombstone<'this>(_0: &'this T_, _1: &[u8]) -> Option<&'this engine::Record> { T_::newest_or_tombstone(_0, _1) }
    fn range_chunk(_0: &T_, _1: &engine::request::KeyRange, _2: engine::Revision, _3: Option<&[u8]>, _4: usize) -> engine::mvcc::Chunk { T_::range_chunk(_0, _1, _2, _3, _4) }
    fn restore(_0: &mut T_, _1: engine::Record, _2: engine::Revision) { T_::restore(_0, _1, _2) }
    fn rollback(_0: &mut T_, _1: engine::Revision) -> Vec<(engine::Record, Option<engine::Record>)> { T_::rollback(_0, _1) }
    fn settle(_0: &mut T_, _1: engine::Revision) { T_::settle(_0, _1) }
    fn settled_chunk(_0: &T_, _1: Option<&[u8]>, _2: engine::Revision, _3: usize) -> engine::mvcc::SettledChunk { T_::settled_chunk(_0, _1, _2, _3) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
    fn usage(_0: &T_) -> engine::mvcc::Usage { T_::usage(_0) }
};

const _: () = { use engine::mvcc::Restoring as T_;
    fn compact(_0: &mut T_, _1: engine::Revision) { T_::compact(_0, _1) }
    fn expect(_0: &T_, _1: impl Iterator<Item = u64>) { T_::expect(_0, _1) }
    fn finish(_0: T_) -> engine::mvcc::Mvcc { T_::finish(_0) }
    fn has(_0: &T_, _1: u64, _2: &[u8], _3: engine::Revision, _4: i64) -> bool { T_::has(_0, _1, _2, _3, _4) }
    fn install<'this>(_0: &'this mut T_, _1: u64, _2: engine::Record) -> Option<(Option<engine::Record>, &'this engine::Record)> { T_::install(_0, _1, _2) }
    fn new(_0: engine::mvcc::Mvcc) -> T_ { T_::new(_0) }
    fn settle(_0: &mut T_, _1: engine::Revision) { T_::settle(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::mvcc::Seen as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Live { 0: &'a engine::Record }, T_::Nothing {}, T_::Evicted { upto: engine::Revision, lived: bool }]) }
};

const _: () = { use engine::mvcc::Settled as T_;
    fn members_(value: &T_) { members!(value, [T_ { record: engine::Record, previous: engine::Revision }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::mvcc::SettledChunk as T_;
    fn members_(value: &T_) { members!(value, [T_ { entries: Vec<engine::mvcc::Settled>, resume_after: Option<Bytes> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::mvcc::Usage as T_;
    fn members_(value: &T_) { members!(value, [T_ { live_keys: usize, live_bytes: usize, versions: usize, version_bytes: usize }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::mvcc::View as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn newest(self: &Self, _: &[u8]) -> Option<engine::Record> { panic!() } fn newest_in(self: &Self, _: &engine::request::KeyRange, _: &mut dyn FnMut(&engine::Record)) { panic!() } fn lease_exists(self: &Self, _: engine::LeaseId) -> bool { panic!() } fn compacted_revision(self: &Self) -> engine::Revision { panic!() } } };
};

const _: () = { use engine::mvcc::range as T_;
    const _: () = { use engine::mvcc::range::{Chunk, CountChunk, Lookup, Settled, SettledChunk, answer, records_needed}; };
    fn answer(_0: &engine::request::RangeRequest, _1: Vec<engine::Record>, _2: usize, _3: engine::Revision) -> engine::request::RangeResponse { T_::answer(_0, _1, _2, _3) }
    fn records_needed(_0: &engine::request::RangeRequest) -> Option<usize> { T_::records_needed(_0) }
};

const _: () = { use engine::mvcc::transaction as T_;
    const _: () = { use engine::mvcc::transaction::{Evaluation, Gathered, View, evaluate, fill_in_past, past_ranges}; };
};

const _: () = { use engine::peer as T_;
    const _: () = { use engine::peer::{Event, Hello, Identity, JoinAnswer, LEAST_VERSION, NEWEST_VERSION, Outbox, PeerFacts, PeerMessage, PeerUrl, Refusal, RefusalReason, Roster, Session, SessionError, UrlError, frame, limits, outbox, session, wire}; };
    fn LEAST_VERSION() { let _: u16 = T_::LEAST_VERSION; }
    fn NEWEST_VERSION() { let _: u16 = T_::NEWEST_VERSION; }
};

const _: () = { use engine::peer::Event as T_;
    fn members_(value: &T_) { members!(value, [T_::Opened { 0: engine::peer::PeerFacts }, T_::Message { 0: engine::peer::PeerMessage }, T_::Pong { 0: u64 }, T_::JoinQuestion { 0: Vec<String> }, T_::JoinAnswer { 0: engine::peer::JoinAnswer }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::peer::Hello as T_;
    fn members_(value: &T_) { members!(value, [T_ { identity: engine::peer::Identity, to: u64, least_version: u16, newest_version: u16, peer_urls: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::Identity as T_;
    fn members_(value: &T_) { members!(value, [T_ { cluster_id: u64, member_id: u64, incarnation: u64, name: String }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::JoinAnswer as T_;
    fn members_(value: &T_) { members!(value, [T_ { cluster_id: u64, member_id: u64, members: Vec<engine::cluster::MemberInfo> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::Outbox as T_;
    fn answered(_0: &mut T_, _1: u64) -> bool { T_::answered(_0, _1) }
    fn connect(_0: &mut T_, _1: u16) { T_::connect(_0, _1) }
    fn disconnect(_0: &mut T_) -> Vec<u64> { T_::disconnect(_0) }
    fn fill(_0: &mut T_, _1: &mut Vec<u8>) { T_::fill(_0, _1) }
    fn is_connected(_0: &T_) -> bool { T_::is_connected(_0) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn open_requests(_0: &T_) -> usize { T_::open_requests(_0) }
    fn push(_0: &mut T_, _1: &engine::peer::PeerMessage) -> engine::peer::outbox::Pushed { T_::push(_0, _1) }
    fn say(_0: &mut T_, _1: &[u8]) { T_::say(_0, _1) }
    fn set_heard(_0: &mut T_, _1: bool) -> Vec<u64> { T_::set_heard(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::peer::PeerFacts as T_;
    fn members_(value: &T_) { members!(value, [T_ { identity: engine::peer::Identity, version: u16, peer_urls: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::PeerMessage as T_;
    fn members_(value: &T_) { members!(value, [T_::Raft { 0: raft::Message }, T_::Request { number: u64, request: engine::message::Request }, T_::Answer { number: u64, outcome: engine::message::Outcome, index: u64 }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::peer::PeerUrl as T_;
    fn members_(value: &T_) { members!(value, [T_ { tls: bool, host: String, port: u16 }]) }
    fn traits_() where T_: Clone + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Display + std::str::FromStr {}
};

const _: () = { use engine::peer::Refusal as T_;
    fn members_(value: &T_) { members!(value, [T_ { reason: engine::peer::RefusalReason, text: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::RefusalReason as T_;
    fn members_(value: &T_) { members!(value, [T_::Version {}, T_::OtherCluster {}, T_::OtherMember {}, T_::Removed {}, T_::NotReady {}, T_::Malformed {}, T_::Other { 0: u16 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::Roster as T_;
    fn contains(_0: &T_, _1: u64) -> bool { T_::contains(_0, _1) }
    fn has_removed(_0: &T_, _1: u64) -> bool { T_::has_removed(_0, _1) }
    fn note_removed(_0: &mut T_, _1: impl IntoIterator<Item = u64>) { T_::note_removed(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
    fn update(_0: &mut T_, _1: impl IntoIterator<Item = u64>) -> Vec<u64> { T_::update(_0, _1) }
};

const _: () = { use engine::peer::Session as T_;
    fn accept(_0: engine::peer::Identity) -> T_ { T_::accept(_0) }
    fn ask_to_join(_0: &str) -> T_ { T_::ask_to_join(_0) }
    fn dial(_0: engine::peer::Identity, _1: Vec<String>, _2: u64) -> T_ { T_::dial(_0, _1, _2) }
    fn filled(_0: &mut T_, _1: usize) { T_::filled(_0, _1) }
    fn is_within_message(_0: &T_) -> bool { T_::is_within_message(_0) }
    fn next_event(_0: &mut T_, _1: &engine::peer::Roster) -> Result<Option<engine::peer::Event>, engine::peer::SessionError> { T_::next_event(_0, _1) }
    fn peer<'this>(_0: &'this T_) -> Option<&'this engine::peer::PeerFacts> { T_::peer(_0) }
    fn refuse(_0: &mut T_, _1: engine::peer::RefusalReason, _2: String) { T_::refuse(_0, _1, _2) }
    fn space<'this>(_0: &'this mut T_) -> &'this mut [u8] { T_::space(_0) }
    fn take_output(_0: &mut T_) -> Vec<u8> { T_::take_output(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::peer::SessionError as T_;
    fn members_(value: &T_) { members!(value, [T_::Frame { 0: engine::peer::frame::FrameError }, T_::Wire { 0: engine::peer::wire::WireError }, T_::Refused { 0: engine::peer::Refusal }, T_::Refusing { 0: engine::peer::Refusal }, T_::Unexpected { 0: engine::peer::frame::Kind }, T_::Impostor { from: u64, found: u64, to: u64 }]) }
    fn says_removed(_0: &T_) -> bool { T_::says_removed(_0) }
    fn traits_() where T_: Clone + Debug + Eq + From<engine::peer::frame::FrameError> + From<engine::peer::wire::WireError> + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::peer::UrlError as T_;
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::peer::frame as T_;
    const _: () = { use engine::peer::frame::{ALIGNMENT, FrameError, HEADER_BYTES, Kind, Reader, Received}; };
    fn ALIGNMENT() { let _: usize = T_::ALIGNMENT; }
    fn HEADER_BYTES() { let _: usize = T_::HEADER_BYTES; }
};

const _: () = { use engine::peer::frame::FrameError as T_;
    fn members_(value: &T_) { members!(value, [T_::Checksum { kind: u16, length: u32, found: u32, expected: u32 }, T_::FrameTooLong { kind: u16, length: u32, limit: usize }, T_::MessageTooLong { kind: engine::peer::frame::Kind, length: u64, limit: usize }, T_::Order { kind: engine::peer::frame::Kind }, T_::Version { version: u16, agreed: u16 }, T_::NoGreeting { kind: u16 }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, engine::peer::SessionError: From<T_> {}
};

const _: () = { use engine::peer::frame::Kind as T_;
    fn ALL() -> [T_; 11] { T_::ALL }
    fn limit(_0: T_) -> usize { T_::limit(_0) }
    fn members_(value: &T_) { members!(value, [T_::Hello {}, T_::Refused {}, T_::Ping {}, T_::Pong {}, T_::JoinQuestion {}, T_::JoinAnswer {}, T_::Raft {}, T_::Append {}, T_::Snapshot {}, T_::Request {}, T_::Answer {}]) }
    fn number(_0: T_) -> u16 { T_::number(_0) }
    fn of_number(_0: u16) -> Option<T_> { T_::of_number(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::frame::Reader as T_;
    fn agree(_0: &mut T_, _1: u16) { T_::agree(_0, _1) }
    fn filled(_0: &mut T_, _1: usize) { T_::filled(_0, _1) }
    fn is_within_message(_0: &T_) -> bool { T_::is_within_message(_0) }
    fn next_message(_0: &mut T_) -> Result<Option<engine::peer::frame::Received>, engine::peer::frame::FrameError> { T_::next_message(_0) }
    fn space<'this>(_0: &'this mut T_) -> &'this mut [u8] { T_::space(_0) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use engine::peer::frame::Received as T_;
    fn members_(value: &T_) { members!(value, [T_ { kind: engine::peer::frame::Kind, version: u16, payload: Bytes }]) }
    fn new(_0: engine::peer::frame::Kind, _1: u16, _2: &[u8]) -> T_ { T_::new(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::peer::limits as T_;
    const _: () = { use engine::peer::limits::{ANSWERS, ANSWER_BYTES, APPEND_BYTES, APPEND_QUEUE_BYTES, ASSEMBLED_AT_ONCE, BATCH_BYTES, FRAME_BYTES, HANDSHAKE_BYTES, JOIN_BYTES, NAME_BYTES, NESTED_TRANSACTIONS, READ_BYTES, REASON_BYTES, REQUESTS, REQUEST_BYTES, REQUEST_QUEUE_BYTES, SHORT_BYTES, SHORT_QUEUE, SNAPSHOT_BYTES, SNAPSHOT_QUEUE_BYTES, URLS, URL_BYTES}; };
    fn ANSWERS() { let _: usize = T_::ANSWERS; }
    fn ANSWER_BYTES() { let _: usize = T_::ANSWER_BYTES; }
    fn APPEND_BYTES() { let _: usize = T_::APPEND_BYTES; }
    fn APPEND_QUEUE_BYTES() { let _: usize = T_::APPEND_QUEUE_BYTES; }
    fn ASSEMBLED_AT_ONCE() { let _: usize = T_::ASSEMBLED_AT_ONCE; }
    fn BATCH_BYTES() { let _: usize = T_::BATCH_BYTES; }
    fn FRAME_BYTES() { let _: usize = T_::FRAME_BYTES; }
    fn HANDSHAKE_BYTES() { let _: usize = T_::HANDSHAKE_BYTES; }
    fn JOIN_BYTES() { let _: usize = T_::JOIN_BYTES; }
    fn NAME_BYTES() { let _: usize = T_::NAME_BYTES; }
    fn NESTED_TRANSACTIONS() { let _: usize = T_::NESTED_TRANSACTIONS; }
    fn READ_BYTES() { let _: usize = T_::READ_BYTES; }
    fn REASON_BYTES() { let _: usize = T_::REASON_BYTES; }
    fn REQUESTS() { let _: usize = T_::REQUESTS; }
    fn REQUEST_BYTES() { let _: usize = T_::REQUEST_BYTES; }
    fn REQUEST_QUEUE_BYTES() { let _: usize = T_::REQUEST_QUEUE_BYTES; }
    fn SHORT_BYTES() { let _: usize = T_::SHORT_BYTES; }
    fn SHORT_QUEUE() { let _: usize = T_::SHORT_QUEUE; }
    fn SNAPSHOT_BYTES() { let _: usize = T_::SNAPSHOT_BYTES; }
    fn SNAPSHOT_QUEUE_BYTES() { let _: usize = T_::SNAPSHOT_QUEUE_BYTES; }
    fn URLS() { let _: usize = T_::URLS; }
    fn URL_BYTES() { let _: usize = T_::URL_BYTES; }
};

const _: () = { use engine::peer::outbox as T_;
    const _: () = { use engine::peer::outbox::{Outbox, Pushed}; };
};

const _: () = { use engine::peer::outbox::Pushed as T_;
    fn members_(value: &T_) { members!(value, [T_::Queued {}, T_::Dropped { 0: usize }, T_::Refused { 0: engine::StoreError }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::session as T_;
    const _: () = { use engine::peer::session::{Event, PeerFacts, Roster, Session, SessionError, removed}; };
    fn removed(_0: u64) -> String { T_::removed(_0) }
};

const _: () = { use engine::peer::wire as T_;
    const _: () = { use engine::peer::wire::{Encoded, WireError, decode, decode_hello, decode_join_answer, decode_join_question, decode_ping, decode_refusal, encode, hello, join_answer, join_question, ping, refusal}; };
    fn decode(_0: &engine::peer::frame::Received) -> Result<engine::peer::PeerMessage, engine::peer::wire::WireError> { T_::decode(_0) }
    fn decode_hello(_0: &engine::peer::frame::Received) -> Result<engine::peer::Hello, engine::peer::wire::WireError> { T_::decode_hello(_0) }
    fn decode_join_answer(_0: &engine::peer::frame::Received) -> Result<engine::peer::JoinAnswer, engine::peer::wire::WireError> { T_::decode_join_answer(_0) }
    fn decode_join_question(_0: &engine::peer::frame::Received) -> Result<Vec<String>, engine::peer::wire::WireError> { T_::decode_join_question(_0) }
    fn decode_ping(_0: &engine::peer::frame::Received) -> Result<u64, engine::peer::wire::WireError> { T_::decode_ping(_0) }
    fn decode_refusal(_0: &engine::peer::frame::Received) -> Result<engine::peer::Refusal, engine::peer::wire::WireError> { T_::decode_refusal(_0) }
    fn encode(_0: &engine::peer::PeerMessage, _1: u16) -> Option<engine::peer::wire::Encoded> { T_::encode(_0, _1) }
    fn hello(_0: &engine::peer::Hello) -> Vec<u8> { T_::hello(_0) }
    fn join_answer(_0: &engine::peer::JoinAnswer, _1: u16) -> Option<engine::peer::wire::Encoded> { T_::join_answer(_0, _1) }
    fn join_question(_0: &[String], _1: u16) -> Option<engine::peer::wire::Encoded> { T_::join_question(_0, _1) }
    fn ping(_0: engine::peer::frame::Kind, _1: u16, _2: u64) -> Vec<u8> { T_::ping(_0, _1, _2) }
    fn refusal(_0: &engine::peer::Refusal) -> Vec<u8> { T_::refusal(_0) }
};

const _: () = { use engine::peer::wire::Encoded as T_;
    fn is_begun(_0: &T_) -> bool { T_::is_begun(_0) }
    fn kind(_0: &T_) -> engine::peer::frame::Kind { T_::kind(_0) }
    fn length(_0: &T_) -> usize { T_::length(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn write_frame(_0: &mut T_, _1: &mut Vec<u8>) -> bool { T_::write_frame(_0, _1) }
};

const _: () = { use engine::peer::wire::WireError as T_;
    fn members_(value: &T_) { members!(value, [T_ { kind: engine::peer::frame::Kind, length: usize, what: &'static str }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, engine::peer::SessionError: From<T_> {}
};

const _: () = { use engine::placement as T_;
    const _: () = { use engine::placement::{hash, shard_of}; };
    fn hash(_0: &[u8]) -> u64 { T_::hash(_0) }
    fn shard_of(_0: u64, _1: usize) -> usize { T_::shard_of(_0, _1) }
};

const _: () = { use engine::reconfiguration as T_;
    const _: () = { use engine::reconfiguration::{Reconfiguration, Situation, check_change, check_update}; };
    fn check_change(_0: &engine::reconfiguration::Situation<'_>, _1: &engine::cluster::MemberChange) -> Result<(), engine::StoreError> { T_::check_change(_0, _1) }
    fn check_update(_0: &engine::reconfiguration::Situation<'_>, _1: &engine::cluster::MemberUpdate) -> Result<(), engine::StoreError> { T_::check_update(_0, _1) }
};

const _: () = { use engine::reconfiguration::Reconfiguration as T_;
    fn members_(value: &T_) { members!(value, [T_ { strict: bool, learners_max: usize }]) }
    fn of(_0: &engine::cluster::ClusterOptions) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::reconfiguration::Situation as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_ { members: &'a [engine::cluster::MemberInfo], own_id: u64, heard_lately: std::collections::BTreeSet<u64>, rules: engine::reconfiguration::Reconfiguration }]) }
};

const _: () = { use engine::record as T_;
    const _: () = { use engine::record::{LeaseId, Record, Revision}; };
};

const _: () = { use engine::replica as T_;
    const _: () = { use engine::replica::{Heavy, HeavyDone, Installed, Member, Output, Replica, Rules, Ticket}; };
};

const _: () = { use engine::replica::Heavy as T_;
    fn run(_0: T_) -> engine::replica::HeavyDone { T_::run(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::replica::HeavyDone as T_;
    fn payload<'this>(_0: &'this mut T_) -> Option<&'this mut engine::sequencer::Payload> { T_::payload(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::replica::Installed as T_;
    fn members_(value: &T_) { members!(value, [T_ { state: engine::restored::State, reached: engine::log::replay::Reached }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::replica::Member as T_;
    fn introduce(_0: &T_, _1: &engine::shared::Shared) { T_::introduce(_0, _1) }
    fn is_clustered(_0: &T_) -> bool { T_::is_clustered(_0) }
    fn lease_count(_0: &T_) -> usize { T_::lease_count(_0) }
    fn members(_0: &T_) -> Vec<engine::cluster::MemberInfo> { T_::members(_0) }
    fn new(_0: usize, _1: engine::sequencer::Sequencer, _2: engine::lease::LeaseTable, _3: std::collections::BTreeMap<Bytes, Bytes>, _4: engine::Revision) -> T_ { T_::new(_0, _1, _2, _3, _4) }
    fn removed_members(_0: &T_) -> Vec<u64> { T_::removed_members(_0) }
    fn sequencer<'this>(_0: &'this T_) -> &'this engine::sequencer::Sequencer { T_::sequencer(_0) }
    fn set_classes(_0: &mut T_, _1: engine::durability::Classes) { T_::set_classes(_0, _1) }
    fn set_initial_members(_0: &mut T_, _1: Vec<engine::cluster::MemberInfo>) { T_::set_initial_members(_0, _1) }
    fn set_lease_checkpoint_seconds(_0: &mut T_, _1: i64) { T_::set_lease_checkpoint_seconds(_0, _1) }
    fn set_rules(_0: &mut T_, _1: engine::replica::Rules) { T_::set_rules(_0, _1) }
    fn skip_what_was_lost(_0: &mut T_, _1: engine::Revision) -> engine::Revision { T_::skip_what_was_lost(_0, _1) }
    fn start(_0: &mut T_, _1: u64) { T_::start(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn waits_for_begun_writes(_0: &T_) -> bool { T_::waits_for_begun_writes(_0) }
};

const _: () = { use engine::replica::Output as T_;
    fn members_(value: &T_) { members!(value, [T_ { commits: Vec<engine::effect::SharedBatch>, messages: Vec<(usize, engine::message::Message)>, answers: Vec<(engine::message::Token, engine::message::Outcome)>, writes: Vec<engine::sequencer::LogWrite>, peer: Vec<(u64, engine::peer::PeerMessage)>, watchers: Vec<engine::watch::WatcherId>, pump: bool, resume: bool, lookups: Vec<(u64, Vec<engine::mvcc::Lookup>)>, heavy: Vec<engine::replica::Heavy>, work: bool, compact: bool, entries_wanted: Vec<raft::EntriesWanted>, snapshots_wanted: Vec<raft::SnapshotWanted>, install: Option<Box<raft::Install>>, members: Option<Arc<[engine::cluster::MemberInfo]>> }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::replica::Replica as T_;
    fn at_hand(_0: &T_, _1: &[u8], _2: bool) -> Option<(Option<engine::Record>, engine::Revision)> { T_::at_hand(_0, _1, _2) }
    fn compact_slice(_0: &mut T_, _1: u64, _2: &mut engine::replica::Output) -> bool { T_::compact_slice(_0, _1, _2) }
    fn entries_compacted(_0: &mut T_, _1: u64, _2: u64, _3: &mut engine::replica::Output) { T_::entries_compacted(_0, _1, _2, _3) }
    fn entries_read(_0: &mut T_, _1: Vec<engine::sequencer::LogEntry>, _2: u64, _3: &mut engine::replica::Output) { T_::entries_read(_0, _1, _2, _3) }
    fn entry_damaged(_0: &mut T_, _1: raft::Damage, _2: u64, _3: &mut engine::replica::Output) { T_::entry_damaged(_0, _1, _2, _3) }
    fn evaluated(_0: &mut T_, _1: engine::replica::HeavyDone, _2: u64, _3: &mut engine::replica::Output) { T_::evaluated(_0, _1, _2, _3) }
    fn forget(_0: &mut T_, _1: engine::message::Token) { T_::forget(_0, _1) }
    fn hand_over(_0: &mut T_, _1: u64, _2: &mut engine::replica::Output) { T_::hand_over(_0, _1, _2) }
    fn history_found(_0: &mut T_, _1: u64, _2: Result<Vec<Option<engine::Record>>, engine::StoreError>, _3: u64, _4: &mut engine::replica::Output) { T_::history_found(_0, _1, _2, _3, _4) }
    fn hub<'this>(_0: &'this mut T_) -> &'this mut engine::watch::WatchHub { T_::hub(_0) }
    fn is_quiet(_0: &T_) -> bool { T_::is_quiet(_0) }
    fn may_compact_log(_0: &mut T_, _1: u64) -> bool { T_::may_compact_log(_0, _1) }
    fn member<'this>(_0: &'this T_) -> Option<&'this engine::replica::Member> { T_::member(_0) }
    fn new(_0: usize, _1: usize, _2: Arc<engine::shared::Shared>, _3: engine::shard::Shard, _4: engine::watch::WatchHub, _5: Option<engine::replica::Member>, _6: u64) -> T_ { T_::new(_0, _1, _2, _3, _4, _5, _6) }
    fn peer_lost(_0: &mut T_, _1: u64, _2: u64, _3: &mut engine::replica::Output) { T_::peer_lost(_0, _1, _2, _3) }
    fn peer_message(_0: &mut T_, _1: u64, _2: engine::peer::PeerMessage, _3: u64, _4: &mut engine::replica::Output) { T_::peer_message(_0, _1, _2, _3, _4) }
    fn persisted(_0: &mut T_, _1: u64, _2: u64, _3: &mut engine::replica::Output) { T_::persisted(_0, _1, _2, _3) }
    fn pump(_0: &mut T_, _1: usize, _2: &mut engine::replica::Output) { T_::pump(_0, _1, _2) }
    fn raft_tick(_0: &mut T_, _1: u64, _2: &mut engine::replica::Output) { T_::raft_tick(_0, _1, _2) }
    fn receive(_0: &mut T_, _1: usize, _2: engine::message::Message, _3: u64, _4: &mut engine::replica::Output) { T_::receive(_0, _1, _2, _3, _4) }
    fn request(_0: &mut T_, _1: engine::message::Token, _2: engine::message::Request, _3: u64, _4: &mut engine::replica::Output) { T_::request(_0, _1, _2, _3, _4) }
    fn resume(_0: &mut T_, _1: u64, _2: &mut engine::replica::Output) { T_::resume(_0, _1, _2) }
    fn shard<'this>(_0: &'this T_) -> &'this engine::shard::Shard { T_::shard(_0) }
    fn shared<'this>(_0: &'this T_) -> &'this Arc<engine::shared::Shared> { T_::shared(_0) }
    fn snapshot_end(_0: &T_) -> engine::snapshot::End { T_::snapshot_end(_0) }
    fn snapshot_header(_0: &T_) -> Option<engine::snapshot::Header> { T_::snapshot_header(_0) }
    fn snapshot_installed(_0: &mut T_, _1: engine::replica::Installed, _2: u64, _3: &mut engine::replica::Output) { T_::snapshot_installed(_0, _1, _2, _3) }
    fn snapshot_part(_0: &mut T_, _1: u64, _2: (u64, u64), _3: u64, _4: Bytes, _5: bool, _6: u64, _7: &mut engine::replica::Output) { T_::snapshot_part(_0, _1, _2, _3, _4, _5, _6, _7) }
    fn snapshot_unavailable(_0: &mut T_, _1: u64, _2: u64, _3: &mut engine::replica::Output) { T_::snapshot_unavailable(_0, _1, _2, _3) }
    fn stop(_0: &mut T_, _1: &mut engine::replica::Output) { T_::stop(_0, _1) }
    fn stop_soon(_0: &mut T_) { T_::stop_soon(_0) }
    fn submitted(_0: &mut T_, _1: u64, _2: u64, _3: &mut engine::replica::Output) { T_::submitted(_0, _1, _2, _3) }
    fn subscribe(_0: &mut T_, _1: &engine::request::WatchRequest, _2: engine::Revision) -> Result<engine::watch::WatcherId, engine::StoreError> { T_::subscribe(_0, _1, _2) }
    fn take_interest_rose(_0: &mut T_) -> bool { T_::take_interest_rose(_0) }
    fn tick(_0: &mut T_, _1: u64, _2: &mut engine::replica::Output) { T_::tick(_0, _1, _2) }
    fn traits_() where T_: Send + Sync {}
    fn unsubscribe(_0: &mut T_, _1: engine::watch::WatcherId) { T_::unsubscribe(_0, _1) }
    fn work_slice(_0: &mut T_, _1: u64, _2: &mut engine::replica::Output) -> bool { T_::work_slice(_0, _1, _2) }
    fn written(_0: &mut T_, _1: u64, _2: u64, _3: &mut engine::replica::Output) { T_::written(_0, _1, _2, _3) }
};

const _: () = { use engine::replica::Rules as T_;
    fn members_(value: &T_) { members!(value, [T_ { request_timeout_ms: u64, election_ms: u64, initial_ticks: u32, strict_reconfig: bool, max_learners: usize }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::replica::Ticket as T_;
    fn members_(value: &T_) { members!(value, [T_ { core: usize, token: engine::message::Token }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use engine::request as T_;
    const _: () = { use engine::request::{Compare, CompareTarget, Comparison, DeleteRange, Event, HashKv, KeyRange, LeaseStatus, Operation, OperationResponse, Past, PrefixUsage, Put, RangeRequest, RangeResponse, SortDirection, SortTarget, Transaction, TransactionResponse, WatchBatch, WatchRequest}; };
};

const _: () = { use engine::request::Compare as T_;
    fn members_(value: &T_) { members!(value, [T_ { range: engine::request::KeyRange, comparison: engine::request::Comparison, target: engine::request::CompareTarget }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::CompareTarget as T_;
    fn members_(value: &T_) { members!(value, [T_::Version { 0: i64 }, T_::Create { 0: engine::Revision }, T_::Mod { 0: engine::Revision }, T_::Value { 0: Bytes }, T_::Lease { 0: engine::LeaseId }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::Comparison as T_;
    fn members_(value: &T_) { members!(value, [T_::Equal {}, T_::Greater {}, T_::Less {}, T_::NotEqual {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::DeleteRange as T_;
    fn members_(value: &T_) { members!(value, [T_ { range: engine::request::KeyRange, previous: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::Event as T_;
    fn members_(value: &T_) { members!(value, [T_ { record: engine::Record, previous: Option<engine::Record> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::HashKv as T_;
    fn members_(value: &T_) { members!(value, [T_ { hash: u64, revision: engine::Revision, compacted_revision: engine::Revision, current_revision: engine::Revision }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::KeyRange as T_;
    fn contains(_0: &T_, _1: &[u8]) -> bool { T_::contains(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_::Single { 0: Bytes }, T_::Interval { start: Bytes, end: Bytes }, T_::From { 0: Bytes }]) }
    fn overlaps(_0: &T_, _1: &T_) -> bool { T_::overlaps(_0, _1) }
    fn prefix(_0: &[u8]) -> T_ { T_::prefix(_0) }
    fn start<'this>(_0: &'this T_) -> &'this Bytes { T_::start(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::LeaseStatus as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: engine::LeaseId, granted_ttl: i64, remaining_ttl: i64, keys: Vec<Bytes> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::Operation as T_;
    fn members_(value: &T_) { members!(value, [T_::Range { 0: engine::request::RangeRequest }, T_::Put { 0: engine::request::Put }, T_::DeleteRange { 0: engine::request::DeleteRange }, T_::Transaction { 0: engine::request::Transaction }, T_::Past { 0: engine::request::Past }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::OperationResponse as T_;
    fn members_(value: &T_) { members!(value, [T_::Range { 0: engine::request::RangeResponse }, T_::Put { previous: Option<engine::Record> }, T_::DeleteRange { deleted: usize, previous: Vec<engine::Record> }, T_::Transaction { 0: engine::request::TransactionResponse }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::Past as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, outcome: Result<engine::request::RangeResponse, engine::StoreError> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::PrefixUsage as T_;
    fn members_(value: &T_) { members!(value, [T_ { prefix: Vec<u8>, keys: u64, bytes: u64 }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::Put as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, value: Bytes, lease: engine::LeaseId, previous: bool, ignore_value: bool, ignore_lease: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::RangeRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { range: engine::request::KeyRange, revision: engine::Revision, limit: usize, sort: Option<(engine::request::SortTarget, engine::request::SortDirection)>, keys_only: bool, count_only: bool, min_mod_revision: engine::Revision, max_mod_revision: engine::Revision, min_create_revision: engine::Revision, max_create_revision: engine::Revision, serializable: bool }]) }
    fn new(_0: engine::request::KeyRange) -> T_ { T_::new(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::RangeResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, records: Vec<engine::Record>, more: bool, count: usize }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::SortDirection as T_;
    fn members_(value: &T_) { members!(value, [T_::Ascend {}, T_::Descend {}, T_::AscendWithinLimit {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::SortTarget as T_;
    fn members_(value: &T_) { members!(value, [T_::Key {}, T_::Version {}, T_::Create {}, T_::Mod {}, T_::Value {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::Transaction as T_;
    fn members_(value: &T_) { members!(value, [T_ { compares: Vec<engine::request::Compare>, success: Vec<engine::request::Operation>, failure: Vec<engine::request::Operation> }]) }
    fn of(_0: engine::request::Operation) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::TransactionResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { succeeded: bool, responses: Vec<engine::request::OperationResponse>, revision: engine::Revision }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::WatchBatch as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, events: Vec<engine::request::Event> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::WatchRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { range: engine::request::KeyRange, start_revision: engine::Revision, previous: bool, no_put: bool, no_delete: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::restored as T_;
    const _: () = { use engine::restored::{Portion, Rest, Restart, State, follow}; };
    fn Portion(value: *mut T_::Portion) -> *mut Arc<Vec<engine::log::raw::RawBatch>> { value }
    fn follow(_0: &mut engine::shard::Shard, _1: (usize, usize), _2: impl IntoIterator<Item = engine::restored::Portion>) { T_::follow(_0, _1, _2) }
};

const _: () = { use engine::restored::Rest as T_;
    fn document<'this>(_0: &'this T_, _1: &[u8]) -> Option<&'this Bytes> { T_::document(_0, _1) }
    fn follow_batch(_0: &mut T_, _1: &engine::log::raw::RawBatch) { T_::follow_batch(_0, _1) }
    fn into_lone_member(_0: T_, _1: usize, _2: engine::log::HardState, _3: engine::log::replay::Reached) -> engine::replica::Member { T_::into_lone_member(_0, _1, _2, _3) }
    fn into_member(_0: T_, _1: usize, _2: engine::restored::Restart) -> engine::replica::Member { T_::into_member(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { leases: engine::lease::LeaseTable, documents: std::collections::BTreeMap<Bytes, Bytes>, compacted: engine::Revision }]) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use engine::restored::Restart as T_;
    fn behind(_0: (u64, u64), _1: &engine::log::replay::Replayed, _2: engine::log::HardState, _3: Option<(raft::Snapshot, u64)>) -> T_ { T_::behind(_0, _1, _2, _3) }
    fn members_(value: &T_) { members!(value, [T_ { config: raft::Config, revision: engine::Revision, pending: Vec<engine::sequencer::LogEntry> }]) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::restored::State as T_;
    fn forget_history_before(_0: &mut T_, _1: engine::Revision) { T_::forget_history_before(_0, _1) }
    fn load_rest(_0: &mut T_, _1: &engine::snapshot::Layout, _2: &impl engine::snapshot::SnapshotBytes) -> Result<(), engine::snapshot::SnapshotError> { T_::load_rest(_0, _1, _2) }
    fn members_(value: &T_) { members!(value, [T_ { shards: Vec<engine::shard::Shard>, rest: engine::restored::Rest }]) }
    fn new(_0: usize) -> T_ { T_::new(_0) }
    fn traits_() where T_: Default + Send + Sync {}
};

const _: () = { use engine::runtime as T_;
    async fn blocking<T: Send + 'static>(_0: impl FnOnce() -> T + Send + 'static) -> T { T_::blocking::<T>(_0).await }
    async fn run_blocking<T: Send + 'static>(_0: impl FnOnce() -> T + Send + 'static) -> std::io::Result<T> { T_::run_blocking::<T>(_0).await }
    async fn yield_now() { T_::yield_now().await }
    const _: () = { use engine::runtime::{Company, Core, Opened, Options, Post, Recovered, Settings, StartError, Tuning, barriers, blocking, disk, executor, huge_pages, net, open, peers, random, recycling, run, run_alone, run_blocking, run_without_store, signal, spawn_local, store, timer, yield_now}; };
    fn open(_0: &engine::runtime::Options) -> Result<engine::runtime::Opened, engine::runtime::StartError> { T_::open(_0) }
    fn random() -> std::io::Result<u64> { T_::random() }
    fn run<D, F>(_0: &engine::runtime::Options, _1: D) -> Result<(), engine::runtime::StartError> where D: Fn(engine::runtime::Core) -> F + Clone + Send + 'static, F: Future<Output = ()> + 'static { T_::run::<D, F>(_0, _1) }
    fn run_alone<T, F>(_0: impl FnOnce() -> F + Send + 'static) -> std::io::Result<T> where T: Send + 'static, F: Future<Output = T> + 'static { T_::run_alone::<T, F>(_0) }
    fn run_without_store<D, F>(_0: usize, _1: D) -> Result<(), engine::runtime::StartError> where D: Fn(engine::runtime::Post) -> F + Clone + Send + 'static, F: Future<Output = ()> + 'static { T_::run_without_store::<D, F>(_0, _1) }
    fn spawn_local<F: Future<Output = ()> + 'static>(_0: F) { T_::spawn_local::<F>(_0) }
};

const _: () = { use engine::runtime::Company as T_;
    fn members_(value: &T_) { members!(value, [T_ { options: engine::cluster::ClusterOptions, network: Arc<dyn engine::runtime::peers::PeerNetwork>, metrics: Arc<engine::runtime::peers::PeerMetrics> }]) }
    fn traits_() where T_: Clone + Send + Sync {}
};

const _: () = { use engine::runtime::Core as T_;
    fn members_(value: &T_) { members!(value, [T_ { number: usize, cores: usize, store: engine::Store, shutdown: engine::runtime::signal::Shutdown }]) }
};

const _: () = { use engine::runtime::Opened as T_;
    fn had_company(_0: &T_) -> Result<bool, engine::runtime::StartError> { T_::had_company(_0) }
    fn has_data(_0: &T_) -> Result<bool, engine::runtime::StartError> { T_::has_data(_0) }
    fn recover(_0: T_) -> Result<engine::runtime::Recovered, engine::runtime::StartError> { T_::recover(_0) }
    fn traits_() where T_: Send + Sync {}
    fn tune(_0: T_, _1: engine::runtime::Tuning) -> T_ { T_::tune(_0, _1) }
    fn with_company(_0: T_, _1: engine::runtime::Company) -> T_ { T_::with_company(_0, _1) }
};

const _: () = { use engine::runtime::Options as T_;
    fn members_(value: &T_) { members!(value, [T_ { data_dir: PathBuf, cores: usize, settings: engine::runtime::Settings }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use engine::runtime::Post as T_;
    fn members_(value: &T_) { members!(value, [T_ { number: usize, cores: usize, shutdown: engine::runtime::signal::Shutdown }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::runtime::Recovered as T_;
    fn abandon(_0: T_) -> Result<(), engine::runtime::StartError> { T_::abandon(_0) }
    fn run<D, F>(_0: T_, _1: D) -> Result<(), engine::runtime::StartError> where D: Fn(engine::runtime::Core) -> F + Clone + Send + 'static, F: Future<Output = ()> + 'static { T_::run::<D, F>(_0, _1) }
    fn traits_() where T_: Send {}
};

const _: () = { use engine::runtime::Settings as T_;
    fn members_(value: &T_) { members!(value, [T_ { quota_bytes: u64, lease_checkpoint_seconds: i64, durability: engine::durability::Classes }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
};

const _: () = { use engine::runtime::StartError as T_;
    fn members_(value: &T_) { members!(value, [T_::Disk { 0: engine::runtime::disk::DiskError }, T_::TooManyCores { asked: usize, available: usize }, T_::Executor { core: usize, reason: String }, T_::Io { 0: std::io::Error }, T_::Join { 0: String }, T_::Bootstrapped { 0: u64 }, T_::Removed {}] _) }
    fn traits_() where T_: Debug + From<engine::runtime::disk::DiskError> + From<std::io::Error> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::runtime::Tuning as T_;
    fn members_(value: &T_) { members!(value, [T_ { log: engine::runtime::disk::LogOptions, snapshots: engine::snapshot::policy::Pace }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::barriers as T_;
    const _: () = { use engine::runtime::barriers::{register}; };
    fn register() { T_::register() }
};

const _: () = { use engine::runtime::disk as T_;
    const _: () = { use engine::runtime::disk::{Base, DataDirectory, DiskError, Draft, Durability, EntriesRead, HistoryError, HistoryReader, Identity, Incoming, IncomingEntries, Log, LogFailure, LogOptions, LogWriter, Outgoing, Partial, Recovery, SnapshotFile, SnapshotFolder, StagedEntry, Stager, check_io_uring, check_memlock, load, offline}; };
    fn check_io_uring() -> Result<(), engine::runtime::disk::DiskError> { T_::check_io_uring() }
    fn check_memlock() -> Result<(), engine::runtime::disk::DiskError> { T_::check_memlock() }
    fn load(_0: &engine::runtime::disk::SnapshotFile, _1: &mut [engine::shard::Shard], _2: usize) -> Result<(), engine::snapshot::SnapshotError> { T_::load(_0, _1, _2) }
};

const _: () = { use engine::runtime::disk::Base as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> where Self: Debug + Send + Sync { fn revision(self: &Self) -> engine::Revision { panic!() } fn find(self: &Self, _: &[u8]) -> Result<Option<engine::Record>, engine::runtime::disk::HistoryError> { panic!() } } };
};

const _: () = { use engine::runtime::disk::DataDirectory as T_;
    fn begin_to_have_members(_0: &mut T_) -> Result<(), engine::runtime::disk::DiskError> { T_::begin_to_have_members(_0) }
    fn has_members(_0: &T_) -> bool { T_::has_members(_0) }
    fn identity(_0: &T_) -> Result<Option<engine::runtime::disk::Identity>, engine::runtime::disk::DiskError> { T_::identity(_0) }
    fn is_fresh(_0: &T_) -> Result<bool, engine::runtime::disk::DiskError> { T_::is_fresh(_0) }
    fn open(_0: &Path) -> Result<T_, engine::runtime::disk::DiskError> { T_::open(_0) }
    fn path<'this>(_0: &'this T_) -> &'this Path { T_::path(_0) }
    fn recover(_0: T_, _1: engine::log::replay::Commitment) -> Result<engine::runtime::disk::Recovery, engine::runtime::disk::DiskError> { T_::recover(_0, _1) }
    fn recover_behind(_0: T_, _1: engine::log::replay::Commitment, _2: engine::log::replay::Behind) -> Result<engine::runtime::disk::Recovery, engine::runtime::disk::DiskError> { T_::recover_behind(_0, _1, _2) }
    fn snapshots(_0: &T_) -> Result<engine::runtime::disk::SnapshotFolder, engine::runtime::disk::DiskError> { T_::snapshots(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn write_identity(_0: &T_, _1: &engine::runtime::disk::Identity) -> Result<(), engine::runtime::disk::DiskError> { T_::write_identity(_0, _1) }
};

const _: () = { use engine::runtime::disk::DiskError as T_;
    fn members_(value: &T_) { members!(value, [T_::Directory { path: PathBuf, operation: &'static str, reason: String }, T_::Locked { path: PathBuf, pid: Option<u32> }, T_::NewerFormat { path: PathBuf, found: u32, supported: u32 }, T_::BadFormat { path: PathBuf, reason: String }, T_::ForeignDirectory { path: PathBuf }, T_::NotEmpty { path: PathBuf }, T_::NoSnapshot { log_begins_after: u64, reason: String }, T_::LogTooShort { file: String, snapshot_end: u64, log_end: u64 }, T_::SnapshotGap { index: u64, file: String }, T_::NobodyElse { index: u64 }, T_::NoLog { wal: PathBuf }, T_::Snapshot { 0: engine::snapshot::SnapshotError }, T_::Log { 0: engine::log::LogError }, T_::Failed { 0: engine::runtime::disk::LogFailure }, T_::Kernel { 0: String }] _) }
    fn traits_() where T_: Clone + Debug + Eq + From<engine::log::LogError> + From<engine::runtime::disk::LogFailure> + From<engine::snapshot::SnapshotError> + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, engine::runtime::StartError: From<T_> {}
};

const _: () = { use engine::runtime::disk::Draft as T_;
    fn add(_0: &mut T_, _1: u32, _2: engine::snapshot::Slice) -> std::io::Result<u64> { T_::add(_0, _1, _2) }
    fn complete(_0: T_, _1: engine::snapshot::End, _2: Option<&raft::Membership>) -> std::io::Result<engine::runtime::disk::SnapshotFile> { T_::complete(_0, _1, _2) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::runtime::disk::Durability as T_;
    fn members_(value: &T_) { members!(value, [T_::Measured {}, T_::SyncedWrites {}, T_::DataSync {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::disk::EntriesRead as T_;
    fn members_(value: &T_) { members!(value, [T_::Entries { 0: Vec<engine::sequencer::LogEntry> }, T_::Compacted {}, T_::Damaged { 0: raft::Damage }, T_::Absent {}]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::disk::HistoryError as T_;
    fn members_(value: &T_) { members!(value, [T_::Released { requested: engine::Revision, begins_after: engine::Revision }, T_::Damaged { file: String, offset: u64, reason: String }] _) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::runtime::disk::HistoryReader as T_;
    async fn entries(_0: &T_, _1: raft::EntriesWanted) -> Result<engine::runtime::disk::EntriesRead, engine::runtime::disk::HistoryError> { T_::entries(_0, _1).await }
    async fn look_up(_0: &T_, _1: Vec<engine::mvcc::Lookup>) -> Result<Vec<Option<engine::Record>>, engine::runtime::disk::HistoryError> { T_::look_up(_0, _1).await }
    async fn read_from(_0: &T_, _1: engine::Revision, _2: usize) -> Result<Vec<engine::effect::SharedBatch>, engine::runtime::disk::HistoryError> { T_::read_from(_0, _1, _2).await }
    fn begins_after(_0: &T_) -> engine::Revision { T_::begins_after(_0) }
    fn begins_after_index(_0: &T_) -> u64 { T_::begins_after_index(_0) }
    fn disk_bytes_blocking(_0: &T_) -> u64 { T_::disk_bytes_blocking(_0) }
    fn entries_blocking(_0: &T_, _1: raft::EntriesWanted) -> Result<engine::runtime::disk::EntriesRead, engine::runtime::disk::HistoryError> { T_::entries_blocking(_0, _1) }
    fn log_bytes(_0: &T_) -> u64 { T_::log_bytes(_0) }
    fn look_up_blocking(_0: &T_, _1: &[engine::mvcc::Lookup]) -> Result<Vec<Option<engine::Record>>, engine::runtime::disk::HistoryError> { T_::look_up_blocking(_0, _1) }
    fn mend_blocking(_0: &T_, _1: &engine::sequencer::LogEntry) -> Result<(), engine::runtime::disk::HistoryError> { T_::mend_blocking(_0, _1) }
    fn read_from_blocking(_0: &T_, _1: engine::Revision, _2: usize) -> Result<Vec<engine::effect::SharedBatch>, engine::runtime::disk::HistoryError> { T_::read_from_blocking(_0, _1, _2) }
    fn set_base(_0: &T_, _1: Option<Arc<dyn engine::runtime::disk::Base>>) { T_::set_base(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::runtime::disk::Identity as T_;
    fn members_(value: &T_) { members!(value, [T_ { cluster_id: u64, member_id: u64, incarnation: u64, voters: Vec<u64>, members: Vec<engine::cluster::MemberInfo> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::disk::Incoming as T_;
    fn entries(_0: &T_) -> engine::runtime::disk::IncomingEntries { T_::entries(_0) }
    fn install_file(_0: &T_, _1: &engine::runtime::disk::SnapshotFolder) -> std::io::Result<Arc<engine::runtime::disk::SnapshotFile>> { T_::install_file(_0, _1) }
    fn open(_0: &engine::runtime::disk::Partial) -> std::io::Result<Option<T_>> { T_::open(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::runtime::disk::IncomingEntries as T_;
    fn next_bunch(_0: &mut T_, _1: usize, _2: usize) -> std::io::Result<Vec<engine::sequencer::LogEntry>> { T_::next_bunch(_0, _1, _2) }
    fn next_entry(_0: &mut T_) -> std::io::Result<Option<engine::sequencer::LogEntry>> { T_::next_entry(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::runtime::disk::Log as T_;
    fn members_(value: &T_) { members!(value, [T_ { writer: engine::runtime::disk::LogWriter, history: engine::runtime::disk::HistoryReader, replayed: engine::log::replay::Replayed, warnings: Vec<String>, durability: engine::runtime::disk::Durability, preferred: bool }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::runtime::disk::LogFailure as T_;
    fn members_(value: &T_) { members!(value, [T_ { file: PathBuf, offset: u64, operation: &'static str, reason: String, out_of_space: bool }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, engine::runtime::disk::DiskError: From<T_> {}
};

const _: () = { use engine::runtime::disk::LogOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { durability: engine::runtime::disk::Durability, direct_io: bool, depth: usize, prefer_threads: bool, first_segment_bytes: u64, segment_bytes: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::disk::LogWriter as T_;
    async fn close(_0: T_) -> Result<(), engine::runtime::disk::DiskError> { T_::close(_0).await }
    fn append(_0: &mut T_, _1: engine::log::EncodedEntry) -> Result<u64, engine::runtime::disk::LogFailure> { T_::append(_0, _1) }
    fn append_entry(_0: &mut T_, _1: engine::sequencer::LogEntry) -> Result<u64, engine::runtime::disk::LogFailure> { T_::append_entry(_0, _1) }
    fn append_hard_state(_0: &mut T_, _1: engine::log::HardState) -> Result<u64, engine::runtime::disk::LogFailure> { T_::append_hard_state(_0, _1) }
    fn append_staged(_0: &mut T_, _1: engine::runtime::disk::StagedEntry, _2: u64) -> Result<u64, engine::runtime::disk::LogFailure> { T_::append_staged(_0, _1, _2) }
    fn appended(_0: &T_) -> u64 { T_::appended(_0) }
    fn begun(_0: &T_, _1: u64) -> impl Future<Output = u64> + 'static { T_::begun(_0, _1) }
    fn depth(_0: &T_) -> usize { T_::depth(_0) }
    fn durable(_0: &T_, _1: u64) -> impl Future<Output = Result<u64, engine::runtime::disk::LogFailure>> + 'static { T_::durable(_0, _1) }
    fn durable_now(_0: &T_) -> u64 { T_::durable_now(_0) }
    fn hard_state(_0: &T_) -> engine::log::HardState { T_::hard_state(_0) }
    fn in_flight(_0: &T_) -> u64 { T_::in_flight(_0) }
    fn look_for_space(_0: &T_) { T_::look_for_space(_0) }
    fn release_before(_0: &mut T_, _1: u64) { T_::release_before(_0, _1) }
    fn restart(_0: &mut T_, _1: engine::log::replay::Reached, _2: raft::Membership) -> Result<u64, engine::runtime::disk::LogFailure> { T_::restart(_0, _1, _2) }
    fn set_hard_state(_0: &mut T_, _1: engine::log::HardState) { T_::set_hard_state(_0, _1) }
    fn space_warning(_0: &T_) -> Option<engine::runtime::disk::LogFailure> { T_::space_warning(_0) }
    fn stager(_0: &T_) -> engine::runtime::disk::Stager { T_::stager(_0) }
    fn traits_() where T_: Send + Sync {}
    fn wait_blocking(_0: &T_, _1: u64) -> Result<(), engine::runtime::disk::LogFailure> { T_::wait_blocking(_0, _1) }
    fn write_identity(_0: &T_, _1: &engine::runtime::disk::Identity) -> Result<(), engine::runtime::disk::DiskError> { T_::write_identity(_0, _1) }
    fn write_us(_0: &T_) -> u64 { T_::write_us(_0) }
};

const _: () = { use engine::runtime::disk::Outgoing as T_;
    fn name(_0: &T_) -> (u64, u64) { T_::name(_0) }
    fn prepare(_0: Arc<engine::runtime::disk::SnapshotFile>, _1: &engine::runtime::disk::HistoryReader, _2: &engine::runtime::disk::SnapshotFolder) -> std::io::Result<T_> { T_::prepare(_0, _1, _2) }
    fn read(_0: &T_, _1: u64, _2: usize) -> std::io::Result<(Bytes, bool)> { T_::read(_0, _1, _2) }
    fn snapshot<'this>(_0: &'this T_) -> &'this Arc<engine::runtime::disk::SnapshotFile> { T_::snapshot(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::runtime::disk::Partial as T_;
    fn clear(_0: &mut T_) -> std::io::Result<()> { T_::clear(_0) }
    fn file<'this>(_0: &'this T_) -> Option<&'this std::fs::File> { T_::file(_0) }
    fn open(_0: &engine::runtime::disk::SnapshotFolder) -> std::io::Result<T_> { T_::open(_0) }
    fn state(_0: &T_) -> Option<(raft::Snapshot, u64)> { T_::state(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn write(_0: &mut T_, _1: &raft::SnapshotPart) -> std::io::Result<()> { T_::write(_0, _1) }
};

const _: () = { use engine::runtime::disk::Recovery as T_;
    fn begins_after(_0: &T_) -> Option<engine::log::replay::Reached> { T_::begins_after(_0) }
    fn bytes_behind(_0: &T_) -> u64 { T_::bytes_behind(_0) }
    fn next_batch(_0: &mut T_) -> Result<Option<engine::effect::Batch>, engine::runtime::disk::DiskError> { T_::next_batch(_0) }
    fn next_raw(_0: &mut T_) -> Result<Option<engine::log::raw::RawBatch>, engine::runtime::disk::DiskError> { T_::next_raw(_0) }
    fn progress(_0: &T_) -> (u64, u64) { T_::progress(_0) }
    fn reached(_0: &T_) -> engine::log::replay::Reached { T_::reached(_0) }
    fn start(_0: T_, _1: engine::runtime::disk::LogOptions) -> Result<engine::runtime::disk::Log, engine::runtime::disk::DiskError> { T_::start(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::runtime::disk::SnapshotFile as T_;
    fn kept(_0: &T_) -> engine::snapshot::policy::Kept { T_::kept(_0) }
    fn layout<'this>(_0: &'this T_) -> &'this engine::snapshot::Layout { T_::layout(_0) }
    fn traits_() where T_: Debug + Send + Sync + engine::runtime::disk::Base + engine::snapshot::SnapshotBytes {}
};

const _: () = { use engine::runtime::disk::SnapshotFolder as T_;
    fn cluster_id(_0: &T_) -> u64 { T_::cluster_id(_0) }
    fn delete(_0: &T_, _1: u64) -> std::io::Result<()> { T_::delete(_0, _1) }
    fn draft(_0: &T_, _1: &engine::snapshot::Header) -> std::io::Result<engine::runtime::disk::Draft> { T_::draft(_0, _1) }
    fn has_members(_0: &T_) -> bool { T_::has_members(_0) }
    fn newest_first(_0: &T_) -> Result<Vec<u64>, engine::runtime::disk::DiskError> { T_::newest_first(_0) }
    fn read(_0: &T_, _1: u64) -> Result<engine::runtime::disk::SnapshotFile, engine::snapshot::SnapshotError> { T_::read(_0, _1) }
    fn set_cluster_id(_0: &mut T_, _1: u64) { T_::set_cluster_id(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::runtime::disk::StagedEntry as T_;
    fn members_(value: &T_) { members!(value, [T_ { term: u64, index: u64, revision_before: engine::Revision, revision_after: engine::Revision, payload: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::runtime::disk::Stager as T_;
    fn stage(_0: &T_, _1: &[u8]) -> Option<u64> { T_::stage(_0, _1) }
    fn traits_() where T_: Clone + Send + Sync {}
};

const _: () = { use engine::runtime::disk::offline as T_;
    const _: () = { use engine::runtime::disk::offline::{Batches, Filling, Frames, IdleDirectory, Snapshot}; };
};

const _: () = { use engine::runtime::disk::offline::Batches as T_;
    fn next_batch(_0: &mut T_) -> Result<Option<engine::effect::Batch>, engine::runtime::disk::DiskError> { T_::next_batch(_0) }
    fn progress(_0: &T_) -> (u64, u64) { T_::progress(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::runtime::disk::offline::Filling as T_;
    fn advance(_0: &mut T_, _1: engine::Revision) -> Result<(), engine::runtime::disk::DiskError> { T_::advance(_0, _1) }
    fn control(_0: &mut T_, _1: engine::effect::Control) -> Result<(), engine::runtime::disk::DiskError> { T_::control(_0, _1) }
    fn create(_0: &Path) -> Result<T_, engine::runtime::disk::DiskError> { T_::create(_0) }
    fn effect(_0: &mut T_, _1: engine::effect::Effect) -> Result<(), engine::runtime::disk::DiskError> { T_::effect(_0, _1) }
    fn finish(_0: T_, _1: engine::Revision) -> Result<(), engine::runtime::disk::DiskError> { T_::finish(_0, _1) }
    fn revision(_0: &T_) -> engine::Revision { T_::revision(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::runtime::disk::offline::Frames as T_;
    fn cut<'this>(_0: &'this T_) -> Option<&'this engine::log::scan::CutTail> { T_::cut(_0) }
    fn end(_0: &T_) -> engine::log::scan::LogEnd { T_::end(_0) }
    fn next_frame(_0: &mut T_) -> Result<Option<engine::log::scan::ScannedFrame>, engine::runtime::disk::DiskError> { T_::next_frame(_0) }
    fn progress(_0: &T_) -> (u64, u64) { T_::progress(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::runtime::disk::offline::IdleDirectory as T_;
    fn batches(_0: &T_, _1: engine::log::replay::Behind) -> Result<engine::runtime::disk::offline::Batches, engine::runtime::disk::DiskError> { T_::batches(_0, _1) }
    fn frames(_0: &T_) -> Result<engine::runtime::disk::offline::Frames, engine::runtime::disk::DiskError> { T_::frames(_0) }
    fn identity<'this>(_0: &'this T_) -> Option<&'this engine::runtime::disk::Identity> { T_::identity(_0) }
    fn open(_0: &Path) -> Result<T_, engine::runtime::disk::DiskError> { T_::open(_0) }
    fn snapshot(_0: &T_, _1: u64) -> Result<engine::runtime::disk::offline::Snapshot, engine::snapshot::SnapshotError> { T_::snapshot(_0, _1) }
    fn snapshots(_0: &T_) -> Result<Vec<u64>, engine::runtime::disk::DiskError> { T_::snapshots(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::runtime::disk::offline::Snapshot as T_;
    fn documents(_0: &T_) -> Result<Vec<engine::snapshot::Document>, engine::snapshot::SnapshotError> { T_::documents(_0) }
    fn entries(_0: &T_, _1: impl FnMut(engine::mvcc::Settled), _2: impl FnMut(u64)) -> Result<(), engine::snapshot::SnapshotError> { T_::entries(_0, _1, _2) }
    fn layout<'this>(_0: &'this T_) -> &'this engine::snapshot::Layout { T_::layout(_0) }
    fn leases(_0: &T_) -> Result<Vec<engine::snapshot::LeaseRow>, engine::snapshot::SnapshotError> { T_::leases(_0) }
    fn name<'this>(_0: &'this T_) -> &'this str { T_::name(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::runtime::executor as T_;
    const _: () = { use engine::runtime::executor::{Core, Opened, Options, Post, Recovered, Settings, StartError, Tuning, open, run, run_without_store}; };
};

const _: () = { use engine::runtime::huge_pages as T_;
    const _: () = { use engine::runtime::huge_pages::{put_off}; };
    fn put_off() { T_::put_off() }
};

const _: () = { use engine::runtime::net as T_;
    async fn look_up(_0: &str, _1: u16) -> std::io::Result<Vec<std::net::SocketAddr>> { T_::look_up(_0, _1).await }
    const _: () = { use engine::runtime::net::{Batching, Listener, Stream, UnixSocket, check_free, check_path_free, look_up}; };
    fn check_free(_0: std::net::SocketAddr) -> std::io::Result<std::net::SocketAddr> { T_::check_free(_0) }
};

const _: () = { use engine::runtime::net::Batching as T_;
    fn begin(_0: &T_) { T_::begin(_0) }
    fn traits_() where T_: Clone + Debug + Default {}
};

const _: () = { use engine::runtime::net::Listener as T_;
    async fn accept(_0: &T_) -> std::io::Result<engine::runtime::net::Stream> { T_::accept(_0).await }
    fn tcp(_0: std::net::SocketAddr) -> std::io::Result<T_> { T_::tcp(_0) }
    fn unix(_0: &Arc<engine::runtime::net::UnixSocket>) -> std::io::Result<T_> { T_::unix(_0) }
};

const _: () = { use engine::runtime::net::Stream as T_;
    async fn connect(_0: &str, _1: u16, _2: Duration) -> std::io::Result<T_> { T_::connect(_0, _1, _2).await }
    fn batching(_0: &T_) -> engine::runtime::net::Batching { T_::batching(_0) }
    fn peer_address(_0: &T_) -> Option<std::net::SocketAddr> { T_::peer_address(_0) }
    fn traits_() where T_: futures_util::AsyncRead + futures_util::AsyncWrite {}
};

const _: () = { use engine::runtime::net::UnixSocket as T_;
    fn bind(_0: &Path, _1: u32) -> std::io::Result<T_> { T_::bind(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::runtime::peers as T_;
    const _: () = { use engine::runtime::peers::{BoxedStream, Handler, Incoming, JoinError, LocalFuture, PeerCounters, PeerCounts, PeerListener, PeerMetrics, PeerNetwork, PeerStream, Peers, PlainNetwork, ask_to_join, ask_whether_known}; };
    fn BoxedStream(value: *mut T_::BoxedStream) -> *mut Box<dyn engine::runtime::peers::PeerStream> { value }
    fn LocalFuture<'a, T>(value: *mut T_::LocalFuture<'a, T>) -> *mut std::pin::Pin<Box<dyn Future<Output = T> + 'a>> { value }
    fn ask_to_join(_0: Arc<dyn engine::runtime::peers::PeerNetwork>, _1: &str, _2: Vec<engine::peer::PeerUrl>, _3: Vec<String>) -> Result<engine::peer::JoinAnswer, engine::runtime::peers::JoinError> { T_::ask_to_join(_0, _1, _2, _3) }
    fn ask_whether_known(_0: Arc<dyn engine::runtime::peers::PeerNetwork>, _1: &str, _2: Vec<engine::peer::PeerUrl>, _3: Vec<String>) -> Result<Option<engine::peer::JoinAnswer>, engine::runtime::peers::JoinError> { T_::ask_whether_known(_0, _1, _2, _3) }
};

const _: () = { use engine::runtime::peers::Handler as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn messages(self: &Self, _: u64, _: Vec<engine::peer::PeerMessage>) { panic!() } fn join(self: &Self, _: &[String]) -> Option<engine::peer::JoinAnswer> { panic!() } fn removed(self: &Self, _: u64) { panic!() } fn lost(self: &Self, _: u64) { panic!() } } };
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn messages(self: &Self, _: u64, _: Vec<engine::peer::PeerMessage>) { panic!() } fn join(self: &Self, _: &[String]) -> Option<engine::peer::JoinAnswer> { panic!() } fn removed(self: &Self, _: u64) { panic!() } } };
};

const _: () = { use engine::runtime::peers::Incoming as T_;
    fn members_(value: &T_) { members!(value, [T_ { address: String, stream: engine::runtime::peers::LocalFuture<'static, std::io::Result<engine::runtime::peers::BoxedStream>> }]) }
};

const _: () = { use engine::runtime::peers::JoinError as T_;
    fn members_(value: &T_) { members!(value, [T_::Unknown { own: String }, T_::Nobody { 0: String }, T_::Executor { 0: String }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::runtime::peers::PeerCounters as T_;
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::runtime::peers::PeerCounts as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: u64, is_active: bool, disconnects: u64, sent_bytes: u64, received_bytes: u64, sent_failures: u64, received_failures: u64, round_trips: engine::durations::DurationCounts }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::peers::PeerListener as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn accept(self: &Self) -> engine::runtime::peers::LocalFuture<'_, std::io::Result<engine::runtime::peers::Incoming>> { panic!() } } };
};

const _: () = { use engine::runtime::peers::PeerMetrics as T_;
    fn counts(_0: &T_) -> Vec<engine::runtime::peers::PeerCounts> { T_::counts(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::runtime::peers::PeerNetwork as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> where Self: Send + Sync { fn dial(self: &Self, _: &engine::peer::PeerUrl) -> engine::runtime::peers::LocalFuture<'static, std::io::Result<engine::runtime::peers::BoxedStream>> { panic!() } fn listen(self: &Self) -> std::io::Result<Vec<Box<dyn engine::runtime::peers::PeerListener>>> { panic!() } } };
};

const _: () = { use engine::runtime::peers::Peers as T_;
    fn is_connected(_0: &T_, _1: u64) -> bool { T_::is_connected(_0, _1) }
    fn note_removed(_0: &T_, _1: impl IntoIterator<Item = u64>) { T_::note_removed(_0, _1) }
    fn send(_0: &T_, _1: u64, _2: engine::peer::PeerMessage) { T_::send(_0, _1, _2) }
    fn set_members(_0: &T_, _1: &[engine::cluster::MemberInfo]) { T_::set_members(_0, _1) }
    fn start(_0: engine::peer::Identity, _1: Arc<dyn engine::runtime::peers::PeerNetwork>, _2: Rc<dyn engine::runtime::peers::Handler>, _3: Arc<engine::runtime::peers::PeerMetrics>) -> std::io::Result<T_> { T_::start(_0, _1, _2, _3) }
    fn stop(_0: &T_) { T_::stop(_0) }
    fn traits_() where T_: Clone {}
};

const _: () = { use engine::runtime::peers::PlainNetwork as T_;
    fn members_(value: &T_) { members!(value, [T_ { addresses: Vec<std::net::SocketAddr> }]) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync + engine::runtime::peers::PeerNetwork {}
};

const _: () = { use engine::runtime::recycling as T_;
    const _: () = { use engine::runtime::recycling::{Recycling}; };
};

const _: () = { use engine::runtime::recycling::Recycling as T_;
    const fn new<A>(_0: A) -> T_<A> { unsafe { <T_<A>>::new(_0) } }
};

const _: () = { use engine::runtime::signal as T_;
    const _: () = { use engine::runtime::signal::{Shutdown, Work}; };
};

const _: () = { use engine::runtime::signal::Shutdown as T_;
    async fn requested(_0: &T_) { T_::requested(_0).await }
    fn finish_work(_0: &T_, _1: Duration) { T_::finish_work(_0, _1) }
    fn is_announced(_0: &T_) -> bool { T_::is_announced(_0) }
    fn is_requested(_0: &T_) -> bool { T_::is_requested(_0) }
    fn request(_0: &T_) { T_::request(_0) }
    fn set_delay(_0: &T_, _1: Duration) { T_::set_delay(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Send + Sync {}
    fn work(_0: &T_) -> Option<Option<engine::runtime::signal::Work>> { T_::work(_0) }
};

const _: () = { use engine::runtime::signal::Work as T_;
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::runtime::store as T_;
    const _: () = { use engine::runtime::store::{Store, StoreStatus, Watcher}; };
};

const _: () = { use engine::runtime::store::StoreStatus as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, compacted_revision: engine::Revision, raft_index: u64, raft_applied_index: u64, raft_term: u64, cluster_id: u64, member_id: u64, leader: u64, is_learner: bool, leader_changes: u64, log_bytes: u64, log_times: engine::durations::DurationCounts, logged_bytes: u64, uncommitted_revisions: u64, live_bytes: u64, quota_bytes: u64, no_space: bool, keys: u64, watchers: u64, leases: u64 }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::timer as T_;
    async fn sleep(_0: Duration) { T_::sleep(_0).await }
    async fn timeout<F: Future>(_0: Duration, _1: F) -> Option<F::Output> { T_::timeout::<F>(_0, _1).await }
    const _: () = { use engine::runtime::timer::{monotonic_ms, monotonic_us, sleep, timeout, wall_clock}; };
    fn monotonic_ms() -> u64 { T_::monotonic_ms() }
    fn monotonic_us() -> u64 { T_::monotonic_us() }
    fn wall_clock() -> std::time::SystemTime { T_::wall_clock() }
};

const _: () = { use engine::sequencer as T_;
    const _: () = { use engine::sequencer::{Append, Committed, LogEntry, LogWrite, NOBODY, Payload, Progress, Sequencer}; };
    fn NOBODY() { let _: u64 = T_::NOBODY; }
};

const _: () = { use engine::sequencer::Append as T_;
    fn members_(value: &T_) { members!(value, [T_ { batch: engine::effect::SharedBatch, write: engine::sequencer::LogWrite }]) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::sequencer::Committed as T_;
    fn members_(value: &T_) { members!(value, [T_ { batch: engine::effect::SharedBatch, tickets: Vec<u64> }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::sequencer::LogEntry as T_;
    fn batch(_0: &T_) -> Result<engine::effect::Batch, engine::log::decode::DecodeError> { T_::batch(_0) }
    fn members_(value: &T_) { members!(value, [T_ { index: u64, term: u64, kind: raft::EntryKind, revision_before: engine::Revision, revision_after: engine::Revision, payload: Bytes, staged: Option<u64> }]) }
    fn of(_0: &raft::Entry, _1: engine::Revision) -> Option<T_> { T_::of(_0, _1) }
    fn to_entry(_0: &T_) -> raft::Entry { T_::to_entry(_0) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::sequencer::LogWrite as T_;
    fn members_(value: &T_) { members!(value, [T_ { number: u64, hard_state: Option<raft::HardState>, entries: Vec<engine::sequencer::LogEntry>, repairs: Vec<engine::sequencer::LogEntry>, snapshot_parts: Vec<raft::SnapshotPart> }]) }
    fn promised(_0: &T_) -> Option<engine::log::HardState> { T_::promised(_0) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::sequencer::Payload as T_;
    fn members_(value: &T_) { members!(value, [T_ { data: Bytes, staged: Option<u64> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::sequencer::Progress as T_;
    fn members_(value: &T_) { members!(value, [T_ { committed: Vec<engine::sequencer::Committed>, durable_bytes: usize }]) }
    fn traits_() where T_: Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::sequencer::Sequencer as T_;
    fn campaign(_0: &mut T_) { T_::campaign(_0) }
    fn classes<'this>(_0: &'this T_) -> &'this engine::durability::Classes { T_::classes(_0) }
    fn close_ceiling(_0: &mut T_) { T_::close_ceiling(_0) }
    fn commit(_0: &mut T_) -> Vec<engine::sequencer::Committed> { T_::commit(_0) }
    fn control(_0: &mut T_, _1: engine::effect::Control, _2: engine::Revision, _3: u64) { T_::control(_0, _1, _2, _3) }
    fn deletion(_0: &mut T_, _1: engine::effect::Deletion, _2: engine::sequencer::Payload) { T_::deletion(_0, _1, _2) }
    fn effect(_0: &mut T_, _1: engine::effect::Effect) { T_::effect(_0, _1) }
    fn has_open_ceiling(_0: &T_) -> bool { T_::has_open_ceiling(_0) }
    fn has_work(_0: &T_) -> bool { T_::has_work(_0) }
    fn in_flight(_0: &T_) -> usize { T_::in_flight(_0) }
    fn index_of_write(_0: &T_, _1: u64) -> Option<u64> { T_::index_of_write(_0, _1) }
    fn is_clustered(_0: &T_) -> bool { T_::is_clustered(_0) }
    fn may_append(_0: &T_, _1: usize) -> bool { T_::may_append(_0, _1) }
    fn new(_0: raft::Node, _1: engine::Revision, _2: fn(&engine::effect::Batch) -> Bytes) -> T_ { T_::new(_0, _1, _2) }
    fn node<'this>(_0: &'this T_) -> &'this raft::Node { T_::node(_0) }
    fn pack(_0: &mut T_) -> Option<engine::sequencer::Append> { T_::pack(_0) }
    fn persisted(_0: &mut T_, _1: u64) -> engine::sequencer::Progress { T_::persisted(_0, _1) }
    fn relaxed_batches(_0: &T_) -> u64 { T_::relaxed_batches(_0) }
    fn set_classes(_0: &mut T_, _1: engine::durability::Classes) { T_::set_classes(_0, _1) }
    fn skip_to(_0: &mut T_, _1: engine::Revision) { T_::skip_to(_0, _1) }
    fn submitted(_0: &mut T_, _1: u64) -> engine::sequencer::Progress { T_::submitted(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::shard as T_;
    const _: () = { use engine::shard::{Done, Footprint, Outcome, RequestId, Restoring, Resumed, Shard, TakeRevision, Token}; };
    fn RequestId(value: *mut T_::RequestId) -> *mut u64 { value }
    fn TakeRevision<'a>(value: *mut T_::TakeRevision<'a>) -> *mut &'a mut dyn FnMut() -> engine::Revision { value }
    fn Token(value: *mut T_::Token) -> *mut u64 { value }
};

const _: () = { use engine::shard::Done as T_;
    fn members_(value: &T_) { members!(value, [T_ { result: Result<engine::request::TransactionResponse, engine::StoreError>, effect: Option<engine::effect::Effect>, visible_at: engine::Revision }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::shard::Footprint as T_;
    fn members_(value: &T_) { members!(value, [T_ { ranges: Vec<engine::request::KeyRange>, leases: Vec<engine::LeaseId>, whole_leases: Vec<engine::LeaseId> }]) }
    fn of(_0: &engine::request::Transaction) -> T_ { T_::of(_0) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::shard::Outcome as T_;
    fn members_(value: &T_) { members!(value, [T_::Done { 0: engine::shard::Done }, T_::Deferred {}, T_::UnknownLease { lease: engine::LeaseId, transaction: engine::request::Transaction, visible_at: engine::Revision }, T_::Refused { 0: engine::StoreError }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::shard::Restoring as T_;
    fn finish(_0: T_) -> engine::shard::Shard { T_::finish(_0) }
    fn follow(_0: &mut T_, _1: &engine::log::raw::RawBatch, _2: impl Fn(u64) -> bool) { T_::follow(_0, _1, _2) }
    fn new(_0: engine::shard::Shard) -> T_ { T_::new(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::shard::Resumed as T_;
    fn members_(value: &T_) { members!(value, [T_::Request { request: engine::shard::RequestId, outcome: engine::shard::Outcome }, T_::Frozen { 0: engine::shard::Token }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::shard::Shard as T_;
    fn apply_control(_0: &mut T_, _1: &engine::effect::Control) { T_::apply_control(_0, _1) }
    fn attachments<'this>(_0: &'this T_) -> &'this engine::lease::Attachments { T_::attachments(_0) }
    fn begin_ending(_0: &mut T_, _1: engine::shard::Token, _2: engine::Revision, _3: Vec<engine::request::KeyRange>) { T_::begin_ending(_0, _1, _2, _3) }
    fn compact_slice(_0: &mut T_, _1: usize) -> bool { T_::compact_slice(_0, _1) }
    fn compact_to(_0: &mut T_, _1: engine::Revision) { T_::compact_to(_0, _1) }
    fn count_chunk(_0: &T_, _1: &engine::request::KeyRange, _2: engine::Revision, _3: Option<&[u8]>, _4: usize) -> engine::mvcc::CountChunk { T_::count_chunk(_0, _1, _2, _3, _4) }
    fn end_slice(_0: &mut T_, _1: usize) -> Option<engine::shard::Token> { T_::end_slice(_0, _1) }
    fn evaluate(_0: &mut T_, _1: engine::shard::RequestId, _2: engine::request::Transaction, _3: engine::Revision, _4: engine::shard::TakeRevision<'_>) -> engine::shard::Outcome { T_::evaluate(_0, _1, _2, _3, _4) }
    fn evict(_0: &mut T_, _1: engine::Revision, _2: usize) -> bool { T_::evict(_0, _1, _2) }
    fn freeze(_0: &mut T_, _1: engine::shard::Token, _2: Vec<engine::request::KeyRange>, _3: Vec<engine::LeaseId>) -> bool { T_::freeze(_0, _1, _2, _3) }
    fn freeze_leases(_0: &mut T_, _1: engine::shard::Token, _2: &[engine::LeaseId]) -> bool { T_::freeze_leases(_0, _1, _2) }
    fn install(_0: &mut T_, _1: engine::Record) -> Option<engine::Record> { T_::install(_0, _1) }
    fn is_ending(_0: &T_) -> bool { T_::is_ending(_0) }
    fn lives(_0: &T_, _1: &engine::Record, _2: engine::Revision) -> bool { T_::lives(_0, _1, _2) }
    fn mvcc<'this>(_0: &'this T_) -> &'this engine::mvcc::Mvcc { T_::mvcc(_0) }
    fn release(_0: &mut T_, _1: engine::shard::Token, _2: engine::Revision, _3: engine::shard::TakeRevision<'_>) -> Vec<engine::shard::Resumed> { T_::release(_0, _1, _2, _3) }
    fn restore(_0: &mut T_, _1: engine::Record, _2: engine::Revision) { T_::restore(_0, _1, _2) }
    fn rollback(_0: &mut T_, _1: engine::Revision) -> Vec<engine::shard::RequestId> { T_::rollback(_0, _1) }
    fn settle(_0: &mut T_, _1: engine::Revision) { T_::settle(_0, _1) }
    fn settled_chunk(_0: &T_, _1: Option<&[u8]>, _2: engine::Revision, _3: usize) -> engine::mvcc::SettledChunk { T_::settled_chunk(_0, _1, _2, _3) }
    fn traits_() where T_: Debug + Default + Send + Sync + engine::mvcc::View {}
};

const _: () = { use engine::shared as T_;
    const _: () = { use engine::shared::{CoreFacts, Shared}; };
};

const _: () = { use engine::shared::CoreFacts as T_;
    fn members_(value: &T_) { members!(value, [T_ { keys: std::sync::atomic::AtomicU64, live_bytes: std::sync::atomic::AtomicU64, watchers: std::sync::atomic::AtomicU64, leases: std::sync::atomic::AtomicU64 }]) }
    fn note(_0: &T_, _1: engine::mvcc::Usage) { T_::note(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::shared::Shared as T_;
    fn add_uncommitted(_0: &T_, _1: usize) { T_::add_uncommitted(_0, _1) }
    fn committed_index(_0: &T_) -> u64 { T_::committed_index(_0) }
    fn committed_revision(_0: &T_) -> engine::Revision { T_::committed_revision(_0) }
    fn committed_term(_0: &T_) -> u64 { T_::committed_term(_0) }
    fn compacted_revision(_0: &T_) -> engine::Revision { T_::compacted_revision(_0) }
    fn cores(_0: &T_) -> usize { T_::cores(_0) }
    fn count_logged(_0: &T_, _1: u64, _2: u64) { T_::count_logged(_0, _1, _2) }
    fn disk_is_full(_0: &T_) -> bool { T_::disk_is_full(_0) }
    fn document_changed(_0: &T_) { T_::document_changed(_0) }
    fn documents_version(_0: &T_) -> u64 { T_::documents_version(_0) }
    fn facts<'this>(_0: &'this T_) -> &'this [engine::shared::CoreFacts] { T_::facts(_0) }
    fn is_clustered(_0: &T_) -> bool { T_::is_clustered(_0) }
    fn is_corrupt(_0: &T_) -> bool { T_::is_corrupt(_0) }
    fn is_interested(_0: &T_, _1: usize) -> bool { T_::is_interested(_0, _1) }
    fn is_leader(_0: &T_) -> bool { T_::is_leader(_0) }
    fn is_learner(_0: &T_) -> bool { T_::is_learner(_0) }
    fn is_overloaded(_0: &T_) -> bool { T_::is_overloaded(_0) }
    fn leader(_0: &T_) -> u64 { T_::leader(_0) }
    fn leader_changes(_0: &T_) -> u64 { T_::leader_changes(_0) }
    fn live_bytes(_0: &T_) -> u64 { T_::live_bytes(_0) }
    fn log_times(_0: &T_) -> engine::durations::DurationCounts { T_::log_times(_0) }
    fn logged_bytes(_0: &T_) -> u64 { T_::logged_bytes(_0) }
    fn member(_0: &T_) -> u64 { T_::member(_0) }
    fn new(_0: usize, _1: engine::Revision, _2: engine::Revision, _3: u64) -> T_ { T_::new(_0, _1, _2, _3) }
    fn no_space(_0: &T_) -> bool { T_::no_space(_0) }
    fn quota_bytes(_0: &T_) -> u64 { T_::quota_bytes(_0) }
    fn remove_uncommitted(_0: &T_, _1: usize) { T_::remove_uncommitted(_0, _1) }
    fn set_committed(_0: &T_, _1: engine::Revision, _2: u64, _3: u64) { T_::set_committed(_0, _1, _2, _3) }
    fn set_compacted(_0: &T_, _1: engine::Revision) { T_::set_compacted(_0, _1) }
    fn set_corrupt(_0: &T_, _1: bool) { T_::set_corrupt(_0, _1) }
    fn set_disk_is_full(_0: &T_, _1: bool) -> bool { T_::set_disk_is_full(_0, _1) }
    fn set_interested(_0: &T_, _1: usize, _2: bool) { T_::set_interested(_0, _1, _2) }
    fn set_quota_bytes(_0: &T_, _1: u64) { T_::set_quota_bytes(_0, _1) }
    fn skip_to(_0: &T_, _1: engine::Revision) { T_::skip_to(_0, _1) }
    fn take_revision(_0: &T_) -> engine::Revision { T_::take_revision(_0) }
    fn taken_revision(_0: &T_) -> engine::Revision { T_::taken_revision(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::snapshot as T_;
    const _: () = { use engine::snapshot::{Document, Encoder, End, Header, Layout, LeaseRow, Owner, Part, Slice, SnapshotBytes, SnapshotError, Step, Taking, encode, error, format, layout, policy, taking, transfer}; };
};

const _: () = { use engine::snapshot::Document as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: Bytes, content: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::Encoder as T_;
    fn add_documents(_0: &mut T_, _1: &[engine::snapshot::Document]) { T_::add_documents(_0, _1) }
    fn add_entry(_0: &mut T_, _1: u32, _2: engine::mvcc::Settled) { T_::add_entry(_0, _1, _2) }
    fn add_leases(_0: &mut T_, _1: &[engine::snapshot::LeaseRow]) { T_::add_leases(_0, _1) }
    fn add_membership(_0: &mut T_, _1: &raft::Membership) { T_::add_membership(_0, _1) }
    fn finish(_0: T_, _1: engine::snapshot::End) -> Vec<u8> { T_::finish(_0, _1) }
    fn new(_0: u64, _1: &engine::snapshot::Header) -> T_ { T_::new(_0, _1) }
    fn pending<'this>(_0: &'this T_) -> &'this [u8] { T_::pending(_0) }
    fn take(_0: &mut T_, _1: usize) { T_::take(_0, _1) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::snapshot::End as T_;
    fn members_(value: &T_) { members!(value, [T_ { index: u64, revision: engine::Revision }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::Header as T_;
    fn claimed_index(_0: &[u8]) -> Option<u64> { T_::claimed_index(_0) }
    fn decode(_0: &[u8], _1: engine::snapshot::Owner, _2: u64) -> Result<(engine::snapshot::format::Read<T_>, u64), engine::snapshot::format::Defect> { T_::decode(_0, _1, _2) }
    fn encode(_0: &T_, _1: u64) -> engine::snapshot::format::Read<[u8; 128]> { T_::encode(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { index: u64, term: u64, revision: engine::Revision, compacted: engine::Revision, raft_term: u64, raft_vote: u64, raft_commit: u64, runs: u32, cluster_id: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::Layout as T_;
    fn blocks<'this>(_0: &'this T_) -> &'this [engine::snapshot::layout::Block] { T_::blocks(_0) }
    fn blocks_of_runs(_0: &T_, _1: std::ops::Range<u32>) -> std::ops::Range<usize> { T_::blocks_of_runs(_0, _1) }
    fn check(_0: &T_, _1: usize, _2: &[u8]) -> Result<(), engine::snapshot::SnapshotError> { T_::check(_0, _1, _2) }
    fn documents(_0: &T_, _1: &impl engine::snapshot::SnapshotBytes) -> Result<Vec<engine::snapshot::Document>, engine::snapshot::SnapshotError> { T_::documents(_0, _1) }
    fn entries(_0: &T_, _1: usize, _2: &[u8], _3: impl FnMut(engine::mvcc::Settled)) -> Result<(), engine::snapshot::SnapshotError> { T_::entries(_0, _1, _2, _3) }
    fn find(_0: &T_, _1: &impl engine::snapshot::SnapshotBytes, _2: &[u8]) -> Result<Option<engine::mvcc::Settled>, engine::snapshot::SnapshotError> { T_::find(_0, _1, _2) }
    fn fingerprint(_0: &T_) -> u64 { T_::fingerprint(_0) }
    fn is_foreign(_0: &T_) -> bool { T_::is_foreign(_0) }
    fn leases(_0: &T_, _1: &impl engine::snapshot::SnapshotBytes) -> Result<Vec<engine::snapshot::LeaseRow>, engine::snapshot::SnapshotError> { T_::leases(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { header: engine::snapshot::Header, footer: engine::snapshot::format::Footer; .. }]) }
    fn membership(_0: &T_, _1: &impl engine::snapshot::SnapshotBytes) -> Result<Option<raft::Membership>, engine::snapshot::SnapshotError> { T_::membership(_0, _1) }
    fn read(_0: &impl engine::snapshot::SnapshotBytes, _1: impl Into<engine::snapshot::Owner>, _2: u64) -> Result<T_, engine::snapshot::SnapshotError> { T_::read(_0, _1, _2) }
    fn read_entries(_0: &T_, _1: &impl engine::snapshot::SnapshotBytes, _2: usize, _3: impl FnMut(engine::mvcc::Settled)) -> Result<(), engine::snapshot::SnapshotError> { T_::read_entries(_0, _1, _2, _3) }
    fn runs_of_shard(_0: &T_, _1: usize, _2: usize) -> std::ops::Range<u32> { T_::runs_of_shard(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::snapshot::LeaseRow as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: engine::LeaseId, ttl: i64, remaining: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::Owner as T_;
    fn members_(value: &T_) { members!(value, [T_ { salt: u64, cluster_id: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + From<u64> + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::Part as T_;
    fn members_(value: &T_) { members!(value, [T_::Entries { shard: usize, after: Option<Bytes> }, T_::Leases { after: Option<engine::LeaseId> }, T_::Documents { after: Option<Bytes> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::Slice as T_;
    fn members_(value: &T_) { members!(value, [T_::Entries { 0: engine::mvcc::SettledChunk }, T_::Leases { 0: Vec<engine::snapshot::LeaseRow> }, T_::Documents { 0: Vec<engine::snapshot::Document> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::SnapshotBytes as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn name(self: &Self) -> String { panic!() } fn length(self: &Self) -> u64 { panic!() } fn read(self: &Self, _: u64, _: &mut [u8]) -> std::io::Result<()> { panic!() } } };
};

const _: () = { use engine::snapshot::SnapshotError as T_;
    fn members_(value: &T_) { members!(value, [T_::Damaged { file: String, offset: u64, reason: String }, T_::Unreadable { file: String, offset: u64, reason: String }, T_::NewerFormat { file: String, found: u32, supported: u32 }] _) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, engine::runtime::disk::DiskError: From<T_> {}
};

const _: () = { use engine::snapshot::Step as T_;
    fn members_(value: &T_) { members!(value, [T_::Take { 0: engine::snapshot::Part }, T_::End {}, T_::AwaitDurable { 0: engine::snapshot::End }, T_::Complete { 0: engine::snapshot::End }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::Taking as T_;
    fn end(_0: &mut T_, _1: engine::snapshot::End) { T_::end(_0, _1) }
    fn header<'this>(_0: &'this T_) -> &'this engine::snapshot::Header { T_::header(_0) }
    fn new(_0: engine::snapshot::Header) -> T_ { T_::new(_0) }
    fn step(_0: &T_, _1: u64) -> engine::snapshot::Step { T_::step(_0, _1) }
    fn took(_0: &mut T_, _1: &engine::snapshot::Slice) { T_::took(_0, _1) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::snapshot::encode as T_;
    const _: () = { use engine::snapshot::encode::{Encoder}; };
};

const _: () = { use engine::snapshot::error as T_;
    const _: () = { use engine::snapshot::error::{SnapshotError}; };
};

const _: () = { use engine::snapshot::format as T_;
    const _: () = { use engine::snapshot::format::{ALIGNMENT, BLOCK_HEADER_BYTES, BlockHeader, BlockKind, Defect, End, FILE_ALIGNMENT, FOOTER_BYTES, FORMAT_VERSION, Footer, HEADER_BYTES, Header, Owner, PAYLOAD_BYTES_MAX, RUNS_MAX, Read, block_bytes, file_name, parse_file_name, payload_crc, seed}; };
    fn ALIGNMENT() { let _: usize = T_::ALIGNMENT; }
    fn BLOCK_HEADER_BYTES() { let _: usize = T_::BLOCK_HEADER_BYTES; }
    fn FILE_ALIGNMENT() { let _: usize = T_::FILE_ALIGNMENT; }
    fn FOOTER_BYTES() { let _: usize = T_::FOOTER_BYTES; }
    fn FORMAT_VERSION() { let _: u32 = T_::FORMAT_VERSION; }
    fn HEADER_BYTES() { let _: usize = T_::HEADER_BYTES; }
    fn PAYLOAD_BYTES_MAX() { let _: usize = T_::PAYLOAD_BYTES_MAX; }
    fn RUNS_MAX() { let _: u32 = T_::RUNS_MAX; }
    fn block_bytes(_0: usize) -> usize { T_::block_bytes(_0) }
    fn file_name(_0: u64) -> String { T_::file_name(_0) }
    fn parse_file_name(_0: &str) -> Option<u64> { T_::parse_file_name(_0) }
    fn payload_crc(_0: u32, _1: &[u8]) -> u32 { T_::payload_crc(_0, _1) }
    fn seed(_0: u64, _1: u64) -> u32 { T_::seed(_0, _1) }
};

const _: () = { use engine::snapshot::format::BlockHeader as T_;
    fn decode(_0: &[u8], _1: u32) -> Result<engine::snapshot::format::Read<T_>, engine::snapshot::format::Defect> { T_::decode(_0, _1) }
    fn encode(_0: &T_, _1: u32) -> engine::snapshot::format::Read<[u8; 32]> { T_::encode(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { payload_crc: u32, previous_crc: u32, number: u32, kind: engine::snapshot::format::BlockKind, payload_length: u32, run: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::format::BlockKind as T_;
    fn from_number(_0: u32) -> Option<T_> { T_::from_number(_0) }
    fn members_(value: &T_) { members!(value, [T_::Records {}, T_::Leases {}, T_::Documents {}, T_::Membership {}, T_::Directory {}]) }
    fn number(_0: T_) -> u32 { T_::number(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::format::Defect as T_;
    fn members_(value: &T_) { members!(value, [T_::Short {}, T_::Magic { 0: &'static str }, T_::Newer { 0: u32 }, T_::Checksum { 0: &'static str }, T_::Wrong { 0: &'static str }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::snapshot::format::Footer as T_;
    fn decode(_0: &[u8], _1: u32) -> Result<T_, engine::snapshot::format::Defect> { T_::decode(_0, _1) }
    fn encode(_0: &T_, _1: u32) -> [u8; 96] { T_::encode(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { end: engine::snapshot::End, directory_offset: u64, blocks: u32, last_crc: u32, records: u64, leases: u64, documents: u64, live_bytes: u64, file_bytes: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::format::Read as T_;
    fn members_<T>(value: &T_<T>) { members!(value, [T_ { value: T, crc: u32 }]) }
};

const _: () = { use engine::snapshot::layout as T_;
    const _: () = { use engine::snapshot::layout::{Block, Layout, SnapshotBytes}; };
};

const _: () = { use engine::snapshot::layout::Block as T_;
    fn bytes(_0: &T_) -> usize { T_::bytes(_0) }
    fn members_(value: &T_) { members!(value, [T_ { offset: u64, kind: engine::snapshot::format::BlockKind, run: u32, rows: u32; .. }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::policy as T_;
    const _: () = { use engine::snapshot::policy::{Kept, Pace, Retention, Situation}; };
};

const _: () = { use engine::snapshot::policy::Kept as T_;
    fn members_(value: &T_) { members!(value, [T_ { index: u64, end: engine::Revision }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::policy::Pace as T_;
    fn is_due(_0: &T_, _1: &engine::snapshot::policy::Situation) -> bool { T_::is_due(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { log_bytes: u64, quiet_log_bytes: u64, idle_ms: u64, bytes_per_second: u64 }]) }
    fn pause(_0: &T_, _1: u64, _2: Duration) -> Duration { T_::pause(_0, _1, _2) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::policy::Retention as T_;
    fn members_(value: &T_) { members!(value, [T_ { delete: Vec<u64>, base: Option<u64> }]) }
    fn of(_0: &[engine::snapshot::policy::Kept], _1: engine::Revision) -> T_ { T_::of(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::policy::Situation as T_;
    fn members_(value: &T_) { members!(value, [T_ { log_bytes: u64, live_bytes: u64, idle_ms: u64, compacted: engine::Revision, newest_end: Option<engine::Revision> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::taking as T_;
    const _: () = { use engine::snapshot::taking::{Part, SLICE_DOCUMENT_BYTES, SLICE_KEYS, SLICE_LEASES, Slice, Step, Taking}; };
    fn SLICE_DOCUMENT_BYTES() { let _: usize = T_::SLICE_DOCUMENT_BYTES; }
    fn SLICE_KEYS() { let _: usize = T_::SLICE_KEYS; }
    fn SLICE_LEASES() { let _: usize = T_::SLICE_LEASES; }
};

const _: () = { use engine::snapshot::transfer as T_;
    const _: () = { use engine::snapshot::transfer::{ENTRY_HEADER_BYTES, EntryHeader, PROLOGUE_BYTES, Prologue, entry_header}; };
    fn ENTRY_HEADER_BYTES() { let _: usize = T_::ENTRY_HEADER_BYTES; }
    fn PROLOGUE_BYTES() { let _: usize = T_::PROLOGUE_BYTES; }
    fn entry_header(_0: &engine::sequencer::LogEntry) -> [u8; 48] { T_::entry_header(_0) }
};

const _: () = { use engine::snapshot::transfer::EntryHeader as T_;
    fn decode(_0: &[u8]) -> Option<T_> { T_::decode(_0) }
    fn members_(value: &T_) { members!(value, [T_ { payload_length: usize; .. }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
    fn with(_0: T_, _1: Bytes) -> Option<engine::sequencer::LogEntry> { T_::with(_0, _1) }
};

const _: () = { use engine::snapshot::transfer::Prologue as T_;
    fn decode(_0: &[u8]) -> Option<T_> { T_::decode(_0) }
    fn encode(_0: &T_) -> [u8; 32] { T_::encode(_0) }
    fn members_(value: &T_) { members!(value, [T_ { file_bytes: u64, entries_bytes: u64 }]) }
    fn total_bytes(_0: &T_) -> Option<u64> { T_::total_bytes(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::watch as T_;
    const _: () = { use engine::watch::{FromLog, Step, WatchHub, WatcherId}; };
};

const _: () = { use engine::watch::FromLog as T_;
    fn members_(value: &T_) { members!(value, [T_ { batch: engine::request::WatchBatch, previous_missing: Vec<usize> }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::watch::Step as T_;
    fn members_(value: &T_) { members!(value, [T_::Batch { 0: engine::request::WatchBatch }, T_::Wait {}, T_::Behind { from_revision: engine::Revision }, T_::Compacted { compacted: engine::Revision }]) }
    fn traits_() where T_: Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::watch::WatchHub as T_;
    fn deliver_from_log(_0: &mut T_, _1: engine::watch::WatcherId, _2: &[engine::effect::SharedBatch], _3: usize) -> engine::watch::FromLog { T_::deliver_from_log(_0, _1, _2, _3) }
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn len(_0: &T_) -> usize { T_::len(_0) }
    fn new(_0: engine::Revision, _1: engine::Revision) -> T_ { T_::new(_0, _1) }
    fn next(_0: &mut T_, _1: engine::watch::WatcherId, _2: usize) -> engine::watch::Step { T_::next(_0, _1, _2) }
    fn publish(_0: &mut T_, _1: engine::effect::SharedBatch) -> Vec<engine::watch::WatcherId> { T_::publish(_0, _1) }
    fn restart(_0: &mut T_, _1: engine::Revision) -> Vec<engine::watch::WatcherId> { T_::restart(_0, _1) }
    fn revision(_0: &T_) -> engine::Revision { T_::revision(_0) }
    fn ring_begins_after(_0: &T_) -> engine::Revision { T_::ring_begins_after(_0) }
    fn subscribe(_0: &mut T_, _1: &engine::request::WatchRequest, _2: engine::Revision) -> Result<engine::watch::WatcherId, engine::StoreError> { T_::subscribe(_0, _1, _2) }
    fn synced_revision(_0: &T_, _1: engine::watch::WatcherId) -> Option<engine::Revision> { T_::synced_revision(_0, _1) }
    fn take_gone(_0: &mut T_) -> Vec<Arc<engine::effect::Deleted>> { T_::take_gone(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn unsubscribe(_0: &mut T_, _1: engine::watch::WatcherId) { T_::unsubscribe(_0, _1) }
    fn with_ring_bytes(_0: engine::Revision, _1: engine::Revision, _2: usize) -> T_ { T_::with_ring_bytes(_0, _1, _2) }
};

const _: () = { use engine::watch::WatcherId as T_;
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use engine::Store as T_;
    async fn local_leases(_0: &T_) -> Result<Vec<engine::snapshot::LeaseRow>, engine::StoreError> { T_::local_leases(_0).await }
    fn disk_is_full(_0: &T_) -> bool { T_::disk_is_full(_0) }
    fn disk_is_stalled(_0: &T_) -> bool { T_::disk_is_stalled(_0) }
};

const _: () = { use engine::cluster as T_;
    const _: () = { use engine::cluster::{ClusterOptions, ClusterStatus, Initial, MEMBER_PREFIX, MemberChange, MemberInfo, MemberUpdate, bootstrap, describes_member, members}; };
    fn describes_member(_0: &[u8]) -> bool { T_::describes_member(_0) }
};

const _: () = { use engine::cluster::bootstrap as T_;
    const _: () = { use engine::cluster::bootstrap::{BootstrapError}; };
};

const _: () = { use engine::cluster::bootstrap::BootstrapError as T_;
    fn members_(value: &T_) { members!(value, [T_::IdentityMissing {}, T_::ServedStandalone {}, T_::JoinWithData {}, T_::OtherCluster { url: String, theirs: u64, own: u64 }, T_::NotListed { url: String, id: u64 }, T_::SecondCluster { url: String }, T_::OtherMember { owner: u64, named: u64 }, T_::QuorumIsRunning { running: usize, voters: usize }, T_::RemovedFromRunning { by: u64 }] _) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, engine::runtime::StartError: From<T_> {}
};

const _: () = { use engine::lease::Attachments as T_;
    fn update_key(_0: &mut T_, _1: &[u8], _2: Option<&engine::Record>, _3: Option<&engine::Record>) { T_::update_key(_0, _1, _2, _3) }
};

const _: () = { use engine::lease::LeaseTable as T_;
    fn entries_after(_0: &T_, _1: Option<engine::LeaseId>) -> impl Iterator<Item = (engine::LeaseId, i64, i64)> { T_::entries_after(_0, _1) }
};

const _: () = { use engine::limits as T_;
    const _: () = { use engine::limits::{BATCHED_BYTES, BLOCKING_THREADS, CEILING_RESERVE, CONFIRMATIONS, CONTROLS, CONTROL_BYTES, COORDINATED_REQUESTS, CORES, DAMAGED_ENTRIES, DEFERRED_REQUESTS, DELETE_KEY_BYTES, DELETE_OVERHEAD_BYTES, DISK_RESERVE_BYTES, ENTRY_BYTES, FORWARDED_REQUESTS, LEASES, LEASE_CHECKPOINT_SECONDS, LEASE_TTL_MAX, LEASE_TTL_MIN, LOG_APPENDS, LOG_BUNCH, LOG_BYTES_FOR_PEERS, LOG_FIRST_SEGMENT_BYTES, LOG_FRAMES_IN_FLIGHT, LOG_KEYS_AT_ONCE, LOG_PAYLOAD_BYTES, LOG_SEGMENT_BYTES, LOG_SEGMENT_REVISIONS, LOG_STAGED_BYTES, LOOKUPS_AT_ONCE, LOOKUPS_WAITING, LOOKUP_BUNCHES, MEMBER_CHANGES, PEER_WINDOW_BYTES, PENDING_BYTES, PENDING_RESPONSES, READS, RELAXED_BYTES, RELAXED_IN_FLIGHT, REQUEST_BYTES, RING_SLOTS, SENDS_AT_ONCE, SNAPSHOT_BYTES_PER_SECOND, SNAPSHOT_IDLE_MS, SNAPSHOT_LOG_BYTES, SNAPSHOT_PART_RETRY, SNAPSHOT_QUIET_LOG_BYTES, SNAPSHOT_RETRY_MS, SNAPSHOT_SENDING_MS, SOCKETS_AT_ONCE, UNCOMMITTED_BYTES, UNCOMMITTED_REVISIONS, UNKNOWN_LEASE_REQUESTS, WATCH_LOG_BYTES, WATCH_RING_BYTES, WATCH_STEP_CHANGES}; };
    fn PENDING_RESPONSES() { let _: usize = T_::PENDING_RESPONSES; }
};

const _: () = { use engine::log::append::Appender as T_;
    fn place(_0: &mut T_, _1: &engine::log::append::FrameMeta, _2: u64, _3: &mut [u8]) -> engine::log::replay::FramePosition { T_::place(_0, _1, _2, _3) }
    fn place_beginning(_0: &mut T_, _1: &engine::log::append::FrameMeta, _2: u64, _3: &mut [u8]) -> engine::log::replay::FramePosition { T_::place_beginning(_0, _1, _2, _3) }
};

const _: () = { use engine::log::key_index as T_;
    const _: () = { use engine::log::key_index::{BLOCK_ITEMS, Block, Header, INDEX_BLOCK_BYTES, KEY_INDEX_VERSION, KeyIndexDefect, KeyPosition, encode, find_before, find_last}; };
    fn encode(_0: &engine::log::key_index::Header, _1: &[engine::log::key_index::KeyPosition], _2: u64) -> Vec<u8> { T_::encode(_0, _1, _2) }
    fn find_before<E>(_0: u64, _1: u64, _2: impl FnOnce(u64) -> Result<engine::log::key_index::Block, E>) -> Result<Option<(u64, engine::log::key_index::KeyPosition)>, E> { T_::find_before::<E>(_0, _1, _2) }
    fn find_last<E>(_0: &engine::log::key_index::Header, _1: u64, _2: u32, _3: impl FnMut(u64) -> Result<engine::log::key_index::Block, E>) -> Result<Option<(u64, engine::log::key_index::KeyPosition)>, E> { T_::find_last::<E>(_0, _1, _2, _3) }
};

const _: () = { use engine::log::key_index::KeyPosition as T_;
    fn members_(value: &T_) { members!(value, [T_ { hash: u64, age: u32, block: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use engine::log::outline as T_;
    fn outline(_0: &impl engine::log::segment::SegmentBytes, _1: u64, _2: &engine::log::frame::FrameHeader) -> Result<Vec<engine::log::replay::FramePosition>, engine::log::LogError> { T_::outline(_0, _1, _2) }
};

const _: () = { use engine::log::replay as T_;
    const _: () = { use engine::log::replay::{Behind, Commitment, EMPTY_BATCH, FramePosition, Reached, Replay, Replayed, Voter, entry_of}; };
};

const _: () = { use engine::log::replay::Commitment as T_;
    fn is_clustered(_0: &T_) -> bool { T_::is_clustered(_0) }
};

const _: () = { use engine::log::replay::FramePosition as T_;
    fn members_(value: &T_) { members!(value, [T_ { kind: engine::log::frame::FrameKind, segment: u64, offset: u64, end: u64, index: u64, term: u64, revision_before: engine::Revision, revision_after: engine::Revision }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::replay::Replay as T_;
    fn take_positions<S: engine::log::segment::SegmentBytes>(_0: &mut T_<S>) -> Vec<engine::log::replay::FramePosition> { <T_<S>>::take_positions(_0) }
};

const _: () = { use engine::log::scan::Scanner as T_;
    fn tolerate_damage<S: engine::log::segment::SegmentBytes>(_0: T_<S>) -> T_<S> { <T_<S>>::tolerate_damage(_0) }
};

const _: () = { use engine::message as T_;
    const _: () = { use engine::message::{Due, Ended, Gather, Gathered, LeadershipEpoch, Message, Outcome, Replacement, Request, Response, Slice, Token}; };
    fn LeadershipEpoch(value: *mut T_::LeadershipEpoch) -> *mut u32 { value }
    fn Outcome(value: *mut T_::Outcome) -> *mut Result<engine::message::Response, engine::StoreError> { value }
};

const _: () = { use engine::message::Due as T_;
    fn members_(value: &T_) { members!(value, [T_ { visible_at: engine::Revision, reign: engine::message::LeadershipEpoch, confirm: bool }]) }
};

const _: () = { use engine::message::Message as T_;
    fn members_(value: &T_) { members!(value, [T_::Evaluate { token: engine::message::Token, transaction: engine::request::Transaction, reign: engine::message::LeadershipEpoch }, T_::Evaluated { token: engine::message::Token, outcome: engine::message::Outcome, due: engine::message::Due }, T_::Forward { token: engine::message::Token, request: engine::message::Request }, T_::Forwarded { token: engine::message::Token, outcome: engine::message::Outcome, due: engine::message::Due }, T_::Effect { effect: engine::effect::Effect, reign: engine::message::LeadershipEpoch }, T_::Committed { 0: engine::effect::SharedBatch }, T_::ReadSlice { token: engine::message::Token, slice: engine::message::Slice }, T_::SliceRead { token: engine::message::Token, result: Result<engine::mvcc::Chunk, engine::StoreError> }, T_::Count { token: engine::message::Token, range: engine::request::KeyRange, revision: engine::Revision, resume_from: Option<Bytes> }, T_::Counted { token: engine::message::Token, result: Result<engine::mvcc::CountChunk, engine::StoreError> }, T_::TakeSlice { token: engine::message::Token, part: engine::snapshot::Part }, T_::SliceTaken { token: engine::message::Token, slice: engine::snapshot::Slice }, T_::Gather { 0: engine::message::Gather }, T_::Gathered { job: u64, gathered: engine::message::Gathered }, T_::Install { job: u64, changes: Vec<engine::effect::Change> }, T_::End { job: u64, ended: Box<engine::message::Ended> }, T_::Installed { job: u64 }, T_::CompactionDone { revision: engine::Revision }, T_::Replicate { job: u64, records: Vec<engine::Record> }, T_::Replicated { job: u64, previous: Vec<Option<engine::Record>> }, T_::TakeLead { reign: engine::message::LeadershipEpoch }, T_::StepDown { reign: engine::message::LeadershipEpoch }, T_::SteppedDown { reign: engine::message::LeadershipEpoch }, T_::Confirm { number: u64 }, T_::Confirmed { number: u64, result: Result<(), engine::StoreError> }, T_::Replace { 0: Box<engine::message::Replacement> }]) }
};

const _: () = { use engine::message::Response as T_;
    fn members_(value: &T_) { members!(value, [T_::Range { 0: engine::request::RangeResponse }, T_::Transact { 0: engine::request::TransactionResponse }, T_::HashKv { 0: engine::request::HashKv }, T_::Usage { 0: Vec<engine::request::PrefixUsage> }, T_::Revision { 0: engine::Revision }, T_::LeaseGranted { id: engine::LeaseId, ttl: i64 }, T_::TimeToLive { 0: i64 }, T_::LeaseStatus { 0: engine::request::LeaseStatus }, T_::Leases { 0: Vec<engine::LeaseId> }, T_::Document { 0: Option<Bytes> }, T_::SnapshotSlice { 0: engine::snapshot::Slice }, T_::Done {}, T_::Members { 0: Vec<engine::cluster::MemberInfo> }, T_::ClusterStatus { 0: Box<engine::cluster::ClusterStatus> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::mvcc as T_;
    const _: () = { use engine::mvcc::{Chunk, CountChunk, Evaluation, Gathered, Lookup, Mvcc, Restoring, Settled, SettledChunk, Usage, View, Visible, check_revision, evaluate, fill_in_past, past_ranges, range, transaction}; };
};

const _: () = { use engine::mvcc::Mvcc as T_;
    fn get_at<'this>(_0: &'this T_, _1: &[u8], _2: engine::Revision) -> engine::mvcc::Visible<'this> { T_::get_at(_0, _1, _2) }
};

const _: () = { use engine::mvcc::Visible as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Live { 0: &'a engine::Record }, T_::Nothing {}, T_::Evicted { upto: engine::Revision, lived: bool }]) }
};

const _: () = { use engine::mvcc::range as T_;
    const _: () = { use engine::mvcc::range::{Chunk, CountChunk, Lookup, Settled, SettledChunk, build_response, records_needed}; };
    fn build_response(_0: &engine::request::RangeRequest, _1: Vec<engine::Record>, _2: usize, _3: engine::Revision) -> engine::request::RangeResponse { T_::build_response(_0, _1, _2, _3) }
};

const _: () = { use engine::peer as T_;
    const _: () = { use engine::peer::{Event, Hello, Identity, JoinResponse, LEAST_VERSION, NEWEST_VERSION, Outbox, PeerFacts, PeerMessage, PeerUrl, Refusal, RefusalReason, Roster, Session, SessionError, UrlError, frame, limits, outbox, session, wire}; };
};

const _: () = { use engine::peer::Event as T_;
    fn members_(value: &T_) { members!(value, [T_::Opened { 0: engine::peer::PeerFacts }, T_::Message { 0: engine::peer::PeerMessage }, T_::Pong { 0: u64 }, T_::JoinQuestion { 0: Vec<String> }, T_::JoinAnswer { 0: engine::peer::JoinResponse }]) }
};

const _: () = { use engine::peer::JoinResponse as T_;
    fn choose(_0: &[T_]) -> Option<&T_> { T_::choose(_0) }
    fn has_started(_0: &T_, _1: u64) -> bool { T_::has_started(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { cluster_id: u64, member_id: u64, members: Vec<engine::cluster::MemberInfo> }]) }
    fn new(_0: u64, _1: Vec<engine::cluster::MemberInfo>, _2: &[String]) -> T_ { T_::new(_0, _1, _2) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::Session as T_;
    fn for_join(_0: &str) -> T_ { T_::for_join(_0) }
};

const _: () = { use engine::peer::limits as T_;
    const _: () = { use engine::peer::limits::{APPEND_BYTES, APPEND_QUEUE_BYTES, ASSEMBLED_AT_ONCE, BATCH_BYTES, FRAME_BYTES, HANDSHAKE_BYTES, JOIN_BYTES, NAME_BYTES, NESTED_TRANSACTIONS, READ_BYTES, REASON_BYTES, REQUESTS, REQUEST_BYTES, REQUEST_QUEUE_BYTES, RESPONSES, RESPONSE_BYTES, SHORT_BYTES, SHORT_QUEUE, SNAPSHOT_BYTES, SNAPSHOT_QUEUE_BYTES, URLS, URL_BYTES}; };
    fn RESPONSES() { let _: usize = T_::RESPONSES; }
    fn RESPONSE_BYTES() { let _: usize = T_::RESPONSE_BYTES; }
};

const _: () = { use engine::peer::wire as T_;
    const _: () = { use engine::peer::wire::{Encoded, WireError, decode, decode_hello, decode_join_request, decode_join_response, decode_ping, decode_refusal, encode, hello, join_request, join_response, ping, refusal}; };
    fn decode_join_request(_0: &engine::peer::frame::Received) -> Result<Vec<String>, engine::peer::wire::WireError> { T_::decode_join_request(_0) }
    fn decode_join_response(_0: &engine::peer::frame::Received) -> Result<engine::peer::JoinResponse, engine::peer::wire::WireError> { T_::decode_join_response(_0) }
    fn join_request(_0: &[String], _1: u16) -> Option<engine::peer::wire::Encoded> { T_::join_request(_0, _1) }
    fn join_response(_0: &engine::peer::JoinResponse, _1: u16) -> Option<engine::peer::wire::Encoded> { T_::join_response(_0, _1) }
};

const _: () = { use engine::replica::Replica as T_;
    fn reincarnate(_0: &mut T_, _1: u64, _2: u64, _3: &mut engine::replica::Output) { T_::reincarnate(_0, _1, _2, _3) }
};

const _: () = { use engine::runtime as T_;
    const _: () = { use engine::runtime::{ClusterConfig, Core, Opened, Options, Recovered, Settings, StartError, StorelessCore, Tuning, barriers, blocking, busy_time, disk, executor, huge_pages, io_backend, net, open, peers, random, recycling, run, run_blocking, run_standalone, run_without_store, signal, simulated, spawn_local, store, timer, yield_now}; };
    fn run_standalone<T, F>(_0: impl FnOnce() -> F + Send + 'static) -> std::io::Result<T> where T: Send + 'static, F: Future<Output = T> + 'static { T_::run_standalone::<T, F>(_0) }
    fn run_without_store<D, F>(_0: usize, _1: D) -> Result<(), engine::runtime::StartError> where D: Fn(engine::runtime::StorelessCore) -> F + Clone + Send + 'static, F: Future<Output = ()> + 'static { T_::run_without_store::<D, F>(_0, _1) }
};

const _: () = { use engine::runtime::ClusterConfig as T_;
    fn members_(value: &T_) { members!(value, [T_ { options: engine::cluster::ClusterOptions, network: Arc<dyn engine::runtime::peers::PeerNetwork>, metrics: Arc<engine::runtime::peers::PeerMetrics> }]) }
    fn traits_() where T_: Clone + Send + Sync {}
};

const _: () = { use engine::runtime::Opened as T_;
    fn was_clustered(_0: &T_) -> Result<bool, engine::runtime::StartError> { T_::was_clustered(_0) }
    fn with_cluster(_0: T_, _1: engine::runtime::ClusterConfig) -> T_ { T_::with_cluster(_0, _1) }
};

const _: () = { use engine::runtime::StartError as T_;
    fn members_(value: &T_) { members!(value, [T_::Disk { 0: engine::runtime::disk::DiskError }, T_::TooManyCores { asked: usize, available: usize }, T_::Executor { core: usize, reason: String }, T_::Io { 0: std::io::Error }, T_::Join { 0: String }, T_::Bootstrapped { 0: u64 }, T_::Bootstrap { 0: engine::cluster::bootstrap::BootstrapError }, T_::Removed {}] _) }
    fn traits_() where T_: Debug + From<engine::cluster::bootstrap::BootstrapError> + From<engine::runtime::disk::DiskError> + From<engine::runtime::peers::JoinError> + From<std::io::Error> + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use engine::runtime::StorelessCore as T_;
    fn members_(value: &T_) { members!(value, [T_ { number: usize, cores: usize, shutdown: engine::runtime::signal::Shutdown }]) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::runtime::busy_time as T_;
    const _: () = { use engine::runtime::busy_time::{per_core}; };
    fn per_core() -> Vec<Duration> { T_::per_core() }
};

const _: () = { use engine::runtime::disk as T_;
    const _: () = { use engine::runtime::disk::{Base, DataDirectory, DiskError, Draft, Durability, EntriesRead, HistoryError, HistoryReader, Identity, Incoming, IncomingEntries, Log, LogFailure, LogOptions, LogWriter, Outgoing, Partial, Recovery, SnapshotFile, SnapshotFolder, StagedEntry, Stager, check_io_uring, check_memlock, load, offline, wal_dir}; };
};

const _: () = { use engine::runtime::disk::DiskError as T_;
    fn members_(value: &T_) { members!(value, [T_::Directory { path: PathBuf, operation: &'static str, reason: String }, T_::Locked { path: PathBuf, pid: Option<u32> }, T_::NewerFormat { path: PathBuf, found: u32, supported: u32 }, T_::BadFormat { path: PathBuf, reason: String }, T_::ForeignDirectory { path: PathBuf }, T_::NotEmpty { path: PathBuf }, T_::Incomplete { path: PathBuf }, T_::NoSnapshot { log_begins_after: u64, reason: String }, T_::LogTooShort { file: String, snapshot_end: u64, log_end: u64 }, T_::SnapshotGap { index: u64, file: String }, T_::NobodyElse { index: u64 }, T_::NoLog { wal: PathBuf }, T_::Snapshot { 0: engine::snapshot::SnapshotError }, T_::Log { 0: engine::log::LogError }, T_::Failed { 0: engine::runtime::disk::LogFailure }, T_::Kernel { 0: String }] _) }
};

const _: () = { use engine::runtime::disk::HistoryReader as T_;
    fn repair_blocking(_0: &T_, _1: &engine::sequencer::LogEntry) -> Result<(), engine::runtime::disk::HistoryError> { T_::repair_blocking(_0, _1) }
};

const _: () = { use engine::runtime::disk::IncomingEntries as T_;
    fn next_batch(_0: &mut T_, _1: usize, _2: usize) -> std::io::Result<Vec<engine::sequencer::LogEntry>> { T_::next_batch(_0, _1, _2) }
};

const _: () = { use engine::runtime::disk::SnapshotFile as T_;
    fn kept(_0: &T_) -> engine::snapshot::policy::RetainedSnapshot { T_::kept(_0) }
};

const _: () = { use engine::runtime::disk::offline as T_;
    const _: () = { use engine::runtime::disk::offline::{Batches, DirectoryBuilder, FoundFrame, Frames, IdleDirectory, STAGING_DIRECTORY, Snapshot, Survey, WalEnd, seed_cluster}; };
    fn STAGING_DIRECTORY() { let _: &str = T_::STAGING_DIRECTORY; }
    fn seed_cluster(_0: &Path, _1: u64, _2: u64, _3: Vec<engine::cluster::MemberInfo>) -> Result<engine::runtime::disk::Identity, engine::runtime::disk::DiskError> { T_::seed_cluster(_0, _1, _2, _3) }
};

const _: () = { use engine::runtime::disk::offline::DirectoryBuilder as T_;
    fn advance(_0: &mut T_, _1: engine::Revision) -> Result<(), engine::runtime::disk::DiskError> { T_::advance(_0, _1) }
    fn control(_0: &mut T_, _1: engine::effect::Control) -> Result<(), engine::runtime::disk::DiskError> { T_::control(_0, _1) }
    fn create(_0: &Path) -> Result<T_, engine::runtime::disk::DiskError> { T_::create(_0) }
    fn effect(_0: &mut T_, _1: engine::effect::Effect) -> Result<(), engine::runtime::disk::DiskError> { T_::effect(_0, _1) }
    fn finish(_0: T_, _1: engine::Revision) -> Result<(), engine::runtime::disk::DiskError> { T_::finish(_0, _1) }
    fn revision(_0: &T_) -> engine::Revision { T_::revision(_0) }
    fn traits_() where T_: Send + Sync {}
};

const _: () = { use engine::runtime::disk::offline::FoundFrame as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: engine::log::frame::FrameHeader, is_intact: bool; .. }]) }
    fn traits_() where T_: Clone + Copy + Debug + Send + Sync {}
};

const _: () = { use engine::runtime::disk::offline::IdleDirectory as T_;
    fn open_damaged(_0: &Path) -> Result<T_, engine::runtime::disk::DiskError> { T_::open_damaged(_0) }
    fn survey(_0: &T_, _1: impl FnMut(u64, u64)) -> Result<engine::runtime::disk::offline::Survey, engine::runtime::disk::DiskError> { T_::survey(_0, _1) }
};

const _: () = { use engine::runtime::disk::offline::Snapshot as T_;
    fn intact_entries(_0: &T_, _1: impl FnMut(engine::mvcc::Settled)) { T_::intact_entries(_0, _1) }
};

const _: () = { use engine::runtime::disk::offline::Survey as T_;
    fn batch(_0: &T_, _1: &engine::runtime::disk::offline::FoundFrame) -> Option<engine::effect::Batch> { T_::batch(_0, _1) }
    fn covers(_0: &T_, _1: std::ops::RangeInclusive<u64>) -> bool { T_::covers(_0, _1) }
    fn end(_0: &T_) -> engine::runtime::disk::offline::WalEnd { T_::end(_0) }
    fn entries<'this>(_0: &'this T_) -> impl Iterator<Item = &'this engine::runtime::disk::offline::FoundFrame> { T_::entries(_0) }
    fn reached(_0: &T_) -> engine::log::replay::Reached { T_::reached(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::runtime::disk::offline::WalEnd as T_;
    fn members_(value: &T_) { members!(value, [T_::Complete {}, T_::Short { frames: u64 }, T_::Unknown {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::disk::wal_dir as T_;
    const _: () = { use engine::runtime::disk::wal_dir::{link}; };
    fn link(_0: &Path, _1: &Path) -> Result<(), String> { T_::link(_0, _1) }
};

const _: () = { use engine::runtime::executor as T_;
    const _: () = { use engine::runtime::executor::{Core, Opened, Options, Recovered, Settings, StartError, StorelessCore, Tuning, open, run, run_without_store}; };
};

const _: () = { use engine::runtime::io_backend as T_;
    const _: () = { use engine::runtime::io_backend::{IoBackend, IoOptions, IoRequest, current, select}; };
    fn current() -> engine::runtime::io_backend::IoBackend { T_::current() }
    fn select(_0: engine::runtime::io_backend::IoOptions) -> Result<engine::runtime::io_backend::IoBackend, engine::runtime::disk::DiskError> { T_::select(_0) }
};

const _: () = { use engine::runtime::io_backend::IoBackend as T_;
    fn members_(value: &T_) { members!(value, [T_::IoUring {}, T_::Threads {}]) }
    fn name(_0: T_) -> &'static str { T_::name(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::io_backend::IoOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { backend: engine::runtime::io_backend::IoRequest, sqpoll: bool, iopoll: bool; .. }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::io_backend::IoRequest as T_;
    fn members_(value: &T_) { members!(value, [T_::Auto {}, T_::Only { 0: engine::runtime::io_backend::IoBackend }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync + std::str::FromStr {}
};

const _: () = { use engine::runtime::net as T_;
    async fn look_up_name(_0: std::net::IpAddr) -> Option<String> { T_::look_up_name(_0).await }
    const _: () = { use engine::runtime::net::{Batching, Listener, Stream, UnixSocket, check_free, check_path_free, look_up, look_up_name}; };
};

const _: () = { use engine::runtime::net::Listener as T_;
    fn balanced(_0: T_) -> T_ { T_::balanced(_0) }
};

const _: () = { use engine::runtime::net::Stream as T_;
    fn connect_unix(_0: &Path) -> std::io::Result<T_> { T_::connect_unix(_0) }
};

const _: () = { use engine::runtime::peers as T_;
    const _: () = { use engine::runtime::peers::{BoxedStream, Handler, Incoming, JoinError, LocalFuture, PeerCounters, PeerCounts, PeerListener, PeerMetrics, PeerNetwork, PeerStream, Peers, PlainNetwork, probe_membership, request_join}; };
    fn probe_membership(_0: Arc<dyn engine::runtime::peers::PeerNetwork>, _1: &str, _2: Vec<engine::peer::PeerUrl>, _3: Vec<String>) -> Result<Option<engine::peer::JoinResponse>, engine::runtime::peers::JoinError> { T_::probe_membership(_0, _1, _2, _3) }
    fn request_join(_0: Arc<dyn engine::runtime::peers::PeerNetwork>, _1: &str, _2: Vec<engine::peer::PeerUrl>, _3: Vec<String>) -> Result<engine::peer::JoinResponse, engine::runtime::peers::JoinError> { T_::request_join(_0, _1, _2, _3) }
};

const _: () = { use engine::runtime::peers::Handler as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn messages(self: &Self, _: u64, _: Vec<engine::peer::PeerMessage>) { panic!() } fn join(self: &Self, _: &[String]) -> Option<engine::peer::JoinResponse> { panic!() } fn removed(self: &Self, _: u64) { panic!() } fn lost(self: &Self, _: u64) { panic!() } } };
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn messages(self: &Self, _: u64, _: Vec<engine::peer::PeerMessage>) { panic!() } fn join(self: &Self, _: &[String]) -> Option<engine::peer::JoinResponse> { panic!() } fn removed(self: &Self, _: u64) { panic!() } } };
};

const _: () = { use engine::runtime::peers::JoinError as T_;
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Display, engine::runtime::StartError: From<T_> {}
};

const _: () = { use engine::runtime::peers::Peers as T_;
    fn traits_() where T_: Clone + engine::runtime::simulated::Transport {}
};

const _: () = { use engine::runtime::simulated as T_;
    const _: () = { use engine::runtime::simulated::{Access, Core, CoreStart, FileHandle, FileSystem, Host, JobKind, Metadata, Transport, enter, recover, state_hash, use_small_thresholds}; };
    fn enter<T>(_0: Rc<dyn engine::runtime::simulated::Host>, _1: impl FnOnce() -> T) -> T { T_::enter::<T>(_0, _1) }
    fn recover(_0: &Path, _1: usize, _2: (&engine::runtime::Settings, &engine::runtime::Tuning), _3: Option<engine::runtime::ClusterConfig>) -> Result<Vec<engine::runtime::simulated::CoreStart>, engine::runtime::StartError> { T_::recover(_0, _1, _2, _3) }
    fn state_hash(_0: &[engine::Record]) -> u64 { T_::state_hash(_0) }
    fn use_small_thresholds() { T_::use_small_thresholds() }
};

const _: () = { use engine::runtime::simulated::Access as T_;
    fn members_(value: &T_) { members!(value, [T_ { write: bool, create: bool, truncate: bool, direct: bool, synced: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::simulated::Core as T_;
    async fn get(_0: &T_, _1: &[u8], _2: bool) -> engine::message::Outcome { T_::get(_0, _1, _2).await }
    async fn request(_0: &T_, _1: engine::message::Request) -> engine::message::Outcome { T_::request(_0, _1).await }
    async fn stop(_0: T_) -> Result<(), engine::runtime::StartError> { T_::stop(_0).await }
    fn assume_durable(_0: &T_, _1: u64) { T_::assume_durable(_0, _1) }
    fn drive<T>(_0: &T_, _1: impl FnOnce(&mut engine::replica::Replica, &mut engine::replica::Output) -> T) -> T { T_::drive::<T>(_0, _1) }
    fn inspect<T>(_0: &T_, _1: impl FnOnce(&engine::replica::Replica) -> T) -> T { T_::inspect::<T>(_0, _1) }
    fn release_log_before(_0: &T_, _1: u64) { T_::release_log_before(_0, _1) }
    fn shared<'this>(_0: &'this T_) -> &'this engine::shared::Shared { T_::shared(_0) }
    fn traits_() where T_: Clone {}
    fn watch(_0: &T_, _1: engine::request::WatchRequest) -> Result<engine::Watcher, engine::StoreError> { T_::watch(_0, _1) }
};

const _: () = { use engine::runtime::simulated::CoreStart as T_;
    async fn start(_0: T_, _1: &engine::runtime::signal::Shutdown) -> Result<engine::runtime::simulated::Core, engine::runtime::StartError> { T_::start(_0, _1).await }
    fn traits_() where T_: Send {}
};

const _: () = { use engine::runtime::simulated::FileHandle as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> where Self: Debug + Send + Sync { fn length(self: &Self) -> std::io::Result<u64> { panic!() } fn set_length(self: &Self, _: u64) -> std::io::Result<()> { panic!() } fn read_exact_at(self: &Self, _: &mut [u8], _: u64) -> std::io::Result<()> { panic!() } fn write_all_at(self: &Self, _: &[u8], _: u64) -> std::io::Result<()> { panic!() } fn sync_data(self: &Self) -> std::io::Result<()> { panic!() } fn sync_all(self: &Self) -> std::io::Result<()> { panic!() } fn try_lock(self: &Self, _: bool) -> std::io::Result<bool> { panic!() } fn read_ahead(self: &Self, _: u64, _: u64) { panic!() } fn os_file(self: &Self) -> Option<&std::fs::File> { panic!() } } };
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> where Self: Debug + Send + Sync { fn length(self: &Self) -> std::io::Result<u64> { panic!() } fn set_length(self: &Self, _: u64) -> std::io::Result<()> { panic!() } fn read_exact_at(self: &Self, _: &mut [u8], _: u64) -> std::io::Result<()> { panic!() } fn write_all_at(self: &Self, _: &[u8], _: u64) -> std::io::Result<()> { panic!() } fn sync_data(self: &Self) -> std::io::Result<()> { panic!() } fn sync_all(self: &Self) -> std::io::Result<()> { panic!() } fn try_lock(self: &Self, _: bool) -> std::io::Result<bool> { panic!() } } };
};

const _: () = { use engine::runtime::simulated::FileSystem as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn open(self: &Self, _: &Path, _: engine::runtime::simulated::Access) -> std::io::Result<Box<dyn engine::runtime::simulated::FileHandle>> { panic!() } fn metadata(self: &Self, _: &Path) -> std::io::Result<engine::runtime::simulated::Metadata> { panic!() } fn list(self: &Self, _: &Path) -> std::io::Result<Vec<PathBuf>> { panic!() } fn rename(self: &Self, _: &Path, _: &Path) -> std::io::Result<()> { panic!() } fn remove_file(self: &Self, _: &Path) -> std::io::Result<()> { panic!() } fn create_directory(self: &Self, _: &Path) -> std::io::Result<()> { panic!() } fn sync_directory(self: &Self, _: &Path) -> std::io::Result<()> { panic!() } fn free_bytes(self: &Self, _: &Path) -> std::io::Result<u64> { panic!() } } };
};

const _: () = { use engine::runtime::simulated::Host as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn monotonic_us(self: &Self) -> u64 { panic!() } fn wall_clock(self: &Self) -> std::time::SystemTime { panic!() } fn wake_at(self: &Self, _: u64, _: std::task::Waker) { panic!() } fn spawn(self: &Self, _: engine::runtime::peers::LocalFuture<'static, ()>) { panic!() } fn run_job(self: &Self, _: engine::runtime::simulated::JobKind, _: Box<dyn FnOnce() + Send>) { panic!() } fn random(self: &Self) -> u64 { panic!() } fn exit(self: &Self, _: String) -> ! { panic!() } fn file_system(self: &Self) -> &dyn engine::runtime::simulated::FileSystem { panic!() } fn begin_write(self: &Self, _: &Path, _: u64, _: &[u8]) { panic!() } fn log_options(self: &Self) -> engine::runtime::disk::LogOptions { panic!() } fn watch_ring_bytes(self: &Self) -> usize { panic!() } fn tune_raft(self: &Self, _: &mut raft::Options) { panic!() } fn connect(self: &Self, _: engine::peer::Identity, _: Rc<dyn engine::runtime::peers::Handler>) -> Rc<dyn engine::runtime::simulated::Transport> { panic!() } fn query_peer(self: &Self, _: &str, _: &[String]) -> Option<engine::peer::JoinResponse> { panic!() } fn is_accepted_by(self: &Self, _: &engine::peer::Identity, _: u64) -> Option<bool> { panic!() } fn recovered(self: &Self, _: &mut engine::restored::State, _: &mut engine::runtime::disk::Log) { panic!() } fn stepped(self: &Self, _: usize, _: &engine::shared::Shared, _: &mut engine::replica::Output) { panic!() } } };
};

const _: () = { use engine::runtime::simulated::JobKind as T_;
    fn members_(value: &T_) { members!(value, [T_::Disk {}, T_::Computation {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::simulated::Metadata as T_;
    fn members_(value: &T_) { members!(value, [T_ { length: u64, is_directory: bool, inode: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::runtime::simulated::Transport as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn send(self: &Self, _: u64, _: engine::peer::PeerMessage) { panic!() } fn set_members(self: &Self, _: &[engine::cluster::MemberInfo], _: Vec<u64>) { panic!() } fn stop(self: &Self) { panic!() } } };
};

const _: () = { use engine::shard::Restoring as T_;
    fn replay(_0: &mut T_, _1: &engine::log::raw::RawBatch, _2: impl Fn(u64) -> bool) { T_::replay(_0, _1, _2) }
    fn traits_() where T_: Debug {}
};

const _: () = { use engine::shared::Shared as T_;
    fn disk_is_stalled(_0: &T_) -> bool { T_::disk_is_stalled(_0) }
};

const _: () = { use engine::snapshot::policy as T_;
    const _: () = { use engine::snapshot::policy::{Pace, RetainedSnapshot, Retention, Situation}; };
};

const _: () = { use engine::snapshot::policy::RetainedSnapshot as T_;
    fn members_(value: &T_) { members!(value, [T_ { index: u64, end: engine::Revision }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::snapshot::policy::Retention as T_;
    fn of(_0: &[engine::snapshot::policy::RetainedSnapshot], _1: engine::Revision) -> T_ { T_::of(_0, _1) }
};

const _: () = { use engine::cluster::bootstrap::BootstrapError as T_;
    fn members_(value: &T_) { members!(value, [T_::IdentityMissing {}, T_::ServedStandalone {}, T_::JoinWithData {}, T_::OtherCluster { url: String, theirs: u64, own: u64 }, T_::NotListed { url: String, id: u64 }, T_::SecondCluster { url: String }, T_::OtherMember { owner: u64, named: u64 }, T_::QuorumIsRunning { running: usize, voters: usize }, T_::RemovedFromRunning { by: u64 }, T_::DamagedWithoutQuorum { damage: String }] _) }
};

const _: () = { use engine::log::segment::SegmentBytes as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn sequence(self: &Self) -> u64 { panic!() } fn name(self: &Self) -> String { panic!() } fn length(self: &Self) -> u64 { panic!() } fn is_packed(self: &Self) -> bool { panic!() } fn read(self: &Self, _: u64, _: &mut [u8]) -> std::io::Result<()> { panic!() } } };
};

const _: () = { use engine::runtime::ClusterConfig as T_;
    fn members_(value: &T_) { members!(value, [T_ { options: engine::cluster::ClusterOptions, network: Arc<dyn runtime::peer::PeerNetwork>, metrics: Arc<engine::runtime::peers::PeerMetrics> }]) }
};

const _: () = { use engine::runtime::Core as T_;
    fn members_(value: &T_) { members!(value, [T_ { number: usize, cores: usize, store: engine::Store, shutdown: runtime::signal::Shutdown }]) }
};

const _: () = { use engine::runtime::StorelessCore as T_;
    fn members_(value: &T_) { members!(value, [T_ { number: usize, cores: usize, shutdown: runtime::signal::Shutdown }]) }
};

const _: () = { use engine::runtime::disk::DiskError as T_;
    fn members_(value: &T_) { members!(value, [T_::Directory { path: PathBuf, operation: &'static str, reason: String }, T_::Locked { path: PathBuf, pid: Option<u32> }, T_::WriteInFlight { file: PathBuf, seconds: u64 }, T_::NewerFormat { path: PathBuf, found: u32, supported: u32 }, T_::BadFormat { path: PathBuf, reason: String }, T_::ForeignDirectory { path: PathBuf }, T_::NotEmpty { path: PathBuf }, T_::Incomplete { path: PathBuf }, T_::NoSnapshot { log_begins_after: u64, reason: String }, T_::LogTooShort { file: String, snapshot_end: u64, log_end: u64 }, T_::SnapshotGap { index: u64, file: String }, T_::NobodyElse { index: u64 }, T_::NoLog { wal: PathBuf }, T_::Snapshot { 0: engine::snapshot::SnapshotError }, T_::Log { 0: engine::log::LogError }, T_::Failed { 0: engine::runtime::disk::LogFailure }, T_::Kernel { 0: String }] _) }
};

const _: () = { use engine::runtime::disk::HistoryError as T_;
    fn members_(value: &T_) { members!(value, [T_::Released { requested: engine::Revision, begins_after: engine::Revision }, T_::Damaged { file: String, offset: u64, reason: String }, T_::TimedOut {}] _) }
};

const _: () = { use engine::runtime::io_backend as T_;
    fn select(_0: runtime::io_backend::IoOptions) -> Result<runtime::io_backend::IoBackend, engine::runtime::disk::DiskError> { T_::select(_0) }
};

const _: () = { use engine::runtime::peers as T_;
    fn probe_membership(_0: Arc<dyn runtime::peer::PeerNetwork>, _1: &str, _2: Vec<runtime::peer::PeerUrl>, _3: Vec<String>) -> Result<Option<engine::peer::JoinResponse>, engine::runtime::peers::JoinError> { T_::probe_membership(_0, _1, _2, _3) }
    fn request_join(_0: Arc<dyn runtime::peer::PeerNetwork>, _1: &str, _2: Vec<runtime::peer::PeerUrl>, _3: Vec<String>) -> Result<engine::peer::JoinResponse, engine::runtime::peers::JoinError> { T_::request_join(_0, _1, _2, _3) }
};

const _: () = { use engine::runtime::peers::Peers as T_;
    fn start(_0: engine::peer::Identity, _1: Arc<dyn runtime::peer::PeerNetwork>, _2: Rc<dyn engine::runtime::peers::Handler>, _3: Arc<engine::runtime::peers::PeerMetrics>) -> std::io::Result<T_> { T_::start(_0, _1, _2, _3) }
};

const _: () = { use engine::runtime::simulated::CoreStart as T_;
    async fn start(_0: T_, _1: &runtime::signal::Shutdown) -> Result<engine::runtime::simulated::Core, engine::runtime::StartError> { T_::start(_0, _1).await }
};

const _: () = { use engine::runtime::simulated::FileHandle as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> where Self: Debug + Send + Sync { fn length(self: &Self) -> std::io::Result<u64> { panic!() } fn set_length(self: &Self, _: u64) -> std::io::Result<()> { panic!() } fn read_exact_at(self: &Self, _: &mut [u8], _: u64) -> std::io::Result<()> { panic!() } fn write_all_at(self: &Self, _: &[u8], _: u64) -> std::io::Result<()> { panic!() } fn sync_data(self: &Self) -> std::io::Result<()> { panic!() } fn sync_all(self: &Self) -> std::io::Result<()> { panic!() } fn try_lock(self: &Self, _: bool) -> std::io::Result<bool> { panic!() } fn unlock(self: &Self) { panic!() } fn read_ahead(self: &Self, _: u64, _: u64) { panic!() } fn os_file(self: &Self) -> Option<&std::fs::File> { panic!() } } };
};

const _: () = { use engine::runtime::simulated::FileSystem as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn open(self: &Self, _: &Path, _: engine::runtime::simulated::Access) -> std::io::Result<Box<dyn engine::runtime::simulated::FileHandle>> { panic!() } fn metadata(self: &Self, _: &Path) -> std::io::Result<engine::runtime::simulated::Metadata> { panic!() } fn list(self: &Self, _: &Path) -> std::io::Result<Vec<PathBuf>> { panic!() } fn rename(self: &Self, _: &Path, _: &Path) -> std::io::Result<()> { panic!() } fn exchange(self: &Self, _: &Path, _: &Path) -> std::io::Result<()> { panic!() } fn remove_file(self: &Self, _: &Path) -> std::io::Result<()> { panic!() } fn create_directory(self: &Self, _: &Path) -> std::io::Result<()> { panic!() } fn sync_directory(self: &Self, _: &Path) -> std::io::Result<()> { panic!() } fn free_bytes(self: &Self, _: &Path) -> std::io::Result<u64> { panic!() } } };
};

const _: () = { use engine::runtime::simulated::Transport as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn send(self: &Self, _: u64, _: engine::peer::PeerMessage) { panic!() } fn set_members(self: &Self, _: &[engine::cluster::MemberInfo], _: Vec<u64>) { panic!() } fn stop(self: &Self) { panic!() } fn version_of(self: &Self, _: u64) -> Option<u16> { panic!() } } };
};

const _: () = { use engine::log::append::Appender as T_;
    fn new(_0: u64, _1: &engine::log::scan::LogEnd, _2: u64, _3: engine::log::replay::LogPosition) -> T_ { T_::new(_0, _1, _2, _3) }
};

const _: () = { use engine::log::append::EntryMeta as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision_before: engine::Revision, reached: engine::log::replay::LogPosition }]) }
};

const _: () = { use engine::log::replay as T_;
    const _: () = { use engine::log::replay::{Commitment, EMPTY_BATCH, FramePosition, LogPosition, Replay, Replayed, Voter, entry_of}; };
};

const _: () = { use engine::log::replay::LogPosition as T_;
    fn members_(value: &T_) { members!(value, [T_ { index: u64, term: u64, revision: engine::Revision }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::log::replay::Replay as T_;
    fn after_snapshot<S: engine::log::segment::SegmentBytes>(_0: T_<S>, _1: engine::log::replay::LogPosition) -> T_<S> { <T_<S>>::after_snapshot(_0, _1) }
    fn begins_after<S: engine::log::segment::SegmentBytes>(_0: &T_<S>) -> Option<engine::log::replay::LogPosition> { <T_<S>>::begins_after(_0) }
    fn reached<S: engine::log::segment::SegmentBytes>(_0: &T_<S>) -> engine::log::replay::LogPosition { <T_<S>>::reached(_0) }
};

const _: () = { use engine::log::replay::Replayed as T_;
    fn members_(value: &T_) { members!(value, [T_ { hard_state: engine::log::HardState, reached: engine::log::replay::LogPosition, applied: engine::log::replay::LogPosition, begins_after: engine::log::replay::LogPosition, pending: Vec<engine::sequencer::LogEntry>, terms: engine::log::terms::Terms, memberships: Vec<(u64, raft::Membership)>, damaged: Vec<raft::Damage>, end: engine::log::scan::LogEnd, cut: Option<engine::log::scan::CutTail> }]) }
};

const _: () = { use engine::message as T_;
    const _: () = { use engine::message::{Gather, Gathered, LeadershipEpoch, Message, Outcome, RangeDeletion, ReleaseCondition, Replacement, Request, RequestId, Response, Slice}; };
    fn RequestId(value: *mut T_::RequestId) -> *mut u64 { value }
};

const _: () = { use engine::message::Message as T_;
    fn members_(value: &T_) { members!(value, [T_::Evaluate { token: engine::message::RequestId, transaction: engine::request::Transaction, reign: engine::message::LeadershipEpoch }, T_::Evaluated { token: engine::message::RequestId, outcome: engine::message::Outcome, due: engine::message::ReleaseCondition }, T_::Forward { token: engine::message::RequestId, request: engine::message::Request }, T_::Forwarded { token: engine::message::RequestId, outcome: engine::message::Outcome, due: engine::message::ReleaseCondition }, T_::Effect { effect: engine::effect::Effect, reign: engine::message::LeadershipEpoch }, T_::Committed { 0: engine::effect::SharedBatch }, T_::ReadSlice { token: engine::message::RequestId, slice: engine::message::Slice }, T_::SliceRead { token: engine::message::RequestId, result: Result<engine::mvcc::Chunk, engine::StoreError> }, T_::Count { token: engine::message::RequestId, range: engine::request::KeyRange, revision: engine::Revision, resume_from: Option<Bytes> }, T_::Counted { token: engine::message::RequestId, result: Result<engine::mvcc::CountChunk, engine::StoreError> }, T_::TakeSlice { token: engine::message::RequestId, part: engine::snapshot::Part }, T_::SliceTaken { token: engine::message::RequestId, slice: engine::snapshot::Slice }, T_::Gather { 0: engine::message::Gather }, T_::Gathered { job: u64, gathered: engine::message::Gathered }, T_::Install { job: u64, changes: Vec<engine::effect::Change> }, T_::End { job: u64, ended: Box<engine::message::RangeDeletion> }, T_::Installed { job: u64 }, T_::CompactionDone { revision: engine::Revision }, T_::Replicate { job: u64, records: Vec<engine::Record> }, T_::Replicated { job: u64, previous: Vec<Option<engine::Record>> }, T_::TakeLead { reign: engine::message::LeadershipEpoch }, T_::StepDown { reign: engine::message::LeadershipEpoch }, T_::SteppedDown { reign: engine::message::LeadershipEpoch }, T_::Confirm { number: u64 }, T_::Confirmed { number: u64, result: Result<(), engine::StoreError> }, T_::Replace { 0: Box<engine::message::Replacement> }]) }
};

const _: () = { use engine::message::RangeDeletion as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, ranges: Vec<engine::request::KeyRange> }]) }
    fn traits_() where T_: Clone + Debug + Send + Sync {}
};

const _: () = { use engine::message::ReleaseCondition as T_;
    fn epoch(_0: &T_) -> engine::message::LeadershipEpoch { T_::epoch(_0) }
    fn members_(value: &T_) { members!(value, [T_ { visible_at: engine::Revision, reign: engine::message::LeadershipEpoch, confirm: bool }]) }
    fn needs_read_index(_0: &T_) -> bool { T_::needs_read_index(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::message::Replacement as T_;
    fn members_(value: &T_) { members!(value, [T_ { shard: engine::shard::Shard, reached: engine::log::replay::LogPosition }]) }
};

const _: () = { use engine::mvcc as T_;
    const _: () = { use engine::mvcc::{Chunk, CountChunk, Evaluation, Gathered, Lookup, Mvcc, Restoring, Settled, SettledChunk, Usage, View, Visible, check_revision, evaluate, fill_in_historical, historical_ranges, range, transaction}; };
    fn fill_in_historical(_0: &mut engine::request::Transaction, _1: &mut dyn Iterator<Item = Result<engine::request::RangeResponse, engine::StoreError>>) { T_::fill_in_historical(_0, _1) }
    fn historical_ranges(_0: &engine::request::Transaction) -> Vec<&engine::request::RangeRequest> { T_::historical_ranges(_0) }
};

const _: () = { use engine::mvcc::transaction as T_;
    const _: () = { use engine::mvcc::transaction::{Evaluation, Gathered, View, evaluate, fill_in_historical, historical_ranges}; };
};

const _: () = { use engine::peer as T_;
    const _: () = { use engine::peer::{Event, Hello, Identity, JoinResponse, LEAST_VERSION, NEWEST_VERSION, Outbox, PeerInfo, PeerMessage, PeerUrl, Refusal, RefusalReason, Roster, Session, SessionError, UrlError, frame, limits, outbox, session, wire}; };
};

const _: () = { use engine::peer::Event as T_;
    fn members_(value: &T_) { members!(value, [T_::Opened { 0: engine::peer::PeerInfo }, T_::Message { 0: engine::peer::PeerMessage }, T_::Pong { 0: u64 }, T_::JoinQuestion { 0: Vec<String> }, T_::JoinAnswer { 0: engine::peer::JoinResponse }]) }
};

const _: () = { use engine::peer::Outbox as T_;
    fn complete(_0: &mut T_, _1: u64) -> bool { T_::complete(_0, _1) }
};

const _: () = { use engine::peer::PeerInfo as T_;
    fn members_(value: &T_) { members!(value, [T_ { identity: engine::peer::Identity, version: u16, peer_urls: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::peer::Session as T_;
    fn peer<'this>(_0: &'this T_) -> Option<&'this engine::peer::PeerInfo> { T_::peer(_0) }
};

const _: () = { use engine::peer::session as T_;
    const _: () = { use engine::peer::session::{Event, PeerInfo, Roster, Session, SessionError, removed}; };
};

const _: () = { use engine::replica as T_;
    const _: () = { use engine::replica::{GlobalRequestId, Installed, OffloadedEvaluation, OffloadedResult, Output, Replica, Rules, StoreController}; };
};

const _: () = { use engine::replica::GlobalRequestId as T_;
    fn local_id(_0: &T_) -> engine::message::RequestId { T_::local_id(_0) }
    fn members_(value: &T_) { members!(value, [T_ { core: usize, token: engine::message::RequestId }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Hash + PartialEq + Send + Sync {}
};

const _: () = { use engine::replica::Installed as T_;
    fn members_(value: &T_) { members!(value, [T_ { state: engine::restored::State, reached: engine::log::replay::LogPosition }]) }
};

const _: () = { use engine::replica::OffloadedEvaluation as T_;
    fn run(_0: T_) -> engine::replica::OffloadedResult { T_::run(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::replica::OffloadedResult as T_;
    fn payload<'this>(_0: &'this mut T_) -> Option<&'this mut engine::sequencer::Payload> { T_::payload(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
};

const _: () = { use engine::replica::Output as T_;
    fn members_(value: &T_) { members!(value, [T_ { commits: Vec<engine::effect::SharedBatch>, messages: Vec<(usize, engine::message::Message)>, answers: Vec<(engine::message::RequestId, engine::message::Outcome)>, writes: Vec<engine::sequencer::LogWrite>, peer: Vec<(u64, engine::peer::PeerMessage)>, watchers: Vec<engine::watch::WatcherId>, pump: bool, resume: bool, lookups: Vec<(u64, Vec<engine::mvcc::Lookup>)>, heavy: Vec<engine::replica::OffloadedEvaluation>, work: bool, compact: bool, entries_wanted: Vec<raft::EntriesWanted>, snapshots_wanted: Vec<raft::SnapshotWanted>, install: Option<Box<raft::Install>>, members: Option<Arc<[engine::cluster::MemberInfo]>> }]) }
    fn offloaded<'this>(_0: &'this T_) -> &'this [engine::replica::OffloadedEvaluation] { T_::offloaded(_0) }
    fn responses<'this>(_0: &'this T_) -> &'this [(engine::message::RequestId, engine::message::Outcome)] { T_::responses(_0) }
};

const _: () = { use engine::replica::Replica as T_;
    fn controller<'this>(_0: &'this T_) -> Option<&'this engine::replica::StoreController> { T_::controller(_0) }
    fn evaluated(_0: &mut T_, _1: engine::replica::OffloadedResult, _2: u64, _3: &mut engine::replica::Output) { T_::evaluated(_0, _1, _2, _3) }
    fn forget(_0: &mut T_, _1: engine::message::RequestId) { T_::forget(_0, _1) }
    fn new(_0: usize, _1: usize, _2: Arc<engine::shared::Shared>, _3: engine::shard::Shard, _4: engine::watch::WatchHub, _5: Option<engine::replica::StoreController>, _6: u64) -> T_ { T_::new(_0, _1, _2, _3, _4, _5, _6) }
    fn request(_0: &mut T_, _1: engine::message::RequestId, _2: engine::message::Request, _3: u64, _4: &mut engine::replica::Output) { T_::request(_0, _1, _2, _3, _4) }
};

const _: () = { use engine::replica::StoreController as T_;
    fn introduce(_0: &T_, _1: &engine::shared::Shared) { T_::introduce(_0, _1) }
    fn is_clustered(_0: &T_) -> bool { T_::is_clustered(_0) }
    fn lease_count(_0: &T_) -> usize { T_::lease_count(_0) }
    fn members(_0: &T_) -> Vec<engine::cluster::MemberInfo> { T_::members(_0) }
    fn new(_0: usize, _1: engine::sequencer::Sequencer, _2: engine::lease::LeaseTable, _3: std::collections::BTreeMap<Bytes, Bytes>, _4: engine::Revision) -> T_ { T_::new(_0, _1, _2, _3, _4) }
    fn removed_members(_0: &T_) -> Vec<u64> { T_::removed_members(_0) }
    fn sequencer<'this>(_0: &'this T_) -> &'this engine::sequencer::Sequencer { T_::sequencer(_0) }
    fn set_classes(_0: &mut T_, _1: engine::durability::Classes) { T_::set_classes(_0, _1) }
    fn set_initial_members(_0: &mut T_, _1: Vec<engine::cluster::MemberInfo>) { T_::set_initial_members(_0, _1) }
    fn set_lease_checkpoint_seconds(_0: &mut T_, _1: i64) { T_::set_lease_checkpoint_seconds(_0, _1) }
    fn set_rules(_0: &mut T_, _1: engine::replica::Rules) { T_::set_rules(_0, _1) }
    fn skip_what_was_lost(_0: &mut T_, _1: engine::Revision) -> engine::Revision { T_::skip_what_was_lost(_0, _1) }
    fn start(_0: &mut T_, _1: u64) { T_::start(_0, _1) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn waits_for_begun_writes(_0: &T_) -> bool { T_::waits_for_begun_writes(_0) }
};

const _: () = { use engine::request as T_;
    const _: () = { use engine::request::{Compare, CompareTarget, Comparison, DeleteRange, Event, HashKv, HistoricalRange, KeyRange, LeaseStatus, Operation, OperationResponse, PrefixUsage, Put, RangeRequest, RangeResponse, SortDirection, SortTarget, Transaction, TransactionResponse, WatchBatch, WatchRequest}; };
};

const _: () = { use engine::request::HistoricalRange as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, outcome: Result<engine::request::RangeResponse, engine::StoreError> }]) }
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use engine::request::Operation as T_;
    fn members_(value: &T_) { members!(value, [T_::Range { 0: engine::request::RangeRequest }, T_::Put { 0: engine::request::Put }, T_::DeleteRange { 0: engine::request::DeleteRange }, T_::Transaction { 0: engine::request::Transaction }, T_::Past { 0: engine::request::HistoricalRange }]) }
};

const _: () = { use engine::restored::Rest as T_;
    fn into_lone_member(_0: T_, _1: usize, _2: engine::log::HardState, _3: engine::log::replay::LogPosition) -> engine::replica::StoreController { T_::into_lone_member(_0, _1, _2, _3) }
    fn into_member(_0: T_, _1: usize, _2: engine::restored::Restart) -> engine::replica::StoreController { T_::into_member(_0, _1, _2) }
};

const _: () = { use engine::restored::Restart as T_;
    fn after_replay(_0: (u64, u64), _1: &engine::log::replay::Replayed, _2: engine::log::HardState, _3: Option<(raft::Snapshot, u64)>) -> T_ { T_::after_replay(_0, _1, _2, _3) }
};

const _: () = { use engine::runtime::disk::DataDirectory as T_;
    fn recover_after(_0: T_, _1: engine::log::replay::Commitment, _2: engine::log::replay::LogPosition) -> Result<engine::runtime::disk::Recovery, engine::runtime::disk::DiskError> { T_::recover_after(_0, _1, _2) }
};

const _: () = { use engine::runtime::disk::LogWriter as T_;
    fn restart(_0: &mut T_, _1: engine::log::replay::LogPosition, _2: raft::Membership) -> Result<u64, engine::runtime::disk::LogFailure> { T_::restart(_0, _1, _2) }
};

const _: () = { use engine::runtime::disk::Recovery as T_;
    fn begins_after(_0: &T_) -> Option<engine::log::replay::LogPosition> { T_::begins_after(_0) }
    fn reached(_0: &T_) -> engine::log::replay::LogPosition { T_::reached(_0) }
    fn replayed_bytes(_0: &T_) -> u64 { T_::replayed_bytes(_0) }
};

const _: () = { use engine::runtime::disk::SnapshotFile as T_;
    fn as_retained(_0: &T_) -> engine::snapshot::policy::RetainedSnapshot { T_::as_retained(_0) }
};

const _: () = { use engine::runtime::disk::offline::IdleDirectory as T_;
    fn batches(_0: &T_, _1: engine::log::replay::LogPosition) -> Result<engine::runtime::disk::offline::Batches, engine::runtime::disk::DiskError> { T_::batches(_0, _1) }
};

const _: () = { use engine::runtime::disk::offline::Survey as T_;
    fn reached(_0: &T_) -> engine::log::replay::LogPosition { T_::reached(_0) }
};

const _: () = { use engine::runtime::peers::PeerCounts as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: u64, is_active: bool, disconnects: u64, sent_bytes: u64, received_bytes: u64, sent_failures: u64, received_failures: u64, round_trips: runtime::counters::durations::DurationCounts }]) }
};

const _: () = { use engine::runtime::store::StoreStatus as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: engine::Revision, compacted_revision: engine::Revision, raft_index: u64, raft_applied_index: u64, raft_term: u64, cluster_id: u64, member_id: u64, leader: u64, is_learner: bool, leader_changes: u64, log_bytes: u64, log_times: runtime::counters::durations::DurationCounts, logged_bytes: u64, uncommitted_revisions: u64, live_bytes: u64, quota_bytes: u64, no_space: bool, keys: u64, watchers: u64, leases: u64 }]) }
};

const _: () = { use engine::sequencer::Committed as T_;
    fn control_ids<'this>(_0: &'this T_) -> &'this [u64] { T_::control_ids(_0) }
};

const _: () = { use engine::shard as T_;
    const _: () = { use engine::shard::{Done, Footprint, FreezeId, Outcome, RequestId, Restoring, Resumed, Shard, TakeRevision}; };
    fn FreezeId(value: *mut T_::FreezeId) -> *mut u64 { value }
};

const _: () = { use engine::shard::Resumed as T_;
    fn members_(value: &T_) { members!(value, [T_::Request { request: engine::shard::RequestId, outcome: engine::shard::Outcome }, T_::Frozen { 0: engine::shard::FreezeId }]) }
};

const _: () = { use engine::shard::Shard as T_;
    fn begin_ending(_0: &mut T_, _1: engine::shard::FreezeId, _2: engine::Revision, _3: Vec<engine::request::KeyRange>) { T_::begin_ending(_0, _1, _2, _3) }
    fn end_slice(_0: &mut T_, _1: usize) -> Option<engine::shard::FreezeId> { T_::end_slice(_0, _1) }
    fn freeze(_0: &mut T_, _1: engine::shard::FreezeId, _2: Vec<engine::request::KeyRange>, _3: Vec<engine::LeaseId>) -> bool { T_::freeze(_0, _1, _2, _3) }
    fn freeze_leases(_0: &mut T_, _1: engine::shard::FreezeId, _2: &[engine::LeaseId]) -> bool { T_::freeze_leases(_0, _1, _2) }
    fn release(_0: &mut T_, _1: engine::shard::FreezeId, _2: engine::Revision, _3: engine::shard::TakeRevision<'_>) -> Vec<engine::shard::Resumed> { T_::release(_0, _1, _2, _3) }
};

const _: () = { use engine::shared as T_;
    const _: () = { use engine::shared::{CoreStatus, Shared}; };
};

const _: () = { use engine::shared::CoreStatus as T_;
    fn members_(value: &T_) { members!(value, [T_ { keys: std::sync::atomic::AtomicU64, live_bytes: std::sync::atomic::AtomicU64, watchers: std::sync::atomic::AtomicU64, leases: std::sync::atomic::AtomicU64 }]) }
    fn note(_0: &T_, _1: engine::mvcc::Usage) { T_::note(_0, _1) }
    fn traits_() where T_: Debug + Default + Send + Sync {}
};

const _: () = { use engine::shared::Shared as T_;
    fn core_statuses<'this>(_0: &'this T_) -> &'this [engine::shared::CoreStatus] { T_::core_statuses(_0) }
    fn log_times(_0: &T_) -> runtime::counters::durations::DurationCounts { T_::log_times(_0) }
};

const _: () = { use engine::limits as T_;
    const _: () = { use engine::limits::{BATCHED_BYTES, BLOCKING_THREADS, CEILING_RESERVE, CONFIRMATIONS, CONTROLS, CONTROL_BYTES, COORDINATED_REQUESTS, CORES, DAMAGED_ENTRIES, DEFERRED_REQUESTS, DELETE_KEY_BYTES, DELETE_OVERHEAD_BYTES, DISK_RESERVE_BYTES, ENTRY_BYTES, FORWARDED_REQUESTS, LEASES, LEASE_CHECKPOINT_SECONDS, LEASE_TTL_MAX, LEASE_TTL_MIN, LOG_APPENDS, LOG_BYTES_FOR_PEERS, LOG_FIRST_SEGMENT_BYTES, LOG_FRAMES_IN_FLIGHT, LOG_KEYS_AT_ONCE, LOG_PAYLOAD_BYTES, LOG_SEGMENT_BYTES, LOG_SEGMENT_REVISIONS, LOG_STAGED_BYTES, LOOKUPS_AT_ONCE, LOOKUPS_WAITING, MEMBER_CHANGES, PEER_WINDOW_BYTES, PENDING_BYTES, PENDING_RESPONSES, READS, RELAXED_BYTES, RELAXED_IN_FLIGHT, REQUEST_BYTES, RING_SLOTS, SENDS_AT_ONCE, SNAPSHOT_BYTES_PER_SECOND, SNAPSHOT_IDLE_MS, SNAPSHOT_LOG_BYTES, SNAPSHOT_QUIET_LOG_BYTES, SNAPSHOT_RETRY_MS, SNAPSHOT_SENDING_MS, SOCKETS_AT_ONCE, UNCOMMITTED_BYTES, UNCOMMITTED_REVISIONS, UNKNOWN_LEASE_REQUESTS, WATCH_LOG_BYTES, WATCH_RING_BYTES, WATCH_STEP_CHANGES}; };
};

const _: () = { use engine::runtime::Tuning as T_;
    fn members_(value: &T_) { members!(value, [T_ { log: engine::runtime::disk::LogOptions, snapshots: engine::snapshot::policy::SnapshotPolicy }]) }
};

const _: () = { use engine::runtime::huge_pages as T_;
    const _: () = { use engine::runtime::huge_pages::{}; };
};

const _: () = { use engine::snapshot::policy as T_;
    const _: () = { use engine::snapshot::policy::{RetainedSnapshot, Retention, Situation, SnapshotPolicy}; };
};

const _: () = { use engine::snapshot::policy::SnapshotPolicy as T_;
    fn is_due(_0: &T_, _1: &engine::snapshot::policy::Situation) -> bool { T_::is_due(_0, _1) }
    fn members_(value: &T_) { members!(value, [T_ { log_bytes: u64, quiet_log_bytes: u64, idle_ms: u64, bytes_per_second: u64 }]) }
    fn pause(_0: &T_, _1: u64, _2: Duration) -> Duration { T_::pause(_0, _1, _2) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync {}
};
