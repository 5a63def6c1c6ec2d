//! Static worst-case cost estimation. It follows cel-go's, because Kubernetes rejects rules by that
//! estimate.

use super::known;
use super::size::Range;
use crate::ast::{Call, Comprehension, Element, Entry, Expression, Kind, Literal, Select};
use crate::declared::Declared;
use crate::environment::Environment;
use crate::types::Type;

/// The most that an evaluation can cost.
pub(crate) fn estimate(tree: &Expression, environment: &Environment) -> u64 {
    Estimation { environment, scope: Vec::new() }.part(tree).cost.max
}

/// The estimate for one node.
#[derive(Clone)]
pub(super) struct Part<'a> {
    pub(super) cost: Range,
    /// Characters, elements or entries.
    pub(super) size: Option<Range>,
    entries: Option<Entries>,
    pub(super) path: Path<'a>,
    pub(super) expression: &'a Expression,
}

impl Part<'_> {
    pub(super) fn size(&self) -> Range {
        self.size.unwrap_or(Range::UNKNOWN)
    }
}

/// The schema position that a value comes from, which bounds its size.
#[derive(Clone, Copy)]
pub(super) enum Path<'a> {
    /// The value does not come from an object.
    None,
    /// The declaration at that position, if the schema has one.
    At(Option<&'a Declared>),
}

impl<'a> Path<'a> {
    pub(super) fn declared(self) -> Option<&'a Declared> {
        match self {
            Path::None => None,
            Path::At(declared) => declared,
        }
    }
}

/// Sizes of keys and values, or of elements.
#[derive(Clone, Copy)]
struct Entries {
    is_list: bool,
    keys: Range,
    values: Range,
}

impl Entries {
    fn or(self, other: Entries) -> Entries {
        Entries { keys: self.keys.or(other.keys), values: self.values.or(other.values), ..self }
    }
}

/// A variable of a loop.
struct Local<'a> {
    name: &'a str,
    size: Option<Range>,
    entries: Option<Entries>,
    path: Path<'a>,
}

struct Estimation<'a> {
    environment: &'a Environment,
    scope: Vec<Local<'a>>,
}

/// A part of which only the cost is known.
fn plain(expression: &Expression, cost: Range) -> Part<'_> {
    Part { cost, size: None, entries: None, path: Path::None, expression }
}

impl<'a> Estimation<'a> {
    // Each kind has its own function to keep this recursive frame small.
    fn part(&mut self, expression: &'a Expression) -> Part<'a> {
        mainstay_request::step();
        let mut found = match &expression.kind {
            Kind::Literal(literal) => {
                let size = Some(literal_size(literal));
                return Part { size, ..plain(expression, Range::NONE) };
            }
            Kind::Identifier(name) => self.name(name, expression),
            Kind::Select(select) => self.select(select, expression),
            Kind::Call(call) => self.call(call, expression),
            Kind::List(elements) => return self.list(elements, expression),
            Kind::Map(entries) => return self.map(entries, expression),
            Kind::Structure(structure) => {
                let mut cost = Range::exactly(40);
                for field in &structure.fields {
                    cost = cost.plus(self.part(&field.value).cost);
                }
                plain(expression, cost)
            }
            Kind::Comprehension(fold) if fold.is_binding() => self.binding(fold, expression),
            Kind::Comprehension(fold) => self.comprehension(fold, expression),
        };
        found.size = found.size.or_else(|| computed_size(&found));
        found
    }

    #[inline(never)]
    fn name(&self, name: &str, expression: &'a Expression) -> Part<'a> {
        let local = self.scope.iter().rev().find(|local| *local.name == *name);
        let Some(local) = local else {
            return Part { path: Path::At(self.root()), ..plain(expression, Range::ONE) };
        };
        let entries = local.entries;
        let path = local.path;
        let known = Part { entries, path, ..plain(expression, Range::ONE) };
        let size = computed_size(&known).or(local.size);
        Part { size, ..known }
    }

    #[inline(never)]
    fn select(&mut self, select: &'a Select, expression: &'a Expression) -> Part<'a> {
        let operand = self.part(&select.operand);
        if select.is_test {
            return plain(expression, operand.cost);
        }
        let has_fields = matches!(&select.operand.of, Type::Map(_) | Type::Structure(_));
        let own = if has_fields { Range::ONE } else { Range::NONE };
        let path = self.below(operand.path, |declared| field(declared, &select.field));
        Part { path, ..plain(expression, operand.cost.plus(own)) }
    }

    #[inline(never)]
    fn list(&mut self, elements: &'a [Element], expression: &'a Expression) -> Part<'a> {
        let mut cost = Range::exactly(10);
        let mut values: Option<Range> = None;
        for element in elements {
            let element = self.part(&element.value);
            cost = cost.plus(element.cost);
            values = Some(values.map_or(element.size(), |all| all.or(element.size())));
        }
        let values = values.unwrap_or(Range::NONE);
        let entries = Some(Entries { is_list: true, keys: Range::ONE, values });
        let size = Some(Range::exactly(elements.len() as u64));
        Part { entries, size, ..plain(expression, cost) }
    }

