//! Restores the store from the newest usable snapshot and the WAL after it.

mod replay_memory;

use std::io::{self, IsTerminal, Write};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::{Duration, Instant};

use mainstay_raft::{EntryKind, Membership, Snapshot};
use mainstay_runtime::huge_pages;
use mainstay_runtime::thread::in_this_context;

use self::replay_memory::ReplayMemory;
use super::disk::lineage::{self, Lineage, LostRevisions, Origin};
use super::disk::offline::ImportedLog;
use super::disk::{
    DataDirectory, DiskError, Identity, Incoming, Log, LogOptions, Partial, ReadWal, SnapshotFile,
    SnapshotFolder, WalFiles, WalReader, load,
};
use super::executor::StartError;
use crate::cluster::{self, MemberInfo};
use crate::limits;
use crate::log::HardState;
use crate::log::raw::RawBatch;
use crate::log::replay::{Commitment, LogPosition, Replayed, Voter};
use crate::log::terms::Terms;
use crate::placement::Placement;
use crate::restored::{Portion, Restart, State, follow};
use crate::snapshot::{SnapshotBytes, SnapshotError};

/// Bytes of batches sent to the shards at once. Smaller portions are not worth a wake-up.
const PORTION_BYTES: usize = 512 << 10;

/// Portions that may be queued per shard.
const PORTIONS_READY: usize = 8;

/// The state loaded from snapshots.
pub(super) struct Restored {
    pub(super) state: State,
    /// Usable snapshots, oldest first. `state` was loaded from the last.
    pub(super) retained: Vec<Arc<SnapshotFile>>,
    /// The indexes of unusable snapshots.
    pub(super) damaged: Vec<u64>,
    pub(super) problems: Vec<SnapshotError>,
}

/// What recovery has to do. It is found without writing, so offline commands follow the same plan.
pub(super) enum Plan {
    /// The WAL continues the snapshot, and has been applied to it.
    Continue(ReadWal),
    /// An installation was interrupted. The WAL already has the snapshot's entries, so that was sent to
    /// replace damaged ones.
    Repair(ReadWal, Incoming),
    /// An installation was interrupted, and the snapshot's entries replace the WAL.
    Restart(ReadWal, Incoming),
}

impl Restored {
    pub(super) fn plan(
        &mut self,
        wal: &WalFiles,
        commitment: &Commitment,
        partial: &Partial,
    ) -> Result<Plan, DiskError> {
        let Some((incoming, sent)) = self.interrupted(partial)? else {
            let read = self.replay(wal, commitment.clone(), self.snapshot_position())?;
            return self.check_intact(&read.replayed).map(|()| Plan::Continue(read));
        };
        let (before, snapshot_position) = self.before_newest(commitment);
        let read = wal.read(before, snapshot_position)?.finish()?;
        Ok(if read.replayed.terms.at(sent.index) == Some(sent.term) {
            Plan::Repair(read, incoming)
        } else {
            Plan::Restart(read, incoming)
        })
    }

    /// Loads the newest intact snapshot.
    pub(super) fn from(folder: &SnapshotFolder, cores: usize) -> Result<Restored, DiskError> {
        let mut restored = Restored {
            state: State::new(cores),
            retained: Vec::new(),
            damaged: Vec::new(),
            problems: Vec::new(),
        };
        for index in folder.newest_first()? {
            match restored.try_snapshot(folder, index) {
                Ok(file) => restored.retained.insert(0, Arc::new(file)),
                Err(error @ SnapshotError::NewerFormat { .. }) => return Err(error.into()),
                Err(error) => {
                    restored.damaged.push(index);
                    restored.problems.push(error);
                }
            }
        }
        Ok(restored)
    }

    fn try_snapshot(
        &mut self,
        folder: &SnapshotFolder,
        index: u64,
    ) -> Result<SnapshotFile, SnapshotError> {
        let file = folder.read(index)?;
        if self.retained.is_empty() {
            huge_pages::allow_for(file.layout().footer.live_bytes, self.state.shards.len());
            self.state = load_state(&file, self.state.shards.len())?;
        }
        Ok(file)
    }

