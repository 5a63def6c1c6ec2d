//! Shutdown of a store's cores.
//!
//! Servers need every shard, every core needs core 0, and core 0 needs the others to step down and
//! to apply entries. So no core leaves before core 0 has seen all of them finish.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use mainstay_runtime::timer;

use super::executor::StartError;
use super::store::Store;

/// How long shutdown waits for requests in progress.
const STOP_WAIT: Duration = Duration::from_secs(5);

const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// How far the cores have come with their shutdown.
#[derive(Debug)]
pub(super) struct StopProgress {
    /// Cores whose server has not returned.
    serving: AtomicUsize,
    /// Cores that may have pending requests. Core 0 is the last.
    working: AtomicUsize,
}

impl StopProgress {
    pub(super) fn new(cores: usize) -> StopProgress {
        StopProgress { serving: AtomicUsize::new(cores), working: AtomicUsize::new(cores) }
    }
}

/// For a core without a server, which keeps the leadership while the others finish their requests.
pub(super) async fn wait_for_other_servers(store: &Store) {
    wait_until(|| store.stop_progress().serving.load(Ordering::SeqCst) == 1).await;
}

/// Stops this core, after all servers have returned and pending requests have finished.
pub(super) async fn stop_core(store: Store) -> Result<(), StartError> {
    let until_ms = timer::monotonic_ms() + STOP_WAIT.as_millis() as u64;
    let core = store.core();
    let StopProgress { serving, working } = store.stop_progress();
    serving.fetch_sub(1, Ordering::SeqCst);
    core.hand_over().await;
    core.stop_snapshots();
    wait_until(|| serving.load(Ordering::SeqCst) == 0).await;
    let is_next = || core.number != 0 || working.load(Ordering::SeqCst) == 1;
    wait_until(|| is_next() && (core.is_quiet() || timer::monotonic_ms() >= until_ms)).await;
    working.fetch_sub(1, Ordering::SeqCst);
    wait_until(|| working.load(Ordering::SeqCst) == 0).await;
    if let Some(connected) = core.take_connected() {
        connected.close();
    }
    core.close().await;
    Ok(())
}

async fn wait_until(condition: impl Fn() -> bool) {
    while !condition() {
        timer::sleep(POLL_INTERVAL).await;
    }
}
