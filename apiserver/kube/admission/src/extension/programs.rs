//! The cache of compiled policies and match conditions.
//!
//! A program can be a hundred times as large as its text. So it is compiled when a request first needs it,
//! and the cache may evict it.

use std::fmt;
use std::sync::Arc;

use mainstay_kube_base::interruption::shared_value;
use mainstay_kube_base::limits::PROGRAM_BUDGET_PARTS;
use mainstay_runtime::cache::{Size, Slot, SlotCache};
use mainstay_runtime::context::ServerLocal;

pub static CACHE: ServerLocal<SlotCache> = ServerLocal::new(|| {
    SlotCache::new("admission_programs", Size::PartOfBudget(PROGRAM_BUDGET_PARTS))
});

/// A value that is compiled on demand. It must not contain another, because the cache is locked while it
/// evicts.
pub struct OnDemand<T> {
    compile: Box<dyn Fn() -> T + Send + Sync>,
    slot: Slot,
}

impl<T: Send + Sync + 'static> OnDemand<T> {
    pub fn new(compile: impl Fn() -> T + Send + Sync + 'static) -> Arc<OnDemand<T>> {
        Arc::new(OnDemand { compile: Box::new(compile), slot: Slot::default() })
    }

    pub fn get(&self) -> Arc<T> {
        shared_value(&self.slot, &CACHE, &self.compile)
    }
}

impl<T> fmt::Debug for OnDemand<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("OnDemand").finish_non_exhaustive()
    }
}
