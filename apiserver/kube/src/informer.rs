//! Runs an `Informer` per resource and delivers decoded objects.

use std::collections::BTreeSet;
use std::pin::pin;

use futures_util::future::{join_all, select};
use mainstay_engine::runtime::pacer::Pacer;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use crate::catalog::Entry;
use crate::lister::Lister;
use crate::storage::informers::Informers;
use crate::storage::{Change, Stored, informer};

/// Namespaces and names.
pub(crate) type Names = BTreeSet<(String, String)>;

/// An informer event.
pub(crate) enum Event<'a> {
    /// An object of the initial list.
    Found(&'a Object),
    /// The list is complete: any object that is not named here no longer exists.
    Only(&'a Names),
    Set(&'a Object),
    /// The last state of a deleted object.
    Removed(&'a Object),
}

impl dyn Lister + '_ {
    /// Calls `apply` for every object of the given resources and for every change, until shutdown.
    /// Reports its progress to `informers`.
    pub(crate) async fn inform(
        &self,
        informers: &Informers,
        shutdown: &Shutdown,
        group: &str,
        plurals: &[&str],
        apply: impl Fn(&Entry, Event<'_>),
    ) {
        let entries = plurals.iter().filter_map(|plural| self.catalog().preferred(group, plural));
        let running = join_all(entries.map(|entry| follow(self, informers, entry, &apply)));
        select(pin!(running), pin!(shutdown.requested())).await;
    }

    /// Lists all objects of a small resource.
    pub(crate) async fn read_all(&self, entry: &Entry) -> Result<Vec<Object>, ApiError> {
        let mut records = Vec::new();
        self.scan(&entry.directory(""), &mut |stored| {
            records.push(stored);
            Ok(())
        })
        .await?;
        let (mut objects, mut pacer) = (Vec::new(), Pacer::default());
        for stored in records {
            objects.push(self.decode_in_turn(&mut pacer, entry, &stored).await?);
        }
        Ok(objects)
    }

    /// Decodes one of many objects.
    async fn decode_in_turn(
        &self,
        pacer: &mut Pacer,
        entry: &Entry,
        stored: &Stored,
    ) -> Result<Object, ApiError> {
        match pacer.attempt(stored.value.len(), || self.decode(entry, stored)).await {
            Some(result) => result,
            None => self.decode_elsewhere(entry, stored).await,
        }
    }
}

async fn follow(
    lister: &dyn Lister,
    informers: &Informers,
    entry: &Entry,
    apply: &impl Fn(&Entry, Event<'_>),
) {
    let directory = entry.directory("");
    let (mut informer, reporter) = (lister.informer(&directory), informers.register(&directory));
    let (mut names, mut requests) = (Names::new(), reporter.requests());
    loop {
        let event = reporter.next(&mut informer, &mut requests).await;
        let delivering = deliver(lister, entry, event, &mut names, |event| apply(entry, event));
        if let Err(error) = delivering.await {
            informer.relist(&error);
        }
        reporter.applied(informer.delivered_revision());
    }
}

/// `names` collects the objects of the list in progress.
async fn deliver(
    lister: &dyn Lister,
    entry: &Entry,
    event: informer::Event,
    names: &mut Names,
    apply: impl Fn(Event<'_>),
) -> Result<(), ApiError> {
    let mut pacer = Pacer::default();
    match event {
        informer::Event::Listing => names.clear(),
        informer::Event::Listed(items) => {
            for stored in items {
                let object = lister.decode_in_turn(&mut pacer, entry, &stored).await?;
                names.insert((
                    object::namespace(&object).to_owned(),
                    object::name(&object).to_owned(),
                ));
                apply(Event::Found(&object));
            }
        }
        informer::Event::Synced => apply(Event::Only(&std::mem::take(names))),
        informer::Event::Changed(changes) => {
            for Change { key, revision, value, previous } in changes {
                let exists = value.is_some();
                let Some(value) = value.or(previous) else { continue };
                let stored = Stored { key, value, revision, stale: false, first: false };
                let object = lister.decode_in_turn(&mut pacer, entry, &stored).await?;
                apply(if exists { Event::Set(&object) } else { Event::Removed(&object) });
            }
        }
    }
    Ok(())
}
