//! Finds the intervals that contain a key: a treap ordered by start, augmented with each subtree's
//! greatest end. It handles deeply nested and very many disjoint intervals.

use bytes::Bytes;

use crate::request::KeyRange;
use crate::slab::Slab;

const NONE: u32 = u32::MAX;

#[derive(Debug)]
pub(super) struct Intervals {
    nodes: Slab<Node>,
    root: u32,
    /// The state of the priority generator.
    next_priority: u64,
    /// The region of the last lookup. The next key is usually of the same resource.
    last: Option<CachedRegion>,
}

/// A key range whose keys all lie in the same intervals.
#[derive(Debug)]
struct CachedRegion {
    start: Bytes,
    end: Option<Bytes>,
    values: Vec<u32>,
}

/// A search. Any key between the nearest bounds that it meets takes the same path.
struct Search<'a> {
    key: &'a [u8],
    start: Option<&'a Bytes>,
    end: Option<&'a Bytes>,
    values: Vec<u32>,
}

impl<'a> Search<'a> {
    /// Whether the key precedes `bound`, where `None` is infinity. Narrows the region.
    fn is_before(&mut self, bound: Option<&'a Bytes>) -> bool {
        let Some(bound) = bound else { return true };
        let is_before = self.key < &bound[..];
        if is_before {
            self.end = Some(self.end.map_or(bound, |end| end.min(bound)))
        } else {
            self.start = self.start.max(Some(bound))
        }
        is_before
    }
}

#[derive(Debug)]
struct Node {
    start: Bytes,
    /// Exclusive; `None` for no end.
    end: Option<Bytes>,
    /// The greatest end in the subtree.
    reach: Option<Bytes>,
    value: u32,
    priority: u64,
    left: u32,
    right: u32,
}

impl Default for Intervals {
    fn default() -> Self {
        Intervals { nodes: Slab::default(), root: NONE, next_priority: 0, last: None }
    }
}

