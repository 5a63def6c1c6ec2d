//! Flow control state shared by the cores of this process.
//!
//! Limits apply to the whole server, but each core has its own queues because a connection never
//! leaves its core. A core may use its even share of a level's seats without coordination, so an
//! uncontended request touches no memory that other cores write. To use more, it reads the demand
//! that the others publish and takes its fair share of the rest ([`part_of_core`]). There are no
//! messages and no coordinator. As a result, cores that become busy at the same moment may briefly
//! exceed the limit together, by at most half of it for each core that joins.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI32, AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use mainstay_fairness::demand::{Demand, Observed, together};
use mainstay_fairness::division::{Part, part_of_core};
use mainstay_fairness::estimate::Stored;
use mainstay_fairness::fingerprint;
use mainstay_fairness::levels::{Bounds, Lent, Member, lend};
use mainstay_request::Lock;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::report::Reports;

/// Shared by all cores.
#[derive(Debug, Default)]
pub struct Shared {
    pub settings: Settings,
    cores: AtomicUsize,
    levels: Lock<BTreeMap<String, Weak<SharedLevel>>>,
    pub watchers: Watchers,
    sizes: Lock<BTreeMap<String, Stored>>,
    pub reports: Reports,
    /// Requests in flight under the max-in-flight limits.
    pub reading: AtomicU32,
    pub writing: AtomicU32,
}

/// The concurrency limits.
#[derive(Debug, Clone, Copy)]
pub struct Settings {
    /// Whether priority and fairness is enabled. If not, `reads` and `writes` are separate limits.
    pub priorities: bool,
    pub reads: u32,
    pub writes: u32,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings { priorities: true, reads: 400, writes: 200 }
    }
}

impl Settings {
    /// The seats that all levels divide.
    pub(crate) fn seats(&self) -> u32 {
        self.reads.saturating_add(self.writes)
    }
}

impl Shared {
    pub fn new(settings: Settings) -> Arc<Shared> {
        Arc::new(Shared { settings, ..Shared::default() })
    }

    /// Registers a core and returns its number.
    pub fn join(&self) -> usize {
        self.cores.fetch_add(1, Ordering::Relaxed)
    }

    pub(crate) fn cores(&self) -> usize {
        self.cores.load(Ordering::Relaxed).max(1)
    }

    /// The level of this name.
    pub(crate) fn level(&self, name: &str) -> Arc<SharedLevel> {
        let mut levels = self.levels.lock();
        if let Some(level) = levels.get(name).and_then(Weak::upgrade) {
            return level;
        }
        levels.retain(|_, level| level.strong_count() > 0);
        let level = Arc::<SharedLevel>::default();
        levels.insert(name.to_owned(), Arc::downgrade(&level));
        level
    }

    /// The last counted size of a key prefix.
    pub fn size(&self, folder: &str) -> Option<Stored> {
        self.sizes.lock().get(folder).copied()
    }

    pub(crate) fn set_sizes(&self, sizes: BTreeMap<String, Stored>) {
        *self.sizes.lock() = sizes;
    }

    /// Rebalances seats between levels by the recent demand of all cores.
    pub(crate) fn lend(&self, levels: &[(&str, bool, Bounds)]) {
        let shared: Vec<Arc<SharedLevel>> =
            levels.iter().map(|(name, ..)| self.level(name)).collect();
        let member = |((_, exempt, bounds), level): (&(&str, bool, Bounds), &Arc<SharedLevel>)| {
            Member { exempt: *exempt, bounds: *bounds, demand: level.take_demand() }
        };
        let members: Vec<Member> = levels.iter().zip(&shared).map(member).collect();
        let Lent { seats, fair_part } = lend(&members);
        for ((level, member), seats) in shared.iter().zip(members).zip(seats) {
            level.limit.store(seats, Ordering::Relaxed);
            *level.loan.lock() = Loan { demand: member.demand, target: member.target(), fair_part };
        }
    }
}

/// One priority level, as far as cores share it.
#[derive(Debug, Default)]
pub struct SharedLevel {
    /// The seats that it has now.
    limit: AtomicU32,
    parts: Lock<Vec<Weak<CorePart>>>,
    loan: Lock<Loan>,
}

/// The inputs of a level's last rebalancing.
#[derive(Debug, Clone, Copy, Default)]
pub struct Loan {
    pub demand: Demand,
    pub target: f64,
    pub fair_part: f64,
}

/// One core's demand on a level. It has its own cache line, because the core writes it for every
/// request.
#[derive(Debug, Default)]
#[repr(align(128))]
pub struct CorePart {
    /// Seats in the upper half, flows in the lower.
    requested: AtomicU64,
    observed: Lock<Observed>,
}

impl CorePart {
    pub(crate) fn publish(&self, part: Part) {
        let packed = u64::from(part.seats) << 32 | u64::from(part.flows);
        self.requested.store(packed, Ordering::Relaxed);
    }

    fn read(&self) -> Part {
        let packed = self.requested.load(Ordering::Relaxed);
        Part { seats: (packed >> 32) as u32, flows: packed as u32 }
    }

    pub fn observe(&self, observed: Observed) {
        *self.observed.lock() = observed;
    }
}

