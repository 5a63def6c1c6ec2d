//! ext4 on a block device whose writes and flushes a test can delay, hold back, fail and count.
//!
//! The device is a loop device on a file that a thread of the test serves through FUSE.

use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::disk::{Mount, run};
use crate::process::Directory;

const SIZE_BYTES: u64 = 400 << 20;
const TRANSFER_BYTES: u32 = 1 << 20;

/// FUSE's operations, and the sizes of the headers of a request and of a write.
const FORGET: u32 = 2;
const GETATTR: u32 = 3;
const SETATTR: u32 = 4;
const OPEN: u32 = 14;
const READ: u32 = 15;
const WRITE: u32 = 16;
const RELEASE: u32 = 18;
const FSYNC: u32 = 20;
const CLOSE: u32 = 25;
const INIT: u32 = 26;
const INTERRUPT: u32 = 36;
const BATCH_FORGET: u32 = 42;
const HEADER_BYTES: usize = 40;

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

struct Device {
    fuse: File,
    blocks: File,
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
        let (image, point) = (directory.path().join("image"), directory.path().join("mount"));
        let blocks = open(&directory.path().join("blocks"), true).expect("a file");
        blocks.set_len(SIZE_BYTES).expect("a sparse file");
        File::create(&image).expect("a mount point");
        std::fs::create_dir(&point).expect("a mount point");

        let options = "fd=0,rootmode=100600,user_id=0,group_id=0";
        let mut mount = Command::new("mount");
        mount.args(["-i", "-n", "-c", "-t", "fuse", "-o", options, "disk"]).arg(&image);
        run(mount.stdin(fuse.try_clone().expect("a descriptor")))?;
        let image = Mount(image);
        let (faults, released) = Default::default();
        let device = Arc::new(Device { fuse, blocks, faults, released });
        let served = Arc::clone(&device);
        std::thread::spawn(move || served.serve());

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

fn field<const N: usize>(request: &[u8], offset: usize) -> [u8; N] {
    *request[offset..].first_chunk().expect("a whole request")
}

fn operation(request: &[u8]) -> u32 {
    u32::from_le_bytes(field(request, 4))
}

fn words(words: &[u32]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

impl Faults {
    fn holds(&self, request: &[u8]) -> bool {
        self.held_bytes.as_ref().is_some_and(|held| {
            held.is_empty() || request.windows(held.len()).any(|window| window == held)
        })
    }
}

impl Device {
    fn faults(&self) -> MutexGuard<'_, Faults> {
        self.faults.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs until the image is unmounted.
    fn serve(self: Arc<Self>) {
        const FEATURES: u32 = 1 << 5 | 1 << 15 | 1 << 22; // big writes, asynchronous I/O, max_pages
        let mut buffer = vec![0; 2 * TRANSFER_BYTES as usize];
        while let Ok(length) = (&self.fuse).read(&mut buffer) {
            let request = &buffer[..length];
            let response = match operation(request) {
                INIT => {
                    let start = [7, 31, 0, FEATURES, 256 << 16 | 256, TRANSFER_BYTES, 1, 256];
                    Ok(words(&[start, [0; 8]].concat()))
                }
                GETATTR | SETATTR => {
                    let (bytes, sectors) = (SIZE_BYTES as u32, (SIZE_BYTES / 512) as u32);
                    let start = [3600, 0, 0, 0, 1, 0, bytes, 0, sectors, 0];
                    Ok(words(&[&start[..], &[0; 9], &[0o100_600, 1, 0, 0, 0, 4096, 0]].concat()))
                }
                OPEN => Ok(vec![0; 16]),
                RELEASE | CLOSE => Ok(Vec::new()),
                FORGET | INTERRUPT | BATCH_FORGET => continue,
                READ | WRITE if !self.faults().holds(request) => self.transfer(request),
                READ | WRITE | FSYNC => {
                    let (device, request) = (Arc::clone(&self), request.to_vec());
                    std::thread::spawn(move || device.respond(&request, device.delay(&request)));
                    continue;
                }
                _ => Err(libc::ENOSYS),
            };
            self.respond(request, response);
        }
    }

    /// Serves a request that may have to wait.
    fn delay(&self, request: &[u8]) -> Result<Vec<u8>, i32> {
        let mut faults = self.faults();
        while faults.holds(request) {
            faults.held_requests += 1;
            faults = self.released.wait(faults).unwrap_or_else(PoisonError::into_inner);
            faults.held_requests -= 1;
        }
        if operation(request) != FSYNC {
            return self.transfer(request);
        }
        faults.flushes += 1;
        let (time, fails) = (faults.flush_time, faults.flushes_fail);
        drop(faults);
        std::thread::sleep(time);
        if fails { Err(libc::EIO) } else { Ok(Vec::new()) }
    }

    fn transfer(&self, request: &[u8]) -> Result<Vec<u8>, i32> {
        let offset = u64::from_le_bytes(field(request, HEADER_BYTES + 8));
        let length = u32::from_le_bytes(field(request, HEADER_BYTES + 16));
        let transferred = if operation(request) == READ {
            let mut bytes = vec![0; length as usize];
            self.blocks.read_exact_at(&mut bytes, offset).map(|()| bytes)
        } else {
            let bytes = &request[2 * HEADER_BYTES..];
            self.blocks.write_all_at(bytes, offset).map(|()| words(&[length, 0]))
        };
        transferred.map_err(|_| libc::EIO)
    }

    fn respond(&self, request: &[u8], response: Result<Vec<u8>, i32>) {
        let (body, error) = response.map_or_else(|errno| (Vec::new(), -errno), |body| (body, 0));
        let header = words(&[16 + body.len() as u32, error.cast_unsigned()]);
        // It fails if the request was aborted.
        let _ = (&self.fuse).write(&[&header[..], &request[8..16], &body].concat());
    }
}
