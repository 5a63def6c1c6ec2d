//! Checks feeds against a naive model: every watch gets its matching events in order, or is told
//! where to resume with its own cursor.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use mainstay_discovery::limits::LIST_CHUNK_BYTES;
use mainstay_json::json;
use mainstay_kube_base::storage::Change;
use mainstay_machinery::request::negotiation::{Encoding, Shape};
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::request::query::Query;
use mainstay_test_support::wait::done;
use proptest::prelude::*;

use super::event::Event;
use super::feed::{Feed, Filter, Interest, Step, Subscription};
use super::group::{Delivery, FanOut, Membership, Running};
use super::index::Index;
use super::preparation::Preparation;
use crate::limits::FEED_CHANGES;
use crate::reader::selection::Selection;
use crate::registry::tests::World;

/// Namespace, name, node and label of a pod.
type Pod = (u8, u8, u8, u8);

fn stored((namespace, name, node, label): Pod) -> Bytes {
    let namespace = format!("n{namespace}");
    let name = format!("p{name}");
    let pod = json!({
        "kind": "Pod", "apiVersion": "v1",
        "metadata": {"name": name, "namespace": namespace, "labels": {"l": label.to_string()}},
        "spec": {"nodeName": format!("node-{node}")},
    });
    Bytes::from(pod.to_string())
}

/// A change of one pod; `None` was absent or is gone.
fn change(revision: i64, key: Pod, before: Option<Pod>, after: Option<Pod>) -> Change {
    let key = Bytes::from(format!("/registry/pods/n{}/p{}", key.0, key.1));
    Change { key, revision, value: after.map(stored), previous: before.map(stored) }
}

const QUERIES: [&str; 8] = [
    "",
    "fieldSelector=spec.nodeName=node-0",
    "fieldSelector=spec.nodeName!=node-0",
    "labelSelector=l=1",
    "fieldSelector=spec.nodeName=node-1&labelSelector=l=0",
    "fieldSelector=metadata.name=p1",
    "labelSelector=l in (0,1)",
    "labelSelector=l!=0",
];

struct Watch {
    interest: Interest,
    subscription: Option<Subscription>,
    /// Where it resumes without a subscription.
    from_revision: i64,
    observed: RefCell<Vec<(i64, String)>>,
}

/// The revision and description of an event, if the watch selects it.
fn observe(world: &World, interest: &Interest, event: &Event) -> Option<(i64, String)> {
    let in_directory = event.key.starts_with(interest.directory.as_bytes());
    let (kind, observed) = event
        .classify(
            &interest.selection.selector,
            &world.target("", "pods", "").entry,
            &world.0.reader,
        )
        .unwrap()?;
    let text = format!("{kind} {}", String::from_utf8_lossy(&observed.value));
    in_directory.then_some((event.revision, text))
}

#[test]
fn the_field_selector_of_one_object_must_have_its_name() {
    let target = World::new().target("", "pods", "mine");
    for (selector, is_valid) in [
        ("", true),
        ("metadata.name=mine", true),
        ("metadata.name=a", false),
        ("metadata.name=mine,metadata.name=a", false),
        ("metadata.name=z,metadata.name=mine", true),
        ("spec.nodeName=n", false),
    ] {
        let options = ListOptions::read(&Query::parse(&format!("fieldSelector={selector}")), true);
        assert_eq!(Selection::new(&target, &options.unwrap()).is_ok(), is_valid, "{selector}");
    }
}

impl Watch {
    fn new(world: &World, query: &str, namespace: &str) -> Watch {
        let mut target = world.target("", "pods", "");
        target.namespace = namespace.into();
        let options = ListOptions::read(&Query::parse(query), true).unwrap();
        target.name = options.fields.exact("metadata.name").unwrap_or("").into();
        let interest = Interest {
            selection: Rc::new(Selection::new(&target, &options).unwrap()),
            directory: target.entry.directory(namespace),
            everywhere: namespace.is_empty(),
        };
        Watch { interest, subscription: None, from_revision: 1, observed: RefCell::default() }
    }

