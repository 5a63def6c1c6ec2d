//! The thread that preallocates segments, indexes and packs full ones, removes released
//! ones and raises the format of the directory.
//!
//! A released segment becomes a spare (`NAME.spare`) and is later renamed to be the next segment.
//! So does the old file of a packed one. Its blocks are already allocated, and its old frames are invalid under the new sequence number.

use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, TryRecvError};
use std::thread::JoinHandle;
use std::time::Duration;

use super::state::{Shared, State};
use crate::log::segment::{SegmentBytes, file_name};
use crate::runtime::disk::DirectoryFormat;
use crate::runtime::disk::directory::FORMAT_MEMBERS;
use crate::runtime::disk::error::LogFailure;
use crate::runtime::disk::file::{OpenMode, SegmentFile, create_zeroed, install, is_packed};
use crate::runtime::disk::fs::{self, sync_directory};
use crate::runtime::disk::history::HistoryReader;
use crate::runtime::disk::history::files::{extract_next, history_file};
use crate::runtime::disk::history::keys::key_file;
use crate::runtime::disk::history::pack::{Packed, Packing};
use crate::runtime::disk::recovery::newest;
use crate::runtime::local::AbortOnPanic;
use crate::runtime::simulated;
use crate::space::Space;

/// Delay before retrying to release or pack a segment.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);

/// Maximum number of spare segments.
const SPARES: usize = 2;

pub(crate) enum Command {
    Prepare {
        sequence: u64,
        /// The size if space is ample, and the size that a waiting frame needs.
        capacity: u64,
        needed: u64,
    },
    /// Measure the free space.
    Measure,
    /// Write the key index of a full segment.
    IndexKeys {
        sequence: u64,
    },
    /// Recycle or delete a segment that left the WAL.
    Release(Arc<SegmentFile>),
    /// Take the segments whose entries all precede this index out of the WAL, and keep their
    /// revisions in history files.
    KeepOnlyHistory {
        before: u64,
    },
    /// Raise the directory to the format of a cluster member.
    RaiseFormat,
    Stop,
}

/// The thread's handle. Dropping it joins the thread.
pub(crate) struct Preparer {
    commands: Sender<Command>,
    thread: Option<JoinHandle<()>>,
}

/// What the thread works with.
pub(crate) struct Work {
    pub(crate) shared: Arc<Shared>,
    pub(crate) commands: Receiver<Command>,
    pub(crate) files: Files,
    pub(crate) history: HistoryReader,
    /// Segments are packed once it is dense.
    pub(in crate::runtime) format: DirectoryFormat,
    /// The data directory.
    pub(crate) root: PathBuf,
}

impl Work {
    fn run(mut self) {
        while let Some(command) = self.next_command() {
            if matches!(command, Command::Stop) {
                return self.carry_out_and_release(command);
            }
            self.carry_out(command);
        }
    }

    /// Returns the next command, and does the work that can wait while there is none. `None` when
    /// the channel is closed.
    fn next_command(&mut self) -> Option<Command> {
        loop {
            match self.commands.try_recv() {
                Ok(command) => return Some(command),
                Err(TryRecvError::Disconnected) => return None,
                Err(TryRecvError::Empty) => {}
            }
            if !self.files.release_next() && !self.shrink_next() {
                match self.commands.recv_timeout(RETRY_INTERVAL) {
                    // An idle store needs no spares.
                    Err(RecvTimeoutError::Timeout) => self.files.delete_spares(),
                    result => return result.ok(),
                }
            }
        }
    }

    /// Makes one sealed segment take less space. Returns false if none is waiting.
    fn shrink_next(&mut self) -> bool {
        let Work { shared, files, history, .. } = self;
        let is_stopping = || shared.lock().stopping;
        if !self.format.is_dense() || is_stopping() {
            return false;
        }
        match extract_next(&files.wal, history, files.history_before, &is_stopping) {
            Ok(Some(segment)) => {
                files.released.push_back(segment);
                return true;
            }
            Ok(None) => {}
            Err(error) => {
                // The next snapshot asks again.
                files.history_before = 0;
                if !is_stopping() {
                    tracing::warn!(
                        "WAL entries that change no revision cannot be released: {error}. It is \
                         tried again after the next snapshot; until then the WAL grows"
                    );
                }
            }
        }
        match files.packing.pack_next(history, &is_stopping) {
            Packed::Nothing => return false,
            Packed::Done => {}
            Packed::Freed(old) => {
                // If this fails, the next start deletes the file.
                let _ = files.recycle_packed(&old, history.newest_segment());
            }
        }
        true
    }

    /// Prepares a segment. On a full disk, first makes space by packing others.
    fn prepare(
        &mut self,
        sequence: u64,
        sizes: (u64, u64),
    ) -> Result<Arc<SegmentFile>, LogFailure> {
        loop {
            let prepared = self.files.prepare(sequence, sizes, &self.shared);
            let is_full = prepared.as_ref().is_err_and(|failure| failure.out_of_space);
            if !is_full || !(self.files.release_next() || self.shrink_next()) {
                return prepared;
            }
        }
    }

