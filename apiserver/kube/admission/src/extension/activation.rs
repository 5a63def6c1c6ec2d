//! Binds a request to the variables of CEL expressions, and evaluates them.

mod offload;

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use mainstay_cel::value::{Fields, Map, Outcome};
use mainstay_cel::{
    Budget, EvaluationError, Program, ResourceAttributes, Value, Variables, limits,
};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_resources::expressions::{Expression, ExpressionError, REQUEST_RESOURCE};

use super::attributes::{AdmissionRequest, VersionedObjects};
use super::authorizer::CelAuthorizer;

/// The values that expressions can read from a request.
#[derive(Debug)]
pub struct Inputs<'a> {
    pub object: Option<&'a Object>,
    old: Option<&'a Object>,
    request: Object,
    namespace: Option<Object>,
    params: Option<&'a Object>,
    rights: CelAuthorizer<'a>,
    of_request: ResourceAttributes<'a>,
}

/// The metadata fields that `namespaceObject` omits.
const HIDDEN_METADATA: [&str; 3] = ["managedFields", "ownerReferences", "selfLink"];

/// A Namespace without those. It is made once for each version.
#[derive(Clone)]
struct VisibleNamespace(Object);

impl<'a> Inputs<'a> {
    pub fn new(
        request: &'a AdmissionRequest<'_>,
        versioned: &'a VersionedObjects,
        namespace: Option<&Object>,
        params: Option<&'a Object>,
    ) -> Inputs<'a> {
        let visible = |namespace: &Object| {
            let mut visible = namespace.clone();
            let metadata = object::metadata_mut(&mut visible);
            HIDDEN_METADATA.iter().for_each(|field| drop(metadata.remove(field)));
            VisibleNamespace(visible)
        };
        let namespace = namespace.map(|namespace| namespace.derived(|| visible(namespace)).0);
        Inputs {
            object: versioned.new.as_ref(),
            old: versioned.old.as_ref(),
            request: request.request(&versioned.entry),
            namespace,
            params,
            rights: CelAuthorizer::new(&request.admission().authorization, request.user),
            of_request: ResourceAttributes {
                group: &request.target.entry.resource.group,
                resource: &request.target.entry.resource.plural,
                subresource: &request.target.subresource,
                namespace: request.namespace(),
                name: &request.name,
                ..ResourceAttributes::default()
            },
        }
    }

    /// Runs `evaluate`, and repeats it while it makes authorization checks that are not resolved
    /// yet.
    pub async fn settle<T>(&self, evaluate: impl Fn() -> T) -> T {
        loop {
            let result = evaluate();
            if !self.rights.resolve_pending().await {
                return result;
            }
        }
    }

    fn variables(&'a self) -> Variables<'a> {
        let value = |object: Option<&'a Object>| match object {
            Some(object) => Value::Map(Map::Json(object)),
            None => Value::Null,
        };
        let rights = Rc::new(self.rights.clone());
        Variables::new()
            .with("authorizer", Value::authorizer(rights.clone()))
            .with(REQUEST_RESOURCE, Value::request_resource(rights, &self.of_request))
            .with("object", value(self.object))
            .with("oldObject", value(self.old))
            .with("request", value(Some(&self.request)))
            .with("namespaceObject", value(self.namespace.as_ref()))
            .with("params", value(self.params))
    }
}

/// Whether `failurePolicy: Ignore` applies to an error. Beyond a limit that kube-apiserver does not have, it
/// could admit what that denies.
pub(crate) fn can_be_ignored(error: &str) -> bool {
    !error.contains(limits::OWN_LIMIT)
}

/// The inputs together with a policy's own variables.
#[derive(Debug)]
pub(crate) struct Activation<'a>(Rc<Shared<'a>>);

#[derive(Debug)]
struct Shared<'a> {
    variables: Variables<'a>,
    definitions: &'a [(String, Expression)],
    /// The variables evaluated so far, each with the depth that it needed.
    known: RefCell<BTreeMap<&'a str, (Outcome<'a>, u32)>>,
    /// The summed depths of the programs that are being evaluated.
    depth: Cell<u32>,
    /// The highest such sum since the innermost variable began.
    deepest: Cell<u32>,
    /// The cost of evaluating variables that has not been charged to a budget yet.
    spent: Cell<u64>,
    /// The error of a read beyond the limit on depth, which no other error may hide.
    too_deep: OnceCell<EvaluationError>,
}

