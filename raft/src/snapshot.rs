//! Snapshot transfer to peers that need compacted entries (Raft paper, 7; dissertation, 5).
//!
//! The owner supplies the content, which is sent one part at a time. The receiver reports how many
//! bytes are durable and the sender resumes there: after a lost message, a restart of the receiver
//! ([`Config::partial_snapshot`]), or a leader change if the new leader's snapshot has the same
//! index and fingerprint. When it is complete, [`Ready::install`] makes the receiver's owner
//! install it; no entries are accepted meanwhile.
//!
//! A part without a response may only be slow. So the sender repeats no data after a timeout, but sends
//! an empty part behind it, and repeats the data if the response to that shows no progress. Parts are
//! small at first and after such a loss, so that a connection which often breaks still delivers some.
//!
//! A snapshot whose last entry is in the receiver's log is needed only if an earlier entry is
//! damaged. The entries after it then stay, because they may have been acknowledged.
//!
//! [`Config::partial_snapshot`]: crate::Config::partial_snapshot
//! [`Ready::install`]: crate::Ready::install

use bytes::Bytes;

use crate::error::StepError;
use crate::membership::History;
use crate::messages::Body;
use crate::node::Node;
use crate::progress::{FIRST_MESSAGE_BYTES, State};
use crate::types::{Install, Snapshot, SnapshotPart, SnapshotWanted};

/// A snapshot that this member is receiving.
#[derive(Debug)]
pub(crate) struct Receiving {
    snapshot: Snapshot,
    /// Bytes handed to the owner, and bytes that are durable.
    pub(crate) queued: u64,
    durable: u64,
    /// The last part is queued.
    complete: bool,
    /// The write that has the last part. That part is empty if every byte was here before a restart.
    last_write: u64,
    /// The owner is installing it.
    installing: bool,
}

impl Receiving {
    pub(crate) fn resumed((snapshot, received): (Snapshot, u64)) -> Receiving {
        let queued = received;
        let durable = received;
        Receiving { snapshot, queued, durable, complete: false, last_write: 0, installing: false }
    }
}

impl Node {
    pub(crate) fn begin_snapshot(&mut self, peer: u64) {
        let now = self.now;
        let Some(progress) = self.leading.peers.get_mut(&peer) else { return };
        progress.become_snapshot(now);
        self.request_part(peer);
    }

    /// Requests from the owner the next part for `peer`.
    fn request_part(&mut self, peer: u64) {
        let Some(progress) = self.leading.peers.get_mut(&peer) else { return };
        let State::Snapshot(transfer) = &mut progress.state else { return };
        if transfer.part_requested {
            return;
        }
        transfer.part_requested = true;
        transfer.tick = self.now;
        self.out.snapshots_wanted.push(SnapshotWanted {
            to: peer,
            snapshot: transfer.snapshot.clone(),
            offset: transfer.received,
            max_bytes: self.options.snapshot_part_bytes.min(progress.message_bytes),
        });
    }

    /// Delivers the bytes at `offset` of the snapshot at `index`, for peer `to`. `done` marks the
    /// last part. Parts that were not requested are dropped.
    pub fn snapshot_part(
        &mut self,
        to: u64,
        (index, fingerprint): (u64, u64),
        offset: u64,
        data: Bytes,
        done: bool,
    ) {
        let Some(progress) = self.leading.peers.get_mut(&to) else { return };
        let State::Snapshot(transfer) = &mut progress.state else { return };
        if !std::mem::take(&mut transfer.part_requested) {
            return;
        }
        let known = transfer.snapshot.as_ref();
        let same = |known: &&Snapshot| known.index == index && known.fingerprint == fingerprint;
        let snapshot = match known.filter(same) {
            Some(known) if offset == transfer.received => known.clone(),
            _ => {
                let term = self.log.term_at(index).filter(|_| index <= self.hard_state.commit);
                let membership = self.history.at(index).filter(|found| !found.is_empty());
                let (Some(term), Some(membership)) = (term, membership) else { return };
                if offset != 0 {
                    return;
                }
                let membership = membership.clone();
                Snapshot { index, term, fingerprint, membership }
            }
        };
        transfer.received = offset;
        transfer.snapshot = Some(snapshot.clone());
        transfer.sent = offset + data.len() as u64;
        transfer.end = done.then_some(transfer.sent);
        transfer.is_probing = false;
        self.send(to, Body::SnapshotPart(SnapshotPart { snapshot, offset, data, done }));
    }