    #[inline(never)]
    fn map(&mut self, entries: &'a [Entry], expression: &'a Expression) -> Part<'a> {
        let mut cost = Range::exactly(30);
        let mut sizes: Option<(Range, Range)> = None;
        for entry in entries {
            let key = self.part(&entry.key);
            let value = self.part(&entry.value);
            cost = cost.plus(key.cost).plus(value.cost);
            let key = key.size();
            let value = value.size();
            sizes =
                Some(sizes.map_or((key, value), |(keys, values)| (keys.or(key), values.or(value))));
        }
        let (keys, values) = sizes.unwrap_or((Range::NONE, Range::NONE));
        let size = Some(Range::exactly(entries.len() as u64));
        let entries = Some(Entries { is_list: false, keys, values });
        Part { entries, size, ..plain(expression, cost) }
    }

    #[inline(never)]
    fn binding(&mut self, fold: &'a Comprehension, expression: &'a Expression) -> Part<'a> {
        let range = self.part(&fold.range);
        let initial = self.part(&fold.initial);
        let cost = range.cost.plus(initial.cost);
        self.push(&fold.accumulator, &initial);
        let result = self.part(&fold.result);
        self.scope.pop();
        let size = result.size;
        let entries = result.entries;
        Part { size, entries, ..plain(expression, cost.plus(result.cost)) }
    }

    fn push(&mut self, name: &'a str, value: &Part<'a>) {
        let size = value.size;
        let entries = value.entries;
        let path = value.path;
        self.scope.push(Local { name, size, entries, path });
    }

    /// The object that rules are about.
    fn root(&self) -> Option<&'a Declared> {
        self.environment.root()
    }

    /// Descends one level. As in cel-go, a step from a value without a path resolves to the root
    /// object.
    fn below(
        &self,
        path: Path<'a>,
        step: impl FnOnce(&'a Declared) -> Option<&'a Declared>,
    ) -> Path<'a> {
        match path {
            Path::None => Path::At(self.root()),
            Path::At(declared) => Path::At(declared.and_then(step)),
        }
    }

    fn comprehension(&mut self, fold: &'a Comprehension, expression: &'a Expression) -> Part<'a> {
        let range = self.part(&fold.range);
        let initial = self.part(&fold.initial);
        self.push(&fold.accumulator, &initial);
        let is_list = match range.entries {
            Some(entries) => entries.is_list,
            None => matches!(&fold.range.of, Type::List(_)),
        };
        let values = Local {
            name: fold.second_variable.as_deref().unwrap_or(&fold.variable),
            size: range.entries.map(|entries| entries.values),
            entries: None,
            path: self.below(range.path, Declared::elements),
        };
        let keys = Local {
            name: &fold.variable,
            size: range.entries.map(|entries| entries.keys),
            entries: None,
            path: self.below(range.path, |_| if is_list { None } else { Some(Declared::key()) }),
        };
        let outside = self.scope.len();
        match (&fold.second_variable, is_list) {
            (Some(_), _) => self.scope.extend([keys, values]),
            (None, true) => self.scope.push(values),
            (None, false) => self.scope.push(keys),
        }
        let condition = self.part(&fold.condition);
        let step = self.part(&fold.step);
        self.scope.truncate(outside);
        let result = self.part(&fold.result);
        self.scope.pop();
        let steps = range.size().times(step.cost.plus(condition.cost));
        let cost = range.cost.plus(initial.cost).plus(result.cost).plus(steps);
        let (size, entries) = match &fold.initial.kind {
            Kind::Literal(_) => (initial.size, None),
            Kind::List(_) | Kind::Map(_) => (Some(range.size()), step.entries),
            _ => (None, None),
        };
        Part { cost, size, entries, ..plain(expression, cost) }
    }

    fn call(&mut self, call: &'a Call, expression: &'a Expression) -> Part<'a> {
        let arguments: Vec<Part<'a>> =
            call.arguments.iter().map(|argument| self.part(argument)).collect();
        let sum = arguments.iter().fold(Range::NONE, |sum, argument| sum.plus(argument.cost));
        let nothing = plain(expression, sum);
        let size = |index: usize| arguments.get(index).map_or(Range::UNKNOWN, Part::size);
        match (&*call.function, arguments.as_slice()) {
            ("dyn", [only]) => {
                let cost = only.cost.plus(Range::ONE);
                Part { cost, size: only.size, entries: only.entries, ..nothing }
            }
            ("_?._", _) => Part { cost: sum.plus(Range::ONE), ..nothing },
            ("_&&_" | "_||_", [first, ..]) => {
                Part { cost: Range { min: first.cost.min, max: sum.max }, ..nothing }
            }
            ("_?_:_", [condition, yes, no]) => Part {
                cost: condition.cost.plus(yes.cost.or(no.cost)),
                size: Some(yes.size().or(no.size())),
                entries: yes.entries.zip(no.entries).map(|(yes, no)| yes.or(no)),
                ..nothing
            },
            ("_[_]", [operand, _]) => {
                let size = operand.entries.map(|entries| entries.values);
                let path = self.below(operand.path, Declared::elements);
                Part { cost: sum.plus(Range::ONE), size, path, ..nothing }
            }
            ("_+_", [one, two]) if known::makes_sum(call) => {
                let joined = size(0).plus(size(1));
                let is_list = call.overloads.iter().all(|overload| overload.id == "add_list");
                let cost = if is_list { Range::ONE } else { known::sum(call, joined) };
                let entries = one.entries.zip(two.entries).map(|(one, two)| one.or(two));
                Part { cost: sum.plus(cost), size: Some(joined), entries, ..nothing }
            }
            _ => {
                let (cost, size) = of_variants(call, &arguments);
                Part { cost: sum.plus(cost), size, ..nothing }
            }
        }
    }
}

