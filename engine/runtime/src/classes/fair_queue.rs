//! The waiting slices of one class.
//!
//! Groups get time by their weight, and the users within a group get equal time. So neither one user's many
//! requests nor the many users of one priority level delay anybody else for long.

use std::collections::{BTreeMap, BTreeSet};
use std::task::Waker;

use crate::limits::{CLASS_DEBT_US, FAN_OUT_WEIGHT, QUEUED_SLICE_US, WATCH_START_WEIGHT};

/// Slices that have one share of their class: one kind of work from one source, such as a priority level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Group(pub(super) usize);

/// The low bits of a [`Group`].
#[derive(Clone, Copy)]
enum Kind {
    Requests,
    WatchStarts,
    /// Lists and the backlogs of watches, which must not wait behind their user's new requests.
    Loops,
    FanOuts,
}

const KIND_BITS: u32 = 2;

impl Group {
    pub const ETCD_CALLS: Group = Group::new(1, Kind::Requests);
    /// The parsing of long URLs, which precedes authentication.
    pub const LONG_URLS: Group = Group::new(2, Kind::Requests);
    /// The long loops of indexes, controllers and compaction.
    const SERVER_LOOPS: Group = Group::new(3, Kind::Loops);
    pub(crate) const FAN_OUTS: Group = Group::SERVER_LOOPS.with(Kind::FanOuts);

    const fn new(source: usize, kind: Kind) -> Group {
        Group(source << KIND_BITS | kind as usize)
    }

    const fn with(self, kind: Kind) -> Group {
        Group::new(self.0 >> KIND_BITS, kind)
    }

    /// The requests of a priority level, which its address identifies.
    pub fn of_level<T>(level: &T) -> Group {
        Group::new(std::ptr::from_ref(level).addr(), Kind::Requests)
    }

    /// The starts of watches at the same priority level.
    pub fn watch_starts(self) -> Group {
        self.with(Kind::WatchStarts)
    }

    /// The long loops of the running code. Requests without a group, such as etcd's watches, are one source.
    pub(crate) fn current_loops() -> Group {
        mainstay_request::with_owner(|owner| match owner {
            Some(owner) if owner.group_id() != 0 || owner.user_id() != 0 => {
                Group(owner.group_id()).with(Kind::Loops)
            }
            _ => Group::SERVER_LOOPS,
        })
    }

    fn weight(self) -> i64 {
        match self {
            Group::FAN_OUTS => FAN_OUT_WEIGHT,
            _ if self == self.watch_starts() => WATCH_START_WEIGHT,
            _ => 1,
        }
    }
}

/// The place of a slice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Position {
    pub(super) group: Group,
    pub(super) user: usize,
    /// A user's requests that have begun hold seats and memory, so they precede the new ones.
    is_new: bool,
    pub(super) arrival: u64,
}

/// A group, or a user within one.
struct Flow {
    used_us: u64,
    waiting: usize,
}

/// Orders flows by the time that they have used.
struct Flows<K> {
    all: BTreeMap<K, Flow>,
    /// Those in which slices wait.
    order: BTreeSet<(u64, K)>,
    /// The used time of the last chosen flow. A new one begins there.
    virtual_us: u64,
}

impl<K> Default for Flows<K> {
    fn default() -> Self {
        Flows { all: BTreeMap::new(), order: BTreeSet::new(), virtual_us: 0 }
    }
}

impl<K: Ord + Copy> Flows<K> {
    fn add(&mut self, key: K, waiting: isize, used_us: i64) {
        let flow = self.all.entry(key).or_insert(Flow { used_us: self.virtual_us, waiting: 0 });
        self.order.remove(&(flow.used_us, key));
        flow.waiting = flow.waiting.strict_add_signed(waiting);
        let range =
            self.virtual_us.saturating_sub(QUEUED_SLICE_US)..self.virtual_us + CLASS_DEBT_US;
        flow.used_us = flow.used_us.saturating_add_signed(used_us).clamp(range.start, range.end);
        self.order.extend((flow.waiting > 0).then_some((flow.used_us, key)));
    }

    fn choose(&mut self) -> Option<K> {
        let &(used_us, key) = self.order.first()?;
        self.virtual_us = self.virtual_us.max(used_us);
        Some(key)
    }

    /// Forgets the flows that neither wait nor are ahead of one that does.
    fn prune(&mut self) {
        if self.order.is_empty() {
            self.all.clear();
        } else if self.all.len() > 2 * self.order.len() {
            self.all.retain(|_, flow| flow.waiting > 0 || flow.used_us > self.virtual_us);
        }
    }
}

/// The clients' memory budget bounds the requests that wait here.
#[derive(Default)]
pub(super) struct FairQueue {
    waiting: BTreeMap<Position, Waker>,
    groups: Flows<Group>,
    users: BTreeMap<Group, Flows<usize>>,
    arrivals: u64,
}

impl FairQueue {
    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    fn add(&mut self, group: Group, user: usize, waiting: isize, used_us: i64) {
        self.groups.add(group, waiting, used_us / group.weight());
        self.users.entry(group).or_default().add(user, waiting, used_us);
    }

    pub(super) fn push(&mut self, group: Group, user: usize, is_new: bool) -> Position {
        self.arrivals += 1;
        let position = Position { group, user, is_new, arrival: self.arrivals };
        self.waiting.insert(position, Waker::noop().clone());
        self.add(group, user, 1, 0);
        position
    }

    /// The waiting slices with the same group and user.
    pub(super) fn backlog(&self, Position { group, user, .. }: Position) -> usize {
        self.users.get(&group).and_then(|users| users.all.get(&user)).map_or(0, |flow| flow.waiting)
    }

    pub(super) fn contains(&self, position: Position) -> bool {
        self.waiting.contains_key(&position)
    }

    /// Sets the waker of a slice. One that was woken returns to its place.
    pub(super) fn keep(&mut self, position: Position, waker: &Waker) {
        if self.waiting.insert(position, waker.clone()).is_none() {
            self.add(position.group, position.user, 1, -(QUEUED_SLICE_US as i64));
        }
    }

    pub(super) fn remove(&mut self, position: Position) -> Option<Waker> {
        self.waiting.remove(&position).inspect(|_| self.add(position.group, position.user, -1, 0))
    }

    /// Takes the next slice, with the number of its arrival.
    pub(super) fn pop(&mut self) -> Option<(u64, Waker)> {
        let group = self.groups.choose()?;
        let user = self.users.get_mut(&group)?.choose()?;
        let of_user = Position { group, user, is_new: false, arrival: 0 }..;
        let (position, waker) = self.waiting.extract_if(of_user, |_, _| true).next()?;
        self.add(group, user, -1, QUEUED_SLICE_US as i64);
        Some((position.arrival, waker))
    }

    /// Counts what a slice has taken beyond [`QUEUED_SLICE_US`].
    pub(super) fn charge(&mut self, group: Group, user: usize, took_us: u64) {
        if took_us > QUEUED_SLICE_US {
            self.add(group, user, 0, (took_us - QUEUED_SLICE_US) as i64);
        }
    }

    pub(super) fn prune(&mut self) {
        self.groups.prune();
        self.users.values_mut().for_each(Flows::prune);
        self.users.retain(|_, users| !users.all.is_empty());
    }
}