    /// Reports that no snapshot is available for `to`. It is requested again after the peer's next
    /// response.
    pub fn snapshot_unavailable(&mut self, to: u64) {
        let round = self.reads.newest_round();
        let Some(progress) = self.leading.peers.get_mut(&to) else { return };
        if matches!(progress.state, State::Snapshot(_)) {
            progress.become_probe(progress.next);
            progress.state = State::Probe { sent: Some(round) };
        }
    }

    /// Probes the peers whose part got no response for an election timeout.
    pub(crate) fn retry_snapshots(&mut self) {
        let now = self.now;
        let timeout_ticks = u64::from(self.options.election_ticks);
        let peers = self.leading.peers.iter();
        let late = peers.filter(|(_, progress)| match &progress.state {
            State::Snapshot(transfer) => now - transfer.tick >= timeout_ticks,
            _ => false,
        });
        let late: Vec<u64> = late.map(|(id, _)| *id).collect();
        for peer in late {
            self.probe_transfer(peer);
        }
    }

    fn probe_transfer(&mut self, peer: u64) {
        let Some(progress) = self.leading.peers.get_mut(&peer) else { return };
        let State::Snapshot(transfer) = &mut progress.state else { return };
        let Some(snapshot) = transfer.snapshot.clone().filter(|_| !transfer.part_requested) else {
            return self.request_part(peer);
        };
        transfer.is_probing = true;
        transfer.tick = self.now;
        let offset = transfer.sent;
        let done = transfer.end.is_some();
        let part = SnapshotPart { snapshot, offset, data: Bytes::new(), done };
        self.send(peer, Body::SnapshotPart(part));
    }

    pub(crate) fn handle_snapshot_response(
        &mut self,
        from: u64,
        snapshot: &Snapshot,
        received: u64,
    ) {
        let now = self.now;
        let Some(progress) = self.leading.peers.get_mut(&from) else { return };
        let State::Snapshot(transfer) = &mut progress.state else { return };
        if transfer.snapshot.as_ref() != Some(snapshot) {
            return;
        }
        // A response without progress is a duplicate, unless it is that to a probe.
        let was_probing = std::mem::take(&mut transfer.is_probing);
        if received == transfer.received && !was_probing {
            return;
        }
        if received == transfer.received {
            progress.message_bytes = FIRST_MESSAGE_BYTES;
        } else if progress.message_bytes < self.options.snapshot_part_bytes {
            progress.message_bytes *= 2;
        }
        transfer.received = received;
        transfer.tick = now;
        if transfer.end != Some(received) {
            self.request_part(from);
        }
    }

    pub(crate) fn is_installing(&self) -> bool {
        self.receiving.as_ref().is_some_and(|receiving| receiving.installing)
    }

    /// The receiver's side.
    pub(crate) fn handle_snapshot_part(
        &mut self,
        from: u64,
        mut part: SnapshotPart,
    ) -> Result<(), StepError> {
        let snapshot = &part.snapshot;
        if snapshot.membership.is_empty() || snapshot.term > self.hard_state.term {
            return Err(StepError::Malformed { from });
        }
        if self.is_installing() {
            return Ok(());
        }
        if !self.needs(snapshot) {
            let index = snapshot.index.min(self.log.last_index);
            self.receiving = None;
            self.writes.forget_snapshot();
            self.give_up_repairs(index);
            self.commit_to(index.max(self.hard_state.commit));
            self.verified = self.verified.max(index);
            self.send_append_response();
            return Ok(());
        }
        let known = self.receiving.as_ref().is_some_and(|known| known.snapshot == *snapshot);
        if !known && part.offset == 0 {
            self.writes.forget_snapshot();
            self.receiving = Some(Receiving::resumed((snapshot.clone(), 0)));
        }
        match &mut self.receiving {
            Some(receiving) if receiving.snapshot == *snapshot => {
                // After a restart, every byte may be here without the notice that it is the last.
                if part.done && part.offset + part.data.len() as u64 == receiving.queued {
                    part.offset = receiving.queued;
                    part.data = Bytes::new();
                }
                let is_next = part.offset == receiving.queued;
                if is_next && !receiving.complete && (part.done || !part.data.is_empty()) {
                    receiving.queued += part.data.len() as u64;
                    receiving.complete = part.done;
                    receiving.last_write = self.writes.newest + 1;
                    self.out.snapshot_parts.push(part);
                } else if !is_next || receiving.durable == receiving.queued {
                    // Otherwise nothing is lost, and the response follows the write.
                    self.send_snapshot_response();
                }
            }
            _ => {
                let snapshot = snapshot.clone();
                self.send(from, Body::SnapshotResponse { snapshot, received: 0 });
            }
        }
        Ok(())
    }

