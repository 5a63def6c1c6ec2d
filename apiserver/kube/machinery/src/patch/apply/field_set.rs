//! A set of paths, kept as a tree: what managers own, and what changed between two objects.

use std::fmt::Write as _;

use super::path::PathElement;

/// A set of paths. A path and one below it are members independently of each other.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FieldSet {
    /// Sorted by element.
    nodes: Vec<(PathElement, Node)>,
}

/// One path: whether it is a member, and the members below it. Empty nodes are not stored.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Node {
    pub(super) member: bool,
    pub(super) below: FieldSet,
}

impl Node {
    fn is_nothing(&self) -> bool {
        !self.member && self.below.is_empty()
    }

    fn merge(&mut self, other: Node) {
        self.member |= other.member;
        self.below.merge(other.below);
    }
}

impl FieldSet {
    /// The set of these paths of plain fields.
    pub(crate) fn of_fields(paths: &[&[&str]]) -> FieldSet {
        let mut set = FieldSet::default();
        for path in paths {
            let path: Vec<PathElement> =
                path.iter().map(|name| PathElement::Field((*name).into())).collect();
            set.insert(&path);
        }
        set
    }

    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// The set of these nodes, in any order.
    pub(super) fn of_nodes(mut nodes: Vec<(PathElement, Node)>) -> FieldSet {
        nodes.sort_by(|(one, _), (other, _)| one.cmp(other));
        nodes.dedup_by(|(later, theirs), (earlier, ours)| {
            let is_repeated = later == earlier;
            if is_repeated {
                ours.merge(std::mem::take(theirs));
            }
            is_repeated
        });
        FieldSet::of_sorted(nodes)
    }

    /// The set of these nodes, whose elements are strictly ascending.
    pub(super) fn of_sorted(mut nodes: Vec<(PathElement, Node)>) -> FieldSet {
        mainstay_request::step();
        debug_assert!(nodes.is_sorted_by(|(one, _), (next, _)| one < next));
        nodes.retain(|(_, node)| !node.is_nothing());
        FieldSet { nodes }
    }

    fn position(&self, element: &PathElement) -> Result<usize, usize> {
        self.nodes.binary_search_by(|(other, _)| other.cmp(element))
    }

    fn node(&self, element: &PathElement) -> Option<&Node> {
        self.position(element).ok().map(|index| &self.nodes[index].1)
    }

    /// Takes constant time if the element is greater than all others.
    fn node_or_insert(&mut self, element: PathElement) -> &mut Node {
        mainstay_request::step();
        let position = match self.nodes.last() {
            Some((last, _)) if *last >= element => self.position(&element),
            _ => Err(self.nodes.len()),
        };
        let index = position.unwrap_or_else(|index| {
            self.nodes.insert(index, (element, Node::default()));
            index
        });
        &mut self.nodes[index].1
    }

    /// Adds a path. The empty path is the object itself, which nobody owns.
    pub fn insert(&mut self, path: &[PathElement]) {
        let Some((last, parents)) = path.split_last() else {
            return;
        };
        let mut set = self;
        for element in parents {
            set = &mut set.node_or_insert(element.clone()).below;
        }
        set.node_or_insert(last.clone()).member = true;
    }

    /// Adds `below` under an element, and the element itself if `member` is set. Callers add
    /// elements in ascending order.
    pub(super) fn insert_node(&mut self, element: PathElement, member: bool, below: FieldSet) {
        if member || !below.is_empty() {
            self.node_or_insert(element).merge(Node { member, below });
        }
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = (&PathElement, &Node)> {
        self.nodes.iter().map(|(element, node)| (element, node))
    }

    pub(super) fn nodes_mut(&mut self) -> impl Iterator<Item = (&PathElement, &mut Node)> {
        self.nodes.iter_mut().map(|(element, node)| (&*element, node))
    }

    /// True when the element, as a path of its own, is a member.
    pub(super) fn has_member(&self, element: &PathElement) -> bool {
        self.node(element).is_some_and(|node| node.member)
    }

    /// The members below an element.
    pub(super) fn below(&self, element: &PathElement) -> Option<&FieldSet> {
        self.node(element).map(|node| &node.below).filter(|below| !below.is_empty())
    }

    /// True when the path is a member.
    pub fn contains(&self, path: &[PathElement]) -> bool {
        let Some((last, parents)) = path.split_last() else {
            return false;
        };
        let parent = parents.iter().try_fold(self, |set, element| set.below(element));
        parent.is_some_and(|set| set.has_member(last))
    }

    /// Whether every member is also in the other set.
    pub(super) fn is_subset(&self, other: &FieldSet) -> bool {
        self.nodes.iter().enumerate().all(|(index, (element, ours))| {
            // Sets that are compared are usually alike.
            let aligned = other.nodes.get(index).filter(|(other, _)| other == element);
            let theirs = aligned.map(|(_, node)| node).or_else(|| other.node(element));
            theirs.is_some_and(|theirs| {
                (theirs.member || !ours.member) && ours.below.is_subset(&theirs.below)
            })
        })
    }

    /// Whether any member is in both sets.
    pub(super) fn intersects(&self, other: &FieldSet) -> bool {
        self.common(other).any(|(_, ours, theirs)| {
            (ours.member && theirs.member) || ours.below.intersects(&theirs.below)
        })
    }

    /// The elements that both sets have, each with its two nodes in either order.
    fn common<'a>(
        &'a self,
        other: &'a FieldSet,
    ) -> impl Iterator<Item = (&'a PathElement, &'a Node, &'a Node)> {
        let (small, large) =
            if self.nodes.len() <= other.nodes.len() { (self, other) } else { (other, self) };
        small.nodes().filter_map(|(element, node)| Some((element, node, large.node(element)?)))
    }

