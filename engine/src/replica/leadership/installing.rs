//! Serves log entries and snapshots to Raft, and installs a snapshot received from another member.

use bytes::Bytes;
use mainstay_raft::Damage;

use crate::error::StoreError;
use crate::log::replay::LogPosition;
use crate::message::{Message, Replacement};
use crate::replica::{Outbox, Output, Replica, StoreController};
use crate::restored::{Rest, State};
use crate::sequencer::LogEntry;
use crate::shard::Shard;

/// A received snapshot that is loaded and durable, along with the log that continues it.
pub(crate) struct Installed {
    pub state: State,
    /// Where it ends.
    pub reached: LogPosition,
}

impl Replica {
    fn with_raft(
        &mut self,
        now_ms: u64,
        out: &mut Output,
        action: impl FnOnce(&mut mainstay_raft::Node),
    ) {
        let controller = self.controller.as_mut().expect("only core 0 has raft");
        if controller.is_clustered() {
            action(controller.sequencer.node_mut());
            controller.cluster.raft_pending = true;
        }
        self.resume(now_ms, out);
    }

    /// Delivers requested entries, starting with the first requested one.
    pub(crate) fn entries_read(&mut self, entries: Vec<LogEntry>, now_ms: u64, out: &mut Output) {
        let entries = entries.iter().map(LogEntry::to_entry).collect();
        self.with_raft(now_ms, out, |node| node.entries_read(entries));
    }

    /// Reports that the requested entries from `from` on are compacted.
    pub(crate) fn entries_compacted(&mut self, from: u64, now_ms: u64, out: &mut Output) {
        self.with_raft(now_ms, out, |node| node.entries_compacted(from));
    }

    /// Reports that the requested entries from `from` on cannot be read or repaired. Until an entry is
    /// applied it is in memory, and afterwards a snapshot can take its place.
    pub(crate) fn entries_unreadable(&mut self, from: u64, now_ms: u64, out: &mut Output) {
        let tail = self.controller.as_ref().expect("only core 0 has raft").sequencer.tail();
        let entry = tail.readable().find(|entry| entry.index == from).cloned();
        match entry {
            Some(entry) => self.entries_read(vec![entry], now_ms, out),
            None => self.entries_compacted(from, now_ms, out),
        }
    }

    /// Stops waiting for copies of the entries up to `index`, which a verified snapshot covers.
    pub(crate) fn damage_covered(&mut self, index: u64, now_ms: u64, out: &mut Output) {
        self.with_raft(now_ms, out, |node| node.damage_covered(index));
    }

    /// Reports an unreadable entry, to be repaired from peers.
    pub(crate) fn entry_damaged(&mut self, damage: Damage, now_ms: u64, out: &mut Output) {
        self.with_raft(now_ms, out, |node| node.damaged(damage));
    }

    /// Delivers a part of the snapshot with this index and fingerprint for peer `to`. `done` marks
    /// the last.
    #[expect(clippy::too_many_arguments, reason = "as raft has it")]
    pub(crate) fn snapshot_part(
        &mut self,
        to: u64,
        snapshot: (u64, u64),
        offset: u64,
        data: Bytes,
        done: bool,
        now_ms: u64,
        out: &mut Output,
    ) {
        self.with_raft(now_ms, out, |node| node.snapshot_part(to, snapshot, offset, data, done));
    }

    /// There is no snapshot for `to` now.
    pub(crate) fn snapshot_unavailable(&mut self, to: u64, now_ms: u64, out: &mut Output) {
        self.with_raft(now_ms, out, |node| node.snapshot_unavailable(to));
    }

    /// A part of the incoming snapshot was not stored.
    pub(crate) fn snapshot_part_lost(&mut self, now_ms: u64, out: &mut Output) {
        self.with_raft(now_ms, out, |node| node.snapshot_part_lost());
    }

