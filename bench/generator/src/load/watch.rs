//! The watch workload: watchers on a prefix or on single keys, and writers beneath them. Every value
//! carries the time at which its put was due, so each event yields the time from put to delivery.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};

use bytes::{Bytes, BytesMut};
use h2::SendStream;
use tokio::sync::oneshot;

use super::etcd_client::EtcdClient;
use super::grpc::{CallError, Channel, FrameReader, Method, frame};
use super::job::Job;
use super::random::Random;
use super::recorder::{MISSING, OUT_OF_ORDER};
use super::run::{Event, Kind, Plan};
use super::runtime::{concurrently, within};
use super::shares::Shares;
use super::template::{self, Template};
use super::wire::{self, Field, Fields, WireError, put_bytes, put_number};
use super::worker::{Context, Shared, Start, Team, key_shape};
use super::workload::stamped_value;

const NO_PREVIOUS: &str = "watch events without the previous value";

/// What the watchers of all threads must receive.
pub(super) struct Written {
    /// The number of keys that the writers choose from.
    keys: u64,
    /// The acknowledged puts to each watched key, or one count if the prefix is watched.
    puts: Vec<AtomicU64>,
    /// Where watches begin; 0 is the present.
    start_revision: AtomicU64,
}

impl Written {
    pub(super) fn new(Job { plan, variation, .. }: &Job) -> Self {
        let watched = match plan.kind {
            Kind::Watch { watchers, .. } if variation.distinct_keys => {
                Some(plan.key_space.min(watchers as u64))
            }
            _ => None,
        };
        let puts = (0..watched.unwrap_or(1)).map(|_| AtomicU64::new(0)).collect();
        Self { keys: watched.unwrap_or(plan.key_space), puts, start_revision: AtomicU64::new(0) }
    }

    /// The count that belongs to the key or the watcher with this number.
    fn puts(&self, number: u64) -> &AtomicU64 {
        &self.puts[number as usize % self.puts.len()]
    }
}

/// A gRPC stream with its watchers.
struct Stream {
    channel: Rc<Channel>,
    /// Both halves once it is open. Dropping the sender would end the call.
    call: Option<(SendStream<Bytes>, FrameReader)>,
    watchers: Watchers,
}

/// What the watchers of one stream have received.
#[derive(Default)]
struct Watchers {
    /// The numbers of those whose creation the server has yet to confirm, which it does in order.
    requested: VecDeque<u64>,
    by_id: BTreeMap<u64, Watcher>,
    wants_previous: bool,
}

struct Watcher {
    number: u64,
    sequence: Sequence,
}

/// The events of one watch, of either API. A repeated event does not make up for a lost one.
#[derive(Default)]
pub(crate) struct Sequence {
    received: u64,
    revision: u64,
}

impl Sequence {
    /// Counts an event if it is newer than all before it.
    pub(crate) fn accept(&mut self, revision: u64) -> Result<(), &'static str> {
        if revision <= self.revision {
            return Err(OUT_OF_ORDER);
        }
        self.revision = revision;
        self.received += 1;
        Ok(())
    }
}

/// Runs the watchers of thread `number`; the first thread writes too.
pub(super) async fn run(
    number: usize,
    shared: &Arc<Shared>,
    team: &Arc<Team>,
    channels: &[Rc<Channel>],
    start: oneshot::Receiver<Start>,
    events: &Sender<Event>,
) -> Result<(), String> {
    let plan = &shared.plan;
    let mut writers = Vec::new();
    if number == 0 {
        for endpoint in &plan.endpoints[..Shares::of(plan).endpoints] {
            writers
                .push(Rc::new(Channel::open(endpoint).await.map_err(|error| error.to_string())?));
        }
        prepare(plan, team, &writers[0])
            .await
            .map_err(|error| format!("cannot prepare: {error}"))?;
    }
    team.prepared.wait().await;
    let mut streams = Vec::new();
    for (numbers, channel) in streams_of(number, plan).into_iter().zip(channels.iter().cycle()) {
        let requested = numbers.collect();
        let wants_previous = team.variation.prev_kv;
        let watchers = Watchers { requested, wants_previous, by_id: BTreeMap::new() };
        let mut stream = Stream { channel: channel.clone(), call: None, watchers };
        if team.variation.old_revisions.is_none() {
            let created = within(plan.request_timeout, stream.create(plan, team)).await;
            created.map_err(|error| format!("cannot create a watch: {error}"))?;
        }
        streams.push(stream);
    }
    drop(events.send(Event::Ready));
    let Ok(start) = start.await else { return Ok(()) }; // another thread failed
    let context = Context::new(number, shared, start)?;
    tokio::time::sleep_until(start.start.into()).await;

    let mut tasks = tokio::task::JoinSet::new();
    for stream in streams {
        tasks.spawn_local(stream.measure(context.clone(), team.clone()));
    }
    if number == 0 {
        tasks.spawn_local(write_all(context.clone(), team.clone(), writers));
    }
    tokio::select! {
        _ = tasks.join_all() => {}
        () = context.drive() => {}
    }
    Ok(())
}

