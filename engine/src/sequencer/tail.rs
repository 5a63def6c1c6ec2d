//! The entries at the end of the log that are not applied yet.

use std::collections::VecDeque;

use mainstay_raft::Entry;

use super::write::LogEntry;
use crate::effect::SharedBatch;
use crate::limits;
use crate::record::Revision;

/// An entry that this member evaluated as leader.
#[derive(Debug)]
pub(crate) struct Own {
    pub(crate) batch: SharedBatch,
    /// Of the batch's controls, in order.
    pub(crate) control_ids: Vec<u64>,
    /// Bytes of its effects.
    pub(crate) bytes: usize,
}

/// What is to be applied next.
#[derive(Debug)]
pub(crate) enum Next {
    Own(Own),
    Entry(LogEntry),
}

#[derive(Debug)]
struct Waiting {
    entry: LogEntry,
    own: Option<Own>,
    /// Its payload is unreadable and must be repaired from a peer.
    is_absent: bool,
    /// The size of the entries before it. Only differences have a meaning.
    offset_bytes: usize,
}

#[derive(Debug)]
struct PendingWrite {
    number: u64,
    /// The last index that it covers.
    last_index: u64,
    bytes: usize,
}

#[derive(Debug)]
pub(crate) struct Tail {
    /// The newest entry that is applied, and the revision after it.
    index: u64,
    revision: Revision,
    /// Those behind it, without a gap, up to the log's end.
    entries: VecDeque<Waiting>,
    /// So many of these are being applied.
    taken: usize,
    writes: VecDeque<PendingWrite>,
    /// Payload bytes of `writes`.
    write_bytes: usize,
    durable_index: u64,
}

impl Tail {
    /// A tail after the applied `index`. `pending` is already in the log; entries in `damaged` have
    /// no payload.
    pub(crate) fn new(
        index: u64,
        revision: Revision,
        pending: Vec<LogEntry>,
        damaged: &[u64],
    ) -> Tail {
        let mut tail = Tail {
            index,
            revision,
            entries: VecDeque::new(),
            taken: 0,
            writes: VecDeque::new(),
            write_bytes: 0,
            durable_index: index,
        };
        for entry in pending {
            let is_absent = damaged.contains(&entry.index);
            tail.push(entry, None);
            tail.entries.back_mut().expect("just pushed").is_absent = is_absent;
        }
        tail.durable_index = tail.last_index();
        tail
    }

    pub(crate) fn last_index(&self) -> u64 {
        self.index + self.entries.len() as u64
    }

    /// The store's revision at the end of the log.
    pub(crate) fn last_revision(&self) -> Revision {
        self.entries.back().map_or(self.revision, |last| last.entry.revision_after)
    }

    pub(crate) fn applied_index(&self) -> u64 {
        self.index
    }

    /// Entries that are not both applied and durable.
    pub(crate) fn in_flight(&self) -> usize {
        let done = self.index.min(self.durable_index);
        usize::try_from(self.last_index() - done).expect("they are in memory")
    }

    /// Entries that count towards the limit of a leader's pipeline. Its own disk holds proposals
    /// back only when the backlog is full; until then the followers' disks can commit them.
    pub(crate) fn in_pipeline(&self) -> usize {
        if self.has_backlog_room() { self.entries.len() } else { self.in_flight() }
    }

    /// Whether this member's disk may fall further behind.
    pub(crate) fn has_backlog_room(&self) -> bool {
        self.writes.len() < limits::LAGGING_DISK_WRITES
            && self.write_bytes < limits::LAGGING_DISK_BYTES
    }

    /// The size of the entries between the oldest and the newest, so that one huge entry is not a backlog.
    pub(crate) fn waiting_bytes(&self) -> usize {
        let ends = self.entries.get(1).zip(self.entries.back());
        ends.map_or(0, |(first, last)| last.offset_bytes - first.offset_bytes)
    }

    pub(crate) fn durable_index(&self) -> u64 {
        self.durable_index
    }

    /// The numbers of the oldest and the newest pending write.
    pub(crate) fn pending_writes(&self) -> Option<(u64, u64)> {
        Some((self.writes.front()?.number, self.writes.back()?.number))
    }

    /// Adds an entry behind the end.
    pub(crate) fn push(&mut self, entry: LogEntry, own: Option<Own>) {
        assert_eq!(entry.index, self.last_index() + 1, "entries come in order");
        assert_eq!(entry.revision_before, self.last_revision(), "entry {}", entry.index);
        assert!(entry.revision_after >= entry.revision_before, "entry {}", entry.index);
        let offset_bytes = self.entries.back().map_or(0, |last| {
            last.offset_bytes + last.entry.payload.len() + limits::BACKLOG_OVERHEAD_BYTES
        });
        self.entries.push_back(Waiting { entry, own, is_absent: false, offset_bytes });
    }

