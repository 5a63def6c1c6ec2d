//! The controller manager. One watch feeds a work queue, and a few workers reconcile its items.
//! Each item's object is read again when it is processed, so no change is missed.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::future::pending;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::{Either, select};
use futures_util::stream::{FuturesUnordered, StreamExt as _};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer;
use mainstay_machinery::limits::{CONTROLLER_TASKS, CONTROLLER_WORKERS};
use mainstay_machinery::status::ApiError;
use mainstay_net::log;
use mainstay_net::log::LogLevel;

use super::event::WatchEvent;
use super::garbage::graph::Graph;
use super::names::Controller;
use super::queue::{Queue, Task};
use super::{
    ControllerOptions, accounts, aggregation, certificates, external_manager, finished, garbage,
    namespace, pods, policies, protection, quotas, ranges, tokens,
};
use crate::registry::{Registry, storage_error};
use crate::storage::keys::ROOT;
use crate::storage::{ChangeStream, Changes};

/// Objects read per page of the initial list.
const CHUNK: usize = 500;
/// The pause before relisting after a failure.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// The longest sleep. Nothing depends on it.
const SLEEP_MAX_MS: u64 = 60_000;
/// The minimum time between reads of the watch, so that heavy writes are handled in batches.
const BATCH_INTERVAL_MS: u64 = 5;
/// How long an external kube-controller-manager has to sign a request.
const SIGNING_HEAD_START_MS: u64 = 2000;
/// What changes all the time and matters to no controller.
const PASSED_OVER: [&str; 2] = ["/registry/events/", "/registry/leases/"];
/// The part of it that need not even be seen: the Lease of a kube-controller-manager is elsewhere.
const UNSEEN: [&str; 2] = ["/registry/events/", "/registry/leases/kube-node-lease/"];

/// What to do with a task after it was processed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    Done,
    Again { after_ms: u64 },
}

/// What all controllers share.
pub struct ControllerManager {
    pub registry: Rc<Registry>,
    pub options: ControllerOptions,
    pub queue: RefCell<Queue>,
    pub graph: RefCell<Graph>,
    /// When each terminating namespace was first found empty, by UID.
    pub empty_since_ms: RefCell<BTreeMap<String, u64>>,
    /// All quotas, as `namespace/name`.
    pub quotas: RefCell<BTreeSet<String>>,
    /// Until when an external kube-controller-manager holds its lease.
    pub elsewhere_until_ms: Cell<u64>,
    /// Tasks that run even while such a lease is held.
    pub unpaused: RefCell<Queue>,
}

/// Runs controllers until shutdown.
pub async fn run(registry: &Rc<Registry>, options: &ControllerOptions, shutdown: &Shutdown) {
    while !shutdown.is_requested() {
        let manager = Rc::new(ControllerManager {
            registry: registry.clone(),
            options: options.clone(),
            queue: RefCell::new(Queue::new(CONTROLLER_TASKS)),
            graph: RefCell::default(),
            empty_since_ms: RefCell::default(),
            quotas: RefCell::default(),
            elsewhere_until_ms: Cell::new(0),
            unpaused: RefCell::new(Queue::new(CONTROLLER_TASKS)),
        });
        if let Err(error) = manager.list_and_watch(shutdown).await {
            log::write(
                LogLevel::Warn,
                format_args!("controllers are relisting after an error: {error}"),
            );
        }
        if timer::timeout(RETRY_AFTER, shutdown.requested()).await.is_some() {
            return;
        }
    }
}

enum Event {
    Changes(Changes),
    /// A task was worked on.
    Worked,
    Stop,
}

impl ControllerManager {
    /// Adds tasks that are due now.
    pub fn add(&self, tasks: impl IntoIterator<Item = Task>) {
        self.add_after(tasks, 0);
    }

    fn add_after(&self, tasks: impl IntoIterator<Item = Task>, after_ms: u64) {
        let due_ms = timer::monotonic_ms() + after_ms;
        let mut queue = self.queue.borrow_mut();
        for task in tasks {
            // A kube-controller-manager signs only if it was given a key, which cannot be seen from
            // here. So it gets a head start, and what it leaves is signed here.
            if task.controller == Controller::CertificateSigning {
                self.unpaused.borrow_mut().add(task.clone(), due_ms + SIGNING_HEAD_START_MS);
            }
            queue.add(task, due_ms);
        }
    }

