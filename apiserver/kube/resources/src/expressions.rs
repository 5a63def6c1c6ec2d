//! CEL expressions of webhooks and policies: their variables and their required result types.

use std::fmt;
use std::sync::{Arc, OnceLock};

use mainstay_cel::types::Named;
use mainstay_cel::{Declared, Environment, Program, Structure, Type};

use crate::Features;

/// The variable that holds an authorization check for the requested resource.
pub const REQUEST_RESOURCE: &str = "authorizer.requestResource";

/// The type that an expression must evaluate to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResultType {
    Anything,
    Bool,
    Text,
    TextOrNull,
    /// An apply configuration.
    Object,
    /// A JSON patch.
    Patches,
}

/// The language of the server's release, without variables.
pub fn language(features: &Features) -> Environment {
    Environment::of_release(features.gates.release().minor())
}

/// The variables available to the expressions of one webhook or policy.
#[derive(Debug, Clone)]
pub struct CelEnvironment {
    base: Environment,
    has_params: bool,
    has_authorizer: bool,
    has_patches: bool,
    /// The type of `variables`; `None` where that variable does not exist.
    variables: Option<Arc<Structure>>,
    /// The schema of the objects, when expressions are type-checked against it.
    object: Option<Arc<Declared>>,
    params: Option<Arc<Declared>>,
}

/// An expression, compiled once.
#[derive(Debug, Clone)]
pub struct Expression {
    text: Arc<str>,
    program: Result<Arc<Program>, String>,
}

/// Why an expression could not be evaluated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ExpressionError {
    Failed(String),
    /// The cost budget is exhausted; no further expression of the policy is evaluated.
    OutOfBudget,
}

impl fmt::Display for ExpressionError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            ExpressionError::Failed(reason) => reason,
            ExpressionError::OutOfBudget => {
                "validation failed due to running out of cost budget, no further validation rules will be run"
            }
        })
    }
}

impl Expression {
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The compilation error, worded as by kube-apiserver.
    pub fn problem(&self) -> Option<&str> {
        self.program.as_ref().err().map(String::as_str)
    }

    pub fn program(&self) -> Result<&Program, &str> {
        self.program.as_deref().map_err(String::as_str)
    }
}

impl CelEnvironment {
    /// The environment of a webhook's `matchConditions`.
    pub fn of_webhook(features: &Features) -> CelEnvironment {
        CelEnvironment {
            base: language(features),
            has_params: false,
            has_authorizer: true,
            has_patches: false,
            variables: None,
            object: None,
            params: None,
        }
    }

    /// The environment of a policy, type-checked against one kind. `params` is `Some` if the policy
    /// takes parameters, and holds their schema if that is known.
    pub fn typed(
        object: Arc<Declared>,
        params: Option<Option<Arc<Declared>>>,
        features: &Features,
    ) -> CelEnvironment {
        CelEnvironment {
            object: Some(object),
            params: params.clone().flatten(),
            ..CelEnvironment::of_policy(params.is_some(), features)
        }
    }

    /// The environment of a policy.
    pub fn of_policy(has_params: bool, features: &Features) -> CelEnvironment {
        CelEnvironment {
            has_params,
            variables: Some(no_variables()),
            ..CelEnvironment::of_webhook(features)
        }
    }

    /// See [`Environment::for_stored`].
    #[must_use]
    pub fn for_stored(self) -> CelEnvironment {
        CelEnvironment { base: self.base.for_stored(), ..self }
    }

    /// This environment without `variables`, for match conditions.
    pub(crate) fn without_variables(&self) -> CelEnvironment {
        CelEnvironment { variables: None, ..self.clone() }
    }

    /// This environment without `authorizer`, for message expressions.
    pub fn without_authorizer(&self) -> CelEnvironment {
        CelEnvironment { has_authorizer: false, ..self.clone() }
    }

    /// This environment with the patch types, for mutations.
    pub fn with_patches(&self) -> CelEnvironment {
        CelEnvironment { has_patches: true, ..self.clone() }
    }

    /// Lets later expressions use this one as `variables.NAME`.
    pub fn add_variable(&mut self, name: &str, expression: &Expression) {
        let of = expression.program().map_or(Type::Dyn, |program| program.of().clone());
        let earlier = self.variables.take().unwrap_or_else(no_variables);
        self.variables = Some(earlier.with_field(name, of));
    }

    fn environment(&self) -> Environment {
        let add = |environment: Environment, name: &str, declared: &Option<Arc<Declared>>| {
            let of = declared.as_ref().map_or(Type::Dyn, |declared| declared.of().clone());
            environment.variable(name, of)
        };
        let mut environment = self
            .base
            .clone()
            .variable("namespaceObject", namespace_type())
            .variable("request", request_type());
        for name in ["object", "oldObject"] {
            environment = add(environment, name, &self.object);
        }
        if self.has_params {
            environment = add(environment, "params", &self.params);
        }
        if self.has_authorizer {
            environment = environment
                .variable("authorizer", Type::Named(Named::Authorizer))
                .variable(REQUEST_RESOURCE, Type::Named(Named::ResourceCheck));
        }
        if let Some(of) = &self.variables {
            environment = environment.variable("variables", Type::Structure(of.clone()));
        }
        if self.has_patches { environment.with_patches() } else { environment }
    }

    pub fn compile(&self, text: &str, expected_type: ResultType) -> Expression {
        let compiled = mainstay_cel::compile(text, &self.environment());
        let program = match compiled {
            Err(errors) => Err(format!("compilation failed: {errors}")),
            Ok(program) => expected_type.check(program.of()).map(|()| Arc::new(program)),
        };
        Expression { text: text.into(), program }
    }
}

