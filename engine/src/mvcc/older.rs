//! The versions of a key before its newest, in one word.
//!
//! Most keys have none, and a key that was just changed or deleted has one. Neither allocates, so that
//! the deletion of a million keys needs no memory for their history.
#![allow(unsafe_code)] // a record or a tagged pointer

use std::collections::VecDeque;
use std::mem::{self, ManuallyDrop};

use crate::record::{FOREIGN_TAG, Record, has_foreign_tag};

/// A queue of records, oldest first.
pub(super) union Older {
    one: ManuallyDrop<Option<Record>>,
    /// A `Box` with [`FOREIGN_TAG`], which tells the fields apart. It is never empty.
    many: *mut VecDeque<Record>,
}

const _: () = assert!(size_of::<Older>() == size_of::<Option<Record>>());
const _: () = assert!(align_of::<VecDeque<Record>>() > FOREIGN_TAG);

// SAFETY: it owns its records, which can be sent and shared.
unsafe impl Send for Older {}
// SAFETY: as for `Send`.
unsafe impl Sync for Older {}

enum Held<One, Many> {
    One(One),
    Many(Many),
}

impl Older {
    pub(super) const NONE: Older = Older { one: ManuallyDrop::new(None) };

    #[inline]
    fn queue(&self) -> Option<*mut VecDeque<Record>> {
        // SAFETY: a record is a transparent non-null pointer, so both fields are valid as a pointer.
        let tagged = unsafe { self.many };
        has_foreign_tag(tagged.addr()).then(|| tagged.map_addr(|address| address & !FOREIGN_TAG))
    }

    #[inline]
    fn held(&self) -> Held<&Option<Record>, &VecDeque<Record>> {
        // SAFETY: the tag says which field was written, and the queue is owned by `self`.
        unsafe { self.queue().map_or_else(|| Held::One(&*self.one), |queue| Held::Many(&*queue)) }
    }

    #[inline]
    fn held_mut(&mut self) -> Held<&mut Option<Record>, &mut VecDeque<Record>> {
        // SAFETY: as in `held`, and `self` is borrowed exclusively.
        unsafe {
            match self.queue() {
                None => Held::One(&mut *self.one),
                Some(queue) => Held::Many(&mut *queue),
            }
        }
    }

    #[inline]
    fn as_slices(&self) -> (&[Record], &[Record]) {
        match self.held() {
            Held::One(one) => (one.as_slice(), &[]),
            Held::Many(queue) => queue.as_slices(),
        }
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        matches!(self.held(), Held::One(None))
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        let (first, second) = self.as_slices();
        first.len() + second.len()
    }

    #[inline]
    pub(super) fn get(&self, index: usize) -> Option<&Record> {
        match self.held() {
            Held::One(one) => one.as_slice().get(index),
            Held::Many(queue) => queue.get(index),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Record> {
        let (first, second) = self.as_slices();
        first.iter().chain(second)
    }

    pub(super) fn partition_point(&self, is_before: impl Fn(&Record) -> bool) -> usize {
        match self.held() {
            Held::One(one) => one.as_slice().partition_point(is_before),
            Held::Many(queue) => queue.partition_point(is_before),
        }
    }

    #[inline]
    pub(super) fn prefetch(&self) {
        if let Some(queue) = self.queue() {
            crate::prefetch::from(queue.cast_const().cast(), size_of::<VecDeque<Record>>());
        }
    }

    #[inline]
    pub(super) fn push_back(&mut self, record: Record) {
        match self.held_mut() {
            Held::Many(queue) => queue.push_back(record),
            Held::One(one @ None) => *one = Some(record),
            Held::One(one) => {
                let mut queue = VecDeque::with_capacity(4);
                queue.extend(one.take());
                queue.push_back(record);
                let queue = Box::into_raw(Box::new(queue));
                *self = Older { many: queue.map_addr(|address| address | FOREIGN_TAG) };
            }
        }
    }

    pub(super) fn pop_back(&mut self) -> Option<Record> {
        self.pop(VecDeque::pop_back)
    }

    #[inline]
    pub(super) fn pop_front(&mut self) -> Option<Record> {
        self.pop(VecDeque::pop_front)
    }

    #[inline]
    fn pop(&mut self, pop: impl FnOnce(&mut VecDeque<Record>) -> Option<Record>) -> Option<Record> {
        let queue = match self.held_mut() {
            Held::One(one) => return one.take(),
            Held::Many(queue) => queue,
        };
        let record = pop(queue);
        if queue.is_empty() {
            *self = Older::NONE;
        } else if queue.len() < queue.capacity() / 4 {
            queue.shrink_to_fit();
        }
        record
    }
}

impl Drop for Older {
    fn drop(&mut self) {
        match self.queue() {
            // SAFETY: `push_back` has leaked this box, and only `self` points to it.
            Some(queue) => drop(unsafe { Box::from_raw(queue) }),
            // SAFETY: without the tag, this is the field that was written.
            None => drop(mem::take::<Option<Record>>(unsafe { &mut self.one })),
        }
    }
}

impl std::fmt::Debug for Older {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_list().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::record::PLACEHOLDER_REVISION;

    proptest! {
        #[test]
        fn it_is_a_queue_of_records_with_any_tag(steps in vec(0..5_u8, 0..60)) {
            let mut older = Older::NONE;
            let mut model = VecDeque::new();
            for (revision, step) in (1..).zip(steps) {
                let live = Record::new(b"key", b"value", 1, revision, 1, 0);
                let pushed = match step {
                    0 => Some(live),
                    1 => Some(live.deleted_at(revision + 1)),
                    2 => Some(live.deleted_at(PLACEHOLDER_REVISION)),
                    _ => None,
                };
                if let Some(record) = pushed {
                    older.push_back(record.clone());
                    model.push_back(record);
                } else if step == 3 {
                    prop_assert_eq!(older.pop_front(), model.pop_front());
                } else {
                    prop_assert_eq!(older.pop_back(), model.pop_back());
                }
                prop_assert!(older.iter().eq(&model));
                prop_assert_eq!((older.len(), older.is_empty()), (model.len(), model.is_empty()));
                prop_assert_eq!(older.get(1), model.get(1));
            }
        }
    }
}
