//! The free space of a file system.

use std::io;
use std::path::Path;

/// The bytes that an unprivileged user may still write at `path`. `None` if the file system has no size,
/// as a tmpfs with `size=0` and some FUSE file systems.
pub fn available_bytes(path: &Path) -> io::Result<Option<u64>> {
    Ok(available_and_total_bytes(path)?.map(|(available, _)| available))
}

/// Like [`available_bytes`], with the size of the file system.
pub fn available_and_total_bytes(path: &Path) -> io::Result<Option<(u64, u64)>> {
    let found = rustix::fs::statvfs(path)?;
    let bytes = |blocks: u64| blocks.saturating_mul(found.f_frsize);
    Ok((found.f_blocks > 0).then(|| (bytes(found.f_bavail), bytes(found.f_blocks))))
}
