//! Asks the kernel whether anybody else can still read a file.
#![allow(unsafe_code)] // File leases have no safe wrapper among the dependencies.

use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;

use super::File;

/// From `asm-generic/fcntl.h`.
const F_SETSIG: libc::c_int = 10;

/// Whether no process has another descriptor or a mapping of the file. Fails if the file has a name, or
/// if its file system cannot tell.
pub(crate) fn is_last_reference(file: &File) -> io::Result<bool> {
    let file = file.os_file().ok_or(io::ErrorKind::Unsupported)?;
    if file.metadata()?.nlink() > 0 {
        return Err(io::ErrorKind::AlreadyExists.into());
    }
    let fcntl = |command, argument: libc::c_int| {
        // SAFETY: the descriptor is open, and both commands take an integer.
        let result = unsafe { libc::fcntl(file.as_raw_fd(), command, argument) };
        if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
    };
    // Opening the file through /proc would break the lease, whose default signal ends the process.
    fcntl(F_SETSIG, libc::SIGURG)?;
    // Only the sole user of a file gets a write lease.
    match fcntl(libc::F_SETLEASE, libc::F_WRLCK) {
        Ok(()) => fcntl(libc::F_SETLEASE, libc::F_UNLCK).map(|()| true),
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(false),
        Err(error) => Err(error),
    }
}
