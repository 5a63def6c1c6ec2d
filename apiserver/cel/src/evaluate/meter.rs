//! Cost accounting and resource limits of an evaluation.

use std::collections::BTreeMap;

use regex::Regex;

use super::attempt::{self, STEPS_PER_COST};
use crate::error::EvaluationError;
use crate::{limits, pattern};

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

/// The limit on steps that take time but have no cost, such as comparing nested values.
const WORK: u64 = 5_000_000;
/// The limit on bytes allocated for strings and lists in one evaluation, including freed ones.
const BYTES: u64 = 256 * 1024 * 1024;

/// Counts one evaluation.
#[derive(Debug)]
pub(crate) struct Meter {
    pub(crate) cost: u64,
    limit: u64,
    work: u64,
    bytes: u64,
}

impl Meter {
    pub(crate) fn new(limit: u64) -> Meter {
        Meter { cost: 0, limit, work: 0, bytes: 0 }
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
        attempt::spend(steps)?;
        self.work = self.work.saturating_add(steps);
        if self.work > WORK { Err(EvaluationError::CostExceeded) } else { Ok(()) }
    }

    /// Accounts for bytes before they are allocated.
    pub(crate) fn bytes(&mut self, bytes: usize) -> Result<(), EvaluationError> {
        self.bytes = self.bytes.saturating_add(bytes as u64);
        let is_too_much = bytes > limits::TEXT_BYTES || self.bytes > BYTES;
        if is_too_much { Err(EvaluationError::CostExceeded) } else { Ok(()) }
    }

    /// Accounts for a list before it is allocated.
    pub(crate) fn elements(&mut self, count: usize) -> Result<(), EvaluationError> {
        if count > limits::LIST_ELEMENTS {
            return Err(EvaluationError::CostExceeded);
        }
        self.bytes(
            count
                .saturating_mul(std::mem::size_of::<crate::value::Value<'_>>())
                .min(limits::TEXT_BYTES),
        )
    }
}

/// Patterns by their text.
pub(crate) type Patterns = BTreeMap<Box<str>, Regex>;

/// The number of patterns compiled at run time that one evaluation caches.
const OWN_PATTERNS: usize = 16;
/// The work charged for compiling a pattern.
const PATTERN_WORK: u64 = 20_000;

/// What functions need besides their arguments.
pub(crate) struct Tools<'p> {
    pub(crate) meter: Meter,
    /// The literal patterns of the expression.
    patterns: &'p Patterns,
    own: Vec<(String, Regex)>,
}

impl<'p> Tools<'p> {
    pub(crate) fn new(limit: u64, patterns: &'p Patterns) -> Tools<'p> {
        Tools { meter: Meter::new(limit), patterns, own: Vec::new() }
    }

    pub(crate) fn pattern(&mut self, text: &str) -> Result<Regex, EvaluationError> {
        if let Some(found) = self.patterns.get(text) {
            return Ok(found.clone());
        }
        if let Some((_, found)) = self.own.iter().find(|(own, _)| own == text) {
            return Ok(found.clone());
        }
        self.meter.work(PATTERN_WORK + 100 * text.len() as u64)?;
        let made =
            pattern::compile_within(text, limits::PATTERN_BYTES).map_err(EvaluationError::new)?;
        if self.own.len() == OWN_PATTERNS {
            self.own.remove(0);
        }
        self.own.push((text.to_owned(), made.clone()));
        Ok(made)
    }
}
