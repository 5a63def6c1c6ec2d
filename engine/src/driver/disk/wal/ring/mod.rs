//! Writes the WAL through io_uring from core 0.
//!
//! A task submits the waiting frames, and the core's [`poller`] wakes it for completions.

mod channel;
mod queue;
mod sync_policy;
#[cfg(test)]
mod tests;

use std::future::poll_fn;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::task::{Poll, Waker};
use std::time::Duration;

use mainstay_runtime::local::AbortOnPanic;
use mainstay_runtime::timer::monotonic_us;
use mainstay_runtime::{blocking, poller, spawn_local};

use super::priority::prioritize_io_workers;
use super::state::Shared;
use queue::{Completed, Queue};
pub(crate) use sync_policy::SyncMethod;
use sync_policy::SyncPolicy;

/// How often new io_uring workers are given real-time priority while the WAL is written.
const PRIORITIZE_INTERVAL_US: u64 = 1_000_000;

/// How the ring is set up.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct RingOptions {
    pub(crate) sqpoll: bool,
    pub(crate) iopoll: bool,
    /// `None` lets the [`SyncPolicy`] choose.
    pub(crate) sync: Option<SyncMethod>,
}

/// The owner's handle. Dropping it waits until all appends are written.
pub(crate) struct RingWriter(Arc<Mutex<Driver>>);

struct Driver {
    queue: Queue,
    shared: Arc<Shared>,
    policy: SyncPolicy,
    /// When to look for new workers next; `None` without real-time priority.
    prioritize_at_us: Option<u64>,
    task: Option<Waker>,
}

impl RingWriter {
    /// Prepares for up to `depth` writes, whose completions the calling core's poller watches.
    /// `realtime` is whether the process may use real-time priority.
    pub(crate) fn open(
        shared: Arc<Shared>,
        depth: usize,
        realtime: bool,
        options: RingOptions,
    ) -> io::Result<RingWriter> {
        let queue = Queue::new(depth, options)?;
        // A polled ring cannot sync, and without real-time priority a linked sync is never faster.
        let only_dsync = options.iopoll || (options.sync.is_none() && !realtime);
        let fixed = if only_dsync { Some(SyncMethod::Dsync) } else { options.sync };
        let policy = SyncPolicy::new(fixed);
        let prioritize_at_us = realtime.then_some(0);
        let driver = Driver { queue, shared, policy, prioritize_at_us, task: None };
        let writer = RingWriter(Arc::new(Mutex::new(driver)));
        let weak = Arc::downgrade(&writer.0);
        poller::watch_ring(lock(&writer.0).queue.own_fd(), move || {
            let driver = weak.upgrade();
            let task = driver.and_then(|driver| lock(&driver).task_to_wake());
            task.into_iter().for_each(Waker::wake);
        })?;
        Ok(writer)
    }

    /// Starts writing. No writer thread may be running.
    pub(crate) fn start(&self) {
        spawn_local(drive(Arc::downgrade(&self.0)));
    }
}

impl Drop for RingWriter {
    fn drop(&mut self) {
        let mut driver = lock(&self.0);
        loop {
            driver.step();
            if !driver.queue.is_empty() {
                driver.queue.wait();
            } else if driver.shared.lock().awaits_segment() {
                std::thread::sleep(Duration::from_millis(1));
            } else {
                return;
            }
        }
    }
}

fn lock(driver: &Mutex<Driver>) -> MutexGuard<'_, Driver> {
    driver.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn drive(driver: Weak<Mutex<Driver>>) {
    poll_fn(|context| {
        // A panic would leave writes that never complete.
        let _guard = AbortOnPanic::begin();
        let Some(driver) = driver.upgrade() else { return Poll::Ready(()) };
        let mut driver = lock(&driver);
        driver.task = Some(context.waker().clone());
        if driver.step() && driver.should_prioritize_workers() {
            let executor = rustix::thread::gettid().as_raw_nonzero().get();
            spawn_local(blocking(move || prioritize_io_workers(executor)));
        }
        Poll::Pending
    })
    .await;
}

impl Driver {
    fn task_to_wake(&mut self) -> Option<Waker> {
        if self.queue.needs_reaping() { self.task.take() } else { None }
    }

    /// Reports completed writes and submits waiting frames. Returns whether a write completed.
    fn step(&mut self) -> bool {
        let mut has_completed = false;
        while let Some(Completed { group, method, elapsed_us, result }) = self.queue.reap() {
            self.policy.record(method, elapsed_us, monotonic_us());
            self.shared.complete(group, elapsed_us, result);
            has_completed = true;
        }
        while self.queue.has_room() {
            let mut state = self.shared.lock();
            let Some(group) = state.next_group() else {
                state.ring_task.clone_from(&self.task);
                break;
            };
            let waiters = std::mem::take(&mut state.placed_wakers);
            drop(state);
            waiters.into_iter().for_each(Waker::wake);
            // Every write to a file opened with O_DSYNC is synced anyway.
            let method = if group.file.mode.synced {
                SyncMethod::Dsync
            } else {
                self.policy.method(monotonic_us())
            };
            self.queue.push(group, method);
        }
        self.queue.submit();
        has_completed
    }

    fn should_prioritize_workers(&mut self) -> bool {
        let Some(due_us) = self.prioritize_at_us else { return false };
        let now_us = monotonic_us();
        if now_us >= due_us {
            self.prioritize_at_us = Some(now_us + PRIORITIZE_INTERVAL_US);
        }
        now_us >= due_us
    }
}

/// Checks that the polling mode can use IOPOLL for direct writes in `directory`.
pub fn check_polled_writes(directory: &Path) -> Result<(), &'static str> {
    const EXT4_AND_XFS: [u32; 2] = [0xef53, 0x5846_5342];
    if check_device_can_poll(directory).is_err() {
        return Err("its device has no poll queues (for NVMe, set nvme.poll_queues)");
    }
    // On a file system that cannot poll, every write would fail.
    match rustix::fs::statfs(directory) {
        Ok(system) if EXT4_AND_XFS.contains(&(system.f_type as u32)) => Ok(()),
        _ => Err("its file system is neither ext4 nor XFS"),
    }
}

/// Checks that the device under `directory` has poll queues, which IOPOLL needs.
pub(crate) fn check_device_can_poll(directory: &Path) -> io::Result<()> {
    let device = rustix::fs::stat(directory)?.st_dev;
    let major = rustix::fs::major(device);
    let minor = rustix::fs::minor(device);
    // A partition uses the queue of its parent.
    let can_poll = ["queue", "../queue"].iter().any(|queue| {
        let setting = std::fs::read(format!("/sys/dev/block/{major}:{minor}/{queue}/io_poll"));
        setting.is_ok_and(|setting| setting.starts_with(b"1"))
    });
    if can_poll {
        return Ok(());
    }
    Err(io::Error::other(format!(
        "--io-uring-iopoll: device {major}:{minor}, which holds {}, cannot poll (queue/io_poll is \
         not 1). Give its driver poll queues, for example with nvme.poll_queues=1, or remove the flag",
        directory.display()
    )))
}
