//! The settings of a server that change how objects are prepared and validated.

use std::cell::Cell;

use mainstay_machinery::gates::{Feature, Gates};

/// `--emulated-version`, `--feature-gates` and `--allow-privileged`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Features {
    pub gates: Gates,
    pub allow_privileged: bool,
}

thread_local! {
    /// Those of the thread's server, unless [`Features::apply_to`] is running.
    static OF_CALLER: Cell<Option<Features>> = const { Cell::new(None) };
}

impl Default for Features {
    fn default() -> Features {
        Features { gates: Gates::default(), allow_privileged: true }
    }
}

impl Features {
    /// Calls hooks of a [`Kind`](crate::kind::Kind) with these features.
    pub fn apply_to<T>(self, hooks: impl FnOnce() -> T) -> T {
        struct Restore(Option<Features>);
        impl Drop for Restore {
            fn drop(&mut self) {
                OF_CALLER.set(self.0);
            }
        }
        let _also_after_a_panic = Restore(OF_CALLER.replace(Some(self)));
        hooks()
    }

    /// Makes these the features of every hook that the calling thread runs. A server calls it on each
    /// of its executors, so that no hook can get the default release by omission.
    pub fn apply_to_this_thread(self) {
        OF_CALLER.set(Some(self));
    }

    /// The features that the running hook was called with. A job on another thread has those of its request.
    pub fn of_caller() -> Features {
        let of_request =
            || mainstay_request::with_owner(|owner| owner?.features()?.downcast_ref().copied());
        OF_CALLER.get().or_else(of_request).unwrap_or_default()
    }
}

/// Whether a feature is on for the running hook.
pub(crate) fn is_on(feature: Feature) -> bool {
    Features::of_caller().gates.has(feature)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn features_end_with_their_call() {
        let strict = Features { allow_privileged: false, ..Features::default() };
        assert_eq!(strict.apply_to(Features::of_caller), strict);
        assert!(std::panic::catch_unwind(|| strict.apply_to(|| panic!("in a hook"))).is_err());
        assert_eq!(Features::of_caller(), Features::default());
    }
}
