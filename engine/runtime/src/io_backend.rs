//! Selects the process's I/O back end: io_uring, or threads and epoll where the kernel refuses it.

use std::fmt;
use std::str::FromStr;

use mainstay_request::Lock;

use super::kernel::{Unsupported, check_io_uring, check_memlock};
use crate::context::ServerLocal;

/// How the server performs I/O.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IoBackend {
    /// glommio executors, each with one io_uring for its sockets, timers, wake-ups and WAL writes.
    /// Before Linux 6.1, only the WAL uses io_uring.
    IoUring,
    /// No io_uring at all. Threads write the WAL with `pwrite`, and sockets use plain system calls.
    Threads,
}

impl IoBackend {
    /// The name used by `--io-backend` and in metrics.
    pub fn name(self) -> &'static str {
        match self {
            IoBackend::IoUring => "io_uring",
            IoBackend::Threads => "threads",
        }
    }
}

/// The back end that the operator asked for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum IoRequest {
    /// io_uring if the kernel allows it, and threads otherwise.
    #[default]
    Auto,
    /// This back end or an error.
    Only(IoBackend),
}

impl FromStr for IoRequest {
    type Err = String;

    fn from_str(text: &str) -> Result<IoRequest, String> {
        match text {
            "auto" => Ok(IoRequest::Auto),
            "io_uring" => Ok(IoRequest::Only(IoBackend::IoUring)),
            "threads" => Ok(IoRequest::Only(IoBackend::Threads)),
            _ => Err("expected auto, io_uring or threads".to_owned()),
        }
    }
}

/// I/O options of the process.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct IoOptions {
    pub backend: IoRequest,
    /// A kernel thread polls the WAL's submission queue. Requires io_uring.
    pub sqpoll: bool,
    /// WAL completions are polled from the device. Requires io_uring and device poll queues.
    pub iopoll: bool,
    /// Cores spin for a while before they sleep, and the kernel polls what it can.
    pub polling: bool,
}

impl IoOptions {
    fn requires_io_uring(&self) -> bool {
        self.backend == IoRequest::Only(IoBackend::IoUring) || self.sqpoll || self.iopoll
    }

    /// The back end, and why io_uring is not used although it was preferred.
    fn resolve(
        &self,
        check: impl FnOnce() -> Result<(), Unsupported>,
    ) -> Result<(IoBackend, Option<Unsupported>), Unsupported> {
        if self.backend == IoRequest::Only(IoBackend::Threads) {
            if self.requires_io_uring() {
                let text = "--io-uring-sqpoll and --io-uring-iopoll cannot be combined with \
                            --io-backend=threads";
                return Err(Unsupported(text.to_owned()));
            }
            return Ok((IoBackend::Threads, None));
        }
        match check() {
            Ok(()) => Ok((IoBackend::IoUring, None)),
            Err(error) if self.requires_io_uring() => Err(error),
            Err(error) => Ok((IoBackend::Threads, Some(error))),
        }
    }
}

static SELECTED: ServerLocal<Lock<Option<(IoOptions, IoBackend)>>> =
    ServerLocal::new(Lock::default);

/// Selects the back end of all executors that start afterwards. Without a call, the first executor
/// selects with the default options.
///
/// # Errors
/// The options require io_uring and the kernel refuses it, or they contradict each other.
pub fn select(options: IoOptions) -> Result<IoBackend, Unsupported> {
    let backend = resolve_and_log(options)?;
    // Counted here, because executors are pinned.
    crate::polling::usable_cpus();
    SELECTED.locked(|selected| *selected = Some((options, backend)));
    Ok(backend)
}

fn resolve_and_log(options: IoOptions) -> Result<IoBackend, Unsupported> {
    let (backend, refusal) = options.resolve(|| check_io_uring().and_then(|()| check_memlock()))?;
    refusal.iter().for_each(|reason| log_fallback(reason));
    Ok(backend)
}

fn log_fallback(reason: &dyn fmt::Display) {
    tracing::warn!("using the threads I/O back end: {reason}");
}

fn selection() -> (IoOptions, IoBackend) {
    let default = || {
        let options = IoOptions::default();
        (options, resolve_and_log(options).unwrap_or(IoBackend::Threads))
    };
    SELECTED.locked(|selected| *selected.get_or_insert_with(default))
}

/// The back end in use.
pub fn current() -> IoBackend {
    selection().1
}

pub fn options() -> IoOptions {
    selection().0
}

/// Switches to threads after a ring could not be set up. The locked memory limit, for example, is
/// shared by all of a user's processes, so passing the start-up check guarantees nothing.
///
/// # Errors
/// Returns `error` if the options require io_uring.
pub fn fall_back(error: std::io::Error) -> std::io::Result<()> {
    let options = options();
    if options.requires_io_uring() {
        return Err(error);
    }
    let before = SELECTED.locked(|selected| selected.replace((options, IoBackend::Threads)));
    if before.is_some_and(|(_, backend)| backend == IoBackend::IoUring) {
        log_fallback(&error);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_auto_falls_back() {
        use IoBackend::{IoUring, Threads};
        for (backend, sqpoll, allowed, expected) in [
            ("auto", false, true, Some((IoUring, false))),
            ("auto", false, false, Some((Threads, true))),
            ("auto", true, false, None),
            ("io_uring", false, true, Some((IoUring, false))),
            ("io_uring", false, false, None),
            ("threads", false, true, Some((Threads, false))),
            ("threads", true, true, None),
        ] {
            let backend = backend.parse().unwrap();
            let options = IoOptions { backend, sqpoll, ..IoOptions::default() };
            let check = || allowed.then_some(()).ok_or(Unsupported("refused".to_owned()));
            let resolved = options.resolve(check).ok();
            let resolved = resolved.map(|(backend, refusal)| (backend, refusal.is_some()));
            assert_eq!(resolved, expected, "{options:?}, io_uring allowed: {allowed}");
        }
    }
}
