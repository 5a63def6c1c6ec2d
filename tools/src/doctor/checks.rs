//! The checks of `mainstayctl doctor`. None of them changes the machine or existing data.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use mainstay_engine::driver::disk::{check_io_uring, check_memlock, check_polled_writes};
use mainstay_pki::bundle::Expiry;
use mainstay_runtime::{kernel, polling};
use rustix::fs::{Mode, OFlags};
use rustix::process::{Resource, getrlimit};
use time::OffsetDateTime;

use super::{Finding, Status};

/// The oldest supported kernel.
const OLDEST_KERNEL: (u32, u32) = (5, 11);

/// Every client needs a descriptor, and a node has several clients.
const OPEN_FILES_MIN: u64 = 16_384;

/// Room for the preallocated log segments and a snapshot of a small cluster.
const FREE_BYTES_MIN: u64 = 1 << 30;

/// Above this 99th percentile, writes are slow and leaders miss heartbeats. etcd advises the same.
const SYNC_LATENCY_MAX: Duration = Duration::from_millis(10);

/// The sync test ends after this many writes or this time, whichever comes first.
const SYNC_WRITES: u64 = 200;
const SYNC_TIME: Duration = Duration::from_secs(2);
const BLOCK_BYTES: usize = 4096;

const TMPFS_MAGIC: u32 = 0x0102_1994;

/// The file systems on which overwriting the WAL can need space, by their magic numbers.
const COPY_ON_WRITE: [(u32, &str); 5] = [
    (0x9123_683e, "Btrfs, where a snapshot or a reflink of the directory makes overwriting"),
    (0x2fc1_2fc1, "ZFS, which makes overwriting"),
    (0xca45_1a4e, "bcachefs, which makes overwriting"),
    (0xf2f5_2010, "F2FS, which makes overwriting"),
    (0x3434, "NILFS, which makes overwriting"),
];

fn finding(check: &'static str, status: Status, detail: impl ToString) -> Finding {
    Finding { check, status, detail: detail.to_string() }
}

fn warn_unless(is_fine: bool, check: &'static str, detail: String, advice: &str) -> Finding {
    if is_fine {
        finding(check, Status::Ok, detail)
    } else {
        finding(check, Status::Warning, format!("{detail}; {advice}"))
    }
}

pub(super) fn kernel() -> Finding {
    judge_kernel(fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default().trim())
}

fn judge_kernel(release: &str) -> Finding {
    let mut numbers = release.split(['.', '-']).map(|part| part.parse().unwrap_or(0));
    let version = (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0));
    let advice = format!("the oldest supported is {}.{}", OLDEST_KERNEL.0, OLDEST_KERNEL.1);
    warn_unless(version >= OLDEST_KERNEL, "kernel", format!("Linux {release}"), &advice)
}

pub(super) fn io_uring() -> Finding {
    match check_io_uring().and_then(|()| check_memlock()) {
        Ok(()) => finding("io_uring", Status::Ok, "available, with enough locked memory"),
        Err(error) => finding("io_uring", Status::Warning, error),
    }
}

pub(super) fn socket_io() -> Finding {
    match check_memlock().is_ok().then(kernel::check_core_ring) {
        Some(Ok(())) => finding("sockets", Status::Ok, "served by one io_uring per executor"),
        Some(Err(error)) => {
            finding("sockets", Status::Warning, format!("served by epoll: {error}"))
        }
        None => finding("sockets", Status::Warning, "served by epoll: too little locked memory"),
    }
}

