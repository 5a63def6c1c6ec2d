//! Core 0's snapshot manager: takes snapshots when they are due, and releases old snapshots and WAL
//! segments.

use std::io;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::{Either, select};
use mainstay_raft::{self as raft, Install, Membership};
use mainstay_runtime::local::{AbortOnPanic, exit_after};
use mainstay_runtime::timer::{monotonic_ms, sleep, timeout, until_tick};
use mainstay_runtime::timing::background::Kind;
use mainstay_runtime::{blocking, huge_pages, memory, spawn_local};

use super::core::CoreState;
use super::disk::{
    Base, DirectoryFormat, DiskJob, Draft, Incoming, Partial, SnapshotFile, SnapshotFolder,
    SnapshotThread, Urgency, Verification,
};
use super::restore::load_incoming;
use super::scrub::Scrubber;
use super::start::SnapshotSetup;
use super::transfers::{SnapshotSet, damaged_up_to, serve};
use super::wal::WalHandle;
use super::{archive_source, simulated};
use crate::limits;
use crate::log::replay::LogPosition;
use crate::message::{Request, Response};
use crate::record::Revision;
use crate::replica::Installed;
use crate::snapshot::policy::{RetainedSnapshot, Retention, Situation, SnapshotPolicy};
use crate::snapshot::{Header, Part, Slice, Step, Taking};
use crate::space::NextSnapshot;

/// Interval for checking whether a snapshot is due.
const TICK: Duration = Duration::from_millis(200);

/// Interval for checking a condition that is about to hold.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The snapshot thread's state.
type Work = Option<Draft>;

pub(super) struct SnapshotManager {
    core: Rc<CoreState>,
    folder: SnapshotFolder,
    format: DirectoryFormat,
    thread: SnapshotThread<Work>,
    policy: SnapshotPolicy,
    /// Shared with the snapshot senders.
    snapshots: Rc<SnapshotSet>,
    /// Damaged snapshots, kept for inspection until a new one completes.
    damaged: Vec<u64>,
    obsolete: Vec<u64>,
    /// The WAL's byte count when the newest snapshot started, with and without padding.
    bytes_before: (u64, u64),
    /// When the WAL last grew, and its byte count then.
    grown: (u64, u64),
    /// The inputs of the last retention pass, which is skipped while they are unchanged.
    retained: Option<(Revision, usize)>,
    /// The index up to which the WAL has been, or is about to be, reduced to history files.
    history_only_up_to: u64,
    /// The earliest retry after a failure, and the compacted revision then.
    not_before: (u64, Revision),
    /// Whether huge pages have been enabled.
    has_huge_pages: bool,
}

/// Why a snapshot was not completed.
enum Interruption {
    /// The store is shutting down.
    Stopped,
    /// A received snapshot is about to replace the state, or space has to be released first.
    Superseded,
    Failed(String),
}

impl From<io::Error> for Interruption {
    fn from(error: io::Error) -> Interruption {
        Interruption::Failed(error.to_string())
    }
}

impl SnapshotManager {
    /// Starts the manager on core 0.
    pub(super) fn start(core: Rc<CoreState>, setup: SnapshotSetup) {
        let manager = SnapshotManager {
            core,
            folder: setup.folder,
            format: setup.format,
            thread: SnapshotThread::new(None),
            policy: setup.snapshot_policy,
            snapshots: Rc::new(SnapshotSet::of(setup.retained)),
            damaged: setup.damaged,
            obsolete: Vec::new(),
            bytes_before: (0, 0),
            grown: (monotonic_ms(), setup.log_bytes),
            retained: None,
            history_only_up_to: 0,
            not_before: (0, 0),
            has_huge_pages: false,
        };
        manager.update_base();
        let core = Rc::clone(&manager.core);
        let snapshots = Rc::clone(&manager.snapshots);
        spawn_local(Scrubber::run(Rc::clone(&core), Rc::clone(&snapshots), manager.folder.clone()));
        spawn_local(serve(core, snapshots, manager.folder.clone()));
        spawn_local(manager.core.history.clone().free_unused_cache());
        spawn_local(manager.run());
    }

