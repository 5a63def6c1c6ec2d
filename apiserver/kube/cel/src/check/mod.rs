//! The type checker: infers the type of every node and resolves overloads.

mod call;
mod literals;
mod unify;

use std::sync::Arc;

use self::unify::{Substitutions, most_general};
use crate::ast::{Comprehension, Expression, Kind, Literal, Select, Structure};
use crate::environment::Environment;
use crate::error::Issue;
use crate::limits;
use crate::types::{self, Type};

/// Writes types into the tree.
pub(crate) fn check(tree: &mut Expression, environment: &Environment) -> Result<(), Vec<Issue>> {
    let mut checker = Checker {
        environment,
        scope: Vec::new(),
        known: Substitutions::default(),
        issues: Vec::new(),
    };
    checker.check(tree);
    checker.finish(tree);
    if checker.known.is_exhausted() {
        let message = "the types of the expression are too complex".to_owned();
        checker.issues = vec![Issue { position: None, message }];
    }
    if checker.issues.is_empty() {
        literals::check(tree, &mut checker.issues);
    }
    if checker.issues.is_empty() { Ok(()) } else { Err(checker.issues) }
}

struct Checker<'a> {
    environment: &'a Environment,
    /// Variables of loops, the innermost last.
    scope: Vec<(Box<str>, Type)>,
    known: Substitutions,
    issues: Vec<Issue>,
}