    fn carry_out(&mut self, command: Command) {
        let shared = Arc::clone(&self.shared);
        match command {
            // The next segment meets the same error, and reports it.
            Command::Measure => drop(self.files.measure(&shared)),
            Command::Prepare { sequence, capacity, needed } => {
                match self.prepare(sequence, (capacity, needed)) {
                    Ok(segment) => shared.add_prepared(segment),
                    Err(failure) => shared.change(|state| state.prepare_failed(failure)),
                }
            }
            Command::IndexKeys { sequence } => self.history.write_keys(sequence),
            Command::Release(segment) => self.files.released.push_back(segment),
            Command::KeepOnlyHistory { before } => self.files.history_before = before,
            Command::RaiseFormat => match self.format.raise(FORMAT_MEMBERS) {
                Ok(()) => shared.change(State::format_raised),
                Err(error) => {
                    let path = self.root.join("FORMAT");
                    let failure = LogFailure::new(&path, 0, "raising the format", &error);
                    shared.change(|state| state.fail(failure));
                }
            },
            Command::Stop => {}
        }
    }

    /// Carries out a command, then releases every segment that can be released. A simulation, which
    /// has no thread that waits for commands, also shrinks some segments.
    pub(crate) fn carry_out_and_release(&mut self, command: Command) {
        self.carry_out(command);
        let shrinks = || simulated::is_entered() && simulated::at_most(2) == 1;
        while self.files.release_next() || (shrinks() && self.shrink_next()) {}
    }

    pub(crate) fn try_receive(&self) -> Option<Command> {
        self.commands.try_recv().ok()
    }

    /// Carries out the next command. Returns false if there is none.
    pub(crate) fn carry_out_next(&mut self) -> bool {
        self.try_receive().map(|command| self.carry_out_and_release(command)).is_some()
    }
}

impl Preparer {
    pub(crate) fn spawn(commands: Sender<Command>, work: Work) -> io::Result<Preparer> {
        let thread = mainstay_runtime::thread::spawn("log-prepare", move || {
            let _guard = AbortOnPanic::begin();
            work.run();
        })?;
        Ok(Preparer { commands, thread: Some(thread) })
    }

    /// The handle of a preparer whose [`Work`] the simulated writer does.
    pub(crate) fn without_thread(commands: Sender<Command>) -> Preparer {
        Preparer { commands, thread: None }
    }

    pub(crate) fn release(&self, segments: Vec<Arc<SegmentFile>>) {
        for segment in segments {
            // If the thread has exited, the next start releases the segment.
            let _ = self.commands.send(Command::Release(segment));
        }
    }

    /// See [`Command::KeepOnlyHistory`].
    pub(crate) fn keep_only_history(&self, before: u64) {
        // If the thread has exited, the segments stay.
        let _ = self.commands.send(Command::KeepOnlyHistory { before });
    }
}

