//! Compiled expressions.

use crate::ast::{Call, Expression, Kind, Literal};
use crate::cost::call::CallCost;
use crate::environment::Environment;
use crate::error::{CompileErrors, EvaluationError, Issue};
use crate::evaluate::{Budget, Evaluation, Operation, Tools, Variables};
use crate::types::Type;
use crate::value::Outcome;
use crate::{check, cost, library, limits, parse, pattern, types};

/// A compiled expression. It can be shared by threads; its values can't.
#[derive(Debug)]
pub struct Program {
    tree: Expression,
    max_cost: u64,
    depth: u32,
}

/// Reads and checks an expression.
pub fn compile(source: &str, environment: &Environment) -> Result<Program, CompileErrors> {
    mainstay_request::steps(source.len());
    let wrong = |issues| CompileErrors::new(source, issues);
    let mut tree = parse::parse(source, environment.has_bind).map_err(wrong)?;
    if !environment.has_escaped_fields() {
        parse::refuse_escaped_fields(source).map_err(wrong)?;
    }
    check::check(&mut tree, environment).map_err(wrong)?;
    let depth = tree.value_nesting().max(tree.depth.into());
    if depth > limits::PROGRAM_DEPTH {
        let message = format!(
            "{}: values may nest at most {} deep",
            limits::OWN_LIMIT,
            limits::PROGRAM_DEPTH
        );
        return Err(wrong(vec![Issue { position: None, message }]));
    }
    let max_cost = cost::estimate(&tree, environment);
    prepare(&mut tree).map_err(|detail| CompileErrors::of_constant(source, detail))?;
    let program = Program { tree, max_cost, depth };
    program.check_constants().map_err(|detail| CompileErrors::of_constant(source, detail))?;
    Ok(program)
}

impl Program {
    /// The type of its value.
    pub fn of(&self) -> &Type {
        &self.tree.of
    }

    /// The most that an evaluation can cost, as far as the sizes of values are known.
    pub fn max_cost(&self) -> u64 {
        self.max_cost
    }

    /// How deeply it recurses when it is evaluated, or when its value is freed.
    pub fn depth(&self) -> u32 {
        self.depth
    }

    /// Whether a variable is used.
    pub fn uses(&self, name: &str) -> bool {
        let mut waiting = vec![&self.tree];
        while let Some(next) = waiting.pop() {
            if matches!(&next.kind, Kind::Identifier(own) if **own == *name) {
                return true;
            }
            waiting.extend(next.children());
        }
        false
    }

    /// Evaluates the expression. Its cost is limited to [`limits::COST_PER_CALL`] and deducted from
    /// the budget.
    pub fn evaluate<'a>(&'a self, variables: &Variables<'a>, budget: &mut Budget) -> Outcome<'a> {
        let tools = Tools::new(limits::COST_PER_CALL.min(budget.left()));
        let mut evaluation = Evaluation::new(variables, tools);
        let outcome = evaluation.value(&self.tree);
        let is_enough = budget.spend(evaluation.tools.meter.cost);
        if is_enough { outcome } else { Err(EvaluationError::BudgetExceeded) }
    }

    /// Evaluates conversions of literals, so that their failures are compilation errors.
    fn check_constants(&self) -> Result<(), String> {
        let variables = Variables::new();
        let mut waiting = vec![&self.tree];
        while let Some(next) = waiting.pop() {
            if next.is_constant && matches!(next.kind, Kind::Call(_)) {
                let tools = Tools::new(limits::COST_PER_CALL);
                let outcome = Evaluation::new(&variables, tools).value(next);
                outcome.map_err(|error| error.to_string())?;
            }
            waiting.extend(next.children());
        }
        Ok(())
    }
}

/// Functions whose value is known when that of their argument is.
const CONVERSIONS: [&str; 10] =
    ["bool", "bytes", "double", "duration", "dyn", "int", "string", "timestamp", "type", "uint"];

/// Resolves operations, marks constant subtrees and validates literal patterns.
fn prepare(expression: &mut Expression) -> Result<(), String> {
    for child in expression.children_mut() {
        prepare(child)?;
    }
    let all_constant = expression.children().iter().all(|child| child.is_constant);
    expression.is_constant = match &mut expression.kind {
        Kind::Literal(_) => true,
        Kind::Identifier(name) => {
            matches!(expression.of, Type::Type(_)) && types::named(name).is_some()
        }
        Kind::List(elements) => all_constant && elements.iter().all(|one| !one.is_optional),
        Kind::Map(entries) => all_constant && entries.iter().all(|one| !one.is_optional),
        Kind::Call(call) => {
            call.operation = operation(call)?;
            if matches!(&*call.function, "matches" | "find" | "findAll") {
                check_pattern(call)?;
            }
            all_constant && call.arguments.len() == 1 && CONVERSIONS.contains(&&*call.function)
        }
        _ => false,
    };
    Ok(())
}

fn check_pattern(call: &Call) -> Result<(), String> {
    let mut argument = call.arguments.get(1);
    while let Some(Kind::Call(inner)) = argument.map(|argument| &argument.kind)
        && &*inner.function == "dyn"
    {
        argument = inner.arguments.first();
    }
    if let Some(Kind::Literal(Literal::String(text))) = argument.map(|argument| &argument.kind) {
        pattern::validate(text)?;
    }
    Ok(())
}

fn operation(call: &Call) -> Result<Operation, String> {
    Ok(match &*call.function {
        "_?_:_" => Operation::Conditional,
        "_&&_" => Operation::And,
        "_||_" => Operation::Or,
        "@not_strictly_false" => Operation::NotStrictlyFalse,
        "_[_]" => Operation::Index,
        "_[?_]" => Operation::OptionalIndex,
        "_?._" => Operation::OptionalField,
        "or" | "orValue" => Operation::Otherwise,
        name => {
            let function = library::overloaded(call).or_else(|| library::function(name));
            let function = function.ok_or_else(|| format!("no such function: {name}"))?;
            Operation::Function(function, CallCost::new(call))
        }
    })
}
