//! A disk on which every flush takes a given time: ext4 on a loop device, on a file that `fuse`
//! serves from a thread of this process. `kernel` has the system calls.
//!
//! The device has no FUA and the file system no journal, so `O_DSYNC`, `fdatasync` and `fsync` each
//! cost exactly one flush. It does one thing at a time, and syncs that wait share the next flush.
//!
//! Nothing outlives the process, even after SIGKILL: the mounts are in a private namespace, the loop
//! device detaches itself, and the blocks are in a file without a name.

mod fuse;
mod kernel;
mod throttle;

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use super::delay::Delay;
use crate::limits;
pub(crate) use throttle::DiskLimits;

/// A mounted disk. Dropping it unmounts it and discards its contents.
#[derive(Debug)]
pub(crate) struct DelayedDisk {
    _mount: kernel::Mount,
    counters: Arc<DiskCounters>,
}

/// What has reached a disk since it was mounted.
#[derive(Debug, Default)]
pub struct DiskCounters {
    flushes: AtomicU64,
    written_bytes: AtomicU64,
}

impl DiskCounters {
    pub fn flushes(&self) -> u64 {
        self.flushes.load(Ordering::Relaxed)
    }

    pub(crate) fn written_bytes(&self) -> u64 {
        self.written_bytes.load(Ordering::Relaxed)
    }
}

/// Prepares this thread for delayed disks. Only it, and the threads and processes that it starts
/// from now on, will see them.
pub(crate) fn prepare() -> Result<(), String> {
    kernel::enter_private_namespace().map(drop).map_err(|error| {
        format!(
            "a delayed disk (--flush-latency, --slow-disk, --profile three-zones) needs root, with \
             CAP_SYS_ADMIN in a container: cannot make a mount namespace: {error}; run as root, \
             or give --flush-latency 0s"
        )
    })
}

impl DelayedDisk {
    /// Makes the directory `path` and mounts an empty disk on it. Its blocks are stored beside it.
    pub(crate) fn mount(path: &Path, flush: Delay, limits: DiskLimits) -> Result<Self, String> {
        prepare()?;
        let failed = |step: &'static str| {
            move |error| format!("the delayed disk at {}: cannot {step}: {error}", path.display())
        };
        let image = path.with_extension("image");
        let counters = Arc::<DiskCounters>::default();
        let blocks = make_blocks(&image).map_err(failed("store its blocks"))?;
        let throttle = throttle::Throttle::new(limits, std::time::Instant::now());
        let device = fuse::Device { throttle, flush, counters: counters.clone() };
        let served = fuse::serve(&image, blocks, device).map_err(failed("use /dev/fuse"))?;
        let (_attached, device) = kernel::attach_loop_device(&image)
            .map_err(failed("attach a loop device (/dev/loop-control)"))?;
        // From here on, the loop device holds the image, and then the mount holds the loop device.
        drop(served);
        format(&device).map_err(failed("run mkfs.ext4, of the package e2fsprogs"))?;
        let mount = || {
            fs::create_dir(path)?;
            let mount = kernel::Mount::new(&device, path, c"ext4", "noinit_itable")?;
            fs::remove_dir(path.join("lost+found"))?;
            fs::set_permissions(path, fs::Permissions::from_mode(0o700))?;
            Ok(mount)
        };
        let mount = mount().map_err(failed("mount it"))?;
        counters.flushes.store(0, Ordering::Relaxed);
        counters.written_bytes.store(0, Ordering::Relaxed);
        Ok(Self { _mount: mount, counters })
    }

    pub(crate) fn counters(&self) -> &Arc<DiskCounters> {
        &self.counters
    }
}

/// A sparse file without a name, as large as the free space. Leaves an empty file at `path`.
fn make_blocks(path: &Path) -> io::Result<File> {
    let blocks = File::create_new(path)?;
    fs::remove_file(path)?;
    File::create_new(path)?;
    let space = rustix::fs::fstatvfs(&blocks)?;
    let free = space.f_bavail.saturating_mul(space.f_frsize);
    let size = free.min(limits::DELAYED_DISK_BYTES_MAX) >> 20 << 20;
    blocks.set_len(size)?;
    Ok(blocks)
}

