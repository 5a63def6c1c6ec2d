//! Evaluates a validating policy against one object.

use mainstay_cel::{Budget, Value, limits};
use mainstay_resources::expressions::ExpressionError;

use super::definition::{Policy, Validation};
use crate::extension::activation::{Activation, Inputs, can_be_ignored};

/// The maximum length of an evaluated message, in bytes.
const MESSAGE_BYTES: usize = 5 * 1024;

/// The result of one validation.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Decision {
    Allowed,
    /// `reason` is empty when the rule could not be evaluated.
    Denied {
        message: String,
        reason: String,
    },
}

/// The result of one audit annotation.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Annotation {
    Nothing,
    Value(String),
    Failed(String),
}

#[derive(Debug, Default)]
pub(super) struct Results {
    pub decisions: Vec<Decision>,
    pub annotations: Vec<(String, Annotation)>,
}

impl Results {
    /// The results when the policy as a whole could not be evaluated.
    fn failed(policy: &Policy, reason: String) -> Results {
        Results { decisions: vec![error_decision(policy, reason)], annotations: Vec::new() }
    }
}

/// The decision for an evaluation error, according to the failure policy.
fn error_decision(policy: &Policy, cause: String) -> Decision {
    if policy.fails_open && can_be_ignored(&cause) {
        Decision::Allowed
    } else {
        Decision::Denied { message: cause, reason: String::new() }
    }
}

/// Evaluates a validating policy.
pub(super) fn evaluate(policy: &Policy, inputs: &Inputs<'_>) -> Results {
    match policy.conditions.hold(inputs, &policy.variables) {
        Ok(true) => {}
        Ok(false) => return Results::default(),
        Err(cause) => return Results::failed(policy, cause),
    }
    let scene = Activation::new(inputs, &policy.variables);
    let mut budget = Budget::new(limits::COST_PER_OBJECT);
    let mut outcomes = Vec::with_capacity(policy.validations.len());
    for validation in &policy.validations {
        match scene.evaluate(&validation.rule, &mut budget) {
            Err(ExpressionError::OutOfBudget) => {
                return Results::failed(policy, ExpressionError::OutOfBudget.to_string());
            }
            outcome => outcomes.push(outcome),
        }
    }
    // As in kube-apiserver, message expressions are evaluated for all validations and share their
    // budget; exhausting it fails the validations.
    let mut messages = Vec::new();
    let mut is_out_of_budget = false;
    for validation in &policy.validations {
        let message = validation.message_expression.as_ref();
        let evaluated = message
            .filter(|_| !is_out_of_budget)
            .map(|message| scene.evaluate(message, &mut budget));
        is_out_of_budget |= matches!(evaluated, Some(Err(ExpressionError::OutOfBudget)));
        messages.push(evaluated.and_then(Result::ok));
    }
    let decide = |((validation, outcome), message): (
        (&Validation, Result<Value<'_>, ExpressionError>),
        _,
    )| {
        match outcome {
            Err(problem) => error_decision(policy, problem.to_string()),
            Ok(_) if is_out_of_budget => error_decision(
                policy,
                format!("failed messageExpression: {}", ExpressionError::OutOfBudget),
            ),
            Ok(value) if value.as_bool() == Some(true) => Decision::Allowed,
            Ok(_) => Decision::Denied {
                message: message_of(validation, message),
                reason: match validation.reason.as_str() {
                    "" => "Invalid".to_owned(),
                    reason => reason.to_owned(),
                },
            },
        }
    };
    let decisions = policy.validations.iter().zip(outcomes).zip(messages).map(decide).collect();
    annotate(policy, &scene, decisions)
}

fn annotate<'a>(policy: &'a Policy, scene: &Activation<'a>, decisions: Vec<Decision>) -> Results {
    let mut budget = Budget::new(limits::COST_PER_OBJECT);
    let mut annotations = Vec::with_capacity(policy.annotations.len());
    for (key, expression) in &policy.annotations {
        let annotation = match scene.evaluate(expression, &mut budget) {
            Err(ExpressionError::OutOfBudget) => {
                return Results::failed(policy, ExpressionError::OutOfBudget.to_string());
            }
            Err(_) if policy.fails_open => Annotation::Nothing,
            Err(problem) => Annotation::Failed(problem.to_string()),
            Ok(value) => match value.as_str().map(str::trim) {
                None | Some("") => Annotation::Nothing,
                Some(text) => Annotation::Value(text.to_owned()),
            },
        };
        annotations.push((key.clone(), annotation));
    }
    Results { decisions, annotations }
}

/// The message of a failed validation: its message expression's result, its message, or the
/// expression itself.
fn message_of(validation: &Validation, evaluated: Option<Value<'_>>) -> String {
    let evaluated = evaluated.as_ref().and_then(Value::as_str).map(str::trim).unwrap_or_default();
    if !evaluated.is_empty() && evaluated.len() <= MESSAGE_BYTES && !evaluated.contains('\n') {
        return evaluated.to_owned();
    }
    match validation.message.as_str() {
        "" => format!("failed expression: {}", validation.rule.text().trim()),
        message => message.to_owned(),
    }
}