    async fn run(mut self) {
        while !self.core.snapshots_have_to_stop() {
            let install = self.snapshots.install.take();
            if let Some(install) = install {
                self.install(&install).await;
            }
            self.retain().await;
            self.has_huge_pages = self.has_huge_pages
                || huge_pages::allow_for(huge_pages::resident_bytes(), self.core.shared().cores());
            if self.is_due() {
                match self.take().await {
                    Ok(()) => continue,
                    Err(Interruption::Stopped) => break,
                    Err(Interruption::Superseded) if self.snapshots.install.borrow().is_some() => {
                        continue;
                    }
                    Err(Interruption::Superseded) => {}
                    Err(Interruption::Failed(reason)) => {
                        self.snapshots.note_failure();
                        self.not_before = (
                            monotonic_ms() + limits::SNAPSHOT_RETRY_MS,
                            self.core.shared().compacted_revision(),
                        );
                        tracing::warn!(
                            "a snapshot failed and is retried in {} seconds: {reason}. Until then \
                             the WAL grows",
                            limits::SNAPSHOT_RETRY_MS / 1000
                        );
                    }
                }
            }
            sleep(until_tick(TICK)).await;
            // Not earlier, since the snapshot that a new one has replaced is closed in the background.
            self.leave_room(self.estimated_bytes(), false);
        }
        let core = Rc::clone(&self.core);
        // Release its files before the directory is unlocked.
        drop(self);
        core.snapshots_have_stopped();
    }

    fn wal(&self) -> &WalHandle {
        self.core.wal().expect("core 0 has the log")
    }

    fn is_due(&mut self) -> bool {
        let now_ms = monotonic_ms();
        let bytes = self.wal().bytes();
        if bytes != self.grown.1 {
            self.grown = (now_ms, bytes);
        }
        let shared = self.core.shared();
        let retained = self.snapshots.retained.borrow();
        let live_bytes = shared.live_bytes();
        let compacted = shared.compacted_revision();
        // Deleted data takes its space in the newest snapshot, however little the deletion has logged.
        let deleted_bytes = retained
            .last()
            .map_or(0, |newest| newest.layout().footer.live_bytes.saturating_sub(live_bytes));
        let situation = Situation {
            log_bytes: bytes - self.bytes_before.0 + deleted_bytes,
            live_bytes,
            idle_ms: now_ms - self.grown.0,
            compacted,
            newest_end: retained.last().map(|newest| newest.as_retained().end),
        };
        let Some((space, _)) = self.wal().space() else { return false };
        let newest = self.snapshots.newest_intact();
        let is_needed = self.is_needed();
        let payload_bytes = self.wal().payload_bytes() - self.bytes_before.1 + deleted_bytes;
        // A simulation often disregards the payload, so that its short histories have many snapshots.
        let payload_bytes = if simulated::at_most(2) == 2 { payload_bytes } else { u64::MAX };
        let due = is_needed
            || self.policy.is_due_after(&situation, payload_bytes)
            || (shared.disk_is_full() && self.policy.is_due_when_full(&situation, space.reserve));
        let is_awaited = situation.newest_end.unwrap_or(0) < compacted;
        let fits = space.fits_snapshot(
            if is_awaited { live_bytes } else { self.estimated_bytes() },
            is_awaited,
        );
        if is_needed && !fits {
            self.snapshots.note_failure();
        }
        // A compaction may have made room, and a peer should not wait for long.
        let (retry_ms, failed_at) = self.not_before;
        let is_urgent = is_needed || shared.disk_is_full();
        let may_retry = now_ms >= retry_ms
            || (is_urgent
                && (compacted > failed_at
                    || now_ms + limits::SNAPSHOT_RETRY_MS * 5 / 6 >= retry_ms));
        // The WAL also grows by entries that are not committed, and no snapshot covers those.
        due && fits && may_retry && shared.committed_index() > newest
    }

    /// Whether a peer or a repair waits for a snapshot.
    fn is_needed(&self) -> bool {
        self.snapshots.needed.get() || self.snapshots.newest_intact() < damaged_up_to(&self.core)
    }

