//! `FORMAT`: the format number of a data directory, what its WAL may hold, and the checksum salt.
//!
//! Formats 1 to 3 only differ in their [`Contents`]. Later ones differ in their [`Density`], allow any
//! contents, and name those in a line of their own.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use super::error::DiskError;
use super::fs;

const NAME: &str = "FORMAT";

/// How a directory may store what it holds. The value is its format number, from 4 on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::driver) enum Density {
    Padded = 0,
    /// It may have packed segments and any number of frames in flight.
    Packed = 4,
    /// Those segments and its snapshots may be compressed.
    Compressed = 5,
}

impl Density {
    const ALL: [Density; 3] = [Density::Padded, Density::Packed, Density::Compressed];
}

/// What a directory may hold. The value is its format number, if it is padded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Contents {
    /// The WAL holds the whole state.
    Log = 1,
    /// The WAL may be truncated.
    Snapshots = 2,
    /// The WAL may also hold uncommitted entries, overwritten entries and membership changes.
    Members = 3,
}

impl Contents {
    const ALL: [Contents; 3] = [Contents::Log, Contents::Snapshots, Contents::Members];

    fn name(self) -> &'static str {
        match self {
            Contents::Log => "log",
            Contents::Snapshots => "snapshots",
            Contents::Members => "members",
        }
    }
}

/// What the file says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FormatFile {
    pub(super) salt: u64,
    pub(super) contents: Contents,
    pub(super) density: Density,
}

impl FormatFile {
    /// Reads the file of the data directory `root`; `None` if there is none.
    pub(super) fn read(root: &Path) -> Result<Option<FormatFile>, DiskError> {
        let path = root.join(NAME);
        match fs::read_to_string(&path) {
            Ok(text) => FormatFile::parse(&path, &text).map(Some),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(DiskError::directory(root, "reading its FORMAT file")(error)),
        }
    }

    /// Durably replaces the file.
    pub(super) fn write(self, root: &Path) -> io::Result<()> {
        fs::replace(&root.join(NAME), self.text().as_bytes())
    }

    /// The last line is the checksum of the others.
    fn text(self) -> String {
        let FormatFile { salt, contents, density } = self;
        let number = (density as u32).max(contents as u32);
        let mut text = format!("mainstay-format {number}\nsalt {salt:016x}\n");
        if density > Density::Padded {
            text.extend(["contents ", contents.name(), "\n"]);
        }
        let crc = crc32fast::hash(text.as_bytes());
        format!("{text}crc32 {crc:08x}\n")
    }

    fn parse(path: &Path, text: &str) -> Result<FormatFile, DiskError> {
        let mut lines = text.lines();
        let mut field = |name: &str| lines.next().and_then(|line| line.strip_prefix(name));
        let number = field("mainstay-format ").and_then(|number| number.parse::<u32>().ok());
        let supported = Density::Compressed as u32;
        if let Some(found) = number.filter(|&found| found > supported) {
            return Err(DiskError::NewerFormat { path: path.to_owned(), found, supported });
        }
        let salt = field("salt ").and_then(|salt| u64::from_str_radix(salt, 16).ok());
        let matching = |salt| {
            let with =
                |density| Contents::ALL.map(|contents| FormatFile { salt, contents, density });
            Density::ALL.into_iter().flat_map(with).find(|candidate| candidate.text() == text)
        };
        salt.and_then(matching).ok_or_else(|| DiskError::BadFormat {
            path: path.to_owned(),
            reason: "its content or checksum is invalid".to_owned(),
        })
    }
}

/// The owner of a locked data directory's `FORMAT`. Clones share it, on any thread.
#[derive(Debug, Clone)]
pub(in crate::driver) struct DirectoryFormat(Arc<Switch>);

#[derive(Debug)]
struct Switch {
    root: PathBuf,
    /// What is durable. Locked while it changes, which the WAL, the snapshots and the upgrade do from
    /// different threads.
    file: Mutex<FormatFile>,
    density: AtomicU32,
}

impl DirectoryFormat {
    /// `file` must be durable.
    pub(super) fn new(root: &Path, file: FormatFile) -> DirectoryFormat {
        let density = AtomicU32::new(file.density as u32);
        DirectoryFormat(Arc::new(Switch { root: root.to_owned(), file: file.into(), density }))
    }