    /// Takes pending events from the feed, or from `history` if the watch is not subscribed.
    fn go_on(&mut self, world: &World, feed: &Rc<Feed>, history: &[Change], at_most: usize) {
        let Some(subscription) = &self.subscription else {
            let missed = history.iter().filter(|change| change.revision >= self.from_revision);
            for change in missed {
                self.observed.borrow_mut().extend(observe(
                    world,
                    &self.interest,
                    &Event::new(change.clone()),
                ));
            }
            let after = history.last().map_or(0, |last| last.revision);
            self.from_revision = after + 1;
            self.subscription = feed.join(self.interest.clone(), after, &world.0.reader);
            return;
        };
        let mut count = 0;
        let step = subscription.deliver(async |event| {
            count += 1;
            self.observed.borrow_mut().extend(observe(world, &self.interest, event));
            Ok(count >= at_most)
        });
        if let Step::Gone { from_revision } = done(step).unwrap() {
            self.subscription = None;
            self.from_revision = from_revision;
        }
    }
}

#[derive(Debug, Clone)]
enum Move {
    /// Pods of one revision become these, or go.
    Change(Vec<(Pod, bool)>),
    GoOn(usize, usize),
    Rest,
    /// The feed is extended back by this many revisions.
    Backfill(i64),
}

fn moves() -> impl Strategy<Value = Vec<Move>> {
    let pod = (0..2_u8, 0..3_u8, 0..2_u8, 0..2_u8);
    let step = prop_oneof![
        4 => prop::collection::vec((pod, any::<bool>()), 1..4).prop_map(Move::Change),
        4 => (0..QUERIES.len() * 2, 1..4_usize).prop_map(|(watch, count)| Move::GoOn(watch, count)),
        1 => Just(Move::Rest),
        1 => (1..10_i64).prop_map(Move::Backfill),
    ];
    prop::collection::vec(step, 1..60)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn every_watch_gets_exactly_its_events(moves in moves()) {
        let world = World::new();
        let feed = Rc::new(Feed::new(world.target("", "pods", "").entry, 0));
        let subscriptions = ["", "n1"].into_iter().flat_map(|subscription| QUERIES.map(|query| (subscription, query)));
        let mut watches: Vec<Watch> =
            subscriptions.map(|(subscription, query)| Watch::new(&world, query, subscription)).collect();
        let mut pods = std::collections::BTreeMap::<(u8, u8), Pod>::new();
        let mut history: Vec<Change> = Vec::new();
        let mut revision = 0;
        for step in moves {
            match step {
                Move::Change(changed) => {
                    revision += 1;
                    let mut changes: Vec<Change> = Vec::new();
                    for (pod, lives) in changed {
                        let before = pods.remove(&(pod.0, pod.1));
                        let after = lives.then_some(pod);
                        after.and_then(|pod| pods.insert((pod.0, pod.1), pod));
                        if before.is_some() || after.is_some() {
                            changes.push(change(revision, pod, before, after));
                        }
                    }
                    history.extend(changes.iter().cloned());
                    feed.add(changes.into_iter(), &world.0.reader);
                    feed.shared.reached(revision);
                }
                Move::GoOn(watch, count) => watches[watch].go_on(&world, &feed, &history, count),
                Move::Rest => feed.shared.clear_recent(),
                Move::Backfill(revisions) => {
                    let after = (revision - revisions).max(0);
                    if let Some(gap) = feed.shared.begin_backfill(after) {
                        let missing = history.iter().filter(|one| (after + 1..=gap.until).contains(&one.revision));
                        let events = missing.cloned().map(Event::new).collect();
                        feed.shared.end_backfill(&gap, Some(events));
                    }
                    let watch = &mut watches[revisions as usize];
                    let earlier = history.iter().filter(|one| one.revision <= after);
                    let earlier = earlier.filter_map(|one| observe(&world, &watch.interest, &Event::new(one.clone())));
                    watch.observed.replace(earlier.collect());
                    watch.subscription = feed.join(watch.interest.clone(), after, &world.0.reader);
                    prop_assert!(watch.subscription.is_some());
                }
            }
        }
        for watch in &mut watches {
            // Repeated, to resume from history if the feed has evicted the rest.
            for _ in 0..4 {
                watch.go_on(&world, &feed, &history, usize::MAX);
            }
            let all = history.iter().map(|change| Event::new(change.clone()));
            let expected: Vec<_> =
                all.filter_map(|event| observe(&world, &watch.interest, &event)).collect();
            prop_assert_eq!(&*watch.observed.borrow(), &expected);
        }
    }
}

