//! The snapshot directory, `member/snap`.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::draft::Draft;
use super::file::SnapshotFile;
use crate::driver::disk::directory::{FORMAT_MEMBERS, FORMAT_SNAPSHOTS, has_members};
use crate::driver::disk::error::DiskError;
use crate::driver::disk::file::supports_direct;
use crate::driver::disk::format::{Density, DirectoryFormat};
use crate::driver::disk::fs::{self, Access, sync_directory};
use crate::driver::disk::scheduler::DiskScheduler;
use crate::snapshot::format::{HEADER_BYTES, file_name, parse_file_name};
use crate::snapshot::{Header, Owner, SnapshotError};

/// The snapshots of a data directory.
#[derive(Debug, Clone)]
pub struct SnapshotFolder {
    /// The data directory.
    root: PathBuf,
    path: PathBuf,
    salt: u64,
    /// Snapshots from other members of this cluster are accepted too; 0 if single-node.
    cluster_id: u64,
    /// Whether the file system supports direct I/O.
    direct: bool,
    /// `None` if it is only read.
    format: Option<DirectoryFormat>,
}

impl SnapshotFolder {
    /// Creates the directory if necessary and removes temporary files.
    pub(in crate::driver::disk) fn open(
        root: &Path,
        format: DirectoryFormat,
        salt: u64,
        cluster_id: u64,
    ) -> Result<SnapshotFolder, DiskError> {
        let path = root.join("member").join("snap");
        let failed = DiskError::directory(&path, "opening the snapshot directory");
        // A killed process may have left a snapshot whose name is not durable.
        if fs::is_directory(&path) {
            sync_directory(&path).map_err(&failed)?;
        } else {
            fs::create_directory(&path).map_err(&failed)?;
            sync_directory(path.parent().unwrap_or(root)).map_err(&failed)?;
        }
        for path in fs::list(&path).map_err(&failed)? {
            if path.extension().is_some_and(|extension| extension == "tmp") {
                fs::remove_file(&path).map_err(&failed)?;
            }
        }
        let direct = supports_direct(&path).map_err(&failed)?;
        Ok(SnapshotFolder {
            root: root.to_owned(),
            path,
            salt,
            cluster_id,
            direct,
            format: Some(format),
        })
    }

    /// For reading a directory as it is.
    pub(in crate::driver::disk) fn read_only(
        root: &Path,
        salt: u64,
        cluster_id: u64,
    ) -> SnapshotFolder {
        SnapshotFolder {
            root: root.to_owned(),
            path: root.join("member").join("snap"),
            salt,
            cluster_id,
            direct: false,
            format: None,
        }
    }

    /// The indexes of all snapshots, newest first.
    pub fn newest_first(&self) -> Result<Vec<u64>, DiskError> {
        let failed = DiskError::directory(&self.path, "listing its files");
        let mut indexes = match fs::list_numbered(&self.path, parse_file_name) {
            Err(error) if self.is_read_only() && error.kind() == std::io::ErrorKind::NotFound => {
                Vec::new()
            }
            listed => listed.map_err(failed)?,
        };
        indexes.reverse();
        Ok(indexes)
    }

    /// Opens a snapshot and verifies its layout. Blocks are verified as they are read.
    pub fn read(&self, index: u64) -> Result<SnapshotFile, SnapshotError> {
        SnapshotFile::open(self.file(index), self.owner(), index, self.direct)
    }

    /// Starts a snapshot. First raises the directory format, because the WAL alone will no longer
    /// hold the whole state.
    pub fn draft(&self, header: &Header) -> io::Result<Draft> {
        let format = if header.cluster_id == 0 { FORMAT_SNAPSHOTS } else { FORMAT_MEMBERS };
        self.format()?.raise(format)?;
        let is_compressed = self.format()?.is_compressed();
        Draft::create(self.clone(), &Header { is_compressed, ..*header })
    }

    fn format(&self) -> io::Result<&DirectoryFormat> {
        Ok(self.format.as_ref().ok_or(io::ErrorKind::ReadOnlyFilesystem)?)
    }

    /// Gives a received snapshot its name, and returns its index. If it is compressed, its sender has seen that all
    /// members read format 5, and the directory is raised to that first.
    pub(super) fn adopt(&self, draft: &Path) -> io::Result<u64> {
        let mut header = [0; HEADER_BYTES];
        fs::open(draft, Access::READ)?.read_exact_at(&mut header, 0)?;
        let index = Header::claimed_index(&header)
            .ok_or_else(|| io::Error::other("it is not a snapshot"))?;
        if Header::decode(&header, self.owner(), index)
            .is_ok_and(|(read, _)| read.value.is_compressed)
        {
            self.format()?.enable(Density::Compressed).map_err(io::Error::other)?;
        }
        fs::rename(draft, &self.file(index)).map(|()| index)
    }

    /// Whether the data directory has the cluster member format.
    pub(crate) fn has_members(&self) -> bool {
        has_members(&self.root, self.salt)
    }

    /// Deletes a snapshot, durably.
    pub fn delete(&self, index: u64) -> io::Result<()> {
        fs::remove_file(&self.file(index))?;
        self.sync()
    }

    /// Like [`delete`](Self::delete), and lets `scheduler` free the blocks.
    pub(in crate::driver) fn delete_with(
        &self,
        scheduler: &Arc<DiskScheduler>,
        index: u64,
    ) -> io::Result<()> {
        scheduler.delete(&self.file(index))?;
        self.sync()
    }

    pub(super) fn file(&self, index: u64) -> PathBuf {
        self.path.join(file_name(index))
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        sync_directory(&self.path)
    }

    pub(super) fn salt(&self) -> u64 {
        self.salt
    }

    fn owner(&self) -> Owner {
        Owner { salt: self.salt, cluster_id: self.cluster_id }
    }

    /// Records that the member has become part of a cluster.
    pub(crate) fn set_cluster_id(&mut self, cluster_id: u64) {
        self.cluster_id = cluster_id;
    }

    /// The cluster id written into new snapshots; 0 if single-node.
    pub(crate) fn cluster_id(&self) -> u64 {
        self.cluster_id
    }

    pub(super) fn is_read_only(&self) -> bool {
        self.format.is_none()
    }

    pub(super) fn direct(&self) -> bool {
        self.direct
    }
}
