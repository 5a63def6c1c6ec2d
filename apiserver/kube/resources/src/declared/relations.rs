//! The declared rules that relate several fields of a struct. An update that does not change what a rule looks at passes it.

use mainstay_json::Value;
use mainstay_machinery::status::FieldError;

use crate::validation::field_ref::{Errors, FieldRef};

type Name = &'static str;

/// Each variant has its line of `rules.txt`.
pub(super) enum Relation {
    /// `oneOf A B`: exactly one of the fields is set.
    OneOf(Vec<Name>),
    /// `discriminated TYPE Value=field`: each field is set exactly when the first has its value.
    Discriminated(Name, Vec<(Name, Name)>),
    /// `modes TYPE FIELD Value=required Value=optional`: the field is forbidden with any other value.
    Modes { discriminator: Name, field: Name, modes: Vec<(Name, Name)> },
    /// `requires A B`, `forbids A B`: whether the second field must be set while the first is.
    Depends { trigger: Name, dependent: Name, is_required: bool },
}

impl Relation {
    pub(super) fn parse(line: &'static str) -> Option<Relation> {
        let pairs =
            |words: &[Name]| words.iter().map(|word| word.split_once('=')).collect::<Option<_>>();
        Some(match line.split(' ').collect::<Vec<_>>()[..] {
            ["oneOf", ref members @ ..] => Relation::OneOf(members.to_vec()),
            ["discriminated", by, ref members @ ..] => Relation::Discriminated(by, pairs(members)?),
            ["modes", discriminator, field, ref modes @ ..] => {
                Relation::Modes { discriminator, field, modes: pairs(modes)? }
            }
            [verb @ ("requires" | "forbids"), trigger, dependent] => {
                Relation::Depends { trigger, dependent, is_required: verb == "requires" }
            }
            _ => return None,
        })
    }

    pub(super) fn check(&self, new: &FieldRef<'_>, old: Option<&Value>, errors: &mut Errors) {
        let has = |name: &str| is_set(&new.value()[name]);
        let keeps_presence = |name: &str| old.is_some_and(|old| is_set(&old[name]) == has(name));
        let keeps_value = |name: &str| old.is_some_and(|old| old[name] == new.value()[name]);
        match self {
            Relation::OneOf(members) if !members.iter().all(|name| keeps_presence(name)) => {
                let present: Vec<&str> = members.iter().copied().filter(|name| has(name)).collect();
                match present.len() {
                    0 => errors.push(
                        new.invalid_as("", format!("must specify one of: {}", quoted(members))),
                    ),
                    1 => {}
                    _ => errors.push(too_many_members(new, "exactly", &present, members)),
                }
            }
            Relation::Discriminated(by, members)
                if !(keeps_value(by) && members.iter().all(|(_, name)| keeps_presence(name))) =>
            {
                for (value, name) in members {
                    let verb = match (has(name), new.value()[*by] == *value) {
                        (true, false) => "may only",
                        (false, true) => "must",
                        _ => continue,
                    };
                    let detail = format!("{verb} be specified when `{by}` is {value:?}");
                    errors.push(new.child(name).invalid_as("", detail));
                }
            }
            Relation::Modes { discriminator, field, modes }
                if !(keeps_value(discriminator) && keeps_value(field)) =>
            {
                let mode = modes.iter().find(|(value, _)| new.value()[*discriminator] == *value);
                match mode {
                    Some((_, "required")) if !has(field) => {
                        errors.push(new.child(field).required(""))
                    }
                    None if has(field) => errors.push(new.child(field).forbidden("")),
                    _ => {}
                }
            }
            Relation::Depends { trigger, dependent, is_required }
                if has(trigger)
                    && has(dependent) != *is_required
                    && !(keeps_presence(trigger) && keeps_presence(dependent)) =>
            {
                let field = new.child(dependent);
                errors.push(if *is_required {
                    field.required(&format!("must be set when {trigger} is set"))
                } else {
                    field.forbidden(format!("may not be set when {trigger} is set"))
                });
            }
            _ => {}
        }
    }
}

/// Requires that the items of a list have at most one of these values in the field `key`.
pub(super) fn at_most_one_item(
    key: &str,
    values: &[&str],
    list: &FieldRef<'_>,
    old: Option<&Value>,
    errors: &mut Errors,
) {
    let name_of = |value: &&str| {
        format!("{}[{{{key:?}: {value:?}}}]", list.path().rsplit('.').next().unwrap_or(""))
    };
    let present_in = |list: &Value| -> Vec<String> {
        let items = list.as_array().map_or(&[][..], Vec::as_slice);
        values
            .iter()
            .filter(|value| items.iter().any(|item| item[key] == **value))
            .map(name_of)
            .collect()
    };
    let present = present_in(list.value());
    if present.len() > 1 && old.is_none_or(|old| present_in(old) != present) {
        let all: Vec<String> = values.iter().map(name_of).collect();
        errors.push(too_many_members(list, "at most", &present, &all));
    }
}

fn is_set(value: &Value) -> bool {
    !value.is_null() && value.as_array().is_none_or(|list| !list.is_empty())
}

fn quoted(names: &[impl AsRef<str>]) -> String {
    names.iter().map(|name| format!("`{}`", name.as_ref())).collect::<Vec<_>>().join(", ")
}

fn too_many_members<T: AsRef<str>>(
    owner: &FieldRef<'_>,
    how_many: &str,
    present: &[T],
    all: &[T],
) -> FieldError {
    let present: Vec<&str> = present.iter().map(AsRef::as_ref).collect();
    let detail = format!("must specify {how_many} one of: {}", quoted(all));
    owner.invalid_as(format!("{{{}}}", present.join(", ")), detail)
}
