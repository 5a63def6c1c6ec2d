//! API Priority and Fairness: which requests run, wait or are rejected.
//!
//! The algorithms are in the `mainstay-fairness` crate. This module holds the waiting requests, the
//! configuration objects and the state that cores share ([`shared`]).

pub mod bootstrap;
pub(crate) mod controller;
pub(crate) mod counts;
pub(crate) mod dump;
pub(crate) mod estimate;
pub(crate) mod histograms;
pub(crate) mod in_flight;
pub mod level;
pub mod metrics;
pub(crate) mod report;
pub mod shared;

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use mainstay_access::authn::User;
use mainstay_engine::Store;
use mainstay_fairness::classify::{RequestAttributes, RequestTarget, flow_hash};
use mainstay_fairness::config::{CATCH_ALL, EXEMPT, FlowSchemaSpec, LevelSpec};
use mainstay_fairness::levels::bounds;
use mainstay_fairness::limits::BORROWING_PERIOD_US;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::request::query::Query;
use mainstay_runtime::classes::Class;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{spawn_local, timer};

use self::in_flight::InFlight;
use self::level::{Level, Pass, Schema};
use self::report::Report;
use self::shared::{Counted, Shared, Watchers};
use crate::reader::ObjectReader;
use crate::request_context::RequestContext;
use crate::response::{self, HttpResponse};

const SCHEMA_UID: HeaderName = HeaderName::from_static("x-kubernetes-pf-flowschema-uid");
const LEVEL_UID: HeaderName = HeaderName::from_static("x-kubernetes-pf-prioritylevel-uid");

/// How often a core with waiting requests checks for seats that other cores have released.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The maximum queue wait. The usual limit is a quarter of the request's timeout.
const LONGEST_WAIT: Duration = Duration::from_secs(60);

/// The priority levels whose requests come first on a busy core. Only a flow schema leads there.
const URGENT_LEVELS: [&str; 2] = ["node-high", "leader-election"];

/// A configuration object's name, UID and spec.
#[derive(Clone)]
pub struct Configured<T> {
    pub name: String,
    pub uid: String,
    pub spec: T,
}

/// The flow control of one core.
pub struct Fairness {
    pub shared: Arc<Shared>,
    core: usize,
    plan: RefCell<Rc<Plan>>,
    /// Whether the polling task is running.
    polling: Cell<bool>,
}

/// The current configuration.
#[derive(Default)]
struct Plan {
    /// In matching order.
    schemas: Vec<Rc<Schema>>,
    levels: BTreeMap<String, Rc<Level>>,
}

/// A request's flow control state.
#[derive(Default)]
pub struct FlowControlState {
    flow: OnceCell<[HeaderValue; 2]>,
    seats: RefCell<Option<Seats>>,
}

/// Seats or a max-in-flight slot, released on drop.
pub struct Seats {
    _seats: Option<Pass>,
    _in_flight: Option<InFlight>,
    /// A watch is counted until it ends.
    watch: Option<Counted>,
}

impl Seats {
    /// Releases an initialized watch's seats and returns the guard that counts it as a watcher.
    pub(crate) fn begun(self) -> Option<Counted> {
        self.watch
    }
}

impl FlowControlState {
    /// Takes the seats, so that the caller controls when they are released.
    pub fn take(&self) -> Option<Seats> {
        self.seats.take()
    }

    /// Adds the UIDs of the flow schema and priority level, which reveal no names.
    pub(crate) fn add_headers(&self, headers: &mut HeaderMap) {
        if let Some([schema, level]) = self.flow.get() {
            headers.insert(SCHEMA_UID, schema.clone());
            headers.insert(LEVEL_UID, level.clone());
        }
    }
}

/// Whether a request is exempt from the request timeout.
pub(crate) fn is_long_running(info: &RequestInfo) -> bool {
    const CONNECTIONS: [&str; 5] = ["attach", "exec", "proxy", "log", "portforward"];
    if info.is_resource {
        info.verb == "watch" || CONNECTIONS.contains(&info.subresource.as_str())
    } else {
        info.verb == "watch" || info.path.starts_with("/debug/pprof/")
    }
}

