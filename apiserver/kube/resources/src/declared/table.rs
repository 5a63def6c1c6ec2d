//! Reads `rules.txt`. It has a line for each type, followed by indented lines for its fields:
//!
//! ```text
//! io.k8s.api.resource.v1.DeviceClaim
//!  requests list optional maxItems=32 keys=name unique holds=io.k8s.api.resource.v1.DeviceRequest
//! ```
//!
//! After a field's path come its [`Shape`] and its rules, which have the names of upstream's tags. A rule may have
//! the prefixes `alpha:`, `ifEnabled(GATE):`, `ifDisabled(GATE):`, `eachKey:` and `eachVal:`. The items of a list
//! are identified by `keys=` or, with `set`, by their whole value. `holds=` names the struct whose rules apply within.
//! A line that begins with `-` is a [`Relation`]. One that ends with `in=1.38-` holds only in those releases.

use mainstay_json::Value;
use mainstay_machinery::gates::Feature;
use mainstay_machinery::release::{Release, Releases};
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::schema::{Schema, TypeId};
use mainstay_request::Lazy;

use super::formats::{self, Format};
use super::relations::Relation;
use crate::Features;
use crate::changes::DECLARED_RULES;

/// The rules of one release, by type ID.
pub(super) struct Rules(Vec<TypeRules>);

#[derive(Default)]
pub(super) struct TypeRules {
    pub(super) relations: Vec<Relation>,
    pub(super) fields: Vec<FieldRules>,
}

#[derive(Default)]
pub(super) struct FieldRules {
    pub(super) path: Vec<&'static str>,
    pub(super) shape: Shape,
    pub(super) guards: Vec<Rule<Guard>>,
    pub(super) checks: Vec<Rule<Check>>,
    pub(super) identity: Option<Identity>,
    pub(super) is_unique: bool,
    /// The values of the first key, of which the items may have only one.
    pub(super) at_most_one_of: Vec<&'static str>,
    pub(super) holds: Option<TypeId>,
}

/// How Go holds a field, which decides when it counts as set.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Shape {
    #[default]
    Value,
    Pointer,
    Struct,
    List,
    Map,
}

pub(super) struct Rule<T> {
    pub(super) rule: T,
    pub(super) target: Target,
    /// An alpha rule reports nothing.
    pub(super) is_enforced: bool,
    /// A gate, and the state in which it must be.
    gate: Option<(Feature, bool)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    Field,
    EachKey,
    EachValue,
}

/// A rule whose failure ends the validation of its field.
#[derive(Clone, Copy)]
pub(super) enum Guard {
    Optional,
    Required,
    Forbidden,
    Immutable,
    NoSet,
    NoUnset,
    NoModify,
    MaxItems(usize),
}

