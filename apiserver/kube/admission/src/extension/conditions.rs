//! `matchConditions`: expressions that must all be true for a webhook or a policy to be called.

mod evaluate;

use std::sync::Arc;

use mainstay_json::Value as Json;
use mainstay_resources::expressions::{CelEnvironment, Expression, ResultType};

use super::programs::OnDemand;
use crate::policy::definition::Policy;

/// The conditions of one webhook or policy.
#[derive(Debug, Clone, Default)]
pub struct Conditions {
    programs: Programs,
    /// Whether an evaluation error rejects the request. Otherwise the webhook or policy is skipped.
    fails: bool,
}

#[derive(Debug, Clone, Default)]
enum Programs {
    #[default]
    None,
    Compiled(Vec<Expression>),
    OnDemand(Arc<OnDemand<Vec<Expression>>>),
    /// They are compiled with their whole policy. That is kept here, because `Policy` cannot gain a field.
    InPolicy(Arc<OnDemand<Policy>>),
}

fn compile(language: &CelEnvironment, conditions: &[Json]) -> Vec<Expression> {
    let texts = conditions.iter().filter_map(|one| one.get("expression")?.as_str());
    texts.map(|text| language.compile(text, ResultType::Bool)).collect()
}

impl Conditions {
    pub fn read(language: &CelEnvironment, conditions: &[Json], fails: bool) -> Conditions {
        match compile(language, conditions) {
            compiled if compiled.is_empty() => Conditions::default(),
            compiled => Conditions { programs: Programs::Compiled(compiled), fails },
        }
    }

    /// Like [`read`](Self::read), but compiles nothing yet.
    pub(crate) fn on_demand(
        language: CelEnvironment,
        conditions: &[Json],
        fails: bool,
    ) -> Conditions {
        if conditions.is_empty() {
            return Conditions::default();
        }
        let conditions = conditions.to_vec();
        let programs = Programs::OnDemand(OnDemand::new(move || compile(&language, &conditions)));
        Conditions { programs, fails }
    }

    pub(crate) fn in_policy(policy: Arc<OnDemand<Policy>>) -> Conditions {
        Conditions { programs: Programs::InPolicy(policy), fails: true }
    }

    /// The argument of [`in_policy`](Self::in_policy).
    pub fn policy(&self) -> Option<&Arc<OnDemand<Policy>>> {
        match &self.programs {
            Programs::InPolicy(policy) => Some(policy),
            _ => None,
        }
    }

    pub fn is_empty(&self) -> bool {
        matches!(self.programs, Programs::None)
    }
}
