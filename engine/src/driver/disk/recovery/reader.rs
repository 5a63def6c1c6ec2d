//! The part of a WAL's recovery that only reads. A server and the offline commands share it.

use std::path::{Path, PathBuf};

use super::{FIRST_REVISION, durable, newest, skip_covered_segments, stopped};
use crate::driver::disk::directory::{identity, read_format};
use crate::driver::disk::file::{SegmentReader, open_segments};
use crate::driver::disk::format::Contents;
use crate::driver::disk::history::index::HistoryIndex;
use crate::driver::disk::{DiskError, Identity, SnapshotFolder};
use crate::log::raw::RawBatch;
use crate::log::replay::{Commitment, LogPosition, Replay, Replayed};
use crate::log::scan::{KnownEnd, LogEnd, Scanner};

/// The WAL of a data directory that the caller has locked.
#[derive(Clone)]
pub(in crate::driver) struct WalFiles {
    pub(in crate::driver::disk) wal: PathBuf,
    pub(in crate::driver::disk) salt: u64,
    pub(in crate::driver::disk) contents: Contents,
    pub(in crate::driver::disk) had_log: bool,
}

/// Yields the committed batches.
pub(in crate::driver) struct WalReader {
    files: WalFiles,
    pub(in crate::driver) replay: Replay<SegmentReader>,
    covered_index: u64,
    pub(super) found: Found,
}

/// What the writer needs of the reading.
pub(super) struct Found {
    pub(super) history: HistoryIndex,
    /// Whether leading segments were skipped.
    pub(super) unread: bool,
    /// Whether the WAL belongs to a cluster member.
    pub(super) is_clustered: bool,
    /// Of the entries after the snapshot.
    pub(super) replayed_bytes: u64,
    pub(super) sequences: Vec<u64>,
    /// The end of the WAL according to a clean shutdown.
    pub(super) known_end: Option<KnownEnd>,
    /// The position up to which the WAL is recorded as durable.
    pub(super) durable_position: u64,
}

/// A WAL that was read to its end, and of which nothing is missing.
pub(in crate::driver) struct ReadWal {
    pub(in crate::driver) replayed: Replayed,
    pub(super) found: Found,
}

impl WalFiles {
    /// The parts of a data directory, opened without changing it.
    pub(in crate::driver) fn of_directory(
        root: &Path,
    ) -> Result<(WalFiles, Option<Identity>, SnapshotFolder), DiskError> {
        let format = read_format(root)?;
        let identity = identity::read(root, format.salt)?;
        let folder = SnapshotFolder::read_only(
            root,
            format.salt,
            identity.as_ref().map_or(0, |own| own.cluster_id),
        );
        Ok((
            WalFiles {
                wal: root.join("member").join("wal"),
                salt: format.salt,
                contents: format.contents,
                had_log: identity::has_marker(root, identity::Marker::HasLog),
            },
            identity,
            folder,
        ))
    }

    pub(in crate::driver) fn has_members(&self) -> bool {
        self.contents >= Contents::Members
    }

    pub(in crate::driver) fn read(
        &self,
        commitment: Commitment,
        snapshot_position: LogPosition,
    ) -> Result<WalReader, DiskError> {
        let (sequences, segments) = open_segments(&self.wal)?;
        let (history, segments) = skip_covered_segments(segments, self.salt, snapshot_position)?;
        let known_end = stopped::read(&self.wal, self.salt);
        let durable_position = durable::read(&self.wal, self.salt);
        let mut scanner =
            Scanner::new(self.salt, segments, known_end)?.durable_up_to(durable_position);
        let is_clustered = commitment.is_clustered() || self.has_members();
        if is_clustered {
            scanner = scanner.tolerate_damage();
        }
        let found = Found {
            unread: !history.is_empty(),
            history,
            is_clustered,
            replayed_bytes: 0,
            sequences,
            known_end,
            durable_position,
        };
        let replay = Replay::new(scanner, commitment).after_snapshot(snapshot_position);
        Ok(WalReader { files: self.clone(), replay, covered_index: snapshot_position.index, found })
    }
}

impl WalReader {
    pub(in crate::driver) fn next_raw(&mut self) -> Result<Option<RawBatch>, DiskError> {
        let batch = self.replay.next_raw();
        for position in self.replay.take_positions() {
            if position.kind.is_entry() && position.index > self.covered_index {
                self.found.replayed_bytes += position.end - position.offset;
            }
            self.found.history.add(position, &[]);
        }
        Ok(batch?)
    }

    /// Reads any remaining batches, and checks that the WAL ends where it is known to.
    pub(in crate::driver) fn finish(mut self) -> Result<ReadWal, DiskError> {
        while self.next_raw()?.is_some() {}
        let WalFiles { wal, contents, had_log, .. } = self.files;
        let found = self.found;
        let mut replayed = self.replay.finish();
        let LogEnd { position, crc, .. } = replayed.end;
        if (position == 0 && contents >= Contents::Snapshots)
            || (had_log && found.sequences.is_empty())
        {
            return Err(DiskError::NoLog { wal });
        }
        if found.known_end != Some(KnownEnd { position, crc }) {
            newest::check(&wal, &found.sequences, replayed.reached)?;
        }
        if position == 0 && found.durable_position > 0 {
            return Err(DiskError::NoLog { wal });
        }
        if position == 0 {
            replayed.reached.revision = FIRST_REVISION;
            replayed.applied.revision = FIRST_REVISION;
            replayed.begins_after.revision = FIRST_REVISION;
        }
        Ok(ReadWal { replayed, found })
    }
}
