//! A member whose disk is full or stalled tells the others. If it is full, it learns from the leader how
//! far it may compact.
//!
//! Neither can go through the log, for which that member may have no room.

use std::collections::BTreeMap;

use mainstay_raft::{Entry, Role};

use crate::limits::{DISK_REPORT_LIFETIME_MS, DISK_REPORT_MS, FULL_PEER_WAIT_MS};
use crate::log::frame::frame_bytes;
use crate::message::Response;
use crate::peer::{DiskState, PeerMessage, Report, request_number};
use crate::record::Revision;
use crate::replica::{Output, StoreController};
use crate::shared::Shared;

#[derive(Debug, Clone, Copy)]
struct Received {
    /// With the revision that the member was told.
    state: (DiskState, Revision),
    unchanged_since_ms: u64,
    received_ms: u64,
}

#[derive(Debug, Default)]
pub(crate) struct DiskReports {
    /// Of the peers whose disks are not free.
    received: BTreeMap<u64, Received>,
    sent: DiskState,
    sent_ms: u64,
    sent_count: u64,
    /// The last entries of a leader did not fit.
    pub(super) drops_entries: bool,
}

impl DiskReports {
    pub(super) fn count_report(&mut self) -> u64 {
        self.sent_count += 1;
        self.sent_count
    }

    fn full_peers(&self) -> impl Iterator<Item = u64> {
        let full = self.received.iter().filter(|(_, report)| report.state.0 != DiskState::Stalled);
        full.map(|(id, _)| *id)
    }
}

impl StoreController {
    /// Removes the entries that the disk has no room for. Returns false if no new one is left of some.
    pub(super) fn fit_to_disk(&mut self, entries: &mut Vec<Entry>, shared: &Shared) -> bool {
        let node = self.sequencer.node();
        let known = entries
            .iter()
            .take_while(|entry| node.term_at(entry.index) == Some(entry.term))
            .count();
        if known == entries.len() {
            return true;
        }
        let fits = |entry: &&Entry| shared.space().take(|| frame_bytes(entry.data.len()) as u64);
        // The room is a low estimate, and only a full disk is reported. So one entry at a time may exceed it.
        let may_exceed = !shared.disk_is_full() && self.sequencer.pending_writes().is_none();
        let new = entries[known..].iter().take_while(fits).count().max(usize::from(may_exceed));
        entries.truncate(known + new);
        self.cluster.disk_reports.drops_entries = new == 0;
        new > 0
    }

    pub(super) fn has_full_disk(&self, peer: u64) -> bool {
        self.cluster.disk_reports.full_peers().any(|id| id == peer)
    }

    pub(super) fn has_stalled_disk(&self, peer: u64) -> bool {
        let report = self.cluster.disk_reports.received.get(&peer);
        report.is_some_and(|report| report.state.0 == DiskState::Stalled)
    }

    pub(super) fn has_full_peer(&self) -> bool {
        self.cluster.disk_reports.full_peers().next().is_some()
    }

    /// Whether compacting has not given a peer room for the log, so that only a snapshot may fit.
    pub(crate) fn stays_without_room(&self, peer: u64) -> bool {
        self.cluster.disk_reports.received.get(&peer).is_some_and(|report| {
            report.state.0 == DiskState::Exhausted
                && report.received_ms - report.unchanged_since_ms >= FULL_PEER_WAIT_MS
        })
    }

    /// Sends this member's report if it is due, and publishes those of the others.
    pub(super) fn report_disk(&mut self, now_ms: u64, shared: &Shared, out: &mut Output) {
        let is_stalled = self.disk_wait_ms() >= self.cluster.rules.election_ms;
        let reports = &mut self.cluster.disk_reports;
        let node = self.sequencer.node();
        reports.drops_entries &= shared.disk_is_full() && node.role() != Role::Leader;
        let disk = match (shared.disk_is_full(), reports.drops_entries) {
            (false, _) if is_stalled => DiskState::Stalled,
            (false, _) => DiskState::Free,
            (true, false) => DiskState::Full,
            (true, true) => DiskState::Exhausted,
        };
        if disk != reports.sent
            || (disk != DiskState::Free && now_ms >= reports.sent_ms + DISK_REPORT_MS)
        {
            reports.sent = disk;
            reports.sent_ms = now_ms;
            // A member that is joining knows only its leader.
            let mut peers = node.membership().members();
            peers.extend(Some(node.leader()).filter(|id| *id != 0 && !peers.contains(id)));
            for peer in peers.into_iter().filter(|id| *id != node.id()) {
                let number = request_number::of_report(reports.count_report());
                out.peer.push((peer, PeerMessage::Report { number, report: Report::Disk(disk) }));
            }
        }

        reports.received.retain(|_, report| now_ms < report.received_ms + DISK_REPORT_LIFETIME_MS);
        let full: Vec<u64> = reports.full_peers().collect();
        let quorum_is_full = node.role() == Role::Leader
            && full.iter().any(|id| node.membership().is_voter(*id))
            && {
                let active =
                    self.cluster.peer_activity.active_within(self.cluster.rules.election_ms);
                !node.is_quorum(|id| {
                    id == node.id() || (active.contains(&id) && !full.contains(&id))
                })
            };
        shared.space().set_full_peers(full, quorum_is_full);
    }

    /// Handles a message if it is a report or the response to one. Returns whether it was.
    pub(super) fn take_disk_message(
        &mut self,
        (from, message): (u64, &PeerMessage),
        now_ms: u64,
        shared: &Shared,
        out: &mut Output,
    ) -> bool {
        match *message {
            PeerMessage::Report { number, report: Report::Disk(disk) } => {
                let state = (disk, self.compaction_for(from, disk, shared));
                let received = &mut self.cluster.disk_reports.received;
                let same = received.remove(&from).filter(|last| last.state == state);
                if disk != DiskState::Free {
                    let unchanged_since_ms = same.map_or(now_ms, |last| last.unchanged_since_ms);
                    received
                        .insert(from, Received { state, unchanged_since_ms, received_ms: now_ms });
                }
                out.peer.push((
                    from,
                    PeerMessage::Answer {
                        number,
                        outcome: Ok(Response::Revision(state.1)),
                        index: 0,
                    },
                ));
            }
            PeerMessage::Answer { number, ref outcome, .. }
                if request_number::is_of_report(number) =>
            {
                // Memory follows when the compaction arrives through the log.
                if let Ok(Response::Revision(revision @ 1..)) = *outcome {
                    shared.set_compacted(revision.min(shared.committed_revision()));
                }
            }
            _ => return false,
        }
        true
    }

    /// The revision up to which a peer is to discard its history; 0 for none.
    fn compaction_for(&self, peer: u64, disk: DiskState, shared: &Shared) -> Revision {
        let node = self.sequencer.node();
        match disk {
            _ if node.role() != Role::Leader => 0,
            DiskState::Free | DiskState::Stalled => 0,
            // Without this voter not even a compaction commits. The leader keeps its own history.
            DiskState::Exhausted
                if shared.obstacle().is_some() && node.membership().is_voter(peer) =>
            {
                self.sequencer.tail().last_revision()
            }
            DiskState::Full | DiskState::Exhausted => shared.compacted_revision(),
        }
    }
}
