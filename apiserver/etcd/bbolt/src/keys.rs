//! The optional key block of a backup file: the certificate authority and the service account key.
//!
//! A backup is a database, then this block, then the SHA-256 of both. The block lies after the
//! database's last page, where bbolt does not look, so etcd's tools restore such a file too.
//!
//! The block is a JSON object of file names and PEM texts, zero padding to a whole page, the length
//! of the JSON (8 bytes, little endian) and `MAGIC`.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;

use crate::page::PAGE_BYTES;
use crate::reader::Source;

const MAGIC: &[u8; 16] = b"mainstay-keys-v1";
const FOOTER_BYTES: usize = 8 + MAGIC.len();

/// A few PEM files take kilobytes. The limit keeps a damaged length from exhausting memory.
const JSON_BYTES_MAX: u64 = 1 << 20;

/// The directory, within a data directory, that holds the files.
pub const DIRECTORY: &str = "pki";

/// The files that a server cannot issue again, by name.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Keys(BTreeMap<String, String>);

impl Keys {
    /// Reads the keys of a data directory. Fails if it has none.
    pub fn of_data_directory(data_dir: &Path) -> io::Result<Keys> {
        // Whoever takes a step of a rotation holds this lock. Some network file systems have none.
        let lock = fs::File::open(data_dir.join(DIRECTORY))?;
        let _unsupported = lock.lock_shared();
        let mut files = BTreeMap::new();
        for entry in fs::read_dir(data_dir.join(DIRECTORY))? {
            let entry = entry?;
            if let Some(name) = entry.file_name().to_str().filter(|name| is_key_file(name)) {
                files.insert(name.to_owned(), fs::read_to_string(entry.path())?);
            }
        }
        if files.is_empty() {
            let text = "it has no certificate authority and no service account key";
            return Err(io::Error::new(io::ErrorKind::NotFound, text));
        }
        Ok(Keys(files))
    }

    /// Keys from the names and contents of their files. Other files are left out.
    pub fn of_files(files: impl Iterator<Item = (String, String)>) -> Keys {
        Keys(files.filter(|(name, _)| is_key_file(name)).collect())
    }

    /// The names and contents of the files.
    pub fn files(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, content)| (name.as_str(), content.as_str()))
    }

    /// The block to append to a database. Empty if there are no keys.
    pub fn encode(&self) -> Vec<u8> {
        if self.0.is_empty() {
            return Vec::new();
        }
        let mut block = serde_json::to_vec(&self.0).expect("a map of strings is valid JSON");
        let length = block.len() as u64;
        block.resize((block.len() + FOOTER_BYTES).next_multiple_of(PAGE_BYTES) - FOOTER_BYTES, 0);
        block.extend_from_slice(&length.to_le_bytes());
        block.extend_from_slice(MAGIC);
        block
    }

    /// Reads the block that ends at byte `end` of a file. No block means no keys.
    pub fn decode(file: &(impl Source + ?Sized), end: u64) -> io::Result<Keys> {
        let Some(footer_offset) = end.checked_sub(FOOTER_BYTES as u64) else {
            return Ok(Keys::default());
        };
        let mut footer = [0; FOOTER_BYTES];
        file.read(footer_offset, &mut footer)?;
        let Some(length) = footer.strip_suffix(MAGIC).and_then(<[u8]>::first_chunk) else {
            return Ok(Keys::default());
        };
        let damaged = || io::Error::new(io::ErrorKind::InvalidData, "the key block is damaged");
        let length = u64::from_le_bytes(*length);
        if length > JSON_BYTES_MAX {
            return Err(damaged());
        }
        let block_bytes = (length + FOOTER_BYTES as u64).next_multiple_of(PAGE_BYTES as u64);
        let mut json = vec![0; length as usize];
        file.read(end.checked_sub(block_bytes).ok_or_else(damaged)?, &mut json)?;
        let files: BTreeMap<String, String> =
            serde_json::from_slice(&json).map_err(|_| damaged())?;
        if !files.keys().all(|name| is_key_file(name)) {
            return Err(damaged());
        }
        Ok(Keys(files))
    }
}

/// Whether `name` is a plain file name of the certificate authority, the service account key,
/// or the state of their rotations.
fn is_key_file(name: &str) -> bool {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte));
    let has_prefix = ["ca.", "ca-", "sa.", "sa-"].iter().any(|prefix| name.starts_with(prefix));
    let has_suffix = [".crt", ".key", ".pub", ".json"].iter().any(|suffix| name.ends_with(suffix));
    is_plain && has_prefix && has_suffix
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file_with(name: &str) -> (Keys, Vec<u8>) {
        let keys = Keys([(name.to_owned(), "pem\n".repeat(2_000))].into());
        let mut file = vec![7; PAGE_BYTES];
        file.extend(keys.encode());
        (keys, file)
    }

    fn decode(file: &[u8]) -> io::Result<Keys> {
        Keys::decode(file, file.len() as u64)
    }

    #[test]
    fn block_round_trips_and_fills_whole_pages() {
        let (keys, file) = file_with("ca.key");
        assert_eq!(file.len() % PAGE_BYTES, 0);
        assert!(decode(&file).expect("an intact block") == keys);
    }

    #[test]
    fn database_without_a_block_has_no_keys() {
        assert!(Keys::default().encode().is_empty());
        assert_eq!(decode(&[7; PAGE_BYTES]).expect("no block").files().count(), 0);
    }

    #[test]
    fn names_outside_the_key_directory_are_rejected() {
        for name in ["../ca.key", "ca./../x.key", "/etc/ca.key", "admin.key"] {
            assert!(decode(&file_with(name).1).is_err(), "{name}");
        }
    }

    #[test]
    fn damaged_length_is_rejected() {
        let (_, mut file) = file_with("sa.key");
        let length_offset = file.len() - FOOTER_BYTES;
        file[length_offset + 2] = 9;
        assert!(decode(&file).is_err());
    }
}
