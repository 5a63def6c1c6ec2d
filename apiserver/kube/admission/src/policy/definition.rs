//! Compiled admission policies and their bindings.

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use mainstay_json::Value;
use mainstay_kube_base::interruption::offload;
use mainstay_machinery::object::{self, Object};
use mainstay_request::Section;
use mainstay_resources::Features;
use mainstay_resources::expressions::{CelEnvironment, Expression, ResultType};

use crate::extension::conditions::Conditions;
use crate::extension::matching::Matching;
use crate::extension::programs::OnDemand;

/// `ValidatingAdmissionPolicy` or `MutatingAdmissionPolicy`.
#[derive(Debug, Clone)]
pub struct Policy {
    pub name: String,
    pub matching: Matching,
    pub params: Option<ParamKind>,
    /// `failurePolicy: Ignore`: an evaluation error does not reject the request.
    pub fails_open: bool,
    pub conditions: Conditions,
    /// Named variables. Each may refer to the ones before it.
    pub variables: Vec<(String, Expression)>,
    pub validations: Vec<Validation>,
    pub annotations: Vec<(String, Expression)>,
    pub mutations: Vec<Mutation>,
    pub is_reinvoked: bool,
}

/// The kind of a policy's parameter objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParamKind {
    pub api_version: String,
    pub kind: String,
}

impl ParamKind {
    pub(super) fn of(policy: &Object) -> Option<ParamKind> {
        let kind = object::at(policy, &["spec", "paramKind"])?.as_object()?;
        Some(ParamKind {
            api_version: object::text(kind, "apiVersion").to_owned(),
            kind: object::text(kind, "kind").to_owned(),
        })
    }
}

/// One validation rule and its failure message.
#[derive(Debug, Clone)]
pub struct Validation {
    pub rule: Expression,
    pub message: String,
    pub message_expression: Option<Expression>,
    pub reason: String,
}

/// One mutation.
#[derive(Debug, Clone)]
pub enum Mutation {
    Apply(Expression),
    JsonPatch(Expression),
}

/// A binding: the requests and parameters that a policy is applied to.
#[derive(Debug, Clone)]
pub struct Binding {
    pub name: String,
    pub policy_name: String,
    pub matching: Option<Matching>,
    pub params: Option<ParamRef>,
    pub actions: Vec<Action>,
}

/// Selects the parameter objects.
#[derive(Debug, Clone)]
pub struct ParamRef {
    pub name: String,
    pub namespace: String,
    /// Set when there is no name.
    pub selector: Option<Object>,
    /// `parameterNotFoundAction: Deny`.
    pub denies_without: bool,
}

/// The action taken when a validation fails.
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

/// A policy with its bindings. A policy without a binding has no effect.
#[derive(Debug, Clone)]
pub struct Bound {
    pub policy: Rc<Policy>,
    pub bindings: Rc<[Binding]>,
}

impl Policy {
    pub fn read(policy: &Object, features: &Features) -> Policy {
        let header = Policy::header(policy);
        header.compile(policy, header.language(features))
    }

    /// A policy that can only be matched. [`compiled`](Self::compiled) has its expressions.
    pub(crate) fn on_demand(policy: &Object, features: &Features) -> Policy {
        let header = Policy::header(policy);
        let copy = header.clone();
        let policy = policy.clone();
        let language = header.language(features);
        let compiled = OnDemand::new(move || copy.compile(&policy, language.clone()));
        Policy { conditions: Conditions::in_policy(compiled), ..header }
    }

    /// The policy with its expressions, or `None` if it has them itself.
    pub(crate) async fn compiled(&self) -> Option<Arc<Policy>> {
        let policy = self.conditions.policy()?;
        if let Some(compiled) = Section::attempt(|| policy.get()) {
            return Some(compiled);
        }
        let policy = policy.clone();
        Some(offload(move || policy.get()).await)
    }

