//! `matchConditions`: expressions that must all be true for a webhook or a policy to be called.

mod evaluate;

use mainstay_json::Value as Json;
use mainstay_resources::expressions::{CelEnvironment, Expression, ResultType};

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
}
