//! Lets one connection use several cores: a saturated core hands some of its writes to idle ones.
//!
//! The connection's core keeps TLS, HTTP, authentication, flow control and authorization. The other
//! core decodes, admits, validates and stores the object, and encodes the response, which is most of the
//! work. `share` decides how many writes go where, and `handlers::handover` runs them.

mod share;

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::sync::Arc;

use crate::limits::{HANDOVER_QUEUE, HANDOVER_WRITES_MIN};
use bytes::Bytes;
use futures_channel::{mpsc, oneshot};
use http::Response;
use http::request::Parts;
use mainstay_credentials::User;
use mainstay_kube_base::interruption::Attempt;
use mainstay_kube_base::write_context::Warnings;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::request::query::Query;
use mainstay_net::request::RequestScope;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::{busy_time, timer};

use self::share::Share;
use crate::audit::AuditContext;

/// An authorized write.
pub(crate) struct Job {
    pub(crate) head: Parts,
    pub(crate) info: RequestInfo,
    pub(crate) query: Query,
    pub(crate) audit: AuditContext,
    pub(crate) user: User,
    pub(crate) body: Bytes,
    pub(crate) scope: RequestScope,
    /// The version of its CRD that the connection's core serves.
    pub(crate) definition: Option<(String, i64)>,
    /// Gets `None` if the core has not begun the write, because it serves another definition.
    pub(crate) reply: oneshot::Sender<Option<Outcome>>,
}

/// What became of a [`Job`].
pub(crate) struct Outcome {
    /// A panic belongs to the request.
    pub(crate) response: std::thread::Result<Attempt<Response<Bytes>>>,
    pub(crate) warnings: Warnings,
    pub(crate) audit: AuditContext,
}

/// The queues of all cores, by their number.
#[derive(Default)]
pub(crate) struct Queues(Lock<HashMap<usize, mpsc::Sender<Box<Job>>>>);

/// One core's part in the handover.
pub(crate) struct Handover {
    queues: Arc<Queues>,
    /// This core's number, if it takes part.
    core: Cell<Option<usize>>,
    share: RefCell<Share>,
}

impl Handover {
    pub(crate) fn sharing(queues: &Arc<Queues>) -> Handover {
        Handover { queues: queues.clone(), core: Cell::new(None), share: RefCell::default() }
    }

    fn lock(&self) -> LockGuard<'_, HashMap<usize, mpsc::Sender<Box<Job>>>> {
        self.queues.0.lock()
    }

    /// Makes this core take part. Returns the writes of other cores.
    pub(crate) fn join(&self, core: usize) -> mpsc::Receiver<Box<Job>> {
        let (sender, jobs) = mpsc::channel(HANDOVER_QUEUE);
        self.lock().insert(core, sender);
        self.core.set(Some(core));
        jobs
    }

    /// The core that should run the next write, if it is another.
    pub(crate) fn helper(&self, writes_in_flight: usize) -> Option<usize> {
        let own = self.core.get().filter(|_| writes_in_flight >= HANDOVER_WRITES_MIN)?;
        self.share.borrow_mut().next(own, timer::monotonic_us(), busy_time::per_serving_core)
    }

    /// Returns false, and drops the job, if that core is behind or has stopped.
    pub(crate) fn send(&self, core: usize, job: Box<Job>) -> bool {
        self.lock().get_mut(&core).is_some_and(|queue| queue.try_send(job).is_ok())
    }
}
