//! Runs the validation rules that Kubernetes declares in the tags of its types.
//!
//! They come after a kind's own rules, and take the place of an error with the same reason and field.
//! An update is not checked where it leaves a value as it is.

mod formats;
mod relations;
mod table;
#[cfg(test)]
mod tests;

use std::collections::{HashMap, HashSet};

use mainstay_json::Value;
use mainstay_machinery::limits::LISTED_ERRORS;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::TypeId;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::FieldError;

use self::table::{Check, FieldRules, Guard, Identity, Rules, Shape, Target};
use crate::Features;
use crate::validation::common::{self, IMMUTABLE};
use crate::validation::field_ref::{Errors, FieldRef};

/// Adds the errors of an object of a built-in type to those of its kind. `old` is the stored object of an update.
pub fn validate(
    type_id: TypeId,
    new: &Object,
    old: Option<&Object>,
    features: &Features,
    errors: &mut Errors,
) {
    let Some(rules) = Rules::of(features.gates.release()) else { return };
    let mut walk = Walk { rules, features, is_update: old.is_some(), errors: Errors::new() };
    for field in &rules.of_type(type_id).fields {
        let (first, rest) = field.path.split_first().expect("a path has a name");
        let before = old.map(|old| object::at(old, &field.path).unwrap_or(&Value::Null));
        walk.field(field, &FieldRef::of(new, first).descend(rest), before);
    }
    if !(errors.is_empty() && walk.errors.is_empty()) {
        merge(errors, walk.errors);
    }
}

/// Each declared error takes the place of one that differs at most in the quoted value, or else of the first with its reason and field. No error is repeated.
/// Those that a refusal would not list are dropped first, which bounds the work.
fn merge(own: &mut Errors, mut declared: Errors) {
    let mut seen = HashSet::new();
    own.retain(|error| {
        mainstay_request::step();
        seen.len() <= LISTED_ERRORS && seen.insert(error.identity())
    });
    declared.truncate(LISTED_ERRORS + 1);
    let place = |error: &FieldError| {
        mainstay_request::step();
        (error.kind(), error.field.clone())
    };
    let rule =
        |error: &FieldError| (place(error), error.message().rsplit(": ").next().map(str::to_owned));
    let [own_rules, declared_rules] =
        [&*own, &declared].map(|errors| errors.iter().map(rule).collect::<HashSet<_>>());
    let mut unmatched: HashMap<_, usize> = HashMap::new();
    for error in declared.iter().filter(|error| !own_rules.contains(&rule(error))) {
        *unmatched.entry(place(error)).or_default() += 1;
    }
    own.retain(|error| match unmatched.get_mut(&place(error)) {
        _ if declared_rules.contains(&rule(error)) => false,
        Some(count @ 1..) => {
            *count -= 1;
            false
        }
        _ => true,
    });
    own.extend(declared);
}

struct Walk<'a> {
    rules: &'static Rules,
    features: &'a Features,
    is_update: bool,
    errors: Errors,
}

