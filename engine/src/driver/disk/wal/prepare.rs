//! The thread that preallocates segments, indexes and packs full ones, removes released
//! ones and raises the format of the directory.
//!
//! Filling and packing take their steps from the [scheduler](crate::driver::disk::scheduler). Between two
//! steps the thread carries out other commands, so the next segment never waits for a packing.

use std::io;
use std::mem::{replace, take};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, TryRecvError};
use std::thread::JoinHandle;

use mainstay_runtime::local::AbortOnPanic;
use mainstay_runtime::timer::monotonic_ms;
use mainstay_runtime::timing::background::Kind;

use super::spares::{Files, RETRY_INTERVAL};
use super::state::{Shared, State};
use crate::driver::disk::directory::FORMAT_MEMBERS;
use crate::driver::disk::error::LogFailure;
use crate::driver::disk::file::{SegmentFile, create_zeroed, install};
use crate::driver::disk::history::HistoryReader;
use crate::driver::disk::history::files::extract_next;
use crate::driver::disk::history::pack::{Packed, Packing};
use crate::driver::disk::recovery::newest;
use crate::driver::disk::{DirectoryFormat, DiskJob, Urgency, fs};
use crate::driver::simulated;
use crate::limits::BACKGROUND_STEP_BYTES;
use crate::log::segment::file_name;
use crate::space::Space;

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
    pub(in crate::driver) format: DirectoryFormat,
    /// The data directory.
    pub(crate) root: PathBuf,
    pub(crate) progress: Progress,
}

#[derive(Default)]
pub(crate) struct Progress {
    packing: Packing,
    /// The segments whose entries all precede this index leave the WAL for history files.
    history_before: u64,
    /// A segment is being copied, so none may be released, and no other be copied.
    is_shrinking: bool,
    has_stop: bool,
    /// The end of the WAL at the last look, and the time from which it is idle unless it grows.
    seen_position: u64,
    idle_from_ms: u64,
}

impl Work {
    fn run(mut self) {
        while let Some(command) = self.next_command() {
            self.carry_out(command);
        }
        while self.release_next() {}
        self.shared.scheduler.finish_deletions();
    }

    /// Returns the next command, and does the work that can wait while there is none. `None` at the end.
    fn next_command(&mut self) -> Option<Command> {
        while !self.progress.has_stop {
            match self.commands.try_recv() {
                Ok(command) => return Some(command),
                Err(TryRecvError::Disconnected) => return None,
                Err(TryRecvError::Empty) => {}
            }
            if !self.release_next() && !self.shrink_next() && !self.progress.has_stop {
                self.delete_spares_if_idle();
                match self.commands.recv_timeout(RETRY_INTERVAL) {
                    Err(RecvTimeoutError::Timeout) => {}
                    result => return result.ok(),
                }
            }
        }
        None
    }

    /// An idle store needs no spares. Commands do not tell: a small disk is measured at every tick.
    fn delete_spares_if_idle(&mut self) {
        let position = self.shared.lock().durable_position();
        let now_ms = monotonic_ms();
        if replace(&mut self.progress.seen_position, position) != position {
            self.progress.idle_from_ms = now_ms + RETRY_INTERVAL.as_millis() as u64;
        } else if now_ms >= self.progress.idle_from_ms {
            self.files.delete_spares();
        }
    }

    /// Waits until `job` may take a step, and carries out commands meanwhile.
    fn step(&mut self, job: &mut DiskJob, bytes: u64, urgency: impl Fn(&Shared) -> Urgency) {
        // On a full disk the next segment may need the space that a packing frees.
        while !self.shared.scheduler.is_low_on_space()
            && let Some(command) = self.try_receive()
        {
            self.carry_out(command);
        }
        self.release_next();
        while let Err(wait) = job.try_step(bytes, urgency(&self.shared))
            && !simulated::is_entered()
        {
            if let Ok(command) = self.commands.recv_timeout(wait) {
                self.carry_out(command);
            }
        }
    }

    fn release_next(&mut self) -> bool {
        !self.progress.is_shrinking && self.files.release_next()
    }

    /// Makes one sealed segment take less space. Returns false if none is waiting.
    fn shrink_next(&mut self) -> bool {
        if !self.format.is_dense()
            || self.shared.lock().stopping
            || replace(&mut self.progress.is_shrinking, true)
        {
            return false;
        }
        let has_worked = self.extract_next() || self.pack_next();
        self.progress.is_shrinking = false;
        has_worked
    }

    /// The steps of copying a segment. A release interrupts them: it frees more, and often that segment.
    fn copying_steps(&mut self) -> impl FnMut(u64) -> io::Result<()> {
        let mut job = None;
        let released = self.files.released.len();
        move |bytes| {
            let job = job.get_or_insert_with(|| self.shared.scheduler.job(Kind::Packing));
            self.step(job, bytes, |_| Urgency::Routine);
            if self.shared.lock().stopping || self.files.released.len() > released {
                Err(io::ErrorKind::Interrupted.into())
            } else {
                Ok(())
            }
        }
    }

