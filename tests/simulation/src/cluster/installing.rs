//! Installs a peer's snapshot on a member's disk: the parts arrive, the snapshot is renamed into
//! place, the log restarts, and older data is deleted. A crash may interrupt any step; the next
//! start completes the installation in the same order as the engine's runtime.

use std::sync::Arc;

use mainstay_engine::log::replay::{Behind, Reached, Voter};
use mainstay_engine::restored::State;
use mainstay_engine::sequencer::LogEntry;
use mainstay_engine::snapshot::transfer::{
    ENTRY_HEADER_BYTES, EntryHeader, PROLOGUE_BYTES, Prologue,
};
use mainstay_engine::snapshot::{Header, Layout};
use mainstay_raft::{self as raft, Install, SnapshotPart};

use super::super::disk::SnapshotImage;
use super::super::random::Random;
use super::super::recovery::{Snapshot, load};
use super::disk::Disk;
use super::entries::Entries;
use super::log::Log;
use super::stored::{membership_of, reached_by, state_of};

/// A completely received snapshot transfer.
struct Incoming {
    announced: raft::Snapshot,
    snapshot: Snapshot,
    /// The entries from the snapshot's start to its end.
    entries: Vec<LogEntry>,
}

impl Incoming {
    fn begins_with(&self) -> Reached {
        let Header { index, term, revision, .. } = self.snapshot.layout.header;
        Reached { index, term, revision }
    }
}

fn read_entries(mut bytes: &[u8]) -> Option<Vec<LogEntry>> {
    let mut entries = Vec::new();
    while !bytes.is_empty() {
        let header = EntryHeader::decode(bytes)?;
        let (payload, rest) =
            bytes[ENTRY_HEADER_BYTES..].split_at_checked(header.payload_length)?;
        entries.push(header.with(payload.to_vec().into())?);
        bytes = rest;
    }
    Some(entries)
}

impl Disk {
    /// Stores a part of a peer's snapshot.
    pub(super) fn receive(&mut self, part: SnapshotPart) {
        let SnapshotPart { snapshot, offset, data, .. } = part;
        let before = self.partial.take().filter(|known| known.0 == snapshot && offset > 0);
        let mut bytes = before.map_or(Vec::new(), |known| known.1);
        bytes.truncate(offset as usize);
        assert_eq!(bytes.len() as u64, offset, "parts follow each other");
        bytes.extend_from_slice(&data);
        self.partial = Some((snapshot, bytes));
    }

    /// Simulates a power failure during the write of a part: only `length` bytes are stored,
    /// possibly followed by zeros. Returns whether the part is complete.
    pub(super) fn receive_torn(&mut self, part: SnapshotPart, length: usize) -> bool {
        let whole = length == part.data.len();
        let mut data = part.data[..length].to_vec();
        let mut own = Random::new(part.snapshot.fingerprint ^ part.offset);
        if own.chance(30) {
            data.resize(part.data.len(), 0);
        }
        self.receive(SnapshotPart { data: data.into(), ..part });
        whole
    }

    /// What was received so far.
    pub(super) fn received(&self) -> Option<(raft::Snapshot, u64)> {
        self.partial.as_ref().map(|(snapshot, bytes)| (snapshot.clone(), bytes.len() as u64))
    }

    /// The received transfer, if it is complete and intact.
    fn incoming(&self) -> Option<Incoming> {
        let (announced, bytes) = self.partial.as_ref()?;
        let prologue = Prologue::decode(bytes)?;
        if prologue.total_bytes() != Some(bytes.len() as u64) {
            return None;
        }
        let (file, rest) = bytes[PROLOGUE_BYTES..].split_at(prologue.file_bytes as usize);
        let index = Header::claimed_index(file)?;
        let image = SnapshotImage { index, bytes: Arc::new(file.to_vec()) };
        let layout = Layout::read(&image, self.owner, index).ok()?;
        let snapshot = Snapshot { image, layout };
        let is_announced = snapshot.name() == (announced.index, announced.fingerprint);
        let is_intact = is_announced && load(&snapshot, 1).is_ok();
        let entries = read_entries(rest).filter(|_| is_intact)?;
        Some(Incoming { announced: announced.clone(), snapshot, entries })
    }

    /// Checks the received transfer, and discards it if it is unusable.
    pub(super) fn check_received(&mut self) -> bool {
        let is_intact = self.incoming().is_some();
        if !is_intact {
            self.partial = None;
        }
        is_intact
    }

