//! Interrupts running threads and copies their registers and stacks.
//!
//! Each thread has a timer on its own CPU clock, so a thread that waits gets no signal. The handler
//! neither allocates nor waits. It has the kernel copy the stack into a pipe, which stops at unmapped
//! memory where a copy of its own would crash.
#![expect(
    clippy::disallowed_types,
    reason = "a signal handler takes the locks, and no request does"
)]
#![allow(unsafe_code)] // Signal handlers and CPU timers have no safe wrappers.

use std::collections::HashMap;
use std::ffi::{c_int, c_void};
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::os::fd::{AsRawFd as _, FromRawFd as _, OwnedFd};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use std::{mem, ptr};

use super::Permit;
use super::unwind::{Memory, Registers};
use crate::limits::{PROFILE_PERIOD, PROFILE_SLOTS, PROFILE_STACK_BYTES, PROFILE_THREAD_SCAN};

/// Room for one sample.
struct Slot {
    pipe: OwnedFd,
    /// Set while the pipe holds a stack.
    captured: Option<Captured>,
}

struct Captured {
    thread_id: i32,
    periods: u64,
    registers: Registers,
}

/// Empty unless a profile is being taken. The handler only tries these locks.
static SLOTS: [Mutex<Option<Slot>>; PROFILE_SLOTS] = [const { Mutex::new(None) }; PROFILE_SLOTS];

/// Periods for which no slot was free.
static LOST: AtomicU64 = AtomicU64::new(0);

fn lock(slot: &Mutex<Option<Slot>>) -> MutexGuard<'_, Option<Slot>> {
    slot.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Where the copy of a stack begins: at a page boundary below x86-64's red zone.
fn copy_start(registers: Registers) -> u64 {
    registers.stack_pointer.wrapping_sub(128) & !4095
}

fn own_thread_id() -> i32 {
    rustix::thread::gettid().as_raw_nonzero().get()
}

#[cfg(target_arch = "x86_64")]
fn registers(context: &libc::ucontext_t) -> Registers {
    let read = |register: c_int| context.uc_mcontext.gregs[register as usize] as u64;
    Registers {
        instruction: read(libc::REG_RIP),
        stack_pointer: read(libc::REG_RSP),
        frame_pointer: read(libc::REG_RBP),
        link: None,
    }
}

#[cfg(target_arch = "aarch64")]
fn registers(context: &libc::ucontext_t) -> Registers {
    let saved = &context.uc_mcontext;
    Registers {
        instruction: saved.pc,
        stack_pointer: saved.sp,
        frame_pointer: saved.regs[29],
        link: Some(saved.regs[30]),
    }
}

#[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
fn registers(_: &libc::ucontext_t) -> Registers {
    Registers::default()
}

extern "C" fn on_signal(_: c_int, info: *mut libc::siginfo_t, context: *mut c_void) {
    // SAFETY: with SA_SIGINFO the kernel passes both, valid until the handler returns.
    let (info, context) = unsafe { (&*info, &*context.cast::<libc::ucontext_t>()) };
    if info.si_code != libc::SI_TIMER {
        return;
    }
    // SAFETY: a timer's signal has its overrun count where others have the sender's user.
    let periods = 1 + u64::from(unsafe { info.si_uid() });
    let registers = registers(context);
    for slot in &SLOTS {
        let Ok(mut slot) = slot.try_lock() else { continue };
        let Some(Slot { pipe, captured: captured @ None }) = &mut *slot else { continue };
        let pipe = libc::c_long::from(pipe.as_raw_fd());
        let start = copy_start(registers);
        // SAFETY: the kernel checks the addresses that it reads, and the lock keeps the pipe open.
        // errno is this thread's, and the interrupted code may be about to read it.
        unsafe {
            let errno = *libc::__errno_location();
            libc::syscall(libc::SYS_write, pipe, start, PROFILE_STACK_BYTES);
            *libc::__errno_location() = errno;
        }
        *captured = Some(Captured { thread_id: own_thread_id(), periods, registers });
        return;
    }
    LOST.fetch_add(periods, Ordering::Relaxed);
}

fn check(status: c_int, call: &str) -> io::Result<()> {
    if status == 0 {
        return Ok(());
    }
    let error = io::Error::last_os_error();
    Err(io::Error::new(error.kind(), format!("{call}: {error}")))
}

/// The handler stays, since a signal may still be pending and would otherwise end the process.
fn install_handler() -> io::Result<()> {
    // SAFETY: all zeroes is an action with an empty mask. The handler is async-signal-safe.
    let status = unsafe {
        let mut action: libc::sigaction = mem::zeroed();
        action.sa_sigaction = on_signal as *const () as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_RESTART;
        libc::sigaction(libc::SIGPROF, &raw const action, ptr::null_mut())
    };
    check(status, "sigaction")
}

/// The reading and the writing end of a pipe that never blocks.
fn pipe() -> io::Result<(File, OwnedFd)> {
    let mut ends = [0; 2];
    // SAFETY: the array has room for both descriptors.
    check(unsafe { libc::pipe2(ends.as_mut_ptr(), libc::O_CLOEXEC | libc::O_NONBLOCK) }, "pipe2")?;
    // SAFETY: the descriptors are new and have no other owner. If the pipe cannot grow, deep stacks
    // lose their outermost frames.
    unsafe {
        libc::fcntl(ends[1], libc::F_SETPIPE_SZ, PROFILE_STACK_BYTES as c_int);
        Ok((File::from_raw_fd(ends[0]), OwnedFd::from_raw_fd(ends[1])))
    }
}

/// Signals a thread after each period of its CPU time, until it is dropped.
struct Timer(libc::timer_t);

