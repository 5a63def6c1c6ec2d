//! Configuration files that take effect when they change, without a restart.

use std::path::Path;
use std::time::Duration;

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer;
use mainstay_net::log;
use mainstay_net::log::LogLevel;

/// How often a file is looked at: it is small, and in the system's memory.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// Hands the content of a file to `apply` whenever it is another one. What can't be used is told, and
/// what was used before stays. Every core follows by itself; `tells` on the one that speaks of it.
pub async fn run(
    path: &Path,
    shutdown: &Shutdown,
    tells: bool,
    mut apply: impl FnMut(&[u8]) -> Result<(), String>,
) {
    let mut known = std::fs::read(path).ok();
    while timer::timeout(LOOK_INTERVAL, shutdown.requested()).await.is_none() {
        // A file that is being replaced may not be there for a moment.
        let Ok(content) = std::fs::read(path) else { continue };
        if known.as_ref() == Some(&content) {
            continue;
        }
        let applied = apply(&content);
        known = Some(content);
        if !tells {
            continue;
        }
        match applied {
            Ok(()) => {
                log::write(LogLevel::Info, format_args!("{}: taken anew", path.display()));
            }
            Err(why) => log::write(
                LogLevel::Error,
                format_args!("{}: what was there before stays: {why}", path.display()),
            ),
        }
    }
}
