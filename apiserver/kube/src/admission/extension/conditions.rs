//! `matchConditions`: expressions that must all be true for a webhook or a policy to be called.

mod evaluate;

use std::sync::Arc;

use mainstay_json::Value as Json;
use mainstay_resources::expressions::{CelEnvironment, Expression, ProgramGroup, ResultType};

/// The conditions of one webhook or policy.
#[derive(Debug, Clone, Default)]
pub struct Conditions {
    expressions: Vec<Expression>,
    /// Whether an evaluation error rejects the request. Otherwise the webhook or policy is skipped.
    fails: bool,
    /// The programs of the whole webhook or policy.
    group: Option<Arc<ProgramGroup>>,
}

/// The expressions of one webhook or policy.
pub(crate) trait Expressions: Clone + Send + Sync + 'static {
    /// Whether they can be evaluated without compiling any.
    fn are_cached(&self) -> bool;
}

impl Expressions for Conditions {
    fn are_cached(&self) -> bool {
        self.group.as_ref().is_none_or(|group| group.is_complete())
    }
}

impl Conditions {
    pub fn read(language: &CelEnvironment, conditions: &[Json], fails: bool) -> Conditions {
        let texts = conditions.iter().filter_map(|one| one.get("expression")?.as_str());
        let expressions = texts.map(|text| language.compile(text, ResultType::Bool)).collect();
        Conditions { expressions, fails, group: language.program_group() }
    }

    pub fn is_empty(&self) -> bool {
        self.expressions.is_empty()
    }
}
