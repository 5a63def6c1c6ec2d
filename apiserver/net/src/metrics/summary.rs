//! What the status page shows besides metrics: the members and the largest key prefixes.

use std::sync::{Arc, Mutex, PoisonError};

use mainstay_engine::Store;
use mainstay_engine::request::PrefixUsage;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;
use serde_json::{Value, json};

use crate::limits::{SUMMARY_PREFIXES, SUMMARY_SCAN_INTERVAL_MS};

/// Which key prefixes a client may see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Prefixes {
    All,
    /// Only those of Kubernetes, which name resources and no objects.
    OfKubernetes,
}

/// When the last scan of all keys began, and the latest result.
type Scan = Option<(u64, Arc<[PrefixUsage]>)>;

static SCAN: ServerLocal<Mutex<Scan>> = ServerLocal::new(Mutex::default);

/// The JSON of `/metrics?view=summary`.
pub async fn summary(store: Option<&Store>, visible: Prefixes) -> String {
    let Some(store) = store else { return json!({"members": [], "prefixes": []}).to_string() };
    let (own, leader) = (store.member_id(), store.leader());
    let describe = |id: u64, name: &str, is_learner: bool| {
        let role = match () {
            () if id == leader => "leader",
            () if is_learner => "learner",
            () => "follower",
        };
        json!({"id": format!("{id:x}"), "name": name, "role": role, "isLocal": id == own})
    };
    let known = store.members(false).await.unwrap_or_default();
    let mut members: Vec<Value> =
        known.iter().map(|member| describe(member.id, &member.name, member.is_learner)).collect();
    // A standalone member has an internal ID in that list.
    if known.len() <= 1 && !known.iter().any(|member| member.id == own) {
        members = vec![describe(own, "", false)];
    }
    let usage = usage(store).await;
    let is_visible =
        |one: &&PrefixUsage| visible == Prefixes::All || one.prefix.starts_with(b"/registry/");
    let describe = |one: &PrefixUsage| json!({"prefix": String::from_utf8_lossy(&one.prefix), "keys": one.keys, "bytes": one.bytes});
    let prefixes: Vec<Value> = usage.iter().filter(is_visible).map(describe).collect();
    json!({"members": members, "prefixes": prefixes}).to_string()
}

/// However many pages are open, the keys are scanned at most once per interval.
async fn usage(store: &Store) -> Arc<[PrefixUsage]> {
    let scan = SCAN.get();
    let lock = || scan.lock().unwrap_or_else(PoisonError::into_inner);
    let now_ms = timer::monotonic_ms();
    match &mut *lock() {
        Some((at_ms, usage)) if now_ms < *at_ms + SUMMARY_SCAN_INTERVAL_MS => return usage.clone(),
        Some((at_ms, _)) => *at_ms = now_ms,
        none => *none = Some((now_ms, Arc::from([]))),
    }
    let usage: Arc<[_]> =
        store.usage_by_prefix(2, SUMMARY_PREFIXES).await.unwrap_or_default().into();
    *lock() = Some((now_ms, usage.clone()));
    usage
}
