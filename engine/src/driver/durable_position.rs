//! Keeps the record of the WAL's durable position up to date, beside the write path: no write
//! waits for it.

use std::rc::Rc;

use mainstay_runtime::blocking;
use mainstay_runtime::timer::{monotonic_ms, sleep, until_tick};

use super::core::CoreState;
use super::disk::DurableFile;
use super::wal::WalHandle;
use crate::limits::{DURABLE_RECORD_INTERVAL, DURABLE_RECORD_SYNC_MS};

/// Runs on core 0 until the WAL is closed.
pub(super) async fn record(core: Rc<CoreState>, mut file: DurableFile) {
    let mut written = 0;
    let mut synced = 0;
    let mut synced_ms = monotonic_ms();
    let mut has_failed = false;
    loop {
        sleep(until_tick(DURABLE_RECORD_INTERVAL)).await;
        let Some(position) = core.wal().and_then(WalHandle::durable_position) else { return };
        let sync = position > synced && monotonic_ms() - synced_ms >= DURABLE_RECORD_SYNC_MS;
        if position == written && !sync {
            continue;
        }
        let result;
        (file, result) = blocking(move || {
            let result = file.write(position, sync);
            (file, result)
        })
        .await;
        match &result {
            Ok(()) if sync => (written, synced, synced_ms) = (position, position, monotonic_ms()),
            Ok(()) => written = position,
            Err(_) if has_failed => {}
            Err(error) => tracing::warn!(
                "cannot write member/wal/DURABLE: {error}. It is tried again; until then, damage \
                 to the newest writes would not be noticed after a crash"
            ),
        }
        has_failed = result.is_err();
    }
}
