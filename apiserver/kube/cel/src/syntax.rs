//! The form of an expression that is never checked or evaluated, such as a shard selector.

use crate::ast::{Expression, Kind, Literal};
use crate::parse::{Macros, parse_with};

/// A node of a syntax tree in which macros are ordinary calls.
#[derive(Debug)]
pub enum Syntax {
    /// A function or an operator such as `_||_`, and its arguments without the receiver.
    Call(Box<str>, Vec<Syntax>),
    Identifier(Box<str>),
    /// An operand and its field.
    Select(Box<Syntax>, Box<str>),
    String(Box<str>),
    /// Another literal, with the name of its type in Go.
    Literal(&'static str),
    List,
    Map,
    Structure,
}

impl Syntax {
    /// Fails with the message of the first error.
    pub fn parse(source: &str) -> Result<Syntax, String> {
        match parse_with(source, Macros::Off) {
            Ok(tree) => Ok(Syntax::of(tree)),
            Err(issues) => {
                Err(issues.into_iter().next().map(|issue| issue.message).unwrap_or_default())
            }
        }
    }

    /// The parser has limited the depth.
    fn of(expression: Expression) -> Syntax {
        mainstay_request::step();
        match expression.kind {
            Kind::Call(call) => {
                let call = *call;
                let arguments = call.arguments.into_iter().skip(usize::from(call.is_member));
                Syntax::Call(call.function, arguments.map(Syntax::of).collect())
            }
            Kind::Identifier(name) => Syntax::Identifier(name),
            Kind::Select(select) => {
                let select = *select;
                Syntax::Select(Box::new(Syntax::of(select.operand)), select.field)
            }
            Kind::Literal(Literal::String(text)) => Syntax::String(text),
            Kind::Literal(Literal::Null) => Syntax::Literal("structpb.NullValue"),
            Kind::Literal(Literal::Bool(_)) => Syntax::Literal("bool"),
            Kind::Literal(Literal::Int(_)) => Syntax::Literal("int64"),
            Kind::Literal(Literal::Uint(_)) => Syntax::Literal("uint64"),
            Kind::Literal(Literal::Double(_)) => Syntax::Literal("float64"),
            Kind::Literal(Literal::Bytes(_)) => Syntax::Literal("[]uint8"),
            Kind::List(_) => Syntax::List,
            Kind::Map(_) => Syntax::Map,
            Kind::Structure(_) => Syntax::Structure,
            Kind::Comprehension(_) => unreachable!("only macros make one"),
        }
    }

    /// The number by which cel-go's messages name the kind of this node.
    pub fn kind_number(&self) -> u8 {
        match self {
            Syntax::Call(..) => 1,
            Syntax::Identifier(_) => 3,
            Syntax::List => 4,
            Syntax::String(_) | Syntax::Literal(_) => 5,
            Syntax::Map => 6,
            Syntax::Select(..) => 7,
            Syntax::Structure => 8,
        }
    }
}
