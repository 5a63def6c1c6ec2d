//! A JSON object with its members sorted by name. Clones share their members until one of them changes.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use self::iterate::Either;
pub(crate) use self::iterate::IterMut;
pub use self::iterate::{IntoIter, Iter};
pub use self::members::is_same_name;
use self::members::{FEW, Members, order};
pub use self::memo::Extent;
use self::memo::Memo;
use crate::{Text, Value};

mod iterate;
mod members;
mod memo;

/// The members of an object, ordered by name.
///
/// Cloning takes constant time. Mutable access copies one level of a shared object, so a changed
/// document shares all its untouched objects with the original.
#[derive(Clone, Default)]
pub struct Map(Option<Arc<Shared>>);

struct Shared {
    members: Members,
    memo: Memo,
}

/// The copy that a change makes.
impl Clone for Shared {
    fn clone(&self) -> Shared {
        Shared { members: self.members.clone(), memo: Memo::default() }
    }
}

impl Shared {
    fn of_sorted(list: Vec<(Text, Value)>) -> Arc<Shared> {
        mainstay_request::step();
        Arc::new(Shared { members: Members::of_sorted(list), memo: Memo::default() })
    }
}

impl Map {
    pub const fn new() -> Map {
        Map(None)
    }

    pub fn with_capacity(members: usize) -> Map {
        Map((members > 0).then(|| Shared::of_sorted(Vec::with_capacity(members.min(FEW)))))
    }

    #[inline]
    fn members(&self) -> Option<&Members> {
        self.0.as_deref().map(|shared| &shared.members)
    }

    /// The only way to change the members: unshares them and discards the memo.
    fn members_mut(&mut self) -> &mut Members {
        mainstay_request::step();
        let shared = Arc::make_mut(self.0.get_or_insert_with(|| Shared::of_sorted(Vec::new())));
        shared.memo.clear();
        &mut shared.members
    }

    /// Whether both are clones of one object, or empty. Equal objects need not be identical.
    #[inline]
    pub fn is_identical(&self, other: &Map) -> bool {
        match (&self.0, &other.0) {
            (Some(one), Some(other)) => Arc::ptr_eq(one, other),
            _ => self.is_empty() && other.is_empty(),
        }
    }

    #[inline]
    pub fn len(&self) -> usize {
        match self.members() {
            None => 0,
            Some(Members::Few(few)) => few.list.len(),
            Some(Members::Many(map)) => map.len(),
        }
    }

    #[inline]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn get(&self, name: &str) -> Option<&Value> {
        let (.., value) = self.find(name)?;
        // A loop that only reads, such as one over the pairs of two lists, takes no other step.
        mainstay_request::step();
        Some(value)
    }

    /// A member, with its index if the members are few.
    #[inline(always)]
    fn find(&self, name: &str) -> Option<(usize, &Text, &Value)> {
        match self.members()? {
            Members::Few(few) => {
                let index = few.find(name)?;
                Some((index, &few.list[index].0, &few.list[index].1))
            }
            Members::Many(map) => find_in_many(map, name).map(|(name, value)| (0, name, value)),
        }
    }

    /// The value of a member that [`find`](Map::find) has found.
    fn found_mut(&mut self, index: usize, name: &str) -> &mut Value {
        match self.members_mut() {
            Members::Few(few) => &mut few.list[index].1,
            Members::Many(map) => map.get_mut(name).expect("the member was found"),
        }
    }

    pub fn get_mut(&mut self, name: &str) -> Option<&mut Value> {
        let (index, ..) = self.find(name)?;
        Some(self.found_mut(index, name))
    }

    /// The stored name and the value of a member.
    pub fn get_key_value(&self, name: &str) -> Option<(&Text, &Value)> {
        self.find(name).map(|(_, name, value)| (name, value))
    }

    pub fn contains_key(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    /// Inserts a member and returns its previous value.
    pub fn insert(&mut self, name: impl Into<Text>, value: Value) -> Option<Value> {
        self.put(name.into(), value)
    }

    fn put(&mut self, name: Text, value: Value) -> Option<Value> {
        match self.find(&name) {
            // The object stays shared.
            Some((.., old)) if old.is_identical(&value) => Some(value),
            Some((index, ..)) => Some(std::mem::replace(self.found_mut(index, &name), value)),
            None => {
                self.members_mut().add(name, value);
                None
            }
        }
    }

    pub fn remove(&mut self, name: &str) -> Option<Value> {
        let (index, ..) = self.find(name)?;
        match self.members_mut() {
            Members::Few(few) => Some(few.remove(index)),
            Members::Many(map) => map.remove(name),
        }
    }

    /// The entry of a member, for insertion if it is missing.
    pub fn entry(&mut self, name: impl Into<Text>) -> Entry<'_> {
        Entry { map: self, name: name.into() }
    }

    /// Keeps the members for which this is true.
    pub fn retain(&mut self, keep: impl FnMut(&Text, &mut Value) -> bool) {
        if self.is_empty() {
            return;
        }
        match self.members_mut() {
            Members::Few(few) => few.retain(keep),
            Members::Many(map) => map.retain(keep),
        }
    }

    pub fn clear(&mut self) {
        *self = Map::new();
    }

    #[inline]
    pub fn iter(&self) -> Iter<'_> {
        mainstay_request::steps(self.len());
        Iter(match self.members() {
            None => Either::Few(Default::default()),
            Some(Members::Few(few)) => Either::Few(few.list.iter()),
            Some(Members::Many(map)) => Either::Many(map.iter()),
        })
    }

    pub fn iter_mut(&mut self) -> IterMut<'_> {
        mainstay_request::steps(self.len());
        if self.is_empty() {
            return IterMut(Either::Few(Default::default()));
        }
        IterMut(match self.members_mut() {
            Members::Few(few) => Either::Few(few.list.iter_mut()),
            Members::Many(map) => Either::Many(map.iter_mut()),
        })
    }

    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &Text> + ExactSizeIterator {
        self.iter().map(|(name, _)| name)
    }

    pub fn values(&self) -> impl DoubleEndedIterator<Item = &Value> + ExactSizeIterator {
        self.iter().map(|(_, value)| value)
    }

    pub fn values_mut(
        &mut self,
    ) -> impl DoubleEndedIterator<Item = &mut Value> + ExactSizeIterator {
        self.iter_mut().map(|(_, value)| value)
    }

    pub(crate) fn of_list(mut list: Vec<(Text, Value)>) -> Map {
        let in_order = list.is_sorted_by(|(one, _), (next, _)| order(one, next).is_lt());
        if !in_order {
            // A stable sort keeps duplicates in their original order.
            list.sort_by(|(one, _), (other, _)| order(one, other));
            list.dedup_by(|later, earlier| {
                let again = later.0 == earlier.0;
                if again {
                    std::mem::swap(later, earlier);
                }
                again
            });
        }
        Map((!list.is_empty()).then(|| Shared::of_sorted(list)))
    }
}

