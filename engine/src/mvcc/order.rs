//! The ordered index: leaves of handles, each with a count of live keys.
//!
//! Only creating and deleting a key touches it. Updates do not.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::version::{Entries, Handle, fetching_ahead};
use crate::record::Revision;
use crate::request::KeyRange;

/// Handles per leaf. Larger leaves count faster and smaller ones insert faster. Tests use few, so
/// that a handful of keys splits and merges leaves.
const LEAF: usize = if cfg!(test) { 8 } else { 128 };
/// A leaf this small merges with the next if together they fill at most half a leaf.
const SMALL: usize = LEAF / 8;
/// Handles per bulk-built leaf, leaving space so that it does not split at once.
const BUILT: usize = LEAF * 3 / 4;

#[derive(Debug)]
pub(super) struct Order {
    /// By lower bound: a leaf holds the keys from its bound (inclusive) to the next leaf's.
    /// The first bound is always the empty key.
    leaves: BTreeMap<Box<[u8]>, Leaf>,
}

#[derive(Debug, Default)]
pub(super) struct Leaf {
    handles: Vec<Handle>,
    /// Keys whose newest version is not a tombstone.
    live: usize,
    /// No key in the leaf was created or deleted after this revision.
    settled: Revision,
}

impl Leaf {
    fn built(entries: &Entries, handles: Vec<Handle>) -> Leaf {
        let mut live = 0;
        let mut settled = 0;
        for &handle in &handles {
            let newest = entries.get(handle).newest();
            let tombstone = newest.is_tombstone();
            live += usize::from(!tombstone);
            let since = if tombstone { newest.mod_revision() } else { newest.create_revision() };
            settled = settled.max(since);
        }
        Leaf { handles, live, settled }
    }

    /// The number of live keys at `revision`, if known without checking each.
    pub(super) fn live_at(&self, revision: Revision) -> Option<usize> {
        (self.settled <= revision).then_some(self.live)
    }
}

/// A leaf that overlaps a range.
pub(super) struct LeafPart<'a> {
    pub(super) leaf: &'a Leaf,
    /// Whether the range covers the leaf's whole key interval.
    pub(super) whole: bool,
}

impl Default for Order {
    fn default() -> Self {
        Order { leaves: BTreeMap::from([(Box::default(), Leaf::default())]) }
    }
}

impl Order {
    /// Adds a key created at `revision`, or a tombstone if not `live`.
    pub(super) fn insert(
        &mut self,
        entries: &Entries,
        handle: Handle,
        live: bool,
        revision: Revision,
    ) {
        let key = entries.get(handle).key();
        let leaf = self.leaf_mut(key);
        let slot = leaf.handles.partition_point(|&other| entries.get(other).key() < key);
        let next = leaf.handles.get(slot);
        assert!(next.is_none_or(|&next| entries.get(next).key() != key), "a key is added once");
        leaf.handles.insert(slot, handle);
        leaf.live += usize::from(live);
        leaf.settled = leaf.settled.max(revision);
        if leaf.handles.len() > LEAF {
            // Keys often arrive in ascending order; then leave the lower leaf full.
            let cut = if slot == LEAF { LEAF } else { LEAF / 2 };
            let upper = leaf.handles.split_off(cut);
            leaf.handles.shrink_to(LEAF);
            let lives = |&&handle: &&Handle| !entries.get(handle).newest().is_tombstone();
            let live = upper.iter().filter(lives).count();
            leaf.live -= live;
            let settled = leaf.settled;
            let last = entries.get(leaf.handles[cut - 1]).key();
            let bound = shortest_between(last, entries.get(upper[0]).key());
            self.leaves.insert(bound.into(), Leaf { handles: upper, live, settled });
        }
    }

    /// Like [`insert`](Order::insert), with a fast path for a key that sorts last.
    pub(super) fn append_or_insert(
        &mut self,
        entries: &Entries,
        handle: Handle,
        live: bool,
        revision: Revision,
    ) {
        let mut last = self.leaves.last_entry().expect("the first bound is empty");
        let leaf = last.get_mut();
        let key = entries.get(handle).key();
        let is_last = leaf.handles.last().is_some_and(|&last| entries.get(last).key() < key);
        if !is_last || leaf.handles.len() >= LEAF {
            return self.insert(entries, handle, live, revision);
        }
        leaf.handles.push(handle);
        leaf.live += usize::from(live);
        leaf.settled = leaf.settled.max(revision);
    }

    /// Merges sorted new keys. Leaves without new keys are not rebuilt, which would load each of
    /// their keys.
    pub(super) fn merge(&mut self, entries: &Entries, new: impl Iterator<Item = Handle> + Clone) {
        let key = |handle: &Handle| entries.get(*handle).key();
        let mut new = fetching_ahead(entries, new).peekable();
        let mut before = std::mem::take(&mut self.leaves).into_iter().peekable();
        let mut leaves = Vec::new();
        while let Some((bound, leaf)) = before.next() {
            let end = before.peek().map(|(end, _)| &end[..]);
            let belongs = |handle: &Handle| end.is_none_or(|end| key(handle) < end);
            if !new.peek().is_some_and(belongs) {
                leaves.push((bound, leaf));
                continue;
            }
            let mut old = fetching_ahead(entries, leaf.handles.iter().copied()).peekable();
            let merged = std::iter::from_fn(|| match old.peek() {
                Some(next) => new.next_if(|new| key(new) < key(next)).or_else(|| old.next()),
                None => new.next_if(belongs),
            });
            build_leaves(entries, &bound, merged, &mut leaves);
        }
        self.leaves = leaves.into_iter().collect();
    }

