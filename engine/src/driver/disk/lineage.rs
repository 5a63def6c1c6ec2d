//! `member/lineage`: how the data of a directory came about, noted until the store's history records it.
//!
//! Its first line is `mainstay-lineage 1 ORIGIN`, followed by the parent's ID if that is known. If
//! revisions may be lost, the second is `revision REVISION seen REVISION`. Every function takes the folder
//! `member`, and blocks.

use std::path::Path;
use std::time::UNIX_EPOCH;
use std::{fmt, io};

use mainstay_runtime::timer;

use super::fs;
use crate::record::Revision;
use crate::revision_jump::RevisionJump;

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

/// Says that clients may have seen revisions that the data lacks, so that the store
/// [jumps](crate::revision_jump) over them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LostRevisions {
    /// The revision of the data.
    pub after: Revision,
    /// The highest one that is known to have been used.
    pub seen: Revision,
}

pub fn write(member: &Path, lineage: Lineage, lost: Option<LostRevisions>) -> io::Result<()> {
    let parent = lineage.parent.map(|id| format!(" {id:016x}")).unwrap_or_default();
    let mut text = format!("{PREFIX}{}{parent}\n", lineage.origin.name());
    text.extend(lost.map(|lost| format!("revision {} seen {}\n", lost.after, lost.seen)));
    fs::replace(&member.join(FILE), text.as_bytes())
}

fn read_text(member: &Path) -> io::Result<Option<String>> {
    match fs::read(&member.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => Ok(Some(String::from_utf8_lossy(&read?).into_owned())),
    }
}

/// A damaged note counts as forced, since a new history keeps all earlier backups.
pub fn read(member: &Path) -> io::Result<Option<Lineage>> {
    let Some(text) = read_text(member)? else { return Ok(None) };
    let mut words = text.strip_prefix(PREFIX).unwrap_or_default().split_whitespace();
    let origin = words.next().and_then(Origin::named).unwrap_or(Origin::Forced);
    Ok(Some(Lineage {
        origin,
        parent: words.next().and_then(|id| u64::from_str_radix(id, 16).ok()),
    }))
}

pub fn lost_revisions(member: &Path) -> io::Result<Option<LostRevisions>> {
    let text = read_text(member)?.unwrap_or_default();
    let parse = |line: &str| {
        let (after, seen) = line.strip_prefix("revision ")?.split_once(" seen ")?;
        Some(LostRevisions { after: after.parse().ok()?, seen: seen.parse().ok()? })
    };
    Ok(text.lines().find_map(parse))
}

/// The jump over the lost revisions, as of now.
pub(crate) fn revision_jump(member: &Path) -> io::Result<RevisionJump> {
    let now = timer::wall_clock().duration_since(UNIX_EPOCH).unwrap_or_default();
    let now_us = i64::try_from(now.as_micros()).map_err(io::Error::other)?;
    let lost = lost_revisions(member)?;
    let seen = lost.map_or(0, |lost| lost.seen);
    Ok(RevisionJump {
        after: lost.map(|lost| lost.after),
        seen,
        now_us,
        read_ms: timer::monotonic_ms(),
    })
}

pub fn remove(member: &Path) -> io::Result<()> {
    match fs::remove_file(&member.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| fs::sync_directory(member)),
    }
}
