//! Watches CRDs. Every core updates its catalog; one core also runs the CRD controller.

mod controller;

use std::collections::HashSet;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::select;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer;

use self::controller::CrdController;
use crate::crd::{GROUP, PLURAL};
use crate::registry::Registry;
use crate::catalog::Entry;
use crate::storage::Change;
use crate::storage::Stored;
use crate::storage::informer::{Event, Informer};

/// The delay before failed or unfinished work is retried.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// The wait when no work is pending. A change ends it early.
const IDLE: Duration = Duration::from_secs(60);

/// Watches CRDs until shutdown. `reconciles` is set on the one core that writes their status and
/// finalizes them.
pub async fn run(registry: &Rc<Registry>, shutdown: &Shutdown, reconciles: bool) {
    select(pin!(inform(registry, reconciles)), pin!(shutdown.requested())).await;
}

async fn inform(registry: &Rc<Registry>, reconciles: bool) {
    let Some(entry) = registry.catalog.entry(GROUP, "v1", PLURAL).cloned() else { return };
    let mut informer = Informer::new(&registry.storage, &entry.directory(""));
    let controller = reconciles.then(|| CrdController::new(registry, &entry));
    let mut handler =
        Handler { registry: registry.clone(), entry, controller, unlisted: HashSet::new() };
    loop {
        // Name conflicts can only be decided on a complete list.
        let busy = match &mut handler.controller {
            Some(controller) if informer.synced_revision().is_some() => {
                controller.reconcile().await
            }
            _ => false,
        };
        let wait = if busy { RETRY_AFTER } else { IDLE };
        if let Some(event) = timer::timeout(wait, informer.next()).await {
            handler.handle(event);
        }
    }
}

/// Applies CRD changes to the catalog and the controller.
struct Handler {
    registry: Rc<Registry>,
    /// The catalog entry of CRDs.
    entry: Rc<Entry>,
    controller: Option<CrdController>,
    /// The known CRDs that the list in progress has not contained so far.
    unlisted: HashSet<String>,
}

impl Handler {
    fn handle(&mut self, event: Event) {
        match event {
            Event::Listing => {
                self.unlisted = self.registry.catalog.definitions().into_iter().collect()
            }
            Event::Listed(items) => {
                for stored in items {
                    self.unlisted.remove(&name_of(&stored.key));
                    self.set(&stored);
                }
            }
            Event::Synced => {
                std::mem::take(&mut self.unlisted).iter().for_each(|name| self.remove(name));
                self.registry.catalog.set_syncing(false);
            }
            Event::Changed(changes) => {
                for Change { key, revision, value, .. } in changes {
                    match value {
                        Some(value) => {
                            self.set(&Stored { key, value, revision, stale: false, first: false })
                        }
                        None => self.remove(&name_of(&key)),
                    }
                }
            }
        }
    }

    fn set(&mut self, stored: &Stored) {
        let name = name_of(&stored.key);
        match self.registry.decode(&self.entry, stored) {
            Ok(definition) => {
                self.registry.catalog.set_definition(&definition);
                if let Some(controller) = &mut self.controller {
                    controller.set(&name, definition);
                }
            }
            Err(error) => {
                self.remove(&name);
                tracing::warn!(%error, %name, "not serving an unreadable CustomResourceDefinition");
            }
        }
    }

    fn remove(&mut self, name: &str) {
        self.registry.catalog.remove_definition(name);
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
