//! Serves Raft's requests for log entries and snapshot parts on core 0.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::lock::Mutex;
use mainstay_raft::{EntriesWanted, Install, SnapshotWanted};
use mainstay_runtime::timer::{monotonic_ms, sleep, timeout};
use mainstay_runtime::timing::background::Kind;
use mainstay_runtime::{blocking, spawn_local};

use super::core::CoreState;
use super::disk::{
    DiskJob, EntriesRead, HistoryReader, Outgoing, SnapshotFile, SnapshotFolder, Urgency,
};
use crate::limits::{CATCH_UP_IDLE, DISK_READ_TIMEOUT, SNAPSHOT_FAILING_MS, SUSPECT_INTERVAL};
use crate::log::frame::frame_bytes;

/// This member's snapshots and the state of transfers.
#[derive(Default)]
pub(super) struct SnapshotSet {
    /// Usable snapshots, by index.
    pub(super) retained: RefCell<Vec<Arc<SnapshotFile>>>,
    /// Set when a peer needs a snapshot and none is usable, or when one is damaged.
    pub(super) needed: Cell<bool>,
    /// A received snapshot that is waiting to be installed.
    pub(super) install: RefCell<Option<Box<Install>>>,
    outgoing: RefCell<Option<Arc<Outgoing>>>,
    preparing: Cell<bool>,
    /// When a part was last requested.
    sent_ms: Cell<u64>,
    /// Since when every attempt to give a peer a snapshot has failed.
    pub(super) failing_since_ms: Cell<Option<u64>>,
}

impl SnapshotSet {
    pub(super) fn of(retained: Vec<Arc<SnapshotFile>>) -> SnapshotSet {
        SnapshotSet { retained: RefCell::new(retained), ..SnapshotSet::default() }
    }

    pub(super) fn retains(&self, file: &Arc<SnapshotFile>) -> bool {
        self.retained.borrow().iter().any(|retained| Arc::ptr_eq(retained, file))
    }

    /// Records that a snapshot is damaged. It is not sent, but may still be the base. Returns false if it
    /// is no longer retained.
    pub(super) fn mark_damaged(&self, file: &Arc<SnapshotFile>) -> bool {
        let is_retained = self.retains(file);
        if is_retained && !file.condition.is_damaged() {
            file.condition.set_damaged(true);
            self.outgoing.take();
            self.needed.set(true);
        }
        is_retained
    }

    /// The index of the snapshot that a start would load; 0 if there is none or it is damaged.
    pub(super) fn newest_intact(&self) -> u64 {
        self.retained
            .borrow()
            .last()
            .filter(|newest| !newest.condition.is_damaged())
            .map_or(0, |newest| newest.as_retained().index)
    }

    pub(super) fn note_failure(&self) {
        self.failing_since_ms.update(|since_ms| since_ms.or(Some(monotonic_ms())));
    }

    /// The start index of the snapshot being sent, if a part was requested within `within_ms`.
    pub(super) fn sending(&self, within_ms: u64) -> Option<u64> {
        let fresh = monotonic_ms() - self.sent_ms.get() <= within_ms;
        let outgoing = self.outgoing.borrow();
        let outgoing = outgoing.as_ref().filter(|_| fresh)?;
        Some(outgoing.snapshot().layout().header.index)
    }

    /// Drops a prepared transfer that has been idle for `after_ms`.
    pub(super) fn forget_sent(&self, after_ms: u64) {
        if self.sending(after_ms).is_none() {
            self.outgoing.take();
        }
    }
}

/// The job of all reads for peers that are catching up.
type CatchUp = Rc<Mutex<DiskJob>>;

