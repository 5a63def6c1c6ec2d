//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod limits {
    #[doc(hidden)]
    #[deprecated(note = "an internal limit")]
    pub const LOG_BUNCH: usize = crate::limits::LOG_BATCH;
    #[doc(hidden)]
    #[deprecated(note = "an internal limit")]
    pub const LOOKUP_BUNCHES: usize = crate::limits::LOOKUP_BATCHES;
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::limits::PENDING_RESPONSES as HIDDEN_ANSWERS;
    #[doc(hidden)]
    #[deprecated(note = "the leader sends a part again after an election timeout")]
    pub const SNAPSHOT_PART_RETRY: std::time::Duration = std::time::Duration::from_secs(1);
}

pub(crate) mod log_key_index {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::log::key_index::KeyPosition as KeyPlace;
}

pub(crate) mod log_replay {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::log::replay::FramePosition as Place;
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::log::replay::{LogPosition as Reached, LogPosition as Behind};
}

pub(crate) mod message {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::message::{LeadershipEpoch as Reign, Response as Answer};
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::message::{RangeDeletion as Ended, ReleaseCondition as Due, RequestId as Token};
}

pub(crate) mod mvcc {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::mvcc::Visible as Seen;
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::mvcc::{fill_in_historical as fill_in_past, historical_ranges as past_ranges};
}

pub(crate) mod mvcc_range {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::mvcc::range::build_response as answer;
}

pub(crate) mod peer {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::peer::JoinResponse as JoinAnswer;
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::peer::PeerInfo as PeerFacts;
}

pub(crate) mod peer_limits {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::peer::limits::{RESPONSE_BYTES as ANSWER_BYTES, RESPONSES as ANSWERS};
}

pub(crate) mod peer_wire {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::peer::wire::{
        decode_join_request as decode_join_question, decode_join_response as decode_join_answer,
        join_request as join_question, join_response as join_answer,
    };
}

pub(crate) mod runtime {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::runtime::{
        ClusterConfig as Company, StorelessCore as Post, run_standalone as run_alone,
    };
}

pub(crate) mod runtime_disk_offline {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::runtime::disk::offline::DirectoryBuilder as Filling;
}

pub(crate) mod runtime_executor {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::runtime::executor::StorelessCore as Post;
}

pub(crate) mod runtime_peers {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::runtime::peers::{
        probe_membership as ask_whether_known, request_join as ask_to_join,
    };
}

pub(crate) mod snapshot_policy {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::snapshot::policy::RetainedSnapshot as Kept;
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::snapshot::policy::SnapshotPolicy as Pace;
}

impl crate::lease::Attachments {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `update_key`")]
    pub fn follow(
        &mut self,
        key: &[u8],
        before: Option<&crate::Record>,
        after: Option<&crate::Record>,
    ) {
        self.update_key(key, before, after)
    }
}

impl crate::lease::LeaseTable {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `entries_after`")]
    pub fn entries_behind(
        &self,
        after: Option<crate::LeaseId>,
    ) -> impl Iterator<Item = (crate::LeaseId, i64, i64)> {
        self.entries_after(after)
    }
}

impl crate::log::replay::Commitment {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_clustered`")]
    pub fn has_company(&self) -> bool {
        self.is_clustered()
    }
}

impl crate::peer::Session {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `for_join`")]
    pub fn ask_to_join(name: &str) -> crate::peer::Session {
        Self::for_join(name)
    }
}

impl crate::runtime::Opened {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `was_clustered`")]
    pub fn had_company(&self) -> Result<bool, crate::runtime::StartError> {
        self.was_clustered()
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `with_cluster`")]
    pub fn with_company(self, company: crate::runtime::ClusterConfig) -> crate::runtime::Opened {
        self.with_cluster(company)
    }
}

impl crate::runtime::disk::HistoryReader {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `repair_blocking`")]
    pub fn mend_blocking(
        &self,
        entry: &crate::sequencer::LogEntry,
    ) -> Result<(), crate::runtime::disk::HistoryError> {
        self.repair_blocking(entry)
    }
}

impl crate::runtime::disk::IncomingEntries {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `next_batch`")]
    pub fn next_bunch(
        &mut self,
        max_bytes: usize,
        max: usize,
    ) -> std::io::Result<Vec<crate::sequencer::LogEntry>> {
        self.next_batch(max_bytes, max)
    }
}

impl crate::shard::Restoring {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `replay`")]
    pub fn follow(&mut self, batch: &crate::log::raw::RawBatch, wanted: impl Fn(u64) -> bool) {
        self.replay(batch, wanted)
    }
}

impl<S: crate::log::segment::SegmentBytes> crate::log::replay::Replay<S> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `take_positions`")]
    pub fn take_places(&mut self) -> Vec<crate::log::replay::FramePosition> {
        self.take_positions()
    }
}

impl<S: crate::log::segment::SegmentBytes> crate::log::scan::Scanner<S> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `tolerate_damage`")]
    pub fn put_up_with_damage(self) -> crate::log::scan::Scanner<S> {
        self.tolerate_damage()
    }
}

impl<S: crate::log::segment::SegmentBytes> crate::log::replay::Replay<S> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `after_snapshot`")]
    pub fn behind(self, position: crate::log::replay::LogPosition) -> Self {
        self.after_snapshot(position)
    }
}

impl crate::restored::Restart {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `after_replay`")]
    pub fn behind(
        member: (u64, u64),
        replayed: &crate::log::replay::Replayed,
        known: crate::log::HardState,
        partial: Option<(mainstay_raft::Snapshot, u64)>,
    ) -> Self {
        Self::after_replay(member, replayed, known, partial)
    }
}

impl crate::runtime::disk::DataDirectory {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `recover_after`")]
    pub fn recover_behind(
        self,
        commitment: crate::log::replay::Commitment,
        position: crate::log::replay::LogPosition,
    ) -> Result<crate::runtime::disk::Recovery, crate::runtime::disk::DiskError> {
        self.recover_after(commitment, position)
    }
}

impl crate::runtime::disk::Recovery {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `replayed_bytes`")]
    pub fn bytes_behind(&self) -> u64 {
        self.replayed_bytes()
    }
}

impl crate::replica::Replica {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `controller`")]
    pub fn member(&self) -> Option<&crate::replica::StoreController> {
        self.controller()
    }
}

pub(crate) mod mvcc_transaction {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::mvcc::transaction::{
        fill_in_historical as fill_in_past, historical_ranges as past_ranges,
    };
}

pub(crate) mod request {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::request::HistoricalRange as Past;
}

pub(crate) mod shard {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::shard::FreezeId as Token;
}

pub(crate) mod replica {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::replica::{
        GlobalRequestId as Ticket, OffloadedEvaluation as Heavy, OffloadedResult as HeavyDone,
        StoreController as Member,
    };
}

pub(crate) mod peer_session {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::peer::session::PeerInfo as PeerFacts;
}

pub(crate) mod shared {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::shared::CoreStatus as CoreFacts;
}

impl crate::shared::Shared {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `core_statuses`")]
    pub fn facts(&self) -> &[crate::shared::CoreStatus] {
        self.core_statuses()
    }
}

impl crate::peer::Outbox {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `complete`")]
    pub fn answered(&mut self, number: u64) -> bool {
        self.complete(number)
    }
}

impl crate::runtime::disk::SnapshotFile {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `as_retained`")]
    pub fn kept(&self) -> crate::snapshot::policy::RetainedSnapshot {
        self.as_retained()
    }
}
