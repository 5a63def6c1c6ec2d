//! Raises the data directory to format 4 at a start.
//!
//! Nothing that members send each other depends on the format, so each decides for itself.

use std::rc::Rc;
use std::time::Duration;

use mainstay_runtime::blocking;
use mainstay_runtime::timer::sleep;

use super::core::CoreState;
use super::disk::{DirectoryFormat, DiskError};
use super::simulated;

/// The pause between two attempts.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// Raises the format before the server writes. A server on a full disk must still start, so a failure is left
/// to [`retry`].
pub(super) fn raise(format: &DirectoryFormat) {
    if is_allowed() {
        let _retried = format.enable_dense();
    }
}

/// Runs on core 0 until the format is raised.
pub(super) async fn retry(core: Rc<CoreState>, format: DirectoryFormat) {
    let mut last_error: Option<DiskError> = None;
    while !format.is_dense() {
        sleep(RETRY_INTERVAL).await;
        if core.snapshots_have_to_stop() {
            return;
        }
        if !is_allowed() {
            continue;
        }
        let format = format.clone();
        match blocking(move || format.enable_dense()).await {
            Ok(()) => tracing::info!("the data directory has format 4 from now on"),
            Err(error) if last_error.as_ref() == Some(&error) => {}
            Err(error) => tracing::warn!("{}. It is tried again", last_error.insert(error)),
        }
    }
}

fn is_allowed() -> bool {
    simulated::host().is_none_or(|host| host.allows_dense_format())
}
