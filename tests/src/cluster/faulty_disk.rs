//! ext4 on a block device whose writes and flushes a test can delay, hold back, fail and count.
//!
//! The device is a loop device on a file that a thread of the test serves through FUSE.

use std::fs::File;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use mainstay_fuse::Operation;

use super::disk::{Mount, run};
use crate::process::Directory;

const SIZE_BYTES: u64 = 400 << 20;

/// More than the requests that a test holds back, unless it holds all.
const THREADS: usize = 16;

/// A mounted file system that every user may write to, unmounted on drop.
pub struct FaultyDisk {
    device: Arc<Device>,
    // In the order of unmounting.
    mounted: Mount,
    _image: Mount,
    _directory: Directory,
}

#[derive(Default)]
struct Faults {
    /// Requests that contain these bytes wait. If it is empty, all do.
    held_bytes: Option<Vec<u8>>,
    held_requests: usize,
    flush_time: Duration,
    flushes_fail: bool,
    flushes: u64,
}

#[derive(Default)]
struct Device {
    faults: Mutex<Faults>,
    released: Condvar,
}

impl FaultyDisk {
    /// # Errors
    /// It requires root, FUSE, a loop device and `mkfs.ext4`.
    pub fn new() -> Result<FaultyDisk, String> {
        let open =
            |path: &Path, create| File::options().read(true).write(true).create(create).open(path);
        let fuse =
            open("/dev/fuse".as_ref(), false).map_err(|error| format!("no FUSE: {error}"))?;
        let directory = Directory::new();
        let image = directory.path().join("image");
        let point = directory.path().join("mount");
        let blocks = open(&directory.path().join("blocks"), true).expect("a file");
        blocks.set_len(SIZE_BYTES).expect("a sparse file");
        File::create(&image).expect("a mount point");
        std::fs::create_dir(&point).expect("a mount point");

        let options = &mainstay_fuse::mount_options(0);
        let mut mount = Command::new("mount");
        mount.args(["-i", "-n", "-c", "-t", "fuse", "-o", options, "disk"]).arg(&image);
        run(mount.stdin(fuse.try_clone().expect("a descriptor")))?;
        let image = Mount(image);
        let device = Arc::<Device>::default();
        let served = Arc::clone(&device);
        let admit = move |operation: Operation<'_>| served.admit(operation);
        std::thread::spawn(move || mainstay_fuse::serve(fuse, blocks, THREADS, admit));

        let mut attach = Command::new("losetup");
        let attached = attach.args(["--direct-io=on", "--find", "--show"]).arg(&image.0).output();
        let attached = attached.ok().filter(|output| output.status.success());
        let name = attached.ok_or("no loop device")?.stdout;
        let name = String::from_utf8_lossy(name.trim_ascii()).into_owned();
        let features = "nodiscard,lazy_journal_init=1";
        let mounted = run(Command::new("mkfs.ext4").args(["-q", "-m0", "-E", features, &name]))
            .and_then(|()| {
                run(Command::new("mount").args(["-o", "noinit_itable", &name]).arg(&point))
            })
            .map(|()| Mount(point));
        // The device goes when it is unmounted.
        run(Command::new("losetup").args(["-d", &name]))?;
        let mounted = mounted?;
        std::fs::set_permissions(&mounted.0, PermissionsExt::from_mode(0o777)).expect("its owner");
        Ok(FaultyDisk { device, mounted, _image: image, _directory: directory })
    }

    pub fn path(&self) -> &Path {
        &self.mounted.0
    }

    /// Completes no request.
    pub fn stall(&self) -> Held<'_> {
        self.hold_writes_of(b"")
    }

    /// Completes no write that contains `bytes`.
    pub fn hold_writes_of(&self, bytes: &[u8]) -> Held<'_> {
        self.device.faults().held_bytes = Some(bytes.to_vec());
        Held(&self.device)
    }

    pub fn set_flush_time(&self, time: Duration) {
        self.device.faults().flush_time = time;
    }

    pub fn fail_flushes(&self) {
        self.device.faults().flushes_fail = true;
    }

    /// The cache flushes that the device has been asked for.
    pub fn flushes(&self) -> u64 {
        self.device.faults().flushes
    }
}

/// Holds requests back until it is dropped, which must happen before a process that uses the disk
/// is waited for.
pub struct Held<'a>(&'a Device);

impl Held<'_> {
    /// Whether a request is waiting.
    pub fn has_request(&self) -> bool {
        self.0.faults().held_requests > 0
    }
}

impl Drop for Held<'_> {
    fn drop(&mut self) {
        self.0.faults().held_bytes = None;
        self.0.released.notify_all();
    }
}

impl Faults {
    fn holds(&self, operation: Operation<'_>) -> bool {
        match (&self.held_bytes, operation) {
            (Some(held), _) if held.is_empty() => true,
            (Some(held), Operation::Write { data, .. }) => {
                data.windows(held.len()).any(|window| window == held)
            }
            _ => false,
        }
    }
}

impl Device {
    fn faults(&self) -> MutexGuard<'_, Faults> {
        self.faults.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn admit(&self, operation: Operation<'_>) -> io::Result<()> {
        let mut faults = self.faults();
        while faults.holds(operation) {
            faults.held_requests += 1;
            faults = self.released.wait(faults).unwrap_or_else(PoisonError::into_inner);
            faults.held_requests -= 1;
        }
        let Operation::Flush = operation else { return Ok(()) };
        faults.flushes += 1;
        let time = faults.flush_time;
        let fails = faults.flushes_fail;
        drop(faults);
        std::thread::sleep(time);
        if fails { Err(io::Error::from_raw_os_error(libc::EIO)) } else { Ok(()) }
    }
}
