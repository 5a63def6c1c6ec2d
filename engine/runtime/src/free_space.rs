//! The free space of a file system.

use std::io;
use std::path::Path;

/// The bytes that an unprivileged user may still write at `path`. `None` if the file system has no size,
/// as a tmpfs with `size=0` and some FUSE file systems.
pub fn available_bytes(path: &Path) -> io::Result<Option<u64>> {
    let found = rustix::fs::statvfs(path)?;
    Ok((found.f_blocks > 0).then(|| found.f_bavail.saturating_mul(found.f_frsize)))
}
