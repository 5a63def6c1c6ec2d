//! The writer of the threads back end. Each thread blocks on one write at a time, so the thread
//! count is the I/O depth. Positions are assigned and writes are acknowledged in order.

use std::sync::Arc;
use std::task::Waker;
use std::thread::JoinHandle;

use mainstay_runtime::local::AbortOnPanic;
use mainstay_runtime::timer::monotonic_us;

use super::group::{Group, trim};
use super::priority::set_realtime_priority;
use super::state::Shared;
use crate::driver::disk::buffer::AlignedBuffer;

pub(crate) fn spawn(
    shared: &Arc<Shared>,
    threads: usize,
    prefer: bool,
) -> std::io::Result<Vec<JoinHandle<()>>> {
    (0..threads)
        .map(|number| {
            let shared = Arc::clone(shared);
            mainstay_runtime::thread::spawn(&format!("log-{number}"), move || {
                // A panic would leave a write that never completes.
                let _guard = AbortOnPanic::begin();
                if prefer {
                    // `Log::preferred` reports whether this is permitted.
                    let _ = set_realtime_priority();
                }
                run(&shared);
            })
        })
        .collect()
}

fn run(shared: &Shared) {
    let mut buffer = AlignedBuffer::default();
    while let Some(group) = next_group(shared) {
        group.copy_to(&mut buffer);
        let begun_us = monotonic_us();
        let result = group.file.write_durably(group.offset(), buffer.bytes());
        shared.complete(group, monotonic_us() - begun_us, result);
        trim(&mut buffer);
    }
    // Let the other threads see the shutdown.
    shared.wake_writers();
}

/// Waits for the next write; `None` on shutdown or failure.
fn next_group(shared: &Shared) -> Option<Group> {
    let mut state = shared.lock();
    loop {
        if state.threads_retired {
            return None;
        }
        if let Some(group) = state.next_group() {
            let wakers = std::mem::take(&mut state.placed_wakers);
            Shared::unlock_and_wake_writer(state);
            wakers.into_iter().for_each(Waker::wake);
            return Some(group);
        }
        if state.failure.is_some() || (state.stopping && state.waiting.is_empty()) {
            return None;
        }
        state = shared.park(state);
    }
}
