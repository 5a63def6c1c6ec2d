//! Expands macros into comprehensions, presence tests and bindings.

use super::{Macros, Parsed, Parser, Stop};
use crate::ast::{ACCUMULATOR, Comprehension, Expression, Kind, Literal, Select};
use crate::error::Issue;
use crate::limits;

/// A variable that nobody reads.
const UNUSED: &str = "#unused";
/// The list that `sortBy` sorts.
const SORTED: &str = "@__sortBy_input__";

impl Parser<'_> {
    /// Expands a call, or returns it unchanged if it is not a macro.
    pub(super) fn expand(
        &mut self,
        position: u32,
        function: &str,
        target: Option<Expression>,
        arguments: Vec<Expression>,
    ) -> Parsed<Expression> {
        let make = Maker(position);
        let macro_name = if self.macros == Macros::Off { "" } else { function };
        let expanded = match (macro_name, target, arguments.len()) {
            ("has", None, 1) => has(position, arguments),
            (_, None, _) => return Ok(Expression::call(position, function, arguments)),
            ("all" | "exists" | "exists_one" | "existsOne", Some(target), 2 | 3) => {
                make.quantifier(function, target, arguments)
            }
            ("map", Some(target), 2 | 3) => make.map(target, arguments),
            ("filter", Some(target), 2) => make.filter(target, arguments),
            ("transformList" | "transformMap" | "transformMapEntry", Some(target), 3 | 4) => {
                make.transform(function, target, arguments)
            }
            ("optMap" | "optFlatMap", Some(target), 2) => {
                self.count_copy(&target)?;
                make.optional(function, target, arguments)
            }
            ("sortBy", Some(target), 2) => make.sort_by(target, arguments),
            ("bind", Some(target), 3)
                if self.macros == Macros::WithBind
                    && matches!(&target.kind, Kind::Identifier(name) if &**name == "cel") =>
            {
                make.bind(arguments)
            }
            (_, Some(target), _) => {
                let mut all = vec![target];
                all.extend(arguments);
                return Ok(Expression::member_call(position, function, all));
            }
        };
        Ok(expanded.unwrap_or_else(|issue| {
            self.issues.push(issue);
            Expression::literal(position, Literal::Null)
        }))
    }

    fn count_copy(&mut self, copied: &Expression) -> Parsed<()> {
        self.copied += copied.nodes(limits::NODES);
        if self.copied < limits::NODES {
            return Ok(());
        }
        let message = format!("expression has more than {} parts", limits::NODES);
        self.issues.push(Issue { position: None, message });
        Err(Stop)
    }
}

type Expanded = Result<Expression, Issue>;

fn has(position: u32, mut arguments: Vec<Expression>) -> Expanded {
    let argument = arguments.remove(0);
    match argument.kind {
        Kind::Select(select) if !select.is_test => {
            let test = Select { is_test: true, ..*select };
            Ok(Expression::new(position, Kind::Select(Box::new(test))))
        }
        _ => Err(at(&argument, "invalid argument to has() macro")),
    }
}

fn at(expression: &Expression, message: impl Into<String>) -> Issue {
    Issue { position: Some(expression.position), message: message.into() }
}

/// The name that an argument is.
fn name(argument: &Expression, otherwise: &str) -> Result<Box<str>, Issue> {
    match &argument.kind {
        Kind::Identifier(name) if &**name == "__result__" => {
            Err(at(argument, "iteration variable overwrites accumulator variable"))
        }
        Kind::Identifier(name) => Ok(name.clone()),
        _ => Err(at(argument, otherwise)),
    }
}

/// The variables of a loop.
type Names = (Box<str>, Option<Box<str>>);

const SIMPLE: &str = "argument must be a simple name";
const IDENTIFIER: &str = "argument is not an identifier";

/// Builds nodes at the position of the macro.
#[derive(Clone, Copy)]
struct Maker(u32);

