//! Compares two objects and returns the differences as field sets.

use std::cmp::Ordering;
use std::mem::discriminant;

use mainstay_json::{Map, Text, Value};

use super::field_set::{FieldFilter, FieldSet, Node};
use super::path::PathElement;
use super::shape::{ANY, Members, Shape, Types, as_list, as_map, list_element, shape};
use super::value::equal;
use crate::schema::{FieldKind, ListKind, Schema, TypeId};

/// The paths that differ.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Comparison {
    pub(super) added: FieldSet,
    pub(super) modified: FieldSet,
    pub(super) removed: FieldSet,
}

impl Comparison {
    pub(super) fn filter(&mut self, filter: &FieldFilter) {
        filter.apply(&mut self.added);
        filter.apply(&mut self.modified);
        filter.apply(&mut self.removed);
    }

    fn merge(&mut self, other: Comparison) {
        self.added.merge(other.added);
        self.modified.merge(other.modified);
        self.removed.merge(other.removed);
    }

    /// Adds what changed at and below an element.
    fn insert(&mut self, element: impl Fn() -> PathElement, changes: Changes) {
        let Changes { added, modified, removed, below } = changes;
        for (set, member, below) in [
            (&mut self.added, added, below.added),
            (&mut self.modified, modified, below.modified),
            (&mut self.removed, removed, below.removed),
        ] {
            if member || !below.is_empty() {
                set.insert_node(element(), member, below);
            }
        }
    }
}

/// The changes at one path and below it.
#[derive(Default)]
struct Changes {
    added: bool,
    modified: bool,
    removed: bool,
    below: Comparison,
}

impl Changes {
    fn below(below: Comparison) -> Changes {
        Changes { below, ..Changes::default() }
    }

    fn merge(&mut self, other: Changes) {
        self.added |= other.added;
        self.modified |= other.modified;
        self.removed |= other.removed;
        self.below.merge(other.below);
    }
}

/// The fields of an object, or none.
type Fields<'v> = Option<&'v Map>;

/// Compares two objects of one type, ignoring `metadata.managedFields`. Fails if a list item has no
/// valid key.
pub(super) fn compare(
    schema: &Schema,
    type_id: TypeId,
    old: &Map,
    new: &Map,
) -> Result<Comparison, String> {
    let types = Types::new(schema);
    let members = Members::Fields(schema.type_def(type_id));
    let mut result = Comparison::default();
    for_each_name(Some(old), Some(new), |name, old, new| {
        if are_identical(old, new) {
            return Ok(());
        }
        // Check equality at the top level only: doing so at every level would be quadratic in the
        // depth.
        if name != "metadata" && old == new {
            return Ok(());
        }
        let (kind, _) = members.kind(name);
        let is_metadata = name == "metadata" && old.is_some() && new.is_some();
        let changes = match shape(types, kind, new) {
            Shape::Map { members, .. } if is_metadata => {
                let except = Some("managedFields");
                Changes::below(compare_maps(
                    types.below(),
                    members,
                    as_map(old),
                    as_map(new),
                    except,
                )?)
            }
            _ => compare_values(types.below(), kind, old, new)?,
        };
        result.insert(|| PathElement::Field(name.clone()), changes);
        Ok(())
    })?;
    Ok(result)
}

/// Whether both are present and known to be equal.
fn are_identical(old: Option<&Value>, new: Option<&Value>) -> bool {
    old.zip(new).is_some_and(|(old, new)| old.is_identical(new))
}

/// Visits the names of both objects in order.
fn for_each_name<'v>(
    olds: Fields<'v>,
    news: Fields<'v>,
    mut visit: impl FnMut(&'v Text, Option<&'v Value>, Option<&'v Value>) -> Result<(), String>,
) -> Result<(), String> {
    static NOTHING: Map = Map::new();
    let mut olds = olds.unwrap_or(&NOTHING).iter();
    let mut news = news.unwrap_or(&NOTHING).iter();
    let mut old = olds.next();
    let mut new = news.next();
    loop {
        let (name, order) = match (old, new) {
            (Some((one, _)), Some((other, _))) => match one.cmp(other) {
                Ordering::Greater => (other, Ordering::Greater),
                order => (one, order),
            },
            (Some((name, _)), None) => (name, Ordering::Less),
            (None, Some((name, _))) => (name, Ordering::Greater),
            (None, None) => return Ok(()),
        };
        let before = order.is_le().then(|| std::mem::replace(&mut old, olds.next())).flatten();
        let after = order.is_ge().then(|| std::mem::replace(&mut new, news.next())).flatten();
        visit(name, before.map(|(_, value)| value), after.map(|(_, value)| value))?;
    }
}