impl SharedLevel {
    pub fn join(&self) -> Arc<CorePart> {
        let part = Arc::<CorePart>::default();
        let mut parts = self.parts.lock();
        parts.retain(|part| part.strong_count() > 0);
        parts.push(Arc::downgrade(&part));
        part
    }

    pub(crate) fn limit(&self) -> u32 {
        self.limit.load(Ordering::Relaxed)
    }

    /// Sets the initial limit, unless one is set.
    pub(crate) fn begin_with(&self, seats: u32) {
        let _decided = self.limit.compare_exchange(0, seats, Ordering::Relaxed, Ordering::Relaxed);
    }

    pub(crate) fn loan(&self) -> Loan {
        *self.loan.lock()
    }

    /// How many seats one core may use now.
    pub(crate) fn part_of(&self, own: &Arc<CorePart>, requested: Part) -> u32 {
        let parts = self.parts.lock();
        let others = parts.iter().filter_map(Weak::upgrade).filter(|part| !Arc::ptr_eq(part, own));
        let others: Vec<Part> = others.map(|part| part.read()).collect();
        drop(parts);
        part_of_core(self.limit(), requested, &others)
    }

    fn take_demand(&self) -> Demand {
        let parts = self.parts.lock();
        let observed = parts.iter().filter_map(Weak::upgrade).map(|part| *part.observed.lock());
        let mut demand = self.loan.lock().demand;
        demand.update(together(observed));
        demand
    }
}

/// Counts watches in a fixed table of hashed counters. A collision overestimates the watchers,
/// which costs a write a few seats.
#[derive(Debug)]
pub struct Watchers(Box<[AtomicI32]>);

const WATCH_COUNTERS: usize = 4096;

impl Default for Watchers {
    fn default() -> Watchers {
        Watchers((0..WATCH_COUNTERS).map(|_| AtomicI32::new(0)).collect())
    }
}

/// The scope of a watch or write.
#[derive(Debug, Clone, Copy)]
pub struct Watched<'a> {
    pub group: &'a str,
    pub resource: &'a str,
    /// Empty for all.
    pub namespace: &'a str,
    pub name: &'a str,
}

/// A watch that is counted until it is dropped.
#[derive(Debug)]
pub struct Counted {
    shared: Arc<Shared>,
    index: usize,
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.shared.watchers.0[self.index].fetch_sub(1, Ordering::Relaxed);
    }
}

/// The counters for watches of the whole resource, of the namespace and of the name.
fn counter_indexes(watched: &Watched<'_>) -> [usize; 3] {
    let Watched { group, resource, namespace, name } = watched;
    let narrower = |number, part: &str| match part {
        "" => number,
        part => xxh3_64_with_seed(part.as_bytes(), number),
    };
    let all = fingerprint::of([group, resource]);
    let in_namespace = narrower(all, namespace);
    // Inverted, so that a cluster-scoped name does not collide with a namespace.
    let named = if name.is_empty() { in_namespace } else { narrower(!in_namespace, name) };
    [all, in_namespace, named].map(|number| (number % WATCH_COUNTERS as u64) as usize)
}

impl Watchers {
    pub(crate) fn count(shared: &Arc<Shared>, watched: &Watched<'_>) -> Counted {
        let [.., index] = counter_indexes(watched);
        shared.watchers.0[index].fetch_add(1, Ordering::Relaxed);
        Counted { shared: shared.clone(), index }
    }

    /// The number of watches that see a change of one object.
    pub(crate) fn interested(&self, changed: &Watched<'_>) -> u32 {
        let [all, in_namespace, named] = counter_indexes(changed);
        let mut count = self.read(all);
        if !changed.namespace.is_empty() {
            count += self.read(in_namespace);
        }
        if !changed.name.is_empty() {
            count += self.read(named);
        }
        count
    }

    fn read(&self, index: usize) -> u32 {
        self.0[index].load(Ordering::Relaxed).max(0) as u32
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cores_share_a_level() {
        let shared = Shared::new(Settings::default());
        let one = shared.level("l");
        let other = shared.level("l");
        one.begin_with(10);
        one.begin_with(20);
        let first = one.join();
        let second = other.join();
        let busy = Part { seats: 30, flows: 3 };
        assert_eq!(one.part_of(&first, Part { seats: 1, flows: 1 }), 10);
        second.publish(busy);
        assert_eq!(one.part_of(&first, Part { seats: 1, flows: 1 }), 1);
        assert_eq!(one.part_of(&first, busy), 5);
        drop(second);
        assert_eq!(one.part_of(&first, busy), 10);
    }

    #[test]
    fn watches_are_counted_while_they_last() {
        let shared = Shared::new(Settings::default());
        let pods = Watched { group: "", resource: "pods", namespace: "", name: "" };
        let one = Watched { namespace: "n", name: "p", ..pods };
        let all = Watchers::count(&shared, &pods);
        let _own = Watchers::count(&shared, &one);
        let _other = Watchers::count(&shared, &Watched { namespace: "m", name: "", ..pods });
        assert_eq!(shared.watchers.interested(&one), 2);
        drop(all);
        assert_eq!(shared.watchers.interested(&one), 1);
    }
}
