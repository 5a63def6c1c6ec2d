//! Watches of one core that get the same bytes, such as the EndpointSlice watches of all nodes.
//!
//! A group has one subscription to the feed and one task, which selects and joins each batch of events
//! once, and in one loop hands the bytes to the members' connections. A member whose outlet is closed
//! is woken, and takes them itself. The group holds only its latest batch, so a member that has missed
//! one leaves, and rejoins once it has caught up with the group, which may itself be behind the feed.
//!
//! A large group that is busy gathers changes between its passes, so that they share their sends.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::HashMap;
use std::future::poll_fn;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use crate::limits::{
    FAN_OUT_SLICE, GATHER_MAX, GATHER_PER_PASS, GATHER_STEP, GATHERING_WATCHES_MIN,
    GROUP_BATCH_BYTES, GROUP_WATCHES_MIN,
};
use bytes::Bytes;
use mainstay_kube_base::catalog::Entry;
use mainstay_machinery::status::ApiError;
use mainstay_net::outlet::Outlet;
use mainstay_net::usage::{Cost, Payer};
use mainstay_runtime::{pacer, spawn_local, timer, yield_now};
use slab::Slab;

use super::definition;
use super::event::{Event, Format};
use super::events::{EventWriter, joined};
use super::feed::{Feed, Interest, Step, Subscription};
use super::gzip::{Gzip, Part};
use crate::metrics::watch_cache::{self, EVENTS, WAKE_UPS};
use crate::reader::ObjectReader;

/// One core's groups, by what their watches have in common.
#[derive(Default)]
struct Groups(RefCell<HashMap<Rc<str>, Weak<Group>>>);

thread_local! {
    static GROUPS: Rc<Groups> = Rc::default();
}

/// Held by each watch that could be a member.
pub(super) struct Group {
    groups: Rc<Groups>,
    key: Rc<str>,
    /// Its address is part of the key.
    entry: Rc<Entry>,
    interest: Interest,
    format: Format,
    fan_out: RefCell<Weak<FanOut>>,
}

impl Group {
    /// The group of a watch. `None` for the watches of one object or one node, which are many and
    /// nearly all different.
    pub(super) fn of(entry: &Rc<Entry>, interest: Interest, format: Format) -> Option<Rc<Group>> {
        let selector = &interest.selection.selector;
        if !selector.name.is_empty() || selector.exact_field().is_some() {
            return None;
        }
        let key = format!("{:?}", (Rc::as_ptr(entry), &interest.directory, selector, format));
        let groups = GROUPS.with(Rc::clone);
        let mut all = groups.0.borrow_mut();
        if let Some(group) = all.get(key.as_str()).and_then(Weak::upgrade) {
            return Some(group);
        }
        let groups = groups.clone();
        let key = Rc::<str>::from(key);
        let entry = entry.clone();
        let fan_out = RefCell::default();
        let group = Rc::new(Group { groups, key: key.clone(), entry, interest, format, fan_out });
        all.insert(key, Rc::downgrade(&group));
        Some(group)
    }

    fn running(&self) -> Option<Rc<FanOut>> {
        self.fan_out.borrow().upgrade().filter(|one| !one.has_ended())
    }

    /// The last revision that the group has sent. A watch that has passed it would not fit the next batch.
    pub(super) fn position(&self) -> Option<i64> {
        self.running().map(|fan_out| fan_out.latest.borrow().last)
    }

    /// Makes a watch a member, if it has all that the group has sent and the group is large enough.
    pub(super) fn join(
        self: &Rc<Self>,
        own: &Subscription,
        reader: &Rc<ObjectReader>,
    ) -> Option<Membership> {
        if Rc::strong_count(self) < GROUP_WATCHES_MIN {
            return None;
        }
        let after = own.position()?;
        if let Some(fan_out) = self.running() {
            return fan_out.admit(after);
        }
        // A group that began behind the feed would delay all its later members.
        own.synced_revision()?;
        let feed = Feed { entry: self.entry.clone(), shared: own.feed().clone() };
        let subscription = feed.subscribe(self.interest.clone(), after, Some(self.format))?;
        let fan_out = FanOut::new(subscription, after);
        let membership = fan_out.admit(after);
        self.fan_out.replace(Rc::downgrade(&fan_out));
        let reader = reader.clone();
        let entry = self.entry.clone();
        let format = self.format;
        let running = Running(fan_out);
        let selector = self.interest.selection.selector.clone();
        spawn_local(async move {
            let encode = async |event: &Arc<Event>| {
                EventWriter::shared(&selector, format, &entry, &reader).event(event).await
            };
            running.run(encode, &entry, &reader).await;
        });
        membership
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.groups.0.borrow_mut().remove(&self.key);
    }
}

