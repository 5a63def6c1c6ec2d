//! `member/catching-up`: an empty file that exists from a member's start with an empty log until it has
//! caught up, and again whenever it knows that it is far behind.
//!
//! Such a member replays the cluster's history. Meanwhile its data can lack most keys, and can have values
//! that were replaced before it joined. Every function takes the data directory, and blocks.

use std::io;
use std::path::{Path, PathBuf};

use super::fs;

fn marker(data_dir: &Path) -> PathBuf {
    data_dir.join("member").join("catching-up")
}

/// Marks a member. If its log is empty, call it before the member can receive entries.
pub fn begin(data_dir: &Path) -> io::Result<()> {
    fs::replace(&marker(data_dir), b"")
}

pub fn is_pending(data_dir: &Path) -> bool {
    fs::exists(&marker(data_dir))
}

/// Removes the marker. If a crash brings it back, the member only has to reach a leader once more.
pub fn end(data_dir: &Path) -> io::Result<()> {
    fs::remove_file(&marker(data_dir))
}

/// The warning for an operator who is about to use the data of such a member as the cluster's.
pub fn warning(data_dir: &Path) -> Option<String> {
    is_pending(data_dir).then(|| {
        format!(
            "the member in {} had not caught up with its cluster, so its data can be incomplete and \
             much older than the cluster's. Use another member or a backup, if there is one",
            data_dir.display()
        )
    })
}
