//! Serves Raft's requests for log entries and snapshot parts on core 0.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::{Arc, Weak};

use mainstay_raft::{Damage, EntriesWanted, EntryKind, Install, SnapshotWanted};

use super::core::CoreState;
use super::disk::{
    EntriesRead, HistoryError, HistoryReader, Outgoing, SnapshotFile, SnapshotFolder,
};
use super::timer::{monotonic_ms, sleep};
use super::{blocking, spawn_local};
use crate::limits::DISK_READ_TIMEOUT;
use crate::replica::Replica;

/// This member's snapshots and the state of transfers.
#[derive(Default)]
pub(super) struct SnapshotSet {
    /// Usable snapshots, by index.
    pub(super) retained: RefCell<Vec<Arc<SnapshotFile>>>,
    /// Those of them that were found damaged. They are not sent, but may still be the base.
    damaged: RefCell<Vec<Weak<SnapshotFile>>>,
    /// Set when a peer needs a snapshot and none is usable, or when a file is damaged.
    pub(super) needed: Cell<bool>,
    /// A received snapshot that is waiting to be installed.
    pub(super) install: RefCell<Option<Box<Install>>>,
    outgoing: RefCell<Option<Arc<Outgoing>>>,
    preparing: Cell<bool>,
    /// When a part was last requested.
    sent_ms: Cell<u64>,
}

impl SnapshotSet {
    pub(super) fn of(retained: Vec<Arc<SnapshotFile>>) -> SnapshotSet {
        SnapshotSet { retained: RefCell::new(retained), ..SnapshotSet::default() }
    }

    /// Records that a snapshot is damaged. Returns false if it is no longer retained.
    pub(super) fn mark_damaged(&self, file: &Arc<SnapshotFile>) -> bool {
        let is_retained = self.retained.borrow().iter().any(|kept| Arc::ptr_eq(kept, file));
        if is_retained && !self.is_damaged(file) {
            let mut damaged = self.damaged.borrow_mut();
            damaged.retain(|earlier| earlier.strong_count() > 0);
            damaged.push(Arc::downgrade(file));
            self.outgoing.take();
            self.needed.set(true);
        }
        is_retained
    }

    pub(super) fn is_damaged(&self, file: &Arc<SnapshotFile>) -> bool {
        self.damaged.borrow().iter().any(|damaged| damaged.as_ptr() == Arc::as_ptr(file))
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

/// Serves Raft's requests for the lifetime of the core.
pub(super) async fn serve(core: Rc<CoreState>, snapshots: Rc<SnapshotSet>, folder: SnapshotFolder) {
    loop {
        let wanted = core.wanted().await;
        for entries in wanted.entries {
            spawn_local(read_entries(Rc::clone(&core), entries));
        }
        for part in wanted.snapshots {
            spawn_local(send_part(Rc::clone(&core), Rc::clone(&snapshots), folder.clone(), part));
        }
        if wanted.install.is_some() {
            *snapshots.install.borrow_mut() = wanted.install;
        }
    }
}

async fn read_entries(core: Rc<CoreState>, wanted: EntriesWanted) {
    let read = loop {
        let read = move |history: &HistoryReader| history.entries_blocking(wanted);
        match core.history.run_within(DISK_READ_TIMEOUT, read).await {
            Ok(read) => break read,
            // Any other answer would make Raft send a snapshot from the same disk.
            Err(error) => tracing::warn!("entry {}: {error}. It is read again", wanted.from),
        }
        sleep(DISK_READ_TIMEOUT).await;
    };
    core.drive(|replica, out| {
        let now_ms = monotonic_ms();
        match read {
            Ok(EntriesRead::Entries(entries)) => replica.entries_read(entries, now_ms, out),
            Ok(EntriesRead::Damaged(damage)) => replica.entry_damaged(damage, now_ms, out),
            // If the entries were overwritten, Raft requests them again.
            Ok(EntriesRead::Compacted | EntriesRead::Absent) => {
                replica.entries_compacted(wanted.from, now_ms, out);
            }
            Err(error) => {
                let damage = unreadable(replica, wanted.from, &error);
                match damage {
                    Some(damage) => replica.entry_damaged(damage, now_ms, out),
                    None => replica.entries_compacted(wanted.from, now_ms, out),
                }
            }
        }
    });
}

/// Describes an unreadable entry from what Raft remembers of it.
fn unreadable(replica: &Replica, index: u64, error: &HistoryError) -> Option<Damage> {
    tracing::warn!("entry {index}: {error}");
    let term = replica.member()?.sequencer().node().term_at(index)?;
    Some(Damage { index, term, kind: EntryKind::Normal })
}

async fn send_part(
    core: Rc<CoreState>,
    snapshots: Rc<SnapshotSet>,
    folder: SnapshotFolder,
    wanted: SnapshotWanted,
) {
    snapshots.sent_ms.set(monotonic_ms());
    let outgoing = outgoing(&core, &snapshots, folder, &wanted).await;
    let Some(outgoing) = outgoing else {
        return core.drive(|replica, out| {
            replica.snapshot_unavailable(wanted.to, monotonic_ms(), out);
        });
    };
    let name = outgoing.name();
    let resumes =
        wanted.snapshot.as_ref().is_some_and(|known| (known.index, known.fingerprint) == name);
    let offset = if resumes { wanted.offset } else { 0 };
    // Raft asks again after each election timeout, so these must not pile up on a stalled disk.
    let read = move |_: &HistoryReader| outgoing.read(offset, wanted.max_bytes);
    let read = core.history.run_within(DISK_READ_TIMEOUT, read).await;
    let read = read.unwrap_or_else(|error| Err(std::io::Error::other(error)));
    core.drive(|replica, out| match read {
        Ok((data, done)) => {
            replica.snapshot_part(wanted.to, name, offset, data, done, monotonic_ms(), out);
        }
        Err(error) => {
            warn_of_unreadable_snapshot(wanted.to, &error);
            replica.snapshot_unavailable(wanted.to, monotonic_ms(), out);
        }
    });
}

fn warn_of_unreadable_snapshot(to: u64, error: &dyn std::fmt::Display) {
    tracing::warn!(
        "cannot read the snapshot that member {to:x} needs: {error}. It is tried again; if this \
         repeats, check this member's disk or move the leadership (etcdctl move-leader)"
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
            prepared.map_err(|error| warn_of_unreadable_snapshot(wanted.to, &error)).ok()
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
        retained.iter().filter(|file| !snapshots.is_damaged(file) && is_usable(core, file));
    let name = |file: &SnapshotFile| (file.layout().footer.end.index, file.layout().fingerprint());
    let known = wanted.snapshot.as_ref().map(|known| (known.index, known.fingerprint));
    let same = usable.clone().find(|file| known == Some(name(file)));
    same.or_else(|| usable.next()).cloned()
}

/// Whether a peer can use the snapshot and Raft knows the term of its last entry.
fn is_usable(core: &Rc<CoreState>, file: &SnapshotFile) -> bool {
    let (header, end) = (file.layout().header, file.layout().footer.end);
    let begins_after = core.history.begins_after_index();
    header.cluster_id != 0
        && header.index >= begins_after
        && core.drive(|replica, _| {
            let node = replica.member().map(|member| member.sequencer().node());
            node.is_some_and(|node| end.index <= node.commit() && node.term_at(end.index).is_some())
        })
}