    /// Replays the WAL after the snapshot and opens it for writing. Completes an interrupted
    /// snapshot installation.
    pub(super) fn open_log(
        &mut self,
        directory: DataDirectory,
        commitment: Commitment,
        partial: &mut Partial,
        options: LogOptions,
    ) -> Result<(Log, u64), DiskError> {
        let path = directory.path().to_owned();
        match self.plan(&directory.wal_files(), &commitment, partial)? {
            Plan::Continue(read) => {
                let bytes = read.replayed_bytes();
                let log = read.start(directory, options)?;
                self.compact_foreign_history();
                self.compact_released_history(log.history.history_begins_after_index());
                Ok((log, bytes))
            }
            Plan::Restart(read, incoming) => {
                let mut log = read.start(directory, options)?;
                self.finish(&mut log, &incoming)
                    .and_then(|()| partial.clear())
                    .map_err(received(&path))?;
                Ok((log, 0))
            }
            Plan::Repair(read, incoming) => {
                let log = read.start(directory, options)?;
                let mut entries = incoming.entries();
                while let Some(entry) = entries.next_entry().map_err(received(&path))? {
                    log.history
                        .repair_blocking(&entry)
                        .map_err(io::Error::other)
                        .map_err(received(&path))?;
                }
                drop(log);
                partial.clear().map_err(received(&path))?;
                self.open_log(DataDirectory::open(&path)?, commitment, partial, options)
            }
        }
    }

    /// A snapshot is consistent only after replay to its last index, so no entry up to there may be
    /// damaged.
    fn check_intact(&self, replayed: &Replayed) -> Result<(), DiskError> {
        let Some(newest) = self.retained.last() else { return Ok(()) };
        let snapshot_end = newest.layout().footer.end.index;
        match replayed.damaged.first().filter(|damage| damage.index <= snapshot_end) {
            Some(damage) => {
                Err(DiskError::SnapshotGap { index: damage.index, file: newest.name() })
            }
            None => Ok(()),
        }
    }

    /// The commit rule and start position for a WAL that the newest snapshot has yet to replace.
    /// They come from the previous snapshot, because the newest may have different entries at the
    /// same indexes. Overwritten entries before that position must be skipped, or they would count
    /// as committed.
    fn before_newest(&self, commitment: &Commitment) -> (Commitment, LogPosition) {
        let before = self.retained.iter().rev().nth(1);
        let snapshot_position = before.map_or(LogPosition::default(), |file| begin_of(file));
        let Commitment::HardState(voter) = commitment else {
            return (commitment.clone(), snapshot_position);
        };
        let commit = before.map_or(0, |file| file.layout().footer.end.index);
        (Commitment::HardState(Voter { commit, ..voter.clone() }), snapshot_position)
    }

    /// A fully received and renamed snapshot whose installation did not finish.
    fn interrupted(&self, partial: &Partial) -> Result<Option<(Incoming, Snapshot)>, DiskError> {
        let Some(newest) = self.retained.last().filter(|newest| newest.layout().is_foreign())
        else {
            return Ok(None);
        };
        let name = (newest.layout().footer.end.index, newest.layout().fingerprint());
        let sent = partial.state().map(|(sent, _)| sent);
        // A transfer of a different snapshot is unverified and is ignored.
        let Some(sent) = sent.filter(|sent| (sent.index, sent.fingerprint) == name) else {
            return Ok(None);
        };
        let incoming = Incoming::open(partial).map_err(received(Path::new(&newest.name())))?;
        Ok(incoming.map(|incoming| (incoming, sent)))
    }

