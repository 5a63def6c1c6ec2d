//! The `APIService` informer. One core runs it and publishes the result to all cores.

use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::select;
use mainstay_kube_base::derived::{Share, Shortage};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_net::client::{TlsFiles, TlsOptions};
use mainstay_runtime::cache::Holding;
use mainstay_runtime::memory::budget_bytes;
use mainstay_runtime::timer;

use super::{GROUP, PLURAL, Remote, describe, objects};
use crate::server::Kube;

/// How often the discovery documents of aggregated servers are refreshed.
const DESCRIBE_INTERVAL: Duration = Duration::from_secs(60);

/// How soon an available server is asked again if its discovery data is still missing.
const DESCRIBE_AGAIN: Duration = Duration::from_secs(5);

/// The delay after a failure.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Runs the informer until shutdown.
pub(crate) async fn run(kube: &Rc<Kube>) {
    if objects::entry(kube.client(), GROUP, PLURAL).is_err() {
        // `--runtime-config` disables APIServices.
        return kube.shared.aggregated.publish(Vec::new());
    }
    let files = TlsFiles::new(kube.options.aggregation.tls.clone());
    let mut memory = describe::DocumentMemory::new(budget_bytes());
    Shortage::declare(Share::ApiServices.owner());
    let mut room = Room { held: Holding::new(Share::ApiServices.owner(), 0), shortage: None };
    while !kube.shutdown.is_requested() {
        if let Err(error) = list_and_watch(kube, &files, &mut memory, &mut room).await {
            tracing::warn!(%error, "APIService watch failed, relisting");
        }
        if timer::wait_timeout(RETRY_AFTER, kube.shutdown.requested()).await.is_some() {
            return;
        }
    }
}

/// The memory of the APIServices that were read last.
struct Room {
    held: Holding,
    shortage: Option<Shortage>,
}

async fn list_and_watch(
    kube: &Rc<Kube>,
    files: &TlsFiles,
    memory: &mut describe::DocumentMemory,
    room: &mut Room,
) -> Result<(), ApiError> {
    let client = kube.client();
    let directory = objects::entry(client, GROUP, PLURAL)?.directory("");
    let mut informer = client.lister().informer(&directory);
    select(pin!(informer.changed()), pin!(kube.shutdown.requested())).await;
    let mut described_at_ms = 0;
    let mut is_retry = false;
    while !kube.shutdown.is_requested() {
        let mut remotes = read(kube, files, room).await?;
        memory.retain(&remotes);
        // Publish the routes first, because fetching discovery may take a while.
        kube.shared.aggregated.publish(remotes.iter().cloned().map(Arc::new).collect());
        let now_ms = timer::monotonic_ms();
        let is_time = now_ms >= described_at_ms + DESCRIBE_INTERVAL.as_millis() as u64;
        if is_time {
            described_at_ms = now_ms;
        }
        for remote in &mut remotes {
            if remote.is_available && (is_time || remote.described.is_none()) {
                match describe::fetch_description(kube, remote, memory).await {
                    Ok(described) => remote.described = Some(Arc::new(described)),
                    Err(_) if is_retry && !is_time => {}
                    Err(error) => tracing::warn!(
                        "failed to fetch the discovery document of {}: {error}",
                        remote.name
                    ),
                }
            }
        }
        let is_missing = |remote: &Remote| remote.is_available && remote.described.is_none();
        let pause = if remotes.iter().any(is_missing) { DESCRIBE_AGAIN } else { DESCRIBE_INTERVAL };
        kube.shared.aggregated.publish(remotes.into_iter().map(Arc::new).collect());
        let changed = pin!(informer.changed());
        let stopped = pin!(kube.shutdown.requested());
        is_retry = timer::wait_timeout(pause, select(changed, stopped)).await.is_none();
    }
    Ok(())
}

/// Lists the remote APIServices, keeping their known discovery documents.
async fn read(kube: &Kube, files: &TlsFiles, room: &mut Room) -> Result<Vec<Remote>, ApiError> {
    let known = kube.shared.aggregated.remotes();
    let own = files.options();
    let services = objects::outlines(kube.client()).await?;
    room.held.set(services.weight);
    let begin =
        || Shortage::begin(Share::ApiServices.owner(), "APIServices are left out. Delete some");
    room.shortage = services.lacks_some.then(|| room.shortage.take().unwrap_or_else(begin));
    let remotes = services.all.iter().filter_map(|service| {
        let mut remote = remote(service, &own)?;
        let before = known.iter().find(|one| one.name == remote.name);
        remote.described = before.and_then(|before| before.described.clone());
        Some(remote)
    });
    Ok(remotes.collect())
}

/// Whether the APIService points to another server.
pub(super) fn is_remote(service: &Object) -> bool {
    object::at(service, &["spec", "service"]).is_some_and(|service| service.is_object())
}

/// Parses a remote APIService; `None` for a local one. `own` holds the proxy client certificate.
pub(super) fn remote(service: &Object, own: &TlsOptions) -> Option<Remote> {
    let at = |path: &[&str]| object::text_at(service, path).to_owned();
    if !is_remote(service) {
        return None;
    }
    let name = at(&["spec", "service", "name"]);
    let namespace = at(&["spec", "service", "namespace"]);
    let bundle = STANDARD.decode(at(&["spec", "caBundle"])).unwrap_or_default();
    let unverified = object::at(service, &["spec", "insecureSkipTLSVerify"]);
    let port = object::integer_at(service, &["spec", "service", "port"]);
    let conditions = object::list_at(service, &["status", "conditions"]).iter();
    let mut available = conditions.filter(|one| one["type"] == "Available");
    Some(Remote {
        name: object::name(service).to_owned(),
        group: at(&["spec", "group"]),
        version: at(&["spec", "version"]),
        group_priority: object::integer_at(service, &["spec", "groupPriorityMinimum"]),
        version_priority: object::integer_at(service, &["spec", "versionPriority"]),
        port: u16::try_from(port).ok().filter(|port| *port > 0).unwrap_or(443),
        tls: Arc::new(TlsOptions {
            common_name: None,
            authorities: (!bundle.is_empty()).then_some(bundle),
            server_name: Some(format!("{name}.{namespace}.svc")),
            unverified: unverified.is_some_and(|value| value == true),
            certificate: own.certificate.clone(),
            key: own.key.clone(),
            http2: true,
        }),
        namespace,
        service: name,
        is_available: available.any(|one| one["status"] == "True"),
        described: None,
    })
}
