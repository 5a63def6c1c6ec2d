//! Snapshots in a cluster. Each member takes its own concurrently with requests, releases the log
//! before them, sends them to peers that need released entries, and installs those of peers.
//!
//! The engine decides what is written and when. `installing` has the disk steps of an installation.

use bytes::Bytes;
use mainstay_engine::message::{Outcome, Request, Response};
use mainstay_engine::replica::Installed;
use mainstay_engine::snapshot::policy::Retention;
use mainstay_engine::snapshot::{Encoder, Header, Part, Slice, Step, Taking};
use mainstay_raft::{Install, Membership, SnapshotWanted};

use super::super::random::Random;
use super::super::recovery::Snapshot;
use super::Bug;
use super::stored::CLUSTER;
use super::world::{Event, Life, Requester, World};

/// The interval between checks whether a snapshot is due.
const CHECK_INTERVAL_US: usize = 200_000;

/// A snapshot in progress.
pub(super) struct Draft {
    number: u64,
    taking: Taking,
    encoder: Encoder,
    membership: Membership,
    run: u32,
    /// A slice has been requested.
    waiting: bool,
}

impl World {
    /// Performs a member's next snapshot step.
    pub(super) fn keep(&mut self, life: Life) {
        if !self.is_up(life.member, life.life) {
            return;
        }
        let busy = self.advance_snapshot(life.member);
        let most = if busy { 2_000 } else { CHECK_INTERVAL_US };
        let next_us = 1 + self.random.below(most) as u64;
        self.at(next_us, Event::Keep(life));
    }

    /// Returns whether more work is pending.
    fn advance_snapshot(&mut self, id: u64) -> bool {
        self.release_old_data(id);
        let durable_index = match self.bug {
            Some(Bug::SnapshotTooEarly) => u64::MAX,
            _ => self.members[&id].disk.durable_index(),
        };
        let Some(draft) = &mut self.machine(id).draft else { return self.begin_snapshot(id) };
        if draft.waiting {
            return true;
        }
        match draft.taking.step(durable_index) {
            Step::Take(part) => {
                draft.waiting = true;
                if let Part::Entries { shard, .. } = &part {
                    draft.run = *shard as u32;
                }
                let asker = Requester::Keeper { draft: draft.number };
                self.ask(id, 0, Request::SnapshotSlice(part), asker);
            }
            Step::End => {
                let machine = self.machine(id);
                let end = machine.replicas[0].snapshot_end();
                machine.draft.as_mut().expect("just seen").taking.end(end);
            }
            Step::AwaitDurable(_) => {}
            Step::Complete(end) => {
                let draft = self.machine(id).draft.take().expect("just seen");
                let Draft { taking, mut encoder, membership, .. } = draft;
                encoder.add_membership(&membership);
                let member = self.members.get_mut(&id).expect("it is up");
                member.disk.put_snapshot(taking.header().index, encoder.finish(end));
                self.report.snapshots += 1;
            }
        }
        true
    }

    fn begin_snapshot(&mut self, id: u64) -> bool {
        let disk = &self.members[&id].disk;
        let due = disk.bytes_behind_snapshot() >= self.swarm.snapshot_bytes;
        let (promised, salt) = (disk.hard_state(), disk.owner.salt);
        let newest = disk.kept.last().map_or(0, |newest| newest.index);
        let machine = self.machine(id);
        if !due && !machine.snapshot_needed {
            return false;
        }
        let header = machine.replicas[0].snapshot_header();
        let Some(header) = header.filter(|header| header.index > newest) else { return false };
        let membership = self.node(id).and_then(|node| node.membership_at(header.index)).cloned();
        // A joining member does not know the membership before the entry that added it.
        let Some(membership) = membership.filter(|known| !known.is_empty()) else { return false };
        let header = Header {
            cluster_id: CLUSTER,
            raft_term: promised.term,
            raft_vote: promised.vote,
            raft_commit: promised.commit,
            ..header
        };
        self.next_number += 1;
        let number = self.next_number;
        let encoder = Encoder::new(salt, &header);
        let taking = Taking::new(header);
        let machine = self.machine(id);
        machine.snapshot_needed = false;
        machine.draft = Some(Draft { number, taking, encoder, membership, run: 0, waiting: false });
        self.members.get_mut(&id).expect("it is up").disk.begin_snapshot();
        true
    }

    /// Handles a snapshot slice.
    pub(super) fn slice_taken(&mut self, id: u64, number: u64, outcome: Outcome) {
        let missing = self.bug == Some(Bug::SnapshotMissesKey);
        let draft = self.machine(id).draft.as_mut().filter(|draft| draft.number == number);
        let Some(draft) = draft else { return };
        let Ok(Response::SnapshotSlice(slice)) = outcome else { panic!("no slice: {outcome:?}") };
        draft.waiting = false;
        draft.taking.took(&slice);
        match slice {
            Slice::Entries(mut chunk) => {
                if missing && !chunk.entries.is_empty() {
                    chunk.entries.remove(chunk.entries.len() / 2);
                }
                chunk
                    .entries
                    .into_iter()
                    .for_each(|entry| draft.encoder.add_entry(draft.run, entry));
            }
            Slice::Leases(leases) => draft.encoder.add_leases(&leases),
            Slice::Documents(documents) => draft.encoder.add_documents(&documents),
        }
    }

