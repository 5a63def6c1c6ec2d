//! A snapshot transfer to a peer: the snapshot file and the log entries that it needs.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_raft::EntriesWanted;
use mainstay_runtime::timing::background::Kind;

use super::deletable::DeletableFile;
use super::draft::Verification;
use super::file::SnapshotFile;
use super::folder::SnapshotFolder;
use crate::driver::disk::Urgency;
use crate::driver::disk::fs::{self, Access, File};
use crate::driver::disk::history::HistoryReader;
use crate::driver::disk::history::entries::EntriesRead;
use crate::snapshot::SnapshotBytes;
use crate::snapshot::transfer::{PROLOGUE_BYTES, Prologue, entry_header};

/// Bytes of entries per read.
const READ_BYTES: usize = 1 << 20;

/// The transfer as randomly readable bytes. The same snapshot always gives the same bytes.
#[derive(Debug)]
pub(crate) struct Outgoing {
    snapshot: Arc<SnapshotFile>,
    prologue: Prologue,
    /// The entries, in an unlinked file.
    entries: DeletableFile,
}

impl Outgoing {
    /// Prepares the transfer by copying the snapshot's entries from the WAL. Blocks.
    pub(crate) fn prepare(
        snapshot: Arc<SnapshotFile>,
        history: &HistoryReader,
        folder: &SnapshotFolder,
    ) -> io::Result<Outgoing> {
        let mut job = history.scheduler.job(Kind::CatchUp);
        let verify = |mut verification: Verification| {
            while let Some(bytes) = verification.next(job.step_bytes(Urgency::Awaited))? {
                job.step_blocking(bytes, Urgency::Awaited);
            }
            Ok(())
        };
        // The receiver would find damage only at the end, and ask for the same file again.
        Verification::reopen(folder, &snapshot)
            .and_then(verify)
            .inspect_err(|_| snapshot.condition.suspect())
            .map_err(io::Error::other)?;
        let entries = unlinked_file(folder)?;
        let from = snapshot.layout().header.index + 1;
        let to = snapshot.layout().footer.end.index;
        let mut next = from;
        let mut entries_bytes = 0;
        while next <= to {
            let wanted = EntriesWanted { from: next, to, max_bytes: READ_BYTES };
            let read = history.entries_blocking(wanted).map_err(io::Error::other)?;
            let EntriesRead::Entries(read) = read else {
                return Err(io::Error::other(format!("cannot send entry {next}: {read:?}")));
            };
            for entry in &read {
                let header = entry_header(entry);
                entries.write_all_at(&header, entries_bytes)?;
                entries.write_all_at(&entry.payload, entries_bytes + header.len() as u64)?;
                entries_bytes += (header.len() + entry.payload.len()) as u64;
                job.step_blocking(entry.payload.len() as u64, Urgency::Awaited);
                next = entry.index + 1;
            }
        }
        let prologue = Prologue { file_bytes: snapshot.length(), entries_bytes };
        Ok(Outgoing { snapshot, prologue, entries: entries.into() })
    }

    /// The snapshot's last index and its fingerprint.
    pub(crate) fn name(&self) -> (u64, u64) {
        let layout = self.snapshot.layout();
        (layout.footer.end.index, layout.fingerprint())
    }

    pub(crate) fn snapshot(&self) -> &Arc<SnapshotFile> {
        &self.snapshot
    }

    /// Reads up to `max_bytes` at `offset`, and returns whether that reached the end.
    pub(crate) fn read(&self, offset: u64, max_bytes: usize) -> io::Result<(Bytes, bool)> {
        let total = self.prologue.total_bytes().expect("of files that are there");
        let length = total.saturating_sub(offset).min(max_bytes as u64) as usize;
        let mut buffer = vec![0; length];
        let prologue = self.prologue.encode();
        let file_at = PROLOGUE_BYTES as u64;
        let entries_at = file_at + self.prologue.file_bytes;
        let mut done = 0;
        while done < length {
            let at = offset + done as u64;
            let part = |end: u64| ((end - at) as usize).min(length - done);
            let count = if at < file_at {
                let count = part(file_at);
                buffer[done..done + count].copy_from_slice(&prologue[at as usize..][..count]);
                count
            } else if at < entries_at {
                let count = part(entries_at);
                self.snapshot.read(at - file_at, &mut buffer[done..done + count])?;
                count
            } else {
                let count = length - done;
                self.entries.read_exact_at(&mut buffer[done..], at - entries_at)?;
                count
            };
            done += count;
        }
        Ok((buffer.into(), offset + length as u64 >= total))
    }
}

fn unlinked_file(folder: &SnapshotFolder) -> io::Result<File> {
    let path = folder.path().join("sending.tmp");
    let file = fs::open(&path, Access::CREATE)?;
    fs::remove_file(&path)?;
    Ok(file)
}
