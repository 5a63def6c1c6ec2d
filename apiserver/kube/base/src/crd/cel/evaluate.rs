//! Evaluates the CEL rules of a schema against an object.

use mainstay_cel::{Budget, EvaluationError, Value, Variables, value};
use mainstay_json::Value as Json;
use mainstay_machinery::status::FieldError;
use mainstay_resources::Features;
use std::cell::OnceCell;

use super::correlation::{OldElements, Pair};
use super::{Rule, Rules};

/// The result of evaluating all rules.
#[derive(Debug, Default)]
pub(crate) struct Outcome {
    pub errors: Vec<FieldError>,
    /// Violations by unchanged values, which ratcheting turns into warnings.
    pub warnings: Vec<String>,
}

/// The maximum length of the result of a `messageExpression`.
const MESSAGE_BYTES: usize = 5 * 1024;
const NO_BUDGET: &str =
    "validation failed due to running out of cost budget, no further validation rules will be run";

/// Evaluates all rules against `new`, which is at `path`, with `old` as the source of `oldSelf`.
pub(crate) fn evaluate(
    path: &str,
    rules: &Rules,
    schema: &Json,
    new: &Json,
    old: Option<&Json>,
    budget: &mut Budget,
) -> Outcome {
    let mut evaluation = Evaluation { outcome: Outcome::default(), budget: *budget };
    let change = Change {
        pair: old.map(|old| Pair { new, old, schema }),
        verdict: &Verdict::default(),
        is_correlated: true,
    };
    // The reason for a stop is already in the outcome.
    let _ = evaluation.value(rules, Position { path, schema, new, old }, change);
    *budget = evaluation.budget;
    evaluation.outcome
}

/// Evaluates the rules of a schema against its default, as an update and then as a create.
pub(crate) fn evaluate_default(
    schema: &Json,
    is_resource: bool,
    default: &Json,
    path: &str,
    budget: &mut Budget,
    features: &Features,
) -> Vec<FieldError> {
    let Some(rules) = super::rules_of_node(schema, is_resource, features) else {
        return Vec::new();
    };
    let mut evaluation = Evaluation { outcome: Outcome::default(), budget: *budget };
    for old in [Some(default), None] {
        if evaluation.outcome.errors.is_empty() {
            // Without a pair, nothing is ratcheted.
            let change = Change { pair: None, verdict: &Verdict::default(), is_correlated: false };
            let _ = evaluation.value(&rules, Position { path, schema, new: default, old }, change);
        }
    }
    *budget = evaluation.budget;
    evaluation.outcome.errors
}

/// Ends the evaluation of all remaining rules.
struct Stop;

struct Evaluation {
    outcome: Outcome,
    budget: Budget,
}

#[derive(Clone, Copy)]
struct Position<'a> {
    /// Empty at the root.
    path: &'a str,
    schema: &'a Json,
    new: &'a Json,
    /// The value of `oldSelf`.
    old: Option<&'a Json>,
}

/// The pair that decides whether a value changed: its own, or that of its nearest correlated
/// ancestor.
#[derive(Clone, Copy)]
struct Change<'a> {
    pair: Option<Pair<'a>>,
    /// Caches the comparison of `pair`, which every item of a long list may ask for.
    verdict: &'a Verdict,
    /// Whether `pair` is the value's own.
    is_correlated: bool,
}

type Verdict = OnceCell<bool>;

impl<'a> Change<'a> {
    fn is_none(self) -> bool {
        *self.verdict.get_or_init(|| self.pair.is_some_and(Pair::is_unchanged))
    }

    fn below(
        self,
        verdict: &'a Verdict,
        next: impl FnOnce(Pair<'a>) -> Option<Pair<'a>>,
    ) -> Change<'a> {
        match self.pair.filter(|_| self.is_correlated).and_then(next) {
            Some(pair) => Change { pair: Some(pair), verdict, is_correlated: true },
            None => Change { is_correlated: false, ..self },
        }
    }
}