    /// Restarts the WAL with the snapshot's entries and replays them.
    fn finish(&mut self, log: &mut Log, incoming: &Incoming) -> io::Result<()> {
        if log.replayed.hard_state.term == 0 {
            log.writer.set_hard_state(self.hard_state());
        }
        self.restart_with(&mut log.replayed, incoming)?;
        let mut number =
            log.writer.restart(self.snapshot_position(), log.replayed.memberships[0].1.clone());
        let mut entries = incoming.entries();
        loop {
            let durable = number.map_err(io::Error::other)?;
            log.writer.wait_blocking(durable).map_err(io::Error::other)?;
            let batch = entries.next_batch(limits::ENTRY_BYTES, limits::LOG_BATCH)?;
            let Some(last) = batch.last().map(|entry| entry.index) else { break };
            for entry in batch {
                log.writer.append_entry(entry).map_err(io::Error::other)?;
            }
            let state = HardState { commit: last, ..log.writer.hard_state() };
            number = log.writer.append_hard_state(state);
        }
        log.replayed.hard_state =
            HardState { commit: log.replayed.reached.index, ..log.writer.hard_state() };
        Ok(())
    }

    /// Applies a received snapshot's entries, and describes the WAL that has only those.
    pub(super) fn restart_with(
        &mut self,
        replayed: &mut Replayed,
        incoming: &Incoming,
    ) -> io::Result<()> {
        let newest = self.retained.last().expect("it was looked at");
        let begins_with = self.snapshot_position();
        let membership = newest.layout().membership(&**newest).map_err(io::Error::other)?;
        let membership = membership.ok_or_else(|| io::Error::other("the membership is empty"))?;
        replayed.memberships = vec![(begins_with.index, membership)];
        replayed.terms = Terms::new(begins_with.index, begins_with.term);
        let mut entries = incoming.entries();
        while let Some(entry) = entries.next_entry()? {
            if entry.kind == EntryKind::Membership {
                let membership = Membership::decode(&entry.payload);
                let membership = membership.ok_or_else(|| io::Error::other("no members"))?;
                replayed.memberships.push((entry.index, membership));
            }
            replayed.terms.push(entry.term);
        }
        let reached = replay_incoming(&mut self.state, incoming, begins_with)?;
        self.compact_foreign_history();
        replayed.reached = reached;
        replayed.applied = reached;
        replayed.begins_after = begins_with;
        replayed.pending.clear();
        replayed.damaged.clear();
        // Older snapshots belong to the replaced log.
        self.retained.drain(..self.retained.len() - 1);
        Ok(())
    }

    /// A received snapshot holds no history before its last revision.
    fn compact_foreign_history(&mut self) {
        if let Some(newest) = self.retained.last().filter(|newest| newest.layout().is_foreign()) {
            self.state.forget_history_before(newest.layout().footer.end.revision);
        }
    }

    /// A member may not know yet that the compaction which released its WAL is committed. It has no
    /// history before the end of the oldest snapshot that the WAL continues.
    fn compact_released_history(&mut self, begins_after: u64) {
        let base = self.retained.iter().find(|file| file.as_retained().index >= begins_after);
        if let Some(base) = base.filter(|_| begins_after > 0 && self.damaged.is_empty()) {
            self.state.forget_history_before(base.as_retained().end);
        }
    }

    /// The position of `state`. WAL replay starts after it.
    pub(super) fn snapshot_position(&self) -> LogPosition {
        self.retained.last().map_or(LogPosition::default(), |newest| begin_of(newest))
    }

    /// The rule for which WAL entries are committed, derived from the snapshots.
    pub(super) fn commitment(&self, identity: &Identity) -> Result<Commitment, DiskError> {
        let snapshots = self.retained.iter().map(|file| (file.layout(), &**file));
        Ok(Commitment::HardState(identity.voter(snapshots)?))
    }