pub(crate) fn rejection(retry_after_seconds: u64) -> HttpResponse {
    let text = "Too many requests, please try again later.\n";
    let mut response = response::text(StatusCode::TOO_MANY_REQUESTS, text);
    let seconds = HeaderValue::from(retry_after_seconds);
    response.headers_mut().insert(http::header::RETRY_AFTER, seconds);
    response
}

fn header(uid: &str) -> HeaderValue {
    HeaderValue::from_bytes(uid.as_bytes()).unwrap_or(HeaderValue::from_static(""))
}

impl Fairness {
    pub(crate) fn new(shared: Arc<Shared>) -> Rc<Fairness> {
        let core = shared.join();
        let fairness =
            Fairness { shared, core, plan: RefCell::default(), polling: Cell::new(false) };
        // The mandatory objects apply until the configuration is read.
        fairness.configure(Vec::new(), Vec::new());
        Rc::new(fairness)
    }

    /// Waits until a [classified](Self::classify) request may run, or returns the 429 response.
    #[expect(clippy::result_large_err, reason = "the error is the response")]
    pub(crate) async fn admit(
        self: &Rc<Self>,
        mut schema: Rc<Schema>,
        reader: &ObjectReader,
        call: &Rc<RequestContext>,
        user: &User,
        deadline: Duration,
    ) -> Result<(), HttpResponse> {
        let info = &call.info;
        if is_long_running(info) && info.verb != "watch" {
            return Ok(());
        }
        if !self.shared.settings.priorities {
            return if self.count(call, user) { Ok(()) } else { Err(rejection(1)) };
        }
        let attributes = attributes_of(info, user);
        if !self.plan.borrow().schemas.iter().any(|current| Rc::ptr_eq(current, &schema)) {
            schema = self.schema_of(&attributes);
        }
        let level = &schema.level;
        let _first = call.flow_control.flow.set([schema.uid.clone(), level.uid.borrow().clone()]);
        let widest = level.bounds.get().widest;
        let observe = |watchers| schema.observe(histograms::Measure::Watchers, watchers);
        let seats = estimate::seats(&self.shared, reader, call, widest, observe);
        let hash = flow_hash(&schema.name, attributes.distinguisher(&schema.spec));
        let pass = match Pass::acquire(&schema, &user.name, call, seats, hash) {
            Ok(pass) => pass,
            Err(_) => return Err(self.refuse(level)),
        };
        if pass.waits() {
            self.start_polling();
            let limit = (deadline / 4).min(LONGEST_WAIT);
            if pass.wait(limit).await.is_err() {
                return Err(self.refuse(level));
            }
        }
        let watched = estimate::watched(info);
        let counts = info.verb == "watch"
            && !estimate::watches_one_node(&info.resource, call.query.text("fieldSelector"));
        let watch = counts.then(|| Watchers::count(&self.shared, &watched));
        let seats = Seats { _seats: Some(pass), _in_flight: None, watch };
        call.flow_control.seats.replace(Some(seats));
        Ok(())
    }

    /// Applies the max-in-flight limits. Returns false if the request exceeds them.
    fn count(&self, call: &RequestContext, user: &User) -> bool {
        if call.info.verb == "watch" {
            return true;
        }
        let Some(in_flight) = InFlight::begin(&self.shared, &call.info, user) else { return false };
        let seats = Seats { _seats: None, _in_flight: Some(in_flight), watch: None };
        call.flow_control.seats.replace(Some(seats));
        true
    }

    fn refuse(&self, level: &Level) -> HttpResponse {
        let now_seconds = timer::monotonic_ms() / 1000;
        rejection(level.retry.borrow_mut().refused(now_seconds))
    }