fn put_template(plan: &Plan) -> Template {
    template::put(
        &key_shape(plan),
        &stamped_value(plan.value_size_bytes, &mut Random::new(plan.seed)),
    )
}

/// Writes the previous values and the old revisions, if the job has any.
async fn prepare(plan: &Plan, team: &Team, channel: &Rc<Channel>) -> Result<(), CallError> {
    let written = &team.written;
    let old = team.variation.old_revisions.unwrap_or(0);
    let previous = if team.variation.prev_kv { written.keys } else { 0 };
    if previous + old == 0 {
        return Ok(());
    }
    let template = put_template(plan);
    let timeout = plan.request_timeout;
    let put = |number: u64| {
        let request = template.render(number % written.keys, 0, 0, &mut BytesMut::new());
        let channel = channel.clone();
        async move { channel.unary(Method::Put, request, timeout).await.map(drop) }
    };
    concurrently(plan.prepare_in_flight(), (0..previous).map(put)).await?;
    let revision = EtcdClient::new(&plan.endpoints, timeout).revision(&plan.prefix).await?;
    written.start_revision.store(revision + 1, Ordering::Relaxed);
    concurrently(plan.prepare_in_flight(), (0..old).map(put)).await?;
    for number in 0..old {
        written.puts(number).fetch_add(1, Ordering::Relaxed);
    }
    Ok(())
}

/// The numbers of the watchers on each stream of thread `number`.
fn streams_of(number: usize, plan: &Plan) -> Vec<Range<u64>> {
    let Kind::Watch { watchers, per_stream } = plan.kind else { return Vec::new() };
    let firsts = (0..watchers).step_by(per_stream).skip(number).step_by(plan.threads);
    firsts.map(|first| first as u64..watchers.min(first + per_stream) as u64).collect()
}

fn create_request(plan: &Plan, team: &Team, watcher: u64) -> Bytes {
    let shape = key_shape(plan);
    let mut create = Vec::new();
    let mut request = Vec::new();
    if team.variation.distinct_keys {
        let number = watcher % team.written.keys;
        let digits = shape.digits;
        put_bytes(&mut create, 1, format!("{}{number:0digits$}", shape.prefix).as_bytes());
    } else {
        put_bytes(&mut create, 1, shape.prefix.as_bytes());
        put_bytes(&mut create, 2, &shape.prefix_end());
    }
    put_number(&mut create, 3, team.written.start_revision.load(Ordering::Relaxed));
    put_number(&mut create, 6, u64::from(team.variation.prev_kv));
    put_bytes(&mut request, 1, &create);
    frame(&request)
}

impl Stream {
    /// Requests the watches.
    async fn open(&mut self, plan: &Plan, team: &Team) -> Result<(), CallError> {
        for &number in &self.watchers.requested {
            let request = create_request(plan, team, number);
            match &mut self.call {
                Some((sender, _)) => sender.send_data(request, false)?,
                None => self.call = Some(self.channel.stream(Method::Watch, request).await?),
            }
        }
        Ok(())
    }

    /// Requests the watches, and waits until they exist.
    async fn create(&mut self, plan: &Plan, team: &Team) -> Result<(), CallError> {
        self.open(plan, team).await?;
        while !self.watchers.requested.is_empty() {
            let response = self.next().await?;
            let mut has_events = false;
            self.watchers.read(&response, |_| has_events = true)?;
            if has_events {
                return Err(CallError::Protocol("an event came before the first put"));
            }
        }
        Ok(())
    }

