//! Gives what root has imported or restored to the user that runs the server.
//!
//! That user is taken to be the owner of the data directory or, if it has yet to be created, of the
//! directory that it is created in.

use std::os::unix::fs::{MetadataExt as _, lchown};
use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::report::note;
use mainstay_runtime::shell::quoted;

/// The owner of a new data directory.
pub(crate) struct Owner {
    /// The user and group id. `None` if the place cannot be inspected.
    ids: Option<(u32, u32)>,
    /// The directories on the way to the data, which did not exist.
    created: Vec<PathBuf>,
    /// `--wal-dir`.
    wal: Option<PathBuf>,
}

impl Owner {
    /// Call this before `data_dir` is created.
    pub(crate) fn of(data_dir: &Path) -> Owner {
        let data_dir = absolute(data_dir);
        let nearest = data_dir.ancestors().find_map(|path| path.metadata().ok());
        let ids = nearest.map(|found| (found.uid(), found.gid()));
        Owner { ids, created: absent(&data_dir), wal: None }
    }

    /// Adds the directory of the log, before it is created.
    pub(crate) fn include(&mut self, wal: &Path) {
        self.created.extend(absent(&absolute(wal)));
        self.wal = Some(wal.to_owned());
    }

    /// Changes the owner of `content` and of the directories that were made for it, if root made
    /// them for somebody else.
    pub(crate) fn give(&self, content: &Path) -> io::Result<()> {
        let Some(ids) = self.ids.filter(|(user, _)| is_root() && *user != 0) else { return Ok(()) };
        give_tree(content, ids)?;
        if let Some(wal) = &self.wal {
            // It holds only files. Its owner could swap a subdirectory for a link during a walk.
            let wal = wal.canonicalize()?;
            fs::read_dir(&wal)?.try_for_each(|entry| give_one(&entry?.path(), ids))?;
            give_one(&wal, ids)?;
        }
        self.created.iter().try_for_each(|directory| give_one(directory, ids))
    }

    /// Says who owns the result, unless it is the ordinary user who ran the command.
    pub(crate) fn report(&self, data_dir: &Path, given: io::Result<()>) {
        let mut paths = quoted(data_dir);
        paths.extend(self.wal.iter().map(|wal| format!(" {}", quoted(wal))));
        let directory = data_dir.display();
        match (given, self.ids) {
            (Err(error), _) => note(format!(
                "the files could not be given to the owner of {directory}: {error}. Before \
                 the server starts, run `chown -R USER: {paths}`"
            )),
            (Ok(()), _) if !is_root() => {}
            (Ok(()), Some((user @ 1.., _))) => {
                note(format!("the files were given to user {user}, the owner of {directory}"));
            }
            (Ok(()), _) => note(format!(
                "the files are owned by root. If the server runs as another user, run `chown \
                 -R USER: {paths}`"
            )),
        }
    }
}

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// `path` and its ancestors, as far as they do not exist.
fn absent(path: &Path) -> Vec<PathBuf> {
    path.ancestors().take_while(|path| !path.exists()).map(Path::to_owned).collect()
}

/// Follows no symbolic link, and changes a directory after its content.
fn give_tree(path: &Path, ids: (u32, u32)) -> io::Result<()> {
    if path.symlink_metadata()?.is_dir() {
        fs::read_dir(path)?.try_for_each(|entry| give_tree(&entry?.path(), ids))?;
    }
    give_one(path, ids)
}

fn give_one(path: &Path, (user, group): (u32, u32)) -> io::Result<()> {
    lchown(path, Some(user), Some(group))
}