    /// Records that a key was created or deleted at `revision`.
    pub(super) fn set_live(&mut self, key: &[u8], live: bool, revision: Revision) {
        let leaf = self.leaf_mut(key);
        if live {
            leaf.live += 1;
        } else {
            leaf.live -= 1;
        }
        leaf.settled = leaf.settled.max(revision);
    }

    /// Removes a key. `live` is whether its newest version was live.
    pub(super) fn remove(&mut self, entries: &Entries, handle: Handle, live: bool) {
        let key = entries.get(handle).key();
        let leaf = self.leaf_mut(key);
        let slot = leaf.handles.partition_point(|&other| entries.get(other).key() < key);
        assert!(leaf.handles.get(slot) == Some(&handle), "the order holds every key");
        leaf.handles.remove(slot);
        leaf.live -= usize::from(live);
        if leaf.handles.len() <= SMALL {
            self.join_next(key);
        }
    }

    /// Merges the leaf of `key` with the next if both are sparse.
    fn join_next(&mut self, key: &[u8]) {
        let beyond = (Bound::Excluded(key), Bound::Unbounded);
        let Some((bound, next)) = self.leaves.range::<[u8], _>(beyond).next() else { return };
        let bound = bound.clone();
        let next_length = next.handles.len();
        if self.leaf_mut(key).handles.len() + next_length > LEAF / 2 {
            return;
        }
        let next = self.leaves.remove(&bound).expect("it was just found");
        let leaf = self.leaf_mut(key);
        leaf.handles.extend_from_slice(&next.handles);
        leaf.live += next.live;
        leaf.settled = leaf.settled.max(next.settled);
    }

    fn leaf_mut(&mut self, key: &[u8]) -> &mut Leaf {
        let upto = (Bound::Unbounded, Bound::Included(key));
        let (_, leaf) =
            self.leaves.range_mut::<[u8], _>(upto).next_back().expect("the first bound is empty");
        leaf
    }

    /// The handles from the first key that is at or after `start` (or beyond it, if excluded), leaf by
    /// leaf.
    pub(super) fn runs_from<'a>(
        &'a self,
        entries: &'a Entries,
        start: Bound<&'a [u8]>,
    ) -> impl Iterator<Item = &'a [Handle]> + Clone + 'a {
        let (Bound::Included(key) | Bound::Excluded(key)) = start else {
            unreachable!("ranges have a first key")
        };
        let mut leaves = self.leaves_from(key);
        let (_, first) = leaves.next().expect("the first bound is empty");
        let skip = first.handles.partition_point(|&handle| match start {
            Bound::Excluded(key) => entries.get(handle).key() <= key,
            _ => entries.get(handle).key() < key,
        });
        std::iter::once(&first.handles[skip..]).chain(leaves.map(|(_, leaf)| &leaf.handles[..]))
    }

    /// The leaves that may hold keys of `range` at or after `start`, each with its lower bound.
    pub(super) fn parts<'a>(
        &'a self,
        range: &'a KeyRange,
        start: &'a [u8],
    ) -> impl Iterator<Item = (&'a [u8], LeafPart<'a>)> + 'a {
        let mut leaves = self.leaves_from(start).peekable();
        std::iter::from_fn(move || {
            let (bound, leaf) = leaves.next()?;
            let next = leaves.peek().map(|(next, _)| &next[..]);
            if bound > start && !range.contains(bound) {
                // The interval has ended, or the single key was in the first leaf.
                return None;
            }
            let ends_inside = match range {
                KeyRange::Single(_) => false,
                KeyRange::Interval { end, .. } => next.is_some_and(|next| next <= &end[..]),
                KeyRange::From(_) => true,
            };
            Some((bound, LeafPart { leaf, whole: bound >= start && ends_inside }))
        })
    }

    /// The handles of a leaf, in order.
    pub(super) fn handles(leaf: &Leaf) -> &[Handle] {
        &leaf.handles
    }

    /// The leaf of `key` and all later ones. The tree is searched for those only when they are needed.
    fn leaves_from<'a>(
        &'a self,
        key: &'a [u8],
    ) -> impl Iterator<Item = (&'a [u8], &'a Leaf)> + Clone {
        let upto = (Bound::Unbounded, Bound::Included(key));
        let first =
            self.leaves.range::<[u8], _>(upto).next_back().expect("the first bound is empty");
        let beyond = (Bound::Excluded(key), Bound::Unbounded);
        let later = std::iter::once(beyond).flat_map(|beyond| self.leaves.range::<[u8], _>(beyond));
        std::iter::once(first).chain(later).map(|(bound, leaf)| (&bound[..], leaf))
    }
}

/// Appends leaves of `handles`, which come sorted; the first one has `first_bound`.
fn build_leaves(
    entries: &Entries,
    first_bound: &[u8],
    mut handles: impl Iterator<Item = Handle>,
    leaves: &mut Vec<(Box<[u8]>, Leaf)>,
) {
    let key = |handle: Handle| entries.get(handle).key();
    let mut last = None;
    loop {
        let own: Vec<Handle> = handles.by_ref().take(BUILT).collect();
        let Some(&first) = own.first() else { return };
        let bound = last.map_or(first_bound, |last| shortest_between(key(last), key(first)));
        last = own.last().copied();
        leaves.push((bound.into(), Leaf::built(entries, own)));
    }
}

/// The shortest key that is greater than `low` and not greater than `high`.
fn shortest_between<'a>(low: &[u8], high: &'a [u8]) -> &'a [u8] {
    assert!(low < high);
    let common = low.iter().zip(high).take_while(|(left, right)| left == right).count();
    &high[..common + 1]
}
