//! The image of a delayed disk, whose `fsync` only waits.
#![allow(unsafe_code)] // for `isolate_thread`

use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::thread::sleep;
use std::time::Instant;

use mainstay_fuse::Operation;

use super::DiskCounters;
use super::kernel::{self, Mount};
use super::throttle::Throttle;
use crate::conditions::delay::{self, CpuMeter, Delay};

/// What the file is like.
pub(super) struct Device {
    pub(super) flush: Delay,
    pub(super) throttle: Throttle,
    pub(super) counters: Arc<DiskCounters>,
}

/// Mounts the file on the file `path`. A thread serves it until it is unmounted and closed.
pub(super) fn serve(path: &Path, blocks: File, device: Device) -> io::Result<Mount> {
    let namespace = kernel::enter_private_namespace()?;
    let connection = File::options().read(true).write(true).open("/dev/fuse")?;
    let files = [connection.as_raw_fd(), blocks.as_raw_fd()];
    let options = mainstay_fuse::mount_options(files[0]);
    let mount = Mount::new(Path::new("mainstay-bench"), path, c"fuse", &options)?;
    let (report, isolated) = mpsc::channel();
    let lent = namespace.clone();
    delay::spawn("disk", move |_| {
        // SAFETY: the starting thread keeps `files` and the namespace open until it has the report,
        // so dropping `lent` closes nothing. `run` uses no other descriptor.
        let files = unsafe { kernel::isolate_thread(&lent, files) };
        drop(lent);
        match files {
            Ok([connection, blocks]) => {
                drop(report.send(Ok(())));
                run(connection, blocks, device);
            }
            Err(error) => drop(report.send(Err(error))),
        }
    })?;
    isolated.recv().map_err(io::Error::other)?.map(|()| mount)
}

fn run(connection: File, blocks: File, device: Device) {
    // Under memory pressure, the thread that inherits this must not wait for the writes that it serves.
    let _ = rustix::process::configure_io_flusher_behavior(true);
    let state = Mutex::new((device, CpuMeter::default()));
    let admit = move |operation: Operation<'_>| {
        let (device, meter) = &mut *state.lock().unwrap_or_else(PoisonError::into_inner);
        meter.update();
        device.delay(operation);
        Ok(())
    };
    // One thread, so that requests wait for each other. If it fails, so does the disk's next request.
    drop(mainstay_fuse::serve(connection, blocks, 1, admit));
}

impl Device {
    fn delay(&mut self, operation: Operation<'_>) {
        // The limits begin together with the delay.
        let is_limited = !self.flush.current().is_zero();
        match operation {
            Operation::Read { bytes } if is_limited => {
                sleep(self.throttle.read(bytes, Instant::now()))
            }
            Operation::Read { .. } => {}
            Operation::Write { offset, data } => {
                if is_limited {
                    sleep(self.throttle.write(offset, data.len() as u32, Instant::now()));
                }
                self.counters.written_bytes.fetch_add(data.len() as u64, Ordering::Relaxed);
            }
            Operation::Flush => {
                sleep(self.flush.current());
                self.throttle.end_sequence();
                self.counters.flushes.fetch_add(1, Ordering::Relaxed);
            }
        }
    }
}