    /// Lists everything, then watches. Returns at shutdown, or when a queue overflow requires a
    /// resync.
    async fn list_and_watch(
        self: &Rc<ControllerManager>,
        shutdown: &Shutdown,
    ) -> Result<(), ApiError> {
        let storage = self.registry.storage.clone();
        let revision = storage.revision(ROOT.as_bytes());
        let changes = storage.watch(ROOT.as_bytes(), false, revision + 1).await;
        let mut changes = changes.map_err(storage_error)?;
        changes.pass_over(&UNSEEN);
        external_manager::check(self).await?;
        self.list_everything(revision).await?;
        let mut working = FuturesUnordered::new();
        let (mut lost, mut batch_at_ms) = (false, 0);
        loop {
            let now_ms = timer::monotonic_ms();
            let resume_ms = self.elsewhere_until_ms.get();
            while working.len() < CONTROLLER_WORKERS && now_ms >= resume_ms {
                let Some(task) = self.queue.borrow_mut().take(now_ms) else { break };
                working.push(self.clone().work(task));
            }
            while working.len() < CONTROLLER_WORKERS {
                let Some(task) = self.unpaused.borrow_mut().take(now_ms) else { break };
                working.push(self.clone().work(task));
            }
            lost |= self.queue.borrow_mut().take_overflow();
            if lost && working.is_empty() && self.queue.borrow().is_empty() {
                return Ok(());
            }
            let paused_ms = self.queue.borrow().next_due_ms().map(|due_ms| due_ms.max(resume_ms));
            let due_ms = paused_ms.into_iter().chain(self.unpaused.borrow().next_due_ms()).min();
            let due_ms = due_ms.filter(|_| working.len() < CONTROLLER_WORKERS).unwrap_or(u64::MAX);
            let sleep = Duration::from_millis(due_ms.saturating_sub(now_ms).min(SLEEP_MAX_MS));
            let rest = Duration::from_millis(u64::saturating_sub(batch_at_ms, now_ms));
            let next = next_event(&mut *changes, rest, &mut working, shutdown);
            match timer::timeout(sleep, next).await {
                Some(Event::Changes(batch)) => {
                    self.notice_all(&batch);
                    batch_at_ms = timer::monotonic_ms() + BATCH_INTERVAL_MS;
                }
                Some(Event::Worked) | None => {}
                Some(Event::Stop) => return Ok(()),
            }
        }
    }

    async fn list_everything(&self, revision: i64) -> Result<(), ApiError> {
        let mut start = ROOT.as_bytes().to_vec();
        loop {
            let page = self.registry.storage.range(ROOT.as_bytes(), &start, CHUNK, revision).await;
            let page = page.map_err(storage_error)?;
            for stored in &page.items {
                if let Some(event) = WatchEvent::read(&stored.key, Some(&stored.value), None) {
                    self.notice(&event);
                }
            }
            let Some(last) = page.items.last().filter(|_| page.remaining > 0) else {
                return Ok(());
            };
            start = after(&last.key);
        }
    }

    fn notice_all(&self, batch: &Changes) {
        for change in &batch.changes {
            let (new, old) = (change.value.as_ref(), change.previous.as_ref());
            if let Some(event) = WatchEvent::read(&change.key, new, old) {
                self.notice(&event);
            }
        }
    }

    /// Queues the tasks that each controller derives from an event.
    fn notice(&self, event: &WatchEvent<'_>) {
        if PASSED_OVER.iter().any(|directory| event.key.starts_with(directory)) {
            external_manager::notice(self, event);
            return;
        }
        let runs = |controller| self.options.selected.has(controller);
        if runs(Controller::GarbageCollector) {
            self.add(garbage::notice(self, event));
        }
        if runs(Controller::ResourceQuota) {
            self.add_after(quotas::notice(self, event), quotas::DELAY_MS);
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
        let tasks = single.into_iter().flatten().chain(several.into_iter().flatten());
        self.add(tasks.filter(|task| runs(task.controller)));
    }

    /// Processes one task and requeues it if needed.
    async fn work(self: Rc<ControllerManager>, task: Task) {
        let about = task.about.as_str();
        let done = match task.controller {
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
                let text = format!("{:?} of {}, will retry: {error}", task.controller, task.about);
                if task.controller == Controller::CertificateSigning
                    && now_ms < self.elsewhere_until_ms.get()
                {
                    self.unpaused.borrow_mut().add(task.clone(), now_ms + SIGNING_HEAD_START_MS);
                }
                let is_first = queue.failed(task, now_ms);
                // Only the first failure is logged at info level, and conflicts never are.
                let is_news = is_first && error.status().reason != "Conflict";
                let level = if is_news { LogLevel::Info } else { LogLevel::Debug };
                log::write(level, format_args!("{text}"));
            }
        }
    }
}

/// Where to read on after a key. What is passed over is not read either.
fn after(key: &[u8]) -> Vec<u8> {
    let passed = PASSED_OVER.iter().find(|directory| key.starts_with(directory.as_bytes()));
    let Some(directory) = passed else { return [key, &[0]].concat() };
    let mut end = directory.as_bytes().to_vec();
    // The first text that does not begin with the directory: `0` follows `/`.
    if let Some(last) = end.last_mut() {
        *last += 1;
    }
    end
}

/// Waits for the next event. Changes are read only after `rest`.
async fn next_event<F: Future<Output = ()>>(
    changes: &mut dyn ChangeStream,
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
        changes.next().await
    });
    let next = select(changed, worked);
    match select(next, pin!(shutdown.requested())).await {
        Either::Left((Either::Left((Ok(batch), _)), _)) => Event::Changes(batch),
        // The history was compacted, so relist.
        Either::Left((Either::Left((Err(_), _)), _)) => Event::Stop,
        Either::Left((Either::Right(_), _)) => Event::Worked,
        Either::Right(_) => Event::Stop,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_passed_over_is_not_read() {
        assert_eq!(after(b"/registry/pods/a/b"), b"/registry/pods/a/b\0");
        let end = after(b"/registry/events/a/b");
        assert_eq!(end, b"/registry/events0");
        assert!(b"/registry/events/zzz".as_slice() < end.as_slice());
    }
}