    /// Replaces the disk's contents with the received snapshot. Returns the resulting state.
    pub(super) fn install(
        &mut self,
        install: &Install,
        cores: usize,
        random: &mut Random,
    ) -> (State, Reached) {
        let incoming = self.incoming().expect("it was checked");
        assert_eq!(incoming.announced, install.snapshot);
        self.publish_snapshot(&incoming);
        if install.keeps_tail {
            self.repair_with(&incoming.entries);
        } else {
            self.restart_log(&incoming, incoming.entries.len(), random);
            assert!(self.settle(random), "there is room");
            self.delete_all_but(&incoming);
        }
        self.partial = None;
        let reached = reached_by(incoming.begins_with(), &incoming.entries);
        self.note_installed(reached.index);
        self.release(incoming.begins_with().index, random);
        (state_of(&incoming.snapshot, &incoming.entries, cores), reached)
    }

    /// Performs a random prefix of an installation, before a crash.
    pub(super) fn install_in_part(&mut self, install: &Install, random: &mut Random) {
        let incoming = self.incoming().expect("it was checked");
        self.publish_snapshot(&incoming);
        let entries = random.below(incoming.entries.len() + 1);
        match random.below(4) {
            0 => {}
            _ if install.keeps_tail => self.repair_with(&incoming.entries[..entries]),
            // The crash decides what of it reaches the disk.
            1 | 2 => self.restart_log(&incoming, entries, random),
            _ => {
                self.restart_log(&incoming, entries, random);
                self.settle(random);
            }
        }
    }

    /// Completes an interrupted installation whose snapshot is in place and whose transfer is
    /// complete.
    ///
    /// # Errors
    /// The log cannot be read.
    pub(super) fn finish_installation(
        &mut self,
        mut voter: Voter,
        segment_bytes: u64,
        random: &mut Random,
    ) -> Result<bool, String> {
        let mut snapshots: Vec<Snapshot> = self.snapshots().collect();
        let newest = snapshots.pop().filter(|newest| newest.layout.is_foreign());
        let Some(name) = newest.map(|newest| newest.name()) else { return Ok(false) };
        let Some(incoming) = self.incoming().filter(|incoming| incoming.snapshot.name() == name)
        else {
            return Ok(false);
        };
        self.inform(&mut voter);
        // The newest snapshot belongs to another log; this log follows the previous snapshot.
        // Entries replaced before that are not read.
        let before =
            snapshots.last().map(|before| (before.layout.header, before.layout.footer.end.index));
        voter.commit = before.map_or(0, |(_, end)| end);
        let behind =
            before.map_or(Behind::default(), |(Header { index, term, revision, .. }, _)| Behind {
                index,
                term,
                revision,
            });
        let full = std::mem::replace(&mut self.contents.full, false);
        let clustered = self.is_clustered;
        let (log, opened) =
            Log::open_allowing_gap(&mut self.contents, voter, clustered, behind, segment_bytes)?;
        self.log = Some(log);
        let sent = &incoming.announced;
        if opened.replayed.terms.at(sent.index) == Some(sent.term) {
            // The log has all entries: the snapshot was sent to repair corrupt ones.
            self.damaged = opened.replayed.damaged.iter().map(|damage| damage.index).collect();
            self.view = opened.entries;
            self.repair_with(&incoming.entries);
        } else {
            self.restart_log(&incoming, incoming.entries.len(), random);
            assert!(self.settle(random), "there is room");
            self.delete_all_but(&incoming);
        }
        (self.log, self.partial, self.contents.full) = (None, None, full);
        Ok(true)
    }

    fn publish_snapshot(&mut self, incoming: &Incoming) {
        let SnapshotImage { index, bytes } = &incoming.snapshot.image;
        self.contents.put_snapshot(*index, bytes.to_vec());
    }

    fn delete_all_but(&mut self, incoming: &Incoming) {
        let own = incoming.snapshot.image.index;
        let before: Vec<u64> = self.contents.snapshots().filter(|index| *index != own).collect();
        before.into_iter().for_each(|index| self.contents.delete_snapshot(index));
    }

    fn repair_with(&mut self, entries: &[LogEntry]) {
        let log = self.log.as_ref().expect("it is open");
        for entry in entries.iter().filter(|entry| self.damaged.remove(&entry.index)) {
            log.repair(entry, &mut self.contents, None);
            self.view.repair(entry.clone());
        }
    }

    /// Restarts the log at the snapshot's start, with the first `entries` of the transfer.
    fn restart_log(&mut self, incoming: &Incoming, entries: usize, random: &mut Random) {
        let entries = &incoming.entries[..entries];
        let membership = membership_of(&incoming.snapshot);
        let log = self.log.as_mut().expect("it is open");
        log.restart(incoming.begins_with(), membership, entries, &mut self.contents, random);
        self.view = Entries::default();
        entries.iter().cloned().for_each(|entry| self.view.put(entry));
        self.damaged.clear();
    }
}
