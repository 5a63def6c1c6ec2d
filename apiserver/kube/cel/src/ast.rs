//! The syntax tree, after macros have been expanded into plain nodes and [`Comprehension`]s.

use crate::evaluate::Operation;
use crate::functions::Overload;
use crate::types::Type;

/// The accumulator of comprehensions that macros make. Nobody can write this name.
pub(crate) const ACCUMULATOR: &str = "@result";

#[derive(Debug, Clone)]
pub(crate) struct Expression {
    /// The offset in characters from the start of the source, for errors.
    pub(crate) position: u32,
    /// The depth of this subtree.
    pub(crate) depth: u16,
    /// The subtree has only literals and conversions of them.
    pub(crate) is_constant: bool,
    pub(crate) kind: Kind,
    /// The type inferred by the checker.
    pub(crate) of: Type,
}

#[derive(Debug, Clone)]
pub(crate) enum Kind {
    Literal(Literal),
    Identifier(Box<str>),
    Select(Box<Select>),
    Call(Box<Call>),
    List(Box<[Element]>),
    Map(Box<[Entry]>),
    Structure(Box<Structure>),
    Comprehension(Box<Comprehension>),
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Literal {
    Null,
    Bool(bool),
    Int(i64),
    Uint(u64),
    Double(f64),
    String(Box<str>),
    Bytes(Box<[u8]>),
}

/// `operand.field`, and `has(operand.field)`.
#[derive(Debug, Clone)]
pub(crate) struct Select {
    pub(crate) operand: Expression,
    pub(crate) field: Box<str>,
    pub(crate) is_test: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Call {
    pub(crate) function: Box<str>,
    /// The first argument is the receiver.
    pub(crate) is_member: bool,
    pub(crate) arguments: Vec<Expression>,
    /// The overloads that the checker found applicable.
    pub(crate) overloads: Vec<&'static Overload>,
    pub(crate) operation: Operation,
    /// The minor release of its environment; the checker sets it.
    pub(crate) minor: u8,
}

impl Call {
    fn new(function: &str, is_member: bool, arguments: Vec<Expression>) -> Call {
        let operation = Operation::Unknown;
        Call {
            function: function.into(),
            is_member,
            arguments,
            overloads: Vec::new(),
            minor: 0,
            operation,
        }
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Element {
    pub(crate) value: Expression,
    pub(crate) is_optional: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Entry {
    pub(crate) key: Expression,
    pub(crate) value: Expression,
    pub(crate) is_optional: bool,
}

/// `Name{field: value}`.
#[derive(Debug, Clone)]
pub(crate) struct Structure {
    pub(crate) name: Box<str>,
    pub(crate) fields: Vec<Field>,
}

#[derive(Debug, Clone)]
pub(crate) struct Field {
    pub(crate) position: u32,
    pub(crate) name: Box<str>,
    pub(crate) value: Expression,
    pub(crate) is_optional: bool,
}

/// A loop over a list or a map: `accumulator = initial; for variable in range { if !condition
/// { break }; accumulator = step }; result`.
#[derive(Debug, Clone)]
pub(crate) struct Comprehension {
    pub(crate) range: Expression,
    pub(crate) variable: Box<str>,
    pub(crate) second_variable: Option<Box<str>>,
    pub(crate) accumulator: Box<str>,
    pub(crate) initial: Expression,
    pub(crate) condition: Expression,
    pub(crate) step: Expression,
    pub(crate) result: Expression,
}

impl Comprehension {
    /// Whether this only binds a name to a value: its range is empty.
    pub(crate) fn is_binding(&self) -> bool {
        self.accumulator.as_ref() != ACCUMULATOR
            && matches!(&self.range.kind, Kind::List(elements) if elements.is_empty())
            && matches!(&self.condition.kind, Kind::Literal(Literal::Bool(false)))
    }
}

impl Expression {
    pub(crate) fn new(position: u32, kind: Kind) -> Expression {
        let mut expression =
            Expression { position, depth: 0, is_constant: false, kind, of: Type::Dyn };
        let below = expression.children().iter().map(|child| child.depth).max();
        expression.depth = below.unwrap_or(0).saturating_add(1);
        expression
    }

    pub(crate) fn identifier(position: u32, name: &str) -> Expression {
        Expression::new(position, Kind::Identifier(name.into()))
    }

    pub(crate) fn literal(position: u32, literal: Literal) -> Expression {
        Expression::new(position, Kind::Literal(literal))
    }

    pub(crate) fn call(position: u32, function: &str, arguments: Vec<Expression>) -> Expression {
        let call = Call::new(function, false, arguments);
        Expression::new(position, Kind::Call(Box::new(call)))
    }

    /// A call whose first argument is the receiver.
    pub(crate) fn member_call(
        position: u32,
        function: &str,
        arguments: Vec<Expression>,
    ) -> Expression {
        let call = Call::new(function, true, arguments);
        Expression::new(position, Kind::Call(Box::new(call)))
    }

    pub(crate) fn list(position: u32, values: Vec<Expression>) -> Expression {
        let element = |value| Element { value, is_optional: false };
        Expression::new(position, Kind::List(values.into_iter().map(element).collect()))
    }

    /// The number of nodes in this subtree, counted up to `bound`.
    pub(crate) fn nodes(&self, bound: u32) -> u32 {
        let mut waiting = vec![self];
        let mut count = 0;
        while let Some(next) = waiting.pop() {
            count += 1;
            if count >= bound {
                break;
            }
            waiting.extend(next.children());
        }
        count
    }

    /// The direct children, mutably.
    pub(crate) fn children_mut(&mut self) -> Vec<&mut Expression> {
        mainstay_request::step();
        match &mut self.kind {
            Kind::Literal(_) | Kind::Identifier(_) => Vec::new(),
            Kind::Select(select) => vec![&mut select.operand],
            Kind::Call(call) => call.arguments.iter_mut().collect(),
            Kind::List(elements) => elements.iter_mut().map(|one| &mut one.value).collect(),
            Kind::Map(entries) => {
                entries.iter_mut().flat_map(|entry| [&mut entry.key, &mut entry.value]).collect()
            }
            Kind::Structure(structure) => {
                structure.fields.iter_mut().map(|field| &mut field.value).collect()
            }
            Kind::Comprehension(fold) => vec![
                &mut fold.range,
                &mut fold.initial,
                &mut fold.condition,
                &mut fold.step,
                &mut fold.result,
            ],
        }
    }

    /// How many levels the values of this subtree can nest around those of its variables. It can exceed
    /// the depth, since a loop wraps the elements that the loop before it has wrapped.
    pub(crate) fn value_nesting(&self) -> u32 {
        let own = match &self.kind {
            Kind::Comprehension(fold) => {
                let body = [&fold.condition, &fold.step].map(Expression::value_nesting);
                let input = [&fold.range, &fold.initial].map(Expression::value_nesting);
                return input[0].max(input[1]) + body[0].max(body[1]) + fold.result.value_nesting();
            }
            Kind::List(_) | Kind::Map(_) | Kind::Structure(_) => 1,
            // An operator wraps nothing.
            Kind::Call(call) => u32::from(!call.function.starts_with('_')),
            Kind::Literal(_) | Kind::Identifier(_) | Kind::Select(_) => 0,
        };
        own + self.children().into_iter().map(Expression::value_nesting).max().unwrap_or(0)
    }

    /// The direct children.
    pub(crate) fn children(&self) -> Vec<&Expression> {
        mainstay_request::step();
        match &self.kind {
            Kind::Literal(_) | Kind::Identifier(_) => Vec::new(),
            Kind::Select(select) => vec![&select.operand],
            Kind::Call(call) => call.arguments.iter().collect(),
            Kind::List(elements) => elements.iter().map(|element| &element.value).collect(),
            Kind::Map(entries) => {
                entries.iter().flat_map(|entry| [&entry.key, &entry.value]).collect()
            }
            Kind::Structure(structure) => structure.fields.iter().map(|f| &f.value).collect(),
            Kind::Comprehension(fold) => {
                vec![&fold.range, &fold.initial, &fold.condition, &fold.step, &fold.result]
            }
        }
    }
}