impl Timer {
    fn start(thread_id: i32) -> io::Result<Timer> {
        // The kernel's number for a thread's CPU clock, which `pthread_getcpuclockid` computes too.
        let clock = (!thread_id << 3) | 6;
        // SAFETY: all zeroes is a value of this plain struct.
        let mut event: libc::sigevent = unsafe { mem::zeroed() };
        event.sigev_notify = libc::SIGEV_THREAD_ID;
        event.sigev_signo = libc::SIGPROF;
        event.sigev_notify_thread_id = thread_id;
        let mut id = ptr::null_mut();
        // SAFETY: both pointers are valid during the call.
        check(unsafe { libc::timer_create(clock, &raw mut event, &raw mut id) }, "timer_create")?;
        let timer = Timer(id);
        let period = libc::timespec { tv_sec: 0, tv_nsec: PROFILE_PERIOD.subsec_nanos().into() };
        let times = libc::itimerspec { it_interval: period, it_value: period };
        // SAFETY: the timer exists, and the old setting is not requested.
        let status = unsafe { libc::timer_settime(id, 0, &raw const times, ptr::null_mut()) };
        check(status, "timer_settime").map(|()| timer)
    }
}

impl Drop for Timer {
    fn drop(&mut self) {
        // SAFETY: the timer exists, and is not used again.
        unsafe { libc::timer_delete(self.0) };
    }
}

pub(super) struct Sample<'a> {
    pub(super) thread: Arc<str>,
    /// The sampling periods that it stands for.
    pub(super) periods: u64,
    pub(super) registers: Registers,
    pub(super) memory: Memory<'a>,
}

/// Samples all threads but the one that made it, until it is dropped.
pub(super) struct Sampler {
    /// The name and timer of each thread.
    threads: HashMap<i32, (Arc<str>, Timer)>,
    scanned_at: Instant,
    /// The reading end of each slot's pipe.
    pipes: Vec<File>,
    stack: Vec<u8>,
}

impl Sampler {
    pub(super) fn start(_: &Permit) -> io::Result<Sampler> {
        install_handler()?;
        let (threads, pipes, stack) = Default::default();
        let mut sampler = Sampler { threads, scanned_at: Instant::now(), pipes, stack };
        for slot in &SLOTS {
            let (reader, pipe) = pipe()?;
            sampler.pipes.push(reader);
            *lock(slot) = Some(Slot { pipe, captured: None });
        }
        LOST.store(0, Ordering::Relaxed);
        sampler.scan_threads()?;
        Ok(sampler)
    }

    /// Gives new threads a timer, and removes those of threads that have ended.
    fn scan_threads(&mut self) -> io::Result<()> {
        const THREADS: &str = "/proc/self/task";
        self.scanned_at = Instant::now();
        let entries = fs::read_dir(THREADS)
            .map_err(|error| io::Error::new(error.kind(), format!("reading {THREADS}: {error}")))?;
        let ids = entries.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let own = own_thread_id();
        let mut known = mem::take(&mut self.threads);
        let mut failure = None;
        for id in ids.filter(|id| *id != own) {
            let start = || {
                let name = fs::read_to_string(format!("{THREADS}/{id}/comm")).unwrap_or_default();
                Timer::start(id).map(|timer| (name.trim_end().into(), timer))
            };
            match known.remove(&id).map_or_else(start, Ok) {
                Ok(thread) => drop(self.threads.insert(id, thread)),
                // It may have ended meanwhile.
                Err(error) => failure = Some(error),
            }
        }
        failure.filter(|_| self.threads.is_empty()).map_or(Ok(()), Err)
    }

    /// Passes on the samples since the last call.
    pub(super) fn collect(&mut self, mut take: impl FnMut(Sample<'_>)) {
        for (slot, mut pipe) in SLOTS.iter().zip(&self.pipes) {
            let mut slot = lock(slot);
            let captured = slot.as_mut().and_then(|slot| slot.captured.take());
            let Some(Captured { thread_id, periods, registers }) = captured else { continue };
            self.stack.clear();
            let _would_block = pipe.read_to_end(&mut self.stack);
            drop(slot);
            let thread = self.threads.get(&thread_id).map(|(name, _)| name.clone());
            let memory = Memory { start: copy_start(registers), bytes: &self.stack };
            take(Sample { thread: thread.unwrap_or_default(), periods, registers, memory });
        }
        if self.scanned_at.elapsed() >= PROFILE_THREAD_SCAN {
            // The threads that are known go on being sampled.
            let _incomplete = self.scan_threads();
        }
    }

    /// Returns the number of periods that have no sample.
    pub(super) fn stop(self) -> u64 {
        drop(self);
        LOST.load(Ordering::Relaxed)
    }
}

impl Drop for Sampler {
    fn drop(&mut self) {
        self.threads.clear();
        // Before the reading ends close, so that no handler writes to a broken pipe.
        SLOTS.iter().for_each(|slot| *lock(slot) = None);
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    /// No slot is free, so no stack is copied. A memory checker would report that copy.
    #[test]
    fn a_busy_thread_gets_signals() {
        install_handler().unwrap();
        let _timer = Timer::start(own_thread_id()).unwrap();
        let begun = Instant::now();
        while LOST.load(Ordering::Relaxed) == 0 {
            assert!(begun.elapsed().as_secs() < 60, "no signal");
        }
    }

    #[test]
    fn a_pipe_never_blocks() {
        let (mut reader, writer) = pipe().unwrap();
        assert_eq!(reader.read(&mut [0]).unwrap_err().kind(), io::ErrorKind::WouldBlock);
        let error = File::from(writer).write_all(&vec![0; 64 * PROFILE_STACK_BYTES]).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::WouldBlock);
    }
}