    /// The size that a snapshot would have if nothing in it compresses.
    fn estimated_bytes(&self) -> u64 {
        let rows =
            self.core.shared().core_statuses().iter().flat_map(|core| [&core.keys, &core.leases]);
        let rows: u64 = rows.map(|count| count.load(Ordering::Relaxed)).sum();
        self.core.shared().live_bytes() + rows * limits::SNAPSHOT_ROW_BYTES
    }

    /// Tells the WAL how many bytes the next snapshot has yet to write.
    fn leave_room(&self, bytes: u64, has_begun: bool) {
        let newest = self.snapshots.retained.borrow().last().map(|file| file.layout().footer);
        let overhead =
            newest.map_or(0, |footer| footer.file_bytes.saturating_sub(footer.live_bytes));
        let whole_bytes = self.estimated_bytes().max(self.core.shared().live_bytes() + overhead);
        self.wal().leave_room_for(NextSnapshot { bytes, has_begun, whole_bytes });
    }

    /// Takes a snapshot and verifies it.
    async fn take(&mut self) -> Result<(), Interruption> {
        let folder = self.folder.clone();
        let was_clustered = self.thread.run(move |_| folder.has_members()).await;
        let header = self.core.drive(|replica, _| replica.snapshot_header());
        let Some(header) = header else { return Ok(()) };
        let hard_state = self.wal().hard_state();
        let membership = self.membership(header.index, was_clustered);
        let header = Header {
            cluster_id: membership.as_ref().map_or(0, |_| self.folder.cluster_id()),
            raft_term: hard_state.term,
            raft_vote: hard_state.vote,
            raft_commit: hard_state.commit,
            ..header
        };
        let bytes_before = (self.wal().bytes(), self.wal().payload_bytes());
        let mut job =
            self.core.history.scheduler.job(Kind::Snapshot).at_most(self.policy.bytes_per_second);
        let written = self.write(header, membership, &mut job).await;
        if written.is_err() {
            let scheduler = self.core.history.scheduler.clone();
            self.thread.run(move |draft| draft.take().map(|draft| draft.abandon(&scheduler))).await;
        }
        self.leave_room(0, false);
        let file = Arc::new(written?);
        self.verify(&file, &mut job).await?;
        self.damaged.retain(|&index| index != header.index);
        self.obsolete.append(&mut self.damaged);
        self.add(file);
        self.snapshots.needed.set(false);
        self.snapshots.failing_since_ms.set(None);
        self.bytes_before = bytes_before;
        Ok(())
    }

    /// Retains a new snapshot, in place of the damaged ones that no lookup depends on.
    fn add(&mut self, file: Arc<SnapshotFile>) {
        let compacted = self.core.shared().compacted_revision();
        let mut retained = self.snapshots.retained.borrow_mut();
        // One that started at the same entry has lost its name.
        retained.retain(|old| old.as_retained().index != file.as_retained().index);
        let is_replaced = |old: &mut Arc<SnapshotFile>| {
            old.condition.is_damaged() && old.as_retained().end > compacted
        };
        self.obsolete
            .extend(retained.extract_if(.., is_replaced).map(|old| old.as_retained().index));
        retained.push(file);
        self.retained = None;
    }

    /// The membership at `index`, if this is or was a cluster member.
    fn membership(&self, index: u64, was_clustered: bool) -> Option<Membership> {
        let in_force = self.core.drive(|replica, _| {
            let controller = replica.controller()?;
            let node = controller.sequencer().node();
            Some((controller.is_clustered(), node.membership_at(index)?.clone()))
        });
        let (is_clustered, membership) = in_force?;
        let of_cluster = is_clustered || was_clustered;
        // A joining member does not know the membership before its own addition.
        let is_known = self.folder.cluster_id() != 0 && !membership.is_empty();
        (of_cluster && is_known).then_some(membership)
    }

