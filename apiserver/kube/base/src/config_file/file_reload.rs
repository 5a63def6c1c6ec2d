//! Reloads configuration files when they change.

use std::path::Path;
use std::time::Duration;

use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{blocking, timer};

use super::reload_metrics::Subject;

/// How often a file is reread. It is small and in the page cache.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How often a file is tried again that names a service which did not respond.
const RETRY_INTERVAL_MS: u64 = 5_000;

/// Why a version of a file is not in effect.
pub enum Refusal {
    Invalid(String),
    /// It may work later.
    Unavailable(String),
}

/// Calls `apply` whenever the file's content changes. If it fails, the previous configuration stays
/// in use. Every core runs its own copy.
///
/// The core that `reports` also keeps the metrics of `subject`. Each version of the file
/// is reported as failed once.
pub async fn follow(
    path: &Path,
    subject: Option<Subject>,
    shutdown: &Shutdown,
    reports: bool,
    mut apply: impl AsyncFnMut(&[u8]) -> Result<(), Refusal>,
) {
    let read = |path: &Path| std::fs::read(path).ok();
    let apply = async |content: &Vec<u8>| apply(content).await;
    follow_content(path, read, read(path), subject, shutdown, reports, apply).await;
}

/// Like [`follow`], for whatever `read` finds at `path`. The `known` content is in effect.
pub async fn follow_content<C: AsRef<[u8]> + PartialEq + Send + 'static>(
    path: &Path,
    read: fn(&Path) -> Option<C>,
    mut known: Option<C>,
    subject: Option<Subject>,
    shutdown: &Shutdown,
    reports: bool,
    mut apply: impl AsyncFnMut(&C) -> Result<(), Refusal>,
) {
    let subject = subject.filter(|_| reports);
    if let Some((subject, content)) = subject.zip(known.as_ref()) {
        subject.loaded(content.as_ref());
    }
    let mut retry_at_ms = u64::MAX;
    while timer::wait_timeout(CHECK_INTERVAL, shutdown.requested()).await.is_none() {
        let file = path.to_owned();
        // A file that is being replaced may be missing briefly.
        let Some(content) = blocking(move || read(&file)).await else { continue };
        let is_new = known.as_ref() != Some(&content);
        if !is_new && timer::monotonic_ms() < retry_at_ms {
            continue;
        }
        let applied = apply(&content).await;
        retry_at_ms = match applied {
            Err(Refusal::Unavailable(_)) => timer::monotonic_ms() + RETRY_INTERVAL_MS,
            _ => u64::MAX,
        };
        match applied {
            Ok(()) if reports => {
                subject.inspect(|subject| subject.reloaded(content.as_ref()));
                tracing::info!("{}: configuration reloaded", path.display());
            }
            Err(Refusal::Invalid(reason) | Refusal::Unavailable(reason)) if reports && is_new => {
                subject.inspect(|subject| subject.failed());
                tracing::error!(
                    "{}: configuration reload failed, keeping the previous one: {reason}",
                    path.display()
                );
            }
            _ => {}
        }
        known = Some(content);
    }
}
