//! The parser's output types: a [`Node`], which keeps the details that error messages need, or a
//! [`Value`].

use std::borrow::Cow;
use std::vec::Drain;

use crate::node::{Node, number};
use crate::{Text, Value};

/// Builds a document bottom-up.
pub trait Tree<'a>: Sized {
    /// The name of an object's member.
    type Name;

    fn null() -> Self;
    fn boolean(value: bool) -> Self;
    fn number(digits: Cow<'a, str>) -> Self;
    fn string(text: Cow<'a, str>) -> Self;
    fn list(elements: Drain<'_, Self>) -> Self;
    fn name(text: Cow<'a, str>) -> Self::Name;
    /// In the document's order; a name may come twice.
    fn object(members: Drain<'_, (Self::Name, Self)>) -> Self;
}

impl<'a> Tree<'a> for Node<'a> {
    type Name = Cow<'a, str>;

    fn null() -> Self {
        Node::Null
    }

    fn boolean(value: bool) -> Self {
        Node::Boolean(value)
    }

    fn number(digits: Cow<'a, str>) -> Self {
        Node::Number(digits)
    }

    fn string(text: Cow<'a, str>) -> Self {
        Node::String(text)
    }

    fn list(elements: Drain<'_, Self>) -> Self {
        Node::List(elements.collect())
    }

    fn name(text: Cow<'a, str>) -> Cow<'a, str> {
        text
    }

    fn object(members: Drain<'_, (Cow<'a, str>, Self)>) -> Self {
        Node::Object(members.collect())
    }
}

/// The same as [`Node::into_value`] gives.
impl Tree<'_> for Value {
    type Name = Text;

    fn null() -> Self {
        Value::Null
    }

    fn boolean(value: bool) -> Self {
        Value::Bool(value)
    }

    fn number(digits: Cow<'_, str>) -> Self {
        number(&digits).map_or(Value::Null, Value::Number)
    }

    fn string(text: Cow<'_, str>) -> Self {
        Value::String(text.into())
    }

    fn list(elements: Drain<'_, Self>) -> Self {
        Value::Array(elements.collect())
    }

    fn name(text: Cow<'_, str>) -> Text {
        text.into()
    }

    fn object(members: Drain<'_, (Text, Self)>) -> Self {
        Value::Object(members.collect())
    }
}