impl Maker {
    fn literal(self, literal: Literal) -> Expression {
        Expression::literal(self.0, literal)
    }

    fn accumulator(self) -> Expression {
        Expression::identifier(self.0, ACCUMULATOR)
    }

    fn call(self, function: &str, arguments: Vec<Expression>) -> Expression {
        Expression::call(self.0, function, arguments)
    }

    /// The accumulator and one more element.
    fn appended(self, element: Expression) -> Expression {
        self.call("_+_", vec![self.accumulator(), Expression::list(self.0, vec![element])])
    }

    /// A step that is left out where the filter says no.
    fn filtered(self, filter: Option<Expression>, step: Expression) -> Expression {
        match filter {
            Some(filter) => self.call("_?_:_", vec![filter, step, self.accumulator()]),
            None => step,
        }
    }

    /// A loop that goes over everything and gives its accumulator.
    fn collect(
        self,
        range: Expression,
        variables: Names,
        initial: Expression,
        step: Expression,
    ) -> Expression {
        let condition = self.literal(Literal::Bool(true));
        self.fold(range, variables, initial, condition, step, self.accumulator())
    }

    fn fold(
        self,
        range: Expression,
        (variable, second_variable): Names,
        initial: Expression,
        condition: Expression,
        step: Expression,
        result: Expression,
    ) -> Expression {
        let accumulator = ACCUMULATOR.into();
        let fold = Comprehension {
            range,
            variable,
            second_variable,
            accumulator,
            initial,
            condition,
            step,
            result,
        };
        Expression::new(self.0, Kind::Comprehension(Box::new(fold)))
    }

    /// `result` with a name for a value.
    fn binding(self, name: &str, value: Expression, result: Expression) -> Expression {
        let fold = Comprehension {
            range: Expression::list(self.0, Vec::new()),
            variable: UNUSED.into(),
            second_variable: None,
            accumulator: name.into(),
            initial: value,
            condition: self.literal(Literal::Bool(false)),
            step: Expression::identifier(self.0, name),
            result,
        };
        Expression::new(self.0, Kind::Comprehension(Box::new(fold)))
    }

    /// One or two variables at the start of the arguments, and what follows them.
    fn variables(
        self,
        arguments: Vec<Expression>,
        count: usize,
    ) -> Result<(Names, std::vec::IntoIter<Expression>), Issue> {
        let mut arguments = arguments.into_iter();
        let first = arguments.as_slice().first().map_or(Ok("".into()), |one| name(one, SIMPLE))?;
        arguments.next();
        if count == 1 {
            return Ok(((first, None), arguments));
        }
        let Some(argument) = arguments.next() else { return Ok(((first, None), arguments)) };
        let second = name(&argument, SIMPLE)?;
        if first == second {
            return Err(at(&argument, format!("duplicate variable name: {first}")));
        }
        Ok(((first, Some(second)), arguments))
    }

    fn quantifier(self, kind: &str, target: Expression, arguments: Vec<Expression>) -> Expanded {
        let count = arguments.len() - 1;
        let (variables, mut rest) = self.variables(arguments, count)?;
        let predicate = rest.next().unwrap_or_else(|| self.literal(Literal::Null));
        let all = self.accumulator();
        let (initial, condition, step, result) = match kind {
            "all" => (
                Literal::Bool(true),
                self.call("@not_strictly_false", vec![self.accumulator()]),
                self.call("_&&_", vec![self.accumulator(), predicate]),
                all,
            ),
            "exists" => {
                let not = self.call("!_", vec![self.accumulator()]);
                (
                    Literal::Bool(false),
                    self.call("@not_strictly_false", vec![not]),
                    self.call("_||_", vec![self.accumulator(), predicate]),
                    all,
                )
            }
            _ => {
                let one = || self.literal(Literal::Int(1));
                let more = self.call("_+_", vec![self.accumulator(), one()]);
                (
                    Literal::Int(0),
                    self.literal(Literal::Bool(true)),
                    self.filtered(Some(predicate), more),
                    self.call("_==_", vec![all, one()]),
                )
            }
        };
        Ok(self.fold(target, variables, self.literal(initial), condition, step, result))
    }

