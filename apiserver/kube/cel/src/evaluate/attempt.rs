//! Abandons evaluations that take longer than the calling thread can spare.

use std::cell::Cell;

use super::Budget;
use crate::error::EvaluationError;

/// Steps that take about as long as one unit of cost.
pub(super) const STEPS_PER_COST: u64 = 5;

thread_local! {
    /// The steps left to this thread's attempt; `None` outside of one.
    static STEPS_LEFT: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Restores the previous limit, also after a panic.
struct Restore(Option<u64>);

impl Drop for Restore {
    fn drop(&mut self) {
        STEPS_LEFT.set(self.0);
    }
}

/// Runs `evaluations`, and deducts the work of all expressions in it from `budget`. Returns `None`
/// if that runs out; the caller then repeats them where they have time.
///
/// Unlike cost, work includes the steps that Kubernetes does not charge for, and excludes the
/// nominal cost of authorization checks.
pub fn attempt<T>(budget: &mut Budget, evaluations: impl FnOnce() -> T) -> Option<T> {
    let _restore = Restore(STEPS_LEFT.replace(Some(budget.left().saturating_mul(STEPS_PER_COST))));
    let result = evaluations();
    let left = STEPS_LEFT.get().unwrap_or(0);
    *budget = Budget::new(left / STEPS_PER_COST);
    (left > 0).then_some(result)
}

/// Counts steps against this thread's attempt, if there is one.
pub(super) fn spend(steps: u64) -> Result<(), EvaluationError> {
    mainstay_request::steps(steps.min(u32::MAX.into()) as usize);
    let left = STEPS_LEFT.get().map(|left| left.saturating_sub(steps));
    STEPS_LEFT.set(left);
    if left == Some(0) { Err(EvaluationError::CostExceeded) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Environment, Variables, compile, limits};

    #[test]
    fn an_attempt_has_the_right_result_or_none() {
        let list = format!("{:?}", (0..50).collect::<Vec<_>>());
        // `|| true` absorbs the error with which an attempt is abandoned.
        let source = format!("{list}.all(a, {list}.all(b, a + b >= 0)) || true");
        let program = compile(&source, &Environment::new()).unwrap();
        let evaluate = || {
            let result =
                program.evaluate(&Variables::new(), &mut Budget::new(limits::COST_PER_CALL));
            result.ok().and_then(|value| value.as_bool())
        };
        assert_eq!(attempt(&mut Budget::new(100), evaluate), None);
        assert_eq!(evaluate(), Some(true), "the limit ends with the attempt");
        let mut budget = Budget::new(100_000);
        assert_eq!(attempt(&mut budget, evaluate), Some(Some(true)));
        assert!(budget.left() < 100_000 - 2500, "{budget:?}");
    }
}