    /// Releases the snapshots and entries that this member no longer needs. Peers that need them
    /// get a snapshot instead; the real store retains some entries for them.
    fn release_old_data(&mut self, id: u64) {
        let compacted = self.machine(id).shared.compacted_revision();
        let Retention { mut delete, base } = Retention::of(&self.members[&id].disk.kept, compacted);
        if let Some(base) = base.filter(|base| *base > self.members[&id].disk.begins_after()) {
            if self.drive(id, 0, |replica, _, _| replica.may_compact_log(base)) {
                let member = self.members.get_mut(&id).expect("it is up");
                self.report.released += member.disk.release(base, &mut self.random);
            } else {
                delete.clear();
            }
        }
        let member = self.members.get_mut(&id).expect("it is up");
        delete.into_iter().for_each(|index| member.disk.delete_snapshot(index));
    }

    /// Reads part of a snapshot for a peer.
    pub(super) fn snapshot_read(&mut self, life: Life, wanted: &SnapshotWanted) {
        if !self.is_up(life.member, life.life) {
            return;
        }
        let to = wanted.to;
        let Some((name, bytes)) = self.outgoing(life.member, wanted) else {
            self.machine(life.member).snapshot_needed = true;
            return self.drive(life.member, 0, |replica, now_ms, out| {
                replica.snapshot_unavailable(to, now_ms, out);
            });
        };
        let known = wanted.snapshot.as_ref();
        let resumes = known.is_some_and(|known| (known.index, known.fingerprint) == name);
        let from = if resumes { (wanted.offset as usize).min(bytes.len()) } else { 0 };
        let end = (from + wanted.max_bytes).min(bytes.len());
        let (data, done) = (bytes.slice(from..end), end == bytes.len());
        self.drive(life.member, 0, |replica, now_ms, out| {
            replica.snapshot_part(to, name, from as u64, data, done, now_ms, out);
        });
    }

    /// The snapshot that a transfer resumes, or the oldest usable one.
    fn outgoing(&self, id: u64, wanted: &SnapshotWanted) -> Option<((u64, u64), Bytes)> {
        let (node, disk) = (self.node(id)?, &self.members[&id].disk);
        let is_usable = |snapshot: &Snapshot| {
            let end = snapshot.layout.footer.end.index;
            snapshot.layout.header.index >= disk.begins_after()
                && end <= node.commit()
                && node.term_at(end).is_some()
        };
        let usable: Vec<Snapshot> = disk.snapshots().filter(is_usable).collect();
        let known = wanted.snapshot.as_ref().map(|known| (known.index, known.fingerprint));
        let same = usable.iter().find(|snapshot| known == Some(snapshot.name()));
        let chosen = same.or(usable.first())?;
        Some((chosen.name(), disk.transfer(chosen)?))
    }

    /// Installs a received snapshot.
    pub(super) fn install(&mut self, life: Life, install: Box<Install>) {
        if !self.is_up(life.member, life.life) {
            return;
        }
        let (id, cores) = (life.member, self.cores(life.member).expect("it is up"));
        let member = self.members.get_mut(&id).expect("it is up");
        if !member.disk.settle(&mut self.random) {
            return self.at(2_000, Event::Install(life, install));
        }
        if !member.disk.check_received() {
            self.faults.torn_snapshots += 1;
            self.log(|| format!("{id} has received a snapshot with a hole in it, and ends"));
            return self.crash_for_a_moment(id);
        }
        let interrupted = self.is_interrupted(&install);
        let member = self.members.get_mut(&id).expect("it is up");
        if interrupted {
            member.disk.install_in_part(&install, &mut self.random);
            self.faults.interrupted += 1;
            self.log(|| format!("{id} is interrupted while it installs a snapshot"));
            return self.crash_for_a_moment(id);
        }
        let (state, reached) = member.disk.install(&install, cores, &mut self.random);
        self.machine(id).draft = None;
        self.report.installed += 1;
        // The events of its last revision cannot be watched on this member either.
        self.truth.installed = self.truth.installed.max(reached.revision + 1);
        self.log(|| format!("{id} goes on with a snapshot, at {reached:?}"));
        self.check_restored(id, &state, reached.revision);
        let installed = Installed { state, reached };
        self.drive(id, 0, |replica, now_ms, out| {
            replica.snapshot_installed(installed, now_ms, out);
        });
    }

    /// Whether power fails during an installation. Uses a separate generator, so that other
    /// histories keep their random sequence.
    fn is_interrupted(&self, install: &Install) -> bool {
        let mut own = Random::new(install.snapshot.fingerprint ^ self.now_us);
        let provoked = self.bug == Some(Bug::InstallationForgotten);
        !self.healing && (provoked || own.chance(30))
    }

    fn crash_for_a_moment(&mut self, id: u64) {
        self.crash(id);
        let delay_us = 1 + self.random.below(1_000_000) as u64;
        self.at(delay_us, Event::Start { member: id });
    }
}
