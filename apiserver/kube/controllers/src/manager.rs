//! The controller manager. One watch feeds a work queue, and a few workers reconcile its items.
//! Each item's object is read again when it is processed, so no change is missed.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::future::pending;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use crate::limits::{CLAIM_USE_DELAY_MS, CONTROLLER_TASK_BUDGET_PARTS, CONTROLLER_WORKERS};
use futures_util::future::{Either, select};
use futures_util::stream::{FuturesUnordered, StreamExt as _};
use mainstay_access::authz::Authorization;
use mainstay_admission::allocator::Allocator;
use mainstay_kube_base::client::{AuditLog, Client};
use mainstay_kube_base::remotes::Table;
use mainstay_kube_base::storage::informer::{self, Informer};
use mainstay_kube_base::storage::keys::ROOT;
use mainstay_kube_base::storage::{LocalFuture, StorageError, storage_error};
use mainstay_kube_base::webhook::Network;
use mainstay_machinery::feature;
use mainstay_machinery::status::ApiError;
use mainstay_net::readiness::Condition;
use mainstay_runtime::cache::Size;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use super::event::WatchEvent;
use super::external_manager::{self, Presence};
use super::garbage::graph::Graph;
use super::identity::{self, Identified};
use super::large::LargeObjects;
use super::names::{ACCOUNTS, Controller, Selected};
use super::queue::{Queue, Task};
use super::room::Room;
use super::{
    ControllerOptions, accounts, aggregation, certificates, finished, garbage, namespace, pods,
    policies, protection, quotas, ranges, tokens, unused_claims,
};

/// The pause before relisting after a failure.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// The longest sleep, and so the precision of the wait for an absent kube-controller-manager.
const SLEEP_MAX_MS: u64 = 60_000;
/// The pause between reads of the watch while writes are frequent, so that they are handled in batches.
const BATCH_INTERVAL_MS: u64 = 5;
/// How long an external kube-controller-manager has to sign a request.
const SIGNING_HEAD_START_MS: u64 = 2000;
/// How often a task that needs the cluster's keys looks whether this member has them.
const OTHER_KEYS_RETRY_MS: u64 = 1000;
/// Events change all the time and matter to no controller.
const SKIPPED: [&str; 1] = ["/registry/events/"];

/// What to do with a task after it was processed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    Done,
    Again { after_ms: u64 },
}

/// Gives the names and addresses of the store's members, including those that are down.
pub type MemberNames = Rc<dyn Fn() -> LocalFuture<'static, Result<Vec<String>, ApiError>>>;

/// What all controllers share.
pub(crate) struct Manager {
    /// Writes as the server.
    pub(super) server: Rc<dyn Client>,
    /// By controller.
    clients: Vec<Identified>,
    pub(super) remotes: Arc<Table>,
    pub(super) polled: garbage::Polled,
    /// The graph has all changes up to this revision.
    pub(super) revision: Cell<i64>,
    pub(super) authorization: Rc<Authorization>,
    pub(super) allocator: Rc<Allocator>,
    pub(super) options: ControllerOptions,
    pub(super) member_names: MemberNames,
    /// Whether the keys in `options` are the cluster's.
    keys: Option<Arc<Condition>>,
    pub(super) queue: RefCell<Queue>,
    pub(super) graph: RefCell<Graph>,
    /// When each terminating namespace was first found empty, by UID.
    pub(super) empty_since_ms: RefCell<BTreeMap<String, u64>>,
    /// All quotas, as `namespace/name`.
    pub(super) quotas: RefCell<BTreeSet<String>>,
    pub(super) large: LargeObjects,
    presence: RefCell<Presence>,
    /// The controllers that have seen all objects. The others hold nothing and get no tasks until the next listing.
    active: Cell<Selected>,
    has_paused: Cell<bool>,
    room: Rc<RefCell<Room>>,
}

/// The parts of the server that controllers use.
pub struct Dependencies {
    pub client: Rc<dyn Client>,
    pub network: Rc<dyn Network>,
    pub authorization: Rc<Authorization>,
    pub allocator: Rc<Allocator>,
    pub remotes: Arc<Table>,
    pub audit_log: Option<Rc<dyn AuditLog>>,
    pub member_names: MemberNames,
}

