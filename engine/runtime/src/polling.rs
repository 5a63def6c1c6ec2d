//! The polling mode, in which cores spin for a while before they sleep.

use std::sync::OnceLock;

use crate::io_backend::IoOptions;

/// How a core without runnable tasks waits while events keep coming.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Polling {
    /// It sleeps.
    Off,
    /// It spins, and lets other threads have its CPU meanwhile: a disk write needs two of the
    /// kernel's.
    Yielding,
    /// It spins while a kernel thread serves its ring, so it makes no system call.
    WithThread,
}

impl Polling {
    /// The mode of a server's `cores`.
    pub(crate) fn of(options: &IoOptions, cores: usize) -> Polling {
        match (options.polling, options.sqpoll || cores <= cores_with_threads(usable_cpus())) {
            (false, _) => Polling::Off,
            (true, false) => Polling::Yielding,
            (true, true) => Polling::WithThread,
        }
    }

    /// What a spinning core does between two looks.
    pub(crate) fn pause(self) {
        match self {
            Polling::WithThread => std::hint::spin_loop(),
            Polling::Off | Polling::Yielding => std::thread::yield_now(),
        }
    }
}

/// The CPUs that the affinity mask and the cgroup allow. The first caller must not be pinned.
pub fn usable_cpus() -> usize {
    static CPUS: OnceLock<usize> = OnceLock::new();
    *CPUS.get_or_init(|| std::thread::available_parallelism().map_or(1, usize::from))
}

/// The most cores that get a kernel thread each. Both spin, and one CPU is left for the disk's
/// workers.
pub fn cores_with_threads(cpus: usize) -> usize {
    cpus.saturating_sub(1) / 2
}
