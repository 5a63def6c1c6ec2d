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
use mainstay_engine::runtime::cache::Holding;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer;

use self::controller::CrdController;
pub(crate) use self::parsed::ParsedDefinitions;
use self::parsed::{Parsed, Rows};
use crate::catalog::Entry;
use crate::client::Client;
use crate::crd::{GROUP, PLURAL, schema};
use crate::storage::informer::Event;
use crate::storage::informers::Informers;
use crate::storage::{Change, Stored};

/// The delay before failed or unfinished work is retried.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// The wait when no work is pending. A change ends it early.
const IDLE: Duration = Duration::from_secs(60);

/// Watches CRDs until shutdown. `reconciles` is set on the one core that writes their status and
/// finalizes them.
pub(crate) async fn run(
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
    let (mut informer, follower) =
        (client.lister().informer(&directory), informers.register(&directory));
    let controller = reconciles.then(|| CrdController::new(client, &entry));
    let (served, unlisted) = Default::default();
    let mut handler = Handler { client, entry, controller, parsed, served, unlisted };
    loop {
        // Name conflicts can only be decided on a complete list.
        let busy = match &mut handler.controller {
            Some(controller) if informer.synced_revision().is_some() => {
                controller.reconcile().await
            }
            _ => false,
        };
        let wait = if busy { RETRY_AFTER } else { IDLE };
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
}

impl Handler<'_> {
    async fn handle(&mut self, event: Event) {
        match event {
            Event::Listing => {
                self.unlisted = self.client.catalog().definitions().into_iter().collect()
            }
            Event::Listed(items) => {
                for stored in items {
                    self.unlisted.remove(&name_of(&stored.key));
                    self.set(&stored).await;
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
                        None => self.remove(&name_of(&key)),
                    }
                }
            }
        }
    }

    async fn set(&mut self, stored: &Stored) {
        let name = name_of(&stored.key);
        let (client, entry) = (self.client, self.entry.clone());
        let decode = async || {
            // A definition is served even if there is no room for it in the background.
            let decoded = client.lister().decode_any(&entry, stored).await;
            decoded
                .or_else(|_| client.lister().decode(&entry, stored))
                .map_err(|error| error.to_string())
        };
        let (parsed, mut decoded) = (self.parsed.of(stored), None);
        let building = async { Ok(Rows::of(decoded.insert(decode().await?).clone()).await) };
        match parsed.get_or_build(building).await {
            Ok(rows) => {
                let (copy, memory) = Holding::measure(schema::OWNER, || rows.all.clone());
                client.catalog().set_rows(&name, &stored.revision.to_string(), || copy);
                if let Some(controller) = &mut self.controller {
                    if decoded.is_none() {
                        decoded = decode().await.ok();
                    }
                    if let Some(definition) = decoded {
                        controller.set(&name, definition);
                    }
                }
                self.served.insert(name, (parsed.clone(), memory));
            }
            Err(error) => {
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
