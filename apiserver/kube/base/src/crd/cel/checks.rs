//! Validation of a CRD's CEL rules: they must compile against their schema and stay within the cost
//! limits for the largest possible object.

use std::sync::Arc;

use mainstay_cel::{Declared, Environment};
use mainstay_json::Value;
use mainstay_machinery::status::FieldError;
use mainstay_resources::Features;
use mainstay_resources::expressions::language;
use mainstay_resources::validation::field_ref::{Errors, FieldRef};

use super::{ROOT_TYPE, Rule, field_path};
use crate::crd::{flag, str_field};

/// The limit on the estimated cost of one rule over a whole object.
const COST_PER_RULE: u64 = 10_000_000;
/// The limit on the estimated cost of all rules of a schema.
const COST_PER_SCHEMA: u64 = 100_000_000;
/// How many of the most expensive rules are reported when the schema's limit is exceeded.
const NAMED_RULES: usize = 4;

const REASONS: [&str; 4] =
    ["FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"];

/// Validates the fields of each rule without compiling its expressions.
pub(crate) fn texts(schema: &FieldRef<'_>, errors: &mut Errors) {
    for rule in schema.child("x-kubernetes-validations").items() {
        let text = rule.child("rule");
        let message = rule.child("message");
        let has_lines = |position: &FieldRef<'_>| position.text().trim().contains(['\n', '\r']);
        if text.text().trim().is_empty() {
            errors.push(text.required("rule is not specified"));
        } else if !message.is_empty() && message.text().trim().is_empty() {
            errors.push(message.invalid("must be non-empty if specified"));
        } else if has_lines(&message) {
            errors.push(message.invalid("must not contain line breaks"));
        } else if has_lines(&text) && message.is_empty() {
            let detail = "message must be specified if rule contains line breaks";
            errors.push(message.required(detail));
        }
        let expression = rule.child("messageExpression");
        if !expression.is_empty() && expression.text().trim().is_empty() {
            errors.push(expression.required("messageExpression must be non-empty if specified"));
        }
        let reason = rule.child("reason");
        if reason.is_set() && !REASONS.contains(&reason.text()) {
            errors.push(reason.unsupported(&REASONS));
        }
        let path = rule.child("fieldPath");
        if path.is_empty() {
            continue;
        }
        if path.text().trim().is_empty() {
            errors.push(path.invalid("must be non-empty if specified"));
        }
        if path.text().contains(['\n', '\r']) {
            errors.push(path.invalid("must not contain line breaks"));
        }
        if field_path::normalized(path.text(), schema.value()).is_err() {
            errors.push(path.invalid("must be a valid path"));
        }
    }
}

/// Compiles all rules of an otherwise valid schema and checks their estimated cost.
pub(crate) fn expressions(schema: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    check_expressions(schema, &language(features), COST_PER_RULE, errors);
}

/// Like [`expressions`], for a schema that is already stored. Its rules may predate the limit on
/// the cost of each, or have had a lower estimate.
pub(crate) fn stored_expressions(schema: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    check_expressions(schema, &language(features).for_stored(), u64::MAX, errors);
}

fn check_expressions(
    schema: &FieldRef<'_>,
    language: &Environment,
    cost_per_rule: u64,
    errors: &mut Errors,
) {
    if !super::has_rules(schema.value()) {
        return;
    }
    let mut checks = Checks { errors, language, cost_per_rule, total: 0, expensive: Vec::new() };
    let declared = Declared::from_schema_in(language, schema.value(), ROOT_TYPE, true);
    checks.node(schema, declared.as_ref(), &Scope { count: Some(1), uncorrelated: None });
    if checks.total <= COST_PER_SCHEMA {
        return;
    }
    let Checks { total, mut expensive, .. } = checks;
    expensive.sort_by_key(|(cost, _)| std::cmp::Reverse(*cost));
    for (_, path) in expensive.iter().take(NAMED_RULES) {
        let detail = "contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema";
        errors.push(FieldError::forbidden(path, detail));
    }
    let what = "x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema";
    errors.push(schema.forbidden(too_expensive(what, total, COST_PER_SCHEMA)));
}

/// What a schema node inherits from its ancestors.
#[derive(Clone)]
struct Scope {
    /// The maximum number of such values in one object; `None` if only the request size bounds it.
    count: Option<u64>,
    /// The path of the outermost enclosing list without keys, whose items cannot be correlated with
    /// old ones.
    uncorrelated: Option<String>,
}

struct Checks<'e> {
    errors: &'e mut Errors,
    language: &'e Environment,
    cost_per_rule: u64,
    total: u64,
    expensive: Vec<(u64, String)>,
}