/// Runs controllers until shutdown.
pub async fn run_all(
    Dependencies { client, network, authorization, allocator, remotes, audit_log, member_names }: Dependencies,
    options: &ControllerOptions,
    keys: Option<&Arc<Condition>>,
    shutdown: &Shutdown,
) {
    let identified = |account: &&str| Identified {
        inner: client.clone(),
        network: network.clone(),
        audit_log: audit_log.clone(),
        user: identity::user(account).into(),
    };
    let room = Rc::<RefCell<Room>>::default();
    while !shutdown.is_requested() {
        let manager = Rc::new(Manager {
            server: client.clone(),
            clients: ACCOUNTS.iter().map(identified).collect(),
            remotes: remotes.clone(),
            polled: Default::default(),
            revision: Cell::new(0),
            authorization: authorization.clone(),
            allocator: allocator.clone(),
            options: options.clone(),
            member_names: member_names.clone(),
            keys: keys.cloned(),
            queue: RefCell::new(Queue::new(Size::PartOfBudget(CONTROLLER_TASK_BUDGET_PARTS))),
            graph: RefCell::default(),
            empty_since_ms: RefCell::default(),
            quotas: RefCell::default(),
            large: LargeObjects::default(),
            presence: RefCell::default(),
            active: Cell::new(options.selected),
            has_paused: Cell::new(false),
            room: room.clone(),
        });
        if let Err(error) = manager.list_and_watch(shutdown).await {
            tracing::warn!(%error, "controllers are relisting after an error");
            timer::wait_timeout(RETRY_AFTER, shutdown.requested()).await;
        }
    }
}

/// When the watch may be read again.
#[derive(Default)]
struct Batching {
    /// A change before this time counts as frequent.
    frequent_until_ms: u64,
    resume_at_ms: u64,
}

impl Batching {
    /// A lone change causes no pause, whose timer would wake an idle core once more.
    fn note_read(&mut self, now_ms: u64, changes: usize) {
        let is_frequent = changes > 1 || now_ms < self.frequent_until_ms;
        self.frequent_until_ms = now_ms + BATCH_INTERVAL_MS;
        self.resume_at_ms = if is_frequent { self.frequent_until_ms } else { 0 };
    }

    fn pause(&self, now_ms: u64) -> Duration {
        Duration::from_millis(self.resume_at_ms.saturating_sub(now_ms))
    }
}

enum Event {
    Informed(Result<informer::Event, StorageError>),
    /// A task was worked on.
    Worked,
    Stop,
}

impl Manager {
    /// The only way for a controller to write.
    pub(super) fn client(&self, controller: Controller) -> &dyn Client {
        self.identified(controller)
    }

    pub(super) fn identified(&self, controller: Controller) -> &Identified {
        &self.clients[controller as usize]
    }

    /// Adds tasks that are due now.
    pub(super) fn add(&self, tasks: impl IntoIterator<Item = Task>) {
        self.add_after(tasks, 0);
    }

    pub(super) fn add_after(&self, tasks: impl IntoIterator<Item = Task>, after_ms: u64) {
        // A kube-controller-manager signs only if it was given a key, which cannot be seen from
        // here. So it gets a head start, and what it leaves is signed here.
        let head_start_ms = if self.has_paused.get() { SIGNING_HEAD_START_MS } else { 0 };
        for task in tasks.into_iter().filter(|task| self.active.get().has(task.controller)) {
            self.queue.borrow_mut().add(task, timer::monotonic_ms() + after_ms + head_start_ms);
        }
    }

    /// Stops all other controllers, and frees their tasks. Whatever stops any stops the collector.
    fn keep_only(&self, runs: impl Fn(Controller) -> bool) {
        self.active.set(self.active.get().filter(&runs));
        self.queue.borrow_mut().retain(runs);
        self.graph.take();
        self.polled.clear();
    }

    pub(super) fn is_paused(&self) -> bool {
        self.has_paused.get()
    }

    /// Leaves everything but approving and signing to the kube-controller-manager.
    fn pause(&self) {
        self.has_paused.set(true);
        self.keep_only(|controller| {
            matches!(controller, Controller::CertificateApproval | Controller::CertificateSigning)
        });
        self.quotas.take();
        self.empty_since_ms.take();
        self.large.retain(certificates::PLURAL);
        self.room.take();
        let now_ms = timer::monotonic_ms();
        let due: Vec<Task> = std::iter::from_fn(|| self.queue.borrow_mut().take(now_ms)).collect();
        self.add(due);
    }

    /// Stops a collector whose graph is full, and notes dropped tasks.
    fn check_room(&self) {
        if self.graph.borrow().is_full() {
            self.keep_only(|controller| controller != Controller::GarbageCollector);
            self.room.borrow_mut().stop_collector(timer::monotonic_ms());
        }
        if self.queue.borrow_mut().take_overflow() {
            self.room.borrow_mut().note_overflow(timer::monotonic_ms());
        }
    }

