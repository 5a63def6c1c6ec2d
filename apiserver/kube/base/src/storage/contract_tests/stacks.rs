//! Every store beneath every selection of the wrappers, in the order in which a server stacks them.

use std::any::Any;
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::rc::Rc;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use futures_util::FutureExt as _;
use mainstay_engine::driver::{self, Core};
use mainstay_etcd::alarm::{Alarms, Quota};
use mainstay_etcd::{AuthOptions, EtcdServer, EtcdServerOptions};
use mainstay_net::client::{Calls, Route};
use mainstay_net::listener::{self, ConnectionLimiter};
use mainstay_net::{Bounds, Server};
use mainstay_runtime::net::{Listener, ReservedPorts};
use mainstay_runtime::{spawn_local, timer};

use super::{CASES, EVENTS, clear};
use crate::executors::Executor;
use crate::storage::backend::Pending;
use crate::storage::bridge::{Bridge, Undecoded};
use crate::storage::cache::Cached;
use crate::storage::embedded::Embedded;
use crate::storage::encryption::{self, Encryption};
use crate::storage::memory::Memory;
use crate::storage::prefix_router::PrefixRouter;
use crate::storage::prefixed::Prefixed;
use crate::storage::remote::Remote;
use crate::storage::{ChangeStream, Page, SideWrite, Storage, Stored, Write, Written, keys};

const OTHER_ROOT: &str = "/other/root/";

/// It only ends a case that hangs.
const TIMEOUT: Duration = Duration::from_secs(60);

type Wrap = fn(Rc<dyn Storage>) -> Rc<dyn Storage>;

const WRAPPERS: [(&str, Wrap); 5] = [
    ("prefix", |inner| Rc::new(Prefixed::new(inner, OTHER_ROOT))),
    ("cache", |inner| Rc::new(Cached::new(inner, Arc::default(), Arc::default()))),
    ("router", |inner| {
        Rc::new(PrefixRouter::new(inner, vec![(EVENTS.into(), Rc::new(Memory::default()))]))
    }),
    ("bridge", |inner| {
        let (core, jobs) = Executor::new();
        let bridge = Bridge::to(core, &*inner);
        spawn_local(async move { jobs.serve(&[Rc::new(Undecoded(inner)) as Rc<dyn Any>]).await });
        Rc::new(bridge)
    }),
    ("codec", |inner| {
        let keys = Encryption::new(encryption::tests::plan(&[encryption::tests::ONE]));
        Rc::new(encryption::tests::encrypted(inner, Arc::new(keys)))
    }),
];

/// `store` returns the lowest storage, whose objects are below the given root.
async fn check_stacks(store: impl Fn(&str) -> Rc<dyn Storage>) {
    for selection in 0..1 << WRAPPERS.len() {
        let mut storage = store(if selection & 1 == 0 { keys::ROOT } else { OTHER_ROOT });
        let mut names = Vec::new();
        for (_, (name, wrap)) in
            WRAPPERS.iter().enumerate().filter(|(bit, _)| selection >> bit & 1 == 1)
        {
            storage = wrap(storage);
            names.push(name);
        }
        for (name, case) in CASES {
            println!("{names:?}: {name}");
            timer::wait_timeout(TIMEOUT, case(&*storage)).await.expect("the case ends");
            clear(&*storage).await;
        }
    }
}

/// Runs `test` on a new store. A panic continues on the test's thread.
fn on_a_core(test: impl AsyncFn(&Core) + Copy + Send + 'static) {
    let directory = tempfile::tempdir().unwrap();
    let options = driver::Options {
        data_dir: directory.path().into(),
        cores: 1,
        settings: Default::default(),
    };
    let (sender, result) = mpsc::channel();
    let stopped = driver::open(&options).unwrap().recover().unwrap().run(move |core| {
        let sender = sender.clone();
        async move {
            sender.send(AssertUnwindSafe(test(&core)).catch_unwind().await).unwrap();
            core.shutdown.request();
        }
    });
    stopped.unwrap();
    result.recv().unwrap().unwrap_or_else(|panic| resume_unwind(panic));
}

fn serve_etcd(core: &Core) -> http::Uri {
    let options = EtcdServerOptions {
        name: "test".into(),
        client_urls: Vec::new(),
        peer_urls: Vec::new(),
        election: None,
        progress_interval: TIMEOUT,
        transaction_operations: 128,
        alarms: Arc::new(Alarms::new(Quota::default())),
        request_bytes: 1 << 20,
        auth: Arc::new(AuthOptions::new("simple", TIMEOUT, 4, false, false).unwrap()),
    };
    let etcd = EtcdServer::new(
        core.store.clone(),
        options,
        Arc::default(),
        core.shutdown.clone(),
        Arc::default(),
        0,
    );
    let mut ports = ReservedPorts::default();
    let address = ports.check_free(([127, 0, 0, 1], 0).into()).unwrap();
    spawn_local(listener::serve(
        Server::new(core.shutdown.clone(), Bounds::default()),
        Listener::tcp(address).unwrap(),
        ConnectionLimiter::new(1000),
        None,
        move |request, connection| etcd.clone().handle(Box::new(request), connection),
    ));
    format!("http://{address}").parse().unwrap()
}

/// A storage as another crate would write it.
#[derive(Default)]
struct Foreign(Memory);

impl Storage for Foreign {
    fn get<'a>(&'a self, key: &'a [u8]) -> Pending<'a, (Option<Stored>, i64)> {
        self.0.get(key)
    }

    fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        at: i64,
    ) -> Pending<'a, Page> {
        self.0.range(prefix, start, limit, at)
    }

    fn write(&self, write: Write) -> Pending<'_, Written> {
        self.0.write(write)
    }

    fn transact(&self, write: Write, sides: Vec<SideWrite>) -> Pending<'_, Written> {
        self.0.transact(write, sides)
    }

    fn watch<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        from: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>> {
        self.0.watch(prefix, single, from)
    }

    fn revision(&self, key: &[u8]) -> i64 {
        self.0.revision(key)
    }

    fn compact(&self, revision: i64) -> Pending<'_, ()> {
        self.0.compact(revision)
    }
}

#[test]
fn the_embedded_store() {
    on_a_core(async |core| check_stacks(|_| Rc::new(Embedded::new(core.store.clone()))).await);
}

#[test]
fn an_external_store() {
    on_a_core(async |core| {
        let urls = [serve_etcd(core)];
        let calls = || Calls::new(&urls, &Route::default(), 0).unwrap();
        check_stacks(|root| Rc::new(Remote::new(calls(), root, Arc::default()))).await;
    });
}

#[test]
fn the_stores_of_unit_tests() {
    on_a_core(async |_| {
        check_stacks(|_| Rc::new(Memory::default())).await;
        check_stacks(|_| Rc::new(Memory::embedded())).await;
    });
}

#[test]
fn the_store_of_another_crate() {
    on_a_core(async |_| check_stacks(|_| Rc::new(Foreign::default())).await);
}
