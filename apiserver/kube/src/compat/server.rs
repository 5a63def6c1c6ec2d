//! The released constructors of a server, whose options have no place for what its cores share.

use std::rc::Rc;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Weak};

use mainstay_engine::Store;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_request::Lock;

use crate::server::{DeploymentOptions, Kube, KubeOptions};
use crate::shared_caches::SharedCaches;
use crate::storage::Storage;
use crate::storage::embedded::Embedded;

impl Kube {
    /// Creates a server on the embedded store.
    pub fn new(store: Store, shutdown: Shutdown, options: KubeOptions) -> Rc<Kube> {
        let storage = Rc::new(Embedded::new(store.clone()));
        Kube::on(storage, Some(store), shutdown, options)
    }

    /// Creates a server on any storage.
    pub fn on(
        storage: Rc<dyn Storage>,
        store: Option<Store>,
        shutdown: Shutdown,
        options: KubeOptions,
    ) -> Rc<Kube> {
        let shared = SharedCaches::of(&options.bootstrapped);
        let deployment = DeploymentOptions { shared, ..DeploymentOptions::default() };
        Kube::with_api(storage, store, shutdown, options, Default::default(), deployment)
    }
}

impl SharedCaches {
    /// The caches of a server, which is identified by the `bootstrapped` flag that its cores share.
    /// A program may run several servers, each on its own store.
    fn of(server: &Arc<AtomicBool>) -> SharedCaches {
        static ALL: Lock<Vec<(Weak<AtomicBool>, SharedCaches)>> = Lock::new(Vec::new());
        let mut all = ALL.lock();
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
        assert!(Arc::ptr_eq(&first.encodings, &again.encodings));
        assert!(!Arc::ptr_eq(&first.encodings, &foreign.encodings));
    }
}
