//! Run-time values. Objects are not copied: a value borrows their JSON and converts only what the
//! expression accesses.

mod compare;
mod index;
mod json;
mod list;
mod map;
mod text;

use std::net::IpAddr;
use std::rc::Rc;

use mainstay_json::Value as Json;
use time::OffsetDateTime;

pub(crate) use self::compare::{compare, equal};
pub(crate) use self::index::Index;
pub(crate) use self::json::from_json;
pub use self::json::typed;
pub use self::list::List;
pub use self::map::{Fields, Key, Map};
pub use self::text::Text;
use crate::declared::Structure;
use crate::error::EvaluationError;
use crate::library::authorizer::{Decision, GroupCheck, Identity, PathCheck, ResourceCheck};
use crate::library::formats::Format;
use crate::library::network::Cidr;
use crate::library::semver::Semver;
use crate::library::url::Url;
use crate::quantity::Quantity;
use crate::types::{Named, Type};

/// What an evaluation gives.
pub type Outcome<'a> = Result<Value<'a>, EvaluationError>;

/// A value. Cloning one is cheap: what is large is shared.
#[derive(Debug, Clone)]
pub enum Value<'a> {
    Null,
    Bool(bool),
    Int(i64),
    Uint(u64),
    Double(f64),
    String(Text<'a>),
    Bytes(Rc<[u8]>),
    Timestamp(OffsetDateTime),
    /// In nanoseconds.
    Duration(i64),
    List(List<'a>),
    Map(Map<'a>),
    Optional(Option<Rc<Value<'a>>>),
    Type(Rc<Type>),
    /// `Object{}` or `JSONPatch{}`, as mutating policies make them.
    Structure(Rc<Made<'a>>),
    /// A part of an object without a schema. It can only be compared.
    Unknown(&'a Json),
    Ip(IpAddr),
    Cidr(Cidr),
    Url(Rc<Url>),
    Quantity(Rc<Quantity>),
    Semver(Rc<Semver>),
    Format(&'static Format),
    Authorizer(Identity<'a>),
    PathCheck(Rc<PathCheck<'a>>),
    GroupCheck(Rc<GroupCheck<'a>>),
    ResourceCheck(Rc<ResourceCheck<'a>>),
    Decision(Rc<Decision>),
}

/// An object that an expression made.
#[derive(Debug)]
pub struct Made<'a> {
    pub(crate) of: std::sync::Arc<Structure>,
    pub(crate) fields: Vec<(Box<str>, Value<'a>)>,
}

impl<'a> Made<'a> {
    /// The name of its type.
    pub fn name(&self) -> &str {
        self.of.name()
    }

    pub fn fields(&self) -> impl Iterator<Item = (&str, &Value<'a>)> {
        self.fields.iter().map(|(name, value)| (&**name, value))
    }

    pub fn field(&self, name: &str) -> Option<&Value<'a>> {
        self.fields.iter().find(|(own, _)| **own == *name).map(|(_, value)| value)
    }
}

impl<'a> Value<'a> {
    pub fn text(text: impl Into<Text<'a>>) -> Value<'a> {
        Value::String(text.into())
    }

    pub fn list(elements: Vec<Value<'a>>) -> Value<'a> {
        Value::List(List::made(elements))
    }

    /// Borrows JSON as a dynamically typed value.
    pub fn json(json: &'a Json) -> Value<'a> {
        from_json(json)
    }

    pub fn as_bool(&self) -> Option<bool> {
        match self {
            Value::Bool(value) => Some(*value),
            _ => None,
        }
    }

    pub fn as_str(&self) -> Option<&str> {
        match self {
            Value::String(text) => Some(text),
            _ => None,
        }
    }

    pub(crate) fn some(value: Value<'a>) -> Value<'a> {
        Value::Optional(Some(Rc::new(value)))
    }

    /// The type as `type(x)` gives it.
    pub(crate) fn type_of(&self) -> Type {
        match self {
            Value::Null => Type::Null,
            Value::Bool(_) => Type::Bool,
            Value::Int(_) => Type::Int,
            Value::Uint(_) => Type::Uint,
            Value::Double(_) => Type::Double,
            Value::String(_) => Type::String,
            Value::Bytes(_) => Type::Bytes,
            Value::Timestamp(_) => Type::Timestamp,
            Value::Duration(_) => Type::Duration,
            Value::List(_) => Type::list(Type::Dyn),
            Value::Map(_) => Type::map(Type::Dyn, Type::Dyn),
            Value::Optional(_) => Type::optional(Type::Dyn),
            Value::Type(_) => Type::Type(Type::Dyn.into()),
            Value::Structure(made) => Type::Structure(made.of.clone()),
            Value::Unknown(_) => Type::Dyn,
            Value::Ip(_) => Type::Named(Named::Ip),
            Value::Cidr(_) => Type::Named(Named::Cidr),
            Value::Url(_) => Type::Named(Named::Url),
            Value::Quantity(_) => Type::Named(Named::Quantity),
            Value::Semver(_) => Type::Named(Named::Semver),
            Value::Format(_) => Type::Named(Named::Format),
            Value::Authorizer(_) => Type::Named(Named::Authorizer),
            Value::PathCheck(_) => Type::Named(Named::PathCheck),
            Value::GroupCheck(_) => Type::Named(Named::GroupCheck),
            Value::ResourceCheck(_) => Type::Named(Named::ResourceCheck),
            Value::Decision(_) => Type::Named(Named::Decision),
        }
    }

    /// Characters, bytes, elements or entries; 1 for what has none of them. Costs depend on it.
    pub(crate) fn size(&self) -> u64 {
        match self {
            Value::String(text) => text.chars().count() as u64,
            Value::Bytes(bytes) => bytes.len() as u64,
            Value::List(list) => list.len() as u64,
            Value::Map(map) => map.len() as u64,
            Value::Optional(Some(value)) => value.size(),
            Value::Ip(IpAddr::V4(_)) => 4,
            Value::Ip(IpAddr::V6(_)) => 16,
            Value::Cidr(cidr) => u64::from(cidr.prefix_length.div_ceil(8)),
            _ => 1,
        }
    }

    /// Whether it is what `optional.ofNonZeroValue` leaves out.
    pub(crate) fn is_zero(&self) -> bool {
        match self {
            Value::Null | Value::Optional(None) => true,
            Value::Bool(value) => !value,
            Value::Int(value) | Value::Duration(value) => *value == 0,
            Value::Uint(value) => *value == 0,
            Value::Timestamp(at) => crate::library::time::is_zero(*at),
            Value::Double(value) => *value == 0.0,
            Value::String(text) => text.is_empty(),
            Value::Bytes(bytes) => bytes.is_empty(),
            Value::List(list) => list.is_empty(),
            Value::Map(map) => map.is_empty(),
            Value::Structure(made) => made.fields.is_empty(),
            _ => false,
        }
    }
}