/// The cost of a call and the size of its result, over all candidate overloads.
fn of_variants(call: &Call, arguments: &[Part<'_>]) -> (Range, Option<Range>) {
    let mut cost: Option<Range> = None;
    let mut size: Option<Range> = None;
    for overload in &call.overloads {
        let (own, made) = known::estimate(call, overload, arguments);
        cost = Some(cost.map_or(own, |all| all.or(own)));
        size = match (size, made) {
            (Some(size), Some(made)) => Some(size.or(made)),
            (size, made) => size.or(made),
        };
    }
    (cost.unwrap_or(Range::NONE), size)
}

/// A field as the schema says.
fn field<'a>(declared: &'a Declared, field: &str) -> Option<&'a Declared> {
    match &declared.of {
        Type::Structure(structure) => structure.field(field).map(|field| &field.declared),
        // A map has no declared fields.
        _ => None,
    }
}

fn literal_size(literal: &Literal) -> Range {
    Range::exactly(match literal {
        Literal::String(text) => text.chars().count() as u64,
        Literal::Bytes(bytes) => bytes.len() as u64,
        _ => 1,
    })
}

/// A size that follows from the schema or the type.
fn computed_size(part: &Part<'_>) -> Option<Range> {
    let declared = part.path.declared().map(|declared| Range::up_to(declared.max_elements));
    declared.or_else(|| is_scalar(&part.expression.of).then_some(Range::ONE))
}

fn is_scalar(of: &Type) -> bool {
    match of {
        Type::Bool | Type::Double | Type::Duration | Type::Int | Type::Timestamp | Type::Uint => {
            true
        }
        Type::Optional(of) => is_scalar(of),
        _ => false,
    }
}