/// Serves Raft's requests for the lifetime of the core.
pub(super) async fn serve(core: Rc<CoreState>, snapshots: Rc<SnapshotSet>, folder: SnapshotFolder) {
    let mut catch_up: Option<CatchUp> = None;
    loop {
        let wanted = match catch_up {
            Some(_) => timeout(CATCH_UP_IDLE, core.wanted()).await,
            None => Some(core.wanted().await),
        };
        let Some(wanted) = wanted else {
            catch_up = None;
            continue;
        };
        let job = catch_up
            .get_or_insert_with(|| Rc::new(core.history.scheduler.job(Kind::CatchUp).into()));
        for entries in wanted.entries {
            spawn_local(read_entries(Rc::clone(&core), entries, Rc::clone(job)));
        }
        for part in wanted.snapshots {
            spawn_local(send_part(
                Rc::clone(&core),
                Rc::clone(&snapshots),
                folder.clone(),
                part,
                Rc::clone(job),
            ));
        }
        if wanted.install.is_some() {
            *snapshots.install.borrow_mut() = wanted.install;
        }
    }
}

async fn read_entries(core: Rc<CoreState>, wanted: EntriesWanted, job: CatchUp) {
    let read = loop {
        let read = move |history: &HistoryReader| history.entries_blocking(wanted);
        match core.history.run_within(DISK_READ_TIMEOUT, read).await {
            Ok(read) => break read,
            // Any other response would make Raft send a snapshot from the same disk.
            Err(error) => tracing::warn!("entry {}: {error}. It is read again", wanted.from),
        }
        sleep(DISK_READ_TIMEOUT).await;
    };
    // Commits wait for the entries that this member has not applied.
    if let Ok(EntriesRead::Entries(entries)) = &read
        && wanted.from <= core.shared().committed_index()
    {
        let bytes = entries.iter().map(|entry| frame_bytes(entry.payload.len()) as u64).sum();
        job.lock().await.step(bytes, || Urgency::Awaited).await;
    }
    let is_lost = match &read {
        Ok(read) => {
            matches!(read, EntriesRead::Damaged(_)) && wanted.from <= core.history.damaged_up_to()
        }
        Err(_) => true,
    };
    if let Err(error) = &read
        && wanted.from > core.history.damaged_up_to()
    {
        tracing::warn!("entry {}: {error}", wanted.from);
        // The scrubber has yet to find out which snapshots the WAL still continues.
        sleep(SUSPECT_INTERVAL).await;
    }
    core.drive(|replica, out| {
        let now_ms = monotonic_ms();
        let is_applied = wanted.from <= core.shared().committed_index();
        match read {
            Ok(EntriesRead::Entries(entries)) => replica.entries_read(entries, now_ms, out),
            Ok(EntriesRead::Damaged(damage)) if !is_lost && is_applied => {
                replica.entry_damaged(damage, now_ms, out)
            }
            // If the entries were overwritten, Raft requests them again.
            Ok(EntriesRead::Compacted | EntriesRead::Absent) => {
                replica.entries_compacted(wanted.from, now_ms, out);
            }
            Ok(EntriesRead::Damaged(_)) | Err(_) => {
                replica.entries_unreadable(wanted.from, now_ms, out)
            }
        }
    });
}

/// A leader that cannot give a peer a snapshot lets another member try.
fn report_unavailable(core: &Rc<CoreState>, snapshots: &SnapshotSet, to: u64) {
    let now_ms = monotonic_ms();
    core.drive(|replica, out| replica.snapshot_unavailable(to, now_ms, out));
    if snapshots
        .failing_since_ms
        .get()
        .is_some_and(|since_ms| now_ms >= since_ms + SNAPSHOT_FAILING_MS)
    {
        snapshots.failing_since_ms.set(Some(now_ms));
        tracing::warn!(
            "this member cannot give member {to:x} a snapshot, and transfers the leadership"
        );
        core.drive(|replica, out| replica.leave_leadership(now_ms, out));
    }
}

