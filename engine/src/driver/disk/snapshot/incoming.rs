//! Verifies and installs a fully received snapshot.
//!
//! When the transfer of a snapshot from entry S to entry E is complete, the receiver:
//!
//! * copies the snapshot to a temporary file, syncs and renames it, and verifies it and the
//!   entries;
//! * loads it into memory;
//! * appends a restart frame at S, the entries up to E, and a hard state that commits them;
//! * switches to the new state, releases the earlier WAL and snapshots, and deletes the received
//!   files.
//!
//! A crash before the append leaves the old WAL and a snapshot that it does not reach. A crash
//! during it leaves an incomplete WAL. In both cases the next start finds the received files and
//! repeats the append.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_runtime::memory::spill::Buffer;

use super::draft::{IO_BYTES, Verification};
use super::file::SnapshotFile;
use super::folder::SnapshotFolder;
use super::partial::Partial;
use crate::driver::disk::fs::{self, Access, FileHandle};
use crate::sequencer::LogEntry;
use crate::snapshot::transfer::{ENTRY_HEADER_BYTES, EntryHeader, PROLOGUE_BYTES, Prologue};

/// A fully received snapshot transfer.
#[derive(Debug)]
pub struct Incoming {
    file: Arc<dyn FileHandle>,
    prologue: Prologue,
}

/// A cursor over the log entries of a snapshot transfer.
#[derive(Debug)]
pub struct IncomingEntries {
    file: Arc<dyn FileHandle>,
    next: u64,
    end: u64,
}

fn invalid(reason: &str) -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidData,
        format!("the received snapshot is invalid: {reason}"),
    )
}

impl Incoming {
    /// Opens the transfer; `None` if it is incomplete.
    pub fn open(partial: &Partial) -> io::Result<Option<Incoming>> {
        let (Some((_, length)), Some(file)) = (partial.state(), partial.handle()) else {
            return Ok(None);
        };
        let mut beginning = [0; PROLOGUE_BYTES];
        if length < beginning.len() as u64 {
            return Ok(None);
        }
        file.read_exact_at(&mut beginning, 0)?;
        let prologue = Prologue::decode(&beginning);
        let prologue = prologue.ok_or_else(|| invalid("its prologue is damaged"))?;
        if prologue.total_bytes() != Some(length) {
            return Ok(None);
        }
        Ok(Some(Incoming { file, prologue }))
    }

    /// Verifies the snapshot and durably adds it to the snapshot directory. It takes effect only
    /// once the WAL refers to it.
    pub(crate) fn install_file(&self, folder: &SnapshotFolder) -> io::Result<Arc<SnapshotFile>> {
        let draft = folder.path().join("received.tmp");
        let output = fs::open(&draft, Access::CREATE)?;
        let mut buffer = Vec::new();
        for offset in (0..self.prologue.file_bytes).step_by(IO_BYTES) {
            buffer.resize((self.prologue.file_bytes - offset).min(IO_BYTES as u64) as usize, 0);
            self.file.read_exact_at(&mut buffer, PROLOGUE_BYTES as u64 + offset)?;
            output.write_all_at(&buffer, offset)?;
        }
        output.sync_all()?;
        let index = folder.adopt(&draft)?;
        let path = folder.file(index);
        let checked = folder
            .read(index)
            .map(Arc::new)
            .and_then(|file| Verification::new(Arc::clone(&file)).finish().map(|()| file));
        match checked {
            Ok(file) => {
                folder.sync()?;
                Ok(file)
            }
            Err(error) => {
                fs::remove_file(&path)?;
                Err(io::Error::other(error))
            }
        }
    }

    /// The entries between the snapshot's first and last index.
    pub fn entries(&self) -> IncomingEntries {
        let next = PROLOGUE_BYTES as u64 + self.prologue.file_bytes;
        IncomingEntries {
            file: Arc::clone(&self.file),
            next,
            end: next + self.prologue.entries_bytes,
        }
    }
}

impl IncomingEntries {
    /// Returns the next entries; empty at the end.
    pub fn next_batch(&mut self, max_bytes: usize, max: usize) -> io::Result<Vec<LogEntry>> {
        let mut batch = Vec::new();
        let mut bytes = 0;
        while bytes < max_bytes
            && batch.len() < max
            && let Some(entry) = self.next_entry()?
        {
            bytes += entry.payload.len();
            batch.push(entry);
        }
        Ok(batch)
    }

    /// Returns the next entry; `None` at the end.
    pub(crate) fn next_entry(&mut self) -> io::Result<Option<LogEntry>> {
        if self.next >= self.end {
            return Ok(None);
        }
        let mut header = [0; ENTRY_HEADER_BYTES];
        self.file.read_exact_at(&mut header, self.next)?;
        let header = EntryHeader::decode(&header).ok_or_else(|| invalid("an invalid entry"))?;
        self.next += ENTRY_HEADER_BYTES as u64;
        let length = header.payload_length as u64;
        if length > self.end.saturating_sub(self.next) {
            return Err(invalid("an entry that is too long"));
        }
        let mut payload = Buffer::zeroed(header.payload_length);
        self.file.read_exact_at(&mut payload, self.next)?;
        self.next += length;
        let entry = header.with(Bytes::from(payload));
        entry.map(Some).ok_or_else(|| invalid("a changed entry"))
    }
}