    fn map(self, target: Expression, mut arguments: Vec<Expression>) -> Expanded {
        let variable = name(&arguments[0], IDENTIFIER)?;
        let transform = arguments.pop().unwrap_or_else(|| self.literal(Literal::Null));
        let filter = if arguments.len() == 2 { arguments.pop() } else { None };
        let step = self.filtered(filter, self.appended(transform));
        Ok(self.collect(target, (variable, None), Expression::list(self.0, Vec::new()), step))
    }

    fn filter(self, target: Expression, mut arguments: Vec<Expression>) -> Expanded {
        let variable = name(&arguments[0], IDENTIFIER)?;
        let filter = arguments.pop();
        let element = arguments.remove(0);
        let step = self.filtered(filter, self.appended(element));
        Ok(self.collect(target, (variable, None), Expression::list(self.0, Vec::new()), step))
    }

    fn transform(self, kind: &str, target: Expression, arguments: Vec<Expression>) -> Expanded {
        let (variables, rest) = self.variables(arguments, 2)?;
        let mut rest: Vec<Expression> = rest.collect();
        let transform = rest.pop().unwrap_or_else(|| self.literal(Literal::Null));
        let filter = rest.pop();
        if kind == "transformList" {
            let step = self.filtered(filter, self.appended(transform));
            return Ok(self.collect(target, variables, Expression::list(self.0, Vec::new()), step));
        }
        let insert = match kind {
            "transformMap" => {
                let key = Expression::identifier(self.0, &variables.0);
                self.call("cel.@mapInsert", vec![self.accumulator(), key, transform])
            }
            _ => self.call("cel.@mapInsert", vec![self.accumulator(), transform]),
        };
        let empty = Expression::new(self.0, Kind::Map(Box::new([])));
        Ok(self.collect(target, variables, empty, self.filtered(filter, insert)))
    }

    /// Expands `optMap` and `optFlatMap`.
    fn optional(self, kind: &str, target: Expression, mut arguments: Vec<Expression>) -> Expanded {
        let simple = format!("{kind}() variable name must be a simple identifier");
        let Kind::Identifier(variable) = &arguments[0].kind else {
            return Err(at(&arguments[0], simple));
        };
        let variable = variable.clone();
        let body = arguments.remove(1);
        let value = Expression::member_call(self.0, "value", vec![target.clone()]);
        let mut bound = self.binding(&variable, value, body);
        if kind == "optMap" {
            bound = self.call("optional.of", vec![bound]);
        }
        let has_value = Expression::member_call(self.0, "hasValue", vec![target]);
        let none = self.call("optional.none", Vec::new());
        Ok(self.call("_?_:_", vec![has_value, bound, none]))
    }

    fn sort_by(self, target: Expression, arguments: Vec<Expression>) -> Expanded {
        if matches!(&target.kind, Kind::Literal(_) | Kind::Map(_) | Kind::Structure(_)) {
            let message = "sortBy can only be applied to a list, identifier, comprehension, call or select expression";
            return Err(at(&target, message));
        }
        let input = || Expression::identifier(self.0, SORTED);
        let keys = self.map(input(), arguments)?;
        let sorted = Expression::member_call(self.0, "@sortByAssociatedKeys", vec![input(), keys]);
        Ok(self.binding(SORTED, target, sorted))
    }

    /// `cel.bind(name, value, result)`.
    fn bind(self, mut arguments: Vec<Expression>) -> Expanded {
        let Kind::Identifier(variable) = &arguments[0].kind else {
            let message = "cel.bind() variable names must be simple identifiers";
            return Err(at(&arguments[0], message));
        };
        let variable = variable.clone();
        let result = arguments.remove(2);
        let value = arguments.remove(1);
        Ok(self.binding(&variable, value, result))
    }
}