    /// Raft's restart state. The caller sets the seed and options.
    ///
    /// # Errors
    /// An entry is damaged and there is no other member to repair it from.
    pub(super) fn restart(
        &self,
        identity: &Identity,
        replayed: &Replayed,
        partial: Option<(Snapshot, u64)>,
    ) -> Result<Restart, DiskError> {
        let life = (identity.member_id, identity.incarnation);
        let restart = Restart::after_replay(life, replayed, self.hard_state(), partial);
        let newest = restart.config.memberships.last();
        let single_node =
            newest.is_some_and(|(_, membership)| membership.members() == [identity.member_id]);
        if let Some(damage) = replayed.damaged.first().filter(|_| single_node) {
            return Err(DiskError::NobodyElse { index: damage.index });
        }
        Ok(restart)
    }

    /// The hard state in the newest snapshot that this member wrote.
    pub(super) fn hard_state(&self) -> HardState {
        let own = self.retained.iter().rfind(|file| !file.layout().is_foreign());
        own.map_or(HardState::default(), |newest| {
            let header = newest.layout().header;
            let term = header.raft_term;
            let vote = header.raft_vote;
            HardState { term, vote, commit: header.raft_commit }
        })
    }

    /// Replays the WAL: this thread reads it and one thread per shard applies it.
    pub(super) fn replay(
        &mut self,
        wal: &WalFiles,
        commitment: Commitment,
        snapshot_position: LogPosition,
    ) -> Result<ReadWal, DiskError> {
        let mut recovery = wal.read(commitment, snapshot_position)?;
        huge_pages::allow_for(recovery.replay.progress().1, self.state.shards.len());
        let mut progress = Progress::new();
        let Restored { state, problems, .. } = self;
        replay_on_shards(state, || -> Result<Option<RawBatch>, DiskError> {
            let batch = recovery.next_raw()?;
            if batch.is_some() {
                check_beginning(&recovery, snapshot_position, problems)?;
                progress.show(&recovery);
            }
            Ok(batch)
        })?;
        progress.end();
        check_beginning(&recovery, snapshot_position, problems)?;
        let Some(newest) = self.retained.last() else { return recovery.finish() };
        let snapshot_end = newest.layout().footer.end.index.max(snapshot_position.index);
        let log_end = recovery.replay.reached().index;
        if log_end < snapshot_end {
            return Err(DiskError::LogTooShort { file: newest.name(), snapshot_end, log_end });
        }
        recovery.finish()
    }
}

/// Loads a snapshot for `cores` cores. Blocks and uses all CPUs.
fn load_state(file: &SnapshotFile, cores: usize) -> Result<State, SnapshotError> {
    let mut state = State::new(cores);
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    load(file, &mut state.shards[Placement::of(cores).owners()], threads)?;
    state.load_rest(file.layout(), file)?;
    Ok(state)
}

/// A snapshot's start position, after which the WAL is replayed.
fn begin_of(file: &SnapshotFile) -> LogPosition {
    let header = file.layout().header;
    LogPosition { index: header.index, term: header.term, revision: header.revision }
}

/// Applies batches to `state`: this thread reads them and one thread per shard applies them.
fn replay_on_shards<E>(
    state: &mut State,
    mut next: impl FnMut() -> Result<Option<RawBatch>, E>,
) -> Result<(), E> {
    let State { shards, rest } = state;
    let placement = Placement::of(shards.len());
    let count = placement.shards();
    std::thread::scope(|scope| {
        let mut shard_senders = Vec::with_capacity(count);
        for (core, shard) in shards.iter_mut().enumerate() {
            // No key is in shard `count`, so the serial core gets only the controls.
            let number = placement.shard_of_core(core).unwrap_or(count);
            let (sender, portions) = sync_channel::<Portion>(PORTIONS_READY);
            let follow = move || {
                let mut memory = ReplayMemory::new(count);
                follow(shard, (number, count), portions, |restoring, batch| {
                    memory.make_room(restoring, batch);
                });
            };
            scope.spawn(in_this_context(follow));
            shard_senders.push(sender);
        }
        let mut portion = Vec::new();
        let mut portion_bytes = 0;
        while let Some(batch) = next()? {
            rest.follow_batch(&batch);
            portion_bytes += batch.bytes();
            portion.push(batch);
            if portion_bytes >= PORTION_BYTES {
                portion_bytes = 0;
                broadcast(&shard_senders, std::mem::take(&mut portion));
            }
        }
        broadcast(&shard_senders, portion);
        Ok(())
    })
}

