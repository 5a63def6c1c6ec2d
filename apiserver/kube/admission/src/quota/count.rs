//! Counts a quota's usage from the objects of its namespace.
//!
//! Controllers retry for as long as a quota is full, and every refusal needs an exact count. So a count
//! is kept, and brought up to date from the changes since its revision.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};

use crate::limits::{QUOTA_COUNT_BYTES, QUOTA_COUNT_SECONDS};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::lister::Lister;
use mainstay_kube_base::storage::{Change, Stored};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::ApiError;
use mainstay_request::Lock;
use mainstay_resources::Features;
use mainstay_runtime::cache::Cache;
use mainstay_runtime::timer;
use xxhash_rust::xxh3::xxh3_128_with_seed;

use super::usage::{Amounts, add, is_resource_claim, overdue_after, usage, usage_at};
use super::{hard_of, scopes};

/// The latest count of each resource for each quota. All executors share them, because a long count is
/// made in the background, and only a core can follow the changes.
pub struct Counts {
    cache: Lock<Cache<Count>>,
    /// Clients do not know it.
    seed: u64,
}

impl Default for Counts {
    fn default() -> Counts {
        let cache = Lock::new(Cache::new("quota_counts", QUOTA_COUNT_BYTES));
        Counts { cache, seed: RandomState::new().hash_one(0) }
    }
}

/// What the objects of one resource use at a revision.
#[derive(Clone)]
struct Count {
    revision: i64,
    /// When they were listed.
    time: Now,
    used: Amounts,
    /// How many pods stop counting after each second, because their deletion is then overdue.
    overdue: BTreeMap<i64, i64>,
}

impl Count {
    fn is_valid_at(&self, now: Now) -> bool {
        let first = self.time.unix_seconds();
        let now = now.unix_seconds();
        (first..first + QUOTA_COUNT_SECONDS).contains(&now)
            && self.overdue.range(first..now).all(|(_, pods)| *pods == 0)
    }

    /// An estimate of its memory.
    fn bytes(&self) -> usize {
        1024 + self.used.keys().map(|name| name.len() + 128).sum::<usize>()
            + self.overdue.len() * 32
    }
}

/// Counts one resource for one quota.
struct Counter<'a> {
    lister: &'a dyn Lister,
    quota: &'a Object,
    /// Zero of everything that the quota limits.
    nothing: &'a Amounts,
    entry: &'a Entry,
    directory: String,
}

impl Counter<'_> {
    /// Adds an object with the `sign` 1, or subtracts it with -1.
    fn apply(&self, count: &mut Count, object: &Object, sign: i64, features: &Features) {
        let row = &self.entry.resource;
        if !scopes::is_in_scope(self.quota, row, object, features) {
            return;
        }
        for (name, amount) in usage_at(row, object, count.time, features) {
            if let Some(used) = count.used.get_mut(&name) {
                *used = if sign > 0 { used.plus(&amount) } else { used.minus(&amount) };
            }
        }
        if let Some(second) = overdue_after(row, object) {
            *count.overdue.entry(second).or_default() += sign;
        }
    }

    async fn list(&self, time: Now, features: &Features) -> Result<Count, ApiError> {
        let mut count =
            Count { revision: 0, time, used: self.nothing.clone(), overdue: BTreeMap::new() };
        let mut each = |stored: Stored| {
            self.apply(&mut count, &self.lister.decode(self.entry, &stored)?, 1, features);
            Ok(())
        };
        count.revision = self.lister.scan(&self.directory, &mut each).await?;
        Ok(count)
    }

    /// `None` if the changes cannot be had.
    async fn update(
        &self,
        mut count: Count,
        features: &Features,
    ) -> Result<Option<Count>, ApiError> {
        let since = count.revision;
        let mut each = |Change { key, revision, value, previous }| {
            for (value, sign) in [(value, 1), (previous, -1)] {
                if let Some(value) = value {
                    let object =
                        self.lister.decode_value(self.entry, &key, &value, revision).ok()?;
                    self.apply(&mut count, &object, sign, features);
                }
            }
            Some(())
        };
        let reached = self.lister.changes(&self.directory, since, &mut each).await?;
        Ok(reached.map(|revision| Count { revision, ..count }))
    }

    async fn count_with(
        &self,
        counts: &Counts,
        now: Now,
        features: &Features,
    ) -> Result<Count, ApiError> {
        let spec = self.quota.get("spec").map(ToString::to_string).unwrap_or_default();
        let name = [&self.directory, object::uid(self.quota), &spec].concat();
        let key = xxh3_128_with_seed(name.as_bytes(), counts.seed);
        let cache = || counts.cache.lock();
        let known = cache().get(key, |count| Some(count.clone()));
        let updated = match known {
            Some(count) => self.update(count, features).await?,
            None => None,
        };
        let count = match updated.filter(|count| count.is_valid_at(now)) {
            Some(count) => count,
            None => self.list(now, features).await?,
        };
        cache().insert(key, count.clone(), count.bytes());
        Ok(count)
    }
}

/// Counts the usage of every resource that a committed quota limits. The result is valid for the quota's
/// revision, because any later charge changes the quota.
pub(super) async fn count(
    lister: &dyn Lister,
    counts: Option<&Counts>,
    quota: &Object,
) -> Result<Amounts, ApiError> {
    let now = Now::new(timer::wall_clock());
    let zero = Quantity::parse("0").expect("zero is a quantity");
    let nothing: Amounts = hard_of(quota).into_keys().map(|name| (name, zero.clone())).collect();
    let mut used = nothing.clone();
    for entry in lister.catalog().stored() {
        let row = &entry.resource;
        let possible = usage(row, &Object::new(), &lister.catalog().features);
        let core = ["pods", "services", "persistentvolumeclaims"];
        let is_large =
            (row.group.is_empty() && core.contains(&row.plural.as_str())) || is_resource_claim(row);
        if !row.namespaced || !(is_large || possible.keys().any(|name| nothing.contains_key(name)))
        {
            continue;
        }
        let directory = entry.directory(object::namespace(quota));
        let counter = Counter { lister, quota, nothing: &nothing, entry: &entry, directory };
        let count = match counts {
            Some(counts) => counter.count_with(counts, now, &lister.catalog().features).await?,
            None => counter.list(now, &lister.catalog().features).await?,
        };
        for (name, amount) in count.used.into_iter().filter(|(_, amount)| amount.is_positive()) {
            add(&mut used, &name, amount);
        }
    }
    Ok(used)
}
