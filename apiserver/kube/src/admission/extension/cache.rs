//! One core's cache of the webhook and policy configuration.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::admission::policy::definition::{Bound, Policy, bind};

/// All configuration objects of one kind.
#[derive(Debug)]
pub(super) struct ConfigCache<T> {
    all: RefCell<Rc<[T]>>,
    /// The informer has started but has not synced yet.
    is_syncing: Cell<bool>,
}

impl<T> Default for ConfigCache<T> {
    fn default() -> ConfigCache<T> {
        ConfigCache { all: RefCell::new(Rc::from([])), is_syncing: Cell::new(false) }
    }
}

impl<T> ConfigCache<T> {
    pub(super) fn expect(&self) {
        self.is_syncing.set(true);
    }

    pub(super) fn set(&self, all: Vec<T>) {
        *self.all.borrow_mut() = all.into();
        self.is_syncing.set(false);
    }

    pub(super) fn all(&self) -> Rc<[T]> {
        self.all.borrow().clone()
    }

    pub(super) fn is_synced(&self) -> bool {
        !self.is_syncing.get()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.has_none(|_| true)
    }

    /// Whether the cache is synced and no entry satisfies the predicate.
    pub(super) fn has_none(&self, predicate: impl FnMut(&T) -> bool) -> bool {
        !self.is_syncing.get() && !self.all.borrow().iter().any(predicate)
    }
}

/// Compiled policies by name, each with its resource version.
type Compiled = BTreeMap<String, (String, Rc<Policy>)>;

/// The policies of one kind, joined with their bindings.
#[derive(Debug, Default)]
pub(super) struct Policies {
    pub(super) bound: ConfigCache<Bound>,
    /// `None` before the initial sync.
    policies: RefCell<Option<Compiled>>,
    bindings: RefCell<Option<Vec<Object>>>,
}

impl Policies {
    /// Replaces all policies. Unchanged ones are not recompiled.
    pub(super) fn set_policies(&self, policies: &[Object]) {
        let mut before = self.policies.take().unwrap_or_default();
        let mut all = BTreeMap::new();
        for policy in policies {
            let name = object::name(policy).to_owned();
            let version = object::meta_text(policy, "resourceVersion");
            let known = before.remove(&name).filter(|(own, _)| own == version);
            let compiled =
                known.unwrap_or_else(|| (version.to_owned(), Rc::new(Policy::read(policy))));
            all.insert(name, compiled);
        }
        *self.policies.borrow_mut() = Some(all);
        self.join();
    }

    /// Whether this version of a policy is compiled.
    pub(super) fn has_compiled(&self, policy: &Object) -> bool {
        let policies = self.policies.borrow();
        let known = policies.as_ref().and_then(|all| all.get(object::name(policy)));
        known.is_some_and(|(own, _)| own == object::meta_text(policy, "resourceVersion"))
    }

    /// Adds a policy that was compiled elsewhere, for the [`set_policies`](Self::set_policies)
    /// that must follow at once.
    pub(super) fn add_compiled(&self, object: &Object, policy: Policy) {
        let version = object::meta_text(object, "resourceVersion").to_owned();
        let mut policies = self.policies.borrow_mut();
        policies.get_or_insert_default().insert(policy.name.clone(), (version, Rc::new(policy)));
    }

    pub(super) fn set_bindings(&self, bindings: &[Object]) {
        *self.bindings.borrow_mut() = Some(bindings.to_vec());
        self.join();
    }

    fn join(&self) {
        if let (Some(policies), Some(bindings)) =
            (&*self.policies.borrow(), &*self.bindings.borrow())
        {
            let policies: Vec<Rc<Policy>> =
                policies.values().map(|(_, policy)| policy.clone()).collect();
            self.bound.set(bind(&policies, bindings));
        }
    }
}