fn compare_values(
    types: Types<'_>,
    kind: &FieldKind,
    old: Option<&Value>,
    new: Option<&Value>,
) -> Result<Changes, String> {
    mainstay_request::step();
    let mut changes = Changes::default();
    match (old, new) {
        (None, None) => {}
        (None, Some(new)) => {
            (changes.added, changes.below.added) = (true, paths_below(types, kind, new)?)
        }
        (Some(old), None) => {
            (changes.removed, changes.below.removed) = (true, paths_below(types, kind, old)?)
        }
        (Some(old), Some(new)) if old.is_identical(new) => {}
        (Some(old), Some(new)) => {
            let old_shape = shape(types, kind, Some(old));
            let new_shape = shape(types, kind, Some(new));
            changes = compare_as(types, new_shape, old, new)?;
            if discriminant(&old_shape) != discriminant(&new_shape) {
                changes.merge(compare_as(types, old_shape, old, new)?);
            }
        }
    }
    Ok(changes)
}

/// All paths below a value that only one of the objects has.
fn paths_below(types: Types<'_>, kind: &FieldKind, value: &Value) -> Result<FieldSet, String> {
    mainstay_request::step();
    let mut nodes = Vec::new();
    match (shape(types, kind, Some(value)), value) {
        (Shape::Map { atomic: false, members }, Value::Object(fields)) => {
            nodes.reserve_exact(fields.len());
            for (name, field) in fields {
                let below = match field {
                    Value::Object(_) | Value::Array(_) => {
                        paths_below(types.below(), members.kind(name).0, field)?
                    }
                    _ => FieldSet::default(),
                };
                nodes.push((PathElement::Field(name.clone()), Node { member: true, below }));
            }
        }
        (Shape::List { list, element }, Value::Array(items)) if *list != ListKind::Atomic => {
            let keyed =
                items.iter().map(|item| Ok((list_element(types, list, element, item)?, item)));
            for (key, item) in unique(keyed.collect::<Result<_, String>>()?) {
                let below =
                    item.map(|item| paths_below(types.below(), element, item)).transpose()?;
                nodes.push((key, Node { member: true, below: below.unwrap_or_default() }));
            }
        }
        _ => {}
    }
    Ok(FieldSet::of_sorted(nodes))
}

/// The keys in order, each with its item unless several items have it.
fn unique(
    mut items: Vec<(PathElement, &Value)>,
) -> impl Iterator<Item = (PathElement, Option<&Value>)> {
    items.sort_by(|(one, _), (other, _)| one.cmp(other));
    let mut items = items.into_iter().peekable();
    std::iter::from_fn(move || {
        let (key, item) = items.next()?;
        let mut item = Some(item);
        while items.next_if(|(next, _)| *next == key).is_some() {
            item = None;
        }
        Some((key, item))
    })
}

/// Compares two values as the given shape.
fn compare_as(
    types: Types<'_>,
    shape: Shape<'_>,
    old: &Value,
    new: &Value,
) -> Result<Changes, String> {
    let leaf = || Ok(Changes { modified: !equal(old, new), ..Changes::default() });
    match shape {
        Shape::Scalar(_) => leaf(),
        Shape::List { list, element } => {
            let [olds, news] = [old, new].map(|value| as_list(Some(value)).unwrap_or(&[]));
            if *list == ListKind::Atomic || (olds.is_empty() && news.is_empty()) {
                return leaf();
            }
            if olds == news {
                return Ok(Changes::default());
            }
            compare_lists(types.below(), list, element, olds, news).map(Changes::below)
        }
        Shape::Map { atomic, members } => {
            let olds = old.as_object();
            let news = new.as_object();
            let is_empty = |fields: Fields<'_>| fields.is_none_or(Map::is_empty);
            if atomic || (is_empty(olds) && is_empty(news)) {
                return leaf();
            }
            compare_maps(types.below(), members, olds, news, None).map(Changes::below)
        }
    }
}

fn compare_maps(
    types: Types<'_>,
    members: Members<'_>,
    olds: Fields<'_>,
    news: Fields<'_>,
    except: Option<&str>,
) -> Result<Comparison, String> {
    let mut result = Comparison::default();
    for_each_name(olds, news, |name, old, new| {
        if except != Some(name.as_str()) && !are_identical(old, new) {
            let changes = compare_values(types, members.kind(name).0, old, new)?;
            result.insert(|| PathElement::Field(name.clone()), changes);
        }
        Ok(())
    })?;
    Ok(result)
}

fn compare_lists(
    types: Types<'_>,
    list: &ListKind,
    element: &FieldKind,
    olds: &[Value],
    news: &[Value],
) -> Result<Comparison, String> {
    // The stable sort keeps the old items of a key before its new ones.
    let mut items = Vec::with_capacity(olds.len() + news.len());
    for (index, item) in olds.iter().chain(news).enumerate() {
        items.push((list_element(types, list, element, item)?, index < olds.len(), item));
    }
    items.sort_by(|(one, ..), (other, ..)| one.cmp(other));
    let mut result = Comparison::default();
    let mut values = Vec::new();
    for group in items.chunk_by(|(one, ..), (other, ..)| one == other) {
        values.clear();
        values.extend(group.iter().map(|(.., item)| *item));
        let (olds, news) = values.split_at(group.partition_point(|(_, is_old, _)| *is_old));
        result.insert(|| group[0].0.clone(), compare_items(types, element, olds, news)?);
    }
    Ok(result)
}

