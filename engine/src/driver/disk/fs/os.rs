//! The operating system's files.

use std::fs::{self, DirBuilder, OpenOptions, TryLockError};
use std::io;
use std::num::NonZeroU64;
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use rustix::fs::{
    Advice, AtFlags, CWD, IFlags, RenameFlags, StatxFlags, fadvise, ioctl_getflags, ioctl_setflags,
    renameat_with, statx,
};
use rustix::io::Errno;

use super::{Access, File, FileHandle, FileSystem, Metadata};
use crate::limits::DESCRIPTOR_WAIT_MS;
use crate::limits::TRANSFER_BYTES;
use crate::log::frame::BLOCK_BYTES;

/// The free space of a file system without a size. Sums with it do not overflow.
const UNLIMITED_BYTES: u64 = 1 << 60;

pub(super) struct Os;

/// Calls `open` until a descriptor is free. Their lack passes, and says nothing about the disk.
fn with_descriptor<T>(path: &Path, open: impl Fn() -> io::Result<T>) -> io::Result<T> {
    const PAUSE_MS: u64 = 20;
    const LACK: &str = "no file descriptor is free; raise `ulimit -n` or the system's fs.file-max";
    for attempt in 0..DESCRIPTOR_WAIT_MS / PAUSE_MS {
        match open() {
            Err(error) if matches!(error.raw_os_error(), Some(libc::EMFILE | libc::ENFILE)) => {}
            result => return result,
        }
        if attempt == 0 {
            tracing::warn!(path = %path.display(), "waiting to open a file: {LACK}");
        }
        std::thread::sleep(std::time::Duration::from_millis(PAUSE_MS));
    }
    Err(io::Error::other(format!("the disk has not failed, but {LACK}")))
}

/// With larger sectors, the write of a block could tear the acknowledged block beside it. Kernels that do
/// not report the size have no such sectors.
fn check_sector_size(file: &fs::File) -> io::Result<()> {
    let found = statx(file, "", AtFlags::EMPTY_PATH, StatxFlags::DIOALIGN);
    match found.map_or(0, |found| found.stx_dio_offset_align as usize) {
        ..=BLOCK_BYTES => Ok(()),
        bytes => Err(io::Error::other(format!(
            "the disk has sectors of {bytes} bytes, and at most {BLOCK_BYTES} are supported"
        ))),
    }
}

impl FileSystem for Os {
    fn open(&self, path: &Path, access: Access) -> io::Result<File> {
        let direct = if access.direct { libc::O_DIRECT } else { 0 };
        let synced = if access.synced { libc::O_DSYNC } else { 0 };
        let mut options = OpenOptions::new();
        options.read(true).write(access.write).create(access.create).truncate(access.truncate);
        options.mode(0o600).custom_flags(direct | synced);
        let file = with_descriptor(path, || options.open(path))?;
        if access.direct {
            check_sector_size(&file)?;
        }
        if access.in_place {
            // Btrfs copies on write unless an empty file gets this flag. Other file systems refuse it.
            let _ =
                ioctl_getflags(&file).and_then(|own| ioctl_setflags(&file, own | IFlags::NOCOW));
        }
        Ok(Box::new(OsFile(file)))
    }

    fn metadata(&self, path: &Path) -> io::Result<Metadata> {
        let found = fs::metadata(path)?;
        Ok(Metadata { length: found.len(), is_directory: found.is_dir(), inode: found.ino() })
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<PathBuf>> {
        with_descriptor(directory, || fs::read_dir(directory))?
            .map(|entry| Ok(entry?.path()))
            .collect()
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        fs::rename(from, to)
    }

    fn exchange(&self, first: &Path, second: &Path) -> io::Result<()> {
        renameat_with(CWD, first, CWD, second, RenameFlags::EXCHANGE).map_err(|error| match error {
            Errno::INVAL | Errno::NOSYS | Errno::OPNOTSUPP => io::ErrorKind::Unsupported.into(),
            error => error.into(),
        })
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        fs::remove_file(path)
    }

    fn create_directory(&self, path: &Path) -> io::Result<()> {
        DirBuilder::new().mode(0o700).create(path)
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        let path = if path.as_os_str().is_empty() { Path::new(".") } else { path };
        with_descriptor(path, || fs::File::open(path))?.sync_all()
    }

    fn free_bytes(&self, directory: &Path) -> io::Result<u64> {
        Ok(mainstay_runtime::free_space::available_bytes(directory)?.unwrap_or(UNLIMITED_BYTES))
    }
}

#[derive(Debug)]
struct OsFile(fs::File);

impl FileHandle for OsFile {
    fn length(&self) -> io::Result<u64> {
        Ok(self.0.metadata()?.len())
    }

    fn set_length(&self, length: u64) -> io::Result<()> {
        self.0.set_len(length)
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let mut pieces = buffer.chunks_mut(TRANSFER_BYTES).zip((offset..).step_by(TRANSFER_BYTES));
        pieces.try_for_each(|(piece, offset)| self.0.read_exact_at(piece, offset))
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let mut pieces = bytes.chunks(TRANSFER_BYTES).zip((offset..).step_by(TRANSFER_BYTES));
        pieces.try_for_each(|(piece, offset)| self.0.write_all_at(piece, offset))
    }

    fn sync_data(&self) -> io::Result<()> {
        self.0.sync_data()
    }

    fn sync_all(&self) -> io::Result<()> {
        self.0.sync_all()
    }

    fn try_lock(&self, shared: bool) -> io::Result<bool> {
        match if shared { self.0.try_lock_shared() } else { self.0.try_lock() } {
            Ok(()) => Ok(true),
            Err(TryLockError::WouldBlock) => Ok(false),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    fn unlock(&self) {
        // Closing the file releases it too.
        let _ = self.0.unlock();
    }

    fn read_ahead(&self, offset: u64, bytes: u64) {
        // Without the hint, reading is only slower.
        let _ = fadvise(&self.0, offset, NonZeroU64::new(bytes), Advice::WillNeed);
    }

    fn os_file(&self) -> Option<&fs::File> {
        Some(&self.0)
    }
}
