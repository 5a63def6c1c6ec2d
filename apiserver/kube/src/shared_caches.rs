//! The caches and indexes that all cores of one server share.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use crate::admission::extension::SharedExtensions;
use crate::authn::oidc_keys::KeySets;
use crate::authz::node::volumes::VolumeSecrets;
use crate::authz::rbac::Policy;
use crate::controllers::crd::ParsedDefinitions;
use crate::handover;
use crate::reader::form_cache::FormCache;
use crate::reader::index::IndexTable;
use crate::storage::cache::Versions;
use crate::storage::followers::Followers;
use crate::watch::FeedTable;

#[derive(Clone, Default)]
pub(crate) struct SharedCaches {
    pub(crate) forms: Arc<FormCache>,
    pub(crate) versions: Arc<Versions>,
    pub(crate) feeds: Arc<FeedTable>,
    pub(crate) indexes: Arc<IndexTable>,
    pub(crate) definitions: Arc<ParsedDefinitions>,
    pub(crate) oidc_keys: Arc<KeySets>,
    pub(crate) policy: Arc<Policy>,
    pub(crate) volume_secrets: Arc<VolumeSecrets>,
    pub(crate) extensions: Arc<SharedExtensions>,
    pub(crate) followers: Arc<Followers>,
    pub(crate) handover: Arc<handover::Queues>,
    /// Some core has ended its watches for lack of a leader.
    pub(crate) is_leaderless: Arc<AtomicBool>,
}

impl SharedCaches {
    /// The caches of a server, which is identified by the `bootstrapped` flag that its cores share.
    /// A program may run several servers, each on its own store.
    pub(crate) fn of(server: &Arc<AtomicBool>) -> SharedCaches {
        static ALL: Mutex<Vec<(Weak<AtomicBool>, SharedCaches)>> = Mutex::new(Vec::new());
        let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|(other, _)| other.strong_count() > 0);
        let server = Arc::downgrade(server);
        if let Some((_, caches)) = all.iter().find(|(other, _)| other.ptr_eq(&server)) {
            return caches.clone();
        }
        let caches = SharedCaches::default();
        all.push((server, caches.clone()));
        caches
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn caches_are_shared_within_a_server_only() {
        let (one, other) = (Arc::default(), Arc::default());
        let [first, again, foreign] = [&one, &one, &other].map(SharedCaches::of);
        assert!(Arc::ptr_eq(&first.forms, &again.forms));
        assert!(!Arc::ptr_eq(&first.forms, &foreign.forms));
    }
}
