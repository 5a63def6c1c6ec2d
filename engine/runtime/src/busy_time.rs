//! The time that each core has spent outside its poller's wait.

use std::time::Duration;

use crate::context::ServerLocal;
use crate::counters::Counter;
use crate::limits::CORES;
use crate::scheduler;

/// Aligned so that cores do not share cache lines.
#[repr(align(128))]
struct Aligned(Counter);

static BUSY_US: ServerLocal<[Aligned; CORES]> =
    ServerLocal::new(|| [const { Aligned(Counter::new()) }; CORES]);

pub(crate) fn add(core: Option<usize>, us: u64) {
    if let Some(core) = core {
        BUSY_US.with(|all| all[core].0.add(us));
    }
}

/// The busy time of each core of this server that has run, by index. It is elapsed time, so it
/// includes time in which a runnable core had no CPU.
pub fn per_core() -> Vec<Duration> {
    let read = |counter: &Aligned| Duration::from_micros(counter.0.get());
    let mut times: Vec<Duration> = BUSY_US.get().iter().map(read).collect();
    while times.pop_if(|last| last.is_zero()).is_some() {}
    times
}

/// The busy time of the calling server's cores, by the numbers that the server gives them. They are
/// the last executors: the serial core comes first, and runs no server.
pub fn per_serving_core() -> Vec<Duration> {
    let executors = scheduler::executors();
    let serving = scheduler::position().map_or(executors, |(_, cores)| cores);
    of_last(serving, executors)
}

fn of_last(serving: usize, executors: usize) -> Vec<Duration> {
    per_core().into_iter().skip(executors.saturating_sub(serving)).take(serving).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_do_not_count_the_serial_core() {
        (0..4).for_each(|core| add(Some(core), 10 + core as u64));
        assert_eq!(of_last(3, 4), [11, 12, 13].map(Duration::from_micros));
        assert_eq!(of_last(3, 3), [10, 11, 12].map(Duration::from_micros));
    }
}
