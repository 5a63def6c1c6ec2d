//! Process statistics from `/proc`: CPU time, memory, and bytes read and written.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};

use crate::sys;

/// A process at one moment.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Sample {
    /// User and system time of all threads, the ended ones included.
    pub cpu: Duration,
    /// Resident memory now.
    pub resident_bytes: u64,
    /// Largest resident memory since the start (or the last reset).
    pub resident_peak_bytes: u64,
    /// Bytes that the process caused to be sent to storage.
    pub written_bytes: u64,
}

/// Samples process `pid`.
///
/// # Errors
/// The process has exited or belongs to another user.
pub fn sample(pid: u32) -> io::Result<Sample> {
    let read = |name: &str| std::fs::read_to_string(format!("/proc/{pid}/{name}"));
    let stat = read("stat")?;
    let status = read("status")?;
    let io = read("io")?;
    let sample = parse(&stat, &status, &io, sys::clock_ticks_per_second())
        .ok_or_else(|| io::Error::other(format!("/proc/{pid} has an unknown format")))?;
    // The ticks of /proc are 10 ms, which is all that a light load may take.
    Ok(Sample { cpu: sys::cpu_time(pid).unwrap_or(sample.cpu), ..sample })
}

/// Samples several processes and sums them.
///
/// # Errors
/// As [`sample`].
pub fn sample_all(pids: &[u32]) -> io::Result<Sample> {
    let mut sum = Sample::default();
    for pid in pids {
        let one = sample(*pid)?;
        sum.cpu += one.cpu;
        sum.resident_bytes += one.resident_bytes;
        sum.resident_peak_bytes += one.resident_peak_bytes;
        sum.written_bytes += one.written_bytes;
    }
    Ok(sum)
}

/// What a process has fetched from storage since its start.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Reads {
    pub(crate) bytes: u64,
    pub(crate) major_faults: u64,
}

/// `None` if the process has exited or belongs to another user.
pub(crate) fn reads(pid: u32) -> Option<Reads> {
    let read = |name: &str| std::fs::read_to_string(format!("/proc/{pid}/{name}")).ok();
    parse_reads(&read("stat")?, &read("io")?)
}

/// Fails if one of these child processes has exited. It is left for its owner to reap.
pub fn check_running(servers: &[u32]) -> Result<(), String> {
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    let exit = |pid: &u32| {
        let status = waitid(WaitId::Pid(Pid::from_raw(pid.cast_signed())?), options).ok()??;
        Some(match status.terminating_signal() {
            Some(signal) => format!("server process {pid} was killed by signal {signal}"),
            None => format!("server process {pid} exited with code {}", status.exit_status()?),
        })
    };
    servers.iter().find_map(exit).map_or(Ok(()), Err)
}

/// Resets the peak of resident memory. If the kernel refuses, the peak covers the whole life of the
/// process.
pub fn reset_resident_peak(pid: u32) {
    let _ = std::fs::write(format!("/proc/{pid}/clear_refs"), "5");
}

/// The processor time of this process so far.
#[must_use]
pub(crate) fn own_cpu_time() -> Duration {
    sample(std::process::id()).map(|sample| sample.cpu).unwrap_or_default()
}

/// Time that all cores of the machine have been busy since it started, time stolen by a
/// hypervisor included: what was not available for anything else.
///
/// # Errors
/// When `/proc/stat` cannot be read.
pub(crate) fn machine_busy_time() -> io::Result<Duration> {
    let stat = std::fs::read_to_string("/proc/stat")?;
    parse_machine(&stat, sys::clock_ticks_per_second())
        .ok_or_else(|| io::Error::other("/proc/stat has an unknown format"))
}

/// The CPU time of each thread of a process, by thread ID; empty if the process has ended.
pub fn thread_cpu_times(pid: u32) -> BTreeMap<u32, Duration> {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let time = |thread: std::fs::DirEntry| {
        let stat = std::fs::read_to_string(thread.path().join("stat")).ok()?;
        let id = thread.file_name().to_str()?.parse().ok()?;
        Some((id, parse_cpu(&stat, sys::clock_ticks_per_second())?))
    };
    threads.filter_map(time).collect()
}

/// The CPU time of the running threads of this process whose names begin with `prefix`.
pub fn own_threads_cpu_time(prefix: &str) -> Duration {
    let is_named = |thread: u32| {
        std::fs::read_to_string(format!("/proc/self/task/{thread}/comm"))
            .is_ok_and(|name| name.starts_with(prefix))
    };
    thread_cpu_times(std::process::id())
        .into_iter()
        .filter_map(|(thread, time)| is_named(thread).then_some(time))
        .sum()
}