impl<'a> Activation<'a> {
    pub(crate) fn new(
        variables: &'a Inputs<'a>,
        definitions: &'a [(String, Expression)],
    ) -> Activation<'a> {
        Activation(Rc::new(Shared {
            variables: variables.variables(),
            definitions,
            known: RefCell::default(),
            depth: Cell::new(0),
            deepest: Cell::new(0),
            spent: Cell::new(0),
            too_deep: OnceCell::new(),
        }))
    }

    /// Evaluates an expression and charges its cost to `budget`.
    pub(crate) fn evaluate(
        &self,
        expression: &'a Expression,
        budget: &mut Budget,
    ) -> Result<Value<'a>, ExpressionError> {
        let program = expression
            .program()
            .map_err(|reason| ExpressionError::Failed(format!("compilation error: {reason}")))?;
        let outcome = self.0.evaluate(program, budget);
        if !budget.spend(self.0.spent.take()) {
            return Err(ExpressionError::OutOfBudget);
        }
        outcome.map_err(|error| match error {
            EvaluationError::BudgetExceeded => ExpressionError::OutOfBudget,
            error => {
                let text = expression.text();
                let error = self.0.too_deep.get().unwrap_or(&error);
                ExpressionError::Failed(format!("expression '{text}' resulted in error: {error}"))
            }
        })
    }
}

impl Drop for Activation<'_> {
    fn drop(&mut self) {
        // Breaks a reference cycle: a variable may hold `variables` itself.
        self.0.known.borrow_mut().clear();
    }
}

impl<'a> Shared<'a> {
    fn evaluate(self: &Rc<Self>, program: &'a Program, budget: &mut Budget) -> Outcome<'a> {
        let outer = self.depth.replace(self.check_depth(program.depth())?);
        let own = Value::Map(Map::Fields(Rc::new(PolicyVariables(self.clone()))));
        let outcome = program.evaluate(&self.variables.clone().with("variables", own), budget);
        self.depth.set(outer);
        outcome
    }

    /// Returns the current depth plus `more`. Its limit also ends a variable that reads itself.
    fn check_depth(&self, more: u32) -> Result<u32, EvaluationError> {
        let depth = self.depth.get() + more;
        let limit = limits::PROGRAM_DEPTH;
        if depth > limit {
            let reason = format!(
                "{}: an expression and its variables may nest at most {limit} deep",
                limits::OWN_LIMIT
            );
            return Err(self.too_deep.get_or_init(|| EvaluationError::Failed(reason)).clone());
        }
        self.deepest.update(|deepest| deepest.max(depth));
        Ok(depth)
    }
}

/// `variables`: each is evaluated on first use.
#[derive(Debug)]
struct PolicyVariables<'a>(Rc<Shared<'a>>);

impl<'a> Fields<'a> for PolicyVariables<'a> {
    fn names(&self) -> Vec<&'a str> {
        mainstay_request::steps(self.0.definitions.len() / 4);
        self.0.definitions.iter().map(|(name, _)| name.as_str()).collect()
    }

    fn field(&self, name: &str) -> Option<Outcome<'a>> {
        let shared = &self.0;
        if let Some((known, depth)) = shared.known.borrow().get(name) {
            return Some(shared.check_depth(*depth).and_then(|_| known.clone()));
        }
        mainstay_request::steps(shared.definitions.len() / 4);
        let (name, expression) = shared.definitions.iter().find(|(own, _)| own == name)?;
        let outer = shared.deepest.replace(shared.depth.get());
        let outcome = match expression.program() {
            Err(reason) => Err(EvaluationError::Failed(format!(
                "composited variable \"{name}\" fails to compile: {reason}"
            ))),
            Ok(program) => {
                let mut budget = Budget::new(limits::COST_PER_OBJECT);
                let value = shared.evaluate(program, &mut budget);
                let cost = limits::COST_PER_OBJECT - budget.left();
                shared.spent.set(shared.spent.get().saturating_add(cost));
                value.map_err(|error| {
                    EvaluationError::Failed(format!(
                        "composited variable \"{name}\" fails to evaluate: {error}"
                    ))
                })
            }
        };
        let depth = shared.deepest.get() - shared.depth.get();
        shared.deepest.update(|deepest| deepest.max(outer));
        shared.known.borrow_mut().insert(name, (outcome.clone(), depth));
        Some(outcome)
    }
}
