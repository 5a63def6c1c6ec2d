//! The settings of a server that change how objects are prepared and validated.

use mainstay_machinery::gates::{Feature, Gates};

use crate::changes::Change;

/// `--emulated-version`, `--feature-gates` and `--allow-privileged`. Whatever depends on them takes them as an argument.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Features {
    pub gates: Gates,
    pub allow_privileged: bool,
}

impl Default for Features {
    fn default() -> Features {
        Features { gates: Gates::default(), allow_privileged: true }
    }
}

impl Features {
    #[inline]
    pub fn has(&self, feature: Feature) -> bool {
        self.gates.has(feature)
    }

    /// Whether the release behaves in this way.
    #[inline]
    pub fn includes(&self, change: Change) -> bool {
        self.gates.release() >= change.0
    }
}
