//! `matchConditions`: expressions that must all be true for a webhook or a policy to be called.

use mainstay_cel::{Budget, Value, limits};
use mainstay_json::Value as Json;
use mainstay_resources::expressions::{CelEnvironment, Expression, ExpressionError, ResultType};

use super::activation::{Activation, Inputs};

/// The conditions of one webhook or policy.
#[derive(Debug, Clone, Default)]
pub struct Conditions {
    expressions: Vec<Expression>,
    /// Whether an evaluation error rejects the request. Otherwise the webhook or policy is skipped.
    fails: bool,
}

impl Conditions {
    pub fn read(language: &CelEnvironment, conditions: &[Json], fails: bool) -> Conditions {
        let texts = conditions.iter().filter_map(|one| one.get("expression")?.as_str());
        let expressions = texts.map(|text| language.compile(text, ResultType::Bool)).collect();
        Conditions { expressions, fails }
    }

    pub fn is_empty(&self) -> bool {
        self.expressions.is_empty()
    }

    /// Whether all conditions are true.
    ///
    /// # Errors
    /// A condition cannot be evaluated, none is false, and the failure policy is `Fail`.
    pub fn hold(
        &self,
        facts: &Inputs<'_>,
        variables: &[(String, Expression)],
    ) -> Result<bool, String> {
        if self.is_empty() {
            return Ok(true);
        }
        let scene = Activation::new(facts, variables);
        let mut budget = Budget::new(limits::COST_OF_MATCH_CONDITIONS);
        let mut problems: Vec<String> = Vec::new();
        for expression in &self.expressions {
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
        match (problems.as_slice(), self.fails) {
            ([], _) => Ok(true),
            (_, false) => Ok(false),
            ([one], true) => Err(one.clone()),
            (many, true) => Err(format!("[{}]", many.join(", "))),
        }
    }
}
