//! Starts a core's background executors when they are needed, and keeps their configuration equal to
//! the core's. Each works for one user at a time, so that the kernel divides the CPU among the users.

use std::any::Any;
use std::cell::RefCell;
use std::pin::pin;
use std::rc::Rc;

use futures_channel::oneshot;
use futures_util::future::select;
use mainstay_access::authz::authorizers::Authorizer;
use mainstay_kube_base::catalog::mirror::Mirror;
use mainstay_kube_base::executors::{Executor, Role};
use mainstay_kube_base::storage::bridge::{Bridge, Undecoded};
use mainstay_net::client_memory::Requester;
use mainstay_net::request::{OFFLOADING_USERS, allow_test_interruption};
use mainstay_runtime::cache::Holding;
use mainstay_runtime::{spawn_local, thread, timer};

use super::Kube;
use crate::limits::BACKGROUND_CATALOG_INTERVAL;

/// In the metric of memory by owner: what each of these executors takes, whatever is stored.
const OWNER: &str = "background_executors";

/// A background executor, and what it has been told.
struct Background {
    executor: Executor,
    /// The user of its latest job.
    user: usize,
    catalog: Rc<RefCell<Mirror>>,
    authorizers: Rc<[Authorizer]>,
}

impl Kube {
    /// Lets large work leave this core.
    pub(crate) fn allow_background(self: &Rc<Self>) {
        mainstay_net::request::keep_thread_responsive();
        self.allows_test_interruption.set(allow_test_interruption());
        let kube = Rc::downgrade(self);
        let started = RefCell::new([Vec::new(), Vec::new()]);
        let _first = self.reader.role.set(Role::Core(Box::new(move || {
            let Some(kube) = kube.upgrade() else { return Executor::new().0 };
            // The server and the priority users share no executor with the others.
            let user = Requester::current();
            let started = &mut started.borrow_mut()[usize::from(user.is_privileged())];
            mainstay_request::without_request(|| {
                Background::of(user.user_id(), started, &kube).synced_with(&kube)
            })
        })));
    }

    fn parts(self: &Rc<Self>) -> [Rc<dyn Any>; 4] {
        [
            self.clone(),
            self.registry.clone(),
            self.reader.clone(),
            Rc::new(Undecoded(self.undecoded.clone())),
        ]
    }
}

impl Background {
    /// The executor that works for `user`, or else an idle or a new one. Beyond their limit, users share.
    fn of<'a>(
        user: usize,
        started: &'a mut Vec<Background>,
        kube: &Rc<Kube>,
    ) -> &'a mut Background {
        started.retain(|one| !one.executor.has_stopped());
        let is_taken = |one: &Background| one.user != user && one.executor.load() > 0;
        if started.len() < OFFLOADING_USERS && started.iter().all(is_taken) {
            started.push(Background::start(kube));
        }
        let best = started.iter_mut().min_by_key(|one| (one.user != user, one.executor.load()));
        let best = best.expect("one was started");
        if !is_taken(best) {
            best.user = user;
        }
        best
    }

    fn start(kube: &Rc<Kube>) -> Background {
        let (core, jobs_of_core) = Executor::new();
        let (executor, jobs) = Executor::new();
        // A core that stops drops its tasks, and with them the sender.
        let parts = kube.parts();
        let (is_running, core_has_stopped) = oneshot::channel::<()>();
        let catalog = Rc::new(RefCell::new(Mirror::default()));
        let following = follow_catalog(kube.clone(), catalog.clone(), executor.clone());
        spawn_local(async move {
            let _is_running = is_running;
            select(pin!(jobs_of_core.serve(&parts)), pin!(following)).await;
        });
        let storage = Bridge::to(core.clone(), &*kube.undecoded);
        let shutdown = kube.shutdown.clone();
        let options = kube.options.clone();
        let mut shared = kube.shared.clone();
        // Its requests have their seats on the core, so it takes no part in dividing them.
        shared.fairness = crate::fairness::shared::Shared::new(options.fairness);
        thread::spawn_executor("background", async move || {
            allow_test_interruption();
            let make = || Kube::new(Rc::new(storage), None, shutdown, options, shared);
            let (kube, _memory) = Holding::measure(OWNER, make);
            let _first = kube.reader.role.set(Role::Background(core));
            kube.admission.extensions.expect_sync(true);
            spawn_local(kube.admission.extensions.share().release_outdated());
            select(pin!(jobs.serve(&kube.parts())), core_has_stopped).await;
        });
        Background { executor, user: 0, catalog, authorizers: Rc::from([]) }
    }

    fn synced_with(&mut self, kube: &Kube) -> Executor {
        sync_catalog(kube, &self.catalog, &self.executor);
        let authorizers = kube.authorization.authorizers.current();
        if !Rc::ptr_eq(&authorizers, &self.authorizers) {
            let copy = authorizers.to_vec();
            self.executor
                .spawn(async move |kube: Rc<Kube>| kube.authorization.authorizers.replace(copy));
            self.authorizers = authorizers;
        }
        self.executor.clone()
    }
}

fn sync_catalog(kube: &Kube, mirror: &RefCell<Mirror>, executor: &Executor) {
    if let Some(changes) = mirror.borrow_mut().follow(&kube.reader.catalog) {
        executor.spawn(async move |kube: Rc<Kube>| changes.apply_to(&kube.reader.catalog));
    }
}

/// An executor without jobs would otherwise keep the memory of deleted definitions. Never returns.
async fn follow_catalog(kube: Rc<Kube>, mirror: Rc<RefCell<Mirror>>, executor: Executor) {
    loop {
        timer::sleep(timer::until_tick(BACKGROUND_CATALOG_INTERVAL)).await;
        sync_catalog(&kube, &mirror, &executor);
    }
}