    fn extract_next(&mut self) -> bool {
        let wal = self.files.wal.clone();
        let history = self.history.clone();
        let before = self.progress.history_before;
        let compresses = self.format.is_compressed();
        let extracted = extract_next(&wal, &history, before, compresses, &mut self.copying_steps());
        match extracted {
            Ok(segment) => segment.map(|segment| self.files.released.push_back(segment)).is_some(),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => true,
            Err(error) => {
                // The next snapshot asks again.
                self.progress.history_before = 0;
                tracing::warn!(
                    "WAL entries that change no revision cannot be released: {error}. It is \
                     tried again after the next snapshot; until then the WAL grows"
                );
                false
            }
        }
    }

    fn pack_next(&mut self) -> bool {
        let mut packing = take(&mut self.progress.packing);
        let history = self.history.clone();
        let compresses = self.format.is_compressed();
        let packed = packing.pack_next(&history, compresses, &mut self.copying_steps());
        self.progress.packing = packing;
        if let Packed::Freed(old) = &packed {
            // If this fails, the next start deletes the file.
            let _ = self.files.recycle_packed(old);
        }
        !matches!(packed, Packed::Nothing)
    }

    /// Prepares a segment. On a full disk, first makes space by packing others.
    fn prepare(
        &mut self,
        sequence: u64,
        sizes: (u64, u64),
    ) -> Result<Arc<SegmentFile>, LogFailure> {
        let path = self.files.wal.join(file_name(sequence));
        let failed = |error| LogFailure::new(&path, 0, "preparing the next segment", &error);
        loop {
            let prepared = self.make(sequence, sizes).map(Arc::new).map_err(failed);
            let is_full = prepared.as_ref().is_err_and(|failure| failure.out_of_space);
            if !is_full || !(self.release_next() || self.shrink_next()) {
                return prepared;
            }
        }
    }

    fn make(&mut self, sequence: u64, (wanted, needed): (u64, u64)) -> io::Result<SegmentFile> {
        let capacity =
            self.measure()?.segment_bytes(wanted, needed).ok_or(io::ErrorKind::StorageFull)?;
        let spare = self.files.take_spare(capacity);
        let was_zeroed = spare.is_none();
        let draft = match spare {
            Some(spare) => spare,
            None => self.fill(sequence, capacity)?,
        };
        install(&draft, &self.files.wal, sequence)?;
        newest::record(&self.files.wal, sequence)?;
        let mut segment = SegmentFile::open(&self.files.wal, sequence, self.files.mode)?;
        segment.was_zeroed = was_zeroed;
        Ok(segment)
    }

    /// Writes a new file for a segment, and returns its temporary name.
    fn fill(&mut self, sequence: u64, capacity: u64) -> io::Result<PathBuf> {
        let draft = self.files.wal.join(format!("{}.tmp", file_name(sequence)));
        let mut job = self.shared.scheduler.job(Kind::ZeroFill);
        let direct = self.files.mode.direct;
        let before_step = |done| {
            let urgency = |shared: &Shared| {
                if shared.lock().outruns_preparing(done) {
                    Urgency::Overdue
                } else {
                    Urgency::Routine
                }
            };
            self.step(&mut job, BACKGROUND_STEP_BYTES as u64, urgency);
            if self.progress.has_stop {
                Err(io::ErrorKind::Interrupted.into())
            } else {
                Ok(job.step_bytes(urgency(&self.shared)))
            }
        };
        // If the partial file stays, the next start deletes it.
        create_zeroed(&draft, capacity, direct, before_step).inspect_err(|error| {
            match error.kind() {
                io::ErrorKind::Interrupted => drop(job.delete(&draft)),
                _ => drop(fs::remove_file(&draft)),
            }
        })?;
        self.measure().map(|_| draft)
    }

    /// Spares must not make a disk full.
    fn measure(&mut self) -> io::Result<Space> {
        let space = self.shared.measure(&self.files.wal)?;
        let spare_bytes = self.files.spare_bytes();
        if spare_bytes == 0 || space.may_keep_spares(spare_bytes) {
            return Ok(space);
        }
        self.files.delete_spares();
        self.shared.measure(&self.files.wal)
    }

    fn carry_out(&mut self, command: Command) {
        let shared = Arc::clone(&self.shared);
        match command {
            // The next segment meets the same error, and reports it.
            Command::Measure => drop(self.measure()),
            Command::Prepare { sequence, capacity, needed } => {
                match self.prepare(sequence, (capacity, needed)) {
                    Ok(segment) => shared.add_prepared(segment),
                    Err(failure) => shared.change(|state| state.prepare_failed(failure)),
                }
            }
            Command::IndexKeys { sequence } => self.history.write_keys(sequence),
            Command::Release(segment) => self.files.released.push_back(segment),
            Command::KeepOnlyHistory { before } => self.progress.history_before = before,
            Command::RaiseFormat => match self.format.raise(FORMAT_MEMBERS) {
                Ok(()) => shared.change(State::format_raised),
                Err(error) => {
                    let path = self.root.join("FORMAT");
                    let failure = LogFailure::new(&path, 0, "raising the format", &error);
                    shared.change(|state| state.fail(failure));
                }
            },
            Command::Stop => self.progress.has_stop = true,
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
