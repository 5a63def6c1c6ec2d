//! Builds a new data directory from imported data.

use std::path::Path;
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::thread;
use std::time::Duration;

use bytes::Bytes;

use crate::driver::disk::block_on::block_on;
use crate::driver::disk::{DataDirectory, DiskError, LogOptions, LogWriter, fs};
use crate::effect::{Batch, Control, Effect, Item};
use crate::log::encode::encode;
use crate::log::replay::{Commitment, LogPosition};
use crate::record::Revision;
use crate::{limits, revision_jump};

/// Maximum batches in flight. Each is about [`limits::ENTRY_BYTES`].
pub(super) const IN_FLIGHT_MAX: u64 = 8;

/// The Raft term of the written entries: that of a member elected once.
pub(super) const TERM: u64 = 1;

/// Builds a new data directory.
///
/// Add effects and controls in the order in which the store should apply them. Revisions must
/// ascend. They may have gaps only in history that is compacted afterwards.
pub struct DirectoryBuilder {
    writer: LogWriter,
    reached: LogPosition,
    items: Vec<Item>,
    bytes: usize,
    /// The revision of the last effect.
    revision: Revision,
    /// Number of batches appended to the WAL.
    appended: u64,
}

impl DirectoryBuilder {
    /// Creates the directory, which must be empty or absent.
    pub fn create(path: &Path) -> Result<DirectoryBuilder, DiskError> {
        if fs::list(path).is_ok_and(|entries| !entries.is_empty()) {
            return Err(DiskError::NotEmpty { path: path.to_owned() });
        }
        DirectoryBuilder::resume(path, |_| {})
    }

    /// Continues a directory that only builders have written. `visit` gets the batches that it has.
    pub fn resume(
        path: &Path,
        mut visit: impl FnMut(&Batch),
    ) -> Result<DirectoryBuilder, DiskError> {
        let mut recovery = DataDirectory::open(path)?.recover(Commitment::EveryEntry)?;
        while let Some(batch) = recovery.next_batch()? {
            visit(&batch);
        }
        let log = recovery.start(LogOptions { prefer_threads: false, ..LogOptions::default() })?;
        let reached = log.replayed.reached;
        let revision = reached.revision;
        Ok(DirectoryBuilder {
            writer: log.writer,
            reached,
            items: Vec::new(),
            bytes: 0,
            revision,
            appended: 0,
        })
    }

    /// The current revision.
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// Adds the changes of one revision. Blocks while the disk is behind.
    ///
    /// Panics if the revision is not greater than the current one.
    pub fn effect(&mut self, effect: Effect) -> Result<(), DiskError> {
        assert!(effect.revision > self.revision, "revisions ascend");
        self.reach(effect.revision - 1)?;
        self.revision = effect.revision;
        self.bytes += effect.bytes();
        self.items.push(Item::Effect(effect));
        self.flush_if_large()
    }

    /// Adds a control record, which takes no revision.
    pub fn control(&mut self, control: Control) -> Result<(), DiskError> {
        const ABOUT_BYTES: usize = 64;
        let content = match &control {
            Control::Document { content, .. } => content.len(),
            Control::LeaseCheckpoint { remaining } => remaining.len() * ABOUT_BYTES,
            _ => 0,
        };
        self.bytes += ABOUT_BYTES + content;
        self.items.push(Item::Control(control));
        self.flush_if_large()
    }

    /// Has the store's first leader [jump](crate::revision_jump) over all revisions of earlier histories.
    /// The data ends at `revision`.
    pub fn ask_for_revision_jump(&mut self, revision: Revision) -> Result<(), DiskError> {
        let name = Bytes::from_static(revision_jump::DOCUMENT);
        self.control(Control::Document { name, content: revision_jump::encode(revision) })
    }

    /// Advances to `revision` without changing any key. Does nothing if it is not greater.
    pub fn advance(&mut self, revision: Revision) -> Result<(), DiskError> {
        let revision = revision.max(self.revision);
        self.reach(revision)?;
        self.revision = revision;
        Ok(())
    }

    /// Advances to `revision` if it is greater, and makes everything durable.
    pub fn finish(mut self, revision: Revision) -> Result<(), DiskError> {
        self.advance(revision)?;
        self.sync()?;
        block_on(self.writer.close())
    }

    /// Makes everything durable that was added so far.
    pub fn sync(&mut self) -> Result<(), DiskError> {
        self.flush()?;
        self.wait(self.appended)
    }

    /// Skips to `revision` in an entry of its own if the gap is too large for one entry or segment.
    fn reach(&mut self, revision: Revision) -> Result<(), DiskError> {
        if revision - self.reached.revision < limits::LOG_SEGMENT_REVISIONS {
            return Ok(());
        }
        self.flush()?;
        self.revision = revision;
        self.flush()
    }

    fn flush_if_large(&mut self) -> Result<(), DiskError> {
        if self.bytes < limits::ENTRY_BYTES { Ok(()) } else { self.flush() }
    }

    fn flush(&mut self) -> Result<(), DiskError> {
        let batch = Batch {
            index: self.reached.index + 1,
            term: TERM,
            revision_before: self.reached.revision,
            revision_after: self.revision,
            items: std::mem::take(&mut self.items),
        };
        self.bytes = 0;
        if batch.items.is_empty() && batch.revision_before == batch.revision_after {
            return Ok(());
        }
        self.reached =
            LogPosition { index: batch.index, term: TERM, revision: batch.revision_after };
        self.appended = self.writer.append(encode(&batch))?;
        self.wait(self.appended.saturating_sub(IN_FLIGHT_MAX))
    }

    /// Waits until `appends` entries are durable. A full disk is an error, because nothing else
    /// will free space.
    fn wait(&self, appends: u64) -> Result<(), DiskError> {
        const PAUSE: Duration = Duration::from_micros(200);
        while self.writer.durable_now() < appends {
            let durable = pin!(self.writer.durable(appends - 1));
            match durable.poll(&mut Context::from_waker(Waker::noop())) {
                Poll::Ready(durable) => durable.map(|_| ())?,
                Poll::Pending => match self.writer.space_warning() {
                    Some(failure) => return Err(failure.into()),
                    None => thread::sleep(PAUSE),
                },
            }
        }
        Ok(())
    }
}
