//! The meters of one core, of which there is a bounded number.
//!
//! When a bound is reached, the half that has recently cost least is merged into a row named
//! [`OTHER`]: that of their user, or for whole users that of the table. So totals stay exact, and a
//! user who invents names displaces only the cheap ones of its own.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, BuildHasherDefault, Hasher, RandomState};
use std::sync::Arc;

use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::meter::{Cost, Meter};
use mainstay_runtime::timer;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::limits::{
    USAGE_HALF_LIFE_MS, USAGE_ROWS, USAGE_ROWS_PER_USER, USAGE_USERS, USAGE_WATCH_WEIGHT,
};

const OTHER: &[u8] = b"(other)";

/// A table of each core that has served a request.
static TABLES: ServerLocal<Lock<Vec<Arc<Lock<Table>>>>> = ServerLocal::new(Lock::default);

pub(super) fn all() -> Vec<Arc<Lock<Table>>> {
    TABLES.locked(|tables| tables.clone())
}

/// This core's meter with these labels, of which the first is the user.
pub(super) fn meter_of(labels: [&[u8]; 4]) -> Arc<Meter> {
    thread_local! {
        static OWN: Arc<Lock<Table>> = {
            let own = Arc::new(Lock::new(Table::new()));
            let tables = TABLES.get();
            let mut tables = tables.lock();
            // Those of threads that have ended.
            tables.retain(|table| Arc::strong_count(table) > 1);
            tables.push(own.clone());
            own
        };
    }
    OWN.with(|own| own.lock().meter_of(labels, timer::monotonic_ms))
}

/// For keys that are hashes with a secret seed already.
#[derive(Default)]
struct Identity(u64);

impl Hasher for Identity {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, _: &[u8]) {
        unreachable!("the keys are u64");
    }

    fn write_u64(&mut self, hash: u64) {
        self.0 = hash;
    }
}

type ByHash<T> = HashMap<u64, T, BuildHasherDefault<Identity>>;

struct Row {
    meter: Arc<Meter>,
    /// The part of its work that is too old to count.
    forgotten: u64,
    /// The number of half-lives that had passed when it was last weighed.
    period: u64,
}

impl Row {
    fn new(labels: [&[u8]; 4], period: u64) -> Row {
        Row { meter: Meter::new(labels), forgotten: 0, period }
    }

    /// Its recent work, in which a byte counts as a nanosecond, and its open watches.
    fn weight(&mut self, period: u64) -> u64 {
        let costs = self.meter.costs();
        let work: u64 = costs[..Cost::Watches as usize].iter().sum();
        let halvings = (period - std::mem::replace(&mut self.period, period)).min(63);
        let recent = work.saturating_sub(self.forgotten) >> halvings;
        self.forgotten = work - recent;
        recent + costs[Cost::Watches as usize] * USAGE_WATCH_WEIGHT
    }
}

#[derive(Default)]
struct User {
    rows: ByHash<Row>,
    other: Option<Row>,
}

impl User {
    fn merge(&mut self, key: u64, period: u64) {
        let Some(Row { meter, .. }) = self.rows.remove(&key) else { return };
        let new = || Row::new([&meter.labels[0], OTHER, OTHER, b""], period);
        meter.merge_into(&self.other.get_or_insert_with(new).meter);
    }

    fn all(&mut self) -> impl Iterator<Item = &mut Row> {
        self.rows.values_mut().chain(&mut self.other)
    }
}

pub(super) struct Table {
    seed: u64,
    users: ByHash<User>,
    /// The number of all users' `rows`.
    rows: usize,
    other: Arc<Meter>,
}

/// The keys of the lighter half of `(weight, key)`.
fn lighter_half<K: Ord>(weighed: impl Iterator<Item = (u64, K)>) -> impl Iterator<Item = K> {
    let mut weighed: Vec<_> = weighed.collect();
    let half = weighed.len() / 2;
    weighed.select_nth_unstable(half);
    weighed.into_iter().take(half).map(|(_, key)| key)
}

impl Table {
    pub(super) fn new() -> Table {
        let seed = RandomState::new().hash_one(0);
        let other = [OTHER, OTHER, OTHER, b""];
        Table { seed, users: ByHash::default(), rows: 0, other: Meter::new(other) }
    }

    pub(super) fn meter_of(&mut self, labels: [&[u8]; 4], now_ms: fn() -> u64) -> Arc<Meter> {
        let user_key = xxh3_64_with_seed(labels[0], self.seed);
        let key = labels[1..].iter().fold(user_key, |seed, label| xxh3_64_with_seed(label, seed));
        if let Some(row) = self.users.get(&user_key).and_then(|user| user.rows.get(&key)) {
            return row.meter.clone();
        }
        let period = now_ms() / USAGE_HALF_LIFE_MS;
        self.make_room(user_key, period);
        self.rows += 1;
        let rows = &mut self.users.entry(user_key).or_default().rows;
        rows.entry(key).or_insert(Row::new(labels, period)).meter.clone()
    }

