//! The writer of the simulated back end. The simulator's [`Host`] decides when each write reaches
//! the disk and completes, and when the preparer's commands run.

use std::future::poll_fn;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

use mainstay_runtime::spawn_local;
use mainstay_runtime::timer::monotonic_us;

use super::group::Group;
use super::prepare::Work;
use super::state::{Shared, State};
use crate::driver::disk::buffer::AlignedBuffer;
use crate::driver::simulated::{self, Host, JobKind};

pub(crate) struct SimulatedWriter {
    shared: Arc<Shared>,
    work: Mutex<Work>,
    depth: usize,
    /// Before the cores start, no task can run, so every append is written at once.
    has_task: AtomicBool,
    writes: AtomicUsize,
    is_preparing: AtomicBool,
}

fn blocks(group: &Group) -> AlignedBuffer {
    let mut buffer = AlignedBuffer::default();
    group.copy_to(&mut buffer);
    buffer
}

impl SimulatedWriter {
    pub(crate) fn new(shared: Arc<Shared>, work: Work, depth: usize) -> Arc<SimulatedWriter> {
        let (has_task, writes, is_preparing) = Default::default();
        let work = Mutex::new(work);
        Arc::new(SimulatedWriter { shared, work, depth, has_task, writes, is_preparing })
    }

    fn work(&self) -> MutexGuard<'_, Work> {
        self.work.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reports an append or a command for the preparer.
    pub(crate) fn notify(&self) {
        if self.has_task.load(Ordering::Relaxed) {
            return self.shared.wake_writers();
        }
        loop {
            let group = self.shared.lock().next_group();
            match group {
                Some(group) => self.complete(&blocks(&group), group, monotonic_us()),
                None if self.work().carry_out_next() => {}
                None => break,
            }
        }
        // Nothing frees space during start-up.
        if self.shared.lock().awaits_segment() {
            self.shared.change(State::close);
        }
    }

    /// Continues in a task of the calling core.
    pub(crate) fn start(self: &Arc<Self>) {
        self.has_task.store(true, Ordering::Relaxed);
        let writer = Arc::downgrade(self);
        spawn_local(poll_fn(move |context| {
            let (Some(writer), Some(host)) = (writer.upgrade(), simulated::host()) else {
                return Poll::Ready(());
            };
            writer.shared.lock().ring_task = Some(context.waker().clone());
            writer.submit_writes(&*host);
            writer.submit_command(&*host);
            Poll::Pending
        }));
    }

    fn submit_writes(self: &Arc<Self>, host: &dyn Host) {
        while self.writes.load(Ordering::Relaxed) < self.depth {
            let mut state = self.shared.lock();
            let Some(group) = state.next_group() else { return };
            let waiters = std::mem::take(&mut state.placed_wakers);
            drop(state);
            waiters.into_iter().for_each(Waker::wake);
            self.writes.fetch_add(1, Ordering::Relaxed);
            let blocks = blocks(&group);
            host.begin_write(&group.file.path, group.offset(), blocks.bytes());
            let writer = Arc::clone(self);
            let begun_us = monotonic_us();
            let complete = move || {
                writer.complete(&blocks, group, begun_us);
                writer.writes.fetch_sub(1, Ordering::Relaxed);
                writer.shared.wake_writers();
            };
            host.run_job(JobKind::Disk, Box::new(complete));
        }
    }

    fn complete(&self, blocks: &AlignedBuffer, group: Group, begun_us: u64) {
        let result = group.file.write_durably(group.offset(), blocks.bytes());
        self.shared.complete(group, monotonic_us() - begun_us, result);
    }

    fn submit_command(self: &Arc<Self>, host: &dyn Host) {
        if self.is_preparing.load(Ordering::Relaxed) {
            return;
        }
        let Some(command) = self.work().try_receive() else { return };
        self.is_preparing.store(true, Ordering::Relaxed);
        let writer = Arc::clone(self);
        let carry_out = move || {
            writer.work().carry_out_and_release(command);
            writer.is_preparing.store(false, Ordering::Relaxed);
            writer.shared.wake_writers();
        };
        host.run_job(JobKind::Disk, Box::new(carry_out));
    }
}