/// The memory that the machine can give to processes without swapping.
pub(crate) fn available_memory() -> Option<u64> {
    Some(labelled(&std::fs::read_to_string("/proc/meminfo").ok()?, "MemAvailable:")? * 1024)
}

/// The machine's pages that are dirty or on their way to a disk.
pub(crate) fn unwritten_bytes() -> Option<u64> {
    let text = std::fs::read_to_string("/proc/meminfo").ok()?;
    Some((labelled(&text, "Dirty:")? + labelled(&text, "Writeback:")?) * 1024)
}

fn labelled(text: &str, label: &str) -> Option<u64> {
    let line = text.lines().find_map(|line| line.strip_prefix(label))?;
    line.split_whitespace().next()?.parse().ok()
}

fn parse_machine(stat: &str, ticks_per_second: u64) -> Option<Duration> {
    const IDLE_AND_WAITING: [usize; 2] = [3, 4];
    const STOLEN: usize = 7; // what follows (guests) is counted in the first two already
    let counts = stat.lines().find_map(|line| line.strip_prefix("cpu "))?;
    let mut ticks = 0u64;
    for (position, count) in counts.split_whitespace().take(STOLEN + 1).enumerate() {
        if !IDLE_AND_WAITING.contains(&position) {
            ticks += count.parse::<u64>().ok()?;
        }
    }
    Some(Duration::from_nanos(ticks * 1_000_000_000 / ticks_per_second))
}

/// A field of `stat`, counted from the end of the command name, which may hold spaces and brackets.
fn stat_field(stat: &str, position: usize) -> Option<u64> {
    stat[stat.rfind(')')? + 1..].split_whitespace().nth(position)?.parse().ok()
}

fn parse_reads(stat: &str, io: &str) -> Option<Reads> {
    Some(Reads { bytes: labelled(io, "read_bytes:")?, major_faults: stat_field(stat, 9)? })
}

fn parse_cpu(stat: &str, ticks_per_second: u64) -> Option<Duration> {
    let ticks = stat_field(stat, 11)? + stat_field(stat, 12)?;
    Some(Duration::from_nanos(ticks * 1_000_000_000 / ticks_per_second))
}

fn parse(stat: &str, status: &str, io: &str, ticks_per_second: u64) -> Option<Sample> {
    Some(Sample {
        cpu: parse_cpu(stat, ticks_per_second)?,
        resident_bytes: labelled(status, "VmRSS:")? * 1024,
        resident_peak_bytes: labelled(status, "VmHWM:")? * 1024,
        written_bytes: labelled(io, "write_bytes:")?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_proc_are_read() {
        let stat = "12 (a b) c) S 1 12 12 0 -1 4194560 100 0 1 0 250 50 0 0 20 0 3 0 5 6 7";
        let status = "Name:\tx\nVmHWM:\t   2048 kB\nVmRSS:\t   1024 kB\n";
        let io = "rchar: 1\nread_bytes: 512\nwrite_bytes: 4096\ncancelled_write_bytes: 0\n";
        let expected = Sample {
            cpu: Duration::from_secs(3),
            resident_bytes: 1 << 20,
            resident_peak_bytes: 2 << 20,
            written_bytes: 4096,
        };
        assert_eq!(parse(stat, status, io, 100), Some(expected));
        assert_eq!(parse_reads(stat, io), Some(Reads { bytes: 512, major_faults: 1 }));
        assert_eq!(parse("12 (x", status, io, 100), None);
        assert_eq!(parse(stat, "", io, 100), None);
    }

    #[test]
    fn busy_time_excludes_idle_and_iowait() {
        let stat = "cpu  100 20 30 5000 600 4 5 6 70 80\ncpu0 1 2 3 4 5 6 7 8 9 10\n";
        assert_eq!(parse_machine(stat, 100), Some(Duration::from_millis(1650)));
        for bad in ["", "cpu0 1 2 3", "cpu  1 x 3"] {
            assert_eq!(parse_machine(bad, 100), None, "{bad:?}");
        }
        assert!(machine_busy_time().unwrap() > Duration::ZERO);
    }

    #[test]
    fn this_process_can_be_sampled() {
        let sample = sample(std::process::id()).unwrap();
        assert!(sample.resident_bytes > 0 && sample.resident_peak_bytes >= sample.resident_bytes);
        let own = std::process::id();
        let twice = sample_all(&[own, own]).unwrap();
        assert!(twice.resident_bytes > sample.resident_bytes, "{twice:?} {sample:?}");
    }
}