impl Drop for Preparer {
    fn drop(&mut self) {
        let _ = self.commands.send(Command::Stop);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// Whether preparation, at progress `done`, is on schedule for a current segment that is `used`
/// full. It starts at one quarter, unless a write is waiting, and should finish by three quarters.
pub(crate) fn has_time(used: f64, done: f64) -> bool {
    const START: f64 = 0.25;
    /// Slack, so that the first write does not already count as late.
    const HEAD_START: f64 = 0.3;
    const READY: f64 = 0.75;
    (START..HEAD_START + (READY - HEAD_START) * done).contains(&used)
}

/// An earlier attempt may have completed this step.
fn ignore_not_found(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Segment files outside the WAL.
pub(crate) struct Files {
    wal: PathBuf,
    mode: OpenMode,
    /// The size of spare segments.
    segment_bytes: u64,
    spares: Vec<PathBuf>,
    /// Segments to release, oldest first. The order ensures that a crash leaves no gap in the WAL.
    released: VecDeque<Arc<SegmentFile>>,
    /// The last release failed and a warning was logged.
    release_failed: bool,
    packing: Packing,
    /// The segments whose entries all precede this index leave the WAL for history files.
    history_before: u64,
}

impl Files {
    /// Releases the oldest segment, and returns whether it did. A failure only leaves the WAL larger; it is retried later and
    /// at the next start.
    fn release_next(&mut self) -> bool {
        let Some(segment) = self.released.pop_front() else { return false };
        match self.release(&segment) {
            Ok(()) => {
                self.release_failed = false;
                true
            }
            Err(error) => {
                if !self.release_failed {
                    tracing::warn!(
                        "{} is no longer needed but cannot be removed: {error}. It \
                         is retried every {} seconds; until then the log grows",
                        segment.path.display(),
                        RETRY_INTERVAL.as_secs()
                    );
                }
                self.release_failed = true;
                self.released.push_front(segment);
                false
            }
        }
    }

    /// Adopts the spares of an earlier run, and deletes temporary files and orphaned key indexes.
    pub(crate) fn open(wal: &Path, mode: OpenMode, segment_bytes: u64) -> io::Result<Files> {
        let mut files = Files {
            wal: wal.to_owned(),
            mode,
            segment_bytes,
            spares: Vec::new(),
            released: VecDeque::new(),
            release_failed: false,
            packing: Packing::default(),
            history_before: 0,
        };
        for path in fs::list(wal)? {
            let is = |extension| path.extension().is_some_and(|found| found == extension);
            if is("spare") {
                files.keep_or_delete(path)?;
            } else if (is("tmp") && !newest::is_marker(&path))
                || (is("keys")
                    && !fs::exists(&path.with_extension("log"))
                    && !fs::exists(&history_file(&path)))
            {
                fs::remove_file(&path)?;
            }
        }
        Ok(files)
    }

    pub(crate) fn prepare(
        &mut self,
        sequence: u64,
        sizes: (u64, u64),
        shared: &Shared,
    ) -> Result<Arc<SegmentFile>, LogFailure> {
        let path = self.wal.join(file_name(sequence));
        let prepared = self.make(sequence, sizes, shared);
        prepared
            .map(Arc::new)
            .map_err(|error| LogFailure::new(&path, 0, "preparing the next segment", &error))
    }

    fn delete_spares(&mut self) {
        self.spares.retain(|spare| ignore_not_found(fs::remove_file(spare)).is_err());
    }

    /// Spares must not make a disk full.
    fn measure(&mut self, shared: &Shared) -> io::Result<Space> {
        if shared.is_low_on_space.load(Ordering::Relaxed) {
            self.delete_spares();
        }
        shared.measure(&self.wal)
    }

    fn make(
        &mut self,
        sequence: u64,
        (wanted, needed): (u64, u64),
        shared: &Shared,
    ) -> io::Result<SegmentFile> {
        let spare = if needed <= self.segment_bytes { self.spares.pop() } else { None };
        let draft = match spare {
            Some(spare) => spare,
            None => {
                let capacity = self
                    .measure(shared)?
                    .segment_bytes(wanted, needed)
                    .ok_or(io::ErrorKind::StorageFull)?;
                let draft = self.wal.join(format!("{}.tmp", file_name(sequence)));
                let is_urgent = |done| shared.lock().outruns_preparing(done);
                if let Err(error) = create_zeroed(&draft, capacity, self.mode.direct, is_urgent) {
                    // Free the space of the partial file.
                    let _ = fs::remove_file(&draft);
                    return Err(error);
                }
                self.measure(shared)?;
                draft
            }
        };
        install(&draft, &self.wal, sequence)?;
        newest::record(&self.wal, sequence)?;
        SegmentFile::open(&self.wal, sequence, self.mode)
    }

    fn release(&mut self, segment: &Arc<SegmentFile>) -> io::Result<()> {
        if segment.is_history() || !fs::exists(&history_file(&segment.path)) {
            // The key index may not exist.
            let _ = fs::remove_file(&key_file(&segment.path));
        }
        // The history index dropped its reference, so no new reader can appear.
        if Arc::strong_count(segment) == 1 && !segment.is_packed() {
            let spare = segment.path.with_extension("spare");
            ignore_not_found(fs::rename(&segment.path, &spare))?;
            if fs::exists(&spare) {
                self.keep_or_delete(spare)?;
            }
        } else {
            // It is too small to reuse, or a reader still has it open.
            ignore_not_found(fs::remove_file(&segment.path))?;
        }
        sync_directory(&self.wal)
    }

    /// Makes the old file of a packed segment the spare for the one after `newest`, unless that has
    /// its file already.
    fn recycle_packed(&mut self, old: &Path, newest: u64) -> io::Result<()> {
        if !self.spares.is_empty() || fs::exists(&self.wal.join(file_name(newest + 1))) {
            return fs::remove_file(old);
        }
        let spare = old.with_extension("").with_extension("spare");
        fs::rename(old, &spare)?;
        self.keep_or_delete(spare)
    }

    fn keep_or_delete(&mut self, spare: PathBuf) -> io::Result<()> {
        let standard = fs::metadata(&spare)?.length == self.segment_bytes && !is_packed(&spare)?;
        if standard && self.spares.contains(&spare) {
            return Ok(());
        }
        if standard && self.spares.len() < SPARES {
            self.spares.push(spare);
            return Ok(());
        }
        fs::remove_file(&spare)
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn preparation_is_urgent_when_requested_early_or_behind() {
        for (used, done, expected) in [
            (0.1, 0.5, false),
            (0.26, 0.0, true),
            (0.5, 0.1, false),
            (0.5, 0.6, true),
            (0.76, 0.99, false),
        ] {
            assert_eq!(super::has_time(used, done), expected, "{used} used, {done} done");
        }
    }
}
