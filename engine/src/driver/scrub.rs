//! Rereads the sealed segments and the snapshots in the background, to find damage while it can
//! still be repaired. A file in which a reader has failed is verified at once.
//!
//! A damaged entry is fetched from a peer. For other damage a new snapshot is taken from memory, so
//! that neither the next start nor a peer needs the damaged file.

use std::rc::Rc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};
use std::time::Duration;

use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer::{monotonic_ms, sleep, until_tick};
use mainstay_runtime::timing::background::Kind;
use mainstay_runtime::{blocking, spawn_local};

use super::core::CoreState;
use super::disk::{DiskJob, SealedSegment, SnapshotFile, SnapshotFolder, Urgency, Verification};
use super::transfers::SnapshotSet;
use crate::limits::{
    BACKGROUND_STEP_BYTES, REPAIR_WAIT_MS, SCRUB_BYTES_PER_SECOND, SCRUB_FIRST_PAUSE,
    SCRUB_PAUSE_FACTOR, SCRUB_PAUSE_MAX, SCRUB_PAUSE_MIN, SUSPECT_INTERVAL,
};
use crate::log::verify::Finding;
use crate::snapshot::{SnapshotBytes, SnapshotError};

/// What the scrubber of this process has done.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ScrubCounts {
    pub bytes: u64,
    /// Completed passes over all files.
    pub passes: u64,
    /// Damaged frames and snapshots. Each pass counts those that are still damaged.
    pub errors: u64,
    /// The files that were damaged in the last pass, or so far in this one if those are more.
    pub damaged_files: u64,
}

static BYTES: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);
static PASSES: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);
static ERRORS: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);
static DAMAGED_FILES: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);

pub fn counts() -> ScrubCounts {
    ScrubCounts {
        bytes: BYTES.get().load(Relaxed),
        passes: PASSES.get().load(Relaxed),
        errors: ERRORS.get().load(Relaxed),
        damaged_files: DAMAGED_FILES.get().load(Relaxed),
    }
}

#[derive(Clone)]
pub(super) struct Scrubber {
    core: Rc<CoreState>,
    snapshots: Rc<SnapshotSet>,
    folder: SnapshotFolder,
    urgency: Urgency,
    /// The damaged files of this pass.
    damaged_files: u64,
}

impl Scrubber {
    /// Runs on core 0 until it stops.
    pub(super) async fn run(
        core: Rc<CoreState>,
        snapshots: Rc<SnapshotSet>,
        folder: SnapshotFolder,
    ) {
        let mut scrubber =
            Scrubber { core, snapshots, folder, urgency: Urgency::Routine, damaged_files: 0 };
        spawn_local(Scrubber { urgency: Urgency::Awaited, ..scrubber.clone() }.follow_readers());
        sleep(SCRUB_FIRST_PAUSE).await;
        loop {
            let started_ms = monotonic_ms();
            if scrubber.pass().await.is_none() {
                return;
            }
            PASSES.get().fetch_add(1, Relaxed);
            let damaged_files = std::mem::take(&mut scrubber.damaged_files);
            DAMAGED_FILES.get().store(damaged_files, Relaxed);
            let took = Duration::from_millis(monotonic_ms() - started_ms);
            sleep((took * SCRUB_PAUSE_FACTOR).clamp(SCRUB_PAUSE_MIN, SCRUB_PAUSE_MAX)).await;
        }
    }

    /// Verifies suspect files, and gives up the repairs that no peer responds to.
    async fn follow_readers(mut self) {
        let mut waiting = (None, 0);
        while self.scrub_suspects().await.is_some() && !self.core.snapshots_have_to_stop() {
            let first = self.core.with_controller(|controller| {
                Some(controller.sequencer().node().damages().next()?.index)
            });
            match first.filter(|index| *index <= self.core.shared().committed_index()) {
                Some(index) if waiting.0 == first && monotonic_ms() >= waiting.1 => {
                    self.cover(index).await
                }
                applied if applied != waiting.0 => {
                    waiting = (applied, monotonic_ms() + REPAIR_WAIT_MS)
                }
                _ => {}
            }
            sleep(until_tick(SUSPECT_INTERVAL)).await;
        }
    }

    async fn scrub_suspects(&mut self) -> Option<()> {
        self.damaged_files = 0;
        let suspect = self
            .snapshots
            .retained
            .borrow()
            .iter()
            .find(|file| file.condition.is_suspect())
            .cloned();
        if let Some(file) = suspect {
            self.scrub_snapshot(file).await?;
        }
        for sequence in self.core.history.suspect_segments() {
            if let Some(segment) = self.sealed(sequence).await {
                self.scrub_segment(segment).await?;
            }
        }
        Some(())
    }

    /// Only a sealed segment can be verified, and skipped at a start.
    async fn sealed(&self, sequence: u64) -> Option<SealedSegment> {
        if sequence == self.core.history.newest_segment() && !self.core.shared().refuses_deletions()
        {
            self.core.wal()?.seal(sequence).await.ok()?;
        }
        self.core
            .history
            .sealed_segment_after(sequence - 1)
            .filter(|found| found.sequence() == sequence)
    }

