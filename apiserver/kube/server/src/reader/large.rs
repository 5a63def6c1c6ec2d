//! Repeats work on a background executor that has turned out to take too long for a core.

use std::pin::pin;
use std::rc::Rc;

use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::executors::{Executor, Role};
use mainstay_kube_base::interruption::{Attempt, fail, scope_for};
use mainstay_kube_base::journal;
use mainstay_kube_base::limits::BACKGROUND_ATTEMPTS;
use mainstay_kube_base::storage::{LocalFuture, Stored};
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_net::request::{Purpose, Room};
use mainstay_request::{Section, Stop};

use super::ObjectReader;

impl ObjectReader {
    /// Whether this executor has background executors.
    pub(crate) fn is_core(&self) -> bool {
        matches!(self.role.get(), Some(Role::Core(_)))
    }

    /// The rule for work that can be repeated.
    pub(crate) fn repeatable(&self) -> Section {
        if self.is_core() { Section::LIMITED.with_inline_budget() } else { Section::LIMITED }
    }

    /// The core of this executor, if it is a background executor.
    pub(crate) fn parent_core(&self) -> Option<&Executor> {
        match self.role.get()? {
            Role::Core(_) => None,
            Role::Background(core) => Some(core),
        }
    }

    /// Repeats work that ended with `stop`, if another executor or a wait for memory may help.
    pub(crate) async fn repeat<'a, T>(
        &self,
        mut stop: Stop,
        attempt: &dyn Fn(Executor) -> LocalFuture<'a, Attempt<T>>,
    ) -> Result<T, ApiError> {
        let Some(Role::Core(background)) = self.role.get() else { return Err(fail(stop)) };
        for _ in 0..BACKGROUND_ATTEMPTS {
            let _room = match stop {
                Stop::InlineBudget => None,
                Stop::Busy { bytes } => Some(Room::wait_for(bytes).await.map_err(fail)?),
                _ => break,
            };
            match attempt(background()).await {
                Ok(result) => return result,
                Err(again) => stop = again,
            }
        }
        Err(fail(stop))
    }

    /// Runs work that is not a request of its own, such as a controller's write. If it is interrupted
    /// `here`, a `job` does the same with a part of a background executor.
    pub(crate) async fn run_placed<P: 'static, T: Send + 'static, J>(
        &self,
        purpose: Purpose,
        mut here: LocalFuture<'_, Result<T, ApiError>>,
        job: impl Fn() -> J,
    ) -> Result<T, ApiError>
    where
        J: AsyncFnOnce(Rc<P>) -> Result<T, ApiError> + Send + 'static,
    {
        // The enclosing work is repeated as a whole.
        if Section::current().is_limited() {
            return here.await;
        }
        let running = pin!(async {
            let stop = match self.repeatable().run(here.as_mut()).await {
                Ok(result) => return result,
                Err(stop) => stop,
            };
            drop(here);
            self.repeat(stop, &|executor| {
                journal::rewind();
                run_limited(executor, job())
            })
            .await
        });
        scope_for(purpose).run(running).await
    }

    /// Calls `work` with the reader of a background executor.
    pub(crate) async fn in_background<T: Send + 'static>(
        &self,
        entry: &Entry,
        work: impl FnOnce(&Rc<ObjectReader>, &Rc<Entry>) -> Result<T, ApiError> + Clone + Send + 'static,
    ) -> Result<T, ApiError> {
        let scope = scope_for(Purpose::Read);
        if !self.is_core() {
            let work =
                || work(&self.own.upgrade().expect("it is borrowed"), &Rc::new(entry.detached()));
            return scope.enter(|| Section::LIMITED.call(work)).map_err(fail)?;
        }
        let attempt = |executor| {
            let entry = entry.detached();
            let work = work.clone();
            run_limited(executor, async move |reader| work(&reader, &Rc::new(entry)))
        };
        // Boxed to keep the future of a small request small.
        scope.run(Box::pin(self.repeat(Stop::InlineBudget, &attempt)).as_mut()).await
    }

    /// Like [`recall`](Self::recall), for an object of any size.
    pub(crate) async fn decode_for_write(
        &self,
        entry: &Entry,
        stored: &Stored,
    ) -> Result<Object, ApiError> {
        match Section::attempt(|| self.recall(entry, stored)) {
            Some(result) => result,
            None => self.decode_in_background(entry, stored).await,
        }
    }

    pub(crate) async fn decode_in_background(
        &self,
        entry: &Entry,
        stored: &Stored,
    ) -> Result<Object, ApiError> {
        let stored = stored.clone();
        Box::pin(self.in_background(entry, move |reader, entry| reader.decode(entry, &stored)))
            .await
    }
}

fn run_limited<P: 'static, T: Send + 'static>(
    executor: Executor,
    job: impl AsyncFnOnce(Rc<P>) -> Result<T, ApiError> + Send + 'static,
) -> LocalFuture<'static, Attempt<T>> {
    Box::pin(async move {
        let running = executor.run(async move |part| Section::LIMITED.run(pin!(job(part))).await);
        running.await.unwrap_or_else(|stopped| Ok(Err(stopped.into())))
    })
}
