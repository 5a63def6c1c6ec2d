//! Registration for the process-wide memory barrier that glommio sets up for its executors.

use rustix::thread::{MembarrierCommand, membarrier};

/// Registers the process for expedited `membarrier`. Call it while the process is single-threaded:
/// later the kernel waits for an RCU grace period, which adds 15 to 25 ms to start-up.
pub fn register() {
    // The executors report it if `membarrier` is unavailable.
    let _refused = membarrier(MembarrierCommand::RegisterPrivateExpedited);
}
