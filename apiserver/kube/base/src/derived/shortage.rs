//! Reports that some state has no room in memory.

use std::collections::BTreeMap;

use mainstay_net::metrics::{Gauge, REGISTRY};
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;

static GAUGE: Gauge<1> = Gauge::new(
    &REGISTRY,
    "mainstay_memory_shortages",
    "Above 0 while objects are left out, or a controller is stopped, for lack of memory.",
    &["owner"],
);

static COUNTS: ServerLocal<Lock<BTreeMap<&'static str, usize>>> = ServerLocal::new(Lock::default);

/// Raises the alert for an owner of memory, until it is dropped.
#[derive(Debug)]
pub struct Shortage(&'static str);

impl Shortage {
    /// Makes an owner's series exist before its first shortage.
    pub fn declare(owner: &'static str) {
        GAUGE.add([owner], 0);
    }

    /// `effect` says what does not work, and what the operator can delete.
    pub fn begin(owner: &'static str, effect: &str) -> Shortage {
        tracing::error!(owner, "no room in memory: {effect}, or raise --max-memory-bytes");
        GAUGE.add([owner], 1);
        COUNTS.locked(|all| *all.entry(owner).or_default() += 1);
        Shortage(owner)
    }

    pub(super) fn exists(owner: &str) -> bool {
        COUNTS.locked(|all| all.get(owner).is_some_and(|count| *count > 0))
    }
}

impl Drop for Shortage {
    fn drop(&mut self) {
        GAUGE.add([self.0], -1);
        COUNTS.locked(|all| all.get_mut(self.0).map(|count| *count -= 1));
    }
}