async fn send_part(
    core: Rc<CoreState>,
    snapshots: Rc<SnapshotSet>,
    folder: SnapshotFolder,
    wanted: SnapshotWanted,
    job: CatchUp,
) {
    snapshots.sent_ms.set(monotonic_ms());
    let outgoing = outgoing(&core, &snapshots, folder, &wanted).await;
    let Some(outgoing) = outgoing else {
        return report_unavailable(&core, &snapshots, wanted.to);
    };
    let name = outgoing.name();
    let resumes =
        wanted.snapshot.as_ref().is_some_and(|known| (known.index, known.fingerprint) == name);
    let offset = if resumes { wanted.offset } else { 0 };
    // Raft asks again after each election timeout, so these must not pile up on a stalled disk.
    let read = move |_: &HistoryReader| outgoing.read(offset, wanted.max_bytes);
    let read = core.history.run_within(DISK_READ_TIMEOUT, read).await;
    let read = read.unwrap_or_else(|error| Err(std::io::Error::other(error)));
    match read {
        Ok((data, done)) => {
            job.lock().await.step(data.len() as u64, || Urgency::Awaited).await;
            snapshots.failing_since_ms.set(None);
            core.drive(|replica, out| {
                replica.snapshot_part(wanted.to, name, offset, data, done, monotonic_ms(), out)
            });
        }
        Err(error) => {
            note_unreadable(&snapshots, wanted.to, &error);
            report_unavailable(&core, &snapshots, wanted.to);
        }
    }
}

fn note_unreadable(snapshots: &SnapshotSet, to: u64, error: &dyn std::fmt::Display) {
    snapshots.note_failure();
    tracing::warn!(
        "cannot read the snapshot that member {to:x} needs: {error}. It is tried again; if this \
         repeats, check this member's disk"
    );
}

/// Returns the prepared transfer for this request.
async fn outgoing(
    core: &Rc<CoreState>,
    snapshots: &SnapshotSet,
    folder: SnapshotFolder,
    wanted: &SnapshotWanted,
) -> Option<Arc<Outgoing>> {
    let ready = snapshots.outgoing.borrow().clone();
    if let Some(ready) = ready {
        let known = wanted.snapshot.as_ref();
        let same = known.is_none_or(|known| (known.index, known.fingerprint) == ready.name());
        if same && is_usable(core, ready.snapshot()) {
            return Some(ready);
        }
    }
    if snapshots.preparing.replace(true) {
        return None;
    }
    let prepared = match choose(core, snapshots, wanted) {
        Some(file) => {
            let history = core.history.clone();
            let prepared = blocking(move || Outgoing::prepare(file, &history, &folder)).await;
            prepared.map_err(|error| note_unreadable(snapshots, wanted.to, &error)).ok()
        }
        None => {
            snapshots.needed.set(true);
            None
        }
    };
    snapshots.preparing.set(false);
    let prepared = prepared.map(Arc::new);
    snapshots.outgoing.borrow_mut().clone_from(&prepared);
    prepared
}

/// Picks the snapshot of a resumed transfer, or else the oldest usable one, so that the receiver
/// gets the most history through the log.
fn choose(
    core: &Rc<CoreState>,
    snapshots: &SnapshotSet,
    wanted: &SnapshotWanted,
) -> Option<Arc<SnapshotFile>> {
    let retained = snapshots.retained.borrow();
    let mut usable =
        retained.iter().filter(|file| !file.condition.is_damaged() && is_usable(core, file));
    let name = |file: &SnapshotFile| (file.layout().footer.end.index, file.layout().fingerprint());
    let known = wanted.snapshot.as_ref().map(|known| (known.index, known.fingerprint));
    let same = usable.clone().find(|file| known == Some(name(file)));
    same.or_else(|| usable.next()).cloned()
}

/// The last applied entry that the WAL may have lost.
pub(super) fn damaged_up_to(core: &CoreState) -> u64 {
    core.history.damaged_up_to().min(core.shared().committed_index())
}

/// Whether a peer can use the snapshot and Raft knows the term of its last entry.
fn is_usable(core: &Rc<CoreState>, file: &SnapshotFile) -> bool {
    let header = file.layout().header;
    let end = file.layout().footer.end;
    let begins_after = core.history.begins_after_index().max(damaged_up_to(core));
    header.cluster_id != 0
        && header.index >= begins_after
        && core.drive(|replica, _| {
            let node = replica.controller().map(|controller| controller.sequencer().node());
            node.is_some_and(|node| end.index <= node.commit() && node.term_at(end.index).is_some())
        })
}
