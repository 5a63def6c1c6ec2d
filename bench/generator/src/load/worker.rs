//! One loader thread: its connections, its share of the keys to prepare, its clients.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::Sender;
use std::task::Poll;
use std::time::{Duration, Instant};

use bytes::{Bytes, BytesMut};
use tokio::sync::{Barrier, oneshot};

use super::etcd_client::EtcdClient;
use super::grpc::{CallError, Channel, Endpoint, Method};
use super::job::{Driver, Job, Listener, Variation};
use super::lease_object::lease_value;
use super::pacer::Pacer;
use super::random::Random;
use super::recorder::{KEYS_MISSING, Recorder, UNSENT};
use super::run::{End, Event, Kind, Plan};
use super::runtime::block_on;
use super::shares::Shares;
use super::template::{self, KeyShape, Template, UpdateTemplates};
use super::workload::{
    KeyChoice, Outcome, Puts, Ranges, Revisions, Updates, Workload, stamped_value,
};
use super::{mixed, watch, wire};
use crate::kube::resource_load::generator;
use crate::limits;

/// What all threads of a run share.
pub struct Shared {
    /// What to do.
    pub plan: Plan,
    /// Stop sending.
    pub stop: AtomicBool,
    /// Operations started.
    pub issued: AtomicU64,
    /// Last known revision of each key.
    pub revisions: Revisions,
    /// How many puts were acknowledged, once the writers of a watch run have ended.
    pub puts_expected: tokio::sync::watch::Sender<Option<u64>>,
    /// One per thread.
    pub recorders: Vec<Arc<Recorder>>,
}

/// What the threads of a run share beyond the plan.
pub struct Team {
    driver: Driver,
    compact_every: Option<Duration>,
    pub(super) variation: Variation,
    listener: Option<Arc<dyn Listener>>,
    fails_over: bool,
    pub(super) written: watch::Written,
    /// The acknowledged writes of Leases in a load of `kube`.
    pub(crate) lease_writes: AtomicU64,
    /// Unix time in nanoseconds. Stamps, values and names derive from it, so that no run repeats those of
    /// an earlier one: a write of the stored value is not made, and has no event.
    pub(crate) origin_ns: u64,
    pub(super) start_at: Option<u64>,
    /// Passed when all threads have created their objects.
    pub(crate) prepared: Barrier,
    /// Whether the warm-up is over.
    pub(super) is_measuring: tokio::sync::watch::Sender<bool>,
    cancelled: tokio::sync::watch::Sender<bool>,
}

impl Team {
    pub(crate) fn new(job: &Job) -> Self {
        Self {
            driver: job.driver.clone(),
            compact_every: job.compact_every,
            variation: job.variation,
            listener: job.listener.clone(),
            fails_over: job.fails_over,
            written: watch::Written::new(job),
            lease_writes: AtomicU64::new(0),
            origin_ns: std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos() as u64,
            start_at: job.start_at,
            is_measuring: tokio::sync::watch::Sender::new(false),
            prepared: Barrier::new(job.plan.threads),
            cancelled: tokio::sync::watch::Sender::new(false),
        }
    }

    /// Ends the threads that are still running.
    pub(crate) fn cancel(&self) {
        self.cancelled.send_replace(true);
    }
}

/// The signal to begin.
#[derive(Clone, Copy, Debug)]
pub struct Start {
    /// When the first request is due.
    pub start: Instant,
    /// When no further request is sent.
    pub deadline: Option<Instant>,
}

/// Runs thread `number` to its end.
///
/// # Errors
/// When connecting or preparing failed; the text says what.
pub(crate) fn run(
    number: usize,
    shared: &Arc<Shared>,
    team: &Arc<Team>,
    start: oneshot::Receiver<Start>,
    events: &Sender<Event>,
) -> Result<(), String> {
    let plan = &shared.plan;
    let mut cancelled = team.cancelled.subscribe();
    let compact = async {
        if let Some(period) = team.compact_every.filter(|_| number == 0) {
            let client = EtcdClient::new(&plan.endpoints, plan.request_timeout);
            client.compact_periodically(period, &shared.recorders[0]).await;
        }
        std::future::pending().await
    };
    block_on(async {
        tokio::select! {
            result = Box::pin(work(number, shared, team, start, events)) => result,
            never = Box::pin(compact) => never,
            _ = cancelled.wait_for(|cancelled| *cancelled) => Ok(()),
        }
    })
}