    async fn next(&mut self) -> Result<Bytes, CallError> {
        let (_, reader) = self.call.as_mut().expect("the stream is open");
        reader.next().await?.ok_or(CallError::Protocol("the watch stream ended"))
    }

    /// Records the event of every acknowledged put at every watcher, as received or as failed.
    async fn measure(mut self, context: Rc<Context>, team: Arc<Team>) {
        if let Err(error) = self.receive(&context, &team).await {
            context.failure(self.channel.link().endpoint(), &error.to_string());
        }
        drop(context.shared().puts_expected.subscribe().wait_for(Option::is_some).await);
        let missing = self.missing(&context, &team).sum();
        context.failures(Some(self.channel.link().endpoint()), MISSING, missing);
    }

    /// The number of events that each watcher lacks, once the writers have ended.
    fn missing(&self, context: &Context, team: &Team) -> impl Iterator<Item = u64> {
        let all = context.shared().puts_expected.borrow().unwrap_or(0);
        let expected = move |number| {
            if team.variation.distinct_keys {
                team.written.puts(number).load(Ordering::Relaxed)
            } else {
                all
            }
        };
        let created =
            self.watchers.by_id.values().map(|watcher| (watcher.number, watcher.sequence.received));
        let watchers = created.chain(self.watchers.requested.iter().map(|number| (*number, 0)));
        watchers.map(move |(number, received)| expected(number).saturating_sub(received))
    }

    /// Receives until the writers have ended, and no event is missing or none arrives in time.
    async fn receive(&mut self, context: &Context, team: &Team) -> Result<(), CallError> {
        let plan = &context.shared().plan;
        let mut opened = context.start();
        let mut puts = context.shared().puts_expected.subscribe();
        if self.call.is_none() {
            // Old events would otherwise arrive during the warm-up.
            let mut is_measuring = team.is_measuring.subscribe();
            tokio::select! {
                _ = is_measuring.wait_for(|is_measuring| *is_measuring) => {}
                _ = puts.wait_for(Option::is_some) => {}
            }
            opened = Instant::now();
            within(plan.request_timeout, self.open(plan, team)).await?;
        }
        let mut progressed = Instant::now();
        loop {
            let writers_ended = puts.borrow().is_some();
            if writers_ended && self.missing(context, team).all(|missing| missing == 0) {
                return Ok(());
            }
            let timeout = async move {
                tokio::time::sleep_until((progressed + plan.request_timeout).into()).await
            };
            let response = tokio::select! {
                biased;
                _ = puts.changed() => {
                    progressed = Instant::now();
                    continue;
                }
                () = timeout, if writers_ended => return Ok(()),
                response = self.next() => response?,
            };
            let now = Instant::now();
            let endpoint = self.channel.link().endpoint();
            self.watchers.read(&response, |event| match event {
                Ok(stamp) => {
                    let due = opened.max(context.start() + Duration::from_nanos(stamp));
                    context.success(endpoint, now.saturating_duration_since(due));
                    progressed = now;
                }
                Err(kind) => context.failure(endpoint, kind),
            })?;
        }
    }
}

