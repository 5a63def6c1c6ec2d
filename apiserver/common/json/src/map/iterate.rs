//! Iterators over the members of an object.

use std::collections::btree_map;
use std::sync::Arc;
use std::{slice, vec};

use super::{Map, Members};
use crate::{Text, Value};

/// An iterator over [`Members`].
pub(super) enum Either<Few, Many> {
    Few(Few),
    Many(Many),
}

type FewIter<'a> = slice::Iter<'a, (Text, Value)>;
type FewIterMut<'a> = slice::IterMut<'a, (Text, Value)>;
type FewIntoIter = vec::IntoIter<(Text, Value)>;

macro_rules! iterator {
    ($(#[$doc:meta])* $name:ident $(<$life:lifetime>)?, $few:ty, $many:ty, $item:ty, $member:pat => $result:expr) => {
        $(#[$doc])*
        pub struct $name $(<$life>)? (pub(super) Either<$few, $many>);

        impl $(<$life>)? Iterator for $name $(<$life>)? {
            type Item = $item;

            #[inline]
            fn next(&mut self) -> Option<$item> {
                match &mut self.0 {
                    Either::Few(list) => list.next().map(|$member| $result),
                    Either::Many(map) => map.next(),
                }
            }

            fn size_hint(&self) -> (usize, Option<usize>) {
                match &self.0 {
                    Either::Few(list) => list.size_hint(),
                    Either::Many(map) => map.size_hint(),
                }
            }
        }

        impl $(<$life>)? DoubleEndedIterator for $name $(<$life>)? {
            fn next_back(&mut self) -> Option<$item> {
                match &mut self.0 {
                    Either::Few(list) => list.next_back().map(|$member| $result),
                    Either::Many(map) => map.next_back(),
                }
            }
        }

        impl $(<$life>)? ExactSizeIterator for $name $(<$life>)? {}
    };
}

iterator!(
    /// The members in order.
    Iter<'a>, FewIter<'a>, btree_map::Iter<'a, Text, Value>, (&'a Text, &'a Value),
    (name, value) => (name, value)
);
iterator!(
    /// The members in order, with mutable values.
    IterMut<'a>, FewIterMut<'a>, btree_map::IterMut<'a, Text, Value>, (&'a Text, &'a mut Value),
    (name, value) => (&*name, value)
);
iterator!(
    /// The members in order, by value.
    IntoIter, FewIntoIter, btree_map::IntoIter<Text, Value>, (Text, Value),
    member => member
);

impl IntoIterator for Map {
    type Item = (Text, Value);
    type IntoIter = IntoIter;

    fn into_iter(self) -> IntoIter {
        IntoIter(match self.0.map(|shared| Arc::unwrap_or_clone(shared).members) {
            None => Either::Few(Default::default()),
            Some(Members::Few(few)) => Either::Few(few.list.into_iter()),
            Some(Members::Many(map)) => Either::Many(map.into_iter()),
        })
    }
}

impl<'a> IntoIterator for &'a Map {
    type Item = (&'a Text, &'a Value);
    type IntoIter = Iter<'a>;

    #[inline]
    fn into_iter(self) -> Iter<'a> {
        self.iter()
    }
}

impl<'a> IntoIterator for &'a mut Map {
    type Item = (&'a Text, &'a mut Value);
    type IntoIter = IterMut<'a>;

    fn into_iter(self) -> IterMut<'a> {
        self.iter_mut()
    }
}
