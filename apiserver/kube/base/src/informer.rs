//! Runs an `Informer` per resource, and delivers the decoded objects for which its share of memory has room.

use std::collections::BTreeSet;
use std::pin::pin;

use futures_channel::mpsc;
use futures_util::future::{join_all, select};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::pacer::Pacer;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use crate::catalog::Entry;
use crate::derived::{LeftOut, Share, weight};
use crate::limits::LEFT_OUT_RETRY;
use crate::lister::{Lister, Read};
use crate::storage::informers::Informers;
use crate::storage::{Change, Stored, informer};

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
    /// There is no room for this object, and an earlier version must not stay in effect.
    LeftOut(&'a Object),
    /// Whether objects are left out. It changes before the first one is, and after the last one is back.
    Shortage(bool),
}

impl dyn Lister + '_ {
    /// Calls `apply` for every object of the given resources and for every change, until shutdown.
    /// Reports its progress to `informers`.
    pub async fn inform(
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

    /// Passes all objects of a resource to `each`. Only one is decoded at a time.
    pub async fn read_each(
        &self,
        entry: &Entry,
        mut each: impl FnMut(Object),
    ) -> Result<(), ApiError> {
        let mut pacer = Pacer::default();
        for stored in self.read_records(entry).await? {
            each(self.decode_in_turn(&mut pacer, entry, &stored).await?);
        }
        Ok(())
    }

    /// All records of a resource that has a share of memory, which bounds their number.
    pub async fn read_records(&self, entry: &Entry) -> Result<Vec<Stored>, ApiError> {
        let mut records = Vec::new();
        self.scan(&entry.directory(""), &mut |stored| {
            records.push(stored);
            Ok(())
        })
        .await?;
        Ok(records)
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
    let mut informer = lister.informer(&directory);
    let reporter = informers.register(&directory);
    let share = entry.share().expect("a resource with an informer has a share of memory");
    let mut follower = Follower {
        lister,
        entry,
        apply: |event: Event<'_>| apply(entry, event),
        names: Names::new(),
        left_out: LeftOut::new(share),
        is_short: false,
    };
    // Flow control decides no write's outcome, so no write waits for it to catch up with other members.
    let (_silent, no_requests) = mpsc::channel(0);
    let mut requests = if share == Share::FlowControl { no_requests } else { reporter.requests() };
    loop {
        let looks_for_room = follower.is_short && informer.delivered_revision().is_some();
        let next = reporter.next(&mut informer, &mut requests);
        let event = if looks_for_room {
            timer::wait_timeout(LEFT_OUT_RETRY, next).await
        } else {
            Some(next.await)
        };
        let mut result = match event {
            Some(event) => follower.deliver(event).await,
            None => Ok(()),
        };
        if looks_for_room && result.is_ok() && informer.delivered_revision().is_some() {
            result = follower.load_what_fits().await;
        }
        if let Err(error) = result {
            informer.relist(&error);
        }
        reporter.applied(informer.delivered_revision());
    }
}

/// Decodes and delivers the objects of one resource.
struct Follower<'a, F> {
    lister: &'a dyn Lister,
    entry: &'a Entry,
    apply: F,
    /// The objects of the list in progress.
    names: Names,
    left_out: LeftOut,
    /// What the last [`Event::Shortage`] said.
    is_short: bool,
}

impl<F: Fn(Event<'_>)> Follower<'_, F> {
    async fn deliver(&mut self, event: informer::Event) -> Result<(), ApiError> {
        let lister = self.lister;
        let entry = self.entry;
        let mut pacer = Pacer::default();
        match event {
            informer::Event::Listing => {
                self.names.clear();
                self.left_out.doubt();
            }
            informer::Event::Listed(items) => {
                for item in items {
                    let stored = item.into_stored();
                    let object = lister.decode_in_turn(&mut pacer, entry, &stored).await?;
                    if self.admits(&stored, &object) {
                        let namespace = object::namespace(&object);
                        let name = object::name(&object);
                        self.names.insert((namespace.to_owned(), name.to_owned()));
                        (self.apply)(Event::Found(&object));
                    }
                }
            }
            informer::Event::Synced => (self.apply)(Event::Only(&std::mem::take(&mut self.names))),
            informer::Event::Changed(changes) => {
                for Change { key, revision, value, previous } in changes {
                    let exists = value.is_some();
                    let Some(value) = value.or(previous) else { continue };
                    let stored = Stored { key, value, revision, stale: false, first: false };
                    let object = lister.decode_in_turn(&mut pacer, entry, &stored).await?;
                    if !exists {
                        self.left_out.forget(&stored.key);
                        (self.apply)(Event::Removed(&object));
                    } else if self.admits(&stored, &object) {
                        (self.apply)(Event::Set(&object));
                    }
                }
            }
        }
        Ok(())
    }

    fn admits(&mut self, stored: &Stored, object: &Object) -> bool {
        let admits = self.left_out.admits(&stored.key, weight(object));
        if !admits {
            self.set_short(true);
            (self.apply)(Event::LeftOut(object));
        }
        admits
    }

    /// An object may be newer than the informer, which then delivers its changes again.
    async fn load_what_fits(&mut self) -> Result<(), ApiError> {
        let lister = self.lister;
        let entry = self.entry;
        let mut pacer = Pacer::default();
        for key in self.left_out.fitting() {
            let Some(stored) = lister.record(entry, &key, Read::Quorum).await? else {
                self.left_out.forget(&key);
                continue;
            };
            let object = lister.decode_in_turn(&mut pacer, entry, &stored).await?;
            if self.admits(&stored, &object) {
                (self.apply)(Event::Set(&object));
            }
        }
        self.set_short(!self.left_out.is_empty());
        Ok(())
    }

    fn set_short(&mut self, is_short: bool) {
        if std::mem::replace(&mut self.is_short, is_short) != is_short {
            (self.apply)(Event::Shortage(is_short));
        }
    }
}