impl Checker<'_> {
    fn issue(&mut self, position: u32, message: String) {
        self.issues.push(Issue { position: Some(position), message });
    }

    fn undeclared(&mut self, position: u32, name: &str) -> Type {
        self.issue(position, format!("undeclared reference to '{name}' (in container '')"));
        Type::Error
    }

    fn mismatch(&mut self, position: u32, expected: &Type, found: &Type) {
        self.issue(position, format!("expected type '{expected}' but found '{found}'"));
    }

    fn check(&mut self, expression: &mut Expression) {
        if self.known.is_exhausted() {
            return;
        }
        let position = expression.position;
        self.qualified_name(expression);
        let of = match &mut expression.kind {
            Kind::Literal(literal) => type_of(literal),
            Kind::Identifier(name) => self.name(position, name),
            Kind::Select(select) => self.select(position, select),
            Kind::Call(call) => self.call(position, call),
            Kind::List(elements) => {
                let mut joined = None;
                for element in elements {
                    self.check(&mut element.value);
                    let of = self.element_type(&element.value, element.is_optional);
                    joined = Some(self.join(joined, of));
                }
                Type::list(joined.unwrap_or_else(|| self.known.new_variable()))
            }
            Kind::Map(entries) => {
                let mut keys = None;
                let mut values = None;
                for entry in entries {
                    self.check(&mut entry.key);
                    keys = Some(self.join(keys, entry.key.of.clone()));
                    self.check(&mut entry.value);
                    let of = self.element_type(&entry.value, entry.is_optional);
                    values = Some(self.join(values, of));
                }
                let keys = keys.unwrap_or_else(|| self.known.new_variable());
                Type::map(keys, values.unwrap_or_else(|| self.known.new_variable()))
            }
            Kind::Structure(structure) => self.structure(position, structure),
            Kind::Comprehension(fold) => self.comprehension(fold),
        };
        if of.is_larger_than(limits::TYPE_PARTS) {
            self.issue(position, "the type of this part is too complex".to_owned());
            expression.of = Type::Error;
            return;
        }
        expression.of = of;
    }

    /// `net.IP` is one name, not a field of `net`; and so is a variable with dots in its name, such as
    /// `authorizer.requestResource`.
    fn qualified_name(&mut self, expression: &mut Expression) {
        let Some(path) = path_of(expression) else { return };
        let Some((first, _)) = path.split_once('.') else { return };
        let is_hidden = self.scope.iter().any(|(own, _)| **own == *first);
        let is_variable = !is_hidden && self.environment.find(&path).is_some();
        if is_variable || (self.variable(first).is_none() && types::named(&path).is_some()) {
            expression.kind = Kind::Identifier(path.into());
        }
    }

    fn variable(&self, name: &str) -> Option<&Type> {
        let local = self.scope.iter().rev().find(|(own, _)| **own == *name).map(|(_, of)| of);
        local.or_else(|| self.environment.find(name).map(|variable| &variable.of))
    }

    fn name(&mut self, position: u32, name: &str) -> Type {
        let plain = name.strip_prefix('.').unwrap_or(name);
        if let Some(of) = self.variable(plain) {
            return of.clone();
        }
        match types::named(plain) {
            Some(of) => Type::Type(Arc::new(of)),
            None => self.undeclared(position, name),
        }
    }

    fn select(&mut self, position: u32, select: &mut Select) -> Type {
        self.check(&mut select.operand);
        let of = self.field(position, &select.operand.of.clone(), &select.field, false);
        if select.is_test { Type::Bool } else { self.known.resolve(&of, false) }
    }

    /// The type of a field of something.
    fn field(&mut self, position: u32, operand: &Type, field: &str, is_optional: bool) -> Type {
        let resolved = self.known.resolve(operand, false);
        let (target, was_optional) = match &resolved {
            Type::Optional(of) => (of.as_ref(), true),
            other => (other, false),
        };
        let found = match target {
            Type::Map(of) => of.1.clone(),
            Type::Structure(structure) => structure.type_of(field).unwrap_or_else(|| {
                self.issue(position, format!("undefined field '{field}'"));
                Type::Error
            }),
            Type::Variable(_) => {
                self.known.fit(&[(&Type::Dyn, target)]);
                Type::Dyn
            }
            Type::Dyn | Type::Error => Type::Dyn,
            other => {
                self.issue(position, format!("type '{other}' does not support field selection"));
                Type::Dyn
            }
        };
        if was_optional || is_optional { Type::optional(found) } else { found }
    }

    /// The type of an element; one with a question mark has to be optional.
    fn element_type(&mut self, value: &Expression, is_optional: bool) -> Type {
        match (&value.of, is_optional) {
            (of, false) => of.clone(),
            (Type::Optional(of), true) => of.as_ref().clone(),
            (of, true) => {
                if !of.is_dyn_or_error() {
                    self.mismatch(value.position, &Type::optional(of.clone()), of);
                }
                of.clone()
            }
        }
    }

    /// The type of two elements of the same list.
    fn join(&mut self, previous: Option<Type>, next: Type) -> Type {
        match previous {
            None => next,
            Some(previous) if self.known.fit(&[(&previous, &next)]) => {
                most_general(&previous, &next).clone()
            }
            Some(_) => Type::Dyn,
        }
    }

    fn structure(&mut self, position: u32, structure: &mut Structure) -> Type {
        let Some(of) = self.environment.structure(&structure.name) else {
            return self.undeclared(position, &structure.name);
        };
        for field in &mut structure.fields {
            self.check(&mut field.value);
            let given = self.element_type(&field.value, field.is_optional);
            let Some(expected) = of.type_of(&field.name) else {
                self.issue(field.position, format!("undefined field '{}'", field.name));
                continue;
            };
            if !self.known.fit(&[(&expected, &given)]) {
                let name = &field.name;
                let message = format!(
                    "expected type of field '{name}' is '{expected}' but provided type is '{given}'"
                );
                self.issue(field.position, message);
            }
        }
        Type::Structure(of)
    }

    fn comprehension(&mut self, fold: &mut Comprehension) -> Type {
        self.check(&mut fold.range);
        self.check(&mut fold.initial);
        let range = self.known.resolve(&fold.range.of, false);
        let outside = self.scope.len();
        self.scope.push((fold.accumulator.clone(), fold.initial.of.clone()));
        let has_two = fold.second_variable.is_some();
        let (first, second) = match &range {
            Type::List(of) if has_two => (Type::Int, of.as_ref().clone()),
            Type::List(of) => (of.as_ref().clone(), Type::Dyn),
            Type::Map(of) => of.as_ref().clone(),
            Type::Dyn | Type::Error | Type::Variable(_) => {
                self.known.fit(&[(&Type::Dyn, &range)]);
                (Type::Dyn, Type::Dyn)
            }
            other => {
                let message = format!(
                    "expression of type '{other}' cannot be range of a comprehension (must be list, map, or dynamic)"
                );
                self.issue(fold.range.position, message);
                (Type::Error, Type::Error)
            }
        };
        self.scope.push((fold.variable.clone(), first));
        if let Some(name) = &fold.second_variable {
            self.scope.push((name.clone(), second));
        }
        for (part, expected) in
            [(&mut fold.condition, Type::Bool), (&mut fold.step, fold.initial.of.clone())]
        {
            self.check(part);
            if !self.known.fit(&[(&expected, &part.of)]) {
                self.mismatch(part.position, &expected, &part.of);
            }
        }
        self.scope.truncate(outside + 1);
        self.check(&mut fold.result);
        self.scope.truncate(outside);
        self.known.resolve(&fold.result.of, false)
    }

    /// Applies the final substitutions to all types.
    fn finish(&mut self, expression: &mut Expression) {
        expression.of = self.known.resolve(&expression.of, true);
        for child in expression.children_mut() {
            self.finish(child);
        }
    }
}

fn type_of(literal: &Literal) -> Type {
    match literal {
        Literal::Null => Type::Null,
        Literal::Bool(_) => Type::Bool,
        Literal::Int(_) => Type::Int,
        Literal::Uint(_) => Type::Uint,
        Literal::Double(_) => Type::Double,
        Literal::String(_) => Type::String,
        Literal::Bytes(_) => Type::Bytes,
    }
}

/// The name that a chain of fields could be.
fn path_of(expression: &Expression) -> Option<String> {
    match &expression.kind {
        Kind::Identifier(name) => Some(name.to_string()),
        Kind::Select(select) if !select.is_test => {
            Some(format!("{}.{}", path_of(&select.operand)?, select.field))
        }
        _ => None,
    }
}