    /// Adds all members of another set.
    pub(crate) fn merge(&mut self, mut other: FieldSet) {
        if self.is_empty() {
            *self = other;
        } else if !other.is_empty() {
            // The sort finds the two sorted runs and merges them.
            self.nodes.append(&mut other.nodes);
            *self = FieldSet::of_nodes(std::mem::take(&mut self.nodes));
        }
    }

    /// The members of both sets.
    pub(crate) fn intersection(&self, other: &FieldSet) -> FieldSet {
        let nodes = self.common(other).map(|(element, ours, theirs)| {
            let below = ours.below.intersection(&theirs.below);
            (element.clone(), Node { member: ours.member && theirs.member, below })
        });
        FieldSet::of_sorted(nodes.collect())
    }

    /// Removes the members of another set. A path below a removed one stays.
    pub(crate) fn subtract(&mut self, other: &FieldSet) {
        self.remove_nodes(other, &|ours, theirs| {
            ours.member &= !theirs.member;
            ours.below.subtract(&theirs.below);
        });
    }

    /// Removes the members of another set and everything below them.
    pub(crate) fn subtract_recursively(&mut self, other: &FieldSet) {
        self.remove_nodes(other, &|ours, theirs| {
            if theirs.member {
                *ours = Node::default();
            } else {
                ours.below.subtract_recursively(&theirs.below);
            }
        });
    }

    fn remove_nodes(&mut self, other: &FieldSet, remove: &dyn Fn(&mut Node, &Node)) {
        if self.is_empty() || other.is_empty() {
            return;
        }
        if other.nodes.len() < self.nodes.len() {
            for (element, theirs) in &other.nodes {
                if let Ok(index) = self.position(element) {
                    remove(&mut self.nodes[index].1, theirs);
                }
            }
        } else {
            for (element, ours) in &mut self.nodes {
                other.node(element).into_iter().for_each(|theirs| remove(ours, theirs));
            }
        }
        self.nodes.retain(|(_, node)| !node.is_nothing());
    }

    /// The members formatted for messages, each level before the levels below it.
    pub(crate) fn paths(&self) -> Vec<String> {
        let mut paths = Vec::new();
        self.collect_paths(&mut String::new(), &mut paths);
        paths
    }

    fn collect_paths(&self, prefix: &mut String, paths: &mut Vec<String>) {
        mainstay_request::step();
        for (element, _) in self.nodes.iter().filter(|(_, node)| node.member) {
            paths.push(format!("{prefix}{element}"));
        }
        for (element, node) in &self.nodes {
            if node.below.is_empty() {
                continue;
            }
            let length = prefix.len();
            // Writing to a String cannot fail.
            let _ = write!(prefix, "{element}");
            node.below.collect_paths(prefix, paths);
            prefix.truncate(length);
        }
    }
}

/// Which fields a request may own.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum FieldFilter {
    /// All of them.
    #[default]
    All,
    /// Not these and nothing below them: the strategy resets them, such as `status` when the
    /// main resource is written.
    Except(FieldSet),
}

impl FieldFilter {
    /// Everything except these fields and what is below them.
    pub fn except_fields(paths: &[&[&str]]) -> FieldFilter {
        FieldFilter::Except(FieldSet::of_fields(paths))
    }

    pub(super) fn apply(&self, set: &mut FieldSet) {
        match self {
            FieldFilter::All => {}
            FieldFilter::Except(fields) => set.subtract_recursively(fields),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    /// A path as a list of names; the model of a set is a set of these.
    type Path = Vec<String>;

    fn elements(path: &Path) -> Vec<PathElement> {
        path.iter().map(|name| PathElement::Field(name.into())).collect()
    }

    fn set_of(paths: &BTreeSet<Path>) -> FieldSet {
        let mut set = FieldSet::default();
        for path in paths {
            set.insert(&elements(path));
        }
        set
    }

    fn paths() -> impl Strategy<Value = BTreeSet<Path>> {
        let path = prop::collection::vec("[abc]", 1..4);
        prop::collection::btree_set(path, 0..12)
    }

    proptest! {
        #[test]
        fn behaves_as_a_set_of_paths(left in paths(), right in paths()) {
            let l = set_of(&left);
            let r = set_of(&right);

            let mut union = l.clone();
            union.merge(r.clone());
            prop_assert_eq!(&union, &set_of(&left.union(&right).cloned().collect()));

            let both: BTreeSet<Path> = left.intersection(&right).cloned().collect();
            prop_assert_eq!(l.intersection(&r), set_of(&both));

            prop_assert_eq!(l.intersects(&r), !both.is_empty());
            prop_assert_eq!(l.is_subset(&r), left.is_subset(&right));
            prop_assert!(l.is_subset(&union) && set_of(&both).is_subset(&r));

            let mut difference = l.clone();
            difference.subtract(&r);
            prop_assert_eq!(&difference, &set_of(&left.difference(&right).cloned().collect()));

            let mut recursive = l.clone();
            recursive.subtract_recursively(&r);
            let kept: BTreeSet<Path> = left
                .iter()
                .filter(|path| !(1..=path.len()).any(|end| right.contains(&path[..end])))
                .cloned()
                .collect();
            prop_assert_eq!(&recursive, &set_of(&kept));

            for path in left.union(&right) {
                prop_assert_eq!(l.contains(&elements(path)), left.contains(path));
            }
            prop_assert_eq!(l.paths().len(), left.len());
            prop_assert_eq!(l.is_empty(), left.is_empty());
        }
    }

    #[test]
    fn lists_the_paths_of_a_level_before_those_below() {
        let set = FieldSet::of_fields(&[&["a", "x"], &["b"], &["a"]]);
        assert_eq!(set.paths(), [".a", ".b", ".a.x"]);
    }
}