    async fn write(
        &mut self,
        header: Header,
        membership: Option<Membership>,
        job: &mut DiskJob,
    ) -> Result<SnapshotFile, Interruption> {
        let folder = self.folder.clone();
        let begin = move |draft: &mut Work| -> io::Result<()> {
            *draft = Some(folder.draft(&header)?);
            Ok(())
        };
        self.thread.run(begin).await?;
        let mut taking = Taking::new(header);
        let mut counted = 0;
        loop {
            self.check_stop()?;
            match taking.step(self.wal().durable_index()) {
                Step::Take(part) => {
                    let run = if let Part::Entries { shard, .. } = &part { *shard } else { 0 };
                    let slice = self.slice(part).await?;
                    taking.took(&slice);
                    let step_bytes = job.step_bytes(self.urgency());
                    let add = move |draft: &mut Work| {
                        let draft = draft.as_mut().expect("it was begun");
                        draft.write_bytes = step_bytes;
                        draft.add(run as u32, slice)
                    };
                    let written = self.thread.run(add).await?;
                    let bytes = self.estimated_bytes().saturating_sub(written);
                    self.leave_room(bytes, true);
                    job.step(written - std::mem::replace(&mut counted, written), || self.urgency())
                        .await;
                }
                Step::End => taking.end(self.core.drive(|replica, _| replica.snapshot_end())),
                Step::AwaitDurable(_) if self.has_urgent_release() => {
                    return Err(Interruption::Superseded);
                }
                Step::AwaitDurable(_) => sleep(POLL_INTERVAL).await,
                Step::Complete(end) => {
                    let complete = move |draft: &mut Work| {
                        let draft = draft.take().expect("it was begun");
                        draft.complete(end, membership.as_ref())
                    };
                    return Ok(self.thread.run(complete).await?);
                }
            }
        }
    }

    async fn slice(&self, part: Part) -> Result<Slice, Interruption> {
        let slice = pin!(self.core.submit(Request::SnapshotSlice(part)));
        let stop = pin!(self.stop());
        match select(slice, stop).await {
            Either::Left((Ok(Response::SnapshotSlice(slice)), _)) => Ok(slice),
            // The owning core may already have stopped.
            Either::Right((interruption, _)) => Err(interruption),
            Either::Left((other, _)) => unreachable!("an unexpected response: {other:?}"),
        }
    }

    async fn stop(&self) -> Interruption {
        loop {
            if let Err(interruption) = self.check_stop() {
                return interruption;
            }
            sleep(TICK).await;
        }
    }

    /// Rereads the snapshot, because older data is released in reliance on it.
    async fn verify(
        &mut self,
        file: &Arc<SnapshotFile>,
        job: &mut DiskJob,
    ) -> Result<(), Interruption> {
        let mut verification = Verification::new(Arc::clone(file));
        loop {
            self.check_stop()?;
            let step_bytes = job.step_bytes(self.urgency());
            let (next, result) = self
                .thread
                .run(move |_| {
                    let result = verification.next(step_bytes);
                    (verification, result)
                })
                .await;
            verification = next;
            match result {
                Ok(Some(bytes)) => job.step(bytes, || self.urgency()).await,
                Ok(None) => return Ok(()),
                Err(error) => {
                    self.damaged.push(file.as_retained().index);
                    return Err(Interruption::Failed(error.to_string()));
                }
            }
        }
    }

    fn urgency(&self) -> Urgency {
        if self.core.shared().disk_is_full() || self.check_stop().is_err() {
            Urgency::Overdue
        } else if self.is_needed() {
            Urgency::Awaited
        } else {
            Urgency::Routine
        }
    }

    /// Whether the WAL may be waiting for the space that a new compaction can release.
    fn has_urgent_release(&self) -> bool {
        let shared = self.core.shared();
        shared.disk_is_full()
            && shared.disk_is_stalled()
            && self.retained.is_none_or(|(compacted, _)| compacted < shared.compacted_revision())
    }

    fn check_stop(&self) -> Result<(), Interruption> {
        if self.core.snapshots_have_to_stop() {
            return Err(Interruption::Stopped);
        }
        if self.snapshots.install.borrow().is_some() {
            return Err(Interruption::Superseded);
        }
        Ok(())
    }

    fn retained(&self) -> Vec<RetainedSnapshot> {
        self.snapshots.retained.borrow().iter().map(|file| file.as_retained()).collect()
    }