/// Out of line, to keep the common lookup small.
#[cold]
fn find_in_many<'a>(
    map: &'a std::collections::BTreeMap<Text, Value>,
    name: &str,
) -> Option<(&'a Text, &'a Value)> {
    map.get_key_value(name)
}

/// See [`Map::entry`].
pub struct Entry<'a> {
    map: &'a mut Map,
    name: Text,
}

impl<'a> Entry<'a> {
    pub fn or_insert(self, value: Value) -> &'a mut Value {
        self.or_insert_with(|| value)
    }

    pub fn or_insert_with(self, value: impl FnOnce() -> Value) -> &'a mut Value {
        let Entry { map, name } = self;
        if let Some((index, ..)) = map.find(&name) {
            return map.found_mut(index, &name);
        }
        map.members_mut().add(name.clone(), value());
        map.get_mut(&name).expect("it was put in above")
    }
}

/// Of members with the same name, the last one wins.
impl FromIterator<(Text, Value)> for Map {
    fn from_iter<I: IntoIterator<Item = (Text, Value)>>(members: I) -> Map {
        Map::of_list(members.into_iter().collect())
    }
}

/// For hot paths: [`json!`](crate::json) builds another tree first.
impl<const N: usize> From<[(&'static str, Value); N]> for Map {
    fn from(members: [(&'static str, Value); N]) -> Map {
        members.into_iter().map(|(name, value)| (Text::new_static(name), value)).collect()
    }
}

impl FromIterator<(String, Value)> for Map {
    fn from_iter<I: IntoIterator<Item = (String, Value)>>(members: I) -> Map {
        members.into_iter().map(|(name, value)| (Text::from(name), value)).collect()
    }
}

impl Extend<(Text, Value)> for Map {
    fn extend<I: IntoIterator<Item = (Text, Value)>>(&mut self, members: I) {
        for (name, value) in members {
            self.insert(name, value);
        }
    }
}

impl fmt::Debug for Map {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_map().entries(self.iter()).finish()
    }
}

impl PartialEq for Map {
    fn eq(&self, other: &Map) -> bool {
        match (self.members(), other.members()) {
            _ if self.is_identical(other) => true,
            (Some(Members::Few(one)), Some(Members::Few(other))) => {
                mainstay_request::steps(one.list.len());
                one.list == other.list
            }
            _ => self.len() == other.len() && self.iter().eq(other.iter()),
        }
    }
}

impl Eq for Map {}

impl Hash for Map {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_usize(self.len());
        self.iter().for_each(|member| member.hash(hasher));
    }
}