    /// Whether the log up to `index`, which a snapshot covers, may be deleted.
    pub(crate) fn may_compact_log(&mut self, index: u64) -> bool {
        let controller = self.controller.as_mut().expect("only core 0 has raft");
        !controller.is_clustered() || controller.sequencer.node_mut().compact(index)
    }

    /// Replaces the state with the durably installed snapshot.
    pub(crate) fn snapshot_installed(
        &mut self,
        installed: Installed,
        now_ms: u64,
        out: &mut Output,
    ) {
        let Installed { state: State { mut shards, rest }, reached } = installed;
        assert_eq!(shards.len(), self.placement.cores(), "a shard for each core");
        let controller = self.controller.as_mut().expect("only core 0 has raft");
        controller.install(rest, reached, now_ms);
        if let Some(name) = self.shared.alarms().name() {
            self.shared
                .alarms()
                .apply(controller.documents.get(name).map_or(&[], |content| content));
        }
        self.shared.document_changed();
        controller.publish_auth_version(&self.shared);
        // A read at the snapshot's revision must not skip a core that has yet to receive its share.
        for (core, shard) in shards.iter_mut().enumerate() {
            shard.attach(self.shared.directories(), self.shared.compare_cache(), core);
        }
        self.shared.set_installed_index(reached.index);
        self.shared.set_compacted(reached.revision);
        self.shared.skip_to(reached.revision);
        self.shared.set_committed(reached.revision, reached.index, reached.term);
        for (core, shard) in shards.into_iter().enumerate() {
            let replacement = Box::new(Replacement { shard, reached });
            Outbox { own: &mut self.own, out }.send(core, Message::Replace(replacement));
        }
        self.resume(now_ms, out);
    }

    /// Frees this core's records once nothing can read them before a snapshot replaces them.
    pub(in crate::replica) fn free_replaced_shard(&mut self) {
        let has_applied_all = self.applied_index == self.shared.committed_index();
        if self.awaits_snapshot() && has_applied_all && !self.shard.is_ending() {
            let compacted = self.shard.mvcc().compacted_revision();
            self.shard = Shard::default();
            self.shard.compact_to(compacted);
            self.note_usage();
        }
    }

    /// Replaces this core's shard with its share of the snapshot.
    pub(crate) fn replace(&mut self, replacement: Replacement, out: &mut Output) {
        let Replacement { shard, reached } = replacement;
        assert!(!self.leads() && self.pending_responses.is_empty(), "a leader has everything");
        self.shard = shard;
        self.shard.compact_to(reached.revision);
        self.applied_index = reached.index;
        out.watchers.extend(self.hub.restart(reached.revision));
        self.dropping.extend(self.hub.take_gone());
        let compacted = reached.revision;
        let reads = self.reads.iter().map(|(&number, read)| (number, read.revision));
        let mut outdated: Vec<_> = reads.filter(|&(_, revision)| revision < compacted).collect();
        outdated.sort_unstable();
        for (read, requested) in outdated {
            self.end_read(read, StoreError::Compacted { requested, compacted }, out);
        }
        for (from, message) in std::mem::take(&mut self.deferred_reads) {
            self.serve_shard_read(from, message, out);
        }
        self.note_usage();
        self.finish_stepping_down(out);
        out.compact = true;
        out.work = true;
    }
}

impl StoreController {
    fn install(&mut self, rest: Rest, reached: LogPosition, now_ms: u64) {
        assert!(self.cluster.applying.is_empty(), "nothing is applied meanwhile");
        self.cluster.installing = false;
        self.cluster.replaced = true;
        self.sequencer.node_mut().snapshot_installed();
        self.sequencer.tail_mut().restart(reached.index, reached.revision);
        self.leases = rest.leases;
        self.leases.restart(now_ms, 0);
        self.documents = rest.documents;
        self.compact_requested = self.compact_requested.max(reached.revision);
        self.cluster.members_changed = true;
        self.cluster.raft_pending = true;
    }
}