    /// Takes an entry that Raft wants written: a known one, the next one, or one that replaces
    /// others. Returns its log form.
    pub(crate) fn append(&mut self, entry: &Entry) -> LogEntry {
        if let Some(known) = self.get(entry.index)
            && known.term == entry.term
        {
            return self.repair(entry).unwrap_or_else(|| self.known(entry.index));
        }
        self.truncate(entry.index);
        let revision = self.last_revision();
        let log_entry = LogEntry::of(entry, revision)
            .unwrap_or_else(|| panic!("entry {} does not follow revision {revision}", entry.index));
        self.push(log_entry.clone(), None);
        log_entry
    }

    fn known(&self, index: u64) -> LogEntry {
        self.get(index).expect("it is not applied").clone()
    }

    /// Repairs an unreadable entry from a copy and returns its log form; `None` if it is not
    /// damaged.
    pub(crate) fn repair(&mut self, copy: &Entry) -> Option<LogEntry> {
        let position = usize::try_from(copy.index.checked_sub(self.index + 1)?).ok()?;
        let waiting = self.entries.get_mut(position)?;
        if !waiting.is_absent || waiting.entry.term != copy.term {
            return None;
        }
        let repaired = LogEntry::of(copy, waiting.entry.revision_before)?;
        if repaired.revision_after != waiting.entry.revision_after {
            return None;
        }
        waiting.entry = repaired.clone();
        waiting.own = None;
        waiting.is_absent = false;
        Some(repaired)
    }

    /// The entries that are not applied, except those that wait for a repair.
    pub(crate) fn readable(&self) -> impl Iterator<Item = &LogEntry> {
        self.entries.iter().filter(|waiting| !waiting.is_absent).map(|waiting| &waiting.entry)
    }

    /// An entry that is not applied.
    pub(crate) fn get(&self, index: u64) -> Option<&LogEntry> {
        let position = usize::try_from(index.checked_sub(self.index + 1)?).ok()?;
        self.entries.get(position).map(|waiting| &waiting.entry)
    }

    fn truncate(&mut self, index: u64) {
        let retained = usize::try_from(index - self.index - 1).expect("it is not applied");
        assert!(retained >= self.taken, "what is applied was committed");
        self.entries.truncate(retained);
        self.limit_writes_to(index - 1);
        self.durable_index = self.durable_index.min(index - 1);
    }

    /// The next entry to be applied, if it is one of those up to `commit`.
    pub(crate) fn take(&mut self, commit: u64) -> Option<Next> {
        let waiting = self.entries.get_mut(self.taken)?;
        if waiting.entry.index > commit || waiting.is_absent {
            return None;
        }
        self.taken += 1;
        Some(match waiting.own.take() {
            Some(own) => Next::Own(own),
            None => Next::Entry(waiting.entry.clone()),
        })
    }

    /// The oldest entry that was taken is applied.
    pub(crate) fn applied(&mut self, index: u64) {
        assert!(self.taken > 0, "only what was taken is applied");
        let Some(first) = self.entries.pop_front() else { return };
        assert_eq!(first.entry.index, index, "entries are applied in order");
        self.taken -= 1;
        self.index = index;
        self.revision = first.entry.revision_after;
    }

    /// After a loss of leadership, own entries are rolled back; if they commit, they are applied
    /// like another leader's.
    pub(crate) fn disown(&mut self) {
        self.entries.iter_mut().for_each(|waiting| waiting.own = None);
    }

    /// Marks everything up to an installed snapshot as applied.
    pub(crate) fn restart(&mut self, index: u64, revision: Revision) {
        assert!(self.taken == 0 && index > self.index, "nothing is being applied meanwhile");
        let known = self.entries.iter().position(|waiting| waiting.entry.index == index);
        match known {
            Some(position) => drop(self.entries.drain(..=position)),
            None => {
                self.entries.clear();
                self.limit_writes_to(index);
                self.durable_index = index;
            }
        }
        self.index = index;
        self.revision = revision;
        self.durable_index = self.durable_index.max(index);
    }

    fn limit_writes_to(&mut self, index: u64) {
        for write in &mut self.writes {
            write.last_index = write.last_index.min(index);
        }
    }

    /// Records a write of `bytes` that covers the log up to its current end.
    pub(crate) fn write(&mut self, number: u64, bytes: usize) {
        self.writes.push_back(PendingWrite { number, last_index: self.last_index(), bytes });
        self.write_bytes += bytes;
    }

