//! CEL expressions in configuration files: conditions and claim mappings.

use std::sync::Arc;

use mainstay_cel::{Budget, Environment, Program, Structure, Type, Variables, compile, limits};
use mainstay_json::Value;

/// The variable that an expression can use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    /// `request`: the spec of a `SubjectAccessReview`.
    Access,
    /// `claims`: the token's claims.
    Claims,
    /// `user`: the authenticated user.
    User,
}

impl Subject {
    fn variable(self) -> &'static str {
        match self {
            Subject::Access => "request",
            Subject::Claims => "claims",
            Subject::User => "user",
        }
    }

    fn environment(self) -> Environment {
        let texts = || Type::List(Arc::new(Type::String));
        let extra = || Type::Map(Arc::new((Type::String, texts())));
        let of = match self {
            Subject::Claims => Type::Dyn,
            Subject::User => structure(
                "kubernetes.UserInfo",
                [
                    ("username", Type::String),
                    ("uid", Type::String),
                    ("groups", texts()),
                    ("extra", extra()),
                ],
            ),
            Subject::Access => structure(
                "kubernetes.SubjectAccessReviewSpec",
                [
                    ("user", Type::String),
                    ("uid", Type::String),
                    ("groups", texts()),
                    ("extra", extra()),
                    ("resourceAttributes", resource_attributes()),
                    (
                        "nonResourceAttributes",
                        structure(
                            "kubernetes.NonResourceAttributes",
                            [("path", Type::String), ("verb", Type::String)],
                        ),
                    ),
                ],
            ),
        };
        Environment::new().variable(self.variable(), of)
    }
}

fn structure<const N: usize>(name: &str, fields: [(&str, Type); N]) -> Type {
    let fields = fields.map(|(name, of)| (name.to_owned(), of));
    Type::Structure(Arc::new(Structure::new(name, fields)))
}

fn resource_attributes() -> Type {
    let selector = |name: &str| {
        let requirement = structure(
            "kubernetes.SelectorRequirement",
            [
                ("key", Type::String),
                ("operator", Type::String),
                ("values", Type::List(Arc::new(Type::String))),
            ],
        );
        let requirements = Type::List(Arc::new(requirement));
        structure(name, [("rawSelector", Type::String), ("requirements", requirements)])
    };
    structure(
        "kubernetes.ResourceAttributes",
        [
            ("namespace", Type::String),
            ("verb", Type::String),
            ("group", Type::String),
            ("version", Type::String),
            ("resource", Type::String),
            ("subresource", Type::String),
            ("name", Type::String),
            ("fieldSelector", selector("kubernetes.FieldSelectorAttributes")),
            ("labelSelector", selector("kubernetes.LabelSelectorAttributes")),
        ],
    )
}

/// A compiled and type-checked expression.
#[derive(Debug, Clone)]
pub struct Expression {
    source: String,
    subject: Subject,
    program: Arc<Program>,
}

impl PartialEq for Expression {
    fn eq(&self, other: &Expression) -> bool {
        self.source == other.source && self.subject == other.subject
    }
}

impl Expression {
    pub(crate) fn new(source: &str, subject: Subject) -> Result<Expression, String> {
        let program = compile(source, &subject.environment())
            .map_err(|errors| format!("compilation failed: {errors}"))?;
        Ok(Expression { source: source.to_owned(), subject, program: Arc::new(program) })
    }

    pub(crate) fn source(&self) -> &str {
        &self.source
    }

    /// Evaluates the expression with `subject` as its variable.
    pub fn evaluate(&self, subject: &Value) -> Result<Value, String> {
        let converted = (self.subject != Subject::Access)
            .then(|| crate::claims::for_expression(subject, &self.source));
        let subject = converted.as_ref().unwrap_or(subject);
        let variables =
            Variables::new().with(self.subject.variable(), mainstay_cel::Value::json(subject));
        let mut budget = Budget::new(limits::COST_OF_MATCH_CONDITIONS);
        // Authentication and authorization cannot leave their executor, so work without a cost is bounded too.
        let mut work = budget;
        let value =
            mainstay_cel::attempt(&mut work, || self.program.evaluate(&variables, &mut budget));
        let value = value.unwrap_or(Err(mainstay_cel::EvaluationError::CostExceeded));
        value.and_then(|value| value.to_json()).map_err(|error| error.to_string())
    }

