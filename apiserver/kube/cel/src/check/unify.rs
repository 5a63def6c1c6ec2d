//! Type unification: assignability and the bindings of type variables.

use std::sync::Arc;

use crate::types::Type;

/// The limit on unification steps for one expression. A type can contain another several times, so
/// a short expression can describe an enormous type.
const WORK: u32 = 20_000_000;
/// The limit on types constructed for one expression.
const MADE: u32 = 2_000_000;
/// The limit on recursion into a type. Variables that are bound later can make a checked type far deeper.
const DEPTH: u32 = 600;

/// The bindings of type variables.
#[derive(Default)]
pub(super) struct Substitutions {
    types: Vec<Option<Type>>,
    /// Previous bindings, for rolling back a failed unification.
    undo_log: Vec<(u32, Option<Type>)>,
    work: u32,
    made: u32,
    depth: u32,
    is_too_deep: bool,
}

impl Substitutions {
    pub(super) fn new_variable(&mut self) -> Type {
        self.types.push(None);
        Type::Variable(self.types.len() as u32 - 1)
    }

    /// Whether the limits are exceeded. Every unification succeeds from then on.
    pub(super) fn is_exhausted(&self) -> bool {
        self.work > WORK || self.made > MADE || self.is_too_deep
    }

    /// Runs one level of a recursion into a type, unless a limit is exceeded.
    fn descend<T>(&mut self, visit: impl FnOnce(&mut Self) -> T) -> Option<T> {
        mainstay_request::step();
        self.is_too_deep |= self.depth == DEPTH;
        if self.is_exhausted() {
            return None;
        }
        self.depth += 1;
        let result = visit(self);
        self.depth -= 1;
        Some(result)
    }

    fn find(&self, of: &Type) -> Option<&Type> {
        match of {
            Type::Variable(number) => self.types.get(*number as usize)?.as_ref(),
            _ => None,
        }
    }

    fn learn(&mut self, variable: &Type, of: Type) {
        let Type::Variable(number) = variable else { return };
        if let Some(slot) = self.types.get_mut(*number as usize) {
            let before = slot.replace(of);
            self.undo_log.push((*number, before));
        }
    }

    /// Whether the second type of each pair is assignable to the first. On failure no bindings are
    /// kept.
    pub(super) fn fit(&mut self, pairs: &[(&Type, &Type)]) -> bool {
        let start = self.undo_log.len();
        let fits = pairs.iter().all(|(left, right)| self.assignable(left, right));
        if !fits {
            for (number, before) in self.undo_log.drain(start..).rev() {
                self.types[number as usize] = before;
            }
        }
        if start == 0 {
            self.undo_log.clear();
        }
        fits
    }

    fn assignable(&mut self, left: &Type, right: &Type) -> bool {
        self.work += 1;
        self.descend(|known| known.unify(left, right)).unwrap_or(true)
    }

    fn unify(&mut self, left: &Type, right: &Type) -> bool {
        if matches!(right, Type::Variable(_)) {
            let (is_valid, is_known) = self.substitutes(left, right);
            if is_valid || is_known {
                return is_valid;
            }
        }
        if matches!(left, Type::Variable(_)) {
            return self.substitutes(right, left).0;
        }
        if left.is_dyn_or_error() || right.is_dyn_or_error() {
            return true;
        }
        match (left, right) {
            (Type::Null, other) | (other, Type::Null) => is_nullable(other),
            (Type::Type(_), Type::Type(_)) => true,
            (Type::List(one), Type::List(two)) | (Type::Optional(one), Type::Optional(two)) => {
                self.assignable(one, two)
            }
            (Type::Map(one), Type::Map(two)) => {
                self.assignable(&one.0, &two.0) && self.assignable(&one.1, &two.1)
            }
            (left, right) => left == right,
        }
    }

    /// Whether a variable can be bound to a type, and whether it was already bound.
    fn substitutes(&mut self, of: &Type, variable: &Type) -> (bool, bool) {
        if of == variable {
            return (true, true);
        }
        if let Some(known) = self.find(variable).cloned() {
            if *of == known {
                return (true, true);
            }
            if !self.assignable(of, &known) {
                return (false, true);
            }
            let general = most_general(of, &known);
            if !self.mentions(general, variable) {
                let general = general.clone();
                self.learn(variable, general);
            }
            return (true, true);
        }
        let is_valid = !self.mentions(of, variable);
        if is_valid {
            self.learn(variable, of.clone());
        }
        (is_valid, false)
    }

    /// Whether a variable occurs in a type.
    fn mentions(&mut self, of: &Type, variable: &Type) -> bool {
        self.work += 1;
        let search = |known: &mut Self| match known.find(of).cloned() {
            Some(bound) => known.mentions(&bound, variable),
            None => of.parts().iter().any(|part| known.mentions(part, variable)),
        };
        of == variable || self.descend(search).unwrap_or(true)
    }

    /// Substitutes bound variables. `is_final` turns unbound ones into `dyn`.
    pub(super) fn resolve(&mut self, of: &Type, is_final: bool) -> Type {
        self.made += 1;
        self.descend(|known| known.substitute(of, is_final)).unwrap_or(Type::Error)
    }

    fn substitute(&mut self, of: &Type, is_final: bool) -> Type {
        if let Some(known) = self.find(of).cloned() {
            return self.resolve(&known, is_final);
        }
        let mut part = |of: &Type| Arc::new(self.resolve(of, is_final));
        match of {
            Type::Variable(_) if is_final => Type::Dyn,
            Type::List(of) => Type::List(part(of)),
            Type::Optional(of) => Type::Optional(part(of)),
            Type::Type(of) => Type::Type(part(of)),
            Type::Map(of) => {
                let keys = self.resolve(&of.0, is_final);
                Type::map(keys, self.resolve(&of.1, is_final))
            }
            other => other.clone(),
        }
    }
}

fn is_nullable(of: &Type) -> bool {
    matches!(
        of,
        Type::Null
            | Type::Structure(_)
            | Type::Named(_)
            | Type::Optional(_)
            | Type::Duration
            | Type::Timestamp
    )
}

/// The more general of two types.
pub(super) fn most_general<'a>(one: &'a Type, two: &'a Type) -> &'a Type {
    if says_no_more(one, two) { one } else { two }
}

fn says_no_more(one: &Type, two: &Type) -> bool {
    match (one, two) {
        (Type::Dyn | Type::Variable(_), _) => true,
        (_, Type::Dyn | Type::Variable(_)) => false,
        (Type::List(one), Type::List(two)) | (Type::Optional(one), Type::Optional(two)) => {
            says_no_more(one, two)
        }
        (Type::Map(one), Type::Map(two)) => {
            says_no_more(&one.0, &two.0) && says_no_more(&one.1, &two.1)
        }
        (Type::Type(_), Type::Type(_)) => true,
        (one, two) => one == two,
    }
}
