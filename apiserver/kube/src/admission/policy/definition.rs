//! A policy with its bindings, as they are configured, ready to be evaluated.

use std::rc::Rc;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_resources::expressions::{Expression, Language, Wanted};

use crate::admission::extension::conditions::Conditions;
use crate::admission::extension::matching::Matching;

/// `ValidatingAdmissionPolicy` or `MutatingAdmissionPolicy`.
#[derive(Debug)]
pub struct Policy {
    pub name: String,
    pub matching: Matching,
    pub params: Option<ParamKind>,
    /// What can't be evaluated refuses the request, unless this is set.
    pub fails_open: bool,
    pub conditions: Conditions,
    /// Each with its name, in the order in which they may use each other.
    pub variables: Vec<(String, Expression)>,
    pub validations: Vec<Validation>,
    pub annotations: Vec<(String, Expression)>,
    pub mutations: Vec<Mutation>,
    pub is_reinvoked: bool,
}

/// The kind of objects that a policy takes its parameters from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParamKind {
    pub api_version: String,
    pub kind: String,
}

/// One rule, and what is said when it is broken.
#[derive(Debug)]
pub struct Validation {
    pub rule: Expression,
    pub message: String,
    pub message_expression: Option<Expression>,
    pub reason: String,
}

/// One change.
#[derive(Debug)]
pub enum Mutation {
    Apply(Expression),
    JsonPatch(Expression),
}

/// Where a policy counts.
#[derive(Debug)]
pub struct Binding {
    pub name: String,
    pub matching: Option<Matching>,
    pub params: Option<ParamRef>,
    pub actions: Vec<Action>,
}

/// Which objects are the parameters.
#[derive(Debug)]
pub struct ParamRef {
    pub name: String,
    pub namespace: String,
    /// Set when there is no name.
    pub selector: Option<Object>,
    /// A request is refused when there are none.
    pub denies_without: bool,
}

/// What a broken rule leads to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    Deny,
    Warn,
    Audit,
}

impl Action {
    pub fn name(self) -> &'static str {
        match self {
            Action::Deny => "Deny",
            Action::Warn => "Warn",
            Action::Audit => "Audit",
        }
    }
}

/// A policy and everything that binds it. Without a binding it counts for nothing.
#[derive(Debug, Clone)]
pub struct Bound {
    pub policy: Rc<Policy>,
    pub bindings: Rc<[Binding]>,
}

impl Policy {
    pub fn read(policy: &Object) -> Policy {
        let empty = Object::new();
        let spec = object::map(policy, "spec").unwrap_or(&empty);
        let fails_open = object::text(spec, "failurePolicy") == "Ignore";
        let params = object::map(spec, "paramKind").map(|kind| ParamKind {
            api_version: object::text(kind, "apiVersion").to_owned(),
            kind: object::text(kind, "kind").to_owned(),
        });
        let mut language = Language::of_policy(params.is_some());
        let mut variables = Vec::new();
        for variable in objects(spec, "variables") {
            let name = object::text(variable, "name").to_owned();
            let text = object::text(variable, "expression");
            let expression = language.compile(text, Wanted::Anything);
            language.add_variable(&name, &expression);
            variables.push((name, expression));
        }
        let conditions = object::list(spec, "matchConditions");
        let annotations = objects(spec, "auditAnnotations").map(|annotation| {
            let text = object::text(annotation, "valueExpression");
            let expression = language.compile(text, Wanted::TextOrNull);
            (object::text(annotation, "key").to_owned(), expression)
        });
        let annotations = annotations.collect();
        Policy {
            name: object::name(policy).to_owned(),
            matching: Matching::of_policy(spec.get("matchConstraints")),
            fails_open,
            conditions: Conditions::read(&language, conditions, !fails_open),
            validations: objects(spec, "validations")
                .map(|validation| Validation::read(&language, validation))
                .collect(),
            annotations,
            mutations: objects(spec, "mutations")
                .filter_map(|mutation| Mutation::read(&language, mutation))
                .collect(),
            is_reinvoked: object::text(spec, "reinvocationPolicy") == "IfNeeded",
            params,
            variables,
        }
    }
}

fn objects<'a>(object: &'a Object, field: &str) -> impl Iterator<Item = &'a Object> {
    object::list(object, field).iter().filter_map(Value::as_object)
}

impl Validation {
    fn read(language: &Language, validation: &Object) -> Validation {
        let text = |field: &str| object::text(validation, field);
        let message = text("messageExpression");
        Validation {
            rule: language.compile(text("expression"), Wanted::Bool),
            message: text("message").trim().to_owned(),
            message_expression: (!message.is_empty())
                .then(|| language.without_authorizer().compile(message, Wanted::Text)),
            reason: text("reason").to_owned(),
        }
    }
}

impl Mutation {
    fn read(language: &Language, mutation: &Object) -> Option<Mutation> {
        let text = |field: &str| object::text_at(mutation, &[field, "expression"]);
        let language = language.with_patches();
        match object::text(mutation, "patchType") {
            "ApplyConfiguration" => {
                let text = text("applyConfiguration");
                Some(Mutation::Apply(language.compile(text, Wanted::Object)))
            }
            "JSONPatch" => {
                Some(Mutation::JsonPatch(language.compile(text("jsonPatch"), Wanted::Patches)))
            }
            _ => None,
        }
    }
}

impl Binding {
    pub fn read(binding: &Object) -> Binding {
        let empty = Object::new();
        let spec = object::map(binding, "spec").unwrap_or(&empty);
        let actions = object::list(spec, "validationActions").iter().filter_map(Value::as_str);
        Binding {
            name: object::name(binding).to_owned(),
            matching: spec
                .get("matchResources")
                .filter(|resources| resources.is_object())
                .map(|resources| Matching::of_policy(Some(resources))),
            params: object::map(spec, "paramRef").map(|reference| ParamRef {
                name: object::text(reference, "name").to_owned(),
                namespace: object::text(reference, "namespace").to_owned(),
                selector: object::map(reference, "selector").cloned(),
                denies_without: object::text(reference, "parameterNotFoundAction") == "Deny",
            }),
            actions: actions
                .filter_map(|action| match action {
                    "Deny" => Some(Action::Deny),
                    "Warn" => Some(Action::Warn),
                    "Audit" => Some(Action::Audit),
                    _ => None,
                })
                .collect(),
        }
    }
}

/// Joins policies with what binds them, in the order of their names.
pub fn bind(policies: &[Rc<Policy>], bindings: &[Object]) -> Vec<Bound> {
    let bound = policies.iter().filter_map(|policy| {
        let own = bindings
            .iter()
            .filter(|binding| object::text_at(binding, &["spec", "policyName"]) == policy.name);
        let bindings: Rc<[Binding]> = own.map(Binding::read).collect();
        (!bindings.is_empty()).then(|| Bound { policy: policy.clone(), bindings })
    });
    bound.collect()
}
