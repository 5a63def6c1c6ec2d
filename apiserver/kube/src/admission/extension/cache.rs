//! One core's cache of the webhook and policy configuration.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use mainstay_engine::runtime::timer;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::attributes::Attributes;
use crate::admission::policy::definition::{Bound, Policy, bind};

/// How long a request waits for the initial sync, as in kube-apiserver.
const READY_WAIT: Duration = Duration::from_secs(10);
const READY_STEP: Duration = Duration::from_millis(10);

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

    /// The configuration. Waits for the initial sync, so that no request bypasses it at startup.
    pub(super) async fn get(&self, request: &Attributes<'_>) -> Result<Rc<[T]>, ApiError> {
        let steps = READY_WAIT.as_millis() / READY_STEP.as_millis();
        for _ in 0..steps {
            if !self.is_syncing.get() {
                return Ok(self.all.borrow().clone());
            }
            timer::sleep(READY_STEP).await;
        }
        let reason = "not yet ready to handle request";
        Err(ApiError::forbidden(request.target.resource(), &request.name, reason))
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
