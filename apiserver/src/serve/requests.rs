//! Builds the request handling, audit and encryption settings from flags.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use mainstay_kube::audit::log::Log;
use mainstay_kube::audit::policy::Policy;
use mainstay_kube::audit::webhook::Webhook;
use mainstay_kube::audit::{Auditor, waiting};
use mainstay_kube::fairness::shared::{Settings, Shared};
use mainstay_kube::options::ServingOptions;
use mainstay_kube::options::cors::CorsPolicy;
use mainstay_kube::server::DrainOptions;
use mainstay_kube::storage::encryption::reload::Configured;
use mainstay_kube::{Kube, audit};
use mainstay_net::disk_room::Room;
use mainstay_net::{Bounds, Server};

use super::ServeError;
use crate::cli::{AuditFlags, EncryptionFlags, RequestFlags, ServeConfig};
use crate::limits::AUDIT_WAITING_BYTES;

pub(super) fn serving_options(all: &ServeConfig) -> Result<Arc<ServingOptions>, ServeError> {
    let flags = &all.requests;
    let directives = &flags.strict_transport_security_directives;
    Ok(Arc::new(ServingOptions {
        longest_request: flags.request_timeout,
        shortest_watch_seconds: flags.min_request_timeout,
        browsers: CorsPolicy::new(&flags.cors_allowed_origins, directives)
            .map_err(ServeError::Flag)?,
        connect_anew: flags.goaway_chance,
        history: Some(all.api.etcd_compaction_interval).filter(|time| !time.is_zero()),
    }))
}

/// How the Kubernetes API stops.
#[derive(Debug, Clone, Copy)]
pub(super) struct GracefulStop {
    delay: Duration,
    drain: DrainOptions,
}

impl GracefulStop {
    pub(super) fn of(flags: &ServeConfig) -> GracefulStop {
        let drain = DrainOptions {
            sends_retry_after: flags.requests.shutdown_send_retry_after,
            watch_grace: flags.api.shutdown_watch_termination_grace_period,
        };
        GracefulStop { delay: flags.requests.shutdown_delay_duration, drain }
    }

    /// The HTTP server of one of the `cores`.
    pub(super) fn server(self, kube: &Rc<Kube>, bounds: Bounds, cores: usize) -> Server {
        kube.shutdown.set_delay(self.delay);
        let closing = kube.drain_on_stop(self.drain, cores);
        Server::new(kube.shutdown.clone(), bounds).accepting_until(closing)
    }
}

pub(super) fn fairness(flags: &RequestFlags) -> Arc<Shared> {
    Shared::new(Settings {
        priorities: flags.enable_priority_and_fairness,
        reads: flags.max_requests_inflight,
        writes: flags.max_mutating_requests_inflight,
    })
}

/// The auditor, or `None` without a policy or a backend.
pub(super) fn audit(
    flags: &AuditFlags,
    data_dir: &Path,
) -> Result<Option<Arc<Auditor>>, ServeError> {
    let Some(policy) = &flags.audit_policy_file else { return Ok(None) };
    let policy = Policy::read(policy).map_err(ServeError::Flag)?;
    let log = flags.audit_log_path.as_ref().map(|path| {
        let settings = audit::log::Settings {
            path: path.clone(),
            mode: flags.audit_log_mode,
            most_bytes: flags.audit_log_maxsize.saturating_mul(1 << 20),
            backups: flags.audit_log_maxbackup,
            days: flags.audit_log_maxage,
            compress: flags.audit_log_compress,
            waiting: flags.audit_log_batch_buffer_size,
        };
        let failed =
            |error| ServeError::Flag(format!("--audit-log-path: {}: {error}", path.display()));
        Log::open(settings, Room::for_log(data_dir)).map_err(failed)
    });
    let webhook = flags.audit_webhook_config_file.as_ref().map(|path| {
        let first_pause = flags.audit_webhook_initial_backoff;
        let webhook = Webhook::read(path, first_pause, batch_settings(flags));
        webhook.map(Arc::new).map_err(ServeError::Flag)
    });
    let (log, webhook) = (log.transpose()?, webhook.transpose()?);
    if log.is_none() && webhook.is_none() {
        return Ok(None);
    }
    let most = |is_limited: bool, bytes: usize| if is_limited { bytes } else { 0 };
    Ok(Some(Arc::new(Auditor {
        policy,
        log,
        webhook,
        logged_bytes: most(
            flags.audit_log_truncate_enabled,
            flags.audit_log_truncate_max_event_size,
        ),
        sent_bytes: most(
            flags.audit_webhook_truncate_enabled,
            flags.audit_webhook_truncate_max_event_size,
        ),
    })))
}

/// Batching settings for the audit webhook.
fn batch_settings(flags: &AuditFlags) -> waiting::Settings {
    let rate = (
        flags.audit_webhook_batch_throttle_qps,
        f64::from(flags.audit_webhook_batch_throttle_burst),
    );
    waiting::Settings {
        mode: flags.audit_webhook_mode,
        events: flags.audit_webhook_batch_buffer_size,
        bytes: mainstay_engine::runtime::memory::scaled_bytes(AUDIT_WAITING_BYTES),
        batch_events: flags.audit_webhook_batch_max_size,
        batch_bytes: flags.audit_webhook_truncate_max_batch_size,
        longest_wait: flags.audit_webhook_batch_max_wait,
        rate: flags.audit_webhook_batch_throttle_enable.then_some(rate),
    }
}

/// The encryption configuration and its file.
pub(super) fn encryption(flags: &EncryptionFlags) -> Result<Option<Configured>, ServeError> {
    let Some(path) = &flags.encryption_provider_config else { return Ok(None) };
    let reloads = flags.encryption_provider_config_automatic_reload;
    Configured::read(path, reloads).map(Some).map_err(ServeError::Flag)
}
