//! One priority level on this core: its queues, and the waiting and dispatching of its requests.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::task::{Poll, Waker};
use std::time::Duration;

use http::HeaderValue;
use mainstay_fairness::config::{FlowSchemaSpec, LevelSpec};
use mainstay_fairness::estimate::Seats;
use mainstay_fairness::levels::Bounds;
use mainstay_fairness::queues::{Discipline, Id, Queues, Refusal, Verdict};
use mainstay_fairness::retry::RetryAfter;
use mainstay_runtime::timer;

use super::counts::FlowCounts;
use super::histograms::Measure;
use super::shared::{CorePart, Shared, SharedLevel};
use crate::request_context::RequestContext;

/// A flow schema and its level.
pub struct Schema {
    pub name: String,
    pub uid: HeaderValue,
    pub spec: FlowSchemaSpec,
    pub level: Rc<Level>,
    pub counts: Rc<RefCell<FlowCounts>>,
}

/// The data attached to a queued or running request.
pub struct Detail {
    pub schema: Rc<Schema>,
    pub user: String,
    /// Weak, because the request owns its seats.
    pub call: Weak<RequestContext>,
    waker: Option<Waker>,
}

pub struct Level {
    pub name: String,
    pub uid: RefCell<HeaderValue>,
    pub spec: RefCell<LevelSpec>,
    pub bounds: Cell<Bounds>,
    pub quiescing: Cell<bool>,
    pub queues: RefCell<Queues<Detail>>,
    pub retry: RefCell<RetryAfter>,
    pub shared: Arc<SharedLevel>,
    part: Arc<CorePart>,
    /// The seats that this core may use without consulting the others.
    even_part: Cell<u32>,
}

impl Level {
    pub(crate) fn new(name: &str, spec: LevelSpec, shared: &Shared, now_us: u64) -> Rc<Level> {
        let queues = Queues::new(Discipline::of(&spec), 0, now_us);
        let level = shared.level(name);
        Rc::new(Level {
            name: name.to_owned(),
            uid: RefCell::new(HeaderValue::from_static("")),
            spec: RefCell::new(spec),
            bounds: Cell::default(),
            quiescing: Cell::new(false),
            queues: RefCell::new(queues),
            retry: RefCell::default(),
            part: level.join(),
            shared: level,
            even_part: Cell::new(0),
        })
    }

    /// Applies a new configuration.
    pub(crate) fn configure(&self, spec: LevelSpec, uid: HeaderValue) {
        self.queues.borrow_mut().set_discipline(Discipline::of(&spec));
        *self.spec.borrow_mut() = spec;
        *self.uid.borrow_mut() = uid;
        self.quiescing.set(false);
    }

    /// Recomputes this core's limit and dispatches the requests that fit.
    pub(crate) fn refresh_limit(&self, cores: usize, now_us: u64) {
        let mut queues = self.queues.borrow_mut();
        self.even_part.set(self.shared.limit() / cores as u32);
        let limit = self.shared.part_of(&self.part, queues.part());
        queues.set_limit(now_us, limit);
        self.publish_and_wake(&mut queues);
    }

    /// Publishes this core's demand and wakes the dispatched requests.
    fn publish_and_wake(&self, queues: &mut Queues<Detail>) {
        self.part.publish(queues.part());
        for id in queues.take_begun() {
            let request = queues.request_mut(id);
            if let Some(waker) = request.and_then(|request| request.detail.waker.take()) {
                waker.wake();
            }
        }
    }

    /// Publishes the demand since the last call, for seat borrowing.
    pub(crate) fn publish_demand(&self, now_us: u64) {
        self.part.observe(self.queues.borrow_mut().take_demand(now_us));
    }

    fn arrive(&self, seats: Seats, hash: u64, detail: Detail, now_us: u64) -> Verdict {
        let mut queues = self.queues.borrow_mut();
        let needed = queues.seats_in_use() + seats.most();
        let is_much = needed > self.even_part.get() && !self.spec.borrow().is_exempt();
        if is_much || !queues.has_room(seats.most()) {
            let mut part = queues.part();
            part.seats += seats.most();
            part.flows = part.flows.max(1);
            let limit = self.shared.part_of(&self.part, part);
            queues.set_limit(now_us, limit);
        }
        let verdict = queues.arrive(now_us, seats, hash, detail);
        self.publish_and_wake(&mut queues);
        verdict
    }
}

/// A request's seats or queue position, released on drop.
pub struct Pass {
    schema: Rc<Schema>,
    id: Id,
    begun_us: Cell<Option<u64>>,
    is_watch: bool,
}

impl Pass {
    /// Requests seats. The pass may have to [`wait`](Self::wait).
    pub(crate) fn acquire(
        schema: &Rc<Schema>,
        user: &str,
        call: &Rc<RequestContext>,
        seats: Seats,
        hash: u64,
    ) -> Result<Pass, Refusal> {
        let now_us = timer::monotonic_us();
        let detail = Detail {
            schema: schema.clone(),
            user: user.to_owned(),
            call: Rc::downgrade(call),
            waker: None,
        };
        let verdict = schema.level.arrive(seats, hash, detail, now_us);
        schema.observe(Measure::Seats, f64::from(seats.most()));
        let (id, begun_us) = match verdict {
            Verdict::Runs(id) => (id, Some(now_us)),
            Verdict::Waits(id) => (id, None),
            Verdict::Refused(reason) => {
                schema.counts.borrow_mut().refuse(reason);
                return Err(reason);
            }
        };
        match begun_us {
            Some(_) => schema.counts.borrow_mut().dispatched += 1,
            None => {
                let length = schema.level.queues.borrow().waiting();
                schema.observe(Measure::QueueLength, length as f64);
            }
        }
        let is_watch = call.info.verb == "watch";
        Ok(Pass { schema: schema.clone(), id, begun_us: Cell::new(begun_us), is_watch })
    }

    pub(crate) fn waits(&self) -> bool {
        self.begun_us.get().is_none()
    }

    /// Waits in the queue for at most `limit`.
    pub async fn wait(&self, limit: Duration) -> Result<(), Refusal> {
        let arrived_us = timer::monotonic_us();
        let begun = poll_fn(|context| {
            let mut queues = self.schema.level.queues.borrow_mut();
            let request =
                queues.request_mut(self.id).expect("it is there until the pass is dropped");
            if request.begun_us.is_some() {
                return Poll::Ready(());
            }
            request.detail.waker = Some(context.waker().clone());
            Poll::Pending
        });
        let in_time = timer::wait_timeout(limit, begun).await.is_some();
        let now_us = timer::monotonic_us();
        let waited = now_us.saturating_sub(arrived_us) as f64 / 1e6;
        self.schema.observe(Measure::Wait { has_run: in_time }, waited);
        let mut counts = self.schema.counts.borrow_mut();
        if !in_time {
            counts.refuse(Refusal::TimeOut);
            return Err(Refusal::TimeOut);
        }
        counts.dispatched += 1;
        self.begun_us.set(Some(now_us));
        Ok(())
    }
}

impl Drop for Pass {
    fn drop(&mut self) {
        let now_us = timer::monotonic_us();
        if let Some(begun_us) = self.begun_us.get() {
            let took = now_us.saturating_sub(begun_us) as f64 / 1e6;
            self.schema.observe(Measure::Execution { is_watch: self.is_watch }, took);
        }
        let level = &self.schema.level;
        let mut queues = level.queues.borrow_mut();
        if !queues.give_up(now_us, self.id) {
            queues.finish(now_us, self.id);
        }
        level.publish_and_wake(&mut queues);
    }
}