impl Watchers {
    /// Reads a `WatchResponse`, and passes on each event's stamp or what is wrong with the event.
    fn read(
        &mut self,
        response: &[u8],
        mut record: impl FnMut(Result<u64, &'static str>),
    ) -> Result<(), CallError> {
        const WATCH_ID: u64 = 2;
        const CREATED: u64 = 3;
        const CANCELED: u64 = 4;
        const EVENTS: u64 = 11;
        const UNKNOWN: CallError =
            CallError::Protocol("a response for a watch that was not requested");
        let id = wire::number(response, WATCH_ID)?;
        for field in Fields::of(response) {
            match field? {
                (CREATED, Field::Varint(1)) => {
                    let number = self.requested.pop_front().ok_or(UNKNOWN)?;
                    self.by_id.insert(id, Watcher { number, sequence: Sequence::default() });
                }
                (CANCELED, Field::Varint(1)) => {
                    return Err(CallError::Protocol("the watch was compacted or cancelled"));
                }
                (EVENTS, Field::Bytes(event)) => {
                    let pair = wire::message(event, 2)?.ok_or(WireError)?;
                    let Some(stamp) = stamp(pair)? else { continue };
                    let watcher = self.by_id.get_mut(&id).ok_or(UNKNOWN)?;
                    if let Err(kind) = watcher.sequence.accept(wire::number(pair, 3)?) {
                        record(Err(kind));
                        continue;
                    }
                    let lacks_previous = self.wants_previous && wire::message(event, 3)?.is_none();
                    record(if lacks_previous { Err(NO_PREVIOUS) } else { Ok(stamp) });
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// The stamp in a `KeyValue`; `None` for the record of a claim, which is no part of the load.
fn stamp(pair: &[u8]) -> Result<Option<u64>, WireError> {
    if let Some(stamp) = wire::message(pair, 5)?.and_then(template::read_stamp) {
        return Ok(Some(stamp));
    }
    let key = String::from_utf8_lossy(wire::message(pair, 1)?.unwrap_or_default());
    key.contains(crate::claim::keys::RECORD).then_some(None).ok_or(WireError)
}

async fn write_all(context: Rc<Context>, team: Arc<Team>, channels: Vec<Rc<Channel>>) {
    let plan = &context.shared().plan;
    let template = Rc::new(put_template(plan));
    let mut writers = tokio::task::JoinSet::new();
    for (client, channel) in (0..plan.clients).zip(channels.into_iter().cycle()) {
        writers.spawn_local(write(
            context.clone(),
            team.clone(),
            channel,
            template.clone(),
            client,
        ));
    }
    writers.join_all().await;
    let acknowledged = team.written.puts.iter().map(|puts| puts.load(Ordering::Relaxed)).sum();
    context.shared().puts_expected.send_replace(Some(acknowledged));
}

async fn write(
    context: Rc<Context>,
    team: Arc<Team>,
    channel: Rc<Channel>,
    template: Rc<Template>,
    client: usize,
) {
    let timeout = context.shared().plan.request_timeout;
    let mut random = context.random(client);
    while let Some(intended) = context.next_for(client).await {
        let stamp = intended.saturating_duration_since(context.start()).as_nanos() as u64;
        let index = random.below(team.written.keys);
        let frame = template.render(index, stamp, 0, &mut context.buffer().borrow_mut());
        let generation = channel.link().generation();
        match channel.unary(Method::Put, frame, timeout).await {
            Ok(_) => {
                team.written.puts(index).fetch_add(1, Ordering::Relaxed);
                context.beside_watchers(channel.link().endpoint(), "put", intended.elapsed());
            }
            Err(error) => {
                context.failure(channel.link().endpoint(), &error.to_string());
                if error.breaks_connection() {
                    channel.link().recover(generation).await;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_proto::watch::WatchResponse;
    use mainstay_proto::{Event, KeyValue};
    use prost::Message;

    use super::*;

    #[test]
    fn events_yield_their_stamps_or_their_faults() {
        let event = |value: &'static str, mod_revision| Event {
            kv: Some(KeyValue {
                key: "k".into(),
                value: value.into(),
                mod_revision,
                ..Default::default()
            }),
            ..Default::default()
        };
        let read = |events: &[Event], wants_previous, canceled| {
            let response = WatchResponse {
                created: true,
                canceled,
                events: events.to_vec(),
                ..Default::default()
            };
            let mut watchers =
                Watchers { requested: [0].into(), wants_previous, ..Watchers::default() };
            let mut found = Vec::new();
            watchers.read(&response.encode_to_vec(), |event| found.push(event)).map(|()| found)
        };
        let record = KeyValue { key: crate::claim::keys::RECORD.into(), ..Default::default() };
        let events = [
            event("00000000000000ff-rest", 5),
            Event { kv: Some(record), ..Default::default() },
            event("0000000000000100", 6),
            event("0000000000000100", 6),
        ];
        assert_eq!(read(&events, false, false), Ok(vec![Ok(255), Ok(256), Err(OUT_OF_ORDER)]));
        assert_eq!(read(&events[..1], true, false), Ok(vec![Err(NO_PREVIOUS)]));
        assert!(read(&events, false, true).is_err());
        assert!(read(&[event("no stamp", 5)], false, false).is_err());
    }
}