    /// Whether the expression refers to the claim `name`.
    pub(crate) fn uses_claim(&self, name: &str) -> bool {
        let uses = |text: &str| {
            self.source.match_indices(text).any(|(at, _)| {
                let next = self.source[at + text.len()..].bytes().next();
                !next.is_some_and(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
            })
        };
        uses(&format!("claims.{name}")) || uses(&format!("claims.?{name}"))
    }
}

/// A boolean expression.
#[derive(Debug, Clone, PartialEq)]
pub struct Condition {
    expression: Expression,
    /// The error message for when the condition is false.
    message: String,
}

impl Condition {
    pub fn new(source: &str, message: &str, subject: Subject) -> Result<Condition, String> {
        let expression = Expression::new(source, subject)?;
        match expression.program.of() {
            Type::Bool => Ok(Condition { expression, message: message.to_owned() }),
            other => Err(format!("must evaluate to bool but got {other}")),
        }
    }

    pub(crate) fn source(&self) -> &str {
        self.expression.source()
    }

    pub(crate) fn expression(&self) -> &Expression {
        &self.expression
    }

    pub fn holds(&self, subject: &Value) -> Result<bool, String> {
        let value = self.expression.evaluate(subject)?;
        value.as_bool().ok_or_else(|| "validation expression must return a boolean".to_owned())
    }

    /// Returns an error unless the condition holds.
    pub(crate) fn demand(&self, subject: &Value) -> Result<(), String> {
        if self.holds(subject)? {
            Ok(())
        } else {
            let source = self.source();
            let message = &self.message;
            Err(format!("validation expression '{source}' failed: {message}"))
        }
    }
}

/// Whether all conditions hold. A false condition takes precedence over an evaluation error.
pub fn all_hold(conditions: &[Condition], subject: &Value) -> Result<bool, String> {
    let mut errors = Vec::new();
    for condition in conditions {
        match condition.holds(subject) {
            Ok(true) => {}
            Ok(false) => return Ok(false),
            Err(error) => errors.push(format!(
                "cel evaluation error: expression '{}' resulted in error: {error}",
                condition.source()
            )),
        }
    }
    match errors.len() {
        0 => Ok(true),
        1 => Err(errors.remove(0)),
        _ => Err(format!("[{}]", errors.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn condition(source: &str, subject: Subject) -> Condition {
        Condition::new(source, "no", subject).expect(source)
    }

    #[test]
    fn conditions_of_requests() {
        let request = json!({
            "user": "alice", "groups": ["dev"], "uid": "", "extra": {},
            "resourceAttributes": {"namespace": "n", "verb": "get", "resource": "pods"},
        });
        for (source, expected) in [
            ("request.user == 'alice'", true),
            ("'ops' in request.groups", false),
            ("has(request.resourceAttributes)", true),
            ("has(request.nonResourceAttributes)", false),
            ("request.resourceAttributes.namespace == 'n'", true),
            ("!(request.user in ['system:serviceaccount:kube-system:x'])", true),
        ] {
            assert_eq!(
                condition(source, Subject::Access).holds(&request),
                Ok(expected),
                "{source}"
            );
        }
        let fails = condition("request.nonResourceAttributes.path == '/'", Subject::Access);
        let is_not = condition("request.user == 'bob'", Subject::Access);
        let conditions = [fails.clone(), is_not];
        assert_eq!(all_hold(&conditions, &request), Ok(false), "what is false decides");
        assert!(all_hold(&[fails], &request).is_err());
        assert_eq!(all_hold(&[], &request), Ok(true));
    }

    #[test]
    fn invalid_expressions_fail_to_compile() {
        for source in ["request.nobody == ''", "request.", "1"] {
            assert!(Condition::new(source, "", Subject::Access).is_err(), "{source}");
        }
    }

    #[test]
    fn claims_that_are_used() {
        let uses = |source: &str| {
            Expression::new(source, Subject::Claims).expect(source).uses_claim("email")
        };
        assert!(uses("claims.email"));
        assert!(uses("claims.?email.orValue('')"));
        assert!(!uses("claims.email_verified"));
    }
}
