//! Each core has background executors, at a low priority, for work that takes long.
//!
//! A background executor has its own copy of the server's parts, so the same straight code runs on
//! both. It asks its core for what only the core has: the store, and the connections to webhooks.

use std::any::Any;
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

use futures_channel::{mpsc, oneshot};
use futures_util::future::LocalBoxFuture;
use futures_util::{FutureExt as _, StreamExt as _};
use http::StatusCode;
use mainstay_machinery::status::ApiError;
use mainstay_net::request::RequestScope;
use mainstay_runtime::{spawn_local, yield_now};

/// The server of an executor and its parts, each of another type. A job gets the one of its own layer.
type Parts = [Rc<dyn Any>];

type Job = Box<dyn FnOnce(&Parts) -> LocalBoxFuture<'static, ()> + Send>;

/// What an executor is for.
pub enum Role {
    /// It has clients. The function returns the current user's background executor, started and up to date.
    Core(Box<dyn Fn() -> Executor>),
    /// A background executor, with the queue of the core that it works for.
    Background(Executor),
}

/// The queue of an executor. Each job has a waiting request or watch, which bounds it.
#[derive(Clone)]
pub struct Executor(Arc<mpsc::UnboundedSender<Job>>);

/// The other end of that queue.
pub struct Jobs(mpsc::UnboundedReceiver<Job>);

#[derive(Debug, thiserror::Error)]
#[error("the executor for large requests is not running; see the server's log")]
pub struct Stopped;

impl From<Stopped> for ApiError {
    fn from(error: Stopped) -> ApiError {
        ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable", error.to_string())
    }
}

impl Executor {
    pub fn new() -> (Executor, Jobs) {
        let (sender, receiver) = mpsc::unbounded();
        (Executor(Arc::new(sender)), Jobs(receiver))
    }

    pub fn has_stopped(&self) -> bool {
        self.0.is_closed()
    }

    /// The jobs that have not ended, and the other handles, which are about to queue one.
    pub fn load(&self) -> usize {
        Arc::strong_count(&self.0) - 1
    }

    /// Queues `work` for the current request. Jobs begin in order, and run to their end.
    pub fn spawn<P: 'static>(&self, work: impl AsyncFnOnce(Rc<P>) + Send + 'static) {
        let request = RequestScope::current();
        let load = self.clone();
        let _stopped = self.0.unbounded_send(Box::new(move |parts| {
            let part = parts.iter().find_map(|part| part.clone().downcast().ok());
            let part = part.expect("an executor has all parts");
            Box::pin(async move {
                let _load = load;
                request.resume(pin!(work(part))).await;
            })
        }));
    }

    /// Returns the result of `work`, which does not begin if nobody waits any more. A panic is propagated.
    pub async fn run<P: 'static, T: Send + 'static>(
        &self,
        work: impl AsyncFnOnce(Rc<P>) -> T + Send + 'static,
    ) -> Result<T, Stopped> {
        let (sender, result) = oneshot::channel();
        self.spawn(async move |part| {
            if !sender.is_canceled() {
                drop(sender.send(AssertUnwindSafe(work(part)).catch_unwind().await));
            }
        });
        Ok(result.await.map_err(|_| Stopped)?.unwrap_or_else(|panic| resume_unwind(panic)))
    }
}

impl Jobs {
    /// Runs them on the calling executor.
    pub async fn serve(mut self, parts: &Parts) {
        while let Some(job) = self.0.next().await {
            spawn_local(job(parts));
            // Jobs that have begun hold memory, so new ones must not keep them waiting.
            yield_now().await;
        }
    }
}
