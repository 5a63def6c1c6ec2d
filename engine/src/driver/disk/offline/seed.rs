//! Turns an imported data directory into that of a member of a new cluster.
//!
//! Raft assumes that entries with the same index and term are equal. Imports of one backup have
//! equal entries, and imports of different backups do not. So the cluster id includes a hash of the
//! entries, and members that were restored from different backups refuse each other.

use std::path::Path;

use mainstay_raft::Membership;
use xxhash_rust::xxh3::Xxh3;

use super::builder::TERM;
use crate::cluster::MemberInfo;
use crate::driver::disk::{DataDirectory, DiskError, Identity, Log, LogOptions};
use crate::log::HardState;
use crate::log::replay::{Commitment, LogPosition};

/// Makes the directory that a [`DirectoryBuilder`](super::DirectoryBuilder) has written a member of
/// a new cluster. `cluster_id` is the id that the cluster would have without data.
pub fn seed_cluster(
    path: &Path,
    cluster_id: u64,
    member_id: u64,
    members: Vec<MemberInfo>,
) -> Result<Identity, DiskError> {
    let imported = ImportedLog::open(DataDirectory::open(path)?)?;
    let imported = imported.ok_or_else(|| DiskError::NotEmpty { path: path.to_owned() })?;
    let identity = imported.identity(cluster_id, member_id, members);
    imported.seed(&identity)?;
    Ok(identity)
}

/// The WAL of a directory that no store has served.
pub(in crate::driver) struct ImportedLog {
    log: Log,
    fingerprint: u64,
}

impl ImportedLog {
    /// Reads the WAL; `None` if a store has served it.
    pub(in crate::driver) fn open(
        directory: DataDirectory,
    ) -> Result<Option<ImportedLog>, DiskError> {
        if directory.has_snapshots() {
            return Ok(None);
        }
        let mut recovery = directory.recover(Commitment::EveryEntry)?;
        let mut hasher = Xxh3::new();
        while let Some(batch) = recovery.next_raw()? {
            hasher.update(&batch.revision_after().to_le_bytes());
            hasher.update(&batch.into_payload());
        }
        let log = recovery.start(LogOptions { prefer_threads: false, ..LogOptions::default() })?;
        let is_served = log.replayed.hard_state.term > 0;
        Ok((!is_served).then(|| ImportedLog { log, fingerprint: hasher.digest() }))
    }

    pub(in crate::driver) fn is_empty(&self) -> bool {
        self.log.replayed.reached.index == 0
    }

    /// The identity of a member of the cluster that starts with these entries.
    pub(in crate::driver) fn identity(
        &self,
        cluster_id: u64,
        member_id: u64,
        members: Vec<MemberInfo>,
    ) -> Identity {
        let cluster_id = (cluster_id ^ self.fingerprint).max(1);
        // The imported entries are committed as those of a single node; the others follow in `seed`.
        Identity { cluster_id, member_id, incarnation: 0, voters: vec![member_id], members }
    }

    /// Whether a member was seeded with peers and has not seen an election since.
    pub(in crate::driver) fn awaits_first_election(identity: &Identity, term: u64) -> bool {
        identity.voters.len() == 1 && identity.members.len() > 1 && term <= TERM
    }

    /// Appends the membership, then writes the identity. After a crash between the two the
    /// directory refuses to start; in the other order it would start as a cluster of its own.
    pub(in crate::driver) fn seed(mut self, identity: &Identity) -> Result<(), DiskError> {
        let writer = &mut self.log.writer;
        let voters: Vec<u64> = identity.members.iter().map(|member| member.id).collect();
        if voters.len() > 1 {
            let LogPosition { index, revision, .. } = self.log.replayed.reached;
            let hard_state = HardState { term: TERM, vote: 0, commit: index + 1 };
            let membership = Membership::of_voters(&voters);
            writer.commit_membership_blocking(&membership, revision, hard_state)?;
        }
        writer.write_identity(identity)
    }
}
