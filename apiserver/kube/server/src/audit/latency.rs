//! kube-apiserver's annotations about where a slow request has spent its time.

use std::time::Duration;

use crate::limits::ANNOTATED_LATENCY_US;
use mainstay_net::request::latency;
use mainstay_runtime::timing::Stage;

use super::event::Annotations;

const STAGES: [(&str, Stage); 6] = [
    ("authentication", Stage::Authentication),
    ("authorization", Stage::Authorization),
    ("apf-queue-wait", Stage::FlowControl),
    ("mutating-webhook", Stage::MutatingWebhook),
    ("validating-webhook", Stage::ValidatingWebhook),
    ("response-write", Stage::Send),
];

/// Adds the annotations if the current request is slow.
pub(super) fn annotate(annotations: &mut Annotations) {
    latency::with_timings(|timings, total_us| {
        if total_us <= ANNOTATED_LATENCY_US {
            return;
        }
        let stages = STAGES.into_iter().map(|(name, stage)| (name, timings.spent_us(stage)));
        let all = stages.chain([("etcd", timings.storage_us()), ("total", total_us)]);
        // Rust writes a duration as Go does, but without minutes.
        annotations.extend(all.filter(|(_, us)| *us > 0).map(|(name, us)| {
            (format!("apiserver.latency.k8s.io/{name}"), format!("{:?}", Duration::from_micros(us)))
        }));
    });
}
