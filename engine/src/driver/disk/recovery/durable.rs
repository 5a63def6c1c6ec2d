//! `member/wal/DURABLE`: a position up to which the WAL has been durable.
//!
//! A frame only proves that earlier ones were durable, so without this record damage to the last
//! frames of a crashed process would look like a torn write. It is a lower bound: a record that is
//! old, torn or missing proves less, and never something false.
//!
//! Each of its two 4 KiB blocks starts with `MSTYDURA`, a position (u64, little endian), and a
//! CRC-32 of the salt (8 bytes) and those 16 bytes. The greater valid position counts. A background
//! task overwrites one block until it has synced it, and then turns to the other.

use std::io;
use std::path::{Path, PathBuf};

use crate::driver::disk::fs::{self, Access, File, sync_directory};
use crate::log::frame::BLOCK_BYTES;

const NAME: &str = "DURABLE";
const MAGIC: &[u8; 8] = b"MSTYDURA";

/// The file has two slots of a block each. One keeps the last synced record while the other is
/// overwritten.
const SLOTS: usize = 2;
const RECORD_BYTES: usize = 20;

/// Writes the record. Every operation blocks.
#[derive(Debug)]
pub(in crate::driver) struct DurableFile {
    wal: PathBuf,
    salt: u64,
    file: Option<File>,
    /// The slot that is overwritten next.
    slot: usize,
}

impl DurableFile {
    pub(in crate::driver::disk) fn new(wal: &Path, salt: u64) -> DurableFile {
        DurableFile { wal: wal.to_owned(), salt, file: None, slot: 0 }
    }

    /// Records that every frame up to `position` is durable. The record survives the end of the
    /// process, and with `sync` a power failure.
    pub(in crate::driver) fn write(&mut self, position: u64, sync: bool) -> io::Result<()> {
        let file = match self.file.take() {
            Some(file) => file,
            None => self.open()?,
        };
        // A whole block, which the kernel need not read first.
        let mut block = [0; BLOCK_BYTES];
        block[..RECORD_BYTES].copy_from_slice(&encode(self.salt, position));
        file.write_all_at(&block, (self.slot * BLOCK_BYTES) as u64)?;
        if sync {
            file.sync_data()?;
            self.slot = (self.slot + 1) % SLOTS;
        }
        self.file = Some(file);
        Ok(())
    }

    fn open(&mut self) -> io::Result<File> {
        let [first, second] = read_slots(&self.wal, self.salt);
        self.slot = usize::from(second < first);
        let file = fs::open(
            &self.wal.join(NAME),
            Access { create: true, in_place: true, ..Access::WRITE },
        )?;
        if file.length()? == 0 {
            // Allocated in advance, so that the record needs no space on a full disk.
            file.write_all_at(&[0; SLOTS * BLOCK_BYTES], 0)?;
            sync_directory(&self.wal)?;
        }
        Ok(file)
    }
}

/// The recorded position; 0 if there is none.
pub(in crate::driver::disk) fn read(wal: &Path, salt: u64) -> u64 {
    read_slots(wal, salt).into_iter().fold(0, u64::max)
}

/// Durably removes the record.
pub(super) fn remove(wal: &Path) -> io::Result<()> {
    fs::remove_file(&wal.join(NAME))?;
    sync_directory(wal)
}

fn read_slots(wal: &Path, salt: u64) -> [u64; SLOTS] {
    let file = fs::open(&wal.join(NAME), Access::READ).ok();
    let read = |slot: usize| {
        let mut record = [0; RECORD_BYTES];
        file.as_ref()?.read_exact_at(&mut record, (slot * BLOCK_BYTES) as u64).ok()?;
        let position = u64::from_le_bytes(*record[MAGIC.len()..].first_chunk()?);
        (record == encode(salt, position)).then_some(position)
    };
    std::array::from_fn(|slot| read(slot).unwrap_or(0))
}

/// The magic, the position and their checksum, which is salted to bind it to one WAL.
fn encode(salt: u64, position: u64) -> [u8; RECORD_BYTES] {
    let mut record = [0; RECORD_BYTES];
    record[..8].copy_from_slice(MAGIC);
    record[8..16].copy_from_slice(&position.to_le_bytes());
    let crc = crc32fast::hash(&[&salt.to_le_bytes(), &record[..16]].concat());
    record[16..].copy_from_slice(&crc.to_le_bytes());
    record
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::driver::disk::wal::tests::TestDirectory;

    #[test]
    fn a_torn_record_leaves_the_last_synced_one() {
        let directory = TestDirectory::new();
        let wal = directory.0.as_path();
        std::fs::create_dir_all(wal).unwrap();
        assert_eq!(read(wal, 7), 0);
        let mut file = DurableFile::new(wal, 7);
        file.write(10, true).unwrap();
        file.write(20, true).unwrap();
        // The next process continues in the older slot.
        let mut file = DurableFile::new(wal, 7);
        file.write(30, false).unwrap();
        file.write(40, false).unwrap();
        assert_eq!((read(wal, 7), read(wal, 8)), (40, 0));
        let whole = std::fs::read(wal.join(NAME)).unwrap();
        for offset in 0..RECORD_BYTES {
            let mut torn = whole.clone();
            torn[offset] ^= 0x40;
            std::fs::write(wal.join(NAME), torn).unwrap();
            assert_eq!(read(wal, 7), 20, "byte {offset}");
        }
    }
}