async fn work(
    number: usize,
    shared: &Arc<Shared>,
    team: &Arc<Team>,
    start: oneshot::Receiver<Start>,
    events: &Sender<Event>,
) -> Result<(), String> {
    if let Driver::Kube(load, scope) = &team.driver {
        return generator::run(number, shared, (load, scope), team, start, events).await;
    }
    if let Driver::Custom(load) = &team.driver {
        drop(events.send(Event::Ready));
        let Ok(start) = start.await else { return Ok(()) }; // another thread failed
        return load.clone().run(Context::new(number, shared, start)?).await;
    }
    let channels = connect(number, &shared.plan).await.map_err(|error| error.to_string())?;
    if let Kind::Watch { .. } = shared.plan.kind {
        return watch::run(number, shared, team, &channels, start, events).await;
    }
    if shared.plan.prepare {
        prepare(number, shared, &channels).await.map_err(|error| error.to_string())?;
    }
    let keepers = match &team.driver {
        Driver::EtcdMix(mix) => mixed::prepare(number, &shared.plan, team, mix)
            .await
            .map_err(|error| format!("cannot grant a lease: {error}"))?,
        _ => Vec::new(),
    };
    drop(events.send(Event::Ready));
    let Ok(start) = start.await else { return Ok(()) }; // another thread failed
    let context = Context::in_team(number, shared, Some(team), start)?;
    match &team.driver {
        Driver::EtcdMix(mix) => mixed::run_clients(&context, &channels, mix, keepers).await,
        _ => run_clients(&context, &channels).await,
    }
    Ok(())
}

async fn connect(number: usize, plan: &Plan) -> Result<Vec<Rc<Channel>>, CallError> {
    let mut channels = Vec::new();
    for connection in (number..plan.connections).step_by(plan.threads) {
        let endpoint = &plan.endpoints[connection % plan.endpoints.len()];
        channels.push(Rc::new(Channel::open(endpoint).await?));
    }
    assert!(!channels.is_empty(), "a thread has at least one connection");
    Ok(channels)
}

/// The keys of a run.
#[must_use]
pub fn key_shape(plan: &Plan) -> KeyShape {
    match plan.kind {
        Kind::LeaseFlood => {
            KeyShape::new(&format!("{}leases/kube-node-lease/node-", plan.prefix), plan.key_space)
        }
        _ => KeyShape::new(&plan.prefix, plan.key_space),
    }
}

fn value(plan: &Plan, shape: &KeyShape) -> Vec<u8> {
    match plan.kind {
        Kind::LeaseFlood => lease_value(shape),
        _ => stamped_value(plan.value_size_bytes, &mut Random::new(plan.seed)),
    }
}

/// Writes this thread's share of the keys, where the workload expects them to exist.
async fn prepare(
    number: usize,
    shared: &Arc<Shared>,
    channels: &[Rc<Channel>],
) -> Result<(), CallError> {
    let plan = &shared.plan;
    if plan.kind == Kind::Put {
        return Ok(());
    }
    let shape = key_shape(plan);
    let template = Rc::new(template::put(&shape, &value(plan, &shape)));
    let next = Rc::new(Cell::new(number as u64));
    let mut tasks = tokio::task::JoinSet::new();
    for task in 0..plan.prepare_in_flight() {
        let channel = channels[task % channels.len()].clone();
        let shared = shared.clone();
        let template = template.clone();
        let next = next.clone();
        tasks.spawn_local(async move {
            let mut buffer = BytesMut::new();
            loop {
                let index = next.get();
                if index >= shared.plan.key_space || shared.stop.load(Ordering::Relaxed) {
                    return Ok(());
                }
                next.set(index + shared.plan.threads as u64);
                let frame = template.render(index, index, 0, &mut buffer);
                let response =
                    channel.unary(Method::Put, frame, shared.plan.request_timeout).await?;
                let response = wire::write_response(&response)
                    .map_err(|_| CallError::Protocol("not a PutResponse"))?;
                shared.revisions[index as usize].store(response.revision, Ordering::Relaxed);
            }
        });
    }
    while let Some(result) = tasks.join_next().await {
        result.unwrap_or(Err(CallError::Protocol("a preparing task failed")))?;
    }
    Ok(())
}