/// Loads a received snapshot and replays its entries, giving the exact state at the returned
/// position. Blocks and uses all CPUs.
pub(super) fn load_incoming(
    incoming: &Incoming,
    file: &SnapshotFile,
    cores: usize,
) -> io::Result<(State, LogPosition)> {
    let mut state = load_state(file, cores).map_err(io::Error::other)?;
    let header = file.layout().header;
    let begins_with =
        LogPosition { index: header.index, term: header.term, revision: header.revision };
    let reached = replay_incoming(&mut state, incoming, begins_with)?;
    let end = file.layout().footer.end;
    if (reached.index, reached.revision) != (end.index, end.revision) {
        return Err(io::Error::other(format!(
            "the entries end at {reached:?}, but the snapshot at {end:?}"
        )));
    }
    Ok((state, reached))
}

/// Applies the entries that came with a snapshot.
pub(super) fn replay_incoming(
    state: &mut State,
    incoming: &Incoming,
    begins_with: LogPosition,
) -> io::Result<LogPosition> {
    let mut reached = begins_with;
    let mut entries = incoming.entries();
    replay_on_shards(state, || {
        loop {
            let Some(entry) = entries.next_entry()? else { return Ok(None) };
            if entry.index != reached.index + 1 || entry.revision_before != reached.revision {
                let index = entry.index;
                return Err(io::Error::other(format!("entry {index} does not follow {reached:?}")));
            }
            let index = entry.index;
            let term = entry.term;
            let revision = entry.revision_after;
            reached = LogPosition { index, term, revision };
            if entry.kind == EntryKind::Normal && !entry.payload.is_empty() {
                return RawBatch::of(&entry).map(Some).map_err(io::Error::other);
            }
        }
    })?;
    Ok(reached)
}

/// Makes this member the only one of its cluster and commits its whole log. `check` gets the members that it
/// has so far and whether it has run with them, and may refuse.
pub(super) fn force_single_node(
    mut directory: DataDirectory,
    identity: &Identity,
    options: LogOptions,
    check: impl FnOnce(&[MemberInfo], bool) -> Result<(), StartError>,
) -> Result<DataDirectory, StartError> {
    let path = directory.path().to_owned();
    let folder = directory.snapshots()?;
    let mut restored = Restored::from(&folder, 1)?;
    let commitment = restored.commitment(identity)?;
    let mut partial = Partial::open(&folder).map_err(received(&path))?;
    if restored.interrupted(&partial)?.is_some() {
        restored.open_log(directory, commitment, &mut partial, options)?;
        directory = DataDirectory::open(&path)?;
        return force_single_node(directory, identity, options, check);
    }
    partial.clear().map_err(received(&path))?;
    let mut recovery = directory.recover_after(commitment, restored.snapshot_position())?;
    while let Some(batch) = recovery.next_raw()? {
        restored.state.rest.follow_batch(&batch);
    }
    let mut log = recovery.start(options)?;
    let hard_state_found = match log.replayed.hard_state {
        HardState { term: 0, .. } => restored.hard_state(),
        hard_state_found => hard_state_found,
    };
    let members = match log.replayed.memberships.last() {
        Some((_, membership)) => {
            let mut members =
                cluster::members(membership, |name| restored.state.rest.document(name));
            cluster::add_initial_attributes(&mut members, &identity.members);
            members
        }
        None => identity.members.clone(),
    };
    let is_seeded = ImportedLog::awaits_first_election(identity, hard_state_found.term);
    check(&members, log.replayed.reached.index > 0 && !is_seeded)?;
    let single_node = Membership {
        incarnations: vec![(identity.member_id, identity.incarnation)],
        ..Membership::of_voters(&[identity.member_id])
    };
    let newest = log.replayed.memberships.last().map(|(_, membership)| membership);
    let LogPosition { index, term, revision } = log.replayed.reached;
    let is_single_node = |newest: &Membership| {
        newest.voters == single_node.voters
            && newest.members() == single_node.voters
            && !newest.is_joint()
            && newest.incarnation(identity.member_id) == identity.incarnation
    };
    if !newest.is_some_and(is_single_node) {
        // The other members may have had later writes, and backups of them.
        let member = path.join("member");
        let noted = lineage::lost_revisions(&member).and_then(|earlier| {
            let lost = LostRevisions { after: revision, seen: earlier.map_or(0, |it| it.seen) };
            lineage::write(&member, Lineage { origin: Origin::Forced, parent: None }, Some(lost))
        });
        noted.map_err(DiskError::directory(&path, "writing member/lineage"))?;
        let term = hard_state_found.term.max(term);
        let index = index + 1;
        let hard_state = HardState { term, vote: identity.member_id, commit: index };
        log.writer.commit_membership_blocking(&single_node, revision, hard_state)?;
    }
    drop(log);
    let directory = DataDirectory::open(&path)?;
    let own = identity.members.iter().filter(|info| info.id == identity.member_id);
    let members = own.cloned().collect();
    directory.write_identity(&Identity { members, ..identity.clone() })?;
    Ok(directory)
}