impl Walk<'_> {
    /// `old` is the stored struct that this one replaces, if there is one.
    fn structure(&mut self, type_id: TypeId, new: &FieldRef<'_>, old: Option<&Value>) {
        mainstay_request::step();
        let own = self.rules.of_type(type_id);
        let old = old.filter(|old| !old.is_null());
        for relation in &own.relations {
            relation.check(new, old, &mut self.errors);
        }
        for field in &own.fields {
            let before = old.map(|old| field.path.iter().fold(old, |value, name| &value[*name]));
            self.field(field, &new.descend(&field.path), before);
        }
    }

    fn field(&mut self, rules: &FieldRules, new: &FieldRef<'_>, old: Option<&Value>) {
        if old.is_some_and(|old| is_unchanged(rules.shape, new.value(), old))
            || !self.passes_guards(rules, new, old)
            || (rules.shape == Shape::Pointer && !new.is_set())
        {
            return;
        }
        self.check(rules, Target::Field, new);
        match rules.shape {
            Shape::List => self.list(rules, new, old),
            Shape::Map => self.map(rules, new, old),
            _ => rules.holds.into_iter().for_each(|type_id| self.structure(type_id, new, old)),
        }
    }

    /// Runs the rules that end the validation of a field if they fail.
    fn passes_guards(
        &mut self,
        rules: &FieldRules,
        new: &FieldRef<'_>,
        old: Option<&Value>,
    ) -> bool {
        let is_set = rules.shape.is_set(new.value());
        let was_set = old.is_some_and(|old| rules.shape.is_set(old));
        let is_update = self.is_update;
        let mut passes = true;
        for guard in rules.guards.iter().filter(|guard| guard.applies(self.features)) {
            let changed = |detail: &str| new.invalid_as(Value::Null, detail);
            let error = match guard.rule {
                Guard::Optional if !is_set => None,
                Guard::Required if !is_set => Some(new.required("")),
                Guard::Forbidden if is_set => Some(new.forbidden("")),
                Guard::Immutable if is_update => Some(changed(IMMUTABLE)),
                Guard::NoSet if is_update && is_set && !was_set => {
                    Some(changed("field cannot be set once created"))
                }
                Guard::NoUnset if was_set && !is_set => {
                    Some(changed("field cannot be cleared once set"))
                }
                Guard::NoModify if was_set && is_set => {
                    Some(changed("field cannot be modified once set"))
                }
                Guard::MaxItems(limit) if new.len() > limit => Some(new.too_many(limit)),
                _ => continue,
            };
            passes = false;
            self.errors.extend(error.filter(|_| guard.is_enforced));
        }
        passes
    }

    fn check(&mut self, rules: &FieldRules, target: Target, value: &FieldRef<'_>) {
        let checks = rules.checks.iter().filter(|check| check.target == target);
        for check in checks.filter(|check| check.applies(self.features)) {
            check_value(&check.rule, value, self.features, &mut self.errors);
        }
    }

    fn list(&mut self, rules: &FieldRules, new: &FieldRef<'_>, old: Option<&Value>) {
        let identity_of = |item: &Value| rules.identity.as_ref().map(|identity| identity.of(item));
        let stored = old.and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
        let by_identity: HashMap<_, _> =
            stored.iter().rev().filter_map(|item| Some((identity_of(item)?, item))).collect();
        let mut seen = HashSet::new();
        for item in new.items() {
            let identity = identity_of(item.value());
            let before = identity.as_ref().and_then(|identity| by_identity.get(identity)).copied();
            if rules.is_unique && !seen.insert(identity) {
                self.errors.push(item.duplicate_of(item.value().clone()));
            }
            self.item(rules, &item, before);
        }
        if let Some(Identity::Keys(keys)) = &rules.identity {
            relations::at_most_one_item(keys[0], &rules.at_most_one_of, new, old, &mut self.errors);
        }
    }

    fn map(&mut self, rules: &FieldRules, new: &FieldRef<'_>, old: Option<&Value>) {
        for (key, item) in new.entries() {
            let before = old.and_then(|old| old.get(key));
            if before.is_none() {
                self.check(rules, Target::EachKey, &FieldRef::at(new.path(), &key.into()));
            }
            self.item(rules, &item, before);
        }
    }

    fn item(&mut self, rules: &FieldRules, new: &FieldRef<'_>, old: Option<&Value>) {
        mainstay_request::step();
        if old != Some(new.value()) {
            self.check(rules, Target::EachValue, new);
            rules.holds.into_iter().for_each(|type_id| self.structure(type_id, new, old));
        }
    }
}

/// Only a pointer tells an absent value from a zero.
fn is_unchanged(shape: Shape, new: &Value, old: &Value) -> bool {
    new == old || !(shape.is_set(new) || shape.is_set(old))
}

fn check_value(check: &Check, value: &FieldRef<'_>, features: &Features, errors: &mut Errors) {
    // A bound applies to numbers and quantities alike.
    let compared_with = |bound: &Quantity| match common::quantity(value) {
        Some(own) => own.compare(bound),
        None => bound.minus(bound).compare(bound),
    };
    let out_of_bounds = |detail: String| match value.value() {
        Value::Null => value.invalid_number(detail),
        _ => value.invalid(detail),
    };
    match check {
        Check::Minimum(text, bound) if compared_with(bound).is_lt() => {
            errors.push(out_of_bounds(format!("must be greater than or equal to {text}")));
        }
        Check::Maximum(text, bound) if compared_with(bound).is_gt() => {
            errors.push(out_of_bounds(format!("must be less than or equal to {text}")));
        }
        Check::MaxBytes(limit) if value.text().len() > *limit => {
            errors.push(value.too_long(*limit))
        }
        Check::MaxLength(limit) if value.text().chars().nth(*limit).is_some() => {
            let mut error = FieldError::too_long(value.path(), *limit);
            error.reword("bytes", "characters");
            errors.push(error);
        }
        Check::Not(other) if value.value() == other => {
            errors.push(value.invalid(format!("must not be equal to {other}")));
        }
        Check::Enum(supported) if !supported.contains(&value.text()) => {
            errors.push(FieldError::not_supported(value.path(), value.text(), supported));
        }
        Check::Format(format) => format(value, features, errors),
        _ => {}
    }
}