/// Compares the items that share a key. Duplicates, which validation mostly rejects, count as one
/// atomic value.
fn compare_items(
    types: Types<'_>,
    element: &FieldKind,
    olds: &[&Value],
    news: &[&Value],
) -> Result<Changes, String> {
    let old = olds.first().copied();
    let new = news.first().copied();
    let mut changes = Changes::default();
    match (olds, news) {
        ([] | [_], [] | [_]) => return compare_values(types, element, old, new),
        ([_, _, ..], [_, _, ..]) => {
            let mut pairs = olds.iter().zip(news);
            changes.modified = olds.len() != news.len() || !pairs.all(|(old, new)| equal(old, new));
        }
        ([_, _, ..], _) => {
            if new.is_some() {
                changes = compare_values(types, element, None, new)?;
            }
            changes.removed = true;
        }
        (_, _) => {
            if old.is_some() {
                changes = compare_values(types, element, old, None)?;
            }
            changes.added = true;
        }
    }
    Ok(changes)
}

/// The paths that an applier owns by applying a value: its leaves, its list items and its
/// explicitly empty fields.
pub(super) fn field_set_of(types: Types<'_>, kind: &FieldKind, value: &Value) -> FieldSet {
    // The object itself is not owned.
    owned_below(types, kind, value).unwrap_or_default()
}

/// The owned paths below a value. `None` when the value itself is a leaf.
fn owned_below(types: Types<'_>, kind: &FieldKind, value: &Value) -> Option<FieldSet> {
    mainstay_request::step();
    let nodes = match shape(types, kind, Some(value)) {
        Shape::Scalar(_)
        | Shape::List { list: ListKind::Atomic, .. }
        | Shape::Map { atomic: true, .. } => return None,
        Shape::List { list, element } => {
            let items = as_list(Some(value)).unwrap_or(&[]).iter();
            let keyed = items
                .filter_map(|item| Some((list_element(types, list, element, item).ok()?, item)));
            let nodes = unique(keyed.collect()).map(|(key, item)| {
                let below = item.and_then(|item| owned_below(types.below(), element, item));
                (key, Node { member: true, below: below.unwrap_or_default() })
            });
            nodes.collect()
        }
        Shape::Map { members, .. } => {
            let Value::Object(fields) = value else { return Some(FieldSet::default()) };
            let nodes = fields.iter().map(|(name, field)| {
                let (kind, declared) = members.kind(name);
                let below = owned_below(types.below(), kind, field);
                let says_empty = field.is_null() || field.as_object().is_some_and(Map::is_empty);
                let member = below.is_none() || says_empty || !declared;
                (
                    PathElement::Field(name.clone()),
                    Node { member, below: below.unwrap_or_default() },
                )
            });
            nodes.collect()
        }
    };
    Some(FieldSet::of_sorted(nodes))
}

/// Adds to a set every declared field that has a member below it. Such fields are not owned
/// themselves, but are pruned when left empty.
pub(super) fn with_named_fields(types: Types<'_>, kind: &FieldKind, set: &FieldSet) -> FieldSet {
    let mut result = FieldSet::default();
    let shape = shape(types, kind, None);
    for (element, node) in set.nodes() {
        let (below_kind, declared) = match (element, shape) {
            (PathElement::Field(name), Shape::Map { members, .. }) => members.kind(name),
            (PathElement::Key(_), Shape::List { element, .. }) => (element, false),
            _ => (&ANY, false),
        };
        let below = with_named_fields(types.below(), below_kind, &node.below);
        let member = node.member || (declared && !node.below.is_empty());
        result.insert_node(element.clone(), member, below);
    }
    result
}

/// Reconciles a set with a changed CRD schema: the owner of a field inside a value that became
/// atomic owns the whole value.
pub(super) fn fit_to_table(types: Types<'_>, kind: &FieldKind, set: &mut FieldSet) {
    let shape_here = shape(types, kind, None);
    for (element, node) in set.nodes_mut() {
        if node.below.is_empty() {
            continue;
        }
        let below = kind_below(shape_here, element);
        match shape(types.below(), below, None) {
            Shape::List { list: ListKind::Atomic, .. } | Shape::Map { atomic: true, .. } => {
                node.member = true;
                node.below = FieldSet::default();
            }
            _ => fit_to_table(types.below(), below, &mut node.below),
        }
    }
}

/// Whether [`fit_to_table`] would change nothing.
pub(super) fn fits_table(types: Types<'_>, kind: &FieldKind, set: &FieldSet) -> bool {
    let shape_here = shape(types, kind, None);
    set.nodes().filter(|(_, node)| !node.below.is_empty()).all(|(element, node)| {
        let below = kind_below(shape_here, element);
        match shape(types.below(), below, None) {
            Shape::List { list: ListKind::Atomic, .. } | Shape::Map { atomic: true, .. } => false,
            _ => fits_table(types.below(), below, &node.below),
        }
    })
}

fn kind_below<'a>(shape: Shape<'a>, element: &PathElement) -> &'a FieldKind {
    match (element, shape) {
        (PathElement::Field(name), Shape::Map { members, .. }) => members.kind(name).0,
        (PathElement::Key(_), Shape::List { element, .. }) => element,
        _ => &ANY,
    }
}