    /// Has a snapshot take the place of an applied entry, and tells Raft once there is one.
    async fn cover(&self, index: u64) {
        if let Some(sequence) = self.core.history.segment_of(index) {
            let Some(segment) = self.sealed(sequence).await else { return };
            segment.set_damaged(true);
        }
        if self.snapshots.newest_intact() >= index {
            let covered =
                self.snapshots.newest_intact().min(self.core.history.damaged_up_to()).max(index);
            let covered = covered.min(self.core.shared().committed_index());
            tracing::warn!(
                "no member has sent a copy of the damaged entry {index}: a snapshot covers it"
            );
            self.core.drive(|replica, out| replica.damage_covered(covered, monotonic_ms(), out));
        }
    }

    /// Verifies the files that exist now. `None` if the store is stopping.
    async fn pass(&mut self) -> Option<()> {
        // A pass can be long, and must not keep deleted snapshots on the disk.
        let snapshots = Vec::from_iter(self.snapshots.retained.borrow().iter().map(Arc::downgrade));
        for file in snapshots.iter().rev().filter_map(Weak::upgrade) {
            self.scrub_snapshot(file).await?;
        }
        // The WAL may grow faster than it is verified.
        let newest = self.core.history.newest_segment();
        let mut sequence = 0;
        while let Some(segment) = self.core.history.sealed_segment_after(sequence)
            && segment.sequence() < newest
        {
            sequence = segment.sequence();
            self.scrub_segment(segment).await?;
        }
        Some(())
    }

    fn job(&self) -> DiskJob {
        self.core.history.scheduler.job(Kind::Scrub).at_most(SCRUB_BYTES_PER_SECOND)
    }

    /// Counts verified bytes, and waits until more may be read. `None` if the store is stopping.
    async fn step(&self, job: &mut DiskJob, bytes: u64) -> Option<()> {
        BYTES.get().fetch_add(bytes, Relaxed);
        job.step(bytes, || self.urgency).await;
        (!self.core.snapshots_have_to_stop()).then_some(())
    }

    fn count_damaged_file(&mut self, errors: usize) {
        self.damaged_files += 1;
        DAMAGED_FILES.get().fetch_max(self.damaged_files, Relaxed);
        ERRORS.get().fetch_add(errors as u64, Relaxed);
    }

    async fn scrub_snapshot(&mut self, file: Arc<SnapshotFile>) -> Option<()> {
        let Err(error) = self.verify_snapshot(Arc::clone(&file)).await? else {
            file.condition.set_damaged(false);
            return Some(());
        };
        // It may have been deleted or replaced meanwhile.
        if self.snapshots.mark_damaged(&file) {
            self.count_damaged_file(1);
            tracing::error!(
                "scrub: {error}. A new snapshot replaces {}; until a compaction releases that file, \
                 reads of old revisions may fail. Check the disk",
                file.name()
            );
        }
        Some(())
    }

    async fn verify_snapshot(&self, file: Arc<SnapshotFile>) -> Option<Result<(), SnapshotError>> {
        let mut job = self.job();
        let folder = self.folder.clone();
        let reopened = Arc::clone(&file);
        let mut verification =
            match blocking(move || Verification::reopen(&folder, &reopened)).await {
                Ok(verification) => verification,
                Err(error) => return Some(Err(error)),
            };
        loop {
            let result;
            (verification, result) = blocking(move || {
                let result = verification.next(BACKGROUND_STEP_BYTES);
                (verification, result)
            })
            .await;
            match result {
                Ok(Some(bytes)) if self.snapshots.retains(&file) => {
                    self.step(&mut job, bytes).await?
                }
                Ok(_) => return Some(Ok(())),
                Err(error) => return Some(Err(error)),
            }
        }
    }

    async fn scrub_segment(&mut self, mut segment: SealedSegment) -> Option<()> {
        let mut job = self.job();
        let mut findings = Vec::new();
        loop {
            let verified;
            (segment, findings, verified) = blocking(move || {
                let verified = segment.verify_more(BACKGROUND_STEP_BYTES, &mut findings);
                (segment, findings, verified)
            })
            .await;
            let Some(bytes) = verified else { break };
            self.step(&mut job, bytes).await?;
        }
        let is_repairable = findings.iter().all(|finding| finding.entry.is_some())
            && findings.iter().filter(|finding| !self.request_copy(finding)).count() == 0;
        segment.set_damaged(!is_repairable);
        let Some(first) = findings.first() else { return Some(()) };
        self.count_damaged_file(findings.len());
        let remedy = if is_repairable {
            "The other members are asked for copies"
        } else {
            "A snapshot is taken, so that no current data is lost. Until a compaction releases the \
             file, reads of its revisions fail, and so does a start if the damage is at byte 0: \
             compact, and take a backup"
        };
        tracing::error!(
            "scrub: {} is damaged at byte {}: {} (damaged frames: {}). {remedy}. Check the disk",
            segment.name(),
            first.offset,
            first.reason,
            findings.len()
        );
        Some(())
    }

    /// Has Raft repair a damaged entry. Returns whether it will.
    fn request_copy(&self, finding: &Finding) -> bool {
        let Some(damage) = finding.entry.filter(|_| self.core.shared().is_clustered()) else {
            return false;
        };
        let has_peers =
            self.core.with_controller(|controller| !controller.sequencer().node().is_single_node());
        if has_peers {
            self.core.drive(|replica, out| replica.entry_damaged(damage, monotonic_ms(), out));
        }
        self.core.with_controller(|controller| {
            controller.sequencer().node().damages().any(|one| *one == damage)
        })
    }
}
