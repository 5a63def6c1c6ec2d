//! Overload resolution.

use std::collections::BTreeMap;

use super::{Checker, path_of};
use crate::ast::{Call, Expression, Kind, Literal};
use crate::functions::{self, Overload};
use crate::types::Type;

impl Checker<'_> {
    pub(super) fn call(&mut self, position: u32, call: &mut Call) -> Type {
        if &*call.function == "_?._" {
            return self.optional_field(position, call);
        }
        call.minor = self.environment.minor;
        self.qualified_function(call);
        for argument in &mut call.arguments {
            self.check(argument);
        }
        let Some(overloads) = self.overloads(&call.function) else {
            return self.undeclared(position, &call.function);
        };
        if matches!(&*call.function, "_&&_" | "_||_") {
            call.overloads = overloads.iter().collect();
            return self.logic(&call.arguments);
        }
        let mut result: Option<Type> = None;
        for overload in overloads {
            if overload.is_member != call.is_member {
                continue;
            }
            let Some(of) = self.result(overload, &call.arguments) else { continue };
            call.overloads.push(overload);
            result = Some(match result {
                Some(before) if before != Type::Dyn && before != of => Type::Dyn,
                Some(before) => before,
                None => of,
            });
        }
        result.unwrap_or_else(|| self.no_overload(position, call))
    }

    fn overloads(&self, name: &str) -> Option<&'static [Overload]> {
        functions::overloads(name).filter(|_| self.environment.has_function(name))
    }

    /// `sets.contains(...)` is one name, not a call on `sets`.
    fn qualified_function(&mut self, call: &mut Call) {
        if !call.is_member {
            return;
        }
        let Some(path) = call.arguments.first().and_then(path_of) else { return };
        let name = format!("{path}.{}", call.function);
        if self.overloads(&name).is_some() {
            call.function = name.into();
            call.is_member = false;
            call.arguments.remove(0);
        }
    }

    /// The result type of an overload for these arguments; `None` if it does not accept them.
    fn result(&mut self, overload: &Overload, arguments: &[Expression]) -> Option<Type> {
        if overload.arguments.len() != arguments.len() {
            return None;
        }
        let mut letters = BTreeMap::new();
        let expected: Vec<Type> =
            overload.arguments.iter().map(|of| self.instance(of, &mut letters)).collect();
        let result = self.instance(&overload.result, &mut letters);
        let pairs: Vec<(&Type, &Type)> =
            arguments.iter().map(|argument| &argument.of).zip(&expected).collect();
        self.known.fit(&pairs).then(|| self.known.resolve(&result, false))
    }

    /// Replaces the type parameters of a declared type with fresh variables.
    fn instance(&mut self, of: &Type, letters: &mut BTreeMap<char, Type>) -> Type {
        match of {
            Type::Parameter(letter) => {
                letters.entry(*letter).or_insert_with(|| self.known.new_variable()).clone()
            }
            Type::List(of) => Type::list(self.instance(of, letters)),
            Type::Optional(of) => Type::optional(self.instance(of, letters)),
            Type::Type(of) => Type::Type(self.instance(of, letters).into()),
            Type::Map(of) => {
                let keys = self.instance(&of.0, letters);
                Type::map(keys, self.instance(&of.1, letters))
            }
            other => other.clone(),
        }
    }

    /// Checks `&&` and `||`, reporting every operand that is not a bool.
    fn logic(&mut self, terms: &[Expression]) -> Type {
        let mut result = Type::Bool;
        for term in terms {
            if !self.known.fit(&[(&term.of, &Type::Bool)]) {
                self.mismatch(term.position, &Type::Bool, &term.of);
                result = Type::Error;
            }
        }
        result
    }

    fn no_overload(&mut self, position: u32, call: &Call) -> Type {
        let mut types: Vec<String> = Vec::new();
        for argument in &call.arguments {
            types.push(self.known.resolve(&argument.of, true).to_string());
        }
        let receiver = if call.is_member { format!("{}.", types.remove(0)) } else { String::new() };
        let name = &call.function;
        let types = types.join(", ");
        self.issue(
            position,
            format!("found no matching overload for '{name}' applied to '{receiver}({types})'"),
        );
        Type::Error
    }

    fn optional_field(&mut self, position: u32, call: &mut Call) -> Type {
        let [operand, field] = call.arguments.as_mut_slice() else { return Type::Error };
        self.check(operand);
        field.of = Type::String;
        let Kind::Literal(Literal::String(name)) = &field.kind else { return Type::Error };
        let of = self.field(position, &operand.of.clone(), name, true);
        self.known.resolve(&of, false)
    }
}