    /// The index before the oldest entry that stays in the WAL.
    fn wal_begins_after(&self) -> u64 {
        self.history_only_up_to.max(self.core.history.begins_after_index())
    }

    /// Lets lookups end in the newest snapshot that is exact at every readable revision. A received
    /// one ends at the compaction revision itself, and no WAL precedes it.
    fn update_base(&self) {
        let retained = self.snapshots.retained.borrow();
        let compacted = self.core.shared().compacted_revision();
        let base = retained.iter().rfind(|file| file.as_retained().end <= compacted);
        self.core.history.set_base(base.map(|file| Arc::clone(file) as Arc<dyn Base>));
    }

    /// Releases snapshots and WAL segments that are no longer needed.
    async fn retain(&mut self) {
        self.snapshots.forget_sent(limits::SNAPSHOT_SENDING_MS);
        let compacted = self.core.shared().compacted_revision();
        let retained = self.retained();
        if self.retained == Some((compacted, retained.len())) {
            return;
        }
        // A snapshot that ends at the compacted revision can be the base, since that revision's entry stays.
        let retention = Retention::of(&retained, compacted + Revision::from(compacted > 0));
        // The snapshot before the newest remains a way to recover.
        if let [.., fallback, _] = retained[..]
            && Some(fallback.index) > retention.base
        {
            self.release_revisionless(fallback.index).await;
        }
        let Retention { mut delete, base } = retention.with_wal(&retained, self.wal_begins_after());
        // While peers need older entries, the oldest snapshot stays the base.
        let released = match base {
            Some(base) => self.release_log(base, compacted).await,
            None => true,
        };
        if released {
            self.update_base();
            if let Some(base) =
                retained.iter().find(|one| Some(one.index) == base && one.end == compacted)
            {
                self.release_revisionless(base.index).await;
            }
        } else {
            let oldest =
                self.snapshots.retained.borrow().first().map(|file| file.as_retained().index);
            delete.retain(|&index| Some(index) != oldest);
        }
        self.snapshots
            .retained
            .borrow_mut()
            .retain(|file| !delete.contains(&file.as_retained().index));
        delete.append(&mut self.obsolete);
        for index in delete {
            let folder = self.folder.clone();
            let scheduler = self.core.history.scheduler.clone();
            if let Err(error) =
                self.thread.run(move |_| folder.delete_with(&scheduler, index)).await
            {
                tracing::warn!("cannot delete snapshot {index:x}: {error}");
            }
        }
        self.retained = released.then(|| (compacted, self.snapshots.retained.borrow().len()));
    }

    /// Releases the WAL and the history files up to `base`, unless peers need them. Returns whether
    /// it did.
    async fn release_log(&self, base: u64, compacted: Revision) -> bool {
        if base >= self.wal_begins_after() && !self.give_up_entries(base).await {
            return false;
        }
        // Set the base before releasing the segments that it covers.
        self.update_base();
        // A watch may start at the compacted revision.
        let watchable = self.core.history.first_index_with(compacted);
        self.wal().release_before(watchable.unwrap_or(u64::MAX).min(base + 1));
        true
    }

    /// Reduces the WAL up to the snapshot at `index` to its revisions, if it mostly has entries that
    /// change none. No compaction would release those.
    async fn release_revisionless(&mut self, index: u64) {
        let (revisionless, other) = self.core.history.bytes_before(index + 1);
        // A simulation often disregards the other entries, so that its few leases get here.
        let other = other * (simulated::at_most(2) as u64 - 1);
        if self.format.is_dense()
            && index >= self.history_only_up_to
            && (self.policy.keeps_only_history(revisionless, other)
                || (self.core.shared().disk_is_full() && revisionless > other))
            && self.give_up_entries(index).await
        {
            self.history_only_up_to = index;
            self.wal().keep_only_history_before(index + 1);
        }
    }