/// A watch that joins a group whenever it can, and records revisions.
struct Joiner {
    watch: Watch,
    membership: Option<Membership>,
    /// No event may follow at or below this revision.
    bookmark: i64,
    wake_ups: Arc<WakeUps>,
    /// The number of its wake-ups when it began to wait.
    waits_since: Option<usize>,
}

#[derive(Default)]
struct WakeUps(std::sync::atomic::AtomicUsize);

impl std::task::Wake for WakeUps {
    fn wake(self: Arc<Self>) {
        self.0.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
    }
}

/// A group whose task is run step by step.
struct SteppedGroup {
    fan_out: Rc<FanOut>,
    /// The next slot, while the members are being woken.
    waking: Option<usize>,
}

impl SteppedGroup {
    fn step(&mut self, world: &World, interest: &Interest, most: usize) {
        if let Some(next) = &mut self.waking {
            self.waking = (self.fan_out.wake(next, most, true) == most).then_some(*next);
        } else if done(self.fan_out.advance(async |event| {
            // Three events fill a batch.
            let line = |(revision, text)| {
                format!("{revision} {text}\n{}", " ".repeat(LIST_CHUNK_BYTES / 3))
            };
            Ok(observe(world, interest, event).map(line).map(Bytes::from))
        })) {
            self.waking = Some(0);
        }
    }
}

