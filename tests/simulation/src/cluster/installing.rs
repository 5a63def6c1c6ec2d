//! How a member's disk takes another member's snapshot: parts arrive, all of it gets a name, the log begins anew,
//! what was before goes. A crash leaves any part of that, and the next start brings it to its end, in the order in
//! which `engine/src/runtime/restore.rs` does.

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

/// Everything that was received, as it was sent.
struct Incoming {
    announced: raft::Snapshot,
    snapshot: Snapshot,
    /// Behind its beginning, up to its end.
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
    /// Takes a part of another member's snapshot.
    pub(super) fn receive(&mut self, part: SnapshotPart) {
        let SnapshotPart { snapshot, offset, data, .. } = part;
        let before = self.partial.take().filter(|known| known.0 == snapshot && offset > 0);
        let mut bytes = before.map_or(Vec::new(), |known| known.1);
        bytes.truncate(offset as usize);
        assert_eq!(bytes.len() as u64, offset, "parts follow each other");
        bytes.extend_from_slice(&data);
        self.partial = Some((snapshot, bytes));
    }

    /// The power goes while a part is written: it is there up to some byte. What comes behind is missing, or the file
    /// is longer than what reached it. Gives whether the next part could have come.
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

    /// All that was received, if it is complete and nothing of it is damaged.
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
        let is_whole = is_announced && load(&snapshot, 1).is_ok();
        let entries = read_entries(rest).filter(|_| is_whole)?;
        Some(Incoming { announced: announced.clone(), snapshot, entries })
    }

    /// Whether what was received can be used. If not it is forgotten.
    pub(super) fn check_received(&mut self) -> bool {
        let is_whole = self.incoming().is_some();
        if !is_whole {
            self.partial = None;
        }
        is_whole
    }

    /// What was received takes the place of everything. Gives the state that it is.
    pub(super) fn install(
        &mut self,
        install: &Install,
        cores: usize,
        random: &mut Random,
    ) -> (State, Reached) {
        let incoming = self.incoming().expect("it was checked");
        assert_eq!(incoming.announced, install.snapshot);
        self.give_name(&incoming);
        if install.keeps_tail {
            self.mend_with(&incoming.entries);
        } else {
            self.begin_anew(&incoming, incoming.entries.len(), random);
            assert!(self.settle(random), "there is room");
            self.delete_all_but(&incoming);
        }
        self.partial = None;
        let reached = reached_by(incoming.begins_with(), &incoming.entries);
        self.note_installed(reached.index);
        self.release(incoming.begins_with().index, random);
        (state_of(&incoming.snapshot, &incoming.entries, cores), reached)
    }

    /// As before, up to some step. The member does not live to see the next one.
    pub(super) fn install_in_part(&mut self, install: &Install, random: &mut Random) {
        let incoming = self.incoming().expect("it was checked");
        self.give_name(&incoming);
        let entries = random.below(incoming.entries.len() + 1);
        match random.below(4) {
            0 => {}
            _ if install.keeps_tail => self.mend_with(&incoming.entries[..entries]),
            // The crash decides what of it reaches the disk.
            1 | 2 => self.begin_anew(&incoming, entries, random),
            _ => {
                self.begin_anew(&incoming, entries, random);
                self.settle(random);
            }
        }
    }

    /// A start finds an installation that was interrupted: its snapshot has the name, and all that was received is
    /// there.
    ///
    /// # Errors
    /// The log can't be read.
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
        // The newest one speaks of another log; of this one the snapshot before it tells. What was replaced before that
        // is not looked at.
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
        let company = self.has_company;
        let (log, opened) = Log::open_whatever_is_missing(
            &mut self.contents,
            voter,
            company,
            behind,
            segment_bytes,
        )?;
        self.log = Some(log);
        let sent = &incoming.announced;
        if opened.replayed.terms.at(sent.index) == Some(sent.term) {
            // The log has all of it: the snapshot took the place of what is damaged in it.
            self.damaged = opened.replayed.damaged.iter().map(|damage| damage.index).collect();
            self.view = opened.entries;
            self.mend_with(&incoming.entries);
        } else {
            self.begin_anew(&incoming, incoming.entries.len(), random);
            assert!(self.settle(random), "there is room");
            self.delete_all_but(&incoming);
        }
        (self.log, self.partial, self.contents.full) = (None, None, full);
        Ok(true)
    }

    fn give_name(&mut self, incoming: &Incoming) {
        let SnapshotImage { index, bytes } = &incoming.snapshot.image;
        self.contents.put_snapshot(*index, bytes.to_vec());
    }

    fn delete_all_but(&mut self, incoming: &Incoming) {
        let own = incoming.snapshot.image.index;
        let before: Vec<u64> = self.contents.snapshots().filter(|index| *index != own).collect();
        before.into_iter().for_each(|index| self.contents.delete_snapshot(index));
    }

    fn mend_with(&mut self, entries: &[LogEntry]) {
        let log = self.log.as_ref().expect("it is open");
        for entry in entries.iter().filter(|entry| self.damaged.remove(&entry.index)) {
            log.mend(entry, &mut self.contents, None);
            self.view.mend(entry.clone());
        }
    }

    /// The log goes on behind the snapshot's beginning, with so many of the entries that came with it.
    fn begin_anew(&mut self, incoming: &Incoming, entries: usize, random: &mut Random) {
        let entries = &incoming.entries[..entries];
        let membership = membership_of(&incoming.snapshot);
        let log = self.log.as_mut().expect("it is open");
        log.restart(incoming.begins_with(), membership, entries, &mut self.contents, random);
        self.view = Entries::default();
        entries.iter().cloned().for_each(|entry| self.view.put(entry));
        self.damaged.clear();
    }
}