    /// A request's flow schema, and its scheduling class.
    pub(crate) fn classify(
        &self,
        info: &RequestInfo,
        query: &Query,
        user: &User,
    ) -> (Rc<Schema>, Class) {
        let schema = self.schema_of(&attributes_of(info, user));
        let class = match info.verb {
            "list" | "watch" if is_needed_to_start_pods(info, query) => Class::Ordinary,
            "list" | "watch" | "deletecollection" => Class::Bulk,
            _ if URGENT_LEVELS.contains(&schema.level.name.as_str()) => Class::Urgent,
            _ => Class::Ordinary,
        };
        (schema, class)
    }

    fn schema_of(&self, requested: &RequestAttributes<'_>) -> Rc<Schema> {
        let plan = self.plan.borrow();
        let matching = plan.schemas.iter().find(|schema| requested.matches(&schema.spec));
        let fallback = || plan.schemas.iter().rfind(|schema| schema.name == CATCH_ALL);
        matching.or_else(fallback).expect("there is always a schema for the rest").clone()
    }

    /// Polls for free seats while requests are waiting.
    fn start_polling(self: &Rc<Self>) {
        if self.polling.replace(true) {
            return;
        }
        let fairness = self.clone();
        spawn_local(async move {
            loop {
                timer::sleep(POLL_INTERVAL).await;
                if !fairness.look() {
                    fairness.polling.set(false);
                    return;
                }
            }
        });
    }

    /// Refreshes the limits and returns whether requests are still waiting.
    fn look(&self) -> bool {
        let plan = self.plan.borrow().clone();
        let now_us = timer::monotonic_us();
        let mut waiting = false;
        for level in plan.levels.values() {
            if level.queues.borrow().has_waiting() {
                level.refresh_limit(self.shared.cores(), now_us);
                waiting |= level.queues.borrow().has_waiting();
            }
        }
        waiting
    }

    /// Applies a configuration. A removed level remains until it is idle.
    pub(crate) fn configure(
        &self,
        levels: Vec<Configured<LevelSpec>>,
        schemas: Vec<Configured<FlowSchemaSpec>>,
    ) {
        let now_us = timer::monotonic_us();
        let old = self.plan.borrow().clone();
        let mut plan = Plan::default();
        for Configured { name, uid, spec } in bootstrap::with_mandatory_levels(levels) {
            let level = match old.levels.get(&name) {
                Some(level) => level.clone(),
                None => Level::new(&name, spec.clone(), &self.shared, now_us),
            };
            level.configure(spec, header(&uid));
            plan.levels.insert(name, level);
        }
        let mut schemas = bootstrap::with_mandatory_schemas(schemas, &plan.levels);
        schemas.sort_by(|one, other| {
            let key = |schema: &Configured<FlowSchemaSpec>| schema.spec.matching_precedence;
            key(one).cmp(&key(other)).then_with(|| one.name.cmp(&other.name))
        });
        let by_name: BTreeMap<_, _> = old.schemas.iter().map(|one| (&one.name, one)).collect();
        for Configured { name, uid, spec } in schemas {
            let Some(level) = plan.levels.get(&spec.priority_level_configuration.name) else {
                continue;
            };
            let known = by_name.get(&name).filter(|known| known.level.name == level.name);
            let counts = known.map(|known| known.counts.clone()).unwrap_or_default();
            let uid = header(&uid);
            let level = level.clone();
            plan.schemas.push(Rc::new(Schema { name, uid, spec, level, counts }));
        }
        for (name, level) in &old.levels {
            if !plan.levels.contains_key(name) && !level.queues.borrow().is_idle() {
                level.quiescing.set(true);
                plan.levels.insert(name.clone(), level.clone());
            }
        }
        self.divide(&plan, now_us);
        self.plan.replace(Rc::new(plan));
    }

