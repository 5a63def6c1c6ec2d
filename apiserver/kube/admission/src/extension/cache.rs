//! The webhook and policy configuration. One core reads it, and publishes it to all.
//! Each core keeps a copy that shares the compiled expressions, and checks it with one load.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use mainstay_kube_base::derived::Share;
use mainstay_request::Lock;
use mainstay_runtime::cache::Holding;

use crate::policy::definition::{Binding, Bound, Policy, bind};

/// Makes a core's copy, which need not be `Send`.
type MakeCopy<T> = Arc<dyn Fn() -> Vec<T> + Send + Sync>;

/// Where a configuration comes from, in the order in which they run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    Files,
    Api,
}

/// The newest configuration of one kind, for all cores.
pub(super) struct Published<T> {
    /// The number of publications.
    generation: AtomicU64,
    /// The number of those that came from the API.
    syncs: AtomicU64,
    /// The resources of this kind whose informer has left out objects.
    shortages: AtomicU64,
    /// By [`Source`].
    newest: Lock<[Option<MakeCopy<T>>; 2]>,
}

impl<T> Default for Published<T> {
    fn default() -> Published<T> {
        let (generation, syncs, shortages, newest) = Default::default();
        Published { generation, syncs, shortages, newest }
    }
}

impl<T> fmt::Debug for Published<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Published").finish_non_exhaustive()
    }
}

/// One core's copy of all configuration objects of one kind.
#[derive(Debug)]
pub(super) struct ConfigCache<T> {
    published: Arc<Published<T>>,
    /// The generation that `all` is at least as new as.
    generation: Cell<u64>,
    all: RefCell<Rc<[T]>>,
    /// The part of `all` that is from files.
    of_files: RefCell<Rc<[T]>>,
    /// The memory of both copies.
    memory: RefCell<Option<Holding>>,
    /// Until there were this many syncs, requests wait.
    awaited: Cell<u64>,
}

impl<T> ConfigCache<T> {
    pub(super) fn of(published: &Arc<Published<T>>) -> ConfigCache<T> {
        let published = published.clone();
        let all = RefCell::new(Rc::from([]));
        ConfigCache {
            published,
            generation: Cell::new(0),
            of_files: RefCell::default(),
            all,
            memory: RefCell::default(),
            awaited: Cell::new(0),
        }
    }

    /// Makes requests wait for the next publication, or with `any_will_do` for the first.
    pub(super) fn expect(&self, any_will_do: bool) {
        let past = if any_will_do { 0 } else { self.published.syncs.load(Ordering::Acquire) };
        self.awaited.set(past + 1);
    }

    fn publish(&self, source: Source, make_copy: MakeCopy<T>) {
        self.published.newest.lock()[source as usize] = Some(make_copy);
        self.published.generation.fetch_add(1, Ordering::Release);
        self.published.syncs.fetch_add((source == Source::Api).into(), Ordering::Release);
    }

    pub(super) fn set(&self, source: Source, all: Vec<T>)
    where
        T: Clone + Send + Sync + 'static,
    {
        let memory = Holding::new(Share::Admission.owner(), size_of_val(&*all));
        let make_copy = move || {
            let _held_until_replaced = &memory;
            all.clone()
        };
        self.publish(source, Arc::new(make_copy));
    }

    /// Frees this copy if there is a newer publication. The next use makes another.
    pub(super) fn release_outdated(&self) {
        if self.published.generation.load(Ordering::Acquire) != self.generation.get() {
            self.all.take();
            self.of_files.take();
            self.memory.take();
        }
    }

    fn refresh(&self) {
        let generation = self.published.generation.load(Ordering::Acquire);
        if generation != self.generation.get() {
            let _for_all_requests = mainstay_request::Unmetered::begin();
            let newest = self.published.newest.lock().clone();
            let copy = |parts: &[Option<MakeCopy<T>>]| {
                parts.iter().flatten().flat_map(|make| make()).collect()
            };
            let ((all, of_files), memory) =
                Share::Admission.hold(|| (copy(&newest), copy(&newest[..Source::Api as usize])));
            self.all.replace(all);
            self.of_files.replace(of_files);
            self.memory.replace(Some(memory));
            self.generation.set(generation);
        }
    }

    pub(super) fn all(&self) -> Rc<[T]> {
        self.refresh();
        self.all.borrow().clone()
    }

    pub(super) fn of_files(&self) -> Rc<[T]> {
        self.refresh();
        self.of_files.borrow().clone()
    }

    pub(super) fn is_synced(&self) -> bool {
        self.published.syncs.load(Ordering::Acquire) >= self.awaited.get()
    }

    /// Takes an informer's report of whether it has left out objects.
    pub(super) fn set_short(&self, is_short: bool) {
        if is_short {
            self.published.shortages.fetch_add(1, Ordering::Release);
        } else {
            self.published.shortages.fetch_sub(1, Ordering::Release);
        }
    }

    /// Whether no stored object is left out. Ask before and after reading, since either may change first.
    pub(super) fn is_complete(&self) -> bool {
        self.published.shortages.load(Ordering::Acquire) == 0
    }

    pub(super) fn is_empty(&self) -> bool {
        self.has_none(|_| true)
    }

    /// Whether the cache is synced and complete, and no entry satisfies the predicate.
    pub(super) fn has_none(&self, predicate: impl FnMut(&T) -> bool) -> bool {
        self.is_synced()
            && self.is_complete()
            && !self.all().iter().any(predicate)
            && self.is_complete()
    }
}

/// The policies of one kind, joined with their bindings. Only the core that publishes has the two parts.
#[derive(Debug)]
pub(super) struct Policies {
    pub(super) bound: ConfigCache<Bound>,
    /// `None` before the initial sync.
    policies: RefCell<Option<Vec<Arc<Policy>>>>,
    bindings: RefCell<Option<Vec<Arc<Binding>>>>,
}

impl Policies {
    pub(super) fn of(published: &Arc<Published<Bound>>) -> Policies {
        let (policies, bindings) = Default::default();
        Policies { bound: ConfigCache::of(published), policies, bindings }
    }

    pub(super) fn set_policies(&self, policies: Vec<Arc<Policy>>) {
        self.policies.replace(Some(policies));
        self.join();
    }

    pub(super) fn set_bindings(&self, bindings: Vec<Arc<Binding>>) {
        self.bindings.replace(Some(bindings));
        self.join();
    }

    fn join(&self) {
        if let (Some(policies), Some(bindings)) =
            (&*self.policies.borrow(), &*self.bindings.borrow())
        {
            self.publish(Source::Api, policies.clone(), bindings.clone());
        }
    }

    pub(super) fn publish(
        &self,
        source: Source,
        policies: Vec<Arc<Policy>>,
        bindings: Vec<Arc<Binding>>,
    ) {
        self.bound.publish(
            source,
            Arc::new(move || {
                let copies = policies.iter().map(|policy| Rc::new(Policy::clone(policy)));
                bind(&copies.collect::<Vec<_>>(), &bindings)
            }),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_core_waits_for_the_first_publication_and_then_has_the_newest() {
        let published = Arc::default();
        let [writer, early, late] = [(); 3].map(|()| ConfigCache::<u8>::of(&published));
        early.expect(true);
        writer.set(Source::Files, Vec::new());
        assert!(!early.is_synced() && !early.is_empty());
        writer.set(Source::Api, Vec::new());
        late.expect(true);
        assert!(early.is_empty() && late.is_empty());
        for value in [1, 2] {
            writer.set(Source::Api, vec![value]);
            assert!([&writer, &early, &late].iter().all(|core| *core.all() == [value]));
        }
    }
}
