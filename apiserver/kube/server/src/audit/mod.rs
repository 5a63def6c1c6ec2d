//! Audit logging: records requests and their outcomes according to the audit policy.

mod backups;
mod capture;
pub mod context;
pub(crate) mod event;
mod latency;
pub mod log;
mod own_requests;
pub mod policy;
pub mod waiting;
pub mod webhook;
pub mod written;

use std::sync::Arc;
use std::sync::atomic::Ordering;

pub(crate) use context::AuditContext;
use mainstay_net::metrics::{Encoder, MetricType};
use mainstay_runtime::timer;

use self::event::{Annotations, Event};
use self::log::Log;
pub(crate) use self::own_requests::OwnRequests;
use self::policy::{Policy, Stage};
use self::webhook::Webhook;
use self::written::Mode;

/// The audit policy and backends. Shared by all cores.
#[derive(Debug)]
pub struct Auditor {
    pub policy: Policy,
    pub log: Option<Log>,
    pub webhook: Option<Arc<Webhook>>,
    /// The maximum event size for the log and for the webhook, or 0 for no limit.
    pub logged_bytes: usize,
    pub sent_bytes: usize,
}

/// An event serialized for each backend that takes it.
#[derive(Default)]
struct Lines {
    logged: Option<String>,
    sent: Option<String>,
}

impl Auditor {
    fn lines(&self, event: &mut Event, more: &Annotations, stage: Stage) -> Lines {
        let now = timer::wall_clock();
        let mut line = |most| match most {
            0 => Some(event.line(more, stage, now)),
            most => event.short_line(more, stage, now, most),
        };
        let logged = self.log.as_ref().and_then(|_| line(self.logged_bytes));
        let sent = match &self.webhook {
            Some(_) if logged.is_some() && self.sent_bytes == self.logged_bytes => logged.clone(),
            Some(_) => line(self.sent_bytes),
            None => None,
        };
        Lines { logged, sent }
    }

    /// Writes an event and returns whether the request may continue.
    async fn write(&self, lines: Lines) -> bool {
        let mut may_go_on = true;
        if let (Some(line), Some(log)) = (lines.logged, &self.log) {
            may_go_on &= log.write(line).await || log.mode != Mode::BlockingStrict;
        }
        if let (Some(line), Some(webhook)) = (lines.sent, &self.webhook) {
            may_go_on &= webhook.write(line).await || webhook.mode != Mode::BlockingStrict;
        }
        may_go_on
    }

    /// Queues an event without waiting.
    fn send(&self, lines: Lines) {
        if let (Some(line), Some(log)) = (lines.logged, &self.log) {
            log.send(line);
        }
        if let (Some(line), Some(webhook)) = (lines.sent, &self.webhook) {
            webhook.send(line);
        }
    }

    /// Renders the counts of lost events by backend.
    pub(crate) fn render(&self) -> String {
        let mut page = Encoder::default();
        page.family(
            "apiserver_audit_error_total",
            MetricType::Counter,
            "Audit events that were lost.",
        );
        let log = self.log.as_ref().map(|log| ("log", log.lost.load(Ordering::Relaxed)));
        let webhook = self.webhook.as_ref();
        let webhook = webhook.map(|one| ("webhook", one.lost.load(Ordering::Relaxed)));
        for (plugin, lost) in [log, webhook].into_iter().flatten() {
            page.sample(&[("plugin", plugin)], lost);
        }
        page.finish()
    }
}
