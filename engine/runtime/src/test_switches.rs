//! The variables with which tests change a server. CONTRIBUTING.md describes them.
//!
//! They are not a cargo feature, since the tests would then run another program than the one that is shipped.

use std::env;

/// A variable `MAINSTAY_TEST_*`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Switch {
    /// Lets a request block an executor.
    Hold,
    /// Lets a header interrupt its request.
    Interruption,
    /// The work after which a request is interrupted and repeated.
    InlineBudget,
    /// A factor for the periods of the scheduling classes.
    Slowdown,
    /// What follows a missing check of a request's limits.
    Unchecked,
}

impl Switch {
    const ALL: [Switch; 5] = [
        Switch::Hold,
        Switch::Interruption,
        Switch::InlineBudget,
        Switch::Slowdown,
        Switch::Unchecked,
    ];

    fn variable(self) -> &'static str {
        match self {
            Switch::Hold => "MAINSTAY_TEST_HOLD",
            Switch::Interruption => "MAINSTAY_TEST_INTERRUPTION",
            Switch::InlineBudget => "MAINSTAY_TEST_INLINE_BUDGET",
            Switch::Slowdown => "MAINSTAY_TEST_SLOWDOWN",
            Switch::Unchecked => "MAINSTAY_TEST_UNCHECKED",
        }
    }

    pub fn value(self) -> Option<String> {
        env::var(self.variable()).ok()
    }

    pub fn number(self) -> Option<usize> {
        self.value()?.parse().ok()
    }

    pub fn is_on(self) -> bool {
        self.number() == Some(1)
    }
}

/// Logs each switch that is set.
pub fn report() {
    for switch in Switch::ALL {
        if let Some(value) = switch.value() {
            tracing::warn!(value, "{} is set, which is only for tests", switch.variable());
        }
    }
}
