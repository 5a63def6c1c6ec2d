//! The audit policy and its backends.

use mainstay_kube::audit::policy::Policy;
use mainstay_kube::audit::written::Mode;
use mainstay_kube::audit::{log, waiting};

use crate::audit::AuditFlags;
use crate::config::{Audit, AuditWebhook};
use crate::limits::AUDIT_WAITING_BYTES;

pub(super) fn audit(flags: &AuditFlags) -> Result<Option<Audit>, String> {
    let Some(policy) = &flags.audit_policy_file else { return Ok(None) };
    check_sizes(flags)?;
    let log = flags.audit_log_path.clone().map(|path| log::Settings {
        path,
        mode: flags.audit_log_mode,
        most_bytes: flags.audit_log_maxsize.saturating_mul(1 << 20),
        backups: flags.audit_log_maxbackup,
        days: flags.audit_log_maxage,
        compress: flags.audit_log_compress,
        waiting: flags.audit_log_batch_buffer_size,
    });
    let webhook = flags.audit_webhook_config_file.clone().map(|kubeconfig| AuditWebhook {
        kubeconfig,
        first_pause: flags.audit_webhook_initial_backoff,
        batches: batches(flags),
    });
    webhook.as_ref().map(AuditWebhook::client).transpose()?;
    let most = |is_limited: bool, bytes: usize| if is_limited { bytes } else { 0 };
    Ok(Some(Audit {
        policy: Policy::read(policy)?,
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
    }))
}

/// Refuses the sizes and rates with which events would be lost, as kube-apiserver does.
fn check_sizes(flags: &AuditFlags) -> Result<(), String> {
    let batches = flags.audit_webhook_mode == Mode::Batch;
    let throttles = batches && flags.audit_webhook_batch_throttle_enable;
    let has_rate = flags.audit_webhook_batch_throttle_qps > 0.0;
    let zeros = [
        (
            "log-batch-buffer-size",
            flags.audit_log_mode == Mode::Batch && flags.audit_log_batch_buffer_size == 0,
        ),
        ("log-truncate-max-event-size", flags.audit_log_truncate_max_event_size == 0),
        ("webhook-batch-buffer-size", batches && flags.audit_webhook_batch_buffer_size == 0),
        ("webhook-batch-max-size", batches && flags.audit_webhook_batch_max_size == 0),
        ("webhook-batch-throttle-qps", throttles && !has_rate),
        (
            "webhook-batch-throttle-burst",
            throttles && flags.audit_webhook_batch_throttle_burst == 0,
        ),
        ("webhook-truncate-max-event-size", flags.audit_webhook_truncate_max_event_size == 0),
    ];
    if let Some((name, _)) = zeros.iter().find(|(_, is_zero)| *is_zero) {
        return Err(format!("--audit-{name} must be a positive number"));
    }
    if flags.audit_webhook_truncate_max_batch_size < flags.audit_webhook_truncate_max_event_size {
        return Err("--audit-webhook-truncate-max-batch-size must be at least \
                    --audit-webhook-truncate-max-event-size"
            .to_owned());
    }
    Ok(())
}

fn batches(flags: &AuditFlags) -> waiting::Settings {
    let burst = f64::from(flags.audit_webhook_batch_throttle_burst);
    let rate = (flags.audit_webhook_batch_throttle_qps, burst);
    waiting::Settings {
        mode: flags.audit_webhook_mode,
        events: flags.audit_webhook_batch_buffer_size,
        bytes: AUDIT_WAITING_BYTES,
        batch_events: flags.audit_webhook_batch_max_size,
        batch_bytes: flags.audit_webhook_truncate_max_batch_size,
        longest_wait: flags.audit_webhook_batch_max_wait,
        rate: flags.audit_webhook_batch_throttle_enable.then_some(rate),
    }
}
