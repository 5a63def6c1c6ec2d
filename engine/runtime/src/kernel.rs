//! Start-up checks of kernel support, with actionable error messages.

use std::{fs, io};

use crate::polling::Polling;
use crate::ring::Ring;

/// The kernel or its configuration lacks something that the runtime needs.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unsupported(pub(crate) String);

/// The lowest limit on locked memory that glommio accepts. The WAL registers as much.
const MEMLOCK_BYTES: u64 = 512 << 10;
/// What newer kernels count against that limit for one executor, rounded up: 128 KiB for its own ring,
/// and the queues and 64 KiB of buffers for each of glommio's three idle ones.
const MEMLOCK_BYTES_PER_EXECUTOR: u64 = 384 << 10;

/// Checks that io_uring can be set up, entered and configured. A seccomp profile may forbid each
/// separately.
pub fn check_io_uring() -> Result<(), Unsupported> {
    match try_io_uring() {
        Ok(()) => Ok(()),
        Err(error) => {
            let setting = fs::read_to_string("/proc/sys/kernel/io_uring_disabled").ok();
            Err(Unsupported(io_uring_text(&error, setting.as_deref().map(str::trim))))
        }
    }
}

fn try_io_uring() -> io::Result<()> {
    use io_uring::opcode::{Fsync, Statx, Write, WriteFixed};
    let ring = io_uring::IoUring::new(8)?;
    ring.submit()?;
    let mut probe = io_uring::Probe::new();
    ring.submitter().register_probe(&mut probe)?;
    let needed = [Fsync::CODE, Statx::CODE, Write::CODE, WriteFixed::CODE];
    // The extended argument stands for Linux 5.11.
    if ring.params().is_feature_ext_arg() && needed.into_iter().all(|code| probe.is_supported(code))
    {
        return Ok(());
    }
    Err(io::Error::from_raw_os_error(libc::ENOSYS))
}

/// Checks that a core can wait in its own ring, for sockets too.
pub fn check_core_ring() -> Result<(), Unsupported> {
    Ring::new(Polling::Off).map(drop).map_err(|error| core_ring_refusal(&error))
}

pub(crate) fn core_ring_refusal(error: &io::Error) -> Unsupported {
    Unsupported(match error.raw_os_error() {
        Some(libc::EINVAL) => "multishot receives and deferred completions need Linux 6.1".into(),
        _ => io_uring_text(error, None),
    })
}

/// Checks that a kernel thread may serve a core's ring (`SQPOLL`).
pub fn check_submission_thread() -> Result<(), Unsupported> {
    Ring::new(Polling::WithThread).map(drop).map_err(|error| core_ring_refusal(&error))
}

/// Checks that a ring can poll network devices.
pub fn check_busy_polling() -> Result<(), Unsupported> {
    let ring = Ring::new(Polling::Off).map_err(|error| core_ring_refusal(&error))?;
    let refusal = |_| Unsupported("it needs Linux 6.9 with CONFIG_NET_RX_BUSY_POLL".to_owned());
    ring.busy_poll_network().map_err(refusal)
}

fn io_uring_text(error: &io::Error, setting: Option<&str>) -> String {
    let remedy = match (error.raw_os_error(), setting) {
        (Some(libc::ENOSYS), _) => {
            "this kernel has no io_uring, or a seccomp profile hides it: Linux 5.11 or newer is \
             needed, and in a container a seccomp profile that allows io_uring_setup, \
             io_uring_enter and io_uring_register"
        }
        (Some(libc::EPERM | libc::EACCES), Some("1" | "2")) => {
            "the system setting kernel.io_uring_disabled forbids it: \
             run `sysctl -w kernel.io_uring_disabled=0` (and put it into /etc/sysctl.d)"
        }
        (Some(libc::EPERM | libc::EACCES), _) => {
            "a seccomp profile forbids it: allow io_uring_setup, io_uring_enter and \
             io_uring_register (docker: --security-opt seccomp=FILE, Kubernetes: \
             securityContext.seccompProfile)"
        }
        (Some(libc::ENOMEM), _) => {
            "the limit on locked memory is too low: raise it with `ulimit -l` or LimitMEMLOCK="
        }
        (Some(libc::EMFILE | libc::ENFILE), _) => {
            "too many files are open: raise the limit with `ulimit -n` or LimitNOFILE="
        }
        _ => "see io_uring_setup(2) for the meaning of the error",
    };
    format!("io_uring is not available: {error}; {remedy}")
}

/// Checks that the locked memory limit suffices for the executors' rings.
pub fn check_memlock() -> Result<(), Unsupported> {
    match memlock_bytes() {
        Some(bytes) if bytes < MEMLOCK_BYTES => Err(Unsupported(format!(
            "the limit on locked memory is {bytes} bytes and io_uring needs {MEMLOCK_BYTES}: raise \
             it with `ulimit -l {}`, LimitMEMLOCK= in the systemd unit, or --ulimit memlock= of \
             the container",
            MEMLOCK_BYTES / 1024
        ))),
        _ => Ok(()),
    }
}

/// The number of executors whose rings fit the limit on locked memory, if one applies.
pub fn executors_within_memlock() -> Option<u64> {
    memlock_bytes().map(|bytes| bytes.saturating_sub(MEMLOCK_BYTES) / MEMLOCK_BYTES_PER_EXECUTOR)
}

/// Without /proc the limit is unknown, and ring creation reports the error instead.
fn memlock_bytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    parse_memlock(&status, &fs::read_to_string("/proc/self/limits").ok()?)
}

/// A process with `CAP_IPC_LOCK`, such as root's, has no limit.
fn parse_memlock(status: &str, limits: &str) -> Option<u64> {
    const CAP_IPC_LOCK: u64 = 1 << 14;
    let capabilities = status.lines().find_map(|line| line.strip_prefix("CapEff:"));
    let capabilities = capabilities.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    if capabilities.is_some_and(|mask| mask & CAP_IPC_LOCK != 0) {
        return None;
    }
    let line = limits.lines().find_map(|line| line.strip_prefix("Max locked memory"))?;
    line.split_whitespace().next()?.parse().ok() // "unlimited" is not a number
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_name_the_remedy() {
        for (errno, setting, expected) in [
            (libc::ENOSYS, None, "Linux 5.11 or newer"),
            (libc::EPERM, Some("2"), "sysctl -w kernel.io_uring_disabled=0"),
            (libc::EPERM, Some("0"), "seccomp"),
            (libc::ENOMEM, Some("0"), "ulimit -l"),
            (libc::EMFILE, None, "ulimit -n"),
        ] {
            let text = io_uring_text(&io::Error::from_raw_os_error(errno), setting);
            assert!(text.contains(expected), "{text}");
        }
    }

    #[test]
    fn memlock_limit_applies_only_without_the_capability() {
        let limits = |soft: &str| format!("Max locked memory         {soft}   65536   bytes\n");
        let user = "CapEff:\t0000000000000000\n";
        for (status, soft, expected) in [
            (user, "65536", Some(65536)),
            (user, "524288", Some(524288)),
            (user, "unlimited", None),
            ("CapEff:\t000001ffffffffff\n", "65536", None),
            ("", "65536", Some(65536)),
        ] {
            assert_eq!(parse_memlock(status, &limits(soft)), expected, "{status} {soft}");
        }
    }
}