    /// Everything but the expressions.
    fn header(policy: &Object) -> Policy {
        let empty = Object::new();
        let spec = object::map(policy, "spec").unwrap_or(&empty);
        Policy {
            name: object::name(policy).to_owned(),
            matching: Matching::of_policy(spec.get("matchConstraints")),
            params: ParamKind::of(policy),
            fails_open: object::text(spec, "failurePolicy") == "Ignore",
            is_reinvoked: object::text(spec, "reinvocationPolicy") == "IfNeeded",
            conditions: Conditions::default(),
            variables: Vec::new(),
            validations: Vec::new(),
            annotations: Vec::new(),
            mutations: Vec::new(),
        }
    }

    fn language(&self, features: &Features) -> CelEnvironment {
        CelEnvironment::of_policy(self.params.is_some(), features).for_stored()
    }

    /// This header with the expressions of `policy`.
    fn compile(&self, policy: &Object, mut language: CelEnvironment) -> Policy {
        let empty = Object::new();
        let spec = object::map(policy, "spec").unwrap_or(&empty);
        let mut variables = Vec::new();
        for variable in objects(spec, "variables") {
            let name = object::text(variable, "name").to_owned();
            let text = object::text(variable, "expression");
            let expression = language.compile(text, ResultType::Anything);
            language.add_variable(&name, &expression);
            variables.push((name, expression));
        }
        let conditions = object::list(spec, "matchConditions");
        let annotations = objects(spec, "auditAnnotations").map(|annotation| {
            let text = object::text(annotation, "valueExpression");
            let expression = language.compile(text, ResultType::TextOrNull);
            (object::text(annotation, "key").to_owned(), expression)
        });
        let annotations = annotations.collect();
        Policy {
            conditions: Conditions::read(&language, conditions, !self.fails_open),
            validations: objects(spec, "validations")
                .map(|validation| Validation::read(&language, validation))
                .collect(),
            annotations,
            mutations: objects(spec, "mutations")
                .filter_map(|mutation| Mutation::read(&language, mutation))
                .collect(),
            variables,
            ..self.clone()
        }
    }
}

fn objects<'a>(object: &'a Object, field: &str) -> impl Iterator<Item = &'a Object> {
    object::list(object, field).iter().filter_map(Value::as_object)
}

impl Validation {
    fn read(language: &CelEnvironment, validation: &Object) -> Validation {
        let text = |field: &str| object::text(validation, field);
        let message = text("messageExpression");
        Validation {
            rule: language.compile(text("expression"), ResultType::Bool),
            message: text("message").trim().to_owned(),
            message_expression: (!message.is_empty())
                .then(|| language.without_authorizer().compile(message, ResultType::Text)),
            reason: text("reason").to_owned(),
        }
    }
}

impl Mutation {
    fn read(language: &CelEnvironment, mutation: &Object) -> Option<Mutation> {
        let text = |field: &str| object::text_at(mutation, &[field, "expression"]);
        let language = language.with_patches();
        match object::text(mutation, "patchType") {
            "ApplyConfiguration" => {
                let text = text("applyConfiguration");
                Some(Mutation::Apply(language.compile(text, ResultType::Object)))
            }
            "JSONPatch" => {
                Some(Mutation::JsonPatch(language.compile(text("jsonPatch"), ResultType::Patches)))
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
            policy_name: object::text(spec, "policyName").to_owned(),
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

/// Joins policies with their bindings, in name order.
pub fn bind(policies: &[Rc<Policy>], bindings: &[Arc<Binding>]) -> Vec<Bound> {
    let mut by_policy: HashMap<&str, Vec<Binding>> = HashMap::new();
    for binding in bindings {
        by_policy.entry(&binding.policy_name).or_default().push(Binding::clone(binding));
    }
    let bound = policies.iter().filter_map(|policy| {
        let bindings = by_policy.remove(policy.name.as_str())?.into();
        Some(Bound { policy: policy.clone(), bindings })
    });
    bound.collect()
}
