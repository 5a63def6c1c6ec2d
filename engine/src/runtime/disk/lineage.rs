//! `member/lineage`: how the data of a directory came about, noted until the store's history records it.
//!
//! Its one line is `mainstay-lineage 1 ORIGIN`, followed by the parent's ID if that is known. Every
//! function takes the folder `member`, and blocks.

use std::path::Path;
use std::{fmt, io};

use super::fs;

const FILE: &str = "lineage";
const PREFIX: &str = "mainstay-lineage 1 ";

/// How a history began.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Origin {
    /// The store had its data before its first backup.
    #[default]
    Existing,
    Empty,
    Restored,
    Forced,
    OlderCopy,
}

/// With the stored names and the descriptions.
const ORIGINS: [(Origin, &str, &str); 5] = [
    (Origin::Existing, "existing", "had data before its first backup"),
    (Origin::Empty, "empty", "started empty"),
    (Origin::Restored, "restored", "was restored"),
    (Origin::Forced, "forced", "began with --force-new-cluster"),
    (Origin::OlderCopy, "older-copy", "started from an older copy of its data directory"),
];

impl Origin {
    pub fn name(self) -> &'static str {
        ORIGINS[self as usize].1
    }

    pub fn named(name: &str) -> Option<Origin> {
        ORIGINS.iter().find(|one| one.1 == name).map(|one| one.0)
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(ORIGINS[*self as usize].2)
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Lineage {
    pub origin: Origin,
    pub parent: Option<u64>,
}

pub fn write(member: &Path, Lineage { origin, parent }: Lineage) -> io::Result<()> {
    let parent = parent.map(|id| format!(" {id:016x}")).unwrap_or_default();
    fs::replace(&member.join(FILE), format!("{PREFIX}{}{parent}\n", origin.name()).as_bytes())
}

/// A damaged note counts as forced, since a new history keeps all earlier backups.
pub fn read(member: &Path) -> io::Result<Option<Lineage>> {
    let bytes = match fs::read(&member.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        read => read?,
    };
    let text = String::from_utf8_lossy(&bytes);
    let mut words = text.strip_prefix(PREFIX).unwrap_or_default().split_whitespace();
    let origin = words.next().and_then(Origin::named).unwrap_or(Origin::Forced);
    Ok(Some(Lineage {
        origin,
        parent: words.next().and_then(|id| u64::from_str_radix(id, 16).ok()),
    }))
}

pub fn remove(member: &Path) -> io::Result<()> {
    match fs::remove_file(&member.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| fs::sync_directory(member)),
    }
}