    /// Readies Raft and the WAL for the release of the entries up to the snapshot at `index`.
    /// Returns false if they are still needed.
    async fn give_up_entries(&self, index: u64) -> bool {
        let within_bounds = self.core.history.unpacked_bytes() < limits::LOG_BYTES_FOR_PEERS
            && !self.core.shared().disk_is_full();
        let sending = self.snapshots.sending(limits::SNAPSHOT_SENDING_MS);
        let lagging = self.core.with_controller(|controller| {
            let peers = controller.sequencer().node().peers().into_iter();
            peers
                .filter(|(id, _)| !controller.stays_without_room(*id))
                .map(|(_, peer)| peer.matched)
                .min()
        });
        // A snapshot receiver needs the entries after that snapshot; a lagging peer needs those it
        // lacks.
        let needed_from = sending.into_iter().chain(lagging.filter(|&matched| matched > 0)).min();
        if within_bounds && needed_from.is_some_and(|needed| needed < index) {
            return false;
        }
        if archive_source::needs_entries(&self.core, index) {
            return false;
        }
        if !self.core.drive(|replica, _| replica.may_compact_log(index)) {
            return false;
        }
        !self.core.shared().is_clustered() || self.keep_hard_state(index).await
    }

    /// The released segments may hold the newest hard state, such as a vote, so it is written again. On a
    /// full disk that write may wait for this very release, which another copy then permits.
    async fn keep_hard_state(&self, index: u64) -> bool {
        let mut repeated = pin!(self.wal().repeat_hard_state());
        loop {
            if let Some(written) = timeout(TICK, &mut repeated).await {
                return written.is_ok();
            }
            let state = self.wal().hard_state();
            let retained = self.snapshots.retained.borrow();
            let mut later = retained
                .iter()
                .filter(|file| file.as_retained().index >= index)
                .map(|file| file.layout());
            let is_in_snapshots = later.all(|one| {
                !one.is_foreign()
                    && (one.header.raft_term, one.header.raft_vote) == (state.term, state.vote)
            });
            if self.core.shared().disk_is_full()
                && (is_in_snapshots || self.wal().has_hard_state_after(index))
            {
                return true;
            }
        }
    }

    /// Replaces the state with a received snapshot. A failure exits the process; the next start
    /// continues with either the old state or the snapshot.
    async fn install(&mut self, install: &Install) {
        let _running = Kind::CatchUp.begin();
        let index = install.snapshot.index;
        tracing::info!("installing a snapshot from the leader, up to entry {index}");
        if let Err(error) = self.try_to_install(install).await {
            exit_after(format!(
                "cannot install a snapshot from another member: {error}; \
                 stopping: the next start fetches it again"
            ));
        }
        tracing::info!("installed the snapshot up to entry {index}");
    }

    async fn try_to_install(&mut self, install: &Install) -> io::Result<()> {
        let partial = loop {
            match self.wal().partial() {
                Some(partial) => break partial,
                None => sleep(POLL_INTERVAL).await,
            }
        };
        let folder = self.folder.clone();
        let cores = self.core.shared().cores();
        let expected = install.snapshot.clone();
        let (mut partial, read) = blocking(move || {
            let _guard = AbortOnPanic::begin();
            let read = read_incoming(&partial, &folder, &expected);
            (partial, read)
        })
        .await;
        let read = async {
            let (incoming, file) = read?;
            self.make_room(install.snapshot.index, file.layout().expanded_bytes()).await;
            let load = move || {
                let _guard = AbortOnPanic::begin();
                load_incoming(&incoming, &file, cores).map(|loaded| (incoming, file, loaded))
            };
            blocking(load).await
        };
        let (incoming, file, (state, reached)) = match read.await {
            Ok(read) => read,
            Err(error) => {
                blocking(move || partial.clear()).await?;
                return Err(error);
            }
        };
        let begins_with = file.layout().header;
        // The history is about to leave the WAL, so reads of it must fail as compacted from now on.
        self.core.shared().set_compacted(reached.revision);
        if install.keeps_tail {
            self.repair(incoming).await?;
        } else {
            self.restart_log(incoming, &file).await?;
            let retained = self.snapshots.retained.take();
            self.obsolete.extend(retained.iter().map(|file| file.as_retained().index));
        }
        {
            let mut retained = self.snapshots.retained.borrow_mut();
            retained.push(file);
            retained.sort_by_key(|file| file.as_retained().index);
            retained.dedup_by_key(|file| file.as_retained().index);
        }
        self.obsolete.retain(|&index| index != begins_with.index);
        self.update_base();
        self.wal().release_before(begins_with.index + 1);
        let partial = blocking(move || partial.clear().map(|()| partial)).await?;
        self.wal().return_partial(partial);
        self.bytes_before = (self.wal().bytes(), self.wal().payload_bytes());
        self.retained = None;
        self.core.drive(|replica, out| {
            replica.snapshot_installed(Installed { state, reached }, monotonic_ms(), out);
        });
        Ok(())
    }