/// What the clients of one thread share.
pub struct Context {
    shared: Arc<Shared>,
    recorder: Arc<Recorder>,
    number: usize,
    start: Start,
    shares: Shares,
    /// The schedule of each endpoint at which this thread has clients; empty in a closed loop.
    pacers: BTreeMap<usize, Pacer>,
    team: Option<Arc<Team>>,
    buffer: RefCell<BytesMut>,
}

impl Context {
    /// Prepares thread `number` to begin at `start`.
    ///
    /// # Errors
    /// When the system has no timer.
    pub(crate) fn new(
        number: usize,
        shared: &Arc<Shared>,
        start: Start,
    ) -> Result<Rc<Self>, String> {
        Self::in_team(number, shared, None, start)
    }

    fn in_team(
        number: usize,
        shared: &Arc<Shared>,
        team: Option<&Arc<Team>>,
        start: Start,
    ) -> Result<Rc<Self>, String> {
        let shares = Shares::of(&shared.plan);
        let pacers = (0..shares.endpoints).filter_map(|endpoint| {
            let schedule = shares.schedule(shared.plan.rate?, number, endpoint)?;
            Some(Pacer::new(schedule, start.start).map(|pacer| (endpoint, pacer)))
        });
        let pacers: Result<_, _> = pacers.collect();
        let pacers = pacers.map_err(|error| format!("cannot make a timer: {error}"))?;
        Ok(Rc::new(Self {
            recorder: shared.recorders[number].clone(),
            shared: shared.clone(),
            number,
            start,
            shares,
            pacers,
            team: team.cloned(),
            buffer: RefCell::new(BytesMut::with_capacity(256 * 1024)),
        }))
    }

    /// Waits for the next operation's slot. Returns its intended time, or `None` at the end of the
    /// run.
    pub async fn next(&self) -> Option<Instant> {
        let earliest = self.pacers.iter().min_by_key(|(_, pacer)| pacer.next_due());
        self.next_at(earliest.map_or(0, |(endpoint, _)| *endpoint)).await
    }

    /// Like [`Context::next`], on the schedule of this client's endpoint.
    pub(crate) async fn next_for(&self, client: usize) -> Option<Instant> {
        self.next_at(self.shares.endpoint_of(client)).await
    }

    async fn next_at(&self, endpoint: usize) -> Option<Instant> {
        let now = Instant::now();
        let plan = &self.shared.plan;
        let Start { start, deadline } = self.start;
        let grace_began = now.checked_sub(limits::LATE_SEND_GRACE).unwrap_or(start);
        if self.shared.stop.load(Ordering::Relaxed)
            || deadline.is_some_and(|end| grace_began >= end)
        {
            self.give_up(endpoint, deadline?.min(grace_began));
            return None;
        }
        let total = match plan.end {
            End::Total(total) => Some(total),
            End::After(_) => None,
        };
        let issue = || self.shared.issued.fetch_add(1, Ordering::Relaxed);
        let Some(rate) = plan.rate else {
            let goes_on =
                deadline.is_none_or(|end| now < end) && issue() < total.unwrap_or(u64::MAX);
            return goes_on.then_some(now);
        };
        // A total ends the schedules at its slot. A shared count would go to the fast endpoints.
        let length = total.and_then(|total| Duration::try_from_secs_f64(total as f64 / rate).ok());
        let end = deadline.or_else(|| start.checked_add(length?));
        let intended = self.pacers.get(&endpoint)?.next(end).await?;
        issue();
        Some(intended)
    }

