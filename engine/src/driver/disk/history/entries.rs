//! Reads WAL entries by index, for followers that lag behind Raft's in-memory log and for a member
//! whose apply backlog exceeds it.

use mainstay_raft::{Damage, EntriesWanted, EntryKind};
use mainstay_runtime::blocking;
use mainstay_runtime::memory::spill::Buffer;

use super::frames::Frames;
use super::index::Extent;
use super::{HistoryError, HistoryReader};
use crate::log::frame::{FrameHeader, FrameKind, frame_bytes};
use crate::log::replay::entry_of;
use crate::sequencer::LogEntry;

/// The result of reading a range of entries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EntriesRead {
    /// A non-empty prefix of the range.
    Entries(Vec<LogEntry>),
    /// The entries were compacted.
    Compacted,
    /// The first entry is damaged.
    Damaged(Damage),
    /// The entries are not durable yet, or were overwritten.
    Absent,
}

/// The entries read so far.
struct Collected {
    wanted: EntriesWanted,
    bytes: usize,
    entries: Vec<LogEntry>,
    damage: Option<Damage>,
}

impl HistoryReader {
    /// Reads entries from `wanted.from`: at least one, and about `wanted.max_bytes` in total. Runs
    /// on the blocking thread pool.
    ///
    /// # Errors
    /// A frame header is unreadable.
    pub async fn entries(&self, wanted: EntriesWanted) -> Result<EntriesRead, HistoryError> {
        let reader = self.clone();
        blocking(move || reader.entries_blocking(wanted)).await
    }

    /// Blocking version of [`entries`](HistoryReader::entries).
    pub fn entries_blocking(&self, wanted: EntriesWanted) -> Result<EntriesRead, HistoryError> {
        self.retry_after_release(|| self.try_to_read_entries(wanted))
    }

    fn try_to_read_entries(&self, wanted: EntriesWanted) -> Result<EntriesRead, HistoryError> {
        let mut found = Collected { wanted, bytes: 0, entries: Vec::new(), damage: None };
        if wanted.from <= self.begins_after_index() {
            return Ok(EntriesRead::Compacted);
        }
        let mut next = self.outlined(|index| Ok(index.find_entry(wanted.from)))?;
        while let Some(stretch) = next {
            if found.read(&stretch, self.salt)? {
                break;
            }
            next = self.outlined(|index| Ok(index.after(stretch.file.sequence, stretch.end)))?;
        }
        Ok(match found {
            Collected { entries, .. } if !entries.is_empty() => EntriesRead::Entries(entries),
            Collected { damage: Some(damage), .. } => EntriesRead::Damaged(damage),
            // The segment may have been released during the read.
            _ if wanted.from <= self.begins_after_index() => EntriesRead::Compacted,
            _ => EntriesRead::Absent,
        })
    }
}

impl Collected {
    fn next_index(&self) -> u64 {
        self.entries.last().map_or(self.wanted.from, |last| last.index + 1)
    }

    /// Reads entries from an extent. Returns whether the read is complete.
    fn read(&mut self, stretch: &Extent, salt: u64) -> Result<bool, HistoryError> {
        let mut frames = Frames::of(stretch, salt);
        while let Some((offset, read)) = frames.next()? {
            let header = read.header;
            if !header.kind.is_entry() || !stretch.is_current(&header) {
                continue;
            }
            let next = self.next_index();
            if header.index < next {
                continue;
            }
            let length = header.payload_length as usize;
            let is_first = self.entries.is_empty();
            // Count the frame size: the receiver needs that much WAL space.
            let room = frame_bytes(length);
            let fits = is_first || self.bytes + room <= self.wanted.max_bytes;
            // A gap in the indexes means that a segment was released.
            if header.index > next.min(self.wanted.to) || !fits {
                return Ok(true);
            }
            match frames.payload(offset, &read) {
                Ok(payload) => {
                    self.bytes += room;
                    self.entries.push(entry_of(&header, Buffer::copy_of(payload).into()));
                }
                Err(_) if is_first => {
                    self.damage = Some(damage_of(&header));
                    return Ok(true);
                }
                Err(_) => return Ok(true),
            }
        }
        Ok(self.next_index() > self.wanted.to)
    }
}

fn damage_of(header: &FrameHeader) -> Damage {
    let kind = match header.kind {
        FrameKind::Membership => EntryKind::Membership,
        _ => EntryKind::Normal,
    };
    Damage { index: header.index, term: header.term, kind }
}
