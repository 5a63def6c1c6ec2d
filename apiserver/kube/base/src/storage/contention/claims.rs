//! Fairness between the servers that write one record.
//!
//! The server with the shortest way to the leader can win every comparison. A write that keeps losing
//! therefore stores a claim, and deletes it when it ends. Other servers begin no write of that record
//! meanwhile. The oldest claim comes first.
//!
//! A claim must not make a healthy server as slow as its writer. So it names that writer's round trip to the
//! store. It lasts only a few of them, and a server that is much nearer ignores it.

use std::collections::HashMap;
use std::pin::pin;
use std::rc::Rc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_channel::{mpsc, oneshot};
use futures_util::future::{Shared, select};
use futures_util::{FutureExt as _, StreamExt as _};
use mainstay_request::Lock;
use mainstay_runtime::timer;
use xxhash_rust::xxh3::xxh3_64;

use crate::limits::{
    CLAIM_MS, CLAIM_RENEWAL_LIFETIMES, CLAIM_ROUND_TRIPS, CLAIM_TTL_SECONDS,
    SLOW_ROUND_TRIP_FACTOR, SLOW_ROUND_TRIP_MS,
};
use crate::storage::informer::{Event, Informer};
use crate::storage::{Change, Storage, Write, Written};

/// A claim is named `HASH.NUMBER.ROUND_TRIP_MS.SERVER`, with the hash of the record's queue. Earlier releases
/// leave out the round trip.
const DIRECTORY: &str = "/registry/writeclaims/";
/// Programs that read the whole registry expect an object.
const VALUE: &str =
    "{\"kind\":\"WriteClaim\",\"apiVersion\":\"v1\",\"metadata\":{\"annotations\":{}}}\n";

/// After so many failures, a claim is left to its TTL.
const DELETION_ATTEMPTS: usize = 3;

/// The claims of all servers. Each belongs to a write in flight, which bounds them.
#[derive(Debug, Default)]
pub(super) struct Claims {
    /// The number of entries in `stored`.
    count: AtomicUsize,
    stored: Lock<HashMap<Bytes, StoredClaim>>,
    own: Lock<OwnClaims>,
}

#[derive(Debug)]
struct StoredClaim {
    queue: u64,
    is_own: bool,
    revision: i64,
    round_trip_ms: u64,
    /// From then on it is ignored. Its time begins when the older claims have ended.
    end_ms: u64,
    _exists: oneshot::Sender<()>,
    deleted: Deleted,
}

type Deleted = Shared<oneshot::Receiver<()>>;

#[derive(Debug, Default)]
struct OwnClaims {
    by_queue: HashMap<u64, Weak<oneshot::Sender<()>>>,
    /// To the task that stores them.
    requests: Option<mpsc::UnboundedSender<(u64, oneshot::Receiver<()>)>>,
}

/// This server's claim on a record, until the last of its writers drops it.
pub(super) type Claim = Arc<oneshot::Sender<()>>;

impl Claims {
    pub(super) fn are_empty(&self) -> bool {
        self.count.load(Ordering::Relaxed) == 0
    }

    pub(super) fn claim(&self, queue: &str) -> Claim {
        let mut own = self.own.lock();
        let queue = xxh3_64(queue.as_bytes());
        own.by_queue.get(&queue).and_then(Weak::upgrade).unwrap_or_else(|| {
            let (claim, dropped) = oneshot::channel();
            let claim = Arc::new(claim);
            own.by_queue.retain(|_, other| other.strong_count() > 0);
            own.by_queue.insert(queue, Arc::downgrade(&claim));
            let _stopped = own.requests.as_ref().map(|task| task.unbounded_send((queue, dropped)));
            claim
        })
    }

    /// If the oldest claim on these queues is another server's: its deletion, and how long to wait for that.
    pub(super) fn ahead(&self, queues: &[&str], now_ms: u64) -> Option<(Deleted, Duration)> {
        if self.are_empty() {
            return None;
        }
        let queues: Vec<u64> = queues.iter().map(|queue| xxh3_64(queue.as_bytes())).collect();
        let stored = self.stored.lock();
        let valid =
            stored.values().filter(|one| one.end_ms > now_ms && queues.contains(&one.queue));
        let oldest = valid.min_by_key(|one| one.revision).filter(|one| !one.is_own)?;
        Some((oldest.deleted.clone(), Duration::from_millis(oldest.end_ms - now_ms)))
    }

    /// Adds or removes a claim. Returns the round trip of a new one of another server.
    fn apply(&self, change: Change, server: &str, now_ms: u64) -> Option<u64> {
        let mut parts = str::from_utf8(&change.key[DIRECTORY.len()..]).ok()?.split('.');
        let queue = parts.next()?.parse().ok()?;
        let is_own = parts.next_back()? == server;
        let round_trip_ms: u64 = parts.nth(1).and_then(|part| part.parse().ok()).unwrap_or(0);
        if change.value.is_none() {
            self.remove(|key, _| *key == change.key, now_ms);
            return None;
        }
        let (_exists, deleted) = oneshot::channel();
        let revision = change.revision;
        let end_ms = u64::MAX;
        let deleted = deleted.shared();
        let claim =
            StoredClaim { queue, is_own, revision, round_trip_ms, end_ms, _exists, deleted };
        self.stored.lock().insert(change.key, claim);
        self.remove(|_, claim| claim.end_ms <= now_ms, now_ms);
        (!is_own).then_some(round_trip_ms)
    }

