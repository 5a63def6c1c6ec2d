//! The controller that registers `APIService` objects for local APIs and updates all conditions. It
//! runs on one member.

use std::collections::HashMap;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::select;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_net::client::TlsFiles;
use mainstay_runtime::timer;

use super::register::{self, Registered, Step};
use super::{GROUP, PLURAL, availability, informer, objects};
use crate::limits::STARTUP_WAIT;
use crate::server::{Kube, startup};

/// The interval for rechecking an available server, as in kube-apiserver.
const CHECK_INTERVAL_MS: u64 = 30_000;

/// The interval for an unavailable one, whose Service may appear at any time.
const RECHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Definitions that are installed together are registered in one round.
const DEFINITIONS_DELAY: Duration = Duration::from_millis(50);

/// Concurrent availability checks.
const AT_ONCE: usize = 16;

/// Runs until dropped or shutdown. Does nothing if `--runtime-config` disables APIServices.
pub(crate) async fn run(kube: &Rc<Kube>) {
    if objects::entry(kube.client(), GROUP, PLURAL).is_err() {
        return kube.shutdown.requested().await;
    }
    let files = TlsFiles::new(kube.options.aggregation.tls.clone());
    let mut registered = Registered::default();
    while !kube.shutdown.is_requested() {
        if let Err(error) = work(kube, &files, &mut registered).await {
            tracing::warn!(%error, "APIServices, will retry");
        }
        if timer::wait_timeout(RECHECK_INTERVAL, kube.shutdown.requested()).await.is_some() {
            return;
        }
    }
}

async fn work(
    kube: &Rc<Kube>,
    files: &TlsFiles,
    registered: &mut Registered,
) -> Result<(), ApiError> {
    let client = kube.client();
    // Until then, the APIServices of custom resources look as if their definitions were gone.
    if !startup::wait(kube, STARTUP_WAIT, |kube| kube.reader.catalog.is_synced()).await {
        return Ok(());
    }
    let directory = objects::entry(client, GROUP, PLURAL)?.directory("");
    let mut informer = client.lister().informer(&directory);
    select(pin!(informer.changed()), pin!(kube.shutdown.requested())).await;
    // When each server last passed its check.
    let mut checked_ms: HashMap<String, u64> = HashMap::new();
    while !kube.shutdown.is_requested() {
        let definitions = client.catalog().next_change();
        let services = objects::outlines(client).await?.all;
        let steps = registered.steps(&register::desired(client.catalog()), &services);
        drop(services);
        // Objects that have no room must not keep the others from being checked.
        let mut created = Ok(());
        for step in steps {
            match step {
                Step::Create(_) if created.is_err() => {}
                Step::Create(service) => created = objects::create(client, service).await,
                Step::Update(service) => objects::update(client, &service).await?,
                Step::Delete(service) => objects::delete(client, &service).await?,
            }
        }
        let services = objects::outlines(client).await?.all;
        check_all(kube, files, &services, &mut checked_ms).await?;
        created?;
        let has_remotes = services.into_iter().any(|service| informer::is_remote(&service));
        let redefined = pin!(async {
            definitions.requested().await;
            timer::sleep(DEFINITIONS_DELAY).await;
        });
        let changed = pin!(informer.changed());
        let stopped = pin!(kube.shutdown.requested());
        let woken = select(select(changed, stopped), redefined);
        // Services change without any event on these objects.
        if has_remotes {
            timer::wait_timeout(RECHECK_INTERVAL, woken).await;
        } else {
            woken.await;
        }
    }
    Ok(())
}

/// Updates the conditions of all objects.
async fn check_all(
    kube: &Kube,
    files: &TlsFiles,
    services: &[Object],
    checked_ms: &mut HashMap<String, u64>,
) -> Result<(), ApiError> {
    let now_ms = timer::monotonic_ms();
    checked_ms.retain(|_, at_ms| *at_ms + CHECK_INTERVAL_MS > now_ms);
    let own = files.options();
    let mut remotes = Vec::new();
    for service in services {
        match informer::remote(service, &own) {
            None => objects::set_condition(kube.client(), service, &availability::local()).await?,
            // The key includes the spec, so a changed spec is checked immediately.
            Some(remote) if remote.is_available && checked_ms.contains_key(&key(service)) => {}
            Some(remote) => remotes.push((service, remote)),
        }
    }
    let checks = remotes
        .into_iter()
        .map(async |(service, remote)| (service, availability::check(kube, &remote).await));
    let mut checks = futures_util::stream::iter(checks).buffer_unordered(AT_ONCE);
    while let Some((service, condition)) = checks.next().await {
        if condition.is_available {
            checked_ms.insert(key(service), timer::monotonic_ms());
        }
        objects::set_condition(kube.client(), service, &condition).await?;
    }
    Ok(())
}

/// Identifies an object and its spec.
fn key(service: &Object) -> String {
    let spec = service.get("spec").map(ToString::to_string).unwrap_or_default();
    format!("{} {spec}", object::uid(service))
}
