//! CEL types.

use std::fmt;
use std::sync::Arc;

use crate::declared::Structure;

#[derive(Debug, Clone, PartialEq)]
pub enum Type {
    /// Any type, checked at run time.
    Dyn,
    Null,
    Bool,
    Int,
    Uint,
    Double,
    String,
    Bytes,
    Timestamp,
    Duration,
    List(Arc<Type>),
    /// Of keys and values.
    Map(Arc<(Type, Type)>),
    Optional(Arc<Type>),
    /// A type as a value.
    Type(Arc<Type>),
    /// An object with declared fields.
    Structure(Arc<Structure>),
    /// A type of the Kubernetes libraries.
    Named(Named),
    /// The type of a node whose error has been reported.
    Error,
    /// A type variable of the checker.
    Variable(u32),
    /// A type parameter in a function signature.
    Parameter(char),
}

/// Types of Kubernetes' libraries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Named {
    Ip,
    Cidr,
    Url,
    Quantity,
    Semver,
    Format,
    Authorizer,
    PathCheck,
    GroupCheck,
    ResourceCheck,
    Decision,
}

impl Named {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Named::Ip => "net.IP",
            Named::Cidr => "net.CIDR",
            Named::Url => "kubernetes.URL",
            Named::Quantity => "kubernetes.Quantity",
            Named::Semver => "kubernetes.Semver",
            Named::Format => "kubernetes.NamedFormat",
            Named::Authorizer => "kubernetes.authorization.Authorizer",
            Named::PathCheck => "kubernetes.authorization.PathCheck",
            Named::GroupCheck => "kubernetes.authorization.GroupCheck",
            Named::ResourceCheck => "kubernetes.authorization.ResourceCheck",
            Named::Decision => "kubernetes.authorization.Decision",
        }
    }
}

impl Type {
    pub fn list(of: Type) -> Type {
        Type::List(Arc::new(of))
    }

    pub fn map(keys: Type, values: Type) -> Type {
        Type::Map(Arc::new((keys, values)))
    }

    pub(crate) fn optional(of: Type) -> Type {
        Type::Optional(Arc::new(of))
    }

    pub(crate) fn is_dyn_or_error(&self) -> bool {
        matches!(self, Type::Dyn | Type::Error)
    }

    /// The types that this one is made of.
    pub(crate) fn parts(&self) -> Vec<&Type> {
        match self {
            Type::List(of) | Type::Optional(of) | Type::Type(of) => vec![of],
            Type::Map(of) => vec![&of.0, &of.1],
            _ => Vec::new(),
        }
    }

    /// Whether it is made of more types than a bound.
    pub(crate) fn is_larger_than(&self, bound: u32) -> bool {
        let mut waiting = vec![self];
        let mut count = 0;
        while let Some(next) = waiting.pop() {
            count += 1;
            if count > bound {
                return true;
            }
            waiting.extend(next.parts());
        }
        false
    }

    /// The value that names this type, as `type(x)` gives it.
    pub(crate) fn runtime_name(&self) -> String {
        match self {
            Type::Null => "null_type".to_owned(),
            Type::Timestamp => "google.protobuf.Timestamp".to_owned(),
            Type::Duration => "google.protobuf.Duration".to_owned(),
            Type::List(_) => "list".to_owned(),
            Type::Map(_) => "map".to_owned(),
            Type::Optional(_) => "optional_type".to_owned(),
            Type::Type(_) => "type".to_owned(),
            other => other.to_string(),
        }
    }
}

/// As messages name it.
impl fmt::Display for Type {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let simple = match self {
            Type::List(of) => return write!(formatter, "list({of})"),
            Type::Map(of) => return write!(formatter, "map({}, {})", of.0, of.1),
            Type::Optional(of) => return write!(formatter, "optional_type({of})"),
            Type::Type(of) => return write!(formatter, "type({of})"),
            Type::Structure(structure) => structure.name(),
            Type::Named(named) => named.name(),
            Type::Variable(number) => return write!(formatter, "_var{number}"),
            Type::Parameter(letter) => return write!(formatter, "{letter}"),
            Type::Dyn => "dyn",
            Type::Null => "null",
            Type::Bool => "bool",
            Type::Int => "int",
            Type::Uint => "uint",
            Type::Double => "double",
            Type::String => "string",
            Type::Bytes => "bytes",
            Type::Timestamp => "timestamp",
            Type::Duration => "duration",
            Type::Error => "!error!",
        };
        formatter.write_str(simple)
    }
}

/// The types that have a name in expressions.
pub(crate) fn named(name: &str) -> Option<Type> {
    Some(match name {
        "bool" => Type::Bool,
        "bytes" => Type::Bytes,
        "double" => Type::Double,
        "int" => Type::Int,
        "uint" => Type::Uint,
        "string" => Type::String,
        "list" => Type::list(Type::Dyn),
        "map" => Type::map(Type::Dyn, Type::Dyn),
        "null_type" => Type::Null,
        "type" => Type::Type(Arc::new(Type::Dyn)),
        "optional_type" => Type::optional(Type::Dyn),
        "google.protobuf.Timestamp" => Type::Timestamp,
        "google.protobuf.Duration" => Type::Duration,
        "net.IP" => Type::Named(Named::Ip),
        "net.CIDR" => Type::Named(Named::Cidr),
        _ => return None,
    })
}
