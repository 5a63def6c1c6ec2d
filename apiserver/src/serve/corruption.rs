//! Runs the corruption checks that the flags ask for, on core 0.

use std::sync::Arc;

use mainstay_engine::driver::Core;
use mainstay_etcd::alarm::Alarms;
use mainstay_etcd::corruption::{check_at_start, check_periodically};
use mainstay_flags::config::CorruptionChecks;

/// Compares this member's data with its peers'. An error stops the server.
pub(super) async fn check_initially(enabled: &CorruptionChecks, core: &Core) -> Result<(), String> {
    if enabled.at_start { check_at_start(&core.store).await } else { Ok(()) }
}

pub(super) fn start_periodic(enabled: &CorruptionChecks, core: &Core, alarms: &Arc<Alarms>) {
    for &schedule in &enabled.schedules {
        let store = core.store.clone();
        let shutdown = core.shutdown.clone();
        let alarms = alarms.clone();
        mainstay_runtime::spawn_local(async move {
            check_periodically(schedule, &store, &alarms, &shutdown).await;
        });
    }
}
