//! The EventRateLimit plugin: token buckets for events per server, namespace, user, or source and
//! object.

use std::collections::HashMap;
use std::sync::Arc;

use mainstay_kube_base::journal;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_request::Lock;
use mainstay_runtime::timer;

use super::super::attempt::WriteRequest;

/// The default and the maximum `cacheSize` of a limit.
const BUCKETS: usize = 4096;
const BUCKETS_MAX: usize = 1 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Server,
    Namespace,
    User,
    SourceAndObject,
}

impl Kind {
    fn read(name: &str) -> Option<Kind> {
        [Kind::Server, Kind::Namespace, Kind::User, Kind::SourceAndObject]
            .into_iter()
            .find(|kind| format!("{kind:?}") == name)
    }
}

#[derive(Debug, Clone, Copy)]
struct Limit {
    kind: Kind,
    per_second: f64,
    burst: f64,
    buckets: usize,
}

/// The tokens of one key at a point in time.
#[derive(Debug, Clone, Copy)]
struct Bucket {
    tokens: f64,
    at_ms: u64,
}

/// The limits and their buckets, shared by all cores.
#[derive(Debug, Clone, Default)]
pub(crate) struct EventRates {
    limits: Vec<Limit>,
    /// By limit and key.
    buckets: Arc<Lock<Vec<HashMap<String, Bucket>>>>,
}

impl EventRates {
    pub(crate) fn read(document: &Object) -> Result<EventRates, String> {
        let read = |(index, one): (usize, &mainstay_json::Value)| {
            let invalid = |field: &str, reason: &str| format!("limits[{index}].{field}: {reason}");
            let number = |field: &str| one[field].as_f64().filter(|number| *number > 0.0);
            Ok(Limit {
                kind: Kind::read(one["type"].as_str().unwrap_or("")).ok_or_else(|| {
                    invalid("type", "must be Server, Namespace, User or SourceAndObject")
                })?,
                per_second: number("qps").ok_or_else(|| invalid("qps", "must be positive"))?,
                burst: number("burst").ok_or_else(|| invalid("burst", "must be positive"))?,
                buckets: number("cacheSize").map_or(BUCKETS, |size| size as usize).min(BUCKETS_MAX),
            })
        };
        let limits: Result<Vec<Limit>, String> =
            object::list(document, "limits").iter().enumerate().map(read).collect();
        match limits? {
            limits if limits.is_empty() => Err("limits: must not be empty".to_owned()),
            limits => {
                let buckets = Arc::new(Lock::new(vec![HashMap::new(); limits.len()]));
                Ok(EventRates { limits, buckets })
            }
        }
    }

    /// Takes a token. Returns whether one was available.
    fn take(&self, index: usize, key: &str, now_ms: u64) -> bool {
        let limit = &self.limits[index];
        let mut all = self.buckets.lock();
        let buckets = &mut all[index];
        let full = |one: &Bucket| {
            let seconds = now_ms.saturating_sub(one.at_ms) as f64 / 1000.0;
            (one.tokens + seconds * limit.per_second).min(limit.burst)
        };
        if !buckets.contains_key(key) && buckets.len() >= limit.buckets {
            // Full buckets carry no information. If none is full, all are reset.
            buckets.retain(|_, one| full(one) < limit.burst);
            if buckets.len() >= limit.buckets {
                buckets.clear();
            }
        }
        let bucket =
            buckets.entry(key.to_owned()).or_insert(Bucket { tokens: limit.burst, at_ms: now_ms });
        let tokens = full(bucket);
        let has_token = tokens >= 1.0;
        *bucket = Bucket { tokens: if has_token { tokens - 1.0 } else { tokens }, at_ms: now_ms };
        has_token
    }
}

pub(in super::super) fn check(attempt: WriteRequest<'_>, event: &Object) -> Result<(), ApiError> {
    let is_event =
        attempt.is_resource("", "events") || attempt.is_resource("events.k8s.io", "events");
    if !is_event || attempt.context.options.dry_run {
        return Ok(());
    }
    match journal::exceeded_rates(|| take_tokens(attempt, event)).as_slice() {
        [] => Ok(()),
        [one] => Err(ApiError::too_many_requests(one.as_str(), 0)),
        many => Err(ApiError::too_many_requests(format!("[{}]", many.join(", ")), 0)),
    }
}

/// Returns a message for each limit that had no token.
fn take_tokens(attempt: WriteRequest<'_>, event: &Object) -> Vec<String> {
    let rates = &attempt.settings.event_rates;
    let now_ms = timer::monotonic_ms();
    let mut reached = Vec::new();
    for (index, limit) in rates.limits.iter().enumerate() {
        let key = match limit.kind {
            Kind::Server => String::new(),
            Kind::Namespace => attempt.target.namespace.to_string(),
            Kind::User => attempt.context.user.name.clone(),
            Kind::SourceAndObject => source_and_object(event),
        };
        if !rates.take(index, &key, now_ms) {
            reached.push(format!("limit reached on type {:?} for key {key}", limit.kind));
        }
    }
    reached
}

fn source_and_object(event: &Object) -> String {
    let source = ["component", "host"].map(|field| object::text_at(event, &["source", field]));
    let object = ["kind", "namespace", "name", "uid", "apiVersion"]
        .map(|field| object::text_at(event, &["involvedObject", field]));
    [&source[..], &object[..]].concat().concat()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn buckets_fill_again() {
        let document = json!({"limits": [{"type": "User", "qps": 1, "burst": 2, "cacheSize": 2}]});
        let rates = EventRates::read(&into_object(document)).expect("good limits");
        let take = |key: &str, now_ms: u64| rates.take(0, key, now_ms);
        assert!(take("a", 0) && take("a", 0) && !take("a", 0));
        assert!(take("b", 0), "others have their own");
        assert!(!take("a", 500) && take("a", 1000) && !take("a", 1000));
        assert!(take("c", 1000), "there is always room");
        let bad = into_object(json!({"limits": [{"type": "User", "qps": 0, "burst": 2}]}));
        assert_eq!(EventRates::read(&bad).unwrap_err(), "limits[0].qps: must be positive");
    }
}