/// The members of a group, and its latest events.
pub(super) struct FanOut {
    subscription: Subscription,
    members: RefCell<Slab<Member>>,
    latest: RefCell<Batch>,
    /// Once the task has ended: the first revision that may have events which no batch had.
    end: Cell<Option<i64>>,
    /// The task, which ends with the last member.
    task: Cell<Option<Waker>>,
    /// While the members are being woken: the events that they have taken, for the metric.
    taken: Cell<Option<usize>>,
}

/// The events of the revisions from `first` to `last`.
#[derive(Default)]
struct Batch {
    first: i64,
    last: i64,
    bytes: Bytes,
    /// The same for the members that take gzip.
    gzipped: OnceCell<Rc<Part>>,
    events: usize,
}

impl Batch {
    fn gzipped(&self, gzip: &Gzip, members: usize) -> &Rc<Part> {
        self.gzipped.get_or_init(|| Rc::new(gzip.purpose.shared_part(&self.bytes, members)))
    }

    /// How long to gather changes after the `pass` that sent this batch to `members`.
    fn time_to_gather(&self, members: usize, pass: Duration, has_more: bool) -> Duration {
        let is_busy = has_more || self.events > 1;
        // After a full batch, waiting would only add to the backlog.
        if is_busy && members >= GATHERING_WATCHES_MIN && self.bytes.len() < GROUP_BATCH_BYTES {
            (pass * GATHER_PER_PASS).min(GATHER_MAX)
        } else {
            Duration::ZERO
        }
    }
}

struct Member {
    /// It has everything up to this revision.
    after: i64,
    /// Where the oldest batch begins that it was woken for and has not taken.
    waiting: Option<i64>,
    waker: Option<Waker>,
    outlet: Option<(Outlet, Payer)>,
    gzip: Option<Rc<Gzip>>,
    /// The last revision that went through the outlet.
    sent: Option<i64>,
}

impl Member {
    /// Sends the batch through the outlet, if that is open and the batch is the member's next.
    fn send(&mut self, batch: &Batch, members: usize) -> bool {
        let is_next = self.waiting.is_none() && self.after < batch.first;
        let Some((outlet, payer)) = &self.outlet else { return false };
        if !is_next || !outlet.is_open() {
            return false;
        }
        let bytes = match &self.gzip {
            Some(gzip) => gzip.add(batch.gzipped(gzip, members)),
            None => batch.bytes.clone(),
        };
        payer.add(Cost::SentBytes, bytes.len());
        outlet.send(bytes);
        self.after = batch.last;
        self.sent = Some(batch.last);
        true
    }
}

/// Ends a fan-out when its task ends, also by a panic.
pub(super) struct Running(pub(super) Rc<FanOut>);

impl Drop for Running {
    fn drop(&mut self) {
        let fan_out = &self.0;
        fan_out.end.set(fan_out.end.get().or(Some(fan_out.latest.borrow().last + 1)));
        // A member whose client does not read keeps the subscription.
        fan_out.subscription.set_group(false);
        fan_out.wake(&mut 0, usize::MAX, false);
    }
}

impl Running {
    async fn run(
        &self,
        encode: impl AsyncFn(&Arc<Event>) -> Result<Option<Bytes>, ApiError>,
        entry: &Entry,
        reader: &ObjectReader,
    ) {
        let fan_out = &*self.0;
        while !fan_out.has_ended() && fan_out.has_changes().await {
            loop {
                let has_news = fan_out.advance(&encode).await;
                let begun_us = timer::monotonic_us();
                let mut next = 0;
                let mut woken = 0;
                fan_out.taken.set(Some(0));
                pacer::fan_out(|slices| {
                    if has_news {
                        let may_send = !definition::has_changed(&reader.catalog, entry);
                        woken += fan_out.wake(&mut next, slices * FAN_OUT_SLICE, may_send);
                    }
                    has_news && next < fan_out.members.borrow().capacity()
                })
                .await;
                // The last of the woken watches run.
                yield_now().await;
                if has_news {
                    fan_out.subscription.record_delay(entry);
                }
                watch_cache::count(&WAKE_UPS, entry, woken);
                watch_cache::count(&EVENTS, entry, fan_out.taken.take().unwrap_or(0));
                if has_news && !fan_out.has_ended() {
                    fan_out.gather(Duration::from_micros(timer::monotonic_us() - begun_us)).await;
                }
                let is_over = fan_out.has_ended() || fan_out.members.borrow().is_empty();
                if is_over || fan_out.subscription.synced_revision().is_some() {
                    break;
                }
            }
        }
    }
}