fn no_variables() -> Arc<Structure> {
    Arc::new(Structure::new("kubernetes.variables", []))
}

impl ResultType {
    fn check(self, found: &Type) -> Result<(), String> {
        let name = type_name(found);
        let expected_type = match self {
            ResultType::Anything => return Ok(()),
            ResultType::Bool => "bool",
            ResultType::Text => "string",
            ResultType::Object => "Object",
            ResultType::Patches => "list(JSONPatch)",
            ResultType::TextOrNull if matches!(found, Type::String | Type::Null) => return Ok(()),
            ResultType::TextOrNull => {
                return Err(format!("must evaluate to one of [string null_type] but got {name}"));
            }
        };
        if name == expected_type {
            Ok(())
        } else {
            Err(format!("must evaluate to {expected_type} but got {name}"))
        }
    }
}

/// The name that cel-go gives a type in a result type error.
fn type_name(of: &Type) -> String {
    match of {
        Type::Null => "null_type".to_owned(),
        Type::Timestamp => "google.protobuf.Timestamp".to_owned(),
        Type::Duration => "google.protobuf.Duration".to_owned(),
        other => other.to_string(),
    }
}

fn structure(name: &str, fields: &[(&str, Type)]) -> Type {
    let fields = fields.iter().map(|(name, of)| ((*name).to_owned(), of.clone()));
    Type::Structure(Arc::new(Structure::new(name, fields)))
}

/// The type of `request`: `AdmissionRequest` without the fields that have their own variables.
fn request_type() -> Type {
    static REQUEST: OnceLock<Type> = OnceLock::new();
    let make = || {
        let text = || Type::String;
        let kind = structure(
            "kubernetes.GroupVersionKind",
            &[("group", text()), ("version", text()), ("kind", text())],
        );
        let resource = structure(
            "kubernetes.GroupVersionResource",
            &[("group", text()), ("version", text()), ("resource", text())],
        );
        let user = structure(
            "kubernetes.UserInfo",
            &[
                ("username", text()),
                ("uid", text()),
                ("groups", Type::list(text())),
                ("extra", Type::map(text(), Type::list(text()))),
            ],
        );
        structure(
            "kubernetes.AdmissionRequest",
            &[
                ("kind", kind.clone()),
                ("resource", resource.clone()),
                ("subResource", text()),
                ("requestKind", kind),
                ("requestResource", resource),
                ("requestSubResource", text()),
                ("name", text()),
                ("namespace", text()),
                ("operation", text()),
                ("userInfo", user),
                ("dryRun", Type::Bool),
                ("options", Type::Dyn),
            ],
        )
    };
    REQUEST.get_or_init(make).clone()
}

/// The type of `namespaceObject`.
fn namespace_type() -> Type {
    static NAMESPACE: OnceLock<Type> = OnceLock::new();
    let make = || {
        let text = || Type::String;
        let texts = || Type::map(Type::String, Type::String);
        let spec = structure("kubernetes.NamespaceSpec", &[("finalizers", Type::list(text()))]);
        let condition = structure(
            "kubernetes.NamespaceCondition",
            &[
                ("status", text()),
                ("type", text()),
                ("lastTransitionTime", Type::Timestamp),
                ("message", text()),
                ("reason", text()),
            ],
        );
        let status = structure(
            "kubernetes.NamespaceStatus",
            &[("conditions", Type::list(condition)), ("phase", text())],
        );
        let metadata = structure(
            "kubernetes.NamespaceMetadata",
            &[
                ("name", text()),
                ("generateName", text()),
                ("namespace", text()),
                ("labels", texts()),
                ("annotations", texts()),
                ("UID", text()),
                ("creationTimestamp", Type::Timestamp),
                ("deletionGracePeriodSeconds", Type::Int),
                ("deletionTimestamp", Type::Timestamp),
                ("generation", Type::Int),
                ("resourceVersion", text()),
                ("finalizers", Type::list(text())),
            ],
        );
        structure(
            "kubernetes.Namespace",
            &[("metadata", metadata), ("spec", spec), ("status", status)],
        )
    };
    NAMESPACE.get_or_init(make).clone()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_match_kube_apiserver() {
        let language = CelEnvironment::of_policy(false, &Features::default());
        for (text, expected_type, expected) in [
            ("object.metadata.name == 'a'", ResultType::Bool, None),
            ("1", ResultType::Bool, Some("must evaluate to bool but got int")),
            ("request.userInfo.username", ResultType::Text, None),
            (
                "1",
                ResultType::TextOrNull,
                Some("must evaluate to one of [string null_type] but got int"),
            ),
            (
                "authorizer.group('').resource('pods').check('get').allowed()",
                ResultType::Bool,
                None,
            ),
            ("authorizer.requestResource.check('x').allowed()", ResultType::Bool, None),
            ("namespaceObject.metadata.labels['a'] == 'b'", ResultType::Bool, None),
        ] {
            assert_eq!(language.compile(text, expected_type).problem(), expected, "{text}");
        }
        let unknown = language.compile("params.x", ResultType::Anything);
        assert!(unknown.problem().unwrap().starts_with("compilation failed: ERROR: <input>:1:1"));
        let language = language.with_patches();
        for (text, expected_type) in [
            ("Object{spec: Object.spec{replicas: 1}}", ResultType::Object),
            ("[JSONPatch{op: 'add', path: '/a', value: 'b'}]", ResultType::Patches),
        ] {
            assert_eq!(language.compile(text, expected_type).problem(), None, "{text}");
        }
    }
}
