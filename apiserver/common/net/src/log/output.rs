//! Log destinations. Each has a bounded queue and its own thread, so that a blocked or closed one
//! delays neither the server nor the other destinations.
#![expect(
    clippy::disallowed_types,
    reason = "a `Condvar` needs a `Mutex`, under which no step is taken"
)]

use std::collections::VecDeque;
use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt as _;
use std::os::unix::net::UnixDatagram;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use super::LogLevel;
use crate::limits::LOG_QUEUE_BYTES;

const JOURNAL_SOCKET: &str = "/run/systemd/journal/socket";

/// Writes one line to a destination, and may block.
pub(super) type Sink = Box<dyn FnMut(LogLevel, &str) -> io::Result<()> + Send>;

/// Opens an entry of `--log-outputs`.
pub(super) fn open(name: &str) -> io::Result<Sink> {
    fn stream(mut stream: impl Write + Send + 'static) -> Sink {
        Box::new(move |_, line| stream.write_all(line.as_bytes()))
    }
    Ok(match name {
        "default" | "stderr" => stream(io::stderr()),
        "stdout" => stream(io::stdout()),
        "systemd/journal" => journal()?,
        path => {
            let path = path.strip_prefix("file://").unwrap_or(path);
            stream(OpenOptions::new().create(true).append(true).mode(0o640).open(path)?)
        }
    })
}

/// Speaks journald's native protocol. Like etcd, falls back to standard error.
fn journal() -> io::Result<Sink> {
    let socket = UnixDatagram::unbound()?;
    Ok(Box::new(move |level, line| {
        let priority = match level {
            LogLevel::Error => 3,
            LogLevel::Warn => 4,
            LogLevel::Info => 6,
            LogLevel::Debug => 7,
        };
        let entry = format!("PRIORITY={priority}\nSYSLOG_IDENTIFIER=mainstay\nMESSAGE={line}");
        match socket.send_to(entry.as_bytes(), JOURNAL_SOCKET) {
            Ok(_) => Ok(()),
            Err(_) => io::stderr().write_all(line.as_bytes()),
        }
    }))
}

#[derive(Default)]
struct Queue {
    lines: VecDeque<(LogLevel, Arc<str>)>,
    /// The bytes of the queued lines and of the line being written.
    bytes: usize,
    /// Lines lost since the last one that was queued.
    dropped: u64,
    /// A flush timed out, and the queue has not been empty since.
    is_stuck: bool,
}

/// One destination.
#[derive(Default)]
pub(super) struct Output {
    queue: Mutex<Queue>,
    queued: Condvar,
    drained: Condvar,
}

/// A stop signal that reached this thread would end the process without a shutdown.
#[allow(unsafe_code)]
fn block_signals() {
    let mut all = std::mem::MaybeUninit::uninit();
    // SAFETY: `sigfillset` initializes the set before `pthread_sigmask` reads it.
    unsafe {
        libc::sigfillset(all.as_mut_ptr());
        libc::pthread_sigmask(libc::SIG_BLOCK, all.as_ptr(), std::ptr::null_mut());
    }
}

impl Output {
    pub(super) fn start(sink: Sink) -> io::Result<Arc<Output>> {
        let output = Arc::new(Output::default());
        let writer = output.clone();
        thread::Builder::new().name("log".to_owned()).spawn(move || {
            block_signals();
            writer.run(sink);
        })?;
        Ok(output)
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Queues a line, or drops it if the queue is full. After a gap, the line that `report` makes
    /// of the number of dropped lines comes first.
    pub(super) fn push(&self, level: LogLevel, line: &Arc<str>, report: impl Fn(u64) -> String) {
        let mut queue = self.lock();
        // After an overflow, wait for half of the queue, so that reports do not fill it.
        let limit = if queue.dropped > 0 { LOG_QUEUE_BYTES / 2 } else { LOG_QUEUE_BYTES };
        if queue.bytes + line.len() > limit {
            queue.dropped += 1;
            return;
        }
        let dropped = std::mem::take(&mut queue.dropped);
        let gap = (dropped > 0).then(|| (LogLevel::Warn, Arc::from(report(dropped))));
        for (level, line) in gap.into_iter().chain([(level, line.clone())]) {
            queue.bytes += line.len();
            queue.lines.push_back((level, line));
        }
        self.queued.notify_one();
    }

    /// Waits at most `timeout` until everything is written. A destination that has missed a
    /// deadline is not waited for again until it has caught up.
    pub(super) fn flush(&self, timeout: Duration) {
        let is_busy = |queue: &mut Queue| queue.bytes > 0 && !queue.is_stuck;
        let waited = self.drained.wait_timeout_while(self.lock(), timeout, is_busy);
        let (mut queue, _) = waited.unwrap_or_else(PoisonError::into_inner);
        queue.is_stuck = queue.bytes > 0;
    }

    /// Like [`flush`](Output::flush), and waits even for a destination that is stuck.
    pub(super) fn final_flush(&self, timeout: Duration) {
        self.lock().is_stuck = false;
        self.flush(timeout);
    }

    fn run(&self, mut sink: Sink) {
        let mut queue = self.lock();
        loop {
            let Some((level, line)) = queue.lines.pop_front() else {
                queue.is_stuck = false;
                self.drained.notify_all();
                queue = self.queued.wait(queue).unwrap_or_else(PoisonError::into_inner);
                continue;
            };
            drop(queue);
            let written = sink(level, &line);
            queue = self.lock();
            queue.bytes -= line.len();
            queue.dropped += u64::from(written.is_err());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn a_blocked_destination_drops_lines_and_reports_the_gap() {
        let (sender, receiver) = mpsc::sync_channel::<String>(0);
        let sink: Sink =
            Box::new(move |_, line| sender.send(line.into()).map_err(io::Error::other));
        let output = Output::start(sink).unwrap();
        let report = |count| format!("{count} dropped");
        let line: Arc<str> = "x".repeat(LOG_QUEUE_BYTES / 4).into();
        for _ in 0..7 {
            output.push(LogLevel::Info, &line, report);
        }
        output.flush(Duration::from_millis(1));
        // It would hang here if a stuck destination were waited for again.
        output.flush(Duration::from_secs(3600));
        assert_eq!(receiver.iter().take(4).count(), 4);
        output.final_flush(Duration::from_secs(60));
        output.push(LogLevel::Info, &"next".into(), report);
        assert_eq!(receiver.iter().take(2).collect::<Vec<_>>(), ["3 dropped", "next"]);
    }
}