    /// Divides the server's seats between the levels.
    fn divide(&self, plan: &Plan, now_us: u64) {
        let specs: Vec<LevelSpec> =
            plan.levels.values().map(|level| level.spec.borrow().clone()).collect();
        let bounds = bounds(self.shared.settings.seats(), &specs.iter().collect::<Vec<_>>());
        for (level, bounds) in plan.levels.values().zip(bounds) {
            level.bounds.set(bounds);
            level.shared.begin_with(bounds.nominal - (bounds.nominal - bounds.lower) / 2);
        }
        if self.core == 0 {
            self.lend(plan);
        }
        plan.levels.values().for_each(|level| level.refresh_limit(self.shared.cores(), now_us));
    }

    fn lend(&self, plan: &Plan) {
        let levels: Vec<_> = plan.levels.values().collect();
        let levels: Vec<_> = levels
            .iter()
            .map(|level| (level.name.as_str(), level.name == EXEMPT, level.bounds.get()))
            .collect();
        self.shared.lend(&levels);
    }

    /// Periodically rebalances seats between levels until shutdown.
    pub(crate) async fn run_borrowing(&self, shutdown: &Shutdown) {
        let period = Duration::from_micros(BORROWING_PERIOD_US);
        while timer::wait_timeout(period, shutdown.requested()).await.is_none() {
            let plan = self.plan.borrow().clone();
            let now_us = timer::monotonic_us();
            plan.levels.values().for_each(|level| level.publish_demand(now_us));
            if self.core == 0 {
                self.lend(&plan);
            }
            plan.levels.values().for_each(|level| level.refresh_limit(self.shared.cores(), now_us));
            let is_over =
                |level: &Rc<Level>| level.quiescing.get() && level.queues.borrow().is_idle();
            if plan.levels.values().any(is_over) {
                let mut rest = Plan { schemas: plan.schemas.clone(), levels: plan.levels.clone() };
                rest.levels.retain(|_, level| !is_over(level));
                self.divide(&rest, now_us);
                self.plan.replace(Rc::new(rest));
            }
        }
    }

    /// The reports of all cores.
    pub(crate) async fn reports(&self) -> Vec<Report> {
        self.shared.reports.gather(self.shared.cores()).await
    }

    /// Counts the stored objects for all cores until shutdown.
    pub(crate) async fn keep_counting(&self, store: &Store, shutdown: &Shutdown) {
        estimate::keep_counting(store, &self.shared, shutdown).await;
    }

    /// Like [`keep_counting`](Self::keep_counting), for an external etcd.
    pub(crate) async fn keep_measuring(
        &self,
        storage: &dyn mainstay_kube_base::storage::Storage,
        catalog: &mainstay_kube_base::catalog::Catalog,
        shutdown: &Shutdown,
    ) {
        estimate::keep_measuring(storage, catalog, &self.shared, shutdown).await;
    }

    /// Publishes this core's report on request.
    pub(crate) async fn serve_reports(&self) {
        loop {
            let sequence = self.shared.reports.requested(self.core).await;
            let report = dump::report(&self.plan.borrow().levels, &self.plan.borrow().schemas);
            self.shared.reports.publish(self.core, sequence, report);
        }
    }
}

/// Whether a list or a watch is of a kind that a kubelet waits for before it starts a pod: the watch of its pods,
/// or a new informer's first read of one object, such as a ConfigMap. These cost about as much as a get, and must
/// not wait behind the watches that resume after an outage.
pub(crate) fn is_needed_to_start_pods(info: &RequestInfo, query: &Query) -> bool {
    if info.name.is_empty() {
        return info.verb == "watch"
            && estimate::watches_one_node(&info.resource, query.text("fieldSelector"));
    }
    matches!(query.text("resourceVersion"), "" | "0")
}

fn attributes_of<'a>(info: &'a RequestInfo, user: &'a User) -> RequestAttributes<'a> {
    let about = if info.is_resource {
        RequestTarget::Resource {
            group: &info.group,
            resource: &info.resource,
            subresource: &info.subresource,
            namespace: &info.namespace,
        }
    } else {
        RequestTarget::Path(&info.path)
    };
    RequestAttributes { user: &user.name, groups: &user.groups, verb: info.verb, about }
}

#[cfg(test)]
mod tests;
