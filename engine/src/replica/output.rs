//! A replica's output, and request identifiers.

use std::collections::VecDeque;
use std::sync::Arc;

use mainstay_raft::{EntriesWanted, Install, SnapshotWanted};

use super::OffloadedEvaluation;
use crate::cluster::MemberInfo;
use crate::effect::SharedBatch;
use crate::message::{Message, Outcome, RequestId};
use crate::mvcc::Lookup;
use crate::peer::PeerMessage;
use crate::sequencer::LogWrite;
use crate::shard;
use crate::watch::WatcherId;

/// What has to happen outside of a replica, in this order.
#[derive(Debug, Default)]
pub struct Output {
    /// Committed batches for every other core, to be sent before `messages`, which may refer to
    /// them. Only interested cores need to be woken.
    pub commits: Vec<SharedBatch>,
    /// To other cores, in order.
    pub messages: Vec<(usize, Message)>,
    pub answers: Vec<(RequestId, Outcome)>,
    /// To the log, in order.
    pub writes: Vec<LogWrite>,
    /// To other members. They need not wait for the writes.
    pub peer: Vec<(u64, PeerMessage)>,
    pub watchers: Vec<WatcherId>,
    /// There is something to pack into a batch: call [`Replica::pump`](super::Replica::pump) soon.
    pub pump: bool,
    /// Work was left for later: call [`Replica::resume`](super::Replica::resume) soon.
    pub resume: bool,
    /// To be looked up in the log, for [`Replica::history_found`](super::Replica::history_found);
    /// by number.
    pub lookups: Vec<(u64, Vec<Lookup>)>,
    /// To be run on some other thread; the result goes to
    /// [`Replica::evaluated`](super::Replica::evaluated).
    pub heavy: Vec<OffloadedEvaluation>,
    /// There is work that no one waits for in this turn: call
    /// [`Replica::work_slice`](super::Replica::work_slice) until it says that there is no more.
    pub work: bool,
    /// There are compacted versions to discard: call
    /// [`Replica::compact_slice`](super::Replica::compact_slice) until it returns false.
    pub compact: bool,
    /// To be read from the log, for [`Replica::entries_read`](super::Replica::entries_read) or
    /// [`Replica::entries_compacted`](super::Replica::entries_compacted).
    pub entries_wanted: Vec<EntriesWanted>,
    /// Of snapshots, for [`Replica::snapshot_part`](super::Replica::snapshot_part) or
    /// [`Replica::snapshot_unavailable`](super::Replica::snapshot_unavailable).
    pub snapshots_wanted: Vec<SnapshotWanted>,
    /// A completely received snapshot to install, followed by
    /// [`Replica::snapshot_installed`](super::Replica::snapshot_installed).
    pub install: Option<Box<Install>>,
    /// The member list, if it or a member's attributes changed.
    pub members: Option<Arc<[MemberInfo]>>,
}

impl Output {
    #[inline]
    pub(crate) fn responses(&self) -> &[(RequestId, Outcome)] {
        &self.answers
    }

    #[inline]
    pub(crate) fn offloaded(&self) -> &[OffloadedEvaluation] {
        &self.heavy
    }
}

/// Collects core 0's outgoing messages. Those to core 0 itself are queued until the current step
/// ends.
pub(crate) struct Outbox<'a> {
    pub(super) own: &'a mut VecDeque<Message>,
    pub(super) out: &'a mut Output,
}

impl Outbox<'_> {
    pub(super) fn send(&mut self, to: usize, message: Message) {
        if to == 0 {
            self.own.push_back(message);
        } else {
            self.out.messages.push((to, message));
        }
    }
}

/// Identifies a request across cores: its core and its ID there.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct GlobalRequestId {
    pub core: usize,
    pub local_id: RequestId,
}

impl GlobalRequestId {
    /// Request IDs count from 1 at each start: 2^56 of them last for centuries.
    const LOCAL_BITS: u32 = 56;

    /// Set in the IDs of requests forwarded by another member.
    pub(super) const REMOTE: RequestId = 1 << (Self::LOCAL_BITS - 1);

    pub(super) fn pack(self) -> shard::RequestId {
        assert!(self.local_id() < 1 << Self::LOCAL_BITS);
        (self.core as u64) << Self::LOCAL_BITS | self.local_id()
    }

    pub(super) fn unpack(id: shard::RequestId) -> GlobalRequestId {
        let core = (id >> Self::LOCAL_BITS) as usize;
        GlobalRequestId { core, local_id: id & ((1 << Self::LOCAL_BITS) - 1) }
    }

    #[inline]
    pub(crate) fn local_id(&self) -> RequestId {
        self.local_id
    }
}

const _: () = assert!(crate::limits::CORES <= 1 << (u64::BITS - GlobalRequestId::LOCAL_BITS));