fn format(device: &Path) -> io::Result<()> {
    // The PATH of an ordinary user, which sudo may keep, lacks these directories.
    let installed = ["/usr/sbin/mkfs.ext4", "/sbin/mkfs.ext4"].map(PathBuf::from);
    let program = installed.into_iter().find(|path| path.exists()).unwrap_or("mkfs.ext4".into());
    let output = Command::new(program)
        .args(["-q", "-m0", "-b4096", "-Tlargefile", "-O^has_journal,^resize_inode"])
        .arg("-Enodiscard,lazy_itable_init=1")
        .arg(device)
        .stdin(Stdio::null())
        .output()?;
    if output.status.success() {
        Ok(())
    } else {
        Err(io::Error::other(format!(
            "{}: {}",
            output.status,
            String::from_utf8_lossy(&output.stderr).trim()
        )))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::servers::server::ScratchDirectory;
    use std::os::unix::fs::{FileExt, OpenOptionsExt};
    use std::time::{Duration, Instant};

    #[test]
    fn each_way_to_sync_costs_one_flush() {
        if !rustix::process::geteuid().is_root() {
            assert!(prepare().unwrap_err().contains("needs root"));
            return mainstay_test_support::skip("a delayed disk", "not root");
        }
        let directory = ScratchDirectory::create(&std::env::temp_dir(), "test-disk").unwrap();
        let path = directory.path().join("disk");
        let latency = Duration::from_millis(5);
        let limits = DiskLimits { mebibytes_per_second: 20, operations_per_second: 3000 };
        let disk = DelayedDisk::mount(&path, Delay::of(latency), limits).unwrap();
        let memory = vec![7u8; 2 * 4096];
        let block = &memory[memory.as_ptr().align_offset(4096)..][..4096];
        type Sync = fn(&File) -> io::Result<()>;
        let ways: [(&str, i32, Sync); 5] = [
            ("direct O_DSYNC", libc::O_DIRECT | libc::O_DSYNC, |_| Ok(())),
            ("O_DSYNC", libc::O_DSYNC, |_| Ok(())),
            ("direct fdatasync", libc::O_DIRECT, File::sync_data),
            ("fdatasync", 0, File::sync_data),
            ("fsync", 0, File::sync_all),
        ];
        for (name, flags, sync) in ways {
            let mut options = File::options();
            options.write(true).create_new(true).custom_flags(flags);
            let file = options.open(path.join(name)).unwrap();
            rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), 0, 4 * 4096).unwrap();
            file.sync_all().unwrap();
            let before = disk.counters.flushes();
            let began = Instant::now();
            // Into allocated blocks, past the end, and over written ones.
            for number in (0..8).chain(0..4) {
                file.write_all_at(block, number * 4096).unwrap();
                sync(&file).unwrap();
            }
            assert_eq!(disk.counters.flushes() - before, 12, "{name}");
            assert!(began.elapsed() >= latency * 12, "{name}");
            assert_eq!(fs::read(path.join(name)).unwrap(), [7; 8 * 4096], "{name}");
        }
        let file = File::create_new(path.join("large")).unwrap();
        let began = Instant::now();
        let before = disk.counters.written_bytes();
        file.write_all_at(&vec![7; 10 << 20], 0).and_then(|()| file.sync_data()).unwrap();
        assert!(began.elapsed() >= Duration::from_millis(480), "10 MiB at 20 MiB/s");
        assert_eq!((disk.counters.written_bytes() - before) >> 20, 10);
        drop(file);
        let mounts = fs::read_to_string("/proc/self/mounts").unwrap();
        assert!(!mounts.contains("test-disk"), "other threads and processes see no mount");
        // The thread that serves the image holds the other reference.
        let counters = disk.counters.clone();
        drop(disk);
        assert_eq!(fs::read_dir(&path).unwrap().count(), 0);
        let deadline = Instant::now() + Duration::from_secs(60);
        while Arc::strong_count(&counters) > 1 {
            assert!(Instant::now() < deadline, "the loop device was not released");
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}