    /// Removes claims, and gives the others of each queue their times, one after another.
    fn remove(&self, is_one: impl Fn(&Bytes, &StoredClaim) -> bool, now_ms: u64) {
        let mut stored = self.stored.lock();
        stored.retain(|key, claim| !is_one(key, claim));
        let mut all = Vec::from_iter(stored.values_mut());
        all.sort_unstable_by_key(|claim| (claim.queue, claim.revision));
        for of_queue in all.chunk_by_mut(|left, right| left.queue == right.queue) {
            let mut begin_ms = now_ms;
            for claim in of_queue {
                claim.end_ms = claim.end_ms.min(begin_ms + lifetime_ms(claim.round_trip_ms));
                begin_ms = begin_ms.max(claim.end_ms);
            }
        }
        self.count.store(stored.len(), Ordering::Relaxed);
    }
}

/// Stores this server's claims and follows those of the others, without end. `server` is unique.
pub async fn exchange(storage: &Rc<dyn Storage>, server: &str) {
    let Some(claims) = storage.write_queues().map(|queues| &queues.claims) else { return };
    let (sender, requests) = mpsc::unbounded();
    claims.own.lock().requests = Some(sender);
    let storing = requests.enumerate().for_each_concurrent(
        None,
        |(number, (queue, mut dropped))| async move {
            // A claim that has run out is made again, behind those of the other servers.
            while let Some(round_trip_ms) = round_trip_ms(&**storage).await
                && dropped.try_recv().is_ok()
            {
                let key = format!("{DIRECTORY}{queue}.{number}.{round_trip_ms}.{server}").into();
                let longest =
                    Duration::from_millis(CLAIM_RENEWAL_LIFETIMES * lifetime_ms(round_trip_ms));
                if hold(&**storage, key, async { timer::wait_timeout(longest, &mut dropped).await })
                    .await
                    .is_some()
                {
                    break;
                }
            }
        },
    );
    select(pin!(storing), pin!(follow(storage, claims, server))).await;
}

async fn follow(storage: &Rc<dyn Storage>, claims: &Claims, server: &str) {
    let mut informer = Informer::new(storage, DIRECTORY);
    loop {
        let Event::Changed(changes) = informer.next().await else {
            // The age of a listed claim is unknown.
            claims.remove(|_, _| true, timer::monotonic_ms());
            continue;
        };
        let new =
            changes.into_iter().filter_map(|one| claims.apply(one, server, timer::monotonic_ms()));
        let Some(longest_ms) = new.max().filter(|ms| *ms > SLOW_ROUND_TRIP_MS) else { continue };
        let limit = Duration::from_millis(longest_ms / SLOW_ROUND_TRIP_FACTOR);
        if let Some(own_ms) = timer::wait_timeout(limit, round_trip_ms(&**storage)).await.flatten()
        {
            let slow_ms = SLOW_ROUND_TRIP_MS.max(own_ms * SLOW_ROUND_TRIP_FACTOR);
            claims.remove(
                |_, claim| !claim.is_own && claim.round_trip_ms > slow_ms,
                timer::monotonic_ms(),
            );
        }
    }
}

fn lifetime_ms(round_trip_ms: u64) -> u64 {
    round_trip_ms.saturating_mul(CLAIM_ROUND_TRIPS).clamp(CLAIM_MS[0], CLAIM_MS[1])
}

/// Times a linearizable read, which also waits for this member to catch up.
async fn round_trip_ms(storage: &dyn Storage) -> Option<u64> {
    let begun_ms = timer::monotonic_ms();
    storage.get(DIRECTORY.as_bytes()).await.ok()?;
    Some(timer::monotonic_ms() - begun_ms)
}

/// Stores a claim until `end` completes. Its writers report a failure of the store.
async fn hold<T>(storage: &dyn Storage, key: Bytes, end: impl Future<Output = T>) -> T {
    let mut write = Write {
        key,
        expected_revision: 0,
        value: Some(VALUE.into()),
        ttl_seconds: CLAIM_TTL_SECONDS,
    };
    if let Ok(Written::Done(revision)) = storage.write(write.clone()).await {
        write.expected_revision = revision;
    }
    let ended = end.await;
    write.value = None;
    // A change of leader leaves the outcome of either write unknown.
    for _ in 0..DELETION_ATTEMPTS {
        match storage.write(write.clone()).await {
            Ok(Written::Lost(Some(found))) => write.expected_revision = found.revision,
            Ok(_) => break,
            Err(_) => {}
        }
    }
    ended
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_claim_comes_first_until_it_ends() {
        let claims = Claims::default();
        let set = |server: &str, revision, exists: bool, now_ms| {
            let key = format!("{DIRECTORY}{}.0.80.{server}", xxh3_64(b"k")).into();
            claims.apply(
                Change { key, revision, value: exists.then(Bytes::new), previous: None },
                "own",
                now_ms,
            );
        };
        (1..).zip(["first", "own", "last"]).for_each(|(at, server)| set(server, at, true, 0));
        let (deleted, _) = claims.ahead(&["other", "k"], 0).unwrap();
        assert!(claims.ahead(&["other"], 0).is_none() && deleted.clone().now_or_never().is_none());
        set("first", 4, false, 100);
        assert!(deleted.now_or_never().is_some() && claims.ahead(&["k"], 100).is_none());
        set("own", 5, false, 200);
        let end_ms = 200 + 80 * CLAIM_ROUND_TRIPS;
        assert!(claims.ahead(&["k"], end_ms - 1).is_some());
        assert!(claims.ahead(&["k"], end_ms).is_none(), "its server may have stopped");
    }
}
