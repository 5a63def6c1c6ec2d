//! Watches CRDs. Every core updates its catalog; one core also runs the CRD controller.

use std::collections::HashSet;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::{Either, select};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer;
use mainstay_machinery::status::ApiError;
use mainstay_net::log;
use mainstay_net::log::LogLevel;

use super::controller::CrdController;
use super::{GROUP, PLURAL};
use crate::registry::catalog::Entry;
use crate::registry::{Registry, storage_error};
use crate::storage::{ChangeStream, Changes, StorageError, Stored};

/// The delay before failed or unfinished work is retried.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// The wait when no work is pending. A change ends it early.
const IDLE: Duration = Duration::from_secs(60);

/// Watches CRDs until shutdown. `reconciles` is set on the one core that writes their status and
/// finalizes them.
pub async fn run(registry: &Rc<Registry>, shutdown: &Shutdown, reconciles: bool) {
    while !shutdown.is_requested() {
        if let Err(error) = list_and_watch(registry, shutdown, reconciles).await {
            log::write(
                LogLevel::Warn,
                format_args!("watch of CustomResourceDefinitions failed, relisting: {error}"),
            );
        }
        if timer::timeout(RETRY_AFTER, shutdown.requested()).await.is_some() {
            return;
        }
    }
}

async fn list_and_watch(
    registry: &Rc<Registry>,
    shutdown: &Shutdown,
    reconciles: bool,
) -> Result<(), ApiError> {
    let Some(entry) = registry.catalog.entry(GROUP, "v1", PLURAL).cloned() else { return Ok(()) };
    let controller = reconciles.then(|| CrdController::new(registry, &entry));
    let mut handler = Handler { registry: registry.clone(), entry, controller };
    let directory = handler.entry.directory("");
    let storage = registry.storage.clone();
    let start = storage.revision(directory.as_bytes()) + 1;
    let mut changes =
        storage.watch(directory.as_bytes(), false, start).await.map_err(storage_error)?;
    let read = handler.read_all(directory.as_bytes()).await?;
    loop {
        let busy = match &mut handler.controller {
            Some(controller) => controller.reconcile().await,
            None => false,
        };
        let wait = if busy { RETRY_AFTER } else { IDLE };
        match timer::timeout(wait, next_or_stop(&mut *changes, shutdown)).await {
            Some(Some(Ok(batch))) => {
                let new = batch.changes.into_iter().filter(|change| change.revision > read);
                for change in new {
                    match change.value {
                        Some(value) => handler.set(&Stored {
                            key: change.key,
                            value,
                            revision: change.revision,
                            stale: false,
                            first: false,
                        }),
                        None => handler.remove(&name_of(&change.key)),
                    }
                }
            }
            Some(Some(Err(error))) => return Err(storage_error(error)),
            Some(None) => return Ok(()),
            None => {}
        }
    }
}

/// The next batch of changes; `None` on shutdown.
async fn next_or_stop(
    changes: &mut dyn ChangeStream,
    shutdown: &Shutdown,
) -> Option<Result<Changes, StorageError>> {
    match select(changes.next(), pin!(shutdown.requested())).await {
        Either::Left((changes, _)) => Some(changes),
        Either::Right(_) => None,
    }
}

/// Applies CRD changes to the catalog and the controller.
struct Handler {
    registry: Rc<Registry>,
    /// The catalog entry of CRDs.
    entry: Rc<Entry>,
    controller: Option<CrdController>,
}

impl Handler {
    /// Replaces the known CRDs with a fresh list and returns its revision.
    async fn read_all(&mut self, directory: &[u8]) -> Result<i64, ApiError> {
        let storage = self.registry.storage.clone();
        let page = storage.range(directory, directory, 0, 0).await.map_err(storage_error)?;
        let listed: HashSet<String> =
            page.items.iter().map(|stored| name_of(&stored.key)).collect();
        for name in self.registry.catalog.definitions() {
            if !listed.contains(&name) {
                self.remove(&name);
            }
        }
        page.items.iter().for_each(|stored| self.set(stored));
        Ok(page.revision)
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
                let text = format_args!(
                    "cannot decode CustomResourceDefinition {name}, not serving it: {error}"
                );
                log::write(LogLevel::Warn, text);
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
