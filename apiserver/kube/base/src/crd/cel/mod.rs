//! CEL validation rules (`x-kubernetes-validations`, KEP-2876). `checks` validates them when a CRD
//! is written; `evaluate` runs them on custom objects.

pub(crate) mod checks;
pub(crate) mod correlation;
pub(crate) mod evaluate;
mod field_path;

use std::sync::Arc;

use mainstay_cel::{Declared, Environment, Program, Type, compile};
use mainstay_json::{Text, Value};
use mainstay_resources::Features;
use mainstay_resources::expressions::language;

use super::{flag, str_field};

/// The compiled rules of a schema node and its descendants.
#[derive(Debug)]
pub struct Rules {
    declared: Arc<Declared>,
    /// The schema's `type`, for error messages.
    type_name: String,
    own: Vec<Rule>,
    properties: Vec<(Text, Rules)>,
    /// The rules for list items or map values.
    elements: Option<Box<Rules>>,
}

/// A compiled rule.
#[derive(Debug)]
struct Rule {
    text: String,
    message: String,
    reason: Option<String>,
    /// The path, relative to the node, at which violations are reported.
    field_path: Option<String>,
    /// `oldSelf` is an optional, and the rule also runs when there is no old value.
    is_old_optional: bool,
    uses_old: bool,
    /// The program or its compilation error.
    program: Result<Program, String>,
    message_expression: Option<Result<Program, String>>,
}

/// The CEL type name of the root object.
const ROOT_TYPE: &str = "selfType";

/// Compiles all rules of a schema; `None` if it has none.
pub(super) fn rules(schema: &Value, features: &Features) -> Option<Rules> {
    rules_of_node(schema, true, features)
}

fn rules_of_node(schema: &Value, is_resource: bool, features: &Features) -> Option<Rules> {
    if !has_rules(schema) {
        return None;
    }
    of_schema(schema, &Declared::from_schema(schema, ROOT_TYPE, is_resource)?, features)
}

pub(super) fn has_rules(schema: &Value) -> bool {
    let Some(schema) = schema.as_object() else { return false };
    let list = schema.get("x-kubernetes-validations").and_then(Value::as_array);
    let properties = schema.get("properties").and_then(Value::as_object);
    list.is_some_and(|rules| !rules.is_empty())
        || ["items", "additionalProperties"].iter().filter_map(|one| schema.get(one)).any(has_rules)
        || properties.is_some_and(|own| own.values().any(has_rules))
}

fn of_schema(schema: &Value, declared: &Declared, features: &Features) -> Option<Rules> {
    if !has_rules(schema) {
        return None;
    }
    let declared = Arc::new(declared.clone());
    let own = schema["x-kubernetes-validations"].as_array();
    let own = own
        .into_iter()
        .flatten()
        .map(|rule| Rule::compile(rule, schema, &declared, language(features).for_stored()));
    let own = own.collect();
    let mut properties = Vec::new();
    for (key, property) in schema["properties"].as_object().into_iter().flatten() {
        let is_object = flag(property, "x-kubernetes-embedded-resource");
        let known = declared.property(key).cloned();
        let known = known.or_else(|| Declared::from_schema(property, ROOT_TYPE, is_object));
        if let Some(rules) = known.and_then(|known| of_schema(property, &known, features)) {
            properties.push((key.clone(), rules));
        }
    }
    let elements = ["items", "additionalProperties"].iter().find_map(|name| {
        let below = schema.get(*name).filter(|below| below.is_object())?;
        of_schema(below, declared.elements()?, features)
    });
    let type_name = str_field(schema, "type").to_owned();
    let elements = elements.map(Box::new);
    Some(Rules { declared, type_name, own, properties, elements })
}

impl Rule {
    fn compile(
        rule: &Value,
        node: &Value,
        declared: &Arc<Declared>,
        language: Environment,
    ) -> Rule {
        let is_old_optional = flag(rule, "optionalOldSelf");
        let environment = language.declared("self", declared);
        let environment = if is_old_optional {
            environment.declared_optional("oldSelf", declared)
        } else {
            environment.declared("oldSelf", declared)
        };
        let program = program(str_field(rule, "rule"), &environment, &Type::Bool, &RULE);
        let message = str_field(rule, "messageExpression");
        let message_expression = (!message.is_empty() && program.is_ok())
            .then(|| self::program(message, &environment, &Type::String, &MESSAGE));
        Rule {
            text: str_field(rule, "rule").to_owned(),
            message: str_field(rule, "message").to_owned(),
            reason: rule["reason"].as_str().map(str::to_owned),
            field_path: field_path::normalized(str_field(rule, "fieldPath"), node).ok(),
            is_old_optional,
            uses_old: program.as_ref().is_ok_and(|program| program.uses("oldSelf")),
            program,
            message_expression,
        }
    }

    /// The text that identifies the rule in errors: its message, or else its expression.
    fn label(&self) -> &str {
        if self.message.is_empty() { self.text.trim() } else { self.message.trim() }
    }
}

/// The error texts for an expression that does not compile, has a failing constant, or has the
/// wrong result type.
struct ErrorTexts {
    compilation: &'static str,
    instantiation: &'static str,
    wrong_type: &'static str,
}

const RULE: ErrorTexts = ErrorTexts {
    compilation: "compilation failed",
    instantiation: "program instantiation failed",
    wrong_type: "cel expression must evaluate to a bool",
};
const MESSAGE: ErrorTexts = ErrorTexts {
    compilation: "messageExpression compilation failed",
    instantiation: "messageExpression instantiation failed",
    wrong_type: "messageExpression must evaluate to a string",
};

fn program(
    text: &str,
    environment: &Environment,
    expected: &Type,
    texts: &ErrorTexts,
) -> Result<Program, String> {
    match compile(text, environment) {
        Ok(program) if program.of() == expected => Ok(program),
        Ok(_) => Err(texts.wrong_type.to_owned()),
        Err(errors) if errors.is_of_constant() => Err(format!("{}: {errors}", texts.instantiation)),
        Err(errors) => Err(format!("{}: {errors}", texts.compilation)),
    }
}

#[cfg(test)]
mod tests;
