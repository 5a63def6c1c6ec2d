//! Which backups may be deleted: only those that were taken of this data directory.
//!
//! A file's name does not tell, because a store that starts on an empty disk derives the same cluster
//! ID from its flags. So the data directory lists its backups, and the list is lost with the data.
//! After the line `mainstay-backups 1`, each line has a revision and a file name, oldest first.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use mainstay_engine::Revision;

const HEADER: &str = "mainstay-backups 1\n";

/// The backups of one data directory. All methods block.
#[derive(Debug, Clone)]
pub(super) struct OwnBackups {
    list: PathBuf,
    backups: Vec<(Revision, String)>,
}

impl OwnBackups {
    /// Reads the list. `revision` is the store's, after a quorum read: a list with a later backup
    /// belongs to data that is gone. Such a list is emptied, as is one that cannot be understood.
    pub(super) fn open(member_dir: &Path, revision: Revision) -> io::Result<OwnBackups> {
        let mut own = OwnBackups { list: member_dir.join("backups"), backups: Vec::new() };
        let bytes = match fs::read(&own.list) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(own),
            read => read?,
        };
        match parse(&bytes).filter(|backups| backups.iter().all(|(at, _)| *at <= revision)) {
            Some(backups) => own.backups = backups,
            None => own.save()?,
        }
        Ok(own)
    }

    pub(super) fn contains(&self, name: &str) -> bool {
        self.backups.iter().any(|(_, own)| own == name)
    }

    /// Adds a verified backup in `directory`, and deletes the oldest ones beyond `retention`.
    pub(super) fn add(
        &mut self,
        directory: &Path,
        (revision, name): (Revision, String),
        retention: usize,
    ) -> io::Result<()> {
        // Files that somebody has deleted must not count as kept.
        let is_gone = |name: &str| matches!(directory.join(name).try_exists(), Ok(false));
        self.backups.retain(|(_, own)| *own != name && !is_gone(own));
        self.backups.push((revision, name));
        // The expired ones stay listed until the next call, which repeats a deletion that failed.
        let saved = self.save();
        let expired = &self.backups[..self.backups.len().saturating_sub(retention.max(1))];
        expired.iter().try_for_each(|(_, name)| fs::remove_file(directory.join(name))).and(saved)
    }

    fn save(&self) -> io::Result<()> {
        let lines = self.backups.iter().map(|(revision, name)| format!("{revision} {name}\n"));
        let draft = self.list.with_extension("tmp");
        let mut file = File::create(&draft)?;
        file.write_all((HEADER.to_owned() + &lines.collect::<String>()).as_bytes())?;
        file.sync_all()?;
        fs::rename(&draft, &self.list)?;
        File::open(self.list.with_file_name("."))?.sync_all()
    }
}

fn parse(bytes: &[u8]) -> Option<Vec<(Revision, String)>> {
    let backup = |line: &str| {
        let (revision, name) = line.split_once(' ').filter(|(_, name)| !name.contains('/'))?;
        Some((revision.parse().ok()?, name.to_owned()))
    };
    str::from_utf8(bytes).ok()?.strip_prefix(HEADER)?.lines().map(backup).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The files that remain of `a`, `b` and `c` when `c` is taken at `revision`, and two are kept.
    fn remaining(list: &str, revision: Revision) -> String {
        let directory = tempfile::tempdir().unwrap();
        let (path, names) = (directory.path(), ["a", "b", "c"]);
        names.iter().for_each(|name| fs::write(path.join(name), "").unwrap());
        fs::write(path.join("backups"), list).unwrap();
        OwnBackups::open(path, revision).unwrap().add(path, (revision, "c".into()), 2).unwrap();
        names.into_iter().filter(|name| path.join(name).exists()).collect()
    }

    #[test]
    fn only_superseded_backups_of_the_list_are_deleted() {
        for (list, revision, expected) in [
            ("mainstay-backups 1\n5 a\n7 b\n", 7, "bc"),
            ("mainstay-backups 1\n5 b\n7 a\n", 9, "ac"),
            ("mainstay-backups 1\n7 b\n", 9, "abc"),
            ("mainstay-backups 1\n5 a\n7 deleted\n", 9, "abc"),
            ("mainstay-backups 1\n5 a\n7 b\n", 6, "abc"),
            ("mainstay-backups 1\n5 ./a\n7 b\n", 9, "abc"),
            ("mainstay-backups 2\n5 a\n7 b\n", 9, "abc"),
            ("", 9, "abc"),
        ] {
            assert_eq!(remaining(list, revision), expected, "{list:?} at {revision}");
        }
    }
}