/// What `--io-polling` would use. The mode is optional and works without any of it, so nothing here is
/// a warning.
pub(super) fn polling(data_dir: &Path) -> [Finding; 3] {
    let cpus = polling::usable_cpus();
    let thread = match (kernel::check_submission_thread(), polling::cores_with_threads(cpus)) {
        (Err(error), _) => format!("not available: {error}"),
        (Ok(()), 0) => format!("available, but --io-polling needs 3 CPUs for it and has {cpus}"),
        (Ok(()), cores) => format!("--io-polling uses it with up to --cores={cores}"),
    };
    let network = match kernel::check_busy_polling() {
        Ok(()) => "--io-polling uses it on network devices that can be polled".to_owned(),
        Err(error) => format!("not available: {error}"),
    };
    let directory = log_directory(data_dir).unwrap_or_default();
    let disk = match check_polled_writes(&directory) {
        Ok(()) => format!("--io-polling uses it for {}", directory.display()),
        Err(reason) => format!("not available for {}: {reason}", directory.display()),
    };
    [("SQPOLL", thread), ("busy polling", network), ("IOPOLL", disk)]
        .map(|(check, detail)| finding(check, Status::Ok, detail))
}

/// The directory of the log, or the nearest one above it that exists.
fn log_directory(data_dir: &Path) -> Option<PathBuf> {
    let log = std::path::absolute(data_dir.join("member/wal")).ok()?;
    log.ancestors().find(|path| path.exists()).map(Path::to_owned)
}

pub(super) fn limits() -> [Finding; 1] {
    // The server raises its soft limit to the hard one.
    let most = getrlimit(Resource::Nofile).maximum.unwrap_or(u64::MAX);
    let advice = format!("raise it to {OPEN_FILES_MIN} or more with LimitNOFILE= or `ulimit -Hn`");
    [warn_unless(most >= OPEN_FILES_MIN, "open files", format!("at most {most}"), &advice)]
}

/// Checks the file system that holds the log, or that would hold it.
pub(super) fn disk(data_dir: &Path) -> Vec<Finding> {
    let Some(directory) = &log_directory(data_dir) else { return Vec::new() };
    let failed = |check, error: io::Error| {
        finding(check, Status::Error, format!("{}: {error}", directory.display()))
    };
    let system = rustix::fs::statfs(directory);
    let copies = COPY_ON_WRITE.iter().find(|it| system.is_ok_and(|own| own.f_type as u32 == it.0));
    let copies = copies.map(|(_, kind)| {
        let detail = format!(
            "{} is on {kind} the WAL need space; the server may exit if another program fills the disk",
            directory.display()
        );
        finding("file system", Status::Warning, detail)
    });
    let space = match system {
        Ok(system) if system.f_type as u32 == TMPFS_MAGIC => {
            let detail = format!("{} is on tmpfs, so a reboot loses all data", directory.display());
            finding("disk space", Status::Warning, detail)
        }
        Ok(system) if system.f_blocks == 0 => {
            finding("disk space", Status::Ok, format!("{} has no size", directory.display()))
        }
        Ok(system) => {
            let free = system.f_bavail.saturating_mul(system.f_bsize as u64);
            let detail = format!("{} MiB free at {}", free >> 20, directory.display());
            warn_unless(free >= FREE_BYTES_MIN, "disk space", detail, "writes fail on a full disk")
        }
        Err(error) => failed("disk space", error.into()),
    };
    let latency = sync_latencies(directory);
    let latency = latency.map_or_else(|error| failed("sync latency", error), judge_latencies);
    copies.into_iter().chain([space, latency]).collect()
}

/// Times synced overwrites, as the log does them, in a file that has no name.
fn sync_latencies(directory: &Path) -> io::Result<Vec<Duration>> {
    let file = match rustix::fs::open(
        directory,
        OFlags::TMPFILE | OFlags::RDWR,
        Mode::RUSR | Mode::WUSR,
    ) {
        Ok(file) => File::from(file),
        Err(rustix::io::Errno::OPNOTSUPP) => {
            let path = directory.join(format!(".mainstayctl-doctor-{}", std::process::id()));
            let file = File::create_new(&path)?;
            fs::remove_file(&path)?;
            file
        }
        Err(error) => return Err(error.into()),
    };
    file.write_all_at(&vec![0; SYNC_WRITES as usize * BLOCK_BYTES], 0)?;
    file.sync_all()?;
    let started = Instant::now();
    let mut latencies = Vec::new();
    for block in 0..SYNC_WRITES {
        let before = Instant::now();
        file.write_all_at(&[1; BLOCK_BYTES], block * BLOCK_BYTES as u64)?;
        file.sync_data()?;
        latencies.push(before.elapsed());
        if started.elapsed() > SYNC_TIME {
            break;
        }
    }
    Ok(latencies)
}

