//! The variables and language options of an expression.

use std::sync::Arc;

use crate::declared::{Declared, Structure};
use crate::types::Type;

/// The variables of an expression, and which parts of the language it may use.
#[derive(Debug, Clone, Default)]
pub struct Environment {
    variables: Vec<Variable>,
    pub(crate) has_bind: bool,
    pub(crate) has_patches: bool,
    pub(crate) has_includes: bool,
    pub(crate) is_of_1_37: bool,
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

    /// The language of Kubernetes 1.37. It adds `includes`, refuses a negative `lists.range`, and has
    /// other costs for `startsWith`, `endsWith` and the global `matches`.
    pub fn of_1_37() -> Environment {
        Environment { has_includes: true, is_of_1_37: true, ..Environment::default() }
    }

    /// Allows the functions of all releases, so that a stored expression still runs after a downgrade.
    #[must_use]
    pub fn for_stored(self) -> Environment {
        Environment { has_includes: true, ..self }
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
        let (of, declared) = (declared.of.clone(), Some(declared.clone()));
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