    /// Whether `FORMAT` durably allows this. It never becomes false again.
    pub(in crate::driver) fn allows(&self, density: Density) -> bool {
        self.0.density.load(Ordering::Acquire) >= density as u32
    }

    pub(in crate::driver) fn is_dense(&self) -> bool {
        self.allows(Density::Packed)
    }

    pub(in crate::driver) fn is_compressed(&self) -> bool {
        self.allows(Density::Compressed)
    }

    /// Durably allows `density`, unless it is allowed already. Blocks.
    pub(in crate::driver) fn enable(&self, density: Density) -> Result<(), DiskError> {
        if self.allows(density) {
            return Ok(());
        }
        self.update(|file| FormatFile { density: file.density.max(density), ..file })
            .map_err(DiskError::directory(&self.0.root, "raising its format"))
    }

    /// Durably allows the directory to hold `contents`, unless it may already. Blocks.
    pub(super) fn raise(&self, contents: Contents) -> io::Result<()> {
        self.update(|file| FormatFile { contents: file.contents.max(contents), ..file })
    }

    /// Durably changes the file, and rewrites it if it is damaged.
    pub(super) fn update(&self, change: impl FnOnce(FormatFile) -> FormatFile) -> io::Result<()> {
        let Switch { root, file, density } = &*self.0;
        let mut durable = file.lock().unwrap_or_else(PoisonError::into_inner);
        let path = root.join(NAME);
        let found = FormatFile::parse(&path, &String::from_utf8_lossy(&fs::read(&path)?)).ok();
        match found {
            Some(found) if found.salt != durable.salt => {
                return Err(io::Error::other(format!("{} has been replaced", path.display())));
            }
            Some(_) => {}
            None => tracing::warn!("{} is damaged, and is written again", path.display()),
        }
        let changed = change(found.unwrap_or(*durable));
        if found != Some(changed) {
            changed.write(root)?;
        } else if changed != *durable {
            // An earlier attempt failed after its rename.
            fs::sync_directory(root)?;
        }
        *durable = changed;
        density.fetch_max(changed.density as u32, Ordering::Release);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::driver::disk::DataDirectory;
    use crate::driver::disk::wal::tests::TestDirectory;

    #[test]
    fn every_format_reads_back_and_no_changed_byte_does() {
        let path = Path::new(NAME);
        for density in Density::ALL {
            for contents in Contents::ALL {
                let file = FormatFile { salt: 0xfeed, contents, density };
                assert_eq!(FormatFile::parse(path, &file.text()), Ok(file));
                for offset in 0..file.text().len() {
                    let mut bytes = file.text().into_bytes();
                    bytes[offset] ^= 1;
                    let text = String::from_utf8(bytes).unwrap();
                    assert!(FormatFile::parse(path, &text).is_err(), "{text}");
                }
            }
        }
    }

    #[test]
    fn damage_to_the_file_of_an_open_directory_does_not_stop_a_change() {
        let directory = TestDirectory::new();
        let mut opened = DataDirectory::open(&directory.0).unwrap();
        let salt = opened.salt();
        opened.format().enable(Density::Packed).unwrap();
        std::fs::write(directory.0.join(NAME), b"mainstay-format \xff").unwrap();
        opened.begin_to_have_members().unwrap();
        let expected = FormatFile { salt, contents: Contents::Members, density: Density::Packed };
        assert_eq!(FormatFile::read(&directory.0), Ok(Some(expected)));
    }

    #[test]
    fn format_4_keeps_the_contents_and_survives_their_change() {
        let directory = TestDirectory::new();
        let text = || std::fs::read_to_string(directory.0.join(NAME)).unwrap();
        let mut opened = DataDirectory::open(&directory.0).unwrap();
        let format = opened.format();
        assert!(!format.is_dense() && text().starts_with("mainstay-format 1\n"));
        opened.format().enable(Density::Packed).unwrap();
        assert!(format.is_dense() && text().starts_with("mainstay-format 4\n"));
        drop(opened);
        opened = DataDirectory::open(&directory.0).unwrap();
        assert!(opened.format().is_dense() && !opened.has_snapshots() && !opened.has_members());
        opened.begin_to_have_members().unwrap();
        drop(opened);
        let opened = DataDirectory::open(&directory.0).unwrap();
        assert!(opened.format().is_dense() && opened.has_members(), "{}", text());
    }
}
