//! What the status page shows besides metrics: the members, the largest key prefixes, and warnings.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

mod lag;
mod limits;
pub mod newer_programs;

use std::sync::Arc;

use crate::limits::{SUMMARY_LAG_INTERVAL_MS, SUMMARY_PREFIXES, SUMMARY_SCAN_INTERVAL_MS};
use mainstay_engine::Store;
use mainstay_engine::request::PrefixUsage;
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;
use serde_json::{Value, json};

use crate::lag::Lags;

/// Which key prefixes a client may see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Prefixes {
    All,
    /// Only those of Kubernetes, which name resources and no objects.
    OfKubernetes,
}

/// When the last measurement began, and the latest result.
type Latest<T> = Lock<Option<(u64, Arc<T>)>>;

static SCAN: ServerLocal<Latest<Vec<PrefixUsage>>> = ServerLocal::new(Lock::default);
static LAGS: ServerLocal<Latest<Lags>> = ServerLocal::new(Lock::default);

/// The JSON of `/metrics?view=summary`.
pub async fn summary(store: Option<&Store>, visible: Prefixes) -> String {
    let warnings = newer_programs::warnings();
    let Some(store) = store else {
        return json!({"members": [], "prefixes": [], "warnings": warnings}).to_string();
    };
    let own = store.member_id();
    let leader = store.leader();
    let known = store.members(false).await.unwrap_or_default();
    let peers = known.iter().map(|member| member.id).filter(|_| known.len() > 1);
    let lags =
        at_most_every(SUMMARY_LAG_INTERVAL_MS, &LAGS.get(), lag::measure(store, peers)).await;
    let describe = |id: u64, name: &str, is_learner: bool| {
        let role = match () {
            () if id == leader => "leader",
            () if is_learner => "learner",
            () => "follower",
        };
        json!({"id": format!("{id:x}"), "name": name, "role": role, "isLocal": id == own, "lagRevisions": lags.get(&id)})
    };
    let mut members: Vec<Value> =
        known.iter().map(|member| describe(member.id, &member.name, member.is_learner)).collect();
    // A standalone member has an internal ID in that list.
    if known.len() <= 1 && !known.iter().any(|member| member.id == own) {
        members = vec![describe(own, "", false)];
    }
    let scan = async { store.usage_by_prefix(2, SUMMARY_PREFIXES).await.unwrap_or_default() };
    let usage = at_most_every(SUMMARY_SCAN_INTERVAL_MS, &SCAN.get(), scan).await;
    let is_visible =
        |one: &&PrefixUsage| visible == Prefixes::All || one.prefix.starts_with(b"/registry/");
    let describe = |one: &PrefixUsage| json!({"prefix": String::from_utf8_lossy(&one.prefix), "keys": one.keys, "bytes": one.bytes});
    let prefixes: Vec<Value> = usage.iter().filter(is_visible).map(describe).collect();
    json!({"members": members, "prefixes": prefixes, "warnings": warnings}).to_string()
}

/// However many pages are open, `measure` runs at most once per interval.
async fn at_most_every<T: Default>(
    interval_ms: u64,
    latest: &Latest<T>,
    measure: impl Future<Output = T>,
) -> Arc<T> {
    let lock = || latest.lock();
    let now_ms = timer::monotonic_ms();
    match &mut *lock() {
        Some((at_ms, result)) if now_ms < *at_ms + interval_ms => return result.clone(),
        Some((at_ms, _)) => *at_ms = now_ms,
        none => *none = Some((now_ms, Arc::default())),
    }
    let result = Arc::new(measure.await);
    *lock() = Some((now_ms, result.clone()));
    result
}
