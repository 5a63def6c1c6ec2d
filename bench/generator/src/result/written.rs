//! The bytes that local servers send to storage.
//!
//! `/proc` counts a page, or a whole large folio, each time that it becomes dirty, which can be many
//! times what is written. A block device counts what arrives, but from all processes; the machine's
//! dirty pages are what has yet to arrive. Each is an upper bound, so the smaller one is taken.
//! A delayed disk has only its server's writes, and is exact.

use crate::conditions::disk::DiskCounters;
use crate::{limits, proc};
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;

/// The unit of a block device's statistics, whatever its sector size.
const SECTOR_BYTES: u64 = 512;

/// The devices that get some servers' writes, and their count at the beginning.
pub struct WrittenMeter {
    devices: Devices,
    first: Option<u64>,
}

enum Devices {
    Delayed(Vec<Arc<DiskCounters>>),
    /// By device number.
    Shared(BTreeSet<u64>),
}

impl WrittenMeter {
    /// `delayed` are the disks that get all writes of the `processes`, if there are such.
    pub fn begin(processes: &[u32], delayed: &[Arc<DiskCounters>]) -> Self {
        let devices = match delayed {
            [] => Devices::Shared(processes.iter().flat_map(|pid| devices_of(*pid)).collect()),
            _ => Devices::Delayed(delayed.to_vec()),
        };
        Self { first: devices.written_bytes(), devices }
    }

    /// The bytes so far and their source, given what `/proc` has counted in the same time.
    pub fn bytes(&self, by_proc: u64) -> (u64, &'static str) {
        let counts = self.devices.written_bytes().zip(self.first);
        let arrived = counts.and_then(|(last, first)| last.checked_sub(first));
        let by_device = match self.devices {
            Devices::Delayed(_) => arrived,
            Devices::Shared(_) => {
                let all =
                    arrived.zip(proc::unwritten_bytes()).map(|(arrived, more)| arrived + more);
                all.filter(|bytes| *bytes < by_proc)
            }
        };
        by_device.map_or((by_proc, "/proc"), |bytes| (bytes, "device"))
    }
}

impl Devices {
    /// `None` unless all have a count. Btrfs, overlays and tmpfs name no block device.
    fn written_bytes(&self) -> Option<u64> {
        let each: Option<Vec<u64>> = match self {
            Self::Delayed(disks) => Some(disks.iter().map(|disk| disk.written_bytes()).collect()),
            Self::Shared(numbers) => numbers.iter().map(|number| written_to(*number)).collect(),
        };
        each?.into_iter().reduce(u64::saturating_add)
    }
}

/// The devices of a process's open files.
fn devices_of(pid: u32) -> impl Iterator<Item = u64> {
    let descriptors = std::fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    let files = descriptors.take(limits::DESCRIPTORS_EXAMINED);
    let files = files.filter_map(|descriptor| std::fs::metadata(descriptor.path()).ok());
    // Files of /proc and /sys have no blocks.
    files.filter(|file| file.is_file() && file.blocks() > 0).map(|file| file.dev())
}

fn written_to(device: u64) -> Option<u64> {
    let major = rustix::fs::major(device);
    let minor = rustix::fs::minor(device);
    let statistics =
        std::fs::read_to_string(format!("/sys/dev/block/{major}:{minor}/stat")).ok()?;
    Some(statistics.split_whitespace().nth(6)?.parse::<u64>().ok()? * SECTOR_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn the_device_and_the_dirty_pages_count_where_proc_is_higher() {
        let beside = std::env::current_exe().unwrap().with_file_name("");
        let mut file = tempfile::tempfile_in(beside).or_else(|_| tempfile::tempfile()).unwrap();
        file.write_all(&[1; 4096]).and_then(|()| file.sync_all()).unwrap();
        let mut holder = std::process::Command::new("sleep");
        holder.arg("60").stdin(file.try_clone().unwrap());
        let quiet = std::process::Stdio::null;
        let mut holder = holder.stdout(quiet()).stderr(quiet()).spawn().unwrap();
        let meter = WrittenMeter::begin(&[holder.id()], &[]);
        holder.kill().and_then(|()| holder.wait()).unwrap();
        file.write_all(&vec![1; 1 << 20]).and_then(|()| file.sync_all()).unwrap();
        file.write_all(&vec![1; 64 << 20]).unwrap();
        assert_eq!(meter.bytes(5), (5, "/proc"));
        let (bytes, source) = meter.bytes(u64::MAX);
        let has_device = written_to(file.metadata().unwrap().dev()).is_some();
        assert!(bytes >= 60 << 20 && (source == "device") == has_device, "{bytes} from {source}");
    }
}
