//! Runs an `Informer` per resource and delivers decoded objects.

use std::collections::BTreeSet;
use std::pin::pin;

use futures_util::future::{join_all, select};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use crate::catalog::Entry;
use crate::lister::Lister;
use crate::storage::informer;

#[doc(hidden)]
pub use crate::compat::controllers::{read_all, run_informers as run};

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

impl dyn Lister + '_ {
    /// Calls `apply` for every object of the given resources and for every change, until shutdown.
    pub(crate) async fn inform(
        &self,
        shutdown: &Shutdown,
        group: &str,
        plurals: &[&str],
        apply: impl Fn(&Entry, Event<'_>),
    ) {
        let entries = plurals.iter().filter_map(|plural| self.catalog().preferred(group, plural));
        let informers = join_all(entries.map(|entry| follow(self, entry, &apply)));
        select(pin!(informers), pin!(shutdown.requested())).await;
    }

    /// Lists all objects of a small resource.
    pub(crate) async fn read_all(&self, entry: &Entry) -> Result<Vec<Object>, ApiError> {
        let mut records = Vec::new();
        self.scan(&entry.directory(""), &mut |stored| {
            records.push(stored);
            Ok(())
        })
        .await?;
        let (mut objects, mut pace) = (Vec::new(), self.slices().pace());
        for stored in records {
            pace.step(stored.value.len()).await;
            objects.push(self.decode(entry, &stored)?);
        }
        Ok(objects)
    }
}

async fn follow(lister: &dyn Lister, entry: &Entry, apply: &impl Fn(&Entry, Event<'_>)) {
    let mut informer = lister.informer(&entry.directory(""));
    let mut names = Names::new();
    loop {
        let event = informer.next().await;
        if let Err(error) = deliver(lister, entry, event, &mut names, |event| apply(entry, event)) {
            informer.relist(&error);
        }
    }
}

/// `names` collects the objects of the list in progress.
fn deliver(
    lister: &dyn Lister,
    entry: &Entry,
    event: informer::Event,
    names: &mut Names,
    apply: impl Fn(Event<'_>),
) -> Result<(), ApiError> {
    match event {
        informer::Event::Listing => names.clear(),
        informer::Event::Listed(items) => {
            for stored in items {
                let object = lister.decode(entry, &stored)?;
                names.insert((
                    object::namespace(&object).to_owned(),
                    object::name(&object).to_owned(),
                ));
                apply(Event::Found(&object));
            }
        }
        informer::Event::Synced => apply(Event::Only(&std::mem::take(names))),
        informer::Event::Changed(changes) => {
            for change in changes {
                let Some(bytes) = change.value.as_ref().or(change.previous.as_ref()) else {
                    continue;
                };
                let object = lister.decode_value(entry, &change.key, bytes, change.revision)?;
                apply(if change.value.is_some() {
                    Event::Set(&object)
                } else {
                    Event::Removed(&object)
                });
            }
        }
    }
    Ok(())
}