    /// Counts an endpoint's requests that were due before `end` and are still unsent as failed.
    fn give_up(&self, index: usize, end: Instant) {
        let Some(pacer) = self.pacers.get(&index) else { return };
        let slots = pacer.abandon(end);
        let endpoint = self.shared.plan.endpoints.get(index);
        self.failures(endpoint, UNSENT, slots.end - slots.start);
        if let Some((listener, endpoint)) = self.listener().zip(endpoint) {
            slots.for_each(|slot| listener.operation(endpoint, pacer.due(slot), Err(UNSENT)));
        }
    }

    /// The position of an endpoint in the plan, if that has several.
    fn index_of(&self, endpoint: &Endpoint) -> Option<usize> {
        match &self.shared.plan.endpoints[..] {
            [_] => None,
            several => several.iter().position(|one| one == endpoint),
        }
    }

    /// Counts an operation that succeeded on a connection to `endpoint`.
    pub(crate) fn success(&self, endpoint: &Endpoint, latency: Duration) {
        self.recorder.at(self.index_of(endpoint), |metrics| metrics.success(latency));
    }

    /// Counts a request of a load whose operations are watch events.
    pub(crate) fn beside_watchers(
        &self,
        endpoint: &Endpoint,
        part: &'static str,
        latency: Duration,
    ) {
        self.recorder.at(self.index_of(endpoint), |metrics| {
            metrics.puts += 1;
            metrics.part(part, latency);
        });
    }

    /// Counts an operation that failed on a connection to `endpoint`.
    pub(crate) fn failure(&self, endpoint: &Endpoint, kind: &str) {
        self.failures(Some(endpoint), kind, 1);
    }

    /// Counts any number of failed operations, also for their endpoint if that is known.
    pub(crate) fn failures(&self, endpoint: Option<&Endpoint>, kind: &str, count: u64) {
        if count > 0 {
            let index = endpoint.and_then(|endpoint| self.index_of(endpoint));
            self.recorder.at(index, |metrics| metrics.failures(kind, count));
        }
    }

    fn listener(&self) -> Option<&dyn Listener> {
        self.team.as_ref()?.listener.as_deref()
    }

    fn fails_over(&self) -> bool {
        self.team.as_ref().is_some_and(|team| team.fails_over)
    }

    /// The connection for a client's next request: its own, unless that is closed and the job fails
    /// over.
    pub(super) async fn channel<'a>(
        &self,
        channels: &'a [Rc<Channel>],
        client: usize,
    ) -> &'a Channel {
        let own = client / self.shared.plan.threads % channels.len();
        if self.fails_over() {
            for channel in channels[own..].iter().chain(&channels[..own]) {
                if channel.link().ready().await.is_ok() {
                    return channel;
                }
                let closed = channel.clone();
                tokio::task::spawn_local(async move { closed.link().reopen().await });
            }
        }
        &channels[own]
    }

    /// Optimistic updates of random keys, with the job's number of puts in each.
    pub(super) fn updates(&self, update: &Arc<UpdateTemplates>, put: &Arc<Template>) -> Updates {
        let puts = self.team.as_ref().and_then(|team| team.variation.txn_ops).unwrap_or(1);
        let groups = self.shared.plan.key_space / puts;
        let choice = KeyChoice::Random { key_space: groups };
        Updates::new(update.clone(), self.shared.revisions.clone(), choice)
            .in_groups(put, puts, groups)
    }

    /// The numbers of this thread's clients.
    pub(crate) fn clients(&self) -> impl Iterator<Item = usize> + use<> {
        (self.number..self.shared.plan.clients).step_by(self.shared.plan.threads)
    }

    /// The source of one client's random choices.
    pub(crate) fn random(&self, client: usize) -> Random {
        Random::new(self.shared.plan.seed.wrapping_mul(0x1000_0001).wrapping_add(client as u64))
    }

    /// Runs clients from the start of the run until all have ended.
    pub(crate) async fn run_clients(
        &self,
        clients: impl Iterator<Item = impl Future<Output = ()> + 'static>,
    ) {
        tokio::time::sleep_until(self.start.start.into()).await;
        let mut running = tokio::task::JoinSet::new();
        for client in clients {
            running.spawn_local(client);
        }
        let all_ended = async {
            while let Some(result) = running.join_next().await {
                if let Err(error) = result {
                    self.recorder.failure(&format!("client: {error}"));
                }
            }
        };
        tokio::select! {
            () = all_ended => {}
            () = self.drive() => {}
        }
    }

    /// When the run began.
    #[must_use]
    pub(crate) fn start(&self) -> Instant {
        self.start.start
    }

    /// Where this thread records.
    #[must_use]
    pub(crate) fn recorder(&self) -> &Recorder {
        &self.recorder
    }

    /// The buffer that requests are rendered in; never held across an await.
    #[must_use]
    pub(crate) fn buffer(&self) -> &RefCell<BytesMut> {
        &self.buffer
    }

    /// What is shared with the other threads.
    #[must_use]
    pub(crate) fn shared(&self) -> &Shared {
        &self.shared
    }

    /// Wakes paced clients; never returns for a closed loop.
    pub(crate) async fn drive(&self) {
        if !self.pacers.is_empty() {
            let mut timers: Vec<_> =
                self.pacers.values().map(|pacer| Box::pin(pacer.drive())).collect();
            let any_timer = std::future::poll_fn(|task| {
                let mut polls = timers.iter_mut().map(|timer| timer.as_mut().poll(task));
                polls.find(Poll::is_ready).unwrap_or(Poll::Pending)
            });
            let stopped = async {
                while !self.shared.stop.load(Ordering::Relaxed) {
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            };
            tokio::select! {
                () = stopped => {}
                Err(error) = any_timer => {
                    self.recorder.failure(&format!("timer: {error}"));
                    self.shared.stop.store(true, Ordering::Relaxed);
                }
            }
            self.pacers.values().for_each(Pacer::release);
        }
        std::future::pending::<()>().await;
    }
}

