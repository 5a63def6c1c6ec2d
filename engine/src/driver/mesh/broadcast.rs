//! A list that one core appends to and all others read, each at its own pace.
//!
//! Appending takes constant time, however many readers there are. The last reader that passes an
//! item frees it.

use std::ops::Deref;
use std::sync::{Arc, OnceLock};

/// The place of one item. Once it is filled, it leads to the next.
struct Link<T>(OnceLock<(T, Arc<Link<T>>)>);

impl<T> Link<T> {
    fn empty() -> Arc<Link<T>> {
        Arc::new(Link(OnceLock::new()))
    }
}

impl<T> Drop for Link<T> {
    /// Frees a long list without recursion.
    fn drop(&mut self) {
        let mut filled = self.0.take();
        while let Some((_, next)) = filled {
            filled = Arc::into_inner(next).and_then(|mut link| link.0.take());
        }
    }
}

/// A position in the list, which keeps all later items.
pub(super) struct Cursor<T> {
    link: Arc<Link<T>>,
    passed: u64,
}

impl<T> Clone for Cursor<T> {
    fn clone(&self) -> Cursor<T> {
        Cursor { link: Arc::clone(&self.link), passed: self.passed }
    }
}

impl<T> Cursor<T> {
    /// The start of a new list.
    pub(super) fn new() -> Cursor<T> {
        Cursor { link: Link::empty(), passed: 0 }
    }

    /// The number of items before this position.
    pub(super) fn passed(&self) -> u64 {
        self.passed
    }

    /// Appends an item and moves past it. Only one cursor of a list may do this.
    pub(super) fn append(&mut self, item: T) {
        let next = Link::empty();
        assert!(self.link.0.set((item, Arc::clone(&next))).is_ok(), "a list has one writer");
        self.link = next;
        self.passed += 1;
    }

    pub(super) fn has_next(&self) -> bool {
        self.link.0.get().is_some()
    }

    /// Moves past the next item and returns it.
    pub(super) fn advance(&mut self) -> Option<Published<T>> {
        let next = Arc::clone(&self.link.0.get()?.1);
        self.passed += 1;
        Some(Published(std::mem::replace(&mut self.link, next)))
    }
}

/// An item that other cores may be reading too. It keeps all later ones, so it must not be stored.
pub(in crate::driver) struct Published<T>(Arc<Link<T>>);

impl<T> Deref for Published<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.0.get().expect("only filled links are returned").0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_reader_frees_an_item() {
        let mut writer = Cursor::new();
        let item = Arc::new(());
        let mut readers = [writer.clone(), writer.clone()];
        writer.append(Arc::clone(&item));
        for (reader, references) in readers.iter_mut().zip([2, 1]) {
            assert!(reader.advance().is_some() && reader.advance().is_none());
            assert_eq!(Arc::strong_count(&item), references);
        }
    }

    #[test]
    fn a_reader_that_is_far_behind_can_be_dropped() {
        let mut writer = Cursor::new();
        let reader = writer.clone();
        (0..200_000).for_each(|item| writer.append(item));
        assert_eq!(reader.clone().advance().map(|item| *item), Some(0));
        drop(reader);
    }
}