/// A rule for one scalar.
pub(super) enum Check {
    /// The bound, as text and parsed.
    Minimum(&'static str, Quantity),
    Maximum(&'static str, Quantity),
    MaxBytes(usize),
    MaxLength(usize),
    Not(Value),
    Enum(Vec<&'static str>),
    Format(Format),
}

/// What identifies an item of a list.
pub(super) enum Identity {
    Whole,
    Keys(Vec<&'static str>),
}

impl Rules {
    /// `None` for a release whose rules are all written by hand.
    pub(super) fn of(release: Release) -> Option<&'static Rules> {
        static ALL: Lazy<Vec<Option<Rules>>> = Lazy::new(|| {
            let parse = |release| Rules::parse(include_str!("rules.txt"), release);
            let rules = Release::all().map(|one| (one >= DECLARED_RULES.0).then(|| parse(one)));
            rules.map(|one| one.transpose().expect("the table is tested to be readable")).collect()
        });
        ALL[release.index()].as_ref()
    }

    pub(super) fn of_type(&self, type_id: TypeId) -> &TypeRules {
        &self.0[type_id.0 as usize]
    }

    fn parse(text: &'static str, release: Release) -> Result<Rules, String> {
        let mut types: Vec<_> =
            Schema::builtin().types().iter().map(|_| TypeRules::default()).collect();
        let mut owner = 0;
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let (line, releases) = line.split_once(" in=").unwrap_or((line, "-"));
            let unreadable = || format!("the line {line:?} is not understood");
            if !releases.parse::<Releases>()?.contains(release) {
                continue;
            }
            if let Some(words) = line.strip_prefix(" - ") {
                types[owner].relations.push(Relation::parse(words).ok_or_else(unreadable)?);
            } else if let Some(words) = line.strip_prefix(' ') {
                types[owner].fields.push(FieldRules::parse(words).ok_or_else(unreadable)?);
            } else {
                owner = Schema::builtin().type_named(line).ok_or_else(unreadable)?.0 as usize;
            }
        }
        Ok(Rules(types))
    }
}

impl FieldRules {
    fn parse(line: &'static str) -> Option<FieldRules> {
        let mut words = line.split(' ');
        let path = words.next()?.split('.').collect();
        let shape = match words.next()? {
            "value" => Shape::Value,
            "pointer" => Shape::Pointer,
            "struct" => Shape::Struct,
            "list" => Shape::List,
            "map" => Shape::Map,
            _ => return None,
        };
        let mut rules = FieldRules { path, shape, ..FieldRules::default() };
        for word in words {
            match word.split_once('=').unwrap_or((word, "")) {
                ("set", _) => rules.identity = Some(Identity::Whole),
                ("keys", keys) => rules.identity = Some(Identity::Keys(keys.split(',').collect())),
                ("unique", _) => rules.is_unique = true,
                ("atMostOneOf", values) => rules.at_most_one_of = values.split('|').collect(),
                ("holds", name) => rules.holds = Some(Schema::builtin().type_named(name)?),
                (name, value) => rules.add(name, value)?,
            }
        }
        Some(rules)
    }

    /// `prefixed` is the rule's name with its prefixes.
    fn add(&mut self, prefixed: &'static str, value: &'static str) -> Option<()> {
        let mut prefixes = prefixed.split(':');
        let name = prefixes.next_back()?;
        let mut context = Rule { rule: (), target: Target::Field, is_enforced: true, gate: None };
        for prefix in prefixes {
            match prefix.trim_end_matches(')').split_once('(').unwrap_or((prefix, "")) {
                ("alpha", _) => context.is_enforced = false,
                ("eachKey", _) => context.target = Target::EachKey,
                ("eachVal", _) => context.target = Target::EachValue,
                ("ifEnabled", gate) => context.gate = Some((Feature::named(gate)?, true)),
                ("ifDisabled", gate) => context.gate = Some((Feature::named(gate)?, false)),
                _ => return None,
            }
        }
        match Guard::parse(name, value).filter(|_| context.target == Target::Field) {
            Some(guard) => self.guards.push(context.with(guard)),
            None => self.checks.push(context.with(Check::parse(name, value)?)),
        }
        Some(())
    }
}

impl Shape {
    pub(super) fn is_set(self, value: &Value) -> bool {
        match (self, value) {
            (Shape::Struct, _) => true,
            (_, Value::Null) => false,
            (Shape::Pointer, _) => true,
            (_, Value::Bool(is_true)) => *is_true,
            (_, Value::Number(_)) => value.as_i64() != Some(0),
            (_, Value::String(text)) => !text.is_empty(),
            (_, Value::Array(list)) => !list.is_empty(),
            (_, Value::Object(map)) => !map.is_empty(),
        }
    }
}

impl<T> Rule<T> {
    pub(super) fn applies(&self, features: &Features) -> bool {
        self.gate.is_none_or(|(gate, is_on)| features.has(gate) == is_on)
    }

    fn with<U>(&self, rule: U) -> Rule<U> {
        Rule { rule, target: self.target, is_enforced: self.is_enforced, gate: self.gate }
    }
}

impl Guard {
    fn parse(name: &str, value: &str) -> Option<Guard> {
        Some(match (name, value) {
            ("optional", _) => Guard::Optional,
            ("required", _) => Guard::Required,
            ("forbidden", _) => Guard::Forbidden,
            ("immutable", _) => Guard::Immutable,
            ("update", "NoSet") => Guard::NoSet,
            ("update", "NoUnset") => Guard::NoUnset,
            ("update", "NoModify") => Guard::NoModify,
            ("maxItems" | "maxProperties", limit) => Guard::MaxItems(limit.parse().ok()?),
            _ => return None,
        })
    }
}

impl Check {
    fn parse(name: &str, value: &'static str) -> Option<Check> {
        Some(match name {
            "minimum" => Check::Minimum(value, Quantity::parse(value).ok()?),
            "maximum" => Check::Maximum(value, Quantity::parse(value).ok()?),
            "maxBytes" => Check::MaxBytes(value.parse().ok()?),
            "maxLength" => Check::MaxLength(value.parse().ok()?),
            "neq" => Check::Not(serde_json::from_str(value).ok()?),
            "enum" => Check::Enum(value.split('|').collect()),
            "format" => Check::Format(formats::named(value)?),
            _ => return None,
        })
    }
}

impl Identity {
    /// A text that is equal for the items that are the same one.
    pub(super) fn of(&self, item: &Value) -> String {
        match self {
            Identity::Whole => item.to_string(),
            Identity::Keys(keys) => {
                Value::from_iter(keys.iter().map(|key| item[*key].clone())).to_string()
            }
        }
    }
}
