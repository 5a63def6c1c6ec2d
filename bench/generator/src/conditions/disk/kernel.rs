//! Mounts, mount namespaces and loop devices.
#![allow(unsafe_code)] // system calls that have no safe wrapper in our dependencies

use std::cell::OnceCell;
use std::ffi::{CStr, CString};
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, AsRawFd, FromRawFd, RawFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::ptr::null;
use std::sync::Arc;

use rustix::thread::{LinkNameSpaceType, UnshareFlags, move_into_link_name_space, unshare_unsafe};

use crate::limits;

// From linux/loop.h.
const LOOP_CONFIGURE: libc::Ioctl = 0x4C0A;
const LOOP_CTL_GET_FREE: libc::Ioctl = 0x4C82;
const LO_FLAGS_AUTOCLEAR: u32 = 4;
const LO_FLAGS_DIRECT_IO: u32 = 16;

/// `struct loop_config`, with names for the fields that are not zero.
#[repr(C)]
struct LoopConfig {
    fd: u32,
    before_flags: [u32; 14],
    flags: u32,
    after_flags: [u64; 30],
}

const _: () = assert!(size_of::<LoopConfig>() == 304);

fn check(result: impl Into<i64>) -> io::Result<i64> {
    Some(result.into()).filter(|result| *result >= 0).ok_or_else(io::Error::last_os_error)
}

/// Moves this thread into a mount namespace of its own, once. Returns the one that it left.
pub(super) fn enter_private_namespace() -> io::Result<Arc<File>> {
    thread_local!(static ORIGINAL: OnceCell<Arc<File>> = const { OnceCell::new() });
    if let Some(original) = ORIGINAL.with(|original| original.get().cloned()) {
        return Ok(original);
    }
    let original = Arc::new(File::open("/proc/thread-self/ns/mnt")?);
    // SAFETY: the table of file descriptors stays shared.
    unsafe { unshare_unsafe(UnshareFlags::NEWNS) }?;
    let flags = libc::MS_REC | libc::MS_SLAVE;
    // SAFETY: the path is a C string, and a change of propagation ignores the other pointers.
    check(unsafe { libc::mount(null(), c"/".as_ptr(), null(), flags, null()) })?;
    Ok(ORIGINAL.with(|cell| cell.get_or_init(|| original).clone()))
}

/// Separates the thread that serves a disk from the rest of the process, and returns its own copies
/// of `files`.
///
/// When the process is killed, other threads may be waiting for the disk, and the last one in the
/// private namespace unmounts it. They can only end if the FUSE connection closes with this thread.
/// So it must neither share its descriptors nor be in that namespace.
///
/// # Safety
/// `files` must be open and distinct. This thread must not use or close any other descriptor above 2
/// afterwards.
pub(super) unsafe fn isolate_thread(namespace: &File, files: [RawFd; 2]) -> io::Result<[File; 2]> {
    // SAFETY: the caller uses no descriptor but those that are returned.
    unsafe { unshare_unsafe(UnshareFlags::FS | UnshareFlags::FILES) }?;
    move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Mount))?;
    let low = files[0].min(files[1]);
    let high = files[0].max(files[1]);
    for (first, last) in [(3, low - 1), (low + 1, high - 1), (high + 1, RawFd::MAX)] {
        if first <= last {
            // SAFETY: these are this thread's copies, which it does not use.
            check(unsafe { libc::syscall(libc::SYS_close_range, first, last, 0) })?;
        }
    }
    // SAFETY: they are open, and nothing else owns the copies in this thread's table.
    Ok(files.map(|file| unsafe { File::from_raw_fd(file) }))
}

/// A mount, which is detached when this is dropped.
#[derive(Debug)]
pub(super) struct Mount(CString);

impl Mount {
    pub(super) fn new(source: &Path, at: &Path, kind: &CStr, options: &str) -> io::Result<Self> {
        let source = CString::new(source.as_os_str().as_bytes())?;
        let at = CString::new(at.as_os_str().as_bytes())?;
        let options = CString::new(options)?;
        let flags = libc::MS_NOSUID | libc::MS_NODEV;
        // SAFETY: all pointers are C strings that outlive the call.
        check(unsafe {
            libc::mount(source.as_ptr(), at.as_ptr(), kind.as_ptr(), flags, options.as_ptr().cast())
        })?;
        Ok(Self(at))
    }
}

impl Drop for Mount {
    fn drop(&mut self) {
        // SAFETY: the path is a C string that outlives the call.
        if let Err(error) = check(unsafe { libc::umount2(self.0.as_ptr(), libc::MNT_DETACH) }) {
            eprintln!("mainstay-bench: cannot unmount {}: {error}", self.0.to_string_lossy());
        }
    }
}

/// Attaches a free loop device to `image`, and returns it with its path. It detaches itself when it
/// is neither open nor mounted.
pub(super) fn attach_loop_device(image: &Path) -> io::Result<(File, PathBuf)> {
    let open =
        |path: &Path, flags| File::options().read(true).write(true).custom_flags(flags).open(path);
    let control = open(Path::new("/dev/loop-control"), 0)?;
    let image = open(image, libc::O_DIRECT)?;
    let config = LoopConfig {
        fd: image.as_raw_fd().unsigned_abs(),
        before_flags: [0; 14],
        flags: LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO,
        after_flags: [0; 30],
    };
    for _ in 0..limits::LOOP_DEVICE_ATTEMPTS {
        // SAFETY: the request takes no argument.
        let number = check(unsafe { libc::ioctl(control.as_raw_fd(), LOOP_CTL_GET_FREE) })?;
        let path = PathBuf::from(format!("/dev/loop{number}"));
        let device = open(&path, 0)?;
        // SAFETY: `config` has the layout that the request reads, and outlives the call.
        match check(unsafe { libc::ioctl(device.as_raw_fd(), LOOP_CONFIGURE, &raw const config) }) {
            // Another process took it first.
            Err(error) if error.kind() == io::ErrorKind::ResourceBusy => {}
            result => return result.map(|_| (device, path)),
        }
    }
    Err(io::ErrorKind::ResourceBusy.into())
}
