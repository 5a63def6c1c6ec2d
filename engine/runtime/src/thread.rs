//! Runs blocking or long work off the executors, on unpinned low-priority threads.

use std::cell::RefCell;
use std::collections::{HashMap, VecDeque};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use futures_channel::oneshot;

use super::affinity::unpin_and_lower_priority;
use super::simulated::{self, JobKind};
use crate::context::Context;
use crate::limits::{BLOCKING_THREADS, OFFLOADING_USERS, RELEASE_POLL_INTERVAL};
use crate::memory::release;

/// How long an idle pool thread waits for a job before it exits.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

type Job = Box<dyn FnOnce() + Send>;

/// Starts a thread of the calling thread's server.
pub fn spawn<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<thread::JoinHandle<T>> {
    thread::Builder::new().name(name.to_owned()).spawn(in_this_context(work))
}

/// Wraps the function of a new thread, so that it belongs to the calling thread's server.
pub fn in_this_context<T>(work: impl FnOnce() -> T) -> impl FnOnce() -> T {
    let context = Context::current();
    move || {
        context.enter();
        crate::memory::heap::in_batches(work)
    }
}

/// Splits `work` into a job, which belongs to the caller's request, and the future of its result, which
/// propagates a panic or an interruption.
fn job<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> (Job, impl Future<Output = T>) {
    let (sender, receiver) = oneshot::channel();
    let work = crate::meter::offloaded(mainstay_request::carry(work));
    let job = Box::new(move || drop(sender.send(catch_unwind(AssertUnwindSafe(work)))));
    let result = async {
        let result = receiver.await.expect("an accepted job is run");
        result.unwrap_or_else(|panic| resume_unwind(panic))
    };
    (job, result)
}

/// Up to a fixed number of threads, started on demand. Callers bound the number of jobs.
/// The threads end when the pool is dropped and its jobs are done.
pub struct Pool(Arc<Workers>);

struct Workers {
    name: &'static str,
    max_threads: usize,
    state: Mutex<PoolState>,
    has_jobs: Condvar,
}

#[derive(Default)]
struct PoolState {
    jobs: VecDeque<Job>,
    threads: usize,
    idle_threads: usize,
    is_closed: bool,
}

impl Pool {
    pub fn new(name: &'static str, max_threads: usize) -> Arc<Pool> {
        let (state, has_jobs) = Default::default();
        Arc::new(Pool(Arc::new(Workers { name, max_threads, state, has_jobs })))
    }

    /// Runs `work` on one of the threads. It continues if the future is dropped. A panic is
    /// propagated.
    pub async fn run<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> T {
        let (job, result) = job(work);
        match simulated::system() {
            Some(system) => system.run_job(JobKind::Disk, job),
            None => self.submit(job),
        }
        result.await
    }

    /// Queues a job. If the pool has no thread and cannot start one, the caller runs it.
    pub(crate) fn submit(&self, job: Job) {
        self.0.submit(job);
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        self.0.lock().is_closed = true;
        self.0.has_jobs.notify_all();
    }
}

impl Workers {
    fn lock(&self) -> MutexGuard<'_, PoolState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn submit(self: &Arc<Self>, job: Job) {
        let mut state = self.lock();
        if state.jobs.len() >= state.idle_threads && state.threads < self.max_threads {
            let pool = Arc::clone(self);
            match spawn(self.name, move || pool.work()) {
                Ok(_) => state.threads += 1,
                Err(_) if state.threads > 0 => {}
                Err(_) => {
                    drop(state);
                    return job();
                }
            }
        }
        state.jobs.push_back(job);
        drop(state);
        self.has_jobs.notify_one();
    }

    fn work(&self) {
        unpin_and_lower_priority();
        loop {
            let mut state = self.lock();
            state.idle_threads += 1;
            let is_idle = |state: &mut PoolState| state.jobs.is_empty() && !state.is_closed;
            let waited = self.has_jobs.wait_timeout_while(state, RELEASE_POLL_INTERVAL, is_idle);
            let (mut state, first_wait) = waited.unwrap_or_else(PoisonError::into_inner);
            if first_wait.timed_out() {
                drop(state);
                release::of_thread();
                state = self.lock();
            }
            let waited = self.has_jobs.wait_timeout_while(state, IDLE_TIMEOUT, is_idle);
            let (mut state, _) = waited.unwrap_or_else(PoisonError::into_inner);
            state.idle_threads -= 1;
            let Some(job) = state.jobs.pop_front() else {
                state.threads -= 1;
                return;
            };
            drop(state);
            job();
        }
    }
}

