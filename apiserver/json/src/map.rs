//! A JSON object with its members sorted by name.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};

use self::iterate::Either;
pub use self::iterate::{IntoIter, Iter, IterMut};
use crate::{Text, Value};

mod iterate;

/// Up to this many members are stored in a sorted vector. An insertion into it takes about a
/// microsecond at this size, but would be linear in a ConfigMap with 100,000 keys.
const FEW: usize = 512;

/// Up to this many members are searched linearly. Comparing lengths rejects most of them.
const LINEAR_SEARCH_MAX: usize = 24;

/// The members of an object, ordered by name.
#[derive(Clone)]
pub struct Map(Members);

#[derive(Clone)]
enum Members {
    /// Sorted by name.
    Few(Vec<(Text, Value)>),
    Many(BTreeMap<Text, Value>),
}

impl Map {
    pub const fn new() -> Map {
        Map(Members::Few(Vec::new()))
    }

    pub fn with_capacity(members: usize) -> Map {
        Map(Members::Few(Vec::with_capacity(members.min(FEW))))
    }

    pub fn len(&self) -> usize {
        match &self.0 {
            Members::Few(list) => list.len(),
            Members::Many(map) => map.len(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn get(&self, name: &str) -> Option<&Value> {
        match &self.0 {
            Members::Few(list) => find(list, name).map(|position| &list[position].1),
            Members::Many(map) => map.get(name),
        }
    }

    pub fn get_mut(&mut self, name: &str) -> Option<&mut Value> {
        match &mut self.0 {
            Members::Few(list) => find(list, name).map(|position| &mut list[position].1),
            Members::Many(map) => map.get_mut(name),
        }
    }

    /// The stored name and the value of a member.
    pub fn get_key_value(&self, name: &str) -> Option<(&Text, &Value)> {
        match &self.0 {
            Members::Few(list) => {
                find(list, name).map(|position| (&list[position].0, &list[position].1))
            }
            Members::Many(map) => map.get_key_value(name),
        }
    }

    pub fn contains_key(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    /// Inserts a member and returns its previous value.
    pub fn insert(&mut self, name: impl Into<Text>, value: Value) -> Option<Value> {
        let name = name.into();
        match &mut self.0 {
            Members::Few(list) => match position(list, &name) {
                Ok(position) => return Some(std::mem::replace(&mut list[position].1, value)),
                Err(position) => list.insert(position, (name, value)),
            },
            Members::Many(map) => return map.insert(name, value),
        }
        self.promote();
        None
    }

    pub fn remove(&mut self, name: &str) -> Option<Value> {
        match &mut self.0 {
            Members::Few(list) => find(list, name).map(|position| list.remove(position).1),
            Members::Many(map) => map.remove(name),
        }
    }

    /// The entry of a member, for insertion if it is missing.
    pub fn entry(&mut self, name: impl Into<Text>) -> Entry<'_> {
        Entry { map: self, name: name.into() }
    }

    /// Keeps the members for which this is true.
    pub fn retain(&mut self, mut keep: impl FnMut(&Text, &mut Value) -> bool) {
        match &mut self.0 {
            Members::Few(list) => list.retain_mut(|(name, value)| keep(name, value)),
            Members::Many(map) => map.retain(keep),
        }
    }

    pub fn clear(&mut self) {
        *self = Map::new();
    }

    pub fn iter(&self) -> Iter<'_> {
        Iter(match &self.0 {
            Members::Few(list) => Either::Few(list.iter()),
            Members::Many(map) => Either::Many(map.iter()),
        })
    }

    pub fn iter_mut(&mut self) -> IterMut<'_> {
        IterMut(match &mut self.0 {
            Members::Few(list) => Either::Few(list.iter_mut()),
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

    /// Switches to [`Members::Many`] when there are more than [`FEW`] members.
    fn promote(&mut self) {
        if let Members::Few(list) = &mut self.0
            && list.len() > FEW
        {
            self.0 = Members::Many(std::mem::take(list).into_iter().collect());
        }
    }
}

/// The index of a member.
fn find(list: &[(Text, Value)], name: &str) -> Option<usize> {
    if list.len() > LINEAR_SEARCH_MAX {
        return position(list, name).ok();
    }
    list.iter().position(|(other, _)| other.len() == name.len() && other.as_str() == name)
}

/// The index of a member, or where it would be inserted.
fn position(list: &[(Text, Value)], name: &str) -> Result<usize, usize> {
    // Comparing first bytes avoids most string comparisons.
    let first = |name: &str| name.as_bytes().first().copied().unwrap_or(0);
    let letter = first(name);
    let order = |other: &str| first(other).cmp(&letter).then_with(|| other.cmp(name));
    // Members often arrive in order.
    match list.last() {
        Some((last, _)) if order(last).is_ge() => list.binary_search_by(|(other, _)| order(other)),
        _ => Err(list.len()),
    }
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
        if !map.contains_key(&name) {
            map.insert(name.clone(), value());
        }
        map.get_mut(&name).expect("it was there or was put in above")
    }
}

/// Of members with the same name, the last one wins.
impl FromIterator<(Text, Value)> for Map {
    fn from_iter<I: IntoIterator<Item = (Text, Value)>>(members: I) -> Map {
        let mut list: Vec<(Text, Value)> = members.into_iter().collect();
        let in_order = list.is_sorted_by(|(one, _), (next, _)| one < next);
        if !in_order {
            // A stable sort keeps duplicates in their original order.
            list.sort_by(|(one, _), (other, _)| one.cmp(other));
            list.dedup_by(|later, earlier| {
                let again = later.0 == earlier.0;
                if again {
                    std::mem::swap(later, earlier);
                }
                again
            });
        }
        let mut map = Map(Members::Few(list));
        map.promote();
        map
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

impl Default for Map {
    fn default() -> Map {
        Map::new()
    }
}

impl fmt::Debug for Map {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_map().entries(self.iter()).finish()
    }
}

impl PartialEq for Map {
    fn eq(&self, other: &Map) -> bool {
        self.len() == other.len() && self.iter().eq(other.iter())
    }
}

impl Eq for Map {}

impl Hash for Map {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_usize(self.len());
        self.iter().for_each(|member| member.hash(hasher));
    }
}