impl FanOut {
    /// `subscription` begins after `after`.
    pub(super) fn new(subscription: Subscription, after: i64) -> Rc<FanOut> {
        let latest = RefCell::new(Batch { first: after, last: after, ..Batch::default() });
        subscription.set_group(true);
        let (members, end, task, taken) = Default::default();
        Rc::new(FanOut { subscription, members, latest, end, task, taken })
    }

    pub(super) fn has_ended(&self) -> bool {
        self.end.get().is_some()
    }

    /// Adds a member that has everything up to `after`, unless that is older than the latest batch.
    pub(super) fn admit(self: &Rc<Self>, after: i64) -> Option<Membership> {
        if after < self.latest.borrow().last {
            return None;
        }
        let member =
            Member { after, waiting: None, waker: None, outlet: None, gzip: None, sent: None };
        let slot = self.members.borrow_mut().insert(member);
        Some(Membership { fan_out: self.clone(), slot })
    }

    /// Waits for changes. Returns false once no member is left.
    async fn has_changes(&self) -> bool {
        poll_fn(|context| {
            if self.members.borrow().is_empty() {
                return Poll::Ready(false);
            }
            self.task.set(Some(context.waker().clone()));
            self.subscription.poll_ready(context).map(|()| true)
        })
        .await
    }

    /// Lets changes gather after a pass, but does not hold up the feed.
    async fn gather(&self, pass: Duration) {
        let members = self.members.borrow().len();
        let has_more = self.subscription.synced_revision().is_none();
        let time = self.latest.borrow().time_to_gather(members, pass, has_more);
        let feed_waits = async {
            while !self.subscription.feed().waits_for_groups.load(Ordering::Relaxed) {
                timer::sleep(GATHER_STEP).await;
            }
        };
        if !time.is_zero() {
            timer::wait_timeout(time, feed_waits).await;
        }
    }

    /// Takes the next batch from the feed, or ends. Returns whether the members need to be woken, which
    /// must be complete before the next call.
    pub(super) async fn advance(
        &self,
        encode: impl AsyncFn(&Arc<Event>) -> Result<Option<Bytes>, ApiError>,
    ) -> bool {
        let mut events = Vec::new();
        let mut bytes = 0;
        let mut first_seen = None;
        let mut span = None;
        let delivering = self.subscription.deliver(async |event| {
            first_seen.get_or_insert(event.revision);
            if let Some(encoded) = encode(event).await? {
                span.get_or_insert((event.revision, 0)).1 = event.revision;
                bytes += encoded.len();
                events.push(encoded);
            }
            Ok(bytes >= GROUP_BATCH_BYTES)
        });
        match (delivering.await, span) {
            (Ok(Step::Delivered(_)), None) => return false,
            (Ok(Step::Delivered(_)), Some((first, last))) => {
                let count = events.len();
                let bytes = joined(events);
                self.latest.replace(Batch {
                    first,
                    last,
                    bytes,
                    gzipped: OnceCell::new(),
                    events: count,
                });
            }
            (Ok(Step::Gone { from_revision }), _) => self.end.set(Some(from_revision)),
            // Each member meets the error again on its own, and reports it.
            (Err(_), _) => self.end.set(first_seen),
        }
        true
    }

    /// Wakes up to `most` members, from slot `next` on, or sends them the latest batch if it
    /// `may_send`. Returns their number.
    pub(super) fn wake(&self, next: &mut usize, most: usize, may_send: bool) -> usize {
        let latest = self.latest.borrow();
        let mut members = self.members.borrow_mut();
        let count = members.len();
        let mut woken = 0;
        while woken < most && *next < members.capacity() {
            if let Some(member) = members.get_mut(*next) {
                if may_send && member.send(&latest, count) {
                    self.taken.set(self.taken.get().map(|events| events + latest.events));
                    woken += 1;
                } else if member.after < latest.last {
                    member.waiting.get_or_insert(latest.first);
                }
                let has_news = member.waiting.is_some() || self.has_ended();
                if let Some(waker) = member.waker.take_if(|_| has_news) {
                    waker.wake();
                    woken += 1;
                }
            }
            *next += 1;
        }
        woken
    }
}

