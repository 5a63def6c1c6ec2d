//! The cost of an evaluation. Work without a cost has no limit here: it is reported to `attempt`.

use super::attempt::{self, STEPS_PER_COST};
use crate::error::EvaluationError;
use crate::limits;

/// The cost that several evaluations may spend together, in Kubernetes' units.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Budget {
    left: u64,
}

impl Budget {
    pub fn new(cost: u64) -> Budget {
        Budget { left: cost }
    }

    pub fn left(self) -> u64 {
        self.left
    }

    /// Deducts a cost. Returns `false` if the budget was too small.
    pub fn spend(&mut self, cost: u64) -> bool {
        let is_enough = cost <= self.left;
        self.left = self.left.saturating_sub(cost);
        is_enough
    }
}

/// The bytes that are copied in the time of one step.
const BYTES_PER_STEP: usize = 64;

/// Counts one evaluation.
#[derive(Debug)]
pub(crate) struct Meter {
    pub(crate) cost: u64,
    limit: u64,
}

impl Meter {
    pub(crate) fn new(limit: u64) -> Meter {
        Meter { cost: 0, limit }
    }

    pub(crate) fn charge(&mut self, cost: u64) -> Result<(), EvaluationError> {
        attempt::spend(cost.saturating_mul(STEPS_PER_COST))?;
        self.charge_nominal(cost)
    }

    /// Counts a cost that takes no time.
    pub(crate) fn charge_nominal(&mut self, cost: u64) -> Result<(), EvaluationError> {
        self.cost = self.cost.saturating_add(cost);
        if self.cost > self.limit { Err(EvaluationError::CostExceeded) } else { Ok(()) }
    }

    /// Counts steps that have no cost.
    pub(crate) fn work(&mut self, steps: u64) -> Result<(), EvaluationError> {
        attempt::spend(steps)
    }

    /// Accounts for a string before it is allocated.
    pub(crate) fn bytes(&mut self, bytes: usize) -> Result<(), EvaluationError> {
        self.work((bytes.min(limits::TEXT_BYTES) / BYTES_PER_STEP) as u64)?;
        if bytes > limits::TEXT_BYTES { Err(EvaluationError::text_too_long()) } else { Ok(()) }
    }

    /// Accounts for a list before it is allocated.
    pub(crate) fn elements(&mut self, count: usize) -> Result<(), EvaluationError> {
        self.work(count.min(limits::LIST_ELEMENTS) as u64)?;
        if count > limits::LIST_ELEMENTS {
            Err(EvaluationError::too_many_elements())
        } else {
            Ok(())
        }
    }
}

/// What functions need besides their arguments.
pub(crate) struct Tools {
    pub(crate) meter: Meter,
}

impl Tools {
    pub(crate) fn new(limit: u64) -> Tools {
        Tools { meter: Meter::new(limit) }
    }
}