/// Runs blocking or long work on the calling core's thread pool. The work continues if the future
/// is dropped. A panic is propagated.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    thread_local! {
        static POOL: Arc<Pool> = Pool::new("blocking", BLOCKING_THREADS);
    }
    POOL.with(Arc::clone).run(work).await
}

/// Runs a request's computation on another thread. A core runs one at a time for each user, so that
/// nobody waits for another user's.
pub async fn offload<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    type Permit = futures_util::lock::Mutex<()>;
    thread_local! {
        static POOL: Arc<Pool> = Pool::new("offloaded", OFFLOADING_USERS);
        static PERMITS: RefCell<HashMap<usize, Arc<Permit>>> = RefCell::default();
    }
    let user = mainstay_request::with_owner(|owner| owner.map_or(0, |owner| owner.user_id()));
    let permit = PERMITS.with_borrow_mut(|permits| {
        permits.retain(|_, permit| Arc::strong_count(permit) > 1);
        permits.entry(user).or_default().clone()
    });
    // The job has the permit, because it may go on after its request is canceled.
    let permit = permit.lock_owned().await;
    let job = move || {
        let _permit = permit;
        work()
    };
    POOL.with(Arc::clone).run(job).await
}

/// Runs `work` at once. If it turns out to take too long for this thread, it is offloaded and repeated.
pub async fn compute<T: Send + 'static>(work: impl Fn() -> T + Send + 'static) -> T {
    match mainstay_request::Section::attempt(&work) {
        Some(result) => result,
        // Boxed to keep the future of a small request small.
        None => Box::pin(offload(work)).await,
    }
}

/// Runs `first` on a new executor with a low priority, which needs no locked memory. If that cannot
/// start, `first` is dropped and the cause is logged.
pub fn spawn_executor(name: &'static str, first: impl AsyncFnOnce() + Send + 'static) {
    let log = move |error| tracing::error!("cannot start the {name} executor: {error}");
    let run = move || {
        unpin_and_lower_priority();
        crate::scheduler::run(crate::io_backend::IoBackend::Threads, None, move || async move {
            crate::spawn_local(release::follow_requests());
            first().await
        })
        .unwrap_or_else(log);
    };
    spawn(name, run).map_or_else(log, drop);
}

/// Runs `work` on a new thread. The caller bounds their number. The work continues if the future
/// is dropped. A panic is propagated.
///
/// # Errors
/// The thread cannot be spawned.
pub async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    let (job, result) = job(work);
    if let Some(system) = simulated::system() {
        system.run_job(JobKind::Computation, job);
    } else {
        spawn("heavy", move || {
            unpin_and_lower_priority();
            job();
        })?;
    }
    Ok(result.await)
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use futures_util::future::{join, join_all};

    use super::*;
    use crate::affinity::{allowed_cpus, pin};
    use crate::scheduler::on_each_backend;

    #[test]
    fn work_runs_unpinned_on_another_thread() {
        on_each_backend(|| async {
            let all = allowed_cpus().unwrap();
            pin(all[0]).unwrap();
            let describe = || (thread::current().id(), allowed_cpus().unwrap());
            for (id, cpus) in [blocking(describe).await, run_blocking(describe).await.unwrap()] {
                assert_ne!(id, thread::current().id());
                assert_eq!(cpus, all);
            }
        });
    }

    #[test]
    fn slow_job_does_not_block_others_and_threads_are_bounded() {
        on_each_backend(|| async {
            let (sender, receiver) = std::sync::mpsc::channel();
            let (received, _) =
                join(blocking(move || receiver.recv()), blocking(move || sender.send(7))).await;
            assert_eq!(received, Ok(7));
            let ids = join_all((0..100).map(|_| blocking(|| thread::current().id()))).await;
            let ids: std::collections::HashSet<_> = ids.into_iter().collect();
            assert!(ids.len() <= BLOCKING_THREADS);
        });
    }

    #[test]
    fn panic_reaches_the_caller_and_spares_the_pool() {
        on_each_backend(|| async {
            for _ in 0..=BLOCKING_THREADS {
                let failing = AssertUnwindSafe(blocking(|| resume_unwind(Box::new("failure"))));
                assert!(failing.catch_unwind().await.is_err());
            }
            assert_eq!(blocking(|| 7).await, 7);
        });
    }
}