impl Evaluation {
    fn value(
        &mut self,
        rules: &Rules,
        position: Position<'_>,
        change: Change<'_>,
    ) -> Result<(), Stop> {
        if position.new.is_null() {
            return Ok(());
        }
        self.own(rules, position, change)?;
        let below = |name: &str| match position.path {
            "" => name.to_owned(),
            path => format!("{path}.{name}"),
        };
        match position.new {
            Json::Object(new) => {
                for (key, value) in new {
                    let old = position.old.and_then(|old| old.get(key));
                    let verdict = Verdict::default();
                    let change = change.below(&verdict, |pair| pair.field(key));
                    if let Some(rules) = &rules.elements {
                        let path = format!("{}[{key}]", position.path);
                        let schema = &position.schema["additionalProperties"];
                        self.value(
                            rules,
                            Position { path: &path, schema, new: value, old },
                            change,
                        )?;
                    }
                    let own = rules.properties.iter().find(|(own, _)| own == key);
                    if let Some((_, rules)) = own {
                        let schema = &position.schema["properties"][key];
                        let path = below(key);
                        self.value(
                            rules,
                            Position { path: &path, schema, new: value, old },
                            change,
                        )?;
                    }
                }
            }
            Json::Array(new) => {
                let Some(rules) = &rules.elements else { return Ok(()) };
                let old = position.old.and_then(Json::as_array).map_or(&[][..], Vec::as_slice);
                let old = OldElements::new(old, position.schema);
                for (index, value) in new.iter().enumerate() {
                    let path = format!("{}[{index}]", position.path);
                    let verdict = Verdict::default();
                    let change = change.below(&verdict, |pair| pair.element(index, &old));
                    let schema = &position.schema["items"];
                    let position = Position { path: &path, schema, new: value, old: old.of(value) };
                    self.value(rules, position, change)?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Evaluates the rules declared on this node.
    fn own(
        &mut self,
        rules: &Rules,
        position: Position<'_>,
        change: Change<'_>,
    ) -> Result<(), Stop> {
        if rules.own.is_empty() {
            return Ok(());
        }
        let old = position.old.filter(|old| !old.is_null());
        let new = value::typed(position.new, &rules.declared);
        let old_value = old.map(|old| value::typed(old, &rules.declared)).transpose();
        let (new, old_value) = match (new, old_value) {
            (Ok(new), Ok(old)) => (new, old),
            (Err(error), _) | (_, Err(error)) => {
                self.failed(rules, position, error.to_string());
                return Ok(());
            }
        };
        for rule in &rules.own {
            if rule.uses_old && old.is_none() && !rule.is_old_optional {
                continue;
            }
            let old = if rule.is_old_optional {
                Value::Optional(old_value.clone().map(Into::into))
            } else {
                old_value.clone().unwrap_or(Value::Null)
            };
            let variables = Variables::new().with("self", new.clone()).with("oldSelf", old);
            self.rule(rules, rule, position, change, &variables)?;
        }
        Ok(())
    }

    fn rule<'a>(
        &mut self,
        rules: &Rules,
        rule: &'a Rule,
        position: Position<'_>,
        change: Change<'_>,
        variables: &Variables<'a>,
    ) -> Result<(), Stop> {
        let program = match &rule.program {
            Ok(program) => program,
            Err(detail) => {
                self.failed(rules, position, format!("rule compile error: {detail}"));
                return Ok(());
            }
        };
        if self.budget.left() == 0 {
            self.failed(rules, position, NO_BUDGET.to_owned());
            return Err(Stop);
        }
        let formatted = rule.label();
        match program.evaluate(variables, &mut self.budget) {
            Ok(Value::Bool(true)) => return Ok(()),
            Ok(_) => {}
            Err(EvaluationError::BudgetExceeded) => {
                self.failed(rules, position, NO_BUDGET.to_owned());
                return Err(Stop);
            }
            Err(error @ EvaluationError::CostExceeded) => {
                let detail =
                    "no further validation rules will be run due to call cost exceeds limit";
                self.failed(rules, position, format!("'{error}': {detail} for rule: {formatted}"));
                return Err(Stop);
            }
            Err(EvaluationError::Failed(error)) => {
                let detail = if error.starts_with("no such overload") {
                    format!(
                        "'{error}': call arguments did not match a supported operator, function or macro signature for rule: {formatted}"
                    )
                } else {
                    format!("{error} evaluating rule: {formatted}")
                };
                self.failed(rules, position, detail);
                return Ok(());
            }
        }
        let path = match (&rule.field_path, position.path) {
            (Some(below), "") => below.clone(),
            (Some(below), path) => format!("{path}.{below}"),
            (None, "") => "<nil>".to_owned(),
            (None, path) => path.to_owned(),
        };
        let (message, stops) = match self.message(rule, variables) {
            Ok(message) => (message, false),
            Err(detail) => (detail, true),
        };
        let error = if stops {
            FieldError::invalid(path, rules.type_name.as_str(), message)
        } else {
            violation(&path, position.new, &message, rule.reason.as_deref())
        };
        if !rule.uses_old && change.is_none() {
            self.outcome.warnings.push(format!("{}: {}", error.field, error.message()));
        } else {
            self.outcome.errors.push(error);
        }
        if stops { Err(Stop) } else { Ok(()) }
    }

    /// The message of a violated rule. An error stops the evaluation.
    fn message<'a>(&mut self, rule: &'a Rule, variables: &Variables<'a>) -> Result<String, String> {
        let otherwise = || {
            if rule.message.is_empty() {
                format!("failed rule: {}", rule.label())
            } else {
                rule.label().to_owned()
            }
        };
        let Some(Ok(program)) = &rule.message_expression else { return Ok(otherwise()) };
        match program.evaluate(variables, &mut self.budget) {
            Ok(Value::String(text)) => {
                let text = text.trim();
                let is_fine = !text.is_empty() && text.len() <= MESSAGE_BYTES;
                Ok(if is_fine && !text.contains('\n') { text.to_owned() } else { otherwise() })
            }
            Ok(_) | Err(EvaluationError::Failed(_)) => Ok(otherwise()),
            Err(EvaluationError::BudgetExceeded) => Err(
                "messageExpression evaluation failed due to running out of cost budget, no further validation rules will be run".to_owned(),
            ),
            Err(EvaluationError::CostExceeded) => Err(
                "no further validation rules will be run due to call cost exceeds limit for messageExpression".to_owned(),
            ),
        }
    }

    /// Records that a rule could not be evaluated.
    fn failed(&mut self, rules: &Rules, position: Position<'_>, detail: String) {
        let path = if position.path.is_empty() { "<nil>" } else { position.path };
        self.outcome.errors.push(FieldError::invalid(path, rules.type_name.as_str(), detail));
    }
}

/// The field error of a violated rule. Objects and lists are omitted from it.
fn violation(path: &str, value: &Json, message: &str, reason: Option<&str>) -> FieldError {
    let has_value = !value.is_object() && !value.is_array();
    match reason {
        Some("FieldValueForbidden") => FieldError::forbidden(path, message),
        Some("FieldValueRequired") => FieldError::required(path, message),
        Some("FieldValueDuplicate") if has_value => FieldError::duplicate(path, value.clone()),
        Some("FieldValueDuplicate") => FieldError::duplicate_raw(path, "", ""),
        _ if has_value => FieldError::invalid(path, value.clone(), message),
        _ => FieldError::invalid_without_value(path, message),
    }
}
