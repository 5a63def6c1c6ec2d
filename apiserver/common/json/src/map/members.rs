//! The storage of an object's members, and the search for a name.

use std::collections::BTreeMap;

use crate::{Text, Value};

/// Up to this many members are stored in a sorted vector. An insertion into it takes about a
/// microsecond at this size, but would be linear in a ConfigMap with 100,000 keys.
pub(super) const FEW: usize = 512;

/// Up to this many members are found by their tags. Nearly all structures have fewer.
const TAGGED: usize = 32;

#[derive(Clone)]
pub(super) enum Members {
    Few(Few),
    Many(BTreeMap<Text, Value>),
}

impl Members {
    /// `list` must be sorted by name, without duplicates.
    pub(super) fn of_sorted(list: Vec<(Text, Value)>) -> Members {
        if list.len() > FEW {
            return Members::Many(list.into_iter().collect());
        }
        let mut few = Few { list, tags: [0; TAGGED] };
        few.retag();
        Members::Few(few)
    }

    /// Adds a member whose name is new.
    pub(super) fn add(&mut self, name: Text, value: Value) {
        match self {
            Members::Few(few) if few.list.len() < FEW => few.add(name, value),
            Members::Few(few) => {
                *self = Members::Many(few.list.drain(..).chain([(name, value)]).collect());
            }
            Members::Many(map) => drop(map.insert(name, value)),
        }
    }
}

/// Members sorted by name.
#[derive(Clone)]
pub(super) struct Few {
    pub(super) list: Vec<(Text, Value)>,
    /// The [`tag`] of each of the first names, then zeros. Most lookups are for absent optional
    /// fields, and end here without reading a name.
    tags: [u8; TAGGED],
}

/// Seven bits of a hash of the name, with the high bit set.
#[inline]
fn tag(name: &str) -> u8 {
    let bytes = name.as_bytes();
    let byte = |byte: Option<&u8>| byte.copied().map_or(0, usize::from);
    (9 * bytes.len() + 3 * byte(bytes.first()) + byte(bytes.last())) as u8 | 0x80
}

impl Few {
    /// The index of a member.
    #[inline(always)]
    pub(super) fn find(&self, name: &str) -> Option<usize> {
        if self.list.len() > TAGGED {
            return self.search(name).ok();
        }
        // Without an early exit, this compiles to two vector comparisons.
        let wanted = tag(name);
        let may_be_present = self.tags.iter().fold(false, |found, tag| found | (*tag == wanted));
        if may_be_present { self.find_tagged(wanted, name) } else { None }
    }

    /// Out of line, so that a lookup of an absent name saves no registers.
    #[inline(never)]
    fn find_tagged(&self, wanted: u8, name: &str) -> Option<usize> {
        let mut members = self.tags.iter().zip(&self.list);
        members.position(|(tag, (other, _))| *tag == wanted && is_same_name(other, name))
    }

    /// The index of a member, or where it would be inserted.
    #[inline(never)]
    fn search(&self, name: &str) -> Result<usize, usize> {
        // Members often arrive in order.
        match self.list.last() {
            Some((last, _)) if order(last, name).is_ge() => {
                self.list.binary_search_by(|(other, _)| order(other, name))
            }
            _ => Err(self.list.len()),
        }
    }

    fn add(&mut self, name: Text, value: Value) {
        let (Ok(index) | Err(index)) = self.search(&name);
        if index < TAGGED {
            if index < self.list.len() {
                self.tags.copy_within(index..TAGGED - 1, index + 1);
            }
            self.tags[index] = tag(&name);
        }
        self.list.insert(index, (name, value));
    }

    pub(super) fn remove(&mut self, index: usize) -> Value {
        let (_, value) = self.list.remove(index);
        if index < TAGGED {
            self.tags.copy_within(index + 1.., index);
            self.tags[TAGGED - 1] = self.list.get(TAGGED - 1).map_or(0, |(name, _)| tag(name));
        }
        value
    }

    pub(super) fn retain(&mut self, mut keep: impl FnMut(&Text, &mut Value) -> bool) {
        let before = self.list.len();
        self.list.retain_mut(|(name, value)| keep(name, value));
        if self.list.len() != before {
            self.retag();
        }
    }

    fn retag(&mut self) {
        self.tags = [0; TAGGED];
        self.tags.iter_mut().zip(&self.list).for_each(|(slot, (name, _))| *slot = tag(name));
    }
}

/// The order of two names. Comparing first bytes avoids most string comparisons.
#[inline]
pub(super) fn order(one: &str, other: &str) -> std::cmp::Ordering {
    let first = |name: &str| name.as_bytes().first().copied().unwrap_or(0);
    first(one).cmp(&first(other)).then_with(|| one.cmp(other))
}

/// Whether two names are equal. Most have 4 to 16 bytes, for which a call of `memcmp` costs more
/// than the comparison.
#[inline(always)]
pub fn is_same_name(one: &str, other: &str) -> bool {
    #[inline(always)]
    fn ends<const N: usize>(bytes: &[u8]) -> (Option<&[u8; N]>, Option<&[u8; N]>) {
        (bytes.first_chunk(), bytes.last_chunk())
    }
    let one = one.as_bytes();
    let other = other.as_bytes();
    one.len() == other.len()
        && match one.len() {
            4..8 => ends::<4>(one) == ends::<4>(other),
            8..=16 => ends::<8>(one) == ends::<8>(other),
            _ => one == other,
        }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_byte_of_a_name_counts() {
        for length in 0..40 {
            let name = "a".repeat(length);
            assert!(
                is_same_name(&name, &name.clone()) && !is_same_name(&name, &format!("{name}a"))
            );
            for position in 0..length {
                let other = format!("{}b{}", &name[..position], &name[position + 1..]);
                assert!(!is_same_name(&name, &other), "{other}");
            }
        }
    }
}
