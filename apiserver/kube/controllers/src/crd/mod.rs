//! Watches CRDs. Every core updates its catalog with resources that are built once; one core
//! also runs the CRD controller.

mod controller;
mod parsed;
mod writer;

use std::collections::{HashMap, HashSet};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, OptionFuture, select};
use mainstay_machinery::object;
use mainstay_runtime::cache::Holding;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use self::controller::CrdController;
pub use self::parsed::ParsedDefinitions;
use self::parsed::{Parsed, Rows};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::crd::{GROUP, PLURAL};
use mainstay_kube_base::derived::{LeftOut, Share};
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::storage::informer::Event;
use mainstay_kube_base::storage::informers::Informers;
use mainstay_kube_base::storage::{Change, Stored};

/// The delay before failed or unfinished work is retried.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// The wait when no work is pending. A change ends it early.
const IDLE: Duration = Duration::from_secs(60);

/// Watches CRDs until shutdown. `reconciles` is set on the one core that writes their status and
/// finalizes them.
pub async fn run(
    client: &dyn Client,
    parsed: &ParsedDefinitions,
    informers: &Informers,
    shutdown: &Shutdown,
    reconciles: bool,
) {
    select(pin!(inform(client, parsed, informers, reconciles)), pin!(shutdown.requested())).await;
}

async fn inform(
    client: &dyn Client,
    parsed: &ParsedDefinitions,
    informers: &Informers,
    reconciles: bool,
) {
    let Some(entry) = client.catalog().entry(GROUP, "v1", PLURAL).cloned() else { return };
    let directory = entry.directory("");
    let mut informer = client.lister().informer(&directory);
    let follower = informers.register(&directory);
    let controller = reconciles.then(|| CrdController::new(client, &entry));
    let (served, unlisted) = Default::default();
    let left_out = LeftOut::new(Share::Definitions);
    let mut handler = Handler { client, entry, controller, parsed, served, unlisted, left_out };
    loop {
        // Name conflicts can only be decided on a complete list.
        let busy = match &mut handler.controller {
            Some(controller) if informer.synced_revision().is_some() => {
                controller.reconcile().await
            }
            _ => false,
        };
        if informer.synced_revision().is_some() {
            handler.load_what_fits().await;
        }
        let wait = if busy || !handler.left_out.is_empty() { RETRY_AFTER } else { IDLE };
        let next = async {
            let cleanups =
                OptionFuture::from(handler.controller.as_mut().map(CrdController::run_cleanups));
            match select(pin!(informer.next()), pin!(cleanups)).await {
                Either::Left((event, _)) => event,
                Either::Right((_, event)) => event.await,
            }
        };
        if let Some(event) = timer::wait_timeout(wait, next).await {
            handler.handle(event).await;
            follower.applied(informer.delivered_revision());
        }
    }
}

/// Applies CRD changes to the catalog and the controller.
struct Handler<'a> {
    client: &'a dyn Client,
    /// The catalog entry of CRDs.
    entry: Rc<Entry>,
    controller: Option<CrdController<'a>>,
    parsed: &'a ParsedDefinitions,
    /// The versions in this core's catalog, by name.
    served: HashMap<String, (Arc<Parsed>, Holding)>,
    /// The known CRDs that the list in progress has not contained so far.
    unlisted: HashSet<String>,
    left_out: LeftOut,
}

impl Handler<'_> {
    async fn handle(&mut self, event: Event) {
        match event {
            Event::Listing => {
                self.left_out.doubt();
                self.unlisted = self.client.catalog().definitions().into_iter().collect()
            }
            Event::Listed(items) => {
                for item in items {
                    self.unlisted.remove(&name_of(item.key()));
                    self.set(&item.load()).await;
                }
            }
            Event::Synced => {
                std::mem::take(&mut self.unlisted).iter().for_each(|name| self.remove(name));
                self.client.catalog().set_syncing(false);
            }
            Event::Changed(changes) => {
                for Change { key, revision, value, .. } in changes {
                    match value {
                        Some(value) => {
                            self.set(&Stored { key, value, revision, stale: false, first: false })
                                .await
                        }
                        None => {
                            self.left_out.forget(&key);
                            self.remove(&name_of(&key));
                        }
                    }
                }
            }
        }
    }

    /// A failed read is repeated in the next round.
    async fn load_what_fits(&mut self) {
        for key in self.left_out.fitting() {
            match self.client.lister().record(&self.entry, &key, Read::Quorum).await {
                Ok(Some(stored)) => self.set(&stored).await,
                Ok(None) => self.left_out.forget(&key),
                Err(_) => return,
            }
        }
    }

    async fn set(&mut self, stored: &Stored) {
        let name = name_of(&stored.key);
        let client = self.client;
        let entry = self.entry.clone();
        let decode = async || {
            // A definition is served even if there is no room for it in the background.
            let decoded = client.lister().decode_any(&entry, stored).await;
            decoded
                .or_else(|_| client.lister().decode(&entry, stored))
                .map_err(|error| error.to_string())
        };
        let parsed = self.parsed.of(stored);
        let mut decoded = None;
        let building = async { Ok(Rows::of(decoded.insert(decode().await?).clone()).await) };
        match parsed.get_or_build(building).await {
            Ok(rows) => {
                // The types that requests have built since must not displace a definition that is in use.
                let is_in_use = self.served.contains_key(&name) && !Share::Definitions.is_short();
                let is_served = is_in_use || self.left_out.admits(&stored.key, rows.weight);
                if is_served {
                    let (copy, memory) = Share::Definitions.hold(|| rows.all.clone());
                    let memory = memory.and(copy.len() * size_of::<Entry>());
                    client.catalog().set_rows(&name, &stored.revision.to_string(), || copy);
                    self.served.insert(name.clone(), (parsed.clone(), memory));
                } else {
                    self.remove(&name);
                }
                if let Some(controller) = &mut self.controller {
                    if decoded.is_none() {
                        decoded = decode().await.ok();
                    }
                    // One that is left out can still be deleted.
                    if let Some(definition) =
                        decoded.filter(|one| is_served || object::is_being_deleted(one))
                    {
                        controller.set(&name, definition, stored.value.len());
                    }
                }
            }
            Err(error) => {
                self.left_out.forget(&stored.key);
                self.remove(&name);
                tracing::warn!(%error, %name, "not serving an unreadable CustomResourceDefinition");
            }
        }
    }

    fn remove(&mut self, name: &str) {
        self.client.catalog().remove_definition(name);
        self.served.remove(name);
        if let Some(controller) = &mut self.controller {
            controller.remove(name);
        }
    }
}

/// The last segment of a storage key.
fn name_of(key: &[u8]) -> String {
    let name = key.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
    String::from_utf8_lossy(name).into_owned()
}