async fn run_clients(context: &Rc<Context>, channels: &[Rc<Channel>]) {
    let plan = &context.shared.plan;
    let requests = Requests::new(plan);
    let channels: Rc<[_]> = channels.into();
    let clients = context.clients().map(|client| {
        run_client(context.clone(), channels.clone(), requests.workload(context, client), client)
    });
    context.run_clients(clients).await;
}

/// The requests of a run, encoded once.
struct Requests {
    simple: Arc<Template>,
    update: Option<Arc<UpdateTemplates>>,
}

impl Requests {
    fn new(plan: &Plan) -> Self {
        let shape = key_shape(plan);
        let value = value(plan, &shape);
        let simple = match plan.kind {
            Kind::Range { list_limit: Some(limit), serializable, .. } => {
                template::list(&shape, limit, serializable)
            }
            Kind::Range { list_limit: None, serializable, .. } => {
                template::get(&shape, serializable)
            }
            _ => template::put(&shape, &value),
        };
        let updates = matches!(plan.kind, Kind::TxnPut | Kind::LeaseFlood);
        let update = updates.then(|| Arc::new(UpdateTemplates::new(&shape, &value)));
        Self { simple: Arc::new(simple), update }
    }

    fn workload(&self, context: &Context, client: usize) -> Box<dyn Workload> {
        let Shared { plan, revisions, .. } = context.shared();
        let key_space = plan.key_space;
        let client = client as u64;
        match &self.update {
            Some(update) if plan.kind == Kind::LeaseFlood => {
                let step = plan.clients as u64;
                let choice = KeyChoice::Own { next: client, first: client, step, key_space };
                Box::new(Updates::new(update.clone(), revisions.clone(), choice))
            }
            Some(update) => Box::new(context.updates(update, &self.simple)),
            None if matches!(plan.kind, Kind::Range { is_streamed: true, .. }) => {
                Box::new(Ranges::streamed(self.simple.clone()))
            }
            None if matches!(plan.kind, Kind::Range { .. }) => {
                Box::new(Ranges::new(self.simple.clone(), key_space))
            }
            None => Box::new(Puts::new(self.simple.clone(), key_space)),
        }
    }
}

async fn run_client(
    context: Rc<Context>,
    channels: Rc<[Rc<Channel>]>,
    mut workload: Box<dyn Workload>,
    client: usize,
) {
    let mut random = context.random(client);
    while let Some(intended) = context.next_for(client).await {
        let channel = context.channel(&channels, client).await;
        let sending = operation(&context, channel, workload.as_mut(), &mut random);
        measure(&context, channel, None, intended, pin!(sending)).await;
    }
}

