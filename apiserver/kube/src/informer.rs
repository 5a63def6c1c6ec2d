//! Informer: lists a resource, watches it, and relists after an error.

use std::collections::BTreeSet;
use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, join_all, select};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_net::log;
use mainstay_net::log::LogLevel;

use super::registry::catalog::Entry;
use super::registry::{Registry, storage_error};

const RETRY_AFTER: Duration = Duration::from_millis(500);
/// Objects read per page.
const CHUNK: usize = 500;

/// Namespaces and names.
pub type Names = BTreeSet<(String, String)>;

/// An informer event.
pub enum Event<'a> {
    /// An object of the initial list.
    Found(&'a Object),
    /// The list is complete: any object that is not named here no longer exists.
    Only(&'a Names),
    Set(&'a Object),
    /// The last state of a deleted object.
    Removed(&'a Object),
}

/// Calls `apply` for every object of the given resources and for every change, until shutdown.
pub async fn run(
    registry: &Registry,
    shutdown: &Shutdown,
    group: &str,
    plurals: &[&str],
    apply: impl Fn(&Entry, Event<'_>),
) {
    let inform = |plural: &&str| {
        let entry = registry.catalog.entry(group, "v1", plural).cloned();
        let apply = &apply;
        async move {
            let Some(entry) = entry else { return };
            while !shutdown.is_requested() {
                let deliver = |change: Event<'_>| apply(&entry, change);
                if let Err(error) = list_and_watch(registry, shutdown, &entry, &deliver).await {
                    let plural = &entry.resource.plural;
                    log::write(
                        LogLevel::Warn,
                        format_args!("relisting {plural} after an error: {error}"),
                    );
                }
                if timer::timeout(RETRY_AFTER, shutdown.requested()).await.is_some() {
                    return;
                }
            }
        }
    };
    join_all(plurals.iter().map(inform)).await;
}

async fn list_and_watch(
    registry: &Registry,
    shutdown: &Shutdown,
    entry: &Entry,
    apply: &impl Fn(Event<'_>),
) -> Result<(), ApiError> {
    let mut names = Names::new();
    let revision = read_each(registry, entry, |object| {
        names.insert((object::namespace(&object).to_owned(), object::name(&object).to_owned()));
        apply(Event::Found(&object));
    });
    let revision = revision.await?;
    apply(Event::Only(&names));
    let directory = entry.directory("");
    let changes = registry.storage.watch(directory.as_bytes(), false, revision + 1).await;
    let mut changes = changes.map_err(storage_error)?;
    loop {
        let batch = match select(changes.next(), pin!(shutdown.requested())).await {
            Either::Left((batch, _)) => batch.map_err(storage_error)?,
            Either::Right(_) => return Ok(()),
        };
        for change in batch.changes {
            let Some(bytes) = change.value.as_ref().or(change.previous.as_ref()) else { continue };
            let object = registry.decode_value(entry, &change.key, bytes, change.revision)?;
            match change.value {
                Some(_) => apply(Event::Set(&object)),
                None => apply(Event::Removed(&object)),
            }
        }
    }
}

/// Lists all objects of a small resource.
pub async fn read_all(registry: &Registry, entry: &Entry) -> Result<Vec<Object>, ApiError> {
    let mut objects = Vec::new();
    read_each(registry, entry, |object| objects.push(object)).await?;
    Ok(objects)
}

/// Reads all objects of a resource and returns the list's revision.
async fn read_each(
    registry: &Registry,
    entry: &Entry,
    mut take: impl FnMut(Object),
) -> Result<i64, ApiError> {
    let directory = entry.directory("");
    let mut start = directory.clone().into_bytes();
    let mut revision = 0;
    loop {
        let page = registry.storage.range(directory.as_bytes(), &start, CHUNK, revision).await;
        let page = page.map_err(storage_error)?;
        if revision == 0 {
            revision = page.revision;
        }
        for stored in &page.items {
            take(registry.decode(entry, stored)?);
        }
        let Some(last) = page.items.last().filter(|_| page.remaining > 0) else {
            return Ok(revision);
        };
        start = last.key.to_vec();
        start.push(0);
    }
}
