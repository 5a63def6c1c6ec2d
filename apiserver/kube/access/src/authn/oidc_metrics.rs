//! Metrics of the OpenID Connect authenticators. An issuer is named by the hash of its URL.

use std::collections::BTreeMap;
use std::time::UNIX_EPOCH;

use mainstay_kube_base::identity::{SERVER_ID_HASH, hash_label};
use mainstay_net::metrics::{Encoder, Histogram, MetricType, REGISTRY};
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;

const ISSUER: &str = "jwt_issuer_hash";

static LATENCY: Histogram<2> = Histogram::new(
    &REGISTRY,
    "apiserver_authentication_jwt_authenticator_latency_seconds",
    "Seconds that the tokens of an issuer took, unless their result was cached.",
    &[ISSUER, "result"],
    &[0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0],
);

#[derive(Default)]
struct Fetches {
    key_set_hash: Option<String>,
    /// The Unix time of the last one, by result.
    last: BTreeMap<&'static str, f64>,
}

/// By configured issuer.
static FETCHES: ServerLocal<Lock<BTreeMap<String, Fetches>>> = ServerLocal::new(Lock::default);

fn result(has_succeeded: bool) -> &'static str {
    if has_succeeded { "success" } else { "failure" }
}

pub(super) fn authenticated(issuer_hash: &str, has_succeeded: bool, took_us: u64) {
    LATENCY.observe([issuer_hash, result(has_succeeded)], took_us as f64 / 1e6);
}

/// Records a fetch of an issuer's keys; `None` if it failed.
pub(super) fn fetched(issuer_hash: &str, key_set: Option<&[u8]>) {
    let now = timer::wall_clock().duration_since(UNIX_EPOCH).unwrap_or_default();
    let hash = key_set.map(hash_label);
    let all = FETCHES.get();
    let mut all = all.lock();
    let fetches = all.entry(issuer_hash.to_owned()).or_default();
    fetches.last.insert(result(hash.is_some()), now.as_secs_f64());
    fetches.key_set_hash = hash.or(fetches.key_set_hash.take());
}

/// Drops the series of the issuers that are no longer configured.
pub(super) fn retain(is_configured: impl Fn(&str) -> bool) {
    FETCHES.get().lock().retain(|issuer_hash, _| is_configured(issuer_hash));
    REGISTRY.remove([ISSUER], |[issuer_hash]| !is_configured(issuer_hash));
}

pub fn encode(page: &mut Encoder) {
    let all = FETCHES.get();
    let all = all.lock();
    if all.is_empty() {
        return;
    }
    let server = ("apiserver_id_hash", SERVER_ID_HASH.as_str());
    let name = "apiserver_authentication_jwt_authenticator_jwks_fetch_last_key_set_info";
    page.family(name, MetricType::Gauge, "The hash of the keys that an issuer last returned.");
    for (issuer, fetches) in all.iter() {
        if let Some(hash) = &fetches.key_set_hash {
            page.sample(&[server, ("hash", hash), (ISSUER, issuer)], 1);
        }
    }
    let name = "apiserver_authentication_jwt_authenticator_jwks_fetch_last_timestamp_seconds";
    page.family(name, MetricType::Gauge, "The time of the last fetch of an issuer's keys.");
    for (issuer, fetches) in all.iter() {
        for (result, time) in &fetches.last {
            page.sample(&[server, (ISSUER, issuer), ("result", result)], time);
        }
    }
}