impl Joiner {
    fn go_on(&mut self, world: &World, feed: &Rc<Feed>, history: &[Change], group: &SteppedGroup) {
        let known = self.watch.observed.borrow().len();
        let wake_ups = self.wake_ups.0.load(std::sync::atomic::Ordering::Relaxed);
        let was_asleep = self.waits_since.take() == Some(wake_ups);
        match &self.membership {
            None => {
                self.watch.go_on(world, feed, history, 2);
                let after = self.watch.subscription.as_ref().and_then(Subscription::position);
                self.membership = after.and_then(|after| group.fan_out.admit(after));
            }
            Some(membership) => {
                let waker = Waker::from(self.wake_ups.clone());
                let polled = membership.poll_next(&mut Context::from_waker(&waker));
                assert!(polled.is_pending() || !was_asleep || group.waking.is_some(), "not woken");
                match polled {
                    Poll::Pending => self.waits_since = Some(wake_ups),
                    Poll::Ready(Delivery::Events { bytes, .. }) => {
                        let lines = str::from_utf8(&bytes).unwrap().lines();
                        let events = lines.filter_map(|line| line.trim_start().split_once(' '));
                        let read = |(revision, text): (&str, &str)| {
                            (revision.parse().unwrap(), text.into())
                        };
                        self.watch.observed.borrow_mut().extend(events.map(read));
                    }
                    Poll::Ready(Delivery::Left { from_revision }) => {
                        let interest = self.watch.interest.clone();
                        self.watch.subscription = feed.subscribe(interest, from_revision - 1, None);
                        self.membership = None;
                        self.watch.from_revision = from_revision;
                    }
                }
            }
        }
        let observed = self.watch.observed.borrow();
        assert!(observed[known..].iter().all(|(revision, _)| *revision > self.bookmark));
        let synced = self.membership.as_ref().and_then(Membership::synced_revision);
        self.bookmark = self.bookmark.max(synced.unwrap_or(0));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn members_of_a_group_get_what_each_would_get_alone(
        query in prop::sample::select(vec![QUERIES[0], QUERIES[2], QUERIES[3]]),
        moves in prop::collection::vec((0..40_u8, (0..2_u8, 0..2_u8, 0..2_u8, 0..2_u8), 0..4_usize), 1..200),
    ) {
        let world = World::new();
        let feed = Rc::new(Feed::new(world.target("", "pods", "").entry, 0));
        let interest = Watch::new(&world, query, "").interest;
        let start = |after| {
            let subscription = feed.subscribe(interest.clone(), after, None).unwrap();
            SteppedGroup { fan_out: FanOut::new(subscription, after), waking: None }
        };
        let mut group = start(0);
        let mut joiners = [(); 4].map(|()| {
            let watch = Watch::new(&world, query, "");
            let wake_ups = Arc::default();
            Joiner { watch, membership: None, bookmark: 0, wake_ups, waits_since: None }
        });
        let mut pods = std::collections::BTreeMap::new();
        let mut history = Vec::new();
        let mut revision = 0;
        // The moves at the end let everybody catch up.
        let rest = (0..1500).map(|turn| (if turn % 5 == 0 { 10 } else { 39 }, (0, 0, 0, 0), turn % 4));
        for (step, pod, number) in moves.into_iter().chain(rest) {
            match step {
                0..9 => {
                    // Some revisions have two changes, and others belong to other resources.
                    revision += 1;
                    let changed = [pod, (pod.0, 2, pod.3, pod.2)].into_iter().take(number % 3);
                    let changes: Vec<Change> = changed
                        .map(|pod| change(revision, pod, pods.insert((pod.0, pod.1), pod), Some(pod)))
                        .collect();
                    history.extend(changes.iter().cloned());
                    feed.add(changes.into_iter(), &world.0.reader);
                    feed.shared.reached(revision);
                }
                9 => feed.shared.clear_recent(),
                10..22 if group.fan_out.has_ended() && group.waking.is_none() => group = start(revision),
                10..22 => group.step(&world, &interest, 1 + number),
                _ => joiners[number].go_on(&world, &feed, &history, &group),
            }
        }
        let all = history.iter().map(|change| Event::new(change.clone()));
        let expected: Vec<_> = all.filter_map(|event| observe(&world, &interest, &event)).collect();
        for joiner in &joiners {
            prop_assert_eq!(&*joiner.watch.observed.borrow(), &expected);
        }
    }
}

#[test]
fn cores_share_the_transcoding_of_the_events_that_a_watch_will_send() {
    let world = World::new();
    let entry = world.target("", "pods", "").entry;
    let reader = &*world.0.reader;
    let feed = Feed::new(entry.clone(), 0);
    let protobuf = (Encoding::Protobuf, Shape::Object);
    let of_node = Watch::new(&world, QUERIES[1], "").interest;
    let _json = feed.subscribe(Watch::new(&world, "", "").interest, 0, Some(Default::default()));
    let pod = |revision: i64| (0, revision as u8, (revision % 2) as u8, 0);
    let event =
        |revision| Arc::new(Event::new(change(revision, pod(revision), None, Some(pod(revision)))));
    let prepare = || Preparation::new(&feed.shared, (1..=100).map(event).collect());
    assert_eq!(prepare().helpers_wanted(), 0);

    let _kubelet = feed.subscribe(of_node, 0, Some(protobuf));
    let preparation = prepare();
    assert_eq!(preparation.helpers_wanted(), 5);
    // One core does a part and stalls. The other does not wait for it.
    let mut stalled = std::pin::pin!(preparation.work(&entry, reader));
    assert!(stalled.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
    let mut other = std::pin::pin!(preparation.work(&entry, reader));
    while other.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending() {}
    for event in &preparation.events {
        let cached = event.written("ADDED", protobuf, false, || Ok(Bytes::new())).unwrap();
        assert_eq!(cached.is_empty(), event.revision % 2 == 1, "{}", event.revision);
    }
}

#[test]
fn dropping_a_subscription_leaves_the_others_intact() {
    let world = World::new();
    let feed = Rc::new(Feed::new(world.target("", "pods", "").entry, 0));
    let join = || {
        let interest = Watch::new(&world, "", "").interest;
        feed.join(interest, 0, &world.0.reader).expect("nothing is gone")
    };
    let mut subscriptions: Vec<Subscription> = (0..6).map(|_| join()).collect();
    // The first, one in the middle, the last, and then the others.
    for (revision, gone) in [(1, 0), (2, 2), (3, 3), (4, 0), (5, 1), (6, 0)] {
        subscriptions.remove(gone);
        let pod = (0, 0, 0, 0);
        feed.add([change(revision, pod, None, Some(pod))].into_iter(), &world.0.reader);
        feed.shared.reached(revision);
        for subscription in &subscriptions {
            let mut observed = Vec::new();
            let note = async |event: &Arc<Event>| {
                observed.push(event.revision);
                Ok(false)
            };
            done(subscription.deliver(note)).unwrap();
            assert_eq!(observed, [revision], "{} are left", subscriptions.len());
        }
    }
}

#[test]
fn change_wakes_only_matching_watches() {
    let world = World::new();
    let feed = Rc::new(Feed::new(world.target("", "pods", "").entry, 0));
    let join = |query: &str, namespace: &str| {
        let interest = Watch::new(&world, query, namespace).interest;
        feed.join(interest, 0, &world.0.reader).expect("nothing is gone")
    };
    let is_ready = |subscription: &Subscription| {
        let waker = futures_util::task::noop_waker();
        subscription.poll_ready(&mut Context::from_waker(&waker)).is_ready()
    };
    let subscriptions = [join(QUERIES[1], ""), join("", "n1"), join("", ""), join(QUERIES[3], "")];
    let moved = change(1, (0, 0, 1, 0), Some((0, 0, 0, 0)), Some((0, 0, 1, 0)));
    feed.add([moved].into_iter(), &world.0.reader);
    assert_eq!(subscriptions.each_ref().map(is_ready), [true, false, true, false]);
    // The slow watch must resume on its own. The one that matches nothing has missed nothing.
    let other = |revision| change(revision, (0, 1, 1, 0), None, Some((0, 1, 1, 0)));
    feed.add((2..FEED_CHANGES as i64 + 3).map(other), &world.0.reader);
    feed.shared.reached(FEED_CHANGES as i64 + 2);
    let step =
        |subscription: &Subscription| done(subscription.deliver(async |_| Ok(false))).unwrap();
    assert_eq!(step(&subscriptions[0]), Step::Gone { from_revision: 1 });
    assert_eq!(step(&subscriptions[1]), Step::Delivered(FEED_CHANGES as i64 + 2));
    feed.shared.end();
    assert!(subscriptions.iter().all(is_ready));
}

#[test]
fn index_returns_only_watches_of_the_changed_labels() {
    let world = World::new();
    let mut index = Index::default();
    for (number, namespace) in ["", "n0", "n1"].into_iter().enumerate() {
        for label in 0..100 {
            let watch = Watch::new(&world, &format!("labelSelector=l={label}"), namespace);
            index.insert(100 * number + label, &Filter::new(watch.interest, 0));
        }
    }
    let before = (0, 0, 0, 7);
    let after = (0, 0, 0, 8);
    let event = Event::new(change(1, before, Some(before), Some(after)));
    let entry = world.target("", "pods", "").entry;
    assert_eq!(index.concerned(&event, &entry, &world.0.reader), [7, 8, 107, 108]);
}

#[test]
fn failed_backfill_is_not_repeated_for_similar_revisions() {
    let feed = Feed::new(World::new().target("", "pods", "").entry, 100).shared;
    let gap = feed.begin_backfill(0).unwrap();
    feed.end_backfill(&gap, None);
    assert!(feed.begin_backfill(10).is_none());
    assert!(feed.begin_backfill(90).is_some());
}

#[test]
fn waiting_watches_share_one_backfill_and_wake_together() {
    let feed = Feed::new(World::new().target("", "pods", "").entry, 100).shared;
    assert!(feed.await_backfill(100, 0).is_none());
    let mut waiters = [90, 70, 80].map(|after| feed.await_backfill(after, 0).unwrap());
    assert_eq!(waiters.each_ref().map(|(_, is_first)| *is_first), [true, false, false]);
    drop(feed.await_backfill(10, 0));
    assert_eq!(feed.next_backfill(), Some(70));
    assert!(waiters.iter_mut().all(|(finished, _)| finished.try_recv() == Ok(None)));
    feed.end_backfill(&feed.begin_backfill(70).unwrap(), Some(Vec::new()));
    assert_eq!(feed.next_backfill(), None);
    assert!(waiters.iter_mut().all(|(finished, _)| finished.try_recv().is_err()));
}

#[test]
fn an_old_feed_is_extended_only_for_many_watches_at_once() {
    use crate::limits::{FEED_BACKFILL_MISSES, FEED_BACKFILL_MISSES_MS, FEED_BACKFILL_WINDOW_MS};

    let feed = Feed::new(World::new().target("", "pods", "").entry, 100).shared;
    for opened_ms in [0, 2 * FEED_BACKFILL_WINDOW_MS] {
        let closed_ms = opened_ms + FEED_BACKFILL_WINDOW_MS;
        feed.advance_backfill_window(opened_ms);
        feed.advance_backfill_window(closed_ms);
        assert!(feed.begin_backfill(90).is_none());
        let later_ms = closed_ms + FEED_BACKFILL_MISSES_MS;
        for now_ms in [closed_ms, later_ms] {
            assert!((1..FEED_BACKFILL_MISSES).all(|_| feed.await_backfill(90, now_ms).is_none()));
        }
        assert!(feed.await_backfill(90, later_ms).is_some());
    }
}

#[test]
fn a_feed_keeps_what_a_group_needs_within_the_limits_of_a_backfill() {
    let world = World::new();
    let feed = Feed::new(world.target("", "pods", "").entry, 0);
    let subscribe = |after| feed.subscribe(Watch::new(&world, "", "").interest, after, None);
    let created = change(0, (0, 0, 0, 0), None, Some((0, 0, 0, 0)));
    let add = |count: usize| {
        let revisions = (feed.shared.revision() + 1..).take(count);
        feed.add(revisions.map(|revision| Change { revision, ..created.clone() }), &world.0.reader);
    };
    let group = FanOut::new(subscribe(0).unwrap(), 0);
    let delivered = RefCell::new(Vec::new());
    let advance = || {
        done(group.advance(async |event| {
            delivered.borrow_mut().push(event.revision);
            Ok(None)
        }))
    };

    add(3 * FEED_CHANGES - 1);
    advance();
    add(1);
    let resumed = subscribe(1).expect("a watch can resume from shortly before its group");
    assert_eq!(resumed.position(), Some(1));
    feed.shared.clear_recent();
    while feed.shared.has_busy_groups() && !group.has_ended() {
        advance();
    }
    assert!(delivered.take().into_iter().eq(1..=3 * FEED_CHANGES as i64));
    add(1);
    assert!(subscribe(2 * FEED_CHANGES as i64).is_none(), "the feed has its ordinary size again");

    let _stalled_member = group.admit(0).unwrap();
    add(crate::limits::FEED_BACKFILL_CHANGES);
    advance();
    assert!(group.has_ended() && feed.shared.has_busy_groups());
    drop(Running(group));
    assert!(!feed.shared.has_busy_groups());
}
