//! The watch cache: the feeds of all resources, partitioned over the cores. A feed starts with its
//! resource's first watch, is filled by the core that has the fewest feeds, and ends at the first
//! change after its last watch, or after a minute.

use std::cell::Cell;
use std::collections::HashMap;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::rc::Rc;
use std::sync::{Arc, Weak};

use futures_channel::mpsc;
use futures_util::future::{join, select};
use futures_util::{FutureExt as _, StreamExt as _};
use mainstay_kube_base::catalog::Entry;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::spawn_local;

use super::backfill_state::BackfillMemory;
use super::feed::{Feed, SharedFeed};
use super::filler::Filler;
use super::preparation::{Help, Preparation};
use crate::reader::ObjectReader;

/// The feeds of all cores.
#[derive(Default)]
pub(crate) struct FeedTable(Lock<Table>);

#[derive(Default)]
struct Table {
    /// By resource and version, each with its partition.
    feeds: HashMap<String, (Weak<SharedFeed>, Option<usize>)>,
    partitions: Vec<Partition>,
    /// The partition that was last asked for help.
    last_helper: usize,
    backfill_memory: BackfillMemory,
}

/// Passes work to one core.
struct Partition {
    /// The fillers of new feeds: at most one per watch.
    fillers: mpsc::UnboundedSender<Filler>,
    help: mpsc::Sender<Help>,
}

impl FeedTable {
    fn lock(&self) -> LockGuard<'_, Table> {
        self.0.lock()
    }

    /// Asks the other partitions in turn. One that has not got to its last request is passed over.
    pub(super) fn request_help(&self, preparation: &Arc<Preparation>, entry: &Entry, own: usize) {
        let mut wanted = preparation.helpers_wanted();
        if wanted == 0 {
            return;
        }
        let table = &mut *self.lock();
        for _ in 0..table.partitions.len() {
            table.last_helper = (table.last_helper + 1) % table.partitions.len();
            if table.last_helper != own {
                let help =
                    Help { preparation: Arc::downgrade(preparation), entry: entry.detached() };
                let sent = table.partitions[table.last_helper].help.try_send(help);
                wanted -= usize::from(sent.is_ok());
            }
            if wanted == 0 {
                return;
            }
        }
    }
}

fn name_of(entry: &Entry) -> String {
    format!("{:?}", entry.identity())
}

impl Table {
    fn running(&self, entry: &Rc<Entry>) -> Option<Rc<Feed>> {
        let shared = self.feeds.get(&name_of(entry))?.0.upgrade().filter(|feed| !feed.is_over())?;
        Some(Rc::new(Feed { entry: entry.clone(), shared }))
    }

    fn partition_sizes(&mut self) -> Vec<usize> {
        self.feeds.retain(|_, (feed, _)| feed.strong_count() > 0);
        let mut sizes = vec![0; self.partitions.len()];
        self.feeds.values().filter_map(|(_, partition)| *partition).for_each(|one| sizes[one] += 1);
        sizes
    }
}

/// One core's access to the feeds.
#[derive(Default)]
pub(crate) struct Feeds {
    table: Arc<FeedTable>,
    /// This core's partition.
    partition: Cell<Option<usize>>,
    can_backfill: bool,
}

impl Feeds {
    /// A backfill needs a store that reports a watch's progress at once.
    pub(crate) fn sharing(table: Arc<FeedTable>, can_backfill: bool) -> Feeds {
        Feeds { table, partition: Cell::new(None), can_backfill }
    }

    fn lock(&self) -> LockGuard<'_, Table> {
        self.table.lock()
    }

    pub(super) fn can_backfill(&self) -> bool {
        self.can_backfill
    }

    /// The number of feeds in each partition.
    pub(crate) fn partition_sizes(&self) -> Vec<usize> {
        self.lock().partition_sizes()
    }

    /// Makes this core fill its share of the feeds, and help with the others.
    pub(crate) fn start_partition(&self, reader: &Rc<ObjectReader>, shutdown: &Shutdown) {
        let (sender, mut fillers) = mpsc::unbounded::<Filler>();
        let (help, mut requests) = mpsc::channel::<Help>(0);
        let mut table = self.lock();
        self.partition.set(Some(table.partitions.len()));
        table.partitions.push(Partition { fillers: sender, help });
        drop(table);
        let reader = reader.clone();
        let shutdown = shutdown.clone();
        spawn_local(async move {
            let serving = async {
                while let Some(filler) = fillers.next().await {
                    filler.spawn(&reader, &shutdown);
                }
            };
            let helping = async {
                while let Some(help) = requests.next().await {
                    // A panic recurs in the watches of the change, and must not end this task.
                    let _done = AssertUnwindSafe(help.give(&reader)).catch_unwind().await;
                }
            };
            select(pin!(join(serving, helping)), pin!(shutdown.requested())).await;
        });
    }

    /// The feed of a resource, if it has one.
    pub(super) fn running(&self, entry: &Rc<Entry>) -> Option<Rc<Feed>> {
        self.lock().running(entry)
    }

    /// The revision that the feed of a resource has reached, if it has one.
    pub(crate) fn revision(&self, entry: &Rc<Entry>) -> Option<i64> {
        Some(self.running(entry)?.shared.revision())
    }

    /// The feed of a resource. A new feed starts after `revision`.
    pub(super) fn of(
        &self,
        reader: &Rc<ObjectReader>,
        entry: &Rc<Entry>,
        revision: i64,
        shutdown: &Shutdown,
    ) -> Rc<Feed> {
        let mut table = self.lock();
        if let Some(feed) = table.running(entry) {
            return feed;
        }
        let shared = Arc::new(SharedFeed::new(revision, table.backfill_memory.charge()));
        let own = self.partition.get();
        let sizes = table.partition_sizes();
        // Among equals this core is best, since it has a watch to wake anyway.
        let partition = (0..sizes.len()).min_by_key(|one| (sizes[*one], Some(*one) != own));
        table.feeds.insert(name_of(entry), (Arc::downgrade(&shared), partition));
        let place = partition.map(|partition| (Arc::downgrade(&self.table), partition));
        let filler = Filler::new(shared.clone(), entry.detached(), revision, place);
        let unassigned = match partition {
            Some(partition) => table.partitions[partition]
                .fillers
                .unbounded_send(filler)
                .err()
                .map(mpsc::TrySendError::into_inner),
            None => Some(filler),
        };
        drop(table);
        if let Some(filler) = unassigned {
            filler.spawn(reader, shutdown);
        }
        Rc::new(Feed { entry: entry.clone(), shared })
    }
}