impl Checks<'_> {
    fn node(&mut self, schema: &FieldRef<'_>, declared: Option<&Declared>, scope: &Scope) {
        let value = schema.value();
        let bound = |name: &str| value[name].as_i64().map(|max| u64::try_from(max).unwrap_or(0));
        let has_values = value["additionalProperties"].is_object();
        let elements = match str_field(value, "type") {
            "object" if has_values => bound("maxProperties"),
            "array" => bound("maxItems"),
            _ => Some(1),
        };
        let count = scope.count.zip(elements).map(|(own, below)| own.saturating_mul(below));
        let below = Scope { count, ..scope.clone() };
        let additional = schema.child("additionalProperties");
        if has_values {
            self.child(&additional, declared.and_then(Declared::elements), &below);
        }
        for (key, property) in schema.child("properties").entries() {
            self.child(&property, declared.and_then(|own| own.property(key)), &below);
        }
        let items = schema.child("items");
        if items.map().is_some() {
            let has_keys = str_field(value, "x-kubernetes-list-type") == "map";
            let list = (!has_keys).then(|| schema.path().to_owned());
            let uncorrelated = scope.uncorrelated.clone().or(list);
            let below = Scope { uncorrelated, ..below };
            self.child(&items, declared.and_then(Declared::elements), &below);
        }
        self.rules(schema, declared, scope);
    }

    /// Checks a child node. Its CEL type is derived from its own schema if the parent's type omits
    /// it.
    fn child(&mut self, schema: &FieldRef<'_>, known: Option<&Declared>, scope: &Scope) {
        if !super::has_rules(schema.value()) {
            return;
        }
        if known.is_some() {
            return self.node(schema, known, scope);
        }
        let is_object = flag(schema.value(), "x-kubernetes-embedded-resource");
        let declared =
            Declared::from_schema_in(self.language, schema.value(), ROOT_TYPE, is_object);
        self.node(schema, declared.as_ref(), scope);
    }

    fn rules(&mut self, schema: &FieldRef<'_>, declared: Option<&Declared>, scope: &Scope) {
        let rules = schema.child("x-kubernetes-validations");
        let Some(declared) = declared else {
            if !rules.is_empty() {
                let detail = "internal error: failed to construct type information for x-kubernetes-validations rules: unable to convert structural schema to CEL declarations";
                self.errors.push(FieldError::internal(rules.path(), detail));
            }
            return;
        };
        let declared = Arc::new(declared.clone());
        let count = scope.count.unwrap_or_else(|| declared.max_count());
        for position in rules.items() {
            let rule =
                Rule::compile(position.value(), schema.value(), &declared, self.language.clone());
            let text = position.child("rule");
            match &rule.program {
                Ok(program) => {
                    let cost = program.max_cost().saturating_mul(count);
                    self.cost(&text, "estimated rule cost", cost);
                }
                Err(detail) => {
                    let go_json = go_json(position.value());
                    self.errors.push(FieldError::invalid_raw(text.path(), &go_json, detail));
                }
            }
            let message = position.child("messageExpression");
            match &rule.message_expression {
                Some(Ok(program)) => {
                    self.cost(&message, "estimated messageExpression cost", program.max_cost());
                }
                Some(Err(detail)) => {
                    let go_json = go_json(position.value());
                    self.errors.push(FieldError::invalid_raw(message.path(), &go_json, detail));
                }
                None => {}
            }
            let optional = position.child("optionalOldSelf");
            if let (true, Some(list)) = (rule.uses_old, &scope.uncorrelated) {
                let detail = format!(
                    "oldSelf cannot be used on the uncorrelatable portion of the schema within {list}"
                );
                self.errors.push(text.invalid(detail));
            } else if !rule.uses_old && optional.is_set() {
                let detail = "may not be set if oldSelf is not used in rule";
                self.errors.push(optional.invalid(detail));
            }
        }
    }

    fn cost(&mut self, position: &FieldRef<'_>, what: &str, cost: u64) {
        if cost > self.cost_per_rule {
            self.errors.push(position.forbidden(too_expensive(what, cost, self.cost_per_rule)));
        }
        self.total = self.total.saturating_add(cost);
        // Rules below 1% of the schema's limit are not reported as contributors.
        if cost >= COST_PER_SCHEMA / 100 {
            self.expensive.push((cost, position.path().to_owned()));
        }
    }
}

fn too_expensive(what: &str, cost: u64, limit: u64) -> String {
    let factor = cost as f64 / limit as f64;
    let factor = match factor {
        factor if factor > 100.0 => "more than 100x".to_owned(),
        factor if factor < 1.5 => format!("{factor:.6}x"),
        factor => format!("{factor:.1}x"),
    };
    format!(
        "{what} exceeds budget by factor of {factor} (try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)"
    )
}

/// Formats a rule as JSON with Go's field names, as upstream's messages do.
fn go_json(rule: &Value) -> String {
    let text = |name: &str| Value::from(str_field(rule, name));
    let or_null = |name: &str| rule.get(name).unwrap_or(&Value::Null);
    let go_json = format!(
        "{{\"Rule\":{},\"Message\":{},\"MessageExpression\":{},\"Reason\":{},\"FieldPath\":{},\"OptionalOldSelf\":{}}}",
        text("rule"),
        text("message"),
        text("messageExpression"),
        or_null("reason"),
        text("fieldPath"),
        or_null("optionalOldSelf"),
    );
    // Go's JSON encoder escapes HTML characters.
    go_json.replace('<', "\\u003c").replace('>', "\\u003e").replace('&', "\\u0026")
}