    /// Lists everything, then watches. Returns at shutdown, or when a controller needs a new listing.
    async fn list_and_watch(self: &Rc<Manager>, shutdown: &Shutdown) -> Result<(), ApiError> {
        let mut informer = self.server.lister().informer(ROOT).skipping(&SKIPPED).yielding();
        let begun_ms = timer::monotonic_ms();
        self.room.borrow_mut().begin_listing();
        // No task runs before the ownership graph is complete.
        while informer.synced_revision().is_none() {
            self.notice_all(informer.try_next().await.map_err(storage_error)?);
        }
        self.check_room();
        self.room.borrow_mut().end_listing(timer::monotonic_ms() - begun_ms);
        // The running tasks, and whether each has come due again meanwhile. Two runs at once would
        // overwrite each other's results with older ones, and so cause further runs.
        let running = &RefCell::new(HashMap::new());
        let begin = |task: Task| {
            let is_running = running.borrow().contains_key(&task);
            running.borrow_mut().insert(task.clone(), is_running);
            (!is_running).then_some(async move {
                self.clone().work(task.clone()).await;
                let is_due = running.borrow_mut().remove(&task) == Some(true);
                self.add(is_due.then_some(task));
            })
        };
        let mut working = FuturesUnordered::new();
        let mut working_for = self.active.get();
        let mut record_ms = 0;
        let mut batching = Batching::default();
        loop {
            self.check_room();
            // No task of a stopped controller is polled again: it would take its empty state for the truth.
            if std::mem::replace(&mut working_for, self.active.get()) != working_for {
                working.clear();
                self.add(running.take().into_keys());
            }
            let now_ms = timer::monotonic_ms();
            self.presence.borrow_mut().report();
            let is_paused = self.presence.borrow().is_paused();
            let unrecorded = self.presence.borrow().due(now_ms);
            if let Some(state) = unrecorded.filter(|_| now_ms >= record_ms) {
                if let Err(error) = Box::pin(external_manager::record(&*self.server, state)).await {
                    tracing::warn!(%error, "cannot record the state of the built-in controllers");
                }
                record_ms = timer::monotonic_ms() + RETRY_AFTER.as_millis() as u64;
            }
            if self.has_paused.get() && !is_paused {
                return Ok(());
            }
            // Some tasks repeat for ever, so the queue need not become empty. Those that were due before come first.
            let resync_ms = self.room.borrow().resync_ms();
            let is_resync_due = resync_ms.is_some_and(|resync_ms| now_ms >= resync_ms)
                && self.queue.borrow().next_due_ms().is_none_or(|due_ms| Some(due_ms) >= resync_ms);
            if is_resync_due && working.is_empty() {
                return Ok(());
            }
            while working.len() < CONTROLLER_WORKERS {
                let Some(task) = self.queue.borrow_mut().take(now_ms) else { break };
                working.extend(begin(task));
            }
            let resync_ms = resync_ms.filter(|_| working.is_empty());
            let due_ms =
                [self.queue.borrow().next_due_ms(), resync_ms, unrecorded.map(|_| record_ms)]
                    .into_iter()
                    .flatten()
                    .min();
            let due_ms = due_ms.filter(|_| working.len() < CONTROLLER_WORKERS).unwrap_or(u64::MAX);
            let sleep = Duration::from_millis(due_ms.saturating_sub(now_ms).min(SLEEP_MAX_MS));
            let next = next_event(&mut informer, batching.pause(now_ms), &mut working, shutdown);
            match timer::wait_timeout(sleep, next).await {
                Some(Event::Informed(event)) => {
                    let event = event.map_err(storage_error)?;
                    if let informer::Event::Changed(changes) = &event {
                        batching.note_read(timer::monotonic_ms(), changes.len());
                    }
                    self.notice_all(event);
                }
                // Many tasks in a row may find all that they need in memory.
                Some(Event::Worked) => pace().await,
                None => {}
                Some(Event::Stop) => return Ok(()),
            }
        }
    }

    fn notice_all(&self, event: informer::Event) {
        match event {
            informer::Event::Listing | informer::Event::Synced => {}
            informer::Event::Listed(items) => {
                for item in &items {
                    let one = item.load();
                    self.notice(WatchEvent::read(&one.key, Some(&one.value), None), one.revision);
                }
            }
            informer::Event::Changed(changes) => {
                for one in &changes {
                    self.notice(
                        WatchEvent::read(&one.key, one.value.as_ref(), one.previous.as_ref()),
                        one.revision,
                    );
                }
            }
        }
    }

