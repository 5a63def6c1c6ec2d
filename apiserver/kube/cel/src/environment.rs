//! The variables and language options of an expression.

use std::sync::Arc;

use crate::declared::{Declared, Structure};
use crate::types::Type;

/// The variables of an expression, and which parts of the language it may use.
#[derive(Debug, Clone)]
pub struct Environment {
    variables: Vec<Variable>,
    pub(crate) has_bind: bool,
    pub(crate) has_patches: bool,
    /// The minor release of Kubernetes.
    pub(crate) minor: u8,
    is_stored: bool,
}

impl Default for Environment {
    fn default() -> Environment {
        Environment::of_release(36)
    }
}

/// The minor release of Kubernetes that added a function, or 0 for one before 1.34.
fn added_in(function: &str) -> u8 {
    match function {
        "distinct"
        | "flatten"
        | "lists.range"
        | "reverse"
        | "slice"
        | "sort"
        | "@sortByAssociatedKeys" => 34,
        "includes" => 37,
        "isMask" => 38,
        _ => 0,
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Variable {
    name: String,
    pub(crate) of: Type,
    /// The declaration with its size bounds, if it comes from a schema.
    pub(crate) declared: Option<Arc<Declared>>,
}

impl Environment {
    /// The language of Kubernetes 1.36, without variables.
    pub fn new() -> Environment {
        Environment::default()
    }

    /// The language of new expressions in a minor release of Kubernetes. It has the functions of the release
    /// before, so that a cluster can go back to that.
    pub fn of_release(minor: u8) -> Environment {
        Environment {
            variables: Vec::new(),
            has_bind: false,
            has_patches: false,
            minor,
            is_stored: false,
        }
    }

    /// Allows the functions and syntax of all releases, so that a stored expression still runs after a downgrade.
    #[must_use]
    pub fn for_stored(self) -> Environment {
        Environment { is_stored: true, ..self }
    }

    pub(crate) fn has_function(&self, name: &str) -> bool {
        (self.is_stored || added_in(name) < self.minor)
            && (self.has_patches || !name.starts_with("jsonpatch."))
    }

    /// Whether the name of a field may stand in backticks.
    pub(crate) fn has_escaped_fields(&self) -> bool {
        self.is_stored || self.minor >= 37
    }

    /// Adds a variable; [`Type::Dyn`] for one whose type is known only when it has a value.
    #[must_use]
    pub fn variable(mut self, name: &str, of: Type) -> Environment {
        self.variables.push(Variable { name: name.to_owned(), of, declared: None });
        self
    }

    /// Adds a variable with the type of a schema, from which costs are estimated.
    #[must_use]
    pub fn declared(mut self, name: &str, declared: &Arc<Declared>) -> Environment {
        let of = declared.of.clone();
        let declared = Some(declared.clone());
        self.variables.push(Variable { name: name.to_owned(), of, declared });
        self
    }

    /// Like [`Environment::declared`], but there may be no value.
    #[must_use]
    pub fn declared_optional(mut self, name: &str, declared: &Arc<Declared>) -> Environment {
        let of = Type::optional(declared.of.clone());
        let declared = Some(declared.clone());
        self.variables.push(Variable { name: name.to_owned(), of, declared });
        self
    }

    /// Allows `cel.bind(name, value, expression)`, which only device selectors have.
    #[must_use]
    pub fn with_bind(mut self) -> Environment {
        self.has_bind = true;
        self
    }

    /// Allows `Object{}`, `JSONPatch{}` and `jsonpatch.escapeKey`, which mutating policies have.
    #[must_use]
    pub fn with_patches(mut self) -> Environment {
        self.has_patches = true;
        self
    }

    /// The newest variable with a name.
    pub(crate) fn find(&self, name: &str) -> Option<&Variable> {
        self.variables.iter().rev().find(|variable| variable.name == name)
    }

    /// The declaration of the first variable that has a schema.
    pub(crate) fn root(&self) -> Option<&Declared> {
        self.variables.iter().find_map(|variable| variable.declared.as_deref())
    }

    /// The type that `Name{}` makes.
    pub(crate) fn structure(&self, name: &str) -> Option<Arc<Structure>> {
        if !self.has_patches {
            return None;
        }
        if name == "JSONPatch" {
            let field = |name: &str, of| (name.to_owned(), of);
            let fields = [
                field("op", Type::String),
                field("path", Type::String),
                field("from", Type::String),
                field("value", Type::Dyn),
            ];
            return Some(Arc::new(Structure::new(name, fields)));
        }
        let is_object = name == "Object" || name.starts_with("Object.");
        is_object.then(|| Arc::new(Structure::open(name)))
    }
}
