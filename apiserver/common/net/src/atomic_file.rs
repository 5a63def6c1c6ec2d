//! Replaces a small file by renaming, so that a reader sees either the old or the new one.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// Replaces a file durably. It is created with `mode`, and `prepare` gets it while it is empty.
pub fn replace(
    path: &Path,
    content: &str,
    mode: u32,
    prepare: impl FnOnce(&File) -> io::Result<()>,
) -> io::Result<()> {
    let (file, temporary) = write_temporary(path, content, mode, prepare)?;
    file.sync_all()?;
    fs::rename(temporary, path)?;
    sync_parent(path)
}

/// Writes the file that is to replace `path`.
pub fn write_temporary(
    path: &Path,
    content: &str,
    mode: u32,
    prepare: impl FnOnce(&File) -> io::Result<()>,
) -> io::Result<(File, PathBuf)> {
    let temporary = path.with_added_extension("new");
    // A temporary file left by a crash may have different permissions.
    match fs::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&temporary)?;
    prepare(&file)?;
    file.write_all(content.as_bytes())?;
    Ok((file, temporary))
}

/// Syncs the directory that contains `path`.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    File::open(parent.unwrap_or(Path::new(".")))?.sync_all()
}
