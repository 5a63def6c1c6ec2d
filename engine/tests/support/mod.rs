//! Runs a test's body on the executors of a real store.

use std::future::Future;
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::sync::mpsc;

use futures_util::FutureExt;
use mainstay_engine::Store;
use mainstay_engine::driver::{Core, Recovered, StartError};

/// Runs `work` on every core, and requests a shutdown when the first is done.
///
/// A panic in `work` continues on the test's thread. On an executor it would abort the process,
/// and the test harness would lose the message and the results of the other tests.
pub(crate) fn on_every_core<D, F>(store: Recovered, work: D) -> Result<(), StartError>
where
    D: Fn(Core) -> F + Clone + Send + 'static,
    F: Future<Output = ()> + 'static,
{
    let (results, received) = mpsc::channel();
    let stopped = store.run(move |core| {
        let work = work.clone();
        let results = results.clone();
        async move {
            let shutdown = core.shutdown.clone();
            let result = AssertUnwindSafe(work(core)).catch_unwind().await;
            results.send(result).expect("the test is waiting");
            shutdown.request();
        }
    });
    if let Some(panic) = received.try_iter().find_map(Result::err) {
        resume_unwind(panic);
    }
    stopped
}

/// Runs `work` on core 0, then stops the store.
pub(crate) fn on_core_0<D, F>(store: Recovered, work: D) -> Result<(), StartError>
where
    D: Fn(Store) -> F + Clone + Send + 'static,
    F: Future<Output = ()> + 'static,
{
    on_every_core(store, move |core| {
        let work = work.clone();
        async move {
            if core.number == 0 {
                work(core.store).await;
            } else {
                core.shutdown.requested().await;
            }
        }
    })
}
