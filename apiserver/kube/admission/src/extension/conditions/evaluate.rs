//! Evaluates the conditions for a request.

use mainstay_cel::{Budget, Value, limits};
use mainstay_resources::expressions::{Expression, ExpressionError};

use super::super::activation::{Activation, Inputs};
use super::{Conditions, Programs};
use crate::extension::activation::can_be_ignored;

impl Conditions {
    /// Whether all conditions are true.
    ///
    /// # Errors
    /// A condition cannot be evaluated, none is false, and the failure policy is `Fail`.
    pub fn hold(
        &self,
        inputs: &Inputs<'_>,
        variables: &[(String, Expression)],
    ) -> Result<bool, String> {
        let cached;
        let expressions = match &self.programs {
            Programs::None => return Ok(true),
            Programs::Compiled(expressions) => expressions,
            Programs::OnDemand(programs) => {
                cached = programs.get();
                &*cached
            }
            // Without its expressions, the policy would allow everything.
            Programs::InPolicy(_) => unreachable!("a policy is compiled before it is evaluated"),
        };
        let scene = Activation::new(inputs, variables);
        let mut budget = Budget::new(limits::COST_OF_MATCH_CONDITIONS);
        let mut problems: Vec<String> = Vec::new();
        for expression in expressions {
            match scene.evaluate(expression, &mut budget) {
                Ok(Value::Bool(false)) => return Ok(false),
                Ok(_) => {}
                Err(problem) => {
                    let reason = problem.to_string();
                    if !problems.contains(&reason) {
                        problems.push(reason);
                    }
                    if problem == ExpressionError::OutOfBudget {
                        problems = problems.split_off(problems.len() - 1);
                        break;
                    }
                }
            }
        }
        let fails = self.fails || !problems.iter().all(|problem| can_be_ignored(problem));
        match (problems.as_slice(), fails) {
            ([], _) => Ok(true),
            (_, false) => Ok(false),
            ([one], true) => Err(one.clone()),
            (many, true) => Err(format!("[{}]", many.join(", "))),
        }
    }
}