    pub(crate) fn written(&mut self, number: u64) {
        while let Some(write) = self.writes.pop_front_if(|write| write.number <= number) {
            self.durable_index = self.durable_index.max(write.last_index);
            self.write_bytes -= write.bytes;
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use mainstay_raft::EntryKind;

    use super::super::write::with_trailer;
    use super::*;

    fn entry(index: u64, term: u64, before: Revision, after: Revision) -> Entry {
        let data = with_trailer(b"batch", before, after);
        Entry { index, term, kind: EntryKind::Normal, data }
    }

    fn taken(tail: &mut Tail, commit: u64) -> Option<u64> {
        match tail.take(commit) {
            Some(Next::Entry(entry)) => Some(entry.index),
            other => {
                assert!(other.is_none());
                None
            }
        }
    }

    #[test]
    fn entries_are_applied_in_order_as_far_as_they_are_committed() {
        let mut tail = Tail::new(4, 10, Vec::new(), &[]);
        for (index, revision) in [(5, 10), (6, 12), (7, 14)] {
            let appended = tail.append(&entry(index, 2, revision, revision + 2));
            assert_eq!((appended.index, appended.revision_after), (index, revision + 2));
        }
        tail.write(1, 0);
        assert_eq!((taken(&mut tail, 6), taken(&mut tail, 6)), (Some(5), Some(6)));
        assert_eq!(taken(&mut tail, 6), None);
        tail.applied(5);
        assert_eq!((tail.applied_index(), tail.last_index(), tail.in_flight()), (5, 7, 3));
        tail.written(1);
        assert_eq!(tail.in_flight(), 2, "durable, and not applied");
    }

    #[test]
    fn what_another_leader_has_replaces_what_is_not_committed() {
        let mut tail = Tail::new(4, 10, Vec::new(), &[]);
        tail.append(&entry(5, 2, 10, 12));
        tail.append(&entry(6, 2, 12, 13));
        tail.write(1, 0);
        tail.append(&entry(6, 3, 12, 19));
        assert_eq!((tail.last_index(), tail.last_revision()), (6, 19));
        tail.written(1);
        assert_eq!(taken(&mut tail, 5), Some(5));
        tail.applied(5);
        assert_eq!(tail.in_flight(), 1, "the write was of the entry that is gone");
        tail.restart_with(9, 40);
        assert_eq!((tail.last_index(), tail.last_revision()), (9, 40));
    }

    #[test]
    fn nothing_behind_an_entry_that_is_missed_is_applied_before_its_copy_is_here() {
        let fifth = entry(5, 2, 10, 12);
        let sixth = entry(6, 2, 12, 14);
        let missed = LogEntry { payload: Bytes::new(), ..LogEntry::of(&fifth, 10).unwrap() };
        let pending = vec![missed, LogEntry::of(&sixth, 12).unwrap()];
        let mut tail = Tail::new(4, 10, pending, &[5]);
        // The leader goes on behind what is in the log.
        assert_eq!(tail.append(&entry(7, 3, 14, 15)).revision_before, 14);
        assert_eq!(taken(&mut tail, 7), None);
        assert_eq!(tail.repair(&entry(5, 3, 10, 12)), None, "another term's");
        assert_eq!(tail.repair(&sixth), None, "it is here");
        assert_eq!(tail.repair(&fifth), LogEntry::of(&fifth, 10));
        assert_eq!((taken(&mut tail, 7), taken(&mut tail, 7)), (Some(5), Some(6)));
    }

    impl Tail {
        fn restart_with(&mut self, index: u64, revision: Revision) {
            self.restart(index, revision);
            assert!(self.get(index).is_none());
        }
    }

    #[test]
    fn a_snapshot_keeps_what_is_behind_it() {
        let mut tail = Tail::new(4, 10, Vec::new(), &[]);
        for index in 5..=7 {
            tail.append(&entry(index, 2, 5 + index as Revision, 6 + index as Revision));
        }
        tail.restart(6, 12);
        assert_eq!((tail.applied_index(), tail.last_index()), (6, 7));
        assert_eq!(taken(&mut tail, 7), Some(7));
    }

    #[test]
    #[should_panic(expected = "does not follow")]
    fn a_gap_in_revisions_is_no_entry() {
        let empty = Entry { data: Bytes::from_static(b"12345678901234567"), ..entry(5, 2, 0, 0) };
        Tail::new(4, 10, Vec::new(), &[]).append(&empty);
    }
}
