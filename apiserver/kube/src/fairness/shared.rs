//! What the cores of this process know of each other's requests.
//!
//! The limits are of the whole server, and each core has queues of its own: a connection never leaves
//! its core, so its requests can't be served elsewhere. A core may use its even part of a level's
//! seats without asking anybody, so that an uncontended request reads and writes nothing that other
//! cores write. When it wants more, it looks at what the others ask for, numbers that they keep up
//! to date, and takes its fair part of what is left ([`part_of_core`]). No message is sent and nobody
//! is in charge. The price: when several cores become busy at the same moment, they may for the time
//! of a request be above the limit together, at most by half of it for each core that joins.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI32, AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use mainstay_fairness::demand::{Demand, Observed, together};
use mainstay_fairness::division::{Part, part_of_core};
use mainstay_fairness::estimate::Stored;
use mainstay_fairness::fingerprint;
use mainstay_fairness::levels::{Bounds, Lent, Member, lend};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::report::Reports;

/// Shared by all cores.
#[derive(Debug, Default)]
pub struct Shared {
    pub settings: Settings,
    cores: AtomicUsize,
    levels: Mutex<BTreeMap<String, Weak<SharedLevel>>>,
    pub watchers: Watchers,
    sizes: Mutex<BTreeMap<String, Stored>>,
    pub reports: Reports,
    /// Requests under way where only their number is limited.
    pub reading: AtomicU32,
    pub writing: AtomicU32,
}

/// How much is done at once.
#[derive(Debug, Clone, Copy)]
pub struct Settings {
    /// Otherwise the two numbers are separate limits.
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
    pub fn seats(&self) -> u32 {
        self.reads.saturating_add(self.writes)
    }
}

pub(super) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    pub fn new(settings: Settings) -> Arc<Shared> {
        Arc::new(Shared { settings, ..Shared::default() })
    }

    /// One more core takes part; gives its number.
    pub fn join(&self) -> usize {
        self.cores.fetch_add(1, Ordering::Relaxed)
    }

    pub fn cores(&self) -> usize {
        self.cores.load(Ordering::Relaxed).max(1)
    }

    /// The level of this name.
    pub fn level(&self, name: &str) -> Arc<SharedLevel> {
        let mut levels = locked(&self.levels);
        if let Some(level) = levels.get(name).and_then(Weak::upgrade) {
            return level;
        }
        levels.retain(|_, level| level.strong_count() > 0);
        let level = Arc::<SharedLevel>::default();
        levels.insert(name.to_owned(), Arc::downgrade(&level));
        level
    }

    /// What is stored below a folder of keys, as far as it was counted.
    pub fn size(&self, folder: &str) -> Option<Stored> {
        locked(&self.sizes).get(folder).copied()
    }

    pub fn set_sizes(&self, sizes: BTreeMap<String, Stored>) {
        *locked(&self.sizes) = sizes;
    }

    /// Lends seats between levels by what all cores asked for lately.
    pub fn lend(&self, levels: &[(&str, bool, Bounds)]) {
        let shared: Vec<Arc<SharedLevel>> =
            levels.iter().map(|(name, ..)| self.level(name)).collect();
        let member = |((_, exempt, bounds), level): (&(&str, bool, Bounds), &Arc<SharedLevel>)| {
            Member { exempt: *exempt, bounds: *bounds, demand: level.take_demand() }
        };
        let members: Vec<Member> = levels.iter().zip(&shared).map(member).collect();
        let Lent { seats, fair_part } = lend(&members);
        for ((level, member), seats) in shared.iter().zip(members).zip(seats) {
            level.limit.store(seats, Ordering::Relaxed);
            *locked(&level.loan) =
                Loan { demand: member.demand, target: member.target(), fair_part };
        }
    }
}

/// One priority level, as far as cores share it.
#[derive(Debug, Default)]
pub struct SharedLevel {
    /// The seats that it has now.
    limit: AtomicU32,
    parts: Mutex<Vec<Weak<CorePart>>>,
    loan: Mutex<Loan>,
}

/// What a level's seats were decided by.
#[derive(Debug, Clone, Copy, Default)]
pub struct Loan {
    pub demand: Demand,
    pub target: f64,
    pub fair_part: f64,
}

/// What one core asks of a level. Alone on its cache line: its core writes it with every request.
#[derive(Debug, Default)]
#[repr(align(128))]
pub struct CorePart {
    /// Seats in the upper half, flows in the lower.
    asked: AtomicU64,
    observed: Mutex<Observed>,
}

