//! The writer of the threads back end. Each thread blocks on one frame at a time, so the thread
//! count is the I/O depth. Positions are assigned and writes are acknowledged in order.

use std::sync::Arc;
use std::task::Waker;
use std::thread::{Builder, JoinHandle};

use super::priority::set_realtime_priority;
use super::state::{Shared, Write};
use crate::runtime::local::AbortOnPanic;
use crate::runtime::timer::monotonic_us;

pub(crate) fn spawn(
    shared: &Arc<Shared>,
    threads: usize,
    prefer: bool,
) -> std::io::Result<Vec<JoinHandle<()>>> {
    (0..threads)
        .map(|number| {
            let shared = Arc::clone(shared);
            Builder::new().name(format!("log-{number}")).spawn(move || {
                // A panic would leave a write that never completes.
                let _guard = AbortOnPanic;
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
    while let Some(write) = next_write(shared) {
        let begun_us = monotonic_us();
        let result = write.file.write_durably(write.frame_position.offset, write.buffer.bytes());
        shared.complete(write, monotonic_us() - begun_us, result);
    }
    // Let the other threads see the shutdown.
    shared.wake_writers();
}

/// Waits for the next write; `None` on shutdown or failure.
fn next_write(shared: &Shared) -> Option<Write> {
    let mut state = shared.lock();
    loop {
        if state.threads_retired {
            return None;
        }
        if let Some(write) = state.next_write() {
            let wakers = std::mem::take(&mut state.placed_wakers);
            Shared::unlock_and_wake_writer(state);
            wakers.into_iter().for_each(Waker::wake);
            return Some(write);
        }
        if state.failure.is_some() || (state.stopping && state.waiting.is_empty()) {
            return None;
        }
        state = shared.park(state);
    }
}