/// A watch's place in a group, until it is dropped.
pub(super) struct Membership {
    fan_out: Rc<FanOut>,
    slot: usize,
}

/// What a member gets next.
#[derive(Debug)]
pub(super) enum Delivery {
    /// The events up to `revision`, also `gzipped` if the member takes that. It adds `uncounted` of them to the
    /// metric.
    Events { bytes: Bytes, gzipped: Option<Rc<Part>>, revision: i64, uncounted: usize },
    /// It must continue on its own from this revision.
    Left { from_revision: i64 },
}

impl Membership {
    pub(super) fn subscription(&self) -> &Subscription {
        &self.fan_out.subscription
    }

    /// Lets the group send to `outlet`, at the cost of whoever is charged now.
    pub(super) fn send_to(&self, outlet: Outlet, gzip: Option<Rc<Gzip>>) {
        let member = &mut self.fan_out.members.borrow_mut()[self.slot];
        member.outlet = Some((outlet, Payer::current()));
        member.gzip = gzip;
    }

    /// The last revision that the group has sent to the outlet.
    pub(super) fn sent_revision(&self) -> Option<i64> {
        self.fan_out.members.borrow()[self.slot].sent
    }

    pub(super) fn poll_next(&self, context: &mut Context<'_>) -> Poll<Delivery> {
        let FanOut { members, latest, end, taken, .. } = &*self.fan_out;
        let count = members.borrow().len();
        let member = &mut members.borrow_mut()[self.slot];
        let latest = latest.borrow();
        let from_revision = match (member.after < latest.last, end.get()) {
            (true, _) => member.waiting.unwrap_or(latest.first),
            (false, Some(end)) => end,
            (false, None) => {
                member.waker = Some(context.waker().clone());
                return Poll::Pending;
            }
        };
        if from_revision != latest.first || member.after >= latest.first {
            return Poll::Ready(Delivery::Left {
                from_revision: from_revision.max(member.after + 1),
            });
        }
        let gzipped = member.gzip.as_ref().map(|gzip| latest.gzipped(gzip, count).clone());
        member.after = latest.last;
        member.waiting = None;
        taken.set(taken.get().map(|events| events + latest.events));
        let uncounted = if taken.get().is_some() { 0 } else { latest.events };
        Poll::Ready(Delivery::Events {
            bytes: latest.bytes.clone(),
            gzipped,
            revision: latest.last,
            uncounted,
        })
    }

    /// The revision up to which everything was delivered, if nothing is pending.
    pub(super) fn synced_revision(&self) -> Option<i64> {
        let fan_out = &self.fan_out;
        let has_latest = fan_out.members.borrow()[self.slot].after >= fan_out.latest.borrow().last;
        fan_out.subscription.synced_revision().filter(|_| has_latest)
    }
}

impl Drop for Membership {
    fn drop(&mut self) {
        let mut members = self.fan_out.members.borrow_mut();
        members.remove(self.slot);
        if members.is_empty()
            && let Some(task) = self.fan_out.task.take()
        {
            task.wake();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_large_and_busy_group_gathers() {
        for (case, members, events, bytes, has_more, pass_ms, expected_ms) in [
            ("a lone change", 5000, 1, 100, false, 50, 0),
            ("a change during the pass", 5000, 1, 100, true, 50, 150),
            ("gathering has paid off", 5000, 2, 100, false, 50, 150),
            ("a slow pass", 5000, 2, 100, true, 900, 1500),
            ("a backlog", 5000, 30, GROUP_BATCH_BYTES, true, 50, 0),
            ("a small group", 10, 2, 100, true, 50, 0),
        ] {
            let batch = Batch { events, bytes: vec![0; bytes].into(), ..Batch::default() };
            let time = batch.time_to_gather(members, Duration::from_millis(pass_ms), has_more);
            assert_eq!(time.as_millis(), expected_ms, "{case}");
        }
    }
}
