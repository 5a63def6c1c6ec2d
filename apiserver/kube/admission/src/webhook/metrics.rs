//! Metrics of webhook calls, with kube-apiserver's names.

use mainstay_net::metrics::{Counter, Encoder, Histogram, REGISTRY};

use super::hook::{Hook, Kind};

static DURATION: Histogram<4> = Histogram::new(
    &REGISTRY,
    "apiserver_admission_webhook_admission_duration_seconds",
    "Seconds that webhooks took.",
    &["name", "operation", "type", "rejected"],
    &[0.0005, 0.001, 0.005, 0.025, 0.1, 0.5, 1.0, 2.5, 10.0, 25.0],
);
static CALLS: Counter<5> = Counter::new(
    &REGISTRY,
    "apiserver_admission_webhook_request_total",
    "Webhook calls, by outcome.",
    &["code", "name", "operation", "type", "rejected"],
);
static REJECTIONS: Counter<5> = Counter::new(
    &REGISTRY,
    "apiserver_admission_webhook_rejection_count",
    "Requests that webhooks refused, or that failed with them.",
    &["error_type", "name", "operation", "type", "rejection_code"],
);
static FAILED_OPEN: Counter<2> = Counter::new(
    &REGISTRY,
    "apiserver_admission_webhook_fail_open_count",
    "Requests that went on without a webhook that failed.",
    &["name", "type"],
);

/// The code recorded for a failed call.
const CALL_FAILED: u16 = 503;

/// The outcome of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Allowed,
    Rejected(u16),
    Failed,
}

pub(super) fn record(hook: &Hook, kind: Kind, operation: &'static str, end: Outcome, took_us: u64) {
    let name = &hook.name[..];
    let kind = if kind == Kind::Mutating { "admit" } else { "validating" };
    let fails_open = end == Outcome::Failed && hook.fails_open;
    let is_rejected = end != Outcome::Allowed && !fails_open;
    let rejected = if is_rejected { "true" } else { "false" };
    let (code, error) = match end {
        Outcome::Allowed => (200, "no_error"),
        Outcome::Rejected(code) => (code.min(600), "no_error"),
        Outcome::Failed => (CALL_FAILED, "calling_webhook_error"),
    };
    let code = code.to_string();
    DURATION.observe([name, operation, kind, rejected], took_us as f64 / 1e6);
    CALLS.add([&code, name, operation, kind, rejected], 1);
    if is_rejected {
        REJECTIONS.add([error, name, operation, kind, &code], 1);
    }
    if fails_open {
        FAILED_OPEN.add([name, kind], 1);
    }
}

/// Appends these metrics, and no others, to the page.
pub fn render(page: &mut String) {
    let mut encoder = Encoder::default();
    REGISTRY.encode_prefix("apiserver_admission_webhook_", &mut encoder);
    *page += &encoder.finish();
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;
    use mainstay_resources::Features;

    use super::*;

    #[test]
    fn calls_are_counted() {
        let hook = json!({"name": "counted.example.com", "failurePolicy": "Ignore"});
        let configuration = into_object(json!({"metadata": {"name": "c"}, "webhooks": [hook]}));
        let hook = &Hook::read_all(&configuration, &Features::default())[0];
        record(hook, Kind::Mutating, "CREATE", Outcome::Allowed, 7000);
        record(hook, Kind::Mutating, "CREATE", Outcome::Rejected(403), 1);
        record(hook, Kind::Mutating, "CREATE", Outcome::Failed, 1);
        let mut page = String::new();
        render(&mut page);
        let labels = "name=\"counted.example.com\",operation=\"CREATE\",type=\"admit\"";
        for expected in [
            format!(
                "admission_duration_seconds_bucket{{{labels},rejected=\"false\",le=\"0.005\"}} 1"
            ),
            format!(
                "admission_duration_seconds_bucket{{{labels},rejected=\"false\",le=\"0.025\"}} 2"
            ),
            format!("request_total{{code=\"403\",{labels},rejected=\"true\"}} 1"),
            format!("rejection_count{{error_type=\"no_error\",{labels},rejection_code=\"403\"}} 1"),
            "fail_open_count{name=\"counted.example.com\",type=\"admit\"} 1".to_owned(),
        ] {
            assert!(page.contains(&format!("apiserver_admission_webhook_{expected}\n")), "{page}");
        }
    }
}
