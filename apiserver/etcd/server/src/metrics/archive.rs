//! The metrics of the WAL archive.

use std::sync::Arc;

use mainstay_net::metrics::Encoder;
use mainstay_runtime::context::ServerLocal;

use super::Counter;
use super::server::Value;

#[derive(Debug)]
pub(crate) struct ArchiveMetrics {
    pub(crate) is_enabled: Value,
    pub(crate) revision: Value,
    /// The Unix time up to which the archive is complete.
    pub(crate) complete_seconds: Value,
    /// The Unix time at which a gap was last found.
    pub(crate) gap_seconds: Value,
    pub(crate) failures: Counter,
}

pub(crate) fn archive() -> Arc<ArchiveMetrics> {
    static ARCHIVE: ServerLocal<ArchiveMetrics> = ServerLocal::new(|| ArchiveMetrics {
        is_enabled: Value::new(),
        revision: Value::new(),
        complete_seconds: Value::new(),
        gap_seconds: Value::new(),
        failures: Counter::new(),
    });
    ARCHIVE.get()
}

pub(super) fn render(page: &mut Encoder) {
    let metrics = archive();
    if metrics.is_enabled.get() == 0 {
        return;
    }
    page.gauge(
        "mainstay_archive_revision",
        "The newest archived revision.",
        metrics.revision.get(),
    );
    page.gauge(
        "mainstay_archive_last_success_timestamp_seconds",
        "The time up to which the WAL archive is complete; 0 before the first write to it.",
        metrics.complete_seconds.get(),
    );
    page.gauge(
        "mainstay_archive_last_gap_timestamp_seconds",
        "When this process last had to start a new WAL archive after a gap; 0 for never.",
        metrics.gap_seconds.get(),
    );
    let failures = metrics.failures.get() as f64;
    page.counter("mainstay_archive_failures_total", "Failed writes to the WAL archive.", failures);
}
