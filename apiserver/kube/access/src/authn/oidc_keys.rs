//! The signing keys of OpenID Connect providers. All cores share them, so that a key which one core
//! has seen withdrawn is refused by all.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use mainstay_credentials::key::PublicKey;
use mainstay_credentials::oidc::Authenticator;
use mainstay_request::Lock;
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};

/// The minimum interval between key fetches, because any client can send a token that causes one.
const FETCH_INTERVAL_MS: u64 = 10_000;

/// An issuer, its discovery URL and its CAs.
type Origin = (String, Option<String>, Option<String>);

/// The key sets that some core of a server uses.
#[derive(Default)]
pub struct KeySets {
    sets: Lock<HashMap<Origin, Weak<KeySet>>>,
    withdrawals: AtomicU64,
}

impl KeySets {
    pub(super) fn of(self: &Arc<Self>, authenticator: &Authenticator) -> Arc<KeySet> {
        let Authenticator { issuer, discovery_url, authorities, .. } = authenticator;
        let mut sets = self.sets.lock();
        sets.retain(|_, set| set.strong_count() > 0);
        let known =
            sets.entry((issuer.clone(), discovery_url.clone(), authorities.clone())).or_default();
        known.upgrade().unwrap_or_else(|| {
            let (keys, fetched_at_ms) = Default::default();
            let set = Arc::new(KeySet { all: self.clone(), keys, fetched_at_ms });
            *known = Arc::downgrade(&set);
            set
        })
    }

    /// Counts the fetches that have removed a key. A cached result holds only while this is unchanged.
    pub(super) fn withdrawals(&self) -> u64 {
        self.withdrawals.load(Ordering::Acquire)
    }
}

/// One provider's keys.
pub(super) struct KeySet {
    pub(super) all: Arc<KeySets>,
    keys: Lock<Arc<[PublicKey]>>,
    /// Locked during a fetch, so that other requests wait for its result.
    fetched_at_ms: futures_util::lock::Mutex<Option<u64>>,
}

impl KeySet {
    pub(super) fn current(&self) -> Arc<[PublicKey]> {
        self.keys.lock().clone()
    }

    /// Replaces the keys with the result of `fetch`, unless a fetch has ended recently.
    pub(super) async fn refresh(
        &self,
        fetch: impl Future<Output = Result<Vec<PublicKey>, String>>,
    ) -> Result<(), String> {
        let _stage = timing::enter(Stage::Authentication);
        let mut fetched_at_ms = self.fetched_at_ms.lock().await;
        if fetched_at_ms.is_some_and(|at| timer::monotonic_ms() < at + FETCH_INTERVAL_MS) {
            return Ok(());
        }
        let fetched = fetch.await;
        // Not earlier, or a client that cancels its requests could prevent every fetch.
        *fetched_at_ms = Some(timer::monotonic_ms());
        let new: Arc<[PublicKey]> = fetched?.into();
        let mut keys = self.keys.lock();
        if !keys.iter().all(|key| new.contains(key)) {
            self.all.withdrawals.fetch_add(1, Ordering::Release);
        }
        *keys = new;
        Ok(())
    }
}