/// Sends an etcd operation that was due at `intended`, records its outcome, and replaces a broken
/// connection. `sending` returns the number of conflicts, and `part` names it within a mix.
pub(super) async fn measure(
    context: &Context,
    channel: &Channel,
    part: Option<&'static str>,
    intended: Instant,
    sending: impl Future<Output = Result<u32, CallError>>,
) {
    let generation = channel.link().generation();
    let endpoint = channel.link().endpoint();
    let tell = |outcome: Result<Duration, &str>| {
        if let Some(listener) = context.listener() {
            listener.operation(endpoint, intended, outcome);
        }
    };
    match sending.await {
        Ok(conflicts) => {
            let latency = intended.elapsed();
            context.success(endpoint, latency);
            tell(Ok(latency));
            if let Some((listener, part)) = context.listener().zip(part) {
                listener.part(part, intended, latency);
            }
            context.recorder.with(|metrics| {
                metrics.conflicts += u64::from(conflicts);
                if let Some(part) = part {
                    metrics.part(part, latency);
                }
            });
        }
        Err(error) => {
            let kind = error.to_string();
            context.failure(endpoint, &kind);
            tell(Err(&kind));
            if error.breaks_connection() && !context.fails_over() {
                channel.link().recover(generation).await;
            }
        }
    }
}

/// Runs one operation, retrying on conflict. Returns the number of conflicts.
pub(super) async fn operation(
    context: &Context,
    channel: &Channel,
    workload: &mut dyn Workload,
    random: &mut Random,
) -> Result<u32, CallError> {
    let mut request = workload.next(random, &mut context.buffer.borrow_mut());
    if request.0 == Method::RangeStream {
        return Box::pin(stream_range(context, channel, request.1)).await.map(|()| 0);
    }
    for conflicts in 0..limits::CONFLICT_RETRIES_MAX {
        let read = matches!(request.0, Method::Range).then(|| (request.1.clone(), Instant::now()));
        let response = call(context, channel, request).await?;
        if let Some((frame, sent)) = read {
            check_read(context, &frame, wire::range_length(&response)?, sent)?;
        }
        match workload.finish(&response) {
            Ok(Outcome::Done) => return Ok(conflicts),
            Ok(Outcome::Conflict) => {
                request = workload.again(random, &mut context.buffer.borrow_mut());
            }
            Err(_) => return Err(CallError::Protocol("the response is not a valid message")),
        }
    }
    Err(CallError::Conflicts(limits::CONFLICT_RETRIES_MAX))
}

async fn stream_range(context: &Context, channel: &Channel, frame: Bytes) -> Result<(), CallError> {
    let sent = Instant::now();
    let keys = channel.range_stream(frame.clone(), context.shared.plan.request_timeout).await?;
    check_read(context, &frame, keys, sent)
}

/// A read that lacks keys is cheaper. It has failed if the keys must exist, and is otherwise noted.
fn check_read(
    context: &Context,
    frame: &[u8],
    keys: usize,
    sent: Instant,
) -> Result<(), CallError> {
    const RANGE_END: u64 = 2;
    const LIMIT: u64 = 3;
    const SERIALIZABLE: u64 = 7;
    let request = &frame[template::GRPC_PREFIX_BYTES..];
    let plan = &context.shared.plan;
    let expected = match (wire::message(request, RANGE_END)?, wire::number(request, LIMIT)?) {
        (None | Some([]), _) => 1,
        (_, 0) => plan.key_space,
        (_, limit) => plan.key_space.min(limit),
    };
    if (keys as u64) < expected {
        if plan.prepare && wire::number(request, SERIALIZABLE)? == 0 {
            return Err(CallError::Protocol("a read lacks keys that were written"));
        }
        context.recorder.with(|metrics| metrics.part(KEYS_MISSING, sent.elapsed()));
    }
    Ok(())
}

async fn call(
    context: &Context,
    channel: &Channel,
    (method, frame): (Method, Bytes),
) -> Result<Bytes, CallError> {
    channel.unary(method, frame, context.shared.plan.request_timeout).await
}
