//! A server's summary of itself, for the status page and `mainstayctl status`. Every listener serves the same.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

pub mod health;
mod lag;
mod limits;
mod load;
pub mod newer_programs;

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use mainstay_engine::Store;
use mainstay_engine::cluster::MemberInfo;
use mainstay_engine::request::PrefixUsage;
use mainstay_net::readiness::Condition;
use mainstay_net::serving::{Service, Serving};
use mainstay_pki::Shared;
use mainstay_pki::bundle::Expiry;
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::{blocking, timer};
use serde_json::json;
use time::OffsetDateTime;

use crate::health::{Certificate, Health, Member};
use crate::lag::Lags;
use crate::limits::{
    RENEWAL_GRACE, SUMMARY_INTERVAL_MS, SUMMARY_PREFIXES, SUMMARY_SCAN_INTERVAL_MS,
};

/// What a summary needs besides the store.
#[derive(Default)]
pub struct Sources {
    pub serving: Arc<Serving>,
    /// The readiness check of a member's keys.
    pub keys: Option<Arc<Condition>>,
    /// The data directory, if it has generated keys.
    pub data_dir: Option<PathBuf>,
    /// The further files with certificates.
    pub certificates: Vec<PathBuf>,
    pub of_etcd: Option<OfEtcd>,
}

/// Adds the alarms, the backups and the connections to the members.
pub type OfEtcd = Box<dyn Fn(&Store, &mut Health) + Send + Sync>;

#[derive(Default)]
struct State {
    sources: OnceLock<Sources>,
    unapplied_manifests: Lock<Vec<String>>,
    scan: Latest<Vec<PrefixUsage>>,
    lags: Latest<Lags>,
    load: Latest<String>,
}

static STATE: ServerLocal<State> = ServerLocal::new(State::default);

/// Only a server's first call has an effect.
pub fn set_sources(sources: Sources) {
    STATE.get().sources.get_or_init(|| sources);
}

/// The reasons are only in the log, since they may quote a Secret.
pub fn set_unapplied_manifests(paths: Vec<&Path>) {
    let warning = |path: &&Path| {
        format!("the manifests in {} are not all applied; the log says why", path.display())
    };
    *STATE.get().unapplied_manifests.lock() = paths.iter().map(warning).collect();
}

/// Which key prefixes a client may see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Prefixes {
    All,
    /// Only those of Kubernetes, which name resources and no objects.
    OfKubernetes,
}

/// When the last measurement began, and the latest result.
type Latest<T> = Lock<Option<(u64, Arc<T>)>>;

/// The JSON of `/metrics?view=summary`: the [`Health`] and, unless `prefixes` is `None`, the figures that
/// only the page shows.
pub async fn summary(store: Option<&Store>, prefixes: Option<Prefixes>) -> String {
    let state = STATE.get();
    let mut summary = json!(health(&state, store).await);
    let Some(visible) = prefixes else { return summary.to_string() };
    let load = at_most_every(SUMMARY_INTERVAL_MS, &state.load, blocking(load::of_kubernetes)).await;
    summary["metrics"] = load.as_str().into();
    let scan = async {
        let Some(store) = store else { return Vec::new() };
        store.usage_by_prefix(2, SUMMARY_PREFIXES).await.unwrap_or_default()
    };
    let usage = at_most_every(SUMMARY_SCAN_INTERVAL_MS, &state.scan, scan).await;
    let is_visible =
        |one: &&PrefixUsage| visible == Prefixes::All || one.prefix.starts_with(b"/registry/");
    let describe = |one: &PrefixUsage| json!({"prefix": String::from_utf8_lossy(&one.prefix), "keys": one.keys, "bytes": one.bytes});
    summary["prefixes"] = usage.iter().filter(is_visible).map(describe).collect();
    summary.to_string()
}

async fn health(state: &Arc<State>, store: Option<&Store>) -> Health {
    let now = OffsetDateTime::from(timer::wall_clock());
    let own = state.clone();
    let mut health =
        blocking(move || of_files(own.sources.get_or_init(Sources::default), now)).await;
    let sources = state.sources.get_or_init(Sources::default);
    if let Some(store) = store {
        health.raft_index = store.status().raft_index;
        health.members = members(state, store).await;
        sources.of_etcd.iter().for_each(|add| add(store, &mut health));
    }
    let serving = &sources.serving;
    health.state = serving.state().name().to_owned();
    let mut warnings =
        Vec::from_iter((!serving.serves(Service::Readiness)).then(|| serving.describe()));
    warnings.extend(
        store
            .and_then(Store::obstacle)
            .map(|obstacle| format!("this member makes no progress: {obstacle}")),
    );
    warnings.extend(sources.keys.as_ref().and_then(|keys| keys.result().err()));
    warnings.extend(health.derived_warnings());
    warnings.append(&mut health.warnings);
    warnings.extend(state.unapplied_manifests.lock().clone());
    warnings.extend(newer_programs::warnings());
    Health { warnings, ..health }
}

/// The part of the health that is in the files of certificates and keys.
fn of_files(sources: &Sources, now: OffsetDateTime) -> Health {
    let mut health = Health { now: now.unix_timestamp(), ..Health::default() };
    // The server's own certificates are all renewed together with the administrator's.
    let generated = sources
        .data_dir
        .iter()
        .flat_map(|path| ["pki/ca.crt", "pki/admin.crt"].map(|name| path.join(name)));
    let mut files = Vec::from_iter(generated.chain(sources.certificates.iter().cloned()));
    files.sort();
    files.dedup();
    for file in &files {
        for expiry in Expiry::of(mainstay_text::read_ascii(file).unwrap_or_default().as_bytes()) {
            if now
                >= expiry.warn_from
                    + ((expiry.not_after - expiry.warn_from) / 2_i32).min(RENEWAL_GRACE)
            {
                health.warnings.push(expiry.describe(file, now));
            }
            let expires = expiry.not_after.unix_timestamp();
            health.certificates.push(Certificate { file: file.display().to_string(), expires });
        }
    }
    let keys = sources.data_dir.as_ref().and_then(|path| Shared::read(path).ok().flatten());
    health.next_steps = keys.map(|keys| keys.next_commands()).unwrap_or_default();
    health
}

async fn members(state: &State, store: &Store) -> Vec<Member> {
    let own = store.member_id();
    let leader = store.leader();
    let mut known = store.members(false).await.unwrap_or_default();
    let peers = known.iter().map(|member| member.id).filter(|_| known.len() > 1);
    let lags = at_most_every(SUMMARY_INTERVAL_MS, &state.lags, lag::measure(store, peers)).await;
    // A standalone member has an internal ID in that list.
    if known.len() <= 1 && !known.iter().any(|member| member.id == own) {
        known = vec![MemberInfo { id: own, ..MemberInfo::default() }];
    }
    let describe = |MemberInfo { id, name, client_urls, is_learner, .. }| {
        let role = match () {
            () if id == leader => "leader",
            () if is_learner => "learner",
            () => "follower",
        };
        Member {
            id: format!("{id:x}"),
            name,
            role: role.to_owned(),
            is_local: id == own,
            is_connected: id == own,
            lag_revisions: lags.get(&id).copied(),
            client_urls,
        }
    };
    known.into_iter().map(describe).collect()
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