    /// Whether the log lacks something that the snapshot has.
    fn needs(&self, snapshot: &Snapshot) -> bool {
        let contained = snapshot.index <= self.hard_state.commit
            || self.log.term_at(snapshot.index) == Some(snapshot.term);
        let first_damage = self.log.damaged.first_key_value();
        let repairs_damage = first_damage.is_some_and(|(damaged, _)| *damaged <= snapshot.index);
        // The state machine never goes back, whatever is damaged.
        !contained || (repairs_damage && snapshot.index >= self.applied)
    }

    fn send_snapshot_response(&mut self) {
        let Some(receiving) = &self.receiving else { return };
        let snapshot = receiving.snapshot.clone();
        let received = receiving.durable;
        if self.leader != 0 {
            self.send(self.leader, Body::SnapshotResponse { snapshot, received });
        }
    }

    /// Records that the write of this number made `bytes` of the incoming snapshot durable.
    pub(crate) fn snapshot_bytes_written(&mut self, number: u64, bytes: u64) {
        let Some(receiving) = &mut self.receiving else { return };
        let was_complete = receiving.complete && receiving.durable == receiving.queued;
        let advanced = bytes > receiving.durable;
        receiving.durable = receiving.durable.max(bytes);
        let complete = receiving.complete && receiving.durable == receiving.queued;
        if complete && number >= receiving.last_write && !receiving.installing {
            receiving.installing = true;
            let snapshot = receiving.snapshot.clone();
            let keeps_tail = self.log.term_at(snapshot.index) == Some(snapshot.term);
            self.out.install = Some(Box::new(Install { snapshot, keeps_tail }));
        }
        if advanced || (complete && !was_complete) {
            self.send_snapshot_response();
        }
    }

    /// Reports that a part of the incoming snapshot was not stored, before its write is reported as
    /// done. The leader sends it again.
    pub fn snapshot_part_lost(&mut self) {
        assert!(
            !self.is_installing(),
            "a snapshot is installed only after all its parts are stored"
        );
        self.writes.forget_snapshot();
        self.receiving =
            self.receiving.take().map(|own| Receiving::resumed((own.snapshot, own.durable)));
    }

    /// Reports that the snapshot named by [`Ready::install`] is durably installed.
    ///
    /// [`Ready::install`]: crate::Ready::install
    pub fn snapshot_installed(&mut self) {
        assert!(self.is_installing(), "no snapshot was to be installed");
        let Some(Receiving { snapshot, .. }) = self.receiving.take() else { return };
        self.writes.forget_snapshot();
        let index = snapshot.index;
        let term = snapshot.term;
        if self.log.term_at(index) == Some(term) {
            self.log.durable = self.log.durable.max(index);
            self.log.compact(index);
            self.history.restore(index, snapshot.membership);
            self.history.compact(index);
        } else {
            assert!(index > self.hard_state.commit, "a committed entry would be dropped");
            self.log.reset(index, term);
            self.writes.truncate(1);
            self.history = History::new(vec![(index, snapshot.membership)]);
        }
        self.on_membership_changed();
        self.commit_to(index.max(self.hard_state.commit));
        self.applied = self.applied.max(index);
        self.verified = self.verified.max(index);
        self.repairs.forget_before(index);
        if self.leader != 0 {
            self.send_append_response();
        }
    }
}
