//! The WAL archive: a member's committed entries with their times, beside its scheduled backups.
//!
//! An archive is a directory of segments that continue each other, and of one base file for each
//! backup that they continue. After a gap, a new archive starts with a new backup.
//!
//! `format` has the bytes, `directory` the file names, `reader` reads and `retention` deletes.

pub mod directory;
pub mod format;
mod reader;
mod retention;

use std::io;

use crate::location::Object;
pub use directory::{Archive, Listing};
pub use format::{Base, Point};
use mainstay_engine::Revision;
pub use reader::{Block, Reader};
pub use retention::prune;

/// Why part of an archive cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    #[error("reading {path}: {source}")]
    File { path: Object, source: io::Error },
    #[error("{path} is damaged at byte {offset}: {reason}")]
    Damaged { path: Object, offset: u64, reason: String },
    #[error(
        "{} has archive format {number}, and this version reads format {}: use a newer version",
        path,
        format::NUMBER
    )]
    Format { path: Object, number: u32 },
    #[error(
        "the archive has a gap before {}: the WAL entries between revisions {after} and {before} \
         are missing",
        next
    )]
    Gap { next: Object, after: Revision, before: Revision },
}

impl ArchiveError {
    /// Whether a key, a permission or the bucket is missing, which says nothing about the file.
    pub fn is_inaccessible(&self) -> bool {
        matches!(self, ArchiveError::File { source, .. } if crate::location::is_inaccessible(source))
    }

    fn file(path: &Object) -> impl Fn(io::Error) -> ArchiveError {
        move |source| ArchiveError::File { path: path.to_owned(), source }
    }

    fn at(path: &Object, offset: u64) -> impl Fn(format::Defect) -> ArchiveError {
        move |defect| match defect {
            format::Defect::Format(number) => {
                ArchiveError::Format { path: path.to_owned(), number }
            }
            format::Defect::Damaged(reason) => {
                ArchiveError::Damaged { path: path.to_owned(), offset, reason }
            }
        }
    }
}