    /// Frees the present state if the memory budget has no room for a snapshot of `bytes` beside it.
    /// Even serializable reads then wait for the installation, which cannot fail without ending the process.
    async fn make_room(&self, index: u64, bytes: u64) {
        let shared = self.core.shared();
        // The index takes about as much as small records do.
        let has_room = || 2 * bytes < memory::measure_room_bytes() as u64;
        // A simulation often lacks the room.
        if (has_room() && simulated::at_most(2) == 2) || index <= shared.committed_index() {
            return;
        }
        shared.set_installed_index(index);
        let deadline_ms = monotonic_ms() + limits::INSTALL_ROOM_WAIT_MS;
        while shared.live_bytes() > 0 && monotonic_ms() < deadline_ms {
            sleep(POLL_INTERVAL).await;
        }
        // Other threads load the snapshot, and cannot use the pages that the cores have kept.
        memory::release::request();
        let deadline_ms = monotonic_ms() + limits::INSTALL_ROOM_WAIT_MS;
        while !has_room() && monotonic_ms() < deadline_ms {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Restarts the WAL after the snapshot's start, with the entries that came with it.
    async fn restart_log(&self, incoming: Incoming, file: &Arc<SnapshotFile>) -> io::Result<()> {
        let header = file.layout().header;
        let begins_with =
            LogPosition { index: header.index, term: header.term, revision: header.revision };
        let file = Arc::clone(file);
        let membership = blocking(move || file.layout().membership(&*file)).await;
        let membership = membership.map_err(io::Error::other)?;
        let membership = membership.ok_or_else(|| io::Error::other("the membership is empty"))?;
        self.wal().restart(begins_with, membership).await.map_err(io::Error::other)?;
        let mut incoming = Some(incoming.entries());
        while let Some(mut entries) = incoming.take() {
            let (rest, batch) = blocking(move || {
                let batch = entries.next_batch(limits::ENTRY_BYTES, limits::LOG_BATCH);
                (entries, batch)
            })
            .await;
            let batch = batch?;
            if !batch.is_empty() {
                incoming = Some(rest);
                self.wal().append_committed(batch).await.map_err(io::Error::other)?;
            }
        }
        Ok(())
    }

    /// Keeps the WAL and repairs damaged entries from the snapshot's copies.
    async fn repair(&self, incoming: Incoming) -> io::Result<()> {
        let history = self.core.history.clone();
        let repaired = blocking(move || {
            let mut entries = incoming.entries();
            while let Some(entry) = entries.next_entry()? {
                history.repair_blocking(&entry).map_err(io::Error::other)?;
            }
            Ok::<(), io::Error>(())
        });
        repaired.await?;
        // A received snapshot lacks this member's hard state, so log it again.
        self.wal().repeat_hard_state().await.map_err(io::Error::other)
    }
}

/// Verifies and renames a received snapshot.
fn read_incoming(
    partial: &Partial,
    folder: &SnapshotFolder,
    expected: &raft::Snapshot,
) -> io::Result<(Incoming, Arc<SnapshotFile>)> {
    let incoming = Incoming::open(partial)?;
    let incoming = incoming.ok_or_else(|| io::Error::other("it is not complete"))?;
    // A start relies on the entries of a snapshot that has its name, so verify them first.
    let mut entries = incoming.entries();
    while entries.next_entry()?.is_some() {}
    let file = incoming.install_file(folder)?;
    let layout = file.layout();
    if (layout.footer.end.index, layout.fingerprint()) != (expected.index, expected.fingerprint) {
        return Err(io::Error::other("it is not the one that was announced"));
    }
    Ok((incoming, file))
}
