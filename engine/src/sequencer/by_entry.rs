//! What the sequencer has derived from entries, until whoever needs it takes it.

use std::collections::VecDeque;

use crate::limits::DERIVED_ENTRIES;

/// A value for each of some recent entries. One that is missing can be derived again.
#[derive(Debug)]
pub(crate) struct ByEntry<T>(VecDeque<(u64, u64, T)>);

impl<T> Default for ByEntry<T> {
    fn default() -> ByEntry<T> {
        ByEntry(VecDeque::new())
    }
}

impl<T> ByEntry<T> {
    /// Adds the value of the log's new last entry, which may replace others.
    pub(super) fn push(&mut self, index: u64, term: u64, value: T) {
        while self.0.pop_back_if(|last| last.0 >= index).is_some() {}
        if self.0.len() == DERIVED_ENTRIES {
            self.0.pop_front();
        }
        self.0.push_back((index, term, value));
    }

    /// Takes an entry's value, and drops those of earlier entries.
    pub(crate) fn take(&mut self, index: u64, term: u64) -> Option<T> {
        while self.0.pop_front_if(|first| first.0 < index).is_some() {}
        let (_, found_term, value) = self.0.pop_front_if(|first| first.0 == index)?;
        (found_term == term).then_some(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_never_gets_the_value_of_another() {
        let mut values = ByEntry::default();
        for (index, term) in [(1, 1), (2, 1), (3, 1), (4, 1), (3, 2), (5, 2), (6, 2)] {
            values.push(index, term, (index, term));
        }
        let taken =
            [(2, 1), (1, 1), (3, 2), (4, 1), (5, 3), (6, 2)].map(|(i, t)| values.take(i, t));
        assert_eq!(taken, [Some((2, 1)), None, Some((3, 2)), None, None, Some((6, 2))]);
    }
}