/// Maps an I/O error of a snapshot installation.
pub(super) fn received(path: &Path) -> impl Fn(io::Error) -> DiskError + use<> {
    DiskError::directory(path, "finishing the installation of a snapshot from another member")
}

/// Checks that there is no gap between the snapshot and the WAL.
fn check_beginning(
    recovery: &WalReader,
    snapshot_position: LogPosition,
    problems: &[SnapshotError],
) -> Result<(), DiskError> {
    let begins_after = recovery.replay.begins_after().map_or(0, |reached| reached.index);
    if begins_after <= snapshot_position.index {
        return Ok(());
    }
    let problems: Vec<String> = problems.iter().map(ToString::to_string).collect();
    let reason = if problems.is_empty() { "there is none".to_owned() } else { problems.join("; ") };
    Err(DiskError::NoSnapshot { log_begins_after: begins_after, reason })
}

fn broadcast(shard_senders: &[SyncSender<Portion>], batches: Vec<RawBatch>) {
    let portion = Arc::new(batches);
    for shard_sender in shard_senders {
        shard_sender.send(Arc::clone(&portion)).expect("a follower ends after this");
    }
}

/// A terminal progress bar for replay.
struct Progress {
    started: Instant,
    last_drawn: Option<Instant>,
}

impl Progress {
    fn new() -> Progress {
        Progress { started: Instant::now(), last_drawn: None }
    }

    fn show(&mut self, recovery: &WalReader) {
        const AFTER: Duration = Duration::from_secs(1);
        const EVERY: Duration = Duration::from_millis(200);
        let since = self.last_drawn.unwrap_or(self.started);
        let wait = if self.last_drawn.is_some() { EVERY } else { AFTER };
        if since.elapsed() < wait || !io::stderr().is_terminal() {
            return;
        }
        self.last_drawn = Some(Instant::now());
        let (done, total) = recovery.replay.progress();
        let percent = done * 100 / total.max(1);
        let bar = "#".repeat(percent as usize / 2);
        eprint!("\rreading the log [{bar:<50}] {percent}% of {} MiB", total >> 20);
        // Failing to draw the bar is not an error.
        io::stderr().flush().ok();
    }

    fn end(&self) {
        if self.last_drawn.is_some() {
            eprintln!();
        }
    }
}
