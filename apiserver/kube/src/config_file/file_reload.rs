//! Reloads configuration files when they change.

use std::path::Path;
use std::time::Duration;

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{blocking, timer};

/// How often a file is reread. It is small and in the page cache.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Calls `apply` whenever the file's content changes. If it fails, the previous configuration stays
/// in use. Every core runs its own copy; only the one with `logs` reports the outcome.
pub async fn run(
    path: &Path,
    shutdown: &Shutdown,
    logs: bool,
    mut apply: impl FnMut(&[u8]) -> Result<(), String>,
) {
    let mut known = std::fs::read(path).ok();
    while timer::timeout(CHECK_INTERVAL, shutdown.requested()).await.is_none() {
        let file = path.to_owned();
        // A file that is being replaced may be missing briefly.
        let Ok(content) = blocking(move || std::fs::read(file)).await else { continue };
        if known.as_ref() == Some(&content) {
            continue;
        }
        let applied = apply(&content);
        known = Some(content);
        if !logs {
            continue;
        }
        match applied {
            Ok(()) => {
                tracing::info!("{}: configuration reloaded", path.display());
            }
            Err(reason) => tracing::error!(
                "{}: configuration reload failed, keeping the previous one: {reason}",
                path.display()
            ),
        }
    }
}