    /// Queues the tasks that each controller derives from an event.
    fn notice(&self, event: Option<WatchEvent<'_>>, revision: i64) {
        self.revision.set(revision.max(self.revision.get()));
        let Some(event) = &event else { return };
        if event.about.starts_with("kube-system/") {
            self.presence.borrow_mut().notice(event, revision, timer::monotonic_ms());
            if !self.has_paused.get() && self.presence.borrow().is_paused() {
                self.pause();
            }
        }
        if self.has_paused.get() && event.resource != certificates::PLURAL {
            return;
        }
        self.large.notice(event);
        if event.resource == "leases" && event.keeps_ownership() {
            return;
        }
        let runs = |controller| self.active.get().has(controller);
        self.room.borrow_mut().notice(event);
        if runs(Controller::GarbageCollector) {
            self.add(garbage::notice(self, event));
            self.check_room();
        }
        if runs(Controller::ResourceQuota) {
            self.add_after(quotas::notice(self, event), quotas::DELAY_MS);
        }
        if runs(Controller::ClaimProtection)
            && self
                .client(Controller::ClaimProtection)
                .catalog()
                .gates
                .has(feature!(PersistentVolumeClaimUnusedSinceTime))
        {
            self.add_after(unused_claims::notice(event), CLAIM_USE_DELAY_MS);
        }
        let single = [
            namespace::notice(event),
            accounts::notice_account(event),
            accounts::notice_certificate(event),
            aggregation::notice(event),
            finished::notice(event),
            pods::notice(event),
            policies::notice(event),
            protection::notice_volumes(event),
            ranges::notice(event),
            tokens::notice(event),
        ];
        let several = [certificates::notice(event), protection::notice_claims(event)];
        self.add(single.into_iter().flatten().chain(several.into_iter().flatten()));
    }

    /// Processes one task and requeues it if needed.
    async fn work(self: Rc<Manager>, task: Task) {
        let about = task.about.as_str();
        let _turn = self.large.turn_of(&task).await;
        let has_other_keys = || self.keys.as_ref().is_some_and(|keys| keys.result().is_err());
        let done = match task.controller {
            Controller::RootCertificate
            | Controller::AccountToken
            | Controller::CertificateSigning
                if has_other_keys() =>
            {
                Ok(Next::Again { after_ms: OTHER_KEYS_RETRY_MS })
            }
            Controller::GarbageCollector => garbage::work(&self, about).await,
            Controller::Namespace => namespace::work(&self, about).await,
            Controller::ServiceAccount => accounts::make_account(&self, about).await,
            Controller::RootCertificate => accounts::publish_certificate(&self, about).await,
            Controller::AccountToken => tokens::fill(&self, about).await,
            Controller::BootstrapToken => tokens::expire(&self, about).await,
            Controller::RoleAggregation => aggregation::work(&self).await,
            Controller::ResourceQuota => quotas::work(&self, about).await,
            Controller::CertificateApproval => certificates::approve(&self, about).await,
            Controller::CertificateSigning => certificates::sign(&self, about).await,
            Controller::CertificateCleaning => certificates::clean(&self, about).await,
            Controller::FinishedJob => finished::work(&self, about).await,
            Controller::ClaimProtection if about.ends_with('/') => {
                unused_claims::work(&self, about).await
            }
            Controller::ClaimProtection => protection::release_claim(&self, about).await,
            Controller::VolumeProtection => protection::release_volume(&self, about).await,
            Controller::PolicyStatus => policies::work(&self, about).await,
            Controller::PodGarbage => pods::work(&self, about).await,
            Controller::ServiceRange => ranges::work(&self, about).await,
        };
        let now_ms = timer::monotonic_ms();
        let mut queue = self.queue.borrow_mut();
        match done {
            Ok(next) => {
                queue.succeeded(&task);
                if let Next::Again { after_ms } = next {
                    queue.add(task, now_ms + after_ms);
                }
            }
            Err(error) => {
                let text = format!("{:?} of {about:.1000}, will retry: {error}", task.controller);
                let is_first = queue.failed(task, now_ms);
                // Only the first failure is logged at info level, and conflicts never are.
                let is_news = is_first && error.status().reason != "Conflict";
                if is_news { tracing::info!("{text}") } else { tracing::debug!("{text}") }
            }
        }
    }
}

/// Waits for the next event. Changes are read only after `rest`.
async fn next_event<F: Future<Output = ()>>(
    informer: &mut Informer,
    rest: Duration,
    working: &mut FuturesUnordered<F>,
    shutdown: &Shutdown,
) -> Event {
    let worked = pin!(async {
        if working.next().await.is_none() {
            pending::<()>().await;
        }
    });
    let changed = pin!(async {
        if !rest.is_zero() {
            timer::sleep(rest).await;
        }
        informer.try_next().await
    });
    let next = select(changed, worked);
    match select(next, pin!(shutdown.requested())).await {
        Either::Left((Either::Left((event, _)), _)) => Event::Informed(event),
        Either::Left((Either::Right(_), _)) => Event::Worked,
        Either::Right(_) => Event::Stop,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_frequent_changes_pause_the_watch() {
        let mut batching = Batching::default();
        for (now_ms, changes, pause_ms) in
            [(100, 1, 0), (110, 1, 0), (112, 1, 5), (117, 40, 5), (122, 1, 0), (200, 2, 5)]
        {
            batching.note_read(now_ms, changes);
            assert_eq!(batching.pause(now_ms), Duration::from_millis(pause_ms), "at {now_ms}");
        }
    }
}
