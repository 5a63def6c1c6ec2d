//! Log replication and commitment (Raft paper, 5.3 and 5.4.2).

use crate::error::StepError;
use crate::log::Slice;
use crate::membership::Membership;
use crate::messages::{Body, NO_RESPONSE_ROUND};
use crate::node::Node;
use crate::progress::State;
use crate::types::{EntriesWanted, Entry, EntryKind, Role};

impl Node {
    /// Sends `peer` the entries that it lacks, within the flow control limits.
    pub(crate) fn replicate(&mut self, peer: u64) {
        while self.send_next(peer) {}
    }

    /// Sends one append, or requests its entries from the owner. Returns whether another could
    /// follow.
    fn send_next(&mut self, peer: u64) -> bool {
        let messages = self.options.inflight_messages;
        let bytes = self.options.inflight_bytes;
        let Some(progress) = self.leading.peers.get_mut(&peer) else { return false };
        if !progress.may_send(messages, bytes) {
            return false;
        }
        let next = progress.next;
        if next <= self.log.base_index {
            self.begin_snapshot(peer);
            return false;
        }
        if matches!(progress.state, State::Probe { .. }) {
            self.send_probe(peer, next);
            return false;
        }
        let max_bytes = progress.message_bytes.min(self.options.message_bytes);
        match self.log.slice(next, max_bytes, self.options.entry_bytes) {
            Slice::Entries(entries) => {
                self.send_entries(peer, entries);
                true
            }
            Slice::Stored { to } => {
                progress.reading = Some(next);
                self.out.entries_wanted.push(EntriesWanted { from: next, to, max_bytes });
                false
            }
            Slice::End | Slice::Blocked => false,
        }
    }

    /// Asks whether the peer's log matches before `next`. A probe may be rejected or repeated, so it
    /// has no payload. It does carry a term's first entry, which is empty: that saves a new leader a
    /// round trip.
    fn send_probe(&mut self, peer: u64, next: u64) {
        if let Slice::Entries(first) = self.log.slice(next, 0, 1)
            && first[0].data.is_empty()
        {
            return self.send_entries(peer, first);
        }
        let round = self.reads.newest_round();
        let Some(progress) = self.leading.peers.get_mut(&peer) else { return };
        progress.sent(next - 1, 0, round);
        self.send_empty_append(peer);
    }

    /// Reports that the connection to `peer` broke. The entries in flight may be lost, so a leader
    /// sends no more until it knows what has arrived.
    pub fn peer_unreachable(&mut self, peer: u64) {
        if let Some(progress) = self.leading.peers.get_mut(&peer)
            && progress.state == State::Replicate
        {
            progress.become_probe(progress.matched + 1);
        }
    }