impl Intervals {
    /// Adds a range under a unique value.
    pub(super) fn insert(&mut self, range: &KeyRange, value: u32) {
        let (start, end) = match range {
            KeyRange::Interval { start, end } => (start.clone(), Some(end.clone())),
            KeyRange::From(start) => (start.clone(), None),
            KeyRange::Single(_) => panic!("single keys are found by hash"),
        };
        // Weyl's sequence, scrambled.
        self.next_priority = self.next_priority.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let priority =
            (self.next_priority ^ (self.next_priority >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let reach = end.clone();
        let node = Node { start, end, reach, value, priority, left: NONE, right: NONE };
        let index = self.nodes.insert(node);
        self.last = None;
        self.root = self.insert_below(self.root, index);
    }

    pub(super) fn remove(&mut self, range: &KeyRange, value: u32) {
        self.last = None;
        self.root = self.remove_below(self.root, (range.start(), value));
    }

    /// Calls `found` with the values of the intervals that hold `key`.
    pub(super) fn find(&mut self, key: &[u8], found: &mut impl FnMut(u32)) {
        let holds = |last: &CachedRegion| &last.start[..] <= key && is_after(&last.end, key);
        if !self.last.as_ref().is_some_and(holds) {
            let mut search = Search { key, start: None, end: None, values: Vec::new() };
            self.find_below(self.root, &mut search);
            let start = search.start.cloned().unwrap_or_default();
            let end = search.end.cloned();
            self.last = Some(CachedRegion { start, end, values: search.values });
        }
        self.last.iter().flat_map(|last| &last.values).copied().for_each(found);
    }

    fn find_below<'a>(&'a self, tree: u32, search: &mut Search<'a>) {
        if tree == NONE {
            return;
        }
        let node = self.nodes.get(tree);
        if !search.is_before(node.reach.as_ref()) {
            return;
        }
        self.find_below(node.left, search);
        if !search.is_before(Some(&node.start)) {
            if search.is_before(node.end.as_ref()) {
                search.values.push(node.value);
            }
            self.find_below(node.right, search);
        }
    }

    fn order(&self, tree: u32) -> (&[u8], u32) {
        let node = self.nodes.get(tree);
        (&node.start, node.value)
    }

    fn insert_below(&mut self, tree: u32, new: u32) -> u32 {
        if tree == NONE {
            return new;
        }
        let comes_before = self.order(new) < self.order(tree);
        if self.nodes.get(new).priority > self.nodes.get(tree).priority {
            let (left, right) = self.split(tree, new);
            self.set_children(new, left, right);
            return new;
        }
        let (mut left, mut right) = self.children(tree);
        if comes_before {
            left = self.insert_below(left, new);
        } else {
            right = self.insert_below(right, new);
        }
        self.set_children(tree, left, right);
        tree
    }

    /// Splits a tree into what comes before and after the node `at`, which is not in it.
    fn split(&mut self, tree: u32, at: u32) -> (u32, u32) {
        if tree == NONE {
            return (NONE, NONE);
        }
        let (left, right) = self.children(tree);
        if self.order(tree) < self.order(at) {
            let (before, after) = self.split(right, at);
            self.set_children(tree, left, before);
            (tree, after)
        } else {
            let (before, after) = self.split(left, at);
            self.set_children(tree, after, right);
            (before, tree)
        }
    }

    fn remove_below(&mut self, tree: u32, order: (&[u8], u32)) -> u32 {
        assert!(tree != NONE, "only what was inserted is removed");
        let (mut left, mut right) = self.children(tree);
        if self.order(tree) == order {
            self.nodes.remove(tree);
            return self.join(left, right);
        }
        if order < self.order(tree) {
            left = self.remove_below(left, order);
        } else {
            right = self.remove_below(right, order);
        }
        self.set_children(tree, left, right);
        tree
    }

    /// Joins two trees of which the first comes before the second.
    fn join(&mut self, before: u32, after: u32) -> u32 {
        if before == NONE || after == NONE {
            return if before == NONE { after } else { before };
        }
        if self.nodes.get(before).priority > self.nodes.get(after).priority {
            let (left, right) = self.children(before);
            let joined = self.join(right, after);
            self.set_children(before, left, joined);
            before
        } else {
            let (left, right) = self.children(after);
            let joined = self.join(before, left);
            self.set_children(after, joined, right);
            after
        }
    }

    fn children(&self, tree: u32) -> (u32, u32) {
        let node = self.nodes.get(tree);
        (node.left, node.right)
    }

    fn set_children(&mut self, tree: u32, left: u32, right: u32) {
        let mut reach = self.nodes.get(tree).end.clone();
        for child in [left, right] {
            if child != NONE {
                reach = later(reach, &self.nodes.get(child).reach);
            }
        }
        let node = self.nodes.get_mut(tree);
        node.left = left;
        node.right = right;
        node.reach = reach;
    }
}

fn is_after(end: &Option<Bytes>, key: &[u8]) -> bool {
    end.as_ref().is_none_or(|end| &end[..] > key)
}

fn later(one: Option<Bytes>, other: &Option<Bytes>) -> Option<Bytes> {
    let one = one?;
    let other = other.as_ref()?;
    Some(if one < *other { other.clone() } else { one })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn what_was_found_before_changes_no_answer(
            steps in prop::collection::vec((0..8_u8, 0..20_u8, 1..8_u8), 0..200),
        ) {
            let mut intervals = Intervals::default();
            let mut model = Vec::new();
            for (number, (kind, key, width)) in (0..).zip(steps) {
                let start = Bytes::from(vec![key]);
                let end = Bytes::from(vec![key + width]);
                if kind == 0 {
                    let range = match width {
                        7 => KeyRange::From(start),
                        _ => KeyRange::Interval { start, end },
                    };
                    intervals.insert(&range, number);
                    model.push((range, number));
                } else if kind == 1 && model.len() > 2 {
                    let (range, number) = model.remove(usize::from(key) % model.len());
                    intervals.remove(&range, number);
                }
                let mut found = Vec::new();
                intervals.find(&[key], &mut |value| found.push(value));
                found.sort_unstable();
                let holding = model.iter().filter(|(range, _)| range.contains(&[key]));
                prop_assert_eq!(found, holding.map(|(_, number)| *number).collect::<Vec<_>>());
            }
        }
    }
}