fn judge_latencies(mut latencies: Vec<Duration>) -> Finding {
    latencies.sort_unstable();
    let percentile = |rank: usize| latencies[(latencies.len() * rank).div_ceil(100) - 1];
    let median = percentile(50);
    let tail = percentile(99);
    let count = latencies.len();
    let detail = format!("median {median:.2?}, 99th percentile {tail:.2?} in {count} writes");
    let advice = format!("above {SYNC_LATENCY_MAX:?}, use a faster disk or a separate --wal-dir");
    warn_unless(tail <= SYNC_LATENCY_MAX, "sync latency", detail, &advice)
}

#[allow(unsafe_code)]
pub(super) fn clock() -> Finding {
    // SAFETY: `timex` consists of integers. With `modes` zero, the call only fills it in.
    let (state, status) = unsafe {
        let mut status: libc::timex = std::mem::zeroed();
        (libc::adjtimex(&raw mut status), status)
    };
    let advice = "tokens and certificates need clocks that agree, so run an NTP client";
    match state {
        -1 => finding(
            "clock",
            Status::Warning,
            format!("state unknown: {}", io::Error::last_os_error()),
        ),
        libc::TIME_ERROR => warn_unless(false, "clock", "not synchronized".to_owned(), advice),
        _ => finding(
            "clock",
            Status::Ok,
            format!("synchronized to within {} ms", status.maxerror / 1000),
        ),
    }
}

pub(super) fn certificates(data_dir: &Path, named: &[PathBuf]) -> Vec<Finding> {
    const CHECK: &str = "certificate";
    let pki = data_dir.join("pki");
    let mut files: Vec<PathBuf> = match fs::read_dir(&pki) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => {
            return vec![finding(CHECK, Status::Error, format!("{}: {error}", pki.display()))];
        }
    };
    files.retain(|file| file.extension().is_some_and(|extension| extension == "crt"));
    files.sort();
    let now = OffsetDateTime::now_utc();
    let check = |file: &PathBuf| {
        let expiries = mainstay_text::read_ascii(file).map(|pem| Expiry::of(pem.as_bytes()));
        let problem = match expiries {
            Ok(expiries) if expiries.is_empty() => "no certificate in it".to_owned(),
            Err(error) => error.to_string(),
            Ok(expiries) => {
                let judge = |expiry: &Expiry| {
                    let status = match () {
                        () if expiry.not_after <= now => Status::Error,
                        () if expiry.warn_from <= now => Status::Warning,
                        () => Status::Ok,
                    };
                    finding(CHECK, status, expiry.describe(file, now))
                };
                return expiries.iter().map(judge).collect();
            }
        };
        vec![finding(CHECK, Status::Error, format!("{}: {problem}", file.display()))]
    };
    files.iter().chain(named).flat_map(check).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_kernels_are_reported() {
        for (release, expected) in
            [("5.10.0-28-amd64", Status::Warning), ("5.11.0", Status::Ok), ("6.1-rc1", Status::Ok)]
        {
            assert_eq!(judge_kernel(release).status, expected, "{release}");
        }
    }

    #[test]
    fn slow_syncs_are_reported_and_a_single_outlier_is_not() {
        for (slow, expected) in [(2, Status::Ok), (3, Status::Warning)] {
            let latency = |index| Duration::from_millis(if index < slow { 50 } else { 1 });
            assert_eq!(judge_latencies((0..200).map(latency).collect()).status, expected);
        }
        assert_eq!(judge_latencies(vec![Duration::from_secs(3)]).status, Status::Warning);
    }
}