impl CorePart {
    pub fn publish(&self, part: Part) {
        let packed = u64::from(part.seats) << 32 | u64::from(part.flows);
        self.asked.store(packed, Ordering::Relaxed);
    }

    fn read(&self) -> Part {
        let packed = self.asked.load(Ordering::Relaxed);
        Part { seats: (packed >> 32) as u32, flows: packed as u32 }
    }

    pub fn observe(&self, observed: Observed) {
        *locked(&self.observed) = observed;
    }
}

impl SharedLevel {
    pub fn join(&self) -> Arc<CorePart> {
        let part = Arc::<CorePart>::default();
        let mut parts = locked(&self.parts);
        parts.retain(|part| part.strong_count() > 0);
        parts.push(Arc::downgrade(&part));
        part
    }

    pub fn limit(&self) -> u32 {
        self.limit.load(Ordering::Relaxed)
    }

    /// Sets what nobody has decided yet.
    pub fn begin_with(&self, seats: u32) {
        let _decided = self.limit.compare_exchange(0, seats, Ordering::Relaxed, Ordering::Relaxed);
    }

    pub fn loan(&self) -> Loan {
        *locked(&self.loan)
    }

    /// How many seats one core may use now.
    pub fn part_of(&self, own: &Arc<CorePart>, asked: Part) -> u32 {
        let parts = locked(&self.parts);
        let others = parts.iter().filter_map(Weak::upgrade).filter(|part| !Arc::ptr_eq(part, own));
        let others: Vec<Part> = others.map(|part| part.read()).collect();
        drop(parts);
        part_of_core(self.limit(), asked, &others)
    }

    fn take_demand(&self) -> Demand {
        let parts = locked(&self.parts);
        let observed = parts.iter().filter_map(Weak::upgrade).map(|part| *locked(&part.observed));
        let mut demand = locked(&self.loan).demand;
        demand.update(together(observed));
        demand
    }
}

/// How many watch what, counted by hash: as many watches as there may be take this much memory.
/// Watches that share a counter are taken for more than they are, which costs a write a few seats.
#[derive(Debug)]
pub struct Watchers(Box<[AtomicI32]>);

const WATCH_COUNTERS: usize = 4096;

impl Default for Watchers {
    fn default() -> Watchers {
        Watchers((0..WATCH_COUNTERS).map(|_| AtomicI32::new(0)).collect())
    }
}

/// What a watch sees, or a write changes.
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
    place: usize,
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.shared.watchers.0[self.place].fetch_sub(1, Ordering::Relaxed);
    }
}

/// The counters of those who watch the whole resource, the namespace, and the name in it.
fn places(watched: &Watched<'_>) -> [usize; 3] {
    let Watched { group, resource, namespace, name } = watched;
    let narrower = |number, part: &str| match part {
        "" => number,
        part => xxh3_64_with_seed(part.as_bytes(), number),
    };
    let all = fingerprint::of([group, resource]);
    let in_namespace = narrower(all, namespace);
    // Or a name in no namespace would be taken for a namespace.
    let named = if name.is_empty() { in_namespace } else { narrower(!in_namespace, name) };
    [all, in_namespace, named].map(|number| (number % WATCH_COUNTERS as u64) as usize)
}

impl Watchers {
    pub fn count(shared: &Arc<Shared>, watched: &Watched<'_>) -> Counted {
        let [.., place] = places(watched);
        shared.watchers.0[place].fetch_add(1, Ordering::Relaxed);
        Counted { shared: shared.clone(), place }
    }

    /// Those who see a change of one object.
    pub fn interested(&self, changed: &Watched<'_>) -> u32 {
        let [all, in_namespace, named] = places(changed);
        let mut count = self.read(all);
        if !changed.namespace.is_empty() {
            count += self.read(in_namespace);
        }
        if !changed.name.is_empty() {
            count += self.read(named);
        }
        count
    }

    fn read(&self, place: usize) -> u32 {
        self.0[place].load(Ordering::Relaxed).max(0) as u32
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cores_share_a_level() {
        let shared = Shared::new(Settings::default());
        let (one, other) = (shared.level("l"), shared.level("l"));
        one.begin_with(10);
        one.begin_with(20);
        let (first, second) = (one.join(), other.join());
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
