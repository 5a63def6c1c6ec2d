//! A snapshot being received. `receiving.part` holds the bytes and `receiving` describes the
//! snapshot. A transfer resumes where it stopped, even after a restart.
//!
//! `receiving` holds `MSTYPART`, a CRC-32 of the rest, and the snapshot's index, term, fingerprint
//! and membership. The length of `receiving.part` is the progress.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use mainstay_raft::{Membership, Snapshot, SnapshotPart};

use super::folder::SnapshotFolder;
use crate::driver::disk::fs::{self, Access, FileHandle};
use crate::driver::simulated;
use crate::space::Space;

const MAGIC: [u8; 8] = *b"MSTYPART";

/// Size of the fixed part of the descriptor.
const DESCRIPTOR_BYTES: usize = 36;

/// A partially received snapshot.
#[derive(Debug)]
pub struct Partial {
    folder: SnapshotFolder,
    snapshot: Option<Snapshot>,
    file: Option<Arc<dyn FileHandle>>,
    length: u64,
}

impl Partial {
    /// Opens what an earlier run received.
    pub fn open(folder: &SnapshotFolder) -> io::Result<Partial> {
        let mut partial = Partial { folder: folder.clone(), snapshot: None, file: None, length: 0 };
        let descriptor = match fs::read(&partial.descriptor()) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(partial),
            descriptor => descriptor?,
        };
        let Some(snapshot) = decode(&descriptor) else { return Ok(partial) };
        if let Ok(file) =
            fs::open(&partial.bytes(), Access { write: !folder.is_read_only(), ..Access::READ })
        {
            partial.length = file.length()?;
            partial.file = Some(file.into());
            partial.snapshot = Some(snapshot);
        }
        Ok(partial)
    }

    /// The snapshot being received and the number of bytes stored.
    pub fn state(&self) -> Option<(Snapshot, u64)> {
        Some((self.snapshot.clone()?, self.length))
    }

    /// Fails if a part would leave the WAL no room, or the last one none for the installation's copy.
    pub(in crate::driver) fn check_room(&self, part: &SnapshotPart) -> io::Result<()> {
        let end = part.offset + part.data.len() as u64;
        let needed = if part.done { 2 * end } else { end };
        let space = Space {
            reserve: simulated::disk_reserve_bytes(),
            free: fs::free_bytes(self.folder.path())?,
            ..Space::default()
        };
        space
            .fits_snapshot(needed.saturating_sub(self.length), false)
            .then_some(())
            .ok_or(io::ErrorKind::StorageFull.into())
    }

    /// Durably stores a part. A part at offset 0 starts a new snapshot.
    pub fn write(&mut self, part: &SnapshotPart) -> io::Result<()> {
        let same = self.snapshot.as_ref() == Some(&part.snapshot);
        if part.offset == 0 && !(same && self.length == 0) {
            self.begin(&part.snapshot)?;
        } else if !same || part.offset > self.length {
            return Err(io::Error::other("a snapshot part is out of order"));
        }
        let file = self.file.as_ref().ok_or_else(|| io::Error::other("nothing was begun"))?;
        file.write_all_at(&part.data, part.offset)?;
        file.sync_data()?;
        self.length = self.length.max(part.offset + part.data.len() as u64);
        Ok(())
    }

    pub(super) fn handle(&self) -> Option<Arc<dyn FileHandle>> {
        self.file.clone()
    }

    /// Deletes the partial snapshot.
    pub fn clear(&mut self) -> io::Result<()> {
        self.snapshot = None;
        self.file = None;
        self.length = 0;
        for path in [self.descriptor(), self.bytes()] {
            match fs::remove_file(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        self.folder.sync()
    }

    fn begin(&mut self, snapshot: &Snapshot) -> io::Result<()> {
        self.clear()?;
        let file = fs::open(&self.bytes(), Access::CREATE)?;
        fs::replace(&self.descriptor(), &encode(snapshot))?;
        self.file = Some(file.into());
        self.snapshot = Some(snapshot.clone());
        Ok(())
    }

    fn descriptor(&self) -> PathBuf {
        self.folder.path().join("receiving")
    }

    fn bytes(&self) -> PathBuf {
        self.folder.path().join("receiving.part")
    }
}

fn encode(snapshot: &Snapshot) -> Vec<u8> {
    let mut bytes = MAGIC.to_vec();
    bytes.extend_from_slice(&[0; 4]);
    for number in [snapshot.index, snapshot.term, snapshot.fingerprint] {
        bytes.extend_from_slice(&number.to_le_bytes());
    }
    bytes.extend_from_slice(&snapshot.membership.encode());
    let crc = crc32fast::hash(&bytes[12..]);
    bytes[8..12].copy_from_slice(&crc.to_le_bytes());
    bytes
}

fn decode(bytes: &[u8]) -> Option<Snapshot> {
    let (descriptor, membership) = bytes.split_at_checked(DESCRIPTOR_BYTES)?;
    let crc = u32::from_le_bytes(*descriptor.get(8..)?.first_chunk()?);
    if descriptor[..8] != MAGIC || crc32fast::hash(&bytes[12..]) != crc {
        return None;
    }
    let (words, _) = descriptor[12..].as_chunks::<8>();
    Some(Snapshot {
        index: u64::from_le_bytes(words[0]),
        term: u64::from_le_bytes(words[1]),
        fingerprint: u64::from_le_bytes(words[2]),
        membership: Membership::decode(membership)?,
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use bytes::Bytes;

    use super::*;
    use crate::driver::disk::DataDirectory;
    use crate::driver::disk::wal::tests::TestDirectory;

    fn snapshot(index: u64) -> Snapshot {
        let membership = Membership::of_voters(&[4, 9]);
        Snapshot { index, term: 3, fingerprint: index * 77, membership }
    }

    fn part(index: u64, offset: u64, data: &'static [u8]) -> SnapshotPart {
        let data = Bytes::from_static(data);
        SnapshotPart { snapshot: snapshot(index), offset, data, done: false }
    }

    #[test]
    fn a_transfer_goes_on_where_it_stopped() {
        let directory = TestDirectory::new();
        let opened = DataDirectory::open(&directory.0).unwrap();
        let folder = opened.snapshots().unwrap();
        let mut partial = Partial::open(&folder).unwrap();
        assert_eq!(partial.state(), None);
        partial.write(&part(8, 0, b"one ")).unwrap();
        partial.write(&part(8, 4, b"two ")).unwrap();
        assert!(partial.write(&part(8, 9, b"a gap")).is_err());
        assert!(partial.write(&part(9, 8, b"another")).is_err());
        // Opening the directory removes temporary files but not a partial transfer.
        let folder = opened.snapshots().unwrap();
        let mut partial = Partial::open(&folder).unwrap();
        assert_eq!(partial.state(), Some((snapshot(8), 8)));
        partial.write(&part(8, 8, b"three")).unwrap();
        assert_eq!(fs::read(partial.bytes()).unwrap(), b"one two three");
        partial.write(&part(9, 0, b"new")).unwrap();
        assert_eq!(Partial::open(&folder).unwrap().state(), Some((snapshot(9), 3)));
        let descriptor = fs::read(partial.descriptor()).unwrap();
        for offset in 0..descriptor.len() {
            let mut damaged = descriptor.clone();
            damaged[offset] ^= 4;
            fs::write(partial.descriptor(), damaged).unwrap();
            assert_eq!(Partial::open(&folder).unwrap().state(), None, "byte {offset}");
        }
        partial.clear().unwrap();
        assert_eq!(Partial::open(&folder).unwrap().state(), None);
    }
}
