//! System calls that std does not wrap: a precise timer, and child processes that die with their
//! parent.
#![allow(unsafe_code)] // libc calls; each with its reason

use std::io;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;

use tokio::io::unix::AsyncFd;

/// A non-blocking monotonic `timerfd`. tokio's own timer has a grain of a millisecond, which
/// would be the larger part of a latency measured from an intended send time. Must be called
/// within a tokio runtime.
pub(crate) fn timer_create() -> io::Result<AsyncFd<OwnedFd>> {
    // SAFETY: no pointers are passed; the result is checked before it is used.
    let fd = unsafe {
        libc::timerfd_create(libc::CLOCK_MONOTONIC, libc::TFD_NONBLOCK | libc::TFD_CLOEXEC)
    };
    if fd < 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the descriptor was just created and nobody else owns it.
    let timer = unsafe { OwnedFd::from_raw_fd(fd) };
    // SAFETY: an OwnedFd always gives the same descriptor, open until it is dropped.
    Ok(unsafe { AsyncFd::register(timer) }?)
}

/// The CPU time of all threads of a process, past and present.
pub(crate) fn cpu_time(pid: u32) -> Option<Duration> {
    let pid = libc::pid_t::try_from(pid).ok()?;
    let mut clock = 0;
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: each call writes one value of the right type, which outlives it.
    let is_read = unsafe {
        libc::clock_getcpuclockid(pid, &raw mut clock) == 0
            && libc::clock_gettime(clock, &raw mut time) == 0
    };
    is_read.then(|| Duration::new(time.tv_sec as u64, time.tv_nsec as u32))
}

/// Arms the timer once, `delay` from now (at least a nanosecond: zero would disarm it).
pub(crate) fn timer_arm(timer: &OwnedFd, delay: Duration) -> io::Result<()> {
    let delay = delay.max(Duration::from_nanos(1));
    let spec = libc::itimerspec {
        it_interval: libc::timespec { tv_sec: 0, tv_nsec: 0 },
        it_value: libc::timespec {
            tv_sec: libc::time_t::try_from(delay.as_secs()).unwrap_or(libc::time_t::MAX),
            tv_nsec: libc::c_long::from(delay.subsec_nanos()),
        },
    };
    // SAFETY: `spec` outlives the call, and the pointer for the old value is null.
    let result = unsafe {
        libc::timerfd_settime(timer.as_raw_fd(), 0, &raw const spec, std::ptr::null_mut())
    };
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Takes the expirations of a timer that is readable, so that it is not any more.
pub(crate) fn timer_drain(timer: &OwnedFd) -> io::Result<()> {
    let mut expirations = 0u64;
    // SAFETY: the buffer is a u64 of our own, and its size is the length that is passed.
    let read =
        unsafe { libc::read(timer.as_raw_fd(), (&raw mut expirations).cast(), size_of::<u64>()) };
    if read < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Keeps the command from raising its priority, as root otherwise may.
pub(crate) fn forbid_priority(command: &mut Command) {
    const CAP_SYS_NICE: libc::c_ulong = 23;
    // SAFETY: these system calls are async-signal-safe, and the closure touches no memory of the parent.
    unsafe {
        command.pre_exec(|| {
            // It fails for an ordinary user, who lacks the capability anyway.
            libc::prctl(libc::PR_CAPBSET_DROP, CAP_SYS_NICE);
            let none = rustix::process::Rlimit { current: Some(0), maximum: Some(0) };
            Ok(rustix::process::setrlimit(rustix::process::Resource::Rtprio, none)?)
        });
    }
}

/// Makes the command a process group of its own that the kernel kills when we die first.
pub(crate) fn end_with_parent(command: &mut Command) {
    command.process_group(0);
    // SAFETY: prctl is async-signal-safe and the closure touches no memory of the parent.
    unsafe {
        command.pre_exec(|| {
            if libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL) < 0 {
                return Err(io::Error::last_os_error());
            }
            Ok(())
        });
    }
}

/// Sends a signal to a whole process group; a group that has ended already is not an error.
pub(crate) fn signal_group(group: u32, signal: i32) {
    let Ok(group) = libc::pid_t::try_from(group) else { return };
    assert!(group > 1, "a process group of one's own child, never 0 (ours) or 1");
    // SAFETY: plain integers; the worst outcome is an error code, which means it is gone.
    unsafe { libc::killpg(group, signal) };
}

/// Clock ticks per second in which `/proc/PID/stat` counts processor time.
#[must_use]
pub(crate) fn clock_ticks_per_second() -> u64 {
    // SAFETY: no pointers are passed.
    let ticks = unsafe { libc::sysconf(libc::_SC_CLK_TCK) };
    u64::try_from(ticks).ok().filter(|ticks| *ticks > 0).unwrap_or(100)
}

/// Raises the soft limit on open files to the hard one, and returns the limit in force.
pub fn raise_open_file_limit() -> u64 {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    let maximum = getrlimit(Resource::Nofile).maximum;
    // If this fails, the soft limit stays.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}