    fn make_room(&mut self, user_key: u64, period: u64) {
        let is_full = self.users.len() >= USAGE_USERS;
        match self.users.get_mut(&user_key) {
            Some(user) if user.rows.len() >= USAGE_ROWS_PER_USER => {
                let weighed = user.rows.iter_mut().map(|(key, row)| (row.weight(period), *key));
                for key in lighter_half(weighed).collect::<Vec<_>>() {
                    user.merge(key, period);
                    self.rows -= 1;
                }
            }
            None if is_full => self.merge_users(period),
            _ => {}
        }
        if self.rows >= USAGE_ROWS {
            self.merge_rows(period);
        }
    }

    fn merge_users(&mut self, period: u64) {
        let weigh = |user: &mut User| user.all().map(|row| row.weight(period)).sum();
        let weighed = self.users.iter_mut().map(|(key, user)| (weigh(user), *key));
        for key in lighter_half(weighed).collect::<Vec<_>>() {
            let Some(mut user) = self.users.remove(&key) else { continue };
            self.rows -= user.rows.len();
            user.all().for_each(|row| row.meter.merge_into(&self.other));
        }
    }

    fn merge_rows(&mut self, period: u64) {
        let weighed = self.users.iter_mut().flat_map(|(user_key, user)| {
            user.rows.iter_mut().map(move |(key, row)| (row.weight(period), (*user_key, *key)))
        });
        for (user_key, key) in lighter_half(weighed).collect::<Vec<_>>() {
            self.users.entry(user_key).and_modify(|user| user.merge(key, period));
            self.rows -= 1;
        }
        self.users.values_mut().for_each(|user| user.rows.shrink_to_fit());
    }

    pub(super) fn meters(&self) -> impl Iterator<Item = &Arc<Meter>> {
        let rows = self.users.values().flat_map(|user| user.rows.values().chain(&user.other));
        rows.map(|row| &row.meter).chain([&self.other])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spend(table: &mut Table, user: &str, agent: &str, cpu_ns: u64) -> Arc<Meter> {
        let meter = table.meter_of([user.as_bytes(), agent.as_bytes(), b"pods", b""], || 0);
        meter.add(Cost::CpuNs, cpu_ns);
        meter
    }

    fn sum(table: &Table, user: Option<&str>, cost: Cost) -> u64 {
        let is_of_user =
            |meter: &&Arc<Meter>| user.is_none_or(|user| *meter.labels[0] == *user.as_bytes());
        table.meters().filter(is_of_user).map(|meter| meter.costs()[cost as usize]).sum()
    }

    #[test]
    fn a_million_agents_displace_only_their_own_cheap_rows() {
        let mut table = Table::new();
        let kept = [spend(&mut table, "quiet", "a", 1), spend(&mut table, "tenant", "a", 5000)];
        for number in 0..1_000_000 {
            spend(&mut table, "tenant", &number.to_string(), 100);
            if number >= 500_000 && number % 100 == 0 {
                spend(&mut table, "tenant", "late", 1000);
            }
        }
        assert!(table.meters().count() <= USAGE_ROWS_PER_USER + 3);
        assert!(kept.iter().all(|meter| !meter.is_merged()));
        assert_eq!(spend(&mut table, "tenant", "late", 0).costs()[0], 5_000_000);
        assert_eq!(sum(&table, Some("tenant"), Cost::CpuNs), 105_005_000);
    }

    #[test]
    fn invented_users_displace_neither_work_nor_watches() {
        for agents in [1, 10] {
            let mut table = Table::new();
            let heavy = spend(&mut table, "heavy", "a", 5000);
            let watcher = spend(&mut table, "watcher", "a", 0);
            watcher.add(Cost::Watches, 1);
            let cheap = spend(&mut table, "cheap", "a", 0);
            for number in 0..100_000 {
                spend(&mut table, &(number / agents).to_string(), &number.to_string(), 100);
                assert!(table.rows <= USAGE_ROWS && table.users.len() <= USAGE_USERS);
            }
            assert_eq!(table.rows, table.users.values().map(|user| user.rows.len()).sum::<usize>());
            assert!(!heavy.is_merged() && !watcher.is_merged() && cheap.is_merged());
            cheap.add(Cost::CpuNs, 7);
            assert_eq!(sum(&table, None, Cost::CpuNs), 10_005_007);
        }
    }

    #[test]
    fn old_work_counts_less() {
        let mut row = Row::new([b""; 4], 3);
        row.meter.add(Cost::CpuNs, 800);
        assert_eq!([3, 4, 4, 6].map(|period| row.weight(period)), [800, 400, 400, 100]);
        row.meter.add(Cost::SentBytes, 50);
        assert_eq!([6, 1000].map(|period| row.weight(period)), [150, 0]);
    }
}