    fn send_entries(&mut self, peer: u64, entries: Vec<Entry>) {
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return };
        let prev_index = first.index - 1;
        let last_index = last.index;
        let bytes = entries.iter().map(|entry| entry.data.len() + self.options.entry_bytes).sum();
        let commit = self.hard_state.commit;
        let prev_term = self.log.term_at(prev_index).expect("not before the base");
        let round = self.reads.newest_round();
        let Some(progress) = self.leading.peers.get_mut(&peer) else { return };
        assert_eq!(first.index, progress.next);
        progress.sent(last_index, bytes, round);
        progress.commit_sent = progress.commit_sent.max(commit.min(last_index));
        self.send(peer, Body::Append { prev_index, prev_term, entries, commit });
    }

    /// Probes whether the peer has everything sent so far, and carries the commit index.
    pub(crate) fn send_empty_append(&mut self, peer: u64) {
        let commit = self.hard_state.commit;
        let Some(progress) = self.leading.peers.get_mut(&peer) else { return };
        let prev_index = progress.next - 1;
        let Some(prev_term) = self.log.term_at(prev_index) else {
            // The entries sent are compacted and not known to have arrived.
            self.begin_snapshot(peer);
            return;
        };
        progress.commit_sent = progress.commit_sent.max(commit.min(prev_index));
        self.send(peer, Body::Append { prev_index, prev_term, entries: Vec::new(), commit });
    }

    /// Sends the commit index to an otherwise idle peer. It gets no response, which would wake the
    /// leader once more per write of a single client.
    pub(crate) fn send_commit(&mut self, peer: u64) {
        let tick = self.now;
        let commit = self.hard_state.commit;
        let announced = if self.forms_quorum_with(peer) { self.leading.announced } else { 0 };
        let Some(progress) = self.leading.peers.get_mut(&peer) else { return };
        let known_commit = commit.min(progress.next - 1);
        // If the announcement was lost, the next heartbeat has the commit index.
        let known_to_peer = progress.commit_sent.max(announced.min(progress.matched));
        if progress.state == State::Replicate && known_commit > known_to_peer {
            progress.commit_sent = known_commit;
            self.send(
                peer,
                Body::Heartbeat { round: NO_RESPONSE_ROUND, tick, commit: known_commit },
            );
        }
    }

    /// Delivers entries that were requested through `entries_wanted`; any prefix will do.
    pub fn entries_read(&mut self, entries: Vec<Entry>) {
        let Some(first) = entries.first().map(|entry| entry.index) else { return };
        // The log may have been truncated or compacted since the request.
        let follows = self.log.term_at(first - 1).is_some();
        let fits = |(offset, entry): (u64, &Entry)| {
            entry.index == first + offset && self.log.term_at(entry.index) == Some(entry.term)
        };
        if !follows || !(0..).zip(&entries).all(fits) {
            self.forget_reading(first);
            return;
        }
        self.send_repair_copy(&entries[0]);
        for peer in self.readers(first) {
            if let Some(progress) = self.leading.peers.get_mut(&peer) {
                progress.reading = None;
                // A late response may have advanced the peer meanwhile.
                if progress.next == first {
                    self.send_entries(peer, entries.clone());
                }
            }
        }
    }

    /// Peers that wait for entries from `from` on.
    fn readers(&self, from: u64) -> Vec<u64> {
        let waits = self.leading.peers.iter().filter(|peer| peer.1.reading == Some(from));
        waits.map(|(id, _)| *id).collect()
    }

    /// Cancels the reads from `from`; the peers that waited request them again.
    pub(crate) fn forget_reading(&mut self, from: u64) {
        for progress in self.leading.peers.values_mut() {
            if progress.reading == Some(from) {
                progress.reading = None;
            }
        }
    }

    /// Reports that the requested entries from `from` on are compacted. The waiting peers get a
    /// snapshot.
    pub fn entries_compacted(&mut self, from: u64) {
        for peer in self.readers(from) {
            self.begin_snapshot(peer);
        }
        self.refuse_repair_copies(from);
    }

    /// The follower's side (Raft paper, figure 2, AppendEntries).
    pub(crate) fn handle_append(
        &mut self,
        from: u64,
        (prev_index, prev_term): (u64, u64),
        entries: Vec<Entry>,
        commit: u64,
    ) -> Result<(), StepError> {
        let memberships = self.check_entries(from, prev_index, prev_term, &entries)?;
        if self.is_installing() {
            return Ok(());
        }
        // What is committed equals every later leader's log (Leader Completeness).
        let known = prev_index < self.log.base_index.max(self.hard_state.commit);
        if !known && self.log.term_at(prev_index) != Some(prev_term) {
            if self.detect_rollback_at(prev_index) {
                return Ok(());
            }
            let (hint_index, hint_term) = self.log.newest_before(prev_index, prev_term);
            self.send(from, Body::AppendRejected { prev_index, hint_index, hint_term });
            return Ok(());
        }
        let last = prev_index + entries.len() as u64;
        let grown = self.take_entries(entries, memberships);
        self.verified = self.verified.max(last);
        assert!(self.verified <= self.log.last_index);
        self.commit_to(commit.min(self.verified).max(self.hard_state.commit));
        if !grown {
            self.send_append_response();
        }
        Ok(())
    }

    /// Validates that the entries are consecutive, and returns the decoded memberships among them.
    fn check_entries(
        &self,
        from: u64,
        prev_index: u64,
        prev_term: u64,
        entries: &[Entry],
    ) -> Result<Vec<(u64, Membership)>, StepError> {
        let malformed = StepError::Malformed { from };
        let mut memberships = Vec::new();
        let mut index = prev_index;
        let mut term = prev_term;
        for entry in entries {
            let follows = Some(entry.index) == index.checked_add(1) && entry.term >= term;
            if !follows || entry.term > self.hard_state.term {
                return Err(malformed);
            }
            index = entry.index;
            term = entry.term;
            if entry.kind == EntryKind::Membership {
                let membership = Membership::decode(&entry.data).ok_or(malformed)?;
                memberships.push((entry.index, membership));
            }
        }
        Ok(memberships)
    }

    /// Appends the new entries, replacing conflicting ones. Returns whether any was appended.
    fn take_entries(&mut self, entries: Vec<Entry>, memberships: Vec<(u64, Membership)>) -> bool {
        let before = self.log.last_index;
        let mut grown = false;
        let mut memberships = memberships.into_iter().peekable();
        for entry in entries {
            let index = entry.index;
            let membership = memberships.next_if(|(at, _)| *at == index).map(|found| found.1);
            if index <= self.log.base_index {
                continue;
            }
            match self.log.term_at(index) {
                Some(term) if term == entry.term => {
                    self.offer_repair(&entry);
                    continue;
                }
                Some(_) => self.truncate(index),
                None => {}
            }
            grown = true;
            self.log.append(entry, true);
            if let Some(membership) = membership {
                self.history.push(index, membership);
                self.on_membership_changed();
            }
        }
        assert!(grown || self.log.last_index == before);
        grown
    }

    /// Acknowledges newly durable entries to the leader.
    pub(crate) fn acknowledge(&mut self) {
        let durable = self.verified.min(self.log.intact());
        if self.leader != 0 && durable > self.acknowledged {
            self.send_append_response();
        }
    }

    pub(crate) fn send_append_response(&mut self) {
        let verified = self.verified;
        let durable = verified.min(self.log.intact());
        self.acknowledged = durable;
        self.commit_announced();
        self.send(self.leader, Body::AppendResponse { verified, durable });
    }

    /// Handles a peer's response to the leader.
    pub(crate) fn handle_peer(&mut self, from: u64, incarnation: u64, body: Body) {
        if self.role != Role::Leader {
            return;
        }
        let Some(progress) = self.leading.peers.get_mut(&from) else { return };
        if progress.incarnation != incarnation {
            // The peer has lost the disk that the leader counted on.
            self.readmit(from, incarnation);
            return;
        }
        progress.active = true;
        match body {
            Body::AppendResponse { verified, durable } => {
                self.handle_accepted(from, verified, durable);
            }
            Body::AppendRejected { prev_index, hint_index, hint_term } => {
                self.handle_rejected(from, prev_index, hint_index, hint_term);
            }
            Body::HeartbeatResponse { round, tick, verified } => {
                self.handle_heartbeat_response(from, round, tick, verified);
            }
            Body::SnapshotResponse { snapshot, received } => {
                self.handle_snapshot_response(from, &snapshot, received);
            }
            other => unreachable!("not a response to a leader: {other:?}"),
        }
    }

    fn handle_accepted(&mut self, from: u64, verified: u64, durable: u64) {
        let last_index = self.log.last_index;
        let now = self.now;
        if verified > last_index || durable > verified {
            return;
        }
        let timeout_ticks = u64::from(self.options.election_ticks);
        let Some(progress) = self.leading.peers.get_mut(&from) else { return };
        progress.accepted(verified, durable);
        progress.update_catch_up(last_index, now, timeout_ticks);
        self.advance_commit();
        self.continue_transfer();
    }

    /// Goes back past whole terms that the two logs can't share (Raft paper, end of 5.3).
    fn handle_rejected(&mut self, from: u64, prev_index: u64, hint_index: u64, hint_term: u64) {
        let Some(progress) = self.leading.peers.get_mut(&from) else { return };
        if !progress.is_current_rejection(prev_index) {
            return;
        }
        let (agreed, _) = self.log.newest_before(hint_index, hint_term);
        progress.become_probe((agreed + 1).min(prev_index));
    }

    /// Commits what a quorum holds. Only an entry of the current term commits by counting; older
    /// ones do behind it (Raft paper, 5.4.2).
    pub(crate) fn advance_commit(&mut self) {
        assert_eq!(self.role, Role::Leader);
        // Followers must not apply what the leader may not: its responses would name older revisions.
        let before_damage = self.log.damaged.keys().next().map_or(u64::MAX, |index| index - 1);
        let index = self.quorum_index().min(before_damage);
        let commit = self.hard_state.commit;
        if index <= commit || self.log.term_at(index) != Some(self.hard_state.term) {
            return;
        }
        self.commit_to(index);
        self.leading.note_committed(self.log.last_index - index);
        let first = self.log.term_at(commit) != Some(self.hard_state.term);
        if first {
            self.release_waiting_reads();
        }
        let membership = self.history.index();
        if membership <= index && (first || membership > commit) {
            self.membership_committed();
        }
    }

    /// Until this holds, the leader's commit index may be stale (Raft paper, 8).
    pub(crate) fn has_committed_in_term(&self) -> bool {
        self.log.term_at(self.hard_state.commit) == Some(self.hard_state.term)
    }
}
