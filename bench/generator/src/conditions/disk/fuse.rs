//! A FUSE file system of one file of fixed size, whose `fsync` only waits. The messages are those of
//! linux/fuse.h, version 7.31.
#![allow(unsafe_code)] // for `isolate_thread`

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::{Arc, mpsc};

use super::DiskCounters;
use super::kernel::{self, Mount};
use super::throttle::Throttle;
use crate::conditions::delay::{self, CpuMeter, Delay};

const FORGET: u32 = 2;
const GETATTR: u32 = 3;
const OPEN: u32 = 14;
const READ: u32 = 15;
const WRITE: u32 = 16;
const RELEASE: u32 = 18;
const FSYNC: u32 = 20;
const INIT: u32 = 26;
const INTERRUPT: u32 = 36;
const BATCH_FORGET: u32 = 42;

const BIG_WRITES: u32 = 1 << 5;
const ASYNC_DIO: u32 = 1 << 15;
const MAX_PAGES: u32 = 1 << 22;

/// The sizes of `fuse_in_header`, `fuse_out_header` and `fuse_write_in`.
const REQUEST_HEADER_BYTES: usize = 40;
const RESPONSE_HEADER_BYTES: usize = 16;
const WRITE_HEADER_BYTES: usize = 40;
/// The longest read or write: the kernel's limit of 256 pages.
const TRANSFER_BYTES: u32 = 1 << 20;

/// What the file is like.
pub(super) struct Device {
    pub(super) size: u64,
    pub(super) flush: Delay,
    pub(super) throttle: Throttle,
    pub(super) counters: Arc<DiskCounters>,
}

/// Mounts the file on the file `path`. A thread serves it until it is unmounted and closed.
pub(super) fn serve(path: &Path, blocks: File, device: Device) -> io::Result<Mount> {
    let namespace = kernel::enter_private_namespace()?;
    let connection = File::options().read(true).write(true).open("/dev/fuse")?;
    let files = [connection.as_raw_fd(), blocks.as_raw_fd()];
    let options = format!("fd={},rootmode=100600,user_id=0,group_id=0", files[0]);
    let mount = Mount::new(Path::new("mainstay-bench"), path, c"fuse", &options)?;
    let (report, isolated) = mpsc::channel();
    let lent = namespace.clone();
    delay::spawn("disk", move |meter| {
        // SAFETY: the starting thread keeps `files` and the namespace open until it has the report,
        // so dropping `lent` closes nothing. `run` uses no other descriptor.
        let files = unsafe { kernel::isolate_thread(&lent, files) };
        drop(lent);
        match files {
            Ok([connection, blocks]) => {
                drop(report.send(Ok(())));
                run(&connection, &blocks, device, meter);
            }
            Err(error) => drop(report.send(Err(error))),
        }
    })?;
    isolated.recv().map_err(io::Error::other)?.map(|()| mount)
}

fn run(mut connection: &File, blocks: &File, mut device: Device, meter: &mut CpuMeter) {
    // Under memory pressure, this thread must not wait for the writes that it serves.
    let _ = rustix::process::configure_io_flusher_behavior(true);
    let (mut request, mut response) = (vec![0; 2 * TRANSFER_BYTES as usize], Vec::new());
    loop {
        let request = match connection.read(&mut request) {
            Ok(length) if length >= REQUEST_HEADER_BYTES => &request[..length],
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            // The file system is gone.
            _ => return,
        };
        let (header, body) = request.split_at(REQUEST_HEADER_BYTES);
        let operation = u32::from_ne_bytes(field(header, 4));
        if matches!(operation, FORGET | BATCH_FORGET | INTERRUPT) {
            continue;
        }
        response.clear();
        response.resize(RESPONSE_HEADER_BYTES, 0);
        if let Err(error) = device.respond(operation, body, blocks, &mut response) {
            response.truncate(RESPONSE_HEADER_BYTES);
            let code = -error.raw_os_error().unwrap_or(libc::EIO);
            response[4..8].copy_from_slice(&code.to_ne_bytes());
        }
        let length = response.len() as u32;
        response[..4].copy_from_slice(&length.to_ne_bytes());
        response[8..16].copy_from_slice(&header[8..16]);
        // It fails if the request was withdrawn, or if the file system is gone.
        drop(connection.write(&response));
        meter.update();
    }
}

fn field<const N: usize>(message: &[u8], at: usize) -> [u8; N] {
    *message[at..].first_chunk().expect("the kernel sends whole messages")
}

impl Device {
    /// Carries out a request, and appends the body of its response.
    fn respond(
        &mut self,
        operation: u32,
        body: &[u8],
        blocks: &File,
        out: &mut Vec<u8>,
    ) -> io::Result<()> {
        let put = |out: &mut Vec<u8>, words: &[u32]| {
            out.extend(words.iter().flat_map(|word| word.to_ne_bytes()));
        };
        let range = || (u64::from_ne_bytes(field(body, 8)), u32::from_ne_bytes(field(body, 16)));
        // The limits begin together with the delay.
        if matches!(operation, READ | WRITE) && !self.flush.current().is_zero() {
            let ((offset, length), now) = (range(), std::time::Instant::now());
            std::thread::sleep(match operation {
                READ => self.throttle.read(length, now),
                _ => self.throttle.write(offset, length, now),
            });
        }
        match operation {
            INIT => {
                // Version, read-ahead and flags; the limits on background requests; the longest
                // write and the grain of times; the pages of a request.
                put(out, &[7, 31, 0, BIG_WRITES | ASYNC_DIO | MAX_PAGES]);
                out.extend([256u16, 256].map(u16::to_ne_bytes).concat());
                put(out, &[TRANSFER_BYTES, 1]);
                out.extend(256u16.to_ne_bytes());
                out.resize(RESPONSE_HEADER_BYTES + 64, 0);
            }
            GETATTR => {
                // Seconds of validity, inode, size, sectors and times; mode, links, owner, block size.
                let numbers = [u32::MAX.into(), 0, 1, self.size, self.size / 512, 0, 0, 0];
                out.extend(numbers.map(u64::to_ne_bytes).concat());
                put(out, &[0, 0, 0, libc::S_IFREG | 0o600, 1, 0, 0, 0, 4096, 0]);
            }
            OPEN => put(out, &[0; 4]),
            READ => {
                let (offset, length) = range();
                let length = self.size.saturating_sub(offset).min(length.into());
                out.resize(RESPONSE_HEADER_BYTES + length as usize, 0);
                blocks.read_exact_at(&mut out[RESPONSE_HEADER_BYTES..], offset)?;
            }
            WRITE => {
                let (offset, length) = range();
                blocks.write_all_at(&body[WRITE_HEADER_BYTES..], offset)?;
                self.counters.written_bytes.fetch_add(length.into(), Ordering::Relaxed);
                put(out, &[length, 0]);
            }
            // The blocks are never synced, so the disk beneath adds nothing to the delay.
            FSYNC => {
                std::thread::sleep(self.flush.current());
                self.throttle.end_sequence();
                self.counters.flushes.fetch_add(1, Ordering::Relaxed);
            }
            RELEASE => {}
            _ => return Err(io::Error::from_raw_os_error(libc::ENOSYS)),
        }
        Ok(())
    }
}
